/**
 * Returns a function that resolves with a run of `work` that begins after the call. Runs don't overlap, and calls that
 * wait share the next one.
 * @template T
 * @param {() => Promise<T>} work
 */
export function serial(work) {
  /** @type {Promise<unknown>} */
  let last = Promise.resolve()
  /** @type {Promise<T> | null} */
  let next = null
  const begin = () => {
    next = null
    return work()
  }
  return () => (next ??= last = last.then(begin, begin))
}
