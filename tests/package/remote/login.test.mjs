// The package's clients log in to tabmq's own ports.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logLevel } from '../../../dist/sdk/node.js'
import { certificate } from '../../support/network/certificates.mjs'
import { ALICE, USERS, checkLogins, pipe, reach } from '../../support/kafka/logins.mjs'
import { freePorts, kafkajs, open, sendTo } from '../../support/node.mjs'

const ONE = { brokers: 1, config: {} }

test('the clients log in to tabmq', async (t) => {
  const tls = await certificate(t)
  const [[sasl], [saslTls]] = await Promise.all([
    open(t).then((cluster) => cluster.listen({ users: USERS })),
    open(t, ONE).then((cluster) => cluster.listen({ users: USERS, tls: { cert: tls.cert, key: tls.key } })),
  ])
  await checkLogins(t, { sasl, saslTls, tls })
})

test('when the password has changed, waiting and later calls are refused, also behind npx tabmq pipe', async (t) => {
  const port = await freePorts(1)
  const cluster = await open(t, ONE)
  const brokers = await cluster.listen({ port, users: USERS })
  const { url } = await pipe(t, ['--to', brokers[0], '--user', `alice:${ALICE.password}`])
  const clients = []
  for (const place of [{ brokers, sasl: /** @type {const} */ ({ mechanism: 'plain', ...ALICE }) }, { url }]) {
    const kafka = await reach(t, { ...place, logLevel: logLevel.NOTHING })
    const producer = kafka.producer()
    await sendTo(producer, 'orders', 'first')
    const consumer = kafka.consumer({ topic: 'orders', from: 'earliest' })
    const crashed = new Promise((_, reject) =>
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error)),
    )
    crashed.catch(() => {})
    await consumer.run({ eachMessage: async () => {} })
    clients.push({ kafka, producer, crashed })
  }
  await cluster.close()
  const refusal = { name: 'KafkaJSSASLAuthenticationError', retriable: false }
  const waiting = clients
    .flatMap(({ producer, crashed }) => [sendTo(producer, 'orders', 'second'), crashed])
    .map((call) => assert.rejects(call, refusal))
  await (await open(t, ONE)).listen({ port, users: { alice: 'another' } })
  await Promise.all(waiting)
  for (const { kafka } of clients) await assert.rejects(kafka.admin().listTopics(), refusal)
})

test('the object `sasl` may be one that kafkajs has used', async (t) => {
  const brokers = await (await open(t, ONE)).listen({ users: USERS })
  const sasl = /** @type {const} */ ({ mechanism: 'plain', ...ALICE })
  const admin = kafkajs(brokers, { sasl }).admin()
  await admin.connect()
  await admin.disconnect()
  assert.deepEqual(await (await reach(t, { brokers, sasl })).admin().listTopics(), [])
})
