// Readers of batches that are small on the wire and large in memory. Each wasm has less memory than the records take.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { CompressionTypes, createCluster, decodeBatches } from '../../../dist/sdk/node.js'
import { until } from '../../support/node.mjs'

const CAP_BYTES = 128 << 20
const PAGE_BYTES = 1 << 16
const BATCHES = 24
const RECORD_BYTES = 3 << 20
/** Two records in each batch. */
const RECORDS = 2 * BATCHES
const TOPICS = { one: 1, many: BATCHES }

/** @type {import('../../../dist/sdk/node.js').Cluster} */
let cluster

before(async () => {
  setFlagsFromString(`--wasm-max-mem-pages=${CAP_BYTES / PAGE_BYTES}`)
  cluster = await createCluster({ brokers: 1, profile: 'lab' })
  const kafka = cluster.kafka()
  const producer = kafka.producer({ batchSize: 16 << 20 })
  const value = new Uint8Array(RECORD_BYTES)
  for (const [topic, numPartitions] of Object.entries(TOPICS)) {
    await kafka.admin().createTopics({ topics: [{ topic, numPartitions }] })
    for (let batch = 0; batch < BATCHES; batch++) {
      const message = { value, partition: batch % numPartitions }
      await producer.send({ topic, compression: CompressionTypes.LZ4, messages: [message, message] })
    }
  }
})
after(() => cluster.close())

/**
 * @param {number} partitions
 * @returns {string[]} partition and offset of all records, sorted
 */
const all = (partitions) =>
  Array.from({ length: RECORDS }, (_, at) => `${at % partitions} ${Math.floor(at / partitions)}`).sort()

for (const [topic, partitions] of Object.entries(TOPICS)) {
  const consumers = {
    consumer: () => cluster.kafka().consumer({ groupId: `${topic}-readers` }),
    'share consumer': () => cluster.kafka().shareConsumer({ groupId: `${topic}-workers`, maxRecords: 500 }),
  }
  for (const [kind, make] of Object.entries(consumers))
    test(
      `a ${kind} gets each record of ${partitions} partitions once, within the cap`,
      { tags: ['more'] },
      async () => {
        const consumer = make()
        /** @type {string[]} */
        const seen = []
        await consumer.subscribe({ topics: [topic], fromBeginning: true })
        await consumer.run({
          async eachMessage({ partition, message }) {
            if (message.value.length === RECORD_BYTES) seen.push(`${partition} ${message.offset}`)
          },
        })
        await until('all records have come', () => seen.length >= RECORDS)
        await consumer.disconnect()
        assert.deepEqual(seen.sort(), all(partitions))
      },
    )
}

test('a share consumer that stops releases the records that it has not decoded', async () => {
  const worker = cluster.kafka().shareConsumer({ groupId: 'leaving', maxRecords: 500 })
  await worker.subscribe({ topic: 'one', fromBeginning: true })
  /** @type {number[]} */
  const counts = []
  for (const last of [1, RECORDS])
    for await (const { message, deliveryCount } of worker) {
      await worker.acknowledge(message, 'accept')
      if (counts.push(deliveryCount) === last) break
    }
  assert.deepEqual(counts, Array(RECORDS).fill(1))
})

test('decodeBatches decodes the later batches only when they are used', async () => {
  const { bytes } = await cluster.fetchBatches({ topic: 'one' })
  const held = process.memoryUsage().arrayBuffers
  const batches = decodeBatches(bytes)
  assert.ok(process.memoryUsage().arrayBuffers - held < 32 << 20)
  const offsets = batches.flatMap(({ messages }) => messages.map(({ offset }) => `0 ${offset}`))
  assert.deepEqual(offsets.sort(), all(1))
})
