// The names under which people write broker configs, and which of them are for the brokers.
import { isIdleConfig } from './idle-configs.js'

/** The variables of a container that are no broker configs: those without KAFKA_, and those of the image's scripts. */
const FOR_IMAGE = [
  /^(?!KAFKA_)[A-Z][A-Z\d_]*$/,
  /^KAFKA_(\w+_)?(OPTS|CLUSTER_ID|LOGLEVEL|USER|PASSWORD)$/,
  /^KAFKA_(JMX|LOG4J|CLIENT|SSL|TLS|KRAFT)_/,
  /^KAFKA_(VERSION|HOME|ENABLE_KRAFT|CREATE_TOPICS|CREATE_TOPICS_SEPARATOR|INITIAL_CONTROLLERS)$/,
]

/** The configs that the ports read, and the brokers don't. */
export const FOR_LISTENERS = [
  'listeners',
  'advertised.listeners',
  'listener.security.protocol.map',
  'controller.listener.names',
  'inter.broker.listener.name',
]

/** @param {string} name */
export const isForImage = (name) => FOR_IMAGE.some((pattern) => pattern.test(name))

/**
 * True for a config or a variable that Kafka or its images have, but that has no effect here.
 * @param {string} name
 */
export const isIdle = (name) => isForImage(name) || isIdleConfig(configNamed(name))

/** The configs that have no effect here, although a client can notice the difference. */
const VISIBLE_TO_CLIENTS =
  /(^|\.)(sasl|ssl|tls)\.|^(principal|delegation|config\.providers|(node|broker)\.id$|max\.connection|connections|replica\.selector|log\.message\.timestamp|transaction\.two)|policy\.class|system\.enable/

/**
 * True for a config of a file that only tunes Kafka's process, and so needs no warning.
 * @param {string} name
 * @param {string} value
 */
export function isHarmless(name, value) {
  const config = configNamed(name)
  const keepsData = /^log\.dirs?$/.test(config) && !value.startsWith('/tmp/')
  return isIdle(name) && !VISIBLE_TO_CLIENTS.test(config) && !keepsData
}

/**
 * The config that a variable such as KAFKA_NUM_PARTITIONS sets; any other name stays.
 * @param {string} name
 */
export function configNamed(name) {
  const [, words] = /^KAFKA_(?:CFG_)?(\w+)$/.exec(name) ?? []
  return words?.toLowerCase().replace(/_{1,3}/g, (gap) => '._-'[gap.length - 1]) ?? name
}
