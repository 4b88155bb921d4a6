// Frees the space of the records that the server has accepted. It deletes them, unless a table or another reader needs
// them. In a table's topic it deletes nothing, but raises the limit below which the brokers may compact. That limit
// also tells where to go on if the outbox's commits are lost.
import { COMPACTION_LIMIT, ConfigResourceTypes, retryDelay } from '../base/index.js'
import { sleep } from '../platform/index.js'
import { hasRows, topicConfigs } from '../kafka/index.js'
import { limitOf } from './compaction-limit.js'
import { deleteRead } from './deletion.js'

/** The pause before a round, in ms. It doubles, up to the second number, while something has to wait. */
const PAUSE_MS = 100
const PAUSE_MAX_MS = 5000
/** A round asks about every group. After a slow one, the pause is this many times as long, up to `REST_MAX_MS`. */
const REST_FACTOR = 4
const REST_MAX_MS = 30_000
/** The pause after the limit was set, in ms. It doubles each time, because each limit is a metadata record. */
const LIMIT_PAUSE_MS = 500
const LIMIT_PAUSE_MAX_MS = 300_000
/** How long a stop waits for the last round, in ms. The next outbox does what is left. */
const FINISH_MS = 5000

/** @typedef {import('./undelivered.js').Undelivered} Undelivered */

/**
 * What the cleaner needs of its outbox.
 * @typedef {object} Parts
 * @property {import('../kafka/admin/admin.js').Admin} admin
 * @property {string} topic
 * @property {AbortSignal} closed stands for the cluster
 * @property {AbortSignal} signal aborted when the outbox stops
 * @property {import('../kafka/common/logger.js').Logger} log
 */

/** Works in the background and in rounds, so that delivery does not wait for it. */
export class Cleaner {
  #parts

  /**
   * This tab's partitions, each with the offset up to which nothing is left to do.
   * @type {Map<Undelivered, number>}
   */
  #cleanedTo = new Map()

  /** @type {Promise<void> | undefined} */
  #running
  #restMs = 0
  /** The time from which the limit may be set again, by `performance.now()`. */
  #limitAt = 0
  #limitsSet = 0

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts
  }

  /**
   * Takes note of a partition's commit.
   * @param {Undelivered} undelivered
   */
  committed(undelivered) {
    if (undelivered.left.aborted) return
    if (!this.#cleanedTo.has(undelivered)) {
      this.#cleanedTo.set(undelivered, -1)
      undelivered.left.addEventListener('abort', () => this.#cleanedTo.delete(undelivered))
    }
    if (this.#isDue(undelivered)) this.#running ??= this.#run()
  }

  /** Does the last round, after the outbox's last commit. */
  async finish() {
    const finished = new AbortController()
    Promise.resolve(this.#running)
      .then(() => this.#round())
      .then(() => finished.abort())
    await sleep(FINISH_MS, finished.signal)
  }

  /** @param {Undelivered} undelivered */
  #isDue(undelivered) {
    return Number(undelivered.committed.offset) > (this.#cleanedTo.get(undelivered) ?? Infinity)
  }

  get #due() {
    return [...this.#cleanedTo.keys()].filter((undelivered) => this.#isDue(undelivered))
  }

  async #run() {
    const { signal } = this.#parts
    let retries = 0
    do {
      await sleep(Math.max(retryDelay(retries, PAUSE_MS, PAUSE_MAX_MS), this.#restMs), signal)
      if (signal.aborted) break
      const began = performance.now()
      retries = (await this.#round()) ? 0 : retries + 1
      this.#restMs = Math.min(REST_FACTOR * (performance.now() - began), REST_MAX_MS)
    } while (this.#due.length > 0)
    this.#running = undefined
  }

  /** Resolves with false if something has to wait. */
  async #round() {
    const { admin, topic, closed, log } = this.#parts
    // The latest partition has the current id, if the topic was created again.
    const topicId = this.#due.at(-1)?.topicId
    if (!topicId) return true

    // The offsets are read before the configs, because a table marks its topic before it writes a row.
    const own = [...this.#cleanedTo.keys()].filter((one) => one.topicId === topicId)
    const ends = own.map(({ partition, committed }) => ({ partition, offset: Math.max(0, Number(committed.offset)) }))
    const due = ends.filter((_, at) => this.#isDue(own[at]))
    try {
      const configs = await topicConfigs(admin, topic)
      const isDone = hasRows(configs)
        ? await this.#setLimit(limitOf(topicId, ends), configs[COMPACTION_LIMIT])
        : await deleteRead({ admin, topic, topicId, closed }, due)
      if (isDone) own.forEach((one, at) => one.left.aborted || this.#cleanedTo.set(one, ends[at].offset))
      return isDone
    } catch (error) {
      log.info(`Delivered records stay for now: ${error.message}`, { error })
      return false
    }
  }

  /**
   * Resolves with false if it is too early for another limit.
   * @param {string} value
   * @param {string | null | undefined} current
   */
  async #setLimit(value, current) {
    const { admin, topic, signal } = this.#parts
    if (value === current) return true
    if (performance.now() < this.#limitAt && !signal.aborted) return false

    const configEntries = [{ name: COMPACTION_LIMIT, value }]
    await admin.alterConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: topic, configEntries }] })
    this.#limitAt = performance.now() + retryDelay(this.#limitsSet++, LIMIT_PAUSE_MS, LIMIT_PAUSE_MAX_MS)
    return true
  }
}
