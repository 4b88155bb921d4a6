// Writes a partition of a table into a snapshot without the rows that were replaced or deleted. The brokers compact
// only now and then. Like a table, it holds the partition in memory.
import { FilesReader } from '../tabmq.js'
import { UPSTREAM_HEADER, breaks } from '../base/index.js'
import { decodeBatches, rowKeyOf } from '../kafka/index.js'
import { namedFileError } from './saved-partition.js'
import { CHECKPOINT, partsOf } from './segments.js'
import { thinned } from './thinned-batch.js'
import { joined } from './topic-files.js'

/** @import { KafkaMessage } from '../index.js' */
/** @import { Sink } from './export.js' */
/** @import { Output } from './saved-partition.js' */

/** @typedef {{ bytes: Uint8Array, isControl: boolean, offsets: number[] }} Batch */

/** @implements {Sink} */
export class TablePartition {
  #sink
  #output
  #position
  #pause

  /**
   * The pieces of each file. The indexes are left out, because they would not fit any more.
   * @type {Map<string, Uint8Array[]>}
   */
  #files = new Map()

  /**
   * @param {Sink} sink gets the files at the end
   * @param {Output} output
   * @param {number | undefined} position where the tail begins, if the table is bound
   */
  constructor(sink, output, position) {
    this.#sink = sink
    this.#output = output
    this.#position = position
    this.#pause = breaks(output.signal)
  }

  /** @param {[path: string, bytes: Uint8Array][]} pieces */
  async append(pieces) {
    await this.#output.grow(pieces.reduce((sum, [, { length }]) => sum + length, 0))
    for (const [path, piece] of pieces.filter(([path]) => path.endsWith('.log') || path.endsWith(CHECKPOINT)))
      if (!this.#files.get(path)?.push(piece)) this.#files.set(path, [piece])
  }

  discard() {
    this.#files.clear()
  }

  /** @param {{ start: number, end: number }} offsets */
  async end(offsets) {
    const files = [...this.#files].map(([path, pieces]) => ({ path, bytes: joined(pieces) }))
    this.#files.clear()
    const logs = files.filter(({ path }) => path.endsWith('.log'))
    const { batches, kept } = await this.#survey(logs, offsets.start)

    for (const [at, log] of logs.entries()) log.bytes = await this.#thin(batches[at], kept)
    for (const { path, bytes } of files) await this.#sink.append([[path, bytes]])
    await this.#sink.end(offsets)
  }

  /**
   * The batches of each file, and the offsets of the records that stay.
   * @param {{ path: string, bytes: Uint8Array }[]} logs
   * @param {number} start
   */
  async #survey(logs, start) {
    const uncommitted = await this.#uncommitted(logs)
    /** @type {Map<string, number>} */
    const latest = new Map()
    /** @param {KafkaMessage} record */
    const note = (record) => {
      for (const role of this.#rolesOf(record)) latest.set(role, Number(record.offset))
    }

    const batches = logs.map(() => /** @type {Batch[]} */ ([]))
    for (const [index, { bytes }] of logs.entries())
      for (const part of partsOf(bytes).map(([from, to]) => bytes.subarray(from, to))) {
        await this.#pause()
        for (const { at, size, baseOffset, control, messages } of decodeBatches(part)) {
          const records = /** @type {KafkaMessage[]} */ (messages)
          const offsets = records.map(({ offset }) => Number(offset))
          batches[index].push({ bytes: part.subarray(at, at + size), isControl: control, offsets })
          if (!uncommitted.has(baseOffset)) records.filter((_, at) => offsets[at] >= start).forEach(note)
        }
      }
    return { batches, kept: new Set(latest.values()) }
  }

  /**
   * A record stays if it is the last one with one of its roles.
   * @param {KafkaMessage} record
   */
  #rolesOf(record) {
    if (!record.key || Number(record.offset) >= (this.#position ?? Infinity)) return [`offset ${record.offset}`]
    const key = rowKeyOf(record.key)
    const isFromServer = record.headers[UPSTREAM_HEADER]?.toString() === 'false'
    // The first outbox needs the server's row as the base of a change.
    return this.#position === undefined && isFromServer ? [`row ${key}`, `base ${key}`] : [`row ${key}`]
  }

  /**
   * The first offsets of the markers, and of the batches of aborted and open transactions.
   * @param {{ path: string, bytes: Uint8Array }[]} logs
   * @returns {Promise<Set<number>>}
   */
  async #uncommitted(logs) {
    const reader = new FilesReader(true)
    try {
      for (const { path, bytes } of logs)
        for (const [from, to] of partsOf(bytes)) {
          await this.#pause()
          // A reader expects the partitions of a topic from 0 on.
          reader.read(path.replace(/\d+\//, '0/'), bytes.subarray(from, to), from)
        }
      return new Set(reader.finish().partitions[0].leftOut)
    } catch (error) {
      throw namedFileError(error, logs[0].path)
    } finally {
      reader.free()
    }
  }

  /**
   * @param {Batch[]} batches of one file
   * @param {Set<number>} kept
   */
  async #thin(batches, kept) {
    const pieces = []
    for (const batch of batches) {
      const { bytes, isControl, offsets } = batch
      const isKept = offsets.map((offset) => kept.has(offset))
      if (isControl || isKept.every(Boolean)) pieces.push(bytes)
      // Without its last batch, a file would look as if another were missing behind it.
      else if (isKept.includes(true) || batch === batches.at(-1)) pieces.push(thinned(bytes, isKept))
      await this.#pause()
    }
    return joined(pieces)
  }
}
