/**
 * Holds a transaction on all stores of a database open, so that nothing else can read or write there.
 * @param {string} name
 * @returns {Promise<{ release: () => Promise<void> }>} when it has begun
 */
export async function hold(name) {
  const request = indexedDB.open(name)
  const database = /** @type {IDBDatabase} */ (
    await new Promise((resolve, reject) => {
      request.onsuccess = () => resolve(request.result)
      request.onerror = () => reject(request.error)
    })
  )
  const transaction = database.transaction([...database.objectStoreNames], 'readwrite')
  const ended = new Promise((resolve) => {
    transaction.oncomplete = resolve
  })
  const store = transaction.objectStore(database.objectStoreNames[0])
  let held = true
  await new Promise((resolve) => {
    const ask = () => {
      resolve(undefined)
      if (held) store.get('nothing').onsuccess = ask
    }
    store.get('nothing').onsuccess = ask
  })
  return {
    async release() {
      held = false
      await ended
      database.close()
    },
  }
}
