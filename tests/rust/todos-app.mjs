// Drives a build of examples/rust-trunk, with the server of examples/todos.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { serve } from '../../scripts/serve.mjs'
import { defer, fromRoot, openChromium, until } from '../support/browser.mjs'
import { scratch } from '../support/storage/folders.mjs'
import { freePorts } from '../support/network/ports.mjs'

const SYNCED = 'The server has all changes.'
const TOO_LONG = 'x'.repeat(81)

/** Resolves with a function that stops it. */
async function startServer(t, port, folder) {
  const server = spawn(process.execPath, [fromRoot('examples/todos/server.js')], {
    cwd: folder,
    env: { ...process.env, PORT: String(port) },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = once(server, 'exit')
  const stop = async () => {
    server.kill()
    await exited
  }
  defer(t, stop)
  await Promise.race([once(server.stdout, 'data'), exited.then(() => assert.fail('the server has ended'))])
  return stop
}

async function becomes(what, read, expected) {
  await until(`${what} is ${JSON.stringify(expected)}`, async () => isDeepStrictEqual(await read(), expected))
}

const shows = (page, titles) => becomes('the items', () => page.locator('#lists li span').allTextContents(), titles)
const says = (page, status) => becomes('the status', () => page.textContent('#status'), status)
const itemOf = (page, title) => page.locator('#lists li', { hasText: title })

async function add(page, field, title) {
  await page.getByRole('textbox', { name: field }).fill(title)
  await page.keyboard.press('Enter')
  await page.locator('#lists').getByText(title, { exact: true }).waitFor()
}

/** Another user of the server, without tabmq. */
async function colleagueAt(api) {
  const login = await fetch(`${api}/login`, { method: 'POST', body: JSON.stringify({ user: 'bob' }) })
  const [cookie] = login.headers.get('set-cookie').split(';')
  const items = async () => {
    const { rows } = await (await fetch(`${api}/changes`, { headers: { cookie } })).json()
    return rows.filter(({ topic, value }) => topic === 'todos' && value)
  }
  return {
    sees: async () => (await items()).map(({ value }) => `${value.title}${value.isDone ? ' (done)' : ''}`).sort(),
    async renames(old, title) {
      const { key, value } = (await items()).find((item) => item.value.title === old)
      const headers = { cookie, 'if-match': `"${value.version}"` }
      const body = JSON.stringify({ ...value, title })
      assert.equal((await fetch(`${api}/todos/${key}`, { method: 'PUT', headers, body })).status, 200)
    },
  }
}

/**
 * Two tabs of the app and one with the npm package share the lists. The server is down for a while.
 * @param {string} folder has the app's index.html
 */
export async function useTodos(t, folder, headers = {}) {
  const port = await freePorts(1)
  const index = join(folder, 'index.html')
  await writeFile(index, (await readFile(index, 'utf8')).replace('127.0.0.1:3000', `127.0.0.1:${port}`))
  const data = scratch(t)
  const stopServer = await startServer(t, port, data)
  const colleague = await colleagueAt(`http://127.0.0.1:${port}/api`)

  const mounts = { '/': folder, '/sdk/': fromRoot('dist/sdk'), '/pages/': fromRoot('tests/support/pages') }
  const site = await serve({ mounts, headers: () => headers })
  defer(t, () => site.close())
  const errorsAllowed = /Content Security Policy|ERR_CONNECTION_(REFUSED|RESET)|ERR_EMPTY_RESPONSE|401|412|422/
  const browser = await openChromium(t, { errorsAllowed })

  const logIn = async (page) => {
    await page.fill('#user', 'ann')
    await Promise.all([page.waitForEvent('load'), page.getByRole('button', { name: 'Log in' }).click()])
    await says(page, SYNCED)
  }
  const first = await browser.open(`${site.url}/`)
  await logIn(first)
  await stopServer()

  // Changes wait through a reload and a closed owner.
  await add(first, 'New list', 'Home')
  await add(first, 'New item', 'tea')
  await add(first, 'New item', 'scones')
  await says(first, 'Changes to send: 3. Failed: 0.')
  await first.reload()
  await shows(first, ['tea', 'scones'])
  const second = await browser.open(`${site.url}/`)
  await says(second, 'Changes to send: 3. Failed: 0.')
  await itemOf(second, 'tea').getByText('(not saved yet)').waitFor()
  await second.getByRole('checkbox', { name: 'tea' }).click()
  await first.getByRole('checkbox', { name: 'tea', checked: true }).waitFor()
  await first.close()
  await itemOf(second, 'scones').getByText('Delete').click()
  await shows(second, ['tea'])
  await says(second, 'Changes to send: 5. Failed: 0.')

  // The server refuses an item before its list, and a change that rests on another version.
  await startServer(t, port, data)
  await second.evaluate("dispatchEvent(new Event('online'))")
  await says(second, SYNCED)
  assert.deepEqual(await colleague.sees(), ['tea (done)'])

  // A refused change stays visible until it is discarded.
  await add(second, 'New item', TOO_LONG)
  await says(second, 'Changes to send: 0. Failed: 1.')
  await second.reload()
  await itemOf(second, TOO_LONG).getByText('(failed)').waitFor()
  const refused = second.locator('#failed li', { hasText: TOO_LONG })
  assert.match(await refused.textContent(), /The server answered 422.*1 to 80 characters/)
  await refused.getByText('Discard').click()
  await says(second, SYNCED)
  await shows(second, ['tea'])

  // A conflict shows both versions.
  await colleague.renames('tea', 'coffee')
  await second.getByRole('checkbox', { name: 'tea' }).click()
  await second.locator('#failed li', { hasText: "Mine: tea. The server's: coffee." }).getByText('Keep mine').click()
  await says(second, SYNCED)
  assert.deepEqual(await colleague.sees(), ['tea'])

  // An expired login loses nothing, and the next start pulls.
  await second.context().clearCookies()
  await add(second, 'New item', 'jam')
  await colleague.renames('tea', 'green tea')
  await logIn(second)
  await shows(second, ['green tea', 'jam'])

  const npm = await browser.open(`${site.url}/pages/blank.html`)
  const seenByNpm = await npm.evaluate(async () => {
    const cluster = await (await import('/sdk/index.js')).createCluster({ name: 'todos-ann' })
    const todos = cluster.kafka().table({ topic: 'todos', decode: 'json' })
    Object.assign(globalThis, { todos })
    await todos.ready
    const rows = [...todos.getSnapshot().rows.values()]
    await todos.put('npm', { title: 'milk', list: rows[0].list, isDone: false })
    await cluster.takeOver()
    return rows.map(({ title }) => title).sort()
  })
  assert.deepEqual(seenByNpm, ['green tea', 'jam'])
  await add(second, 'New item', 'rice')
  await shows(second, ['green tea', 'jam', 'rice', 'milk'])
  await becomes("the server's items", colleague.sees, ['green tea', 'jam', 'milk', 'rice'])

  // A refused row that Rust can't read can be discarded too.
  await npm.evaluate(() => globalThis.todos.put('odd', { title: 7 }))
  await second.locator('#failed li', { hasText: 'cannot decode' }).getByText('Discard').click()
  await says(second, SYNCED)
  assert.equal(await second.textContent('#error'), '')
}
