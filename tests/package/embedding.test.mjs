// The package on sites with strict headers, and in environments where a cluster is impossible and the error says why.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { serve } from '../../scripts/serve.mjs'
import { defer, fromRoot, openChromium, temporaryProfile } from '../support/browser.mjs'
import { until } from '../support/node.mjs'

const PAGE = '/pages/blank.html'
const WASM = readFileSync(fromRoot('dist/sdk/tabmq_bg.wasm'))

/**
 * @param {import('node:test').TestContext} t
 * @param {(url: string) => Record<string, string>} headers
 */
async function site(t, headers) {
  const mounts = { '/': fromRoot('dist'), '/pages/': fromRoot('tests/support/pages') }
  const { url, close } = await serve({ mounts, headers })
  defer(t, close)
  return url
}

/**
 * Uses the package in a page.
 * @param {import('playwright-core').Page | import('playwright-core').Frame} page
 */
const use = (page, from = '/sdk/index.js', options = {}) =>
  page.evaluate(
    async ({ from, options }) => {
      const helper = '/pages/embedding/embedded.js'
      return (await import(helper)).use(from, options)
    },
    { from, options },
  )

/** Uses the package in two tabs, which share the cluster. */
async function bothTabs(t, url, from, browser) {
  browser ??= await openChromium(t)
  const first = await browser.open(url + PAGE)
  const second = await browser.open(url + PAGE)
  assert.deepEqual(
    [await use(first, from), await use(second, from)],
    [
      { role: 'owner', offset: '0' },
      { role: 'joined', offset: '1' },
    ],
  )
}

const nothing = () => ({})

test('the package can be served by another origin, as a CDN does', { timeout: 120_000, tags: ['ci'] }, async (t) => {
  const cdn = await site(t, () => ({ 'access-control-allow-origin': '*' }))
  await bothTabs(t, await site(t, nothing), `${cdn}/sdk/index.js`)
})

test('slim.js loads migrate and salvage only when one is called', { timeout: 120_000 }, async (t) => {
  const asked = []
  const page = await (await openChromium(t)).open((await site(t, (url) => (asked.push(url), {}))) + PAGE)
  assert.deepEqual(await use(page, '/sdk/slim.js', { brokers: 1 }), { role: 'owner', offset: '0' })
  const scripts = () => asked.filter((url) => url.endsWith('.js') && url.startsWith('/sdk/'))
  const has = (text) => scripts().some((url) => readFileSync(fromRoot(`dist${url}`)).includes(text))
  const loaded = () => ['Not everything can move', 'Salvage it with'].map(has)
  assert.deepEqual(loaded(), [false, false])
  const found = await page.evaluate(async (from) => {
    const { createCluster, migrate, salvage } = await import(from)
    const target = await createCluster({ name: 'target', brokers: 1 })
    await migrate({ from: globalThis.cluster, to: target })
    await globalThis.cluster.close()
    const { topics } = await salvage({ name: 'embedded' })
    return [(await target.kafka().admin().fetchTopicOffsets('orders'))[0].high, topics]
  }, '/sdk/slim.js')
  assert.deepEqual(found, ['1', 1])
  assert.deepEqual(loaded(), [true, true])
})

test('sends go on if the back/forward cache has dropped their wake-up', { timeout: 60_000 }, async (t) => {
  const page = await (await openChromium(t)).open((await site(t, nothing)) + PAGE)
  await use(page, '/sdk/index.js', { brokers: 1 })
  const found = await page.evaluate(async () => {
    const producer = globalThis.cluster.kafka().producer()
    const send = () => producer.send({ topic: 'orders', messages: [{ value: 'more' }] })
    await send()
    // WebKit does this only now and then.
    const { postMessage } = MessagePort.prototype
    const dropped = new Promise((resolve) => {
      MessagePort.prototype.postMessage = function (...given) {
        // The wake-up is the number of its task.
        if (typeof given[0] === 'number') resolve(undefined)
        else Reflect.apply(postMessage, this, given)
      }
    })
    const sends = [send(), send()]
    await dropped
    MessagePort.prototype.postMessage = postMessage
    return (await Promise.all(sends)).map(([{ baseOffset }]) => baseOffset)
  })
  assert.deepEqual(found, ['2', '3'])
})

test(
  'tabs whose pages have the package from different places share a cluster',
  { tags: ['ci'], timeout: 120_000 },
  async (t) => {
    const url = await site(t, () => ({ 'access-control-allow-origin': '*' }))
    const cdn = await site(t, () => ({ 'access-control-allow-origin': '*' }))
    const browser = await openChromium(t)
    const first = await browser.open(url + PAGE)
    const second = await browser.open(url + PAGE)
    assert.equal((await use(first)).role, 'owner')
    assert.equal((await use(second, `${cdn}/sdk/index.js`)).role, 'joined')
  },
)

test('a page with Trusted Types has to allow one policy, by its name', { timeout: 120_000 }, async (t) => {
  const policy = "require-trusted-types-for 'script'; trusted-types tabmq"
  await bothTabs(t, await site(t, () => ({ 'content-security-policy': policy })))
})

test(
  'a page may be cross-origin isolated though the package is served without COEP',
  { timeout: 120_000 },
  async (t) => {
    const isolated = { 'cross-origin-embedder-policy': 'require-corp', 'cross-origin-opener-policy': 'same-origin' }
    await bothTabs(t, await site(t, (url) => (url.startsWith(PAGE) ? isolated : {})))
  },
)

const STRICT = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'"

test('a page whose CSP refuses blob: starts the workers from their files', { timeout: 120_000 }, async (t) => {
  await bothTabs(t, await site(t, (url) => (url === PAGE ? { 'content-security-policy': STRICT } : {})))
})

for (const place of ['header', 'meta element'])
  test(`brokers and queues start without a violation of a CSP in a ${place}`, { timeout: 120_000 }, async (t) => {
    const url = await site(t, () => (place === 'header' ? { 'content-security-policy': STRICT } : {}))
    const browser = await openChromium(t)
    for (const page of [await browser.open(url + PAGE), await browser.open(url + PAGE)]) {
      const violations = await page.evaluate(
        async ({ content, from }) => {
          const found = []
          addEventListener('securitypolicyviolation', ({ blockedURI }) => found.push(blockedURI))
          const policy = { httpEquiv: 'Content-Security-Policy', content }
          if (content) document.head.append(Object.assign(document.createElement('meta'), policy))
          const [{ createCluster }, { openQueues }] = await Promise.all(from.map((file) => import(file)))
          await openQueues(await createCluster({ brokers: 1 }))
          return found
        },
        { content: place !== 'header' && STRICT, from: ['/sdk/index.js', '/sdk/amqp.js'] },
      )
      assert.deepEqual(violations, [])
    }
  })

test('one file has all of the package', { timeout: 120_000 }, async (t) => {
  const cdn = await serve({
    mounts: { '/inline.js': fromRoot('dist/sdk/inline.js') },
    headers: () => ({ 'access-control-allow-origin': '*' }),
  })
  defer(t, cdn.close)
  await bothTabs(t, await site(t, nothing), `${cdn.url}/inline.js`)
})

test('a file that a bundler left behind is named, with the setting that helps', { timeout: 120_000 }, async (t) => {
  const url = await site(t, nothing)
  const browser = await openChromium(t)
  const page = await browser.open(url + PAGE)
  const missing = await use(page, undefined, { wasmUrl: '/assets/tabmq_bg.wasm' })
  assert.equal(missing.name, 'TabmqStartError')
  assert.match(missing.message, /tabmq_bg\.wasm could not be loaded: HTTP 404.*tabmq\/inline.*wasmUrl/)
  // Development servers answer unknown paths with the page.
  const another = await use(page, undefined, { wasmUrl: PAGE })
  assert.match(another.message, /blank\.html could not be loaded: what is there is no WebAssembly \(text\/html\)/)
  const queues = await use(page, undefined, { wasmUrl: '/sdk/queues_bg.wasm' })
  assert.match(queues.message, /tabmq_bg\.wasm could not be loaded, because it is another file/)
  await page.route('**/half.wasm', (route) => route.fulfill({ body: WASM.subarray(0, WASM.length >> 1) }))
  assert.match((await use(page, undefined, { wasmUrl: '/half.wasm' })).message, /half\.wasm.*the file is damaged/)
  const worker = await use(page, undefined, { workerUrl: '/assets/worker.js' })
  assert.match(worker.message, /assets\/worker\.js.*workerUrl/)
})

/** Serves a wasm file of the package, but only the first `bytes` of it to the first request. */
async function stallsOnce(t, name, bytes) {
  const wasm = readFileSync(fromRoot(`dist/sdk/${name}`))
  let requests = 0
  const server = createServer((_, response) => {
    response.setHeader('content-type', 'application/wasm').setHeader('access-control-allow-origin', '*')
    if (++requests > 1) response.end(wasm)
    else if (bytes > 0) response.write(wasm.subarray(0, bytes))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => server.close().closeAllConnections())

  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
  return {
    wasmUrl: `http://127.0.0.1:${port}/${name}`,
    begun: () => until('the download has begun', () => requests === 1),
  }
}

async function pageWithClock(t) {
  const browser = await openChromium(t, { profile: await temporaryProfile(t) })
  const page = await browser.open((await site(t, nothing)) + PAGE)
  await page.clock.install()
  return page
}

for (const [when, bytes] of Object.entries({ 'before its headers': 0, 'in its body': 4000 }))
  test(`a download of the wasm that stalls ${when} fails, and the next start works`, { timeout: 60_000 }, async (t) => {
    const { wasmUrl, begun } = await stallsOnce(t, 'tabmq_bg.wasm', bytes)
    const page = await pageWithClock(t)

    let failure
    void use(page, undefined, { wasmUrl }).then((result) => (failure = result))
    await begun()
    await until('the start has failed', () => page.clock.runFor(30_000).then(() => failure))
    assert.match(failure.message, /tabmq_bg\.wasm could not be loaded: nothing has arrived for 60 s$/)
    assert.deepEqual(await use(page, undefined, { wasmUrl }), { role: 'owner', offset: '0' })
  })

test("a download of the registry's wasm that stalls fails, and the next one works", { timeout: 60_000 }, async (t) => {
  const { wasmUrl, begun } = await stallsOnce(t, 'schemas_bg.wasm', 4000)
  const page = await pageWithClock(t)
  await use(page, undefined, { storage: 'memory' })
  const open = () =>
    page.evaluate(async (wasmUrl) => {
      const { openRegistry } = await import('/sdk/registry.js')
      await openRegistry(globalThis.cluster, { wasmUrl })
    }, wasmUrl)

  let failure
  open().catch((error) => (failure = error))
  await begun()
  await until('it has failed', () => page.clock.runFor(30_000).then(() => failure))
  assert.match(failure.message, /schemas_bg\.wasm could not be loaded: nothing has arrived for 60 s/)
  await open()
})

test('the signal of openJobs ends the wait for the wasm of the queues', { timeout: 60_000 }, async (t) => {
  const page = await (await openChromium(t)).open((await site(t, nothing)) + PAGE)
  await use(page)
  await page.route('**/queues_bg.wasm', () => page.evaluate(() => globalThis.opening.abort(new Error('given up'))))
  const opening = page.evaluate(async () => {
    const { openJobs } = await import('/sdk/jobs.js')
    globalThis.opening = new AbortController()
    await openJobs(globalThis.cluster, 'uploads', { signal: globalThis.opening.signal })
  })
  await assert.rejects(opening, /given up/)
})

test('hubUrl is loaded or gets a warning, and a cluster in memory has no database', { timeout: 120_000 }, async (t) => {
  const requested = []
  const warnings = []
  const url = await site(t, (path) => (requested.push(path), {}))
  const browser = await openChromium(t)
  const first = await browser.open(url + PAGE)
  const second = await browser.open(url + PAGE)
  second.on('console', (line) => warnings.push(line.text()))
  const warned = (pattern) => until(`${pattern}`, () => warnings.some((text) => pattern.test(text)))

  assert.equal((await use(second, undefined, { name: 'brief', storage: 'memory', hubUrl: 'a' })).role, 'owner')
  await warned(/no effect on this cluster: hubUrl/)
  assert.deepEqual(await second.evaluate(() => indexedDB.databases()), [])

  const hubs = { own: '/sdk/hub.js?own', foreign: `${await site(t, nothing)}/sdk/hub.js` }
  for (const [name, hubUrl] of Object.entries(hubs)) {
    await use(first, undefined, { name, hubUrl })
    assert.equal((await use(second, undefined, { name, hubUrl })).role, 'joined')
  }
  assert.ok(requested.includes(hubs.own))
  await warned(/hubUrl has no effect: .* has another origin/)
})

test('a page loads the wasm once, however many clusters it opens', { timeout: 60_000 }, async (t) => {
  const browser = await openChromium(t)
  const page = await browser.open((await site(t, nothing)) + PAGE)
  const loads = await page.evaluate(async () => {
    const { createCluster } = await import(/** @type {any} */ ('/sdk/index.js'))
    for (let n = 0; n < 3; n++) await (await createCluster({ name: `c${n}`, storage: 'memory' })).close()
    return performance.getEntriesByType('resource').filter(({ name }) => name.endsWith('.wasm')).length
  })
  assert.equal(loads, 1)
})

test(
  'a page opens its cluster without a network when its service worker has kept three files of the package',
  { timeout: 120_000 },
  async (t) => {
    const url = await site(t, () => ({ 'service-worker-allowed': '/' }))
    const browser = await openChromium(t)
    const page = await browser.open(url + PAGE)
    await page.evaluate(async () => {
      await navigator.serviceWorker.register('/pages/embedding/offline.js', { scope: '/' })
      await navigator.serviceWorker.ready
    })
    await page.close()
    await browser.context.setOffline(true)
    await bothTabs(t, url, undefined, browser)
  },
)

test('a service worker is told that it can have no cluster', { timeout: 60_000 }, async (t) => {
  const url = await site(t, () => ({ 'service-worker-allowed': '/' }))
  const browser = await openChromium(t)
  const page = await browser.open(url + PAGE)
  const answer = await page.evaluate(async () => {
    const { active, installing, waiting } = await navigator.serviceWorker.register(
      '/pages/embedding/service-worker.js',
      {
        type: 'module',
      },
    )
    const answer = new Promise((resolve) => {
      navigator.serviceWorker.addEventListener('message', ({ data }) => resolve(data))
    })
    navigator.serviceWorker.startMessages()
    ;(active ?? waiting ?? installing).postMessage('open')
    return answer
  })
  assert.equal(answer.name, 'TabmqStartError')
  assert.match(answer.message, /service worker/)
})

test(
  'a sandboxed frame is told that it has no storage, and may have a cluster in memory',
  { timeout: 60_000 },
  async (t) => {
    const url = await site(t, () => ({ 'access-control-allow-origin': '*' }))
    const browser = await openChromium(t)
    const page = await browser.open(url + PAGE)
    await page.evaluate((src) => {
      const frame = document.createElement('iframe')
      frame.sandbox.add('allow-scripts')
      frame.src = src
      document.body.append(frame)
      return new Promise((resolve) => frame.addEventListener('load', resolve))
    }, PAGE)
    const frame = page.frames()[1]
    const refused = await use(frame)
    assert.equal(refused.name, 'TabmqStartError')
    assert.match(refused.message, /no storage.*storage: 'memory'/)
    assert.deepEqual(await use(frame, undefined, { storage: 'memory' }), { role: 'owner', offset: '0' })
  },
)

test('the page says why it cannot load in a sandboxed frame', { timeout: 60_000 }, async (t) => {
  const page = await (await openChromium(t)).open((await site(t, nothing)) + PAGE)
  for (const src of ['/', '/sdk/ui/']) {
    await page.setContent(`<iframe sandbox="allow-scripts" src="${src}"></iframe>`)
    await page.frameLocator('iframe').getByText('Add allow-same-origin').waitFor()
  }
})

test('on a server the package can be imported, and says what is missing there', { tags: ['ci'] }, async () => {
  const sdk = await import(new URL('../../dist/sdk/index.js', import.meta.url).href)
  await assert.rejects(sdk.createCluster(), { name: 'TabmqStartError', message: /Web Workers.*Node/ })
  assert.throws(() => sdk.partitionOfKey('ann', 3), {
    name: 'KafkaJSNonRetriableError',
    message: /open a cluster first/,
  })
  assert.throws(() => sdk.decodeBatches(new Uint8Array(70)), { message: /decodeBatches needs the wasm module/ })
  await assert.rejects(sdk.checkTopicFiles({}), { message: /checkTopicFiles needs the wasm module/ })
})
