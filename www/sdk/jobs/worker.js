// Runs a handler for the jobs that the queue server delivers, and decides what a failure means.
import { DAY_MS, check, messageOf, tagOf } from '../base/index.js'
import { isOffline } from '../outbox/index.js'
import { within } from '../platform/index.js'
import { Connection } from './connection.js'
import { decode } from './data.js'
import { FailureLog } from './failure-log.js'
import { fieldsOf } from './frames.js'
import { DEFAULTS, jobRules } from './options.js'

const ERROR_LENGTH_MAX = 4000
/** Requests fail during a navigation, which may be slow. A failure within this many ms of its start costs no attempt. */
const LEAVING_MS = 30_000
/** The shortest wait before a job runs again whose failure was not recorded, in ms. */
const PAUSE_MS = 1000
const EVENTS = ['online', 'offline', 'beforeunload', 'pagehide']
const RULES = jobRules(DEFAULTS)

/** @typedef {import('./frames.js').Delivery} Delivery */

/** One run of a job. Its signal is made on demand, because that costs as much as all the rest. */
class Attempt {
  /** Of its delivery. 0 once the job is lost, because the next server may give that tag to another job. */ tag = 0
  /** @type {AbortController | undefined} */ #controller
  /** @type {Error | undefined} */ #reason

  get isLost() {
    return this.tag === 0
  }

  get signal() {
    this.#controller ??= new AbortController()
    if (this.#reason) this.#controller.abort(this.#reason)
    return this.#controller.signal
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
}

export class JobWorker {
  #link
  #failures
  #handler
  #options
  #connection
  /** @type {Map<Attempt, Promise<void>>} */ #running = new Map()
  /** The running handlers that have lost their jobs. They still count towards the concurrency. */ #lost = 0
  /** @type {Promise<void> | undefined} */ #closing
  #leftAt = -Infinity
  /** @type {string | undefined} */ #refusal
  #unlisten

  /**
   * @param {import('../messages.js').JobsLink} link @param {string} name
   * @param {(job: import('../jobs.js').Job) => unknown} handler
   * @param {{ concurrency: number, timeout?: number, waitWhileOffline: boolean }} options @param {() => void} closed
   */
  constructor(link, name, handler, options, closed) {
    this.#link = link
    this.#failures = new FailureLog(name)
    this.#handler = handler
    this.#options = options
    this.#connection = new Connection(
      link,
      { name, note: `${name} worker` },
      {
        opened: () => this.#setLimit(),
        lost: () => this.#loseAll(),
        job: (delivery) => this.#start(delivery),
        refused: (reason) => {
          if (reason !== this.#refusal) console.warn(`tabmq: the worker of '${name}' waits, because ${reason}`)
          this.#refusal = reason
        },
      },
    )
    const changed = (/** @type {Event} */ { type }) =>
      type.endsWith('line') ? this.#setLimit() : (this.#leftAt = performance.now())
    const close = () => this.close()
    for (const type of EVENTS) globalThis.addEventListener?.(type, changed)
    link.closed.addEventListener('abort', close)
    this.#unlisten = () => {
      for (const type of EVENTS) globalThis.removeEventListener?.(type, changed)
      link.closed.removeEventListener('abort', close)
      this.#failures.close()
      closed()
    }
  }

  close() {
    this.#closing ??= Promise.all(this.#running.values())
      // Its reply follows the jobs that were on their way, which can then be released.
      .then(() => (this.#connection.isOpen ? this.#tell({ op: 'release' }) : null))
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

  get #lacksNetwork() {
    return this.#options.waitWhileOffline && isOffline()
  }

  get #isPaused() {
    return Boolean(this.#closing) || this.#lacksNetwork
  }

  #setLimit() {
    this.#connection.post({
      op: 'limit',
      count: this.#isPaused ? 0 : Math.max(0, this.#options.concurrency - this.#lost),
    })
  }

  #loseAll() {
    this.#lost = this.#running.size
    for (const attempt of this.#running.keys()) {
      attempt.tag = 0
      attempt.abort(new DOMException('The worker has lost the job, which will run again', 'AbortError'))
    }
  }

  /**
   * If the server never hears it, the job runs again.
   * @param {import('./frames.js').Request} request @param {() => boolean} [isObsolete]
   */
  #tell(request, isObsolete) {
    return this.#connection.call(request, undefined, isObsolete).catch(() => null)
  }

  /** @param {Delivery} delivery */
  #start(delivery) {
    if (this.#isPaused) {
      this.#setLimit()
      return void this.#tell({ op: 'release', tag: delivery.tag })
    }
    const attempt = new Attempt()
    attempt.tag = delivery.tag
    // After the attempt is listed, because a handler may call `close`.
    const running = Promise.resolve().then(async () => {
      await this.#run(delivery, attempt)
      this.#running.delete(attempt)
      if (!attempt.isLost) return
      this.#lost--
      this.#setLimit()
    })
    this.#running.set(attempt, running)
  }

  /** @param {Delivery} delivery @param {Attempt} attempt */
  async #run(delivery, attempt) {
    const { id, interruptions } = delivery
    const number = 1 + (Number(delivery.failure && fieldsOf(delivery.failure).attempts) || 0)
    const resets = this.#link.resets?.()
    let options, data
    try {
      options = check(fieldsOf(delivery.options), RULES)
      if (interruptions > options.maxInterruptions)
        throw new Error(`The job's worker was closed or has crashed ${interruptions} times`)
      data = decode(delivery.contentType, delivery.body)
    } catch (error) {
      return this.#fail(id, attempt, number, error)
    }
    try {
      await this.#handle(attempt, {
        id,
        data,
        attempt: number,
        get signal() {
          return attempt.signal
        },
      })
      const done = /** @type {const} */ ({ op: 'done', id, tag: attempt.tag })
      // Without a tag, the server goes by the id, and a restored job with that id has not run yet.
      if (!attempt.hasSeenAbort) this.#tell(done, () => done.tag === 0 && this.#link.resets?.() !== resets)
    } catch (error) {
      if (attempt.isLost) return
      const isRejected = textOf(error, 'name') === 'RejectError'
      if (!isRejected && (this.#lacksNetwork || performance.now() - this.#leftAt < LEAVING_MS))
        return this.#release(attempt)
      const backoff = Math.min(options.backoff * 2 ** Math.min(number - 1, 32), DAY_MS)
      await this.#fail(
        id,
        attempt,
        number,
        error,
        isRejected || number >= options.attempts ? undefined : Math.ceil(backoff),
      )
    }
  }

  /** @param {Attempt} attempt @param {import('../jobs.js').Job} job */
  async #handle(attempt, job) {
    const [handler, { timeout }] = [this.#handler, this.#options]
    const late = () => {
      const error = new DOMException(`The job took longer than ${timeout} ms`, 'TimeoutError')
      attempt.abort(error)
      return error
    }
    const result = await (timeout ? within(timeout, Promise.resolve(handler(job)), late) : handler(job))
    if (tagOf(result) === 'Response' && Object(result).status >= 400)
      throw new Error(`The server has responded with status ${Object(result).status}`)
  }

  /** @param {string} id @param {Attempt} attempt @param {number} attempts @param {unknown} error @param {number} [delay] until the next attempt */
  async #fail(id, attempt, attempts, error, delay) {
    const texts = [textOf(error, 'name') || 'Error', messageOf(error), textOf(error, 'stack')]
    const [name, message, stack] = texts.map((text) => text.slice(0, ERROR_LENGTH_MAX))
    const reply = await this.#tell({
      op: 'fail',
      id,
      tag: attempt.tag,
      delay,
      note: JSON.stringify({ attempts, name, message, stack }),
    })
    // A full disk records no failure. The job stays where it is, because its success would make room.
    if (!reply) await this.#release(attempt)
    else if (reply.ok && delay === undefined) this.#failures.add(message)
  }

  /** Lets a job run again, which costs no attempt. @param {Attempt} attempt */
  async #release(attempt) {
    await new Promise((resolve) => setTimeout(resolve, this.#isPaused ? 0 : PAUSE_MS))
    if (!attempt.isLost) this.#tell({ op: 'release', tag: attempt.tag })
  }
}

/** A handler may throw anything, even a value whose getters throw. @param {unknown} error @param {string} key */
function textOf(error, key) {
  try {
    return String(Object(error)[key] ?? '')
  } catch {
    return ''
  }
}
