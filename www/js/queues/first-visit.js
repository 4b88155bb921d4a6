// What Play has before the user has built anything: one queue with one consumer, or the café of an earlier release.
import { app, option } from '../app.js'
import { CAFE } from './cafe.js'
import { clientsOf, listsOf } from './clients.js'
import { formsOf } from './forms.js'
import { VHOST } from './jms/destination.js'
import { path, server } from './server.js'
import { checkSetup } from './setup-check.js'
import { apply, describe, readsDestination } from './setup.js'
import { subscriptionsOf } from './subscriptions.js'

/** @typedef {import('./types.js').Broker} Broker */

/** RabbitMQ's has a virtual host of its own, so that `/` stays empty for the user's programs. */
const FIRST = { services: [{ name: 'worker-1', workMs: 2000, inputs: [{ kind: 'queue', name: 'hello' }] }] }

/**
 * Starts the saved clients, or builds the first setup.
 * @param {Broker} broker
 * @param {boolean} mayBuild
 */
export async function begin(broker, mayBuild) {
  const clients = clientsOf(broker)
  await clients.open()
  // The cluster of a program or a test must get nothing by a slip.
  if (!clients.isNew || clients.isElsewhere || !app.isPlayground) return
  if (await adoptCafe(broker)) return
  if (!mayBuild || option('demo') === 'off' || location.hash.includes('scenario=')) return
  if (!(await describe(broker)).length && clients.isNew) await apply(broker, FIRST)
}

/** True while ActiveMQ has only its first setup, without a waiting message, so that replacing it loses nothing. */
export async function isOnlyFirstSetup() {
  const [setup] = await describe('activemq')
  const first = checkSetup('activemq', { ...FIRST, queues: ['hello'] })
  const partsOf = (/** @type {typeof first} */ one) => JSON.stringify([one.queues, one.topics, one.services])
  if (!setup || partsOf(setup) !== partsOf(first)) return false
  /** @type {{ type: string, messages: number, messages_delayed?: number, consumers: number }[]} */
  const queues = await server.api('GET', path`queues/${VHOST}`)
  return queues.every((one) => one.type === 'stream' || (!one.messages && !one.messages_delayed && one.consumers <= 1))
}

/**
 * Those releases saved no clients, but started the café's at each visit. False without a café.
 * @param {Broker} broker
 */
async function adoptCafe(broker) {
  const vhost = broker === 'rabbitmq' ? CAFE.rabbitmq.vhost : VHOST
  const address = broker === 'rabbitmq' ? path`tabmq/scene/${vhost}` : 'tabmq/jms/scene'
  const { queues } = await listsOf(address)
  const names = broker === 'rabbitmq' ? CAFE.rabbitmq.definitions.queues.map(({ name }) => name) : CAFE.activemq.queues
  const clients = clientsOf(broker)
  if (!clients.isNew || !queues.some(({ name }) => names.includes(name))) return false
  const { services, composer, samples } = CAFE[broker]
  formsOf(broker).set(vhost, { composer, samples })
  formsOf(broker).show(vhost)
  for (const service of services) {
    const [setup] = subscriptionsOf(broker, service)
    const queue = queues.find((one) => ('from' in setup ? readsDestination(setup, one) : one.name === setup.queue))
    // Another selector would empty the subscription.
    const kept = queue?.subscription && { selector: queue.subscription.selector ?? '' }
    if (queue || ('from' in setup && setup.from.kind === 'topic' && !setup.durable))
      await clients.system(vhost).put({ ...service, options: { ...service.options, ...kept } })
  }
  return true
}
