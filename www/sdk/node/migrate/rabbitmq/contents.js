// The messages of one queue, stream or delayed exchange that are still to be copied, and a survey of them for the plan.
import { EXCHANGE } from './names.js'

/**
 * @typedef {import('./backlog.js').Message} Message
 * @typedef {Object} Selection
 * @property {number | undefined} id of the queue in the journal
 * @property {boolean} isDelayed
 * @property {{ name: string, spans: import('./backlog.js').Span[] } | undefined} [topic] the records that follow
 * @property {Record<string, number>} cursors
 * @property {{ length: number, bytes: number }} room in the target's queue
 *
 * @typedef {object} Ends
 * @property {import('./backlog.js').Backlog} backlog
 * @property {Pick<import('./target.js').Target, 'takes'>} target
 *
 * @typedef {object} Skipped
 * @property {number} tooLarge
 * @property {number} tooMany
 */

export const NO_LIMIT = { length: Infinity, bytes: Infinity }

export const messagesText = (/** @type {number} */ count) => (count === 1 ? '1 message' : `${count} messages`)

/**
 * In order, without those that the target can't take.
 * @param {Selection} selection
 * @param {Ends} ends
 * @param {Skipped} [skipped] counts these
 */
export async function* selected(selection, { backlog, target }, skipped = { tooLarge: 0, tooMany: 0 }) {
  let { length, bytes } = selection.room
  for await (const messages of remaining(selection, backlog))
    yield messages.filter((message) => {
      if (!target.takes(message)) return void skipped.tooLarge++
      // Once one does not fit, none does, so that a later run can go on in order.
      return (--length >= 0 && (bytes -= message.body.length) >= 0) || void skipped.tooMany++
    })
}

/**
 * The messages that the source still has of those that earlier runs have copied or skipped.
 * @param {Selection} selection
 * @param {Ends} ends
 */
export async function* copiedBefore({ cursors, ...selection }, { backlog }) {
  if (Object.keys(cursors).length === 0) return
  for await (const messages of remaining({ ...selection, cursors: {} }, backlog))
    yield messages.filter(({ lane, position }) => position < (cursors[lane] ?? 0))
}

/**
 * The number of all messages.
 * @param {number} id
 * @param {import('./backlog.js').Backlog} backlog
 */
export async function countOf(id, backlog) {
  let count = 0
  for await (const some of remaining({ id, isDelayed: false, cursors: {}, room: NO_LIMIT }, backlog))
    count += some.length
  return count
}

/**
 * @param {Selection} selection
 * @param {Ends} ends
 * @param {((message: Message) => string)[]} routers for each, the survey has the exchanges that it chooses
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
  for await (const messages of selected(selection, ends, found))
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
async function* remaining({ id, isDelayed, topic, cursors }, backlog) {
  const from = Math.min(cursors.persistent ?? 0, cursors.transient ?? 0)
  if (id !== undefined)
    for await (const messages of backlog.ofQueue(id, from, isDelayed))
      yield messages.filter(({ lane, position }) => position >= (cursors[lane] ?? 0))
  if (topic)
    for (const span of topic.spans)
      yield* backlog.ofTopic(topic.name, { ...span, start: Math.max(span.start, cursors[span.partition] ?? 0) })
}
