// The package's clients with older releases of Apache Kafka, and with a new one whose features are off.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { test } from 'node:test'
import { ConfigResourceTypes, connectKafka, logLevel, mirror } from '../../../../dist/sdk/node.js'
import { startKafka } from '../../../support/kafka/apache.mjs'
import { defer, open, sendTo, until } from '../../../support/node.mjs'
import { pass, serving } from '../../../support/network/proxy.mjs'

/** @typedef {import('../../../../dist/sdk/node.js').RemoteKafka} RemoteKafka */

const PRODUCE = 0
const RELEASES = [
  { version: '3.0.2' },
  { version: '3.5.2' },
  { version: '3.9.2' },
  { version: '4.4.0', features: ['transaction.version=1', 'group.version=0', 'share.version=0'] },
]

/**
 * The committed values of a topic. They end with one that is sent now, so an open transaction would keep this waiting.
 * @param {RemoteKafka} kafka
 * @param {string} topic
 */
async function committed(kafka, topic) {
  const end = crypto.randomUUID()
  await sendTo(kafka.producer(), topic, end)
  /** @type {string[]} */
  const values = []
  for await (const { message } of kafka.consumer({ topic, from: 'earliest', signal: AbortSignal.timeout(60_000) })) {
    if (message.value.text() === end) return values
    values.push(message.value.text())
  }
  assert.fail(`a transaction hangs in ${topic}, after ${values}`)
}

for (const { version, features } of RELEASES)
  test(`Kafka ${version} ${features ?? ''}`, { timeout: 600_000 }, async (t) => {
    /**
     * Gets the next Produce in the place of the broker.
     * @type {((request: Buffer) => void) | null}
     */
    let catchProduce = null
    let broker = '127.0.0.1:0'
    const passes = (/** @type {number} */ api, /** @type {Buffer} */ request) => {
      if (api !== PRODUCE || !catchProduce) return true
      catchProduce(request)
      return false
    }
    const proxy = await serving(t, (socket) => pass(socket, broker, { passes }))
    broker = await startKafka(t, { version, features, configs: [`advertised.listeners=CLIENTS://${proxy}`] })
    assert.ok(broker, 'Kafka is not to be had here')
    const kafka = await connectKafka({ brokers: [proxy], logLevel: logLevel.NOTHING })
    defer(t, () => kafka.close())
    const admin = kafka.admin()
    await admin.createTopics({ topics: ['orders', 'late'].map((topic) => ({ topic, numPartitions: 1 })) })

    await t.test('transactions commit and abort records and offsets, also after a failure', async () => {
      const producer = kafka.producer({ transactionalId: 'shop' })
      for (const [offset, end] of /** @type {const} */ (['commit', 'abort', 'fail', 'commit', 'abort']).entries()) {
        const transaction = await producer.transaction()
        await sendTo(transaction, 'orders', `${end} ${offset}`)
        const topics = [{ topic: 'orders', partitions: [{ partition: 0, offset: String(offset) }] }]
        await transaction.sendOffsets({ consumerGroupId: 'readers', topics })
        if (end === 'fail')
          await assert.rejects(sendTo(transaction, 'orders', 'x'.repeat(2e6)), { type: 'MESSAGE_TOO_LARGE' })
        await transaction[end === 'commit' ? end : 'abort']()
      }
      assert.deepEqual(await committed(kafka, 'orders'), ['commit 0', 'commit 3'])
      const consumer = kafka.consumer({ groupId: 'readers' })
      await consumer.subscribe({ topics: ['orders'] })
      // The group goes on at the offset of the last committed transaction.
      for await (const { message } of consumer) {
        assert.equal(message.value.text(), 'commit 3')
        break
      }
    })

    await t.test('a record that arrives after its transaction was aborted blocks nobody', async () => {
      const producer = kafka.producer({ transactionalId: 'slow' })
      const transaction = await producer.transaction()
      await sendTo(transaction, 'late', 'aborted')
      /** @type {Buffer[]} */
      const caught = []
      catchProduce = (request) => caught.push(request)
      const sent = transaction.send({ topic: 'late', messages: [{ value: 'late' }], timeout: 1000 })
      await assert.rejects(sent, { name: 'KafkaJSRequestTimeoutError' }).finally(() => (catchProduce = null))
      await transaction.abort()
      const socket = connect(Number(broker.split(':')[1]), '127.0.0.1')
      socket.write(caught[0])
      await once(socket, 'data')
      socket.destroy()
      assert.deepEqual(await committed(kafka, 'late'), [])
      const next = await producer.transaction()
      await sendTo(next, 'late', 'next')
      await next.commit()
      assert.equal((await committed(kafka, 'late')).at(-1), 'next')
    })

    await t.test('topics with transactions are copied from it and to it', async () => {
      const all = await committed(kafka, 'orders')
      const { offsetsKept } = await kafka.importTopic('imported', await kafka.exportTopic('orders'))
      assert.ok(offsetsKept)
      assert.deepEqual((await committed(kafka, 'imported')).slice(0, -1), all)
      const cluster = await open(t, { brokers: 1, config: {} })
      assert.deepEqual(await mirror({ from: kafka, to: cluster, topics: ['orders'] }), { records: all.length + 1 })
      await sendTo(cluster.kafka().producer(), 'copied', 'a', 'b')
      for (const records of [2, 0])
        assert.deepEqual(await mirror({ from: cluster, to: kafka, topics: ['copied'] }), { records })
      assert.deepEqual(await committed(kafka, 'copied'), ['a', 'b'])
    })

    await t.test('each call works, or says what it needs', async () => {
      const topic = 'orders'
      const run = async (/** @type {Pick<ReturnType<RemoteKafka['shareConsumer']>, 'subscribe' | 'run'>} */ member) => {
        await member.subscribe({ topics: [topic] })
        await member.run({ eachMessage: async () => {} })
      }
      const configsOf = (/** @type {number} */ type, /** @type {string} */ name) =>
        admin.describeConfigs({ resources: [{ type, name }] })
      const retention = { name: 'retention.ms', value: '99999999' }
      const voter = { voterId: 9, voterDirectoryId: crypto.randomUUID() }
      /**
       * The first release that serves a call; none if it needs a feature, too.
       * @type {[string, () => Promise<unknown>][]}
       */
      const calls = [
        ['3.0', () => admin.describeCluster()],
        ['3.3', () => admin.describeQuorum()],
        ['3.0', () => admin.describeTopics()],
        ['3.0', () => admin.describeLogDirs(1)],
        ['3.0', () => admin.fetchTopicOffsetsByTimestamp(topic, 0)],
        ['3.0', () => admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '1' }] })],
        ['3.0', () => admin.createPartitions({ topicPartitions: [{ topic: 'late', count: 2 }] })],
        ['3.0', () => admin.deleteTopics({ topics: ['imported'] })],
        ['3.0', () => configsOf(ConfigResourceTypes.BROKER, '1')],
        ['3.0', () => admin.alterConfigs({ resources: [{ type: 2, name: topic, configEntries: [retention] }] })],
        ['3.0', () => admin.listPartitionReassignments()],
        ['3.1', () => admin.electLeaders({ topics: [{ topic, partitions: [0] }] })],
        ['3.0', () => admin.resetOffsets({ groupId: 'other', topic })],
        ['3.0', () => admin.listGroups()],
        ['3.0', () => admin.describeGroups(['readers', 'nobody'])],
        ['3.0', () => admin.deleteGroups(['other'])],
        ['3.0', () => admin.listTransactions()],
        ['3.0', () => admin.describeTransactions(['shop'])],
        ['3.0', () => admin.describeProducers({ topic })],
        ['3.0', () => admin.forceTerminateTransaction('shop')],
        ['3.8', () => admin.listTransactions({ duration: 1 })],
        ['4.0', () => configsOf(ConfigResourceTypes.GROUP, 'readers')],
        ['4.1', () => admin.listTransactions({ transactionalIdPattern: 's.*' })],
        ['4.1', () => admin.listConfigResources({ type: ConfigResourceTypes.TOPIC })],
        ['none', () => admin.removeRaftVoter(voter)],
        ['none', () => admin.fetchShareOffsets({ groupId: 'workers' })],
        ['none', () => run(kafka.shareConsumer({ groupId: 'workers' }))],
        ['none', () => run(kafka.consumer({ groupId: 'modern', groupProtocol: 'consumer' }))],
      ]
      const wrong = []
      for (const [first, call] of calls) {
        const message = await call().then(
          () => null,
          (error) => error.message,
        )
        if (version >= first ? message !== null : !/needs? Kafka \d\.\d or later/.test(message))
          wrong.push(`${call}: ${message}`)
      }
      assert.deepEqual(wrong, [])
    })

    await until('no transaction is open', async () => {
      return (await admin.listTransactions({ states: ['Ongoing'] })).transactions.length === 0
    })
  })
