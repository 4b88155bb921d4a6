// What a program sees when brokers refuse a request for good. tests/native/client/refusals.rs has every request of
// every client.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RejectError } from '../../../dist/sdk/node.js'
import { open, sendTo, until } from '../../support/node.mjs'

const TOPIC = "TOPIC_AUTHORIZATION_FAILED (topic 'orders')"
const GROUP = "GROUP_AUTHORIZATION_FAILED (group 'billing')"
const ID = "TRANSACTIONAL_ID_AUTHORIZATION_FAILED (transactional id 'till')"

/** @param {AsyncIterable<unknown>} consumer */
async function readAll(consumer) {
  for await (const _ of consumer);
}

/**
 * @param {{ subscribe: Function } & AsyncIterable<unknown>} consumer
 * @param {string | RegExp} [topic]
 */
async function subscribed(consumer, topic = 'orders') {
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  await readAll(consumer)
}

test('every client names a denial and its resource, and does not retry it', { timeout: 60_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders'] })
  const kafka = cluster.kafka({ logLevel: 0 })
  await sendTo(kafka.producer(), 'orders', 'one')
  const consumer = (options = {}) => kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 20, ...options })
  /** @type {[api: string, message: string, call: () => Promise<unknown>][]} */
  const cases = [
    ['FindCoordinator', GROUP, () => consumer().run({ eachMessage: async () => {} })],
    ['FindCoordinator', GROUP, () => subscribed(kafka.shareConsumer({ groupId: 'billing' }))],
    ['FindCoordinator', GROUP, () => kafka.admin().fetchOffsets({ groupId: 'billing' })],
    ['FindCoordinator', ID, () => kafka.producer({ transactionalId: 'till' }).transaction()],
    ['Metadata', TOPIC, () => subscribed(consumer())],
    ['Metadata', TOPIC, () => readAll(kafka.consumer({ topic: 'orders' }))],
    ['Fetch', TOPIC, () => subscribed(consumer(), /^ord/)],
    ['Fetch', TOPIC, () => kafka.table({ topic: 'orders' }).ready],
    ['OffsetCommit', GROUP, () => subscribed(consumer())],
    ['CreateTopics', TOPIC, () => kafka.admin().createTopics({ topics: [{ topic: 'orders' }] })],
  ]
  for (const [api, message, call] of cases) {
    const [type] = message.split(' ')
    const fault = cluster.injectFault({ api, error: type, count: 'always' })
    await assert.rejects(call(), (/** @type {{ type: string, retriable: boolean, message: string }} */ error) => {
      assert.deepEqual([error.type, error.retriable, error.message.slice(0, message.length)], [type, false, message])
      return true
    })
    fault.clear()
  }

  await t.test('a consumer that stops for a topic has left its group', async () => {
    const { groups } = await kafka.admin().describeGroups(['billing'])
    assert.deepEqual(groups[0].members, [])
  })

  await t.test('topics that exist need no permission to create them', async () => {
    await kafka.admin().createTopics({ topics: [{ topic: 'dlq.orders' }] })
    const fault = cluster.injectFault({ api: 'CreateTopics', error: 'TOPIC_AUTHORIZATION_FAILED', count: 'always' })
    await kafka.admin().ensureTopics({ topics: [{ topic: 'orders' }] })
    await assert.rejects(kafka.admin().ensureTopics({ topics: [{ topic: 'new' }] }), /AUTHORIZATION_FAILED/)
    const reader = kafka.consumer({ topic: 'orders', from: 'earliest', onFailure: 'deadLetter' })
    const next = (/** @type {'CRASH' | 'RECORD_FAILED'} */ name) =>
      new Promise((resolve) => reader.on(reader.events[name], ({ payload }) => resolve(payload)))
    const crashed = next('CRASH')
    const stored = next('RECORD_FAILED')
    cluster.injectFault({ api: 'Produce', topic: 'dlq.orders', error: 'TOPIC_AUTHORIZATION_FAILED' })
    await reader.run({ eachMessage: () => Promise.reject(new RejectError('bad')) })
    assert.equal((await crashed).error.message, "TOPIC_AUTHORIZATION_FAILED (topic 'dlq.orders')")
    assert.equal((await stored).deadLetterTopic, 'dlq.orders')
    await reader.disconnect()
    fault.clear()
  })

  await t.test('a timeout names the error that was retried', async () => {
    const fault = cluster.injectFault({ api: 'FindCoordinator', error: 'COORDINATOR_NOT_AVAILABLE', count: 'always' })
    const hasty = cluster.kafka({ logLevel: 0, requestTimeout: 3000 }).consumer({ groupId: 'g', rebalanceTimeout: 1 })
    await assert.rejects(hasty.run({ eachMessage: async () => {} }), /The last error was COORDINATOR_NOT_AVAILABLE/)
    fault.clear()
  })
})

test('a consumer logs an unknown error of its own requests once, and goes on', { timeout: 120_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders'] })
  const logged = []
  const crashes = []
  const apis = ['FindCoordinator', 'Heartbeat', 'ListOffsets', 'OffsetCommit', 'OffsetFetch']
  const kafka = cluster.kafka({ logLevel: 1, logCreator: () => (entry) => logged.push(entry.log.message) })
  await sendTo(kafka.producer(), 'orders', 'one')
  for (const api of apis) cluster.injectFault({ api, error: 'UNKNOWN_SERVER_ERROR', count: 2 })
  const consumer = kafka.consumer({ groupId: 'billing', heartbeatInterval: 100 })
  let committed
  consumer.on(consumer.events.CRASH, ({ payload }) => crashes.push(payload.error))
  consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => (committed = payload.topics[0].partitions[0].offset))
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage: async () => {} })
  await until('each request has failed', () => logged.length >= apis.length)
  await sendTo(kafka.producer(), 'orders', 'two')
  await until('both records are committed', () => committed === '2')
  const named = logged.map((line) => /(\w+) has failed, and is tried again: /.exec(line)?.[1] ?? line)
  assert.deepEqual([named.sort(), crashes], [apis, []])
})
