// Keeps a reader open on a topic, through outages, deletions and resets.
import { messageOf } from '../../base/index.js'
import { closingForMany, sleep } from '../../platform/index.js'
import { Admin, lacksBrokers, topicIdOf } from '../admin/index.js'
import { Reader } from './reader.js'

/**
 * The pause between two checks of the topic, in ms. Workers and external clusters have no events that report a new id,
 * or deleted records.
 */
const CHECK_MS = 1000
/** The number of checks after an event. A broker learns of a change later than the controller that reports it. */
const CHECKS = 10
/** The pause before a failed step is repeated, in ms. */
const RETRY_MS = 20

/** @typedef {Error & { type?: string, retriable?: boolean }} Failure */

/** @param {Failure} error */
const isMissing = ({ type }) => type === 'UNKNOWN_TOPIC_OR_PARTITION'

/** @param {Failure} error */
const isTemporary = (error) => error.retriable || isMissing(error) || /Timeout/.test(error.name)

/**
 * @template {import('./reader.js').Sink} Sink
 * @typedef {Object} FollowerParts
 * @property {import('../kafka.js').Shared} shared
 * @property {string} topic
 * @property {import('../common/logger.js').Logger} log
 * @property {boolean} [isOptional] true if most clusters lack the topic. It also counts as missing if it is hidden
 * @property {(isFirst: boolean) => Promise<void> | undefined} [create] creates the missing topic, if that is wanted
 * @property {(reader: Reader) => Promise<Sink>} openSink
 * @property {(sink: Sink) => void} onLoad
 * @property {(error: Error) => void} onError it can't go on
 */

/**
 * Opens the readers of one topic, one at a time.
 * @template {import('./reader.js').Sink} Sink
 */
export class Follower {
  #parts
  admin
  #ending = closingForMany()
  #unwatch
  #checksLeft = 0
  /** Settles when the latest reader has loaded, or has ended before that. */
  #loading = Promise.resolve()

  /**
   * The latest reader, which may be loading or have ended.
   * @type {Reader | undefined}
   */
  reader

  /** @param {FollowerParts<Sink>} parts */
  constructor(parts) {
    this.#parts = parts
    this.admin = new Admin(parts.shared, {
      timeout: parts.shared.client.requestTimeoutMs,
      signal: this.#ending.signal,
    })
    this.#unwatch = parts.shared.watch?.((event) => this.#heard(event))
  }

  /** True if the latest reader follows a topic, as far as this tab knows. */
  get isReading() {
    return Boolean(this.reader?.topicId && !this.reader.hasEnded)
  }

  /** Resolves when the first reader has loaded. It waits for brokers that are down. */
  start() {
    return this.withReader(async () => {})
  }

  /**
   * Runs `work` with a loaded reader of the current topic, and repeats it after a temporary error.
   * @param {(reader: Reader) => Promise<void>} work
   * @param {AbortSignal} [waiting] ends the repetitions
   */
  async withReader(work, waiting) {
    const { topic, log } = this.#parts
    let hasWarned = false
    while (!waiting?.aborted) {
      let reader
      try {
        reader = await this.#currentReader()
        await this.#loading
        if (reader.isLoaded && !reader.hasEnded) return await work(reader)
      } catch (error) {
        this.#ending.signal.throwIfAborted()
        const mayPass = isTemporary(error) || (await lacksBrokers(this.admin, topic, error))
        if (!reader?.hasEnded && !mayPass) throw error
        if (!hasWarned && !isMissing(error) && mayPass) {
          hasWarned = true
          log.warn(`The table of '${topic}' waits for its brokers: ${messageOf(error)}`, { topic, error })
        }
        await sleep(RETRY_MS, this.#ending.signal)
      }
    }
  }

  /**
   * Resolves when the sink has all records that were acknowledged before this call.
   * @param {AbortSignal} [waiting]
   * @param {'highWatermark' | 'lastStable'} [at] by default it waits for open transactions, which a record may follow
   */
  catchUp(waiting, at = 'highWatermark') {
    // A later reader has nothing that was deleted before the call. A check of each could go on for as long as an
    // outbox shortens its journal.
    const earlier = this.reader
    return this.withReader(async (reader) => {
      if (!reader.topicId) return
      const listing = this.admin.listOffsets({ topic: this.#parts.topic, at })
      const [ends] = await Promise.all([listing, reader === earlier && this.#endIfTrimmed(reader)])
      await reader.reach(ends, waiting)
    }, waiting)
  }

  /** Reads the topic again from its start. */
  reload() {
    this.reader?.ending.abort()
    this.#checkTopicId()
  }

  /** @param {unknown} reason */
  end(reason) {
    this.#unwatch?.()
    this.#ending.abort(reason)
    this.reader?.ending.abort(reason)
    this.admin.disconnect().catch(() => {})
  }

  /** @param {{ type: string, topic?: string }} event */
  #heard({ type, topic }) {
    const isOwn = topic === this.#parts.topic
    const isOutdated = isOwn && ['topicDeleted', 'topicEmptied', 'partitionsCreated'].includes(type)
    const isCreated = isOwn && type === 'topicCreated' && !this.isReading
    // A failover can lose events.
    if (isOutdated || isCreated || type === 'controllerActive' || type === 'ownerChanged') this.#checksLeft = CHECKS
    if (isOutdated) this.reader?.ending.abort()
    if (this.reader && (isOutdated || isCreated)) this.#checkTopicId()
  }

  async #watchTopicId() {
    const { signal } = this.#ending
    while (!signal.aborted) {
      await sleep(CHECK_MS, signal)
      const { closed } = this.#parts.shared
      if (closed.aborted && !signal.aborted) return this.#parts.onError(closed.reason)
      // A long load would never end if the topic is trimmed steadily.
      if (this.reader?.isLoaded) await this.#endIfTrimmed(this.reader).catch(() => {})
      // Needless requests would keep the brokers awake, and use up injected faults.
      if (!this.#parts.shared.watch || this.reader?.hasEnded || this.#checksLeft > 0) await this.#checkTopicId()
    }
  }

  /**
   * Ends a reader whose sink has records that are deleted now, if no event would tell of a reset that keeps the topic.
   * @param {Reader} reader
   */
  async #endIfTrimmed(reader) {
    const { shared, topic } = this.#parts
    if (shared.watch || reader.hasEnded) return
    const { firstOffsets } = reader
    const starts = await this.admin.listOffsets({ topic, partitions: [...firstOffsets.keys()], at: 'logStart' })
    if (starts.some(({ partition, offset }) => Number(offset) > Number(firstOffsets.get(partition))))
      reader.ending.abort()
  }

  #checkTopicId() {
    // After any other error, the next check asks again.
    return this.#currentReader().then(
      () => this.#checksLeft--,
      (error) => this.#parts.shared.closed.aborted && this.#parts.onError(error),
    )
  }

  /** Replaces the reader if it has ended, or if its topic was deleted or created again. */
  async #currentReader() {
    const { create } = this.#parts
    for (;;) {
      const last = this.reader
      const topicId = await this.#topicId()
      this.#ending.signal.throwIfAborted()

      const creating = topicId === null && create?.(!this.reader)
      if (creating) await creating
      else if (this.reader?.topicId === topicId && !this.reader.hasEnded) return this.reader
      // If another call has replaced the reader meanwhile, this answer may be the older one.
      else if (this.reader === last) return this.#openReader(topicId)
    }
  }

  async #topicId() {
    const { topic, isOptional } = this.#parts
    // Asking for a missing topic by its name takes several requests, of which the last comes late.
    if (isOptional && !this.reader?.topicId)
      return (await this.admin.describeTopics()).topics.find(({ name }) => name === topic)?.topicId ?? null
    return topicIdOf(this.admin, topic).catch((error) => (isMissing(error) ? null : Promise.reject(error)))
  }

  /** @param {string | null} topicId */
  #openReader(topicId) {
    const onCrash = (/** @type {Failure} */ error) => {
      // The owner answers for its consumer's crash.
      reader.stop().catch(() => {})
      if (isTemporary(error)) reader.ending.abort(error)
      else if (!reader.hasEnded) this.#parts.onError(error)
    }
    const reader = new Reader(topicId, { ...this.#parts, onCrash, onGrowth: () => this.#checkTopicId() })

    // The topic can be deleted during the first load too.
    if (!this.reader) void this.#watchTopicId()
    this.reader?.ending.abort()
    this.reader = reader
    this.#loading = this.#load(reader)
    this.#loading.catch(onCrash)
    return reader
  }

  /** @param {Reader} reader */
  async #load(reader) {
    const { topic, openSink, onLoad } = this.#parts
    const opening = openSink(reader)
    if (reader.topicId) await reader.load(this.admin.listOffsets({ topic, at: 'lastStable' }), opening)
    const sink = await opening
    if (reader.hasEnded) return
    reader.isLoaded = true
    onLoad(sink)
  }
}
