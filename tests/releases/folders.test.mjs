// The data folders of releases, with their queues, jobs and schemas, open whole.
import assert from 'node:assert/strict'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { openJobs } from '../../dist/sdk/jobs.node.js'
import { scratch, valuesOf } from '../support/storage/folders.mjs'
import { api } from '../support/queues/queue-ports.mjs'
import { contentsOf, recordsOf } from '../support/storage/contents.mjs'
import { fromRoot, open, sendTo, tabmq, until } from '../support/node.mjs'
import { checkAmqp1 } from './amqp1.mjs'
import { unpackFolder } from './kept-folder.mjs'
import { ageOf, since } from '../support/storage/releases.mjs'
import { RAN, run } from './pages/jobs.js'
import { checkQueues, checkTopicPermission } from '../support/storage/stored-queues.mjs'
import { checkSchemas } from './schemas.mjs'

const kept = (/** @type {string} */ path) => gunzipSync(readFileSync(new URL(path, import.meta.url)))

/** Writes a kept folder to the disk. */
function unpacked(t, path) {
  const { files, ...expected } = JSON.parse(kept(path).toString())
  const dataDir = unpackFolder(t, files)
  return { ...expected, dataDir, indexes: Object.keys(files).filter((name) => name.endsWith('/index')) }
}

/**
 * Opens a kept folder, and checks its topics, groups and settings.
 * @param {import('node:test').TestContext} t
 * @param {string} path
 */
async function openWhole(t, path) {
  const { contents, settings, dataDir } = unpacked(t, path)
  const cluster = await open(t, { dataDir, brokers: undefined, profile: undefined, config: {} })
  assert.equal(JSON.parse(readFileSync(join(dataDir, 'tabmq.json'), 'utf8')).version, 6)
  const damage = []
  cluster.on('event', (event) => ['logRecovered', 'logDamaged'].includes(event.type) && damage.push(event))
  const found = await contentsOf(cluster)
  delete found.topics.__queues
  assert.deepEqual(JSON.parse(JSON.stringify(found)), contents)
  assert.deepEqual(cluster.settings, settings)
  await sendTo(cluster.kafka().producer(), 'orders', 'one more')
  assert.deepEqual([damage, cluster.brokers().filter(({ state }) => state !== 'running')], [[], []])
  return cluster
}

test('a data folder of version 1 with one broker opens whole, and takes records', async (t) => {
  await openWhole(t, 'formats/folder-1.json.gz')
})

test('a data folder of version 2 opens, and gets the current version', async (t) => {
  const dataDir = scratch(t)
  const file = join(dataDir, 'tabmq.json')
  const options = { dataDir, brokers: 1, config: {} }
  const stored = () => JSON.parse(readFileSync(file, 'utf8'))
  const first = await open(t, options)
  await sendTo(first.kafka().producer(), 'orders', 'one')
  await first.close()
  writeFileSync(file, JSON.stringify({ ...stored(), version: 2 }))
  assert.deepEqual([await valuesOf(await open(t, options), 'orders'), stored().version], [[Buffer.from('one')], 6])
})

test('an older folder that all its brokers refuse keeps its version', async (t) => {
  const { dataDir, indexes } = unpacked(t, '778bca7c/folder.json.gz')
  const before = readFileSync(join(dataDir, 'tabmq.json'), 'utf8')
  for (const index of indexes) writeFileSync(join(dataDir, index), 'damaged')
  await assert.rejects(open(t, { dataDir, brokers: undefined }), /its index is damaged/)
  assert.equal(readFileSync(join(dataDir, 'tabmq.json'), 'utf8'), before)
})

test('an older folder has the current version before a broker changes its index', async (t) => {
  const { dataDir, indexes } = unpacked(t, '778bca7c/folder.json.gz')
  const sizes = () => indexes.map((index) => statSync(join(dataDir, index)).size).join()
  const before = sizes()
  const opening = open(t, { dataDir, brokers: undefined })
  await until('an index changes', () => sizes() !== before)
  assert.equal(JSON.parse(readFileSync(join(dataDir, 'tabmq.json'), 'utf8')).version, 6)
  await opening
})

const checkJobs = async (cluster) => assert.deepEqual(await run(await openJobs(cluster, 'uploads'), until), RAN)

for (const release of since('3576a2af')) {
  const isOld = ageOf(release) > 1
  const isSince = (commit) => since(commit).includes(release)
  const check = async (t, cluster) => {
    const amqpUrl = await checkQueues(t, cluster)
    if (!isSince('75605cbf')) return
    await checkJobs(cluster)
    await checkSchemas(cluster, isSince('7b325069'))
    if (isSince('7b325069')) await checkAmqp1(t, amqpUrl, isSince('1dd14190'))
    if (isSince('9ff9baa2')) await checkTopicPermission(t, amqpUrl)
  }

  test(`a data folder of ${release} opens whole, with its queues`, { tags: isOld ? ['more'] : [] }, async (t) => {
    await check(t, await openWhole(t, `${release}/folder.json.gz`))
  })

  test(`a snapshot of ${release} with queues is restored whole`, { tags: isOld ? ['more'] : [] }, async (t) => {
    const cluster = await open(t, { config: { 'log.retention.ms': -1 } })
    await cluster.restore(kept(`${release}/queues.zip.gz`))
    const { contents } = JSON.parse(kept(`${release}/folder.json.gz`).toString())
    // A partition whose first segments were deleted gets new offsets.
    const unnumbered = (partitions) => partitions.map((records) => records.map(({ offset: _, ...record }) => record))
    assert.deepEqual(unnumbered(await recordsOf(cluster, 'orders')), unnumbered(contents.topics.orders.partitions))
    await check(t, cluster)
  })
}

for (const release of since('7b325069'))
  test(`a snapshot of ${release} from a browser is restored with the files of its jobs`, async (t) => {
    const cluster = await open(t, { config: { 'log.retention.ms': -1 } })
    await cluster.restore(kept(`${release}/job-files.zip.gz`))
    await checkJobs(cluster)
  })

for (const release of since('9ff9baa2'))
  test(`a data folder in which ${release} has loaded a snapshot starts with the same flag`, async (t) => {
    const { dataDir } = unpacked(t, `${release}/loaded-folder.json.gz`)
    const snapshot = fromRoot(`tests/releases/${release}/files/snapshot.zip`)
    const { child, printed, closed } = tabmq(t, '--port', '0', '--data-dir', dataDir, '--load', snapshot)
    await until(
      'the command is ready',
      () => /127\.0\.0\.1:\d+|localhost:\d+/.test(printed.out) || child.exitCode !== null,
    )
    assert.equal(child.exitCode, null, printed.err)
    child.kill('SIGKILL')
    await closed

    const cluster = await open(t, { dataDir, brokers: undefined, profile: undefined, config: {} })
    assert.deepEqual((await valuesOf(cluster, 'clicks')).map(String), ['b', 'c', 'd'])
  })

// The classic queue has 50 messages. Its policy has `delivery-limit`, and outranks a general one with a `max-length`
// of 10.
test('a queue of 3576a2af keeps a policy that it would skip today, and so its messages', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const dataDir = scratch(t)
  for (const isFirst of [true, false]) {
    const cluster = await open(t, { dataDir, brokers: 1, config: {} })
    if (isFirst) await cluster.restore(kept('3576a2af/policies.zip.gz'))
    const { managementUrl: url } = await cluster.listen({ managementPort: 0 })
    assert.ok((await api(url, 'definitions', 'POST', (await api(url, 'definitions')).body)).status < 300)
    const { messages, policy } = (await api(url, 'queues/%2F/orders')).body
    assert.equal(messages, 50)
    const warning = new RegExp(`policy '${policy}' applies to queue 'orders' .* as it did in tabmq 0.3.0`)
    await until('the warning', () => warn.mock.calls.some((call) => warning.test(call.arguments[0])))
    warn.mock.resetCalls()
    await cluster.close()
  }
})
