// Records that were deleted before the server had them. Nothing can send them any more, so a flush that rejected for
// ever would be of no use. Each tab tells its program once.
import { outboxGroupOf } from '../base/index.js'
import { HAS_MEMBERS } from '../files/index.js'
import { NOTHING_COMMITTED, commitOf, commitsOf, noProgress, progressOf } from './progress.js'

/** @typedef {import('./progress.js').Progress} Progress */

/**
 * What a program has been told.
 * @typedef {object} Told
 * @property {string} topicId
 * @property {Map<number, number>} lostTo by partition
 * @property {object | undefined} [letters] the last loss of the dead-letter topic
 */

/**
 * What `Losses` needs of its outbox.
 * @typedef {object} Parts
 * @property {import('../kafka/admin/admin.js').Admin} admin
 * @property {string} topic
 * @property {string} deadLetterTopic
 * @property {import('./counter.js').Counter} counter
 * @property {import('./failures.js').Failures} failures
 */

/** Finds the losses that a flush has to report. */
export class Losses {
  #parts

  /**
   * It is replaced, and never changed, so that overlapping flushes all report a loss.
   * @type {Told}
   */
  told = { topicId: '', lostTo: new Map() }

  /** The number of the counter's `unsent.losses` that the program has been told of. */
  toldTopics = 0

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts
  }

  /**
   * Leaves out the losses that earlier outboxes have found. A partition without a commit gets one at its start, so that
   * a deletion shows even before anything is sent.
   * @param {string} topicId
   * @param {Map<number, import('./progress.js').CommittedOffset>} commits
   */
  async begin(topicId, commits) {
    const { admin, topic, deadLetterTopic } = this.#parts
    const lostTo = new Map()
    const partitions = []
    for (const { partition, offset } of await admin.listOffsets({ topic, at: 'logStart' })) {
      const committed = commits.get(partition)
      const progress = committed && progressOf(committed, { topic, topicId })
      lostTo.set(partition, progress?.lostTo ?? 0)
      if (progress) continue
      const upTo = Number(offset)
      partitions.push({ partition, ...commitOf({ ...noProgress(), upTo }, topicId, deadLetterTopic) })
    }
    this.told = { topicId, lostTo }

    if (partitions.length === 0) return
    await admin.setOffsets({ groupId: outboxGroupOf(topic), topic, partitions }).catch((error) => {
      // Another tab has started first.
      if (!HAS_MEMBERS.includes(error.type)) throw error
    })
  }

  /**
   * True if the last count shows a loss that is not among `told`. It then counts as told.
   * @param {Told} told
   * @param {import('./log-reader.js').Extent} extent
   * @param {AbortSignal} ended aborted if nobody waits for the answer any more
   */
  async report(told, { topicId, ranges }, ended) {
    const { admin, topic, counter, failures } = this.#parts
    const before = told.topicId === topicId ? told.lostTo : new Map()
    const lostTo = new Map(before)
    // The letters of a topic that was deleted too, as by a reset, are no loss of the new one.
    const lastLoss = await failures.lastLoss()
    const letters = lastLoss?.topicId === topicId ? lastLoss : told.letters
    let isNew = letters !== told.letters

    for (const { partition } of ranges) {
      const { stored = noProgress(), logStart = 0 } = counter.countOf({ partition, topicId }) ?? {}
      const known = before.get(partition) ?? 0
      if (lostToOf(stored, logStart) <= known) continue
      // The outbox's own deletion follows its commit, so the commit must be newer than the log's start.
      const committed = (await commitsOf(admin, topic)).get(partition) ?? NOTHING_COMMITTED
      const end = lostToOf(progressOf(committed, { topic, topicId }) ?? noProgress(), logStart)
      if (end <= known) continue
      lostTo.set(partition, end)
      isNew = true
    }
    if (isNew && !ended.aborted) this.told = { topicId, lostTo, letters }
    return isNew
  }
}

/**
 * The offset below which the server may lack deleted records, or 0.
 * @param {Progress} progress
 * @param {number} logStart
 */
const lostToOf = ({ upTo, tries, lostTo = 0 }, logStart) =>
  Math.max(lostTo, Math.min(upTo, ...tries.keys()) < logStart ? logStart : 0)
