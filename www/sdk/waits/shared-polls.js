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
 * @property {BrokerProgress['denials']} denials
 * @property {string} brokersUptime changes whenever a broker fails or comes back
 * @property {ServerProgress | undefined} server undefined if the queues are not open, or their server has not answered
 * @property {string | undefined} serverPendingReason why it has not answered
 * @property {Turns | undefined} turns undefined if the queue server has not answered, or nobody has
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

/** The time between two polls if no turn can be awaited, in ms. */
const RETRY_MS = 10
/**
 * A worker that is killed or paused never reports its next turn, so the next poll is sent after this many ms at the
 * latest.
 */
const SILENCE_MS = 250

/** A poll loop whose snapshots go to all the waits that have asked for one. It ends when no wait asks. */
export class SharedPolls {
  #cluster
  #target

  /**
   * The waits that want the next poll.
   * @type {{ pace: Pace, ended: AbortSignal, resolve: (snapshot: Promise<Snapshot>) => void }[]}
   */
  #requests = []

  /** @type {Snapshot | undefined} */
  #last

  /** @type {AbortController | undefined} */
  #pause

  #isRunning = false

  /**
   * @param {{ owner: Owner, history: History, closed: AbortSignal }} cluster
   * @param {Pick<ProgressRequest, 'topic' | 'exchange'>} target
   */
  constructor(cluster, target = {}) {
    this.#cluster = cluster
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
      await snapshot.catch(() => (this.#last = undefined))
    }

    this.#isRunning = false
    this.#last = undefined
  }

  /** Resolves when the most urgent wait wants a poll, or a new wait begins. */
  async #untilDue() {
    const pauseMs = this.#requests.reduce((least, { pace }) => Math.min(least, pace.pauseMs), Infinity)
    const needsTurn = this.#requests.every(({ pace }) => pace.needsTurn)
    if (pauseMs === 0 && !needsTurn) return

    const { owner, closed } = this.#cluster
    const pause = (this.#pause = new AbortController())
    const end = () => pause.abort()
    closed.addEventListener('abort', end)

    const { turns, logs } = this.#last ?? {}
    if (turns) {
      const due = owner.nextTurn(needsTurn && !logs?.hasNewProbes ? turns : null, pauseMs)
      due.then(end, () => sleep(RETRY_MS, pause.signal).then(end))
    }
    await sleep(turns ? SILENCE_MS : RETRY_MS, pause.signal)

    closed.removeEventListener('abort', end)
    this.#pause = undefined
  }

  /**
   * @param {boolean} isConfirming
   * @returns {Promise<Snapshot>}
   */
  async #poll(isConfirming) {
    const { owner, history } = this.#cluster
    const probes = this.#last?.logs.probes() ?? []
    const { brokers, queues } = await owner.progress({ ...this.#target, probes, readsSockets: isConfirming })

    const logs = new Logs(brokers, this.#last?.logs)
    const body = queues && JSON.parse(queues.body)
    const hasTurns = queues ? queues.turns !== undefined : brokers.length > 0
    const turns = { brokers: Object.fromEntries(brokers.map(({ id, turns }) => [id, turns])), queues: queues?.turns }
    this.#last = {
      number: history.polls + 1,
      logs,
      groups: new Groups(brokers, logs),
      unknownTopics: brokers.flatMap(({ unknownTopics }) => unknownTopics),
      denials: brokers[0]?.denials ?? [],
      brokersUptime: JSON.stringify([logs.newest?.registrations, brokers.map(({ id }) => id).sort()]),
      server: queues?.status === 200 ? body : undefined,
      serverPendingReason: queues?.status === 200 ? undefined : body?.reason,
      turns: hasTurns ? turns : undefined,
    }
    history.note(this.#last)
    return this.#last
  }
}
