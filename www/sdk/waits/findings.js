// What one poll has found. There are three degrees of knowledge:
//
// - *Pending* work is certainly unfinished, so the wait goes on.
// - *Doubtful* work is unfinished, but its consumer may have stopped on purpose. To wait for it could hang a test that
//   is in fact done. So the wait goes on only while there is progress (patience.js), unless it is `strict`.
// - A *blind spot* is work whose end no broker can see. The wait ends with a warning, or rejects if it is `strict`.

/** @import { BlindSpot } from '../index.js' */

/**
 * @typedef {object} Doubt
 * @property {BlindSpot} blindSpot what it becomes when the wait gives up
 * @property {string[]} reasons what is unfinished
 * @property {string} progress changes whenever the consumer shows that it is alive
 * @property {number} patienceMs how long to wait for such a change
 * @property {string} [episode] once a wait has given up, later ones don't wait until this changes. The default is
 *   `progress`
 * @property {number} idleMs how long ago the last one was, if a broker knows that
 */

/**
 * Why a wait goes on. A function makes a costly sentence only when an error shows it.
 * @typedef {string | (() => string)} Reason
 */

/** Ends a reason if the group or queue has no consumer now. */
export const MAY_COME_BACK = ', and its consumers may come back'

export class Findings {
  /**
   * A sentence for each piece of pending work.
   * @type {Reason[]}
   */
  pending = []

  /**
   * By `keyOf`.
   * @type {Map<string, Doubt>}
   */
  doubts = new Map()

  /**
   * By `keyOf`.
   * @type {Map<string, BlindSpot>}
   */
  blindSpots = new Map()

  /**
   * What a user can do about the pending work.
   * @type {Set<string>}
   */
  advice = new Set()

  /**
   * The ends of logs and the counters of queues that were checked. If the next poll has others, messages are still
   * moving.
   * @type {unknown[]}
   */
  counters = []

  /** @param {Doubt} doubt */
  addDoubt(doubt) {
    const key = keyOf(doubt.blindSpot)
    const known = this.doubts.get(key)
    if (known) known.reasons.push(...doubt.reasons)
    else this.doubts.set(key, doubt)
  }

  /** @param {BlindSpot} blindSpot */
  addBlindSpot(blindSpot) {
    const key = keyOf(blindSpot)
    if (!this.blindSpots.has(key)) this.blindSpots.set(key, blindSpot)
  }
}

/**
 * Blind spots with the same key are one. Many clients get a new id with each connection, so the id counts only if there
 * is no group or queue.
 * @param {BlindSpot} blindSpot
 */
export function keyOf({ kind, group, queue, vhost, topic, clientId }) {
  return JSON.stringify({ kind, group, queue, vhost, topic, clientId: (group ?? queue) ? '' : clientId })
}

/**
 * A selector for `except` or `trust`, as a user would write it.
 * @param {'except' | 'trust'} option
 * @param {'group' | 'queue' | 'clientId'} key
 * @param {string} name
 */
export const selectorText = (option, key, name) => `${option}: [{ ${key}: '${name}' }]`
