// The tests of a site's update that run with both a copy of this build and the builds of releases.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '../browser.mjs'
import { inTab } from '../storage/releases.mjs'

export const LIMIT = { timeout: 180_000 }

/** Calls a function of tests/releases/pages/uploads.js. */
export const album = (page, name, ...args) => inTab(page, 'uploads', name, ...args)

/** Resolves with the codes that say why. */
export async function closes(page) {
  await until('the tab has closed the cluster', async () => (await album(page, 'role')) === 'closed')
  return album(page, 'closedFor')
}

/** Stops the thread of a page, and returns a function that lets it go on. */
export async function freeze(page) {
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('Debugger.enable')
  const pausing = new Promise((resolve) => devtools.once('Debugger.paused', resolve))
  await page.evaluate('void setTimeout(() => { debugger })')
  await pausing
  return () => devtools.send('Debugger.resume')
}

/** Opens the album in a tab, and adds a photo. */
export async function adding(page, number, options = {}) {
  await album(page, 'open', options)
  await album(page, 'add', number)
  return page
}

/** Checks that the photos with these numbers are uploaded once, and have their records. */
export async function hasAll(page, numbers) {
  await album(page, 'work')
  await until('no job is left', async () => Object.values(await album(page, 'counts')).every((count) => count === 0))
  assert.deepEqual([await album(page, 'uploads'), await album(page, 'captions')], [numbers, numbers])
}

/** Resolves when this many tabs wait for the owner's lock. */
export const queued = (page, count) =>
  until(`${count} tabs wait`, async () => {
    const { pending } = await page.evaluate(() => navigator.locks.query())
    return pending.filter(({ name }) => name === 'tabmq/album').length === count
  })

/**
 * @param {string} release the name of the older version
 * @param {(t: any) => Promise<{ older: () => Promise<any>, newer: () => Promise<any> }>} tabsOf these open blank tabs
 * @param {{ closedFor: object, unsharedCode: string, refusal: RegExp }} expected what the older tabs say
 */
export function testUpdateFrom(release, tabsOf, { closedFor, unsharedCode, refusal }) {
  test(`two new tabs take over from busy tabs of ${release}, and nothing is lost`, LIMIT, async (t) => {
    const { older, newer } = await tabsOf(t)
    const owner = await adding(await older(), 1)
    const joined = await adding(await older(), 2)
    await album(joined, 'beginUpload')
    await album(owner, 'beginWork')

    const tabs = [await newer(), await newer()]
    await Promise.all(tabs.map((page) => album(page, 'open')))
    const roles = await Promise.all(tabs.map((page) => album(page, 'role')))
    assert.deepEqual(roles.toSorted(), ['joined', 'owner'])
    for (const page of [owner, joined]) {
      assert.deepEqual(await closes(page), closedFor)
      await assert.rejects(album(page, 'add', 9), /closed/)
    }
    assert.deepEqual(await album(owner, 'goOn'), { commit: 'refused', lent: 'refused', isSocketOpen: false })
    await assert.rejects(album(joined, 'destroy'), /open in another tab/)

    // The old tabs are still open, and must not inherit the cluster.
    await tabs[roles.indexOf('owner')].close()
    const last = tabs[roles.indexOf('joined')]
    await album(last, 'add', 3)
    await hasAll(last, [1, 2, 3])
    assert.deepEqual(await album(last, 'finishWork'), { sent: ['lent', 'sending'], likes: ['liked'] })
    assert.equal(await album(last, 'role'), 'owner')

    await album(last, 'destroy')
    assert.deepEqual(
      await last.evaluate(() => indexedDB.databases().then((all) => all.filter(({ name }) => name.includes('album')))),
      [],
    )
  })

  test(`a tab of ${release} is refused beside a newer one, whatever it asks for`, LIMIT, async (t) => {
    const { older, newer } = await tabsOf(t)
    const tab = await adding(await newer(), 1)
    const old = await older()
    await assert.rejects(album(old, 'open'), refusal)
    await assert.rejects(album(old, 'open', { config: { 'num.partitions': 7 } }), refusal)
    assert.deepEqual(await album(tab, 'closedFor'), { code: undefined, change: undefined })

    // A release can't be kept from taking the lock, but it loses it again.
    await album(old, 'open', { takeOver: true }).then(
      () => closes(old),
      (error) => assert.match(error.message, /version of tabmq|site was updated|closed/),
    )
    await album(tab, 'add', 2)
    await hasAll(tab, [1, 2])
    assert.equal(await album(tab, 'role'), 'owner')
  })

  test(`tabs that don't share take over from ${release} too, also from a tab that waits`, LIMIT, async (t) => {
    const { older, newer } = await tabsOf(t)
    const owner = await adding(await older(), 1, { tabs: 'exclusive' })
    const waiter = await older()
    const waited = album(waiter, 'open', { tabs: 'exclusive', wait: true }).then(
      () => closes(waiter),
      (error) => assert.match(error.message, /version of tabmq|site was updated|closed|open in another tab/),
    )
    await queued(owner, 1)

    const first = await newer()
    await first.evaluate(() => delete globalThis.SharedWorker)
    await adding(first, 2)
    assert.equal((await closes(owner)).code, unsharedCode)

    const second = await newer()
    await assert.rejects(album(second, 'open', { tabs: 'exclusive' }), /open in another tab/)
    const opening = album(second, 'open', { tabs: 'exclusive', wait: true })
    await until('the new tab waits', async () => {
      const { held, pending } = await second.evaluate(() => navigator.locks.query())
      const versions = held.filter(({ name }) => name.includes('/version/')).map(({ clientId }) => clientId)
      return pending.some(({ name, clientId }) => name === 'tabmq/album' && versions.includes(clientId))
    })
    await first.close()
    await Promise.all([opening, waited])
    await hasAll(second, [1, 2])
  })
}

/** For an older version whose data needs no upgrade. The parameters are as above. */
export function testFrozenTabsOf(release, tabsOf, { closedFor }) {
  test(`frozen tabs of ${release} lose the cluster, never keep it, and close when they wake up`, LIMIT, async (t) => {
    const { older, newer } = await tabsOf(t)
    const earlier = [await adding(await older(), 1), await adding(await older(), 2)]
    const resumes = await Promise.all(earlier.map(freeze))
    const first = await adding(await newer(), 3)
    const second = await adding(await newer(), 4)

    // The browser gives the lock to the frozen tab that has waited longest.
    await first.close()
    await album(second, 'add', 5)
    for (const resume of resumes) await resume()
    for (const page of earlier) assert.deepEqual(await closes(page), closedFor)
    await hasAll(second, [1, 2, 3, 4, 5])
    assert.equal(await album(second, 'role'), 'owner')
  })
}
