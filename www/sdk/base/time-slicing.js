/** The longest time that work runs without yielding to the event loop, in ms. */
const WORK_MS = 12

/**
 * Returns a function to await between the steps of long work. Now and then it lets the page draw and handle events.
 * @param {AbortSignal} [signal] ends the work
 */
export function breaks(signal) {
  let since = performance.now()
  return async () => {
    if (performance.now() - since > WORK_MS) {
      await new Promise((resolve) => setTimeout(resolve))
      since = performance.now()
    }
    signal?.throwIfAborted()
  }
}
