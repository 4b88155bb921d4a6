// The copy of one topic in a migration: its plan, its run, the translation of its offsets, and its verification.
import { KafkaJSNonRetriableError, retryDelay } from '../../base/index.js'
import { sleep } from '../../platform/index.js'
import { STALL_TIMEOUT_MS } from './chunks.js'
import { PartitionCopy } from './partition-copy.js'
import { configsOf, offsetsOf, packingOf, partitionsOf, rulesOf, warnOfOpenTransaction } from './topics.js'

const EMPTY = { low: 0, stable: 0, high: 0 }
/**
 * The pause between polls of an open transaction, and the shortest and longest one before a new attempt to write, in
 * ms.
 */
const PAUSE_MS = 50
const PAUSE_MAX_MS = 1000
/** How long a broker may take to learn of a new topic, in ms. If it is still unknown, it counts as deleted. */
const UNKNOWN_MS = 10_000
/** A transaction that stays open for this long is worth a warning, in ms. */
const WARN_MS = 500
/** A partition whose copy has stood still for this long is worth a warning, in ms. */
const STALL_MS = 20_000

/**
 * @typedef {import('./clients.js').Clients} Clients
 * @typedef {import('./topics.js').Configs} Configs
 * @typedef {{ records: number, bytes: number, left: number }} Progress `left` counts offsets of the source
 */

/** The copy of one topic, which consists of a `PartitionCopy` for each partition. */
export class TopicCopy {
  #clients
  #topic
  #sourceTopicId
  /** @type {PartitionCopy[]} */
  #partitions = []

  /**
   * The stored positions of the copy. Undefined while the target lacks the topic.
   * @type {import('./checkpoints.js').Checkpoints | undefined}
   */
  #checkpoints

  /** @type {{ source: Configs, target: Configs }} */
  #configs = { source: {}, target: {} }
  #hasBegun = false

  /**
   * @param {Clients} clients
   * @param {string} topic
   * @param {string} sourceTopicId
   */
  constructor(clients, topic, sourceTopicId) {
    this.#clients = clients
    this.#topic = topic
    this.#sourceTopicId = sourceTopicId
  }

  /**
   * @param {Clients} clients
   * @param {string} topic
   * @param {string} sourceTopicId
   */
  static async inspect(clients, topic, sourceTopicId) {
    const copy = new TopicCopy(clients, topic, sourceTopicId)
    await copy.#locateAll()
    return copy
  }

  get state() {
    if (this.conflicts.length > 0) return 'conflict'
    if (!this.#hasBegun && this.copied === 0) return 'new'
    return this.left > 0 ? 'resumable' : 'complete'
  }

  /** The reasons why the copy can't continue, at most one for each partition. */
  get conflicts() {
    return this.#partitions.flatMap(({ conflict }) => conflict ?? [])
  }

  /** The number of the source's offsets that are left. Some of them may have no committed record. */
  get left() {
    return this.#partitions.reduce((sum, { left }) => sum + left, 0)
  }

  /** The number of records that all runs have copied. */
  get copied() {
    return this.#partitions.reduce((sum, { position }) => sum + position.target, 0)
  }

  /** Where damage has destroyed records of the source. Complete only after `verify`. */
  get holes() {
    return this.#partitions.flatMap(({ partition, lost }) =>
      lost === undefined ? [] : { topic: this.#topic, partition, from: lost },
    )
  }

  /**
   * The source offset after a partition's last copied record.
   * @param {number} partition
   */
  endOf(partition) {
    return this.#partitions[partition]?.position.source ?? 0
  }

  get #rules() {
    return rulesOf(this.#configs.source, this.#configs.target)
  }

  /**
   * @template T, R
   * @param {T[]} items
   * @param {(item: T, failed: AbortSignal) => Promise<R>} work
   */
  #forEach(items, work) {
    return this.#clients.forEach(items, packingOf(this.#configs.source).batchBytesMax, work)
  }

  async #locateAll() {
    const { source, target } = this.#clients
    const topic = this.#topic
    this.#checkpoints = await this.#clients.checkpointsOf(topic, this.#sourceTopicId)
    const configs = await Promise.all([
      configsOf(source.admin, topic),
      this.#checkpoints && configsOf(target.admin, topic),
    ])
    this.#configs = { source: configs[0], target: configs[1] ?? {} }

    const { count, locate } = await this.#readOffsetsAndCheckpoints()
    for (let partition = this.#partitions.length; partition < count; partition++)
      this.#partitions.push(new PartitionCopy(this.#clients, { topic, partition }))
    await this.#forEach(this.#partitions, locate)
  }

  /**
   * Reads what `PartitionCopy.locate` needs.
   * @param {number[]} [partitions] all by default
   */
  async #readOffsetsAndCheckpoints(partitions) {
    const stored = await this.#checkpoints?.read()
    const target = this.#checkpoints ? await this.#offsets(this.#clients.target, partitions) : []
    const source = await this.#offsets(this.#clients.source, partitions)
    this.#hasBegun ||= Boolean(stored?.size)
    const locate = (/** @type {PartitionCopy} */ copy) =>
      copy.locate(stored?.get(copy.partition), target[copy.partition] ?? EMPTY, source[copy.partition], this.#rules)
    return { count: source.length, locate }
  }

  /**
   * @param {Clients['source']} cluster
   * @param {number[]} [partitions]
   */
  async #offsets({ admin, batches }, partitions) {
    partitions ??= await partitionsOf(admin, this.#topic)
    const low = await offsetsOf(batches, this.#topic, partitions, 'logStart')
    const high = await offsetsOf(batches, this.#topic, partitions, 'highWatermark')
    // The last stable offset is read last. Otherwise an append between the two reads would look like an open
    // transaction.
    const stable = await offsetsOf(batches, this.#topic, partitions, 'lastStable')
    return low.map((_, at) => ({ low: low[at], stable: Math.min(stable[at], high[at]), high: high[at] }))
  }

  /**
   * Copies the records that the source has now. The target must have the topic, with enough partitions.
   * @param {{ onProgress?: (progress: Progress) => void }} [options]
   */
  run({ onProgress } = {}) {
    return this.#clients.call(async () => {
      const ends = await this.#stableEnds()
      await this.#locateAll()
      const checkpoints = this.#checkpoints
      if (!checkpoints) throw new KafkaJSNonRetriableError(`The target has no topic '${this.#topic}'`)
      if (this.conflicts.length > 0) throw new KafkaJSNonRetriableError(this.conflicts[0])

      const totals = { records: 0, bytes: 0 }
      const onWritten = (/** @type {import('./chunks.js').Chunk} */ { records, bytes }) => {
        totals.records += records
        totals.bytes += bytes.length
        onProgress?.({ ...totals, left: this.left })
      }

      const packing = packingOf(this.#configs.target)
      const behind = this.#partitions.filter(({ left }) => left > 0)
      const starts = behind.map(({ position }) => position)
      await this.#forEach(behind, (copy, failed) => {
        const stallTimer = this.#watchForStall(copy)
        const end = ends[copy.partition] ?? 0
        return this.#write(copy, { end, packing, checkpoints, failed, onWritten }).finally(() =>
          clearInterval(stallTimer),
        )
      })

      await this.#warnOfDeleted(behind, starts, ends)
      // Partitions without new records get a checkpoint too, because a broker forgets offsets that are not committed
      // again.
      await checkpoints.write(this.#partitions.map(({ partition, checkpoint }) => [partition, checkpoint]))
      this.#hasBegun = true
      onProgress?.({ ...totals, left: 0 })
      return totals
    })
  }

  /**
   * Warns if a copy makes no progress, because failed requests are retried silently until STALL_TIMEOUT_MS has passed.
   * Returns the timer.
   * @param {PartitionCopy} copy
   */
  #watchForStall(copy) {
    let lastOffset = copy.position.target
    const timer = setInterval(() => {
      if (copy.position.target > lastOffset) return void (lastOffset = copy.position.target)
      clearInterval(timer)
      this.#clients.log.warn(
        `The copy of ${copy.name} is stalled. It fails after ${STALL_TIMEOUT_MS / 1000} seconds without progress`,
      )
    }, STALL_MS)
    return timer
  }

  /**
   * Warns if the source may have deleted records before they were copied. Reading skips them, but transactions and
   * compaction leave gaps too, so a loss is not certain.
   * @param {PartitionCopy[]} copies
   * @param {import('./chunks.js').Position[]} starts for each copy, before this run
   * @param {number[]} ends by partition
   */
  async #warnOfDeleted(copies, starts, ends) {
    const { source, log } = this.#clients
    const withGaps = copies.flatMap(({ partition, position }, at) =>
      ends[partition] - starts[at].source > position.target - starts[at].target ? { partition, ...starts[at] } : [],
    )
    const partitions = withGaps.map(({ partition }) => partition)
    const logStarts = await offsetsOf(source.batches, this.#topic, partitions, 'logStart')
    if (withGaps.some((start) => logStarts[start.partition] > start.source))
      log.warn(`The source has deleted records of topic '${this.#topic}' that may not have been copied yet`)
  }

  /** The source's last stable offsets, once the transactions that are open now have ended. */
  async #stableEnds() {
    const { source, log, signal } = this.#clients
    const partitions = await partitionsOf(source.admin, this.#topic)
    const high = await offsetsOf(source.batches, this.#topic, partitions, 'highWatermark')
    for (let waitedMs = 0; ; waitedMs += PAUSE_MS) {
      const stable = await offsetsOf(source.batches, this.#topic, partitions, 'lastStable')
      const open = high.findIndex((end, partition) => stable[partition] < end)
      if (open < 0) return stable
      if (waitedMs === WARN_MS) warnOfOpenTransaction(log, this.#topic, open, stable[open])
      await sleep(PAUSE_MS, signal)
    }
  }

  /**
   * Copies one partition. After a retriable error, it finds its position again and retries, with growing pauses.
   * @param {PartitionCopy} copy
   * @param {import('./partition-copy.js').WriteOptions} options
   */
  async #write(copy, options) {
    let lastOffset = copy.position.target
    let lastProgressAt = performance.now()
    let retries = 0
    for (let isFirst = true; ; isFirst = false) {
      /** @type {Error & { type?: string } | undefined} */
      let failure
      try {
        if (!isFirst) await this.#locateAgain(copy)
        if (copy.conflict) throw new KafkaJSNonRetriableError(copy.conflict)
        if (await copy.write(options)) return
      } catch (error) {
        if (!error.retriable && error.type !== 'OUT_OF_ORDER_SEQUENCE_NUMBER') throw error
        failure = error
      }

      if (copy.position.target > lastOffset) {
        lastOffset = copy.position.target
        lastProgressAt = performance.now()
        retries = 0
      }
      const waitedMs = performance.now() - lastProgressAt
      if (waitedMs > UNKNOWN_MS && failure?.type === 'UNKNOWN_TOPIC_OR_PARTITION') {
        failure.message = `Topic '${this.#topic}' has been deleted during the copy: ${failure.message}`
        throw failure
      }
      if (waitedMs > STALL_TIMEOUT_MS)
        throw (
          failure ?? new KafkaJSNonRetriableError(`The target does not keep the offsets of the records in ${copy.name}`)
        )

      await sleep(retryDelay(retries++, PAUSE_MS, PAUSE_MAX_MS, 1.5), this.#clients.signal)
      this.#clients.signal.throwIfAborted()
      options.failed.throwIfAborted()
    }
  }

  /** @param {PartitionCopy} copy */
  async #locateAgain(copy) {
    await (await this.#readOffsetsAndCheckpoints([copy.partition])).locate(copy)
  }

  /**
   * For each offset of the source, the target offset of the first copied record at or after it, or the end of the copy.
   * @param {number} partition
   * @param {number[]} offsets
   * @returns {Promise<number[]>}
   */
  translate(partition, offsets) {
    return this.#clients.call(async () => {
      const copy = this.#partitions[partition]
      if (!copy) return offsets.map(() => 0)

      const unresolved = [...new Set(offsets)].filter((offset) => copy.translateAtOnce(offset) === undefined)
      unresolved.sort((a, b) => a - b)
      const [translated = []] = await this.#forEach(unresolved.length > 0 ? [copy] : [], () =>
        copy.translate(unresolved, this.#rules),
      )
      const byOffset = new Map(unresolved.map((offset, at) => [offset, translated[at]]))
      return offsets.map((offset) => byOffset.get(offset) ?? copy.translateAtOnce(offset) ?? 0)
    })
  }

  /**
   * Compares all records that any run has copied with the source. `gone` counts those that the target's retention or
   * compaction has removed.
   * @param {{ onProgress?: (progress: { records: number }) => void }} [options]
   */
  verify({ onProgress } = {}) {
    return this.#clients.call(async () => {
      const { admin, batches } = this.#clients.target
      const ends = await offsetsOf(batches, this.#topic, await partitionsOf(admin, this.#topic), 'highWatermark')
      const totals = { records: 0, gone: 0 }
      await this.#forEach(this.#partitions, async (copy, failed) => {
        await this.#verifyEnd(copy, ends[copy.partition] ?? 0)
        let counted = 0
        const count = (/** @type {number} */ records) => {
          failed.throwIfAborted()
          totals.records += records - counted
          counted = records
          onProgress?.({ records: totals.records })
        }
        const { records, gone } = await copy.verify(this.#configs, count)
        count(records)
        totals.gone += gone
      })
      return totals
    })
  }

  /** Finds the offsets on the target below which the source has deleted the records, although they had not expired. */
  deletions() {
    return this.#clients.call(async () => {
      const copies = this.#partitions.filter(({ position, conflict }) => position.target > 0 && !conflict)
      const partitions = copies.map(({ partition }) => partition)
      const logStarts = await offsetsOf(this.#clients.source.batches, this.#topic, partitions, 'logStart')
      const offsets = await this.#forEach(copies, (copy) => copy.deletedBelow(logStarts[copy.partition], this.#configs))
      return offsets.flatMap((offset, at) => (offset === undefined ? [] : { partition: partitions[at], offset }))
    })
  }

  /**
   * @param {PartitionCopy} copy
   * @param {number} end
   */
  async #verifyEnd(copy, end) {
    if (end < copy.position.target) throw copy.differs(`the target lacks its records from offset ${end} on`)
    if (end === copy.position.target) return
    // Another run may have copied more.
    await this.#locateAgain(copy)
    if (copy.hasForeignRecords)
      throw copy.differs(`the record at offset ${copy.position.target} of the target is not in the source`)
  }
}
