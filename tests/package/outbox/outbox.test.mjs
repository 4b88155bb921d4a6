// `cluster.upstream` when its topic or its function misbehaves, and its count.
// tests/package/outbox/outbox-in-browser.test.mjs has real tabs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AssignerProtocol } from '../../../dist/sdk/node.js'
import { defer, open, sendTo, until } from '../../support/node.mjs'
import { NEVER, fakeServer, leftIn, quietCluster, twoTabs, withCode } from '../../support/apps/outbox.mjs'

for (const how of ['deleteTopics', 'reset'])
  for (const isLate of [false, true])
    test(`after ${how}, an outbox that ${isLate ? 'waits' : 'is idle'} sends all of the new topic`, async (t) => {
      const cluster = await open(t, { brokers: 1, config: {} })
      const kafka = cluster.kafka()
      const topic = 'orders'
      const admin = kafka.admin()
      let sent = ''
      let answer = () => {}
      const answered = new Promise((resolve) => (answer = () => resolve(undefined)))
      await cluster.upstream({
        topic,
        send: async (records) => {
          sent += records.map(({ value }) => value.text()).join('')
          if (isLate) await answered
          return true
        },
      })
      const isDeletedTo = async (offset) => (await admin.fetchTopicOffsets(topic))[0].low === offset
      await sendTo(kafka.producer(), topic, ...'123')
      await until('the old records are sent', () => (isLate ? sent !== '' : isDeletedTo('3')))
      await (how === 'reset' ? cluster.reset() : admin.deleteTopics({ topics: [topic] }))
      await sendTo(kafka.producer(), topic, ...'abcde')
      answer()
      await until('the new records are delivered', () => isDeletedTo('5'))
      assert.match(sent, /^123(abcde)+$/)
      const { resources } = await admin.describeConfigs({
        resources: [{ type: 2, name: topic, configNames: ['retention.ms'] }],
      })
      assert.equal(resources[0].configEntries[0].configValue, '-1')
    })

test('a send that rejects without a reason is a failure that says so', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const outbox = await cluster.upstream({ topic: 'orders', send: () => Promise.reject() })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  const error = await until('the send has failed', () => outbox.getSnapshot().error)
  assert.equal(error.message, 'A promise was rejected without a reason')
})

test('every tab counts all records that wait, without markers and aborted or deleted records', async (t) => {
  const cluster = await quietCluster(t)
  const kafka = cluster.kafka()
  const topic = 'orders'
  const admin = kafka.admin()
  await admin.createTopics({ topics: [{ topic, numPartitions: 3 }] })
  const messages = (/** @type {number} */ count, /** @type {string} */ key) =>
    Array.from({ length: count }, (_, n) => ({ key, value: 'x'.repeat(2000), partition: n % 3 }))
  await kafka.producer().send({ topic, messages: [...messages(30, 'ben'), ...messages(3000, 'ann')] })
  let down = ['ann', 'ben']
  const tried = new Set()
  function send(records) {
    for (const { id } of records) tried.add(id)
    return !down.includes(records[0].key.text())
  }
  const options = { topic, send, retry: NEVER }
  const tabs = await twoTabs(() => cluster.upstream(options))
  const counts = () => tabs.map((tab) => tab.getSnapshot().waiting)
  const counted = (/** @type {number} */ count) => until(`${count} wait`, () => counts().every((one) => one === count))
  assert.deepEqual(counts(), [3030, 3030])

  const producer = kafka.producer({ transactionalId: 'form' })
  const aborted = await producer.transaction()
  await aborted.send({ topic, messages: messages(50, 'ann') })
  await aborted.abort()
  const transaction = await producer.transaction()
  await transaction.send({ topic, messages: messages(7, 'ann') })
  await kafka.producer().send({ topic, messages: messages(3, 'ann') })
  await counted(3033)
  await transaction.commit()
  await counted(3040)
  down = ['ann']
  tabs[1].tryNow()
  await counted(3010)
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '510' }] })
  await counted(2510)
  // Each partition begins with Ben's ten records. The size of a request depends on how its records were fetched.
  const failing = (partition, from) =>
    [...tried]
      .map((id) => id.split('.').slice(2, 4).map(Number))
      .filter(([at, offset]) => at === partition && offset >= from).length
  await until('the records after the deleted ones are tried', () => failing(0, 510) > 0)
  await until('both know which fail', () =>
    tabs.every((tab) => tab.getSnapshot().failing === failing(0, 510) + failing(1, 10) + failing(2, 10)),
  )
  down = []
  tabs[0].tryNow()
  await counted(0)
})

test('the count is right in a topic that was compacted before it became an outbox', async (t) => {
  const cluster = await quietCluster(t, { 'log.cleaner.backoff.ms': 20 })
  const kafka = cluster.kafka()
  const topic = 'orders'
  const configs = { 'cleanup.policy': 'compact', 'segment.bytes': '1024', 'min.cleanable.dirty.ratio': '0' }
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
  await kafka.admin().createTopics({ topics: [{ topic, configEntries }] })
  let isCompacted = false
  cluster.on('event', (event) => (isCompacted ||= event.type === 'logCompacted' && event.topic === topic))
  const messages = [...'baaa'].map((key) => ({ key, value: 'x'.repeat(150) }))
  for (let n = 0; n < 2; n++) await kafka.producer().send({ topic, messages })
  await until('the first segment is compacted', () => isCompacted)
  const outbox = await cluster.upstream({ topic, send: () => false, retry: NEVER })
  assert.deepEqual([outbox.getSnapshot().waiting, await leftIn(cluster, topic)], [6, 8])
})

test('dead letters do not expire in a topic that a client has created, unless the program has set that', async (t) => {
  const cluster = await quietCluster(t)
  const kafka = cluster.kafka()
  const admin = kafka.admin()
  const retention = async (/** @type {string} */ name) => {
    const { resources } = await admin.describeConfigs({ resources: [{ type: 2, name, configNames: ['retention.ms'] }] })
    return resources[0].configEntries[0].configValue
  }
  const own = { topic: 'own', configEntries: [{ name: 'retention.ms', value: '5000' }] }
  await admin.createTopics({ topics: [{ topic: 'dlq.orders' }, own] })
  const send = () => new Response(null, { status: 400 })
  const outbox = await cluster.upstream({ topic: 'orders', send })
  await cluster.upstream({ topic: 'bills', deadLetterTopic: 'own', send })
  assert.deepEqual([await retention('dlq.orders'), await retention('own')], ['-1', '5000'])
  await admin.deleteTopics({ topics: ['dlq.orders'] })
  // Written before the clock was set back by a day.
  const configEntries = [{ name: 'message.timestamp.after.max.ms', value: '100000000' }]
  await admin.alterConfigs({ resources: [{ type: 2, name: 'orders', configEntries }] })
  await kafka.producer().send({ topic: 'orders', messages: [{ value: 'x', timestamp: `${Date.now() + 86_400_000}` }] })
  await until('it is a dead letter', () => outbox.getSnapshot().deadLetters)
  assert.equal(await retention('dlq.orders'), '-1')
})

test('a backlog is fetched about once, however few records may wait', async (t) => {
  const cluster = await quietCluster(t)
  const messages = Array.from({ length: 5000 }, (_, n) => ({ key: `user ${n % 4}`, value: 'x' }))
  await cluster.kafka().producer().send({ topic: 'orders', messages })
  const offsets = new Set()
  cluster.on('event', (event) => event.type === 'consumerFetched' && offsets.add(event.offset))
  const outbox = await cluster.upstream({ topic: 'orders', send: () => true })
  await until('all are delivered', () => outbox.getSnapshot().delivered === 5000)
  assert.ok(offsets.size < 12, `fetched at ${[...offsets]}`)
})

test('bytes arrive unchanged or become a dead letter', async (t) => {
  const cluster = await quietCluster(t)
  const kafka = cluster.kafka()
  const topic = 'photos'
  const jpeg = Buffer.from('ffd8ffe0', 'hex')
  const binary = [{ value: jpeg }, { key: jpeg, value: '' }, { value: '', headers: { type: ['', jpeg] } }]
  await kafka.producer().send({ topic, messages: [...binary, { value: '\ufeff\ufffd' }] })
  const sent = []
  const outbox = await cluster.upstream({ topic, send: (all) => sent.push(...JSON.parse(JSON.stringify(all))) > 0 })
  await until('all are done', () => outbox.getSnapshot().deadLetters === 3 && sent.length === 1)
  assert.equal(sent[0].value, '\ufeff\ufffd')

  /**
   * @this {Record<string, unknown>}
   * @param {string} name
   * @param {unknown} value
   */
  function replacer(name, value) {
    const original = this[name]
    return original instanceof Uint8Array ? Buffer.from(original).toString('hex') : value
  }
  const bodies = []
  await cluster.upstream({
    topic: outbox.deadLetterTopic,
    retry: { initialRetryTime: 0 },
    send(records) {
      if (records[0].tries > 0) return bodies.push(JSON.stringify(records, replacer)) > 0
      for (const { value } of records) value.fill(0)
      return false
    },
  })
  await until('the letters are sent', () => bodies.length === 3)
  for (const body of bodies) assert.match(body, /"ffd8ffe0"/)
})

test('only 16 MiB of a backlog are in memory, and all of it is counted and delivered', async (t) => {
  const cluster = await quietCluster(t)
  const producer = cluster.kafka().producer()
  const topic = 'photos'
  const value = new Uint8Array(1e6)
  for (let n = 0; n < 24; n++) await producer.send({ topic, messages: [{ key: `photo ${n}`, value }] })
  let isUp = false
  const tries = []
  const outbox = await cluster.upstream({
    topic,
    retry: { initialRetryTime: 20, multiplier: 1 },
    send: ([record]) => ((tries[Number(record.offset)] = record.tries), isUp),
  })
  assert.equal(outbox.getSnapshot().waiting, 24)
  await until('the last record that fits has failed often', () => tries[16] > 5)
  assert.equal(tries.length, 17)
  isUp = true
  await until('all are delivered', () => outbox.getSnapshot().delivered === 24 && outbox.getSnapshot().waiting === 0)

  const send = (value) => producer.send({ topic, messages: [{ value }] })
  await assert.rejects(send(new Blob(['x'])), { option: 'value', message: /arrayBuffer.*tabmq\/jobs/ })
  await assert.rejects(send({ a: 1 }), { option: 'value', message: /JSON\.stringify/ })
  await assert.rejects(send(new Map()), { option: 'value', message: /bytes or null$/ })
  await assert.rejects(send(new Uint8Array(3e6)), { type: 'MESSAGE_TOO_LARGE', message: /Raise.*tabmq\/jobs/ })
})

test('bytes also become a dead letter if JSON.stringify has a list of keys', async (t) => {
  const cluster = await quietCluster(t)
  const topic = 'photos'
  await cluster
    .kafka()
    .producer()
    .send({ topic, messages: [{ value: Uint8Array.of(0xff) }] })
  const outbox = await cluster.upstream({ topic, send: (all) => Boolean(JSON.stringify(all, ['id', 'value'])) })
  await until('the record is a dead letter', () => outbox.getSnapshot().deadLetters === 1)
})

test('an outbox warns through its logCreator that it skips records, but only if it has not delivered them', async (t) => {
  const cluster = await quietCluster(t)
  const kafka = cluster.kafka()
  const topic = 'orders'
  const skips = []
  const logCreator = () => (entry) => /skips/.test(entry.log.message) && skips.push(entry.log.to)
  const server = fakeServer()
  server.answer = () => 503
  const options = { topic, send: server.send, retry: NEVER, mixKeys: true, logCreator }
  const fill = async (/** @type {number} */ count, value = 'x') => {
    await sendTo(kafka.producer(), topic, ...Array(count).fill(value))
    await until('some have failed', () => outbox.getSnapshot().failing)
  }
  const outbox = await cluster.upstream(options)
  await fill(500)

  // After the rebalance, the consumer is back at the committed offset until its next fetch.
  const fault = cluster.injectFault({ api: 'Fetch', topic, error: 'NOT_LEADER_OR_FOLLOWER', count: 'always' })
  // The member of an older tabmq tells no rank, so the outbox goes on sending.
  const name = 'tabmq-only-one'
  const metadata = AssignerProtocol.MemberMetadata.encode({ version: 0, topics: [topic] })
  const assigner = () => ({
    name,
    version: 0,
    protocol: () => ({ name, metadata }),
    assign: () => assert.fail('It leads the group'),
  })
  const older = kafka.consumer({ groupId: 'upstream.orders', partitionAssigners: [assigner] })
  defer(t, () => older.disconnect())
  await older.subscribe({ topic })
  const joining = older.run({ eachMessage: () => assert.fail('It has got a partition') })
  const members = async () => (await kafka.admin().describeGroups(['upstream.orders'])).groups[0].members
  await until('a second tab has joined', async () => (await members()).length === 2)
  server.answer = () => 200
  await until('all are deleted', async () => (outbox.tryNow(), (await leftIn(cluster, topic)) === 0))
  fault.clear()
  await joining
  await sendTo(kafka.producer(), topic, 'next')
  await outbox.flush()
  assert.deepEqual(skips, [])

  server.answer = () => 503
  await fill(3000, 'x'.repeat(2000))
  await kafka.admin().deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '3500' }] })
  server.answer = () => 200
  await assert.rejects(outbox.flush(), withCode('outboxTopicDeleted'))
  await until('it has warned', () => skips.includes('3500'))
})
