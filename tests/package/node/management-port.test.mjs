// `cluster.listen({ managementPort })`: HTTP around the management API, whose endpoints src/management tests.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import { socketTo } from '../../support/node.mjs'
import { test, testMore } from '../../support/tiers.mjs'
import { GUEST, api, client, listening } from './queue-tools.mjs'

/** The status of a request with headers that fetch would not send. @param {string} url @param {Record<string, string>} headers */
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
  ]))
    assert.equal(await statusOf(url, headers), status, JSON.stringify(headers))
  // Some clients send their login only after this challenge.
  assert.match(String((await fetch(`${url}/api/overview`)).headers.get('www-authenticate')), /^Basic /)
  assert.match(await (await fetch(url)).text(), /Begin with \/api\/overview/)
})

testMore('headers carry the address of a binding and the reason of a close', async (t) => {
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

testMore('large, cut and wrong requests are refused, and the port goes on', async (t) => {
  const { managementUrl: url } = await listening(t)
  const large = await api(url, 'definitions', 'POST', { padding: 'x'.repeat(10_000_000) })
  assert.deepEqual([large.status, large.body.reason], [400, 'Exceeded HTTP request body size limit'])
  const head = `PUT /api/queues/%2F/cut HTTP/1.1\r\nhost: localhost\r\nauthorization: ${GUEST.authorization}\r\n`
  for (const text of [`${head}content-length: 99\r\n\r\n{}`, 'AMQP\0\0\x09\x01', `${head}x: ${'x'.repeat(99_999)}`])
    await new Promise((resolve) => socketTo(new URL(url).host).end(text).resume().on('close', resolve))
  assert.deepEqual((await api(url, 'queues?columns=name')).body, [{ name: 'orders' }])
})
