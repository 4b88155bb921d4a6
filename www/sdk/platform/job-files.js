// The files of jobs, as Blobs in a database of their own. A browser stores a Blob without passing it through memory,
// and gives it back without reading it.
//
// A row is stored before its job, and deleted after it. Until its job is stored, its writer holds the Web Lock that the
// key names. So a row can be deleted if its lock was free, and after that no job has its id.
//
// A write locks the store, so larger files are stored in pieces, between which other jobs get their turns. Their row is
// stored last, and has `Pieces` in place of a Blob.
//
// The files are not in a topic, because each byte would then pass through a broker, which takes three times as long. The price is that a snapshot must carry the files, and a restore outside IndexedDB puts them into the queues' journal.
import { isChromium } from '../base/index.js'
import { readWhole } from './checksum.js'
import { needsOriginals } from './private-window.js'
import { within } from './waiting.js'

const STORE = 'files'
const ANSWER_WAIT_MS = 60_000
export const PIECE_BYTES = 16 << 20
/** Stands for the token in the key of a piece, which ends with the piece's number. */
const PIECE = ''
/** A write gets one more ms for so many bytes. */
const BYTES_PER_MS = 2000

/**
 * `token` tells the files of two jobs with one id apart.
 * @typedef {[name: string, id: string, token: string]} JobFileId
 */
/** @typedef {[...JobFileId, lock: string, ...piece: number[]]} Key */
/**
 * @typedef {object} Pieces
 * @property {string} lock
 * @property {number} count
 */
/**
 * @typedef {Object} Writer
 * @property {(place: JobFileId, blob: Blob) => Promise<void>} put stores files from a snapshot
 * @property {(place: JobFileId, blob: Blob, checkGoesOn: () => void) => Promise<void>} copy stores those of a user
 * @property {() => Promise<void>} undo deletes what was stored, as far as it can
 */

/** @param {string} cluster */
export const jobFilesDatabase = (cluster) => `tabmq/${cluster}/job-files`

/** `randomUUID` needs https. */
export const randomText = () =>
  Array.from(crypto.getRandomValues(new Uint32Array(3)), (n) => n.toString(36).padStart(7, '0')).join('')

/**
 * The keys that begin with these parts. An array sorts after all texts.
 * @param {string[]} parts
 */
const rangeOf = (parts) => IDBKeyRange.bound(parts, [...parts, []])

/**
 * @param {unknown} row
 * @returns {row is Pieces}
 */
const isPieces = (row) => 'lock' in Object(row)

/** The IndexedDB database that holds the files of one cluster's jobs. */
export class JobFiles {
  #database

  /** @param {string} cluster */
  constructor(cluster) {
    this.#database = jobFilesDatabase(cluster)
  }

  /**
   * Keeps the rows that `work` puts until it has ended, by when it must have stored their jobs.
   * @template T
   * @param {(writer: Writer) => Promise<T>} work
   * @returns {Promise<T>}
   */
  async writing(work) {
    const lock = randomText()
    /** @type {Key[]} */
    const keys = []
    /**
     * @param {Key} key
     * @param {Blob | Pieces} value
     */
    const store = async (key, value) => {
      keys.push(key)
      await this.#transact((rows) => [rows.put(value, key)], 'readwrite', 'size' in value ? value.size : 1)
    }
    /**
     * @param {Key} key
     * @param {Blob} file
     * @returns {Promise<Blob | undefined>}
     */
    const tryOut = async (key, file) => {
      await store(key, file)
      const [stored] = await this.#transact((rows) => [rows.get(key), rows.delete(key)], 'readwrite')
      return stored
    }
    /** @type {Writer} */
    const writer = {
      put: (place, blob) => store([...place, lock], blob),
      copy: async ([name, id, token], blob, checkGoesOn) => {
        // Of a slice, WebKit stores the whole Blob that it was cut from.
        const isCopied =
          !isChromium || (await needsOriginals(lock, (file) => tryOut([name, id, PIECE, lock, -1], file)))
        const own = async (/** @type {Blob} */ bytes) => (isCopied ? new Blob([await readWhole(bytes)]) : bytes)
        if (blob.size <= PIECE_BYTES) return store([name, id, token, lock], await own(blob))
        const count = Math.ceil(blob.size / PIECE_BYTES)
        for (let at = 0; at < count; at++) {
          checkGoesOn()
          await store([name, id, PIECE, lock, at], await own(blob.slice(at * PIECE_BYTES, (at + 1) * PIECE_BYTES)))
        }
        // Chromium reports no error if a file is changed during its copy.
        await readWhole(blob.slice(-1)).catch(() => Promise.reject(new Error('it has changed')))
        await store([name, id, token, lock], { lock, count })
      },
      undo: () => this.delete(keys).catch(() => {}),
    }
    return navigator.locks.request(`${this.#database}/${lock}`, () => work(writer))
  }

  /**
   * Undefined for those that are missing.
   * @param {JobFileId[]} places
   * @returns {Promise<(Blob | undefined)[]>}
   */
  async get(places) {
    /** @type {(Blob | Pieces | undefined)[]} */
    const found = await this.#transact((rows) => places.map((place) => rows.get(rangeOf(place))))
    return Promise.all(found.map((row, at) => (isPieces(row) ? this.#joined(places[at], row) : row)))
  }

  /**
   * @param {JobFileId} place
   * @param {Pieces} pieces
   */
  async #joined([name, id], { lock, count }) {
    const range = IDBKeyRange.bound([name, id, PIECE, lock, 0], [name, id, PIECE, lock, count])
    /** @type {Blob[][]} */
    const [pieces] = await this.#transact((rows) => [rows.getAll(range)])
    return pieces?.length === count ? new Blob(pieces) : undefined
  }

  /**
   * Of all files that are whole, once each: a restore may have stored the same ones again.
   * @returns {Promise<JobFileId[]>}
   */
  async places() {
    const keys = (await this.keys([[]])).filter(([, , token]) => token !== PIECE)
    return [...new Map(keys.map(([name, id, token]) => [token, /** @type {JobFileId} */ ([name, id, token])])).values()]
  }

  /**
   * @param {string[][]} beginnings
   * @returns {Promise<Key[]>}
   */
  async keys(beginnings) {
    const found = await this.#transact((rows) => beginnings.map((parts) => rows.getAllKeys(rangeOf(parts))))
    return /** @type {Key[]} */ (found.flat())
  }

  /**
   * The keys whose writers have ended. `later` gets each other key when its writer has.
   * @param {string[][]} beginnings
   * @param {(key: Key) => void} [later]
   */
  async settledKeys(beginnings, later) {
    const keys = await this.keys(beginnings)
    const { held = [] } = keys.length > 0 ? await navigator.locks.query() : {}
    const locks = new Set(held.map(({ name }) => name))
    return keys.filter((key) => {
      const lock = `${this.#database}/${key[3]}`
      if (later && locks.has(lock))
        navigator.locks
          .request(lock, () => {})
          .then(
            () => later(key),
            () => {},
          )
      return !locks.has(lock)
    })
  }

  /** @param {Key[]} keys */
  async delete(keys) {
    if (keys.length > 0) await this.#transact((rows) => keys.map((key) => rows.delete(key)), 'readwrite')
  }

  /**
   * No connection stays open, because that of a frozen tab would block the cluster's deletion.
   * @template T
   * @param {(rows: IDBObjectStore) => IDBRequest<T>[]} ask
   * @param {IDBTransactionMode} mode
   * @param {number} [bytes] that it stores. Without them, a missing database stays missing, and there are no results
   * @returns {Promise<T[]>}
   */
  #transact(ask, mode = 'readonly', bytes = undefined) {
    const work = async () => {
      const database = await open(this.#database, bytes !== undefined)
      if (!database) return []
      try {
        const transaction = database.transaction(STORE, mode, { durability: bytes ? 'strict' : 'relaxed' })
        const requests = ask(transaction.objectStore(STORE))
        // Or a page that is busy now would keep the store locked.
        transaction.commit?.()
        await new Promise((resolve, reject) => {
          transaction.oncomplete = resolve
          transaction.onabort = () => reject(transaction.error ?? new Error('the browser has aborted the request'))
          transaction.onerror = ({ target }) => reject(Object(target).error)
        })
        return requests.map(({ result }) => result)
      } finally {
        database.close()
      }
    }
    const ms = ANSWER_WAIT_MS + (bytes ?? 0) / BYTES_PER_MS
    const late = () => new DOMException(`storage has not answered within ${Math.round(ms / 1000)} s`, 'TimeoutError')
    return within(ms, work(), late)
  }
}

/**
 * @param {string} name
 * @param {boolean} creates
 * @returns {Promise<IDBDatabase | null>}
 */
function open(name, creates) {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(name, 1)
    request.onupgradeneeded = () => {
      if (creates) return void request.result.createObjectStore(STORE)
      request.transaction?.abort()
      resolve(null)
    }
    request.onerror = (event) => {
      event.preventDefault()
      reject(request.error)
    }
    request.onsuccess = () => resolve(request.result)
  })
}
