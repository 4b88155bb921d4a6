// A service's inputs and outputs, in the terms of AMQP's and STOMP's connections.
import { delayPlaceOf } from '../services/delays.js'
import { asText } from '../services/messages.js'

/**
 * @typedef {import('./types.js').Broker} Broker
 * @typedef {import('./types.js').QueueService} Service
 * @typedef {import('./types.js').Subscription} Subscription
 * @typedef {import('./types.js').Destination} Destination
 */

/**
 * One for each input, except that all exchanges share a temporary queue.
 * @param {Broker} broker
 * @param {Service} service
 * @returns {Subscription[]}
 */
export function subscriptionsOf(broker, { inputs, options: { prefetch, ack, selector = '', durable = null } }) {
  if (broker === 'activemq')
    return /** @type {Destination[]} */ (inputs).map((from) => ({
      prefetch,
      ack,
      from,
      selector,
      durable: from.kind === 'topic' ? durable : null,
    }))
  const queues = inputs.flatMap(({ kind, name }) =>
    kind === 'queue' ? { prefetch, ack, queue: name, bindings: [] } : [],
  )
  const bindings = inputs.flatMap(({ kind, name, routingKey = '', arguments: given = {} }) =>
    kind === 'exchange' && name ? { exchange: name, key: routingKey, arguments: given } : [],
  )
  return queues.length === inputs.length ? queues : [...queues, { prefetch, ack, queue: null, bindings }]
}

/**
 * The index of the input by which a message has come.
 * @param {Service} service
 * @param {Subscription} subscription
 * @param {import('./types.js').Received} message
 */
export function inputOf({ inputs }, subscription, { exchange }) {
  if ('from' in subscription) return inputs.indexOf(subscription.from)
  const [kind, name] = subscription.queue === null ? ['exchange', exchange] : ['queue', subscription.queue]
  const at = inputs.findIndex((one) => one.kind === kind && one.name === name)
  // It may have been published to an exchange that is bound to an input.
  return at < 0 ? inputs.findIndex((one) => one.kind === kind) : at
}

/**
 * @param {Broker} broker
 * @param {Service} service
 * @param {import('../services/types.js').Place} output
 * @param {import('../services/types.js').Outgoing} message
 * @returns {import('./types.js').Message}
 */
export function messageTo(broker, { inputs, options }, { kind, name, routingKey = '' }, message) {
  const { persistent, awaitsReply, replyTo } = options
  const delayMs = message.delay ?? options.delayMs ?? 0
  const correlationId = options.correlationId || (message.correlationId ?? '')
  const key = asText(message.key)
  const headers = { ...options.headers, ...message.headers }
  const text = asText(message.value)
  const binary = message.value instanceof Uint8Array && text.includes('\ufffd') && { bytes: message.value }
  const base = { text, ...binary, persistent, awaitsReply, replyTo, correlationId }
  if (broker === 'activemq' && kind !== 'exchange')
    return { ...base, to: { kind, name }, properties: headers, group: key, delayMs }
  const waiting = delayMs ? delayPlaceOf(broker, { kind, name }, delayMs) : null
  const to = waiting?.name ?? name
  const address =
    kind === 'queue'
      ? { exchange: '', key: to, needsQueue: inputs.length > 0 }
      : { exchange: to, key: message.routingKey ?? routingKey, needsQueue: waiting !== null }
  const added = { ...(key && { tabmq_key: key }), tabmq_sent_at: String(Date.now()) }
  return { ...base, ...address, headers: { ...headers, ...added } }
}
