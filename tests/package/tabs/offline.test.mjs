// Tabs take over from each other while the site's files are missing.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium, until } from '../../support/browser.mjs'
import { ONE_BROKER, openTab } from '../../support/queues/amqp.mjs'

const LIMIT = { timeout: 180_000 }
const STRICT = { 'content-security-policy': "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'" }

/** Tabs of one cluster. While `network.isDown`, the site has no files. */
async function openTabs(t, count, headers = {}) {
  const network = { isDown: false }
  const site = await serve({
    mounts: {
      '/': fromRoot('dist'),
      '/pages/': fromRoot('tests/support/pages'),
      '/cloudamqp/': fromRoot('node_modules/@cloudamqp/amqp-client/dist'),
    },
    headers: () => ({ ...headers, 'cache-control': 'no-store' }),
    unavailable: () => (network.isDown ? 'down' : ''),
  })
  defer(t, site.close, { last: true })
  const browser = await openChromium(t)
  const tabs = []
  while (tabs.length < count) {
    tabs.push(await openTab(browser, site))
    await tabs.at(-1).openCluster(ONE_BROKER)
  }
  return { network, tabs, newTab: () => openTab(browser, site) }
}

/** Runs `change`, which ends the server, and publishes to the next one. */
async function publishAfter(tab, text, change) {
  await change()
  await until('the connection is closed', async () => (await tab.status()).isClosed)
  await tab.connect()
  await tab.publish([text])
}

for (const [name, headers] of Object.entries({ blobs: {}, files: STRICT }))
  test(`tabs with workers from ${name} take over the brokers and the queue server offline`, LIMIT, async (t) => {
    const { network, tabs } = await openTabs(t, 3, headers)
    const [first, second, third] = tabs
    for (const tab of tabs) await tab.openQueues()
    await third.connect()
    network.isDown = true
    const changes = [() => first.page.close()]
    // More often than a tab has spare workers.
    if (headers === STRICT)
      changes.push(
        ...[third, second, third, second].map((tab) => () => tab.onCluster('takeOver')),
        ...Array(2).fill(() => third.onQueues('kill').then(() => third.onQueues('start'))),
      )
    for (const [at, change] of changes.entries()) await publishAfter(third, String(at), change)
    assert.deepEqual(await third.drain(), Object.keys(changes))
    await second.onCluster('close')
    await until('no worker is left', () => second.page.workers().length === 0)
  })

test('a tab without the wasm leaves the queue server to another tab, and recovers later', LIMIT, async (t) => {
  const [lacking, host, able] = (await openTabs(t, 3)).tabs
  await lacking.page.route('**/queues_bg.wasm', (route) => route.abort())
  for (const tab of [host, lacking, able]) await tab.openQueues()
  await lacking.connect()
  await publishAfter(lacking, 'a', () => host.page.close())
  await publishAfter(lacking, 'b', async () => {
    await able.page.close()
    await until('the cause is named', async () => /wasm could not be loaded/.test((await lacking.status()).reason))
    await lacking.page.unrouteAll()
  })
  assert.deepEqual(await lacking.drain(), ['a', 'b'])
  assert.ok(!(await lacking.status()).states.includes('failed'))
})

test('a tab without worker.js leaves the brokers to another tab, and recovers later', LIMIT, async (t) => {
  const { newTab } = await openTabs(t, 0, STRICT)
  const owner = await newTab()
  const lacking = await newTab()
  const able = await newTab()
  await lacking.page.route('**/worker.js', (route) => route.abort())
  for (const tab of [owner, lacking, able]) await tab.openCluster(ONE_BROKER)
  await lacking.openQueues()
  await lacking.connect()
  await publishAfter(lacking, 'a', () => owner.page.close())
  await publishAfter(lacking, 'b', async () => {
    await Promise.all([lacking.page.waitForEvent('requestfailed'), able.page.close()])
    await lacking.page.unrouteAll()
  })
  assert.deepEqual(await lacking.drain(), ['a', 'b'])
})

test('an interrupted download of the wasm is a TabmqStartError', LIMIT, async (t) => {
  const server = createServer(({ url }, response) => {
    response.writeHead(200, { 'content-type': url.slice(1), 'content-length': 99, 'access-control-allow-origin': '*' })
    response.write('\0asm\x01\0\0\0', () => response.socket.end())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => server.close())
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
  const [tab] = (await openTabs(t, 1)).tabs
  for (const type of ['application/wasm', 'text/plain']) {
    const error = await tab.page.evaluate(async (wasmUrl) => {
      const { createCluster } = await import('/sdk/index.js')
      return createCluster({ name: 'other', wasmUrl }).then(String, String)
    }, `http://127.0.0.1:${port}/${type}`)
    assert.match(error, /^TabmqStartError: .* could not be loaded/)
  }
})
