// An idle cluster sleeps, and every fault wakes it.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, open, sendTo, until } from '../../support/node.mjs'

/** Three brokers with one replicated partition, once they answer a client but send no heartbeats. */
async function asleep(t) {
  const cluster = await open(t)
  const admin = cluster.kafka().admin()
  const producer = cluster.kafka().producer()
  defer(t, () => Promise.all([admin.disconnect(), producer.disconnect()]))
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1, replicationFactor: 3 }] })
  await sendTo(producer, 'orders', 'first')
  const { leader } = (await admin.fetchTopicMetadata({ topics: ['orders'] })).topics[0].partitions[0]
  const consumer = cluster.kafka().consumer({ groupId: 'readers', maxWaitTimeInMs: 300 })
  defer(t, () => consumer.disconnect())
  const read = []
  const events = []
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void read.push(String(message.value)) })
  await until(
    'sleep',
    () => {
      const { Fetch, BrokerHeartbeat } = cluster.metrics().requests
      return Fetch?.rate > 0 && BrokerHeartbeat?.rate === 0
    },
    { timeoutMs: 60_000 },
  )
  cluster.on('event', (event) => events.push(event))
  // A listener first gets the earlier events.
  events.length = 0
  return { cluster, producer, leader, read, events }
}

const FAULTS = {
  kill: (cluster, id) => cluster.kill(id),
  'silent kill': (cluster, id) => cluster.kill(id, { silent: true }),
  pause: (cluster, id) => cluster.pause(id),
  'cut links': (cluster, id) =>
    Promise.all([1, 2, 3].filter((other) => other !== id).map((other) => cluster.setLink(id, other, { cut: true }))),
}

test('a cluster sleeps beside a waiting consumer, and delivers a record without an election', async (t) => {
  const { producer, read, events } = await asleep(t)
  await sendTo(producer, 'orders', 'second')
  await until('the record', () => read.length === 2)
  assert.deepEqual(
    events.filter(({ type }) => ['quorumRole', 'brokerFenced', 'paused', 'partitionChanged'].includes(type)),
    [],
  )
})

test('a sleeping cluster notices each fault without a client’s help', async (t) => {
  await Promise.all(
    Object.entries(FAULTS).map(async ([name, fault]) => {
      const { cluster, leader, events } = await asleep(t)
      await fault(cluster, leader)
      await until(`fencing after ${name}`, () =>
        events.some(({ type, id }) => type === 'brokerFenced' && id === leader),
      )
    }),
  )
})
