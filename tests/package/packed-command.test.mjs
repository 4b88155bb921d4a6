// The command as npm installs it from the tarball. The Windows job runs this file, so it needs only Node and
// dist/tabmq.tgz.
import assert from 'node:assert/strict'
import { execSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { defer } from '../support/defer.mjs'
import { fromRoot } from '../support/root.mjs'

test('the installed command locks its folder, and has its records after a kill', { timeout: 180_000 }, async (t) => {
  const cwd = await mkdtemp(join(tmpdir(), 'tabmq app-'))
  defer(t, () => rm(cwd, { recursive: true, maxRetries: 10 }))
  await writeFile(join(cwd, 'package.json'), '{}')
  execSync(`npm install --offline --no-audit "${fromRoot('dist/tabmq.tgz')}"`, { cwd })
  const { connectKafka } = createRequire(join(cwd, 'app.js'))('tabmq')
  const flags = '--data-dir data --port 0 --amqp-port 0 --topic orders'

  async function start() {
    const child = spawn(process.execPath, ['node_modules/tabmq/cli.js', ...flags.split(' ')], { cwd })
    const closed = once(child, 'close')
    const kill = () => (child.kill('SIGKILL'), closed)
    defer(t, kill)
    child.stderr.pipe(process.stderr)
    let printed = ''
    const address = await new Promise((resolve, reject) => {
      child.stdout.on('data', (text) => /amqp:/.test((printed += text)) && resolve(/127\.0\.0\.1:\d+/.exec(printed)[0]))
      closed.then(() => reject(new Error(`the command has ended: ${printed}`)))
    })
    const kafka = await connectKafka({ brokers: [address] })
    defer(t, () => kafka.close())
    return { kafka, kill }
  }

  const first = await start()
  await first.kafka.producer().send({ topic: 'orders', messages: [{ value: 'two apples' }] })
  await first.kafka.close()
  assert.throws(() => execSync(`npx --no -- tabmq ${flags}`, { cwd, stdio: 'pipe', timeout: 60_000 }), /in use/)
  await first.kill()

  const records = (await start()).kafka.consumer({ topic: 'orders', from: 'earliest' })
  for await (const { message } of records) return assert.equal(message.value.text(), 'two apples')
  assert.fail('the consumer has stopped')
})
