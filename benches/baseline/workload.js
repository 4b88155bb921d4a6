// The workload of `partitions` on three brokers in memory, in a page or in Node.
import { REPLICATED, createTopic } from '../harness/cluster.js'
import { produceRate } from '../partitions/workload.js'

/**
 * @typedef {object} Load
 * @property {number} partitions
 * @property {number} sends
 */

/**
 * Shared by all rounds, so that its code stays optimized.
 * @type {import('/sdk/index.js').Cluster | undefined}
 */
let cluster
let topics = 0

/**
 * Returns records per second.
 * @param {typeof import('/sdk/index.js').createCluster} createCluster
 * @param {Load} load
 */
export async function produceInMemory(createCluster, { partitions, sends }) {
  // With Kafka's timeouts, a busy machine causes no elections.
  cluster ??= await createCluster({ ...REPLICATED, profile: 'kafka', storage: 'memory' })
  const topic = `round-${topics++}`
  await createTopic(cluster, topic, { numPartitions: partitions })
  const rate = await produceRate(cluster, topic, sends)
  const admin = cluster.kafka().admin()
  await admin.deleteTopics({ topics: [topic] })
  await admin.disconnect()
  return rate
}
