// A snapshot's .zip as the source of a migration. It stays on the disk, and is read in pieces.
import fs from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import zlib from 'node:zlib'
import { TabmqSnapshotError, breaks } from '../../base/index.js'
import { STORED, checkContents, checkMethod, crc32, entriesIn, inZip, wrongIn } from '../../zip/index.js'

/** @typedef {import('../../zip/format.js').Entry} Entry */
/** @typedef {import('./temporary-folder.js').TemporaryFolder} TemporaryFolder */

const PIECE_BYTES = 1 << 20
/** Of one file in the .zip. A segment has at most 2 GiB, and the wasm's positions have 32 bits. */
const FILE_BYTES_MAX = 2 ** 32 - 1
/** Node has its own, faster one since 20.15. */
const checksum = zlib.crc32 ?? crc32

/** An open file, whose parts can be used like Uint8Arrays. */
class OpenFile {
  /** For all reads, because the garbage collector frees large buffers late. */
  #buffer = new Uint8Array()

  /** @param {string} path @param {string} flags */
  constructor(path, flags) {
    this.descriptor = fs.openSync(path, flags)
    this.path = path
  }

  /** @param {number} start @param {number} length @returns {import('../../zip/format.js').Readable} */
  part(start, length) {
    return { length, subarray: (from, to) => this.#read(start + from, Math.max(0, Math.min(to, length) - from)) }
  }

  /** @param {number} at @param {number} length */
  #read(at, length) {
    if (length > this.#buffer.length) this.#buffer = new Uint8Array(Math.ceil(length / PIECE_BYTES) * PIECE_BYTES)
    for (let done = 0; done < length;) {
      const count = fs.readSync(this.descriptor, this.#buffer, done, length - done, at + done)
      if (count === 0) throw new TabmqSnapshotError('zip', { detail: `${this.path} has become shorter` })
      done += count
    }
    return this.#buffer.subarray(0, length)
  }

  close() {
    // A late read must not get another file that has the same descriptor.
    if (this.descriptor >= 0) fs.closeSync(this.descriptor)
    this.descriptor = -1
  }
}

export class SnapshotFile {
  kind = /** @type {const} */ ('snapshot')
  #zip
  /** Has the contents of all deflated files. @type {OpenFile | undefined} */ #inflated
  #inflatedBytes = 0

  /** Reads the directory of the .zip. @param {string} path */
  constructor(path) {
    this.path = path
    this.#zip = new OpenFile(path, 'r')
    try {
      this.entries = entriesIn(path, this.#zip.part(0, fs.fstatSync(this.#zip.descriptor).size))
    } catch (error) {
      this.close()
      throw new TabmqSnapshotError('zip', { detail: error.message })
    }
  }

  /**
   * Checks the checksums, and resolves with the files by their paths. They can be read until `close`.
   * @param {TemporaryFolder} folder gets the deflated files, and must have room for a cluster with all
   * @param {AbortSignal} [signal]
   */
  async unpack(folder, signal) {
    const entries = [...this.entries]
    folder.checkRoom(entries.reduce((sum, [, { size, method }]) => sum + size * (method === STORED ? 1 : 2), 0))
    const pause = breaks(signal)
    /** @type {[string, import('../../zip/format.js').Readable][]} */ const files = []
    for (const [path, entry] of entries) {
      this.#inZip(() => {
        checkMethod(entry)
        if (entry.size > FILE_BYTES_MAX) throw wrongIn(entry, 'has more than 4 GiB')
      })
      const data = this.#zip.part(entry.from, entry.to - entry.from)
      const file = entry.method === STORED ? data : await this.#inflate(entry, data, folder, pause)
      let crc = 0
      for (let at = 0; at < file.length; at += PIECE_BYTES) {
        await pause()
        crc = checksum(file.subarray(at, at + PIECE_BYTES), crc)
      }
      this.#inZip(() => checkContents(entry, file.length, crc))
      files.push([path, file])
    }
    return Object.fromEntries(files)
  }

  /**
   * Stops soon after the size that the directory gives.
   * @param {Entry} entry @param {import('../../zip/format.js').Readable} data @param {TemporaryFolder} folder
   * @param {() => Promise<void>} pause
   */
  async #inflate(entry, data, folder, pause) {
    function* pieces() {
      for (let at = 0; at < data.length; at += PIECE_BYTES) yield data.subarray(at, at + PIECE_BYTES).slice()
    }
    const [input, output] = [Readable.from(pieces(), { objectMode: false }), zlib.createInflateRaw()]
    input.on('error', (error) => output.destroy(error)).pipe(output)
    const start = this.#inflatedBytes
    try {
      const file = (this.#inflated ??= new OpenFile(join(folder.path, 'inflated'), 'a+'))
      for await (const piece of output) {
        fs.appendFileSync(file.descriptor, piece)
        if ((this.#inflatedBytes += piece.length) - start > entry.size) break
        await pause()
      }
      return file.part(start, this.#inflatedBytes - start)
    } catch (error) {
      if (String(error?.code).startsWith('Z_'))
        this.#inZip(() => {
          throw wrongIn(entry, `is damaged: ${error.message}`)
        })
      throw ['open', 'write'].includes(error?.syscall) ? folder.failure(error) : error
    } finally {
      input.destroy()
    }
  }

  /** @param {() => void} check */
  #inZip(check) {
    try {
      inZip(this.path, check)
    } catch (error) {
      throw new TabmqSnapshotError('zip', { detail: error.message })
    }
  }

  close() {
    this.#zip.close()
    this.#inflated?.close()
  }
}
