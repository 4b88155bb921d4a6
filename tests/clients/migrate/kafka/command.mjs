// Runs `npx tabmq migrate` and `npx tabmq --journal` against a target.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { COMMAND, defer, until } from '../../../support/node.mjs'
import { LATE_TIER_UP } from '../../../support/system/v8-flags.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('./targets.mjs').Target} Target */
/**
 * The `count`th request to the target with this API key and, if given, this text in it.
 * @typedef {object} Point
 * @property {number} api
 * @property {string} [naming]
 * @property {number} count
 */

/**
 * @param {TestContext} t
 * @param {string[]} args of node
 * @param {Record<string, string | undefined>} env
 */
function start(t, args, env) {
  const child = spawn(process.execPath, [LATE_TIER_UP, ...args], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  })
  const printed = { out: '', err: '' }
  child.stdout.on('data', (text) => (printed.out += text))
  child.stderr.on('data', (text) => (printed.err += text))
  const ended = once(child, 'close').then(([code, signal]) => ({
    status: code ?? signal,
    ...printed,
    all: `${printed.out}\n${printed.err}`,
  }))
  defer(t, () => (child.kill('SIGKILL'), ended))
  return { child, printed, ended }
}

/**
 * @param {TestContext} t
 * @param {{ source: string, target: Target, tmpdir: string, flags?: string[], stopAt?: Point }} options
 */
export function startMigrate(t, { source, target, tmpdir, flags = [], stopAt }) {
  const { brokers, sasl } = target.settingsOf('migrator')
  const ports = brokers.map((address) => Number(address.split(':')[1]))
  const hook = stopAt ? ['--import', new URL('stop-at-request.mjs', import.meta.url).href] : []
  const login = sasl ? ['--user', sasl.username] : []
  const command = start(t, [...hook, COMMAND, 'migrate', source, '--to', brokers.join(), ...login, ...flags], {
    TABMQ_PASSWORD: sasl?.password,
    TABMQ_TEST_STOP_AT: JSON.stringify({ ports, ...stopAt }),
    TMPDIR: tmpdir,
  })
  const line = /** @type {import('node:stream').Duplex} */ (command.child.stdio[3]).on('error', () => {})
  const reached = new Promise((resolve) => line.once('data', () => resolve(null)))
  return {
    ...command,
    /** Resolves when the command has stopped at its point. */
    async stopped() {
      const end = await Promise.race([reached, command.ended])
      if (end) assert.fail(`the command ended before ${JSON.stringify(stopAt)}:\n${end.all}`)
    },
    resume: () => void line.write('.'),
    /** Resolves with what the command has printed, if it succeeds. */
    async succeeded() {
      const end = await command.ended
      assert.equal(end.status, 0, end.all)
      if (sasl) assert.ok(!end.all.includes(sasl.password))
      return end
    },
  }
}

/**
 * Starts a queue server on the target's journal.
 * @param {TestContext} t
 * @param {Target} target
 */
export async function serveJournal(t, target) {
  const { brokers, sasl } = target.settingsOf('queues')
  const login = sasl ? ['--journal-user', sasl.username] : []
  const { child, printed, ended } = start(t, [COMMAND, '--journal', brokers.join(), ...login, '--amqp-port', '0'], {
    TABMQ_JOURNAL_PASSWORD: sasl?.password,
  })
  await until(
    () => `the queue server is ready: ${printed.err}`,
    () => /^ready$/m.test(printed.out) || child.exitCode !== null,
  )
  assert.equal(child.exitCode, null, printed.err)
  return {
    amqpUrl: /the queue server is at (\S+)/.exec(printed.out)[1],
    /** Fails if the server has ended by itself. */
    async stop() {
      child.kill()
      const { status, all } = await ended
      assert.equal(status, 0, all)
    },
  }
}
