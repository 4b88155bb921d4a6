// A share consumer with its defaults loses no task when it starts and stops.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logLevel } from '../../../dist/sdk/node.js'
import { defer, open, until } from '../../support/node.mjs'

/**
 * @param {import('node:test').TestContext} t
 * @param {object} [options]
 */
async function start(t, options = {}) {
  /** @type {string[]} */
  const logged = []
  const logCreator = () => (/** @type {any} */ entry) => void logged.push(entry.log.message)
  const cluster = await open(t, { brokers: 1, config: {}, ...options })
  const kafka = cluster.kafka({ logCreator })
  const producer = kafka.producer()
  await kafka.admin().createTopics({ topics: [{ topic: 'tasks', numPartitions: 3 }] })
  const worker = kafka.shareConsumer({ groupId: 'workers' })
  await worker.subscribe({ topics: ['tasks'] })
  const send = (/** @type {number} */ length) =>
    producer.send({ topic: 'tasks', messages: Array.from({ length }, (_, n) => ({ partition: n % 3, value: `${n}` })) })
  return { cluster, kafka, worker, send, logged }
}

/**
 * Tasks wait for a new group.
 * @param {import('node:test').TestContext} t
 * @param {number} tasks
 */
async function withTasks(t, tasks) {
  const parts = await start(t)
  await parts.send(tasks)
  await parts.worker.subscribe({ topic: 'tasks', fromBeginning: true })
  return parts
}

for (const profile of ['lab', 'kafka'])
  test(`a new group gets the records that are sent right after run: ${profile}`, { tags: ['ci'] }, async (t) => {
    const { worker, send } = await start(t, { profile })
    let handled = 0
    await worker.run({ eachMessage: async () => void handled++ })
    await send(3)
    await until('all are handled', () => handled === 3)
  })

test(
  'a consumer that stops after each task does not use up the deliveries of the others',
  { tags: ['quick'] },
  async (t) => {
    const { worker } = await withTasks(t, 9)
    for (let round = 0; round < 6; round++) {
      for await (const { message, deliveryCount } of worker) {
        assert.equal(deliveryCount, 1)
        await worker.acknowledge(message, 'accept')
        break
      }
    }
  },
)

/**
 * A member that has reserved all ten tasks of a partition, and works on the first.
 * @param {import('node:test').TestContext} t
 * @param {Record<string, number>} [config]
 */
async function stalled(t, config = {}) {
  const cluster = await open(t, { brokers: 1, config: { 'num.partitions': 1, ...config } })
  const kafka = cluster.kafka({ logLevel: logLevel.ERROR })
  const messages = Array.from({ length: 10 }, () => ({ value: 'task' }))
  await kafka.producer().send({ topic: 'tasks', messages })
  const worker = kafka.shareConsumer({ groupId: 'workers', maxRecords: 10 })
  await worker.subscribe({ topic: 'tasks', fromBeginning: true })
  /** @type {[number, number][]} Offset and delivery count. */
  const handled = []
  let goOn = () => {}
  const stall = new Promise((resolve) => (goOn = () => resolve(undefined)))
  defer(t, goOn)
  await worker.run({
    async eachMessage({ message, deliveryCount }) {
      handled.push([Number(message.offset), deliveryCount])
      await stall
    },
  })
  await until('the first task has begun', () => handled.length === 1)
  return { cluster, kafka, worker, handled, goOn }
}

test('a member that stops leaves its reserved tasks to others, also while its handler still works', async (t) => {
  const { kafka, worker, handled, goOn } = await stalled(t)
  const stopped = worker.stop()
  const other = kafka.shareConsumer({ groupId: 'workers' })
  await other.subscribe({ topic: 'tasks' })
  /** @type {string[]} */
  const offsets = []
  await other.run({ eachMessage: async ({ message }) => void offsets.push(message.offset) })
  await until('the other member has nine tasks', () => offsets.length === 9)
  goOn()
  await stopped
  assert.equal(offsets.join(''), '123456789')
  assert.deepEqual(handled, [[0, 1]])
})

test('a reserved task whose lock is lost is not begun, and only the begun one is reported', async (t) => {
  const { cluster, worker, handled, goOn } = await stalled(t, {
    'group.share.min.record.lock.duration.ms': 1000,
    'group.share.record.lock.duration.ms': 4000,
  })
  /** @type {string[]} */
  const reported = []
  worker.on(worker.events.NOT_ACKNOWLEDGED, ({ payload }) => void reported.push(...payload.offsets))
  // A renewal finds the session gone.
  await cluster.kill(1)
  await cluster.start(1)
  await until('the loss is reported', () => reported.length > 0)
  goOn()
  await until('all tasks have come again', () => handled.length >= 11)
  assert.deepEqual(reported, ['0'])
  assert.equal(handled.map(([offset]) => offset).join(''), '00123456789')
})

test('fromBeginning also holds for a leader that hears of it late', async (t) => {
  const { cluster, kafka, worker, send } = await start(t, { brokers: 3 })
  await send(3)
  // Creates the coordinators' topics, which would give the leader time to catch up.
  await worker.run({ eachMessage: async () => {} })
  const { leaderId } = await kafka.admin().describeQuorum()
  await cluster.setLink(leaderId, (leaderId % 3) + 1, { delayMs: 100 })
  for (const groupId of ['a', 'b', 'c']) {
    const late = kafka.shareConsumer({ groupId })
    let handled = 0
    await late.subscribe({ topic: 'tasks', fromBeginning: true })
    await late.run({ eachMessage: async () => void handled++ })
    await until('all are handled', () => handled >= 3)
  }
})

test('a consumer with the name of a share group gets the reason why it is refused', async (t) => {
  const { kafka, worker } = await start(t)
  await worker.run({ eachMessage: async () => {} })
  const consumer = kafka.consumer({ groupId: 'workers', groupProtocol: 'consumer' })
  await consumer.subscribe({ topics: ['tasks'] })
  await assert.rejects(consumer.run({ eachMessage: async () => {} }), /Group 'workers' is of another kind/)
  const classic = kafka.consumer({ groupId: 'workers' })
  await classic.subscribe({ topics: ['tasks'] })
  await assert.rejects(classic.run({ eachMessage: async () => {} }), /Group 'workers' is a share group/)
  await assert.rejects(kafka.admin().fetchOffsets({ groupId: 'workers' }), /use fetchShareOffsets/)
})

test('the log says that dead letters are lost if their topic is missing', async (t) => {
  const { kafka, worker, logged } = await withTasks(t, 1)
  const configEntries = [{ name: 'errors.deadletterqueue.topic.name', value: 'dlq.none' }]
  await kafka.admin().alterConfigs({ resources: [{ type: 32, name: 'workers', configEntries }] })
  await worker.run({ eachMessage: async ({ reject }) => reject() })
  await until('it is logged', () => logged.some((line) => line.startsWith('Dead letters are lost')))
})

test('a group reads a partition that was added from its beginning, unless the group is newer', async (t) => {
  const { cluster, kafka, worker } = await start(t, { brokers: 3 })
  const admin = kafka.admin()
  /** @type {string[]} */
  const seen = []
  const run = () => worker.run({ eachMessage: async ({ message }) => void seen.push(message.value.text()) })
  const send = (/** @type {string} */ value) =>
    kafka.producer().send({ topic: 'tasks', messages: [{ partition: 3, value }] })
  await run()
  await worker.stop()
  await admin.createPartitions({ topicPartitions: [{ topic: 'tasks', count: 4 }] })
  // The next coordinator has only what was written.
  await Promise.all([1, 2, 3].map((id) => cluster.kill(id)))
  await Promise.all([1, 2, 3].map((id) => cluster.start(id)))
  await send('early')
  await run()
  await until('the task is handled', () => seen.length === 1)
  await worker.stop()

  await admin.deleteShareOffsets({ groupId: 'workers', topics: ['tasks'] })
  await run()
  await send('late')
  await until('the next task is handled', () => seen.length > 1)
  assert.deepEqual(seen, ['early', 'late'])
})

test('a group gets past aborted records and markers at the end of a partition', async (t) => {
  const { kafka, worker } = await start(t)
  const admin = kafka.admin()
  const configEntries = [{ name: 'share.isolation.level', value: 'read_committed' }]
  await admin.alterConfigs({ resources: [{ type: 32, name: 'workers', configEntries }] })
  let handled = 0
  await worker.run({ eachMessage: async () => void handled++ })
  const producer = kafka.producer({ transactionalId: 'a' })
  for (const end of /** @type {const} */ (['commit', 'abort'])) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'tasks', messages: [{ partition: 0, value: end }] })
    await transaction[end]()
  }
  await until('the group is at the end', async () => {
    const [{ partitions }] = await admin.fetchShareOffsets({ groupId: 'workers' })
    return partitions[0].offset === '4'
  })
  assert.equal(handled, 1)
})

test('a handler that throws a value without a text gets its task again', async (t) => {
  const { worker } = await withTasks(t, 1)
  let calls = 0
  await worker.run({
    async eachMessage() {
      if (++calls === 1) throw Object.create(null)
    },
  })
  await until('the second call', () => calls === 2)
})

/**
 * One partition with many tasks.
 * @param {import('node:test').TestContext} t
 * @param {number} length
 */
async function backlog(t, length) {
  const cluster = await open(t, { brokers: 1, config: { 'num.partitions': 1 } })
  const kafka = cluster.kafka()
  await kafka.producer().send({ topic: 'tasks', messages: Array.from({ length }, () => ({ value: 'task' })) })
  const member = async () => {
    const worker = kafka.shareConsumer({ groupId: 'workers' })
    await worker.subscribe({ topic: 'tasks', fromBeginning: true })
    return worker
  }
  return { kafka, member }
}

test('a fast handler works off a backlog in few fetches, however long each takes', async (t) => {
  const { kafka, member } = await backlog(t, 20_000)
  const worker = await member()
  let fetches = 0
  let handled = 0
  worker.on(worker.events.FETCH, ({ payload }) => {
    if (payload.numberOfBatches === 0) return
    fetches++
    // The time of this listener is part of the fetch.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60)
  })
  await worker.run({ eachMessage: async () => void handled++ })
  await until('all tasks are handled', () => handled >= 20_000)
  await worker.stop()
  const [{ partitions }] = await kafka.admin().fetchShareOffsets({ groupId: 'workers' })
  assert.deepEqual([handled, partitions[0].lag], [20_000, '0'])
  assert.ok(fetches < 100, `${fetches} fetches`)
})

test('a handler that becomes slow leaves the tasks that were reserved for it to others', async (t) => {
  const { member } = await backlog(t, 1000)
  const slow = await member()
  const other = await member()
  /** @type {string[]} */
  const begun = []
  let goOn = () => {}
  const stall = new Promise((resolve) => (goOn = () => resolve(undefined)))
  defer(t, goOn)
  await slow.run({ eachMessage: async ({ message }) => void (begun.push(message.offset) === 100 && (await stall)) })
  await until('the handler is slow', () => begun.length === 100)
  await other.run({ eachMessage: async ({ message }) => void begun.push(message.offset) })
  await until('all tasks have begun', () => begun.length >= 1000)
  await other.stop()
  assert.equal(new Set(begun).size, 1000)
})
