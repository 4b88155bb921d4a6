// A share consumer against a group's consumer on backlogs in IndexedDB: `node benches/browser/share-speed.mjs [records ...]`, on
// the built package. One partition, batches of 1000 records of 100 bytes, default options, an empty `eachMessage`. BROKERS=3
// adds replicas. The two take turns, and each ratio is taken within a round. A time runs from the first record to the last.
import { openChromium, startSite } from '../../tests/support/browser.mjs'

const ROUNDS = Number(process.env.ROUNDS ?? 5)
const BROKERS = Number(process.env.BROKERS ?? 1)
const given = process.argv.slice(2).map(Number)
const backlogs = given.length ? given : [10_000, 200_000, 1_000_000]
/** @type {(() => unknown)[]} */
const undo = []
const t = /** @type {import('node:test').TestContext} */ (
  /** @type {unknown} */ ({ after: (/** @type {() => unknown} */ step) => undo.push(step), diagnostic: () => {} })
)
const site = await startSite(t)
const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)

/** Runs in the page. Gives the records per second of each round. @param {number[]} settings */
async function measure([records, rounds, brokers]) {
  const { noise, open } = await import('/pages/scenario.js')
  const cluster = await open({ name: `backlog-${records}`, brokers, config: {}, profile: 'kafka' })
  const [kafka, topic] = [cluster.kafka(), 'tasks']
  await kafka.admin().createTopics({ topics: [{ topic, numPartitions: 1, replicationFactor: brokers }] })
  const producer = kafka.producer()
  for (let sent = 0; sent < records; sent += 1000) {
    const messages = Array.from({ length: Math.min(1000, records - sent) }, () => ({ value: noise(100) }))
    await producer.send({ topic, messages })
  }
  const rate = async (consumer) => {
    await consumer.subscribe({ topics: [topic], fromBeginning: true })
    let [count, begun] = [0, 0]
    const ended = await new Promise((done, failed) => {
      const eachMessage = async () => {
        if (++count === 1) begun = performance.now()
        if (count === records) done(performance.now())
      }
      consumer.run({ eachMessage }).catch(failed)
    })
    await consumer.disconnect()
    return (records * 1000) / (ended - begun)
  }
  const results = []
  for (let round = 0; round < rounds; round++) {
    const group = await rate(kafka.consumer({ groupId: `readers-${round}` }))
    results.push({ group, share: await rate(kafka.shareConsumer({ groupId: `workers-${round}` })) })
  }
  await cluster.destroy()
  return results
}

/** The median, the least and the most. @param {number[]} figures @param {number} digits */
function spread(figures, digits) {
  const sorted = figures.sort((a, b) => a - b).map((figure) => figure.toFixed(digits))
  return `${sorted[sorted.length >> 1]} (${sorted[0]} to ${sorted.at(-1)})`
}

// The code is still being compiled.
await page.evaluate(measure, [20_000, 1, BROKERS])
for (const records of backlogs) {
  const rounds = await page.evaluate(measure, [records, ROUNDS, BROKERS])
  const of = (/** @type {(round: { group: number, share: number }) => number} */ pick) => rounds.map(pick)
  const ratios = of(({ group, share }) => share / group)
  const [shares, groups] = [of(({ share }) => share), of(({ group }) => group)]
  console.log(`${records} records: share / group ${spread(ratios, 2)}`)
  console.log(`  records/s: share ${spread(shares, 0)}, group ${spread(groups, 0)}`)
}
for (const step of undo) await step()
process.exit(0)
