// Keeps a reader open on a table's topic, through outages, deletions and resets.
import { messageOf } from '../../base/index.js'
import { closingForMany, sleep } from '../../platform/index.js'
import { Admin, topicIdOf } from '../admin/index.js'
import { Reader } from './reader.js'
import { createTopic, protectRows } from './topic.js'

/**
 * The pause between two checks of the topic's id, in ms. Workers and external clusters have no events that report a new
 * id.
 */
const CHECK_MS = 1000
/** The number of checks after an event. A broker learns of a change later than the controller that reports it. */
const CHECKS = 10
/** The pause before a failed step is repeated, in ms. */
const RETRY_MS = 20

/** @typedef {Error & { type?: string, retriable?: boolean }} Failure */

/** @param {Failure} error */
const isMissing = ({ type }) => type === 'UNKNOWN_TOPIC_OR_PARTITION'

/**
 * No topic can be created while the brokers are fenced, as they are for a moment after a restart.
 * @param {Failure} error
 */
const isTemporary = (error) =>
  error.retriable || isMissing(error) || /Timeout/.test(error.name) || (error.type && /fenced/.test(error.message))

/**
 * @typedef {Object} FollowerEvents
 * @property {() => boolean} needsTopic true while a write waits to be stored
 * @property {(reader: Reader) => void} onLoad
 * @property {(error: Error) => void} onError the table can't go on
 */

/** Opens the readers of one table, one at a time. */
export class Follower {
  #parts
  #admin
  #ending = closingForMany()
  #unwatch
  #checksLeft = 0
  #hasWarnedOfRetention = false
  /** True while the warning waits for the first row, because a put would make it needless. */
  #isWarningDue = false
  /** The id of the topic that is ready for writes. */
  #writableId = ''
  /** Settles when the latest reader has loaded, or has ended before that. */
  #loading = Promise.resolve()

  /**
   * The latest reader, which may be loading or have ended.
   * @type {Reader | undefined}
   */
  reader

  /** @param {Omit<import('./reader.js').ReaderParts, 'onGrowth' | 'onCrash'> & FollowerEvents} parts */
  constructor(parts) {
    this.#parts = parts
    this.#admin = new Admin(parts.shared, {
      timeout: parts.shared.client.requestTimeoutMs,
      signal: this.#ending.signal,
    })
    this.#unwatch = parts.shared.watch?.((event) => this.#heard(event))
  }

  /** True if the latest reader follows a topic, as far as this tab knows. */
  get isReading() {
    return Boolean(this.reader?.topicId && !this.reader.hasEnded)
  }

  /** True if a write can be sent at once. */
  get isWritable() {
    return this.isReading && this.reader?.isLoaded && this.reader.topicId === this.#writableId
  }

  /**
   * Resolves when the table has loaded, and its topic is ready for writes.
   * @param {AbortSignal} waiting
   */
  prepareWrites(waiting) {
    return this.withReader(async ({ topicId }) => {
      if (!topicId || topicId === this.#writableId) return
      await this.#protectRows({ writes: true })
      this.#writableId = topicId
    }, waiting)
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
        if (!reader?.hasEnded && !isTemporary(error)) throw error
        if (!hasWarned && !isMissing(error) && isTemporary(error)) {
          hasWarned = true
          log.warn(`The table of '${topic}' waits for its brokers: ${messageOf(error)}`, { topic, error })
        }
        await sleep(RETRY_MS, this.#ending.signal)
      }
    }
  }

  /**
   * Resolves when the rows have all records that were acknowledged before this call.
   * @param {AbortSignal} waiting
   */
  catchUp(waiting) {
    return this.withReader(async (reader) => {
      // The wait goes up to the high watermark, because the caller's record may follow an open transaction.
      if (reader.topicId) await reader.reach(await this.#admin.listOffsets({ topic: this.#parts.topic }), waiting)
    }, waiting)
  }

  /** @param {unknown} reason */
  end(reason) {
    this.#unwatch?.()
    this.#ending.abort(reason)
    this.reader?.ending.abort(reason)
    this.#admin.disconnect().catch(() => {})
  }

  /** @param {{ type: string, topic?: string }} event */
  #heard({ type, topic }) {
    const isOwn = topic === this.#parts.topic
    const isOutdated = isOwn && ['topicDeleted', 'topicEmptied', 'partitionsCreated'].includes(type)
    // A failover can lose events.
    if (isOutdated || type === 'controllerActive' || type === 'ownerChanged') this.#checksLeft = CHECKS
    if (isOutdated) this.reader?.ending.abort()
    if (this.reader && (isOutdated || (isOwn && type === 'topicCreated' && !this.isReading))) this.#checkTopicId()
  }

  async #watchTopicId() {
    const { signal } = this.#ending
    while (!signal.aborted) {
      await sleep(CHECK_MS, signal)
      // Needless requests would keep the brokers awake, and use up injected faults.
      if (!this.#parts.shared.watch || !this.isReading || this.#checksLeft > 0) await this.#checkTopicId()
    }
  }

  #checkTopicId() {
    // After any other error, the next check asks again.
    return this.#currentReader().then(
      () => this.#checksLeft--,
      (error) => this.#parts.shared.closed.aborted && this.#parts.onError(error),
    )
  }

  /**
   * Replaces the reader if it has ended, or if its topic was deleted or created again. A missing topic is created only
   * at the start and for a write, because somebody may have deleted it on purpose.
   */
  async #currentReader() {
    const { topic, needsTopic } = this.#parts
    for (;;) {
      const last = this.reader
      const topicId = await topicIdOf(this.#admin, topic).catch((error) =>
        isMissing(error) ? null : Promise.reject(error),
      )
      this.#ending.signal.throwIfAborted()

      if (topicId === null && (!this.reader || needsTopic())) await createTopic(this.#admin, topic)
      else if (this.reader?.topicId === topicId && !this.reader.hasEnded) return this.reader
      // If another call has replaced the reader meanwhile, this answer may be the older one.
      else if (this.reader === last) return this.#openReader(topicId)
    }
  }

  /** @param {string | null} topicId */
  #openReader(topicId) {
    const onCrash = (/** @type {Failure} */ error) => {
      // The table answers for its consumer's crash.
      reader.stop().catch(() => {})
      if (isTemporary(error)) reader.ending.abort(error)
      else if (!reader.hasEnded) this.#parts.onError(error)
    }
    const onChange = (/** @type {string} */ key) => {
      // The warning is all that a failure loses.
      if (this.#isWarningDue) this.#protectRows({ writes: false }).catch(() => {})
      this.#parts.onChange(key)
    }
    const reader = new Reader(topicId, { ...this.#parts, onChange, onCrash, onGrowth: () => this.#checkTopicId() })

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
    const { topic, onLoad } = this.#parts
    if (reader.topicId) {
      const [ends] = await Promise.all([
        this.#admin.listOffsets({ topic, at: 'lastStable' }),
        this.#protectRows({ writes: false }),
      ])
      await reader.load(ends)
    }
    reader.isLoaded = true
    onLoad(reader)
  }

  /** @param {{ writes: boolean }} use */
  async #protectRows(use) {
    const { topic, log } = this.#parts
    this.#isWarningDue = false
    const { willExpire, isBlank } = await protectRows(this.#admin, topic, use)
    if (!willExpire || this.#hasWarnedOfRetention) return
    this.#isWarningDue = isBlank
    if (isBlank) return
    this.#hasWarnedOfRetention = true
    log.warn(`Retention will delete rows of the table '${topic}'. Set its cleanup.policy to compact`, { topic })
  }
}
