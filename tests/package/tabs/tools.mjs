// Drives tabs that share a cluster.
import assert from 'node:assert/strict'
import { openWholeChromium, startSite, until } from '../../support/browser.mjs'

/** @typedef {import('playwright-core').Page} Page */

/**
 * Opens several tabs with the cluster, one after the other. The first one is the owner.
 * @param {import('node:test').TestContext} t
 * @param {number} count
 */
export async function openTabs(t, count) {
  const site = await startSite(t)
  const browser = await openWholeChromium(t)
  /** @type {Page[]} */
  const tabs = []
  for (let n = 0; n < count; n++) {
    const page = await browser.open(`${site.url}/pages/blank.html`)
    assert.equal(await openIn(page), n === 0 ? 'owner' : 'joined')
    tabs.push(page)
  }
  return { site, browser, tabs }
}

/**
 * @param {Page} page
 * @param {object} [options]
 */
export const openIn = (page, options = {}) =>
  page.evaluate(async (options) => {
    const { open } = await import('/pages/tabs/tabs.js')
    return (await open(options)).role
  }, options)

/** @param {Page} page */
export const createOrders = (page) => page.evaluate(async () => (await import('/pages/tabs/tabs.js')).createOrders())

/**
 * @param {Page} page
 * @param {string} tab
 */
export const startLoad = (page, tab) =>
  page.evaluate(async (tab) => (await import('/pages/tabs/tabs.js')).startLoad(tab), tab)
/** @param {Page} page */
export const endLoad = (page) => page.evaluate(async () => (await import('/pages/tabs/tabs.js')).endLoad())
/** @param {Page} page */
const acked = (page) => page.evaluate(() => /** @type {any} */ (globalThis).load.acked.length)
/** @param {Page} page */
export const role = (page) => page.evaluate(() => /** @type {any} */ (globalThis).cluster.role)
/** @param {Page} page */
export const ownersSeen = (page) =>
  page.evaluate(() => /** @type {any} */ (globalThis).owners.map(({ type, here, reason }) => ({ type, here, reason })))
/** @param {Page} page */
export const readAll = (page) => page.evaluate(async () => (await import('/pages/tabs/tabs.js')).readAll())

/**
 * Waits until `more` more records are acked in a tab.
 * @param {Page} page
 * @param {number} more
 */
export async function moreAcked(page, more) {
  const before = await acked(page)
  await until(`${more} more records are acked`, async () => (await acked(page)) >= before + more, { timeoutMs: 60_000 })
}

/**
 * Checks that every acked record is there once, and that the records of each key are in the order of their sends.
 * @param {{ key: string, value: string, partition: number, offset: number }[]} records
 * @param {string[]} acked
 */
export function checkRecords(records, acked) {
  const values = records.map(({ value }) => value)
  assert.equal(new Set(values).size, values.length, 'a record is there twice')
  const there = new Set(values)
  assert.deepEqual(
    acked.filter((value) => !there.has(value)),
    [],
    'acked records are missing',
  )
  const inOrder = records.toSorted((a, b) => a.partition - b.partition || a.offset - b.offset)
  for (const key of new Set(records.map(({ key }) => key))) {
    const numbers = inOrder.filter((record) => record.key === key).map(({ value }) => Number(value.split(':')[1]))
    assert.deepEqual(
      numbers,
      numbers.toSorted((a, b) => a - b),
      `key ${key} is out of order`,
    )
  }
}
