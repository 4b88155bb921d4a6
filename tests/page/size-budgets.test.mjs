// The project's two size budgets. Each counts the files that a browser requests from the release build, gzipped.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gzipped } from '../../benches/sizes/weigh.mjs'
import { serve } from '../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../support/browser.mjs'
import { openPage } from '../support/page.mjs'

/**
 * @param {import('node:test').TestContext} t
 * @param {number} budget in bytes
 * @param {(site: { url: string }) => Promise<import('playwright-core').Page>} visit
 */
async function checkDownloads(t, budget, visit) {
  const paths = new Set()
  // The server also sees what workers load.
  const site = await serve({
    mounts: { '/': fromRoot('dist'), '/pages/': fromRoot('tests/support/pages') },
    headers(url) {
      const [path] = url.split('?')
      if (!path.startsWith('/pages/')) paths.add(path.replace(/\/$/, '/index.html'))
      return {}
    },
  })
  defer(t, () => site.close(), { last: true })
  const page = await visit(site)
  await page.waitForLoadState('networkidle')
  await page.close()
  assert.ok(paths.has('/sdk/tabmq_bg.wasm'), 'the engine is counted')
  let bytes = 0
  for (const path of paths) bytes += await gzipped(fromRoot(`dist${path}`))
  t.diagnostic(`${bytes} bytes in ${paths.size} files`)
  assert.ok(bytes <= budget, `${bytes} bytes in ${[...paths].join(', ')}`)
}

test('downloads stay within the size budgets', { timeout: 180_000 }, async (t) => {
  const browser = await openChromium(t)

  await t.test('an app that embeds Kafka downloads at most 1.65 MB', (t) =>
    checkDownloads(t, 1_650_000, async (site) => {
      const page = await browser.open(`${site.url}/pages/blank.html`)
      await page.evaluate(async (entry) => {
        const { createCluster } = await import(entry)
        const kafka = (await createCluster()).kafka()
        await kafka.producer().send({ topic: 'orders', messages: [{ value: 'a lamp' }] })
        for await (const { topic } of kafka.consumer({ topic: 'orders', from: 'earliest' })) return topic
      }, '/sdk/index.js')
      return page
    }),
  )

  // Korean is the larger language.
  await t.test('a first visit to the page downloads at most 1.9 MB', (t) =>
    checkDownloads(t, 1_900_000, (site) => openPage(browser, site, { view: '', query: 'lang=ko' })),
  )
})
