// A topic as a table: the latest value of each key, kept up to date. Svelte takes it as a store, and React with
// `useSyncExternalStore`.
import { KafkaJSNonRetriableError, abortSignal, anything, check, messageOf, topicOf } from '../base/index.js'
import { nextTask, sleep } from '../platform/index.js'
import { Admin } from './admin/index.js'
import { Consumer, decoder } from './consumer/index.js'

/** The pause between two looks at the consumer's positions while the table loads, in ms. */
const LOOK_MS = 5

/** @typedef {import('../index.js').TableSnapshot<any>} Snapshot */

export class Table {
  #consumer
  #log
  #ending = new AbortController()
  #unlisten
  /** @type {Map<string, unknown>} */ #rows = new Map()
  /** @type {Set<{ listener: (snapshot: Snapshot) => void }>} */ #subscriptions = new Set()
  /** Null after a change: the rows are copied only when they are read. @type {Snapshot | null} */ #snapshot = null
  /** @type {Error | null} */ #error = null
  #isReady = false
  #isDue = false

  /** @param {import('./kafka.js').Shared} shared @param {any} given */
  constructor(shared, given) {
    const { topic, decode, signal } = check(given ?? {}, { topic: anything, decode: decoder, signal: abortSignal })
    this.#log = shared.log.namespace('Table')
    this.#consumer = new Consumer(shared, {
      topic: topicOf(topic),
      from: 'earliest',
      // Without a copy, one row would keep all bytes of its fetch in memory.
      decode: decode ?? ((/** @type {Uint8Array} */ value) => value.slice()),
      onFailure: 'skip',
      allowAutoTopicCreation: false,
      signal: this.#ending.signal,
    })
    this.#consumer.on(this.#consumer.events.CRASH, ({ payload: { error, restart } }) => {
      // `ready` would wait for ever for a partition that can't be read.
      if (!restart || (!this.#isReady && error.retriable === false)) this.#fail(error)
    })
    const aborted = () => this.#end(signal?.reason)
    this.#unlisten = () => signal?.removeEventListener('abort', aborted)
    signal?.addEventListener('abort', aborted)
    if (signal?.aborted) aborted()
    this.ready = this.#load(shared, topic)
    this.ready.catch((error) => this.#fail(error))
  }

  getSnapshot = () =>
    (this.#snapshot ??= { rows: new Map(this.#isReady ? this.#rows : []), isReady: this.#isReady, error: this.#error })

  subscribe = (/** @type {(snapshot: Snapshot) => void} */ listener) => {
    const subscription = { listener }
    listener(this.getSnapshot())
    this.#subscriptions.add(subscription)
    return () => void this.#subscriptions.delete(subscription)
  }

  async close() {
    this.#end(new KafkaJSNonRetriableError('The table is closed'))
    await this.#consumer.stop()
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.close()
  }

  /** @param {import('./kafka.js').Shared} shared @param {string} topic */
  async #load(shared, topic) {
    const { signal } = this.#ending
    const admin = new Admin(shared, { signal })
    const ends = await admin
      .listOffsets({ topic, at: 'lastStable' })
      .finally(() => void admin.disconnect().catch(() => {}))
    await this.#consumer.run({ eachMessage: async ({ message }) => this.#apply(message) })
    // The last offsets may belong to markers or aborted records, which no handler gets.
    for (const { partition, offset } of ends) {
      while (!signal.aborted && Consumer.position(this.#consumer, topic, partition) < Number(offset))
        await sleep(LOOK_MS, signal)
    }
    signal.throwIfAborted()
    this.#isReady = true
    this.#changed()
  }

  /** @param {import('../index.js').KafkaMessage} message */
  #apply({ key, value }) {
    if (key === null) return
    if (value === null) this.#rows.delete(key.text())
    else this.#rows.set(key.text(), value)
    if (this.#isReady) this.#changed()
  }

  /** Calls the listeners once for all records that arrive together. */
  #changed() {
    this.#snapshot = null
    if (this.#isDue) return
    this.#isDue = true
    nextTask(() => {
      this.#isDue = false
      for (const { listener } of this.#subscriptions) {
        try {
          listener(this.getSnapshot())
        } catch (error) {
          this.#log.error(`A listener failed: ${messageOf(error)}`, { error })
        }
      }
    })
  }

  /** @param {Error} error */
  #fail(error) {
    if (this.#ending.signal.aborted) return
    this.#error = error
    this.#end(error)
    this.#changed()
  }

  /** @param {unknown} reason */
  #end(reason) {
    this.#unlisten()
    this.#ending.abort(reason)
  }

  get [Symbol.toStringTag]() {
    return 'Table'
  }
}
