// `cluster.listen({ managementPort })`: HTTP around the management API, whose endpoints src/queues/management tests.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { joinCluster } from '../../../../dist/sdk/node.js'
import { freePorts, gateway, open, socketTo, until } from '../../../support/node.mjs'
import { GUEST, api, client, listening } from '../../../support/queues/queue-ports.mjs'

/**
 * The status of a request with headers that fetch would not send.
 * @param {string} url
 * @param {Record<string, string>} headers
 */
async function statusOf(url, headers) {
  const [response] = await once(request(`${url}/api/vhosts/new`, { method: 'PUT', headers }).end(), 'response')
  return response.resume().statusCode
}

test('a request needs a login, this machine as its host, and no foreign origin', async (t) => {
  const { managementUrl: url } = await listening(t)
  const { port } = new URL(url)
  for (const [headers, status] of /** @type {[Record<string, string>, number][]} */ ([
    [{}, 401],
    [{ authorization: `Basic ${btoa('guest:wrong')}` }, 401],
    [{ authorization: `Basic ${btoa('guest')}` }, 401],
    [{ authorization: `Basic ${btoa(':')}` }, 401],
    [{ authorization: 'Bearer guest' }, 401],
    [{ ...GUEST, host: `rebound.example:${port}` }, 403],
    [{ ...GUEST, host: `127.0.0.1.example:${port}` }, 403],
    [{ ...GUEST, origin: 'https://example.com' }, 403],
    [{ ...GUEST, origin: 'http://localhost:5173' }, 403],
    [{ ...GUEST, origin: 'null' }, 403],
    [{ ...GUEST, host: `localhost:${port}` }, 201],
    [{ ...GUEST, origin: url }, 204],
    // As Java's HttpClient sends it.
    [{ ...GUEST, connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c' }, 204],
  ]))
    assert.equal(await statusOf(url, headers), status, JSON.stringify(headers))
  // Some clients send their login only after this challenge.
  assert.match(String((await fetch(`${url}/api/overview`)).headers.get('www-authenticate')), /^Basic /)
  assert.match(await (await fetch(url)).text(), /Begin with \/api\/overview/)
})

test('headers carry the address of a binding and the reason of a close', async (t) => {
  const { amqpUrl, managementUrl: url } = await listening(t)
  const path = 'bindings/%2F/e/amq.topic/q/orders'
  const bound = await api(url, path, 'POST', { routing_key: 'order.#' })
  assert.deepEqual([bound.status, bound.body], [201, ''])
  const location = new URL(String(bound.headers.get('location')), `${url}/api/${path}`)
  assert.equal((await (await fetch(location, { headers: GUEST })).json()).routing_key, 'order.#')
  assert.equal((await api(url, 'overview', 'HEAD')).status, 200)

  const { closed } = await client(t, amqpUrl)
  const [{ name }] = (await api(url, 'connections')).body
  const headers = { ...GUEST, 'x-reason': 'time & tide' }
  await fetch(`${url}/api/connections/${encodeURIComponent(name)}`, { method: 'DELETE', headers })
  assert.match(String(await closed), /320 .*CONNECTION_FORCED - time & tide/)
})

test('large, cut and wrong requests are refused, and the port goes on', async (t) => {
  const { managementUrl: url } = await listening(t)
  const large = await api(url, 'definitions', 'POST', { padding: 'x'.repeat(10_000_000) })
  assert.deepEqual([large.status, large.body.reason], [400, 'Exceeded HTTP request body size limit'])
  const head = `PUT /api/queues/%2F/cut HTTP/1.1\r\nhost: localhost\r\nauthorization: ${GUEST.authorization}\r\n`
  for (const text of [`${head}content-length: 99\r\n\r\n{}`, 'AMQP\0\0\x09\x01', `${head}x: ${'x'.repeat(99_999)}`])
    await new Promise((resolve) => socketTo(new URL(url).host).end(text).resume().on('close', resolve))
  assert.deepEqual((await api(url, 'queues?columns=name')).body, [{ name: 'orders' }])
})

test('tools find the ports, the rates and the modes of a channel, and upload definitions as a form', async (t) => {
  const { amqpUrl, managementUrl: url } = await listening(t)
  const get = async (/** @type {string} */ path) => (await api(url, path)).body
  const { port } = new URL(amqpUrl)
  const { listeners } = await get('overview?tabmq_host=%7B%7D')
  assert.deepEqual(
    listeners.map((/** @type {{ protocol: string, port: number }} */ it) => `${it.protocol} ${it.port}`),
    [`amqp ${port}`, `http ${new URL(url).port}`],
  )
  assert.equal((await api(url, `health/checks/port-listener/${port}`)).status, 200)
  assert.equal((await api(url, 'health/checks/protocol-listener/stomp')).status, 503)
  assert.equal((await get('nodes'))[0].os_pid, String(process.pid))

  const { channel } = await client(t, `${amqpUrl}?heartbeat=50`)
  await channel.prefetch(7)
  channel.sendToQueue('orders', Buffer.alloc(5000))
  channel.sendToQueue('nowhere', Buffer.alloc(0), { mandatory: true })
  await channel.waitForConfirms()
  const [{ confirm, prefetch_count, message_stats: stats }] = await get('channels')
  assert.deepEqual([confirm, prefetch_count, stats.confirm, stats.return_unroutable], [true, 7, 2, 1])
  const [connection] = await get('connections')
  assert.deepEqual([connection.timeout, connection.recv_oct > 5000, connection.send_oct > 0], [50, true, true])
  await until('there is a rate', async () => {
    channel.sendToQueue('orders', Buffer.alloc(1))
    return (await get('queues/%2F/orders')).message_stats.publish_details.rate > 0
  })

  for (const [field, status] of /** @type {const} */ ([
    ['file', 204],
    ['other', 400],
  ])) {
    const body = new FormData()
    body.set(field, new Blob([Buffer.from('\ufeff{"queues":[{"name":"é"}]}', 'utf16le')]), 'definitions.json')
    assert.equal((await fetch(`${url}/api/definitions`, { method: 'POST', headers: GUEST, body })).status, status)
  }
  assert.equal((await get('queues/%2F/é')).name, 'é')
})

test('only an administrator gets the inspector, and a ticket opens one WebSocket', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const users = [
    { name: 'ann', password: 'p', tags: 'administrator' },
    { name: 'bob', password: 'p', tags: 'monitoring,policymaker' },
  ]
  const url = String((await cluster.listen({ managementPort: 0, definitions: { users } })).managementUrl)
  /**
   * @param {string} login
   * @param {string} [path]
   * @param {Record<string, string>} [more]
   */
  const browse = (login, path = '/', more = {}) =>
    fetch(url + path, { headers: { accept: 'text/html', authorization: `Basic ${btoa(login)}`, ...more } })
  const ticket = async () => String(/'join', '(\w+)'/.exec(await (await browse('ann:p')).text())?.[1])
  assert.equal((await browse('ann:p', '/js/main.js')).status, 200)
  for (const login of ['', 'ann:wrong', 'bob:p'])
    for (const path of ['/', '/index.html', '/js/main.js', '/sdk/package.json']) {
      const response = await browse(login, path)
      assert.deepEqual([response.status, /tag administrator/.test(await response.text())], [401, true], login + path)
    }
  assert.equal((await browse('ann:p', '/', { origin: 'http://localhost:5173' })).status, 403)
  assert.match((await (await browse('', '/metrics')).json()).reason, /no Prometheus plugin/)
  for (const headers of [{ origin: 'http://localhost:5173' }, { host: 'rebound.example' }]) {
    const socket = new WebSocket(`${url.replace('http', 'ws')}/ui/${await ticket()}`, { headers })
    assert.match(String(await once(socket, 'error')), /403/)
  }

  const first = await ticket()
  const second = await ticket()
  const joined = await joinCluster(`${url}/?join=${first}`)
  assert.equal(joined.brokers().length, 1)
  for (const wrong of [first, 'guess']) await assert.rejects(joinCluster(`${url}/?join=${wrong}`), /reload the page/)
  // The page can kill the queue server, and must then be able to start it again.
  const queues = await openQueues(cluster)
  await queues.kill()
  assert.deepEqual([(await browse('ann:p')).status, (await browse('guest:guest')).status], [200, 503])
  await queues.start()
  await api(url, 'users/ann', 'DELETE')
  await assert.rejects(joinCluster(`${url}/?join=${second}`), /log in/)
  assert.equal((await browse('ann:p', '/js/main.js')).status, 401)
  await cluster.close()
  await until('the page is disconnected', () => joined.role === 'closed')
})

test('the port of attach says where the cluster can be inspected', async (t) => {
  const port = await freePorts(1)
  await gateway(t, 'attach', '--port', '0', '--management-port', `${port}`)
  const response = await fetch(`http://127.0.0.1:${port}`, { headers: { accept: 'text/html' } })
  assert.match(await response.text(), /use the tab that runs the cluster/)
})
