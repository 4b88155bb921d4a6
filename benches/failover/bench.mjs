// How long partitions take no records after their leader was killed.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { column, spread } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

/** A round of `kafka` waits ten seconds for timeouts. */
const CASES = /** @type {const} */ ([
  { profile: 'lab', partitions: 10, isController: false, count: 5 },
  { profile: 'lab', partitions: 10, isController: true, count: 3 },
  { profile: 'lab', partitions: sized(1000, 70), isController: false, count: 3 },
  { profile: 'kafka', partitions: 10, isController: false, count: 1 },
])

export async function measure() {
  const browser = await openChromium()
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(await browser.open())
  const rows = []
  for (const { profile, partitions, isController, count } of CASES) {
    const killed = isController ? 'the controller' : 'another broker'
    await call('open', profile, partitions)
    const results = []
    for (const round of rounds(count)) {
      progress(`${profile}, ${partitions} partitions, ${killed}, round ${round}`)
      results.push(await call('kill', isController))
    }
    await call('destroy')
    const times = [column(results, 'first'), column(results, 'last')].map((ms) => spread(ms))
    rows.push([`\`${profile}\``, partitions.toLocaleString('en'), killed, results.length, ...times])
  }
  await browser.close()
  await report('failover', ['profile', 'partitions', 'killed', 'rounds', 'first ack, ms', 'last ack, ms'], rows)
}
