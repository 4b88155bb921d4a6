/** `setTimeout` fires at once for more than this, in ms. */
const STEP_MS = 2 ** 31 - 1

/**
 * As `setTimeout`, for any time. It reads no clock, so it is right when the clock is set.
 * @param {number} ms @param {() => void} done @returns {() => void} cancels it
 */
export function after(ms, done) {
  /** @type {ReturnType<typeof setTimeout>} */ let timer
  const wait = (/** @type {number} */ left) => {
    timer = left > STEP_MS ? setTimeout(() => wait(left - STEP_MS), STEP_MS) : setTimeout(done, left)
  }
  wait(ms)
  return () => clearTimeout(timer)
}
