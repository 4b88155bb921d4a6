// A program may create a producer or an admin for each call, and never disconnect it.
import assert from 'node:assert/strict'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { test } from 'node:test'
import { connectKafka, partitionOfKey } from '../../../dist/sdk/node.js'
import { defer, open, sendTo, until } from '../../support/node.mjs'
import { countConnections, throwAway, times } from '../../support/pages/kafka/throwaway.js'

/** Of clients with the same options. A producer has two connections to a broker, an admin has one. */
const ENGINES = 16

test('throw-away clients', { timeout: 180_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders', 'remote'] })
  const admin = cluster.kafka({ clientId: 'observer' }).admin()
  const producersOf = async (topic) => (await admin.describeProducers({ topic })).partitions[0].activeProducers.length
  const endOf = async (topic) => Number((await admin.listOffsets({ topic }))[0].offset)
  await admin.listTopics()
  const connections = countConnections(cluster)

  await t.test('use a fixed number of connections and producer ids, one after the other and at once', async () => {
    await throwAway(() => cluster.kafka(), 'orders', 200)
    assert.equal(await endOf('orders'), 400)
    assert.equal(await producersOf('orders'), ENGINES)
    assert.equal(connections.made, 3 * ENGINES)
  })

  await t.test('see a topic as it is now', async () => {
    const topic = 'changing'
    const messages = times(20, (n) => ({ key: `key ${n}`, value: '' }))
    for (const numPartitions of [2, 5, 3]) {
      await admin.createTopics({ topics: [{ topic, numPartitions }] })
      const sent = await cluster.kafka().producer().send({ topic, messages })
      const expected = new Set(messages.map(({ key }) => partitionOfKey(key, numPartitions)))
      assert.deepEqual(new Set(sent.map(({ partition }) => partition)), expected)
      await admin.deleteTopics({ topics: [topic] })
    }
  })

  await t.test("do not fail for each other's records, or for the size of their common batch", async () => {
    const topic = 'strict'
    const configEntries = [
      { name: 'cleanup.policy', value: 'compact' },
      { name: 'max.message.bytes', value: '500' },
    ]
    await admin.createTopics({ topics: [{ topic, configEntries }] })
    const faults = [
      ['INVALID_RECORD', { key: null }],
      ['MESSAGE_TOO_LARGE', { value: 'x'.repeat(600) }],
      ['INVALID_TIMESTAMP', { timestamp: Date.now() * 2 }],
    ]
    const sends = times(200, async (n) => {
      const [type, fault] = faults[n % 23] ?? []
      const messages = [{ key: `${n}`, value: 'x'.repeat(100), ...Object(fault) }]
      const sent = cluster.kafka().producer().send({ topic, messages })
      return type ? assert.rejects(sent, { type }) : `${n} at ${(await sent)[0].baseOffset}`
    })
    const acked = (await Promise.all(sends)).filter(Boolean)
    assert.equal(await endOf(topic), acked.length)
    const stored = []
    for await (const { message } of cluster.kafka().consumer({ topic, from: 'earliest' }))
      if (stored.push(`${message.key} at ${message.offset}`) === acked.length) break
    assert.deepEqual(stored.sort(), acked.sort())
  })

  await t.test("keep the order of their own sends, and don't disconnect each other", async () => {
    const producers = times(90, () => cluster.kafka().producer())
    const sends = producers.map((one) => Promise.allSettled(times(3, () => sendTo(one, 'orders', 'x'))))
    await Promise.all(producers.map((one, n) => n % 3 === 0 || one.disconnect({ force: n % 3 === 2 })))
    for (const [n, results] of (await Promise.all(sends)).entries()) {
      const [a, b, c] = results.map((one) => (one.status === 'fulfilled' ? +one.value[0].baseOffset : one.reason))
      if (n % 3 === 2) assert.match(c.message, /disconnected/)
      else assert.ok(a < b && b < c, `${[a, b, c]}`)
    }
  })

  await t.test('are closed when too many with different options are idle, and reconnect when needed', async () => {
    const kept = cluster.kafka({ clientId: 'kept' }).producer()
    await sendTo(kept, 'orders', 'first')
    for (let n = 0; n < 150; n++) await sendTo(cluster.kafka({ clientId: `${n}` }).producer(), 'orders', 'x')
    assert.equal(connections.open.size, 2 * 64)
    await sendTo(kept, 'orders', 'second')
    await kept.disconnect()
    assert.equal(connections.open.size, 2 * 64)
  })

  await t.test('of connectKafka use a fixed number of sockets, which end with close', async (t) => {
    const kafka = await connectKafka({ brokers: await cluster.listen() })
    const sockets = []
    const opened = (message) => sockets.push(message.socket)
    subscribe('net.client.socket', opened)
    defer(t, () => unsubscribe('net.client.socket', opened))
    await throwAway(() => kafka, 'remote', 60)
    assert.deepEqual([sockets.length, await producersOf('remote')], [3 * ENGINES, ENGINES])
    await kafka.close()
    await until('the sockets are closed', () => sockets.every(({ destroyed }) => destroyed))
  })
})
