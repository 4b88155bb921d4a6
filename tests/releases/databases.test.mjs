// What releases have stored opens whole, and what this build stores has a version that they refuse.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { DATABASE_VERSION } from '../../www/sdk/base/versions.js'
import { formatsOf } from './formats.mjs'
import { ANY_ACL, AUTHORIZER, acl } from '../support/kafka/acls.mjs'
import { RELEASES, ageOf, inTab, largeJobOf, since, startRelease, storedBy } from '../support/storage/releases.mjs'
import { RAN } from './pages/jobs.js'
import { LARGE_RAN } from './pages/large-job.js'
import { ENGINES, fromRoot, openChromium } from '../support/browser.mjs'
import { openPage, picture, says } from '../support/page.mjs'

const LONG = { timeout: 300_000 }
/** The database version of the last release that has an older one than this build. */
const OLDER = 9
/** The commit of that release, whose databases need an upgrade. */
const OLDER_RELEASE = '778bca7c'

/** A browser in which these databases are stored. */
async function withDatabases(t, databases, settings = {}) {
  const site = await startRelease(t)
  const browser = await openChromium(t, settings)
  const page = await browser.open(site.blank)
  await inTab(page, 'dump', 'load', databases)
  return { site, browser, page }
}

// A release's rows are the same in both engines, so only the newest is tried on both.
for (const commit of RELEASES)
  for (const engine of commit === RELEASES.at(-1) ? ENGINES : /** @type {const} */ (['LevelDB'])) {
    test(
      `a cluster of ${commit} opens whole, has every feature, and is then refused by older versions (${engine})`,
      { ...LONG, tags: ageOf(commit) === 0 && engine === 'LevelDB' ? ['quick'] : ['more'] },
      async (t) => {
        const { contents, jobs, databases } = await storedBy(commit)
        // The queue server's own id.
        if (jobs) contents.transactions.unshift('tabmq-queues')
        const { page } = await withDatabases(t, databases, { engine })
        await inTab(page, 'shop', 'open')
        assert.deepEqual(await inTab(page, 'shop', 'contents'), contents)
        if (jobs) assert.deepEqual(await inTab(page, 'shop-queues', 'take', 10), jobs)
        if (since('9ff9baa2').includes(commit))
          assert.deepEqual(await inTab(page, 'shop-queues', 'writableKeys'), ['^shop'])
        if (since('7b325069').includes(commit)) assert.deepEqual(await inTab(page, 'shop-jobs', 'run'), RAN)
        assert.deepEqual(await inTab(page, 'shop', 'useEveryFeature'), ['committed', 'committed'])
        assert.equal(await page.evaluate(() => globalThis.cluster.addBroker()), 4)
        await page.reload()
        assert.deepEqual(await inTab(page, 'dump', 'refusals', OLDER), Array(5).fill('VersionError'))
      },
    )
  }

for (const commit of since('1dd14190'))
  test(
    `a job of ${commit} whose file is stored in pieces runs, from its databases and its snapshot`,
    { ...LONG, tags: ['more'] },
    async (t) => {
      const { page } = await withDatabases(t, JSON.parse(String(gunzipSync(await readFile(largeJobOf(commit))))))
      assert.deepEqual(await inTab(page, 'shop-jobs', 'runLarge'), LARGE_RAN)

      const snapshot = await readFile(new URL('large-job.zip.gz', largeJobOf(commit)), 'base64')
      assert.deepEqual(await inTab(page, 'shop-jobs', 'runLarge', snapshot), LARGE_RAN)
    },
  )

/** Checks that the page's databases have only formats that their version lists, and returns these. */
async function listedFormatsIn(page) {
  const databases = await inTab(page, 'dump', 'dump')
  assert.equal(databases[0].version, DATABASE_VERSION)
  const file = `tests/releases/formats/database-${databases[0].version}.txt`
  const listed = (await readFile(fromRoot(file), 'utf8')).split('\n')
  const found = formatsOf(databases)
  assert.deepEqual(
    found.filter((format) => !listed.includes(format)),
    [],
    `These are not in ${file}. A new format needs a new step in migrations.rs, and a new list.`,
  )
  return found
}

test('every stored format is one that the version of its database lists', LONG, async (t) => {
  const { page } = await withDatabases(t, [])
  await inTab(page, 'shop', 'fill')
  await page.reload()
  const found = await listedFormatsIn(page)
  assert.ok(found.length > 30, found.join('\n'))
})

test('ACLs outlast a reload, in formats that the version of their database lists', LONG, async (t) => {
  const { page } = await withDatabases(t, [])
  const [kept, deleted] = ['ALLOW ann READ TOPIC orders', 'DENY bob ALL TOPIC orders'].map(acl)
  await inTab(page, 'shop', 'open', { name: 'shop', config: AUTHORIZER, acls: [kept, deleted] })
  await page.evaluate((filters) => globalThis.cluster.kafka().admin().deleteAcls({ filters }), [deleted])
  await page.reload()
  const found = await listedFormatsIn(page)
  for (const type of [18, 19]) assert.ok(found.includes(`metadata record ${type}, version 1.0`), found.join('\n'))

  await inTab(page, 'shop', 'open', { name: 'shop' })
  const { resources } = await page.evaluate((all) => globalThis.cluster.kafka().admin().describeAcls(all), ANY_ACL)
  assert.deepEqual(
    resources.flatMap(({ acls, ...resource }) => acls.map((one) => ({ ...resource, ...one }))),
    [kept],
  )
})

/** Changes the text of a dump's catalog. */
function withCatalog(databases, change) {
  const changed = structuredClone(databases)
  const row = changed[0].stores.meta.find(([key]) => key === 'cluster')
  row[1].base64 = btoa(change(atob(row[1].base64)))
  return changed
}

test('a cluster of a later version, or with a damaged catalog, is refused and stays as it is', LONG, async (t) => {
  const { site, browser, page } = await withDatabases(t, [])
  await inTab(page, 'shop', 'open')
  await page.reload()
  const today = await inTab(page, 'dump', 'dump')
  const newer = /written by a newer version of tabmq, and stays as it is/
  for (const [databases, why] of [
    [withCatalog(today, (text) => text.slice(0, -9)), /brokers of cluster 'shop' is damaged/],
    [withCatalog(today, (text) => JSON.stringify({ ...JSON.parse(text), version: 99 })), newer],
    [today.map((database) => ({ ...database, version: database.version + 1 })), newer],
  ]) {
    await inTab(page, 'dump', 'load', databases)
    await assert.rejects(inTab(page, 'shop', 'open'), why)
    assert.deepEqual(await inTab(page, 'dump', 'dump'), databases)
  }
  const shown = await openPage(browser, site, { query: 'lang=en&name=shop' })
  await says(shown, '[data-failure=newer]', /A newer version of tabmq has written shop/)
  assert.equal(await shown.locator('[data-do=destroy]').count(), 0)
  await picture(shown, 'newer-version.png')
})

test(
  "the page asks before it upgrades an app's cluster, and then deletes nothing in it",
  { ...LONG, tags: ['more'] },
  async (t) => {
    const { contents, databases } = await storedBy('d79f899')
    const { site, browser, page } = await withDatabases(t, databases)
    const visit = await openPage(browser, site, { query: 'lang=en&name=shop', view: 'topics' })
    await says(visit, '[data-failure=older]', /Another program created shop/)
    assert.deepEqual(await inTab(page, 'dump', 'dump'), databases)
    await picture(visit, 'older-version.png')
    await visit.click('[data-do=upgrade]')
    await says(visit, '[data-note=settings]', /retention and compaction are off/)
    await picture(visit, 'no-settings.png')
    const configOf = (tab, name) =>
      tab.evaluate(async (name) => {
        const resources = [{ type: 4, name: '1', configNames: [name] }]
        return (await globalThis.tabmq.admin.describeConfigs({ resources })).resources[0].configEntries[0].configValue
      }, name)
    assert.equal(await configOf(visit, 'log.retention.check.interval.ms'), String(Number.MAX_SAFE_INTEGER))
    assert.equal(await configOf(visit, 'log.cleaner.enable'), 'false')

    // The app brings its settings, and so it takes the brokers.
    assert.equal(await inTab(page, 'shop', 'open'), 'owner')
    await visit.waitForFunction(() => globalThis.tabmq.cluster.settings?.config['log.retention.ms'] === '-1')
    await visit.close()
    assert.deepEqual(await inTab(page, 'shop', 'contents'), contents)
    await page.reload()

    await inTab(page, 'dump', 'load', databases)
    const again = await openPage(browser, site, { query: 'lang=en&name=shop' })
    await again.click('[data-do=upgrade]')
    await again.click('[data-do=adopt]')
    await again.click('dialog button.danger')
    await again.waitForFunction(() => globalThis.tabmq?.cluster.settings?.profile === 'lab')
    assert.equal(await again.locator('[data-note=settings]').count(), 0)
    assert.equal(await configOf(again, 'log.cleaner.enable'), 'true')
  },
)

test(
  'a frozen tab that blocks the upgrade is named as the cause, and its data stays as it is',
  { ...LONG, tags: ['more'] },
  async (t) => {
    const { contents, databases } = await storedBy(OLDER_RELEASE)
    const { site, browser, page } = await withDatabases(t, databases)
    // Like a frozen worker, this connection does not close when it is asked to. The other databases are free.
    const frozen = await browser.open(site.blank)
    await frozen.evaluate(async () => {
      const request = indexedDB.open('tabmq/shop/2')
      await new Promise((resolve) => (request.onsuccess = resolve))
      Object.assign(globalThis, { held: request.result })
    })

    await assert.rejects(inTab(page, 'shop', 'open'), ({ message }) => {
      assert.match(message, /is open in a tab that .* does not respond. Switch to that tab or close it/)
      assert.doesNotMatch(message, /salvage/)
      return true
    })
    await frozen.close()
    assert.deepEqual(await inTab(page, 'dump', 'dump'), databases)

    await inTab(page, 'shop', 'open')
    assert.deepEqual((await inTab(page, 'shop', 'contents')).topics, contents.topics)
  },
)

test(
  'storage that is slow to open for the upgrade gets more time than a tab that blocks it',
  { ...LONG, tags: ['more'] },
  async (t) => {
    const { contents, databases } = await storedBy(OLDER_RELEASE)
    const { page } = await withDatabases(t, databases)
    // A request that waits behind another one reports no blocking. This one takes 12 s, and changes nothing.
    await page.evaluate(async () => {
      const held = indexedDB.open('tabmq/shop/2')
      await new Promise((resolve) => (held.onsuccess = resolve))
      const slow = indexedDB.open('tabmq/shop/2', 1000)
      slow.onupgradeneeded = () => slow.transaction.abort()
      slow.onerror = (event) => event.preventDefault()
      setTimeout(() => held.result.close(), 12_000)
    })
    await inTab(page, 'shop', 'open')
    assert.deepEqual((await inTab(page, 'shop', 'contents')).topics, contents.topics)
  },
)

test('a worker.js of another version is named as such', LONG, async (t) => {
  const { browser, page } = await withDatabases(t, [])
  const body = "postMessage({ type: 'loaded' }); onmessage = () => postMessage({ type: 'ready' })"
  await browser.context.route('**/cached.js', (route) => route.fulfill({ body, contentType: 'text/javascript' }))
  const opening = inTab(page, 'shop', 'open', { workerUrl: '/cached.js' })
  await assert.rejects(opening, /worker\.js has another version of tabmq than the page/)
})
