// Tells the brokers of a compose file from its other services.
import { byName, kafkaConfigs } from './kafka-configs.js'
import { startsRedpanda } from './redpanda.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {'kafka' | 'rabbitmq' | 'activemq' | 'artemis' | 'controller' | 'zookeeper' | 'other'} Role */

/** The last part of an image's name. */
const KAFKA_IMAGE =
  /^(cp-(enterprise-)?kafka|cp-server|confluent-local|fast-data-dev|redpanda|((docker|bitnami|apache)-)?kafka(-(native|kraft|docker|broker|server|zookeeper))?)$/
/** Matches the tools and applications whose names contain a broker's, such as kafka-ui. */
const COMPANION =
  /(^|[-_/.])(ui|web|gui|admin|init|setup|cli|tools?|clients?|rest|proxy|app|api|worker)($|[-_/.\d])|connect|consumer|producer|publisher|console|exporter|manager|monitor|registry|topics|mirror|ksql|kafdrop|akhq|kowl|cat$|perf|zookeeper/
const KAFKA_NAME = /kafka|broker|redpanda/
/** Clients have variables with KAFKA_, too, but hardly these. */
const KAFKA_VARIABLE = /^KAFKA_(CFG_)?((ADVERTISED_)?LISTENERS|ADVERTISED_HOST_NAME|PROCESS_ROLES)$/
const STARTS_KAFKA =
  /kafka-server-start|\/etc\/(confluent|kafka)\/docker\/(run|launch)|\/(scripts\/kafka\/)?run\.sh$|start-kafka|kafka\.Kafka$/
const KAFKA_TOOL =
  /(^|\/)(kafka-(?!server-start|storage|run-class)[a-z-]+|connect-[a-z-]+|zookeeper-server-start|rpk|cub)(\.sh)?$/

/**
 * @param {Service[]} services
 * @returns {Map<Service, Role>}
 */
export function rolesOf(services) {
  const roles = new Map(services.map((service) => [service, roleOf(service)]))
  if ([...roles.values()].includes('kafka')) return roles
  // The broker may be a custom image under any name, so its variables must identify it. Apps that share the broker's
  // env_file must not count.
  const others = services.filter((service) => roles.get(service) === 'other' && !namesOf(service).some(isCompanion))
  const candidates = others.filter((service) => hasKafkaVariables(service) && runsKafka(service))
  for (const service of candidates.filter(publishesListener)) roles.set(service, kafkaRole(service))
  // A single service without an image is taken for a pasted part of a broker's file.
  const [only] = services
  if (services.length === 1 && only.images.length === 0 && [...only.env.keys()].some((name) => /^KAFKA_/.test(name)))
    roles.set(only, kafkaRole(only))
  return roles
}

/**
 * @param {Service} service
 * @returns {Role}
 */
function roleOf(service) {
  const { env, startCommands: commands } = service
  const name = service.name.toLowerCase()
  const images = imageNames(service)
  const words = commands.flat()
  if (words.some((word) => word.includes('kafka-server-start')) || startsRedpanda({ ...service, commands }))
    return kafkaRole(service)
  if (words.some((word) => word.includes('zookeeper-server-start'))) return 'zookeeper'
  if (images.some((image) => KAFKA_IMAGE.test(image))) return runsKafka(service) ? kafkaRole(service) : 'other'
  if (images.some((image) => image.includes('zookeeper'))) return 'zookeeper'
  if (images.some(isCompanion) && (!isKafkaName(name) || !hasKafkaVariables(service))) return 'other'

  const ports = service.published()
  /**
   * Recognizes a product by its image, or by two of these three: the service's name, a port and a variable.
   * @param {RegExp} product
   * @param {number} port
   * @param {string} variable
   */
  const isProduct = (product, port, variable) =>
    images.some((image) => product.test(image)) ||
    (ports?.has(port) && env.has(variable)) ||
    (product.test(name) && !isCompanion(name) && (ports?.has(port) || env.has(variable)))
  const isTool = commands.length > 0 && ports?.size === 0
  const hasWord = (/** @type {RegExp} */ pattern) => words.some((word) => pattern.test(word))
  if (isProduct(/rabbit-?mq|^rabbit\d*$/, 5672, 'RABBITMQ_DEFAULT_USER'))
    return isTool && !hasWord(/rabbitmq-server|run\.sh/) ? 'other' : 'rabbitmq'
  if (isProduct(/artemis|^amq-broker/, 61616, 'ARTEMIS_USER'))
    return isTool && !hasWord(/\brun\b/) ? 'other' : 'artemis'
  if (isProduct(/active-?mq/, 61616, 'ACTIVEMQ_CONNECTION_USER'))
    return isTool && !hasWord(/^(console|start)$/) ? 'other' : 'activemq'

  const isNamed = isKafkaName(name) || images.some(isKafkaName)
  const hasSettings = [...env.keys()].some((variable) =>
    /^KAFKA_(CFG_)?(ZOOKEEPER_CONNECT|(NODE|BROKER)_ID)$/.test(variable),
  )
  const isFragment =
    images.length === 0 &&
    /^(kafka|broker)[-_]?\d*$/.test(name) &&
    [...env.keys()].some((variable) => /^KAFKA_/.test(variable))
  const isKafka = isNamed && (hasKafkaVariables(service) || hasSettings || isFragment || ports?.has(9092))
  if (isKafka && runsKafka(service)) return kafkaRole(service)
  return /^zoo/.test(name) ? 'zookeeper' : 'other'
}

/** @param {Service} service */
const imageNames = ({ images }) => images.map((image) => image.slice(image.lastIndexOf('/') + 1))
/** @param {Service} service */
const namesOf = (service) => [service.name.toLowerCase(), ...imageNames(service)]
/** @param {string} name */
const isCompanion = (name) => COMPANION.test(name)
/** @param {string} name */
const isKafkaName = (name) => KAFKA_NAME.test(name) && !isCompanion(name)
/** @param {Service} service */
const hasKafkaVariables = ({ env }) =>
  [...env].some(([name, value]) => KAFKA_VARIABLE.test(name) && value !== 'ignored')

/**
 * True if a port of its listeners is published, or if it has neither published ports nor an image.
 * @param {Service} service
 */
function publishesListener(service) {
  const listeners = [...service.env].flatMap(([name, value]) => (KAFKA_VARIABLE.test(name) ? value : [])).join()
  const named = new Set(listeners.match(/\d+/g)?.map(Number)).add(9092)
  const ports = [...(service.published()?.keys() ?? [])]
  return ports.length === 0 ? service.images.length === 0 : ports.some((port) => named.has(port))
}

/**
 * False if the service has a broker's image or variables only for a command of its own.
 * @param {Service} service
 */
function runsKafka(service) {
  const words = service.startCommands.flat()
  if (words.length === 0)
    return !isCompanion(service.name.toLowerCase()) || hasKafkaVariables(service) || Boolean(service.published()?.size)
  if (words.some((word) => STARTS_KAFKA.test(word)) || words[0] === 'start') return true
  if (service.published()?.size && hasKafkaVariables(service)) return true
  // The command may be a script that tabmq can't read.
  return (
    hasKafkaVariables(service) &&
    !isCompanion(service.name.toLowerCase()) &&
    !words.some((word) => KAFKA_TOOL.test(word))
  )
}

/**
 * @param {Service} service
 * @returns {Role}
 */
function kafkaRole(service) {
  const roles = byName(kafkaConfigs(service))['process.roles'] ?? service.env.get('NODE_ROLE')
  const isController = roles
    ? roles.includes('controller') && !roles.includes('broker')
    : service.startCommands.flat().some((word) => word.endsWith('controller.properties'))
  return isController ? 'controller' : 'kafka'
}
