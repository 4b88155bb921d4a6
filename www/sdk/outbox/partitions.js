// The partitions of an outbox that this tab sends: finds out where to resume, reads their records, and commits the
// progress.
import { KafkaJSTimeout } from '../base/index.js'
import { sleep, within } from '../platform/index.js'
import { topicIdOf } from '../kafka/index.js'
import { MemoryBudget } from './memory.js'
import { NOTHING_COMMITTED, noProgress, progressOf } from './progress.js'
import { isPassedOver } from './records.js'
import { Undelivered } from './undelivered.js'

/** The pause after an error of the brokers, in ms. */
const PAUSE_MS = 1000
/** How long a request waits to learn that its records still exist, in ms. Meanwhile other partitions lack its slot. */
const CONFIRM_MS = 5000
/** Kafka's offset for the first record of a partition. */
const EARLIEST = '-2'

/**
 * The commits that an outbox finds when it is assigned its topic.
 * @typedef {object} Stored
 * @property {string} topicId
 * @property {Map<number, import('./progress.js').CommittedOffset>} commits
 */

/**
 * What `Partitions` needs of its outbox.
 * @typedef {Object} Parts
 * @property {import('../kafka/admin/admin.js').Admin} admin
 * @property {import('../kafka/consumer/consumer.js').Consumer} consumer
 * @property {import('./retention-guard.js').RetentionGuard} keeping
 * @property {import('./table-check.js').TableCheck} tableCheck
 * @property {import('./cleaner.js').Cleaner} cleaner
 * @property {import('./failures.js').Failures} failures
 * @property {import('./hold.js').Hold} hold
 * @property {import('./counter.js').Parts['watch']} watch
 * @property {string} topic
 * @property {string} deadLetterTopic
 * @property {import('../kafka/common/logger.js').Logger} log
 * @property {AbortSignal} signal aborted when the outbox stops
 * @property {() => void} committed
 * @property {() => void} changed is called when there may be records to send
 * @property {(error: Error, what?: string) => void} failed is called when the offsets to resume from can't be read, or
 *   `what` has failed; the request is repeated
 */

/** The errors that a member gets while its group rebalances, or after it has. */
const REBALANCE_ERRORS = ['REBALANCE_IN_PROGRESS', 'ILLEGAL_GENERATION', 'UNKNOWN_MEMBER_ID']
/**
 * True if a broker would refuse the request again.
 * @param {{ type?: string, retriable?: boolean }} error
 */
const isRefusal = ({ type, retriable }) => type !== undefined && !retriable && !REBALANCE_ERRORS.includes(type)

/** The `Undelivered` records of each assigned partition. */
export class Partitions {
  #parts

  /**
   * The partitions that are assigned to this tab. A promise resolves with null if the outbox stops first.
   * @type {Map<number, Promise<Undelivered | null>>}
   */
  #assigned = new Map()

  /**
   * The assigned partitions whose progress has been loaded.
   * @type {Map<number, Undelivered>}
   */
  own = new Map()

  /**
   * The partitions whose records may be sent. Empty while the group rebalances.
   * @type {Set<Undelivered>}
   */
  ready = new Set()

  /**
   * Partitions whose state is being committed.
   * @type {Map<Undelivered, Promise<void>>}
   */
  #saving = new Map()

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts
    this.#hideSkips()
  }

  /**
   * The consumer warns if its position is below the log's start. That is no loss if the outbox has delivered the
   * records between them, as when its commit and deletion overtake a rebalance. `noteStart` warns of the true ones.
   */
  #hideSkips() {
    const log = this.#parts.consumer.logger()
    const { warn } = log
    log.warn = (message, details) => {
      const { offset, to } = Object(details)
      if (!(Number(to) > Number(offset))) warn(message, details)
    }
  }

  /**
   * Notes a loss if a log begins after the records that were read. It must be called before the outbox passes a gap.
   * @param {Undelivered} undelivered
   * @param {number} logStart
   */
  noteStart(undelivered, logStart) {
    const { topic, log } = this.#parts
    const { partition, nextToRead } = undelivered
    if (logStart <= nextToRead) return
    undelivered.lostTo = logStart
    log.warn(
      `The outbox skips offsets ${nextToRead} to ${logStart - 1} of ${topic}-${partition}, which were deleted before it had sent them`,
      { topic, partition, offset: String(nextToRead), to: String(logStart) },
    )
  }

  /** @param {number} partition */
  isAssigned(partition) {
    return this.#assigned.has(partition)
  }

  /** Resolves when the commits that have begun are done. */
  async saved() {
    await Promise.all(this.#saving.values())
  }

  /**
   * Begins a generation of the group. What this tab knows of a partition stays, unless another tab had it since.
   * @param {number[]} partitions
   */
  assigned(partitions) {
    const earlier = this.#assigned
    const stored = partitions.length > 0 ? this.#loadCommits() : null
    this.#assigned = new Map(
      partitions.map((partition) => [partition, this.#open(partition, stored, earlier.get(partition))]),
    )
    for (const [partition, opening] of earlier)
      if (!this.#assigned.has(partition)) opening.then((one) => this.#leave(one))
  }

  /** @param {Undelivered | null | undefined} undelivered another tab may have it now */
  #leave(undelivered) {
    if (!undelivered) return
    undelivered.leave()
    this.ready.delete(undelivered)
    if (this.own.get(undelivered.partition) === undelivered) this.own.delete(undelivered.partition)
  }

  /** @returns {Promise<Stored | null>} */
  #loadCommits() {
    const { topic } = this.#parts
    return this.#retryUntilStopped(async () => {
      const topicId = await this.#parts.keeping.records(topic)
      const commits = await this.#parts.tableCheck.commits()
      await this.#parts.failures.checkLetterTopic(commits)
      await this.#parts.failures.refresh()
      this.#parts.hold.restore([...commits.values()].map((one) => progressOf(one, { topic, topicId })?.hold))
      return { topicId, commits }
    })
  }

  /**
   * @param {number} partition
   * @param {Promise<Stored | null> | null} stored
   * @param {Promise<Undelivered | null>} [earlier]
   */
  async #open(partition, stored, earlier) {
    const loaded = await stored
    if (!loaded) return null
    const { topicId, commits } = loaded
    const committed = commits.get(partition) ?? NOTHING_COMMITTED

    let undelivered = await earlier
    const progress = await this.#validProgress(partition, committed, topicId)
    if (this.#parts.signal.aborted) return undelivered ?? null

    if (!progress || undelivered?.topicId !== topicId || !undelivered.isAt(committed) || undelivered.left.aborted) {
      if (undelivered || !progress) this.#seek(partition, progress?.upTo ? committed.offset : EARLIEST)
      this.#leave(undelivered)
      undelivered = new Undelivered(
        partition,
        topicId,
        progress ? committed : NOTHING_COMMITTED,
        progress ?? noProgress(),
      )
    }
    this.#begin(undelivered)
    return undelivered
  }

  /**
   * The progress that a commit records, or null if the commit belongs to an earlier topic of this name, or reaches
   * beyond the log's end. Trusting such a commit would make new records count as accepted.
   * @param {number} partition
   * @param {import('./progress.js').CommittedOffset} committed
   * @param {string} topicId
   */
  async #validProgress(partition, committed, topicId) {
    const { topic } = this.#parts
    const progress = progressOf(committed, { topic, topicId })
    if (!progress?.upTo) return progress
    const ends = await this.#retryUntilStopped(() => this.#parts.admin.listOffsets({ topic, partitions: [partition] }))
    return progress.upTo <= Number(ends?.[0].offset) ? progress : null
  }

  /**
   * @param {number} partition
   * @param {string} offset
   */
  #seek(partition, offset) {
    try {
      this.#parts.consumer.seek({ topic: this.#parts.topic, partition, offset })
    } catch {
      // The consumer is not running, so it has no position.
    }
  }

  /**
   * True if the offsets of `undelivered` still count. If the topic was created again, its partition begins anew.
   * @param {Undelivered} undelivered
   */
  async #isCurrent(undelivered) {
    if ((await topicIdOf(this.#parts.admin, this.#parts.topic)) !== undelivered.topicId) this.#reopen(undelivered)
    return !undelivered.left.aborted
  }

  /**
   * Resolves with true if the brokers still have a partition's records that are in memory. Otherwise, and if they don't
   * tell, it is read anew. Events can't replace the question, because they may arrive after a deletion has resolved.
   * If the topic has become a table's, the outbox's signal is aborted by then.
   * @param {Undelivered} undelivered
   */
  async confirm(undelivered) {
    const { admin, tableCheck, topic, watch, signal } = this.#parts
    const { partition } = undelivered
    // A reset holds requests back, so it can lie between the two answers. One that replaces the topic shows in the id,
    // which therefore comes last. One that only empties it says so before the brokers answer again.
    const unwatch = watch(
      (event) => event.type === 'topicEmptied' && event.topic === topic && this.#reopen(undelivered),
    )
    const ask = async () => {
      const [[{ offset }]] = await Promise.all([
        admin.listOffsets({ topic, partitions: [partition], at: 'logStart' }),
        tableCheck.checkConfigs(),
      ])
      if (undelivered.firstQueued < Number(offset)) this.#reopen(undelivered)
      else await this.#isCurrent(undelivered)
    }
    const late = () => new KafkaJSTimeout(`The brokers did not answer within ${CONFIRM_MS} ms`)
    await within(CONFIRM_MS, ask(), late).catch((error) => {
      this.#parts.failed(error)
      this.#reopen(undelivered, sleep(PAUSE_MS, signal))
    })
    unwatch()
    return !undelivered.left.aborted
  }

  /**
   * Drops a partition's records from memory, aborts their requests, and goes on from its commit.
   * @param {Undelivered} undelivered
   * @param {Promise<unknown>} [pause]
   */
  #reopen(undelivered, pause = Promise.resolve()) {
    const { partition, left } = undelivered
    if (left.aborted) return
    this.#leave(undelivered)
    const earlier = this.#assigned.get(partition)
    if (earlier)
      this.#assigned.set(
        partition,
        this.#open(
          partition,
          pause.then(() => this.#loadCommits()),
          earlier,
        ),
      )
  }

  /**
   * Begins to send, unless another generation has begun meanwhile.
   * @param {Undelivered} undelivered
   */
  async #begin(undelivered) {
    if ((await this.#assigned.get(undelivered.partition)) !== undelivered) return
    this.own.set(undelivered.partition, undelivered)
    this.ready.add(undelivered)
    this.save(undelivered)
    this.#parts.changed()
  }

  /**
   * Takes as many records of a batch as fit in memory. The others stay unresolved, so the consumer reads them again.
   * @param {import('../index.js').EachBatchPayload} payload
   */
  async read({ batch: { partition, messages }, resolveOffset, isStale, pause }) {
    const undelivered = await this.#assigned.get(partition)
    try {
      if (!undelivered) return
      const start = await this.#startBefore(undelivered, Number(messages[0].offset))
      if (!(await this.#isCurrent(undelivered)) || isStale()) return
      this.noteStart(undelivered, start)
    } catch (error) {
      if (isRefusal(error)) this.#parts.failed(error)
      else this.#parts.log.info(`The topic is not known yet: ${error.message}`, { partition, error })
      return sleep(PAUSE_MS, this.#parts.signal)
    }

    /** @param {import('../index.js').KafkaMessage} message */
    const isSkipped = (message) => isPassedOver(message) || this.#parts.failures.has(undelivered, message)
    const count = undelivered.add(messages, this.#budget(), isSkipped)
    if (count > 0) resolveOffset(messages[count - 1].offset)
    if (undelivered.isFull || count < messages.length) pause()
    this.save(undelivered)
    this.#resume()
    this.#parts.changed()
  }

  /**
   * The log's start, but at most the offset of a batch. It is looked up only if there is a gap before the batch.
   * @param {Undelivered} undelivered
   * @param {number} first
   */
  async #startBefore({ partition, nextToRead }, first) {
    if (first <= nextToRead) return 0
    const { admin, topic } = this.#parts
    const [{ offset }] = await admin.listOffsets({ topic, partitions: [partition], at: 'logStart' })
    return Math.min(first, Number(offset))
  }

  #budget() {
    return new MemoryBudget([...this.own.values()])
  }

  /** Resumes the paused partitions that need records, and have room for them. */
  #resume() {
    const { consumer, topic, signal } = this.#parts
    if (signal.aborted) return

    const budget = this.#budget()
    const waiting = consumer
      .paused()
      .flatMap(({ partitions }) => partitions.flatMap((partition) => this.own.get(partition) ?? []))
      .filter((undelivered) => budget.admits(undelivered, undelivered.refusedBytes) && undelivered.needsRecords)
      .sort((a, b) => a.turn - b.turn)

    // The first one may take all the room that is left, and the others would be fetched in vain.
    const resumed = budget.isScarce ? waiting.slice(0, 1) : waiting
    if (resumed.length > 0) consumer.resume([{ topic, partitions: resumed.map(({ partition }) => partition) }])
  }

  /**
   * Commits what was accepted; one commit of a partition at a time.
   * @param {Undelivered} undelivered
   */
  save(undelivered) {
    if (!this.#saving.has(undelivered)) this.#saving.set(undelivered, this.#saveAll(undelivered))
  }

  /** @param {Undelivered} undelivered */
  async #saveAll(undelivered) {
    const { partition, topicId } = undelivered
    // Yield once, so that `save` has put this call into `#saving` before the call removes itself.
    await null
    while (!undelivered.left.aborted) {
      const commit = undelivered.unsaved(this.#parts.hold.current, this.#parts.deadLetterTopic)
      // A deletion may be due even without a new commit, if the previous tab ended between its commit and its deletion.
      this.#parts.cleaner.committed(undelivered)
      if (!commit) break
      const { offset, metadata } = commit
      try {
        if (await this.#isCurrent(undelivered)) {
          await this.#parts.consumer.commitOffsets([
            { topic: this.#parts.topic, topicId, partition, offset, metadata: metadata ?? undefined },
          ])
          undelivered.committed = commit
          this.#parts.committed()
        }
      } catch (error) {
        if (isRefusal(error)) this.#parts.failed(error, 'The progress was not saved')
        // Other errors are temporary, such as those of a rebalance.
        else this.#parts.log.debug(`Not committed: ${error.message}`, { partition, error })
        if (this.#parts.signal.aborted) break
        await sleep(PAUSE_MS, this.#parts.signal)
      }
    }
    this.#saving.delete(undelivered)
    this.#resume()
  }

  /**
   * Repeats a request until it succeeds. Resolves with null if the outbox stops first.
   * @template T
   * @param {() => Promise<T>} request
   */
  async #retryUntilStopped(request) {
    while (!this.#parts.signal.aborted) {
      try {
        return await request()
      } catch (error) {
        this.#parts.failed(error)
        await sleep(PAUSE_MS, this.#parts.signal)
      }
    }
    return null
  }
}
