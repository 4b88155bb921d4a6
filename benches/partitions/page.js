import { createCluster } from '/sdk/index.js'
import { REPLICATED, createTopic, noise } from '../harness/cluster.js'
import { timed } from '../harness/figures.js'

const topic = 'orders'
const [PRODUCERS, BATCH_RECORDS, RECORD_BYTES] = [4, 100, 100]

/** @type {import('/sdk/index.js').Cluster} */
let cluster

/** Returns the ms until the new topic's partitions have each acked a record. @param {number} numPartitions */
export async function open(numPartitions) {
  cluster = await createCluster(REPLICATED)
  const producer = cluster.kafka().producer()
  const messages = Array.from({ length: numPartitions }, (_, partition) => ({ partition, value: 'first' }))
  const ms = await timed(async () => {
    await createTopic(cluster, topic, { numPartitions })
    await producer.send({ topic, acks: -1, messages })
  })
  await producer.disconnect()
  return ms
}

export const destroy = () => cluster.destroy()

/** Records per second, with keys that spread them over all partitions. @param {number} ms */
export async function throughput(ms) {
  const value = noise(RECORD_BYTES)
  const begun = performance.now()
  let sent = 0
  async function produce() {
    const producer = cluster.kafka().producer()
    while (performance.now() - begun < ms) {
      const messages = Array.from({ length: BATCH_RECORDS }, () => ({ key: `${sent++}`, value }))
      await producer.send({ topic, acks: -1, messages })
    }
    await producer.disconnect()
  }
  await Promise.all(Array.from({ length: PRODUCERS }, produce))
  return (1000 * sent) / (performance.now() - begun)
}
