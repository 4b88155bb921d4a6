// Several listeners on each broker, each with its own addresses and security protocol.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { test } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { TabmqOptionError, connectKafka } from '../../../../dist/sdk/node.js'
import { certificate } from '../../../support/network/certificates.mjs'
import { knock, occupy, placeOf, toldAt, warningsOf } from '../../../support/kafka/listeners.mjs'
import { PATIENT, defer, freePorts, kafkajs, open, sendTo, until } from '../../../support/node.mjs'

const users = { app: 'secret' }
const sasl = /** @type {const} */ ({ mechanism: 'plain', username: 'app', password: 'secret' })

/**
 * @param {string} host
 * @param {string[]} addresses
 */
const at = (host, addresses) => addresses.map((address) => `${host}:${placeOf(address).port}`)

/**
 * kafkajs, and the addresses that it has connected to.
 * @param {string} broker
 * @param {import('kafkajs').KafkaConfig | {}} options
 */
function watchedKafkajs(broker, options) {
  const dialed = new Set()
  /** @type {import('kafkajs').ISocketFactory} */
  function socketFactory({ host, port, ssl, onConnect }) {
    dialed.add(`${host}:${port}`)
    return ssl ? connectTls({ host, port, ...ssl }, onConnect) : connect({ host, port }, onConnect)
  }
  return { dialed, kafka: kafkajs([broker], { ...options, socketFactory }) }
}

test('groups and transactions across three brokers stay on the listener that their client has used', async (t) => {
  const { cert, key } = await certificate(t)
  // Each broker has the only replica of a partition, so a client needs them all.
  const cluster = await open(t, { profile: 'kafka', config: {}, topics: ['orders:3'] })
  const addresses = await cluster.listen({
    users,
    tls: { cert, key },
    listeners: [
      { protocol: 'PLAINTEXT' },
      { name: 'SSL' },
      { name: 'apps', protocol: 'SASL_PLAINTEXT', advertise: 'localhost' },
      { name: 'secure' },
    ],
  })
  const { listeners, protocols } = addresses
  assert.deepEqual(addresses, listeners.PLAINTEXT)
  assert.deepEqual(protocols, { PLAINTEXT: 'PLAINTEXT', SSL: 'SSL', apps: 'SASL_PLAINTEXT', secure: 'SASL_SSL' })
  assert.equal(new Set(Object.values(listeners).flat()).size, 12)

  const ssl = { ca: cert }
  for (const [name, options] of Object.entries({
    PLAINTEXT: {},
    SSL: { ssl },
    apps: { sasl },
    secure: { ssl, sasl },
  })) {
    const told = name === 'apps' ? at('localhost', listeners[name]) : listeners[name]
    const { kafka, dialed } = watchedKafkajs(told[1], options)
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1, transactionalId: name })
    const consumer = kafka.consumer({ groupId: name, maxWaitTimeInMs: 50, retry: PATIENT })
    const disconnect = () => Promise.all([producer.disconnect(), consumer.disconnect()])
    defer(t, disconnect)
    await Promise.all([producer.connect(), consumer.connect()])
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'orders', messages: [0, 1, 2].map((partition) => ({ partition, value: name })) })
    await transaction.commit()
    const partitions = new Set()
    await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ partition, message }) => void (String(message.value) === name && partitions.add(partition)),
    })
    await until(`the records of ${name} are read`, () => partitions.size === 3)
    await disconnect()
    assert.deepEqual([...dialed].sort(), [...told].sort(), name)

    // This client asks with DescribeCluster.
    const own = await connectKafka({ brokers: [told[2]], ...options })
    defer(t, () => own.close())
    const { brokers } = await own.admin().describeCluster()
    assert.deepEqual(brokers.map(({ host, port }) => `${host}:${port}`).sort(), [...told].sort(), name)
    await sendTo(own.producer(), 'orders', 'own')
  }

  // The open listener beside it does not spare a client the login.
  assert.equal(await toldAt(listeners.apps[0]), null)
})

test('all listeners follow a broker that is killed, started, added and removed', async (t) => {
  const port = await freePorts(7)
  const cluster = await open(t)
  const { listeners } = await cluster.listen({
    listeners: [
      { name: 'a', port },
      { name: 'b', port: [port + 3, 0, port + 5], advertise: ['one', 'two', 'three:3'] },
    ],
  })
  const { a, b } = listeners
  assert.deepEqual(
    [...a, b[0], b[2]],
    [0, 1, 2, 3, 5].map((n) => `127.0.0.1:${port + n}`),
  )
  const toldOnB = [`one:${port + 3}`, `two:${placeOf(b[1]).port}`, 'three:3']

  await cluster.kill(1)
  assert.deepEqual([await knock(a[0]), await knock(b[0])], ['ECONNREFUSED', 'ECONNREFUSED'])
  await cluster.start(1)
  await until('the broker names all on b', async () => String(await toldAt(b[0])) === String(toldOnB))
  await until('and all on a', async () => String(await toldAt(a[0])) === String(a))

  const sockets = [a[1], b[1]].map((address) => connect(placeOf(address)).on('error', () => {}))
  for (const socket of sockets) {
    defer(t, () => socket.destroy())
    socket.write(Buffer.from('0000000a' + '0012' + '0000' + '00000001' + '0000', 'hex'))
    await once(socket, 'data')
  }
  await cluster.kill(2, { silent: true })
  assert.deepEqual([await knock(a[1]), await knock(b[1])], ['connected', 'connected'])
  assert.ok(sockets.every(({ closed }) => !closed))
  await cluster.start(2)
  await until('the old connections are closed', () => sockets.every(({ closed }) => closed))

  // The next port of a is that of broker 1 on b.
  const id = await cluster.addBroker()
  const added = []
  for (const address of [a[0], b[0]])
    added.push(await until('the new broker is named', async () => (await toldAt(address))?.[id - 1]))
  assert.equal(new Set([...a, ...b, ...added]).size, 8)
  await until('it names itself on b', async () => (await toldAt(added[1]))?.[id - 1] === added[1])
  await cluster.decommission(id)
  assert.deepEqual(await Promise.all(added.map(knock)), ['ECONNREFUSED', 'ECONNREFUSED'])
  await until('it is not named', async () => String(await toldAt(b[2])) === String(toldOnB))

  await cluster.close()
  assert.deepEqual([await knock(a[2]), await knock(b[2])], ['ECONNREFUSED', 'ECONNREFUSED'])
})

test('wrong listeners are refused, and a port in use leaves no listener open', async (t) => {
  const cluster = await open(t, { brokers: 2, profile: 'kafka', config: { 'advertised.listeners': 'is not read' } })
  /** @type {[unknown, RegExp][]} */
  const cases = [
    [[], /a list of 1 to 16 objects/],
    [Array(17).fill({}), /a list of 1 to 16 objects/],
    [['PLAINTEXT://:9092'], /a list of 1 to 16 objects/],
    [[{}, { host: 'x' }], /listener 2: host: is not an option here/],
    [[{ name: 'a b' }], /name: must be a letter/],
    [[{ protocol: 'TLS' }], /protocol: must be 'PLAINTEXT' or/],
    [[{ protocol: 'SSL' }], /SSL needs tls/],
    [[{ name: 'SASL_PLAINTEXT' }], /SASL_PLAINTEXT needs users/],
    [[{}, {}], /two listeners have the name PLAINTEXT/],
    [[{ port: '9092' }], /port: must be a whole number/],
    [[{ port: [9092, -1] }], /port: must be a whole number/],
    [[{ port: [9092] }], /one for each broker up to broker 2/],
    [[{ port: 65535 }], /would get port 65536/],
    [[{ port: [9092, 9092] }], /broker 1 on PLAINTEXT and broker 2 on PLAINTEXT would both get port 9092/],
    [[{ port: 9092 }, { name: 'b', port: 9093 }], /broker 2 on PLAINTEXT and broker 1 on b would both get port 9093/],
    [[{ advertise: 'edge:1' }, { name: 'b', advertise: 'EDGE:2' }], /would both advertise edge:2/],
    [[{ advertise: '0.0.0.0' }], /advertise: must name a host that clients can reach/],
  ]
  for (const [listeners, message] of cases)
    await assert.rejects(cluster.listen(Object({ listeners })), (error) => {
      assert.ok(error instanceof TabmqOptionError)
      assert.match(error.message, message)
      return error.option === 'listeners'
    })
  await assert.rejects(cluster.listen({ port: 0, listeners: [{}] }), { option: 'port' })
  await assert.rejects(cluster.listen({ advertise: 'edge', listeners: [{}] }), { option: 'advertise' })

  const port = await freePorts(2)
  const taken = await occupy(t)
  const listeners = [{ port }, { name: 'b', port: [0, taken] }]
  await assert.rejects(cluster.listen({ listeners }), { name: 'TabmqListenError', code: 'EADDRINUSE', port: taken })
  assert.equal(await knock(`127.0.0.1:${port}`), 'ECONNREFUSED')
  const addresses = await cluster.listen({ listeners: [{ protocol: 'PLAINTEXT', port }] })
  assert.deepEqual(await toldAt(addresses[0]), addresses)
})

test("Kafka's configs give several listeners, and one whose port is in use takes another", async (t) => {
  const warnings = warningsOf(t)
  const port = await freePorts(4)
  const inside = port
  const outside = port + 1
  const secure = port + 2
  const busy = port + 3
  await occupy(t, busy)
  const config = {
    KAFKA_LISTENERS: `INSIDE://:${inside},OUTSIDE://:${outside},SECURE://:${secure},BUSY://:${busy},TLS://:0,CONTROLLER://:1`,
    KAFKA_ADVERTISED_LISTENERS: `INSIDE://kafka:${inside},OUTSIDE://localhost:${outside},SECURE://localhost:${secure},BUSY://localhost:${busy}`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP:
      'INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,SECURE:SASL_PLAINTEXT,BUSY:PLAINTEXT,TLS:SSL',
  }
  const cluster = await open(t, { brokers: 1, profile: 'kafka', config })
  const addresses = await cluster.listen({ users })
  const { listeners, protocols } = addresses
  // As without configs, the addresses in the result ask for a login.
  assert.deepEqual(addresses, [`127.0.0.1:${secure}`])
  assert.deepEqual(protocols, {
    SECURE: 'SASL_PLAINTEXT',
    INSIDE: 'PLAINTEXT',
    OUTSIDE: 'PLAINTEXT',
    BUSY: 'PLAINTEXT',
  })
  assert.deepEqual(await toldAt(`127.0.0.1:${inside}`), [`127.0.0.1:${inside}`])
  assert.deepEqual(await toldAt(`127.0.0.1:${outside}`), [`localhost:${outside}`])
  assert.deepEqual(await toldAt(listeners.BUSY[0]), listeners.BUSY)
  const kafka = await connectKafka({ brokers: addresses, sasl })
  defer(t, () => kafka.close())
  await sendTo(kafka.producer(), 'orders', 'x')
  assert.match(warnings(), /listener TLS stays closed, because tls is not set$/m)
  assert.match(warnings(), RegExp(`INSIDE tells clients to connect to 127.0.0.1:${inside} instead of kafka:${inside}`))
  assert.match(warnings(), RegExp(`listener BUSY of broker 1 has port \\d+, because ${busy} is not free`))

  // A client may look for localhost only at ::1, on a machine that has this address.
  const hasIpv6 = await occupy(t, 0, '::1').catch(() => 0)
  if (hasIpv6) assert.deepEqual(await toldAt(`[::1]:${outside}`), [`localhost:${outside}`])
  await cluster.kill(1)
  if (hasIpv6) assert.equal(await knock(`[::1]:${outside}`), 'ECONNREFUSED')
})

test('with TLS, a client is sent to a host that the certificate names', async (t) => {
  const warnings = warningsOf(t)
  /** @type {[names: string, advertised: string, Record<string, string>, RegExp][]} The host for each name in SNI. */
  const cases = [
    [
      'DNS:localhost,DNS:kafka.localhost,DNS:broker.example',
      '',
      { localhost: 'localhost', '': 'localhost', 'kafka.localhost': 'kafka.localhost', 'broker.example': 'localhost' },
      /does not name 127.0.0.1, where listener SSL listens. Connect clients to localhost/,
    ],
    ['IP:127.0.0.1', 'localhost', { '': '127.0.0.1', localhost: '127.0.0.1' }, /^/],
    // A client can connect to 127.0.0.1 and check the certificate against a name that it can't resolve.
    [
      'DNS:other.example,DNS:kafka-1-of-test',
      'kafka-1-of-test',
      { 'other.example': '127.0.0.1', 'kafka-1-of-test': 'kafka-1-of-test' },
      /Set advertise to a name that it has/,
    ],
  ]
  for (const [names, advertised, hosts, warning] of cases) {
    const { cert, key } = await certificate(t, names)
    const port = await freePorts(1)
    const config = { listeners: `SSL://:${port}`, 'advertised.listeners': `SSL://${advertised}:${port}` }
    const cluster = await open(t, { brokers: 1, profile: 'kafka', config })
    await cluster.listen({ tls: { cert, key } })
    assert.match(warnings(), warning)
    for (const [servername, host] of Object.entries(hosts)) {
      const socket = connectTls({ host: '127.0.0.1', port, servername, ca: cert, checkServerIdentity: () => undefined })
      assert.deepEqual(await toldAt(socket), [`${host}:${port}`], `${names} for '${servername}'`)
    }
    if (hosts['']) {
      const producer = kafkajs([`${hosts['']}:${port}`], { ssl: { ca: cert } }).producer()
      defer(t, () => producer.disconnect())
      await producer.connect()
      await producer.send({ topic: 'orders', messages: [{ value: 'x' }] })
      await producer.disconnect()
    }
    await cluster.close()
  }

  const { cert, key } = await certificate(t)
  await (await open(t, { brokers: 1, config: {} })).listen({ tls: { cert, key }, advertise: 'edge' })
  assert.match(warnings(), /the certificate does not name edge, which listener SSL advertises/)
})
