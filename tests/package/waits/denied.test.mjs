// The waits and the console, when an app lacks a right.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connectKafka, logLevel } from '../../../dist/sdk/node.js'
import { AUTHORIZER, acl } from '../../support/kafka/acls.mjs'
import { defer, kafkajs, open, until } from '../../support/node.mjs'
import { join, outlasts } from './tools.mjs'

const [WRITE, READ, GROUP] = ['WRITE TOPIC orders', 'READ TOPIC orders', 'READ GROUP g'].map((right) =>
  acl(`ALLOW ANONYMOUS ${right}`),
)
const NO_READ = /'g' has no consumer for partition 0 of 'orders'.*denied User:ANONYMOUS the operation Read on Topic/

/** @param {import('node:test').TestContext} t */
async function start(t, ...acls) {
  const warn = t.mock.method(console, 'warn', () => {})
  const cluster = await open(t, { brokers: 1, profile: 'test', config: AUTHORIZER, topics: ['orders:2:1'], acls })
  const brokers = await cluster.listen()

  /** Runs a consumer that does not come back after a crash. */
  async function consume(groupId = 'g') {
    const consumer = kafkajs(brokers).consumer({
      groupId,
      maxWaitTimeInMs: 50,
      retry: { retries: 0, restartOnFailure: async () => false },
    })
    defer(t, () => consumer.disconnect())
    const crash = new Promise((resolve) => consumer.on(consumer.events.CRASH, resolve))
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await consumer.run({ eachMessage: async () => {} })
    return { crash }
  }
  const producer = cluster.kafka().producer()
  const send = (partition = 0) => producer.send({ topic: 'orders', messages: [{ partition, value: 'a lamp' }] })
  return { cluster, brokers, warn, consume, send, admin: cluster.kafka().admin() }
}

test('drained waits for the records that a consumer was refused, until it may read them', async (t) => {
  const { cluster, brokers, consume, send, admin } = await start(t, WRITE, GROUP)
  await send()
  await (
    await consume()
  ).crash
  await outlasts((limit) => cluster.drained(limit), NO_READ)
  await cluster.drained({ except: [{ group: 'g' }] })

  await admin.createAcls({ acl: [READ] })
  const { got, consumer } = await join(t, brokers, 'g', { fromBeginning: true })
  await cluster.drained()
  assert.deepEqual(got, ['a lamp'])
  await consumer.disconnect()
  await send(0)
  await send(1)
  await cluster.drained()
})

test('drained notices a right that is revoked after waitFor, until a reset', async (t) => {
  const { cluster, consume, send, admin } = await start(t, READ, GROUP)
  const { crash } = await consume()
  await cluster.waitFor({ group: 'g' })
  await admin.deleteAcls({ filters: [READ] })
  await crash
  await send()
  await outlasts((limit) => cluster.drained(limit), NO_READ)

  await cluster.reset()
  await send()
  await cluster.drained()
})

test('drained fails if a consumer has no right at all on its topic', async (t) => {
  const { cluster, consume, send } = await start(t, GROUP)
  await send()
  await assert.rejects(consume(), /authorization/i)
  await assert.rejects(cluster.drained(), /nobody has read the records of 'orders' since .* Describe on Topic/)
  await cluster.drained({ strict: false })
})

test('both waits name a refused group', async (t) => {
  const { cluster, consume, send } = await start(t, READ)
  await send()
  await (
    await consume('v2\x1b')
  ).crash
  const cause = /denied User:ANONYMOUS the operation Describe on Group 'v2\ufffd' \(FindCoordinator/
  await outlasts((limit) => cluster.drained(limit), cause)
  await outlasts((limit) => cluster.waitFor({ group: 'v2', ...limit }), cause)
})

test('a refused reader without a group is a blind spot, and is logged again after each reset', async (t) => {
  const { cluster, brokers, warn, send } = await start(t, WRITE)
  const kafka = await connectKafka({ brokers, logLevel: logLevel.NOTHING })
  defer(t, () => kafka.close())
  const read = async () => {
    await send()
    const records = kafka.consumer({ topic: 'orders', from: 'earliest' })
    await assert.rejects(records[Symbol.asyncIterator]().next(), { type: 'TOPIC_AUTHORIZATION_FAILED' })
  }

  await read()
  await assert.rejects(cluster.drained(), /nobody has read the records of 'orders' since .* Read on Topic/)
  for (const keepDefinitions of [true, false]) {
    await cluster.reset({ keepDefinitions })
    await read()
  }
  // The event of the last refusal may arrive after this reset.
  await cluster.reset()
  await send()
  await cluster.drained()
  const logged = () => warn.mock.calls.filter(({ arguments: [text] }) => /Read on Topic 'orders'/.test(text))
  await until('each refusal is logged', () => logged().length === 3)
})
