// Every test is run by some command.
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { TIERS, readSchedule } from '../../scripts/lib/schedule.mjs'
import { fromRoot } from '../support/root.mjs'

// As in CI.
process.env.TABMQ_TEST_PROFILE = 'release'
const { TIERS: STEP_TIERS } = await import('../../scripts/lib/test-steps.mjs')

/** The steps that a tier runs. */
async function stepsOf(tier) {
  const steps = []
  const run = async (names) => steps.push(...names.split(' ')) > 0
  await STEP_TIERS[tier]({ run, beside: run })
  return steps
}

test('each file that is named like a test has a tier', () => {
  const scheduled = readSchedule(fromRoot('tests/schedule.txt')).map(({ path }) => path)
  // Outside the folders of tests, names such as topic-spec.js and run-tests.mjs are no tests.
  const names = [
    '{tests,lab}/**/{*[._-]{test,spec}{,s}.{,c,m}{js,ts},compare.mjs}',
    '{benches,scripts,src,www}/**/*.{test,spec}{,s}.{,c,m}{js,ts}',
  ]
  const found = globSync(names, { cwd: fromRoot('.'), exclude: ['**/node_modules'] }).map((name) => fromRoot(name))
  const lost = found.filter((path) => !scheduled.includes(path))
  assert.deepEqual(lost, [], `only tests/**/*.test.mjs run, so rename or move ${lost.join(', ')}`)
  assert.equal(found.length, scheduled.length)
})

test('a make target runs each tier of the schedule', async () => {
  const steps = (await Promise.all(['quick', 'more', 'release-check'].map(stepsOf))).flat()
  for (const tier of TIERS) assert.ok(steps.includes({ quick: 'tests', compare: tier }[tier] ?? `tests-${tier}`), tier)
})

test("make test-more has CI's steps, and GitHub's jobs have the others", async () => {
  const workflow = readFileSync(fromRoot('.github/workflows/test.yml'), 'utf8')
  const jobs = /^ {8}steps:\n((?: {10}- .*\n)+)/m.exec(workflow)[1].match(/\w[\w-]*/g)
  assert.ok((await stepsOf('quick')).includes('native-clippy'))
  const inCi = ['native', 'clippy', ...(await stepsOf('lint')), ...(await stepsOf('ci'))]
  assert.deepEqual(new Set(await stepsOf('more')), new Set([...inCi, ...jobs]))
})
