// The copy of one topic in a migration: its plan, its run, the translation of its offsets, and its verification.
import { KafkaJSNonRetriableError } from '../../base/index.js'
import { sleep } from '../../platform/index.js'
import { PartitionCopy } from './partition-copy.js'
import { configsOf, offsetsOf, packingOf, rulesOf, warnOfOpenTransaction } from './topics.js'

const EMPTY = { low: 0, stable: 0, high: 0 }
/** The most attempts to write a partition, in a row, after which nobody has made progress in it. */
const ATTEMPTS_MAX = 20
/** The pause before the first new attempt, and between looks at an open transaction, in ms. */
const PAUSE_MS = 50
/** A transaction that stays open for this long is worth a warning, in ms. */
const WARN_MS = 500

/**
 * @typedef {import('./clients.js').Clients} Clients
 * @typedef {import('./topics.js').Configs} Configs
 * @typedef {{ records: number, bytes: number, left: number }} Progress `left` counts offsets of the source
 */

export class TopicCopy {
  #clients
  #topic
  #sourceTopicId
  /** @type {PartitionCopy[]} */ #partitions = []
  /** Undefined while the target lacks the topic. @type {import('./checkpoints.js').Checkpoints | undefined} */ #checkpoints
  /** @type {{ source: Configs, target: Configs }} */ #configs = { source: {}, target: {} }
  #hasBegun = false

  /** @param {Clients} clients @param {string} topic @param {string} sourceTopicId */
  constructor(clients, topic, sourceTopicId) {
    this.#clients = clients
    this.#topic = topic
    this.#sourceTopicId = sourceTopicId
  }

  /** @param {Clients} clients @param {string} topic @param {string} sourceTopicId */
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

  /** At most one for each partition. */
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

  get hasForeignRecords() {
    return this.#partitions.some(({ hasForeignRecords }) => hasForeignRecords)
  }

  /** The source offset after a partition's last copied record. @param {number} partition */
  endOf(partition) {
    return this.#partitions[partition]?.position.source ?? 0
  }

  get #rules() {
    return rulesOf(this.#configs.source, this.#configs.target)
  }

  /** @template T, R @param {T[]} items @param {(item: T, failed: AbortSignal) => Promise<R>} work */
  #forEach(items, work) {
    return this.#clients.forEach(items, packingOf(this.#configs.source).batchBytesMax, work)
  }

  async #locateAll() {
    const [{ source, target }, topic] = [this.#clients, this.#topic]
    this.#checkpoints = await this.#clients.checkpointsOf(topic, this.#sourceTopicId)
    const configs = await Promise.all([
      configsOf(source.admin, topic),
      this.#checkpoints && configsOf(target.admin, topic),
    ])
    this.#configs = { source: configs[0], target: configs[1] ?? {} }
    const { count, locate } = await this.#survey()
    for (let partition = this.#partitions.length; partition < count; partition++)
      this.#partitions.push(new PartitionCopy(this.#clients, { topic, partition }))
    await this.#forEach(this.#partitions, locate)
  }

  /** Reads what `PartitionCopy.locate` needs. @param {number[]} [partitions] all by default */
  async #survey(partitions) {
    const stored = await this.#checkpoints?.read()
    const target = this.#checkpoints ? await this.#offsets(this.#clients.target.admin, partitions) : []
    const source = await this.#offsets(this.#clients.source.admin, partitions)
    this.#hasBegun ||= Boolean(stored?.size)
    const locate = (/** @type {PartitionCopy} */ copy) =>
      copy.locate(stored?.get(copy.partition), target[copy.partition] ?? EMPTY, source[copy.partition], this.#rules)
    return { count: source.length, locate }
  }

  /** Read in ascending order, so that they ascend. @param {import('./topics.js').Admin} admin @param {number[]} [partitions] */
  async #offsets(admin, partitions) {
    const low = await offsetsOf(admin, this.#topic, 'logStart', partitions)
    const stable = await offsetsOf(admin, this.#topic, 'lastStable', partitions)
    const high = await offsetsOf(admin, this.#topic, 'highWatermark', partitions)
    return low.map((_, at) => ({ low: low[at], stable: stable[at], high: high[at] }))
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
      const done = { records: 0, bytes: 0 }
      const onWritten = (/** @type {import('./chunks.js').Chunk} */ { records, bytes }) => {
        done.records += records
        done.bytes += bytes.length
        onProgress?.({ ...done, left: this.left })
      }
      const packing = packingOf(this.#configs.target)
      const behind = this.#partitions.filter(({ left }) => left > 0)
      await this.#forEach(behind, (copy, failed) =>
        this.#write(copy, { end: ends[copy.partition] ?? 0, packing, checkpoints, failed, onWritten }),
      )
      // Also those without new records: a broker forgets offsets that are not committed again.
      await checkpoints.write(this.#partitions.map(({ partition, checkpoint }) => [partition, checkpoint]))
      this.#hasBegun = true
      onProgress?.({ ...done, left: 0 })
      return done
    })
  }

  /** The source's last stable offsets, once the transactions that are open now have ended. */
  async #stableEnds() {
    const { source, log, signal } = this.#clients
    const high = await offsetsOf(source.admin, this.#topic, 'highWatermark')
    for (let waitedMs = 0; ; waitedMs += PAUSE_MS) {
      const stable = await offsetsOf(source.admin, this.#topic, 'lastStable')
      const open = high.findIndex((end, partition) => stable[partition] < end)
      if (open < 0) return stable
      if (waitedMs === WARN_MS) warnOfOpenTransaction(log, this.#topic, open, stable[open])
      await sleep(PAUSE_MS, signal)
    }
  }

  /** @param {PartitionCopy} copy @param {import('./partition-copy.js').Writing} writing */
  async #write(copy, writing) {
    for (let attempts = 1; ; attempts++) {
      const before = copy.position.target
      if (await copy.write(writing)) return
      await sleep(PAUSE_MS * attempts, this.#clients.signal)
      await this.#locateAgain(copy)
      if (copy.conflict) throw new KafkaJSNonRetriableError(copy.conflict)
      if (copy.position.target > before) attempts = 0
      if (attempts === ATTEMPTS_MAX)
        throw new KafkaJSNonRetriableError(`The target refuses the sequence numbers of the records for ${copy.name}`)
    }
  }

  /** @param {PartitionCopy} copy */
  async #locateAgain(copy) {
    await (await this.#survey([copy.partition])).locate(copy)
  }

  /**
   * For each offset of the source, the target offset of the first copied record at or after it, or the end of the copy.
   * @param {number} partition @param {number[]} offsets @returns {Promise<number[]>}
   */
  translate(partition, offsets) {
    return this.#clients.call(async () => {
      const copy = this.#partitions[partition]
      if (!copy) return offsets.map(() => 0)
      const others = [...new Set(offsets)].filter((offset) => copy.translateAtOnce(offset) === undefined)
      others.sort((a, b) => a - b)
      const [found = []] = await this.#forEach(others.length > 0 ? [copy] : [], () =>
        copy.translate(others, this.#rules),
      )
      const byOffset = new Map(others.map((offset, at) => [offset, found[at]]))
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
      const ends = await offsetsOf(this.#clients.target.admin, this.#topic, 'highWatermark')
      const done = { records: 0, gone: 0 }
      await this.#forEach(this.#partitions, async (copy, failed) => {
        await this.#verifyEnd(copy, ends[copy.partition] ?? 0)
        let counted = 0
        const count = (/** @type {number} */ records) => {
          failed.throwIfAborted()
          done.records += records - counted
          counted = records
          onProgress?.({ records: done.records })
        }
        const { records, gone } = await copy.verify(this.#rules, count)
        count(records)
        done.gone += gone
      })
      return done
    })
  }

  /** Applications may use a partition that an earlier run has finished. @param {PartitionCopy} copy @param {number} end */
  async #verifyEnd(copy, end) {
    const differs = `The copy of ${copy.name} differs`
    if (end < copy.position.target)
      throw new KafkaJSNonRetriableError(`${differs}: the target lacks its records from offset ${end} on`)
    if (end === copy.position.target || !copy.isWritten) return
    // Another run may have copied more.
    await this.#locateAgain(copy)
    if (copy.hasForeignRecords)
      throw new KafkaJSNonRetriableError(
        `${differs}: the record at offset ${copy.position.target} of the target is not in the source`,
      )
  }
}
