// Counts the records that the server does not have yet, in every tab: those that the group's commits name, and those
// after them in the log. To count them, a tab reads each record at most once.
import { outboxGroupOf, retryDelay, watchWrites } from '../base/index.js'
import { sleep } from '../platform/index.js'
import { Backlog } from './backlog.js'
import { NOTHING_COMMITTED, noProgress, progressOf } from './progress.js'
import { isPassedOver } from './records.js'
import { Unsent } from './unsent.js'

/** The pause after a count, and the one after a failure, in ms. */
const PAUSE_MS = 50
const RETRY_MS = 1000
/** In case an event is lost, a count follows after this many ms. While nothing happens or waits, the time doubles. */
const IDLE_MS = 5000
const IDLE_MAX_MS = 300_000
/** While a flush waits for at most this many records, counts have no pause, which a hidden tab would lengthen. */
const FEW_RECORDS = 200
/** After this many bytes of records to send, a count goes on in the background, and each unread offset counts. */
const EXACT_BYTES = 16 << 20
/** The events of the topics that can change the count. */
const CHANGES = ['partitionProgress', 'topicCreated', 'topicDeleted', 'partitionsCreated', 'configChanged']

/**
 * @typedef {import('./progress.js').Progress} Progress
 * @typedef {import('../index.js').RecordMetadata} RecordMetadata
 */

/**
 * What the counter needs of its outbox.
 * @typedef {Object} Parts
 * @property {import('./log-reader.js').LogReader} reader
 * @property {import('./table-check.js').TableCheck} tableCheck
 * @property {import('./failures.js').Failures} failures
 * @property {string} topic
 * @property {string} deadLetterTopic
 * @property {AbortSignal} closed stands for the cluster
 * @property {NonNullable<import('../kafka/kafka.js').Shared['watch']>} watch
 * @property {AbortSignal} signal ends it
 * @property {() => void} counted
 * @property {(count: number) => void} written is called with the number of this thread's records that no count has seen
 * @property {(error: Error) => void} failed
 */

/** Keeps the number of undelivered records up to date. */
export class Counter {
  #parts
  #topicId = ''
  /** The commits at the last count, as text. */
  #commits = ''
  #isEstimate = false
  #recountDue = new AbortController()
  #pause = new AbortController()
  /** The number of records that this thread has stored since the last count began. */
  #uncounted = 0
  unsent = new Unsent()

  /** @type {Set<(topicId: string) => void>} */
  #listeners = new Set()

  /**
   * This thread's writes to the topic that have no result yet.
   * @type {Set<Promise<unknown>>}
   */
  pendingWrites = new Set()

  /**
   * By partition.
   * @type {Map<number, { stored: Progress, logStart: number, end: number, backlog: Backlog }>}
   */
  #partitions = new Map()

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts
    watchWrites(parts.closed, (topic, ...write) => topic === parts.topic && this.#onWrite(...write), parts.signal)
  }

  /**
   * @param {Promise<unknown>} stored
   * @param {{ headers?: unknown }[]} messages
   */
  #onWrite(stored, messages) {
    const count = messages.filter((message) => !isPassedOver(Object(message))).length
    this.pendingWrites.add(stored)
    stored.then(
      (results) => {
        this.pendingWrites.delete(stored)
        if (count === 0) return
        for (const { topicName, partition, baseOffset } of /** @type {RecordMetadata[]} */ (results))
          if (topicName === this.#parts.topic) this.unsent.add(partition, Number(baseOffset))
        this.#parts.written((this.#uncounted += count))
        this.recountSoon()
      },
      () => this.pendingWrites.delete(stored),
    )
  }

  recountSoon() {
    this.#recountDue.abort()
  }

  #recountNow() {
    this.#pause.abort()
    this.recountSoon()
  }

  /**
   * Calls `listener` with the topic's id after each count that begins from here on. The id is empty without a topic.
   * @param {(topicId: string) => void} listener
   * @param {AbortSignal} ended removes it
   */
  watchCounts(listener, ended) {
    if (ended.aborted) return
    this.#listeners.add(listener)
    ended.addEventListener('abort', () => this.#listeners.delete(listener))
    this.#recountNow()
  }

  /**
   * True if the commits say that no record below `end` waits.
   * @param {number} partition
   * @param {number} end
   */
  isDoneTo(partition, end) {
    const counted = this.#partitions.get(partition)
    if (!counted?.backlog.isEmpty(0, end)) return false
    return [...counted.stored.tries.keys()].every((offset) => offset < counted.logStart || offset >= end)
  }

  /**
   * A partition's commit and the start of its log, as of the last count.
   * @param {{ partition: number, topicId: string }} place
   */
  countOf({ partition, topicId }) {
    return topicId === this.#topicId ? this.#partitions.get(partition) : undefined
  }

  /**
   * The partition's end if nothing is to be sent after the records that this tab has read, and otherwise 0.
   * @param {import('./undelivered.js').Undelivered} undelivered
   */
  idleEnd({ partition, topicId, upTo }) {
    const counted = this.#partitions.get(partition)
    if (!counted || topicId !== this.#topicId || counted.backlog.start > Math.max(upTo, counted.logStart)) return 0
    return counted.backlog.isEmpty(upTo, counted.end) ? counted.end : 0
  }

  /**
   * True if the commits are past a letter's record.
   * @param {import('./letters.js').Letter} letter
   */
  hasPassed = ({ topicId, partition, offset }) => topicId !== this.#topicId || this.isDoneTo(partition, offset + 1)

  /** Counts until the signal ends it. Resolves after the first count or estimate, also if that fails. */
  start() {
    return new Promise((resolve) => void this.#run(() => resolve(undefined)))
  }

  /** The waits that the server has asked for with Retry-After, as the commits record them. */
  get holds() {
    return [...this.#partitions.values()].map(({ stored }) => stored.hold)
  }

  /**
   * @param {Map<number, import('./undelivered.js').Undelivered>} sentHere the partitions that this tab sends, which are
   *   ahead of their commits
   */
  count(sentHere) {
    let waiting = this.#parts.failures.retrying.length
    let failing = 0
    for (const partition of new Set([...this.#partitions.keys(), ...sentHere.keys()])) {
      const counted = this.#partitions.get(partition)
      const undelivered = sentHere.get(partition)
      const isSentHere = undelivered && (!counted || undelivered.topicId === this.#topicId)
      const { upTo, tries } = isSentHere ? undelivered : (counted?.stored ?? noProgress())
      if (counted) this.unsent.follow(partition, { upTo, tries }, counted.backlog)
      for (const [offset, count] of tries) {
        if (offset < (counted?.logStart ?? 0)) continue
        waiting++
        if (count > 0) failing++
      }
      failing += undelivered?.failingResends ?? 0
      waiting += counted?.backlog.countFrom(upTo) ?? 0
      if (counted && this.#isEstimate) waiting += Math.max(0, counted.end - Math.max(upTo, counted.backlog.end))
    }
    return { waiting: Math.max(waiting, this.#uncounted), failing }
  }

  /** @param {() => void} onAttempt */
  async #run(onAttempt) {
    const { topic, deadLetterTopic, failures, watch, signal, counted, failed } = this.#parts
    const topics = [topic, deadLetterTopic, failures.decisions.topic]
    const unwatch = watch((event) => {
      if (event.type === 'topicDeleted' && event.topic === topic) this.unsent.deleted()
      // The settled letters stay until their other readers have committed.
      const isCommit =
        event.type === 'offsetsCommitted' && (event.group === outboxGroupOf(topic) || event.topic === deadLetterTopic)
      if (isCommit || (topics.includes(event.topic) && CHANGES.includes(event.type))) this.recountSoon()
    })
    signal.addEventListener('abort', () => this.#recountNow())

    let idleCounts = 0
    while (!signal.aborted) {
      const isIdle = !this.#recountDue.signal.aborted
      idleCounts = isIdle && this.#listeners.size === 0 ? idleCounts + 1 : 0
      this.#recountDue = new AbortController()
      this.#pause = new AbortController()
      let idleMs = retryDelay(idleCounts, IDLE_MS, IDLE_MAX_MS)
      let listeners = [...this.#listeners]
      const uncounted = this.#uncounted
      try {
        await this.#recount(isIdle, onAttempt)
        this.#uncounted -= uncounted
      } catch (error) {
        if (!signal.aborted) failed(error)
        listeners = []
        idleMs = RETRY_MS
        this.#commits = ''
      }
      if (!signal.aborted) counted()
      onAttempt()
      for (const listener of listeners) listener(this.#topicId)
      if (listeners.length === 0 || this.count(new Map()).waiting > FEW_RECORDS)
        await sleep(PAUSE_MS, this.#pause.signal)
      await sleep(idleMs, this.#recountDue.signal)
    }
    onAttempt()
    unwatch()
  }

  /**
   * @param {boolean} isIdle true if no event and no call has asked for it
   * @param {() => void} onEstimate
   */
  async #recount(isIdle, onEstimate) {
    const { tableCheck, reader, failures, topic, signal, counted } = this.#parts
    const [commits] = await Promise.all([tableCheck.commits(), tableCheck.checkConfigs()])
    signal.throwIfAborted()
    await failures.checkLetterTopic(commits)
    const { topicId, ranges } = await reader.extentOf(topic)
    // A letter is written before its commit, so in this order each record counts as waiting or as failed.
    const text = JSON.stringify([...commits])
    if (!isIdle || failures.hasLetters || text !== this.#commits) await failures.refresh()
    this.#commits = text
    if (topicId !== this.#topicId) this.#partitions.clear()
    this.#topicId = failures.topicId = topicId
    this.unsent.counted(topicId)

    for (const { partition, low: logStart, high: end } of ranges) {
      const committed = progressOf(commits.get(partition) ?? NOTHING_COMMITTED, { topic, topicId })
      const stored = committed && committed.upTo <= end ? committed : noProgress()
      const from = Math.max(stored.upTo, logStart)
      const previous = this.#partitions.get(partition)?.backlog
      const backlog = previous && previous.start <= from ? previous : new Backlog()
      backlog.forget(from)
      this.#partitions.set(partition, { stored, logStart, end, backlog })
    }

    let bytesRead = 0
    for (const [partition, { end, backlog }] of this.#partitions) {
      for await (const batch of reader.batches(topic, { partition, low: backlog.end, high: end })) {
        signal.throwIfAborted()
        backlog.add(batch)
        if (!batch.messages.every(isPassedOver)) bytesRead += batch.size
        if (bytesRead < EXACT_BYTES || this.#isEstimate) continue
        this.#isEstimate = true
        counted()
        onEstimate()
      }
    }
    this.#isEstimate = false
  }
}
