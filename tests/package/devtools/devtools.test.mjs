// `mountDevtools` in an app without a bundler.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, fromRoot, startSite } from '../../support/browser.mjs'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'
import { becomes, says } from '../../support/page.mjs'
import { CSP, openApp, openSite } from '../../support/apps/devtools.mjs'

test('the devtools and the elements do nothing on a server or in a simulated DOM', { tags: ['ci'] }, async (t) => {
  await import(fromRoot('dist/sdk/elements.js'))
  const { mountDevtools } = await import(fromRoot('dist/sdk/devtools.js'))
  mountDevtools().unmount()
  const createElement = t.mock.fn()
  Object.assign(globalThis, { document: { createElement } })
  defer(t, () => Reflect.deleteProperty(globalThis, 'document'))
  mountDevtools().unmount()
  assert.equal(createElement.mock.callCount(), 0)
})

test(
  'under a strict CSP, looking at each view changes nothing, and unmounting stops what a click started',
  { tags: ['quick'] },
  async (t) => {
    const { page, frame } = await openSite(t, `${CSP}; require-trusted-types-for 'script'; trusted-types tabmq`)
    const app = await openApp(page)
    const state = () =>
      app.evaluate(async ({ admin }) => [
        [
          await admin.listTopics(),
          await admin.listGroups(),
          await indexedDB.databases(),
          localStorage.length,
          Object.keys(sessionStorage).filter((key) => !key.startsWith('tabmq.devtools.view')),
        ],
        [
          history.length,
          location.href,
          document.head.innerHTML,
          document.adoptedStyleSheets.length,
          Object.keys(window).filter((key) => key !== '0'),
        ],
      ])
    const before = await state()
    const panel = await app.evaluateHandle(({ cluster, mountDevtools }) => mountDevtools(new Proxy(cluster, {})))
    await frame.locator('tabmq-traffic [data-clients]').getByText('invoices').waitFor()
    await frame.locator('[data-entry=play]').click()
    await frame.locator('.pic-cell').waitFor()
    await frame.locator('[data-do=map]').click()
    await frame.locator('.map-canvas [data-node="topic:invoices"]').waitFor()
    await frame.locator('.play-bar nav a').first().click()
    for (const view of ['rabbitmq', 'activemq']) {
      await frame.locator(`[data-switch=${view}]`).click()
      await frame.locator(`tabmq-${view} [data-do=start-server]`).waitFor()
    }
    await frame.locator('[data-entry=inspect]').click()
    for (const [broker, views] of Object.entries({
      activemq: ['destinations', 'traffic/activemq'],
      rabbitmq: ['exchanges', 'queues', 'traffic/rabbitmq'],
      kafka: ['topics', 'groups', 'schemas', 'network', 'transactions', 'charts', 'records'],
    })) {
      await frame.locator(`[data-switch=${broker}]`).click()
      for (const view of views) {
        await frame.locator(`.inspect-tabs [href="#/${view}"]`).last().click()
        await frame.locator(`tabmq-${view.split('/')[0]} h1`).waitFor()
      }
    }
    await frame.getByText('apples').waitFor()
    assert.deepEqual(await state(), before)
    const early = await app.evaluate(({ cluster }) => {
      const types = []
      cluster.on('event', ({ type }) => types.push(type))()
      return types
    })
    assert.ok(early.includes('topicCreated'), "the app's first listener still gets the earlier events")

    await frame.locator('[data-entry=play]').click()
    await frame.locator('[name=message]').fill('pears')
    await page.keyboard.press('Enter')
    await frame.locator('.pic-cell', { hasText: 'pears' }).waitFor()
    assert.equal(await frame.locator('[data-menu]').count(), 0, 'sending adds no consumer')
    await frame.locator('[data-do=add-group]').click()
    await frame.locator('.pic-received').getByText('pears').waitFor()
    await panel.evaluate(({ unmount }) => unmount())
    assert.equal(await page.locator('tabmq-devtools').count(), 0)
    const members = () =>
      app.evaluate(async ({ admin }) => {
        const ids = (await admin.listGroups()).groups.map(({ groupId }) => groupId)
        return (await admin.describeGroups(ids)).groups.flatMap(({ members }) => members)
      })
    await becomes(members, [])
    // Under this CSP, the app's cluster keeps a spare worker beside its broker's.
    const scripts = () => page.workers().map((worker) => new URL(worker.url()).pathname)
    await becomes(scripts, ['/sdk/worker.js', '/sdk/worker.js'])
  },
)

test("the panel opens on the app's traffic, also if the app connects later or has run before", async (t) => {
  const { page, frame } = await openSite(t)
  const app = await openApp(page)
  await app.evaluate(({ cluster, mountDevtools }) => void mountDevtools(cluster))
  await frame.locator('[data-clients]').getByText('invoices').waitFor()
  const client = await app.evaluateHandle(
    async ({ cluster }, paths) => {
      const [{ Client }, { webSocketFactory }] = await Promise.all(paths.map((path) => import(path)))
      const client = new Client({
        webSocketFactory: webSocketFactory(cluster),
        connectHeaders: { 'client-id': 'till' },
      })
      await new Promise((onConnect) => Object.assign(client, { onConnect }).activate())
      client.subscribe('/queue/bills', () => {})
      client.publish({ destination: '/queue/bills', body: 'table 7' })
      return client
    },
    ['/stompjs/index.js', '/sdk/amqp.js'],
  )
  await frame.locator('[data-clients] tr', { hasText: /till\s+consumes from the queue bills/ }).waitFor()
  await frame.locator('tabmq-recent-messages').getByText('table 7').waitFor()

  await app.evaluate(async ({ cluster, mountDevtools }) => {
    mountDevtools(cluster).unmount()
    sessionStorage.clear()
    mountDevtools(cluster, { open: false })
    // Its answer comes after the server has heard of the new panel.
    await (await (await import('/sdk/amqp.js')).openQueues(cluster)).api('GET', '/api/overview')
  })
  await client.evaluate((client) => client.publish({ destination: '/queue/bills', body: 'table 9' }))
  await page.click('.show')
  await frame.locator('tabmq-recent-messages').getByText('table 9').waitFor()
  assert.equal(await frame.getByText('table 7').count(), 0, 'unmounting has ended the recording')
})

test('a joined tab can open, resize, hide and replace the panel, which ends with the cluster', async (t) => {
  const { browser, page: owner } = await openSite(t)
  await openApp(owner, 'indexeddb')
  const page = await browser.open(owner.url())
  const app = await openApp(page, 'indexeddb')
  await app.evaluate(({ cluster, mountDevtools }) => {
    mountDevtools(cluster)
    mountDevtools(cluster, { open: false, view: 'topics', lang: 'ko' })
  })
  assert.equal(await page.locator('iframe').count(), 0)
  await page.click('.show')
  await page.frameLocator('iframe').locator('tabmq-topics:lang(ko)').getByText('invoices').first().waitFor()
  await page.hover('.resize')
  await page.mouse.down()
  await page.mouse.move(100, page.viewportSize().height / 4)
  await page.mouse.up()
  await page.press('.resize', 'ArrowUp')
  assert.equal(Math.round((await page.locator('iframe').boundingBox()).y), Math.round(page.viewportSize().height / 5))
  const bottom = await page.evaluate(() => {
    const content = Object.assign(document.createElement('div'), { textContent: 'the app' })
    content.style.height = '2000px'
    document.body.prepend(content)
    scrollTo(0, 10_000)
    return content.getBoundingClientRect().bottom
  })
  assert.ok(bottom <= page.viewportSize().height / 5 + 1, "the app's end scrolls above the panel")
  await page.click('.hide')
  assert.equal(await page.isVisible('iframe'), false)
  const isResting = () => page.locator('iframe').evaluate((frame) => Object(frame).contentDocument.hidden)
  assert.equal(await isResting(), true)
  await page.click('.show')
  assert.equal(await isResting(), false)
  await page.click('.hide')

  // As after a hot reload.
  await app.evaluate(({ cluster, mountDevtools }) => void mountDevtools(cluster))
  assert.equal(await page.locator('iframe').count(), 0)
  await page.click('.show')
  assert.equal(Math.round((await page.locator('iframe').boundingBox()).y), Math.round(page.viewportSize().height / 5))
  await app.evaluate(({ cluster }) => cluster.close())
  assert.equal(await page.locator('tabmq-devtools').count(), 0)
  await assert.rejects(
    app.evaluate(({ cluster, mountDevtools }) => mountDevtools(cluster)),
    /closed/,
  )
})

test("the panel uses the app's queues, and closes only its own connections", async (t) => {
  const { page, frame } = await openSite(t)
  const app = await openApp(page)
  const queues = await app.evaluateHandle(async ({ cluster, mountDevtools }) => {
    const queues = await (await import('/sdk/amqp.js')).openQueues(cluster)
    await queues.api('PUT', '/api/queues/%2F/emails', { durable: true })
    const target = document.body.appendChild(document.createElement('aside'))
    target.style.height = '700px'
    mountDevtools(cluster, { target })
    mountDevtools(cluster, { view: 'rabbitmq', target })
    return queues
  })
  const get = (path) =>
    queues.evaluate(async (queues, path) => Object((await queues.api('GET', `/api/${path}`)).body), path)
  const definitions = await get('definitions')
  await frame.locator('tabmq-rabbitmq').getByText('emails').first().waitFor()
  assert.deepEqual([await get('definitions'), await get('connections')], [definitions, []])
  for (const [at, view] of ['rabbitmq', 'activemq'].entries()) {
    await frame.locator(`[data-switch=${view}]`).click()
    await frame.locator(`tabmq-${view} [name=message]`).fill('welcome')
    await page.keyboard.press('Enter')
    await becomes(async () => (await get('queues/%2F/emails')).messages, at + 1)
  }
  await page.locator('aside').evaluate((target) => target.remove())
  await becomes(() => get('connections'), [])
})

test('unmounting or closing at any stage of loading causes no error in the app, and leaves no worker', async (t) => {
  const { page } = await openSite(t)
  const app = await openApp(page)
  await app.evaluate(async ({ sdk, cluster, mountDevtools }) => {
    const reach = async (/** @type {string} */ stage) => {
      const frame = document.querySelector('tabmq-devtools').shadowRoot.querySelector('iframe')
      while (!frame.contentDocument.querySelector(stage)) await new Promise((next) => setTimeout(next))
      return /** @type {HTMLElement} */ (frame.contentDocument.querySelector(stage))
    }
    for (const stage of ['html', '[data-mode]', 'tabmq-shell', '.view', '.view h1']) {
      for (const view of [undefined, 'play', 'records', 'queues']) {
        const { unmount } = mountDevtools(cluster, { view })
        await reach(stage)
        unmount()
        unmount()
      }
      const other = await sdk.createCluster({ storage: 'memory', brokers: 1, topics: ['returns:1'] })
      mountDevtools(other, { view: 'records' })
      await reach(stage)
      await other.close()
    }
    // The click's update is still pending when the frame goes.
    const { unmount } = mountDevtools(cluster, { view: 'play' })
    ;(await reach('[data-do=new-topic]')).click()
    unmount()
    mountDevtools(cluster, { view: 'play' })
    ;(await reach('[data-do=add-group]')).click()
    await cluster.close()
  })
  assert.equal(await page.locator('tabmq-devtools').count(), 0)
  await becomes(() => page.workers().length, 0)
})

test("the docked panel survives a router that replaces the body, and shows an outbox's error", async (t) => {
  const { page, frame } = await openSite(t)
  const app = await openApp(page)
  const recover = await app.evaluateHandle(async ({ cluster, mountDevtools }) => {
    let status = 503
    const outbox = await cluster.upstream({ topic: 'invoices', send: () => new Response(null, { status }) })
    mountDevtools(cluster)
    return () => ((status = 200), outbox.tryNow())
  })
  await frame.locator('[data-clients]').waitFor()
  await page.evaluate(() => document.body.replaceWith(document.createElement('body')))
  const error = frame.getByText('Last error: The server answered 503')
  await error.waitFor()
  await recover.evaluate((recover) => recover())
  await error.waitFor({ state: 'detached' })
})

test('wrong arguments and a missing script are reported', async (t) => {
  const { page } = await openSite(t)
  const app = await openApp(page)
  await assert.rejects(
    app.evaluate(({ cluster, mountDevtools }) => mountDevtools(Object(Promise.resolve(cluster)))),
    /await createCluster/,
  )
  for (const options of [
    { target: '#panel' },
    { target: null },
    { lang: 'fr' },
    { open: 1 },
    { view: 2 },
    { theme: 'dark' },
  ])
    await assert.rejects(
      app.evaluate(({ cluster, mountDevtools }, options) => mountDevtools(cluster, Object(options)), options),
      new RegExp(Object.keys(options)[0]),
    )
  await assert.rejects(
    app.evaluate(({ cluster, mountDevtools }) => mountDevtools(cluster, Object(document.body))),
    /\{ target \}/,
  )
  await page.route('**/page.js', (route) => route.fulfill({ status: 404 }))
  await app.evaluate(({ cluster, mountDevtools }) => void mountDevtools(cluster))
  await says(page, '[role=alert]', /could not be loaded.*page\.js/)
})

for (const name of ['Firefox', 'WebKit'])
  test(`the panel and a lesson work in ${name}`, { tags: ['release'] }, async (t) => {
    const site = await startSite(t)
    const browser = await BROWSERS[name](t)
    if (browser)
      assert.equal(
        (await runPage(browser, site.url, { module: 'embedding/devtools', call: 'show' })).mode,
        'CSS1Compat',
      )
  })
