// However npm ends, the compiler ends too.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { test } from 'node:test'
import { defer } from '../support/defer.mjs'
import { fromRoot } from '../support/root.mjs'

const OPTIONS = { skip: process.platform === 'win32' && 'a test can send signals on Unix only', timeout: 120_000 }

for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGKILL']))
  test(
    `${signal} for npm ends a compiler that ignores Ctrl+C`,
    { ...OPTIONS, tags: signal === 'SIGINT' ? ['ci'] : [] },
    async (t) => {
      const server = createServer().listen(0, '127.0.0.1')
      defer(t, () => server.close())
      await once(server, 'listening')
      const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
      const folder = await mkdtemp(join(tmpdir(), 'tabmq-'))
      defer(t, () => rm(folder, { recursive: true }))
      const compiler = `process.on('SIGINT', () => {}); net.connect(${port}, '127.0.0.1')`
      const cargo = `#!/bin/sh\ncase $1 in --version) echo cargo 1.99.0 ;; metadata) ;; *) node -e "${compiler}" ;; esac\n`
      await writeFile(join(folder, 'cargo'), cargo, { mode: 0o755 })

      const env = { ...process.env, PATH: folder + delimiter + process.env.PATH }
      const npm = spawn('npm', ['test', 'unit'], { cwd: fromRoot(''), env, detached: true, stdio: 'ignore' })
      const exited = once(npm, 'exit')
      const [socket] = await once(server, 'connection')
      defer(t, () => socket.destroy())
      // A terminal sends Ctrl+C to the whole group.
      process.kill(signal === 'SIGINT' ? -npm.pid : npm.pid, signal)
      await once(socket.resume(), 'close')
      assert.notDeepEqual(await exited, [0, null])
    },
  )
