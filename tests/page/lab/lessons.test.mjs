// The lessons: in each browser as natively, as a learner meets them, in the editor, and in another site.
import assert from 'node:assert/strict'
import { readFile, readdir } from 'node:fs/promises'
import { test } from 'node:test'
import { serve } from '../../../scripts/serve.mjs'
import { pack } from '../../../www/js/formats/packed-text.js'
import shownIn from '../../../www/js/i18n/glossary/lessons.js'
import * as ofKafka from '../../../www/js/lab/commands.js'
import { LESSONS } from '../../../www/js/lab/course.js'
import { QUEUE_FIGURES } from '../../../www/js/lab/queue-part.js'
import * as ofQueues from '../../../www/js/lab/queues/commands.js'
import { defer } from '../../support/defer.mjs'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'
import { fromRoot, openChromium, startSite, until } from '../../support/browser.mjs'
import { CATALOGUES, wording } from '../../support/playground/catalogues.mjs'
import { fromMenu, lessonOf, nativeDigests, openStatement, overflows, shows, withFewFrames } from './tools.mjs'
import { becomes, picture, saved, says, violations, visit } from '../../support/page.mjs'
import { offered } from '../../support/playground/lab-wasm.mjs'

const en = CATALOGUES.en.glossary
const ko = CATALOGUES.ko.glossary
const texts = CATALOGUES.en.texts
const FIGURES = [...ofKafka.FIGURES, ...QUEUE_FIGURES]

const fileOf = (id) => fromRoot(`www/lessons/${id}.json`)
/** Every text in a lesson. */
const textsOf = (part) =>
  typeof part !== 'object' || !part ? [] : 'en' in part || 'ko' in part ? [part] : Object.values(part).flatMap(textsOf)

test(
  'the course has each lesson once, in both languages, and the glossary has each of their terms',
  { tags: ['ci'] },
  async () => {
    assert.deepEqual((await readdir(fromRoot('www/lessons'))).sort(), LESSONS.map((id) => `${id}.json`).sort())
    for (const id of LESSONS) {
      const lesson = await lessonOf(id)
      for (const text of textsOf(lesson)) {
        assert.ok(text.en && text.ko, `${id}: ${text.en}`)
        for (const [, term] of (text.en + text.ko).matchAll(/\[\[(\w+)/g)) assert.ok(en[term], `${id}: ${term}`)
      }
    }
    assert.deepEqual(Object.keys(ko), Object.keys(en))
    for (const term of Object.keys(en)) {
      const lesson = shownIn[term] ?? ko[term].lesson
      assert.ok(lesson === undefined || LESSONS.includes(lesson), term)
      assert.equal(en[term].lesson, ko[term].lesson, term)
    }
  },
)

test("the forms offer each of the engine's commands and figures, in words", { tags: ['ci'] }, async () => {
  const { commands, fields } = offered({ ...ofKafka.SUBJECTS, ...ofQueues.SUBJECTS })
  const [, body] = /enum Measure \{(.*?)\n\}/s.exec(await readFile(fromRoot('lab/src/figures.rs'), 'utf8'))
  const measures = [...body.matchAll(/^ {4}([A-Z])(\w+)/gm)].map(([, first, rest]) => first.toLowerCase() + rest)
  const named = (kind) =>
    Object.keys(texts)
      .filter((key) => key.startsWith(`lab.${kind}.`))
      .map((key) => key.split('.')[2])
      .sort()
  assert.deepEqual(named('do'), Object.keys(ofKafka.RULES.commands).sort())
  assert.deepEqual(named('do'), [...commands, 'request', 'hangUp'].sort())
  assert.deepEqual(FIGURES.toSorted(), measures.sort())
  // The last three are the live ledger's.
  assert.deepEqual(named('figure'), [...FIGURES, 'offsetsInLog', 'reachedLog', 'unchecked'].sort())
  assert.deepEqual(named('field'), fields.sort())
})

for (const [name, open] of Object.entries(BROWSERS)) {
  test(
    `in ${name}, lessons come out as written, with the digests of the native build`,
    { tags: name === 'Chromium' ? [] : ['tools'] },
    async (t) => {
      const site = await startSite(t)
      const browser = await open(t)
      if (!browser) return
      const three = ['acks-1', 'exactly-once', 'poison']
      const ids = name === 'Chromium' ? LESSONS : three
      const { found } = await runPage(browser, site.url, { module: 'embedding/lab', call: 'digests', options: { ids } })
      assert.deepEqual(found, Object.fromEntries(ids.map((id) => [id, nativeDigests(fileOf(id))])))
      for (const id of three) {
        const { steps, title } = await lessonOf(id)
        await browser.navigate(`${site.url}/?lang=en#/lessons/${id}?step=${steps.length}`)
        const shown =
          "return document.querySelector('.lesson-verdict') && document.querySelector('.pic-cells button') && document.querySelector('h1').textContent"
        await until(`${id} shows its verdict`, async () => (await browser.execute(shown))?.includes(title.en))
      }
    },
  )
}

test('a learner and a teacher', async (t) => {
  const lang = 'en'
  const browser = await openChromium(t, { options: { viewport: { width: 1280, height: 800 } } })
  const page = await browser.open(`${(await startSite(t)).url}/?demo=off&storage=memory&lang=${lang}#/learn`)
  await withFewFrames(page)
  const words = (...keys) => wording(lang, ...keys)
  const lesson = await lessonOf('acks-1')

  await t.test('a statement leads to a lesson, and a term explains itself', async () => {
    await openStatement(page, 'acks')
    await page.focus('.lesson-text [data-term=leader]')
    assert.ok((await page.innerText('.tip')).includes(en.leader.text))
    await page.keyboard.press('Tab')
    assert.equal(await page.getAttribute(':focus', 'href'), `#/lessons/${shownIn.leader}`)
    await page.keyboard.press('Escape')
    await page.waitForSelector('.tip', { state: 'detached' })
  })

  await t.test('with keys alone: predict, act, and the verdict with both settings', async () => {
    await page.focus('[name=prediction]')
    for (const key of ['Space', 'Tab', 'Enter']) await page.keyboard.press(key)
    for (const step of [1, 2, 3]) {
      await shows(page, step)
      assert.ok((await page.innerText('.lesson-prediction')).includes(lesson.answers[0].text[lang]))
      await page.keyboard.press('ArrowRight')
    }
    await says(page, '.lesson-prediction.warn', words('lessons.wrong'))
    await says(page, '.lesson-verdict', /#5.*#7/)
    await page.click('.lesson-results summary')
    await says(page, '.lesson-results tr:last-child', /3 ?0$/)
    assert.deepEqual(await violations(page), [])
    await picture(page, `lesson-${lang}.png`)
  })

  await t.test('free play keeps the state, and a reload the progress', async () => {
    const digest = await page.getAttribute('[data-digest]', 'data-digest')
    await fromMenu(page, '[data-do=free]')
    await page.waitForSelector(`tabmq-lab [data-digest="${digest}"]`)
    await visit(page, '#/lessons')
    await page.reload()
    await page.waitForSelector('.statement .done[href="#/lessons/acks-1"]')
    await says(page, '[data-chapter=servers] summary', words('learn.chapter.progress'))
    assert.deepEqual(await violations(page), [])
  })

  await t.test('a broken invariant is a mark with its explanation', async () => {
    const { steps, runs } = await lessonOf('unclean-election')
    await visit(
      page,
      `#/lessons/unclean-election?step=${steps.length}&run=${runs.findIndex(({ verdict }) => verdict.en.includes('{#lost'))}`,
    )
    await page.locator('.clock-scrubber .violation').last().click()
    await says(page, '.bench-details', words('lab.invariant.history', 'lab.fact.violation'))
  })

  await t.test('the editor says where the cluster disagrees, and makes a link and a file', async () => {
    await visit(page, '#/lessons/edit?from=acks-1')
    await page.fill('[name=title]', 'Mine <b>')
    await page.click('[data-place="steps[1]"] > summary')
    await page.click('[data-place="steps[1]"] [data-do=command]')
    await page.selectOption('dialog [name=do]', 'send')
    await page.fill('dialog [name=client]', 'nobody')
    await page.fill('dialog [name=at]', '50')
    await page.keyboard.press('Enter')
    await page.click('[data-do=try]')
    await says(page, '.lab-error', /steps\[1\]\.commands\[1\]: .*nobody/)
    assert.deepEqual(await violations(page), [])
    // A lesson with a mistake can be saved, and opened for repair.
    await page.setInputFiles('[name=lesson]', await saved(page, '[data-do=save]'))
    await says(page, '.lab-error', /nobody/)
    await page.locator('.wrong [data-do=edit]').last().click()
    await page.fill('dialog [name=client]', 'shop')
    await page.keyboard.press('Enter')
    assert.equal(nativeDigests(await saved(page, '[data-do=save]')).length, 2)
    await page.click('[data-do=try]')
    await says(page, 'h1', /^Mine <b>$/)
    await page.goto(page.url().replace(/own\?.*lesson=/, 'own?step=4&lesson='))
    await says(page, '.lesson-verdict', /#5.*#8/)
    await page.setViewportSize({ width: 360, height: 740 })
    await becomes(() => overflows(page), false)
  })

  await t.test('a lesson that arrives after the reader has left it changes nothing', async () => {
    const asked = new Promise((resolve) =>
      page.route('**/lag.json', resolve, { times: 1 }).then(() => visit(page, '#/lessons/lag')),
    )
    const late = await asked
    await visit(page, '#/lessons')
    await page.waitForSelector('.course-chapter')
    await visit(page, '#/lessons/acks-1?step=2')
    await shows(page, 2)
    await late.continue()
    await page.waitForSelector('[data-now="7000"]')
    assert.equal(await page.locator('.pic-cells .lost').count(), 3)
  })

  await t.test('a wrong link says where and what, and shows no lesson', async () => {
    const own = (change) => `#/lessons/own?lesson=${pack(JSON.stringify({ ...lesson, ...change }))}`
    for (const [hash, said] of /** @type {[string, RegExp][]} */ ([
      [own({ version: 7, news: 1 }), /version: a later tabmq/],
      [own({ figures: ['luck'] }), /figures\[0\]: there is no figure `luck`/],
      [own({}).slice(0, 500), words('lab.link.damaged')],
      ['#/lessons/acks-2', words('lessons.unknown')],
      ['#/lessons/acks-1?step=9', words('lab.link.number')],
    ])) {
      await visit(page, hash)
      await says(page, '.lab-error', said)
      assert.equal(await page.locator('tabmq-bench').count(), 0)
    }
  })
})

test('a blog post shows a lesson and a cluster from another site, without storage, and loads each when it is seen', async (t) => {
  const headers = () => ({ 'access-control-allow-origin': '*' })
  const site = await serve({
    mounts: { '/': fromRoot('examples/blog'), '/node_modules/tabmq/': fromRoot('dist/sdk') },
    headers,
  })
  defer(t, () => site.close(), { last: true })
  const { context } = await openChromium(t, { options: { viewport: { width: 1280, height: 500 } } })
  await context.addInitScript(() => {
    const get = () => {
      throw new DOMException('refused', 'SecurityError')
    }
    for (const name of ['localStorage', 'sessionStorage', 'indexedDB']) Object.defineProperty(globalThis, name, { get })
  })
  const wasms = []
  context.on('request', (request) => wasms.push(...(request.url().match(/\w+\.wasm\b|\blab\.js/) ?? [])))
  /** @type {() => void} */
  let letLoad
  const mayLoad = new Promise((resolve) => (letLoad = () => resolve(null)))
  await context.route('**/lessons.js', (route) => mayLoad.then(() => route.continue()))
  const page = await context.newPage()
  await page.goto(site.url)
  const lesson = page.frameLocator('tabmq-lab iframe')
  await lesson.locator('.view [role=status]').waitFor()
  await lesson.locator('body').evaluate(() => new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn))))
  assert.equal(
    await page.getAttribute('tabmq-lab iframe', 'height'),
    '600',
    'the frame keeps its height while it loads',
  )
  letLoad()
  await lesson.locator('[data-record]').first().waitFor()
  assert.deepEqual(wasms, ['lab.js'])
  assert.equal(await lesson.locator('nav').isVisible(), false)

  const elsewhere = `${site.url.replace('127.0.0.1', 'localhost')}/node_modules/tabmq/ui/index.html`
  await page
    .locator('tabmq-lab, tabmq-cluster')
    .evaluateAll((all, src) => all.forEach((one) => one.setAttribute('src', src)), elsewhere)
  await until('the lesson comes from the other site', () =>
    page.frames().some((frame) => frame.url().startsWith(elsewhere)),
  )
  await lesson.locator('[name=prediction]').first().check()
  await lesson.locator('[data-do=next]').click()
  await lesson.locator('.lesson-prediction').waitFor()
  await page.locator('tabmq-cluster').scrollIntoViewIfNeeded()
  await page.frameLocator('tabmq-cluster iframe').locator('.pic-received li').first().waitFor()
})
