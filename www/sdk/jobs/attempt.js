// One run of a job.
import { TabmqOptionError } from '../base/index.js'

/** The shortest time between two reports of progress, in ms. */
const PROGRESS_EVERY_MS = 50
const GET_SIGNAL = Symbol('signal')
/** A getter for each job would keep the jobs in memory for longer. */
const SIGNAL = {
  /** @this {{ [GET_SIGNAL]: () => AbortSignal }} */
  get() {
    return this[GET_SIGNAL]()
  },
  enumerable: true,
  configurable: true,
}

export class Attempt {
  /** Of its delivery. 0 once the job is lost, because the next server may give that tag to another job. */ tag
  isCancelled = false
  /** Made on demand, because that costs as much as all the rest. @type {AbortController | undefined} */ #controller
  /** @type {Error | undefined} */ #reason
  #report
  #reportedAt = -Infinity
  /** @type {number | undefined} */ #unreported
  /** @type {ReturnType<typeof setTimeout> | undefined} */ #timer

  /** @param {number} tag @param {(progress: number) => void} report */
  constructor(tag, report) {
    this.tag = tag
    this.#report = report
  }

  get isLost() {
    return this.tag === 0
  }

  get signal() {
    this.#controller ??= new AbortController()
    if (this.#reason) this.#controller.abort(this.#reason)
    return this.#controller.signal
  }

  /** @param {Omit<import('../jobs.js').Job, 'signal'>} job */
  withSignal(job) {
    Object.defineProperty(job, GET_SIGNAL, { value: () => this.signal, configurable: true })
    return /** @type {import('../jobs.js').Job} */ (Object.defineProperty(job, 'signal', SIGNAL))
  }

  /** True if the handler may have stopped early. */
  get hasSeenAbort() {
    return this.#controller?.signal.aborted ?? false
  }

  /** @param {Error} reason */
  abort(reason) {
    this.#reason ??= reason
    this.#controller?.abort(reason)
  }

  /** @param {unknown} value */
  progress(value) {
    // An empty file gives 0 / 0.
    if (Number.isNaN(value)) return
    if (typeof value !== 'number' || !(value >= 0 && value <= 1)) {
      const given = typeof value === 'number' ? value : typeof value
      throw new TabmqOptionError('progress', `must be a number from 0 to 1, not ${given}`)
    }
    this.#unreported = value
    // Not only a timer, which a handler that computes would hold up.
    if (performance.now() - this.#reportedAt >= PROGRESS_EVERY_MS) this.reportProgress()
    else this.#timer ??= setTimeout(() => this.reportProgress(), PROGRESS_EVERY_MS)
  }

  reportProgress() {
    const value = this.#unreported
    if (value === undefined) return
    clearTimeout(this.#timer)
    this.#timer = this.#unreported = undefined
    this.#reportedAt = performance.now()
    if (!this.#reason) this.#report(value)
  }
}
