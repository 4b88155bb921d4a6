// Tests the service with a Kafka cluster in this process: no Java, no Docker. To run it: npm install && npm test
import assert from 'node:assert/strict'
import { after, before, beforeEach, test } from 'node:test'
import { createCluster } from 'tabmq'
import { startBilling } from './billing.js'

let cluster
let brokers

before(async () => {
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
  cluster = await createCluster({ brokers: 3, profile: 'test', config })
  // Addresses like those of any other Kafka: the service does not know that this is a test.
  brokers = await cluster.listen()
})
beforeEach(async () => {
  await cluster.reset()
  await cluster
    .kafka()
    .admin()
    .createTopics({ topics: [{ topic: 'orders' }, { topic: 'invoices' }] })
})
after(() => cluster.close())

/** The next `count` invoices, by customer. */
async function invoices(count) {
  const found = {}
  for await (const { message } of cluster.kafka().consumer({ topic: 'invoices', from: 'beginning' })) {
    found[message.key.text()] = message.value.json().total
    if (Object.keys(found).length === count) return found
  }
}

const order = (customer, fruit, count) =>
  cluster
    .kafka()
    .producer()
    .send({ topic: 'orders', messages: [{ key: customer, value: JSON.stringify({ fruit, count }) }] })

/** kafkajs looks for a new coordinator only after it has given up and restarted, which takes most of a minute. */
async function brokerBesideCoordinator() {
  const admin = cluster.kafka().admin()
  const { topics } = await admin.fetchTopicMetadata({ topics: ['__consumer_offsets'] })
  return topics[0].partitions[0].leader === 1 ? 2 : 1
}

test('an order becomes an invoice', async () => {
  const billing = await startBilling(brokers)
  await cluster.waitFor({ group: 'billing' })
  await order('ann', 'apple', 3)
  await cluster.drained()
  assert.deepEqual(await invoices(1), { ann: 6 })
  await billing.stop()
})

test('the service goes on when a broker crashes', async () => {
  const billing = await startBilling(brokers)
  await cluster.waitFor({ group: 'billing' })
  await order('ann', 'apple', 1)
  await cluster.drained()
  const broker = await brokerBesideCoordinator()
  await cluster.kill(broker)
  await order('bob', 'pear', 2)
  await cluster.drained()
  assert.deepEqual(await invoices(2), { ann: 2, bob: 6 })
  await cluster.start(broker)
  await billing.stop()
})
