// The examples for frameworks, as their readers run them: installed from the tarball, built for production, and edited
// while their dev server runs.
import assert from 'node:assert/strict'
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../../support/browser.mjs'
import { becomes } from '../../support/page.mjs'
import { testByName } from '../../support/tiers.mjs'
import { STRICT_POLICY, inThisStep, run, startServer } from './tools.mjs'

/** @typedef {import('playwright-core').Page} Page */
/** @typedef {Awaited<ReturnType<typeof openChromium>>} Browser */

const vite = { dev: ['vite/bin/vite.js', '--host=127.0.0.1'], output: 'dist', headers: STRICT_POLICY }
const next = (/** @type {string} */ command) => ['next/dist/bin/next', command, '--hostname=127.0.0.1']

/** A build is served from its `output` folder with `headers`, or by its `start` command. */
const EXAMPLES = {
  react: { ...vite, component: 'App.jsx' },
  vue: { ...vite, component: 'App.vue' },
  svelte: { ...vite, component: 'App.svelte' },
  next: { dev: next('dev'), start: next('start'), component: 'app/App.jsx', isSlow: true },
  angular: {
    dev: ['@angular/cli/bin/ng.js', 'serve', '--host=127.0.0.1'],
    output: 'dist/shop/browser',
    component: 'src/app.ts',
    // Angular replaces only templates and styles in a running page.
    reloadsPage: true,
    isSlow: true,
  },
}

/** @param {Page} page */
const listOf = (page) => () =>
  page.$$eval('li label', (all) => all.map((one) => `${one.textContent.trim()} ${one.querySelector('input').checked}`))

/** Waits until the Kafka group and both queues have this many consumers. @param {Page} page @param {number} count */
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
 * @param {Page[]} pages @param {string} item @param {string} [mark] what the handler appends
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

/** @param {Browser} browser @param {string} url */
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

/** @param {string} path @param {string} text @param {string} replacement */
async function edit(path, text, replacement) {
  const source = await readFile(path, 'utf8')
  assert.ok(source.includes(text), `${path} lacks ${text}`)
  await writeFile(path, source.replace(text, replacement))
}

/** @param {Page} page @param {string} component its path @param {boolean} reloadsPage */
async function checkEdits(page, component, reloadsPage) {
  await add([page], 'apples')
  await page.evaluate(() => void (globalThis.firstCluster = globalThis.shopCluster))
  const afterEdit = async (/** @type {string} */ item) => {
    // The previous code has a form too, until the new table has loaded.
    await page.waitForFunction((item) => globalThis.started === item, item, { timeout: 120_000 })
    await add([page], item, '!')
  }
  const marked = "openShop(cluster, signal, (text = '') => onMessage(text + '!'))"
  const report = "shop.items.ready.then(() => (Object(globalThis).started = Object(globalThis).edit ?? 'bread'))"
  await edit(component, 'openShop(cluster, signal, onMessage)', `${marked}.then((shop) => (${report}, shop))`)
  await afterEdit('bread')
  await edit(join(component, '../cluster.js'), 'async function open', "globalThis.edit = 'cheese'\n$&")
  await afterEdit('cheese')
  assert.equal(await page.evaluate(() => globalThis.firstCluster === globalThis.shopCluster), !reloadsPage)
}

for (const [name, { dev, start, output, headers = {}, component, reloadsPage = false }] of inThisStep(EXAMPLES))
  testByName(`examples/${name} uses Kafka, AMQP and STOMP`, { timeout: 1_200_000 }, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'tabmq-examples-'))
    defer(t, () => rm(folder, { recursive: true, maxRetries: 10, retryDelay: 100 }))
    const filter = (/** @type {string} */ path) => !/^(node_modules|dist|package-lock\.json|\..*)$/.test(basename(path))
    for (const path of [`examples/${name}`, 'dist/tabmq.tgz'])
      await cp(fromRoot(path), join(folder, path), { recursive: true, filter })
    const cwd = join(folder, 'examples', name)
    // These lines let the test count the queues' consumers, and end a server that opens a cluster.
    const cluster = join(cwd, component, '../cluster.js')
    await edit(cluster, 'return cluster', 'globalThis.shopQueues = queues\n$&')
    await edit(cluster, 'async function open() {', '$&\nif (!globalThis.document) globalThis.process.exit(1)')
    const npm = async (/** @type {string[]} */ ...args) => {
      const result = await run('npm', args, { cwd })
      assert.equal(result.code, 0, result.output)
    }
    await npm('install', '--no-audit', '--no-fund', '--prefer-offline')

    await t.test('two tabs of the production build share the list, and one takes over from the other', async (t) => {
      await npm('run', 'build')
      const site = output && (await serve({ mounts: { '/': join(cwd, output) }, headers: () => headers }))
      if (site) defer(t, site.close)
      const url = site?.url ?? (await startServer(t, start, { cwd }))
      await checkTabs(await openChromium(t), url)
    })
    await t.test('on the dev server, only the latest code gets messages', async (t) => {
      const url = await startServer(t, dev, { cwd })
      await checkEdits(await (await openChromium(t)).open(url), join(cwd, component), reloadsPage)
    })
  })
