// The tables and the consumers without a group that run in this thread. They commit nothing, so `drained` asks them how
// far they are.

/**
 * @typedef {object} LocalReader
 * @property {string} clientId
 * @property {string} topic
 * @property {boolean} readCommitted
 * @property {(topicId: string | undefined) => boolean} follows false while it has yet to adapt to the topic with this
 *   id, or to the topic's absence
 * @property {(partition: number) => number} position the offset below which it has finished all records, or -1
 */

/** @type {WeakMap<AbortSignal, Set<LocalReader>>} */
const byCluster = new WeakMap()

/**
 * The running readers of a cluster. Each adds and deletes itself.
 * @param {AbortSignal} closed stands for the cluster
 */
export function localReaders(closed) {
  const readers = byCluster.get(closed) ?? new Set()
  byCluster.set(closed, readers)
  return readers
}
