// Programs that log in, and print lines of the form `what: result`. NAME.txt has what each prints with Apache Kafka
// 4.4.
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { SCRIPT } from '../../../support/kafka/apache.mjs'
import { fromRoot, kafkajs } from '../../../support/node.mjs'
import { conversations } from './conversations.mjs'

/**
 * The addresses of PLAINTEXT, SASL_PLAINTEXT and SASL_SSL.
 * @typedef {object} Listeners
 * @property {string} open
 * @property {string} sasl
 * @property {string} saslTls
 * @property {{ cert: string, certFile: string }} tls
 */

export const USERS = { alice: 'alice-secret', bob: 'bob-secret' }
export const CONFIG = { 'offsets.topic.num.partitions': 1, 'group.initial.rebalance.delay.ms': 0 }
const PYTHON = fromRoot('target/confluent-kafka-2.17.0')

/** @param {string} name */
export const here = (name) => fileURLToPath(new URL(name, import.meta.url))
/**
 * @param {string} command
 * @param {string[]} words
 */
const run = async (command, ...words) => (await promisify(execFile)(command, words, { timeout: 300_000 })).stdout

/** @param {Listeners} listeners */
async function withKafkajs({ sasl, saslTls, tls }) {
  const logins = { right: ['alice', USERS.alice], wrong: ['alice', USERS.bob], unknown: ['nobody', USERS.alice] }
  const lines = []
  for (const ssl of [undefined, { ca: tls.cert }])
    for (const mechanism of /** @type {const} */ (['plain', 'scram-sha-256', 'scram-sha-512']))
      for (const [kind, [username, password]] of Object.entries(logins)) {
        const name = `${mechanism}-${ssl ? 'tls' : 'tcp'}-${kind}`
        const login = /** @type {import('kafkajs').SASLOptions} */ ({ mechanism, username, password })
        const kafka = kafkajs([ssl ? saslTls : sasl], { ssl, sasl: login, ...(kind !== 'right' && { retry: ONCE }) })
        lines.push(write(kafka, `kafkajs-${name}`).then((result) => `${name}: ${result}\n`))
      }
  return (await Promise.all(lines)).join('')
}

const ONCE = { retries: 0 }

/**
 * @param {import('kafkajs').Kafka} kafka
 * @param {string} topic
 */
async function write(kafka, topic) {
  const admin = kafka.admin()
  const producer = kafka.producer({ createPartitioner: () => () => 0 })
  try {
    await admin.connect()
    await producer.connect()
    await producer.send({ topic, messages: [{ value: 'x'.repeat(700_000) }] })
    return `the log ends at ${(await admin.fetchTopicOffsets(topic))[0].high}`
  } catch (error) {
    return `${error.name} ${error.message}`
  } finally {
    await Promise.all([admin.disconnect(), producer.disconnect()])
  }
}

/** @param {Listeners} listeners */
async function withConfluent({ sasl, saslTls, tls }) {
  if (!existsSync(`${PYTHON}/ready`)) {
    await run('python3', '-m', 'venv', PYTHON)
    await run(`${PYTHON}/bin/pip`, 'install', 'confluent-kafka==2.17.0')
    await run('touch', `${PYTHON}/ready`)
  }
  return run(`${PYTHON}/bin/python`, here('confluent.py'), sasl, saslTls, tls.certFile)
}

/** @type {Record<string, (listeners: Listeners) => Promise<string>>} */
export const PROGRAMS = {
  conversations,
  kafkajs: withKafkajs,
  confluent: withConfluent,
  java: ({ sasl, saslTls, tls }) => run(SCRIPT, here('Logins.java'), sasl, saslTls, tls.certFile),
}
