// The configs that a topic has from its brokers. A restore sets them on the topic, because other brokers may lack them.
import { ConfigResourceTypes, ConfigSource, DAY_MS } from '../base/index.js'

const RETENTION = 'retention.ms'
/** The `retention.ms` that nobody has chosen: Kafka's default, and that of a stored cluster. */
export const DEFAULT_RETENTIONS = [String(7 * DAY_MS), '-1']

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
 * True if a topic without a retention of its own keeps its records on these brokers, however old they are.
 * @param {{ id: number, state: string }[]} brokers
 * @param {import('../kafka/admin/admin.js').Admin} admin
 */
export async function keepsOldRecords(brokers, admin) {
  const broker = brokers.find(({ state }) => state === 'running')
  if (!broker) return false
  const configNames = ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours']
  const { resources } = await admin.describeConfigs({
    resources: [{ type: ConfigResourceTypes.BROKER, name: String(broker.id), configNames }],
  })
  const values = new Map(resources[0].configEntries.map(({ configName, configValue }) => [configName, configValue]))
  return Number(configNames.map((name) => values.get(name)).find(Boolean)) < 0
}

/**
 * The configs of a restored topic. An inherited retention is left out if it would empty the topic at once, because an
 * old snapshot would otherwise be of no use.
 * @param {import('./manifest.js').TopicEntry & { facts: import('./topic-files.js').Facts }} topic
 * @param {boolean} brokersKeep see `keepsOldRecords`. Such brokers' default replaces that of the snapshot's brokers
 */
export function configsToRestore({ configs, inherited = {}, facts }, brokersKeep) {
  const { [RETENTION]: retention = '-1', ...others } = inherited
  const all = { ...others, ...configs }
  // A hole's filler has a timestamp, but is no record.
  const nonEmpty = facts.partitions.filter(({ records }) => records > 0)
  const newest = nonEmpty.reduce((latest, { newest }) => Math.max(latest, newest), -1)
  const deletes = all['cleanup.policy']?.includes('delete') ?? true
  const empties = deletes && newest >= 0 && newest + Number(retention) < Date.now()

  if (brokersKeep && (empties || DEFAULT_RETENTIONS.includes(retention))) return all
  return { [RETENTION]: empties ? '-1' : retention, ...all }
}
