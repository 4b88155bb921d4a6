import { createCluster } from '/sdk/index.js'
import { NO_JOIN_DELAY, REPLICATED, createTopic } from '../harness/cluster.js'

const topic = 'orders'

/**
 * Or the browser would collect them.
 * @type {object[]}
 */
const kept = []

/**
 * @param {number} numPartitions
 * @param {boolean} hasConsumer
 */
export async function cluster(numPartitions, hasConsumer) {
  const cluster = await createCluster({ ...REPLICATED, config: { ...REPLICATED.config, ...NO_JOIN_DELAY } })
  kept.push(cluster)
  await createTopic(cluster, topic, { numPartitions })
  const producer = cluster.kafka().producer()
  const messages = Array.from({ length: numPartitions }, (_, partition) => ({ partition, value: 'one' }))
  await producer.send({ topic, acks: -1, messages })
  await producer.disconnect()
  if (!hasConsumer) return
  const consumer = cluster.kafka().consumer({ groupId: 'readers' })
  await consumer.subscribe({ topic })
  await consumer.run({ eachMessage: async () => {} })
}
