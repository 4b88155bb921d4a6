// Writes a partition into a snapshot, with one file in memory at a time.
import { FilesReader } from '../tabmq.js'
import { TabmqFileError, breaks } from '../base/index.js'
import { folderOf } from './manifest.js'
import { directoryOf, partsOf } from './segments.js'
import { joined } from './topic-files.js'

/** @typedef {import('./export.js').Sink} Sink */
/**
 * @typedef {Object} Output
 * @property {(path: string, bytes: Uint8Array<ArrayBuffer>) => Promise<void>} add writes a file of the .zip
 * @property {(bytes: number) => unknown} grow is awaited after each read
 * @property {{ read(batches: Uint8Array): void, clear(): void }[]} readers the readers of the journal
 * @property {AbortSignal} [signal]
 */

/** @implements {Sink} */
export class SavedPartition {
  #entry
  #output
  #pause

  /**
   * Counts the committed records. It also refuses what `restore` would refuse, so that such a problem shows while the
   * cluster still exists.
   */
  #reader = new FilesReader(true)

  /** @type {string[]} */
  #written = []
  #logBytes = 0
  /** @type {{ path: string, pieces: Uint8Array[] } | undefined} */
  #file

  /**
   * @param {Required<import('./manifest.js').TopicEntry>} entry gets the partition
   * @param {Output} output
   */
  constructor(entry, output) {
    this.#entry = entry
    this.#output = output
    this.#pause = breaks(output.signal)
  }

  /** @param {[path: string, bytes: Uint8Array][]} pieces */
  async append(pieces) {
    await this.#output.grow(pieces.reduce((sum, [, { length }]) => sum + length, 0))
    for (const [path, piece] of pieces) {
      if (path !== this.#file?.path) await this.#writeFile()
      this.#file ??= { path, pieces: [] }
      this.#file.pieces.push(piece)
    }
  }

  discard() {
    this.#entry.discarded = this.#entry.discarded.concat(this.#written.splice(0))
    this.#reader.free()
    this.#reader = new FilesReader(true)
    this.#logBytes = 0
    this.#file = undefined
    for (const reader of this.#output.readers) reader.clear()
  }

  /** @param {{ start: number, end: number }} offsets */
  async end({ start, end }) {
    await this.#writeFile()
    const [scanned] = this.#checked(() => this.#reader.finish()).partitions
    this.#reader.free()
    this.#entry.partitions.push({
      start: Math.max(start, scanned.start),
      end,
      records: scanned.records,
      bytes: this.#logBytes,
    })
  }

  async #writeFile() {
    if (!this.#file) return
    const path = this.#file.path
    const bytes = joined(this.#file.pieces)
    this.#file = undefined
    this.#written.push(path)
    for (const [from, to] of path.endsWith('.log') ? partsOf(bytes) : []) {
      await this.#pause()
      // The path is rewritten to partition 0, because a reader expects the partitions of a topic from 0 on.
      this.#checked(() => this.#reader.read(path.replace(/\d+\//, '0/'), bytes.subarray(from, to), from))
      for (const reader of this.#output.readers) reader.read(bytes.subarray(from, to))
      this.#logBytes += to - from
    }
    await this.#output.add(folderOf(this.#entry.topic) + path, bytes)
  }

  /**
   * @template T
   * @param {() => T} read
   */
  #checked(read) {
    try {
      return read()
    } catch (error) {
      throw namedFileError(error, this.#written[0])
    }
  }
}

/**
 * An error of a `FilesReader`, which has got the files as those of partition 0.
 * @param {{ at?: number, file: string }} error
 * @param {string} path of any file of the real partition
 */
export function namedFileError(error, path) {
  if (error?.at === undefined) return error
  return new TabmqFileError(JSON.parse(JSON.stringify(error).replaceAll(directoryOf(error.file), directoryOf(path))))
}
