// How smoothly the map draws 30 services, beside Play's picture under the same load, and whether its memory grows.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { column, figure, ratio, spread } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

const [CHAINS, RATE] = sized([10, 500], [1, 10])
const [SETTLE_MS, WATCH_MS] = sized([2000, 4000], [1, 300])

export async function measure() {
  const browser = await openChromium()
  const page = await browser.open('/?demo=off&lang=en#/map')
  await page.waitForSelector('.map-canvas')
  const devtools = await page.context().newCDPSession(page)
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  await call('build', CHAINS, RATE)

  /**
   * @param {string} hash
   * @param {string} selector
   */
  async function watch(hash, selector) {
    await page.evaluate((hash) => void (location.hash = hash), hash)
    await page.locator(selector).first().waitFor()
    await call('watch', SETTLE_MS)
    return call('watch', WATCH_MS)
  }
  /** @type {Awaited<ReturnType<typeof watch>>[]} */
  const play = []
  /** @type {Awaited<ReturnType<typeof watch>>[]} */
  const map = []
  /** @type {Awaited<ReturnType<typeof watch>>[]} */
  const playHandled = []
  /** @type {Awaited<ReturnType<typeof watch>>[]} */
  const mapHandled = []
  /** @type {number[]} */
  const heaps = []
  /** @type {number[]} */
  const nodes = []
  for (const round of rounds(4)) {
    progress(`round ${round}`)
    play.push(await watch('#/play/orders0', '.pic-cell'))
    map.push(await watch('#/map', '.map-service'))
    await call('useHandlers', true)
    playHandled.push(await watch('#/play/orders0', '.pic-cell'))
    mapHandled.push(await watch('#/map', '.map-service'))
    await call('useHandlers', false)
    await devtools.send('HeapProfiler.collectGarbage')
    heaps.push((await devtools.send('Runtime.getHeapUsage')).usedSize / 1e6)
    nodes.push((await devtools.send('Memory.getDOMCounters')).nodes)
  }
  await browser.close()
  await report(
    'map',
    [`${CHAINS * 3} services on three Kafka brokers`, ''],
    [
      ['Play, frames/s', spread(column(play, 'frames'))],
      ['the map, frames/s', spread(column(map, 'frames'))],
      [
        "the map's frame rate, relative to Play",
        spread(
          map.map(({ frames }, at) => frames / play[at].frames),
          ratio,
        ),
      ],
      [
        `the same, with handlers in ${CHAINS} services`,
        spread(
          mapHandled.map(({ frames }, at) => frames / playHandled[at].frames),
          ratio,
        ),
      ],
      ['sent, messages/s', spread(column(map, 'sent'))],
      ['completed, messages/s', spread(column(map, 'completed'))],
      ['sent with handlers, messages/s', spread(column(mapHandled, 'sent'))],
      ['completed with handlers, messages/s', spread(column(mapHandled, 'completed'))],
      ["the page's heap after each round, MB", heaps.map(figure).join('; ')],
      ['DOM nodes of both views after each round', nodes.map(figure).join('; ')],
    ],
  )
}
