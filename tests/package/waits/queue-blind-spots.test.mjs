// A wait for queues is right, or it rejects.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { defer, open, until } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { ONE_BROKER, publish } from '../../support/queues/amqp.mjs'
import { channelTo, outlasts, refusalOf, spotsOf } from './tools.mjs'

const MAIL = { queue: 'mail', vhost: '/' }

/** A cluster with the queue `mail`, and a way to connect to it under a name. */
async function withMail(t) {
  const cluster = await open(t, ONE_BROKER)
  const { amqpUrl, stompUrl } = await cluster.listen({ amqpPort: 0, stompPort: 0 })
  const connect = (name, properties = {}) => channelTo(t, amqpUrl, { connection_name: name, ...properties })
  const sender = await connect('test')
  await sender.assertQueue('mail')
  return { cluster, connect, sender, stompUrl }
}

/**
 * Takes the next message of `mail` with a consumer of its own, as Spring's JMS listener does under a transaction
 * manager.
 */
async function receive(channel) {
  await channel.prefetch(1)
  const held = []
  const { consumerTag } = await channel.consume('mail', (message) => held.push(message))
  await until('a message has come', () => held.length > 0)
  await channel.cancel(consumerTag)
  return held[0]
}

test('drained waits for the message of a cancelled consumer, and for a consumer that is away for a moment', async (t) => {
  const { cluster, connect, sender } = await withMail(t)
  const worker = await connect('mailer')
  await publish(sender, 'mail', ['a', 'b'])
  assert.deepEqual(await cluster.drained(), { blindSpots: [] })

  const first = await receive(worker)
  let isAcked = false
  const acked = cluster.drained({ timeout: 60_000 }).then(() => isAcked)
  await outlasts((limit) => cluster.drained(limit), /'mail' has 1 ready and 1 unacknowledged/)
  isAcked = true
  worker.ack(first)
  await outlasts(
    (limit) => cluster.drained(limit),
    /'mail' has 1 ready and 0 unacknowledged messages, and its consumers may come back/,
  )

  // This consumer fails, which returns its message to the queue.
  const failing = await connect('mailer')
  await receive(failing)
  await failing.close()
  let isFinished = false
  const finishedInTime = cluster.drained().then(({ blindSpots }) => ({ blindSpots, isFinished }))
  await cluster.drained({ except: [{ clientId: 'mailer' }] })
  const second = await receive(worker)
  isFinished = true
  worker.ack(second)
  assert.deepEqual(await finishedInTime, { blindSpots: [], isFinished: true })
  assert.equal(await acked, true)
})

test('messages that a consumer has left fail the wait until a reset, and the error names the cure', async (t) => {
  const { cluster, connect, sender } = await withMail(t)
  const worker = await connect('mailer')
  await worker.cancel((await worker.consume('mail', () => {})).consumerTag)
  await cluster.drained()
  await publish(sender, 'mail', ['a'])

  for (const strict of [undefined, true, false])
    await outlasts(
      (limit) => cluster.drained({ strict, ...limit }),
      /'mail' has 1 ready.*except: \[{ queue: 'mail' }\]$/,
    )
  assert.deepEqual(await cluster.drained({ except: [{ queue: 'mail' }] }), { blindSpots: [] })

  assert.ok(await sender.get('mail'))
  await outlasts((limit) => cluster.drained(limit), /0 ready and 1 unacknowledged.* pass except/)

  await cluster.reset({ keepDefinitions: true })
  await publish(sender, 'mail', ['b'])
  assert.deepEqual(await cluster.drained(), { blindSpots: [] })
})

test("a reset ends the blind spots of the last test's messages", async (t) => {
  const { cluster, connect, sender } = await withMail(t)
  await (await connect('probe')).consume('mail', () => {}, { noAck: true })

  for (let round = 0; round < 2; round++) {
    await publish(sender, 'mail', ['a'])
    await refusalOf(cluster.drained())
    await cluster.reset({ keepDefinitions: true })
    await cluster.drained()
  }
})

test('the timeout names a job whose handler has not finished', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const jobs = await openJobs(cluster, 'mail')
  let finish
  const finished = new Promise((resolve) => (finish = resolve))
  jobs.work(() => finished)
  await jobs.add('hello', { id: 'welcome-7' })

  await outlasts((limit) => cluster.drained(limit), /'jobs.mail' .*; the handler of job 'welcome-7' has not finished/)
  finish()
  await cluster.drained()
})

test('a job is unfinished even if the queue server has never seen its worker, unless it is delayed or has failed', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  t.mock.method(console, 'error', () => {})
  const queues = await openQueues(cluster)
  const jobs = await openJobs(queues, 'mail')
  await jobs.work(() => {}).close()
  await jobs.add('later', { delay: 3_600_000 })
  await jobs.add('bad', { attempts: 1 })
  await queues.kill()
  await queues.start()

  await outlasts((limit) => cluster.drained(limit), /'jobs.mail' has 1 ready .* except: \[{ queue: 'jobs.mail' }\]$/)
  await cluster.drained({ except: [{ queue: 'jobs.mail' }] })
  jobs.work(() => Promise.reject(new Error('No such address')))
  await cluster.drained()
  const { waiting, delayed, failed } = await jobs.counts()
  assert.deepEqual({ waiting, delayed, failed }, { waiting: 0, delayed: 1, failed: 1 })
})

test("a queue of the app's own is not taken for a queue of jobs by its name", async (t) => {
  const { cluster, sender } = await withMail(t)
  await sender.assertQueue('jobs.dead')
  await publish(sender, 'jobs.dead', ['a'])
  await cluster.drained()
})

test('drained does not resolve while the queues that a cluster has stored are closed', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const queues = await openQueues(cluster)
  await (await openJobs(queues, 'mail')).add('hello')
  await queues.close()
  await outlasts(
    (limit) => cluster.drained(limit),
    /queues are not open.*openQueues.* except: \[{ queue: '__queues' }\]$/,
  )
  await cluster.drained({ except: [{ queue: '__queues' }] })

  const got = []
  const jobs = await openJobs(cluster, 'mail')
  jobs.work(({ data }) => void got.push(data))
  await cluster.drained()
  assert.deepEqual(got, ['hello'])
})

test('drained waits for a handler that still runs after its job has timed out', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  t.mock.method(console, 'error', () => {})
  t.mock.method(console, 'warn', () => {})
  const jobs = await openJobs(cluster, 'mail')
  let finish
  const finished = new Promise((resolve) => (finish = resolve))
  jobs.work(() => finished, { timeout: 10 })
  await jobs.add('hello', { id: 'welcome-7', attempts: 1 })

  for (const target of [{}, { queue: 'jobs.mail' }])
    await outlasts((limit) => cluster.drained({ ...target, ...limit }), /ms: the handler of job 'welcome-7' has not/)
  await cluster.drained({ except: [{ queue: 'jobs.mail' }] })
  finish()
  await cluster.drained()
})

test('drained waits for a handler that its worker has given up on, until a reset', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  t.mock.method(console, 'error', () => {})
  const warn = t.mock.method(console, 'warn', () => {})
  const jobs = await openJobs(cluster, 'mail')
  jobs.work(() => new Promise(() => {}), { timeout: 10 })
  await jobs.add('hello', { id: 'welcome-7', attempts: 1 })
  await until('the worker has given up', () =>
    warn.mock.calls.some((call) => /no longer waits/.test(call.arguments[0])),
  )

  await outlasts((limit) => cluster.drained(limit), /the handler of job 'welcome-7' has not/)
  await cluster.reset({ keepDefinitions: true })
  await cluster.drained()
})

test('drained waits for the timed-out handler of a worker that is closing', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  t.mock.method(console, 'error', () => {})
  const jobs = await openJobs(cluster, 'mail')
  let finish
  const finished = new Promise((resolve) => (finish = resolve))
  const worker = jobs.work(() => finished, { timeout: 10 })
  await jobs.add('hello', { id: 'welcome-7', attempts: 1 })
  await until('the job has failed', async () => (await jobs.counts()).failed === 1)

  const closed = worker.close()
  await outlasts((limit) => cluster.drained(limit), /the handler of job 'welcome-7' has not/)
  finish()
  await Promise.all([closed, cluster.drained()])
})

test("a subscriber in RabbitMQ's STOMP dialect is left out by its header client-id", async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const { stompUrl } = await cluster.listen({ stompPort: 0, stompDialect: 'rabbitmq' })
  async function subscribe(headers) {
    const stomp = await Stomp.open(stompUrl, headers)
    defer(t, () => stomp.socket.destroy())
    await stomp.call('SUBSCRIBE', { id: 1, destination: '/topic/news' })
    await stomp.call('SEND', { destination: '/topic/news' })
  }

  const except = [{ clientId: 'probe' }]
  await subscribe({ 'client-id': 'probe' })
  assert.match((await refusalOf(cluster.drained())).message, /except: \[{ clientId: 'probe' }\]/)
  await cluster.drained({ except })
  await subscribe({})
  assert.match((await refusalOf(cluster.drained({ except }))).message, /the STOMP client at .* header client-id/)
})

test('automatic acks are a blind spot from the first message on', async (t) => {
  const { cluster, connect, sender, stompUrl } = await withMail(t)
  const worker = await connect('mailer')
  await worker.consume('mail', () => {}, { noAck: true })
  assert.deepEqual(await cluster.drained(), { blindSpots: [] })

  await publish(sender, 'mail', ['a'])
  const expected = [{ kind: 'autoAck', clientId: 'mailer', ...MAIL }]
  assert.deepEqual(spotsOf(await cluster.drained({ strict: false })), expected)
  await refusalOf(cluster.drained({ queue: 'mail', trust: [{ queue: 'mail' }] }))
  const error = await refusalOf(cluster.drained())
  assert.deepEqual(spotsOf(error), expected)
  assert.match(error.message, /client 'mailer' .* automatic acks. Set noAck: false.* except: \[{ queue: 'mail' }\]/)
  await worker.close()
  await cluster.drained()

  const poller = await connect('poller')
  await publish(sender, 'mail', ['b'])
  assert.ok(await poller.get('mail', { noAck: true }))
  assert.equal(await poller.get('mail', { noAck: true }), false)
  assert.deepEqual(spotsOf(await refusalOf(cluster.drained())), [{ ...expected[0], clientId: 'poller' }])
  await poller.close()

  const stomp = await Stomp.open(stompUrl)
  defer(t, () => stomp.socket.destroy())
  await stomp.call('SUBSCRIBE', { id: 1, destination: '/queue/news' })
  await stomp.call('SEND', { destination: '/queue/news' })
  const { message } = await refusalOf(cluster.drained())
  assert.match(message, /'news'.* Subscribe with ack: 'client-individual'/)
})

test('the error names an `except` that also works in the next run, and in a wait for that queue', async (t) => {
  const { cluster, connect, sender } = await withMail(t)
  const probe = await connect(undefined)
  const { queue } = await probe.assertQueue('', { exclusive: true })
  await probe.consume(queue, () => {}, { noAck: true })
  await publish(sender, queue, ['a'])
  assert.match((await refusalOf(cluster.drained())).message, /own consumer, give it .* a connection name of its own/)

  await (await connect('mailer')).consume('mail', () => {}, { noAck: true })
  await publish(sender, 'mail', ['a'])
  assert.match((await refusalOf(cluster.drained({ queue: 'mail' }))).message, /except: \[{ clientId: 'mailer' }\]/)
  await cluster.drained({ queue: 'mail', except: [{ clientId: 'mailer' }] })
})

test('direct reply-to is a blind spot until it is left out, and a library that acks early until it is trusted', async (t) => {
  const { cluster, connect, sender } = await withMail(t)
  const worker = await connect('celery', { product: 'py-amqp' })
  await worker.consume('mail', (message) => {
    worker.sendToQueue(message.properties.replyTo, message.content)
    worker.ack(message)
  })
  const replies = []
  await sender.consume('amq.rabbitmq.reply-to', (reply) => replies.push(reply), { noAck: true })
  sender.sendToQueue('mail', Buffer.from('a'), { replyTo: 'amq.rabbitmq.reply-to' })
  await until('the reply has come', () => replies.length === 1)

  const trust = [{ queue: 'mail' }]
  const except = [{ queue: 'amq.rabbitmq.reply-to' }]
  const refusal = await refusalOf(cluster.drained({ trust }))
  assert.deepEqual(spotsOf(refusal), [{ kind: 'autoAck', clientId: 'test', ...except[0], vhost: '/' }])
  assert.match(refusal.message, /use a reply queue.* except: \[{ queue: 'amq.rabbitmq.reply-to' }\]/)

  const error = await refusalOf(cluster.drained({ except }))
  assert.deepEqual(spotsOf(error), [{ kind: 'earlyAck', clientId: 'celery', ...MAIL }])
  assert.match(error.message, /task_acks_late=True.* trust: \[{ queue: 'mail' }\]/)
  await refusalOf(cluster.drained({ except, trust: [{ queue: 'mail', vhost: 'shop' }] }))
  await cluster.drained({ except, trust })
})

test('an exchange stands for the queues behind it, whose names may be generated', async (t) => {
  const { cluster, connect, sender } = await withMail(t)
  const target = { exchange: 'events' }
  await sender.assertExchange('events', 'topic')
  await outlasts((limit) => cluster.waitFor({ exchange: 'event', ...limit }), /no exchange 'event'$/)
  await outlasts((limit) => cluster.waitFor({ ...target, ...limit }), /no queue is bound to exchange 'events'/)

  await sender.assertExchange('orders', 'fanout')
  await sender.bindExchange('orders', 'events', 'order.*')
  await sender.bindExchange('events', 'orders', '')
  const held = []
  for (const [name, exchange] of Object.entries({ audit: 'events', billing: 'orders' })) {
    const subscriber = await connect(name)
    const { queue } = await subscriber.assertQueue('', { exclusive: true })
    await subscriber.bindQueue(queue, exchange, '#')
    await subscriber.consume(queue, (message) => held.push(() => subscriber.ack(message)))
  }
  await cluster.waitFor({ ...target, consumers: 2 })
  const except = [{ clientId: 'audit' }]
  await outlasts(
    (limit) => cluster.waitFor({ ...target, consumers: 2, except, ...limit }),
    /'events' has 1 of 2 consumers/,
  )

  sender.publish('events', 'order.paid', Buffer.from('a'))
  await until('both have it', () => held.length === 2)
  await outlasts((limit) => cluster.drained({ ...target, ...limit }), /1 unacknowledged.*1 unacknowledged/)
  for (const ack of held) ack()
  await cluster.drained({ ...target })
})

test('selectors that name nothing, or the target itself, are refused', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const wrong = [
    { except: { group: 'a' } },
    { except: ['a'] },
    { except: [{}] },
    { except: [{ groupId: 'a' }] },
    { except: [{ group: 'a', queue: 'b' }] },
    { trust: [{ vhost: 'a' }] },
    { trust: [{ group: '' }] },
    { group: 'a', except: [{ group: 'a' }] },
    { exchange: 'a', queue: 'a' },
    { strict: 'yes' },
  ]
  for (const options of wrong) await assert.rejects(cluster.drained(Object(options)), { name: 'TabmqOptionError' })
})
