// The time in which this tab sends. It does one thing at a time: a send, a pull, or the tidying.
import { KafkaJSError, retryDelay } from '../../base/index.js'
import { Network, isOffline } from '../../delivery/index.js'
import { closingForMany, sleep } from '../../platform/index.js'
import { confirm } from './binding.js'
import { Pause } from './pause.js'
import { Puller } from './puller.js'
import { Sender } from './sender.js'
import { Tidier } from './tidier.js'

/** How long the tidying collects work, in ms. */
const TIDY_MS = 200
/** The first and the longest pause after an error of the brokers, in ms. */
const ERROR_MS = 20
const ERROR_MAX_MS = 5000

/**
 * @typedef {object} Outbox
 * @property {import('../upstream.js').Host} host
 * @property {import('./tables.js').Tables} tables
 * @property {import('./election.js').Election} election
 * @property {import('../hold.js').Hold} hold
 *
 * @typedef {object} Own
 * @property {AbortSignal} signal aborted at the end of the term
 * @property {Network} network
 * @property {() => boolean} maySend
 * @property {() => void} changed
 * @property {() => void} showError
 *
 * @typedef {Outbox & Own} Parts
 */

/** Runs until it is ended, or the outbox stops. */
export class Term {
  #parts
  #sender
  #puller
  #tidier
  #tidyPause
  #isTidyPlanned = false
  #hasPulledLast = true
  #ending = closingForMany()
  #wake = () => {}

  /** @param {Outbox} outbox */
  constructor(outbox) {
    const { host, election, hold } = outbox
    const { signal } = this.#ending
    const network = new Network(() => isOffline() || this.wake('return'))
    signal.addEventListener('abort', () => network.close())
    /** @type {Parts} */
    this.#parts = {
      ...outbox,
      signal,
      network,
      maySend: () => !host.signal.aborted && !election.isOpen && !hold.current,
      changed: () => this.#wake(),
      showError: () => this.#showError(),
    }
    this.#puller = host.options.pull && new Puller(this.#parts, host.options.pull)
    this.#sender = new Sender(this.#parts, this.#puller)
    this.#tidier = new Tidier(this.#parts)
    this.#tidyPause = new Pause(this.#parts.changed, signal)
    /** Resolves when it has ended. */
    this.done = this.#run()
  }

  /** Call it after any change of the tables, the election or the hold, and when the outbox stops. */
  changed() {
    this.#sender.checkRunning()
    this.#wake()
  }

  /** @param {import('../tabs.js').WakeReason} reason */
  wake(reason) {
    if (reason === 'poll') this.#puller?.poll()
    else this.#sender.wake()
    if (reason === 'tryNow' || reason === 'return') this.#puller?.pullNow()
    this.#wake()
  }

  end() {
    this.#ending.abort(new KafkaJSError('This tab sends no more'))
    this.#wake()
  }

  #showError() {
    const { host, tables } = this.#parts
    // Once a refused change has failed, any success ends its error.
    if (!tables.head && this.#hasPulledLast) this.#sender.error = null
    host.showError(this.#sender.error ?? this.#puller?.error ?? null)
  }

  async #run() {
    const { host, signal } = this.#parts
    for (let errors = 0; !signal.aborted && !host.signal.aborted;) {
      const work = this.#next()
      try {
        await (work ? work() : new Promise((resolve) => (this.#wake = () => resolve(undefined))))
        if (work) errors = 0
      } catch (error) {
        if (signal.aborted) break
        host.report('The changes wait for the brokers', error)
        await sleep(retryDelay(errors++, ERROR_MS, ERROR_MAX_MS), host.signal)
      }
    }
    // The next sender does what is left.
    if (!signal.aborted && this.#tidier.hasWork) await this.#tidier.run().catch(() => {})
    this.end()
  }

  /** @returns {(() => Promise<unknown>) | undefined} */
  #next() {
    const { host, tables, election, signal, maySend } = this.#parts
    if (election.isOpen) return undefined
    if (!tables.areBound) return () => confirm(host, tables, signal).then(() => this.#puller?.pullNow())

    if (this.#isTidyPlanned && !this.#tidyPause.isOn) {
      this.#isTidyPlanned = false
      return () => this.#tidier.run()
    }
    if (!this.#isTidyPlanned && this.#tidier.hasWork) {
      this.#isTidyPlanned = true
      this.#tidyPause.begin(TIDY_MS)
    }

    if (!maySend()) return undefined
    const puller = this.#puller?.isDue ? this.#puller : undefined
    const sender = this.#sender.isDue ? this.#sender : undefined
    const next = this.#hasPulledLast ? (sender ?? puller) : (puller ?? sender)
    if (next) this.#hasPulledLast = next === puller
    return next && (() => next.run())
  }
}
