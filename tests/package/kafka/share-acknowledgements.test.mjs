// Share groups (KIP-932): members divide the records of one partition, and accept, release or reject each.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RejectError, logLevel } from '../../../dist/sdk/node.js'
import { open, sendTo, until } from '../../support/node.mjs'

const TOPIC = 'images'

/** @param {import('node:test').TestContext} t */
async function prepare(t) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka({ logLevel: logLevel.NOTHING })
  await kafka.admin().createTopics({ topics: [{ topic: TOPIC, numPartitions: 1 }] })
  // 32 is a group. Without this the group begins at the end, wherever that is when the first worker has joined.
  const earliest = { name: 'share.auto.offset.reset', value: 'earliest' }
  await kafka.admin().alterConfigs({ resources: [{ type: 32, name: 'resize', configEntries: [earliest] }] })
  const produce = (/** @type {string[]} */ values) => sendTo(kafka.producer(), TOPIC, ...values)
  return { kafka, produce }
}

async function start(kafka, eachMessage, options = {}) {
  const worker = kafka.shareConsumer({ groupId: 'resize', ...options })
  // A new member may get its partitions some time after it has joined.
  let assigned = 0
  worker.on(worker.events.GROUP_JOIN, ({ payload }) => (assigned = payload.memberAssignment[TOPIC]?.length ?? 0))
  await worker.connect()
  await worker.subscribe({ topics: [TOPIC] })
  await worker.run({ eachMessage })
  await until('a partition', () => assigned === 1)
  return worker
}

test('the members of a share group divide the records of one partition, until each is accepted or rejected', async (t) => {
  const { kafka, produce } = await prepare(t)
  const deliveries = {}
  const names = new Set()
  const handler =
    (name) =>
    async ({ message, deliveryCount, attempt, release, reject, renew }) => {
      const value = message.value.text()
      ;(deliveries[value] ??= []).push(deliveryCount)
      names.add(name)
      await renew()
      // Long enough for the other worker to ask for records.
      await new Promise((resolve) => setTimeout(resolve, 20))
      if (value === 'bad') reject()
      if (value === 'invalid') throw new RejectError('no image')
      if (value === 'released' && deliveryCount === 1) release()
      if (value === 'fails' && attempt === 1) throw new Error('the first time')
    }
  const workers = await Promise.all(['a', 'b'].map((name) => start(kafka, handler(name), { maxRecords: 2 })))
  const plain = Array.from({ length: 40 }, (_, n) => `image ${n}`)
  await produce(['bad', 'invalid', 'fails', 'released', ...plain])
  await until('all records', () => Object.values(deliveries).flat().length >= 46)
  await Promise.all(workers.map((worker) => worker.disconnect()))
  // Each value with its delivery counts.
  const once = Object.fromEntries(plain.map((value) => [value, [1]]))
  assert.deepEqual(deliveries, { bad: [1], invalid: [1], fails: [1, 1], released: [1, 2], ...once })
  assert.deepEqual([...names].sort(), ['a', 'b'])
})

test('a share consumer that disconnects finishes the record in its handler and leaves the others to the next member', async (t) => {
  const { kafka, produce } = await prepare(t)
  const first = []
  const second = []
  const lost = []
  /** @type {(value?: unknown) => void} */
  let finish = () => {}
  const worker = await start(
    kafka,
    async ({ message }) => {
      first.push(message.offset)
      await new Promise((resolve) => (finish = resolve))
    },
    { maxRecords: 5 },
  )
  worker.on(worker.events.NOT_ACKNOWLEDGED, ({ payload }) => lost.push(...payload.offsets))
  await produce(['0', '1', '2', '3', '4'])
  await until('the first record', () => first.length === 1)
  const disconnected = worker.disconnect()
  finish()
  await disconnected
  const next = await start(kafka, async ({ message }) => {
    second.push(message.offset)
  })
  await until('the other records', () => second.length >= 4)
  await next.disconnect()
  assert.deepEqual({ first, second, lost }, { first: ['0'], second: ['1', '2', '3', '4'], lost: [] })
})

test('a program acknowledges the records of a share group itself, and finds the rejected ones in the topic for dead letters', async (t) => {
  const { kafka, produce } = await prepare(t)
  const admin = kafka.admin()
  const deadLetters = { name: 'errors.deadletterqueue.topic.name', value: 'dlq.images' }
  const copies = { name: 'errors.deadletterqueue.copy.record.enable', value: 'true' }
  const creates = { name: 'errors.deadletterqueue.auto.create.topics.enable', value: 'true' }
  await admin.alterConfigs({
    resources: [
      { type: 32, name: 'resize', configEntries: [deadLetters, copies] },
      { type: 4, name: '', configEntries: [creates] },
    ],
  })
  await produce(['first', 'second', 'again', 'bad', 'slow', 'left'])
  const deliveries = []
  const errors = []
  const held = []
  const worker = kafka.shareConsumer({ groupId: 'resize' })
  await worker.subscribe({ topic: TOPIC })
  for await (const { message, deliveryCount } of worker) {
    const value = message.value.text()
    deliveries.push(`${value} ${deliveryCount}`)
    if (value === 'first') held.push(message)
    if (value === 'second') {
      await worker.acknowledge(message, 'accept')
      await worker.acknowledge(held[0], 'accept')
      await worker.acknowledge(held[0], 'accept').catch((error) => errors.push(error.message))
      const wrong = /** @type {never} */ ('forget')
      await worker.acknowledge(message, wrong).catch((error) => errors.push(error.message))
    }
    if (value === 'again') await worker.acknowledge(message, deliveryCount === 1 ? 'release' : 'accept')
    if (value === 'bad') await worker.acknowledge(message, 'reject')
    if (value === 'slow') {
      await worker.acknowledge(message, 'renew')
      await worker.acknowledge(message, 'accept')
    }
    if (deliveries.length === 7) break
  }
  const dead = []
  for await (const { message } of kafka.consumer({ topic: 'dlq.images', from: 'beginning' })) {
    dead.push(message.value.text(), String(message.headers['__dlq.errors.offset']))
    break
  }
  const lag = async () => (await admin.fetchShareOffsets({ groupId: 'resize' }))[0]?.partitions[0].lag ?? 'none'
  // The broker writes the dead letter first, and then that the group is done with the record.
  await until('the rejected record is finished', async () => (await lag()) !== '2')
  const lags = [await lag()]
  await admin.setShareOffsets({ groupId: 'resize', topic: TOPIC, partitions: [{ partition: 0, offset: '-2' }] })
  lags.push(await lag())
  await admin.deleteShareOffsets({ groupId: 'resize', topics: [TOPIC] })
  lags.push(await lag())
  // Each value with its delivery count. "left" was not acknowledged.
  assert.deepEqual(deliveries.sort(), ['again 1', 'again 2', 'bad 1', 'first 1', 'left 1', 'second 1', 'slow 1'])
  assert.deepEqual(errors, [
    'This is no message of the running loop, or it is acknowledged already',
    "type: must be 'accept', 'release', 'reject' or 'renew'",
  ])
  assert.deepEqual(dead, ['bad', '3'])
  assert.deepEqual(lags, ['1', '6', 'none'])
})
