// Runs the queue server's wasm in its worker. The driver collects inputs, passes all that have arrived to one turn of
// the server, and carries out the outputs.
//
// A published message arrives on a client's port (client-ports.js) and becomes an input. If it must be stored, the
// server writes it to its journal through a broker's port (broker-ports.js). Confirms and deliveries leave through
// `#sink`.
import { JournalSharing, QueueServer } from '../queues.js'
import { TurnCounter, placeAt, rabbitmqSeriesOf } from '../base/index.js'
import { nextTask } from '../platform/index.js'
import { BlockLog } from './block-log.js'
import { BrokerPorts } from './broker-ports.js'
import { ClientPorts } from './client-ports.js'
import { DropLog } from './drop-log.js'
import { progressOf } from './load-progress.js'
import { SharedJournalLink } from './sharing.js'
import { TestHooks } from './test-hooks.js'

/** The longest delay of a timer. It must have a limit, because timers of more than 2^31 ms fire at once. */
const WAIT_MS_MAX = 60000
/** The most characters of trace events that the host may have left to pass on. Further events are dropped. */
const TRACE_BACKLOG_MAX = 16 << 20
/**
 * The most reports of damage, so that a producer that keeps writing into the journal can't fill the console and the
 * memory.
 */
const DAMAGE_REPORTS_MAX = 1000

/** @typedef {import('./messages.js').FromWorker} FromWorker */
/**
 * A call into the server that is queued for the next turn.
 * @typedef {(server: QueueServer, now: number) => void} Input
 */

const now = () => performance.timeOrigin + performance.now()

/** The event loop of one queue server, from its start to its end. */
export class Driver {
  #server
  #memory
  #post
  #brokers
  #clients
  #testHooks
  /** @type {Input[]} */
  #inputs = []
  #isTurnScheduled = false
  #isPaused = false
  #isEnded = false
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer
  #timerAt = Infinity
  #traceBacklog = 0
  #drops = new DropLog()
  #blocks = new BlockLog()
  #damageCount = 0
  /** @type {SharedJournalLink | undefined} */
  #sharing
  #isLoaded = false
  #mustReportKeptTopics
  /** @type {MessagePort | undefined} */
  #acceptor

  /**
   * The callback for the response to each pending API request, by the request's id.
   * @type {Map<number, (response: import('./messages.js').ApiResponse) => void>}
   */
  #requests = new Map()

  #lastRequestId = 0
  #turns = new TurnCounter()
  /** How many of the inputs are polls of `waitFor` and `drained`. A turn with no other inputs is not counted. */
  #pollCount = 0

  /**
   * Why the server stays `loading`.
   * @type {string | undefined}
   */
  #loadingReason

  /**
   * @param {Extract<import('./messages.js').ToWorker, { type: 'open' }>} options
   * @param {WebAssembly.Memory} memory
   * @param {(message: FromWorker, transfer?: Transferable[]) => void} toHost
   */
  constructor(options, memory, toHost) {
    const { journal, cacheBytes, rabbitmqVersion, limits, isSeparate = false, hasOpenJms } = options

    /**
     * Drops the messages of a server that has ended, because the worker may be running another one by then.
     * @type {typeof toHost}
     */
    const post = (message, transfer) => {
      if (!this.#isEnded || message.type === 'ended') toHost(message, transfer)
    }
    this.#memory = memory
    this.#post = post

    const enqueue = this.#enqueue.bind(this)
    this.#clients = new ClientPorts(enqueue)
    this.#brokers = new BrokerPorts(journal, enqueue, post, (reason) => this.#end({ cause: 'unreachable', reason }))

    const addresses = journal.servers.map((server) => /** @type {[string, number]} */ (placeAt(server)))
    const hosts = addresses.map(([host]) => host)
    const ports = Uint16Array.from(addresses, ([, port]) => port)
    const seed = Number(crypto.getRandomValues(new BigUint64Array(1))[0] >> 11n)

    const { sharing } = journal
    const shared =
      sharing &&
      new JournalSharing(sharing.isStandby, sharing.sessionTimeout, sharing.definitions, sharing.refusesGuest)
    this.#sharing = sharing && new SharedJournalLink(enqueue, post)
    this.#brokers.wasReached = sharing?.isPatient ?? false

    this.#server = new QueueServer(now(), hosts, ports, seed, cacheBytes, this.#sink(), shared)
    this.#testHooks = new TestHooks(this.#server, options, post)
    const series = rabbitmqSeriesOf(rabbitmqVersion)
    if (series || limits) this.#server.setLimits(series, limits?.max_message_size, limits?.consumer_timeout)
    if (isSeparate) this.#server.separateFromKafka()
    if (hasOpenJms) this.#server.openJms()
    this.#mustReportKeptTopics = isSeparate

    this.#enqueue((server, at) => server.tick(at))
  }

  /** Frees the memory of a server that has ended. */
  free() {
    this.#server.free()
  }

  /**
   * Handles a message of the host.
   * @param {import('./messages.js').ToWorker} message
   * @param {MessagePort} port
   */
  handleMessage(message, port) {
    switch (message.type) {
      case 'accept':
        this.#clients.accept(port, message)
        if (this.#isEnded) this.#clients.hangUp()
        break
      case 'addAcceptor':
        return this.#acceptFrom(port, message.tab)
      case 'useAcceptor':
        return this.#brokers.useAcceptor(message, port)
      case 'hangUp':
        if (message.tab === undefined) this.#closeAcceptor()
        return this.#clients.hangUp(message.tab)
      case 'request':
        return this.#request(message, (response) => this.#post({ type: 'response', id: message.id, response }))
      case 'trace':
        return this.#enqueue((server, at) => {
          server.trace(at, message.isOn)
          server.record(at, message.records ?? false)
        })
      case 'faults':
        return this.#testHooks.handleMessage(message)
      case 'advance':
        return this.#enqueue(() => this.#testHooks.handleMessage(message))
      case 'traced':
        this.#traceBacklog -= message.length
        break
      case 'brokerClosed':
        return this.#brokers.closed(message.conn)
      case 'pause':
        this.#isPaused = message.isPaused
        this.#enqueue((server, at) => server.tick(at))
        return this.#post({ type: 'paused' })
      case 'admit':
      case 'decline':
      case 'pong':
        return this.#sharing?.handleMessage(message)
      case 'shutDown':
        this.#isPaused = false
        return this.#enqueue((server, at) => server.shutDown(at))
      case 'end':
        return this.#end({ cause: 'stopped' })
    }
  }

  /**
   * @param {MessagePort} acceptor
   * @param {string} tab
   */
  #acceptFrom(acceptor, tab) {
    this.#closeAcceptor()
    this.#acceptor = acceptor
    acceptor.onmessage = (/** @type {MessageEvent<import('./messages.js').ToAcceptor>} */ { data }) => {
      if (data.type === 'accept') this.handleMessage({ ...data, tab }, data.end)
      else this.#request(data, (response) => acceptor.postMessage({ id: data.id, response }))
    }
  }

  #closeAcceptor() {
    if (!this.#acceptor) return
    this.#acceptor.onmessage = null
    this.#acceptor.close()
  }

  /**
   * @param {import('./messages.js').ApiRequest} request
   * @param {(response: import('./messages.js').ApiResponse) => void} respond
   */
  #request({ method, path, body, login }, respond) {
    if (!login && path === 'nextTurn')
      return this.#turns.whenDue(JSON.parse(body), () => respond({ status: 204, body: '' }))

    const isPoll = !login && path === 'progress'
    if (isPoll) this.#pollCount++

    const id = (this.#lastRequestId = (this.#lastRequestId + 1) >>> 0)
    this.#requests.set(id, isPoll ? (response) => respond({ ...response, turns: this.#turns.count }) : respond)
    const credentials = login ? [login.user, login.password] : []
    this.#enqueue((server, at) => server.request(at, id, method, path, body, credentials))
  }

  /** The callbacks through which the server delivers its outputs. See src/hosts/queue-web/sink.rs. */
  #sink() {
    const brokers = this.#brokers
    const clients = this.#clients
    return {
      connectBroker: brokers.connect.bind(brokers),
      sendBroker: brokers.send.bind(brokers),
      closeBroker: brokers.close.bind(brokers),
      send: clients.send.bind(clients),
      read: clients.read.bind(clients),
      close: clients.close.bind(clients),
      /**
       * @param {number} id
       * @param {number} status
       * @param {string} body
       */
      respond: (id, status, body) => {
        this.#requests.get(id)?.({ status, body })
        this.#requests.delete(id)
      },
      hit: (/** @type {Parameters<TestHooks['hit']>} */ ...hit) => this.#testHooks.hit(...hit),
      state: (/** @type {string} */ json) => this.#onStateChange(JSON.parse(json)),
      damage: (/** @type {string} */ json) => this.#onDamage(JSON.parse(json)),
      events: (/** @type {string} */ events) => {
        this.#drops.take(events)
        if (this.#traceBacklog > TRACE_BACKLOG_MAX) return
        this.#traceBacklog += events.length
        this.#post({ type: 'trace', events })
      },
    }
  }

  /** @param {{ state: 'loading' | 'running' | 'blocked' | 'fenced' | 'failed' | 'stopped', reason?: string }} change */
  #onStateChange({ state, reason }) {
    if (state === 'fenced' || state === 'failed' || state === 'stopped') return this.#end({ cause: state, reason })
    if (state !== 'loading') this.#isLoaded = this.#brokers.wasReached = true
    this.#blocks.changed(state, reason)
    this.#post({ type: 'state', state, reason })
  }

  /** @param {import('../amqp.js').JournalDamage[]} found */
  #onDamage(found) {
    for (const damage of found) {
      if (this.#damageCount++ >= DAMAGE_REPORTS_MAX) return
      console.warn(`tabmq: warning: ${damage.message}`)
      this.#post({ type: 'damage', damage })
    }
  }

  /**
   * Queues an input, and schedules a turn unless one is scheduled or the server is paused.
   * @param {Input} input
   * @param {boolean} [isUrgent] runs the turn at once, without waiting for further inputs
   */
  #enqueue(input, isUrgent) {
    if (this.#isEnded) return
    this.#inputs.push(input)
    if (this.#isTurnScheduled || this.#isPaused) return
    this.#isTurnScheduled = true
    if (isUrgent) this.#turn()
    else nextTask(this.#turn)
  }

  #turn = () => {
    this.#isTurnScheduled = false
    if (this.#isEnded || this.#isPaused) return

    const inputs = this.#inputs
    const isCounted = inputs.length > this.#pollCount
    this.#inputs = []
    this.#pollCount = 0

    try {
      // The wall clock is read between two readings of the monotonic clock, so that the server can relate the two.
      const before = now()
      const date = Date.now()
      const at = now()
      this.#server.setDate(before, date, at)

      this.#testHooks.beforeTurn()
      for (const input of inputs) input(this.#server, at)
      this.#schedule(this.#server.turn(at) ?? Infinity)
      this.#testHooks.afterTurn()
      if (isCounted) this.#turns.add()

      for (let text; (text = this.#server.nextWarning());) this.#post({ type: 'warning', text })
      if (!this.#isLoaded && !this.#isEnded) this.#reportLoading()
      if (this.#isLoaded && this.#mustReportKeptTopics) {
        this.#mustReportKeptTopics = false
        this.#post({ type: 'keptTopics', topics: this.#server.keptTopics() })
      }
    } catch (error) {
      this.#end({ cause: 'crashed', reason: this.#crashReason(error) })
    }
  }

  /** Tells the host why the server is still loading, whenever that reason changes. */
  #reportLoading() {
    this.#sharing?.follow(this.#server)
    if (this.#sharing?.reason !== undefined) return void (this.#brokers.wasReached = true)

    const obstacle = this.#server.obstacle()
    const reason = obstacle ?? progressOf(this.#brokers.received)
    if (reason === this.#loadingReason) return
    this.#loadingReason = reason
    if (!reason) return

    this.#post({ type: 'state', state: 'loading', reason })
    // The warning goes to the console, because nobody can listen for the state before `openQueues` returns. Only a
    // shared journal gets one: tabmq's own brokers merely need a while to find each other.
    if (this.#sharing && obstacle) console.warn(`tabmq: the queue server waits, because ${reason}`)
  }

  /**
   * Makes sure that the server gets a tick by the time `at`. An earlier timer is kept, and its tick schedules the next
   * one. That is cheaper than setting a new timer in each turn.
   * @param {number} at
   */
  #schedule(at) {
    if (at >= this.#timerAt) return
    const wait = Math.min(at - now(), WAIT_MS_MAX)
    if (wait <= 0) return this.#enqueue((server, time) => server.tick(time))

    clearTimeout(this.#timer)
    this.#timerAt = at
    this.#timer = setTimeout(() => {
      this.#timerAt = Infinity
      this.#enqueue((server, time) => server.tick(time))
    }, Math.ceil(wait))
  }

  /**
   * Describes a crash. A Rust panic has a message, but a failed allocation only executes wasm's `unreachable`.
   * @param {Error} error
   */
  #crashReason(error) {
    if (!(error instanceof WebAssembly.RuntimeError && /unreachable/i.test(error.message))) return error.message
    return `it has run out of memory at ${Math.round(this.#memory.buffer.byteLength / 1e6)} MB`
  }

  /** @param {import('./messages.js').ServerExit} ending */
  #end(ending) {
    if (this.#isEnded) return
    this.#isEnded = true

    clearTimeout(this.#timer)
    this.#sharing?.stop()
    this.#drops.flush()
    this.#clients.hangUp()
    this.#brokers.closeAll()

    this.#post({ type: 'ended', ...ending, memoryBytes: this.#memory.buffer.byteLength })
  }
}
