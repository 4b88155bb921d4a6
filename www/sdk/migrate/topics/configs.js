// Which configs a topic needs while its records are copied, and which ones would lose records.
//
// A topic whose configs are temporary says so by its `message.timestamp.before.max.ms`, which is then just below the
// largest value. That mark is set and removed in the same request as the configs, so a run that resumes after a crash
// knows which ones it must still set, and never mistakes an administrator's values for its own.
import { DAY_MS } from '../../base/index.js'

/** @typedef {import('../../remote/topic-policy.js').Configs} Configs */

const FOREVER = '9223372036854775807'
export const [TYPE, BEFORE, AFTER] = ['type', 'before.max.ms', 'after.max.ms'].map((end) => `message.timestamp.${end}`)
/** With these a topic accepts every timestamp, and keeps it. */
const ANY_TIMESTAMP = { [TYPE]: 'CreateTime', [BEFORE]: FOREVER, [AFTER]: FOREVER }
/** With these a topic keeps every record until it is verified, and accepts records without a key. */
const KEEP_ALL = { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' }
/** The values that Apache Kafka has unless somebody changes them. @type {Configs} */
export const KAFKA_DEFAULTS = {
  'cleanup.policy': 'delete',
  'compression.type': 'producer',
  'delete.retention.ms': '86400000',
  'flush.messages': FOREVER,
  'flush.ms': FOREVER,
  'max.compaction.lag.ms': FOREVER,
  'min.cleanable.dirty.ratio': '0.5',
  'min.compaction.lag.ms': '0',
  'retention.bytes': '-1',
  'segment.ms': '604800000',
  'unclean.leader.election.enable': 'false',
  [TYPE]: 'CreateTime',
  [BEFORE]: FOREVER,
  [AFTER]: '3600000',
}
/** These don't decide which records a topic accepts, or for how long it must keep them. */
export const TUNING = [
  'compression.type',
  'flush.messages',
  'flush.ms',
  'min.cleanable.dirty.ratio',
  'segment.bytes',
  'segment.ms',
  'unclean.leader.election.enable',
]
/** The marks: the migration has created the topic, or has only changed the timestamp configs of an existing one. */
export const [CREATED, CHANGED] = ['9223372036854775806', '9223372036854775805']
/** @type {Record<string, Configs | undefined>} */
const TEMPORARY = { [CREATED]: { ...KEEP_ALL, ...ANY_TIMESTAMP }, [CHANGED]: ANY_TIMESTAMP }

/** @param {Configs} configs @param {'compact' | 'delete'} policy */
export const cleansBy = (configs, policy) => configs['cleanup.policy']?.includes(policy) ?? false

/** Infinity if the topic has no such limit. @param {Configs} configs @param {'retention.ms' | 'retention.bytes'} name */
export const retentionOf = (configs, name) =>
  cleansBy(configs, 'delete') && Number(configs[name]) >= 0 ? Number(configs[name]) : Infinity

/**
 * tabmq's default segments are small, and a large topic with them would use up a Kafka broker's open files. A
 * `retention.bytes` needs them, because it deletes whole segments.
 * @param {import('../../remote/mirrored-configs.js').Effective} configs
 */
export function withoutDefaultSegments(configs) {
  if (configs.set.includes('segment.bytes') || retentionOf(configs.all, 'retention.bytes') < Infinity) return configs
  const { 'segment.bytes': _, ...copied } = configs.copied
  return { ...configs, copied }
}

/** @param {Configs} configs */
export const listed = (configs) =>
  Object.entries(configs)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ')

/** @param {Configs} configs @param {string[]} names @returns {Configs} */
export const picked = (configs, names) =>
  Object.fromEntries(names.filter((name) => name in configs).map((name) => [name, configs[name]]))

/** The names of the wanted configs that have another value. Unknown ones don't count. @param {Configs} actual @param {Configs} wanted */
export function differing(actual, wanted) {
  const normal = (/** @type {string} */ value) =>
    /^\d*\.\d+$/.test(value) ? String(Number(value)) : String(value.split(/\s*,\s*/).sort())
  return Object.keys(wanted).filter((name) => name in actual && normal(actual[name]) !== normal(wanted[name]))
}

/** The names of the configs with which a topic would delete records that the source keeps. @param {Configs} actual @param {Configs} source */
export function losing(actual, source) {
  const names = /** @type {const} */ (['retention.ms', 'retention.bytes'])
  const shorter = names.filter((name) => retentionOf(actual, name) < retentionOf(source, name))
  const isNewPolicy = (/** @type {'compact' | 'delete'} */ policy) =>
    cleansBy(actual, policy) && !cleansBy(source, policy)
  return isNewPolicy('compact') || (isNewPolicy('delete') && shorter.length > 0) ? ['cleanup.policy'] : shorter
}

/**
 * The changes without which a topic would refuse or replace the records' timestamps.
 * @param {Configs} configs @param {import('../source/records.js').SourceRecords} records
 */
export async function forTimestamps(configs, records) {
  const [now, before, after] = [Date.now(), Number(configs[BEFORE] ?? FOREVER), Number(configs[AFTER] ?? FOREVER)]
  return picked(ANY_TIMESTAMP, [
    ...(configs[TYPE] === 'LogAppendTime' ? [TYPE] : []),
    ...(before < now && (await records.oldest()) < now - before ? [BEFORE] : []),
    ...(after < now && (await records.hasAfter(now + after)) ? [AFTER] : []),
  ])
}

/**
 * The changes without which a topic might delete records before they are verified.
 * @param {Configs} configs @param {import('../source/records.js').SourceRecords} records
 */
export async function forKeeping(configs, records) {
  const mayDelete =
    cleansBy(configs, 'compact') ||
    retentionOf(configs, 'retention.bytes') < Infinity ||
    (await records.oldest()) < Date.now() + DAY_MS - retentionOf(configs, 'retention.ms')
  return mayDelete ? KEEP_ALL : {}
}

/** The source's values of the configs that a marked topic has only for the copy. @param {Configs} actual @param {Configs} source */
export function pendingConfigs(actual, source) {
  const temporary = Object.entries(TEMPORARY[actual[BEFORE]] ?? {})
  const names = temporary.flatMap(([name, value]) => (name === BEFORE || actual[name] === value ? [name] : []))
  return picked(source, differing(actual, picked(source, names)))
}
