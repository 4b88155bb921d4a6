// A broker whose storage does not answer can't tell its clients why they wait. The cluster's events do.

/**
 * Adds the problem to the error of a call that has run out of time.
 * @param {Pick<import('../kafka.js').Shared, 'storageProblem'>} shared
 * @param {Error & { type?: string }} error
 * @param {string} outcome what may still happen
 */
export function blameStorage(shared, error, outcome) {
  const isLate = error?.type === 'REQUEST_TIMED_OUT' || error?.name === 'KafkaJSRequestTimeoutError'
  const problem = isLate && shared.storageProblem?.()
  if (problem) {
    const message = `${error.message.replace(/\.?$/, '.')} ${problem} ${outcome}`
    error.stack = error.stack?.replace(error.message, () => message)
    error.message = message
  }
  return error
}
