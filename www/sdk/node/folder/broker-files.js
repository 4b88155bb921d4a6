// The files of a broker's folder, for the storage in its wasm. `Files` in src/kafka/storage/folder/files.rs describes
// each call.
import fs from 'node:fs'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import { FlushThreads } from './flush-threads.js'
import { availableBytes } from './free-space.js'
import { countFlush, underLease } from './lease.js'
import { removeFile } from './remove.js'
import { rename } from './rename.js'
import { syncFolder, syncFolderLater } from './sync.js'

/** The names of the files 0, 1 and 2. The others hold records, and are named by their number. */
const NAMES = ['index', 'index.next', 'reserve']
/** After a lack of descriptors, fewer files stay open for this many ms. */
const SHORTAGE_MS = 60000
const FLUSHES_AT_ONCE = 4
/** A thread needs about five descriptors, so a broker that may open few files gets few threads. */
const FILES_PER_THREAD = 32

/** @param {number} file */
export const nameOf = (file) => NAMES[file] ?? `${String(file).padStart(10, '0')}.log`
/**
 * Returns the number of the file with this name, or -1 if it is not one of the storage's.
 * @param {string} name
 */
export const fileOf = (name) => (/^\d{10}\.log$/.test(name) ? Number.parseInt(name) : NAMES.indexOf(name))

/** @param {NodeJS.ErrnoException} error */
const lacksDescriptor = ({ code }) => code === 'EMFILE' || code === 'ENFILE'

/** The file operations that one broker's storage calls. All but `flush` block its thread. */
export class BrokerFiles {
  #lease
  #threads

  /**
   * The descriptors of open files, the least recently used first.
   * @type {Map<number, number>}
   */
  #descriptors = new Map()

  /**
   * The descriptors that are being flushed, and whether each must be closed afterwards.
   * @type {Map<number, boolean>}
   */
  #flushing = new Map()

  #areNamesSynced = false
  #openMax
  #shortage = { openMax: 0, until: 0 }

  /**
   * @param {import('./lease.js').Lease} lease
   * @param {number} openMax the most files that stay open
   */
  constructor(lease, openMax) {
    this.#lease = lease
    this.#openMax = openMax
    this.#threads = new FlushThreads(Math.min(FLUSHES_AT_ONCE, Math.ceil(openMax / FILES_PER_THREAD)))
  }

  list() {
    return this.#call('list', () => {
      const { path, refusal } = this.#lease
      if (refusal) throw new Error(refusal)
      if (fs.mkdirSync(path, { recursive: true, mode: 0o700 })) syncFolder(dirname(path))
      const names = fs.readdirSync(path).filter((name) => fileOf(name) >= 0)
      return names.map((name) => [fileOf(name), fs.statSync(join(path, name)).size])
    })
  }

  /**
   * @param {number} file
   * @param {number} at
   * @param {Uint8Array} into
   */
  read(file, at, into) {
    this.#call('read', () => {
      if (!this.#descriptors.has(file) && !fs.existsSync(this.#path(file))) return
      const descriptor = this.#descriptor(file)
      for (let bytesDone = 0, bytesRead = 1; bytesDone < into.length && bytesRead > 0; bytesDone += bytesRead)
        bytesRead = fs.readSync(descriptor, into, bytesDone, into.length - bytesDone, at + bytesDone)
    })
  }

  /**
   * @param {number} file
   * @param {number} at
   * @param {Uint8Array} bytes
   */
  write(file, at, bytes) {
    this.#call('write', () => {
      if (at === 0) this.#areNamesSynced = false
      const descriptor = this.#descriptor(file)
      for (let bytesDone = 0; bytesDone < bytes.length;)
        bytesDone += fs.writeSync(descriptor, bytes, bytesDone, bytes.length - bytesDone, at + bytesDone)
      if (this.#isDeleted(file, descriptor)) throw Object.assign(new Error('the file was deleted'), { code: 'DELETED' })
      Atomics.add(this.#lease.writes, 0, 1)
    })
  }

  /**
   * @param {number} file
   * @param {number} size
   */
  truncate(file, size) {
    this.#call('truncate', () => fs.ftruncateSync(this.#descriptor(file), size))
  }

  /** @param {number} file */
  remove(file) {
    this.#call('remove', () => {
      this.#close(file)
      removeFile(this.#path(file))
    })
  }

  /** @param {number} file */
  setAside(file) {
    this.#call('rename', () => {
      const path = this.#path(file)
      let count = 1
      while (fs.existsSync(`${path}.${count}.aside`)) count++
      this.#close(file)
      rename(path, `${path}.${count}.aside`)
    })
  }

  /**
   * @param {number} from
   * @param {number} to
   */
  rename(from, to) {
    this.#call('rename', () => {
      this.#close(from)
      this.#close(to)
      rename(this.#path(from), this.#path(to))
      this.#areNamesSynced = false
    })
  }

  /**
   * Settles only when none of its flushes is under way any more.
   * @param {Uint32Array} files
   */
  async flush(files) {
    const steps = Array.from(files, (file) => () => this.#flushFile(file))
    if (!this.#areNamesSynced) steps.push(() => this.#flushNames())
    // A file keeps its descriptor during its flush, so a process that lacks them flushes one file at a time.
    let errors = await this.#flushInLanes(steps, FLUSHES_AT_ONCE)
    if (errors.length > 0 && errors.every(lacksDescriptor)) errors = await this.#flushInLanes(steps, 1)
    if (errors.length > 0) throw this.#named(errors[0])
  }

  freeBytes() {
    try {
      const disk = this.#call('statfs', () => fs.statfsSync(this.#lease.path))
      return disk.blocks > 0 ? availableBytes(disk) : Infinity
    } catch {
      // The free space is unknown, so only a failed write will show that the disk is full.
      return Infinity
    }
  }

  close() {
    this.#keepOpen(0)
    this.#threads.close()
  }

  /**
   * Returns the errors. Each one ends its lane.
   * @param {(() => Promise<void>)[]} steps
   * @param {number} count how many run at a time
   * @returns {Promise<NodeJS.ErrnoException[]>}
   */
  async #flushInLanes(steps, count) {
    const waiting = steps.values()
    const flushInTurn = async () => {
      for (const step of waiting) await countFlush(this.#lease, step)
    }
    const lanes = await Promise.allSettled(steps.slice(0, count).map(flushInTurn))
    return lanes.flatMap((lane) => (lane.status === 'rejected' ? lane.reason : []))
  }

  /** @param {number} file */
  async #flushFile(file) {
    const descriptor = this.#call('sync', () => this.#descriptor(file))
    this.#flushing.set(descriptor, false)
    try {
      await this.#threads.flush('fdatasync', descriptor)
    } finally {
      const isClosed = this.#flushing.get(descriptor)
      this.#flushing.delete(descriptor)
      if (isClosed) fs.closeSync(descriptor)
    }
  }

  async #flushNames() {
    await this.#call('sync', () => syncFolderLater(this.#lease.path, this.#threads))
    this.#areNamesSynced = true
  }

  /**
   * Gives an error the code that the storage knows it by.
   * @param {NodeJS.ErrnoException} error
   */
  #named(error) {
    // A user's quota is a full disk, too. Node has no code for it.
    if (error.errno === -constants.errno.EDQUOT) error.code = 'ENOSPC'
    if (error.code === 'ENOENT' && !fs.existsSync(this.#lease.path)) error.code = 'DELETED'
    return error
  }

  /**
   * @template T
   * @param {import('./lease.js').Call} name
   * @param {() => T} work is repeated if it lacks a descriptor
   * @returns {T}
   */
  #call(name, work) {
    try {
      return underLease(this.#lease, name, work)
    } catch (error) {
      if (!lacksDescriptor(error)) throw this.#named(error)
      if (this.#descriptors.size === 0) {
        error.message += '. Raise the limit of open files (ulimit -n), or close files and connections.'
        throw error
      }
    }
    // The process is out of descriptors. Half of the files are closed, so that sockets get some too.
    this.#keepOpen(this.#descriptors.size >> 1)
    this.#shortage = { openMax: Math.max(1, this.#descriptors.size), until: performance.now() + SHORTAGE_MS }
    return this.#call(name, work)
  }

  /**
   * True if the file was deleted or replaced. A write would not show that, because the descriptor still accepts it.
   * @param {number} file
   * @param {number} descriptor
   */
  #isDeleted(file, descriptor) {
    const statsAtPath = fs.statSync(this.#path(file), { throwIfNoEntry: false })
    return statsAtPath?.ino !== fs.fstatSync(descriptor).ino
  }

  /**
   * Closes all but the most recently used files.
   * @param {number} count
   */
  #keepOpen(count) {
    for (const file of this.#descriptors.keys()) {
      if (this.#descriptors.size <= count) break
      this.#close(file)
    }
  }

  /** @param {number} file */
  #path(file) {
    return join(this.#lease.path, nameOf(file))
  }

  /** @param {number} file */
  #descriptor(file) {
    if (!this.#descriptors.has(file))
      this.#keepOpen((performance.now() < this.#shortage.until ? this.#shortage.openMax : this.#openMax) - 1)
    const descriptor =
      this.#descriptors.get(file) ?? fs.openSync(this.#path(file), fs.constants.O_RDWR | fs.constants.O_CREAT, 0o600)
    this.#descriptors.delete(file)
    this.#descriptors.set(file, descriptor)
    return descriptor
  }

  /** @param {number} file */
  #close(file) {
    const descriptor = this.#descriptors.get(file)
    this.#descriptors.delete(file)
    if (descriptor === undefined) return
    if (this.#flushing.has(descriptor)) this.#flushing.set(descriptor, true)
    else fs.closeSync(descriptor)
  }
}
