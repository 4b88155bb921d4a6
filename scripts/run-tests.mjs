// Runs the JavaScript tests of one tier, several files at a time:
//
//   node scripts/run-tests.mjs quick|more [--list] [FOLDER or FILE ...]
//
// tests/support/tiers.mjs says how a test gets its tier. A file that depends on timing has a line `// Runs alone: REASON`.
// Files with many tests begin first, and before them those with a line `// Takes minutes: REASON`.
// --list only prints the files. From the environment:
//
//   TABMQ_JOBS          how many files run at a time (default: one more than the processors, at most 6)
//   TABMQ_QUICK_LIST    the list of the quick tier's files (default: tests/quick.txt)
//   TABMQ_TIME_LIMIT_S  how long one file may take (default: 1200)
//   TABMQ_SKIPS         a file that gets a line for each skipped test; without it they are listed at the end
//   TABMQ_BUSY          a file that exists while other work takes the processors; meanwhile one file fewer runs, and none alone
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, closeSync, existsSync, mkdtempSync, openSync } from 'node:fs'
import { readFileSync, readdirSync, rmSync, statSync } from 'node:fs'
import { availableParallelism, constants, tmpdir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { findBrowsers } from '../tests/support/find-browsers.mjs'
import { fromRoot } from '../tests/support/root.mjs'
import { LATE_TIER_UP } from '../tests/support/v8-flags.mjs'

/** The functions of tests/support/tiers.mjs that register tests in each tier. @type {Record<string, string[]>} */
const TIERS = { quick: ['test', 'testIn'], more: ['testMore', 'testIn'] }
/** A test in a browser takes about as long as this many in Node. */
const BROWSER_COST = 5
/** How long a file may take to close its browsers when it is ended. */
const GRACE_MS = 2000
/** How many of a failed file's last lines the summary repeats. */
const REPEATED_LINES = 40

/**
 * @typedef {{ path: string, name: string, tiers: string[], cost: number, hasBrowser: boolean, isAlone: boolean }} TestFile
 * @typedef {{ failure?: string, printed: string, tap: string }} Result
 */

/** The files that are running, by the id of their process group. @type {Map<number, Result>} */
const running = new Map()
let isInterrupted = false
let ended = 0

const [tier, ...words] = process.argv.slice(2)
if (!Object.hasOwn(TIERS, tier)) refuse('usage: node scripts/run-tests.mjs quick|more [--list] [FOLDER or FILE ...]')
const jobs = numberOf('TABMQ_JOBS', Math.min(availableParallelism() + 1, 6))
const limitS = numberOf('TABMQ_TIME_LIMIT_S', 1200)
const listed = filesOf(process.env.TABMQ_QUICK_LIST || fromRoot('tests/quick.txt'))
const places = words.filter((word) => word !== '--list')
const files = [...new Set((places.length > 0 ? places : [fromRoot('tests')]).flatMap(find))]
  .flatMap(describe)
  .sort((a, b) => b.cost - a.cost || a.name.localeCompare(b.name))
if (files.length === 0) refuse(`${places.join(' ')} has no tests of the tier ${tier}`)
if (words.includes('--list')) for (const { name } of files) console.log(name)
else process.exitCode = await runAll()

/** @returns {Promise<number>} the exit code */
async function runAll() {
  if (!existsSync(fromRoot('dist/sdk/index.js'))) refuse('the tests need the package in dist/: run make build')
  if (files.some(({ hasBrowser }) => hasBrowser)) findBrowsers()
  // Each file has a process group of its own, which Ctrl-C does not reach.
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP']))
    process.on(signal, async () => {
      isInterrupted = true
      await Promise.all([...running.keys()].map(endGroup))
      process.exit(128 + constants.signals[signal])
    })

  const begun = performance.now()
  /** @type {Map<TestFile, Result>} */
  const results = new Map()
  const waiting = files.filter(({ isAlone }) => !isAlone)
  const isBusy = () => existsSync(process.env.TABMQ_BUSY ?? '')
  /** @param {number} job */
  const work = async (job) => {
    while (job === 1 && isBusy() && waiting.length > 0) await pause(200)
    for (let file; (file = waiting.shift());) results.set(file, await run(file))
  }
  await Promise.all(Array.from({ length: jobs }, (_, job) => work(job)))
  if (isBusy()) console.log('waiting for the steps in the background')
  while (isBusy()) await pause(200)
  for (const file of files.filter(({ isAlone }) => isAlone)) results.set(file, await run(file))

  const skips = [...results].flatMap(([{ name }, { tap }]) => skipsOf(tap).map((skip) => `${name}: ${skip}`))
  if (!append('TABMQ_SKIPS', skips)) for (const skip of skips) console.log(`skipped: ${skip}`)
  const failed = [...results].filter(([, { failure }]) => failure)
  for (const [{ name }, { failure, printed }] of failed)
    console.log(`${printed.split('\n').slice(-REPEATED_LINES).join('\n')}\n${failure}: ${name}`)
  console.log(`${files.length - failed.length} of ${files.length} files passed in ${secondsSince(begun)} s`)
  const taps = [...results.values()].map(({ tap }) => tap).join('')
  const sum = (/** @type {RegExp} */ line) =>
    [...taps.matchAll(line)].reduce((all, [, count]) => all + Number(count), 0)
  console.log(`tests: ${sum(/^# pass (\d+)$/gm)} passed; ${sum(/^# (?:fail|cancelled) (\d+)$/gm)} failed`)
  return failed.length > 0 ? 1 : 0
}

/** Runs one file, and prints its line; after a failure, its output too. @param {TestFile} file @returns {Promise<Result>} */
async function run({ path, name, tiers }) {
  const begun = performance.now()
  const folder = mkdtempSync(join(tmpdir(), 'tabmq-tests-'))
  const [log, tap] = [join(folder, 'log'), join(folder, 'tap')]
  // Not a pipe, which a process that outlives the test would hold open.
  const output = openSync(log, 'w')
  const reporters = Object.entries({ spec: 'stdout', tap }).flatMap(([reporter, to]) => [
    `--test-reporter=${reporter}`,
    `--test-reporter-destination=${to}`,
  ])
  const child = spawn(process.execPath, [LATE_TIER_UP, '--test', ...reporters, path], {
    cwd: fromRoot(''),
    // With NODE_TEST_CONTEXT, Node takes this for a test within a test, and runs nothing.
    env: { ...process.env, TABMQ_TIER: tiers.join(), NODE_TEST_CONTEXT: undefined },
    stdio: ['ignore', output, output],
    detached: true,
  })
  closeSync(output)
  await once(child, 'spawn')
  const group = Number(child.pid)
  /** @type {Result} */
  const result = { printed: '', tap: '' }
  running.set(group, result)

  const late = setTimeout(() => {
    result.failure = `not done after ${limitS} s`
    endGroup(group)
  }, limitS * 1000)
  const [code] = await once(child, 'exit')
  clearTimeout(late)
  const seconds = secondsSince(begun)
  await endGroup(group)
  running.delete(group)
  result.printed = readFileSync(log, 'utf8')
  if (existsSync(tap)) result.tap = readFileSync(tap, 'utf8')
  rmSync(folder, { recursive: true })
  // The signal's handler ends this process, and no other file may begin.
  if (isInterrupted) await new Promise(() => {})

  if (code !== 0) result.failure ??= 'failed'
  console.log(`${result.failure ? 'FAIL' : 'ok  '} ${seconds.padStart(6)} s  ${name} (${++ended}/${files.length})`)
  if (result.failure) console.log(`${result.printed}\n${result.failure}: ${name}\n`)
  return result
}

/** Ends all processes of a group. SIGINT comes first, on which Playwright closes its browsers. @param {number} group */
async function endGroup(group) {
  /** False if the group is empty. @param {NodeJS.Signals | 0} signal */
  const send = (signal) => {
    try {
      return process.kill(-group, signal)
    } catch {
      return false
    }
  }
  if (!send('SIGINT')) return
  const deadline = performance.now() + GRACE_MS
  while (send(0) && performance.now() < deadline) await pause(20)
  send('SIGKILL')
}

/** The skipped tests of a report in TAP, each with its reason. @param {string} tap */
function skipsOf(tap) {
  return [...tap.matchAll(/^ *(?:not )?ok \d+ - (.*?) # SKIP ?(.*)$/gm)].map(([, test, reason]) =>
    `${test} (${reason || 'no reason given'})`.replace(/\\([#\\])/g, '$1'),
  )
}

/** The test files at a place. @param {string} place @returns {string[]} */
function find(place) {
  if (!existsSync(place)) refuse(`there is no file or folder ${place}`)
  if (!statSync(place).isDirectory()) return [resolve(place)]
  return readdirSync(place, { withFileTypes: true })
    .filter((entry) => (entry.isDirectory() ? entry.name !== 'node_modules' : entry.name.endsWith('.test.mjs')))
    .flatMap((entry) => find(join(place, entry.name)))
}

/** The paths in a list, which are relative to it. @param {string} list */
function filesOf(list) {
  const lines = readFileSync(list, 'utf8').match(/^[^#\s].*/gm) ?? []
  return new Set(lines.flatMap((line) => find(join(dirname(list), line))))
}

/** Nothing if the file has no tests of the tier. @param {string} path @returns {TestFile[]} */
function describe(path) {
  const name = relative(process.cwd(), path)
  const source = readFileSync(path, 'utf8')
  const imported = /^import \{([^}]*)\} from '[^']*\/tiers\.mjs'/m.exec(source)?.[1].match(/\w+/g)
  if (imported && /^import .*\b(test|it)\b.* from 'node:test'/m.test(source))
    refuse(`${name} would run tests in both tiers: import test from tiers.mjs, not from node:test`)
  const tiers = listed.has(path) ? [tier] : tier === 'more' ? Object.keys(TIERS) : []
  const own = tiers.flatMap((one) => TIERS[one]).filter((register) => (imported ?? ['test']).includes(register))
  if (own.length === 0) return []
  const tests = source.match(new RegExp(`^ *(${own.join('|')})\\(`, 'gm'))?.length ?? 0
  const hasBrowser = /\b(open(Blank|Chromium|WholeChromium|Firefox|WebKit)|BROWSERS|openTabs|runInPage)\b/.test(source)
  const cost = /^\/\/ Takes minutes: /m.test(source) ? Number.MAX_VALUE : tests * (hasBrowser ? BROWSER_COST : 1)
  return [{ path, name, tiers, cost, hasBrowser, isAlone: /^\/\/ Runs alone: /m.test(source) }]
}

/** Adds lines to the file that a variable names. False if it names none. @param {string} variable @param {string[]} lines */
function append(variable, lines) {
  const file = process.env[variable]
  if (file) appendFileSync(file, lines.map((line) => `${line}\n`).join(''))
  return Boolean(file)
}

/** @param {string} variable @param {number} otherwise */
function numberOf(variable, otherwise) {
  const text = process.env[variable] || String(otherwise)
  if (!/^[1-9]\d{0,5}$/.test(text)) refuse(`${variable} must be a whole number from 1 to 999999, not ${text}`)
  return Number(text)
}

/** @param {number} begun */
function secondsSince(begun) {
  return ((performance.now() - begun) / 1000).toFixed(1)
}

/** @param {string} reason @returns {never} */
function refuse(reason) {
  console.error(`tabmq: ${reason}`)
  process.exit(2)
}
