// The folder of a cluster with a `dataDir`: its format's version and catalog in tabmq.json, and a folder for each
// broker. docs/dev/formats.md describes it.
import fs from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { clearInterval, setInterval } from 'node:timers'
import { TabmqClusterInUseError, TabmqStartError } from '../../base/index.js'
import { decodeText } from '../../text.js'
import { availableBytes } from './free-space.js'
import { Generations, checksumOf } from './generations.js'
import { newLease, revoke } from './lease.js'
import { LOCK_NAME, lastWrites, tryLock } from './lock.js'
import { removeTree } from './remove.js'
import { StallDetector } from './stalls.js'
import { nextOf, replaceFile, syncFolder, syncFoundFolder, syncParents } from './sync.js'

/** The folder's version, which covers every format in it. */
export const VERSION = 6
/** The file of cli/file-users.js. The number in its name is its format's version. */
export const USERS_FILE = 'file-users-1.txt'
/** The file of cli/load.js, whose name has a version too. */
export const LOADED_FILE = 'loaded-1.txt'
export const FILE = 'tabmq.json'
export const BROKER_NAME = /^broker-\d+$/
/** A folder that has only these entries counts as empty. */
const IGNORED_NAMES = [
  ...[FILE, USERS_FILE, LOADED_FILE].map(nextOf),
  'lost+found',
  '.DS_Store',
  'desktop.ini',
  'Thumbs.db',
  '.gitignore',
  '.gitkeep',
  USERS_FILE,
  LOADED_FILE,
]
/** A process that was just killed, or another contender, may have the lock for a moment. */
const LOCK_TRIES = 10
const LOCK_PAUSE_MS = 60
/** How often the brokers that have written get a new generation. */
const GENERATION_MS = 5000
const WATCH_MS = 1000
const DELETED_MESSAGE = 'the data folder was deleted while it was in use'

/** @typedef {import('./generations.js').StoredManifest} StoredManifest */
/**
 * Makes a folder the overlay of another one, which is only read. `path`: the other's. `baseOf`: a broker's files there.
 * @typedef {object} OverlaySource
 * @property {string} path
 * @property {(id: number) => import('./overlay-files.js').Base} baseOf
 */

/**
 * Locks a data folder until `closed` is aborted, and creates it if needed.
 * @param {string} givenPath its path
 * @param {AbortSignal} closed
 * @param {boolean} waits for a holder, however long
 */
export async function openFolder(givenPath, closed, waits) {
  const path = resolve(givenPath)
  try {
    fs.mkdirSync(dirname(path), { recursive: true })
    // Only its owner may open the folder, since it holds messages and password hashes. A folder that exists keeps its
    // mode, so the entries in it are private too.
    fs.mkdirSync(path, { recursive: true, mode: 0o700 })
    // The folder is validated before it is locked, so that one that is refused stays untouched.
    if (!readStored(path)) syncParents(path)

    const release = await lock(path, closed, waits)
    try {
      closed.throwIfAborted()
      return new DataFolder(path, closed, release)
    } catch (error) {
      release()
      throw error
    }
  } catch (error) {
    throw error.syscall ? unusable(path, error) : error
  }
}

/** An open data folder. */
export class DataFolder {
  #path
  #closed
  #original
  #hasWarned = false
  #isDiscarded = false
  #stalls = new StallDetector()
  /** @type {Map<number, import('./lease.js').Lease>} */
  #leases = new Map()

  /**
   * The count of each lease's writes at its last generation.
   * @type {WeakMap<object, number>}
   */
  #writesAtGeneration = new WeakMap()

  /** @type {StoredManifest | null} */
  #stored

  /**
   * The bytes of an older tabmq.json that has been given this version, until the cluster has opened.
   * @type {Uint8Array | undefined}
   */
  #olderManifest

  /**
   * Set once the cluster has opened.
   * @type {NodeJS.Timeout | undefined}
   */
  #generationTimer

  /**
   * @param {string} path
   * @param {AbortSignal} closed
   * @param {() => void} release
   * @param {OverlaySource} [original]
   */
  constructor(path, closed, release, original) {
    this.#path = path
    this.#original = original
    this.#closed = closed
    this.#stored = readStored(path)
    // What an earlier cluster in this folder has loaded is gone with it.
    if (!this.#stored) removeTree(join(path, LOADED_FILE))
    // A process that was killed may have left names that are not on the disk yet, such as that of a newer tabmq.json.
    syncFoundFolder(path)

    // This check needs the lock, because a running cluster changes the generations.
    const newer = brokersIn(path).find(
      (broker) => this.#generations.mismatch(Number(broker.split('-').pop())) === 'newer',
    )
    if (newer)
      throw new TabmqStartError(
        `The data folder ${original?.path ?? path} is an inconsistent copy: ${FILE} is older than ${basename(newer)}. It stays as it is. Put the current ${FILE} back, or delete the files broker-*/generation to accept its older settings and list of brokers, and any broker's folder that is as old.`,
      )

    /** The catalog at the opening, as JSON; null for a new cluster. */
    this.catalog = this.#stored && JSON.stringify(this.#stored.catalog)
    closed.addEventListener('abort', () => {
      this.#leases.forEach(revoke)
      clearInterval(this.#generationTimer)
      this.#advanceGenerations()
      this.#restoreVersion()
      if (this.#isDiscarded) this.#empty()
      release()
    })
  }

  get #generations() {
    return new Generations(this.#path, this.#stored)
  }

  /** True if the folder was deleted, or has become another cluster's, since it was opened. */
  get #isDeleted() {
    if (!this.#stored) return false
    try {
      return readStored(this.#path)?.catalog?.clusterId !== this.#stored.catalog?.clusterId
    } catch (error) {
      return error.code === 'ENOENT'
    }
  }

  /**
   * Replaces the catalog in one step.
   * @param {object} catalog
   */
  save(catalog) {
    this.#closed.throwIfAborted()
    // The generations advance twice, because an old copy of tabmq.json that is only one behind would pass for the
    // result of a crash.
    this.#writesAtGeneration = new WeakMap()
    this.#write(catalog, this.#writers())
    this.#advanceGenerations()
  }

  /** The brokers that have written since their last generation. The folders of the others stay untouched. */
  #writers() {
    return [...this.#leases].flatMap(([id, lease]) => {
      const writes = Atomics.load(lease.writes, 0)
      return writes === (this.#writesAtGeneration.get(lease) ?? 0) ? [] : { id, lease, writes }
    })
  }

  /** Gives each broker that has written a new generation, so that earlier copies of its folder can be recognized. */
  #advanceGenerations() {
    const writers = this.#writers()
    if (!this.#generationTimer || writers.length === 0) return
    try {
      this.#write(this.#stored?.catalog, writers)
      for (const { lease, writes } of writers) this.#writesAtGeneration.set(lease, writes)
    } catch {
      // A full folder must keep working, and brokers notice a deleted one. The next call tries again.
    }
  }

  /**
   * @param {StoredManifest['catalog']} catalog
   * @param {{ id: number }[]} writers
   */
  #write(catalog, writers) {
    if (this.#isDeleted) throw unusable(this.#path, new Error(DELETED_MESSAGE))
    const generations = this.#generations.advance(writers.map(({ id }) => id))
    this.#store({ format: 'tabmq', version: VERSION, checksum: checksumOf(catalog), generations, catalog })
  }

  /** @param {StoredManifest} stored */
  #store(stored) {
    try {
      replaceFile(join(this.#path, FILE), `${JSON.stringify(stored, null, 2)}\n`)
      this.#stored = stored
    } catch (error) {
      throw unusable(this.#path, error)
    }
  }

  /** Gives an older folder this version, so that older builds refuse it. Call it before a broker can write. */
  raiseVersion() {
    if (!this.#stored || this.#stored.version === VERSION) return
    try {
      const older = fs.readFileSync(join(this.#path, FILE))
      this.#store({ ...this.#stored, version: VERSION })
      this.#olderManifest = older
    } catch (error) {
      // A full folder must open, so that topics can be deleted.
      console.warn(`tabmq: ${error.message}. Don't open it with an older version of tabmq.`)
    }
  }

  /** Lets the older build have its folder back if the brokers have refused it. */
  #restoreVersion() {
    if (!this.#olderManifest || this.#writers().length > 0) return
    try {
      replaceFile(join(this.#path, FILE), this.#olderManifest)
    } catch {
      // This version opens the folder either way.
    }
  }

  /** For a start that has failed. A folder that had no cluster has none again when it is closed. */
  discardIfNew() {
    this.#isDiscarded = this.catalog === null
  }

  #empty() {
    try {
      for (const path of this.#ownPaths()) this.#remove(path)
    } catch {
      // The start's own error matters more, and what is left has no records of its own.
    }
  }

  /** Called when the brokers have opened. Makes the folder's entries private, and starts counting generations. */
  opened() {
    this.#olderManifest = undefined
    if (this.#closed.aborted) return
    for (const path of this.#ownPaths()) makePrivate(path)
    this.#generationTimer ??= setInterval(
      () => this.#stalls.isDiskSlow || this.#advanceGenerations(),
      GENERATION_MS,
    ).unref()
    this.beforeExit(() => this.#advanceGenerations())
    this.#advanceGenerations()
  }

  /**
   * Calls `stopBroker` for each broker whose folder is deleted. An idle broker would not notice that itself.
   * @param {(id: number) => boolean} isUp
   * @param {(id: number) => void} stopBroker
   * @param {(event: object) => void} emit gets the events of calls that stall
   */
  watch(isUp, stopBroker, emit) {
    if (this.#closed.aborted) return
    const timer = setInterval(() => {
      // A thread that has ended during a flush never counts it as done.
      this.#stalls.poll(new Map([...this.#leases].filter(([id]) => isUp(id))), emit)
      if (this.#stalls.isDiskSlow) return
      const isDeleted = this.#isDeleted
      if (isDeleted) this.warnOfDeletion()
      for (const id of this.#leases.keys()) if (isDeleted || !fs.existsSync(this.#pathOf(id))) stopBroker(id)
    }, WATCH_MS).unref()
    this.#closed.addEventListener('abort', () => clearInterval(timer))
  }

  warnOfDeletion() {
    if (!this.#hasWarned)
      console.warn(
        `tabmq: files in the data folder ${this.#path} were deleted, moved or truncated, so their brokers have stopped`,
      )
    this.#hasWarned = true
  }

  /**
   * True if a broker has an index or a data file.
   * @param {number} id
   */
  hasBroker(id) {
    const path = this.#original?.baseOf(id).path ?? this.#pathOf(id)
    return fs.existsSync(path) && fs.readdirSync(path).some((name) => name === 'index' || name.endsWith('.log'))
  }

  /**
   * The error for a cluster that can't start without these brokers.
   * @param {number[]} ids
   */
  lacks(ids) {
    const names = ids.map((id) => `broker-${id}`).join(', ')
    return new TabmqStartError(
      `The data folder ${this.#original?.path ?? this.#path} has lost the files of ${names}. It stays as it is. Put them back, or empty the folder to start a new cluster.`,
    )
  }

  /**
   * Revokes the lease of a broker's previous thread on its folder, and returns a new lease for the next thread.
   * @param {number} id
   */
  lease(id) {
    this.#revoke(id)
    // The broker itself refuses a foreign folder.
    const refusal =
      this.#generations.mismatch(id) === 'older'
        ? `its folder is an older copy than the rest of the data folder. Put the current one back, or delete broker-${id}/generation to accept the loss of its later writes`
        : undefined
    const lease = newLease(this.#pathOf(id), this.#isDeleted ? DELETED_MESSAGE : refusal, this.#original?.baseOf(id))
    if (this.#closed.aborted) revoke(lease)
    this.#leases.set(id, lease)
    return lease
  }

  /** @param {number} id */
  deleteBroker(id) {
    this.#closed.throwIfAborted()
    this.#revoke(id)
    this.#remove(this.#pathOf(id))
  }

  /**
   * Like `navigator.storage.estimate`: `usage` is the bytes of the brokers' files, and `quota` adds the disk's free
   * space. The calls are synchronous, because the app may have filled Node's thread pool.
   */
  async estimate() {
    let usage = 0
    for (const broker of brokersIn(this.#path))
      for (const name of fs.readdirSync(broker)) usage += sizeOf(join(broker, name))
    return { usage, quota: usage + availableBytes(fs.statfsSync(this.#path)), persisted: true }
  }

  /** Deletes the cluster's files, once it is closed. The folder stays, and so do other files in it. */
  async destroy() {
    if (!fs.existsSync(this.#path)) return
    const release = await lock(this.#path, undefined, false)
    try {
      for (const path of this.#ownPaths()) this.#remove(path)
    } finally {
      release()
    }
  }

  /**
   * Deletes an entry durably, so that a power cut can't keep a later change without this one.
   * @param {string} path
   */
  #remove(path) {
    removeTree(path)
    syncFolder(this.#path)
  }

  /** The cluster's entries. The catalog is last, so that a folder that is half deleted is still a cluster's. */
  #ownPaths() {
    return [
      ...brokersIn(this.#path),
      ...[nextOf(LOADED_FILE), LOADED_FILE, nextOf(FILE), FILE].map((name) => join(this.#path, name)),
    ]
  }

  /** @param {number} id */
  #pathOf(id) {
    return join(this.#path, `broker-${id}`)
  }

  /**
   * Calls `write` if the process exits while the folder is open.
   * @param {() => void} write
   */
  beforeExit(write) {
    if (this.#closed.aborted) return
    lastWrites.add(write)
    this.#closed.addEventListener('abort', () => lastWrites.delete(write))
  }

  /** @param {number} id */
  #revoke(id) {
    const lease = this.#leases.get(id)
    if (lease) revoke(lease)
    this.#leases.delete(id)
  }
}

/** @param {string} path */
const brokersIn = (path) => fs.readdirSync(path).flatMap((name) => (BROKER_NAME.test(name) ? join(path, name) : []))

/**
 * Takes all rights from the group and from other users.
 * @param {string} path
 */
function makePrivate(path) {
  try {
    const { mode } = fs.statSync(path)
    if (mode & 0o077) fs.chmodSync(path, mode & 0o7700)
  } catch {
    // The entry is missing or another user's, or its file system has no modes.
  }
}

/**
 * @param {string} path
 * @param {AbortSignal | undefined} closed
 * @param {boolean} waits
 */
async function lock(path, closed, waits) {
  for (let tries = 1; ; tries++) {
    const attempt = await tryLock(path)
    if ('release' in attempt) return attempt.release
    if (tries >= LOCK_TRIES && !waits) throw inUse(path, attempt.holder)
    await new Promise((resolve) => setTimeout(resolve, LOCK_PAUSE_MS * (0.5 + Math.random())))
    closed?.throwIfAborted()
  }
}

/**
 * Reads and validates tabmq.json. Returns null for an empty folder, and throws unless this version can use the folder.
 * @param {string} path
 * @returns {StoredManifest | null}
 */
export function readStored(path) {
  const names = fs.readdirSync(path)
  /** @param {string} why */
  const refused = (why) => new TabmqStartError(`The data folder ${path} ${why}. It stays as it is.`)
  if (!names.includes(FILE)) {
    const other = names.find((name) => !IGNORED_NAMES.includes(name) && !LOCK_NAME.test(name))
    if (other) throw refused(`is neither empty nor a cluster's: it has ${other}, but no ${FILE}`)
    return null
  }

  const stored = parseOrError(fs.readFileSync(join(path, FILE)))
  if (stored instanceof Error) throw refused(`has a ${FILE} that is damaged: ${stored.message}`)
  if (stored?.format === 'tabmq' && stored.version > VERSION)
    throw refused(`has version ${stored.version}, not ${VERSION}, and needs a newer version of tabmq`)
  if (stored?.format !== 'tabmq' || !(Number.isInteger(stored.version) && stored.version >= 1) || !stored.catalog)
    throw refused(`has a ${FILE} that is damaged, or not a cluster's`)
  // A changed digit in a setting could make retention delete records.
  if ('checksum' in stored && stored.checksum !== checksumOf(stored.catalog))
    throw refused(`has a ${FILE} that is damaged (if you have edited it, remove its line "checksum")`)
  return stored
}

/**
 * Parses JSON, and returns the error instead of throwing it.
 * @param {Uint8Array} bytes
 */
function parseOrError(bytes) {
  try {
    return JSON.parse(decodeText(bytes))
  } catch (error) {
    return error
  }
}

/**
 * @param {string} path
 * @param {string} holder
 */
function inUse(path, holder) {
  const message = `The data folder ${path} is in use by ${holder}. Close its cluster, or choose another folder.`
  // The class's default message is about browser tabs, so it is replaced.
  const error = new TabmqClusterInUseError(path)
  return Object.assign(error, { message, coded: undefined, stack: error.stack?.replace(error.message, () => message) })
}

/**
 * @param {string} path
 * @param {Error} cause
 */
const unusable = (path, cause) =>
  new TabmqStartError(`The data folder ${path} can't be used: ${cause.message}`, { cause })

/**
 * In bytes, and 0 for a file that a broker is deleting.
 * @param {string} path
 */
function sizeOf(path) {
  try {
    return fs.statSync(path).size
  } catch {
    return 0
  }
}
