// Real clients log in at tabmq, and get what they get from Apache Kafka 4.4 (compare.mjs).
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { lacksJava } from '../../../support/queues/activemq.mjs'
import { certificate } from '../../../support/network/certificates.mjs'
import { open } from '../../../support/node.mjs'
import { CONFIG, PROGRAMS, USERS, here } from './programs.mjs'

/**
 * @param {string} name
 * @returns {(t: import('node:test').TestContext) => Promise<void>}
 */
const asRecorded = (name) => async (t) => {
  const tls = await certificate(t)
  const [plaintext, sasl, saslTls] = await Promise.all(
    [{}, { users: USERS }, { users: USERS, tls: { cert: tls.cert, key: tls.key } }].map(async (options) => {
      const cluster = await open(t, { brokers: 1, config: CONFIG })
      return (await cluster.listen(options))[0]
    }),
  )
  const printed = await PROGRAMS[name]({ open: plaintext, sasl, saslTls, tls })
  assert.equal(printed, await readFile(here(`${name}.txt`), 'utf8'))
}

const lacksPython = spawnSync('python3', ['-c', 'import ensurepip']).status !== 0 && 'needs Python with venv'

test('requests of SASL and for credentials get the bytes that Kafka sends', asRecorded('conversations'))
test(
  'kafkajs logs in with each mechanism, with and without TLS, or is refused as by Kafka',
  { tags: ['quick'] },
  asRecorded('kafkajs'),
)
test(
  'confluent-kafka logs in and manages a user as with Kafka',
  { skip: lacksPython, tags: ['tools'] },
  asRecorded('confluent'),
)
test(
  'the Java client logs in and manages a user as with Kafka',
  { skip: lacksJava(), tags: ['tools'] },
  asRecorded('java'),
)
