// Errors on demand, as a test orders them from `cluster`.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, kafkajs, open, sendTo, until } from '../../support/node.mjs'

const NO_RETRY = { retry: { retries: 0 } }
const ends = async (cluster, topic) => (await cluster.kafka().admin().fetchTopicOffsets(topic)).map(({ high }) => +high)

async function producerOf(t, brokers, options = {}) {
  const producer = kafkajs(brokers, options).producer(NO_RETRY)
  await producer.connect()
  defer(t, () => producer.disconnect())
  return producer
}

test('the next two Produce requests to a topic get the error, whichever brokers they reach', async (t) => {
  const cluster = await open(t, { topics: ['orders:3', 'other'] })
  const producer = await producerOf(t, await cluster.listen())
  const fault = { api: 'Produce', topic: 'orders', error: 'NOT_ENOUGH_REPLICAS' }
  cluster.injectFault({ ...fault, count: 2 })
  await sendTo(producer, 'other', 'passes')
  const results = []
  for (const partition of [0, 1, 2]) {
    const sending = producer.send({ topic: 'orders', messages: [{ value: 'x', partition }] })
    results.push(
      await sending.then(
        () => 'stored',
        ({ cause }) => cause.type,
      ),
    )
    if (partition === 0) assert.deepEqual(cluster.pendingFaults(), [{ ...fault, count: 1 }])
  }
  assert.deepEqual(results, ['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS', 'stored'])
  assert.deepEqual([await ends(cluster, 'orders'), cluster.pendingFaults()], [[0, 0, 1], []])
})

test('a lost response doubles the record of a producer that retries, unless it is idempotent', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['plain', 'idempotent'] })
  const kafka = kafkajs(await cluster.listen())
  for (const [topic, stored] of [
    ['plain', 2],
    ['idempotent', 1],
  ]) {
    const producer = kafka.producer({ idempotent: topic === 'idempotent' })
    await producer.connect()
    cluster.injectFault({ api: 'Produce', loseResponse: true })
    await sendTo(producer, String(topic), 'x')
    await producer.disconnect()
    assert.deepEqual(await ends(cluster, topic), [stored])
  }
})

test('a delayed request is carried out, only for its client, and the response comes in the end', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders'] })
  cluster.injectFault({ api: 'Produce', clientId: 'slow', delayMs: 3_600_000 })
  let isAnswered = false
  const slow = sendTo(cluster.kafka({ clientId: 'slow' }).producer(), 'orders', 'x')
  slow.then(() => (isAnswered = true)).catch(() => {})
  await sendTo(cluster.kafka().producer(), 'orders', 'y')
  await until('both are stored', async () => (await ends(cluster, 'orders'))[0] === 2)
  assert.equal(isAnswered, false)
  cluster.injectFault({ api: 'Produce', delayMs: 50 })
  await sendTo(cluster.kafka().producer(), 'orders', 'z')
  assert.deepEqual(cluster.pendingFaults(), [])
})

test('a fault reaches the fetches of a running session, and a broker that starts later', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders'] })
  const [kafka, got] = [cluster.kafka(), []]
  const consumer = kafka.consumer({ groupId: 'g', maxWaitTimeInMs: 20 })
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void got.push(message.value.text()) })
  await sendTo(kafka.producer(), 'orders', 'first')
  await until('it reads', () => got.length === 1)
  cluster.injectFault({ api: 'Fetch', topic: 'orders', error: 'NOT_LEADER_OR_FOLLOWER', count: 3 })
  await until('the fault is used up', () => cluster.pendingFaults().length === 0)
  await sendTo(kafka.producer(), 'orders', 'second')
  await until('it reads on', () => got.length === 2)
  await consumer.disconnect()

  await cluster.kill(1)
  cluster.injectFault({ api: 'CreateTopics', broker: 1, error: 'POLICY_VIOLATION', count: 'always' })
  await cluster.start(1)
  const create = () => kafka.admin().createTopics({ topics: [{ topic: 'new' }] })
  for (const _ of [1, 2]) await assert.rejects(create(), ({ errors }) => errors[0].type === 'POLICY_VIOLATION')
  cluster.clearFaults()
  assert.equal(await create(), true)
})

test('a wrong fault is refused by the name of its option', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const fault = { api: 'Produce', error: 'NOT_ENOUGH_REPLICAS' }
  for (const wrong of [
    { api: 'produce' },
    { api: 'Vote' },
    { error: 'NO_SUCH' },
    { error: 19 },
    { error: undefined },
    { error: 'REQUEST_TIMED_OUT', delayMs: 5 },
    { topic: 'a b' },
    { topic: 'orders', api: 'JoinGroup' },
    { clientId: 'x'.repeat(256) },
    { broker: 2 },
    { count: 0 },
    { count: Infinity },
    { times: 2 },
  ])
    assert.throws(() => cluster.injectFault(/** @type {any} */ ({ ...fault, ...wrong })), {
      option: Object.keys(wrong)[0],
    })
  const largest = { ...fault, topic: 't'.repeat(249), clientId: '\0'.repeat(255), count: 1_000_000 }
  for (let count = 0; count < 100; count++) cluster.injectFault(largest)
  assert.throws(() => cluster.injectFault(fault), /at most 100 faults/)
  assert.deepEqual(cluster.pendingFaults(), Array(100).fill(largest))
})
