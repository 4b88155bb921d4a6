// The topics that a reset creates again: the start topics, and those of declared streams. A snapshot may replace them
// while they are empty, or a restore could never follow a reset. After a reset, an app that still runs creates others
// too.
import { ConfigResourceTypes, QUEUE_LINK } from '../base/index.js'
import { ownConfigs } from '../kafka/index.js'

/** @typedef {import('../index.js').TopicSpec} TopicSpec */
/**
 * @typedef {object} Queue
 * @property {string} vhost
 * @property {string} name
 * @property {string} [kafka_topic]
 */

/**
 * The replaceable topics among `names`, each with the spec by which it is created again if the restore fails.
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
 * @param {import('../kafka/admin/admin.js').Admin} admin
 * @param {TopicSpec[]} startTopics
 * @param {Set<string>} names
 * @param {boolean} followsReset
 */
export async function replaceableTopics(cluster, admin, startTopics, names, followsReset) {
  const specs = new Map(startTopics.filter(({ topic }) => names.has(topic)).map((spec) => [spec.topic, spec]))
  const queues = specs.size < names.size && !followsReset && cluster[QUEUE_LINK].queues
  for (const topic of followsReset ? names : queues ? await streamTopics(queues) : []) {
    if (!names.has(topic) || specs.has(topic)) continue
    const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: [topic] })).topics
    const configs = await ownConfigs(admin, ConfigResourceTypes.TOPIC, topic)
    const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
    const replicationFactor = partitions[0].replicas.length
    specs.set(topic, { topic, numPartitions: partitions.length, replicationFactor, configEntries })
  }
  return [...specs.values()]
}

/**
 * The topics of the declared streams. The list of queues shows every topic as a stream, so the definitions must tell
 * which are declared.
 * @param {Pick<import('../amqp.js').Queues, 'api'>} queues
 */
async function streamTopics(queues) {
  const [listed, defined] = await Promise.all([queues.api('GET', '/api/queues'), queues.api('GET', '/api/definitions')])
  if (listed.status !== 200 || defined.status !== 200) return []
  const key = (/** @type {Queue} */ { vhost, name }) => JSON.stringify([vhost, name])
  const declared = new Set(/** @type {{ queues: Queue[] }} */ (defined.body).queues.map(key))
  return /** @type {Queue[]} */ (listed.body).flatMap((queue) => (declared.has(key(queue)) && queue.kafka_topic) || [])
}
