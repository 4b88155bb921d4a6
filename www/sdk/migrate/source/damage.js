// Decides whether a data folder can be migrated despite the damage that its brokers report. If records may be lost, the
// migration fails: the brokers would go on without them, whereas `salvage` can save more and reports what is missing.
// The user may accept holes in a partition with --allow-loss.
import { TabmqStartError, pointToSalvage } from '../../base/index.js'

/** The codes of `logRecovered` that a crash can't explain. */
const LOSSES = ['onlyReplicaLost', 'storageEmpty', 'metadataDamaged', 'gap', 'epochBack', 'segmentRow']
/** One damaged file can concern thousands of partitions. */
const WARNINGS_MAX = 20

/**
 * The offsets of a partition that some replicas can't read.
 * @typedef {object} DamagedRange
 * @property {string} topic
 * @property {number} partition
 * @property {number} from
 * @property {number} to
 * @property {Set<number | null>} brokers those whose replica is damaged
 */

/** Collects the brokers' reports of damage, and turns them into warnings, accepted holes or an error. */
export class FolderDamage {
  /**
   * Set when the migration must fail.
   * @type {Error | undefined}
   */
  error

  /**
   * The holes that the user has accepted.
   * @type {import('../step.js').Hole[]}
   */
  allowedHoles = []

  #path
  #allowsHoles
  #warnings
  #warningCount = 0

  /**
   * The damaged ranges, by `topic-partition`.
   * @type {Map<string, DamagedRange>}
   */
  #holes = new Map()

  /** @type {import('../../events/model.js').ClusterModel | undefined} */
  #model
  /** Which replicas are in sync is known only once the partitions have leaders. */
  #hasLeaders = false
  /** @type {((error: Error) => void) | undefined} */
  #fail

  /**
   * @param {string} path the path of the folder
   * @param {string[]} warnings the list to which warnings about the damage are added
   * @param {boolean} allowsHoles
   */
  constructor(path, warnings, allowsHoles) {
    this.#allowsHoles = allowsHoles
    this.#path = path
    this.#warnings = warnings
  }

  /** @param {import('../../events.js').ClusterEvent} event */
  note(event) {
    const broker = `broker ${event.broker}`
    if (event.type === 'workerState' && event.facts.state === 'crashed')
      this.#refuse(`${broker} can't run: ${event.facts.reason}`)
    else if (event.type === 'logRecovered') {
      const what = `${broker}, ${event.topic.startsWith('(') ? '' : `${event.topic}-${event.partition}, `}${event.reason}`
      if (LOSSES.includes(event.coded?.code)) return this.#refuse(what)
      const cut = event.bytesCut > 0 && !event.topic.startsWith('(') ? `, so it ends at offset ${event.end}` : ''
      this.#warn(`A write to the data folder was interrupted (${what}${cut}). \`npx tabmq salvage\` checks the folder.`)
    } else if (event.type === 'logDamaged') {
      const { topic, partition, from, to = from + 1 } = event
      const hole = this.#holes.get(`${topic}-${partition}`) ?? { topic, partition, from, to, brokers: new Set() }
      this.#holes.set(`${topic}-${partition}`, hole)
      hole.to = Math.max(hole.to, to)
      hole.brokers.add(event.broker)
      this.#checkHole(hole)
    }
  }

  /**
   * Starts to report errors to `fail`, and throws one that is already known. Call it when the cluster has opened.
   * @param {import('../../events/model.js').ClusterModel} model
   * @param {(error: Error) => void} fail
   */
  watch(model, fail) {
    this.#model = model
    this.#fail = fail
    if (this.error) throw this.error
    for (const hole of this.#holes.values()) this.#checkHole(hole)
  }

  /**
   * Checks the holes again, with only the in-sync replicas. Call it when all partitions have leaders.
   * @param {Map<string, number[]>} ends the high watermarks, by topic
   */
  checkEnds(ends) {
    this.#hasLeaders = true
    for (const hole of this.#holes.values()) this.#checkHole(hole, ends.get(hole.topic)?.[hole.partition])
  }

  /**
   * A hole loses records if the partition ends before the hole does, or if every usable replica is damaged.
   * @param {DamagedRange} hole
   * @param {number} [end] the partition's high watermark
   */
  #checkHole({ topic, partition, from, to, brokers }, end = Infinity) {
    const { isr = [], replicas = [] } = this.#model?.topics.get(topic)?.[partition] ?? {}
    const sources = this.#hasLeaders && isr.length > 0 ? isr : replicas
    if (sources.length === 0) return

    const what = `${topic}-${partition} can't be read at offset ${from}`
    const isLost = end < to || sources.every((id) => brokers.has(id))
    if (isLost && this.#allowsHoles) this.allowedHoles.push({ topic, partition, from })
    else if (isLost) this.#refuse(`${what} (--allow-loss migrates the other records)`)
    else if (this.#hasLeaders)
      this.#warn(`In the data folder, ${what} on broker ${[...brokers].join(' and ')}. Another replica is used.`)
  }

  /** @param {string} text */
  #warn(text) {
    if (!this.#warnings.includes(text) && this.#warningCount++ < WARNINGS_MAX) this.#warnings.push(text)
  }

  /** @param {string} what */
  #refuse(what) {
    if (this.error) return
    this.error = new TabmqStartError(`The data folder ${this.#path} is damaged: ${what}`)
    pointToSalvage(this.error, { name: '', dataDir: this.#path })
    this.#fail?.(this.error)
  }
}
