// The course as readers and teachers meet it: the table of contents, the short path, Present, and links.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encode } from 'uqr'
import { pack } from '../../../www/js/formats/packed-text.js'
import en from '../../../www/js/i18n/en.js'
import { CHAPTERS, LESSONS, SHORT_PATH } from '../../../www/js/lab/course.js'
import { openChromium, startSite } from '../../support/browser.mjs'
import { withSources } from '../../support/playground/bundle.mjs'
import { becomes, picture, says, violations, visit } from '../../support/page.mjs'
import { endOf, fromMenu, lessonOf, now, overflows, reaches, shows, withFewFrames } from './tools.mjs'
import { wording } from '../../support/playground/catalogues.mjs'

/** The statements about Kafka, in their order. */
const OF_KAFKA = [
  ...['decoupled', 'shared', 'again', 'offsets', 'immutable', 'retention', 'keys', 'keyless', 'order', 'batches'],
  ...['replicas', 'acks', 'election', 'quorum', 'bootstrap', 'growth'],
]
const STATEMENTS = Object.values(CHAPTERS).flatMap((statements) => Object.entries(statements))
const WORDS_PER_MINUTE = 200
const CLICK_MS = 2000

const opens = async (page, id, lang = 'en') =>
  becomes(() => page.title(), `${(await lessonOf(id)).title[lang]} · tabmq`)
const isPresenting = (page) => page.evaluate(() => document.documentElement.classList.contains('presenting'))

/** True if the element is wholly in the window. */
const isInSight = (page, selector) =>
  page.$eval(selector, (element) => {
    const { top, bottom } = element.getBoundingClientRect()
    return top >= 0 && bottom <= innerHeight + 1
  })

async function open(t, hash, { lang = 'en', options = {} } = {}) {
  const site = await startSite(t)
  const browser = await openChromium(t, { options })
  return withFewFrames(await browser.open(`${site.url}/?storage=memory&lang=${lang}${hash}`))
}

test('each statement links to its lesson, and no cluster starts', async (t) => {
  const page = await open(t, '#/learn')
  await page.waitForSelector('.course-chapter')
  const listed = (selector, name) =>
    page.$$eval(selector, (all, name) => all.map((one) => one.getAttribute(name)), name)
  assert.deepEqual(await listed('.statement:not([data-statement=disk])', 'data-statement'), [
    ...OF_KAFKA,
    ...Object.keys(CHAPTERS.rabbitmq),
    ...Object.keys(CHAPTERS.activemq),
    ...['others', 'never', 'whichOne'],
  ])
  assert.deepEqual(
    await listed('.statement .course-link', 'href'),
    LESSONS.map((id) => `#/lessons/${id}`),
  )
  assert.equal(await page.locator('main .primary').count(), 1)
  await picture(page, 'learn.png')

  assert.deepEqual(
    await listed('.statement h3 a', 'href'),
    STATEMENTS.map(([, [lesson]]) => `#/lessons/${lesson}`),
  )
  await page.click('.course-chapter:last-of-type summary')
  await page.locator('.statement h3 a').last().click()
  await opens(page, STATEMENTS.at(-1)[1][0])
  for (const hash of ['#/learn', '#/lessons']) {
    await visit(page, hash)
    await page.click('tabmq-contents a[href="#/lessons/edit"]')
    await page.waitForSelector('tabmq-lesson-editor')
  }
  await visit(page, '#/learn')
  await page.click('tabmq-contents a[href="#/lab"]')
  await page.waitForSelector('tabmq-lab tabmq-picture')
  assert.equal(await page.getAttribute('body', 'data-ready'), null)
})

test('the short path takes at most 45 clicks and 15 minutes, with text, picture and button in sight', async (t) => {
  const page = await open(t, '#/learn')
  let clicks = 0
  let words = 0
  let playedMs = 0
  const click = (selector) => page.click(selector).then(() => clicks++)
  const read = async (selector) => (words += (await page.innerText(selector)).match(/\S*\w\S*/g).length)
  await click('[data-do=start]')
  for (const id of SHORT_PATH) {
    const { steps, runs } = await lessonOf(id)
    await opens(page, id)
    for (let step = 0; step <= steps.length; step++) {
      await shows(page, step)
      await read('.lesson-text')
      if (step === 0) await read('.lesson-question')
      if (!steps[step]) await read('.lesson-results')
      const figure = !steps[step] && id === 'which-one' ? '.lesson-results' : 'tabmq-bench'
      for (const part of ['.lesson-text', figure, '[data-do=next]'])
        await becomes(async () => `${id} ${step} ${part} ${await isInSight(page, part)}`, `${id} ${step} ${part} true`)
      assert.equal(await page.locator('[data-list=story], .ledger, .diagram').first().isVisible(), false, id)
      if (step === 0) {
        assert.ok((await page.innerText('legend')).includes(runs[0].label.en), id)
        await click('[name=prediction]')
      }
      if (steps[step]) playedMs += steps[step].ms
      await click('[data-do=next]')
    }
  }
  await says(page, '.course-path', wording('en', 'learn.path.done'))
  const minutes = words / WORDS_PER_MINUTE + (playedMs + clicks * CLICK_MS) / 60_000
  t.diagnostic(`${clicks} clicks, ${words} words, ${playedMs} ms of play: ${minutes.toFixed(1)} minutes`)
  assert.ok(clicks <= 45 && minutes <= 15)
})

// lesson-texts.test.mjs checks that the English texts have the same blanks.
test('each lesson leads by Next to its verdict and to the next lesson', async (t) => {
  const lang = 'ko'
  const page = await open(t, `#/lessons/${LESSONS[0]}`, { lang })
  for (const id of LESSONS) {
    const { steps, runs } = await lessonOf(id)
    await opens(page, id, lang)
    for (const step of steps.keys()) {
      await shows(page, step)
      assert.doesNotMatch(
        (await page.locator('.lesson-text, .lesson-question').allInnerTexts()).join(),
        /[{}]|\[\[/,
        id,
      )
      await page.keyboard.press('ArrowRight')
    }
    await says(page, '.lesson-results', /^[^{}]+$/)
    assert.deepEqual(
      await page.locator('[id^=setting-]').allTextContents(),
      runs.map(({ label }) => label[lang]),
    )
    assert.equal(await overflows(page), false, id)
    await page.keyboard.press('ArrowRight')
  }
  await becomes(() => page.locator('.statement .done').count(), LESSONS.length)
})

test('what a release has stored counts, and an opened address does not', { tags: ['quick'] }, async (t) => {
  const page = await open(t, '#/lessons/idle-consumer?step=2')
  await page.waitForSelector('.lesson-verdict')
  await page.evaluate(() => {
    localStorage['tabmq.lesson.decoupling'] = '{"version":1,"predictions":[1],"goals":[0,1],"verdicts":[0]}'
  })
  await page.click('.lesson-all')
  await says(page, '[data-do=start]', new RegExp(en['learn.path.action.continue']))
  assert.equal(await page.locator('.course-path .done').count(), 1)
  await page.click('[data-do=start]')
  await opens(page, 'idle-consumer')
})

test('a teacher', async (t) => {
  const permissions = ['clipboard-read', 'clipboard-write']
  const page = await open(t, '#/lessons/acks-1?step=2', { lang: 'ko', options: { permissions } })
  const lesson = await lessonOf('acks-1')

  await t.test('chooses a setting, and its link opens the same step in a new profile', async (t) => {
    await fromMenu(page, '[data-setting="1"]')
    await shows(page, 2, 1)
    await reaches(page, endOf(lesson, 2))
    const asked = page.waitForRequest((request) => withSources([request.url()]).some((path) => path.includes('/uqr/')))
    await fromMenu(page, '[data-do=link]')
    await asked
    await says(page, 'dialog [role=status]', wording('ko', 'present.clipboard.copied'))
    const link = await page.evaluate(() => navigator.clipboard.readText())
    assert.equal(link, `${new URL(page.url()).origin}/?lang=ko#/lessons/acks-1?step=2&run=1`)
    const { data } = encode(link, { border: 4 })
    const drawn = await page
      .locator('.present-code path')
      .evaluate(
        (/** @type {SVGPathElement} */ path, data) =>
          data.map((row, y) => row.map((_, x) => path.isPointInFill(new DOMPoint(x + 0.5, y + 0.5)))),
        data,
      )
    assert.deepEqual(drawn, data)
    assert.deepEqual(await violations(page), [])
    await page.keyboard.press('Escape')
    const pupil = await (await openChromium(t)).open(link)
    await shows(pupil, 2, 1)
    await opens(pupil, 'acks-1', 'ko')
  })

  await t.test('watches another setting from the verdict', async () => {
    await visit(page, `#/lessons/acks-1?step=${lesson.steps.length}`)
    await page.click('[data-watch="1"]')
    await shows(page, lesson.steps.length, 1)
    assert.ok((await now(page)) < endOf(lesson))
    await page.selectOption('[name=speed]', 'Infinity')
    await reaches(page, endOf(lesson))
  })

  for (const isRefused of [false, true]) {
    await t.test(`presents ${isRefused ? 'where full screen is refused' : 'in full screen'}`, async () => {
      const size = () => page.$eval('.lesson-text', (text) => parseFloat(getComputedStyle(text).fontSize))
      const usual = await size()
      if (isRefused)
        await page.evaluate(() => void (Element.prototype.requestFullscreen = () => Promise.reject(new TypeError())))
      await fromMenu(page, '[data-do=present]')
      await becomes(() => page.evaluate(() => Boolean(document.fullscreenElement)), !isRefused)
      assert.equal(await page.isVisible('[data-entry=learn]'), false)
      assert.ok((await size()) > usual)
      await page.click('[data-do=next]')
      await shows(page, isRefused ? 1 : 0)
      await fromMenu(page, '[data-do=link]')
      await page.keyboard.press('Escape')
      await page.waitForSelector('dialog', { state: 'detached' })
      assert.ok(await isPresenting(page))
      await page.keyboard.press('Escape')
      await page.waitForSelector('[data-entry=learn]')
      await becomes(() => page.evaluate(() => document.fullscreenElement), null)
    })
  }

  await t.test('gets the navigation back on leaving the lesson', async () => {
    await fromMenu(page, '[data-do=present]')
    await visit(page, '#/learn')
    await becomes(() => isPresenting(page), false)
  })

  await t.test('is told when the clipboard refuses, and when a link is too long for a QR code', async () => {
    await visit(page, `#/lessons/own?lesson=${pack(JSON.stringify(lesson))}`)
    await page.evaluate(() => void (navigator.clipboard.writeText = () => Promise.reject(new TypeError())))
    await fromMenu(page, '[data-do=link]')
    await says(page, 'dialog', wording('ko', 'present.clipboard.refused', 'present.tooLong'))
    assert.match(await page.inputValue('[name=link]'), /own\?step=0&lesson=/)
  })
})
