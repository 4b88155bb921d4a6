// What the package's own clients can do and kafkajs's can't.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { createCluster, logLevel } from '../../../dist/sdk/node.js'
import { open, sendTo, until } from '../../support/node.mjs'

test('ensureTopics creates, changes and leaves topics as they are wanted, or changes none', async (t) => {
  const cluster = await open(t)
  const admin = cluster.kafka().admin()
  const described = async (/** @type {string} */ topic) => {
    const { topics } = await admin.fetchTopicMetadata({ topics: [topic] })
    const { resources } = await admin.describeConfigs({
      resources: [{ type: 2, name: topic, configNames: ['retention.ms'] }],
    })
    return [topics[0].partitions.length, resources[0].configEntries[0].configValue].join()
  }
  // A broker may learn of a change a moment after the controller has made it.
  const isAsWanted = async () =>
    (await described('orders')) === `3,${day.value}` && (await described('bills')) === `1,${week.value}`
  const week = { name: 'retention.ms', value: '604800000' }
  const day = { name: 'retention.ms', value: '86400000' }
  await admin.ensureTopics({ topics: [{ topic: 'orders', numPartitions: 2, configEntries: [week] }] })
  await admin.ensureTopics({
    topics: [
      { topic: 'orders', numPartitions: 3, configEntries: [day] },
      { topic: 'bills', numPartitions: 1, replicationFactor: 1 },
    ],
  })
  await until('orders has changed', isAsWanted)
  // Left out means as it is.
  await admin.ensureTopics({ topics: [{ topic: 'orders' }, { topic: 'bills' }] })
  const change = { topic: 'orders', numPartitions: 4, configEntries: [week] }
  const wrong = [
    [change, { topic: 'bills', replicationFactor: 3 }],
    [
      { topic: 'bills', configEntries: [day] },
      { topic: 'orders', numPartitions: 1 },
    ],
  ]
  for (const topics of wrong) {
    await assert.rejects(admin.ensureTopics({ topics }), {
      name: 'TabmqOptionError',
      option: Object.keys(topics[1])[1],
    })
  }
  await until('neither has changed', isAsWanted)
})

test('a topic is read without a group from any place', async (t) => {
  const kafka = (await open(t)).kafka()
  await kafka.admin().createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }] })
  const hour = Date.UTC(2026, 0, 1)
  const messages = [0, 1, 2, 3, 4, 5].map((n) => ({
    partition: n % 2,
    value: String(n),
    timestamp: hour + n * 1000,
  }))
  await kafka.producer().send({ topic: 'orders', messages })
  const read = async (/** @type {any} */ from, /** @type {number} */ count) => {
    const seen = []
    for await (const { message } of kafka.consumer({ topic: 'orders', from })) {
      seen.push(message.value?.text())
      if (seen.length === count) break
    }
    return seen.sort().join('')
  }
  assert.equal(await read('earliest', 6), '012345')
  assert.equal(await read(new Date(hour + 2500), 3), '345')
  assert.equal(await read('2', 2), '45')
  assert.equal(await read([{ partition: 0, offset: 1 }], 5), '12345')
  const latest = kafka.consumer({ topic: 'orders', from: 'latest' })
  /** @type {(string | undefined)[]} */
  const seen = []
  await latest.run({ eachMessage: async ({ message }) => void seen.push(message.value?.text()) })
  await kafka.producer().send({ topic: 'orders', messages: [{ value: '6' }] })
  await until('the new record is read', () => seen.length > 0)
  assert.deepEqual(seen, ['6'])
  assert.deepEqual((await kafka.admin().listGroups()).groups, [])
  const beyond = kafka.consumer({ topic: 'orders', from: 100 })
  await beyond.run({ eachMessage: async ({ message }) => void seen.push(message.value?.text()) })
  await kafka.producer().send({ topic: 'orders', messages: [{ value: '7' }] })
  await until('both have read the next record', () => seen.length === 3)
  assert.deepEqual(seen, ['6', '7', '7'])
  for (const from of ['sometimes', -1, new Date(NaN), [{ partition: 0 }]]) {
    assert.throws(() => kafka.consumer({ topic: 'orders', from: /** @type {any} */ (from) }), /from: /)
  }
})

test('a consumer without a group continues after a crash where it was', async (t) => {
  const kafka = (await open(t, { brokers: 1, config: {} })).kafka({ logCreator: () => () => {} })
  const messages = ['a', 'b', 'c', 'd'].map((value) => ({ value }))
  await kafka.producer().send({ topic: 'orders', messages })
  const retry = { retries: 0, initialRetryTime: 1 }
  const consumer = kafka.consumer({ topic: 'orders', from: 'earliest', retry })
  let crashes = 0
  consumer.on(consumer.events.CRASH, () => crashes++)
  /** @type {(string | undefined)[]} */
  const seen = []
  await consumer.run({
    eachMessage: async ({ message }) => {
      if (seen.length === 2 && crashes === 0) throw new Error('not now')
      seen.push(message.value?.text())
    },
  })
  await until('all records are read', () => seen.at(-1) === 'd')
  assert.deepEqual([crashes, seen], [1, ['a', 'b', 'c', 'd']])
})

test('a signal ends loops, runs, calls and the opening of a cluster, with its reason', async (t) => {
  const reason = new Error('the user has left')
  const isReason = (/** @type {unknown} */ error) => error === reason
  const cluster = await open(t)
  const kafka = cluster.kafka()
  await kafka.producer().send({ topic: 'orders', messages: [{ value: 'two apples' }] })
  const worker = new AbortController()
  const packing = kafka.shareConsumer({ groupId: 'packing', signal: worker.signal })
  await packing.subscribe({ topics: ['orders'] })
  packing.on(packing.events.GROUP_JOIN, () => worker.abort(reason))
  const pack = async () => {
    for await (const _ of packing) assert.fail('the group begins with the next record')
  }
  await assert.rejects(pack(), isReason)
  const reader = new AbortController()
  const read = async () => {
    for await (const { message } of kafka.consumer({ topic: 'orders', from: 'earliest', signal: reader.signal })) {
      assert.equal(message.value?.text(), 'two apples')
      // The loop waits for the next record then.
      setTimeout(() => reader.abort(reason))
    }
  }
  await assert.rejects(read(), isReason)

  const ending = new AbortController()
  const member = kafka.consumer({ groupId: 'billing', signal: ending.signal })
  await member.subscribe({ topics: ['orders'] })
  await member.run({ eachMessage: async () => {} })
  ending.abort(reason)
  const admin = kafka.admin()
  await until(
    'the member has left',
    async () => (await admin.describeGroups(['billing'])).groups[0].members.length === 0,
  )
  await assert.rejects(member.run({ eachMessage: async () => {} }), isReason)

  const stopping = new AbortController()
  const outbox = await cluster.upstream({ topic: 'bills', send: () => true, signal: stopping.signal })
  assert.equal(outbox.getSnapshot().isActive, true)
  stopping.abort(reason)
  await until('the outbox has ended', () => !outbox.getSnapshot().isActive)
  await assert.rejects(cluster.upstream({ topic: 'bills', send: () => true, signal: ending.signal }), isReason)

  for (const { id } of cluster.brokers()) await cluster.kill(id, { silent: true })
  const asking = new AbortController()
  const answer = kafka.admin({ signal: asking.signal }).fetchTopicOffsets('orders')
  asking.abort(reason)
  await assert.rejects(answer, isReason)
  await assert.rejects(createCluster({ name: 'another', signal: AbortSignal.abort(reason) }), isReason)
  assert.throws(() => kafka.admin({ signal: /** @type {any} */ (ending) }), { option: 'signal' })
})

test('a producer that waits for a partition without a leader says so in the log', async (t) => {
  const cluster = await open(t, { brokers: 2, profile: 'lab', config: { 'default.replication.factor': 1 } })
  /** @type {any[]} */
  const said = []
  const kafka = cluster.kafka({ logCreator: () => (entry) => said.push(entry) })
  const producer = kafka.producer()
  const messages = [{ value: 'two apples' }]
  await producer.send({ topic: 'orders', messages })
  const { topics } = await kafka.admin().fetchTopicMetadata({ topics: ['orders'] })
  await cluster.kill(topics[0].partitions[0].leader)
  const late = assert.rejects(producer.send({ topic: 'orders', messages }), /The producer was disconnected/)
  const reason = /^Records for orders-0 have waited for \d+ s: (LEADER_NOT_AVAILABLE|no leader has answered)\./
  await until('the log says why', () => said.some(({ log }) => reason.test(log.message)))
  await producer.disconnect({ force: true })
  await late
})

test("the console gets a failing handler's stack once", async (t) => {
  const kafka = (await open(t)).kafka()
  const { mock } = t.mock.method(console, 'error', () => {})
  t.mock.method(console, 'warn', () => {})
  await kafka.producer().send({ topic: 'orders', messages: [{ value: 'two apples' }] })
  const consumer = kafka.consumer({ groupId: 'billing', onFailure: 'skip', retry: { retries: 0 } })
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  const eachMessage = async () => assert.fail('no apples here')
  await consumer.run({ eachMessage })
  await until('the error is printed', () => mock.callCount() > 0)
  await consumer.disconnect()
  const [{ arguments: printed }] = mock.calls
  assert.equal(inspect(printed).match(/at eachMessage/g)?.length, 1)
})

test("an unknown option of send is refused with the names of send's own", async (t) => {
  const producer = (await open(t)).kafka().producer()
  const wrong = /** @type {any} */ ({ topic: 'orders', message: 'two apples' })
  await assert.rejects(producer.send(wrong), /^TabmqOptionError: message: .*there are topic, messages, acks/)
})

test('a producer finds a partition that was just added, and does not bring back a deleted topic', async (t) => {
  const kafka = (await open(t, { brokers: 1, config: {} })).kafka()
  const admin = kafka.admin()
  const producer = kafka.producer()
  await producer.send({ topic: 'old', messages: [{ value: 'x' }] })
  await admin.createPartitions({ topicPartitions: [{ topic: 'old', count: 8 }] })
  await producer.send({ topic: 'old', messages: [{ partition: 7, value: 'x' }] })
  await admin.deleteTopics({ topics: ['old'] })
  await producer.send({ topic: 'new', messages: [{ value: 'x' }] })
  assert.deepEqual(await admin.listTopics(), ['new'])
})

test('a send that was refused does not create its topic later', async (t) => {
  const kafka = (await open(t, { brokers: 1, config: {} })).kafka({ logLevel: logLevel.NOTHING })
  const admin = kafka.admin()
  const producer = kafka.producer()
  await admin.createTopics({ topics: [{ topic: 'a.b' }] })
  await assert.rejects(sendTo(producer, 'a_b', 'x'), /collides/)
  await admin.deleteTopics({ topics: ['a.b'] })
  await sendTo(producer, 'new', 'x')
  assert.deepEqual(await admin.listTopics(), ['new'])
})

for (const kind of /** @type {const} */ (['consumer', 'shareConsumer']))
  test(`after the cluster is closed, a ${kind} begins none of the records that it has fetched`, async (t) => {
    const cluster = await open(t, { brokers: 1, config: { 'num.partitions': 1 } })
    const kafka = cluster.kafka({ logLevel: logLevel.NOTHING })
    await sendTo(kafka.producer(), 'tasks', 'a', 'b', 'c')
    const groupId = 'workers'
    /** @type {any} */
    const consumer = kind === 'consumer' ? kafka.consumer({ groupId }) : kafka.shareConsumer({ groupId, maxRecords: 3 })
    await consumer.subscribe({ topics: ['tasks'], fromBeginning: true })
    let begun = 0
    let hasEnded = false
    consumer.on(consumer.events.STOP, () => void (hasEnded = true))
    const eachMessage = async () => {
      begun++
      await cluster.close()
    }
    // `run` rejects if the cluster is closed before it has resolved.
    consumer.run({ eachMessage }).catch(() => {})
    await until('the consumer has stopped', () => hasEnded)
    assert.equal(begun, 1)
  })
