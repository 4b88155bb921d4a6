// What a cluster costs while nothing happens, beside an empty page.
//
// The cluster has the `lab` profile, and a topic with three replicas and one record per partition. Each of 3 rounds
// waits 8 s for the cluster to sleep, and then measures for 10 s.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { sleep, spread } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

const [SETTLE_MS, IDLE_MS] = sized([8000, 10000], [1, 300])
const MANY = sized(1000, 10)

/** @typedef {import('../harness/browser.mjs').Call<typeof import('./page.js')>} Call */

const tenths = (/** @type {number} */ load) => load.toFixed(1)

/** @type {[string, (call: Call) => Promise<void>][]} */
const SETUPS = [
  ['an empty page', async () => {}],
  ['3 partitions', (call) => call('cluster', 3, false)],
  ['1,000 partitions', (call) => call('cluster', MANY, false)],
  ['3 partitions, and a consumer that waits', (call) => call('cluster', 3, true)],
]

export async function measure() {
  /** @type {number[][]} */
  const loads = SETUPS.map(() => [])
  for (const round of rounds(3)) {
    progress(`round ${round}`)
    for (const [at, [, start]] of SETUPS.entries()) loads[at].push(await loadAfter(start))
  }
  await report(
    'idle',
    ['', '% of a core'],
    SETUPS.map(([name], at) => [name, spread(loads[at], tenths)]),
  )
}

/**
 * The % of a core that all of the browser's processes take.
 * @param {(call: Call) => Promise<void>} start
 */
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
