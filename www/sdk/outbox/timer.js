/** `setTimeout` fires at once for more than this, in ms. */
const STEP_MS = 2 ** 31 - 1
/** Timers are suspended while the computer sleeps, so the date is read this often. */
const DATE_CHECK_MS = 5000

/**
 * Like `setTimeout`, but for a delay of any length. The time that the computer sleeps counts, and a clock that is set
 * back does not delay it.
 * @param {number} ms
 * @param {() => void} done
 * @returns {() => void} cancels it
 */
export function after(ms, done) {
  /** @type {ReturnType<typeof setTimeout>} */
  let timer
  const dueDate = Date.now() + ms
  const dateCheck = setInterval(() => Date.now() >= dueDate && end(), DATE_CHECK_MS)
  const cancel = () => {
    clearTimeout(timer)
    clearInterval(dateCheck)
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
