// Reads one topic into rows. A topic that is deleted and created again, or gets more partitions, needs another reader.
import { breakIfDue, messageOf } from '../../base/index.js'
import { closingForMany, sleep } from '../../platform/index.js'
import { Consumer } from '../consumer/index.js'
import { partitionOfKey } from '../producer/index.js'
import { rowDecoder, rowKeyOf } from './encoding.js'

/** @import { KafkaMessage } from '../../index.js' */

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
 * @typedef {Object} ReaderParts
 * @property {import('../kafka.js').Shared} shared
 * @property {string} topic
 * @property {import('../consumer/decoding.js').Decode} decode
 * @property {import('../common/logger.js').Logger} log
 * @property {(key: string) => void} onChange called only after the load
 * @property {() => void} onGrowth called when the reader has ended because the topic has more partitions
 * @property {(error: Error) => void} onCrash
 */

/** The rows of one topic id, and the consumer that keeps them up to date. */
export class Reader {
  #parts
  #consumer
  #partitionCount = 0

  /**
   * The partition that each key's row comes from, the key's highest timestamp there, and all partitions that have the
   * key. It includes deleted keys, and stays empty with one partition.
   * @type {Map<string, { partition: number, timestamp: number, partitions: number[] }>}
   */
  #sources = new Map()

  /**
   * Aborted when the consumer has finished its batches, and asks for more.
   * @type {AbortController | undefined}
   */
  #nextPoll

  /** @type {Map<string, unknown>} */
  rows = new Map()

  /**
   * The offset after the last record that was read, by partition. Each batch replaces the array.
   * @type {number[]}
   */
  nextOffsets = []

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
    const consumer = new Consumer(shared, { topic, from: 'earliest', allowAutoTopicCreation: false, signal })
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

  /** @param {End[]} ends of all partitions */
  async load(ends) {
    this.#partitionCount = ends.length
    await this.#consumer.run({ eachBatch: ({ batch }) => this.#read(batch.partition, batch.messages) })
    await this.reach(ends)
  }

  /** @param {number} partition */
  position(partition) {
    return Consumer.position(this.#consumer, this.#parts.topic, partition)
  }

  /**
   * Resolves when the rows have all records before these ends, or the wait is aborted. Rejects if the reader ends.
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

  /**
   * The timestamp that a new record needs to replace a row from another partition, if the clock's time would not do.
   * @param {string} key
   */
  timestampFor(key) {
    const source = this.#sources.get(key)
    const isAhead = source && source.timestamp >= Date.now()
    return isAhead && this.formerPartitions(key).includes(source.partition) ? source.timestamp + 1 : undefined
  }

  /**
   * The partitions that have records of a key, but get no new ones.
   * @param {string} key
   */
  formerPartitions(key) {
    const partitions = this.#sources.get(key)?.partitions ?? []
    return partitions.filter((partition) => partition !== partitionOfKey(key, this.#partitionCount))
  }

  stop() {
    return this.#consumer.stop()
  }

  /** @param {number} partition */
  #checkPartition(partition) {
    if (partition < this.#partitionCount || this.hasEnded) return
    this.ending.abort()
    this.#parts.onGrowth()
  }

  /**
   * @param {number} partition
   * @param {KafkaMessage[]} messages
   */
  async #read(partition, messages) {
    this.#checkPartition(partition)
    const mayBeSlow = typeof this.#parts.decode === 'function'
    const decode = rowDecoder(this.#parts.decode)
    for (const message of messages) {
      const pause = mayBeSlow && breakIfDue()
      if (pause) await pause
      if (this.hasEnded) return
      this.#apply(partition, message, decode)
    }

    this.nextOffsets = [...this.nextOffsets]
    this.nextOffsets[partition] = Number(messages[messages.length - 1].offset) + 1
  }

  /**
   * @param {number} partition
   * @param {KafkaMessage} message
   * @param {ReturnType<typeof rowDecoder>} decode
   */
  #apply(partition, message, decode) {
    if (message.key === null) return
    const { topic, log, onChange } = this.#parts
    let value
    try {
      value = message.value && decode(message.value, message)
    } catch (error) {
      const { offset } = message
      const problem = `Can't decode the record at offset ${offset} of ${topic}-${partition}: ${messageOf(error)}`
      return log.warn(`A record was skipped: ${problem}`, { topic, partition, offset, error })
    }

    const key = rowKeyOf(message.key)
    if (this.#partitionCount > 1 && !this.#claim(key, partition, Number(message.timestamp))) return
    if (value !== null) this.rows.set(key, value)
    else if (!this.rows.delete(key)) return
    if (this.isLoaded) onChange(key)
  }

  /**
   * Makes a partition the source of a key's row, unless another one has a newer record. A key is in several partitions
   * after its topic has grown. The highest timestamp wins, and then the higher partition, in whichever order the
   * partitions are read. Within a partition, the last record wins.
   * @param {string} key
   * @param {number} partition
   * @param {number} timestamp
   */
  #claim(key, partition, timestamp) {
    const source = this.#sources.get(key) ?? { partition, timestamp, partitions: [partition] }
    this.#sources.set(key, source)
    if (!source.partitions.includes(partition)) source.partitions.push(partition)

    if ((timestamp - source.timestamp || partition - source.partition) > 0)
      Object.assign(source, { partition, timestamp })
    return source.partition === partition
  }
}
