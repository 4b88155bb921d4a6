// The React recipe of docs/browser/jobs.md, in StrictMode on Vite's dev server.
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { read } from '../../support/project/markdown.mjs'
import { fromRoot, openChromium, resultFile, until } from '../../support/browser.mjs'
import { becomes } from '../../support/page.mjs'
import { holdFileReads, reloadIsQuestioned } from './pending-adds.mjs'
import { bundlers, makeApp, run, startServer } from './tools.mjs'

/** @import { TestContext } from 'node:test' */
/** @import { Page } from 'playwright-core' */

const [, RECIPE] = /^```tsx\n(.*?)^```/ms.exec(read('docs/browser/jobs.md'))
const FILES = {
  'Uploads.tsx': RECIPE,
  'upload.js': read('examples/photos/upload.js'),
  'upload.d.ts': read('examples/photos/upload.d.ts'),
  'index.html': '<!doctype html><meta charset="utf-8" /><main></main><script type="module" src="main.jsx"></script>',
  'main.jsx': `import { StrictMode } from 'react'
    import { createRoot } from 'react-dom/client'
    import Uploads from './Uploads.tsx'
    createRoot(document.querySelector('main')).render(<StrictMode><Uploads user={{ id: "ann" }} /></StrictMode>)`,
  'vite.config.js': "import react from '@vitejs/plugin-react'\nexport default { plugins: [react()] }",
  'tsconfig.json': JSON.stringify({
    extends: fromRoot('tests/package/types/tsconfig.json'),
    compilerOptions: { jsx: 'react-jsx', paths: {} },
    files: ['Uploads.tsx'],
  }),
}

const { folder, missing } = await bundlers()
const OPTIONS = { timeout: 900_000, skip: missing }

/** @param {TestContext} t */
async function startApp(t) {
  const cwd = await makeApp(t, folder, FILES)
  const url = await startServer(t, ['vite/bin/vite.js', '--host=127.0.0.1'], { cwd, folder })
  const { context } = await openChromium(t)
  return { cwd, url, context, page: await context.newPage() }
}

/** Runs in the page. It keeps each text that the page has shown. */
function recordTexts() {
  const texts = (globalThis.texts = new Set())
  const observer = new MutationObserver(() => texts.add(document.querySelector('main')?.textContent))
  observer.observe(document, { subtree: true, childList: true, characterData: true })
}

/**
 * @param {Page} page
 * @param {string[]} names
 */
const choose = (page, ...names) =>
  page.setInputFiles(
    'input',
    names.map((name) => ({ name, mimeType: 'image/jpeg', buffer: Buffer.from(name) })),
  )

/**
 * @param {Page} page
 * @param {string} text
 */
const shows = (page, text) => becomes(() => page.textContent('main'), text)

test('the recipe compiles in strict TypeScript', OPTIONS, async (t) => {
  const cwd = await makeApp(t, folder, FILES)
  const { code, output } = await run(process.execPath, [join(folder, 'node_modules/typescript/bin/tsc')], { cwd })
  assert.equal(code, 0, output)
})

test('the page renders before tabmq has loaded, and shows why it could not', OPTIONS, async (t) => {
  const { url, page } = await startApp(t)
  const requested = new Promise((resolve) => page.route(/\/deps\/tabmq\.js/, resolve))
  await page.goto(url, { waitUntil: 'commit' })
  await shows(page, 'Loading…')
  await (await requested).abort()
  assert.match(await page.getByRole('alert').textContent(), /Failed to fetch/)
  assert.equal(await page.getByText('Loading…').count(), 0)
})

test('a reload never shows a queue as empty, and a hot reload replaces only the worker', OPTIONS, async (t) => {
  const { cwd, url, context, page } = await startApp(t)
  let status = 401
  const accepted = []
  await context.route(/\/(photos|edited)\//, (route) => {
    if (status === 200) accepted.push(new URL(route.request().url()).pathname.split('/')[1])
    return route.fulfill({ status, headers: { 'retry-after': '600' } })
  })
  await page.addInitScript(recordTexts)
  await page.goto(url)
  await shows(page, 'Nothing to upload')
  await choose(page, 'cat.jpg')
  const row = 'cat.jpg: waiting (The server answered 401 Unauthorized) Cancel'
  await shows(page, `Try again${row}`)

  await page.reload()
  await shows(page, `Try again${row}`)
  const texts = await page.evaluate(() => [...globalThis.texts].join('\n'))
  assert.match(texts, /Loading…/)
  assert.doesNotMatch(texts, /Nothing to upload/)

  await page.evaluate(() => void (globalThis.firstUploads = globalThis.openedUploads.ann))
  await writeFile(join(cwd, 'Uploads.tsx'), RECIPE.replace('/photos/', '/edited/').replace('Try again', 'Go on'))
  await shows(page, `Go on${row}`)
  await choose(page, 'a.jpg', 'b.jpg', 'c.jpg')
  await becomes(() => page.locator('li').count(), 4)
  status = 200
  await page.getByRole('button', { name: 'Go on' }).click()
  await shows(page, 'Nothing to upload')
  assert.deepEqual(accepted, Array(4).fill('edited'))
  assert.ok(
    await page.evaluate(() => globalThis.firstUploads === globalThis.openedUploads.ann),
    'the cluster is the same',
  )
})

test('files that are being saved are shown, and leaving the page asks first', OPTIONS, async (t) => {
  const { url, page } = await startApp(t)
  await page.route('**/photos/*', () => {})
  await page.addInitScript(recordTexts)
  await page.goto(url)
  await shows(page, 'Nothing to upload')

  const release = await holdFileReads(page)
  await choose(page, 'a.jpg', 'b.jpg')
  await shows(page, 'Saving 2 more. Keep this page open.')
  await page.evaluate(() => globalThis.texts.clear())
  assert.equal(await reloadIsQuestioned(page), true)

  await release()
  await shows(page, 'a.jpg: active Cancelb.jpg: active Cancel')
  assert.doesNotMatch(await page.evaluate(() => [...globalThis.texts].join()), /Nothing to upload/)
  assert.equal(await reloadIsQuestioned(page), false)
  await becomes(() => page.locator('li').count(), 2)
})

test('uploads that were redirected to a login show the cause, and can be retried or cancelled', OPTIONS, async (t) => {
  const { url, page } = await startApp(t)
  let isLoggedIn = false
  const accepted = []
  await page.route('**/photos/*', (route) => {
    if (!isLoggedIn) return route.fulfill({ status: 303, headers: { location: '/' } })
    accepted.push(route.request().url())
    return route.fulfill({ status: 201 })
  })
  await page.goto(url)
  await choose(page, 'a.jpg', 'b.jpg')
  await becomes(() => page.getByText(/failed \(The request was redirected, perhaps to a login/).count(), 2)
  await page.screenshot({ path: await resultFile('react-failed.png') })

  isLoggedIn = true
  await page.locator('li', { hasText: 'a.jpg' }).getByRole('button', { name: 'Cancel' }).click()
  await page.locator('li', { hasText: 'b.jpg' }).getByRole('button', { name: 'Retry' }).click()
  await shows(page, 'Nothing to upload')
  assert.equal(accepted.length, 1)
})

test('an upload that is never answered lets the others pass, and is tried again', OPTIONS, async (t) => {
  const { url, page } = await startApp(t)
  const requests = []
  await page.route('**/photos/*', (route) => requests.push(route.request()) > 1 && route.fulfill({ status: 201 }))
  await page.goto(url)
  await choose(page, 'a.jpg', 'b.jpg', 'c.jpg', 'd.jpg')
  await until('the others are uploaded', () => requests.length === 4)
  await becomes(() => page.locator('li').count(), 1)
  assert.equal(requests[0].failure(), null)

  await until('the upload is aborted and repeated', () => requests[0].failure() && requests.length === 5)
  assert.equal(requests[4].url(), requests[0].url())
  await shows(page, 'Nothing to upload')
})
