// `cluster.listen({ stompWsPort })`: STOMP over a real WebSocket.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import WebSocket from 'ws'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { TabmqListenError, TabmqOptionError } from '../../../dist/sdk/node.js'
import { StompFrames } from '../../../www/sdk/node/ports/queues/stomp-frames.js'
import { defer, freePorts, open, until } from '../../support/node.mjs'
import { EXCHANGED, bodiesOf, exchange } from '../../support/pages/queues/stompjs.js'
import { frameOf } from '../../support/queues/stomp.mjs'
import { takenPort } from '../../support/queues/queue-ports.mjs'
import { ONE_BROKER, statusOf, stompjs } from '../../support/queues/stompjs.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

/**
 * @param {TestContext} t
 * @param {object} [options] of `listen`
 */
async function listening(t, options) {
  const cluster = await open(t, ONE_BROKER)
  const { stompWsUrl: url } = await cluster.listen({ stompWsPort: 0, ...options })
  return { cluster, url, queues: await openQueues(cluster) }
}

/**
 * A connected socket that keeps each message as it has come.
 * @param {TestContext} t
 * @param {string} url
 */
async function bare(t, url, headers = {}) {
  const socket = new WebSocket(url)
  defer(t, () => socket.terminate())
  /** @type {{ text: string, isBinary: boolean }[]} */
  const messages = []
  socket.on('message', (/** @type {Buffer} */ data, isBinary) =>
    messages.push({ text: data.toString('latin1'), isBinary }),
  )
  /** @type {Promise<number>} */
  const closed = new Promise((resolve) => socket.on('close', resolve))
  await once(socket, 'open')
  async function take(count) {
    await until(`${count} messages`, () => messages.length >= count)
    return messages.splice(0, count)
  }
  /** @param {Parameters<typeof frameOf>} frame */
  const write = (...frame) => socket.send(frameOf(...frame))
  write('CONNECT', { 'accept-version': '1.2', ...headers })
  assert.match((await take(1))[0].text, /^CONNECTED\n[^\0]*\0\n?$/)
  return { socket, messages, closed, take, write }
}

const bodyOf = ({ text }) => /^MESSAGE\n.*?\n\n(.*)\0$/s.exec(text)?.[1]
const counts = async (queues) => (await queues.api('GET', '/api/queues/%2F/orders')).body

test('the WebSocket port serves STOMP', { tags: ['ci'] }, async (t) => {
  const { cluster, url, queues } = await listening(t, { origins: ['https://Shop.example:443/app'] })

  await t.test('to stompjs, on any path, also with frames that are split or binary', async (t) => {
    for (const config of [{}, { splitLargeFrames: true, maxWebSocketChunkSize: 16 }, { forceBinaryWSFrames: true }]) {
      const stomp = await stompjs(t, { brokerURL: `${url}/any/path?x=1`, ...config })
      assert.deepEqual(await exchange(stomp), EXCHANGED)
      assert.equal(Object(stomp.client.webSocket).protocol, 'v12.stomp')
      await stomp.client.deactivate()
    }
  })

  await t.test('with one frame in each message, as text if it is UTF-8, in whichever pieces it was sent', async (t) => {
    const { socket, take, write } = await bare(t, url)
    const bodies = ['plain', '', 'a\0\n\nb', '\xff\0', 'x'.repeat(3 << 20)]
    const frames = bodies.map((body, at) => {
      const headers = { destination: '/queue/pieces', ...(at >= 2 && { 'content-length': body.length }) }
      return frameOf('SEND', headers, Buffer.from(body, 'latin1'))
    })
    socket.send(Buffer.concat(frames))
    for (const byte of Buffer.concat(frames.slice(0, -1))) socket.send(Buffer.of(byte))
    write('SUBSCRIBE', { id: 1, destination: '/queue/pieces' })
    const sent = [...bodies, ...bodies.slice(0, -1)]
    for (const [at, message] of (await take(sent.length)).entries())
      assert.deepEqual([bodyOf(message) === sent[at], message.isBinary], [true, sent[at][0] === '\xff'], `body ${at}`)
  })

  await t.test('to pages of this machine and of the named sites', async () => {
    const host = `other.example:${new URL(url).port}`
    for (const [headers, status] of /** @type {[object, number][]} */ ([
      [{}, 101],
      [{ origin: 'http://localhost:5173' }, 101],
      [{ origin: 'https://shop.example' }, 101],
      [{ origin: 'http://shop.example' }, 403],
      [{ origin: 'https://shop.example.org' }, 403],
      [{ origin: 'http://localhost.example' }, 403],
      [{ origin: 'null' }, 403],
      [{ host }, 403],
      [{ host, origin: 'http://localhost' }, 403],
    ]))
      assert.equal(await statusOf(url, headers), status, JSON.stringify(headers))
    const plain = await fetch(url.replace('ws', 'http'))
    assert.deepEqual([plain.status, await plain.text()], [426, 'tabmq: this port takes STOMP over WebSocket\n'])
  })

  await t.test('until a client leaves: its last send counts, and its messages come back', async (t) => {
    for (const [at, end] of /** @type {const} */ (['terminate', 'close']).entries()) {
      const { socket, take, write } = await bare(t, url)
      write('SUBSCRIBE', { id: 1, destination: '/queue/orders', ack: 'client' })
      write('SEND', { destination: '/queue/orders' }, end)
      await take(at + 1)
      if (end === 'close') write('SEND', { destination: '/queue/orders' }, 'last')
      socket[end]()
      await until('the messages are ready', async () => (await counts(queues)).messages_ready === [1, 3][at])
    }
  })

  await t.test('until the server closes: its last frame comes first', async (t) => {
    const polite = await bare(t, url)
    const wrong = await bare(t, url)
    const last = await bare(t, url)
    polite.write('DISCONNECT', { receipt: 'bye' })
    wrong.write('NONSENSE')
    assert.deepEqual([await polite.closed, await wrong.closed], [1000, 1000])
    assert.match(polite.messages[0].text, /^RECEIPT\nreceipt-id:bye\n/)
    assert.match(wrong.messages[0].text, /^ERROR\n/)
    await cluster.close()
    assert.equal(await last.closed, 1000)
    await assert.rejects(statusOf(url), { code: 'ECONNREFUSED' })
  })
})

test("the server's bytes are cut into frames, wherever its chunks end", { tags: ['ci'] }, () => {
  const frames = [
    Buffer.from('\n'),
    frameOf('MESSAGE', { a: 'content-length:1' }, 'no\n\nlength\ncontent-length:1\n'),
    frameOf('MESSAGE', { 'content-length': 4 }, '\0\n\n\0'),
    Buffer.from('\n'),
    frameOf('RECEIPT'),
    frameOf('MESSAGE', { 'x-content-length': 9, 'content-length': 0 }),
  ]
  const bytes = Buffer.concat(frames)
  for (let size = 1; size <= bytes.length; size++) {
    const cutter = new StompFrames()
    const found = []
    for (let at = 0; at < bytes.length; at += size) found.push(...cutter.push(bytes.subarray(at, at + size)))
    assert.deepEqual(found, frames, `chunks of ${size} bytes`)
  }
})

test('heartbeats keep a connection, and a silent one is closed', async (t) => {
  const { url } = await listening(t)
  const stomp = await stompjs(t, { brokerURL: url, heartbeatIncoming: 1000, heartbeatOutgoing: 1000 })
  let beats = 0
  stomp.client.onHeartbeatReceived = () => beats++
  const silent = await bare(t, url, { 'heart-beat': '1000,0' })
  const listener = await bare(t, url, { 'heart-beat': '0,500' })
  assert.deepEqual(await listener.take(2), Array(2).fill({ text: '\n', isBinary: false }))
  await silent.closed
  await until('stompjs has got heartbeats', () => beats >= 4)
  assert.deepEqual(stomp.seen, { connects: 1, closes: 0, errors: [] })
})

test('a frame that is too large gets its reason, and a larger message only closes the socket', async (t) => {
  const { url } = await listening(t)
  const large = await bare(t, url)
  const huge = await bare(t, url)
  large.write('SEND', { destination: '/queue/orders' }, Buffer.alloc(24 << 20, 'x'))
  huge.write('SEND', { destination: '/queue/orders' }, Buffer.alloc(33 << 20, 'x'))
  assert.deepEqual([await large.closed, await huge.closed], [1000, 1009])
  assert.match(large.messages[0].text, /^ERROR\n/)
})

test('a subscriber that never reads holds a bounded part of the queue', async (t) => {
  const { url, queues } = await listening(t)
  const deaf = await bare(t, url)
  const other = await stompjs(t, { brokerURL: url })
  deaf.write('SUBSCRIBE', { id: 1, destination: '/queue/orders', ack: 'client', receipt: 1 })
  await deaf.take(1)
  deaf.socket.pause()
  const count = 600
  const body = new Uint8Array(64 * 1024)
  await Promise.all(Array.from({ length: count }, () => other.send('/queue/orders', body, { persistent: 'false' })))
  let got = 0
  other.client.subscribe('/queue/orders', () => got++)
  const held = async () => (await counts(queues)).messages_unacknowledged
  await until('the other subscriber has the rest', async () => got > 0 && got + (await held()) === count)
  assert.ok((await held()) < count / 2, `${await held()} messages are held`)
  deaf.socket.terminate()
  await until('no message is lost', () => got === count)
})

test('stompjs connects again after the queue server was killed', async (t) => {
  const { url, queues } = await listening(t)
  const stomp = await stompjs(t, { brokerURL: url })
  await stomp.send('/queue/orders', 'kept')
  await queues.kill()
  await until('stompjs has tried in vain', () => stomp.seen.closes >= 2)
  await queues.start()
  await stomp.connected(2)
  assert.deepEqual(bodiesOf(await (await stomp.subscribe('/queue/orders'))()), ['kept'])
})

test('a port in use or a wrong option opens no port, and listen can be called again', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const taken = await takenPort(t)
  const first = await freePorts(4)
  const ports = { port: first, stompPort: first + 1, stompWsPort: first + 2, openwirePort: first + 3 }
  for (const option of Object.keys(ports)) {
    await assert.rejects(
      cluster.listen({ ...ports, [option]: taken }),
      (error) => error instanceof TabmqListenError && error.port === taken,
    )
    await assert.rejects(cluster.listen({ ...ports, [option]: 65536 }), TabmqOptionError)
  }
  for (const origins of ['https://shop.example', [7]])
    await assert.rejects(cluster.listen({ ...ports, origins: /** @type {never} */ (origins) }), TabmqOptionError)
  const { stompUrl, stompWsUrl, openwireUrl, amqpUrl } = await cluster.listen(ports)
  assert.deepEqual(
    [stompUrl, stompWsUrl, openwireUrl, amqpUrl],
    [`stomp://127.0.0.1:${first + 1}`, `ws://127.0.0.1:${first + 2}`, `tcp://127.0.0.1:${first + 3}`, undefined],
  )
})
