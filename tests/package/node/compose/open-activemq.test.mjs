// An ActiveMQ without a login beside a RabbitMQ with one: its ports open, and reach none of RabbitMQ's data.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { queueAccess } from '../../../../www/sdk/node/access.js'
import { defer, until } from '../../../support/node.mjs'
import { Stomp } from '../../../support/queues/stomp.mjs'
import { client } from '../../../support/queues/queue-ports.mjs'
import { GETS_IN, call, start } from './access-tools.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { kafka } from '../../../support/compose/projects.mjs'
import { withServices } from './tools.mjs'

const ROB = 'rob:secret'
const OWN = 'tabmq-activemq'
const mq = {
  image: 'rabbitmq:4',
  ports: ['5672', '15672'],
  environment: { RABBITMQ_DEFAULT_USER: 'rob', RABBITMQ_DEFAULT_PASS: 'secret' },
}
const jms = { image: 'apache/activemq-classic', ports: ['61616', '61613', '61614'] }

/**
 * Returns a function that starts the file, always with the same data folder.
 * @param {import('node:test').TestContext} t
 */
function project(t, services = {}) {
  const folder = folderWith(t, { 'compose.yml': { services: { mq, jms, ...services } } })
  return async (...flags) => {
    const given = ['--config-file', folder, '--data-dir', join(folder, 'data'), '--control-port', '0']
    const run = await start(t, ...given, ...flags)
    /**
     * @param {string} port
     * @param {string} route
     * @param {object} [body]
     */
    async function ask(port, route, body) {
      const response = await call(run.at[port], ROB, route, body)
      return response.ok ? response : assert.fail(`${route}: ${await response.text()}`)
    }
    async function stomp(headers = {}) {
      const opened = await Stomp.open(`stomp://${run.at['jms STOMP']}`, headers)
      defer(t, () => opened.socket.destroy())
      return opened
    }
    const channel = async () => (await client(t, `amqp://${ROB}@${run.at['mq AMQP']}`)).channel
    return { ...run, ask, stomp, channel }
  }
}

/**
 * @param {Stomp} stomp
 * @param {string} destination
 * @param {string} text
 */
const send = (stomp, destination, text, headers = {}) =>
  stomp.call('SEND', { destination, persistent: true, ...headers }, text)

/**
 * @param {Stomp} stomp
 * @param {string} destination
 */
async function firstOf(stomp, destination) {
  await stomp.call('SUBSCRIBE', { destination, id: destination })
  return String((await stomp.take(1))[0].body)
}

/**
 * @param {import('amqplib').ConfirmChannel} channel
 * @param {string} queue
 */
async function fill(channel, queue) {
  await channel.assertQueue(queue)
  channel.sendToQueue(queue, Buffer.from('private'), { persistent: true })
  await channel.waitForConfirms()
}

test("an open ActiveMQ can't read, change or list RabbitMQ's queues, or Kafka's topics", async (t) => {
  const run = await project(t, { k: kafka({ KAFKA_CREATE_TOPICS: 'private-events:1:1' }) })()
  assert.doesNotMatch(run.printed.err, /closed|share their queues/)
  const channel = await run.channel()
  const queues = ['orders', 'private-orders', 'ActiveMQ.DLQ']
  for (const queue of queues) await fill(channel, queue)
  await channel.bindQueue('orders', 'amq.topic', '#')
  const value = { 'src-uri': 'amqp://', 'src-queue': 'last', 'dest-uri': 'amqp://', 'dest-queue': 'orders' }
  await run.ask('mq management', 'PUT /api/parameters/shovel/%2F/s', { value })

  const stomp = await run.stomp({ host: '/', login: 'rob' })
  const spy = await run.stomp()
  for (const destination of ['/queue/>', '/topic/>', '/topic/ActiveMQ.Advisory.>'])
    await spy.call('SUBSCRIBE', { destination, id: destination, browser: destination === '/queue/>' })
  await fill(channel, 'private-later')
  channel.publish('amq.topic', 'private', Buffer.from('private'))
  await channel.waitForConfirms()

  await send(stomp, '/topic/news', 'open')
  await send(stomp, '/queue/orders', 'delayed', { AMQ_SCHEDULED_DELAY: 1 })
  assert.equal(await firstOf(stomp, '/queue/orders'), 'delayed')
  await send(stomp, '/queue/old', 'expired', { expires: Date.now() + 1 })
  assert.equal(await firstOf(stomp, '/queue/ActiveMQ.DLQ'), 'expired')
  await send(stomp, '/queue/last', 'open')
  assert.equal(await firstOf(stomp, '/queue/>'), 'open')
  await spy.call('SEND', { destination: '/topic/news' })
  assert.ok(spy.frames.some(({ body }) => String(body) === 'open'))
  assert.doesNotMatch(
    JSON.stringify([...spy.frames, ...stomp.frames].map((it) => [it.headers, `${it.body}`])),
    /private/,
  )
  const counts = await Promise.all(queues.map(async (queue) => (await channel.checkQueue(queue)).messageCount))
  assert.deepEqual(counts, [2, 1, 1])

  // Even an administrator can't lead a topic there, and nobody else gets to create shovels or bindings.
  const bridge = { durable: true, arguments: { 'x-kafka-topic': 'private-events' } }
  await run.ask('mq management', `PUT /api/permissions/${OWN}/rob`, { configure: '.*', write: '.*', read: '.*' })
  await assert.rejects(run.ask('mq management', `PUT /api/queues/${OWN}/bridge`, bridge), /separate/)
  for (const login of ['', 'guest:guest'])
    assert.equal((await call(run.at['mq management'], login, `GET /api/queues/${OWN}`)).status, 401)

  const scene = await (await run.ask('mq management', 'GET /api/tabmq/jms/scene')).text()
  assert.deepEqual([scene.includes('"last"'), scene.includes('private')], [true, false])

  // Without their virtual host, ActiveMQ's protocols don't fall back to `/`.
  await run.ask('mq management', `DELETE /api/vhosts/${OWN}`)
  for (const kind of ['STOMP', 'Web STOMP', 'OpenWire'])
    assert.equal(await GETS_IN[kind](run.at[`jms ${kind}`], ''), false, kind)
})

test(
  'stored data stays apart after a restart, a reset and a restore, and with --user',
  { tags: ['more'] },
  async (t) => {
    const up = project(t)
    const first = await up()
    await fill(await first.channel(), 'orders')
    for (const text of ['one', 'two']) await send(await first.stomp(), `/queue/${text}`, text)
    await first.stop()

    const run = await up()
    const snapshot = await (await run.ask('control', 'GET /snapshot')).arrayBuffer()
    await run.ask('control', 'POST /reset')
    assert.ok(await GETS_IN.OpenWire(run.at['jms OpenWire'], ''))
    await run.ask('control', 'POST /restore', snapshot)
    const stomp = await run.stomp()
    assert.equal(await firstOf(stomp, '/queue/one'), 'one')
    await send(stomp, '/queue/orders', 'open')
    assert.equal(await firstOf(stomp, '/queue/orders'), 'open')
    assert.equal((await (await run.channel()).checkQueue('orders')).messageCount, 1)
    await run.stop()

    const secured = await up('--user', ROB)
    assert.equal(await firstOf(await secured.stomp({ login: 'rob', passcode: 'secret' }), '/queue/two'), 'two')
  },
)

test(
  "stored data opens ActiveMQ's ports only if it has nothing of ActiveMQ in RabbitMQ's virtual hosts",
  { tags: ['more'] },
  async (t) => {
    const login = { login: 'rob', passcode: 'secret', 'client-id': 'c' }
    const subscription = { destination: '/topic/a', id: 1, 'activemq.subscriptionName': 's' }
    /** @type {[boolean, (run: Awaited<ReturnType<ReturnType<typeof project>>>) => Promise<unknown>][]} */
    const cases = [
      [true, async (run) => fill(await run.channel(), 'orders')],
      [false, async (run) => send(await run.stomp(login), '/queue/orders', 'private')],
      [false, async (run) => send(await run.stomp(login), '/queue/orders', 'private', { AMQ_SCHEDULED_DELAY: 1e9 })],
      [false, async (run) => (await run.stomp(login)).call('SUBSCRIBE', subscription)],
      [false, (run) => run.ask('mq management', `PUT /api/vhosts/${OWN}`, {})],
    ]
    for (const [opens, store] of cases) {
      const up = project(t)
      const shared = await up('--user', ROB)
      await store(shared)
      await shared.stop()
      const run = await up()
      if (opens) {
        await send(await run.stomp(), '/queue/orders', 'open')
        assert.equal(await firstOf(await run.stomp(), '/queue/orders'), 'open')
      } else {
        const addresses = run.rows.flatMap(([name, address]) => (name.startsWith('jms') ? address : []))
        assert.deepEqual(addresses, ['closed', 'closed', 'closed'], String(store))
        await until('it says why', () => /jms stays closed.*stored data.*--user/.test(run.printed.err))
      }
      await run.stop()
    }
  },
)

test(
  "stored data that a restore brings into RabbitMQ's virtual host shuts ActiveMQ's clients out",
  { tags: ['more'] },
  async (t) => {
    const shared = await project(t)('--user', ROB)
    await send(await shared.stomp({ login: 'rob', passcode: 'secret' }), '/queue/orders', 'private')
    const snapshot = await (await shared.ask('control', 'GET /snapshot')).arrayBuffer()
    const run = await project(t)()
    await run.ask('control', 'POST /restore', snapshot)
    await assert.rejects(run.stomp(), /stored data does not keep/)
    assert.equal(await GETS_IN.OpenWire(run.at['jms OpenWire'], ''), false)
    await run.ask('control', 'POST /reset')
    assert.ok(await GETS_IN.STOMP(run.at['jms STOMP'], ''))
  },
)

test('an open service stays closed if it would reach a service with a login', (t) => {
  const guarded = { ...jms, environment: { ACTIVEMQ_USERNAME: 'rob', ACTIVEMQ_PASSWORD: 'secret' } }
  for (const [services, flags] of /** @type {[object, object?][]} */ ([
    [{ open: jms, mq }, { stompDialect: 'rabbitmq' }],
    [{ open: jms, mq, guarded }],
    [{ open: { image: 'rabbitmq' }, guarded }],
    [{ open: { image: 'rabbitmq' }, mq, jms }],
  ])) {
    const plan = withServices(t, services)
    const [open] = plan.queueServices
    const { isOpen, warning } = queueAccess(plan, { host: '127.0.0.1', ...flags }).port(open, open.ports[0], 'stomp')
    assert.equal(isOpen, false)
    assert.match(String(warning), /open stays closed, because it would share the queues of .*--user.*--insecure-ports/)
  }
})
