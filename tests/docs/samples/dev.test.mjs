// Runs the samples of the contributors' guides and of the limits, as they are written.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { setLanguage } from '../../../www/js/i18n/index.js'
import { FIGURES, SUBJECTS } from '../../../www/js/lab/commands.js'
import { systemsOf } from '../../../www/js/presets/systems.js'
import { lab, offered } from '../../support/playground/lab-wasm.mjs'
import { fromRoot } from '../../support/root.mjs'
import { read, samplesOf } from '../../support/project/markdown.mjs'

const urlOf = (/** @type {string} */ path) => pathToFileURL(fromRoot(path)).href

const GUIDE = read('docs/dev/lessons.md')
const [LESSON, KAFKA_SCRIPT, JMS_SCRIPT] = [...GUIDE.matchAll(/^```json\n(.*?)^```/gms)].map(([, json]) => json)

/**
 * Plays a script for 5 s, and returns a function that reads its figures.
 * @param {string} script
 */
function play(script) {
  const run = new lab.LabRun(script)
  run.call(JSON.stringify({ seek: { to: 5000 } }))
  return (/** @type {string} */ name) => JSON.parse(run.call(JSON.stringify({ figure: { name } }))).value
}

// This sample is a test itself, so importing it registers it.
const pageTest = samplesOf('docs/dev/testing.md')[0].replaceAll("'../support", `'${urlOf('tests/support')}`)
await import(`data:text/javascript,${encodeURIComponent(pageTest)}`)

test('both runs of the sample lesson give their answers', () => {
  assert.equal(JSON.parse(lab.playLesson(LESSON)).length, 2)
})

test("the sample script replaces the partition's leader", () => {
  const figure = play(KAFKA_SCRIPT)
  assert.ok(figure('leader:tickets-0') > 1)
  assert.ok(figure('acked') > 0)
})

test("the sample receiver gets only some of the sender's messages", () => {
  const figure = play(JMS_SCRIPT)
  assert.ok(figure('finished') > 0)
  assert.ok(figure('unrouted') > 0)
})

test("the lessons' guide names each Kafka command, field and figure of the editor", () => {
  const { commands, fields } = offered(SUBJECTS)
  const names = [...commands, ...fields, ...FIGURES]
  const missing = names.filter((name) => !new RegExp(`\`"?${name}\\b`).test(GUIDE))
  assert.deepEqual(missing, [])
})

// tests/page/views/services/handlers.test.mjs runs that preset, and the page's first sample.
test("the sample of a join is its preset's handler", async () => {
  await setLanguage('en')
  const { services } = systemsOf('kafka').find(({ id }) => id === 'join').scenario
  assert.equal(samplesOf('docs/start/systems.md')[1].trim(), services.find(({ name }) => name === 'matcher').handler)
})

test("the limits' sample sends a record that the default limit refuses", async () => {
  const sample = samplesOf('docs/reference/limits.md')[0].replace("'tabmq'", `'${urlOf('dist/sdk/node.js')}'`)
  const run = (/** @type {string} */ code) => promisify(execFile)(process.execPath, ['--input-type=module', '-e', code])
  await run(sample)
  await assert.rejects(run(sample.replace(/, configEntries: \[.*?\]/, '')), /MESSAGE_TOO_LARGE/)
})
