// Clients tell refusals apart by their codes, whatever the brokers' texts say.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open } from '../../support/node.mjs'

const type = 'INVALID_REPLICATION_FACTOR'

test('a table and a producer wait for fenced brokers, but not for more than the cluster has', async (t) => {
  const cluster = await open(t, { brokers: 1, config: { 'auto.create.topics.enable': false } })
  const kafka = cluster.kafka({ logLevel: 0 })
  cluster.injectFault({ api: 'CreateTopics', error: type, count: 3 })
  await kafka.table({ topic: 'notes' }).ready

  const fault = cluster.injectFault({ api: 'CreateTopics', error: type, count: 1 })
  const sent = kafka.producer().send({ topic: 'orders', messages: [{ value: 'tea' }] })
  await fault.fired()
  await kafka.admin().createTopics({ topics: [{ topic: 'orders' }] })
  await sent

  const small = (await open(t, { brokers: 1, config: { 'default.replication.factor': 3 } })).kafka({ logLevel: 0 })
  await assert.rejects(small.table({ topic: 'notes' }).ready, { type })
  await assert.rejects(small.producer().send({ topic: 'orders', messages: [{ value: 'tea' }] }), { type })
})

test('the error for a record that is too large for its topic says what to do', async (t) => {
  const configEntries = [{ name: 'max.message.bytes', value: '200' }]
  const cluster = await open(t, { brokers: 1, config: {}, topics: [{ topic: 'orders', configEntries }] })
  const sent = cluster
    .kafka()
    .producer()
    .send({ topic: 'orders', messages: [{ value: 'x'.repeat(300) }] })
  await assert.rejects(sent, { type: 'MESSAGE_TOO_LARGE', message: /is 200\. Raise the topic's max\.message\.bytes/ })
})
