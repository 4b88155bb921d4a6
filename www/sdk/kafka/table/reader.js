// Reads one topic from its start. A topic that is deleted and created again, or gets more partitions, needs another
// reader.
import { closingForMany, sleep } from '../../platform/index.js'
import { fetchedRecords } from '../common/index.js'
import { Consumer } from '../consumer/index.js'

/** @import { FetchedRecord } from '../common/fetched.js' */

/**
 * The longest pause between two polls of the consumer's positions, in ms. Polling is needed because no event reports
 * that the consumer has passed a transaction marker.
 */
const POLL_MS = 5

/**
 * The offset after a partition's last record.
 * @typedef {{ partition: number, offset: string | number }} End
 */

/**
 * What takes a reader's records.
 * @typedef {{ read: (partition: number, records: FetchedRecord[]) => void | Promise<void> }} Sink
 */

/**
 * @typedef {Object} ReaderParts
 * @property {import('../kafka.js').Shared} shared
 * @property {string} topic
 * @property {() => void} onGrowth called when the reader has ended because the topic has more partitions
 * @property {(error: Error) => void} onCrash
 */

/** The consumer of one topic id. */
export class Reader {
  #parts
  #consumer
  partitionCount = 0

  /**
   * Aborted when the consumer has finished its batches, and asks for more.
   * @type {AbortController | undefined}
   */
  #nextPoll

  /**
   * An offset below which the sink has all records, by partition. Each batch replaces the array.
   * @type {number[]}
   */
  nextOffsets = []

  /**
   * The offset of the first record that the sink has got, by partition.
   * @type {Map<number, number>}
   */
  firstOffsets = new Map()

  isLoaded = false
  ending = closingForMany()

  /**
   * @param {string | null} topicId null while there is no topic
   * @param {ReaderParts} parts
   */
  constructor(topicId, parts) {
    this.topicId = topicId
    this.#parts = parts
    const { shared, topic, onCrash } = parts
    const { signal } = this.ending
    const consumer = new Consumer(
      { ...shared, unpack: fetchedRecords },
      { topic, from: 'earliest', allowAutoTopicCreation: false, signal },
    )
    this.#consumer = consumer

    consumer.on(consumer.events.FETCH_START, () => {
      this.#nextPoll?.abort()
      this.#nextPoll = undefined
    })
    consumer.on(consumer.events.CRASH, ({ payload: { error, restart } }) => {
      // The load would wait for ever for a partition that can't be read.
      if (!restart || (!this.isLoaded && error.retriable === false)) onCrash(error)
    })
  }

  get hasEnded() {
    return this.ending.signal.aborted
  }

  /**
   * The first records are fetched while the sink opens.
   * @param {Promise<End[]>} listing the ends of all partitions
   * @param {Promise<Sink>} opening
   */
  async load(listing, opening) {
    const opened = Promise.all([listing, opening])
    const ready = opened.then(
      ([ends, sink]) => {
        this.partitionCount = ends.length
        return sink
      },
      () => undefined,
    )
    const running = this.#consumer.run({
      eachBatch: async ({ batch: { partition, messages } }) => {
        const sink = await ready
        if (!sink) return
        this.#checkPartition(partition)
        if (this.hasEnded) return
        const records = /** @type {FetchedRecord[]} */ (/** @type {unknown} */ (messages))
        if (!this.firstOffsets.has(partition)) this.firstOffsets.set(partition, records[0].offset)
        await sink.read(partition, records)
      },
    })
    const [[ends]] = await Promise.all([opened, running])
    await this.reach(ends)
    for (const { partition, offset } of ends) this.passed(partition, Number(offset))
  }

  /**
   * For the sink, before it tells anybody of a batch.
   * @param {number} partition
   * @param {number} next
   */
  passed(partition, next) {
    this.nextOffsets = [...this.nextOffsets]
    this.nextOffsets[partition] = Math.max(next, this.nextOffsets[partition] ?? 0)
  }

  /** @param {number} partition */
  position(partition) {
    return Consumer.position(this.#consumer, this.#parts.topic, partition)
  }

  /**
   * Resolves when the sink has all records before these ends, or the wait is aborted. Rejects if the reader ends.
   * @param {End[]} ends
   * @param {AbortSignal} [waiting]
   */
  async reach(ends, waiting) {
    for (const { partition, offset } of ends) {
      this.#checkPartition(partition)
      // The last offsets may belong to markers or aborted records, which no handler gets.
      while (!this.hasEnded && !waiting?.aborted && this.position(partition) < Number(offset)) {
        this.#nextPoll ??= closingForMany()
        await sleep(POLL_MS, this.#nextPoll.signal)
      }
    }
    this.ending.signal.throwIfAborted()
  }

  stop() {
    return this.#consumer.stop()
  }

  /** @param {number} partition */
  #checkPartition(partition) {
    if (partition < this.partitionCount || this.hasEnded) return
    this.ending.abort()
    this.#parts.onGrowth()
  }
}
