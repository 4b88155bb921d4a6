// The object that `openJobs` returns.
import {
  JOBS_LINK,
  PACKAGE_VERSION,
  QUEUE_LINK,
  TabmqOptionError,
  abortSignal,
  check,
  messageOf,
  otherScript,
  refuseOptions,
} from '../base/index.js'
import { Store } from '../delivery/index.js'
import { PIECE_BYTES, asking, persist, randomText } from '../platform/index.js'
import { CallOrder } from './call-order.js'
import { Connection } from './connection.js'
import { BYTES_MAX, encode } from './data.js'
import { attemptsIn, errorIn } from './failure.js'
import { Files } from './files.js'
import { LiveList, contentsOf, loadRows } from './list.js'
import { ID, LIMIT, LIST_RULES, OPEN_RULES, WORK_RULES, checked, jobRules } from './options.js'
import { doneEvent } from './result.js'
import { JobWorker } from './worker.js'

const NAME = /^[\p{L}\p{M}\p{N}._:-]{1,60}$/u
/** How many failed jobs one request fetches at most. */
const PAGE_SIZE = 200
const EVENTS = ['done', 'failed', 'progress']
const ZERO_COUNTS = { waiting: 0, delayed: 0, active: 0, failed: 0 }

/**
 * The public interface. jobs.d.ts declares the parameters and results of its methods.
 * @typedef {import('../jobs.js').Jobs} Api
 */
/**
 * The internal handle through which jobs reach the cluster. Its `storedAs` is set if the cluster is on IndexedDB.
 * @typedef {import('../messages.js').JobsLink} Link
 */
/** @typedef {import('./frames.js').Request} Request */
/** @typedef {ReturnType<Api['getSnapshot']>} Counts */
/** @typedef {import('./connection.js').Reply} Reply */

/** The implementation of the public `Jobs` in jobs.d.ts. */
export class Jobs {
  #link
  #rules
  #connection
  #files
  #counts = new Store(/** @type {Counts} */ ({ ...ZERO_COUNTS }))
  /** @type {Set<JobWorker>} */
  #workers = new Set()

  /**
   * The live lists that have listeners.
   * @type {Set<LiveList>}
   */
  #lists = new Set()

  /** @type {Set<{ name: string, listener: Function }>} */
  #listeners = new Set()
  #order = new CallOrder()

  /**
   * The last `add` under way for each id that the program has chosen.
   * @type {Map<string, Request>}
   */
  #adding = new Map()

  #idPrefix = randomText()
  #lastId = 0
  /** @type {Promise<void> | undefined} */
  #ending
  #isClosing = false
  #unlisten
  getSnapshot = this.#counts.getSnapshot
  /** @param {(counts: Counts) => void} listener */
  subscribe = (listener) => {
    this.#warnIfClosed()
    return this.#counts.subscribe(listener)
  }

  /**
   * @param {unknown} source
   * @param {unknown} name
   * @param {unknown} given
   * @param {(cluster: unknown) => Promise<unknown>} openQueues
   */
  static async open(source, name, given, openQueues) {
    const { signal } = Object(given)
    const opening = () => asking(() => openQueues(source), abortSignal.check(signal) ? signal : undefined)
    /** @type {Link | undefined} */
    const link = Object(Object(source)[QUEUE_LINK] ? await opening() : source)[JOBS_LINK]
    if (!link) throw new TabmqOptionError('cluster', 'must be what createCluster, openQueues or clientOf has given')
    const options = checked(link, () => {
      if (link.version !== PACKAGE_VERSION) throw new TabmqOptionError('cluster', otherScript('jobs.js'))
      if (typeof name === 'string' && NAME.test(name)) return check(given, OPEN_RULES)
      throw new TabmqOptionError('name', 'must be 1 to 60 letters, digits, dots, colons, dashes or underscores')
    })
    options.signal?.throwIfAborted()

    const jobs = new Jobs(link, String(name), options)
    try {
      await jobs.counts()
      options.signal?.throwIfAborted()
    } catch (error) {
      await jobs.close()
      throw error
    }
    // Not awaited: the browser may ask the user, who need not answer.
    if (link.storedAs && options.persist) void persist()
    return jobs
  }

  /**
   * @param {Link} link
   * @param {string} name
   * @param {import('./options.js').Defaults & { signal?: AbortSignal }} options
   */
  constructor(link, name, { signal, ...defaults }) {
    this.name = name
    this.#link = link
    this.#rules = { ...jobRules(defaults), id: ID }
    this.#connection = new Connection(link, () => ({ name, note: name, listens: this.#hasListeners }), {
      opened: () => this.#onOpened(),
      heard: (event) => this.#handleEvent(event),
      takesBreaks: true,
    })
    this.#files = link.storedAs ? new Files(link, name, this.#connection) : undefined

    const close = () => this.close()
    const onLinkClosed = () => {
      if (!link.isDeleted?.()) return
      this.#setCounts(ZERO_COUNTS)
      for (const list of this.#lists) list.show([])
    }
    signal?.addEventListener('abort', close)
    link.closed.addEventListener('abort', onLinkClosed)
    this.#unlisten = () => {
      signal?.removeEventListener('abort', close)
      link.closed.removeEventListener('abort', onLinkClosed)
    }
  }

  /** @type {Api['add']} */
  async add(data, options = {}) {
    return (await this.#add(data, options)).id
  }

  /** @type {Api['addIfAbsent']} */
  async addIfAbsent(data, options) {
    checked(this.#link, () => {
      if (options?.id === undefined) throw new TabmqOptionError('id', 'is required')
    })
    const { reply } = await this.#add(data, options)
    return this.#hasChanged('add', reply)
  }

  /**
   * @param {unknown} data
   * @param {unknown} options
   */
  async #add(data, options) {
    const { id: customId, delay, ...jobOptions } = checked(this.#link, () => check(options, this.#rules))
    const body = checked(this.#link, () => encode(data, Boolean(this.#files)))
    const id = customId ?? `${this.#idPrefix}-${++this.#lastId}`
    const note = JSON.stringify(jobOptions)
    // A job with an id that the program has chosen may exist already.
    const isRepeat = customId !== undefined
    const request = { op: 'add', id, delay, note, contentType: body.contentType, isRepeat }

    if (customId) this.#adding.set(customId, request)
    try {
      const reply = await (body.apart ? this.#addWithFiles(request, body, body.apart) : this.#call(request, body))
      return { id, reply }
    } finally {
      if (customId && this.#adding.get(customId) === request) this.#adding.delete(customId)
    }
  }

  /**
   * @param {Parameters<Api['work']>[0]} handler
   * @param {unknown} [given]
   */
  work(handler, given = {}) {
    const options = checked(this.#link, () => {
      if (typeof handler !== 'function') throw new TabmqOptionError('handler', 'must be a function')
      return check(given, WORK_RULES)
    })
    if (this.#isClosing) throw this.#connection.error({ op: 'work' }, 'they are closed')
    /** @type {JobWorker} */
    const worker = new JobWorker(this.#link, this.name, handler, options, () => {
      this.#workers.delete(worker)
      this.#endIfClosed()
    })
    this.#workers.add(worker)
    return worker
  }

  /** @type {Api['list']} */
  async list(options = {}) {
    const filter = checked(this.#link, () => check(options, LIST_RULES))
    return (await loadRows((request) => this.#call(request), this.#files, filter)).map(({ job }) => job)
  }

  /** @type {Api['watch']} */
  watch(options = {}) {
    const filter = checked(this.#link, () => check(options, LIST_RULES))
    this.#connection.checkOpen({ op: 'watch' })
    if (this.#isClosing) throw this.#connection.error({ op: 'watch' }, 'they are closed')
    const isOver = () => this.#isClosing || this.#link.closed.aborted
    /** @type {LiveList} */
    const list = new LiveList(
      // The request bypasses the call order, so that each job appears as soon as its own files are stored.
      (earlier) =>
        loadRows((request) => this.#connection.call(request), this.#files, filter, earlier).then(
          (rows) => (isOver() ? undefined : rows),
          (error) => (isOver() ? undefined : Promise.reject(error)),
        ),
      (isWatched) => this.#setListening(this.#lists, list, isWatched),
    )
    return list
  }

  /**
   * @param {string} name
   * @param {(event: never) => void} listener
   */
  on(name, listener) {
    checked(this.#link, () => {
      if (!EVENTS.includes(name)) throw new TabmqOptionError('name', "must be 'failed', 'done' or 'progress'")
      if (typeof listener !== 'function') throw new TabmqOptionError('listener', 'must be a function')
    })
    const subscription = { name, listener }
    this.#setListening(this.#listeners, subscription, true)
    return () => this.#setListening(this.#listeners, subscription, false)
  }

  /** @type {Api['failed']} */
  async failed(options = {}) {
    const { limit = Infinity } = checked(this.#link, () => check(options, { limit: LIMIT }))
    // Workers may keep adding to the list.
    const count = Math.min(limit, (await this.counts()).failed)
    const all = []
    for (let tag = 0; all.length < count;) {
      /** @type {import('./connection.js').Parts} */
      const { jobs } = (await this.#call({ op: 'failed', tag, count: Math.min(PAGE_SIZE, count - all.length) })).parts
      if (jobs.length === 0) break
      for (const [{ id, failure }, { data }] of await contentsOf(jobs, this.#files, true))
        all.push({ id, error: errorIn(failure), attempts: attemptsIn(failure), data })
      tag = jobs[jobs.length - 1].tag
    }
    return all
  }

  /** @type {Api['retry']} */
  retry(id, options = undefined) {
    return this.#change('retry', id, options)
  }

  /** @type {Api['remove']} */
  remove(id, options = undefined) {
    return this.#change('remove', id, options)
  }

  /** @type {Api['cancel']} */
  cancel(id, options = undefined) {
    return this.#change('cancel', id, options)
  }

  /** @param {unknown} [given] */
  async clear(given) {
    checked(this.#link, () => {
      if (given !== undefined) throw new TabmqOptionError('clear', 'takes no argument, and cancels all jobs')
    })
    const cancels = this.#order.overtaken.map((id) => this.#call({ op: 'cancel', id }))
    await Promise.all([this.#call({ op: 'clear' }), ...cancels])
    await this.#files?.collect()
  }

  /** @param {unknown} [given] */
  async pause(given) {
    checked(this.#link, () => {
      if (given !== undefined) throw new TabmqOptionError('pause', 'takes no argument, and lasts until resume')
    })
    await this.#connection.call({ op: 'pause' })
  }

  async resume() {
    await this.#connection.call({ op: 'resume' })
  }

  async counts() {
    await this.#call({ op: 'counts' })
    return { ...this.getSnapshot() }
  }

  async close() {
    this.#isClosing = true
    await Promise.all([...this.#workers].map((worker) => worker.close()))
    await this.#endIfClosed()
  }

  /** A worker outlasts `close` if its own handler awaits that. */
  #endIfClosed() {
    if (!this.#isClosing || this.#workers.size > 0) return
    return (this.#ending ??= this.#order
      .allSent()
      .then(() => this.#files?.collected)
      .then(() => this.#connection.close())
      .then(this.#unlisten))
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.close()
  }

  /** Private fields don't work through a Proxy. This tag keeps Vue from wrapping the object in one. */
  get [Symbol.toStringTag]() {
    return 'Jobs'
  }

  get #hasListeners() {
    return this.#lists.size + this.#listeners.size > 0
  }

  /**
   * @template T
   * @param {Set<T>} set
   * @param {T} item
   * @param {boolean} isIn
   */
  #setListening(set, item, isIn) {
    if (isIn) this.#warnIfClosed()
    set[isIn ? 'add' : 'delete'](item)
    this.#connection.post({ op: 'listen', listens: this.#hasListeners })
  }

  #warnIfClosed() {
    if (this.#isClosing || this.#link.closed.aborted)
      console.warn(`tabmq: the jobs '${this.name}' are closed, so a new listener will hear nothing`)
  }

  /** @returns {void} */
  #onOpened() {
    this.#connection.post({ op: 'listen', listens: this.#hasListeners })
    this.#connection.post({ op: 'counts' })
    this.#files?.collect()
  }

  /** @param {import('./frames.js').ServerEvent} event */
  #handleEvent(event) {
    if (event.type === 'counts') {
      const [waiting, delayed, active, failed] = event.counts
      this.#setCounts({ waiting, delayed, active, failed }, this.getSnapshot().paused)
    }
    if (event.type === 'pause') this.#setCounts(this.getSnapshot(), pausedBy(event))
    if (event.type === 'kept')
      console.warn(
        `tabmq: add has changed nothing, because job '${event.id}' of '${this.name}' exists and has failed. To replace it, cancel it first`,
      )
    if (event.type === 'failed')
      this.#emit('failed', { id: event.id, error: errorIn(event.note), attempts: attemptsIn(event.note) })
    if (event.type === 'progress') this.#emit('progress', { id: event.id, progress: Number(event.note) })
    if (event.type === 'done') this.#emit('done', doneEvent(event))
    for (const list of this.#lists) list.refresh()
  }

  /**
   * @param {typeof ZERO_COUNTS} counts
   * @param {Counts['paused']} [paused]
   */
  #setCounts({ waiting, delayed, active, failed }, paused) {
    const counts = { waiting, delayed, active, failed, ...(paused && { paused }) }
    if (JSON.stringify(counts) !== JSON.stringify(this.getSnapshot())) this.#counts.replace(counts)
  }

  /**
   * An error of one listener stops neither the others nor the connection.
   * @param {string} name
   * @param {object} event
   */
  #emit(name, event) {
    for (const subscription of this.#listeners)
      if (subscription.name === name)
        queueMicrotask(() => this.#listeners.has(subscription) && subscription.listener(event))
  }

  /**
   * @param {Request} request
   * @param {import('./data.js').Body} [body]
   */
  #call(request, body) {
    return this.#order.next(request.id, () => this.#connection.call(request, body))
  }

  /**
   * @param {Request & { id: string }} request
   * @param {import('./data.js').Body} inlineBody the body with the files in it, which is sent if they can't be stored
   * @param {import('./data.js').SplitBody} apart
   */
  async #addWithFiles(request, inlineBody, { body, blobs }) {
    const { id } = request
    const connection = this.#connection
    const files = /** @type {Files} */ (this.#files)
    const blob = new Blob(blobs)
    const hasPieces = blob.size > PIECE_BYTES
    const prepared = files.prepare(blob, () => connection.checkOpen(request))

    const add = async (/** @type {Promise<unknown>} */ turn, /** @type {() => void} */ letNextGo) => {
      // The small files of a new id depend on no earlier call, so they are stored together with those of other jobs.
      if (request.isRepeat || hasPieces) await turn
      connection.checkOpen(request)
      // If the job exists already, its files are not copied again, because there may be no room for them.
      if (request.isRepeat && (await files.has(id)) && !(await connection.call({ op: 'probe', id })).ok)
        return { ok: false }
      return files.add(id, prepared, async (result) => {
        await turn
        letNextGo()
        connection.checkOpen(request)
        if ('token' in result) return connection.call({ ...request, files: result.token, hasPieces }, body)
        if (result.error.name === 'QuotaExceededError') throw connection.error(request, 'the storage is full')
        // Safari stores no Blobs in a private window.
        if (inlineBody.size <= BYTES_MAX && result.error.name !== 'TimeoutError')
          return connection.call(request, inlineBody)
        throw connection.error(request, `its file can't be read or stored: ${messageOf(result.error)}`)
      })
    }

    return this.#order.hold(id, hasPieces, add).catch((error) => {
      files.collect(id)
      throw error
    })
  }

  /**
   * @param {'retry' | 'remove' | 'cancel'} op
   * @param {string} id
   * @param {unknown} options
   */
  async #change(op, id, options) {
    checked(this.#link, () => {
      refuseOptions(options)
      if (id === undefined || !ID.check(id)) throw new TabmqOptionError('id', "must be a job's id")
    })
    // A cancel is sent at once, so that its job does not keep running while the files of other jobs are being stored.
    // It waits for its turn only if its job is still being added.
    const skipsCallOrder = op === 'cancel' && !this.#adding.has(id)
    const reply = await (skipsCallOrder ? this.#connection.call({ op, id }) : this.#call({ op, id }))
    if (op !== 'retry') await this.#files?.collect(id)
    // After `cancel`, the job is gone in any case.
    return op === 'cancel' ? reply.ok : this.#hasChanged(op, reply)
  }

  /**
   * Whether a call has changed its job. A repeated call that finds nothing to do can't tell, so that throws.
   * @param {string} op
   * @param {Pick<Reply, 'ok' | 'isRepeat'>} reply
   */
  #hasChanged(op, { ok, isRepeat }) {
    if (ok || !isRepeat) return ok
    throw this.#connection.error({ op }, 'the queue server has restarted. The call may still have taken effect')
  }
}

/**
 * @param {import('./frames.js').Pause} pause
 * @returns {Counts['paused']}
 */
function pausedBy({ isManual, status, leftMs }) {
  if (isManual) return { reason: 'manual' }
  return status === null ? undefined : { reason: 'status', status, until: Date.now() + leftMs }
}
