// The packed package in test runners, without settings: with an emulated DOM, and with fake timers from before or after
// its import.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { buildSync } from 'esbuild'
import { defer, fromRoot } from '../../support/node.mjs'
import story from './story.cjs'

const RUNNERS = [
  'jest@30',
  'jest-environment-jsdom@30',
  'vitest@5',
  'vite@8',
  'jsdom@31',
  'happy-dom@21',
  '@sinonjs/fake-timers@16',
]
const ALL_FAKED =
  "['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate', 'Date', 'performance']"

const FILES = {
  'node.jest.js': ['node', ''],
  'dom.jest.js': ['jsdom', ''],
  'early.jest.js': ['jsdom', 'jest.useFakeTimers()'],
  'dom.test.mjs': ['jsdom', ''],
  'happy.test.mjs': ['happy-dom', ''],
  'early.test.mjs': ['node', `vi.useFakeTimers({ toFake: ${ALL_FAKED} })`],
}

const forJest = ([environment, first]) => `/** @jest-environment ${environment} */
${first}
const [tabmq, amqp, story] = [require('tabmq'), require('tabmq/amqp'), require('./story.cjs')]
globalThis.TextEncoder ??= require('node:util').TextEncoder
test('the story', () => story(tabmq, amqp, () => jest.useFakeTimers(), (ms) => jest.setSystemTime(ms)), 60000)`

const forVitest = ([environment, first]) => `// @vitest-environment ${environment}
import { test, vi } from 'vitest'
import story from './story.cjs'
${first}
const [tabmq, amqp] = [await import('tabmq'), await import('tabmq/amqp')]
test('the story', () => story(tabmq, amqp, () => vi.useFakeTimers(), (ms) => vi.setSystemTime(ms)), 60000)`

test('node:test with fake timers', async (t) => {
  const tabmq = await import('../../../dist/sdk/node.js')
  const amqp = await import('../../../dist/sdk/amqp.node.js')
  await story(
    tabmq,
    amqp,
    () => t.mock.timers.enable(),
    (ms) => t.mock.timers.setTime(ms),
  )
})

test('node:test with fake timers from before the import', async () => {
  const program = `
    const { timers } = require('node:test').mock
    timers.enable()
    const [tabmq, amqp] = [require('./dist/sdk/node.cjs'), require('./dist/sdk/amqp.node.cjs')]
    require('./tests/package/runners/story.cjs')(tabmq, amqp, () => {}, (ms) => timers.setTime(ms)).then(() => console.log('done'))`
  const words = ['--input-type=commonjs', '-e', program]
  const { stdout } = await promisify(execFile)(process.execPath, words, { cwd: fromRoot(''), timeout: 60_000 })
  assert.equal(stdout, 'done\n')
})

test("a time limit ends in a context of its own, as Jest's", async () => {
  const contents = `import { 'AbortSignal.timeout' as timeout } from './www/sdk/node/runtime/globals.js'
    const signal = timeout(1)
    signal.onabort = () => report(signal.reason.name)`
  const { outputFiles } = buildSync({
    stdin: { contents, resolveDir: fromRoot('') },
    bundle: true,
    platform: 'node',
    write: false,
  })
  const program = `const alive = setInterval(() => {}, 1000)
    const report = (name) => (console.log(name), clearInterval(alive))
    require('node:vm').runInNewContext(process.argv[1], { require, process, report })`
  const words = ['--input-type=commonjs', '-e', program, '--', outputFiles[0].text]
  const { stdout } = await promisify(execFile)(process.execPath, words, { timeout: 60_000 })
  assert.equal(stdout, 'TimeoutError\n')
})

test("Jest, Vitest and Sinon's timers", { tags: ['tools'] }, async (t) => {
  const cwd = await mkdtemp(join(tmpdir(), 'tabmq-runners-'))
  defer(t, () => rm(cwd, { recursive: true, maxRetries: 10 }))
  async function run(command, ...words) {
    const options = { cwd, timeout: 200_000, env: { ...process.env, NO_COLOR: '1' } }
    const { stdout, stderr, code } = await promisify(execFile)(command, words, options).catch((error) => error)
    assert.equal(code, undefined, stdout + stderr)
    return stdout + stderr
  }
  await writeFile(join(cwd, 'package.json'), '{ "jest": { "testMatch": ["**/*.jest.js"] } }')
  await copyFile(fromRoot('tests/package/runners/story.cjs'), join(cwd, 'story.cjs'))
  for (const [name, how] of Object.entries(FILES))
    await writeFile(join(cwd, name), (name.includes('jest') ? forJest : forVitest)([how[0], how[1]]))
  // Without the last flag, npm reads the metadata of every optional peer, and then installs the same packages.
  const flags = ['--no-audit', '--no-fund', '--prefer-offline', '--legacy-peer-deps']
  await run('npm', 'install', ...flags, fromRoot('dist/tabmq.tgz'), ...RUNNERS)
  assert.match(await run('node_modules/.bin/jest', '--runInBand'), /Tests: +3 passed/)
  assert.match(await run('node_modules/.bin/vitest', 'run'), /Tests +3 passed/)
  const withSinon = `const clock = require('@sinonjs/fake-timers').install({ toNotFake: ['nextTick'] })
    require('./story.cjs')(require('tabmq'), require('tabmq/amqp'), () => {}, clock.setSystemTime).then(() => require('node:fs').writeSync(1, 'done'))`
  assert.equal(await run(process.execPath, '-e', withSinon), 'done')
})
