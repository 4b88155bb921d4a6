// `reset({ keepDefinitions: true })` for Kafka's clients, and the warning of a plain `reset` that names it.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connectKafka } from '../../../dist/sdk/node.js'
import { openRegistry } from '../../../dist/sdk/registry.node.js'
import { recordsOf } from '../../support/storage/contents.mjs'
import { PATIENT, defer, kafkajs, open, sendTo, until } from '../../support/node.mjs'
import { scratch } from '../../support/storage/folders.mjs'

const KEEP = { keepDefinitions: true }
const LONG = { timeout: 120_000 }
const ALONE = { brokers: 1, config: {} }
const REPLICATED = { 'default.replication.factor': 3, 'min.insync.replicas': 2 }

const valuesOf = async (cluster, topic) => (await recordsOf(cluster, topic)).flat().map(({ value }) => value)

/** Runs a consumer until the end of the test, and resolves with the list of the values that it gets. */
async function consume(t, consumer, topic, { fromBeginning = false, ...options } = {}) {
  const values = []
  defer(t, () => consumer.disconnect())
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning })
  await consumer.run({ ...options, eachMessage: async ({ message }) => void values.push(String(message.value)) })
  return values
}

// With these timeouts, a reset that waited for the followers' next fetch would fail.
const SLOW_FOLLOWERS = {
  profile: 'kafka',
  config: { ...REPLICATED, 'replica.fetch.wait.max.ms': 60_000, 'replica.lag.time.max.ms': 120_000 },
}

for (const [title, options] of Object.entries({ 'one broker': ALONE, 'three brokers': SLOW_FOLLOWERS }))
  test(`an app with ${title} keeps its topics, members and producers, and gets each record once`, LONG, async (t) => {
    const cluster = await open(t, { ...options, config: { ...options.config, 'group.initial.rebalance.delay.ms': 0 } })
    const app = kafkajs(await cluster.listen())
    const own = cluster.kafka()
    const admin = own.admin()
    const configEntries = [{ name: 'cleanup.policy', value: 'compact' }]
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 3, configEntries }] })

    const consumers = {
      kafkajs: app.consumer({ groupId: 'kafkajs', maxWaitTimeInMs: 100, retry: PATIENT }),
      classic: cluster.kafka({ clientId: 'classic' }).consumer({ groupId: 'classic', groupInstanceId: 'one' }),
      modern: cluster.kafka({ clientId: 'modern' }).consumer({ groupId: 'modern', groupProtocol: 'consumer' }),
      share: cluster.kafka({ clientId: 'share' }).shareConsumer({ groupId: 'share' }),
    }
    const groups = Object.keys(consumers)
    const got = await Promise.all(Object.values(consumers).map((consumer) => consume(t, consumer, 'orders')))
    const producers = [app.producer({ idempotent: true, maxInFlightRequests: 1 }), own.producer({ idempotent: true })]
    for (const producer of producers) {
      await producer.connect()
      defer(t, () => producer.disconnect())
    }
    const members = async () => (await admin.describeGroups(groups)).groups.map(({ members }) => members[0].memberId)

    let before
    for (let round = 0; round < 3; round++) {
      for (const group of groups) await cluster.waitFor({ group })
      before ??= await members()

      const sent = []
      for (const [at, producer] of producers.entries()) {
        const messages = [0, 1, 2].map((partition) => ({ partition, key: 'k', value: `${round}.${at}.${partition}` }))
        await producer.send({ topic: 'orders', messages })
        sent.push(...messages.map(({ value }) => value))
      }
      await cluster.drained()
      for (const values of got) assert.deepEqual(values.splice(0).sort(), sent)
      assert.deepEqual((await valuesOf(cluster, 'orders')).sort(), sent)

      cluster.injectFault({ api: 'Produce', error: 'INVALID_RECORD', count: 'always' })
      await cluster.reset(KEEP)
      assert.deepEqual(await recordsOf(cluster, 'orders'), [[], [], []])
    }

    assert.deepEqual(await members(), before)
    const resources = [{ type: 2, name: 'orders', configNames: ['cleanup.policy'] }]
    assert.equal((await admin.describeConfigs({ resources })).resources[0].configEntries[0].configValue, 'compact')
  })

test('what the last test has left unfinished hides no new record', LONG, async (t) => {
  const cluster = await open(t, { ...ALONE, topics: ['orders'] })
  const brokers = await cluster.listen()
  const kafka = cluster.kafka({ logLevel: 0 })
  const admin = kafka.admin()
  const producer = kafka.producer()

  await t.test('a consumer that is behind, and would otherwise skip to the end', async (t) => {
    const consumer = kafkajs(brokers).consumer({ groupId: 'behind', maxWaitTimeInMs: 50 })
    const values = await consume(t, consumer, 'orders')
    await cluster.waitFor({ group: 'behind' })
    await sendTo(producer, 'orders', 'read')
    await cluster.drained()

    // The fetch that is already waiting ends meanwhile.
    const fault = cluster.injectFault({ api: 'Fetch', clientId: 'kafkajs', delayMs: 600_000 })
    await fault.fired()
    await sendTo(producer, 'orders', 'old', 'older')
    await cluster.reset(KEEP)

    await cluster.waitFor({ group: 'behind' })
    await sendTo(producer, 'orders', 'new')
    await cluster.drained()
    assert.deepEqual(values, ['read', 'new'])
  })

  await t.test('a commit that comes late, from which the next consumer starts', async (t) => {
    await sendTo(producer, 'orders', 'old', 'older')
    await cluster.reset(KEEP)
    await sendTo(producer, 'orders', 'new')
    await admin.setOffsets({ groupId: 'late', topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })

    const values = await consume(t, kafka.consumer({ groupId: 'late' }), 'orders')
    await cluster.drained({ group: 'late' })
    assert.deepEqual(values, ['new'])
  })

  await t.test("a share consumer's late acknowledgement", async (t) => {
    await cluster.reset(KEEP)
    let isLate = false
    const values = []
    const consumer = kafka.shareConsumer({ groupId: 'workers' })
    defer(t, () => consumer.disconnect())
    await consumer.subscribe({ topics: ['orders'] })
    await consumer.run({
      async eachMessage({ message }) {
        values.push(String(message.value))
        await until('the next test has begun', () => isLate)
      },
    })
    await sendTo(producer, 'orders', 'old')
    await until('the handler runs', () => values.length > 0)

    await cluster.reset(KEEP)
    await sendTo(producer, 'orders', 'new')
    isLate = true
    await cluster.drained()
    assert.deepEqual(values, ['old', 'new'])
  })

  await t.test('a table, also one that is behind and hears no events', async (t) => {
    await cluster.reset(KEEP)
    const put = (key) => producer.send({ topic: 'orders', messages: [{ key, value: key }] })
    const table = kafka.table({ topic: 'orders' })
    const remote = await connectKafka({ brokers, clientId: 'behind' })
    const behind = remote.table({ topic: 'orders' })
    defer(t, () => Promise.all([table.close(), behind.close(), remote.close()]))
    await Promise.all([table.ready, behind.ready])

    await cluster.injectFault({ api: 'Fetch', clientId: 'behind', delayMs: 600_000 }).fired()
    await put('old')
    await table.sync()
    await cluster.reset(KEEP)
    await behind.sync()

    await put('new')
    await Promise.all([table.sync(), behind.sync()])
    for (const { getSnapshot } of [table, behind]) assert.deepEqual([...getSnapshot().rows.keys()], ['new'])
  })

  await t.test('an open transaction', async (t) => {
    const transaction = await kafka.producer({ transactionalId: 'till', transactionTimeout: 600_000 }).transaction()
    await sendTo(transaction, 'orders', 'old')
    await cluster.reset(KEEP)
    await assert.rejects(transaction.commit(), { name: 'KafkaJSProtocolError' })

    await sendTo(producer, 'orders', 'new')
    const consumer = kafka.consumer({ groupId: 'committed', readUncommitted: false })
    const values = await consume(t, consumer, 'orders', { fromBeginning: true })
    await until('the new record arrives', () => values.length > 0)
    assert.deepEqual(values, ['new'])
  })

  await t.test('only the group that commits without joining is left', async () => {
    await admin.setOffsets({ groupId: 'assigned', topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })
    await cluster.reset(KEEP)
    assert.deepEqual((await admin.listGroups()).groups, [{ groupId: 'assigned', protocolType: '' }])
  })
})

test(
  'a paused broker resumes, a killed one is emptied when it returns, and an only copy is refused',
  { ...LONG, tags: ['more'] },
  async (t) => {
    const cluster = await open(t, { topics: ['orders:3'] })
    const kafka = cluster.kafka()
    const messages = [0, 1, 2].map((partition) => ({ partition, value: 'old' }))
    const send = () => kafka.producer().send({ topic: 'orders', messages })

    await send()
    await cluster.pause(2)
    await cluster.reset(KEEP)
    assert.deepEqual(await valuesOf(cluster, 'orders'), [])

    await send()
    await cluster.stop(3)
    await cluster.reset(KEEP)
    await cluster.start(3)
    const { model } = /** @type {any} */ (cluster)
    await until('its replicas are empty', () =>
      model.topics.get('orders').every(({ progress }) => progress[3].logStart === 2),
    )

    await kafka
      .admin()
      .createTopics({ topics: [{ topic: 'only', replicaAssignment: [{ partition: 0, replicas: [3] }] }] })
    await send()
    await cluster.stop(3)
    await assert.rejects(cluster.reset(KEEP), /Nothing was reset.*partitions of only\. Start them/)
    assert.equal((await valuesOf(cluster, 'orders')).length, 3)
  },
)

test('a data folder keeps its schemas, and no record returns after a crash', LONG, async (t) => {
  const options = { ...ALONE, dataDir: scratch(t), topics: ['orders', 'prices:1:compact'] }
  let cluster = await open(t, options)
  const body = JSON.stringify({ schema: '"string"' })
  await (await openRegistry(cluster)).fetch('/subjects/orders-value/versions', { method: 'POST', body })
  const send = (topic, value) =>
    cluster
      .kafka()
      .producer()
      .send({ topic, messages: [{ key: value, value }] })
  for (const topic of ['orders', 'prices']) await send(topic, 'old')

  await cluster.reset(KEEP)
  await cluster.kill(1)
  await cluster.start(1)
  await send('prices', 'new')
  await cluster.close()

  cluster = await open(t, options)
  assert.deepEqual([await valuesOf(cluster, 'orders'), await valuesOf(cluster, 'prices')], [[], ['new']])
  assert.deepEqual(await (await (await openRegistry(cluster)).fetch('/subjects')).json(), ['orders-value'])
  assert.deepEqual(cluster.losses(), [])

  await cluster.restore(await cluster.snapshot(), { reset: true })
  assert.deepEqual(await valuesOf(cluster, 'prices'), ['new'])
})

test('a plain reset warns once when a topic is created automatically with fewer partitions', LONG, async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const cluster = await open(t, { ...ALONE, topics: ['given:3'] })
  const kafka = cluster.kafka()
  const admin = kafka.admin()
  const create = (topic, numPartitions) => admin.createTopics({ topics: [{ topic, numPartitions }] })

  for (let round = 0; round < 2; round++) {
    await Promise.all([create('orders', 3), create('declared', 3), create('single', 1)])
    await cluster.reset()
    await create('declared', 2)
    for (const topic of ['given', 'declared', 'single', 'orders']) await sendTo(kafka.producer(), topic, 'x')
    await until('it has warned', () => warn.mock.callCount() > 0)
    await admin.deleteTopics({ topics: ['orders', 'declared'] })
  }

  assert.equal(warn.mock.callCount(), 1)
  assert.match(warn.mock.calls[0].arguments[0], /'orders', which had 3 partitions.* with 1\..*keepDefinitions: true/)
})

test('a wrong option is refused by its name', LONG, async (t) => {
  const cluster = await open(t, ALONE)
  for (const options of [{ keepDefinitions: 'true' }, { keepTopics: true }])
    await assert.rejects(cluster.reset(Object(options)), { option: Object.keys(options)[0] })
})
