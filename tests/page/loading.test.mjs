// How the bundled page loads: from the site, and from its copy in the package.
import assert from 'node:assert/strict'
import { access, readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { serve } from '../../scripts/serve.mjs'
import { defer, fromRoot, openChromium, until } from '../support/browser.mjs'
import { openFirefox } from '../support/firefox.mjs'
import { says } from '../support/page.mjs'
import { openWebKit } from '../support/webkit.mjs'

for (const folder of ['/', '/sdk/ui/']) {
  test(`the page at ${folder} has no inline script, and every file that it names`, async () => {
    const html = await readFile(fromRoot(`dist${folder}index.html`), 'utf8')
    assert.deepEqual(html.match(/<script[^]*?<\/script>/g), [
      '<script defer src="./js/sandboxed.js"></script>',
      '<script type="module" src="./js/main.js"></script>',
    ])
    for (const [, name] of html.matchAll(/"\.\/(.*?)"/g)) await access(fromRoot(`dist${folder}${name}`))
  })
}

/**
 * Serves the site, and lists the requests.
 * @param {import('node:test').TestContext} t
 */
async function watchSite(t) {
  /** @type {string[]} */
  const requests = []
  // The server also sees what workers load.
  const site = await serve({
    mounts: { '/': fromRoot('dist') },
    headers(url) {
      requests.push(url)
      return {}
    },
  })
  defer(t, () => site.close(), { last: true })
  return { site, requests }
}

test('a first visit makes at most 30 requests, and the HTML starts those for the engine and the chunks', async (t) => {
  const { site, requests } = await watchSite(t)
  const page = await (await openChromium(t)).open(`${site.url}/?lang=en`)
  await page.waitForSelector('[name=message]:focus')
  await page.keyboard.type('hello')
  await page.keyboard.press('Enter')
  await says(page, '.pic-received .own', /^hello$/)

  t.diagnostic(`${requests.length} requests`)
  assert.ok(requests.length <= 30, requests.join(' '))
  assert.deepEqual(
    requests.filter((url) => url.endsWith('.wasm')),
    ['/sdk/tabmq_bg.wasm'],
  )
  const html = await readFile(fromRoot('dist/index.html'), 'utf8')
  for (const url of requests.filter((url) => /\.wasm$|^\/js\/(chunk|play)-/.test(url)))
    assert.ok(html.includes(`preload" href=".${url}"`), `${url} is preloaded`)
})

for (const [name, open] of Object.entries({ Firefox: openFirefox, WebKit: openWebKit })) {
  test(`${name} downloads the preloaded engine once`, { tags: ['tools'] }, async (t) => {
    const { site, requests } = await watchSite(t)
    const browser = await open(t)
    if (!browser) return
    await browser.navigate(`${site.url}/?demo=off`)
    await until('the cluster is open', () => browser.execute('return document.body.dataset.ready'))
    assert.deepEqual(
      requests.filter((url) => url.endsWith('.wasm')),
      ['/sdk/tabmq_bg.wasm'],
    )
  })
}
