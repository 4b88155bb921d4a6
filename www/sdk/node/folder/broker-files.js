// The files of a broker's folder, for the storage in its wasm. `Files` in src/storage/folder/files.rs describes each call.
import fs from 'node:fs'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import { underLease } from './lease.js'
import { syncFolder } from './sync.js'

/** The names of the first files. Those with chunks are named by their number. */
const NAMES = ['index', 'index.next', 'reserve']
const OPEN_FILES_MAX = 128

/** @param {number} file */
const nameOf = (file) => NAMES[file] ?? `${String(file).padStart(10, '0')}.log`
/** -1 for a file that is not the storage's. @param {string} name */
const fileOf = (name) => (/^\d{10}\.log$/.test(name) ? Number.parseInt(name) : NAMES.indexOf(name))

export class BrokerFiles {
  #lease
  /** The descriptors of open files, the least recently used first. @type {Map<number, number>} */ #open = new Map()
  #areNamesSynced = false

  /** @param {import('./lease.js').Lease} lease */
  constructor(lease) {
    this.#lease = lease
  }

  list() {
    return this.#call(() => {
      const { path } = this.#lease
      if (fs.mkdirSync(path, { recursive: true })) syncFolder(dirname(path))
      const names = fs.readdirSync(path).filter((name) => fileOf(name) >= 0)
      return names.map((name) => [fileOf(name), fs.statSync(join(path, name)).size])
    })
  }

  /** @param {number} file @param {number} at @param {Uint8Array} into */
  read(file, at, into) {
    this.#call(() => {
      if (!this.#open.has(file) && !fs.existsSync(this.#path(file))) return
      const descriptor = this.#descriptor(file)
      for (let done = 0, last = 1; done < into.length && last > 0; done += last)
        last = fs.readSync(descriptor, into, done, into.length - done, at + done)
    })
  }

  /** @param {number} file @param {number} at @param {Uint8Array} bytes */
  write(file, at, bytes) {
    this.#call(() => {
      if (at === 0) this.#areNamesSynced = false
      const descriptor = this.#descriptor(file)
      for (let done = 0; done < bytes.length;)
        done += fs.writeSync(descriptor, bytes, done, bytes.length - done, at + done)
    })
  }

  /** @param {number} file @param {number} size */
  truncate(file, size) {
    this.#call(() => fs.ftruncateSync(this.#descriptor(file), size))
  }

  /** @param {number} file */
  remove(file) {
    this.#call(() => {
      this.#close(file)
      fs.rmSync(this.#path(file), { force: true })
    })
  }

  /** @param {number} from @param {number} to */
  rename(from, to) {
    this.#call(() => {
      this.#close(from)
      this.#close(to)
      fs.renameSync(this.#path(from), this.#path(to))
      this.#areNamesSynced = false
    })
  }

  /** @param {number} file */
  sync(file) {
    this.#call(() => {
      fs.fdatasyncSync(this.#descriptor(file))
      if (!this.#areNamesSynced) syncFolder(this.#lease.path)
      this.#areNamesSynced = true
    })
  }

  freeBytes() {
    try {
      const { bavail, bsize, blocks } = fs.statfsSync(this.#lease.path)
      return blocks > 0 ? bavail * bsize : Infinity
    } catch {
      // Only a write can tell.
      return Infinity
    }
  }

  close() {
    for (const file of [...this.#open.keys()]) this.#close(file)
  }

  /** @template T @param {() => T} work */
  #call(work) {
    try {
      return underLease(this.#lease, work)
    } catch (error) {
      // A user's quota is a full disk, too. Node has no code for it.
      if (error.errno === -constants.errno.EDQUOT) error.code = 'ENOSPC'
      throw error
    }
  }

  /** @param {number} file */
  #path(file) {
    return join(this.#lease.path, nameOf(file))
  }

  /** @param {number} file */
  #descriptor(file) {
    const descriptor = this.#open.get(file) ?? fs.openSync(this.#path(file), fs.constants.O_RDWR | fs.constants.O_CREAT)
    this.#open.delete(file)
    this.#open.set(file, descriptor)
    if (this.#open.size > OPEN_FILES_MAX) this.#close(/** @type {number} */ (this.#open.keys().next().value))
    return descriptor
  }

  /** @param {number} file */
  #close(file) {
    const descriptor = this.#open.get(file)
    this.#open.delete(file)
    if (descriptor !== undefined) fs.closeSync(descriptor)
  }
}
