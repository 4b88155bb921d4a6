// The queue server's settings from the outside: warnings, definitions through a reset, and permissions for topics.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { defer, open, socketTo, until } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { api, client, fileOf, serving } from '../../support/queues/queue-ports.mjs'

const ONE_BROKER = { brokers: 1, config: {} }
const STREAM = { 'x-queue-type': 'stream' }
const TEAM = {
  vhosts: [{ name: 'team' }],
  users: [{ name: 'team', password: 'one', tags: [] }],
  permissions: [{ user: 'team', vhost: 'team', configure: '.*', write: '.*', read: '.*' }],
}

/**
 * An OpenWire string, in hex.
 * @param {string} text
 */
const string = (text) => `01${text.length.toString(16).padStart(4, '0')}${Buffer.from(text).toString('hex')}`

/**
 * Logs in as `team`, sends these commands and ShutdownInfo, and returns the answers.
 * @param {string} url
 * @param {string[]} commands
 */
async function openWire(url, ...commands) {
  const format = `01${Buffer.from('ActiveMQ').toString('hex')}0000000c010000000400000000`
  const login = `0300000001010178${['id', 'client', 'one', 'team'].map(string).join('')}${'00'.repeat(7)}`
  const frames = [format, login, ...commands, '0b0000000900'].map(
    (hex) => (hex.length / 2).toString(16).padStart(8, '0') + hex,
  )
  const socket = socketTo(new URL(url).host)
  socket.write(Buffer.from(frames.join(''), 'hex'))
  return String(Buffer.concat(await socket.toArray()))
}

test('POST /reset restores --definitions, and a snapshot with their stream still loads', async (t) => {
  const file = await fileOf(t, JSON.stringify({ queues: [{ name: 'orders' }, { name: 'log', arguments: STREAM }] }))
  const flags = ['--brokers', '1', '--port', '0', '--control-port', '0', '--definitions', file]
  const { amqpUrl, managementUrl, printed } = await serving(t, ...flags)
  const control = /control port is at (\S+)/.exec(printed.out)?.[1]
  const post = async (/** @type {string} */ path, /** @type {ArrayBuffer | null} */ body = null) => {
    const response = await fetch(new URL(path, control), { method: 'POST', body })
    assert.ok(response.ok, await response.text())
  }
  const counts = async () => (await api(managementUrl, 'queues')).body.map((it) => `${it.name} ${it.messages}`).join()
  const { channel } = await client(t, amqpUrl)
  await channel.assertQueue('extra')
  for (const queue of ['orders', 'log']) channel.sendToQueue(queue, Buffer.from('a'), { persistent: true })
  await channel.waitForConfirms()
  const snapshot = await (await fetch(new URL('/snapshot', control))).arrayBuffer()
  await post('/reset')
  assert.equal(await counts(), 'log 0,orders 0')
  await post('/restore', snapshot)
  await until('the snapshot is back', async () => (await counts()) === 'extra 0,log 1,orders 1')
  await post('/reset')
  assert.equal(await counts(), 'log 0,orders 0')
})

test('each protocol warns on the console of what it ignores, and a reset does not repeat that', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const warned = () => warn.mock.calls.map((call) => String(call.arguments[0]).split("'")[1])
  const cluster = await open(t, ONE_BROKER)
  const policies = [{ name: 'ha', pattern: '', definition: { 'ha-mode': 'all' } }]
  const definitions = { ...TEAM, policies, parameters: [{ name: 'an upstream', component: 'federation-upstream' }] }
  const urls = await cluster.listen({ amqpPort: 0, stompPort: 0, openwirePort: 0, definitions })
  await cluster.reset()

  const { channel } = await client(t, String(urls.amqpUrl))
  await channel.assertQueue('q', { arguments: { 'x-typo': 1 } })
  await channel.consume('q', () => {}, { noLocal: true })

  const stomp = await Stomp.open(String(urls.stompUrl), { host: 'team', login: 'team', passcode: 'wrong' })
  defer(t, () => stomp.socket.destroy())
  const ofSubscribe = { ack: 'manual', browser: 'yes', 'prefetch-count': 1, 'activemq.retroactive': true, other: 1 }
  const ofSend = { persistent: 'True', transformation: 'jms-map-json', JMSXUserID: 'ann' }
  await stomp.call('SUBSCRIBE', { id: 1, destination: '/queue/a?consumer.dispatchAsync=false', ...ofSubscribe })
  await stomp.call('SEND', { destination: '/exchange/x/key', ...ofSend })
  await stomp.call('SUBSCRIBE', { id: 2, destination: '/queue/b', ack: 'client' })
  await stomp.call('SEND', { destination: '/queue/b', timestamp: 5, own: 'header' })
  await stomp.call('SEND', { destination: '/queue/b', JMSTimestamp: 6, JMSExpiration: 2 ** 50 })
  const [first, second] = (await stomp.take(2)).map(({ headers }) => headers)
  assert.deepEqual([first.timestamp, second.timestamp, second.expires], ['5', '6', String(2 ** 50)])
  await stomp.call('NACK', { id: first.ack, requeue: true })

  // ConsumerInfo: its id, the topic t, a prefetch of 1, a limit of 5 pending messages, and retroactive.
  const consumer = [
    `017a${string('id')}${'00'.repeat(17)}`,
    `0165${string('t')}`,
    '00000001',
    '00000005',
    '000000000000',
    '01',
  ]
  await openWire(String(urls.openwireUrl), `050000000201${consumer.join('')}${'00'.repeat(7)}`)

  const expected = [
    ...['ha-mode', 'an upstream', 'x-typo', 'no-local', 'host', 'login', '/exchange/', 'consumer.dispatchAsync'],
    ...[...Object.keys({ ...ofSubscribe, ...ofSend }), 'requeue', 'maximumPendingMessageLimit', 'retroactive'],
  ]
  await until('the last warning is printed', () => warned().includes('retroactive'))
  assert.deepEqual(warned().sort(), expected.sort())
})

test('a user of another virtual host reads a topic by no protocol, until it has a permission in /', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const fed = { arguments: { 'x-kafka-topic': 'payroll' } }
  const definitions = {
    ...TEAM,
    queues: [
      { name: 'payroll', arguments: STREAM },
      { name: 'fed', vhost: 'team', ...fed },
    ],
  }
  const urls = await cluster.listen({ amqpPort: 0, stompPort: 0, openwirePort: 0, users: { app: 'two' }, definitions })
  await cluster
    .kafka()
    .producer()
    .send({ topic: 'payroll', messages: [{ value: 'wages' }] })
  const team = async (vhost = 'team') =>
    (await client(t, `amqp://team:one@${new URL(String(urls.amqpUrl)).host}/${vhost}`)).channel
  const refused = /403.*read access to queue 'payroll' in vhost '\/' refused for user 'team'/
  await assert.rejects((await team()).assertQueue('mine', fed), refused)
  await assert.rejects(
    (await team()).consume('fed', () => {}),
    refused,
  )
  await assert.rejects((await team()).get('fed'), refused)
  await assert.rejects(
    (await team()).consume('payroll', () => {}),
    /404/,
  )
  await assert.rejects(team('%2F'), /ConnectionClose/)
  await assert.rejects(Stomp.open(String(urls.stompUrl), { login: 'team', passcode: 'one', host: 'team' }), /invalid/)
  assert.match(await openWire(String(urls.openwireUrl)), /SecurityException.*\[team\]/s)

  await (
    await openQueues(cluster)
  ).api('PUT', '/api/permissions/%2F/team', { configure: '', write: '', read: '^payroll$' })
  const channel = await team()
  assert.equal(await new Promise((resolve) => channel.consume('fed', (it) => resolve(String(it?.content)))), 'wages')
})
