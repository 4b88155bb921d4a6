// The room for a restore on the disk of a data folder. The estimate errs on the safe side, because a disk is a hard
// limit.
/** @import { GroupEntry } from './manifest.js' */
/** @import { Log } from './room.js' */

/**
 * The space that each broker keeps in reserve: see src/kafka/storage/folder/reserve.rs. A broker whose storage is full
 * needs as much again before it accepts records.
 */
const RESERVE_BYTES = 2 << 20
/** Beyond this the index is written anew: see src/kafka/storage/folder/index.rs. */
const INDEX_SLACK_BYTES = 1 << 20
/** What a broker stores besides the records, in bytes, measured and rounded up. A file's last block counts whole. */
const OVERHEAD_BYTES = {
  restore: 64 << 10,
  topic: 1500,
  partition: 100,
  file: 4500,
  batch: 24,
  indexEntry: 90,
  commit: 100,
}
/** The index's share of large batches. */
const INDEX_SHARE = 1 / 1024

/**
 * The bytes that a restore needs, and those that are free after the reset.
 * @param {{ logs: Log[], topics: number, groups: GroupEntry[] }} snapshot
 * @param {{ storageBytes: number, storageFull?: boolean }[]} brokers
 * @param {{ usage: number, quota: number, deleted: number }} disk deleted: by the reset
 */
export function folderRoom({ logs, topics, groups }, brokers, { usage, quota, deleted }) {
  let metadata = OVERHEAD_BYTES.restore + topics * OVERHEAD_BYTES.topic + logs.length * OVERHEAD_BYTES.partition
  for (const { group, offsets, metadata: texts } of groups) {
    metadata += OVERHEAD_BYTES.file + JSON.stringify(texts).length
    for (const [topic, commits] of Object.entries(offsets))
      metadata += Object.keys(commits).length * (OVERHEAD_BYTES.commit + group.length + topic.length)
  }

  let needed = metadata * brokers.length
  let index = 0
  for (const { bytes, batches, copies } of logs) {
    if (batches > 0)
      needed += copies * (OVERHEAD_BYTES.file + batches * OVERHEAD_BYTES.batch + bytes * (1 + INDEX_SHARE))
    index += copies * batches * OVERHEAD_BYTES.indexEntry
  }
  needed += Math.min(index, brokers.length * INDEX_SLACK_BYTES)
  if (index > 0 && brokers.some(({ storageFull }) => storageFull)) needed = Math.max(needed, RESERVE_BYTES)

  // Brokers take back the reserve that they have released.
  const minUsage = brokers.reduce((sum, { storageBytes }) => sum + storageBytes + RESERVE_BYTES, 0)
  return { needed: Math.ceil(needed), room: quota - Math.max(usage, minUsage) + deleted }
}
