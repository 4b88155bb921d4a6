// Members leave their groups when their page, tab or worker is gone. Their sessions last longer than these tests.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'
import { openChromium, startSite, until } from '../../support/browser.mjs'

for (const [name, open] of Object.entries(BROWSERS)) {
  test(
    `in ${name} a page that is reloaded reads on as a member of its group, without waiting for a session`,
    { timeout: 300_000, tags: name === 'Chromium' ? [] : ['tools'] },
    async (t) => {
      const site = await startSite(t)
      const browser = await open(t)
      if (!browser) return
      const profile = name === 'Chromium' ? 'kafka' : 'lab'
      for (const visit of ['first visit', 'after a reload', 'after another reload']) {
        const work = { module: 'tabs/leaving', call: 'firstRecord', options: { profile } }
        const { value, openedMs, runMs, firstMs } = await runPage(browser, site.url, work)
        assert.equal(value, 'two apples')
        t.diagnostic(
          `${profile}, ${visit}: first record ${runMs} ms after run, ${firstMs} ms after the page began (open at ${openedMs})`,
        )
      }
    },
  )
}

test('a static member keeps its partitions over reloads, in both group protocols', { timeout: 180_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await BROWSERS.Chromium(t)
  for (const groupProtocol of ['classic', 'consumer']) {
    const found = []
    for (const isFirst of [true, false, false]) {
      const work = { module: 'tabs/leaving', call: 'staticMember', options: { groupProtocol, isFirst } }
      found.push((await runPage(browser, site.url, work)).partitions)
    }
    assert.deepEqual(found, Array(3).fill(found[0]), groupProtocol)
  }
})

test('a worker that was terminated leaves its group when its client is ended', { timeout: 120_000 }, async (t) => {
  const site = await startSite(t)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  const { partitions, staying } = await page.evaluate(async () =>
    (await import('/pages/tabs/leaving.js')).endedWorker(),
  )
  assert.equal(staying, 1, 'with leaveGroups: false the member stays')
  assert.deepEqual(partitions, [0, 1])
})

for (const how of ['closed', 'left']) {
  test(
    `the partitions of a member in a tab that joined, or in the owner's, go to the others when ${how === 'closed' ? 'the tab is closed' : 'it closes the cluster'}`,
    { timeout: 180_000 },
    async (t) => {
      const site = await startSite(t)
      const browser = await openChromium(t)
      const openMember = async (isFirst) => {
        const page = await browser.open(`${site.url}/pages/blank.html`)
        await page.evaluate(async (isFirst) => {
          const { open, createOrders, startReading } = await import('/pages/tabs/tabs.js')
          const { PATIENT } = await import('/pages/tabs/leaving.js')
          await open()
          if (isFirst) await createOrders()
          await startReading('team', 'orders', PATIENT)
        }, isFirst)
        return page
      }
      const assigned = (page) => page.evaluate(() => /** @type {any} */ (globalThis).assigned.length)
      const owner = await openMember(true)
      for (const who of ['joined', 'owner']) {
        const tabs = [owner, await openMember(false)]
        await until('each has partitions', async () => (await assigned(tabs[0])) > 0 && (await assigned(tabs[1])) > 0)
        const [gone, left] = who === 'owner' ? tabs : tabs.toReversed()
        const took = left.evaluate(
          () =>
            new Promise((resolve) => {
              const { consumer, assigned } = /** @type {any} */ (globalThis)
              consumer.on(consumer.events.GROUP_JOIN, () => {
                if (assigned.length === 3) resolve(performance.timeOrigin + performance.now())
              })
            }),
        )
        const begun = await left.evaluate(() => performance.timeOrigin + performance.now())
        if (how === 'closed') await gone.close()
        else await gone.evaluate(() => /** @type {any} */ (globalThis).cluster.close())
        t.diagnostic(`${who}: all partitions after ${Math.round((await took) - begun)} ms`)
      }
    },
  )
}
