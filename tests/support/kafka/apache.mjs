// Runs Apache Kafka until the end of a test.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connectKafka } from '../../../dist/sdk/node.js'
import { certificate } from '../network/certificates.mjs'
import { defer, freePorts, fromRoot } from '../node.mjs'

export { startManagedKafka } from './managed-kafka.mjs'

export const SCRIPT = fromRoot('scripts/unix/kafka-tools.sh')
const SECURITY = 'org.apache.kafka.common.security'

/**
 * Resolves with the address of the first broker, or with null if Kafka is not to be had here.
 * @param {import('node:test').TestContext} t
 * @param {{ brokers?: number, configs?: string[], features?: string[], version?: string }} [options] configs and
 *   features: `name=value`
 */
export async function startKafka(t, { brokers = 1, configs = [], features = [], version } = {}) {
  const first = await freePorts(2 * brokers)
  const ports = Array.from({ length: brokers }, (_, at) => first + 2 * at)
  const voters = `controller.quorum.voters=${ports.map((port, at) => `${at + 1}@127.0.0.1:${port + 1}`)}`
  const [address] = await Promise.all(
    ports.map((port, at) =>
      startBroker(t, port, version, [
        `node.id=${at + 1}`,
        voters,
        `advertised.listeners=CLIENTS://127.0.0.1:${port}`,
        ...configs,
        ...features.map((feature) => `--feature=${feature}`),
      ]),
    ),
  )
  return address
}

/**
 * Runs one broker whose users log in with PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. Resolves with the addresses of its
 * listeners (PLAINTEXT, SASL_PLAINTEXT and SASL_SSL) and its certificate, or with null if Kafka is not to be had here.
 * @param {import('node:test').TestContext} t
 * @param {object} options
 * @param {Record<string, string>} options.users passwords by name, in ASCII without commas, quotes and backslashes
 * @param {string} [options.brokerUser] the user as whom the broker logs in at itself and its controller. Without it
 *   the broker is User:ANONYMOUS, whom an authorizer then can't restrict.
 * @param {string[]} [options.configs]
 */
export async function startKafkaWithLogins(t, { users, brokerUser, configs = [] }) {
  const port = await freePorts(4)
  const [open, controller, sasl, saslTls] = [0, 1, 2, 3].map((at) => `127.0.0.1:${port + at}`)
  const tls = await certificate(t)
  const listeners = `CLIENTS://${open},SASL_PLAINTEXT://${sasl},SASL_SSL://${saslTls}`
  const logins = Object.entries(users)
  const passwords = logins.map(([name, password]) => `user_${name}="${password}"`).join(' ')
  const scrams = ['SCRAM-SHA-256', 'SCRAM-SHA-512']
  const ownLogin = brokerUser ? `username="${brokerUser}" password="${users[brokerUser]}" ` : ''
  const plain = `plain.sasl.jaas.config=${SECURITY}.plain.PlainLoginModule required ${ownLogin}${passwords};`
  const asBrokerUser = [
    'inter.broker.listener.name=SASL_PLAINTEXT',
    'sasl.mechanism.inter.broker.protocol=PLAIN',
    'sasl.mechanism.controller.protocol=PLAIN',
    'listener.name.controller.sasl.enabled.mechanisms=PLAIN',
    `listener.name.controller.${plain}`,
  ]
  const controllerProtocol = brokerUser ? 'SASL_PLAINTEXT' : 'PLAINTEXT'
  const isRunning = await startBroker(t, port, undefined, [
    `listeners=${listeners},CONTROLLER://${controller}`,
    `advertised.listeners=${listeners}`,
    `listener.security.protocol.map=CLIENTS:PLAINTEXT,CONTROLLER:${controllerProtocol},SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL`,
    ...(brokerUser ? asBrokerUser : []),
    `sasl.enabled.mechanisms=PLAIN,${scrams}`,
    ...['listener.name.sasl_plaintext', 'listener.name.sasl_ssl'].flatMap((listener) => [
      `${listener}.${plain}`,
      ...scrams.map(
        (scram) => `${listener}.${scram.toLowerCase()}.sasl.jaas.config=${SECURITY}.scram.ScramLoginModule required;`,
      ),
    ]),
    ...scrams.flatMap((scram) =>
      logins.map(([name, password]) => `--add-scram=${scram}=[name=${name},password=${password}]`),
    ),
    'ssl.keystore.type=PEM',
    `ssl.keystore.key=${tls.key.replaceAll('\n', '\\n')}`,
    `ssl.keystore.certificate.chain=${tls.cert.replaceAll('\n', '\\n')}`,
    ...configs,
  ])
  return isRunning ? { open, sasl, saslTls, tls } : null
}

/**
 * @param {import('node:test').TestContext} t
 * @param {number} port
 * @param {string | undefined} version
 * @param {string[]} configs
 */
async function startBroker(t, port, version, configs) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-kafka-'))
  const child = spawn(SCRIPT, ['Broker.java', String(port), folder, ...configs], {
    env: { ...process.env, KAFKA_VERSION: version },
  })
  const closed = once(child, 'close')
  defer(t, async () => {
    child.kill('SIGKILL')
    await closed
    await rm(folder, { recursive: true })
  })
  const printed = { out: '', err: '' }
  child.stdout.on('data', (text) => (printed.out += text))
  child.stderr.on('data', (text) => (printed.err += text))
  const address = `127.0.0.1:${port}`
  // The first run downloads Kafka.
  for (;;) {
    if (printed.out === 'SKIPPED\n') {
      t.diagnostic(printed.err)
      return null
    }
    assert.equal(child.exitCode ?? child.signalCode, null, printed.err)
    const kafka = await connectKafka({ brokers: [address] }).catch(() => null)
    await kafka?.close()
    if (kafka) return address
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
}
