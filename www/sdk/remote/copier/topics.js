// The offsets and configs of a topic that a copy depends on.
import { CompressionTypes, ConfigResourceTypes } from '../../base/index.js'
import { asking } from '../../platform/index.js'

const CONFIG_NAMES = [
  'cleanup.policy',
  'compression.type',
  'max.message.bytes',
  'message.timestamp.type',
  'retention.bytes',
  'retention.ms',
  'segment.bytes',
]
/** The most requests for a topic's offsets in flight. */
const REQUESTS_MAX = 32
/** The batch size for a broker that does not report `max.message.bytes`. */
const BATCH_BYTES = 1_000_000
/** How far a broker's clock may be ahead of ours, in ms. */
const SKEW_MS = 60_000
/** @type {Record<string, number | undefined>} */
const CODECS = Object.fromEntries(
  Object.entries(CompressionTypes).map(([name, codec]) => [codec ? name.toLowerCase() : 'uncompressed', codec]),
)

/**
 * @typedef {import('../../kafka/admin/admin.js').Admin} Admin
 * @typedef {Record<string, string | null | undefined>} Configs
 * @typedef {object} Rules
 * @property {boolean} sourceCompacts
 * @property {number} removableBefore
 * @property {boolean} keepsTimestamps
 */

/**
 * The numbers of a topic's partitions.
 * @param {Admin} admin
 * @param {string} topic
 */
export async function partitionsOf(admin, topic) {
  const { topics } = await admin.fetchTopicMetadata({ topics: [topic] })
  return topics[0].partitions.map((_, partition) => partition)
}

/**
 * Lists one kind of offset for these partitions. Resolves with an array that is indexed by partition.
 * @param {import('./chunks.js').Client} client
 * @param {string} topic
 * @param {number[]} partitions
 * @param {'logStart' | 'lastStable' | 'highWatermark'} at
 */
export async function offsetsOf(client, topic, partitions, at) {
  /** @type {number[]} */
  const offsets = []
  const list = async (/** @type {number} */ partition) =>
    (offsets[partition] = await client.listOffset(topic, partition, at))
  for (let first = 0; first < partitions.length; first += REQUESTS_MAX)
    await asking(() => Promise.all(partitions.slice(first, first + REQUESTS_MAX).map(list)))
  return offsets
}

/**
 * @param {Admin} admin
 * @param {string} name the name of a topic
 * @returns {Promise<Configs>}
 */
export async function configsOf(admin, name) {
  const { resources } = await admin.describeConfigs({
    resources: [{ type: ConfigResourceTypes.TOPIC, name, configNames: CONFIG_NAMES }],
  })
  return Object.fromEntries(resources[0].configEntries.map(({ configName, configValue }) => [configName, configValue]))
}

/**
 * @param {Configs} target
 * @returns {import('./chunks.js').BatchOptions}
 */
export const packingOf = (target) => ({
  // A batch must also fit into one segment.
  batchBytesMax: Math.min(
    Number(target['max.message.bytes'] ?? BATCH_BYTES),
    Number(target['segment.bytes'] ?? Infinity),
  ),
  codec: CODECS[target['compression.type'] ?? ''],
})

/**
 * The differences between a topic and its copy that their configs explain. The source's configs count for the target,
 * too, because the target may have had them earlier.
 * @param {Configs} source
 * @param {Configs} target
 * @returns {Rules}
 */
export function rulesOf(source, target) {
  return {
    sourceCompacts: compacts(source),
    removableBefore: Math.max(removableBefore(source), removableBefore(target)),
    keepsTimestamps: target['message.timestamp.type'] !== 'LogAppendTime',
  }
}

/** @param {Configs} configs */
export const compacts = (configs) => Boolean(configs['cleanup.policy']?.includes('compact'))

/** @param {Configs} configs */
const removableBefore = (configs) =>
  compacts(configs) || retentionOf(configs, 'retention.bytes') < Infinity ? Infinity : expiredBefore(configs)

/**
 * Returns a retention limit of the topic, or Infinity if it has none.
 * @param {Configs} configs
 * @param {'retention.ms' | 'retention.bytes'} name
 */
export const retentionOf = (configs, name) =>
  configs['cleanup.policy']?.includes('delete') && Number(configs[name] ?? -1) >= 0 ? Number(configs[name]) : Infinity

/**
 * Records with a smaller timestamp are past `retention.ms`.
 * @param {Configs} configs
 */
export const expiredBefore = (configs) => Date.now() - retentionOf(configs, 'retention.ms') + SKEW_MS

/**
 * A copy can't end before an open transaction, because committed records may come after its first record.
 * @param {{ warn(text: string, fields?: object): void }} log
 * @param {string} topic
 * @param {number} partition
 * @param {number} offset the last stable one
 */
export function warnOfOpenTransaction(log, topic, partition, offset) {
  const fields = { topic, partition, offset: String(offset) }
  log.warn(`The copy waits until an open transaction in ${topic}-${partition} has ended`, fields)
}
