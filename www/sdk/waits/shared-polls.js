// Polls the cluster on behalf of all waits that need the same request, one poll at a time.
//
// Each response has the number of turns that the brokers and the queue server have run. While all waits have pending
// work, the next poll is sent only when one of these numbers has changed (base/turn-counter.js).
import { nextTask, sleep } from '../platform/index.js'
import { Groups } from './groups.js'
import { Logs } from './logs.js'

/** @import { History } from './history.js' */
/** @import { ProgressResponse, BrokerProgress, ProgressRequest, ServerProgress, Turns } from './progress.js' */

/**
 * The cluster's state at one poll.
 * @typedef {object} Snapshot
 * @property {number} number counts the polls of all waits
 * @property {Logs} logs
 * @property {Groups} groups
 * @property {BrokerProgress['unknownTopics']} unknownTopics
 * @property {string} brokersUptime changes whenever a broker fails or comes back
 * @property {ServerProgress | undefined} server undefined if the queues are not open, or their server has not answered
 * @property {string | undefined} serverPendingReason why it has not answered
 * @property {Turns | undefined} turns undefined if no broker has answered, or the queue server has not
 */

/**
 * The tab or process that runs the cluster.
 * @typedef {object} Owner
 * @property {(question: ProgressRequest) => Promise<ProgressResponse>} progress
 * @property {(turns: Turns | null, pauseMs: number) => Promise<unknown>} nextTurn
 */

/**
 * When a wait wants its next poll.
 * @typedef {object} Pace
 * @property {number} pauseMs the least time until the next poll
 * @property {boolean} needsTurn true if that poll is of no use until a broker or the queue server has done something
 * @property {boolean} [isConfirming] true if that poll may end a `drained`
 */

/**
 * One wait's request for the next snapshot.
 * @typedef {object} Request
 * @property {Pace} pace
 * @property {AbortSignal} ended
 * @property {(snapshot: Promise<Snapshot>) => void} resolve
 */

/** The time between two polls if no turn can be awaited, in ms. */
const RETRY_MS = 10
/**
 * A worker that is killed or paused never reports its next turn, so the next poll is sent after this many ms at the
 * latest.
 */
const SILENCE_MS = 250

/** A poll loop whose snapshots go to all the waits that have asked for one. It ends when no wait asks. */
export class SharedPolls {
  #owner
  #history
  #closed
  #target

  /**
   * The waits that want the next poll.
   * @type {Request[]}
   */
  #requests = []

  /** @type {Logs | undefined} */
  #lastLogs

  /** @type {Turns | undefined} */
  #lastTurns

  /** @type {AbortController | undefined} */
  #pause

  #isRunning = false

  /**
   * @param {{ owner: Owner, history: History, closed: AbortSignal }} cluster
   * @param {Pick<ProgressRequest, 'topic' | 'exchange'>} target
   */
  constructor({ owner, history, closed }, target = {}) {
    this.#owner = owner
    this.#history = history
    this.#closed = closed
    this.#target = target
  }

  /**
   * Resolves with the snapshot of a poll that is sent after this call.
   * @param {Pace} pace
   * @param {AbortSignal} ended is aborted when the wait ends. The promise may then never settle
   * @returns {Promise<Snapshot>}
   */
  next(pace, ended) {
    this.#pause?.abort()
    if (!this.#isRunning) this.#run()
    return new Promise((resolve) => this.#requests.push({ pace, ended, resolve }))
  }

  async #run() {
    this.#isRunning = true
    for (;;) {
      // Yielding for a task lets the waits check the last snapshot and ask for the next one.
      await new Promise((resolve) => nextTask(() => resolve(undefined)))
      if (this.#requests.length > 0) await this.#untilDue()

      const requests = this.#requests.splice(0).filter(({ ended }) => !ended.aborted)
      if (requests.length === 0) break

      const snapshot = this.#poll(requests.some(({ pace }) => pace.isConfirming))
      for (const { resolve } of requests) resolve(snapshot)
      await snapshot.catch(() => (this.#lastTurns = undefined))
    }

    this.#isRunning = false
    this.#lastLogs = this.#lastTurns = undefined
  }

  /** Resolves when the most urgent wait wants a poll, or a new wait begins. */
  async #untilDue() {
    const pauseMs = this.#requests.reduce((least, { pace }) => Math.min(least, pace.pauseMs), Infinity)
    const needsTurn = this.#requests.every(({ pace }) => pace.needsTurn)
    if (pauseMs === 0 && !needsTurn) return

    const pause = (this.#pause = new AbortController())
    const end = () => pause.abort()
    this.#closed.addEventListener('abort', end)

    if (this.#lastTurns) {
      const awaitsTurn = needsTurn && !this.#lastLogs?.hasNewProbes
      const due = this.#owner.nextTurn(awaitsTurn ? this.#lastTurns : null, pauseMs)
      due.then(end, () => sleep(RETRY_MS, pause.signal).then(end))
      await sleep(SILENCE_MS, pause.signal)
    } else {
      await sleep(RETRY_MS, pause.signal)
    }

    this.#closed.removeEventListener('abort', end)
    this.#pause = undefined
  }

  /**
   * @param {boolean} isConfirming
   * @returns {Promise<Snapshot>}
   */
  async #poll(isConfirming) {
    const probes = this.#lastLogs?.probes() ?? []
    const response = await this.#owner.progress({ ...this.#target, probes, readsSockets: isConfirming })
    const { brokers, queues } = response

    const logs = new Logs(brokers, this.#lastLogs)
    const body = queues && JSON.parse(queues.body)
    const snapshot = {
      number: this.#history.polls + 1,
      logs,
      groups: new Groups(brokers, logs),
      unknownTopics: brokers.flatMap(({ unknownTopics }) => unknownTopics),
      brokersUptime: JSON.stringify([logs.newest?.registrations, brokers.map(({ id }) => id).sort()]),
      server: queues?.status === 200 ? body : undefined,
      serverPendingReason: queues?.status === 200 ? undefined : body?.reason,
      turns: turnsOf(response),
    }

    this.#lastLogs = logs
    this.#lastTurns = snapshot.turns
    this.#history.note(snapshot)
    return snapshot
  }
}

/**
 * @param {ProgressResponse} response
 * @returns {Turns | undefined}
 */
function turnsOf({ brokers, queues }) {
  const parts = queues ? [...brokers, queues] : brokers
  if (parts.length === 0 || parts.some(({ turns }) => turns === undefined)) return undefined
  return { brokers: Object.fromEntries(brokers.map(({ id, turns }) => [id, turns])), queues: queues?.turns }
}
