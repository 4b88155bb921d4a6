// The same program for every broker, in Node and in a page.
import { noise } from '../harness/cluster.js'
import { timed } from '../harness/figures.js'

const BATCH_RECORDS = 100
const RECORD_BYTES = 1024

/**
 * @typedef {{ topic: string, replicas: number, batches: number, later?: number }} Round `later`
 *   batches go to another topic before the reading, and push the first ones out of the cache
 * @typedef {{ write: number, read: number }} Rates records per second
 */

/**
 * Writes batches to a new topic with one partition, each after the ack of the one before. Then reads them in a group.
 * @param {import('kafkajs').Kafka} kafka
 * @param {(bytes: Uint8Array) => Buffer} toValue what this client sends for bytes
 * @param {Round} round
 * @returns {Promise<Rates>}
 */
export async function writeAndRead(kafka, toValue, { topic, replicas, batches, later = 0 }) {
  const admin = kafka.admin()
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 50 })
  await Promise.all([admin.connect(), producer.connect(), consumer.connect()])
  await admin.createTopics({
    topics: [topic, `${topic}-later`].map((topic) => ({ topic, numPartitions: 1, replicationFactor: replicas })),
    waitForLeaders: false,
  })
  const messages = Array.from({ length: BATCH_RECORDS }, () => ({ value: toValue(noise(RECORD_BYTES)) }))
  const send = () => producer.send({ topic, acks: -1, messages })
  // The first send waits for the leader.
  await send()
  const writeMs = await timed(async () => {
    for (let sent = 0; sent < batches; sent++) await send()
  })
  for (let sent = 0; sent < later; sent++) await producer.send({ topic: `${topic}-later`, acks: -1, messages })

  await consumer.subscribe({ topic, fromBeginning: true })
  /** @type {number} */
  const read = await new Promise((resolve, reject) => {
    let count = 0
    let begun = 0
    const running = consumer.run({
      async eachBatch({ batch }) {
        // The time begins after the first fetch, so that joining the group does not count.
        if (begun === 0) begun = performance.now()
        else count += batch.messages.length
        if (batch.offsetLag() === '0') resolve((1000 * count) / (performance.now() - begun))
      },
    })
    running.catch(reject)
  })
  await Promise.all([admin.disconnect(), producer.disconnect(), consumer.disconnect()])
  return { write: (1000 * batches * BATCH_RECORDS) / writeMs, read }
}
