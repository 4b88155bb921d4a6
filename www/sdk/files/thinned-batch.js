// Removes records from a stored batch as Kafka's cleaner does: the others keep their offsets and timestamps.
import { inspectBatch } from '../kafka/index.js'
import { joined } from './topic-files.js'

/** Positions in a batch's header. */
const LENGTH_AT = 8
const EPOCH_AT = 12
const CRC_AT = 17
const ATTRIBUTES_AT = 21
const COUNT_AT = 57
const RECORDS_AT = 61
const CODEC_BITS = 7

/**
 * The batch with only some of its records, uncompressed.
 * @param {Uint8Array} batch
 * @param {boolean[]} isKept for each record
 */
export function thinned(batch, isKept) {
  /** @type {{ body: Uint8Array, fieldEnds: Uint32Array[] }} */
  const { body, fieldEnds } = inspectBatch(batch)
  const ends = fieldEnds.map((fields) => fields[fields.length - 1])
  const records = ends.flatMap((end, at) => (isKept[at] ? [body.subarray(ends[at - 1] ?? 0, end)] : []))

  const bytes = joined([batch.subarray(0, RECORDS_AT), ...records])
  const view = new DataView(bytes.buffer)
  view.setInt32(LENGTH_AT, bytes.length - EPOCH_AT)
  view.setInt16(ATTRIBUTES_AT, view.getInt16(ATTRIBUTES_AT) & ~CODEC_BITS)
  view.setInt32(COUNT_AT, records.length)
  view.setInt32(CRC_AT, crc32c(bytes.subarray(ATTRIBUTES_AT)))
  return bytes
}

/** @type {Int32Array | undefined} */
let remainders

/** @param {Uint8Array} bytes */
function crc32c(bytes) {
  const table = (remainders ??= Int32Array.from({ length: 256 }, (_, rest) => {
    for (let bit = 0; bit < 8; bit++) rest = (rest >>> 1) ^ (rest & 1 ? 0x82f63b78 : 0)
    return rest
  }))
  return ~bytes.reduce((crc, byte) => table[(crc ^ byte) & 255] ^ (crc >>> 8), ~0)
}
