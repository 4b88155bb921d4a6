// Each row runs one scenario without an option and with it, and names both results.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withShims } from '../../../dist/sdk/amqp-plugin.js'
import { CompressionTypes, decodeBatches } from '../../../dist/sdk/node.js'
import { open, sendTo, until } from '../../support/node.mjs'
import { configsOf, entriesOf, warningsOf } from '../../support/options.mjs'

const HOUR = 3_600_000
const outcomeOf = (call) =>
  call.then(
    () => 'done',
    (error) => (error.errors?.[0] ?? error).type,
  )

test('options of calls', { timeout: 240_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, profile: 'kafka', config: { 'log.cleaner.backoff.ms': 20 } })
  warningsOf(t)
  const kafka = cluster.kafka({ logLevel: 0 })
  const admin = kafka.admin()
  const producer = kafka.producer()
  const create = (topic, configs) => admin.createTopics({ topics: [{ topic, configEntries: entriesOf(configs) }] })
  const batchesOf = async (options) => decodeBatches((await cluster.fetchBatches(options)).bytes)

  // A scenario gets the options and an unused name.
  async function codec(options, topic) {
    await producer.send({ topic, messages: [{ value: 'x'.repeat(1000) }], ...options })
    return (await batchesOf({ topic }))[0].compression
  }
  async function fetchedBatches(options, topic) {
    for (const value of 'abc') await sendTo(producer, topic, value)
    return (await batchesOf({ topic, ...options })).length
  }
  async function importedRetention(options, topic) {
    await sendTo(producer, topic, 'a')
    await cluster.importTopic(`${topic}-copy`, await cluster.exportTopic(topic), options)
    return (await configsOf(admin, `${topic}-copy`))['retention.ms']
  }
  async function hasSynonyms(options) {
    const { resources } = await admin.describeConfigs({ resources: [{ type: 4, name: '1' }], ...options })
    return resources[0].configEntries.some(({ configSynonyms }) => configSynonyms.length > 0)
  }
  async function offsetAfterReset(options, topic) {
    await sendTo(producer, topic, 'a', 'b')
    await admin.resetOffsets({ groupId: topic, topic, ...options })
    return (await admin.fetchOffsets({ groupId: topic, topics: [topic], resolveOffsets: true }))[0].partitions[0].offset
  }
  async function isCreated(options, topic) {
    await admin.createTopics({ topics: [{ topic }], ...options })
    return (await admin.listTopics()).includes(topic)
  }
  async function groupType(options, topic) {
    const consumer = kafka.consumer({ groupId: topic, ...options })
    await consumer.subscribe({ topic })
    await consumer.run({ async eachMessage() {} })
    const { groups } = await admin.describeGroups([topic])
    await consumer.disconnect()
    return groups[0].groupType
  }
  /** Runs an outbox until it is done with a record for each key. */
  async function drain(options, topic, keys, send) {
    await producer.send({ topic, messages: [...keys].map((key) => ({ key, value: 'x' })) })
    const outbox = await cluster.upstream({ topic, send, ...options })
    await until('the outbox is done', () => {
      const { delivered, deadLetters } = outbox.getSnapshot()
      return delivered + deadLetters === keys.length
    })
    await outbox.stop()
  }
  async function largestPost(options, topic) {
    const sizes = []
    await drain(options, topic, 'aaaaa', (records) => sizes.push(records.length) > 0)
    return Math.max(...sizes)
  }
  async function postsAtOnce(options, topic) {
    let running = 0
    let most = 0
    await drain(options, topic, 'abcdefgh', async () => {
      most = Math.max(most, ++running)
      await admin.listTopics()
      running--
      return true
    })
    return most
  }
  async function letters(options, topic) {
    await create('letters', {})
    await drain(options, topic, 'a', () => new Response(null, { status: 400 }))
    return (await batchesOf({ topic: 'letters' })).length
  }
  const hasOwnShims = async (options) => withShims("require('net')", options).includes('my-shims')
  const creation = (configs, topic) => outcomeOf(create(topic, configs))

  /** @type {[object, (options: object, name: string) => Promise<unknown>, unknown, unknown][]} */
  const rows = [
    [{ compression: CompressionTypes.GZIP }, codec, 'uncompressed', 'gzip'],
    [{ offset: 2 }, fetchedBatches, 3, 1],
    [{ configEntries: entriesOf({ 'retention.ms': HOUR }) }, importedRetention, '-1', `${HOUR}`],
    [{ includeSynonyms: false }, hasSynonyms, true, false],
    [{ earliest: true }, offsetAfterReset, '2', '0'],
    [{ validateOnly: true }, isCreated, true, false],
    [{ groupProtocol: 'consumer' }, groupType, 'classic', 'consumer'],
    [{ maxRecords: 2 }, largestPost, 5, 2],
    [{ concurrency: 2 }, postsAtOnce, 4, 2],
    [{ deadLetterTopic: 'letters' }, letters, 0, 1],
    [{ shims: 'my-shims' }, hasOwnShims, false, true],
    [{ 'remote.storage.enable': true }, creation, 'done', 'INVALID_CONFIG'],
  ]
  for (const [options, scenario, ...results] of rows) {
    const [name] = Object.keys(options)
    await t.test(name, async () =>
      assert.deepEqual([await scenario({}, `without-${name}`), await scenario(options, `with-${name}`)], results),
    )
  }

  await t.test('topics', async () => {
    const partitions = [{ partition: 0, offset: '0' }]
    for (const topic of ['one', 'other']) {
      await create(topic, {})
      await admin.setOffsets({ groupId: 'readers', topic, partitions })
      await admin.setShareOffsets({ groupId: 'workers', topic, partitions })
    }
    for (const call of [
      async (options) => (await admin.fetchTopicMetadata(options)).topics,
      async (options) => (await admin.describeTopics(options)).topics,
      (options) => admin.fetchOffsets({ groupId: 'readers', ...options }),
      (options) => admin.fetchShareOffsets({ groupId: 'workers', ...options }),
    ])
      assert.deepEqual([(await call({})).length > 1, (await call({ topics: ['one'] })).length], [true, 1], `${call}`)
  })

  await t.test('min.compaction.lag.ms', async () => {
    const compacted = { 'cleanup.policy': 'compact', 'segment.bytes': 1024, 'min.cleanable.dirty.ratio': 0 }
    const count = async (topic) => (await batchesOf({ topic })).flatMap(({ messages }) => messages).length
    // The cleaner passes the first topic at least once while it compacts the two others, one after the other.
    for (const [topic, lag] of Object.entries({ lagging: HOUR, prompt: 0, later: 0 })) {
      await create(topic, { ...compacted, 'min.compaction.lag.ms': lag })
      for (let n = 0; n < 4; n++) await producer.send({ topic, messages: [{ key: 'a', value: 'x'.repeat(600) }] })
      if (!lag) await until(`${topic} is compacted`, async () => (await count(topic)) < 4)
    }
    assert.equal(await count('lagging'), 4)
  })
})

test('options of clusters', { timeout: 240_000 }, async (t) => {
  const warnings = warningsOf(t)
  const lagLimit = async (kafka) => (await configsOf(kafka.admin(), '1', 4))['replica.lag.time.max.ms']
  const transaction = (kafka) =>
    outcomeOf(kafka.producer({ transactionalId: 'a', transactionTimeout: 600_000 }).transaction())
  async function mixedGroup(kafka) {
    async function join(groupProtocol) {
      const consumer = kafka.consumer({ groupId: 'mixed', groupProtocol })
      await consumer.subscribe({ topic: 'orders' })
      await consumer.run({ async eachMessage() {} })
    }
    await join('classic')
    return outcomeOf(join('consumer'))
  }
  const warnsOfId = () => warnings.some((text) => text.includes('no effect here: broker.id'))

  /** @type {[object, (kafka: import('../../../dist/sdk/node.js').Kafka) => unknown, unknown, unknown][]} */
  const rows = [
    [{ profile: 'lab' }, lagLimit, '30000', '3000'],
    [{ defaults: { profile: 'lab' } }, lagLimit, '30000', '3000'],
    [{ defaults: { config: { 'replica.lag.time.max.ms': 7000 } } }, lagLimit, '30000', '7000'],
    [{ config: { 'transaction.max.timeout.ms': 599_999 } }, transaction, 'done', 'INVALID_TRANSACTION_TIMEOUT'],
    [{ config: { 'group.consumer.migration.policy': 'disabled' } }, mixedGroup, 'done', 'GROUP_ID_NOT_FOUND'],
    [{ config: { 'broker.id': 7 } }, warnsOfId, false, true],
  ]
  const start = async (t, options) =>
    (await open(t, { brokers: 1, profile: undefined, config: undefined, ...options })).kafka({ logLevel: 0 })
  const plain = await start(t, {})
  for (const [options, scenario, ...results] of rows)
    await t.test(JSON.stringify(options), async (t) =>
      assert.deepEqual([await scenario(plain), await scenario(await start(t, options))], results),
    )
})
