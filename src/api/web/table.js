// The package's table in the form that table.rs binds. Its rows stay bytes, because JSON.parse would round a u64.

/** @import { Cluster } from '../../../www/sdk/index.js' */

/** The table writes the bytes of a key that is not UTF-8 as these, which Rust would turn into one and the same. */
const LONE_SURROGATE = /\p{Surrogate}/u

export class TableHandle {
  #table
  #topic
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
    this.#topic = topic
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

  /** @param {string} key */
  get(key) {
    this.#checkRunning()
    return this.#table.get(key)
  }

  /** The keys, all values in one buffer, and the length of each value. */
  rows() {
    this.#checkRunning()
    const { rows } = this.#table.getSnapshot()
    const lengths = Uint32Array.from(rows.values(), (value) => value.length)
    const bytes = new Uint8Array(lengths.reduce((sum, length) => sum + length, 0))
    let at = 0
    for (const value of rows.values()) {
      bytes.set(value, at)
      at += value.length
    }
    return { keys: this.#texts(rows.keys()), lengths, bytes }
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
      for (const key of keys) unread.add(key)
      wake()
    })
    this.#closed.addEventListener('abort', wake)
    this.#wakes.add(wake)
    return {
      take: () => {
        this.#checkRunning()
        const keys = this.#texts(unread)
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

  /** @param {Iterable<string>} keys */
  #texts(keys) {
    const texts = [...keys]
    const binary = texts.find((key) => LONE_SURROGATE.test(key))
    if (binary === undefined) return texts
    throw new Error(`The key ${JSON.stringify(binary)} of '${this.#topic}' is not UTF-8. Use read for such a topic`)
  }
}
