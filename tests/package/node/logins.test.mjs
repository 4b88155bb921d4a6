// `cluster.listen({ users, tls })` on the Kafka ports. tests/clients/kafka/logins compares the answers with Kafka's.
import assert from 'node:assert/strict'
import { pbkdf2Sync } from 'node:crypto'
import { once } from 'node:events'
import { inspect } from 'node:util'
import { TabmqOptionError } from '../../../dist/sdk/node.js'
import { METADATA, Raw, VERSIONS, alter, authenticate, describe, handshake } from '../../clients/kafka/logins/raw.mjs'
import { certificate } from '../../support/certificates.mjs'
import { defer, fetchRequest, kafkajs, open, sendTo, socketTo } from '../../support/node.mjs'
import { test, testMore } from '../../support/tiers.mjs'

const users = { app: 'app-secret' }
const ONE = { brokers: 1, config: {} }
const LOGIN = [handshake('PLAIN'), authenticate('\0app\0app-secret')]

/** @param {import('node:test').TestContext} t @param {string} address @param {Buffer[]} frames */
async function raw(t, address, frames = LOGIN) {
  const client = new Raw(address)
  defer(t, () => client.close())
  for (const frame of frames) await client.ask(frame)
  return client
}

/** True if kafkajs gets in with SCRAM. @param {string} address @param {string} username @param {string} password */
async function logsIn(address, username, password) {
  const sasl = /** @type {const} */ ({ mechanism: 'scram-sha-256', username, password })
  const admin = kafkajs([address], { sasl, retry: { retries: 0 } }).admin()
  try {
    await admin.connect()
    return true
  } catch (error) {
    assert.equal(error.name, 'KafkaJSSASLAuthenticationError')
    return false
  } finally {
    await admin.disconnect()
  }
}

test('a change of users through one broker holds at all brokers, over a restart, until a reset', async (t) => {
  const cluster = await open(t)
  const addresses = await cluster.listen({ users })
  const everywhere = (/** @type {string} */ name) =>
    Promise.all(addresses.map((at) => logsIn(at, name, `${name}-secret`)))
  const upsertions = [{ name: 'ann', salted: pbkdf2Sync('ann-secret', 'salt', 4096, 32, 'sha256') }]
  await (await raw(t, addresses[1])).ask(alter({ upsertions, deletions: [{ name: 'app' }] }))
  await cluster.kill(2)
  await cluster.start(2)
  assert.deepEqual([await everywhere('ann'), await everywhere('app')], [Array(3).fill(true), Array(3).fill(false)])
  await cluster.reset()
  assert.deepEqual([await everywhere('ann'), await everywhere('app')], [Array(3).fill(false), Array(3).fill(true)])
})

test('responses keep the order of requests that come all at once, or byte by byte', async (t) => {
  const cluster = await open(t, ONE)
  const [address] = await cluster.listen({ users })
  // The cluster's own clients need no login.
  await sendTo(cluster.kafka().producer(), 'orders', 'x'.repeat(300_000))
  const round = [fetchRequest('orders', 1 << 20), describe(), METADATA, VERSIONS, alter({}), handshake('PLAIN')]
  const numbered = (/** @type {Buffer[]} */ frames) =>
    Buffer.concat(frames.map((frame, id) => Buffer.from(frame).fill(id, 11, 12)))
  const [many, few] = [
    [...LOGIN, ...Array(20).fill(round).flat()],
    [...LOGIN, ...round],
  ]
  const [fast, slow] = [await raw(t, address, []), await raw(t, address, [])]
  fast.socket.write(numbered(many))
  for (const byte of numbered(few))
    await new Promise((done) => slow.socket.write(Buffer.of(byte), () => setImmediate(done)))
  for (const id of many.keys()) assert.equal((await fast.next())?.readInt32BE(), id)
  for (const id of few.keys()) assert.equal((await slow.next())?.readInt32BE(), id)
})

test('large requests for credentials are served, up to the limits of names, salts and users', async (t) => {
  const [address] = await (await open(t, ONE)).listen()
  const client = await raw(t, address, [])
  const create = async (/** @type {import('../../clients/kafka/logins/raw.mjs').Change[]} */ upsertions) =>
    String(await client.ask(alter({ upsertions })))
  assert.match(await create([{ name: 'n'.repeat(256) }]), /A username has at most 255 bytes/)
  assert.match(await create([{ name: 'ann', salt: 's'.repeat(1025) }]), /A salt has at most 1024 bytes/)
  for (const half of ['a', 'b']) {
    const upsertions = Array.from({ length: 5000 }, (_, at) => ({ name: `user-${half}-${at}`, salt: 's'.repeat(40) }))
    assert.doesNotMatch(await create(upsertions), /limit/)
  }
  assert.match(await create([{ name: 'ann' }]), /The limit of 10000 users is reached/)
  assert.equal(String(await client.ask(describe())).match(/user-/g)?.length, 10000)
})

test('TLS works without users, serves no plain client, and ends with the cluster', async (t) => {
  const { cert, key } = await certificate(t)
  const cluster = await open(t, ONE)
  const [address] = await cluster.listen({ tls: { cert: Buffer.from(cert), key: new TextEncoder().encode(key) } })
  const silent = await raw(t, address, [])
  const admin = kafkajs([address], { ssl: { ca: cert } }).admin()
  assert.equal((await admin.describeCluster()).brokers.length, 1)
  await admin.disconnect()
  assert.equal(await (await raw(t, address, [])).ask(METADATA), null)
  await cluster.close()
  assert.equal(await silent.next(), null)
})

test('wrong users and certificates are refused by name, without a secret in the error', async (t) => {
  const [{ cert, key }, other] = [await certificate(t), await certificate(t)]
  const cluster = await open(t, ONE)
  /** @type {[object, RegExp][]} */
  const cases = [
    [{ users: ['app:hush'] }, /^users: must be an object/],
    [{ users: { app: 5 } }, /^users: must be an object/],
    [{ users: {} }, /^users: must have 1 to 1000 users/],
    [{ users: { 'app:hush': 'hush' } }, /^users: a name must have/],
    [{ users: { app: '' } }, /^users: the password of app must have/],
    [{ users: { app: 'hush'.repeat(257) } }, /^users: the password of app must have/],
    [{ tls: { cert } }, /^tls: must be \{ cert, key \}/],
    [{ tls: { cert: 'cert.pem', key } }, /^tls: the certificate must be PEM/],
    [{ tls: { cert: key, key: cert } }, /^tls: the certificate must be PEM/],
    [{ tls: { cert, key: 'hush' } }, /^tls: the key must be a private key in PEM/],
    [{ tls: { cert, key: other.key } }, /^tls: the key is not the certificate's/],
  ]
  for (const [options, message] of cases) {
    const error = await cluster.listen(options).catch((error) => error)
    assert.ok(error instanceof TabmqOptionError)
    assert.match(error.message, message)
    assert.doesNotMatch(inspect(error), /hush|PRIVATE KEY/)
  }
  assert.equal((await cluster.listen({ users, tls: { cert, key } })).length, 1)
})

testMore('a client that does not finish its login or its TLS handshake in time is cut off', async (t) => {
  const { cert, key } = await certificate(t)
  const [sasl] = await (await open(t, ONE)).listen({ users })
  const [tls] = await (await open(t, ONE)).listen({ tls: { cert, key } })
  const [known, slow] = [await raw(t, sasl), await raw(t, sasl, [handshake('PLAIN')])]
  const [last] = await Promise.all([slow.next(), once(socketTo(tls).resume(), 'close')])
  assert.equal(last, null)
  assert.ok(await known.ask(METADATA))
})
