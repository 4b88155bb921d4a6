// Publishes the messages of one queue, a window at a time. Before each window, the progress gets what is confirmed and what
// is sent next. So no interruption loses a message, and none repeats more than one window.
import { KafkaJSNonRetriableError } from '../../../base/index.js'
import { sleep } from '../../../platform/index.js'
import { RECEIPTS } from './names.js'

const WINDOW = { messages: 500, bytes: 4 << 20 }
const RECEIPTS_MAX = 2000
/** How long the length of a queue may lag behind its confirms. RabbitMQ counts a stream every 5 seconds. */
export const LAG_MS = { queue: 1000, stream: 12_000 }

/** @type {import('./publisher.js').Publish} */
const RECEIPT = {
  exchange: '',
  key: Buffer.from(RECEIPTS),
  properties: Buffer.alloc(2),
  body: Buffer.alloc(0),
  isMandatory: false,
}

/**
 * @typedef {import('./progress.js').QueueState} QueueState
 * @typedef {import('./backlog.js').Message} Message
 * @typedef {import('./connection.js').Connection} Connection
 *
 * @typedef {Object} Destination
 * @property {string} name for errors
 * @property {string} key in the progress
 * @property {(message: Message) => string} exchangeOf
 * @property {boolean} isMandatory
 * @property {(held: number, firstExpiry: number) => Promise<number>} measure resolves with the queue's length, and rejects
 *   if that is below `held` without a reason
 */

/**
 * The counts of a queue, once it has so many messages or the time is over.
 * @param {Connection} connection @param {string} name @param {number} wanted @param {number} ms @param {AbortSignal} signal
 */
export async function countsOf(connection, name, wanted, ms, signal) {
  for (const end = Date.now() + ms; ; await sleep(50, signal)) {
    const counts = await connection.ask((channel) => channel.checkQueue(name))
    if (counts.messageCount >= wanted || counts.consumerCount > 0 || Date.now() >= end) return counts
  }
}

/**
 * Counts the messages of an interrupted window that have arrived. Both the receipts and the queue's growth must show
 * them: the queue alone may have grown by the messages of others, and a receipt may follow a message that was refused.
 * @param {QueueState} state @param {Connection} connection @param {(wanted: number) => Promise<number>} lengthOf the queue
 * @returns {Promise<QueueState>}
 */
export async function settled({ sending, ...state }, connection, lengthOf) {
  if (!sending) return state
  const { value } = await connection.attempt((channel) => channel.checkQueue(RECEIPTS))
  const receipts = Math.min((value?.messageCount ?? 0) - sending.receipts, sending.places.length)
  const length = await lengthOf(state.held + receipts)
  const arrived = Math.max(0, Math.min(receipts, length - state.held))
  const held = Math.max(state.held, Math.min(length, state.held + sending.places.length))
  return { ...after(state, sending.places.slice(0, arrived)), held }
}

/**
 * @param {AsyncIterable<Message[]>} messages @param {Destination} destination
 * @param {{ connection: Connection, progress: import('./progress.js').Progress }} target
 * @param {QueueState} first @param {(count: number) => void} onCopied @returns {Promise<QueueState>} not yet saved
 */
export async function copy(messages, destination, { connection, progress }, first, onCopied) {
  const { name, key, exchangeOf, isMandatory } = destination
  let [state, firstExpiry] = [first, Infinity]
  for await (const window of windowsOf(messages)) {
    let { messageCount: receipts } = await connection.ask((channel) => channel.checkQueue(RECEIPTS))
    if (receipts >= RECEIPTS_MAX) {
      await progress.save(key, state)
      await connection.ask((channel) => channel.purgeQueue(RECEIPTS))
      receipts = 0
    }
    const places = window.map(placeOf)
    await progress.save(key, { ...state, sending: { receipts, places } })
    firstExpiry = Math.min(firstExpiry, Date.now() + Math.min(...window.map(({ ttl }) => ttl)))
    const { accepted, returned } = await progress.publish(
      window.flatMap((message) => [{ ...message, exchange: exchangeOf(message), isMandatory }, RECEIPT]),
    )
    const refused = returned ? 0 : window.findIndex((_, at) => !accepted[2 * at])
    if (refused >= 0) {
      const held = await destination.measure(state.held + refused, 0).catch(() => state.held)
      await progress.save(key, { ...after(state, places.slice(0, refused)), held })
      throw new KafkaJSNonRetriableError(
        returned
          ? `RabbitMQ has returned a message for '${name}' (${returned}): the queue or its binding was deleted. Run this again.`
          : `RabbitMQ has refused a message for '${name}' (nack): the queue is full or unavailable. Check the length limits of the target's policies, and run this again.`,
      )
    }
    const bytes = window.reduce((sum, { body }) => sum + body.length, state.bytes)
    const held = await destination.measure(state.held + window.length, firstExpiry)
    state = { ...after(state, places), bytes, held }
    onCopied(window.length)
  }
  return state
}

/** @param {Message} message @returns {[string, number]} */
const placeOf = ({ lane, position }) => [lane, position]

/** @param {QueueState} state @param {[string, number][]} places of messages that have arrived @returns {QueueState} */
const after = (state, places) => ({
  ...state,
  cursors: { ...state.cursors, ...Object.fromEntries(places.map(([lane, position]) => [lane, position + 1])) },
  copied: state.copied + places.length,
})

/** @param {AsyncIterable<Message[]>} messages */
async function* windowsOf(messages) {
  /** @type {Message[]} */ let window = []
  let bytes = 0
  for await (const some of messages)
    for (const message of some) {
      window.push(message)
      bytes += message.body.length + message.properties.length
      if (window.length < WINDOW.messages && bytes < WINDOW.bytes) continue
      yield window
      window = []
      bytes = 0
    }
  if (window.length > 0) yield window
}
