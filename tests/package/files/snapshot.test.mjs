// A cluster saved in one file and restored in another: topics, records, and how far groups have read.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate'
import { defer, open, until } from '../../support/node.mjs'

/** @typedef {import('../../../dist/sdk/node.js').Cluster} Cluster */

/**
 * Reads all records of a topic, at least `count`, with a group.
 * @param {Cluster} cluster
 * @param {string} topic
 * @param {number} count
 */
async function read(cluster, topic, count, groupId = 'billing') {
  /** @type {string[]} */
  const values = []
  const consumer = cluster.kafka().consumer({ groupId })
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void values.push(message.value.text()) })
  await until(`${count} records are read`, () => values.length >= count)
  await consumer.disconnect()
  return values
}

/**
 * Reads `count` records with a share group.
 * @param {Cluster} cluster
 * @param {number} count
 */
async function share(cluster, count) {
  /** @type {string[]} */
  const values = []
  const consumer = cluster.kafka().shareConsumer({ groupId: 'workers' })
  await consumer.subscribe({ topics: ['tasks'] })
  await consumer.run({ eachMessage: async ({ message }) => void values.push(message.value.text()) })
  await until(`${count} tasks are done`, () => values.length >= count)
  await consumer.disconnect()
  return values
}

const messages = (/** @type {string[]} */ ...values) => values.map((value) => ({ value }))

/** @param {Cluster} cluster */
async function fill(cluster) {
  const kafka = cluster.kafka()
  const admin = kafka.admin()
  const producer = kafka.producer()
  await admin.createTopics({
    topics: [
      { topic: 'orders', numPartitions: 1, configEntries: [{ name: 'max.message.bytes', value: '2000' }] },
      { topic: 'payments', numPartitions: 1 },
      { topic: 'tasks', numPartitions: 1 },
    ],
  })
  await producer.send({ topic: 'orders', messages: messages('one', 'two') })
  // Transactions leave gaps in the offsets, which an import closes.
  const transactional = kafka.producer({ transactionalId: 'till' })
  const pay = async (/** @type {string} */ value, /** @type {'commit' | 'abort'} */ outcome) => {
    const transaction = await transactional.transaction()
    await transaction.send({ topic: 'payments', messages: messages(value) })
    await transaction[outcome]()
  }
  await pay('10', 'commit')
  await pay('666', 'abort')
  await pay('20', 'commit')
  assert.deepEqual(await read(cluster, 'orders', 2), ['one', 'two'])
  await producer.send({ topic: 'orders', messages: messages('three') })
  assert.deepEqual(await read(cluster, 'payments', 2), ['10', '20'])
  await pay('30', 'commit')
  await transactional.disconnect()
  await admin.alterConfigs({
    resources: [{ type: 32, name: 'workers', configEntries: [{ name: 'share.auto.offset.reset', value: 'earliest' }] }],
  })
  await producer.send({ topic: 'tasks', messages: messages('wash', 'dry') })
  assert.deepEqual(await share(cluster, 2), ['wash', 'dry'])
  await producer.send({ topic: 'tasks', messages: messages('fold') })
}

test('a restored cluster has the records and configs, and groups go on where they were', async (t) => {
  /** @type {Error[]} */
  const warnings = []
  const warned = (/** @type {Error} */ warning) => warnings.push(warning)
  process.on('warning', warned)
  defer(t, () => process.off('warning', warned))
  const from = await open(t, { name: 'from' })
  await fill(from)
  /** @type {string[]} */
  const phases = []
  const file = await from.snapshot({ onProgress: ({ phase, topic }) => phases.push(`${phase} ${topic}`) })
  assert.deepEqual(phases, ['exporting orders', 'exporting payments', 'exporting tasks'])
  await from.close()

  const to = await open(t, { name: 'to', brokers: 1, config: {} })
  assert.deepEqual(await to.restore(file), { topics: 3, records: 9, groups: 2, renumbered: ['payments'] })
  assert.deepEqual(await read(to, 'orders', 1), ['three'])
  assert.deepEqual(await read(to, 'payments', 1), ['30'])
  assert.deepEqual(await share(to, 1), ['fold'])
  assert.deepEqual(await read(to, 'payments', 3, 'audit'), ['10', '20', '30'])
  await assert.rejects(
    to
      .kafka()
      .producer()
      .send({ topic: 'orders', messages: messages('x'.repeat(3000)) }),
    { type: 'MESSAGE_TOO_LARGE' },
  )

  await assert.rejects(to.restore(file), {
    name: 'TabmqSnapshotError',
    why: 'topicsExist',
    names: ['orders', 'payments', 'tasks'],
  })
  await to.reset()
  assert.equal((await to.restore(file)).records, 9)
  assert.deepEqual(warnings, [], 'Node sees no leak')
})

test('a file that is wrong is refused whole, and says where', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka()
  await kafka.producer().send({ topic: 'orders', messages: messages('one') })
  const file = await cluster.snapshot()
  await cluster.reset()
  const files = unzipSync(file)
  const log = Object.keys(files).find((path) => path.endsWith('.log')) ?? ''
  const changed = files[log].slice()
  changed[70] ^= 1
  const manifest = JSON.parse(strFromU8(files['manifest.json']))
  const withManifest = (/** @type {object} */ change) =>
    zipSync({ ...files, 'manifest.json': strToU8(JSON.stringify({ ...manifest, ...change })) })
  for (const [what, given, message] of /** @type {const} */ ([
    ['no .zip', file.slice(0, 100), /not a \.zip, or cut short/],
    ['a record that was changed', zipSync({ ...files, [log]: changed }), /^topics\/orders\/orders-0\/0+\.log/],
    ['a newer version', withManifest({ version: 12 }), /^manifest\.json: version: made by a newer version of tabmq/],
    ['no topics', withManifest({ topics: 'orders' }), /^manifest\.json: topics: missing or invalid/],
    ['a file of no topic', zipSync({ ...files, 'notes.txt': strToU8('hi') }), /^notes\.txt: belongs to no topic/],
    ['a text', 'file', /^file: must be a Uint8Array/],
  ])) {
    await assert.rejects(cluster.restore(/** @type {any} */ (given)), { message }, what)
    assert.deepEqual(await kafka.admin().listTopics(), [], what)
  }
})

test('deleted records stay deleted, also in the middle of a batch of a compacted topic', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const admin = cluster.kafka().admin()
  const producer = cluster.kafka().producer()
  for (const [topic, offset] of Object.entries({ first: '1', second: '4', all: '6' })) {
    for (const batch of ['012', '345'])
      await producer.send({ topic, messages: [...batch].map((key) => ({ key, value: key })) })
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset }] })
  }
  const second = { type: 2, name: 'second' }
  const name = 'cleanup.policy'
  await admin.alterConfigs({ resources: [{ ...second, configEntries: [{ name, value: 'compact' }] }] })
  const file = await cluster.snapshot()
  await cluster.reset()
  assert.equal((await cluster.restore(file)).records, 7)
  assert.deepEqual(await read(cluster, 'first', 5), [...'12345'])
  assert.deepEqual(await read(cluster, 'second', 2), [...'45'])
  const { resources } = await admin.describeConfigs({ resources: [{ ...second, configNames: [name] }] })
  assert.equal(resources[0].configEntries[0].configValue, 'compact')
})

test('a snapshot under traffic has the output for all that a group has read', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const admin = cluster.kafka().admin()
  await admin.createTopics({ topics: ['bills', 'c', 'd', 'e', 'orders'].map((topic) => ({ topic })) })
  const producer = cluster.kafka().producer({ transactionalId: 'till' })
  let done = 0
  let isOver = false
  const traffic = (async () => {
    for (; !isOver; done++) {
      await producer.send({ topic: 'orders', messages: messages('order') })
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'bills', messages: messages('bill') })
      const topics = [{ topic: 'orders', partitions: [{ partition: 0, offset: String(done + 1) }] }]
      await transaction.sendOffsets({ consumerGroupId: 'billing', topics })
      await transaction.commit()
    }
  })()
  await until('there is traffic', () => done >= 3)
  const file = await cluster.snapshot().finally(() => (isOver = true))
  await traffic
  await cluster.reset()
  await cluster.restore(file)
  const [{ high }] = await admin.fetchTopicOffsets('bills')
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'billing' })
  const offset = Number(partitions[0].offset)
  assert.ok(offset >= 3 && offset <= Number(high), `${offset} orders are read, and there are ${high} bills`)
})
