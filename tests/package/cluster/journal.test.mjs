// Records in the brokers' journals survive a killed browser and a full disk.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ENGINES, openWholeChromium, startSite, temporaryProfile, until } from '../../support/browser.mjs'
import { killerOf } from '../../support/system/processes.mjs'
import { openBlank } from './tools.mjs'

const LONG = { timeout: 360_000 }
const call = (page, name, ...args) =>
  page.evaluate(async ([name, args]) => (await import('/pages/cluster/journal.js'))[name](...args), [name, args])
const stateOf = (page) => page.evaluate(async () => (await import('/pages/cluster/journal.js')).state)

/** The number of entries in the journal of broker 1. */
const entriesOf = (page) =>
  page.evaluate(async () => {
    const of = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)))
    const { name } = (await indexedDB.databases()).find(({ name }) => name.endsWith('/1'))
    const database = await of(indexedDB.open(name))
    const count = await of(database.transaction('journal').objectStore('journal').count())
    database.close()
    return count
  })

// The first move begins after about 26 sends.
for (const [sends, engine] of /** @type {const} */ ([
  [5, 'LevelDB'],
  [27, 'SQLite'],
  [40, 'LevelDB'],
]))
  test(
    `after kill -9 of the browser and ${sends} sends to 200 partitions, all acked ones are there (${engine})`,
    LONG,
    async (t) => {
      const site = await startSite(t)
      const profile = await temporaryProfile(t)
      const page = await (await openWholeChromium(t, { profile, engine })).open(`${site.url}/pages/blank.html`)
      const kill = await killerOf(page)
      let acked = 0
      let reports = 0
      await page.exposeFunction('report', (count) => {
        acked = count
        if (reports++ === sends) setImmediate(kill)
        return true
      })
      await call(page, 'start', 'orders')
      await assert.rejects(
        page.evaluate(async () => (await import('/pages/cluster/journal.js')).produce('orders', globalThis.report)),
        /browser has been closed|Target (closed|crashed)/,
      )
      assert.ok(reports > sends)

      const again = await (await openWholeChromium(t, { profile, engine })).open(`${site.url}/pages/blank.html`)
      if (sends === 5) assert.ok((await entriesOf(again)) > 0)
      await call(again, 'start')
      assert.equal(await call(again, 'check', 'orders', acked), acked)
    },
  )

for (const engine of ENGINES)
  test(
    `a broker reports a damaged entry of its journal, also the last one, and gets the records again (${engine})`,
    LONG,
    async (t) => {
      const { page } = await openBlank(t, { engine })
      await call(page, 'start', 'orders')
      await page.evaluate(async () =>
        (await import('/pages/cluster/journal.js')).produce('orders', (acked) => acked < 800),
      )
      await call(page, 'kill', 1)
      const damaged = await page.evaluate(async () => {
        const of = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)))
        const database = await of(indexedDB.open('tabmq/test/1'))
        const transaction = database.transaction('journal', 'readwrite')
        const store = transaction.objectStore('journal')
        const keys = await of(store.getAllKeys())
        const values = await of(store.getAll())
        // A large entry has several rows.
        const first = keys.findIndex(([, number]) => number === keys.at(-1)[1])
        values[first][10] ^= 1
        store.put(values[first], keys[first])
        await new Promise((resolve) => (transaction.oncomplete = resolve))
        database.close()
        return keys[first][1]
      })
      await call(page, 'restart', 1)
      assert.equal(await call(page, 'check', 'orders', 800), 800)
      const told = (await stateOf(page)).recovered.map(({ broker, topic, end, coded }) => [
        broker,
        topic,
        end,
        coded.code,
      ])
      assert.deepEqual(told, [[1, '(journal)', damaged, 'journalEntry']])
    },
  )

// With the smaller quota, the reserve is smaller than a journal's usual size.
for (const megabytes of [80, 40])
  test(
    `a disk of ${megabytes} MB that many partitions have filled is read after a reload, and has room after a deletion`,
    LONG,
    async (t) => {
      const { site, browser, page } = await openBlank(t, {}, openWholeChromium)
      const devtools = await browser.context.newCDPSession(page)
      await devtools.send('Storage.overrideQuotaForOrigin', { origin: site.url, quotaSize: megabytes * 1e6 })
      await call(page, 'start', 'first', 'second')
      await page.evaluate(
        async () => void (await import('/pages/cluster/journal.js')).produce('first', () => true).catch(() => {}),
      )
      await until('the quota is reached', async () => (await stateOf(page)).isFull, { timeoutMs: 90_000 })
      const { acked } = await stateOf(page)
      await page.reload()
      await call(page, 'start')
      assert.equal(await call(page, 'check', 'first', acked), acked)
      await call(page, 'remove', 'first')
      await page.evaluate(async () =>
        (await import('/pages/cluster/journal.js')).produce('second', (acked) => acked < 2000),
      )
      assert.equal(await call(page, 'check', 'second', 2000), 2000)
    },
  )
