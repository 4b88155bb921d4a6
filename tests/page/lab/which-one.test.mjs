// The comparison of the three brokers is fair: the settings that it names cause its results. It runs the Lab's wasm in
// Node.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { setLanguage } from '../../../www/js/i18n/index.js'
import { withFigures } from '../../../www/js/lab/lesson-format.js'
import { addTo, removeFrom } from '../../../www/js/views/learn/lists.js'
import { fromRoot } from '../../support/browser.mjs'

const lab = await import(pathToFileURL(fromRoot('dist/lab/lab.js')).href)
lab.initSync({ module: readFileSync(fromRoot('dist/lab/lab_bg.wasm')) })
await setLanguage('en')

const LESSON = JSON.parse(readFileSync(fromRoot('www/lessons/which-one.json'), 'utf8'))
const KAFKA = 0
const RABBITMQ = 1
const ACTIVEMQ = 2
const ORDER = 0
const FAILURE = 1
const LATE_READER = 2
const FILTER = 3

/** Plays one broker's run after a change of its steps. Returns its cells. */
function play(run, change = (_steps) => {}) {
  const lesson = structuredClone(LESSON)
  for (const step of lesson.steps) step.commands = step.commands.filter(({ only = [run] }) => only.includes(run))
  change(lesson.steps)
  // The other runs stay as they are, since the checks name their clients. The changed run may give any answer.
  for (const [index, step] of lesson.steps.entries())
    step.commands = [
      ...step.commands.map((command) => ({ ...command, only: [run] })),
      ...LESSON.steps[index].commands.map(({ only = [0, 1, 2], ...rest }) => ({
        ...rest,
        only: only.filter((other) => other !== run),
      })),
    ]
  lesson.answers = ['refusals > 0', 'refusals == 0'].map((check) => ({ text: { en: check }, check }))
  for (const one of lesson.runs) one.answer = 1
  const outcome = JSON.parse(lab.playLesson(JSON.stringify(lesson)))[run]
  return lesson.comparison.map(({ findings }, row) => withFigures(findings[outcome.findings[row][0]].text, outcome))
}

/** Sets fields of the commands that have all fields of `which`. */
const set = (which, fields) => (steps) => {
  const found = steps
    .flatMap(({ commands }) => commands)
    .filter((command) => Object.entries(which).every(([name, value]) => command[name] === value))
  assert.ok(found.length, JSON.stringify(which))
  for (const command of found) Object.assign(command, fields)
}

/** Moves the auditor's commands before the sale. */
const auditorFirst = (steps) => steps[0].commands.push(...steps[2].commands.splice(0))

const AS_WRITTEN = JSON.parse(lab.playLesson(JSON.stringify(LESSON))).map((outcome) =>
  LESSON.comparison.map(({ findings }, row) => withFigures(findings[outcome.findings[row][0]].text, outcome)),
)

test('each broker keeps each customer’s order and repeats one ticket, and each result has its setting', () => {
  const each = 'Each customer’s tickets stay in order.'
  const all = 'All tickets stay in order.'
  assert.deepEqual(AS_WRITTEN, [
    [each, 'Printed twice: #3', 'The auditor got 6 of 6 tickets.', 'The mailer got all 6 tickets, not only Ann’s.'],
    [all, 'Printed twice: #2', 'The auditor got 0 of 6 tickets.', 'The mailer got only Ann’s 3 tickets.'],
    [each, 'Printed twice: #3', 'The auditor got 0 of 6 tickets.', 'The mailer got only Ann’s 3 tickets.'],
  ])
  for (const { settings } of LESSON.comparison) assert.equal(settings.length, 3)
  for (const { advice } of LESSON.runs) assert.ok(advice.en && advice.ko)
})

for (const [
  run,
  row,
  setting,
  change,
  result,
] of /** @type {[number, number, string, (steps: object[]) => unknown, RegExp][]} */ ([
  [KAFKA, ORDER, 'two partitions', set({ do: 'topic' }, { partitions: 1 }), /^All tickets stay/],
  [RABBITMQ, ORDER, 'single active consumer', set({ do: 'queue' }, { singleActiveConsumer: false }), /came after/],
  [ACTIVEMQ, ORDER, 'message groups', set({ do: 'sender' }, { grouped: false }), /came after/],
  [KAFKA, FAILURE, 'commit after each ticket', set({ group: 'printing' }, { batch: 5 }), /twice: #1, #3$/],
  [RABBITMQ, FAILURE, 'ack after each ticket', set({ do: 'worker' }, { autoAck: true }), /^No ticket/],
  [ACTIVEMQ, FAILURE, 'ack after each ticket', set({ do: 'receiver' }, { autoAck: true }), /^No ticket/],
  [KAFKA, LATE_READER, 'kept for 7 days', set({ do: 'topic' }, { config: { 'retention.ms': 6000 } }), /got 0 of 6/],
  [RABBITMQ, LATE_READER, 'after the sale', auditorFirst, /got 6 of 6/],
  [ACTIVEMQ, LATE_READER, 'after the sale', auditorFirst, /got 6 of 6/],
  [RABBITMQ, FILTER, 'binding', set({ do: 'bind', queue: 'mail' }, { pattern: '#' }), /got all 6/],
  [ACTIVEMQ, FILTER, 'selector', set({ client: 'mailer' }, { selector: undefined }), /got all 6/],
])) {
  const { label, settings } = LESSON.comparison[row]
  test(`${LESSON.runs[run].label.en}, “${label.en}”: the setting “${setting}” causes the result`, () => {
    assert.ok(settings[run].en.includes(setting), settings[run].en)
    assert.doesNotMatch(AS_WRITTEN[run][row], result)
    assert.match(play(run, change)[row], result)
  })
}

test('the editor keeps a setting for each run when runs are added and removed', () => {
  const draft = structuredClone(LESSON)
  addTo(draft, 'runs')
  removeFrom(draft, 'runs', KAFKA)
  const [, second, third] = LESSON.comparison[ORDER].settings
  assert.deepEqual(draft.comparison[ORDER].settings, [second, third, third])
})
