// Lets the devtools of any tab see an outbox and act on it. www/js/views/traffic/outbox-link.js is the other end.
import { randomText } from '../platform/index.js'
import { plainError } from './errors.js'

/** @import { FailedRecord, Upstream, UpstreamError } from '../index.js' */
/** @import { Call, Reply, WaitingRecord } from './devtools-messages.js' */

/** The most changes in each list, and the most bytes of a value or characters of an error's body. */
const LIST_MAX = 10
const LENGTH_MAX = 2000

/** @param {Uint8Array | null | undefined} bytes */
const clip = (bytes) => bytes && { start: new Uint8Array(bytes.subarray(0, LENGTH_MAX)), size: bytes.length }

/** @param {UpstreamError} error */
function shownError(error) {
  const { message, status, body = '' } = plainError(error)
  return { message, status, body: (typeof body === 'string' ? body : JSON.stringify(body)).slice(0, LENGTH_MAX) }
}

/** @param {WaitingRecord & { id?: string, error?: UpstreamError }} record */
const shownChange = ({ id, topic, tries, key, value, base, error }) => ({
  id,
  topic,
  tries,
  key: clip(key),
  value: clip(value),
  base: clip(base),
  error: error && shownError(error),
})

/**
 * @param {Pick<Upstream, 'topics' | 'getSnapshot' | 'tryNow'>} outbox
 * @param {object} parts
 * @param {string} parts.clusterId
 * @param {(limit: number) => Promise<FailedRecord[]>} parts.failed
 * @param {(limit: number) => Promise<WaitingRecord[]>} parts.waiting
 * @param {(id: unknown, action: 'retry' | 'cancel') => Promise<boolean>} parts.decide
 * @param {AbortSignal} parts.stopped
 * @param {AbortSignal} parts.closed stands for the cluster
 */
export function answerDevtools(outbox, { clusterId, failed, waiting, decide, stopped, closed }) {
  if (!globalThis.BroadcastChannel) return
  const channel = new BroadcastChannel(`tabmq outbox devtools 1 ${clusterId}`)
  const from = randomText()
  let state = outbox.getSnapshot()
  let version = 0

  const calls = {
    tryNow: outbox.tryNow,
    retry: (/** @type {unknown} */ id) => decide(id, 'retry'),
    cancel: (/** @type {unknown} */ id) => decide(id, 'cancel'),
    state() {
      if (state !== (state = outbox.getSnapshot())) version++
      const error = state.error && shownError(state.error)
      return { ...state, error, version, topics: outbox.topics, isStopped: stopped.aborted }
    },
    async changes() {
      const lists = await Promise.all([failed(LIST_MAX), waiting(LIST_MAX)])
      return lists.map((list) => list.map(shownChange))
    },
  }

  /** @param {MessageEvent<Call>} event */
  channel.onmessage = async ({ data: { id, to = from, call, change } }) => {
    if (!call || to !== from) return
    /** @type {Reply} */
    const reply = { id, from }
    try {
      reply.result = await calls[call](change)
    } catch (error) {
      reply.error = plainError(error).message
    }
    if (channel.onmessage) channel.postMessage(reply)
  }

  function close() {
    closed.removeEventListener('abort', close)
    channel.onmessage = null
    channel.close()
  }
  closed.addEventListener('abort', close)
  // An outbox that an error has stopped goes on showing it, but keeps no process of Node alive.
  stopped.addEventListener('abort', () => stopped.reason.cause || close())
  Object(channel).unref?.()
}
