// examples/todos, built against the packed package. Its server is behind a proxy that fails in ordinary ways.
//
//   TABMQ_EXAMPLE_SEEDS=FIRST,COUNT   runs these seeds
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cp } from 'node:fs/promises'
import { createServer } from 'node:http'
import { basename, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { defer, fromRoot, openChromium, resultFile, temporaryProfile } from '../../support/browser.mjs'
import { becomes } from '../../support/page.mjs'
import { seeded } from '../../support/seeded.mjs'
import { seedsFrom } from '../../support/variables.mjs'
import { bundlers, makeApp, run, startServer } from './tools.mjs'

const VITE = 'vite/bin/vite.js'
const [FIRST, COUNT] = seedsFrom('TABMQ_EXAMPLE_SEEDS', [1, 2])
const STEPS = 40
const SYNCED = 'The server has all changes.'

const { folder, missing } = await bundlers()
const OPTIONS = { timeout: 900_000, skip: missing }

/**
 * Builds the app, and starts its server and the proxy. `fault` says what happens to the next POST: a status, `lost` for
 * a lost response, or `late` for a request that fails and reaches the server only with `deliverLate`.
 */
async function startApp(t) {
  const cwd = await makeApp(t, folder)
  const isSource = (path) => !['node_modules', 'todos.json'].includes(basename(path))
  await cp(fromRoot('examples/todos'), cwd, { recursive: true, filter: isSource })
  const { code, output } = await run(process.execPath, [join(folder, 'node_modules', VITE), 'build'], { cwd })
  assert.equal(code, 0, output)
  const server = await startServer(t, [VITE, 'preview', '--host=127.0.0.1'], { cwd, folder })

  const late = []
  const app = {
    fault: () => null,
    post: (records) => fetch(`${server}todos`, { method: 'POST', body: JSON.stringify(records) }),
    rows: async () => (await fetch(`${server}todos`)).json(),
    deliverLate: () => Promise.all(late.splice(0).map((forward) => forward())),
  }
  async function relay(request, response) {
    const { method, url } = request
    const body = method === 'POST' ? await buffer(request) : undefined
    const forward = () => fetch(new URL(url, server), { method, body })
    const fault = body && app.fault()
    if (typeof fault === 'number') return response.writeHead(fault).end()
    if (fault === 'late') late.push(forward)
    if (fault === 'lost') await forward()
    if (fault) return response.destroy()

    const answer = await forward()
    response.writeHead(answer.status, { 'content-type': answer.headers.get('content-type') ?? 'text/plain' })
    response.end(Buffer.from(await answer.arrayBuffer()))
  }
  const proxy = createServer((request, response) => relay(request, response).catch(() => response.destroy()))
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => proxy.close().closeAllConnections())
  return Object.assign(app, { url: `http://127.0.0.1:${proxy.address().port}/` })
}

const lineOf = ({ title, isDone }) => `${title}${isDone ? ' (done)' : ''}`
const rowOf = (page, title) => page.getByRole('list', { name: 'To do' }).locator('li', { hasText: title })

/** The rows that a tab shows, as sorted lines. */
async function shownIn(page) {
  await page.getByLabel('Title').waitFor()
  const read = (items) => items.map((it) => ({ title: it.textContent.trim(), isDone: it.control.checked }))
  return (await page.locator('li label').evaluateAll(read)).map(lineOf).sort()
}

async function add(page, title) {
  await page.getByLabel('Title').fill(title)
  await page.getByRole('button', { name: 'Add' }).click()
  await rowOf(page, title).waitFor()
}

/** Ends the outbox's pauses, as the user would, until the tab says this. */
async function untilStatus(page, text) {
  await becomes(async () => {
    await page.evaluate(() => document.querySelector('[role=status] button')?.click())
    return (await page.getByRole('status').textContent()).trim()
  }, text)
}

for (let seed = FIRST; seed < FIRST + COUNT; seed++)
  test(`three tabs and the server end with the same rows, with seed ${seed}`, OPTIONS, async (t) => {
    const random = seeded(seed)
    const pick = (list) => list[random(list.length)]
    const app = await startApp(t)
    const { context, open } = await openChromium(t, { profile: await temporaryProfile(t) })
    const tabs = [await open(app.url)]
    await tabs[0].evaluate(async () => void (await navigator.serviceWorker.ready))
    tabs.push(await open(app.url), await open(app.url))

    /** What the user has entered. */
    const rows = []
    const lines = () => rows.map(lineOf).sort()
    const shows = (page) => becomes(() => shownIn(page), lines())

    const edits = {
      async add(page, step) {
        const title = `Item ${step}.`
        await add(page, title)
        rows.push({ title, isDone: false })
      },
      async tick(page) {
        const row = pick(rows)
        await rowOf(page, row.title).getByRole('checkbox').click()
        row.isDone = !row.isDone
      },
      async remove(page) {
        const [{ title }] = rows.splice(random(rows.length), 1)
        await rowOf(page, title).getByRole('button', { name: 'Delete' }).click()
      },
    }
    const serverRandom = seeded(seed + 1000)
    const events = [
      () => pick(tabs).reload(),
      // The oldest tab owns the cluster, unless it was reloaded.
      async () => {
        await tabs.shift().close()
        tabs.push(await open(app.url))
      },
      () => context.setOffline(true),
      () => context.setOffline(false),
      () => (app.fault = () => [null, null, 'lost', 'late', 503, 404][serverRandom(6)]),
      () => (app.fault = () => 500),
      () => (app.fault = () => null),
    ]

    for (let step = 0; step < STEPS; step++) {
      // Each event happens at least once, and the first owner closes before any reload.
      if (step % 2 === 1) await (events[[1, 4, 0, 2, 0, 3, 5, 6][(step - 1) / 2]] ?? pick(events))()
      const page = pick(tabs)
      await shows(page)
      await (rows.length < 3 ? edits.add : pick([edits.add, edits.tick, edits.tick, edits.remove]))(page, step)
      await shows(page)
      await page.evaluate(() => document.querySelector('[role=status] button')?.click())
    }

    await context.setOffline(false)
    app.fault = () => null
    for (const page of tabs) await untilStatus(page, SYNCED)
    await app.deliverLate()
    assert.deepEqual(
      Object.values(await app.rows())
        .map(lineOf)
        .sort(),
      lines(),
    )
    for (const page of tabs) {
      await page.reload()
      await shows(page)
    }
  })

test('a refused change stays visible in every tab, until it is sent again or discarded', OPTIONS, async (t) => {
  const app = await startApp(t)
  await app.post([{ id: 'of another device', key: '0', value: '{"title":"Bread","isDone":true}' }])
  const { open } = await openChromium(t, { profile: await temporaryProfile(t) })
  const first = await open(app.url)
  const second = await open(app.url)
  await becomes(() => shownIn(second), ['Bread (done)'])

  app.fault = () => 409
  await add(first, 'Tea')
  await untilStatus(second, 'The server has refused 1 change.')
  app.fault = () => null
  await add(first, 'long '.repeat(20).trim())
  await second.reload()
  await untilStatus(second, 'The server has refused 2 changes.')
  const refused = second.getByRole('list', { name: 'Refused' }).locator('li')
  await becomes(() => refused.count(), 2)
  await second.screenshot({ path: await resultFile('todos-refused.png') })

  await refused.filter({ hasText: 'Tea' }).getByRole('button', { name: 'Retry' }).click()
  await refused.filter({ hasText: 'long' }).getByRole('button', { name: 'Discard' }).click()
  await untilStatus(first, SYNCED)
  assert.deepEqual(
    Object.values(await app.rows())
      .map(lineOf)
      .sort(),
    ['Bread (done)', 'Tea'],
  )
  await becomes(() => shownIn(first), ['Bread (done)', 'Tea'])
})
