// Reads committed records as batches for the target, and appends them. src/kafka/files/copy/packing.rs builds the
// batches.
import { CompressionTypes, INT_MAX } from '../../base/index.js'
import { asking } from '../../platform/index.js'
import { decodeBatches } from '../../kafka/index.js'

/** A read or a write fails after this time without progress, in ms. */
export const STALL_TIMEOUT_MS = 120_000
const NOTHING_LEFT_OUT = new Float64Array()
/** For records that are only counted: nothing is split or compressed again. */
const UNLIMITED = { batchBytesMax: INT_MAX, codec: CompressionTypes.None }
/** The errors for records that a topic's configs forbid. */
const REFUSALS = ['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE', 'INVALID_RECORD', 'INVALID_TIMESTAMP']

/**
 * @typedef {import('../../tabmq.js').CopierHost} Client
 * @typedef {object} TopicPartition
 * @property {string} topic
 * @property {number} partition
 *
 * @typedef {{ source: number, target: number }} Position offsets that correspond in a partition and its copy
 * @typedef {{ batchBytesMax: number, codec?: number }} BatchOptions what the target's topic accepts
 * @typedef {Object} Chunk about 1 MB of batches
 * @property {Uint8Array} bytes
 * @property {number} records
 * @property {Position[]} ends for each batch, the offsets after its last record
 * @property {number} from the source offset at which it begins
 * @property {number} next the source offset at which to read on
 */

/**
 * Reads the next records below `end`, which is at most the last stable offset. The chunk is empty only if there are
 * none. Records that the source has deleted meanwhile are skipped.
 * @param {Client} source
 * @param {TopicPartition} place
 * @param {Position} start
 * @param {number} end
 * @param {BatchOptions} packing
 * @returns {Promise<Chunk>}
 */
export async function readChunk(source, place, start, end, packing) {
  let chunk = { bytes: new Uint8Array(), ends: /** @type {Position[]} */ ([]), from: start.source, next: start.source }
  while (chunk.ends.length === 0 && chunk.next < end)
    chunk = await asking(() => source.readChunk({ ...place, ...packing, start: { ...start, source: chunk.next }, end }))
  return { ...chunk, records: (chunk.ends.at(-1) ?? start).target - start.target }
}

/**
 * Resolves with true if the records got the target offsets for which they were read.
 * @param {Client} target
 * @param {TopicPartition} place
 * @param {Chunk} chunk
 * @returns {Promise<boolean>}
 */
export function appendChunk(target, { topic, partition }, { bytes, from, next }) {
  return asking(() => target.append(topic, partition, bytes, NOTHING_LEFT_OUT)).catch((error) => {
    if (REFUSALS.includes(error.type))
      error.message =
        `The target refuses a record of partition ${partition} of topic '${topic}', ` +
        `from offsets ${from} to ${next - 1} of the source: ${error.message}`
    // Only Kafka's errors are changed. Any other may be a signal's reason, which all partitions share.
    else if (error.type || error.retriable)
      error.message = `Writing to partition ${partition} of topic '${topic}' on the target failed: ${error.message}`
    throw error
  })
}

/**
 * True if there are committed records in a range.
 * @param {Client} client
 * @param {TopicPartition} place
 * @param {number} from
 * @param {number} end
 */
export async function hasRecords(client, place, from, end) {
  return (await readChunk(client, place, { source: from, target: 0 }, end, UNLIMITED)).records > 0
}

/**
 * The number of committed records in a range.
 * @param {Client} client
 * @param {TopicPartition} place
 * @param {number} from
 * @param {number} end
 */
export async function countRecords(client, place, from, end) {
  let count = 0
  for (let source = from; source < end;) {
    const { records, next } = await readChunk(client, place, { source, target: 0 }, end, UNLIMITED)
    count += records
    source = next
  }
  return count
}

/**
 * The committed records in a range, a batch at a time, and without their offsets.
 * @param {Client} client
 * @param {TopicPartition} place
 * @param {number} from
 * @param {number} end
 * @returns {AsyncGenerator<Omit<import('../../index.js').KafkaMessage, 'offset'>[]>}
 */
export async function* recordsOf(client, place, from, end) {
  for (let source = from; source < end;) {
    const { bytes, next } = await readChunk(client, place, { source, target: 0 }, end, UNLIMITED)
    for (const { messages } of decodeBatches(bytes)) yield messages
    source = next
  }
}
