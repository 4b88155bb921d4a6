// A topic as a table: the latest value of each key, kept up to date. Svelte takes it as a store, and React with
// `useSyncExternalStore`.
import {
  KafkaJSNonRetriableError,
  KafkaJSTimeout,
  abortSignal,
  anything,
  check,
  messageOf,
  topicOf,
} from '../base/index.js'
import { closingForMany, nextTask, sleep, within } from '../platform/index.js'
import { Admin, topicIdOf } from './admin/index.js'
import { Consumer, decoder, listAsCrashed, localReaders } from './consumer/index.js'

/**
 * The longest pause between two polls of the consumer's positions, in ms. Polling is needed because no event reports
 * that the consumer has passed a transaction marker.
 */
const POLL_MS = 5
/**
 * The pause between two checks of the topic's id, in ms. Workers and external clusters have no events that report a new
 * id.
 */
const CHECK_MS = 1000
/** The number of checks after an event. A broker learns of a change later than the controller that reports it. */
const CHECKS = 10
/**
 * A notification copies all rows. If it takes longer than this, in ms, the next one waits `REST_FACTOR` times as long.
 */
const SLOW_NOTIFICATION_MS = 5
const REST_FACTOR = 4

/** @typedef {import('../index.js').TableSnapshot<any>} Snapshot */

/**
 * Reads one topic. A topic that is deleted and created again has another id, and gets another reader.
 * @typedef {Object} Reader
 * @property {string | null} topicId null while there is no topic
 * @property {Consumer} consumer
 * @property {AbortController} ending
 * @property {Map<string, unknown>} rows these replace the table's rows when loading has finished
 * @property {Promise<void>} [loaded]
 * @property {AbortController} [nextPoll] aborted when the consumer has finished its batches, and asks for more
 */

/** @param {{ type?: string }} error */
const isMissing = ({ type }) => type === 'UNKNOWN_TOPIC_OR_PARTITION'

/** Reads a topic to its end, and then applies each new record to its entries. */
export class Table {
  #shared
  #topic
  #decode
  #admin
  /** @type {Reader | undefined} */
  #reader
  #log
  #ending = closingForMany()
  #unlisten
  #listAsCrashed
  /** @type {(() => void) | undefined} */
  #unlistCrashed
  /** @type {Map<string, unknown>} */
  #rows = new Map()
  /** @type {Set<{ listener: (snapshot: Snapshot) => void }>} */
  #subscriptions = new Set()

  /**
   * Null after a change: the rows are copied only when they are read.
   * @type {Snapshot | null}
   */
  #snapshot = null

  /** @type {Error | null} */
  #error = null
  #isReady = false
  #isNotificationDue = false
  /** The time at which the listeners may be called again, by `performance.now()`. */
  #notifyAt = 0
  #checksLeft = 0

  /**
   * @param {import('./kafka.js').Shared} shared
   * @param {any} given
   */
  constructor(shared, given) {
    const { topic, decode, signal } = check(given ?? {}, { topic: anything, decode: decoder, signal: abortSignal })
    this.#log = shared.log.namespace('Table')
    this.#shared = shared
    this.#topic = topicOf(topic)
    // Without a copy, one row would keep all bytes of its fetch in memory.
    this.#decode = decode ?? ((/** @type {Uint8Array} */ value) => value.slice())
    this.#admin = new Admin(shared, { signal: this.#ending.signal })

    const unwatch = shared.watch?.((event) => {
      const isDeleted = (event.type === 'topicDeleted' || event.type === 'topicEmptied') && event.topic === topic
      // A failover can lose events.
      if (isDeleted || event.type === 'controllerActive' || event.type === 'ownerChanged') this.#checksLeft = CHECKS
      if (!this.#isReady || event.topic !== topic) return
      if (isDeleted) this.#reader?.ending.abort()
      if (isDeleted || (event.type === 'topicCreated' && !this.#isReading)) this.#checkTopicId()
    })

    /** @type {import('./consumer/local-readers.js').LocalReader} */
    const asReader = {
      clientId: shared.client.clientId,
      topic: this.#topic,
      readCommitted: true,
      follows: (topicId) => this.#shows(topicId ?? null),
      position: (partition) => (this.#reader ? Consumer.position(this.#reader.consumer, this.#topic, partition) : -1),
    }
    this.#listAsCrashed = (/** @type {Error} */ error) => {
      this.#unlistCrashed = listAsCrashed(shared, asReader, error)
      signal?.addEventListener('abort', () => this.#unlistCrashed?.(), { once: true })
    }
    localReaders(shared.closed).add(asReader)

    const onAbort = () => this.#end(signal?.reason)
    this.#unlisten = () => {
      localReaders(shared.closed).delete(asReader)
      unwatch?.()
      signal?.removeEventListener('abort', onAbort)
    }
    signal?.addEventListener('abort', onAbort)
    if (signal?.aborted) onAbort()

    this.ready = this.#currentReader().then(({ loaded }) => loaded)
    this.ready.then(
      () => this.#watchTopicId(),
      (error) => this.#fail(error),
    )
  }

  getSnapshot = () => (this.#snapshot ??= { rows: new Map(this.#rows), isReady: this.#isReady, error: this.#error })

  subscribe = (/** @type {(snapshot: Snapshot) => void} */ listener) => {
    const subscription = { listener }
    listener(this.getSnapshot())
    this.#subscriptions.add(subscription)
    return () => void this.#subscriptions.delete(subscription)
  }

  async sync() {
    await this.ready
    const ms = this.#shared.client.requestTimeoutMs
    const waiting = new AbortController()
    const timeoutError = () =>
      new KafkaJSTimeout(
        `The table of '${this.#topic}' has not caught up within ${ms} ms. A broker may be down, or a transaction open.`,
      )
    await within(ms, this.#catchUp(waiting.signal), timeoutError).finally(() => waiting.abort())
  }

  async close() {
    this.#unlistCrashed?.()
    this.#end(new KafkaJSNonRetriableError('The table is closed'))
    await this.#reader?.consumer.stop()
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.close()
  }

  /** @param {AbortSignal} waiting */
  async #catchUp(waiting) {
    while (!waiting.aborted) {
      const reader = await this.#currentReader()
      try {
        await reader.loaded
        // The wait goes up to the high watermark, because the caller's record may follow an open transaction.
        if (reader.topicId)
          await this.#waitForOffsets(reader, await this.#admin.listOffsets({ topic: this.#topic }), waiting)
        return
      } catch (error) {
        if (!reader.ending.signal.aborted && !isMissing(error)) throw error
        await sleep(POLL_MS, waiting)
      }
    }
  }

  /**
   * True if the rows are those of the topic with this id, and the listeners have got them.
   * @param {string | null} topicId
   */
  #shows(topicId) {
    const reader = this.#reader
    const isLoaded = reader?.topicId === topicId && !reader.ending.signal.aborted && this.#rows === reader.rows
    return isLoaded && !this.#isNotificationDue
  }

  get #isReading() {
    return Boolean(this.#reader?.topicId && !this.#reader.ending.signal.aborted)
  }

  async #watchTopicId() {
    const { signal } = this.#ending
    while (!signal.aborted) {
      await sleep(CHECK_MS, signal)
      // Needless requests would keep the brokers awake, and use up injected faults.
      if (!this.#shared.watch || !this.#isReading || this.#checksLeft > 0) await this.#checkTopicId()
    }
  }

  #checkTopicId() {
    // After any other error, the next check asks again.
    return this.#currentReader().then(
      () => this.#checksLeft--,
      (error) => this.#shared.closed.aborted && this.#fail(error),
    )
  }

  /** Replaces the reader if it has ended, or if its topic was deleted or created again. */
  async #currentReader() {
    this.#ending.signal.throwIfAborted()
    const topicId = await topicIdOf(this.#admin, this.#topic).catch((error) =>
      this.#isReady && isMissing(error) ? null : Promise.reject(error),
    )
    this.#ending.signal.throwIfAborted()
    if (this.#reader?.topicId === topicId && !this.#reader.ending.signal.aborted) return this.#reader
    this.#reader?.ending.abort()
    return (this.#reader = this.#openReader(topicId))
  }

  /** @param {string | null} topicId */
  #openReader(topicId) {
    const ending = closingForMany()
    const consumer = new Consumer(this.#shared, {
      topic: this.#topic,
      from: 'earliest',
      decode: this.#decode,
      onFailure: 'skip',
      allowAutoTopicCreation: false,
      signal: ending.signal,
    })
    /** @type {Reader} */
    const reader = { topicId, consumer, ending, rows: new Map() }
    consumer.on(consumer.events.FETCH_START, () => {
      reader.nextPoll?.abort()
      reader.nextPoll = undefined
    })

    const onReaderError = (/** @type {Error & { type?: string, retriable?: boolean }} */ error) => {
      // The table answers for its consumer's crash.
      consumer.stop().catch(() => {})
      if (this.#isReady && (isMissing(error) || error.retriable)) ending.abort(error)
      else if (!ending.signal.aborted) this.#fail(error)
    }
    consumer.on(consumer.events.CRASH, ({ payload: { error, restart } }) => {
      // The load would wait for ever for a partition that can't be read.
      if (!restart || (this.#rows !== reader.rows && error.retriable === false)) onReaderError(error)
    })

    reader.loaded = this.#load(reader)
    reader.loaded.catch(onReaderError)
    return reader
  }

  /** @param {Reader} reader */
  async #load(reader) {
    if (reader.topicId) {
      const ends = await this.#admin.listOffsets({ topic: this.#topic, at: 'lastStable' })
      await reader.consumer.run({ eachMessage: async ({ message }) => this.#apply(reader.rows, message) })
      await this.#waitForOffsets(reader, ends)
    }
    this.#rows = reader.rows
    this.#isReady = true
    this.#changed()
  }

  /**
   * @param {Reader} reader
   * @param {{ partition: number, offset: string }[]} ends
   * @param {AbortSignal} [waiting]
   */
  async #waitForOffsets(reader, ends, waiting) {
    const { consumer } = reader
    const { signal } = reader.ending

    // The last offsets may belong to markers or aborted records, which no handler gets.
    for (const { partition, offset } of ends) {
      const isBehind = () => Consumer.position(consumer, this.#topic, partition) < Number(offset)
      while (!signal.aborted && !waiting?.aborted && isBehind()) {
        reader.nextPoll ??= closingForMany()
        await sleep(POLL_MS, reader.nextPoll.signal)
      }
    }
    signal.throwIfAborted()
  }

  /**
   * @param {Reader['rows']} rows
   * @param {import('../index.js').KafkaMessage} message
   */
  #apply(rows, { key, value }) {
    if (key === null) return
    if (value === null) rows.delete(key.text())
    else rows.set(key.text(), value)
    if (rows === this.#rows) this.#changed()
  }

  /** Calls the listeners once for all records that arrive together. */
  #changed() {
    this.#snapshot = null
    if (this.#isNotificationDue) return
    this.#isNotificationDue = true

    const delayMs = this.#notifyAt - performance.now()
    if (delayMs > 0) setTimeout(() => this.#notify(), delayMs)
    else nextTask(() => this.#notify())
  }

  #notify() {
    this.#isNotificationDue = false
    const began = performance.now()
    for (const { listener } of this.#subscriptions) {
      try {
        listener(this.getSnapshot())
      } catch (error) {
        this.#log.error(`A listener failed: ${messageOf(error)}`, { error })
      }
    }

    const duration = performance.now() - began
    if (duration > SLOW_NOTIFICATION_MS) this.#notifyAt = performance.now() + REST_FACTOR * duration
  }

  /** @param {Error} error */
  #fail(error) {
    if (this.#ending.signal.aborted) return
    this.#error = error
    this.#end(error)
    this.#listAsCrashed(error)
    this.#changed()
  }

  /** @param {unknown} reason */
  #end(reason) {
    this.#unlisten()
    this.#ending.abort(reason)
    this.#reader?.ending.abort(reason)
    this.#admin.disconnect().catch(() => {})
  }

  get [Symbol.toStringTag]() {
    return 'Table'
  }
}
