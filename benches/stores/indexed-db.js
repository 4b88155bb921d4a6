// Two logs on plain IndexedDB, with relaxed durability, as tabmq has by default.

/** @typedef {import('./workload.js').Store} Store */

const LOG = 'log'

/**
 * One `put` for each record.
 * @returns {Promise<Store>}
 */
export const openRecords = () => open('records', 5000)

/**
 * One `put` for each write, of all its records in one value: the least that any log has to do.
 * @returns {Promise<Store>}
 */
export async function openChunks() {
  const { write, readAll, destroy } = await open('chunks', 16)
  return {
    write: (values) => write([pack(values)]),
    async readAll() {
      /** @type {Uint8Array[]} */
      const values = []
      for (const chunk of await readAll()) unpack(chunk, values)
      return values
    },
    destroy,
  }
}

/**
 * @param {string} name
 * @param {number} valuesPerRead
 * @returns {Promise<Store>}
 */
async function open(name, valuesPerRead) {
  const opening = indexedDB.open(name)
  opening.onupgradeneeded = () => opening.result.createObjectStore(LOG)
  const database = await resultOf(opening)
  let end = 0
  return {
    write: (values) =>
      new Promise((resolve, reject) => {
        const transaction = database.transaction(LOG, 'readwrite', { durability: 'relaxed' })
        const log = transaction.objectStore(LOG)
        for (const value of values) log.put(value, end++)
        transaction.oncomplete = resolve
        transaction.onabort = () => reject(transaction.error)
        transaction.commit()
      }),
    async readAll() {
      const log = database.transaction(LOG).objectStore(LOG)
      const values = []
      for (let from = 0; from < end; from += valuesPerRead)
        values.push(...(await resultOf(log.getAll(IDBKeyRange.lowerBound(from), valuesPerRead))))
      return values
    },
    destroy() {
      database.close()
      return resultOf(indexedDB.deleteDatabase(name))
    },
  }
}

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
const resultOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(request.error)
  })

/**
 * Each value follows its length, which has four bytes.
 * @param {Uint8Array[]} values
 */
function pack(values) {
  const chunk = new Uint8Array(values.reduce((size, value) => size + 4 + value.length, 0))
  const view = new DataView(chunk.buffer)
  let at = 0
  for (const value of values) {
    view.setUint32(at, value.length)
    chunk.set(value, at + 4)
    at += 4 + value.length
  }
  return chunk
}

/**
 * @param {Uint8Array} chunk
 * @param {Uint8Array[]} values gets its values
 */
function unpack(chunk, values) {
  const view = new DataView(chunk.buffer, chunk.byteOffset)
  for (let at = 0; at < chunk.length;) {
    const end = at + 4 + view.getUint32(at)
    values.push(chunk.subarray(at + 4, end))
    at = end
  }
}
