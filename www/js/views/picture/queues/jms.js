// What the picture does differently for a scene of JMS: a topic stands where an exchange does, and a queue needs none.

/**
 * @typedef {import('./types.js').Scene} Scene
 * @typedef {import('./types.js').Queue} Queue
 * @typedef {import('./types.js').TraceEvent} TraceEvent
 */

export const DEAD_LETTER_QUEUE = 'ActiveMQ.DLQ'

/** @param {TraceEvent} event */
export const isAdvisory = (event) => event.type === 'routed' && event.routingKey.startsWith('ActiveMQ.Advisory.')

/**
 * True for the event of a message that now waits for its time.
 * @param {TraceEvent} event
 */
export const isScheduled = (event) => event.type === 'routed' && !event.exchanges.length && !event.queues.length

/**
 * The topic to which a message was sent; '' if it went to a queue.
 * @param {Extract<TraceEvent, { type: 'routed' }>} event
 */
export const topicOf = ({ exchanges, routingKey }) => (exchanges[0] ? routingKey : '')

/**
 * A subscription is called by its name, and without one by its client's id.
 * @param {Queue} queue
 */
export const queueName = ({ name, subscription }) => subscription?.name ?? subscription?.client_id ?? name

/**
 * The scene with an empty place for each subscription that has ended with a consumer which a view still draws.
 * @param {Scene} scene
 * @returns {Scene}
 */
export function withEndedSubscriptions(scene) {
  const exchanges = [...scene.exchanges]
  const bindings = [...scene.bindings]
  const queues = [...scene.queues]
  for (const { queue: name, topic, label = '' } of scene.consumers) {
    if (topic === undefined || queues.some((queue) => queue.name === name)) continue
    if (!exchanges.some((one) => one.name === topic)) exchanges.push({ name: topic, type: 'topic' })
    bindings.push({ source: topic, destination: name, destination_type: 'queue', routing_key: '', arguments: {} })
    queues.push({
      ...{ name, type: 'classic', durable: false, arguments: {}, ready: 0, unacked: 0, messages: [] },
      ...{ dead_letter_exchange: null, dead_letter_routing_key: null, hasEnded: true },
      subscription: { client_id: label, name: null, topics: [topic], selector: null },
    })
  }
  return { ...scene, exchanges, bindings, queues }
}
