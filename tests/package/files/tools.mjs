// What the tests of `salvage` share.
import { unzipSync } from 'fflate'
import { decodeBatches } from '../../../dist/sdk/node.js'

/**
 * The records in the topics of a snapshot.
 * @param {Uint8Array} file
 */
export function recordsIn(file) {
  return Object.entries(unzipSync(file)).flatMap(([path, bytes]) => {
    const [, topic, partition] = /([^/]+)-(\d+)\/\d+\.log$/.exec(path) ?? []
    if (!topic || topic === '__queues') return []
    const messages = decodeBatches(bytes).flatMap((batch) => batch.messages)
    return messages.map(({ offset, value }) => ({
      topic,
      partition: Number(partition),
      offset: Number(offset),
      value: value?.text(),
    }))
  })
}

export const valuesIn = (file) =>
  recordsIn(file)
    .map(({ value }) => value)
    .sort()

export function flipped(bytes, at, bit = 0) {
  const copy = Buffer.from(bytes)
  copy[at] ^= 1 << bit
  return copy
}

/** True if a report's `missing` has this record. */
export const isListed = ({ topic, partition, offset }, missing) =>
  missing.some(
    (gap) =>
      gap.topic === topic &&
      gap.partition === partition &&
      Number(gap.from) <= offset &&
      offset < Number(gap.to ?? Infinity),
  )
