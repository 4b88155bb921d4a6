// Errors on demand, as a test orders them from `cluster`.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { defer, fromRoot, kafkajs, open, sendTo, until } from '../../support/node.mjs'

const NO_RETRY = { retry: { retries: 0 } }
const ends = async (cluster, topic) => (await cluster.kafka().admin().fetchTopicOffsets(topic)).map(({ high }) => +high)

/**
 * Runs a module in a process of its own, and returns what it has printed.
 * @param {string} code
 */
async function runProgram(code) {
  const program = code.replace("'tabmq'", `'${pathToFileURL(fromRoot('dist/sdk/node.js'))}'`)
  return (await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program])).stdout
}

async function producerOf(t, brokers, options = {}) {
  const producer = kafkajs(brokers, options).producer(NO_RETRY)
  await producer.connect()
  defer(t, () => producer.disconnect())
  return producer
}

test('the next two Produce requests to a topic get the error, whichever brokers they reach', async (t) => {
  const cluster = await open(t, { topics: ['orders:3', 'other'] })
  const producer = await producerOf(t, await cluster.listen())
  const fault = { api: 'Produce', topic: 'orders', error: 'NOT_ENOUGH_REPLICAS' }
  cluster.injectFault({ ...fault, count: 2 })
  await sendTo(producer, 'other', 'passes')
  const results = []
  for (const partition of [0, 1, 2]) {
    const sending = producer.send({ topic: 'orders', messages: [{ value: 'x', partition }] })
    results.push(
      await sending.then(
        () => 'stored',
        ({ cause }) => cause.type,
      ),
    )
    if (partition === 0) assert.deepEqual(cluster.pendingFaults(), [{ ...fault, count: 1 }])
  }
  assert.deepEqual(results, ['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS', 'stored'])
  assert.deepEqual([await ends(cluster, 'orders'), cluster.pendingFaults()], [[0, 0, 1], []])
})

test('a lost response doubles the record of a producer that retries, unless it is idempotent', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['plain', 'idempotent'] })
  const kafka = kafkajs(await cluster.listen())
  for (const [topic, stored] of [
    ['plain', 2],
    ['idempotent', 1],
  ]) {
    const producer = kafka.producer({ idempotent: topic === 'idempotent' })
    await producer.connect()
    cluster.injectFault({ api: 'Produce', loseResponse: true })
    await sendTo(producer, String(topic), 'x')
    await producer.disconnect()
    assert.deepEqual(await ends(cluster, topic), [stored])
  }
})

test('a delayed request is carried out, only for its client, and the response comes in the end', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders'] })
  cluster.injectFault({ api: 'Produce', clientId: 'slow', delayMs: 3_600_000 })
  let isAnswered = false
  const slow = sendTo(cluster.kafka({ clientId: 'slow' }).producer(), 'orders', 'x')
  slow.then(() => (isAnswered = true)).catch(() => {})
  await sendTo(cluster.kafka().producer(), 'orders', 'y')
  await until('both are stored', async () => (await ends(cluster, 'orders'))[0] === 2)
  assert.equal(isAnswered, false)
  cluster.injectFault({ api: 'Produce', delayMs: 50 })
  await sendTo(cluster.kafka().producer(), 'orders', 'z')
  assert.deepEqual(cluster.pendingFaults(), [])
})

test('a fault refuses a login with the right password, or delays each of its steps', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const brokers = await cluster.listen({ users: { app: 'secret' } })
  const sasl = { mechanism: 'scram-sha-256', username: 'app', password: 'secret' }
  cluster.injectFault({ api: 'SaslAuthenticate', clientId: 'refused', error: 'SASL_AUTHENTICATION_FAILED' })
  await assert.rejects(producerOf(t, brokers, { sasl, clientId: 'refused', ...NO_RETRY }), /An injected fault/)
  cluster.injectFault({ api: 'SaslHandshake', delayMs: 10 })
  cluster.injectFault({ api: 'SaslAuthenticate', delayMs: 10, count: 2 })
  await producerOf(t, brokers, { sasl })
  assert.deepEqual(cluster.pendingFaults(), [])
})

test('a fault reaches the fetches of a running session, and a broker that starts later', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders'] })
  const kafka = cluster.kafka()
  const got = []
  const consumer = kafka.consumer({ groupId: 'g', maxWaitTimeInMs: 20 })
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void got.push(message.value.text()) })
  await sendTo(kafka.producer(), 'orders', 'first')
  await until('it reads', () => got.length === 1)
  cluster.injectFault({ api: 'Fetch', topic: 'orders', error: 'NOT_LEADER_OR_FOLLOWER', count: 3 })
  await until('the fault is used up', () => cluster.pendingFaults().length === 0)
  await sendTo(kafka.producer(), 'orders', 'second')
  await until('it reads on', () => got.length === 2)
  await consumer.disconnect()

  await cluster.kill(1)
  cluster.injectFault({ api: 'CreateTopics', broker: 1, error: 'POLICY_VIOLATION', count: 'always' })
  await cluster.start(1)
  const create = () => kafka.admin().createTopics({ topics: [{ topic: 'new' }] })
  for (const _ of [1, 2]) await assert.rejects(create(), ({ errors }) => errors[0].type === 'POLICY_VIOLATION')
  cluster.clearFaults()
  assert.equal(await create(), true)
})

test('a fault for a partition or a group leaves the others alone', { tags: ['more'] }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders:3'] })
  const brokers = await cluster.listen()
  const topic = 'orders'
  const messages = [0, 1, 2].map((partition) => ({ value: String(partition), partition }))
  const admin = kafkajs(brokers, NO_RETRY).admin(NO_RETRY)
  await admin.connect()
  defer(t, () => admin.disconnect())
  // kafkajs's admin asks for a coordinator only at brokers that it has learned of.
  await admin.fetchTopicMetadata()

  await t.test('the other partitions of a Produce request are written', async () => {
    const producer = await producerOf(t, brokers)
    const fault = cluster.injectFault({ api: 'Produce', topic, partition: 1, error: 'INVALID_RECORD' })
    await assert.rejects(producer.send({ topic, messages }), { code: 87 })
    assert.deepEqual(await ends(cluster, topic), [1, 0, 1])
    const hits = [{ broker: 1, clientId: 'kafkajs', topic, partition: 1 }]
    assert.deepEqual(await fault.fired(), { pending: false, hitCount: 1, hits })
  })

  await t.test('a producer that uses topic ids sends only the failed partitions again', async () => {
    for (const partition of [0, 2]) cluster.injectFault({ api: 'Produce', partition, error: 'NOT_ENOUGH_REPLICAS' })
    await cluster.kafka().producer().send({ topic, messages })
    assert.deepEqual([await ends(cluster, topic), cluster.pendingFaults()], [[2, 1, 2], []])
  })

  await t.test('a consumer reads the other partitions, and the failed one when the fault is cleared', async () => {
    const fault = cluster.injectFault({
      api: 'Fetch',
      topic,
      partition: 1,
      error: 'NOT_LEADER_OR_FOLLOWER',
      count: 'always',
    })
    const consumer = cluster.kafka().consumer({ groupId: 'reading', maxWaitTimeInMs: 20 })
    const got = []
    await consumer.subscribe({ topics: [topic], fromBeginning: true })
    await consumer.run({ eachMessage: async ({ partition }) => void got.push(partition) })
    await Promise.all([until('it has read the others', () => got.length >= 4), fault.fired({ count: 2 })])
    assert.deepEqual(got.toSorted(), [0, 0, 2, 2])
    fault.clear()
    await until('it has read the rest', () => got.length === 5)
    await consumer.disconnect()
  })

  await t.test('so does a share consumer', async () => {
    const consumer = cluster.kafka().shareConsumer({ groupId: 'sharing', maxWaitTimeInMs: 20 })
    const got = []
    await consumer.subscribe({ topics: [topic] })
    await consumer.run({ eachMessage: async ({ partition }) => void got.push(partition) })
    const error = 'NOT_LEADER_OR_FOLLOWER'
    const fault = cluster.injectFault({ api: 'ShareFetch', groupId: 'sharing', partition: 1, error, count: 'always' })
    await fault.fired()
    await cluster.kafka().producer().send({ topic, messages })
    await until('it has read the others', () => got.length >= 2)
    assert.deepEqual(got.toSorted(), [0, 2])
    fault.clear()
    await until('it has read the rest', () => got.includes(1))
    await consumer.disconnect()
  })

  await t.test('a commit fails only for one partition of one group', async () => {
    const own = cluster.kafka().admin()
    const error = 'OFFSET_METADATA_TOO_LARGE'
    const fault = cluster.injectFault({ api: 'OffsetCommit', groupId: 'billing', topic, partition: 2, error })
    const partitions = [0, 1, 2].map((partition) => ({ partition, offset: '1' }))
    await own.setOffsets({ groupId: 'shipping', topic, partitions })
    assert.deepEqual(fault.status(), { pending: true, hitCount: 0, hits: [] })
    await assert.rejects(own.setOffsets({ groupId: 'billing', topic, partitions }), { type: error })
    const [committed] = await admin.fetchOffsets({ groupId: 'billing', topics: [topic] })
    assert.deepEqual(
      committed.partitions.map(({ offset }) => offset),
      ['1', '1', '-1'],
    )
    assert.equal((await fault.fired()).hits[0].groupId, 'billing')
  })

  await t.test('the other groups of a batched request are deleted', async () => {
    cluster.injectFault({ api: 'DeleteGroups', groupId: 'billing', error: 'GROUP_AUTHORIZATION_FAILED' })
    await assert.rejects(admin.deleteGroups(['reading', 'billing', 'shipping']), { name: 'KafkaJSDeleteGroupsError' })
    const left = (await admin.listGroups()).groups.map(({ groupId }) => groupId)
    assert.deepEqual(left.toSorted(), ['billing', 'sharing'])
  })
})

test('a test waits until a fault has fired', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders'] })
  const producer = cluster.kafka({ clientId: 'app' }).producer()
  const delay = /** @type {const} */ ({ api: 'Produce', delayMs: 1, count: 'always' })
  const never = { api: 'EndTxn', delayMs: 1 }

  await t.test('it counts from the injection on, and keeps the first 50 hits', async () => {
    const fault = cluster.injectFault(delay)
    const third = fault.fired({ count: 3 })
    for (let sent = 0; sent < 2; sent++) await sendTo(producer, 'orders', 'x')
    await assert.rejects(fault.fired({ count: 3, timeout: 10 }), {
      name: 'KafkaJSTimeout',
      message: /fired 2 of 3 times/,
    })
    await sendTo(producer, 'orders', 'x')
    assert.equal((await third).hitCount, 3)
    for (let sent = 3; sent < 52; sent++) await sendTo(producer, 'orders', 'x')
    cluster.clearFaults()
    // It takes the place of the first one in the brokers' memory.
    const next = cluster.injectFault(never)
    fault.clear()
    const hits = Array(50).fill({ broker: 1, clientId: 'app', topic: 'orders', partition: 0 })
    assert.deepEqual(await fault.fired({ count: 52, timeout: 0 }), { pending: false, hitCount: 52, hits })
    assert.deepEqual(next.status(), { pending: true, hitCount: 0, hits: [] })
  })

  await t.test('a hit with very long names is shortened', async () => {
    const fault = cluster.injectFault({ api: 'DescribeGroups', delayMs: 1 })
    await cluster
      .kafka()
      .admin()
      .describeGroups(['한'.repeat(5000)])
    assert.match((await fault.fired()).hits[0].groupId, /^한{100,200}$/)
  })

  await t.test('the result of injectFault can be awaited, copied, and returned as void', async () => {
    /** @returns {void} */
    const inject = () => cluster.injectFault(never)
    assert.deepEqual(structuredClone(await inject()), {})
  })

  await t.test('a wait that cannot end is refused', async () => {
    for (const options of [{ count: 2 }, { count: 0 }, { timeout: -1 }, { times: 1 }])
      await assert.rejects(cluster.injectFault(never).fired(options), { option: Object.keys(options)[0] })
  })

  await t.test('it ends with its signal, and when the fault or the cluster is gone', async () => {
    const fired = cluster.injectFault({ ...delay, count: 1 })
    const aborting = new AbortController()
    await sendTo(producer, 'orders', 'x')
    for (const [end, reason] of /** @type {const} */ ([
      [() => aborting.abort(new Error('enough')), /enough/],
      [(/** @type {{ clear(): void }} */ fault) => fault.clear(), /cleared when it had fired 0 of 1 times/],
      [() => cluster.clearFaults(), /cleared/],
      [() => cluster.reset(), /cleared/],
      [() => cluster.close(), /closed/],
    ])) {
      const fault = cluster.injectFault(never)
      const options = { timeout: 3_600_000, signal: aborting.signal.aborted ? undefined : aborting.signal }
      await Promise.all([assert.rejects(fault.fired(options), reason), end(fault)])
      await assert.rejects(fault.fired(options), reason)
    }
    assert.equal((await fired.fired()).hitCount, 1)
  })
})

test(
  'a wait keeps the process alive, also with fake timers, and a fault without one does not',
  { tags: ['more'] },
  async () => {
    const printed = await runProgram(`
    import { mock } from 'node:test'
    import { createCluster } from 'tabmq'
    const cluster = await createCluster({ brokers: 1 })
    mock.timers.enable()
    const fault = cluster.injectFault({ api: 'Produce', delayMs: 1 })
    console.log(await fault.fired({ timeout: 200 }).catch((error) => error.name))`)
    assert.equal(printed, 'KafkaJSTimeout\n')
  },
)

test('a wrong fault is refused by the name of its option', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const fault = { api: 'Produce', error: 'NOT_ENOUGH_REPLICAS' }
  for (const wrong of [
    { api: 'produce' },
    { api: 'Vote' },
    { error: 'NO_SUCH' },
    { error: 19 },
    { error: undefined },
    { error: 'REQUEST_TIMED_OUT', delayMs: 5 },
    { topic: 'a b' },
    { topic: 'orders', api: 'JoinGroup' },
    { topic: 'orders', api: 'AlterUserScramCredentials' },
    { partition: -1 },
    { partition: '0' },
    { partition: 0, topic: 'orders', api: 'Metadata' },
    { groupId: 'g' },
    { groupId: '', api: 'JoinGroup' },
    { groupId: 'g'.repeat(1001), api: 'JoinGroup' },
    { groupId: 'g', topic: 'orders', api: 'DescribeConfigs' },
    { clientId: 'x'.repeat(256) },
    { broker: 2 },
    { count: 0 },
    { count: Infinity },
    { times: 2 },
  ])
    assert.throws(() => cluster.injectFault(/** @type {any} */ ({ ...fault, ...wrong })), {
      option: Object.keys(wrong)[0],
    })
  const names = { topic: 't'.repeat(249), clientId: '\0'.repeat(255), groupId: '\0'.repeat(1000) }
  const largest = { ...fault, ...names, api: 'ReadShareGroupStateSummary', partition: 2 ** 31 - 1, count: 1_000_000 }
  for (let count = 0; count < 100; count++) cluster.injectFault(largest)
  assert.throws(() => cluster.injectFault(fault), /at most 100 faults/)
  assert.deepEqual(cluster.pendingFaults(), Array(100).fill(largest))
})
