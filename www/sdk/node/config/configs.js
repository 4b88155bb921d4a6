// Takes broker configs as people have them in a server.properties or a compose file.
import { isBrokerConfig } from '../../tabmq.js'
import { isIdleConfig } from './idle-configs.js'

/** The variables of a container that are no broker configs: those without KAFKA_, and those of the image's scripts. */
const FOR_IMAGE = [
  /^(?!KAFKA_)[A-Z][A-Z\d_]*$/,
  /^KAFKA_(\w+_)?(OPTS|CLUSTER_ID|LOGLEVEL|USER|PASSWORD)$/,
  /^KAFKA_(JMX|LOG4J|CLIENT|SSL|TLS|KRAFT)_/,
  /^KAFKA_(ENABLE_KRAFT|CREATE_TOPICS|CREATE_TOPICS_SEPARATOR|INITIAL_CONTROLLERS)$/,
]

/** The config that a variable such as KAFKA_NUM_PARTITIONS sets; any other name stays. @param {string} name */
export function configNamed(name) {
  const [, words] = /^KAFKA_(?:CFG_)?(\w+)$/.exec(name) ?? []
  return words?.toLowerCase().replace(/_{1,3}/g, (gap) => '._-'[gap.length - 1]) ?? name
}

/**
 * `forBrokers`: without the configs that have no effect on them, which one warning names. `all`: with those.
 * @param {Record<string, string | null>} given
 */
export function sortConfigs(given) {
  const entries = Object.entries(given).map(([name, value]) => ({
    // A misspelt one is refused as it was written.
    name: isBrokerConfig(configNamed(name)) || isIdleConfig(configNamed(name)) ? configNamed(name) : name,
    value,
    idle: FOR_IMAGE.some((pattern) => pattern.test(name)) ? name : isIdleConfig(configNamed(name)) && configNamed(name),
  }))
  const idle = entries.flatMap(({ idle }) => idle || [])
  if (idle.length > 0) console.warn(`tabmq: these configs have no effect here: ${idle.join(', ')}${hints(idle)}`)
  const asObject = (/** @type {typeof entries} */ some) =>
    Object.fromEntries(some.map(({ name, value }) => [name, value]))
  // The ports give each client the advertised addresses.
  const forBrokers = entries.filter(({ name, idle }) => !idle && name !== 'advertised.listeners')
  return { forBrokers: asObject(forBrokers), all: asObject(entries) }
}

/** A tester must not believe that the cluster is closed, or that its data lasts. @param {string[]} names */
function hints(names) {
  const has = (/** @type {RegExp} */ pattern) => names.some((name) => pattern.test(name))
  const login = has(/(^|\.)(sasl|ssl)\.|_SSL_/) ? '. For logins and TLS, set users and tls (--user, --tls-cert)' : ''
  const topics = has(/^KAFKA_CREATE_TOPICS$/) ? '. For topics, set topics (--topic)' : ''
  return login + topics + (has(/^log\.dirs?$/) ? '. For data on disk, set dataDir (--data-dir)' : '')
}
