// The virtual host `/` also has Kafka's topics and ActiveMQ's destinations. RabbitMQ's Play shows them only if it uses
// them.
import { clientsOf } from './clients.js'
import { VHOST } from './jms/destination.js'

/** @typedef {import('../views/picture/queues/types.js').Scene} Scene */

/** Queues that only a client of JMS makes. An earlier release made `cafe.orders` without noting it. */
const OF_JMS = /^(subscription:\/\/|temp-(queue|topic):\/\/|ActiveMQ\.|cafe\.orders$)/

/**
 * @param {Scene} scene the scene of a virtual host
 * @param {string} vhost
 * @returns {Scene}
 */
export function withoutOtherBrokers(scene, vhost) {
  if (vhost !== VHOST) return scene
  const ofPlay = new Set(clientsOf('activemq').destinations.flatMap(({ kind, name }) => (kind === 'queue' ? name : [])))
  const used = new Set([
    // A subscription is bound to amq.topic.
    ...scene.bindings.flatMap(({ destination }) => (OF_JMS.test(destination) ? [] : destination)),
    ...clientsOf('rabbitmq')
      .system(vhost)
      .list()
      .flatMap(({ inputs, outputs }) => [...inputs, ...outputs].map(({ kind, name }) => kind === 'queue' && name)),
  ])
  const isRead = (/** @type {string} */ name) => scene.consumers.some(({ queue }) => queue === name)
  const queues = scene.queues.filter(
    (queue) =>
      used.has(queue.name) ||
      ('declared' in queue && !queue.declared
        ? isRead(queue.name)
        : !OF_JMS.test(queue.name) && !ofPlay.has(queue.name)),
  )
  const names = new Set(queues.map(({ name }) => name))
  return {
    ...scene,
    queues,
    exchanges: scene.exchanges.filter(({ name }) => !OF_JMS.test(name)),
    bindings: scene.bindings.filter((one) => one.destination_type === 'exchange' || names.has(one.destination)),
    consumers: scene.consumers.filter(({ queue }) => names.has(queue)),
  }
}
