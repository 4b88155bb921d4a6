// Throw-away clients in tabs, and what is left of a closed cluster. throwaway-clients.test.mjs has more cases.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'

test('a joined tab reuses its connections, and closed clusters are freed', { timeout: 240_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const tabs = []
  for (const role of ['owner', 'joined']) {
    const tab = await browser.open(`${site.url}/pages/blank.html`)
    const opened = await tab.evaluate(`(async () => {
      globalThis.tools = await import('/pages/kafka/throwaway.js')
      globalThis.cluster = await (await import('/sdk/index.js')).createCluster({ profile: 'lab', topics: ['orders'] })
      return cluster.role
    })()`)
    assert.equal(opened, role)
    tabs.unshift(tab)
  }
  const made = await tabs[0].evaluate(`(async () => {
    const connections = tools.countConnections(cluster)
    await tools.throwAway(() => cluster.kafka(), 'orders', 40)
    return connections.open.size
  })()`)
  assert.ok(made > 0 && made <= 48, `${made} connections`)

  for (const tab of tabs) {
    await tab.evaluate(
      'tools.useAndClose(cluster).then((refs) => void Object.assign(globalThis, { refs, cluster: null }))',
    )
    const session = await browser.context.newCDPSession(tab)
    await until('the closed cluster is collected', async () => {
      await session.send('HeapProfiler.collectGarbage')
      return tab.evaluate('refs.every((ref) => !ref.deref())')
    })
  }
})
