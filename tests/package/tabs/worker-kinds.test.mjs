// The package in dedicated, shared and service workers.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { build } from 'esbuild'
import { fromRoot, startSite, temporaryProfile } from '../../support/browser.mjs'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'

/** @type {import('esbuild').Plugin} */
const fromDist = {
  name: 'from-dist',
  setup: ({ onResolve }) => onResolve({ filter: /^\/sdk\// }, ({ path }) => ({ path: fromRoot(`dist${path}`) })),
}

for (const [name, open] of Object.entries(BROWSERS)) {
  test(
    `in ${name}, each kind of worker gets clients or the true reason`,
    { timeout: 180_000, tags: name === 'Chromium' ? [] : ['tools'] },
    async (t) => {
      const folder = await temporaryProfile(t)
      await build({
        entryPoints: [fromRoot('tests/support/pages/tabs/any-worker.js')],
        outfile: join(folder, 'worker.js'),
        bundle: true,
        plugins: [fromDist],
        logLevel: 'error',
      })
      const site = await startSite(t, { '/app/built/': folder })
      const browser = await open(t)
      if (!browser) return
      const options = { bundle: '/app/built/worker.js' }
      const found = await runPage(browser, site.url, {
        module: 'tabs/worker-kinds',
        call: 'useWorkers',
        options,
        timeoutMs: 90_000,
      })
      for (const [kind, { read, ended, noPort }] of Object.entries(found.kinds)) {
        assert.equal(read, 'two apples', `${kind}: ${read}`)
        assert.match(ended, /has ended this lent client/)
        assert.match(noPort, /^TabmqOptionError: port/)
      }
      assert.equal(found.withOwnWasm, 'two apples')
      assert.match(found.kinds.service.opened, /^TabmqStartError: .*service worker.*lend\(\)/)
      assert.match(found.inShared, /^owner$|^TabmqStartError: .*shared worker.*lend\(\)/)
      assert.equal(found.inDedicated, 'owner')
      for (const error of found.joins) assert.match(error, /^TabmqClusterInUseError: .*a worker can't share.*lend\(\)/)
    },
  )
}
