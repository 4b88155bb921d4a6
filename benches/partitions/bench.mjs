// What many partitions cost: to create them, for one record, in throughput, and to open them again.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { column, figure, median, ratio, sleep, spread, whole } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

const [SETTLE_MS, RECORDS, SENDS] = sized([2000, 200, 200], [1, 3, 3])
const PARTITIONS = sized([1, 3, 100, 1000], [1, 10])

/** @typedef {Record<'created' | 'latency' | 'rate' | 'reopened' | 'bareRate' | 'bareReopened', number>} Figures */

export async function measure() {
  /** @type {Figures[][]} */
  const results = PARTITIONS.map(() => [])
  for (const round of rounds(3))
    for (const [at, partitions] of PARTITIONS.entries()) {
      progress(`${partitions} partitions, round ${round}`)
      results[at].push(await measureWith(partitions))
    }
  /** @type {string[][]} */
  const bareRows = []
  const rows = results.map((own, at) => {
    /** The median, and the ratios to one partition. @param {keyof Figures} field */
    const compared = (field, format = whole) => {
      const ratios = own.map((figures, round) => figures[field] / results[0][round][field])
      return [format(median(column(own, field))), at === 0 ? '' : spread(ratios, ratio)]
    }
    const name = PARTITIONS[at].toLocaleString('en')
    const ofBare = spread(
      own.map(({ rate, bareRate }) => rate / bareRate),
      ratio,
    )
    const limits = own.map(({ bareRate }, round) => {
      const one = results[0][round]
      return 1 / (1 + one.rate * (1 / bareRate - 1 / one.bareRate))
    })
    const limit = at === 0 ? '' : spread(limits, ratio)
    bareRows.push([name, ...compared('bareRate'), ofBare, limit, whole(median(column(own, 'bareReopened')))])
    return [
      name,
      whole(median(column(own, 'created'))),
      ...compared('latency', figure),
      ...compared('rate'),
      ...compared('reopened'),
    ]
  })
  const ofOne = ['one record, ms', 'records/s', 'reopened, ms'].flatMap((name) => [name, 'of one partition'])
  await report('partitions', ['partitions', 'created, ms', ...ofOne], rows)
  await report(
    'partitions-bare',
    ['partitions', 'records/s', 'of one partition', "tabmq's rate, of that", "tabmq's limit", 'reopened, ms'],
    bareRows,
  )
}

/** In a new profile. @param {number} partitions @returns {Promise<Figures>} */
async function measureWith(partitions) {
  const browser = await openChromium()
  const page = await browser.open()
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  const created = await call('create', partitions)
  await sleep(SETTLE_MS)
  const latency = await call('latency', partitions, RECORDS)
  const rate = await call('throughput', SENDS)
  await page.reload()
  const reopened = await call('reopen')
  await browser.close()
  return { created, latency, rate, reopened, ...(await measureBare(partitions)) }
}

/** @param {number} partitions */
async function measureBare(partitions) {
  const browser = await openChromium()
  const page = await browser.open()
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  await sleep(SETTLE_MS)
  const bareRate = await call('bareThroughput', partitions, SENDS)
  await page.reload()
  const bareReopened = await call('bareReopen', partitions)
  await browser.close()
  return { bareRate, bareReopened }
}
