// What a topic's records demand of the configs of its copy, and where some are lost.
import { fillerProducer } from '../../tabmq.js'
import { decodeBatches } from '../../kafka/index.js'

/** @typedef {ReturnType<typeof decodeBatches>[number]} Batch */

export class SourceRecords {
  #parts
  /** @type {Promise<number> | undefined} */
  #oldest

  /**
   * @param {{ admin: import('../admins.js').Admin, reader: import('../../kafka/batches.js').BatchReader, topic: string,
   *   offsets: { partition: number, low: string, high: string }[], signal: AbortSignal }} parts
   */
  constructor(parts) {
    this.#parts = parts
  }

  get #filled() {
    return this.#parts.offsets.filter(({ low, high }) => low !== high)
  }

  /** The oldest timestamp in the partitions' first batches, because Kafka can't look up the oldest of all. */
  oldest() {
    return (this.#oldest ??= this.#findOldest())
  }

  async #findOldest() {
    let oldest = Infinity
    for (const { partition, low, high } of this.#filled)
      for await (const { control, messages } of this.#batches(partition, Number(low), Number(high), 1)) {
        if (control) continue
        for (const { timestamp } of messages) if (Number(timestamp) >= 0) oldest = Math.min(oldest, Number(timestamp))
        break
      }
    return oldest
  }

  /**
   * Reads the whole topic.
   * @returns {Promise<import('../step.js').Hole[]>}
   */
  async holes() {
    const holes = []
    for (const { partition, low, high } of this.#filled)
      for await (const { control, producerId } of this.#batches(partition, Number(low), Number(high)))
        if (control && producerId === fillerProducer()) holes.push({ topic: this.#parts.topic, partition })
    return holes
  }

  /** @param {number} time */
  async hasAfter(time) {
    const { admin, topic } = this.#parts
    if (this.#filled.length === 0) return false
    const ends = new Map(this.#filled.map(({ partition, high }) => [partition, Number(high)]))
    const found = await admin.fetchTopicOffsetsByTimestamp(topic, time + 1)
    return found.some(({ partition, offset }) => Number(offset) < (ends.get(partition) ?? 0))
  }

  /**
   * Reads the rest of the topic, unless it finds one.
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
    for (const { partition, low, high } of this.#filled)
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
    const { reader, topic, signal } = this.#parts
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
