// The chapter about ActiveMQ as a learner and a teacher meet it, and senders and receivers in free play.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { MOTION, fromRoot, openChromium, startSite } from '../../support/browser.mjs'
import { becomes, says, violations } from '../../support/page.mjs'
import { testMore } from '../../support/tiers.mjs'
import { CATALOGUES, overflows, reaches, saved, scrub, seesFlight, visit, wording } from './tools.mjs'

const lessonOf = async (id) => JSON.parse(await readFile(fromRoot(`www/lessons/${id}.json`), 'utf8'))
const endOf = ({ steps }, step = steps.length) => steps.slice(0, step + 1).reduce((sum, { ms }) => sum + ms, 0)
const shows = (page, step, run = 0) => page.waitForSelector(`.lesson[data-step="${step}"][data-run="${run}"]`)

async function open(t, hash, lang = 'en') {
  const browser = await openChromium(t, { options: MOTION })
  return browser.open(`${(await startSite(t)).url}/?demo=off&storage=memory&lang=${lang}${hash}`)
}

testMore('the last lesson compares the three systems by what happened', async (t) => {
  const page = await open(t, '#/lessons/which-one')
  await page.locator('[name=prediction]').last().check()
  for (const step of [1, 2, 3]) {
    await page.click('[data-do=next]')
    await shows(page, step)
  }
  await says(page, '.lesson-prediction.good', wording('en', 'lessons.right'))
  await says(
    page,
    '.lesson-text',
    /tabmq’s implementations of the three behaviours, and no measure of the real products’ speed/,
  )
  const rows = await page.locator('.lesson-comparison tr').allInnerTexts()
  const expected = [
    /Kafka.*RabbitMQ.*ActiveMQ/s,
    /^Order\s+Kept .*#3, #5 came after.*Kept /s,
    /^Redelivery\s+#1, #3 printed twice.*\s#3 printed twice.*\s#3 printed twice/s,
    /^Replay.*all 6.*0 of 6.*0 of 6/s,
    /^Routing.*all 6.*only Ann’s 3.*only Ann’s 3/s,
    /^At the end.*log keeps 6.*keep 0.*keep 0/s,
  ]
  expected.forEach((row, index) => assert.match(rows[index], row))
  assert.deepEqual(await violations(page), [])

  await page.selectOption('[name=speed]', 'Infinity')
  await page.click('[data-watch="2"]')
  await says(page, '.qp.jms .qp-consumer.crashed', /printer1.*#3 ann.*#1 ann/)
  await says(page, '.qp-owned', /ann, ben/)
  await says(page, '.qp-consumer.running:has(.qp-owned)', /#4 ann.*#2 ben/)
  const isCut = (lists) => lists.some((list) => list.scrollHeight > list.clientHeight + 1)
  assert.equal(await page.$$eval('.qp-consumer .pic-received', isCut), false)
  await page.setViewportSize({ width: 360, height: 740 })
  await becomes(() => overflows(page), false)
})

testMore('a learner takes the lessons about subscriptions, selectors and groups', async (t) => {
  const page = await open(t, '#/learn', 'ko')
  const words = (...keys) => wording('ko', ...keys)
  const showAtEnd = async (id, step, run) =>
    visit(page, `#/lessons/${id}?step=${step}&run=${run}&t=${endOf(await lessonOf(id), step)}`)

  await t.test('a topic gives each printer all tickets, and a term explains itself', async () => {
    await page.click('[data-statement=destinations] h3 a')
    await page.focus('.lesson-text [data-term=jmsTopic]')
    assert.ok((await page.innerText('.tip')).includes(CATALOGUES.ko.glossary.jmsTopic.text))
    await page.keyboard.press('Escape')
    await page.selectOption('[name=setting]', '1')
    await shows(page, 0, 1)
    await page.click('[data-do=next]')
    await seesFlight(page)
    await page.selectOption('[name=speed]', 'Infinity')
    await reaches(page, endOf(await lessonOf('queue-or-topic')))
    await becomes(() => page.locator('.qp-consumer .done').count(), 8)
  })

  await t.test('a plain subscription ends, a durable one collects, and the Timeline says so', async () => {
    await showAtEnd('durable-subscriber', 1, 0)
    await says(page, '[data-gone=unwanted]', /#3 #4 #5/)
    await page.waitForSelector('.qp-ended')
    await page.click('[data-panel=story]')
    await says(page, '[data-list=story]', words('labQueues.step.unwanted', 'labQueues.step.copied'))
    await showAtEnd('durable-subscriber', 1, 1)
    await page.waitForSelector('.qp-offline')
    await says(page, '.qp-ready', /#3.*#4.*#5/)
    await page.click('.qp-queue .pic-head')
    await says(page, '.bench-details h2', words('labQueues.jms.subscriptionOf'))
    assert.deepEqual(await violations(page), [])
  })

  await t.test('what a selector passes over waits in the queue', async () => {
    await showAtEnd('selectors', 1, 0)
    await says(page, '.qp-ready', /#1 price=40.*#3 price=60/)
    await says(page, '.qp-consumer', /price > 100.*#4 price=200.*#2 price=150/)
  })

  await t.test('groups stand beside partitions', async () => {
    await showAtEnd('message-groups', 2, 0)
    await says(page, '.lab-twins .qp-consumers', /fast2.*ann.*#4.*#3.*#1.*slow2.*ben.*#6.*#5.*#2/)
    const [log, queue] = await Promise.all(['tabmq-picture', '.qp'].map((part) => page.locator(part).boundingBox()))
    assert.ok(log && queue && log.x + log.width <= queue.x && queue.y + queue.height <= 720)
  })
})

testMore('senders and receivers in free play and in the editor', async (t) => {
  const page = await open(t, '#/lab?t=0')

  await t.test('a run takes a receiver, refuses a wrong selector, and its link replays it', async () => {
    await page.click('[data-do=new-jms]')
    await page.waitForSelector('.qp.jms')
    await scrub(page, 2500)
    await page.click('[data-quick=receiver]')
    await page.fill('dialog [name=selector]', 'price == 40')
    await page.keyboard.press('Enter')
    await says(page, 'dialog .lab-error', /selector: is not a selector/)
    await page.fill('dialog [name=selector]', 'price = 40')
    await page.keyboard.press('Enter')
    await page.waitForSelector('dialog', { state: 'detached' })
    await scrub(page, 6000)
    await says(page, '.qp-row:has([data-node="queue:subscription://receiver-1"]) .done', /price=40/)
    await page.click('.qp-key:has-text("price = 40")')
    await says(page, '.bench-details', wording('en', 'labQueues.jms.selected'))
    assert.deepEqual(await violations(page), [])
    const digest = await page.getAttribute('[data-digest]', 'data-digest')
    await page.reload()
    await page.waitForSelector(`[data-digest="${digest}"]`)
  })

  await t.test('a copy of the last lesson keeps its version and its table, which follows the changed run', async () => {
    await visit(page, '#/lessons/edit?from=which-one')
    const sender = (await lessonOf('which-one')).steps[0].commands.findIndex((command) => command.do === 'sender')
    await page.locator('[data-place="steps[0]"] [data-do=edit]').nth(sender).click()
    await page.fill('dialog [name=grouped]', 'false')
    await page.keyboard.press('Enter')
    const { version, comparison } = JSON.parse(await readFile(await saved(page, '[data-do=save]'), 'utf8'))
    assert.deepEqual([version, comparison.length], [4, 4])
    await page.reload()
    await page.click('[data-do=try]')
    for (const step of [0, 1, 2]) {
      await shows(page, step)
      await page.click('[data-do=next]')
    }
    await says(page, '.lesson-comparison tr:nth-child(2) td:last-child', /came after/)
  })
})
