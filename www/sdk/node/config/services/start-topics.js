// Fits the topics of the files to the cluster, so that none of them keeps it from starting.
import { topicOf } from '../../../base/index.js'
import { UNKNOWN } from '../compose/shell.js'

/** @typedef {import('../../../index.js').TopicSpec} TopicSpec */

/** The most partitions that one request to the brokers can create. */
const PARTITIONS_MAX = 10_000

/**
 * Drops or adjusts, with a warning, the topics that the brokers would refuse. Of topics with the same name, the first
 * counts, as in Kafka.
 * @param {import('./kafka-topics.js').Topic[]} topics
 * @param {import('./kafka.js').Limits & { taken: string[], setup: import('./setup-commands.js').SetupCommands }}
 *   cluster taken: by `--topic`
 * @param {import('./kafka.js').Warn} warn
 * @returns {{ topics: TopicSpec[], alteredTopics: TopicSpec[] }} `alteredTopics` has the configs for topics that exist
 */
export function usableTopics(topics, { count, countIs, taken, refusalOf, setup }, warn) {
  // In Kafka's metrics, a dot and an underscore are the same, so such names collide.
  const keyOf = (/** @type {string} */ name) => name.replaceAll('.', '_')
  const names = new Map(taken.map((name) => [keyOf(name), name]))
  /** @type {string[]} */
  const lowered = []
  /** @type {string[]} */
  const undecided = []
  /** @type {Map<string[], import('./setup-commands.js').AppliedExtent>} */
  const applied = new Map()
  /** @type {TopicSpec[]} */
  const alteredTopics = []
  const usable = topics.flatMap((spec) => {
    const { topic, numPartitions = -1, replicationFactor = -1, configEntries = [], service, commands = [] } = spec
    // One command of rpk can create several topics.
    const mark = (/** @type {import('./setup-commands.js').AppliedExtent} */ how) => {
      for (const words of commands) applied.set(words, (applied.get(words) ?? how) === how ? how : 'some')
    }

    const ofService = service === undefined ? '' : ` of ${service}`
    const existingName = names.get(keyOf(topic))
    const problem =
      problemOf(topic, numPartitions) ?? (existingName && existingName !== topic && `it collides with ${existingName}`)
    const shown = topic.replaceAll(UNKNOWN, '…').slice(0, 300)
    if (problem) warn(`ignored ${/^…+$/.test(shown) ? 'a topic' : `the topic '${shown}'`}${ofService}: ${problem}`)
    mark(problem ? 'none' : 'all')
    if (problem || existingName) return []

    if (spec.isVague) {
      warn(`the topic ${topic}${ofService} gets defaults for the settings that only running the commands would tell`)
      mark('some')
    }
    if (spec.isUndecided) undecided.push(topic + ofService)
    names.set(keyOf(topic), topic)
    if (replicationFactor > count) lowered.push(topic)

    const entries = [...new Map(configEntries.map(({ name, value }) => [name, String(value)]))].flatMap(
      ([name, value]) => {
        const refusal = refusalOf(name, value, true)
        if (refusal) warn(`ignored a config of the topic ${topic}: ${refusal}`)
        if (refusal) mark('some')
        const isTooMany = name === 'min.insync.replicas' && Number(value) > count
        return refusal ? [] : { name, value: isTooMany ? String(count) : value }
      },
    )
    const altered = new Set(spec.altered)
    if (altered.size > 0) alteredTopics.push({ topic, configEntries: entries.filter(({ name }) => altered.has(name)) })
    return { topic, numPartitions, replicationFactor: Math.min(replicationFactor, count), configEntries: entries }
  })

  for (const [words, how] of applied) setup.mark(words, how)
  if (undecided.length > 0)
    warn(`these topics are created, although tabmq can't tell whether their script gets there: ${undecided.join(', ')}`)
  if (lowered.length > 0)
    warn(`the replicas of these topics are lowered to ${count}, ${countIs}: ${lowered.join(', ')}`)
  return { topics: usable, alteredTopics }
}

/**
 * @param {string} topic
 * @param {number} partitions
 */
function problemOf(topic, partitions) {
  if (topic.includes(UNKNOWN)) return "only running the file's commands would tell its name. Use --topic"
  if (/^__(consumer_offsets|transaction_state|share_group_state|cluster_metadata|queues)$/.test(topic))
    return 'the brokers create it themselves'
  if (partitions > PARTITIONS_MAX) return `it has more than ${PARTITIONS_MAX} partitions`
  try {
    topicOf(topic)
    return undefined
  } catch {
    return 'a name has 1 to 249 letters, digits, dots, dashes or underscores'
  }
}
