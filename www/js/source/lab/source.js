// A run of the Lab as the source of all views (`?source=lab`). It follows the session's clock. When the clock goes
// back, or the past changes, it closes all its clients, sends `rewound`, and replays the run from its start.
import { connectKafka } from '../../../sdk/index.js'
import { t } from '../../i18n/index.js'
import { CAPABILITIES } from '../capabilities.js'
import { Latency } from '../latency.js'
import { Guests } from './guests.js'
import { Replay } from './replay.js'
import { PUSH_MAX_MS, pushClock } from './waits.js'

/**
 * @typedef {import('../cluster-source.js').ClusterSource} ClusterSource
 * @typedef {import('../../lab/session.js').Run} Run
 * @typedef {import('../../../sdk/index.js').RemoteKafka} RemoteKafka
 */

/** @returns {never} */
function refuse() {
  throw new Error(t('lab.source.notHere'))
}

/** @implements {ClusterSource} */
export class LabSource {
  #session
  /** @type {Set<Parameters<ClusterSource['subscribe']>[0]>} */
  #listeners = new Set()
  #replay = new Replay(() => {})
  /** @type {Guests} */
  #guests

  /**
   * The clients of the page's thread.
   * @type {RemoteKafka}
   */
  #pageClients

  /**
   * The clients of workers. They send all the time, so they must not move a paused clock.
   * @type {RemoteKafka}
   */
  #workerClients

  /** @type {Run | null} */
  #run = null
  /** The length of the run's script. A shorter script means that a command was removed, which changes the past. */
  #commandCount = 0

  /**
   * The run's events and processes up to now.
   * @type {import('../../lab/types.js').Fact[]}
   */
  #facts = []

  /** @type {ClusterSource['role']} */
  role = 'owner'
  latency = new Latency()

  /** @param {import('../../lab/session.js').Session} session with an open run */
  constructor(session) {
    this.#session = session
  }

  /** Replays the run up to now, and follows it from then on. The clients exist only after this. */
  async begin() {
    this.#session.follow = (run) => this.#follow(run)
    if (!(await this.#session.lookAt({}))) throw this.#session.error
  }

  /** @param {Run} run */
  async #follow(run) {
    const { clock, script } = run.snapshot
    const hasOtherPast = run !== this.#run || script.commands.length < this.#commandCount
    const isRewound = hasOtherPast || clock.now < this.#replay.told
    if (isRewound) this.#facts = hasOtherPast ? [] : this.#facts.filter(({ at }) => at <= clock.now)

    const { events, responses } = await this.#session.engine.call(run.id, {
      events: { events: { from: (this.#facts.at(-1)?.id ?? -1) + 1 } },
      responses: { responses: {} },
    })

    for (const fact of events) this.#facts.push(fact)
    this.#run = run
    this.#commandCount = script.commands.length

    if (isRewound) return this.#rewind(run)
    this.#replay.advance(events, run.snapshot, this.#session.isPlaying)
    this.#guests.take(responses)
  }

  /** @param {Run} run */
  async #rewind({ snapshot }) {
    /** @type {Parameters<ClusterSource['subscribe']>[0]} */
    const emit = (event) => [...this.#listeners].forEach((listener) => listener(event))
    const replay = new Replay(emit)
    const guests = new Guests(this.#session, replay)
    const brokers = snapshot.scene.brokers.map(({ id }) => `broker-${id}:9092`)
    const connect = (/** @type {boolean} */ mayPush) =>
      connectKafka(/** @type {any} */ ({ brokers, route: guests.route(mayPush) }))
    const clients = await Promise.all([connect(true), connect(false)])

    this.close()
    ;[this.#pageClients, this.#workerClients] = clients
    this.#replay = replay
    this.#guests = guests
    emit({ type: 'rewound', broker: null, at: replay.now, frequent: true })
    replay.advance(this.#facts, snapshot, this.#session.isPlaying)
  }

  get name() {
    return t('nav.lab')
  }

  get cluster() {
    const { exportTopic, importTopic } = this.#pageClients ?? {}
    return /** @type {any} */ ({ exportTopic, importTopic, brokers: () => [...this.snapshot().brokers.values()] })
  }

  now() {
    return this.#replay.now
  }

  get isPaused() {
    return !this.#session.isPlaying
  }

  play() {
    this.#session.play()
  }

  snapshot() {
    const { brokers, controller, topics, groups, transactions, links } = this.#replay.model
    return structuredClone({ brokers, controller, topics, groups, transactions, links })
  }

  /** @type {ClusterSource['subscribe']} */
  subscribe(listener) {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** @type {ClusterSource['can']} */
  can(capability) {
    return CAPABILITIES.lab.includes(capability)
  }

  get whyNoQueues() {
    return t('source.lab.noQueues')
  }

  get whereStored() {
    return t('lab.source.storage')
  }

  /** @type {ClusterSource['kill']} */
  kill(broker, { silent = false } = {}) {
    return this.#command({ do: silent ? 'freeze' : 'crash', broker })
  }

  /** @type {ClusterSource['stop']} */
  async stop(broker) {
    await this.#command({ do: 'stop', broker })
    await this.#waitUntilLeaves(broker, 'stopping')
  }

  /** @type {ClusterSource['start']} */
  async start(broker) {
    await this.#command({ do: 'start', broker })
    await this.#waitUntilLeaves(broker, 'starting')
  }

  async addBroker() {
    await this.#command({ do: 'addBroker' })
    const id = Math.max(...this.#replay.model.brokers.keys())
    await this.#waitUntilLeaves(id, 'starting')
    return id
  }

  /**
   * Changes a link. It does not throw if the Lab refuses: the clock's bar shows that error.
   * @type {ClusterSource['setLink']}
   */
  setLink(from, to, { cut = false, delayMs = 0, lossRatio = 0 }) {
    this.#session.command({ do: 'link', from, to, cut, delayMs, lossPercent: Math.round(lossRatio * 100) })
  }

  /** @param {import('../../lab/types.js').Command} command */
  async #command(command) {
    if (!(await this.#session.command(command))) throw this.#session.error
  }

  /**
   * Lets time pass until a broker has left a state.
   * @param {number} id
   * @param {string} state
   */
  async #waitUntilLeaves(id, state) {
    const replay = this.#replay
    const isDone = () => replay !== this.#replay || replay.model.brokers.get(id)?.state !== state
    await pushClock(this.#session, isDone)
    if (replay === this.#replay) this.#session.remember(false)
    if (!isDone()) throw new Error(t('lab.source.late', { id, seconds: PUSH_MAX_MS / 1000 }))
  }

  /** @type {ClusterSource['kafka']} */
  kafka(options) {
    return this.#pageClients.withOptions(options)
  }

  /** @type {ClusterSource['fetchBatches']} */
  fetchBatches(options) {
    return this.#pageClients.fetchBatches(options)
  }

  lend() {
    this.play()
    return this.#workerClients.lend()
  }

  async close() {
    await Promise.all([this.#pageClients?.close(), this.#workerClients?.close()])
  }

  takeOver = refuse
  memoryBytes = refuse
  decommission = refuse
  storage = refuse
  persist = refuse
}
