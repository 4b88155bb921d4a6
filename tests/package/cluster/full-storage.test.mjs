// A browser whose quota is reached: what frees space always works, reading goes on, and producing resumes by itself.
import assert from 'node:assert/strict'
import { cp } from 'node:fs/promises'
import { test } from 'node:test'
import { openWholeChromium, startSite, temporaryProfile, until } from '../../support/browser.mjs'
import { goTo, openPage, picture, ready, says } from '../../support/page.mjs'
import { startGenerator } from '../../support/playground/services.mjs'

const QUOTA = 120_000_000

/**
 * Leaves a profile whose quota is nearly used up: its cluster has a topic `old` of some records, an empty one `new`,
 * and the reserve.
 * @param {import('node:test').TestContext} t
 */
async function firstVisit(t) {
  const site = await startSite(t)
  const profile = await temporaryProfile(t)
  const first = await openWholeChromium(t, { profile })
  const { page } = await limited(first, site)
  await openCluster(page)
  await page.evaluate(async () => {
    const { admin, producer, noise } = /** @type {any} */ (globalThis)
    await admin.createTopics({
      topics: ['old', 'new'].map((topic) => ({ topic, numPartitions: 1, replicationFactor: 3 })),
    })
    for (let number = 0; number < 20; number++)
      await producer.send({ topic: 'old', messages: [{ key: String(number), value: noise(900_000) }] })
  })
  await until('the reserve is there', () => reserved(page, 6))
  await first.close()
  return { site, stored: profile }
}

/**
 * Opens a copy of the first visit's profile. Chromium counts files that were made within the last 30 s only after a
 * restart; and it asks for the quota again only when what it last heard is used up, so the quota is set before anything
 * is opened.
 * @param {import('node:test').TestContext} t
 * @param {Awaited<ReturnType<typeof firstVisit>>} visit
 */
async function secondVisit(t, { site, stored }) {
  const profile = await temporaryProfile(t)
  await cp(stored, profile, { recursive: true, preserveTimestamps: true })
  const browser = await openWholeChromium(t, { profile })
  return { site, browser, ...(await limited(browser, site)) }
}

/** Two blank pages of an origin with a small quota, which lasts as long as `own` is open. */
async function limited(browser, site) {
  const own = await browser.open(`${site.url}/pages/blank.html`)
  const devtools = await browser.context.newCDPSession(own)
  await devtools.send('Storage.overrideQuotaForOrigin', { origin: site.url, quotaSize: QUOTA })
  return { own, devtools, page: await browser.open(`${site.url}/pages/blank.html`) }
}

/** @param {import('playwright-core').Page} page */
const openCluster = (page) =>
  page.evaluate(async () => {
    const { noise, open } = await import('/pages/scenario.js')
    const cluster = await open()
    const events = []
    cluster.on('event', (event) => events.push(event))
    const admin = cluster.kafka().admin()
    const producer = cluster.kafka().producer()
    Object.assign(globalThis, { cluster, events, admin, producer, noise })
  })

/** Another part of the site stores until the browser refuses: the cluster's next write is the one that finds it out. */
const fillUp = (page) =>
  page.evaluate(async () => {
    const { noise } = await import('/pages/scenario.js')
    const database = await new Promise((resolve, reject) => {
      const request = indexedDB.open('the site itself', 1)
      request.onupgradeneeded = () => request.result.createObjectStore('data', { autoIncrement: true })
      request.onsuccess = () => resolve(request.result)
      request.onerror = () => reject(request.error)
    })
    const put = (bytes) =>
      new Promise((resolve) => {
        const transaction = database.transaction('data', 'readwrite')
        transaction.objectStore('data').add(noise(bytes))
        transaction.oncomplete = () => resolve(true)
        transaction.onabort = () => resolve(false)
      })
    for (const bytes of [1_000_000, 60_000, 1000]) {
      // Not for ever: while it compacts, the browser may free as much as this writes.
      for (let count = 0; count < 200 && (await put(bytes)); count++);
    }
    database.close()
  })

/** Produces until it is refused, and leaves that send waiting. */
const produceUntilFull = async (page) => {
  await page.evaluate(() => {
    const { producer, noise } = /** @type {any} */ (globalThis)
    const state = { acked: 0, failed: '', sent: 0 }
    Object.assign(globalThis, { state })
    const run = async () => {
      while (state.sent < 1000 && !(/** @type {any} */ (globalThis).enough)) {
        state.sent++
        await producer.send({ topic: 'new', timeout: 120_000, messages: [{ value: noise(900_000) }] })
        state.acked++
      }
    }
    Object.assign(globalThis, {
      producing: run().catch((error) => {
        state.failed = String(error)
      }),
    })
  })
  await until('storage is full', () => isFull(page), { timeoutMs: 90_000 })
}

const isFull = (page) => page.evaluate(async () => (await /** @type {any} */ (globalThis).cluster.storage()).full)

/** Deletes `old`, and gives how long that took. */
const deleteOld = (page) =>
  page.evaluate(async () => {
    const began = performance.now()
    await /** @type {any} */ (globalThis).admin.deleteTopics({ topics: ['old'], timeout: 30_000 })
    return performance.now() - began
  })

/** True when the brokers have set aside so many files. */
const reserved = (page, count) =>
  page.evaluate(async (count) => {
    const root = await navigator.storage.getDirectory()
    const folder = await root.getDirectoryHandle('tabmq-reserve').catch(() => null)
    let found = 0
    // @ts-ignore
    for await (const file of folder?.values() ?? []) found += (await file.getFile()).size > 0 ? 1 : 0
    return found === count
  }, count)

test(
  'a cluster whose site data is cleared says so: it closes, and everything that waits is rejected',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const { page, devtools } = await limited(await openWholeChromium(t), site)
    await openCluster(page)
    await devtools.send('Storage.clearDataForOrigin', { origin: site.url, storageTypes: 'indexeddb' })
    const found = await page.evaluate(async () => {
      const { cluster, producer, events, admin } = /** @type {any} */ (globalThis)
      const send = () =>
        producer.send({ topic: 'new', messages: [{ value: 'lost' }] }).then(String, (error) => error.message)
      const failure = await send()
      const later = await cluster.kill(1).catch((error) => error)
      return {
        failure,
        reason: cluster.closed.reason.name,
        later: later.name,
        role: cluster.role,
        told: events.some(({ type }) => type === 'storageDeleted'),
        admin: await admin.listTopics().catch((error) => error.message),
      }
    })
    assert.match(found.failure, /has deleted the data of cluster/)
    assert.match(found.admin, /has deleted the data of cluster/)
    assert.deepEqual(
      [found.reason, found.later, found.role, found.told],
      ['TabmqStorageDeletedError', 'TabmqStorageDeletedError', 'closed', true],
    )
  },
)

test('a small quota', { tags: ['more'] }, async (t) => {
  const visit = await firstVisit(t)

  await t.test(
    'with the quota reached by produce a new group reads, a topic is deleted, and producing goes on by itself',
    { timeout: 480_000 },
    async (t) => {
      const { page } = await secondVisit(t, visit)
      await openCluster(page)
      await produceUntilFull(page)
      const read = await page.evaluate(async () => {
        const { cluster } = /** @type {any} */ (globalThis)
        // A group that nobody knew before: its state is written while storage is full.
        const consumer = cluster.kafka().consumer({ groupId: 'late' })
        await consumer.subscribe({ topics: ['old'], fromBeginning: true })
        let count = 0
        const all = new Promise((resolve) => {
          consumer.run({
            eachMessage: async () => {
              if (++count === 20) resolve(undefined)
            },
          })
        })
        await all
        await consumer.disconnect()
        const [{ partitions }] = await cluster
          .kafka()
          .admin()
          .fetchOffsets({ groupId: 'late', topics: ['old'] })
        return partitions[0].offset
      })
      assert.equal(read, '20', 'a new group reads, and its offsets are committed')
      const took = await deleteOld(page)
      t.diagnostic(`deleted in ${Math.round(took)} ms`)
      const { acked } = await page.evaluate(() => /** @type {any} */ (globalThis).state)
      await until(
        'producing goes on',
        () => page.evaluate((acked) => /** @type {any} */ (globalThis).state.acked > acked + 3, acked),
        { timeoutMs: 60_000 },
      )
      await page.evaluate(() => Object.assign(globalThis, { enough: true }))
      assert.equal(await page.evaluate(() => /** @type {any} */ (globalThis).state.failed), '')
    },
  )

  await t.test(
    'when the rest of the site has used it up, offsets and metadata are still written, and a generator goes on after a deletion',
    { timeout: 480_000 },
    async (t) => {
      const { site, page: blank, browser } = await secondVisit(t, visit)
      const page = await openPage(browser, site, { query: 'demo=off&lang=en&name=test', view: 'produce' })
      await page.evaluate(() => void (globalThis.cluster = globalThis.tabmq.cluster))
      await fillUp(blank)
      const committed = await page.evaluate(async () => {
        const { admin } = /** @type {any} */ (globalThis).tabmq
        for (let offset = 1; offset <= 20; offset++)
          await admin.setOffsets({
            groupId: 'someone',
            topic: 'old',
            partitions: [{ partition: 0, offset: String(offset) }],
          })
        await admin.createTopics({ topics: [{ topic: 'late', numPartitions: 3, replicationFactor: 3 }] })
        const [{ partitions }] = await admin.fetchOffsets({ groupId: 'someone', topics: ['old'] })
        return {
          offset: partitions[0].offset,
          topics: (await admin.listTopics()).filter((name) => !name.startsWith('_')),
        }
      })
      assert.deepEqual([committed.offset, committed.topics.sort()], ['20', ['late', 'new', 'old']])
      assert.ok(await isFull(page))

      await startGenerator(page, { output: 'new', rate: '20000', size: '2000' })
      await says(page, '[data-generator] [data-waiting]', /new-0: KAFKA_STORAGE_ERROR/, { timeoutMs: 120_000 })
      await page.waitForSelector('[data-full]')
      const acked = async () => Number((await page.textContent('[data-figure=acked]')).replace(/,/g, ''))
      const before = await acked()
      await page.click('[data-full] [data-do=delete]')
      await page.click('[data-delete=old]')
      await page.click('dialog button.danger')
      await says(page, '.toasts', /There is room again/, { timeoutMs: 60_000 })
      await goTo(page, 'produce')
      await until('the generator goes on', async () => (await acked()) > before + 1000, { timeoutMs: 60_000 })
      assert.match(await page.textContent('[data-generator] .state'), /running/)
      await page.click('[data-generator] [data-do=stop]')
      await until('there is room', async () => !(await isFull(page)))
      await until('the reserve is there again', () => reserved(page, 6))
    },
  )

  await t.test(
    'a cluster opens with the quota reached, reads, exports and deletes, and its page says on every view what to do',
    { timeout: 480_000 },
    async (t) => {
      const { site, page, own, browser } = await secondVisit(t, visit)
      await openCluster(page)
      await produceUntilFull(page)
      const name = await page.evaluate(() => /** @type {any} */ (globalThis).cluster.name)
      await page.close()
      await fillUp(own)
      const again = await browser.open(`${site.url}/?demo=off&lang=en&name=${name}`)
      await again.waitForSelector('body[data-ready]')
      for (const view of ['network', 'topics', 'produce', 'groups', 'records', 'charts', 'share', 'code']) {
        await again.goto(`${site.url}/?demo=off&lang=en&name=${name}#/${view}`)
        await again.waitForSelector('[data-full]')
      }
      for (const lang of ['en', 'ko']) {
        for (const view of ['network', 'produce']) {
          await again.goto(`${site.url}/?demo=off&lang=${lang}&name=${name}#/${view}`)
          await ready(again)
          await again.waitForSelector('[data-full]')
          await picture(again, `full-${view}-${lang}.png`)
        }
      }
      await again.selectOption('select[name=lang]', 'en')
      await again.selectOption('[data-form=produce] [name=topic]', 'old')
      await again.click('[data-form=produce] button.primary')
      const why = /old-0: KAFKA_STORAGE_ERROR\. The leader, broker \d, can't write to its storage/
      await says(again, 'tabmq-by-hand [data-waiting]', why)
      await again.click('tabmq-by-hand [data-do=give-up]')
      await startGenerator(again, { output: 'old' })
      await says(again, '[data-generator] [data-waiting]', why)
      await again.click('[data-generator] [data-do=stop]')
      const bytes = await again.evaluate(async () => {
        const { cluster } = /** @type {any} */ (globalThis).tabmq
        const files = Object.entries(await cluster.exportTopic('old')).filter(([name]) => name.endsWith('.log'))
        return files.reduce((sum, [, file]) => sum + (file.size ?? file.byteLength), 0)
      })
      assert.ok(bytes > 20 * 900_000, `the whole topic is exported, not ${bytes} bytes`)
      await again.evaluate(() => /** @type {any} */ (globalThis).tabmq.admin.deleteTopics({ topics: ['old'] }))
      await until('the banner goes', async () => (await again.locator('[data-full]').count()) === 0, {
        timeoutMs: 60_000,
      })
      await again.evaluate(() =>
        /** @type {any} */ (globalThis).tabmq.kafka.producer().send({ topic: 'new', messages: [{ value: 'x' }] }),
      )
    },
  )
})
