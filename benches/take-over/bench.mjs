// How long the other tabs wait when the tab that runs the brokers is closed, killed or frozen.
//
// There are three brokers, and each case has 3 rounds. The clock starts when the tab is closed, or when its process
// gets SIGKILL or SIGSTOP. A frozen tab is woken as soon as it is replaced, because Chromium keeps a database locked
// for a frozen tab that was writing to it.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { column, spread, until } from '../harness/figures.js'
import { progress, report, rounds } from '../harness/job.mjs'

/** @typedef {Awaited<ReturnType<typeof openChromium>>} Browser */

const TABS = 4
const ENDINGS = /** @type {const} */ (['closed', 'killed', 'frozen'])

export async function measure() {
  const browser = await openChromium()
  const rows = []
  for (const ending of ENDINGS) {
    const results = []
    for (const round of rounds(3)) {
      progress(`${ending}, round ${round}`)
      results.push(await replaceOwner(browser, `${ending}-${round}`, ending))
    }
    rows.push([ending, spread(column(results, 'owned')), spread(column(results, 'acked'))])
  }
  await browser.close()
  await report('take-over', ['the owner is', 'another tab is the owner, ms', 'all tabs have acks again, ms'], rows)
}

/**
 * @param {Browser} browser
 * @param {string} name of the cluster
 * @param {boolean} isFirst
 */
async function openTab(browser, name, isFirst) {
  const page = await browser.open()
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  await call('produce', name, isFirst)
  return { page, call }
}

/**
 * @param {Browser} browser
 * @param {string} name of a new cluster
 * @param {(typeof ENDINGS)[number]} ending
 */
async function replaceOwner(browser, name, ending) {
  const earlier = new Map((await browser.processes()).map(({ id, cpuTime }) => [id, cpuTime]))
  const owner = await openTab(browser, name, true)
  // The owner's renderer is the one that has worked most for this opening.
  const [renderer] = (await browser.processes())
    .filter(({ type }) => type === 'renderer')
    .map(({ id, cpuTime }) => ({ id, worked: cpuTime - (earlier.get(id) ?? 0) }))
    .toSorted((a, b) => b.worked - a.worked)
  /** @type {(typeof owner)[]} */
  const others = []
  while (others.length < TABS - 1) others.push(await openTab(browser, name, false))
  await Promise.all(others.map(({ call }) => call('moreAcks', 5)))
  if ((await owner.call('role')) !== 'owner')
    throw new Error('The first tab lost the cluster by itself: the machine is too busy.')

  const begun = performance.now()
  if (ending === 'closed') await owner.page.close()
  else process.kill(renderer.id, ending === 'frozen' ? 'SIGSTOP' : 'SIGKILL')
  await until(async () => (await Promise.all(others.map(({ call }) => call('role')))).includes('owner'))
  const owned = performance.now() - begun
  // Chromium keeps a database locked for a frozen tab that was writing to it.
  if (ending === 'frozen') process.kill(renderer.id, 'SIGCONT')
  await Promise.all(others.map(({ call }) => call('moreAcks', 2)))
  const acked = performance.now() - begun
  await Promise.all([owner, ...others].map(({ page }) => page.close()))
  return { owned, acked }
}
