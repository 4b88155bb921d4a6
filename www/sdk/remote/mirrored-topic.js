// Copies one topic to another cluster, each record once, also if the copy is interrupted and begun again.
//
// Records are written in transactions. Each one also commits the offsets of the source at which the copy resumes, to a
// group on the target. So the target has a record and the offset after it, or neither. Only the newest copy of a topic
// can write, because all have the same transactional id: a new one waits until the last transaction of the one before
// has ended, and looks up the offsets after that.
//
// The group's name ends with the id of the source's topic, so a new topic of the same name does not get the offsets.
//
// Version 1 of this state is the offsets alone, as an admin can set them. Later ones have `{"version":2}` as metadata.
import { KafkaJSError, KafkaJSNonRetriableError, KafkaJSTimeout, parseCommitMetadata } from '../base/index.js'
import { asking, sleep, within } from '../platform/index.js'
import { Kafka, askAllUntil, decodeBatches, topicIdOf } from '../kafka/index.js'
import {
  STALL_TIMEOUT_MS,
  appendChunk,
  configsOf,
  hasRecords,
  offsetsOf,
  packingOf,
  partitionsOf,
  readChunk,
  retentionOf,
  warnOfOpenTransaction,
} from './copier/index.js'
import { createCopy } from './mirrored-configs.js'

const VERSION = 1
/** The most chunks, each of another partition, in one transaction. */
const CHUNKS_MAX = 16
/** After this time, the coordinator aborts the transaction of a copy that has crashed, in ms. */
const TRANSACTION_MS = 60_000
/** A transaction that keeps the copy waiting for this long is worth a warning, in ms. */
const WARN_MS = 500
/** With `follow`, the pause after the source has not answered, in ms. */
const RETRY_MS = 1000
/** The target forgets offsets that are not committed again within `offsets.retention.minutes`: 7 days by default. */
const RENEW_MS = 3600_000
/** The time to end a transaction when the copy ends early, in ms. After that its coordinator aborts it. */
const LEAVE_MS = 5000
/** The errors that a producer gets when another one has its transactional id. */
const FENCED = ['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH']

/**
 * @typedef {object} PartitionChunk
 * @property {number} partition
 * @property {import('./copier/chunks.js').Chunk} chunk
 *
 * @typedef {Object} MirroredTopicOptions
 * @property {Kafka} source
 * @property {Kafka} target
 * @property {string} topic
 * @property {string} id the transactional id
 * @property {string | undefined} targetRetention the default of the target's brokers, if it is known
 * @property {boolean} follow
 * @property {((progress: { topic: string, records: number, left: number }) => void) | undefined} onProgress
 * @property {AbortSignal} signal
 */

/** One topic of a `mirror`, and its copy. */
export class MirroredTopic {
  #options
  #source
  #target
  #reader
  #writer
  #log
  /** @type {import('./copier/chunks.js').BatchOptions} */
  #packing = { batchBytesMax: 0 }
  /** The age at which each side deletes a record, in ms. */
  #retentionMs = { source: Infinity, target: Infinity }
  #topicIds = { source: '', target: '' }

  /**
   * The next offset to copy, by partition.
   * @type {number[]}
   */
  #nextOffsets = []

  /**
   * The offset to reach, by partition.
   * @type {number[]}
   */
  #ends = []

  /** The partition that is read first for the next transaction, so that none has to wait for ever. */
  #firstPartition = 0
  #records = 0
  #renewedAt = -Infinity
  /** Settles when the latest transaction has ended. */
  #committing = Promise.resolve()

  /** @param {MirroredTopicOptions} options */
  constructor(options) {
    const { source, target, id, signal } = options
    this.#options = options
    this.#source = source.admin({ signal })
    this.#target = target.admin({ signal })
    this.#reader = Kafka.openCopier(source, STALL_TIMEOUT_MS)
    this.#writer = Kafka.openCopier(target, STALL_TIMEOUT_MS, id)
    this.#log = source.logger().namespace('Mirror')
  }

  get #group() {
    return `${this.#options.id}.${this.#topicIds.source}`
  }

  /** Resolves with the number of copied records. */
  async run() {
    const { topic, signal } = this.#options
    try {
      await asking(() => this.#begin(), signal)
      await asking(() => this.#copy(), signal)
      return this.#records
    } catch (error) {
      if (!FENCED.includes(error?.type)) throw error
      throw new KafkaJSNonRetriableError(`A newer copy of topic '${topic}' has taken over`, { cause: error })
    } finally {
      await settleBriefly(this.#committing)
      await Promise.allSettled([
        this.#reader.close(),
        this.#writer.close(),
        this.#source.disconnect(),
        this.#target.disconnect(),
      ])
    }
  }

  /** Creates the topic if it is missing, and finds the offsets at which to resume. */
  async #begin() {
    const { topic } = this.#options
    this.#topicIds.source = await topicIdOf(this.#source, topic)
    // This rejects offsets of a newer tabmq. It comes before the topic is changed, and before a running copy is fenced.
    await this.#committedOffsets()

    const partitions = (await partitionsOf(this.#source, topic)).length
    const isNew = await createCopy({
      source: this.#source,
      target: this.#target,
      topic,
      numPartitions: partitions,
      targetRetention: this.#options.targetRetention,
      log: this.#log,
    })
    // A broker may still have a deleted topic of this name, with its records and the group's offsets.
    if (isNew)
      await askAllUntil(
        this.#target,
        (broker) => topicIdOf(broker, topic),
        (ids) => ids.every((one) => one && one === ids[0]),
      )
    if (!isNew && (await partitionsOf(this.#target, topic)).length < partitions)
      await this.#target.createPartitions({ topicPartitions: [{ topic, count: partitions }] })

    const [source, target] = await Promise.all([this.#source, this.#target].map((admin) => configsOf(admin, topic)))
    this.#packing = packingOf(target)
    this.#retentionMs = {
      source: retentionOf(source, 'retention.ms'),
      // With LogAppendTime, a record's age starts again.
      target: target['message.timestamp.type'] === 'LogAppendTime' ? Infinity : retentionOf(target, 'retention.ms'),
    }
    // From here on, an older copy can't write.
    await this.#writer.copier.init(TRANSACTION_MS)
    this.#topicIds.target = await topicIdOf(this.#target, topic)

    const committed = await this.#committedOffsets()
    const filled = await this.#filledPartitions()
    for (const { partition, low, high } of await this.#source.fetchTopicOffsets(topic)) {
      const committedOffset = Number(committed.find((one) => one.partition === partition)?.offset ?? -1)
      const place = `partition ${partition} of topic '${topic}'`
      if (committedOffset > Number(high))
        throw new KafkaJSNonRetriableError(
          `The source has fewer records in ${place} than were copied. Delete the topic on the target to copy it anew.`,
        )
      if (committedOffset < 0 && filled.includes(partition))
        throw new KafkaJSNonRetriableError(
          `The target has records in ${place}, but no offset of group '${this.#group}' says how many were copied. ` +
            'They may be from an earlier topic of this name. ' +
            "Delete the topic there to copy all, or set the group's offsets to where the copy begins.",
        )
      this.#nextOffsets[partition] = committedOffset < 0 ? Number(low) : committedOffset
      this.#ends[partition] = Number(high)
    }
    // Committing the start offsets lets a later copy resume even if other producers write to the target meanwhile.
    await (this.#committing = this.#commit([]))
  }

  /** Reads the offsets at which the copy resumes. Rejects if a newer tabmq has stored them. */
  async #committedOffsets() {
    const groupOffsets = await this.#target.fetchOffsets({ groupId: this.#group })
    const partitions = groupOffsets.find(({ topic }) => topic === this.#options.topic)?.partitions ?? []
    for (const { metadata } of partitions) parseCommitMetadata(metadata, VERSION, this.#group)
    return partitions
  }

  /**
   * Lists the target's partitions that have records. Offsets alone don't tell: even a new partition may have the marker
   * of a transaction in a deleted topic.
   */
  async #filledPartitions() {
    const { topic } = this.#options
    const offsets = await this.#target.fetchTopicOffsets(topic)
    const stable = await offsetsOf(this.#writer.copier, topic, [...offsets.keys()], 'lastStable')
    const filled = []
    for (const { partition, low, high } of offsets) {
      const isFilled =
        low !== '0' ||
        stable[partition] < Number(high) ||
        (await hasRecords(this.#writer.copier, { topic, partition }, 0, stable[partition]))
      if (isFilled) filled.push(partition)
    }
    return filled
  }

  async #copy() {
    const { topic, follow, onProgress, signal } = this.#options
    for (;;) {
      const left = this.#ends.reduce((sum, end, partition) => sum + Math.max(0, end - this.#nextOffsets[partition]), 0)
      onProgress?.({ topic, records: this.#records, left })
      if (left === 0 && !follow) return

      const reads = await this.#read().catch(async (error) => {
        await this.#checkTopic('source').catch((reason) => {
          if (!reason.retriable) throw reason
        })
        if (!follow || !error.retriable) throw error
        await sleep(RETRY_MS, signal)
        return []
      })
      signal.throwIfAborted()

      const isEmpty = reads.every(({ chunk }) => chunk.records === 0)
      if (!isEmpty || this.#mustRenew) await (this.#committing = this.#commit(reads))
      for (const { partition, chunk } of reads) {
        this.#nextOffsets[partition] = chunk.next
        this.#records += chunk.records
      }
    }
  }

  get #mustRenew() {
    return Date.now() - this.#renewedAt >= RENEW_MS
  }

  /** Waits for records, and reads a chunk of some partitions. Resolves with none if the offsets must be renewed. */
  async #read() {
    const { topic, follow, signal } = this.#options
    for (let warnAt = follow ? Infinity : performance.now() + WARN_MS; !this.#mustRenew;) {
      signal.throwIfAborted()
      const stable = await offsetsOf(this.#reader.copier, topic, await partitionsOf(this.#source, topic), 'lastStable')
      if (stable.slice(this.#nextOffsets.length).some((end) => end > 0))
        throw new KafkaJSError(`Topic '${topic}' has more partitions now: begin again to copy them, too`, {
          retriable: false,
        })
      if (this.#nextOffsets.some((next, partition) => !(next <= stable[partition]))) await this.#checkTopic('source')
      if (follow) this.#ends = this.#ends.map((end, partition) => Math.max(end, stable[partition]))

      const behind = this.#nextOffsets
        .map((_, at) => (this.#firstPartition + at) % this.#nextOffsets.length)
        .filter((partition) => this.#nextOffsets[partition] < Math.min(stable[partition], this.#ends[partition]))
        .slice(0, CHUNKS_MAX)
      if (behind.length > 0) {
        this.#firstPartition = behind[behind.length - 1] + 1
        return Promise.all(behind.map((partition) => this.#readChunk(partition, stable[partition])))
      }

      if (performance.now() >= warnAt) {
        const open = this.#ends.findIndex((end, partition) => this.#nextOffsets[partition] < end)
        warnOfOpenTransaction(this.#log, topic, open, stable[open])
        warnAt = Infinity
      }
      await asking(() => this.#reader.copier.poll(topic, Float64Array.from(stable)))
    }
    return []
  }

  /**
   * @param {number} partition
   * @param {number} end
   * @returns {Promise<PartitionChunk>}
   */
  async #readChunk(partition, end) {
    const place = { topic: this.#options.topic, partition }
    const start = { source: this.#nextOffsets[partition], target: 0 }
    const chunk = await readChunk(this.#reader.copier, place, start, end, this.#packing)
    this.#checkAges(chunk)
    return { partition, chunk }
  }

  /**
   * Throws if the target would at once delete a record that the source keeps.
   * @param {import('./copier/chunks.js').Chunk} chunk
   */
  #checkAges({ bytes }) {
    const { source, target } = this.#retentionMs
    if (target >= source) return
    const now = Date.now()
    const isLost = (/** @type {import('../index.js').KafkaMessage} */ { timestamp }) => {
      const age = now - Number(timestamp)
      return Number(timestamp) >= 0 && age > target && age <= source
    }
    if (decodeBatches(bytes).some(({ messages }) => messages.some(isLost)))
      throw new KafkaJSNonRetriableError(
        `Topic '${this.#options.topic}' has retention.ms=${target} on the target, which would delete older records that the source keeps. ` +
          `Raise it there, or skip those records by setting the offsets of group '${this.#group}'.`,
      )
  }

  /**
   * Writes chunks and the offsets after them.
   * @param {PartitionChunk[]} reads
   */
  async #commit(reads) {
    const { topic } = this.#options
    const { copier } = this.#writer
    const next = new Map(this.#mustRenew ? this.#nextOffsets.entries() : [])
    if (this.#mustRenew) this.#renewedAt = Date.now()
    for (const { partition, chunk } of reads) next.set(partition, chunk.next)

    await Promise.all([this.#checkTopic('source'), this.#checkTopic('target')])
    try {
      // All appends must settle first, because one that is under way during the abort would begin another transaction.
      const appends = reads.map(({ partition, chunk }) => appendChunk(copier, { topic, partition }, chunk))
      await Promise.allSettled(appends)
      await Promise.all(appends)
      // If the target's topic was created again meanwhile, the offsets would claim that it has the earlier records too.
      await this.#checkTopic('target')
      await copier.commit(this.#group, topic, Int32Array.from(next.keys()), Float64Array.from(next.values()))
    } catch (error) {
      await settleBriefly(copier.endTransaction(topic, 0, false))
      throw error
    }
  }

  /**
   * Rejects if the topic is not the one with which the copy began.
   * @param {'source' | 'target'} side
   */
  async #checkTopic(side) {
    const { topic } = this.#options
    const id = await topicIdOf(side === 'source' ? this.#source : this.#target, topic).catch((error) => {
      if (error?.type !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
    })
    if (id !== this.#topicIds[side])
      throw new KafkaJSNonRetriableError(`Topic '${topic}' was deleted on the ${side} during the copy`)
  }
}

/**
 * Resolves when the work has ended or failed, or takes too long.
 * @param {Promise<void>} work
 */
const settleBriefly = (work) =>
  within(LEAVE_MS, work, () => new KafkaJSTimeout('The target does not answer')).catch(() => {})
