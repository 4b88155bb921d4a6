// The package's clients log in to Apache Kafka.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connectKafka, logLevel } from '../../../dist/sdk/node.js'
import { startKafkaWithLogins } from '../../support/kafka/apache.mjs'
import { ALICE, USERS, checkLogins, pipe, reach } from '../../support/kafka/logins.mjs'
import { sendTo, until } from '../../support/node.mjs'

const SESSION_MS = 3000

test('the clients log in to Apache Kafka', { timeout: 240_000 }, async (t) => {
  const apache = await startKafkaWithLogins(t, { users: USERS, configs: [`connections.max.reauth.ms=${SESSION_MS}`] })
  if (!apache) return t.skip('Apache Kafka needs a JDK, Maven and its registry')
  await checkLogins(t, apache)

  await t.test('a listener without SASL is named as such', () =>
    assert.rejects(connectKafka({ brokers: [apache.open], sasl: { mechanism: 'plain', ...ALICE } }), {
      name: 'KafkaJSSASLAuthenticationError',
      message: /this listener takes no login$/,
    }),
  )

  await t.test('connections outlive their sessions, and each record is written and read once', async (t) => {
    const { url } = await pipe(t, ['--to', apache.sasl, '--user', `alice:${ALICE.password}`])
    const sasl = /** @type {const} */ ({ mechanism: 'scram-sha-256', ...ALICE })
    const runs = Object.entries({ tcp: { brokers: [apache.sasl], sasl }, pipe: { url } }).map(
      async ([topic, place]) => {
        /** Each connection begins with ApiVersions. */
        let connections = 0
        const kafka = await reach(t, {
          ...place,
          logLevel: logLevel.DEBUG,
          logCreator: () => (entry) => (connections += Number(entry.log.message.startsWith('Request ApiVersions'))),
        })
        await kafka.admin().createTopics({ topics: [{ topic, numPartitions: 1 }] })
        // Without idempotence, a request that is sent twice would show.
        const producer = kafka.producer({ idempotent: false })
        /** @type {string[]} */
        const sent = []
        const send = () => {
          const value = `${sent.length}`.padEnd(2000)
          sent.push(value)
          return sendTo(producer, topic, value)
        }
        /** @type {string[]} */
        const read = []
        const consumer = kafka.consumer({ topic, from: 'earliest' })
        await consumer.run({ eachMessage: async ({ message }) => void read.push(message.value.text()) })
        await send()
        await until('the first record is read', () => read.length > 0)
        const opened = connections
        for (const end = performance.now() + 2.5 * SESSION_MS; performance.now() < end;)
          await Promise.all([send(), send()])
        assert.equal(connections, opened)
        assert.equal((await kafka.admin().fetchTopicOffsets(topic))[0].high, `${sent.length}`)
        await until('all records are read', () => read.length >= sent.length)
        assert.deepEqual(read, sent)
      },
    )
    await Promise.all(runs)
  })
})
