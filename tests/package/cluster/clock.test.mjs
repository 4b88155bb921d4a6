// A browser whose computer sleeps. tests/package/node/clock has the variants.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'
import { openAfterSleep, sleep } from '../../support/system/sleep.mjs'

const HOUR = 3_600_000

async function openTab(browser, site, slept) {
  const page = await openAfterSleep(browser.context, `${site.url}/pages/blank.html`, slept)
  await page.evaluate(async () => {
    const [{ open }, { openJobs }] = await Promise.all([import('/pages/scenario.js'), import('/sdk/jobs.js')])
    const cluster = await open({ brokers: 1, config: {}, topics: ['orders'] })
    globalThis.jobs = await openJobs(cluster, 'reminders')
    globalThis.jobs.work(({ data }) => void (globalThis.ran = data))
    globalThis.send = () =>
      cluster
        .kafka()
        .producer()
        .send({ topic: 'orders', messages: [{ value: 'x' }] })
  })
  return page
}

test('after 8 hours of sleep, an overdue job runs, an old and a new tab send, and a new delay outlasts a reload', async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const old = await openTab(browser, site, 0)
  await old.evaluate((delay) => globalThis.jobs.add('overdue', { delay }), HOUR)
  await sleep(old, 8 * HOUR)
  await until('the job runs', () => old.evaluate(() => globalThis.ran))

  const fresh = await openTab(browser, site, 8 * HOUR)
  for (const page of [old, fresh]) await page.evaluate(() => globalThis.send())

  const ages = await old.evaluate(async () => {
    // A test runner's fake date is not the computer's.
    class FakeDate extends Date {
      static now = () => 0
    }
    Object.assign(globalThis, { Date: FakeDate })
    await globalThis.send()
    globalThis.Date = Object.getPrototypeOf(Date)
    const { now } = Date
    Date.now = Object.assign(() => 0, { mock: {} })
    await globalThis.send()
    Date.now = now
    const found = []
    const consumer = globalThis.cluster.kafka().consumer({ groupId: 'check' })
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    return new Promise((resolve) => {
      const eachMessage = async ({ message }) => found.push(Date.now() - message.timestamp) === 4 && resolve(found)
      consumer.run({ eachMessage })
    })
  })
  assert.deepEqual(
    ages.map((ms) => Math.abs(ms) < HOUR),
    [true, true, true, true],
  )

  await old.evaluate((delay) => globalThis.jobs.add('in an hour', { delay }), HOUR)
  for (const page of [fresh, old]) await page.close()
  const reloaded = await openTab(browser, site, 8 * HOUR)
  assert.equal(await reloaded.evaluate(async () => (await globalThis.jobs.counts()).delayed), 1)
  await sleep(reloaded, HOUR)
  assert.equal(await until('the job runs', () => reloaded.evaluate(() => globalThis.ran)), 'in an hour')
})
