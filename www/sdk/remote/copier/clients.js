// The clients that all topics of a migration share, and the limit on their work in flight.
import { asking, closingForMany } from '../../platform/index.js'
import { Kafka, topicIdOf } from '../../kafka/index.js'
import { Checkpoints } from './checkpoints.js'
import { STALL_TIMEOUT_MS } from './chunks.js'

/** The most partitions that are read at the same time. Each holds a few chunks in memory. */
const PARTITIONS_MAX = 6
/**
 * Large batches need more memory, so a partition takes one share of PARTITIONS_MAX per this many bytes of batch size.
 */
const BYTES_PER_SHARE = 2 << 20

/**
 * @typedef {Object} CopierOptions
 * @property {Kafka} source
 * @property {Kafka} target
 * @property {string} sourceId names the progress on the target
 * @property {AbortSignal} [signal]
 * @property {{ warn(text: string): void }} log
 */

/** The Kafka clients of one copier, for the source and the target. */
export class Clients {
  #options
  #closing = closingForMany()
  /** @type {(() => Promise<void>)[]} */
  #closers = []
  /** @type {Promise<number> | undefined} */
  #producerId
  #freeShares = PARTITIONS_MAX
  /** @type {{ shares: number, begin: () => void }[]} */
  #waiting = []

  /** @param {CopierOptions} options */
  constructor(options) {
    this.#options = options
    /** The group of the checkpoints, and the transactional id. */
    this.id = `tabmq-migrate.${options.sourceId}`
    this.log = options.log
    this.signal = this.#closing.signal
    this.source = { admin: options.source.admin({ signal: this.signal }), batches: this.#open(options.source) }
    this.target = { admin: options.target.admin({ signal: this.signal }), batches: this.#open(options.target, this.id) }
    options.signal?.addEventListener('abort', this.#onAbort)
    if (options.signal?.aborted) this.#onAbort()
  }

  #onAbort = () => void this.close()

  /**
   * @param {Kafka} kafka
   * @param {string} [transactionalId]
   */
  #open(kafka, transactionalId) {
    const { copier, close } = Kafka.openCopier(kafka, STALL_TIMEOUT_MS, transactionalId)
    this.#closers.push(close)
    return copier
  }

  /** Opens a producer on the target. Once it has written to a partition, the producers of earlier runs can't. */
  async openFencingProducer() {
    this.signal.throwIfAborted()
    const producer = this.#open(this.#options.target, this.id)
    try {
      await asking(() => producer.initOwnEpoch())
      return producer
    } catch (error) {
      if (error?.type !== 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED') throw error
      this.signal.throwIfAborted()
      this.log.warn(
        `Without the permission to Write on TransactionalId '${this.id}', a suspended earlier run can still write to the target. Make sure that none is left`,
      )
      return this.#open(this.#options.target)
    }
  }

  /** Prepares `target.batches` for appends, and resolves with its producer id. A dry run never calls this. */
  producerId() {
    return (this.#producerId ??= asking(() => this.target.batches.init()).then(([id]) => id))
  }

  /**
   * Resolves with undefined if the target lacks the topic.
   * @param {string} topic
   * @param {string} sourceTopicId
   */
  async checkpointsOf(topic, sourceTopicId) {
    const { admin } = this.target
    try {
      return new Checkpoints(admin, this.id, topic, [sourceTopicId, await topicIdOf(admin, topic)])
    } catch (error) {
      if (error?.type !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
    }
  }

  /**
   * Rejects with the signal's reason as soon as it is aborted.
   * @template T
   * @param {() => Promise<T>} work
   */
  call(work) {
    return asking(work, this.#options.signal)
  }

  /**
   * Calls `work` for each item, within the limit. After a failure it begins no further item and aborts `failed`.
   * @template T, R
   * @param {T[]} items
   * @param {number} batchBytesMax
   * @param {(item: T, failed: AbortSignal) => Promise<R>} work
   * @returns {Promise<R[]>}
   */
  async forEach(items, batchBytesMax, work) {
    const shares = Math.min(PARTITIONS_MAX, Math.ceil(batchBytesMax / BYTES_PER_SHARE))
    const failing = new AbortController()
    /** @type {R[]} */
    const results = []
    const entries = items.entries()
    const worker = async () => {
      for (const [at, item] of entries) {
        await new Promise((resolve) => {
          this.#waiting.push({ shares, begin: () => resolve(undefined) })
          this.#startWaitingWork()
        })
        try {
          if (failing.signal.aborted) return
          results[at] = await work(item, failing.signal)
        } catch (error) {
          return failing.abort(error)
        } finally {
          this.#freeShares += shares
          this.#startWaitingWork()
        }
      }
    }
    await Promise.all(Array.from({ length: PARTITIONS_MAX }, worker))
    failing.signal.throwIfAborted()
    return results
  }

  #startWaitingWork() {
    while (this.#waiting.length > 0 && this.#waiting[0].shares <= this.#freeShares) {
      const [{ shares, begin }] = this.#waiting.splice(0, 1)
      this.#freeShares -= shares
      begin()
    }
  }

  async close() {
    this.#options.signal?.removeEventListener('abort', this.#onAbort)
    this.#closing.abort(this.#options.signal?.reason)
    const closed = this.#closers.splice(0).map((close) => close())
    await Promise.allSettled([...closed, this.source.admin.disconnect(), this.target.admin.disconnect()])
  }
}
