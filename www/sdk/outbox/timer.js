/** `setTimeout` fires at once for more than this, in ms. */
const STEP_MS = 2 ** 31 - 1
/** Timers stand still while the computer sleeps, so the date is read this often. */
const LOOK_MS = 5000

/**
 * As `setTimeout`, for any time. It counts the time of sleep, and a clock that is set back does not delay it.
 * @param {number} ms
 * @param {() => void} done
 * @returns {() => void} cancels it
 */
export function after(ms, done) {
  /** @type {ReturnType<typeof setTimeout>} */
  let timer
  const date = Date.now() + ms
  const looking = setInterval(() => Date.now() >= date && end(), LOOK_MS)
  const cancel = () => {
    clearTimeout(timer)
    clearInterval(looking)
  }
  const end = () => {
    cancel()
    done()
  }
  const wait = (/** @type {number} */ left) => {
    timer = left > STEP_MS ? setTimeout(() => wait(left - STEP_MS), STEP_MS) : setTimeout(end, left)
  }
  wait(ms)
  return cancel
}
