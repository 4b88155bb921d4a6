// The calls for tests, in each browser.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'

for (const [name, open] of Object.entries(BROWSERS))
  test(
    `faults and advanceTime work under fake timers in ${name}`,
    { timeout: 180_000, tags: name === 'Chromium' ? [] : ['tools'] },
    async (t) => {
      const site = await startSite(t)
      const browser = await open(t)
      if (!browser) return
      const report = await runPage(browser, site.url, {
        module: 'testing',
        call: 'underFakeTimers',
        timeoutMs: 120_000,
      })
      assert.deepEqual(report, {
        rounds: ['INVALID_RECORD,sent,ERROR,1'],
        counts: [0, 1, 2, 0],
        kept: [],
        lost: 'closed',
        left: ['1,1,0', '1,1,0'],
      })
    },
  )

test("advanceTime works under Playwright's clock", { timeout: 180_000 }, async (t) => {
  const site = await startSite(t)
  const { context } = await openChromium(t, { options: { timezoneId: 'UTC' } })
  const page = await context.newPage()

  for (const year of [2001, 2101]) {
    await page.clock.setFixedTime(Date.UTC(year))
    await page.goto(`${site.url}/pages/blank.html`)
    assert.deepEqual(await page.evaluate(async (url) => (await import(url)).aging(), '/pages/testing.js'), {
      left: '1,1,0',
    })
  }
})

test(
  "a joined tab's reset keeps the definitions, and ends the owner's faults",
  { tags: ['ci'], timeout: 180_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const tabs = []
    for (const role of ['owner', 'joined']) {
      const page = await browser.open(`${site.url}/pages/blank.html`)
      const opened = await page.evaluate(async (url) => {
        globalThis.cluster = await (await import(url)).createCluster({ name: 'shop', brokers: 3 })
        return globalThis.cluster.role
      }, '/sdk/index.js')
      assert.equal(opened, role)
      tabs.push(page)
    }
    const [owner, joined] = tabs

    // The joined tab runs the queue server.
    await joined.evaluate(async (url) => {
      globalThis.jobs = await (await import(url)).openJobs(globalThis.cluster, 'uploads')
      await globalThis.jobs.add({ files: [new Blob(['a picture'])] })
    }, '/sdk/jobs.js')
    await owner.evaluate(async () => {
      const kafka = globalThis.cluster.kafka()
      await kafka.admin().createTopics({ topics: [{ topic: 'orders', numPartitions: 2, replicationFactor: 3 }] })
      await kafka.producer().send({ topic: 'orders', messages: [{ partition: 1, value: 'old' }] })
      globalThis.cluster.injectFault({ api: 'ListOffsets', error: 'UNKNOWN_SERVER_ERROR', count: 'always' })
    })

    const contents = () =>
      joined.evaluate(async () => {
        const offsets = await globalThis.cluster.kafka().admin().fetchTopicOffsets('orders')
        return { offsets: offsets.map(({ low, high }) => `${low}-${high}`), jobs: await globalThis.jobs.list() }
      })
    await joined.evaluate(() => globalThis.cluster.reset({ keepDefinitions: true }))
    assert.deepEqual(await contents(), { offsets: ['0-0', '1-1'], jobs: [] })

    await owner.close()
    assert.deepEqual(await contents(), { offsets: ['0-0', '1-1'], jobs: [] })
  },
)
