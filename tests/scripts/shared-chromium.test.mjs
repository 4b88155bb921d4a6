// The tests of a file share one Chromium, and leave nothing in it.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../support/browser.mjs'

/** @param {import('playwright-core').Page} page */
const stateOf = (page) =>
  page.evaluate(async () => ({
    databases: (await indexedDB.databases()).length,
    items: localStorage.length,
    cookie: document.cookie,
    hasScript: 'injected' in globalThis,
  }))
const EMPTY = { databases: 0, items: 0, cookie: '', hasScript: false }

test('a shared Chromium', async (t) => {
  const url = `${(await startSite(t)).url}/pages/blank.html`
  /** @type {import('playwright-core').Page} */
  let first
  let requests = 0

  await t.test("keeps a test's data while the test runs", async (t) => {
    first = await (await openChromium(t)).open(url)
    first.context().on('request', () => requests++)
    await first.evaluate(async () => {
      localStorage.item = document.cookie = 'a=1'
      await new Promise((resolve) => (indexedDB.open('one').onsuccess = resolve))
    })
    assert.deepEqual(await stateOf(first), { ...EMPTY, databases: 1, items: 1, cookie: 'a=1' })
  })

  await t.test('reaches the next test without pages, listeners and data, even at the same origin', async (t) => {
    const before = requests
    const browser = await openChromium(t)
    assert.ok(browser.context === first.context() && first.isClosed())
    assert.deepEqual(await stateOf(await browser.open(url)), EMPTY)
    assert.equal(requests, before)
    await browser.context.addInitScript('globalThis.injected = true')
  })

  await t.test('is replaced after a lasting change, and has one user at a time', async (t) => {
    const browser = await openChromium(t)
    assert.deepEqual(await stateOf(await browser.open(url)), EMPTY)
    assert.ok((await openChromium(t)).context !== browser.context)
  })
})
