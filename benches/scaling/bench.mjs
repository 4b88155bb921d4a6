// What ten times as much of one thing costs in Node. The CPU time is that of all threads of this process.
import { column, median, ratio, timed, whole } from '../harness/figures.js'
import { isOtherBuild, jobsPackage, progress, report, rounds, sized } from '../harness/job.mjs'
import { openCluster } from '../harness/node-cluster.mjs'

/** @typedef {import('/sdk/index.js').Cluster} Cluster */
/**
 * @typedef {object} Row
 * @property {string} name
 * @property {number} count the smaller one
 * @property {(cluster: Cluster, count: number) => Promise<() => Promise<unknown>>} prepare returns the work that is
 *   measured
 */
/**
 * @typedef {object} Cost
 * @property {number} ms
 * @property {number} cpuMs
 */

const HOUR_MS = 3_600_000
/** A prime that divides none of the counts. Its multiples visit all numbers below a count, out of order. */
const STRIDE = 7919

/** @type {Row[]} */
const ROWS = [
  { name: '`advanceTime` past so many delayed jobs', count: sized(3000, 10), prepare: delayedJobs },
  { name: 'so many calls of `waitFor` at once, each for its own group', count: sized(30, 1), prepare: waitsAtOnce },
  { name: '300 awaited adds while so many names of jobs are open', count: sized(20, 1), prepare: openNames },
]

export async function measure() {
  const rows = []
  for (const row of ROWS) {
    progress(row.name)
    const few = await costOf(row, row.count)
    const many = await costOf(row, 10 * row.count)
    rows.push([row.name, ...cells(row.count, few), ''])
    rows.push(['', ...cells(10 * row.count, many), few && many ? ratio(many.cpuMs / few.cpuMs) : ''])
  }
  await report('scaling', ['', 'count', 'ms', 'CPU time, ms', 'times the row above'], rows)
}

/**
 * @param {number} count
 * @param {Cost | undefined} cost
 */
const cells = (count, cost) => [whole(count), ...(cost ? [whole(cost.ms), whole(cost.cpuMs)] : ['times out', ''])]

/**
 * The medians of all rounds. Undefined if the work times out, as waits do in older builds.
 * @param {Row} row
 * @param {number} count
 * @returns {Promise<Cost | undefined>}
 */
async function costOf({ prepare }, count) {
  /** @type {Cost[]} */
  const costs = []
  for (const round of rounds(3)) {
    const cluster = await openCluster({ topics: ['orders'] })
    try {
      const work = await prepare(cluster, count)
      const before = process.cpuUsage()
      const ms = await timed(work)
      const { user, system } = process.cpuUsage(before)
      costs.push({ ms, cpuMs: (user + system) / 1000 })
    } catch (error) {
      if (!isOtherBuild || !error.name.includes('Timeout')) throw error
      progress(`${count}, round ${round}: ${error.message}`)
      return undefined
    } finally {
      await cluster.close()
    }
  }
  return { ms: median(column(costs, 'ms')), cpuMs: median(column(costs, 'cpuMs')) }
}

/** @type {Row['prepare']} */
async function delayedJobs(cluster, count) {
  const { openJobs } = await jobsPackage()
  const jobs = await openJobs(cluster, 'reminders')
  const delays = Array.from({ length: count }, (_, number) => HOUR_MS / 6 + 10 * ((number * STRIDE) % count))
  for (let at = 0; at < count; at += 100)
    await Promise.all(delays.slice(at, at + 100).map((delay) => jobs.add({}, { delay })))

  return async () => {
    await cluster.advanceTime(HOUR_MS)
    const { waiting } = await jobs.counts()
    if (waiting !== count) throw new Error(`${waiting} of ${count} jobs are due.`)
  }
}

/** @type {Row['prepare']} */
async function waitsAtOnce(cluster, count) {
  const groups = Array.from({ length: count }, (_, number) => `group-${number}`)
  const starts = groups.map(async (groupId) => {
    const consumer = cluster.kafka().consumer({ groupId })
    await consumer.subscribe({ topics: ['orders'] })
    await consumer.run({ eachMessage: async () => {} })
  })
  await Promise.all(starts)

  return () => Promise.all(groups.map((group) => cluster.waitFor({ group })))
}

/** @type {Row['prepare']} */
async function openNames(cluster, count) {
  const { openJobs } = await jobsPackage()
  const names = Array.from({ length: count }, (_, number) => `name-${number}`)
  const all = await Promise.all(names.map((name) => openJobs(cluster, name)))
  for (const jobs of all) jobs.work(() => {})
  await cluster.waitFor({ queue: `jobs.${names.at(-1)}` })

  return async () => {
    for (let added = 0; added < sized(300, 10); added++) await all[0].add({})
  }
}
