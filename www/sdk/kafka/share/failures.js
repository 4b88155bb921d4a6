// Tells the program of the records that its share group gives up: those that it has rejected, and those that it has
// released on their last delivery. The protocol does not say which delivery is the last, so this reads the group's
// configs.
import { ConfigResourceTypes } from '../../base/index.js'
import { Admin } from '../admin/index.js'
import { SHARE_EVENTS as EVENTS } from '../consumer/index.js'

const LIMIT_CONFIG = 'share.delivery.count.limit'
/** Kafka's default, for a broker that does not tell its limit. */
const LIMIT_DEFAULT = 5
const DEAD_LETTER_TOPIC_CONFIG = 'errors.deadletterqueue.topic.name'
/** How long the configs are used before they are read again, and how long reading them may take, in ms. */
const FRESH_MS = 1000
const FETCH_TIMEOUT_MS = 5000

/**
 * A record that the program has not accepted. `error`: what its handler has thrown, or null.
 * @typedef {object} Failure
 * @property {string} topic
 * @property {number} partition
 * @property {string} offset
 * @property {number} tries
 * @property {unknown} error
 */

/** Reports the records that one share consumer gives up. */
export class ShareFailures {
  #parts
  /** @type {Promise<Map<string, string | null>> | null} */
  #configs = null
  #fetchedAt = 0
  /** The limit that was read last; at first, the lowest possible one. */
  #limit = 2
  /** @type {Set<Promise<void>>} */
  #pending = new Set()

  /** @param {import('./run.js').ShareRunParts} parts */
  constructor(parts) {
    this.#parts = parts
  }

  /**
   * Reports the record if it is given up.
   * @param {Failure} failure
   * @param {boolean} isRejected
   * @param {Promise<unknown>} stored rejects if the broker has not
   *   taken the acknowledgement: then the record may come again
   */
  add(failure, isRejected, stored) {
    const report = stored
      .then(
        () => this.#report(failure, isRejected),
        () => {},
      )
      .finally(() => this.#pending.delete(report))
    this.#pending.add(report)
  }

  /**
   * Reports the records that are on their last delivery. If a lock expires, no member can report the loss.
   * @param {import('./run.js').Delivery[]} records
   */
  async warnOfLast(records) {
    const { events, log, consumer } = this.#parts
    const isLast = (/** @type {{ deliveryCount: number }} */ { deliveryCount }) => deliveryCount >= this.#limit
    const warned = this.#groupConfigs().then((configs) => {
      this.#limit = Number(configs.get(LIMIT_CONFIG) ?? LIMIT_DEFAULT)
      for (const { topic, partition, message, deliveryCount } of records.filter(isLast)) {
        const details = { groupId: consumer.groupId, topic, partition, offset: message.offset, deliveryCount }
        log.warn('A record has reached its delivery limit: the group drops it unless it is accepted now', details)
        events.emit(EVENTS.LAST_DELIVERY, details)
      }
    })
    // Other redeliveries don't wait for the configs.
    if (records.some(isLast)) await warned
  }

  /** Resolves when all records so far are reported. */
  async reported() {
    await Promise.all(this.#pending)
  }

  /**
   * @param {Failure} failure
   * @param {boolean} isRejected
   */
  async #report(failure, isRejected) {
    const { events, log, consumer } = this.#parts
    const configs = await this.#groupConfigs()
    if (!isRejected && failure.tries < Number(configs.get(LIMIT_CONFIG) ?? LIMIT_DEFAULT)) return
    if (!isRejected) log.warn(`A record is given up after ${failure.tries} deliveries`, failure)
    events.emit(EVENTS.RECORD_FAILED, {
      groupId: consumer.groupId,
      ...failure,
      reason: isRejected ? 'rejected' : 'exhausted',
      deadLetterTopic: configs.get(DEAD_LETTER_TOPIC_CONFIG) || null,
    })
  }

  #groupConfigs() {
    if (!this.#configs || performance.now() > this.#fetchedAt + FRESH_MS) {
      this.#fetchedAt = performance.now()
      this.#configs = this.#fetchConfigs()
    }
    return this.#configs
  }

  /** @returns {Promise<Map<string, string | null>>} */
  async #fetchConfigs() {
    const { shared, consumer, log } = this.#parts
    const admin = new Admin(shared, { timeout: FETCH_TIMEOUT_MS })
    try {
      const group = { type: ConfigResourceTypes.GROUP, name: consumer.groupId }
      const { resources } = await admin.describeConfigs({ resources: [group] })
      return new Map(resources[0].configEntries.map(({ configName, configValue }) => [configName, configValue]))
    } catch (error) {
      log.debug(`The configs of group '${consumer.groupId}' are not known: ${error.message}`, { error })
      return new Map()
    } finally {
      admin.disconnect().catch(() => {})
    }
  }
}
