// One attempt to run a job's handler.
import { TabmqOptionError } from '../base/index.js'

/** The shortest time between two reports of progress, in ms. */
const PROGRESS_EVERY_MS = 50
/** Reports that have waited for a blocked thread get this long to arrive, in ms. */
const STALL_GRACE_MS = 50
const GET_SIGNAL = Symbol('signal')
/** The descriptor of `job.signal`, which all jobs share. A getter for each job would keep jobs in memory for longer. */
const SIGNAL_PROPERTY = {
  /** @this {{ [GET_SIGNAL]: () => AbortSignal }} */
  get() {
    return this[GET_SIGNAL]()
  },
  enumerable: true,
  configurable: true,
}

/** The state of a running attempt, and the signal that aborts it. */
export class Attempt {
  /**
   * The tag of its delivery. It is 0 once the job is lost, because the next server may give that tag to another job.
   */
  tag

  isCancelled = false
  /** True once a reset has deleted the job. */
  isReset = false
  /** True once the attempt's outcome is being reported. */
  isOver = false

  /**
   * Resolves when the next server has answered whether the worker may keep the job.
   * @type {Promise<void> | undefined}
   */
  claim

  /**
   * The timer that ends the attempt if its handler ignores an abort.
   * @type {ReturnType<typeof setTimeout> | undefined}
   */
  overrun

  /** @type {(() => void) | undefined} */
  #restartStallTimer
  #stopTimers = () => {}

  /**
   * It is created on demand, because an AbortController costs as much as all the rest of an attempt.
   * @type {AbortController | undefined}
   */
  #controller

  /** @type {Error | undefined} */
  #abortReason
  #report
  #reportedAt = -Infinity
  /** @type {number | undefined} */
  #unreported
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #progressTimer

  /**
   * @param {import('./frames.js').Delivery} delivery
   * @param {number | undefined} resets how often the cluster had been reset when the attempt began
   * @param {() => boolean} wasOffline tells whether the browser was offline at any time of the attempt
   * @param {(progress: number) => void} report
   */
  constructor({ id, added, tag, body }, resets, wasOffline, report) {
    this.id = id
    this.added = added
    this.bytes = body.length
    this.resets = resets
    this.wasOffline = wasOffline
    this.tag = tag
    this.#report = report
  }

  get isLost() {
    return this.tag === 0
  }

  get isAborted() {
    return Boolean(this.#abortReason)
  }

  /** Unlike `signal.throwIfAborted()`, this creates no signal, so it does not make `hasSeenAbort` true. */
  throwIfAborted() {
    if (this.#abortReason) throw this.#abortReason
  }

  get signal() {
    this.#controller ??= new AbortController()
    if (this.#abortReason) this.#controller.abort(this.#abortReason)
    return this.#controller.signal
  }

  /** @param {Omit<import('../jobs.js').Job, 'signal'>} job */
  withSignal(job) {
    Object.defineProperty(job, GET_SIGNAL, { value: () => this.signal, configurable: true })
    return /** @type {import('../jobs.js').Job} */ (Object.defineProperty(job, 'signal', SIGNAL_PROPERTY))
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
    this.#abortReason ??= reason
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
    let totalTimer
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let stallTimer
    this.#stopTimers = () => {
      clearTimeout(totalTimer)
      clearTimeout(stallTimer)
      this.#restartStallTimer = undefined
    }

    return new Promise((resolve, reject) => {
      const timeOut = (/** @type {string} */ what) => () =>
        reject(new DOMException(`The job ${what} ms`, 'TimeoutError'))
      if (timeout) totalTimer = setTimeout(timeOut(`took longer than ${timeout}`), timeout)
      const stalled = () =>
        (stallTimer = setTimeout(timeOut(`has reported no progress for ${stallTimeout}`), STALL_GRACE_MS))
      this.#restartStallTimer = () => {
        clearTimeout(stallTimer)
        if (stallTimeout) stallTimer = setTimeout(stalled, stallTimeout)
      }
      this.#restartStallTimer()
      handling.then(resolve, reject)
    }).finally(this.#stopTimers)
  }

  /** @param {unknown} value */
  progress(value) {
    this.#restartStallTimer?.()
    // An empty file gives 0 / 0.
    if (Number.isNaN(value)) return
    if (typeof value !== 'number' || !(value >= 0 && value <= 1)) {
      const given = typeof value === 'number' ? value : typeof value
      throw new TabmqOptionError('progress', `must be a number from 0 to 1, not ${given}`)
    }

    this.#unreported = value
    // A report that is due is sent at once, because a handler that keeps the thread busy would hold up a timer.
    if (performance.now() - this.#reportedAt >= PROGRESS_EVERY_MS) this.reportProgress()
    else this.#progressTimer ??= setTimeout(() => this.reportProgress(), PROGRESS_EVERY_MS)
  }

  reportProgress() {
    const value = this.#unreported
    if (value === undefined) return
    clearTimeout(this.#progressTimer)
    this.#progressTimer = this.#unreported = undefined
    this.#reportedAt = performance.now()
    if (!this.#abortReason) this.#report(value)
  }
}
