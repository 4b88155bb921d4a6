// A restore writes many small topics at the same time, so that they share flushes.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { NOTHING, contentsOf } from '../../support/storage/contents.mjs'
import { defer, open } from '../../support/node.mjs'

const TOPICS = Array.from({ length: 40 }, (_, n) => `topic-${String(n).padStart(2, '0')}`)
const ALONE = { brokers: 1, config: {} }
const RECORDER = fileURLToPath(new URL('../node/folders/power-cut/recorder.cjs', import.meta.url))
/** Restores a file into a folder, and prints the number of flushes that the recorder has seen meanwhile. */
const COUNT_FLUSHES = `(async () => {
  const { readFileSync } = require('node:fs')
  const [sdk, dataDir, file] = process.argv.slice(1)
  const flushes = () => readFileSync(process.env.TABMQ_RECORDING, 'utf8').split('"type":"flush"').length
  const cluster = await (await import(sdk)).createCluster({ dataDir })
  const before = flushes()
  await cluster.restore(readFileSync(file))
  console.log(flushes() - before)
  await cluster.close()
})()`

/**
 * Each topic has its own config, a deleted and a kept record, and an offset of one group.
 * @param {import('node:test').TestContext} t
 */
async function filled(t) {
  const cluster = await open(t, ALONE)
  const admin = cluster.kafka().admin()
  const configsOf = (n) => [
    { name: 'retention.ms', value: '-1' },
    { name: 'max.message.bytes', value: String(5000 + n) },
  ]
  await admin.createTopics({ topics: TOPICS.map((topic, n) => ({ topic, configEntries: configsOf(n) })) })
  const topicMessages = TOPICS.map((topic) => ({ topic, messages: [{ value: 'deleted' }, { value: topic }] }))
  await cluster.kafka().producer().sendBatch({ topicMessages })
  const partitions = [{ partition: 0, offset: '1' }]
  for (const topic of TOPICS) {
    await admin.deleteTopicRecords({ topic, partitions })
    await admin.setOffsets({ groupId: 'readers', topic, partitions })
    await admin.setShareOffsets({ groupId: 'workers', topic, partitions })
  }
  return cluster
}

test('the topics and offsets of a restore share flushes', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-'))
  defer(t, () => rm(folder, { recursive: true }))
  const file = join(folder, 'many.zip')
  await writeFile(file, await (await filled(t)).snapshot())

  const sdk = new URL('../../../dist/sdk/node.js', import.meta.url).href
  const NODE_OPTIONS = `--require ${JSON.stringify(RECORDER)}`
  const env = { ...process.env, NODE_OPTIONS, TABMQ_DISK: join(folder, 'data'), TABMQ_RECORDING: join(folder, 'log') }
  const args = ['--eval', COUNT_FLUSHES, sdk, env.TABMQ_DISK, file]
  const flushes = Number((await promisify(execFile)(process.execPath, args, { env, timeout: 100_000 })).stdout)
  t.diagnostic(`${flushes} flushes`)
  // One after another, each topic would need six: for its creation, records, deletion, configs and two offsets.
  assert.ok(flushes > 0 && flushes < 5 * TOPICS.length, `${flushes} flushes for ${TOPICS.length} topics`)
})

test('many topics come back whole, or are all removed again if some are under way when it ends', async (t) => {
  const warnings = t.mock.method(process, 'emitWarning')
  const source = await filled(t)
  const file = await source.snapshot()
  const cluster = await open(t, ALONE)

  const failure = new Error('enough')
  const failAtTenth = ({ phase, topic }) => {
    if (phase === 'writing' && topic === TOPICS[9]) throw failure
  }
  await assert.rejects(cluster.restore(file, { onProgress: failAtTenth }), failure)
  assert.deepEqual(await contentsOf(cluster), NOTHING)

  const written = []
  const onProgress = ({ phase, topic }) => phase === 'writing' && written.push(topic)
  const summary = await cluster.restore(file, { signal: new AbortController().signal, onProgress })
  assert.deepEqual(summary, { topics: TOPICS.length, records: TOPICS.length, groups: 2, renumbered: [] })
  assert.deepEqual(written, TOPICS)
  assert.deepEqual(await contentsOf(cluster), await contentsOf(source))
  assert.equal(warnings.mock.callCount(), 0, 'Node sees no leak of listeners')
})
