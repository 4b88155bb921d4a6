// Limits how often a wait polls, and decides when `drained` has seen enough polls without work.

/** @import { Snapshot } from './shared-polls.js' */

/**
 * When a wait wants its next poll.
 * @typedef {object} PollTiming
 * @property {number} pauseMs the least time until the next poll
 * @property {boolean} needsTurn true if that poll is of no use until a broker or the queue server has done something
 * @property {boolean} [isConfirming] true if that poll may end a `drained`
 */

/** The number of polls that a wait may make without a pause. */
const BURST = 32
/** After the burst, a wait may poll once in this many ms. */
const INTERVAL_MS = 25
/**
 * While the cluster is quiet, the polls that confirm an end don't wait for a token. They borrow it, which lengthens the
 * next pause. This is the most tokens that can be owed.
 */
const DEBT_MAX = 2

/** The time that `drained` gives a message that no broker has seen yet, unless the cluster is quiet, in ms. */
const GRACE_MS = 10
/**
 * The cluster is quiet if it has run no turn during this many polls. One is not enough, because a worker may answer a
 * poll before it has read an earlier message.
 */
const QUIET_POLLS = 3

/** A token bucket that keeps a long wait from slowing a busy cluster. It follows the brokers' clock. */
export class PollBudget {
  #tokens = BURST

  /** @type {number | undefined} */
  #date

  /**
   * Pays for a poll, and returns the pause before the next one.
   * @param {Snapshot | undefined} snapshot
   */
  spend(snapshot) {
    const date = snapshot?.logs.newest?.date
    const earned = date === undefined || this.#date === undefined ? 0 : Math.abs(date - this.#date) / INTERVAL_MS
    this.#date = date
    this.#tokens = Math.max(Math.min(this.#tokens + earned, BURST) - 1, date === undefined ? 0 : -DEBT_MAX)
    return Math.ceil(Math.max(1 - this.#tokens, 0) * INTERVAL_MS)
  }
}

/**
 * The time for which `drained` goes on after it has found all work finished. A send that nobody has awaited may still
 * be on its way, and may need other requests before its message, for example to find a leader. The period begins with
 * the first of the consecutive polls that find the same state.
 */
export class GracePeriod {
  #beganAt
  #date
  #turns
  #quietPolls = 1

  /** True if the last poll was sent after the whole period had passed. */
  isOver = false

  /** @param {Snapshot} snapshot */
  constructor({ logs, turns }) {
    this.#beganAt = this.#date = logs.newest?.date
    this.#turns = JSON.stringify(turns)
  }

  /** @param {Snapshot} snapshot */
  note({ logs, turns }) {
    this.isOver = this.leftMs === 0

    const text = JSON.stringify(turns)
    this.#quietPolls = turns && text === this.#turns ? this.#quietPolls + 1 : 1
    this.#turns = text
    this.#date = logs.newest?.date
  }

  /** True if the cluster has run a turn between the last two polls. */
  get hasSeenTurn() {
    return this.#quietPolls === 1
  }

  get isQuiet() {
    return this.#quietPolls >= QUIET_POLLS
  }

  /** The rest of the period. It follows the brokers' clock, because a test may fake its own. */
  get leftMs() {
    if (this.#date === undefined || this.#beganAt === undefined) return 0
    return Math.max(GRACE_MS - Math.abs(this.#date - this.#beganAt), 0)
  }
}
