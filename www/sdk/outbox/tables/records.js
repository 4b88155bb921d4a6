// Converts between the changes of the journal and the records that producers write and `send` gets.
import { CHANGE_HEADER, packed, recordOf, unpacked } from '../../kafka/index.js'
import { copyOf } from '../records.js'

/** @import { KafkaMessage, UpstreamRecord } from '../../index.js' */
/** @import { Packed } from '../../kafka/table/encoding.js' */
/** @import { Written } from '../../kafka/table/table-changes.js' */

/**
 * A record of the topic as a change.
 * @param {string} id
 * @param {{ key: string | null, value: Packed, timestamp: string | number, offset: string | number,
 *   headers: KafkaMessage['headers'] | undefined }} record
 * @returns {Written}
 */
export function takenOf(id, { key, value, timestamp, offset, headers = {} }) {
  /** @type {Written['headers']} */
  const own = Object.entries(headers)
    .filter(([name]) => name !== CHANGE_HEADER)
    .map(([name, given]) => [name, Array.isArray(given) ? given.map(packed) : packed(given)])
  const place = { timestamp: Number(timestamp), offset: Number(offset) }
  return { id, key, value, ...place, headers: own.length > 0 ? own : undefined, tries: 0 }
}

/** @param {Packed} value */
const bytesOf = (value) => (value === null ? null : unpacked(value))

/**
 * @param {import('./tables.js').Item} item
 * @param {Packed} base
 * @returns {UpstreamRecord}
 */
export function upstreamRecordOf(
  { table, change: { id, key, value, timestamp, offset = -1, headers = [], tries } },
  base,
) {
  const own = headers.map(([name, given]) => [name, Array.isArray(given) ? given.map(bytesOf) : bytesOf(given)])
  const record = { ...recordOf(key, value), timestamp: `${timestamp}`, offset: `${offset}` }
  return {
    ...copyOf({ ...record, headers: Object.fromEntries(own) }),
    id,
    topic: table.binding.topic,
    tries,
    base: copyOf(recordOf(null, base)).value,
  }
}
