// WebKit's network process ends under memory pressure, and while an iPhone's browser is in the background. Up to
// WebKitGTK 2.50 a page then loses IndexedDB for good. In 2.54 it gets IndexedDB back, but loses all its MessagePorts.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'
import { samplesOf } from '../../support/project/markdown.mjs'
import { openOrdinaryWebKit } from '../../support/webkit.mjs'

const LIMIT = { timeout: 300_000 }
const RELOAD = 'TabmqReloadError reloadNeeded'
const APP = "(await import('/pages/tabs/network-process.js'))"
const IPHONE = 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_7 like Mac OS X) AppleWebKit/605.1.15 Version/27.0 Safari/604.1'

/** @typedef {{ evaluate: (code: string) => Promise<any> }} Tab */

/**
 * @param {Tab} tab
 * @param {string} expression may use `await`
 */
const run = (tab, expression) => tab.evaluate(`(async () => ${expression})()`)

/**
 * @param {Tab} tab
 * @param {object} options
 */
const start = (tab, options, how = 'start') =>
  run(tab, `void (globalThis.app = await ${APP}.${how}(${JSON.stringify(options)}))`)

/**
 * @param {Tab} tab
 * @param {object} options
 */
const tryCluster = (tab, options) => run(tab, `${APP}.tryCluster(${JSON.stringify(options)})`)

/**
 * @param {Tab[]} tabs
 * @param {string} expression
 */
const inAll = (tabs, expression) => Promise.all(tabs.map((tab) => run(tab, expression)))

/**
 * @param {Tab[]} tabs the owner first
 * @param {() => Promise<void>} lose causes a second loss
 */
async function assertGoesOn(tabs, lose) {
  const roles = tabs.map((_, at) => (at === 0 ? 'owner' : 'joined'))
  assert.deepEqual(await inAll(tabs, 'app.exchange(2)'), roles)
  await lose()
  assert.deepEqual(await inAll(tabs, 'app.exchange(3)'), roles)
  for (const report of await inAll(tabs, 'app.finish()')) assert.deepEqual(report, { failures: [], repeated: 0 })
  assert.deepEqual(await run(tabs[0], 'app.restarts'), ['disconnected', 'disconnected'])
}

/** @param {Tab[]} tabs */
async function assertCloses(tabs) {
  for (const { errors, add } of await inAll(tabs, 'app.ended()')) {
    assert.deepEqual(errors, [RELOAD])
    assert.match(add, /Reload the page/)
  }
}

/** Runs first in a page and in each of its workers, and gives them `lose`. */
function imitation() {
  const ports = new Set()
  const databases = new Set()
  const { close } = MessagePort.prototype
  const onmessage = Object.getOwnPropertyDescriptor(MessagePort.prototype, 'onmessage')
  Object.defineProperty(MessagePort.prototype, 'onmessage', {
    ...onmessage,
    set(handler) {
      ports.add(this)
      onmessage.set.call(this, handler)
    },
  })
  const { transaction } = IDBDatabase.prototype
  IDBDatabase.prototype.transaction = function (...given) {
    databases.add(this)
    return transaction.apply(this, given)
  }

  globalThis.lose ??= (isForGood) => {
    if (isForGood)
      IDBFactory.prototype.open = () => {
        throw new DOMException('Connection to Indexed Database server lost. Refresh the page', 'UnknownError')
      }
    else
      for (const port of [...ports]) {
        onmessage.set.call(port, null)
        close.call(port)
      }
    for (const database of [...databases]) {
      database.close()
      database.dispatchEvent(new Event('close'))
    }
  }
}

/**
 * Tabs of Chromium with the imitation.
 * @param {import('node:test').TestContext} t
 */
async function openImitation(t, { tabs: count = 1, path = '/pages/blank.html' } = {}) {
  const site = await startSite(t, {}, () => ({}))
  const { context } = await openChromium(t, { options: { userAgent: IPHONE } })
  const script = `(${imitation})();`
  const tabs = []
  while (tabs.length < count) {
    const page = await context.newPage()
    await page.addInitScript(`${script}
      globalThis.Blob = new Proxy(Blob, { construct: (Real, [parts, options]) =>
        new Real(options?.type === 'text/javascript' ? [${JSON.stringify(script)}, ...parts] : parts, options) })`)
    await page.route(/(-worker|lent-clients)\.js$/, async (route) => {
      const response = await route.fetch()
      await route.fulfill({ response, body: script + (await response.text()) })
    })
    await page.goto(site.url + path)
    tabs.push(page)
  }

  async function lose({ isForGood = false } = {}) {
    // A worker may end meanwhile.
    const workers = tabs.flatMap((page) => page.workers())
    await Promise.allSettled(workers.map((worker) => worker.evaluate(`lose(${isForGood})`)))
    await Promise.all(tabs.map((page) => page.evaluate(`lose(${isForGood})`)))
  }
  return { tabs, lose }
}

test('a stored cluster of three brokers goes on in two tabs that lose their ports', LIMIT, async (t) => {
  const { tabs, lose } = await openImitation(t, { tabs: 2 })
  for (const tab of tabs) await start(tab, { brokers: 3 })
  assert.deepEqual(await inAll(tabs, 'app.exchange(1)'), ['owner', 'joined'])
  await lose()
  await assertGoesOn(tabs, lose)
})

test('an exclusive cluster stays in its tab, although another one waits for it', LIMIT, async (t) => {
  const { tabs, lose } = await openImitation(t, { tabs: 2 })
  await start(tabs[0], { tabs: 'exclusive' })
  await run(tabs[1], `void ${APP}.tryCluster({ tabs: 'exclusive', wait: true })`)
  await until('the second tab waits', () => run(tabs[1], '(await navigator.locks.query()).pending.length > 0'))
  await lose()
  await assertGoesOn([tabs[0]], lose)
})

test('a cluster opens if the ports are lost while its brokers start', LIMIT, async (t) => {
  const { tabs } = await openImitation(t)
  await tabs[0].evaluate(() => {
    const { postMessage } = Worker.prototype
    // The brokers never get their links, and so could not elect a controller.
    Worker.prototype.postMessage = function (...given) {
      if (given[0].type !== 'connectPeer') return postMessage.apply(this, given)
      queueMicrotask(() => {
        Worker.prototype.postMessage = postMessage
        globalThis.lose(false)
      })
    }
  })
  assert.equal(await tryCluster(tabs[0], { brokers: 2, tabs: 'exclusive' }), 'works')
})

test('a cluster stays deleted if the ports are lost during its deletion', LIMIT, async (t) => {
  const { tabs } = await openImitation(t)
  const seen = await tabs[0].evaluate(async () => {
    const { createCluster } = await import('/sdk/index.js')
    const cluster = await createCluster()
    const restarts = []
    cluster.on('event', ({ type, reason }) => type === 'ownerGone' && restarts.push(reason))
    const { deleteDatabase } = IDBFactory.prototype
    IDBFactory.prototype.deleteDatabase = function (name) {
      IDBFactory.prototype.deleteDatabase = deleteDatabase
      globalThis.lose(false)
      // No broker reports metrics at this point, but this call notices the loss too.
      queueMicrotask(() => cluster.lend())
      return deleteDatabase.call(this, name)
    }
    await cluster.destroy()
    return { restarts, databases: await indexedDB.databases() }
  })
  assert.deepEqual(seen, { restarts: [], databases: [] })
})

test('clientOf asks for a reload if its port is lost while it loads the wasm', LIMIT, async (t) => {
  const { tabs } = await openImitation(t)
  const result = await tabs[0].evaluate(async () => {
    const { clientOf, createCluster } = await import('/sdk/index.js')
    const { port } = (await createCluster()).lend()
    const opening = clientOf(port)
    const receive = port.onmessage
    port.onmessage = (event) => {
      receive(event)
      if (event.data.type === 'hello') globalThis.lose(false)
    }
    return opening.then(
      () => 'works',
      ({ name }) => name,
    )
  })
  assert.equal(result, 'TabmqReloadError')
})

test('a cluster in memory that loses its ports asks for a reload, also if it is idle', LIMIT, async (t) => {
  const { tabs, lose } = await openImitation(t, { tabs: 2 })
  await start(tabs[0], { storage: 'memory' })
  await start(tabs[1], { storage: 'memory' }, 'startIdle')
  await lose()
  await assertCloses([tabs[0]])
  assert.deepEqual(await run(tabs[1], 'app.ended()'), [RELOAD, RELOAD])
  assert.equal(await tryCluster(tabs[0], { storage: 'memory' }), 'works')
})

test('tabs that lose IndexedDB for good ask for a reload, and so does a new cluster', LIMIT, async (t) => {
  const { tabs, lose } = await openImitation(t, { tabs: 2 })
  for (const tab of tabs) await start(tab, {})
  await lose({ isForGood: true })
  await assertCloses(tabs)
  assert.equal(await tryCluster(tabs[0], {}), RELOAD)
})

test("the manual's sample reloads the page", LIMIT, async (t) => {
  const { tabs, lose } = await openImitation(t)
  const sample = samplesOf('docs/browser/tabs.md').find((code) => code.includes('TabmqReloadError'))
  const content = `${sample.replace("'tabmq'", "'/sdk/index.js'")}\nglobalThis.isOpen = true`
  await tabs[0].addScriptTag({ type: 'module', content })
  await tabs[0].waitForFunction('globalThis.isOpen')
  await Promise.all([tabs[0].waitForEvent('load'), lose({ isForGood: true })])
})

test('the playground offers the reload', LIMIT, async (t) => {
  const { tabs, lose } = await openImitation(t, { path: '/?demo=off&lang=en&storage=memory#/topics' })
  await tabs[0].waitForSelector('body[data-ready]')
  await lose()
  assert.match(await tabs[0].textContent('[data-note=reload]'), /Reload the page/)
})

/**
 * Ends the network process of a real WebKit, and finds out what that does in its version.
 * @param {Awaited<ReturnType<typeof openOrdinaryWebKit>>} webkit
 */
async function endAndProbe(webkit) {
  await webkit.evaluate('void ((globalThis.probe = new MessageChannel()).port1.onmessage = () => {})')
  await webkit.endNetworkProcess()
  const opens = `new Promise((resolve) => {
    Object.assign(indexedDB.open('probe'), { onsuccess: () => resolve(true), onerror: () => resolve(false) })
  })`
  return { hasStorage: await webkit.evaluate(opens), hasPorts: await webkit.evaluate('probe.port1.onmessage !== null') }
}

for (const { brokers, tabs } of [
  { brokers: 1, tabs: 1 },
  { brokers: 3, tabs: 2 },
])
  test(
    `in WebKit, ${brokers} stored brokers in ${tabs} tabs go on, or ask for a reload`,
    { ...LIMIT, tags: ['tools'] },
    async (t) => {
      const webkit = await openOrdinaryWebKit(t, { tabs })
      if (!webkit) return
      for (const tab of webkit.tabs) await start(tab, { brokers })
      await inAll(webkit.tabs, 'app.exchange(1)')

      const { hasStorage } = await endAndProbe(webkit)
      t.diagnostic(`IndexedDB is ${hasStorage ? 'back' : 'lost'}`)
      if (hasStorage) return assertGoesOn(webkit.tabs, webkit.endNetworkProcess)

      await assertCloses(webkit.tabs)
      assert.equal(await tryCluster(webkit, {}), RELOAD)
      await webkit.reload()
      assert.equal(await tryCluster(webkit, {}), 'works')
    },
  )

test('in WebKit, a cluster in memory goes on, or asks for a reload', { ...LIMIT, tags: ['tools'] }, async (t) => {
  const webkit = await openOrdinaryWebKit(t)
  if (!webkit) return
  await start(webkit, { storage: 'memory', brokers: 3 })
  await run(webkit, 'app.exchange(1)')

  const { hasPorts } = await endAndProbe(webkit)
  t.diagnostic(`the ports are ${hasPorts ? 'kept' : 'lost'}`)
  if (hasPorts) assert.equal(await run(webkit, 'app.exchange(1)'), 'owner')
  else await assertCloses([webkit])
  assert.equal(await tryCluster(webkit, { storage: 'memory' }), 'works')
})
