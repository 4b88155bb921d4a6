// How far the queues with `x-kafka-topic` have read their topics. src/kafka/files/positions.rs reads and writes their
// records.
import { queuePositions } from '../tabmq.js'

/**
 * `queue`: its id in the journal.
 * @typedef {object} Position
 * @property {number} queue
 * @property {string} topic
 * @property {number} partition
 * @property {number} offset
 */

/** Collects the latest positions of a journal. Those in a topic that was deleted are left out. */
export class Positions {
  #topics
  /** @type {Map<string, Position>} */
  #latest = new Map()

  /** @param {Map<string, string>} ids the ids of the topics, by name */
  constructor(ids) {
    this.#topics = new Map([...ids].map(([topic, id]) => [id, topic]))
  }

  /** @param {Uint8Array} batches the journal's next batches */
  read(batches) {
    for (const { queue, partition, topicId, offset } of queuePositions(batches)) {
      const key = `${queue} ${partition}`
      const topic = this.#topics.get(topicId)
      this.#latest.delete(key)
      if (topic) this.#latest.set(key, { queue, topic, partition, offset })
    }
  }

  clear() {
    this.#latest.clear()
  }

  /** @param {Set<string>} topics */
  within(topics) {
    return [...this.#latest.values()].filter(({ topic }) => topics.has(topic))
  }
}
