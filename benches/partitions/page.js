import { createCluster } from '/sdk/index.js'
import { NO_JOIN_DELAY, REPLICATED, createTopic, noise } from '../harness/cluster.js'
import { median, timed } from '../harness/figures.js'

const topic = 'orders'
const [SEND_RECORDS, RECORD_BYTES] = [1000, 100]
const OPTIONS = { ...REPLICATED, config: { ...REPLICATED.config, ...NO_JOIN_DELAY } }

/** @type {import('/sdk/index.js').Cluster} */
let cluster

const values = Array.from({ length: SEND_RECORDS }, () => noise(RECORD_BYTES))
let keys = 0
/** Records whose keys spread them over all partitions. @param {number} count */
const keyed = (count) => values.slice(0, count).map((value) => ({ key: `${keys++}`, value }))

/** A record for each partition. @param {number} length */
const inEach = (length) => Array.from({ length }, (_, partition) => ({ partition, value: 'one' }))

/** Returns the ms until the new topic's partitions have each acked a record. @param {number} numPartitions */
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

/** Records per second, of sends that follow each other. @param {number} sends */
export async function throughput(sends) {
  const producer = cluster.kafka().producer()
  const send = () => producer.send({ topic, acks: -1, messages: keyed(SEND_RECORDS) })
  await send()
  const ms = await timed(async () => {
    for (let sent = 0; sent < sends; sent++) await send()
  })
  await producer.disconnect()
  return (1000 * sends * SEND_RECORDS) / ms
}

/** The median ms from the send of a record to its consumer. @param {number} numPartitions @param {number} count */
export async function latency(numPartitions, count) {
  const [producer, consumer] = [cluster.kafka().producer(), cluster.kafka().consumer({ groupId: 'readers' })]
  let missing = numPartitions + 1
  let arrived = () => {}
  /** @param {import('/sdk/index.js').Message[]} messages @returns {Promise<number>} */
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
