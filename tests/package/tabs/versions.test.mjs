// This build beside copies that have other versions. tests/releases/builds.test.mjs tries the releases themselves.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { PACKAGE_VERSION, isNewer } from '../../../www/sdk/base/versions.js'
import { fromRoot, openChromium, startSite } from '../../support/browser.mjs'
import { scratch } from '../../support/storage/folders.mjs'
import { samplesOf } from '../../support/project/markdown.mjs'
import { picture, says } from '../../support/page.mjs'
import {
  LIMIT,
  adding,
  album,
  closes,
  freeze,
  hasAll,
  testFrozenTabsOf,
  testUpdateFrom,
} from '../../support/apps/updates.mjs'

// As texts, these are in the opposite order.
const NEXT = '99.0.0'
const LATEST = '100.0.0-rc.1'
const UPDATED = { code: 'siteUpdated', change: 'siteUpdated' }

/** A folder with the package's scripts in sdk/, which have this version. */
function copyAs(t, version) {
  const folder = scratch(t)
  mkdirSync(join(folder, 'sdk'))
  for (const name of readdirSync(fromRoot('dist/sdk')).filter((name) => /^(?!.*(node|inline)).*\.js$/.test(name))) {
    const text = readFileSync(fromRoot(`dist/sdk/${name}`), 'utf8')
    writeFileSync(join(folder, 'sdk', name), text.replaceAll(`"${PACKAGE_VERSION}"`, `"${version}"`))
  }
  return folder
}

/** Each function deploys a version, and opens a tab of it. */
async function tabsOf(t) {
  const deployed = [fromRoot('dist'), fromRoot('dist')]
  const next = copyAs(t, NEXT)
  const site = await startSite(t, {
    '/': deployed,
    '/next/': [join(next, 'sdk'), fromRoot('dist/sdk')],
    '/releases/': fromRoot('tests/releases/pages'),
  })
  const browser = await openChromium(t)
  async function tabOf(folder) {
    deployed[0] = folder
    const page = await browser.open(`${site.url}/pages/blank.html`)
    await page.evaluate(async () => void (await import(String('/releases/uploads.js'))))
    return page
  }
  return {
    site,
    browser,
    next,
    older: () => tabOf(fromRoot('dist')),
    newer: () => tabOf(next),
    latest: () => tabOf(copyAs(t, LATEST)),
  }
}

test('versions are ordered as in Semantic Versioning', () => {
  const releases = [
    '0.9.0',
    '0.9.2',
    '0.9.10',
    '0.10.0-beta',
    '0.10.0-beta.2',
    '0.10.0-beta.11',
    '0.10.0-rc.1',
    '0.10.0',
    '1.0.0',
  ]
  // 0.8.0 sends '1.9', and earlier releases may send none.
  for (const ordered of [
    ['1.9', ...releases],
    [undefined, ...releases],
  ])
    for (const [i, a] of ordered.entries())
      for (const [j, b] of ordered.entries()) assert.equal(isNewer(a, b), i > j, `${a} and ${b}`)
})

testUpdateFrom('this version', tabsOf, { closedFor: UPDATED, unsharedCode: 'siteUpdated', refusal: /site was updated/ })
testFrozenTabsOf('this version', tabsOf, { closedFor: UPDATED })

test('of three versions that open at once, the latest has the cluster, even while it is frozen', LIMIT, async (t) => {
  const { older, newer, latest } = await tabsOf(t)
  const old = await adding(await older(), 1)
  const middle = await newer()
  const last = await latest()
  const [opened] = await Promise.allSettled([album(middle, 'open'), album(last, 'open')])
  if (opened.status === 'rejected') assert.match(opened.reason.message, /site was updated|closed/)
  else assert.deepEqual(await closes(middle), UPDATED)
  assert.deepEqual(await closes(old), UPDATED)

  const resume = await freeze(last)
  for (const options of [{}, { takeOver: true }, { tabs: 'exclusive', wait: true }])
    await assert.rejects(album(middle, 'open', options), /tabmq 100\.0\.0-rc\.1 .*\. Reload/)
  await resume()
  await hasAll(last, [1])

  // A rollback works once the newer tab is closed.
  await last.close()
  await adding(old, 2)
})

/** Plays an owner up to 0.9.0, which has no lock with its version. It hands over, but does not answer otherwise. */
async function playRelease() {
  const channel = new BroadcastChannel('tabmq/album')
  channel.onmessage = ({ data }) =>
    data.type === 'handOver' && channel.postMessage({ type: 'handedOver', to: data.tab, tab: 'old', version: '0.9.0' })
  const hold = (name) =>
    new Promise((held) => navigator.locks.request(name, () => new Promise(() => held(null))).catch(() => {}))
  await Promise.all([hold('tabmq/album'), hold('tabmq/album/tab/old')])
}

test('a tab without a lock for its version counts as older, and is told to reload', LIMIT, async (t) => {
  const { older } = await tabsOf(t)
  const old = await older()
  await old.evaluate(playRelease)
  const tab = await older()
  await tab.evaluate(() => delete globalThis.SharedWorker)
  await album(tab, 'open')

  for (const version of [undefined, '1.9', '0.9.0']) {
    const answer = await old.evaluate((version) => {
      const channel = new BroadcastChannel('tabmq/album')
      channel.postMessage({ type: 'seek', tab: 'old', meeting: 'm', version })
      return new Promise((resolve) => (channel.onmessage = ({ data }) => resolve(data)))
    }, version)
    assert.equal(answer.type, 'refused')
    assert.match(answer.why, /version of tabmq \([\d.]+, not (≤0\.8|0\.9)\.0\): reload this tab/)
  }
  assert.equal(await album(tab, 'role'), 'owner')
})

for (const tabs of ['shared', 'exclusive'])
  test(`a newer page takes its ${tabs} cluster back when it leaves the back/forward cache`, LIMIT, async (t) => {
    const { older, newer } = await tabsOf(t)
    const tab = await adding(await newer(), 1, { tabs })
    // Chromium caches no page that has a lock, so the test sends the events.
    const send = (type) =>
      tab.evaluate((type) => dispatchEvent(new PageTransitionEvent(type, { persisted: true })), type)
    await send('pagehide')
    const old = await adding(await older(), 2, { tabs })

    await send('pageshow')
    assert.deepEqual(await closes(old), UPDATED)
    await hasAll(tab, [1, 2])
  })

test('a new tab lets an older one finish deleting the cluster', LIMIT, async (t) => {
  const { older, newer } = await tabsOf(t)
  const old = await adding(await older(), 1)
  const tab = await newer()
  // This connection holds the deletion up until the new tab has asked for the cluster twice.
  await tab.evaluate(async () => {
    const request = indexedDB.open('tabmq/album/1')
    await new Promise((resolve) => (request.onsuccess = resolve))
    let asked = 0
    new BroadcastChannel('tabmq/album').onmessage = ({ data }) => {
      if (data.type === 'destroying') Object.assign(globalThis, { isDeleting: true })
      if (data.type === 'handOver' && ++asked === 2) request.result.close()
    }
  })
  const destroying = album(old, 'destroy')
  await tab.waitForFunction(() => globalThis.isDeleting)
  await Promise.all([destroying, adding(tab, 2)])
  await hasAll(tab, [2])
})

test("the manual's sample reloads an old tab", LIMIT, async (t) => {
  const { older, newer, next } = await tabsOf(t)
  const sample = samplesOf('docs/browser/tabs.md').find((code) => code.includes('siteUpdated'))
  writeFileSync(join(next, 'sdk/sample.js'), sample.replace("'tabmq'", "'/sdk/index.js'"))
  const run = (page) => page.evaluate(async () => void (await import(String('/next/sample.js'))))
  const old = await older()
  await run(old)
  await Promise.all([old.waitForEvent('load'), run(await newer())])
  await run(old)
})

test('the page says that the site was updated', LIMIT, async (t) => {
  const { site, browser } = await tabsOf(t)
  const page = await browser.open(`${site.url}/?lang=en#/play`)
  await page.waitForFunction(() => globalThis.tabmq?.demo.state === 'running')
  const name = await page.evaluate(() => globalThis.tabmq.cluster.name)
  const tab = await browser.open(`${site.url}/pages/blank.html`)
  await tab.evaluate(
    async (name) => void (await (await import(String('/next/index.js'))).createCluster({ name })),
    name,
  )
  await says(page, '[data-note=reload]', /site was updated.* 99\.0\.0/)
  await picture(page, 'site-updated.png')

  // The site still serves the older page, as after a rollback.
  await page.click('[data-do=reload]')
  await says(page, '[data-failure=newerTab]', /newer version[^]*close the other tab/)
  assert.equal(await page.locator('[data-do=takeOver]').count(), 0)
  await picture(page, 'newer-tab.png')
})

test('a jobs.js of another version refuses the queues', LIMIT, async (t) => {
  const page = await (await tabsOf(t)).older()
  const opening = page.evaluate(async () => {
    const [{ createCluster }, { openQueues }, { openJobs }] = await Promise.all(
      ['/sdk/index.js', '/sdk/amqp.js', '/next/jobs.js'].map((path) => import(path)),
    )
    await openJobs(await openQueues(await createCluster({ brokers: 1, storage: 'memory' })), 'uploads')
  })
  await assert.rejects(opening, /jobs\.js has another version of tabmq/)
})
