// `migrate` copies each committed record once, whatever interrupts it, and verifies the copy.
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import {
  CompressionTypes,
  connectKafka,
  createCluster,
  decodeBatches,
  logLevel,
  migrate,
} from '../../../dist/sdk/node.js'
import { sendTo, until } from '../../support/node.mjs'

/** @typedef {import('../../../dist/sdk/node.js').Cluster} Cluster */

/** @type {Promise<Cluster[]> | undefined} */
let clusters
after(async () => Promise.all(((await clusters) ?? []).map((cluster) => cluster.close())))

/**
 * Creates a topic in the source. All tests share both clusters.
 * @param {string} topic
 * @param {Record<string, string>} [configs]
 * @param {number} [numPartitions]
 */
async function setUp(topic, configs = {}, numPartitions = 1) {
  const config = { 'log.cleaner.backoff.ms': 20, 'log.retention.check.interval.ms': 100 }
  const [from, to] = await (clusters ??= Promise.all([1, 2].map(() => createCluster({ brokers: 1, config }))))
  to.clearFaults()
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
  const source = from.kafka()
  const target = to.kafka()
  await source.admin().createTopics({ topics: [{ topic, numPartitions, configEntries }] })
  return { from, to, source, target, options: { from, to, topics: [topic] } }
}

/**
 * A partition's records as `read_uncommitted` shows them.
 * @param {Cluster} cluster
 * @param {string} topic
 */
async function recordsOf(cluster, topic, partition = 0) {
  const records = []
  for (let offset, end = Infinity; (offset ?? -1) < end;) {
    const { bytes, highWatermark } = await cluster.fetchBatches({ topic, partition, offset })
    const batches = decodeBatches(bytes)
    records.push(...batches.flatMap(({ control, messages }) => (control ? [] : messages)))
    ;[offset, end] = [batches.length > 0 ? Number(batches.at(-1).lastOffset) + 1 : highWatermark, highWatermark]
  }
  return records.map(({ offset, key, value, headers, timestamp }) => ({
    offset: Number(offset),
    value: value && Buffer.from(value).toString(),
    content: JSON.stringify([key, value && Buffer.from(value).toString(), headers, timestamp]),
  }))
}

/**
 * @param {Cluster} cluster
 * @param {string} topic
 */
const valuesOf = async (cluster, topic) => (await recordsOf(cluster, topic)).map(({ value }) => value)

/**
 * @param {Cluster} cluster
 * @param {string} groupId
 * @param {string} topic
 */
async function offsetsOf(cluster, groupId, topic) {
  const [{ partitions }] = await cluster
    .kafka()
    .admin()
    .fetchOffsets({ groupId, topics: [topic] })
  return partitions
}

/**
 * The group with the checkpoints.
 * @param {Cluster} from
 */
const progressGroup = async (from) => `tabmq-migrate.${(await from.kafka().admin().describeCluster()).clusterId}`

/**
 * Migrates until a request has been carried out whose response never comes.
 * @param {Parameters<typeof migrate>[0] & { to: Cluster }} options
 */
async function interrupt(options, api = 'Produce', afterRequests = 0) {
  const { to } = options
  const ending = new AbortController()
  const topic = options.topics[0]
  if (afterRequests > 0) to.injectFault({ api, topic, delayMs: 1, count: afterRequests })
  const fault = to.injectFault({ api, topic, delayMs: 60_000 })
  fault.fired({ signal: ending.signal }).then(
    () => ending.abort(),
    () => {},
  )
  try {
    await migrate({ ...options, signal: ending.signal })
    return false
  } catch (error) {
    if (error.name !== 'AbortError') throw error
    return true
  } finally {
    ending.abort()
    to.clearFaults()
  }
}

/**
 * @param {number} seed
 * @returns {(bound: number) => number}
 */
const randomFrom = (seed) => (bound) => (seed = (seed * 48271) % 2147483647) % bound

test(
  'a random log that is interrupted again and again has each committed record once, and groups go on at the same record',
  { tags: ['quick'] },
  async () => {
    const topic = 'random'
    const { from, to, source, options } = await setUp(topic, { 'max.message.bytes': '700', 'retention.ms': '-1' })
    const random = randomFrom(55)
    const plain = source.producer()
    const shop = source.producer({ transactionalId: 'shop' })
    let count = 0
    /** @param {number} batches */
    const fill = async (batches) => {
      for (let n = 0; n < batches; n++) {
        const kind = /** @type {const} */ (['send', 'commit', 'abort'])[random(3)]
        const messages = Array.from({ length: 1 + random(3) }, () => ({
          key: random(4) ? `key ${random(5)}` : null,
          value: kind === 'abort' ? 'aborted' : random(8) ? `${count++} ${'x'.repeat(random(120))}` : null,
          headers: random(2) ? { tags: ['b', 'a', 'b'], none: null } : {},
          timestamp: 1_600_000_000_000 + random(1000),
        }))
        const batch = { topic, messages, compression: Object.values(CompressionTypes)[random(2) * random(5)] }
        if (kind === 'send') await plain.send(batch)
        else {
          const transaction = await shop.transaction()
          await transaction.send(batch)
          await plain.send({ topic, messages: [{ value: 'between' }] })
          await transaction[kind]()
        }
      }
    }
    for (let round = 0; round < 2; round++) {
      await fill(8)
      assert.ok(await interrupt(options, 'OffsetCommit'))
      // A run's first batch is sent alone, and the later ones together.
      for (let n = 0; n < 2; n++) assert.ok(await interrupt(options, 'Produce'))
      for (let isLeft = true; isLeft;) isLeft = await interrupt(options, 'Produce', 1)
    }
    const committed = (await recordsOf(from, topic)).filter(({ value }) => value !== 'aborted')
    assert.deepEqual(
      (await recordsOf(to, topic)).map(({ offset, content }) => [offset, content]),
      committed.map(({ content }, at) => [at, content]),
    )
    // The source's retention must not move the offsets of the remaining records.
    const start = committed[3].offset
    await source.admin().deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: String(start) }] })
    const offsets = Array.from({ length: 12 }, (_, n) => (n > 0 ? start + random(committed.at(-1).offset - start) : 0))
    offsets.push(Number((await source.admin().fetchTopicOffsets(topic))[0].high))
    for (const [n, offset] of offsets.entries())
      await source
        .admin()
        .setOffsets({ groupId: `random-${n}`, topic, partitions: [{ partition: 0, offset: String(offset) }] })
    await assert.rejects(migrate(options), /deleted records that the target still has, below offset 3 of partition 0/)
    assert.equal((await migrate({ ...options, allowLoss: true })).copied.records, 0)
    for (const [n, offset] of offsets.entries()) {
      const [found] = await offsetsOf(to, `random-${n}`, topic)
      assert.equal(
        Number(found.offset),
        committed.filter((record) => record.offset < offset).length,
        `offset ${offset}`,
      )
    }
  },
)

test(
  'migrations that run at once, lost responses and refused requests write no record twice',
  { tags: ['ci'] },
  async (t) => {
    const topic = 'raced'
    const { from, to, source, options } = await setUp(topic, { 'max.message.bytes': '1000' }, 2)
    await migrate(options)
    const messages = Array.from({ length: 600 }, (_, n) => ({ partition: n % 2, value: `${n}`.padEnd(200) }))
    await source.producer({ batchSize: 900 }).send({ topic, messages })
    to.injectFault({ api: 'Produce', topic, loseResponse: true, count: 2 })
    to.injectFault({ api: 'Produce', topic, error: 'NOT_ENOUGH_REPLICAS', count: 2 })
    const kafka = await connectKafka({ brokers: await to.listen(), logLevel: logLevel.NOTHING })
    t.after(() => kafka.close())
    await Promise.all([migrate(options), migrate({ ...options, to: kafka }), migrate(options)])
    for (const partition of [0, 1])
      assert.deepEqual(await recordsOf(to, topic, partition), await recordsOf(from, topic, partition))
  },
)

test('a resume is exact although the source has deleted the last copied records, which are all equal', async () => {
  const topic = 'equal'
  const { to, source, options } = await setUp(topic, { 'max.message.bytes': '300' })
  const messages = Array.from({ length: 60 }, () => ({ value: 'x', timestamp: Date.now() - (Date.now() % 1e6) }))
  await source.producer({ batchSize: 200 }).send({ topic, messages })
  assert.ok(await interrupt(options))
  await until('the batch is there', async () => (await recordsOf(to, topic)).length > 0)
  await source.admin().deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '5' }] })
  await migrate({ ...options, allowLoss: true })
  assert.equal((await recordsOf(to, topic)).length, 60)
})

test('without its checkpoint a copy goes on by content, and a newer checkpoint is refused untouched', async () => {
  const topic = 'expired'
  const { from, to, source, target, options } = await setUp(topic)
  const groupId = await progressGroup(from)
  await sendTo(source.producer(), topic, 'a', 'b')
  await migrate(options)
  await target.admin().deleteGroups([groupId])
  await sendTo(source.producer(), topic, 'c')
  assert.equal((await migrate(options)).copied.records, 1)
  assert.deepEqual(await recordsOf(to, topic), await recordsOf(from, topic))

  const partitions = [{ partition: 0, offset: '3', metadata: '{"version":2}' }]
  await target.admin().setOffsets({ groupId, topic, partitions })
  await sendTo(source.producer(), topic, 'd')
  await assert.rejects(migrate(options), /has version 2, and this tabmq reads up to version 1/)
  assert.deepEqual(await offsetsOf(to, groupId, topic), partitions)
  assert.deepEqual(await valuesOf(to, topic), ['a', 'b', 'c'])
})

test('records of others are a conflict', async () => {
  const topic = 'used'
  const { to, source, target, options } = await setUp(topic)
  await sendTo(source.producer(), topic, 'a')
  await migrate(options)
  await sendTo(target.producer(), topic, 'of an application')
  await assert.rejects(migrate(options), /other records in partition 0/)
  await sendTo(source.producer(), topic, 'b')
  await assert.rejects(migrate(options), /other records in partition 0 of topic 'used' from offset 1 on/)
  assert.deepEqual(await valuesOf(to, topic), ['a', 'of an application'])

  // This record ends exactly where the pending batch would have ended.
  const other = await setUp('taken')
  await sendTo(source.producer(), 'taken', 'a')
  assert.ok(await interrupt(other.options, 'OffsetCommit'))
  await sendTo(target.producer(), 'taken', 'of an application')
  await assert.rejects(migrate(other.options), /already has records in partition 0 of topic 'taken'/)
})

test('verification names a record that the target has lost or changed', async () => {
  const topic = 'checked'
  const { from, source, target, options } = await setUp(topic)
  const messages = [...'abc'].map((value) => ({ value, timestamp: Date.now() }))
  await source.producer().send({ topic, messages })
  await migrate(options)
  const admin = target.admin()
  const groupId = await progressGroup(from)
  const [checkpoint] = await offsetsOf(options.to, groupId, topic)
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '1' }] })
  await assert.rejects(
    migrate(options),
    /partition 0 of topic 'checked' differs: the target lacks the record at offset 0/,
  )

  await admin.deleteTopics({ topics: [topic] })
  await admin.createTopics({ topics: [{ topic }] })
  await target.producer().send({ topic, messages: messages.with(1, { ...messages[1], value: 'B' }) })
  const [{ topicId }] = (await admin.describeTopics({ topics: [topic] })).topics
  const fields = JSON.parse(checkpoint.metadata)
  const metadata = JSON.stringify({ ...fields, topics: [fields.topics[0], topicId] })
  await admin.setOffsets({ groupId, topic, partitions: [{ ...checkpoint, metadata }] })
  await assert.rejects(
    migrate(options),
    /the record at offset 1 of the target is not the one at offset 1 of the source/,
  )
})

test('a topic that both clusters compact between two runs is caught up, verified and translated', async () => {
  const topic = 'compacted'
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }
  const { from, to, source, options } = await setUp(topic, configs)
  const producer = source.producer()
  let count = 0
  /**
   * Each batch begins a segment.
   * @param {string} keys
   */
  const send = (keys) => {
    const messages = [...keys].map((key) => ({ key, value: `${count++}`, timestamp: 1_600_000_000_000 + 10 * count }))
    return producer.send({ topic, messages })
  }
  /**
   * @param {Cluster} cluster
   * @param {number} records
   */
  const compacted = (cluster, records) =>
    until('the topic is compacted', async () => (await recordsOf(cluster, topic)).length === records)
  for (const keys of ['abcab', 'deda', 'f']) await send(keys)
  await compacted(from, 6)
  await migrate(options)
  for (const keys of ['bgeg', 'h']) await send(keys)
  await compacted(from, 8)
  const records = await recordsOf(from, topic)
  for (const { offset } of records)
    await source
      .admin()
      .setOffsets({ groupId: `at-${offset}`, topic, partitions: [{ partition: 0, offset: String(offset) }] })
  assert.equal((await migrate(options)).copied.records, 4)
  for (const keys of ['ca', 'i']) await send(keys)
  await compacted(from, 9)
  const copies = await recordsOf(to, topic)
  for (const { offset, value } of records) {
    const [found] = await offsetsOf(to, `at-${offset}`, topic)
    assert.equal(copies.find((copy) => copy.offset === Number(found.offset))?.value, value)
  }
  assert.equal((await migrate(options)).copied.records, 3)
  await until('the target has compacted', async () => (await recordsOf(to, topic)).length < 13)
  assert.equal((await migrate(options)).copied.records, 0)
})

test('merged batches fit into small segments', async () => {
  const topic = 'segments'
  const { from, to, source, options } = await setUp(topic, { 'segment.bytes': '1024' })
  for (const letter of 'abc') await sendTo(source.producer(), topic, letter.repeat(600))
  await migrate(options)
  assert.deepEqual(await recordsOf(to, topic), await recordsOf(from, topic))
})

test('an open transaction is waited for with a warning, and a large record is copied', async () => {
  const topic = 'open'
  const { to, source, options } = await setUp(topic, { 'max.message.bytes': '4000000' })
  const value = 'x'.repeat(3_000_000)
  const transaction = await source.producer({ transactionalId: 'slow' }).transaction()
  await transaction.send({ topic, messages: [{ value }] })
  /** @type {Promise<void> | undefined} */
  let committing
  await migrate({
    ...options,
    onWarning(text) {
      if (text.includes('waits until an open transaction in open-0')) committing = transaction.commit()
    },
  })
  await committing
  assert.deepEqual(await valuesOf(to, topic), [value])
})

test("a topic that the source replaces after the plan does not get the old one's offsets", async () => {
  const topic = 'replaced'
  const { source, options } = await setUp(topic)
  const onPlan = async () => {
    await source.admin().deleteTopics({ topics: [topic] })
    await setUp(topic)
  }
  await assert.rejects(migrate({ ...options, onPlan }), /topic 'replaced' has been deleted during the migration/)
})

test('records that the source deletes before they are copied get a warning', async () => {
  const topic = 'overtaken'
  const { source, options } = await setUp(topic)
  const send = () => source.producer().send({ topic, messages: [{ value: 'a' }, { value: 'b' }] })
  await send()
  await migrate(options)
  await send()
  await source.admin().deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '3' }] })
  const { copied, warnings } = await migrate({ ...options, allowLoss: true })
  assert.equal(copied.records, 1)
  assert.match(warnings.join(), /The source has deleted records of topic 'overtaken'/)
})
