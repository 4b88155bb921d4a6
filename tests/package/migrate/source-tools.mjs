// For the tests of migrate's sources. Importing it gives the process its own folder for temporary files.
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { recordsOf } from '../../support/storage/contents.mjs'
import { defer, fromRoot, open } from '../../support/node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('../../../dist/sdk/node.js').Cluster} Cluster */

export const TMPDIR = (process.env.TMPDIR = fs.mkdtempSync(join(tmpdir(), 'tabmq-test-')))
process.on('exit', () => fs.rmSync(TMPDIR, { recursive: true, force: true }))

export const temporaryFolders = () => fs.readdirSync(TMPDIR).filter((name) => name.startsWith('tabmq-migrate-'))

/**
 * One broker with Kafka's defaults.
 * @param {TestContext} t
 * @param {Parameters<typeof open>[1]} [options]
 */
export const openOne = (t, options) => open(t, { brokers: 1, profile: 'kafka', config: {}, ...options })

/**
 * Of all partitions, without the padding.
 * @param {Cluster} cluster
 * @param {string} topic
 */
export const valuesIn = async (cluster, topic) =>
  (await recordsOf(cluster, topic)).flat().map(({ value }) => value?.trimEnd())

/**
 * The names, times of change and bytes of all that a folder has.
 * @param {string} folder
 */
export const stateOf = (folder) =>
  ['', ...fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()].map((name) => {
    const stat = fs.lstatSync(join(folder, name), { bigint: true })
    const hash =
      stat.isFile() &&
      createHash('sha1')
        .update(fs.readFileSync(join(folder, name)))
        .digest('hex')
    return `${name} ${stat.mtimeNs} ${stat.ctimeNs} ${hash}`
  })

/**
 * Runs a function in a process of its own.
 * @template {unknown[]} Args
 * @param {TestContext} t
 * @param {(tabmq: typeof import('../../../dist/sdk/node.js'), ...args: Args) => unknown} work sees only globals
 * @param {Args} args
 * @param {Record<string, string>} [env]
 */
export function inProcess(t, work, args, env) {
  const tabmq = `await import(${JSON.stringify(pathToFileURL(fromRoot('dist/sdk/node.js')))})`
  const script = `await (${work})(${tabmq}, ...${JSON.stringify(args)})`
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  defer(t, () => child.kill('SIGKILL'))
  const printed = { out: '', err: '' }
  child.stdout.on('data', (text) => (printed.out += text))
  child.stderr.on('data', (text) => (printed.err += text))
  return { child, printed, closed: once(child, 'close') }
}
