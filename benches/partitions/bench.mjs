// What many partitions cost: to create them, when they are idle, and in throughput.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { column, sleep, spread } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

const [SETTLE_MS, IDLE_MS, LOAD_MS] = sized([1000, 3000, 2000], [1, 300, 200])

export async function measure() {
  const browser = await openChromium()
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(await browser.open())
  const rows = []
  for (const partitions of sized([1, 100, 1000], [10])) {
    const results = []
    for (const round of rounds(1)) {
      progress(`${partitions} partitions, round ${round}`)
      const created = await call('open', partitions)
      await sleep(SETTLE_MS)
      const before = new Map((await browser.processes()).map(({ id, cpuTime }) => [id, cpuTime]))
      await sleep(IDLE_MS)
      const seconds = (await browser.processes()).reduce(
        (sum, { id, cpuTime }) => sum + cpuTime - (before.get(id) ?? 0),
        0,
      )
      results.push({ created, idle: (100 * 1000 * seconds) / IDLE_MS, rate: await call('throughput', LOAD_MS) })
      await call('destroy')
    }
    const cells = [column(results, 'created'), column(results, 'idle'), column(results, 'rate')]
    rows.push([partitions.toLocaleString('en'), ...cells.map((values) => spread(values))])
  }
  await browser.close()
  await report('partitions', ['partitions', 'created and written to, ms', 'idle, % of a core', 'records/s'], rows)
}
