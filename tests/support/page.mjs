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
  return page
}

const TABS = ['topics', 'records', 'groups', 'transactions', 'exchanges', 'queues', 'charts', 'network']

/** Goes to a view as a person would: by its entry, and in Inspect by its tab. @param {Page} page @param {string} view */
export async function goTo(page, view) {
  if (TABS.includes(view)) {
    if (!(await page.isVisible('.inspect-tabs'))) await page.click('[data-entry=inspect]')
    await page.click(`.inspect-tabs a[href="#/${view}"]`)
  } else if (['produce', 'lab'].includes(view)) {
    // Their links are in Play and Learn, whose own tests follow them.
    await page.evaluate((view) => void (location.hash = `#/${view}`), view)
  } else await page.click(`[data-entry=${view}]`)
  await page.waitForSelector(`main > tabmq-${view}${view === 'network' ? ', main > tabmq-kafka-cluster' : ''}`)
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
