// The producers and consumers that a user sets up in Kafka's Play.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../../support/browser.mjs'
import { kafkajs, tabmq } from '../../../support/node.mjs'
import { becomes, openPage, says, violations } from '../../../support/page.mjs'
import { fill } from '../../../support/playground/forms.mjs'

/** @typedef {import('playwright-core').Page} Page */

/**
 * The clients that run in a tab.
 * @param {Page} page
 */
const runningIn = (page) =>
  page.evaluate(async () => {
    const { servicesOf } = await import(/** @type {any} */ ('/js/views/services/index.js'))
    return (await servicesOf('kafka')).instances.flatMap(({ name, state }) => (state === 'running' ? name : [])).sort()
  })

test(
  'producers and consumers are set up on the picture, survive a reload, and run in one tab',
  { timeout: 240_000 },
  async (t) => {
    const browser = await openChromium(t)
    const site = await startSite(t)
    const page = await openPage(browser, site, { view: 'play', query: 'lang=en' })
    const act = async (client, action) => {
      await page.click(`[data-menu="${client}"]`)
      await page.click(`[data-client-do=${action}]`)
    }
    const commits = (page) =>
      page.evaluate(async () => {
        const topics = await globalThis.tabmq.admin.fetchOffsets({ groupId: 'readers' })
        return topics.flatMap(({ partitions }) => partitions).reduce((sum, { offset }) => sum + Math.max(0, offset), 0)
      })
    await page.waitForSelector('[data-arrived]')
    await page.click('[data-do=new-topic]')
    await page.fill('.play-new-topic input', 'ticks')
    await page.keyboard.press('Enter')

    await act('readers/reader-1', 'settings')
    await page.fill('dialog [name=workMs]', '-1')
    await page.keyboard.press('Enter')
    await says(page, 'dialog .error', /from 0 to/)
    await page.fill('dialog [name=workMs]', '400,5')
    await fill(page, 'dialog', { commit: 'none' })
    assert.deepEqual(await violations(page), [])
    await page.click('dialog .primary')
    await page.waitForSelector('dialog', { state: 'detached' })
    await says(page, '.pic-group .pic-client', /2\.5 per second · never commits/)

    await page.click('[data-do=add-producer]')
    await page.fill('dialog [name=text]', 'tick {n}')
    await page.fill('dialog [name=key]', 'clock')
    await page.fill('dialog [name=rate]', '2.5')
    await page.keyboard.press('Enter')
    await until('it has read for longer than an automatic commit takes', async () =>
      /tick ([5-9]|\d\d)/.test((await page.locator('.pic-received').allTextContents()).join()),
    )
    assert.equal(await commits(page), 0)
    await act('readers/reader-1', 'settings')
    await fill(page, 'dialog', { commit: 'manual' })
    await page.click('dialog .primary')
    await until('it commits', async () => (await commits(page)) > 0)
    await page.waitForSelector('dialog', { state: 'detached' })
    await page.click('[data-do=add-group]')
    await act('readers-2/reader-2', 'stop')
    await page.waitForSelector('.pic-client.stopped')

    // The address does not name the topic.
    await page.goto(`${site.url}/?lang=en`)
    await says(page, '[data-group=readers] .pic-client', /2\.5 per second · commits after its work/)
    assert.equal(await page.inputValue('[name=play-topic]'), 'ticks')
    await page.waitForSelector('[data-group=readers-2] .pic-client.stopped')
    await page.waitForSelector('.pic-client.running [data-menu="/producer-1"]')
    const all = ['barista-1', 'barista-2', 'demo', 'producer-1', 'reader-1']
    await becomes(() => runningIn(page), all)

    const second = await openPage(browser, site, { view: 'play/coffee-orders', query: 'lang=en' })
    await second.waitForSelector('[data-demo=elsewhere]')
    await second.fill('[name=message]', 'from afar')
    await second.keyboard.press('Enter')
    await second.waitForSelector('.pic-cell.own')
    assert.deepEqual(await runningIn(second), [])
    await second.selectOption('[name=play-topic]', 'ticks')
    await second.waitForSelector('[data-group=readers]')
    await says(second, '[data-node="/producer-1"]', /runs elsewhere/)

    await page.close()
    await becomes(() => runningIn(second), all)
    await second.click('[data-menu="/producer-1"]')
    await second.click('[data-client-do=remove]')
    await second.waitForSelector('[data-menu="/producer-1"]', { state: 'detached' })
  },
)

test("--ui draws an app's producer, and asks before it joins the app's group", async (t) => {
  const { printed } = tabmq(t, '--port', '0', '--ui')
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  const kafka = kafkajs([/^broker 1 is at (.*)$/m.exec(printed.out)[1]])
  const page = await (await openChromium(t)).open(`${/^the page is at (.*)$/m.exec(printed.out)[1]}&lang=en#/play`)
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: 'app', heartbeatInterval: 300, maxWaitTimeInMs: 300 })
  try {
    await producer.connect()
    await producer.send({ topic: 'orders', messages: [{ value: 'a lamp' }] })
    await says(page, '.pic-producers .pic-client', /1 sent another client/)
    assert.equal(await page.locator('[data-do=presets]').count(), 0)

    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await consumer.run({ eachMessage: async () => {} })
    await page.click('[data-group=app] [data-do=add-consumer]')
    await says(page, 'dialog', /reader-1 would join the group app/)
    await page.keyboard.press('Escape')
    assert.equal(await page.locator('[data-menu="app/reader-1"]').count(), 0)
    await page.click('[data-group=app] [data-do=add-consumer]')
    await page.click('dialog .danger')
    await says(page, '[data-sentence]', /reader-1 joined group app/)
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()])
  }
})
