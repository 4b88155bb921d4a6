// Creates the copy of a topic with the configs that are in effect in the source, so that neither cluster's defaults decide
// what happens to the records.
import { ConfigResourceTypes, ConfigSource, KafkaJSNonRetriableError } from '../base/index.js'

/** With another value of these, the copy would lose records or timestamps that the source keeps. */
const ESSENTIAL = ['cleanup.policy', 'retention.ms', 'retention.bytes', 'message.timestamp.type']
/** Copied even if nobody has set them. The others are tuning, whose names differ between Kafka's releases. */
const ALWAYS_COPIED = [
  ...ESSENTIAL,
  'compression.type',
  'delete.retention.ms',
  'flush.messages',
  'flush.ms',
  'max.compaction.lag.ms',
  'max.message.bytes',
  'message.timestamp.after.max.ms',
  'min.cleanable.dirty.ratio',
  'min.compaction.lag.ms',
  'segment.bytes',
  'segment.ms',
  'unclean.leader.election.enable',
]
/** These depend on the brokers that a cluster has. */
const NEVER_COPIED = [
  'min.insync.replicas',
  'leader.replication.throttled.replicas',
  'follower.replication.throttled.replicas',
]
/** The copy must accept old records, and keep their timestamps. */
const FIXED = { 'message.timestamp.type': 'CreateTime', 'message.timestamp.before.max.ms': '9223372036854775807' }
/** The errors for a config that a cluster does not know or allow. */
const REFUSALS = ['INVALID_CONFIG', 'POLICY_VIOLATION']

/**
 * @typedef {import('../kafka/admin/admin.js').Admin} Admin
 * @typedef {{ name: string, value: string }} Config
 * @typedef {{ source: Admin, target: Admin, topic: string, numPartitions: number,
 *   log: import('../kafka/common/logger.js').Logger }} Copy
 */

/** Resolves with false if the target has the topic. Its configs then stay as they are. @param {Copy} copy */
export async function createCopy(copy) {
  const wanted = await wantedConfigs(copy)
  const isNew = await create(copy, wanted).catch(async (error) => {
    if (!REFUSALS.includes(error.type)) throw error
    return create(copy, await allowedConfigs(copy, wanted))
  })
  if (!isNew) await warnOfDifferences(copy, wanted)
  return isNew
}

/** @param {Copy} copy @param {Config[]} configEntries */
const create = ({ target, topic, numPartitions }, configEntries, validateOnly = false) =>
  target.createTopics({ topics: [{ topic, numPartitions, configEntries }], validateOnly })

/** @param {Admin} admin @param {string} name of a topic */
async function configsOf(admin, name) {
  const { resources } = await admin.describeConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name }] })
  return resources[0].configEntries
}

/** @param {Copy} copy @returns {Promise<Config[]>} */
async function wantedConfigs({ source, topic }) {
  const copied = (await configsOf(source, topic)).flatMap(({ configName: name, configValue: value, configSource }) => {
    const isWanted = ALWAYS_COPIED.includes(name) || configSource !== ConfigSource.DEFAULT_CONFIG
    return isWanted && value !== null && !NEVER_COPIED.includes(name) ? [[name, value]] : []
  })
  return Object.entries({ ...Object.fromEntries(copied), ...FIXED }).map(([name, value]) => ({
    name,
    value: String(value),
  }))
}

/** Finds the configs that the target refuses with dry runs, and leaves them out. @param {Copy} copy @param {Config[]} wanted */
async function allowedConfigs(copy, wanted) {
  const { topic, log } = copy
  // The target may refuse the topic itself.
  await create(copy, [], true)
  /** @type {Config[]} */ const allowed = []
  for (const config of wanted) {
    try {
      await create(copy, [...allowed, config], true)
      allowed.push(config)
    } catch (error) {
      if (!REFUSALS.includes(error.type)) throw error
      const refusal = `The target refuses ${config.name}=${config.value} for topic '${topic}' (${error.message})`
      if (ESSENTIAL.includes(config.name))
        throw new KafkaJSNonRetriableError(`${refusal}. To use another value, create the topic there`, { cause: error })
      log.warn(`${refusal}, so the copy goes without that config`)
    }
  }
  return allowed
}

/** @param {Copy} copy @param {Config[]} wanted */
async function warnOfDifferences({ target, topic, log }, wanted) {
  const differences = (await configsOf(target, topic)).flatMap(({ configName, configValue }) => {
    const value = wanted.find(({ name }) => name === configName)?.value ?? configValue
    return ESSENTIAL.includes(configName) && value !== configValue
      ? [`${configName}=${configValue} instead of ${value}`]
      : []
  })
  if (differences.length > 0)
    log.warn(`Topic '${topic}' exists on the target, and keeps its configs: ${differences.join(', ')}`)
}
