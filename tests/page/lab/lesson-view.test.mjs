// A lesson on the screen: its reading order, its menu, the colours of its names, and the messages in its picture.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { pack } from '../../../www/js/formats/packed-text.js'
import { SHORT_PATH } from '../../../www/js/lab/course.js'
import { fromRoot, openChromium, startSite } from '../../support/browser.mjs'
import { withSources } from '../../support/playground/bundle.mjs'
import { becomes, says, violations, visit } from '../../support/page.mjs'
import { fromMenu, overflows } from './tools.mjs'
import { wording } from '../../support/playground/catalogues.mjs'

const lessonOf = (id) => JSON.parse(readFileSync(fromRoot(`www/lessons/${id}.json`), 'utf8'))

async function open(t) {
  const browser = await openChromium(t, { options: { viewport: { width: 1280, height: 720 } } })
  return browser.open(`${(await startSite(t)).url}/?storage=memory&lang=en#/learn`)
}

/** Shows a lesson at the end of a step. */
async function showStep(page, id, step, run = 0) {
  const { steps, title } = lessonOf(id)
  const end = steps.slice(0, step + 1).reduce((sum, { ms }) => sum + ms, 0)
  await visit(page, `#/lessons/${id}?step=${step}&run=${run}&t=${end}`)
  await becomes(() => page.title(), `${title.en} · tabmq`)
  await page.waitForSelector(`.lesson[data-step="${step}"][data-run="${run}"] [data-now="${end}"]`)
}

/** The gaps between text, picture, question and button, and below the button, in px. */
const gaps = (page) =>
  page.evaluate(() => {
    const parts = ['.lesson-text', 'tabmq-bench', '.lesson-question', '[data-do=next]']
    const boxes = parts.map((part) => document.querySelector(part).getBoundingClientRect())
    return boxes.map(({ bottom }, index) => (boxes[index + 1]?.top ?? innerHeight) - bottom)
  })

/** The colour of a name in the text, and in the picture. */
const coloursOf = (page, name) =>
  page.evaluate(
    (name) =>
      ['.lesson-name', '.pic-head b'].map((kind) => {
        const found = [...document.querySelectorAll(kind)].find((one) => one.textContent.trim() === name)
        return found && getComputedStyle(found).color
      }),
    name,
  )

test('a reader of the course', async (t) => {
  const page = await open(t)

  await t.test('finds a short path through all three brokers, above folded chapters', async () => {
    await page.waitForSelector('.course-path')
    const brokers = await page.locator('.course-path .course-link small').allTextContents()
    assert.equal(brokers.length, SHORT_PATH.length)
    assert.deepEqual([...new Set(brokers)], ['Kafka', 'RabbitMQ', 'ActiveMQ', 'Kafka, RabbitMQ, ActiveMQ'])
    assert.equal(await page.locator('.statement:visible').count(), 0)
    const [lead, path, chapters] = await Promise.all(
      ['tabmq-contents > header', '.course-path', '.course-chapters'].map((part) => page.locator(part).boundingBox()),
    )
    assert.ok(path.y - lead.y - lead.height >= 12 && chapters.y - path.y - path.height >= 12)
  })

  await t.test('finds a term and its lesson by a word of the other language', async () => {
    await page.fill('[type=search]', '부하 분산')
    await says(page, '.course-found', /Load balancing/)
    await page.waitForSelector('.course-found [data-kind=lesson] [href="#/lessons/idle-consumer"]')
  })

  await t.test('gets the question back after a result, and after a reload', async () => {
    await page.fill('.course-search input', 'Why is my queue growing?')
    await page.click('.course-found a[href="#/lessons/lag"]')
    await page.waitForSelector('.lesson')
    for (const goOn of [() => page.goBack(), () => page.reload()]) {
      await goOn()
      await page.waitForSelector('.course-found a[href="#/lessons/lag"]')
      assert.equal(await page.inputValue('.course-search input'), 'Why is my queue growing?')
    }
    await visit(page, '#/learn')
    await page.waitForSelector('.course-path')
  })

  await t.test('skips neither a step nor the result with a double click', async () => {
    for (const step of [0, 2]) {
      await showStep(page, 'lag', step)
      await page.dblclick('[data-do=next]')
      await page.waitForSelector(`.lesson[data-step="${step + 1}"]`)
      assert.match(page.url(), new RegExp(`/lessons/lag\\?step=${step + 1}`))
    }
  })

  await t.test('reads text, picture, question and button in this order at every width', async () => {
    await showStep(page, 'decoupling', 0)
    for (const width of [390, 1920, 1280]) {
      await page.setViewportSize({ width, height: 720 })
      await becomes(async () => (await gaps(page)).slice(0, 3).every((gap) => gap >= 0 && gap < 120), true)
      await becomes(() => overflows(page), false)
    }
    await becomes(async () => ((gap) => gap >= 0 && gap < 120)((await gaps(page))[3]), true)
  })

  await t.test('finds the tools in one menu, also by keyboard', async () => {
    const tools = page.locator('[data-setting], [data-panel], [data-do=free], [data-do=edit], tabmq-present button')
    assert.deepEqual([await tools.count(), await tools.locator('visible=true').count()], [9, 0])
    await page.focus('[data-do=menu]')
    await page.keyboard.press('Enter')
    assert.equal(await tools.locator('visible=true').count(), 9)
    assert.deepEqual(await violations(page), [])
    for (const key of ['Tab', 'Tab', 'Enter']) await page.keyboard.press(key)
    await page.waitForSelector('.lesson[data-run="1"]')
    assert.equal(await page.getAttribute(':focus', 'data-do'), 'menu')
    await fromMenu(page, '[data-panel=ledger]')
    await page.waitForSelector('.ledger')
    await page.click('.bench-header button')
    await page.waitForSelector('.ledger', { state: 'detached' })
  })

  await t.test('sees names in the colours of the picture', async () => {
    const found = new Set()
    for (const [id, step, name] of /** @type {[string, number, string][]} */ ([
      ['decoupling', 0, 'shop'],
      ['decoupling', 0, 'printer'],
      ['direct-fanout', 0, 'movies'],
    ])) {
      await showStep(page, id, step)
      await becomes(async () => new Set((await coloursOf(page, name)).map((colour, at) => colour ?? at)).size, 1)
      found.add((await coloursOf(page, name))[0])
    }
    assert.equal(found.size, 3)
  })

  await t.test('opens a record, and a message of a queue, with their histories', async () => {
    await showStep(page, 'decoupling', 2)
    await page.click('.pic-received li:has-text("#9")')
    await says(page, 'dialog pre', /^shop #9$/)
    await says(page, 'dialog [data-history]', wording('en', 'lab.fact.sent', 'lab.fact.appended', 'lab.fact.delivered'))
    await page.keyboard.press('Escape')

    await showStep(page, 'worker-dies', 2)
    await page.click('.qp-consumer.running li:has-text("#3")')
    await says(page, 'dialog pre', /^#3$/)
    await says(page, 'dialog [data-history]', /printer1.*printer2/)
    const steps = await page.$$eval('dialog [data-step]', (all) => all.map((one) => one.dataset.step))
    assert.deepEqual(steps, ['published', 'routed', 'delivered', 'requeued', 'delivered', 'finished', 'acked'])
    assert.deepEqual(await violations(page), [])
    await page.click('dialog [data-step=requeued] button')
    await says(page, '[data-list=causes]', wording('en', 'lab.process.crashed'))
  })

  await t.test('sees ↻ only on a message that was delivered before', async () => {
    await showStep(page, 'worker-dies', 1)
    await says(page, '.qp-ready', /↻ ?#3/)
    for (const run of lessonOf('confirms').runs.keys()) {
      await showStep(page, 'confirms', 2, run)
      assert.doesNotMatch(await page.innerText('.qp'), /↻/)
      assert.match(await page.innerText('.qp'), /#1/)
    }
  })
})

test('messages that are gone have a history, and the names in a shared lesson stay text', async (t) => {
  const page = await open(t)
  await showStep(page, 'worker-dies', 2, 1)
  await page.click('[data-gone=vanished] button:has-text("#4")')
  await says(page, 'dialog [data-step=vanished]', /#4/)
  await page.keyboard.press('Escape')

  await showStep(page, 'selectors', 1)
  await page.click('.qp-ready >> text=#3')
  await says(page, 'dialog', /#3 price=60.*\/queue\/tickets.*price ?60/)
  await page.keyboard.press('Escape')

  const lesson = lessonOf('decoupling')
  lesson.steps[0].text = { en: '<i>shop</i> \uFFFC sells tickets at a workshop, into “tickets” on broker 1.' }
  await visit(page, `#/lessons/own?lesson=${pack(JSON.stringify(lesson))}`)
  await says(page, '.lesson-text p', /^<i>shop<\/i> sells tickets at a workshop, into “tickets” on broker 1\.$/)
  assert.deepEqual(await page.locator('.lesson-text .lesson-name').allTextContents(), ['shop', 'tickets', 'broker 1'])
})

test('the search loads with the first question, and a preset that it finds starts once', async (t) => {
  const page = await open(t)
  await page.waitForSelector('.course-path')
  const isLoaded = async () => {
    const urls = await page.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name))
    return withSources(urls).some((path) => path.includes('/minisearch/'))
  }
  assert.equal(await isLoaded(), false)
  await page.fill('[type=search]', 'zzzzzz')
  await says(page, '.course-search', wording('en', 'learn.notFound'))
  assert.equal(await isLoaded(), true)

  await page.fill('[type=search]', 'What is a lazy queue?')
  await says(page, '.course-search', /Found nothing about “lazy”/)
  await page.fill('[type=search]', 'virtual host')
  await says(page, '.course-found li:first-child', /^Virtual host/)
  assert.equal(await page.locator('.course-found li:first-child a').count(), 0, 'no lesson shows it')

  await page.fill('[type=search]', 'How does a saga work?')
  await page.waitForSelector('.course-found [data-kind=preset]')
  assert.deepEqual(await violations(page), [])
  await page.click('.course-found [data-kind=preset] a')
  await says(page, 'tabmq-map', /Shipping refuses pianos/)
  assert.equal(new URL(page.url()).hash, '#/map')

  await visit(page, '#/learn')
  await page.fill('[type=search]', 'rpc')
  await page.click('.course-found [data-kind=preset] a')
  await says(page, 'tabmq-rabbitmq', /watch the reply come back/)
})
