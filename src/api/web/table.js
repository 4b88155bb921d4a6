// The package's table in the form that table.rs binds. Its rows stay bytes, because JSON.parse would round a u64.

/** @import { Cluster } from '../../../www/sdk/index.js' */

/** The table writes each byte above 127 of a key that is not UTF-8 as one of these, which no Rust text can have. */
const LONE_SURROGATES = /\p{Surrogate}/gu
/** Rust gets U+FFFD and the byte in hex instead, so that different keys stay different. */
const ESCAPED_BYTES = /\ufffd([89a-f][\da-f])/g

/** @param {string} key */
const escapeKey = (key) => key.replace(LONE_SURROGATES, (unit) => `\ufffd${(unit.charCodeAt(0) & 0xff).toString(16)}`)
/** @param {string} key */
const unescapeKey = (key) => key.replace(ESCAPED_BYTES, (_, hex) => String.fromCharCode(0xdc00 + parseInt(hex, 16)))

export class TableHandle {
  #table
  #closed
  #track
  /**
   * One for each stream of changes.
   * @type {Set<() => void>}
   */
  #wakes = new Set()

  /**
   * @param {Cluster} cluster
   * @param {string} topic
   * @param {(write: Promise<void>) => Promise<void>} track makes the cluster's `close` wait for a write
   */
  constructor(cluster, topic, track) {
    this.#table = cluster.kafka().table({ topic })
    this.#closed = cluster.closed
    this.#track = track
    this.ready = this.#table.ready
  }

  /**
   * @param {string} key
   * @param {Uint8Array | undefined} value undefined deletes the row
   * @param {boolean} upstream
   */
  write(key, value, upstream) {
    return this.#track(value ? this.#table.put(key, value, { upstream }) : this.#table.delete(key, { upstream }))
  }

  /**
   * @param {string} key
   * @param {(row: Uint8Array | undefined) => Uint8Array} change
   */
  update(key, change) {
    return this.#track(this.#table.update(key, change))
  }

  /** @param {string} key */
  status(key) {
    this.#checkRunning()
    return this.#table.status(key)
  }

  /**
   * True if this stands for a row whose key is not UTF-8. A row that really has this key wins.
   * @param {string} key
   */
  isBinary(key) {
    return !this.#table.get(key) && Boolean(this.#table.get(unescapeKey(key)))
  }

  /** @param {string} key */
  get(key) {
    this.#checkRunning()
    return this.#table.get(key)
  }

  /** The keys, all values in one buffer, and the length of each value. */
  rows() {
    this.#checkRunning()
    const { rows } = this.#table.getSnapshot()
    const named = [...rows].filter(([key]) => key.search(LONE_SURROGATES) < 0 || !rows.has(escapeKey(key)))
    const lengths = Uint32Array.from(named, ([, value]) => value.length)
    const bytes = new Uint8Array(lengths.reduce((sum, length) => sum + length, 0))
    let at = 0
    for (const [, value] of named) {
      bytes.set(value, at)
      at += value.length
    }
    return { keys: named.map(([key]) => escapeKey(key)), lengths, bytes }
  }

  sync() {
    return this.#table.sync()
  }

  /**
   * @param {() => void} wake
   * @returns {import('./clients.js').Queue}
   */
  changes(wake) {
    /** @type {Set<string>} */
    const unread = new Set()
    const unlisten = this.#table.onChange((keys) => {
      for (const key of keys) unread.add(escapeKey(key))
      wake()
    })
    this.#closed.addEventListener('abort', wake)
    this.#wakes.add(wake)
    return {
      take: () => {
        this.#checkRunning()
        const keys = [...unread]
        unread.clear()
        return keys.length > 0 ? keys : undefined
      },
      close: () => {
        unlisten()
        this.#closed.removeEventListener('abort', wake)
        this.#wakes.delete(wake)
      },
    }
  }

  close() {
    for (const wake of this.#wakes) wake()
    return this.#table.close()
  }

  /** The rows of a table that has stopped may be out of date. */
  #checkRunning() {
    this.#closed.throwIfAborted()
    if (this.#table.error) throw this.#table.error
  }
}
