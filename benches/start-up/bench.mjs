// How long three brokers take to be ready: in a tab, on the first visit of the page, and in Node. first-write.mjs has
// the second table.
import { execFileSync } from 'node:child_process'
import { callsOf, openChromium } from '../harness/browser.mjs'
import { column, spread } from '../harness/figures.js'
import { job, progress, report, rounds } from '../harness/job.mjs'
import { fromRoot } from '../harness/tools.mjs'
import { measureFirstWrites } from './first-write.mjs'

const ROWS = {
  created: 'Chromium: `createCluster` of a new cluster, ms',
  reopened: 'Chromium: `createCluster` after a reload, ms',
  painted: 'first visit of the page: first paint, ms',
  ready: 'first visit: the cluster is open, ms',
  read: "first visit: the demo's first message is seen to arrive, ms",
  nodeReady: 'Node: `createCluster`, ms',
  nodeReset: 'Node: `cluster.reset()`, ms',
  nodeMegabytes: 'Node: memory of the whole process, MB',
}

export async function measure() {
  const results = []
  for (const round of rounds(5)) {
    progress(`round ${round}`)
    results.push({ ...(await inTab()), ...(await firstVisit()), ...inNode() })
  }
  const fields = /** @type {(keyof typeof ROWS)[]} */ (Object.keys(ROWS))
  const rows = []
  for (const field of fields) rows.push([ROWS[field], spread(column(results, field))])
  await report('start-up', ['three brokers', 'median (range)'], rows)
  await measureFirstWrites()
}

async function inTab() {
  const browser = await openChromium()
  const page = await browser.open()
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  const created = await call('open')
  await call('write')
  await page.reload()
  const reopened = await call('open')
  await browser.close()
  return { created, reopened }
}

/** The times run from the start of the navigation. */
async function firstVisit() {
  const browser = await openChromium()
  const page = await browser.open('/')
  const now = () => page.evaluate(() => performance.now())
  await page.waitForFunction(() => document.body?.dataset.ready)
  const ready = await now()
  await page.waitForFunction(() => document.querySelector('tabmq-play [data-arrived]'))
  const read = await now()
  const painted = await page.evaluate(() => performance.getEntriesByName('first-contentful-paint')[0].startTime)
  await browser.close()
  return { painted, ready, read }
}

/** @returns {Record<'nodeReady' | 'nodeReset' | 'nodeMegabytes', number>} */
const inNode = () =>
  JSON.parse(
    execFileSync(process.execPath, [fromRoot('benches/start-up/node.mjs'), JSON.stringify(job)], { encoding: 'utf8' }),
  )
