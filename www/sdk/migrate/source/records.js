// Inspects the records of a source's topic: their timestamps, keys and sizes, which the configs of the copy must allow,
// and the holes that damage has left.
import { fillerProducer } from '../../tabmq.js'
import { decodeBatches } from '../../kafka/index.js'

/** @typedef {ReturnType<typeof decodeBatches>[number]} Batch */

/** Reads the records of one topic of the source, between the offsets that it is given. */
export class SourceRecords {
  #options
  /** @type {Promise<number> | undefined} */
  #oldest

  /**
   * @param {{ admin: import('../admins.js').Admin, reader: import('../../kafka/batches.js').BatchReader, topic: string,
   *   offsets: { partition: number, low: string, high: string }[], signal: AbortSignal }} options
   */
  constructor(options) {
    this.#options = options
  }

  get #nonEmptyPartitions() {
    return this.#options.offsets.filter(({ low, high }) => low !== high)
  }

  /** The oldest timestamp in the partitions' first batches, because Kafka can't look up the oldest of all. */
  oldest() {
    return (this.#oldest ??= this.#findOldest())
  }

  async #findOldest() {
    let oldest = Infinity
    for (const { partition, low, high } of this.#nonEmptyPartitions)
      for await (const { control, messages } of this.#batches(partition, Number(low), Number(high), 1)) {
        if (control) continue
        for (const { timestamp } of messages) if (Number(timestamp) >= 0) oldest = Math.min(oldest, Number(timestamp))
        break
      }
    return oldest
  }

  /**
   * Finds the filler batches that stand for destroyed records. It reads the whole topic.
   * @returns {Promise<import('../step.js').Hole[]>}
   */
  async holes() {
    const holes = []
    for (const { partition, low, high } of this.#nonEmptyPartitions)
      for await (const { control, producerId } of this.#batches(partition, Number(low), Number(high)))
        if (control && producerId === fillerProducer()) holes.push({ topic: this.#options.topic, partition })
    return holes
  }

  /**
   * True if a record has a later timestamp than this one.
   * @param {number} time
   */
  async hasAfter(time) {
    const { admin, topic } = this.#options
    if (this.#nonEmptyPartitions.length === 0) return false
    const ends = new Map(this.#nonEmptyPartitions.map(({ partition, high }) => [partition, Number(high)]))
    const found = await admin.fetchTopicOffsetsByTimestamp(topic, time + 1)
    return found.some(({ partition, offset }) => Number(offset) < (ends.get(partition) ?? 0))
  }

  /**
   * True if a record has no key. It reads until it finds one, or to the end of the topic.
   * @param {(partition: number) => number} firstOf the offset to begin at
   */
  hasKeyless(firstOf) {
    return this.#some(
      ({ messages }) => messages.some((/** @type {{ key: unknown }} */ { key }) => key === null),
      firstOf,
    )
  }

  /**
   * True if a record exceeds the limit even in a batch of its own. Reads the whole topic.
   * @param {number} bytes
   */
  hasLarger(bytes) {
    const isLarge = (/** @type {import('../../index.js').KafkaMessage} */ { key, value }) =>
      (key?.length ?? 0) + (value?.length ?? 0) > bytes
    return this.#some(
      (batch) =>
        batch.size > bytes &&
        (batch.messages.length === 1 || (batch.compression === 'none' && batch.messages.some(isLarge))),
    )
  }

  /**
   * @param {(batch: Batch) => boolean} isWanted
   * @param {(partition: number) => number} [firstOf]
   */
  async #some(isWanted, firstOf = () => 0) {
    for (const { partition, low, high } of this.#nonEmptyPartitions)
      for await (const batch of this.#batches(partition, Math.max(Number(low), firstOf(partition)), Number(high)))
        if (!batch.control && isWanted(batch)) return true
    return false
  }

  /**
   * @param {number} partition
   * @param {number} from
   * @param {number} end
   * @param {number} [firstBytes] limits the first fetch
   */
  async *#batches(partition, from, end, firstBytes) {
    const { reader, topic, signal } = this.#options
    for (let offset = from; offset < end;) {
      const maxBytes = offset === from ? firstBytes : undefined
      const { bytes } = await reader.fetch({ topic, partition, offset, maxBytes, signal }).catch((error) => {
        // Retention may have moved the start of a running source's log.
        if (error.type !== 'OFFSET_OUT_OF_RANGE') throw error
        return reader.fetch({ topic, partition, signal })
      })
      const batches = decodeBatches(bytes)
      yield* batches
      offset = Math.max(offset + 1, (batches.at(-1)?.lastOffset ?? Infinity) + 1)
    }
  }
}
