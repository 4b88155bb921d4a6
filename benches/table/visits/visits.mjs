// A later visit of an app, with Dexie and with tabmq: from the navigation of a new tab, with all files in the HTTP
// cache, until every row is an object in memory. The server has all rows, so the outboxes are empty.
import { join } from 'node:path'
import { serve } from '../../../scripts/serve.mjs'
import { openChromium } from '../../harness/browser.mjs'
import { column, ratiosTo, sleep, spread, whole } from '../../harness/figures.js'
import { job, progress, report, sized } from '../../harness/job.mjs'
import { megabytesOf, slowDown } from '../../harness/processes.mjs'
import { makeRecords } from '../../harness/records.js'
import { fromRoot } from '../../harness/tools.mjs'
import { inTurns } from '../../harness/turns.mjs'
import { gzipped } from '../../sizes/weigh.mjs'

/**
 * @typedef {import('../page.js').Row} Row
 * @typedef {{ rows: Row[], shownMs: number, fill: (added: Row[]) => Promise<void> }} App
 * @typedef {Awaited<ReturnType<typeof openChromium>>} Browser
 * @typedef {import('playwright-core').JSHandle<App>} AppHandle
 */

const KINDS = ['dexie', 'tabmq']
const COUNTS = job.rows ? [job.rows] : sized([200, 20_000, 100_000], [200])
const SLOWER = 4
const FILL_STEP = 1000
/** The time in which the processes of a closed tab end, in ms. */
const PAUSE_MS = 500
/** Memory is read after this many ms, when a broker has done what it leaves for idle times. */
const SETTLE_MS = sized(3000, 0)
const DAY_SECONDS = 86_400

/** @type {Set<string>} */
const requested = new Set()
const site = await serve({
  mounts: { '/': job.dist, '/benches/': fromRoot('benches') },
  cacheSeconds: DAY_SECONDS,
  // Without a CSP, as most apps are served.
  headers: (url) => (requested.add(url), {}),
})

export async function measureVisits() {
  /** @type {Record<'usual' | 'slowed' | 'memory', string[][]>} */
  const lines = { usual: [], slowed: [], memory: [] }
  let downloads = [0, 0]

  for (const count of COUNTS) {
    const name = `${count.toLocaleString('en')} rows`
    const rows = makeRecords(count, 100).map(({ value }) => /** @type {Row} */ (JSON.parse(value)))
    const browser = await openChromium()
    progress(`filling ${name}`)
    downloads = []
    for (const kind of KINDS) downloads.push(await firstVisit(browser, kind, rows))

    const usual = await inTurns(name, 5, KINDS, (kind) => timeVisit(browser, kind, rows))
    lines.usual.push(line(`a visit with ${name}, ms`, usual, 'ms'))
    if (!job.rows) {
      const slowed = await inTurns(`${name}, slowed`, 3, KINDS, (kind) => timeVisit(browser, kind, rows, SLOWER))
      lines.slowed.push(line(`${name}, ${SLOWER} times slower processor, ms`, slowed, 'ms'))
      const memory = await inTurns(`${name}, memory`, 3, KINDS, (kind) => weighVisit(browser, kind))
      lines.memory.push(line(`memory with ${name}, MB`, memory, 'megabytes'))
    }
    await browser.close()
  }

  const [dexie, tabmq] = downloads
  const download = ['download, kB after gzip', whole(dexie / 1000), whole(tabmq / 1000), ratiosTo([tabmq], [dexie])]
  await report('table-visits', ['', 'Dexie', 'tabmq', 'of Dexie'], [...Object.values(lines).flat(), download])
}

/**
 * Opens an app in a new tab, and closes the tab after `work`.
 * @template T
 * @param {Browser} browser
 * @param {string} kind
 * @param {(app: AppHandle) => Promise<T>} work
 * @param {(navigate: () => Promise<unknown>) => Promise<unknown>} [around]
 */
async function visit(browser, kind, work, around = (navigate) => navigate()) {
  const page = await browser.newTab()
  const path = `/benches/table/visits/${kind}`
  // Nothing is evaluated in the page while it loads.
  const opened = page.waitForEvent('console', (message) => message.text() === 'open')
  await around(() => Promise.all([opened, page.goto(`${site.url}${path}.html`, { waitUntil: 'commit' })]))

  const app = await page.evaluateHandle((path) => /** @type {Promise<App>} */ (import(path)), `${path}.js`)
  const result = await work(app)
  await page.close()
  await sleep(PAUSE_MS)
  return result
}

/**
 * Stores the rows. Resolves with the bytes that the app has downloaded, after gzip.
 * @param {Browser} browser
 * @param {string} kind
 * @param {Row[]} rows
 */
async function firstVisit(browser, kind, rows) {
  requested.clear()
  await visit(browser, kind, async (app) => {
    for (let from = 0; from < rows.length; from += FILL_STEP)
      await app.evaluate(
        (app, added) => app.fill(JSON.parse(added)),
        JSON.stringify(rows.slice(from, from + FILL_STEP)),
      )
  })
  const files = [...requested].map((url) =>
    url.startsWith('/benches/') ? fromRoot(url.slice(1)) : join(job.dist, url),
  )

  // A browser may fill its caches of compiled code only at the second visit.
  await visit(browser, kind, async () => {})
  return (await Promise.all(files.map(gzipped))).reduce((sum, bytes) => sum + bytes)
}

/**
 * @param {Browser} browser
 * @param {string} kind
 * @param {Row[]} rows those that the app must show
 * @param {number} [slower] how many times slower the browser runs
 */
function timeVisit(browser, kind, rows, slower) {
  const read = async (/** @type {AppHandle} */ app) => {
    const [ms, shown] = await app.evaluate(
      ({ shownMs, rows }) => /** @type {const} */ ([shownMs, JSON.stringify(rows.toSorted((a, b) => a.id - b.id))]),
    )
    if (shown !== JSON.stringify(rows)) throw new Error(`The rows of ${kind} differ.`)
    if (requested.size > 0) throw new Error(`The HTTP cache lacked ${[...requested].join(', ')}.`)
    return { ms }
  }
  requested.clear()
  return visit(browser, kind, read, slower ? (navigate) => slowDown(browser, slower, navigate) : undefined)
}

/**
 * The memory that the app adds to the browser with an empty tab.
 * @param {Browser} browser
 * @param {string} kind
 */
function weighVisit(browser, kind) {
  const total = async () => {
    await sleep(SETTLE_MS)
    return (await browser.processes()).reduce((sum, { id }) => sum + megabytesOf(id), 0)
  }
  let before = 0
  return visit(
    browser,
    kind,
    async () => ({ megabytes: (await total()) - before }),
    async (navigate) => {
      before = await total()
      await navigate()
    },
  )
}

/**
 * @template {string} Field
 * @param {string} name
 * @param {Record<Field, number>[][]} results by kind and round
 * @param {Field} field
 */
function line(name, results, field) {
  const [dexie, tabmq] = results.map((rounds) => column(rounds, field))
  return [name, spread(dexie), spread(tabmq), ratiosTo(tabmq, dexie)]
}
