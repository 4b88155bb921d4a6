// A stored cluster deletes nothing by age unless somebody has set a retention, and its copies keep the records too.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { connectKafka, migrate, mirror } from '../../../../dist/sdk/node.js'
import { defer, fromRoot, tabmq, until } from '../../../support/node.mjs'
import { side, withPolicy } from '../../../support/migrate/clusters.mjs'
import { inProcess } from '../../migrate/source-tools.mjs'
import { configsOf, warningsOf } from '../../../support/options.mjs'
import { scratch } from '../../../support/storage/folders.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {Awaited<ReturnType<typeof side>>} Side */

const DAY_MS = 86_400_000
const WEEK = String(7 * DAY_MS)
const WALL_CLOCK = fromRoot('tests/package/node/clock/wall-clock.cjs')
const EAGER = { 'log.retention.check.interval.ms': 50, 'offsets.retention.check.interval.ms': 50 }

/** @param {TestContext} t */
const stored = (t, config = {}) => side(t, { dataDir: scratch(t), config })
const retentionOf = async (/** @type {Pick<Side, 'admin'>} */ { admin }, topic = 'orders') =>
  (await configsOf(admin, topic))['retention.ms']
const countOf = async (/** @type {Side} */ { admin }, topic = 'orders') =>
  (await admin.fetchTopicOffsets(topic)).reduce((sum, { low, high }) => sum + Number(high) - Number(low), 0)

/**
 * Sends a record of last month, and one of today.
 * @param {Side} cluster
 */
const sendOldAndNew = (cluster, topic = 'orders') =>
  cluster.send(topic, { value: 'old', timestamp: Date.now() - 30 * DAY_MS }, 'new')

/**
 * Waits until the broker has checked its logs and its offsets.
 * @param {Side} cluster
 */
async function checked(cluster) {
  await cluster.create('brief', { 'retention.ms': 1 })
  await cluster.send('brief', 'gone')
  // The check of the offsets deletes a group that has neither members nor offsets.
  const consumer = cluster.kafka.consumer({ groupId: 'visitor' })
  await consumer.subscribe({ topics: ['brief'] })
  await consumer.run({ autoCommit: false, eachMessage: async () => {} })
  const isListed = async () => (await cluster.admin.listGroups()).groups.some(({ groupId }) => groupId === 'visitor')
  await until('the group exists', isListed)
  await consumer.disconnect()
  await until('both checks have run', async () => (await countOf(cluster, 'brief')) === 0 && !(await isListed()))
}

/**
 * The retention of a topic while the command runs with a config file.
 * @param {TestContext} t
 * @param {string} dataDir
 * @param {string} file
 */
async function retentionWith(t, dataDir, file, ...more) {
  const flags = ['--config-file', file, '--data-dir', dataDir, '--port', '0', '--topic', 'orders', ...more]
  const { child, printed, closed } = tabmq(t, ...flags)
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  const kafka = await connectKafka({ brokers: [String(/^broker 1 is at (\S+)$/m.exec(printed.out)?.[1])] })
  defer(t, () => kafka.close())
  const retention = await retentionOf({ admin: kafka.admin() })
  await kafka.close()
  child.kill('SIGINT')
  await closed
  return retention
}

test('records and offsets outlast a month, until a retention is set', async (t) => {
  const dataDir = scratch(t)
  const { closed, printed } = inProcess(
    t,
    async ({ createCluster }, dataDir, clock) => {
      const { moveDate } = await import(clock)
      moveDate(-30 * 24)
      const cluster = await createCluster({
        dataDir,
        topics: ['orders'],
        config: { 'offsets.topic.num.partitions': 1 },
      })
      const kafka = cluster.kafka()
      await kafka.producer().send({ topic: 'orders', messages: [{ value: 'billed' }, { value: 'unread' }] })
      const partitions = [{ partition: 0, offset: '1' }]
      await kafka.admin().setOffsets({ groupId: 'billing', topic: 'orders', partitions })
      await cluster.close()
    },
    [dataDir, pathToFileURL(WALL_CLOCK).href],
    { NODE_OPTIONS: `--require ${JSON.stringify(WALL_CLOCK)}` },
  )
  assert.equal((await closed)[0], 0, printed.err)

  const later = await side(t, { dataDir, profile: 'test', config: EAGER })
  await checked(later)
  assert.deepEqual([await countOf(later), (await later.committed('billing', 'orders')).offset], [2, '1'])
  await later.alter('', { 'log.retention.ms': DAY_MS }, 4)
  await until('the dynamic config has deleted the records', async () => (await countOf(later)) === 0)
  await later.cluster.close()

  const limited = await side(t, { dataDir, config: { 'offsets.retention.minutes': 60 } })
  await until('the offset has expired', async () => (await limited.committed('billing', 'orders')).offset === '-1')
})

test("each name of the retention replaces the default, and Kafka's week holds in memory and with a file", async (t) => {
  const dataDir = scratch(t)
  const file = join(scratch(t), 'server.properties')
  fs.writeFileSync(file, 'num.partitions=2\n')
  assert.equal(await retentionWith(t, dataDir, file), WEEK)
  await migrate({ from: dataDir, to: (await side(t, {})).cluster, dryRun: true })
  assert.equal(await retentionWith(t, dataDir, file), WEEK, 'a migration only reads the folder')

  for (const [config, expected] of /** @type {const} */ ([
    [{}, '-1'],
    [{ 'log.retention.hours': 2 }, '7200000'],
    [{ 'log.retention.minutes': 2 }, '120000'],
    [{ 'log.retention.ms': 2 }, '2'],
    [{ 'log.retention.ms': null }, '-1'],
  ])) {
    const folder = await side(t, { dataDir, config })
    assert.equal(await retentionOf(folder), expected, JSON.stringify(config))
    await folder.cluster.close()
  }
  assert.equal(await retentionWith(t, dataDir, file), '-1', 'the folder has run without the file')

  const memory = await side(t, { topics: ['orders'] })
  assert.equal(await retentionOf(memory), WEEK)
})

test(
  'a file that describes no Kafka broker, or comes to a folder later, brings no retention',
  { tags: ['more'] },
  async (t) => {
    const dataDir = scratch(t)
    const project = scratch(t)
    fs.writeFileSync(join(project, 'compose.yaml'), 'services:\n  rabbit:\n    image: rabbitmq:4\n')
    fs.writeFileSync(join(project, 'server.properties'), 'num.partitions=2\n')
    fs.writeFileSync(join(project, 'brief.properties'), 'log.retention.minutes=2\n')
    const start = (/** @type {string} */ name) => retentionWith(t, dataDir, join(project, name))
    assert.equal(await start('compose.yaml'), '-1')
    assert.equal(await start('server.properties'), '-1')
    assert.equal(await start('server.properties'), '-1')
    assert.equal(await start('brief.properties'), '120000')
    assert.equal(await start('server.properties'), '-1')
    const unset = ['--unset-config', 'log.retention.hours']
    assert.equal(await retentionWith(t, dataDir, join(project, 'server.properties'), ...unset), '-1')
  },
)

test('copies between a stored cluster and one with the defaults of Kafka', async (t) => {
  const [folder, memory] = await Promise.all([stored(t, EAGER), side(t, { config: EAGER })])
  t.beforeEach(() => Promise.all([folder, memory].map(({ cluster }) => cluster.reset())))

  await t.test('a snapshot keeps its old records in memory', async () => {
    await sendOldAndNew(folder)
    await memory.cluster.restore(await folder.cluster.snapshot())
    assert.equal(await retentionOf(memory), '-1')
  })

  await t.test('a restore, a mirror and a migration bring only a retention that somebody has set', async () => {
    await memory.create('chosen', { 'retention.ms': WEEK })
    for (const topic of ['orders', 'chosen']) await memory.send(topic, 'new')
    // A restore in memory must not turn Kafka's default into a config of the topic.
    await memory.cluster.restore(await memory.cluster.snapshot(), { reset: true })
    const ends = { from: memory.cluster, to: folder.cluster, topics: ['orders', 'chosen'] }
    const restore = async () => folder.cluster.restore(await memory.cluster.snapshot())
    for (const copy of [restore, () => mirror(ends), () => migrate(ends)]) {
      await copy()
      assert.deepEqual([await retentionOf(folder), await retentionOf(folder, 'chosen')], ['-1', WEEK])
      await folder.cluster.reset()
    }
  })

  await t.test("Kafka's default does not override a longer retention of the target's brokers", async (t) => {
    const longer = await stored(t, { 'log.retention.hours': 30 * 24 })
    await memory.send('orders', 'new')
    const ends = { from: memory.cluster, to: longer.cluster, topics: ['orders'] }
    const restore = async () => longer.cluster.restore(await memory.cluster.snapshot())
    for (const copy of [restore, () => mirror(ends), () => migrate(ends)]) {
      await copy()
      assert.equal(await retentionOf(longer), String(30 * DAY_MS))
      await longer.cluster.reset()
    }
  })

  await t.test('the plan names the unlimited retention and the offsets that can expire', async () => {
    await folder.create('chosen', { 'retention.ms': -1 })
    await sendOldAndNew(folder)
    await folder.commit('billing', 'orders', 1)
    for (const from of [await folder.cluster.snapshot(), folder.cluster]) {
      const { warnings } = await migrate({ from, to: memory.cluster, dryRun: true })
      assert.match(warnings.join('\n'), /get retention\.ms=-1 on the target: 'orders'\./)
      assert.match(warnings.join('\n'), /offsets\.retention\.minutes/)
    }
    await migrate({ from: folder.cluster, to: memory.cluster })
    await checked(memory)
    assert.deepEqual([await retentionOf(memory), await countOf(memory)], ['-1', 2])
  })

  await t.test('a mirror names the unlimited retention', async (t) => {
    const warnings = warningsOf(t)
    await sendOldAndNew(folder)
    await mirror({ from: folder.cluster, to: memory.cluster, topics: ['orders'] })
    assert.match(warnings.join(), /get retention\.ms=-1 on the target: 'orders'/)
    assert.equal(await retentionOf(memory), '-1')
  })

  await t.test("the target's week needs no consent while no record is older", async (t) => {
    const warnings = warningsOf(t)
    const topics = ['existing', 'policed']
    await sendOldAndNew(folder)
    for (const topic of topics) await folder.send(topic, 'new')
    await memory.create('existing')
    withPolicy(t, memory.admin, ({ configs }) => (configs['retention.ms'] === '-1' ? 'not forever' : undefined))
    const ends = { from: folder.cluster, to: memory.cluster }

    const { copied, leftOut } = await migrate({ ...ends, topics })
    assert.equal(copied.records, 2)
    const noted = leftOut.filter(({ text, losesMessages }) => text.includes('retention.ms=-1') && !losesMessages)
    assert.deepEqual(noted.map(({ name }) => name).sort(), topics)
    await assert.rejects(migrate({ ...ends, topics: ['orders'] }), /refuses retention\.ms=-1.*--allow-loss/)

    await memory.cluster.reset()
    assert.deepEqual(await mirror({ ...ends, topics: ['policed'] }), { records: 1 })
    assert.match(warnings.join(), /refuses retention\.ms=-1 for topic 'policed'/)
    assert.doesNotMatch(warnings.join(), /get retention\.ms=-1/)
    await assert.rejects(mirror({ ...ends, topics: ['orders'] }), /would delete older records/)
  })

  await t.test('an existing topic that would delete the old records is refused', async (t) => {
    warningsOf(t)
    await Promise.all([sendOldAndNew(folder), memory.create('orders')])
    const ends = { from: folder.cluster, to: memory.cluster, topics: ['orders'] }
    await assert.rejects(migrate(ends), /retention\.ms=604800000, the target would delete records/)
    const { message } = await mirror(ends).then(
      () => assert.fail('the mirror has started'),
      (error) => error,
    )
    assert.match(message, /retention\.ms=604800000 on the target, which would delete older records/)
    assert.equal(await countOf(memory), 0)

    await memory.commit(/group '(.+)'/.exec(message)?.[1], 'orders', 1)
    assert.deepEqual(await mirror(ends), { records: 1 })
  })
})
