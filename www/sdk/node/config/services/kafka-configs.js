// The configs of one Kafka service, wherever its image takes them from: a mounted server.properties, variables, and
// flags.
import { posix } from 'node:path'
import { parseProperties } from '../config-file.js'
import { within } from '../compose/project.js'
import { UNKNOWN, flagValues } from '../compose/shell.js'
import { configNamed } from '../config-names.js'
import { redpandaConfigs, startsRedpanda } from './redpanda.js'
import { withoutPropertiesComments } from '../../../base/index.js'

/** @typedef {import('../config-file.js').Config} Config */
/** @typedef {import('../compose/service.js').Service} Service */

/** Where the images of Apache and Bitnami look for a file of the user's. */
const PROPERTIES = ['/mnt/shared/config', '/bitnami/kafka/config', '/opt/bitnami/kafka/config', '/opt/kafka/config']

/**
 * The variables without KAFKA_ of the images of Debezium, Spotify and Lenses.
 * @type {Record<string, string>}
 */
const ALIASES = {
  BROKER_ID: 'broker.id',
  NODE_ID: 'node.id',
  ADVERTISED_HOST: 'advertised.host.name',
  ADVERTISED_HOST_NAME: 'advertised.host.name',
  ADV_HOST: 'advertised.host.name',
  ADVERTISED_PORT: 'advertised.port',
  BROKER_PORT: 'port',
  NUM_PARTITIONS: 'num.partitions',
  AUTO_CREATE_TOPICS: 'auto.create.topics.enable',
  LOG_RETENTION_HOURS: 'log.retention.hours',
  LOG_RETENTION_BYTES: 'log.retention.bytes',
}

/**
 * Lists a service's configs. A later one overrides an earlier one.
 * @param {Service} service
 * @returns {Config[]}
 */
export function kafkaConfigs(service) {
  const { env, commands, files } = service
  if (startsRedpanda({ ...service, commands: service.startCommands })) return redpandaConfigs(service)
  const start = commands.find((words) => words.some((word) => word.includes('kafka-server-start'))) ?? []
  const path = [
    ...propertiesOf(start).flatMap((word) => files.find(word)),
    ...files.targets.filter((target) => posix.basename(target) === 'server.properties'),
    ...PROPERTIES.map((folder) => `${folder}/server.properties`),
  ].find((one) => files.has(one))
  const mounted = path
    ? within(path, () => parseProperties(files.read(path, undefined, withoutPropertiesComments) ?? ''))
    : []

  /** @type {Config[]} */
  const variables = [...env].map(([name, value]) => [name, asProperty(name, value.trim())])
  const named = (/** @type {RegExp} */ pattern) => variables.filter(([name, value]) => value && pattern.test(name))
  return [
    ...variables.flatMap(([name, value]) =>
      Object.hasOwn(ALIASES, name) && value ? [pair(ALIASES[name], value)] : [],
    ),
    ...mounted,
    ...named(/^KAFKA_(?!CFG_)|^[a-z]+\./),
    ...named(/^KAFKA_CFG_/),
    ...flagValues(start, '--override').flatMap((text) => {
      const [, name, value] = /^([\w.-]+)=(.+)$/s.exec(text) ?? []
      return name && !value.includes(UNKNOWN) ? [pair(name, value)] : []
    }),
  ]
}

/**
 * The images write variables into a properties file as they are, so Kafka reads their backslashes as escapes. That
 * matters for the names of users.
 * @param {string} name
 * @param {string} value
 */
const asProperty = (name, value) =>
  /^KAFKA_.*(SUPER_USERS|PRINCIPAL_MAPPING_RULES)$/.test(name) && value.includes('\\')
    ? parseProperties(`a.b=${value.replace(/(?<!\\)\n/g, ' ')}`)[0][1]
    : value

/**
 * The file that a command gives to kafka-server-start, if any.
 * @param {string[]} words
 */
export function propertiesOf(words) {
  const at = words.findIndex((word) => word.includes('kafka-server-start'))
  return at < 0
    ? []
    : words
        .slice(at + 1)
        .filter((word) => !/^-|=/.test(word))
        .slice(0, 1)
}

/**
 * @param {string} name
 * @param {string} value
 * @returns {Config}
 */
const pair = (name, value) => [name, value]

/**
 * Replaces a config of Kafka 3 by the two that Kafka 4 has for it. As in Kafka 3, those win if they are set too.
 * @param {Config[]} configs
 * @returns {Config[]}
 */
export const withTimestampLimits = (configs) => {
  const isOld = (/** @type {Config} */ [name]) => configNamed(name) === 'log.message.timestamp.difference.max.ms'
  const difference = configs.findLast(isOld)?.[1]
  // Any other value keeps its warning.
  if (difference === undefined || !/^\d{1,19}$/.test(difference) || BigInt(difference) >= 2n ** 63n) return configs

  return [
    pair('log.message.timestamp.before.max.ms', difference),
    pair('log.message.timestamp.after.max.ms', difference),
    ...configs.filter((config) => !isOld(config)),
  ]
}

/**
 * Turns a list of configs into an object with Kafka's names as keys.
 * @param {Config[]} configs
 * @returns {Record<string, string>}
 */
export const byName = (configs) => Object.fromEntries(configs.map(([name, value]) => [configNamed(name), value]))
