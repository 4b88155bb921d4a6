// A wait for Kafka's consumers is right, or it rejects. tests/clients/frameworks has the real libraries.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clientOf, connectKafka } from '../../../dist/sdk/node.js'
import { clientsOf } from '../../../src/api/web/clients.js'
import { defer, kafkajs, open, sendTo, until } from '../../support/node.mjs'
import { ONE_BROKER } from '../../support/queues/amqp.mjs'
import { gated, join, outlasts, refusalOf, spotsOf } from './tools.mjs'

async function withOrders(t, topics = ['orders']) {
  const cluster = await open(t, { ...ONE_BROKER, topics })
  const producer = cluster.kafka().producer()
  const send = (...values) => sendTo(producer, 'orders', ...values)
  return { cluster, producer, send, brokers: await cluster.listen() }
}

/** tabmq's clients over TCP, which a wait can't ask. */
async function connect(t, brokers, clientId) {
  const kafka = await connectKafka({ brokers, clientId })
  defer(t, () => kafka.close())
  return kafka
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
  assert.deepEqual(await cluster.drained({ except }), { blindSpots: [] })
  assert.deepEqual(await cluster.drained({ except: [{ clientId: 'test' }] }), { blindSpots: [] })
  await outlasts((limit) => cluster.drained(limit), /group 'probe' .* pass except: \[{ group: 'probe' }\]$/)
})

test('a consumer without a group that the wait cannot ask is a blind spot, also beside a member with its client id', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  const kafka = await connect(t, brokers, 'shop')
  const reader = await readAlone(t, kafka)
  await send('a')
  await until('it has the record', () => reader.got.length === 1)
  await cluster.snapshot()

  const expected = [{ kind: 'noGroup', clientId: 'shop', topic: 'orders' }]
  const error = await refusalOf(cluster.drained())
  assert.deepEqual(spotsOf(error), expected)
  assert.match(error.message, /client 'shop' .* reads without a group.* except: \[{ clientId: 'shop' }\]/)
  await refusalOf(cluster.drained({ strict: true }))
  assert.deepEqual(spotsOf(await cluster.drained({ strict: false })), expected)
  await cluster.drained({ except: [{ clientId: 'shop' }] })

  await cluster.reset({ keepDefinitions: true })
  await cluster.drained()

  await join(t, brokers, 'billing', { clientId: 'shop' })
  await cluster.waitFor({ group: 'billing' })
  await send('b')
  assert.match((await refusalOf(cluster.drained())).message, /give it a client id or a connection name of its own/)

  await reader.consumer.disconnect()
  await until('it has gone', async () => (await cluster.drained({ strict: false })).blindSpots.length === 0)
})

test("drained waits for the handlers of this thread's readers, also after each kind of reset", async (t) => {
  const { cluster, send } = await withOrders(t)
  const reader = await readAlone(t, cluster.kafka({ clientId: 'audit', logLevel: 0 }))

  for (const keepDefinitions of [false, true, false]) {
    reader.close()
    await send('a')
    await outlasts((limit) => cluster.drained(limit), /client 'audit' has a lag of 1 .* \[{ clientId: 'audit' }\]$/)
    await cluster.drained({ except: [{ clientId: 'audit' }] })
    reader.open()
    assert.deepEqual(await cluster.drained(), { blindSpots: [] })
    assert.deepEqual(reader.got.splice(0), ['a'])
    await cluster.reset({ keepDefinitions })
  }

  await reader.consumer.disconnect()
  await send('b')
  await cluster.drained()
})

test('drained asks the readers of a client that is lent to its own thread, and not those of another cluster', async (t) => {
  const shop = await withOrders(t)
  const other = await withOrders(t)
  const readers = []
  for (const { cluster, send } of [shop, other]) {
    const loan = cluster.lend()
    defer(t, () => loan.end())
    const reader = await readAlone(t, (await clientOf(loan.port)).kafka({ clientId: 'audit' }))
    readers.push(reader)
    reader.close()
    await send('a')
  }

  await until('the brokers have seen its fetch', () =>
    shop.cluster.drained({ timeout: 200 }).then(
      () => false,
      () => true,
    ),
  )
  await outlasts((limit) => shop.cluster.drained(limit), /client 'audit' has a lag of 1/)
  readers[0].open()
  assert.deepEqual(await shop.cluster.drained(), { blindSpots: [] })
  assert.deepEqual(readers[0].got, ['a'])
})

test("the error does not advise to leave out a reader's client id if the app's group has it too", async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  await join(t, brokers, 'billing', { clientId: 'shop', fromBeginning: true })
  const reader = await readAlone(t, cluster.kafka({ clientId: 'shop' }))
  reader.close()
  await send('a')
  await outlasts((limit) => cluster.drained(limit), /ms: client 'shop' has a lag [^;]* give it a client id/)
})

test("a stream of Rust's `read` can be left out, and its groups are still waited for", async (t) => {
  const { cluster, send } = await withOrders(t)
  const clients = clientsOf(cluster)
  const [stream, member] = [{ topic: 'orders' }, { groupId: 'billing' }].map((one) => clients.reader(one, () => {}))
  defer(t, () => Promise.all([stream.close(), member.close()]))
  await stream.run()
  await member.subscribe(['orders'], true)
  await send('a')

  await outlasts((limit) => cluster.drained(limit), /except: .*{ clientId: 'tabmq-read' }/)
  const except = [{ clientId: 'tabmq-read' }]
  await outlasts((limit) => cluster.drained({ except, ...limit }), /ms: group 'billing' [^;]*$/)
  await until('the member has the record', () => member.take() >= 0)
  await member.commit({ topic: 'orders', topicId: undefined, partition: 0, offset: 0 })
  await cluster.drained({ except })
})

test('drained waits for a reader that starts again after a crash', async (t) => {
  const { cluster, send } = await withOrders(t)
  const retry = { retries: 0, initialRetryTime: 200 }
  const consumer = cluster.kafka({ logLevel: 0 }).consumer({ topic: 'orders', from: 'earliest', retry })
  defer(t, () => consumer.disconnect())
  let crashes = 0
  let handled = 0
  consumer.on(consumer.events.CRASH, () => crashes++)
  await consumer.run({ eachMessage: async () => void (assert.ok(crashes > 0), handled++) })

  await send('a')
  await cluster.drained()
  assert.deepEqual({ crashes, handled }, { crashes: 1, handled: 1 })
})

test('a record that a member skips by joining again at the end is unfinished, until its group is deleted', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  await join(t, brokers, 'audit')
  const retry = { retries: 0, initialRetryTime: 10 }
  const consumer = kafkajs(brokers, { clientId: 'kafkajs' }).consumer({
    groupId: 'billing',
    maxWaitTimeInMs: 100,
    retry,
  })
  defer(t, () => consumer.disconnect())
  let joins = 0
  consumer.on(consumer.events.GROUP_JOIN, () => joins++)
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ eachMessage: () => Promise.reject(new Error('The database is down')) })
  await Promise.all(['audit', 'billing'].map((group) => cluster.waitFor({ group })))

  await send('a')
  await until('it has joined again', () => joins === 2)
  await cluster.waitFor({ group: 'billing' })
  await outlasts(
    (limit) => cluster.drained(limit),
    /ms: group 'billing' has not committed its records .*fromBeginning: true.* except: \[{ group: 'billing' }\]$/,
  )
  await cluster.drained({ except: [{ group: 'billing' }] })

  await consumer.disconnect()
  await cluster.kafka().admin().deleteGroups(['billing'])
  await join(t, brokers, 'billing')
  await cluster.drained()
})

test('a reader that has crashed is unfinished, until it is stopped or the cluster is reset', async (t) => {
  const { cluster, send } = await withOrders(t)
  const kafka = cluster.kafka({ clientId: 'audit', logLevel: 0 })
  const retry = { retries: 0, restartOnFailure: async () => false }

  for (const keepDefinitions of [undefined, false, true]) {
    const consumer = kafka.consumer({ topic: 'orders', retry })
    const crashed = new Promise((resolve) => consumer.on(consumer.events.CRASH, resolve))
    await consumer.run({ eachMessage: () => Promise.reject(new Error('No database')) })
    await send('a')
    await crashed
    await outlasts((limit) => cluster.drained(limit), /'audit' has crashed .*No database.* \[{ clientId: 'audit' }\]$/)
    await cluster.drained({ except: [{ clientId: 'audit' }] })
    await (keepDefinitions === undefined ? consumer.disconnect() : cluster.reset({ keepDefinitions }))
    await cluster.drained()
  }
})

test('a table that has failed is unfinished until it is closed', async (t) => {
  const { cluster, producer } = await withOrders(t)
  const kafka = cluster.kafka({ clientId: 'prices', logLevel: 0 })
  await producer.send({ topic: 'orders', messages: [{ key: 'tea', value: '1' }] })
  for (const stop of [undefined, new AbortController()]) {
    const fault = cluster.injectFault({ api: 'Fetch', error: 'TOPIC_AUTHORIZATION_FAILED', count: 'always' })
    const table = kafka.table({ topic: 'orders', signal: stop?.signal })
    await assert.rejects(table.ready, { type: 'TOPIC_AUTHORIZATION_FAILED' })
    fault.clear()
    await outlasts((limit) => cluster.drained(limit), /ms: client 'prices' has crashed while reading 'orders'/)
    await (stop ? stop.abort() : table.close())
    await cluster.drained()
  }
})

test('a share consumer that has left is missed only if it had not finished what it got', async (t) => {
  const { cluster, send } = await withOrders(t)
  for (const [groupId, isFailing] of Object.entries({ audit: false, billing: true })) {
    const consumer = cluster.kafka({ logLevel: 0 }).shareConsumer({ groupId })
    defer(t, () => consumer.disconnect())
    let calls = 0
    await consumer.subscribe({ topic: 'orders' })
    await consumer.run({ eachMessage: async () => void (calls++, assert.ok(!isFailing)) })
    await cluster.waitFor({ group: groupId })
    await send('a')
    await until('it has the record', () => calls > 0)
    await consumer.disconnect()
  }

  await outlasts((limit) => cluster.drained(limit), /ms: group 'billing' has not finished [^;]*{ group: 'billing' }\]$/)
  await cluster.drained({ except: [{ group: 'billing' }] })
  await cluster.reset({ keepDefinitions: true })
  await cluster.drained()
})

test('after drained, a table and its listeners have all records, and none from before a reset', async (t) => {
  const { cluster, producer } = await withOrders(t, ['orders:2'])
  const table = cluster.kafka({ logLevel: 0 }).table({ topic: 'orders' })
  defer(t, () => table.close())
  let shown
  table.subscribe(({ rows }) => (shown = [...rows.keys()]))

  for (const [key, keepDefinitions] of Object.entries({ tea: false, jam: true, oil: false })) {
    await producer.send({ topic: 'orders', messages: [{ key, value: '1' }] })
    await cluster.drained()
    assert.deepEqual(shown, [key])
    await cluster.reset({ keepDefinitions })
    await cluster.drained()
    assert.deepEqual(shown, [])
  }
})

test("an admin that looks at a group's offsets or sets them makes no reader its consumer", async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  const kafka = cluster.kafka({ clientId: 'shop' })
  const foreignAdmin = kafkajs(brokers, { clientId: 'shop' }).admin()
  defer(t, () => foreignAdmin.disconnect())
  for (const admin of [kafka.admin(), foreignAdmin])
    await admin.fetchOffsets({ groupId: 'billing', topics: ['orders'] })
  await kafka.admin().setOffsets({ groupId: 'audit', topic: 'orders', partitions: [{ partition: 0, offset: '0' }] })
  await readAlone(t, kafka)

  for (let round = 0; round < 2; round++) {
    await send('a')
    await cluster.drained()
    await outlasts((limit) => cluster.waitFor({ group: 'billing', ...limit }), /there is no group 'billing'/)
    await outlasts((limit) => cluster.waitFor({ group: 'audit', ...limit }), /0 of 1 consumers|no group 'audit'/)
    await cluster.reset()
  }
})

test("a reader's fetches are not taken for those of a member with its client id", async (t) => {
  const { cluster, brokers } = await withOrders(t)
  const fault = cluster.injectFault({ api: 'OffsetFetch', delayMs: 60_000 })
  await join(t, brokers, 'billing', { clientId: 'shop' })
  await fault.fired()
  await readAlone(t, cluster.kafka({ clientId: 'shop' }))
  await outlasts((limit) => cluster.waitFor({ group: 'billing', ...limit }), /'billing' has not yet fetched/)
  await cluster.reset({ keepDefinitions: true })
  await cluster.waitFor({ group: 'billing' })
})

test("another library's fetches are not taken for those of a member that has yet to ask for its offsets", async (t) => {
  const { cluster, brokers } = await withOrders(t)
  const fault = cluster.injectFault({ api: 'OffsetFetch', error: 'COORDINATOR_LOAD_IN_PROGRESS', count: 'always' })
  await join(t, brokers, 'billing', { clientId: 'shop' })
  await fault.fired()

  // kafkajs has no consumer without a group, so this uses its connections.
  const kafka = kafkajs(brokers, { clientId: 'shop' })
  const create = Object.getOwnPropertySymbols(kafka).find(({ description }) => description?.endsWith('createCluster'))
  const reader = kafka[/** @type {symbol} */ (create)]({})
  defer(t, () => reader.disconnect())
  await reader.connect()
  await reader.addTargetTopic('orders')
  const topics = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: '0', maxBytes: 1000 }] }]
  await (await reader.findBroker({ nodeId: 1 })).fetch({ maxWaitTime: 1, topics })

  await outlasts(
    (limit) => cluster.waitFor({ group: 'billing', ...limit }),
    /not yet asked where to begin.* trust: \[{ clientId: 'shop' }\]/,
  )
  await cluster.waitFor({ group: 'billing', trust: [{ clientId: 'shop' }] })
  fault.clear()
  await cluster.waitFor({ group: 'billing' })
})

test("the timeout for an outbox's records gives no advice about commits", async (t) => {
  const { cluster, send } = await withOrders(t)
  t.mock.method(console, 'error', () => {})
  t.mock.method(console, 'warn', () => {})
  let isUp = false
  const answer = async () => new Response(null, { status: isUp ? 204 : 503 })
  const outbox = await cluster.upstream({ topic: 'orders', send: answer, retry: { maxRetryTime: 50 } })
  defer(t, () => outbox.stop())

  await send('a')
  await outlasts((limit) => cluster.drained(limit), /lag of 1 in partition 0 of 'orders'\. The outbox keeps [^(]*$/)
  isUp = true
  await cluster.drained()
})

test('a replay is waited for until its commit', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  const cache = await join(t, brokers, 'cache')
  await cluster.waitFor({ group: 'cache' })
  await send('a', 'b')
  await cluster.drained()

  // kafkajs commits a seek, unless it leaves the commits to the app.
  await cache.consumer.stop()
  const got = []
  cache.consumer.on(cache.consumer.events.GROUP_JOIN, () =>
    cache.consumer.seek({ topic: 'orders', partition: 0, offset: '0' }),
  )
  await cache.consumer.run({ autoCommit: false, eachMessage: async ({ message }) => void got.push(message) })
  await until('it has read both again', () => got.length === 2)
  await outlasts((limit) => cluster.drained(limit), /has not committed its replay of partition 0/)

  await cache.consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '2' }])
  assert.deepEqual(await cluster.drained(), { blindSpots: [] })
})

test('a member that has left is missed only if it had not committed what it got', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  const finished = await join(t, brokers, 'first')
  await cluster.waitFor({ group: 'first' })
  await send('a')
  await cluster.drained()
  await finished.consumer.stop()
  await send('b')
  assert.deepEqual(await cluster.drained(), { blindSpots: [] })

  const crashing = kafkajs(brokers).consumer({ groupId: 'second', maxWaitTimeInMs: 100 })
  defer(t, () => crashing.disconnect())
  const got = []
  await crashing.subscribe({ topic: 'orders', fromBeginning: true })
  await crashing.run({ autoCommit: false, eachMessage: async ({ message }) => void got.push(message) })
  await until('it has both', () => got.length === 2)
  await crashing.disconnect()
  await outlasts(
    (limit) => cluster.drained({ strict: false, ...limit }),
    /'second' .* its consumers may come back.* except: \[{ group: 'second' }\]/,
  )
  await cluster.drained({ except: [{ group: 'second' }] })

  await cluster.reset({ keepDefinitions: true })
  await send('c')
  await cluster.drained()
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
  assert.deepEqual(await cluster.drained(), { blindSpots: [] })

  const reader = await readAlone(t, cluster.kafka())
  await cluster.drained()
  assert.deepEqual(reader.got, ['a', 'b'])
})

test('a member that has not yet noticed a reset is waited for', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  const billing = await join(t, brokers, 'billing', { fromBeginning: true })
  await cluster.waitFor({ group: 'billing' })
  const fault = cluster.injectFault({ api: 'Heartbeat', delayMs: 1500 })
  await fault.fired()
  await cluster.reset()
  await send('a')
  await cluster.drained()
  assert.equal(billing.got.at(-1), 'a')
})

test('the message of a library that commits early names its own setting', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  await join(t, brokers, 'billing', { clientId: 'shop@host (github.com/segmentio/kafka-go)', fromBeginning: true })
  await send('a')
  assert.match((await refusalOf(cluster.drained())).message, /Use FetchMessage/)
})

test('a library that commits early is a blind spot until it is trusted', async (t) => {
  const { cluster, brokers, send } = await withOrders(t)
  await join(t, brokers, 'billing', { clientId: 'aiokafka-0.12.0' })
  await cluster.waitFor({ group: 'billing' })
  await send('a')

  const error = await refusalOf(cluster.drained({ group: 'billing' }))
  assert.deepEqual(spotsOf(error), [{ kind: 'earlyAck', clientId: 'aiokafka-0.12.0', group: 'billing' }])
  assert.match(error.message, /enable_auto_commit=False.* trust: \[{ group: 'billing' }\]/)
  await cluster.drained({ trust: [{ group: 'billing' }] })
})

for (const groupProtocol of /** @type {const} */ (['classic', 'consumer']))
  test(`a member with the ${groupProtocol} protocol is ready again after a reset, also in partitions that had no record`, async (t) => {
    const { cluster, producer } = await withOrders(t, ['orders:3'])
    const consumer = cluster.kafka({ logLevel: 0 }).consumer({ groupId: 'billing', groupProtocol })
    const handler = gated()
    defer(t, () => consumer.disconnect())
    await consumer.subscribe({ topic: 'orders' })
    await consumer.run({ eachMessage: handler.eachMessage })

    for (const partition of [0, 1]) {
      await cluster.waitFor({ group: 'billing' })
      await producer.send({ topic: 'orders', messages: [{ partition, value: `in ${partition}` }] })
      await cluster.drained()
      assert.equal(handler.got.at(-1), `in ${partition}`)
      await cluster.reset()
    }
  })
