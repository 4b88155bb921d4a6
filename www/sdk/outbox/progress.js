// How far the outbox is in a partition, and how that is stored.
//
// A record is accepted once the upstream server has taken it. A record that fails waits, and so do later records with
// its key, while other keys are still sent. So the accepted records have gaps, which one committed offset can't
// describe. The outbox commits the offset of the first record that is not accepted, and describes the rest in the
// commit's metadata:
//
//   {"version":2,"topicId":"…","upTo":40,"tries":{"0":3,"7":1},"hold":{"until":1798150839087,"ms":60000}}
//
//   topicId      the topic whose offsets these are. A restored or new topic of the same name has other offsets
//   upTo, tries  relative to the committed offset: below 40, all records but 0 and 7 are accepted
//   hold         only while the server's Retry-After lasts: see hold.js
//   lostTo       only if records below this offset were deleted before the outbox had read them: see losses.js
//   letters      the dead-letter topic, without which the commit does not tell accepted records from refused ones
//
// Version 3 has no fields: it says that the topic is a table's, whose progress is in `__changes`.
// Version 1 has neither `lostTo` nor `letters`.
// Metadata without a version has only `upTo` and `tries`, or is empty. The releases that write such metadata read
// these two fields whatever the version is, so a field whose meaning changes needs a new name.
import { TABLE_COMMIT_VERSION, outboxGroupOf, parseCommitMetadata } from '../base/index.js'

const VERSION = 2

/** The metadata that the outbox of a table commits. */
export const TABLE_COMMIT = JSON.stringify({ version: TABLE_COMMIT_VERSION })

/**
 * @typedef {{ offset: string, metadata: string | null }} CommittedOffset offset: '-1' if there is none
 * @typedef {Object} Progress
 * @property {number} upTo every record below this offset is accepted, or in `tries`
 * @property {Map<number, number>} tries how often each of these was sent, by offset, in order
 * @property {import('./hold.js').StoredHold | null} hold
 * @property {number} [lostTo]
 */

/** @type {CommittedOffset} */
export const NOTHING_COMMITTED = { offset: '-1', metadata: null }

/** @returns {Progress} */
export const noProgress = () => ({ upTo: 0, tries: new Map(), hold: null })

/**
 * @param {unknown} value
 * @returns {value is number}
 */
const isCount = (value) => Number.isSafeInteger(value) && Number(value) >= 0

/** @param {{ metadata?: string | null }} commit */
export const isTableCommit = ({ metadata }) => metadata === TABLE_COMMIT

/**
 * Throws if the metadata has an unknown version.
 * @param {CommittedOffset} commit
 * @param {string} topic
 */
const fieldsOf = ({ metadata }, topic) => parseCommitMetadata(metadata, TABLE_COMMIT_VERSION, outboxGroupOf(topic))

/**
 * The commits of the outbox, by partition. Throws if one has an unknown version.
 * @param {import('../kafka/admin/admin.js').Admin} admin
 * @param {string} topic
 * @returns {Promise<Map<number, CommittedOffset>>}
 */
export async function commitsOf(admin, topic) {
  const topics = await admin.fetchOffsets({ groupId: outboxGroupOf(topic) })
  const partitions = topics.find((one) => one.topic === topic)?.partitions ?? []
  for (const commit of partitions) fieldsOf(commit, topic)
  return new Map(partitions.map(({ partition, ...committed }) => [partition, committed]))
}

/**
 * The dead-letter topics that commits name. Those of 0.8.0 and of a snapshot name none.
 * @param {Map<number, CommittedOffset>} commits
 * @param {string} topic
 */
export function letterTopicsOf(commits, topic) {
  const fields = [...commits.values()].map((commit) => fieldsOf(commit, topic))
  return new Set(fields.flatMap(({ letters }) => (typeof letters === 'string' ? [letters] : [])))
}

/**
 * Parses a commit. Returns null if it is for another topic of this name. If the metadata is damaged, no record from the
 * committed offset on counts as accepted.
 * @param {CommittedOffset} committed
 * @param {{ topic: string, topicId: string }} current the topic as it exists now
 * @returns {Progress | null}
 */
export function progressOf(committed, { topic, topicId }) {
  const base = Number(committed.offset)
  if (base < 0) return noProgress()
  const { upTo, tries, hold, lostTo, ...fields } = fieldsOf(committed, topic)
  if ((fields.topicId ?? topicId) !== topicId) return null

  const entries = tries && typeof tries === 'object' ? Object.entries(tries) : null
  if (!isCount(upTo) || !entries?.every(([at, count]) => /^\d+$/.test(at) && Number(at) < upTo && isCount(count)))
    return { ...noProgress(), upTo: base }

  const { until, ms } = Object(hold)
  return {
    upTo: base + upTo,
    tries: new Map(entries.map(([at, count]) => [base + Number(at), count])),
    hold: isCount(until) && isCount(ms) ? { until, ms } : null,
    ...(isCount(lostTo) && { lostTo }),
  }
}

/**
 * @param {Progress} progress
 * @param {string} topicId
 * @param {string} [letters]
 * @returns {CommittedOffset}
 */
export function commitOf({ upTo, tries, hold, lostTo }, topicId, letters) {
  const base = tries.keys().next().value ?? upTo
  const relative = Object.fromEntries([...tries].map(([offset, count]) => [offset - base, count]))
  const fields = {
    version: VERSION,
    topicId,
    upTo: upTo - base,
    tries: relative,
    hold: hold ?? undefined,
    lostTo,
    letters,
  }
  return { offset: String(base), metadata: JSON.stringify(fields) }
}
