// What Play shows first: a café. It has a virtual host of its own, so that `/` stays empty for the user's programs.
import { AmqpConsumer, amqpConsumers } from './clients.js'
import { server } from './server.js'

export const EXAMPLE = 'cafe'

const durable = { vhost: EXAMPLE, durable: true, auto_delete: false, arguments: {} }
const deadLetters = { arguments: { 'x-dead-letter-exchange': 'failed' } }
/** @param {string} source @param {string} routing_key @param {string} destination */
const binding = (source, routing_key, destination) => ({
  ...{ vhost: EXAMPLE, source, routing_key, destination },
  ...{ destination_type: 'queue', arguments: {} },
})

const DEFINITIONS = {
  vhosts: [{ name: EXAMPLE }],
  exchanges: [
    { ...durable, name: 'orders', type: 'topic' },
    { ...durable, name: 'failed', type: 'fanout' },
  ],
  queues: [
    { ...durable, name: 'bar' },
    { ...durable, name: 'kitchen', ...deadLetters },
    { ...durable, name: 'rejected' },
  ],
  bindings: [
    binding('orders', 'drink.*', 'bar'),
    binding('orders', 'food.*', 'kitchen'),
    binding('failed', '', 'rejected'),
  ],
}
const CONSUMERS = /** @type {const} */ ([
  ['bar', 'barista-1', false],
  ['bar', 'barista-2', false],
  ['kitchen', 'cook', true],
])

/** Words for the wildcard of these keys. @type {Map<string, string>} */
export const SAMPLE_WORDS = new Map(Object.entries({ 'drink.*': 'tea', 'food.*': 'cake' }))

/** Creates what is missing of the example. */
export const createExample = () => server.api('POST', 'definitions', DEFINITIONS)

/** Starts the example's consumers, at those of its queues that exist. @param {{ name: string }[]} queues */
export function startConsumers(queues) {
  for (const [queue, name, isManual] of CONSUMERS)
    if (queues.some((one) => one.name === queue) && !amqpConsumers().some((one) => one.name === name))
      new AmqpConsumer(EXAMPLE, queue, name, { prefetch: 1, isManual })
}
