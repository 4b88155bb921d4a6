// The files of jobs, as Blobs in a database of their own. A browser stores a Blob without passing it through memory, and
// gives it back without reading it.
//
// A row is stored before its job, and deleted after it. Until its job is stored, its writer holds the Web Lock that the
// key names. So a row can be deleted if its lock was free, and after that no job has its id.
import { within } from './waiting.js'

const STORE = 'files'
const ANSWER_WAIT_MS = 60_000
/** Chromium never answers a read beyond the end of a file that is cut short. */
const PROBE_WAIT_S = 20
/** A write gets one more ms for so many bytes. */
const BYTES_PER_MS = 2000

/** `token` tells the files of two jobs with one id apart. @typedef {[name: string, id: string, token: string]} Place */
/** @typedef {[...Place, lock: string]} Key */

/** @param {string} cluster */
export const jobFilesDatabase = (cluster) => `tabmq/${cluster}/job-files`

/** `randomUUID` needs https. */
export const randomText = () =>
  Array.from(crypto.getRandomValues(new Uint32Array(3)), (n) => n.toString(36).padStart(7, '0')).join('')

/** The keys that begin with these parts. An array sorts after all texts. @param {string[]} parts */
const rangeOf = (parts) => IDBKeyRange.bound(parts, [...parts, []])

/** A row may outlast the file that holds its bytes. Undefined if it has not. @param {Blob} blob @returns {Promise<unknown>} */
export function whyLost(blob) {
  /** @type {ReturnType<typeof setInterval>} */ let timer
  let seconds = 0
  return new Promise((resolve) => {
    // Counting ticks leaves out the time in which a handler holds up the thread.
    timer = setInterval(() => ++seconds === PROBE_WAIT_S && resolve("its end can't be read"), 1000)
    const reading = blob.slice(-1).arrayBuffer()
    reading.then(({ byteLength }) => resolve(byteLength > 0 ? undefined : 'it is cut short'), resolve)
  }).finally(() => clearInterval(timer))
}

export class JobFiles {
  #database

  /** @param {string} cluster */
  constructor(cluster) {
    this.#database = jobFilesDatabase(cluster)
  }

  /**
   * Keeps the rows that `work` puts until it has ended, by when it must have stored their jobs.
   * @template T @param {(put: (place: Place, blob: Blob) => Promise<Key>) => Promise<T>} work @returns {Promise<T>}
   */
  async writing(work) {
    const lock = randomText()
    /** @param {Place} place @param {Blob} blob */
    const put = async (place, blob) => {
      /** @type {Key} */ const key = [...place, lock]
      await this.#transact((rows) => [rows.put(blob, key)], 'readwrite', blob.size)
      return key
    }
    return navigator.locks.request(`${this.#database}/${lock}`, () => work(put))
  }

  /** Undefined for those that are missing. @param {string[][]} places or their beginnings @returns {Promise<(Blob | undefined)[]>} */
  async get(places) {
    return this.#transact((rows) => places.map((place) => rows.get(rangeOf(place))))
  }

  /** @param {string[][]} beginnings @returns {Promise<Key[]>} */
  async keys(beginnings) {
    const found = await this.#transact((rows) => beginnings.map((parts) => rows.getAllKeys(rangeOf(parts))))
    return /** @type {Key[]} */ (found.flat())
  }

  /** The keys whose writers have ended. `later` gets each other key when its writer has. @param {string[][]} beginnings @param {(key: Key) => void} [later] */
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
   * @template T @param {(rows: IDBObjectStore) => IDBRequest<T>[]} ask @param {IDBTransactionMode} mode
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

/** @param {string} name @param {boolean} creates @returns {Promise<IDBDatabase | null>} */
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
