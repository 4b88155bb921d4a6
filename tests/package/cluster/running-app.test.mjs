// Resets and restores while the app under test stays connected.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { connectKafka } from '../../../dist/sdk/node.js'
import { recordsOf } from '../../support/storage/contents.mjs'
import { PATIENT, defer, kafkajs, open, sendTo, tabmq, until } from '../../support/node.mjs'
import { channelOf, counts, openShop, publish } from '../../support/queues/amqp.mjs'
import { scratch } from '../../support/storage/folders.mjs'
import { numberFrom } from '../../support/variables.mjs'

const ALONE = { brokers: 1, config: {} }
const SEEDED = Array.from({ length: 20 }, (_, n) => `order ${n}`)
const READ = 8
const ROUNDS = numberFrom('ROUNDS', 2)

/** Saves the orders, of which each group has read some. */
async function seed(cluster, ...groups) {
  await sendTo(cluster.kafka().producer(), 'orders', ...SEEDED)
  const partitions = [{ partition: 0, offset: String(READ) }]
  for (const groupId of groups) await cluster.kafka().admin().setOffsets({ groupId, topic: 'orders', partitions })
  return cluster.snapshot()
}

/** Resolves with the list of the seeded orders that the consumer gets. */
async function consuming(t, consumer) {
  const seen = []
  defer(t, () => consumer.disconnect())
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders' })
  const eachMessage = async ({ message }) => void (SEEDED.includes(`${message.value}`) && seen.push(`${message.value}`))
  await consumer.run({ eachMessage })
  return seen
}

/** Sends without a pause until the test ends. */
async function producing(t, producer) {
  let isOver = false
  await producer.connect()
  const sending = (async () => {
    while (!isOver) await sendTo(producer, 'orders', 'live').catch(() => {})
  })()
  defer(t, async () => {
    isOver = true
    await sending
    await producer.disconnect()
  })
}

/**
 * Waits until the group has read on from its saved offset. Before its consumer has joined again, it may repeat orders.
 */
async function hasRead(admin, groupId, seen) {
  const offset = async () => (await admin.fetchOffsets({ groupId, topics: ['orders'] }))[0].partitions[0].offset
  await until(`${groupId} has committed`, async () => Number(await offset()) >= SEEDED.length)
  assert.deepEqual(seen.splice(0).slice(READ - SEEDED.length), SEEDED.slice(READ))
}

const firstValues = async (cluster) => (await recordsOf(cluster, 'orders'))[0].slice(0, 20).map(({ value }) => value)

test('a snapshot replaces the data of running consumers and producers', async (t) => {
  const cluster = await open(t)
  const file = await seed(cluster, 'classic', 'consumer')
  const kafka = cluster.kafka({ logLevel: 0 })
  const admin = kafka.admin()
  const [classic, modern] = await Promise.all([
    consuming(t, kafka.consumer({ groupId: 'classic', groupProtocol: 'classic', heartbeatInterval: 50 })),
    consuming(t, kafka.consumer({ groupId: 'consumer', groupProtocol: 'consumer' })),
  ])
  const check = async () => {
    assert.deepEqual(await firstValues(cluster), SEEDED)
    await Promise.all([hasRead(admin, 'classic', classic), hasRead(admin, 'consumer', modern)])
  }
  await check()
  await cluster.reset()
  await until('they are back', async () => (await admin.listGroups()).groups.length === 2)
  // As a request of kafkajs for metadata does.
  await admin.createTopics({ topics: [{ topic: 'orders' }] })
  await cluster.restore(file)
  await check()

  await producing(t, kafka.producer())
  for (let round = 0; round < ROUNDS; round++) {
    if (round % 2) await cluster.reset()
    assert.equal((await cluster.restore(file, { reset: round % 2 === 0 })).records, SEEDED.length)
    await check()
  }
})

test('a restore deletes nothing if it must refuse', { tags: ['ci'] }, async (t) => {
  const { cluster, queues } = await openShop(t, { ...ALONE, memoryBytes: 2 << 20, topics: ['a_b'] })
  const file = await seed(cluster)
  await cluster.reset()
  await sendTo(cluster.kafka().producer(), 'orders', 'sent after the reset')
  const channel = await channelOf(t, queues)
  await publish(channel, 'orders', ['waiting'])
  await assert.rejects(cluster.restore(file), { why: 'topicsExist', names: ['orders'] })

  const files = unzipSync(file)
  const manifest = JSON.parse(strFromU8(files['manifest.json']))
  manifest.topics.at(-1).configs['cleanup.policy'] = 'shred'
  const wrong = zipSync({ ...files, 'manifest.json': strToU8(JSON.stringify(manifest)) })
  await sendTo(cluster.kafka().producer(), 'tabmq-config-check', 'in the way')
  await assert.rejects(cluster.restore(wrong, { reset: true }), /cleanup.policy/)
  await assert.rejects(cluster.restore(file.slice(0, 100), { reset: true }), { why: 'zip' })
  const other = await open(t, { ...ALONE, config: { 'offset.metadata.max.bytes': 5000 } })
  await seed(other)
  const partitions = [{ partition: 0, offset: '1', metadata: 'm'.repeat(5000) }]
  await other.kafka().admin().setOffsets({ groupId: 'billing', topic: 'orders', partitions })
  await assert.rejects(cluster.restore(await other.snapshot(), { reset: true }), /offset.metadata.max.bytes=5000/)
  await other.reset()
  await sendTo(other.kafka().producer(), 'a.b', 'collides')
  await assert.rejects(cluster.restore(await other.snapshot(), { reset: true }), /collides with the topic a_b/)
  await other.reset()
  for (let n = 0; n < 3; n++) await sendTo(other.kafka().producer(), 'large', ' '.repeat(900_000))
  await assert.rejects(cluster.restore(await other.snapshot(), { reset: true }), { why: 'large' })

  assert.deepEqual(await firstValues(cluster), ['sent after the reset'])
  assert.equal((await channel.checkQueue('orders')).messageCount, 1)
})

test('a reset waits for a restore, and a snapshot during either fails', async (t) => {
  const cluster = await open(t, ALONE)
  const file = await seed(cluster)
  const snapshots = []
  const fails = () => snapshots.push(assert.rejects(cluster.snapshot(), /restore is under way/))
  fails()
  const restored = cluster.restore(file, { reset: true, onProgress: () => fails() })
  await cluster.reset()
  assert.deepEqual([(await restored).records, await cluster.kafka().admin().listTopics()], [SEEDED.length, []])
  assert.equal((await Promise.all(snapshots)).length, 3)
})

test('a reset ends the fault that holds up a restore, and does nothing if it is aborted meanwhile', async (t) => {
  const cluster = await open(t, ALONE)
  const file = await seed(cluster)
  const given = new AbortController()
  await cluster.pause(1)
  const restored = cluster.restore(file, { reset: true })
  const reset = assert.rejects(cluster.reset({ signal: given.signal }), { name: 'AbortError' })
  given.abort()
  await Promise.all([restored, reset])
  await assert.rejects(cluster.restore(file), { why: 'topicsExist' })
})

test('a restore with too few brokers for its groups keeps the data', async (t) => {
  const cluster = await open(t, { config: { 'default.replication.factor': 3, 'min.insync.replicas': 3 } })
  const file = await seed(cluster, 'billing')
  await cluster.stop(3)
  await assert.rejects(cluster.restore(file, { reset: true }), { why: 'fewBrokers' })
  assert.deepEqual(await firstValues(cluster), SEEDED)
})

test('a restore that fails after its reset says so, and can be repeated', async (t) => {
  const cluster = await open(t, ALONE)
  const file = await seed(cluster)
  const fault = { api: 'Produce', topic: 'orders', error: 'INVALID_RECORD', count: 1000 }
  const onProgress = ({ phase }) => phase === 'writing' && cluster.injectFault(fault)
  await assert.rejects(cluster.restore(file, { reset: true, onProgress }), { why: 'afterReset', message: /again/ })
  await cluster.restore(file, { reset: true })
  assert.deepEqual(await firstValues(cluster), SEEDED)
})

test('a running share consumer gets the restored records', async (t) => {
  const cluster = await open(t)
  const kafka = cluster.kafka({ logLevel: 0 })
  await sendTo(kafka.producer(), 'orders', ...SEEDED)
  const partitions = [{ partition: 0, offset: String(READ) }]
  await kafka.admin().setShareOffsets({ groupId: 'workers', topic: 'orders', partitions })
  const file = await cluster.snapshot()
  const seen = await consuming(t, kafka.shareConsumer({ groupId: 'workers' }))
  for (let round = 0; round <= ROUNDS; round++) {
    await until('it has the orders', () => seen.length >= SEEDED.length - READ)
    assert.deepEqual(seen.splice(0), SEEDED.slice(READ))
    if (round % 2) await cluster.reset()
    await cluster.restore(file, { reset: round % 2 === 0 })
  }
})

test('a job that ran during a restore does not complete the restored one', { tags: ['ci'] }, async (t) => {
  const cluster = await open(t, ALONE)
  const jobs = await openJobs(cluster, 'mails')
  await jobs.add('saved')
  const file = await cluster.snapshot()
  const running = []
  const worker = jobs.work(() => new Promise((resolve) => running.push(resolve)))
  await until('it runs', () => running.length === 1)
  await cluster.restore(file, { reset: true })
  running[0]()
  await until('it runs again', () => running.length === 2)
  // A later call is answered after the result of the first run.
  await jobs.add('later', { delay: 1e6 })
  await until('it is counted', () => jobs.getSnapshot().delayed === 1)
  assert.equal(jobs.getSnapshot().active, 1)
  running[1]()
  await worker.close()
})

test('a snapshot replaces queues whose clients keep publishing', async (t) => {
  const { cluster, queues } = await openShop(t)
  const channel = await channelOf(t, queues)
  await channel.assertQueue('invoices')
  await publish(channel, 'invoices', ['saved'])
  const file = await cluster.snapshot()
  let isOver = false
  const message = { routing_key: 'orders', payload: 'live', payload_encoding: 'string', properties: {} }
  const publishing = (async () => {
    while (!isOver) await queues.api('POST', '/api/exchanges/%2F/amq.default/publish', message)
  })()
  defer(t, () => ((isOver = true), publishing))
  for (let round = 0; round < ROUNDS; round++) {
    await until('messages wait', async () => (await counts(queues)).orders > 0)
    await queues.api('DELETE', '/api/queues/%2F/invoices')
    if (round % 2) await cluster.reset()
    await cluster.restore(file, { reset: round % 2 === 0 })
    assert.equal((await counts(queues)).invoices, 1)
  }
})

test('the control port loads its snapshot again while kafkajs keeps running', async (t) => {
  const path = join(scratch(t), 'seed.zip')
  const file = await seed(await open(t, ALONE), 'billing')
  fs.writeFileSync(path, file)
  const { printed } = tabmq(t, '--port', '0', '--profile', 'lab', '--control-port', '0', '--load', path)
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  const [url, broker] = ['the control port', 'broker 1'].map((it) => RegExp(`${it} is at (.*)`).exec(printed.out)[1])
  const app = kafkajs([broker])
  const own = await connectKafka({ brokers: [broker] })
  defer(t, () => own.close())
  const admin = own.admin()
  const options = { groupId: 'billing', heartbeatInterval: 100, maxWaitTimeInMs: 100, retry: PATIENT }
  const seen = await consuming(t, app.consumer(options))
  await hasRead(admin, 'billing', seen)
  await producing(t, app.producer())
  for (let round = 0; round < ROUNDS; round++) {
    const [route, body] = round % 2 ? ['restore?reset=true', file] : ['reset', undefined]
    const response = await fetch(`${url}/${route}`, { method: 'POST', body })
    assert.equal(response.status, 200, await response.text())
    await hasRead(admin, 'billing', seen)
  }
  for (const query of ['reset=yes', 'reset=true&dryRun=true'])
    assert.equal((await fetch(`${url}/restore?${query}`, { method: 'POST', body: file })).status, 400)
})
