// A Rust app with a `main` (app.rs) in several tabs. examples.test.mjs does the same with Trunk and wasm-pack.
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { build, transform } from 'esbuild'
import { buildExample } from '../../scripts/lib/wasm.mjs'
import { serve } from '../../scripts/serve.mjs'
import { defer, fromRoot, openChromium, until } from '../support/browser.mjs'
import { openAfterSleep, sleep } from '../support/system/sleep.mjs'

const APP = fromRoot('dist-test/rust-app')
const GIVE = "globalThis.givenCluster = await (await import('/sdk/index.js')).createCluster({ name: 'shop' })"
const OWN = `export const opened = (cluster) => void (globalThis.cluster = cluster)
  export const work = () => {}`
const USES_PAGE = "customElements.define('shop-chart', class extends HTMLElement {})"

async function buildApp() {
  await buildExample('app', process.env.TABMQ_TEST_PROFILE || 'quick', APP)
  await writeFile(`${APP}/own.js`, OWN)
  await writeFile(`${APP}/own-element.js`, `${OWN}\n${USES_PAGE}`)
  const glue = (await readFile(`${APP}/app.js`, 'utf8')).replaceAll(/(?<=from .\.\/)own\.js/g, 'own-element.js')
  await writeFile(`${APP}/app-element.js`, glue)
  await writeFile(`${APP}/app-minified.js`, (await transform(glue, { minify: true, format: 'esm' })).code)
  await build({ entryPoints: [`${APP}/app.js`], outfile: `${APP}/bundle.js`, bundle: true, format: 'esm' })
  const pages = {
    plain: "import init from './app.js'; await init()",
    element: "import init from './app-element.js'; await init()",
    minified: "import init from './app-minified.js'; await init()",
    bundled: "import init from './bundle.js'; await init()",
    given: `import init from './bundle.js'; ${GIVE}; await init()`,
  }
  for (const [name, code] of Object.entries(pages)) {
    await writeFile(`${APP}/${name}.js`, code)
    await writeFile(`${APP}/${name}.html`, `<!doctype html><script type="module" src="${name}.js"></script>`)
  }
}
let built

async function start(t, headers = {}) {
  await (built ??= buildApp())
  const site = await serve({ mounts: { '/': APP, '/sdk/': fromRoot('dist/sdk') }, headers: () => headers })
  defer(t, () => site.close())
  const browser = await openChromium(t, { errorsAllowed: /Content Security Policy|ERR_CONNECTION_REFUSED/ })
  return Object.assign((page, tab) => browser.open(`${site.url}/${page}.html#${tab}`), { site, browser })
}

async function shows(page, expected) {
  const isThere = (title) => title === expected || title.includes(':')
  await until(`the title is "${expected}"`, async () => isThere(await page.title()))
  assert.equal(await page.title(), expected)
}

const CSP = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'"
const POLICIES = {
  'without a CSP': {},
  'under a CSP that refuses blobs': {
    'content-security-policy': CSP,
  },
}
for (const [name, headers] of Object.entries(POLICIES))
  test(`tabs with Rust and with the npm package share a cluster and take turns as its owner, ${name}`, async (t) => {
    const open = await start(t, headers)
    const first = await open('plain', 'a')
    await shows(first, 'a')
    const second = await open('plain', 'b')
    await shows(first, 'a b')
    await first.close()

    const npm = await open('given', 'c')
    await shows(second, 'a b c')
    await second.close()
    await until('the last tab is the owner', () => npm.evaluate("givenCluster.role === 'owner'"))
    await shows(await open('plain', 'd'), 'a b c d')
    await shows(npm, 'a b c d')
  })

test("an app's snapshot finds the checksum that the npm package has given the file of a job", async (t) => {
  const open = await start(t)
  const rust = await open('plain', 'a')
  const npm = await open('given', 'b')
  await shows(rust, 'a b')
  await npm.evaluate(async () => {
    const jobs = await (await import('/sdk/jobs.js')).openJobs(globalThis.givenCluster, 'uploads')
    await jobs.add(new Blob([new Uint8Array(5e6).map((_, at) => at)]))
  })
  assert.ok((await rust.evaluate('cluster.snapshot().then(({ length }) => length)')) > 5e6)
})

test('an app that has run through 8 hours of sleep stores the record of a new tab', async (t) => {
  const { site, browser } = await start(t)
  const slept = 8 * 3_600_000
  const old = await openAfterSleep(browser.context, `${site.url}/plain.html#a`)
  await shows(old, 'a')
  await sleep(old, slept)
  await shows(await openAfterSleep(browser.context, `${site.url}/plain.html#b`, slept), 'a b')
})

test('an app that a bundler has joined with its glue is told to use the npm package', async (t) => {
  const page = await (await start(t))('bundled', 'a')
  assert.match(await until('the app has failed', () => page.title()), /^Start: .*Cluster::from_js/)
})

for (const [name, policy, ...pages] of [
  ['whose JavaScript uses the page', `${CSP}; worker-src 'self' blob:`, 'element', 'minified'],
  ['whose CSP refuses blobs', CSP, 'plain', 'plain'],
])
  test(`an app ${name} takes over and restarts a broker after its site is gone`, async (t) => {
    const open = await start(t, { 'content-security-policy': policy, 'cache-control': 'no-store' })
    const first = await open(pages[0], 'a')
    await shows(first, 'a')
    const second = await open(pages[1], 'b')
    await shows(second, 'a b')
    await open.site.close()
    await first.close()
    const send = (value) =>
      second.evaluate(`cluster.kafka().producer().send({ topic: 'orders', messages: [{ value: '${value}' }] })`)
    const running = "cluster.role === 'owner' && cluster.brokers().filter((it) => it.state === 'running').length"
    await until('the second tab runs the brokers', async () => (await second.evaluate(running)) === 3)
    await send('c')
    await second.evaluate('cluster.kill(2).then(() => cluster.start(2))')
    await send('d')
    await shows(second, 'a b c d')
  })

test('an app whose CSP forbids fetching the glue still runs', async (t) => {
  const headers = {}
  const open = await start(t, headers)
  headers['content-security-policy'] = `${CSP}; worker-src blob:; connect-src ${open.site.url}/app_bg.wasm`
  await shows(await open('plain', 'a'), 'a')
})

test('an app whose JavaScript uses the page is told what its CSP must allow', async (t) => {
  const page = await (await start(t, { 'content-security-policy': CSP }))('element', 'a')
  assert.match(await until('the app has failed', () => page.title()), /^Start: .*Allow worker-src blob:/)
})

test('the engine adds one export to the app, and the devtools show its records', async (t) => {
  const page = await (await start(t))('plain', 'scones')
  await shows(page, 'scones')
  const names = await page.evaluate("import('/app.js').then(Object.keys)")
  assert.deepEqual(names, ['BrokerHost', '__tabmq', 'default', 'deleteDatabase', 'initSync'])
  await page.evaluate("import('/sdk/devtools.js').then((it) => void it.mountDevtools(cluster))")
  const panel = page.frameLocator('iframe')
  await panel.locator('tabmq-traffic [data-clients]').waitFor()
  await panel.locator('[data-entry=play]').click()
  await panel.locator('[data-do=add-group]').click()
  await panel.locator('.pic-received').getByText('scones').waitFor()
})
