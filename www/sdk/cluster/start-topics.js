// The topics that a cluster has from its start.
import { TabmqOptionError, list, topicOf } from '../base/index.js'

/** @typedef {import('../index.js').TopicSpec} TopicSpec */

/** The option `topics`, in the form of `createTopics`. @param {unknown} given @returns {TopicSpec[]} */
export function startTopics(given) {
  if (!list.check(given)) throw new TabmqOptionError('topics', "must be a list, such as ['orders:3']")
  const specs = /** @type {(string | TopicSpec)[]} */ (given).map((it) => (typeof it === 'string' ? parse(it) : it))
  const names = new Set()
  for (const { topic } of specs) {
    if (names.has(topicOf(topic, 'topics'))) throw new TabmqOptionError('topics', `has '${topic}' twice`)
    names.add(topic)
  }
  return structuredClone(specs)
}

/** @param {string} text */
function parse(text) {
  const [, topic, partitions = -1, replicas = -1] = /^([^:]*)(?::([1-9]\d{0,8}))?(?::([1-9]\d{0,3}))?$/.exec(text) ?? []
  if (topic === undefined)
    throw new TabmqOptionError('topics', `must be NAME, NAME:PARTITIONS or NAME:PARTITIONS:REPLICAS, not '${text}'`)
  return { topic, numPartitions: Number(partitions), replicationFactor: Number(replicas) }
}

/**
 * Creates those that are missing, and leaves the others as they are.
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster @param {TopicSpec[]} topics @param {AbortSignal} [signal]
 */
export async function createStartTopics(cluster, topics, signal) {
  if (topics.length === 0) return
  const admin = cluster.kafka({ clientId: 'tabmq-topics' }).admin()
  try {
    await admin.createTopics({ topics, signal })
  } catch (error) {
    const refused = error.errors?.[0] ?? error
    if (!refused.topic && !(refused instanceof TabmqOptionError)) throw error
    throw new TabmqOptionError('topics', refused.topic ? `${refused.topic}: ${refused.message}` : refused.message)
  } finally {
    await admin.disconnect().catch(() => {})
  }
}
