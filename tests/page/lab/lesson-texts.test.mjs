// What the lessons say agrees with what their pictures show, and lessons of each version have their layers.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { pack } from '../../../www/js/formats/packed-text.js'
import { setLanguage } from '../../../www/js/i18n/index.js'
import { LESSONS, SHORT_PATH } from '../../../www/js/lab/course.js'
import { LAYERS, layersAt, messageNames } from '../../../www/js/lab/lesson-format.js'
import { fromRoot, openChromium, startSite } from '../../support/browser.mjs'
import { becomes, saved, violations, visit } from '../../support/page.mjs'
import { CATALOGUES } from '../../support/playground/catalogues.mjs'

const read = (path) => readFileSync(fromRoot(path), 'utf8')
const COURSE = Object.fromEntries(LESSONS.map((id) => [id, JSON.parse(read(`www/lessons/${id}.json`))]))
const RELEASED = read('tests/releases/d79f899/files/lesson.json')

/** The words that need a layer. Those within the name of a config or an error do not. */
const WORDS_OF = {
  offsets: /(?<!\.)\boffsets?\b|오프셋/i,
  keys: /\bkeys?\b|(?<![가-힣])키[가는를에의]/i,
  replicas: /\b(leaders?|followers?|replicas?|ISR)\b|리더|팔로워|레플리카/i,
  watermark: /watermark|워터마크/i,
  commits: /\b(commit\w*|lag)\b|커밋|랙/i,
  quorum: /controller|voter|quorum|컨트롤러|투표자|쿼럼/i,
  acks: /\back(s|nowledg\w+)?\b|확인 응답/i,
  segments: /segment|세그먼트/i,
}
const PANELS = { story: /Timeline|타임라인/, messages: /\bRequests\b|요청 패널/, ledger: /Ledger|장부/ }
/** Words for which the page has another one, and places that a lesson can't count on. */
const AVOIDED =
  /crash|shuts? down|\bStory\b|\borders\b|sequence(?! number)|\bP\d|tickets-\d|lesson|\{@|주문|복제본|지연|수업|[이을은]\(/i

/** Each part of a lesson: its texts, and the last step that the reader has seen by then. */
function partsOf({ title, summary, question, answers, runs, steps, reason, figures = [], comparison = [] }) {
  const findings = comparison.flatMap(({ label, settings = [], findings }) => [
    label,
    ...settings,
    ...findings.map(({ text }) => text),
  ])
  const names = figures.map((figure) => ({ en: CATALOGUES.en.texts[`lab.figure.${figure.split(':')[0]}`] }))
  return [
    {
      step: 0,
      texts: [title, summary, question, ...answers.map(({ text }) => text), ...runs.map(({ label }) => label)],
    },
    ...steps.map(({ text, action = {} }, step) => ({ step, texts: [text, action] })),
    {
      step: steps.length,
      texts: [reason, ...runs.flatMap(({ verdict, advice = [] }) => [verdict].concat(advice)), ...findings, ...names],
    },
  ]
}

/** The texts in all languages, without the names of figures and of the glossary's terms. */
const wordsOf = (texts) => texts.flatMap(Object.values).map((text) => text.replace(/\{[^@}]*\}|\[\[\w+\|/g, ''))

test('a lesson uses a term only with its layer, and only the words that the page uses', () => {
  for (const [id, lesson] of Object.entries(COURSE))
    for (const { step, texts } of partsOf(lesson))
      for (const words of wordsOf(texts)) {
        assert.doesNotMatch(words, AVOIDED, `${id}: ${words}`)
        for (const [layer, pattern] of Object.entries(WORDS_OF))
          assert.ok(
            !pattern.test(words) || layersAt(lesson, step).some((one) => one === layer),
            `${id} lacks ${layer}: ${words}`,
          )
      }
  assert.deepEqual(layersAt(COURSE.decoupling, Infinity), [])
})

test('a step opens a panel exactly if it speaks of it', () => {
  for (const [id, { steps }] of Object.entries(COURSE))
    for (const { text, show } of steps)
      for (const words of Object.values(text)) {
        const named = Object.keys(PANELS).find((panel) => PANELS[panel].test(words))
        assert.equal(named, show, `${id}: ${words}`)
      }
})

test('both languages have the setting in the question, and the same figures and messages', () => {
  const blanks = (text) => [...new Set(text.match(/\{.*?\}|#\d+/g))].sort()
  for (const [id, lesson] of Object.entries(COURSE)) {
    assert.deepEqual(blanks(lesson.question.en), ['{setting}'], id)
    for (const text of partsOf(lesson).flatMap(({ texts }) => texts.filter(({ ko }) => ko)))
      assert.deepEqual(blanks(text.ko), blanks(text.en), `${id}: ${text.en}`)
  }
})

test('no text has a bracket that belongs to no blank or term', () => {
  for (const [id, lesson] of Object.entries(COURSE))
    for (const text of partsOf(lesson).flatMap(({ texts }) => texts.flatMap(Object.values)))
      assert.doesNotMatch(text.replace(/\{[^{}]*\}|\[\[\w+(\|[^[\]]+)?\]\]/g, ''), /[{}]|\[\[/, id)
})

test('a setting is a sentence of its own in the question, unless it is a config or a broker', () => {
  for (const [id, { question, runs }] of Object.entries(COURSE)) {
    const isSentence = /(^|\. )\{setting\}\. /.test(question.en)
    for (const { label } of runs)
      assert.match(label.en, isSentence ? /^[A-Z]\w* \S+ .*[^.]$/ : /^\w+[=._]\w|^(Kafka|\w+MQ)\b/, id)
    assert.match(question.en, /\?$/, id)
  }
})

/** The fields in which two runs differ. Commands that only one of them has count as one. */
function knobs(part, a, b, name = '') {
  if (typeof part !== 'object') return []
  if (part.byRun) return isDeepStrictEqual(part.byRun[a], part.byRun[b]) ? [] : [name]
  if (part.only && part.only.includes(a) !== part.only.includes(b)) return ['commands']
  return [...new Set(Object.entries(part).flatMap(([key, value]) => knobs(value, a, b, key)))]
}

test('each further run turns one knob of an earlier run', () => {
  // The size of the quorum decides which brokers there are to name.
  const follows = { split: ['brokers', 'on', 'commands'] }
  for (const [id, lesson] of Object.entries(COURSE))
    for (let run = 1; run < lesson.runs.length; run++) {
      const turned = Array.from({ length: run }, (_, earlier) => knobs(lesson, earlier, run)).map((names) =>
        names.includes('voters') ? names.filter((name) => !follows[id]?.includes(name)) : names,
      )
      assert.ok(
        turned.some((names) => names.length === 1),
        `${id}, run ${run}: ${turned.join(' or ')}`,
      )
    }
})

test('a lesson of the short path takes under two minutes, and the path marks each term when it first uses it', () => {
  const WORDS_A_MINUTE = 200
  const terms = ['broker', 'topic', 'producer', 'consumer', 'partition', 'group', 'commit', 'key', 'leader', 'follower']
  const untaught = new Set([...terms, 'replica', 'offset', 'record', 'log', 'lag', 'controller', 'ISR', 'heartbeat'])
  for (const id of SHORT_PATH) {
    const { steps, question, answers, runs, reason } = COURSE[id]
    const texts = [...steps, ...answers].map(({ text }) => text).concat(question, reason, runs[0].verdict)
    const words = texts.map((text) => text.en).join(' ')
    const ms = steps.reduce((sum, step) => sum + step.ms, (words.split(' ').length / WORDS_A_MINUTE) * 60_000)
    assert.ok(ms < 120_000, `${id} takes ${ms} ms`)
    for (const [, term] of words.matchAll(/\[\[(\w+)/g)) untaught.delete(term)
    for (const term of untaught) assert.doesNotMatch(words, new RegExp(`\\b${term}s?\\b`), id)
  }
})

test('a broker fails on the short path', () => {
  const commands = SHORT_PATH.flatMap((id) => COURSE[id].steps.flatMap((step) => step.commands ?? []))
  assert.ok(commands.some((command) => command.do === 'crash'))
})

test('messages are named as in the picture', async () => {
  const many = Array.from({ length: 9 }, (_, index) => [2 * index, 2 * index])
  for (const [language, numbers, names] of [
    ['ko', '[[5,7]]', '#5~#7'],
    ['en', '[[4,5],[7,7],[998,1200]]', '#4, #5, #7, #998 to #1200'],
    ['en', '[]', 'none'],
    ['en', JSON.stringify(many), '#0, #2, #4, #6, #8, #10, #12, #14, …'],
  ]) {
    await setLanguage(language)
    assert.equal(messageNames({ value: 0, offsets: '', numbers: JSON.parse(numbers) }), names)
  }
})

test("the page has the engine's layers; a step adds its own, and version 1 shows all details", () => {
  const [, variants] = /enum Layer \{(.*?)\}/s.exec(read('lab/src/lesson.rs'))
  assert.deepEqual(variants.toLowerCase().match(/\w+/g), LAYERS)
  const has = (step) => layersAt(COURSE['acks-1'], step).includes('offsets')
  assert.deepEqual([0, 1, 2, 3, 4].map(has), [false, false, true, true, true])
  assert.deepEqual(new Set([...layersAt(JSON.parse(RELEASED), 0), 'copies']), new Set(LAYERS))
})

async function openCourse(t) {
  const browser = await openChromium(t)
  return browser.open(`${(await startSite(t)).url}/?demo=off&storage=memory&lang=en#/learn`)
}

test('the editor takes a released lesson, and its switches choose the layers', { tags: ['more'] }, async (t) => {
  const page = await openCourse(t)
  const { goals, steps } = JSON.parse(RELEASED)
  await visit(page, `#/lessons/edit?lesson=${pack(RELEASED)}`)
  await page.click('[data-place="cluster"] > summary')
  await page.locator('[data-layer=offsets][aria-pressed=true]').click()
  await page.click('[data-place="steps[1]"] > summary')
  await page.click('[data-place="steps[1]"] [data-layer=offsets]')
  assert.deepEqual(await violations(page), [])
  const file = JSON.parse(readFileSync(await saved(page, '[data-do=save]'), 'utf8'))
  assert.deepEqual([file.version, file.goals, file.steps[1]], [6, goals, { ...steps[1], layers: ['offsets'] }])

  await page.reload()
  await page.click('[data-do=try]')
  await page.waitForSelector('.pic-legend [data-term=highWatermark]')
  assert.equal(await page.locator('.pic-legend [data-term=offset]').count(), 0)
  await page.locator('[name=prediction]').first().check()
  await page.click('[data-do=next]')
  await page.waitForSelector('.pic-legend [data-term=offset]')

  await visit(page, '#/lessons/edit?from=restart')
  await page.click('dialog .danger')
  await becomes(() => page.inputValue('[name=title]'), COURSE.restart.title.en)
  await page.click('[data-add=goals]')
  await page.waitForSelector('[data-place="goals[0]"] textarea')
  assert.equal(await page.locator('[data-place][open]').count(), 1)
})
