// The most that a broker in Node stores: in its memory, and in one record.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { kafkajs, open, sendTo, until } from '../../../support/node.mjs'
import { scratch, valuesOf } from '../../../support/storage/folders.mjs'

const MIB = 1 << 20

for (const brokers of [1, 3])
  test(`a full memory refuses records by its name, and loses none, with ${brokers} broker(s)`, async (t) => {
    const cluster = await open(t, { brokers, memoryBytes: 4 * MIB, config: { 'default.replication.factor': brokers } })
    const kafka = cluster.kafka({ logLevel: 0 })
    const value = 'x'.repeat(100_000)
    const admin = kafka.admin()
    const hasty = kafka.producer({ deliveryTimeout: 3000 })
    const producer = kafka.producer()
    let acked = 0
    for (; acked < 35; acked++) await sendTo(producer, 'load', value)
    const fill = async () => {
      for (; acked < 100; acked++) await sendTo(hasty, 'load', value)
    }
    await assert.rejects(fill, { type: 'KAFKA_STORAGE_ERROR', message: /memory is full: it keeps at most 4 MiB/ })
    assert(acked > 35 && (await cluster.storage()).full)
    await admin.setOffsets({ groupId: 'shipping', topic: 'load', partitions: [{ partition: 0, offset: '1' }] })
    await cluster.kill(1)
    await cluster.start(1)
    assert.equal((await valuesOf(cluster, 'load')).length, acked)
    await admin.deleteTopics({ topics: ['load'] })
    await until('there is room', async () => !(await cluster.storage()).full)
    for (let sent = 0; sent < 30; sent++) await sendTo(producer, 'more', value)
  })

for (const [brokers, place] of /** @type {const} */ ([
  [1, 'memory'],
  [3, 'a folder'],
]))
  test(
    `a value of 100 MiB is stored on ${brokers} replica(s) in ${place}, by message.max.bytes alone`,
    { tags: ['more'] },
    async (t) => {
      const config = { 'message.max.bytes': 200 * MIB, 'default.replication.factor': brokers }
      const dataDir = place === 'memory' ? undefined : scratch(t)
      const options = { brokers, config, dataDir, profile: /** @type {const} */ ('kafka') }
      let cluster = await open(t, options)
      const value = Buffer.alloc(100 * MIB, 'a large file')
      await cluster
        .kafka()
        .producer()
        .send({ topic: 'files', messages: [{ value }] })
      if (!dataDir) assert.equal((await (await open(t, options)).restore(await cluster.snapshot())).records, 1)
      // A slow machine can make kafkajs retry, which must not store the value again.
      const timeout = 300_000
      const producer = kafkajs([...(await cluster.listen())], { requestTimeout: timeout }).producer({
        idempotent: true,
      })
      await producer.connect()
      await producer.send({ topic: 'files', timeout, messages: [{ value }] }).finally(() => producer.disconnect())
      if (dataDir) {
        await cluster.close()
        cluster = await open(t, options)
      }
      assert.deepEqual(
        (await valuesOf(cluster, 'files')).map((found) => found.equals(value)),
        [true, true],
      )
    },
  )
