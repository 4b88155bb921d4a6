// `cluster.listen`: Kafka clients reach the brokers through TCP.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { createCluster } from '../../../../dist/sdk/node.js'
import { knock } from '../../../support/kafka/listeners.mjs'
import { PATIENT, defer, fromRoot, kafkajs, open, until } from '../../../support/node.mjs'

/** @param {string} address */
function socketTo(address) {
  const [host, port] = address.split(':')
  return connect({ host, port: Number(port) })
}

/**
 * A request frame with an empty client id.
 * @param {number} key
 * @param {number} version
 * @param {Buffer} body
 */
function frame(key, version, body) {
  const header = Buffer.alloc(14)
  header.writeInt32BE(10 + body.length, 0)
  header.writeInt16BE(key, 4)
  header.writeInt16BE(version, 6)
  header.writeInt32BE(1, 8)
  return Buffer.concat([header, body])
}

test('clients that come through TCP are told 127.0.0.1 and the ports, those in the process their own addresses', async (t) => {
  const cluster = await open(t)
  const addresses = await cluster.listen()
  assert.equal(new Set(addresses).size, 3)
  const told = async (/** @type {import('kafkajs').Kafka} */ kafka) => {
    const admin = kafka.admin()
    await admin.connect()
    const { brokers } = await admin.describeCluster()
    await admin.disconnect()
    return brokers.sort((a, b) => a.nodeId - b.nodeId).map(({ host, port }) => `${host}:${port}`)
  }
  assert.deepEqual(await told(kafkajs([addresses[1]])), addresses)
  const inside = kafkajs(cluster.bootstrapServers(), { socketFactory: cluster.socketFactory() })
  assert.deepEqual(await told(inside), cluster.bootstrapServers())
  await assert.rejects(cluster.listen(), { name: 'KafkaJSNonRetriableError' })
})

test('kafkajs produces, consumes in a group and commits transactions, while the leader is killed and comes back', async (t) => {
  const cluster = await open(t)
  const brokers = await cluster.listen()
  const kafka = kafkajs(brokers)
  const admin = kafka.admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2, replicationFactor: 3 }] })
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
  const paying = kafka.producer({ idempotent: true, maxInFlightRequests: 1, transactionalId: 'payments' })
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100, retry: PATIENT })
  defer(t, () => Promise.all([admin, producer, paying, consumer].map((client) => client.disconnect())))
  /** @type {string[]} */
  const seen = []
  await Promise.all([producer.connect(), paying.connect(), consumer.connect()])
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void seen.push(message.value.toString()) })

  const send = async (/** @type {string} */ name) => {
    for (let n = 0; n < 20; n++)
      await producer.send({ topic: 'orders', messages: [{ key: `${n}`, value: `${name} ${n}` }] })
  }
  await send('before')
  const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] })
  const { leader } = topics[0].partitions[0]
  const sending = send('during')
  await cluster.kill(leader)
  assert.equal(await knock(brokers[leader - 1]), 'ECONNREFUSED')
  await sending
  await cluster.start(leader)
  assert.equal(await knock(brokers[leader - 1]), 'connected')
  for (const [value, end] of /** @type {const} */ ([
    ['aborted', 'abort'],
    ['committed', 'commit'],
  ])) {
    const transaction = await paying.transaction()
    await transaction.send({ topic: 'orders', messages: [{ value }] })
    await transaction[end]()
  }
  await until('all records are read', () => new Set(seen).size === 41)
  assert.ok(seen.includes('committed') && !seen.includes('aborted'))
})

test('kafka-python works as with any other broker', { tags: ['tools'] }, async (t) => {
  const cluster = await open(t)
  const brokers = await cluster.listen()
  const run = promisify(execFile)
  const { stdout, stderr } = await run(fromRoot('scripts/unix/kafka-python.sh'), [
    fromRoot('tests/clients/kafka/python/clients.py'),
    brokers.join(),
  ])
  if (stdout === 'SKIPPED\n') return t.skip(stderr)
  assert.match(stdout, /produced 2000\nconsumed 2000 the same\ncommitted 2000 of 2000\n/)
})

test('an added broker gets a port, and a removed one gives its port back', async (t) => {
  const cluster = await open(t)
  const [first, second, third] = await cluster.listen()
  const id = await cluster.addBroker()
  const admin = kafkajs([first]).admin()
  defer(t, () => admin.disconnect())
  await admin.connect()
  const list = async () => {
    const { brokers } = await admin.describeCluster()
    return brokers.map(({ nodeId, host, port }) => ({ nodeId, address: `${host}:${port}` }))
  }
  const added = await until('the broker is listed', async () => (await list()).find(({ nodeId }) => nodeId === id))
  assert.equal(await knock(added.address), 'connected')
  await cluster.decommission(id)
  assert.equal(await knock(added.address), 'ECONNREFUSED')
  const left = await until('the broker is not listed', async () => {
    const brokers = await list()
    return brokers.length === 3 && brokers
  })
  assert.deepEqual(left.map(({ address }) => address).sort(), [first, second, third].sort())
})

test('a broker that was killed silently neither answers nor refuses, and hangs up when it is back', async (t) => {
  const cluster = await open(t)
  const addresses = await cluster.listen()
  const socket = socketTo(addresses[1])
  defer(t, () => socket.destroy())
  // Until the port has taken it, a connection belongs to no run of the broker.
  socket.write(frame(18, 0, Buffer.alloc(0)))
  await once(socket, 'data')
  await cluster.kill(2, { silent: true })
  assert.equal(await knock(addresses[1]), 'connected')
  assert.equal(socket.closed, false)
  const closed = once(socket, 'close')
  await cluster.start(2)
  await closed
  const admin = kafkajs([addresses[1]]).admin()
  defer(t, () => admin.disconnect())
  await admin.connect()
  assert.equal((await admin.describeCluster()).brokers.length, 3)
})

test('a port for all addresses names the brokers by the one that the client has used', async (t) => {
  const cluster = await open(t)
  const ports = (await cluster.listen({ host: '0.0.0.0' })).map((address) => address.split(':').at(-1))
  const others = Object.values(networkInterfaces()).flat()
  const other = others.find(({ family, internal }) => family === 'IPv4' && !internal)
  for (const host of ['127.0.0.1', other?.address ?? '127.0.0.1']) {
    const admin = kafkajs([`${host}:${ports[0]}`]).admin()
    await admin.connect()
    const { brokers } = await admin.describeCluster()
    await admin.disconnect()
    assert.deepEqual(new Set(brokers.map((broker) => broker.host)), new Set([host]))
  }
})

test('a port in use is refused by its number, and none stays open', async (t) => {
  const taken = createServer().listen(0, '127.0.0.1')
  await once(taken, 'listening')
  defer(t, () => taken.close())
  const { port } = /** @type {import('node:net').AddressInfo} */ (taken.address())
  const cluster = await open(t, { config: {} })
  await assert.rejects(cluster.listen({ port: port - 1 }), (/** @type {any} */ error) => {
    assert.equal(error.name, 'TabmqListenError')
    assert.match(error.message, /^127\.0\.0\.1:\d+ is in use\./)
    assert.equal(error.code, 'EADDRINUSE')
    return true
  })
  assert.equal(await knock(`127.0.0.1:${port - 1}`), 'ECONNREFUSED')
  await assert.rejects(cluster.listen({ port: 65535 }), { name: 'TabmqOptionError', option: 'port' })
  await assert.rejects(cluster.listen({ port: -1 }), { name: 'TabmqOptionError', option: 'port' })
  assert.equal((await cluster.listen()).length, 3)
})

test('1,000 connections, half frames and nonsense do no harm', async (t) => {
  const cluster = await createCluster()
  defer(t, () => cluster.close())
  const [address] = await cluster.listen()
  const sockets = Array.from({ length: 1000 }, () => socketTo(address).on('error', () => {}))
  await Promise.all(sockets.map((socket) => once(socket, 'connect')))
  // A third sends half a request, a third what is none, and a third nothing.
  sockets.forEach((socket, n) => {
    if (n % 3 === 0) socket.write(frame(18, 0, Buffer.alloc(0)).subarray(0, 7))
    if (n % 3 === 1) socket.write('GET / HTTP/1.1\r\n\r\n')
  })
  const refused = sockets.filter((_, n) => n % 3 === 1)
  await until('the broker has closed the connections with nonsense', () => refused.every(({ closed }) => closed))
  const producer = kafkajs([address]).producer()
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ value: 'x' }] })
  await producer.disconnect()
  for (const socket of sockets) socket.destroy()
})

test('a client that only sends, and one that never reads, cost a bounded amount of memory', async (t) => {
  const cluster = await createCluster()
  defer(t, () => cluster.close())
  const [address] = await cluster.listen()
  const producer = cluster.kafka().producer()
  const value = Buffer.alloc(900_000, 'x')
  for (let n = 0; n < 8; n++) await producer.send({ topic: 'large', messages: [{ value }] })
  // Fetch 4: up to 8 MB from the beginning of the topic.
  const fetch = Buffer.alloc(17 + 4 + 7 + 4 + 16)
  let at = 0
  for (const [size, number] of [
    [4, -1], // replica
    [4, 100], // longest wait
    [4, 1], // fewest bytes
    [4, 8_000_000], // most bytes
    [1, 0],
    [4, 1], // topics
  ])
    at = fetch.writeIntBE(number, at, size)
  at = fetch.writeInt16BE(5, at)
  at += fetch.write('large', at)
  at = fetch.writeInt32BE(1, at)
  at = fetch.writeInt32BE(0, at)
  at = fetch.writeBigInt64BE(0n, at)
  fetch.writeInt32BE(8_000_000, at)
  const request = frame(1, 4, fetch)
  const socket = socketTo(address).on('error', () => {})
  await once(socket, 'connect')
  socket.pause()
  const [before] = cluster.brokers()
  // Far more requests than anybody buffers: the socket takes no more at some point.
  const block = Buffer.concat(Array(1000).fill(request))
  for (let n = 0; n < 1000; n++) socket.write(block)
  for (let idle = 0, last = -1; idle < 100;) {
    await new Promise((resolve) => setTimeout(resolve, 5))
    idle = socket.bytesWritten === last ? idle + 1 : 0
    last = socket.bytesWritten
  }
  assert.ok(socket.writableLength > 0, 'the broker has stopped reading')
  const [after] = cluster.brokers()
  assert.ok(after.memoryBytes - before.memoryBytes < 40e6, `${before.memoryBytes} -> ${after.memoryBytes}`)
  assert.ok(process.memoryUsage().arrayBuffers < 100e6)
  await producer.send({ topic: 'large', messages: [{ value: 'the broker still serves others' }] })
  // Whoever reads again gets everything: each response has all records.
  socket.resume()
  await until('three responses', () => socket.bytesRead > 3 * 7_200_000)
  socket.destroy()
})
