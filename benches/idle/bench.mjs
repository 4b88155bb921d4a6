// What a cluster costs while nothing happens, beside workers that only exchange as many messages.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { sleep, spread } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

const [SETTLE_MS, IDLE_MS] = sized([4000, 5000], [1, 300])
const MANY = sized(1000, 10)

/** @typedef {import('../harness/browser.mjs').Call<typeof import('./page.js')>} Call */

const tenths = (/** @type {number} */ load) => load.toFixed(1)

export async function measure() {
  const rows = []
  for (const profile of /** @type {const} */ (['lab', 'kafka'])) {
    /** @type {((call: Call) => Promise<void>)[]} */
    const starts = [
      (call) => call('cluster', profile, 3),
      (call) => call('cluster', profile, MANY),
      (call) => call('bareWorkers', profile),
    ]
    /** @type {number[][]} */
    const loads = starts.map(() => [])
    for (const round of rounds(3)) {
      progress(`${profile}, round ${round}`)
      for (const [at, start] of starts.entries()) loads[at].push(await loadAfter(start))
    }
    rows.push([`\`${profile}\``, ...loads.map((own) => spread(own, tenths))])
  }
  const empty = []
  for (const round of rounds(3)) {
    progress(`an empty page, round ${round}`)
    empty.push(await loadAfter(async () => {}))
  }
  rows.push(['an empty page', '', '', spread(empty, tenths)])
  await report('idle', ['% of a core', '3 partitions', '1,000 partitions', 'bare workers'], rows)
}

/** The % of a core that all of the browser's processes take. @param {(call: Call) => Promise<void>} start */
async function loadAfter(start) {
  const browser = await openChromium()
  await start(callsOf(await browser.open()))
  await sleep(SETTLE_MS)
  const before = new Map((await browser.processes()).map(({ id, cpuTime }) => [id, cpuTime]))
  await sleep(IDLE_MS)
  const after = await browser.processes()
  await browser.close()
  const seconds = after.reduce((sum, { id, cpuTime }) => sum + cpuTime - (before.get(id) ?? 0), 0)
  return (100 * 1000 * seconds) / IDLE_MS
}
