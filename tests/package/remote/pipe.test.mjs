// `connectKafka` in Node, and `npx tabmq pipe`. tests/package/remote/pipe-in-browser.test.mjs has real pages.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { createServer as createTlsServer } from 'node:tls'
import WebSocket from 'ws'
import { connectKafka, logLevel } from '../../../dist/sdk/node.js'
import { defer, fetchRequest, gateway, open, socketTo, tabmq, until } from '../../support/node.mjs'

/** Kinds of messages: see tunnel.js. */
const BYTES = 0
const REPORT = 1
const END = 2

/** @typedef {import('node:test').TestContext} TestContext */

/**
 * @param {TestContext} t
 * @param {import('../../../dist/sdk/node.js').ConnectOptions} options
 */
async function reach(t, options) {
  const kafka = await connectKafka({ logLevel: logLevel.ERROR, ...options })
  defer(t, () => kafka.close())
  return kafka
}

/**
 * Listens on a free port.
 * @param {TestContext} t
 * @param {import('node:net').Server} server
 */
async function listening(t, server) {
  server.listen(0, '127.0.0.1')
  defer(t, () => server.close())
  await once(server, 'listening')
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
  return { server, port, address: `127.0.0.1:${port}` }
}

/**
 * A page that speaks the protocol of tunnel.js by hand.
 * @param {TestContext} t
 * @param {string} url
 */
async function handmade(t, url) {
  const socket = new WebSocket(url)
  defer(t, () => socket.terminate())
  /** @type {any[]} */
  const texts = []
  /** @type {Buffer[]} */
  const frames = []
  socket.on('message', (data, isBinary) => {
    if (isBinary) frames.push(/** @type {Buffer} */ (data))
    else texts.push(JSON.parse(String(data)))
  })
  await until('the command greets', () => texts.length === 1)
  const say = (/** @type {object} */ message) => socket.send(JSON.stringify(message))
  return {
    socket,
    texts,
    frames,
    say,
    /**
     * @param {number} id
     * @param {string} address
     */
    connect(id, address) {
      const [host, port] = address.split(':')
      say({ type: 'connect', id, host, port: Number(port) })
    },
    /**
     * @param {number} id
     * @param {number} kind
     * @param {Buffer} body
     */
    send(id, kind, body) {
      const head = Buffer.alloc(5)
      head.writeUInt32BE(id)
      head[4] = kind
      socket.send(Buffer.concat([head, body]))
    },
  }
}

for (const [way, options] of /** @type {const} */ ([
  ['over TCP', async (_t, brokers) => ({ brokers: brokers.slice(0, 1) })],
  ['through npx tabmq pipe', async (t, brokers) => ({ url: (await gateway(t, 'pipe', '--to', brokers[0])).url() })],
]))
  test(`${way}, all clients work, and go on while a leader is killed and comes back`, async (t) => {
    const cluster = await open(t)
    const kafka = await reach(t, await options(t, await cluster.listen()))
    const admin = kafka.admin()
    assert.equal((await admin.describeCluster()).brokers.length, 3)
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 3 }] })
    const producer = kafka.producer({ transactionalId: 'shop' })
    const consumer = kafka.consumer({ groupId: 'billing' })
    await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
    /** @type {string[]} */
    const seen = []
    await consumer.run({ eachMessage: async ({ message }) => void seen.push(message.value.text()) })
    const sent = Array.from({ length: 60 }, (_, n) => `order ${n}`)
    for (const [at, value] of sent.entries()) {
      if (at === 20) await cluster.kill(2)
      if (at === 40) await cluster.start(2)
      await producer.send({ topic: 'orders', messages: [{ key: value, value }] })
    }
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'orders', messages: [{ value: 'in a transaction' }] })
    await transaction.commit()
    await until('all records are read', () => seen.length === sent.length + 1)
    assert.deepEqual(seen.sort(), [...sent, 'in a transaction'].sort())
    // More than both ends take without a report.
    const value = new Uint8Array(900_000).fill(7)
    for (let n = 0; n < 3; n++) await producer.send({ topic: 'large', messages: [{ value }] })
    let bytes = 0
    for await (const { message } of kafka.consumer({ topic: 'large', from: 'earliest' })) {
      assert.deepEqual(new Uint8Array(message.value), value)
      if ((bytes += message.value.length) === 2_700_000) break
    }
    // A call that is pending.
    const polling = assert.rejects(async () => {
      for await (const record of kafka.consumer({ topic: 'large' })) assert.fail(record.message.offset)
    }, /was closed/)
    await kafka.close()
    await polling
    await assert.rejects(admin.listTopics(), { name: 'KafkaJSNonRetriableError', message: /was closed/ })
  })

test('pages reach the brokers of the cluster, also a new one, and nothing else', { tags: ['ci'] }, async (t) => {
  const cluster = await open(t)
  const [first, ...others] = await cluster.listen()
  const { url, printed } = await gateway(t, 'pipe', '--to', first)
  for (const address of [first, ...others]) assert.ok(printed.out.includes(address))
  const forbidden = await listening(
    t,
    createServer(() => assert.fail('a page has reached another server')),
  )
  const page = await handmade(t, url())
  assert.deepEqual(page.texts.shift(), { type: 'hello', version: 1, brokers: [first, ...others] })
  page.connect(1, forbidden.address)
  await until('it is refused', () => page.texts.length === 1)
  assert.deepEqual(page.texts.shift(), { type: 'told', id: 1, reason: 'it is no broker of the cluster' })
  assert.ok(printed.err.includes(`${forbidden.address} can't be reached: it is no broker of the cluster`))

  const broker = await cluster.addBroker()
  const kafka = await reach(t, { brokers: [first] })
  const { brokers } = await kafka.admin().describeCluster()
  const { host, port } = brokers.find(({ nodeId }) => nodeId === broker)
  const added = `${host}:${port}`
  let id = 1
  await until('the new broker is reached', async () => {
    page.connect(++id, added)
    await until('there is an answer', () => page.texts.length === 1)
    return page.texts.shift().reason === null
  })
  // Nonsense ends the page's connections, and does no harm to others.
  const closed = once(page.socket, 'close')
  page.connect(1, added)
  assert.match(String((await closed)[1]), /^it sends what no tabmq sends/)
  await reach(t, { url: url() })
})

test('an address can be used by several pages, and is refused to pages of other sites', { tags: ['ci'] }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const [address] = await cluster.listen()
  const { url } = await gateway(t, 'pipe', '--to', address)
  const one = await reach(t, { url: url() })
  const two = await reach(t, { url: new URL(url()) })
  await one.producer().send({ topic: 'orders', messages: [{ value: 'x' }] })
  await one.close()
  assert.deepEqual(await two.admin().listTopics(), ['orders'])
  const [code, reason] = await once(new WebSocket(url(), { origin: 'https://evil.example' }), 'close')
  assert.equal(`${code} ${reason}`, '1008 start it with --origin https://evil.example to admit this page')
  await assert.rejects(connectKafka({ url: url().slice(0, -1) }), {
    name: 'KafkaJSConnectionError',
    message: /is too old/,
  })
})

test('who can not be reached is named, with the reason', async (t) => {
  const silent = await listening(
    t,
    createServer((socket) => void socket.destroy()),
  )
  const { server, address } = await listening(t, createServer())
  server.close()
  await assert.rejects(connectKafka({ brokers: [address] }), {
    name: 'KafkaJSConnectionError',
    message: `The cluster can't be reached: ${address}: connect ECONNREFUSED ${address}`,
  })
  const signal = AbortSignal.timeout(100)
  await assert.rejects(connectKafka({ brokers: [silent.address], signal }), { name: 'TimeoutError' })
  const refused = tabmq(t, 'pipe', '--to', address)
  assert.deepEqual(await refused.closed, [1, null])
  assert.equal(
    refused.printed.err,
    `tabmq: The cluster can't be reached: ${address}: connect ECONNREFUSED ${address} (--to)\n`,
  )
  for (const [options, sentence] of /** @type {const} */ ([
    [[], '--to: must be the address of a broker, such as localhost:9092'],
    [['--to', 'localhost'], '--to: must be the address of a broker'],
    [['--to', address, '--page-port', 'x'], '--page-port: must be a whole number from 0 to 65535'],
  ])) {
    const { printed, closed } = tabmq(t, 'pipe', ...options)
    assert.deepEqual(await closed, [2, null])
    assert.ok(printed.err.includes(sentence), printed.err)
  }
  for (const [options, option] of /** @type {const} */ ([
    [{}, 'brokers'],
    [{ brokers: [] }, 'brokers'],
    [{ brokers: 'localhost:9092' }, 'brokers'],
    [{ brokers: ['localhost'] }, 'brokers'],
    [{ brokers: [address], url: 'ws://127.0.0.1:1/pipe/1' }, 'brokers'],
    [{ url: 'ws://127.0.0.1:1/attach/1' }, 'url'],
    [{ url: 'ws://127.0.0.1:1/pipe/1', ssl: true }, 'ssl'],
    [{ brokers: [address], broker: 1 }, 'broker'],
  ]))
    await assert.rejects(connectKafka(/** @type {any} */ (options)), { name: 'TabmqOptionError', option })
})

test('when the command ends, the log says so, and a call fails at its deadline', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const [address] = await cluster.listen()
  const { url, child } = await gateway(t, 'pipe', '--to', address)
  /** @type {string[]} */
  const logged = []
  const kafka = await reach(t, {
    url: url(),
    logLevel: logLevel.WARN,
    logCreator: () => (entry) => void logged.push(entry.log.message),
  })
  child.kill()
  await once(child, 'close')
  await assert.rejects(kafka.admin({ timeout: 500 }).listTopics(), { retriable: true })
  assert.deepEqual(logged, [
    `${address} can't be reached: nothing answers at ${new URL(url()).host}; does the command still run? (npx tabmq pipe)`,
  ])
})

test('with TLS, a certificate that Node does not trust is refused, unless it is given', { tags: ['ci'] }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const [plain] = await cluster.listen()
  const [key, cert] = execFileSync(
    'openssl',
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -out - -days 2 -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1'.split(
      ' ',
    ),
    { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] },
  ).match(/-----BEGIN [^]*?-----END .*?-----/g)
  const { address } = await listening(
    t,
    createTlsServer({ key, cert }, (socket) => {
      socket.on('error', () => {})
      socket.pipe(socketTo(plain)).pipe(socket)
    }),
  )
  await assert.rejects(connectKafka({ brokers: [address], ssl: true }), {
    name: 'KafkaJSConnectionError',
    message: /self-signed certificate/,
  })
  const kafka = await reach(t, { brokers: [address], ssl: { ca: cert } })
  await kafka.close()
})

test('1,000 connections are served, and more are refused', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const [address] = await cluster.listen()
  const { url, printed } = await gateway(t, 'pipe', '--to', address)
  const page = await handmade(t, url())
  page.texts.length = 0
  for (let id = 1; id <= 1100; id++) page.connect(id, address)
  await until('each has an answer', () => page.texts.length === 1100)
  assert.equal(page.texts.filter(({ reason }) => reason === null).length, 1000)
  assert.match(printed.err, /can't be reached: npx tabmq pipe has 1000 connections already/)
  page.socket.close()
  await until('they are closed with the page', () =>
    reach(t, { url: url() }).then(
      () => true,
      () => false,
    ),
  )
})

test('who does not read is sent a bounded amount, in both directions', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const [broker] = await cluster.listen()
  const producer = cluster.kafka().producer()
  const value = Buffer.alloc(900_000, 'x')
  for (let n = 0; n < 8; n++) await producer.send({ topic: 'large', messages: [{ value }] })
  // A broker that stops to read.
  let isReading = true
  const { address } = await listening(
    t,
    createServer((socket) => {
      socket.on('error', () => {})
      if (!isReading) return void socket.pause()
      const end = socketTo(broker)
      socket.pipe(end).pipe(socket)
    }),
  )
  const { url } = await gateway(t, 'pipe', '--to', address)
  isReading = false
  const page = await handmade(t, url())
  const received = (/** @type {number} */ id) =>
    page.frames
      .filter((frame) => frame.readUInt32BE(0) === id && frame[4] === BYTES)
      .reduce((sum, frame) => sum + frame.length - 5, 0)
  const connected = async (/** @type {number} */ id, /** @type {string} */ to) => {
    page.connect(id, to)
    await until('the page may send', () => page.frames.some((frame) => frame.readUInt32BE(0) === id))
  }
  for (const id of [1, 2]) {
    await connected(id, broker)
    page.send(id, BYTES, fetchRequest('large', 8_000_000))
  }
  const report = Buffer.alloc(4)
  const megabyte = 1_000_000
  report.writeUInt32BE(megabyte)
  await until('the page that reads gets everything', () => {
    page.send(2, REPORT, report)
    return received(2) > 7 * megabyte
  })
  assert.ok(received(1) > 0 && received(1) < 0.5 * megabyte, `${received(1)} bytes`)

  await connected(3, address)
  await until('the connection of a page that sends too much is closed', () => {
    page.send(3, BYTES, Buffer.alloc(200_000))
    return page.frames.some((frame) => frame.readUInt32BE(0) === 3 && frame[4] === END)
  })
})

test('the command survives a long origin, and a port that is no number', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const [address] = await cluster.listen()
  const { url } = await gateway(t, 'pipe', '--to', address)
  const [code] = await once(new WebSocket(url(), { origin: `https://${'long.'.repeat(30)}example` }), 'close')
  assert.equal(code, 1008)
  const page = await handmade(t, url())
  const [host, port] = address.split(':')
  page.say({ type: 'connect', id: 1, host, port: [Number(port)] })
  assert.equal((await once(page.socket, 'close'))[0], 1008)
  await reach(t, { url: url() })
})

test('a new page connects while the broker of --to is down', async (t) => {
  const cluster = await open(t)
  const [first] = await cluster.listen()
  const { url } = await gateway(t, 'pipe', '--to', first)
  await cluster.kill(1)
  assert.deepEqual(await (await reach(t, { url: url() })).admin().listTopics(), [])
})
