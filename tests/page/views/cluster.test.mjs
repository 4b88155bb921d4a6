// The view Cluster.
import assert from 'node:assert/strict'
import { openChromium, startSite, until } from '../../support/browser.mjs'
import { becomes, openPage, picture, says } from '../../support/page.mjs'
import { test, testMore } from '../../support/tiers.mjs'

const count = async (page, name) => Number((await page.textContent(`[data-demo-count=${name}]`)).replace(/,/g, ''))

test(
  'a first visitor sees records flow, kills a leader with one click, and sees the election',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const begun = performance.now()
    const page = await openPage(browser, site, { query: 'lang=en' })
    await until(
      'orders are written and read',
      async () =>
        (await page.$('[data-demo=running]')) && (await count(page, 'written')) > 0 && (await count(page, 'read')) > 0,
    )
    const seconds = (performance.now() - begun) / 1000
    t.diagnostic(`something real is visible after ${seconds.toFixed(1)} s`)
    await says(page, '.story .lead', /A producer writes 20 orders a second into topic coffee-orders/)
    await page.waitForSelector('[data-flow]', { state: 'attached' })

    const button = await page.textContent('[data-do=kill-leader]')
    const leader = /broker (\d)/.exec(button)[1]
    await page.click('[data-do=kill-leader]')
    await page.waitForSelector(`[data-broker="${leader}"].crashed`)
    await says(
      page,
      '[data-election]',
      new RegExp(`Broker ${leader} crashed\\. After .* the controller elected broker \\d as leader of coffee-orders-0`),
    )
    await picture(page, 'cluster-election.png')
    const written = await count(page, 'written')
    await until('orders go on', async () => (await count(page, 'written')) > written)
    await page.click('[data-do=restart]')
    await page.waitForSelector(`[data-broker="${leader}"].running`, { timeout: 60_000 })

    await page.click('[data-do=stop-demo]')
    await page.waitForSelector('[data-demo=stopped]')
    await page.reload()
    await page.waitForSelector('[data-demo=stopped]')
    assert.equal(await page.$('[data-demo=running]'), null, 'a returning visitor starts it himself')
  },
)

testMore(
  'a demo whose orders are not acked says for how long, and why, and goes on when the links are repaired',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site, { query: 'lang=en' })
    await until('orders are read', async () => (await page.$('[data-demo=running]')) && (await count(page, 'read')) > 0)
    const cutAll = (cut) =>
      page.evaluate((cut) => {
        const { cluster } = /** @type {any} */ (globalThis).tabmq
        for (const from of [1, 2, 3]) for (const to of [1, 2, 3]) if (from !== to) cluster.setLink(from, to, { cut })
      }, cut)
    await cutAll(true)
    await says(page, '[data-waiting]', /No order has been acked for \d+ sec\. coffee-orders-\d: \S+/, {
      timeoutMs: 60_000,
    })
    // Nobody could elect another leader, so the page does not offer to kill this one.
    await page.waitForSelector('[data-do=kill-leader]', { state: 'detached' })
    await cutAll(false)
    const written = await count(page, 'written')
    await until('orders go on', async () => (await count(page, 'written')) > written, { timeoutMs: 60_000 })
    await page.waitForSelector('[data-waiting]', { state: 'detached' })
    await page.waitForSelector('[data-do=kill-leader]')
  },
)

testMore('the demo never shows more orders read than written', { timeout: 120_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  await browser.context.addInitScript(() => {
    const seen = { shown: 0, wrong: /** @type {number[][]} */ ([]) }
    Object.assign(globalThis, { seen })
    const look = () => {
      const [written, read] = ['written', 'read'].map((name) =>
        Number(document.querySelector(`[data-demo-count=${name}]`)?.textContent.replace(/,/g, '') ?? 0),
      )
      if (written > 0) seen.shown++
      if (read > written) seen.wrong.push([written, read])
    }
    new MutationObserver(look).observe(document, { childList: true, subtree: true, characterData: true })
  })
  const page = await openPage(browser, site, { query: 'lang=en' })
  await until('orders are read', async () => (await page.$('[data-demo=running]')) && (await count(page, 'read')) > 100)
  // Records are delivered again after a rebalance, and after another visit the group reads what it had not read before.
  await page.click('[data-do=kill-leader]')
  await says(page, '[data-election]', /elected broker \d/)
  await page.reload()
  await page.click('[data-demo=stopped] button')
  await page.waitForSelector('[data-demo=running]')
  await until('the figures are still those of the topic', async () => (await count(page, 'read')) > 100)
  const before = await count(page, 'read')
  await until('orders go on', async () => (await count(page, 'read')) > before + 50)
  const { shown, wrong } = await page.evaluate(() => /** @type {any} */ (globalThis).seen)
  assert.ok(shown > 0)
  assert.deepEqual(wrong, [])
})

testMore('a cluster that somebody works with gets no demo', { timeout: 60_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await openPage(browser, site)
  await page.evaluate(() =>
    /** @type {any} */ (globalThis).tabmq.admin.createTopics({
      topics: [{ topic: 'mine', numPartitions: 1, replicationFactor: 3 }],
    }),
  )
  await page.goto(`${site.url}/?lang=en&again#/network`)
  await page.waitForSelector('body[data-ready]')
  await until('its topic is known', () =>
    page.evaluate(() => /** @type {any} */ (globalThis).tabmq.store.model.topics.has('mine')),
  )
  assert.deepEqual(await page.evaluate(() => /** @type {any} */ (globalThis).tabmq.store.userTopics()), ['mine'])
  assert.equal(await page.$('[data-demo]'), null)
})

test(
  'a link is cut one way, delayed and made lossy from its panel, with the keyboard too, and repaired',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site)
    await page.focus('[data-link="1-2"]')
    await page.keyboard.press('Enter')
    await page.waitForSelector('tabmq-link-panel')
    assert.equal(new URL(page.url()).hash, '#/network/link-1-2')
    const links = () => page.evaluate(() => Object.fromEntries(/** @type {any} */ (globalThis).tabmq.store.links))
    await page.check('[data-direction="1>2"] [name=cut]')
    await becomes(async () => (await links())['1>2'], { cut: true, delayMs: 0, lossRatio: 0 })
    assert.equal((await links())['2>1']?.cut ?? false, false)
    await says(page, '[data-link="1-2"]', /1→2 cut/)
    // The panel lists the event.
    await says(page, '.link-panel .happened', /Broker 1: link to broker 2: cut/)
    await page.selectOption('[data-direction="2>1"] [name=delay]', '100')
    await page.selectOption('[data-direction="2>1"] [name=loss]', '0.05')
    await says(page, '[data-link="1-2"]', /2→1 \+100 ms, loses 5%/)
    await page.click('.link-panel [data-do=heal]')
    await until('it is repaired', async () => !/cut|loses/.test(await page.textContent('[data-link="1-2"]')))
    await becomes(
      async () => Object.values(await links()).filter(({ cut, delayMs, lossRatio }) => cut || delayMs || lossRatio),
      [],
    )
  },
)

testMore(
  'a broker whose links are all cut is fenced, says so on its card, and comes back when they are repaired',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site)
    const controller = await page.evaluate(() => /** @type {any} */ (globalThis).tabmq.store.model.controller)
    const [victim, other] = [1, 2, 3].filter((id) => id !== controller)
    const pair = (a, b) => [a, b].sort().join('-')
    for (const peer of [controller, other]) {
      await page.click(`[data-link="${pair(victim, peer)}"]`)
      await page.waitForSelector(`.link-panel [data-direction="${victim}>${peer}"]`)
      await page.click('.link-panel [data-do=cut]')
      await page.waitForSelector(`[data-link="${pair(victim, peer)}"].cut`)
    }
    await says(page, '.timeline', new RegExp(`(?<!un)fenced broker ${victim}`), { timeoutMs: 60_000 })
    for (const peer of [controller, other]) {
      await page.click(`[data-link="${pair(victim, peer)}"]`)
      await page.waitForSelector(`.link-panel [data-direction="${victim}>${peer}"]`)
      await page.click('.link-panel [data-do=heal]')
    }
    // The newest event comes first.
    await says(page, '.timeline', new RegExp(`unfenced broker ${victim}\\b[^]*(?<!un)fenced broker ${victim}\\b`), {
      timeoutMs: 60_000,
    })
  },
)

testMore(
  'a broker that was killed silently is found out by its heartbeat only, and starts again',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site)
    const victim = await page.evaluate(() =>
      [1, 2, 3].find((id) => id !== /** @type {any} */ (globalThis).tabmq.store.model.controller),
    )
    await page.click(`[data-broker="${victim}"] [data-do=more]`)
    await page.click('dialog [data-do=killSilently]')
    await page.waitForSelector(`[data-broker="${victim}"].crashed`)
    const happened = `[data-broker="${victim}"] .happened`
    await says(page, happened, /was killed|is fenced: no heartbeat/)
    await says(page, happened, /is fenced: no heartbeat/, { timeoutMs: 60_000 })
    await page.click(`[data-broker="${victim}"] [data-do=start]`)
    await page.waitForSelector(`[data-broker="${victim}"].running`, { timeout: 60_000 })
  },
)

testMore('the timeline links each event to what it concerns', { timeout: 60_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await openPage(browser, site)
  await page.evaluate(() =>
    /** @type {any} */ (globalThis).tabmq.admin.createTopics({
      topics: [{ topic: 'mine', numPartitions: 1, replicationFactor: 3 }],
    }),
  )
  await page.click('.timeline a[href="#/topics/mine"] >> nth=0')
  await page.waitForSelector('tabmq-topics')
  await says(page, 'tabmq-topic h1', /^mine$/)
  await page.goBack()
  await page.click('.timeline a.who >> nth=0')
  await page.waitForSelector('.broker.pointed')
})

testMore(
  'why an even number of voters buys nothing is said when that is the case, and only then',
  { timeout: 60_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site)
    assert.equal(await page.$('[data-even-voters]'), null)
    await page.evaluate(() => {
      const { store } = /** @type {any} */ (globalThis).tabmq
      const { brokers } = store.model
      brokers.set(4, { ...brokers.get(3), id: 4 })
      store.changed('brokers')
    })
    await page.waitForSelector('[data-even-voters]')
    await says(page, '[data-even-voters]', /4 voters need a majority of 3, so only 1 may fail: no more than with 3/)
  },
)
