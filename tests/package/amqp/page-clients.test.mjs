// Unmodified amqplib and @cloudamqp/amqp-client run in a page: as the Code view loads them, and as an app bundles them.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { WebSocketServer } from 'ws'
import { defer, fromRoot, openChromium, startSite, temporaryProfile } from '../../support/browser.mjs'

const CODE_VIEW = '/vendor/amqp-clients.js'

/**
 * @param {import('node:test').TestContext} t
 * @param {string} name
 * @param {string} clients
 * @param {Record<string, string>} [mounts]
 */
async function run(t, name, clients, mounts) {
  const site = await startSite(t, mounts)
  const page = await (await openChromium(t)).open(new URL('/pages/blank.html', site.url).href)
  const result = await page.evaluate(
    async ([name, clients]) =>
      (await import('/pages/queues/amqp-clients.js')).run(/** @type {'amqplib'} */ (name), clients),
    [name, clients],
  )
  return { page, result }
}

/** @param {Record<string, unknown>} result */
function checkAmqplib({ unset, refused, missing, ...rest }) {
  assert.match(String(unset), /^connect ECONNREFUSED: call useQueues/)
  assert.match(String(refused), /403 \(ACCESS-REFUSED\)/)
  assert.match(String(missing), /NOT_FOUND - no queue 'missing' in vhost '\/'/)
  const headers = { at: { depth: 2 ** 40, day: '1970-01-01T00:00:00.000Z' } }
  assert.deepEqual(rest, { large: 5 << 20, headers, inOrder: 2000, left: 0, lost: 'Unexpected close', globals: [] })
}

test("the Code view's amqplib publishes and consumes", { timeout: 180_000 }, async (t) => {
  checkAmqplib((await run(t, 'amqplib', CODE_VIEW)).result)
})

test("an app bundles amqplib with the package's plugin, and gets no globals", { timeout: 180_000 }, async (t) => {
  const { amqplibForEsbuild } = await import(pathToFileURL(fromRoot('dist/sdk/amqp-plugin.js')).href)
  const folder = await temporaryProfile(t)
  const contents = "export { default as amqplib } from 'amqplib'; export * from './dist/sdk/amqp-shims.js'"
  const stdin = { contents, resolveDir: fromRoot('.') }
  await build({ stdin, bundle: true, format: 'esm', outfile: `${folder}/app.js`, plugins: [amqplibForEsbuild()] })
  checkAmqplib((await run(t, 'amqplib', '/app/app.js', { '/app/': folder })).result)
})

test(
  "@cloudamqp/amqp-client works, and the page's other WebSockets too",
  { timeout: 180_000, tags: ['quick'] },
  async (t) => {
    const { page, result } = await run(t, 'cloudamqp', CODE_VIEW)
    const { refused, lost, ...rest } = result
    assert.match(refused, /ACCESS_REFUSED/)
    assert.match(lost, /connection not cleanly closed \(1006\)/)
    assert.deepEqual(rest, { large: 5 << 20, inOrder: 2000, left: 0, errors: [], globals: [] })

    const other = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket) => socket.send('hello'))
    defer(t, () => other.close())
    await once(other, 'listening')
    const { port } = /** @type {import('node:net').AddressInfo} */ (other.address())
    const heard = await page.evaluate(async (url) => {
      const socket = new WebSocket(url)
      const { data } = await new Promise((resolve) => (socket.onmessage = resolve))
      socket.close()
      return [data, socket instanceof WebSocket]
    }, `ws://127.0.0.1:${port}`)
    assert.deepEqual(heard, ['hello', true])
  },
)
