// `advanceTime`, in Node.
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { defer, kafkajs, open, sendTo, tabmq, until } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { client } from '../../support/queues/queue-ports.mjs'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

async function bodiesOf(channel, queue) {
  const bodies = []
  for (let message; (message = await channel.get(queue, { noAck: true }));) bodies.push(String(message.content))
  return bodies
}

async function recordsIn(cluster, topic) {
  const [{ low, high }] = await cluster.kafka().admin().fetchTopicOffsets(topic)
  return Number(high) - Number(low)
}

test('advanceTime', { timeout: 180_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const brokers = await cluster.listen({ amqpPort: 0, stompPort: 0 })
  const { amqpUrl, stompUrl } = brokers
  const queues = await openQueues(cluster)
  const part = (title, run) =>
    t.test(title, async () => {
      await cluster.reset()
      await run((await client(t, amqpUrl)).channel)
    })
  /** Messages wait there, and then go to `next`. */
  const waitIn = (channel, queue, messageTtl, next) =>
    channel.assertQueue(queue, { messageTtl, deadLetterExchange: '', deadLetterRoutingKey: next })
  async function send(channel, queue, body, options) {
    channel.sendToQueue(queue, Buffer.from(body), { persistent: true, ...options })
    await channel.waitForConfirms()
  }

  await part('TTLs end in their order, also in a chain, and a client keeps what it holds', async (channel) => {
    await channel.assertQueue('done')
    await channel.assertQueue('held')
    await channel.assertQueue('unused', { expires: HOUR })
    for (const [queue, minutes, next] of [
      ['a', 10, 'b'],
      ['b', 20, 'done'],
      ['c', 25, 'done'],
      ['d', 35, 'done'],
      ['e', 61, 'done'],
    ])
      await waitIn(channel, queue, minutes * MINUTE, next)
    for (const queue of ['e', 'd', 'a', 'c', 'held']) await send(channel, queue, queue)
    const held = await channel.get('held')
    await cluster.advanceTime(HOUR)
    assert.deepEqual(await bodiesOf(channel, 'done'), ['c', 'a', 'd'])
    assert.equal((await queues.api('GET', '/api/queues/%2F/unused')).status, 404)
    channel.ack(held)
    assert.deepEqual(await bodiesOf(channel, 'held'), [])
  })

  await part('a shovel passes a due message on before the time goes on', async (channel) => {
    for (const queue of ['source', 'done']) await channel.assertQueue(queue)
    await waitIn(channel, 'a', 10 * MINUTE, 'source')
    await waitIn(channel, 'b', 20 * MINUTE, 'done')
    const value = { 'src-uri': 'amqp://', 'src-queue': 'source', 'dest-uri': 'amqp://', 'dest-queue': 'b' }
    assert.equal((await queues.api('PUT', '/api/parameters/shovel/%2F/move', { value })).status, 201)
    await send(channel, 'a', 'x')
    await cluster.advanceTime(30 * MINUTE)
    assert.deepEqual(await bodiesOf(channel, 'done'), ['x'])
  })

  await part('a restarted server keeps the time, and a reset undoes it', async (channel) => {
    await cluster.advanceTime(24 * HOUR)
    await channel.assertQueue('done')
    await waitIn(channel, 'wait', HOUR, 'done')
    await send(channel, 'wait', 'x')
    await queues.kill()
    await cluster.advanceTime(59 * MINUTE)
    await queues.start()
    channel = (await client(t, amqpUrl)).channel
    assert.deepEqual(await bodiesOf(channel, 'done'), [])
    await cluster.advanceTime(MINUTE)
    assert.deepEqual(await bodiesOf(channel, 'done'), ['x'])

    await cluster.reset()
    channel = (await client(t, amqpUrl)).channel
    await channel.assertQueue('done')
    await waitIn(channel, 'wait', 0, 'done')
    await send(channel, 'wait', 'x')
    const { properties } = await until('it has died', () => channel.get('done'))
    assert.ok(properties.headers['x-death'][0].time.value * 1000 < Date.now() + MINUTE)
  })

  await part("schedules repeat, and an expiry by the sender's clock does not look old", async (channel) => {
    const stomp = await Stomp.open(stompUrl)
    defer(t, () => stomp.socket.destroy())
    const destination = '/queue/ticks'
    await stomp.call('SEND', { destination, AMQ_SCHEDULED_PERIOD: MINUTE, AMQ_SCHEDULED_REPEAT: -1 }, 'tick')
    await cluster.advanceTime(24 * HOUR)
    assert.equal((await channel.checkQueue('ticks')).messageCount, 24 * 60)
    for (const body of ['fresh', 'old'])
      await stomp.call('SEND', { destination: '/queue/x', expires: Date.now() + HOUR }, body)
    await cluster.advanceTime(59 * MINUTE)
    assert.equal(String((await channel.get('x', { noAck: true })).content), 'fresh')
    await cluster.advanceTime(MINUTE)
    assert.deepEqual(await bodiesOf(channel, 'x'), [])
  })

  await part('a schedule without an end runs into the timeout, and a reset ends it', async () => {
    const stomp = await Stomp.open(stompUrl)
    defer(t, () => stomp.socket.destroy())
    await stomp.call('SEND', { destination: '/topic/ticks', AMQ_SCHEDULED_PERIOD: 1000, AMQ_SCHEDULED_REPEAT: -1 }, '')
    const advancing = cluster.advanceTime(10_000 * HOUR, { timeout: 300 })
    await assert.rejects(advancing, { name: 'KafkaJSTimeout', message: /within 300 ms/ })
  })

  await part("a job's delay, its backoff and a pause end", async () => {
    const jobs = await openJobs(cluster, 'uploads')
    const answers = [500, 429, 200].map(
      (status) => new Response('', { status, headers: status === 429 ? { 'retry-after': '600' } : {} }),
    )
    jobs.work(() => answers.shift(), { strictResponses: true, pauseOnStatus: [429] })
    await jobs.add(1, { delay: HOUR, backoff: HOUR })
    await cluster.advanceTime(HOUR)
    await until('it waits again', async () => answers.length === 2 && (await jobs.counts()).delayed === 1)
    await cluster.advanceTime(2 * HOUR)
    await until('it is paused', async () => (await jobs.counts()).paused)
    await cluster.advanceTime(10 * MINUTE)
    await until('it is done', async () => (await jobs.list()).length === 0)
    await jobs.close()
  })

  await part('retention counts from when a record was sent, and a group keeps its members', async () => {
    const kafka = cluster.kafka()
    const admin = kafka.admin()
    const producer = kafka.producer()
    const configs = {
      hour: { 'retention.ms': `${HOUR}` },
      compacted: { 'retention.ms': `${HOUR}`, 'cleanup.policy': 'compact' },
      forever: { 'retention.ms': '-1' },
    }
    const entriesOf = (topic) => Object.entries(configs[topic]).map(([name, value]) => ({ name, value }))
    const topics = Object.keys(configs)
    await admin.createTopics({
      topics: topics.map((topic) => ({ topic, numPartitions: 2, configEntries: entriesOf(topic) })),
    })
    const consumer = kafka.consumer({ groupId: 'billing' })
    await consumer.subscribe({ topics: ['forever'] })
    await consumer.run({ eachMessage: async () => {} })
    const members = async () =>
      (await admin.describeGroups(['billing'])).groups[0].members.map(({ memberId }) => memberId)
    const before = await until('it has joined', async () => (await members())[0])
    const starts = []
    for (const minutes of [40, 19, 1, 39, 21]) {
      for (const topic of topics)
        await producer.send({ topic, messages: [{ key: `${minutes}`, value: 'x', partition: 1 }] })
      await cluster.advanceTime(minutes * MINUTE)
      starts.push((await admin.fetchTopicOffsets('hour'))[1].low)
    }
    assert.deepEqual(starts, ['0', '0', '1', '1', '4'])
    for (const topic of ['compacted', 'forever']) assert.equal((await admin.fetchTopicOffsets(topic))[1].low, '0')
    assert.deepEqual(await members(), [before])
    await consumer.disconnect()
  })

  await part('records without a timestamp age from the first call on, in many topics', async () => {
    const kafka = cluster.kafka()
    const topics = Array.from({ length: 100 }, (_, at) => `topic-${at}`)
    const configEntries = [{ name: 'retention.ms', value: `${HOUR}` }]
    await kafka.admin().createTopics({ topics: topics.map((topic) => ({ topic, configEntries })) })
    const producer = kafkajs(brokers).producer()
    await producer.connect()
    await producer.sendBatch({
      topicMessages: topics.map((topic) => ({ topic, messages: [{ value: 'x', timestamp: -1 }] })),
    })
    await producer.disconnect()
    const starts = []
    for (const minutes of [59, 1]) {
      await cluster.advanceTime(minutes * MINUTE)
      starts.push((await kafka.admin().fetchTopicOffsets('topic-99'))[0].low)
    }
    assert.deepEqual(starts, ['0', '1'])
  })

  await part('bad input is refused', async () => {
    for (const ms of [undefined, -1, 1.5, '1', Infinity])
      await assert.rejects(cluster.advanceTime(ms), /ms: must be a whole/)
    await assert.rejects(cluster.advanceTime(1, { signal: AbortSignal.abort() }), { name: 'AbortError' })
  })
})

// Idle clients refresh their metadata every ten seconds, so this cluster has none that could use up a fault.
test('advanceTime uses up no fault, and none makes it fail', { timeout: 60_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const { channel } = await client(t, (await cluster.listen({ amqpPort: 0 })).amqpUrl)
  await channel.assertQueue('done')
  await channel.assertQueue('wait', { messageTtl: HOUR, deadLetterExchange: '', deadLetterRoutingKey: 'done' })
  channel.sendToQueue('wait', Buffer.from('x'), { persistent: true })
  await channel.waitForConfirms()
  const producer = cluster.kafka().producer()
  await sendTo(producer, 'orders', 'x')
  await producer.disconnect()
  const apis = ['Metadata', 'ListOffsets', 'DescribeConfigs', 'DeleteRecords', 'Produce']
  const faults = apis.map((api) => cluster.injectFault({ api, error: 'UNKNOWN_SERVER_ERROR', count: 'always' }))

  await cluster.advanceTime(8 * DAY)
  const hits = faults.flatMap((fault, at) => fault.status().hits.map((hit) => ({ api: apis[at], ...hit })))
  cluster.clearFaults()
  // The queue server also lists the topics by itself, before and after the call.
  assert.deepEqual(
    hits.filter(({ api, clientId }) => api === 'Produce' || !/^tabmq-(streams|queues)$/.test(clientId)),
    [],
  )
  assert.deepEqual([await bodiesOf(channel, 'done'), await recordsIn(cluster, 'orders')], [['x'], 0])
})

test(
  'retention applies to many replicated topics, of which one is being deleted',
  { timeout: 120_000, tags: ['more'] },
  async (t) => {
    // If each topic waited for the followers' next fetch, the call would run into its timeout.
    const config = { 'default.replication.factor': 3, 'replica.fetch.wait.max.ms': 3000, 'log.retention.ms': HOUR }
    const topics = Array.from({ length: 60 }, (_, at) => `topic-${at}`)
    const cluster = await open(t, { brokers: 3, profile: 'kafka', config, topics })
    const kafka = cluster.kafka()
    await kafka.producer().sendBatch({ topicMessages: topics.map((topic) => ({ topic, messages: [{ value: 'x' }] })) })
    await Promise.all([cluster.advanceTime(HOUR), kafka.admin().deleteTopics({ topics: [topics.pop()] })])
    for (const [{ low }] of await Promise.all(topics.map((topic) => kafka.admin().fetchTopicOffsets(topic))))
      assert.equal(low, '1')
  },
)

test('a broker that is cut off does not hold advanceTime up', { timeout: 60_000, tags: ['more'] }, async (t) => {
  const cluster = await open(t, { topics: ['orders'] })
  const { topics } = await cluster
    .kafka()
    .admin()
    .fetchTopicMetadata({ topics: ['orders'] })
  const [isolated] = [1, 2, 3].filter((id) => id !== topics[0].partitions[0].leader)
  const setLinks = (faults) => {
    for (const other of [1, 2, 3].filter((id) => id !== isolated)) {
      cluster.setLink(isolated, other, faults)
      cluster.setLink(other, isolated, faults)
    }
  }

  setLinks({ cut: true })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  await cluster.advanceTime(8 * DAY)
  assert.equal(await recordsIn(cluster, 'orders'), 0)

  setLinks({})
  const { model } = /** @type {any} */ (cluster)
  await until('its replica is empty', () => model.topics.get('orders')[0].progress[isolated]?.logStart === 1)
})

test(
  'a topic that is created again during advanceTime keeps its new records',
  { timeout: 60_000, tags: ['more'] },
  async (t) => {
    const config = { 'log.retention.ms': HOUR }
    const cluster = await open(t, { brokers: 1, config, topics: ['orders'] })
    const kafka = cluster.kafka()
    const admin = kafka.admin()
    const send = () => kafka.producer().send({ topic: 'orders', messages: [{ value: 'x' }] })
    await send()
    // The clock looks up timestamps after it has noted where the old topic ends.
    const createAgain = async (...lookup) => {
      await admin.deleteTopics({ topics: ['orders'] })
      await admin.createTopics({ topics: [{ topic: 'orders' }] })
      await send()
      return admin.fetchTopicOffsetsByTimestamp(...lookup)
    }
    const prototype = Object.getPrototypeOf(admin)
    const lookup = t.mock.method(prototype, 'fetchTopicOffsetsByTimestamp', createAgain, { times: 1 })
    await cluster.advanceTime(2 * HOUR)
    assert.equal(lookup.mock.callCount(), 1)
    const [{ low, high }] = await admin.fetchTopicOffsets('orders')
    assert.deepEqual([low, high], ['0', '1'])
  },
)

/** The ways in which tests set the date. Each returns a function that undoes it. */
const FAKE_DATES = {
  "node:test's timers"(t, now) {
    t.mock.timers.enable({ apis: ['Date'], now })
    return () => t.mock.timers.reset()
  },
  'a spy'(t, now) {
    const { mock } = t.mock.method(Date, 'now', () => now)
    return () => mock.restore()
  },
  'a plain function'(_, now) {
    const real = Date.now
    Date.now = () => now
    return () => (Date.now = real)
  },
  'a subclass'(_, now) {
    const Real = Date
    class Fake extends Real {
      static now = () => now
    }
    Object.assign(globalThis, { Date: Fake })
    return () => Object.assign(globalThis, { Date: Real })
  },
}

test(
  'records age from when they were sent, whatever a test does to Date',
  { timeout: 120_000, tags: ['more'] },
  async (t) => {
    const config = { 'log.message.timestamp.after.max.ms': 100 * DAY, 'log.retention.check.interval.ms': 5 * MINUTE }
    const cluster = await open(t, { brokers: 1, config, topics: ['orders'] })
    const producers = [cluster.kafka().producer(), kafkajs(await cluster.listen()).producer()]
    await producers[1].connect()
    defer(t, () => producers[1].disconnect())

    for (const [title, fake] of Object.entries(FAKE_DATES))
      for (const days of [-1000, -3, 30])
        await t.test(`${title}, ${days} days off`, async (t) => {
          defer(t, fake(t, Date.now() + days * DAY))
          for (const producer of producers) await sendTo(producer, 'orders', 'x')

          const left = []
          for (const step of [1000, 6 * DAY, DAY]) {
            await cluster.advanceTime(step)
            left.push(await recordsIn(cluster, 'orders'))
          }
          assert.deepEqual(left, [2, 2, 0])
        })

    await t.test('with the real date, old timestamps count as in Kafka, and those beyond retention warn', async (t) => {
      const warn = t.mock.method(console, 'warn', () => {})
      const messages = [30, 6, 0].map((days) => ({ value: 'x', timestamp: Date.now() - days * DAY }))
      await cluster.kafka().producer().send({ topic: 'orders', messages })

      const left = []
      for (const step of [1000, 5 * MINUTE, DAY]) {
        await cluster.advanceTime(step)
        left.push(await recordsIn(cluster, 'orders'))
      }
      assert.deepEqual(left, [3, 2, 1])
      assert.equal(warn.mock.callCount(), 1)
      assert.match(warn.mock.calls[0].arguments[0], /records of 'orders' whose timestamps were older/)
    })
  },
)

test('a mock of Date that has no `now` does not make advanceTime fail', { timeout: 60_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['orders'] })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')

  const Real = Date
  function Mock() {
    return new Real(0)
  }
  Object.assign(globalThis, { Date: Mock })
  defer(t, () => Object.assign(globalThis, { Date: Real }))

  await cluster.advanceTime(1000)
  assert.equal(await recordsIn(cluster, 'orders'), 1)
  await cluster.advanceTime(7 * DAY)
  assert.equal(await recordsIn(cluster, 'orders'), 0)
})

test('a stored cluster refuses advanceTime', { timeout: 60_000 }, async (t) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'tabmq-'))
  defer(t, () => rm(dataDir, { recursive: true }), { last: true })
  const cluster = await open(t, { brokers: 1, config: {}, dataDir })
  await assert.rejects(cluster.advanceTime(1), /only for a cluster in memory/)
})

test(
  'the control port advances the time, and injects faults of the queue server',
  { timeout: 60_000, tags: ['more'] },
  async (t) => {
    const { printed } = tabmq(t, '--port', '0', '--amqp-port', '0', '--control-port', '0')
    await until('the command is ready', () => /^ready$/m.test(printed.out))
    const [amqpUrl, control] = [/amqp:\S+/, /http:\S+/].map((url) => url.exec(printed.out)[0])
    const post = (path, body) => fetch(control + path, { method: 'POST', body: JSON.stringify(body) })
    const { channel } = await client(t, amqpUrl)
    await channel.assertQueue('mail', { messageTtl: HOUR })
    await post('/faults', { api: 'publish', error: 'REJECTED' })
    for (const body of 'ab') channel.sendToQueue('mail', Buffer.from(body))
    await assert.rejects(channel.waitForConfirms(), /nacked/)
    assert.equal((await channel.checkQueue('mail')).messageCount, 1)
    assert.equal((await post('/advance-time', { minutes: 60 })).status, 400)
    assert.equal((await post('/drained?queue=mail')).status, 400)
    assert.equal((await post('/advance-time', { ms: HOUR })).status, 200)
    assert.equal((await channel.checkQueue('mail')).messageCount, 0)
  },
)
