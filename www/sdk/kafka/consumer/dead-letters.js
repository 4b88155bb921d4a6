// Dead letters: copies of the records that a program could not process, in a topic of their own. Their headers have the
// names that share groups use (KIP-1191).
import { ConfigResourceTypes, messageOf } from '../../base/index.js'
import { replicationFactorOf } from '../admin/index.js'

/** Configs of a topic whose records nobody has dealt with yet: they must not expire. */
export const KEEP = [
  { name: 'cleanup.policy', value: 'delete' },
  { name: 'retention.ms', value: '-1' },
  { name: 'retention.bytes', value: '-1' },
]

/** Room for the headers that a letter adds to its record, in bytes. */
const HEADERS_BYTES = 64 * 1024
const BATCH_BYTES_CONFIG = 'max.message.bytes'

/**
 * The topic for the dead letters of a topic, unless the program names one.
 * @param {string} topic
 */
export const letterTopicOf = (topic) => `dlq.${topic}`

/**
 * Which record it was, and why it is a dead letter.
 * @typedef {object} DeadLetterInfo
 * @property {string} topic
 * @property {number} partition
 * @property {string | undefined} group
 * @property {number} tries how often it was processed without success
 * @property {Error} error
 */

/** Writes one consumer's dead letters. */
export class DeadLetters {
  #admin
  #producer

  /**
   * The topics that exist.
   * @type {Set<string>}
   */
  #topics = new Set()

  /**
   * @param {Pick<import('../../index.js').Admin, 'createTopics' | 'describeConfigs' | 'describeTopics' | 'listTopics' |
   *   'disconnect'>} admin
   * @param {Pick<import('../../index.js').Producer, 'send' | 'disconnect'>} producer
   */
  constructor(admin, producer) {
    this.#admin = admin
    this.#producer = producer
  }

  /**
   * Creates a topic that takes the dead letters of a source. If the topic exists, its configs are left as the program
   * has set them.
   * @param {string} topic
   * @param {string} source
   */
  async #prepare(topic, source) {
    if (this.#topics.has(topic)) return
    const replicationFactor = await replicationFactorOf(this.#admin, source)
    const create = (/** @type {typeof KEEP} */ more) =>
      this.#admin.createTopics({ topics: [{ topic, replicationFactor, configEntries: [...KEEP, ...more] }] })
    try {
      const resource = { type: ConfigResourceTypes.TOPIC, name: source, configNames: [BATCH_BYTES_CONFIG] }
      const [{ configEntries }] = (await this.#admin.describeConfigs({ resources: [resource] })).resources
      await create([{ name: BATCH_BYTES_CONFIG, value: String(Number(configEntries[0].configValue) + HEADERS_BYTES) }])
    } catch (error) {
      // A real Kafka may not allow this client to read the config, to raise it, or to create a topic that exists.
      if (error.code === undefined || error.retriable) throw error
      if (!(await this.#admin.listTopics()).includes(topic)) await create([])
    }
    this.#topics.add(topic)
  }

  /**
   * Resolves when the letter is stored.
   * @param {string} letterTopic
   * @param {import('../../index.js').KafkaMessage} record
   * @param {DeadLetterInfo} facts
   */
  async write(letterTopic, { key, value, headers, offset, timestamp }, { topic, partition, group, tries, error }) {
    await this.#prepare(letterTopic, topic)
    const details = {
      topic,
      partition: String(partition),
      offset,
      ...(group !== undefined && { group }),
      'delivery.count': String(tries),
      message: messageOf(error),
    }
    const errorHeaders = Object.fromEntries(
      Object.entries(details).map(([name, text]) => [`__dlq.errors.${name}`, text]),
    )
    const message = { key, value, timestamp, headers: { ...headers, ...errorHeaders } }
    await this.#producer.send({ topic: letterTopic, messages: [message] })
  }

  /** Disconnects at once. A dead letter that is being written may or may not be stored. */
  async close() {
    await Promise.allSettled([this.#admin.disconnect(), this.#producer.disconnect({ force: true })])
  }
}
