// A producer has several batches of a partition in flight. tests/native/client/pipelining.rs has the rare failures.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeBatches } from '../../../dist/sdk/node.js'
import { open, sendTo, until } from '../../support/node.mjs'
import { storedIn } from '../../support/storage/stored.mjs'

const VALUES = Array.from({ length: 12 }, (_, number) => String(number))

test('batches in flight', { timeout: 60_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka({ logLevel: 0 })
  let count = 0

  /**
   * A producer that gives each record its own batch, and whose new topic has its first record.
   * @param {import('../../../dist/sdk/node.js').ProducerOptions} options
   */
  async function start(options) {
    const topic = `topic-${count++}`
    await kafka.admin().createTopics({ topics: [{ topic, numPartitions: 1 }] })
    const producer = kafka.producer({ batchSize: 1, ...options })
    await sendTo(producer, topic, 'first')
    return { topic, producer }
  }

  await t.test('are five, unless maxInFlightRequests or the lack of idempotence allows fewer', async () => {
    const limits = [{}, { maxInFlightRequests: 2 }, { maxInFlightRequests: 9 }, { idempotent: false }]
    const inFlight = []
    for (const options of limits) {
      const { topic, producer } = await start(options)
      const fault = cluster.injectFault({ api: 'Produce', topic, delayMs: 60_000, count: 'always' })
      const stopping = new AbortController()
      const sent = producer.send({ topic, messages: VALUES.map((value) => ({ value })), signal: stopping.signal })
      await fault.fired()
      // All requests have left together, so they are served before a later request is answered.
      inFlight.push((await storedIn(cluster, topic)).length - 1)
      stopping.abort()
      await assert.rejects(sent, { name: 'AbortError' })
      await producer.disconnect({ force: true })
    }
    assert.deepEqual(inFlight, [5, 2, 5, 1])
  })

  await t.test('are not needed for the sends of one loop, which share a batch', async () => {
    const { topic, producer } = await start({ batchSize: 1 << 20 })
    await Promise.all(VALUES.map((value) => sendTo(producer, topic, value)))
    const batches = decodeBatches((await cluster.fetchBatches({ topic, partition: 0, offset: 1 })).bytes)
    assert.deepEqual(
      batches.map(({ messages }) => messages.length),
      [VALUES.length],
    )
  })

  await t.test('include a send of this moment, for `waiting` and for a forced disconnect', async () => {
    const { topic, producer } = await start({})
    const sent = sendTo(producer, topic, 'second')
    assert.equal(producer.waiting()?.topic, topic)
    await sent

    const failed = assert.rejects(sendTo(producer, topic, 'last'), /disconnected/)
    await producer.disconnect({ force: true })
    await failed
    await until('the last record is stored', async () => (await storedIn(cluster, topic)).includes('last'))
  })

  await t.test('are stored once and in order after a refusal or a lost response', async () => {
    for (const effect of [{ error: 'NOT_ENOUGH_REPLICAS' }, { loseResponse: true }]) {
      const { topic, producer } = await start({})
      const fault = cluster.injectFault({ api: 'Produce', topic, count: 2, ...effect })
      const results = await Promise.all(VALUES.map((value) => sendTo(producer, topic, value)))
      await fault.fired({ count: 2 })
      assert.deepEqual(await storedIn(cluster, topic), ['first', ...VALUES])
      assert.deepEqual(
        results.map(([{ baseOffset }]) => String(Number(baseOffset) - 1)),
        VALUES,
      )
    }
  })
})
