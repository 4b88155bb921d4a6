// Decides which tab owns a cluster, and this tab's role in it. One tab owns the cluster: the brokers are that tab's
// workers. Other tabs join: their connections go to the same brokers. If the owner ends, one of the others becomes the
// owner and opens the brokers from storage. Clients see their connections close and connect again, as they do when
// brokers are restarted.
//
//   opening -> owner      the lock was free, or this tab took it over, as it does from an older version
//   opening -> joined     the owner let this tab join
//   joined  -> waiting    the owner closed, crashed, handed over, or stopped responding
//   joined  -> owner      this tab got the owner's lock, or took it over, as it does to apply its settings
//   waiting -> joined     another tab became the owner
//   waiting -> owner      this tab got the lock, or took it over
//   owner   -> waiting    this tab handed over; or it was frozen, and another tab took the lock
//   owner   -> owner      WebKit lost its network process, so this tab restarts its brokers; a joined tab joins again
//   any     -> waiting    the page entered the back/forward cache
//   any     -> closed     by a call; because the cluster was destroyed or its data deleted; or taken over from a tab
//                         that does not share; or because a newer tab has opened it, or the page needs a reload
//
// An owner that has lost the cluster without noticing (because it was frozen, or because its worker outlives the page)
// can't write: see `beginOwnership`.
import {
  KafkaJSConnectionError,
  KafkaJSNonRetriableError,
  PACKAGE_VERSION,
  TabmqClusterInUseError,
  TabmqReloadError,
  TabmqStartError,
  TabmqStorageDeletedError,
  because,
  checkPorts,
  coded,
  codedOf,
  isNewer,
  isStorageLost,
  onPortsLost,
  otherVersion,
  setTimeLimit,
  siteUpdated,
} from '../base/index.js'
import {
  WorkerPool,
  canLosePorts,
  checkPlatform,
  closedHere,
  closingForMany,
  connectHub,
  hubFor,
  isPrerendered,
  onPageCache,
  openFolder,
  openModule,
  sleep,
} from '../platform/index.js'
import { damageWarner } from '../events/index.js'
import {
  READY_WAIT_MS,
  UNCHANGED,
  checkBrokers,
  checkClusterId,
  checkConfigs,
  checkStartTopics,
  isDeleted,
  meetsSettings,
  nextEpoch,
  refused,
  unstoredSettingsOf,
  warnOfWipe,
  workerNameOf,
} from '../cluster/index.js'
import { markCached, unmarkCached } from './cached-tabs.js'
import { hostOf } from './client-hosts.js'
import { Deletion } from './deletion.js'
import { Joined } from './joined-cluster.js'
import { MemoryPresence } from './memory-presence.js'
import { OwnedCluster } from './owned-cluster.js'
import { Search, whyUnshared } from './owner-discovery.js'
import { LOCK_WAIT_MS, OwnerLock, releaseWhenTaken } from './owner-lock.js'
import { Presence, hasOwner } from './presence.js'
import { ownerReason } from './owner-reasons.js'

const TABS_APART = coded('tabsApart', "the browser keeps the two apart since the site's data was cleared: reload both")

/** The pause before an owner that failed to start tries again, unless another tab becomes the owner, in ms. */
const RETRY_MS = 3000

/** @typedef {import('./presence.js').Hold} Hold */

/** This tab's role in one cluster, and the changes between owning and joining it. */
export class Ownership {
  #options
  /** Those that this tab was opened with. In `#options`, those of later owners replace them. */
  #askedUnstored
  #feed
  #name
  #pool
  /** @type {WebAssembly.Module} */
  #module
  // A cluster in memory has none of these three.
  /** @type {Presence} */
  #presence
  /** @type {OwnerLock} */
  #lock
  /** @type {Deletion} */
  #deletion
  /** Pages that have joined a cluster in memory. */
  #visitors
  /** @type {'opening' | 'owner' | 'joined' | 'waiting' | 'closed'} */
  #role = 'opening'
  /** @type {OwnedCluster | null} */
  #ownedCluster = null
  /** @type {Joined | null} */
  #joined = null
  /** @type {Search | null} */
  #search = null
  /** True while the page is in the back/forward cache. Then it has no locks, and waits for none. */
  #isCached = false

  /**
   * Settles the promise that `createCluster` awaits.
   * @type {{ resolve: (value?: any) => void, reject: (error: any) => void } | null}
   */
  #opening = null

  /** The latest epoch that this tab knows. Each new owner gets a higher one. */
  #epoch = 0

  /**
   * Set once this tab has had the cluster. A stored cluster with another id is a later one.
   * @type {string | undefined}
   */
  #clusterId

  /** True if this tab has failed to start a cluster that had nothing stored. */
  isNew = false
  /** The reason why the last owner stopped. */
  #lastOwnerEndReason = 'closed'
  #isDeleted = false
  /**
   * The link with an owner that has begun to delete the data.
   * @type {Joined | null}
   */
  #doomed = null
  #closing = closingForMany()

  /**
   * Set while this tab starts the brokers, which writes to the catalog. It never rejects.
   * @type {Promise<void> | null}
   */
  #starting = null

  /**
   * Resolves when the closed cluster has released its locks.
   * @type {Promise<void> | undefined}
   */
  #released

  /** This tab's host, as brokers see it: see client-hosts.js. */
  #host

  /**
   * Hosts of workers that have ended. Later owners need them, too.
   * @type {string[]}
   */
  #departed = []

  /**
   * The cluster's stored settings, as its last owner had them.
   * @type {import('../cluster/settings.js').Settings | null}
   */
  settings = null

  /**
   * Set by the tab's `ClusterTab`.
   * @type {import('../amqp/messages.js').Link | undefined}
   */
  queueLink

  /**
   * Set by the tab's `ClusterTab`, like `queueLink`.
   * @type {import('../cluster/external-listener.js').LoadQueues}
   */
  loadQueues

  /** @type {import('./queue-router.js').Deliver} */
  #fromQueues = (message, port) => this.queueLink?.receive?.(message, port)

  /**
   * @param {any} options checked
   * @param {import('../events/feed.js').Feed} feed
   */
  constructor(options, feed) {
    this.#options = options
    this.#askedUnstored = unstoredSettingsOf(options)
    this.#feed = feed
    this.#name = options.name
    this.#pool = new WorkerPool(options.workerUrl)
    this.#visitors = new MemoryPresence(Boolean(options.dataDir))
    this.#host = hostOf(this.#visitors.id)
  }

  get role() {
    return this.#role
  }

  /** Aborted when the cluster is closed in this tab. */
  get closed() {
    return this.#closing.signal
  }

  get host() {
    return this.#host
  }

  /**
   * The cluster's name, if it is on IndexedDB.
   * @returns {string | undefined}
   */
  get storedAs() {
    return this.#options.storage === 'indexeddb' ? this.#name : undefined
  }

  /** @returns {string | number | undefined} */
  get rabbitmqVersion() {
    return this.#options.rabbitmqVersion
  }

  /** The settings of a cluster that has none stored. */
  get defaults() {
    return this.#options.defaults
  }

  /** True if it was closed because its data is gone. */
  get isDeleted() {
    return this.#isDeleted
  }

  get module() {
    return this.#module
  }

  /** @returns {import('../node/folder/data-folder.js').DataFolder | undefined} */
  get folder() {
    return this.#options.folder
  }

  /**
   * Becomes the owner, or joins the owner.
   * @param {() => Promise<void>} turn resolves when the storage may be opened
   */
  async open(turn) {
    await this.#open(turn)
    this.#pool.releaseAhead()
    if (this.#pool.keepsWorkers) await this.#prepareForOffline()
  }

  /** Starts the scripts that this tab needs for a later role, while their files are there. */
  async #prepareForOffline() {
    // A hub runs as long as a page that has connected to it, and then needs no file. A joined tab has connected
    // already.
    if (this.#ownedCluster?.hold && this.#options.tabs === 'shared' && !whyUnshared())
      try {
        connectHub(hubFor(this.#options.hubUrl), () => {}).close()
      } catch {
        // A policy for Trusted Types may refuse the hub, which a single tab does not need.
      }
    const reserve = () => this.#pool.reserve(this.#feed.model.brokers.size)
    this.#feed.watch(({ type }) => type === 'workerState' && reserve())
    await reserve()
    this.closed.throwIfAborted()
  }

  /**
   * Begins the slow steps of an owner that need no wasm. It takes no lock, because other tabs would have to wait for
   * this tab's download.
   */
  async #startAhead() {
    const isStored = this.storedAs !== undefined
    if (isStored && (await hasOwner(this.#name))) return
    if (this.#module || this.closed.aborted) return

    // The browser opens a site's storage at the first request.
    if (isStored) warnOfWipe(this.#name)
    for (let id = 1; id <= (this.#options.brokers ?? 1); id++) this.#pool.startAhead(workerNameOf(id))
  }

  /** @param {() => Promise<void>} turn */
  async #open(turn) {
    const { storage, tabs, takeOver, wasmUrl, dataDir, wait, temporary } = this.#options
    const checked = checkPlatform(storage)
    // The steps that follow report each failure of the early ones.
    const startAhead = () => checked.then(() => this.#startAhead()).catch(() => {})
    // All users of the wasm wait for `startAhead`, which would take until a prerendered page is shown.
    const module = openModule(wasmUrl, isPrerendered() ? undefined : startAhead)
    module.catch(() => {})
    await checked
    this.#module = await module
    await turn()
    this.closed.throwIfAborted()

    if (dataDir) this.#options.folder = await (temporary?.openFolder ?? openFolder)?.(dataDir, this.closed, wait)
    if (temporary || dataDir || storage !== 'memory') this.#feed.watch(temporary?.onEvent ?? damageWarner())
    if (canLosePorts) this.#watchNetworkProcess()
    if (storage === 'memory') return this.#becomeOwner(null)

    this.#presence = new Presence(this.#name, (message) => this.#handleMessage(message))
    this.#lock = new OwnerLock(this.#name, this.#presence)
    this.#deletion = new Deletion(this.#name, this.#presence, this.#lock, {
      closed: this.closed,
      state: () => ({
        owning: this.#ownedCluster,
        joined: this.#joined,
        starting: this.#starting,
        released: this.#released,
        reason: this.#lastOwnerEndReason,
        clusterId: this.#clusterId,
      }),
      close: (reason) => this.#close(reason),
    })

    this.#host = hostOf(this.#presence.id)
    await this.#presence.enter()
    // After a rollback, the page that was reloaded may keep its locks for a moment.
    if (await this.#presence.newerVersion()) {
      await sleep(LOCK_WAIT_MS, this.closed)
      await this.#closeIfOutdated()
    }
    this.closed.throwIfAborted()
    const unlisten = onPageCache(
      () => this.#suspend(),
      () => this.#resume(),
    )
    this.closed.addEventListener('abort', unlisten)

    const free = await this.#presence.claimIfFree()
    if (!free) {
      checkConfigs(this.#options.config)
      checkStartTopics(this.#options.topics)
    }
    const hold = free ?? (await (takeOver ? this.#takeLock() : this.#takeLockFromOlder()))
    if (hold && (await this.#becomeOwner(hold))) return
    this.closed.throwIfAborted()

    const unsharedReason = tabs === 'exclusive' ? undefined : whyUnshared()
    if (unsharedReason !== null) return this.#becomeOwnerOrFail(unsharedReason)

    let cancelLimit = () => {}
    await new Promise((resolve, reject) => {
      this.#opening = { resolve, reject }
      cancelLimit = setTimeLimit(
        () =>
          reject(
            new TabmqStartError(
              coded('notReady', 'Neither joined nor ready within {seconds} s', { seconds: READY_WAIT_MS / 1000 }),
            ),
          ),
        READY_WAIT_MS,
      )
      this.#waitForOwnership()
    }).finally(() => {
      cancelLimit()
      this.#opening = null
    })
  }

  /**
   * Becomes the owner, or fails. A tab that was just closed may keep the lock for a moment.
   * @param {string} [why]
   */
  async #becomeOwnerOrFail(why) {
    const hold = await this.#lock.claimSoon(why, this.#options.wait ? this.closed : undefined).catch((error) => {
      throw this.closed.reason ?? error
    })
    if (!(await this.#becomeOwner(hold))) throw this.closed.reason ?? new TabmqClusterInUseError(this.#name)
  }

  /**
   * Opens the brokers in this tab. Returns false if another tab took the cluster meanwhile. Throws if the brokers do
   * not start.
   * @param {import('./presence.js').Hold | null} hold
   * @returns {Promise<boolean>}
   */
  async #becomeOwner(hold) {
    if (this.#role === 'closed') {
      hold?.release()
      return false
    }
    // A pending `takeOver` need not wait for the former owner any longer.
    this.#lock?.stopAsking()
    const started = this.#startBrokers(hold)
    const starting = Promise.allSettled([this.#starting, started]).then(() => {
      if (this.#starting === starting) this.#starting = null
    })
    this.#starting = starting
    return started
  }

  /** @param {Hold | null} hold */
  async #startBrokers(hold) {
    const isFirstOpen = this.#role === 'opening'
    const owning = new OwnedCluster(hold, {
      options: this.#options,
      feed: this.#feed,
      host: this.#host,
      presence: hold ? this.#presence : this.#visitors,
      loadQueues: () => this.loadQueues(),
      undoAdvanceTime: () => this.queueLink && (this.queueLink.aheadMs = 0),
    })
    this.#ownedCluster = owning
    this.#search?.stop()
    this.#joined?.end('gone')

    const isOurs = () => this.#ownedCluster === owning
    const interrupted = () => owning.mustRestart && this.#becomeOwner(hold)
    hold?.stolen.then(() => this.#loseOwnership(owning, 'taken over'))
    try {
      if (hold) await this.#closeIfOutdated()
      if (hold && this.#clusterId) await this.#closeIfDeleted()
      if (!isOurs()) return interrupted()
      // Older tabs close when they hear this, also those that wait without sharing.
      if (hold) this.#presence.say({ type: 'starting' })
      const epoch = hold && (await nextEpoch(this.#name))
      // A tab that was frozen since it got the lock may have lost it. Its epoch would be the latest all the same.
      if (hold && !(await this.#presence.owners())?.includes(this.#presence.id))
        this.#loseOwnership(owning, 'taken over')
      if (!isOurs()) return interrupted()

      this.#feed.forget()
      this.#role = 'owner'
      const cluster = owning.create(this.#departed, {
        module: this.#module,
        pool: this.#pool,
        epoch,
        fenced: () => this.#loseOwnership(owning, 'fenced'),
        dataDeleted: () => isOurs() && this.#onDataDeleted(),
        storageLost: () => isOurs() && this.#restartBrokers(owning),
      })
      if (epoch !== null) this.#epoch = epoch
      owning.invite(cluster, epoch ?? 0, () => (hold ? this.#deletion.runIfOwner() : this.destroy()))
      if (!isFirstOpen)
        this.#feed.emit({ type: 'ownerChanged', broker: null, here: true, ...ownerReason(this.#lastOwnerEndReason) })

      await cluster.open()
      if (owning.mustRestart) return interrupted()
      owning.isStarted = true
      this.#adoptSettings(cluster)
      owning.guests?.ready()
      return true
    } catch (error) {
      // A tab that has handed over while it was starting can still take the latest epoch.
      if (codedOf(error).code === 'ownerFenced') this.#loseOwnership(owning, 'fenced')
      // A start that has failed because of the loss may come before its report.
      if (checkPorts()) await undefined
      if (!isOurs()) return interrupted()
      this.isNew = owning.cluster?.isNew ?? false
      this.#resign('failed')
      hold?.release()
      throw isStorageLost(error) ? new TabmqReloadError({ cause: error }) : error
    }
  }

  /**
   * What this tab has asked for has happened. If it inherits the cluster, it must not undo what later tabs ask for.
   * @param {{ settings: import('../cluster/settings.js').Settings | null, clusterId?: string }} cluster
   */
  #adoptSettings({ settings, clusterId }) {
    this.#clusterId ??= clusterId
    this.settings = settings
    if (settings) Object.assign(this.#options, UNCHANGED)
  }

  /**
   * Lets a page join that is not in this browser. Only for clusters in memory.
   * @param {string} page its id
   * @param {MessagePort} port
   * @param {Promise<void>} gone resolves when the page is gone
   */
  admit(page, port, gone) {
    this.#visitors.enter(page, gone)
    this.#ownedCluster?.guests?.admit(page, port)
  }

  /**
   * Stops the brokers and the links with joined tabs. Keeps the lock.
   * @param {string} reason
   */
  #resign(reason) {
    const owning = this.#ownedCluster
    if (!owning) return
    this.#ownedCluster = null
    owning.end(reason)
    this.#lastOwnerEndReason = reason
    if (this.#role === 'owner') this.#role = this.#opening ? 'opening' : 'waiting'
  }

  /**
   * Stops being the owner, because another tab has taken over.
   * @param {OwnedCluster} owning
   * @param {string} reason
   */
  #loseOwnership(owning, reason) {
    if (this.#ownedCluster !== owning) return
    this.#resign(reason)
    owning.hold?.release()
    this.#makeWay()
  }

  /**
   * Closes the cluster, because the browser has deleted its data. `hasOwnerReported`: the owner has sent the event
   * already.
   */
  #onDataDeleted(hasOwnerReported = false) {
    const error = new TabmqStorageDeletedError(this.#name)
    if (!hasOwnerReported) this.#feed.emit({ type: 'storageDeleted', broker: null, ...because(error) })
    this.#close('storage deleted', error)
  }

  /**
   * Only the owner watches the data, because the connection of a frozen tab would block its deletion. The others check
   * when the owner changes. Resolves with true if the data is gone.
   */
  async #closeIfDeleted() {
    if (!this.#clusterId || !(await isDeleted(this.#name, this.#clusterId))) return false
    if (this.#role !== 'closed' && !this.#deletion.hasBegun) this.#onDataDeleted()
    return true
  }

  /** Closes the cluster if a newer tab has it open. This tab may have missed that tab's messages. */
  async #closeIfOutdated() {
    const newer = await this.#presence.newerVersion()
    if (newer) this.#closeForUpdate(newer)
  }

  /**
   * Leaves the cluster to a newer tab, unless this tab is deleting it.
   * @param {string} newer its version
   */
  #closeForUpdate(newer) {
    if (!this.#deletion.hasBegun)
      this.#closeForOther(new TabmqClusterInUseError(this.#name, siteUpdated(this.#name, newer)))
  }

  /** @param {Error} error why this tab can't share the cluster with the tab that has it */
  #closeForOther(error) {
    if (this.closed.aborted) return
    this.#feed.emit({ type: 'ownerChanged', broker: null, here: false, ...because(error) })
    this.#close('taken over', error)
  }

  /**
   * Makes way for a later owner. When a site's data is cleared, Chromium leaves its open pages their old locks, which
   * new pages don't see. Two such pages would take the cluster from each other for ever.
   * @param {OwnedCluster} owning
   * @param {{ tab: string, epoch: number }} later
   */
  async #onLaterOwner(owning, { tab, epoch }) {
    const mayBeApart = this.#role === 'owner' && epoch > this.#epoch
    const owners = mayBeApart ? await this.#presence.owners() : null
    if (!owners?.includes(this.#presence.id) || owners.includes(tab)) return this.#loseOwnership(owning, 'taken over')
    if ((await this.#closeIfDeleted()) || this.closed.aborted) return
    this.#closeForOther(new TabmqClusterInUseError(this.#name, TABS_APART))
  }

  /**
   * Stops the brokers for a tab that will take the lock.
   * @param {string} to
   */
  #handOver(to) {
    if (!this.#ownedCluster?.hold || this.#deletion.hasBegun) return
    const { hold } = this.#ownedCluster
    this.#resign('handed over')
    this.#presence.say({ type: 'handedOver', to })
    this.#makeWay()
    releaseWhenTaken(hold)
  }

  #makeWay() {
    this.#feed.emit({ type: 'ownerGone', broker: null, ...ownerReason(this.#lastOwnerEndReason) })
    if (!this.#isCached) void this.#waitOrClose()
  }

  async #waitOrClose() {
    if (this.#options.tabs === 'shared' && globalThis.SharedWorker) return this.#waitForOwnership()
    await this.#closeIfOutdated()
    if (this.closed.aborted) return
    this.#feed.emit({ type: 'ownerChanged', broker: null, here: false, ...ownerReason(this.#lastOwnerEndReason) })
    this.#close()
  }

  /** Leaves the cluster to other tabs, because the page enters the back/forward cache. */
  #suspend() {
    this.#isCached = true
    markCached(this.#presence.id)
    this.#search?.stop()
    this.#lock?.leaveQueue()
    this.#joined?.end('gone')
    if (this.#ownedCluster) this.#loseOwnership(this.#ownedCluster, 'gone')
    this.#presence.exit()
  }

  /** Becomes the owner again, or joins the tab that has become the owner meanwhile. */
  async #resume() {
    this.#isCached = false
    await this.#presence.enter()
    if (!this.#isCached) unmarkCached(this.#presence.id)
    // The page that was left for this one may still have the lock.
    const isShared = this.#options.tabs === 'shared' && globalThis.SharedWorker
    const signal = AbortSignal.timeout(LOCK_WAIT_MS)
    const hold = isShared
      ? null
      : await this.#presence
          .claim({ signal })
          .catch(() => this.#takeLockFromOlder())
          .catch(() => null)
    if (this.#isCached || this.#ownedCluster || this.closed.aborted) return hold?.release()
    if (hold) return this.#inherit(hold)
    if (!isShared) this.#lastOwnerEndReason = 'taken over'
    await this.#waitOrClose()
  }

  /** Handles the end of WebKit's network process. The checks need no timer, because idle brokers report metrics too. */
  #watchNetworkProcess() {
    onPortsLost(() => this.#onPortsLost(), this.closed)
    this.#feed.watch(({ type, reason }) => {
      if (type === 'metrics') checkPorts()
      // In some versions of WebKit, only the workers that were running lose IndexedDB.
      const owning = this.#ownedCluster
      if (type === 'storageFailed' && isStorageLost(reason) && owning?.isStarted)
        queueMicrotask(() => this.#restartBrokers(owning))
    }, true)
  }

  #onPortsLost() {
    if (this.#options.storage === 'memory') this.#closeForReload(new TabmqReloadError())
    else if (this.#ownedCluster) this.#restartBrokers(this.#ownedCluster)
    else if (this.#joined) this.#joined.end('disconnected')
    else if (this.#search?.isRunning) this.#waitForOwnership()
  }

  /**
   * Starts the brokers from storage, in new workers and with new ports. The lock stays here.
   * @param {OwnedCluster} owning
   */
  #restartBrokers(owning) {
    if (this.#ownedCluster !== owning || !owning.hold || this.#deletion.hasBegun) return
    this.#resign('disconnected')
    this.#feed.emit({ type: 'ownerGone', broker: null, ...ownerReason('disconnected') })
    // A start that is under way ends first, because its late write would fence the next one.
    if (owning.isStarted) void this.#inherit(owning.hold)
    else owning.mustRestart = true
  }

  /** @param {TabmqReloadError} error */
  #closeForReload(error) {
    if (this.closed.aborted) return
    console.error(`tabmq: cluster '${this.#name}' is closed: ${error.message}`)
    this.#feed.emit({ type: 'ownerFailed', broker: null, ...because(error) })
    this.#close('failed', error)
  }

  /** Waits until this tab gets the lock, or finds an owner to join. */
  #waitForOwnership() {
    if (this.#role === 'closed' || this.#lock.isTaking || this.#ownedCluster || this.#isCached) return
    void this.#closeIfDeleted()
    this.#search?.stop()
    this.#lock.queue((hold) => this.#inherit(hold))
    this.#search = new Search(this.#presence, this.#options.hubUrl, {
      found: (port) => this.#join(port),
      refused: (why) => this.#failToJoin(why),
      apart: () => {
        if (this.#opening)
          this.#failToJoin(
            'its browser does not start the SharedWorker in which the two would meet (see docs/browser/tabs.md)',
          )
      },
      silent: () => this.#replaceSilentOwner(null),
      asking: () => void this.#compareVersions(),
    })
  }

  /** Tabs up to 0.9.0 don't know that they are outdated, and may get the lock whenever the owner changes. */
  async #compareVersions() {
    await this.#closeIfOutdated()
    if ((await this.#presence.olderOwners()).length === 0) return
    const hold = await this.#takeLock({ onlyFromOlder: true }).catch(() => null)
    if (hold) await this.#inherit(hold)
    else if (!this.#joined && !this.#search?.isRunning) this.#waitForOwnership()
  }

  /**
   * Becomes the owner with a lock that this tab has waited for.
   * @param {Hold} hold
   */
  async #inherit(hold) {
    try {
      if (await this.#becomeOwner(hold)) this.#opening?.resolve()
    } catch (error) {
      if (this.#opening) return this.#opening.reject(error)
      if (error instanceof TabmqReloadError) return this.#closeForReload(error)
      // A newer tab has come and gone, and has upgraded the data.
      if (codedOf(error).code === 'newer') return this.#closeForOther(error)
      this.#feed.emit({ type: 'ownerFailed', broker: null, ...because(error) })
      setTimeout(() => {
        if (!this.#ownedCluster) this.#waitForOwnership()
      }, RETRY_MS)
    }
  }

  /**
   * Joins the owner at the other end of this port.
   * @param {MessagePort} port
   */
  #join(port) {
    /** @type {import('../cluster/settings.js').UnstoredSettings} */
    let unstored = {}
    const { brokers } = this.#options
    const joined = (this.#joined = new Joined({
      port,
      feed: this.#feed,
      presence: this.#presence,
      isBusy: () => this.#presence.isOwnerBusy(),
      welcomed: ({ version, epoch, known, unstoredSettings }) => {
        if (version !== PACKAGE_VERSION || epoch < this.#epoch) return false
        this.#epoch = epoch
        this.#options.brokers = undefined
        unstored = unstoredSettings
        // This can't wait for `ready`, because the owner may let this tab start the queue server before.
        Object.assign(this.#options, unstored, this.#opening && this.#askedUnstored)
        this.#feed.load(known)
        joined.departed(this.#departed)
        if (this.#role === 'opening') return true
        this.#role = 'joined'
        this.#feed.emit({ type: 'ownerChanged', broker: null, here: false, ...ownerReason(this.#lastOwnerEndReason) })
        return true
      },
      ready: ({ created, settings, clusterId }) => {
        this.#role = 'joined'
        try {
          if (this.#opening) {
            checkBrokers(this.#name, brokers, this.#feed.model.brokers.size, created)
            checkClusterId(this.#name, this.#options.clusterId, clusterId)
            const { profile, config } = this.#options
            if (!meetsSettings(settings, unstored, { profile, config, ...this.#askedUnstored }))
              return void this.#takeOverForSettings()
          }
          this.#adoptSettings({ settings, clusterId })
          this.#opening?.resolve()
        } catch (error) {
          this.#opening?.reject(error)
        }
      },
      queues: this.#fromQueues,
      ended: (reason) => this.#onOwnerLinkEnded(joined, reason),
    }))
  }

  /**
   * Brokers read their settings when they start, so a tab that opens the cluster with other ones starts them anew. If
   * another tab gets in between, this one joins it and compares again.
   */
  async #takeOverForSettings() {
    try {
      const hold = await this.#takeLock({ isNeedless: () => !this.#opening })
      if (hold) await this.#inherit(hold)
      else if (!this.#joined) this.#waitForOwnership()
    } catch (error) {
      this.#opening?.reject(error)
    }
  }

  /**
   * Handles the end of the link with the owner.
   * @param {Joined} joined
   * @param {string} reason
   */
  #onOwnerLinkEnded(joined, reason) {
    if (this.#joined !== joined) return
    if (this.#doomed === joined) reason = 'destroyed'
    this.#joined = null
    if (this.#role === 'joined') this.#role = 'waiting'
    this.#lastOwnerEndReason = reason
    this.#feed.emit({ type: 'ownerGone', broker: null, ...ownerReason(reason) })
    for (const { id } of this.#feed.brokers()) {
      this.#feed.emit({
        type: 'workerState',
        broker: id,
        facts: {
          state: 'stopped',
          quorumRole: '',
          ...because(coded('withOwner', 'the tab that ran it: {cause}', { cause: ownerReason(reason) })),
        },
      })
    }

    // A tab that is still opening goes on to create a new cluster.
    if (reason === 'destroyed' && !this.#opening) return this.#close()
    if (reason === 'storage deleted' && !this.#opening) return this.#onDataDeleted(true)
    if (reason === 'silent' && !this.#lock.isTaking) return this.#replaceSilentOwner(joined.owner)
    this.#waitForOwnership()
  }

  /**
   * Fails, because the owner does not let this tab join.
   * @param {string | import('../events.js').Coded} why
   */
  #failToJoin(why) {
    const error = new TabmqClusterInUseError(this.#name, why)
    if (this.#opening) this.#opening.reject(error)
    else this.#closeForOther(error)
  }

  /**
   * Takes the cluster from an owner that does not respond.
   * @param {string | null} owner
   */
  async #replaceSilentOwner(owner) {
    const owners = await this.#presence.owners()
    // The lock is free, so this tab or another one will get it.
    if (owners === null) return this.#waitForOwnership()
    if (owners.length === 0) return this.#failToJoin(otherVersion(undefined, PACKAGE_VERSION))
    const hold = await this.#takeLock({ from: owner ?? owners[0] }).catch(() => null)
    if (hold) this.#inherit(hold)
    else this.#waitForOwnership()
  }

  /**
   * Takes the lock, unless this tab becomes the owner or closes meanwhile.
   * @param {{ from?: string, onlyFromOlder?: boolean, isNeedless?: () => boolean }} [options] from: a silent owner
   */
  #takeLock({ from, onlyFromOlder, isNeedless = () => false } = {}) {
    return this.#lock.take(from, {
      onlyFromOlder,
      isNeedless: () => this.closed.aborted || this.#ownedCluster !== null || isNeedless(),
      beforeAsking: () => this.#search?.stop(),
      // If the link is still open, the owner has not responded.
      beforeStealing: () => this.#joined?.end('silent'),
    })
  }

  /** Resolves with null if the owner is not older. Then it does not wait for its turn either. */
  async #takeLockFromOlder() {
    return (await this.#presence.olderOwners()).length > 0 ? this.#takeLock({ onlyFromOlder: true }) : null
  }

  /**
   * Handles a message of another tab. See presence.js.
   * @param {any} message
   */
  #handleMessage(message) {
    if (isNewer(message.version, PACKAGE_VERSION)) {
      if (message.type === 'handOver') this.#handOver(message.tab)
      this.#closeForUpdate(message.version)
    }

    switch (message.type) {
      case 'seek':
        if (this.#deletion.hasBegun) this.#presence.say({ type: 'starting', to: message.tab })
        else this.#ownedCluster?.answerSeek(message)
        break
      case 'met':
      case 'refused':
        // `#compareVersions` deals with an older owner.
        if (message.version === PACKAGE_VERSION) this.#search?.heard(message)
        break
      case 'starting':
        if (message.to) this.#lock.isOwnerDeleting = true
        this.#search?.heard(message)
        break
      case 'owner':
        if (message.epoch < this.#epoch) break
        if (this.#ownedCluster?.hold) void this.#onLaterOwner(this.#ownedCluster, message)
        else if (this.#joined && (this.#joined.owner !== message.tab || message.epoch > this.#epoch))
          this.#joined.end('replaced')
        else this.#search?.ask()
        break
      case 'destroying':
        // The owner may end before it has finished, and nobody must then go on with the rest of the data.
        if (this.#joined?.owner === message.tab) this.#doomed = this.#joined
        if (this.#opening || this.#role !== 'waiting' || this.#ownedCluster) break
        this.#lastOwnerEndReason = 'destroyed'
        this.#close()
        break
      case 'notDestroyed':
        if (message.clusterId !== this.#clusterId || this.#opening || this.#role === 'closed') break
        // The other tab has reported a failure already.
        if (this.#ownedCluster) this.#deletion.runIfOwner().catch(() => {})
        else if (this.#joined) this.#joined.end('destroyed')
        else this.#close('destroyed')
        break
      case 'handOver':
        this.#handOver(message.tab)
        break
      case 'handedOver':
        // This can arrive before the link's own last message. The owner would then count as silent.
        if (this.#joined?.owner === message.tab) this.#joined?.end('handed over')
        this.#lock?.stopAsking()
        break
    }
  }

  /**
   * Makes this tab the owner. The current owner shuts its brokers down cleanly. If it does not respond, this tab takes
   * over anyway.
   */
  async takeOver() {
    if (this.#ownedCluster) return
    if (this.#role === 'closed') throw this.#noOwnerError()
    try {
      const hold = await this.#takeLock()
      await (hold ? this.#becomeOwner(hold) : this.#starting)
      if (this.#ownedCluster) return
      this.closed.throwIfAborted()
    } catch (error) {
      this.#waitForOwnership()
      throw error
    }
    throw new KafkaJSConnectionError(coded('takenMeanwhile', 'Another tab has taken the cluster over meanwhile'))
  }

  /** The error for a call that no tab can carry out. */
  #noOwnerError() {
    if (this.closed.aborted) return this.closed.reason
    return this.#role === 'closed'
      ? new KafkaJSNonRetriableError(closedHere(this.#name))
      : new KafkaJSConnectionError(
          coded('noTab', "No tab runs the cluster '{name}' at the moment", { name: this.#name }),
        )
  }

  /**
   * Lets the owner carry out one of joined-cluster.js's COMMANDS. Throws if no tab is the owner.
   * @param {'kill' | 'stop' | 'start' | 'addBroker' | 'decommission' | 'setLink' | 'listen' | 'attach' | 'pause' |
   *   'resume' | 'detach' | 'holdQueues' | 'progress' | 'faults' | 'resetUsers' | 'acceptLoss' | 'hideQueueTopics' |
   *   'holdClients' | 'memoryBytes' | 'endFaults' | 'noteDeletedTopics' | 'empty' | 'nextTurn' | 'startAcls' |
   *   'authorization' | 'storeAuthorizer'} name
   * @param {...any} args
   */
  command(name, ...args) {
    if (this.#ownedCluster?.cluster) {
      if (name === 'progress') return this.#ownedCluster.progress(args[0])
      if (name === 'nextTurn') return this.#ownedCluster.nextTurn(args[0], args[1])
      if (name === 'empty') return this.#ownedCluster.empty()
      if (name === 'holdQueues') return this.#ownedCluster.router.hold(args[0], args[1])
      /** @type {(...args: any[]) => any} */
      const command = this.#ownedCluster.cluster[name]
      return command.apply(this.#ownedCluster.cluster, args)
    }
    if (this.#joined) return this.#joined.call(name, args)
    throw this.#noOwnerError()
  }

  /** The brokers, if they run in this tab. */
  get cluster() {
    return this.#ownedCluster?.cluster ?? null
  }

  /** True if this tab runs the brokers, and another one the queue server. */
  get hasQueuesElsewhere() {
    return this.#ownedCluster?.router.isHostedElsewhere ?? false
  }

  /**
   * Sends a message to the router of the queues, if a tab is the owner.
   * @param {import('../amqp/messages.js').Outgoing} message
   * @param {MessagePort} [port]
   */
  toQueues(message, port) {
    const owning = this.#ownedCluster
    if (!owning?.cluster) return this.#joined?.toQueues(message, port)
    // Messages are delivered asynchronously, as if they came from another tab. `await` is used because tests' fake
    // timers replace `queueMicrotask`, and Parcel mistakes `Promise.resolve().then(…)` for a dynamic import.
    /** @type {import('./queue-router.js').Deliver} */
    const deliver = async (...sent) => {
      await undefined
      if (this.#ownedCluster === owning) this.#fromQueues(...sent)
    }
    owning.router.take(this.#host, deliver, message, port)
  }

  /**
   * Connects to a broker, as `Cluster.connect` does.
   * @param {string} host
   * @param {number} port
   * @param {string} [from]
   * @param {MessagePort} [given]
   * @returns {MessagePort}
   */
  connect(host, port, from = this.#host, given = undefined) {
    const end = this.#ownedCluster?.cluster ?? this.#joined
    if (!end) throw refused(host, port, this.closed.reason)
    return end.connect(host, port, from, given)
  }

  /**
   * Handles the end of a worker that had a client of this tab.
   * @param {string} worker its host
   * @param {boolean} leavesGroups
   */
  workerEnded(worker, leavesGroups) {
    const end = this.#ownedCluster?.cluster ?? this.#joined
    end?.disconnectHost(worker)
    if (!leavesGroups) return
    this.#departed.push(worker)
    this.#ownedCluster?.hostEnded(worker)
    this.#joined?.departed([worker])
  }

  /** Closes the cluster in this tab. Its data stays. Another tab that has joined takes over the brokers. */
  async close() {
    // No other tab may get the lock while the data is half deleted.
    if (this.#deletion?.pending) await this.#deletion.pending.catch(() => {})
    this.#close()
    await this.#released
  }

  /** @param {Error} [error] */
  #close(reason = 'closed', error = undefined) {
    if (this.#role === 'closed') return
    this.#isDeleted = [reason, this.#lastOwnerEndReason].some((why) => why === 'destroyed' || why === 'storage deleted')
    const hold = this.#ownedCluster?.hold
    this.#pool.close()
    this.#search?.stop()
    this.#lock?.leaveQueue()
    this.#joined?.leave()
    this.#joined = null
    if (this.#ownedCluster) this.#resign(reason)
    this.#role = 'closed'
    this.#released = this.#release(hold)
    this.#closing.abort(error ?? this.#noOwnerError())
    this.#opening?.reject(this.closed.reason)
    this.#lock?.stopAsking()
  }

  /**
   * A late write of an interrupted start would fence the next owner.
   * @param {Hold | null | undefined} hold
   */
  async #release(hold) {
    if (hold && this.#starting) await this.#starting
    hold?.release()
    this.#presence?.leave()
  }

  /** Closes the cluster in all tabs, and deletes its data. */
  async destroy() {
    if (this.#options.storage === 'memory') {
      this.#lastOwnerEndReason = 'destroyed'
      this.#close()
      return this.folder?.destroy()
    }
    await this.#deletion.run()
  }
}
