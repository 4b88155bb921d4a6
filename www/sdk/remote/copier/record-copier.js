// Copies the records of a migration. It creates no topic, and writes nothing to the source.
import { Clients } from './clients.js'
import { SharedTopicCopy } from './shared-topic-copy.js'
import { TopicCopy } from './topic-copy.js'

/**
 * `sourceTopicId` must be the same in each run.
 * @typedef {object} Topic
 * @property {string} topic
 * @property {string} sourceTopicId
 */

/** Makes the copies of topics. Use one for all of them, because it limits the partitions that are read at once. */
export class RecordCopier {
  #clients

  /** @param {import('./clients.js').CopierOptions} options */
  constructor(options) {
    this.#clients = new Clients(options)
  }

  /** The name of its group and its transactional id on the target. */
  get id() {
    return this.#clients.id
  }

  /**
   * Finds out how far a topic has been copied. Only reads, and the target may lack the topic.
   * @param {Topic} topic
   */
  inspect({ topic, sourceTopicId }) {
    return this.#clients.call(() => TopicCopy.inspect(this.#clients, topic, sourceTopicId))
  }

  /**
   * Like `inspect`, for a topic that gets other records on the target, too.
   * @param {Topic} topic
   */
  inspectShared({ topic, sourceTopicId }) {
    return this.#clients.call(() => SharedTopicCopy.inspect(this.#clients, topic, sourceTopicId))
  }

  close() {
    return this.#clients.close()
  }
}
