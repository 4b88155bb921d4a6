// One attempt to run a job's handler.
import { TabmqOptionError } from '../base/index.js'

/** The shortest time between two reports of progress, in ms. */
const PROGRESS_EVERY_MS = 50
/** Reports that have waited for a blocked thread get this long to arrive, in ms. */
const STALL_GRACE_MS = 50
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

/** The state of a running attempt, and the signal that aborts it. */
export class Attempt {
  /** Of its delivery. 0 once the job is lost, because the next server may give that tag to another job. */
  tag
  isCancelled = false
  /** Its outcome is being reported. */
  isOver = false

  /**
   * Resolves when the next server has answered whether the worker may keep the job.
   * @type {Promise<void> | undefined}
   */
  claim

  /**
   * Ends it, if its handler ignores an abort.
   * @type {ReturnType<typeof setTimeout> | undefined}
   */
  overrun

  /** @type {(() => void) | undefined} */
  #progressed
  #stopTimers = () => {}

  /**
   * Made on demand, because that costs as much as all the rest.
   * @type {AbortController | undefined}
   */
  #controller

  /** @type {Error | undefined} */
  #reason
  #report
  #reportedAt = -Infinity
  /** @type {number | undefined} */
  #unreported
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer

  /**
   * @param {import('./frames.js').Delivery} delivery
   * @param {number | undefined} resets at its start
   * @param {(progress: number) => void} report
   */
  constructor({ id, added, tag }, resets, report) {
    this.id = id
    this.added = added
    this.resets = resets
    this.tag = tag
    this.#report = report
  }

  get isLost() {
    return this.tag === 0
  }

  get isAborted() {
    return Boolean(this.#reason)
  }

  /** It makes no signal, which would count as seen. */
  throwIfAborted() {
    if (this.#reason) throw this.#reason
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

  /** Resolves when it is known whether the worker still has the job. */
  async end() {
    while (this.claim) await this.claim
    this.isOver = true
  }

  /** @param {Error} reason */
  abort(reason) {
    this.#reason ??= reason
    this.#stopTimers()
    this.#controller?.abort(reason)
  }

  /**
   * Rejects if the handler takes too long, in all or between two reports of progress.
   * @template T
   * @param {Promise<T>} handling
   * @param {{ timeout?: number, stallTimeout?: number }} limits
   * @returns {Promise<T>}
   */
  inTime(handling, { timeout, stallTimeout }) {
    if (!timeout && !stallTimeout) return handling
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let whole
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let stall
    this.#stopTimers = () => {
      clearTimeout(whole)
      clearTimeout(stall)
      this.#progressed = undefined
    }
    return new Promise((resolve, reject) => {
      const late = (/** @type {string} */ what) => () => reject(new DOMException(`The job ${what} ms`, 'TimeoutError'))
      if (timeout) whole = setTimeout(late(`took longer than ${timeout}`), timeout)
      const stalled = () => (stall = setTimeout(late(`has reported no progress for ${stallTimeout}`), STALL_GRACE_MS))
      this.#progressed = () => {
        clearTimeout(stall)
        if (stallTimeout) stall = setTimeout(stalled, stallTimeout)
      }
      this.#progressed()
      handling.then(resolve, reject)
    }).finally(this.#stopTimers)
  }

  /** @param {unknown} value */
  progress(value) {
    this.#progressed?.()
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
