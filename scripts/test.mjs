// `npm test`: runs steps or tiers of lib/test-steps.mjs, and prints the time of each step: node scripts/test.mjs
// [NAME...]
//
// A step that fails stops only those that need it. Skipped tests are listed at the end; where CI is set, they fail the
// run. TABMQ_STEP_LIMIT_S is the longest time of one step (default: 5400).
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure, numberOf } from './lib/env.mjs'
import { remove, temporaryFolder } from './lib/files.mjs'
import { exitCodeOf, main } from './lib/processes.mjs'
import { rust } from './lib/rust.mjs'
import { PROFILE, STEPS, TIERS } from './lib/test-steps.mjs'

/** Longer than a step waits for its own commands. */
const GRACE_MS = 10_000
/** The totals of Cargo, of wasm-bindgen-test and of the JavaScript tests. */
const TOTALS = /^(?:tests:|test result: \S+) (\d+) passed; (\d+) failed/gm

/** @type {{ line: string, hasPassed: boolean, printed: string }[]} */
const results = []
let background = Promise.resolve(true)

/**
 * @param {string} step
 * @param {boolean} isInBackground if so, its output is printed only if it fails
 */
async function runStep(step, isInBackground) {
  console.log(`== ${step}${isInBackground ? ', in the background' : ''}`)
  const begun = process.uptime()
  const limitS = Number(process.env.TABMQ_STEP_LIMIT_S)
  const signal = AbortSignal.timeout(limitS * 1000)
  let printed = ''
  /** @param {string} text */
  const onOutput = (text) => {
    printed += text
    if (!isInBackground) process.stdout.write(text)
  }
  const code = await exitCodeOf(['node', 'scripts/test.mjs', '--step', step], { onOutput, signal, graceMs: GRACE_MS })
  const hasPassed = code === 0
  if (isInBackground && !hasPassed) process.stdout.write(printed)
  const result = `== ${step}: ${hasPassed ? 'passed' : 'FAILED'} in ${Math.round(process.uptime() - begun)} s`
  console.log(result)
  const reason = signal.aborted ? `not done after ${limitS} s` : /^tabmq: (.*)\n$(?![^])/m.exec(printed)?.[1]
  results.push({ line: hasPassed || !reason ? result : `${result}: ${reason}`, hasPassed, printed })
  return hasPassed
}

/** @param {string} steps */
async function runSteps(steps, needed = true, isInBackground = false) {
  if (!needed) {
    results.push({ line: `== ${steps}: not run, after the failure above`, hasPassed: false, printed: '' })
    return false
  }
  let havePassed = true
  for (const step of steps.split(' ')) if (!(await runStep(step, isInBackground))) havePassed = false
  return havePassed
}

/** @type {import('./lib/test-steps.mjs').Runner} */
const runner = {
  run: runSteps,
  beside(steps, needed) {
    const busy = String(process.env.TABMQ_BUSY)
    background = background.then(async () => {
      await writeFile(busy, '')
      return runSteps(steps, needed, true).finally(() => remove(busy))
    })
    return background
  },
}

/** @param {string[]} skips */
function report(skips) {
  console.log()
  for (const skip of skips) console.log(`skipped: ${skip}`)
  for (const { line } of results) console.log(line)
  const totals = results.flatMap(({ printed }) => [...printed.matchAll(TOTALS)])
  const sum = (/** @type {number} */ column) => totals.reduce((all, row) => all + Number(row[column]), 0)
  if (totals.length > 0) console.log(`${sum(1)} tests passed, ${sum(2)} failed`)
  const seconds = Math.round(process.uptime())
  if (results.some(({ hasPassed }) => !hasPassed)) throw new Failure(`failed after ${seconds} s`)
  if (skips.some((skip) => skip.endsWith('(no browser)'))) throw new Failure('install Chrome, Chromium or Edge')
  const isUnavoidable = (/** @type {string} */ skip) =>
    process.platform !== 'linux' && /on (Linux|Unix) only\)$/.test(skip)
  if (process.env.CI && !skips.every(isUnavoidable)) throw new Failure('failed, because tests were skipped')
  console.log(`passed in ${seconds} s`)
}

/** @param {string[]} names */
async function runAll(names) {
  const known = [...Object.keys(TIERS), ...Object.keys(STEPS)]
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) throw new Failure(`the tests have no step ${unknown}, only ${known.join(', ')}`)
  if (!['quick', 'release'].includes(PROFILE))
    throw new Failure(`TABMQ_TEST_PROFILE must be quick or release, not ${PROFILE}`)
  process.env.TABMQ_STEP_LIMIT_S = String(numberOf('TABMQ_STEP_LIMIT_S', 5400))
  await rust()

  const folder = await temporaryFolder()
  const skips = join(folder, 'skips')
  Object.assign(process.env, { TABMQ_SKIPS: skips, TABMQ_BUSY: join(folder, 'busy') })
  await writeFile(skips, '')
  for (const name of names) {
    await (name in TIERS ? TIERS[name](runner) : runner.run(name))
    await background
  }
  report((await readFile(skips, 'utf8')).split('\n').filter(Boolean))
}

const args = process.argv.slice(2)
// Each step has a process of its own, so that it can be ended whole.
await main(() => (args[0] === '--step' ? STEPS[args[1]]() : runAll(args.length > 0 ? args : ['quick'])))
