// A call that changes data refuses an unknown option, and a list that no request can hold, before it changes anything.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Partitioners, createCluster, migrate, mirror } from '../../../dist/sdk/node.js'
import { defer, open, until } from '../../support/node.mjs'
import { configsOf } from '../../support/options.mjs'

const topic = 'orders'
const groupId = 'billing'
const ONE_BROKER = { brokers: 1, profile: /** @type {const} */ ('test'), config: {}, topics: [topic] }

/** The fields whose keys are data, and not the names of options. */
const FREE_FORM = ['headers']

/** Copies of the arguments, in each of which another object has one more field. */
function* misspelt(value) {
  if (value?.constructor === Object) yield { ...value, oops: true }
  else if (!Array.isArray(value)) return
  for (const [key, part] of Object.entries(value).filter(([key]) => !FREE_FORM.includes(key)))
    for (const wrong of misspelt(part)) yield Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: wrong })
}

/** Runs a consumer, and resolves with it and its first batch. */
async function startConsumer(t, kafka) {
  const consumer = kafka.consumer({ groupId: 'shipping' })
  defer(t, () => consumer.disconnect())
  const payloads = []
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  await consumer.run({ autoCommit: false, eachBatch: async (payload) => void payloads.push(payload) })
  return { consumer, payload: await until('a batch arrives', () => payloads[0]) }
}

test('every call that changes data refuses an unknown option at any depth', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const other = await open(t, { ...ONE_BROKER, topics: [] })
  const kafka = cluster.kafka()
  const admin = kafka.admin()
  const producer = kafka.producer({ transactionalId: 'till' })
  const messages = [{ key: 'ann', value: 'apples', headers: { shop: 'north' } }]
  await producer.send({ topic, messages: [...messages, ...messages] })
  await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: '0' }] })
  const { consumer, payload } = await startConsumer(t, kafka)
  const transaction = await producer.transaction()
  const lent = cluster.lend()
  defer(t, () => lent.end())
  // Without a prototype, `misspelt` does not take the files for options.
  const files = Object.assign(Object.create(null), await cluster.exportTopic(topic))
  const snapshot = await other.snapshot()

  const stateOf = async () => ({
    topics: (await admin.describeTopics()).topics.filter(({ internal }) => !internal),
    records: await admin.fetchTopicOffsets(topic),
    configs: await configsOf(admin, topic),
    offsets: [await admin.fetchOffsets({ groupId }), await admin.fetchOffsets({ groupId: 'shipping' })],
    groups: await admin.listGroups(),
    brokers: cluster.brokers().map(({ state }) => state),
    paused: consumer.paused(),
    copies: await other.kafka().admin().listTopics(),
    isActive: transaction.isActive(),
  })
  const before = await stateOf()

  const partitions = [{ partition: 0, offset: '1' }]
  const configEntries = [{ name: 'retention.ms', value: '1' }]
  const specs = [{ topic: 'new', configEntries, replicaAssignment: [{ partition: 0, replicas: [1] }] }]
  const voter = { voterId: 1, voterDirectoryId: 'AAAAAAAAAAAAAAAAAAAAAQ' }
  const sends = { send: [{ topic, messages }], sendBatch: [{ topicMessages: [{ topic, messages }] }] }
  const resource = { resourceType: 2, resourceName: topic, resourcePatternType: 3 }
  const acl = { ...resource, principal: 'User:ann', host: '*', operation: 3, permissionType: 3 }
  const ofAdmin = {
    createAcls: [{ acl: [acl] }],
    deleteAcls: [{ filters: [acl] }],
    createTopics: [{ topics: specs }],
    ensureTopics: [{ topics: specs }],
    deleteTopics: [{ topics: [topic] }],
    createPartitions: [{ topicPartitions: [{ topic, count: 2 }] }],
    deleteTopicRecords: [{ topic, partitions }],
    fetchOffsets: [{ groupId: 'new', topics: [topic], resolveOffsets: true }],
    setOffsets: [{ groupId, topic, partitions }],
    resetOffsets: [{ groupId, topic }],
    setShareOffsets: [{ groupId: 'packing', topic, partitions }],
    deleteShareOffsets: [{ groupId: 'packing', topics: [topic] }],
    addRaftVoter: [{ ...voter, host: 'broker-1', port: 9092 }],
    removeRaftVoter: [voter],
    alterConfigs: [{ resources: [{ type: 2, name: topic, configEntries }] }],
    alterPartitionReassignments: [{ topics: [{ topic, partitionAssignment: [{ partition: 0, replicas: [1] }] }] }],
    electLeaders: [{ topics: [{ topic, partitions: [0] }] }],
    unregisterBroker: [1, {}],
    deleteGroups: [[groupId], {}],
    abortTransaction: [{ topic, partition: 0, startOffset: 0 }],
    forceTerminateTransaction: ['till', {}],
  }
  const ofCluster = {
    ...Object.fromEntries(
      ['kill', 'pause', 'resume', 'stop', 'start', 'addVoter', 'removeVoter', 'decommission'].map((name) => [
        name,
        [1, {}],
      ]),
    ),
    ...Object.fromEntries(
      ['takeOver', 'addBroker', 'acceptLoss', 'clearFaults', 'reset', 'destroy'].map((name) => [name, [{}]]),
    ),
    setLink: [1, 1, {}],
    injectFault: [{ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS' }],
    advanceTime: [1000, {}],
    upstream: [{ topic, send: () => true, retry: {} }],
    importTopic: ['copy', files, { configEntries }],
    restore: [snapshot, { reset: true }],
  }
  const ofModule = {
    createCluster: [{ topics: specs, defaults: {} }],
    mirror: [{ from: cluster, to: other, topics: [topic] }],
    migrate: [{ from: cluster, to: other }],
  }
  /** @type {[any, Record<string, unknown[]>][]} */
  const calls = [
    [admin, ofAdmin],
    [producer, { ...sends, transaction: [{}], disconnect: [{ force: true }] }],
    [
      transaction,
      { commit: [{}], abort: [{}], ...sends, sendOffsets: [{ consumer, topics: [{ topic, partitions }] }] },
    ],
    [
      consumer,
      { seek: [{ topic, ...partitions[0] }], commitOffsets: [[{ topic, ...partitions[0] }]], pause: [[{ topic }]] },
    ],
    [payload, { commitOffsetsIfNecessary: [{ topics: [{ topic, partitions }] }] }],
    [lent, { end: [{}] }],
    [{ createCluster, mirror, migrate }, ofModule],
    [cluster, ofCluster],
  ]

  const notRefused = []
  for (const [target, argumentsByName] of calls)
    for (const [name, args] of Object.entries(argumentsByName))
      for (const wrong of misspelt(args)) {
        const error = await (async () => void (await target[name](...wrong)))().catch((error) => error)
        if (error?.name !== 'TabmqOptionError' || !/oops.*is not an option/.test(error.message))
          notRefused.push(`${name}: ${error}`)
      }
  assert.deepEqual(notRefused, [])
  assert.deepEqual(await stateOf(), before)

  const onlyReads = /^(constructor|connect|disconnect|on|logger|removeMembers|(list|fetch|describe)\w+)$/
  const methods = Object.getOwnPropertyNames(Object.getPrototypeOf(admin))
  assert.deepEqual(
    methods.filter((name) => !onlyReads.test(name) && !(name in ofAdmin)),
    [],
    'these calls of the admin are not tested',
  )
})

test('a missing value removes no config, and a text is no flag', async (t) => {
  const configEntries = [{ name: 'retention.ms', value: '-1' }]
  const admin = (await open(t, { ...ONE_BROKER, topics: [{ topic, configEntries }] })).kafka().admin()
  for (const entry of [{ name: 'retention.ms' }, { name: 'retention.ms', value: undefined }]) {
    const resources = [{ type: 2, name: topic, configEntries: [entry] }]
    await assert.rejects(admin.alterConfigs(Object({ resources })), { name: 'TabmqOptionError', option: 'value' })
  }
  assert.equal((await configsOf(admin, topic))['retention.ms'], '-1')

  const asked = { groupId, topics: [topic], resolveOffsets: 'false' }
  await assert.rejects(admin.fetchOffsets(Object(asked)), { name: 'TabmqOptionError', option: 'resolveOffsets' })
  assert.deepEqual(await admin.listGroups(), { groups: [] })
})

test('what a call has returned can be passed on whole', async (t) => {
  const kafka = (await open(t, ONE_BROKER)).kafka({ logLevel: 0 })
  const admin = kafka.admin()
  await kafka.producer().send({ topic, messages: [{ value: 'apples' }] })
  const { consumer, payload } = await startConsumer(t, kafka)

  const [record] = payload.batch.messages
  const ofKafkajs = { ...record, batchContext: { producerId: '-1' } }
  const ofNestJs = { ...record, topic, partition: 0 }
  const { offset: _, ...withoutOffset } = record
  await kafka.producer().send({ topic, messages: [record, ofKafkajs, ofNestJs, withoutOffset] })
  const misdirected = { topic: 'other', value: 'x' }
  await assert.rejects(kafka.producer().send({ topic, messages: [misdirected] }), { option: 'topic' })
  const ends = await admin.fetchTopicOffsets(topic)
  await admin.setOffsets({ groupId, topic, partitions: ends })
  const [{ partitions }] = await admin.fetchOffsets({ groupId })
  await consumer.commitOffsets([{ topic, ...ends[0] }])
  consumer.seek({ topic, ...partitions[0] })
  await admin.deleteTopicRecords({ topic, partitions })
  assert.equal((await admin.fetchTopicOffsets(topic))[0].low, '5')
})

test("only a program's own partitioner lets a message have further fields", async (t) => {
  const kafka = (await open(t, { ...ONE_BROKER, topics: ['orders:2'] })).kafka()
  const record = { topic, messages: [{ value: 'apples', shard: 1 }] }
  const byShard = () => (args) => args.message.shard
  const [{ partition }] = await kafka.producer({ createPartitioner: byShard }).send(record)
  assert.equal(partition, 1)
  const legacy = kafka.producer({ createPartitioner: Partitioners.LegacyPartitioner })
  await assert.rejects(legacy.send(record), { option: 'shard' })
})

test('a call with more names than a request can hold is refused with the limit', async (t) => {
  const kafka = (await open(t, ONE_BROKER)).kafka()
  const admin = kafka.admin()
  const topics = Array.from({ length: 40_000 }, (_, n) => `topic-${n}`)
  const numbers = [...topics.keys()]
  const calls = [
    () => admin.fetchTopicMetadata({ topics }),
    () => admin.describeTopics({ topics }),
    () => admin.deleteTopics({ topics }),
    () => admin.createTopics({ topics: topics.map((topic) => ({ topic })) }),
    () => admin.fetchOffsets({ groupId, topics }),
    () => admin.describeConfigs({ resources: topics.map((name) => ({ type: 2, name })) }),
    () => admin.electLeaders({ topics: [{ topic, partitions: numbers }] }),
    () => admin.describeGroups(topics),
    () => admin.deleteGroups(topics),
    () => admin.describeTransactions(topics),
    () => admin.listTransactions({ producerIds: numbers }),
    () => kafka.producer().sendBatch({ topicMessages: topics.map((topic) => ({ topic, messages: [{ value: 'x' }] })) }),
    () => kafka.consumer({ groupId }).subscribe({ topics }),
    () => kafka.shareConsumer({ groupId }).subscribe({ topics }),
  ]
  for (const call of calls)
    await assert.rejects(call, { name: 'TabmqOptionError', message: /at most 32768 entries/ }, String(call))
  await assert.rejects(admin.fetchTopicMetadata({ topics: topics.slice(0, 32_768) }), {
    type: 'UNKNOWN_TOPIC_OR_PARTITION',
  })
})
