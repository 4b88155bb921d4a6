// Lets a release fill a data folder of three brokers with topics, queues, jobs and schemas, and keeps it with its
// snapshot. Another folder gets the snapshot of make-files.mjs from `--load`:
//
//   node tests/releases/make-folder.mjs COMMIT DIST      writes *folder.json.gz and queues.zip.gz in tests/releases/COMMIT/
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { gzipSync } from 'node:zlib'
import { scratch } from '../support/storage/folders.mjs'
import { contentsOf } from '../support/storage/contents.mjs'
import { defer, fromRoot, open, until } from '../support/node.mjs'
import { fillAmqp1 } from './amqp1.mjs'
import { packFolder } from './kept-folder.mjs'
import { fill as fillJobs } from './pages/jobs.js'
import { fillQueues } from '../support/storage/stored-queues.mjs'
import { fillSchemas } from './schemas.mjs'

const [commit, dist] = process.argv.slice(2)
const released = (/** @type {string} */ file) => import(pathToFileURL(resolve(dist, 'sdk', file)).href)
const { createCluster } = await released('node.js')
const { openJobs } = await released('jobs.node.js')
const { openRegistry } = await released('registry.node.js')

test(`${commit} fills a data folder`, { timeout: 300_000 }, async (t) => {
  const dataDir = scratch(t)
  const config = {
    // Nothing may expire, however late the folder is opened.
    'log.retention.ms': -1,
    'offsets.retention.minutes': 2 ** 31 - 1,
    'default.replication.factor': 3,
    'zookeeper.connect': 'zookeeper:2181',
  }
  const topics = [{ topic: 'orders', numPartitions: 2, configEntries: [{ name: 'segment.bytes', value: '1024' }] }]
  const cluster = await createCluster({ dataDir, brokers: 3, profile: 'lab', config, topics })
  defer(t, () => cluster.close())
  const producer = cluster.kafka().producer()
  const admin = cluster.kafka().admin()
  for (let order = 0; order < 60; order++)
    await producer.send({ topic: 'orders', messages: [{ key: `key ${order % 7}`, value: `order ${order}` }] })
  await producer.send({ topic: 'deleted', messages: [{ value: 'gone' }] })
  await admin.deleteTopics({ topics: ['deleted'] })
  await admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '15' }] })
  await admin.setOffsets({ groupId: 'shipping', topic: 'orders', partitions: [{ partition: 1, offset: '3' }] })
  await fillAmqp1(t, await fillQueues(t, cluster))
  await fillJobs(await openJobs(cluster, 'uploads'), until)
  await fillSchemas(cluster, openRegistry)
  // `contentsOf` decodes with the wasm of this build, which a cluster must have loaded.
  await open(t, { brokers: 1, config: {} })
  const snapshot = await cluster.snapshot()
  const contents = await contentsOf(cluster)
  const { settings } = cluster
  delete contents.topics.__queues
  await cluster.close()

  const files = packFolder(dataDir)
  const folder = fromRoot(`tests/releases/${commit}`)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'folder.json.gz'), gzipSync(JSON.stringify({ contents, settings, files }), { level: 9 }))
  writeFileSync(join(folder, 'queues.zip.gz'), gzipSync(snapshot, { level: 9 }))
})

test(`${commit} loads a snapshot into a data folder`, { timeout: 300_000 }, async (t) => {
  const dataDir = scratch(t)
  const folder = fromRoot(`tests/releases/${commit}`)
  const flags = ['--port', '0', '--data-dir', dataDir, '--load', join(folder, 'files/snapshot.zip')]
  const command = spawn(process.execPath, [resolve(dist, 'sdk/cli.js'), ...flags], { stdio: 'inherit' })
  const closed = once(command, 'close')
  defer(t, () => command.kill())
  await until('the snapshot is loaded', () => existsSync(join(dataDir, 'loaded-1.txt')))
  command.kill()
  await closed

  const files = packFolder(dataDir)
  writeFileSync(join(folder, 'loaded-folder.json.gz'), gzipSync(JSON.stringify({ files }), { level: 9 }))
})
