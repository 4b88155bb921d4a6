// The modes of a data folder's files, and its lock on file systems that lack modes or sockets.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { Server } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { createCluster } from '../../../../dist/sdk/node.js'
import { tryLock } from '../../../../www/sdk/node/folder/lock.js'
import { defer, open, sendTo, tabmq } from '../../../support/node.mjs'
import { filesIn, scratch } from '../../../support/storage/folders.mjs'

const ONE = { brokers: 1, config: {} }
const UNIX = { skip: process.platform === 'win32' && 'modes and sockets are files on Unix only' }

test("other users can read neither a folder's files, nor an older folder's, nor a salvaged copy", UNIX, async (t) => {
  const umask = process.umask(0o022)
  defer(t, () => process.umask(umask))
  const parent = scratch(t)
  const dataDir = join(parent, 'data')
  fs.mkdirSync(dataDir)
  const shared = (names) => names.filter((name) => fs.statSync(join(parent, name)).mode & 0o077)

  const cluster = await open(t, { dataDir, ...ONE })
  await sendTo(cluster.kafka().producer(), 'orders', 'private')
  await cluster.close()
  assert.deepEqual(await tabmq(t, 'salvage', dataDir, join(parent, 'out.zip')).closed, [0, null])
  assert.deepEqual(shared(['data/broker-1', ...filesIn(parent)]), [])

  const entries = ['data/broker-1', 'data/tabmq.json']
  for (const name of entries) fs.chmodSync(join(parent, name), 0o755)
  await (await open(t, { dataDir, ...ONE })).close()
  assert.deepEqual(shared(['data', ...entries]), ['data'])
})

/** The lock's other place is the folder for temporary files. */
function useOwnTmpdir(t) {
  const { TMPDIR } = process.env
  process.env.TMPDIR = scratch(t)
  defer(t, () => (TMPDIR === undefined ? delete process.env.TMPDIR : (process.env.TMPDIR = TMPDIR)))
}

const failure = (code, syscall) => Object.assign(new Error(`${syscall} ${code}`), { code, syscall })

for (const [lack, listenFails] of Object.entries({
  // Node throws this error if a socket's mode can't be set.
  "a socket's mode": ({ writableAll }) => writableAll && failure('EINVAL', 'uv_pipe_chmod'),
  sockets: () => failure('ENOSYS', 'listen'),
}))
  test(`a folder on a file system without ${lack} opens, and is locked`, UNIX, async (t) => {
    const dataDir = scratch(t)
    useOwnTmpdir(t)
    const { listen } = Server.prototype
    t.mock.method(
      Server.prototype,
      'listen',
      /** @this {Server} */ function (options, ...rest) {
        const error = options?.path?.startsWith(dataDir) && listenFails(options)
        if (error) throw error
        return listen.call(this, options, ...rest)
      },
    )
    t.mock.method(fs, 'chmodSync', () => {
      throw failure('EINVAL', 'chmod')
    })
    syncBuiltinESMExports()
    defer(t, () => (t.mock.restoreAll(), syncBuiltinESMExports()))

    await open(t, { dataDir, ...ONE })
    await assert.rejects(createCluster({ dataDir }), { name: 'TabmqClusterInUseError' })
  })

test('of two contenders at once, at most one gets the lock, even if one has no sockets', UNIX, async (t) => {
  const dataDir = scratch(t)
  useOwnTmpdir(t)
  const { listen } = Server.prototype
  let calls = 0
  let second
  t.mock.method(
    Server.prototype,
    'listen',
    /** @this {Server} */ function (...args) {
      if (++calls === 1) throw failure('EACCES', 'listen')
      // The second begins just before the first has a socket in the other place.
      if (calls === 2) second = tryLock(dataDir)
      return Reflect.apply(listen, this, args)
    },
  )
  const attempts = [await tryLock(dataDir), await second]
  const releases = attempts.flatMap((attempt) => ('release' in attempt ? attempt.release : []))
  for (const release of releases) release()
  assert.ok(releases.length <= 1)
})
