import { createCluster } from '/sdk/index.js'
import { SINGLE, createTopic, noise, timeOfReading } from '../harness/cluster.js'
import { timed } from '../harness/figures.js'

const topic = 'large'
/**
 * Each send has a record for each partition.
 * @param {number} partitions
 */
const recordsPerMb = (partitions) => Math.max(20, partitions)

/**
 * @param {number} megabytes
 * @param {number} numPartitions
 */
export async function write(megabytes, numPartitions) {
  const cluster = await createCluster(SINGLE)
  await createTopic(cluster, topic, { numPartitions })
  const producer = cluster.kafka().producer()
  const length = recordsPerMb(numPartitions)
  const messages = Array.from({ length }, (_, at) => ({ partition: at % numPartitions, value: noise(1e6 / length) }))
  const ms = await timed(async () => {
    for (let sent = 0; sent < megabytes; sent++) await producer.send({ topic, messages })
  })
  return closing(cluster, ms)
}

/**
 * @param {number} megabytes
 * @param {number} partitions
 */
export async function read(megabytes, partitions) {
  const cluster = await createCluster(SINGLE)
  const consumer = cluster.kafka().consumer({ groupId: 'readers' })
  return closing(cluster, await timeOfReading(consumer, topic, megabytes * recordsPerMb(partitions)))
}

export async function open() {
  const begun = performance.now()
  return closing(await createCluster(SINGLE), performance.now() - begun)
}

/**
 * @param {import('/sdk/index.js').Cluster} cluster
 * @param {number} ms
 */
async function closing(cluster, ms) {
  const [{ memoryBytes }] = cluster.brokers()
  await cluster.close()
  return { ms, memoryBytes }
}
