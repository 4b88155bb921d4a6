// examples/frameworks, as its readers run it: installed from the tarball, built for production, and edited while the
// dev server runs.
import assert from 'node:assert/strict'
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { after, test } from 'node:test'
import { build } from 'esbuild'
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../../support/browser.mjs'
import { becomes } from '../../support/page.mjs'
import { NEXT_OFFLINE, STRICT_POLICY, run, startServer } from './tools.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('playwright-core').Page} Page */
/** @typedef {Awaited<ReturnType<typeof openChromium>>} Browser */

/**
 * @typedef {object} Example its paths are relative to examples/frameworks
 * @property {string} project the folder of its package.json
 * @property {string} component the file that starts the clients
 * @property {string[]} dev the command of its dev server
 * @property {string} [page] the path of its URL
 * @property {string} [output] the folder of its build, which is served with `headers`
 * @property {Record<string, string>} [headers]
 * @property {string[]} [start] the command that serves its build, if it has no `output`
 * @property {boolean} [reloadsPage] true if the dev server reloads the page when a script changes
 * @property {boolean} [onlyForRelease]
 */

const vite = { project: '.', dev: ['vite/bin/vite.js', '--host=127.0.0.1'], output: 'dist', headers: STRICT_POLICY }
const next = (/** @type {string} */ command) => ['next/dist/bin/next', command, '--hostname=127.0.0.1']

/** @type {Record<string, Example>} */
const EXAMPLES = {
  React: { ...vite, page: 'react/', component: 'react/App.jsx' },
  Vue: { ...vite, page: 'vue/', component: 'vue/App.vue' },
  Svelte: { ...vite, page: 'svelte/', component: 'svelte/App.svelte' },
  Next: { project: 'next', component: 'react/App.jsx', dev: next('dev'), start: next('start'), onlyForRelease: true },
  Angular: {
    project: 'angular',
    component: 'angular/src/app.ts',
    dev: ['@angular/cli/bin/ng.js', 'serve', '--host=127.0.0.1'],
    output: 'angular/dist/shop/browser',
    reloadsPage: true,
    onlyForRelease: true,
  },
}

/** @param {Page} page */
const listOf = (page) => () =>
  page.$$eval('li label', (all) => all.map((one) => `${one.textContent.trim()} ${one.querySelector('input').checked}`))

/**
 * Waits until the Kafka group and both queues have this many consumers.
 * @param {Page} page
 * @param {number} count
 */
function hasConsumers(page, count) {
  const counts = async () => {
    const admin = (await globalThis.shopCluster).kafka().admin()
    const { groups } = await admin.describeGroups(['billing'])
    const describe = (/** @type {string} */ name) => globalThis.shopQueues.api('GET', `/api/queues/%2F/${name}`)
    const queues = await Promise.all(['packing', 'emails'].map(describe))
    return [groups[0].members.length, ...queues.map(({ body }) => body?.consumers)]
  }
  return becomes(() => page.evaluate(counts), [count, count, count])
}

/**
 * Adds an item in the first page, and waits until each protocol has delivered it to one of the pages.
 * @param {Page[]} pages
 * @param {string} item
 * @param {string} [mark] what the handler appends
 */
async function add(pages, item, mark = '') {
  const input = pages[0].getByLabel('Item')
  await becomes(() => input.evaluateAll((all) => all.map(({ value }) => value)), [''])
  await hasConsumers(pages[0], pages.length)
  await input.fill(item)
  await input.press('Enter')
  const delivered = async () => {
    const logs = await Promise.all(pages.map((page) => page.getByRole('log').textContent()))
    return logs.flatMap((log) => log.split('\n').filter((line) => line.includes(item))).sort()
  }
  await becomes(
    delivered,
    ['AMQP', 'Kafka', 'STOMP'].map((protocol) => `${protocol}: ${item}${mark}`),
  )
}

/**
 * @param {Browser} browser
 * @param {string} url
 */
async function checkTabs(browser, url) {
  const first = await browser.open(url)
  await add([first], 'apples')
  const second = await browser.open(url)
  await add([second, first], 'bread')
  await second.getByLabel('apples').click()
  await becomes(listOf(first), ['apples true', 'bread false'])
  await first.close()
  await becomes(() => second.evaluate(async () => (await globalThis.shopCluster).role), 'owner')
  await add([second], 'cheese')
  await second.locator('li', { hasText: 'bread' }).getByText('Remove').click()
  await becomes(listOf(second), ['apples true', 'cheese false'])
  await second.reload()
  await becomes(async () => (await listOf(second)()).sort(), ['apples true', 'cheese false'])
}

/**
 * Changes a file until the end of the test.
 * @param {TestContext} t
 * @param {string} path
 * @param {string} text
 * @param {string} replacement
 */
async function edit(t, path, text, replacement) {
  const source = await readFile(path, 'utf8')
  assert.ok(source.includes(text), `${path} lacks ${text}`)
  await writeFile(path, source.replace(text, replacement))
  defer(t, () => writeFile(path, source))
}

/**
 * Edits the component, and then the module that opens the cluster.
 * @param {TestContext} t
 * @param {Page} page
 * @param {string} root
 * @param {Example} example
 */
async function checkEdits(t, page, root, { component, reloadsPage = false }) {
  await add([page], 'apples')
  await page.evaluate(() => void (globalThis.firstCluster = globalThis.shopCluster))
  const afterEdit = async (/** @type {string} */ item) => {
    // The previous code has a form too, until the new table has loaded.
    await page.waitForFunction((item) => globalThis.started === item, item, { timeout: 120_000 })
    await add([page], item, '!')
  }
  const call = 'openShop(cluster, signal, onMessage)'
  const marked = "openShop(cluster, signal, (text = '') => onMessage(text + '!'))"
  const report = "shop.items.ready.then(() => (Object(globalThis).started = Object(globalThis).edit ?? 'bread'))"
  await edit(t, join(root, component), call, `${marked}.then((shop) => (${report}, shop))`)
  await afterEdit('bread')
  await edit(t, join(root, 'cluster.js'), 'async function open', "globalThis.edit = 'cheese'\n$&")
  await afterEdit('cheese')
  assert.equal(await page.evaluate(() => globalThis.firstCluster === globalThis.shopCluster), !reloadsPage)
  // Restoring the files would reload it once more.
  await page.close()
}

/**
 * @param {string} cwd
 * @param {string[]} args
 */
async function npm(cwd, ...args) {
  const { code, output } = await run('npm', args, { cwd })
  assert.equal(code, 0, output)
}
const install = (/** @type {string} */ cwd) => npm(cwd, 'install', '--no-audit', '--no-fund', '--prefer-offline')

/** Copies examples/frameworks out of the checkout, and installs it for all tests of this file. */
async function installExample() {
  const t = { after }
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-examples-'))
  defer(t, () => rm(folder, { recursive: true, maxRetries: 10, retryDelay: 100 }))
  const filter = (/** @type {string} */ path) => !/^(node_modules|dist|package-lock\.json|\..*)$/.test(basename(path))
  for (const path of ['examples/frameworks', 'dist/tabmq.tgz'])
    await cp(fromRoot(path), join(folder, path), { recursive: true, filter })
  const root = join(folder, 'examples/frameworks')
  // These lines let the test count the queues' consumers, and end a server that opens a cluster.
  const cluster = join(root, 'cluster.js')
  await edit(t, cluster, 'return cluster', 'globalThis.shopQueues = queues\n$&')
  await edit(t, cluster, 'async function open() {', '$&\nif (!globalThis.document) globalThis.process.exit(1)')
  await edit(t, join(root, 'next/next.config.js'), 'export default {', `$& ${NEXT_OFFLINE}`)
  await install(root)
  return root
}

/**
 * Runs the guide's component in StrictMode, with the example's cluster.js.
 * @param {TestContext} t
 * @param {string} root
 */
async function checkGuide(t, root) {
  const [, component] = /^```jsx\n(.*?)^```/ms.exec(await readFile(fromRoot('docs/browser/frameworks.md'), 'utf8'))
  const contents = `${component}
    import { StrictMode } from 'react'
    import { createRoot } from 'react-dom/client'
    createRoot(document.querySelector('main')).render(<StrictMode><Orders /></StrictMode>)`
  const folder = join(root, '../guide')
  const outfile = join(folder, 'app.js')
  await build({ stdin: { contents, loader: 'jsx', resolveDir: root }, jsx: 'automatic', bundle: true, outfile })
  await writeFile(join(folder, 'index.html'), '<!doctype html><main></main><script src="app.js"></script>')
  const site = await serve({ mounts: { '/': folder }, headers: () => ({}) })
  defer(t, site.close)
  const page = await (await openChromium(t)).open(site.url)
  await page.getByRole('button', { name: 'Order' }).click()
  await becomes(() => page.textContent('pre'), 'two apples')
}

const LIMIT = { timeout: 900_000 }
const root = await installExample()
const built = new Set()

test("the guide's React component receives its order", LIMIT, (t) => checkGuide(t, root))

for (const [name, example] of Object.entries(EXAMPLES)) {
  const { project, page = '', dev, start, output, headers = {}, onlyForRelease } = example
  const cwd = join(root, project)

  test(
    `${name}: two tabs of the production build share the list, and one takes over`,
    { ...LIMIT, tags: onlyForRelease ? ['release'] : [] },
    async (t) => {
      if (cwd !== root) await install(cwd)
      if (!built.has(cwd)) await npm(cwd, 'run', 'build')
      built.add(cwd)
      const site = output && (await serve({ mounts: { '/': join(root, output) }, headers: () => headers }))
      if (site) defer(t, site.close)
      const url = site?.url ?? (await startServer(t, start, { cwd }))
      await checkTabs(await openChromium(t), new URL(page, url).href)
    },
  )
  test(
    `${name}: on the dev server, only the latest code gets messages`,
    { ...LIMIT, tags: onlyForRelease ? ['release'] : [] },
    async (t) => {
      const url = await startServer(t, dev, { cwd })
      await checkEdits(t, await (await openChromium(t)).open(url + page), root, example)
    },
  )
}
