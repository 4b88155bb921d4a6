// Follows the steps of docs/FIRST_VISIT.md.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import en from '../../www/js/i18n/en.js'
import { fromRoot, openChromium, startSite, until } from '../support/browser.mjs'
import { ready, says } from '../support/page.mjs'
import { test, testMore } from '../support/tiers.mjs'

const text = await readFile(fromRoot('docs/FIRST_VISIT.md'), 'utf8')
const labels = [...text.matchAll(/\*\*([^*]+)\*\*/g)].map(([, label]) => label.replace(/\s+/g, ' '))

test('each label that the first visit names is on the page under that name', () => {
  const texts = Object.values(en).flatMap((entry) => (typeof entry === 'string' ? [entry] : Object.values(entry)))
  const said = texts.map(
    (entry) => new RegExp(`^${entry.replace(/[.*+?^$()|[\]\\]/g, '\\$&').replace(/\{\w+\}/g, '.+')}$`),
  )
  assert.ok(labels.length > 15, `${labels.length} labels`)
  assert.deepEqual(
    labels.filter((label) => !said.some((pattern) => pattern.test(label))),
    [],
  )
})

test('a first visitor sends a message with one Enter, and gets to a killed leader in six clicks', async (t) => {
  const page = await (await openChromium(t)).open(`${(await startSite(t)).url}/?lang=en`)
  await page.waitForSelector('[name=message]:focus')
  await page.evaluate(() => {
    globalThis.clicks = 0
    addEventListener('pointerdown', () => globalThis.clicks++, true)
  })
  const enter = async (text) => {
    await page.keyboard.type(text)
    await page.keyboard.press('Enter')
  }
  const press = (name) => page.getByRole('button', { name }).click()

  await enter('hello')
  await says(page, '.pic-received .own', /^hello$/)
  assert.equal(await page.evaluate(() => globalThis.clicks), 0)

  await press('New topic')
  await page.waitForSelector('.play-new-topic input:focus')
  await enter('greetings')
  await says(page, '[data-sentence]', /^Topic greetings is ready/)
  await press('Add a consumer')
  await says(page, '[data-sentence]', /^reader-2 joined group readers, and the partitions were shared out/)
  const leader = await page.getAttribute('.pic-broker:has(.pic-lane.leader[data-partition="0"])', 'data-broker')
  await press(`Kill broker ${leader}`)
  await says(
    page,
    '[data-sentence]',
    new RegExp(`^Broker ${leader} was killed. Broker \\d had a copy of partition 0 and took over`),
  )
  await page.click('[name=message]')
  await enter('still here')
  await says(page, '.pic-received .own', /^still here$/)

  const seen = await page.evaluate(() => [
    globalThis.clicks,
    location.hash,
    document.documentElement.scrollHeight <= innerHeight,
  ])
  assert.deepEqual(seen, [4, '#/play/greetings', true])
})

testMore('the first visit can be gone as it is written', { timeout: 360_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await browser.open(`${site.url}/?lang=en`)
  await ready(page)
  const press = (name) => page.getByRole('button', { name, exact: true }).click()
  const go = async (name) => {
    await page.getByRole('navigation').getByRole('link', { name, exact: true }).click()
    await page.waitForSelector(`nav a[aria-current=page]:has-text("${name}")`)
  }

  await until(
    'orders are read',
    async () => Number(await page.textContent('[data-demo-count=read]').catch(() => '0')) > 0,
  )
  await page.waitForSelector('[data-flow]', { state: 'attached' })
  await page.getByRole('button', { name: /^Kill the leader of coffee-orders-0 \(broker \d\)$/ }).click()
  await says(
    page,
    '[data-election]',
    /the controller elected broker \d as leader of coffee-orders-0, in epoch \d+.*No acknowledged order is lost/,
  )
  await page.getByRole('button', { name: /^Start broker \d again$/ }).click()
  await until(
    'all are in sync again',
    () =>
      page.evaluate(() =>
        /** @type {any} */ (globalThis).tabmq.store.model.topics
          .get('coffee-orders')
          .every(({ isr }) => isr.length === 3),
      ),
    { timeoutMs: 60_000 },
  )

  await go('Topics')
  await page.getByRole('link', { name: 'coffee-orders', exact: true }).click()
  await page.waitForSelector('[data-partition="0"] .pin.committed')
  await page.getByRole('link', { name: 'Browse records' }).click()
  await page.click('.virtual-row >> nth=1')
  await page.click('summary:has-text("The batch\'s bytes")')
  // The view forgets the pointer when the batch's fields arrive.
  await until('the byte under the pointer is explained', async () => {
    await page.hover('.hex-bytes [data-at="16"]')
    return /magic/.test(await page.textContent('[data-hex-field]'))
  })

  await go('Produce')
  await press('50,000 per second')
  await press('Start generator')
  await until(
    'records are acked',
    async () => Number((await page.textContent('[data-figure=acked]').catch(() => '0')).replace(/,/g, '')) > 1000,
    { timeoutMs: 60_000 },
  )
  await go('Watch')
  await says(page, '[data-chart=records]', /highest [\d,.]{3,}\/s/)
  await go('Produce')
  await press('Stop')
  await page.waitForSelector('[data-generator].stopped', { timeout: 60_000 })

  await go('Groups')
  await press('Start')
  await page.waitForSelector('tabmq-group')
  await until(
    'both members have partitions',
    async () =>
      (await page.locator('[data-assignment]').allTextContents()).filter((one) => /\d/.test(one)).length === 2,
    { timeoutMs: 60_000 },
  )
  await page.getByRole('button', { name: 'Crash', exact: true }).first().click()
  await says(page, '.marks', /crashes/, { timeoutMs: 60_000 })

  await go('Groups')
  await press('Start the workers')
  await says(page, '[data-loss]', /later worker-\d got it/, { timeoutMs: 90_000 })
  await press('Stop the demo')

  await go('Transactions')
  await press('Write and leave open')
  await page.click('tabmq-table a[href*="?partition="]')
  await says(page, '[data-hidden]', /do not see offsets? .* page-1/)
  await go('Transactions')
  await press('Commit')
  await says(page, 'tabmq-toasts', /Transaction page-1 is committed/)

  await go('Code')
  await press('Run')
  await says(page, '.output', /Done\./, { timeoutMs: 60_000 })
  await go('Keep')
  await press('Copy a link to this setup')
  assert.match(await page.inputValue('#scenario-link'), /#\/share\?scenario=/)
  await Promise.all([page.waitForEvent('download'), press('Export')])
})
