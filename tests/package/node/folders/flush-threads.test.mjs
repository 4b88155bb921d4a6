// A flush ends only with the answer of its own call, whatever else happens to the threads.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { test } from 'node:test'
import workerThreads from 'node:worker_threads'
import { FlushThreads } from '../../../../www/sdk/node/folder/flush-threads.js'
import { folderWith } from '../../../support/storage/folders.mjs'
import { defer } from '../../../support/node.mjs'

const NOT_OPEN = 1_000_000

/** Threads that run a script first, as with Yarn or a debugger, and an open file. */
function threadsAfter(t, script) {
  const path = join(folderWith(t, { 'preload.cjs': script }), 'preload.cjs')
  const { NODE_OPTIONS = '' } = process.env
  process.env.NODE_OPTIONS = `--require ${JSON.stringify(path)}`
  const file = fs.openSync(path, 'r+')
  const threads = new FlushThreads(2)
  defer(t, () => {
    process.env.NODE_OPTIONS = NODE_OPTIONS
    threads.close()
    fs.closeSync(file)
  })
  return { threads, file }
}

test('a message such as those of node --watch ends no flush', async (t) => {
  const { threads, file } = threadsAfter(
    t,
    "for (const message of [{ 'watch:require': [] }, null]) require('node:worker_threads').parentPort.postMessage(message)",
  )
  await assert.rejects(threads.flush('fdatasync', NOT_OPEN), { code: 'EBADF' })
  await threads.flush('fdatasync', file)
})

test('a thread that ends fails its flushes, and the next flush gets another thread', async (t) => {
  const { threads, file } = threadsAfter(t, "require('node:fs').fsyncSync = () => process.exit()")
  const flushes = [threads.flush('fsync', file), threads.flush('fdatasync', file)]
  await Promise.all(flushes.map((flush) => assert.rejects(flush, /has ended/)))
  await threads.flush('fdatasync', file)
})

test('one thread goes on if the system refuses another', async (t) => {
  const { threads, file } = threadsAfter(
    t,
    "require('node:fs').fsyncSync = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 110)",
  )
  const { mock } = t.mock.method(workerThreads, 'Worker', function () {
    throw Object.assign(new Error('EAGAIN'), { code: 'ERR_WORKER_INIT_FAILED' })
  })
  syncBuiltinESMExports()
  defer(t, () => (mock.restore(), syncBuiltinESMExports()))

  await Promise.all([threads.flush('fsync', file), threads.flush('fsync', file)])
  assert.equal(mock.callCount(), 1)
})
