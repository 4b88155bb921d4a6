// An app without a bundler, for tests of the devtools and the elements.
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../browser.mjs'

export const CSP = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'"

/** @param {import('node:test').TestContext} t */
export async function openSite(t, csp = `${CSP}; worker-src 'self' blob:`) {
  const site = await serve({
    mounts: {
      '/sdk/': fromRoot('dist/sdk'),
      '/stompjs/': fromRoot('node_modules/@stomp/stompjs/esm6'),
      '/': fromRoot('tests/support/pages'),
    },
    headers: (url) => (url.endsWith('.html') ? { 'content-security-policy': csp } : {}),
  })
  defer(t, () => site.close(), { last: true })
  const browser = await openChromium(t)
  const page = await browser.open(`${site.url}/blank.html`)
  return { browser, page, frame: page.frameLocator('iframe') }
}

/**
 * Opens a cluster with a record in the topic `invoices`.
 * @param {import('playwright-core').Page} page
 * @param {'memory' | 'indexeddb'} [storage]
 */
export const openApp = (page, storage = 'memory') =>
  page.evaluateHandle(async (storage) => {
    const [sdk, { mountDevtools }] = await Promise.all([import('/sdk/index.js'), import('/sdk/devtools.js')])
    const cluster = await sdk.createCluster({ name: 'shop', storage, brokers: 1, topics: ['invoices:1'] })
    await cluster
      .kafka()
      .producer()
      .send({ topic: 'invoices', messages: [{ value: 'apples' }] })
    return { sdk, cluster, admin: cluster.kafka().admin(), mountDevtools }
  }, storage)
