// The data folders and the queues of releases open whole.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { scratch, valuesOf } from '../package/node/folder-tools.mjs'
import { contentsOf, recordsOf } from '../support/contents.mjs'
import { open, sendTo } from '../support/node.mjs'
import { test } from '../support/tiers.mjs'
import { checkQueues } from './queues.mjs'

const kept = (/** @type {string} */ path) => gunzipSync(readFileSync(new URL(path, import.meta.url)))

/** Opens a kept folder, and checks its topics, groups and settings. @param {import('node:test').TestContext} t @param {string} path */
async function openWhole(t, path) {
  const { contents, settings, files } = JSON.parse(kept(path).toString())
  const dataDir = scratch(t)
  for (const [name, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(dataDir, name)), { recursive: true })
    writeFileSync(join(dataDir, name), bytes, 'base64')
  }
  const cluster = await open(t, { dataDir, brokers: undefined, profile: undefined, config: {} })
  assert.equal(JSON.parse(readFileSync(join(dataDir, 'tabmq.json'), 'utf8')).version, 3, 'the releases refuse it now')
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

test('a data folder of version 2 opens, and gets the version that allows credentials', async (t) => {
  const dataDir = scratch(t)
  const [file, options] = [join(dataDir, 'tabmq.json'), { dataDir, brokers: 1, config: {} }]
  const stored = () => JSON.parse(readFileSync(file, 'utf8'))
  const first = await open(t, options)
  await sendTo(first.kafka().producer(), 'orders', 'one')
  await first.close()
  writeFileSync(file, JSON.stringify({ ...stored(), version: 2 }))
  assert.deepEqual([await valuesOf(await open(t, options), 'orders'), stored().version], [[Buffer.from('one')], 3])
})

for (const release of ['3576a2af']) {
  test(`a data folder of ${release} opens whole, with its queues`, async (t) => {
    await checkQueues(t, await openWhole(t, `${release}/folder.json.gz`))
  })

  test(`a snapshot of ${release} with queues is restored whole`, async (t) => {
    const cluster = await open(t, { config: { 'log.retention.ms': -1 } })
    await cluster.restore(kept(`${release}/queues.zip.gz`))
    const { contents } = JSON.parse(kept(`${release}/folder.json.gz`).toString())
    // A partition whose first segments were deleted gets new offsets.
    const unnumbered = (partitions) => partitions.map((records) => records.map(({ offset: _, ...record }) => record))
    assert.deepEqual(unnumbered(await recordsOf(cluster, 'orders')), unnumbered(contents.topics.orders.partitions))
    await checkQueues(t, cluster)
  })
}
