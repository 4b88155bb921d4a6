// `createCluster({ dataDir })` and `tabmq --data-dir`: what is acknowledged outlives the process.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { TabmqClusterInUseError, createCluster } from '../../../../dist/sdk/node.js'
import { COMMAND, defer, fromRoot, kafkajs, open, sendTo, until } from '../../../support/node.mjs'
import { contentsOf, filesIn, scratch, valuesOf } from '../../../support/storage/folders.mjs'
import { client } from '../../../support/queues/queue-ports.mjs'
import { numberFrom } from '../../../support/variables.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const KILL_ROUNDS = numberFrom('TABMQ_KILL_ROUNDS', 3)
const MIB = 1 << 20
const ONE = { brokers: 1, config: {} }

/**
 * Runs the command on a folder.
 * @param {TestContext} t
 * @param {string} folder
 * @param {string[]} [options]
 */
async function command(t, folder, options = [], env = {}) {
  const args = [COMMAND, '--data-dir', folder, '--port', '0', '--profile', 'lab', ...options]
  const child = spawn(process.execPath, args, { env: { ...process.env, ...env } })
  const exited = once(child, 'exit')
  const kill = () => (child.kill('SIGKILL'), exited)
  defer(t, kill)
  let printed = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (printed += text))
  const address = () => /^broker 1 is at (\S+)\n/m.exec(printed)?.[1]
  await until('the command listens', () => address() ?? (child.exitCode !== null && assert.fail(printed)))
  return { brokers: [String(address())], pid: child.pid, kill, printed: () => printed }
}

/** @param {Parameters<typeof valuesOf>} args */
const textsOf = async (...args) => (await valuesOf(...args)).map(String)

test(
  'a reopened folder has its brokers, settings, records, offsets and queues, until it is destroyed',
  { tags: ['quick'] },
  async (t) => {
    const dataDir = join(scratch(t), 'a folder', 'with a path that is too long for the address of a socket'.repeat(2))
    const first = await open(t, { dataDir })
    const admin = first.kafka().admin()
    await sendTo(first.kafka().producer(), 'orders', 'a', 'b')
    await admin.setOffsets({ groupId: 'shipping', topic: 'orders', partitions: [{ partition: 0, offset: '1' }] })
    const { channel } = await client(t, (await first.listen({ amqpPort: 0 })).amqpUrl)
    await channel.assertQueue('jobs', { durable: true })
    channel.sendToQueue('jobs', Buffer.from('kept'), { persistent: true })
    await channel.waitForConfirms()
    await first.kill(1)
    await first.start(1)
    const added = await first.addBroker()
    const { clusterId } = await admin.describeCluster()
    await first.close()

    await assert.rejects(createCluster({ dataDir, brokers: 2 }), { name: 'TabmqOptionError' })
    const second = await open(t, { dataDir, brokers: undefined, profile: undefined, config: {} })
    assert.deepEqual([second.settings, second.brokers().length], [first.settings, 4])
    assert.equal((await second.kafka().admin().describeCluster()).clusterId, clusterId)
    assert.deepEqual(await textsOf(second, 'orders'), ['a', 'b'])
    const [{ partitions }] = await second.kafka().admin().fetchOffsets({ groupId: 'shipping' })
    assert.equal(partitions[0].offset, '1')
    const again = await client(t, (await second.listen({ amqpPort: 0 })).amqpUrl)
    assert.equal(String(Object(await again.channel.get('jobs')).content), 'kept')
    await second.decommission(added)
    assert.equal(fs.existsSync(join(dataDir, `broker-${added}`)), false)
    fs.writeFileSync(join(dataDir, 'notes.txt'), 'mine')
    await second.destroy()
    assert.deepEqual(fs.readdirSync(dataDir), ['notes.txt'])
  },
)

test('kill -9 while producing loses nothing that was acknowledged', { timeout: KILL_ROUNDS * 20_000 }, async (t) => {
  const dataDir = scratch(t)
  /** @type {string[]} */
  const acked = []
  for (let round = 0; round < KILL_ROUNDS; round++) {
    const configs = ['num.partitions=3', 'log.segment.bytes=200000'].flatMap((config) => ['--config', config])
    const { brokers, kill } = await command(t, dataDir, ['--brokers', '1', ...configs])
    let isKilled = false
    const writers = [0, 1, 2].map(async (writer) => {
      const producer = kafkajs(brokers, { retry: { retries: 0 } }).producer()
      for (let sent = 0; !isKilled; sent++) {
        const values = [0, 1, 2, 3].map((at) => `${round}/${writer}/${sent}/${at}`)
        const messages = values.map((value) => ({ value: value.padEnd(1 + ((sent * 997) % 9000)) }))
        const sending = producer.connect().then(() => producer.send({ topic: 'load', messages }))
        if (await sending.catch(() => false)) acked.push(...values)
      }
      await producer.disconnect()
    })
    const wanted = acked.length + 400 + 137 * round
    await until('records are acknowledged', () => acked.length >= wanted).finally(async () => {
      await kill()
      isKilled = true
    })
    await Promise.all(writers)
  }
  const stored = (await textsOf(await open(t, { dataDir, ...ONE }), 'load')).map((value) => value.trim())
  const distinct = new Set(stored)
  assert.equal(distinct.size, stored.length)
  assert.deepEqual(
    acked.filter((value) => !distinct.has(value)),
    [],
  )
})

test('a torn last write costs no earlier record, in the index as in a data file', async (t) => {
  const dataDir = scratch(t)
  const pathOf = (/** @type {string} */ value) =>
    join(dataDir, String(contentsOf(dataDir).findLast(([, bytes]) => bytes.includes(value))?.[0]))
  const tears = [
    // Only the seal is lost.
    () => fs.truncateSync(pathOf('the last'), fs.statSync(pathOf('the last')).size - 7),
    () => fs.appendFileSync(pathOf('the last'), 'half a chunk'),
    () => fs.appendFileSync(join(dataDir, 'broker-1/index'), 'half an entry of the index'),
  ]
  let cluster = await open(t, { dataDir, ...ONE })
  const expected = []
  for (const tear of tears) {
    for (const value of ['whole', 'the last']) await sendTo(cluster.kafka().producer(), 'orders', value)
    expected.push('whole', 'the last')
    await cluster.close()
    tear()
    cluster = await open(t, { dataDir, ...ONE })
    assert.deepEqual(await textsOf(cluster, 'orders'), expected)
  }
})

test('a damaged metadata log of the only voter is refused, and no topic is deleted', async (t) => {
  const dataDir = scratch(t)
  const first = await open(t, { dataDir, ...ONE })
  await sendTo(first.kafka().producer(), 'orders', 'kept')
  await first.close()
  const [name, whole] = contentsOf(dataDir).find(([name, bytes]) => name.endsWith('.log') && bytes.includes('orders'))
  const flipped = (at) => whole.map((byte, index) => (index === at ? byte ^ 1 : byte))
  for (const bytes of [
    flipped(60),
    flipped(whole.indexOf('orders')),
    flipped(whole.length - 20),
    whole.subarray(0, -1),
    null,
  ]) {
    if (bytes) fs.writeFileSync(join(dataDir, name), bytes)
    else fs.rmSync(join(dataDir, name))
    const before = contentsOf(dataDir)
    await assert.rejects(createCluster({ dataDir }), {
      name: 'TabmqStartError',
      message: /metadata log.*; the (files stay as they are|data stays as it is)/,
    })
    assert.deepEqual(contentsOf(dataDir), before)
  }
  fs.writeFileSync(join(dataDir, name), whole)
  assert.deepEqual(await textsOf(await open(t, { dataDir, ...ONE }), 'orders'), ['kept'])
})

test('the same command starts again on its folder, and a refused one leaves no cluster', async (t) => {
  const dataDir = scratch(t)
  const file = join(scratch(t), 'snapshot.zip')
  const source = await open(t, ONE)
  await sendTo(source.kafka().producer(), 'orders', 'loaded')
  fs.writeFileSync(file, await source.snapshot())
  await assert.rejects(createCluster({ dataDir, topics: ['a:1:3'] }), /more replicas than the cluster has brokers/)
  await (await command(t, dataDir, ['--brokers', '3', '--load', file])).kill()
  const { printed, kill } = await command(t, dataDir, ['--load', file])
  await until('the command is ready', () => /^ready$/m.test(printed()))
  assert.match(printed(), /broker 3 is at[^]*has loaded .* at an earlier start/)
  await kill()
})

test('a full disk refuses records, loses none, opens again, and has room after a deletion', async (t) => {
  const dataDir = scratch(t)
  const NODE_OPTIONS = `--require ${JSON.stringify(fromRoot('tests/package/node/folders/small-disk.cjs'))}`
  const disk = { NODE_OPTIONS, TABMQ_DISK: dataDir, TABMQ_DISK_BYTES: String(8 * MIB) }
  const first = await command(t, dataDir, ['--brokers', '1'], disk)
  const patient = kafkajs(first.brokers).producer()
  const hasty = kafkajs(first.brokers, { retry: { retries: 0 } }).producer()
  await Promise.all([patient.connect(), hasty.connect()])
  const messages = [{ value: Buffer.alloc(100_000) }]
  await patient.send({ topic: 'load', messages })
  let acked = 1
  await assert.rejects(async () => {
    for (; acked < 100; acked++) await hasty.send({ topic: 'load', messages })
  }, /Disk error/)
  await until('the command says why', () => first.printed().includes("disk of the broker's data folder is full"))
  await Promise.all([patient.disconnect(), hasty.disconnect(), first.kill()])

  const kafka = kafkajs((await command(t, dataDir, [], disk)).brokers)
  const admin = kafka.admin()
  const producer = kafka.producer()
  await Promise.all([admin.connect(), producer.connect()])
  assert.equal((await admin.fetchTopicOffsets('load'))[0].high, String(acked))
  await admin.deleteTopics({ topics: ['load'] })
  for (let sent = 0; sent < 10; sent++) await producer.send({ topic: 'more', messages })
  await Promise.all([admin.disconnect(), producer.disconnect()])
})

test('a folder has one cluster at a time, and the lock of a killed process is taken over', async (t) => {
  const dataDir = scratch(t)
  const { pid, kill } = await command(t, dataDir, ['--brokers', '1'])
  const message = `The data folder ${dataDir} is in use by process ${pid}. Close its cluster, or choose another folder.`
  await assert.rejects(createCluster({ dataDir }), { name: 'TabmqClusterInUseError', message })
  await kill()
  const contenders = await Promise.allSettled([1, 2, 3].map(() => open(t, { dataDir, ...ONE })))
  const opened = contenders.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  assert.equal(opened.length, 1)
  for (const result of contenders) if ('reason' in result) assert(result.reason instanceof TabmqClusterInUseError)
  const waiting = open(t, { dataDir, ...ONE, wait: true })
  await opened[0].close()
  await (await waiting).close()
  assert.deepEqual(fs.readdirSync(dataDir).sort(), ['broker-1', 'tabmq.json'])
})

test('a foreign, newer or damaged folder is refused untouched', async (t) => {
  for (const [name, text, message] of /** @type {const} */ ([
    ['notes.txt', 'mine', /neither empty nor a cluster's: it has notes\.txt/],
    ['tabmq.json', '{"format":"tabmq","version":7}', /has version 7, not 6, and needs a newer version of tabmq/],
    ['tabmq.json', '{"format":"tab', /damaged: .*JSON/],
  ])) {
    const dataDir = scratch(t)
    fs.writeFileSync(join(dataDir, name), text)
    await assert.rejects(createCluster({ dataDir }), { name: 'TabmqStartError', message })
    assert.deepEqual([fs.readdirSync(dataDir), contentsOf(dataDir)], [[name], [[name, Buffer.from(text)]]])
    await assert.rejects(createCluster({ dataDir: join(dataDir, name) }), /can't be used: EEXIST/)
  }
})

test('a tabmq.json that an editor has saved with a byte order mark opens', async (t) => {
  const dataDir = scratch(t)
  const path = join(dataDir, 'tabmq.json')
  await (await open(t, { dataDir, ...ONE })).close()
  const text = () => `\ufeff${fs.readFileSync(path, 'utf8')}`
  for (const encoding of /** @type {const} */ (['utf8', 'utf16le'])) {
    fs.writeFileSync(path, text(), encoding)
    await (await open(t, { dataDir, ...ONE })).close()
  }
})

test('retention and reset free the disk, and a snapshot comes back', async (t) => {
  const dataDir = scratch(t)
  const config = { 'log.retention.check.interval.ms': 100, 'log.segment.bytes': MIB }
  const cluster = await open(t, { dataDir, brokers: 1, config })
  const producer = cluster.kafka().producer()
  const admin = cluster.kafka().admin()
  await sendTo(producer, 'orders', 'kept')
  const file = await cluster.snapshot()
  const empty = (await cluster.storage()).usage
  const grown = async () => (await cluster.storage()).usage - empty
  for (let sent = 0; sent < 16; sent++) await sendTo(producer, 'load', 'x'.repeat(500_000))
  assert((await grown()) > 8_000_000)
  const configEntries = [{ name: 'retention.bytes', value: String(2 * MIB) }]
  await admin.alterConfigs({ validateOnly: false, resources: [{ type: 2, name: 'load', configEntries }] })
  await until('retention has deleted files', async () => (await grown()) < 4 * MIB)
  await cluster.reset()
  await until('the reset has deleted files', async () => (await grown()) < MIB / 4)
  await cluster.restore(file)
  await cluster.close()
  assert.deepEqual(await textsOf(await open(t, { dataDir, ...ONE }), 'orders'), ['kept'])
})

test(
  'neither memory nor open files grow with 1,000 partitions and 400 MB in a folder',
  { tags: ['more'] },
  async (t) => {
    const dataDir = scratch(t)
    const openFiles = () => fs.readdirSync('/dev/fd').length
    const before = openFiles()
    const cluster = await open(t, { dataDir, brokers: 1, config: { 'num.partitions': 1000 } })
    const producer = cluster.kafka().producer()
    const value = new Uint8Array(20_000)
    const messages = Array.from({ length: 1000 }, (_, partition) => ({ partition, value }))
    for (let round = 0; round < 20; round++) await producer.send({ topic: 'wide', messages })
    assert(filesIn(dataDir).length > 1000 && openFiles() < before + 160, `${openFiles()} files are open`)
    const [{ memoryBytes }] = cluster.brokers()
    assert(memoryBytes < 160 * MIB, `the broker has ${memoryBytes} bytes`)
    await cluster.close()
    assert.equal((await valuesOf(await open(t, { dataDir, ...ONE }), 'wide')).length, 20_000)
  },
)

test('deleted data is gone from a path with Korean letters, and the target of a link stays', async (t) => {
  const dataDir = join(scratch(t), '홍길동')
  const other = scratch(t)
  fs.writeFileSync(join(other, 'kept'), '')
  const cluster = await open(t, { dataDir, ...ONE })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  fs.symlinkSync(other, join(dataDir, 'broker-1', 'link'), 'junction')
  await cluster.destroy()
  assert.deepEqual([fs.readdirSync(dataDir), fs.readdirSync(other)], [[], ['kept']])
})
