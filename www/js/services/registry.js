// All services of one broker. They are saved, and one tab runs them: the first, or the one in which the user has last
// changed one. In an app's cluster, only the user starts them. A subclass supplies the broker's clients.
import { app } from '../app.js'
import { host } from '../host.js'
import { t } from '../i18n/index.js'
import { toast } from '../kit/toasts.js'
import { Notifier } from '../notifier.js'
import { TabLock } from '../state/tab-lock.js'
import { checkService } from './check.js'
import { LIMITS, flag, list, name, record, text } from './checks.js'
import { RETRY_MS } from './database.js'
import { Endings } from './endings.js'
import { HANDOVER_MS, takeTurn } from './handover.js'
import { allowHandlers } from './handler.js'
import { keepRoutingKeys } from './legacy.js'
import { isLight, isSource, losesOnStop } from './model.js'
import { SourceNumbers } from './source-numbers.js'
import { ServiceStorage, WITH_HANDLER_DATA } from './storage.js'
import { System } from './system.js'

/**
 * @typedef {import('./types.js').Service} Service
 * @typedef {Record<string, unknown>} Json
 */

/** How often a tab reads the state of handlers that run in another one, in ms. */
const FOLLOW_EVERY_MS = 1000
const stateText = text(3 * LIMITS.stateChars)
const savedState = list(record({ key: stateText, json: stateText }), LIMITS.stateKeys)
const savedInstances = list(record({ name, isWanted: flag(true) }), LIMITS.instances)

/** @param {Service} service */
const hasTotal = (service) => isSource(service) && service.count > 0

/**
 * Loads, saves and runs the systems of one broker: one for each virtual host.
 * @template {import('./types.js').Instance} Instance
 */
export class Registry extends Notifier {
  /** @type {TabLock | null} */
  #lock = null
  /** @type {Promise<void> | undefined} */
  #opening
  /** @type {Map<string, System<Instance>>} */
  #systems = new Map()
  /** Aborted when this tab gets or loses the lock. */
  #lockTerm = new AbortController()

  /**
   * Pending from when this tab gets the lock until the stored services are read.
   * @type {Promise<void> | null}
   */
  #loading = null

  /**
   * Lets the next tab run the services. Null unless this one does.
   * @type {(() => void) | null}
   */
  #endTurn = null

  /** Resolves when this tab has stopped the services that it ran before the lock last changed. */
  #handedOver = Promise.resolve()

  /** True while this tab takes the services from one that stops them in order, as opposed to one that has closed. */
  #isOrderly = false

  /**
   * The choices of the calls of `runHere` that wait for the services.
   * @type {Set<(instance: import('./types.js').Instance) => boolean>}
   */
  #stops = new Set()

  /** True until anything is saved. */
  isNew = true

  /**
   * The subclass calls `read`.
   * @param {import('./types.js').Broker} broker
   * @param {(name: string, service: Service, owner: import('./types.js').Owner) => Instance} create
   */
  constructor(broker, create) {
    super()
    this.broker = broker
    this.create = create
    this.storage = new ServiceStorage(
      broker,
      () => this.#snapshot(),
      () => this.#claimAgain(),
    )
    this.saved = this.storage.saved
    this.numbers = new SourceNumbers(
      this.storage,
      () => [...this.#systems.values()],
      (service, from) => this.lastStored(service, from),
    )
    this.endings = new Endings(this)
    this.saved.watch(() => this.#lock?.isHeld || this.read())
    host?.signal.addEventListener('abort', () => this.clear())
  }

  /** True if all tabs of the cluster have the same services. */
  get isShared() {
    return this.#lock !== null
  }

  /** Whether another tab runs the services. It is false while that is not known yet. */
  get isElsewhere() {
    return this.#lock?.isHeld === false
  }

  /** Whether this tab runs the services. It is false while that is not known yet. */
  get isHere() {
    return this.#lock ? this.#lock.isHeld === true && !this.#loading : !this.saved.isShared
  }

  get all() {
    return [...this.#systems.values()].flatMap(({ instances }) => instances)
  }

  /**
   * The services of one virtual host. For Kafka, `vhost` is ''.
   * @param {string} vhost
   * @returns {System<Instance>}
   */
  system(vhost) {
    const system = this.#systems.get(vhost) ?? new System(this, vhost)
    this.#systems.set(vhost, system)
    return system
  }

  /**
   * @abstract Creates the places that a service lacks.
   * @param {string} _vhost
   * @param {Service} _service
   */
  async prepare(_vhost, _service) {}

  /**
   * @abstract The places that a form can suggest.
   * @param {string} _vhost
   * @returns {Promise<(import('./types.js').Place & { type?: string })[]>}
   */
  async places(_vhost) {
    return []
  }

  /**
   * @abstract The groups or queues whose messages a service takes.
   * @param {Service} _service
   * @returns {{ name: string, mayBeInUse: boolean }[]}
   */
  claimsOf(_service) {
    return []
  }

  /**
   * @abstract Null while the broker is down.
   * @param {System<Instance>} _system
   * @returns {Promise<import('./types.js').Topology | null>}
   */
  async topology(_system) {
    return null
  }

  /**
   * @abstract The messages that the broker holds for the services. Null while it is down.
   * @param {System<Instance>} _system
   * @returns {Promise<import('./types.js').Waiting[] | null>}
   */
  async waitingFor(_system) {
    return null
  }

  /**
   * @abstract The highest number of a source's series that the broker has stored. Null if it can't tell.
   * @param {Service} _service
   * @param {import('./types.js').Unconfirmed} _from all earlier numbers were used
   * @returns {Promise<number | null>}
   */
  async lastStored(_service, _from) {
    return null
  }

  /** @abstract Starts the instances that are wanted and wait. */
  resume() {}

  /**
   * @abstract Takes its own fields from a saved value of any version, and returns the services' entries.
   * @param {Json | null} saved
   * @returns {unknown}
   */
  restore(saved) {
    return saved?.services
  }

  /** @abstract Its own fields to save. */
  get extras() {
    return {}
  }

  /** Starts the saved services, unless another tab runs them. Further calls do nothing more. */
  open() {
    return (this.#opening ??= this.#open())
  }

  /**
   * Moves the services to this tab. Resolves once the other tab has stopped them.
   * @param {(instance: import('./types.js').Instance) => boolean} [staysStopped] true if it must not start again here
   */
  async runHere(staysStopped = () => false) {
    await this.open()
    const cutOff = this.isElsewhere ? this.all.filter(({ isWanted, service }) => isWanted && losesOnStop(service)) : []
    this.#isOrderly ||= this.isElsewhere
    this.#stops.add(staysStopped)
    try {
      await this.#lock?.steal()
      await this.#loading
    } finally {
      this.#stops.delete(staysStopped)
    }
    if (cutOff.length) toast(t('service.cutOff', { names: cutOff.map(({ name }) => name).join(', ') }))
  }

  async #open() {
    if (!this.saved.isShared) return this.resume()
    // WebKit releases the locks of a page in its back/forward cache, so another tab may run the services by now.
    addEventListener('pageshow', ({ persisted }) => persisted && location.reload())
    this.#lock = new TabLock(this.saved.key, () => this.#lockChanged(), app.source.cluster.closed)
    await this.#lock.request()
    await (this.isElsewhere ? this.#follow(this.#lockTerm.signal) : this.#loading)
    this.changed()
  }

  #lockChanged() {
    this.#lockTerm.abort()
    this.#lockTerm = new AbortController()
    const { signal } = this.#lockTerm

    const handedOver = (this.#handedOver = this.#handedOver.then(() => this.#handOver()))
    this.#loading = this.isElsewhere ? null : handedOver.then(() => this.#awaitTurn(signal))
    if (!this.isElsewhere) return

    this.#isOrderly = false
    this.changed()
    handedOver.then(() => {
      if (signal.aborted) return
      this.read()
      this.#follow(signal)
    })
  }

  /** Stops the instances in order, so that they acknowledge what they have finished, and lets the next tab begin. */
  async #handOver() {
    const endTurn = this.#endTurn
    this.#endTurn = null
    if (endTurn && !app.source.cluster.closed.aborted) {
      const timeout = new Promise((resolve) => setTimeout(resolve, HANDOVER_MS))
      const stopped = Promise.allSettled(this.all.map((one) => one.stop()))
      await Promise.race([stopped.then(() => this.numbers.flush()), timeout])
    }
    this.storage.release()
    endTurn?.()
  }

  /** @param {AbortSignal} signal */
  async #awaitTurn(signal) {
    const endTurn = await takeTurn(this.saved.key, signal)
    if (signal.aborted) return endTurn?.()
    this.#endTurn = endTurn
    await this.#takeOver(signal)
  }

  /**
   * Runs the services in this tab. While the database fails, only their handlers wait.
   * @param {AbortSignal} signal
   */
  async #takeOver(signal) {
    const isClaimed = await this.storage.claim(signal)
    if (signal.aborted) return
    if (!isClaimed) setTimeout(() => signal.aborted || this.#takeOver(signal), RETRY_MS)
    if (!isClaimed && !this.#loading) return

    this.#loading = null
    const countWanted = () => this.all.filter(({ isWanted }) => isWanted).length
    const wantedBefore = countWanted()
    this.read()
    for (const staysStopped of this.#stops) for (const one of this.all.filter(staysStopped)) one.isWanted = false
    this.numbers.restore()
    if (!this.#isOrderly) for (const system of this.#systems.values()) system.noteCrash()
    this.#isOrderly = false
    if (isClaimed) this.storage.rewrite()
    // Other tabs would show what `read` has stopped as running, and start it after a move.
    if (isClaimed && countWanted() < wantedBefore) this.save()
    for (const system of this.#systems.values()) system.countWaiting()
    this.resume()
  }

  /**
   * Claims the storage again after a while. A tab that has really lost the lock hears of that soon. If this tab still
   * holds it by then, the conflict came from a late claim by the previous holder.
   */
  #claimAgain() {
    const { signal } = this.#lockTerm
    setTimeout(() => signal.aborted || this.#lockChanged(), RETRY_MS)
  }

  /**
   * Keeps the handlers' state up to date while another tab runs them.
   * @param {AbortSignal} signal
   */
  async #follow(signal) {
    await this.#lock?.stealIfAbandoned()
    if (signal.aborted) return this.#loading

    const hasHandlers = this.all.some(({ service }) => service.handler)
    const hasChanged = hasHandlers && (await this.storage.refresh())
    if (signal.aborted) return
    if (hasChanged) this.read()
    setTimeout(() => signal.aborted || this.#follow(signal), FOLLOW_EVERY_MS)
  }

  /** Ends and forgets all services in this tab. What is saved stays. */
  clear() {
    const { all } = this
    for (const system of this.#systems.values()) {
      for (const { handler } of system.entries.values()) handler.use()
      system.entries.clear()
      system.resetCounts(null, { adopts: true })
    }
    for (const instance of all) Object.assign(instance, { isWanted: false }).end('stopped')
  }

  /** Replaces this tab's services with the saved ones. */
  read() {
    const saved = this.storage.read()
    this.isNew &&= !saved
    const markFinished = this.endings.keepFinished()
    this.clear()

    /** @type {Service[]} */
    const started = []
    this.saved.intact(this.restore(saved), (row) => {
      const { vhost, service: given, instances, rounds, state, outbox, isAllowed, isFull } = row
      const service = checkService(this.broker, given)
      const system = this.system(String(vhost))
      if (typeof vhost !== 'string' || system.get(service.name) || system.instances.length >= LIMITS.allInstances)
        throw new TypeError()
      if (Number(saved?.version) < 3) keepRoutingKeys(service)

      // A reload must be a way out of too much load.
      if (this.isHere && !this.#isOrderly) service.running &&= app.isPlayground && isLight([...started, service])
      // An earlier release has not stored how far a source with a count had come, so it would send its messages twice.
      if (this.isHere && hasTotal(service) && !rounds) service.running = false

      const rows = savedState(state, '').toReversed()
      for (const { json } of rows) JSON.parse(json)

      if (isAllowed === true) allowHandlers([service])
      const entry = system.enter(service, savedInstances(instances, ''))
      for (const [at, instance] of entry.instances.entries()) {
        markFinished(instance)
        if (Array.isArray(rounds)) this.numbers.setRound(instance, String(rounds[at]))
      }
      entry.handler.restore(rows.map(({ key, json }) => [key, json]))
      entry.handler.isFull = isFull === true
      this.saved.intact(outbox, (one) => entry.handler.outbox.restore(one))
      if (entry.instances.some(({ isWanted }) => isWanted)) started.push(service)
    })
    this.changed()
  }

  /** Saves the services if this tab runs them. Returns true if they were written. */
  save() {
    if (!this.#maySave) return false
    this.isNew = false
    const isWritten = this.storage.save()
    this.changed()
    return isWritten
  }

  get #maySave() {
    return this.isHere && !host?.signal.aborted
  }

  /** @returns {import('./storage.js').Snapshot | null} */
  #snapshot() {
    if (!this.#maySave) return null
    const services = [...this.#systems].flatMap(([vhost, system]) =>
      system.setup().map((service) => {
        const { instances = [], handler } = system.entries.get(service.name) ?? {}
        return {
          vhost,
          service,
          instances: instances.map(({ name, isWanted }) => ({ name, isWanted })),
          ...(hasTotal(service) && { rounds: instances.map((one) => this.numbers.roundOf(one)) }),
          ...(service.handler && { isAllowed: !handler?.needsConsent, state: system.stateOf(service.name).rows }),
          ...(service.handler && { outbox: handler?.outbox.rows }),
          ...(handler?.isFull && { isFull: true }),
        }
      }),
    )
    return { version: WITH_HANDLER_DATA, services, ...this.extras }
  }
}
