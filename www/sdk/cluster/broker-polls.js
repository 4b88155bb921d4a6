// Asks the brokers for their progress, for `drained()` and `waitFor()`. A poll goes through their workers, so that no
// injected fault hits it and no metric counts it.
import { isFrozen } from '../broker/index.js'
import { within } from '../platform/index.js'

/** @import { BrokerWorker } from './workers.js' */
/** @import { ToBroker } from '../messages.js' */
/** @import { BrokerProgress, Probe, TurnRequest, Turns } from '../waits/progress.js' */

/** A broker that owes an answer may have been killed or paused meanwhile. That is checked at this interval, in ms. */
const CHECK_EVERY_MS = 1000
/** A running broker is left out after this many checks. A joined tab waits only 10 s for the whole answer. */
const CHECKS_MAX = 8

/** Sends one poll to all running brokers, and collects their responses. */
export class BrokerPolls {
  #running
  #denials

  /**
   * The workers that were left out, and still owe their answer. They get no further questions.
   * @type {WeakSet<BrokerWorker>}
   */
  #overdue = new WeakSet()

  /**
   * @param {() => Map<number, BrokerWorker>} running the workers of the running brokers, by id
   * @param {(brokers: BrokerProgress[]) => BrokerProgress['denials']} denials
   */
  constructor(running, denials) {
    this.#denials = denials
    this.#running = running
  }

  /** @param {Probe[]} probes */
  async ask(probes) {
    const answers = [...this.#reachable().values()].map((worker) => this.#askOne(worker, probes))
    const brokers = (await Promise.all(answers)).filter((progress) => progress !== null)
    const denials = this.#denials(brokers)
    return brokers.map((progress) => ({ ...progress, denials }))
  }

  /**
   * A promise for each broker, which resolves when it finds the next poll due.
   * @param {Turns['brokers'] | undefined} counts without them, one broker is enough to time the pause
   * @param {Omit<TurnRequest, 'count'>} timing
   */
  nextTurns(counts, timing) {
    const asked = [...this.#reachable()].slice(0, counts ? undefined : 1)
    return asked.map(([id, worker]) => call(worker, { type: 'nextTurn', count: counts?.[id], ...timing }))
  }

  #reachable() {
    return new Map([...this.#running()].filter(([, worker]) => !isFrozen(worker) && !this.#overdue.has(worker)))
  }

  /**
   * @param {BrokerWorker} worker
   * @param {Probe[]} probes
   */
  async #askOne(worker, probes) {
    const answer = /** @type {Promise<BrokerProgress | null>} */ (call(worker, { type: 'progress', probes }))

    for (let checks = 0; checks < CHECKS_MAX; checks++) {
      const progress = await within(CHECK_EVERY_MS, answer, Error).catch(() => undefined)
      if (progress !== undefined) return progress
      if (![...this.#reachable().values()].includes(worker)) return null
    }

    this.#overdue.add(worker)
    answer.then(() => this.#overdue.delete(worker))
    return null
  }
}

/**
 * @param {BrokerWorker} worker
 * @param {ToBroker} message
 * @returns {Promise<unknown>}
 */
function call(worker, message) {
  const { port1, port2 } = new MessageChannel()
  return new Promise((resolve) => {
    port1.onmessage = ({ data }) => {
      port1.close()
      resolve(data)
    }
    // In Node, a worker that never answers would keep the process alive.
    Object(port1).unref?.()
    worker.postMessage(message, [port2])
  })
}
