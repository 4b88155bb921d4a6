// The profile `test`, with unmodified kafkajs. Each wait that the profile must spare the client is much longer than the
// test.
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ConfigResourceTypes } from '../../../dist/sdk/node.js'
import { defer, kafkajs, open, sendTo, tabmq, until } from '../../support/node.mjs'

const LIMIT = { timeout: 120_000 }
const LONG_MS = 600_000
/**
 * A client that waits for its fetch or its next heartbeat fails the test. It may back off, because on a busy machine
 * the broker's waits can run out. The Rust tests check those waits in virtual time.
 */
const RETRY = { retries: 20 }
const SLOW_CLIENT = { retry: RETRY, requestTimeout: 2 * LONG_MS }
const SLOW_CONSUMER = {
  retry: RETRY,
  maxWaitTimeInMs: LONG_MS,
  heartbeatInterval: LONG_MS,
  sessionTimeout: 2 * LONG_MS,
}

process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1'

/**
 * @param {import('node:test').TestContext} t
 * @param {import('../../../dist/sdk/node.js').ClusterOptions} [options]
 */
const openForTests = (t, options) => open(t, { brokers: 1, profile: 'test', config: {}, ...options })

/**
 * Starts a member of the group `billing`.
 * @param {import('kafkajs').Kafka} kafka
 * @param {Partial<import('kafkajs').ConsumerConfig>} [options]
 */
async function startBilling(kafka, options) {
  const billed = []
  const consumer = kafka.consumer({ groupId: 'billing', ...SLOW_CONSUMER, ...options })
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ eachMessage: async ({ message }) => void billed.push(String(message.value)) })
  return { billed, stop: () => consumer.disconnect() }
}

/**
 * @param {import('../../../dist/sdk/node.js').Cluster} cluster
 * @param {string} name
 */
async function configOf(cluster, name) {
  const resource = { type: ConfigResourceTypes.BROKER, name: '1', configNames: [name] }
  const admin = cluster.kafka().admin()
  const { resources } = await admin.describeConfigs({ resources: [resource], includeSynonyms: false })
  return resources[0].configEntries[0].configValue
}

for (const brokers of [1, 3])
  test(
    `kafkajs starts on ${brokers} new broker(s), and stops without its fetch`,
    { ...LIMIT, tags: ['ci'] },
    async (t) => {
      const cluster = await openForTests(t, { brokers, config: { 'num.partitions': 3 } })
      const billing = await startBilling(kafkajs(await cluster.listen(), SLOW_CLIENT))
      await cluster.waitFor({ group: 'billing' })

      await sendTo(cluster.kafka().producer(), 'orders', 'two apples')
      await cluster.drained()
      assert.deepEqual(billing.billed, ['two apples'])
      await billing.stop()
    },
  )

test('a second member of kafkajs does not wait for the fetch of the first', LIMIT, async (t) => {
  const cluster = await openForTests(t, { topics: ['orders:2'] })
  const kafka = kafkajs(await cluster.listen(), { requestTimeout: 2 * LONG_MS })
  const options = { heartbeatInterval: 50, rebalanceTimeout: LONG_MS, retry: { retries: 10 } }
  const first = await startBilling(kafka, options)
  await cluster.waitFor({ group: 'billing' })
  const second = await startBilling(kafka, options)
  await cluster.waitFor({ group: 'billing', consumers: 2 })

  const messages = [0, 1].map((partition) => ({ partition, value: 'two apples' }))
  await cluster.kafka().producer().send({ topic: 'orders', messages })
  await cluster.drained()
  assert.deepEqual([first.billed, second.billed], [['two apples'], ['two apples']])
  await Promise.all([first.stop(), second.stop()])
})

test('a consumer of kafkajs that stays up rejoins after each reset without a heartbeat', LIMIT, async (t) => {
  const cluster = await openForTests(t, { topics: ['orders:3'] })
  const billing = await startBilling(kafkajs(await cluster.listen(), SLOW_CLIENT))
  await cluster.waitFor({ group: 'billing' })

  for (let round = 0; round < 6; round++) {
    await cluster.reset()
    await cluster.waitFor({ group: 'billing' })
    // A consumer whose offsets are still 0 has only the deletion of its topic to go by.
    if (round % 2 === 0) continue
    await sendTo(cluster.kafka().producer(), 'orders', `order ${round}`)
    await cluster.drained()
  }
  assert.deepEqual(billing.billed, ['order 1', 'order 3', 'order 5'])
  await billing.stop()
})

test("kafkajs's transactions follow each other on three new brokers", LIMIT, async (t) => {
  const cluster = await openForTests(t, { brokers: 3, topics: ['orders:3:3'] })
  const kafka = kafkajs(await cluster.listen(), SLOW_CLIENT)
  const producer = kafka.producer({ transactionalId: 'checkout', retry: RETRY })
  await producer.connect()
  defer(t, () => producer.disconnect())

  for (let number = 0; number < 10; number++) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'orders', messages: [{ partition: number % 3, value: 'two apples' }] })
    await transaction.commit()
  }

  let count = 0
  for await (const _ of cluster.kafka().consumer({ topic: 'orders', from: 'earliest' })) if (++count === 10) break
})

test("the profile keeps Kafka's sessions, and a given config wins", async (t) => {
  const cluster = await openForTests(t, { config: { 'group.initial.rebalance.delay.ms': 700 } })
  const expected = {
    'broker.session.timeout.ms': '9000',
    'group.consumer.session.timeout.ms': '45000',
    'group.share.session.timeout.ms': '45000',
    'group.min.session.timeout.ms': '6000',
    'group.consumer.heartbeat.interval.ms': '100',
    'group.share.heartbeat.interval.ms': '100',
    'group.consumer.assignment.interval.ms': '0',
    'group.initial.rebalance.delay.ms': '700',
  }
  for (const [name, value] of Object.entries(expected)) assert.equal(await configOf(cluster, name), value, name)
})

test('a data folder does not store the profile, and keeps the one that it has', { tags: ['ci'] }, async (t) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'tabmq-test-profile-'))
  defer(t, () => rm(dataDir, { recursive: true, maxRetries: 10 }))
  /** @param {import('../../../dist/sdk/node.js').ClusterOptions} options */
  async function reopen(options) {
    const cluster = await open(t, { brokers: 1, dataDir, profile: undefined, config: {}, ...options })
    const heartbeatMs = await configOf(cluster, 'group.consumer.heartbeat.interval.ms')
    const { settings } = cluster
    await cluster.close()
    return { heartbeatMs, ...settings }
  }

  await assert.rejects(reopen({ defaults: { profile: 'test' } }), /profile.*not stored/)
  assert.deepEqual(await reopen({ profile: 'test' }), { heartbeatMs: '100', profile: 'kafka', config: {} })
  assert.deepEqual(await reopen({}), { heartbeatMs: '5000', profile: 'kafka', config: {} })
  assert.deepEqual(await reopen({ profile: 'lab' }), { heartbeatMs: '500', profile: 'lab', config: {} })
  assert.deepEqual(await reopen({ profile: 'test' }), { heartbeatMs: '100', profile: 'lab', config: {} })
})

test('the command takes --profile test', LIMIT, async (t) => {
  const { printed } = tabmq(t, '--port', '0', '--profile', 'test')
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  const [, address] = /^broker 1 is at (\S+)/m.exec(printed.out)

  const billing = await startBilling(kafkajs([address], SLOW_CLIENT))
  await billing.stop()
  assert.equal(printed.err, '')
})
