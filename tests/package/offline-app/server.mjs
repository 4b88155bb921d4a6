// The API of examples/todos behind a wrapper that a test controls, and a colleague who uses it from another device.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createApi } from '../../../examples/todos/api.js'
import { serve } from '../../../scripts/serve.mjs'
import { defer } from '../../support/browser.mjs'

/**
 * @typedef {{ title: string, list?: string, isDone?: boolean, changedBy?: string, version?: number }} Row
 * @typedef {{ lists: Record<string, Row>, todos: Record<string, Row> }} Rows
 *
 * @typedef {object} Request one of the app, for the feed or a row
 * @property {string} line such as `PUT todos/7` or `GET changes`
 * @property {boolean} isPull
 * @property {import('node:http').IncomingHttpHeaders} headers
 * @property {number | 'lost'} [status] once it is answered
 *
 * @typedef {number | 'lost' | undefined | void} Fault a status in place of the API's answer, or the loss of that answer
 */

/**
 * @param {import('node:test').TestContext} t
 * @param {import('node:http').RequestListener} listener
 */
async function listen(t, listener) {
  const server = createServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => server.close().closeAllConnections(), { last: true })
  return `http://127.0.0.1:${Object(server.address()).port}`
}

/** @param {string} url */
export async function colleagueAt(url) {
  const login = await fetch(`${url}/api/login`, { method: 'POST', body: '{"user":"cy"}' })
  const [cookie] = login.headers.getSetCookie()[0].split(';')

  async function rows() {
    const feed = await (await fetch(`${url}/api/changes`, { headers: { cookie } })).json()
    assert.equal(feed.more, false)
    /** @type {Rows} */
    const all = { lists: {}, todos: {} }
    for (const { topic, key, value } of feed.rows) if (value) all[topic][key] = value
    return all
  }
  /**
   * @param {keyof Rows} topic
   * @param {string} key
   * @param {Partial<Row> | null} fields null deletes the row
   */
  async function change(topic, key, fields) {
    const row = (await rows())[topic][key]
    const response = await fetch(`${url}/api/${topic}/${key}`, {
      method: fields ? 'PUT' : 'DELETE',
      headers: { cookie, ...(row && { 'if-match': `"${row.version}"` }) },
      body: fields && JSON.stringify({ ...row, ...fields }),
    })
    assert.ok(response.ok, await response.text())
  }
  return { rows, change }
}

/**
 * @param {import('node:test').TestContext} t
 * @param {Record<string, string | string[]>} mounts the app's files: URL prefix to folder
 */
export async function startServer(t, mounts) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-todos-'))
  defer(t, () => rm(folder, { recursive: true }), { last: true })
  const api = createApi(join(folder, 'todos.json'))
  const files = await serve({ mounts })
  defer(t, () => files.close(), { last: true })

  const server = {
    url: '',
    colleague: await colleagueAt(await listen(t, api)),
    /** @type {Request[]} */
    requests: [],
    /**
     * Is called before the API. A request waits for its promise.
     * @type {(request: Request) => Fault | Promise<Fault>}
     */
    intercept: () => {},
    /** The answered changes, such as `PUT todos/7 200`. */
    changes: () => server.requests.filter((it) => !it.isPull && it.status).map((it) => `${it.line} ${it.status}`),
    /**
     * Holds the next matching request. Resolves when it has come, with a function that lets it pass.
     * @param {(request: Request) => boolean} matches
     * @returns {Promise<() => void>}
     */
    hold: (matches) =>
      new Promise((hasCome) => {
        server.intercept = (request) => {
          if (!matches(request)) return
          server.intercept = () => {}
          return new Promise((pass) => hasCome(() => pass(undefined)))
        }
      }),
  }

  server.url = await listen(t, async (request, response) => {
    const { method, url, headers } = request
    if (!url.startsWith('/api/')) {
      const file = await fetch(files.url + url)
      return response
        .writeHead(file.status, { 'content-type': file.headers.get('content-type') })
        .end(await file.bytes())
    }
    // Chromium silently repeats a request that fails on a reused connection.
    response.setHeader('connection', 'close')
    if (method === 'POST') return api(request, response)

    /** @type {Request} */
    const seen = { line: `${method} ${url.slice('/api/'.length).split('?')[0]}`, isPull: method === 'GET', headers }
    server.requests.push(seen)
    const fault = await server.intercept(seen)
    if (fault === 'lost') await api(request, { writeHead() {}, end: () => response.destroy() })
    else if (fault) response.writeHead(fault).end()
    else await api(request, response)
    seen.status = fault || response.statusCode
  })
  return server
}
