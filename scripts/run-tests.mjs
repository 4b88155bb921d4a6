// Runs the JavaScript tests of some tiers (tests/schedule.txt), several files at a time:
//
//   node scripts/run-tests.mjs TIER... [FOLDER or FILE ...]
//
// From the environment:
//
//   TABMQ_JOBS          how many files run at a time (default: two more than the processors, at most 6). With 1, their output is printed
//   TABMQ_SCHEDULE      another table than tests/schedule.txt, for the test files in its folder
//   TABMQ_TIME_LIMIT_S  how long one file may take (default: 1200)
//   TABMQ_SKIPS         a file that gets a line for each skipped test; without it they are listed at the end
//   TABMQ_BUSY          a file that exists while other work takes the processors; meanwhile two files fewer run, and none alone
import { appendFileSync, closeSync, existsSync, mkdtempSync, openSync, readFileSync, statSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join, relative, resolve, sep } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fromRoot } from '../tests/support/root.mjs'
import { LATE_TIER_UP } from '../tests/support/system/v8-flags.mjs'
import { Failure, numberOf } from './lib/env.mjs'
import { remove } from './lib/files.mjs'
import { exitCodeOf, main } from './lib/processes.mjs'
import { TIERS, filterOf, readSchedule, tiersOf } from './lib/schedule.mjs'

/** How long a file may take to close its browsers when it is ended. */
const GRACE_MS = 2000
/** How many of a failed file's last lines the summary repeats. */
const REPEATED_LINES = 40

/**
 * @typedef {import('./lib/schedule.mjs').TestFile} TestFile
 * @typedef {object} Result
 * @property {string} [failure]
 * @property {string} printed
 * @property {string} tap
 */

const args = process.argv.slice(2)
const tiers = args.filter((word) => TIERS.includes(word))
const places = args.filter((word) => !TIERS.includes(word))
let jobs = 0
let limitS = 0
/** @type {TestFile[]} */
let files = []
let ended = 0

await main(async () => {
  if (tiers.length === 0) refuse(`usage: node scripts/run-tests.mjs ${TIERS.join('|')}... [FOLDER or FILE ...]`)
  jobs = numberOf('TABMQ_JOBS', Math.min(availableParallelism() + 2, 6))
  limitS = numberOf('TABMQ_TIME_LIMIT_S', 1200)
  files = chooseFiles()
  // Finds a wrong path before the tests take their time.
  append('TABMQ_SKIPS', [])
  process.exitCode = await runAll()
})

/** The files of the tiers at the places. Slow and long ones come first, so that the run does not end with one. */
function chooseFiles() {
  const table = process.env.TABMQ_SCHEDULE
  if (table && !(existsSync(table) && statSync(table).isFile()))
    refuse(`TABMQ_SCHEDULE must name a file like tests/schedule.txt, not ${table}`)
  let all
  try {
    all = readSchedule(table || fromRoot('tests/schedule.txt'))
  } catch (error) {
    refuse(error instanceof Error ? error.message : String(error))
  }
  const chosen =
    places.length > 0 ? [...new Set(places.flatMap((place) => filesAt(place, all)))] : all.filter(isOfTiers)
  if (chosen.length === 0) refuse(`the schedule has no tests of ${tiers.join(' or ')}`)
  const sizeOf = (/** @type {TestFile} */ file) => statSync(file.path).size
  return chosen.sort((a, b) => Number(b.isSlow) - Number(a.isSlow) || sizeOf(b) - sizeOf(a))
}

/**
 * The files of the tiers at one place. If there are none, it says why.
 * @param {string} place
 * @param {TestFile[]} all
 */
function filesAt(place, all) {
  if (!existsSync(place)) {
    if (/^\w+$/.test(place)) refuse(`there is no tier, file or folder ${place}: the tiers are ${TIERS.join(', ')}`)
    refuse(`there is no file or folder ${place}`)
  }
  const there = all.filter(({ path }) => join(path, sep).startsWith(join(resolve(place), sep)))
  if (there.length === 0) refuse(`the schedule has no test file at ${place}`)
  const found = there.filter(isOfTiers)
  if (found.length > 0) return found
  const others = TIERS.filter((tier) => there.flatMap(tiersOf).includes(tier))
  return refuse(`${place} has no tests of ${tiers.join(' or ')}, only of ${others.join(' and ')}`)
}

/** @param {TestFile} file */
function isOfTiers(file) {
  return tiersOf(file).some((tier) => tiers.includes(tier))
}

/** @returns {Promise<number>} the exit code */
async function runAll() {
  if (!existsSync(fromRoot('dist/tabmq.tgz'))) refuse('the tests need the package in dist/: run npm run build')
  const begun = performance.now()
  /** @type {Map<TestFile, Result>} */
  const results = new Map()
  const waiting = files.filter(({ isAlone }) => !isAlone)
  const isBusy = () => existsSync(process.env.TABMQ_BUSY ?? '')
  /** @param {number} job */
  const work = async (job) => {
    while ((job === 1 || job === 2) && isBusy() && waiting.length > 0) await pause(200)
    for (let file; (file = waiting.shift());) results.set(file, await run(file))
  }
  await Promise.all(Array.from({ length: jobs }, (_, job) => work(job)))
  if (isBusy()) console.log('waiting for the steps in the background')
  while (isBusy()) await pause(200)
  for (const file of files.filter(({ isAlone }) => isAlone)) results.set(file, await run(file))

  const skips = [...results].flatMap(([file, { tap }]) => skipsOf(tap).map((skip) => `${nameOf(file)}: ${skip}`))
  if (!append('TABMQ_SKIPS', skips)) for (const skip of skips) console.log(`skipped: ${skip}`)
  const failed = [...results].filter(([, { failure }]) => failure)
  for (const [file, { failure, printed }] of failed)
    console.log(`${printed.split('\n').slice(-REPEATED_LINES).join('\n')}\n${failure}: ${nameOf(file)}`)
  console.log(`${files.length - failed.length} of ${files.length} files passed in ${secondsSince(begun)} s`)
  const taps = [...results.values()].map(({ tap }) => tap).join('')
  const sum = (/** @type {RegExp} */ line) =>
    [...taps.matchAll(line)].reduce((all, [, count]) => all + Number(count), 0)
  console.log(`tests: ${sum(/^# pass (\d+)$/gm)} passed; ${sum(/^# (?:fail|cancelled) (\d+)$/gm)} failed`)
  return failed.length > 0 ? 1 : 0
}

/**
 * Runs one file, and prints its line; after a failure, its output too.
 * @param {TestFile} file
 * @returns {Promise<Result>}
 */
async function run(file) {
  const name = nameOf(file)
  const begun = performance.now()
  const folder = mkdtempSync(join(tmpdir(), 'tabmq-tests-'))
  const log = join(folder, 'log')
  const tap = join(folder, 'tap')
  // Not a pipe, which a process that outlives the test would hold open.
  const output = openSync(log, 'w')
  const reporters = Object.entries({ spec: 'stdout', tap }).flatMap(([reporter, to]) => [
    `--test-reporter=${reporter}`,
    `--test-reporter-destination=${to}`,
  ])
  const selection = file.tags.length > 0 ? [`--experimental-test-tag-filter=${filterOf(file, tiers)}`] : []
  const signal = AbortSignal.timeout(limitS * 1000)
  const code = await exitCodeOf(['node', LATE_TIER_UP, '--test', ...reporters, ...selection, file.path], {
    // With NODE_TEST_CONTEXT, Node takes this for a test within a test, and runs nothing.
    env: { NODE_TEST_CONTEXT: undefined },
    stdio: ['ignore', output, output],
    signal,
    graceMs: GRACE_MS,
  })
  closeSync(output)
  const seconds = secondsSince(begun)
  /** @type {Result} */
  const result = { printed: readFileSync(log, 'utf8'), tap: existsSync(tap) ? readFileSync(tap, 'utf8') : '' }
  await remove(folder)

  if (signal.aborted) result.failure = `not done after ${limitS} s`
  result.failure ??= code === 0 ? lackOfTests(file, result.tap) : 'failed'
  console.log(`${result.failure ? 'FAIL' : 'ok  '} ${seconds.padStart(6)} s  ${name} (${++ended}/${files.length})`)
  if (result.failure) console.log(`${result.printed}\n${result.failure}: ${name}\n`)
  else if (jobs === 1) console.log(result.printed)
  return result
}

/**
 * The tests in a TAP report. A todo counts as skipped, because Node ignores its failure.
 * @param {string} tap
 */
function testsOf(tap) {
  const unescape = (/** @type {string} */ text) => text.replace(/\\([#\\])/g, '$1')
  return [...tap.matchAll(/^ *(?:not )?ok \d+ - (.*?)(?: # (?:SKIP|TODO) ?(.*))?$/gm)].map(([, title, reason]) => ({
    title: unescape(title),
    skip: reason === undefined ? undefined : unescape(reason) || 'no reason given',
  }))
}

/** @param {string} tap */
function skipsOf(tap) {
  return testsOf(tap).flatMap(({ title, skip }) => (skip ? `${title} (${skip})` : []))
}

/**
 * Says so if no test has run. Node passes such a file, and reports it as one test with the file's name.
 * @param {TestFile} file
 * @param {string} tap
 */
function lackOfTests(file, tap) {
  if (!testsOf(tap).every(({ title }) => file.path.endsWith(title))) return
  const advice =
    file.tags.length > 0
      ? 'if all have a tag, give the file a row with their tier in the schedule'
      : 'add one, or delete the file'
  return `no test belongs to ${tiers.join(' or ')} (${advice})`
}

/** @param {TestFile} file */
function nameOf({ path }) {
  return relative(process.cwd(), path)
}

/**
 * Adds lines to the file that a variable names. False if it names none.
 * @param {string} variable
 * @param {string[]} lines
 */
function append(variable, lines) {
  const file = process.env[variable]
  try {
    if (file) appendFileSync(file, lines.map((line) => `${line}\n`).join(''))
  } catch (error) {
    refuse(`${variable} must name a file that can be written: ${error instanceof Error ? error.message : error}`)
  }
  return Boolean(file)
}

/** @param {number} begun */
function secondsSince(begun) {
  return ((performance.now() - begun) / 1000).toFixed(1)
}

/**
 * @param {string} reason
 * @returns {never}
 */
function refuse(reason) {
  throw new Failure(reason)
}
