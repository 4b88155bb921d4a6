// Partitions take turns at a consumer's handler, so that a long batch of one does not starve the others.
//
// After 100 ms, or before a retry, the rest of the batch is given back. The Rust consumer keeps those records, so they
// need no second fetch.
import { breakIfDue } from '../../base/index.js'

/** How long a turn lasts, in ms. Then the rest of its batch is given back, so that no other partition waits long. */
const TURN_MS = 100
/**
 * With many partitions, the turns of a slow handler are shorter, so that a round over all takes about this long, in ms.
 */
const ROUND_MS = 400
/**
 * A handler counts as slow until it has finished this many records in a turn. A fast handler gets the full time,
 * because short turns would be spent on copying batches.
 */
const SLOW_RECORDS_MAX = 100

/** One turn of a partition: the time in which the handler gets the records of one batch. */
export class Turn {
  #run
  #beganAt = performance.now()

  /**
   * The last reading of the clock. It is read only once for each record, because in a browser that costs as much as all
   * the other work for a small record.
   */
  #now = this.#beganAt

  #firstOffset
  #slowLimitMs

  /**
   * @param {import('./run.js').RunContext} run
   * @param {import('./in-flight-batch.js').InHand} batch
   */
  constructor(run, batch) {
    this.#run = run
    this.batch = batch
    this.#firstOffset = batch.next
    this.#slowLimitMs = Math.min(TURN_MS, ROUND_MS / run.member.partitionCount)
  }

  /** The time since it began, in ms. */
  get duration() {
    return performance.now() - this.#beganAt
  }

  /** True once a record is finished. */
  get hasProgress() {
    return this.batch.next > this.#firstOffset
  }

  /** True if its time is used up. Each turn finishes a record, however long it has waited for the thread. */
  get isOutOfTime() {
    const isSlow = this.batch.next - this.#firstOffset < SLOW_RECORDS_MAX
    return this.#now - this.#beganAt >= (isSlow ? this.#slowLimitMs : TURN_MS) && this.hasProgress
  }

  /** True if the handler must get no further record of the batch. */
  get isOver() {
    const { parts, stopping } = this.#run
    return this.isOutOfTime || this.batch.isStale || this.batch.isPaused || stopping.aborted || parts.closed.aborted
  }

  /** Reads the clock, after anything that may have taken time. */
  tick() {
    return (this.#now = performance.now())
  }

  /**
   * Call it before each call of the handler, and check `isOver` after it.
   * @returns {Promise<void> | null} a promise to await if the work should first yield to the event loop
   */
  breakIfDue() {
    return this.isOver ? null : breakIfDue(this.#now)
  }

  /**
   * Marks a record as finished.
   * @param {string | number} offset
   * @returns {Promise<unknown> | null} a promise to await if a commit is due
   */
  finish(offset) {
    const { commits } = this.#run
    commits.resolve(this.batch, offset, this.tick())
    return commits.commitAtThreshold()?.then(() => this.tick()) ?? null
  }
}
