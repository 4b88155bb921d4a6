// Merges the Kafka brokers of the user's compose and properties files into the settings of one cluster.
import { listenersOfFile } from '../../ports/kafka/index.js'
import { FOR_LISTENERS, configNamed, isIdle } from '../config-names.js'
import { AUTHORIZER_CONFIGS } from './kafka-authorizer.js'

/** @typedef {import('../config-file.js').Config} Config */
/**
 * One broker as the files describe it.
 * @typedef {Object} Broker
 * @property {string} [name] the name of its compose service
 * @property {Config[]} configs the configs as they are written; a later one overrides an earlier one
 * @property {Record<string, string>} config the merged configs by Kafka's names; command-line flags override them
 * @property {Map<string, string>} env
 * @property {string[]} images
 * @property {string[][]} commands
 * @property {(path: string, withoutComments?: import('../../../base/text.js').WithoutComments) => string | undefined}
 *   read reads a file that the broker would see
 * @property {(path: string) => Buffer | undefined} bytes like `read`, for a binary file
 * @property {import('../compose/service.js').Service} [service]
 * @property {string[]} [doubts] signs that it needs logins or TLS that its configs don't show
 * @property {string} [unenforced] why tabmq can't enforce Redpanda's authorization
 * @property {string[]} [gaps] the files that are missing, so that their settings are unknown
 * @property {import('./registry.js').RegistrySettings} [registry] the schema registry that is built into Redpanda
 * @property {Map<number, number[]>} [published] the host's ports for each port of the container
 */
/** @typedef {(sentence: string) => void} Warn */
/** @typedef {(name: string, value: string, ofTopic: boolean) => string | undefined} ConfigValidator */
/**
 * The limits that the cluster sets for its configs.
 * @typedef {object} Limits
 * @property {number} count the number of brokers
 * @property {string} countIs a phrase that says where this number comes from
 * @property {ConfigValidator} refusalOf
 */

/** These settings describe the cluster, and are read elsewhere. They are not passed on as a broker's configs. */
const CLUSTER_SETTINGS = /^((kraft\.)?cluster\.id|create\.topics(\.separator)?|advertised\.(host\.name|port)|port)$/
const SECURITY_CONFIGS =
  /(^|\.)(sasl|ssl|tls)\.|^(client|inter\.broker)\.(user|password)s?$|^(certificate\.password|opts)$/
/** The node id only gives the services their order. */
const NODE_ID = /^(node|broker)\.id$/
/** The configs whose value can't exceed the number of brokers. */
const CAPPED_BY_BROKER_COUNT = /\.replication\.factor$|\.min\.isr$|^min\.insync\.replicas$/

/** @param {Broker} broker */
export function nodeIdOf({ config }) {
  const id = config['node.id'] ?? config['broker.id']
  return /^\d{1,10}$/.test(id) ? Number(id) : undefined
}

/** @param {Broker} broker */
const clusterIdOf = ({ config, env }) => env.get('CLUSTER_ID') || config['cluster.id'] || config['kraft.cluster.id']

/**
 * @param {Broker[]} brokers
 * @param {Warn} warn
 */
export function clusterIdIn(brokers, warn) {
  const ids = [...new Set(brokers.flatMap((broker) => clusterIdOf(broker)?.trim() || []))]
  const nodeIds = brokers.flatMap((broker) => nodeIdOf(broker) ?? [])
  if (ids.length > 1 || new Set(nodeIds).size < nodeIds.length)
    warn('the Kafka services seem to be several clusters. Here they are one, so they share their topics')
  if (ids.length === 0 || /^[!-~]{1,64}$/.test(ids[0])) return ids.at(0)
  warn('ignored the cluster id, which is not 1 to 64 ASCII characters without spaces')
  return undefined
}

/**
 * The configs for `createCluster`, without the authorizer's. Warns of invalid configs, and of those that differ between
 * brokers.
 * @param {Broker[]} brokers
 * @param {Limits & { overridden: string[] }} cluster
 * @param {Warn} warn
 * @returns {Config[]}
 */
export function sharedConfigs(brokers, { count, countIs, overridden, refusalOf }, warn) {
  const hasLogins = brokers.some((broker) => protocolsOf(broker).some((protocol) => protocol !== 'PLAINTEXT'))
  /** @type {Map<string, Config>} */
  const shared = new Map()
  /** @type {Set<string>} */
  const differing = new Set()
  for (const { configs } of brokers)
    for (const [name, config] of new Map(configs.map((one) => [configNamed(one[0]), one])))
      if (shared.getOrInsert(name, config)[1] !== config[1] && !isIdle(config[0])) differing.add(name)

  // If the racks differ, drop the config: giving all brokers the first rack would mislead clients.
  if (differing.delete('broker.rack') && shared.delete('broker.rack') && !overridden.includes('broker.rack'))
    warn("ignored broker.rack, because brokers can't have different racks here")

  /** @type {Record<'unknown' | 'differing' | 'lowered', string[]>} */
  const toReport = { unknown: [], differing: [], lowered: [] }
  const usable = [...shared].flatMap(([name, [writtenName, value]]) => {
    if (overridden.includes(name) || FOR_LISTENERS.includes(name) || CLUSTER_SETTINGS.test(name)) return []
    if (AUTHORIZER_CONFIGS.includes(name)) return []
    // A broker has a name if it comes from a compose service.
    if ((hasLogins && SECURITY_CONFIGS.test(name)) || (brokers[0].name && NODE_ID.test(name))) return []
    if (isIdle(writtenName)) return [/** @type {Config} */ ([writtenName, value])]

    const refusal = refusalOf(name, value, false)
    if (refusal?.startsWith('Unknown')) toReport.unknown.push(writtenName)
    else if (refusal) warn(`ignored a config: ${refusal}`)
    if (refusal) return []

    if (differing.has(name)) toReport.differing.push(`${name}=${value}`)
    const isLowered = CAPPED_BY_BROKER_COUNT.test(name) && Number(value) > count
    if (isLowered) toReport.lowered.push(name)
    return [/** @type {Config} */ ([name, isLowered ? String(count) : value])]
  })

  if (toReport.unknown.length > 0) warn(`ignored these unknown configs: ${toReport.unknown.join(', ')}`)
  if (toReport.differing.length > 0)
    warn(`the brokers differ in some configs, and all get those of the first: ${toReport.differing.join(', ')}`)
  if (toReport.lowered.length > 0)
    warn(`these configs are lowered to ${count}, ${countIs}: ${toReport.lowered.join(', ')}`)
  return usable
}

/** @param {Broker} broker */
const protocolsOf = ({ config }) => listenersOfFile(config).map(({ protocol }) => protocol)
