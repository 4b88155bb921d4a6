// An app with queues whose date is set back, and whose computer then sleeps. It throws if anything goes wrong.
import assert from 'node:assert/strict'
import amqplib from 'amqplib'
import { createCluster } from '../../../../dist/sdk/node.js'
import { until } from '../../../support/node.mjs'
import { moveDate } from './wall-clock.cjs'

const HOUR = 3_600_000

const cluster = await createCluster({ brokers: 1, profile: 'lab' })
const { amqpUrl } = await cluster.listen({ amqpPort: 0 })
const connection = await amqplib.connect(String(amqpUrl))
const channel = await connection.createConfirmChannel()
const dying = { deadLetterExchange: '', deadLetterRoutingKey: 'dead' }
await channel.assertQueue('dead')
await channel.assertQueue('hour', { ...dying, messageTtl: HOUR })
for (const queue of ['short', 'week']) await channel.assertQueue(queue, dying)
const dead = []
await channel.consume('dead', ({ content }) => dead.push(String(content)), { noAck: true })
const publish = (queue, text, expiration) =>
  channel.sendToQueue(queue, Buffer.from(text), { persistent: true, expiration })

/** The texts that have expired by now. */
async function expired() {
  publish('short', 'short', 50)
  await until('a short TTL ends', () => dead.includes('short'))
  return dead.splice(0).filter((text) => text !== 'short')
}

// The broker gets a batch from its future, and does not know that the clock was set back.
moveDate(8)
await cluster.kill(1)
publish('hour', 'from before')
await (await connection.createChannel()).close()
moveDate(-8)
await cluster.start(1)
await channel.waitForConfirms()
publish('hour', 'set back')
publish('week', 'week', 168 * HOUR)
assert.deepEqual(await expired(), [])

moveDate(16)
await until('sleep ends the TTLs of an hour', () => dead.length >= 2)
publish('hour', 'after sleep')
assert.deepEqual(await expired(), ['from before', 'set back'])

await connection.close()
await cluster.close()
