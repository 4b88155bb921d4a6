// A tab that hands over while it is starting can store its epoch after its successor has.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'

test('a tab whose first write to the catalog is fenced starts again', { timeout: 120_000 }, async (t) => {
  const site = await startSite(t)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)

  const outcome = await page.evaluate(async () => {
    // The first epoch is stored too high, as if the other tab had written just afterwards.
    let epochs = 0
    const { put } = IDBObjectStore.prototype
    IDBObjectStore.prototype.put = function (value, key) {
      return put.call(this, key === 'owner' && ++epochs === 1 ? value + 1 : value, key)
    }

    const { createCluster } = await import(String('/sdk/index.js'))
    const cluster = await createCluster({ name: 'shop', brokers: 1 })
    const admin = cluster.kafka().admin()
    await admin.createTopics({ topics: [{ topic: 'orders' }] })
    return { epochs, role: cluster.role, topics: await admin.listTopics() }
  })
  assert.deepEqual(outcome, { epochs: 2, role: 'owner', topics: ['orders'] })
})
