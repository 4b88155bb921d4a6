// Programs written for kafkajs 2.2 behave the same here. docs/brokers/kafka.md lists the differences and their reasons.
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import * as sdk from '../../../dist/sdk/node.js'
import { until } from '../../support/node.mjs'

// The tests share a cluster, so each has its own topics and groups.
const cluster = await sdk.createCluster()
after(() => cluster.close())
const kafka = cluster.kafka({ logLevel: sdk.logLevel.NOTHING })
const admin = kafka.admin()
let serial = 0

/** The result of `work`: its value, or the name and type of its error. */
async function ending(work) {
  try {
    return await work()
  } catch (error) {
    return `${error.name}: ${error.type ?? error.option ?? error.message}`
  }
}

/** Creates a topic with records in partition 0, and returns its name. */
async function topic(records = 0, numPartitions = 1, name = `topic-${++serial}`) {
  await admin.createTopics({ topics: [{ topic: name, numPartitions }] })
  const messages = Array.from({ length: records }, (_, n) => ({ value: `v${n}`, partition: 0 }))
  if (records > 0) await kafka.producer().send({ topic: name, messages })
  return name
}

/** @type {(groupId: string, topic: string) => Promise<string>} */
const committed = async (groupId, topic) =>
  (await admin.fetchOffsets({ groupId, topics: [topic] }))[0].partitions[0].offset

/**
 * @param {string} topic
 * @param {sdk.ConsumerOptions} [options]
 */
async function consumer(topic, options = {}) {
  const one = kafka.consumer({ groupId: `group-${++serial}`, retry: { initialRetryTime: 5, retries: 2 }, ...options })
  await one.connect()
  await one.subscribe({ topic, fromBeginning: true })
  return one
}

test('a threshold commits within a batch, and the interval does', async () => {
  const t = await topic(60)
  const commits = []
  const one = await consumer(t, { groupId: 'threshold' })
  one.on(one.events.COMMIT_OFFSETS, ({ payload }) => commits.push(payload.topics[0].partitions[0].offset))
  await one.run({ autoCommitInterval: 60000, autoCommitThreshold: 25, eachMessage: async () => {} })
  await until('two commits', () => commits.length === 2)
  let release
  const held = new Promise((resolve) => {
    release = resolve
  })
  const two = await consumer(t, { groupId: 'interval' })
  await two.run({
    autoCommitInterval: 10,
    eachMessage: async ({ message }) => {
      if (message.offset === '30') await held
    },
  })
  await until('a commit in the middle of the batch', async () => (await committed('interval', t)) === '30')
  release()
  await one.disconnect()
  await two.disconnect()
  assert.deepEqual(commits, ['25', '50', '60'])
})

test('with logLevel.DEBUG a client logs its requests and their responses', async () => {
  const t = await topic(0)
  const logged = []
  const logCreator =
    () =>
    ({ namespace, log: { message } }) =>
      logged.push(`${namespace}: ${message.replace(/\(.*/, '')}`)
  const producer = cluster.kafka({ logLevel: sdk.logLevel.DEBUG, logCreator }).producer()
  await producer.send({ topic: t, messages: [{ value: 'one' }] })
  await producer.disconnect()
  assert.deepEqual(
    logged.filter((line) => line.endsWith(' Produce')),
    ['Connection: Request Produce', 'Connection: Response Produce'],
  )
})

test('slow records are handed over once, however long their batch takes', async () => {
  const t = await topic(6)
  const seen = []
  const one = await consumer(t, {
    groupId: 'slow',
    rebalanceTimeout: 2500,
    sessionTimeout: 6000,
    heartbeatInterval: 50,
  })
  await one.run({
    eachMessage: async ({ message }) => {
      seen.push(message.offset)
      await new Promise((resolve) => setTimeout(resolve, 550))
    },
  })
  await until('all records', async () => (await committed('slow', t)) === '6')
  await one.disconnect()
  assert.deepEqual(seen, ['0', '1', '2', '3', '4', '5'])
})

test('commitOffsetsIfNecessary and uncommittedOffsets', async () => {
  const t = await topic(6, 1, 'uncommitted')
  const one = await consumer(t, { groupId: 'manual' })
  const seen = await new Promise((resolve) => {
    one.run({
      autoCommit: false,
      eachBatchAutoResolve: false,
      eachBatch: async ({ batch, resolveOffset, uncommittedOffsets, commitOffsetsIfNecessary }) => {
        const before = uncommittedOffsets()
        resolveOffset(batch.messages[2].offset)
        const after = uncommittedOffsets()
        await commitOffsetsIfNecessary()
        const unasked = await committed('manual', t)
        await commitOffsetsIfNecessary(uncommittedOffsets())
        resolve({ before, after, unasked, asked: await committed('manual', t), left: uncommittedOffsets() })
      },
    })
  })
  await one.disconnect()
  assert.deepEqual(seen, {
    before: { topics: [] },
    after: { topics: [{ topic: 'uncommitted', partitions: [{ partition: 0, offset: '3' }] }] },
    unasked: '-1',
    asked: '3',
    left: { topics: [] },
  })
})

test('offsets that are none are refused by their name, and what is committed stays', async () => {
  const t = await topic(6)
  const one = await consumer(t, { groupId: 'offsets' })
  const resolved = new Promise((resolve) => {
    one.run({
      autoCommit: false,
      eachBatch: async ({ resolveOffset }) => {
        resolve(ending(async () => resolveOffset(undefined)))
      },
    })
  })
  await resolved
  await one.commitOffsets([{ topic: t, partition: 0, offset: '5' }])
  const seen = [await resolved]
  for (const offset of /** @type {never[]} */ ([undefined, null, 'abc', '', '-1', 1.5, 2 ** 60, [5], {}])) {
    seen.push(await ending(() => one.commitOffsets([{ topic: t, partition: 0, offset }])))
  }
  for (const offset of [undefined, 'abc', '-3'])
    seen.push(await ending(async () => one.seek({ topic: t, partition: 0, offset })))
  await one.disconnect()
  for (const offset of [undefined, 'abc', '-5']) {
    seen.push(
      await ending(() => admin.setOffsets({ groupId: 'offsets', topic: t, partitions: [{ partition: 0, offset }] })),
    )
  }
  assert.deepEqual([...new Set(seen), await committed('offsets', t)], ['TabmqOptionError: offset', '5'])
})

test('resolveOffset beyond the batch means its end', async () => {
  const t = await topic(3)
  const seen = []
  const one = await consumer(t)
  await one.run({
    eachBatch: async ({ batch, resolveOffset }) => {
      for (const { offset } of batch.messages) {
        seen.push(offset)
        resolveOffset(Number(offset) + 1)
      }
    },
  })
  await until('the first records', () => seen.length === 3)
  await kafka.producer().send({ topic: t, messages: [{ value: 'later' }] })
  await until('the next record', () => seen.length === 4)
  await one.disconnect()
  assert.deepEqual(seen, ['0', '1', '2', '3'])
})

test('seek: before the first assignment, within a batch, to the end and the start', async () => {
  const t = await topic(6)
  const seen = []
  let stale = null
  const one = await consumer(t)
  const running = one.run({
    eachBatch: async ({ batch, resolveOffset, isStale }) => {
      for (const { offset } of batch.messages) {
        if (isStale()) return
        seen.push(Number(offset))
        if (seen.length === 2) {
          one.seek({ topic: t, partition: 0, offset: '1' })
          stale = isStale()
        }
        resolveOffset(offset)
      }
    },
  })
  one.seek({ topic: t, partition: 0, offset: '3' })
  await running
  await until('what was sought', () => seen.length === 7)
  one.seek({ topic: t, partition: 0, offset: '-1' })
  await kafka.producer().send({ topic: t, messages: [{ value: 'v6' }] })
  await until('the record after the end', () => seen.length === 8)
  one.seek({ topic: t, partition: 0, offset: '-2' })
  await until('all of them again', () => seen.length === 15)
  await one.disconnect()
  assert.deepEqual(
    { seen, stale },
    {
      seen: [3, 4, 1, 2, 3, 4, 5, 6, 0, 1, 2, 3, 4, 5, 6],
      stale: true,
    },
  )
})

test('stop, subscribe to more, run; disconnect, connect, run', async () => {
  const [t, u] = [await topic(1), await topic(1)]
  const seen = []
  const eachMessage = async ({ topic }) => {
    seen.push(topic === t ? 'first' : 'second')
  }
  const one = await consumer(t)
  await one.run({ eachMessage })
  await until('the first topic', () => seen.length === 1)
  await one.stop()
  await one.subscribe({ topic: u, fromBeginning: true })
  await one.run({ eachMessage })
  await until('the second topic', () => seen.length === 2)
  const events = []
  for (const name of ['CONNECT', 'DISCONNECT']) one.on(one.events[name], ({ type }) => events.push(type))
  await one.disconnect()
  await one.connect()
  await one.run({ eachMessage })
  await kafka.producer().send({ topic: t, messages: [{ value: 'again' }] })
  await until('the first topic again', () => seen.length === 3)
  const told = events.join()
  await one.disconnect()
  assert.deepEqual(
    { seen, told },
    {
      seen: ['first', 'second', 'first'],
      told: 'consumer.disconnect,consumer.connect',
    },
  )
})

test('a producer and an admin that were disconnected say so, and connect again', async () => {
  const t = await topic()
  const [producer, admin] = [kafka.producer(), kafka.admin()]
  const events = []
  for (const name of Object.values(producer.events)) producer.on(name, ({ type }) => events.push(type))
  for (const name of Object.values(admin.events)) admin.on(name, ({ type }) => events.push(type))
  await producer.connect()
  await producer.send({ topic: t, messages: [{ value: 'a' }] })
  await producer.disconnect()
  await admin.listTopics()
  await admin.disconnect()
  const refused = [
    await ending(() => producer.send({ topic: t, messages: [{ value: 'b' }] })),
    await ending(() => admin.listTopics()),
  ]
  await producer.connect()
  await admin.connect()
  const [{ baseOffset }] = await producer.send({ topic: t, messages: [{ value: 'b' }] })
  assert.deepEqual(
    { refused, baseOffset, listed: (await admin.listTopics()).includes(t), events },
    {
      refused: ['KafkaJSError: The producer is disconnected', 'KafkaJSError: The admin is disconnected'],
      baseOffset: '1',
      listed: true,
      events: ['producer.connect', 'producer.disconnect', 'admin.disconnect', 'producer.connect', 'admin.connect'],
    },
  )
})

test('run rejects when the group refuses the consumer, and resolves though a listener throws', async () => {
  const t = await topic()
  const one = await consumer(t, { groupId: 'picky', partitionAssigners: ['range'] })
  await one.run({ eachMessage: async () => {} })
  const other = await consumer(t, { groupId: 'picky', partitionAssigners: ['roundrobin'] })
  const crashes = []
  other.on(other.events.CRASH, ({ payload }) => crashes.push(payload.restart))
  const conflicting = await ending(() => other.run({ eachMessage: async () => {} }))
  const long = await consumer(t, { groupId: 'x'.repeat(32768) })
  const tooLong = await ending(() => long.run({ eachMessage: async () => {} }))
  const third = await consumer(t)
  third.on(third.events.GROUP_JOIN, () => {
    throw new Error('of the listener')
  })
  const listener = await ending(async () => {
    await third.run({ eachMessage: async () => {} })
    return 'runs'
  })
  await Promise.all([one, third].map((each) => each.disconnect()))
  assert.deepEqual(
    { conflicting, tooLong, listener, crashes },
    {
      conflicting: 'KafkaJSProtocolError: INCONSISTENT_GROUP_PROTOCOL',
      tooLong: 'TabmqOptionError: groupId',
      listener: 'runs',
      crashes: [false],
    },
  )
})

test('a handler that fails is tried again with pauses, then the consumer crashes and begins again; it is logged', async () => {
  const t = await topic(1)
  const logged = []
  const kafka = cluster.kafka({
    logCreator:
      () =>
      ({ label, log }) =>
        logged.push(`${label} ${log.message}`),
  })
  const one = kafka.consumer({ groupId: 'fails', retry: { initialRetryTime: 5, retries: 2 } })
  await one.subscribe({ topic: t, fromBeginning: true })
  const events = []
  let calls = 0
  const crashed = new Promise((resolve) => one.on(one.events.CRASH, ({ payload }) => resolve(payload)))
  for (const name of ['STOP', 'DISCONNECT', 'CRASH']) one.on(one.events[name], ({ type }) => events.push(type))
  await one.run({
    eachMessage: async () => {
      if (++calls <= 3) throw new Error('of the handler')
    },
  })
  const { error, restart } = await crashed
  const after = calls
  await until('the record after the restart', () => calls === 4)
  await one.disconnect()
  assert.deepEqual(
    {
      name: error.name,
      cause: error.cause.message,
      retries: error.retryCount,
      restart,
      after,
      events: events.slice(0, 3),
      logged: logged.slice(0, 4),
    },
    {
      name: 'KafkaJSNumberOfRetriesExceeded',
      cause: 'of the handler',
      retries: 2,
      restart: true,
      after: 3,
      events: ['consumer.stop', 'consumer.disconnect', 'consumer.crash'],
      logged: [
        'ERROR eachMessage failed: of the handler',
        'ERROR eachMessage failed: of the handler',
        'ERROR eachMessage failed: of the handler',
        'ERROR Crash: KafkaJSNumberOfRetriesExceeded: of the handler',
      ],
    },
  )
})

test('an error of the program itself ends the consumer', async () => {
  const t = await topic(1)
  const kafka = cluster.kafka({ logLevel: 0 })
  const one = kafka.consumer({ groupId: 'typo' })
  await one.subscribe({ topic: t, fromBeginning: true })
  let calls = 0
  const crashed = new Promise((resolve) => one.on(one.events.CRASH, ({ payload }) => resolve(payload)))
  await one.run({
    eachMessage: async () => {
      calls++
      JSON.parse('{')
    },
  })
  const { error, restart } = await crashed
  assert.deepEqual(
    { name: error.name, cause: error.cause.name, restart, calls },
    {
      name: 'KafkaJSNonRetriableError',
      cause: 'SyntaxError',
      restart: false,
      calls: 1,
    },
  )
})

test('names that no topic can have are refused; a regular expression finds topics', async () => {
  const refused = []
  for (const name of ['', 'no such name!', '..', 'x'.repeat(250), undefined]) {
    refused.push(await ending(() => kafka.consumer({ groupId: 'names' }).subscribe({ topic: name })))
  }
  const t = await topic(1)
  const one = kafka.consumer({ groupId: 'regexp' })
  await one.subscribe({ topics: [new RegExp(`^${t}$`)], fromBeginning: true })
  const seen = []
  await one.run({
    eachMessage: async ({ topic }) => {
      seen.push(topic === t)
    },
  })
  await until('a record', () => seen.length === 1)
  const { members, protocol } = await one.describeGroup()
  await one.disconnect()
  assert.deepEqual(
    { refused: [...new Set(refused)], seen, members: members.length, protocol },
    {
      refused: ['TabmqOptionError: topic', 'TabmqOptionError: topics'],
      seen: [true],
      members: 1,
      protocol: 'range',
    },
  )
})

test('allowAutoTopicCreation: false creates nothing', async () => {
  const producer = kafka.producer({ allowAutoTopicCreation: false, deliveryTimeout: 3000 })
  const sent = await ending(() => producer.send({ topic: 'typo', messages: [{ value: 'x' }] }))
  const one = kafka.consumer({ groupId: 'nothing', allowAutoTopicCreation: false })
  await one.subscribe({ topic: 'typo-too' })
  await one.run({ eachMessage: async () => {} })
  const created = (await admin.listTopics()).filter((name) => name.startsWith('typo'))
  await one.disconnect()
  assert.deepEqual({ sent: sent.split(':')[0], created }, { sent: 'KafkaJSProtocolError', created: [] })
})

test('timestamps: null and the empty text are now, nonsense is refused', async () => {
  const t = await topic()
  const producer = kafka.producer()
  const now = Date.now()
  for (const timestamp of [null, '', undefined, '1700000000000'])
    await producer.send({ topic: t, messages: [{ value: 'x', timestamp }] })
  const refused = []
  for (const timestamp of ['abc', '2024-01-01', NaN, -1, -0.5])
    refused.push(await ending(() => producer.send({ topic: t, messages: [{ value: 'x', timestamp }] })))
  const seen = []
  const one = await consumer(t)
  await one.run({
    eachMessage: async ({ message }) => {
      seen.push(Number(message.timestamp))
    },
  })
  await until('the records', () => seen.length === 4)
  await one.disconnect()
  assert.deepEqual(
    { now: seen.slice(0, 3).map((time) => time >= now), given: seen[3], refused: [...new Set(refused)] },
    {
      now: [true, true, true],
      given: 1700000000000,
      refused: ['TabmqOptionError: timestamp'],
    },
  )
})

test('a number that is none is refused by the name of its option, and nothing is asked of a broker', async () => {
  const t = await topic(3)
  const one = (partitions) => [{ topic: t, partitions }]
  const voter = { voterDirectoryId: 'x'.repeat(22), host: 'broker-1' }
  const calls = {
    count: (count) => admin.createPartitions({ topicPartitions: [{ topic: t, count }] }),
    timestamp: (timestamp) => admin.fetchTopicOffsetsByTimestamp(t, timestamp),
    voterId: (voterId) => admin.removeRaftVoter({ ...voter, voterId }),
    port: (port) => admin.addRaftVoter({ ...voter, voterId: 1, port }),
    type: (type) => admin.describeConfigs({ resources: [{ type, name: t }] }),
    replicas: (id) =>
      admin.alterPartitionReassignments({
        topics: [{ topic: t, partitionAssignment: [{ partition: 0, replicas: [id] }] }],
      }),
    partition: (partition) =>
      admin.alterPartitionReassignments({
        topics: [{ topic: t, partitionAssignment: [{ partition, replicas: [1] }] }],
      }),
    partitions: (partition) => admin.electLeaders({ topics: one([partition]) }),
    offset: (offset) => cluster.fetchBatches({ topic: t, offset }),
    from: (from) => cluster.setLink(from, 2),
    to: (to) => cluster.setLink(1, to),
    delayMs: (delayMs) => cluster.setLink(1, 2, { delayMs }),
    lossRatio: (lossRatio) => cluster.setLink(1, 2, { lossRatio }),
    requestTimeout: (requestTimeout) => cluster.kafka({ requestTimeout }),
    maxBytes: (maxBytes) => kafka.consumer({ groupId: 'x', maxBytes }),
  }
  const wrong = []
  for (const [option, call] of Object.entries(calls)) {
    for (const value of ['abc', NaN, option === 'timestamp' ? -1.5 : 1.5, -7, {}, true]) {
      const ended = await ending(async () => call(value))
      if (ended !== `TabmqOptionError: ${option}`) wrong.push([option, String(value), ended])
    }
  }
  const keyed = await ending(async () => sdk.partitionOfKey('ann', 2 ** 31))
  // null, like undefined, means the end.
  const [{ offset }] = await admin.fetchTopicOffsetsByTimestamp(t, null)
  assert.deepEqual(
    { wrong, keyed, offset },
    {
      wrong: [],
      keyed: 'TabmqOptionError: partitions',
      offset: '3',
    },
  )
})

test('names that objects have themselves are names as any other', async () => {
  const names = ['__proto__', 'constructor', 'toString']
  await admin.createTopics({ topics: names.map((topic) => ({ topic, numPartitions: 1 })) })
  const headers = Object.fromEntries(names.map((name) => [name, 'x']))
  const producer = kafka.producer()
  for (const topic of names) await producer.send({ topic, messages: [{ value: 'x', headers }] })
  const one = kafka.consumer({ groupId: '__proto__' })
  await one.subscribe({ topics: names, fromBeginning: true })
  const seen = []
  let joined
  one.on(one.events.GROUP_JOIN, ({ payload }) => {
    joined = Object.keys(payload.memberAssignment)
  })
  await one.run({
    eachMessage: async ({ message }) => {
      seen.push(message.headers)
    },
  })
  await until('the records', () => seen.length === 3)
  const described = [await one.describeGroup(), ...(await admin.describeGroups(['__proto__'])).groups]
  await one.disconnect()
  assert.deepEqual(
    {
      joined,
      described: described.map(({ members }) => Object.keys(members[0].assignment)),
      headers: seen.map((one) => Object.entries(one).map(([name, value]) => `${name}: ${value}`)),
      isValue: seen[0].constructor instanceof sdk.Value,
    },
    {
      joined: names,
      described: [names, names],
      headers: Array(3).fill(names.map((name) => `${name}: x`)),
      isValue: true,
    },
  )
})

test('createTopics says whether it made them; describeConfigs gives what was asked for; acks 0 answers nothing', async () => {
  const topics = [{ topic: 'made' }]
  const made = [await admin.createTopics({ topics }), await admin.createTopics({ topics })]
  const { resources } = await admin.describeConfigs({
    resources: [{ type: 2, name: 'made', configNames: ['retention.ms'] }],
  })
  const sent = await kafka.producer({ idempotent: false }).send({ topic: 'made', acks: 0, messages: [{ value: 'x' }] })
  assert.deepEqual(
    { made, configs: resources[0].configEntries.map(({ configName }) => configName), sent },
    {
      made: [true, false],
      configs: ['retention.ms'],
      sent: [],
    },
  )
})

test('what is only validated is not done, and partitions get the replicas that are given', async () => {
  const topics = [
    {
      topic: 'placed',
      replicaAssignment: [
        { partition: 0, replicas: [1] },
        { partition: 1, replicas: [1] },
      ],
    },
  ]
  await admin.createTopics({ topics })
  const count = async () => (await admin.fetchTopicMetadata({ topics: ['placed'] })).topics[0].partitions.length
  const created = await count()
  const more = (count, assignments) => [{ topic: 'placed', count, assignments }]
  await admin.createPartitions({ validateOnly: true, topicPartitions: more(5) })
  const wrong = await ending(() => admin.createPartitions({ topicPartitions: more(3, [[7]]) }))
  await admin.createPartitions({ topicPartitions: more(3, [[1]]) })
  const resource = { type: 2, name: 'placed' }
  const configEntries = [{ name: 'retention.ms', value: '7' }]
  await admin.alterConfigs({ validateOnly: true, resources: [{ ...resource, configEntries }] })
  const { resources } = await admin.describeConfigs({ resources: [{ ...resource, configNames: ['retention.ms'] }] })
  assert.deepEqual(
    { created, wrong, now: await count(), retention: resources[0].configEntries[0].configValue },
    {
      created: 2,
      wrong: 'KafkaJSProtocolError: INVALID_REPLICA_ASSIGNMENT',
      now: 3,
      retention: '604800000',
    },
  )
})

test('each topic that is refused has its error, though another one exists already', async () => {
  await admin.createTopics({ topics: [{ topic: 'known' }] })
  const topics = [{ topic: 'known' }, { topic: 'wide', replicationFactor: 9 }, { topic: 'empty', numPartitions: 0 }]
  const refused = await admin.createTopics({ topics }).catch((error) => error)
  const one = kafka.consumer({ groupId: 'busy' })
  await one.subscribe({ topic: 'known' })
  await one.run({ eachMessage: async () => {} })
  const kept = await admin.deleteGroups(['busy', 'absent']).catch((error) => error)
  await one.disconnect()
  assert.deepEqual(
    {
      refused: [refused.name, ...refused.errors.map(({ name, topic, type }) => `${name} ${topic}: ${type}`)],
      kept: [kept.name, ...kept.groups.map(({ groupId, error }) => `${groupId}: ${error.type}`)],
      wrongName: await ending(() => admin.createTopics({ topics: [{ topic: 'a b' }] })),
    },
    {
      refused: [
        'KafkaJSAggregateError',
        'KafkaJSCreateTopicError known: TOPIC_ALREADY_EXISTS',
        'KafkaJSCreateTopicError wide: INVALID_REPLICATION_FACTOR',
        'KafkaJSCreateTopicError empty: INVALID_PARTITIONS',
      ],
      kept: ['KafkaJSDeleteGroupsError', 'busy: NON_EMPTY_GROUP', 'absent: GROUP_ID_NOT_FOUND'],
      wrongName: 'KafkaJSAggregateError: INVALID_TOPIC_EXCEPTION',
    },
  )
})

test('by default the first member of a group does not wait for others', async () => {
  const name = 'group.initial.rebalance.delay.ms'
  const { resources } = await admin.describeConfigs({ resources: [{ type: 4, name: '1', configNames: [name] }] })
  assert.deepEqual(
    resources[0].configEntries.map(({ configValue }) => configValue),
    ['0'],
  )
})

test('a partitioner of the program knows leaders and replicas; offsets that are missing are resolved', async () => {
  await admin.createTopics({ topics: [{ topic: 'chosen', numPartitions: 2 }] })
  let known
  const createPartitioner =
    () =>
    ({ partitionMetadata }) => {
      known = partitionMetadata
      return 1
    }
  const send = (createPartitioner) =>
    kafka.producer({ createPartitioner }).send({ topic: 'chosen', messages: [{ key: 'ann', value: 'x' }] })
  const [{ partition, logStartOffset }] = await send(createPartitioner)
  const legacy = await send(sdk.Partitioners.LegacyPartitioner)
  const before = await admin.fetchOffsets({ groupId: 'resolving', topics: ['chosen'] })
  await admin.fetchOffsets({ groupId: 'resolving', topics: ['chosen'], resolveOffsets: true })
  assert.deepEqual(
    {
      known: known[1],
      partition,
      logStartOffset,
      legacy: legacy[0].errorCode,
      before: before[0].partitions[0],
      resolved: Number(await committed('resolving', 'chosen')) >= 0,
    },
    {
      known: { partitionErrorCode: 0, partitionId: 1, leader: 1, replicas: [1], isr: [1], offlineReplicas: [] },
      partition: 1,
      logStartOffset: '0',
      legacy: 0,
      before: { partition: 0, offset: '-1', metadata: null },
      resolved: true,
    },
  )
})

test("an assigner of one's own divides the partitions", async () => {
  const t = await topic(0, 4)
  const { MemberAssignment, MemberMetadata } = sdk.AssignerProtocol
  /** Assigns three of four partitions to the member with the last name. */
  const greedy =
    (name) =>
    ({ cluster }) => ({
      name: 'GreedyAssigner',
      version: 1,
      protocol: ({ topics }) => ({
        name: 'GreedyAssigner',
        metadata: MemberMetadata.encode({ version: 1, topics, userData: new TextEncoder().encode(name) }),
      }),
      assign: async ({ members, topics }) => {
        const order = members
          .map((member) => ({ ...member, ...MemberMetadata.decode(member.memberMetadata) }))
          .sort((a, b) => (a.userData.text() < b.userData.text() ? -1 : 1))
        const partitions = cluster.findTopicPartitionMetadata(topics[0]).map(({ partitionId }) => partitionId)
        return order.map(({ memberId }, n) => ({
          memberId,
          memberAssignment: MemberAssignment.encode({
            version: 1,
            assignment: { [topics[0]]: n === 0 ? partitions.slice(0, 1) : partitions.slice(1) },
          }),
        }))
      },
    })
  const assigned = {}
  const members = []
  for (const name of ['a', 'b']) {
    const one = kafka.consumer({ groupId: 'greedy', heartbeatInterval: 50, partitionAssigners: [greedy(name)] })
    one.on(one.events.GROUP_JOIN, ({ payload }) => {
      assigned[name] = payload.memberAssignment[t]
    })
    await one.subscribe({ topic: t })
    await one.run({ eachMessage: async () => {} })
    members.push(one)
  }
  await until('the greedy assignment', () => assigned.a?.length === 1 && assigned.b?.length === 3)
  for (const one of members) await one.disconnect()
  const broken = kafka.consumer({
    groupId: 'broken',
    partitionAssigners: [
      (parts) => ({
        ...greedy('x')(parts),
        assign: async () => {
          throw new Error('no idea')
        },
      }),
    ],
  })
  await broken.subscribe({ topic: t })
  assert.deepEqual(
    { assigned, broken: await ending(() => broken.run({ eachMessage: async () => {} })) },
    {
      assigned: { a: [0], b: [1, 2, 3] },
      broken: 'KafkaJSNonRetriableError: The assigner GreedyAssigner failed: no idea',
    },
  )
})

test('a byte order mark stays in the text, and is no part of the JSON', async () => {
  const t = await topic()
  await kafka.producer().send({ topic: t, messages: [{ value: '\ufeff12' }] })
  const { value } = await kafka.consumer({ topic: t, to: 'latest' })[Symbol.asyncIterator]().next()
  assert.deepEqual([value.message.value.text(), value.message.value.json()], ['\ufeff12', 12])
})

test('values print as what they say', async () => {
  const t = await topic()
  await kafka.producer().send({ topic: t, messages: [{ key: 'ann', value: '{"apples":2}', headers: { h: 'é' } }] })
  const one = await consumer(t)
  const message = await new Promise((resolve) => {
    one.run({ eachMessage: async ({ message }) => resolve(message) })
  })
  await one.disconnect()
  const { key, value, headers } = message
  assert.deepEqual(
    {
      key: key.toString(),
      template: `${value}`,
      text: value.text(),
      json: value.json(),
      hex: headers.h.toString('hex'),
      bytes: value instanceof Uint8Array,
      string: JSON.parse(JSON.stringify(message)).value,
    },
    {
      key: 'ann',
      template: '{"apples":2}',
      text: '{"apples":2}',
      json: { apples: 2 },
      hex: 'c3a9',
      bytes: true,
      string: '{"apples":2}',
    },
  )
})

test('paused tells partitions, and a partition of a paused topic can be resumed', async () => {
  const t = await topic(0, 3)
  const one = await consumer(t)
  const before = one.paused()
  await one.run({ eachMessage: async () => {} })
  one.pause([{ topic: t }])
  const whole = one.paused()[0].partitions
  one.resume([{ topic: t, partitions: [1] }])
  const rest = one.paused()[0].partitions
  one.resume([{ topic: t }])
  const none = one.paused()
  await one.disconnect()
  assert.deepEqual(
    { before, whole, rest, none },
    {
      before: [],
      whole: [0, 1, 2],
      rest: [0, 2],
      none: [],
    },
  )
})

test(
  'when its cluster is closed nothing waits, and what is called afterwards is refused at once',
  { timeout: 60_000 },
  async () => {
    const cluster = await sdk.createCluster({ name: 'closing' })
    const kafka = cluster.kafka({ logLevel: 0 })
    const admin = kafka.admin()
    await admin.createTopics({ topics: [{ topic: 't', configEntries: [{ name: 'min.insync.replicas', value: '2' }] }] })
    const consumer = kafka.consumer({ groupId: 'g' })
    await consumer.subscribe({ topic: 't' })
    await consumer.run({ eachMessage: async () => {} })
    const waiting = kafka.producer().send({ topic: 't', messages: [{ value: 'never acked' }] })
    waiting.catch(() => {})
    await cluster.close()
    const endings = [await ending(() => waiting)]
    const late = kafka.consumer({ groupId: 'h' })
    await late.subscribe({ topic: 't' })
    for (const call of [
      () => kafka.producer().send({ topic: 't', messages: [{ value: 'x' }] }),
      () => kafka.admin().listTopics(),
      () => admin.listTopics(),
      () => late.run({ eachMessage: async () => {} }),
      () => consumer.disconnect(),
    ])
      endings.push(await ending(call))
    const closed = "KafkaJSNonRetriableError: The cluster 'closing' is closed in this process"
    assert.deepEqual(endings, [closed, closed, closed, closed, closed, undefined])
  },
)

test('an empty list of topics or configs selects all of them', async () => {
  const name = await topic(3)
  const groupId = `group-of-${name}`
  await admin.setOffsets({ groupId, topic: name, partitions: [{ partition: 0, offset: '2' }] })
  assert.deepEqual(await admin.fetchOffsets({ groupId, topics: [] }), [
    { topic: name, partitions: [{ partition: 0, offset: '2', metadata: null }] },
  ])
  assert.ok((await admin.fetchTopicMetadata({ topics: [] })).topics.some((one) => one.name === name))

  const resource = { type: sdk.ConfigResourceTypes.TOPIC, name }
  assert.deepEqual(
    await admin.describeConfigs({ resources: [{ ...resource, configNames: [] }] }),
    await admin.describeConfigs({ resources: [resource] }),
  )
})

test('an empty list of partitions deletes and describes none', async () => {
  const none = { topic: await topic(3), partitions: [] }
  await admin.deleteTopicRecords(none)
  assert.equal((await admin.fetchTopicOffsets(none.topic))[0].low, '0')
  assert.deepEqual(await admin.describeProducers(none), { partitions: [] })
})

test('an empty list of partitions pauses and resumes none', async (t) => {
  const name = await topic()
  const consumer = kafka.consumer({ topic: name })
  t.after(() => consumer.disconnect())
  await consumer.run({ eachMessage: async () => {} })

  consumer.pause([{ topic: name, partitions: [] }])
  assert.deepEqual(consumer.paused(), [])
  consumer.pause([{ topic: name }])
  consumer.resume([{ topic: name, partitions: [] }])
  assert.deepEqual(consumer.paused(), [{ topic: name, partitions: [0] }])
})

test("a program's partitioner may leave most records to a built-in one", async () => {
  for (const builtIn of ['DefaultPartitioner', 'JavaCompatiblePartitioner', 'RoundRobinPartitioner']) {
    const name = await topic(0, 5)
    const usual = sdk.Partitioners[builtIn]()
    const producer = kafka.producer({
      createPartitioner: () => (args) => (args.message.key === 'vip' ? 4 : usual(args)),
    })
    const partitionOf = async (key) =>
      (await producer.send({ topic: name, messages: [{ key, value: '' }] }))[0].partition

    assert.equal(await partitionOf('vip'), 4)
    for (const key of ['', 'ann', 'bob', Buffer.from([0, 255])])
      assert.equal(await partitionOf(key), sdk.partitionOfKey(key, 5), builtIn)
    assert.notEqual(await partitionOf(null), await partitionOf(null))
  }
})
