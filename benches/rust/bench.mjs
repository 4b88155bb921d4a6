// The Rust API's rates, as ratios to those of the JavaScript API.
//
// Each API writes 200 batches of 1,000 records of 100 B, and reads them one at a time in a consumer group. They take
// turns for 7 rounds after a warm-up round.
import { buildExample } from '../../scripts/lib/wasm.mjs'
import { callsOf, openChromium } from '../harness/browser.mjs'
import { median, ratio, spread, whole } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

const RECORDS = 1000

export const prepare = () => buildExample('workload', 'release', 'dist-test/bench-rust')

export async function measure() {
  const batches = sized(200, 3)
  const browser = await openChromium()
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(await browser.open())
  /** @type {{ js: number[], rust: number[] }[]} */
  const results = []
  for (const round of [0, ...rounds(7)]) {
    progress(round === 0 ? 'warming up' : `round ${round}`)
    const times = { js: await call('inJavaScript', batches, RECORDS), rust: await call('inRust', batches, RECORDS) }
    if (round > 0) results.push(times)
  }
  await browser.close()
  /** @param {number[]} times */
  const rate = (times) => whole((batches * RECORDS * 1000) / median(times))
  const rows = ['write', 'read'].map((name, at) => [
    name,
    rate(results.map(({ js }) => js[at])),
    rate(results.map(({ rust }) => rust[at])),
    spread(
      results.map(({ js, rust }) => js[at] / rust[at]),
      ratio,
    ),
  ])
  await report('rust', ['records/s', 'JavaScript', 'Rust', 'of JavaScript'], rows)
}
