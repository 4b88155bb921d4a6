// The chapter about ActiveMQ as a learner and a teacher meet it, and senders and receivers in free play.
import assert from 'node:assert/strict'
import { shareRenderer } from '../../support/browser.mjs'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { becomes, saved, says, violations, visit } from '../../support/page.mjs'
import {
  endOf,
  enter,
  explains,
  fromMenu,
  lessonOf,
  open,
  openStatement,
  overflows,
  reaches,
  replays,
  scrub,
  seesFlight,
  shows,
  standSideBySide,
} from './tools.mjs'
import { wording } from '../../support/playground/catalogues.mjs'

shareRenderer('lab')

test('the last lesson compares the three systems by what happened', async (t) => {
  const page = await open(t, '#/lessons/which-one')
  await page.locator('[name=prediction]').last().check()
  for (const step of [1, 2, 3]) {
    await page.click('[data-do=next]')
    await shows(page, step)
  }
  await says(page, '.lesson-prediction.good', wording('en', 'lessons.right'))
  await says(page, '.lesson-text', /^Result .*none of them wins.*say nothing about speed/)
  assert.equal(await page.locator('.lesson-comparison [aria-current]').count(), 0)
  const rows = await page.locator('.lesson-comparison tr').allInnerTexts()
  const expected = [
    /Kafka.*RabbitMQ.*ActiveMQ/s,
    /^Order.*Setting: keys.*All tickets.*Setting: single active consumer.*Setting: message groups/s,
    /^A printer dies.*#3\s+Setting: a commit.*#2\s+Setting: an ack.*#3\s+Setting: an ack/s,
    /^A late reader.*6 of 6.*7 days.*0 of 6.*classic queue.*0 of 6.*subscription/s,
    /^Filtering.*all 6.*must filter.*only Ann’s 3.*binding.*only Ann’s 3.*selector/s,
  ]
  expected.forEach((row, index) => assert.match(rows[index], row))
  assert.deepEqual(await violations(page), [])

  await says(page, '.lesson-advice', /When to choose Kafka.*When to choose RabbitMQ.*When to choose ActiveMQ/)

  await page.click('[data-watch="2"]')
  await page.selectOption('[name=speed]', 'Infinity')
  await says(page, '.qp.jms .qp-consumer.crashed', /printer1.*#1 ann.*#3 ann/)
  await says(page, '.qp-owned', /ann, ben/)
  await says(page, '.qp-consumer.running:has(.qp-owned)', /#2 ben.*#4 ann/)
  const isCut = (lists) => lists.some((list) => list.scrollHeight > list.clientHeight + 1)
  assert.equal(await page.$$eval('.qp-consumer .pic-received', isCut), false)
  await page.setViewportSize({ width: 360, height: 740 })
  await becomes(() => overflows(page), false)
})

test('a learner takes the lessons about subscriptions, selectors and groups', async (t) => {
  const page = await open(t, '#/learn', 'ko')
  const words = (...keys) => wording('ko', ...keys)
  const showAtEnd = async (id, step, run) =>
    visit(page, `#/lessons/${id}?step=${step}&run=${run}&t=${endOf(await lessonOf(id), step)}`)

  await t.test('a topic gives each printer all tickets, and a term explains itself', async () => {
    await openStatement(page, 'destinations')
    await explains(page, 'ko', 'jmsTopic')
    await fromMenu(page, '[data-setting="1"]')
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
    await fromMenu(page, '[data-panel=story]')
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
    await says(page, '.qp-consumer', /price > 100.*#2 price=150.*#4 price=200/)
  })

  await t.test('groups stand beside partitions', async () => {
    await showAtEnd('message-groups', 2, 0)
    await says(page, '.lab-twins .qp-consumers', /fast2.*ann.*#1.*#3.*#4.*slow2.*ben.*#2.*#5.*#6/)
    await standSideBySide(page)
  })
})

test('senders and receivers in free play and in the editor', async (t) => {
  const page = await open(t, '#/lab?t=0')

  await t.test('a run takes a receiver, refuses a wrong selector, and its link replays it', async () => {
    await page.click('[data-do=new-jms]')
    await page.waitForSelector('.qp.jms')
    await scrub(page, 2500)
    await page.click('[data-quick=receiver]')
    await page.click('dialog summary')
    await enter(page, 'selector', 'price == 40')
    await says(page, 'dialog form', /selector: is not a selector/)
    await enter(page, 'selector', 'price = 40')
    await page.waitForSelector('dialog', { state: 'detached' })
    await scrub(page, 6000)
    await says(page, '.qp-row:has([data-node="queue:subscription://receiver-1"]) .done', /price=40/)
    await page.click('.qp-key:has-text("price = 40")')
    await says(page, '.bench-details', wording('en', 'labQueues.jms.selected'))
    assert.deepEqual(await violations(page), [])
    await replays(page)
  })

  await t.test('a copy of the last lesson keeps its table, which follows the changed run', async () => {
    await visit(page, '#/lessons/edit?from=which-one')
    const sender = (await lessonOf('which-one')).steps[0].commands.findIndex((command) => command.do === 'sender')
    await page.click('[data-place="steps[0]"] > summary')
    await page.locator('[data-place="steps[0]"] [data-do=edit]').nth(sender).click()
    await enter(page, 'grouped', 'false')
    const { version, comparison } = JSON.parse(await readFile(await saved(page, '[data-do=save]'), 'utf8'))
    assert.deepEqual([version, comparison.length], [6, 4])
    await page.reload()
    await page.click('[data-do=try]')
    for (const step of [0, 1, 2]) {
      await shows(page, step)
      await page.click('[data-do=next]')
    }
    await says(page, '.lesson-comparison tr:nth-child(2) td:last-child', /came after/)
  })
})
