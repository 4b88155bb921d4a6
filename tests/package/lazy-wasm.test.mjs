// The entry that Angular gets. `ng build` itself takes too long for CI, so this runs esbuild with Angular's conditions.
import assert from 'node:assert/strict'
import { mkdir, symlink } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { build } from 'esbuild'
import { fromRoot, openChromium, startSite, temporaryProfile } from '../support/browser.mjs'

const contents = `
  import { createCluster } from 'tabmq'
  import { openQueues, webSocketFactory } from 'tabmq/amqp'
  import { openJobs } from 'tabmq/jobs'
  import { openRegistry } from 'tabmq/registry'
  export async function open() {
    const cluster = await createCluster()
    globalThis.startOutbox = () => cluster.upstream({ topic: 'orders', send: () => true })
    await openJobs(cluster, 'uploads')
    await cluster.drained()
    // The devtools import the entry in this way.
    await (await import('tabmq/registry'))._openCodec(await openRegistry(cluster))
    await new Promise((onopen, onerror) => Object.assign(webSocketFactory(cluster)(), { onopen, onerror }))
    return cluster.role + ' ' + (await openQueues(cluster)).state
  }`

test("a build with Angular's conditions loads the wasm from lazy chunks", { timeout: 120_000 }, async (t) => {
  const outdir = await temporaryProfile(t)
  await mkdir(join(outdir, 'node_modules'))
  await symlink(fromRoot('dist/sdk'), join(outdir, 'node_modules/tabmq'))
  const { metafile } = await build({
    stdin: { contents, resolveDir: outdir },
    conditions: ['es2020', 'es2015', 'module', 'production'],
    bundle: true,
    minify: true,
    splitting: true,
    format: 'esm',
    metafile: true,
    outdir,
  })
  const initial = new Set(Object.keys(metafile.outputs).filter((path) => basename(path) === 'stdin.js'))
  for (const output of initial)
    for (const { path, kind } of metafile.outputs[output].imports) if (kind === 'import-statement') initial.add(path)
  const initialBytes = [...initial].reduce((sum, path) => sum + metafile.outputs[path].bytes, 0)
  t.diagnostic(`${initialBytes} bytes`)
  assert.ok(initialBytes < 500_000, `${initialBytes} bytes are more than half of Angular's default budget`)

  const site = await startSite(t, { '/app/': outdir })
  const browser = await openChromium(t)
  let page
  const openTab = async ({ isOffline = false } = {}) => {
    page = await browser.open(`${site.url}/pages/blank.html`)
    if (isOffline) await page.route(/inline/, (route) => route.abort())
    return page.evaluate(async (app) => (await import(app)).open().catch(String), '/app/stdin.js')
  }
  assert.match(await openTab({ isOffline: true }), /^TabmqStartError: tabmq_bg\.wasm could not be loaded: .*inline/)
  assert.deepEqual([await openTab(), await openTab()], ['owner running', 'joined running'])

  await page.route(/\/app\//, (route) => route.abort())
  assert.equal(await page.evaluate('startOutbox().then((outbox) => outbox.topic)'), 'orders', 'without a network')
})
