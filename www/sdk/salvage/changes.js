// Turns what is left of the journal of tables' changes into the file that a snapshot has for it.
import { CHANGES_TOPIC, TABLE_COMMIT_VERSION, outboxGroupOf, parseCommitMetadata } from '../base/index.js'
import { changesFile, recordsIn, stateOf } from '../files/index.js'

/** @param {string} metadata */
const isOfTable = (metadata) => parseCommitMetadata(metadata, Infinity, '').version === TABLE_COMMIT_VERSION

/**
 * Returns the file, if any, and removes the journal's topic from the contents.
 * @param {Uint8Array[]} logs the journal's files
 * @param {Pick<import('../files/manifest.js').Manifest, 'topics' | 'groups' | 'positions'>} contents
 */
export function salvagedChanges(logs, contents) {
  const journal = contents.topics.find(({ topic }) => topic === CHANGES_TOPIC)
  if (!journal) return undefined
  contents.topics = contents.topics.filter((entry) => entry !== journal)
  contents.positions = contents.positions.filter(({ topic }) => topic !== CHANGES_TOPIC)
  for (const { offsets, metadata } of contents.groups)
    for (const byTopic of [offsets, metadata]) delete byTopic[CHANGES_TOPIC]

  // The topics' ids are not known here. But an outbox commits right after it binds, and commits end with their topic.
  const bound = contents.groups.flatMap(({ group, metadata }) =>
    Object.keys(metadata).filter(
      (topic) => group === outboxGroupOf(topic) && Object.values(metadata[topic]).some(isOfTable),
    ),
  )
  // The events after a hole may rest on those in it. The topics' tails still have their changes.
  const records = recordsIn(logs, journal.partitions[0].start)
  const hole = records.findIndex(({ offset }, at) => Number(offset) !== Number(records[0].offset) + at)
  return changesFile(stateOf(hole < 0 ? records : records.slice(0, hole)), bound)
}
