// tabmq/registry in two tabs of one cluster.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'

const openIn = (page, entry) =>
  page.evaluate(async (entry) => {
    const [sdk, { openRegistry }] = await Promise.all(['index', entry].map((name) => import(`/sdk/${name}.js`)))
    const { fetch } = await openRegistry(await sdk.createCluster({ name: 'shop', brokers: 1 }), { timeout: 60_000 })
    globalThis.askRegistry = async (path, init) => (await fetch(path, init)).json()
  }, entry)

const ask = (page, ...args) => page.evaluate((all) => globalThis.askRegistry(...all), args)

test('tabs share the ids of schemas, also while the owner is reloaded', { timeout: 120_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const url = `${site.url}/pages/blank.html`
  const owner = await browser.open(url)
  const joined = await browser.open(url)
  await openIn(owner, 'registry')
  await openIn(joined, 'registry.inline')
  const ids = new Map()
  async function register(page, names) {
    for (const name of names) {
      const body = JSON.stringify({ schema: JSON.stringify({ type: 'fixed', name, size: 1 }) })
      const { id, message } = await ask(page, `/subjects/${name}/versions`, { method: 'POST', body })
      ids.set(name, id ?? assert.fail(message))
    }
  }
  await Promise.all([register(owner, 'ABC'), register(joined, 'DEF')])
  await Promise.all([register(joined, 'GHIJKL'), owner.reload().then(() => openIn(owner, 'registry'))])
  await Promise.all([register(owner, 'M'), register(joined, 'N')])
  for (const page of [owner, joined])
    for (const [name, id] of ids) assert.equal(JSON.parse((await ask(page, `/schemas/ids/${id}`)).schema).name, name)
})
