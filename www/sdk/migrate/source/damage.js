// Decides what the damage that brokers report means for the migration of their data folder. Where records may be lost,
// it fails. Brokers would go on without them, and `salvage` can save more and tells what is missing. The user may
// accept holes in a partition.
import { TabmqStartError, pointToSalvage } from '../../base/index.js'

/** The codes of `logRecovered` that a crash can't explain. */
const LOSSES = ['onlyReplicaLost', 'storageEmpty', 'metadataDamaged', 'gap', 'epochBack', 'segmentRow']
/** One damaged file can concern thousands of partitions. */
const WARNINGS_MAX = 20

/**
 * @typedef {object} Hole
 * @property {string} topic
 * @property {number} partition
 * @property {number} from
 * @property {number} to
 * @property {Set<number | null>} brokers
 */

export class FolderDamage {
  /**
   * Set when the migration must fail.
   * @type {Error | undefined}
   */
  error

  /**
   * Those that the user has accepted.
   * @type {import('../step.js').Hole[]}
   */
  allowedHoles = []

  #path
  #allowsHoles
  #warnings
  #warned = 0

  /**
   * By `topic-partition`. `brokers`: those whose replica is damaged.
   * @type {Map<string, Hole>}
   */
  #holes = new Map()

  /** @type {import('../../events/model.js').ClusterModel | undefined} */
  #model
  /** Until then, it is not known which replicas are in sync. */
  #hasLeaders = false
  /** @type {((error: Error) => void) | undefined} */
  #fail

  /**
   * @param {string} path of the folder
   * @param {string[]} warnings gets those of the damage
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
      this.#judge(hole)
    }
  }

  /**
   * Call it when the cluster has opened.
   * @param {import('../../events/model.js').ClusterModel} model
   * @param {(error: Error) => void} fail
   */
  watch(model, fail) {
    this.#model = model
    this.#fail = fail
    if (this.error) throw this.error
    for (const hole of this.#holes.values()) this.#judge(hole)
  }

  /**
   * Call it when all partitions have leaders.
   * @param {Map<string, number[]>} ends the high watermarks, by topic
   */
  checkEnds(ends) {
    this.#hasLeaders = true
    for (const hole of this.#holes.values()) this.#judge(hole, ends.get(hole.topic)?.[hole.partition])
  }

  /**
   * @param {Hole} hole
   * @param {number} [end] the partition's high watermark
   */
  #judge({ topic, partition, from, to, brokers }, end = Infinity) {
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
    if (!this.#warnings.includes(text) && this.#warned++ < WARNINGS_MAX) this.#warnings.push(text)
  }

  /** @param {string} what */
  #refuse(what) {
    if (this.error) return
    this.error = new TabmqStartError(`The data folder ${this.#path} is damaged: ${what}`)
    pointToSalvage(this.error, { name: '', dataDir: this.#path })
    this.#fail?.(this.error)
  }
}
