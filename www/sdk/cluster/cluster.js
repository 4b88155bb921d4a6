// The brokers of a cluster, in the tab that owns it: one worker for each broker, and a MessageChannel for each pair of
// brokers. The page starts, connects and ends the workers. Messages between brokers never pass through the page.
import { keepsWhatWorkersLeave } from '../tabmq.js'
import {
  KafkaJSNonRetriableError,
  MESSAGES_VERSION,
  TabmqOptionError,
  TabmqStartError,
  otherScript,
  wholeOf,
} from '../base/index.js'
import { listen, startWorker, within } from '../platform/index.js'
import { freeze, thaw } from '../broker/index.js'
import { Kafka } from '../kafka/index.js'
import { attach } from './attach.js'
import { Catalog } from './catalog.js'
import { Connections, HOST_PREFIX, PORT } from './connections.js'
import { moveAway } from './decommission.js'
import { settle } from './settings.js'
import { checkQuorumWithout, leaveQuorum } from './voters.js'

export const READY_WAIT_MS = 30000
const STOP_WAIT_MS = 30000
/** The time in which a worker must open its storage, in ms. */
const START_WAIT_MS = 20000
const STORAGE_LATE = `its storage did not answer within ${START_WAIT_MS / 1000} s. A tab that does not respond may block it: close that tab, or restart the browser`
/**
 * The time in which a worker must close its storage before it is terminated, in ms. For browsers that would not close
 * it.
 */
const END_WAIT_MS = 1000
/** The decommissioning of a broker fails after this time without progress, in ms. */
const MOVE_WAIT_MS = 60000
/** The most workers of one cluster. */
const BROKERS_MAX = 9

/**
 * @typedef {import('../messages.js').To<import('../messages.js').ToBroker> & Pick<Worker, 'terminate' | 'onmessage' |
 *   'onerror'>} BrokerWorker
 */

export class Cluster {
  #options
  /** @type {WebAssembly.Module} */ #module
  #catalog
  /** The settings with which the brokers start. @type {import('./settings.js').Settings} */ #settings
  /**
   * @type {number | null} The number of this ownership, which storage checks before each write; null for a cluster in
   *   memory.
   */
  #epoch
  /** @type {Map<number, BrokerWorker>} Workers that have announced themselves. */
  #workers = new Map()
  /**
   * @type {Map<number, (reason: string) => void>} For each worker that has not announced itself yet, the function that
   *   reports its failure.
   */
  #starting = new Map()
  /** @type {Map<number, Promise<void>>} The starts of workers that are under way. */
  #starts = new Map()
  /** @type {Set<number>} Brokers whose storage did not answer when they last started. */
  #unanswered = new Set()
  #connections = new Connections()
  /** Set by `listen` and `attach`. @type {Promise<import('../net/listeners.js').Listening> | null} */ #listening = null
  /** Ends what `attach` has begun. */
  #detach = () => {}
  /** The TCP port of each broker, if the cluster listens. @type {[number, number][]} */ #ports = []
  /** @type {Map<string, { cut: boolean, delayMs: number, lossRatio: number }>} Faults by `from>to`. */
  #links = new Map()
  #feed
  /** @type {Set<number>} Brokers that were killed silently: their connections stay open. */
  #silent = new Set()
  /**
   * @type {Map<number, { worker: BrokerWorker, ended: Promise<void> }>} In a cluster in memory, the workers of ended
   *   brokers. They have the brokers' data, as disks do, and run them again.
   */
  #disks = new Map()
  /** @type {Map<number, number>} Each worker's wasm memory, in bytes. */
  #memory
  #fenced
  #dataDeleted
  #host
  /** Aborted with the reason when the brokers are ended. It ends all waits. */
  #closing = new AbortController()
  /**
   * The last change of the list of brokers. The next change waits for it.
   * @type {Promise<any>}
   */
  #changing = Promise.resolve()

  /**
   * @param {{ options: any, module: WebAssembly.Module, feed: import('../events/feed.js').Feed, epoch: number | null,
   *   host: string, fenced: () => void, dataDeleted: () => void }} parts host: this tab's, as in tabs/client-hosts.js; fenced:
   *   called when storage reports that another tab owns the cluster now; dataDeleted: called when the browser has
   *   deleted the cluster's data
   */
  constructor({ options, module, feed, epoch, host, fenced, dataDeleted }) {
    this.#options = options
    this.#module = module
    this.#feed = feed
    this.#epoch = epoch
    this.#catalog = new Catalog(options.name, epoch)
    this.#fenced = fenced
    this.#dataDeleted = dataDeleted
    this.#host = host
    this.#memory = feed.memory
    this.name = options.name
    this.model = feed.model
    this.pulse = pulseOf(options.name, epoch)
  }

  /**
   * Opens the catalog, starts the brokers, and waits until all of them may lead partitions. A few whose storage does
   * not answer start later: the browser may block a broker's storage for as long as a tab that used it is frozen.
   */
  async open() {
    await this.#catalog.open(this.#options.brokers)
    this.#catalog.watch(this.#dataDeleted, this.#closing.signal)
    const { settings, store } = settle(this.#catalog.settings, this.#options)
    this.#settings = settings
    await within(
      READY_WAIT_MS,
      this.#startAll(),
      () => new TabmqStartError(`The storage or a worker was not ready within ${READY_WAIT_MS / 1000} s`),
    )
    // Not earlier: a config that the brokers refuse must not be stored.
    if (store) await this.#catalog.keep(settings)
    const later = [...this.#unanswered]
    await this.#until(
      READY_WAIT_MS,
      () => {
        const waiting = this.brokers().filter(({ id, state }) => state !== 'running' && !later.includes(id))
        const failed = waiting.find(({ state }) => state === 'crashed')
        if (failed) throw new TabmqStartError(`Broker ${failed.id} crashed: ${failed.reason}`)
        return waiting.length === 0 && this.model.controller !== null
      },
      () =>
        new TabmqStartError(
          `Not ready within ${READY_WAIT_MS / 1000} s: ` +
            this.brokers()
              .map(({ id, state }) => `broker ${id} is ${state}`)
              .join(', '),
        ),
    )
    for (const id of later) this.#startLater(id)
  }

  /**
   * Starts all brokers. Those whose storage does not answer may be missing if the others are a majority of the quorum.
   */
  async #startAll() {
    const { brokers, voters } = this.#catalog
    await Promise.all(
      brokers.map((id) =>
        this.#startWorker(id).catch((error) => {
          const answered = voters.filter((voter) => !this.#unanswered.has(voter))
          if (!this.#unanswered.has(id) || answered.length <= voters.length / 2) throw error
        }),
      ),
    )
  }

  /** Starts a broker as soon as its storage answers. @param {number} id */
  async #startLater(id) {
    while (this.#unanswered.has(id)) await this.#startWorker(id).catch(() => {})
  }

  /** The number of brokers when the cluster was created. */
  get created() {
    return this.#catalog.created
  }

  /** The stored settings; null if there are none. */
  get settings() {
    return this.#catalog.settings
  }

  /** @param {number} id */
  #brokerConfig(id) {
    const { profile, config } = this.#settings
    const brokers = this.#catalog.brokers.length
    const replication = String(Math.min(3, brokers))
    const inSync = String(Math.min(2, brokers))
    return {
      nodeId: id,
      clusterId: this.#catalog.clusterId,
      voters: this.#catalog.voters,
      host: HOST_PREFIX + id,
      port: PORT,
      profile,
      ownerEpoch: this.#epoch,
      database: this.#catalog.database(id),
      config: {
        // As in the server.properties that comes with Kafka: without the delay, a new group gets its first records
        // three seconds earlier.
        'group.initial.rebalance.delay.ms': '0',
        // Kafka's defaults expect three brokers. With fewer, its internal topics could not be created.
        'offsets.topic.replication.factor': replication,
        'transaction.state.log.replication.factor': replication,
        'transaction.state.log.min.isr': inSync,
        'share.coordinator.state.topic.replication.factor': replication,
        'share.coordinator.state.topic.min.isr': inSync,
        ...config,
      },
    }
  }

  /**
   * Starts a broker's worker and connects it to the others. Resolves when the worker has announced itself.
   * @param {number} id
   */
  #startWorker(id) {
    const start = this.#starts.get(id) ?? this.#start(id).finally(() => this.#starts.delete(id))
    this.#starts.set(id, start)
    return start
  }

  /** As `startWorker`, if the worker is not starting already. @param {number} id */
  async #start(id) {
    const reason = this.#unanswered.delete(id) ? STORAGE_LATE : undefined
    this.#closing.signal.throwIfAborted()
    const roles = this.#catalog.voters.includes(id) ? ['broker', 'controller'] : ['broker']
    this.#emit({
      type: 'workerState',
      broker: id,
      facts: { id, state: 'starting', roles, reason },
    })
    const worker = await this.#workerFor(id).catch(({ message: reason }) => {
      this.#emit({ type: 'workerState', broker: id, facts: { state: 'crashed', reason } })
      throw new TabmqStartError(`Broker ${id} did not start: ${reason}`)
    })
    if (this.#closing.signal.aborted) {
      worker.terminate()
      throw this.#closing.signal.reason
    }
    await new Promise((resolve, reject) => {
      const failed = (/** @type {string} */ reason) => {
        clearTimeout(deadline)
        this.#starting.delete(id)
        worker.terminate()
        this.#emit({ type: 'workerState', broker: id, facts: { state: 'crashed', reason } })
        reject(new TabmqStartError(`Broker ${id} did not start: ${reason}`))
      }
      const deadline = setTimeout(() => {
        this.#unanswered.add(id)
        failed(STORAGE_LATE)
      }, START_WAIT_MS)
      this.#starting.set(id, failed)
      worker.onerror = (event) => {
        event.preventDefault()
        if (this.#workers.get(id) === worker) this.#crashed(id, event.message)
        else failed(event.message ?? 'its script could not be loaded')
      }
      worker.onmessage = ({ data: message }) => {
        /** @type {import('../messages.js').FromBroker} */ const data = message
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
            failed(data.reason)
            break
          case 'crashed':
            if (this.#workers.get(id) === worker) this.#crashed(id, data.reason)
            else failed(data.reason)
            if (data.fenced) this.#fenced()
            if (data.dataDeleted) this.#dataDeleted()
            break
          case 'stopped':
            this.#gone(id, 'stopped', { comesBack: true })
            break
          case 'metrics':
            this.#emit({ type: 'metrics', broker: id, report: data.report })
            break
          case 'events':
            this.#memory.set(id, data.memoryBytes)
            for (const event of data.events) this.#emit({ ...event, broker: id })
            break
        }
      }
      const config = this.#brokerConfig(id)
      worker.postMessage({ type: 'open', version: MESSAGES_VERSION, module: this.#module, config, pulse: this.pulse })
    })
    if (this.#ports.length > 0) worker.postMessage({ type: 'advertise', ports: this.#ports })
    for (const [other, peer] of this.#workers) {
      if (other === id) continue
      const { port1, port2 } = new MessageChannel()
      worker.postMessage({ type: 'connectPeer', broker: other }, [port1])
      peer.postMessage({ type: 'connectPeer', broker: id }, [port2])
      this.#applyLink(id, other)
      this.#applyLink(other, id)
    }
  }

  /**
   * A worker for a broker: the one that has its data in memory, or a new one.
   * @param {number} id @returns {Promise<BrokerWorker>}
   */
  async #workerFor(id) {
    const disk = this.#disks.get(id)
    if (!disk) return startWorker(this.#options.workerUrl, `tabmq broker ${id}`)
    await within(START_WAIT_MS, disk.ended, () => new Error('its worker does not answer'))
    this.#disks.delete(id)
    return disk.worker
  }

  /** @param {number} id @param {string} reason */
  #crashed(id, reason) {
    this.#gone(id, 'crashed', { reason })
  }

  /**
   * Ends a broker. The connections of its peers and clients are closed, as an operating system would do, unless
   * `silent`.
   * @param {number} id @param {'crashed' | 'stopped'} state
   * @param {{ silent?: boolean, reason?: string, comesBack?: boolean }} [how] comesBack: keeps what the broker has stored
   *   in memory
   */
  #gone(id, state, { silent = false, reason, comesBack = false } = {}) {
    const worker = this.#workers.get(id)
    if (!worker) return
    this.#workers.delete(id)
    if (comesBack && this.#epoch === null) this.#disks.set(id, { worker, ended: endBroker(worker) })
    else endWorker(worker)
    if (silent) this.#silent.add(id)
    else {
      for (const peer of this.#workers.values()) peer.postMessage({ type: 'disconnectPeer', broker: id })
      this.#connections.hangUp(id)
    }
    this.#emit({ type: 'workerState', broker: id, facts: { state, quorumRole: '', reason } })
  }

  /** @param {any} event */
  #emit(event) {
    this.#feed.emit(event)
  }

  /**
   * As `Feed.until`, but rejects when the cluster is closed.
   * @param {number} ms @param {() => boolean} condition @param {() => Error} late
   */
  #until(ms, condition, late) {
    return this.#feed.until(ms, condition, late, this.#closing.signal)
  }

  /** @param {number} id */
  #running(id) {
    const worker = this.#workers.get(id)
    if (!worker) throw new TabmqOptionError('id', `broker ${id} is not running`)
    return worker
  }

  brokers() {
    return this.#feed.brokers()
  }

  /** Crashes a broker: it ends at once. With `silent`, its connections stay open. @param {number} id */
  async kill(id, { silent = false } = {}) {
    this.#running(id)
    this.#gone(id, 'crashed', { silent, reason: 'killed', comesBack: true })
  }

  /** @param {number} id */
  async pause(id) {
    const worker = this.#running(id)
    await freeze(worker, () => this.#workers.get(id) === worker)
  }

  /** @param {number} id */
  async resume(id) {
    thaw(this.#running(id))
  }

  /** A controlled shutdown: the broker's leaderships move to other brokers first. @param {number} id */
  async stop(id) {
    thaw(this.#running(id))
    this.#running(id).postMessage({ type: 'shutDown' })
    this.#emit({ type: 'workerState', broker: id, facts: { state: 'stopping' } })
    await this.#until(
      STOP_WAIT_MS,
      () => !this.#workers.has(id),
      () => new KafkaJSNonRetriableError(`Broker ${id} did not stop within ${STOP_WAIT_MS / 1000} s`),
    )
  }

  /** Starts a stopped or crashed broker. Resolves when it may lead partitions again. @param {number} id */
  async start(id) {
    if (!this.#catalog.brokers.includes(id)) throw new TabmqOptionError('id', `there is no broker ${id}`)
    if (this.#workers.has(id)) throw new TabmqOptionError('id', `broker ${id} is running`)
    await this.#startWorker(id)
    await this.#ready(id)
  }

  /** @param {number} id */
  async #ready(id) {
    await this.#until(
      READY_WAIT_MS,
      () => this.model.brokers.get(id)?.state === 'running',
      () => new TabmqStartError(`Broker ${id} was not ready within ${READY_WAIT_MS / 1000} s`),
    )
    await (await this.#listening)?.settled()
  }

  /**
   * Runs a change of the list of brokers after all earlier changes.
   * @template T @param {() => Promise<T>} change @returns {Promise<T>}
   */
  #inTurn(change) {
    const turn = this.#changing.then(change)
    this.#changing = turn.catch(() => {})
    return turn
  }

  /**
   * Adds a broker to the running cluster. Resolves with its id when it may lead partitions. It has no partitions yet.
   */
  addBroker() {
    return this.#inTurn(async () => {
      if (this.#catalog.brokers.length >= BROKERS_MAX)
        throw new KafkaJSNonRetriableError(`A cluster has at most ${BROKERS_MAX} brokers`)
      // Stored first, so that a reload in the meantime starts the broker as well.
      const id = await this.#catalog.add()
      try {
        await this.#startWorker(id)
      } catch (error) {
        // No other broker knows of it yet.
        await this.#forget(id)
        throw error
      }
      await this.#ready(id)
      return id
    })
  }

  /**
   * Removes a broker permanently. Its replicas move to the other brokers while clients read and write them. Then it
   * stops being a voter, stops, and its data is deleted. `decommission` events report the progress. Moves that have
   * begun continue after an error.
   * @param {number} id
   */
  decommission(id) {
    return this.#inTurn(async () => {
      const { brokers } = this.#catalog
      if (!brokers.includes(id)) throw new TabmqOptionError('id', `there is no broker ${id}`)
      const servers = () => brokers.map((broker) => `${HOST_PREFIX}${broker}:${PORT}`)
      const admin = new Kafka(
        {
          connect: (host, port) => this.connect(host, port),
          bootstrapServers: servers,
          closed: this.#closing.signal,
          onRebalance: () => () => {},
          brokersStay: () => false,
        },
        { clientId: 'decommission' },
      ).admin()
      try {
        await checkQuorumWithout(admin, id, this.#runningBut(id))
        for (let left = await this.#moveAway(admin, id); ; left = await this.#moveAway(admin, id)) {
          if (left === 0 && !this.#workers.has(id)) break
          // A controller that expected the broker to return may have placed new replicas on it.
          if (left > 0 && !this.#workers.has(id)) await this.start(id)
          else if (left === 0) {
            await leaveQuorum(admin, id)
            this.#tellLeaving(id, 'stopping')
            await this.stop(id)
          }
        }
        // The broker may have been down from the beginning, and still be a voter.
        const voters = await leaveQuorum(admin, id)
        await admin.unregisterBroker(id).catch((error) => {
          // An earlier call, whose response was lost, has unregistered the broker.
          if (error.type !== 'BROKER_ID_NOT_REGISTERED') throw error
        })
        await this.#forget(id, voters)
        this.#tellLeaving(id, 'gone')
      } finally {
        await admin.disconnect()
      }
    })
  }

  /** @param {number} id @param {'moving' | 'stopping' | 'gone'} phase */
  #tellLeaving(id, phase, partitions = 0, of = 0) {
    this.#emit({ type: 'decommission', broker: id, phase, partitions, of })
  }

  /** @param {number} id */
  #runningBut(id) {
    return this.brokers()
      .filter((broker) => broker.state === 'running' && broker.id !== id)
      .map((broker) => broker.id)
  }

  /**
   * Moves all replicas off a broker, and waits until they are gone. Returns the number of replicas.
   * @param {import('../kafka/admin/admin.js').Admin} admin @param {number} id
   */
  async #moveAway(admin, id) {
    const held = await moveAway(admin, this.model, id, this.#runningBut(id))
    // The broker that responds may be behind. The model, built from all brokers' events, is at least as new.
    const told = () =>
      [...this.model.topics.values()].flat().filter((partition) => partition?.replicas.includes(id)).length
    if (held.length === 0 && told() === 0) return 0
    if (held.length === 0) {
      const was = told()
      await this.#until(
        MOVE_WAIT_MS,
        () => told() !== was,
        () =>
          new KafkaJSNonRetriableError(
            `The brokers do not agree on the replicas of broker ${id}; call it again to continue`,
          ),
      )
      return was
    }
    const onIt = () =>
      held.filter(({ topic, partition }) => this.model.topics.get(topic)?.[partition]?.replicas.includes(id)).length
    let left = -1
    let copied = -1
    while (left !== 0) {
      const progress = () => {
        const now = onIt()
        const bytes = this.brokers().reduce((sum, { storageBytes }) => sum + storageBytes, 0)
        const moved = now !== left || bytes > copied
        if (now !== left) {
          left = now
          this.#tellLeaving(id, 'moving', now, held.length)
        }
        copied = bytes
        return moved
      }
      await this.#until(
        MOVE_WAIT_MS,
        progress,
        () =>
          new KafkaJSNonRetriableError(
            `${left} of ${held.length} partitions are still on broker ${id}, and nothing moved for ${MOVE_WAIT_MS / 1000} s; call it again to continue`,
          ),
      )
    }
    return held.length
  }

  /**
   * Removes a broker that has left, and its data. `voters`: the voters that a new broker asks for the quorum's leader.
   * @param {number} id
   */
  async #forget(id, voters = this.#catalog.voters) {
    this.#unanswered.delete(id)
    this.#starting.get(id)?.('the broker was removed')
    this.#gone(id, 'stopped')
    this.#disks.get(id)?.worker.terminate()
    this.#disks.delete(id)
    await this.#catalog.remove(id, voters)
    for (const link of [...this.#links.keys()]) if (link.split('>').includes(String(id))) this.#links.delete(link)
    this.#memory.delete(id)
    this.#silent.delete(id)
    this.#emit({ type: 'brokerRemoved', broker: id })
    await this.#catalog.deleteGone()
  }

  /** Sets the faults of one direction of a link. @param {number} from @param {number} to @param {any} faults */
  setLink(from, to, faults) {
    const { cut, delayMs, lossRatio } = checkLink(faults)
    this.#links.set(`${from}>${to}`, { cut, delayMs, lossRatio })
    this.#applyLink(from, to)
    this.#emit({ type: 'linkChanged', broker: from, to, cut, delayMs, lossRatio })
  }

  /** @param {number} from @param {number} to */
  #applyLink(from, to) {
    const link = this.#links.get(`${from}>${to}`)
    if (link) this.#workers.get(from)?.postMessage({ type: 'setLink', broker: to, ...link })
  }

  /** The brokers that accept connections, and the silent ones, which don't even refuse them. */
  reach() {
    return { up: [...this.#workers.keys()], silent: [...this.#silent] }
  }

  /**
   * See `ClusterTab`. @param {string} host @param {number} port
   * @param {string} from the client's host: see tabs/client-hosts.js
   * @param {MessagePort | null} given the broker's end of a connection whose other end a worker has
   * @returns {MessagePort}
   */
  connect(host, port, from = this.#host, given = null) {
    return this.#connections.open(
      host,
      port,
      (id) => this.#workers.has(id),
      (id) => this.#silent.has(id),
      (id, end) => this.connectClient(id, end, from),
      given,
    )
  }

  /** See `ClusterTab`. @param {any} options */
  async listen(options) {
    return this.#open(listen(this.#door, options))
  }

  /** See `ClusterTab`. @param {string} url */
  async attach(url) {
    const attaching = attach(this.#door, url, (reason) => {
      this.#listening = null
      this.#emit({ type: 'detached', broker: null, reason })
    })
    const addresses = await this.#open(attaching.then(({ listening }) => listening))
    this.#detach = (await attaching).detach
    this.#emit({ type: 'attached', broker: null, addresses })
    return addresses
  }

  /** See `ClusterTab`. */
  detach() {
    this.#detach()
  }

  /** What a listener needs of this cluster. @returns {import('../net/listeners.js').Door} */
  get #door() {
    if (this.#listening)
      throw new KafkaJSNonRetriableError(
        'The cluster listens already, through `listen` or `attach`; `detach` ends the latter',
      )
    return {
      brokers: () => this.brokers(),
      isSilent: (id) => this.#silent.has(id),
      watch: (listener) => this.#feed.watch(listener),
      accept: (id, client, reached) => this.#accept(id, client, reached),
      advertise: (ports) => this.#advertise(ports),
      closed: this.#closing.signal,
    }
  }

  /**
   * Resolves with the addresses when the ports are open.
   * @param {Promise<import('../net/listeners.js').Listening>} opening
   */
  async #open(opening) {
    this.#listening = opening
    try {
      return (await opening).addresses()
    } catch (error) {
      this.#listening = null
      throw error
    }
  }

  /**
   * Connects a client outside this process, which has reached a broker through TCP.
   * @param {number} id @param {string} client its address
   * @param {string} reached the address at which it has reached the broker. The broker names all brokers by this address
   *   and their ports, as Kafka does for each of its listeners
   */
  #accept(id, client, reached) {
    return this.#connections.open(
      HOST_PREFIX + id,
      PORT,
      (id) => this.#workers.has(id),
      (id) => this.#silent.has(id),
      (id, end) => this.connectClient(id, end, client, reached),
    )
  }

  /** Tells all brokers the TCP port of each broker. @param {[number, number][]} ports */
  #advertise(ports) {
    this.#ports = ports
    for (const worker of this.#workers.values()) worker.postMessage({ type: 'advertise', ports })
  }

  /**
   * Passes the broker's end of a connection to the broker.
   * @param {number} id @param {MessagePort} end @param {string} host the client's
   * @param {string} [reached] as in `accept`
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
  }

  /** Ends the brokers. Their data stays. */
  end() {
    if (this.#closing.signal.aborted) return
    this.#closing.abort(new KafkaJSNonRetriableError('The brokers were ended in this tab'))
    for (const failed of [...this.#starting.values()]) failed('the cluster was closed')
    for (const id of [...this.#workers.keys()]) this.#gone(id, 'stopped')
    for (const { worker } of this.#disks.values()) worker.terminate()
    this.#disks.clear()
    this.#connections.hangUpAll()
  }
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
 * Ends the broker in a worker, but not the worker. Resolves when the broker's storage is closed.
 * @param {BrokerWorker} worker @returns {Promise<void>}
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

/** @param {any} faults @returns {{ cut: boolean, delayMs: number, lossRatio: number }} */
export function checkLink({ cut = false, delayMs = 0, lossRatio = 0, ...unknown } = {}) {
  const name = Object.keys(unknown)[0]
  if (name) throw new TabmqOptionError(name, 'is not an option of setLink')
  if (typeof cut !== 'boolean') throw new TabmqOptionError('cut', 'must be true or false')
  wholeOf(delayMs, 'delayMs', 0, 60000)
  if (typeof lossRatio !== 'number' || !(lossRatio >= 0 && lossRatio <= 1))
    throw new TabmqOptionError('lossRatio', 'must be a number from 0 to 1')
  return { cut, delayMs, lossRatio }
}

/**
 * The name of the channel on which brokers answer pings (broker/ping.js).
 * Null for a cluster in memory, which no other tab can take over. Null in WebKit, too: there a busy
 * page also holds up its workers' channels.
 * @param {string} cluster @param {number | null} epoch workers of an earlier owner may still be alive
 */
function pulseOf(cluster, epoch) {
  return epoch === null || keepsWhatWorkersLeave() ? null : `tabmq/${cluster}/pulse/${epoch}`
}
