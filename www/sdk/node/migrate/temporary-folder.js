// The private folder of a temporary cluster. It is removed when its process ends. If the process is killed, the next
// one that needs such a folder removes it.
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve, sep } from 'node:path'
import { KafkaJSNonRetriableError } from '../../base/index.js'
import { DataFolder } from '../folder/data-folder.js'
import { availableBytes } from '../folder/free-space.js'
import { holderOf, isRunning, tryLock } from '../folder/lock.js'
import { NO_BASE } from '../folder/overlay-files.js'
import { removeTree } from '../folder/remove.js'

/** The name of a temporary folder, which includes the id of its process. */
const NAME = /^tabmq-migrate-(\d+)-\w{6}$/
/** A folder gets its lock within this time, in ms. */
const LOCKED_WITHIN_MS = 60000
/** What brokers need beside their records: the reserves, and the metadata. */
const SPARE_BYTES = 16 << 20
/** The environment variable that moves the folder for temporary files. */
export const TEMP_VARIABLE = process.platform === 'win32' ? 'TEMP' : 'TMPDIR'
const SIGNALS = /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])
/** Marks the signal handlers of all copies of the package in a process. */
const HANDLER = Symbol.for('tabmq.temporaryFolders')

/** @type {Set<TemporaryFolder>} */
const open = new Set()
const removeAll = () => open.forEach((folder) => folder.remove())

/**
 * Removes the folders if a signal is about to end the process. A signal that nobody else handles does that without the
 * event `exit`.
 * @param {NodeJS.Signals} signal
 */
function onSignal(signal) {
  if (process.listeners(signal).some((listener) => !(HANDLER in listener))) return
  removeAll()
  process.kill(process.pid, signal)
}
Object.defineProperty(onSignal, HANDLER, {})

/** @param {string} [source] the path of a data folder, which must stay unchanged */
export async function temporaryFolder(source) {
  const parent = resolve(tmpdir())
  let path
  try {
    const within = (/** @type {string} */ folder) => join(fs.realpathSync(folder), sep)
    if (source && within(parent).startsWith(within(source)))
      throw new Error('it is inside the data folder, which must stay unchanged')

    await removeAbandoned(parent)
    // `mkdtemp` makes a folder that only its owner can open.
    path = fs.mkdtempSync(join(parent, `tabmq-migrate-${process.pid}-`))
    const lock = await tryLock(path)
    if ('holder' in lock) throw new Error(`${path} is in use by ${lock.holder}`)
    return new TemporaryFolder(parent, path, lock.release)
  } catch (error) {
    if (path) removeTree(path)
    throw unusable(parent, error)
  }
}

/** A folder that holds the data of one temporary cluster. */
export class TemporaryFolder {
  #parent
  #release

  /**
   * @param {string} parent
   * @param {string} path
   * @param {() => void} release its lock
   */
  constructor(parent, path, release) {
    this.#parent = parent
    this.#release = release
    this.path = path

    if (open.add(this).size > 1) return
    process.on('exit', removeAll)
    // This handler must run first, so that it still sees a program's `once` handler among the listeners.
    for (const signal of SIGNALS) process.prependListener(signal, onSignal)
  }

  /**
   * The folder of a cluster: empty, or the overlay of a data folder.
   * @param {AbortSignal} closed
   * @param {import('./source-folder.js').SourceFolder} [source]
   */
  openData(closed, source) {
    const path = join(this.path, 'data')
    try {
      fs.mkdirSync(path)
      source?.copyCatalog(path)
    } catch (error) {
      throw this.failure(error)
    }
    return new DataFolder(path, closed, () => {}, source ?? { path, baseOf: () => NO_BASE })
  }

  /**
   * Throws unless the disk has room, as far as it tells.
   * @param {number} bytes
   */
  checkRoom(bytes) {
    checkRoom(this.#parent, bytes)
  }

  /**
   * The error for a write that has failed.
   * @param {Error} cause
   */
  failure(cause) {
    return unusable(this.#parent, cause)
  }

  remove() {
    if (!open.delete(this)) return
    this.#release()
    try {
      removeTree(this.path)
    } catch (error) {
      console.warn(`tabmq: the temporary folder ${this.path} could not be removed: ${error.message}`)
    }

    if (open.size > 0) return
    process.off('exit', removeAll)
    for (const signal of SIGNALS) process.off(signal, onSignal)
  }
}

/**
 * Removes the folders that this user's killed processes have left.
 * @param {string} parent
 */
async function removeAbandoned(parent) {
  for (const name of await fs.promises.readdir(parent).catch(() => [])) {
    const path = join(parent, name)
    const id = Number(NAME.exec(name)?.[1])
    if (!id) continue
    try {
      const stat = fs.lstatSync(path)
      if (!stat.isDirectory() || stat.uid !== (process.getuid?.() ?? stat.uid)) continue
      // Only the lock tells for certain, because the process may be in another container.
      const mayLackLock = isRunning(id) && Date.now() - stat.mtimeMs < LOCKED_WITHIN_MS
      if (!mayLackLock && !(await holderOf(path))) await fs.promises.rm(path, { recursive: true, force: true })
    } catch {
      // Another process may be removing it, too.
    }
  }
}

/**
 * @param {string} parent the folder for temporary files
 * @param {number} bytes
 */
export function checkRoom(parent, bytes) {
  const free = freeBytes(parent)
  const inMb = (/** @type {number} */ count) => `${Math.ceil(count / 1e6)} MB`
  if (free < bytes + SPARE_BYTES)
    throw unusable(parent, new Error(`its disk has ${inMb(free)} free, but ${inMb(bytes + SPARE_BYTES)} are needed`))
}

/** @param {string} path */
function freeBytes(path) {
  try {
    const disk = fs.statfsSync(path)
    return disk.blocks > 0 ? availableBytes(disk) : Infinity
  } catch {
    return Infinity
  }
}

/**
 * @param {string} parent
 * @param {Error} cause
 */
export const unusable = (parent, cause) =>
  new KafkaJSNonRetriableError(
    `The folder for temporary files, ${parent}, can't be used: ${cause.message}. Set ${TEMP_VARIABLE} to a folder with free space.`,
    { cause },
  )
