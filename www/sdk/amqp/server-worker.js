// The host's side of a queue server's worker. The host is the tab or process that runs the server. This file starts the
// worker, connects it to the brokers, passes requests to it, and ends it. driver.js is the worker's side.
import { PACKAGE_VERSION, otherScript } from '../base/index.js'
import { stayAlive } from '../platform/index.js'
import { TAKING } from './load-progress.js'
import { unavailable } from './protocol.js'
import { CACHE_BYTES } from './options.js'
import { warnOnce } from './warnings.js'

/** The time in which a worker must end its server before it is terminated, in ms. */
const END_WAIT_MS = 1000
/** The time for a clean shutdown, in ms. It is longer, because the server first commits the last acks. */
const SHUT_DOWN_WAIT_MS = 3000

/** @typedef {import('./messages.js').ServerExit} ServerExit */
/** @typedef {import('./messages.js').ToWorker} ToWorker */
/**
 * What is needed to start a server.
 * @typedef {Pick<import('./options.js').Options, 'cacheBytes' | 'timeout'> &
 *   { files: import('./server-files.js').ServerFiles }} Settings
 */

/** One run of a queue server. After a crash, the `Supervisor` creates a new one. */
export class ServerWorker {
  #link
  #on
  /** @type {import('../cluster/workers.js').BrokerWorker | undefined} */
  #worker

  /**
   * The messages that are held back until the worker reports `ready`. It is null after that.
   * @type {{ message: ToWorker, ports: MessagePort[] }[] | null}
   */
  #pendingMessages = []

  /**
   * For each connection to a broker, a port that gets a message when that broker ends.
   * @type {Map<number, MessagePort>}
   */
  #brokerCloseSignals = new Map()

  /** @type {Map<number, (response: import('./messages.js').ApiResponse) => void>} */
  #requests = new Map()
  #lastRequestId = 0
  /** @type {(() => void)[]} */
  #pauseCallbacks = []
  #isEnded = false
  #isAbandoned = false
  #hasSuccessor = false
  /** The size of the wasm's memory when the server ended. A worker that failed to start does not report it. */
  #memoryBytes = Infinity
  /** @type {import('../cluster/faults.js').Faults | null | undefined} */
  #faults
  /** @type {(exit: ServerExit) => void} */
  #resolveEnded

  /**
   * Resolves when the server has ended.
   * @type {Promise<ServerExit>}
   */
  ended = new Promise((resolve) => (this.#resolveEnded = resolve))

  /**
   * @param {import('./messages.js').Link} link
   * @param {Settings} settings
   * @param {{ state: (change: import('./messages.js').StateChange) => void, trace: (events: string) => void,
   *   damage: (damage: import('../amqp.js').JournalDamage) => void,
   *   lost: () => void }} on lost: the worker has ended without closing the connections of its clients
   */
  constructor(link, settings, on) {
    this.#link = link
    this.#on = on

    this.#faults = link.faults?.()
    const unfollow = this.#faults?.follow((message) => this.post(message))
    this.ended.then(unfollow)

    this.#start(settings).catch((error) => this.#finish({ cause: 'failed', reason: error.message }))
  }

  /** @param {Settings} settings */
  async #start({ files, cacheBytes = CACHE_BYTES }) {
    const starting = files.take()
    this.ended.then(async ({ cause }) => this.#release(await starting, files, cause)).catch(() => {})
    const [module, worker] = await Promise.all([files.module(), starting])
    if (this.#isEnded) return

    this.#worker = worker
    worker.onerror = (event) => {
      event.preventDefault()
      this.#abandon({ cause: 'crashed', reason: event.message })
    }
    worker.onmessage = ({ data }) => this.#handleMessage(data)

    const { isSeparate, hasOpenJms, rabbitmqVersion, limits, aheadMs } = this.#link
    this.#send({
      type: 'open',
      version: PACKAGE_VERSION,
      module,
      journal: this.#link.journal(),
      cacheBytes,
      isSeparate,
      hasOpenJms,
      rabbitmqVersion,
      limits,
      faults: this.#faults?.buffer,
      aheadMs,
    })
  }

  /**
   * Disposes of the worker after its server has ended. A worker that may be broken is terminated, and any other is kept
   * for reuse. One that is still starting must first become ready, and then be told to end.
   * @param {import('../cluster/workers.js').BrokerWorker} worker
   * @param {Settings['files']} files
   * @param {ServerExit['cause']} cause
   */
  #release(worker, files, cause) {
    const { pool } = files
    if (!this.#worker) return pool.release(worker)
    if (this.#isAbandoned || cause === 'crashed' || cause === 'notStarted') return worker.terminate()
    if (!this.#pendingMessages) return this.#hasSuccessor ? files.keep(worker, this.#memoryBytes) : pool.release(worker)

    const endWhenReady = (/** @type {(value: void) => void} */ resolve) => {
      worker.onmessage = ({ data }) => {
        if (data.type === 'ready') this.#send({ type: 'end' })
        if (data.cause === 'stopped') resolve()
      }
    }
    pool.release(worker, () => new Promise(endWhenReady))
  }

  /** @param {import('./messages.js').FromWorker | { type: 'failed' }} message */
  #handleMessage(message) {
    if (this.#isEnded) return
    switch (message.type) {
      case 'ready':
        for (const pending of this.#pendingMessages?.splice(0) ?? []) this.#send(pending.message, pending.ports)
        this.#pendingMessages = null
        break
      // Only a broker's script sends this, so the option `workerUrl` names the wrong file.
      case 'failed':
        return this.#finish({ cause: 'failed', reason: otherScript('amqp-worker.js').text })
      case 'state':
        return this.#on.state({ state: message.state, reason: message.reason })
      case 'keptTopics':
        return this.#link.hideTopics?.(message.topics)
      case 'faultHit':
        return this.#faults?.heard(message)
      case 'damage':
        return this.#on.damage(message.damage)
      case 'trace':
        this.#on.trace(message.events)
        return this.post({ type: 'traced', length: message.events.length })
      case 'response':
        this.#requests.get(message.id)?.(message.response)
        return void this.#requests.delete(message.id)
      case 'connectBroker':
        return this.#connectBroker(message)
      case 'closeBroker':
        this.#brokerCloseSignals.get(message.conn)?.close()
        return void this.#brokerCloseSignals.delete(message.conn)
      case 'warning':
        return warnOnce(this.#link, message.text)
      case 'asking':
        return void this.#admit()
      case 'ping':
        return this.post({ type: 'pong' })
      case 'paused':
        return this.#pauseCallbacks.shift()?.()
      case 'ended':
        this.#memoryBytes = message.memoryBytes ?? Infinity
        return this.#finish(message)
    }
  }

  /** Lets the server take over a shared journal, once the `tabmq` command has opened its ports. */
  async #admit() {
    const host = this.#link.sharing?.host
    try {
      const label = (await host?.admit()) ?? ''
      this.ended.then(() => host?.release())
      this.#on.state({ state: 'loading', reason: TAKING })
      this.post({ type: 'admit', label })
    } catch (error) {
      this.post({ type: 'decline', reason: error.message })
    }
  }

  /** @param {{ conn: number, host: string, port: number, end: MessagePort }} wanted */
  #connectBroker({ conn, host, port, end }) {
    const closed = () => this.post({ type: 'brokerClosed', conn })
    try {
      const report = this.#link.connect(host, port, end)
      report.onmessage = closed
      this.#brokerCloseSignals.set(conn, report)
    } catch {
      end.close()
      closed()
    }
  }

  /**
   * Sends a message to the worker, as soon as it is ready. If the server has ended, the ports are closed instead.
   * @param {ToWorker} message
   * @param {MessagePort[]} [ports]
   */
  post(message, ports = []) {
    if (this.#isEnded) ports.forEach(refuse)
    else if (this.#pendingMessages) this.#pendingMessages.push({ message, ports })
    else this.#send(message, ports)
  }

  /**
   * @param {ToWorker} message
   * @param {MessagePort[]} [ports]
   */
  #send(message, ports = []) {
    const worker = /** @type {import('../messages.js').To<ToWorker>} */ (/** @type {unknown} */ (this.#worker))
    worker.postMessage(message, ports)
  }

  /**
   * Calls the server's HTTP API. Resolves with status 503 if the server ends first.
   * @param {import('./messages.js').ApiRequest} request
   * @returns {Promise<import('./messages.js').ApiResponse>}
   */
  request({ method, path, body, login }) {
    return this.#call((id) => ({ type: 'request', id, method, path, body, login }))
  }

  /**
   * Sets how far the server's clock is ahead. Resolves with true when everything that is due by then has happened, or
   * with false if the server ends first.
   * @param {number} aheadMs
   */
  async advance(aheadMs) {
    return (await this.#call((id) => ({ type: 'advance', id, aheadMs }))).status < 300
  }

  /**
   * @param {(id: number) => ToWorker} message
   * @returns {Promise<import('./messages.js').ApiResponse>}
   */
  async #call(message) {
    if (this.#isEnded) return unavailable('the queue server has ended')
    const id = ++this.#lastRequestId
    this.post(message(id))
    return new Promise((resolve) => this.#requests.set(id, resolve))
  }

  /**
   * Pauses or resumes the server. Resolves when it is between two turns.
   * @param {boolean} isPaused
   * @returns {Promise<void>}
   */
  async pause(isPaused) {
    if (this.#isEnded) return
    this.post({ type: 'pause', isPaused })
    return new Promise((resolve) => this.#pauseCallbacks.push(resolve))
  }

  /**
   * Ends the server.
   * @param {Object} how
   * @param {boolean} how.cleanly the server first closes its connections and commits
   * @param {boolean} [how.hasSuccessor] another server will start in this tab, and can use the worker
   */
  async end({ cleanly, hasSuccessor = false }) {
    this.#hasSuccessor = hasSuccessor
    if (this.#pendingMessages) return this.#finish({ cause: 'stopped' })

    const allowExit = stayAlive()
    this.post({ type: cleanly ? 'shutDown' : 'end' })
    const escalate = () => (cleanly ? this.end({ cleanly: false }) : this.#abandon({ cause: 'stopped' }))
    const timer = setTimeout(escalate, cleanly ? SHUT_DOWN_WAIT_MS : END_WAIT_MS)
    await this.ended
    clearTimeout(timer)
    allowExit()
  }

  /**
   * Gives up on a worker that has crashed or does not answer, and so can't close its clients' connections.
   * @param {ServerExit} exit
   */
  #abandon(exit) {
    this.#isAbandoned = true
    if (!this.#isEnded) this.#on.lost()
    this.#finish(exit)
  }

  /** @param {ServerExit} exit */
  #finish({ cause, reason }) {
    if (this.#isEnded) return
    this.#isEnded = true

    for (const { ports } of this.#pendingMessages?.splice(0) ?? []) ports.forEach(refuse)
    for (const report of this.#brokerCloseSignals.values()) report.close()
    this.#link.disconnect()
    for (const respond of this.#requests.values()) respond(unavailable(reason ?? 'the queue server has ended'))
    for (const paused of this.#pauseCallbacks) paused()

    this.#resolveEnded({ cause: cause === 'failed' && this.#pendingMessages ? 'notStarted' : cause, reason })
  }
}

/**
 * Closes a client's connection that no server has accepted.
 * @param {MessagePort} port
 */
export function refuse(port) {
  port.postMessage(null)
  port.close()
}
