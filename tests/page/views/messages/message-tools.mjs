// What a user does in the message list and the viewer, beside an app whose clients use real sockets.
import { readFile } from 'node:fs/promises'
import amqplib from 'amqplib'
import { openChromium } from '../../../support/browser.mjs'
import { defer, tabmq, until } from '../../../support/node.mjs'
import { becomes, ready, says } from '../../../support/page.mjs'

/** @typedef {import('playwright-core').Page} Page */

export const MARKUP = '<img src=x>'

/**
 * Runs `tabmq --ui`, and opens its page.
 * @param {import('node:test').TestContext} t
 * @param {string} view
 * @param {string[]} flags
 */
export async function startApp(t, view, ...flags) {
  const { printed } = tabmq(
    t,
    '--port',
    '0',
    '--amqp-port',
    '0',
    '--stomp-port',
    '0',
    '--brokers',
    '1',
    '--ui',
    ...flags,
  )
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  const [url, amqpUrl, stompUrl] = [/the page is at (\S+)/, /(amqp:\S+)/, /((?:stomp|tcp):\S+)/].map(
    (pattern) => pattern.exec(printed.out)?.[1] ?? '',
  )
  const browser = await openChromium(t, { options: { viewport: { width: 1280, height: 800 } } })
  const page = await browser.open(`${url}&lang=en#/${view}`)
  await ready(page)
  /** @param {string} name */
  async function client(name) {
    const connection = await amqplib.connect(amqpUrl, { noDelay: true, clientProperties: { connection_name: name } })
    connection.on('error', () => {})
    defer(t, () => connection.close().catch(() => {}))
    return connection.createConfirmChannel()
  }
  return { page, client, amqpUrl, stompUrl }
}

/**
 * @param {Page} page
 * @param {string} hash
 */
export const visit = (page, hash) => page.evaluate((hash) => void (location.hash = hash), hash)

/**
 * The rows of a list, with `|` between their cells.
 * @param {Page} page
 * @param {string} list
 */
export const rows = (page, list) =>
  page.$$eval(`[data-list=${list}] .virtual-row .record-row`, (all) =>
    all.map((row) => [...row.children].map((cell) => cell.textContent.replace(/\s+/g, ' ').trim()).join(' | ')),
  )

/**
 * Waits until a list has these bodies.
 * @param {Page} page
 * @param {string} list
 * @param {string[]} bodies
 */
export const lists = (page, list, bodies) =>
  becomes(() => page.locator(`[data-list=${list}] .virtual-row .body bdi`).allTextContents(), bodies)

/**
 * Opens the message with this text.
 * @param {Page} page
 * @param {string} list
 * @param {string} text
 */
export async function pick(page, list, text) {
  // In one step, because a new message may take the row's place at any time.
  const click = (/** @type {HTMLElement[]} */ all, /** @type {string} */ text) => {
    const row = all.find((one) => one.textContent.includes(text))
    row?.click()
    return Boolean(row)
  }
  await until(`“${text}” is listed`, () => page.$$eval(`[data-list=${list}] .virtual-row`, click, text))
  await page.waitForSelector('tabmq-message')
}

/**
 * Waits until the history has these sentences.
 * @param {Page} page
 * @param {string[]} sentences
 */
export const tells = (page, sentences) =>
  becomes(() => page.locator('[data-history] li > :last-child').allTextContents(), sentences)

/**
 * Waits for a toast, and closes it.
 * @param {Page} page
 * @param {RegExp} words
 */
export async function toasts(page, words) {
  await says(page, '.toasts', words)
  await page.$$eval('.toast button', (all) => all.forEach((one) => /** @type {HTMLElement} */ (one).click()))
}

/**
 * Fills the topmost dialog, and presses its last button.
 * @param {Page} page
 * @param {Record<string, string>} values
 */
export async function submit(page, values = {}) {
  await page.waitForSelector('dialog .row.end')
  const dialog = page.locator('dialog').last()
  for (const [name, value] of Object.entries(values)) {
    const field = dialog.locator(`[name=${name}]`)
    await ((await field.evaluate((one) => one.localName)) === 'select' ? field.selectOption(value) : field.fill(value))
  }
  await dialog.locator('.row.end > :last-child').click()
  await page.waitForSelector('dialog .row.end', { state: 'detached' })
}

/**
 * Saves a list, and returns the file as an input takes it.
 * @param {Page} page
 * @param {string} list a selector
 * @param {string} format
 */
export async function saved(page, list, format) {
  await page.click(`${list} [data-do=save]`)
  const [download] = await Promise.all([page.waitForEvent('download'), page.click(`[data-format=${format}]`)])
  return { name: download.suggestedFilename(), mimeType: 'text/plain', buffer: await readFile(await download.path()) }
}

/**
 * @param {Page} page
 * @param {'text' | 'filter'} kind
 * @param {string} text
 */
export async function search(page, kind, text) {
  await page.selectOption('.find [name=kind]', kind)
  await page.fill('.find [name=text]', text)
  await page.click('[data-do=search]')
}
