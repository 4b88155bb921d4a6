// The set-up and the tests behind a proxy. The mock proxy leads every request to a server of the test.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { symlink } from 'node:fs/promises'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { createServer as createTlsServer } from 'node:tls'
import { promisify } from 'node:util'
import { find } from '../../scripts/lib/env.mjs'
import { adjustProxyVariables } from '../../scripts/lib/proxy-variables.mjs'
import { rust } from '../../scripts/lib/rust.mjs'
import { certificate } from '../support/network/certificates.mjs'
import { defer } from '../support/defer.mjs'
import { fromRoot } from '../support/root.mjs'
import { VERSION, chromedriverAt, skip, withChrome, zipOf } from './mock-computer.mjs'

/** @returns {Promise<number>} the port */
async function listen(t, server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => server.close())
  return server.address().port
}

function joinTo(socket, port) {
  const other = connect(port, '127.0.0.1')
  socket.on('error', () => other.destroy())
  other.on('error', () => socket.destroy())
  socket.pipe(other).pipe(socket)
}

/** @param {number} [port] to which its tunnels lead. Without it, the proxy refuses them */
async function startProxy(t, port) {
  const requests = []
  /** Each is given the socket of one request, in place of the usual answer. */
  const failures = []

  const server = createServer((request, response) => {
    requests.push({ target: request.url })
    response.writeHead(403).end()
  })
  server.on('connect', ({ url, headers }, socket) => {
    requests.push({ target: url, login: atob(headers['proxy-authorization']?.split(' ')[1] ?? '') })
    socket.on('error', () => {})
    if (failures.length > 0) return void failures.shift()(socket)
    if (!port) return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')

    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    joinTo(socket, port)
  })

  return { address: `127.0.0.1:${await listen(t, server)}`, requests, failures }
}

/** A computer with npm that lacks Chrome's driver, which a mirror has. */
async function behindProxy(t) {
  const computer = await withChrome(t)
  computer.files[chromedriverAt('linux64')] = zipOf('chromedriver', VERSION)
  for (const name of ['node', 'npm', 'sh', 'env']) await symlink(find(name), join(computer.home, 'path', name))

  const { cert, key, certFile } = await certificate(t, 'DNS:tools.mirror.test')
  const port = await listen(
    t,
    createTlsServer({ cert, key }, (socket) => joinTo(socket, computer.port)),
  )
  const mirror = `tools.mirror.test:${port}`
  const env = { TABMQ_MIRROR: `https://${mirror}`, NODE_EXTRA_CA_CERTS: certFile }

  return {
    ...computer,
    mirror,
    proxy: await startProxy(t, port),
    getDriver: (more) => computer.setUp('chromium', { ...env, ...more }),
  }
}

const SUCCESS = { code: 0, stderr: 'tabmq: fetching chromedriver 150\n' }

for (const { variable, scheme } of [
  { variable: 'HTTPS_PROXY', scheme: '' },
  { variable: 'https_proxy', scheme: 'http://' },
])
  test(`a download uses ${variable}=${scheme}HOST:PORT`, { skip }, async (t) => {
    const { getDriver, mirror, proxy } = await behindProxy(t)

    assert.deepEqual(await getDriver({ [variable]: scheme + proxy.address }), SUCCESS)
    assert.deepEqual(
      proxy.requests.map(({ target }) => target),
      [mirror, mirror],
    )
  })

for (const setting of ['https-proxy', 'proxy'])
  test(`a download uses npm's setting ${setting}, with its password`, { skip }, async (t) => {
    const { getDriver, install, mirror, proxy } = await behindProxy(t)
    await install('.npmrc', `${setting}=http://ann:p%40ss@${proxy.address}\n`)

    assert.deepEqual(await getDriver(), SUCCESS)
    assert.deepEqual(proxy.requests[0], { target: mirror, login: 'ann:p@ss' })
  })

test("a download is direct for NO_PROXY, for npm's noproxy and for this machine", { skip }, async (t) => {
  const listed = await behindProxy(t)
  const env = { HTTPS_PROXY: listed.proxy.address, NO_PROXY: 'other.test, mirror.test' }
  assert.deepEqual(await listed.getDriver(env), SUCCESS)

  const ofNpm = await behindProxy(t)
  await ofNpm.install('.npmrc', `proxy=http://${ofNpm.proxy.address}\nnoproxy[]=other.test\nnoproxy[]=.mirror.test\n`)
  assert.deepEqual(await ofNpm.getDriver(), SUCCESS)

  const local = await behindProxy(t)
  assert.deepEqual(await local.setUp('chromium', { HTTP_PROXY: local.proxy.address }), SUCCESS)

  for (const { proxy } of [listed, ofNpm, local]) assert.deepEqual(proxy.requests, [])
})

test('a download is tried again if the proxy closes the connection', { skip }, async (t) => {
  const { getDriver, proxy } = await behindProxy(t)
  const env = { HTTPS_PROXY: proxy.address }
  const close = (socket) => socket.end()

  proxy.failures.push(close, close, close)
  assert.match((await getDriver(env)).stderr, /can't be downloaded \(Proxy Connection failed\)/)
  assert.equal(proxy.requests.length, 3)

  proxy.failures.push(close, close)
  assert.deepEqual(await getDriver(env), SUCCESS)
})

test('a proxy that is invalid or refuses is reported, without its password', { skip }, async (t) => {
  const { getDriver, proxy } = await behindProxy(t)
  proxy.failures.push((socket) => socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n'))

  for (const { env, reason } of [
    { env: { HTTPS_PROXY: `ann:secret@${proxy.address}` }, reason: /Proxy response \(407\)/ },
    { env: { HTTPS_PROXY: 'ann:secret@proxy:port' }, reason: /the proxy must be a URL/ },
    {
      env: { HTTP_PROXY: proxy.address, TABMQ_MIRROR: 'http://mirror.test' },
      reason: /\(status 403\)/,
    },
  ]) {
    const { code, stderr } = await getDriver(env)
    assert.equal(code, 2)
    assert.match(stderr, reason)
    assert.doesNotMatch(stderr, /secret/)
  }
})

test('a download gives up if the proxy never answers a plain HTTP request', { skip, timeout: 120_000 }, async (t) => {
  const { setUp, port } = await withChrome(t)
  const silent = createServer(() => {})
  const HTTP_PROXY = `127.0.0.1:${await listen(t, silent)}`

  const { stderr } = await setUp('chromium', { HTTP_PROXY, TABMQ_MIRROR: `http://mirror.test:${port}` })

  assert.match(stderr, /can't be downloaded \(Headers Timeout Error\)/)
})

test("other programs get a proxy with a scheme, and the user's exceptions with this machine", () => {
  function adjusted(env) {
    adjustProxyVariables(env)
    return env
  }
  const exceptions = '.corp.test,localhost,127.0.0.1,::1'

  assert.deepEqual(adjusted({ HTTPS_PROXY: 'proxy:8080', no_proxy: '.corp.test, localhost' }), {
    HTTPS_PROXY: 'http://proxy:8080',
    no_proxy: exceptions,
    NO_PROXY: exceptions,
  })
  assert.equal(adjusted({ ALL_PROXY: 'socks5://proxy', NO_PROXY: '*' }).NO_PROXY, '*')
  assert.deepEqual(adjusted({ HTTPS_PROXY: '' }), { HTTPS_PROXY: '' })
})

test("the wasm tests reach the browser's driver without the proxy", { tags: ['tools'] }, async (t) => {
  const proxy = await startProxy(t)
  await rust()
  const profile = process.env.TABMQ_TEST_PROFILE || 'quick'
  const command = ['test', '--target', 'wasm32-unknown-unknown', '--profile', profile, '--test', 'web']
  const cargo = (args, env) => promisify(execFile)('cargo', [...command, ...args], { cwd: fromRoot(''), env })
  // The mock proxy would refuse the download of a crate.
  await cargo(['--no-run'], process.env)

  const env = { ...process.env, HTTPS_PROXY: proxy.address, NO_PROXY: '.corp.test', no_proxy: '.corp.test' }
  const { stdout } = await cargo(['partitioner'], env)

  assert.match(stdout, /test result: ok\. [1-9]\d* passed/)
  assert.deepEqual(
    proxy.requests.filter(({ target }) => /127\.0\.0\.1|localhost/.test(target)),
    [],
  )
})
