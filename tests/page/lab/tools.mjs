// Helpers for tests of the Lab and its lessons.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { useCargoFolders } from '../../../scripts/lib/target.mjs'
import { MOTION, fromRoot, openChromium, startSite } from '../../support/browser.mjs'
import { becomes } from '../../support/page.mjs'
import { CATALOGUES } from '../../support/playground/catalogues.mjs'

/** @typedef {import('playwright-core').Page} Page */

export const lessonOf = async (id) => JSON.parse(await readFile(fromRoot(`www/lessons/${id}.json`), 'utf8'))
export const endOf = ({ steps }, step = steps.length) => steps.slice(0, step + 1).reduce((sum, { ms }) => sum + ms, 0)
export const shows = (page, step, run = 0) => page.waitForSelector(`.lesson[data-step="${step}"][data-run="${run}"]`)

/**
 * Opens the page at `hash`, with animations.
 * @param {import('node:test').TestContext} t
 * @param {string} hash
 */
export async function open(t, hash, lang = 'en') {
  const browser = await openChromium(t, { options: MOTION })
  return browser.open(`${(await startSite(t)).url}/?demo=off&storage=memory&lang=${lang}${hash}`)
}

/**
 * Plays a file with the native Lab, which `npm test native-lab` builds. Returns each run's digest.
 * @param {string} file
 */
export function nativeDigests(file) {
  const lab = join(useCargoFolders().target, 'debug/lab')
  return [...execFileSync(lab, [file], { encoding: 'utf8' }).matchAll(/, digest (\w+)/g)].map(([, digest]) => digest)
}

/**
 * Gives a page five frames a second. The Lab's clock keeps its speed, and draws the picture less often.
 * @param {Page} page
 */
export async function withFewFrames(page) {
  await page.evaluate(() => {
    window.requestAnimationFrame = (draw) => window.setTimeout(() => draw(performance.now()), 200)
    window.cancelAnimationFrame = (id) => clearTimeout(id)
  })
  return page
}

/**
 * Waits for a message on its way in the picture of queues. It looks at every frame, as a flight is short.
 * @param {Page} page
 */
export const seesFlight = (page) =>
  page.waitForFunction(() => document.querySelector('.qp .pic-flight')?.checkVisibility())

/**
 * The time on the clock, in ms.
 * @param {Page} page
 */
export const now = async (page) => Number(await page.getAttribute('[data-now]', 'data-now'))

/**
 * @param {Page} page
 * @param {number} ms
 */
export const reaches = (page, ms) => becomes(() => now(page), ms)

/**
 * Moves the scrubber.
 * @param {Page} page
 * @param {number} ms
 */
export async function scrub(page, ms) {
  await page.fill('tabmq-clock input[type=range]', String(ms))
  await page.waitForURL(new RegExp(`t=${ms}\\b`))
  await reaches(page, ms)
}

/** @param {Page} page */
export const overflows = (page) => page.evaluate(() => document.documentElement.scrollWidth > innerWidth)

/**
 * Chooses an entry of a lesson's menu.
 * @param {Page} page
 * @param {string} entry
 */
export async function fromMenu(page, entry) {
  await page.click('[data-do=menu]')
  await page.click(`#lesson-menu ${entry}`)
}

/**
 * Opens the lesson of a statement in the table of contents.
 * @param {Page} page
 * @param {string} statement
 */
export async function openStatement(page, statement) {
  await page.click(`.course-chapter:has([data-statement=${statement}]) > summary`)
  await page.click(`[data-statement=${statement}] h3 a`)
}

/**
 * Checks that a term of the lesson shows its explanation.
 * @param {Page} page
 * @param {string} lang
 * @param {string} term
 */
export async function explains(page, lang, term) {
  await page.focus(`.lesson-text [data-term=${term}]`)
  assert.ok((await page.innerText('.tip')).includes(CATALOGUES[lang].glossary[term].text))
  await page.keyboard.press('Escape')
}

/**
 * Checks that the log is left of the queue, and that the queue fits the window.
 * @param {Page} page
 */
export async function standSideBySide(page) {
  const [log, queue] = await Promise.all(['tabmq-picture', '.qp'].map((part) => page.locator(part).boundingBox()))
  assert.ok(log && queue && log.x + log.width <= queue.x && queue.y + queue.height <= 720)
}

/**
 * Fills a field of the open dialog, and presses Enter.
 * @param {Page} page
 * @param {string} name
 * @param {string} value
 */
export async function enter(page, name, value) {
  await page.fill(`dialog [name=${name}]`, value)
  await page.keyboard.press('Enter')
}

/**
 * Reloads, and waits for the same state of the run.
 * @param {Page} page
 */
export async function replays(page) {
  const digest = await page.getAttribute('[data-digest]', 'data-digest')
  await page.reload()
  await page.waitForSelector(`[data-digest="${digest}"]`)
}
