// What a handler has sent while it ran ahead of the broker, until it is stored. The state already has its effects, so a
// second run after a crash could send nothing, as in a join. A message that comes again gets these sends instead.
/** @import { Call, Send } from './types.js' */
import { remember } from './messages.js'

/** Messages that never come again, as after a purge, make room for later ones. */
const MESSAGES_MAX = 1000

/** @param {Send} send */
const isSend = ({ output, value, key = '', routingKey = '', delay = 0, headers = {} }) =>
  [output, value, key, routingKey, ...Object.values(headers)].every((one) => typeof one === 'string') &&
  Number.isInteger(delay) &&
  delay >= 0

export class Outbox {
  /** By the origin of the message that has caused them. @type {Map<string, Send[]>} */ #sends = new Map()

  get size() {
    return this.#sends.size
  }

  /** What to save. */
  get rows() {
    return [...this.#sends].map(([origin, sends]) => ({ origin, sends }))
  }

  /** @param {Record<string, unknown>} row one of `rows` */
  restore({ origin, sends }) {
    if (typeof origin !== 'string' || !Array.isArray(sends) || !sends.every(isSend)) throw new TypeError()
    this.add({ origin }, sends)
  }

  /** @type {(call: Pick<Call, 'origin'>, sends: Send[]) => void} */
  add({ origin }, sends) {
    if (origin && sends.length) remember(this.#sends, origin, sends, MESSAGES_MAX)
  }

  /** @param {Call} call */
  get({ origin = '' }) {
    return this.#sends.get(origin)
  }

  /** True if it had any of them. @param {string[]} origins */
  remove(origins) {
    return origins.filter((origin) => this.#sends.delete(origin)).length > 0
  }
}
