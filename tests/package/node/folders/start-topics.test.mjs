// The option topics, for topics that a data folder has already.
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { test } from 'node:test'
import { open, sendTo, until } from '../../../support/node.mjs'
import { configsOf, entriesOf, warningsOf } from '../../../support/options.mjs'
import { scratch } from '../../../support/storage/folders.mjs'

/** Returns a function that starts the folder's cluster with some topics, calls `work`, and closes it. */
function starter(t, brokers = 1, dataDir = scratch(t)) {
  return async (topics, work) => {
    const cluster = await open(t, { brokers, config: {}, dataDir, topics })
    const result = await work?.(cluster.kafka().admin(), cluster)
    await cluster.close()
    return result
  }
}

const replicasOf = async (admin) =>
  (await admin.fetchTopicMetadata({ topics: ['items'] })).topics[0].partitions.map(({ replicas }) => replicas)

test('an auto-created topic gets the configs and partitions that a later start names', async (t) => {
  const start = starter(t)
  await start([], async (admin, cluster) => {
    await sendTo(cluster.kafka().producer(), 'items', 'apples')
    const configEntries = entriesOf({ 'max.message.bytes': 5000 })
    await admin.alterConfigs({ resources: [{ type: 2, name: 'items', configEntries }] })
  })

  const named = { 'segment.ms': '987654321', 'retention.ms': '12345678901' }
  await start([{ topic: 'items', numPartitions: 3, configEntries: entriesOf(named) }], async (admin) => {
    const configs = await configsOf(admin, 'items')
    assert.deepEqual(configs, { ...configs, ...named, 'max.message.bytes': '5000' })
    assert.deepEqual(
      (await admin.fetchTopicOffsets('items')).map(({ high }) => high),
      ['1', '0', '0'],
    )
  })

  const invalid = [{ topic: 'items', configEntries: entriesOf({ 'retention.ms': 'soon' }) }]
  await assert.rejects(start(invalid), { option: 'topics', message: /retention\.ms/ })
})

test('a topic that has been grown keeps its partitions and replicas, and gets the configs', async (t) => {
  const start = starter(t, 2)
  await start(['items:1:2'], (admin) => admin.createPartitions({ topicPartitions: [{ topic: 'items', count: 3 }] }))
  await start(['items:1:1:compact'], async (admin) => {
    assert.deepEqual(
      (await replicasOf(admin)).map(({ length }) => length),
      [2, 2, 2],
    )
    assert.equal((await configsOf(admin, 'items'))['cleanup.policy'], 'compact')
  })
})

test('a start that is refused over a topic changes no topic and no setting', async (t) => {
  const dataDir = scratch(t)
  const start = starter(t, 2, dataDir)
  const settings = await start(['items:3:1', 'a.b'], (_, cluster) => cluster.settings)

  for (const [last, message] of /** @type {const} */ ([
    ['a.b:1:2', /alterPartitionReassignments/],
    ['a_b', /collides/],
    [{ topic: 'a.b', configEntries: entriesOf({ 'retention.ms': 'soon' }) }, /retention\.ms/],
  ])) {
    const options = { dataDir, config: { 'log.retention.hours': 1 }, topics: ['new', 'items:4:compact', last] }
    await assert.rejects(open(t, { brokers: 2, ...options }), { option: 'topics', message })
  }

  await start([], async (admin, cluster) => {
    assert.deepEqual((await admin.listTopics()).sort(), ['a.b', 'items'])
    assert.equal((await replicasOf(admin)).length, 3)
    assert.equal((await configsOf(admin, 'items'))['cleanup.policy'], 'delete')
    assert.deepEqual(cluster.settings, settings)
  })
})

test("a start does not let an outbox's unsent records expire", async (t) => {
  const dataDir = scratch(t)
  const config = { 'group.initial.rebalance.delay.ms': 0, 'log.retention.check.interval.ms': 50 }
  const keeping = entriesOf({ 'cleanup.policy': 'delete', 'retention.ms': -1, 'retention.bytes': -1 })
  const expiring = entriesOf({ 'cleanup.policy': 'compact,delete', 'retention.ms': 1, 'max.message.bytes': 5000 })
  const topics = (/** @type {typeof keeping} */ other) => [
    { topic: 'items', configEntries: expiring },
    { topic: 'uncommitted', configEntries: expiring },
    { topic: 'committed', configEntries: expiring },
    { topic: 'other', configEntries: other },
  ]
  const first = await open(t, { brokers: 1, dataDir, config, topics: topics(keeping) })
  await (await first.upstream({ topic: 'items', deadLetterTopic: 'refused', send: () => true })).stop()
  // An outbox of 0.8.0 leaves its dead-letter topic, and after its first send a commit.
  const firstAdmin = first.kafka().admin()
  const ofLetters = entriesOf({ 'message.timestamp.after.max.ms': '9223372036854775807' })
  const unmarked = ['uncommitted', 'committed'].map((topic) => ({ topic, configEntries: keeping }))
  await firstAdmin.ensureTopics({ topics: [...unmarked, { topic: 'dlq.uncommitted', configEntries: ofLetters }] })
  await firstAdmin.resetOffsets({ groupId: 'upstream.committed', topic: 'committed', earliest: true })
  for (const topic of ['items', 'uncommitted', 'committed', 'other'])
    await first
      .kafka()
      .producer()
      .send({ topic, messages: [{ key: 'ann', value: 'apples', timestamp: Date.now() - 60_000 }] })
  await first.close()

  const cluster = await open(t, { brokers: 1, dataDir, config, topics: topics(expiring) })

  const admin = cluster.kafka().admin()
  const configs = await configsOf(admin, 'items')
  assert.deepEqual(configs, {
    ...configs,
    'cleanup.policy': 'compact,delete',
    'retention.ms': '-1',
    'max.message.bytes': '5000',
  })
  await until('the other topic has expired', async () => (await admin.fetchTopicOffsets('other'))[0].low === '1')
  for (const topic of ['uncommitted', 'committed']) {
    assert.equal((await admin.fetchTopicOffsets(topic))[0].low, '0')
    assert.equal((await configsOf(admin, topic))['retention.ms'], '-1')
  }
  const sent = []
  await cluster.upstream({ topic: 'items', send: ([{ value }]) => sent.push(String(value)) > 0 })
  await until('the record is sent', () => sent.includes('apples'))
})

test("an outbox's topic grows only when it has no unsent records, which keeps a key's order", async (t) => {
  const start = starter(t)
  const warnings = warningsOf(t)
  const partitionCount = async (admin) => (await replicasOf(admin)).length
  await start(['items:1'], async (_, cluster) => {
    await (await cluster.upstream({ topic: 'items', send: () => true })).stop()
    await sendTo(cluster.kafka().producer(), 'items', 'apples')
  })

  const [replicas] = await start(['items'], replicasOf)
  const replicaAssignment = [0, 1].map((partition) => ({ partition, replicas }))
  assert.equal(await start([{ topic: 'items', replicaAssignment }], partitionCount), 1)
  assert.match(warnings[0], /has added no partitions, because topic 'items' has records that its outbox/)

  await start(['items:4'], async (admin, cluster) => {
    assert.equal(await partitionCount(admin), 1)
    const outbox = await cluster.upstream({ topic: 'items', send: () => true })
    await until('the record is delivered', () => outbox.getSnapshot().delivered === 1)
    await outbox.stop()
  })
  assert.equal(await start(['items:4'], partitionCount), 4)
})

test("a start gives a table's topic no partitions, and takes no compaction from an outbox's", async (t) => {
  const start = starter(t)
  const warnings = warningsOf(t)
  await start([], async (_, cluster) => {
    await (await cluster.upstream({ topic: 'items', send: () => true })).stop()
    await cluster
      .kafka()
      .producer()
      .send({ topic: 'items', messages: [{ key: 'ann', value: 'apples' }] })
  })

  for (const topic of ['items:3:compact', 'items:3:delete'])
    await start([topic], async (admin) => {
      assert.equal((await replicasOf(admin)).length, 1)
      assert.equal((await configsOf(admin, 'items'))['cleanup.policy'], 'compact')
      assert.match(warnings.pop() ?? '', /has added no partitions, because topic 'items' has the rows of a table/)
    })
})

test('a partition that is being moved counts with its new replicas', async (t) => {
  const cluster = await open(t, { brokers: 3, profile: 'test', config: {}, topics: ['items:1:1'] })
  const admin = cluster.kafka().admin()
  const [[from]] = await replicasOf(admin)
  const to = (from % 3) + 1
  await cluster.stop(to)
  const partitionAssignment = [{ partition: 0, replicas: [to] }]
  await admin.alterPartitionReassignments({ topics: [{ topic: 'items', partitionAssignment }] })
  await until('the move has begun', async () => (await replicasOf(admin))[0].length === 2)

  await admin.ensureTopics({ topics: [{ topic: 'items', replicationFactor: 1 }] })
  await admin.ensureTopics({ topics: [{ topic: 'items', replicaAssignment: partitionAssignment }] })
  await assert.rejects(admin.ensureTopics({ topics: [{ topic: 'items', replicationFactor: 3 }] }), {
    option: 'replicationFactor',
  })
})

test('a longer replicaAssignment adds its partitions', async (t) => {
  const start = starter(t, 2)
  const spec = (...ids) => ({
    topic: 'items',
    replicaAssignment: ids.map((id, partition) => ({ partition, replicas: [id] })),
  })
  await start([spec(2)])
  assert.deepEqual(await start([spec(2, 2, 2)], replicasOf), [[2], [2], [2]])
})

test('a misspelt field of a topic is refused before the folder is used', async (t) => {
  const dataDir = scratch(t)
  await assert.rejects(starter(t, 1, dataDir)([{ topic: 'items', partitions: 3 }]), { option: 'topics' })
  assert.deepEqual(readdirSync(dataDir), [])
})
