// The runner of these tests, on small test files in a temporary folder.
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { defer } from '../support/defer.mjs'
import { fromRoot } from '../support/root.mjs'
import { until } from '../support/node.mjs'

const PLAIN = "import { test } from 'node:test'\n"
const TIERS = `import { test, testMore, testByName } from '${new URL('../support/tiers.mjs', import.meta.url)}'\n`
const FS = "import * as fs from 'node:fs'\nconst here = (name) => new URL(name, import.meta.url)\n"

/** Writes test files. `run` starts the runner on their folder. @param {Record<string, string>} files */
async function prepare(t, files) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-runner-'))
  defer(t, () => rm(folder, { recursive: true }))
  for (const [name, source] of Object.entries(files)) await writeFile(join(folder, `${name}.test.mjs`), source)
  await writeFile(join(folder, 'quick.txt'), '.')
  const run = (tier, env = {}) => {
    const child = spawn(process.execPath, [fromRoot('scripts/run-tests.mjs'), tier, '.'], {
      cwd: folder,
      env: {
        ...process.env,
        TABMQ_SKIPS: '',
        TABMQ_BUSY: '',
        TABMQ_TIME_LIMIT_S: '',
        TABMQ_JOBS: '2',
        TABMQ_QUICK_LIST: 'quick.txt',
        ...env,
      },
    })
    defer(t, () => child.kill())
    let printed = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (printed += text))
    return { child, ended: once(child, 'close').then(([code]) => ({ code, printed })) }
  }
  return { run, path: (name) => join(folder, name), read: (name) => readFile(join(folder, name), 'utf8') }
}

/** A test that never ends, with a child that ignores SIGINT. The child has a connection to this process while it lives. */
async function hanging(t) {
  const server = createServer().listen(0, '127.0.0.1')
  defer(t, () => server.close())
  await once(server, 'listening')
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
  const child = `process.on('SIGINT', () => {}); require('net').connect(${port}, '127.0.0.1')`
  const source = `${PLAIN}import { spawn } from 'node:child_process'
    test('hangs', () => new Promise(() => spawn(process.execPath, ['-e', ${JSON.stringify(child)}])))`
  const started = once(server, 'connection')
  return { source, started, gone: started.then(([socket]) => once(socket.resume(), 'close')) }
}

test('each test runs in its own tier, and only a real skip is listed', async (t) => {
  const noted = (register, name) => `${register}('${name}', () => fs.appendFileSync(here('ran'), '${name} '))\n`
  const { run, read, path } = await prepare(t, {
    mixed: TIERS + FS + noted('test', 'quick') + noted('testMore', 'more') + noted('testByName', 'named'),
    plain: `${PLAIN}test('needs #1', (t) => t.skip('no Java'))\ntest('talks', () => console.log('chatter'))`,
  })
  const quick = await run('quick').ended
  assert.equal(quick.code, 0, quick.printed)
  assert.equal(await read('ran'), 'quick ')
  assert.match(quick.printed, /^ok +[\d.]+ s {2}mixed.test.mjs \([12]\/2\)$/m)
  assert.deepEqual(quick.printed.match(/^skipped.*/gm), ['skipped: plain.test.mjs: needs #1 (no Java)'])
  assert.doesNotMatch(quick.printed, /chatter/)

  const more = await run('more').ended
  assert.match(more.printed, /^1 of 1 files passed/m)
  assert.equal(await read('ran'), 'quick more ')

  await writeFile(path('skips'), 'earlier\n')
  assert.doesNotMatch((await run('quick', { TABMQ_SKIPS: path('skips') }).ended).printed, /skipped/)
  assert.equal(await read('skips'), 'earlier\nplain.test.mjs: needs #1 (no Java)\n')

  await writeFile(path('quick.txt'), '# A comment\nplain.test.mjs\n')
  await rm(path('ran'))
  assert.match((await run('quick').ended).printed, /^1 of 1 files passed/m)
  assert.match((await run('more').ended).printed, /^tests: 2 passed; 0 failed$/m)
  assert.equal(await read('ran'), 'quick more ')
})

test('a file that fails beside others fails the run, even if it would pass a second time', async (t) => {
  const { run } = await prepare(t, {
    other: `${PLAIN}test('passes', () => {})`,
    flaky: `${PLAIN}${FS}test('flaky', () => {
      if (fs.existsSync(here('tried'))) return
      fs.writeFileSync(here('tried'), '')
      throw new Error('the first time')
    })`,
  })
  const { code, printed } = await run('quick').ended
  assert.equal(code, 1)
  assert.match(printed, /the first time/)
  assert.match(printed, /^failed: flaky.test.mjs\n1 of 2 files passed.*\ntests: 1 passed; 1 failed$/m)
})

test('a file that runs alone begins after the others', async (t) => {
  const { run } = await prepare(t, {
    alone: `// Runs alone: a reason\n${PLAIN}test('fails', () => { throw new Error('no') })`,
    other: `${PLAIN}test('passes', () => {})`,
  })
  const { code, printed } = await run('quick').ended
  assert.equal(code, 1)
  assert.deepEqual(printed.match(/^(ok|FAIL)\b/gm), ['ok', 'FAIL'])
})

test('a file that takes minutes begins before one with more tests', async (t) => {
  const { run } = await prepare(t, {
    many: `${PLAIN}test('one', () => {})\ntest('two', () => {})`,
    slow: `// Takes minutes: a reason\n${PLAIN}test('one', () => {})`,
  })
  const { printed } = await run('quick', { TABMQ_JOBS: '1' }).ended
  assert.deepEqual(printed.match(/\w+(?=\.test\.mjs)/g), ['slow', 'many'])
})

test('a file that runs alone waits for the work beside the runner', async (t) => {
  const { run, path } = await prepare(t, {
    alone: `// Runs alone: a reason\n${PLAIN}${FS}test('is alone', () => { if (fs.existsSync(here('busy'))) throw new Error('busy') })`,
    other: `${PLAIN}test('passes', () => {})`,
  })
  await writeFile(path('busy'), '')
  const { child, ended } = run('quick', { TABMQ_BUSY: path('busy') })
  let printed = ''
  child.stdout.on('data', (text) => (printed += text))
  await until('the runner waits', () => printed.includes('waiting for'))
  await rm(path('busy'))
  assert.equal((await ended).code, 0)
})

test('at its time limit a file fails, and the processes that it started are ended', { timeout: 120_000 }, async (t) => {
  const { source, gone } = await hanging(t)
  const { run } = await prepare(t, { hangs: source })
  const { code, printed } = await run('quick', { TABMQ_TIME_LIMIT_S: '8' }).ended
  assert.equal(code, 1)
  assert.match(printed, /^not done after 8 s: hangs.test.mjs$/m)
  await gone
})

test('Ctrl-C ends the running files with their processes, and begins no other', { timeout: 120_000 }, async (t) => {
  const { source, started, gone } = await hanging(t)
  const { run, path } = await prepare(t, { hangs: source, later: `${FS}fs.writeFileSync(here('begun'), '')` })
  const { child, ended } = run('quick', { TABMQ_JOBS: '1' })
  await Promise.race([started, ended])
  child.kill('SIGINT')
  assert.equal((await ended).code, 130)
  await gone
  assert.equal(existsSync(path('begun')), false)
})

test('a wrong tier or setting, an empty tier, and a file that would run twice get a sentence', async (t) => {
  const { run, path } = await prepare(t, { plain: PLAIN })
  const refused = async (words, tier, env) => {
    const { code, printed } = await run(tier, env).ended
    assert.equal(code, 2)
    assert.match(printed, words)
  }
  await refused(/^tabmq: usage: /, 'slow')
  await refused(/^tabmq: TABMQ_JOBS must be a whole number/, 'quick', { TABMQ_JOBS: '0' })
  await refused(/^tabmq: \. has no tests of the tier more\n$/, 'more')
  await writeFile(path('twice.test.mjs'), PLAIN + TIERS.replace('test, ', ''))
  await refused(/^tabmq: twice.test.mjs would run tests in both tiers/, 'quick')
  await writeFile(path('quick.txt'), 'renamed.test.mjs')
  await refused(/^tabmq: there is no file or folder renamed.test.mjs/, 'quick')
})

test('a step that names its files notes each skip, and fails if it has no test', async (t) => {
  const { path, read } = await prepare(t, {
    empty: PLAIN,
    mixed: `${PLAIN}test('passes', () => {})\ntest('needs', (t) => t.skip('no Java'))`,
  })
  const run = (name) => {
    const words = ['--test', `--test-reporter=${fromRoot('scripts/totals-reporter.mjs')}`, path(`${name}.test.mjs`)]
    const { status, stdout } = spawnSync(process.execPath, words, { env: { TABMQ_SKIPS: path('skips') } })
    return [status, String(stdout)]
  }
  assert.deepEqual(run('empty'), [1, 'tests: 0 passed; 0 failed\n'])
  assert.deepEqual(run('mixed'), [0, 'tests: 1 passed; 0 failed\n'])
  assert.equal(await read('skips'), 'needs (no Java)\n')
})
