// Keeps the records of the outbox and its dead letters from expiring, also in a topic that was deleted and created
// again.
import { ConfigResourceTypes } from '../base/index.js'
import { KEEP, POLICY, askUntil, ownConfigs, replicationFactorOf, topicIdOf, unlessUnknown } from '../kafka/index.js'

/** @typedef {import('../kafka/admin/admin.js').Admin} Admin */

const { BROKER, TOPIC } = ConfigResourceTypes
/** The pause before a missing topic is asked for again, in ms. */
const PAUSE_MS = 10

const NO_RETENTION = KEEP.filter(({ name }) => name !== POLICY)

const DEAD_LETTER_CONFIGS = [
  ...KEEP,
  // A dead letter has its record's timestamp, which is in the future after the clock was set back.
  { name: 'message.timestamp.after.max.ms', value: '9223372036854775807' },
  // A dead letter is larger than its record, and is not compressed.
  { name: 'max.message.bytes', value: String(100 << 20) },
]

/** Sets the configs that turn retention off for the outbox's topics. */
export class RetentionGuard {
  #admin

  /**
   * The id that each topic had when this tab set its configs.
   * @type {Map<string, string>}
   */
  #ids = new Map()

  /** @param {Admin} admin */
  constructor(admin) {
    this.#admin = admin
  }

  /**
   * Ensures that the outbox's topic exists and keeps its records. Resolves with the topic's id.
   * @param {string} topic
   */
  records(topic) {
    return this.#keep(
      topic,
      // A table compacts a new topic only if it has no policy of its own.
      async () => ({ topic, configEntries: (await this.#mayCompactByDefault()) ? KEEP : NO_RETENTION }),
      (own) => NO_RETENTION.filter(({ name, value }) => own[name] !== value),
    )
  }

  async #mayCompactByDefault() {
    const { brokers } = await this.#admin.describeCluster()
    const resources = [{ type: BROKER, name: String(brokers[0].nodeId), configNames: ['log.cleanup.policy'] }]
    // The broker may be down, or keep its configs to itself.
    const described = await this.#admin.describeConfigs({ resources }).catch(() => undefined)
    return described?.resources[0].configEntries[0]?.configValue !== 'delete'
  }

  /**
   * Ensures that the dead-letter topic exists and keeps its records. Configs that the program has set on it stay.
   * @param {string} topic
   * @param {string} source a new topic gets as many replicas as this one has
   */
  letters(topic, source) {
    return this.#keep(
      topic,
      async () => {
        const replicationFactor = await replicationFactorOf(this.#admin, source)
        return { topic, replicationFactor, configEntries: DEAD_LETTER_CONFIGS }
      },
      (own) => DEAD_LETTER_CONFIGS.filter(({ name }) => own[name] === undefined),
    )
  }

  /**
   * @param {string} topic
   * @param {() => Promise<import('../index.js').TopicSpec>} spec for a topic that is missing
   * @param {(own: Record<string, string>) => typeof KEEP} configs the ones to set, given the topic's own
   */
  #keep(topic, spec, configs) {
    const admin = this.#admin
    return againWhileMissing(async () => {
      let id = await topicIdOf(admin, topic).catch(unlessUnknown)
      if (id && id === this.#ids.get(topic)) return id
      // A topic that is deleted again would never get leaders.
      if (!id) await admin.createTopics({ topics: [await spec()], waitForLeaders: false })
      id ??= await topicIdOf(admin, topic)

      const configEntries = configs(await ownConfigs(admin, TOPIC, topic))
      if (configEntries.length > 0)
        await admin.alterConfigs({ resources: [{ type: TOPIC, name: topic, configEntries }] })
      this.#ids.set(topic, id)
      return id
    })
  }
}

/**
 * Repeats work that creates its topics, for some seconds, while a broker lags or a reset deletes them again.
 * @template T
 * @param {() => Promise<T>} work
 */
export async function againWhileMissing(work) {
  /** @type {Promise<T> | undefined} */
  let last
  const isMissing = (/** @type {{ type?: string }} */ { type }) => type === 'UNKNOWN_TOPIC_OR_PARTITION'
  await askUntil(
    () =>
      (last = work()).then(
        () => true,
        (error) => !isMissing(error),
      ),
    PAUSE_MS,
  )
  return /** @type {Promise<T>} */ (last)
}
