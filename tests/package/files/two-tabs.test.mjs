// Snapshots and resets of a cluster that two tabs share.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'

test('a snapshot waits for a restore of another tab, and fails at a reset of its own', async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const tabs = []
  while (tabs.length < 2) {
    const page = await browser.open(`${site.url}/pages/blank.html`)
    await page.evaluate(async (url) => {
      globalThis.cluster = await (await import(url)).createCluster({ name: 'shop', brokers: 1 })
    }, '/sdk/index.js')
    tabs.push(page)
  }
  await tabs[0].evaluate(async () => {
    const cluster = Reflect.get(globalThis, 'cluster')
    const producer = cluster.kafka().producer()
    await producer.send({ topic: 'orders', messages: [{ value: 'saved' }] })
    const file = await cluster.snapshot()
    await producer.send({ topic: 'orders', messages: [{ value: 'replaced' }] })
    const onProgress = () => new BroadcastChannel('progress').postMessage('')
    new BroadcastChannel('test').onmessage = () => cluster.restore(file, { reset: true, onProgress })
  })
  const [records, refusal] = await tabs[1].evaluate(async () => {
    const cluster = Reflect.get(globalThis, 'cluster')
    await new Promise((resolve) => {
      new BroadcastChannel('progress').onmessage = resolve
      new BroadcastChannel('test').postMessage('')
    })
    const { records } = await cluster.restore(await cluster.snapshot(), { reset: true })
    const [refusal] = await Promise.all([cluster.snapshot().catch((error) => error.message), cluster.reset()])
    return [records, refusal]
  })
  assert.equal(records, 1)
  assert.match(refusal, /restore is under way/)
})
