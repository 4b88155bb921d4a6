// The topics and partitions of one poll, and how many records they have left for a consumer.

/** @import { BrokerProgress, Log, Probe } from './progress.js' */

/**
 * A partition whose current leader has answered the poll.
 * @typedef {object} Partition
 * @property {string} topic
 * @property {number} index
 * @property {Log} log
 */

/** An index of the logs that the partitions' leaders have reported. It also runs the searches that `lag` needs. */
export class Logs {
  /** The broker with the newest metadata. Undefined if none knows that its own is current. */
  newest

  /** True if a search has begun or advanced. The next poll can then find out more, even if the cluster is idle. */
  hasNewProbes = false

  /** When the brokers were last reset, or 0. */
  resetAt

  #topics
  #logs

  /**
   * The searches that this poll has needed, which the next one continues. A probe's `from` advances to the next record.
   * @type {Map<string, Probe>}
   */
  #searches = new Map()

  #earlierSearches

  /**
   * @param {BrokerProgress[]} brokers
   * @param {Logs} [last] the logs of the last poll, whose probes the brokers have answered
   */
  constructor(brokers, last) {
    const current = brokers.filter(({ metadataOffset }) => metadataOffset !== null)
    current.sort((one, other) => Number(other.metadataOffset) - Number(one.metadataOffset))
    this.newest = current.at(0)
    this.resetAt = Math.max(0, ...brokers.map(({ resetAt }) => resetAt))
    this.#topics = new Map(this.newest?.topics.map((topic) => [topic.name, topic]))

    const logs = current.flatMap((broker) => broker.logs)
    this.#logs = new Map(logs.map((log) => [`${log.topicId} ${log.partition} ${log.epoch}`, log]))

    this.#earlierSearches = last && last.#searches
    for (const [index, probe] of last?.probes().entries() ?? []) {
      const result = current.map((broker) => broker.searchResults[index]).find(Boolean)
      if (!result) continue
      this.hasNewProbes ||= !result.isRecord && result.offset !== probe.from
      probe.from = result.offset
    }
  }

  /** The probes that the next poll must send to the brokers. */
  probes() {
    return [...this.#searches.values()]
  }

  /** @param {string} topic */
  idOf(topic) {
    return this.#topics.get(topic)?.id
  }

  /**
   * The numbers of a topic's partitions, or an empty list if there is no such topic.
   * @param {string} topic
   */
  indexesOf(topic) {
    return [...(this.#topics.get(topic)?.leaderEpochs.keys() ?? [])]
  }

  /**
   * Looks up a partition. Returns undefined unless its current leader has answered.
   * @param {string} topic
   * @param {number} index
   * @returns {Partition | undefined}
   */
  partition(topic, index) {
    const metadata = this.#topics.get(topic)
    const log = this.#logs.get(`${metadata?.id} ${index} ${metadata?.leaderEpochs[index]}`)
    return log && { topic, index, log }
  }

  /**
   * The partitions whose leaders have answered.
   * @param {Iterable<string>} topics
   */
  partitions(topics = this.#topics.keys()) {
    return [...topics].flatMap((topic) => this.indexesOf(topic).flatMap((index) => this.partition(topic, index) ?? []))
  }

  /**
   * The number of offsets from the first record that a consumer may still get to the log's end. They may include
   * transaction markers and aborted records, but the result becomes 0 in a later poll if there is nothing else.
   * @param {Log} log
   * @param {number} position
   * @param {boolean} readCommitted
   */
  lag(log, position, readCommitted) {
    const from = Math.max(position, log.start)
    if (from >= log.end) return 0

    const first = { topicId: log.topicId, partition: log.partition, from, readCommitted }
    const key = JSON.stringify({ ...first, epoch: log.epoch })
    const probe = this.#searches.get(key) ?? this.#earlierSearches?.get(key) ?? first
    this.#searches.set(key, probe)
    this.hasNewProbes ||= probe === first
    return Math.max(log.end - probe.from, 0)
  }

  /**
   * The lag of a client id. Aborted records don't count if all its readers use `read_committed`. Closed readers matter
   * only if none is open.
   * @param {Log} log
   * @param {number} position
   * @param {string | undefined} clientId
   */
  lagOf(log, position, clientId) {
    if (position >= log.end) return 0
    const all = log.readers.filter((reader) => reader.clientId === clientId)
    const readers = all.some(({ isOpen }) => isOpen) ? all.filter(({ isOpen }) => isOpen) : all
    return this.lag(log, position, readers.length > 0 && readers.every(({ readCommitted }) => readCommitted))
  }
}
