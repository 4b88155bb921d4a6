import { createCluster } from 'tabmq'
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { startShipping } from './shipping.js'

// The errors that kafkajs would print are what this test is about.
process.env.KAFKAJS_LOG_LEVEL = 'NOTHING'

let cluster
let brokers

beforeAll(async () => {
  const config = {
    'default.replication.factor': 3,
    // kafkajs sleeps for 5 seconds if a broker leads none of its partitions.
    'num.partitions': 3,
    // The leader of this one partition coordinates all groups.
    'offsets.topic.num.partitions': 1,
    // A crashed broker is replaced within a few seconds instead of ten.
    'broker.session.timeout.ms': 1000,
    'broker.heartbeat.interval.ms': 200,
  }
  cluster = await createCluster({ brokers: 3, profile: 'test', config, topics: ['orders'] })
  // Addresses like those of any other Kafka: the service does not know that this is a test.
  brokers = await cluster.listen()
})
beforeEach(() => cluster.reset())
afterAll(() => cluster.close())

async function partitionsOf(topic) {
  const admin = cluster.kafka().admin()
  const { topics } = await admin.fetchTopicMetadata({ topics: [topic] })
  return topics[0].partitions
}

test('an order that could not be shipped is tried again before the next one, even if the leader crashes', async () => {
  const ship = vi.fn(async () => {})
  const shipping = await startShipping(brokers, ship)
  await cluster.waitFor({ group: 'shipping' })

  // kafkajs looks for a new coordinator only after it has given up and restarted, so another broker must crash.
  const [{ leader: coordinator }] = await partitionsOf('__consumer_offsets')
  const { partitionId, leader } = (await partitionsOf('orders')).find(({ leader }) => leader !== coordinator)
  ship.mockImplementationOnce(async () => {
    await cluster.kill(leader)
    throw new Error('the courier does not answer')
  })

  const messages = ['ann', 'bob'].map((customer) => ({ partition: partitionId, value: JSON.stringify({ customer }) }))
  await cluster.kafka().producer().send({ topic: 'orders', messages })
  await cluster.drained({ group: 'shipping' })
  expect(ship.mock.calls.map(([order]) => order.customer)).toEqual(['ann', 'ann', 'bob'])

  await shipping.stop()
  await cluster.start(leader)
}, 30_000)
