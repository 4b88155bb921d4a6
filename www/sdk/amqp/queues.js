// The object that `openQueues` returns. Through it a tab uses the queue server, whichever tab runs that server.
import {
  DEFINE_QUEUES,
  JOBS_LINK,
  KafkaJSNonRetriableError,
  TabmqOptionError,
  TabmqStartError,
  flattened,
  inNextTask,
  recordTraffic,
  recordersOf,
} from '../base/index.js'
import { asking, closingForMany, stayAlive, storageRule, within } from '../platform/index.js'
import { activate, importError, startError } from './activation.js'
import { Connections } from './connections.js'
import { checkRequest, contradictingOption } from './options.js'
import { PORTS, importing, reasonOf } from './protocol.js'
import { loadTimer } from './load-progress.js'
import { Route } from './route.js'
import { ServerFiles } from './server-files.js'
import { warnOnce } from './warnings.js'
import { webSocketClass } from './websocket.js'

/** The maximum length of a connection's name. */
const NAME_LENGTH_MAX = 255
/** The longest wait of `openQueues` for earlier calls, whose definitions may be blocked, in ms. */
const EARLIER_WAIT_MS = 10000

/**
 * The public interface. amqp.d.ts declares the parameters and results of its methods.
 * @typedef {import('../amqp.js').Queues} Api
 */
/** @typedef {import('./messages.js').StateChange} StateChange */
/** @typedef {import('../amqp.js').JournalDamage} JournalDamage */

/** The implementation of the public `Queues` in amqp.d.ts. */
export class Queues {
  WebSocket = webSocketClass((subprotocol) => {
    if (!subprotocol.endsWith('.stomp')) return this.connect()
    return this.connect(undefined, this.stompDialect === 'rabbitmq' ? 'rabbitmq-stomp' : 'stomp')
  })
  #link
  #route
  #options
  #files
  #connections = new Connections()
  #lastConnection = 0
  /** @type {StateChange} */
  #currentState = { state: 'loading', reason: undefined }
  /** @type {Set<(change: StateChange) => void>} */
  #stateListeners = new Set()
  /** @type {Set<(events: import('../amqp.js').TraceEvent[]) => void>} */
  #traceListeners = new Set()
  /** @type {Set<(damage: JournalDamage) => void>} */
  #damageListeners = new Set()

  /**
   * The damage to the journal that was reported, by the report's message, so that each is emitted once.
   * @type {Map<string, JournalDamage>}
   */
  #damage = new Map()

  /**
   * The definitions that were given to `openQueues`, as JSON.
   * @type {Set<string>}
   */
  #definitions = new Set()

  /** The number of `openQueues` calls that are under way or have succeeded. */
  #openCount = 0

  /**
   * Resolves when those calls have settled.
   * @type {Promise<unknown> | undefined}
   */
  #opensSettled

  /** @type {Promise<void> | undefined} */
  #closing

  /**
   * With a shared journal, the run of `activate` that follows the server's last load.
   * @type {Promise<void> | undefined}
   */
  #activation

  /**
   * A standby keeps the process alive until it becomes active. This function lets the process end again.
   * @type {(() => void) | undefined}
   */
  #stopWaiting

  #closed = closingForMany()
  #onClusterClosed = () => void this.#close(false)

  /**
   * @param {import('./messages.js').Link} link
   * @param {import('./options.js').Options} options
   */
  constructor(link, options) {
    this.#link = link
    this.#options = options
    this.#files = new ServerFiles(link, options)
    const settings = { ...options, files: this.#files }
    this.#route = new Route(link, settings, {
      greet: () => {
        this.#sendHello()
        for (const body of this.#definitions) this.#route.post({ type: 'definitions', body })
      },
      state: (change) => this.#closing ?? this.#setState(change),
      trace: (json) => emit(this.#traceListeners, this.#traceListeners.size > 0 ? JSON.parse(json) : []),
      damage: (damage) => {
        if (this.#damage.has(damage.message)) return
        this.#damage.set(damage.message, damage)
        emit(this.#damageListeners, damage)
      },
      lost: () => this.#connections.hangUp(),
    })
    link.closed.addEventListener('abort', this.#onClusterClosed)
    recordersOf(link.closed).changed = () => this.#updateSubscriptions()
  }

  /**
   * Resolves with the queues of a link once their server runs and has the definitions.
   * @param {import('./messages.js').Link} link
   * @param {import('./options.js').Options} options
   * @returns {Promise<Queues>}
   */
  static async open(link, options) {
    while (link.queues && link.queues.#closing) await link.queues.#closing
    link.closed.throwIfAborted()
    options.signal?.throwIfAborted()

    const queues = (link.queues ??= new Queues(link, options))
    const isNode = storageRule.default === 'memory'
    const late = contradictingOption(queues.#options, isNode ? { ...options, workerUrl: undefined } : options)
    if (late) {
      const reason = 'the queues are already open with another value. Pass it to an openQueues that comes first'
      throw queues.#toPublicError(new TabmqOptionError(late, reason))
    }
    if (isNode && options.workerUrl) warnOnce(link, "ignored 'workerUrl' of openQueues. It has no effect in Node.")
    link.stompDialect = options.stompDialect ?? link.stompDialect

    queues.#openCount++
    const prepared = queues.#prepare(options, queues.#opensSettled)
    queues.#opensSettled = Promise.allSettled([queues.#opensSettled, prepared]).then(() => {})
    try {
      await prepared
      options.signal?.throwIfAborted()
      queues.#checkOpen()
      queues.#files.isRetried = true
      return queues
    } catch (error) {
      // An earlier caller has closed them, as the clean-up of an effect does while the effect runs again.
      if (queues.#closing) return Queues.open(link, options)
      // With a shared journal, a clean close leaves the group, whose next rebalance then need not wait for this member.
      if (--queues.#openCount === 0) await queues.#close(Boolean(link.sharing))
      throw error
    }
  }

  /**
   * @param {import('./options.js').Options} options
   * @param {Promise<unknown> | undefined} earlier the earlier calls
   */
  async #prepare(options, earlier) {
    await this.#waitUntilLoaded(options)
    const mayTakeOver = storageRule.default !== 'memory' && !this.#link.neverHosts
    if (mayTakeOver && !this.#files.isRetried) {
      await asking(() => within(options.timeout, this.#files.load(), Error).catch(() => {}), options.signal)
      // The host may have changed meanwhile.
      await this.#waitUntilLoaded(options)
    }
    if (this.#link.sharing) await this.#activation
    else if (options.definitions !== undefined) await this.#define(options.definitions)

    if (!earlier) return
    // The earlier callers get the queues first, and then one task in which they may close them.
    await asking(() => within(EARLIER_WAIT_MS, earlier, Error).catch(() => {}), options.signal)
    await new Promise((resolve) => inNextTask(() => resolve(undefined)))
  }

  get state() {
    return this.#currentState.state
  }

  get stompDialect() {
    return this.#link.stompDialect ?? 'activemq'
  }

  get damage() {
    return [...this.#damage.values()]
  }

  get reason() {
    return this.#currentState.reason
  }

  /** @type {Api['connect']} */
  connect(name, protocol = 'amqp') {
    if (!Object.hasOwn(PORTS, protocol))
      throw this.#toPublicError(
        new TabmqOptionError('protocol', "must be 'amqp', 'stomp', 'rabbitmq-stomp', 'openwire' or 'activemq-amqp'"),
      )
    // A name is usually that of a socket, whose other end may be anywhere.
    const isInProcess = name === undefined
    if (name === undefined)
      name = `${this.#link.tab.slice(1, 13)}:${++this.#lastConnection} -> tabmq:${PORTS[protocol]}`
    if (typeof name !== 'string' || name === '' || name.length > NAME_LENGTH_MAX)
      throw this.#toPublicError(new TabmqOptionError('name', `must be a text of 1 to ${NAME_LENGTH_MAX} characters`))
    return this.#connect(name, protocol, isInProcess)
  }

  /** @returns {import('../messages.js').JobsLink} */
  get [JOBS_LINK]() {
    return {
      version: this.#link.version,
      connect: () => this.#connect(`${this.#link.tab.slice(1, 13)}:${++this.#lastConnection} -> tabmq:0`, 'jobs', true),
      closed: this.#closed.signal,
      obstacle: () =>
        this.#link.storageProblem?.() ?? `its state is ${[this.state, this.reason].filter(Boolean).join(': ')}`,
      resets: this.#link.resets,
      onReset: this.#link.onReset,
      workers: (this.#link.jobWorkers ??= new Map()),
      storedAs: this.#link.storedAs,
      isDeleted: this.#link.isDeleted,
      restored: this.#link.restored,
    }
  }

  /**
   * @param {string} name
   * @param {import('../amqp.js').Protocol | 'jobs'} protocol
   * @param {boolean} isInProcess
   */
  #connect(name, protocol, isInProcess) {
    this.#checkOpen()
    const { client, server } = this.#connections.open()
    this.#route.post({ type: 'connect', name, protocol, isInProcess }, server)
    return client
  }

  /** @type {Api['api']} */
  async api(method, path, body, login) {
    const response = await this.request({ method, path, body, login })
    return { status: response.status, body: response.body === '' ? undefined : JSON.parse(response.body) }
  }

  /** @param {{ method: string, path: string, body?: unknown, login?: import('../amqp.js').Login }} given */
  async request(given) {
    this.#checkOpen()
    let request
    try {
      request = checkRequest(given)
    } catch (error) {
      throw this.#toPublicError(error)
    }
    return this.#route.call({ type: 'request', ...request })
  }

  /**
   * @param {string} name
   * @param {(value: never) => void} listener
   */
  on(name, listener) {
    /** @type {Set<unknown> | undefined} */
    const listeners = new Map(
      Object.entries({ state: this.#stateListeners, trace: this.#traceListeners, damage: this.#damageListeners }),
    ).get(name)
    if (!listeners)
      throw this.#toPublicError(
        new TabmqOptionError('name', `there is no event '${name}', only 'damage', 'state' and 'trace'`),
      )
    if (typeof listener !== 'function')
      throw this.#toPublicError(new TabmqOptionError('listener', 'must be a function'))
    const changed = () => void (name === 'trace' && this.#updateSubscriptions())
    listeners.add(listener)
    changed()
    return () => void (listeners.delete(listener) && changed())
  }

  /** Offers `recordTraffic` to tabmq's page, which can't import it. */
  [Symbol.for('tabmq.recordTraffic')]() {
    return recordTraffic(this.#link.closed)
  }

  async kill() {
    await this.#command('kill')
  }

  async start() {
    await this.#command('start')
    await this.#waitUntilLoaded({ timeout: this.#options.timeout })
  }

  close() {
    return this.#close(true)
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.close()
  }

  /** @param {'kill' | 'start'} type */
  async #command(type) {
    this.#checkOpen()
    const response = await this.#route.call({ type })
    if (response.status >= 300)
      throw this.#toPublicError(new KafkaJSNonRetriableError(`${type}: ${reasonOf(response)}`))
  }

  /**
   * Imports definitions now and, unless they are refused, after each reset.
   * @param {string} body
   */
  async [DEFINE_QUEUES](body) {
    const response = await this.request(importing(body))
    if (response.status >= 300) return response
    this.#definitions.add(body)
    if (this.#route.hasHost) this.#route.post({ type: 'definitions', body })
    return response
  }

  /** @param {string} body */
  async #define(body) {
    const response = await this[DEFINE_QUEUES](body)
    if (response.status >= 300) throw this.#toPublicError(importError(response))
    const { ignored = [] } = JSON.parse(response.body || '{}')
    for (const sentence of ignored) warnOnce(this.#link, `definitions: ignored ${sentence}`)
  }

  /**
   * Waits while the server loads.
   * @param {{ timeout: number, signal?: AbortSignal | undefined }} options
   */
  async #waitUntilLoaded({ timeout, signal }) {
    if (this.state === 'loading') {
      const letProcessEnd = stayAlive()
      await new Promise((resolve) => {
        const end = () => {
          timer.stop()
          signal?.removeEventListener('abort', end)
          this.#stateListeners.delete(changed)
          resolve(undefined)
        }
        const changed = () => (this.state === 'loading' ? timer.changed(this.reason) : end())
        const timer = loadTimer(timeout, end)
        signal?.addEventListener('abort', end)
        this.#stateListeners.add(changed)
      })
      letProcessEnd()
    }
    signal?.throwIfAborted()
    this.#checkOpen()
    if (this.state === 'failed') throw this.#toPublicError(startError(String(this.reason)))
    if (this.state !== 'loading') return

    const why = this.#route.hasHost
      ? (this.#link.storageProblem?.() ??
        this.reason ??
        'its wasm or its journal is still being loaded, or too few brokers are running')
      : 'the tab that runs the cluster does not answer'
    throw this.#toPublicError(new TabmqStartError(`The queue server was not ready within ${timeout / 1000} s: ${why}`))
  }

  /** @param {boolean} cleanly */
  #close(cleanly) {
    const { reason } = this.#link.closed
    if (['TabmqStorageDeletedError', 'TabmqReloadError'].includes(reason?.name)) this.#closed.abort(reason)
    this.#closed.abort(this.#toPublicError(new KafkaJSNonRetriableError('The cluster or its queues are closed')))
    return (this.#closing ??= this.#route.close({ cleanly }).then(() => {
      this.#link.closed.removeEventListener('abort', this.#onClusterClosed)
      this.#link.queues = undefined
      this.#files.close()
      this.#setState({ state: 'closed', reason: undefined })
    }))
  }

  #checkOpen() {
    this.#link.closed.throwIfAborted()
    if (this.#closing)
      throw this.#toPublicError(new KafkaJSNonRetriableError('The queues are closed: call openQueues again'))
  }

  #updateSubscriptions() {
    if (this.#route.hasHost && !this.#closing) this.#sendHello()
  }

  #sendHello() {
    const records = recordersOf(this.#link.closed).count > 0
    this.#route.post({ type: 'hello', traces: this.#traceListeners.size > 0, records })
  }

  /** @param {StateChange} change */
  #setState(change) {
    // A new host does not know why the last server has ended.
    if (change.state === this.state && (change.reason ?? this.reason) === this.reason) return
    const wasLoading = this.state === 'loading'
    this.#currentState = change
    if (this.#link.sharing) this.#followSharing(this.#link.sharing, wasLoading)
    emit(this.#stateListeners, { ...change })
  }

  /**
   * Activates a server that has loaded a shared journal, and keeps the process alive for a standby. It runs before the
   * state listeners, so that the clients which they open find the definitions.
   * @param {{ isStandby: boolean, hasStarted: boolean }} sharing
   * @param {boolean} wasLoading
   */
  #followSharing(sharing, wasLoading) {
    const { state } = this
    const isActive = state === 'running' || state === 'blocked'
    if (isActive && wasLoading) {
      const definitions = sharing.isStandby || !sharing.hasStarted ? this.#options.definitions : undefined
      this.#activation = activate(this, this.#link, definitions, sharing.hasStarted)
      // At the start, `openQueues` gets the error. Later it rejects only if the queues are closed meanwhile.
      this.#activation.catch(() => {})
    }

    sharing.hasStarted ||= isActive || state === 'standby'
    if (state === 'standby' || (state === 'loading' && sharing.isStandby)) this.#stopWaiting ??= stayAlive()
    else this.#stopWaiting = void this.#stopWaiting?.()
  }

  /**
   * Converts an error to the class that 'tabmq' exports. This bundle has its own copies of the error classes, for which
   * a program's `instanceof` would fail.
   * @param {Error} error
   */
  #toPublicError(error) {
    return this.#link.restored(flattened(error))
  }

  get [Symbol.toStringTag]() {
    return 'Queues'
  }
}

/**
 * Calls each listener. If one throws, its error is reported as uncaught, and the others are still called.
 * @template T
 * @param {Set<(value: T) => void>} listeners
 * @param {T} value
 */
function emit(listeners, value) {
  for (const listener of [...listeners]) {
    try {
      listener(value)
    } catch (error) {
      queueMicrotask(() => {
        throw error
      })
    }
  }
}
