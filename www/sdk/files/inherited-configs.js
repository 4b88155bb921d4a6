// The configs that a topic has from its brokers. A restore sets them on the topic, because other brokers may lack them.
import { ConfigResourceTypes, ConfigSource } from '../base/index.js'

const RETENTION = 'retention.ms'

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
 * The configs of a restored topic. An inherited retention is left out if it would empty the topic at once, because an
 * old snapshot would otherwise be of no use.
 * @param {import('./manifest.js').TopicEntry & { facts: import('./topic-files.js').Facts }} topic
 */
export function configsToRestore({ configs, inherited = {}, facts }) {
  const all = { ...inherited, ...configs }
  // A hole's filler has a timestamp, but is no record.
  const nonEmpty = facts.partitions.filter(({ records }) => records > 0)
  const newest = nonEmpty.reduce((latest, { newest }) => Math.max(latest, newest), -1)
  const retentionMs = Number(inherited[RETENTION])
  const deletes = all['cleanup.policy']?.includes('delete') ?? true
  if (deletes && retentionMs >= 0 && newest >= 0 && newest + retentionMs < Date.now()) delete all[RETENTION]
  return all
}
