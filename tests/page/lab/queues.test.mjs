// The chapter about RabbitMQ as a learner and a teacher meet it, and queues in free play.
import assert from 'node:assert/strict'
import { shareRenderer } from '../../support/browser.mjs'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { withSources } from '../../support/playground/bundle.mjs'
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

test('a learner takes the lesson about a worker that dies', async (t) => {
  const page = await open(t, '#/lessons/decoupling', 'ko')
  const lesson = await lessonOf('worker-dies')
  const words = (...keys) => wording('ko', ...keys)

  await t.test('a lesson about Kafka loads nothing of queues', async () => {
    await page.waitForSelector('tabmq-picture [data-record]')
    const loaded = await page.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name))
    assert.deepEqual(
      withSources(loaded).filter((name) => /\bqueues\b/.test(name)),
      [],
    )
  })

  await t.test('predicts, sees the ticket go back, and gets the verdict', async () => {
    await page.click('.lesson-all')
    await openStatement(page, 'deliveries')
    await seesFlight(page)
    await explains(page, 'ko', 'queueAck')
    await page.locator('[name=prediction]').last().check()
    await page.selectOption('[name=speed]', 'Infinity')
    await page.click('[data-do=next]')
    await reaches(page, endOf(lesson, 1))
    await says(page, '.qp-consumer.crashed', /printer1.*#1.*#2/)
    await says(page, '.qp-ready', /↻ #3.*#4.*#5/)
    await page.click('[data-do=next]')
    await shows(page, 2)
    await page.click('[data-do=next]')
    await says(page, '.lesson-prediction.warn', words('lessons.wrong'))
    await says(page, '.lesson-verdict', /^#3 /)
    assert.deepEqual(await violations(page), [])
  })

  await t.test('changes the setting, asks why tickets are lost, and goes back to before that', async () => {
    await fromMenu(page, '[data-setting="1"]')
    await says(page, '[data-gone=vanished]', /#3 #4 #5/)
    await page.click('.clock-scrubber .queue')
    await says(page, '.bench-details h2', words('labQueues.step.vanished'))
    await says(page, '[data-list=causes]', words('lab.process.crashed'))
    await scrub(page, endOf(lesson, 0))
    await page.waitForSelector('[data-ready="5"]')
    assert.equal(await page.locator('[data-gone]').count(), 0)
  })

  await t.test('sees the log beside the queue, also on a phone', async () => {
    await visit(page, '#/lessons/log-or-queue?step=3')
    await says(page, 'tabmq-picture .pic-cells', /#1.*#4/)
    await standSideBySide(page)
    await page.setViewportSize({ width: 360, height: 740 })
    await becomes(() => overflows(page), false)
  })
})

test('queues in free play and in the editor', async (t) => {
  const page = await open(t, '#/lab?t=0')
  const words = (...keys) => wording('en', ...keys)

  await t.test('a run with queues takes commands, and its link replays it', async () => {
    await page.click('[data-do=new-queues]')
    await page.waitForSelector('.qp')
    await scrub(page, 2500)
    await page.click('.qp-of-queue [data-quick=queue]')
    await enter(page, 'deadLetterExchange', 'nowhere')
    await says(page, 'dialog .lab-error', words('error.labNoExchange'))
    await enter(page, 'deadLetterExchange', '')
    await page.waitForSelector('dialog', { state: 'detached' })
    await scrub(page, 3000)
    await page.click('[data-quick=crashQueueServer]')
    await page.click('[data-server=killed] ~ * [data-quick=startQueueServer]')
    await scrub(page, 6000)
    await says(page, '[data-list=story]', words('labQueues.step.redelivered', 'labQueues.step.loaded'))
    await page.click('[data-panel=ledger]')
    await says(page, '[data-row=shop] [data-figure=vanished]', /^0$/)
    assert.deepEqual(await violations(page), [])
    await replays(page)
    await page.waitForSelector('[data-node="queue:queue-1"]')
  })

  await t.test('a copy of a lesson is changed, saved in the newest version, and is there after a reload', async () => {
    await visit(page, '#/lessons/edit?from=prefetch')
    await page.click('[data-place="steps[0]"] > summary')
    await page.locator('[data-place="steps[0]"] [data-do=edit]').last().click()
    await enter(page, 'workMs', '1800')
    const { version, steps } = JSON.parse(await readFile(await saved(page, '[data-do=save]'), 'utf8'))
    assert.deepEqual([version, steps[0].commands.at(-1).workMs], [6, 1800])
    await page.reload()
    await page.click('[data-do=try]')
    await page.waitForSelector('.lesson .qp-consumer')
  })
})
