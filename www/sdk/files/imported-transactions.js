// Imports a partition with its transactions. Only a coordinator can write a marker, so each transaction is made again:
// a transactional copier writes its batches, and commits or aborts it where the file has the marker.
import { importSteps } from '../tabmq.js'
import { asking } from '../platform/index.js'
import { Kafka } from '../kafka/index.js'

const NOTHING_LEFT_OUT = new Float64Array()

/** @typedef {import('../tabmq.js').CopierHost} Copier */
/**
 * A byte range of a file. `producer` is set if it belongs to a transaction, and `commits` if it is a marker.
 * @typedef {object} Part
 * @property {number} from
 * @property {number} to
 * @property {number} [producer]
 * @property {boolean} [commits]
 */

/** The transactions that are open while one partition is imported. */
export class ImportedTransactions {
  #parts
  /** @type {ReturnType<typeof Kafka.openCopier>[]} */
  #copiers = []

  /**
   * The copiers without an open transaction.
   * @type {Copier[]}
   */
  #idle = []

  /**
   * The copiers with an open transaction, by the producer id in the files.
   * @type {Map<number, Copier>}
   */
  #open = new Map()

  /**
   * @param {{ kafka: Kafka, copier: Copier, topic: string, partition: number, timeout: number, signal?: AbortSignal }}
   *   parts `copier`: for records outside transactions
   */
  constructor(parts) {
    this.#parts = parts
  }

  /**
   * Writes the partition's next .log file. Resolves with true if each record got its old offset.
   * @param {Uint8Array} log
   * @param {(bytes: number) => void} wrote called after each part of the file
   */
  async write(log, wrote) {
    const { topic, partition, signal } = this.#parts
    let offsetsKept = true
    let done = 0
    for (const { from, to, producer, commits } of partsOf(log)) {
      if (commits !== undefined) await this.#end(/** @type {number} */ (producer), commits)
      else {
        const copier = producer === undefined ? this.#parts.copier : this.#copierOf(producer)
        const append = () => copier.append(topic, partition, log.subarray(from, to), NOTHING_LEFT_OUT)
        if (!(await asking(append, signal))) offsetsKept = false
      }
      wrote(to - done)
      done = to
    }
    if (done < log.length) wrote(log.length - done)
    return offsetsKept
  }

  /** Call it after the last file. Nobody could end these transactions later, and consumers would stop at them. */
  async abortOpen() {
    for (const producer of this.#open.keys()) await this.#end(producer, false)
  }

  /** Closes the copiers. Resolves with the transactional ids that may have an open transaction. */
  async close() {
    await Promise.all(this.#copiers.map(({ close }) => close()))
    return this.#copiers.flatMap(({ copier }, number) =>
      this.#idle.includes(copier) ? [] : [this.#transactionalId(number)],
    )
  }

  /** @param {number} number */
  #transactionalId(number) {
    return `tabmq-import:${this.#parts.topic}:${this.#parts.partition}:${number}`
  }

  /** @param {number} producer */
  #copierOf(producer) {
    let copier = this.#open.get(producer) ?? this.#idle.pop()
    if (!copier) {
      const opened = Kafka.openCopier(
        this.#parts.kafka,
        this.#parts.timeout,
        this.#transactionalId(this.#copiers.length),
      )
      this.#copiers.push(opened)
      copier = opened.copier
    }
    this.#open.set(producer, copier)
    return copier
  }

  /**
   * Commits or aborts a producer's transaction. A marker without records before it is left out.
   * @param {number} producer
   * @param {boolean} commits
   */
  async #end(producer, commits) {
    const { topic, partition, signal } = this.#parts
    const copier = this.#open.get(producer)
    if (!copier) return
    await asking(() => copier.endTransaction(topic, partition, commits), signal)
    this.#open.delete(producer)
    this.#idle.push(copier)
  }
}

/**
 * Splits a checked .log file into markers, and runs of batches that one append can write.
 * @param {Uint8Array} log
 * @returns {Generator<Part>}
 */
function* partsOf(log) {
  for (let parts = importSteps(log, 0); parts.length > 0; parts = importSteps(log, parts.at(-1).to)) yield* parts
}
