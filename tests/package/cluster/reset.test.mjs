// `cluster.reset` after a test that has not cleaned up.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open, sendTo, until } from '../../support/node.mjs'

test('reset brings a paused broker back', { timeout: 30_000 }, async (t) => {
  const cluster = await open(t)
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  const { model } = /** @type {any} */ (cluster)
  const paused = model.controller
  await cluster.pause(paused)
  await until('the broker is fenced', () => !model.topics.get('orders')?.[0].isr.includes(paused))
  await cluster.reset()
  const admin = cluster.kafka().admin()
  assert.deepEqual(await admin.listTopics(), [])
  assert.equal((await admin.describeCluster()).brokers.length, 3)
})

test('reset removes the members of a share group', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka()
  await sendTo(kafka.producer(), 'tasks', 'x')
  const consumer = kafka.shareConsumer({ groupId: 'workers' })
  await consumer.subscribe({ topics: ['tasks'] })
  await consumer.run({ eachMessage: async () => {} })
  const admin = kafka.admin()
  await cluster.reset()
  assert.deepEqual(await admin.fetchShareOffsets({ groupId: 'workers' }), [])
  await consumer.disconnect()
})

test('a transaction from before a reset commits nothing after it', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka()
  const transaction = await kafka.producer({ transactionalId: 'till' }).transaction()
  await sendTo(transaction, 'orders', 'old')
  const topics = [{ topic: 'orders', partitions: [{ partition: 0, offset: '1' }] }]
  await transaction.sendOffsets({ consumerGroupId: 'billing', topics })
  await cluster.reset()
  await sendTo(kafka.producer(), 'orders', 'new')
  await assert.rejects(transaction.commit(), { name: 'KafkaJSProtocolError' })
  assert.deepEqual(await kafka.admin().listGroups(), { groups: [] })
})

test('the configs of groups that nobody has joined go with reset, and come back with restore', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const admin = cluster.kafka().admin()
  const groups = ['workers', '일꾼'.repeat(30)].map((name) => ({ type: 32, name }))
  const name = 'share.auto.offset.reset'
  const values = async () => {
    const found = await admin.describeConfigs({ resources: groups.map((one) => ({ ...one, configNames: [name] })) })
    return found.resources.map(({ configEntries }) => configEntries[0].configValue)
  }
  const configEntries = [{ name, value: 'earliest' }]
  await admin.alterConfigs({ resources: groups.map((one) => ({ ...one, configEntries })) })
  const file = await cluster.snapshot()
  await cluster.reset()
  assert.deepEqual(await values(), ['latest', 'latest'])
  await cluster.restore(file)
  assert.deepEqual(await values(), ['earliest', 'earliest'])
})
