// What a user does in the views of queues, for any of their clients.
import { openChromium, startSite } from '../../support/browser.mjs'
import { becomes, openPage } from '../../support/page.mjs'

/** @typedef {import('playwright-core').Page} Page */

export const SENTENCE = '[data-sentence]'
export const MARKUP = '<img src=x>'

/** @param {import('node:test').TestContext} t */
export async function open(t, { view = 'rabbitmq', query = '', reducedMotion = 'reduce' } = {}) {
  const browser = await openChromium(t, { options: { reducedMotion, viewport: { width: 1280, height: 720 } } })
  return openPage(browser, await startSite(t), { view, query: `lang=en&${query}` })
}

export const texts = async (/** @type {Page} */ page, /** @type {string} */ selector) =>
  (await page.locator(selector).allTextContents()).map((text) => text.trim())
export const waitsIn = (page, queue, wanted) => becomes(() => texts(page, `[data-node="queue:${queue}"] li`), wanted)
export const holds = (page, name, wanted) =>
  becomes(() => texts(page, `.qp-consumer:has([data-menu=${name}]) li:not(.done)`), wanted)

/** @param {Page} page @param {string} name of the card @param {string} action */
export async function choose(page, name, action) {
  await page.click(`[data-menu="${name}"]`)
  await page.click(`[data-menu-do=${action}]`)
}

/** Fills the open dialog, and presses its last button. @param {Page} page @param {Record<string, string>} values */
export async function submit(page, values = {}) {
  for (const [name, value] of Object.entries(values)) {
    const field = page.locator(`dialog [name=${name}]`)
    await ((await field.evaluate((one) => one.localName)) === 'select' ? field.selectOption(value) : field.fill(value))
  }
  await page.click('dialog .row.end > :last-child')
  await page.waitForSelector('dialog', { state: 'detached' })
}
