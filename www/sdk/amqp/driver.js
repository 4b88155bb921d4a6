// Runs the queue server in its worker: collects inputs, gives all that have arrived together to one turn, and carries
// out the outputs.
import { JournalSharing, QueueServer } from '../queues.js'
import { TurnCounter, placeAt, rabbitmqSeriesOf } from '../base/index.js'
import { nextTask } from '../platform/index.js'
import { BlockLog } from './block-log.js'
import { BrokerPorts } from './broker-ports.js'
import { ClientPorts } from './client-ports.js'
import { DropLog } from './drop-log.js'
import { progressOf } from './load-progress.js'
import { Sharing } from './sharing.js'
import { Testing } from './testing.js'

/** Timers of more than 2^31 ms fire at once. */
const WAIT_MS_MAX = 60000
/** While the host has so many characters of events still to pass on, further events are dropped. */
const TRACE_AHEAD_MAX = 16 << 20
/** A producer that keeps writing into the journal must not fill the console and the memory. */
const DAMAGE_REPORTS_MAX = 1000

/** @typedef {import('./messages.js').FromWorker} FromWorker */
/**
 * An input, which waits for the next turn.
 * @typedef {(server: QueueServer, now: number) => void} Input
 */

const now = () => performance.timeOrigin + performance.now()

export class Driver {
  #server
  #memory
  #post
  #brokers
  #clients
  #testing
  /** @type {Input[]} */
  #inputs = []
  #isDue = false
  #isPaused = false
  #isEnded = false
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer
  #timerAt = Infinity
  #traceAhead = 0
  #drops = new DropLog()
  #blocks = new BlockLog()
  #damageCount = 0
  /** @type {Sharing | undefined} */
  #sharing
  #isLoaded = false
  #owesKeptTopics
  /** @type {MessagePort | undefined} */
  #acceptor

  /**
   * Takes the response, by request.
   * @type {Map<number, (response: import('./messages.js').ApiResponse) => void>}
   */
  #requests = new Map()

  #lastRequest = 0
  #turns = new TurnCounter()
  /** How many of the inputs are polls of the waits. A turn that has no others is not counted. */
  #pollCount = 0

  /**
   * Why the server stays `loading`.
   * @type {string | undefined}
   */
  #obstacle

  /**
   * @param {Extract<import('./messages.js').ToWorker, { type: 'open' }>} options
   * @param {WebAssembly.Memory} memory
   * @param {(message: FromWorker, transfer?: Transferable[]) => void} toHost
   */
  constructor(options, memory, toHost) {
    const { journal, cacheBytes, rabbitmqVersion, limits, isSeparate = false, hasOpenJms } = options
    /**
     * After this server's end, the worker may run another one.
     * @type {typeof toHost}
     */
    const post = (message, transfer) => {
      if (!this.#isEnded || message.type === 'ended') toHost(message, transfer)
    }
    this.#memory = memory
    this.#post = post
    const take = this.#take.bind(this)
    this.#clients = new ClientPorts(take)
    this.#brokers = new BrokerPorts(journal, take, post, (reason) => this.#end({ cause: 'unreachable', reason }))
    const places = journal.servers.map((server) => /** @type {[string, number]} */ (placeAt(server)))
    const hosts = places.map(([host]) => host)
    const ports = Uint16Array.from(places, ([, port]) => port)
    const seed = Number(crypto.getRandomValues(new BigUint64Array(1))[0] >> 11n)
    const { sharing } = journal
    const shared =
      sharing &&
      new JournalSharing(sharing.isStandby, sharing.sessionTimeout, sharing.definitions, sharing.refusesGuest)
    this.#sharing = sharing && new Sharing(take, post)
    this.#brokers.wasReached = sharing?.isPatient ?? false
    this.#server = new QueueServer(now(), hosts, ports, seed, cacheBytes, this.#sink(), shared)
    this.#testing = new Testing(this.#server, options, post)
    const series = rabbitmqSeriesOf(rabbitmqVersion)
    if (series || limits) this.#server.setLimits(series, limits?.max_message_size, limits?.consumer_timeout)
    if (isSeparate) this.#server.separateFromKafka()
    if (hasOpenJms) this.#server.openJms()
    this.#owesKeptTopics = isSeparate
    this.#take((server, at) => server.tick(at))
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
  heard(message, port) {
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
        return this.#take((server, at) => {
          server.trace(at, message.isOn)
          server.record(at, message.records ?? false)
        })
      case 'faults':
        return this.#testing.heard(message)
      case 'advance':
        return this.#take(() => this.#testing.heard(message))
      case 'traced':
        this.#traceAhead -= message.length
        break
      case 'brokerClosed':
        return this.#brokers.closed(message.conn)
      case 'pause':
        this.#isPaused = message.isPaused
        this.#take((server, at) => server.tick(at))
        return this.#post({ type: 'paused' })
      case 'admit':
      case 'decline':
      case 'pong':
        return this.#sharing?.heard(message)
      case 'shutDown':
        this.#isPaused = false
        return this.#take((server, at) => server.shutDown(at))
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
      if (data.type === 'accept') this.heard({ ...data, tab }, data.end)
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

    const id = (this.#lastRequest = (this.#lastRequest + 1) >>> 0)
    this.#requests.set(id, isPoll ? (response) => respond({ ...response, turns: this.#turns.count }) : respond)
    const words = login ? [login.user, login.password] : []
    this.#take((server, at) => server.request(at, id, method, path, body, words))
  }

  /** See src/hosts/queue-web/sink.rs. */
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
      hit: (/** @type {Parameters<Testing['hit']>} */ ...hit) => this.#testing.hit(...hit),
      state: (/** @type {string} */ json) => this.#changed(JSON.parse(json)),
      damage: (/** @type {string} */ json) => this.#damaged(JSON.parse(json)),
      events: (/** @type {string} */ events) => {
        this.#drops.take(events)
        if (this.#traceAhead > TRACE_AHEAD_MAX) return
        this.#traceAhead += events.length
        this.#post({ type: 'trace', events })
      },
    }
  }

  /** @param {{ state: 'loading' | 'running' | 'blocked' | 'fenced' | 'failed' | 'stopped', reason?: string }} change */
  #changed({ state, reason }) {
    if (state === 'fenced' || state === 'failed' || state === 'stopped') return this.#end({ cause: state, reason })
    if (state !== 'loading') this.#isLoaded = this.#brokers.wasReached = true
    this.#blocks.changed(state, reason)
    this.#post({ type: 'state', state, reason })
  }

  /** @param {import('../amqp.js').JournalDamage[]} found */
  #damaged(found) {
    for (const damage of found) {
      if (this.#damageCount++ >= DAMAGE_REPORTS_MAX) return
      console.warn(`tabmq: warning: ${damage.message}`)
      this.#post({ type: 'damage', damage })
    }
  }

  /**
   * @param {Input} input
   * @param {boolean} [isUrgent] the turn does not wait for other inputs
   */
  #take(input, isUrgent) {
    if (this.#isEnded) return
    this.#inputs.push(input)
    if (this.#isDue || this.#isPaused) return
    this.#isDue = true
    if (isUrgent) this.#turn()
    else nextTask(this.#turn)
  }

  #turn = () => {
    this.#isDue = false
    if (this.#isEnded || this.#isPaused) return
    const inputs = this.#inputs
    const isCounted = inputs.length > this.#pollCount
    this.#inputs = []
    this.#pollCount = 0
    try {
      const before = now()
      const date = Date.now()
      const at = now()
      this.#server.setDate(before, date, at)
      this.#testing.beforeTurn()
      for (const input of inputs) input(this.#server, at)
      this.#schedule(this.#server.turn(at) ?? Infinity)
      this.#testing.afterTurn()
      if (isCounted) this.#turns.add()
      for (let text; (text = this.#server.nextWarning());) this.#post({ type: 'warning', text })
      if (!this.#isLoaded && !this.#isEnded) this.#followStart()
      if (this.#isLoaded && this.#owesKeptTopics) {
        this.#owesKeptTopics = false
        this.#post({ type: 'keptTopics', topics: this.#server.keptTopics() })
      }
    } catch (error) {
      this.#end({ cause: 'crashed', reason: this.#reasonOf(error) })
    }
  }

  #followStart() {
    this.#sharing?.follow(this.#server)
    if (this.#sharing?.reason !== undefined) return void (this.#brokers.wasReached = true)
    const obstacle = this.#server.obstacle()
    const reason = obstacle ?? progressOf(this.#brokers.received)
    if (reason === this.#obstacle) return
    this.#obstacle = reason
    if (!reason) return
    this.#post({ type: 'state', state: 'loading', reason })
    // `openQueues` has not returned, so nobody listens yet. And tabmq's own brokers only lack each other for a while.
    if (this.#sharing && obstacle) console.warn(`tabmq: the queue server waits, because ${reason}`)
  }

  /**
   * An earlier timer stays, and its tick leads to the next one: cheaper than a new timer in each turn.
   * @param {number} at
   */
  #schedule(at) {
    if (at >= this.#timerAt) return
    const wait = Math.min(at - now(), WAIT_MS_MAX)
    if (wait <= 0) return this.#take((server, time) => server.tick(time))
    clearTimeout(this.#timer)
    this.#timerAt = at
    this.#timer = setTimeout(() => {
      this.#timerAt = Infinity
      this.#take((server, time) => server.tick(time))
    }, Math.ceil(wait))
  }

  /**
   * A panic has a message. A failed allocation has none: it executes `unreachable`.
   * @param {Error} error
   */
  #reasonOf(error) {
    if (!(error instanceof WebAssembly.RuntimeError && /unreachable/i.test(error.message))) return error.message
    return `it has run out of memory at ${Math.round(this.#memory.buffer.byteLength / 1e6)} MB`
  }

  /** @param {import('./messages.js').Ending} ending */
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
