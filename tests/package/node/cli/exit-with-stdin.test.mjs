// With --exit-with-stdin, the command ends when its input closes.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import amqp from 'amqplib'
import { COMMAND, defer, tabmq, until } from '../../../support/node.mjs'

const FLAGS = ['--port', '0', '--exit-with-stdin']
const LIMIT = { timeout: 120_000 }

const untilReady = ({ printed }) => until('the command is ready', () => /^ready$/m.test(printed.out))

test('the command ignores its input, and ends cleanly when that closes', { ...LIMIT, tags: ['ci'] }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-'))
  defer(t, () => rm(folder, { recursive: true }))
  const command = tabmq(t, ...FLAGS, '--amqp-port', '0', '--data-dir', folder)
  command.child.stdin.write(Buffer.alloc(1 << 20))
  await untilReady(command)
  const connection = await amqp.connect(/amqp:\S+/.exec(command.printed.out)[0])
  const closed = new Promise((resolve) => connection.on('error', () => {}).on('close', resolve))

  command.child.stdin.end()

  assert.match((await closed).message, /CONNECTION-FORCED/)
  assert.deepEqual(await command.closed, [0, null])
  assert.equal(command.printed.err, '')
  assert.ok(!(await readdir(folder)).some((name) => name.startsWith('lock-')))
})

test('the command ends if its input and its output close during the start', LIMIT, async (t) => {
  const { child, closed } = tabmq(t, ...FLAGS, '--brokers', '3')
  for (const stream of child.stdio) stream.destroy()

  assert.deepEqual(await closed, [0, null])
})

test('the command says why it ends if it has no input', LIMIT, async (t) => {
  const child = spawn(process.execPath, [COMMAND, ...FLAGS], { stdio: ['ignore', 'ignore', 'pipe'] })
  defer(t, () => child.kill('SIGKILL'))

  const [warning, exit] = await Promise.all([text(child.stderr), once(child, 'close')])

  assert.match(warning, /--exit-with-stdin ends the command at once/)
  assert.deepEqual(exit, [0, null])
})

test('without the flag, the command outlives its input', LIMIT, async (t) => {
  const command = tabmq(t, '--port', '0', '--control-port', '0')
  command.child.stdin.end()
  await untilReady(command)

  assert.equal((await fetch(`${/http:\S+/.exec(command.printed.out)[0]}/health`)).status, 200)
})
