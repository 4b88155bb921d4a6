// Helpers for tests of the page: open a view, go to another one, wait for a text or value.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import { fromRoot, resultFile, until } from './browser.mjs'
import { DeadlineError } from './pages/until.js'

/** @typedef {import('playwright-core').Page} Page */

/** Waits until the cluster is open and the first view is drawn, or the page says why it can't be opened. @param {Page} page */
export const ready = (page) =>
  page.waitForFunction(
    () => (document.body.dataset.ready && document.querySelector('main .view > *')) || document.body.dataset.failed,
  )

/**
 * Opens the page at a view, with its cluster open. The demo of a first visit is off by default.
 * @param {{ open: (url: string) => Promise<Page> }} browser @param {{ url: string }} site
 * @param {{ view?: string, query?: string }} [options]
 */
export async function openPage(browser, site, { view = 'network', query = 'demo=off&lang=en' } = {}) {
  const page = await browser.open(`${site.url}/?${query}#/${view}`)
  await ready(page)
  if (view === 'share') await page.waitForSelector('dialog tabmq-share > *')
  return page
}

/** The views of Inspect, by broker. */
const INSPECT = {
  kafka: ['traffic', 'topics', 'records', 'groups', 'schemas', 'network', 'charts', 'transactions'],
  rabbitmq: ['traffic/rabbitmq', 'queues', 'exchanges'],
  activemq: ['traffic/activemq', 'destinations', 'subscriptions'],
}
/** The path of each view of the open cluster. */
export const VIEWS = [
  ...['play', 'rabbitmq', 'activemq', 'produce', 'code', 'code/rabbitmq', 'code/activemq'],
  ...Object.values(INSPECT).flat(),
]
/** The elements whose tag is not their view's name. */
const TAGS = { network: ':is(tabmq-network, tabmq-kafka-cluster)', subscriptions: 'tabmq-jms-topics' }
/** The selector of a view's element. @param {string} name */
export const tagOf = (name) => TAGS[name] ?? `tabmq-${name}`

/** Closes the dialogs, which make the header inert. @param {Page} page */
export async function closeDialogs(page) {
  await page.waitForFunction(() => {
    for (const dialog of document.querySelectorAll('dialog')) dialog.close()
    return !document.querySelector('dialog') && !/^#\/share(?!.*scenario=)/.test(location.hash)
  })
}

/** Presses Pause or Resume in the header's menu. @param {Page} page */
export async function togglePause(page) {
  await page.click('.bar .more')
  await page.click('.pause')
  await page.keyboard.press('Escape')
}

/** Chooses a broker in the header, which keeps the entry. @param {Page} page @param {string} broker such as `rabbitmq` */
export async function switchTo(page, broker) {
  const link = `.broker-switch [data-switch=${broker}]`
  if (await page.isVisible(`${link}[aria-current]`)) return
  await page.click(link)
  await page.waitForSelector(`${link}[aria-current]`)
}

/**
 * Goes to a view as a person would: by its entry, the broker switch, and in Inspect by its tab. `share` and `cluster` are
 * dialogs, which open above the current view. A dialog that is open is closed first.
 * @param {Page} page @param {string} view as in the address, such as `topics`, `rabbitmq` or `code/activemq`
 */
export async function goTo(page, view) {
  await closeDialogs(page)
  if (view === 'share' || view === 'cluster') {
    const button = view === 'share' ? '[data-entry=share]' : '[data-slot=cluster] button'
    await page.waitForSelector(button, { state: 'attached' })
    if (!(await page.isVisible(button))) await page.click('.bar .more')
    await page.click(button)
    return void (await page.waitForSelector('dialog .dialog-parts > *'))
  }
  const [name, param] = view.split('/')
  const inspected = Object.keys(INSPECT).find((broker) => INSPECT[broker].includes(view))
  if (['produce', 'lab'].includes(view)) {
    // Their links are in Play and Learn, whose own tests follow them.
    await page.evaluate((view) => void (location.hash = `#/${view}`), view)
  } else {
    const entry = inspected ? 'inspect' : view in INSPECT ? 'play' : name
    const broker = inspected ?? (view in INSPECT ? view : (param ?? 'kafka'))
    if (!inspected || !(await page.isVisible('.inspect-tabs'))) await page.click(`[data-entry=${entry}]`)
    await page.waitForSelector(`[data-entry=${entry}][aria-current]`)
    if (await page.isVisible('.broker-switch')) await switchTo(page, broker)
    if (['charts', 'transactions'].includes(view) && !(await page.isVisible('.inspect-views')))
      await page.click('.inspect-tabs a[href="#/network"]')
    if (inspected) await page.locator(`.inspect-tabs a[href="#/${view}"]`).last().click()
  }
  await page.waitForSelector(`main > ${tagOf(name)}`)
}

/**
 * Runs in the page, and looks for a text for half a second. Each look from the test would take 9 ms of CPU time.
 */
async function watchText({ selector, words }) {
  for (const end = performance.now() + 500; performance.now() < end;) {
    const element = document.querySelector(selector)
    if (element && words.test(element.textContent.replace(/\s+/g, ' ').trim())) return true
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
  return false
}

/**
 * Waits until the text of the first element at `selector` matches. The page may draw it a frame after the event.
 * @param {Page} page @param {string} selector @param {RegExp} words @param {{ timeoutMs?: number }} [limits]
 */
export async function says(page, selector, words, limits) {
  let said = ''
  await until(
    () => `${selector} says ${words}; it says: ${said.slice(0, 2000)}`,
    async () => {
      if (await page.evaluate(watchText, { selector, words }).catch(() => false)) return true
      // Only a locator knows Playwright's own selectors, and looks into shadow roots.
      const [text] = await page.locator(selector).allTextContents()
      // Line breaks and several spaces in the source look like one space.
      said = text?.replace(/\s+/g, ' ').trim() ?? '(it is not there)'
      return text !== undefined && words.test(said)
    },
    limits,
  )
}

/** Waits until `probe` returns the wanted value. A failure shows the difference. @param {() => unknown} probe @param {unknown} wanted */
export async function becomes(probe, wanted) {
  let found
  const same = until('it is as wanted', async () => isDeepStrictEqual((found = await probe()), wanted))
  await same.catch((error) => {
    if (!(error instanceof DeadlineError)) throw error
    assert.deepEqual(found, wanted)
  })
}

/**
 * Presses the Cancel button of a job as soon as its progress bar is beyond a number and its note has these words. On a fast
 * machine a click from the test would come too late. Call it before the job begins.
 * @param {Page} page @param {string} name of the note @param {{ beyond?: number, words?: string }} [when]
 */
export const cancelWhen = (page, name, { beyond = 0, words = '' } = {}) =>
  page.evaluate(
    ({ name, beyond, words }) => {
      const watch = new MutationObserver(() => {
        const note = document.querySelector(`[data-note=${name}]`)
        const bar = note?.parentElement.querySelector('progress')
        if (!bar?.hasAttribute('value') || bar.value <= beyond || !note.textContent.includes(words)) return
        watch.disconnect()
        note.parentElement.querySelector('button').click()
      })
      watch.observe(document.body, { attributes: true, characterData: true, childList: true, subtree: true })
    },
    { name, beyond, words },
  )

/**
 * Takes a screenshot for people, after all animations. It is not part of the test, and is taken only if
 * TABMQ_SCREENSHOTS is set. @param {Page} page @param {string} name
 */
export async function picture(page, name) {
  await page.evaluate(() => scrollTo(0, 0))
  if (!process.env.TABMQ_SCREENSHOTS) return
  await page.screenshot({ path: await resultFile(name), fullPage: true, animations: 'disabled' }).catch((error) => {
    if (error.name !== 'TimeoutError') throw error
  })
}

/**
 * The accessibility errors that axe finds. Waits for the end of animations first, because axe measures contrasts.
 * @param {Page} page @param {Record<string, { enabled: boolean }>} [rules] beside those that are on anyway
 * @returns {Promise<string[]>}
 */
export async function violations(page, rules = {}) {
  if (!(await page.evaluate(() => 'axe' in globalThis)))
    await page.evaluate(await readFile(fromRoot('node_modules/axe-core/axe.min.js'), 'utf8'))
  const found = await page.evaluate(async (rules) => {
    const ending = document
      .getAnimations()
      .filter((animation) => Number.isFinite(Number(animation.effect?.getComputedTiming().endTime)))
    await Promise.allSettled(ending.map((animation) => animation.finished))
    // Describing and transferring the nodes that pass takes longer than checking them.
    const options = { rules, resultTypes: ['violations'], selectors: false }
    return (await /** @type {any} */ (globalThis).axe.run(options)).violations
  }, rules)
  return found.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`)
}

/** A link with all brokers and virtual hosts. Share stays open. @param {Page} page */
export async function wholeLinkMadeIn(page) {
  await goTo(page, 'share')
  await page.check('dialog [name=whole]')
  await page.click('dialog [data-do=link]')
  return page.inputValue('dialog [name=link]')
}

/**
 * @param {Page} page
 * @param {string} hash
 */
export const visit = (page, hash) => page.evaluate((hash) => (location.hash = hash), hash)

/**
 * Clicks, and returns the path of the file that the page saves.
 * @param {Page} page
 * @param {string} button
 */
export async function saved(page, button) {
  const [download] = await Promise.all([page.waitForEvent('download'), page.click(button)])
  return download.path()
}
