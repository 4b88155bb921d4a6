import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startSite } from '../../support/browser.mjs'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'

test('a page can pass the values of an iframe, and a joined tab can pass proxies', { timeout: 120_000 }, async (t) => {
  const site = await startSite(t)
  const found = await runPage(await BROWSERS.Chromium(t), site.url, {
    module: 'embedding/foreign-values',
    call: 'useForeignValues',
  })
  assert.deepEqual(found, { read: ['copy hi 1', 'orders hi 1'], role: 'joined', killed: 'frozen' })
})
