// `cluster.listen({ users, tls })` on the Kafka ports. tests/clients/kafka/logins compares the answers with Kafka's.
import assert from 'node:assert/strict'
import { pbkdf2Sync } from 'node:crypto'
import { once } from 'node:events'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { TabmqOptionError, salvage } from '../../../../dist/sdk/node.js'
import {
  METADATA,
  PRODUCE,
  Raw,
  VERSIONS,
  alter,
  authenticate,
  createTopic,
  describe,
  handshake,
  quota,
} from '../../../support/kafka/raw-kafka.mjs'
import { certificate } from '../../../support/network/certificates.mjs'
import { defer, fetchRequest, kafkajs, open, sendTo, socketTo } from '../../../support/node.mjs'
import { contentsOf, scratch } from '../../../support/storage/folders.mjs'

const users = { app: 'app-secret' }
const ONE = { brokers: 1, config: {} }
const LOGIN = [handshake('PLAIN'), authenticate('\0app\0app-secret')]

/**
 * @param {import('node:test').TestContext} t
 * @param {string} address
 * @param {Buffer[]} frames
 */
async function raw(t, address, frames = LOGIN) {
  const client = new Raw(address)
  defer(t, () => client.close())
  for (const frame of frames) await client.ask(frame)
  return client
}

/**
 * @param {string} name
 * @param {string} password
 */
const upsertion = (name, password) => ({ name, salted: pbkdf2Sync(password, 'salt', 4096, 32, 'sha256') })

/**
 * True if kafkajs gets in.
 * @param {string} address
 * @param {string} username
 * @param {string} password
 * @param {'plain' | 'scram-sha-256' | 'scram-sha-512'} mechanism
 */
async function logsIn(address, username, password, mechanism = 'scram-sha-256') {
  const sasl = /** @type {import('kafkajs').SASLOptions} */ ({ mechanism, username, password })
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
  const upsertions = [upsertion('ann', 'ann-secret')]
  await (await raw(t, addresses[1])).ask(alter({ upsertions, deletions: [{ name: 'app' }] }))
  await cluster.kill(2)
  await cluster.start(2)
  assert.deepEqual([await everywhere('ann'), await everywhere('app')], [Array(3).fill(true), Array(3).fill(false)])
  await cluster.reset()
  assert.deepEqual([await everywhere('ann'), await everywhere('app')], [Array(3).fill(false), Array(3).fill(true)])
})

test('the response to a change of credentials waits for a broker that is behind', async (t) => {
  const cluster = await open(t)
  const addresses = await cluster.listen({ users })
  const leader = Number(cluster.brokers().find(({ quorumRole }) => quorumRole === 'leader')?.id)
  const behind = (leader % 3) + 1
  const admin = await raw(t, addresses[leader - 1])
  const client = await raw(t, addresses[behind - 1])
  cluster.setLink(leader, behind, { delayMs: 60 })
  await admin.ask(alter({ upsertions: [upsertion('ann', 'ann-secret')] }))
  assert.match(String(await client.ask(describe())), /ann/)
})

test('a data folder keeps changed credentials, which take precedence over new passwords in users', async (t) => {
  const dataDir = scratch(t)
  const config = { 'metadata.log.max.record.bytes.between.snapshots': 1 }
  const first = await open(t, { dataDir, brokers: 1, config })
  const events = []
  first.on('event', (event) => events.push(event))
  const [address] = await first.listen({ users: { ...users, kept: 'old-secret', gone: 'old-secret' } })
  const upsertions = [upsertion('ann', 'ann-secret'), upsertion('app', 'altered-secret')]
  await (await raw(t, address)).ask(alter({ upsertions, deletions: [{ name: 'gone' }] }))
  assert.deepEqual(
    [await logsIn(address, 'kept', 'old-secret'), await logsIn(address, 'kept', 'no-secret')],
    [true, false],
  )
  await sendTo(first.kafka().producer(), 'orders', 'one')
  await first.close()
  assert.doesNotMatch(JSON.stringify(events), /-secret/)
  const stored = Buffer.concat(contentsOf(dataDir).map(([, bytes]) => Buffer.from(bytes)))
  for (const secret of ['-secret', 'kept', upsertions[0].salted]) assert.ok(!stored.includes(secret))
  assert.equal((await salvage({ dataDir })).complete, true)

  const second = await open(t, { dataDir, brokers: 1, config })
  const [again] = await second.listen({ users: { app: 'new', kept: 'new', gone: 'new' } })
  /** @type {[string, string, Parameters<typeof logsIn>[3], boolean][]} */
  const logins = [
    ['ann', 'ann-secret', 'scram-sha-256', true],
    ['app', 'altered-secret', 'scram-sha-256', true],
    ['app', 'new', 'scram-sha-256', false],
    ['app', 'new', 'scram-sha-512', true],
    ['app', 'new', 'plain', true],
    ['gone', 'new', 'scram-sha-256', false],
    ['kept', 'new', 'scram-sha-256', true],
    ['kept', 'old-secret', 'scram-sha-256', false],
  ]
  const tried = logins.map(async ([name, password, how]) => [
    name,
    password,
    how,
    await logsIn(again, name, password, how),
  ])
  assert.deepEqual(await Promise.all(tried), logins)
  await second.reset()
  const afterReset = [logsIn(again, 'app', 'new'), logsIn(again, 'gone', 'new'), logsIn(again, 'ann', 'ann-secret')]
  assert.deepEqual(await Promise.all(afterReset), [true, true, false])
})

test("a user's quotas throttle that user's connections at every broker, and no others", async (t) => {
  const cluster = await open(t, { config: {} })
  const protocols = /** @type {const} */ (['SASL_PLAINTEXT', 'PLAINTEXT'])
  const { listeners } = await cluster.listen({
    users: { ...users, free: 'free-secret' },
    listeners: protocols.map((protocol) => ({ name: protocol, protocol })),
  })
  const admin = await raw(t, listeners.PLAINTEXT[0], [])
  await admin.ask(quota('app', { producer_byte_rate: 10, controller_mutation_rate: 0.01 }))
  // Its response comes when all brokers have replayed the log up to it.
  await admin.ask(alter({ upsertions: [upsertion('ann', 'ann-secret')] }))
  const clientOf = (/** @type {string} */ user, /** @type {number} */ at) =>
    user === 'ANONYMOUS'
      ? raw(t, listeners.PLAINTEXT[at], [])
      : raw(t, listeners.SASL_PLAINTEXT[at], [handshake('PLAIN'), authenticate(`\0${user}\0${user}-secret`)])
  /**
   * Whether a Produce and a CreateTopics get a throttle time.
   * @param {string} user
   * @param {number} at
   */
  async function throttled(user, at) {
    const produced = await (await clientOf(user, at)).ask(PRODUCE)
    const created = await (await clientOf(user, at)).ask(createTopic(`${user}-${at}`))
    return [Number(produced?.readInt32BE(produced.length - 4)) > 0, Number(created?.readInt32BE(4)) > 0]
  }
  // Two of the brokers forward CreateTopics to the controller.
  for (const at of [0, 1, 2])
    for (const user of ['app', 'free', 'ANONYMOUS'])
      assert.deepEqual(await throttled(user, at), Array(2).fill(user === 'app'), `${user} at broker ${at + 1}`)
  await admin.ask(quota('ANONYMOUS', { producer_byte_rate: 10 }))
  await admin.ask(alter({ deletions: [{ name: 'ann' }] }))
  assert.deepEqual([(await throttled('ANONYMOUS', 0))[0], (await throttled('free', 0))[0]], [true, false])
})

test('responses keep the order of requests that come all at once, or byte by byte', async (t) => {
  const cluster = await open(t, ONE)
  const [address] = await cluster.listen({ users })
  // The cluster's own clients need no login.
  await sendTo(cluster.kafka().producer(), 'orders', 'x'.repeat(300_000))
  const round = [fetchRequest('orders', 1 << 20), describe(), METADATA, VERSIONS, alter({}), handshake('PLAIN')]
  const numbered = (/** @type {Buffer[]} */ frames) =>
    Buffer.concat(frames.map((frame, id) => Buffer.from(frame).fill(id, 11, 12)))
  const many = [...LOGIN, ...Array(20).fill(round).flat()]
  const few = [...LOGIN, ...round]
  const fast = await raw(t, address, [])
  const slow = await raw(t, address, [])
  fast.socket.write(numbered(many))
  for (const byte of numbered(few))
    await new Promise((done) => slow.socket.write(Buffer.of(byte), () => setImmediate(done)))
  for (const id of many.keys()) assert.equal((await fast.next())?.readInt32BE(), id)
  for (const id of few.keys()) assert.equal((await slow.next())?.readInt32BE(), id)
})

test('large requests for credentials are served, up to the limits of names, salts and users', async (t) => {
  const [address] = await (await open(t, ONE)).listen()
  const client = await raw(t, address, [])
  const create = async (/** @type {import('../../../support/kafka/raw-kafka.mjs').Change[]} */ upsertions) =>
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
  const { cert, key } = await certificate(t)
  const other = await certificate(t)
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

test('a client that does not finish its login or its TLS handshake in time is cut off', async (t) => {
  const { cert, key } = await certificate(t)
  const [sasl] = await (await open(t, ONE)).listen({ users })
  const [tls] = await (await open(t, ONE)).listen({ tls: { cert, key } })
  const known = await raw(t, sasl)
  const slow = await raw(t, sasl, [handshake('PLAIN')])
  const [last] = await Promise.all([slow.next(), once(socketTo(tls).resume(), 'close')])
  assert.equal(last, null)
  assert.ok(await known.ask(METADATA))
})
