// Copies one topic to another cluster, each record once, also if the copy is interrupted and begun again.
//
// Records are written in transactions. Each one also commits the offsets of the source at which the copy goes on, to a
// group on the target. So the target has a record and the offset after it, or neither. Only the newest copy of a topic
// can write, because all have the same transactional id: a new one waits until the last transaction of the one before
// has ended, and looks up the offsets after that.
//
// The group's name ends with the id of the source's topic, so a new topic of the same name does not get the offsets.
//
// Version 1 of this state is the offsets alone, as an admin can set them. Later ones have `{"version":2}` as metadata.
import {
  CompressionTypes,
  ConfigResourceTypes,
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSTimeout,
  fieldsOf,
} from '../base/index.js'
import { sleep, within } from '../platform/index.js'
import { BatchReader, askAllUntil, decodeBatches, hasRecords, topicIdOf } from '../kafka/index.js'
import { createCopy } from './mirrored-configs.js'

const VERSION = 1
/** The most batches, each of another partition, in one transaction. */
const BATCHES_MAX = 16
/** The size of the batches that are written, unless the target takes only smaller ones. */
const BATCH_BYTES = 1 << 20
/** The most bytes that the record format adds to a batch of one record, and to each header. */
const [FRAME_BYTES, HEADER_BYTES] = [100, 10]
/** After this time without records of a partition, it is checked whether any are left, in ms. */
const QUIET_MS = 500
/** The target forgets offsets that are not committed again within `offsets.retention.minutes`: 7 days by default. */
const RENEW_MS = 3600_000
/** The time to end a transaction when the copy ends early, in ms. After that its coordinator aborts it. */
const LEAVE_MS = 5000
/** The errors that a producer gets when another one has its transactional id. */
const FENCED = ['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH']

/**
 * @typedef {{ partition: number, messages: import('../index.js').KafkaMessage[], highWatermark: string }} Batch
 * @typedef {Object} Parts
 * @property {import('../kafka/kafka.js').Kafka} source
 * @property {import('../kafka/kafka.js').Kafka} target
 * @property {string} topic
 * @property {string} id the transactional id
 * @property {boolean} follow
 * @property {((progress: { topic: string, records: number, left: number }) => void) | undefined} onProgress
 * @property {AbortSignal} signal
 */

export class MirroredTopic {
  #parts
  #source
  #target
  #reader
  /** Made when the target's limit is known. @type {import('../kafka/producer/producer.js').Producer} */ #producer
  /** The target's `max.message.bytes`. */ #bytesMax = 0
  #topicIds = { source: '', target: '' }
  #hasWarned = false
  /** The next offset to copy, by partition. @type {Map<number, number>} */ #next = new Map()
  /** The offset to reach, by partition. @type {Map<number, number>} */ #ends = new Map()
  #records = 0
  /** Batches for the next transaction. @type {{ batch: Batch, done: () => void }[]} */ #waiting = []
  /** Stays true after a failure: the records after the failed ones must not be written. */ #isWriting = false
  #writing = Promise.resolve()
  /** True if the next transaction commits the offsets of all partitions. */ #mustRenew = false
  #over = new AbortController()
  /** End the copy. */ #finished = () => {}
  #failed = (/** @type {Error} */ _reason) => {}

  /** @param {Parts} parts */
  constructor(parts) {
    const { source, target, signal } = parts
    this.#parts = parts
    this.#source = source.admin({ signal })
    this.#target = target.admin({ signal })
    this.#reader = new BatchReader(source)
  }

  get #group() {
    return `${this.#parts.id}.${this.#topicIds.source}`
  }

  /** Resolves with the number of copied records. */
  async run() {
    const { source, topic, signal } = this.#parts
    /** @type {import('../kafka/consumer/consumer.js').Consumer | undefined} */ let consumer
    try {
      await this.#begin()
      await new Promise((resolve, reject) => {
        this.#finished = () => resolve(undefined)
        this.#failed = reject
        signal.throwIfAborted()
        signal.addEventListener('abort', () => reject(signal.reason))
        consumer = source.consumer({
          topic,
          from: [...this.#next].map(([partition, offset]) => ({ partition, offset })),
          allowAutoTopicCreation: false,
          // It would begin at the same offsets again.
          retry: { restartOnFailure: async () => false },
        })
        consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
        const eachBatch = (/** @type {{ batch: Batch }} */ { batch }) => this.#copy(batch)
        consumer.run({ autoCommit: false, partitionsConsumedConcurrently: BATCHES_MAX, eachBatch }).catch(reject)
        this.#watch().catch(reject)
        this.#tell()
      })
      return this.#records
    } catch (error) {
      if (!FENCED.includes(error?.type)) throw error
      throw new KafkaJSNonRetriableError(`A newer copy of topic '${topic}' has taken over`, { cause: error })
    } finally {
      this.#over.abort()
      await inTime(this.#writing)
      for (const { done } of this.#waiting) done()
      this.#reader.close()
      const clients = [consumer, this.#source, this.#target]
      await Promise.allSettled([
        ...clients.map((client) => client?.disconnect()),
        this.#producer?.disconnect({ force: true }),
      ])
    }
  }

  /** Creates the topic if it is missing, and finds out where to go on. */
  async #begin() {
    const { source, target, topic, id } = this.#parts
    this.#topicIds.source = await topicIdOf(this.#source, topic)
    // Before the topic is changed, and before a running copy is fenced.
    await this.#committed()
    const partitions = await partitionsOf(this.#source, topic)
    const log = source.logger().namespace('Mirror')
    const isNew = await createCopy({
      source: this.#source,
      target: this.#target,
      topic,
      numPartitions: partitions,
      log,
    })
    // A broker may still have a deleted topic of this name, with its records and the group's offsets.
    if (isNew)
      await askAllUntil(
        this.#target,
        (broker) => topicIdOf(broker, topic),
        (ids) => ids.every((one) => one && one === ids[0]),
      )
    if (!isNew && (await partitionsOf(this.#target, topic)) < partitions)
      await this.#target.createPartitions({ topicPartitions: [{ topic, count: partitions }] })

    this.#bytesMax = await bytesMaxOf(this.#target, topic)
    const batchSize = Math.max(1, Math.min(BATCH_BYTES, this.#bytesMax))
    this.#producer = target.producer({ transactionalId: id, batchSize, allowAutoTopicCreation: false })
    // From here on, an older copy can't write.
    await (await this.#producer.transaction()).abort()
    this.#topicIds.target = await topicIdOf(this.#target, topic)
    const committed = await this.#committed()
    const filled = await this.#filledPartitions()
    for (const { partition, low, high } of await this.#source.fetchTopicOffsets(topic)) {
      const known = Number(committed.find((one) => one.partition === partition)?.offset ?? -1)
      const place = `partition ${partition} of topic '${topic}'`
      if (known > Number(high))
        throw new KafkaJSNonRetriableError(
          `The source has fewer records in ${place} than were copied. Delete the topic on the target to copy it anew.`,
        )
      if (known < 0 && filled.includes(partition))
        throw new KafkaJSNonRetriableError(
          `The target has records in ${place}, but no offset of group '${this.#group}' says how many were copied. ` +
            'They may be from an earlier topic of this name. ' +
            "Delete the topic there to copy all, or set the group's offsets to where the copy begins.",
        )
      this.#next.set(partition, known < 0 ? Number(low) : known)
      this.#ends.set(partition, Number(high))
    }
    // From now on the target may also get records of others.
    this.#mustRenew = true
    await this.#commit([])
  }

  /** The offsets at which the copy goes on. Rejects if a newer tabmq has stored them. */
  async #committed() {
    const found = await this.#target.fetchOffsets({ groupId: this.#group })
    const partitions = found.find(({ topic }) => topic === this.#parts.topic)?.partitions ?? []
    for (const { metadata } of partitions) fieldsOf(metadata, VERSION, this.#group)
    return partitions
  }

  /** The target's partitions with records. Even a new one may have a marker, of a transaction in a deleted topic. */
  async #filledPartitions() {
    const { target, topic } = this.#parts
    const reader = new BatchReader(target)
    try {
      const filled = []
      for (const { partition, low, high } of await this.#target.fetchTopicOffsets(topic))
        if (low !== '0' || (await hasRecords(reader, topic, partition, 0, Number(high)))) filled.push(partition)
      return filled
    } finally {
      reader.close()
    }
  }

  /** Resolves when the records of a partition are committed, or the copy has ended. @param {Batch} batch */
  #copy(batch) {
    return new Promise((resolve) => {
      if (this.#over.signal.aborted) return resolve(undefined)
      this.#waiting.push({ batch, done: () => resolve(undefined) })
      this.#write()
    })
  }

  #write() {
    if (!this.#isWriting) this.#writing = this.#writeAll()
  }

  async #writeAll() {
    this.#isWriting = true
    while (!this.#over.signal.aborted && (this.#waiting.length > 0 || this.#mustRenew)) {
      const taken = this.#waiting.splice(0)
      try {
        await this.#commit(taken.map(({ batch }) => batch))
        this.#tell()
      } catch (error) {
        return this.#failed(error)
      } finally {
        for (const { done } of taken) done()
      }
    }
    this.#isWriting = false
  }

  /** Writes batches and the offsets after them. @param {Batch[]} batches */
  async #commit(batches) {
    const { topic, follow } = this.#parts
    const next = new Map(this.#mustRenew ? this.#next : [])
    for (const { partition, messages, highWatermark } of batches) {
      if (!this.#next.has(partition))
        throw new KafkaJSError(`Topic '${topic}' has more partitions now: begin again to copy them, too`)
      next.set(partition, Number(messages[messages.length - 1].offset) + 1)
      if (follow) this.#ends.set(partition, Number(highWatermark))
    }
    this.#mustRenew = false
    await Promise.all([this.#checkTopic('source'), this.#checkTopic('target')])
    const offsets = [...next].map(([partition, offset]) => ({ partition, offset }))
    const transaction = await this.#producer.transaction()
    try {
      await Promise.all([
        ...batches.map((batch) => this.#send(transaction, batch)),
        transaction.sendOffsets({ consumerGroupId: this.#group, topics: [{ topic, partitions: offsets }] }),
      ])
      // In a new topic, the offsets would say that it has the earlier records, too.
      await this.#checkTopic('target')
      await transaction.commit()
    } catch (error) {
      await inTime(transaction.abort())
      throw error
    }
    for (const [partition, offset] of next) this.#next.set(partition, offset)
    for (const { messages } of batches) this.#records += messages.length
  }

  /** Rejects if the topic is not the one with which the copy began. @param {'source' | 'target'} end */
  async #checkTopic(end) {
    const { topic } = this.#parts
    const id = await topicIdOf(end === 'source' ? this.#source : this.#target, topic).catch((error) => {
      if (error?.type !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
    })
    if (id !== this.#topicIds[end])
      throw new KafkaJSNonRetriableError(`Topic '${topic}' was deleted on the ${end} during the copy`)
  }

  /**
   * A record that may be too large for the target is sent alone, compressed as in the source.
   * @param {import('../index.js').Transaction} transaction @param {Batch} batch
   */
  async #send(transaction, { partition, messages }) {
    const { topic } = this.#parts
    const copies = messages.map(({ key, value, headers, timestamp }) => ({
      partition,
      key,
      value,
      headers,
      // Very old programs write records without one.
      timestamp: timestamp === '-1' ? null : timestamp,
    }))
    let sent = 0
    for (const [at, message] of messages.entries()) {
      if (bytesAtMost(message) <= this.#bytesMax) continue
      if (sent < at) await transaction.send({ topic, messages: copies.slice(sent, at) })
      const { bytes } = await this.#reader.fetch({ topic, partition, offset: message.offset, maxBytes: 1 })
      const codec = decodeBatches(bytes)[0]?.compression
      const compression = Object.entries(CompressionTypes).find(([name]) => name.toLowerCase() === codec)?.[1]
      await transaction.send({ topic, messages: [copies[at]], compression })
      sent = at + 1
    }
    if (sent < copies.length) await transaction.send({ topic, messages: copies.slice(sent) })
  }

  /** Reports the progress, and ends the copy if nothing is left. */
  #tell() {
    const { topic, follow, onProgress } = this.#parts
    const left = [...this.#ends].reduce((sum, [partition, end]) => sum + Math.max(0, end - this.#offset(partition)), 0)
    onProgress?.({ topic, records: this.#records, left })
    if (left === 0 && !follow) this.#finished()
  }

  /** @param {number} partition */
  #offset(partition) {
    return this.#next.get(partition) ?? 0
  }

  /** Commits the offsets again from time to time, or finds out that quiet partitions have no more records. */
  async #watch() {
    const { topic, follow } = this.#parts
    const { signal } = this.#over
    for (;;) {
      const before = new Map(this.#next)
      await sleep(follow ? RENEW_MS : QUIET_MS, signal)
      if (signal.aborted) return
      if (follow) {
        this.#mustRenew = true
        this.#write()
        continue
      }
      await this.#checkTopic('source')
      await this.#warnOfTransaction()
      for (const [partition, next] of before) {
        const end = this.#ends.get(partition) ?? 0
        const isQuiet = () => this.#offset(partition) === next && next < end
        if (isQuiet() && !(await hasRecords(this.#reader, topic, partition, next, end)) && isQuiet())
          this.#next.set(partition, end)
      }
      this.#tell()
    }
  }

  /** The copy can't end before an open transaction: committed records may come after its first record. */
  async #warnOfTransaction() {
    if (this.#hasWarned) return
    const { source, topic } = this.#parts
    const stable = await this.#source.listOffsets({ topic, at: 'lastStable' })
    const open = stable.find(({ partition, offset }) => Number(offset) < (this.#ends.get(partition) ?? 0))
    if (!open) return
    this.#hasWarned = true
    const log = source.logger().namespace('Mirror')
    log.warn(`The copy waits until an open transaction in ${topic}-${open.partition} has ended`, { topic, ...open })
  }
}

/** The size of a batch with only this record, not compressed. @param {import('../index.js').KafkaMessage} message */
function bytesAtMost({ key, value, headers }) {
  let bytes = FRAME_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  // In UTF-8, a name has up to three times its length.
  for (const [name, values] of Object.entries(headers))
    for (const one of [values].flat()) bytes += HEADER_BYTES + 3 * name.length + (one?.length ?? 0)
  return bytes
}

/** @param {import('../kafka/admin/admin.js').Admin} admin @param {string} name of a topic */
async function bytesMaxOf(admin, name) {
  const { resources } = await admin.describeConfigs({
    resources: [{ type: ConfigResourceTypes.TOPIC, name, configNames: ['max.message.bytes'] }],
  })
  return Number(resources[0].configEntries[0]?.configValue ?? BATCH_BYTES)
}

/** Resolves when the work has ended or failed, or takes too long. @param {Promise<void>} work */
const inTime = (work) => within(LEAVE_MS, work, () => new KafkaJSTimeout('The target does not answer')).catch(() => {})

/** @param {import('../kafka/admin/admin.js').Admin} admin @param {string} topic */
async function partitionsOf(admin, topic) {
  const { topics } = await admin.fetchTopicMetadata({ topics: [topic] })
  return topics[0].partitions.length
}
