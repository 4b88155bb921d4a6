// Runs a handler for the jobs that the queue server delivers, and decides what a failure means.
import { DAY_MS, tagOf } from '../base/index.js'
import { doubtAbout, isOffline } from '../outbox/index.js'
import { nextTask, within } from '../platform/index.js'
import { Attempt } from './attempt.js'
import { Connection } from './connection.js'
import { decode, encodeResult } from './data.js'
import { FailureLog } from './failure-log.js'
import { attemptsIn, failureNote, isRejection, plainOutcome, strictOutcome } from './failure.js'
import { Files, readable } from './files.js'
import { checked, storedOptions } from './options.js'
import { PageState } from './page-state.js'

/** The shortest wait before a job runs again whose failure was not recorded, in ms. */
const PAUSE_MS = 1000
/** How long a handler keeps its place after its timeout, in ms. It may never end. */
const OVERRUN_MS = 10_000
/** If other handlers have held up the thread for so many ms, the next one first lets it answer pings. */
const HELD_UP_MS = 1000

/** @typedef {import('./frames.js').Delivery} Delivery */
/** @typedef {import('./failure.js').Outcome} Outcome */

export class JobWorker {
  #link
  #name
  #failures
  #handler
  #options
  #connection
  #files
  #page
  /** @type {Map<Attempt, Promise<void>>} */ #running = new Map()
  /** Those whose jobs are lost or have timed out. They still count towards the concurrency. @type {Set<Attempt>} */
  #strays = new Set()
  /** @type {Promise<void> | undefined} */ #closing
  /** @type {Set<string>} */ #warnings = new Set()
  #unlisten

  /**
   * @param {import('../messages.js').JobsLink} link @param {string} name
   * @param {(job: import('../jobs.js').Job) => unknown} handler
   * @param {{ concurrency: number, timeout?: number, waitWhileOffline: boolean, strictResponses: boolean,
   *   signal?: AbortSignal }} options @param {() => void} closed
   */
  constructor(link, name, handler, options, closed) {
    this.#link = link
    this.#name = name
    this.#failures = new FailureLog(name)
    this.#handler = handler
    this.#options = options
    this.#connection = new Connection(link, () => ({ name, note: `${name} worker` }), {
      opened: () => this.#setLimit(),
      lost: () => this.#loseAll(),
      refused: (reason) => this.#warnOnce(reason, `waits, because ${reason}`),
      heard: (news) => {
        if (news.type === 'job') this.#start(news)
        if (news.type === 'cancelled') this.#cancel(news.tag)
      },
    })
    this.#files = link.storedAs ? new Files(link, name, this.#connection) : undefined
    this.#page = new PageState(link.storedAs, () => this.#setLimit())
    const [close, signals] = [() => this.close(), [link.closed, options.signal]]
    for (const signal of signals) signal?.addEventListener('abort', close)
    this.#unlisten = () => {
      for (const signal of signals) signal?.removeEventListener('abort', close)
      this.#page.close()
      this.#failures.close()
      closed()
    }
    if (options.signal?.aborted) close()
  }

  close() {
    this.#closing ??= Promise.all(this.#running.values())
      // Its reply follows the jobs that were on their way, which can then be released.
      .then(() => (this.#connection.isOpen ? this.#tell({ op: 'release' }) : null))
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

  /** A failure is then not the job's fault. */
  get #isHindered() {
    return this.#page.isLeaving || (this.#options.waitWhileOffline && isOffline())
  }

  get #isPaused() {
    return Boolean(this.#closing) || this.#isHindered
  }

  #setLimit() {
    const count = this.#isPaused ? 0 : Math.max(0, this.#options.concurrency - this.#strays.size)
    this.#connection.post({ op: 'limit', count })
  }

  #loseAll() {
    const { closed } = this.#link
    const why = closed.aborted ? closed.reason.message : 'The worker has lost its connection to the queue server'
    for (const attempt of this.#running.keys()) {
      this.#strays.add(attempt)
      attempt.tag = 0
      attempt.abort(new DOMException(why, 'AbortError'))
    }
  }

  /** @param {number} tag */
  #cancel(tag) {
    const attempt = [...this.#running.keys()].find((one) => one.tag === tag)
    if (!attempt) return
    attempt.isCancelled = true
    attempt.abort(new DOMException('The job was cancelled', 'AbortError'))
  }

  /**
   * If the server never hears it, the job runs again.
   * @param {import('./frames.js').Request} request @param {import('./data.js').Body} [body] @param {() => boolean} [isObsolete]
   */
  #tell(request, body, isObsolete) {
    return this.#connection.call(request, body, isObsolete).catch(() => null)
  }

  /** @param {Delivery} delivery */
  #start(delivery) {
    const { id, tag } = delivery
    if (this.#isPaused) {
      this.#setLimit()
      return void this.#tell({ op: 'release', tag })
    }
    const attempt = new Attempt(tag, (value) => this.#connection.post({ op: 'progress', id, tag, note: String(value) }))
    let checkedAt = performance.now()
    // After the attempt is listed, because a handler may call `close`.
    const running = Promise.resolve().then(async () => {
      while (performance.now() - checkedAt > HELD_UP_MS) {
        checkedAt = performance.now()
        await new Promise((resolve) => nextTask(() => resolve(undefined)))
      }
      await this.#run(delivery, attempt)
      this.#running.delete(attempt)
      this.#page.setBusy(this.#running.size > 0)
      if (this.#strays.delete(attempt)) this.#setLimit()
    })
    this.#running.set(attempt, running)
    this.#page.setBusy(true)
  }

  /** @param {Delivery} delivery @param {Attempt} attempt */
  async #run(delivery, attempt) {
    const { id, interruptions } = delivery
    const number = 1 + attemptsIn(delivery.failure)
    const resets = this.#link.resets?.()
    let options, data
    try {
      options = storedOptions(delivery.options)
      if (interruptions > options.maxInterruptions)
        throw new Error(`The job's worker was closed or has crashed ${interruptions} times`)
      const files = delivery.files ? await readable((await this.#files?.get([delivery]))?.[0]) : undefined
      data = decode(delivery.contentType, delivery.body, files)
    } catch (error) {
      // Another tab may be storing a video.
      if (Object(error).name === 'TimeoutError') return this.#release(attempt, 0)
      // Storage that fails now may work later.
      const mayPass = tagOf(error) === 'DOMException'
      return this.#fail(id, attempt, number, { error }, mayPass ? options : undefined)
    }
    if (attempt.isLost || attempt.isCancelled) return this.#release(attempt, 0)
    const progress = (/** @type {number} */ value) => checked(this.#link, () => attempt.progress(value))
    const handling = this.#handle(attempt, attempt.withSignal({ id, data, attempt: number, progress }))
    const outcome = await this.#inTime(handling, attempt)
    attempt.reportProgress()
    if ('error' in outcome) await this.#fail(id, attempt, number, outcome, options)
    else if (attempt.hasSeenAbort) await this.#release(attempt, 0)
    else this.#finish(delivery, attempt, outcome.result, resets)
    if (!('isLate' in outcome)) return
    await within(OVERRUN_MS, handling, Error).catch(() =>
      this.#warnOnce(
        'overrun',
        `no longer waits for a handler that ignores its signal ${OVERRUN_MS} ms after its timeout`,
      ),
    )
  }

  /** @param {Attempt} attempt @param {import('../jobs.js').Job} job */
  #handle(attempt, job) {
    const handler = this.#handler
    const run = () => handler(job)
    return this.#options.strictResponses ? strictOutcome(run, attempt.signal) : plainOutcome(run)
  }

  /** @param {Promise<Outcome>} handling @param {Attempt} attempt @returns {Promise<Outcome & { isLate?: true }>} */
  #inTime(handling, attempt) {
    const { timeout } = this.#options
    if (!timeout) return handling
    const late = () => new DOMException(`The job took longer than ${timeout} ms`, 'TimeoutError')
    return within(timeout, handling, late).catch((error) => {
      this.#strays.add(attempt)
      this.#setLimit()
      attempt.abort(error)
      return { error, isLate: true }
    })
  }

  /** @param {Delivery} delivery @param {Attempt} attempt @param {unknown} result @param {number | undefined} resets at its start */
  #finish({ id, added, files }, attempt, result, resets) {
    if (!this.#options.strictResponses && tagOf(result) === 'Response' && !this.#warnings.has('doubt'))
      doubtAbout(result).then((doubt) => {
        if (doubt)
          this.#warnOnce('doubt', `has counted a job as done. ${doubt}. To retry such jobs, pass strictResponses`)
      })
    const { body, note } = encodeResult(result)
    const done = { op: 'done', id, added, tag: attempt.tag, note }
    // Without a tag, the server goes by the id, and a restored job with that id has not run yet.
    this.#tell(done, body, () => done.tag === 0 && this.#link.resets?.() !== resets)
    if (files) this.#files?.collect(id)
  }

  /**
   * @param {string} id @param {Attempt} attempt @param {number} attempts
   * @param {import('./failure.js').Failure} failure
   * @param {import('./options.js').Defaults} [options] without them, no other attempt can help
   */
  async #fail(id, attempt, attempts, { error, isAnswer, waitMs = 0 }, options) {
    if (!isAnswer && this.#page.undecided && !attempt.isCancelled) await this.#page.undecided
    if (attempt.isLost || attempt.isCancelled) return this.#release(attempt, 0)
    let delay
    if (options && !isRejection(error)) {
      if (this.#isHindered) return this.#release(attempt, 0)
      const backoff = Math.min(options.backoff * 2 ** Math.min(attempts - 1, 32), DAY_MS)
      if (attempts < options.attempts) delay = Math.max(backoff, waitMs)
    }
    const note = failureNote(error, attempts)
    const reply = await this.#tell({ op: 'fail', id, tag: attempt.tag, delay, note: JSON.stringify(note) })
    // A full disk records no failure. The job stays where it is, because its success would make room.
    if (!reply?.ok) await this.#release(attempt, reply ? 0 : Math.max(PAUSE_MS, waitMs))
    else if (delay === undefined) this.#failures.add(note.message)
  }

  /** Gives up a delivery. If its job still exists, it runs again, which costs no attempt. @param {Attempt} attempt @param {number} ms */
  async #release(attempt, ms) {
    for (let left = ms; left > 0 && !this.#isPaused && !attempt.isLost && !attempt.isCancelled; left -= PAUSE_MS)
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
    if (!attempt.isLost) this.#tell({ op: 'release', tag: attempt.tag })
  }

  /** @param {string} kind @param {string} text */
  #warnOnce(kind, text) {
    if (!this.#warnings.has(kind)) console.warn(`tabmq: the worker of '${this.#name}' ${text}`)
    this.#warnings.add(kind)
  }
}
