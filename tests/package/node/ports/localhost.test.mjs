// On macOS, Windows and most Linux systems, localhost also means ::1, and some clients try only that address.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get } from 'node:http'
import { networkInterfaces } from 'node:os'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { certificate } from '../../../support/network/certificates.mjs'
import { knock, occupy, toldAt } from '../../../support/kafka/listeners.mjs'
import { freePorts, gateway, open, tabmq, until } from '../../../support/node.mjs'

const KINDS = ['amqp', 'management', 'stomp', 'stomp-ws', 'openwire', 'activemq-amqp', 'registry', 'control']
const OWN = Object.values(networkInterfaces()).flat()
const HAS_IPV6 = OWN.some(({ address }) => address === '::1')
/** On a machine without IPv6, the tests show that the ports open all the same. */
const LOOPBACK = HAS_IPV6 ? '[::1]' : '127.0.0.1'
/** The addresses at which other machines reach this one. */
const OUTER = OWN.filter(({ internal, scopeid }) => !internal && !scopeid).map(({ address, family }) =>
  family === 'IPv6' ? `[${address}]` : address,
)

/** @param {string} address */
const viaLoopback = (address) => address.replace('127.0.0.1', LOOPBACK)

/**
 * @param {string} url
 * @param {Record<string, string>} headers
 */
async function statusOf(url, headers) {
  const [response] = await once(get(url, { headers, agent: false }), 'response')
  return response.resume().statusCode
}

test('each port of the command is at ::1 too, with its guards, and at no outer address', async (t) => {
  const { printed } = tabmq(t, '--port', '0', '--ui', ...KINDS.flatMap((kind) => [`--${kind}-port`, '0']))
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  const addresses = new Set(printed.out.match(/127\.0\.0\.1:\d+/g))
  assert.equal(addresses.size, KINDS.length + 2)
  for (const address of addresses) {
    assert.equal(await knock(viaLoopback(address)), 'connected')
    for (const host of OUTER) assert.equal(await knock(address.replace('127.0.0.1', host)), 'ECONNREFUSED')
  }
  const [broker] = addresses
  assert.deepEqual(await toldAt(viaLoopback(broker)), [broker])

  const urls = printed.out.match(/(?<= at )http:\/\/127\.0\.0\.1:\d+/g).map(viaLoopback)
  assert.equal(urls.length, 4)
  for (const url of urls) {
    assert.notEqual(await statusOf(url, {}), 403, url)
    assert.equal(await statusOf(url, { host: 'site.test' }), 403, url)
  }
  const foreign = { origin: 'https://site.test' }
  // The page checks the origin of its WebSocket instead.
  for (const url of urls.slice(0, -1)) assert.equal(await statusOf(url, foreign), 403, url)
  const stomp = viaLoopback(/ws:\/\/\S+/.exec(printed.out)[0])
  await assert.rejects(once(new WebSocket(stomp, foreign), 'open'), /403/)
  const socket = new WebSocket(stomp)
  await once(socket, 'open')
  socket.terminate()
})

test('attach takes its page and its clients at ::1', async (t) => {
  const { url } = await gateway(t, 'attach', '--port', '0')
  const [, reason] = await once(new WebSocket(viaLoopback(url()), { origin: 'https://site.test' }), 'close')
  assert.match(String(reason), /--origin/)
  const cluster = await open(t, { brokers: 1, config: {} })
  const [broker] = await cluster.attach(viaLoopback(url()))
  assert.deepEqual(await toldAt(viaLoopback(broker)), [broker])
})

test('a port that another program has only at ::1 opens, and a closed cluster frees both addresses', async (t) => {
  const port = await freePorts(2)
  if (HAS_IPV6) for (const taken of [port, port + 1]) await occupy(t, taken, '::1')
  const { cert, key } = await certificate(t)
  const cluster = await open(t, { brokers: 1, config: {} })
  const options = { port, amqpPort: port + 1, stompPort: 0, stompWsPort: 0, managementPort: 0, registryPort: 0 }
  const addresses = await cluster.listen({ ...options, tls: { cert, key } })
  assert.deepEqual([addresses[0], addresses.amqpUrl], [`127.0.0.1:${port}`, `amqps://127.0.0.1:${port + 1}`])

  const { stompUrl, stompWsUrl, managementUrl, registryUrl } = addresses
  const others = [stompUrl, stompWsUrl, managementUrl, registryUrl].map((url) => viaLoopback(new URL(url).host))
  for (const address of others) assert.equal(await knock(address), 'connected')
  await cluster.close()
  for (const address of others) await until(`${address} is closed`, async () => (await knock(address)) !== 'connected')
})

test('the command warns of each port that another program has at ::1', async (t) => {
  const port = await freePorts(2)
  const taken = HAS_IPV6 ? [port, port + 1] : []
  for (const each of taken) await occupy(t, each, '::1')
  const { printed } = tabmq(t, '--port', String(port), '--amqp-port', String(port + 1), '--host', '0.0.0.0')
  const warned = () =>
    [...printed.err.matchAll(/has port (\d+) at ::1, so use 127\.0\.0\.1/g)].map(([, at]) => Number(at))
  await until('it is ready, and has warned', () => /^ready/m.test(printed.out) && warned().length >= taken.length)
  assert.deepEqual(warned().sort(), taken)
})

test('the hosts localhost and 0.0.0.0 have both addresses of localhost', async (t) => {
  for (const host of ['localhost', '0.0.0.0']) {
    const cluster = await open(t, { brokers: 1, config: {} })
    const port = (await cluster.listen({ host }))[0].split(':')[1]
    for (const address of ['127.0.0.1', LOOPBACK]) assert.equal((await toldAt(`${address}:${port}`)).length, 1)
  }
})
