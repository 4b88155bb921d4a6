// A wait for Kafka's consumers is right, or it says what it could not see. tests/clients/frameworks has the real
// libraries.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, kafkajs, open, sendTo, until } from '../../support/node.mjs'
import { ONE_BROKER } from '../amqp/tools.mjs'
import { gated, join, outlasts, spotsOf, warningsOf } from './tools.mjs'

async function withOrders(t, topics = ['orders']) {
  const cluster = await open(t, { ...ONE_BROKER, topics })
  const producer = cluster.kafka().producer()
  const send = (...values) => sendTo(producer, 'orders', ...values)
  return { cluster, producer, send, brokers: await cluster.listen(), warnings: warningsOf(t) }
}

/** Reads `orders` without joining a group. */
async function readAlone(t, kafka) {
  const consumer = kafka.consumer({ topic: 'orders', from: 'earliest' })
  const handler = gated()
  defer(t, () => (handler.open(), consumer.disconnect()))
  await consumer.run({ eachMessage: handler.eachMessage })
  return Object.assign(handler, { consumer })
}

test('a test leaves out its own consumer, by its group or its client id', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  const billing = await join(t, brokers, 'billing', { clientId: 'billing' })
  const probe = await join(t, brokers, 'probe', { clientId: 'test' })
  await Promise.all([cluster.waitFor({ group: 'billing' }), cluster.waitFor({ group: 'probe' })])
  probe.close()
  billing.close()
  await send('a')

  const except = [{ group: 'probe' }]
  await outlasts((limit) => cluster.drained({ except, ...limit }), /ms: group 'billing' [^;]*$/)
  billing.open()
  assert.deepEqual(await cluster.drained({ except, strict: true }), { blindSpots: [] })
  assert.deepEqual(await cluster.drained({ except: [{ clientId: 'test' }] }), { blindSpots: [] })
  await outlasts((limit) => cluster.drained(limit), /group 'probe' .* leave it out with the option except/)
})

test("a consumer without a group is a blind spot, also beside a member with its client id, but tabmq's own readers are none", async (t) => {
  const { cluster, send, warnings } = await withOrders(t)
  const kafka = cluster.kafka({ clientId: 'shop' })
  const reader = await readAlone(t, kafka)
  await send('a')
  await until('it has the record', () => reader.got.length === 1)
  await cluster.snapshot()

  const expected = [{ kind: 'noGroup', clientId: 'shop', topic: 'orders' }]
  assert.deepEqual(spotsOf(await cluster.drained()), expected)
  await assert.rejects(cluster.drained({ strict: true }), /strict, but .* client 'shop' .* reads without a group/)
  await cluster.drained({ strict: true, except: [{ clientId: 'shop' }] })

  const member = kafka.consumer({ groupId: 'billing' })
  defer(t, () => member.disconnect())
  await member.subscribe({ topic: 'orders' })
  await member.run({ eachMessage: async () => {} })
  await cluster.waitFor({ group: 'billing' })
  await send('b')
  await until('both have fetched again', async () => (await cluster.drained()).blindSpots.length > 0)
  assert.deepEqual(spotsOf(await cluster.drained()), expected)
  assert.equal(warnings.length, 1)

  await reader.consumer.disconnect()
  await until('it has gone', async () => (await cluster.drained()).blindSpots.length === 0)
})

test('a consumer that commits without joining is waited for while it makes progress', async (t) => {
  const { cluster, send, warnings } = await withOrders(t)
  const kafka = cluster.kafka({ clientId: 'billing-1' })
  const commit = (offset) =>
    kafka.admin().setOffsets({ groupId: 'billing', topic: 'orders', partitions: [{ partition: 0, offset }] })
  await commit('0')
  await outlasts((limit) => cluster.waitFor({ group: 'billing', ...limit }), /has 0 of 1 consumers/)
  await readAlone(t, kafka)
  await cluster.waitFor({ group: 'billing' })

  await send('a')
  await outlasts((limit) => cluster.drained({ strict: true, ...limit }), /'billing' has a lag of 1 in partition 0/)
  const draining = cluster.drained()
  await cluster.drained({ except: [{ group: 'billing' }], strict: true })
  await commit('1')
  assert.deepEqual([await draining, warnings], [{ blindSpots: [] }, []])

  await send('b')
  const expected = [{ kind: 'unfinished', clientId: 'billing-1', group: 'billing' }]
  assert.deepEqual(spotsOf(await cluster.drained({ timeout: 2500 })), expected)
})

test('a named group that commits without joining must also finish the topics that nobody fetches', async (t) => {
  const { cluster, producer, send } = await withOrders(t, ['orders', 'refunds'])
  const kafka = cluster.kafka({ clientId: 'billing-1' })
  const commit = (topic, offset, admin = kafka.admin()) =>
    admin.setOffsets({ groupId: 'billing', topic, partitions: [{ partition: 0, offset }] })
  await commit('orders', '0')
  await commit('refunds', '0', cluster.kafka({ clientId: 'billing-2' }).admin())
  await readAlone(t, kafka)
  await cluster.waitFor({ group: 'billing' })

  await send('a')
  await sendTo(producer, 'refunds', 'b')
  const drained = (limit = {}) => cluster.drained({ group: 'billing', ...limit })
  await outlasts(drained, /lag of 1 in partition 0 of 'orders'; .* no consumer for partition 0 of 'refunds'/)
  await commit('orders', '1')
  await commit('refunds', '1', cluster.kafka({ clientId: 'billing-2' }).admin())
  assert.deepEqual(await drained(), { blindSpots: [] })
})

test('a replay is waited for until its commit', async (t) => {
  const { cluster, brokers, send, warnings } = await withOrders(t)
  const cache = await join(t, brokers, 'cache')
  await cluster.waitFor({ group: 'cache' })
  await send('a', 'b')
  await cluster.drained({ strict: true })

  // kafkajs commits a seek, unless it leaves the commits to the app.
  await cache.consumer.stop()
  const got = []
  cache.consumer.on(cache.consumer.events.GROUP_JOIN, () =>
    cache.consumer.seek({ topic: 'orders', partition: 0, offset: '0' }),
  )
  await cache.consumer.run({ autoCommit: false, eachMessage: async ({ message }) => void got.push(message) })
  await until('it has read both again', () => got.length === 2)
  await outlasts((limit) => cluster.drained({ strict: true, ...limit }), /has not committed its replay of partition 0/)
  assert.deepEqual(warnings, [])
  assert.deepEqual(spotsOf(await cluster.drained({ timeout: 2500 })), [
    { kind: 'unfinished', clientId: 'kafkajs', group: 'cache' },
  ])

  await cache.consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '2' }])
  assert.deepEqual(await cluster.drained({ strict: true }), { blindSpots: [] })
})

test('a member that has left is missed only if it had not committed what it got', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  const finished = await join(t, brokers, 'first')
  await cluster.waitFor({ group: 'first' })
  await send('a')
  await cluster.drained()
  await finished.consumer.stop()
  await send('b')
  assert.deepEqual(await cluster.drained({ strict: true }), { blindSpots: [] })

  const crashing = kafkajs(brokers).consumer({ groupId: 'second', maxWaitTimeInMs: 100 })
  defer(t, () => crashing.disconnect())
  const got = []
  await crashing.subscribe({ topic: 'orders', fromBeginning: true })
  await crashing.run({ autoCommit: false, eachMessage: async ({ message }) => void got.push(message) })
  await until('it has both', () => got.length === 2)
  await crashing.disconnect()
  assert.deepEqual(spotsOf(await cluster.drained()), [{ kind: 'unfinished', clientId: 'kafkajs', group: 'second' }])
  await outlasts((limit) => cluster.drained({ strict: true, ...limit }), /'second' .* its consumers may come back/)
})

test("a fetch that outlasts its member's stop is no work, and a later reader with its client id is no former member", async (t) => {
  const { cluster, send } = await withOrders(t)
  const member = cluster.kafka().consumer({ groupId: 'billing' })
  defer(t, () => member.disconnect())
  await member.subscribe({ topic: 'orders' })
  await member.run({ eachMessage: async () => {} })
  await send('a')
  await cluster.drained()
  await member.stop()
  await send('b')
  assert.deepEqual(await cluster.drained({ strict: true }), { blindSpots: [] })

  const reader = await readAlone(t, cluster.kafka())
  await until('it has both', () => reader.got.length === 2)
  assert.deepEqual(spotsOf(await cluster.drained()), [{ kind: 'noGroup', clientId: 'tabmq', topic: 'orders' }])
})

test('a member that has not yet noticed a reset is waited for', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  const billing = await join(t, brokers, 'billing', { fromBeginning: true })
  await cluster.waitFor({ group: 'billing' })
  const fault = cluster.injectFault({ api: 'Heartbeat', delayMs: 1500 })
  await fault.fired()
  await cluster.reset()
  await send('a')
  await cluster.drained({ strict: true })
  assert.equal(billing.got.at(-1), 'a')
})

test('the message of a library that commits early names its own setting', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  await join(t, brokers, 'billing', { clientId: 'shop@host (github.com/segmentio/kafka-go)', fromBeginning: true })
  await send('a')
  const { blindSpots } = await cluster.drained()
  assert.match(blindSpots[0].message, /Use FetchMessage/)
})

test('a library that commits early is a blind spot until it is trusted', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  await join(t, brokers, 'billing', { clientId: 'aiokafka-0.12.0' })
  await cluster.waitFor({ group: 'billing', strict: true })
  await send('a')

  const result = await cluster.drained({ group: 'billing' })
  assert.deepEqual(spotsOf(result), [{ kind: 'earlyAck', clientId: 'aiokafka-0.12.0', group: 'billing' }])
  assert.match(result.blindSpots[0].message, /enable_auto_commit=False.* trust: \[{ group: 'billing' }\]/)
  await cluster.drained({ strict: true, trust: [{ group: 'billing' }] })
})

for (const groupProtocol of /** @type {const} */ (['classic', 'consumer']))
  test(`a member with the ${groupProtocol} protocol is ready again after a reset, also in partitions that had no record`, async (t) => {
    const { cluster, producer, warnings } = await withOrders(t, ['orders:3'])
    const consumer = cluster.kafka({ logLevel: 0 }).consumer({ groupId: 'billing', groupProtocol })
    const handler = gated()
    defer(t, () => consumer.disconnect())
    await consumer.subscribe({ topic: 'orders' })
    await consumer.run({ eachMessage: handler.eachMessage })

    for (const partition of [0, 1]) {
      await cluster.waitFor({ group: 'billing' })
      await producer.send({ topic: 'orders', messages: [{ partition, value: `in ${partition}` }] })
      await cluster.drained({ strict: true })
      assert.equal(handler.got.at(-1), `in ${partition}`)
      await cluster.reset()
    }
    assert.deepEqual(warnings, [])
  })
