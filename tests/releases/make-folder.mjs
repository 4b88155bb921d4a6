// Keeps a data folder of the build in dist/ as formats/folder-N.json.gz, N being its version: `node tests/releases/make-folder.mjs`.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { createCluster } from '../../dist/sdk/node.js'
import { filesIn } from '../package/node/folder-tools.mjs'
import { contentsOf } from '../support/contents.mjs'

const dataDir = mkdtempSync(join(tmpdir(), 'tabmq-folder-'))
const config = { 'log.retention.ms': -1, 'log.segment.bytes': 1024, 'num.partitions': 2 }
const cluster = await createCluster({ dataDir, profile: 'lab', config })
const [producer, admin] = [cluster.kafka().producer(), cluster.kafka().admin()]
for (let order = 0; order < 60; order++)
  await producer.send({ topic: 'orders', messages: [{ key: `key ${order % 7}`, value: `order ${order}` }] })
await producer.send({ topic: 'deleted', messages: [{ value: 'gone' }] })
await admin.deleteTopics({ topics: ['deleted'] })
await admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '15' }] })
await admin.setOffsets({ groupId: 'shipping', topic: 'orders', partitions: [{ partition: 1, offset: '3' }] })
const [contents, { settings }] = [await contentsOf(cluster), cluster]
await cluster.close()

// A broker sets a missing reserve aside anew.
const names = filesIn(dataDir).filter((name) => !name.endsWith('reserve'))
const files = Object.fromEntries(names.map((name) => [name, readFileSync(join(dataDir, name), 'base64')]))
const { version } = JSON.parse(readFileSync(join(dataDir, 'tabmq.json'), 'utf8'))
const kept = gzipSync(JSON.stringify({ contents, settings, files }))
writeFileSync(new URL(`formats/folder-${version}.json.gz`, import.meta.url), kept, { flag: 'wx' })
rmSync(dataDir, { recursive: true })
