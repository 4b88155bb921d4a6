// Uses the package, packed as for npm, in an app of each bundler. The app is built or served by the bundler's own
// command, with no more settings than docs/browser/frameworks.md has, and opened in two tabs of Chromium.
import assert from 'node:assert/strict'
import { readFile, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../../support/browser.mjs'
import { BUILDS, SERVERS } from './apps.mjs'
import { bundlers, makeApp, run, startServer } from './tools.mjs'

/**
 * The results of app.js in two tabs.
 * @param {import('node:test').TestContext} t
 * @param {string} url
 */
async function openTwice(t, url) {
  const { context } = await openChromium(t)
  const found = []
  const pages = []
  for (let tab = 0; tab < 2; tab++) {
    const page = await context.newPage()
    pages.push(page)
    await page.goto(url)
    await page.waitForFunction(() => 'outcome' in globalThis)
    found.push(await page.evaluate(() => /** @type {any} */ (globalThis).outcome))
  }
  for (const page of pages) await page.close()
  return found
}

const read = {
  text: '{"apples":2}',
  apples: 2,
  bytes: 12,
  error: 'KafkaJSProtocolError',
  queues: 'running 200',
  subjects: '[]',
}
const RIGHT = [
  { role: 'owner', ...read },
  { role: 'joined', ...read },
]

const { folder, missing } = await bundlers()
const OPTIONS = { skip: missing, timeout: 900_000 }
const archive = fromRoot('dist/tabmq.tgz')
const tool = (/** @type {string[]} */ [bin, ...args]) => [join(folder, 'node_modules', bin), ...args]

test('publint and attw find nothing', OPTIONS, async () => {
  const lint = await run(process.execPath, tool(['publint/src/cli.js', '--strict', archive]), { cwd: folder })
  assert.equal(lint.code, 0, lint.output)
  // The wasm is imported as a URL, by bundlers that have types for that.
  const without = ['--profile=esm-only', '--exclude-entrypoints', 'tabmq_bg.wasm', 'queues_bg.wasm', 'schemas_bg.wasm']
  const types = await run(process.execPath, tool(['@arethetypeswrong/cli/dist/index.js', archive, ...without]), {
    cwd: folder,
  })
  assert.equal(types.code, 0, types.output)
})
for (const [name, { command, files, headers = {}, embedsWasm, onlyForRelease }] of Object.entries(BUILDS)) {
  test(`${name}: the build`, { ...OPTIONS, tags: onlyForRelease ? ['release'] : [] }, async (t) => {
    const app = await makeApp(t, folder, files)
    const { code, output } = await run(process.execPath, tool(command), { cwd: app })
    assert.equal(code, 0, output)
    const built = await readdir(join(app, 'dist'), { recursive: true })
    assert.equal(built.filter((file) => file.endsWith('.wasm')).length, embedsWasm ? 0 : 3, built.join(' '))
    if (!name.includes('development'))
      for (const file of built.filter((one) => one.endsWith('.js')))
        assert.ok(
          !/Not everything can move|Salvage it with/.test(await readFile(join(app, 'dist', file), 'utf8')),
          file,
        )
    const site = await serve({ mounts: { '/': join(app, 'dist') }, headers: () => headers })
    defer(t, () => site.close())
    assert.deepEqual(await openTwice(t, site.url), RIGHT)
  })
}
for (const [name, { command, files, onlyForRelease }] of Object.entries(SERVERS)) {
  test(`${name}: the development server`, { ...OPTIONS, tags: onlyForRelease ? ['release'] : [] }, async (t) => {
    const app = await makeApp(t, folder, files)
    const url = await startServer(t, command, { cwd: app, folder })
    assert.deepEqual(await openTwice(t, url), RIGHT)
  })
}
