import { createCluster } from '/sdk/index.js'
import { NO_JOIN_DELAY, REPLICATED, createTopic } from '../harness/cluster.js'
import { median, timed } from '../harness/figures.js'
import { keyed, produceRate } from './workload.js'

const topic = 'orders'
const OPTIONS = { ...REPLICATED, config: { ...REPLICATED.config, ...NO_JOIN_DELAY } }

/** @type {import('/sdk/index.js').Cluster} */
let cluster

/**
 * A record for each partition.
 * @param {number} length
 */
const inEach = (length) => Array.from({ length }, (_, partition) => ({ partition, value: 'one' }))

/**
 * Returns the ms until the new topic's partitions have each acked a record.
 * @param {number} numPartitions
 */
export async function create(numPartitions) {
  cluster = await createCluster(OPTIONS)
  const producer = cluster.kafka().producer()
  const ms = await timed(async () => {
    await createTopic(cluster, topic, { numPartitions })
    await producer.send({ topic, acks: -1, messages: inEach(numPartitions) })
  })
  await producer.disconnect()
  return ms
}

/** Returns the ms until a record is acked by the stored cluster. */
export const reopen = () =>
  timed(async () => {
    cluster = await createCluster(OPTIONS)
    await cluster
      .kafka()
      .producer()
      .send({ topic, acks: -1, messages: keyed(1) })
  })

/** @param {number} sends */
export const throughput = (sends) => produceRate(cluster, topic, sends)

/**
 * The median ms from the send of a record to its consumer.
 * @param {number} numPartitions
 * @param {number} count
 */
export async function latency(numPartitions, count) {
  const producer = cluster.kafka().producer()
  const consumer = cluster.kafka().consumer({ groupId: 'readers' })
  let missing = numPartitions + 1
  let arrived = () => {}
  /**
   * @param {import('/sdk/index.js').Message[]} messages
   * @returns {Promise<number>}
   */
  async function deliver(messages) {
    const begun = performance.now()
    /** @type {Promise<number>} */
    const ms = new Promise((resolve) => (arrived = () => resolve(performance.now() - begun)))
    await producer.send({ topic, acks: -1, messages })
    return ms
  }
  await consumer.subscribe({ topic, fromBeginning: true })
  // The first time includes joining, and the records of `create`.
  const joined = deliver(keyed(1))
  await consumer.run({ eachMessage: async () => void (--missing === 0 && arrived()) })
  await joined
  const times = []
  for (let sent = 0; sent < count; sent++) {
    missing = 1
    times.push(await deliver(keyed(1)))
  }
  await Promise.all([producer.disconnect(), consumer.disconnect()])
  return median(times)
}
