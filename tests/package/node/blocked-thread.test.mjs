// The ports of `listen` answer while the test's thread is blocked, as those of a container would.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { fromRoot, open, sendTo, until } from '../../support/node.mjs'

/** @param {string[]} options of Node */
const node = (...options) => execFileSync(process.execPath, options, { timeout: 40_000, encoding: 'utf8' })

/**
 * Blocks this thread while clients in another process use the addresses.
 * @param {object} addresses
 */
const blockedFor = (addresses) =>
  JSON.parse(node(fromRoot('tests/package/node/blocked-clients.mjs'), JSON.stringify(addresses)))

test(
  'each port answers a command that the test runs with execFileSync, also after a reset',
  { tags: ['ci'] },
  async (t) => {
    const cluster = await open(t)
    const brokers = await cluster.listen({
      amqpPort: 0,
      managementPort: 0,
      stompPort: 0,
      stompWsPort: 0,
      openwirePort: 0,
    })
    const { amqpUrl, managementUrl, stompUrl, stompWsUrl, openwireUrl } = brokers
    const all = { brokers, amqpUrl, managementUrl, stompUrl, stompWsUrl, openwireUrl }
    const expected = {
      offset: '0',
      amqp: 'apples',
      management: 200,
      stomp: 'CONNECTED',
      stompWs: 'CONNECTED',
      openwire: 'ActiveMQ',
    }
    assert.deepEqual(blockedFor(all), expected)
    await cluster.reset()
    assert.deepEqual(blockedFor(all), expected)
  },
)

test('while the thread is blocked, clients get past a killed broker, and reach one that is back or new', async (t) => {
  const cluster = await open(t)
  const brokers = await cluster.listen({ amqpPort: 0 })
  const { amqpUrl } = brokers
  assert.deepEqual(blockedFor({ brokers, amqpUrl }), { offset: '0', amqp: 'apples' })
  for (const id of [1, 2, 3]) {
    await cluster.kill(id)
    assert.equal(blockedFor({ brokers, amqpUrl }).amqp, 'apples')
    await cluster.start(id)
    assert.ok(blockedFor({ brokers: [brokers[id - 1]] }).offset > 0)
  }
  const id = await cluster.addBroker()
  const admin = cluster.kafka().admin()
  await admin.alterPartitionReassignments({
    topics: [{ topic: 'orders', partitionAssignment: [{ partition: 0, replicas: [id] }] }],
  })
  const leader = async () => (await admin.fetchTopicMetadata({ topics: ['orders'] })).topics[0].partitions[0].leader
  await until('the new broker leads', async () => (await leader()) === id)
  assert.ok(blockedFor({ brokers }).offset > 0)
})

test('while the thread is blocked, a killed queue server is reported, and one that is back answers', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const { amqpUrl, managementUrl } = await cluster.listen({ amqpPort: 0, managementPort: 0 })
  const queues = await openQueues(cluster)
  await queues.kill()
  assert.deepEqual(blockedFor({ managementUrl }), { management: 503 })
  await queues.start()
  assert.deepEqual(blockedFor({ amqpUrl, managementUrl }), { amqp: 'apples', management: 200 })
  const file = await cluster.snapshot()
  await cluster.reset()
  await cluster.restore(file)
  assert.deepEqual(blockedFor({ amqpUrl, managementUrl }), { amqp: 'apples', management: 200 })
})

test('a sleeping cluster wakes for a command while the thread is blocked', async (t) => {
  const cluster = await open(t)
  const brokers = await cluster.listen()
  const producer = cluster.kafka().producer()
  await sendTo(producer, 'orders', 'first')
  await producer.disconnect()
  const consumer = cluster.kafka().consumer({ groupId: 'readers', maxWaitTimeInMs: 300 })
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ eachMessage: async () => {} })
  const sleeps = () => {
    const { Fetch, BrokerHeartbeat } = cluster.metrics().requests
    return Fetch?.rate > 0 && BrokerHeartbeat?.rate === 0
  }
  await until('the cluster sleeps', sleeps, { timeoutMs: 60_000 })
  assert.deepEqual(blockedFor({ brokers }), { offset: '1' })
})

test('after close the ports are free at once, and their threads let the process end', () => {
  const program = `
    const { createCluster } = require(${JSON.stringify(fromRoot('dist/sdk/node.cjs'))})
    createCluster().then(async (cluster) => {
      const addresses = await cluster.listen({ stompWsPort: 0 })
      await cluster.close()
      for (const address of [addresses[0], addresses.stompWsUrl]) {
        const server = require('node:net').createServer()
        server.listen(Number(address.split(':').at(-1)), '127.0.0.1', () => server.close(() => console.log('free')))
      }
    })`
  assert.equal(node('-e', program), 'free\nfree\n')
})
