// Reads what the user has built for RabbitMQ's or ActiveMQ's clients as setups (types.d.ts), and builds a setup.
import { app } from '../app.js'
import { fitsLong, isLong } from '../formats/exact-json.js'
import { t } from '../i18n/index.js'
import { clipped } from '../kit/parts.js'
import { checkService } from '../services/check.js'
import { numbered } from '../services/model.js'
import { withoutPlaces } from '../services/system.js'
import { clientsOf } from './clients.js'
import { getExact } from './exact-api.js'
import { formsOf } from './forms.js'
import { VHOST, destinationsOf, stompName } from './jms/destination.js'
import { withoutOtherBrokers } from './scenes.js'
import { JOURNAL, path, server } from './server.js'
import { checkSetup, isPlainName } from './setup-check.js'

/**
 * @typedef {import('./types.js').Broker} Broker
 * @typedef {import('./types.js').Setups} Setups
 * @typedef {import('../views/picture/queues/types.js').Scene} Scene
 * @typedef {(text: string) => void} Warn
 */

/** The prefix with which a STOMP client's selector is stored. */
const CONVERTING = 'convert_string_expressions:'
/** The prefix with which the management API writes bytes that are not text. */
const NOT_TEXT = 'Not UTF-8, base64 is: '
/** The destinations that the broker makes by itself. */
const BROKERS_OWN = { queue: /^(ActiveMQ\.DLQ$|amq\.gen-)/, topic: /^ActiveMQ\.Advisory\./ }
const NAMES_CHARS = 300

/**
 * @param {string} vhost
 * @returns {Promise<Scene>}
 */
const rabbitScene = async (vhost) => withoutOtherBrokers(await getExact(path`tabmq/scene/${vhost}?messages=0`), vhost)
/** @returns {Promise<Scene>} */
const jmsScene = () => server.api('GET', 'tabmq/jms/scene?messages=0')

/**
 * @param {Broker} broker
 * @param {string} vhost
 */
function clientsIn(broker, vhost) {
  const clients = clientsOf(broker)
  const forms = formsOf(broker)
  const { composer, samples } = forms.of(vhost)
  return {
    services: clients.system(vhost).setup(),
    composer: forms.current.get(vhost) ?? composer,
    samples,
  }
}

/**
 * The setups that have anything in them: for RabbitMQ one for each virtual host, the shown one first.
 * It starts no queue server in a cluster without queues.
 * @template {Broker} Name
 * @param {Name} broker
 * @param {Warn} [warn] called for anything that the setups leave out or change
 * @param {string} [only] the one virtual host to describe
 * @returns {Promise<Setups[Name][]>}
 * @throws {SetupError} if a setup exceeds a limit
 */
export async function describe(broker, warn = () => {}, only = '') {
  if (server.absence || server.waitsForUser || !(server.queues || app.store.model.topics.has(JOURNAL))) return []
  const described = await (broker === 'rabbitmq' ? describeVhosts(warn, only) : describeDestinations())
  return described.map((setup) => checkSetup(broker, setup))
}

/**
 * @param {Warn} warn
 * @param {string} only
 */
async function describeVhosts(warn, only) {
  /** @type {{ name: string }[]} */
  const vhosts = await server.api('GET', 'vhosts')
  const isShown = (/** @type {{ name: string }} */ { name }) => Number(name === formsOf('rabbitmq').vhost)
  const setups = await Promise.all(
    vhosts
      .filter(({ name }) => !only || name === only)
      .sort((a, b) => isShown(b) - isShown(a))
      .map(({ name }) => describeVhost(name, warn)),
  )
  return setups.filter(({ definitions, services }) =>
    [...Object.values(definitions), services].some((list) => list.length),
  )
}

/**
 * True if the management API, or a browser without exact JSON, has changed this value.
 * @param {unknown} value
 * @returns {boolean}
 */
function isInexact(value) {
  if (typeof value === 'string') return value.startsWith(NOT_TEXT)
  if (typeof value === 'number') return !Number.isSafeInteger(value) && fitsLong(String(value))
  return typeof value === 'object' && !isLong(value) && Object.values(value ?? {}).some(isInexact)
}

/**
 * Names the arguments whose values are inexact, such as `id (events → audit)`.
 * @param {{ name?: string, source?: string, destination?: string, arguments: object }} entry
 */
const inexactArguments = ({ name, source, destination, arguments: given }) =>
  Object.entries(given ?? {}).flatMap(([key, value]) =>
    isInexact(value) ? `${key} (${name ?? `${source} → ${destination}`})` : [],
  )

/**
 * @param {string} vhost
 * @param {Warn} warn
 */
async function describeVhost(vhost, warn) {
  /** @type {import('./types.js').Definitions} */
  const definitions = await getExact(path`definitions/${vhost}`)
  const scene = await rabbitScene(vhost)

  const declared = new Map(definitions.queues.map((queue) => [queue.name, queue]))
  // A Kafka topic that is in use has no definition, so it is described as a stream.
  const lasting = scene.queues.flatMap(
    ({ name, type, arguments: given }) => declared.get(name) ?? (type === 'stream' ? { name, arguments: given } : []),
  )

  // Leave out server-named queues, because no client may declare a name that begins with `amq.`.
  const serverNamed = lasting.map(({ name }) => name).filter((name) => name.startsWith('amq.'))
  if (serverNamed.length) warn(t('setup.serverNamed', { names: clipped(serverNamed.join(', '), NAMES_CHARS) }))
  const queues = lasting.filter(({ name }) => !name.startsWith('amq.'))

  const existing = {
    queue: new Set(queues.map(({ name }) => name)),
    exchange: new Set(scene.exchanges.map(({ name }) => name)),
  }
  const { services, ...form } = clientsIn('rabbitmq', vhost)
  const exchanges = definitions.exchanges.filter(({ name }) => existing.exchange.has(name))
  const bindings = definitions.bindings.filter(
    (one) => existing.exchange.has(one.source) && existing[one.destination_type].has(one.destination),
  )

  const inexact = [...exchanges, ...queues, ...bindings].flatMap(inexactArguments)
  if (inexact.length) warn(t('setup.inexact', { names: clipped(inexact.join(', '), NAMES_CHARS) }))
  return {
    vhost,
    definitions: { exchanges, queues, bindings, policies: definitions.policies },
    // A killed client may outlast its queue or exchange.
    services: services.flatMap(
      (one) => withoutPlaces(one, ({ kind, name }) => kind === 'topic' || !existing[kind].has(name)) ?? [],
    ),
    ...form,
  }
}

/**
 * The service that would resume a durable subscription unchanged. Returns null if STOMP can't express the subscription,
 * since subscribing with other settings would empty it. The service acks manually, because the messages may belong to
 * somebody's program.
 * @param {Scene['queues'][number]} queue
 * @param {string} name
 * @returns {import('../services/types.js').Draft & { name: string } | null}
 */
export function subscriberOf({ subscription, arguments: given }, name) {
  const isExpressible =
    !('x-jms-no-local' in given) && String(given['x-jms-selector'] ?? CONVERTING).startsWith(CONVERTING)
  if (!subscription?.name || !isExpressible || subscription.topics.length !== 1 || !isPlainName(subscription.topics[0]))
    return null

  const durable = { clientId: subscription.client_id, name: subscription.name }
  const options = { ack: /** @type {const} */ ('manual'), selector: subscription.selector ?? '', durable }
  return { name, inputs: [{ kind: 'topic', name: subscription.topics[0] }], options }
}

/**
 * True if this consumer reads that queue or durable subscription.
 * @param {import('./types.js').Subscription} setup
 * @param {Scene['queues'][number]} queue
 */
export const readsDestination = (setup, { name, subscription }) =>
  'from' in setup &&
  (subscription
    ? setup.durable?.clientId === subscription.client_id && setup.durable.name === subscription.name
    : setup.from.kind === 'queue' && setup.from.name === name)

async function describeDestinations() {
  const scene = await jmsScene()
  const { services, ...others } = clientsIn('activemq', VHOST)
  const pageSubscriptions = clientsOf('activemq').all.flatMap(({ subscriptions }) => subscriptions)

  for (const queue of scene.queues) {
    if (!queue.subscription?.name || pageSubscriptions.some((one) => readsDestination(one, queue))) continue
    const subscriber = subscriberOf(
      queue,
      numbered(
        'subscriber',
        services.map(({ name }) => name),
      ),
    )
    if (subscriber) services.push(checkService('activemq', { ...subscriber, running: false }))
  }

  const topics = clientsOf('activemq').destinations.filter(({ kind }) => kind === 'topic')
  const destinations = [...new Map([...destinationsOf(scene), ...topics].map((one) => [stompName(one), one])).values()]
  const namesOf = (/** @type {string} */ wanted) =>
    destinations.flatMap(({ kind, name }) => (kind === wanted && !BROKERS_OWN[kind].test(name) ? name : []))
  const setup = { queues: namesOf('queue'), topics: namesOf('topic'), services, ...others }
  return [setup.queues, setup.topics, services].some((list) => list.length) ? [setup] : []
}

/**
 * Adds a setup to what is there, and starts its clients. Each replaces the client of the same name.
 * @param {Broker} broker
 * @param {unknown} given
 * @param {{ replace?: boolean }} [options] replace: first deletes the page's clients and all that Play shows of the
 *   virtual host, or of ActiveMQ. Streams stay, since they are Kafka's topics.
 * @throws {SetupError} before anything is changed
 */
export async function apply(broker, given, { replace = false } = {}) {
  const setup = checkSetup(broker, given)
  const vhost = 'vhost' in setup ? setup.vhost : VHOST
  const clients = clientsOf(broker)
  const forms = formsOf(broker)

  clients.isNew = false
  await server.open()
  await clients.runHere()
  const system = clients.system(vhost)
  if (replace) await Promise.all(system.list().map(({ name }) => system.remove(name)))
  await ('vhost' in setup ? declareVhost(setup, replace) : declareDestinations(setup, replace))

  forms.set(vhost, { composer: setup.composer, samples: setup.samples })
  forms.show(vhost)
  forms.changed()

  for (const service of setup.services) {
    if (!service.options.durable || service.running) continue
    // A durable subscription exists only after its first connection, so connect a stopped subscriber once.
    await system.put({ ...service, running: true, options: { ...service.options, ack: 'manual' } })
    await system.remove(service.name)
  }
  await system.putAll(setup.services)
  clients.save()
}

/**
 * @param {Setups['rabbitmq']} setup
 * @param {boolean} replace
 */
async function declareVhost({ vhost, definitions }, replace) {
  /** @type {{ name: string }[]} */
  const vhosts = await server.api('GET', 'vhosts')
  if (!vhosts.some(({ name }) => name === vhost)) await server.api('PUT', path`vhosts/${vhost}`, {})
  else if (replace) {
    const { queues, exchanges } = await rabbitScene(vhost)
    await deleteQueues(vhost, queues)
    for (const { name } of exchanges)
      if (!/^(amq\.|$)/.test(name)) await server.api('DELETE', path`exchanges/${vhost}/${name}`)
  }
  await server.api('POST', path`definitions/${vhost}`, definitions)
}

/**
 * @param {Setups['activemq']} setup
 * @param {boolean} replace
 */
async function declareDestinations({ queues, topics, services }, replace) {
  const clients = clientsOf('activemq')
  if (replace) {
    const scene = await jmsScene()
    await deleteQueues(VHOST, scene.queues)
    for (const { name } of scene.exchanges) await server.api('DELETE', path`tabmq/jms/topics/${name}`).catch(ignoreGone)
    await clients.setDestinations(clients.destinations, false)
  }

  /** @type {import('./types.js').Destination[]} */
  const named = [
    ...queues.map((name) => /** @type {const} */ ({ kind: 'queue', name })),
    ...topics.map((name) => /** @type {const} */ ({ kind: 'topic', name })),
    ...services.flatMap(
      ({ inputs, outputs }) => /** @type {import('./types.js').Destination[]} */ ([...inputs, ...outputs]),
    ),
  ]

  const destinations = [...new Map(named.map((one) => [stompName(one), one])).values()]
  await clients.setDestinations(destinations, true)
  await Promise.all(destinations.map(({ kind, name }) => server.api('PUT', path`tabmq/jms/${kind}s/${name}`)))
}

/**
 * @param {string} vhost
 * @param {Scene['queues']} queues
 */
async function deleteQueues(vhost, queues) {
  // Skip exclusive queues, which end with their connections.
  const deletable = queues.filter(({ type, exclusive }) => type !== 'stream' && !exclusive)
  await Promise.all(deletable.map(({ name }) => server.api('DELETE', path`queues/${vhost}/${name}`).catch(ignoreGone)))
}

/** @param {Error & { status?: number }} error */
function ignoreGone(error) {
  if (error.status !== 404) throw error
}
