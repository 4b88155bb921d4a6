// The package's clients and `mirror` with a real broker: Apache Kafka.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connectKafka, createCluster, logLevel, mirror } from '../../../dist/sdk/node.js'
import { startKafka } from '../../support/kafka/apache.mjs'
import { defer, until } from '../../support/node.mjs'

test(
  'all clients work with Apache Kafka, and copies from it and to it are complete',
  { timeout: 240_000 },
  async (t) => {
    const address = await startKafka(t)
    if (!address) return t.skip('Apache Kafka needs a JDK, Maven and its registry')
    const kafka = await connectKafka({ brokers: [address] })
    const admin = kafka.admin()
    const producer = kafka.producer({ transactionalId: 'shop' })
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1 }, { topic: 'tasks' }] })
    await producer.send({ topic: 'orders', messages: [{ value: 'first' }] })
    for (const end of /** @type {const} */ (['abort', 'commit'])) {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'orders', messages: [{ value: end }] })
      await transaction[end]()
    }
    for (const groupProtocol of /** @type {const} */ (['classic', 'consumer'])) {
      const consumer = kafka.consumer({ groupId: groupProtocol, groupProtocol })
      await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
      /** @type {string[]} */
      const seen = []
      for await (const { message } of consumer) if (seen.push(message.value.text()) === 2) break
      assert.deepEqual(seen, ['first', 'commit'])
    }
    const worker = kafka.shareConsumer({ groupId: 'workers' })
    await worker.subscribe({ topics: ['tasks'] })
    let isDone = false
    await worker.run({ eachMessage: async () => void (isDone = true) })
    // A share group begins at the end of a topic.
    await until('the worker gets a task', async () => {
      await producer.send({ topic: 'tasks', messages: [{ value: 'x' }] })
      return isDone
    })

    const cluster = await createCluster()
    defer(t, () => cluster.close())
    assert.deepEqual(await mirror({ from: kafka, to: cluster, topics: ['orders'] }), { records: 2 })
    await kafka.close()
    await cluster
      .kafka()
      .producer()
      .send({ topic: 'large', messages: Array.from({ length: 1000 }, (_, n) => ({ value: `${n}`.padEnd(5000) })) })
    for (let cuts = 0; ; cuts++) {
      const to = await connectKafka({ brokers: [address], logLevel: logLevel.NOTHING })
      const cut = () => setTimeout(() => to.close(), cuts)
      const onProgress = (/** @type {{ records: number }} */ { records }) => void (records > 0 && cut())
      const error = await mirror({ from: cluster, to, topics: ['large'], onProgress }).then(
        () => null,
        (error) => error,
      )
      await to.close()
      if (!error) break
      assert.match(error.message, /was closed/)
    }
    const again = await connectKafka({ brokers: [address] })
    defer(t, () => again.close())
    /** @type {number[]} */
    const copied = []
    for await (const { message } of again.consumer({ topic: 'large', from: 'earliest' }))
      if (copied.push(Number(message.value.text())) === 1000) break
    assert.deepEqual(
      copied,
      Array.from(copied, (_, n) => n),
    )
  },
)
