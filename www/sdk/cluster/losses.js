// Keeps the list of lost records in the catalog, where it outlives the damaged logs and brokers.
// src/kafka/replica/maintenance/loss.rs describes the brokers' reports.
import { allAccepted, covers, lossLines, unaccepted } from '../events/index.js'

/** @typedef {import('../events/losses.js').StoredLoss} StoredLoss */

/** How many ranges a partition's losses may have. With one more, they are all merged into one range. */
const RANGES_MAX = 100
const RETRY_MS = 5000

/** The lost records that brokers have reported, until the program accepts them. */
export class Losses {
  /** @type {StoredLoss[]} */
  #list = []

  /**
   * The losses that were announced.
   * @type {WeakSet<StoredLoss>}
   */
  #announced = new WeakSet()

  /**
   * What single replicas lack, by log and broker.
   * @type {Map<string, Map<number, StoredLoss[]>>}
   */
  #missingByReplica = new Map()

  #isWriteDue = false
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry
  #catalog
  #feed
  #closed
  #options

  /**
   * @param {import('./catalog.js').Catalog} catalog
   * @param {import('../events/feed.js').Feed} feed
   * @param {AbortSignal} closed
   * @param {{ dataDir?: string, temporary?: object }} options
   */
  constructor(catalog, feed, closed, options) {
    this.#catalog = catalog
    this.#feed = feed
    this.#closed = closed
    this.#options = options
    // Brokers that start one after another repair each other in between.
    const unwatch = feed.watch((event) => event.facts?.state === 'starting' && this.#missingByReplica.clear())
    closed.addEventListener('abort', () => {
      unwatch()
      clearTimeout(this.#retry)
    })
  }

  /** Call it when the catalog is open. */
  load() {
    this.#list = this.#catalog.losses
    this.#announce()
  }

  /**
   * Takes a broker's report that its replica lacks a range of records. They are lost if all replicas lack them.
   * @param {number} broker
   * @param {{ topic: string, partition: number, coded: import('../events.js').Coded }} report
   */
  note(broker, { topic, partition, coded: { values } }) {
    const { log, from, to, copies, stays } = values
    const reported = {
      log,
      topic,
      partition,
      from: Number(from),
      to: to === '-1' ? null : Number(to),
      stays: stays === 'true',
    }
    if (copies === '1') return this.#add(reported)

    /** @type {Map<number, StoredLoss[]>} */
    const replicas = this.#missingByReplica.get(log) ?? new Map()
    this.#missingByReplica.set(log, replicas.set(broker, [...(replicas.get(broker) ?? []), reported]))
    if (replicas.size < Number(copies)) return

    let lost = [reported]
    for (const [other, ranges] of replicas)
      if (other !== broker) lost = lost.flatMap((one) => ranges.flatMap((range) => overlap(one, range)))
    for (const loss of lost) this.#add(loss)
  }

  /** Resolves with the accepted losses once that is stored. */
  async accept() {
    const before = this.#list
    const losses = unaccepted(before)
    if (losses.length === 0) return losses
    await this.#catalog.keepLosses(allAccepted(before))
    const meanwhile = this.#list.filter((loss) => !before.includes(loss) && !loss.accepted)
    this.#list = [...allAccepted(before), ...meanwhile]
    this.#feed.emit({ type: 'lossAccepted', broker: null })
    this.#announced = new WeakSet()
    if (meanwhile.length > 0) this.#saveAndAnnounce()
    return losses
  }

  /** @param {StoredLoss} loss */
  #add(loss) {
    const ofSameLog = this.#list.filter(({ log }) => log === loss.log)
    if (ofSameLog.some((one) => covers(one, loss) && (!one.accepted || loss.stays))) return
    const touches = (/** @type {StoredLoss} */ one) =>
      covers(loss, one) ||
      (!one.accepted && one.stays === loss.stays && one.from <= endOf(loss) && loss.from <= endOf(one))

    const merged = ofSameLog.length < RANGES_MAX ? ofSameLog.filter(touches) : ofSameLog
    const from = Math.min(loss.from, ...merged.map((one) => one.from))
    const end = Math.max(...[loss, ...merged].map(endOf))
    this.#list = [...this.#list.filter((one) => !merged.includes(one)), withRange(loss, from, end)]
    this.#saveAndAnnounce()
  }

  /**
   * Stores the list, and announces its new losses. It yields first, so that the reports of one message share a write.
   */
  async #saveAndAnnounce() {
    if (this.#isWriteDue) return
    this.#isWriteDue = true
    await undefined
    this.#isWriteDue = false
    clearTimeout(this.#retry)
    this.#catalog.keepLosses(this.#list).catch(() => {
      // The storage may be full, which its broker reports.
      if (!this.#closed.aborted) this.#retry = setTimeout(() => this.#saveAndAnnounce(), RETRY_MS)
    })
    this.#announce()
  }

  #announce() {
    const losses = unaccepted(this.#list.filter((loss) => !this.#announced.has(loss)))
    this.#announced = new WeakSet(this.#list)
    for (const loss of losses) this.#feed.emit({ type: 'dataLost', broker: null, ...loss })

    const { dataDir, temporary } = this.#options
    if (losses.length === 0 || temporary) return
    const how = dataDir
      ? `stop the cluster and run \`npx tabmq accept-loss ${dataDir}\`. While it runs, use POST /accept-loss on the control port, or`
      : 'call'
    console.warn(`tabmq: ${lossLines(losses).join('\ntabmq: ')} To accept the loss, ${how} cluster.acceptLoss().`)
  }
}

/** @param {StoredLoss} loss */
const endOf = ({ to }) => to ?? Infinity

/**
 * @param {StoredLoss} loss
 * @param {number} from
 * @param {number} end
 */
const withRange = (loss, from, end) => ({ ...loss, from, to: end === Infinity ? null : end })

/**
 * @param {StoredLoss} one
 * @param {StoredLoss} other
 */
function overlap(one, other) {
  const from = Math.max(one.from, other.from)
  const end = Math.min(endOf(one), endOf(other))
  return from < end ? [withRange(one.stays ? one : other, from, end)] : []
}
