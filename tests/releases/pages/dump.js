// Copies all IndexedDB databases of this origin to plain data and back, without tabmq.

const done = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = request.oncomplete = () => resolve(request.result)
    request.onerror = request.onabort = () => reject(request.error)
  })

async function plain(value) {
  if (value instanceof Blob) return { blob: await plain(new Uint8Array(await value.arrayBuffer())) }
  if (!(value instanceof Uint8Array)) return value
  return { base64: value.toBase64?.() ?? btoa(Array.from(value, (byte) => String.fromCharCode(byte)).join('')) }
}

function revived(value) {
  if (value?.blob) return new Blob([revived(value.blob)])
  if (value?.base64 === undefined) return value
  return Uint8Array.fromBase64?.(value.base64) ?? Uint8Array.from(atob(value.base64), (c) => c.charCodeAt(0))
}

/** `[{ name, version, stores: { STORE: [[key, value], …] } }, …]`, by name. */
export async function dump() {
  const databases = []
  for (const name of (await indexedDB.databases()).map(({ name }) => name).sort()) {
    const database = await done(indexedDB.open(name))
    const stores = {}
    for (const store of database.objectStoreNames) {
      const rows = database.transaction(store).objectStore(store)
      const [keys, values] = await Promise.all([done(rows.getAllKeys()), done(rows.getAll())])
      stores[store] = await Promise.all(keys.map(async (key, at) => [key, await plain(values[at])]))
    }
    databases.push({ name, version: database.version, stores })
    database.close()
  }
  return databases
}

/** Creates the databases of a dump, or replaces their rows. */
export async function load(databases) {
  for (const { name, version, stores } of databases) {
    await done(indexedDB.deleteDatabase(name))
    const request = indexedDB.open(name, version)
    request.onupgradeneeded = () => Object.keys(stores).forEach((store) => request.result.createObjectStore(store))
    const database = await done(request)
    const transaction = database.transaction(Object.keys(stores), 'readwrite')
    for (const [store, rows] of Object.entries(stores))
      for (const [key, value] of rows) transaction.objectStore(store).put(revived(value), key)
    await done(transaction)
    database.close()
  }
}

/** The name of the error with which each database refuses a build that knows this version. */
export async function refusals(version) {
  const opened = async ({ name }) => (await done(indexedDB.open(name, version))).close()
  // The files of jobs have a version of their own.
  const databases = (await indexedDB.databases()).filter(({ name }) => !name.endsWith('/job-files'))
  return Promise.all(databases.map((one) => opened(one).catch((error) => error.name)))
}
