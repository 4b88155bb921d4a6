// Brokers name another address than their own, for clients in a container or behind a proxy.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { TabmqOptionError } from '../../../../dist/sdk/node.js'
import { toldAt, warningsOf } from '../../../support/kafka/listeners.mjs'
import { PATIENT, defer, kafkajs, open, socketTo, until } from '../../../support/node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

/**
 * A proxy that counts its clients' bytes.
 * @param {TestContext} t
 * @param {() => string} target
 */
async function proxyTo(t, target) {
  const proxy = { port: 0, bytes: 0 }
  const server = createServer((near) => {
    const far = socketTo(target()).on('close', () => near.destroy())
    near.on('error', () => {}).on('close', () => far.destroy())
    near.on('data', ({ length }) => (proxy.bytes += length))
    near.pipe(far).pipe(near)
  })
  defer(t, () => server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  proxy.port = Object(server.address()).port
  return proxy
}

test('a client behind proxies produces and consumes in a group through them alone, also after a restart', async (t) => {
  const cluster = await open(t)
  const proxies = await Promise.all([0, 1, 2].map((at) => proxyTo(t, () => own[at])))
  const advertise = proxies.map(({ port }, at) => `${at === 0 ? 'localhost' : '127.0.0.1'}:${port}`)
  const own = await cluster.listen({ advertise })
  await cluster.kill(2)
  await cluster.start(2)
  await until('all brokers are named', async () => String(await toldAt(own[1])) === String(advertise))

  const kafka = kafkajs([advertise[1]])
  const admin = kafka.admin()
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100, retry: PATIENT })
  defer(t, () => Promise.all([admin, producer, consumer].map((client) => client.disconnect())))
  await Promise.all([admin, producer, consumer].map((client) => client.connect()))
  const replicaAssignment = [0, 1, 2].map((partition) => ({ partition, replicas: [partition + 1] }))
  const configEntries = [{ name: 'min.insync.replicas', value: '1' }]
  await admin.createTopics({ topics: [{ topic: 'orders', replicaAssignment, configEntries }] })
  const value = 'x'.repeat(100_000)
  await producer.send({ topic: 'orders', messages: [0, 1, 2].map((partition) => ({ partition, value })) })
  for (const { bytes } of proxies) assert.ok(bytes > value.length)
  let read = 0
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage: async () => void read++ })
  await until('all records are read', () => read === 3)
  const { brokers } = await cluster.kafka().admin().describeCluster()
  assert.deepEqual(brokers.map(({ host, port }) => `${host}:${port}`).sort(), cluster.bootstrapServers())
})

test('one address gives the brokers consecutive ports, and a host alone keeps their own', async (t) => {
  const numbered = await open(t, { brokers: 2, config: {} })
  const [first] = await numbered.listen({ advertise: '[::1]:19092' })
  await numbered.addBroker()
  await until('the new broker is named', async () => (await toldAt(first)).length === 3)
  assert.deepEqual(await toldAt(first), ['::1:19092', '::1:19093', '::1:19094'])

  const named = await open(t, { brokers: 2, config: { 'advertised.listeners': 'PLAINTEXT://ignored:1' } })
  const own = await named.listen({ advertise: 'host.docker.internal' })
  const expected = own.map((address) => address.replace('127.0.0.1', 'host.docker.internal'))
  assert.deepEqual(await toldAt(own[1]), expected)
})

test("an advertised address that is not the broker's own is taken for that of a proxy", async (t) => {
  const warnings = warningsOf(t)
  const cluster = await open(t, {
    brokers: 2,
    profile: 'kafka',
    config: { 'advertised.listeners': 'PLAINTEXT://proxy:19092' },
  })
  const own = await cluster.listen()
  assert.deepEqual(await toldAt(own[0]), ['proxy:19092', 'proxy:19093'])
  assert.match(warnings(), /advertised.listeners sends clients to proxy:19092. If clients can't reach/)
})

test('an address that no client could use is refused, and listen can be called again', async (t) => {
  const cluster = await open(t)
  /** @type {[unknown, RegExp][]} */
  const cases = [
    [9092, /must be 'HOST', 'HOST:PORT'/],
    ['', /must be HOST or HOST:PORT/],
    ['9092', /not '9092'/],
    ['edge:0', /from 1 to 65535/],
    ['edge:65536', /from 1 to 65535/],
    ['tcp://edge:1', /must be HOST or HOST:PORT/],
    ['x'.repeat(254), /must be HOST or HOST:PORT/],
    ['edge:65534', /would advertise port 65536/],
    ['0.0.0.0:9092', /a host that clients can reach/],
    [[], /one for each broker/],
    [['a:1', 'b:1'], /one for each broker/],
    ['a:1,b:1,a:1', /gives a:1 to two brokers/],
  ]
  for (const [advertise, message] of cases)
    await assert.rejects(cluster.listen(Object({ advertise })), (error) => {
      assert.ok(error instanceof TabmqOptionError)
      assert.match(error.message, message)
      return error.option === 'advertise'
    })
  assert.equal((await cluster.listen()).length, 3)
  const wrong = await open(t, { brokers: 1, config: { 'advertised.listeners': 'localhost:9092' } })
  await assert.rejects(wrong.listen(), /advertised.listeners needs NAME:\/\/HOST:PORT, not 'localhost:9092'/)
})
