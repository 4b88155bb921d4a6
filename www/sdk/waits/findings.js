// The result of one poll. While any work is *pending*, the wait goes on. A *blind spot* is work whose end no broker can
// see, so waiting would not help.

/** @import { BlindSpot, ConsumerSelector } from '../index.js' */

/** The end of a reason for a group or queue that has no consumer at present. */
export const MAY_COME_BACK = ', and its consumers may come back'
/** The most items of a list in an error. */
export const SHOWN_MAX = 10
/** An error shows this many of the latest denials. */
const DENIALS_SHOWN = 5

/** The lists to which the checks of one poll add. */
export class Findings {
  /**
   * A sentence for each piece of pending work.
   * @type {string[]}
   */
  pending = []

  /**
   * What a user can do about the pending work.
   * @type {Set<string>}
   */
  advice = new Set()

  /**
   * The values that were checked, such as log end offsets. If they differ in the next poll, the wait goes on.
   * @type {unknown[]}
   */
  counters = []

  /**
   * They may be why the work is pending.
   * @type {import('./progress.js').Denial[]}
   */
  denials = []

  /** True if work is pending in this thread, where it can end without a request to a broker. */
  hasLocalWork = false

  /** @type {(ConsumerSelector | undefined)[]} */
  #owners = []

  /** @type {Map<string, BlindSpot>} */
  #blindSpots = new Map()

  get blindSpots() {
    return [...this.#blindSpots.values()]
  }

  /**
   * Adds pending work that `except` can leave out.
   * @param {string[]} reasons
   * @param {ConsumerSelector | undefined} owner
   * @param {string} [remark] is appended to each reason
   */
  addWork(reasons, owner, remark = '') {
    for (const reason of reasons) this.pending.push(reason + remark)
    if (reasons.length > 0) this.#owners.push(owner)
  }

  /** @param {BlindSpot} blindSpot */
  addBlindSpot(blindSpot) {
    // Many clients get a new id with each connection, so the id tells them apart only if nothing else does.
    const { kind, group, queue, vhost, topic, clientId } = blindSpot
    const key = JSON.stringify([kind, group, queue, vhost, topic, group ?? queue ?? clientId])
    if (!this.#blindSpots.has(key)) this.#blindSpots.set(key, blindSpot)
  }

  /**
   * The text of a timeout.
   * @param {boolean} mayExcept false if the wait names the only group or queue that it checks
   */
  explain(mayExcept) {
    const reasons = new Set(this.pending)
    const shown = [...reasons].slice(0, SHOWN_MAX)
    if (reasons.size > SHOWN_MAX) shown.push(`and ${reasons.size - SHOWN_MAX} more`)

    const sentences = [shown.join('; ') || 'messages are still being sent']
    const denied = this.denials.slice(-DENIALS_SHOWN).map(({ text }) => text)
    if (this.denials.length > DENIALS_SHOWN) denied.push(`and ${this.denials.length - DENIALS_SHOWN} more`)
    if (denied.length > 0) sentences.push(`An ACL may be missing, because the brokers ${denied.join('; ')}`)

    sentences.push(...this.advice)
    if (mayExcept && this.#owners.length > 0)
      sentences.push(
        `If that consumer has stopped on purpose, or is the test's own, ${cure('except', ...this.#owners)}`,
      )
    if (this.#blindSpots.size > 0) sentences.push(`Also, ${blindSpotsText(this.blindSpots)}`)
    return sentences.join('. ')
  }
}

/** @param {BlindSpot[]} blindSpots */
export function blindSpotsText(blindSpots) {
  const messages = blindSpots.map(({ message }) => message)
  return messages.slice(0, SHOWN_MAX).join(' Also, ')
}

/**
 * Tells the user to pass the option `except` or `trust`.
 * @param {'except' | 'trust'} option
 * @param {(ConsumerSelector | undefined)[]} selectors undefined for a consumer that has no lasting name of its own
 */
export function cure(option, ...selectors) {
  if (selectors.includes(undefined))
    return `give it a client id or a connection name of its own, and pass that in ${option}: [{ clientId }]`

  const texts = selectors.flatMap((one) => Object.entries(one ?? {})).map(([key, name]) => `{ ${key}: '${name}' }`)
  return `pass ${option}: [${[...new Set(texts)].slice(0, SHOWN_MAX).join(', ')}]`
}
