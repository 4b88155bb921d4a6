// What many partitions cost: to create them, for one record, in throughput, and to open them again.
//
// There are 3 rounds with the `lab` profile, three replicas and acks=all, and a new browser profile for each count.
// "Created" lasts until each partition has acked a record. "One record" is the median end-to-end latency of 200
// records. The rate is that of 200 consecutive sends of 1,000 records of 100 B, spread over all partitions. "Reopened"
// is the time from `createCluster` to the first ack after a reload.
//
// Each batch is validated and replicated separately. Small batches are also written twice, first to the write-ahead
// log.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { column, figure, median, ratio, sleep, spread, whole } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

const [SETTLE_MS, RECORDS, SENDS] = sized([2000, 200, 200], [1, 3, 3])
const PARTITIONS = sized([1, 3, 100, 1000], [1, 10])

/** @typedef {Record<'created' | 'latency' | 'rate' | 'reopened', number>} Figures */

export async function measure() {
  /** @type {Figures[][]} */
  const results = PARTITIONS.map(() => [])
  for (const round of rounds(3))
    for (const [at, partitions] of PARTITIONS.entries()) {
      progress(`${partitions} partitions, round ${round}`)
      results[at].push(await measureWith(partitions))
    }
  const rows = results.map((own, at) => {
    /**
     * The median, and the ratios to one partition.
     * @param {keyof Figures} field
     */
    const compared = (field, format = whole) => {
      const ratios = own.map((figures, round) => figures[field] / results[0][round][field])
      return [format(median(column(own, field))), at === 0 ? '' : spread(ratios, ratio)]
    }
    return [
      PARTITIONS[at].toLocaleString('en'),
      whole(median(column(own, 'created'))),
      ...compared('latency', figure),
      ...compared('rate'),
      ...compared('reopened'),
    ]
  })
  const ofOne = ['one record, ms', 'records/s', 'reopened, ms'].flatMap((name) => [name, 'of one partition'])
  await report('partitions', ['partitions', 'created, ms', ...ofOne], rows)
}

/**
 * In a new profile.
 * @param {number} partitions
 * @returns {Promise<Figures>}
 */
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
  return { created, latency, rate, reopened }
}
