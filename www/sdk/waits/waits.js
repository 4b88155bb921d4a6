// Polls the cluster until a check finds nothing to wait for.
//
// The brokers and the queue server answer at different moments, so one poll can miss a message that moves between them. A wait
// therefore ends after two polls in a row that find no work, and the same ends of logs and counters of queues. Those only grow, so
// everything was finished at the same moment between the two polls.
import { KafkaJSNonRetriableError, KafkaJSTimeout } from '../base/index.js'
import { withPromptCommits } from '../kafka/index.js'
import { asking, sleep, within } from '../platform/index.js'
import { checkDrained } from './drained.js'
import { Findings, keyOf } from './findings.js'
import { Groups } from './groups.js'
import { History } from './history.js'
import { Logs } from './logs.js'
import { drainedOptions, waitForOptions } from './options.js'
import { Patience } from './patience.js'
import { checkReady } from './ready.js'

/** @import { BlindSpot } from '../index.js' */
/** @import { Options } from './options.js' */
/** @import { Answer, BrokerProgress, Question, ServerProgress } from './progress.js' */

/**
 * All that a check needs: the cluster's state at one poll, and the findings to which it adds.
 * @typedef {object} Poll
 * @property {number} number counts the polls of all waits
 * @property {number} firstOfWait the number of this wait's first poll
 * @property {Options} options
 * @property {Logs} logs
 * @property {Groups} groups
 * @property {BrokerProgress['unknownTopics']} unknownTopics
 * @property {string} brokersUptime changes whenever a broker fails or comes back
 * @property {ServerProgress | undefined} server undefined if the queues are not open, or their server has not answered
 * @property {string | undefined} serverPendingReason why it has not answered
 * @property {History} history
 * @property {Findings} findings
 */

/**
 * What a wait knows so far.
 * @typedef {object} Status
 * @property {string[]} reasons why it goes on
 * @property {string[]} advice
 * @property {BlindSpot[]} [blindSpots] its result if it ended now. Absent while work is pending
 */

const DEFAULT_TIMEOUT_MS = 30_000
/** The time between two polls, in ms. */
const PAUSE_MS = 10
/** The most reasons in an error. */
const SHOWN_MAX = 10
/** The most warnings that one cluster prints. */
const WARNINGS_MAX = 1000

const DOUBT_ADVICE =
  "If that consumer has stopped on purpose, or is the test's own, leave it out with the option except."

export class Waits {
  #ask
  #closed
  #jobWorkers
  #polls = 0
  #history = new History()

  /**
   * See `Patience`.
   * @type {Map<string, string>}
   */
  #givenUp = new Map()

  /**
   * The keys of the blind spots that were printed.
   * @type {Set<string>}
   */
  #warned = new Set()

  /**
   * @param {(question: Question) => Promise<Answer>} ask
   * @param {AbortSignal} closed
   * @param {Map<object, string>} jobWorkers this tab's job workers, with the names of their queues
   */
  constructor(ask, closed, jobWorkers) {
    this.#ask = ask
    this.#closed = closed
    this.#jobWorkers = jobWorkers
  }

  /** @param {unknown} given */
  waitFor(given) {
    const options = waitForOptions(given)
    return this.#wait('The consumers were not ready', options, (poll) => checkReady(poll, options.consumers))
  }

  /** @param {unknown} given */
  drained(given) {
    const options = drainedOptions(given)
    /** @param {Poll} poll */
    const check = (poll) => checkDrained(poll, [...this.#jobWorkers.values()])
    return withPromptCommits(() => this.#wait('The work was not finished', options, check))
  }

  /** Call it when a reset has deleted the queues, whose names the next test may use again. */
  forgetQueues() {
    this.#history.forgetQueues()
  }

  /** Call it after a reset, so that the next test's waits are as patient as the first one's. */
  renewPatience() {
    this.#givenUp.clear()
  }

  /**
   * @param {string} failure begins the message of a timeout
   * @param {Options} options
   * @param {(poll: Poll) => void} check
   */
  async #wait(failure, options, check) {
    const { timeout = DEFAULT_TIMEOUT_MS, signal, strict } = options
    const ended = new AbortController()
    /** @type {Status} */
    const status = { reasons: ['the cluster has not answered'], advice: [] }

    const polling = () => this.#pollUntilDone(options, check, status, ended.signal)
    const late = () => new KafkaJSTimeout(`${failure} within ${timeout} ms: ${explain(status)}`)
    try {
      await asking(() => within(timeout, polling(), late), signal)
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
   * @param {Options} options
   * @param {(poll: Poll) => void} check
   * @param {Status} status is kept up to date, for the case of a timeout
   * @param {AbortSignal} ended
   */
  async #pollUntilDone(options, check, status, ended) {
    const firstOfWait = this.#polls + 1
    const patience = new Patience(this.#givenUp, options.timeout)
    /** @type {Logs | undefined} */
    let logs
    let lastState = ''

    for (; !ended.aborted; await sleep(PAUSE_MS, ended)) {
      const poll = await this.#poll(options, firstOfWait, logs).catch((error) => {
        if (error.message.includes('is nothing that one tab can ask'))
          throw new KafkaJSNonRetriableError('The tab or process that runs the cluster has an older tabmq: reload it')
        // A poll fails while another tab takes the cluster over.
        status.reasons = [error.message]
        delete status.blindSpots
      })
      this.#closed.throwIfAborted()
      if (!poll || ended.aborted) continue

      logs = poll.logs
      check(poll)
      const { pending, doubts, blindSpots, advice, counters } = poll.findings
      const awaited = options.strict ? [...doubts.values()] : patience.stillAwaited(doubts, logs.newest?.date ?? 0)

      const state = JSON.stringify([poll.brokersUptime, poll.server?.startedAt, counters, ...doubts.keys()])
      const isSettled = pending.length === 0 && state === lastState
      lastState = pending.length === 0 ? state : ''

      const reasons = [...pending, ...awaited.flatMap(({ reasons }) => reasons)]
      status.reasons = reasons.length > 0 ? reasons : ['messages are still being sent']
      status.advice = advice.size === 0 && awaited.length > 0 ? [DOUBT_ADVICE] : [...advice]
      delete status.blindSpots
      if (!isSettled) continue

      status.blindSpots = [...blindSpots.values(), ...[...doubts.values()].map(({ blindSpot }) => blindSpot)]
      if (awaited.length === 0) return
    }
  }

  /**
   * @param {Options} options
   * @param {number} firstOfWait
   * @param {Logs | undefined} lastLogs
   * @returns {Promise<Poll>}
   */
  async #poll(options, firstOfWait, lastLogs) {
    const { topic, exchange } = options
    const { brokers, queues } = await this.#ask({ probes: lastLogs?.probes() ?? [], topic, exchange })

    const logs = new Logs(brokers, lastLogs)
    const body = queues && JSON.parse(queues.body)
    const poll = {
      number: ++this.#polls,
      firstOfWait,
      options,
      logs,
      groups: new Groups(brokers, logs),
      unknownTopics: brokers.flatMap(({ unknownTopics }) => unknownTopics),
      brokersUptime: JSON.stringify([logs.newest?.registrations, brokers.map(({ id }) => id).sort()]),
      server: queues?.status === 200 ? body : undefined,
      serverPendingReason: queues?.status === 200 ? undefined : body?.reason,
      history: this.#history,
      findings: new Findings(),
    }
    this.#history.note(poll)
    return poll
  }

  /** @param {BlindSpot} blindSpot */
  #warnOnce(blindSpot) {
    const key = keyOf(blindSpot)
    if (this.#warned.has(key) || this.#warned.size >= WARNINGS_MAX) return
    this.#warned.add(key)
    console.warn(`tabmq: warning: ${blindSpot.message}`)
  }
}

/** @param {Status} status */
function explain({ reasons, advice }) {
  const more = reasons.length > SHOWN_MAX ? [`and ${reasons.length - SHOWN_MAX} more`] : []
  return [[...reasons.slice(0, SHOWN_MAX), ...more].join('; '), ...advice].join('. ')
}
