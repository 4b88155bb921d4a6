// A file whose parts can be used like Uint8Arrays: one that exists, or a temporary one.
import { randomUUID } from 'node:crypto'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TabmqSnapshotError } from '../../base/index.js'
import { checkRoom, unusable } from './temporary-folder.js'

const PIECE_BYTES = 1 << 20
/** A temporary file has its first bytes in memory, so that small snapshots need no folder. */
export const MEMORY_BYTES = 16 << 20
/** More than the largest batch and the largest manifest. Only a wrong file needs a longer read. */
const READ_BYTES_MAX = 128 << 20

/** An open file that is read in parts, so that it need not fit into memory. */
export class OpenFile {
  size = 0
  #name
  /** @type {number | undefined} */
  #descriptor
  /** The first bytes of a temporary file, which stay in memory. The disk has the rest. */
  #head
  /** All reads share this buffer, because the garbage collector frees large buffers late. */
  #buffer = new Uint8Array()

  /**
   * @param {string} name for messages
   * @param {number} [descriptor] Without it, the file is temporary and empty.
   */
  constructor(name, descriptor) {
    this.#name = name
    this.#descriptor = descriptor
    this.#head = new Uint8Array(descriptor === undefined ? MEMORY_BYTES : 0)
    if (descriptor !== undefined) this.size = fs.fstatSync(descriptor).size
  }

  /**
   * Throws unless so many more bytes fit into a temporary file.
   * @param {number} bytes
   */
  checkRoom(bytes) {
    if (this.size + bytes > MEMORY_BYTES) checkRoom(tmpdir(), bytes)
  }

  /**
   * Adds bytes at the end. After an error, the file is as it was.
   * @param {Uint8Array} bytes
   */
  append(bytes) {
    const first = bytes.subarray(0, Math.max(0, this.#head.length - this.size))
    if (first.length > 0) this.#head.set(first, this.size)

    // The disk must not fill up, because a data folder may be on it too.
    this.checkRoom(bytes.length)
    try {
      for (let done = first.length; done < bytes.length;) {
        this.#descriptor ??= openUnnamed()
        done += fs.writeSync(this.#descriptor, bytes, done, bytes.length - done, this.size + done - this.#head.length)
      }
    } catch (error) {
      throw unusable(tmpdir(), error)
    }
    this.size += bytes.length
  }

  /** @returns {import('../../zip/format.js').Readable} */
  part(start = 0, length = this.size) {
    return { length, subarray: (from, to) => this.#read(start + from, Math.max(0, Math.min(to, length) - from)) }
  }

  /**
   * @param {number} at
   * @param {number} length
   */
  #read(at, length) {
    if (length > READ_BYTES_MAX)
      throw new TabmqSnapshotError('zip', { detail: `${this.#name} has ${length} bytes in a row that are no batches` })
    if (length > this.#buffer.length) this.#buffer = new Uint8Array(Math.ceil(length / PIECE_BYTES) * PIECE_BYTES)

    const first = this.#head.subarray(at, at + length)
    this.#buffer.set(first)
    for (let done = first.length; done < length;) {
      const count = fs.readSync(
        this.#descriptor ?? -1,
        this.#buffer,
        done,
        length - done,
        at + done - this.#head.length,
      )
      if (count === 0) throw new TabmqSnapshotError('zip', { detail: `${this.#name} has become shorter` })
      done += count
    }
    return this.#buffer.subarray(0, length)
  }

  close() {
    if (this.#descriptor !== undefined && this.#descriptor >= 0) fs.closeSync(this.#descriptor)
    // A late read must not get another file that has the same descriptor.
    this.#descriptor = -1
  }
}

/**
 * Reads a part piece by piece. Each piece is valid only until the next read of its file.
 * @param {import('../../zip/format.js').Readable} part
 */
export function* piecesIn(part) {
  for (let at = 0; at < part.length; at += PIECE_BYTES) yield part.subarray(at, at + PIECE_BYTES)
}

/** Opens a temporary file and unlinks it at once, so that the system frees it however the process ends. */
function openUnnamed() {
  const path = join(tmpdir(), `tabmq-${randomUUID()}`)
  const descriptor = fs.openSync(path, 'wx+', 0o600)
  fs.unlinkSync(path)
  return descriptor
}
