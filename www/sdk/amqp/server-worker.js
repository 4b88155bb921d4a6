// One life of a queue server, as its host sees it: starts the worker, connects it to brokers, and ends it.
import { QUEUES_VERSION, otherScript } from '../base/index.js'
import { stayAlive } from '../platform/index.js'
import { TAKING } from './load-progress.js'
import { unavailable } from './protocol.js'
import { warnOnce } from './warnings.js'

/** The time in which a worker must end its server before it is terminated, in ms. */
const END_WAIT_MS = 1000
/** The same for a clean shutdown, which commits the last acks. */
const SHUT_DOWN_WAIT_MS = 3000

/** @typedef {import('./messages.js').Ending} Ending */
/** @typedef {import('./messages.js').ToWorker} ToWorker */
/**
 * @typedef {Pick<import('./options.js').Options, 'cacheBytes' | 'timeout'> &
 *   { files: import('./server-files.js').ServerFiles }} Settings
 */

export class ServerWorker {
  #link
  #on
  /** @type {import('../cluster/workers.js').BrokerWorker | undefined} */
  #worker

  /**
   * Messages that wait for the worker's `ready`; null after that.
   * @type {[ToWorker, MessagePort[]][] | null}
   */
  #early = []

  /**
   * Ports that report the end of a broker, by connection.
   * @type {Map<number, MessagePort>}
   */
  #brokers = new Map()

  /** @type {Map<number, (response: import('./messages.js').ApiResponse) => void>} */
  #requests = new Map()
  #lastRequest = 0
  /** @type {(() => void)[]} */
  #pauses = []
  #isEnded = false
  #isLost = false
  #hasSuccessor = false
  /** The size of the wasm's memory at the end. A worker of an earlier release does not tell. */
  #memoryBytes = Infinity
  /** @type {import('../cluster/faults.js').Faults | null | undefined} */
  #faults
  /** @type {(ending: Ending) => void} */
  #resolveEnded

  /**
   * Resolves when the server has ended.
   * @type {Promise<Ending>}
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
  async #start({ files, cacheBytes }) {
    const starting = files.take()
    this.ended.then(async ({ cause }) => this.#release(await starting, files, cause)).catch(() => {})
    const [module, worker] = await Promise.all([files.module(), starting])
    if (this.#isEnded) return
    this.#worker = worker
    worker.onerror = (event) => {
      event.preventDefault()
      this.#lose({ cause: 'crashed', reason: event.message })
    }
    worker.onmessage = ({ data }) => this.#heard(data)
    const { isSeparate, hasOpenJms, rabbitmqVersion, limits, aheadMs } = this.#link
    this.#send({
      type: 'open',
      version: QUEUES_VERSION,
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
   * @param {import('../cluster/workers.js').BrokerWorker} worker
   * @param {Settings['files']} files
   * @param {Ending['cause']} cause
   */
  #release(worker, files, cause) {
    const { pool } = files
    if (!this.#worker) return pool.release(worker)
    if (this.#isLost || cause === 'crashed' || cause === 'notStarted') return worker.terminate()
    if (!this.#early) return this.#hasSuccessor ? files.keep(worker, this.#memoryBytes) : pool.release(worker)
    const endWhenReady = (/** @type {(value: void) => void} */ resolve) => {
      worker.onmessage = ({ data }) => {
        if (data.type === 'ready') this.#send({ type: 'end' })
        if (data.cause === 'stopped') resolve()
      }
    }
    pool.release(worker, () => new Promise(endWhenReady))
  }

  /** @param {import('./messages.js').FromWorker | { type: 'failed' }} message */
  #heard(message) {
    if (this.#isEnded) return
    switch (message.type) {
      case 'ready':
        for (const early of this.#early?.splice(0) ?? []) this.#send(...early)
        this.#early = null
        break
      // `workerUrl` names the script of a broker.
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
        this.#brokers.get(message.conn)?.close()
        return void this.#brokers.delete(message.conn)
      case 'warning':
        return warnOnce(this.#link, message.text)
      case 'asking':
        return void this.#admit()
      case 'ping':
        return this.post({ type: 'pong' })
      case 'paused':
        return this.#pauses.shift()?.()
      case 'ended':
        this.#memoryBytes = message.memoryBytes ?? Infinity
        return this.#finish(message)
    }
  }

  /** Lets the server take a shared journal, once the command has its ports. */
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
      this.#brokers.set(conn, report)
    } catch {
      end.close()
      closed()
    }
  }

  /**
   * @param {ToWorker} message
   * @param {MessagePort[]} [ports]
   */
  post(message, ports = []) {
    if (this.#isEnded) ports.forEach(refuse)
    else if (this.#early) this.#early.push([message, ports])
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
   * Resolves with status 503 if the server ends first.
   * @param {import('./messages.js').ApiRequest} request
   * @returns {Promise<import('./messages.js').ApiResponse>}
   */
  request({ method, path, body, login }) {
    return this.#ask((id) => ({ type: 'request', id, method, path, body, login }))
  }

  /**
   * Resolves when all that is due by then has happened, or with false if the server ends first.
   * @param {number} aheadMs
   */
  async advance(aheadMs) {
    return (await this.#ask((id) => ({ type: 'advance', id, aheadMs }))).status < 300
  }

  /**
   * @param {(id: number) => ToWorker} message
   * @returns {Promise<import('./messages.js').ApiResponse>}
   */
  async #ask(message) {
    if (this.#isEnded) return unavailable('the queue server has ended')
    const id = ++this.#lastRequest
    this.post(message(id))
    return new Promise((resolve) => this.#requests.set(id, resolve))
  }

  /**
   * Resolves when the server is between two turns.
   * @param {boolean} isPaused
   * @returns {Promise<void>}
   */
  async pause(isPaused) {
    if (this.#isEnded) return
    this.post({ type: 'pause', isPaused })
    return new Promise((resolve) => this.#pauses.push(resolve))
  }

  /**
   * Ends the server.
   * @param {Object} how
   * @param {boolean} how.cleanly it closes its connections, and commits, first
   * @param {boolean} [how.hasSuccessor] another one will start in this tab, and can use the worker
   */
  async end({ cleanly, hasSuccessor = false }) {
    this.#hasSuccessor = hasSuccessor
    if (this.#early) return this.#finish({ cause: 'stopped' })
    const done = stayAlive()
    this.post({ type: cleanly ? 'shutDown' : 'end' })
    const late = () => (cleanly ? this.end({ cleanly: false }) : this.#lose({ cause: 'stopped' }))
    const timer = setTimeout(late, cleanly ? SHUT_DOWN_WAIT_MS : END_WAIT_MS)
    await this.ended
    clearTimeout(timer)
    done()
  }

  /** @param {Ending} ending */
  #lose(ending) {
    this.#isLost = true
    if (!this.#isEnded) this.#on.lost()
    this.#finish(ending)
  }

  /** @param {Ending} ending */
  #finish({ cause, reason }) {
    if (this.#isEnded) return
    this.#isEnded = true
    for (const [, ports] of this.#early?.splice(0) ?? []) ports.forEach(refuse)
    for (const report of this.#brokers.values()) report.close()
    this.#link.disconnect()
    for (const respond of this.#requests.values()) respond(unavailable(reason ?? 'the queue server has ended'))
    for (const paused of this.#pauses) paused()
    this.#resolveEnded({ cause: cause === 'failed' && this.#early ? 'notStarted' : cause, reason })
  }
}

/**
 * Closes a client's connection that no server has taken.
 * @param {MessagePort} port
 */
export function refuse(port) {
  port.postMessage(null)
  port.close()
}
