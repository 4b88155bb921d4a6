// Calls of the origin's private file system, which may never settle. Chromium drops the answer if the call's handle is
// garbage-collected meanwhile, so each handle stays here until then. A call is also given up after some time.

const ANSWER_WAIT_MS = 3000
/** While a call that was given up is pending, the others fail at once, for at most this many ms. */
const SKIP_MS = 60000

/** @type {Set<{ handle: object, skipsUntil: number }>} */
const pending = new Set()

const late = () => new DOMException('The file system has not answered', 'TimeoutError')

/**
 * Rejects with a TimeoutError if the file system does not answer.
 * @template T
 * @param {object} handle
 * @param {() => Promise<T>} call
 * @returns {Promise<T>}
 */
export function callOn(handle, call) {
  return new Promise((resolve, reject) => {
    for (const { skipsUntil } of pending) if (performance.now() < skipsUntil) return reject(late())
    const answer = call()
    const kept = { handle, skipsUntil: 0 }
    pending.add(kept)
    const timer = setTimeout(() => {
      kept.skipsUntil = performance.now() + SKIP_MS
      reject(late())
    }, ANSWER_WAIT_MS)
    answer
      .finally(() => {
        pending.delete(kept)
        clearTimeout(timer)
      })
      .then(resolve, reject)
  })
}
