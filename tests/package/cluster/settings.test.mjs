// A cluster keeps its settings and its data, whoever opens it.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inTab, startRelease } from '../../support/storage/releases.mjs'
import { openChromium } from '../../support/browser.mjs'
import { VIEWS, openPage, ready } from '../../support/page.mjs'

const LONG = { timeout: 120_000 }

async function start(t) {
  const site = await startRelease(t)
  const browser = await openChromium(t)
  const page = await browser.open(site.blank)
  /** Reloads, opens the cluster, and returns its settings. */
  const reopen = async (options) => {
    await page.reload()
    await inTab(page, 'shop', 'open', { name: 'shop', ...options })
    return page.evaluate(() => globalThis.cluster.settings)
  }
  return { site, browser, page, reopen }
}

test('opening a cluster changes only the settings that it names', LONG, async (t) => {
  const { page, reopen } = await start(t)
  const config = { 'log.retention.ms': '-1', 'num.partitions': '2' }
  assert.deepEqual(await reopen({ profile: 'lab', config }), { profile: 'lab', config })
  assert.deepEqual(await reopen({}), { profile: 'lab', config })
  const partitions = await page.evaluate(async () => {
    const kafka = globalThis.cluster.kafka()
    await kafka.producer().send({ topic: 'new', messages: [{ value: 'x' }] })
    return (await kafka.admin().fetchTopicOffsets('new')).length
  })
  assert.equal(partitions, 2)
  assert.deepEqual(await reopen({ defaults: { profile: 'kafka', config: { 'log.retention.ms': 1 } } }), {
    profile: 'lab',
    config,
  })
  await assert.rejects(reopen({ config: { 'log.retention.ms': 'soon' } }), /log\.retention\.ms/)
  await assert.rejects(reopen({ config: { 'broker.rack': 'x'.repeat(1e6) } }), /at most 1,000,000 characters/)
  const removed = { 'num.partitions': null, 'log.retention.hours': null }
  assert.deepEqual((await reopen({ config: removed })).config, { 'log.retention.ms': '-1' })
  // The stored value would win over the same setting in another unit.
  assert.deepEqual(await reopen({ profile: 'kafka', config: { 'log.retention.hours': 9 } }), {
    profile: 'kafka',
    config: { 'log.retention.hours': '9' },
  })
})

test('a stored cluster asks for persistent storage, unless the browser would prompt', LONG, async (t) => {
  const { page } = await start(t)
  const requestsOf = (options, userAgent = 'Chrome/140.0') =>
    page.evaluate(
      async ([options, userAgent]) => {
        let requests = 0
        Object.defineProperty(navigator, 'userAgent', { value: userAgent, configurable: true })
        navigator.storage.persist = async () => ++requests > 0
        const { createCluster } = await import(String('/sdk/index.js'))
        await (await createCluster(options)).close()
        return requests
      },
      [options, userAgent],
    )
  assert.deepEqual(
    [await requestsOf({}), await requestsOf({ storage: 'memory' }), await requestsOf({}, 'Firefox/140.0')],
    [1, 0, 0],
  )
})

test("no address of the page changes an app's cluster", { timeout: 180_000 }, async (t) => {
  const { site, browser, page, reopen } = await start(t)
  const contents = await inTab(page, 'shop', 'fill')
  await page.reload()
  const visit = await openPage(browser, site, { query: 'lang=en&name=shop&takeOver=yes' })
  const settings = await visit.evaluate(() => globalThis.tabmq.cluster.settings)
  assert.equal(settings.config['log.retention.ms'], '-1')
  for (const view of VIEWS.map((name) => `#/${name}`))
    for (const rest of ['', '/orders', '/billing', '/absent?topic=absent&group=absent']) {
      await visit.evaluate((hash) => (location.hash = hash), view + rest)
      await ready(visit)
      await visit.evaluate(() => globalThis.tabmq.admin.listTopics())
    }
  // A check for retention has run when it has emptied a topic that asks for it.
  await visit.evaluate(async () => {
    const { admin, kafka } = globalThis.tabmq
    await admin.createTopics({ topics: [{ topic: 'brief', configEntries: [{ name: 'retention.ms', value: '1' }] }] })
    await kafka.producer().send({ topic: 'brief', messages: [{ value: 'x', timestamp: '1000' }] })
    while ((await admin.fetchTopicOffsets('brief')).some(({ low, high }) => low !== high));
    await admin.deleteTopics({ topics: ['brief'] })
  })
  await visit.close()
  assert.deepEqual(await reopen({}), settings)
  assert.deepEqual(await inTab(page, 'shop', 'contents'), contents)
})

test("a link that comes before an app's first run sets none of its rules", LONG, async (t) => {
  const { site, browser, reopen } = await start(t)
  await openPage(browser, site, { query: 'demo=off&lang=en&name=shop' })
  const config = { 'log.retention.ms': '-1' }
  assert.deepEqual(await reopen({ config }), { profile: 'kafka', config })
})

test("the demo does not start in an app's empty cluster", LONG, async (t) => {
  const { site, browser, reopen } = await start(t)
  await reopen({})
  const visit = await openPage(browser, site, { query: 'lang=en&name=shop' })
  assert.deepEqual(await visit.evaluate(() => globalThis.tabmq.admin.listTopics()), [])
  const demo = await visit.evaluate(() => ['state', 'failure', 'service'].map((name) => globalThis.tabmq.demo[name]))
  assert.deepEqual(demo, ['stopped', '', undefined])
})

for (const names of [['tabmq/shop/1'], ['tabmq/shop'], ['tabmq/shop', 'tabmq/shop/1']])
  test(`no record is acknowledged after a script has deleted ${names.join(' and ')}`, LONG, async (t) => {
    const { page, reopen } = await start(t)
    await reopen({ profile: 'lab' })
    const outcome = await page.evaluate(async (names) => {
      const cluster = globalThis.cluster
      const producer = cluster.kafka().producer()
      const send = () => producer.send({ topic: 't', messages: [{ value: 'x' }] })
      await send()
      for (const name of names)
        await new Promise((resolve) => {
          const request = indexedDB.deleteDatabase(name)
          request.onsuccess = request.onblocked = resolve
        })
      const acked = await send().then(
        () => true,
        () => false,
      )
      return { acked, closed: cluster.closed.reason?.name }
    }, names)
    assert.deepEqual(outcome, { acked: false, closed: 'TabmqStorageDeletedError' })
    const warned =
      names.length === 1 && page.waitForEvent('console', (line) => /were deleted|lost its catalog/.test(line.text()))
    await reopen({ profile: 'lab' })
    await warned
    await page.evaluate(() =>
      globalThis.cluster
        .kafka()
        .producer()
        .send({ topic: 't', messages: [{ value: 'y' }] }),
    )
  })

test('a cluster whose catalog alone was deleted opens with its brokers and records', LONG, async (t) => {
  const { page, reopen } = await start(t)
  await reopen({ profile: 'lab', brokers: 3 })
  await page.evaluate(async () => {
    await globalThis.cluster
      .kafka()
      .producer()
      .send({ topic: 't', messages: [{ value: 'x' }] })
    await new Promise((resolve) => (indexedDB.deleteDatabase('tabmq/shop').onsuccess = resolve))
  })
  await reopen({ profile: 'lab' })
  const found = await page.evaluate(async () => {
    const cluster = globalThis.cluster
    const admin = cluster.kafka().admin()
    const { resources } = await admin.describeConfigs({
      resources: [{ type: 2, name: 't', configNames: ['retention.ms'] }],
    })
    return [
      cluster.brokers().length,
      (await admin.fetchTopicOffsets('t'))[0].high,
      resources[0].configEntries[0].configValue,
    ]
  })
  assert.deepEqual(found, [3, '1', '-1'])
})

test('a second tab of the page opens, whichever events were the last ones', LONG, async (t) => {
  const { site, browser } = await start(t)
  const first = await openPage(browser, site)
  await first.evaluate(async () => {
    const { admin, cluster } = globalThis.tabmq
    await admin.createTopics({ topics: [{ topic: 't', numPartitions: 100 }] })
    await cluster.kill(2)
  })
  const second = await openPage(browser, site)
  assert.equal(await second.evaluate(() => document.body.dataset.failed), undefined)
  const states = await second.evaluate(() => globalThis.tabmq.store.brokers().map(({ state }) => state))
  assert.deepEqual(states, ['running', 'crashed', 'running'])
})
