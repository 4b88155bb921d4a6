// A backup has all that was acknowledged before it began, and what that refers to, or it fails.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkTopicFiles } from '../../../dist/sdk/node.js'
import { openRegistry } from '../../../dist/sdk/registry.node.js'
import { recordsOf } from '../../support/storage/contents.mjs'
import { open, sendTo, until } from '../../support/node.mjs'

const ALONE = { brokers: 1, config: {} }
const on = (topic, replicas) => ({ topic, replicaAssignment: [{ partition: 0, replicas }] })
const partitionOf = (cluster, topic, index = 0) => cluster.model.topics.get(topic)[index]
const exported = async (cluster, options) =>
  (await checkTopicFiles(await cluster.exportTopic('orders', options))).records

/** Fills the followers of `orders` with batches of this many bytes, and restarts all brokers. */
async function restartedWhenFull(t, batchBytes) {
  const cluster = await open(t, { memoryBytes: 4e6, config: { 'min.insync.replicas': 2 } })
  const kafka = cluster.kafka({ logLevel: 0 })
  await kafka.admin().createTopics({ topics: [on('orders', [1, 2, 3]), on('other', [2, 3])] })
  const producer = kafka.producer()
  for (let n = 0; n < 2; n++) await sendTo(producer, 'other', ' '.repeat(900_000))
  let acked = 0
  const isFull = until('the followers are full', () => cluster.brokers().filter((it) => it.storageFull).length === 2)
  const send = () => sendTo(producer, 'orders', ' '.repeat(batchBytes)).catch(() => false)
  while (await Promise.race([send(), isFull.then(() => false)])) acked++
  await Promise.all([1, 2, 3].map((id) => cluster.kill(id)))
  void producer.disconnect().catch(() => {})
  await Promise.all([1, 2, 3].map((id) => cluster.start(id)))
  assert.ok(acked > 1)
  return { cluster, acked }
}

test(
  'after a restart with full followers, consumers and backups get all acknowledged records',
  { tags: ['ci'] },
  async (t) => {
    const { cluster, acked } = await restartedWhenFull(t, 200_000)
    const copy = await open(t, ALONE)
    await copy.restore(await cluster.snapshot())
    for (const one of [cluster, copy]) assert.ok((await recordsOf(one, 'orders'))[0].length >= acked)
  },
)

test('an export and a snapshot fail while full followers lack too much, and are whole when they have room', async (t) => {
  const { cluster, acked } = await restartedWhenFull(t, 700_000)
  await assert.rejects(
    exported(cluster, { timeout: 3000 }),
    /orders-0 may have acknowledged records.*free some storage/,
  )
  await assert.rejects(cluster.snapshot(), /may have acknowledged records/)
  await cluster
    .kafka()
    .admin()
    .deleteTopics({ topics: ['other'] })
  assert.ok((await exported(cluster)) >= acked)
  assert.ok((await (await open(t, ALONE)).restore(await cluster.snapshot())).records >= acked)
})

test('an export does not ask a leader that was cut off and replaced', async (t) => {
  const cluster = await open(t)
  const old = [1, 2, 3].find((id) => id !== Object(cluster).model.controller)
  const others = [1, 2, 3].filter((id) => id !== old)
  await cluster
    .kafka()
    .admin()
    .createTopics({ topics: [on('orders', [old, ...others])] })
  const producer = cluster.kafka({ logLevel: 0, requestTimeout: 500 }).producer()
  await sendTo(producer, 'orders', 'before')
  for (const id of others)
    for (const [from, to] of [
      [old, id],
      [id, old],
    ])
      cluster.setLink(from, to, { cut: true })
  await until('the topic is known', () => Object(cluster).model.topics.has('orders'))
  await until('it is replaced', () => others.includes(partitionOf(cluster, 'orders').leader))
  await sendTo(producer, 'orders', 'after')
  for (let round = 0; round < 8; round++) assert.equal(await exported(cluster), 2)
})

test('a snapshot waits for groups that have no coordinator', async (t) => {
  const cluster = await open(t, { config: { 'offsets.topic.replication.factor': 1 } })
  const admin = cluster.kafka().admin()
  const { model } = Object(cluster)
  const down = [1, 2, 3].find((id) => id !== model.controller)
  await admin.createTopics({ topics: [on('orders', [model.controller])] })
  const groups = Array.from({ length: 12 }, (_, n) => `group-${n}`)
  for (const groupId of groups)
    await admin.setOffsets({ groupId, topic: 'orders', partitions: [{ partition: 0, offset: '0' }] })
  await cluster.stop(down)
  const fault = cluster.injectFault({ api: 'Metadata', clientId: 'tabmq-snapshot', delayMs: 1, count: 'always' })
  const saving = cluster.snapshot()
  // Enough for a snapshot that does not wait.
  await Promise.race([saving, fault.fired({ count: 12 })])
  await cluster.start(down)
  const copy = await open(t, ALONE)
  assert.equal((await copy.restore(await saving)).groups, groups.length)
})

test('a snapshot has the schemas that were registered while it ran', async (t) => {
  const [cluster, copy] = await Promise.all([open(t, { ...ALONE, topics: ['orders'] }), open(t, ALONE)])
  const registry = await openRegistry(cluster)
  for (const name of ['First', 'Second']) {
    const fault = cluster.injectFault({
      api: 'ListOffsets',
      topic: 'orders',
      error: 'NOT_LEADER_OR_FOLLOWER',
      count: 'always',
    })
    const saving = cluster.snapshot()
    await fault.fired()
    const schema = JSON.stringify({ type: 'record', name, fields: [] })
    const post = { method: 'POST', body: JSON.stringify({ schema }) }
    const { id } = await (await registry.fetch(`/subjects/${name}/versions`, post)).json()
    await sendTo(cluster.kafka().producer(), 'orders', String(id))
    cluster.clearFaults()
    await copy.restore(await saving, { reset: true })
    assert.equal((await recordsOf(copy, 'orders'))[0].at(-1).value, String(id))
    assert.equal((await (await (await openRegistry(copy)).fetch(`/schemas/ids/${id}`)).json()).schema, schema)
  }
})
