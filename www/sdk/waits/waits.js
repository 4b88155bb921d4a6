// The loop of `waitFor` and `drained`, which polls the cluster until a check finds nothing to wait for.
//
// The brokers and the queue server answer at different moments, so one poll can miss a message that moves between them.
// A wait therefore ends only after two polls in a row that find no work, and that report the same log end offsets and
// queue counters. Those numbers only grow, so there was a moment between the two polls at which everything was
// finished. `drained` then also allows for messages that have yet to reach a broker (grace.js).
import { KafkaJSNonRetriableError, KafkaJSTimeout } from '../base/index.js'
import { localReaders, openReplicas, withPromptCommits } from '../kafka/index.js'
import { asking, within } from '../platform/index.js'
import { checkDrained } from './drained.js'
import { Findings, blindSpotsText } from './findings.js'
import { gracePause } from './grace.js'
import { History } from './history.js'
import { drainedOptions, waitForOptions } from './options.js'
import { checkReady } from './ready.js'
import { SharedPolls } from './shared-polls.js'

/** @import { Options } from './options.js' */
/** @import { Owner, Pace, Snapshot } from './shared-polls.js' */

/**
 * The clients that run in the thread of the wait, and can be asked.
 * @typedef {object} Thread
 * @property {string} host names them to the brokers
 * @property {ReturnType<typeof localReaders>} readers
 * @property {ReturnType<typeof openReplicas>} replicas
 * @property {import('../messages.js').JobWorkers} jobWorkers
 */

/**
 * All that a check needs. `firstOfWait` is the number of the wait's first poll.
 * @typedef {Snapshot & { firstOfWait: number, options: Options, history: History, thread: Thread,
 *   findings: Findings }} Poll
 */

const READY = { check: checkReady, failure: 'The consumers were not ready', hasGrace: false }
const DRAINED = { check: checkDrained, failure: 'The work was not finished', hasGrace: true }

/** After this many polls, a wait pauses 1 ms longer before each one, so that it does not slow a busy cluster. */
const PROMPT_POLLS = 32
const PAUSE_MAX_MS = 25

/** The waits of one cluster in one tab or process, and what they share. */
export class Waits {
  #cluster
  #jobWorkers
  #polls

  /**
   * @param {Owner & { clientHost: () => string }} owner `clientHost` names this thread's clients to the brokers
   * @param {AbortSignal} closed
   * @param {import('../messages.js').JobWorkers} jobWorkers this tab's
   */
  constructor(owner, closed, jobWorkers) {
    this.#cluster = { owner, closed, history: new History() }
    this.#jobWorkers = jobWorkers
    this.#polls = new SharedPolls(this.#cluster)
  }

  /** @param {unknown} given */
  waitFor(given) {
    return this.#wait(READY, waitForOptions(given))
  }

  /** @param {unknown} given */
  drained(given) {
    const options = drainedOptions(given)
    return withPromptCommits(() => this.#wait(DRAINED, options))
  }

  /**
   * @param {typeof DRAINED} goal
   * @param {Options} options
   */
  async #wait(goal, options) {
    this.#cluster.closed.throwIfAborted()
    const { timeout, signal, strict, group, queue } = options
    const ended = new AbortController()
    let findings = new Findings()
    findings.pending.push('the cluster has not answered')

    const polling = () => this.#pollUntilDone(goal, options, (latest) => (findings = latest), ended.signal)
    const timeoutError = () =>
      new KafkaJSTimeout(`${goal.failure} within ${timeout} ms: ${findings.explain(!group && !queue)}`)
    await asking(() => within(timeout, polling(), timeoutError), signal).finally(() => ended.abort())

    const { blindSpots } = findings
    if (strict && blindSpots.length > 0)
      throw Object.assign(new KafkaJSNonRetriableError(blindSpotsText(blindSpots)), { blindSpots })
    return { blindSpots }
  }

  /**
   * @param {typeof DRAINED} goal
   * @param {Options} options
   * @param {(findings: Findings) => void} report is called after each poll
   * @param {AbortSignal} ended
   */
  async #pollUntilDone({ check, hasGrace }, options, report, ended) {
    const { owner, history, closed } = this.#cluster
    // The queue server looks up one JMS topic or exchange in each poll.
    const { topic, exchange } = options
    const polls = topic || exchange ? new SharedPolls(this.#cluster, { topic, exchange }) : this.#polls
    const firstOfWait = history.polls + 1

    /** @type {Snapshot[]} the latest polls in a row that have found no work, and the same `state` */
    let clean = []
    let state = ''

    /** @type {Pace} */
    let pace = { pauseMs: 0, needsTurn: false }

    for (let count = 1; ; count++) {
      const findings = new Findings()
      // A poll fails while another tab takes the cluster over.
      const snapshot = await polls.next(pace, ended).catch((error) => void findings.pending.push(error.message))
      closed.throwIfAborted()
      if (ended.aborted) return

      const thread = {
        host: owner.clientHost(),
        readers: localReaders(closed),
        replicas: openReplicas(closed),
        jobWorkers: this.#jobWorkers,
      }
      if (snapshot) check({ ...snapshot, firstOfWait, options, history, thread, findings })
      findings.denials = snapshot?.denials ?? []
      report(findings)
      const pauseMs = snapshot ? Math.min(Math.max(count - PROMPT_POLLS, 0), PAUSE_MAX_MS) : PAUSE_MAX_MS
      if (!snapshot || findings.pending.length > 0) {
        pace = { pauseMs, needsTurn: !findings.hasLocalWork }
        clean = []
        continue
      }

      // No work is pending, but that counts only if the next poll finds the same state.
      const lastState = state
      state = JSON.stringify([snapshot.brokersUptime, snapshot.server?.startedAt, findings.counters])
      if (clean.length === 0 || state !== lastState) {
        pace = { pauseMs: clean.length > 0 ? pauseMs : 0, needsTurn: false, isConfirming: hasGrace }
        clean = [snapshot]
        continue
      }

      clean.push(snapshot)
      const graceMs = hasGrace ? gracePause(clean) : undefined
      if (graceMs === undefined) return
      pace = { pauseMs: graceMs, needsTurn: false, isConfirming: true }
    }
  }
}
