// Notices that a cluster's stored data is gone. Idle brokers would not notice. Nothing here creates a database.
import { checkPorts, isStorageLost } from '../base/index.js'
import { sleep, within } from '../platform/index.js'

const RETRY_MS = 1000
const ANSWER_WAIT_MS = 10000

/**
 * Watches the catalog until the signal is aborted.
 * @param {string} name
 * @param {string} clusterId
 * @param {{ dataDeleted: () => void, storageLost: () => void }} on dataDeleted: a script has deleted the catalog, or
 *   the site's data is cleared; storageLost: see `isStorageLost`
 * @param {AbortSignal} signal
 */
export async function watchCatalog(name, clusterId, on, signal) {
  while (!signal.aborted) {
    // WebKit closes the connection when it loses its ports.
    checkPorts()
    const database = await openCatalog(name).catch((error) => {
      if (isStorageLost(error)) on.storageLost()
      return undefined
    })
    if (database === null || (database && (await untilClosed(database, clusterId, signal)))) break
    // Browsers also close a connection for other reasons, so only the next one shows that the data is gone.
    if (!database) await sleep(RETRY_MS, signal)
  }
  if (!signal.aborted) on.dataDeleted()
}

/**
 * True if the catalog is gone, or is that of a later cluster. False also if the browser does not tell.
 * @param {string} name
 * @param {string} clusterId
 */
export async function isDeleted(name, clusterId) {
  const stored = await storedIdOf(name)
  return stored !== undefined && stored !== clusterId
}

/**
 * The id of the stored cluster with this name. Null if there is none, and undefined if the browser does not tell.
 * @param {string} name
 */
export function storedIdOf(name) {
  const probe = async () => {
    const database = await openCatalog(name)
    return database && idIn(database).finally(() => database.close())
  }
  return within(ANSWER_WAIT_MS, probe(), Error).catch(() => undefined)
}

/**
 * Chromium deletes a site's databases if their files are corrupt, and tells only the next opening.
 * @param {string} name
 */
export function warnOfWipe(name) {
  if (!('dataLoss' in IDBVersionChangeEvent.prototype)) return
  openCatalog(name).then(
    (database) => database?.close(),
    () => {},
  )
}

/**
 * Opens the catalog's database without creating it. Resolves with null if there is none.
 * @param {string} name
 * @returns {Promise<IDBDatabase | null>}
 */
function openCatalog(name) {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(`tabmq/${name}`)
    request.onupgradeneeded = (event) => {
      if (Reflect.get(event, 'dataLoss') === 'total')
        console.warn(`tabmq: the browser has deleted this site's corrupt databases, so cluster '${name}' is empty.`)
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

/**
 * Keeps a connection open until the browser closes it, or a script upgrades or deletes the database. Resolves with true
 * if the catalog is deleted.
 * @param {IDBDatabase} database
 * @param {string} clusterId
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>}
 */
function untilClosed(database, clusterId, signal) {
  return new Promise((resolve) => {
    const end = (isGone = false) => {
      signal.removeEventListener('abort', closed)
      database.close()
      resolve(isGone)
    }
    const closed = () => end()
    if (signal.aborted) return end()
    signal.addEventListener('abort', closed)
    database.onclose = closed
    database.onversionchange = ({ newVersion }) => end(newVersion === null)
    idIn(database).then(
      (id) => id !== clusterId && end(true),
      () => sleep(RETRY_MS, signal).then(closed),
    )
  })
}

/**
 * The cluster's id in a catalog, or null if that is empty. Rejects if it can't be read.
 * @param {IDBDatabase} database
 * @returns {Promise<string | null>}
 */
async function idIn(database) {
  /** @type {Uint8Array | undefined} */
  const stored = await new Promise((resolve, reject) => {
    const request = database.transaction('meta').objectStore('meta').get('cluster')
    request.onsuccess = () => resolve(request.result)
    request.onerror = (event) => {
      event.preventDefault()
      reject(request.error)
    }
  })
  return (stored && JSON.parse(new TextDecoder().decode(stored)).clusterId) ?? null
}
