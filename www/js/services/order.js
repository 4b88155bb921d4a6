// Finds the messages that a later one with the same key has overtaken, for the ledger (balance.js).
//
// A stream is the messages that are promised an order: those of one source that reach a subscription by the same route,
// with the same keys on the way. A message that is sent round again, as for a retry, stays in the stream of its first
// pass.
import { parseId, remember } from './messages.js'

/**
 * @import { Message, Part } from './balance.js'
 */
/**
 * A service has completed a part of a message.
 * @typedef {object} Pass
 * @property {string} id the message's
 * @property {number} number the message's, in its source's order
 * @property {string} stream
 * @property {number} turn its position among all passes
 */

/** The most streams whose order is checked. The ones that were seen longest ago are forgotten. */
const STREAMS_MAX = 5000
/** A message's last pass is compared with so many others of its stream. */
const LAST_PASSES_MAX = 20

export class OrderCheck {
  #turns = 0

  /**
   * The highest number that each stream has had.
   * @type {Map<string, number>}
   */
  #highest = new Map()

  /**
   * For each stream, the last passes of its latest completed messages.
   * @type {Map<string, Pass[]>}
   */
  #lastPasses = new Map()

  /**
   * Notes a pass. True if a later message has come the same way before it.
   * @param {Message} message
   * @param {Part} part
   * @param {string} key
   */
  passed(message, part, key) {
    const id = parseId(message.id)
    if (!id || earlierKeys(part) === null) return false

    const { series, number } = id
    const streamOf = (/** @type {Part} */ one) =>
      `${series} ${one.route} ${one.subscription} ${earlierKeys(one)} ${key}`
    const stream = streamOf(part)
    const first = firstPassOf(part)
    const turn = ++this.#turns
    message.passes.push({ id: message.id, number, turn, stream: first === part ? stream : streamOf(first) })

    const highest = this.#highest.get(stream) ?? 0
    remember(this.#highest, stream, Math.max(highest, number), STREAMS_MAX)
    return number < highest
  }

  /**
   * Only once a message is complete is it known which of its passes were the last. The earlier ones prove nothing,
   * since messages that all go round equally often keep their order.
   * @param {Message} message
   * @returns {string[]} the ids of the messages that have turned out to be overtaken, which may include its own
   */
  completed(message) {
    const lastByStream = new Map(message.passes.splice(0).map((pass) => [pass.stream, pass]))

    return [...lastByStream.values()].flatMap((pass) => {
      const others = this.#lastPasses.get(pass.stream) ?? []
      remember(this.#lastPasses, pass.stream, [...others.slice(1 - LAST_PASSES_MAX), pass], STREAMS_MAX)

      const overtaken = others.filter((other) => overtakes(pass, other))
      if (others.some((other) => overtakes(other, pass))) overtaken.push(pass)
      return overtaken.map(({ id }) => id)
    })
  }
}

/**
 * @param {Pass} pass
 * @param {Pass} other
 */
const overtakes = (pass, other) => pass.number > other.number && pass.turn < other.turn

/**
 * The sends that have brought a part. A source's own message has none that count.
 * @param {Part} part
 */
function sendsOf({ route, origins, ofRoute }) {
  if (!route.includes('/')) return []
  return origins.length ? origins : ofRoute
}

/**
 * Its earliest ancestor that the same service has read, or else itself. It must have `earlierKeys`, which rules out a
 * cycle.
 * @param {Part} part
 */
function firstPassOf(part) {
  let first = part
  for (let one = sendsOf(part)[0]?.parent; one; one = sendsOf(one)[0]?.parent)
    if (one.subscription === part.subscription || (one.reader && one.reader === part.reader)) first = one
  return first
}

/**
 * The keys that it had on its way. Only messages that shared each of them were promised an order. Null if it lacked
 * one.
 * @param {Part} part
 * @param {Map<Part, string | null>} known
 * @returns {string | null}
 */
function earlierKeys(part, known = new Map()) {
  if (!part.route.includes('/')) return ''
  if (!known.has(part)) {
    known.set(part, null)
    const ways = sendsOf(part).map(({ parent, key }) => {
      const before = parent && key ? earlierKeys(parent, known) : null
      return before === null ? null : `${before} ${key}`
    })
    if (new Set(ways).size === 1) known.set(part, ways[0])
  }
  return known.get(part) ?? null
}
