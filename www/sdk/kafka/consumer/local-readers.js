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
 * @property {Error} [crash] the error that has ended it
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

/**
 * The hosts of this thread's handles and lent clients. A wait learns from the brokers which belong to its cluster.
 * @type {Map<AbortSignal, string>}
 */
const hosts = new Map()

/**
 * Lets the waits of other handles ask a handle's readers.
 * @param {AbortSignal} closed stands for the handle
 * @param {string} host no other handle has it
 */
export function shareReaders(closed, host) {
  if (closed.aborted || hosts.has(closed)) return
  hosts.set(closed, host)
  closed.addEventListener('abort', () => hosts.delete(closed), { once: true })
}

/** The readers that `shareReaders` has shared, with their hosts. */
export const sharedReaders = () => [...hosts].map(([closed, host]) => ({ host, readers: localReaders(closed) }))

/**
 * Lists a reader that an error has ended, until a reset deletes the records that it has left. Returns a function that
 * takes it off the list earlier.
 * @param {import('../kafka.js').Shared} shared
 * @param {LocalReader} reader
 * @param {Error & { type?: string }} crash
 */
export function listAsCrashed({ closed, watch }, reader, crash) {
  if (closed.aborted || crash.type === 'UNKNOWN_TOPIC_OR_PARTITION') return undefined

  const crashed = { ...reader, follows: () => false, crash }
  const unlist = () => {
    if (localReaders(closed).delete(crashed)) unwatch?.()
  }
  const unwatch = watch?.(({ type, topic }) => {
    if (topic === reader.topic && (type === 'topicDeleted' || type === 'topicEmptied')) unlist()
  })
  localReaders(closed).add(crashed)
  return unlist
}
