// A wait for queues is right, or it says what it could not see.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, open, until } from '../../support/node.mjs'
import { Stomp } from '../../support/stomp.mjs'
import { ONE_BROKER, publish } from '../amqp/tools.mjs'
import { channelTo, outlasts, spotsOf, warningsOf } from './tools.mjs'

const MAIL = { queue: 'mail', vhost: '/' }

/** A cluster with the queue `mail`, and a way to connect to it under a name. */
async function withMail(t) {
  const cluster = await open(t, ONE_BROKER)
  const { amqpUrl, stompUrl } = await cluster.listen({ amqpPort: 0, stompPort: 0 })
  const connect = (name, properties = {}) => channelTo(t, amqpUrl, { connection_name: name, ...properties })
  const sender = await connect('test')
  await sender.assertQueue('mail')
  return { cluster, connect, sender, stompUrl, warnings: warningsOf(t) }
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
  const { cluster, connect, sender, warnings } = await withMail(t)
  const worker = await connect('mailer')
  await publish(sender, 'mail', ['a', 'b'])
  assert.deepEqual(await cluster.drained(), { blindSpots: [] })

  const first = await receive(worker)
  let isAcked = false
  const acked = cluster.drained({ timeout: 60_000 }).then(() => isAcked)
  await outlasts((limit) => cluster.drained({ strict: true, ...limit }), /'mail' has 1 ready and 1 unacknowledged/)
  isAcked = true
  worker.ack(first)
  await outlasts(
    (limit) => cluster.drained({ strict: true, ...limit }),
    /'mail' has 1 ready and 0 unacknowledged messages, and its consumers may come back/,
  )

  // This consumer fails, which returns its message to the queue.
  const failing = await connect('mailer')
  await receive(failing)
  await failing.close()
  let isFinished = false
  const finishedInTime = cluster.drained().then(({ blindSpots }) => ({ blindSpots, isFinished }))
  await cluster.drained({ except: [{ clientId: 'mailer' }], strict: true })
  const second = await receive(worker)
  isFinished = true
  worker.ack(second)
  assert.deepEqual(await finishedInTime, { blindSpots: [], isFinished: true })
  assert.equal(await acked, true)
  assert.deepEqual(warnings, [])
})

test('a consumer that has stopped for good costs one warning, and fails no test', async (t) => {
  const { cluster, connect, sender, warnings } = await withMail(t)
  const worker = await connect('mailer')
  await worker.cancel((await worker.consume('mail', () => {})).consumerTag)
  await publish(sender, 'mail', ['a'])

  const expected = [{ kind: 'unfinished', clientId: 'mailer', ...MAIL }]
  assert.deepEqual(spotsOf(await cluster.drained({ timeout: 2 ** 30 })), expected)
  assert.deepEqual(spotsOf(await cluster.drained()), expected)
  assert.equal(warnings.length, 1)
  assert.match(warnings[0], /queue 'mail'.*client 'mailer', has not come back.*except: \[{ queue: 'mail' }\]/)
  assert.deepEqual(await cluster.drained({ except: [{ queue: 'mail' }], strict: true }), { blindSpots: [] })

  // A test often looks at a message with `get`, and never acknowledges it.
  assert.ok(await sender.get('mail'))
  assert.deepEqual(spotsOf(await cluster.drained()), [{ ...expected[0], clientId: 'test' }])
  await outlasts((limit) => cluster.drained({ strict: true, ...limit }), /0 ready and 1 unacknowledged.* option except/)

  // An app that polls stays up through this reset.
  await cluster.reset({ keepDefinitions: true })
  await publish(sender, 'mail', ['b'])
  assert.deepEqual(spotsOf(await cluster.drained()), [{ ...expected[0], clientId: 'test' }])
})

test('a consumer that is cancelled and never acknowledges does not fail the wait at its timeout', async (t) => {
  const { cluster, connect, sender } = await withMail(t)
  await publish(sender, 'mail', ['a'])
  await receive(await connect('probe'))
  assert.equal(await sender.get('mail'), false)
  assert.deepEqual(spotsOf(await cluster.drained({ timeout: 2500 })), [
    { kind: 'unfinished', clientId: 'probe', ...MAIL },
  ])
})

test('without a timeout of its own, a wait soon gives up on a cancelled consumer, and with one it goes on', async (t) => {
  const { cluster, connect, sender } = await withMail(t)
  const worker = await connect('mailer')
  await publish(sender, 'mail', ['a'])
  const message = await receive(worker)

  const patient = cluster.drained({ timeout: 60_000 }).then(spotsOf)
  assert.deepEqual(spotsOf(await cluster.drained()), [{ kind: 'unfinished', clientId: 'mailer', ...MAIL }])
  worker.ack(message)
  assert.deepEqual(await patient, [])
})

test('automatic acks are a blind spot from the first message on', async (t) => {
  const { cluster, connect, sender, stompUrl, warnings } = await withMail(t)
  const worker = await connect('mailer')
  await worker.consume('mail', () => {}, { noAck: true })
  assert.deepEqual(await cluster.drained({ strict: true }), { blindSpots: [] })

  await publish(sender, 'mail', ['a'])
  const expected = [{ kind: 'autoAck', clientId: 'mailer', ...MAIL }]
  assert.deepEqual(spotsOf(await cluster.drained()), expected)
  assert.deepEqual(spotsOf(await cluster.drained({ queue: 'mail', trust: [{ queue: 'mail' }] })), expected)
  assert.equal(warnings.length, 1)
  assert.match(warnings[0], /client 'mailer' .* queue 'mail', because it uses automatic acks. Set noAck: false/)
  const error = await cluster.drained({ strict: true }).catch((error) => error)
  assert.equal(error.name, 'KafkaJSNonRetriableError')
  assert.deepEqual(spotsOf(error), expected)
  await worker.close()
  await cluster.drained({ strict: true })

  const poller = await connect('poller')
  await publish(sender, 'mail', ['b'])
  assert.ok(await poller.get('mail', { noAck: true }))
  assert.equal(await poller.get('mail', { noAck: true }), false)
  assert.deepEqual(spotsOf(await cluster.drained()), [{ ...expected[0], clientId: 'poller' }])
  await poller.close()

  const stomp = await Stomp.open(stompUrl)
  defer(t, () => stomp.socket.destroy())
  await stomp.call('SUBSCRIBE', { id: 1, destination: '/queue/news' })
  await stomp.call('SEND', { destination: '/queue/news' })
  const { blindSpots } = await cluster.drained()
  assert.match(blindSpots.map(({ message }) => message).join(), /'news'.* Subscribe with ack: 'client-individual'/)
})

test('direct reply-to is no blind spot, and a library that acks early is one until it is trusted', async (t) => {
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

  const result = await cluster.drained()
  assert.deepEqual(spotsOf(result), [{ kind: 'earlyAck', clientId: 'celery', ...MAIL }])
  assert.match(result.blindSpots[0].message, /task_acks_late=True.* trust: \[{ queue: 'mail' }\]/)
  await assert.rejects(cluster.drained({ strict: true, trust: [{ queue: 'mail', vhost: 'shop' }] }), /is strict/)
  await cluster.drained({ strict: true, trust: [{ queue: 'mail' }] })
})

test('an exchange stands for the queues behind it, whose names may be generated', async (t) => {
  const { cluster, connect, sender } = await withMail(t)
  const target = { exchange: 'events' }
  await sender.assertExchange('events', 'topic')
  await outlasts(
    (limit) => cluster.waitFor({ exchange: 'event', ...limit }),
    /no exchange 'event' \(similar: exchange 'events'/,
  )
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
  await cluster.drained({ ...target, strict: true })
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
