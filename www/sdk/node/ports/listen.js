// `cluster.listen` in Node: the ports are this process's own, and threads of their own serve them.
import {
  PORT_MAX,
  QUEUE_LINK,
  TabmqOptionError,
  anything,
  by,
  check,
  flattened,
  hasAuthorizer,
  oneOf,
  restored,
  text,
  whole,
} from '../../base/index.js'
import { keepsGuestLocal } from '../access.js'
import { advertiseRule } from './kafka/advertised.js'
import { FROM_COMMAND } from './kafka/configured-listeners.js'
import { usersOfFiles } from './kafka/listener-access.js'
import { listenersRule } from './kafka/listener-option.js'
import { Listeners, rowOf } from './kafka/listeners.js'
import { plannedListeners } from './kafka/planned-listeners.js'
import { hasLogin, hasTls } from './kafka/protocols.js'
import { kafkaPortsOf, probePorts, queuePortsOfService } from './probe.js'
import { openRegistryPortInThread } from './registry/registry-thread.js'
import { SECURITY_OPTIONS, checkSecurity } from '../security/index.js'

/** @type {import('../../base/options.js').Rule<string[]>} */
const texts = { check: (v) => Array.isArray(v) && v.every(text.check), want: 'a list of texts' }

const OPTIONS = {
  port: whole(0, PORT_MAX),
  host: by(text, '127.0.0.1'),
  advertise: advertiseRule,
  listeners: listenersRule,
  registryPort: whole(0, PORT_MAX),
  amqpPort: whole(0, PORT_MAX),
  managementPort: whole(0, PORT_MAX),
  stompPort: whole(0, PORT_MAX),
  stompWsPort: whole(0, PORT_MAX),
  openwirePort: whole(0, PORT_MAX),
  activemqAmqpPort: whole(0, PORT_MAX),
  stompDialect: oneOf('activemq', 'rabbitmq'),
  origins: by(texts, []),
  definitions: anything,
  ...SECURITY_OPTIONS,
}

/**
 * Checks the options, and decides which listeners open. It opens nothing.
 * @param {any} givenOptions
 * @param {{ config: Record<string, unknown>, ids: number[], hasAuthorizer?: boolean }} brokers
 */
export function planListen(givenOptions, { config, ids, hasAuthorizer }) {
  const { port, host, advertise, listeners, users, tls, ...others } = check(givenOptions, OPTIONS)
  const secured = checkSecurity({ users, tls })
  if (listeners && (port !== undefined || advertise !== undefined))
    throw new TabmqOptionError(
      port === undefined ? 'advertise' : 'port',
      "can't be used with listeners: set it for each listener",
    )

  const context = { host, ids, ...secured, command: givenOptions[FROM_COMMAND], hasAuthorizer }
  const planned = plannedListeners(config, { ...context, listeners, port, advertise })
  return { others, secured, context, planned, open: planned.listeners.filter(({ isOpen = true }) => isOpen) }
}

/**
 * Opens all ports, or none.
 * @param {import('../../net/listeners.js').ListenerBackend} backend
 * @param {any} givenOptions
 */
export async function listen(backend, givenOptions) {
  const { others, secured, context, planned, open } = planListen(givenOptions, {
    config: backend.config(),
    ids: backend.brokers().map(({ id }) => id),
    hasAuthorizer: hasAuthorizer(backend.runningConfig()),
  })
  const { origins, stompDialect, registryPort, ...queueOptions } = others
  const { host, ids, command } = context

  const hasQueues = Object.values(queueOptions).some((option) => option !== undefined)
  if (origins.length > 0 && (queueOptions.stompWsPort ?? registryPort) === undefined)
    warn('origins has no effect without stompWsPort or registryPort')
  if (stompDialect && queueOptions.stompPort === undefined && queueOptions.stompWsPort === undefined)
    warn('stompDialect has no effect without stompPort or stompWsPort')
  // The command opens further ports itself, and has checked them all.
  if (!command) checkProtection(planned.listeners, hasQueues || registryPort !== undefined ? {} : secured)

  // The definitions are stored before the ports open.
  if (queueOptions.definitions !== undefined)
    await probePorts([
      ...queuePortsOfService(queueOptions, host),
      ...(registryPort === undefined ? [] : [{ host, port: registryPort, origin: { option: 'registryPort' } }]),
      ...kafkaPortsOf(open, ids),
    ])

  // This comes first, so that the thread of Kafka's ports starts while the queue server does.
  const listening = new Listeners(backend, open, context)
  let queuePorts
  let registry
  try {
    // The validated copies are passed on, because the caller's object may be one that can't be sent to a thread.
    const security = { users: secured.users && Object.fromEntries(secured.users), tls: secured.tls }
    const options = { host, origins: [...origins], stompDialect, ...security, ...queueOptions }
    if (hasQueues) queuePorts = await listenForQueues(backend, options)
    if (registryPort !== undefined)
      registry = await openRegistryPortInThread(backend, {
        host,
        port: registryPort,
        origins: [...origins],
        ...secured,
      })
    const queuesHaveLogin = command ? command.queuesHaveLogin : hasQueues && secured.users
    if (queuesHaveLogin && open.some(admitsAnyone)) await hideQueueTopics((await backend.loadQueues()).tab)
    const admitted = command?.usersAreFromFiles ? usersOfFiles(open, warn) : secured.users
    await listening.open(admitted)
    command?.opened?.(backend, admitted ?? [])
    backend.closed.throwIfAborted()
  } catch (error) {
    listening.end()
    registry?.close()
    await queuePorts?.close()
    throw error
  }

  backend.closed.addEventListener('abort', () => listening.end())
  if (queuePorts) {
    listening.urls = queuePorts.urls
    backend.closed.addEventListener('abort', queuePorts.close)
  }
  if (registry) {
    listening.urls = { ...listening.urls, registryUrl: registry.url }
    backend.closed.addEventListener('abort', registry.close)
  }

  for (const listener of planned.listeners) {
    if (listener.warning) warn(listener.warning)
    command?.report?.(rowOf(listener, listening.portsOf(listener)))
  }
  for (const warning of new Set([...planned.warnings, ...listening.warnings()])) warn(warning)
  return listening
}

/**
 * Throws if the first listener can't have the protection that its configs ask for, or if an option protects no port.
 * @param {import('./kafka/listeners.js').Listener[]} listeners
 * @param {import('../security/options.js').SecurityOptions} options those that only the listeners can use
 */
function checkProtection(listeners, { users, tls }) {
  const [first] = listeners
  if (first.isOpen === false) throw new TabmqOptionError('listeners', String(first.warning))

  const protocols = listeners.flatMap(({ isOpen = true, protocol }) => (isOpen ? protocol : []))
  const closed = listeners.find(({ isOpen }) => isOpen === false)?.warning
  if (users && !protocols.some(hasLogin))
    throw new TabmqOptionError('users', `protects no port: ${closed ?? 'no listener has SASL'}`)
  if (tls && !protocols.some(hasTls))
    throw new TabmqOptionError('tls', `protects no port: ${closed ?? 'no listener has SSL'}`)
}

/** @param {import('./kafka/listeners.js').Listener} listener */
function admitsAnyone(listener) {
  const { login, clientCertificate } = rowOf(listener, [])
  return !login && !clientCertificate
}

/** @param {string} warning */
const warn = (warning) => console.warn(`tabmq: ${warning.replace(/\p{Cc}/gu, '\ufffd')}`)

/** @typedef {Parameters<typeof import('./queues/queue-ports.js').openQueuePorts>[1]} QueuePortOptions */

/**
 * @param {import('../../net/listeners.js').ListenerBackend} backend
 * @param {QueuePortOptions & { definitions: unknown }} options
 */
async function listenForQueues(backend, options) {
  const { module, tab } = await backend.loadQueues()
  const { openQueuePortsInThread } = /** @type {typeof import('../amqp.js')} */ (/** @type {unknown} */ (module))

  const starting = startQueues({ module, tab }, options)
  return openQueuePortsInThread(tab, backend, starting).catch(async (error) => {
    await starting
    // tabmq/amqp has copies of the error classes. A program checks for the classes of this bundle.
    throw restored(flattened(error))
  })
}

/**
 * Resolves with the options of the ports when the queue server runs.
 * @param {Awaited<ReturnType<import('../../net/listeners.js').ListenerBackend['loadQueues']>>} queues
 * @param {QueuePortOptions & { definitions: unknown }} options
 * @returns {Promise<QueuePortOptions>}
 */
async function startQueues({ module, tab }, { definitions, ...options }) {
  await module.openQueues(tab, { definitions: /** @type {string} */ (definitions) })
  if (definitions !== undefined) options.amqpPort ??= 0
  const json = typeof definitions === 'string' ? definitions : JSON.stringify(definitions ?? {})
  options.hasLocalGuest = keepsGuestLocal([{ text: json }], options)
  if (options.hasLocalGuest) await hideQueueTopics(tab)
  return options
}

/** @param {import('../../index.js').Cluster} cluster */
async function hideQueueTopics(cluster) {
  /** @type {import('../../amqp/messages.js').Link} */
  const link = Object(cluster)[QUEUE_LINK]
  // A separate queue server hides its topics itself, and knows more of them.
  if (!link.isSeparate) await link.hideTopics?.([])
}
