// Deletes the records that the server has accepted. If another reader still needs them, it waits for that one to move.
import { retryDelay } from '../base/index.js'
import { sleep } from '../platform/index.js'
import { Deletion } from './deletion.js'

/** The pause before a round, in ms. It doubles, up to the second number, while something has to wait. */
const PAUSE_MS = 100
const PAUSE_MAX_MS = 5000
/** A round may ask about every group. After a slow one, the pause is this many times as long, up to `REST_MAX_MS`. */
const REST_FACTOR = 4
const REST_MAX_MS = 30_000
/** How many rounds ask a group after its event, which may come before the coordinator tells of the change. */
const ROUNDS_AFTER_EVENT = 5
/** The events after which a group may need fewer records. */
const MOVES = ['offsetsCommitted', 'sharedRecords', 'groupState']
/** How long a stop waits for the last round, in ms. The next outbox does what is left. */
const FINISH_MS = 5000

/** @typedef {import('./undelivered.js').Undelivered} Undelivered */

/**
 * What the cleaner needs of its outbox.
 * @typedef {object} Parts
 * @property {import('../kafka/admin/admin.js').Admin} admin
 * @property {string} topic
 * @property {AbortSignal} closed stands for the cluster
 * @property {import('./counter.js').Parts['watch']} watch
 * @property {AbortSignal} signal aborted when the outbox stops
 * @property {import('../kafka/common/logger.js').Logger} log
 */

/** Works in the background and in rounds, so that delivery does not wait for it. */
export class Cleaner {
  #parts
  #deletion

  /**
   * This tab's partitions, each with its last commit, and the offset up to which nothing is left to do.
   * @type {Map<Undelivered, { offset: number, cleanedTo: number }>}
   */
  #partitions = new Map()

  /** @type {Promise<void> | undefined} */
  #running
  #restMs = 0
  /** The number of rounds that are still to ask the brokers. */
  #roundsLeft = 0

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts
    this.#deletion = new Deletion(parts)
    const unwatch = parts.watch(({ type, group }) => {
      if (MOVES.includes(type) && this.#deletion.waitsFor(group)) this.#plan(ROUNDS_AFTER_EVENT)
    })
    parts.signal.addEventListener('abort', unwatch)
  }

  /**
   * Takes note of a partition's commit.
   * @param {Undelivered} undelivered
   */
  committed(undelivered) {
    const { left, committed } = undelivered
    const offset = Number(committed.offset)
    const known = this.#partitions.get(undelivered)
    if (left.aborted || offset === known?.offset) return
    if (!known) left.addEventListener('abort', () => this.#partitions.delete(undelivered))
    this.#partitions.set(undelivered, Object.assign(known ?? { cleanedTo: 0 }, { offset }))
    this.#plan(1)
  }

  /** Does the last round, after the outbox's last commit. */
  async finish() {
    const finished = new AbortController()
    Promise.resolve(this.#running)
      .then(() => this.#round(true))
      .then(() => finished.abort())
    await sleep(FINISH_MS, finished.signal)
  }

  get #due() {
    return [...this.#partitions].filter(([, { offset, cleanedTo }]) => offset > cleanedTo)
  }

  /** @param {number} rounds */
  #plan(rounds) {
    this.#roundsLeft = Math.max(this.#roundsLeft, rounds)
    if (this.#due.length > 0) this.#running ??= this.#run()
  }

  async #run() {
    const { signal } = this.#parts
    let retries = 0
    do {
      await sleep(Math.max(retryDelay(retries, PAUSE_MS, PAUSE_MAX_MS), this.#restMs), signal)
      if (signal.aborted) break
      const began = performance.now()
      const asksGroups = this.#roundsLeft > 0
      if (asksGroups) this.#roundsLeft--
      retries = (await this.#round(asksGroups)) ? 0 : retries + 1
      this.#restMs = Math.min(REST_FACTOR * (performance.now() - began), REST_MAX_MS)
      // A reader without a group has no events, but looking at it takes no request.
    } while (this.#due.length > 0 && (this.#roundsLeft > 0 || this.#deletion.waitsFor(undefined)))
    this.#running = undefined
  }

  /**
   * Resolves with false if something has to wait.
   * @param {boolean} asksGroups
   */
  async #round(asksGroups) {
    // The latest partition has the current id, if the topic was created again.
    const topicId = this.#due.at(-1)?.[0].topicId
    if (!topicId) return true

    const due = this.#due.filter(([undelivered]) => undelivered.topicId === topicId)
    const ends = due.map(([{ partition }, { offset }]) => ({ partition, offset }))
    try {
      const outcome = await this.#deletion.deleteTo(topicId, ends, asksGroups)
      if (outcome === 'done') due.forEach(([, state], at) => (state.cleanedTo = ends[at].offset))
      // A group may have moved during the round, before its events counted.
      if (outcome === 'moved') this.#roundsLeft = ROUNDS_AFTER_EVENT
      return outcome === 'done'
    } catch (error) {
      this.#parts.log.info(`Delivered records stay for now: ${error.message}`, { error })
      this.#roundsLeft ||= 1
      return false
    }
  }
}
