// The client's side of a login, with a server that plays a broker's part in it and passes the rest on to a real one.
import assert from 'node:assert/strict'
import { createHmac, pbkdf2Sync } from 'node:crypto'
import { test } from 'node:test'
import { connectKafka } from '../../../dist/sdk/node.js'
import { ALICE, pipe, reach } from '../../support/kafka/logins.mjs'
import { freePorts, open, until } from '../../support/node.mjs'
import { pass, serving } from '../../support/network/proxy.mjs'

const SASL_HANDSHAKE = 17
const SASL_AUTHENTICATE = 36
const SALT = Buffer.from('pepper')
const sasl = /** @type {const} */ ({ mechanism: 'scram-sha-256', ...ALICE })

/**
 * @param {number} width in bytes
 * @param {number} number
 */
function int(width, number) {
  const bytes = Buffer.alloc(width)
  bytes.writeIntBE(number, 0, width)
  return bytes
}

/**
 * The body of a SaslAuthenticate response.
 * @param {string} token
 * @param {number} sessionMs
 */
const accepted = (token, sessionMs) => [
  int(2, 0),
  int(2, -1),
  int(4, token.length),
  Buffer.from(token),
  int(4, 0),
  int(4, sessionMs),
]

/**
 * Serves SCRAM-SHA-256 for ALICE, and writes each response byte by byte.
 * @param {import('node:test').TestContext} t
 * @param {string} broker
 * @param {{ handshake?: Buffer[], first?: (right: string) => string, final?: (right: string) => string,
 *   sessionMs?: number }} [lies]
 */
async function falseBroker(
  t,
  broker,
  { handshake = [int(2, 0), int(4, 0)], first = String, final = String, sessionMs = 0 } = {},
) {
  /** @type {string[]} */
  const tokens = []
  let passed = 0
  let connections = 0
  const address = await serving(t, (socket) => {
    connections++
    let signed = ''
    /** @param {string} token */
    const reply = (token) => {
      tokens.push(token)
      if (token.startsWith('n,,')) {
        const challenge = first(`r=${token.split(',r=')[1]}more,s=${SALT.toString('base64')},i=4096`)
        signed = `${token.slice(3)},${challenge}`
        return challenge
      }
      const key = createHmac('sha256', pbkdf2Sync(ALICE.password, SALT, 4096, 32, 'sha256')).update('Server Key')
      const signature = createHmac('sha256', key.digest()).update(`${signed},${token.split(',p=')[0]}`)
      return final(`v=${signature.digest('base64')}`)
    }
    const passes = (/** @type {number} */ api, /** @type {Buffer} */ request) => {
      if (api !== SASL_HANDSHAKE && api !== SASL_AUTHENTICATE) return ++passed > 0
      const body = api === SASL_HANDSHAKE ? handshake : accepted(reply(request.subarray(18).toString()), sessionMs)
      const response = Buffer.concat([request.subarray(8, 12), ...body])
      const frame = Buffer.concat([int(4, response.length), response])
      // In a renewal, a response of the real broker could come between the bytes.
      const pieces = sessionMs ? [frame] : [...frame].map((byte) => Buffer.of(byte))
      void (async () => {
        for (const piece of pieces) await new Promise((resolve) => socket.write(piece, () => setImmediate(resolve)))
      })()
      return false
    }
    pass(socket, broker, { passes })
  })
  return { address, tokens, passed: () => passed, connections: () => connections }
}

test('the client trusts only a broker that knows the password', async (t) => {
  const [broker] = await (await open(t, { brokers: 1, config: {} })).listen()
  const honest = await falseBroker(t, broker)
  await reach(t, { brokers: [honest.address], sasl })
  assert.ok(honest.passed() > 0)
  /** @type {[RegExp, Parameters<typeof falseBroker>[2]][]} */
  const cases = [
    [/signature is wrong$/, { final: (right) => right.replace(/=./, (found) => (found === '=A' ? '=B' : '=A')) }],
    [/signature is wrong$/, { final: () => '' }],
    [/failed: invalid-proof$/, { final: () => 'e=invalid-proof' }],
    [/challenge is not one for this login$/, { first: (right) => right.replace('r=', 'r=other') }],
    [/challenge is not one for this login$/, { first: (right) => `m=extension,${right}` }],
    [/wants 4095 iterations, not 4096 to 1000000$/, { first: (right) => right.replace('i=4096', 'i=4095') }],
    [/wants 2000000000 iterations/, { first: (right) => right.replace('i=4096', 'i=2000000000') }],
    [/offers only gssapi$/, { handshake: [int(2, 33), int(4, 1), int(2, 6), Buffer.from('GSSAPI')] }],
    [/answer is cut short$/, { handshake: [int(2, 33), int(4, 2 ** 31 - 1)] }],
  ]
  for (const [message, lies] of cases) {
    const { address, tokens, passed } = await falseBroker(t, broker, lies)
    await assert.rejects(connectKafka({ brokers: [address], sasl }), {
      name: 'KafkaJSSASLAuthenticationError',
      message,
    })
    assert.equal(passed(), 0)
    if (lies.first) assert.ok(!tokens.some((token) => token.includes(',p=')), 'a proof was sent')
  }
})

test('a user name is escaped, and each login has its own nonce', async (t) => {
  const [broker] = await (await open(t, { brokers: 1, config: {} })).listen()
  const { address, tokens } = await falseBroker(t, broker, { final: () => 'e=unknown-user' })
  for (const _ of [1, 2])
    await assert.rejects(
      connectKafka({ brokers: [address], sasl: { ...sasl, username: 'a=b,c' } }),
      /failed: unknown-user$/,
    )
  const firsts = tokens.filter((token) => token.startsWith('n,,n=a=3Db=2Cc,r='))
  assert.ok(firsts.length >= 2)
  assert.equal(new Set(firsts).size, firsts.length)
})

test('a limited session is renewed on the same connection, and the password is salted once', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const port = await freePorts(1)
  const limited = await falseBroker(t, `127.0.0.1:${port}`, { sessionMs: 1 })
  await cluster.listen({ port, advertise: limited.address })
  const derivations = t.mock.method(crypto.subtle, 'deriveBits')
  const admin = (await reach(t, { brokers: [limited.address], sasl })).admin()
  await until('there are more logins than connections', async () => {
    assert.deepEqual(await admin.listTopics(), [])
    return limited.tokens.length / 2 > limited.connections()
  })
  assert.ok(limited.connections() > 1)
  assert.equal(derivations.mock.callCount(), 1)
})

test('wrong options and flags are refused without showing the password', async (t) => {
  const nobody = await serving(t, (socket) => socket.destroy())
  for (const [option, wrong] of [
    ['sasl', ALICE.password],
    ['sasl.mechanism', { ...sasl, mechanism: 'oauthbearer' }],
    ['sasl.username', { ...sasl, username: undefined }],
    ['sasl.password', { ...sasl, password: `${ALICE.password}\0` }],
    ['sasl.password', { ...sasl, password: ALICE.password.repeat(2000) }],
    ['pass', { ...sasl, pass: ALICE.password }],
  ]) {
    const error = await connectKafka({ brokers: [nobody], sasl: Object(wrong).valueOf() }).catch((error) => error)
    assert.deepEqual(
      [error.name, error.option, error.stack.includes(ALICE.password)],
      ['TabmqOptionError', option, false],
    )
  }
  for (const [flags, sentence] of [
    ['--user alice', '--user: must be NAME:PASSWORD, or NAME with the password in TABMQ_PASSWORD'],
    ['--mechanism plain', '--mechanism: needs --user'],
    ['--user a:b --mechanism md5', "--mechanism: must be 'plain', 'scram-sha-256' or 'scram-sha-512'"],
  ]) {
    const { code, printed } = await pipe(t, ['--to', nobody, ...flags.split(' ')], { TABMQ_PASSWORD: '' })
    assert.deepEqual([code, printed], [2, `tabmq: ${sentence}\n`])
  }
})
