// Counts the records that the server does not have yet, in every tab: those that the group's commits name, and those
// after them in the log. To count them, a tab reads each record at most once.
import { sleep } from '../platform/index.js'
import { BatchReader, decodeBatches, topicIdOf } from '../kafka/index.js'
import { Backlog } from './backlog.js'
import { NOTHING_COMMITTED, commitsOf, groupFor, noProgress, progressOf } from './progress.js'

/** The pause after a count, the one after a failure, and the longest time without a count, in ms. */
const PAUSE_MS = 50
const RETRY_MS = 1000
const IDLE_MS = 5000
/** After reading this many bytes, a count goes on in the background, and each unread offset counts as a record. */
const EXACT_BYTES = 16 << 20
/** The events of the topic that can change the count. */
const CHANGES = ['partitionProgress', 'topicCreated', 'topicDeleted']

/**
 * @typedef {import('./progress.js').Progress} Progress
 */

/**
 * What the counter needs of its outbox.
 * @typedef {Object} Parts
 * @property {import('../kafka/kafka.js').Kafka} kafka
 * @property {import('../kafka/admin/admin.js').Admin} admin
 * @property {string} topic
 * @property {NonNullable<import('../kafka/kafka.js').Shared['watch']>} watch
 * @property {AbortSignal} signal ends it
 * @property {() => void} counted
 * @property {(error: Error) => void} failed
 */

/** Keeps the number of undelivered records up to date. */
export class Counter {
  #parts
  #topicId = ''
  #isEstimate = false
  #recountDue = new AbortController()

  /**
   * By partition.
   * @type {Map<number, { stored: Progress, logStart: number, end: number, backlog: Backlog }>}
   */
  #partitions = new Map()

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts
  }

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
    let waiting = 0
    let failing = 0
    for (const partition of new Set([...this.#partitions.keys(), ...sentHere.keys()])) {
      const counted = this.#partitions.get(partition)
      const undelivered = sentHere.get(partition)
      const isSentHere = undelivered && (!counted || undelivered.topicId === this.#topicId)
      const { upTo, tries } = isSentHere ? undelivered : (counted?.stored ?? noProgress())
      for (const [offset, count] of tries) {
        if (offset < (counted?.logStart ?? 0)) continue
        waiting++
        if (count > 0) failing++
      }
      waiting += counted?.backlog.countFrom(upTo) ?? 0
      if (counted && this.#isEstimate) waiting += Math.max(0, counted.end - Math.max(upTo, counted.backlog.end))
    }
    return { waiting, failing }
  }

  /** @param {() => void} onAttempt */
  async #run(onAttempt) {
    const { kafka, topic, watch, signal, counted, failed } = this.#parts
    const reader = new BatchReader(kafka)
    const unwatch = watch((event) => {
      const isCommit = event.type === 'offsetsCommitted' && event.group === groupFor(topic)
      if (isCommit || (event.topic === topic && CHANGES.includes(event.type))) this.#recountDue.abort()
    })
    signal.addEventListener('abort', () => this.#recountDue.abort())

    while (!signal.aborted) {
      this.#recountDue = new AbortController()
      let idleMs = IDLE_MS
      try {
        await this.#recount(reader, onAttempt)
      } catch (error) {
        if (error.type === 'UNKNOWN_TOPIC_OR_PARTITION') this.#partitions.clear()
        if (!signal.aborted) failed(error)
        idleMs = RETRY_MS
      }
      if (!signal.aborted) counted()
      onAttempt()
      await sleep(PAUSE_MS, signal)
      await sleep(idleMs, this.#recountDue.signal)
    }
    onAttempt()
    unwatch()
    reader.close()
  }

  /**
   * @param {BatchReader} reader
   * @param {() => void} onEstimate
   */
  async #recount(reader, onEstimate) {
    const { admin, topic, signal, counted } = this.#parts
    const topicId = await topicIdOf(admin, topic)
    const commits = await commitsOf(admin, topic)
    const ends = await admin.fetchTopicOffsets(topic)
    if (topicId !== this.#topicId) this.#partitions.clear()
    this.#topicId = topicId

    for (const { partition, low, high } of ends) {
      const logStart = Number(low)
      const end = Number(high)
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
      while (backlog.end < end) {
        const offset = backlog.end
        const { bytes } = await reader.fetch({ topic, partition, offset, signal })
        for (const batch of decodeBatches(bytes)) backlog.add(batch)
        if (backlog.end === offset) break
        bytesRead += bytes.length
        if (bytesRead < EXACT_BYTES || this.#isEstimate) continue
        this.#isEstimate = true
        counted()
        onEstimate()
      }
    }
    this.#isEstimate = false
  }
}
