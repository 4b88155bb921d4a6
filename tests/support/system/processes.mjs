// The processes of the browsers that this test has started, for tests that freeze or kill them.
import { preventReuse } from '../chromium.mjs'

/** @typedef {import('playwright-core').Page} Page */

/**
 * The process of a page: the renderer that uses CPU time while the page works.
 * @param {Page} page
 */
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

/**
 * Returns a function that kills the browser of a page at once.
 * @param {Page} page
 */
export async function killerOf(page) {
  const devtools = await page.context().browser().newBrowserCDPSession()
  const { id } = (await devtools.send('SystemInfo.getProcessInfo')).processInfo.find(({ type }) => type === 'browser')
  await devtools.detach()
  // On Unix, the browser leads a process group. On Windows, the other processes end when it is gone.
  return () => process.kill(process.platform === 'win32' ? id : -id, 'SIGKILL')
}
