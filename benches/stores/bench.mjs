// tabmq beside other ways to keep a log in a browser, with both of Chromium's engines for IndexedDB.
//
// The clock starts after a first write. "256 outstanding" sends single records with 256 awaiting their ack. "Read back"
// reads and verifies the records that were written in batches. For tabmq, that includes joining a group.
//
// Raw puts and tabmq's clients run in the page. Packed chunks are stored by a worker, but their records come from the
// page and return to it. SQLite uses `opfs-sahpool` with the default pragmas, and its records stay in its worker.
import { ENGINES, callsOf, openChromium } from '../harness/browser.mjs'
import { median, ratio, whole } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'
import { shell } from '../harness/tools.mjs'

/** @typedef {keyof typeof import('./page.js')} Name */
/** @typedef {Map<string, number[]>} Results records per second of each round, by `${size} ${store} ${column}` */

/** @type {[Name, string][]} */
const STORES = [
  ['records', 'a raw put for each record'],
  ['chunks', 'packed chunks'],
  ['sqlite', 'SQLite on OPFS'],
  ['inMemory', 'tabmq in memory'],
  ['tabmq', '**tabmq**'],
]
const SIZES = { '100 B': 100, '1 KiB': 1024 }
const COLUMNS = ['one by one', '256 outstanding', 'batches of 1,000', 'read back']
const [SINGLY, OUTSTANDING, BATCHES, READ] = COLUMNS

export const prepare = () =>
  shell('cd benches/stores && npm install --no-package-lock --ignore-scripts --no-audit --no-fund --loglevel error')

export async function measure() {
  /** @type {Results[]} */
  const engines = []
  for (const engine of ENGINES) engines.push(await measureWith(engine))

  /** @param {(results: Results) => string} text */
  const cell = (text) => (text(engines[0]) ? engines.map(text).join(' / ') : '')
  /** @type {string[][]} */
  const rates = []
  /** @type {string[][]} */
  const ratios = []
  for (const size of Object.keys(SIZES)) {
    for (const [store, label] of STORES) {
      /** @param {(theirs: number[], ours: number[]) => string} text */
      const row = (text) => [
        `${size}: ${label}`,
        ...COLUMNS.map((column) =>
          cell((results) => {
            const [theirs, ours] = [store, 'tabmq'].map((name) => results.get(`${size} ${name} ${column}`))
            return theirs && ours ? text(theirs, ours) : ''
          }),
        ),
      ]
      rates.push(row((theirs) => whole(median(theirs))))
      if (store !== 'tabmq' && store !== 'inMemory') ratios.push(row(quotient))
    }
  }
  await report('stores-ratios', ["tabmq's rate divided by that of", ...COLUMNS], ratios)
  await report('stores-rates', ['records/s', ...COLUMNS], rates)
}

/**
 * The median of the rounds' ratios.
 * @param {number[]} theirs
 * @param {number[]} ours
 */
const quotient = (theirs, ours) => ratio(median(ours.map((rate, at) => rate / theirs[at])))

/** @param {(typeof ENGINES)[number]} engine */
async function measureWith(engine) {
  const browser = await openChromium(engine)
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(await browser.open())
  // So that the code is compiled before it is measured.
  for (const [store] of STORES) await call(store, { bytes: 100, batch: 1000, outstanding: 1, ms: sized(200, 1) })

  /** @type {Results} */
  const results = new Map()
  for (const round of rounds(5)) {
    for (const [size, bytes] of Object.entries(SIZES)) {
      progress(`${engine}, round ${round}, ${size}`)
      for (const [store] of STORES) {
        /**
         * @param {number} batch
         * @param {number} outstanding
         */
        const run = (batch, outstanding) => call(store, { bytes, batch, outstanding, ms: sized(400, 20) })
        /**
         * @param {string} column
         * @param {number} rate
         */
        const note = (column, rate) => {
          const key = `${size} ${store} ${column}`
          results.set(key, [...(results.get(key) ?? []), rate])
        }
        // A single record's time hardly depends on its size.
        if (bytes === 100) note(SINGLY, (await run(1, 1)).write)
        // The stores in a worker take one call at a time.
        if (bytes === 100 && (store === 'records' || store === 'tabmq')) note(OUTSTANDING, (await run(1, 256)).write)
        const { write, read } = await run(1000, 1)
        note(BATCHES, write)
        note(READ, read)
      }
    }
  }
  await browser.close()
  return results
}
