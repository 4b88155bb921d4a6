// A data folder whose parts were copied at different times does not pass as whole.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { createCluster, salvage } from '../../../../dist/sdk/node.js'
import { kafkajs, open, sendTo, tabmq, until } from '../../../support/node.mjs'
import { contentsOf, scratch, valuesOf } from '../../../support/storage/folders.mjs'

const ONE = { brokers: 1, config: {} }

/**
 * @param {string} from
 * @param {string} to
 */
function replace(from, to) {
  fs.rmSync(to, { recursive: true })
  fs.cpSync(from, to, { recursive: true })
}

/**
 * Copies a file or folder, and returns a function that puts it back.
 * @param {import('node:test').TestContext} t
 * @param {string} path
 */
function kept(t, path) {
  const copy = scratch(t)
  replace(path, copy)
  return () => replace(copy, path)
}

/** @param {string} dataDir */
async function mismatches(dataDir) {
  const { complete, warnings } = await salvage({ dataDir })
  const found = warnings.filter(({ code }) => code === 'folderMixed')
  assert.equal(complete, found.length === 0)
  return found.map(({ values }) => `${values.broker} ${values.why}`)
}

test("an older copy of a broker's folder or of tabmq.json is refused until it is accepted", async (t) => {
  const dataDir = scratch(t)
  const copies = []
  for (const value of ['a', 'b']) {
    const cluster = await open(t, { ...ONE, dataDir })
    await sendTo(cluster.kafka().producer(), 'orders', value)
    await cluster.close()
    copies.push({ broker: kept(t, join(dataDir, 'broker-1')), catalog: kept(t, join(dataDir, 'tabmq.json')) })
  }
  const [old, current] = copies
  old.catalog()
  await assert.rejects(createCluster({ dataDir }), /tabmq.json is older than broker-1.*tabmq salvage/)
  assert.deepEqual(await mismatches(dataDir), ['1 newer'])
  old.broker()
  assert.deepEqual(await mismatches(dataDir), [])
  current.catalog()
  const before = contentsOf(dataDir)
  await assert.rejects(createCluster({ dataDir }), /is an older copy.*tabmq salvage/)
  assert.deepEqual(await mismatches(dataDir), ['1 older'])
  assert.deepEqual(contentsOf(dataDir), before)
  fs.rmSync(join(dataDir, 'broker-1/generation'))
  assert.deepEqual((await valuesOf(await open(t, { ...ONE, dataDir }), 'orders')).map(String), ['a'])
})

test("a broker that was down is current, but its older copy stays down, and a sibling's is reported", async (t) => {
  const dataDir = scratch(t)
  const warn = t.mock.method(console, 'warn', () => {})
  const third = join(dataDir, 'broker-3')
  const first = await open(t, { dataDir })
  await first.kill(3)
  const putBack = kept(t, third)
  await first.start(3)
  await first.kill(2)
  await first.close()
  assert.deepEqual(await mismatches(dataDir), [])

  putBack()
  const before = contentsOf(third)
  const second = await open(t, { dataDir })
  assert.match(warn.mock.calls.map((call) => call.arguments[0]).join('\n'), /broker 3 is down: .*older copy/)
  assert.deepEqual(
    second.brokers().map(({ state }) => state),
    ['running', 'running', 'crashed'],
  )
  await second.close()
  assert.deepEqual([await mismatches(dataDir), contentsOf(third)], [['3 older'], before])
  replace(join(dataDir, 'broker-1'), third)
  assert.deepEqual(await mismatches(dataDir), ['3 foreign'])
  fs.rmSync(third, { recursive: true })
  const { closed, printed } = tabmq(t, 'salvage', dataDir, join(scratch(t), 'out.zip'))
  await closed
  assert.match(printed.out, /npx tabmq --brokers 3 /)
})

test('a crash is no mismatch, and hides none', async (t) => {
  const dataDir = scratch(t)
  const catalog = () => fs.readFileSync(join(dataDir, 'tabmq.json'), 'utf8')
  await (await open(t, { ...ONE, dataDir })).close()
  for (const end of ['kill at once', 'kill later', 'Ctrl-C']) {
    let putBack = kept(t, join(dataDir, 'broker-1'))
    const { child, printed, closed } = tabmq(t, '--data-dir', dataDir, '--port', '0')
    await until('the command is ready', () => /^ready$/m.test(printed.out))
    if (end !== 'kill at once') putBack = kept(t, join(dataDir, 'broker-1'))
    const before = catalog()
    if (end === 'kill later') {
      // Only a broker that has written gets a new generation, and the writes of its start may already have had theirs.
      const [, address] = /^broker 1 is at (\S+)/m.exec(printed.out)
      const admin = kafkajs([address]).admin()
      await admin.createTopics({ topics: [{ topic: 'orders' }] })
      await admin.disconnect()
      await until('there is a new generation', () => catalog() !== before)
    }
    child.kill(end === 'Ctrl-C' ? 'SIGINT' : 'SIGKILL')
    await closed
    assert.deepEqual(await mismatches(dataDir), [], end)
    const undo = kept(t, join(dataDir, 'broker-1'))
    putBack()
    assert.deepEqual(await mismatches(dataDir), ['1 older'], end)
    undo()
  }
})

const failingWith = (code) => () => {
  throw Object.assign(new Error(code), { code })
}

test('a folder whose names the disk fails to flush does not open', async (t) => {
  const dataDir = scratch(t)
  await (await open(t, { ...ONE, dataDir })).close()
  t.mock.method(fs, 'fsyncSync', failingWith('ESTALE'))
  await assert.rejects(open(t, { ...ONE, dataDir }), /ESTALE/)
})

test('a generation that fails at any step, however often, is no mismatch', async (t) => {
  const dataDir = scratch(t)
  await (await open(t, { ...ONE, dataDir })).close()
  for (const call of /** @type {const} */ (['renameSync', 'fsyncSync', 'fdatasyncSync', 'writeFileSync'])) {
    const failing = t.mock.method(fs, call, failingWith('ENOSPC'))
    await (await open(t, { ...ONE, dataDir })).close()
    assert.ok(failing.mock.callCount() > 1, call)
    failing.mock.restore()
    assert.deepEqual(await mismatches(dataDir), [], call)
  }
})
