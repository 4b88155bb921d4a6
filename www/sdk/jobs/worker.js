// Runs a handler for the jobs that the queue server delivers, and decides what a failure means.
import { DAY_MS, retryDelay, tagOf } from '../base/index.js'
import { Network, isOffline } from '../delivery/index.js'
import { Handlers } from '../kafka/index.js'
import { LostFileError } from '../platform/index.js'
import { Attempt } from './attempt.js'
import { Connection } from './connection.js'
import { decode } from './data.js'
import { FailureLog } from './failure-log.js'
import { attemptsIn, failureNote, isAbort, isFinal, outcomeOf } from './failure.js'
import { Files } from './files.js'
import { fieldsOf } from './frames.js'
import { OfflineWaits } from './offline.js'
import { checked, storedOptions } from './options.js'
import { PageState } from './page-state.js'
import { encodeResult } from './result.js'

/** The shortest wait before a job runs again whose failure was not recorded, in ms. */
const PAUSE_MS = 1000
/** How long a handler still counts towards the concurrency after an abort, in ms. The handler may never end. */
const OVERRUN_MS = 10_000
/** How long `close` waits in an engine that does not show whether a handler awaits it, in ms. */
const PATIENCE_MS = 30_000

/** @typedef {import('./frames.js').Delivery} Delivery */
/** @typedef {import('./failure.js').Outcome} Outcome */

/** The implementation of the public `JobWorker` in jobs.d.ts. */
export class JobWorker {
  #link
  #name
  #failures
  #handler
  #handlers
  #options
  #connection
  #files
  #page
  #network
  #offlineWaits = new OfflineWaits()
  /** False until the handover to this server has settled. */
  #mayTake = false
  /** @type {Set<Attempt>} */
  #running = new Set()

  /** @type {(() => void) | undefined} */
  #onIdle

  /**
   * The attempts that have timed out or lost their connection, but whose handlers still run. They count towards the
   * concurrency, but the server does not count them towards its limit.
   * @type {Set<Attempt>}
   */
  #strays = new Set()

  /** @type {Promise<void> | undefined} */
  #closing
  /** @type {Set<string>} */
  #warnings = new Set()
  #unlisten

  /**
   * The attempts whose handlers have not settled since the last reset, even if the worker has stopped waiting for them.
   * @type {Set<Attempt>}
   */
  #unsettled = new Set()

  #forWaits = { abortedJobs: () => [...this.#unsettled].filter(({ isAborted }) => isAborted).map(({ id }) => id) }

  /**
   * @param {import('../messages.js').JobsLink} link
   * @param {string} name
   * @param {(job: import('../jobs.js').Job) => unknown} handler
   * @param {{ concurrency: number, timeout?: number, stallTimeout?: number, pauseOnStatus: number[],
   *   waitWhileOffline: boolean, strictResponses: boolean, signal?: AbortSignal }} options
   * @param {() => void} closed
   */
  constructor(link, name, handler, options, closed) {
    this.#link = link
    this.#name = name
    this.#failures = new FailureLog(name)
    this.#handler = handler
    const close = () => this.#close()
    this.#handlers = new Handlers({ closed: link.closed, stop: close, abandonLoop() {}, patienceMs: PATIENCE_MS })
    this.#options = options
    this.#connection = new Connection(link, () => ({ name, note: `${name} worker` }), {
      opened: () => this.#onOpened(),
      lost: () => this.#loseAll(),
      refused: (reason) => this.#warnOnce(reason, `waits, because ${reason}`),
      heard: (event) => {
        if (event.type === 'job') this.#start(event)
        if (event.type === 'cancelled') this.#cancel(event.tag)
        if (event.type === 'reset') this.#onReset()
        if (event.type === 'claimed') this.#onClaimed(event)
      },
    })
    this.#files = link.storedAs ? new Files(link, name, this.#connection) : undefined
    this.#page = new PageState(link.storedAs, () => this.#setLimit())
    this.#network = new Network(() => {
      this.#offlineWaits.clear()
      this.#setLimit()
    })
    const unwatchResets = link.onReset?.(() => this.#onReset())

    const signals = [link.closed, options.signal]
    for (const signal of signals) signal?.addEventListener('abort', close)
    this.#unlisten = () => {
      for (const signal of signals) signal?.removeEventListener('abort', close)
      unwatchResets?.()
      link.workers?.delete(this.#forWaits)
      this.#network.close()
      this.#page.close()
      this.#failures.close()
      closed()
    }
    link.workers?.set(this.#forWaits, `jobs.${name}`)
    if (options.signal?.aborted) close()
  }

  close() {
    return this.#handlers.settle(() => this.#close())
  }

  #close() {
    this.#closing ??= new Promise((resolve) =>
      this.#running.size > 0 ? (this.#onIdle = () => resolve(null)) : resolve(null),
    )
      // The reply to this empty release arrives after the jobs that were on their way, so these are released too.
      .then(() => (this.#connection.isOpen ? this.#tryCall({ op: 'release' }) : null))
      .then(() => this.#files?.collected)
      .then(() => this.#connection.close())
      .then(this.#unlisten)
    this.#setLimit()
    return this.#closing
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.close()
  }

  get [Symbol.toStringTag]() {
    return 'JobWorker'
  }

  /** True while the page is being left, or is offline with `waitWhileOffline`. */
  get #isLeavingOrOffline() {
    return this.#page.isLeaving || (this.#options.waitWhileOffline && this.#network.isOffline)
  }

  get #isPaused() {
    return Boolean(this.#closing) || this.#isLeavingOrOffline
  }

  /**
   * True if the program has aborted a handler's request because it closes this worker.
   * @param {Error} error
   */
  #isStoppedBy(error) {
    return Boolean(this.#closing) && isAbort(error, this.#options.signal)
  }

  #setLimit() {
    const count = this.#isPaused || !this.#mayTake ? 0 : Math.max(0, this.#options.concurrency - this.#strays.size)
    this.#connection.post({ op: 'limit', count })
  }

  async #onOpened() {
    await this.#connection.handover?.settled()
    this.#mayTake = this.#connection.isOpen
    this.#setLimit()
  }

  #loseAll() {
    this.#mayTake = false
    for (const attempt of this.#running) {
      const mayKeep = !attempt.isAborted && !attempt.isOver && !this.#link.closed.aborted && !this.#page.isLeaving
      this.#strays.add(attempt)
      attempt.tag = 0
      if (!this.#connection.handover || !mayKeep) this.#lose(attempt)
      else attempt.claim ??= this.#claim(attempt)
    }
  }

  /** The jobs are gone, so nothing waits for their handlers. */
  #onReset() {
    this.#unsettled.clear()
    for (const attempt of this.#running) {
      attempt.isReset = true
      attempt.abort(new DOMException('The cluster was reset', 'AbortError'))
      this.#abandon(attempt)
    }
  }

  /** @param {Attempt} attempt */
  async #claim(attempt) {
    const { id, added, resets } = attempt
    // A restored job with that id has not run yet.
    await this.#tryCall({ op: 'claim', id, added }, undefined, () => this.#link.resets?.() !== resets)
    attempt.claim = undefined
    if (attempt.isLost) this.#lose(attempt)
  }

  /** @param {{ added: number, tag: number }} event */
  #onClaimed({ added, tag }) {
    const attempt = [...this.#running].find((running) => running.claim && running.added === added)
    if (attempt) attempt.tag = tag
    else this.#tryCall({ op: 'release', tag })
  }

  /** @param {Attempt} attempt */
  #lose(attempt) {
    const { closed } = this.#link
    const why = closed.aborted ? closed.reason.message : 'The worker has lost its connection to the queue server'
    this.#abort(attempt, new DOMException(why, 'AbortError'))
    if (closed.aborted) this.#abandon(attempt)
  }

  /** @param {number} tag */
  #cancel(tag) {
    const attempt = [...this.#running].find((running) => running.tag === tag)
    if (!attempt) return
    attempt.isCancelled = true
    this.#abort(attempt, new DOMException('The job was cancelled', 'AbortError'))
  }

  /**
   * @param {Attempt} attempt
   * @param {Error} reason
   */
  #abort(attempt, reason) {
    if (!this.#running.has(attempt)) return
    attempt.overrun ??= setTimeout(() => {
      this.#warnOnce('overrun', `no longer waits for a handler that has ignored its signal for ${OVERRUN_MS} ms`)
      this.#abandon(attempt)
    }, OVERRUN_MS)
    attempt.abort(reason)
  }

  /**
   * Stops waiting for a handler.
   * @param {Attempt} attempt
   */
  #abandon(attempt) {
    this.#release(attempt, 0)
    attempt.tag = 0
    this.#end(attempt)
  }

  /**
   * Ends an attempt, so that it no longer counts towards the concurrency.
   * @param {Attempt} attempt
   */
  #end(attempt) {
    clearTimeout(attempt.overrun)
    this.#running.delete(attempt)
    this.#page.setBusy(this.#running.size > 0)
    if (this.#strays.delete(attempt)) this.#setLimit()
    if (this.#running.size === 0) this.#onIdle?.()
  }

  /**
   * Sends a call, and resolves with null if that fails. If the server never gets the call, the job runs again.
   * @param {import('./frames.js').Request} request
   * @param {import('./data.js').Body} [body]
   * @param {() => boolean} [isObsolete]
   */
  #tryCall(request, body, isObsolete) {
    return this.#connection.call(request, body, isObsolete).catch(() => null)
  }

  /** @param {Delivery} delivery */
  #start(delivery) {
    const { id, tag } = delivery
    if (this.#isPaused) {
      this.#setLimit()
      return void this.#tryCall({ op: 'release', tag })
    }
    /** @type {Attempt} */
    const attempt = new Attempt(delivery, this.#link.resets?.(), this.#network.track(), (value) =>
      this.#connection.post({ op: 'progress', id, tag: attempt.tag, note: String(value) }),
    )
    // The handler starts only after the attempt is in `#running`, because it may call `close`.
    Promise.resolve().then(async () => {
      if (!delivery.failure || !(await this.#postpone(delivery, attempt))) await this.#run(delivery, attempt)
      this.#end(attempt)
    })
    this.#running.add(attempt)
    this.#page.setBusy(true)
  }

  /**
   * Puts a job back without running it, and resolves with true if so. A job that has caused a pause goes behind those
   * that were added during the pause, and one that has failed offline waits for the network.
   * @param {Delivery} delivery
   * @param {Attempt} attempt
   */
  async #postpone({ id, failure }, attempt) {
    const { hasPaused, ...note } = fieldsOf(failure)
    if (!hasPaused && !this.#offlineWaits.awaitsNetwork(attempt.added)) return false
    attempt.isOver = true
    const delay = hasPaused ? 0 : this.#offlineWaits.delayFor(attempt.bytes)
    const reply = await this.#tryCall({ op: 'fail', id, tag: attempt.tag, delay, note: JSON.stringify(note) })
    return (attempt.isOver = Boolean(reply?.ok))
  }

  /**
   * @param {Delivery} delivery
   * @param {Attempt} attempt
   */
  async #run(delivery, attempt) {
    const { id, interruptions } = delivery
    const attemptNumber = 1 + attemptsIn(delivery.failure)
    let options
    let data
    try {
      options = storedOptions(delivery.options)
      if (interruptions > options.maxInterruptions)
        throw new Error(`The job's worker was closed or has crashed ${interruptions} times`)
      if (delivery.files && !this.#files) throw new LostFileError()
      const files = delivery.files ? await this.#files?.checked(delivery, () => attempt.throwIfAborted()) : undefined
      data = decode(delivery.contentType, delivery.body, files)
    } catch (error) {
      await attempt.end()
      // The storage is busy.
      if (Object(error).name === 'TimeoutError') return this.#release(attempt, 0)
      // Storage that fails now may work later.
      const isTransient = tagOf(error) === 'DOMException'
      return this.#fail(attempt, attemptNumber, { error }, isTransient ? options : undefined)
    }

    await this.#connection.nextStart()
    if (attempt.isAborted || this.#isPaused) return this.#release(attempt, 0)
    const progress = (/** @type {number} */ value) => checked(this.#link, () => attempt.progress(value))
    const job = attempt.withSignal({ id, data, attempt: attemptNumber, progress })
    const handler = this.#handlers.marked(this.#handler)
    this.#unsettled.add(attempt)
    const handling = outcomeOf(() => handler(job), this.#options.strictResponses)
    void handling.then(() => this.#unsettled.delete(attempt))
    const outcome = await this.#withTimeouts(handling, attempt)
    await attempt.end()
    attempt.reportProgress()

    if ('error' in outcome) await this.#fail(attempt, attemptNumber, outcome, options)
    else if (attempt.hasSeenAbort) await this.#release(attempt, 0)
    else this.#finish(delivery, attempt, outcome.result)
    await handling
  }

  /**
   * @param {Promise<Outcome>} handling
   * @param {Attempt} attempt
   * @returns {Promise<Outcome>}
   */
  #withTimeouts(handling, attempt) {
    return attempt.inTime(handling, this.#options).catch((error) => {
      if (this.#running.has(attempt)) this.#strays.add(attempt)
      this.#setLimit()
      this.#abort(attempt, error)
      return { error }
    })
  }

  /**
   * @param {Delivery} delivery
   * @param {Attempt} attempt
   * @param {unknown} result
   */
  #finish({ id, added, files }, attempt, result) {
    const { note, status, body } = encodeResult(result)
    const done = { op: 'done', id, added, tag: attempt.tag, note, status }
    // Without a tag, the server goes by the id, and a restored job with that id has not run yet.
    this.#tryCall(done, body, () => done.tag === 0 && this.#link.resets?.() !== attempt.resets)
    if (files) this.#files?.collect(id)
  }

  /**
   * @param {Attempt} attempt
   * @param {number} attempts
   * @param {import('./failure.js').Failure} failure
   * @param {import('./options.js').Defaults} [options] without them, no other attempt can help
   */
  async #fail(attempt, attempts, failure, options) {
    const { error, isAnswer, status = 0, waitMs = 0 } = failure
    const hasPaused = this.#options.pauseOnStatus.includes(status) && !attempt.isReset
    if (hasPaused) this.#tryCall({ op: 'pause', status, delay: waitMs, backoff: options?.backoff })
    const mayRetry = options && !isFinal(error)
    if (!isAnswer && !attempt.isCancelled) {
      await this.#page.decided()
      if (mayRetry && !attempt.isAborted && !attempt.wasOffline()) await this.#offlineWaits.noticed()
    }
    if (attempt.isLost || attempt.isCancelled) return this.#release(attempt, 0)

    let delay
    /** @type {ReturnType<typeof failureNote> & { hasPaused?: boolean }} */
    let note = failureNote(failure, attempts)
    if (hasPaused) {
      delay = 0
      note = { ...note, attempts: attempts - 1, hasPaused }
    } else if (mayRetry && (this.#isLeavingOrOffline || this.#isStoppedBy(error))) return this.#release(attempt, 0)
    else if (mayRetry && attempt.wasOffline()) {
      // Even a response is no proof of a network, because a service worker may have made it.
      delay = Math.max(isOffline() ? this.#offlineWaits.delayFor(attempt.bytes) : 0, waitMs)
      note = { ...note, attempts: attempts - 1 }
      if (isOffline()) this.#offlineWaits.failed(attempt.added)
    } else if (mayRetry && attempts < options.attempts)
      delay = Math.max(retryDelay(attempts - 1, options.backoff, DAY_MS), waitMs)

    const reply = await this.#tryCall({
      op: 'fail',
      id: attempt.id,
      tag: attempt.tag,
      delay,
      note: JSON.stringify(note),
    })
    // A full disk records no failure. The job stays where it is, because its success would make room.
    if (!reply?.ok) await this.#release(attempt, reply || hasPaused ? 0 : Math.max(PAUSE_MS, waitMs))
    else if (delay === undefined) this.#failures.add(note.message)
  }

  /**
   * Gives up a delivery. If its job still exists, it runs again, which costs no attempt.
   * @param {Attempt} attempt
   * @param {number} ms
   */
  async #release(attempt, ms) {
    for (let left = ms; left > 0 && !this.#isPaused && !attempt.isLost && !attempt.isCancelled; left -= PAUSE_MS)
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
    if (!attempt.isLost) this.#tryCall({ op: 'release', tag: attempt.tag })
  }

  /**
   * @param {string} kind
   * @param {string} text
   */
  #warnOnce(kind, text) {
    if (!this.#warnings.has(kind)) console.warn(`tabmq: the worker of '${this.#name}' ${text}`)
    this.#warnings.add(kind)
  }
}
