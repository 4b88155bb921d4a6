// Reads the source's messages of one queue, stream or delayed exchange: those that are still to be copied, and those
// that earlier runs have copied. `survey` counts the former for the plan.
import { EXCHANGE } from './names.js'

/**
 * @typedef {import('./backlog.js').Message} Message
 */

/**
 * Which messages of the source a move copies.
 * @typedef {Object} Selection
 * @property {number | undefined} id the id of the queue in the journal
 * @property {boolean} isDelayed
 * @property {{ name: string, spans: import('./backlog.js').Span[] } | undefined} [topic] the records of a
 *   topic, which follow the queue's own messages
 * @property {Record<string, number>} cursors by lane (see backlog.js), the position after the last copied message
 * @property {{ length: number, bytes: number }} room how much more the length limits of the target's queue allow
 */

/**
 * The source's messages, and the target that decides which of them it takes.
 * @typedef {object} SourceAndTarget
 * @property {import('./backlog.js').Backlog} backlog
 * @property {Pick<import('./target.js').Target, 'takes'>} target
 */

/**
 * The messages that stay behind, because they exceed the target's size limit or the queue's length limit.
 * @typedef {object} SkipCounts
 * @property {number} tooLarge
 * @property {number} tooMany
 */

export const NO_LIMIT = { length: Infinity, bytes: Infinity }

export const messagesText = (/** @type {number} */ count) => (count === 1 ? '1 message' : `${count} messages`)

/**
 * Yields the messages that are still to be copied, in order, without those that the target can't take.
 * @param {Selection} selection
 * @param {SourceAndTarget} ends
 * @param {SkipCounts} [skipped] is updated with the messages that are left out
 */
export async function* messagesToCopy(selection, { backlog, target }, skipped = { tooLarge: 0, tooMany: 0 }) {
  let { length, bytes } = selection.room
  for await (const messages of messagesAfterCursors(selection, backlog))
    yield messages.filter((message) => {
      if (!target.takes(message)) return void skipped.tooLarge++
      // After the first message that does not fit, all are skipped, so that a later run can continue in order.
      return (--length >= 0 && (bytes -= message.body.length) >= 0) || void skipped.tooMany++
    })
}

/**
 * Yields the messages that earlier runs have copied or skipped, as far as the source still has them.
 * @param {Selection} selection
 * @param {SourceAndTarget} ends
 */
export async function* copiedBefore({ cursors, ...selection }, { backlog }) {
  if (Object.keys(cursors).length === 0) return
  for await (const messages of messagesAfterCursors({ ...selection, cursors: {} }, backlog))
    yield messages.filter(({ lane, position }) => position < (cursors[lane] ?? 0))
}

/**
 * Counts all messages of a queue in the source, whether or not they have been copied.
 * @param {number} id
 * @param {import('./backlog.js').Backlog} backlog
 */
export async function countMessages(id, backlog) {
  let count = 0
  for await (const some of messagesAfterCursors({ id, isDelayed: false, cursors: {}, room: NO_LIMIT }, backlog))
    count += some.length
  return count
}

/**
 * Reads the messages that are still to be copied, and counts those that the plan has to mention.
 * @param {Selection} selection
 * @param {SourceAndTarget} ends
 * @param {((message: Message) => string)[]} routers for each of them, `routes` lists the exchanges that it chooses
 */
export async function survey(selection, ends, routers) {
  const found = {
    count: 0,
    largest: 0,
    expiring: 0,
    otherUsers: 0,
    openWireBodies: 0,
    jobFiles: 0,
    converted: 0,
    tooLarge: 0,
    tooMany: 0,
  }
  const routes = routers.map(() => ({ exchanges: /** @type {Set<string>} */ (new Set()), rerouted: 0 }))

  for await (const messages of messagesToCopy(selection, ends, found))
    for (const message of messages) {
      found.count++
      found.largest = Math.max(found.largest, message.body.length)
      found.expiring += Number(message.ttl < Infinity)
      found.otherUsers += Number(message.hasOtherUser)
      found.openWireBodies += Number(message.hasOpenWireBody)
      found.jobFiles += Number(message.lacksJobFiles)
      found.converted += Number(message.losesSections)
      routers.forEach((route, at) => {
        const exchange = route(message)
        routes[at].exchanges.add(exchange)
        routes[at].rerouted += Number(exchange === EXCHANGE)
      })
    }

  return { ...found, routes }
}

/**
 * @param {Selection} selection
 * @param {import('./backlog.js').Backlog} backlog
 */
async function* messagesAfterCursors({ id, isDelayed, topic, cursors }, backlog) {
  const from = Math.min(cursors.persistent ?? 0, cursors.transient ?? 0)
  if (id !== undefined)
    for await (const messages of backlog.ofQueue(id, from, isDelayed))
      yield messages.filter(({ lane, position }) => position >= (cursors[lane] ?? 0))
  if (topic)
    for (const span of topic.spans)
      yield* backlog.ofTopic(topic.name, { ...span, start: Math.max(span.start, cursors[span.partition] ?? 0) })
}
