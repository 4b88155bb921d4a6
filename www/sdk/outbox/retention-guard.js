// Keeps the records of the outbox and its dead letters from expiring, also in a topic that was deleted and created
// again.
import { ConfigResourceTypes } from '../base/index.js'
import { KEEP, letterTopicOf, ownConfigs, topicIdOf } from '../kafka/index.js'
import { groupFor } from './progress.js'

/** @typedef {import('../kafka/admin/admin.js').Admin} Admin */

/** A dead letter has its record's timestamp, which is in the future after the clock was set back. */
const ANY_TIMESTAMP = { name: 'message.timestamp.after.max.ms', value: '9223372036854775807' }

const DEAD_LETTER_CONFIGS = [
  ...KEEP,
  ANY_TIMESTAMP,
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
    return this.#keep(topic, async () => KEEP)
  }

  /**
   * Ensures that the dead-letter topic exists and keeps its records. Configs that the program has set on it stay.
   * @param {string} topic
   */
  letters(topic) {
    return this.#keep(topic, async () => {
      const existing = await ownConfigs(this.#admin, ConfigResourceTypes.TOPIC, topic).catch(unlessUnknown)
      return DEAD_LETTER_CONFIGS.filter(({ name }) => existing?.[name] === undefined)
    })
  }

  /**
   * @param {string} topic
   * @param {() => Promise<typeof KEEP>} configs
   */
  async #keep(topic, configs) {
    const configuredId = this.#ids.get(topic)
    if (configuredId && configuredId === (await topicIdOf(this.#admin, topic).catch(unlessUnknown))) return configuredId
    await this.#admin.ensureTopics({ topics: [{ topic, configEntries: await configs() }] })
    const id = await topicIdOf(this.#admin, topic)
    this.#ids.set(topic, id)
    return id
  }
}

/**
 * Leaves out of an existing topic's spec what would harm an outbox's unsent records. A retention would let them go
 * before `upstream` undoes it, and more partitions would let a key's later records overtake them.
 * @param {Admin} admin
 * @param {import('../index.js').TopicSpec} spec with `numPartitions` and `replicaAssignment` only if they are unmet
 */
export async function sparingOutbox(admin, spec) {
  const { numPartitions, replicaAssignment = [], configEntries = [], ...rest } = spec
  const others = configEntries.filter(({ name }) => !KEEP.some((kept) => kept.name === name))
  if (others.length === configEntries.length && !numPartitions && replicaAssignment.length === 0) return spec
  if (!(await isOutboxTopic(admin, spec.topic))) return spec

  const offsets = await admin.fetchTopicOffsets(spec.topic)
  if (offsets.every(({ low, high }) => low === high)) return { ...spec, configEntries: others }
  const existing = replicaAssignment.filter(({ partition }) => partition < offsets.length)
  return { ...rest, configEntries: others, replicaAssignment: existing }
}

/**
 * An outbox's topic has `KEEP`, and offsets of the outbox's group. Those may have expired, or never have been
 * committed, so a dead-letter topic with the config that only an outbox sets counts too.
 * @param {Admin} admin
 * @param {string} topic
 */
async function isOutboxTopic(admin, topic) {
  const own = await ownConfigs(admin, ConfigResourceTypes.TOPIC, topic)
  if (KEEP.some(({ name, value }) => own[name] !== value)) return false

  const letters = await ownConfigs(admin, ConfigResourceTypes.TOPIC, letterTopicOf(topic)).catch(unlessUnknown)
  if (letters?.[ANY_TIMESTAMP.name] === ANY_TIMESTAMP.value) return true
  return (await admin.fetchOffsets({ groupId: groupFor(topic) })).some((one) => one.topic === topic)
}

/**
 * A name that is too long, as that of a long topic's dead letters may be, belongs to no topic either.
 * @param {{ type?: string }} error
 */
function unlessUnknown(error) {
  if (error.type !== 'UNKNOWN_TOPIC_OR_PARTITION' && error.type !== 'INVALID_TOPIC_EXCEPTION') throw error
  return undefined
}
