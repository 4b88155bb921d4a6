// A send's result depends on its own records and options, and no option weakens the producer's guarantees.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Partitioners, decodeBatches, partitionOfKey } from '../../../dist/sdk/node.js'
import { open, sendTo, until } from '../../support/node.mjs'
import { storedIn } from '../../support/storage/stored.mjs'

const times = (count, make) => Array.from({ length: count }, (_, n) => make(n))
const numbers = (count) => times(count, String)
const errorOf = (sent) =>
  sent.then(
    () => assert.fail('the send has succeeded'),
    (error) => error,
  )

const PARTITIONERS = {
  default: Partitioners.DefaultPartitioner,
  legacy: Partitioners.LegacyPartitioner,
  roundRobin: Partitioners.RoundRobinPartitioner,
}
const firstPartition = () => () => 0

/** A cluster, and a function that creates a topic with a new name. */
async function start(t, brokers) {
  const cluster = await open(t, { brokers, config: {} })
  const kafka = cluster.kafka({ logLevel: 0 })
  const admin = kafka.admin()
  let count = 0
  async function create(spec = {}, configs = {}) {
    const topic = `topic-${count++}`
    const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
    const size = spec.replicaAssignment ? {} : { numPartitions: 1 }
    await admin.createTopics({ topics: [{ topic, ...size, configEntries, ...spec }] })
    return topic
  }
  return { cluster, kafka, admin, create }
}

test('sends on one broker', { timeout: 120_000 }, async (t) => {
  const { cluster, kafka, admin, create } = await start(t, 1)
  const LIMITED = { 'max.message.bytes': '100000' }
  const kilobytes = numbers(200).map((value) => value.padEnd(1000))

  await t.test('small sends are stored in order, although together they are too large for their topic', async () => {
    for (const how of [{ acks: -1 }, { acks: 1 }, { acks: 0 }]) {
      const topic = await create({}, LIMITED)
      const producer = kafka.producer()
      await Promise.all(kilobytes.map((value) => producer.send({ topic, messages: [{ value }], ...how })))
      await until('all are stored', async () => (await storedIn(cluster, topic)).length >= 200)
      assert.deepEqual(await storedIn(cluster, topic), kilobytes)
    }
  })

  await t.test('so are those of a transaction, and the records of one send', async () => {
    const topic = await create({}, LIMITED)
    const transaction = await kafka.producer({ transactionalId: topic }).transaction()
    await Promise.all(kilobytes.map((value) => sendTo(transaction, topic, value)))
    await sendTo(transaction, topic, ...kilobytes)
    await transaction.commit()
    assert.deepEqual(await storedIn(cluster, topic), [...kilobytes, ...kilobytes])
  })

  await t.test('a record that the broker refuses fails only its own send, also after a change of leader', async () => {
    const faults = {
      7: ['MESSAGE_TOO_LARGE', { value: 'x'.repeat(200_000) }],
      20: ['INVALID_RECORD', { key: null }],
      33: ['INVALID_TIMESTAMP', { timestamp: Date.now() * 2 }],
    }
    for (const error of [undefined, 'NOT_LEADER_OR_FOLLOWER']) {
      const topic = await create({}, { ...LIMITED, 'cleanup.policy': 'compact' })
      const producer = kafka.producer()
      if (error) await cluster.injectFault({ api: 'Produce', topic, error })
      const sends = numbers(50).map(async (value) => {
        const [type, fault] = faults[value] ?? []
        const sent = producer.send({ topic, messages: [{ key: value, value, ...fault }] })
        return type ? assert.rejects(sent, { type }) : sent
      })
      await Promise.all(sends)
      assert.deepEqual(
        await storedIn(cluster, topic),
        numbers(50).filter((value) => !faults[value]),
      )
    }
  })

  await t.test('a send with a record that is too large stores nothing of its batch', async () => {
    const topic = await create({}, LIMITED)
    const { outcomes } = await errorOf(sendTo(kafka.producer(), topic, 'a', 'x'.repeat(200_000), 'b'))
    assert.deepEqual([outcomes, await storedIn(cluster, topic)], [['failed', 'failed', 'failed'], []])
  })

  await t.test('after a send of a transaction has failed, the next one does not report its outcomes', async () => {
    const topic = await create()
    const transaction = await kafka.producer({ transactionalId: topic }).transaction()
    const first = await errorOf(sendTo(transaction, topic, 'a', 'x'.repeat(2_000_000)))
    const second = await errorOf(sendTo(transaction, topic, 'b'))
    assert.deepEqual([first.outcomes, second.outcomes, second.type], [['stored', 'failed'], undefined, first.type])
    await transaction.abort()
  })

  await t.test('a partitioner gets an instance of a class as it is', async () => {
    const message = new (class {
      #value = 'tea'
      get value() {
        return this.#value
      }
    })()
    const createPartitioner = () => (given) => (given.message === message ? 0 : 1)
    await kafka.producer({ createPartitioner }).send({ topic: await create(), messages: [message] })
  })

  await t.test('a partitioner of the wrong kind is named', async () => {
    const topic = await create()
    const send = async (createPartitioner) =>
      kafka.producer({ createPartitioner }).send({ topic, messages: [{ value: 'tea' }] })
    await assert.rejects(
      send(() => 5),
      /createPartitioner: must return a function/,
    )
    await assert.rejects(
      send(() => async () => 0),
      /createPartitioner: .*isn't async/,
    )
  })

  await t.test('the error of a send that is stored in part says which records are', async () => {
    for (const options of [{}, { createPartitioner: firstPartition }, { bufferMemory: 1 << 16 }]) {
      const limited = await create({}, LIMITED)
      const other = await create()
      const topicMessages = [
        { topic: limited, messages: [{ value: 'a' }, { value: 'x'.repeat(2_000_000) }, { value: 'b' }] },
        { topic: 'no name', messages: [{ value: 'c' }] },
        { topic: other, messages: [{ value: 'd', partition: 9 }, { value: 'e' }] },
      ]
      const { outcomes } = await errorOf(kafka.producer(options).sendBatch({ topicMessages }))
      assert.deepEqual(outcomes, ['stored', 'failed', 'stored', 'failed', 'failed', 'stored'])
      assert.deepEqual([await storedIn(cluster, limited), await storedIn(cluster, other)], [['a', 'b'], ['e']])
    }
  })

  await t.test(
    'a send that times out in flight has an unknown outcome, and the rest of its batch goes on',
    async () => {
      const topic = await create()
      const fault = await cluster.injectFault({ api: 'Produce', topic, loseResponse: true, count: 'always' })
      // The sends linger in one batch until the producer disconnects.
      const producer = kafka.producer({ linger: 60_000 })
      const hasty = errorOf(producer.send({ topic, messages: [{ value: 'hasty' }], timeout: 2000 }))
      const patient = Promise.all([sendTo(producer, topic, 'patient'), producer.disconnect()])
      assert.deepEqual((await hasty).outcomes, ['unknown'])

      fault.clear()
      await patient
      assert.deepEqual(await storedIn(cluster, topic), ['hasty', 'patient'])
    },
  )

  await t.test(
    'every call of disconnect waits for earlier sends, which stay in order with any partitioner',
    async () => {
      for (const createPartitioner of [...Object.values(PARTITIONERS), firstPartition]) {
        const topic = await create()
        const other = await create()
        const producer = kafka.producer({ createPartitioner, linger: 60_000 })
        let stored = 0
        for (const value of numbers(20)) {
          // The sends to two topics wait for more metadata than the others.
          const topics = Number(value) % 3 === 0 ? [other, topic] : [topic]
          const topicMessages = topics.map((topic) => ({ topic, messages: [{ key: 'k', value }] }))
          producer.sendBatch({ topicMessages }).then(() => stored++)
        }
        await Promise.race([producer.disconnect(), producer.disconnect()])
        assert.deepEqual(await storedIn(cluster, topic), numbers(20))
        assert.equal(stored, 20)
      }
    },
  )

  await t.test('a partitioner sees each message as it was at the call', async () => {
    const topic = await create({ numPartitions: 2 })
    const createPartitioner = () => (args) => Number(args.message.key.toString()) % 2
    const producer = kafka.producer({ createPartitioner })
    const buffer = Buffer.alloc(1)
    const messages = [{ key: buffer, value: buffer }]
    const sends = numbers(6).map((digit) => {
      buffer.write(digit)
      return producer.send({ topic, messages })
    })
    await Promise.all(sends)
    assert.deepEqual(await Promise.all(times(2, (partition) => storedIn(cluster, topic, partition))), [
      ['0', '2', '4'],
      ['1', '3', '5'],
    ])
  })

  await t.test('with a partitioner, a missing topic keeps its timeout and holds up no other topic', async () => {
    const topic = await create()
    const producer = kafka.producer({ createPartitioner: firstPartition, allowAutoTopicCreation: false })
    const patient = errorOf(sendTo(producer, 'missing', 'x'))
    const hasty = errorOf(producer.send({ topic: 'missing', messages: [{ value: 'x' }], timeout: 50 }))
    await sendTo(producer, topic, 'a')
    assert.equal((await hasty).name, 'KafkaJSRequestTimeoutError')
    assert.equal(producer.waiting()?.topic, 'missing')

    await Promise.all([producer.disconnect(), producer.disconnect({ force: true })])
    assert.match((await patient).message, /disconnected/)
  })

  await t.test('a burst without keys reaches all partitions, in few batches', async () => {
    const bursts = [
      (producer, topic) => sendTo(producer, topic, ...Array(6000).fill('x'.repeat(100))),
      (producer, topic) => Promise.all(times(600, () => sendTo(producer, topic, 'x'))),
    ]
    for (const burst of bursts) {
      const topic = await create({ numPartitions: 6 })
      await burst(kafka.producer(), topic)
      const counts = (await admin.fetchTopicOffsets(topic)).map(({ high }) => Number(high))
      assert.ok(Math.min(...counts) >= Math.max(...counts) / 2, `${counts}`)
      const { bytes } = await cluster.fetchBatches({ topic })
      assert.ok(decodeBatches(bytes).length <= 2)
    }
  })

  await t.test('records follow a topic that was created again with fewer partitions', async () => {
    const topic = await create({ numPartitions: 5 })
    const producer = kafka.producer()
    const messages = numbers(30).map((value) => ({ key: `key ${Number(value) % 10}`, value }))
    await producer.send({ topic, messages })
    await admin.deleteTopics({ topics: [topic] })
    await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })

    const gone = producer.send({ topic, messages: [{ partition: 4, value: 'gone' }] })
    const sends = messages.map((message) => producer.send({ topic, messages: [message] }))
    await assert.rejects(gone, { type: 'UNKNOWN_TOPIC_OR_PARTITION', outcomes: ['failed'] })
    await Promise.all(sends)

    const byKey = (values) => times(10, (key) => values.filter((value) => Number(value) % 10 === key))
    assert.ok(messages.some(({ key }) => partitionOfKey(key, 5) > 0))
    assert.deepEqual(byKey(await storedIn(cluster, topic)), byKey(numbers(30)))
  })
})

test('sends while a partition has no leader', { timeout: 120_000 }, async (t) => {
  const { cluster, kafka, admin, create } = await start(t, 3)
  const on = (...brokers) => ({
    replicaAssignment: brokers.map((broker, partition) => ({ partition, replicas: [broker] })),
  })
  const offline = await create(on(3))
  const spread = await create(on(1, 2, 3))
  const producer = kafka.producer()
  await sendTo(producer, offline, 'first')

  await cluster.stop(3)
  await until('the partition has no leader', async () => {
    const { topics } = await admin.fetchTopicMetadata({ topics: [offline] })
    return topics[0].partitions[0].leader < 0
  })

  await t.test('records without a key go to the other partitions', async () => {
    for (const createPartitioner of Object.values(PARTITIONERS)) {
      const keyless = kafka.producer({ createPartitioner, deliveryTimeout: 20_000 })
      for (const value of numbers(20)) await sendTo(keyless, spread, value)
      const sent = await sendTo(keyless, spread, ...numbers(300))
      assert.deepEqual(
        sent.map(({ partition }) => partition),
        [0, 1],
      )
    }
  })

  await t.test('sends that fill the buffer while they wait hold up no other topic', async () => {
    const healthy = await create(on(1))
    const full = kafka.producer({ bufferMemory: 1 << 16 })
    const stuck = Promise.allSettled(numbers(500).map((value) => sendTo(full, offline, value)))

    await Promise.all(numbers(100).map((value) => sendTo(full, healthy, value)))
    assert.deepEqual(await storedIn(cluster, healthy), numbers(100))
    await full.disconnect({ force: true })
    await stuck
  })

  await t.test('a timeout or a signal ends only its own send, whose records are then never stored', async () => {
    const send = (value, how) => producer.send({ topic: offline, messages: [{ value }], ...how })
    const controller = new AbortController()
    const before = send('before')
    const hasty = errorOf(send('hasty', { timeout: 300 }))
    const aborted = errorOf(send('aborted', { signal: controller.signal }))
    const after = numbers(10).map((value) => send(value))

    assert.deepEqual((await hasty).outcomes, ['failed'])
    controller.abort()
    assert.equal(await aborted, controller.signal.reason)

    await cluster.start(3)
    await Promise.all([before, ...after])
    assert.deepEqual(await storedIn(cluster, offline), ['first', 'before', ...numbers(10)])
  })
})
