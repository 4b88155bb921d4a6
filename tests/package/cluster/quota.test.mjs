// A cluster in IndexedDB opens, reads and deletes at a small quota, and without a broker whose database does not open.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inTab, startRelease } from '../../support/storage/releases.mjs'
import { ENGINES, defer, openChromium, startSite, until } from '../../support/browser.mjs'
import { runPage } from '../../support/every-browser.mjs'
import { openFirefox } from '../../support/firefox.mjs'

const MIB = 1 << 20
/** With this quota, each of the reserve's six parts has 1 MiB. */
const QUOTA = 14 * MIB

/** A site of its own, with a cluster that has the topics `a` and `b`. */
async function smallSite(t, browser) {
  const { url: origin } = await startRelease(t)
  const page = await browser.open(`${origin}/pages/blank.html`)
  defer(t, () => page.close())
  const warnings = []
  page.on('console', (message) => message.text().startsWith('tabmq:') && warnings.push(message.text()))
  const call = (name, ...args) =>
    page.evaluate(async ([name, args]) => (await import('/pages/cluster/quota.js'))[name](...args), [name, args])
  const devtools = await browser.context.newCDPSession(page)
  const setQuota = (quotaSize) => devtools.send('Storage.overrideQuotaForOrigin', { origin, quotaSize })
  /** Lowers the quota, so that a write fits only after so many parts of the reserve are released. */
  async function overdraw(parts) {
    const { usageBreakdown } = await devtools.send('Storage.getUsageAndQuota', { origin })
    const { usage } = usageBreakdown.find(({ storageType }) => storageType === 'indexeddb')
    await setQuota(usage + (6.5 - parts) * MIB)
    assert.equal(await call('exceedQuota', QUOTA), 'QuotaExceededError')
  }
  const reserved = () => until('the reserve is whole', async () => Object.keys(await call('reserve')).length === 6)
  await setQuota(QUOTA)
  await call('start', 'a', 'b')
  return { page, call, warnings, overdraw, reserved }
}

for (const engine of ENGINES)
  test(`a cluster in IndexedDB (${engine})`, { timeout: 600_000 }, async (t) => {
    const browser = await openChromium(t, { engine })

    await t.test('that is filled at once keeps its reserve, and deletes, fills, reopens and reads', async (t) => {
      const { page, call, warnings } = await smallSite(t, browser)
      const storedBytes = 3 * 20_000 * (await call('fill', 'a', 20_000))
      assert.ok(storedBytes > 0 && storedBytes < QUOTA - 5 * MIB, `${storedBytes} bytes are acked`)
      await call('remove', 'a')
      await call('hasRoom')
      await call('send', 'b')
      await until('the console says both', () => /quota is reached.*has room again/.test(warnings.join()))
      // Small chunks are rows of LevelDB, which it frees late. Large ones have their own files.
      const acked = await call('fill', 'b', 4000)
      await page.reload()
      await call('start')
      await call('read', 'b', acked)
      await call('remove', 'b')
      await page.reload()
      await call('start', 'c')
      await call('send', 'c')
    })

    await t.test('opens at its quota while another worker has parts of the reserve open', async (t) => {
      const { call, overdraw, reserved } = await smallSite(t, browser)
      await reserved()
      await call('close')
      await call('lockReserve', '1-0', '2-0', '3-0')
      await overdraw(1)
      await call('start')
      await call('remove', 'a')
    })

    await t.test('deletes a topic with the reserve of a broker that is down', async (t) => {
      const { call, overdraw, reserved } = await smallSite(t, browser)
      await reserved()
      await call('kill', 3)
      await overdraw(5)
      await call('remove', 'a')
    })

    await t.test('deletes a damaged entry of the write-ahead log before new writes, also at its quota', async (t) => {
      const { call, overdraw, reserved } = await smallSite(t, browser)
      await reserved()
      await call('sendWide')
      await call('kill', 1)
      await call('damageLastEntry', 1)
      await overdraw(1)
      await call('restart', 1)
      assert.equal(await call('hasDamagedEntry', 1), false)
    })

    await t.test('runs without one broker whose database does not open, but not without two', async (t) => {
      const { page, call, warnings } = await smallSite(t, browser)
      const stored = async () => (await inTab(page, 'dump', 'dump')).find(({ name }) => name === 'tabmq/test/2')
      await call('send', 'a')
      await call('close')
      await call('upgrade', 2)
      const before = await stored()
      await call('start', 'c')
      assert.deepEqual(
        (await call('brokers')).map(({ state }) => state),
        ['running', 'crashed', 'running'],
      )
      await call('send', 'a')
      await call('read', 'a', 2)
      assert.match(
        warnings.join('\n'),
        /broker 2 is down: .*newer version.*delete the database tabmq\/test\/2.*salvage/,
      )
      assert.deepEqual(await stored(), before)
      await call('close')
      await call('upgrade', 3)
      await assert.rejects(call('start'), /Broker \d did not start: .*newer version/)
    })
  })

test(
  'in Firefox a cluster at its quota reopens, reads and deletes',
  { timeout: 300_000, tags: ['tools'] },
  async (t) => {
    const site = await startSite(t)
    const browser = await openFirefox(t, { prefs: { 'dom.quotaManager.temporaryStorage.fixedLimit': QUOTA / 1024 } })
    const { acked } = await runPage(browser, site.url, { module: 'cluster/quota', call: 'fillAndRecover' })
    assert.ok(acked > 0)
  },
)
