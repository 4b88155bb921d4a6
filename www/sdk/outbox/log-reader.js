// Reads ranges of the outbox's topics. Unlike a consumer, it fetches nothing between calls.
import { KafkaJSError } from '../base/index.js'
import { BatchReader, decodeBatches, topicIdOf } from '../kafka/index.js'
import { copyOf } from './records.js'

/**
 * @typedef {import('../index.js').KafkaMessage} KafkaMessage
 * @typedef {{ partition: number, low: number, high: number }} Range
 * @typedef {{ topicId: string, ranges: Range[] }} Extent of a topic; a missing one has an empty id and no ranges
 */

/** What one fetch may bring, and how much of it for each record that is looked for. It brings at least one batch. */
const FETCH_BYTES = 1 << 20
const BYTES_FOR_PLACE = 4096

/** How long a fetch waits before the reader looks whether the records are still there, in ms. */
const FIRST_TRY_MS = 1000

/** A name that is too long belongs to no topic either. */
const MISSING = ['UNKNOWN_TOPIC_OR_PARTITION', 'INVALID_TOPIC_EXCEPTION']

/** Reads batches as the brokers store them, with markers and aborted records. */
export class LogReader {
  #admin
  #reader

  /**
   * @param {import('../kafka/kafka.js').Kafka} kafka
   * @param {import('../kafka/admin/admin.js').Admin} admin
   */
  constructor(kafka, admin) {
    this.#admin = admin
    this.#reader = new BatchReader(kafka)
  }

  close() {
    this.#reader.close()
  }

  /**
   * @param {string} topic
   * @returns {Promise<Extent>}
   */
  async extentOf(topic) {
    try {
      const topicId = await topicIdOf(this.#admin, topic)
      const offsets = await this.#admin.fetchTopicOffsets(topic)
      const ranges = offsets.map(({ partition, low, high }) => ({ partition, low: Number(low), high: Number(high) }))
      return { topicId, ranges }
    } catch (error) {
      if (MISSING.includes(error.type)) return { topicId: '', ranges: [] }
      throw error
    }
  }

  /**
   * A fetch from a topic that was just deleted fails only after its whole timeout, and so does one below the start that
   * a reset has set.
   * @param {{ topic: string, partition: number, offset: number, maxBytes: number | undefined }} request
   */
  #fetch(request) {
    return this.#reader.fetch({ ...request, timeout: FIRST_TRY_MS }).catch(async () => {
      const { topic, partition, offset } = request
      const [start] = await this.#admin.listOffsets({ topic, partitions: [partition], at: 'logStart' })
      if (offset >= Number(start.offset)) return this.#reader.fetch(request)
      const deleted = new KafkaJSError(`Offset ${offset} of ${topic}-${partition} was deleted`)
      throw Object.assign(deleted, { type: 'OFFSET_OUT_OF_RANGE' })
    })
  }

  /**
   * The batches of a range, without the records before it. The last ones may reach beyond it.
   * @param {string} topic
   * @param {Range} range
   * @param {number} [maxBytes] for one fetch
   */
  async *batches(topic, { partition, low, high }, maxBytes) {
    for (let next = low; next < high;) {
      const offset = next
      const { bytes } = await this.#fetch({ topic, partition, offset, maxBytes })
      for (const batch of decodeBatches(bytes)) {
        /** @type {KafkaMessage[]} */
        const messages = batch.messages
        yield { ...batch, messages: messages.filter((message) => Number(message.offset) >= offset) }
        next = batch.lastOffset + 1
      }
      if (next <= offset) return
    }
  }

  /**
   * The record at each of these places, or undefined where compaction has removed it.
   * @param {string} topic
   * @param {{ partition: number, offset: number }[]} places
   */
  async recordsAt(topic, places) {
    /** @type {Map<string, KafkaMessage | undefined>} */
    const found = new Map(places.map(({ partition, offset }) => [`${partition} ${offset}`, undefined]))
    /** @type {number[]} */
    const readTo = []
    const maxBytes = Math.min(FETCH_BYTES, places.length * BYTES_FOR_PLACE)
    for (const { partition, offset } of [...places].sort((a, b) => a.offset - b.offset)) {
      if (offset < readTo[partition]) continue
      const range = { partition, low: offset, high: offset + 1 }
      for await (const { messages, lastOffset } of this.batches(topic, range, maxBytes)) {
        for (const message of messages) {
          const place = `${partition} ${message.offset}`
          if (found.has(place)) found.set(place, copyOf(message))
        }
        readTo[partition] = lastOffset + 1
      }
    }
    return places.map(({ partition, offset }) => found.get(`${partition} ${offset}`))
  }
}
