// The cluster's `snapshot`, `restore` and `reset` include the queues.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { strFromU8, unzipSync } from 'fflate'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { open, until } from '../../support/node.mjs'
import { ONE_BROKER, channelOf, counts, drain, numbers, openShop, publish } from '../../support/queues/amqp.mjs'

test('reset leaves only the given definitions, and restore brings queues and messages back', async (t) => {
  const { cluster, queues } = await openShop(t)
  const channel = await channelOf(t, queues)
  await channel.assertQueue('invoices')
  await publish(channel, 'orders', numbers(3))
  await publish(channel, 'invoices', ['a'])
  const file = await cluster.snapshot()
  assert.equal(JSON.parse(strFromU8(unzipSync(file)['manifest.json'])).version, 9)
  await publish(channel, 'orders', ['after the snapshot'])
  await assert.rejects(cluster.restore(file), { why: 'topicsExist', names: ['__queues'] })
  assert.equal((await channel.checkQueue('orders')).messageCount, 4, 'a refusal leaves the connection open')

  await cluster.reset()
  assert.equal(queues.state, 'running')
  assert.deepEqual(await counts(queues), { orders: 0 })
  await channel.closed

  await queues.api('PUT', '/api/queues/%2F/own', { durable: true })
  assert.deepEqual(await cluster.restore(file), { topics: 0, records: 0, groups: 0, renumbered: [] })
  assert.equal(queues.state, 'running')
  assert.deepEqual(await counts(queues), { invoices: 1, orders: 3, own: 0 })
  assert.deepEqual(await drain(await channelOf(t, queues), 'orders'), numbers(3))

  await queues.kill()
  await cluster.reset()
  assert.deepEqual(await counts(queues), { orders: 0 })
})

test('a queue goes on in its restored topic, also if that is renumbered or was replaced', async (t) => {
  const { cluster, queues } = await openShop(t)
  const admin = cluster.kafka().admin()
  const producer = cluster.kafka().producer()
  const topics = ['kept', 'trimmed', 'replaced']
  const send = (topic, values) => producer.send({ topic, messages: values.map((value) => ({ value, partition: 0 })) })
  const hasTaken = (topic, count) => until(topic, async () => (await counts(queues))[`${topic}.work`] >= count)
  for (const topic of topics) {
    await queues.api('PUT', `/api/queues/%2F/${topic}.work`, { durable: true, arguments: { 'x-kafka-topic': topic } })
    await send(topic, numbers(3))
    await send(topic, numbers(2, 3))
    await hasTaken(topic, 5)
  }
  await publish(await channelOf(t, queues), 'orders', ['committed after the positions'])
  await queues.kill()
  await admin.deleteTopicRecords({ topic: 'trimmed', partitions: [{ partition: 0, offset: '3' }] })
  await admin.deleteTopics({ topics: ['replaced'] })
  await admin.createTopics({ topics: [{ topic: 'replaced' }] })
  for (const topic of topics) await send(topic, numbers(7, 5))
  const file = await cluster.snapshot()

  const other = await open(t, ONE_BROKER)
  assert.deepEqual((await other.restore(file)).renumbered, ['trimmed'])
  const channel = await channelOf(t, await openQueues(other))
  for (const topic of topics) {
    const found = []
    await until(
      'the last record',
      async () => found.push(...(await drain(channel, `${topic}.work`))) && found.at(-1) === '11',
    )
    assert.deepEqual(found, numbers(12), topic)
  }
})

test('the journal is an internal topic', async (t) => {
  const { cluster } = await openShop(t)
  const admin = cluster.kafka().admin()
  assert.deepEqual(await admin.listTopics(), [])
  const { topics } = await admin.describeTopics()
  assert.equal(topics.find(({ name }) => name === '__queues').internal, true)
})

test('a compacted journal of three brokers is restored on one, before any queue server runs', async (t) => {
  const { cluster, queues } = await openShop(t, { config: { 'log.cleaner.backoff.ms': 100 } })
  const admin = cluster.kafka().admin()
  const configs = { 'segment.ms': '50', 'min.cleanable.dirty.ratio': '0', 'min.compaction.lag.ms': '0' }
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
  await admin.alterConfigs({ resources: [{ type: 2, name: '__queues', configEntries }] })
  const channel = await channelOf(t, queues)
  await channel.assertQueue('busy')
  await channel.consume('busy', (message) => channel.ack(message))
  const kept = []
  const file = await until('a snapshot has gaps in its journal', async () => {
    await publish(channel, 'busy', numbers(20))
    await until('all are acked', async () => (await counts(queues)).busy === 0)
    kept.push(String(kept.length))
    await publish(channel, 'orders', kept.slice(-1))
    const file = await cluster.snapshot()
    const [{ start, end, records }] = JSON.parse(strFromU8(unzipSync(file)['manifest.json'])).topics[0].partitions
    return records < end - start && file
  })

  const other = await open(t, ONE_BROKER)
  await other.restore(file)
  await assert.rejects(other.restore(file), { why: 'topicsExist' })
  const restored = await openQueues(other)
  assert.deepEqual(await counts(restored), { busy: 0, orders: kept.length })
  const reader = await channelOf(t, restored)
  await publish(reader, 'orders', ['new'])
  assert.deepEqual(await drain(reader, 'orders'), [...kept, 'new'])
})

test('snapshots under load have each message that was confirmed before them', async (t) => {
  const { cluster, queues } = await openShop(t)
  const channel = await channelOf(t, queues)
  await channel.assertQueue('busy')
  await channel.consume('busy', (message) => channel.ack(message))
  let confirmed = 0
  let isOver = false
  const load = (async () => {
    for (; !isOver; confirmed++) {
      await publish(channel, 'busy', Array(20).fill('x'.repeat(10_000)))
      await publish(channel, 'orders', [String(confirmed)])
    }
  })()
  const saved = []
  for (const least of [5, 25, 50]) {
    await until('more are confirmed', () => confirmed >= least)
    const before = confirmed
    for (const file of await Promise.all([cluster.snapshot(), cluster.snapshot()])) saved.push({ before, file })
  }
  isOver = true
  await load
  for (const { before, file } of saved) {
    await cluster.reset()
    await cluster.restore(file)
    const found = await drain(await channelOf(t, queues), 'orders')
    assert.deepEqual(found, numbers(Math.max(before, found.length)))
  }
})

test('a restore that is aborted leaves the queues as they were', async (t) => {
  const { cluster, queues } = await openShop(t)
  await cluster
    .kafka()
    .producer()
    .send({ topic: 'log', messages: [{ value: '1' }] })
  await publish(await channelOf(t, queues), 'orders', ['saved'])
  const file = await cluster.snapshot()
  await cluster.reset()
  await queues.api('PUT', '/api/queues/%2F/own', { durable: true })
  const aborting = new AbortController()
  const onProgress = ({ phase, topic }) => phase === 'writing' && topic === 'log' && aborting.abort()
  await assert.rejects(cluster.restore(file, { signal: aborting.signal, onProgress }), { name: 'AbortError' })
  assert.deepEqual(await counts(queues), { orders: 0, own: 0 })
})

test('restore does not replace queues while a message is delayed', async (t) => {
  const { cluster, queues } = await openShop(t)
  const channel = await channelOf(t, queues)
  await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } })
  const file = await cluster.snapshot()
  channel.publish('later', '', Buffer.from('due tomorrow'), { persistent: true, headers: { 'x-delay': 86_400_000 } })
  await channel.waitForConfirms()
  await assert.rejects(cluster.restore(file), { why: 'topicsExist', names: ['__queues'] })
})
