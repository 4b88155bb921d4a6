// How far the queues with `x-kafka-topic` have taken their topics. A restored topic has another id, and maybe other
// offsets, so `restore` writes these records of the journal again. Their format is in src/queues/store/record.rs.
import { breaks } from '../base/index.js'
import { decodeBatches } from '../kafka/index.js'
import { batchesOf } from './segments.js'

const [KIND, VERSION] = [8, 2]
const [KEY_BYTES, VALUE_BYTES] = [13, 25]
const ID_AT = 9

/** `queue`: its id in the journal. @typedef {{ queue: number, topic: string, partition: number, offset: number }} Position */

const viewOf = (/** @type {Uint8Array} */ bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
const hexOf = (/** @type {Uint8Array} */ bytes) =>
  Array.from(bytes, (one) => one.toString(16).padStart(2, '0')).join('')

/**
 * The latest positions of a journal. Those in a topic that was deleted are left out.
 * @param {Record<string, Uint8Array>} files of the journal @param {Map<string, string>} ids of the topics, by name
 * @param {AbortSignal} [signal]
 */
export async function positionsOf(files, ids, signal) {
  const topics = new Map([...ids].map(([topic, id]) => [id.replaceAll('-', ''), topic]))
  const logs = Object.keys(files).filter((path) => path.endsWith('.log'))
  /** By key. @type {Map<string, Position>} */
  const positions = new Map()
  const pause = breaks(signal)
  for (const path of logs.sort())
    for (const { from, to } of batchesOf(files[path])) {
      await pause()
      for (const { key, value } of decodeBatches(files[path].subarray(from, to))[0].messages) {
        if (key?.[0] !== KIND || key.length !== KEY_BYTES) continue
        positions.delete(hexOf(key))
        const topic = value?.[0] === VERSION && topics.get(hexOf(value.subarray(ID_AT)))
        if (!topic) continue
        const [queue, offset] = [key, value].map((bytes) => Number(viewOf(bytes).getBigInt64(1)))
        positions.set(hexOf(key), { queue, topic, partition: viewOf(key).getInt32(9), offset })
      }
    }
  return [...positions.values()]
}

/** The journal's record for a position. @param {Position} position @param {string} id of its topic */
export function recordOf({ queue, partition, offset }, id) {
  const [key, value] = [new Uint8Array(KEY_BYTES), new Uint8Array(VALUE_BYTES)]
  key[0] = KIND
  viewOf(key).setBigInt64(1, BigInt(queue))
  viewOf(key).setInt32(9, partition)
  value[0] = VERSION
  viewOf(value).setBigInt64(1, BigInt(offset))
  id.match(/\w\w/g)?.forEach((digits, at) => (value[ID_AT + at] = parseInt(digits, 16)))
  return { partition: 0, key, value }
}
