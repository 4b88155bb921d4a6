// Damage that no replica repairs: consumers read on, and the loss is reported until the user accepts it.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { freePorts, kafkajs, open, sendTo, tabmq, until } from '../../../support/node.mjs'
import { contentsOf, scratch } from '../../../support/storage/folders.mjs'

/** The key and the start of the value of an abort marker. */
const ABORT = Buffer.from([8, 0, 0, 0, 0, 12, 0, 0])

/**
 * Changes every log file that has `text`.
 * @param {(bytes: Buffer, at: number) => Buffer} change
 */
function damage(dataDir, text, change) {
  for (const [name, bytes] of contentsOf(dataDir))
    if (String(name).endsWith('.log') && bytes.includes(text))
      fs.writeFileSync(join(dataDir, String(name)), change(Buffer.from(bytes), bytes.indexOf(text)))
}
const flip = (bytes, at) => bytes.fill(bytes[at] ^ 1, at, at + 1)
const cut = (bytes, at) => bytes.subarray(0, at)
const atAbort = (change) => (bytes, at) => change(bytes, bytes.indexOf(ABORT, at))

/** What kafkajs reads of `orders` with read_committed, up to the value `last`. */
async function consumed(brokers) {
  const consumer = kafkajs(brokers).consumer({ groupId: crypto.randomUUID(), maxWaitTimeInMs: 50 })
  const values = []
  try {
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value).trim()) })
    await until('the last record has come', () => values.includes('last'))
    // A damaged leader steps aside, which may repeat records.
    return [...new Set(values)]
  } finally {
    await consumer.disconnect()
  }
}

const completed = (cluster) =>
  until('the marker is written', async () =>
    (await cluster.kafka().admin().listTransactions()).transactions[0]?.state.startsWith('Complete'),
  )

async function transact(cluster, end, ...values) {
  const producer = cluster.kafka().producer({ transactionalId: 'pay' })
  const transaction = await producer.transaction()
  for (const value of values) await transaction.send({ topic: 'orders', messages: [{ key: value.trim(), value }] })
  await transaction[end]()
  await completed(cluster)
  await producer.disconnect()
}

const optionsOf = (t, brokers) => ({
  brokers,
  dataDir: scratch(t),
  topics: [`orders:1:${brokers}`],
  config: {
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
    'group.initial.rebalance.delay.ms': 0,
  },
})

test('after a power cut, consumers and backups go on, and the loss is reported until it is accepted', async (t) => {
  const options = optionsOf(t, 1)
  const { dataDir } = options
  const first = await open(t, options)
  for (const value of ['first', 'unflushed', 'unflushed too']) await sendTo(first.kafka().producer(), 'orders', value)
  await first.close()
  damage(dataDir, 'unflushed', cut)

  const port = await freePorts(2)
  const control = (path, method = 'GET') => fetch(`http://127.0.0.1:${port + 1}${path}`, { method })
  async function whileServing(work) {
    const { child, printed, closed } = tabmq(
      t,
      '--data-dir',
      dataDir,
      '--port',
      `${port}`,
      '--control-port',
      `${port + 1}`,
    )
    await until('it is ready', () => /^ready$/m.test(printed.out))
    await work(printed)
    child.kill('SIGINT')
    await closed
  }
  async function command(...args) {
    const { printed, closed } = tabmq(t, ...args)
    return `${(await closed)[0]}: ${printed.out}${printed.err}`
  }
  const salvage = () => command('salvage', dataDir, join(scratch(t), 'out.zip'))

  await whileServing(async () => {
    const brokers = [`127.0.0.1:${port}`]
    const producer = kafkajs(brokers).producer()
    const admin = kafkajs(brokers).admin()
    await Promise.all([producer.connect(), admin.connect()])
    for (const value of ['rotten', 'last']) await producer.send({ topic: 'orders', messages: [{ value }] })
    assert.deepEqual(await consumed(brokers), ['first', 'rotten', 'last'])
    const backup = await control('/snapshot')
    assert.ok(backup.ok, await backup.text())
    await admin.fetchTopicOffsets('orders')
    await admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '3' }] })
    await Promise.all([producer.disconnect(), admin.disconnect()])
    assert.match(await command('accept-loss', dataDir), /^1: .*is running.*POST \/accept-loss/)
  })
  assert.match(await salvage(), /^3: [^]*topic orders, partition 0, offsets 1 to 2[^]*accept-loss/)
  assert.match(await command('accept-loss', dataDir), /^0: orders-0 has lost records at offsets 1 to 2/)
  assert.match(await salvage(), /^0: /)

  damage(dataDir, 'rotten', flip)
  await whileServing(async (printed) => {
    const health = await control('/health')
    assert.equal(health.status, 503)
    assert.match((await health.json()).error, /^orders-0 has lost records at offsets 3 to 3.*POST \/accept-loss.*$/)
    assert.match(printed.err, /npx tabmq accept-loss/)
    assert.equal((await control('/accept-loss', 'POST')).status, 200)
    assert.equal((await control('/health')).status, 200)
  })
})

for (const [what, brokers, change, later, killed = []] of /** @type {const} */ ([
  ['has a flipped bit', 1, flip, ['next']],
  ['is cut off', 1, cut, []],
  ['has a flipped bit before the checkpoint', 1, flip, ['a'.padEnd(900_000), 'b'.padEnd(900_000), 'c']],
  ['has a flipped bit on all three replicas', 3, flip, ['next']],
  ['has a flipped bit above the high watermarks of three replicas', 3, flip, [], [1, 2, 3]],
  ['is cut off on all three replicas', 3, cut, []],
]))
  test(
    `a transaction is never served as committed if its abort marker ${what}`,
    { tags: brokers === 1 && later.length === 1 ? [] : ['more'] },
    async (t) => {
      t.mock.method(console, 'warn', () => {})
      const options = optionsOf(t, brokers)
      // After a crash, the index would repair the marker from its copy. It gets none of a write after an unflushed one.
      if (killed.length > 0) Object.assign(options.config, { 'log.flush.interval.messages': 1000 })
      let cluster = await open(t, options)
      await transact(cluster, 'commit', 'first')
      await transact(cluster, 'abort', 'cancelled', 'cancelled too')
      if (later.length > 0) await transact(cluster, 'commit', ...later)
      await Promise.all(killed.map((id) => cluster.kill(id)))
      await cluster.close()
      damage(options.dataDir, 'cancelled', atAbort(change))
      const committed = ['first', ...later.map((value) => value.trim()), 'last']
      const check = async (one) => assert.deepEqual(await consumed([...(await one.listen({ port: 0 }))]), committed)

      cluster = await open(t, options)
      await transact(cluster, 'commit', 'last')
      await check(cluster)
      await until('the loss is listed', () => cluster.losses().length > 0)
      const losses = cluster.losses()
      // These make the log write a checkpoint, so the next start does not scan the hole.
      for (const value of ['x', 'y', 'z']) await transact(cluster, 'abort', value.padEnd(900_000))
      await cluster.close()

      cluster = await open(t, options)
      assert.deepEqual(await cluster.acceptLoss(), losses)
      await cluster.close()

      cluster = await open(t, options)
      await check(cluster)
      const restored = await open(t, { brokers: 1, config: options.config })
      await restored.restore(await cluster.snapshot())
      await check(restored)
      assert.deepEqual(cluster.losses(), [])
    },
  )

for (const { ids, hasCopy } of [
  { ids: [1], hasCopy: true },
  { ids: [1], hasCopy: false },
  { ids: [1, 2, 3], hasCopy: false },
])
  test(`kafkajs commits no aborted record after a crash cuts the marker off on brokers ${ids}, ${hasCopy ? 'with' : 'without'} a copy in the index`, async (t) => {
    t.mock.method(console, 'warn', () => {})
    const options = optionsOf(t, ids.length)
    // The index gets no copy of a write that follows an unflushed one.
    if (!hasCopy) Object.assign(options.config, { 'log.flush.interval.messages': 1000 })
    const cluster = await open(t, options)
    const brokers = [...(await cluster.listen({ port: 0 }))]
    const producer = kafkajs(brokers).producer({ transactionalId: 'pay' })
    t.after(() => producer.disconnect())
    await producer.connect()
    async function send(value, end) {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'orders', messages: [{ value }] })
      await transaction[end]()
    }
    const informed = new Set()
    cluster.on('event', (event) => {
      if (event.type === 'partitionProgress' && event.topic === 'orders' && event.highWatermark === 2)
        informed.add(event.broker)
    })
    await send('cancelled', 'abort')
    await until('every replica knows that the marker is committed', () => informed.size === ids.length)
    await completed(cluster)
    await Promise.all(ids.map((id) => cluster.kill(id)))
    damage(options.dataDir, 'cancelled', atAbort(cut))
    await Promise.all(ids.map((id) => cluster.start(id)))
    await completed(cluster)
    await send('last', 'commit')
    assert.deepEqual(await consumed(brokers), ['last'])
    if (hasCopy) assert.deepEqual(cluster.losses(), [])
    else await until('the loss is listed', () => cluster.losses().length > 0)
  })

test('a withheld transaction replaces no value in a compaction, nor in that of its backup', async (t) => {
  t.mock.method(console, 'warn', () => {})
  const options = optionsOf(t, 1)
  Object.assign(options.config, { 'log.cleaner.backoff.ms': 20 })
  const first = await open(t, options)
  await transact(first, 'commit', 'first')
  // The same key as that of the committed record.
  await transact(first, 'abort', 'first ', 'cancelled')
  await transact(first, 'commit', 'next')
  await first.close()
  damage(options.dataDir, 'cancelled', atAbort(flip))

  const cluster = await open(t, options)
  const restored = await open(t, { brokers: 1, config: options.config })
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
  await cluster
    .kafka()
    .admin()
    .alterConfigs({ validateOnly: false, resources: [{ type: 2, name: 'orders', configEntries }] })
  for (const one of [cluster, restored]) {
    if (one === restored) await restored.restore(await cluster.snapshot())
    let isCompacted = false
    one.on('event', (event) => void (isCompacted ||= event.type === 'logCompacted' && event.topic === 'orders'))
    await until('records are removed', () => transact(one, 'commit', 'last').then(() => isCompacted))
    assert.deepEqual(await consumed([...(await one.listen({ port: 0 }))]), ['first', 'next', 'last'])
  }
})

test('a write to a truncated file stops its broker, and a read reports the loss', async (t) => {
  t.mock.method(console, 'warn', () => {})
  const options = optionsOf(t, 1)
  const cluster = await open(t, options)
  const producer = cluster.kafka({ logLevel: 0 }).producer()
  // After a restart, these are too large to be in memory.
  for (const value of ['first', 'early', 'late', 'newest']) await sendTo(producer, 'orders', value.padEnd(100_000))
  await cluster.stop(1)
  await cluster.start(1)
  await sendTo(producer, 'orders', 'last')
  damage(options.dataDir, 'early', cut)
  const brokers = [...(await cluster.listen({ port: 0 }))]
  assert.ok(!(await consumed(brokers)).includes('early'))
  await until('the loss is listed', () => cluster.losses()[0]?.from === 1)

  const sent = sendTo(producer, 'orders', 'more')
  await until('the broker stops', () => /data was deleted/.test(cluster.brokers()[0].reason))
  await cluster.start(1)
  await Promise.allSettled([sent])
  await until('the whole loss is listed', () => cluster.losses().at(-1).to === 4)
  // The index has a copy of this small record.
  assert.deepEqual((await consumed(brokers)).slice(0, 2), ['first', 'last'])
})

for (const hasCopy of [true, false])
  test(`the newest record is ${hasCopy ? 'repaired' : 'reported as lost'} if its file is truncated before the next write`, async (t) => {
    t.mock.method(console, 'warn', () => {})
    const options = optionsOf(t, 1)
    if (!hasCopy) Object.assign(options.config, { 'log.flush.interval.messages': 1000 })
    const cluster = await open(t, options)
    const producer = cluster.kafka({ logLevel: 0 }).producer()
    for (const value of ['first', 'newest']) await sendTo(producer, 'orders', value)
    damage(options.dataDir, 'newest', cut)
    const sent = Promise.allSettled([sendTo(producer, 'orders', 'more')])
    await until('the broker stops', () => /data was deleted/.test(cluster.brokers()[0].reason))
    await cluster.start(1)
    await sent
    if (!hasCopy) return void (await until('the loss is listed', () => cluster.losses()[0]?.from === 1))
    await sendTo(producer, 'orders', 'last')
    assert.deepEqual((await consumed([...(await cluster.listen({ port: 0 }))])).slice(0, 2), ['first', 'newest'])
    assert.deepEqual(cluster.losses(), [])
  })

test('a damaged batch of records costs its transaction nothing else', async (t) => {
  t.mock.method(console, 'warn', () => {})
  const options = optionsOf(t, 1)
  const first = await open(t, options)
  await transact(first, 'commit', 'first', 'damaged batch', 'last')
  await first.close()
  damage(options.dataDir, 'damaged batch', flip)
  const cluster = await open(t, options)
  assert.deepEqual(await consumed([...(await cluster.listen({ port: 0 }))]), ['first', 'last'])
  assert.deepEqual(cluster.losses(), [{ topic: 'orders', partition: 0, from: 1, to: 2 }])
})
