// Guards calls to the origin private file system (OPFS), which may never settle. Chromium drops the answer if the
// call's handle is garbage-collected meanwhile, so each handle is kept here until its call settles. Each call also has
// a timeout.

const ANSWER_WAIT_MS = 3000
/** While a call that was given up is pending, the others fail at once, for at most this many ms. */
const SKIP_MS = 60000

/** @type {Set<{ handle: object, skipsUntil: number }>} */
const pending = new Set()

const timeoutError = () => new DOMException('The file system has not answered', 'TimeoutError')

/**
 * Rejects with a TimeoutError if the file system does not answer.
 * @template T
 * @param {object} handle
 * @param {() => Promise<T>} call
 * @returns {Promise<T>}
 */
export function callOn(handle, call) {
  return new Promise((resolve, reject) => {
    for (const { skipsUntil } of pending) if (performance.now() < skipsUntil) return reject(timeoutError())

    const answer = call()
    const entry = { handle, skipsUntil: 0 }
    pending.add(entry)

    const timer = setTimeout(() => {
      entry.skipsUntil = performance.now() + SKIP_MS
      reject(timeoutError())
    }, ANSWER_WAIT_MS)
    answer
      .finally(() => {
        pending.delete(entry)
        clearTimeout(timer)
      })
      .then(resolve, reject)
  })
}
