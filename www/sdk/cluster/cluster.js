// The brokers of a cluster, in the tab that owns it: opens them from the catalog, and carries out the calls on them.
import { keepsWhatWorkersLeave } from '../tabmq.js'
import {
  KafkaJSNonRetriableError,
  STRICT_AUTHORIZER,
  TabmqOptionError,
  TabmqStartError,
  coded,
  hasAuthorizer,
} from '../base/index.js'
import { closingForMany, defaultMemoryBytes, sortConfigs, within } from '../platform/index.js'
import { thaw } from '../broker/index.js'
import { Kafka, Sends, passAllRecords } from '../kafka/index.js'
import { BrokerPolls } from './broker-polls.js'
import { brokerConfig } from './broker-config.js'
import { Catalog } from './catalog.js'
import { watchCatalog } from './catalog-watch.js'
import { HOST_PREFIX, PORT } from './connections.js'
import { Decommission } from './decommission.js'
import { DataReset } from './data-reset.js'
import { ExternalListener } from './external-listener.js'
import { checkLink } from './links.js'
import { Faults } from './faults.js'
import { Logs } from './logs.js'
import { Losses } from './losses.js'
import { isReady, startAll, statesOf, untilFenced } from './opening.js'
import { RefusedClients } from './refused-clients.js'
import {
  checkConfigNames,
  rereadFiles,
  runningSettingsOf,
  settle,
  unstoredSettingsOf,
  withNoExpiry,
} from './settings.js'
import { checkStartAcls } from './start-acls.js'
import { checkStartTopics, configureAutoCreated } from './start-topics.js'
import { warnOfStorage } from './storage-problems.js'
import { Workers } from './workers.js'

export const READY_WAIT_MS = 30000
const STOP_WAIT_MS = 30000
/** The most workers of one cluster. */
const BROKERS_MAX = 9

export class Cluster {
  #options
  #catalog
  /**
   * The settings with which the brokers start.
   * @type {import('./broker-config.js').RunningSettings}
   */
  #settings
  /**
   * The stored settings from before `storeAuthorizer`.
   * @type {import('./settings.js').Settings | null}
   */
  #unguardedSettings = null
  #workers
  #refused = new RefusedClients()
  polls = new BrokerPolls(
    () => new Map(this.reach().up.map((id) => [id, this.#workers.running(id)])),
    (brokers) => this.#refused.denials(brokers),
  )
  /**
   * Made at the first `empty`.
   * @type {import('../kafka/index.js').Admin | undefined}
   */
  #resetAdmin
  #listener
  #losses
  #feed
  /** Null unless the cluster is in IndexedDB. */ #onCatalog
  #host
  #faults = new Faults()
  /** The brokers that ran before the cluster was opened this time. @type {number[]} */ #earlierBrokers = []
  /** All that were given, also those without an effect on the brokers. @type {import('./settings.js').RequestedSettings['config']} */
  #config = {}
  /** Aborted with the reason when the brokers are ended. It ends all waits. */
  #closing = closingForMany()
  /**
   * The last change of the list of brokers. The next change waits for it.
   * @type {Promise<any>}
   */
  #changing = Promise.resolve()

  /** Stores the settings from before `open` again, for a start that is refused when the brokers already run. */
  undoSettings = async () => {}

  /**
   * @param {{ options: any, module: WebAssembly.Module, feed: import('../events/feed.js').Feed, epoch: number | null,
   *   host: string, fenced: () => void, dataDeleted: () => void, storageLost: () => void,
   *   producerHost: (host: string) => void,
   *   pool: import('../platform/worker-pool.js').WorkerPool,
   *   loadQueues: import('./external-listener.js').LoadQueues }} parts epoch: the number of this ownership, which
   *   storage checks before each write, or null for a cluster in memory; host: this tab's, as in tabs/client-hosts.js;
   *   fenced: called when storage reports that another tab owns the cluster now; dataDeleted: called when the browser
   *   has deleted the cluster's data; storageLost: see `watchCatalog`;
   *   producerHost: called with each tab or worker that has an open transaction
   */
  constructor({
    options,
    module,
    pool,
    feed,
    epoch,
    host,
    fenced,
    dataDeleted,
    storageLost,
    producerHost,
    loadQueues,
  }) {
    this.#options = options
    this.#feed = feed
    this.#catalog = new Catalog(options.name, epoch, options.folder)
    this.#onCatalog = epoch === null ? null : { dataDeleted, storageLost }
    this.#host = host
    this.name = options.name
    this.model = feed.model
    this.pulse = pulseOf(options.name, epoch)
    this.#losses = new Losses(this.#catalog, feed, this.#closing.signal, options)
    this.#workers = new Workers({
      losses: this.#losses,
      faults: this.#faults,
      pool,
      module,
      feed,
      pulse: this.pulse,
      isInMemory: epoch === null,
      closed: this.#closing.signal,
      configOf: (id) => ({
        ...brokerConfig(id, this.#catalog, this.#settings, epoch, options),
        faults: this.#faults.buffer,
        hasRun: this.#earlierBrokers.includes(id) || this.#workers.hasRun(id),
      }),
      isVoter: (id) => this.#catalog.voters.includes(id),
      fenced,
      producerHost,
      autoCreating: (names) => configureAutoCreated(() => this.#admin('tabmq-topics'), options.topics ?? [], names),
      // In a folder, the other brokers may still have their files.
      dataDeleted: options.folder ? () => options.folder.warnOfDeletion() : dataDeleted,
    })
    this.logs = new Logs(this.#workers, feed, this.#closing.signal)
    options.folder?.beforeExit(() => this.#halt())
    this.#listener = new ExternalListener(this.#workers, feed, this.#closing.signal, loadQueues, () => this.#config)
  }

  /**
   * Opens the catalog, starts the brokers, and waits until all of them may lead partitions. A few whose storage does
   * not answer start later: the browser may block a broker's storage for as long as a tab that used it is frozen.
   * A few whose storage fails stay down.
   */
  async open() {
    const { forBrokers: config, all } = sortConfigs(this.#options.config)
    this.#config = all
    checkConfigNames(Object.keys(config).filter((name) => config[name] !== null))
    const { brokers, topics = [], acls = [], clusterId } = this.#options
    checkStartAcls(acls)
    await this.#catalog.open(brokers, (count) => checkStartTopics(topics, count), clusterId)
    // A config that a newer version has stored can be removed, although this one does not know it.
    checkConfigNames(Object.keys(config).filter((name) => !Object.hasOwn(this.settings?.config ?? {}, name)))
    this.#losses.load()
    // Settings are stored once the brokers have started.
    if (this.#catalog.settings) this.#earlierBrokers = this.#catalog.brokers
    if (this.#onCatalog) void watchCatalog(this.name, this.clusterId, this.#onCatalog, this.#closing.signal)
    const { stored, fromFiles, hasKeptAll } = rereadFiles(this.#catalog, config, this.#options.namesInFiles)
    const { settings: settled, store } = settle(stored, { ...this.#options, config })
    const settings = hasKeptAll ? withNoExpiry(settled) : settled
    this.#settings = runningSettingsOf(settings, this.#options)
    this.#workers.ignoredConfigs.checkStatic(settings.config)
    this.#options.folder?.raiseVersion()
    await within(
      READY_WAIT_MS,
      startAll(this.#workers, this.#catalog),
      () =>
        new TabmqStartError(
          coded('notReady', 'The storage or a worker was not ready within {seconds} s', {
            seconds: READY_WAIT_MS / 1000,
          }),
        ),
    )
    // Not earlier: a config that the brokers refuse must not be stored.
    const leavesFiles = fromFiles && !this.#options.namesInFiles
    this.undoSettings = this.#catalog.keep.bind(this.#catalog, this.settings, this.#catalog.fromFiles)
    if (store) await this.#catalog.keep(leavesFiles ? withNoExpiry(settings) : settings, fromFiles)
    this.#options.folder?.opened()
    const reason = coded('storedDeleted', 'its data was deleted while it was running')
    this.#options.folder?.watch(
      (/** @type {number} */ id) => this.#workers.isUp(id),
      (/** @type {number} */ id) => this.#workers.end(id, 'crashed', { reason }),
      (/** @type {object} */ event) => this.#feed.emit(event),
    )
    warnOfStorage(this.#feed, this.#options, this.#closing.signal)
    this.#refused.watch(this.#feed, this.#closing.signal)
    const later = [...this.#workers.unanswered]
    await this.#until(
      READY_WAIT_MS,
      () => isReady(this.model),
      () =>
        new TabmqStartError(
          coded('notReady', 'Not ready within {seconds} s: {cause}', {
            seconds: READY_WAIT_MS / 1000,
            cause: statesOf(this.model),
          }),
        ),
    )
    for (const id of later) this.#startLater(id)
    if (this.brokers().some(({ id, state }) => state !== 'running' && !later.includes(id))) {
      const admin = this.#admin('opening')
      await untilFenced(admin, this.model, this.#closing.signal).finally(() => admin.disconnect())
    }
  }

  /** @param {string} clientId */
  #admin(clientId) {
    return new Kafka(
      {
        connect: (host, port) => this.connect(host, port),
        bootstrapServers: () => this.#catalog.brokers.map((broker) => `${HOST_PREFIX}${broker}:${PORT}`),
        closed: this.#closing.signal,
        onRebalance: () => () => {},
        brokersStay: () => false,
      },
      { clientId },
    ).admin()
  }

  /** Starts a broker as soon as its storage answers. @param {number} id */
  async #startLater(id) {
    while (this.#workers.unanswered.has(id)) await this.#workers.start(id).catch(() => {})
  }

  get clusterId() {
    return this.#catalog.clusterId
  }

  /** True if nothing was stored when it was opened. */
  get isNew() {
    return this.#catalog.isNew
  }

  /** The number of brokers when the cluster was created. */
  get created() {
    return this.#catalog.created
  }

  /** The stored settings; null if there are none. */
  get settings() {
    return this.#catalog.settings
  }

  get unstoredSettings() {
    return unstoredSettingsOf(this.#options)
  }

  /**
   * As `Feed.until`, but rejects when the cluster is closed.
   * @param {number} ms @param {() => boolean} condition @param {() => Error} late
   */
  #until(ms, condition, late) {
    return this.#feed.until(ms, condition, late, this.#closing.signal)
  }

  brokers() {
    return this.#feed.brokers()
  }

  acceptLoss() {
    return this.#losses.accept()
  }

  /** Crashes a broker: it ends at once. With `silent`, its connections stay open. @param {number} id */
  async kill(id, { silent = false } = {}) {
    this.#workers.running(id)
    this.#workers.end(id, 'crashed', {
      silent,
      reason: silent ? coded('frozen', 'killed') : coded('killed', 'killed'),
      comesBack: true,
    })
  }

  /** @param {number} id */
  async pause(id) {
    await this.#workers.pause(id)
  }

  /** @param {number} id */
  async resume(id) {
    thaw(this.#workers.running(id))
  }

  /** A controlled shutdown: the broker's leaderships move to other brokers first. @param {number} id */
  async stop(id) {
    thaw(this.#workers.running(id))
    this.#workers.running(id).postMessage({ type: 'shutDown' })
    this.#feed.emit({ type: 'workerState', broker: id, facts: { state: 'stopping' } })
    await this.#until(
      STOP_WAIT_MS,
      () => !this.#workers.isUp(id),
      () =>
        new KafkaJSNonRetriableError(
          coded('brokerNotStopped', 'Broker {id} did not stop within {seconds} s', {
            id,
            seconds: STOP_WAIT_MS / 1000,
          }),
        ),
    )
  }

  /** Starts a stopped or crashed broker. Resolves when it may lead partitions again. @param {number} id */
  async start(id) {
    if (!this.#catalog.brokers.includes(id)) throw new TabmqOptionError('id', `there is no broker ${id}`)
    if (this.#workers.isUp(id)) throw new TabmqOptionError('id', `broker ${id} is running`)
    await this.#workers.start(id)
    await this.#ready(id)
  }

  /** @param {number} id */
  async #ready(id) {
    await this.#until(
      READY_WAIT_MS,
      () => this.model.brokers.get(id)?.state === 'running',
      () =>
        new TabmqStartError(
          coded('brokerNotReady', 'Broker {id} was not ready within {seconds} s', {
            id,
            seconds: READY_WAIT_MS / 1000,
          }),
        ),
    )
    await this.#listener.settled()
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
        throw new KafkaJSNonRetriableError(
          coded('brokersMax', 'A cluster has at most {max} brokers', { max: BROKERS_MAX }),
        )
      // Stored first, so that a reload in the meantime starts the broker as well.
      const id = await this.#catalog.add()
      try {
        await this.#workers.start(id)
      } catch (error) {
        // No other broker knows of it yet.
        await this.#forget(id)
        throw error
      }
      await this.#ready(id)
      return id
    })
  }

  /** Removes a broker permanently. @param {number} id */
  decommission(id) {
    return this.#inTurn(async () => {
      const { brokers } = this.#catalog
      if (!brokers.includes(id)) throw new TabmqOptionError('id', `there is no broker ${id}`)
      const admin = this.#admin('decommission')
      try {
        await new Decommission(id, admin, this.#feed, {
          isUp: (id) => this.#workers.isUp(id),
          start: (id) => this.start(id),
          stop: (id) => this.stop(id),
          forget: (id, voters) => this.#forget(id, voters),
          until: (ms, condition, late) => this.#until(ms, condition, late),
        }).run()
      } finally {
        await admin.disconnect()
      }
    })
  }

  /**
   * Removes a broker that has left, and its data. `voters`: the voters that a new broker asks for the quorum's leader.
   * @param {number} id
   */
  async #forget(id, voters = this.#catalog.voters) {
    this.#workers.remove(id)
    await this.#catalog.remove(id, voters)
    this.#workers.forget(id)
    this.#feed.emit({ type: 'brokerRemoved', broker: id })
    await this.#catalog.deleteGone()
  }

  /** Sets the faults of one direction of a link. @param {number} from @param {number} to @param {any} faults */
  setLink(from, to, faults) {
    const { cut, delayMs, lossRatio } = checkLink(faults)
    this.#workers.links.set(from, to, { cut, delayMs, lossRatio })
    this.#feed.emit({ type: 'linkChanged', broker: from, to, cut, delayMs, lossRatio })
  }

  /** Keeps the queue server's topics from TCP clients. @param {string[]} streams the topics with ordinary names */
  hideQueueTopics(streams) {
    this.#workers.hideQueueTopics(streams)
  }

  /** See `Workers`. @param {string} tab @param {boolean} isHeld @param {boolean} [isUnbounded] */
  holdClients(tab, isHeld, isUnbounded) {
    this.#workers.holdClients(tab, isHeld, isUnbounded)
    // Each kind of reset ends here, as it does for the brokers.
    if (!isHeld) this.#refused.reset()
  }

  /** The most that each broker stores. Null unless the cluster is in memory. */
  async memoryBytes() {
    const { storage, folder, memoryBytes } = this.#options
    if (folder || storage !== 'memory') return null
    return memoryBytes ?? Math.floor(defaultMemoryBytes(this.#catalog.brokers.length))
  }

  /** @returns {import('../index.js').AclEntry[]} */
  startAcls() {
    return this.#options.acls
  }

  /** Returns to the users and the authorizer of the start. */
  async resetUsers() {
    await Promise.all([this.#listener.reset(), this.storeAuthorizer(false)])
  }

  /** @returns {import('../files/restored-acls.js').Authorization} */
  authorization() {
    if (hasAuthorizer(this.#settings.config)) return 'enforced'
    if (hasAuthorizer(this.settings?.config)) return 'stored'
    return (this.#options.guardsPorts ?? this.#listener.isOpen) ? 'exposed' : 'none'
  }

  /**
   * Brokers get an authorizer only when they start. So for restored access rules, one is stored for the next start, and
   * no port opens until then. Resolves with the state from before.
   * @param {boolean} isWanted false takes back an earlier call
   */
  async storeAuthorizer(isWanted) {
    const before = this.authorization()
    if (isWanted && before === 'none') {
      const { profile, config } = settle(this.settings, { ...this.#options, config: {} }).settings
      this.#unguardedSettings = this.settings
      this.#listener.lacksAuthorizer = true
      await this.#catalog.keep({ profile, config: { ...config, ...STRICT_AUTHORIZER } }, this.#catalog.fromFiles)
    } else if (!isWanted && this.#listener.lacksAuthorizer) {
      await this.#catalog.keep(this.#unguardedSettings, this.#catalog.fromFiles)
      this.#listener.lacksAuthorizer = false
    }
    return before
  }

  /** Removes the injected faults, and resumes the paused brokers. */
  endFaults() {
    this.#faults.clear()
    for (const id of this.reach().up) thaw(this.#workers.running(id))
  }

  /** Keeps the injected faults from the queue server, until the returned function is called. */
  spareQueueServer() {
    this.#workers.spareClients(true)
    return () => this.#workers.spareClients(false)
  }

  /**
   * See `ShrunkTopics`.
   * @param {{ name: string, partitions: number }[]} topics
   */
  noteDeletedTopics(topics) {
    this.#workers.shrunkTopics.deleted(topics)
  }

  /**
   * Deletes all records and messages, and keeps everything else.
   * @param {import('./data-reset.js').QueueServer} queues
   */
  empty(queues) {
    /** @type {import('./data-reset.js').Parts} */
    const parts = {
      logs: this.logs,
      admin: (this.#resetAdmin ??= this.#admin('tabmq-reset')),
      upBrokers: () =>
        [...this.#feed.model.brokers.values()]
          .filter(({ state }) => state !== 'crashed' && state !== 'stopped')
          .map(({ id }) => id),
      holdClients: (isHeld) => this.holdClients(this.#host, isHeld),
      emptied: (topic) => this.#feed.emit({ type: 'topicEmptied', broker: null, topic }),
      closed: this.#closing.signal,
    }
    return new DataReset(parts, queues).run()
  }

  faults() {
    return this.#faults
  }

  reach() {
    return this.#workers.reach()
  }

  /**
   * See `ClusterTab`. @param {string} host @param {number} port
   * @param {string} from the client's host: see tabs/client-hosts.js
   * @param {MessagePort | null} given the broker's end of a connection whose other end a worker has
   * @returns {MessagePort}
   */
  connect(host, port, from = this.#host, given = null) {
    return this.#workers.connect(host, port, { from, given })
  }

  /** @param {number} id @param {MessagePort} end the broker's end of a connection @param {string} host the client's */
  connectClient(id, end, host) {
    this.#workers.connectClient(id, end, host)
  }

  /** @param {string} host */
  disconnectHost(host) {
    this.#workers.disconnectHost(host)
  }

  /**
   * Aborts the open transactions of tabs and workers.
   * @param {string[]} hosts all that have ended for good
   */
  setEndedHosts(hosts) {
    this.#workers.setEndedHosts(hosts)
  }

  /** See `ClusterTab`. @param {unknown} options */
  listen(options) {
    return this.#listener.listen(options)
  }

  /** See `ClusterTab`. @param {string} url */
  attach(url) {
    return this.#listener.attach(url)
  }

  /** See `ClusterTab`. */
  detach() {
    this.#listener.detach()
  }

  /** Ends the brokers. Their data stays. */
  end() {
    if (this.#closing.signal.aborted) return
    if (this.#options.folder) this.#halt()
    this.#closing.abort(new KafkaJSNonRetriableError(coded('brokersEnded', 'The brokers were ended in this tab')))
    this.#workers.endAll()
  }

  /** Shuts the brokers of a data folder down, after they have got the sends of this moment. */
  #halt() {
    passAllRecords()
    Sends.passAllCollected()
    this.#workers.haltAll()
  }
}

/**
 * The name of the channel on which brokers answer pings (broker/ping.js). Null for a cluster in memory, which no other
 * tab can take over. Null in WebKit, too: there a busy page also holds up its workers' channels.
 * @param {string} cluster @param {number | null} epoch workers of an earlier owner may still be alive
 */
function pulseOf(cluster, epoch) {
  return epoch === null || keepsWhatWorkersLeave() ? null : `tabmq/${cluster}/pulse/${epoch}`
}
