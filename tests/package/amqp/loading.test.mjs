// How a page gets the files of tabmq/amqp, and that a user of Kafka alone gets none.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { build } from 'esbuild'
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../../support/browser.mjs'
import { openTab } from '../../support/queues/amqp.mjs'

test('the bundle of an app that uses only Kafka has nothing of the queue server', async () => {
  const stdin = { contents: "export { createCluster } from './index.js'", resolveDir: fromRoot('dist/sdk') }
  const { metafile, warnings } = await build({ stdin, bundle: true, format: 'esm', write: false, metafile: true })
  assert.deepEqual(warnings, [])
  assert.deepEqual(
    Object.keys(metafile.inputs).filter((name) => /amqp|queues/.test(name)),
    [],
  )
})

test('an app that does not import tabmq/jobs gets none of it', async () => {
  const hasJobs = async (/** @type {string} */ name) => {
    const entryPoints = [fromRoot(`dist/sdk/${name}.js`)]
    const { outputFiles } = await build({ entryPoints, bundle: true, format: 'esm', write: false })
    return /waitWhileOffline|vnd\.tabmq\.job/.test(outputFiles[0].text)
  }
  assert.deepEqual(await Promise.all(['index', 'amqp', 'jobs'].map(hasJobs)), [false, false, true])
})

test(
  'a page loads only the files that it uses, from a CDN and under strict policies',
  { timeout: 180_000, tags: ['more'] },
  async (t) => {
    const requested = []
    let headers = {}
    const start = async (headersOf) => {
      const mounts = { '/': fromRoot('dist'), '/pages/': fromRoot('tests/support/pages') }
      const site = await serve({ mounts, headers: (url) => (requested.push(url), headersOf()) })
      defer(t, site.close)
      return site
    }
    const site = await start(() => headers)
    const cdn = await start(() => ({ 'access-control-allow-origin': '*' }))
    const browser = await openChromium(t)
    const strict = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'"
    const trusted = "require-trusted-types-for 'script'; trusted-types tabmq"
    /** @type {[policy: string, script: string, files: string[]][]} */
    const cases = [
      ['', '', []],
      ['', `${cdn.url}/sdk/amqp.js`, ['amqp.js', 'queues_bg.wasm']],
      ['', '/sdk/amqp.inline.js', ['amqp.inline.js']],
      [strict, '/sdk/amqp.js', ['amqp-worker.js', 'amqp.js', 'queues_bg.wasm']],
      [trusted, '/sdk/amqp.js', ['amqp.js', 'queues_bg.wasm']],
    ]
    for (const [policy, script, files] of cases) {
      headers = policy ? { 'content-security-policy': policy } : {}
      requested.length = 0
      const tab = await openTab(browser, site)
      await tab.openCluster({ storage: 'memory', brokers: 1, config: {} })
      if (script) assert.equal(await tab.openQueues(script), 'running')
      await tab.saveResetRestore()
      const names = requested.flatMap((url) => /^\/sdk\/((amqp|queues).*)/.exec(url)?.[1] ?? [])
      assert.deepEqual([...new Set(names)].sort(), files, `${policy} ${script}`)
      await tab.page.close()
    }

    headers = {}
    const tab = await openTab(browser, site)
    await tab.openCluster({ storage: 'memory', brokers: 1, config: {} })
    await assert.rejects(
      tab.openQueues('/sdk/amqp.js', { wasmUrl: '/assets/queues_bg.wasm' }),
      /HTTP 404.*'tabmq\/amqp\/inline'.*where queues_bg\.wasm is/,
    )
    await assert.rejects(
      tab.openQueues('/sdk/amqp.js', { workerUrl: '/sdk/worker.js' }),
      /amqp-worker\.js has another version/,
    )
  },
)
