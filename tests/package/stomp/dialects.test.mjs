// The choice of a STOMP dialect, ActiveMQ's destination options, and connections inside the program.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AMQPWebSocketClient } from '@cloudamqp/amqp-client'
import { Client } from '@stomp/stompjs'
import { openQueues, webSocketFactory } from '../../../dist/sdk/amqp.node.js'
import { StompFrames } from '../../../www/sdk/node/ports/queues/stomp-frames.js'
import { defer, open, until } from '../../support/node.mjs'
import { bodiesOf } from '../../support/pages/queues/stompjs.js'
import { Stomp } from '../../support/queues/stomp.mjs'
import { ONE_BROKER, stompjs } from '../../support/queues/stompjs.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

/**
 * The server's name and the heartbeats of CONNECTED.
 * @param {TestContext} t
 * @param {ReturnType<typeof webSocketFactory>} factory
 */
async function greeting(t, factory) {
  let headers
  const client = new Client({ webSocketFactory: factory, onConnect: (frame) => (headers = frame.headers) })
  defer(t, () => client.deactivate({ force: true }))
  client.activate()
  await until('stompjs is connected', () => headers)
  return `${headers.server.split('/')[0]} ${headers['heart-beat']}`
}

/**
 * @param {TestContext} t
 * @param {string} url
 * @param {Record<string, unknown>} [headers]
 */
async function connected(t, url, headers) {
  const client = await Stomp.open(url, headers)
  defer(t, () => client.socket.destroy())
  return client
}

test('a factory has its own stompDialect or that of openQueues, and its connections have no heartbeats', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  assert.equal(await greeting(t, webSocketFactory(cluster)), 'ActiveMQ 0,0')
  assert.equal(await greeting(t, webSocketFactory(cluster, { stompDialect: 'rabbitmq' })), 'RabbitMQ 0,0')
  const queues = await openQueues(cluster, { stompDialect: 'rabbitmq' })
  assert.equal(await greeting(t, webSocketFactory(queues)), 'RabbitMQ 0,0')
  assert.equal(await greeting(t, webSocketFactory(queues, { stompDialect: 'activemq' })), 'ActiveMQ 0,0')

  const wrong = /** @type {never} */ ({ stompDialect: 'artemis' })
  const refusal = { name: 'TabmqOptionError', message: /stompDialect.*'activemq' or 'rabbitmq'/ }
  assert.throws(() => webSocketFactory(cluster, wrong), refusal)
  await assert.rejects(openQueues(cluster, wrong), refusal)
  await assert.rejects(cluster.listen(wrong), refusal)
})

test("a port in RabbitMQ's dialect takes the users of listen, and its clients are recorded as RabbitMQ's", async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const { stompUrl } = await cluster.listen({ stompPort: 0, stompDialect: 'rabbitmq', users: { app: 'secret' } })
  await assert.rejects(Stomp.open(stompUrl), /Access refused for user 'guest'/)
  await cluster.ui()
  const queues = await openQueues(cluster)
  const rabbitmq = await connected(t, stompUrl, { login: 'app', passcode: 'secret' })
  const activemq = await stompjs(t, { webSocketFactory: webSocketFactory(cluster) })
  const take = await activemq.subscribe('/topic/room.>')
  const clients = await until('both clients are recorded', async () => {
    await rabbitmq.call('SEND', { destination: '/exchange/amq.topic/room.2' }, 'hello')
    assert.deepEqual(bodiesOf(await take()), ['hello'])
    const { clients = [] } = (await queues.api('GET', '/api/tabmq/traffic/counts')).body
    return clients.length === 2 && clients
  })
  const listed = clients.map(({ protocol, jms, counts }) => `${protocol} ${jms} ${counts.published > 0}`)
  assert.deepEqual(listed.sort(), ['STOMP 1.2 false true', 'STOMP 1.2 true false'])
})

test("ActiveMQ's dialect applies destination options, and warns once of each RabbitMQ prefix", async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const cluster = await open(t, ONE_BROKER)
  const client = await connected(t, (await cluster.listen({ stompPort: 0 })).stompUrl)
  /**
   * The subscriptions that get a message each.
   * @param {string} name
   * @param {string[]} options those of each subscription
   */
  async function receivers(name, options, numbers) {
    for (const [id, option] of options.entries())
      await client.call('SUBSCRIBE', { id: `${name}${id}`, destination: `${name}?${option}`, ack: 'client' })
    for (const n of numbers) await client.call('SEND', { destination: `${name}?${options[0]}`, n })
    return (await client.take(numbers.length)).map(({ headers }) => headers.subscription.at(-1)).join('')
  }
  assert.equal(await receivers('/queue/a', ['', 'consumer.priority=5&consumer.prefetchSize=2'], [1, 2, 3]), '110')
  assert.equal(await receivers('/queue/b', ['', 'consumer.exclusive=true'], [1, 2, 3]), '111')
  assert.equal(
    await receivers('/queue/c', ["consumer.selector=n IN ('1','2')", 'consumer.selector=n%3E2'], [1, 2, 3]),
    '001',
  )
  assert.equal(await receivers('/topic/d', ['consumer.noLocal=true', ''], [1, 2]), '11')

  for (const destination of ['/exchange/a', '/exchange/b', '/queue/e,/amq/queue/a', '/reply-queue/a'])
    await client.call('SEND', { destination })
  await client.call('SUBSCRIBE', { id: 'last', destination: '/topic/e?consumer.retroactive=true&typo=1' })
  const warnings = () => warn.mock.calls.map((call) => String(call.arguments[0]))
  await until('the last warning is printed', () => warnings().some((text) => text.includes("'typo'")))
  assert.deepEqual(
    warnings().map((text) => `${text.split("'")[1]} ${text.includes('--stomp-dialect rabbitmq')}`),
    ['/exchange/ true', '/amq/queue/ true', '/reply-queue/ true', 'consumer.retroactive false', 'typo false'],
  )
})

test('an AMQP connection inside the program is offered no heartbeats', async (t) => {
  const queues = await openQueues(await open(t, ONE_BROKER))
  t.after(queues.WebSocket.install('ws://tabmq'))
  const client = await new AMQPWebSocketClient({ url: 'ws://tabmq', heartbeat: 10 }).connect()
  assert.equal(client.heartbeat, 0)
  await client.close()
})

test("each WebSocket message has a whole frame with RabbitMQ's line feed, however the bytes arrive", () => {
  const sent = [
    'RECEIPT\nreceipt-id:1\n\n\0\n',
    '\n',
    'MESSAGE\ncontent-length:2\n\n\0\n\0\n',
    'ERROR\na:b\n\ntext\0\n',
  ]
  const bytes = Buffer.from(sent.join(''))
  for (let size = 1; size <= bytes.length; size++) {
    const frames = new StompFrames(1)
    const cut = []
    for (let at = 0; at < bytes.length; at += size) cut.push(...frames.push(bytes.subarray(at, at + size)))
    assert.deepEqual(cut.map(String), sent)
  }
})
