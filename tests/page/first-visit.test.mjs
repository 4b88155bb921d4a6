// Follows the steps of docs/start/playground.md and systems.md.
import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { test } from 'node:test'
import en from '../../www/js/i18n/en.js'
import { CAFE } from '../../www/js/queues/cafe.js'
import { read } from '../support/project/markdown.mjs'
import { MOTION, fromRoot, openChromium, startSite } from '../support/browser.mjs'
import { becomes, ready, says } from '../support/page.mjs'

const text = read('docs/start/playground.md') + read('docs/start/systems.md')
const labels = [...text.matchAll(/\*\*([^*]+)\*\*/g)].map(([, label]) => label.replace(/\s+/g, ' '))

test('each label that the first visit names is on the page under that name', async () => {
  const names = (await readdir(fromRoot('www/js/i18n/areas'))).filter((name) => name.endsWith('.en.js'))
  const areas = await Promise.all(names.map((name) => import(`../../www/js/i18n/areas/${name}`)))
  const texts = [en, ...areas.map((area) => area.default)]
    .flatMap(Object.values)
    .flatMap((entry) => (typeof entry === 'string' ? [entry] : Object.values(entry)))
    // A text that is mostly parameters would match any label.
    .filter((entry) => /[A-Za-z]{2}/.test(entry.replace(/\{.*?\}/g, '')))
  // The names of the brokers and the café's samples are the same in each language.
  texts.push('Kafka', 'RabbitMQ', 'ActiveMQ', ...CAFE.activemq.samples.map((sample) => sample.text))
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
  const page = await (await openChromium(t, { options: MOTION })).open(`${(await startSite(t)).url}/?lang=en`)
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
  const { resources } = await page.evaluate(() =>
    globalThis.tabmq.admin.describeConfigs({
      resources: [{ type: 2, name: 'coffee-orders', configNames: ['retention.ms'] }],
    }),
  )
  assert.equal(resources[0].configEntries[0].configValue, '604800000', "the demo topic has Kafka's week")

  await press('New topic')
  await page.waitForSelector('.play-new-topic input:focus')
  await enter('greetings')
  await says(page, '[data-sentence]', /^Topic greetings is ready/)
  await press('Add a consumer to group')
  await says(page, '[data-sentence]', /^reader-2 joined group readers, and the partitions were shared out/)
  const leader = await page.getAttribute('.pic-broker:has(.pic-lane.leader[data-partition="0"])', 'data-broker')
  await press(`Kill broker ${leader}`)
  await says(
    page,
    '[data-sentence]',
    new RegExp(`^Broker ${leader} was killed. Broker \\d had a copy of partition 0 and took over`),
  )
  await page.click('[name=message]')
  await page.keyboard.type('still here')
  await page.getByRole('button', { name: 'Send', exact: true }).click()
  await says(page, '.pic-received .own', /^still here$/)

  const seen = await page.evaluate(() => [
    globalThis.clicks,
    location.hash,
    document.documentElement.scrollHeight <= innerHeight,
  ])
  assert.deepEqual(seen, [5, '#/play/greetings', true])
})

test('the first visit can be gone as it is written', { timeout: 280_000, tags: ['more'] }, async (t) => {
  const page = await (await openChromium(t, { options: MOTION })).open(`${(await startSite(t)).url}/?lang=en`)
  await ready(page)
  const press = (name) => page.locator('button, summary').getByText(name).first().click()
  const go = async (name) => {
    await page.getByRole('navigation').getByRole('link', { name, exact: true }).click()
    await page.waitForSelector(`nav a[aria-current]:has-text("${name}")`)
  }
  const send = async (text) => {
    await page.getByLabel('Message', { exact: true }).fill(text)
    await page.keyboard.press('Enter')
    await page.locator('.pic-received .own', { hasText: text }).first().waitFor()
  }
  const tells = (words) => says(page, '[data-sentence]', words)

  await send('hello')
  await press('Stop all')
  await tells(/baristas is stopped/)
  await says(page, '.pic-group .pic-lag', /[2-9]/)
  await press('Start all')
  await tells(/goes on where it stopped/)
  await press('Stop the demo')
  await press('New topic')
  await page.getByLabel('Name of the new topic').fill('greetings')
  await page.keyboard.press('Enter')
  await tells(/3 partitions and a consumer/)
  await press('+ Consumer')
  await tells(/shared out/)
  await page.getByTitle('in a new group').click()
  await tells(/Every group gets every message/)
  await press('Kill')
  await tells(/took over/)
  await send('again')
  await press(/^\s*Start\s*$/)
  await tells(/is back/)

  await page.click('.pic-cell.own')
  await page.waitForSelector('[data-step=delivered]')
  await page.keyboard.press('Escape')
  await press('More detail')
  await press('Replicas')
  await page.waitForSelector('.pic-lane.follower')

  await go('Inspect')
  await go('Records')
  await says(page, 'tabmq-records', /again/)
  for (const tab of ['Topics', 'Groups', 'Cluster', 'Transactions', 'Charts', 'Network']) await go(tab)
  await go('Code')
  await page.getByRole('button', { name: 'Run', exact: true }).click()
  await says(page, '.output', /Done\./, { timeoutMs: 60_000 })
  await page.click('[data-entry=share]')
  await press('Copy link')
  assert.match(await page.inputValue('dialog [name=link]'), /program=/)
  await page.keyboard.press('Escape')
  await page.click('[data-slot=cluster] button')
  await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Export', exact: true }).click()])

  await page.keyboard.press('Escape')
  await page.goto(page.url().replace(/#.*/, '#/play/greetings'))
  await page.reload()
  await says(page, '.pic-cell', /again/)
  await becomes(() => page.locator('.pic-group .pic-client.running').count(), 3)
  await press('Presets…')
  await press('Café')
  await page.waitForSelector('[data-demo=running]')
})
