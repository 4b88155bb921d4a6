// The faults that a program has set on the links between brokers. They outlast the brokers' workers.
import { TabmqOptionError, wholeOf } from '../base/index.js'

/** @typedef {{ cut: boolean, delayMs: number, lossRatio: number }} Faults of one direction */

/** Remembers the faults of each link, and applies them again when a broker restarts. */
export class Links {
  /** @type {Map<string, Faults>} By `from>to`. */
  #faults = new Map()
  #post

  /** @param {(broker: number, message: import('../messages.js').ToBroker) => void} post */
  constructor(post) {
    this.#post = post
  }

  /**
   * @param {number} from
   * @param {number} to
   * @param {Faults} faults
   */
  set(from, to, faults) {
    this.#faults.set(`${from}>${to}`, faults)
    this.apply(from, to)
  }

  /**
   * Passes the faults to the broker that sends.
   * @param {number} from
   * @param {number} to
   */
  apply(from, to) {
    const faults = this.#faults.get(`${from}>${to}`)
    if (faults) this.#post(from, { type: 'setLink', broker: to, ...faults })
  }

  /** @param {number} id the id of a broker that was removed */
  forget(id) {
    for (const link of [...this.#faults.keys()]) if (link.split('>').includes(String(id))) this.#faults.delete(link)
  }
}

/**
 * @param {Partial<Faults>} [given]
 * @returns {Faults}
 */
export function checkLink(given) {
  const { cut = false, delayMs = 0, lossRatio = 0, ...unknown } = given ?? {}
  const name = Object.keys(unknown)[0]
  if (name) throw new TabmqOptionError(name, 'is not an option of setLink')
  if (typeof cut !== 'boolean') throw new TabmqOptionError('cut', 'must be true or false')
  wholeOf(delayMs, 'delayMs', 0, 60000)
  if (typeof lossRatio !== 'number' || !(lossRatio >= 0 && lossRatio <= 1))
    throw new TabmqOptionError('lossRatio', 'must be a number from 0 to 1')
  return { cut, delayMs, lossRatio }
}
