// `waitFor` and `drained`, with each kind of consumer. A wait that must not end is given a short timeout.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { defer, kafkajs, open, sendTo, until } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { ONE_BROKER, publish } from '../../support/queues/amqp.mjs'
import { channelTo, gated, join, outlasts } from './tools.mjs'

test('a consumer that starts at the end is ready only when it has found the end', async (t) => {
  const cluster = await open(t, { ...ONE_BROKER, topics: ['orders:2'] })
  const brokers = await cluster.listen()
  const producer = cluster.kafka().producer()
  await sendTo(producer, 'orders', 'old')
  // Another group with the same client id fetches all the time.
  const audit = await join(t, brokers, 'audit', { fromBeginning: true })
  await cluster.waitFor({ group: 'audit' })
  await until('audit has its record', () => audit.got.length === 1)

  const fault = cluster.injectFault({ api: 'ListOffsets', error: 'LEADER_NOT_AVAILABLE', count: 'always' })
  const billing = await join(t, brokers, 'billing')
  await fault.fired()
  await outlasts((limit) => cluster.waitFor({ group: 'billing', ...limit }), /not yet fetched partition 0 of 'orders'/)
  fault.clear()
  await cluster.waitFor({ group: 'billing' })
  await cluster.drained()

  billing.close()
  await sendTo(producer, 'orders', 'new')
  await cluster.drained({ group: 'audit' })
  await outlasts(
    (limit) => cluster.drained(limit),
    /: group 'billing' has no commit and a lag of (up to )?1 in partition \d of 'orders'\. If the handlers have finished, shorten/,
  )
  billing.open()
  await cluster.drained()
  assert.deepEqual([billing.got, audit.got], [['new'], ['old', 'new']])

  await outlasts((limit) => cluster.waitFor({ group: 'billing', consumers: 2, ...limit }), /has 1 of 2 consumers/)
  await outlasts((limit) => cluster.drained({ group: 'biling', ...limit }), /no group 'biling', only .*'billing'/)
  await outlasts((limit) => cluster.waitFor({ topic: 'orders', ...limit }), /not open. For the Kafka topic 'orders'/)
})

test('of two groups with one client id that start together, the one at the end does not wait for old records', async (t) => {
  const cluster = await open(t, { ...ONE_BROKER, topics: ['orders'] })
  const brokers = await cluster.listen()
  await sendTo(cluster.kafka().producer(), 'orders', 'old')
  const fault = cluster.injectFault({ api: 'ListOffsets', delayMs: 500 })
  const billing = await join(t, brokers, 'billing')
  await fault.fired()
  const audit = await join(t, brokers, 'audit', { fromBeginning: true })
  await cluster.drained()
  assert.deepEqual([billing.got, audit.got], [[], ['old']])
})

test("an admin's look at the offsets is not taken for the start of a consumer", async (t) => {
  const cluster = await open(t, { ...ONE_BROKER, topics: ['orders'] })
  const brokers = await cluster.listen()
  await sendTo(cluster.kafka().producer(), 'orders', 'old')
  const admin = kafkajs(brokers).admin()
  defer(t, () => admin.disconnect())
  await admin.setOffsets({ groupId: 'audit', topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })
  await admin.fetchTopicOffsets('orders')
  await join(t, brokers, 'audit')
  await cluster.waitFor({ group: 'audit' })
  const handler = gated()
  handler.close()
  await join(t, brokers, 'billing', { fromBeginning: true, handler })
  await outlasts((limit) => cluster.drained(limit), /'billing' has no commit/)
  handler.open()
  await cluster.drained()
})

test('a consumer that loses its first commit with its membership, and begins at the end again, is not drained', async (t) => {
  const cluster = await open(t, { ...ONE_BROKER, topics: ['orders'] })
  const billing = await join(t, await cluster.listen(), 'billing')
  await cluster.waitFor({ group: 'billing' })
  const fault = cluster.injectFault({ api: 'OffsetCommit', error: 'UNKNOWN_MEMBER_ID' })
  await sendTo(cluster.kafka().producer(), 'orders', 'a')
  await fault.fired()
  await outlasts((limit) => cluster.drained(limit), /'billing' has not committed its records .*fromBeginning: true/)
  assert.deepEqual(billing.got, ['a'])
})

test('a consumer that starts at the end is drained after a restore', async (t) => {
  const cluster = await open(t, { ...ONE_BROKER, topics: ['orders:2'] })
  const producer = cluster.kafka().producer()
  await sendTo(producer, 'orders', 'old', 'older')
  const file = await cluster.snapshot()
  const billing = await join(t, await cluster.listen(), 'billing')
  await cluster.waitFor({ group: 'billing' })
  await cluster.restore(file, { reset: true })
  await cluster.waitFor({ group: 'billing' })
  await cluster.drained()
  assert.deepEqual(billing.got, [])
})

for (const kind of /** @type {const} */ (['classic', 'consumer', 'share']))
  test(`a ${kind} group is drained although markers and aborted records follow its last record`, async (t) => {
    const config = { 'group.share.min.heartbeat.interval.ms': 100, 'group.share.heartbeat.interval.ms': 100 }
    const cluster = await open(t, { brokers: 1, config, topics: ['orders:2'] })
    const kafka = cluster.kafka()
    const handler = gated()
    const producer = kafka.producer({ transactionalId: 'shop' })
    async function begin(value) {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'orders', messages: [{ value, partition: 0 }] })
      return transaction
    }
    await (await begin('old')).commit()
    if (kind === 'share') {
      const configEntries = [{ name: 'share.isolation.level', value: 'read_committed' }]
      await kafka.admin().alterConfigs({ resources: [{ type: 32, name: 'billing', configEntries }] })
    }
    // The marker of `commit` is written after it has resolved, but before the next transaction.
    await (await begin('aborted')).abort()
    for (let count = 0; count < 2; count++) {
      const options = { groupId: 'billing' }
      const consumer =
        kind === 'share' ? kafka.shareConsumer(options) : kafka.consumer({ ...options, groupProtocol: kind })
      defer(t, () => (handler.open(), consumer.disconnect()))
      void consumer.subscribe({ topic: 'orders' }).then(() => consumer.run({ eachMessage: handler.eachMessage }))
    }
    await cluster.waitFor({ group: 'billing', consumers: 2 })
    await (await begin('aborted')).abort()
    await cluster.drained()

    const transaction = await begin('new')
    await outlasts((limit) => cluster.drained(limit), /lag of \d in partition 0 of 'orders'/)
    handler.close()
    await transaction.commit()
    await (await begin('aborted')).abort()
    await outlasts((limit) => cluster.drained({ group: 'billing', ...limit }), /lag of [34] in partition 0 of 'orders'/)
    handler.open()
    await cluster.drained()
    assert.deepEqual(handler.got, ['new'])
  })

test('a stopped group counts only if it is named, also after a restart and with compacted records', async (t) => {
  const eager = { 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }
  const configEntries = Object.entries({ 'cleanup.policy': 'compact', ...eager })
  const topic = { topic: 'orders', configEntries: configEntries.map(([name, value]) => ({ name, value })) }
  const cluster = await open(t, { brokers: 1, config: { 'log.cleaner.backoff.ms': 20 }, topics: [topic] })
  const kafka = cluster.kafka()
  const offsets = { groupId: 'billing', topic: 'orders' }
  const producer = kafka.producer({ transactionalId: 'shop' })
  async function write(value) {
    const transaction = await producer.transaction()
    // The marker is newer, so it begins a segment, and the record can be compacted.
    await transaction.send({ topic: 'orders', messages: [{ key: value, value, timestamp: Date.now() - 100 }] })
    await (value === 'aborted' ? transaction.abort() : transaction.commit())
  }
  await write('tea')
  await kafka.admin().setOffsets({ ...offsets, partitions: [{ partition: 0, offset: '0' }] })
  await cluster.drained()
  await outlasts((limit) => cluster.drained({ group: 'billing', ...limit }), /'billing' has a lag of 2/)
  await kafka.admin().setOffsets({ ...offsets, partitions: [{ partition: 0, offset: '1' }] })
  await cluster.kill(1)
  await outlasts((limit) => cluster.drained(limit), /too few brokers answer/)
  await cluster.start(1)
  await cluster.drained({ group: 'billing' })

  // A consumer without `read_committed` would get this record, until compaction removes it.
  await write('aborted')
  await cluster.drained({ group: 'billing' })
})

test('a crash is not taken for the end of the work, and does not block a group that never commits', async (t) => {
  const cluster = await open(t, { topics: ['orders:3'] })
  const kafka = cluster.kafka()
  const toEach = (value) =>
    kafka.producer().send({ topic: 'orders', messages: [0, 1, 2].map((partition) => ({ partition, value })) })
  await toEach('old')
  const consumer = kafka.consumer({ groupId: 'billing' })
  const handler = gated()
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ eachMessage: handler.eachMessage })
  await cluster.waitFor({ group: 'billing' })
  await cluster.kill(1)
  await cluster.drained()
  await cluster.start(1)

  handler.close()
  await toEach('new')
  await cluster.kill(2)
  await outlasts((limit) => cluster.drained(limit), /lag of 1 in partition 0.*partition 1.*lag of 1 in partition 2/)
  handler.open()
  await cluster.drained()
  assert.ok(handler.got.length >= 3 && !handler.got.includes('old'), `${handler.got}`)
})

test('queues of each type, streams and queues with a Kafka topic wait for their acks', async (t) => {
  const cluster = await open(t, { ...ONE_BROKER, topics: ['orders'] })
  const { amqpUrl } = await cluster.listen({ amqpPort: 0 })
  const queues = await openQueues(cluster)
  await queues.api('PUT', '/api/vhosts/shop')
  await queues.api('PUT', '/api/permissions/shop/guest', { configure: '.*', read: '.*', write: '.*' })
  const channel = await channelTo(t, `${new URL('/shop', amqpUrl)}`)
  await channel.prefetch(1)
  for (const queue of ['classic', 'quorum', 'stream', 'fed']) {
    const target = { queue, vhost: 'shop' }
    const own = queue === 'fed' ? { 'x-kafka-topic': 'orders' } : { 'x-queue-type': queue }
    await channel.assertQueue(queue, { arguments: own })
    await outlasts((limit) => cluster.waitFor({ ...target, ...limit }), /in vhost 'shop' has 0 of 1 consumers/)
    if (queue === 'stream') await publish(channel, queue, ['old'])
    const held = []
    const consuming = channel.consume(queue, (message) => held.push(message))
    await cluster.waitFor(target)
    await (queue === 'fed'
      ? sendTo(cluster.kafka().producer(), 'orders', 'a', 'b')
      : publish(channel, queue, ['a', 'b']))
    for (const text of ['a', 'b']) {
      await outlasts((limit) => cluster.drained(limit), RegExp(`'${queue}' in vhost 'shop' has . ready and 1 unack`))
      await until('it has come', () => held.length > 0)
      assert.equal(String(held[0].content), text)
      channel.ack(held.shift())
    }
    await Promise.all([cluster.drained(target), cluster.drained(), consuming])
  }
  await outlasts((limit) => cluster.waitFor({ queue: 'quorum', ...limit }), /only .*queue 'quorum' in vhost 'shop'/)

  await channel.assertQueue('unread')
  await publish(channel, 'unread', ['a'])
  await cluster.drained()
  await outlasts((limit) => cluster.drained({ queue: 'unread', vhost: 'shop', ...limit }), /1 ready/)

  await publish(channel, 'quorum', ['c'])
  await queues.kill()
  await outlasts((limit) => cluster.drained(limit), /the queue server is killed/)
  const fault = cluster.injectFault({
    api: 'Fetch',
    topic: '__queues',
    error: 'NOT_LEADER_OR_FOLLOWER',
    count: 'always',
  })
  const starting = queues.start()
  await outlasts((limit) => cluster.drained(limit), /the queue server is loading/)
  fault.clear()
  await starting
  await outlasts((limit) => cluster.drained(limit), /'quorum' .* 1 ready .* its consumers may come back/)
})

test('JMS topics count their subscribers, and delayed or unselected messages are not waited for', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const client = await Stomp.open((await cluster.listen({ stompPort: 0 })).stompUrl)
  defer(t, () => client.socket.destroy())
  const ack = 'client-individual'
  await client.call('SUBSCRIBE', { id: 1, ack, destination: '/topic/prices.tea' })
  await client.call('SUBSCRIBE', { id: 2, ack, destination: '/topic/news' })
  await outlasts((limit) => cluster.waitFor({ topic: 'prices.tea', consumers: 2, ...limit }), /has 1 of 2 consumers/)
  await outlasts((limit) => cluster.waitFor({ topic: 'price.tea', ...limit }), /only .*topic 'prices.tea'/)
  client.write('SUBSCRIBE', { id: 3, destination: '/topic/prices.*' })
  client.write('SUBSCRIBE', { id: 4, ack, destination: '/queue/mail', selector: "land = 'fi'" })
  await cluster.waitFor({ topic: 'prices.tea', consumers: 2 })
  await cluster.waitFor({ queue: 'mail' })
  await client.call('SEND', { destination: '/queue/mail', land: 'se' })
  await client.call('SEND', { destination: '/queue/mail', land: 'fi', AMQ_SCHEDULED_DELAY: 3_600_000 })
  await cluster.drained()

  for (const [destination, target] of Object.entries({
    '/topic/news': { topic: 'news' },
    '/queue/mail': { queue: 'mail' },
  })) {
    await client.call('SEND', { destination, land: 'fi' })
    await cluster.drained({ topic: 'prices.tea' })
    await outlasts((limit) => cluster.drained({ ...target, ...limit }), /1 unacknowledged/)
    client.write('ACK', { id: (await client.take(1))[0].headers.ack })
    await cluster.drained()
  }

  const jobs = await openJobs(cluster, 'resize')
  const done = []
  jobs.work(async ({ data }) => void done.push(data))
  await cluster.waitFor({ queue: 'jobs.resize' })
  await jobs.pause()
  await Promise.all([jobs.add('now'), jobs.add('later', { delay: 3_600_000 })])
  await outlasts((limit) => cluster.drained(limit), /'jobs.resize' is paused, and has 1 ready/)
  await jobs.resume()
  await cluster.drained()
  assert.deepEqual(done, ['now'])
})

test('the waits leave no trace, work under fake timers, and end with their signal or the cluster', async (t) => {
  const cluster = await open(t, { ...ONE_BROKER, topics: ['orders'] })
  const apis = ['ApiVersions', 'Metadata', 'ListGroups', 'OffsetFetch', 'ListOffsets', 'Fetch']
  for (const api of apis) cluster.injectFault({ api, loseResponse: true })
  t.mock.timers.enable()
  await cluster.drained()
  await assert.rejects(cluster.waitFor({ queue: 'mail', timeout: 50 }), { name: 'KafkaJSTimeout' })
  t.mock.timers.reset()
  assert.equal(cluster.pendingFaults().length, apis.length)
  cluster.clearFaults()
  assert.deepEqual(await cluster.kafka().admin().listTopics(), ['orders'])

  const wrong = [
    {},
    { group: 'a', queue: 'b' },
    { group: 'a', vhost: 'b' },
    { group: '' },
    { group: 'a', consumers: 0 },
  ]
  for (const options of wrong) await assert.rejects(cluster.waitFor(options), { name: 'TabmqOptionError' })
  const stop = new AbortController()
  const reason = new Error('enough')
  const stopped = [cluster.waitFor, cluster.drained].map((wait) =>
    wait.call(cluster, { group: 'a', signal: stop.signal }),
  )
  stop.abort(reason)
  await Promise.all(stopped.map((wait) => assert.rejects(wait, reason)))
  await Promise.all([assert.rejects(cluster.waitFor({ group: 'a' }), /closed/), cluster.close()])
})
