// Copies one partition into a partition that nobody else writes to, so that no consumer ever sees a record twice.
//
// It uses no transactions, because `read_uncommitted` would show an aborted one. Each batch has its target offset as
// its sequence number, and all runs have the same producer id (`Writes` in src/kafka/client/copier/calls.rs). So the
// leader refuses a batch if another run, or a killed run's request, has been faster. This run then finds its position
// again.
import { KafkaJSNonRetriableError } from '../../base/index.js'
import { asking } from '../../platform/index.js'
import { decodeBatches } from '../../kafka/index.js'
import { appendChunk, countRecords, hasRecords, readChunk, recordsOf } from './chunks.js'
import { differingKey, expiryOf } from './removals.js'
import { compacts, expiredBefore, rulesOf } from './topics.js'

/**
 * A leader forgets idle producers, and then no longer checks their sequence numbers. So after this many ms without a
 * write, the target's end offset is checked before the next one.
 */
const IDLE_MS = 1000
const READ_TIMEOUT_MS = 30_000
const START_OVER = 'To copy the topic anew, delete it on the target.'

/**
 * @typedef {import('./chunks.js').Position} Position
 * @typedef {import('./chunks.js').Chunk} Chunk
 * @typedef {import('./checkpoints.js').Checkpoint} Checkpoint
 * @typedef {import('./topics.js').Rules} Rules
 * @typedef {Record<'source' | 'target', import('./topics.js').Configs>} BothConfigs
 */

/**
 * A partition's log start offset, last stable offset and high watermark.
 * @typedef {object} Offsets
 * @property {number} low
 * @property {number} stable
 * @property {number} high
 */

/**
 * The result of comparing a range of the source with its copy.
 * @typedef {object} Comparison
 * @property {number} records
 * @property {number} gone
 * @property {Position} matched
 * @property {number[]} translated
 * @property {Partial<Position>} [difference]
 * @property {number} [lost]
 */

/**
 * The arguments of `PartitionCopy.write`.
 * @typedef {Object} WriteOptions
 * @property {number} end the source offset to reach
 * @property {import('./chunks.js').BatchOptions} packing
 * @property {import('./checkpoints.js').Checkpoints} checkpoints
 * @property {AbortSignal} failed aborted when another partition has failed
 * @property {(chunk: Chunk) => void} onWritten
 */

/** The copy of one partition, which can be resumed. */
export class PartitionCopy {
  #clients
  #place
  /** The source offset that corresponds to the target's offset 0. */
  start = 0

  /**
   * The offsets after the last copied record.
   * @type {Position}
   */
  position = { source: 0, target: 0 }

  /** The number of the source's offsets that are left to copy. */
  left = 0
  /** True if the target has records after the copied ones. */
  hasForeignRecords = false

  /**
   * The reason why nothing may be written, if there is one.
   * @type {string | undefined}
   */
  conflict

  /**
   * An offset that damage has destroyed in the source. `verify` finds it.
   * @type {number | undefined}
   */
  lost

  /** The source's last stable offset when the position was found. */
  #stable = 0

  /**
   * @param {import('./clients.js').Clients} clients
   * @param {import('./chunks.js').TopicPartition} place
   */
  constructor(clients, place) {
    this.#clients = clients
    this.#place = place
  }

  get partition() {
    return this.#place.partition
  }

  get name() {
    return `partition ${this.#place.partition} of topic '${this.#place.topic}'`
  }

  /** @returns {Checkpoint} */
  get checkpoint() {
    return { start: this.start, position: this.position, pending: [] }
  }

  /**
   * Finds out how far the partition has been copied. The arguments must have been read in their order here, because
   * another run may be writing.
   * @param {Checkpoint | undefined} stored
   * @param {Offsets} target
   * @param {Offsets} source
   * @param {Rules} rules
   */
  async locate(stored, target, source, rules) {
    const checkpoint = target.high > 0 || stored?.position.target ? stored : undefined
    this.#stable = source.stable
    this.start = checkpoint?.start ?? source.low
    this.position = checkpoint ? await this.#lastWritten(checkpoint, target.high) : { source: source.low, target: 0 }

    // The target may have copied records beyond the checkpoint, if that has expired or a slower run has overwritten it.
    if (this.position.target < target.stable && this.position.source < source.stable) {
      const end = { source: source.stable, target: target.stable }
      this.position = (await this.#compare(this.position, end, { ...rules, findsEnd: true })).matched
    }
    this.hasForeignRecords = this.position.target < target.high

    const next = Math.max(this.position.source, source.low)
    const mayHaveMore = target.high === 0 || source.stable < source.high
    const hasMore = mayHaveMore || (await hasRecords(this.#clients.source.batches, this.#place, next, source.stable))
    this.left = hasMore ? Math.max(0, source.high - next) : 0

    const conflict = await this.#findConflict(target, source, rules)
    this.conflict = conflict && `${conflict} ${START_OVER}`
  }

  /**
   * @param {Offsets} target
   * @param {Offsets} source
   * @param {Rules} rules
   */
  async #findConflict(target, source, rules) {
    const { position, name } = this
    if (target.high < position.target) return `The target has fewer records in ${name} than were copied.`
    if (source.high < position.source) return `The source has fewer records in ${name} than were copied.`
    if (source.low < this.start) return `The source has older records in ${name} than were copied.`
    if (position.target > 0) {
      // Two copies of a data folder have the same ids, and may have got different records since.
      const last = { source: position.source - 1, target: position.target - 1 }
      if ((await this.#compare(last, position, { ...rules, removableBefore: Infinity })).difference)
        return `Offset ${last.source} in ${name} of the source does not have the record that was copied from there.`
    }
    if (!this.hasForeignRecords) return undefined
    return position.target > 0
      ? `The target has other records in ${name} from offset ${position.target} on. If applications already use it there, select the other topics with --topic.`
      : `The target already has records in ${name}, and they are not known to be from this source.`
  }

  /**
   * The end of the last pending batch that the target has got.
   * @param {Checkpoint} checkpoint
   * @param {number} high
   */
  async #lastWritten({ position, producer, pending }, high) {
    const { topic, partition } = this.#place
    /**
     * @param {number} [offset] the log start offset by default
     * @returns {Promise<{ bytes: Uint8Array, offset: number }>}
     */
    const read = (offset) =>
      asking(() => this.#clients.target.batches.read(topic, partition, offset, 1, READ_TIMEOUT_MS))

    let end = position.target
    while (end < Math.min(high, pending.at(-1)?.target ?? 0)) {
      const { bytes, offset } = await read(end).catch((error) => {
        if (error.type !== 'OFFSET_OUT_OF_RANGE') throw error
        return read()
      })
      const [batch] = decodeBatches(bytes)
      end = Math.max(end, offset)
      if (!batch || batch.producerId !== producer) break
      end = batch.lastOffset + 1
    }
    return pending.filter(({ target }) => target <= Math.min(end, high)).at(-1) ?? position
  }

  /**
   * Resolves with false if the target does not end where it should. After that or a failure, call `locate` again.
   * @param {WriteOptions} options
   */
  async write(options) {
    const { target } = this.#clients
    const { topic, partition } = this.#place
    let chunk = await this.#prepare(this.position, [], options)
    for (let writtenAt = -Infinity; chunk.records > 0;) {
      options.failed.throwIfAborted()
      if (Date.now() - writtenAt > IDLE_MS) {
        const end = await asking(() => target.batches.listOffset(topic, partition, 'highWatermark'))
        if (end !== this.position.target) return false
      }

      // The next chunk is read while this one is written.
      const after = chunk.ends[chunk.ends.length - 1]
      const [appended, prepared] = await Promise.allSettled([
        appendChunk(target.batches, this.#place, chunk).finally(() => (writtenAt = Date.now())),
        this.#prepare({ source: chunk.next, target: after.target }, chunk.ends, options),
      ])
      if (appended.status === 'rejected') throw appended.reason
      if (!appended.value) return false

      this.position = after
      this.left = Math.max(0, options.end - chunk.next)
      options.onWritten(chunk)
      if (prepared.status === 'rejected') throw prepared.reason
      chunk = prepared.value
    }
    this.left = 0
    return true
  }

  /**
   * Reads a chunk, and stores its batches as pending.
   * @param {Position} start
   * @param {Position[]} inFlight
   * @param {WriteOptions} options
   */
  async #prepare(start, inFlight, { end, packing, checkpoints }) {
    const chunk = await readChunk(this.#clients.source.batches, this.#place, start, end, packing)
    if (chunk.records > 0) {
      const producer = await this.#clients.producerId()
      const pending = [...inFlight, ...chunk.ends]
      await checkpoints.write([[this.partition, { ...this.checkpoint, producer, pending }]])
    }
    return chunk
  }

  /**
   * Translates an offset of the source to the target's, or returns undefined if that needs records to be read.
   * @param {number} offset an offset in the source
   */
  translateAtOnce(offset) {
    const { start, position } = this
    if (offset <= start) return 0
    if (offset >= position.source) return position.target
    return position.source - start === position.target ? offset - start : undefined
  }

  /**
   * Translates the offsets that `translateAtOnce` can't, by reading records.
   * @param {number[]} offsets ascending
   * @param {Rules} rules
   */
  async translate(offsets, rules) {
    // Compaction may have removed records since they were copied, so they are found by their content.
    if (rules.sourceCompacts || this.lost !== undefined)
      return (await this.#compareAll({ ...rules, removableBefore: Infinity, translate: offsets })).translated

    // Retention removes only the start of a log, so counting from the end is exact.
    const translated = []
    let { source, target } = this.position
    for (const offset of [...offsets].reverse()) {
      target -= await countRecords(this.#clients.source.batches, this.#place, offset, source)
      source = offset
      translated.push(target)
    }
    return translated.reverse()
  }

  /**
   * Compares all copied records.
   * @param {BothConfigs} configs
   * @param {(records: number) => void} onProgress
   */
  async verify(configs, onProgress) {
    const rules = rulesOf(configs.source, configs.target)
    const outcome = await this.#compareAll(rules, onProgress)
    // A hole may also follow the last record.
    await this.#compare(
      this.position,
      { ...this.position, source: Math.max(this.#stable, this.position.source) },
      rules,
    )

    // These rules let compaction and `retention.bytes` explain any missing record, so those cases need stricter checks.
    if (outcome.records === this.position.target || rules.removableBefore < Infinity) return outcome
    if (rules.sourceCompacts) {
      const source = await this.#log('source', configs)
      const target = await this.#log('target', configs)
      const description = await differingKey(
        this.#place,
        { ...source, ...(this.lost !== undefined && { expiry: Infinity }) },
        target,
      )
      if (description) throw this.differs(description)
    } else if (outcome.gone > 0 && !compacts(configs.target))
      await this.#compareAll({ ...rules, removableBefore: (await this.#log('target', configs)).expiry })
    return outcome
  }

  /**
   * Resolves with a target offset if the source has deleted the records below it before their time, and the target has
   * not.
   * @param {number} low the source's log start offset
   * @param {BothConfigs} configs
   */
  async deletedBelow(low, configs) {
    const rules = rulesOf(configs.source, configs.target)
    if (low <= this.start || this.position.target === 0 || rules.sourceCompacts) return undefined
    const { expiry } = await this.#log('source', configs)
    const end = this.translateAtOnce(low) ?? (await this.translate([low], rules))[0]
    for await (const records of recordsOf(this.#clients.target.batches, this.#place, 0, end))
      if (records.some(({ timestamp }) => Number(timestamp) >= expiry)) return end
  }

  /**
   * @param {'source' | 'target'} side
   * @param {BothConfigs} configs
   * @returns {Promise<import('./removals.js').Log>}
   */
  async #log(side, configs) {
    const client = this.#clients[side].batches
    const expiry = Math.max(await expiryOf(client, this.#place, configs[side]), expiredBefore(configs.source))
    return { client, end: this.position[side], expiry }
  }

  /** @param {string} what */
  differs(what) {
    return new KafkaJSNonRetriableError(`The copy of ${this.name} differs: ${what}. ${START_OVER}`)
  }

  /**
   * @param {Rules & { translate?: number[] }} options
   * @param {(records: number) => void} [onProgress]
   */
  async #compareAll(options, onProgress) {
    const outcome = await this.#compare({ source: this.start, target: 0 }, this.position, options, onProgress)
    if (!outcome.difference) return outcome
    const { source, target } = outcome.difference
    const what =
      target === undefined
        ? `the target lacks the record at offset ${source} of the source`
        : source === undefined
          ? `the record at offset ${target} of the target is not in the source`
          : `the record at offset ${target} of the target is not the one at offset ${source} of the source`
    throw this.differs(what)
  }

  /**
   * @param {Position} start
   * @param {Position} end
   * @param {Rules & { findsEnd?: boolean, translate?: number[] }} options
   * @param {(records: number) => void} [onProgress]
   * @returns {Promise<Comparison>}
   */
  async #compare(start, end, options, onProgress = () => {}) {
    const { source, target } = this.#clients
    const given = { ...this.#place, start, end, findsEnd: false, ...options }
    /** @type {Comparison} */
    const outcome = await asking(() => source.batches.compare(target.batches, given, onProgress))
    this.lost ??= outcome.lost
    // The target may have got the records before the source lost them.
    const mayBeHole = outcome.difference && outcome.lost !== undefined && !options.sourceCompacts
    return mayBeHole ? this.#compare(start, end, { ...options, sourceCompacts: true }) : outcome
  }
}
