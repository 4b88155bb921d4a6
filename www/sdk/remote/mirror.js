// Copies topics from one cluster to another. docs/brokers/external.md says what it promises; mirrored-topic.js does the
// work.
import {
  CHANGES_TOPIC,
  JOURNAL_TOPIC,
  TabmqOptionError,
  abortSignal,
  anything,
  by,
  check,
  flag,
  func,
  topicOf,
} from '../base/index.js'
import { asking, closingForMany } from '../platform/index.js'
import { Kafka } from '../kafka/index.js'
import { defaultRetention } from '../files/index.js'
import { MirroredTopic } from './mirrored-topic.js'

const OPTIONS = {
  from: anything,
  to: anything,
  topics: anything,
  follow: by(flag, false),
  onProgress: func,
  signal: abortSignal,
}

/** @type {typeof import('../index.js').mirror} */
export async function mirror(given) {
  const { from, to, topics, follow, onProgress, signal } = check(given ?? {}, OPTIONS)
  if (!Array.isArray(topics) || topics.length === 0) throw new TabmqOptionError('topics', 'must be a list of topics')
  const names = [...new Set(topics.map((topic) => topicOf(topic, 'topics')))]
  // Its events name the ids of the source's topics, and would replace the unsent changes of the target's tables.
  if (names.includes(CHANGES_TOPIC)) throw new TabmqOptionError('topics', `'${CHANGES_TOPIC}' is an internal topic`)
  const clusters = { source: kafkaOf(from, 'from'), target: kafkaOf(to, 'to') }
  if (names.includes(JOURNAL_TOPIC))
    clusters.source
      .logger()
      .namespace('Mirror')
      .warn(
        `In a copy of ${JOURNAL_TOPIC}, queues with x-kafka-topic repeat their messages. Use migrate to move queues`,
      )

  return asking(async () => {
    const [sourceId, targetId] = await Promise.all(
      [clusters.source, clusters.target].map((kafka) => clusterId(kafka, signal)),
    )
    if (sourceId === targetId) throw new TabmqOptionError('to', 'must be another cluster')
    const targetRetention = await ownDefaultRetention(to, clusters.target, signal)

    // The first failure ends the copies of all topics.
    const ending = closingForMany()
    const end = () => ending.abort(signal?.reason)
    signal?.addEventListener('abort', end)
    try {
      const copies = names.map(async (topic) => {
        const options = {
          ...clusters,
          topic,
          id: `mirror.${sourceId}.${topic}`,
          targetRetention,
          follow,
          onProgress,
          signal: ending.signal,
        }
        return new MirroredTopic(options).run().catch((error) => {
          ending.abort(error)
          throw error
        })
      })
      const results = await Promise.allSettled(copies)
      ending.signal.throwIfAborted()
      return { records: results.reduce((sum, result) => sum + /** @type {any} */ (result).value, 0) }
    } finally {
      signal?.removeEventListener('abort', end)
    }
  })
}

/**
 * @param {any} end
 * @param {string} option
 * @returns {Kafka}
 */
function kafkaOf(end, option) {
  const kafka = typeof end?.kafka === 'function' ? end.kafka({ clientId: 'tabmq-mirror' }) : end
  if (kafka instanceof Kafka) return kafka
  throw new TabmqOptionError(option, 'must be a cluster of tabmq, or what connectKafka returns')
}

/**
 * The default retention of a cluster that this program runs. Other clusters are not asked, because reading their
 * brokers' configs needs a permission.
 * @param {Partial<import('../index.js').Cluster>} end as the user has given it
 * @param {Kafka} kafka its clients
 * @param {AbortSignal | undefined} signal
 */
export async function ownDefaultRetention(end, kafka, signal) {
  if (typeof end.kafka !== 'function') return undefined
  const admin = kafka.admin({ signal })
  return defaultRetention(admin).finally(() => admin.disconnect().catch(() => {}))
}

/**
 * @param {Kafka} kafka
 * @param {AbortSignal | undefined} signal
 */
async function clusterId(kafka, signal) {
  const admin = kafka.admin({ signal })
  try {
    return (await admin.describeCluster()).clusterId
  } finally {
    admin.disconnect().catch(() => {})
  }
}
