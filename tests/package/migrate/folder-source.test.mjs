// A data folder as the source of migrate.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { gunzipSync } from 'node:zlib'
import { connectKafka, migrate } from '../../../dist/sdk/node.js'
import { contentsOf } from '../../support/storage/contents.mjs'
import { fromRoot, open, sendTo, until } from '../../support/node.mjs'
import { flipped } from '../files/tools.mjs'
import { contentsOf as filesOf, scratch } from '../../support/storage/folders.mjs'
import { TMPDIR, inProcess, openOne, stateOf, temporaryFolders, valuesIn } from './source-tools.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

/**
 * A closed folder with the topic `orders`.
 * @param {TestContext} t
 * @param {string[]} values one batch each
 * @param {{ dataDir?: string, clusterId?: string }} [options]
 */
async function folderWith(t, values, { dataDir = scratch(t), ...options } = {}) {
  const cluster = await openOne(t, { dataDir, topics: ['orders:1'], ...options })
  const producer = cluster.kafka().producer()
  for (const value of values) await sendTo(producer, 'orders', value)
  await cluster.close()
  return dataDir
}

/**
 * @param {TestContext} t
 * @param {string} folder
 */
function copyOf(t, folder) {
  const copy = scratch(t)
  fs.cpSync(folder, copy, { recursive: true })
  return copy
}

test('the folder of a killed cluster is migrated as it is, and stays unchanged', async (t) => {
  const dataDir = scratch(t)
  const { closed, printed } = inProcess(
    t,
    async ({ createCluster }, dataDir) => {
      const config = { 'log.retention.ms': 3600_000, 'log.segment.bytes': 2000 }
      const kafka = (await createCluster({ dataDir, config, topics: ['orders:1', 'state:1:1:compact'] })).kafka()
      const producer = kafka.producer()
      for (const value of ['a', 'b', 'c'])
        for (const topic of ['orders', 'state'])
          await producer.send({ topic, messages: [{ key: 'k', value: value.padEnd(1500), timestamp: '1000' }] })
      const open = await kafka.producer({ transactionalId: 'billing', transactionTimeout: 900_000 }).transaction()
      await open.send({ topic: 'orders', messages: [{ value: 'open' }] })
      await producer.send({ topic: 'orders', messages: [{ value: 'last' }] })
      process.kill(process.pid, 'SIGKILL')
    },
    [dataDir],
  )
  assert.deepEqual(await closed, [null, 'SIGKILL'], printed.err)
  // A start would now delete and compact at once.
  const file = join(dataDir, 'tabmq.json')
  const { checksum: _, ...stored } = JSON.parse(fs.readFileSync(file, 'utf8'))
  Object.assign(stored.catalog.settings.config, {
    'log.retention.check.interval.ms': '1',
    'log.cleaner.backoff.ms': '1',
  })
  fs.writeFileSync(file, JSON.stringify(stored))

  const before = stateOf(dataDir)
  const to = await openOne(t, { config: { 'log.cleaner.enable': false } })
  const { warnings } = await migrate({ from: dataDir, to })
  assert.deepEqual(await valuesIn(to, 'orders'), ['a', 'b', 'c', 'last'])
  assert.deepEqual(await valuesIn(to, 'state'), ['a', 'b', 'c'])
  assert.equal((await contentsOf(to)).topics.orders.configs['retention.ms'], '3600000')
  assert.match(warnings.join('\n'), /transactions that were open .*'billing'/)
  assert.equal((await migrate({ from: dataDir, to })).copied.records, 0)
  assert.deepEqual([stateOf(dataDir), temporaryFolders()], [before, []])
})

test('with a stopped broker, all that was acknowledged or committed is migrated', async (t) => {
  const dataDir = scratch(t)
  const cluster = await open(t, { dataDir })
  const kafka = cluster.kafka()
  await kafka.admin().createTopics({
    topics: [
      { topic: 'alone', replicaAssignment: [{ partition: 0, replicas: [3] }] },
      {
        topic: 'strict',
        replicaAssignment: [{ partition: 0, replicas: [1, 2, 3] }],
        configEntries: [{ name: 'min.insync.replicas', value: '3' }],
      },
    ],
  })
  const transaction = await kafka.producer({ transactionalId: 'billing' }).transaction()
  await sendTo(transaction, 'alone', 'committed without a marker')
  await cluster.stop(3)
  await transaction.commit()
  const messages = [{ value: 'above the high watermark' }]
  await kafka.producer({ idempotent: false }).send({ topic: 'strict', acks: 1, messages })
  const bytesOn = async (/** @type {number} */ broker) =>
    (await kafka.admin().describeLogDirs(broker)).replicas.find(({ topic }) => topic === 'strict')?.bytes
  await until('the follower has the record', async () => (await bytesOn(1)) === (await bytesOn(2)))
  assert.equal((await kafka.admin().listOffsets({ topic: 'strict' }))[0].offset, '0')
  await cluster.close()

  const before = stateOf(dataDir)
  const to = await openOne(t)
  await migrate({ from: dataDir, to })
  assert.deepEqual(await valuesIn(to, 'alone'), ['committed without a marker'])
  assert.deepEqual(await valuesIn(to, 'strict'), ['above the high watermark'])
  assert.deepEqual(stateOf(dataDir), before)
})

test('a folder that is in use, or is opened meanwhile, is refused', async (t) => {
  const from = await folderWith(t, ['one'])
  const to = await openOne(t)
  const running = await openOne(t, { dataDir: from })
  await assert.rejects(migrate({ from, to }), /is in use by process \d+.* give its address/)
  await running.close()
  const onPlan = () => openOne(t, { dataDir: from })
  await assert.rejects(migrate({ from, to, onPlan }), /was opened during the migration by process \d+.* its address/)

  const other = await folderWith(t, [])
  const briefly = () => folderWith(t, ['two'], { dataDir: other })
  await assert.rejects(migrate({ from: other, to, dryRun: true, onPlan: briefly }), /during the migration/)
  assert.deepEqual(temporaryFolders(), [])
})

test('a path that is no source is refused, and nothing is created', async (t) => {
  const empty = scratch(t)
  const to = await openOne(t)
  await assert.rejects(migrate({ from: join(empty, 'none'), to }), /none does not exist/)
  await assert.rejects(migrate({ from: 'amqp://ann:secret@localhost', to }), { message: /^from: is an address[^@]*$/ })
  await assert.rejects(migrate({ from: empty, to }), /is not a data folder of tabmq/)
  assert.deepEqual(fs.readdirSync(empty), [])
  fs.writeFileSync(join(empty, 'tabmq.json'), '{"format":"tabmq","version":99}')
  await assert.rejects(migrate({ from: empty, to }), /needs a newer version of tabmq. It stays as it is.$/)
  await assert.rejects(migrate({ from: join(empty, 'tabmq.json'), to }), { name: 'TabmqSnapshotError', why: 'zip' })

  fs.writeFileSync(join(empty, 'tabmq.json'), '{"format":"tabmq","version":3,"catalog":{}}')
  t.after(() => (process.env.TMPDIR = TMPDIR))
  process.env.TMPDIR = empty
  await assert.rejects(migrate({ from: empty, to }), /inside the data folder.* Set TMPDIR/)
})

test("a running source's lost commits need consent, and a hole is no old record", async (t) => {
  t.mock.method(console, 'warn', () => {})
  const dataDir = scratch(t)
  const cluster = await openOne(t, {
    dataDir,
    config: { 'offsets.topic.num.partitions': 1, 'log.retention.hours': 24 },
    topics: ['orders', 'whole'],
  })
  await sendTo(cluster.kafka().producer(), 'orders', '<lost>')
  const partitions = [{ partition: 0, offset: '0' }]
  await cluster.kafka().admin().setOffsets({ groupId: '<lost>', topic: 'whole', partitions })
  await cluster.close()
  for (const [name, bytes] of filesOf(dataDir))
    if (name.endsWith('.log') && bytes.includes('<lost>')) fs.rmSync(join(dataDir, name))
  const running = await openOne(t, { dataDir })
  const to = await openOne(t)
  const from = await connectKafka({ brokers: await running.listen() })
  t.after(() => from.close())
  await assert.rejects(migrate({ from, to, topics: ['whole'] }), /'__consumer_offsets': damage/)
  await migrate({ from, to, topics: ['whole'], groups: [] })
  assert.doesNotMatch((await migrate({ from, to, allowLoss: true })).warnings.join(), /older than/)
  await to.reset()
  await to.restore(await running.snapshot())
  assert.equal((await contentsOf(to)).topics.orders.configs['retention.ms'], '86400000')
})

test("damage points to salvage even if the copy ends before the broker's report arrives", async (t) => {
  t.mock.method(console, 'warn', () => {})
  const from = scratch(t)
  const to = await openOne(t)
  const cluster = await openOne(t, { dataDir: from, config: { 'log.segment.bytes': 2000 }, topics: ['orders:1'] })
  for (const value of ['a', '<lost>', 'c']) await sendTo(cluster.kafka().producer(), 'orders', value.padEnd(1500))
  await cluster.close()
  for (const [name, bytes] of filesOf(from))
    if (name.endsWith('.log') && bytes.includes('<lost>'))
      fs.writeFileSync(join(from, name), flipped(bytes, bytes.indexOf('<lost>')))
  const { emit } = Worker.prototype
  /**
   * @this {Worker}
   * @param {string} name
   * @param {{ type?: string }} [message]
   */
  function emitLate(name, message) {
    if (message?.type !== 'events') return emit.call(this, name, message)
    return Boolean(setTimeout(() => emit.call(this, name, message), 500))
  }
  const onPlan = () => t.mock.method(Worker.prototype, 'emit', emitLate)
  await assert.rejects(migrate({ from, to, onPlan }), /npx tabmq salvage/)
})

test('damage stops the migration and points to salvage, unless another replica is intact', async (t) => {
  t.mock.method(console, 'warn', () => {})
  const values = ['first', 'second', 'third'].map((value) => `<${value}>`)
  const filled = async (/** @type {number} */ brokers) => {
    const dataDir = scratch(t)
    const config = { 'log.segment.bytes': 2000, 'offsets.topic.num.partitions': 1 }
    const cluster = await open(t, { dataDir, brokers, config, topics: [`orders:1:${brokers}`] })
    for (const value of values) await sendTo(cluster.kafka().producer(), 'orders', value.padEnd(1500))
    const partitions = [{ partition: 0, offset: '1' }]
    await cluster.kafka().admin().setOffsets({ groupId: 'the-readers', topic: 'orders', partitions })
    await cluster.close()
    return dataDir
  }
  /**
   * Changes the files with a text.
   * @param {string} text
   * @param {(bytes: Buffer) => Buffer} [change]
   */
  const damage =
    (text, change = (bytes) => flipped(bytes, bytes.indexOf(text))) =>
    (/** @type {string} */ folder) => {
      for (const [name, bytes] of filesOf(folder))
        if (name.endsWith('.log') && bytes.includes(text)) fs.writeFileSync(join(folder, name), change(bytes))
    }
  const remove = (/** @type {string} */ name) => (/** @type {string} */ folder) =>
    fs.rmSync(join(folder, name), { recursive: true })
  const one = await filled(1)
  const three = await filled(3)
  for (const [name, whole, harm] of /** @type {const} */ ([
    ['a closed segment', one, damage('<second>')],
    ['the end of a log', one, damage('<third>', (bytes) => bytes.subarray(0, 100))],
    ["a group's offsets", one, damage('the-readers')],
    ['the index', one, remove('broker-1/index')],
    ['the catalog', one, remove('tabmq.json')],
    ["the only broker's folder", one, remove('broker-1')],
    ['the folder of one of three brokers', three, remove('broker-2')],
  ])) {
    const from = copyOf(t, whole)
    const to = await openOne(t)
    harm(from)
    const before = stateOf(from)
    await assert.rejects(migrate({ from, to }), ({ message }) => message.includes(`npx tabmq salvage ${from} `), name)
    assert.deepEqual([stateOf(from), temporaryFolders()], [before, []], name)
    await to.close()
  }
  // A hole needs consent, whichever way the records are read.
  damage('<second>')(one)
  const running = await openOne(t, { dataDir: copyOf(t, one) })
  const remote = await connectKafka({ brokers: await running.listen() })
  t.after(() => remote.close())
  for (const from of [one, remote, await running.snapshot()]) {
    const to = await openOne(t)
    await assert.rejects(migrate({ from, to }), /damage/)
    const { leftOut } = await migrate({ from, to, allowLoss: true })
    assert.match(leftOut[0].text, /damage has destroyed records of partition 0 in the source, at offset 1/)
    assert.deepEqual(await valuesIn(to, 'orders'), ['<first>', '<third>'])
  }
  // Whichever leads, the copy meets the damage of a leader or of none.
  for (const broker of [1, 2]) damage('<second>')(join(three, `broker-${broker}`))
  const to = await openOne(t)
  await migrate({ from: three, to })
  assert.deepEqual(await valuesIn(to, 'orders'), values)
})

test('a folder that has grown is continued, but a diverged copy and another cluster with its id are conflicts', async (t) => {
  const from = await folderWith(t, ['one'], { clusterId: 'shop' })
  const to = await openOne(t)
  const copy = await folderWith(t, ['other', 'more'], { dataDir: copyOf(t, from) })
  await migrate({ from, to })
  await folderWith(t, ['two'], { dataDir: from })
  assert.equal((await migrate({ from, to })).copied.records, 1)
  for (const other of [copy, await folderWith(t, ['a', 'b', 'c'], { clusterId: 'shop' })])
    await assert.rejects(migrate({ from: other, to }), ({ plan }) => plan?.conflicts[0].name === 'orders')
  assert.deepEqual(await valuesIn(to, 'orders'), ['one', 'two'])
})

test('the topics of an interrupted restore are left out', async (t) => {
  const dataDir = scratch(t)
  const warn = t.mock.method(console, 'warn', () => {})
  const cluster = await openOne(t, { dataDir, topics: ['orders', 'half', '__tabmq_restore'] })
  const value = JSON.stringify({ topic: 'half', newest: Date.now() })
  await cluster
    .kafka()
    .producer()
    .send({ topic: '__tabmq_restore', messages: [{ key: 'tabmq restore 1', value }] })
  await cluster.close()
  const before = stateOf(dataDir)
  const to = await openOne(t)
  await migrate({ from: dataDir, to })
  assert.deepEqual([await to.kafka().admin().listTopics(), stateOf(dataDir)], [['orders'], before])
  assert.match(warn.mock.calls[0].arguments[0], /interrupted, so its topics were removed: half/)
})

for (const path of ['formats/folder-1.json.gz', '3576a2af/folder.json.gz'])
  test(`the folder of a release is migrated without an upgrade: ${path}`, async (t) => {
    const { contents, files } = JSON.parse(gunzipSync(fs.readFileSync(fromRoot(`tests/releases/${path}`))).toString())
    const from = scratch(t)
    for (const [name, bytes] of Object.entries(files)) {
      fs.mkdirSync(dirname(join(from, name)), { recursive: true })
      fs.writeFileSync(join(from, name), bytes, 'base64')
    }
    const before = stateOf(from)
    const to = await openOne(t, { config: { 'log.cleaner.enable': false } })
    await migrate({ from, to })
    const values = contents.topics.orders.partitions.flat().map(({ value }) => value?.trimEnd())
    assert.deepEqual([await valuesIn(to, 'orders'), stateOf(from)], [values, before])
  })

test('the temporary folder is private, and is removed on Ctrl-C, or by the next run after a kill', async (t) => {
  const from = await folderWith(t, ['one'])
  const before = stateOf(from)
  async function started() {
    const run = inProcess(
      t,
      async ({ createCluster, migrate }, from) => {
        const onPlan = () => new Promise(() => console.log('planned'))
        await migrate({ from, to: await createCluster(), onPlan })
      },
      [from],
    )
    await until('the plan is made', () => run.printed.out.includes('planned'))
    return run
  }
  const [interrupted, killed] = await Promise.all([started(), started()])
  const modes = temporaryFolders().map((name) => fs.statSync(join(TMPDIR, name)).mode & 0o777)
  assert.deepEqual(modes, [0o700, 0o700])
  killed.child.kill('SIGKILL')
  await killed.closed
  await migrate({ from, to: await openOne(t), dryRun: true })
  assert.deepEqual(
    temporaryFolders().map((name) => name.split('-')[2]),
    [String(interrupted.child.pid)],
  )
  interrupted.child.kill('SIGINT')
  assert.deepEqual(await interrupted.closed, [null, 'SIGINT'])
  assert.deepEqual([temporaryFolders(), stateOf(from)], [[], before])
})
