// Queues with each kind of record of `__queues`. `fillQueues` runs with a release, `checkQueues` with this build.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { promisify } from 'node:util'
import { GUEST, client } from '../queues/queue-ports.mjs'
import { defer, sendTo, until } from '../node.mjs'
import { Stomp } from '../queues/stomp.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('../../../dist/sdk/node.js').Cluster} Cluster */

const queue = (name, args = {}, vhost = '/') => ({ name, vhost, durable: true, arguments: args })
const TOPIC_PERMISSION = { user: 'ann', vhost: 'team', exchange: 'amq.topic', write: '^{username}\\.', read: '' }
const DEFINITIONS = {
  vhosts: [{ name: 'team' }],
  users: [{ name: 'ann', password: 'secret', tags: [] }],
  permissions: [{ user: 'ann', vhost: 'team', configure: '.*', write: '.*', read: '.*' }],
  topic_permissions: [TOPIC_PERMISSION],
  policies: [
    {
      name: 'letters',
      vhost: '/',
      pattern: '^jobs$',
      'apply-to': 'queues',
      definition: { 'dead-letter-exchange': 'failed' },
    },
  ],
  exchanges: [{ name: 'failed', vhost: '/', type: 'fanout', durable: true, arguments: {} }],
  queues: [
    queue('jobs', { 'x-max-priority': 5 }),
    queue('dead', { 'x-queue-type': 'quorum' }),
    queue('log', { 'x-queue-type': 'stream' }),
    queue('work', { 'x-kafka-topic': 'tasks' }),
    queue('notes', {}, 'team'),
  ],
  bindings: [{ vhost: '/', source: 'failed', destination: 'dead', destination_type: 'queue', routing_key: '' }],
}
/** It is stored in two pieces. */
const LARGE = 'large '.repeat(100_000)
const DURABLE = { id: 'news', destination: '/topic/news', 'activemq.subscriptionName': 'news', selector: "lang = 'ko'" }
const CENTURY_MS = 100 * 365 * 86_400_000

/**
 * @param {TestContext} t
 * @param {Cluster} cluster
 */
async function connect(t, cluster, options = {}) {
  const {
    amqpUrl = '',
    stompUrl = '',
    managementUrl,
  } = await cluster.listen({ amqpPort: 0, stompPort: 0, managementPort: 0, ...options })
  const { channel } = await client(t, amqpUrl)
  const { channel: team } = await client(t, `amqp://ann:secret@${new URL(amqpUrl).host}/team`)
  const stomp = await Stomp.open(stompUrl, { 'client-id': 'reader' })
  defer(t, () => stomp.socket.destroy())
  return { channel, team, stomp, amqpUrl, managementUrl }
}

/**
 * @param {import('amqplib').Channel} channel
 * @param {string} name
 * @returns {Promise<import('amqplib').GetMessage>}
 */
const next = async (channel, name) => (await until(`${name} has a message`, () => channel.get(name))) || assert.fail()

/**
 * Returns the address of the AMQP port.
 * @param {TestContext} t
 * @param {Cluster} cluster
 */
export async function fillQueues(t, cluster) {
  await cluster
    .kafka()
    .admin()
    .createTopics({ topics: [{ topic: 'tasks', numPartitions: 1 }] })
  await sendTo(cluster.kafka().producer(), 'tasks', 'done', 'open')
  const { channel, team, stomp, amqpUrl } = await connect(t, cluster, { definitions: DEFINITIONS })
  const publish = (name, body, options = {}, on = channel) => {
    on.sendToQueue(name, Buffer.from(body), { persistent: true, ...options })
    return on.waitForConfirms()
  }
  for (const body of ['acked', 'rejected', LARGE]) await publish('jobs', body)
  channel.ack(await next(channel, 'jobs'))
  channel.reject(await next(channel, 'jobs'), false)
  channel.ack(await next(channel, 'work'))
  await publish('jobs', 'urgent', { priority: 5, headers: { by: '안나' }, messageId: 'job-4' })
  for (const body of ['first', 'second']) await publish('log', body, { headers: { by: 'ann' } })
  await publish('notes', 'private', {}, team)

  const send = (destination, body, headers) => stomp.call('SEND', { destination, persistent: true, ...headers }, body)
  await stomp.call('SUBSCRIBE', DURABLE)
  await stomp.call('UNSUBSCRIBE', { id: DURABLE.id })
  for (const lang of ['en', 'ko']) await send('/topic/news', `news in ${lang}`, { lang })
  await send('/queue/invoices', 'grouped', { JMSXGroupID: 'ann', priority: 7 })
  await send('/queue/invoices', 'scheduled', { AMQ_SCHEDULED_DELAY: CENTURY_MS })
  return amqpUrl
}

/**
 * Takes all messages, and returns the address of the AMQP port.
 * @param {TestContext} t
 * @param {Cluster} cluster
 */
export async function checkQueues(t, cluster) {
  const { channel, team, stomp, amqpUrl, managementUrl } = await connect(t, cluster)
  const has = async (name, bodies, on = channel) => {
    const messages = []
    while (messages.length < bodies.length) messages.push(await next(on, name))
    assert.deepEqual([messages.map(({ content }) => String(content)), await on.get(name)], [bodies, false])
    return messages[0]
  }
  const urgent = await has('jobs', ['urgent', LARGE])
  assert.deepEqual([urgent.properties.headers, urgent.properties.messageId], [{ by: '안나' }, 'job-4'])
  const letter = await has('dead', ['rejected'])
  assert.equal(letter.properties.headers?.['x-first-death-queue'], 'jobs')
  channel.reject(urgent, false)
  await has('dead', ['urgent'])
  await sendTo(cluster.kafka().producer(), 'tasks', 'new')
  await has('work', ['open', 'new'])
  await has('notes', ['private'], team)

  const streamed = []
  await channel.prefetch(10)
  const take = (message) => streamed.push(`${message.content} by ${message.properties.headers.by}`)
  await channel.consume('log', take, { arguments: { 'x-stream-offset': 'first' } })
  await until('the stream is read', () => streamed.length >= 2)
  assert.deepEqual(streamed, ['first by ann', 'second by ann'])

  await stomp.call('SUBSCRIBE', DURABLE)
  assert.equal(String((await stomp.take(1))[0].body), 'news in ko')
  await stomp.call('SUBSCRIBE', { id: 'invoices', destination: '/queue/invoices' })
  const [{ body, headers }] = await stomp.take(1)
  assert.deepEqual([String(body), headers.JMSXGroupID, headers.priority], ['grouped', 'ann', '7'])
  const schedules = await fetch(`${managementUrl}/api/tabmq/jms/schedules`, { headers: GUEST })
  assert.match(await schedules.text(), /"scheduled"/)
  return amqpUrl
}

/**
 * For the releases that have topic permissions.
 * @param {TestContext} t
 * @param {string} amqpUrl
 */
export async function checkTopicPermission(t, amqpUrl) {
  const { channel } = await client(t, `amqp://ann:secret@${new URL(amqpUrl).host}/team`)
  const publish = (key) => promisify(channel.publish).call(channel, 'amq.topic', key, Buffer.from('news'), {})
  await publish('ann.news')
  const refused = once(channel, 'error')
  await assert.rejects(publish('bob.news'), /channel closed/)
  assert.match((await refused)[0].message, /ACCESS_REFUSED.*bob\.news/)
}
