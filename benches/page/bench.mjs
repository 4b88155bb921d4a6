// How smoothly the page runs: while many records are scrolled through, and while a generator produces.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { sleep, spread, whole } from '../harness/figures.js'
import { job, progress, report, sized } from '../harness/job.mjs'

const [RECORDS, RATE] = sized([1_000_000, 50_000], [10_000, 100])
const [SCROLL_MS, CLUSTER_MS, VIEW_MS] = sized([5000, 8000, 1500], [3000, 3000, 200]).map((ms) => ms * job.scale)
/** The generator's first seconds do not count. */
const WARM_UP_MS = sized(3000, 1)
const WHEEL_PX = 240

export async function measure() {
  const browser = await openChromium()
  const page = await browser.open('/?demo=off&lang=en#/cluster')
  await page.waitForFunction(() => document.body?.dataset.ready)
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  /** @param {string} view */
  async function goTo(view) {
    await page.click(`nav a[href="#/${view}"]`)
    await page.waitForSelector(`tabmq-${view}`)
  }
  /** @param {string} what @param {() => Promise<unknown>} work */
  async function row(what, work) {
    progress(what)
    await call('begin')
    await work()
    const { perSecond, longTasks, load } = await call('end')
    const longest = longTasks.length > 0 ? whole(Math.max(...longTasks)) : ''
    return [
      what,
      spread(perSecond),
      longTasks.length,
      longest,
      ...(load ? [whole(load.rate), whole(load.latencyMs)] : ['', '']),
    ]
  }

  await call('showRecords', RECORDS)
  await page.hover('.virtual')
  const scrolling = await row(`scrolling ${whole(RECORDS)} records`, async () => {
    for (const end = performance.now() + SCROLL_MS; performance.now() < end;) await page.mouse.wheel(0, WHEEL_PX)
  })

  await goTo('cluster')
  await call('generate', RATE)
  await sleep(WARM_UP_MS)
  const cluster = await row('generator, the view Cluster', () => sleep(CLUSTER_MS))
  const views = await page.$$eval('nav a', (links) => links.map((link) => link.getAttribute('href')?.slice(2) ?? ''))
  const all = await row('generator, all views in turn', async () => {
    for (const view of views) await goTo(view).then(() => sleep(VIEW_MS))
  })
  await browser.close()
  const header = ['', 'frames/s', 'long tasks', 'the longest, ms', 'acked, records/s', 'median latency, ms']
  await report('page', header, [scrolling, cluster, all])
}
