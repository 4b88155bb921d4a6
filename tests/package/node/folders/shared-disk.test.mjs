// What other programs do to a data folder: cleanup jobs, file managers and virus scanners.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { removeFile } from '../../../../www/sdk/node/folder/remove.js'
import { rename } from '../../../../www/sdk/node/folder/rename.js'
import { open, sendTo, tabmq, until } from '../../../support/node.mjs'
import { scratch } from '../../../support/storage/folders.mjs'

const remove = (path) => fs.rmSync(path, { recursive: true, maxRetries: 5 })
const CHANGES = {
  deleted: remove,
  moved: (path) => fs.renameSync(path, `${path}.trash`),
  'replaced by a copy': (path) => {
    fs.cpSync(path, `${path}.copy`, { recursive: true, filter: (name) => !/lock-|reserve/.test(name) })
    CHANGES.moved(path)
    fs.renameSync(`${path}.copy`, path)
  },
}

async function running(t) {
  const dataDir = join(scratch(t), 'data')
  const warn = t.mock.method(console, 'warn', () => {})
  const cluster = await open(t, { dataDir, brokers: 1, config: {} })
  const producer = cluster.kafka({ logLevel: 0 }).producer()
  await sendTo(producer, 'orders', 'one')
  const isWarned = () => warn.mock.calls.some((call) => /were deleted, moved/.test(call.arguments[0]))
  const stopped = () =>
    until('the broker stops', () => /data was deleted/.test(cluster.brokers()[0].reason) && isWarned())
  return { dataDir, cluster, producer, stopped }
}

for (const [name, change] of Object.entries(CHANGES))
  test(`nothing is acked into a folder that was ${name}`, async (t) => {
    const { dataDir, cluster, producer, stopped } = await running(t)
    change(dataDir)
    const sent = Promise.allSettled([sendTo(producer, 'orders', 'two')])
    await stopped()
    await cluster.close()
    assert.equal((await sent)[0].status, 'rejected')
  })

test('an idle broker stops when its folder is deleted, and does not start in its place', async (t) => {
  const { dataDir, cluster, stopped } = await running(t)
  assert.equal(fs.statSync(dataDir).mode & 0o777, 0o700)
  remove(dataDir)
  await stopped()
  await assert.rejects(cluster.start(1), /the data folder was deleted/)
  await cluster.close()
  assert.equal(fs.existsSync(dataDir), false)
})

test('a command whose folder was deleted exits with 1', async (t) => {
  const dataDir = join(scratch(t), 'data')
  const { child, printed, closed } = tabmq(t, '--brokers', '1', '--port', '0', '--data-dir', dataDir)
  await until('it is ready', () => /ready/.test(printed.out))
  remove(dataDir)
  await until('it has noticed', () => /were deleted, moved/.test(printed.err))
  child.kill()
  assert.equal((await closed)[0], 1)
})

test("a folder with only Windows' own files counts as empty", async (t) => {
  const dataDir = scratch(t)
  for (const name of ['desktop.ini', 'Thumbs.db']) fs.writeFileSync(join(dataDir, name), '')
  assert.equal((await open(t, { dataDir, brokers: 1, config: {} })).brokers()[0].state, 'running')
})

test('on Windows, a rename and a deletion wait for a program that has the file open', (t) => {
  const file = join(scratch(t), 'file')
  const { platform } = process
  fs.writeFileSync(file, 'text')
  const busy = () => {
    throw Object.assign(new Error('EPERM'), { code: 'EPERM' })
  }
  t.mock.method(fs, 'renameSync', busy, { times: 3 })
  assert.throws(() => rename(file, `${file}.new`), /EPERM/)
  Object.defineProperty(process, 'platform', { value: 'win32' })
  t.after(() => Object.defineProperty(process, 'platform', { value: platform }))
  rename(file, `${file}.new`)
  assert.equal(fs.readFileSync(`${file}.new`, 'utf8'), 'text')
  t.mock.method(fs, 'unlinkSync', busy, { times: 3 })
  removeFile(`${file}.new`)
  assert.equal(fs.existsSync(`${file}.new`), false)
})
