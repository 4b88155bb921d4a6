// `--load` with a data folder loads its file, or the start fails.
import assert from 'node:assert/strict'
import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { defer, open, sendTo, tabmq, until } from '../../../support/node.mjs'
import { configsOf } from '../../../support/options.mjs'
import { refusalOf } from '../cli/refusal.mjs'
import { scratch, valuesOf } from '../../../support/storage/folders.mjs'

const ONE = { brokers: 1, config: {} }

test('a folder loads a file once, and refuses one that it can neither load nor remember', async (t) => {
  const dataDir = scratch(t)
  const files = scratch(t)
  const source = await open(t, ONE)
  for (const name of ['first', 'second']) {
    await sendTo(source.kafka().producer(), 'orders', name)
    writeFileSync(join(files, name), await source.snapshot())
  }
  const flags = (name) => ['--port', '0', '--profile', 'lab', '--data-dir', dataDir, '--load', join(files, name)]
  async function started(name) {
    const { child, printed, closed } = tabmq(t, ...flags(name))
    await until('the command is ready', () => /^ready$/m.test(printed.out) || assert.equal(child.exitCode, null))
    child.kill()
    await closed
    return printed.out
  }
  const CONFLICT = /is not loaded.* topics: orders\. Use a new folder, or leave out --load/

  assert.match(await started('first'), /^loaded .*records: 1/m)
  assert.match(await refusalOf(t, 2, ...flags('second')), CONFLICT)
  renameSync(join(files, 'first'), join(files, 'renamed'))
  assert.match(await started('renamed'), /has loaded .* at an earlier start/)

  const cluster = await open(t, { dataDir, ...ONE })
  assert.deepEqual((await valuesOf(cluster, 'orders')).map(String), ['first'])
  await cluster
    .kafka()
    .admin()
    .deleteTopics({ topics: ['orders'] })
  await cluster.close()
  assert.match(await started('renamed'), /^loaded .*records: 1/m)

  // An earlier release leaves no note, and neither does a crash just after the load.
  rmSync(join(dataDir, 'loaded-1.txt'))
  assert.match(await refusalOf(t, 2, ...flags('renamed')), CONFLICT)
})

test('a start that fails after its brokers have started does not store its retention', async (t) => {
  const dataDir = scratch(t)
  const file = join(scratch(t), 'orders.zip')
  const first = await open(t, { ...ONE, dataDir, topics: ['orders'] })
  const { settings } = first
  writeFileSync(file, await first.snapshot())
  await first.close()

  const flags = ['--port', '0', '--data-dir', dataDir, '--config', 'log.retention.hours=1']
  assert.match(await refusalOf(t, 2, ...flags, '--load', file), /is not loaded/)
  assert.deepEqual((await open(t, { ...ONE, dataDir })).settings, settings)
})

test('--topic applies to a loaded topic, or the start fails before it writes anything', async (t) => {
  const dataDir = scratch(t)
  const file = join(scratch(t), 'orders.zip')
  writeFileSync(file, await (await open(t, { ...ONE, topics: ['orders:2', 'grown:2'] })).snapshot())
  const flags = ['--port', '0', '--control-port', '0', '--data-dir', dataDir, '--load', file]

  const moreReplicas = ['--topic', 'orders:2:2', '--brokers', '2']
  assert.match(await refusalOf(t, 2, ...flags, ...moreReplicas), /--topic: --load brings orders:2:1/)
  assert.deepEqual(readdirSync(dataDir), [])

  const { child, printed } = tabmq(t, ...flags, '--topic', 'orders:3:compact', '--topic', 'grown:1')
  await until('the command is ready', () => /^ready$/m.test(printed.out) || assert.equal(child.exitCode, null))
  const [broker, control] = ['broker 1', 'control port'].map((name) =>
    String(RegExp(`${name} is at (\\S+)`).exec(printed.out)?.[1]),
  )
  const kafka = await connectKafka({ brokers: [broker] })
  defer(t, () => kafka.close())
  async function shape() {
    const admin = kafka.admin()
    return [(await admin.fetchTopicOffsets('orders')).length, (await configsOf(admin, 'orders'))['cleanup.policy']]
  }
  assert.deepEqual(await shape(), [3, 'compact'])
  assert.ok((await fetch(new URL('/reset', control), { method: 'POST' })).ok)
  assert.deepEqual(await shape(), [3, 'compact'])
})
