// What the map needs of single messages of queues, from the queue server's recording.
import { toBase64 } from '../../formats/base64.js'
import { server } from '../../queues/server.js'
import { publish } from '../messages/queues/api.js'
import { newTraceparent } from '../messages/new-trace.js'
import { servicesOf } from '../services/index.js'
import { routesByKey } from './graph.js'

/**
 * @typedef {import('./types.js').Node} Node
 * @typedef {import('./types.js').Loss} Loss
 * @typedef {import('../../queues/traffic-types.js').Recorded} Recorded
 */

/**
 * The kind of loss for each reason of a drop. A purge or a deletion is no loss, since the user has asked for it.
 * @type {Record<string, Loss['reason'] | undefined>}
 */
export const LOSSES = {
  expired: 'expired',
  maxlen: 'overflowed',
  refused: 'overflowed',
  rejected: 'discarded',
  delivery_limit: 'discarded',
  cycle: 'discarded',
}
/** The most messages of one answer: when the user asks, and in each turn of the map. */
const SEARCHED_MAX = 1000
const CHANGES_MAX = 100
const COUNTED_MAX = 10_000

/**
 * @param {number} count
 * @returns {Promise<import('../../queues/traffic-types.js').Changes>}
 */
const changesAfter = (count, version = 0) =>
  server.api('GET', `tabmq/traffic/messages?after=${version}&count=${count}&truncate=0`)

/**
 * @param {string} vhost
 * @param {boolean} jms
 * @param {(message: Recorded) => unknown} isWanted
 */
async function find(vhost, jms, isWanted) {
  const found = (await changesAfter(SEARCHED_MAX)).messages.findLast((one) => one.vhost === vhost && isWanted(one))
  return found && { vhost, jms, id: found.id }
}

/**
 * The header in which services pass a message's key.
 * @param {boolean} jms
 */
export const keyHeaderOf = (jms) => (jms ? 'JMSXGroupID' : 'tabmq_key')

/**
 * The exchanges, or the topic of JMS, that a message has passed.
 * @param {Recorded} message
 * @param {boolean} jms
 */
export function exchangesOf({ origin, content }, jms) {
  if (!jms) return origin?.exchanges ?? []
  return content?.exchange && typeof content.routing_key === 'string' ? [content.routing_key] : []
}

/**
 * @param {string} vhost
 * @param {boolean} jms
 * @param {Node} place
 */
export const latestAt = (vhost, jms, { kind, name }) =>
  find(vhost, jms, (one) => (kind === 'queue' ? one.origin?.queues : exchangesOf(one, jms))?.includes(name))

/**
 * Publishes a message with a new trace id, and finds it in the recording.
 * @param {string} vhost
 * @param {boolean} jms
 * @param {Node} place
 * @param {string} key the routing key if the place routes by one, and otherwise the key that a handler gets
 * @param {string} text
 */
export async function sendTo(vhost, jms, place, key, text) {
  const { kind, name } = place
  const routingKey = routesByKey(place) ? key : ''
  const traceparent = newTraceparent()
  /** @type {import('../../queues/traffic-types.js').Header[]} */
  const headers = [['traceparent', 'longstr', traceparent]]
  if (jms) headers.push(['x-jms-body', 'longstr', 'text'])
  if (key && !routesByKey(place)) headers.push([keyHeaderOf(jms), 'longstr', key])

  await publish(vhost, {
    ...(kind === 'exchange' ? { exchange: name, routing_key: routingKey } : { exchange: '', routing_key: name }),
    ...(jms && { destination: `${kind}://${name}` }),
    properties: { delivery_mode: 2, content_type: 'text/plain' },
    headers,
    payload: toBase64(new TextEncoder().encode(text)),
  })
  const services = await servicesOf(jms ? 'activemq' : 'rabbitmq', vhost)
  if (kind !== 'service') services.typed({ kind, name }, traceparent, routingKey)
  return find(
    vhost,
    jms,
    ({ origin, content }) => origin?.cause === null && content?.headers?.some(([, , value]) => value === traceparent),
  )
}

/** Counts what queues have dropped. Under load, the recording has only a sample, and the counts are lower bounds. */
export class Drops {
  #beganAt = 0
  #version = 0
  #isPartial = false

  /**
   * The drops that are already counted, since the server lists a message again after each change.
   * @type {Set<string>}
   */
  #counted = new Set()

  /** @type {Map<string, { vhost: string, queue: string, reason: Loss['reason'], count: number }>} */
  #sums = new Map()

  /** @param {number} beganAt when the server's recording began */
  async update(beganAt) {
    if (beganAt !== this.#beganAt) {
      this.#beganAt = beganAt
      this.#version = 0
      this.#isPartial = false
      for (const known of [this.#counted, this.#sums]) known.clear()
    }

    const isFirst = !this.#version
    const { messages, version, cut, first, skipped_at } = await changesAfter(
      isFirst ? SEARCHED_MAX : CHANGES_MAX,
      this.#version,
    )
    this.#version = version
    this.#isPartial ||= cut !== null || skipped_at !== null || (isFirst && first > 0)

    for (const { id, vhost, steps } of messages)
      for (const step of steps) {
        const reason = step.type === 'dropped' && LOSSES[step.reason]
        if (!reason || this.#counted.has(`${id} ${step.queue}`)) continue
        this.#counted.add(`${id} ${step.queue}`)
        const key = JSON.stringify([vhost, step.queue, reason])
        this.#sums.set(key, { vhost, queue: step.queue, reason, count: (this.#sums.get(key)?.count ?? 0) + 1 })
      }
    for (const key of this.#counted) if (this.#counted.size > COUNTED_MAX) this.#counted.delete(key)
  }

  /**
   * The drop counts of a virtual host's queues. It also forgets the counts of deleted queues.
   * @param {string} vhost
   * @param {{ has: (queue: string) => boolean }} queues
   */
  of(vhost, queues) {
    for (const [key, sum] of this.#sums) if (sum.vhost === vhost && !queues.has(sum.queue)) this.#sums.delete(key)
    return [...this.#sums.values()]
      .filter((sum) => sum.vhost === vhost)
      .map((sum) => ({ ...sum, isPartial: this.#isPartial }))
  }
}
