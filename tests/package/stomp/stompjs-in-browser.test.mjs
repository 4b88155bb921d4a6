// Unmodified @stomp/stompjs in a page: through `webSocketFactory` of tabmq/stomp, and through the WebSocket port.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium } from '../../support/browser.mjs'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'
import { open } from '../../support/node.mjs'
import { EXCHANGED } from '../../support/pages/queues/stompjs.js'
import { ONE_BROKER, startStompSite } from '../../support/queues/stompjs.mjs'

const LIMIT = { timeout: 240_000 }

for (const [name, openBrowser] of Object.entries(BROWSERS))
  test(`stompjs works in ${name}`, { ...LIMIT, tags: name === 'Chromium' ? [] : ['tools'] }, async (t) => {
    const site = await startStompSite(t)
    const browser = await openBrowser(t)
    if (!browser) return
    const run = (call, options) => runPage(browser, site.url, { module: 'queues/stomp', call, options })
    await t.test('messages, acks, a durable subscription and a schedule survive a reload and a kill', async () => {
      assert.deepEqual(await run('beforeReload'), EXCHANGED)
      assert.deepEqual(await run('afterReload'), {
        news: ['rain', 'sun'],
        orders: ['held', 'new'],
        ticks: ['tick', 'tick'],
        afterKill: ['held', 'new'],
        errors: [],
      })
    })
    // Both dialects use the same features of a browser.
    if (name === 'Chromium')
      await t.test("it speaks RabbitMQ's dialect", async () => {
        assert.deepEqual(await run('inRabbitMqsDialect'), { ...EXCHANGED, routed: ['hello'] })
      })
    await t.test('it reaches a cluster in Node through the WebSocket port', async (t) => {
      const { stompWsUrl } = await (await open(t, ONE_BROKER)).listen({ stompWsPort: 0 })
      assert.deepEqual(await run('throughPort', { url: stompWsUrl }), { ...EXCHANGED, protocol: 'v12.stomp' })
    })
  })

test(
  'two tabs share a topic, and the second goes on with the queues when the first closes',
  { ...LIMIT, tags: ['ci'] },
  async (t) => {
    const site = await startStompSite(t)
    const browser = await openChromium(t)
    const call = (page, name, ...args) =>
      page.evaluate(async ([name, args]) => (await import('/pages/queues/stomp.js'))[name](...args), [name, args])
    const tabs = [
      await browser.open(`${site.url}/pages/blank.html`),
      await browser.open(`${site.url}/pages/blank.html`),
    ]
    for (const tab of tabs) await call(tab, 'joinChat')
    for (const [at, tab] of tabs.entries()) await call(tab, 'send', '/topic/chat', `of tab ${at}`)
    for (const tab of tabs) assert.deepEqual(await call(tab, 'heard', 2), ['of tab 0', 'of tab 1'])
    // Without heartbeats, only the end of its tab ends a connection.
    const leaving = await browser.open(`${site.url}/pages/blank.html`)
    await call(leaving, 'joinChat')
    await call(leaving, 'send', '/queue/jobs', 'a job')
    assert.deepEqual(await call(leaving, 'hold', '/queue/jobs'), ['a job'])
    await leaving.close()
    assert.deepEqual(await call(tabs[1], 'hold', '/queue/jobs'), ['a job'])
    await call(tabs[0], 'send', '/queue/orders', 'a lamp')
    await tabs[0].close()
    assert.deepEqual(await call(tabs[1], 'takeAfterReconnect', '/queue/orders'), ['a lamp'])
  },
)
