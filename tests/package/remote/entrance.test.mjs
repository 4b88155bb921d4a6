// What `attach`, `pipe` and `--ui` have in common: the check of the host, the version, and the limits.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get } from 'node:http'
import { test } from 'node:test'
import { serialize } from '@ungap/structured-clone'
import { WebSocket, WebSocketServer } from 'ws'
import { connectKafka, joinCluster } from '../../../dist/sdk/node.js'
import { PACKAGE_VERSION } from '../../../www/sdk/base/versions.js'
import { defer, gateway, open, socketTo, until } from '../../support/node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const oneBroker = (/** @type {TestContext} */ t) => open(t, { brokers: 1, config: {} })
const socketUrl = (/** @type {string} */ page) => page.replace('http', 'ws').replace('?join=', 'ui/')

/**
 * Each resolves with a function that gives its address.
 * @type {Record<string, (t: TestContext) => Promise<() => string>>}
 */
const COMMANDS = {
  attach: async (t) => (await gateway(t, 'attach', '--port', '0')).url,
  pipe: async (t) => (await gateway(t, 'pipe', '--to', (await (await oneBroker(t)).listen())[0])).url,
  ui: async (t) => {
    const url = socketUrl(await (await oneBroker(t)).ui())
    return () => url
  },
}

/**
 * Connects as a page. `hello` or `refusal` is what the command does first.
 * @param {TestContext} t
 * @param {string} url
 * @param {{ host?: string, protocols?: string[] }} [as]
 */
async function page(t, url, { host, protocols = [] } = {}) {
  const socket = new WebSocket(url, protocols, host ? { headers: { host }, origin: `http://${host}` } : {})
  defer(t, () => socket.terminate())
  const closed = once(socket, 'close').then(([code, reason]) => `${code} ${reason}`)
  const first = await Promise.race([once(socket, 'message').then(([hello]) => JSON.parse(hello)), closed])
  return { socket, closed, hello: first.version ? first : null, refusal: first.version ? '' : first }
}

/**
 * @param {string} url
 * @param {string} host
 */
async function statusOf(url, host) {
  const [response] = await once(get(`http://${new URL(url).host}/`, { headers: { host } }), 'response')
  return response.resume().statusCode
}

for (const [name, start] of Object.entries(COMMANDS))
  test(`${name} refuses other hosts, names its version, and limits a message`, async (t) => {
    const url = await start(t)
    const { port } = new URL(url())
    for (const other of ['other.test', 'localhost.other.test', '127.0.0.1.other.test', 'a@localhost', '192.0.2.1']) {
      const host = `${other}:${port}`
      assert.match((await page(t, url(), { host })).refusal, /^1008 this host name is not admitted/, other)
      assert.equal(await statusOf(url(), host), 403, other)
    }
    for (const own of ['localhost', 'LOCALHOST.', 'app.localhost', '127.0.0.1', '[::1]'])
      assert.equal(await statusOf(url(), `${own}:${port}`), name === 'ui' ? 200 : 426, own)

    // A page of 0.9.0 offers a subprotocol. Unless that is chosen, a browser does not show it the hello.
    for (const protocols of [[], ['tabmq.1']]) {
      const used = url()
      const { socket, hello, closed } = await page(t, used, { host: `localhost:${port}`, protocols })
      assert.deepEqual([hello.version, socket.protocol], [name === 'pipe' ? 1 : PACKAGE_VERSION, protocols[0] ?? ''])
      socket.send(Buffer.alloc(256 * 1024))
      socket.ping()
      await once(socket, 'pong')
      socket.send(Buffer.alloc(256 * 1024 + 1))
      assert.equal(await closed, '1009 ')
      if (name === 'attach') await until('there is a new address', () => url() !== used)
    }
  })

test('with --host 0.0.0.0, IP addresses and the hosts of --origin are admitted, and no other names', async (t) => {
  const { url } = await gateway(t, 'attach', '--port', '0', '--host', '0.0.0.0', '--origin', 'http://dev.test:5173')
  const statuses = ['192.0.2.1:1', '[2001:db8::1]:1', 'dev.test:1', 'other.test:1'].map((host) => statusOf(url(), host))
  assert.deepEqual(await Promise.all(statuses), [426, 426, 426, 403])
})

test('a page refuses a command of another version, and tells it why', async (t) => {
  /** @type {number | string | undefined} */
  let version
  /** @type {Promise<unknown[]>} */
  let closed
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket) => {
    closed = once(socket, 'close')
    socket.send(JSON.stringify({ version }))
  })
  defer(t, () => server.close())
  await once(server, 'listening')
  const at = `127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`
  const cluster = await oneBroker(t)
  const dials = [
    () => connectKafka({ url: `ws://${at}/pipe/x` }),
    () => cluster.attach(`ws://${at}/attach/x`),
    () => joinCluster(`http://${at}/?join=x`),
  ]

  for (version of [undefined, 1, '99.0.0'])
    // Version 1 is the pipe's own.
    for (const dial of version === 1 ? dials.slice(1) : dials) {
      const release = typeof version === 'string' ? version : '≤0.9.0'
      const message = RegExp(`tabmq ${PACKAGE_VERSION}, and the command ${release}: reload`)
      await assert.rejects(dial(), { name: 'KafkaJSConnectionError', retriable: false, message })
      assert.match(String((await closed)[1]), message)
    }
})

test('attach and pipe print why a page has refused them', async (t) => {
  const [broker] = await (await oneBroker(t)).listen()
  for (const command of [await gateway(t, 'attach', '--port', '0'), await gateway(t, 'pipe', '--to', broker)]) {
    const { socket } = await page(t, command.url())
    socket.close(4008, 'the versions differ')
    await until('it prints the reason', () => /: the versions differ/.test(command.printed.out + command.printed.err))
  }
})

test('100 pages are admitted, and one more when one has left', async (t) => {
  const url = (await COMMANDS.ui(t))()
  const pages = await Promise.all(Array.from({ length: 100 }, () => page(t, url)))
  assert.ok(pages.every(({ hello }) => hello))
  assert.equal((await page(t, url)).refusal, '1008 100 pages are connected already')
  pages[0].socket.close()
  await until('there is room', async () => (await page(t, url)).hello)
})

test('1,000 connections may wait at the port for pages', async (t) => {
  const { host } = new URL((await COMMANDS.attach(t))())
  const sockets = []
  defer(t, () => sockets.forEach((socket) => socket.destroy()))
  for (let n = 0; n <= 1000; n++) await once((sockets[n] = socketTo(host).resume()), 'connect')
  await until('the last one is closed', () => sockets[1000].closed)
  assert.equal(sockets.filter(({ closed }) => closed).length, 1)
})

test('a page of --ui can have 10,000 connections', async (t) => {
  const { socket, closed } = await page(t, (await COMMANDS.ui(t))())
  socket.send('{}')
  const connect = (/** @type {number} */ id) => socket.send(JSON.stringify({ id, message: serialize({}) }))
  for (let id = 1; id <= 10_000; id++) connect(id)
  socket.ping()
  await once(socket, 'pong')
  connect(10_001)
  assert.equal(await closed, '1008 a page can have 10000 connections at most')
})

test('a joined page whose message is too large learns the limit', async (t) => {
  const joined = await joinCluster(await (await oneBroker(t)).ui())
  await assert.rejects(joined.attach('x'.repeat(300_000)), { name: 'KafkaJSConnectionError' })
  assert.match(joined.closed.reason.message, /a message can have 262144 bytes at most/)
})

test('a page of attach can have 18 open ports, however many it has closed', async (t) => {
  const { socket } = await page(t, (await COMMANDS.attach(t))())
  const opened = async (/** @type {number} */ broker) => {
    socket.send(JSON.stringify({ type: 'open', call: broker, broker, port: 0 }))
    const { type, error } = JSON.parse((await once(socket, 'message'))[0])
    return error?.message ?? type
  }
  for (let broker = 1; broker <= 18; broker++) assert.equal(await opened(broker), 'opened')
  assert.equal(await opened(19), 'a page can have 18 ports at most')
  assert.equal(await opened(2), 'the port of broker 2 is open already')
  socket.send(JSON.stringify({ type: 'shut', broker: 1 }))
  assert.equal(await opened(19), 'opened')
})
