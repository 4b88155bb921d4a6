// The samples of both READMEs and of docs/browser/ run as written.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium, until } from '../../support/browser.mjs'
import { read, samplesOf } from '../../support/project/markdown.mjs'
import { runInPage } from './in-page.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const LIMIT = { timeout: 120_000 }
const QUICK_START = 'docs/browser/quick-start.md'
const SYNC = 'docs/browser/sync.md'
const USER = "const user = { id: 'ann' }\n"

/** @param {string} page */
const htmlOf = (page) => /^```html\n(.*?)^```/ms.exec(read(page))[1]

/**
 * @param {TestContext} t
 * @param {Record<string, string>} files
 */
async function folderWith(t, files) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-samples-'))
  defer(t, () => rm(folder, { recursive: true }), { last: true })
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text)
  return folder
}

/**
 * Opens an app that has the quick start's index.html.
 * @param {TestContext} t
 * @param {Record<string, string>} files
 */
async function openApp(t, files) {
  const folder = await folderWith(t, { 'index.html': htmlOf(QUICK_START), ...files })
  const site = await serve({
    mounts: { '/': folder, '/node_modules/tabmq/': fromRoot('dist/sdk') },
    headers: () => ({}),
  })
  defer(t, () => site.close(), { last: true })
  const browser = await openChromium(t)
  /** @type {string[]} */
  const printed = []
  browser.context.on('console', (message) => printed.push(message.text()))
  return { browser, page: await browser.open(site.url), printed }
}

/**
 * @param {string[]} printed
 * @param {string} line
 */
const prints = (printed, line) =>
  until(
    () => `"${line}" is among ${JSON.stringify(printed)}`,
    () => printed.includes(line),
  )

test(
  'the samples of the READMEs, the quick start and jobs pass strict TypeScript',
  { ...LIMIT, tags: ['ci'] },
  async (t) => {
    const samples = [...samplesOf('README.md'), ...samplesOf('www/sdk/README.md')]
    samples.push(samplesOf(QUICK_START).join(''), samplesOf(SYNC).join(''))
    assert.equal(samples.length, 5)
    // tests/package/bundlers/react.test.mjs checks the React recipe.
    const [add, progress, retry, lend, worker] = samplesOf('docs/browser/jobs.md')
    for (const code of [add + progress + retry + lend, worker])
      samples.push(code.replaceAll('openJobs(', 'openJobs<{ album?: number; file: File }>('))
    const files = Object.fromEntries(samples.map((code, index) => [`sample-${index}.ts`, code]))
    files['user.d.ts'] = 'declare const user: { id: string }'
    const paths = {
      tabmq: [fromRoot('www/sdk/index.d.ts')],
      'tabmq/jobs': [fromRoot('www/sdk/jobs.d.ts')],
      'tabmq/stomp': [fromRoot('www/sdk/amqp.d.ts')],
      '@stomp/stompjs': [fromRoot('node_modules/@stomp/stompjs/esm6/index.d.ts')],
    }
    const config = {
      extends: fromRoot('tests/package/types/tsconfig.json'),
      compilerOptions: { paths, skipLibCheck: true },
      files: Object.keys(files),
    }
    const folder = await folderWith(t, { ...files, 'tsconfig.json': JSON.stringify(config) })
    const tsc = spawnSync(fromRoot('node_modules/.bin/tsc'), ['--project', folder], { encoding: 'utf8' })
    assert.equal(tsc.status, 0, tsc.error ?? tsc.stdout + tsc.stderr)
  },
)

// tests/package/package.test.mjs runs the README's sample for Node.
test(
  "the README's consumer gets its record, and the quick start's queue and clean-up work",
  { ...LIMIT, tags: ['ci'] },
  async (t) => {
    const [, queue, cleanUp] = samplesOf(QUICK_START)
    const end = `globalThis.end = async () => { await client.deactivate()\n${cleanUp}return cluster.role }`
    const { page, printed } = await runInPage(t, samplesOf('README.md')[0] + queue + end)
    await prints(printed, 'two apples')
    await prints(printed, 'Welcome, Ann')
    assert.equal(await page.evaluate(() => globalThis.end()), 'closed')
  },
)

test("the consumer of the package's README gets its record", LIMIT, async (t) => {
  const { printed } = await runInPage(t, samplesOf('www/sdk/README.md')[0])
  await prints(printed, 'two apples')
})

test(
  'the notes are sent in order, and the user wins a conflict with a pulled row',
  { ...LIMIT, tags: ['ci'] },
  async (t) => {
    const [start, reading, deciding, state] = samplesOf(SYNC)
    const page = JSON.parse(/^```json\n(.*?)^```/ms.exec(read(SYNC))[1])
    /** @type {string[]} */
    const sent = []
    /** @param {import('playwright-core').Route} route */
    function answer(route) {
      const request = route.request()
      const { pathname } = new URL(request.url())
      // The page of the manual has a colleague's version of the note, which is made after the user's first pull.
      if (request.method() === 'GET') return route.fulfill({ json: sent.length ? page : { rows: [], cursor: 0 } })
      const { 'if-match': version = 'new', 'content-type': type } = request.headers()
      sent.push(`${request.method()} ${pathname} ${version} ${type}`)
      if (pathname.includes('notes') && version !== '"3"') return route.fulfill({ status: 412, json: 'changed' })
      return route.fulfill({ json: { ...request.postDataJSON(), version: 4 } })
    }
    const conflict = `await new Promise(function look(done) {
      outbox.failed().then(([change]) => (change?.base ? done() : setTimeout(look, 50, done)))
    })
    const confirm = (question) => (console.log(question), true)\n`
    const end = "await outbox.flush()\nconsole.log('version', notes.get('7').version)"
    const program = [USER, start, reading, conflict, deciding, state, end].join('')
    const { printed } = await runInPage(
      t,
      program,
      async ({ context }) => void (await context.route('**/api/**', answer)),
    )

    const question = 'The server has {"title":"Jam","version":3}. Replace it with {"folder":"1","title":"Tea"}?'
    const lines = [
      'waiting',
      'Tea',
      '1 rows',
      '412 changed',
      question,
      '0 changes are not saved yet, and 0 have failed',
    ]
    for (const line of [...lines, 'version 4']) await prints(printed, line)
    const requests = ['PUT /api/folders/1 new', 'PUT /api/notes/7 new', 'PUT /api/notes/7 "3"']
    assert.deepEqual(
      sent,
      requests.map((line) => `${line} application/json`),
    )
  },
)

test('the quick start works without a bundler, and continues after a reload', LIMIT, async (t) => {
  const report = "cluster.on('event', ({ type, offset }) => console.log(`${type} ${offset}`))"
  const { page, printed } = await openApp(t, { 'main.js': samplesOf(QUICK_START)[0] + report })
  await prints(printed, '0 two apples')
  // The group commits its start first.
  await prints(printed, 'offsetsCommitted 1')
  await page.reload()
  await prints(printed, '1 two apples')
  assert.equal(printed.filter((line) => line === '0 two apples').length, 1)
})

test('a second tab joins the first, and the worker of each sends a record', { ...LIMIT, tags: ['ci'] }, async (t) => {
  const [open, lend, worker] = samplesOf('docs/browser/tabs.md')
  const report = `
    await cluster.kafka().admin().ensureTopics({ topics: [{ topic: 'orders' }] })
    const consumer = cluster.kafka().consumer({ topic: 'orders', from: 'earliest' })
    await consumer.run({ eachMessage: async ({ message }) => console.log(message.offset, message.value.text()) })\n`
  const { browser, page, printed } = await openApp(t, {
    'main.js': open + report + lend,
    // Import maps don't apply to workers.
    'orders.js': worker.replace("'tabmq'", "'./node_modules/tabmq/index.js'"),
  })
  await prints(printed, 'owner')
  await browser.open(page.url())
  await prints(printed, 'joined')
  await prints(printed, '1 two apples')
})

test(
  'the outbox sends an order, and sends it again after the server has refused it',
  { ...LIMIT, tags: ['ci'] },
  async (t) => {
    const refused = 'await new Promise((done) => outbox.subscribe(({ failed }) => failed && done()))\n'
    const [start, ...rest] = samplesOf('docs/browser/outbox.md')
    const program = [USER, start, refused, 'const confirm = () => true\n', ...rest].join('')
    /** @type {string[]} */
    const posted = []
    await runInPage(t, program, async ({ context }) => {
      await context.route('**/ingest', (route) => {
        posted.push(route.request().postDataJSON()[0].value)
        return route.fulfill({ status: posted.length === 1 ? 400 : 200 })
      })
    })
    await until('the order is sent again', () => posted.length === 2)
    assert.deepEqual(posted, ['two apples', 'two apples'])
  },
)

test(
  'a job is uploaded after a retry, and so is the thumbnail that a Web Worker makes',
  { ...LIMIT, tags: ['ci'] },
  async (t) => {
    const [add, progress, retry, lend, worker] = samplesOf('docs/browser/jobs.md')
    const main = `${USER}let status = 500
    const contentOf = (file) =>
      file.type ? createImageBitmap(file).then(({ width, height }) => width + 'x' + height) : file.text()
    const fetch = async (url, { body }) => (console.log(status, await contentOf(body)), new Response('', { status }))
    ${add.replace("'uploads')", "'uploads', { backoff: 1 })")}${progress}
    await new Promise((resolve) => uploads.subscribe(({ failed }) => failed && resolve()))
    console.log(document.title)
    status = 200
    ${retry}${lend}
    const { canvas } = new OffscreenCanvas(400, 300).getContext('2d')
    thumbnails.on('done', () => (stopWorker(), console.log('stopped')))
    await thumbnails.add({ file: await canvas.convertToBlob() })`
    const withUrls = (/** @type {string} */ code) =>
      code.replace(/'tabmq(?:\/(\w+))?'/g, (_, name = 'index') => `'./node_modules/tabmq/${name}.js'`)
    const { printed } = await openApp(t, { 'main.js': withUrls(main), 'thumbnails.js': withUrls(worker) })
    for (const line of ['0 to upload, 1 failed', '200 a picture', '200 200x150', 'stopped']) await prints(printed, line)
  },
)

test('the devtools open on Traffic', LIMIT, async (t) => {
  const entry = '"tabmq/devtools": "./node_modules/tabmq/devtools.js"'
  const { page } = await openApp(t, {
    'index.html': htmlOf(QUICK_START).replace('"tabmq":', `${entry}, $&`),
    'main.js': samplesOf('docs/browser/devtools.md')[0],
  })
  await page.frameLocator('iframe').locator('[aria-current]', { hasText: 'Traffic' }).waitFor()
})
