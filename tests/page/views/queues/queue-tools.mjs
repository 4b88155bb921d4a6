// What a user does in the views of queues, for any of their clients.
import { openChromium, startSite } from '../../../support/browser.mjs'
import { becomes, openPage } from '../../../support/page.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { fill, submit } from '../../../support/playground/forms.mjs'

/** @typedef {import('playwright-core').Page} Page */

export const SENTENCE = '[data-sentence]'
export const MARKUP = '<img src=x>'

/** @param {import('node:test').TestContext} t */
export async function open(t, { view = 'rabbitmq', query = '', options = {}, oneBroker = false } = {}) {
  const browser = await openChromium(t, { options })
  return openPage(oneBroker ? withOneBroker(browser) : browser, await startSite(t), { view, query: `lang=en&${query}` })
}

export const texts = async (/** @type {Page} */ page, /** @type {string} */ selector) =>
  (await page.locator(selector).allTextContents()).map((text) => text.trim())
/**
 * The selector of a consumer's card.
 * @param {string} name
 */
export const card = (name) => `.qp-consumer:has([data-menu="${name}"])`
export const running = (/** @type {Page} */ page, /** @type {number} */ count) =>
  becomes(() => page.locator('.qp-consumer.running').count(), count)
export const waitsIn = (page, queue, wanted) => becomes(() => texts(page, `[data-node="queue:${queue}"] li`), wanted)
export const holds = (page, name, wanted) => becomes(() => texts(page, `${card(name)} li:not(.done)`), wanted)
/** Waits for the last messages that a consumer has finished, the oldest first. */
export const hasDone = (page, name, wanted) =>
  becomes(
    () => texts(page, `${card(name)} li.done`),
    wanted.map((text) => `✓ ${text}`),
  )

/**
 * Calls the management API through the page.
 * @param {Page} page
 * @param {[method: string, path: string, body?: object]} call
 */
export const api = (page, ...call) =>
  page.evaluate(
    async ([module, call]) => (await import(String(module))).server.api(...call),
    ['/js/queues/server.js', call],
  )

/**
 * The rows of a table, without their actions.
 * @param {Page} page
 * @param {string} panel
 */
export const table = (page, panel) =>
  page.$$eval(`[data-panel=${panel}] tbody tr`, (all) =>
    all.map((row) =>
      [...row.children]
        .flatMap((cell) => (cell.querySelector('button.small') ? [] : cell.textContent.trim() || []))
        .join(' | '),
    ),
  )

/**
 * The action or the card of the button that has the focus.
 * @param {Page} page
 */
export const focused = (page) =>
  page.evaluate(
    () => document.activeElement.getAttribute('data-do') ?? document.activeElement.getAttribute('data-menu'),
  )

/**
 * @param {Page} page
 * @param {string} name of the card
 * @param {string} action
 */
export async function choose(page, name, action) {
  await page.click(`[data-menu="${name}"]`)
  await page.click(`[data-menu-do=${action}]`)
}

/**
 * Adds a queue, exchange, destination, consumer or producer.
 * @param {Page} page
 * @param {string} kind
 * @param {Record<string, string | boolean>} values
 */
export async function add(page, kind, values = {}) {
  await page.click(`[data-do=add-${kind}]`)
  await submit(page, values)
}

/**
 * Adds a consumer to an app's cluster, and agrees that it takes messages.
 * @param {Page} page
 * @param {Record<string, string>} values
 */
export async function addInApp(page, values = {}) {
  await page.click('[data-do=add-consumer]')
  await fill(page, 'dialog', values)
  await page.click('dialog .primary')
  await page.click('dialog .danger')
  await page.waitForSelector('dialog', { state: 'detached' })
}

/**
 * Sets fields of Play's form, and sends each text.
 * @param {Page} page
 * @param {Record<string, string | boolean>} fields
 * @param {string[]} messages
 */
export async function send(page, fields, ...messages) {
  await fill(page, '.play-form', fields)
  for (const text of messages) {
    await page.fill('[name=message]', text)
    await page.keyboard.press('Enter')
  }
}

/**
 * Drags with the mouse from a card's handle to an element.
 * @param {Page} page
 * @param {string} node such as `exchange:logs`
 * @param {string} target a selector
 */
export async function drag(page, node, target) {
  await page.waitForSelector(target)
  await page.hover(`[data-node="${node}"] [data-handle]`)
  await page.mouse.down()
  await page.hover(target)
  await page.mouse.up()
}

/**
 * Opens the page on the café of `view`, without any first setup.
 * @param {import('node:test').TestContext} t
 * @param {'rabbitmq' | 'activemq'} view
 */
export async function openCafe(t, view = 'rabbitmq') {
  const page = await open(t, { view, query: 'demo=off' })
  await page.click('tabmq-presets button')
  await page.click('[data-preset=cafe]')
  await page.waitForSelector('dialog', { state: 'detached' })
  await running(page, view === 'rabbitmq' ? 3 : 4)
  return page
}
