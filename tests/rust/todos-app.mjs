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

async function startServer(t, port) {
  const server = spawn(process.execPath, [fromRoot('examples/todos/server.js')], {
    cwd: scratch(t),
    env: { ...process.env, PORT: String(port) },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = once(server, 'exit')
  defer(t, async () => {
    server.kill()
    await exited
  })
  await Promise.race([once(server.stdout, 'data'), exited.then(() => assert.fail('the server has ended'))])
}

async function becomes(what, read, expected) {
  await until(`${what} is ${JSON.stringify(expected)}`, async () => isDeepStrictEqual(await read(), expected))
}

const lists = (page, titles) => becomes('the list', () => page.locator('#todos span').allTextContents(), titles)
const says = (page, status) => becomes('the status', () => page.textContent('#status'), status)

async function add(page, title) {
  await page.fill('#title', title)
  await page.click('#add')
  await page.locator('#todos').getByText(title, { exact: true }).waitFor()
}

/**
 * Two tabs of the app and one with the npm package share the list. The server is down at first.
 * @param {string} folder has the app's index.html
 */
export async function useTodos(t, folder, headers = {}) {
  const port = await freePorts(1)
  const index = join(folder, 'index.html')
  await writeFile(index, (await readFile(index, 'utf8')).replace('127.0.0.1:3000', `127.0.0.1:${port}`))
  const rowsOfServer = async () => Object.values(await (await fetch(`http://127.0.0.1:${port}/todos`)).json())

  const mounts = { '/': folder, '/sdk/': fromRoot('dist/sdk'), '/pages/': fromRoot('tests/support/pages') }
  const site = await serve({ mounts, headers: () => headers })
  defer(t, () => site.close())
  const browser = await openChromium(t, { errorsAllowed: /Content Security Policy|ERR_CONNECTION_REFUSED|422/ })

  // Changes wait through a reload and a closed owner.
  const first = await browser.open(`${site.url}/`)
  await says(first, SYNCED)
  await add(first, 'tea')
  await add(first, 'scones')
  await first.reload()
  await lists(first, ['tea', 'scones'])
  const second = await browser.open(`${site.url}/`)
  await says(second, 'Changes to send: 2. Refused: 0.')
  await second.getByRole('checkbox', { name: 'tea' }).click()
  await first.getByRole('checkbox', { name: 'tea', checked: true }).waitFor()
  await first.close()
  await second.locator('#todos li', { hasText: 'scones' }).getByText('Delete').click()
  await lists(second, ['tea'])
  await says(second, 'Changes to send: 4. Refused: 0.')

  await startServer(t, port)
  await second.evaluate("dispatchEvent(new Event('online'))")
  await says(second, SYNCED)
  assert.deepEqual(await rowsOfServer(), [{ title: 'tea', isDone: true }])

  // A refused change stays visible until it is discarded.
  await add(second, TOO_LONG)
  await says(second, 'Changes to send: 0. Refused: 1.')
  await second.reload()
  const refused = second.locator('#refused li', { hasText: TOO_LONG })
  assert.match(await refused.textContent(), /The server answered 422/)
  await refused.getByText('Discard').click()
  await says(second, SYNCED)
  await second.locator('#todos li', { hasText: TOO_LONG }).getByText('Delete').click()

  const npm = await browser.open(`${site.url}/pages/blank.html`)
  const seenByNpm = await npm.evaluate(async () => {
    const cluster = await (await import('/sdk/index.js')).createCluster({ name: 'todos' })
    const todos = cluster.kafka().table({ topic: 'todos', decode: 'json' })
    Object.assign(globalThis, { todos })
    await todos.put('npm', { title: 'milk', isDone: false })
    await cluster.takeOver()
    return [...todos.getSnapshot().rows.values()][0]
  })
  assert.deepEqual(seenByNpm, { title: 'tea', isDone: true })
  await add(second, 'jam')
  await lists(second, ['tea', 'jam', 'milk'])
  const titlesOfServer = async () => (await rowsOfServer()).map(({ title }) => title).sort()
  await becomes("the server's list", titlesOfServer, ['jam', 'milk', 'tea'])

  // A refused row that Rust can't read can be discarded too.
  await npm.evaluate(() => globalThis.todos.put('odd', { title: 7 }))
  await second.locator('#refused li', { hasText: 'cannot decode' }).getByText('Discard').click()
  await says(second, SYNCED)
  assert.equal(await second.textContent('#error'), '')
}
