// `reset({ keepDefinitions: true })` for the queue server's clients, and on the control port.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { lacksJava } from '../../support/queues/activemq.mjs'
import { defer, kafkajs, open, sendTo, tabmq, until } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { scratch } from '../../support/storage/folders.mjs'
import { client, fileOf } from '../../support/queues/queue-ports.mjs'
import { CLIENTS } from './clients.mjs'

const KEEP = { keepDefinitions: true }
const LONG = { timeout: 120_000 }
const ALONE = { brokers: 1, config: {} }
const HOUR = 3_600_000
const DEFINITIONS = { queues: [{ name: 'orders', vhost: '/', durable: true }] }

/** The number of messages in each queue that has some. */
async function messagesIn(queues) {
  const { body } = await queues.api('GET', '/api/queues')
  return Object.fromEntries(body.filter(({ messages }) => messages).map(({ name, messages }) => [name, messages]))
}

async function send(channel, queue, ...bodies) {
  for (const body of bodies) channel.sendToQueue(queue, Buffer.from(body), { persistent: true })
  await channel.waitForConfirms()
}

/** Resolves with the list of the messages that a new consumer gets. It acknowledges none. */
async function consume(channel, queue, options) {
  const messages = []
  await channel.consume(queue, (message) => messages.push(message), options)
  return messages
}

const bodiesOf = (messages) => messages.map(({ content }) => String(content))

for (const [title, { open: connect, needsJava }] of Object.entries(CLIENTS))
  test(
    `${title} keeps its consumer, and may ack late`,
    { ...LONG, skip: needsJava && lacksJava(), tags: needsJava ? ['tools'] : title === 'amqplib' ? [] : ['more'] },
    async (t) => {
      const cluster = await open(t, ALONE)
      const definitions = { queues: ['mail', 'other'].map((name) => ({ name, vhost: '/', durable: true })) }
      const urls = await cluster.listen({ amqpPort: 0, activemqAmqpPort: 0, openwirePort: 0, definitions })
      const queues = await openQueues(cluster)
      const app = await connect(t, { ...urls, cluster }, 'app')
      await app.publish('mail', 'held')
      await app.publish('other', 'ready')
      const held = await app.take('mail')

      await cluster.reset(KEEP)
      assert.deepEqual(await messagesIn(queues), {})

      await app.publish('mail', 'new')
      await held.ack()
      await app.publish('other', 'after the ack')
      const { body: mail } = await queues.api('GET', '/api/queues/%2F/mail')
      assert.deepEqual([mail.consumers, mail.messages_ready, mail.messages_unacknowledged], [1, 0, 1])
    },
  )

test('messages in every state go, and definitions stay', LONG, async (t) => {
  const cluster = await open(t)
  const { amqpUrl, stompUrl } = await cluster.listen({ amqpPort: 0, stompPort: 0 })
  const queues = await openQueues(cluster)
  const definitions = async () => (await queues.api('GET', '/api/definitions')).body
  const part = (title, run) =>
    t.test(title, async (t) => {
      await cluster.reset()
      await run((await client(t, amqpUrl)).channel, t)
    })
  async function stompClient(t, headers) {
    const stomp = await Stomp.open(stompUrl, headers)
    defer(t, () => stomp.socket.destroy())
    return stomp
  }

  await part('unsettled deliveries free their prefetch, and are not requeued or dead-lettered', async (channel) => {
    await channel.assertQueue('dead')
    await channel.assertQueue('mail', { deadLetterExchange: '', deadLetterRoutingKey: 'dead' })
    await channel.prefetch(3)
    const got = await consume(channel, 'mail')
    await send(channel, 'mail', 'acked', 'requeued', 'rejected', 'ready')
    await until('the prefetch is full', () => got.length === 3)
    const [acked, requeued, rejected] = got.splice(0)

    await cluster.reset(KEEP)
    await send(channel, 'mail', 'new')
    await until('the new message arrives', () => got.length > 0)
    channel.ack(acked)
    channel.nack(requeued, false, true)
    channel.nack(rejected, false, false)
    await channel.checkQueue('mail')
    assert.deepEqual([bodiesOf(got), await messagesIn(queues)], [['new'], { mail: 1 }])
  })

  await part('delayed, held dead, shovelled and remembered messages', async (channel) => {
    const { queue: exclusive } = await channel.assertQueue('', { exclusive: true })
    await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } })
    await channel.assertExchange('history', 'x-recent-history')
    await channel.bindQueue(exclusive, 'later', '')
    await channel.assertQueue('full', { maxLength: 1, overflow: 'reject-publish' })
    await channel.assertQueue('source')
    const atLeastOnce = { 'x-queue-type': 'quorum', 'x-dead-letter-strategy': 'at-least-once' }
    const toFull = { deadLetterExchange: '', deadLetterRoutingKey: 'full', overflow: 'reject-publish' }
    await channel.assertQueue('dying', { ...toFull, messageTtl: 0, arguments: atLeastOnce })
    const value = { 'src-uri': 'amqp://', 'src-queue': 'source', 'dest-uri': 'amqp://', 'dest-queue': 'full' }
    await queues.api('PUT', '/api/parameters/shovel/%2F/move', { value })
    await queues.api('PUT', '/api/policies/%2F/short', { pattern: '^source$', definition: { 'max-length': 9 } })
    await queues.api('PUT', '/api/users/app', { password: 'secret', tags: '' })

    channel.publish('later', '', Buffer.from('old'), { headers: { 'x-delay': HOUR } })
    channel.publish('history', '', Buffer.from('old'))
    for (const queue of ['full', 'source', 'dying']) await send(channel, queue, 'old')
    await until('the shovel holds its message', async () => (await channel.checkQueue('source')).messageCount === 0)
    const before = await definitions()

    await cluster.reset(KEEP)
    assert.deepEqual(await definitions(), before)
    await channel.bindQueue(exclusive, 'history', '')
    await cluster.advanceTime(2 * HOUR)
    assert.deepEqual(await messagesIn(queues), {})

    const got = await consume(channel, 'full', { noAck: true })
    for (const queue of ['source', 'dying']) await send(channel, queue, queue)
    await until('both arrive', () => got.length === 2)
    assert.deepEqual(bodiesOf(got).sort(), ['dying', 'source'])
  })

  await part('streams, and queues that read a topic', async (channel) => {
    const producer = cluster.kafka().producer()
    await channel.assertQueue('events', { arguments: { 'x-queue-type': 'stream' } })
    await sendTo(producer, 'orders', 'taken', 'fetched', 'also fetched')
    const source = { maxLength: 1, overflow: 'reject-publish', arguments: { 'x-kafka-topic': 'orders' } }
    await channel.assertQueue('work', source)
    await channel.prefetch(1)
    const fromFirst = { arguments: { 'x-stream-offset': 'first' } }
    const behind = await consume(channel, 'events', fromFirst)
    await send(channel, 'events', 'held', 'fetched')
    await until('both are full', async () => behind.length === 1 && (await messagesIn(queues)).work === 1)

    await cluster.reset(KEEP)
    assert.deepEqual(await messagesIn(queues), {})
    const work = await consume(channel, 'work')
    const fresh = await consume(channel, 'events', fromFirst)
    await send(channel, 'events', 'new')
    await sendTo(producer, 'orders', 'new')
    await until('each gets one', () => behind.length === 2 && work.length === 1 && fresh.length === 1)
    assert.deepEqual([behind, work, fresh].map(bodiesOf), [['held', 'new'], ['new'], ['new']])
  })

  await part("JMS's durable subscriptions, schedules and prefetch", async (_, t) => {
    const app = await stompClient(t, { 'client-id': 'app' })
    const durable = { id: 'd', destination: '/topic/news', 'activemq.subscriptionName': 'mine' }
    await app.call('SUBSCRIBE', durable)
    await app.call('UNSUBSCRIBE', { id: 'd' })
    const single = { ack: 'client-individual', 'activemq.prefetchSize': 1 }
    await app.call('SUBSCRIBE', { id: 'q', destination: '/queue/mail', ...single })
    await app.call('SEND', { destination: '/topic/news', persistent: true }, 'old')
    await app.call('SEND', { destination: '/queue/mail', AMQ_SCHEDULED_DELAY: HOUR }, 'scheduled')
    await app.call('SEND', { destination: '/queue/mail' }, 'held')
    const [held] = await app.take(1)

    await cluster.reset(KEEP)
    await cluster.advanceTime(HOUR)
    for (const body of ['new', 'beyond the prefetch']) await app.call('SEND', { destination: '/queue/mail' }, body)
    await app.call('ACK', { id: held.headers.ack })
    await app.call('SEND', { destination: '/topic/news', persistent: true }, 'news')
    await app.call('SUBSCRIBE', durable)
    const bodies = (await app.take(2)).map(({ body }) => String(body))
    assert.deepEqual(bodies, ['new', 'news'])
  })

  await part('jobs stop, their pause ends, and the worker goes on', async () => {
    const jobs = await openJobs(cluster, 'uploads')
    const started = []
    jobs.work(async ({ data, signal }) => {
      started.push(data)
      if (data === 'running') await new Promise((resolve) => signal.addEventListener('abort', resolve))
    })
    await jobs.add('running')
    await jobs.add('waiting')
    await jobs.add('delayed', { delay: HOUR })
    await until('the first runs', () => started.length > 0)
    await jobs.pause()

    await cluster.reset(KEEP)
    assert.deepEqual(await jobs.list(), [])
    await jobs.add('new')
    await until('the new one runs', () => started.length > 1)
    assert.deepEqual(started, ['running', 'new'])
    await jobs.close()
  })

  await part("a fault's delay ends, and advanceTime is undone", async (channel) => {
    await channel.assertQueue('done')
    await channel.assertQueue('wait', { messageTtl: HOUR, deadLetterExchange: '', deadLetterRoutingKey: 'done' })
    await cluster.advanceTime(24 * HOUR)
    const fault = cluster.injectFault({ api: 'publish', delayMs: HOUR })
    const confirmed = send(channel, 'wait', 'old')
    await fault.fired()

    await cluster.reset(KEEP)
    await confirmed
    await send(channel, 'wait', 'new')
    await cluster.advanceTime(HOUR - 60_000)
    assert.deepEqual(await messagesIn(queues), { wait: 1 })
    await cluster.advanceTime(60_000)
    const { properties } = await channel.get('done')
    assert.ok(properties.headers['x-death'][0].time.value * 1000 < Date.now() + 2 * HOUR)
  })
})

test("a data folder's queues stay empty, also if their server was killed or is not open", LONG, async (t) => {
  const options = { ...ALONE, dataDir: scratch(t) }
  const message = {
    routing_key: 'orders',
    payload: 'old',
    payload_encoding: 'string',
    properties: { delivery_mode: 2 },
  }
  async function publish(queues) {
    await queues.api('POST', '/api/exchanges/%2F/amq.default/publish', message)
    assert.deepEqual(await messagesIn(queues), { orders: 1 })
  }

  let cluster = await open(t, options)
  let queues = await openQueues(cluster, { definitions: DEFINITIONS })
  await publish(queues)
  await queues.kill()
  await cluster.reset(KEEP)
  await queues.kill()
  await queues.start()
  await publish(queues)
  await cluster.close()

  // A broker that is starting does not know yet that it has a journal.
  cluster = await open(t, options)
  await cluster.kill(1)
  const started = cluster.start(1)
  await until('the broker starts', () => cluster.brokers()[0].state !== 'crashed')
  await Promise.all([cluster.reset(KEEP), started])
  await cluster.close()

  cluster = await open(t, options)
  queues = await openQueues(cluster)
  await publish(queues)
})

test('a reset that is refused leaves the clock where it was', { ...LONG, tags: ['more'] }, async (t) => {
  const cluster = await open(t, ALONE)
  const { amqpUrl } = await cluster.listen({ amqpPort: 0 })
  await cluster.advanceTime(24 * HOUR)

  await cluster.kill(1)
  await assert.rejects(cluster.reset(KEEP), /Nothing was reset, because all brokers are down/)
  await cluster.start(1)

  const { channel } = await client(t, amqpUrl)
  await channel.assertQueue('brief', { messageTtl: HOUR })
  await send(channel, 'brief', 'x')
  await cluster.advanceTime(HOUR)
  assert.equal((await channel.checkQueue('brief')).messageCount, 0)
})

test('POST /reset takes keepDefinitions, and says what it does not know', { ...LONG, tags: ['more'] }, async (t) => {
  const source = await open(t, ALONE)
  await sendTo(source.kafka().producer(), 'loaded', 'seed')
  const snapshot = join(scratch(t), 'seed.zip')
  writeFileSync(snapshot, await source.snapshot())
  const flags = ['--load', snapshot, '--definitions', await fileOf(t, JSON.stringify(DEFINITIONS))]
  const { printed } = tabmq(t, '--port', '0', '--amqp-port', '0', '--control-port', '0', ...flags)
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  const [amqpUrl, control, broker] = [/amqp:\S+/, /http:\S+/, /(?<=is at )\d\S+/].map((it) => it.exec(printed.out)[0])
  const post = async (path, body) => (await fetch(control + path, { method: 'POST', body })).status

  const { channel } = await client(t, amqpUrl)
  const admin = kafkajs([broker]).admin()
  defer(t, () => admin.disconnect())
  const loaded = async () =>
    (await admin.fetchTopicOffsets('loaded')).map(({ low, high }) => Number(high) - Number(low))

  for (const [query, body] of [['?keepDefinitions=true'], ['', '{"keepDefinitions":true}']]) {
    await send(channel, 'orders', 'old')
    assert.equal(await post('/brokers/1/kill'), 200)
    assert.equal(await post(`/reset${query}`, body), 200)
    assert.deepEqual([(await channel.checkQueue('orders')).messageCount, await loaded()], [0, [0]])
  }

  for (const query of ['keepDefinitions', 'keepDefinitions=yes', 'keepDefinitions=true&dryRun=true'])
    assert.equal(await post(`/reset?${query}`), 400)
  assert.equal(await post('/reset?keepTopics=true'), 400)
  assert.deepEqual(await loaded(), [0])
  assert.equal(await post('/reset'), 200)
  assert.deepEqual(await loaded(), [1])
})
