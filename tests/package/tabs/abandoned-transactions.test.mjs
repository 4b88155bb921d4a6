// The transaction of a tab that has ended is aborted at once, and no other. Their timeouts are longer than these tests.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'

/** @typedef {import('playwright-core').Page} Page */

const LIMIT = { timeout: 120_000 }

/**
 * Opens the cluster in a tab, and resolves with its role.
 * @param {Page} page
 */
const openIn = (page) =>
  page.evaluate(async () => {
    const { open } = await import('/pages/scenario.js')
    const { CLUSTER } = await import('/pages/tabs/invoicing.js')
    return (await open(CLUSTER)).role
  })

/**
 * Calls a function of invoicing.js. The tab keeps the result.
 * @param {Page} page
 * @param {string} name
 * @param {...unknown} args
 */
const call = (page, name, ...args) =>
  page.evaluateHandle(
    async ({ name, args }) => (await import('/pages/tabs/invoicing.js'))[name](globalThis.cluster.kafka(), ...args),
    { name, args },
  )

/**
 * @param {Page} page
 * @param {string} topic
 * @param {number} count
 */
const committedIn = async (page, topic, count) => (await call(page, 'committed', topic, count)).jsonValue()

/** @param {import('node:test').TestContext} t */
async function tabOpener(t) {
  const site = await startSite(t)
  const browser = await openChromium(t)
  return async () => {
    const page = await browser.open(`${site.url}/pages/blank.html`)
    await openIn(page)
    return page
  }
}

test('the exactly-once recipe goes on after a reload, and a live producer keeps its transaction', LIMIT, async (t) => {
  const openTab = await tabOpener(t)
  const page = await openTab()
  await page.evaluate(async () => {
    const messages = [...'abcde'].map((value) => ({ value }))
    await globalThis.cluster.kafka().producer().send({ topic: 'orders', messages })
  })
  await call(page, 'invoiceUntil', 'b')

  /**
   * @param {string} who
   * @param {string} order
   */
  async function reloadAndGoOn(who, order) {
    await page.reload()
    const began = performance.now()
    await openIn(page)
    await call(page, 'invoiceUntil', order)
    t.diagnostic(`${who} went on ${Math.round(performance.now() - began)} ms after its reload`)
  }
  await reloadAndGoOn('a lone tab', 'c')

  const other = await openTab()
  const note = await call(other, 'beginNote', 'alive')
  await reloadAndGoOn('the owner', 'd')
  assert.equal(await other.evaluate(() => globalThis.cluster.role), 'owner')
  await reloadAndGoOn('a joined tab', 'e')

  await note.evaluate((transaction) => transaction.commit())
  assert.deepEqual(await committedIn(page, 'notes', 1), ['alive'])
  assert.deepEqual(await committedIn(page, 'invoices', 4), [...'abcd'])
})

test('a page in the back/forward cache keeps its transaction, until it is back and ends', LIMIT, async (t) => {
  const openTab = await tabOpener(t)
  const page = await openTab()
  const kept = await call(page, 'beginNote', 'cached')
  // Playwright turns the cache off, so the page gets the events alone.
  const send = (/** @type {string} */ type) =>
    page.evaluate((type) => dispatchEvent(new PageTransitionEvent(type, { persisted: true })), type)
  await send('pagehide')

  // This abort shows that the new owner has looked at the tabs.
  const owner = await openTab()
  const closed = await openTab()
  await call(closed, 'beginNote', 'closed')
  await closed.close()
  const admin = await owner.evaluateHandle(() => globalThis.cluster.kafka().admin())
  const stateOf = (/** @type {string} */ id) =>
    admin.evaluate(async (admin, id) => (await admin.describeTransactions([id])).transactions[0].state, id)
  await until('the closed tab has lost its transaction', async () => (await stateOf('closed')) === 'CompleteAbort')

  await send('pageshow')
  await kept.evaluate((transaction) => transaction.commit())
  assert.deepEqual(await committedIn(owner, 'notes', 1), ['cached'])

  await call(page, 'beginNote', 'back')
  await page.close()
  await until('the tab has lost its transaction', async () => (await stateOf('back')) === 'CompleteAbort')
})
