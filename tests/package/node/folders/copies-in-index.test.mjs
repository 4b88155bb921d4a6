// After a power cut, acknowledged records may exist only as copies in a broker's index. The tools that read a folder
// without repairing it must find them there.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { migrate, salvage } from '../../../../dist/sdk/node.js'
import { contentsOf, scratch, valuesOf } from '../../../support/storage/folders.mjs'
import { open, sendTo } from '../../../support/node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const VALUES = ['order one', 'order two', 'order three', 'order four']

/**
 * A copy of a running folder, without the data file of its records.
 * @param {TestContext} t
 */
async function afterPowerCut(t) {
  const running = scratch(t)
  const cluster = await open(t, { brokers: 1, dataDir: running, topics: ['orders:1:1'] })
  const producer = cluster.kafka().producer()
  for (const value of VALUES) await sendTo(producer, 'orders', value)

  const dataDir = scratch(t)
  fs.mkdirSync(join(dataDir, 'broker-1'))
  for (const [name, bytes] of contentsOf(running))
    if (!(name.endsWith('.log') && bytes.includes(VALUES[0]))) fs.writeFileSync(join(dataDir, name), bytes)
  return dataDir
}

/**
 * @param {TestContext} t
 * @param {string} dataDir
 */
async function salvaged(t, dataDir) {
  const { file, complete } = await salvage({ dataDir })
  assert(file)
  const cluster = await open(t, { brokers: 1 })
  await cluster.restore(file)
  return { complete, cluster }
}

test('migrate and salvage read records that only the index has, and change nothing', async (t) => {
  const dataDir = await afterPowerCut(t)
  const before = contentsOf(dataDir)
  const to = await open(t, { brokers: 1 })
  await migrate({ from: dataDir, to })
  const { complete, cluster } = await salvaged(t, dataDir)

  for (const target of [to, cluster]) assert.deepEqual((await valuesOf(target, 'orders')).map(String), VALUES)
  assert(complete)
  assert.deepEqual(contentsOf(dataDir), before)
})

test('a broken copy costs salvage only its own records', async (t) => {
  const dataDir = await afterPowerCut(t)
  const index = join(dataDir, 'broker-1', 'index')
  const bytes = fs.readFileSync(index)
  bytes[bytes.indexOf(VALUES[2])] ^= 1
  fs.writeFileSync(index, bytes)

  const { complete, cluster } = await salvaged(t, dataDir)
  const values = []
  for await (const { message } of cluster.kafka().consumer({ topic: 'orders', from: 'earliest' })) {
    values.push(String(message.value))
    if (values.includes(VALUES[3])) break
  }
  assert.deepEqual(values, VALUES.toSpliced(2, 1))
  assert(!complete)
})
