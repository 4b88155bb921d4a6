// Handles the calls of the parent thread (ports-thread.js), in a worker that listens on TCP ports.
import { MessagePort, parentPort } from 'node:worker_threads'
import { flattened } from '../../base/index.js'
import { onmessage } from '../runtime/message-ports.js'

/**
 * @typedef {Record<string, (...args: never[]) => unknown>} Calls
 * @typedef {{ id: number, name: string, args: never[], done?: Int32Array }} Call `done` is a flag on which a
 *   synchronous caller blocks. It is set when the function has run, and no result is sent.
 * @typedef {object} CallResult
 * @property {number} id
 * @property {unknown} [value]
 * @property {object} [error]
 * @property {object} [cause]
 */

/** Resolves after a whole iteration of the event loop, in which Node reads each socket that has data. */
const readSockets = () => new Promise((resolve) => setImmediate(() => setImmediate(resolve)))

/** @param {Calls} ownCalls */
export function serveCalls(ownCalls) {
  /** @type {Calls} */
  const calls = { ...ownCalls, readSockets }
  // Node's own `onmessage` is slow, because it makes a MessageEvent for each message.
  Object.defineProperty(MessagePort.prototype, 'onmessage', onmessage)
  parentPort?.on('message', async (/** @type {Call} */ { id, name, args, done }) => {
    /** @type {CallResult} */
    const answer = { id }
    try {
      answer.value = await calls[name](...args)
    } catch (error) {
      answer.error = flattened(error)
      answer.cause = error.cause && flattened(error.cause)
    }
    if (!done) return parentPort?.postMessage(answer)
    Atomics.store(done, 0, 1)
    Atomics.notify(done, 0)
  })
}
