// The view Network.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, shareRenderer, startSite, until } from '../../support/browser.mjs'
import { becomes, goTo, openPage, ready, says, violations } from '../../support/page.mjs'
import { services } from '../../support/playground/services.mjs'

shareRenderer('kafka')

/** @typedef {import('playwright-core').Page} Page */

/**
 * The controller, and the two other brokers.
 * @param {Page} page
 * @returns {Promise<number[]>}
 */
async function byRole(page) {
  const controller = await page.evaluate(() => /** @type {any} */ (globalThis).tabmq.store.model.controller)
  return [controller, ...[1, 2, 3].filter((id) => id !== controller)]
}

/**
 * @param {Page} page
 * @param {number} a
 * @param {number} b
 */
async function openLink(page, a, b) {
  await page.click(`[data-link="${[a, b].sort().join('-')}"]`)
  await page.waitForSelector(`.link-panel [data-direction="${a}>${b}"]`)
}

/**
 * Whether a broker reports itself as the active controller. The page's count of links has no part in it.
 * @param {Page} page
 */
const hasController = (page) =>
  page.evaluate(() => /** @type {any} */ (globalThis).tabmq.cluster.model.controller !== null)

test(
  'after a cut to the controller the page names the broker that must not fail, and the one that a producer waits for',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site)
    const [controller, victim, third] = await byRole(page)
    await page.evaluate(async (victim) => {
      const { admin, kafka } = /** @type {any} */ (globalThis).tabmq
      const replicas = [victim, ...[1, 2, 3].filter((id) => id !== victim)]
      await admin.createTopics({ topics: [{ topic: 'orders', replicaAssignment: [{ partition: 0, replicas }] }] })
      await kafka.producer().send({ topic: 'orders', messages: [{ value: 'a' }] })
    }, victim)
    await page.waitForSelector('[data-flow]', { state: 'attached' })
    // This producer learns the leader before the cut.
    await goTo(page, 'produce')
    await page.click('[data-form=produce] button.primary')
    await says(page, '[data-note=produce]', /offset 1/)
    await goTo(page, 'network')
    await openLink(page, controller, victim)
    await page.click('.link-panel [data-do=cut]')
    await says(
      page,
      '.head .lead',
      new RegExp(`not all reach each other\\. If broker ${third} fails, there is no majority`),
    )
    await says(page, `[data-broker="${victim}"]`, /cut off leads 0 partitions/)
    await goTo(page, 'produce')
    await page.click('[data-form=produce] button.primary')
    await says(
      page,
      'tabmq-by-hand [data-waiting]',
      new RegExp(`Broker ${victim} is cut off from the controller, so it has not`),
    )
    await page.click('tabmq-by-hand [data-do=give-up]')
    await goTo(page, 'network')
    await page.click(`[data-broker="${third}"] [data-do=kill]`)
    await says(page, `[data-broker="${third}"] .state`, /^killed$/)
    await says(page, '[data-condition]', new RegExp(`No majority.*Start broker ${third} Repair links`))
  },
)

test(
  'what the page says of the majority is what the brokers do, also in a second tab',
  { timeout: 280_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site)
    const faults = [{ cut: true }, { lossRatio: 1 }, { delayMs: 2000 }]
    for (const [round, fault] of faults.entries()) {
      const [controller, victim, third] = await byRole(page)
      const set = (fault) =>
        page.evaluate(
          ([from, to, fault]) => /** @type {any} */ (globalThis).tabmq.cluster.setLink(from, to, fault),
          [victim, controller, fault],
        )
      await set(fault)
      const tab = round ? page : await openPage(browser, site)
      await says(tab, '.head .lead', new RegExp(`If broker ${third} fails`))
      if (tab !== page) await tab.close()
      await page.click(`[data-broker="${third}"] [data-do=freeze]`)
      await says(page, '[data-condition]', /No majority: 1 of 3/)
      // A leader from which no majority fetches resigns.
      await becomes(() => hasController(page), false)
      await set({})
      await says(page, '.head .lead', /2 of 3 voters up\. It can't lose another\. Broker \d is the active controller/)
      await becomes(() => hasController(page), true)
      await page.click(`[data-broker="${third}"] [data-do=start]`)
      await page.waitForSelector(`[data-broker="${third}"].running`, { timeout: 60_000 })
      await says(page, '.head .lead', /It can lose 1 more\. Broker \d is the active controller/)
    }
    await openLink(page, 1, 2)
    await page.selectOption('[data-direction="1>2"] [name=delay]', '2000')
    await page.waitForSelector('[data-too-slow]')
    // Faults end with the brokers.
    await page.reload()
    await ready(page)
    await says(page, '.head .lead', /3 of 3 voters up\. It can lose 1 more/)
    assert.equal(await page.locator('.link.cut').count(), 0)
  },
)

test('the layout for other numbers of brokers', { timeout: 180_000 }, async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t))

  await t.test('why an even number of voters buys nothing is said when that is the case, and only then', async () => {
    assert.equal(await page.$('[data-even-voters]'), null)
    await page.evaluate(() => {
      const { store } = /** @type {any} */ (globalThis).tabmq
      const { brokers } = store.model
      brokers.set(4, { ...brokers.get(3), id: 4 })
      store.changed('brokers')
    })
    await page.waitForSelector('[data-even-voters]')
    await says(page, '[data-even-voters]', /4 voters need a majority of 3, so only 1 may fail: no more than with 3/)
  })

  await t.test('at 1280 px 1 to 9 brokers stand on a ring, apart, and the keyboard reaches every link', async () => {
    await page.setViewportSize({ width: 1280, height: 720 })
    await page.keyboard.press('k')
    for (let count = 1; count <= 9; count++) {
      await page.evaluate((count) => {
        const { store } = /** @type {any} */ (globalThis).tabmq
        const first = store.model.brokers.get(1)
        store.model.brokers = new Map(Array.from({ length: count }, (_, at) => [at + 1, { ...first, id: at + 1 }]))
        store.changed()
      }, count)
      await becomes(() => page.locator('.stage .broker.running').count(), count)
      const boxes = await page.$$eval('.stage :is(.broker, .link)', (all) =>
        all.map((one) => one.getBoundingClientRect().toJSON()),
      )
      for (const [at, a] of boxes.entries())
        for (const b of boxes.slice(at + 1))
          assert.ok(
            a.right <= b.left || b.right <= a.left || a.bottom <= b.top || b.bottom <= a.top,
            `${count} brokers`,
          )
    }
    assert.deepEqual(await violations(page), [])
    await page.press('[data-broker="9"] [data-do=more]', 'Enter')
    await page.press('dialog a[href="#/network/link-4-9"]', 'Enter')
    await page.waitForSelector('.link-panel [data-direction="4>9"]')
    await page.waitForSelector('.stage [data-link="4-9"].chosen')
  })
})

test('the timeline of a new cluster', { timeout: 180_000 }, async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t))

  await t.test('the timeline names the members of groups, without their ids', async () => {
    await page.evaluate(() =>
      /** @type {any} */ (globalThis).tabmq.admin.createTopics({ topics: [{ topic: 'orders' }] }),
    )
    for (const kind of ['classic', 'consumer', 'share']) {
      await services(page).put({ name: `${kind}-1`, inputs: [{ name: 'orders' }], options: { group: kind, kind } })
      await says(page, '.timeline', new RegExp(`group ${kind} is Stable`))
      await says(page, '.timeline', new RegExp(`: ${kind}-1 joined`))
      await services(page).stop(`${kind}-1`)
      await says(page, '.timeline', new RegExp(`: ${kind}-1 left`))
    }
    assert.doesNotMatch(await page.innerText('.timeline'), /[\w-]{20}/)
  })

  await t.test('the timeline links each event to what it concerns', async () => {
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

test(
  'a broker whose links are all cut is fenced, says so on its card, and comes back when they are repaired',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site)
    const [controller, victim, other] = await byRole(page)
    const pair = (a, b) => [a, b].sort().join('-')
    for (const peer of [controller, other]) {
      await openLink(page, victim, peer)
      await page.click('.link-panel [data-do=cut]')
      await page.waitForSelector(`[data-link="${pair(victim, peer)}"].cut`)
    }
    await says(page, '.timeline', new RegExp(`(?<!un)fenced broker ${victim}`), { timeoutMs: 60_000 })
    for (const peer of [controller, other]) {
      await openLink(page, victim, peer)
      await page.click('.link-panel [data-do=heal]')
    }
    // The newest event comes first.
    await says(page, '.timeline', new RegExp(`unfenced broker ${victim}\\b[^]*(?<!un)fenced broker ${victim}\\b`), {
      timeoutMs: 60_000,
    })
  },
)

test('a frozen broker is found out by its heartbeat only, and starts again', { timeout: 120_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await openPage(browser, site)
  const victim = await page.evaluate(() =>
    [1, 2, 3].find((id) => id !== /** @type {any} */ (globalThis).tabmq.store.model.controller),
  )
  await page.click(`[data-broker="${victim}"] [data-do=more]`)
  await page.click('dialog [data-do=freeze]')
  await page.waitForSelector(`[data-broker="${victim}"].crashed`)
  const happened = `[data-broker="${victim}"] .happened`
  await says(page, happened, /is frozen|is fenced: no heartbeat/)
  await says(page, `[data-broker="${victim}"] .state`, /^frozen$/)
  await says(page, happened, /is fenced: no heartbeat/, { timeoutMs: 60_000 })
  await page.click(`[data-broker="${victim}"] [data-do=start]`)
  await page.waitForSelector(`[data-broker="${victim}"].running`, { timeout: 60_000 })
})
