// examples/todos, built against the packed package. Its server is behind a proxy that fails in ordinary ways.
// tests/package/offline-app/ plays the scenes of its store, without the page.
//
//   TABMQ_EXAMPLE_SEEDS=FIRST,COUNT   runs these seeds
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cp } from 'node:fs/promises'
import { createServer } from 'node:http'
import { basename, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { defer, fromRoot, openChromium, temporaryProfile } from '../../support/browser.mjs'
import { becomes, picture, violations } from '../../support/page.mjs'
import { seeded } from '../../support/seeded.mjs'
import { seedsFrom } from '../../support/variables.mjs'
import { colleagueAt } from '../offline-app/server.mjs'
import { bundlers, makeApp, run, startServer } from './tools.mjs'

const VITE = 'vite/bin/vite.js'
const [FIRST, COUNT] = seedsFrom('TABMQ_EXAMPLE_SEEDS', [1, 2])
const STEPS = 40
const SYNCED = 'The server has all changes.'

const { folder, missing } = await bundlers()
const OPTIONS = { timeout: 900_000, skip: missing }

/**
 * Builds the app, and starts its server and the proxy. `fault` says what happens to the next change: a status, `lost`
 * for a lost response, or `late` for a request that fails and reaches the server only with `deliverLate`.
 */
async function startApp(t) {
  const cwd = await makeApp(t, folder)
  const isSource = (path) => !['node_modules', 'todos.json'].includes(basename(path))
  await cp(fromRoot('examples/todos'), cwd, { recursive: true, filter: isSource })
  const { code, output } = await run(process.execPath, [join(folder, 'node_modules', VITE), 'build'], { cwd })
  assert.equal(code, 0, output)
  const server = await startServer(t, [VITE, 'preview', '--host=127.0.0.1'], { cwd, folder })

  const colleague = await colleagueAt(new URL(server).origin)
  const late = []
  const app = {
    fault: () => null,
    colleague,
    lines: async () =>
      Object.values((await colleague.rows()).todos)
        .map(lineOf)
        .sort(),
    deliverLate: () => Promise.all(late.splice(0).map((forward) => forward())),
  }
  async function relay(request, response) {
    const { method, url, headers } = request
    const body = method === 'GET' ? undefined : await buffer(request)
    const forward = () => fetch(new URL(url, server), { method, body, headers: Object(headers) })
    const fault = headers['idempotency-key'] && app.fault()
    if (typeof fault === 'number') return response.writeHead(fault).end()
    if (fault === 'late') late.push(forward)
    if (fault === 'lost') await forward()
    if (fault) return response.destroy()

    const answer = await forward()
    response.writeHead(answer.status, {
      'content-type': answer.headers.get('content-type') ?? 'text/plain',
      'set-cookie': answer.headers.getSetCookie(),
    })
    response.end(Buffer.from(await answer.arrayBuffer()))
  }
  const proxy = createServer((request, response) => relay(request, response).catch(() => response.destroy()))
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => proxy.close().closeAllConnections())
  return Object.assign(app, { url: `http://127.0.0.1:${proxy.address().port}/` })
}

const lineOf = ({ title, isDone }) => `${title}${isDone ? ' (done)' : ''}`
const rowOf = (page, title) => page.locator('section li', { hasText: title })
const press = (scope, name) => scope.getByRole('button', { name, exact: true }).click()

/** The rows that a tab shows, as sorted lines. */
async function shownIn(page) {
  await page.getByLabel('New list').waitFor()
  const read = (items) => items.map((it) => ({ title: it.textContent.trim(), isDone: it.control.checked }))
  return (await page.locator('li label').evaluateAll(read)).map(lineOf).sort()
}

async function enter(page, label, text) {
  await page.getByLabel(label).fill(text)
  await page.getByLabel(label).press('Enter')
}

async function add(page, title) {
  await enter(page, 'New item', title)
  await rowOf(page, title).waitFor()
}

async function rename(page, row, title) {
  page.once('dialog', (dialog) => dialog.accept(title))
  await press(row, 'Rename')
}

const statusOf = (page) => page.getByRole('status').textContent()
const says = (page, text) => becomes(() => statusOf(page), text)

/** Ends the outbox's pauses, and sends again what has failed because the server took a later change first. */
async function keepMine(page) {
  await becomes(async () => {
    await page.evaluate(() => {
      for (const button of document.querySelectorAll('button'))
        if (['Sync now', 'Keep mine'].includes(button.textContent)) button.click()
    })
    return statusOf(page)
  }, SYNCED)
}

for (let seed = FIRST; seed < FIRST + COUNT; seed++)
  test(`three tabs and the server end with the same rows, with seed ${seed}`, OPTIONS, async (t) => {
    const random = seeded(seed)
    const pick = (list) => list[random(list.length)]
    const app = await startApp(t)
    const { context, open } = await openChromium(t, { profile: await temporaryProfile(t) })
    const tabs = [await open(app.url)]
    await tabs[0].evaluate(async () => void (await navigator.serviceWorker.ready))
    await enter(tabs[0], 'Your name', 'Ann')
    await enter(tabs[0], 'New list', 'Home')
    await becomes(async () => Object.keys((await app.colleague.rows()).lists).length, 1)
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
        await press(rowOf(page, title), 'Delete')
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
      await press(page, 'Sync now')
    }

    await context.setOffline(false)
    app.fault = () => null
    for (const page of tabs) await keepMine(page)
    await app.deliverLate()
    assert.deepEqual(await app.lines(), lines())
    for (const page of tabs) {
      await page.reload()
      await shows(page)
    }
  })

test('every tab shows conflicts, asks for a login, and is cleared at the logout', OPTIONS, async (t) => {
  const app = await startApp(t)
  const { colleague } = app
  await colleague.change('lists', '0', { title: 'Shopping' })
  for (const title of ['Bread', 'Jam', 'Milk']) await colleague.change('todos', title, { title, list: '0' })
  const { context, open } = await openChromium(t, { profile: await temporaryProfile(t) })
  const first = await open(app.url)
  await enter(first, 'Your name', 'Ann Lee')
  await first.getByRole('alert').getByText('A name has').waitFor()
  await picture(first, 'todos-login.png')
  await enter(first, 'Your name', 'Ann')
  await becomes(() => shownIn(first), ['Bread', 'Jam', 'Milk'])
  const second = await open(app.url)
  const marksIn = (page) => page.locator('section li small').allTextContents()

  await context.clearCookies()
  await rename(first, rowOf(first, 'Bread'), 'Rye bread')
  await press(rowOf(first, 'Jam'), 'Delete')
  await colleague.change('todos', 'Bread', { title: 'White bread' })
  await colleague.change('todos', 'Jam', { isDone: true })
  for (const page of [first, second]) await says(page, 'Please log in again. 2 changes to send.')
  await becomes(() => marksIn(second), ['Waiting', 'Saved'])
  await picture(second, 'todos-expired.png')

  await press(first, 'Log in')
  await second.getByRole('status').getByText('refused 2 changes').waitFor()
  assert.equal(await statusOf(second), 'The server has refused 2 changes.')
  await second.reload()
  const failed = second.getByRole('list', { name: 'Failed changes' }).locator('li')
  await becomes(
    () => failed.locator('span').allTextContents(),
    ['Mine: Rye bread', 'Theirs: White bread, by cy', 'Mine: deleted', 'Theirs: Jam (done), by cy'],
  )
  await becomes(() => marksIn(first), ['Failed', 'Saved'])
  assert.deepEqual(await violations(second), [])
  await second.setViewportSize({ width: 390, height: 700 })
  await picture(second, 'todos-failed.png')

  await press(failed.filter({ hasText: 'bread' }), 'Keep mine')
  await press(failed.filter({ hasText: 'Jam' }), 'Take theirs')
  await says(first, SYNCED)
  const agreed = ['Jam (done)', 'Milk', 'Rye bread']
  assert.deepEqual(await app.lines(), agreed)
  await becomes(() => shownIn(first), agreed)
  await becomes(() => marksIn(first), ['Saved', 'Saved', 'Saved'])

  app.fault = () => 503
  await add(first, 'Discarded')
  second.once('dialog', (dialog) => dialog.accept())
  await press(second, 'Log out')
  for (const page of [first, second]) await page.getByLabel('Your name').waitFor()
  await becomes(() => context.cookies(), [])
  app.fault = () => null
  await enter(first, 'Your name', 'Ann')
  await becomes(() => shownIn(first), agreed)
  await says(first, SYNCED)

  // Ann's logout in her old tab leaves Bob logged in.
  await enter(second, 'Your name', 'Bob')
  await becomes(() => shownIn(second), agreed)
  const ended = first.waitForResponse('**/api/logout')
  await press(first, 'Log out')
  await ended
  await second.reload()
  await add(second, 'Tea')
  await becomes(app.lines, [...agreed, 'Tea'])
  await says(second, SYNCED)

  await context.setOffline(true)
  await press(second, 'Log out')
  await second.getByRole('alert').getByText('has not ended your session').waitFor()
})
