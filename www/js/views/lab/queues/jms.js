// What the Lab says and draws differently for senders and receivers (lab/src/queues/jms).
import { t } from '../../../i18n/index.js'

const SUBSCRIPTION = 'subscription://'

/** @param {import('../../../lab/types.js').Script} script */
export const hasJms = ({ commands }) => commands.some((command) => ['sender', 'receiver'].includes(command.do))

/**
 * A queue's name, or whose subscription it is.
 * @param {string} queue
 */
export const queueWords = (queue) =>
  queue.startsWith(SUBSCRIPTION)
    ? t('labQueues.jms.subscriptionOf', { client: queue.slice(SUBSCRIPTION.length) })
    : queue

/**
 * The parts of `/topic/tickets`.
 * @param {string} destination
 */
export function partsOf(destination) {
  const [, kind, name] = destination.split('/')
  return { isTopic: kind === 'topic', name }
}

/**
 * The scene with the destinations that its clients name, also before the server has seen them, and a line from each
 * sender.
 * @param {import('../../../lab/queues/types.js').QueueScene} scene
 * @returns {import('../../../lab/queues/types.js').QueueScene}
 */
export function withDestinations(scene) {
  const exchanges = [...scene.exchanges]
  const queues = [...scene.queues]
  for (const { destination } of scene.jms ? [...scene.producers, ...scene.consumers] : []) {
    const { isTopic, name } = partsOf(destination ?? '')
    if ((isTopic ? exchanges : queues).some((one) => one.name === name)) continue
    if (isTopic) exchanges.push({ name, type: 'topic' })
    else
      queues.push({
        ...{ name, type: 'classic', durable: true, arguments: {}, ready: 0, unacked: 0, messages: [] },
        ...{ dead_letter_exchange: null, dead_letter_routing_key: null },
      })
  }
  const producers = scene.producers.map((one) => {
    if (!one.destination) return one
    const { isTopic, name } = partsOf(one.destination)
    // Beside clients of AMQP, the picture shows the exchanges that JMS uses.
    if (!scene.jms) return { ...one, exchange: isTopic ? 'amq.topic' : '' }
    return isTopic ? { ...one, exchange: name } : { ...one, exchange: undefined, queue: name }
  })
  return { ...scene, exchanges, queues, producers }
}
