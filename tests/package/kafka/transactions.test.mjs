// A transaction is all or nothing, however the program makes its calls.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, kafkajs, open, sendTo, until } from '../../support/node.mjs'

/** @param {import('node:test').TestContext} t */
async function start(t) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka({ logCreator: () => () => {} })
  await kafka.admin().createTopics({ topics: ['in', 'out'].map((topic) => ({ topic, numPartitions: 1 })) })
  /** The committed values of `out`. */
  async function results(options = {}) {
    await kafka.producer().send(record('end'))
    const values = []
    for await (const { message } of kafka.consumer({ topic: 'out', from: 'earliest', ...options })) {
      if (message.value?.text() === 'end') break
      values.push(message.value?.text())
    }
    return values
  }
  return { cluster, kafka, results }
}

const record = (/** @type {string} */ value, topic = 'out') => ({ topic, messages: [{ value }] })
const offsets = (topic = 'in') => [{ topic, partitions: [{ partition: 0, offset: 1 }] }]

test('a send that nobody awaits belongs to its transaction, also with a partitioner of the program', async (t) => {
  const { kafka, results } = await start(t)
  for (const end of /** @type {const} */ (['commit', 'abort'])) {
    const producer = kafka.producer({ transactionalId: end, createPartitioner: () => () => 0 })
    const first = await producer.transaction()
    const sent = first.send(record(end)).catch(() => {})
    await first[end]()
    const second = await producer.transaction()
    await sent
    await second[end === 'commit' ? 'abort' : 'commit']()
  }
  assert.deepEqual(await results(), ['commit'])
})

test('after a call that has failed, a transaction can only be aborted', async (t) => {
  const { kafka, results } = await start(t)
  const producer = kafka.producer({ transactionalId: 'a' })
  /** @type {[string, object][]} */
  const calls = [
    ['send', { topic: 'out', messages: [{ partition: 7, value: 'x' }] }],
    ['send', record('x', 'no name')],
    ['send', record('x'.repeat(2e6))],
    ['send', { ...record('x'), acks: 0 }],
    ['sendBatch', { topicMessages: [record('x')], acks: 1 }],
    ['sendBatch', { topicMessages: [null] }],
    ['sendOffsets', { consumer: 'a', topics: offsets() }],
  ]
  for (const [name, given] of calls) {
    const transaction = await producer.transaction()
    await transaction.send(record('a half'))
    const error = await transaction[name](given).catch((/** @type {Error} */ error) => error)
    assert.match(error.name, /^KafkaJS|^Tabmq/)
    await assert.rejects(transaction.commit(), error)
    await transaction.abort()
  }
  assert.deepEqual(await results(), [])
  assert.equal((await results({ isolationLevel: 'read_uncommitted' })).length, calls.length)
})

test(
  'abort does not wait for offsets of an unknown topic, and disconnect waits for a commit',
  { timeout: 60_000 },
  async (t) => {
    const { kafka, results } = await start(t)
    const producer = kafka.producer({ transactionalId: 'a' })
    const first = await producer.transaction()
    // The abort ends the retries, also while the group's coordinator is still starting.
    const refusal = { type: /UNKNOWN_TOPIC_OR_PARTITION|COORDINATOR/ }
    await Promise.all([
      assert.rejects(first.sendOffsets({ consumerGroupId: 'g', topics: offsets('none') }), refusal),
      first.abort(),
    ])
    const second = await producer.transaction()
    await second.send(record('kept'))
    await Promise.all([second.commit(), producer.disconnect()])
    assert.deepEqual(await results(), ['kept'])
  },
)

test('the errors of a fenced producer say what to do', async (t) => {
  const { kafka } = await start(t)
  const producer = kafka.producer({ transactionalId: 'a' })
  const old = await producer.transaction()
  await old.send(record('x'))
  await kafka.producer({ transactionalId: 'a' }).transaction()
  for (const call of [() => old.send(record('y')), () => old.commit(), () => producer.transaction()])
    await assert.rejects(call, /make a new producer/)
})

for (const groupProtocol of /** @type {const} */ (['classic', 'consumer']))
  test(`a member that has lost its partition commits no second result: ${groupProtocol}`, async (t) => {
    const { kafka, results } = await start(t)
    await kafka.producer().send(record('task', 'in'))
    /** @type {string[]} */
    const story = []
    /**
     * @param {string} name
     * @param {() => Promise<unknown>} work
     */
    async function member(name, work, options = {}) {
      const consumer = kafka.consumer({ groupId: 'g', groupProtocol, ...options })
      const producer = kafka.producer({ transactionalId: name })
      consumer.on(consumer.events.CRASH, () => story.push(`${name} crashed`))
      consumer.on(consumer.events.GROUP_JOIN, () => story.push(`${name} joined`))
      await consumer.subscribe({ topic: 'in', fromBeginning: true })
      const eachMessage = async () => {
        story.push(`${name} works`)
        await work()
        const transaction = await producer.transaction()
        try {
          await transaction.send(record(name))
          await transaction.sendOffsets({ consumer, topics: offsets() })
          await transaction.commit()
        } catch (error) {
          await transaction.abort()
          throw error
        } finally {
          story.push(`${name} ended`)
        }
      }
      await consumer.run({ autoCommit: false, eachMessage })
    }
    const happened = (/** @type {string} */ what) => until(what, () => story.includes(what))
    await member('slow', () => happened('quick ended'), { maxPollInterval: 500 })
    await happened('slow works')
    await member('quick', async () => {})
    await happened('slow ended')
    assert.deepEqual(await results(), ['quick'])
    await until('slow is a member again', () => story.lastIndexOf('slow joined') > story.indexOf('slow ended'))
    assert.ok(!story.includes('slow crashed'))
  })

test('after a send has timed out in flight, the next transaction works', async (t) => {
  const { cluster, kafka, results } = await start(t)
  const producer = kafka.producer({ transactionalId: 'a' })
  const first = await producer.transaction()
  await first.send(record('first'))
  await cluster.pause(1)
  await assert.rejects(first.send({ ...record('late'), timeout: 100 }), { name: 'KafkaJSRequestTimeoutError' })
  await cluster.resume(1)
  await first.abort()
  const second = await producer.transaction()
  await second.send({ ...record('second'), timeout: 20_000 })
  await second.commit()
  assert.deepEqual(await results(), ['second'])
})

test('a commit that has timed out takes no more records, and an abort says if it has succeeded', async (t) => {
  const { cluster, kafka, results } = await start(t)
  // Creates the coordinator's topic, which may take longer than the timeout below.
  await kafka.producer({ transactionalId: 'a' }).transaction()
  const transaction = await kafka.producer({ transactionalId: 'a', deliveryTimeout: 2000 }).transaction()
  await transaction.send({ ...record('first'), timeout: 20_000 })
  await cluster.pause(1)
  await assert.rejects(transaction.commit(), { name: 'KafkaJSRequestTimeoutError' })
  await assert.rejects(transaction.send(record('late')), /no open transaction/)
  await cluster.resume(1)
  // A broker that has just woken up may refuse the commit.
  const error = await transaction.abort().catch((error) => error)
  if (error) assert.match(error.message, /commit has succeeded after all/)
  assert.deepEqual(await results(), error ? ['first'] : [])
})

/**
 * The values of `out` that a new group reads, up to 'last'.
 * @param {boolean} readUncommitted
 */
async function readToLast(kafka, readUncommitted) {
  const consumer = kafka.consumer({ groupId: crypto.randomUUID(), readUncommitted, maxWaitTimeInMs: 100 })
  const seen = []
  await consumer.connect()
  await consumer.subscribe({ topic: 'out', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void seen.push(message.value.toString()) })
  await until(
    () => `'last' follows ${seen}`,
    () => seen.includes('last'),
  ).finally(() => consumer.disconnect())
  return seen
}

// kafkajs speaks an older version of EndTxn, which has another error for a fenced producer (KIP-588).
for (const [library, fenced] of Object.entries({ tabmq: 'PRODUCER_FENCED', kafkajs: 'INVALID_PRODUCER_EPOCH' }))
  test(
    `records and offsets of a transaction become visible together or never, to both kinds of consumer: ${library}`,
    { tags: ['ci'] },
    async (t) => {
      const cluster = await open(t)
      const libraries = {
        tabmq: cluster.kafka(),
        kafkajs: kafkajs(cluster.bootstrapServers(), { socketFactory: cluster.socketFactory() }),
      }
      async function connected(client) {
        defer(t, () => client.disconnect())
        await client.connect()
        return client
      }
      const kafka = libraries[library]
      const newProducer = () =>
        connected(kafka.producer({ transactionalId: 'a', maxInFlightRequests: 1, idempotent: true }))
      const admin = await connected(kafka.admin())
      await admin.createTopics({ topics: [{ topic: 'out', numPartitions: 1 }] })
      const committed = async () =>
        (await admin.fetchOffsets({ groupId: 'g', topics: ['out'] }))[0].partitions[0].offset
      const producer = await newProducer()

      const first = await producer.transaction()
      await assert.rejects(async () => producer.transaction(), { name: 'KafkaJSNonRetriableError' })
      await sendTo(first, 'out', 'first')
      await first.sendOffsets({
        consumerGroupId: 'g',
        topics: [{ topic: 'out', partitions: [{ partition: 0, offset: '7' }] }],
      })
      assert.equal(await committed(), '-1')
      await first.commit()
      await until('the offset of the transaction', async () => (await committed()) === '7')
      await assert.rejects(async () => sendTo(first, 'out', 'too late'), { name: 'KafkaJSNonRetriableError' })

      const aborted = await producer.transaction()
      await sendTo(aborted, 'out', 'aborted')
      await aborted.abort()
      await sendTo(producer, 'out', 'outside')

      const old = await producer.transaction()
      await sendTo(old, 'out', 'fenced')
      const last = await (await newProducer()).transaction()
      await assert.rejects(old.commit(), { type: fenced })
      await sendTo(last, 'out', 'last')
      await last.commit()
      assert.deepEqual([first.isActive(), last.isActive()], [false, false])

      for (const [name, reader] of Object.entries(libraries)) {
        const [visible, all] = await Promise.all([readToLast(reader, false), readToLast(reader, true)])
        assert.deepEqual(visible, ['first', 'outside', 'last'], name)
        assert.deepEqual(all, ['first', 'aborted', 'outside', 'fenced', 'last'], name)
      }
    },
  )

test('a forced disconnect aborts the open transaction, and does not wait for a broker that is paused', async (t) => {
  const { cluster, kafka, results } = await start(t)
  async function begin(/** @type {string} */ transactionalId) {
    const producer = kafka.producer({ transactionalId, transactionTimeout: 900_000, deliveryTimeout: 900_000 })
    await (await producer.transaction()).send(record(transactionalId))
    return producer
  }

  await (await begin('a')).disconnect({ force: true })
  const { transactions } = await kafka.admin().describeTransactions(['a'])
  assert.match(transactions[0].state, /Abort/)
  assert.deepEqual(await results(), [])

  const producer = await begin('b')
  await cluster.pause(1)
  await producer.disconnect({ force: true })
  await cluster.resume(1)
})
