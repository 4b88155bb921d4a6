import { startStompSite } from '../../support/queues/stompjs.mjs'
import { openChromium, until } from '../../support/browser.mjs'

/**
 * Runs code as a module of a page at the root of the site. Returns what it prints.
 * @param {import('node:test').TestContext} t
 * @param {string} code
 * @param {(browser: Awaited<ReturnType<typeof openChromium>>) => Promise<void>} [prepare]
 */
export async function runInPage(t, code, prepare) {
  const site = await startStompSite(t)
  const browser = await openChromium(t)
  const names = { tabmq: '/sdk/index.js', 'tabmq/': '/sdk/', 'tabmq/amqp': '/sdk/amqp.js' }
  const stomp = { 'tabmq/stomp': '/sdk/amqp.js', '@stomp/stompjs': '/stompjs/index.js' }
  const imports = JSON.stringify({ imports: { ...names, ...stomp, 'tabmq/inline': '/sdk/inline.js' } })
  const body = `<!doctype html><script type="importmap">${imports}</script><script type="module">${code}\ndocument.title = 'done'</script>`
  const page = await browser.context.newPage()
  // A route for the whole context would keep the next test from reusing the browser.
  await page.route('**/sample.html', (route) => route.fulfill({ contentType: 'text/html', body }))
  /** @type {string[]} */
  const printed = []
  browser.context.on('console', (message) => printed.push(message.text()))
  await prepare?.(browser)
  await page.goto(`${site.url}/sample.html`)
  const end = () => `the code ends; it printed ${JSON.stringify(printed)}, and failed with ${browser.errors}`
  await until(end, async () => (await page.title()) === 'done' || browser.errors.length > 0)
  return { page, printed }
}
