// The option `onFailure` of a consumer: what becomes of a record whose handler has failed for good.
import { TabmqOptionError, messageOf, topicOf } from '../../base/index.js'
import { Admin } from '../admin/index.js'
import { Producer } from '../producer/index.js'
import { DeadLetters, letterTopicOf } from './dead-letters.js'
import { EVENTS } from './events.js'

/** Applies `onFailure` to the records that a consumer gives up. */
export class Failures {
  #shared
  #options
  #log
  #events
  /** @type {DeadLetters | null} */
  #letters = null

  /**
   * @param {import('../kafka.js').Shared} shared
   * @param {Pick<import('./consumer.js').ConsumerOptions, 'groupId' | 'onFailure' | 'deadLetterTopic'>} options
   * @param {{ log: import('../common/logger.js').Logger, events: import('../common/client-events.js').ClientEvents }}
   *   told
   */
  constructor(shared, options, { log, events }) {
    this.#shared = shared
    this.#options = options
    this.#log = log
    this.#events = events
  }

  /** False if the consumer crashes instead. */
  get givesUp() {
    return this.#options.onFailure !== 'retry'
  }

  /**
   * Checks that the letters of a topic have another topic.
   * @param {string} topic
   */
  check(topic) {
    if (this.#options.onFailure === 'deadLetter' && this.#letterTopic(topic) === topic)
      throw new TabmqOptionError('deadLetterTopic', 'must be another topic')
  }

  /** @param {string} topic */
  #letterTopic(topic) {
    return topicOf(this.#options.deadLetterTopic ?? letterTopicOf(topic), 'deadLetterTopic')
  }

  /**
   * Skips the record, after its dead letter is stored. Returns false if the brokers did not take the letter.
   * @param {{ topic: string, partition: number, message: import('../../index.js').KafkaMessage, error: any, tries:
   *   number }} failure
   */
  async giveUp({ topic, partition, message, error, tries }) {
    const { groupId, onFailure } = this.#options
    const deadLetterTopic = onFailure === 'deadLetter' ? this.#letterTopic(topic) : null
    const facts = { topic, partition, offset: message.offset, tries, error }
    if (deadLetterTopic) {
      this.#letters ??= new DeadLetters(new Admin(this.#shared, {}), new Producer(this.#shared, {}))
      try {
        await this.#letters.write(deadLetterTopic, message, { topic, partition, group: groupId, tries, error })
      } catch (failure) {
        this.#log.error(`A dead letter was not written: ${failure.message}`, { ...facts, error: failure })
        if (failure.retriable === false && failure.type)
          this.#events.emit(EVENTS.CRASH, { error: failure, groupId, restart: true })
        return false
      }
    }
    const words = deadLetterTopic ? 'A record is a dead letter now' : 'A record was skipped'
    this.#log.warn(`${words}: ${messageOf(error)}`, facts)
    this.#events.emit(EVENTS.RECORD_FAILED, { groupId, ...facts, deadLetterTopic })
    return true
  }

  async close() {
    await this.#letters?.close()
    this.#letters = null
  }
}
