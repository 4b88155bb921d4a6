// The effects of options and flags that no other test shows.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connectKafka, decodeBatches, salvage } from '../../../dist/sdk/node.js'
import { certificate } from '../../support/network/certificates.mjs'
import { defer, freePorts, gateway, open, sendTo, tabmq, until } from '../../support/node.mjs'
import { scratch } from '../../support/storage/folders.mjs'
import { configsOf } from '../../support/options.mjs'

test('options of clients', { timeout: 240_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, profile: 'kafka', config: {} })
  const kafka = cluster.kafka({ logLevel: 0 })
  const admin = kafka.admin()
  const batchesOf = async (topic, more = {}) =>
    decodeBatches((await cluster.fetchBatches({ topic, partition: 0, offset: 0, ...more })).bytes)
  const large = Array(4).fill('x'.repeat(40_000))
  /** Runs a consumer until the end of a test. */
  async function run(t, consumer, options = {}, topic = 'batchSize') {
    defer(t, () => consumer.disconnect())
    await consumer.subscribe({ topic, fromBeginning: true })
    await consumer.run({ ...(!options.eachBatch && { eachMessage() {} }), ...options })
  }
  const firstBatch = (t, options) =>
    new Promise((resolve) =>
      run(t, kafka.consumer({ topic: 'batchSize', ...options }), {
        eachBatch: ({ batch }) => resolve(batch.messages.length),
      }),
    )

  await t.test('batchSize, bufferMemory, linger and idempotent shape the batches', async () => {
    const sizesOf = async (topic) => (await batchesOf(topic)).map(({ messages }) => messages.length)
    for (const [topic, options] of Object.entries({
      plain: {},
      batchSize: { batchSize: 1 },
      bufferMemory: { bufferMemory: 1 << 16 },
    }))
      await sendTo(kafka.producer(options), topic, ...large)
    assert.deepEqual(await Promise.all(['plain', 'batchSize', 'bufferMemory'].map(sizesOf)), [
      [4],
      [1, 1, 1, 1],
      [2, 2],
    ])
    assert.equal((await batchesOf('batchSize', { maxBytes: 1 })).length, 1)

    await admin.createTopics({ topics: [{ topic: 'linger' }] })
    const producer = kafka.producer({ linger: 60_000, idempotent: false })
    const first = sendTo(producer, 'linger', 'a')
    await until('the record lingers', () => producer.waiting()?.ms > 100)
    await Promise.all([first, sendTo(producer, 'linger', 'b'), producer.disconnect()])
    assert.deepEqual(await sizesOf('linger'), [2])
    assert.deepEqual((await admin.describeProducers({ topic: 'linger' })).partitions[0].activeProducers, [])
  })

  await t.test(
    'maxBytes, maxBytesPerPartition and maxPollRecords limit a batch; minBytes waits for more',
    async (t) => {
      const limits = [{}, { maxBytes: 1 }, { maxBytesPerPartition: 1 }, { maxPollRecords: 2 }]
      assert.deepEqual(await Promise.all(limits.map((options) => firstBatch(t, options))), [4, 1, 1, 2])
      const patient = firstBatch(t, { minBytes: 190_000, maxWaitTimeInMs: 600_000 })
      assert.equal(await firstBatch(t, { minBytes: 190_000, maxWaitTimeInMs: 700 }), 4)
      await sendTo(kafka.producer(), 'batchSize', large[0])
      assert.equal(await patient, 5)
    },
  )

  await t.test('retry sets the pauses, and restartOnFailure decides about a restart', async (t) => {
    for (const [maxRetryTime, last] of [
      [1000, 90],
      [50, 50],
    ]) {
      const retry = {
        retries: 2,
        initialRetryTime: 10,
        multiplier: 3,
        factor: 0,
        maxRetryTime,
        restartOnFailure: async () => false,
      }
      const consumer = cluster.kafka({ logLevel: 0, retry }).consumer({ topic: 'batchSize' })
      const crashed = new Promise((resolve) => consumer.on(consumer.events.CRASH, resolve))
      await run(t, consumer, { eachMessage: () => Promise.reject(new Error('no')) })
      const { error, restart } = (await crashed).payload
      assert.deepEqual([error.retryCount, error.retryTime, restart], [2, last, false])
    }
  })

  await t.test("remoteAssignor chooses the group's assignor", async (t) => {
    await run(t, kafka.consumer({ groupId: 'ranged', groupProtocol: 'consumer', remoteAssignor: 'range' }))
    assert.equal((await admin.describeGroups(['ranged'])).groups[0].protocol, 'range')
  })

  await t.test("a share consumer's concurrency, maxWaitTimeInMs and allowAutoTopicCreation", async (t) => {
    const sent = []
    const logged = cluster.kafka({ logLevel: 5, logCreator: () => (entry) => sent.push(entry.log.message) })
    const worker = logged.shareConsumer({ groupId: 'workers', allowAutoTopicCreation: false, maxWaitTimeInMs: 1 })
    await worker.subscribe({ topic: 'missing' })
    let begun = 0
    const threeRun = () => until('three handlers run', () => begun >= 3)
    await run(t, worker, { concurrency: 3, eachMessage: () => (begun++, threeRun()) })
    await threeRun()
    await until('it fetches often', () => sent.filter((text) => text.startsWith('Request ShareFetch')).length > 60)
    assert.ok(!(await admin.listTopics()).includes('missing'))
  })

  await t.test('transactionTimeout reaches the coordinator, and listTransactions filters', async () => {
    for (const transactionalId of ['a', 'b'])
      await sendTo(await kafka.producer({ transactionalId, transactionTimeout: 654_321 }).transaction(), 'plain', 'x')
    const [{ producerId, transactionTimeoutMs }] = (await admin.describeTransactions(['a'])).transactions
    assert.equal(transactionTimeoutMs, 654_321)
    const filters = [
      {},
      { producerIds: [producerId] },
      { duration: 600_000 },
      { states: ['Empty'] },
      { transactionalIdPattern: 'b' },
    ]
    const found = await Promise.all(filters.map((filter) => admin.listTransactions(filter)))
    assert.deepEqual(
      found.map(({ transactions }) => transactions.length),
      [2, 1, 0, 0, 1],
    )
    const ends = /** @type {const} */ (['logStart', 'lastStable', 'highWatermark']).map((at) =>
      admin.listOffsets({ topic: 'plain', at }),
    )
    assert.deepEqual(
      (await Promise.all(ends)).map(([{ offset }]) => offset),
      ['0', '4', '6'],
    )
  })

  await t.test("waitForLeaders asks for metadata, and timeout ends a call that can't succeed", async () => {
    const hasty = kafka.admin({ timeout: 200 })
    cluster.injectFault({ api: 'Metadata', topic: 'hidden', error: 'TOPIC_AUTHORIZATION_FAILED', count: 'always' })
    await admin.createTopics({ topics: [{ topic: 'hidden' }], waitForLeaders: false })
    await assert.rejects(admin.createTopics({ topics: [{ topic: 'hidden' }] }), { type: 'TOPIC_AUTHORIZATION_FAILED' })
    const files = await cluster.exportTopic('linger')
    await cluster.pause(1)
    // The signal is earlier than each default.
    const limit = { timeout: 200, signal: AbortSignal.timeout(9000) }
    const calls = [
      hasty.createTopics({ topics: [], signal: limit.signal }),
      kafka.producer().send({ topic: 'plain', messages: [{ value: '' }], ...limit }),
      cluster.exportTopic('plain', limit),
      cluster.importTopic('copy', files, limit),
      batchesOf('plain', limit),
    ]
    await Promise.all(calls.map((call) => assert.rejects(call, /KafkaJS/)))
    await cluster.resume(1)
  })

  await t.test('partition and partitions select partitions', async () => {
    const topic = 'two'
    const partitions = [1]
    await admin.createTopics({ topics: [{ topic, numPartitions: 2 }] })
    await kafka.producer().send({ topic, messages: [{ partition: 1, value: 'x' }] })
    assert.equal((await batchesOf(topic, { partition: 1 })).length, 1)
    assert.deepEqual(await admin.listOffsets({ topic, partitions }), [{ partition: 1, offset: '1' }])
    assert.equal((await admin.describeProducers({ topic, partitions })).partitions.length, 1)
  })

  await t.test('wasmUrl names the file that is loaded', async (t) => {
    const brokers = await cluster.listen()
    const dataDir = scratch(t)
    const wasmUrl = `${dataDir}/missing.wasm`
    await assert.rejects(connectKafka({ brokers, wasmUrl }), /missing.wasm could not be read/)
    await assert.rejects(salvage({ dataDir, wasmUrl }), /missing.wasm could not be read/)
  })

  await t.test('an aborted signal ends each call that takes one', async () => {
    const signal = AbortSignal.abort()
    const topic = 'linger'
    const files = await cluster.exportTopic(topic)
    const calls = [
      admin.createTopics({ topics: [], signal }),
      admin.ensureTopics({ topics: [], signal }),
      kafka.producer().send({ topic, messages: [], signal }),
      cluster.exportTopic(topic, { signal }),
      cluster.importTopic('copy', files, { signal }),
      cluster.snapshot({ signal }),
      cluster.addBroker({ signal }),
      batchesOf(topic, { signal }),
    ]
    await Promise.all(calls.map((call) => assert.rejects(call, { name: 'AbortError' })))
  })

  await t.test("a share consumer's decode gives the values", async (t) => {
    const worker = kafka.shareConsumer({ groupId: 'decoding', decode: (value) => value.length })
    const { message } = await new Promise((eachMessage) => run(t, worker, { eachMessage }))
    assert.equal(message.value, large[0].length)
  })

  await t.test('the page and its ports are where host, port and --page-port say', async (t) => {
    const port = await freePorts(2)
    assert.equal(new URL(await cluster.ui({ host: 'localhost', port })).host, `localhost:${port}`)
    const { url } = await gateway(t, 'attach', '--port', '0', '--page-port', `${port + 1}`)
    assert.equal(new URL(url()).port, `${port + 1}`)
  })
})

test('options that need several brokers: assignments, electionType and lossRatio', { timeout: 180_000 }, async (t) => {
  const cluster = await open(t, { brokers: 2, config: {} })
  const admin = cluster.kafka().admin()
  const topic = 'orders'
  await admin.createTopics({ topics: [{ topic, replicaAssignment: [{ partition: 0, replicas: [2, 1] }] }] })
  assert.deepEqual((await admin.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions[0].replicas, [2, 1])
  const grow = (assignments) => admin.createPartitions({ topicPartitions: [{ topic, count: 2, assignments }] })
  await assert.rejects(grow([[1, 7]]), { type: 'INVALID_REPLICA_ASSIGNMENT' })
  await cluster.importTopic('copy', await cluster.exportTopic(topic), { replicationFactor: 2 })
  assert.equal((await admin.fetchTopicMetadata({ topics: ['copy'] })).topics[0].partitions[0].replicas.length, 2)
  cluster.setLink(2, 1, { lossRatio: 1 })
  await until('broker 2 is fenced', async () => (await admin.describeCluster()).brokers.length === 1)
  await cluster.kill(2)
  const elect = async (electionType) =>
    (await admin.electLeaders({ electionType, topics: [{ topic, partitions: [0] }] })).topics[0].partitions[0].error
  await until('broker 1 leads', async () => (await elect('unclean')) === 'ELECTION_NOT_NEEDED')
  assert.equal(await elect('preferred'), 'PREFERRED_LEADER_NOT_AVAILABLE')

  // A move to the dead broker stays pending.
  await admin.createTopics({ topics: [{ topic: 'moving' }] })
  const partitionAssignment = [{ partition: 0, replicas: [1, 2] }]
  await admin.alterPartitionReassignments({ topics: [{ topic: 'moving', partitionAssignment }] })
  const moves = async (topic) =>
    (await admin.listPartitionReassignments({ topics: [{ topic, partitions: [0] }] })).topics.length
  assert.deepEqual([await moves('moving'), await moves(topic)], [1, 0])
})

test('flags of the command reach the cluster', { timeout: 180_000 }, async (t) => {
  const { cert, certFile, keyFile } = await certificate(t)
  const flags = `--port 0 --profile lab --advertise localhost --memory-bytes 1048576 --origin http://localhost --user ann:secret`
  const { printed } = tabmq(t, ...flags.split(' '), '--tls-cert', certFile, '--tls-key', keyFile)
  const address = await until('it is ready', () => /^broker 1 is at (\S+)$/m.exec(printed.out)?.[1], {
    timeoutMs: 60_000,
  })
  const kafka = await connectKafka({
    brokers: [address],
    ssl: { ca: cert },
    sasl: { mechanism: 'plain', username: 'ann', password: 'secret' },
    logLevel: 0,
  })
  defer(t, () => kafka.close())
  assert.equal((await kafka.admin().describeCluster()).brokers[0].host, 'localhost')
  assert.equal((await configsOf(kafka.admin(), '1', 4))['replica.lag.time.max.ms'], '3000')
  const producer = kafka.producer()
  sendTo(producer, 'orders', ...Array(4).fill('x'.repeat(900_000))).catch(() => {})
  await until('the memory is full', () => producer.waiting()?.error === 'KAFKA_STORAGE_ERROR')
  assert.match(printed.err, /--origin has no effect/)

  const plain = await (
    await open(t, { brokers: 1, config: {} })
  ).listen({ host: 'localhost', users: { ann: 'secret' } })
  assert.match(plain[0], /^localhost:/)
  const refused = tabmq(
    t,
    '--journal',
    plain[0],
    ...'--amqp-port 0 --journal-user ann:wrong --journal-mechanism scram-sha-512'.split(' '),
  )
  await refused.closed
  assert.match(refused.printed.err, /SCRAM-SHA-512 authentication failed/)
  const pipe = tabmq(t, 'pipe', '--to', plain[0], '--user', 'ann:wrong', '--mechanism', 'scram-sha-512')
  await pipe.closed
  assert.match(pipe.printed.err, /SCRAM-SHA-512 authentication failed/)
})
