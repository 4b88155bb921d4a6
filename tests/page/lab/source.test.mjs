// A run of the Lab as the source of all views.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MOTION, openChromium, startSite } from '../../support/browser.mjs'
import { becomes, goTo, ready, says } from '../../support/page.mjs'
import { add } from '../views/queues/queue-tools.mjs'

test('all views show a run of the Lab', { timeout: 180_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t, { options: MOTION })
  const page = await browser.open(`${site.url}/?lang=en#/lab?t=6000`)
  const clock = () => page.locator('[data-now]').evaluate(({ dataset }) => ({ ...dataset }))
  const script = () => page.evaluate(() => new URLSearchParams(location.hash.split('?')[1]).get('script'))
  const open = (view) => page.evaluate((view) => (location.hash = `#/${view}`), view)
  const jump = async (ms) => {
    await page.fill('tabmq-clock [type=range]', String(ms))
    await page.waitForURL(new RegExp(`t=${ms}&`))
  }
  const start = await clock()
  await page.click('[data-do=all-views]')
  await page.waitForURL(/source=lab/)
  await ready(page)

  await t.test('looking changes neither the digest nor the script', async () => {
    const before = await script()
    await says(page, 'tabmq-network .lead', /Broker 3 is the active controller/)
    await open('groups/billing')
    await says(page, '.view', /ann.*Has partition \d of tickets/)
    await goTo(page, 'charts')
    await says(page, '[data-chart]', /committed ?2\/s/)
    await goTo(page, 'records')
    await says(page, 'tabmq-virtual', /shop #(9|10)/)
    assert.deepEqual([await clock(), await script()], [start, before])
  })

  await t.test('a jump back takes the later records away, and Back undoes the jump', async () => {
    await jump(2000)
    await says(page, 'tabmq-virtual', /^(?!.*shop #[5-9]).*shop #[34]/)
    await page.goBack()
    await says(page, 'tabmq-virtual', /shop #(9|10)/)
    assert.deepEqual(await clock(), start)
  })

  await t.test('a record sent during a pause has the time of the run, and is in the address', async () => {
    await goTo(page, 'produce')
    await page.fill('[data-form=produce] [name=partition]', '0')
    await page.click('[data-form=produce] button.primary')
    await says(page, 'tabmq-by-hand', /Acked: tickets, partition 0/)
    await goTo(page, 'records')
    const sent = await clock()
    await page.reload()
    await says(page, 'tabmq-virtual', /:06 ?null ?hello/)
    assert.deepEqual(await clock(), sent)
  })

  await t.test('a kill is a command, of which nothing is shown before its time', async () => {
    await goTo(page, 'network')
    await page.click('[data-broker="1"] button:text-is("Kill")')
    await says(page, '#status', /2 of 3/)
    await jump(9000)
    await says(page, 'tabmq-timeline', /fenced broker 1: no/)
    await jump(1000)
    await says(page, '#status', /3 of 3/)
    await says(page, 'tabmq-timeline', /^(?!.*fenced broker 1: no).*billing/)
  })

  await t.test('members in workers start the clock, and end when it goes back', async () => {
    await goTo(page, 'groups')
    await add(page, 'consumer')
    await says(page, '.view', /Read: [1-9]/)
    await jump(500)
    await becomes(() => page.locator('[data-consumer]').count(), 0)
  })
})
