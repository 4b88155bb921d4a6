// Results, events and errors have the fields that kafkajs's have. The same program runs with kafkajs and with the
// package's own clients; docs/brokers/kafka.md has the reasons for the differences that are left.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import original from 'kafkajs'
import * as tabmq from '../../../dist/sdk/node.js'
import { kafkajs, open, until } from '../../support/node.mjs'

/** The `id` of each event is a text, as kafkajs's own types say. */
const EVENT_ID = /^events\.[\w.]+\.id: number, here digits$/
const DIFFERENT = [
  'uncommitted.topics.0.partitions.0.partition: digits, here number',
  'eachBatch.batch.rawMessages.0.batchContext: missing',
  'eachBatch.batch.messagesWithinOffset.0.batchContext: missing',
  'eachBatch.batch.messages.0.batchContext: missing',
  'eachMessage.message.batchContext: missing',
  'errors.deletedUnknown.class: KafkaJSNumberOfRetriesExceeded, here KafkaJSProtocolError',
  'errors.deletedUnknown.retryCount: missing',
  'errors.deletedUnknown.retryTime: missing',
  'errors.recordsOutOfRange.class: KafkaJSNonRetriableError, here KafkaJSProtocolError',
  'events.consumer.fetch_start.payload.nodeId: digits, here number',
  'events.consumer.fetch.payload.nodeId: digits, here number',
  'events.consumer.commit_offsets.payload.topics.0.partitions.0.partition: digits, here number',
]

/** Codecs, and classes of errors. */
const MISSING = [
  'Kafka',
  'CompressionCodecs',
  'KafkaJSPartialMessageError',
  'KafkaJSBrokerNotFound',
  'KafkaJSConnectionClosedError',
  'KafkaJSOffsetOutOfRange',
  'KafkaJSMemberIdRequired',
  'KafkaJSGroupCoordinatorNotFound',
  'KafkaJSNotImplemented',
  'KafkaJSMetadataNotLoaded',
  'KafkaJSTopicMetadataNotLoaded',
  'KafkaJSStaleTopicMetadataAssignment',
  'KafkaJSLockTimeout',
  'KafkaJSServerDoesNotSupportApiKey',
  'KafkaJSUnsupportedMagicByteInMessageSet',
  'KafkaJSDeleteTopicRecordsError',
  'KafkaJSInvariantViolation',
  'KafkaJSInvalidVarIntError',
  'KafkaJSInvalidLongError',
  'KafkaJSFetcherRebalanceError',
  'KafkaJSNoBrokerAvailableError',
  'KafkaJSAlterPartitionReassignmentsError',
]

/** A value as its shape: names of fields, and the kinds of what is in them. */
function shapeOf(value) {
  if (value === null) return 'null'
  if (value instanceof Uint8Array) return 'bytes'
  if (value instanceof Error)
    return Object.fromEntries([
      ['class', value.name],
      ...Object.entries(value).map(([name, one]) => [name, shapeOf(one)]),
    ])
  if (Array.isArray(value)) return value.length === 0 ? '[]' : [shapeOf(value[0])]
  if (typeof value === 'object')
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, shapeOf(one)]))
  if (typeof value === 'string') return /^-?\d+$/.test(value) ? 'digits' : 'text'
  return typeof value
}

/** Fields of `theirs` that are missing or different in `own`. More fields in `own` harm no program. */
function differences(theirs, own, path = '') {
  if (theirs === 'undefined') return []
  if (own === undefined) return [`${path}: missing`]
  if (typeof theirs === 'string' || typeof own === 'string')
    return JSON.stringify(theirs) === JSON.stringify(own) ? [] : [`${path}: ${said(theirs)}, here ${said(own)}`]
  return Object.keys(theirs).flatMap((name) => differences(theirs[name], own[name], path ? `${path}.${name}` : name))
}

const said = (shape) => (typeof shape === 'string' ? shape : JSON.stringify(shape))

async function tried(work) {
  try {
    return await work()
  } catch (error) {
    return error
  }
}

async function program(library, kafka) {
  const seen = {}
  const admin = kafka.admin()
  const topic = 'orders'
  await admin.connect()
  seen.created = await admin.createTopics({
    topics: [{ topic, numPartitions: 1, replicationFactor: 3 }],
    waitForLeaders: true,
  })
  seen.again = await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })
  seen.partitions = await admin.createPartitions({ topicPartitions: [{ topic, count: 2 }] })
  seen.topics = await admin.listTopics()
  seen.metadata = await admin.fetchTopicMetadata({ topics: [topic] })
  seen.cluster = await admin.describeCluster()
  const resource = { type: library.ConfigResourceTypes.TOPIC, name: topic }
  seen.altered = await admin.alterConfigs({
    validateOnly: false,
    resources: [{ ...resource, configEntries: [{ name: 'retention.ms', value: '1000000' }] }],
  })
  seen.configs = await admin.describeConfigs({
    includeSynonyms: false,
    resources: [{ ...resource, configNames: ['retention.ms'] }],
  })

  let metadata
  const createPartitioner = () => (given) => {
    metadata = given
    return 0
  }
  const producer = kafka.producer({ createPartitioner })
  const events = {}
  const listen = (client) => {
    for (const [event, type] of Object.entries(client.events))
      if (!/REQUEST/.test(event))
        client.on(type, (told) => {
          events[type] = { ...told, payload: { ...events[type]?.payload, ...told.payload } }
        })
  }
  listen(producer)
  await producer.connect()
  seen.sent = await producer.send({ topic, messages: [{ key: 'a', value: '1', headers: { h: 'x' } }, { value: '2' }] })
  seen.sentToLeader = await producer.send({ topic, acks: 1, messages: [{ key: 'a', value: '3' }] })
  const careless = kafka.producer({ idempotent: false })
  await careless.connect()
  seen.sentUnanswered = await careless.send({ topic, acks: 0, messages: [{ value: '4', partition: 1 }] })
  seen.isIdempotent = careless.isIdempotent()
  await careless.disconnect()
  seen.sentBatch = await producer.sendBatch({ topicMessages: [{ topic, messages: [{ value: '5' }] }] })
  seen.toPartitioner = metadata

  const groupId = 'billing'
  const consumer = kafka.consumer({ groupId, heartbeatInterval: 50, retry: { retries: 0, initialRetryTime: 10 } })
  listen(consumer)
  seen.loggers = { kafka: kafka.logger().info, admin: admin.logger().info, consumer: consumer.logger().info }
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  const batch = new Promise((resolve) => {
    consumer.run({
      autoCommitThreshold: 1,
      eachBatch: async (payload) => {
        const { batch } = payload
        if (batch.partition !== 0) return
        payload.resolveOffset(batch.lastOffset())
        await payload.heartbeat()
        seen.uncommitted = payload.uncommittedOffsets()
        const lags = [batch.offsetLag(), batch.offsetLagLow(), batch.firstOffset(), batch.lastOffset()]
        resolve({ ...payload, batch: { ...batch, topic: batch.topic, messages: batch.messages }, lags })
      },
    })
  })
  seen.eachBatch = await batch
  await until('a heartbeat', () => events[consumer.events.HEARTBEAT])
  seen.group = await consumer.describeGroup()
  seen.groups = await admin.describeGroups([groupId])
  seen.listed = await admin.listGroups()
  consumer.pause([{ topic, partitions: [0] }])
  seen.paused = consumer.paused()
  await tried(() => admin.deleteGroups([groupId])).then((error) => {
    seen.deletedFull = error
  })
  await consumer.stop()
  const message = new Promise((resolve) => {
    consumer.run({ eachMessage: async (payload) => resolve(payload) })
  })
  // What was paused goes on with the next run.
  consumer.seek({ topic, partition: 0, offset: '0' })
  seen.eachMessage = await message
  await consumer.disconnect()
  seen.offsets = await admin.fetchOffsets({ groupId, topics: [topic] })
  seen.resolved = await admin.fetchOffsets({ groupId, topics: [topic], resolveOffsets: true })
  seen.high = await admin.fetchTopicOffsets(topic)
  seen.byTime = await admin.fetchTopicOffsetsByTimestamp(topic, 0)
  await admin.resetOffsets({ groupId, topic, earliest: true })
  seen.reset = await admin.fetchOffsets({ groupId, topics: [topic] })
  seen.deletedGroup = await admin.deleteGroups([groupId])

  seen.errors = {
    createdWrong: await tried(() =>
      admin.createTopics({
        topics: [
          { topic, replicationFactor: 9 },
          { topic: `${topic}2`, replicationFactor: 9 },
        ],
      }),
    ),
    deletedUnknown: await tried(() => admin.deleteTopics({ topics: ['never-there'] })),
    recordsOutOfRange: await tried(() =>
      admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '99' }] }),
    ),
    unknownGroup: await tried(() => admin.deleteGroups(['never-there'])),
    unknownMetadata: await tried(() => admin.fetchTopicMetadata({ topics: ['never-there'] })),
  }
  await producer.disconnect()
  await admin.deleteTopics({ topics: [topic] })
  seen.events = events
  await admin.disconnect()
  return shapeOf(seen)
}

test(
  'a program finds in each result, event and error what kafkajs would put there',
  { timeout: 180_000 },
  async (t) => {
    const cluster = await open(t, { config: { 'default.replication.factor': 3, 'broker.session.timeout.ms': 30_000 } })
    const options = { socketFactory: cluster.socketFactory(), retry: { retries: 2, initialRetryTime: 50 } }
    const theirs = await program(original, kafkajs(cluster.bootstrapServers(), options))
    const own = await program(tabmq, cluster.kafka({ logLevel: tabmq.logLevel.NOTHING }))
    assert.deepEqual(
      differences(theirs, own).filter((difference) => !EVENT_ID.test(difference)),
      DIFFERENT,
    )
    assert.deepEqual(
      Object.keys(original).filter((name) => !(name in tabmq)),
      MISSING,
    )
    assert.deepEqual(
      Object.keys(original.Partitioners).filter((name) => !(name in tabmq.Partitioners)),
      [],
    )
  },
)
