// The queue server with its journal and its streams in Apache Kafka.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { connectKafka, migrate } from '../../../../dist/sdk/node.js'
import { channelOf, drain, numbers, openShop, publish } from '../../../package/amqp/tools.mjs'
import { startKafka, startManagedKafka } from '../../../support/apache.mjs'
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
  await assert.rejects(publish(fenced, 'orders', ['late']))
  assert.deepEqual(await drain(await channelOf(t, second), 'orders'), texts)
  const start = async () => Number((await kafka.admin().fetchTopicOffsets('__queues'))[0].low)
  await until('the journal is trimmed', async () => (await start()) > 100)

  await second.api('PUT', '/api/queues/%2F/events', { durable: true, arguments: { 'x-queue-type': 'stream' } })
  await second.api('PUT', '/api/queues/%2F/work', { durable: true, arguments: { 'x-kafka-topic': 'events' } })
  const channel = await channelOf(t, second)
  await publish(channel, 'events', ['of AMQP'])
  await kafka.producer().send({ topic: 'events', messages: [{ value: 'of Kafka' }] })
  /** @type {string[]} */ const streamed = []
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

test('the queue server needs only the documented permissions on a managed Kafka', { timeout: 300_000 }, async (t) => {
  const kafka = await startManagedKafka(t, { brokers: 3 })
  if (!kafka) return t.skip('Apache Kafka needs a JDK, Maven and its registry')
  const warn = t.mock.method(console, 'warn', () => {})
  const warned = (/** @type {RegExp} */ pattern) =>
    until(`a warning matches ${pattern}`, () => warn.mock.calls.some((call) => pattern.test(call.arguments[0])))
  const open = async () => {
    const queues = await openQueues({ journal: kafka.brokers, sasl: kafka.sasl('app') })
    defer(t, () => queues.close())
    return queues
  }
  /** @param {string[]} allow */
  const onJournal = (...allow) => ({ topic: '__queues', allow })
  const id = { transactionalId: 'tabmq-queues', allow: ['Write'] }
  const stream = { arguments: { 'x-queue-type': 'stream' } }
  const unchecked = await connectKafka({ brokers: kafka.open })
  defer(t, () => unchecked.close())
  /** @param {string} topic */
  const create = (topic, numPartitions = 1) =>
    unchecked.admin().createTopics({ topics: [{ topic, numPartitions, replicationFactor: 3 }] })
  const deleteJournal = async () => {
    await kafka.admin.deleteTopics({ topics: ['__queues'] })
    await until('it is gone', async () => !(await kafka.admin.listTopics()).includes('__queues'))
  }

  await t.test('each missing permission ends the start, and is named', async () => {
    await kafka.grant('app', id)
    await assert.rejects(open(), /TOPIC_AUTHORIZATION_FAILED.* Describe on the topic __queues/)
    await kafka.grant('app', onJournal('Read', 'Write', 'DescribeConfigs'))
    await assert.rejects(open(), /TOPIC_AUTHORIZATION_FAILED.* Create on the topic __queues/)
    await kafka.grant('app', onJournal('Create'))
    const running = await open()
    await kafka.revoke('app', onJournal('Create'))
    await running.close()
    for (const operation of ['Read', 'Write', 'DescribeConfigs']) {
      await kafka.revoke('app', onJournal(operation))
      await assert.rejects(open(), new RegExp(`TOPIC_AUTHORIZATION_FAILED.* ${operation} on the topic __queues`))
      await kafka.grant('app', onJournal(operation))
    }
    await kafka.revoke('app', id)
    await assert.rejects(open(), /TRANSACTIONAL_ID_AUTHORIZATION_FAILED.* Write on the transactional id tabmq-queues/)
    await kafka.grant('app', id)
  })

  await t.test('the topics have what the policy allows, and the journal works without being trimmed', async () => {
    await warned(/segment.bytes=52428800 instead of segment.bytes=1048576, .*must be at least 52428800/)
    await warned(/instead of compression.type=producer, .*'compression.type' can't be set/)
    const { topics } = await kafka.admin.fetchTopicMetadata({ topics: ['__queues'] })
    assert.deepEqual(
      topics[0].partitions.map(({ replicas }) => replicas.length),
      [3],
    )
    const queues = await open()
    const channel = await channelOf(t, queues)
    await channel.assertQueue('orders')
    const texts = ['small', 'large'.padEnd(3 << 20)]
    await publish(channel, 'orders', texts)
    await warned(/Delete on the topic __queues/)
    assert.deepEqual(await drain(channel, 'orders'), texts)

    for (const topic of ['hidden', 'given']) await create(topic)
    await kafka.grant('app', { topic: 'given', allow: ['Read', 'Write'] })
    await kafka.grant('app', { topic: 'events', allow: ['Create', 'Read', 'Write'] })
    for (const name of ['given', 'events']) {
      await channel.assertQueue(name, stream)
      await channel.assertQueue(`${name}-work`, { arguments: { 'x-kafka-topic': name } })
      await publish(channel, name, ['one'])
      await until('the queue has it', async () => (await channel.checkQueue(`${name}-work`)).messageCount === 1)
    }
    await warned(/the topic events has max.message.bytes=8388608 instead of/)
    await channel.assertQueue('blind', { arguments: { 'x-kafka-topic': 'hidden' } })
    await warned(/Read on the topic hidden/)
    await channel.deleteQueue('events')
    await warned(/Delete on the topic events/)
    await assert.rejects(channel.assertQueue('denied', stream), /Create on the topic denied/)
    await queues.close()
  })

  await t.test('a topic that somebody else has created is checked', async () => {
    await deleteJournal()
    await create('__queues', 2)
    /** @param {Record<string, string>} configs @param {RegExp} [error] */
    const withConfigs = async (configs, error) => {
      const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }))
      await kafka.admin.alterConfigs({ validateOnly: false, resources: [{ type: 2, name: '__queues', configEntries }] })
      // A broker learns of the change a moment later.
      const outcome = () => open().then((queues) => queues.close().then(() => 'started'), String)
      await until(`the start ends with ${error}`, async () => (error ?? /^started$/).test(await outcome()))
    }
    await withConfigs({}, /retention.ms=3600000, which would delete messages/)
    await withConfigs({ 'cleanup.policy': 'compact' }, /max.message.bytes=262144/)
    await withConfigs({ 'cleanup.policy': 'compact', 'max.message.bytes': '1048588' })
    await warned(/has 2 partitions/)
  })

  await t.test('a migration creates the journal as the server would, and the server goes on with it', async (t) => {
    await deleteJournal()
    const { cluster, queues } = await openShop(t)
    const channel = await channelOf(t, queues)
    const texts = ['acked', 'large'.padEnd(3 << 20), 'last']
    await publish(channel, 'orders', texts)
    await channel.get('orders', { noAck: true })
    await channel.assertQueue('barrier')
    const to = await connectKafka({ brokers: kafka.brokers, sasl: kafka.sasl('migrator') })
    defer(t, () => to.close())
    const { missingPermissions } = await migrate({ from: cluster, to, dryRun: true })
    assert.deepEqual(
      missingPermissions.flatMap(({ name, operation }) => (name === '__queues' ? operation : [])),
      ['Read', 'Write', 'DescribeConfigs', 'Create'],
    )
    await kafka.grant('migrator', onJournal('Read', 'Write', 'DescribeConfigs', 'Create'))
    await kafka.grant('migrator', { group: 'tabmq-migrate.*', allow: ['Read'] })
    await kafka.grant('migrator', { transactionalId: 'tabmq-migrate.*', allow: ['Write'] })
    const { warnings } = await migrate({ from: cluster, to })
    assert.match(warnings.join('\n'), /segment.bytes=52428800 instead of segment.bytes=1048576/)
    assert.deepEqual(await drain(await channelOf(t, await open()), 'orders'), texts.slice(1))
  })
})
