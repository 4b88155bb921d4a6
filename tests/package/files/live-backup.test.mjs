// Snapshots and exports of logs that are written, compacted and trimmed while they are read.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { strFromU8, unzipSync } from 'fflate'
import { contentsOf, recordsOf } from '../../support/storage/contents.mjs'
import { open, sendTo, until } from '../../support/node.mjs'
import { filesIn, scratch, valuesOf } from '../../support/storage/folders.mjs'
import { numberFrom } from '../../support/variables.mjs'
import { flipped } from './tools.mjs'

const EAGER = { brokers: 1, config: { 'log.cleaner.backoff.ms': 20, 'log.retention.check.interval.ms': 50 } }
const STILL = { brokers: 1, config: { 'log.cleaner.enable': false, 'log.retention.check.interval.ms': 3_600_000 } }
const COMPACTED = { 'cleanup.policy': 'compact', 'segment.ms': 20, 'min.cleanable.dirty.ratio': 0 }
const times = (count, make) => Array.from({ length: count }, (_, n) => make(n))
const spec = (topic, configs) => ({
  topic,
  numPartitions: 1,
  configEntries: Object.entries(configs).map(([name, value]) => ({ name, value: String(value) })),
})

const SEED = numberFrom('SEED', 1)

test(`backups during writes, compaction, retention and transactions are complete (SEED=${SEED})`, async (t) => {
  let seed = SEED
  const pick = (below) => (seed = (seed * 48271) % 0x7fffffff) % below
  const topics = [spec('table', COMPACTED), spec('ring', { 'retention.bytes': 1.5e6, 'segment.bytes': 3e5 })]
  const cluster = await open(t, { ...EAGER, topics })
  const producer = cluster.kafka().producer()
  const till = cluster.kafka().producer({ transactionalId: 'till' })
  // These take several reads, so the cleaner gets to the other keys first.
  for (let n = 0; n < 4; n++)
    await producer.send({ topic: 'table', messages: [{ key: `idle ${n}`, value: ' '.repeat(600_000) }] })
  /** The table after each committed step. */
  const states = [Object.fromEntries(times(4, (n) => [`idle ${n}`, '']))]
  let steps = 0
  let isOver = false
  const traffic = (async () => {
    for (; !isOver; steps++) {
      const messages = times(6, () => ({ key: `key ${pick(10)}`, value: pick(6) ? String(steps) : null }))
      const outcome = [undefined, 'commit', 'abort'][pick(3)]
      const sender = outcome ? await till.transaction() : producer
      await sender.send({ topic: 'table', messages })
      if (outcome) await sender[outcome]()
      if (outcome !== 'abort') states.push(applied(messages, states.at(-1)))
      await sendTo(producer, 'ring', String(steps).padEnd(pick(280_000)))
    }
  })()
  const backups = []
  try {
    await until('retention has begun', () => steps > 20)
    for (let round = 0; round < 4; round++) {
      cluster.injectFault({ api: 'Fetch', delayMs: 400, count: 8 })
      const before = { state: states.length - 1, steps }
      const [file, files] = await Promise.all([cluster.snapshot(), cluster.exportTopic('table')])
      const [{ low }] = await cluster.kafka().admin().fetchTopicOffsets('ring')
      backups.push({ before, file, files, low: Number(low) })
    }
  } finally {
    isOver = true
    await traffic
  }
  const copy = await open(t, STILL)
  const textOf = (state) => Object.entries(state).sort().join(';')
  for (const { before, file, files, low } of backups) {
    await copy.reset()
    await copy.restore(file)
    await copy.importTopic('exported', files, { committedOnly: true })
    for (const topic of ['table', 'exported']) {
      const found = textOf(applied((await recordsOf(copy, topic))[0]))
      assert.ok(states.slice(before.state).map(textOf).includes(found), `${topic} never was ${found}`)
    }
    const ring = (await recordsOf(copy, 'ring'))[0].map(({ value }) => Number(value))
    assert.deepEqual(
      ring,
      times(ring.length, (n) => ring[0] + n),
    )
    assert.ok(low >= before.steps || (ring[0] <= low && ring.at(-1) >= before.steps - 1), `${low}: ${ring}`)
  }
})

function applied(records, before = {}) {
  const table = { ...before, ...Object.fromEntries(records.map(({ key, value }) => [key, value?.trim()])) }
  return Object.fromEntries(Object.entries(table).filter(([, value]) => value !== undefined))
}

test('a table that is written again and trimmed during a snapshot, like the journal, has only its live keys', async (t) => {
  const topic = 'table'
  const cluster = await open(t, {
    ...STILL,
    topics: [spec(topic, { 'cleanup.policy': 'compact,delete', 'segment.bytes': 4e5 })],
  })
  const admin = cluster.kafka().admin()
  const producer = cluster.kafka().producer()
  for (let n = 0; n < 30; n++) await producer.send({ topic, messages: [{ key: String(n), value: ' '.repeat(3e5) }] })
  const fault = cluster.injectFault({ api: 'Fetch', delayMs: 500, count: 'always' })
  const saving = cluster.snapshot()
  await fault.fired()
  await producer.send({ topic, messages: [{ key: '29', value: 'moved' }] })
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '30' }] })
  const file = await saving
  assert.notDeepEqual(JSON.parse(strFromU8(unzipSync(file)['manifest.json'])).topics[0].discarded, [])
  await cluster.reset()
  await cluster.restore(file)
  assert.deepEqual(applied((await recordsOf(cluster, topic))[0]), { 29: 'moved' })
})

test('a topic gets the configs that it had from its brokers, but no retention that would empty it', async (t) => {
  const config = { ...STILL.config, 'log.retention.hours': 24, 'message.max.bytes': 5000 }
  const cluster = await open(t, { ...STILL, config })
  const copy = await open(t, STILL)
  const producer = cluster.kafka().producer()
  for (const topic of ['old', 'fresh']) await producer.send({ topic, messages: [{ value: 'old', timestamp: '1000' }] })
  await sendTo(producer, 'fresh', 'fresh')
  await copy.restore(await cluster.snapshot())
  const { fresh, old } = (await contentsOf(copy)).topics
  assert.deepEqual(fresh.configs, { 'retention.ms': '86400000', 'max.message.bytes': '5000' })
  assert.deepEqual(old.configs, { ...fresh.configs, 'retention.ms': '-1' })
})

test('a snapshot goes on behind a hole and lists it, also when the loss is accepted', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const dataDir = scratch(t)
  const first = await open(t, { ...STILL, dataDir, topics: [spec('orders', { 'segment.bytes': 1024 })] })
  // The hole is between two files of the snapshot.
  for (const values of [['first'.padEnd(930)], ['rotten', 'too'], ['last']])
    await sendTo(first.kafka().producer(), 'orders', ...values)
  await first.close()
  for (const path of filesIn(dataDir).map((name) => join(dataDir, name))) {
    const bytes = fs.readFileSync(path)
    if (bytes.includes('rotten')) fs.writeFileSync(path, flipped(bytes, bytes.indexOf('rotten')))
  }
  const cluster = await open(t, { ...STILL, dataDir })
  const copy = await open(t, STILL)
  for (let round = 0; round < 2; round++) {
    const { missing } = await copy.restore(await cluster.snapshot())
    assert.deepEqual(missing, [{ topic: 'orders', partition: 0, from: 1, to: 3 }])
    assert.deepEqual(
      (await valuesOf(copy, 'orders')).map((value) => String(value).trim()),
      ['first', 'last'],
    )
    await Promise.all([copy.reset(), cluster.acceptLoss()])
  }
  assert.equal((await copy.importTopic('orders', await cluster.exportTopic('orders'))).records, 2)
  assert.match(warn.mock.calls.map((call) => call.arguments[0]).join(), /the export lacks .*: orders-0, offsets 1 to 2/)
})
