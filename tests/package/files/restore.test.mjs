// A file is restored whole, or it is refused and the cluster is as it was.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate'
import { checkTopicFiles } from '../../../dist/sdk/node.js'
import { NOTHING, contentsOf, recordsOf } from '../../support/storage/contents.mjs'
import { defer, open, tabmq, until } from '../../support/node.mjs'

/** @typedef {import('../../../dist/sdk/node.js').Cluster} Cluster */

const ALONE = { brokers: 1, config: {} }
const entriesOf = (configs) => Object.entries(configs).map(([name, value]) => ({ name, value }))
const times = (count, make) => Array.from({ length: count }, (_, n) => make(n))
const without = (files, pattern) => Object.fromEntries(Object.entries(files).filter(([path]) => !pattern.test(path)))

/**
 * @param {Cluster} cluster
 * @param {string} topic
 */
const create = (cluster, topic, configs = {}, numPartitions = 1) =>
  cluster
    .kafka()
    .admin()
    .createTopics({
      topics: [{ topic, numPartitions, configEntries: entriesOf({ 'retention.ms': '-1', ...configs }) }],
    })

/**
 * @param {Cluster} cluster
 * @param {number} type
 * @param {string} name
 */
const configure = (cluster, type, name, configs) =>
  cluster
    .kafka()
    .admin()
    .alterConfigs({ resources: [{ type, name, configEntries: entriesOf(configs) }] })

/**
 * Two partitions of three segments with a record each, and two groups.
 * @param {Cluster} cluster
 */
async function fill(cluster) {
  await create(cluster, 't', { 'segment.bytes': '1024' }, 2)
  const producer = cluster.kafka().producer()
  for (let n = 0; n < 6; n++)
    await producer.send({ topic: 't', messages: [{ partition: n % 2, value: String(n).repeat(600) }] })
  await configure(cluster, 32, 'g', { 'share.auto.offset.reset': 'earliest' })
  for (const groupId of ['g', 'h'])
    await cluster
      .kafka()
      .admin()
      .setOffsets({ groupId, topic: 't', partitions: [{ partition: 0, offset: '1' }] })
}

/**
 * A cluster that is empty again, what it had, and its snapshot.
 * @param {import('node:test').TestContext} t
 */
async function saved(t) {
  const cluster = await open(t, ALONE)
  await fill(cluster)
  const before = await contentsOf(cluster)
  const file = await cluster.snapshot()
  await cluster.reset()
  const files = unzipSync(file)
  /** The files with another manifest. */
  const changed = (change, others = files) => {
    const manifest = JSON.parse(strFromU8(files['manifest.json']))
    change(manifest)
    return { ...others, 'manifest.json': strToU8(JSON.stringify(manifest)) }
  }
  return { cluster, before, file, files, changed }
}

test('a snapshot of more than 65,535 files comes back whole', { tags: ['more'] }, async (t) => {
  const cluster = await open(t, ALONE)
  await create(cluster, 't')
  const producer = cluster.kafka().producer({ batchSize: 700 })
  for (let round = 0; round < 22; round++)
    await producer.send({ topic: 't', messages: times(1000, () => ({ value: 'x'.repeat(600) })) })
  await configure(cluster, 2, 't', { 'segment.bytes': '1024' })
  const file = await cluster.snapshot()
  assert.equal(Object.keys(unzipSync(file)).length, 66_002)
  await cluster.reset()
  assert.equal((await cluster.restore(file)).records, 22_000)
  assert.equal((await cluster.kafka().admin().fetchTopicOffsets('t'))[0].high, '22000')
})

test('a flipped bit or a cut gives the same cluster, or a refusal that changes nothing', async (t) => {
  const { cluster, before, file, files } = await saved(t)
  let seed = 28
  const pick = (below) => (seed = (seed * 48271) % 0x7fffffff) % below
  const flipped = (bytes, at = pick(bytes.length), bit = pick(8)) =>
    bytes.map((byte, n) => (n === at ? byte ^ (1 << bit) : byte))
  const logs = Object.keys(files).filter((path) => path.endsWith('.log'))
  /** A .zip with right checksums, of files that were damaged while they were unpacked. */
  const repacked = (damage, path = logs[pick(logs.length)]) =>
    zipSync({ ...files, [path]: damage(files[path]) }, { level: 0 })
  const damaged = [
    flipped(file, Buffer.from(file).indexOf('"0": 1') + 5, 1),
    // archive.test.mjs tries every bit and every cut of a .zip.
    ...times(40, () => flipped(file)),
    ...times(4, () => file.subarray(0, pick(file.length))),
    // No checksum of Kafka's covers the first 17 bytes of a batch.
    ...times(60, () => repacked((log) => flipped(log, pick(24)))),
    ...times(20, () => repacked((log) => log.subarray(0, pick(log.length)))),
  ]
  let refusals = 0
  for (const [index, one] of damaged.entries()) {
    const error = await cluster.restore(one).then(
      () => null,
      (error) => error,
    )
    if (error) {
      assert.match(error.name, /^Tabmq(Snapshot|File)Error$/, `${index}: ${error.message}`)
      refusals++
    }
    assert.deepEqual(await contentsOf(cluster), error ? NOTHING : before, `file ${index}`)
    if (!error) await cluster.reset()
  }
  assert.ok(refusals > 0.6 * damaged.length && refusals < damaged.length, `${refusals} were refused`)
})

test('a file that lacks a part, or differs from its manifest, is refused, also in version 2', async (t) => {
  const { cluster, before, files, changed } = await saved(t)
  const asVersion2 = (manifest) => {
    manifest.version = 2
    for (const field of ['positions', 'missing', 'jobFiles', 'acls']) delete manifest[field]
    for (const field of ['inherited', 'discarded']) delete manifest.topics[0][field]
    manifest.topics[0].partitions = manifest.topics[0].partitions.map(({ start, end }) => ({ start, end }))
    for (const group of manifest.groups) delete group.metadata
  }
  const first = (change) => (manifest) => Object.assign(manifest.topics[0].partitions[0], change)
  const same = () => {}
  const refuses = async (given, message) => {
    await assert.rejects(cluster.restore(zipSync(given)), { message })
    assert.deepEqual(await contentsOf(cluster), NOTHING)
  }
  for (const version of [same, asVersion2])
    for (const [gone, change, message] of /** @type {[RegExp, Function, RegExp][]} */ ([
      [/t-0\/0+\./, same, /^topics\/t\/t-0\/leader-epoch-checkpoint, .* offsets 0 to 0 is missing/],
      [/t-0\/0+1\./, same, /^topics\/t\/t-0\/0+2\.log, .* offsets 1 to 1 is missing/],
      [/t-0\/0+2\./, same, /partitions\[0\]\.end: .* t: 3 ≠ 2/],
      [/t-0\/(0+\.|leader)/, same, /missing: topics\/t\/t-0\/leader-epoch-checkpoint/],
      [/t-1\//, same, /topics\[0\]\.partitions: .* t: 2 ≠ 1/],
      [/t-0\//, same, /partition 0 is missing/],
      [/^$/, first({ end: 5000 }), /partitions\[0\]\.end: .* t: 5000 ≠ 3/],
      [/^$/, first({ start: 2 }), /partitions\[0\]\.start: .* t: 2 ≠ 0/],
      [/^$/, (manifest) => manifest.groups.push(manifest.groups[0]), /groups\[2\]\.group: missing or invalid/],
      [/^$/, ({ groups }) => (groups[0].offsets.t[''] = 0), /groups\[0\]\.offsets\.t\.: missing or invalid/],
    ]))
      await refuses(
        changed((manifest) => [version(manifest), change(manifest)], without(files, gone)),
        message,
      )
  for (const [change, message] of /** @type {[Function, RegExp][]} */ ([
    [first({ end: 2 }), /end: .* t: 2 ≠ 3/],
    [first({ records: 4 }), /records: .* t: 4 ≠ 3/],
    [first({ bytes: 1 }), /bytes: .* t: 1 ≠ \d+/],
    [(manifest) => manifest.topics[0].partitions.pop(), /partitions: .* t: 1 ≠ 2/],
    [(manifest) => Object.assign(manifest, { version: 12, news: true }), /version: made by a newer version/],
    ...[0, '3', null, 1.5].map((version) => [
      (manifest) => (manifest.version = version),
      /version: missing or invalid/,
    ]),
  ]))
    await refuses(changed(change), message)
  const padded = (bytes) => ({ ...files, 'manifest.json': strToU8(strFromU8(files['manifest.json']).padEnd(bytes)) })
  await assert.rejects(cluster.restore(zipSync(padded(64e6 + 1), { level: 0 })), /larger than the limit: 64 MB/)
  // Unpacking would find that the file is shorter than its header says, so this error shows that nothing is unpacked.
  const inflating = Buffer.from(zipSync({ 'manifest.json': strToU8('{}') }))
  inflating.writeUInt32LE(1.8e9, inflating.indexOf('PK\x01\x02') + 24)
  await assert.rejects(cluster.restore(inflating), /larger than the limit: 64 MB/)
  const inFolder = Object.fromEntries(Object.entries(files).map(([path, bytes]) => [`shop.tabmq/${path}`, bytes]))
  for (const whole of [changed(asVersion2), padded(64e6), { ...inFolder, 'shop.tabmq/.DS_Store': strToU8('x') }]) {
    await cluster.restore(zipSync(whole, { level: 0 }))
    assert.deepEqual(await contentsOf(cluster), before)
    await cluster.reset()
  }
})

test('a restore that fails or is cancelled half way leaves topics, groups and configs as they were', async (t) => {
  const { cluster, file, changed } = await saved(t)
  await create(cluster, 'mine')
  await configure(cluster, 32, 'g', { 'share.auto.offset.reset': 'latest' })
  const admin = cluster.kafka().admin()
  await admin.setOffsets({ groupId: 'h', topic: 'mine', partitions: [{ partition: 0, offset: '0' }] })
  const before = await contentsOf(cluster)
  for (const change of [
    ({ groups }) => (groups[1].type = 'share'),
    ({ groups }) => (groups[1].configs['no.such.config'] = '1'),
    ({ topics }) => (topics[0].configs['cleanup.policy'] = 'shred'),
  ]) {
    await assert.rejects(cluster.restore(zipSync(changed(change))), { name: 'KafkaJSProtocolError' })
    await until(
      'the offsets of the deleted topic are gone',
      async () => (await contentsOf(cluster)).groups.h.length === 1,
    )
    assert.deepEqual(await contentsOf(cluster), before)
  }
  // Cancelled while the request that creates the topic is on its way.
  const abort = new AbortController()
  const onProgress = ({ phase }) => phase === 'writing' && queueMicrotask(() => abort.abort())
  await assert.rejects(cluster.restore(file, { signal: abort.signal, onProgress }), { name: 'AbortError' })
  assert.deepEqual(await contentsOf(cluster), before)
})

test('a restore that cannot be undone names what is left', async (t) => {
  const cluster = await open(t, ALONE)
  for (const topic of ['a', 'b']) await create(cluster, topic)
  const file = await cluster.snapshot()
  await cluster.reset()
  const onProgress = ({ phase, topic }) => phase === 'writing' && topic === 'b' && cluster.close()
  await assert.rejects(cluster.restore(file, { onProgress }), { why: 'leftOver', names: ['a'] })
})

test('a snapshot keeps the metadata of commits', async (t) => {
  const cluster = await open(t, ALONE)
  await fill(cluster)
  const consumer = cluster.kafka().consumer({ groupId: 'noted' })
  await consumer.subscribe({ topics: ['t'] })
  await consumer.run({ autoCommit: false, eachMessage: async () => {} })
  await consumer.commitOffsets([{ topic: 't', partition: 1, offset: '2', metadata: '{"행":7}' }])
  await consumer.disconnect()
  const before = await contentsOf(cluster)
  const file = await cluster.snapshot()
  assert.deepEqual(before.groups.noted, ['t-1 2 {"행":7}'])
  await cluster.reset()
  await cluster.restore(file)
  assert.deepEqual(await contentsOf(cluster), before)
})

test("records come back as they were stored, whatever their topic's configs say of new records", async (t) => {
  const cluster = await open(t)
  const producer = cluster.kafka().producer()
  const forever = '9223372036854775807'
  const cases = {
    stamped: [{ 'message.timestamp.type': 'LogAppendTime' }, {}, {}],
    old: [{}, { timestamp: '1000' }, { 'message.timestamp.before.max.ms': '60000' }],
    ahead: [
      { 'message.timestamp.after.max.ms': forever },
      { timestamp: '4000000000000' },
      { 'message.timestamp.after.max.ms': '0' },
    ],
    large: [{}, { value: 'x'.repeat(5000) }, { 'max.message.bytes': '1000', 'segment.bytes': '1024' }],
    keyless: [{}, {}, { 'cleanup.policy': 'compact', 'min.compaction.lag.ms': '3600000' }],
    replicated: [{ 'min.insync.replicas': '3' }, {}, {}],
  }
  for (const [topic, [first, message, later]] of Object.entries(cases)) {
    await create(cluster, topic, first)
    await producer.send({ topic, messages: [{ value: 'v', ...message }] })
    await configure(cluster, 2, topic, { ...later, 'retention.bytes': '123456' })
  }
  const before = await until('the brokers have the configs', async () => {
    const found = await contentsOf(cluster)
    return Object.values(found.topics).every(({ configs }) => configs['retention.bytes']) && found
  })
  const file = await cluster.snapshot()
  const other = await open(t, { name: 'other', brokers: 1, config: { 'log.message.timestamp.type': 'LogAppendTime' } })
  await other.restore(file)
  assert.deepEqual(await contentsOf(other), before)
  await other.importTopic('copy', await cluster.exportTopic('ahead'))
  assert.equal((await recordsOf(other, 'copy'))[0].length, 1)
})

test('a record of 20 MB, 20,000 headers of one name, and a topic with the name of a Mac folder come back', async (t) => {
  const cluster = await open(t, ALONE)
  const topic = '__MACOSX'
  await create(cluster, topic, { 'max.message.bytes': '30000000' })
  const messages = [{ value: new Uint8Array(20e6), headers: { tag: times(20_000, String) } }]
  await cluster.kafka().producer().send({ topic, messages })
  const other = await open(t, ALONE)
  await other.restore(await cluster.snapshot())
  for await (const { message } of other.kafka().consumer({ topic, from: 'earliest' })) {
    assert.deepEqual([message.value.length, message.headers.tag.length], [20e6, 20_000])
    break
  }
})

test('an import refuses files that show a missing segment, unless the checkpoint is left out too', async (t) => {
  const cluster = await open(t, ALONE)
  await fill(cluster)
  const files = await cluster.exportTopic('t')
  const withLaterEpoch = { ...files, 't-0/leader-epoch-checkpoint': strToU8('0\n2\n0 0\n1 3\n') }
  assert.equal((await checkTopicFiles(withLaterEpoch)).records, 6)
  for (const offset of [0, 1, 2]) {
    const lacking = without(withLaterEpoch, new RegExp(`t-0/0+${offset}\\.`))
    const refusal = { name: 'TabmqFileError', message: new RegExp(`offsets ${offset} to ${offset} is missing`) }
    await assert.rejects(checkTopicFiles(lacking), refusal)
    await assert.rejects(cluster.importTopic('copy', lacking), refusal)
    assert.equal((await checkTopicFiles(without(lacking, /checkpoint/))).records, 5)
  }
  assert.deepEqual(await cluster.kafka().admin().listTopics(), ['t'])
})

test(
  'the check of a file that inflates to 15 GB can be cancelled, and a late fault is named with its byte',
  { tags: ['more'] },
  async (t) => {
    const cluster = await open(t, ALONE)
    await cluster
      .kafka()
      .producer()
      .send({ topic: 't', compression: 1, messages: [{ value: new Uint8Array(5e6) }] })
    const path = 't-0/00000000000000000000.log'
    const { [path]: batch } = await cluster.exportTopic('t')
    const logOf = (count) => {
      const log = Buffer.concat(Array(count).fill(batch))
      for (let n = 0; n < count; n++) log.writeBigInt64BE(BigInt(n), n * batch.length)
      return log
    }
    const abort = new AbortController()
    const checking = checkTopicFiles({ [path]: logOf(3000) }, { signal: abort.signal })
    setTimeout(() => abort.abort())
    await assert.rejects(checking, { name: 'AbortError' })
    const log = logOf(3)
    assert.equal((await checkTopicFiles({ [path]: Buffer.concat([log, Buffer.alloc(100)]) })).records, 3)
    await assert.rejects(checkTopicFiles({ [path]: log.subarray(0, -1) }), {
      byte: 2 * batch.length,
      message: /cut short/,
    })
    log.writeBigInt64BE(0n, 2 * batch.length)
    await assert.rejects(checkTopicFiles({ [path]: log }), {
      byte: 2 * batch.length,
      message: /at least 2 was expected/,
    })
  },
)

test('--load refuses a changed file with one sentence', async (t) => {
  const file = Buffer.from((await saved(t)).file)
  file[file.indexOf('"0": 1') + 5] ^= 2
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-'))
  defer(t, () => rm(folder, { recursive: true }))
  await writeFile(join(folder, 'a.zip'), file)
  const { child, printed } = tabmq(t, '--port', '0', '--load', join(folder, 'a.zip'))
  await until('the command has said something', () => printed.out || printed.err)
  assert.match(printed.err, /^tabmq: --load: .*manifest\.json is damaged: its checksum is wrong\n$/)
  assert.equal(child.exitCode ?? (await once(child, 'exit'))[0], 2)
})
