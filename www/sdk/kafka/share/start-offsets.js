// Where a new share group begins. A partition's leader decides that at the group's first fetch: by default, at the end
// that the partition has then.
import { ConfigResourceTypes } from '../../base/index.js'
import { sleep } from '../../platform/index.js'
import { Admin, askAllUntil } from '../admin/index.js'

/** A partition without a leader gets no start offset, and must not keep `run` from resolving. */
const WAIT_MS = 10000
const PAUSE_MS = 20
const EARLIEST = { name: 'share.auto.offset.reset', value: 'earliest' }

/**
 * Resolves when the group has a start offset in each partition of those topics that exist, or after `WAIT_MS`. A record
 * that is sent before that may be skipped.
 * @param {import('../kafka.js').Shared} shared
 * @param {string} groupId
 * @param {string[]} names
 * @param {() => boolean} isStopping
 */
export async function startOffsetsKnown(shared, groupId, names, isStopping) {
  const signal = AbortSignal.timeout(WAIT_MS)
  const admin = new Admin(shared, { signal })
  try {
    const topics = (await admin.listTopics()).filter((topic) => names.includes(topic))
    if (topics.length === 0) return
    const wanted = (await admin.fetchTopicMetadata({ topics })).topics.flatMap(({ partitions }) => partitions)
    while (!isStopping()) {
      const known = (await admin.fetchShareOffsets({ groupId, topics })).flatMap(({ partitions }) => partitions)
      if (known.filter(({ offset }) => Number(offset) >= 0).length >= wanted.length) return
      await sleep(PAUSE_MS, signal)
    }
  } catch (error) {
    shared.log.debug(`The start offsets of group '${groupId}' are not known: ${error.message}`, { error })
  } finally {
    admin.disconnect().catch(() => {})
  }
}

/**
 * @param {import('../kafka.js').Shared} shared
 * @param {string} groupId
 */
export async function beginAtEarliest(shared, groupId) {
  const admin = new Admin(shared, {})
  const group = { type: ConfigResourceTypes.GROUP, name: groupId }
  try {
    await admin.alterConfigs({ resources: [{ ...group, configEntries: [EARLIEST] }] })
    // A leader that lacks the config would begin at the end.
    await askAllUntil(
      admin,
      (broker) => broker.describeConfigs({ resources: [{ ...group, configNames: [EARLIEST.name] }] }),
      (answers) => answers.every((answer) => answer?.resources[0].configEntries[0].configValue === EARLIEST.value),
    )
  } finally {
    admin.disconnect().catch(() => {})
  }
}
