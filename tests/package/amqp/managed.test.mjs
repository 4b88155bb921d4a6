// The queue server on a cluster with ACLs and a topic policy. Faults and a proxy stand in for those;
// tests/clients/rabbitmq/journal/compare.mjs has the real ones.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { defer, open, until } from '../../support/node.mjs'
import { pass, serving } from '../../support/network/proxy.mjs'
import { ONE_BROKER, channelOf, drain, numbers, publish } from '../../support/queues/amqp.mjs'

const CREATE_TOPICS = 19
const STREAM = { durable: true, arguments: { 'x-queue-type': 'stream' } }

/**
 * A broker that refuses the configs in `refused`, because its proxy misspells them.
 * @param {import('node:test').TestContext} t
 * @param {string[]} refused
 */
async function managed(t, refused = []) {
  const cluster = await open(t, ONE_BROKER)
  const passes = (/** @type {number} */ api, /** @type {Buffer} */ request) => {
    for (const text of refused)
      if (api === CREATE_TOPICS && request.includes(text)) request.write('x', request.indexOf(text))
    return true
  }
  const journal = await serving(t, (socket) => pass(socket, broker, { passes }))
  const [broker] = await cluster.listen({ advertise: journal })
  const warn = t.mock.method(console, 'warn', () => {})
  const admin = cluster.kafka().admin()
  return {
    cluster,
    admin,
    async start() {
      const queues = await openQueues({ journal })
      defer(t, () => queues.close())
      return queues
    },
    /** @param {RegExp} pattern */
    warned: (pattern) =>
      until(`a warning matches ${pattern}`, () => warn.mock.calls.some((call) => pattern.test(call.arguments[0]))),
    /**
     * @param {string} api
     * @param {string} topic
     */
    deny: (api, topic) => cluster.injectFault({ api, topic, error: 'TOPIC_AUTHORIZATION_FAILED', count: 'always' }),
    /**
     * @param {string} name
     * @param {string[]} configNames
     */
    async configs(name, ...configNames) {
      const { resources } = await admin.describeConfigs({ resources: [{ type: 2, name, configNames }] })
      return configNames.map((one) => resources[0].configEntries.find((it) => it.configName === one)?.configValue)
    },
  }
}

test("topics do without the configs that a cluster refuses, and fail with its reason if they can't", async (t) => {
  const refused = ['cleanup.policy']
  const { cluster, start, warned, configs } = await managed(t, refused)
  cluster.injectFault({
    api: 'DescribeCluster',
    clientId: 'tabmq-queues',
    error: 'UNSUPPORTED_VERSION',
    count: 'always',
  })
  await assert.rejects(start(), /Can't create the topic __queues: INVALID_CONFIG \(.*xleanup\.policy/)

  refused.splice(0, 1, 'compact,delete', '1048576', 'compression.type', String(17 << 20))
  const queues = await start()
  assert.deepEqual(await configs('__queues', 'cleanup.policy', 'segment.bytes', 'max.message.bytes'), [
    'compact',
    '52428800',
    '4194304',
  ])
  await warned(/__queues has the cluster's default instead of compression.type=producer, .*xompression\.type/)
  const channel = await channelOf(t, queues)
  await channel.assertQueue('events', STREAM)
  await publish(channel, 'events', ['one'])
  assert.deepEqual(await configs('events', 'max.message.bytes', 'retention.ms'), ['8388608', '-1'])
  await warned(/the topic events has max.message.bytes=8388608 instead of/)
  refused.push('retention.ms')
  await assert.rejects(
    channel.assertQueue('other', STREAM),
    /cannot create the topic .*INVALID_CONFIG \(.*xetention\.ms/,
  )
})

test('each missing permission is named, and topics that exist need none to create or trim them', async (t) => {
  const { admin, start, warned, deny } = await managed(t)
  const needs = async (api, operation) => {
    const fault = deny(api, '__queues')
    const text = `TOPIC_AUTHORIZATION_FAILED.* ${operation} on the topic __queues`
    await assert.rejects(start(), new RegExp(text))
    fault.clear()
  }
  await needs('CreateTopics', 'Create')
  await needs('DescribeConfigs', 'DescribeConfigs')
  await needs('Fetch', 'Read')
  assert.equal((await admin.fetchTopicOffsets('__queues'))[0].high, '0', 'no running server would be fenced')
  await needs('Produce', 'Write')

  await admin.createTopics({ topics: [{ topic: 'events' }] })
  for (const api of ['CreateTopics', 'Fetch', 'Produce']) deny(api, 'events')
  deny('DeleteRecords', '__queues')
  const channel = await channelOf(t, await start())
  await channel.assertQueue('events', STREAM)
  await channel.assertQueue('work', { arguments: { 'x-kafka-topic': 'events' } })
  await assert.rejects(publish(channel, 'events', ['denied']), /message nacked/)
  for (const operation of ['Read', 'Write']) await warned(new RegExp(`${operation} on the topic events`))
  await publish(channel, 'work', numbers(3))
  await warned(/shrinks only if it is compacted.* Delete on the topic __queues/)
  assert.deepEqual(await drain(channel, 'work'), numbers(3))
})
