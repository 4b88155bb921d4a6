// Logs the problems that a consumer handles by itself, and that its program would otherwise not notice: skipped or
// repeated records, and long waits.
import { partitionKey } from './batches-in-flight.js'

/** How long eachBatch may get the same records without resolving one until the log says so, in ms. */
const UNRESOLVED_QUIET_MS = 10_000

/**
 * A `ConsumerNotice` of the Rust consumer. It has only the fields that its kind needs.
 * @typedef {Object} Notice
 * @property {keyof typeof MESSAGES} kind
 * @property {string} topic
 * @property {number} partition
 * @property {string} offset
 * @property {string} to
 * @property {string} error
 */

/** @satisfies {Record<string, (notice: Notice, options: import('./consumer.js').ConsumerOptions) => string>} */
const MESSAGES = {
  offsetReset: (notice) => {
    const count = Number(notice.to) - Number(notice.offset)
    const words = `Offset ${notice.offset} of ${partitionKey(notice)} is out of range, so the consumer goes on at offset ${notice.to}`
    if (count > 0) return `${words} and skips ${count} that the log no longer has. Retention may have deleted them`
    return `${words}. The log ends before that position. If it was truncated, records may be repeated or missed`
  },
  overdue: (notice, { maxPollInterval, rebalanceTimeout }) =>
    `The handler of ${partitionKey(notice)} has taken longer than maxPollInterval (${maxPollInterval ?? rebalanceTimeout} ms), so the consumer has lost the partition, and its unfinished records are delivered again. Raise maxPollInterval if the handler needs that long`,
  removed: ({ error }, { groupId }) =>
    `Group '${groupId}' has removed this consumer (${error}), so records that it has not committed are delivered again. Its session ends if it can't reach the coordinator, or if its thread is blocked`,
  noCoordinator: (_, { groupId }) =>
    `The consumer waits for the coordinator of group '${groupId}'. A broker may be down`,
  noAssignment: (_, { groupId }) =>
    `The consumer waits for group '${groupId}' to rebalance. Another member may still be working, or may be gone without leaving`,
  pendingOffsets: (_, { groupId }) =>
    `The consumer waits for an open transaction that has sent offsets for group '${groupId}'. It ends at its transactionTimeout, or when a producer with the same transactionalId begins the next one`,
  noTopic: ({ topic }) => `The consumer waits for topic '${topic}', which does not exist`,
  noLeader: (notice) => `The consumer waits for a leader of ${partitionKey(notice)}. A broker may be down`,
  fetchFails: (notice) => `The consumer can't read ${partitionKey(notice)} (${notice.error}), and keeps trying`,
  commitFails: ({ error }, { groupId }) =>
    `The consumer can't commit the offsets of group '${groupId}' (${error}), and keeps trying`,
  openTransaction: (notice) =>
    `The consumer waits at offset ${notice.offset} of ${partitionKey(notice)} for an open transaction to commit or abort`,
}

/** The warnings of one run. */
export class Warnings {
  #parts
  #host

  /**
   * The partitions whose eachBatch resolves nothing, each with the offset that it is stuck at and the time to say so.
   * @type {Map<string, { offset: number, warnAt: number }>}
   */
  #unresolved = new Map()

  /**
   * @param {import('./run.js').RunParts} parts
   * @param {import('../../tabmq.js').ConsumerHost} host
   */
  constructor(parts, host) {
    this.#parts = parts
    this.#host = host
  }

  /** Logs what the Rust consumer has noticed. */
  flush() {
    const { consumer, log } = this.#parts
    /** @type {Notice[]} */
    const notices = this.#host.takeNotices()

    for (const notice of notices) {
      const { kind, ...details } = notice
      log.warn(MESSAGES[kind](notice, consumer), { groupId: consumer.groupId, ...details })
    }
  }

  /**
   * Notes that eachBatch has ended without resolving a record, and gets the same ones again.
   * @param {import('./in-flight-batch.js').InHand} batch
   */
  resolvedNothing({ topic, partition, next: offset }) {
    const place = partitionKey({ topic, partition })
    const now = performance.now()
    const stuck = this.#unresolved.get(place)

    if (stuck?.offset !== offset) {
      this.#unresolved.set(place, { offset, warnAt: now + UNRESOLVED_QUIET_MS })
    } else if (stuck.warnAt <= now) {
      stuck.warnAt = Infinity
      this.#parts.log.warn(
        `eachBatch gets offset ${offset} of ${place} again and again. Without eachBatchAutoResolve, it has to call resolveOffset before it returns`,
        { topic, partition, offset: String(offset) },
      )
    }
  }
}
