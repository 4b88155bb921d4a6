// Reads a journal into an index of its state (src/kafka/files/journal/index.rs), while a queue server may write to it.
//
// A server writes live records again at the end of the log, and then deletes the log's beginning. Compaction removes
// records, too. What was read is a state that the journal really had if
// - no record was deleted before it was read;
// - the read has reached the end of the log, or compaction has removed nothing from it; and
// - compaction can't have removed a tombstone whose value was read, which takes `delete.retention.ms`.
import { JournalIndex } from '../../tabmq.js'
import { JOURNAL_TOPIC, KafkaJSNonRetriableError } from '../../base/index.js'
import { BatchReader } from '../../kafka/index.js'

/** How often a read begins anew before it gives up. */
const PASSES_MAX = 10
/** How long a read follows a log that keeps growing, in ms. */
const FOLLOW_MS = 60_000

/**
 * A queue, a stream, or an exchange that holds delayed messages.
 * @typedef {object} Queue
 * @property {number} id
 * @property {string} vhost
 * @property {string} name
 * @property {'queue' | 'stream' | 'exchange'} kind
 * @property {string} [topic] the topic of a stream, or the argument `x-kafka-topic`
 * @property {number} messages
 */

/**
 * How far a queue has read one partition of its topic.
 * @typedef {object} Position
 * @property {number} queue
 * @property {number} partition
 * @property {number} offset
 * @property {string} [topicId]
 */

/**
 * What the index knows about the journal as a whole.
 * @typedef {object} Status
 * @property {number} lastId
 * @property {boolean} isUnused
 * @property {boolean} isNewer
 * @property {boolean} hasHoles
 * @property {boolean} hasOnlyDefaults
 * @property {number} jobsWithFiles
 * @property {{ name: string, isValid: boolean }[]} markers
 */

/** @param {'source' | 'target'} end */
export const tooBusy = (end) =>
  new KafkaJSNonRetriableError(
    `The queue server of the ${end} changes ${JOURNAL_TOPIC} faster than it can be read. ` +
      'Stop its publishers and consumers, and run the migration again.',
  )

/** Keeps an index of one journal, which each `read` brings up to date. */
export class JournalReader {
  #batches
  #side
  #signal
  #tombstonesMs
  #index = new JournalIndex(0)

  /**
   * The time at which the last read began. The index has all records that existed then.
   * @type {number | undefined}
   */
  #readAt

  /** The log start offset when the index was begun. */
  start = 0

  /**
   * @param {import('../step.js').Kafka} kafka
   * @param {'source' | 'target'} side
   * @param {AbortSignal} signal
   * @param {number} [tombstonesMs] the topic's `delete.retention.ms`, if a missed tombstone matters
   */
  constructor(kafka, side, signal, tombstonesMs = Infinity) {
    this.#batches = new BatchReader(kafka)
    this.#side = side
    this.#signal = signal
    this.#tombstonesMs = tombstonesMs
  }

  /** The offset after what was read. */
  get end() {
    return this.#index.next()
  }

  /** @returns {Status} */
  status() {
    return this.#index.status()
  }

  /** @returns {Queue[]} */
  queues() {
    return this.#index.queues()
  }

  /** @returns {Position[]} */
  positions() {
    return this.#index.positions()
  }

  /** @returns {{ vhost: string, name: string }[]} */
  shovelsWithOffsets() {
    return this.#index.shovelsWithOffsets()
  }

  /**
   * Compares this journal with the source's. The values of positions are ignored, because the move translates them.
   * @param {JournalReader} source
   * @returns {{ missing: number, extra: Uint8Array[] }}
   */
  difference(source) {
    return this.#index.difference(source.#index)
  }

  /** Reads the journal's new records. It starts over until the index holds a state that the journal really had. */
  async read() {
    /** @type {string | undefined} */
    let lastSlowPass
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      const began = Date.now()
      const since = this.#readAt
      const gaps = this.#index.gaps()
      const isWhole = await this.#follow()

      const isCompacted = this.#index.gaps() > (since === undefined ? 0 : gaps)
      // Brokers remove tombstones by the wall clock, which may also have been set back.
      const isSlow = isCompacted && Math.abs(Date.now() - (since ?? began)) >= this.#tombstonesMs
      // If two passes find the same gaps, nothing was removed in between.
      const shape = since === undefined ? `${this.start} ${this.#index.gaps()}` : undefined
      if (isWhole && (!isSlow || (shape && shape === lastSlowPass))) return void (this.#readAt = began)
      lastSlowPass = isWhole ? shape : undefined
      this.#readAt = undefined
    }
    throw tooBusy(this.#side)
  }

  /** Resolves with false if records were deleted before they were read. */
  async #follow() {
    let fetched = await this.#fetch(this.#readAt === undefined ? undefined : this.end)
    if (fetched && this.#readAt === undefined) {
      this.#index.free()
      this.#index = new JournalIndex((this.start = fetched.offset))
    }

    const firstEnd = fetched?.highWatermark ?? 0
    const gaps = this.#index.gaps()
    for (let deadline = Infinity; fetched; fetched = await this.#fetch(this.end)) {
      this.#add(fetched.bytes)
      if (this.end >= fetched.highWatermark) return true
      if (this.end < firstEnd) continue
      if (this.#index.gaps() === gaps) return true
      deadline = Math.min(deadline, performance.now() + FOLLOW_MS)
      if (performance.now() > deadline) throw tooBusy(this.#side)
    }
    return false
  }

  /**
   * Resolves with undefined if the log no longer has the offset.
   * @param {number | undefined} offset
   */
  #fetch(offset) {
    return this.#batches.fetchWithEnd({ topic: JOURNAL_TOPIC, offset, signal: this.#signal }).catch((error) => {
      if (error?.type === 'OFFSET_OUT_OF_RANGE') return undefined
      throw error?.type === 'CORRUPT_MESSAGE' ? this.#damaged(error) : error
    })
  }

  /** @param {Uint8Array} bytes */
  #add(bytes) {
    try {
      this.#index.add(bytes)
    } catch (error) {
      throw this.#damaged(error)
    }
  }

  /** @param {Error} cause */
  #damaged(cause) {
    const advice = this.#side === 'source' ? '. Save what is readable with salvage, and migrate that snapshot' : ''
    const place = `The topic ${JOURNAL_TOPIC} of the ${this.#side} is damaged from offset ${this.end} on`
    return new KafkaJSNonRetriableError(`${place} (${cause.message})${advice}`, { cause })
  }

  close() {
    this.#batches.close()
    this.#index.free()
  }
}
