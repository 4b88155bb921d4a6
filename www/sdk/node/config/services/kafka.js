// The Kafka brokers of the files, as one cluster.
import { listenersOfFile } from '../../ports/kafka/index.js'
import { FOR_LISTENERS, configNamed, isIdle } from '../config-names.js'

/** @typedef {import('../config-file.js').Config} Config */
/**
 * One broker as the files describe it.
 * @typedef {Object} Broker
 * @property {string} [name] of its service
 * @property {Config[]} configs a later one overrides an earlier one
 * @property {Record<string, string>} config the same by Kafka's names, with the flags on top
 * @property {Map<string, string>} env
 * @property {string[]} images
 * @property {string[][]} commands
 * @property {(path: string) => string | undefined} read a file that it would see
 * @property {(path: string) => Buffer | undefined} bytes as `read`
 * @property {import('../compose/service.js').Service} [service]
 * @property {string[]} [doubts] why it may ask for more than its configs show
 * @property {string[]} [gaps] the missing files that may have any setting
 * @property {import('./registry.js').RegistrySettings} [registry] the one within Redpanda
 * @property {Map<number, number[]>} [published]
 */
/** @typedef {(sentence: string) => void} Warn */
/** @typedef {(name: string, value: string, ofTopic: boolean) => string | undefined} ConfigValidator */
/**
 * countIs: where the number of brokers comes from.
 * @typedef {object} Limits
 * @property {number} count
 * @property {string} countIs
 * @property {ConfigValidator} refusalOf
 */

/** These settings describe the cluster, and are read elsewhere. They are not passed on as a broker's configs. */
const CLUSTER_SETTINGS = /^((kraft\.)?cluster\.id|create\.topics(\.separator)?|advertised\.(host\.name|port)|port)$/
const FOR_LOGINS = /(^|\.)(sasl|ssl|tls)\.|^(client|inter\.broker)\.(user|password)s?$|^(certificate\.password|opts)$/
/** The node id only gives the services their order. */
const NODE_ID = /^(node|broker)\.id$/
/** The configs whose value can't exceed the number of brokers. */
const NEEDS_BROKERS = /\.replication\.factor$|\.min\.isr$|^min\.insync\.replicas$/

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
 * The configs for `createCluster`. What the brokers would refuse gets a warning, as does what differs between them.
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
    for (const [name, config] of new Map(configs.map((one) => [configNamed(one[0]), one]))) {
      if (!shared.has(name)) shared.set(name, config)
      else if (shared.get(name)?.[1] !== config[1] && !isIdle(config[0])) differing.add(name)
    }
  // All brokers in one rack would tell clients something wrong.
  if (differing.delete('broker.rack') && shared.delete('broker.rack') && !overridden.includes('broker.rack'))
    warn("ignored broker.rack, because brokers can't have different racks here")

  /** @type {Record<'unknown' | 'differing' | 'lowered', string[]>} */
  const toReport = { unknown: [], differing: [], lowered: [] }
  const usable = [...shared].flatMap(([name, [writtenName, value]]) => {
    if (overridden.includes(name) || FOR_LISTENERS.includes(name) || CLUSTER_SETTINGS.test(name)) return []
    if ((hasLogins && FOR_LOGINS.test(name)) || (brokers[0].name && NODE_ID.test(name))) return []
    if (isIdle(writtenName)) return [/** @type {Config} */ ([writtenName, value])]
    const refusal = refusalOf(name, value, false)
    if (refusal?.startsWith('Unknown')) toReport.unknown.push(writtenName)
    else if (refusal) warn(`ignored a config: ${refusal}`)
    if (refusal) return []
    if (differing.has(name)) toReport.differing.push(`${name}=${value}`)
    const isLowered = NEEDS_BROKERS.test(name) && Number(value) > count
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
