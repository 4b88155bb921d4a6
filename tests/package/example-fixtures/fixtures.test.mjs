// The examples in Python and Java, and what their fixtures promise to a user who writes further tests with them.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { copyFile, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { find } from '../../../scripts/lib/env.mjs'
import { defer } from '../../support/defer.mjs'
import { PYTHON_INSTALLS, installExample, run, start } from '../../support/apps/examples.mjs'
import { untilWith } from '../../support/pages/until.js'

const until = untilWith({ timeoutMs: 120_000, pauseMs: 200 })

const EXPLANATION = /AssertionError.*wait-for: .*no "body"/
const WARNING = /tabmq: --unset-config has no effect/
const ANY_WARNING = /\btabmq: /
const MAVEN = 'mvn --batch-mode --no-transfer-progress test'

/** The live processes of a group. */
function processesOf(group) {
  const rows = execFileSync('ps', ['-A', '-ww', '-o', 'pgid=,pid=,stat=,command='], { encoding: 'utf8' })
  return [...rows.matchAll(/^ *(\d+) +(\d+) +([^Z\s]\S*) +(.*)/gm)]
    .filter(([, pgid]) => Number(pgid) === group)
    .map(([, , pid, , command]) => ({ pid: Number(pid), command }))
}

/**
 * @param {string} example
 * @param {string} command
 * @param {{ passes: boolean, prints: RegExp, omits?: RegExp }} expected
 */
async function check(example, command, { passes, prints, omits }) {
  const { code, output } = await run(example, command)
  assert.equal(code === 0, passes, output)
  assert.match(output, prints)
  if (omits) assert.doesNotMatch(output, omits)
}

/**
 * Kills one process while a test is running, and waits for the end of all others.
 * @param {import('node:test').TestContext} t
 * @param {string} example
 * @param {string} command whose test creates the file `running`
 * @param {RegExp} victim matches its command line
 */
async function checkKilled(t, example, command, victim) {
  const marker = join(example, 'running')
  await rm(marker, { force: true })
  const { child, output } = start(example, `exec ${command}`)
  const left = () => processesOf(child.pid)
  defer(t, () => left().forEach(({ pid }) => process.kill(pid, 'SIGKILL')))

  await until('the test is running', () => existsSync(marker) || (child.exitCode !== null && assert.fail(output())))
  assert.ok(left().some(({ command }) => command.includes('tabmq/cli.js')))
  process.kill(left().findLast(({ command }) => victim.test(command)).pid, 'SIGKILL')

  await until(
    () => `these have ended: ${left().map(({ command }) => command)}`,
    () => left().length === 0,
  )
}

const copyInto = (folder, name) => copyFile(new URL(name, import.meta.url), join(folder, name))

for (const { name, passed } of [
  { name: 'pytest', passed: /= 2 passed/ },
  { name: 'pytest-pika', passed: /= 1 passed/ },
])
  test(`examples/${name}`, async (t) => {
    const example = await installExample(t, name, PYTHON_INSTALLS)
    if (!example) return
    await t.test('passes its tests without a warning from tabmq', async () => {
      await check(example, 'pytest', { passes: true, prints: passed, omits: ANY_WARNING })
    })

    await copyInto(example, 'test_user.py')
    await t.test('explains a failed wait', () =>
      check(example, 'pytest test_user.py::test_failed_wait', { passes: false, prints: EXPLANATION }),
    )
    await t.test('shows a warning in a test that passes', () =>
      check(example, 'pytest test_user.py::test_warning', { passes: true, prints: WARNING }),
    )
    await t.test('leaves no process when pytest is killed', (t) =>
      checkKilled(t, example, 'pytest test_user.py::test_killed', /test_killed/),
    )
  })

test('examples/junit', { skip: !(find('javac') && find('mvn')) && 'it needs a JDK and Maven' }, async (t) => {
  const example = await installExample(t, 'junit')
  if (!example) return
  const sources = join(example, 'src/test/java/shop')
  await t.test('passes its tests without a warning from tabmq', async () => {
    const prints = /Tests run: 2, Failures: 0, Errors: 0, Skipped: 0/
    await check(example, MAVEN, { passes: true, prints, omits: ANY_WARNING })
  })

  await copyInto(sources, 'UserTest.java')
  await t.test('explains a failed wait', () =>
    check(example, `${MAVEN} -Dtest=UserTest#failedWait`, { passes: false, prints: EXPLANATION }),
  )
  await t.test('shows a warning in a test that passes', () =>
    check(example, `${MAVEN} -Dtest=UserTest#warning`, { passes: true, prints: WARNING }),
  )
  await t.test("leaves no process when the tests' JVM is killed", (t) =>
    checkKilled(t, example, `${MAVEN} -Dtest=UserTest#killed`, /^\S*java .*surefirebooter/),
  )
  await t.test('leaves no process when Maven is killed', (t) =>
    checkKilled(t, example, `${MAVEN} -Dtest=UserTest#killed`, /plexus\.classworlds/),
  )

  await t.test('serves an app with all three brokers, which stays up during the resets', async () => {
    const pom = join(example, 'pom.xml')
    const starters = ['rabbitmq', 'activemq'].map(
      (name) =>
        `<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-${name}</artifactId></dependency>`,
    )
    await writeFile(pom, (await readFile(pom, 'utf8')).replace('<dependencies>', `$&${starters.join('')}`))
    await copyInto(sources, 'AllBrokersTest.java')

    await check(example, `${MAVEN} -Dtest=AllBrokersTest`, { passes: true, prints: /Tests run: 5, Failures: 0/ })
  })
})
