// The configs that a topic has from its brokers. A restore sets them on the topic, because other brokers may lack them.
import { ConfigResourceTypes, ConfigSource, DAY_MS } from '../base/index.js'

const RETENTION = 'retention.ms'
/** The `retention.ms` that nobody has chosen: Kafka's default, and that of a stored cluster. */
const DEFAULT_RETENTIONS = [String(7 * DAY_MS), '-1']
/** The broker configs that set the default of `retention.ms`, strongest first. */
const UNITS_MS = { 'log.retention.ms': 1, 'log.retention.minutes': 60_000, 'log.retention.hours': 3_600_000 }

/**
 * A topic's own configs, and `inherited`: its retention, and what is set on the brokers.
 * @param {import('../kafka/admin/admin.js').Admin} admin
 * @param {string} name
 */
export async function configsToSave(admin, name) {
  const { resources } = await admin.describeConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name }] })
  /** @type {Record<'configs' | 'inherited', Record<string, string>>} */
  const saved = { configs: {}, inherited: {} }
  for (const { configName, configValue, configSource } of resources[0].configEntries) {
    // The right min.insync.replicas depends on the brokers that a cluster has.
    const isSet = configSource !== ConfigSource.DEFAULT_CONFIG && configName !== 'min.insync.replicas'
    if (configSource === ConfigSource.TOPIC_CONFIG) saved.configs[configName] = configValue ?? ''
    else if (configValue !== null && (isSet || configName === RETENTION)) saved.inherited[configName] = configValue
  }
  return saved
}

/**
 * The values of some broker configs. The first broker that answers counts, because a listed one may have just failed.
 * @param {import('../kafka/admin/admin.js').Admin} admin
 * @param {string[]} configNames
 */
export async function brokerConfigs(admin, configNames) {
  const { brokers } = await admin.describeCluster()
  const answers = brokers.map(({ nodeId }) =>
    admin.describeConfigs({ resources: [{ type: ConfigResourceTypes.BROKER, name: String(nodeId), configNames }] }),
  )
  const { resources } = await Promise.any(answers).catch((error) => Promise.reject(error.errors[0] ?? error))
  return new Map(resources[0].configEntries.map(({ configName, configValue }) => [configName, configValue]))
}

/**
 * The `retention.ms` of a topic that has none of its own.
 * @param {import('../kafka/admin/admin.js').Admin} admin
 */
export async function defaultRetention(admin) {
  const values = await brokerConfigs(admin, Object.keys(UNITS_MS))
  const [retentionMs] = Object.entries(UNITS_MS).flatMap(([name, unit]) =>
    values.get(name) ? Number(values.get(name)) * unit : [],
  )
  return String(Math.max(-1, retentionMs))
}

/**
 * True if an inherited retention is a default, and the new brokers keep records at least as long. Set on the topic, it
 * would pass for the user's choice, and override theirs.
 * @param {string} retention
 * @param {string} ofBrokers their `defaultRetention`
 */
export function isCoveredDefault(retention, ofBrokers) {
  const lengthOf = (/** @type {string} */ ms) => (ms === '-1' ? Infinity : Number(ms))
  return DEFAULT_RETENTIONS.includes(retention) && lengthOf(ofBrokers) >= lengthOf(retention)
}

/**
 * The configs of a restored topic. An inherited retention is left out if it would empty the topic at once, because an
 * old snapshot would otherwise be of no use.
 * @param {import('./manifest.js').TopicEntry & { facts: import('./topic-files.js').Facts }} topic
 * @param {string} ofBrokers the `defaultRetention` of the cluster that gets the topic
 */
export function configsToRestore({ configs, inherited = {}, facts }, ofBrokers) {
  const { [RETENTION]: retention = '-1', ...others } = inherited
  const all = { ...others, ...configs }
  // A hole's filler has a timestamp, but is no record.
  const nonEmpty = facts.partitions.filter(({ records }) => records > 0)
  const newest = nonEmpty.reduce((latest, { newest }) => Math.max(latest, newest), -1)
  const deletes = all['cleanup.policy']?.includes('delete') ?? true
  const inEffect = isCoveredDefault(retention, ofBrokers) ? ofBrokers : retention
  const empties = deletes && newest >= 0 && newest + Number(inEffect) < Date.now()

  const wanted = empties ? '-1' : retention
  return isCoveredDefault(wanted, ofBrokers) ? all : { [RETENTION]: wanted, ...all }
}
