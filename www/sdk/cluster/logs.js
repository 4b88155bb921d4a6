// Lists the partitions' offsets and deletes old records, for `reset` and `advanceTime`. It goes through the brokers'
// workers, because DeleteRecords refuses a compacted topic, and would hit a new topic that has the name of a deleted
// one.
import { JOURNAL_TOPIC } from '../base/index.js'
import { sleep } from '../platform/index.js'
import { isFrozen } from '../broker/index.js'

/** @import { ListedPartition, LogList, LogStart, ToBroker } from '../messages.js' */
/**
 * A partition whose leader has reported its log.
 * @typedef {ListedPartition & { log: NonNullable<ListedPartition['log']> }} LedPartition
 */

/** The pause between two lists while a partition has no leader, in ms. */
const RETRY_MS = 5
/** The most topics that an error names. */
const NAMES_MAX = 10

/** @param {Pick<ListedPartition, 'topicId' | 'index'>} partition */
export const keyOf = ({ topicId, index }) => `${topicId} ${index}`

/**
 * The names of the partitions' topics, for an error.
 * @param {ListedPartition[]} partitions
 */
export function topicNames(partitions) {
  return [...new Set(partitions.map(({ topic }) => topic))].slice(0, NAMES_MAX).join(', ')
}

/** Lists and trims logs by messages to the brokers' workers. */
export class Logs {
  #workers
  #feed

  /**
   * The log start offsets that the last reset has set.
   * @type {LogStart[]}
   */
  #resetStarts = []

  /**
   * @param {import('./workers.js').Workers} workers
   * @param {import('../events/feed.js').Feed} feed
   * @param {AbortSignal} closed
   */
  constructor(workers, feed, closed) {
    this.#workers = workers
    this.#feed = feed

    // A broker that starts may have missed the reset, and has in any case forgotten where it was.
    const unwatch = feed.watch(({ type, state, broker }) => {
      if (type === 'brokerState' && state === 'running' && this.#resetStarts.length > 0 && workers.isUp(broker))
        void this.#ask(broker, { type: 'trimLogs', starts: this.#resetStarts, isReset: true })
    })
    closed.addEventListener('abort', unwatch)
  }

  /**
   * The partitions by the newest metadata, each with what its leader says. Undefined if no broker has the metadata.
   * @returns {Promise<LogList | undefined>}
   */
  async list() {
    const answers = /** @type {(LogList | null)[]} */ (await this.#askAll({ type: 'listLogs' }))
    const lists = answers.flatMap((list) => (list && list.replayed !== null ? [list] : []))
    const newest = lists.sort((one, other) => Number(other.replayed) - Number(one.replayed)).at(0)
    if (!newest) return undefined

    const led = lists.flatMap(({ partitions }) => partitions.filter(({ log }) => log !== null))
    const logs = new Map(led.map((partition) => [`${keyOf(partition)} ${partition.epoch}`, partition.log]))
    const partitions = newest.partitions.map((partition) => ({
      ...partition,
      log: logs.get(`${keyOf(partition)} ${partition.epoch}`) ?? null,
    }))
    return { ...newest, partitions }
  }

  /**
   * Like `list`, but waits until a broker has the metadata. A broker that is starting does not have it yet.
   * @param {AbortSignal} signal
   */
  async listWhenReady(signal) {
    for (;;) {
      signal.throwIfAborted()
      const list = await this.list()
      if (list) return list
      await sleep(RETRY_MS, signal)
    }
  }

  /**
   * Like `list`, but waits until each partition has a leader. It leaves out the queue server's journal.
   * @param {AbortSignal} signal
   * @param {(reason: string) => void} waitsFor is called with the reason of each wait
   */
  async listLed(signal, waitsFor) {
    for (;;) {
      signal.throwIfAborted()
      const list = await this.list()
      const partitions = list?.partitions.filter(({ topic }) => topic !== JOURNAL_TOPIC) ?? []
      const leaderless = partitions.filter(({ log }) => log === null)
      if (list && leaderless.length === 0) return { ...list, partitions: /** @type {LedPartition[]} */ (partitions) }

      waitsFor(list ? `some partitions have no leader (${topicNames(leaderless)})` : 'no broker answers')
      await sleep(RETRY_MS, signal)
    }
  }

  /**
   * Deletes the records below `starts` in the replicas of all running brokers.
   * @param {LogStart[]} starts
   * @param {{ isReset: boolean }} how see `Trim` in src/kafka/replica/maintenance/trimming.rs
   */
  async trim(starts, { isReset }) {
    if (isReset) this.#resetStarts = starts

    // Only a reset repairs the links. Otherwise a broker that is cut off deletes these records when it has caught up.
    await this.#askAll({ type: 'trimLogs', starts, isReset }, (id) => isReset || this.#isInSync(id, starts))
  }

  /**
   * True if a broker is in the ISR of any of these partitions.
   * @param {number} id
   * @param {LogStart[]} partitions
   */
  #isInSync(id, partitions) {
    const { topics } = this.#feed.model
    return partitions.some(({ topic, index }) => topics.get(topic)?.[index]?.isr.includes(id) ?? true)
  }

  /**
   * @param {ToBroker} message
   * @param {(id: number) => boolean} [isAwaited]
   */
  #askAll(message, isAwaited) {
    const awake = this.#workers.reach().up.filter((id) => !isFrozen(this.#workers.running(id)))
    return Promise.all(awake.map((id) => this.#ask(id, message, isAwaited)))
  }

  /**
   * Sends a message to a broker's worker, and resolves with its answer. Resolves with null if the broker ends first, or
   * is no longer awaited.
   * @param {number} id
   * @param {ToBroker} message
   * @param {(id: number) => boolean} isAwaited
   * @returns {Promise<unknown>}
   */
  #ask(id, message, isAwaited = () => true) {
    const { port1, port2 } = new MessageChannel()

    return new Promise((resolve) => {
      const unwatch = this.#feed.watch(({ type }) => {
        if (type === 'workerState' && !this.#workers.isUp(id)) end(null)
        if (type === 'partitionChanged' && !isAwaited(id)) end(null)
      })

      /** @param {unknown} answer */
      function end(answer) {
        unwatch()
        port1.close()
        resolve(answer)
      }

      port1.onmessage = ({ data }) => end(data)
      // In Node, a worker that never answers would keep the process alive.
      Object(port1).unref?.()
      this.#workers.running(id).postMessage(message, [port2])
      if (!isAwaited(id)) end(null)
    })
  }
}
