// Chooses the exchange through which a message reaches its queue. Its own exchange is used if that leads to this queue
// and to no other, so that consumers see the same name. The routing key is kept in any case.
import { EXCHANGE } from './names.js'

const CACHED_KEYS_MAX = 10_000

/**
 * An exchange that the user may publish to, with all the bindings that it will have during the copy.
 * @typedef {object} Routing
 * @property {import('../../../queues.js').BindingKeys | undefined} keys
 * @property {Pick<import('./definitions.js').Binding, 'destination' | 'isToQueue' | 'key'>[]} bindings
 *
 * @typedef {Pick<import('./backlog.js').Message, 'exchange' | 'key' | 'hasMoreKeys'>} Envelope
 */

/**
 * @param {string} queue
 * @param {(exchange: string) => Routing | undefined} routingOf
 * @returns {(message: Envelope) => string}
 */
export function routerFor(queue, routingOf) {
  /** @type {Map<string, Routing | undefined>} */
  const routings = new Map()
  /** @type {Map<string, boolean>} */
  const known = new Map()
  /**
   * @param {Envelope} message
   * @param {string} key
   */
  function reachesOnlyQueue({ exchange, hasMoreKeys }, key) {
    if (exchange === '') return key === queue && !hasMoreKeys
    const { keys, bindings = [] } = routings.getOrInsertComputed(exchange, routingOf) ?? {}
    if (!keys || key.includes('\ufffd')) return false

    const matching = new Set(keys.matching(Buffer.from(key)))
    let isReached = false
    for (const binding of bindings) {
      const isOwn = binding.isToQueue && binding.destination === queue
      const matches = matching.has(binding.key)
      if (!isOwn && (matches || hasMoreKeys)) return false
      isReached ||= matches
    }
    return isReached
  }

  return (message) => {
    const key = message.key.toString()
    const name = `${message.exchange.length} ${message.exchange}${Number(message.hasMoreKeys)}${key}`
    if (known.size === CACHED_KEYS_MAX) known.clear()
    return known.getOrInsertComputed(name, () => reachesOnlyQueue(message, key)) ? message.exchange : EXCHANGE
  }
}
