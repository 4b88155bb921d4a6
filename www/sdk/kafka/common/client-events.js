// The events of one client, in kafkajs's shape: `on(name, listener)` and `{ id, type, timestamp, payload }`.
import { TabmqOptionError, messageOf } from '../../base/index.js'

const NETWORK = Object.freeze({
  REQUEST: 'network.request',
  REQUEST_TIMEOUT: 'network.request_timeout',
  REQUEST_QUEUE_SIZE: 'network.request_queue_size',
})

const NEVER_EMITTED = /\.network\.|\.received_unsubscribed_topics$/

/**
 * kafkajs's names of a client's events.
 * @template {string} K @param {string} client @param {readonly K[]} names
 * @returns {Readonly<Record<K | keyof typeof NETWORK, string>>}
 */
export function eventNames(client, names) {
  const own = names.map((name) => [name, `${client}.${name.toLowerCase()}`])
  const network = Object.entries(NETWORK).map(([name, type]) => [name, `${client}.${type}`])
  return Object.freeze(Object.fromEntries([...own, ...network]))
}

export class ClientEvents {
  #names
  #log
  /** @type {Map<string, Set<(event: any) => void>>} */ #listeners = new Map()
  #next = 0

  /** @param {Record<string, string>} names @param {import('./logger.js').Logger} log gets the errors of listeners */
  constructor(names, log) {
    this.#names = Object.values(names)
    this.#log = log
  }

  /** @param {string} name @param {(event: any) => void} listener @returns {() => void} removes the listener */
  on(name, listener) {
    if (!this.#names.includes(name)) throw new TabmqOptionError('eventName', `must be one of ${this.#names.join(', ')}`)
    if (typeof listener !== 'function') throw new TabmqOptionError('listener', 'must be a function')
    if (NEVER_EMITTED.test(name) && !this.#listeners.has(name)) this.#log.warn(`The event ${name} is never emitted`)
    const listeners = this.#listeners.get(name) ?? new Set()
    this.#listeners.set(name, listeners.add(listener))
    return () => listeners.delete(listener)
  }

  /** True if the event has listeners. Callers use it to avoid building an unused payload. @param {string} name */
  isHeard(name) {
    return (this.#listeners.get(name)?.size ?? 0) > 0
  }

  /**
   * An error thrown by a listener is logged and does not affect the other listeners.
   * @param {string} type @param {any} [payload]
   */
  emit(type, payload = null) {
    for (const listener of this.#listeners.get(type) ?? []) {
      const failed = (/** @type {any} */ error) =>
        this.#log.error(`A listener of ${type} failed: ${messageOf(error)}`, { error })
      try {
        Promise.resolve(listener({ id: String(this.#next++), type, timestamp: Date.now(), payload })).catch(failed)
      } catch (error) {
        failed(error)
      }
    }
  }
}
