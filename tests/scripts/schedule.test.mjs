// Every test is run by some command.
import assert from 'node:assert/strict'
import { readFileSync, readdirSync } from 'node:fs'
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

test('tests/schedule.txt gives each test file a tier', () => {
  const scheduled = readSchedule(fromRoot('tests/schedule.txt')).map(({ path }) => path)
  const found = readdirSync(fromRoot('tests'), { recursive: true, encoding: 'utf8' })
    .filter((name) => /(\.test\.\w+|[\\/]compare\.mjs)$/.test(name) && !name.includes('node_modules'))
    .map((name) => fromRoot(`tests/${name}`))
  assert.deepEqual(scheduled.sort(), found.sort())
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
