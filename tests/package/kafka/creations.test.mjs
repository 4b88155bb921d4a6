// Sends to a topic that does not exist.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Partitioners } from '../../../dist/sdk/node.js'
import { defer, kafkajs, open, sendTo, until } from '../../support/node.mjs'

const OFF = { 'auto.create.topics.enable': false }
const ZOOKEEPER = { 'zookeeper.connect': 'zookeeper:2181' }

/** Why a topic can't be created: the brokers' config, the producer's options, the topic, and the error. */
const REASONS = /** @type {const} */ ([
  [{ 'default.replication.factor': 3 }, {}, 'new', 'INVALID_REPLICATION_FACTOR', /only 1 broker/],
  [{ ...ZOOKEEPER, 'default.replication.factor': 2 }, {}, 'new', 'INVALID_REPLICATION_FACTOR', /1 broker/],
  [{ 'num.partitions': 2_000_000 }, {}, 'new', 'POLICY_VIOLATION', /partitions/],
  [{}, {}, 'old_orders', 'INVALID_TOPIC_EXCEPTION', /collides/],
  [{}, {}, 'no name', 'INVALID_TOPIC_EXCEPTION', /no name.* letters, digits/],
  [OFF, {}, 'new', 'UNKNOWN_TOPIC_OR_PARTITION', /auto\.create\.topics\.enable=false/],
  [{}, { allowAutoTopicCreation: false }, 'new', 'UNKNOWN_TOPIC_OR_PARTITION', /allowAutoTopicCreation: false/],
])

for (const [config, options, topic, type, message] of REASONS) {
  test(`each way to send fails with the reason: ${message.source}`, async (t) => {
    const logged = []
    const cluster = await open(t, { brokers: 1, config })
    const kafka = cluster.kafka({ logCreator: () => (entry) => logged.push(entry.log.message) })
    const admin = kafka.admin()
    await admin.createTopics({ topics: [{ topic: 'old.orders', numPartitions: 1, replicationFactor: 1 }] })
    const topicMessages = ['old.orders', topic].map((topic) => ({ topic, messages: [{ value: 'x' }] }))
    const transaction = await kafka.producer({ ...options, transactionalId: 'till' }).transaction()
    const sends = [
      sendTo(kafka.producer(options), topic, 'x'),
      sendTo(kafka.producer({ ...options, createPartitioner: Partitioners.LegacyPartitioner }), topic, 'x'),
      sendTo(transaction, topic, 'x'),
      kafka.producer(options).sendBatch({ topicMessages, acks: 0 }),
    ]
    await Promise.all(sends.map((send) => assert.rejects(send, { type, message })))
    assert.deepEqual(await admin.listTopics(), ['old.orders'])
    // Only a topic that somebody could still create is waited for.
    if (type !== 'UNKNOWN_TOPIC_OR_PARTITION') assert.deepEqual(logged, [])
  })
}

test('without automatic creation, a send finds a topic that the program creates meanwhile', async (t) => {
  const kafka = (await open(t, { brokers: 1, config: OFF })).kafka()
  const producer = kafka.producer()
  const sending = sendTo(producer, 'orders', 'x')
  await until('the send has waited for two checks', () => producer.waiting()?.ms > 1500)
  await kafka.admin().createTopics({ topics: [{ topic: 'orders' }] })
  assert.equal((await sending)[0].baseOffset, '0')
})

test("kafkajs's first subscription to a new topic works only if the setup names ZooKeeper, as with Kafka", async (t) => {
  async function subscribe(config) {
    const cluster = await open(t, { brokers: 1, config })
    const consumer = kafkajs([...(await cluster.listen())]).consumer({ groupId: 'billing' })
    defer(t, () => consumer.disconnect())
    await consumer.connect()
    await consumer.subscribe({ topic: 'orders' })
    return cluster.kafka().admin().listTopics()
  }
  assert.deepEqual(await subscribe(ZOOKEEPER), ['orders'])
  await assert.rejects(subscribe({}), { type: 'UNKNOWN_TOPIC_OR_PARTITION' })
})
