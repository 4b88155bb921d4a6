// `npx tabmq attach`, with a cluster in Node as the page. tests/package/remote/attach-in-browser.test.mjs has real
// pages.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { test } from 'node:test'
import WebSocket from 'ws'
import { createCluster } from '../../../dist/sdk/node.js'
import { defer, fetchRequest, freePorts, gateway, kafkajs, open, socketTo, tabmq, until } from '../../support/node.mjs'

/**
 * The code and the reason with which the command closes a page's WebSocket.
 * @param {string} url
 * @param {string} [origin]
 */
async function refusal(url, origin) {
  const [code, reason] = await once(new WebSocket(url, { origin }), 'close')
  return `${code} ${reason}`
}

/**
 * Listens on a free port, with another free port before it.
 * @param {import('node:test').TestContext} t
 */
async function takenPort(t) {
  const taken = createServer().listen((await freePorts(2)) + 1, '127.0.0.1')
  defer(t, () => taken.close())
  await once(taken, 'listening')
  return /** @type {import('node:net').AddressInfo} */ (taken.address()).port
}

test('kafkajs goes on through the gateway while a leader is killed, and its port refuses connections meanwhile', async (t) => {
  const { url, printed } = await gateway(t, 'attach', '--port', '0')
  const cluster = await open(t)
  const addresses = await cluster.attach(url())
  assert.deepEqual(cluster.attached, addresses)
  await until('the command says where the brokers are', () => /^ready$/m.test(printed.out))
  for (const [at, address] of addresses.entries())
    assert.ok(printed.out.includes(`broker ${at + 1} is at ${address}\n`))
  const kafka = kafkajs(addresses)
  const admin = kafka.admin()
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
  defer(t, () => Promise.all([admin.disconnect(), producer.disconnect()]))
  await Promise.all([admin.connect(), producer.connect()])
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1, replicationFactor: 3 }] })
  const { brokers } = await admin.describeCluster()
  assert.deepEqual(brokers.map(({ host, port }) => `${host}:${port}`).sort(), [...addresses].sort())
  const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] })
  const { leader } = topics[0].partitions[0]
  await producer.send({ topic: 'orders', messages: [{ value: 'before' }] })
  await cluster.kill(leader)
  await until('the port refuses connections', async () => {
    const socket = connect(Number(addresses[leader - 1].split(':')[1]), '127.0.0.1')
    defer(t, () => socket.destroy())
    const [error] = await once(socket, 'error')
    return error.code === 'ECONNREFUSED'
  })
  await producer.send({ topic: 'orders', messages: [{ value: 'after' }] })
  await cluster.start(leader)
  const socket = socketTo(addresses[leader - 1])
  await once(socket, 'connect')
  socket.destroy()
  const [{ high }] = await admin.fetchTopicOffsets('orders')
  assert.equal(high, '2')
})

test('a page without the token, of another site, or with a used address is refused with the reason', async (t) => {
  const { url, printed } = await gateway(t, 'attach', '--port', '0', '--origin', 'https://example.com')
  const first = url()
  const old = /^1008 this address has been used or is too old/
  assert.match(await refusal(new URL('/attach/', first).href), old)
  assert.match(await refusal(first.slice(0, -1)), old)
  assert.equal(
    await refusal(first, 'https://evil.example'),
    '1008 start it with --origin https://evil.example to admit this page',
  )
  assert.match(await refusal(first, 'null'), /^1008 start it with/)
  assert.match(printed.err, /a page was refused: start it with --origin https:\/\/evil\.example/)
  // Nobody has used up the address.
  const page = new WebSocket(first, { origin: 'https://example.com' })
  const [hello] = await once(page, 'message')
  assert.equal(JSON.parse(hello).type, 'hello')
  assert.match(await refusal(first, 'http://localhost:5173'), old)
  page.terminate()
  const cluster = await open(t)
  await assert.rejects(cluster.attach(first), { name: 'KafkaJSConnectionError', message: /used or is too old/ })
  await assert.rejects(cluster.attach('http://127.0.0.1:9092'), { name: 'TabmqOptionError', option: 'url' })
  await until('the command invites another page', () => url() !== first)
  await cluster.attach(url())
})

test('a page that goes away closes the connections of the clients at once, and the reason is printed', async (t) => {
  const { url, printed } = await gateway(t, 'attach', '--port', '0')
  for (const [leave, reason] of /** @type {const} */ ([
    ['detach', 'disconnected on this page'],
    ['close', 'The brokers were ended in this tab'],
  ])) {
    const cluster = await open(t)
    const [address] = await cluster.attach(url())
    const socket = socketTo(address)
    await once(socket, 'connect')
    const closed = once(socket, 'close')
    await cluster[leave]()
    await closed
    await until('the reason is printed', () => printed.out.includes(`the page is gone: ${reason}.`))
    await until('the cluster knows', () => cluster.attached === null)
  }
})

test('a port in use is refused when the command starts, and when a page wants it', async (t) => {
  const port = await takenPort(t)
  const refused = tabmq(t, 'attach', '--port', String(port))
  assert.deepEqual(await refused.closed, [1, null])
  assert.equal(
    refused.printed.err,
    `tabmq: 127.0.0.1:${port} is in use. Choose another port, or 0 for free ones. (--port)\n`,
  )
  // The second broker's port.
  const { url } = await gateway(t, 'attach', '--port', String(port - 1))
  const cluster = await open(t)
  const first = url()
  await assert.rejects(cluster.attach(first), { name: 'TabmqListenError', code: 'EADDRINUSE', port })
  assert.equal(cluster.attached, null)
  await until('the command invites again', () => url() !== first)
  const single = await createCluster()
  defer(t, () => single.close())
  assert.deepEqual(await single.attach(url()), [`127.0.0.1:${port - 1}`])
})

test('wrong options get a sentence, and an address for other machines a warning', async (t) => {
  for (const [options, sentence] of /** @type {const} */ ([
    [['--port', '70000'], '--port: must be a whole number from 0 to 65535'],
    [['--page-port', 'x'], '--page-port: must be a whole number from 0 to 65535'],
    [['--prot', '1'], "Unknown option '--prot'"],
  ])) {
    const { printed, closed } = tabmq(t, 'attach', ...options)
    assert.deepEqual(await closed, [2, null])
    assert.ok(printed.err.includes(sentence), printed.err)
  }
  const { printed } = await gateway(t, 'attach', '--port', '0', '--host', '0.0.0.0')
  assert.match(printed.err, /^tabmq: warning: with --host 0\.0\.0\.0, whoever reaches this machine can read and change/)
})

test(
  '1,000 connections are served, more are refused, and half frames and nonsense do no harm',
  { tags: ['more'] },
  async (t) => {
    const { url, printed } = await gateway(t, 'attach', '--port', '0')
    const cluster = await createCluster()
    defer(t, () => cluster.close())
    const [address] = await cluster.attach(url())
    const sockets = Array.from({ length: 1100 }, () => socketTo(address))
    defer(t, () => sockets.forEach((socket) => socket.destroy()))
    await until('100 are refused', () => sockets.filter(({ closed }) => closed).length === 100)
    assert.match(printed.err, /clients are refused: 1000 connections are open/)
    const left = sockets.filter(({ closed }) => !closed)
    // A third sends half a request, a third what is none, and a third nothing.
    left.forEach((socket, n) => {
      if (n % 3 === 0) socket.write(Buffer.from([0, 0, 0, 10, 0, 18, 0]))
      if (n % 3 === 1) socket.write('GET / HTTP/1.1\r\n\r\n')
    })
    const refused = left.filter((_, n) => n % 3 === 1)
    await until('the command has closed the connections with nonsense', () => refused.every(({ closed }) => closed))
    assert.equal(left.filter(({ closed }) => closed).length, refused.length)
    const producer = kafkajs([address]).producer()
    await producer.connect()
    await producer.send({ topic: 'orders', messages: [{ value: 'x' }] })
    await producer.disconnect()
  },
)

test(
  'a client that never reads costs a bounded amount of memory, and gets everything when it reads',
  { tags: ['more'] },
  async (t) => {
    const { url, child } = await gateway(t, 'attach', '--port', '0')
    const cluster = await createCluster()
    defer(t, () => cluster.close())
    const [address] = await cluster.attach(url())
    const producer = cluster.kafka().producer()
    const value = Buffer.alloc(900_000, 'x')
    for (let n = 0; n < 8; n++) await producer.send({ topic: 'large', messages: [{ value }] })
    const megabytes = () =>
      Number(execFileSync('ps', ['-o', 'rss=', '-p', String(child.pid)], { encoding: 'utf8' })) / 1000
    const before = megabytes()
    const socket = socketTo(address)
    defer(t, () => socket.destroy())
    await once(socket, 'connect')
    socket.pause()
    const block = Buffer.concat(Array(1000).fill(fetchRequest('large', 8_000_000)))
    for (let n = 0; n < 1000; n++) socket.write(block)
    for (let idle = 0, last = -1; idle < 100;) {
      await new Promise((resolve) => setTimeout(resolve, 5))
      idle = socket.bytesWritten === last ? idle + 1 : 0
      last = socket.bytesWritten
    }
    assert.ok(socket.writableLength > 0, 'the command has stopped reading')
    assert.ok(megabytes() - before < 80, `${before} MB -> ${megabytes()} MB`)
    await producer.send({ topic: 'large', messages: [{ value: 'the broker still serves others' }] })
    // Each response has all records.
    socket.resume()
    await until('three responses', () => socket.bytesRead > 3 * 7_200_000)
  },
)
