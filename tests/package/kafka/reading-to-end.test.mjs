// A consumer with `to: 'latest'` ends after the records that existed at its start.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open, sendTo, until } from '../../support/node.mjs'
import { start } from './consumers.mjs'

const MISSING = { type: 'UNKNOWN_TOPIC_OR_PARTITION' }

/** Each way to read calls `handle` with every record, and resolves at the end. */
const WAYS = {
  async 'for await'(consumer, handle) {
    for await (const record of consumer) await handle(record)
  },
  eachMessage: (consumer, handle) => consumer.run({ eachMessage: handle, partitionsConsumedConcurrently: 3 }),
  eachBatch: (consumer, handle) =>
    consumer.run({
      async eachBatch({ batch: { partition, messages } }) {
        for (const message of messages) await handle({ partition, message })
      },
    }),
}

test('a consumer reads to the end', async (t) => {
  const { cluster, kafka, admin, send } = await start(t, [])
  const producer = kafka.producer()
  let topicCount = 0

  async function create(numPartitions = 1, configs = {}) {
    const topic = `topic-${++topicCount}`
    const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
    await admin.createTopics({ topics: [{ topic, numPartitions, configEntries }] })
    return topic
  }

  async function begin(topic, ...values) {
    const transaction = await kafka.producer({ transactionalId: `${topic}-${values}` }).transaction()
    await sendTo(transaction, topic, ...values)
    return transaction
  }

  for (const [way, read] of Object.entries(WAYS)) {
    /** The values up to the end. `atFirst` runs while the first record is handled. */
    async function valuesOf(options, atFirst = () => {}, values = []) {
      await read(kafka.consumer({ from: 'earliest', to: 'latest', ...options }), async ({ message }) => {
        if (values.push(message.value.text()) === 1) await atFirst()
      })
      return values
    }

    await t.test(`${way}: of an empty topic, and of one whose records are deleted`, async () => {
      const topic = await create(2)
      assert.deepEqual(await valuesOf({ topic }), [])
      await send(topic, [0, 1], 3)
      const partitions = [3, 2].map((offset, partition) => ({ partition, offset }))
      await admin.deleteTopicRecords({ topic, partitions })
      assert.deepEqual(await valuesOf({ topic }), ['x'])
    })

    await t.test(`${way}: behind markers and aborted records`, async () => {
      const topic = await create()
      await (await begin(topic, 'a', 'b')).commit()
      assert.deepEqual(await valuesOf({ topic }), ['a', 'b'])
      await (await begin(topic, 'aborted')).abort()
      assert.deepEqual(await valuesOf({ topic }), ['a', 'b'])
    })

    await t.test(`${way}: without the records and partitions that are added meanwhile`, async () => {
      const topic = await create(20)
      const partitions = [...Array(21).keys()]
      for (let round = 0; round < 4; round++) await send(topic, partitions.slice(0, 19), 5, 'old')

      const values = await valuesOf({ topic, maxBytesPerPartition: 300 }, async () => {
        await admin.createPartitions({ topicPartitions: [{ topic, count: 21 }] })
        await send(topic, partitions, 5, 'new')
      })
      assert.deepEqual(values, Array(380).fill('old'))
    })

    await t.test(`${way}: or fails if the topic is deleted, and reads nothing of a new one`, async () => {
      for (const isRecreated of [false, true]) {
        const topic = await create()
        for (let round = 0; round < 8; round++) await send(topic, [0], 1, 'old')

        const values = []
        const remove = async () => {
          await admin.deleteTopics({ topics: [topic] })
          if (isRecreated) await send(topic, [0], 20, 'new')
        }
        await assert.rejects(valuesOf({ topic, maxBytesPerPartition: 1 }, remove, values), {
          ...MISSING,
          message: /was deleted before/,
        })
        assert.deepEqual([...new Set(values)], ['old'])
      }
    })

    await t.test(`${way}: or fails if a reset empties the topic`, async () => {
      const topic = await create()
      for (let round = 0; round < 8; round++) await send(topic, [0], 1, 'old')
      const reset = () => cluster.reset({ keepDefinitions: true })
      await assert.rejects(valuesOf({ topic, maxBytesPerPartition: 1 }, reset), /was emptied by a reset/)
      await send(topic, [0], 1, 'new')
      assert.deepEqual(await valuesOf({ topic }), ['new'])
    })

    await t.test(`${way}: or fails for a missing topic, which it does not create`, async () => {
      await assert.rejects(valuesOf({ topic: 'misspelt' }), { ...MISSING, message: "Topic 'misspelt' does not exist" })
      assert.ok(!(await admin.listTopics()).includes('misspelt'))
    })
  }

  async function offsetsOf(consumer) {
    const offsets = []
    for await (const { message } of consumer) offsets.push(Number(message.offset))
    return offsets
  }
  const replay = (topic, options) => offsetsOf(kafka.consumer({ topic, to: 'latest', ...options }))

  await t.test('behind a transaction that is open at its start', async () => {
    for (const [end, expected] of Object.entries({
      commit: ['before', 'open', 'behind'],
      abort: ['before', 'behind'],
    })) {
      const topic = await create()
      await sendTo(producer, topic, 'before')
      const transaction = await begin(topic, 'open')
      await sendTo(producer, topic, 'behind')
      assert.deepEqual(await replay(topic, { readUncommitted: true }), [0, 1, 2])

      const values = []
      for await (const { message } of kafka.consumer({ topic, to: 'latest' })) {
        if (values.push(message.value.text()) > 1) continue
        await sendTo(transaction, topic, 'later')
        await transaction[end]()
      }
      assert.deepEqual(values, expected)
    }
  })

  await t.test('behind the gaps of compaction', async () => {
    const compacted = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }
    const topic = await create(1, compacted)
    let last
    await until('compaction has left a gap', async () => {
      await cluster.advanceTime(20_000)
      const [{ baseOffset }] = await producer.send({ topic, messages: [{ key: 'key', value: 'x' }] })
      last = Number(baseOffset)
      return (await replay(topic)).length <= last
    })
    assert.equal((await replay(topic)).at(-1), last)
  })

  await t.test('from any start, and anew in each loop', async () => {
    const topic = await create()
    await send(topic, [0], 3)
    assert.deepEqual(await replay(topic, { from: 2 }), [2])
    assert.deepEqual(await replay(topic, { from: 99 }), [])
    assert.deepEqual(await replay(topic, { from: 'latest' }), [])

    const consumer = kafka.consumer({ topic, to: 'latest' })
    assert.deepEqual(await offsetsOf(consumer), [0, 1, 2])
    await send(topic, [0], 1)
    assert.deepEqual(await offsetsOf(consumer), [0, 1, 2, 3])
  })

  await t.test('or `run` ends with a stop, an abort, or a handler that keeps failing', async () => {
    const topic = await create()
    await send(topic, [0], 3)
    const aborting = new AbortController()
    const retry = { retries: 1, initialRetryTime: 1 }
    const consumer = kafka.consumer({ topic, to: 'latest', retry, signal: aborting.signal })

    const handled = []
    await consumer.run({ eachMessage: ({ message }) => (handled.push(message.offset), consumer.stop()) })
    assert.deepEqual(handled, ['0'])
    const fail = () => Promise.reject(new Error('broken'))
    await assert.rejects(consumer.run({ eachMessage: fail }), { name: 'KafkaJSNumberOfRetriesExceeded' })
    await assert.rejects(consumer.run({ eachMessage: async () => aborting.abort() }), { name: 'AbortError' })
  })

  await t.test('only without a group, and of one topic', async () => {
    assert.throws(() => kafka.consumer({ groupId: 'readers', to: 'latest' }), /to: is for reading without a group/)
    assert.throws(() => kafka.consumer({ topic: 'a', to: 5 }), { name: 'TabmqOptionError' })
    await assert.rejects(kafka.consumer({ topic: 'a', to: 'latest' }).subscribe({ topic: 'b' }), /is for one topic/)
  })
})

test('a consumer that reads to the end fails if its broker stays down', { tags: ['more'] }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders:1'] })
  const kafka = cluster.kafka({ requestTimeout: 2000, logLevel: 0 })
  for (let round = 0; round < 8; round++) await sendTo(cluster.kafka().producer(), 'orders', 'x')

  const consumer = kafka.consumer({ topic: 'orders', to: 'latest', maxBytesPerPartition: 1 })
  let killed
  await assert.rejects(consumer.run({ eachMessage: () => (killed ??= cluster.kill(1)) }), { retriable: true })
  assert.ok(killed)
})
