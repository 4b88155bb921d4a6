// Confirmed messages survive a killed browser and a full disk.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ENGINES, openWholeChromium, temporaryProfile, until } from '../../support/browser.mjs'
import { killerOf } from '../../support/system/processes.mjs'
import { numbers, openTab, startShopSite } from '../../support/queues/amqp.mjs'
import { numberFrom } from '../../support/variables.mjs'

/** The second kill hits a server that has recovered from one. */
const ROUNDS = numberFrom('TABMQ_KILL_ROUNDS', 2)

for (const engine of ENGINES)
  test(
    `after kill -9 of the whole browser each confirmed message is there, once and in order (${engine}, ${ROUNDS} rounds)`,
    { timeout: 60_000 + ROUNDS * 60_000, tags: engine === 'LevelDB' ? ['more'] : [] },
    async (t) => {
      const site = await startShopSite(t)
      const profile = await temporaryProfile(t)
      let next = 0
      for (let round = 0; ; round++) {
        const tab = await openTab(await openWholeChromium(t, { profile, engine }), site)
        await tab.openAll()
        // Also those whose confirm had not come.
        const stored = await tab.ready()
        assert.ok(stored >= next, `round ${round}: ${stored} of ${next} confirmed messages`)
        if (round === ROUNDS) {
          assert.deepEqual(await tab.drain(), numbers(stored))
          return t.diagnostic(`${ROUNDS} kills, ${stored} messages, none lost`)
        }
        // The page's memory is lost in the crash.
        await tab.page.exposeFunction('confirmedUpTo', (/** @type {number} */ number) => (next = number + 1))
        const kill = await killerOf(tab.page)
        const publishing = tab.publishForever(stored).catch(() => {})
        await until('messages are confirmed', () => next > stored + 30 + round * 7)
        kill()
        await publishing
      }
    },
  )

test(
  'a full disk blocks publishers, until consumers have emptied the queue',
  { timeout: 300_000, tags: ['more'] },
  async (t) => {
    const site = await startShopSite(t)
    const browser = await openWholeChromium(t)
    const tab = await openTab(browser, site)
    const devtools = await browser.context.newCDPSession(tab.page)
    // With 35 MB the reserve takes half, and little more than the room that brokers want beside it is left.
    // Set before anything is stored, because Chromium reads the quota again only when the old one is used up.
    await devtools.send('Storage.overrideQuotaForOrigin', { origin: site.url, quotaSize: 35_000_000 })
    await tab.openAll()
    // It stays, at the start of the journal.
    await tab.publish(['old'])
    await tab.hold()
    const count = 80
    await tab.publishLarge(count)
    const slowly = { timeoutMs: 120_000 }
    await until('the disk is full', async () => (await tab.status()).state === 'blocked', slowly)
    // A client hears of it at its next publish, and the first one waits for a confirm.
    await tab.connect()
    await tab.publishNowhere()
    await until('the publisher is blocked', async () => (await tab.status()).isBlocked)
    const { reason, confirmed } = await tab.status()
    assert.equal(reason, 'diskFull')
    assert.ok(confirmed < count)

    const found = []
    await until('all are confirmed and consumed', async () => found.push(...(await tab.drain(true))) >= count, slowly)
    assert.deepEqual(found, numbers(count).map(Number))
    await until('the publisher is free', async () => !(await tab.status()).isBlocked)
    const { state, isClosed } = await tab.status()
    assert.deepEqual({ state, isClosed }, { state: 'running', isClosed: false })
  },
)
