// The parts that only the owner has: the brokers, the links with joined tabs, and the router of the queues.
import { PACKAGE_VERSION, otherVersion } from '../base/index.js'
import { Cluster } from '../cluster/index.js'
import { readSockets } from '../platform/index.js'
import { AbandonedTransactions } from './abandoned-transactions.js'
import { tabOf } from './client-hosts.js'
import { Guests } from './joined-tabs.js'
import { QueueRouter } from './queue-router.js'
import { StaleMembers } from './stale-members.js'

/**
 * The longest time between two polls of an idle cluster, in ms, so that a wait notices changes that time alone causes.
 */
const IDLE_POLL_MS = 100

/** @typedef {ConstructorParameters<typeof Cluster>[0]} Parts */

/** The cluster as its owner has it. joined-cluster.js has its counterpart in the other tabs. */
export class OwnedCluster {
  #tab
  /** @type {Cluster | null} */
  cluster = null
  /** @type {Guests | null} */
  guests = null
  /** True once the brokers have started. */
  isStarted = false
  /** True if their start was interrupted, and must be repeated under the same lock. */
  mustRestart = false
  /** @type {StaleMembers | null} */
  #staleMembers = null
  /** @type {AbandonedTransactions | null} */
  #transactions = null

  /**
   * @param {import('./presence.js').Hold | null} hold the owner's lock; null for a cluster in memory
   * @param {Pick<Parts, 'options' | 'feed' | 'host' | 'loadQueues'> & { undoAdvanceTime: () => void } &
   *   { presence: import('./presence.js').Presence | import('./memory-presence.js').MemoryPresence }} tab
   */
  constructor(hold, tab) {
    this.hold = hold
    this.#tab = tab
    // Pages that join a cluster in Node use the queue server of that process.
    const openQueues = () => this.#openQueues()
    const isBusy = async (/** @type {string} */ host) =>
      'isTabBusy' in tab.presence && tab.presence.isTabBusy(tabOf(host))
    this.router = new QueueRouter(tab.host, hold ? undefined : openQueues, isBusy)
  }

  async #openQueues() {
    const { module, tab } = await this.#tab.loadQueues()
    return module.openQueues(tab)
  }

  /**
   * Creates the cluster without opening it.
   * @param {string[]} hosts the hosts of workers that have ended
   * @param {Pick<Parts, 'module' | 'pool' | 'epoch' | 'fenced' | 'dataDeleted' | 'storageLost'>} parts
   */
  create(hosts, parts) {
    const { options, feed, host, presence, loadQueues } = this.#tab
    const producerHost = (/** @type {string} */ host) => this.#transactions?.watch(host)
    const cluster = new Cluster({ ...parts, options, feed, host, loadQueues, producerHost })
    this.cluster = cluster

    this.#staleMembers = new StaleMembers({ feed, cluster, living: () => presence.living(), hosts })
    // A migration ends the transactions of its source itself, so that it can name them in a warning.
    if (!options.temporary) this.#transactions = new AbandonedTransactions(cluster, presence, hosts)
    return cluster
  }

  /** @param {string} host a tab or worker that has ended */
  hostEnded(host) {
    this.#staleMembers?.add(host)
    this.#transactions?.hostEnded(host)
  }

  /** @param {string} host a tab that joins, which may be back from the back/forward cache */
  #tabJoined(host) {
    this.#staleMembers?.delete(host)
    this.#transactions?.tabJoined(host)
  }

  /**
   * Lets other tabs join, unless the cluster is exclusive. A cluster in memory is joined only through `ui`.
   * @param {Cluster} cluster
   * @param {number} epoch
   * @param {() => Promise<void>} destroy
   */
  invite(cluster, epoch, destroy) {
    const { options, feed, presence } = this.#tab
    if (options.tabs === 'exclusive' && this.hold) return

    /** @type {ConstructorParameters<typeof Guests>[0]['commands']} */
    const commands = {
      kill: (id, options) => cluster.kill(id, options),
      stop: (id) => cluster.stop(id),
      start: (id) => cluster.start(id),
      acceptLoss: () => cluster.acceptLoss(),
      addBroker: () => cluster.addBroker(),
      decommission: (id) => cluster.decommission(id),
      setLink: (from, to, faults) => cluster.setLink(from, to, faults),
      listen: (options) => cluster.listen(options),
      attach: (url) => cluster.attach(url),
      detach: () => cluster.detach(),
      destroy,
      startAcls: () => cluster.startAcls(),
      authorization: () => cluster.authorization(),
      storeAuthorizer: (isWanted) => cluster.storeAuthorizer(isWanted),
      resetUsers: () => cluster.resetUsers(),
      endFaults: () => cluster.endFaults(),
      noteDeletedTopics: (topics) => cluster.noteDeletedTopics(topics),
      empty: () => this.empty(),
      folderUsage: async () => (await options.folder?.estimate()) ?? null,
      memoryBytes: () => cluster.memoryBytes(),
      holdClients: (tab, isHeld, isUnbounded) => cluster.holdClients(tab, isHeld, isUnbounded),
      progress: (request) => this.progress(request),
      nextTurn: (turns, pauseMs) => this.nextTurn(turns, pauseMs),
      holdQueues: (tab, mode) => this.router.hold(tab, mode),
    }

    const guests = new Guests({
      presence,
      cluster,
      feed,
      commands,
      router: this.router,
      departed: (host) => this.hostEnded(host),
      returned: (host) => this.#tabJoined(host),
      epoch,
    })
    presence.say({ type: 'owner', epoch })
    this.guests = guests
  }

  /**
   * @param {import('../waits/progress.js').ProgressRequest} request
   * @returns {Promise<import('../waits/progress.js').ProgressResponse>}
   */
  async progress({ probes, readsSockets, ...target }) {
    if (readsSockets) await readSockets()

    const [brokers = [], queues] = await Promise.all([this.cluster?.polls.ask(probes), this.router.progress(target)])
    return { brokers, ...(queues && { queues }) }
  }

  /**
   * Resolves after the pause, as soon as a broker or the queue server has another count of turns. A worker times the
   * pause, because a page's timers may be faked or slowed down.
   * @param {import('../waits/progress.js').Turns | null} turns null to wait only for the pause
   * @param {number} pauseMs
   */
  async nextTurn(turns, pauseMs) {
    const timing = { pauseMs, idleMs: IDLE_POLL_MS }
    const nextTurns = this.cluster?.polls.nextTurns(turns?.brokers, timing) ?? []
    if (turns?.queues !== undefined) nextTurns.push(this.router.nextTurn({ count: turns.queues, ...timing }))
    await (nextTurns.length > 0 ? Promise.race(nextTurns) : new Promise((resolve) => setTimeout(resolve, pauseMs)))
  }

  /** Carries out `reset({ keepDefinitions: true })` for any tab. */
  async empty() {
    await this.cluster?.empty({
      isOpen: this.router.hasHost,
      open: () => this.#openQueues(),
      empty: (starts) => {
        // The server turns its clock back now. A reset that is refused before must leave both clocks alone.
        this.#tab.undoAdvanceTime()
        return this.router.empty(starts)
      },
    })
    this.#tab.undoAdvanceTime()
  }

  /**
   * Answers a tab that looks for the owner.
   * @param {{ tab: string, version?: string, meeting: string, hub: string }} message
   */
  answerSeek(message) {
    const { options, presence } = this.#tab
    if (this.guests && message.version !== PACKAGE_VERSION)
      presence.say({ type: 'refused', to: message.tab, why: otherVersion(PACKAGE_VERSION, message.version).text })
    else if (this.guests) this.guests.seek(message)
    else if (this.hold) {
      const exclusive = options.tabs === 'exclusive'
      presence.say(
        exclusive
          ? { type: 'refused', to: message.tab, why: 'it was opened there without sharing it' }
          : { type: 'starting', to: message.tab },
      )
    }
  }

  /**
   * Ends the brokers and the links with other tabs. The owner's lock is not released.
   * @param {string} reason
   */
  end(reason) {
    this.router.end()
    this.guests?.end(reason)
    this.#staleMembers?.end()
    this.#transactions?.end()
    this.cluster?.end()
  }
}
