// One worker for each broker, and a MessageChannel for each pair of brokers. The page starts, connects and ends the
// workers. Messages between brokers never pass through the page.
import { keepsWhatWorkersLeave } from '../tabmq.js'
import { MESSAGES_VERSION, TabmqOptionError, TabmqStartError, because, coded, otherScript } from '../base/index.js'
import { onPageCache, within } from '../platform/index.js'
import { freeze, haltAll } from '../broker/index.js'
import { REPLACING_CLIENTS } from '../files/index.js'
import { Connections } from './connections.js'
import { IgnoredConfigs } from './ignored-configs.js'
import { Links } from './links.js'
import { ShrunkTopics } from './shrunk-topics.js'

/** The time in which a worker must open its storage, in ms. */
const START_WAIT_MS = 20000
const STORAGE_LATE = coded(
  'storageLate',
  'its storage did not answer within {seconds} s. A tab that does not respond may block it: close that tab, or restart the browser',
  { seconds: START_WAIT_MS / 1000 },
)
/**
 * The time in which a worker must close its storage before it is terminated, in ms. For browsers that would not close
 * it.
 */
const END_WAIT_MS = 1000
const CLOSED = 'the cluster was closed'
/** The clients of `advanceTime` and `reset`. A test's faults are not meant for them. */
const TEST_KIT_CLIENTS = ['tabmq-clock', 'tabmq-reset', 'tabmq-topics']
const QUEUE_SERVER_CLIENTS = ['tabmq-queues', 'tabmq-streams']

/**
 * @typedef {import('../messages.js').To<import('../messages.js').ToBroker> & Pick<Worker, 'terminate' | 'onmessage' |
 *   'onerror'>} BrokerWorker
 * @typedef {string | import('../events.js').Coded | undefined} Reason
 */

/** @param {{ reason: string, fenced?: boolean, dataDeleted?: boolean }} crash */
const crashOf = ({ reason, fenced, dataDeleted }) =>
  fenced ? coded('ownerFenced', reason) : dataDeleted ? coded('storedDeleted', reason) : reason

export class Workers {
  /** @type {Set<number>} Brokers whose storage did not answer when they last started. */
  unanswered = new Set()
  ignoredConfigs = new IgnoredConfigs()
  links = new Links((id, message) => this.#workers.get(id)?.postMessage(message))
  /** @type {Map<number, BrokerWorker>} Workers that have announced themselves. */
  #workers = new Map()

  /**
   * @type {Map<number, (reason: Reason) => void>} For each worker that has not announced itself yet, the function that
   *   reports its failure.
   */
  #starting = new Map()

  /** @type {Map<number, Promise<void>>} The starts of workers that are under way. */
  #starts = new Map()
  /** @type {Set<number>} Brokers that were killed silently: their connections stay open. */
  #silent = new Set()

  /**
   * @type {Map<number, { worker: BrokerWorker, ended: Promise<void> }>} In a cluster in memory, the workers of ended
   *   brokers. They have the brokers' data, as disks do, and run them again.
   */
  #disks = new Map()

  /** @type {Map<number, number>} Each worker's wasm memory, in bytes. */
  #memory
  #connections = new Connections()

  /**
   * @type {Map<number | string, import('../messages.js').ToBroker>} What a broker must know before it accepts TCP
   *   clients: the users, and the addresses of each listener.
   */
  #forListeners = new Map()

  /**
   * Acceptors that wait for their broker's start.
   * @type {Map<number, MessagePort[]>}
   */
  #acceptors = new Map()

  /**
   * The tab of each reset or restore for which the clients wait.
   * @type {string[]}
   */
  #holders = []

  #pool
  #module
  #feed
  #pulse
  #isInMemory
  #closed
  #configOf
  #isVoter
  #fenced
  #dataDeleted
  #losses
  #faults
  #producerHost

  /**
   * @param {{ pool: import('../platform/worker-pool.js').WorkerPool,
   *   module: WebAssembly.Module, feed: import('../events/feed.js').Feed,
   *   pulse: string | null, isInMemory: boolean, closed: AbortSignal, configOf: (id: number) => object,
   *   isVoter: (id: number) => boolean, fenced: () => void, dataDeleted: () => void,
   *   losses: import('./losses.js').Losses, faults: import('./faults.js').Faults,
   *   producerHost: (host: string) => void }} parts as in `Cluster`
   */
  constructor({
    pool,
    module,
    feed,
    pulse,
    isInMemory,
    closed,
    configOf,
    isVoter,
    fenced,
    dataDeleted,
    losses,
    faults,
    producerHost,
  }) {
    this.shrunkTopics = new ShrunkTopics(feed, closed)
    this.spareClients(false)
    this.#producerHost = producerHost
    this.#faults = faults
    faults.follow((message) => this.#workers.forEach((worker) => worker.postMessage(message)))
    this.#losses = losses
    this.#pool = pool
    this.#module = module
    this.#feed = feed
    this.#memory = feed.memory
    this.#pulse = pulse
    this.#isInMemory = isInMemory
    this.#closed = closed
    this.#configOf = configOf
    this.#isVoter = isVoter
    this.#fenced = fenced
    this.#dataDeleted = dataDeleted
  }

  /**
   * True if the broker's worker has announced itself, and has not ended.
   * @param {number} id
   */
  isUp(id) {
    return this.#workers.has(id)
  }

  /**
   * True if the broker has reported an event since the cluster was opened.
   * @param {number} id
   */
  hasRun(id) {
    return this.#memory.has(id)
  }

  /** @param {number} id */
  isSilent(id) {
    return this.#silent.has(id)
  }

  /** The brokers that accept connections, and the silent ones, which don't even refuse them. */
  reach() {
    return { up: [...this.#workers.keys()], silent: [...this.#silent] }
  }

  /**
   * The worker of a broker. Throws unless it is up.
   * @param {number} id
   */
  running(id) {
    const worker = this.#workers.get(id)
    if (!worker) throw new TabmqOptionError('id', `broker ${id} is not running`)
    return worker
  }

  /**
   * Starts a broker's worker and connects it to the others. Resolves when the worker has announced itself.
   * @param {number} id
   */
  start(id) {
    const start = this.#starts.get(id) ?? this.#start(id).finally(() => this.#starts.delete(id))
    this.#starts.set(id, start)
    return start
  }

  /**
   * As `start`, if the worker is not starting already.
   * @param {number} id
   */
  async #start(id) {
    const reason = this.unanswered.delete(id) ? STORAGE_LATE : undefined
    this.#closed.throwIfAborted()
    const roles = this.#isVoter(id) ? ['broker', 'controller'] : ['broker']
    this.#feed.emit({
      type: 'workerState',
      broker: id,
      facts: { id, state: 'starting', roles, ...because(reason) },
    })
    const worker = await this.#workerFor(id).catch((reason) => {
      this.#feed.emit({ type: 'workerState', broker: id, facts: { state: 'crashed', ...because(reason) } })
      throw new TabmqStartError(coded('brokerNotStarted', 'Broker {id} did not start: {cause}', { id, cause: reason }))
    })
    if (this.#closed.aborted) {
      this.#pool.release(worker)
      throw this.#closed.reason
    }
    await new Promise((resolve, reject) => {
      const failed = (/** @type {Reason} */ reason) => {
        clearTimeout(deadline)
        this.#starting.delete(id)
        if (reason === CLOSED && !this.#isInMemory) this.#pool.release(worker, () => endWhenReady(worker))
        else worker.terminate()
        this.#feed.emit({ type: 'workerState', broker: id, facts: { state: 'crashed', ...because(reason) } })
        reject(
          new TabmqStartError(coded('brokerNotStarted', 'Broker {id} did not start: {cause}', { id, cause: reason })),
        )
      }
      const deadline = setTimeout(() => {
        this.unanswered.add(id)
        failed(STORAGE_LATE)
      }, START_WAIT_MS)
      this.#starting.set(id, failed)
      worker.onerror = (event) => {
        event.preventDefault()
        if (this.#workers.get(id) === worker) this.#crashed(id, event.message)
        else failed(event.message ?? coded('scriptNotLoaded', 'its script could not be loaded'))
      }
      worker.onmessage = ({ data: message }) => {
        /** @type {import('../messages.js').FromBroker} */
        const data = message
        if ((data.type === 'ready' || data.type === 'failed') && data.version !== MESSAGES_VERSION)
          return failed(otherScript('worker.js'))
        switch (data.type) {
          case 'ready':
            clearTimeout(deadline)
            if (this.#silent.delete(id)) this.#connections.hangUp(id)
            this.#starting.delete(id)
            this.#workers.set(id, worker)
            resolve(undefined)
            break
          case 'failed':
            failed(data.coded ?? data.reason)
            break
          case 'crashed':
            if (this.#workers.get(id) === worker) this.#crashed(id, crashOf(data), data.fenced)
            else if (data.fenced || data.dataDeleted) failed(crashOf(data))
            // So far the broker has only read what it had stored.
            else failed(coded('storageNotRead', "storage can't be read: {cause}", { cause: data.reason }))
            if (data.fenced) this.#fenced()
            if (data.dataDeleted) this.#dataDeleted()
            break
          case 'stopped':
            this.end(id, 'stopped', { comesBack: true })
            break
          case 'storageRecovered':
            this.#feed.emit({ type: 'storageRecovered', broker: id })
            break
          case 'faultHit':
            this.#faults.heard(data)
            break
          case 'metrics':
            this.#feed.emit({ type: 'metrics', broker: id, report: data.report })
            break
          case 'configs':
            this.ignoredConfigs.checkDynamic(data.report)
            break
          case 'producerHost':
            this.#producerHost(data.report)
            break
          case 'autoCreating':
            this.shrunkTopics.autoCreating(data.report)
            break
          case 'events':
            this.#memory.set(id, data.memoryBytes)
            for (const event of data.events)
              if (event.type === 'logRecovered' && event.coded?.code === 'recordsMissing') this.#losses.note(id, event)
              else this.#feed.emit(Object.assign(event, { broker: id }))
            break
        }
      }
      const config = this.#configOf(id)
      worker.postMessage({ type: 'open', version: MESSAGES_VERSION, module: this.#module, config, pulse: this.#pulse })
    })
    this.#faults.tell((message) => worker.postMessage(message))
    for (const message of this.#forListeners.values()) worker.postMessage(message)
    for (const port of this.#acceptors.get(id)?.splice(0) ?? []) worker.postMessage({ type: 'addAcceptor' }, [port])
    for (const [other, peer] of this.#workers) {
      if (other === id) continue
      const { port1, port2 } = new MessageChannel()
      worker.postMessage({ type: 'connectPeer', broker: other }, [port1])
      peer.postMessage({ type: 'connectPeer', broker: id }, [port2])
      this.links.apply(id, other)
      this.links.apply(other, id)
    }
  }

  /**
   * A worker for a broker: the one that has its data in memory, or a new one.
   * @param {number} id
   * @returns {Promise<BrokerWorker>}
   */
  async #workerFor(id) {
    const disk = this.#disks.get(id)
    if (!disk) {
      const worker = await this.#pool.take(`tabmq broker ${id}`)
      return this.#isInMemory ? worker : endingWithPage(worker)
    }
    await within(START_WAIT_MS, disk.ended, () => new Error('its worker does not answer'))
    this.#disks.delete(id)
    return disk.worker
  }

  /**
   * @param {number} id
   * @param {Reason} reason
   */
  #crashed(id, reason, isFenced = false) {
    this.end(id, 'crashed', { reason, isBroken: !isFenced })
  }

  /**
   * Ends a broker. The connections of its peers and clients are closed, as an operating system would do, unless
   * `silent`.
   * @param {number} id
   * @param {'crashed' | 'stopped'} state
   * @param {{ silent?: boolean, reason?: Reason, comesBack?: boolean, isBroken?: boolean }} [how] comesBack: keeps what
   *   the broker has stored in memory; isBroken: its wasm can't run another broker
   */
  end(id, state, { silent = false, reason, comesBack = false, isBroken = false } = {}) {
    const worker = this.#workers.get(id)
    if (!worker) return
    this.#workers.delete(id)
    if (comesBack && this.#isInMemory) this.#disks.set(id, { worker, ended: endBroker(worker) })
    else if (isBroken || this.#isInMemory || !this.#pool.keepsWorkers) endWorker(worker)
    else this.#pool.release(worker, () => endBroker(worker))
    if (silent) {
      this.#silent.add(id)
      // Or peers that sleep would never notice.
      for (const peer of this.#workers.values())
        peer.postMessage({ type: 'setLink', broker: id, cut: true, delayMs: 0, lossRatio: 0 })
    } else {
      for (const peer of this.#workers.values()) peer.postMessage({ type: 'disconnectPeer', broker: id })
      this.#connections.hangUp(id)
    }
    this.#feed.emit({ type: 'workerState', broker: id, facts: { state, quorumRole: '', ...because(reason) } })
  }

  /** @param {number} id */
  async pause(id) {
    const worker = this.running(id)
    await freeze(worker, () => this.#workers.get(id) === worker)
  }

  /**
   * Ends a broker that leaves the cluster, with the data that it has in memory.
   * @param {number} id
   */
  remove(id) {
    this.unanswered.delete(id)
    this.#starting.get(id)?.('the broker was removed')
    this.end(id, 'stopped')
    this.#disks.get(id)?.worker.terminate()
    this.#disks.delete(id)
  }

  /**
   * Forgets a broker that the catalog no longer has.
   * @param {number} id
   */
  forget(id) {
    this.links.forget(id)
    this.#memory.delete(id)
    this.#silent.delete(id)
  }

  /** Shuts all running brokers down cleanly. Only in Node. */
  haltAll() {
    haltAll([...this.#workers.values()])
  }

  endAll() {
    for (const failed of [...this.#starting.values()]) failed(CLOSED)
    for (const id of [...this.#workers.keys()]) this.end(id, 'stopped')
    for (const { worker } of this.#disks.values()) worker.terminate()
    this.#disks.clear()
    this.#connections.hangUpAll()
  }

  /**
   * Connects a client to the broker at an address.
   * @param {string} host
   * @param {number} port
   * @param {{ from: string, given?: MessagePort | null, reached?: string }} client from: its host; given: as in
   *   `Connections.open`; reached: as in `connectClient`
   */
  connect(host, port, { from, given, reached }) {
    return this.#connections.open(
      host,
      port,
      (id) => this.isUp(id),
      (id) => this.isSilent(id),
      (id, end) => this.connectClient(id, end, from, reached),
      given,
    )
  }

  /**
   * Tells all brokers the address of each broker on a listener.
   * @param {[number, number][]} ports
   * @param {[number, string][]} hosts
   */
  advertise(ports, hosts, listener = 0) {
    this.#tellAll(listener, { type: 'advertise', ports, hosts, listener })
  }

  /**
   * Tells all brokers who can log in with a password.
   * @param {[name: string, password: string, mechanism?: string][]} users
   */
  setUsers(users) {
    this.#tellAll('users', { type: 'setUsers', users, saltKey: crypto.getRandomValues(new Uint8Array(32)) })
  }

  /**
   * Also tells the brokers that start later.
   * @param {number | string} key
   * @param {import('../messages.js').ToBroker} message
   */
  #tellAll(key, message) {
    this.#forListeners.set(key, message)
    for (const worker of this.#workers.values()) worker.postMessage(message)
  }

  /** @param {string[]} streams */
  hideQueueTopics(streams) {
    this.#tellAll('hidden', { type: 'hideQueueTopics', streams })
  }

  /**
   * Tells all brokers which clients are hit only by the faults that name them.
   * @param {boolean} withQueueServer
   */
  spareClients(withQueueServer) {
    const clientIds = [...TEST_KIT_CLIENTS, ...(withQueueServer ? QUEUE_SERVER_CLIENTS : [])]
    this.#tellAll('spared', { type: 'spareClients', clientIds })
  }

  /** @param {string[]} hosts */
  setEndedHosts(hosts) {
    this.#tellAll('ended', { type: 'setEndedHosts', hosts })
  }

  /**
   * Begins or ends one hold of the clients.
   * @param {string} tab its host
   * @param {boolean} isHeld
   * @param {boolean} [isUnbounded] lifts `memoryBytes` during the hold
   */
  holdClients(tab, isHeld, isUnbounded) {
    if (isHeld) this.#holders.push(tab)
    else if (this.#holders.includes(tab)) this.#holders.splice(this.#holders.indexOf(tab), 1)
    const except = this.#holders.length > 0 ? REPLACING_CLIENTS : undefined
    this.#tellAll('held', { type: 'holdClients', except, isUnbounded: isHeld && isUnbounded })
  }

  /** @type {import('../net/listeners.js').Door['addAcceptor']} */
  addAcceptor(id, port) {
    const worker = this.#workers.get(id)
    if (worker) worker.postMessage({ type: 'addAcceptor' }, [port])
    else this.#acceptors.set(id, [...(this.#acceptors.get(id) ?? []), port])
  }

  /**
   * Passes the broker's end of a connection to the broker.
   * @param {number} id
   * @param {MessagePort} end
   * @param {string} host the client's
   * @param {string} [reached] for a client that came through TCP, the address at which it has reached the broker. The
   *   broker names all brokers by this address and their ports, as Kafka does for each of its listeners
   */
  connectClient(id, end, host, reached) {
    const worker = this.#workers.get(id)
    if (worker) worker.postMessage({ type: 'connectClient', host, reached }, [end])
    else if (!this.#silent.has(id)) {
      end.postMessage(null)
      end.close()
    }
  }

  /**
   * Closes the connections of a tab or a worker that has ended, as an operating system would do.
   * @param {string} host
   */
  disconnectHost(host) {
    for (const worker of this.#workers.values()) worker.postMessage({ type: 'disconnectHost', host })
    while (this.#holders.includes(host)) this.holdClients(host, false)
  }
}

/**
 * The pool may give a worker out many times.
 * @type {WeakSet<BrokerWorker>}
 */
const endWithPage = new WeakSet()

/**
 * Terminates a worker when its page enters the back/forward cache, even if the worker is closing its storage. If it
 * were frozen during a transaction, no other page could open that storage.
 * @param {BrokerWorker} worker
 */
function endingWithPage(worker) {
  if (endWithPage.has(worker)) return worker
  endWithPage.add(worker)
  const terminate = worker.terminate.bind(worker)
  const unlisten = onPageCache(() => worker.terminate())
  worker.terminate = () => {
    unlisten()
    terminate()
  }
  return worker
}

/**
 * Ends a worker at once. Some browsers keep the storage of an ended worker locked; there, the worker first closes it.
 * @param {BrokerWorker} worker
 */
function endWorker(worker) {
  if (!keepsWhatWorkersLeave()) return worker.terminate()
  const end = () => worker.terminate()
  within(END_WAIT_MS, endBroker(worker), () => new Error('The worker does not answer')).then(end, end)
}

/**
 * As `endBroker`, for one that is still starting.
 * @param {BrokerWorker} worker
 * @returns {Promise<void>}
 */
function endWhenReady(worker) {
  return new Promise((resolve) => {
    worker.onerror = (event) => event.preventDefault()
    worker.onmessage = ({ data }) => {
      if (data.type === 'ready') resolve(endBroker(worker))
    }
  })
}

/**
 * Ends the broker in a worker, but not the worker. Resolves when the broker's storage is closed.
 * @param {BrokerWorker} worker
 * @returns {Promise<void>}
 */
function endBroker(worker) {
  return new Promise((resolve) => {
    // For all others the broker has already ended, so later errors are ignored.
    worker.onerror = (event) => event.preventDefault()
    worker.onmessage = ({ data }) => {
      if (data.type === 'ended') resolve()
    }
    worker.postMessage({ type: 'end' })
  })
}
