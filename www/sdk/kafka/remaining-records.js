// Finds out whether a consumer will get anything below an offset. The last offsets of a partition may belong to the
// markers of transactions, to records of aborted ones, or to records that compaction has removed.
import { decodeBatches } from './batches.js'

/**
 * True if there are records from `next` on that begin below `end`, or that a transaction may still commit.
 * @param {import('./batches.js').BatchReader} reader @param {string} topic @param {number} partition @param {number} next
 * @param {number} end at most the high watermark
 */
export async function hasRecords(reader, topic, partition, next, end) {
  /** Producers with records in a transaction that has not ended yet. @type {Set<number>} */ const open = new Set()
  const { logStart } = await reader.fetch({ topic, partition, maxBytes: 1 })
  for (let at = Math.max(next, logStart); at < end || open.size > 0;) {
    const { bytes } = await reader.fetch({ topic, partition, offset: at })
    const batches = decodeBatches(bytes).filter(({ lastOffset }) => lastOffset >= at)
    if (batches.length === 0) return open.size > 0
    for (const { control, transactional, producerId, messages, lastOffset } of batches) {
      at = lastOffset + 1
      const isRead = messages.some((/** @type {{ offset: string }} */ { offset }) => Number(offset) >= next)
      if (control && transactional) {
        // The key is two numbers of 2 bytes: the version, and 1 for a commit.
        const isCommit = messages[0]?.key?.[3] === 1
        if (open.delete(producerId) && isCommit) return true
      } else if (isRead && transactional) open.add(producerId)
      else if (isRead && !control) return true
    }
  }
  return false
}
