// The README's commands in a new clone, which has Git's defaults of Windows, a path with a space and Korean letters,
// and a Cargo folder outside it.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, readdirSync, readlinkSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { bareEnvironment } from '../support/system/bare-path.mjs'
import { defer } from '../support/defer.mjs'
import { until } from '../support/node.mjs'
import { repositoryIn } from '../support/project/repository.mjs'

const run = promisify(execFile)
const isWindows = process.platform === 'win32'

/** The processes that use a folder. Only Linux tells. */
const processesIn = (folder) =>
  (existsSync('/proc') ? readdirSync('/proc') : []).filter((id) => {
    try {
      return `${readlinkSync(`/proc/${id}/cwd`)} ${readFileSync(`/proc/${id}/cmdline`)}`.includes(folder)
    } catch {
      return false
    }
  })

test('npm start serves every part, Ctrl+C leaves nothing running, and the wasm tests pass', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-'))
  defer(t, () => rm(folder, { recursive: true, maxRetries: 10 }))
  const cwd = join(folder, '홍 길동', 'tabmq')
  const shared = join(folder, 'shared target')
  const cargoFolders = { CARGO_TARGET_DIR: shared, CARGO_BUILD_BUILD_DIR: shared, TABMQ_TARGET_DIR: undefined }
  const env = { ...(await bareEnvironment(folder)), ...cargoFolders }
  await run('git', ['clone', await repositoryIn(folder), cwd], { env })

  function start() {
    const npm = spawn('npm start 0', { cwd, env, shell: true, detached: !isWindows })
    let printed = ''
    for (const stream of [npm.stdout, npm.stderr]) stream.setEncoding('utf8').on('data', (text) => (printed += text))
    const closed = once(npm, 'close')
    let isClosed = false
    closed.then(() => (isClosed = true))
    async function interrupt() {
      if (isClosed) return
      // Node can't press Ctrl+C on Windows.
      if (isWindows) await run('taskkill', ['/pid', String(npm.pid), '/t', '/f'])
      else process.kill(-npm.pid, 'SIGINT')
      await closed
      await until('all processes have ended', () => processesIn(cwd).length === 0)
    }
    defer(t, interrupt)
    async function prints(pattern) {
      while (!pattern.test(printed)) {
        assert.ok(!isClosed && !/could not be (built|packed)/.test(printed), printed)
        await Promise.race([closed, new Promise((resolve) => setTimeout(resolve, 200))])
      }
      return pattern.exec(printed)
    }
    return { prints, interrupt }
  }

  const first = start()
  await first.prints(/Compiling/)
  await first.interrupt()

  const second = start()
  const [, url] = await second.prints(/tabmq is at (\S+)/)
  assert.match(await (await fetch(url)).text(), /js\/main\.js/)
  await second.prints(/the docs are ready/)
  for (const path of ['sdk/queues_bg.wasm', 'lab/lab_bg.wasm', 'sdk/schemas_bg.wasm', 'tabmq.tgz', 'docs/docs.css'])
    assert.equal((await fetch(`${url}/${path}`, { method: 'HEAD' })).status, 200, path)
  await second.interrupt()
  await assert.rejects(fetch(url), /fetch failed/)

  const { stdout } = await run('npm test wasm-quick', { cwd, env, shell: true })
  assert.match(stdout, /^[1-9]\d* tests passed, 0 failed$/m)
})
