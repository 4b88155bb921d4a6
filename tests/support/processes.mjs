// The processes of the browsers that this test has started, for tests that freeze or kill them.
import { execFileSync } from 'node:child_process'
import { preventReuse } from './chromium.mjs'

/** @typedef {import('playwright-core').Page} Page */

/** The process of a page: the renderer that uses CPU time while the page works. @param {Page} page */
export async function rendererOf(page) {
  preventReuse(page.context())
  const devtools = await page.context().browser().newBrowserCDPSession()
  const renderers = async () =>
    (await devtools.send('SystemInfo.getProcessInfo')).processInfo.filter(({ type }) => type === 'renderer')
  const before = new Map((await renderers()).map(({ id, cpuTime }) => [id, cpuTime]))
  await page.evaluate(() => {
    const end = performance.now() + 1500
    while (performance.now() < end);
  })
  const worked = (await renderers()).map(({ id, cpuTime }) => ({ id, seconds: cpuTime - (before.get(id) ?? cpuTime) }))
  await devtools.detach()
  return worked.toSorted((a, b) => b.seconds - a.seconds)[0].id
}

/** Returns a function that kills all processes of a running Chromium at the same moment. @param {string} profile its folder */
export function killerOf(profile) {
  const lines = execFileSync('ps', ['-Aww', '-o', 'pid=', '-o', 'ppid=', '-o', 'args='], { encoding: 'utf8' }).split(
    '\n',
  )
  const [pid] = lines
    .filter((line) => line.includes(`--user-data-dir=${profile}`))
    .map((line) => line.trim().split(/\s+/, 2).map(Number))
    .find(([, parent]) => parent === process.pid)
  // Playwright starts the browser as the leader of a process group.
  return () => process.kill(-pid, 'SIGKILL')
}
