// How long a healthy cluster of three brokers takes to reopen, with this build and with the last release.
import { spawnSync } from 'node:child_process'
import { callsOf, openChromium, visitBuild } from '../harness/browser.mjs'
import { median, ratio, spread } from '../harness/figures.js'
import { job, progress, report, rounds, scratchFolder, sized } from '../harness/job.mjs'
import { baselineBuild } from '../harness/release.mjs'
import { fromRoot } from '../harness/tools.mjs'

/** Opens a cluster, and closes it or ends it abruptly. Gives the time of the opening. @typedef {(closes: boolean) => Promise<number>} Open */

export const prepare = baselineBuild

export async function measure() {
  const [builds, sizes, rows] = [[job.dist, baselineBuild()], sized([3, 300], [3]), /** @type {string[][]} */ ([])]
  for (const partitions of sizes) {
    const opens = await Promise.all(builds.map((dist) => inFolder(dist, partitions)))
    rows.push(...(await compare(`data folder, ${partitions} partitions`, 'SIGKILL', opens)))
  }
  const browser = await openChromium()
  for (const partitions of sizes) {
    const opens = await Promise.all(builds.map(async (dist) => inTab(await browser.open(), dist, partitions)))
    rows.push(...(await compare(`IndexedDB, ${partitions} partitions`, 'a reload', opens)))
  }
  await browser.close()
  await report('reopen', ['three brokers', 'after', 'this build, ms', 'the baseline, ms', 'ratio'], rows)
}

/** @param {string} name @param {string} abruptEnd @param {Open[]} opens of this build, and of the baseline */
async function compare(name, abruptEnd, opens) {
  /** By the last end, and by build. @type {number[][][]} */ const times = [0, 1].map(() => opens.map(() => []))
  for (const open of opens) await open(true)
  for (const round of rounds(5)) {
    progress(`${name}: round ${round}`)
    for (const end of [0, 1])
      for (const build of round % 2 ? [0, 1] : [1, 0]) times[end][build].push(await opens[build](end === 1))
  }
  return ['`close()`', abruptEnd].map((end, at) => {
    const [own, baseline] = times[at]
    return [name, end, spread(own), spread(baseline), ratio(median(own) / median(baseline))]
  })
}

/** @param {string} dist @param {number} partitions @returns {Promise<Open>} */
async function inFolder(dist, partitions) {
  const dataDir = await scratchFolder()
  return async (closes) => {
    const args = [
      { ...job, dist },
      { partitions, dataDir, closes },
    ].map((arg) => JSON.stringify(arg))
    const { stdout, stderr } = spawnSync(process.execPath, [fromRoot('benches/reopen/node.mjs'), ...args], {
      encoding: 'utf8',
    })
    if (!stdout || stderr) throw new Error(`The cluster is not healthy: ${stderr}`)
    return Number(stdout)
  }
}

/** @param {import('playwright-core').Page} page @param {string} dist @param {number} partitions @returns {Promise<Open>} */
async function inTab(page, dist, partitions) {
  await visitBuild(page, dist)
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  return async (closes) => {
    const ms = await call('open', partitions, closes)
    await page.reload()
    return ms
  }
}
