// RabbitMQ's topic permissions through the ports, and how long they last. tests/clients/rabbitmq compares the details
// with RabbitMQ.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import rhea from 'rhea'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { defer, open } from '../../../support/node.mjs'
import { api, client } from '../../../support/queues/queue-ports.mjs'
import { Stomp } from '../../../support/queues/stomp.mjs'

const RULE = { exchange: 'amq.topic', write: '^{username}\\.', read: '^ann\\.' }
const definitions = {
  users: [{ name: 'ann', password: 'secret', tags: ['management'] }],
  permissions: [{ user: 'ann', vhost: '/', configure: '.*', write: '.*', read: '.*' }],
  topic_permissions: [{ user: 'ann', vhost: '/', ...RULE }],
  queues: [{ name: 'all', vhost: '/' }],
  bindings: [{ source: 'amq.topic', vhost: '/', destination: 'all', destination_type: 'queue', routing_key: '#' }],
}
const REFUSED = /access to topic 'bob\.[a#]' in exchange 'amq\.topic' in vhost '\/' refused for user 'ann'/

/** @param {import('node:test').TestContext} t */
async function start(t) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const ports = { amqpPort: 0, managementPort: 0, stompPort: 0 }
  const {
    amqpUrl = '',
    managementUrl = '',
    stompUrl,
  } = await cluster.listen({ ...ports, stompDialect: 'rabbitmq', definitions })
  const asAnn = async () => (await client(t, amqpUrl.replace('//', '//ann:secret@'))).channel
  return { cluster, amqpUrl, managementUrl, stompUrl, asAnn }
}

test("a user can't publish or bind another's keys, in any protocol", async (t) => {
  const { amqpUrl, managementUrl, stompUrl, asAnn } = await start(t)
  await assert.rejects((await asAnn()).bindQueue('all', 'amq.topic', 'bob.#'), REFUSED)
  const channel = await asAnn()
  channel.publish('amq.topic', 'ann.a', Buffer.from('allowed'))
  await channel.waitForConfirms()
  channel.publish('amq.topic', 'bob.a', Buffer.from('refused'))
  assert.match(String(await once(channel, 'error')), REFUSED)

  for (const command of ['SEND', 'SUBSCRIBE']) {
    const stomp = await Stomp.open(stompUrl, { login: 'ann', passcode: 'secret' })
    defer(t, () => stomp.socket.destroy())
    stomp.write(command, { id: 1, destination: '/topic/bob.a' })
    assert.match(String((await stomp.take(1))[0].body), REFUSED)
  }

  const { hostname: host, port } = new URL(amqpUrl)
  const connection = rhea.connect({ host, port: Number(port), username: 'ann', password: 'secret', reconnect: false })
  connection.on('disconnected', () => {})
  connection
    .open_sender('/exchanges/amq.topic/bob.a')
    .once('sendable', ({ sender }) => sender.send({ body: 'refused' }))
  const [{ session }] = await once(connection, 'session_error')
  assert.match(session.error.description, REFUSED)
  connection.close()

  const response = await fetch(`${managementUrl}/api/exchanges/%2F/amq.topic/publish`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa('ann:secret')}` },
    body: JSON.stringify({ routing_key: 'bob.a', payload: 'refused', payload_encoding: 'string', properties: {} }),
  })
  assert.match(await response.text(), REFUSED)
  assert.equal((await api(managementUrl, 'queues/%2F/all')).body.messages, 1)
})

test('they survive a restart, a snapshot and a reset that keeps definitions, and a plain reset has those of the start', async (t) => {
  const { cluster, managementUrl, asAnn } = await start(t)
  const mayBind = async (/** @type {string} */ key) =>
    (await asAnn()).bindQueue('all', 'amq.topic', key).then(
      () => true,
      (error) => (assert.match(error.message, /read access to topic/), false),
    )
  const allowed = async () => ({ ann: await mayBind('ann.#'), news: await mayBind('news.#') })
  await api(managementUrl, 'topic-permissions/%2F/ann', 'PUT', { ...RULE, read: '^news\\.' })

  const queues = await openQueues(cluster)
  await queues.kill()
  await queues.start()
  assert.deepEqual(await allowed(), { ann: false, news: true })
  await cluster.reset({ keepDefinitions: true })
  assert.deepEqual(await allowed(), { ann: false, news: true })

  const snapshot = await cluster.snapshot()
  await cluster.reset()
  assert.deepEqual(await allowed(), { ann: true, news: false })

  const other = await open(t, { brokers: 1, config: {} })
  await other.restore(snapshot)
  const { body } = await (await openQueues(other)).api('GET', '/api/topic-permissions')
  assert.deepEqual(body, [{ user: 'ann', vhost: '/', ...RULE, read: '^news\\.' }])
})
