// What the first screen costs, and how smoothly the page runs: while many records are scrolled through, and while a
// generator produces.
import { serve } from '../../scripts/serve.mjs'
import { callsOf, openChromium, site } from '../harness/browser.mjs'
import { ratio, sleep, spread, whole } from '../harness/figures.js'
import { job, progress, report, rounds, sized } from '../harness/job.mjs'
import { fromRoot } from '../harness/tools.mjs'

const [RECORDS, RATE] = sized([1_000_000, 50_000], [10_000, 100])
const [SCROLL_MS, FIRST_MS, VIEW_MS] = sized([5000, 8000, 1500], [3000, 3000, 200]).map((ms) => ms * job.scale)
/** The generator's first seconds do not count. */
const WARM_UP_MS = sized(3000, 1)
const WHEEL_PX = 240
/** The demo's start, with the compiling of the wasm, does not count. */
const [SETTLE_MS, DEMO_MS] = sized([6000, 6000], [1, 500])
/** Addresses that every release knows. */
const VIEWS = ['produce', 'topics', 'records', 'groups', 'transactions', 'watch', 'cluster', 'code', 'share']

export async function measure() {
  await demo()
  await frames()
}

/** With `--dist`, that build and the checkout's take turns. */
async function demo() {
  const own = job.dist === fromRoot('dist') ? null : await serve({ mounts: { '/': fromRoot('dist') } })
  /** @type {number[][]} */ const [measured, checkout] = [[], []]
  for (const round of rounds(3)) {
    progress(`the demo, round ${round}`)
    measured.push(await cpuOfDemo(site.url))
    if (own) checkout.push(await cpuOfDemo(own.url))
  }
  await own?.close()
  const ratios = checkout.map((percent, at) => percent / measured[at])
  await report(
    'page-demo',
    ['the first screen with the demo', 'CPU time of the whole browser'],
    own
      ? [
          ['the build of `--dist`, % of a core', spread(measured)],
          ["the checkout's build, % of a core", spread(checkout)],
          ["the checkout's divided by the other's", spread(ratios, ratio)],
        ]
      : [['% of a core', spread(measured)]],
  )
}

/** In % of a core. @param {string} url */
async function cpuOfDemo(url) {
  const browser = await openChromium()
  const page = await browser.open()
  await page.goto(`${url}/?lang=en`)
  await page.waitForSelector('[data-demo=running]')
  await sleep(SETTLE_MS)
  const before = new Map((await browser.processes()).map(({ id, cpuTime }) => [id, cpuTime]))
  const begun = performance.now()
  await sleep(DEMO_MS)
  const seconds = (await browser.processes()).reduce((sum, { id, cpuTime }) => sum + cpuTime - (before.get(id) ?? 0), 0)
  const percent = (100 * 1000 * seconds) / (performance.now() - begun)
  await browser.close()
  return percent
}

async function frames() {
  const browser = await openChromium()
  const page = await browser.open('/?demo=off&lang=en#/records')
  await page.waitForFunction(() => document.body?.dataset.ready)
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  /** @param {string} view */
  const goTo = (view) => page.evaluate((view) => void (location.hash = `#/${view}`), view)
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

  await call('generate', RATE)
  await goTo('')
  await sleep(WARM_UP_MS)
  const first = await row('generator, the first screen', () => sleep(FIRST_MS))
  const all = await row('generator, all views in turn', async () => {
    for (const view of VIEWS) await goTo(view).then(() => sleep(VIEW_MS))
  })
  await browser.close()
  const header = ['', 'frames/s', 'long tasks', 'the longest, ms', 'acked, records/s', 'median latency, ms']
  await report('page', header, [scrolling, first, all])
}
