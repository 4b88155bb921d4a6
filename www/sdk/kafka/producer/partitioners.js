// Partitioners, which choose the partition of a record.
import { partitionOfKey as hashed } from '../../tabmq.js'
import { INT_MAX, KafkaJSNonRetriableError, TabmqOptionError, asBytes, wholeOf } from '../../base/index.js'
import { needsModule } from '../../platform/index.js'
import { LegacyPartitioner } from './legacy-partitioner.js'

const unused = () => {
  throw new KafkaJSNonRetriableError('This partitioner runs inside the producer.')
}
const byKey = () => unused
const inTurn = () => unused

/**
 * All except LegacyPartitioner only name a partitioner of the Rust producer. JavaCompatiblePartitioner is kafkajs's
 * older name for the default.
 */
export const Partitioners = Object.freeze({
  DefaultPartitioner: byKey,
  JavaCompatiblePartitioner: byKey,
  LegacyPartitioner,
  RoundRobinPartitioner: inTurn,
})

/** @param {any} createPartitioner */
export const isMarker = (createPartitioner) => createPartitioner === byKey || createPartitioner === inTurn

const utf8 = new TextEncoder()

/**
 * The partition that a producer's default partitioner chooses for a key (murmur2, like Java's client). A cluster must
 * have been opened before, because its wasm module calculates the hash.
 * @param {string | Uint8Array} key @param {number} partitions the topic's number of partitions
 */
export function partitionOfKey(key, partitions) {
  wholeOf(partitions, 'partitions', 1, INT_MAX)
  const bytes = typeof key === 'string' ? utf8.encode(key) : asBytes(key)
  if (!bytes) throw new TabmqOptionError('key', 'must be a text or bytes')
  needsModule('partitionOfKey')
  return hashed(bytes, partitions)
}
