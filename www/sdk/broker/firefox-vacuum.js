// Firefox keeps a database in SQLite, and the pages of deleted rows count for the quota until it vacuums the file. It
// does that when a database has been idle for 2 s, which a broker's may never be, and after a transaction that the
// quota refused.

const STORE = 'meta'
/** A key that no real row has. */
const KEY = 0

const isFirefox = /Firefox\//.test(globalThis.navigator?.userAgent ?? '')

/**
 * Makes Firefox free the space of a database's deleted rows. No row changes.
 * @param {string} name
 * @param {number} bytes more than the quota has left
 * @returns {Promise<boolean>} false in other browsers, and if the database does not open
 */
export async function vacuum(name, bytes) {
  const database = isFirefox && (await openExisting(name))
  if (!database) return false
  try {
    await transact(database, (store) => {
      // Firefox does not compress a Blob, so these zeros exceed the quota.
      store.put(new Blob([new Uint8Array(bytes)]), KEY).onsuccess = () => store.transaction.abort()
    })
    await transact(database, (store) => store.delete(KEY))
    return true
  } finally {
    database.close()
  }
}

/**
 * @param {string} name
 * @returns {Promise<IDBDatabase | null>}
 */
function openExisting(name) {
  return new Promise((resolve) => {
    const request = indexedDB.open(name)
    request.onupgradeneeded = () => request.transaction?.abort()
    request.onsuccess = () => resolve(request.result)
    request.onerror = (event) => {
      event.preventDefault()
      resolve(null)
    }
  })
}

/**
 * Resolves when the transaction has ended, whether or not it was committed.
 * @param {IDBDatabase} database
 * @param {(store: IDBObjectStore) => unknown} request
 */
function transact(database, request) {
  return new Promise((resolve) => {
    const transaction = database.transaction(STORE, 'readwrite')
    transaction.oncomplete = transaction.onabort = resolve
    request(transaction.objectStore(STORE))
  })
}
