// Each protocol refuses a transaction that would not be atomic. Crashes are tested in
// src/queues/core/tests/queues/transactions.rs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { Peer } from '../../support/queues/amqp1/peer.mjs'
import { fieldsOf, make } from '../../support/queues/amqp1/values.mjs'
import { defer, open } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import { client } from '../../support/queues/queue-ports.mjs'
import { ONE_BROKER, counts, numbers } from '../../support/queues/amqp.mjs'

const TOO_LARGE = /at most 14000 acknowledgements and copies/
const names = numbers(100)
const definitions = {
  queues: names.map((name) => ({ name, durable: true })),
  bindings: names.map((destination) => ({
    source: 'amq.topic',
    destination,
    destination_type: 'queue',
    routing_key: 'all',
  })),
}

/** @param {import('node:test').TestContext} t */
async function fanningOut(t, options = {}) {
  const cluster = await open(t, ONE_BROKER)
  const urls = await cluster.listen({ definitions, ...options })
  const queues = await openQueues(cluster)
  return { urls, lengths: async () => [...new Set(Object.values(await counts(queues)))] }
}

test('AMQP commits 14,000 copies, and stores nothing of a larger transaction', async (t) => {
  const { urls, lengths } = await fanningOut(t, { amqpPort: 0 })
  const { connection } = await client(t, String(urls.amqpUrl))
  /** @param {number} count */
  async function commit(count) {
    const channel = (await connection.createChannel()).on('error', () => {})
    // amqplib has no methods for tx.select and tx.commit.
    const call = (/** @type {number} */ method) => Object(channel).rpc((90 << 16) + method, {}, (90 << 16) + method + 1)
    await call(10)
    for (const text of numbers(count)) channel.publish('amq.topic', 'all', Buffer.from(text), { persistent: true })
    await call(20)
  }

  await assert.rejects(commit(141), TOO_LARGE)
  assert.deepEqual(await lengths(), [0])
  await commit(140)
  assert.deepEqual(await lengths(), [140])
})

for (const stompDialect of ['activemq', 'rabbitmq'])
  test(`STOMP in the dialect ${stompDialect} does the same`, async (t) => {
    const { urls, lengths } = await fanningOut(t, { stompPort: 0, stompDialect })
    /** @param {number} count */
    async function commit(count) {
      const stomp = await Stomp.open(String(urls.stompUrl))
      defer(t, () => stomp.socket.destroy())
      const transaction = 't'
      stomp.write('BEGIN', { transaction })
      for (const text of numbers(count))
        stomp.write('SEND', { destination: '/topic/all', persistent: true, transaction }, text)
      stomp.write('COMMIT', { transaction, receipt: 'commit' })
      const [{ command, headers, body }] = await stomp.take(1)
      return `${command} ${headers.message} ${body}`
    }

    assert.match(await commit(141), TOO_LARGE)
    assert.deepEqual(await lengths(), [0])
    assert.match(await commit(140), /^RECEIPT/)
    assert.deepEqual(await lengths(), [140])
  })

test("ActiveMQ's AMQP 1.0 does the same", async (t) => {
  const { urls, lengths } = await fanningOut(t, { activemqAmqpPort: 0 })
  const peer = new Peer(String(urls.activemqAmqpUrl))
  defer(t, () => peer.socket.destroy())
  await peer.logIn()
  await peer.open({ container: 'test' })
  const coordinator = await peer.sender(make('coordinator', {}))
  const link = await peer.sender('topic://all')
  /** @param {number} count */
  async function commit(count) {
    await coordinator.send({ value: make('declare') })
    const { transaction } = fieldsOf([...coordinator.session.outcomes.values()].at(-1))
    const state = make('transactional', { transaction })
    for (const data of numbers(count)) link.transfer({ header: { durable: true }, data }, { state })
    return coordinator.send({ value: make('discharge', { transaction }) })
  }

  assert.match(await commit(141), TOO_LARGE)
  assert.deepEqual(await lengths(), [0])
  assert.match(await commit(140), /^accepted/)
  assert.deepEqual(await lengths(), [140])
})
