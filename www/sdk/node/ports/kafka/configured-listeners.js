// The listeners that the brokers' configs describe, for a call of `listen` without the option `listeners`.
import { PORT_MAX, addressOf, consecutivePorts } from '../../../base/index.js'
import { isLoopback } from '../hosts.js'
import { advertising } from './advertised.js'
import { CertificateNames } from './certificate-names.js'
import { advertisedBy, localPort } from './configured-address.js'
import { firstOf } from './first-listener.js'
import { demandsOfConfigs, listenerAccess, needsLogin } from './listener-access.js'
import { KAFKA_PORT, itemsOf, listenersIn, listenersOfFile } from './listener-configs.js'
import { LISTENERS_MAX } from './listener-option.js'
import { hasLogin, hasTls, protocolWith } from './protocols.js'

/** The key under which the command passes a `Command` among the options of `listen`. */
export const FROM_COMMAND = Symbol.for('tabmq.fromCommand')

/**
 * @typedef {Object} Command
 * @property {Service[]} [services] the brokers of `--config-file`, in the order of their ids
 * @property {boolean} [usersAreFromFiles] the users are then only for the listeners that have SASL
 * @property {boolean} [tlsIsFromFiles] the certificate is then only for the listeners that have SSL
 * @property {boolean} [queuesHaveLogin] a listener without a login must then not show their topics
 * @property {string} [unenforced] why tabmq can't enforce the authorization of the files and flags
 * @property {boolean} [insecure] the value of `--insecure-ports`
 * @property {(row: ReturnType<typeof import('./listeners.js').rowOf>) => void} [report] is called for each listener
 * @property {(backend: import('../../../net/listeners.js').ListenerBackend,
 *   users: NonNullable<ListenerRequirements['users']>) => void} [opened]
 * @typedef {import('./listener-access.js').ListenerRequirements} ListenerRequirements
 * @typedef {object} Service
 * @property {Record<string, unknown>} config
 * @property {Map<number, number>} [published]
 * @property {Map<string, ListenerRequirements>} [demands]
 *
 * @typedef {import('./configured-address.js').Configured & { isBetweenBrokers: boolean,
 *   demands: ListenerRequirements }} Configured
 * @typedef {import('./listeners.js').Listener} Listener
 * @typedef {import('./listeners.js').ListenContext & { port?: number, advertise?: string | string[],
 *   command?: Command }}
 *   Options
 */

/**
 * The options `port` and `advertise` apply to the first listener. The others never fail for a port that is in use.
 * Throws TabmqOptionError.
 * @param {Record<string, unknown>} config the configs of all brokers
 * @param {Options} options
 * @returns {{ listeners: Listener[], warnings: string[] }}
 */
export function configuredListeners(config, options) {
  const { host, ids, port, advertise, command, users, tls } = options
  const lastId = Math.max(...ids)
  const givenAdvertisedOf = advertise === undefined ? undefined : advertising(advertise, lastId)
  const services = command?.services?.length ? command.services.slice(0, lastId) : undefined
  // A program that sets `advertise` has chosen its one address, but must not lose the protection of the configs.
  const ignoresConfig =
    givenAdvertisedOf && !command && listenersOf({ config }, true, options).some(({ demands }) => !demands.unmet.length)
  const brokers = (services ?? [{ config: ignoresConfig ? {} : config }]).map((service) =>
    listenersOf(service, services !== undefined, options),
  )

  const { chosen, candidates } = firstOf(brokers[0], options)
  if (!chosen) {
    const protocol = protocolWith(users, tls)
    const portOf = consecutivePorts(port ?? (command ? KAFKA_PORT : 0))
    const advertisedOf = givenAdvertisedOf ?? (() => ({}))
    return { listeners: [{ name: protocol, protocol, host, portOf, advertisedOf }], warnings: [] }
  }

  /** @type {string[]} */
  const warnings = []
  const byName = brokers.map((brokerListeners) =>
    matchByName(brokerListeners, firstOf(brokerListeners, options).chosen, brokers[0], chosen),
  )
  /**
   * Returns a function that gives each broker's listener of this name. A broker that the files don't describe gets that
   * of the last described one, with the next ports.
   * @param {string} name
   */
  const listenerByBroker = (name) => (/** @type {number} */ id) => {
    const listener = byName[Math.min(id, brokers.length) - 1].get(name)
    return listener && withShiftedPorts(listener, Math.max(0, id - brokers.length))
  }

  /**
   * @param {Configured} configured one listener of broker 1
   * @param {(listener: Configured) => number} portFor
   * @returns {Listener}
   */
  function listenerOf(configured, portFor) {
    const { name } = configured
    const isFirst = configured === chosen
    // `users` and `tls` hold for all listeners, unless the configs say which ones they are for.
    const deciding = isFirst ? candidates : brokers[0]
    /**
     * @param {typeof hasTls} has
     * @param {boolean} [isFromFiles]
     */
    const appliesHere = (has, isFromFiles) =>
      has(configured.protocol) || (!isFromFiles && !deciding.some((one) => has(one.protocol)))
    const isSecured = brokers[0].some(({ demands }) => needsLogin(demands))
    const given = {
      getsUsers: Boolean(users) && appliesHere(hasLogin, command?.usersAreFromFiles),
      getsTls: Boolean(tls) && appliesHere(hasTls, command?.tlsIsFromFiles),
      isBesideSasl: configured.isFromFile && brokers[0].some((one) => hasLogin(one.protocol)),
      isPrivate: isLoopback(configured.host ?? '') && (!isFirst || isSecured || configured.isFromFile),
    }

    const demandsByBroker = byName.map((brokerListeners) => (brokerListeners.get(name) ?? configured).demands)
    const access = listenerAccess(name, demandsByBroker, given, options)
    const { protocol, host: boundHost, certificates } = access
    const isAddedByOption = (/** @type {typeof hasTls} */ has) =>
      has(protocol) && !has(configured.protocol) && brokers[0].some((one) => has(one.protocol))
    if (isFirst && (isAddedByOption(hasLogin) || isAddedByOption(hasTls)))
      warnings.push(`listener ${name} is ${protocol} here, because users and tls apply to the first listener`)

    const listenerOfBroker = listenerByBroker(name)
    /** @type {Listener['advertisedOf']} */
    const advertisedOf = (id, boundPort) => {
      const listener = listenerOfBroker(id)
      const cert = (certificates[id - 1] ?? certificates.at(-1))?.cert
      const names = cert ? new CertificateNames(cert) : undefined
      return listener ? advertisedBy(listener, { host: boundHost, port: boundPort, isFirst, asked: port, names }) : {}
    }
    const wantedPortOf = (/** @type {number} */ id) => {
      const listener = listenerOfBroker(id)
      return listener ? portFor(listener) : 0
    }
    const isOverridden = isFirst && givenAdvertisedOf
    return {
      name,
      ...access,
      portOf: isFirst && port !== undefined ? consecutivePorts(port) : withoutClashes(wantedPortOf),
      isMovable: !isFirst || (!command && port === undefined && localPort(configured) === undefined),
      advertisedOf: isOverridden ? givenAdvertisedOf : advertisedOf,
      configuredOf: isOverridden ? undefined : (id) => listenerOfBroker(id)?.advertised,
    }
  }

  /** @param {Configured} listener */
  function firstPort(listener) {
    const { published, advertised, defaultPort } = listener
    const inCompose = published && (published.get(defaultPort) ?? advertised?.port)
    return localPort(listener) ?? listener.port ?? inCompose ?? (command ? defaultPort : 0)
  }

  // A user who moves the first listener to another port does not want the other listeners on the configs' ports.
  const keepsPorts = port === undefined ? firstPort(chosen) !== 0 : port !== 0 && portsOf(chosen).includes(port)
  /** @param {Configured} listener */
  const otherPort = (listener) =>
    keepsPorts ? (localPort(listener) ?? listener.port ?? listener.advertised?.port ?? 0) : 0

  const others = brokers[0].filter((one) => one !== chosen)
  const unpublished = others.filter((one) => one.published && localPort(one) === undefined)
  const opened = others.filter((one) => !one.published || localPort(one) !== undefined)
  for (const { name, advertised } of unpublished.slice(0, LISTENERS_MAX)) {
    const at = advertised?.host ? ` (${addressOf(advertised.host, advertised.port)})` : ''
    warnings.push(`listener ${name}${at} is not opened, because the file does not publish its port`)
  }
  if (opened.length >= LISTENERS_MAX) warnings.push(`only ${LISTENERS_MAX} listeners are opened`)
  const rest = opened.slice(0, LISTENERS_MAX - 1)
  return { listeners: [listenerOf(chosen, firstPort), ...rest.map((one) => listenerOf(one, otherPort))], warnings }
}

/**
 * @param {Service} service
 * @param {boolean} isFromFile
 * @param {Options} options whose `advertise` takes the place of a malformed config
 * @returns {Configured[]}
 */
function listenersOf({ config, published, demands }, isFromFile, options) {
  const read = isFromFile ? listenersOfFile : listenersIn
  let listeners
  try {
    listeners = read(config)
  } catch (error) {
    if (options.advertise === undefined) throw error
    listeners = read({ ...config, 'advertised.listeners': '' })
  }

  const isWholeSetup = Boolean(config.listeners) || itemsOf(config['advertised.listeners']).length !== 1
  const betweenBrokers = String(config['inter.broker.listener.name'] ?? '').toUpperCase()
  return listeners.map((one) => ({
    ...one,
    demands: demands?.get(one.name) ?? demandsOfConfigs(one, config, options),
    published,
    defaultPort: KAFKA_PORT,
    isFromFile,
    isWholeSetup,
    isBetweenBrokers: one.name === betweenBrokers,
  }))
}

/**
 * A broker's listeners, keyed by their names on broker 1. Listeners whose names differ are paired by their order.
 * @param {Configured[]} brokerListeners
 * @param {Configured | undefined} brokerFirst
 * @param {Configured[]} model the listeners of broker 1
 * @param {Configured} modelFirst
 */
function matchByName(brokerListeners, brokerFirst, model, modelFirst) {
  const byName = new Map(brokerListeners.map((one) => [one.name, one]))
  if (brokerFirst && !byName.has(modelFirst.name)) {
    byName.delete(brokerFirst.name)
    byName.set(modelFirst.name, brokerFirst)
  }
  const names = new Set(model.map(({ name }) => name))
  const spare = [...byName].filter(([name]) => !names.has(name))
  const missing = [...names].filter((name) => !byName.has(name))
  for (const [at, name] of missing.slice(0, spare.length).entries()) byName.set(name, spare[at][1])
  return byName
}

/**
 * The containers of a compose file can all have the same port. A broker then takes the first one after it that no
 * broker before it has.
 * @param {(id: number) => number} wantedPortOf
 * @returns {(id: number) => number}
 */
const withoutClashes = (wantedPortOf) => (id) => {
  const taken = new Set()
  let port = 0
  for (let one = 1; one <= id; one++) {
    port = wantedPortOf(one)
    while (port && taken.has(port)) port++
    taken.add(port)
  }
  return port
}

/** @param {Configured} listener */
const portsOf = (listener) => [localPort(listener), listener.port, listener.advertised?.port]

/**
 * Derives the listener of a later broker, whose ports are higher by `distance`.
 * @param {Configured} listener
 * @param {number} distance
 */
function withShiftedPorts(listener, distance) {
  const next = (/** @type {number} */ port) => (port && port + distance <= PORT_MAX ? port + distance : 0)
  const { port, advertised, published } = listener
  return {
    ...listener,
    port: port && next(port),
    defaultPort: next(KAFKA_PORT),
    advertised: advertised && { ...advertised, port: next(advertised.port) },
    published: published && new Map([...published].map(([inside, outside]) => [next(inside), next(outside)])),
  }
}
