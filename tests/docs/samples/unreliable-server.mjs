// The server of an app from the manual. It serves the app and the package, and fails the app's uploads as a seed says.
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { extname } from 'node:path'
import { text } from 'node:stream/consumers'
import { PACKAGE_VERSION } from '../../../www/sdk/base/versions.js'
import { defer, fromRoot } from '../../support/browser.mjs'
import { seeded } from '../../support/seeded.mjs'

const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.wasm': 'application/wasm' }
const HTML = { 'content-type': 'text/html' }
const JSON_TYPE = { 'content-type': 'application/json' }
/** The examples leave it to the app to know who has logged in. */
const USER = `<script>var user = { id: document.cookie.replace('user=', '') }</script>`
const IMPORTS = JSON.stringify({ imports: { tabmq: '/sdk/index.js', 'tabmq/jobs': '/sdk/jobs.js' } })

/** @type {Record<string, (response: import('node:http').ServerResponse) => void>} */
export const FAULTS = {
  login: (response) => response.writeHead(303, { location: '/login' }).end(),
  portal: (response) => response.writeHead(200, HTML).end('<!doctype html><title>Accept the terms</title>'),
  graphql: (response) => response.writeHead(200, JSON_TYPE).end('{"errors":[{"message":"Not authenticated"}]}'),
  notOk: (response) => response.writeHead(200, JSON_TYPE).end('{"ok":false,"error":"token_expired"}'),
  422: (response) => response.writeHead(422, HTML).end('<!doctype html><title>The change was rejected</title>'),
  403: (response) => response.writeHead(403).end(),
  404: (response) => response.writeHead(404).end(),
  500: (response) => response.writeHead(500).end(),
  lost: (response) => response.destroy(),
}
/** The faults after which the server does not have the request. */
const REFUSALS = Object.keys(FAULTS).filter((name) => name !== 'lost')

/**
 * @param {import('node:test').TestContext} t
 * @param {Record<string, string>} scripts NAME.html runs the script of that name
 * @param {number} seed
 */
export async function startServer(t, scripts, seed) {
  const random = seeded(seed)
  const files = new Map([['/login', '<!doctype html><title>Log in</title>']])
  for (const [name, code] of Object.entries(scripts)) {
    const tags = `<script type="importmap">${IMPORTS}</script><script type="module" src="${name}.js"></script>`
    files.set(`/${name}.html`, `<!doctype html>${USER}${tags}`).set(`/${name}.js`, code)
  }

  /**
   * What happens to the next uploads: the name of a fault, or null for none.
   * @type {(string | null)[]}
   */
  const plan = []
  const state = {
    url: '',
    /** While this is true, every upload is refused. */
    isDown: false,
    /** The name of a fault that every upload meets. */
    refusal: null,
    /** The number of uploads that were refused. */
    refused: 0,
    /** The version that the deployed package claims to have. */
    version: PACKAGE_VERSION,
    /** @type {{ path: string, body: string, user: string | undefined }[]} */
    stored: [],
    /** The faults that have happened. */
    faults: new Set(),
    get faultsLeft() {
      return plan.filter(Boolean).length
    },
    failOnceInEachWay() {
      for (const fault of [...Object.keys(FAULTS), null, null]) plan.splice(random(plan.length + 1), 0, fault)
    },
  }

  const server = createServer(async (request, response) => {
    const path = new URL(request.url, state.url).pathname
    // Chromium silently repeats a request that fails on a reused connection.
    response.setHeader('connection', 'close')
    if (request.method === 'GET') {
      let file = files.get(path) ?? (await readFile(fromRoot(`dist${path}`)).catch(() => null))
      if (file && extname(path) === '.js') file = String(file).replaceAll(`"${PACKAGE_VERSION}"`, `"${state.version}"`)
      return void response
        .writeHead(file ? 200 : 404, { 'content-type': TYPES[extname(path) || '.html'] ?? '' })
        .end(file)
    }

    const body = await text(request).catch(() => null)
    if (body === null) return
    const fault = state.refusal ?? (state.isDown ? REFUSALS[random(REFUSALS.length)] : plan.shift())
    if (REFUSALS.includes(fault)) state.refused++
    else state.stored.push({ path, body, user: request.headers.cookie?.replace('user=', '') })
    if (!fault) return void response.writeHead(204).end()
    state.faults.add(fault)
    FAULTS[fault](response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => server.close().closeAllConnections(), { last: true })
  state.url = `http://127.0.0.1:${Object(server.address()).port}`
  return state
}
