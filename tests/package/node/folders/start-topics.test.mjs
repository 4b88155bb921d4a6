// The option topics, for topics that a data folder has already.
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { test } from 'node:test'
import { open, sendTo, until } from '../../../support/node.mjs'
import { configsOf, entriesOf } from '../../options/tools.mjs'
import { scratch } from './folder-tools.mjs'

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

  const named = { 'cleanup.policy': 'compact', 'retention.ms': '12345678901' }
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

test('a start fails for a layout that a topic cannot get, and changes none of its configs', async (t) => {
  const start = starter(t, 2)
  await start(['items:3:1'])
  const fewer = /has 3 partitions, not 1.*ask for 3, leave the count out/
  await assert.rejects(start(['items:1:compact']), { option: 'topics', message: fewer })
  await assert.rejects(start(['items:3:2:compact']), { option: 'topics', message: /alterPartitionReassignments/ })
  assert.equal((await start(['items'], (admin) => configsOf(admin, 'items')))['cleanup.policy'], 'delete')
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
