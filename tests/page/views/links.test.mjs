// Links, setup files and presets in the browser.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { decode, encode, read, seal } from '../../../www/js/setups/scenario.js'
import { RELEASES, since } from '../../support/storage/releases.mjs'
import { fromRoot, openChromium, startSite, temporaryProfile, until } from '../../support/browser.mjs'
import {
  becomes,
  cancelWhen,
  closeDialogs,
  goTo,
  openPage,
  ready,
  says,
  switchTo,
  violations,
  wholeLinkMadeIn,
} from '../../support/page.mjs'
import {
  linkIsOpen,
  linkMadeIn,
  runProgram,
  savedBy,
  startBroker,
} from '../../support/playground/exported-programs.mjs'
import { startApp } from './messages/message-tools.mjs'

/** @typedef {import('playwright-core').Page} Page */

const scenarioOf = (json) => read({ brokers: 3, ...json }).scenario
const linkTo = (site, json) => `${site.url}/?lang=en#/share?scenario=${encode(scenarioOf(json))}`
const scenarioIn = (link) => decode(link.split('scenario=')[1]).scenario
const clusterOf = (page) => new URL(page.url()).searchParams.get('name')
/** @param {Page} page */
const topicsOf = (page) =>
  page.evaluate(async () => (await globalThis.tabmq.admin.listTopics()).filter((name) => name[0] !== '_').sort())
/** @param {Page} page */
const clustersOf = (page) =>
  page.evaluate(async () =>
    (await indexedDB.databases()).flatMap(({ name }) => /^tabmq\/([^/]+)$/.exec(name)?.[1] ?? []).sort(),
  )

/**
 * @param {Page} page
 * @param {string} id
 * @param {string} [answer] to the question about what is there
 */
async function choosePreset(page, id, answer) {
  await page.click('[data-do=presets]')
  const broker = await page.getAttribute('.broker-switch [aria-current]', 'data-switch')
  const { default: texts } = await import('../../../www/js/i18n/areas/presets.en.js')
  await page.click(`[data-preset=${id}]`)
  if (answer) await page.click(`[data-answer=${answer}]`)
  await page.waitForSelector('dialog', { state: 'detached' })
  return texts[`preset.${broker}.${id}`]
}

test(
  'a link carries all three brokers into a cluster of its own, and the programs run',
  { timeout: 240_000 },
  async (t) => {
    const site = await startSite(t)
    const author = await openChromium(t, { profile: await temporaryProfile(t) })
    const first = await openPage(author, site, { view: 'play', query: 'lang=en' })
    await first.waitForSelector('tabmq-play [data-arrived]')
    await first.click('[data-do=add-producer]')
    await first.fill('dialog [name=text]', "it's `${x}` 주문 {n}")
    await first.keyboard.press('Enter')
    await first.waitForSelector('[data-menu="/producer-1"]')
    await first.click('.play-layers summary')
    await first.click('[data-layer=quorum]')
    await goTo(first, 'share')
    const kafkaProgram = await savedBy(first, 'save-program')
    await goTo(first, 'rabbitmq')
    await choosePreset(first, 'cafe')
    await switchTo(first, 'activemq')
    await first.waitForSelector('.qp-consumer.running [data-menu=worker-1]')
    await choosePreset(first, 'cafe')
    const link = await wholeLinkMadeIn(first)
    const stompProgram = await savedBy(first, 'save-program')
    assert.deepEqual(await violations(first), [])
    await author.close()

    const page = await (await openChromium(t)).open(link)
    await linkIsOpen(page)
    assert.equal(new URL(page.url()).hash, '#/activemq')
    await page.waitForSelector('[data-menu="cafe.orders"]')
    assert.deepEqual(await clustersOf(page), [clusterOf(page)])
    assert.deepEqual(scenarioIn(await wholeLinkMadeIn(page)), scenarioIn(link))
    const shown = scenarioIn(await linkMadeIn(page))
    assert.deepEqual([shown.topics, shown.services, shown.rabbitmq], [[], [], []])
    assert.deepEqual(shown.activemq, scenarioIn(link).activemq)
    await goTo(page, 'rabbitmq')
    await page.waitForSelector('[data-menu=kitchen]')
    await switchTo(page, 'kafka')
    await page.locator('.pic-received', { hasText: "it's `" }).first().waitFor()
    assert.deepEqual(
      await page.$$eval('[data-layer][aria-pressed=true]', (all) => all.map((one) => one.dataset.layer)),
      ['quorum'],
    )
    await page.close()

    const { env } = await startBroker(t)
    const kafka = await runProgram(t, kafkaProgram, env)
    const stomp = await runProgram(t, stompProgram, env)
    await kafka.prints(/barista-\d received it's `\$\{x\}` 주문 \d+ from coffee-orders/, /barista-\d received latte/)
    await stomp.prints(/barista-\d received tea/, 'cook received cake', 'screen received no milk')
    assert.doesNotMatch(stomp.printed.out, /barista-\d received cake|manager received/)
  },
)

const SCENARIO = {
  topics: [{ topic: 'orders', partitions: 2, configs: { 'retention.ms': '3600000' } }],
  generators: [{ topic: 'orders', rate: 50 }],
  members: [
    { group: 'billing', topics: ['orders'], clientId: 'reader-1' },
    { group: 'audit', topics: ['orders'], clientId: 'reader-2', running: false },
  ],
  links: [{ from: 1, to: 2, delayMs: 100, lossRatio: 0.05 }],
  down: [3],
  shown: 'orders',
}

/**
 * Returns the name of the link's cluster.
 * @param {Page} page
 * @param {string} link
 */
async function follow(page, link) {
  const before = clusterOf(page)
  await page.evaluate((link) => void (location.hash = new URL(link).hash), link)
  await until('another cluster is named', () => clusterOf(page) !== before)
  await linkIsOpen(page)
  return clusterOf(page)
}

/**
 * As `follow`, and checks what the link has set up.
 * @param {Page} page
 * @param {string} release
 */
async function followReleased(page, release) {
  const hash = await readFile(fromRoot(`tests/releases/${release}/files/scenario.link`), 'utf8')
  const cluster = await follow(page, new URL(hash, page.url()).href)
  const hasQueues = since('322de5ff').includes(release)
  if (hasQueues) await page.waitForSelector('[data-node="queue:billing"]')
  await switchTo(page, 'kafka')
  await page.selectOption('[name=play-topic]', 'load')
  await page.waitForSelector('[data-menu="readers/ann"]')
  assert.equal((await topicsOf(page)).length, hasQueues ? 1 : release === '6da9f85' ? 4 : 5)
  return cluster
}

test("the older releases' links open in clusters of their own", { timeout: 280_000 }, async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'play' })
  for (const release of RELEASES.slice(0, -2)) await followReleased(page, release)
})

test("links leave the visitor's data alone, and only the latest unkept ones stay", { timeout: 280_000 }, async (t) => {
  const site = await startSite(t)
  const page = await openPage(await openChromium(t), site, { view: 'play', query: 'lang=en' })
  await page.waitForSelector('tabmq-play [data-arrived]')

  const kept = await follow(page, linkTo(site, SCENARIO))
  await until('records flow to the group', () =>
    page.evaluate(() => globalThis.tabmq.store.model.groups.get('billing')?.members.length === 1),
  )
  await becomes(() => page.evaluate(() => globalThis.tabmq.store.model.brokers.get(3).state), 'crashed')
  assert.deepEqual(scenarioIn(await linkMadeIn(page)), scenarioOf(SCENARIO))
  await closeDialogs(page)
  await page.click('[data-do=add-group]')
  await page.waitForSelector('[data-menu="readers/reader-3"]')
  await page.reload()
  await page.waitForSelector('[data-menu="readers/reader-3"]')
  assert.deepEqual([clusterOf(page), await topicsOf(page)], [kept, ['orders']])
  assert.deepEqual(await violations(page), [])
  await page.click('[data-do=keep-cluster]')
  await page.waitForSelector('[data-note=link-cluster]', { state: 'detached' })

  const visited = [await follow(page, linkTo(site, { brokers: 1 }))]
  for (const release of RELEASES.slice(-2)) visited.push(await followReleased(page, release))
  visited.push(await follow(page, `${site.url}#/play?scenario=${seal('{"brokers":1,"weather":"rain"}')}`))
  await says(page, '.toast.bad', /does not know.*weather/)
  await becomes(() => clustersOf(page), [kept, ...visited.slice(1), 'playground'].sort())

  await page.click('[data-do=back]')
  await page.waitForURL(new RegExp(`name=${kept}`))
  await page.goto(`${site.url}/?lang=en`)
  await ready(page)
  assert.deepEqual(await topicsOf(page), ['coffee-orders'])
})

test('a bad link says why, a heavy one asks, and a large setup travels as a file', { timeout: 280_000 }, async (t) => {
  const site = await startSite(t)
  const page = await (await openChromium(t)).open(linkTo(site, SCENARIO).slice(0, -5))
  await says(page, '[data-scenario=bad]', /incomplete or was changed/)
  assert.deepEqual(await violations(page), [])
  for (const [text, words] of /** @type {[string, RegExp][]} */ ([
    ['99.abc', /newer version/],
    [
      seal('{"brokers":3,"rabbitmq":[{"definitions":{"bindings":[{"source":"<img src=x>","destination":"<b>"}]}}]}'),
      /<img src=x>/,
    ],
  ])) {
    await page.evaluate((text) => void (location.hash = `#/play?scenario=${text}`), text)
    await says(page, '[data-scenario=bad]', words)
  }
  await page.keyboard.press('Escape')
  await page.waitForURL((url) => !url.hash.includes('scenario'))
  assert.deepEqual([await clustersOf(page), await topicsOf(page)], [['playground'], []])

  const queues = Array.from({ length: 300 }, (_, n) => ({
    name: [1, 2, 3, 4]
      .map((k) =>
        Math.sin(n * 4 + k)
          .toString(36)
          .slice(3),
      )
      .join(''),
  }))
  const topics = Array.from({ length: 8 }, (_, n) => ({ topic: `topic-${n}` }))
  const setup = { format: 'tabmq setup', version: 3, brokers: 3, topics, rabbitmq: [{ definitions: { queues } }] }
  const buffer = Buffer.from(JSON.stringify({ ...setup, generators: [{ topic: 'topic-0', rate: 1_000_000 }] }))
  await goTo(page, 'cluster')
  await page.setInputFiles('[name=import-zip]', { name: 'large.json', mimeType: 'application/json', buffer })
  await page.waitForSelector('[data-heavy]')
  assert.deepEqual(await topicsOf(page), [], 'nothing has started')
  await cancelWhen(page, 'scenario', { beyond: 2 })
  await page.click('[data-do=apply-stopped]')
  await says(
    page,
    '[data-note=scenario]',
    /^Cancelled\. (\d of 10 steps were completed|The setup could not be applied completely)/,
  )
  await page.click('[data-do=apply-stopped]')
  await linkIsOpen(page)
  await goTo(page, 'share')
  await page.check('[name=whole]')
  await page.click('dialog [data-do=link]')
  await says(page, '[data-note=link]', /the limit is 8,000\. Save it as a file/)
  const saved = JSON.parse(await savedBy(page, 'save-setup'))
  assert.deepEqual(
    [saved.topics.length, saved.rabbitmq[0].definitions.queues.length, saved.services[0].running],
    [8, 300, false],
  )
})

test("a link keeps streams, RabbitMQ's queues in / and an empty canvas as they are", async (t) => {
  const site = await startSite(t)
  const queue = (name, type) => ({ name, arguments: { 'x-queue-type': type } })
  const rabbitmq = [
    { vhost: 'blank' },
    { vhost: '/', definitions: { queues: [queue('invoices', 'quorum')] } },
    { vhost: 'logs', definitions: { queues: [queue('audit', 'stream')] } },
  ]
  const page = await (await openChromium(t)).open(linkTo(site, { broker: 'rabbitmq', rabbitmq }))
  await linkIsOpen(page)
  await becomes(() => page.inputValue('[name=vhost]'), 'blank')
  assert.deepEqual(scenarioIn(await wholeLinkMadeIn(page)), scenarioOf({ broker: 'rabbitmq', rabbitmq }))
  await closeDialogs(page)
  await page.selectOption('[name=vhost]', 'logs')
  await page.click('[data-do=map][href$=logs]')
  await page.waitForSelector('tabmq-map [name=vhost]')
  const link = await linkMadeIn(page)
  assert.deepEqual(
    scenarioIn(link).rabbitmq.map(({ vhost }) => vhost),
    ['logs'],
  )
  await page.goto(link)
  await linkIsOpen(page)
  assert.equal(new URL(page.url()).hash, '#/map/rabbitmq/logs')

  await page.goto(`${site.url}/?lang=en&name=link-gone#/play`)
  await says(page, '[data-failure]', /that cluster is not in this browser/)
  await page.waitForSelector('[data-do=first]')
  assert.ok(!(await clustersOf(page)).includes('link-gone'))

  const refused = [{ definitions: { exchanges: [{ name: 'x', type: 'none' }] } }]
  await page.goto(linkTo(site, { brokers: 1, broker: 'rabbitmq', rabbitmq: refused }))
  await page.waitForSelector('dialog [data-do=leave]')
  assert.equal(await page.locator('[data-do=apply]').count(), 0)
  assert.equal(await page.isVisible('tabmq-play'), false)
})

test("Share names what it can't keep of an app's queues", async (t) => {
  const { page, client } = await startApp(t, 'queues')
  const channel = await client('shop')
  const { queue } = await channel.assertQueue('', { durable: true })
  await channel.assertQueue('audit')
  await channel.bindQueue(queue, 'amq.fanout', '')
  await channel.bindQueue('audit', 'amq.headers', '', { id: Buffer.from([255, 1]) })
  await says(page, 'main h2', /2 queues/)
  await page.click('[data-entry=share]')
  assert.doesNotMatch(await savedBy(page, 'save-definitions'), /amq\.gen/)
  await says(page, 'tabmq-link', /left out.*amq\.gen-.*id \(amq\.headers → audit\)/)
})

test('each preset loads, and none deletes anything without asking', { timeout: 280_000 }, async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'play' })
  const shows = async (hint) => becomes(async () => (await page.textContent('[data-sentence]')).trim(), hint)
  const send = async (text) => {
    await page.fill('.play-form [name=message]', text)
    await page.keyboard.press('Enter')
  }
  /**
   * @param {string} consumer
   * @param {string} text
   */
  const receives = (consumer, text) =>
    page.locator(`.pic-client:has([data-menu$="${consumer}"])`, { hasText: text }).waitFor()

  await shows(await choosePreset(page, 'cafe'))
  await page.waitForSelector('[data-arrived]')
  await choosePreset(page, 'tasks')
  await becomes(() => page.inputValue('[name=play-topic]'), 'photos')
  await choosePreset(page, 'cafe')
  await becomes(() => page.locator('.pic-group .pic-client').count(), 2)
  await page.click('[data-do=stop-demo]')

  await switchTo(page, 'rabbitmq')
  await page.waitForSelector('tabmq-rabbitmq [data-do=presets]')
  for (const [id, ...consumers] of [
    ['hello', 'receiver'],
    ['fanout', 'website', 'newsletter'],
    ['routing', 'pager', 'console'],
    ['topics', 'korea-desk', 'rain-desk'],
    ['rpc', 'server'],
  ]) {
    // As on a slow machine, the message is sent before the preset is drawn.
    const resume = await page.evaluateHandle(() => {
      const poll = document.querySelector('tabmq-rabbitmq')['poll']
      poll.refresh = () => {}
      return () => delete poll.refresh && poll.refresh()
    })
    await shows(await choosePreset(page, id))
    await send(`to ${id}`)
    await resume.evaluate((resume) => resume())
    for (const consumer of consumers) await receives(consumer, `to ${id}`)
  }
  await page.getByText('Hello, to rpc!').first().waitFor()
  await choosePreset(page, 'work')
  for (const worker of ['fast-worker', 'slow-worker']) await receives(worker, 'task ')
  await shows(await choosePreset(page, 'cafe'))
  await page.waitForSelector('[data-menu=kitchen]')
  await page.click('[data-do=map]')
  await page.click('[data-do=clear]')
  await page.click('dialog button.danger')
  await page.click('.play-bar nav a[href="#/rabbitmq/system-1"]')
  await page.waitForSelector('tabmq-rabbitmq [data-do=presets]')
  await becomes(() => page.locator('[data-node^="queue:"], [data-node^="consumer:"]').count(), 0)
  await choosePreset(page, 'hello', 'open')
  await receives('receiver', 'to hello')

  await switchTo(page, 'activemq')
  await shows(await choosePreset(page, 'cafe'))
  await page.waitForSelector('[data-menu="cafe.orders"]')
  await page.click('[data-do=presets]')
  assert.deepEqual(await violations(page), [])
  await page.click('[data-preset=cafe]')
  await says(page, '[data-conflict]', /cafe\.orders.*deletes/)
  await page.click('[data-answer=cancel]')
  await page.waitForSelector('[data-menu="cafe.orders"]')
  await shows(await choosePreset(page, 'cafe', 'replace'))
  await page.waitForSelector('[data-menu="cafe.orders"]')
})
