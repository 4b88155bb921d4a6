// What each listener of a Kafka service asks of its clients, and what of that can't be enforced. access.js decides.
import { hasAuthorizer } from '../../../base/index.js'
import { closingGaps } from '../../access.js'
import { hasLogin, hasTls, itemsOf, listenersOfFile, protocolOf } from '../../ports/kafka/index.js'
import { checkSecurity } from '../../security/index.js'
import { UNKNOWN } from '../compose/shell.js'
import { isFile, isFolder } from '../text-files.js'
import { byName, propertiesOf } from './kafka-configs.js'
import { certificateOf, trustedBy } from './kafka-tls.js'
import { mechanismsOf, usersOfListener } from './kafka-users.js'

/**
 * @typedef {import('./kafka.js').Broker} Broker
 * @typedef {import('./kafka.js').Warn} Warn
 */
/** @typedef {import('../../ports/kafka/listener-access.js').ListenerRequirements} ListenerRequirements */
/** @typedef {import('../../ports/kafka/listener-configs.js').ListenerConfig} ListenerConfig */

const LISTENERS_MAX = 100

/**
 * Normalizes a name, because environment variables can't tell dots, dashes and underscores apart.
 * @param {string} name
 */
const dotted = (name) => name.toLowerCase().replace(/[._-]+/g, '.')

/**
 * Returns the requirements of each listener of a broker, by the listener's name.
 * @param {Broker} broker
 * @param {import('./kafka-users.js').Changes} changes
 * @param {{ hasUsers?: boolean, hasTls?: boolean, isExposed?: boolean }} flags
 * @param {Warn} warn
 * @returns {Map<string, ListenerRequirements>}
 */
export function demandsOf(broker, changes, flags, warn) {
  const listeners = listenersOfFile(broker.config)
  if (listeners.length > LISTENERS_MAX) throw new Error(`a broker has more than ${LISTENERS_MAX} listeners`)
  const isSecured = listeners.some(({ protocol }) => protocol !== 'PLAINTEXT')
  const doubts = doubtsAbout(broker, listeners, { ...flags, isSecured })
  const hasOpenListener = listeners.some(({ protocol }) => !hasLogin(protocol))

  /**
   * @param {ListenerConfig} listener
   * @returns {ListenerRequirements}
   */
  function requirementsOf({ name, protocol, port }) {
    const { config, own: listenerConfig } = configOf(broker.config, name, listeners)
    const brokerView = { ...broker, config }
    /** @type {ListenerRequirements['unmet']} */
    const unmet = doubts.map((cause) => ({ need: 'login', cause, flag: '--user' }))
    /**
     * @template T
     * @param {() => T} read
     * @param {'login' | 'tls'} need
     * @param {string} [flag]
     */
    function attempt(read, need, flag) {
      try {
        return read()
      } catch (error) {
        return void unmet.push({ need, cause: error.message, flag })
      }
    }

    function readUsers() {
      const { usable, others } = mechanismsOf(brokerView)
      for (const other of others) warn(`clients can't log in with ${other} here, only with ${usable.join(' or ')}`)
      const users = usersOfListener(brokerView, name, changes).filter((user) => isValid(user, warn))
      if (users.length > 0) return users
      if (!hasOpenListener || !/SCRAM/i.test(config['sasl.enabled.mechanisms']))
        throw new Error('tabmq finds no users for it')
      warn(`the file gives listener ${name} no users. Add them with kafka-configs on another listener, or use --user`)
      return users
    }

    const clientAuth = hasTls(protocol) ? clientAuthOf(brokerView, listenerConfig, name, hasLogin(protocol)) : 'none'
    const needsCertificate = clientAuth !== 'requested' && clientAuth !== 'none'
    // A certificate that a client may leave out only serves to name it.
    const takesCertificate =
      needsCertificate || (clientAuth === 'requested' && !hasLogin(protocol) && hasAuthorizer(config))
    if (
      !protocolOf(config, name) &&
      (isSecured || /SASL|SSL|TLS|:\s*(,|$)/i.test(name + config['listener.security.protocol.map']))
    )
      unmet.push({ need: 'login', cause: 'listener.security.protocol.map gives it no valid protocol', flag: '--user' })
    else if (isSecured && protocol === 'PLAINTEXT' && config.listeners && port === undefined)
      unmet.push({ need: 'login', cause: 'it is advertised but not in listeners', flag: '--user' })
    return {
      protocol,
      needsCertificate,
      users: hasLogin(protocol) && !flags.hasUsers ? attempt(readUsers, 'login', '--user') : undefined,
      tls:
        hasTls(protocol) && !flags.hasTls
          ? attempt(() => certificateOf(brokerView, warn), 'tls', '--tls-cert')
          : undefined,
      ca: takesCertificate ? attempt(() => trustedBy(brokerView), 'login') : undefined,
      mappingRules: config['ssl.principal.mapping.rules'] || undefined,
      unmet,
    }
  }

  return new Map(listeners.map((listener) => [listener.name, requirementsOf(listener)]))
}

/**
 * The broker's configs with a listener's own on top, and without those of other listeners.
 * @param {Broker['config']} all
 * @param {string} name
 * @param {ListenerConfig[]} listeners
 */
function configOf(all, name, listeners) {
  const prefixOf = (/** @type {string} */ one) => `listener.name.${dotted(one)}.`
  const names = [...listeners.map((one) => one.name), ...itemsOf(all['controller.listener.names'] ?? 'CONTROLLER')]
  const prefixes = names.map(prefixOf).sort((a, b) => b.length - a.length)
  /** @type {Broker['config']} */
  const shared = {}
  /** @type {Broker['config']} */
  const listenerConfig = {}
  for (const [key, value] of Object.entries(all)) {
    const hasPrefix = (/** @type {string} */ prefix) =>
      dotted(key).startsWith(prefix) &&
      /^(ssl|sasl|plain|scram|oauthbearer|gssapi)\./.test(dotted(key).slice(prefix.length))
    const prefix = key.startsWith('listener.name.') && prefixes.find(hasPrefix)
    if (!prefix) shared[key] = value
    else if (prefix === prefixOf(name)) listenerConfig[dotted(key).slice(prefix.length)] = value
  }
  // An image turns the broker's `….filename` and `….credentials` into a location and a password, so the listener's own
  // location and password override those too.
  for (const key of Object.keys(listenerConfig))
    delete shared[key.replace(/location$/, 'filename').replace(/password$/, 'credentials')]
  return { config: { ...shared, ...listenerConfig }, own: listenerConfig }
}

/**
 * With SASL, only the listener's own setting counts (KIP-684). Bitnami's image requires certificates by default.
 * @param {Broker} broker
 * @param {Broker['config']} listenerConfig
 * @param {string} name
 * @param {boolean} hasSasl
 */
function clientAuthOf({ config, images }, listenerConfig, name, hasSasl) {
  const isBitnami = images.some((image) => image.includes('bitnami'))
  const shared = config['ssl.client.auth'] || config['tls.client.auth'] || (isBitnami && 'required')
  const value =
    listenerConfig['ssl.client.auth'] || config[`tls.${dotted(name)}.client.auth`] || (!hasSasl && shared) || 'none'
  return value.replace(/['"]/g, '').toLowerCase()
}

/**
 * A clause for each missing file that may have any setting of a broker.
 * @param {Broker} broker
 * @param {boolean} [hasProtocols] if not, a missing folder counts too, since the listeners must come from it
 */
export function gapsOf({ commands, service, gaps = [] }, hasProtocols = true) {
  const propertiesFiles = commands.flatMap(propertiesOf)
  const isNeeded = (/** @type {string} */ path) =>
    ['server.properties', ...propertiesFiles].some((name) => path.endsWith(`/${name}`)) ||
    (!hasProtocols && /^\/(mnt\/shared|(opt\/)?bitnami\/kafka|opt\/kafka)\/config$/.test(path))
  const missing = [...(service?.files.targets.filter(isNeeded) ?? []), ...propertiesFiles].filter((path) => {
    const source = service?.files.locate(path).source
    return source && !(path.endsWith('/config') ? isFolder(source) : isFile(source))
  })
  return [...(service?.gaps ?? []), ...gaps, ...missing.map((path) => `its mounted ${path} is missing`)]
}

/**
 * Returns at most one reason why the broker may require more security than its listeners show.
 * @param {Broker} broker
 * @param {ListenerConfig[]} listeners
 * @param {Parameters<typeof closingGaps>[1]} setup
 */
function doubtsAbout(broker, listeners, setup) {
  const { config, configs, commands, service, doubts = [] } = broker
  const words = commands.flat()
  const namesListeners = Boolean(config.listeners || config['advertised.listeners'])
  const hasProtocols = namesListeners && listeners.every(({ name }) => protocolOf(config, name))

  const rawConfig = byName(configs)
  // wurstmeister's image built its listeners from these until 2018.
  const oldNames = namesListeners ? [] : [config['protocol.name'], config['advertised.protocol.name']].filter(Boolean)
  const hints = [
    ...oldNames.map((name) => protocolOf(config, name)),
    // A listener whose address can't be parsed is missing from `listeners`, but its name may show a protocol.
    ...[rawConfig.listeners, rawConfig['advertised.listeners']]
      .flatMap(itemsOf)
      .filter((item) => !/^['"]?[\w.-]+:\/\/.*:\d{1,5}['"]?$/.test(item) || !namesListeners)
      .map((item) => protocolOf(config, item.replace(/['"]|:.*/g, ''))),
    config['security.inter.broker.protocol'],
    ...words.filter((word) => word.includes(UNKNOWN) && /^[a-z.]*listener[a-z.]*=/.test(word)),
  ]

  const hasSettings =
    Object.keys(config).some((key) => /(?<!zookeeper\.)(sasl\.enabled\.mech|\.sasl\.jaas|ssl\.keystore)/.test(key)) ||
    /login\.config/.test(config.opts)
  const hidesSecurity = !setup.isSecured && (/SASL|SSL/i.test(hints.join()) || (hasSettings && !hasProtocols))
  const hiddenCause =
    oldNames.length > 0
      ? 'its broker has SASL or TLS, and tabmq reads KAFKA_LISTENERS instead of the old KAFKA_PROTOCOL_NAME and KAFKA_ADVERTISED_PROTOCOL_NAME'
      : "its broker has settings for SASL or TLS, but tabmq can't tell for which listener"

  const hasSecrets = Boolean(service?.files.targets.some((path) => /jaas|\.(jks|p12)$/.test(path)))
  return [
    ...(service?.doubts ?? []),
    ...doubts,
    ...closingGaps(gapsOf(broker, hasProtocols), {
      ...setup,
      isSecured: setup.isSecured || hasSettings || hasSecrets || hasAuthorizer(config),
    }),
    ...(hidesSecurity ? [hiddenCause] : []),
  ].slice(0, 1)
}

/**
 * @param {import('./kafka-users.js').User} user
 * @param {Warn} warn
 */
function isValid([name, password], warn) {
  try {
    return checkSecurity({ users: { [name]: password } })
  } catch (error) {
    return warn(`ignored the user ${name.slice(0, 40)}: ${error.message.replace(/^users: /, '')}`)
  }
}
