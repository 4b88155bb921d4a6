// The queue server with its journal and its streams in Apache Kafka.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { CHANNEL_CLOSED, channelOf, drain, numbers, publish } from '../../../support/queues/amqp.mjs'
import { startKafka } from '../../../support/kafka/apache.mjs'
import { defer, until } from '../../../support/node.mjs'

test('the queue server works with Apache Kafka', { timeout: 300_000 }, async (t) => {
  const journal = await startKafka(t)
  if (!journal) return t.skip('Apache Kafka needs a JDK, Maven and its registry')
  const kafka = await connectKafka({ brokers: [journal] })
  defer(t, () => kafka.close())
  const open = async () => {
    const queues = await openQueues({ journal, cacheBytes: 1 << 20 })
    defer(t, () => queues.close())
    return queues
  }

  const first = await open()
  await first.api('PUT', '/api/queues/%2F/orders', { durable: true })
  const texts = numbers(60).map((number) => number.padEnd(100_000))
  const fenced = await channelOf(t, first)
  await publish(fenced, 'orders', texts)
  const second = await open()
  await assert.rejects(publish(fenced, 'orders', ['late']), CHANNEL_CLOSED)
  assert.deepEqual(await drain(await channelOf(t, second), 'orders'), texts)
  const start = async () => Number((await kafka.admin().fetchTopicOffsets('__queues'))[0].low)
  await until('the journal is trimmed', async () => (await start()) > 100)

  await second.api('PUT', '/api/queues/%2F/events', { durable: true, arguments: { 'x-queue-type': 'stream' } })
  await second.api('PUT', '/api/queues/%2F/work', { durable: true, arguments: { 'x-kafka-topic': 'events' } })
  const channel = await channelOf(t, second)
  await publish(channel, 'events', ['of AMQP'])
  await kafka.producer().send({ topic: 'events', messages: [{ value: 'of Kafka' }] })
  /** @type {string[]} */
  const streamed = []
  await channel.prefetch(10)
  await channel.consume('events', (message) => streamed.push(String(message?.content)), {
    arguments: { 'x-stream-offset': 'first' },
  })
  await until('the stream is read', () => streamed.length === 2)
  assert.deepEqual(streamed, ['of AMQP', 'of Kafka'])
  await until('the queue has both', async () => (await channel.checkQueue('work')).messageCount === 2)
  assert.deepEqual(await drain(channel, 'work'), streamed)
  await channel.deleteQueue('events')

  await kafka.admin().deleteTopics({ topics: ['__queues'] })
  await until('the server notices', () => second.state === 'failed')
})
