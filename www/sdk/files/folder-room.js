// The room for a restore on the disk of a data folder. It errs on the safe side: what a disk has can't be exceeded.
/** @import { GroupEntry } from './manifest.js' */
/** @import { Log } from './room.js' */

/** Of each broker: see src/kafka/storage/folder/reserve.rs. A full one needs as much again to take records. */
const RESERVE_BYTES = 2 << 20
/** Beyond this the index is written anew: see src/kafka/storage/folder/index.rs. */
const INDEX_SLACK_BYTES = 1 << 20
/** What a broker stores beside the records, in bytes, measured and rounded up. A file's last block counts whole. */
const EACH = { restore: 64 << 10, topic: 1500, partition: 100, file: 4500, batch: 24, indexEntry: 90, commit: 100 }
/** The index's share of large batches. */
const INDEX_SHARE = 1 / 1024

/**
 * The bytes that a restore needs, and those that are free after the reset.
 * @param {{ logs: Log[], topics: number, groups: GroupEntry[] }} snapshot
 * @param {{ storageBytes: number, storageFull?: boolean }[]} brokers
 * @param {{ usage: number, quota: number, deleted: number }} disk deleted: by the reset
 */
export function folderRoom({ logs, topics, groups }, brokers, { usage, quota, deleted }) {
  let metadata = EACH.restore + topics * EACH.topic + logs.length * EACH.partition
  for (const { group, offsets, metadata: texts } of groups) {
    metadata += EACH.file + JSON.stringify(texts).length
    for (const [topic, commits] of Object.entries(offsets))
      metadata += Object.keys(commits).length * (EACH.commit + group.length + topic.length)
  }
  let needed = metadata * brokers.length
  let index = 0
  for (const { bytes, batches, copies } of logs) {
    if (batches > 0) needed += copies * (EACH.file + batches * EACH.batch + bytes * (1 + INDEX_SHARE))
    index += copies * batches * EACH.indexEntry
  }
  needed += Math.min(index, brokers.length * INDEX_SLACK_BYTES)
  if (index > 0 && brokers.some(({ storageFull }) => storageFull)) needed = Math.max(needed, RESERVE_BYTES)
  // Brokers take back the reserve that they have released.
  const least = brokers.reduce((sum, { storageBytes }) => sum + storageBytes + RESERVE_BYTES, 0)
  return { needed: Math.ceil(needed), room: quota - Math.max(usage, least) + deleted }
}
