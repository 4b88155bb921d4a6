// A replica of bare-log.js. It has the sizes of rows, the fence and the journal that docs/STORAGE.md describes.

const PIECE_BYTES = 60 * 1024
const [BYTES_EACH, JOURNAL_BYTES, STEP_LOGS, READ_ROWS] = [32 * 1024, 8 * 1024 * 1024, 128, 20]
/** With more partitions, a leader's part of a send has too many batches for a row each. */
const PARTITIONS_WITHOUT_JOURNAL = 12

/** @template T @param {IDBRequest<T>} request @returns {Promise<T>} */
const resultOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(request.error)
  })

class Replica {
  #database
  #partitions
  #rows = 0
  #turns = Date.now() * 1000
  /** What the journal has. @type {Uint8Array[]} */ #unmoved = []
  /** @type {{ bytes: Uint8Array, done: () => void }[]} */ #waiting = []
  #isWriting = false

  /** @param {string} name @param {number} partitions */
  constructor(name, partitions) {
    const opening = indexedDB.open(name)
    opening.onupgradeneeded = () =>
      ['chunks', 'journal', 'fence'].forEach((store) => opening.result.createObjectStore(store))
    this.#database = resultOf(opening)
    this.#partitions = partitions
  }

  /** What arrives during a commit shares the next one. @param {Uint8Array} bytes @returns {Promise<void>} */
  append(bytes) {
    return new Promise((done) => {
      this.#waiting.push({ bytes, done })
      if (!this.#isWriting) this.#write()
    })
  }

  async open() {
    const transaction = (await this.#database).transaction(['chunks', 'journal'])
    const lastRows = Array.from({ length: this.#partitions }, (_, log) =>
      resultOf(transaction.objectStore('chunks').openCursor(IDBKeyRange.bound([log], [log + 1]), 'prev')),
    )
    await Promise.all([resultOf(transaction.objectStore('journal').getAll()), ...lastRows])
  }

  /** @param {number} row @returns {Promise<Uint8Array[]>} */
  async read(row) {
    const chunks = (await this.#database).transaction('chunks').objectStore('chunks')
    return resultOf(chunks.getAll(IDBKeyRange.lowerBound([0, row]), READ_ROWS))
  }

  async #write() {
    this.#isWriting = true
    const journals = this.#partitions > PARTITIONS_WITHOUT_JOURNAL
    while (this.#waiting.length > 0) {
      const appends = this.#waiting.splice(0)
      await this.#commit(journals ? 'journal' : 'chunks', (store) => {
        for (const { bytes } of appends)
          for (let at = 0; at < bytes.length; at += PIECE_BYTES)
            store.put(bytes.slice(at, at + PIECE_BYTES), [0, this.#rows++])
      })
      for (const { bytes, done } of appends) {
        if (journals) this.#unmoved.push(bytes)
        done()
      }
      const size = this.#unmoved.reduce((sum, { length }) => sum + length, 0)
      if (size >= Math.min(JOURNAL_BYTES, BYTES_EACH * this.#partitions)) await this.#move(size)
    }
    this.#isWriting = false
  }

  /** @param {number} size */
  async #move(size) {
    const all = new Uint8Array(await new Blob(/** @type {BlobPart[]} */ (this.#unmoved.splice(0))).arrayBuffer())
    const each = Math.floor(size / this.#partitions)
    for (let first = 0; first < this.#partitions; first += STEP_LOGS)
      await this.#commit('chunks', (store) => {
        for (let log = first; log < Math.min(first + STEP_LOGS, this.#partitions); log++)
          store.put(all.slice(log * each, (log + 1) * each), [log, this.#rows])
      })
    await this.#commit('journal', (store) => store.delete(IDBKeyRange.upperBound([0, this.#rows])))
  }

  /** @param {string} name of the store @param {(store: IDBObjectStore) => void} change */
  async #commit(name, change) {
    const transaction = (await this.#database).transaction([name, 'fence'], 'readwrite', { durability: 'relaxed' })
    transaction.objectStore('fence').add(null, this.#turns++)
    change(transaction.objectStore(name))
    transaction.commit()
    await new Promise((resolve, reject) => {
      transaction.oncomplete = resolve
      transaction.onabort = () => reject(transaction.error)
    })
  }
}

self.onmessage = (/** @type {MessageEvent<{ name: string, partitions: number }>} */ { data, ports }) => {
  const replica = new Replica(data.name, data.partitions)
  /** @type {Map<MessagePort, () => void>} */
  const acks = new Map()
  for (const port of ports)
    port.onmessage = (/** @type {MessageEvent<Uint8Array | null>} */ { data: bytes }) =>
      bytes ? replica.append(bytes).then(() => port.postMessage(null)) : acks.get(port)?.()
  /** @param {MessagePort} port @param {Uint8Array} bytes @returns {Promise<void>} */
  const replicate = (port, bytes) =>
    new Promise((resolve) => {
      acks.set(port, resolve)
      port.postMessage(bytes, [bytes.buffer])
    })
  self.onmessage = async (/** @type {MessageEvent<import('./bare-log.js').Call>} */ { data: call }) => {
    if ('open' in call) await replica.open()
    if ('send' in call)
      await Promise.all([replica.append(call.send), ...ports.map((port) => replicate(port, call.send.slice()))])
    const rows = 'read' in call ? await replica.read(call.read) : []
    self.postMessage(rows, { transfer: rows.map(({ buffer }) => buffer) })
  }
}
