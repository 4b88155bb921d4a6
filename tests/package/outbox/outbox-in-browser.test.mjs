// The outbox against a server of flesh and blood: one that fails, hangs, loses its answers, and is not reachable.
import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { defer, openChromium, startSite, until } from '../../support/browser.mjs'

/**
 * @typedef {object} Order
 * @property {string} id
 * @property {string | null} key
 * @property {string} value
 * @property {number} tries
 */

/**
 * The site, with a server for the orders at /ingest.
 * @param {import('node:test').TestContext} t
 */
async function startShop(t) {
  const site = await startSite(t)
  const shop = {
    url: '',
    /**
     * What was posted.
     * @type {{ tab: string | null, orders: Order[] }[]}
     */
    posts: [],
    /**
     * The orders that the server has stored, each once.
     * @type {Map<string, Order>}
     */
    stored: new Map(),
    /** The most posts of different tabs at the same time. */
    tabsAtOnce: 0,
    /**
     * What the server does with a post: answers with this status, never answers, or stores the orders and loses the
     * answer.
     * @type {(orders: Order[]) => number | 'hang' | 'lose'}
     */
    answer: () => 200,
    /** Of each answer. */
    headers: {},
    /**
     * The values of a key that were stored, in this order.
     * @param {string | null} key
     */
    of: (key) => [...shop.stored.values()].filter((order) => order.key === key).map(({ value }) => value),
  }
  /** @type {Map<object, string | null>} */
  const open = new Map()
  const server = createServer(async (request, response) => {
    const url = new URL(request.url ?? '', site.url)
    if (url.pathname !== '/ingest') {
      const file = await fetch(url)
      response.writeHead(file.status, { 'content-type': file.headers.get('content-type') ?? '' })
      return response.end(Buffer.from(await file.arrayBuffer()))
    }
    const chunks = []
    for await (const chunk of request) chunks.push(chunk)
    const orders = JSON.parse(Buffer.concat(chunks).toString())
    const tab = url.searchParams.get('tab')
    shop.posts.push({ tab, orders })
    open.set(request, tab)
    response.on('close', () => open.delete(request))
    shop.tabsAtOnce = Math.max(shop.tabsAtOnce, new Set(open.values()).size)
    const answer = shop.answer(orders)
    if (answer === 'hang') return
    if (answer === 'lose' || answer === 200)
      for (const order of orders) if (!shop.stored.has(order.id)) shop.stored.set(order.id, order)
    if (answer === 'lose') return request.socket.destroy()
    response.writeHead(answer, { location: '/pages/blank.html', ...shop.headers }).end()
  })
  await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(undefined)))
  defer(t, () => {
    server.closeAllConnections()
    server.close()
  })
  shop.url = `http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`
  return shop
}

/**
 * @param {import('../../support/browser.mjs').Page} page
 * @param {string} name of a function of pages/kafka/outbox.js
 * @param {...any} args
 */
const call = (page, name, ...args) =>
  page.evaluate(
    async ([name, args]) => (await import('/pages/kafka/outbox.js'))[name](...args),
    /** @type {const} */ ([name, args]),
  )

/**
 * @param {number} count
 * @param {(n: number) => string | null} keyOf
 * @returns {[string | null, string][]}
 */
const orders = (count, keyOf) => Array.from({ length: count }, (_, n) => [keyOf(n), String(n)])

test(
  'a server that fails, hangs and loses answers gets every record, in the order of its key, and the topic is empty then',
  { timeout: 120_000 },
  async (t) => {
    const shop = await startShop(t)
    const page = await (await openChromium(t)).open(`${shop.url}/pages/blank.html`)
    let post = 0
    shop.answer = () => /** @type {const} */ ([200, 503, 'lose', 200, 'hang', 200, 429])[post++ % 7]
    await call(page, 'open', 'a', { maxRecords: 3, timeout: 1000 })
    const keys = ['ann', 'ben', 'cy', null]
    const sent = orders(120, (n) => keys[n % 4])
    for (let n = 0; n < 120; n += 40) await call(page, 'put', sent.slice(n, n + 40))
    await until('everything is stored', () => shop.stored.size === 120)
    for (const key of keys)
      assert.deepEqual(
        shop.of(key),
        sent.filter((one) => one[0] === key).map(([, value]) => value),
      )
    await until('the topic is empty', async () => (await call(page, 'left')) === 0)
    const { waiting, failing, delivered, error } = await call(page, 'state')
    assert.deepEqual(
      { waiting, failing, delivered, error },
      { waiting: 0, failing: 0, delivered: 120, error: undefined },
    )
    assert.deepEqual(await call(page, 'retention'), {
      'cleanup.policy': 'delete',
      'retention.bytes': '-1',
      'retention.ms': '-1',
    })
  },
)

test(
  'a record that always fails holds up only its key, and a reload does not forget its tries; then it is a dead letter',
  { timeout: 120_000 },
  async (t) => {
    const shop = await startShop(t)
    const page = await (await openChromium(t)).open(`${shop.url}/pages/blank.html`)
    const options = { retry: { retries: 5, initialRetryTime: 200, multiplier: 1 } }
    const isBad = (/** @type {Order} */ { value }) => value === 'bad'
    shop.answer = (orders) => (orders.some(isBad) ? 500 : 200)
    const tries = () => shop.posts.flatMap(({ orders }) => orders.filter(isBad).map((order) => order.tries))
    await call(page, 'open', 'a', options)
    await call(page, 'put', [['ann', 'bad'], ...orders(30, (n) => (n === 7 ? 'ann' : 'ben'))])
    await until('the other key is through', () => shop.of('ben').length === 29)
    const saved = await until('a try is committed', () => call(page, 'savedTries'))
    assert.deepEqual(shop.of('ann'), [])
    await page.reload()
    const before = tries().length
    await call(page, 'open', 'a', options)
    await until('the next record of the key is through', () => shop.of('ann').length === 1)
    // The reload may have interrupted a try before it was counted.
    assert.ok(tries()[before] >= saved, `the tries went on: ${tries()}`)
    assert.equal(tries().at(-1), 5)
    // Those that were delivered just before the reload may come twice, but with the same id.
    const ids = shop.posts.flatMap(({ orders }) => orders.flatMap(({ key, id }) => (key === 'ben' ? [id] : [])))
    assert.equal(new Set(ids).size, 29)
    const [letter] = await call(page, 'deadLetters', 1)
    assert.deepEqual([letter.key, letter.value], ['ann', 'bad'])
    const { '__dlq.errors.topic.id': topicId, ...headers } = letter.headers
    assert.match(topicId, /^[\da-f-]{36}$/)
    assert.deepEqual(headers, {
      source: 'form',
      '__dlq.errors.timestamp': letter.timestamp,
      '__dlq.errors.topic': 'orders',
      '__dlq.errors.partition': '0',
      '__dlq.errors.offset': '0',
      '__dlq.errors.group': 'upstream.orders',
      '__dlq.errors.delivery.count': '6',
      '__dlq.errors.status': '500',
      '__dlq.errors.message': 'The server answered 500 Internal Server Error',
    })
    await until('the topic is empty', async () => (await call(page, 'left')) === 0)
  },
)

test(
  'a refused record is a dead letter at once, and the others of its batch are delivered',
  { timeout: 120_000 },
  async (t) => {
    const shop = await startShop(t)
    const page = await (await openChromium(t)).open(`${shop.url}/pages/blank.html`)
    shop.answer = (orders) => (orders.some(({ value }) => value === '3') ? 422 : 200)
    await call(page, 'open', 'a', { retry: { initialRetryTime: 3_600_000 } })
    await call(
      page,
      'put',
      orders(8, () => 'ann'),
    )
    await until('the others are stored', () => shop.stored.size === 7)
    assert.deepEqual(shop.of('ann'), ['0', '1', '2', '4', '5', '6', '7'])
    const [letter] = await call(page, 'deadLetters', 1)
    assert.equal(letter.value, '3')
    assert.equal(letter.headers['__dlq.errors.message'], 'The server answered 422 Unprocessable Entity')
  },
)

test('more records than may wait survive an outage and a reload, in order', { timeout: 120_000 }, async (t) => {
  const shop = await startShop(t)
  const page = await (await openChromium(t)).open(`${shop.url}/pages/blank.html`)
  shop.answer = () => 503
  await call(page, 'open', 'a', { concurrency: 50 })
  await call(
    page,
    'put',
    orders(600, (n) => `user-${n % 300}`),
  )
  await until('as many wait as may', async () => (await call(page, 'state')).failing >= 200)
  await page.reload()
  shop.answer = () => 200
  const posts = shop.posts.length
  await call(page, 'open', 'a')
  await until('everything is stored', () => shop.stored.size === 600)
  assert.ok(shop.posts[posts].orders[0].tries > 0, 'the tries were kept')
  for (let n = 0; n < 300; n++) assert.deepEqual(shop.of(`user-${n}`), [String(n), String(n + 300)])
})

test(
  'the tab that was loaded last sends, and another one continues when it is closed',
  { timeout: 120_000, tags: ['quick'] },
  async (t) => {
    const shop = await startShop(t)
    const browser = await openChromium(t)
    const tabs = [
      await browser.open(`${shop.url}/pages/blank.html`),
      await browser.open(`${shop.url}/pages/blank.html`),
    ].reverse()
    await call(tabs[0], 'open', '0', { maxRecords: 5 })
    await call(tabs[1], 'open', '1')
    assert.deepEqual([(await call(tabs[0], 'state')).isActive, (await call(tabs[1], 'state')).isActive], [true, false])
    const sent = orders(400, (n) => `user-${n % 5}`)
    await call(tabs[1], 'put', sent.slice(0, 200))
    await until('the first tab sends', () => shop.stored.size === 200)
    assert.ok(shop.posts.every(({ tab }) => tab === '0'))
    // The last posts of the first tab get no answer.
    shop.answer = (orders) => (Number(orders[0].value) < 300 ? 200 : 'hang')
    await call(tabs[1], 'put', sent.slice(200))
    await until('a post waits for its answer', () => shop.posts.some(({ orders }) => Number(orders[0].value) >= 300))
    await tabs[0].close()
    shop.answer = () => 200
    await until('everything is stored', () => shop.stored.size === 400)
    await until('the second tab is the sender', async () => (await call(tabs[1], 'state')).isActive)
    for (let n = 0; n < 5; n++)
      assert.deepEqual(
        shop.of(`user-${n}`),
        sent.filter(([key]) => key === `user-${n}`).map(([, value]) => value),
      )
    assert.equal(shop.tabsAtOnce, 1)
  },
)

test(
  'no try is counted without a network; when it is back, or the user returns to the tab, the outbox does not wait',
  { timeout: 120_000 },
  async (t) => {
    const shop = await startShop(t)
    const browser = await openChromium(t)
    const page = await browser.open(`${shop.url}/pages/blank.html`)
    await call(page, 'open', 'a', { retry: { initialRetryTime: 3_600_000, maxRetryTime: 3_600_000 } })
    await browser.context.setOffline(true)
    await call(
      page,
      'put',
      orders(3, () => 'ann'),
    )
    await until('a request has failed', async () => (await call(page, 'state')).error)
    const { waiting, failing } = await call(page, 'state')
    assert.deepEqual({ waiting, failing }, { waiting: 3, failing: 0 })
    shop.answer = () => 503
    await browser.context.setOffline(false)
    await until('the server has failed', async () => (await call(page, 'state')).failing === 3)
    shop.answer = () => 200
    await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')))
    await until('everything is stored', () => shop.stored.size === 3)
    assert.deepEqual(shop.of('ann'), ['0', '1', '2'])
  },
)

test(
  'wrong options are named; stop hands over, and a closed cluster ends the outbox',
  { timeout: 120_000 },
  async (t) => {
    const shop = await startShop(t)
    const browser = await openChromium(t)
    const tabs = [
      await browser.open(`${shop.url}/pages/blank.html`),
      await browser.open(`${shop.url}/pages/blank.html`),
    ].reverse()
    for (const [n, tab] of tabs.entries()) await call(tab, 'open', String(n))
    const refused = await tabs[0].evaluate(async () => {
      const { cluster } = /** @type {any} */ (globalThis)
      const send = () => {}
      const wrong = [
        { topic: 'a' },
        { topic: 'a b', send },
        { topic: 'a', send, retries: 3 },
        { topic: 'a', send, retry: 3 },
      ]
      return Promise.all(
        wrong.map((options) => cluster.upstream(options).catch((/** @type {any} */ error) => error.option)),
      )
    })
    assert.deepEqual(refused, ['send', 'topic', 'retries', 'retry'])
    await tabs[0].evaluate(() => /** @type {any} */ (globalThis).outbox.stop())
    await call(
      tabs[0],
      'put',
      orders(3, () => 'ann'),
    )
    await until('the second tab sends', () => shop.stored.size === 3)
    assert.deepEqual(new Set(shop.posts.map(({ tab }) => tab)), new Set(['1']))
    shop.answer = () => 'hang'
    await call(
      tabs[1],
      'put',
      orders(3, () => 'ben'),
    )
    await until('a post waits for its answer', () => shop.posts.some(({ orders }) => orders[0].key === 'ben'))
    await tabs[1].evaluate(async () => {
      const { cluster, outbox } = /** @type {any} */ (globalThis)
      await cluster.close()
      await outbox.stop()
    })
    assert.equal((await call(tabs[1], 'state')).isActive, false)
  },
)

test('records wait after a redirect, and after an answer that the page may not read', async (t) => {
  const shop = await startShop(t)
  const page = await (await openChromium(t)).open(`${shop.url}/pages/blank.html`)
  shop.answer = () => 302
  const errors = await call(page, 'failures', [
    ['/ingest', {}],
    ['/ingest', { redirect: 'manual' }],
    [`${shop.url.replace('127.0.0.1', 'localhost')}/ingest`, { mode: 'no-cors' }],
    ['/pages/blank.html', { method: 'GET', body: null }],
  ])
  for (const [at, words] of [/redirected/, /status 0/, /status 0/, /page of HTML/].entries())
    assert.match(errors[at], words)
})

test('a tab that does not send counts, flushes and retries, and ends the wait of the one that does', async (t) => {
  const shop = await startShop(t)
  const browser = await openChromium(t)
  const tabs = [await browser.open(`${shop.url}/pages/blank.html`), await browser.open(`${shop.url}/pages/blank.html`)]
  Object.assign(shop, { answer: () => 429, headers: { 'retry-after': '3600' } })
  await call(tabs[0], 'open', '0')
  await call(
    tabs[0],
    'put',
    orders(300, () => 'ann'),
  )
  await until('a try is committed', () => call(tabs[0], 'savedTries'))
  await tabs[0].reload()
  for (const [n, tab] of tabs.entries()) await call(tab, 'open', String(n))
  const { isActive, waiting, retryAt } = await call(tabs[1], 'state')
  assert.deepEqual([isActive, waiting, retryAt > Date.now(), shop.posts.length], [false, 300, true, 1])
  shop.answer = () => 200
  await tabs[1].evaluate(() => /** @type {any} */ (globalThis).outbox.tryNow())
  await until('nothing waits', async () => (await call(tabs[1], 'state')).waiting === 0)
  assert.equal(shop.stored.size, 300)

  Object.assign(shop, { answer: () => 422, headers: {} })
  await call(
    tabs[1],
    'put',
    orders(1, () => 'ben'),
  )
  const flush = () => tabs[1].evaluate(() => globalThis.outbox.flush().catch((error) => error.coded.code))
  assert.equal(await flush(), 'outboxRefused')
  await until('it has the error', () => tabs[1].evaluate(() => globalThis.outbox.getSnapshot().error?.status === 422))
  shop.answer = () => 200
  await tabs[1].evaluate(async () => globalThis.outbox.retry((await globalThis.outbox.failed())[0].id))
  assert.deepEqual([await flush(), shop.stored.size], [undefined, 301])
})

test('the outbox asks for persistent storage and tells whether it has it; a worker can only tell', async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await browser.open(`${site.url}/pages/blank.html`)
  const inWorker = () =>
    page.evaluate(async () => {
      const code = `import { createCluster } from '${location.origin}/sdk/index.js'
        createCluster({ storage: 'memory' }).then((cluster) => cluster.persist()).catch(String).then(postMessage)`
      const worker = new Worker(URL.createObjectURL(new Blob([code], { type: 'text/javascript' })), { type: 'module' })
      return new Promise((resolve) => (worker.onmessage = ({ data }) => resolve(data))).finally(() =>
        worker.terminate(),
      )
    })
  // As in Firefox, whose user does not answer.
  const asked = await page.evaluateHandle(() => {
    const asked = []
    Object.defineProperty(navigator, 'userAgent', { value: 'Firefox/140.0' })
    navigator.storage.persist = () => new Promise((resolve) => asked.push(resolve))
    return asked
  })
  await call(page, 'open', 'a', { topic: 'quiet', persist: false })
  assert.equal(await asked.evaluate(({ length }) => length), 0)
  await call(page, 'open', 'a')
  assert.equal(await asked.evaluate(({ length }) => length), 1)
  assert.deepEqual([(await call(page, 'state')).persisted, await inWorker()], [false, false])

  const session = await browser.context.newCDPSession(page)
  await session.send('Browser.grantPermissions', { origin: site.url, permissions: ['durableStorage'] })
  await page.reload()
  await call(page, 'open', 'a')
  assert.deepEqual([(await call(page, 'state')).persisted, await inWorker()], [true, true])
})
