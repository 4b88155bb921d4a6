// Fits the topics of the files to the cluster, so that none of them keeps it from starting.
import { topicOf } from '../../../base/index.js'
import { UNKNOWN } from '../compose/shell.js'

/** @typedef {import('../../../index.js').TopicSpec} TopicSpec */

/** Of one request to the brokers. */
const PARTITIONS_MAX = 10_000

/**
 * Of topics with the same name, the first counts, as in Kafka.
 * @param {TopicSpec[]} topics
 * @param {{ count: number, taken: string[], refusalOf: import('./kafka.js').RefusalOf }} cluster taken: by `--topic`
 * @param {import('./kafka.js').Warn} warn @returns {TopicSpec[]}
 */
export function usableTopics(topics, { count, taken, refusalOf }, warn) {
  // In Kafka's metrics, a dot and an underscore are the same, so such names collide.
  const keyOf = (/** @type {string} */ name) => name.replaceAll('.', '_')
  const names = new Map(taken.map((name) => [keyOf(name), name]))
  /** @type {string[]} */ const lowered = []
  const usable = topics.flatMap(({ topic, numPartitions = -1, replicationFactor = -1, configEntries = [] }) => {
    const other = names.get(keyOf(topic))
    const problem = problemOf(topic, numPartitions) ?? (other && other !== topic && `it collides with ${other}`)
    if (problem) warn(`ignored the topic '${topic.replaceAll(UNKNOWN, '…').slice(0, 300)}': ${problem}`)
    if (problem || other) return []
    names.set(keyOf(topic), topic)
    if (replicationFactor > count) lowered.push(topic)
    const entries = [...new Map(configEntries.map(({ name, value }) => [name, String(value)]))].flatMap(
      ([name, value]) => {
        const refusal = refusalOf(name, value, true)
        if (refusal) warn(`ignored a config of the topic ${topic}: ${refusal}`)
        const isTooMany = name === 'min.insync.replicas' && Number(value) > count
        return refusal ? [] : { name, value: isTooMany ? String(count) : value }
      },
    )
    return { topic, numPartitions, replicationFactor: Math.min(replicationFactor, count), configEntries: entries }
  })
  if (lowered.length > 0)
    warn(
      `the replicas of these topics are lowered to ${count}, the number of brokers (--brokers): ${lowered.join(', ')}`,
    )
  return usable
}

/** @param {string} topic @param {number} partitions */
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
