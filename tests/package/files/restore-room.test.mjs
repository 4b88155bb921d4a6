// A restore with `reset` refuses what can't fit before it deletes, and says so if it fails afterwards.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import fs from 'node:fs'
import { test } from 'node:test'
import { serve } from '../../../scripts/serve.mjs'
import { pack } from '../../../www/sdk/archive.js'
import { fromRoot, openChromium, startSite } from '../../support/browser.mjs'
import { openInPage } from '../../support/apps/jobs.mjs'
import { defer, open, sendTo } from '../../support/node.mjs'
import { scratch } from '../../support/storage/folders.mjs'

const ALONE = { brokers: 1, config: {} }
const MIB = 1 << 20
const RESET = { reset: true }

/** Sends each record in its own batch. */
async function fill(sender, count, partition = 0, bytes = 250_000) {
  for (let n = 0; n < count; n++)
    await sender.send({ topic: 'big', messages: [{ partition, value: randomBytes(bytes) }] })
}

/** A snapshot of one topic, with so many records in each partition. */
async function snapshotOf(source, counts, replicationFactor = 1, bytes = 250_000) {
  await source.reset()
  const kafka = source.kafka()
  await kafka.admin().createTopics({ topics: [{ topic: 'big', numPartitions: counts.length, replicationFactor }] })
  const producer = kafka.producer()
  await Promise.all(counts.map((count, partition) => fill(producer, count, partition, bytes)))
  return source.snapshot()
}

async function assertRefused(cluster, file, message = /Nothing was deleted/) {
  await sendTo(cluster.kafka().producer(), 'precious', 'keep')
  await assert.rejects(cluster.restore(file, RESET), { why: 'large', message })
  assert.ok((await cluster.kafka().admin().listTopics()).includes('precious'))
}

test('only the committed records of transactions need room', { tags: ['ci'] }, async (t) => {
  const source = await open(t, ALONE)
  const cluster = await open(t, { ...ALONE, memoryBytes: MIB })
  const producer = source.kafka().producer({ transactionalId: 'x' })
  const transact = async (count, end) => {
    const transaction = await producer.transaction()
    await fill(transaction, count)
    await transaction[end]?.()
  }
  await transact(5, 'abort')
  await transact(4, 'commit')
  assert.equal((await cluster.restore(await source.snapshot(), RESET)).records, 4)
  await transact(1, 'commit')
  await transact(1, 'leave open')
  await assertRefused(cluster, await source.snapshot())
})

test(
  'records that just fit into the memory are restored, and the limit holds again afterwards',
  { tags: ['ci'] },
  async (t) => {
    const source = await open(t, ALONE)
    const cluster = await open(t, { ...ALONE, memoryBytes: MIB })
    const file = await snapshotOf(source, Array(100).fill(1), 1, 10_300)
    assert.equal((await cluster.restore(file, RESET)).records, 100)
    const producer = cluster.kafka().producer({ deliveryTimeout: 500 })
    await assert.rejects(fill(producer, 1, 0, 10_000), /KAFKA_STORAGE_ERROR|memory is full/)
    assert.ok(cluster.brokers()[0].storageFull)
    assert.equal((await cluster.restore(file, RESET)).records, 100)
  },
)

test('small batches take more memory than their bytes', async (t) => {
  const file = await snapshotOf(await open(t, ALONE), Array(10).fill(100), 1, 930)
  await assertRefused(await open(t, { ...ALONE, memoryBytes: MIB }), file)
})

test('a snapshot may not have more topics and partitions than a cluster', async (t) => {
  const cluster = await open(t, { brokers: 3, config: {}, dataDir: scratch(t) })
  const empty = (count, partitions, replicationFactor) => {
    const files = {}
    const topics = Array.from({ length: count }, (_, at) => {
      for (let partition = 0; partition < partitions; partition++) {
        const folder = `topics/t${at}/t${at}-${partition}`
        files[`${folder}/${'0'.repeat(20)}.log`] = Buffer.alloc(0)
        files[`${folder}/leader-epoch-checkpoint`] = Buffer.from('0\n0\n')
      }
      const extents = Array(partitions).fill({ start: 0, end: 0, records: 0, bytes: 0 })
      return { topic: `t${at}`, replicationFactor, configs: {}, inherited: {}, partitions: extents, discarded: [] }
    })
    const manifest = { format: 'tabmq cluster', version: 7, name: 'default', brokers: 3, topics, groups: [] }
    return pack({ ...files, 'manifest.json': Buffer.from(JSON.stringify({ ...manifest, missing: [], positions: [] })) })
  }
  // A restore into a folder has a topic of its own.
  await assertRefused(cluster, empty(20_000, 1, 1), /20001 topics/)
  await assertRefused(cluster, empty(2, 10_000, 3), /60003 replicas/)
  await assert.rejects(cluster.restore(empty(1, 10_001, 1), RESET), /10001 partitions/)
  assert.ok((await cluster.kafka().admin().listTopics()).includes('precious'))
})

test('each broker must have room for its replicas', async (t) => {
  const source = await open(t, { brokers: 3, config: {} })
  const cluster = await open(t, { brokers: 3, config: {}, memoryBytes: 2 * MIB })
  await assertRefused(cluster, await snapshotOf(source, [9]))
  await assertRefused(cluster, await snapshotOf(source, [5, 5, 5, 5]))
  await assertRefused(cluster, await snapshotOf(source, [5, 5], 2))
  for (const { counts, copies } of [
    { counts: [7, 1, 1, 7, 1, 1], copies: 1 },
    { counts: [4, 3, 3, 4, 5, 2, 0, 0, 3], copies: 1 },
    { counts: [4, 4, 4], copies: 2 },
  ]) {
    const { records } = await cluster.restore(await snapshotOf(source, counts, copies), RESET)
    assert.equal(
      records,
      counts.reduce((sum, count) => sum + count),
    )
  }
})

test("a batch must fit into a request, but not into the brokers' segments", async (t) => {
  const file = await snapshotOf(await open(t, ALONE), [2])
  const narrow = await open(t, { brokers: 1, config: { 'socket.request.max.bytes': 200_000 } })
  await assertRefused(narrow, file, /socket.request.max.bytes/)
  const cluster = await open(t, { brokers: 1, config: { 'log.segment.bytes': 100_000, 'message.max.bytes': 1000 } })
  assert.equal((await cluster.restore(file, RESET)).records, 2)
})

test("a folder's reserve is no room for records", async (t) => {
  const file = await snapshotOf(await open(t, ALONE), [8])
  const cluster = await open(t, { ...ALONE, dataDir: scratch(t) })
  const statfs = t.mock.method(fs, 'statfsSync', () => ({ bsize: MIB, bavail: 1 }))
  await assertRefused(cluster, file)
  statfs.mock.restore()
  assert.equal((await cluster.restore(file, RESET)).records, 8)
})

test('a folder needs room for what it stores beside the records', async (t) => {
  const file = await snapshotOf(await open(t, ALONE), Array(100).fill(1), 1, 10_000)
  const cluster = await open(t, { ...ALONE, dataDir: scratch(t) })
  t.mock.method(fs, 'statfsSync', () => ({ bsize: MIB, frsize: 4096, bavail: 290 }))
  await assertRefused(cluster, file)
})

test("the site's other data takes from a browser's quota", { timeout: 180_000 }, async (t) => {
  const file = await snapshotOf(await open(t, ALONE), [80])
  const site = await serve({ mounts: { '/': fromRoot('dist'), '/pages/': fromRoot('tests/support/pages') } })
  defer(t, site.close, { last: true })
  const browser = await openChromium(t)
  const page = await browser.open(`${site.url}/pages/blank.html`)
  await page.route('**/snapshot.zip', (route) => route.fulfill({ body: Buffer.from(file) }))
  const devtools = await browser.context.newCDPSession(page)
  await devtools.send('Storage.overrideQuotaForOrigin', { origin: site.url, quotaSize: 80_000_000 })
  const found = await page.evaluate(async (from) => {
    const { createCluster } = await import(from)
    const zip = new Uint8Array(await (await fetch('/snapshot.zip')).arrayBuffer())
    const cluster = await createCluster({ brokers: 1 })
    const restore = () =>
      cluster.restore(zip, { reset: true }).then(
        ({ records }) => records,
        ({ why }) => why,
      )
    const cache = await caches.open('site')
    const outcomes = []
    // The second leaves room for the records and the reserve, but not for a broker's probe.
    for (const bytes of [60e6, 50e6]) {
      await cache.put('/video', new Response(new Blob([zip, zip, zip]).slice(0, bytes)))
      outcomes.push(await restore())
      await cache.delete('/video')
    }
    return [...outcomes, await restore(), await restore()]
  }, '/sdk/index.js')
  assert.deepEqual(found, ['large', 'large', 80, 80])
})

test("the files of jobs are no room in a browser's quota", { tags: ['ci'], timeout: 180_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await browser.open(`${site.url}/pages/blank.html`)
  const devtools = await browser.context.newCDPSession(page)
  await devtools.send('Storage.overrideQuotaForOrigin', { origin: site.url, quotaSize: 40_000_000 })
  await page.evaluate(openInPage)
  const found = await page.evaluate(async () => {
    const { cluster, jobs, fileOf } = /** @type {any} */ (globalThis)
    await jobs.add(fileOf(1, 1e6))
    const small = await cluster.snapshot()
    await jobs.add(fileOf(2, 19e6))
    const { why } = await cluster.restore(await cluster.snapshot(), { reset: true }).catch((error) => error)
    const kept = (await jobs.counts()).waiting
    await cluster.restore(small, { reset: true })
    return [why, kept, (await jobs.counts()).waiting]
  })
  assert.deepEqual(found, ['large', 2, 1])
})

test(
  'an aborted restore tells whether it has deleted the data, and leaves the reason as it is',
  { tags: ['ci'] },
  async (t) => {
    const cluster = await open(t, ALONE)
    const file = await snapshotOf(cluster, [1])
    const timeout = new DOMException('late', 'TimeoutError')
    for (const given of [undefined, timeout, Object.freeze(new RangeError('mine')), 'text', null])
      for (const at of ['checking', 'writing']) {
        const cancel = new AbortController()
        const onProgress = ({ phase }) => phase === at && cancel.abort(given)
        const error = await cluster.restore(file, { ...RESET, signal: cancel.signal, onProgress }).then(
          () => assert.fail('restored'),
          (error) => error,
        )
        const { reason } = cancel.signal
        assert.equal(reason?.why, undefined)
        if (at === 'checking') assert.equal(error, reason)
        else {
          assert.deepEqual([error.why, error.cause], ['afterReset', reason])
          assert.match(String(error), /data may be gone/)
          assert.equal(error.name, reason?.name ?? 'TabmqSnapshotError')
          if (reason instanceof Error) assert.ok(error instanceof reason.constructor)
        }
      }
  },
)

test('a cluster that closes during a restore says that its data is deleted', async (t) => {
  const cluster = await open(t, { ...ALONE, dataDir: scratch(t) })
  const file = await snapshotOf(cluster, [1])
  const onProgress = ({ phase }) => phase === 'writing' && cluster.close()
  await assert.rejects(cluster.restore(file, { ...RESET, onProgress }), { why: 'afterReset' })
})
