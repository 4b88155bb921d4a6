// Calls the program's `send` or `pull` with a time limit.
import { KafkaJSTimeout } from '../../base/index.js'
import { asking } from '../../platform/index.js'

/**
 * Resolves with a failure if the time is over, and rejects if `ended` is aborted.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} work
 * @param {number} timeout in ms
 * @param {AbortSignal} ended
 * @returns {Promise<T | import('../../delivery/answer.js').Failure>}
 */
export async function callWithin(work, timeout, ended) {
  const ending = new AbortController()
  const end = () => ending.abort(ended.reason)
  const late = () => ending.abort(new KafkaJSTimeout(`The server did not answer within ${timeout} ms`))
  ended.throwIfAborted()
  ended.addEventListener('abort', end)
  const timer = setTimeout(late, timeout)
  try {
    return await asking(() => work(ending.signal), ending.signal)
  } catch (error) {
    ended.throwIfAborted()
    return { error }
  } finally {
    clearTimeout(timer)
    ended.removeEventListener('abort', end)
  }
}
