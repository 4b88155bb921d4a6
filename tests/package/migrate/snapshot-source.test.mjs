// A snapshot as the source of migrate.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { unzipSync, zipSync } from 'fflate'
import { migrate, salvage } from '../../../dist/sdk/node.js'
import { NOTHING, contentsOf, recordsOf } from '../../support/storage/contents.mjs'
import { fromRoot, sendTo } from '../../support/node.mjs'
import { flipped } from '../files/tools.mjs'
import { contentsOf as bytesIn, scratch } from '../../support/storage/folders.mjs'
import { side } from '../../support/migrate/clusters.mjs'
import { TMPDIR, inProcess, openOne, temporaryFolders, valuesIn } from './source-tools.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

/**
 * @param {TestContext} t
 * @param {Uint8Array} bytes
 */
function saved(t, bytes) {
  const path = join(scratch(t), 'snapshot.zip')
  fs.writeFileSync(path, bytes)
  return path
}

/**
 * A cluster with two records in `orders`.
 * @param {TestContext} t
 * @param {Parameters<typeof openOne>[1]} [options]
 */
async function shop(t, options) {
  const cluster = await openOne(t, { topics: ['orders:1'], ...options })
  await sendTo(cluster.kafka().producer(), 'orders', 'first', 'second')
  return cluster
}

test(
  'a snapshot is the same source as bytes, as a file and packed again, and only a later one continues it',
  { tags: ['ci'] },
  async (t) => {
    const cluster = await shop(t, { config: { 'log.retention.ms': 3_600_000 } })
    const to = await openOne(t)
    const bytes = await cluster.snapshot()
    const { copied, warnings } = await migrate({ from: bytes, to })
    assert.match(warnings.join('\n'), /A snapshot has no broker configs/)
    assert.deepEqual([copied.records, (await contentsOf(to)).topics.orders.configs['retention.ms']], [2, '3600000'])
    const deflated = zipSync({ backup: unzipSync(bytes) }, { level: 1 })
    for (const file of [bytes, deflated]) assert.equal((await migrate({ from: saved(t, file), to })).copied.records, 0)

    await sendTo(cluster.kafka().producer(), 'orders', 'third')
    assert.equal((await migrate({ from: await cluster.snapshot(), to })).copied.records, 1)
    // The next snapshot lacks the first records, so it has other offsets.
    await sendTo(cluster.kafka().producer(), 'orders', 'fourth', 'fifth')
    await cluster
      .kafka()
      .admin()
      .deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '2' }] })
    await assert.rejects(
      migrate({ from: await cluster.snapshot(), to }),
      ({ plan }) => plan?.conflicts[0].name === 'orders',
    )
    assert.deepEqual([await valuesIn(to, 'orders'), temporaryFolders()], [['first', 'second', 'third'], []])
  },
)

test("a later snapshot and its cluster advance a group, but replace no application's offset", async (t) => {
  const [source, target] = await Promise.all([side(t), side(t)])
  const move = async (from) => {
    await migrate({ from, to: target.cluster })
    return (await target.committed('billing', 'orders')).offset
  }
  await source.send('orders', 'a', 'b')
  await source.commit('billing', 'orders', 1)
  const first = await source.cluster.snapshot()
  await move(first)
  await source.commit('billing', 'orders', 2)
  assert.equal(await move(await source.cluster.snapshot()), '2')
  await assert.rejects(move(first), /nothing was written:\n.*snapshot has set a later offset \(2 in orders-0\)/)
  await source.send('orders', 'c')
  await source.commit('billing', 'orders', 3)
  assert.equal(await move(source.cluster), '3')
  await target.commit('billing', 'orders', 1)
  await assert.rejects(move(source.cluster), /it has its own offset on the target/)
})

test('the holes of a salvaged snapshot are named, and need no allowLoss', async (t) => {
  const dataDir = scratch(t)
  const cluster = await shop(t, { dataDir })
  for (const value of ['ruined', 'last']) await sendTo(cluster.kafka().producer(), 'orders', value)
  await cluster.close()
  for (const [name, bytes] of bytesIn(dataDir))
    if (bytes.includes('ruined')) fs.writeFileSync(join(dataDir, name), flipped(bytes, bytes.indexOf('ruined')))
  const from = /** @type {Uint8Array} */ ((await salvage({ dataDir })).file)
  const { warnings, copied } = await migrate({ from, to: await openOne(t) })
  assert.match(warnings.join(), /The salvaged snapshot lacks .*: orders-0, offsets 2 to 2/)
  assert.equal(copied.records, 3)
})

test('a damaged snapshot is refused before anything is written', async (t) => {
  const bytes = Buffer.from(await (await shop(t)).snapshot())
  const to = await openOne(t)
  const files = unzipSync(bytes)
  const log = 'topics/orders/orders-0/00000000000000000000.log'
  const deflated = Buffer.from(zipSync({ [log]: files[log], ...files }, { level: 1 }))
  for (const [damaged, message] of /** @type {const} */ ([
    [bytes.subarray(0, -10), /not a \.zip, or cut short/],
    [flipped(bytes, bytes.indexOf('second')), /0\.log is damaged: its checksum is wrong/],
    [Buffer.from(deflated).fill(255, 30 + log.length, 34 + log.length), /0\.log is damaged: invalid block type/],
    [zipSync({ ...files, [log]: flipped(files[log], files[log].length - 3) }), /0\.log, byte 0/],
    [zipSync({ ...files, [log]: new Uint8Array() }), /manifest\.json: topics\[0\]/],
  ]))
    await assert.rejects(migrate({ from: saved(t, damaged), to }), { name: /^Tabmq(Snapshot|File)Error$/, message })
  assert.deepEqual([await contentsOf(to), temporaryFolders()], [NOTHING, []])
})

test('a large segment is read in pieces, without its aborted records, and a group keeps its place', async (t) => {
  const config = { 'log.segment.bytes': 1 << 30, 'group.consumer.min.session.timeout.ms': 1000 }
  const cluster = await openOne(t, { config, topics: ['orders:1'] })
  const to = await openOne(t, { config })
  const admin = cluster.kafka().admin()
  const producer = cluster.kafka().producer({ transactionalId: 'billing' })
  for (let number = 0; number < 16; number++) {
    const transaction = await producer.transaction()
    await sendTo(transaction, 'orders', String(number).padEnd(600_000))
    await (number % 2 === 0 ? transaction.commit() : transaction.abort())
  }
  // Each record is followed by a marker.
  await admin.setOffsets({
    groupId: 'readers',
    topic: 'orders',
    partitions: [{ partition: 0, offset: String(2 * 12) }],
  })
  const configEntries = [{ name: 'consumer.session.timeout.ms', value: '10000' }]
  await admin.alterConfigs({ resources: [{ type: 32, name: 'readers', configEntries }] })
  await migrate({ from: saved(t, await cluster.snapshot()), to })
  assert.deepEqual(await valuesIn(to, 'orders'), ['0', '2', '4', '6', '8', '10', '12', '14'])
  assert.deepEqual((await contentsOf(to)).groups.readers, ['orders-0 6'])
})

test('the snapshots of all releases and a salvaged one arrive as restore makes them', async (t) => {
  const dataDir = scratch(t)
  await (await shop(t, { dataDir })).close()
  const released = ['6da9f85', 'd79f899', '3576a2af'].map((name) =>
    fromRoot(`tests/releases/${name}/files/snapshot.zip`),
  )
  for (const from of [...released, saved(t, /** @type {Uint8Array} */ ((await salvage({ dataDir })).file))]) {
    const config = { 'log.cleaner.enable': false }
    const restored = await openOne(t, { config })
    const to = await openOne(t, { config })
    await Promise.all([restored.restore(fs.readFileSync(from)), migrate({ from, to })])
    const topics = await restored.kafka().admin().listTopics()
    assert.ok(topics.length > 0)
    const unnumbered = async (/** @type {typeof to} */ cluster, /** @type {string} */ topic) =>
      (await recordsOf(cluster, topic)).map((records) => records.map((record) => ({ ...record, offset: 0 })))
    for (const topic of topics) assert.deepEqual(await unnumbered(to, topic), await unnumbered(restored, topic), from)
    await Promise.all([restored.close(), to.close()])
  }
})

test('a temporary disk that is too small, or fills up, is named', async (t) => {
  const cluster = await shop(t)
  for (let sent = 0; sent < 4; sent++) await sendTo(cluster.kafka().producer(), 'orders', 'x'.repeat(900_000))
  const from = saved(t, await cluster.snapshot())
  const NODE_OPTIONS = `--require ${JSON.stringify(fromRoot('tests/package/node/folders/small-disk.cjs'))}`
  const { closed, printed } = inProcess(
    t,
    async ({ createCluster, migrate }, from) => {
      const to = await createCluster()
      await migrate({ from, to }).catch((error) => console.log(error.message))
      await to.close()
    },
    [from],
    { NODE_OPTIONS, TABMQ_DISK: TMPDIR, TABMQ_DISK_BYTES: String(8e6) },
  )
  await closed
  assert.equal(
    printed.out,
    `The folder for temporary files, ${TMPDIR}, can't be used: its disk is full. Set TMPDIR to a folder with free space.\n`,
  )
  t.mock.method(fs, 'statfsSync', () => ({ blocks: 1, bsize: 256e6, frsize: 1e6, bavail: 18 }))
  await assert.rejects(migrate({ from, to: await openOne(t) }), /has 18 MB free, but 21 MB are needed. Set TMPDIR/)
  assert.deepEqual(temporaryFolders(), [])
})
