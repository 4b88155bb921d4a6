// How every test waits, in Node and in a page.

export class DeadlineError extends Error {
  name = 'DeadlineError'
}

/**
 * Makes an `until` with a default deadline, and a pause between two probes.
 * @param {{ timeoutMs: number, pauseMs: number }} defaults
 */
export function untilWith(defaults) {
  /**
   * Waits until `probe` returns a truthy value, and returns it. At the deadline it fails with the last value.
   * @template T
   * @param {string | (() => string)} what for the message: "the consumer has all records"
   * @param {() => T | Promise<T>} probe
   * @param {{ timeoutMs?: number }} [limits]
   * @returns {Promise<Exclude<T, false>>}
   */
  return async function until(what, probe, { timeoutMs = defaults.timeoutMs } = {}) {
    const deadline = performance.now() + timeoutMs
    for (;;) {
      const value = await probe()
      if (value) return /** @type {Exclude<T, false>} */ (value)
      if (performance.now() > deadline) {
        const wanted = typeof what === 'function' ? what() : what
        throw new DeadlineError(`not within ${timeoutMs} ms: ${wanted} (last: ${value})`)
      }
      await new Promise((resolve) => setTimeout(resolve, defaults.pauseMs))
    }
  }
}
