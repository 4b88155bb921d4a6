// The runner of these tests, on small test files in a temporary folder.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { defer } from '../support/defer.mjs'
import { fromRoot } from '../support/root.mjs'
import { until } from '../support/node.mjs'

const PLAIN = "import { test } from 'node:test'\n"
const PASSES = `${PLAIN}test('passes', () => {})`
const ONE_ALONE = ['quick alone.test.mjs alone', 'quick other.test.mjs']
const FS = "import * as fs from 'node:fs'\nconst here = (name) => new URL(name, import.meta.url)\n"

/** Writes test files and their schedule, in which all are `quick` by default. `run` starts the runner. */
async function prepare(t, files, rows = ['quick ./']) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-runner-'))
  defer(t, () => rm(folder, { recursive: true }))
  for (const [name, source] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true })
    await writeFile(join(folder, `${name}.test.mjs`), source)
  }
  await writeFile(join(folder, 'schedule.txt'), rows.join('\n'))
  const run = (words, env = {}) => {
    const child = spawn(process.execPath, [fromRoot('scripts/run-tests.mjs'), ...words.split(' ')], {
      cwd: folder,
      env: {
        ...process.env,
        TABMQ_SKIPS: '',
        TABMQ_BUSY: '',
        TABMQ_TIME_LIMIT_S: '',
        TABMQ_JOBS: '2',
        TABMQ_SCHEDULE: 'schedule.txt',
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

/**
 * A test that never ends, with a child that ignores SIGINT. The child has a connection to this process while it lives.
 */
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

test('each test runs in its own tier, and only a real skip is listed', { tags: ['ci'] }, async (t) => {
  const noted = ([title, tags]) =>
    `test('${title}', { tags: ${tags} }, (t) => t.test('part', () => fs.appendFileSync(here('ran'), '${title};')))\n`
  const tests = { other: '[]', main: "['quick']", firefox: "!fs ? [] : ['tools']", computed: "['rel' + 'ease']" }
  const { run, read, path } = await prepare(
    t,
    {
      mixed: PLAIN + FS + Object.entries(tests).map(noted).join(''),
      plain: `${PLAIN}test('needs #1', (t) => t.skip('no Java'))\ntest('talks', () => console.log('chatter'))`,
    },
    ['# A comment', '\tmore\tmixed.test.mjs  # a reason', 'quick plain.test.mjs'],
  )
  const quick = await run('quick').ended
  assert.equal(quick.code, 0, quick.printed)
  assert.equal(await read('ran'), 'main;')
  assert.match(quick.printed, /^ok +[\d.]+ s {2}mixed.test.mjs \([12]\/2\)$/m)
  assert.deepEqual(quick.printed.match(/^skipped.*/gm), ['skipped: plain.test.mjs: needs #1 (no Java)'])
  assert.doesNotMatch(quick.printed, /chatter/)

  const more = await run('more').ended
  assert.match(more.printed, /^1 of 1 files passed/m)
  assert.equal(await read('ran'), 'main;other;computed;')

  await writeFile(path('skips'), 'earlier\n')
  assert.doesNotMatch((await run('quick', { TABMQ_SKIPS: path('skips') }).ended).printed, /skipped/)
  assert.equal(await read('skips'), 'earlier\nplain.test.mjs: needs #1 (no Java)\n')

  await rm(path('ran'))
  assert.match((await run('quick tools mixed.test.mjs').ended).printed, /^1 of 1 files passed/m)
  assert.equal(await read('ran'), 'main;firefox;')
})

test('a file without a row has the tier of the nearest folder that has one', async (t) => {
  const names = ['top', 'views/plain', 'views/deep/nested', 'views/listed', 'views-old/beside', 'node_modules/foreign']
  const files = Object.fromEntries(names.map((name) => [name, PASSES]))
  const { run, path } = await prepare(t, files, ['more views/', 'ci ./', 'quick views/listed.test.mjs'])
  await writeFile(path('views/compare.mjs'), PASSES)
  await writeFile(path('views/helper.mjs'), "throw new Error('no test')")
  const passed = async (tier) => {
    const { code, printed } = await run(tier).ended
    assert.equal(code, 0, printed)
    return printed.match(/\w+(?=\.test\.mjs)|compare(?=\.mjs)/g).sort()
  }
  assert.deepEqual(await passed('ci'), ['beside', 'top'])
  assert.deepEqual(await passed('more'), ['nested', 'plain'])
  assert.deepEqual(await passed('quick'), ['listed'])
  assert.deepEqual(await passed('compare'), ['compare'])
})

test('a todo is listed as a skip', async (t) => {
  const { run } = await prepare(t, {
    later: `${PLAIN}test('fails', { todo: 'a bug' }, () => { throw new Error('no') })`,
  })
  assert.match((await run('quick').ended).printed, /^skipped: later.test.mjs: fails \(a bug\)$/m)
})

test('a file without a test of its tier fails the run', { tags: ['ci'] }, async (t) => {
  const other = 'more'
  const tagged = `${PLAIN}test('later', { tags: ['${other}'] }, () => {})`
  const { run } = await prepare(t, { empty: PLAIN, tagged })
  const { code, printed } = await run('quick').ended
  assert.equal(code, 1)
  assert.match(printed, /^no test belongs to quick \(add one, or delete the file\): empty.test.mjs$/m)
  assert.match(printed, /^no test belongs to quick \(.*give the file a row with their tier.*\): tagged.test.mjs$/m)
})

test(
  'a file that fails beside others fails the run, even if it would pass a second time',
  { tags: ['ci'] },
  async (t) => {
    const { run } = await prepare(t, {
      other: PASSES,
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
  },
)

test('a file that runs alone begins after the others', async (t) => {
  const files = { alone: `${PLAIN}test('fails', () => { throw new Error('no') })`, other: PASSES }
  const { run } = await prepare(t, files, ONE_ALONE)
  const { code, printed } = await run('quick').ended
  assert.equal(code, 1)
  assert.deepEqual(printed.match(/^(ok|FAIL)\b/gm), ['ok', 'FAIL'])
})

test('a slow file begins before a longer one', async (t) => {
  const files = { many: `${PASSES}\ntest('two', () => {})`, slow: PASSES }
  const { run } = await prepare(t, files, ['quick many.test.mjs', 'quick slow.test.mjs slow'])
  const { printed } = await run('quick', { TABMQ_JOBS: '1' }).ended
  assert.deepEqual(printed.match(/\w+(?=\.test\.mjs)/g), ['slow', 'many'])
})

test('a file that runs alone waits for the work beside the runner', async (t) => {
  const alone = `${PLAIN}${FS}test('is alone', () => { if (fs.existsSync(here('busy'))) throw new Error('busy') })`
  const { run, path } = await prepare(t, { alone, other: PASSES }, ONE_ALONE)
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

test('a wrong tier, setting, place or row gets a sentence', async (t) => {
  const { run, path } = await prepare(t, { plain: PLAIN })
  const refused = async (words, tier, env) => {
    const { code, printed } = await run(tier, env).ended
    assert.equal(code, 2)
    assert.match(printed, words)
  }
  await refused(/^tabmq: usage: /, 'slow')
  await refused(/^tabmq: TABMQ_JOBS must be a whole number/, 'quick', { TABMQ_JOBS: '0' })
  await refused(/^tabmq: the schedule has no tests of more\n$/, 'more')
  await refused(/^tabmq: there is no file or folder \.\/pla\n$/, 'quick ./pla')
  await refused(/^tabmq: there is no tier, file or folder mroe: the tiers are quick, ci, /, 'quick mroe')
  await refused(/^tabmq: plain.test.mjs has no tests of ci, only of quick\n$/, 'ci plain.test.mjs')
  await refused(/^tabmq: the schedule has no test file at schedule.txt\n$/, 'quick schedule.txt')
  await refused(/^tabmq: TABMQ_SKIPS must name a file.*missing.*\n$/, 'quick', { TABMQ_SKIPS: path('missing/skips') })
  for (const TABMQ_SCHEDULE of ['.', 'missing/schedule.txt'])
    await refused(/^tabmq: TABMQ_SCHEDULE must name a file/, 'quick', { TABMQ_SCHEDULE })
  for (const [rows, words] of Object.entries({
    'quick renamed.test.mjs': /schedule.txt:1: there is no test file renamed.test.mjs/,
    'quick ./\nci renamed/': /schedule.txt:2: there is no test file in renamed\//,
    '# No row': /schedule.txt: no row gives a tier to plain.test.mjs or its folder/,
    'quick ./\nci ./': /schedule.txt:2: \.\/ has a row already/,
    'quick ./ slow': /schedule.txt:1: expected TIER FOLDER/,
    'quick plain.test.mjs\nci plain.test.mjs': /schedule.txt:2: plain.test.mjs has a row already/,
    'never plain.test.mjs': /schedule.txt:1: the tier must be one of/,
    'quick plain.test.mjs lonely': /schedule.txt:1: expected TIER FOLDER/,
    'quick "a title"': /schedule.txt:1: expected TIER FOLDER/,
  })) {
    await writeFile(path('schedule.txt'), rows)
    await refused(words, 'quick')
  }
})
