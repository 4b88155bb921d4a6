// The source of each fact on the page, and whether that source can still report it. If it can't, every view marks the
// fact as the last known one. Brokers report directly to the page, so a cut link between brokers hides nothing from the
// page.
//
//   fact                                            source
//   topics, leaders, ISR, configs                   the active controller, with a majority of the voters behind it
//   offsets, size and segments of a partition       the partition's leader
//   records that a share group has of a partition   the partition's leader
//   members, generation and commits of a group      its coordinator: the leader of its partition of __consumer_offsets
//   transactions of a transactional id              its coordinator: likewise, of __transaction_state
//   all of it                                       the tab that runs the brokers
import { isDown } from './brokers.js'
import { linkWorks, tolerance } from './quorum.js'

/**
 * Why a source can't report, and since when (ms since the epoch). Its text is `silent.<why>`.
 * @typedef {object} Silence
 * @property {number} since
 * @property {'owner' | 'kafka' | 'queues' | 'majority' | 'electing' | 'leader' | 'noLeader' | 'coordinator'} why
 * @property {Record<string, string | number>} params
 *
 * @typedef {{ voters: number[], up: number[], majority: number, controller: number | null, epoch: number }
 *   & ReturnType<typeof tolerance>} Quorum up: voters that run
 */

/**
 * A partition as the views show it. Its `leader` and `isr` leave out brokers that are down, whereas `ledBy` and `told`
 * are the leader and the ISR that the controller last reported.
 * @typedef {import('../../sdk/model.js').Partition & { ledBy: number | null, told: number[], silence: Silence | null }}
 *   PartitionState
 */

const OFFSETS_TOPIC = '__consumer_offsets'
const TRANSACTIONS_TOPIC = '__transaction_state'
/** The defaults of `controller.quorum.fetch.timeout.ms`, by profile. */
const FETCH_TIMEOUT_MS = { lab: 600, kafka: 2000 }
const UP = new Set(['running', 'stopping'])
/** Stands for a partition that no broker has reported yet. */
const UNREPORTED = Object.freeze({
  leader: null,
  leaderEpoch: -1,
  partitionEpoch: -1,
  replicas: [],
  adding: [],
  removing: [],
  isr: [],
  elr: [],
  progress: {},
  readers: new Map(),
})

/** Says whether the page's facts about the cluster are current, and why not. */
export class Sources {
  #store

  /**
   * The times since when there has been no owner, no majority or no controller.
   * @type {Map<'owner' | 'majority' | 'electing', number>}
   */
  #silentSince = new Map()

  /** @param {import('./store.js').Store} store */
  constructor(store) {
    this.#store = store
  }

  /**
   * Called after each discrete event. Returns true if a source that all views need has become silent, or is back.
   * @param {number} at ms since the epoch
   */
  settle(at) {
    // Kafka's controllers need not be brokers, so the page can't count its voters.
    if (!this.#store.source.can('watchBrokers'))
      return this.#setSilent('owner', this.#store.source.role !== 'joined', at)

    const { controller, spare } = this.quorum()
    const changes = [
      this.#setSilent('owner', this.#store.restarting || ['waiting', 'closed'].includes(this.#store.source.role), at),
      this.#setSilent('majority', spare < 0, at),
      this.#setSilent('electing', controller === null, at),
    ]
    return changes.includes(true)
  }

  /**
   * Records whether a source is silent. Returns true if that has changed.
   * @param {'owner' | 'majority' | 'electing'} source
   * @param {boolean} isSilent
   * @param {number} at
   */
  #setSilent(source, isSilent, at) {
    if (isSilent === this.#silentSince.has(source)) return false
    if (isSilent) this.#silentSince.set(source, at)
    else this.#silentSince.delete(source)
    return true
  }

  #now() {
    return this.#store.source.now?.() ?? Date.now()
  }

  /** @returns {Quorum} */
  quorum() {
    const { brokers, controller: active } = this.#store.model
    const voting = [...brokers.values()].filter(({ roles }) => roles.includes('controller'))
    const voters = voting.map(({ id }) => id)
    // A starting broker votes before it serves clients, so it counts.
    const up = voting.filter((broker) => !isDown(broker)).map(({ id }) => id)
    const majority = Math.floor(voters.length / 2) + 1

    const timeoutMs = this.#timeoutMs()
    const works = (/** @type {number} */ a, /** @type {number} */ b) => this.reaches(a, b, timeoutMs)
    const hasController =
      active !== null && up.includes(active) && up.filter((id) => works(active, id)).length >= majority
    const epoch = hasController ? (brokers.get(active)?.quorumEpoch ?? 0) : 0
    return { voters, up, majority, ...tolerance(up, majority, works), controller: hasController ? active : null, epoch }
  }

  /**
   * True if two brokers answer each other within a timeout, which by default is the quorum's fetch timeout.
   * @param {number} a
   * @param {number} b
   */
  reaches(a, b, timeoutMs = this.#timeoutMs()) {
    return a === b || linkWorks([this.#store.link(a, b), this.#store.link(b, a)], timeoutMs)
  }

  /** The time after which a voter gives up on a leader that does not answer. */
  #timeoutMs() {
    const { source } = this.#store
    const { profile = 'lab', config = {} } = source.cluster?.settings ?? {}
    return Number(config['controller.quorum.fetch.timeout.ms'] ?? FETCH_TIMEOUT_MS[profile])
  }

  /** @param {number | null | undefined} id */
  isUp(id) {
    return id !== null && id !== undefined && UP.has(this.#store.model.brokers.get(id)?.state ?? '')
  }

  /**
   * The silence of everything, because the tab that ran the brokers is gone.
   * @returns {Silence | null}
   */
  owner() {
    const since = this.#silentSince.get('owner')
    return since === undefined
      ? null
      : { since, why: this.#store.source.can('watchBrokers') ? 'owner' : 'kafka', params: {} }
  }

  /**
   * The silence of the controller, which reports topics, leaders, the ISR and configs.
   * @returns {Silence | null}
   */
  controller() {
    const owner = this.owner()
    if (owner) return owner

    const { voters, together, majority } = this.quorum()
    const majorityLostAt = this.#silentSince.get('majority')
    if (majorityLostAt !== undefined)
      return { since: majorityLostAt, why: 'majority', params: { up: together, count: voters.length, majority } }
    const since = this.#silentSince.get('electing')
    return since === undefined ? null : { since, why: 'electing', params: {} }
  }

  /**
   * The silence of a partition's leader, which reports offsets, size and segments.
   * @param {import('../../sdk/model.js').Partition} partition
   * @returns {Silence | null}
   */
  leader({ leader, replicas }) {
    const owner = this.owner()
    if (owner) return owner
    if (this.isUp(leader)) return null

    const { brokers } = this.#store.model
    if (leader !== null)
      return { since: brokers.get(leader)?.since ?? this.#now(), why: 'leader', params: { id: leader } }
    // The silence began when the last replica went down.
    const since = Math.max(0, ...replicas.filter((id) => !this.isUp(id)).map((id) => brokers.get(id)?.since ?? 0))
    return { since: since || this.#now(), why: 'noLeader', params: {} }
  }

  /**
   * The silence of a group's coordinator, which reports members, generation and commits.
   * @param {string} group
   * @returns {Silence | null}
   */
  coordinator(group) {
    return this.#coordinatorOf(OFFSETS_TOPIC, group).silence
  }

  /**
   * The broker that coordinates a transactional id, and its silence.
   * @param {string} id
   * @returns {{ broker: number | null, silence: Silence | null }}
   */
  transactionCoordinator(id) {
    return this.#coordinatorOf(TRANSACTIONS_TOPIC, id)
  }

  /**
   * @param {string} topic
   * @param {string} key
   * @returns {{ broker: number | null, silence: Silence | null }}
   */
  #coordinatorOf(topic, key) {
    const partitions = this.#store.model.topics.get(topic) ?? []
    const partition = partitions[coordinatorPartition(key, partitions.length)]
    const broker = partition?.leader ?? null
    const owner = this.owner()
    if (owner) return { broker, silence: owner }
    const silence = partition ? this.leader(partition) : null
    return { broker, silence: silence && { since: silence.since, why: 'coordinator', params: { id: broker ?? '–' } } }
  }

  /**
   * An object that stands for this incarnation of a topic. Compare it by identity: a recreated topic has a new one.
   * @param {string} topic
   * @returns {unknown}
   */
  incarnation(topic) {
    return this.#store.model.topics.get(topic)
  }

  /**
   * The current state of a topic's partitions, as far as it is known.
   * @param {string} topic
   * @returns {PartitionState[]}
   */
  partitions(topic) {
    // A partition may be reported before those with lower numbers.
    return [...(this.#store.model.topics.get(topic) ?? [])].map((partition = /** @type {any} */ (UNREPORTED)) => ({
      ...partition,
      leader: this.isUp(partition.leader) ? partition.leader : null,
      isr: partition.isr.filter((id) => this.isUp(id)),
      ledBy: partition.leader,
      told: partition.isr,
      silence: partition === UNREPORTED ? null : this.leader(partition),
    }))
  }
}

/**
 * The partition of an internal topic for a group or a transactional id: Java's `String.hashCode` without its sign,
 * modulo the partitions.
 * @param {string} key
 * @param {number} partitions
 */
function coordinatorPartition(key, partitions) {
  let hash = 0
  for (let at = 0; at < key.length; at++) hash = (Math.imul(hash, 31) + key.charCodeAt(at)) | 0
  return (hash & 0x7fffffff) % Math.max(1, partitions)
}
