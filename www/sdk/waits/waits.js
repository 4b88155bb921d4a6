// The loop of `waitFor` and `drained`, which polls the cluster until a check finds nothing to wait for.
//
// The brokers and the queue server answer at different moments, so one poll can miss a message that moves between them.
// A wait therefore ends only after two polls in a row that find no work, and that report the same log end offsets and
// queue counters. Those numbers only grow, so there was a moment between the two polls at which everything was
// finished. `drained` then also allows for messages that have yet to reach a broker (`GracePeriod`).
import { KafkaJSNonRetriableError, KafkaJSTimeout } from '../base/index.js'
import { mayLinger, withPromptCommits } from '../kafka/index.js'
import { asking, within } from '../platform/index.js'
import { checkDrained } from './drained.js'
import { Findings, keyOf } from './findings.js'
import { History } from './history.js'
import { drainedOptions, waitForOptions } from './options.js'
import { GracePeriod, PollBudget } from './pace.js'
import { StallTimer } from './patience.js'
import { checkReady } from './ready.js'
import { SharedPolls } from './shared-polls.js'

/** @import { BlindSpot } from '../index.js' */
/** @import { Reason } from './findings.js' */
/** @import { Options } from './options.js' */
/** @import { PollTiming } from './pace.js' */
/** @import { Owner, Snapshot } from './shared-polls.js' */

/**
 * What a wait adds to a snapshot of the cluster before it checks it.
 * @typedef {object} WaitState
 * @property {number} firstOfWait the number of this wait's first poll
 * @property {Options} options
 * @property {History} history
 * @property {Findings} findings
 */

/**
 * All that a check needs: the cluster's state at one poll, and the findings to which it adds.
 * @typedef {Snapshot & WaitState} Poll
 */

/**
 * What sets `waitFor` and `drained` apart.
 * @typedef {object} WaitKind
 * @property {string} failure the start of the error message after a timeout
 * @property {(poll: Poll) => void} check
 * @property {boolean} hasGrace true if the wait ends with a `GracePeriod`
 */

/**
 * What a wait has found so far, from which a timeout builds its result or its error.
 * @typedef {object} Status
 * @property {Reason[]} reasons why the wait goes on
 * @property {string[]} advice what the user can do about it
 * @property {BlindSpot[]} [blindSpots] its result if it ended now. Absent while work is pending
 */

const DEFAULT_TIMEOUT_MS = 30_000
/** The most reasons in an error. */
const SHOWN_MAX = 10
/** The most warnings that one cluster prints. */
const WARNINGS_MAX = 1000

const DOUBT_ADVICE =
  "If that consumer has stopped on purpose, or is the test's own, leave it out with the option except."

/** The waits of one cluster in one tab or process, and what they share. */
export class Waits {
  #owner
  #closed
  #jobWorkers
  #history = new History()

  /**
   * One poll loop for each JMS topic or exchange that a wait names, and one for the waits that name neither.
   * @type {Map<string, SharedPolls>}
   */
  #polls = new Map()

  /**
   * The doubtful work that a wait has given up on. See `StallTimer`.
   * @type {Map<string, string>}
   */
  #givenUp = new Map()

  /**
   * The keys of the blind spots that were printed.
   * @type {Set<string>}
   */
  #warned = new Set()

  /**
   * @param {Owner} owner
   * @param {AbortSignal} closed
   * @param {Map<object, string>} jobWorkers this tab's job workers, with the names of their queues
   */
  constructor(owner, closed, jobWorkers) {
    this.#owner = owner
    this.#closed = closed
    this.#jobWorkers = jobWorkers
  }

  /** @param {unknown} given */
  waitFor(given) {
    const options = waitForOptions(given)
    /** @param {Poll} poll */
    const check = (poll) => checkReady(poll, options.consumers)
    return this.#wait({ failure: 'The consumers were not ready', check, hasGrace: false }, options)
  }

  /** @param {unknown} given */
  drained(given) {
    const options = drainedOptions(given)
    /** @param {Poll} poll */
    const check = (poll) => checkDrained(poll, [...this.#jobWorkers.values()])
    return withPromptCommits(() => this.#wait({ failure: 'The work was not finished', check, hasGrace: true }, options))
  }

  /** Call it when a reset has deleted the queues, whose names the next test may use again. */
  forgetQueues() {
    this.#history.forgetQueues()
  }

  /** Call it after a reset, so that the next test's waits don't skip doubtful work that earlier waits gave up on. */
  renewPatience() {
    this.#givenUp.clear()
  }

  /**
   * @param {WaitKind} goal
   * @param {Options} options
   */
  async #wait(goal, options) {
    const { timeout = DEFAULT_TIMEOUT_MS, signal, strict } = options
    const ended = new AbortController()
    /** @type {Status} */
    const status = { reasons: ['the cluster has not answered'], advice: [] }

    const polling = () => this.#pollUntilDone(goal, options, status, ended.signal)
    const timeoutError = () => new KafkaJSTimeout(`${goal.failure} within ${timeout} ms: ${explain(status)}`)
    try {
      await asking(() => within(timeout, polling(), timeoutError), signal)
    } catch (error) {
      // Doubtful work alone fails only a strict wait, however short the timeout is.
      const isOnlyDoubtful = error instanceof KafkaJSTimeout && status.blindSpots && !strict
      if (!isOnlyDoubtful) throw error
    } finally {
      ended.abort()
    }

    const { blindSpots = [] } = status
    if (strict && blindSpots.length > 0) {
      const messages = blindSpots.slice(0, SHOWN_MAX).map(({ message }) => message)
      throw Object.assign(new KafkaJSNonRetriableError(`The wait is strict, but ${messages.join(' Also, ')}`), {
        blindSpots,
      })
    }

    for (const blindSpot of blindSpots) this.#warnOnce(blindSpot)
    return { blindSpots }
  }

  /**
   * @param {WaitKind} goal
   * @param {Options} options
   * @param {Status} status is updated after each poll, so that a timeout can report it
   * @param {AbortSignal} ended
   */
  async #pollUntilDone({ check, hasGrace }, options, status, ended) {
    const history = this.#history
    const firstOfWait = history.polls + 1
    const stallTimer = new StallTimer(this.#givenUp, options.timeout)
    const budget = new PollBudget()

    /**
     * The state that the latest polls have found, if they found no pending work.
     * @type {{ state: string, grace: GracePeriod } | undefined}
     */
    let lastClean

    /** @type {PollTiming} */
    let pace = { pauseMs: 0, needsTurn: false }

    for (;;) {
      const snapshot = await this.#nextSnapshot(options, pace, status, ended)
      if (ended.aborted) return

      const pauseMs = budget.spend(snapshot)
      pace = { pauseMs, needsTurn: true }
      if (!snapshot) continue

      const poll = { ...snapshot, firstOfWait, options, history, findings: new Findings() }
      check(poll)
      const { pending, doubts, blindSpots, advice, counters } = poll.findings
      const now = poll.logs.newest?.date ?? 0
      const awaited = options.strict ? [...doubts.values()] : stallTimer.stillAwaited(doubts, now)

      const reasons = [...pending, ...awaited.flatMap(({ reasons }) => reasons)]
      status.reasons = reasons.length > 0 ? reasons : ['messages are still being sent']
      status.advice = advice.size === 0 && awaited.length > 0 ? [DOUBT_ADVICE] : [...advice]
      delete status.blindSpots
      if (pending.length > 0) {
        lastClean = undefined
        continue
      }

      // No work is pending, but that counts only if the next poll finds the same state.
      const state = JSON.stringify([poll.brokersUptime, poll.server?.startedAt, counters, ...doubts.keys()])
      if (state !== lastClean?.state) {
        pace = { pauseMs: lastClean ? pauseMs : 0, needsTurn: false, isConfirming: hasGrace }
        lastClean = { state, grace: new GracePeriod(snapshot) }
        continue
      }

      const { grace } = lastClean
      grace.note(snapshot)
      status.blindSpots = [...blindSpots.values(), ...[...doubts.values()].map(({ blindSpot }) => blindSpot)]
      if (awaited.length > 0) continue

      // A cluster without activity usually ends the grace period early. But that proves nothing about the handlers of a
      // blind spot or of an excepted consumer, nor about records that linger in a producer, as they do by default in
      // the Java client and librdkafka.
      const hasUnseenHandlers = status.blindSpots.length > 0 || options.except.length > 0
      const trustsQuiet = !hasUnseenHandlers && !mayLinger() && !poll.logs.hasForeignReaders
      if (!hasGrace || grace.isOver || (trustsQuiet && grace.isQuiet)) return

      const quietPauseMs = grace.hasSeenTurn ? Math.min(pauseMs, grace.leftMs) : 0
      pace = { pauseMs: trustsQuiet ? quietPauseMs : grace.leftMs, needsTurn: false, isConfirming: true }
    }
  }

  /**
   * Waits for the next poll. Returns undefined if it has failed, as it does while another tab takes the cluster over.
   * @param {Options} options
   * @param {PollTiming} pace
   * @param {Status} status
   * @param {AbortSignal} ended
   */
  async #nextSnapshot(options, pace, status, ended) {
    const next = this.#pollsFor(options).next(pace, ended)
    const snapshot = await next.catch((error) => {
      if (error.message.includes('is nothing that one tab can ask'))
        throw new KafkaJSNonRetriableError('The tab or process that runs the cluster has an older tabmq: reload it')
      status.reasons = [error.message]
      delete status.blindSpots
      return undefined
    })

    this.#closed.throwIfAborted()
    return snapshot
  }

  /** @param {Options} options */
  #pollsFor({ topic, exchange }) {
    const key = JSON.stringify({ topic, exchange })
    const cluster = { owner: this.#owner, history: this.#history, closed: this.#closed }
    const polls = this.#polls.get(key) ?? new SharedPolls(cluster, { topic, exchange }, () => this.#polls.delete(key))
    this.#polls.set(key, polls)
    return polls
  }

  /** @param {BlindSpot} blindSpot */
  #warnOnce(blindSpot) {
    const key = keyOf(blindSpot)
    if (this.#warned.has(key) || this.#warned.size >= WARNINGS_MAX) return
    this.#warned.add(key)
    console.warn(`tabmq: warning: ${blindSpot.message}`)
  }
}

/**
 * The reasons and the advice, as the text of an error.
 * @param {Status} status
 */
function explain({ reasons, advice }) {
  const more = reasons.length > SHOWN_MAX ? [`and ${reasons.length - SHOWN_MAX} more`] : []
  const shown = reasons.slice(0, SHOWN_MAX).map((reason) => (typeof reason === 'string' ? reason : reason()))
  return [[...shown, ...more].join('; '), ...advice].join('. ')
}
