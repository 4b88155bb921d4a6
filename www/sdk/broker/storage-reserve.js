// The reserve: space that each broker sets aside beside its database, in files of the origin's private file system.
// They count for the browser's quota, and deleting one frees its share at once, which deleting rows of a database does
// not. When the quota is reached, the reserve makes room for metadata, for consumers' offsets, and for the records of a
// deletion. The brokers decide when to release it and when to set it aside again (src/storage/space.rs). Before they
// run, the page decides.

/** The number of parts of a broker's reserve. */
const PARTS = 2
/** Bytes a part may have: the first that is at most an eighth of what is free. It is much because Chromium counts some files twice
 * while it compacts them. */
const SIZES = [4, 2, 1, 0.5].map((megabytes) => megabytes * 1024 * 1024)
const SHARE = 8
/**
 * The number of further parts that must fit before brokers accept clients' records again. With less room, the storage
 * would be full again at once.
 */
const HEADROOM = 3
const FOLDER = 'tabmq-reserve'
/** The name of the lock under which one broker at a time looks for room, and the longest wait for it, in ms. */
const LOCK = 'tabmq-reserve'
const LOCK_WAIT_MS = 2000

/** @typedef {{ getSize(): number, truncate(size: number): void, close(): void }} SyncFile an open file, in a worker */

export class Reserve {
  #name
  /**
   * A channel to the cluster's other brokers. They share the quota: space that one broker releases must not be filled
   * with records by the others.
   */
  #peers
  #peersFull = false
  /** The size of a part in bytes, once a part has existed. */
  #size = 0

  /** @param {string} database the broker's database: tabmq/CLUSTER/ID */
  constructor(database) {
    this.#name = encodeURIComponent(database)
    this.#peers = new BroadcastChannel(`${database.slice(0, database.lastIndexOf('/'))}/full`)
    this.#peers.onmessage = ({ data }) => {
      this.#peersFull = data
    }
  }

  /** The size of a part; 0 until one has existed. */
  get partBytes() {
    return this.#size
  }

  /** True after another broker has found the quota reached, until one has found room again. */
  get peersFull() {
    return this.#peersFull
  }

  /** Tells the other brokers whether the quota is reached. @param {boolean} full */
  tellPeers(full) {
    this.#peersFull = full
    this.#peers.postMessage(full)
  }

  /**
   * Sets the reserve aside again. Only for workers. See `Reserve` in src/web/indexed_db/reserve.rs.
   * @returns {Promise<number | null>}
   */
  async setAside() {
    const folder = await folderOf(true)
    if (!folder || !('FileSystemSyncAccessHandle' in globalThis)) return null
    return alone(() => this.#setAside(folder))
  }

  /** @param {FileSystemDirectoryHandle} folder */
  async #setAside(folder) {
    // The last part is released last, so it is the first to be set aside again.
    for (let part = PARTS - 1; part >= 0; part--) if (!(await this.#make(folder, part))) return PARTS - 1 - part
    return PARTS + ((await this.#hasHeadroom(folder)) ? 1 : 0)
  }

  /** @param {number} part */
  async release(part) {
    const folder = await folderOf(false)
    await folder?.removeEntry(`${this.#name}-${part}`).catch(() => {})
  }

  /** Sets a part aside. Returns true if it exists. @param {FileSystemDirectoryHandle} folder @param {number} part */
  #make(folder, part) {
    return this.#withFile(folder, part, (file) => {
      // A file's size counts for the quota, whether or not anything was written to it.
      this.#size ||= file.getSize() || SIZES.find((size) => fits(file, size * SHARE)) || 0
      return this.#size > 0 && fits(file, this.#size)
    })
  }

  /** @param {FileSystemDirectoryHandle} folder */
  #hasHeadroom(folder) {
    return this.#withFile(folder, PARTS - 1, (file) => {
      const fit = fits(file, this.#size * (1 + HEADROOM))
      file.truncate(this.#size)
      return fit
    })
  }

  /**
   * Runs `work` with the file of a part. Returns false if the file can't be opened: browsers refuse even an empty file
   * when the quota is used up.
   * @param {FileSystemDirectoryHandle} folder @param {number} part @param {(file: SyncFile) => boolean} work
   */
  async #withFile(folder, part, work) {
    try {
      const handle = await folder.getFileHandle(`${this.#name}-${part}`, { create: true })
      // @ts-ignore: TypeScript has the types of workers only without those of pages
      const file = await handle.createSyncAccessHandle()
      try {
        return work(file)
      } finally {
        file.close()
      }
    } catch {
      return false
    }
  }
}

/**
 * Runs `work` while no other broker of this site looks for room. Brokers that look at the same time take the room from
 * each other, and all of them find the storage full.
 * @template T @param {() => Promise<T>} work @returns {Promise<T>}
 */
async function alone(work) {
  let begun = false
  const once = () => {
    begun = true
    return work()
  }
  try {
    return await navigator.locks.request(LOCK, { signal: AbortSignal.timeout(LOCK_WAIT_MS) }, once)
  } catch (error) {
    // A broker of a frozen tab may hold the lock.
    if (begun) throw error
    return work()
  }
}

/** Gives a file this size, if there is room. @param {SyncFile} file @param {number} size */
function fits(file, size) {
  try {
    file.truncate(size)
    return true
  } catch {
    return false
  }
}

/** The folder of the reserves. Null if the browser has no private file system. @param {boolean} create */
async function folderOf(create) {
  try {
    const root = await navigator.storage.getDirectory()
    return await root.getDirectoryHandle(FOLDER, { create })
  } catch {
    return null
  }
}

/**
 * Runs `work`, which writes to a database of this cluster while its brokers can't help. If the quota is reached, `work`
 * runs again after a file of the brokers' reserve has been deleted, and so on. The brokers set the reserve aside again
 * when there is room.
 * @template T @param {string} cluster @param {() => Promise<T>} work @returns {Promise<T>}
 */
export async function withReserve(cluster, work) {
  for (;;) {
    try {
      return await work()
    } catch (error) {
      if (error?.name !== 'QuotaExceededError' || !(await released(cluster, 1))) throw error
    }
  }
}

/**
 * Deletes files of a cluster's reserve, each broker's first part first. Without `count`, deletes all of them.
 * @param {string} cluster @param {number} [count] @returns {Promise<boolean>} false if there was no file
 */
export async function released(cluster, count) {
  const folder = await folderOf(false)
  if (!folder) return false
  const prefix = encodeURIComponent(`tabmq/${cluster}/`)
  /** @type {string[]} */ const names = []
  // @ts-ignore: an async iterable that TypeScript's DOM does not know
  for await (const name of folder.keys()) if (name.startsWith(prefix)) names.push(name)
  const part = (/** @type {string} */ name) => Number(name.slice(name.lastIndexOf('-') + 1))
  const chosen = names.sort((a, b) => part(a) - part(b)).slice(0, count)
  await Promise.all(chosen.map((name) => folder.removeEntry(name)))
  return chosen.length > 0
}
