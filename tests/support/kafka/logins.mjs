// What the package's own clients must do with any cluster that wants a login: tabmq, or Apache Kafka.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { inspect } from 'node:util'
import WebSocket from 'ws'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { KafkaJSSASLAuthenticationError, connectKafka, logLevel, mirror } from '../../../dist/sdk/node.js'
import { COMMAND, defer, open, sendTo, until } from '../node.mjs'
import { serving } from '../network/proxy.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

export const MECHANISMS = /** @type {const} */ (['plain', 'scram-sha-256', 'scram-sha-512'])
export const ALICE = { username: 'alice', password: 'down the: rabbit-hole' }
export const USERS = { [ALICE.username]: ALICE.password }
const WRONG = 'through the looking-glass'

/**
 * @param {TestContext} t
 * @param {import('../../../dist/sdk/node.js').ConnectOptions} options
 */
export async function reach(t, options) {
  const kafka = await connectKafka({ logLevel: logLevel.ERROR, ...options })
  defer(t, () => kafka.close())
  return kafka
}

/**
 * Runs `npx tabmq`. Resolves when it has printed an address, or has ended.
 * @param {TestContext} t
 * @param {string[]} flags
 * @param {Record<string, string>} env
 * @param {RegExp} address
 */
async function started(t, flags, env, address) {
  const child = spawn(process.execPath, [COMMAND, ...flags], { env: { ...process.env, ...env } })
  defer(t, () => child.kill('SIGKILL'))
  const command = { printed: '', url: '', code: -1 }
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (command.printed += text))
  void once(child, 'close').then(([code]) => (command.code = code))
  const url = () => address.exec(command.printed)?.[1]
  await until('the command is ready or has ended', () => url() || command.code >= 0)
  return Object.assign(command, { url: url() })
}

/**
 * @param {TestContext} t
 * @param {string[]} flags
 * @param {Record<string, string>} [env]
 */
export const pipe = (t, flags, env = {}) => started(t, ['pipe', ...flags], env, /^ {4}(ws:\S+)$/m)

/**
 * The first values of a topic.
 * @param {import('../../../dist/sdk/node.js').Kafka} kafka
 * @param {string} topic
 * @param {number} count
 */
async function valuesOf(kafka, topic, count) {
  /** @type {string[]} */
  const values = []
  for await (const { message } of kafka.consumer({ topic, from: 'earliest' }))
    if (values.push(message.value.text()) === count) break
  return values
}

/**
 * @param {TestContext} t
 * @param {{ sasl: string, saslTls: string, tls: { cert: string, certFile: string } }} cluster the addresses of a broker
 *   without and with TLS, which has USERS
 */
export async function checkLogins(t, { sasl: address, saslTls, tls }) {
  let topics = 0
  /**
   * Writes and reads more than a connection's window.
   * @param {import('../../../dist/sdk/node.js').Kafka} kafka
   */
  const roundTrip = async (kafka) => {
    const topic = `login-${++topics}`
    const values = ['a', 'b'.repeat(700_000), 'c']
    await kafka.admin().createTopics({ topics: [{ topic, numPartitions: 1 }] })
    await sendTo(kafka.producer(), topic, ...values)
    assert.deepEqual(await valuesOf(kafka, topic, 3), values)
    return topic
  }
  const ways = { 'without TLS': { brokers: [address] }, 'with TLS': { brokers: [saslTls], ssl: { ca: tls.cert } } }
  for (const mechanism of MECHANISMS)
    for (const [way, place] of Object.entries(ways))
      await t.test(`${mechanism} ${way} takes the password, and no other`, async (t) => {
        /** @type {unknown[]} */
        const seen = []
        const logged = {
          logLevel: logLevel.DEBUG,
          logCreator: () => (/** @type {unknown} */ entry) => seen.push(entry),
        }
        const kafka = await reach(t, { ...place, ...logged, sasl: { mechanism, ...ALICE } })
        await roundTrip(kafka)
        for (const wrong of [{ password: WRONG }, { username: 'nobody' }])
          await assert.rejects(
            connectKafka({ ...place, ...logged, sasl: { mechanism, ...ALICE, ...wrong } }),
            (error) => {
              seen.push(error)
              assert.ok(error instanceof KafkaJSSASLAuthenticationError, String(error))
              assert.equal(error.retriable, false)
              assert.match(
                error.message,
                /^SASL \S+ authentication failed: .*(Invalid username or password|invalid credentials)/,
              )
              return true
            },
          )
        const shown = inspect([seen, kafka], { depth: null, showHidden: true, maxArrayLength: null })
        assert.ok(shown.includes('Request Produce') && !shown.includes(ALICE.password) && !shown.includes(WRONG))
      })

  await t.test('without a login, the error names the mechanisms and the option', async () => {
    for (const place of Object.values(ways))
      await assert.rejects(connectKafka(place), {
        name: 'KafkaJSConnectionError',
        retriable: false,
        message: /wants a login \(.*scram-sha-512.*\): set sasl, or start npx tabmq pipe with --user$/,
      })
  })

  await t.test('mirror copies from and to the cluster', async (t) => {
    const kafka = await reach(t, { ...ways['with TLS'], sasl: { mechanism: 'scram-sha-512', ...ALICE } })
    const own = await open(t, { brokers: 1, config: {} })
    assert.deepEqual(await mirror({ from: kafka, to: own, topics: [await roundTrip(kafka)] }), { records: 3 })
    await sendTo(own.kafka().producer(), 'copied', 'x')
    await mirror({ from: own, to: kafka, topics: ['copied'] })
    assert.deepEqual(await valuesOf(kafka, 'copied', 1), ['x'])
  })

  await t.test('a queue server keeps its journal in the cluster', async (t) => {
    const sasl = /** @type {const} */ ({ mechanism: 'scram-sha-512', ...ALICE })
    const options = { journal: saslTls, ssl: { ca: tls.cert }, sasl }
    await assert.rejects(openQueues({ ...options, sasl: { ...sasl, password: WRONG } }), /authentication failed/)
    const queues = await openQueues({
      ...options,
      definitions: { queues: [{ name: 'orders', vhost: '/', durable: true }] },
    })
    await queues.kill()
    const flags = [
      '--journal',
      saslTls,
      '--journal-tls',
      '--journal-user',
      'alice',
      '--amqp-port',
      '0',
      '--management-port',
      '0',
    ]
    const env = { TABMQ_JOURNAL_PASSWORD: ALICE.password, NODE_EXTRA_CA_CERTS: tls.certFile }
    const { url, printed } = await started(t, flags, env, /the management API is at (\S+)/)
    assert.ok(url && !printed.includes(ALICE.password), printed)
    const response = await fetch(`${url}/api/queues/%2F/orders`, {
      headers: { authorization: `Basic ${btoa('guest:guest')}` },
    })
    assert.equal(response.status, 200)
  })

  await t.test('npx tabmq pipe logs in for its pages, unless they do so themselves', async (t) => {
    const commands = await Promise.all([
      pipe(t, ['--to', address, '--user', `alice:${ALICE.password}`]),
      pipe(t, ['--to', saslTls, '--tls', '--user', 'alice', '--mechanism', 'plain'], {
        TABMQ_PASSWORD: ALICE.password,
        NODE_EXTRA_CA_CERTS: tls.certFile,
      }),
    ])
    for (const command of commands) {
      const { url } = command
      await roundTrip(await reach(t, { url }))
      await assert.rejects(connectKafka({ url, sasl: { mechanism: 'plain', ...ALICE, password: WRONG } }), {
        name: 'KafkaJSSASLAuthenticationError',
      })
      assert.ok(!command.printed.includes(ALICE.password))
    }
  })

  await t.test('npx tabmq pipe ends with a wrong password', async (t) => {
    const { code, printed } = await pipe(t, ['--to', address, '--user', `alice:${WRONG}`])
    assert.match(printed, /^tabmq: SASL SCRAM-SHA-256 authentication failed: .* \(--user\)\n$/)
    assert.deepEqual([code, printed.includes(WRONG)], [1, false])
  })

  await t.test(
    'through a pipe without a login, a page with one reaches the brokers that the cluster names',
    async (t) => {
      // The cluster calls itself 127.0.0.1.
      const command = await pipe(t, ['--to', address.replace('127.0.0.1', 'localhost')])
      const { url } = command
      await assert.rejects(connectKafka({ url }), { message: /wants a login/ })
      await roundTrip(await reach(t, { url, sasl: { mechanism: 'scram-sha-512', ...ALICE } }))
      assert.match(command.printed, /warning: the cluster wants a login .* each page must pass sasl/)
      assert.doesNotMatch(command.printed, /can't be reached/)

      let connections = 0
      const [host, port] = (await serving(t, () => connections++)).split(':')
      const page = new WebSocket(url)
      defer(t, () => page.terminate())
      await once(page, 'message')
      page.send(JSON.stringify({ type: 'connect', id: 1, host, port: Number(port) }))
      const [told] = await once(page, 'message')
      assert.deepEqual([JSON.parse(told).reason, connections], ['it is no broker of the cluster', 0])
    },
  )
}
