// A logout deletes its own cluster and no later work, whatever the other tabs are doing.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium } from '../../support/browser.mjs'
import { startRelease } from '../../support/storage/releases.mjs'
import { LIMIT, adding, album, closes, freeze, hasAll, queued } from '../../support/apps/updates.mjs'

async function tabsOf(t) {
  const site = await startRelease(t)
  const browser = await openChromium(t)
  return () => browser.open(site.blank)
}

test('a tab whose cluster was destroyed does not destroy the next one of its name', LIMIT, async (t) => {
  const openTab = await tabsOf(t)
  const stale = await adding(await openTab(), 1)
  const tab = await adding(await openTab(), 2)
  await album(tab, 'destroy')
  await closes(stale)

  await adding(tab, 3)
  await album(stale, 'destroy')
  await album(tab, 'close')
  await album(stale, 'destroy')
  await album(tab, 'open')
  await hasAll(tab, [3])
})

test('a tab that waits for a cluster gets a new one when the owner destroys it', LIMIT, async (t) => {
  const openTab = await tabsOf(t)
  const owner = await adding(await openTab(), 1, { tabs: 'exclusive' })
  const waiting = adding(await openTab(), 2, { tabs: 'exclusive', wait: true })
  await queued(owner, 1)
  await album(owner, 'destroy')
  await hasAll(await waiting, [2])
})

test("a joined tab's destroy rejects if the owner can't delete the data", { ...LIMIT, tags: ['more'] }, async (t) => {
  const openTab = await tabsOf(t)
  await adding(await openTab(), 1)
  const joined = await adding(await openTab(), 2)
  const blocker = await openTab()
  await blocker.evaluate(async () => {
    const request = indexedDB.open('tabmq/album')
    globalThis.database = await new Promise((resolve) => (request.onsuccess = () => resolve(request.result)))
  })
  await assert.rejects(album(joined, 'destroy'), /can't be deleted/)
  await blocker.close()
  await album(joined, 'destroy')
  assert.deepEqual(await joined.evaluate(() => indexedDB.databases()), [])
})

test('a joined tab closes if the owner ends in the middle of the deletion', LIMIT, async (t) => {
  const openTab = await tabsOf(t)
  const owner = await adding(await openTab(), 1)
  const joined = await adding(await openTab(), 2)
  const blocker = await openTab()
  await blocker.evaluate(async () => {
    const request = indexedDB.open('tabmq/album')
    const database = await new Promise((resolve) => (request.onsuccess = () => resolve(request.result)))
    Object.assign(globalThis, { database, asked: new Promise((resolve) => (database.onversionchange = resolve)) })
  })
  await owner.evaluate(async () => void (await import(String('/releases/uploads.js'))).destroy())
  await blocker.evaluate(() => globalThis.asked)
  await owner.close()
  assert.equal((await closes(joined)).code, 'closedHere')
})

test(
  'a destroy beside a frozen owner closes all tabs, and can be finished when that wakes up',
  { ...LIMIT, tags: ['more'] },
  async (t) => {
    const openTab = await tabsOf(t)
    const owner = await adding(await openTab(), 1)
    const others = [await adding(await openTab(), 2), await adding(await openTab(), 3)]
    await album(owner, 'beginUpload')
    const resume = await freeze(owner)

    // Whether the browser lets it succeed depends on what the owner was doing.
    await album(others[0], 'destroy').then(
      async () => assert.deepEqual(await others[0].evaluate(() => indexedDB.databases()), []),
      (error) => assert.match(error.message, /can't be deleted/),
    )
    for (const page of others) {
      await closes(page)
      await assert.rejects(album(page, 'add', 9), /closed/)
    }

    await resume()
    await closes(owner)
    await album(others[0], 'destroy')
    await hasAll(await adding(others[0], 4), [4])
  },
)
