// The addresses of views lead to their subjects, and Back returns from them. So do the links to lessons and scripts
// that releases have written. A link with a scenario opens another cluster, so the tests of links try those.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { openChromium, startSite } from '../support/browser.mjs'
import { becomes, openPage, ready, says } from '../support/page.mjs'
import { RELEASES, since } from '../support/storage/releases.mjs'

const linkOf = (path) => readFile(new URL(path, import.meta.url), 'utf8')

/**
 * The rows of `LIVE` for the links that these releases have made.
 * @param {string[]} releases
 */
async function linksOf(releases) {
  const rows = releases.map(async (release) => [
    [await linkOf(`${release}/files/lesson.link`), '#/lessons/own', 'h1:has-text("Mine")'],
    [await linkOf(`${release}/files/script.link`), '#/lab?t=2000&script=', 'tabmq-lab [data-now="2000"]'],
    ...(since('9ff9baa2').includes(release)
      ? [[await linkOf(`${release}/files/script.runs.link`), '#/lab?', '[data-compare=commands] tbody tr']]
      : []),
  ])
  return (await Promise.all(rows)).flat()
}

/** The released address, how the page writes it, and its subject. */
const LIVE = [
  ['#/', '#/play', 'tabmq-play'],
  ['#network', '#/network', 'tabmq-network'],
  ['#/network/broker-2', '#/network/broker-2', 'tabmq-network [data-broker="2"].pointed'],
  ['#/network/link-1-2', '#/network/link-1-2', 'tabmq-link-panel'],
  ['#/topics', '#/topics', 'a[href="#/topics/orders"]'],
  ['#/topics/orders', '#/topics/orders', 'h1:has-text("orders")'],
  ['#/topics/orders?partition=2', '#/topics/orders', '[data-partition="2"]'],
  ['#/records?topic=orders', '#/records?topic=orders', 'tabmq-records :text("two apples")'],
  ['#/records?topic=orders&partition=2&offset=0', '#/records?topic=orders', 'tabmq-record :text("two apples")'],
  ['#/produce', '#/produce', 'tabmq-produce'],
  ['#/groups', '#/groups', 'a[href="#/groups/billing"]'],
  ['#/groups/billing', '#/groups/billing', 'h1:has-text("billing")'],
  ['#/transactions', '#/transactions', 'tabmq-transactions'],
  ['#/charts?kind=groups&broker=2&topic=orders', '#/charts?kind=groups&broker=2&topic=orders', 'tabmq-charts'],
  ['#/lessons', '#/learn', 'tabmq-learn a[href^="#/lessons/"]'],
  ['#/lessons/acks-1?step=2&t=7000', '#/lessons/acks-1?step=2', 'tabmq-lesson [data-now="7000"]'],
  ['#/lessons/edit?from=acks-1', '#/lessons/edit', 'tabmq-lesson-editor [name=title]'],
  ['#/lab', '#/lab', 'tabmq-lab tabmq-picture'],
  ...(await linksOf(RELEASES.slice(-2))),
  ['#/code', '#/code', '.cm-content'],
  ['#/share', '#/share', 'dialog [data-do=snapshots]'],
  ['#/charts', '#/charts', 'tabmq-charts'],
  ['#/network', '#/network', 'tabmq-network'],
  ['#/play/orders', '#/play/orders', 'tabmq-play :text("two apples")'],
  ['#/rabbitmq', '#/rabbitmq', 'tabmq-rabbitmq tabmq-queue-picture'],
  ['#/rabbitmq/%2F', '#/rabbitmq/%2F', 'tabmq-rabbitmq :text("parcels")'],
  ['#/queues', '#/queues', 'tabmq-queues a:has-text("parcels")'],
  ['#/queues/parcels?vhost=%2F', '#/queues/parcels', 'tabmq-queues h1:has-text("parcels")'],
  ['#/exchanges', '#/exchanges', 'tabmq-exchanges a:has-text("amq.topic")'],
  ['#/exchanges/amq.topic?vhost=%2F', '#/exchanges/amq.topic', 'tabmq-exchanges h1:has-text("amq.topic")'],
  ['#/code/rabbitmq', '#/code/rabbitmq', '.cm-content:has-text("amqplib")'],
  ['#/activemq', '#/activemq', 'tabmq-activemq tabmq-queue-picture'],
  ['#/destinations', '#/destinations', 'tabmq-destinations a:has-text("parcels")'],
  ['#/destinations/parcels', '#/destinations/parcels', 'h1:has-text("parcels")'],
  ['#/destinations/subscription%3A%2F%2Fann%2Fdaily', '#/', 'h1:has-text("daily")'],
]

test('each released address leads to its subject, and Back leaves it', { timeout: 240_000 }, async (t) => {
  const site = await startSite(t)
  const page = await openPage(await openChromium(t), site, { view: 'nowhere' })
  await page.evaluate(async () => {
    const { admin, kafka } = /** @type {any} */ (globalThis).tabmq
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 3 }] })
    await kafka.producer().send({ topic: 'orders', messages: [{ partition: 2, value: 'two apples' }] })
    await admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions: [{ partition: 2, offset: '1' }] })
    const [{ server }, { Client }] = await Promise.all(
      ['/js/queues/server.js', '/vendor/stompjs.js'].map((path) => import(path)),
    )
    const { webSocketFactory } = await import(String('/sdk/amqp.js'))
    await server.api('PUT', 'queues/%2F/parcels', { durable: true })
    const client = new Client({
      webSocketFactory: webSocketFactory(server.queues),
      connectHeaders: { 'client-id': 'ann' },
    })
    await new Promise((resolve) => {
      client.onConnect = () =>
        client.subscribe('/topic/news', () => {}, { 'activemq.subscriptionName': 'daily', receipt: '1' })
      client.onUnhandledReceipt = resolve
      client.activate()
    })
  })
  await follow(t, page, LIVE)
})

test("the older releases' links lead to their lesson and their script", async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'nowhere' })
  // The first release has neither.
  await follow(t, page, await linksOf(RELEASES.slice(1, -2)))
})

/**
 * @param {import('node:test').TestContext} t
 * @param {import('playwright-core').Page} page
 * @param {string[][]} rows
 */
async function follow(t, page, rows) {
  for (const [released, own, subject] of rows)
    await t.test(released.slice(0, 50), async () => {
      await page.evaluate((hash) => void (location.hash = hash), released)
      try {
        await page.waitForSelector(subject)
        assert.equal(new URL(page.url()).hash.slice(0, own.length), own)
      } finally {
        await page.goBack()
      }
      await says(page, '[data-note=unknown]', /nowhere/)
      await page.waitForSelector('dialog', { state: 'detached' })
    })
}

test("released addresses keep the page's options: the Lab as the source, and a frame", async (t) => {
  const site = await startSite(t)
  const page = await (await openChromium(t)).context.newPage()
  const run = (await linkOf('d79f899/files/script.link')).split('?')[1]
  for (const [options, released, own, subject] of [
    ['source=lab', '', '#/network?t=', 'tabmq-network'],
    ['source=lab', `#/network?${run}`, '#/network?t=2000&script=', 'tabmq-lab-bar [data-now="2000"]'],
    ['source=lab', `#/charts?kind=groups&${run}`, '#/charts?kind=groups&t=2000', 'tabmq-charts'],
    ['embed=1', '#/network', '#/network', '.embedded tabmq-network'],
    ['embed=1', '#/charts', '#/charts', '.embedded tabmq-charts'],
    ['name=shop&storage=memory', '#/network', '#/network', '[data-slot=cluster]:has-text("shop")'],
  ]) {
    await page.goto(`${site.url}/pages/blank.html`)
    await page.goto(`${site.url}/?${options}${released}`)
    await ready(page)
    await page.waitForSelector(subject)
    await becomes(() => new URL(page.url()).hash.slice(0, own.length), own)
    assert.equal(new URL(page.url()).search, `?${options}`)
    assert.equal(await page.locator('nav:visible [data-entry=play]').count(), options === 'embed=1' ? 0 : 1)
    await page.goBack()
    assert.match(page.url(), /blank\.html$/)
  }
})
