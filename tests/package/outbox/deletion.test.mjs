// What a program has deleted is not sent, and neither a deletion, a lost broker nor a stop leaves an outbox stuck.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AssignerProtocol, RejectError, logLevel } from '../../../dist/sdk/node.js'
import { defer, open, sendTo, until } from '../../support/node.mjs'
import { NEVER, fakeServer, withCode } from '../../support/apps/outbox.mjs'

const topic = 'notes'
const CONFIG = { 'group.initial.rebalance.delay.ms': 0 }

async function setUp(t, { brokers = 1, config = {} } = {}) {
  t.mock.method(console, 'warn', () => {})
  const cluster = await open(t, { brokers, config: { ...CONFIG, ...config } })
  const kafka = cluster.kafka({ logLevel: logLevel.NOTHING })
  const producer = kafka.producer()
  const server = fakeServer()
  return {
    cluster,
    kafka,
    server,
    admin: kafka.admin(),
    start: (options) =>
      cluster.upstream({ topic, send: server.send, retry: NEVER, logLevel: logLevel.NOTHING, ...options }),
    write: (...values) => sendTo(producer, topic, ...values),
  }
}

const DELETIONS = {
  deleteTopics: ({ admin }) => admin.deleteTopics({ topics: [topic] }),
  deleteTopicRecords: ({ admin }) => admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '-1' }] }),
  reset: ({ cluster }) => cluster.reset(),
  'a reset that keeps the definitions': ({ cluster }) => cluster.reset({ keepDefinitions: true }),
}

for (const [name, deleteAll] of Object.entries(DELETIONS)) {
  for (const brokers of [1, 3])
    test(`nothing that ${name} has deleted is sent, with ${brokers} broker(s)`, async (t) => {
      const app = await setUp(t, { brokers, config: { 'default.replication.factor': brokers } })
      const { server, start, write } = app
      const outbox = await start({ mixKeys: brokers === 3 })
      for (const user of ['ann', 'ben', 'cy']) {
        server.answer = () => 401
        await write(`unsent of ${user}`, `also unsent of ${user}`)
        await until('the server has refused the login', () => outbox.getSnapshot().failing)

        await deleteAll(app)
        server.answer = () => 200
        outbox.tryNow()
        await write(`after ${user}`)
        await until('the next record has arrived', () => server.accepted.includes(`after ${user}`))
      }
      assert.deepEqual(new Set(server.accepted), new Set(['after ann', 'after ben', 'after cy']))
    })

  test(`a record that the server refuses after ${name} becomes no dead letter`, async (t) => {
    const app = await setUp(t)
    const { promise: answer, resolve } = Promise.withResolvers()
    let isSent = false
    const outbox = await app.start({
      send: (records) => (isSent ? app.server.send(records) : ((isSent = true), answer)),
    })
    await app.write('deleted')
    await until('it is being sent', () => isSent)
    await deleteAll(app)
    resolve(new Response(null, { status: 422 }))
    await app.write('next')
    await until('the next record has arrived', () => app.server.accepted.includes('next'))
    assert.deepEqual(await outbox.failed(), [])
  })

  test(`at most one flush tells of ${name}`, async (t) => {
    const app = await setUp(t)
    const outbox = await app.start()
    await app.write('delivered')
    await outbox.flush()
    await deleteAll(app)
    await outbox.flush().catch((error) => assert.equal(error.coded.code, 'outboxTopicDeleted'))
    await outbox.flush()
  })

  test(`${name} aborts the request that is running`, async (t) => {
    const app = await setUp(t)
    let request
    await app.start({ send: (_, { signal }) => new Promise(() => (request = signal)), timeout: 3_600_000 })
    await app.write('a')
    await until('it is being sent', () => request)
    await deleteAll(app)
    await until('it is aborted', () => request.aborted)
  })
}

test('nothing is sent of a topic that is replaced while the outbox asks whether it still has its records', async (t) => {
  const { cluster, admin, server, start, write } = await setUp(t)
  server.answer = () => 401
  const outbox = await start()
  await write('deleted')
  await until('it has failed', () => outbox.getSnapshot().failing)

  const fault = cluster.injectFault({ api: 'ListOffsets', topic, delayMs: 2000, count: 'always' })
  outbox.tryNow()
  await fault.fired()
  await admin.deleteTopics({ topics: [topic] })
  await write('next')
  server.answer = () => 200
  fault.clear()
  await until('a record has arrived', () => server.accepted.length > 0)
  assert.deepEqual(server.accepted, ['next'])
})

test("the deletion of delivered records spares a new topic's, however late it arrives", async (t) => {
  const { cluster, admin, server, start, write } = await setUp(t)
  const outbox = await start()
  const fault = cluster.injectFault({ api: 'DeleteRecords', topic, error: 'NOT_LEADER_OR_FOLLOWER', count: 'always' })
  await write('delivered')
  // By then its retries pause for longer than the topic is missing.
  await fault.fired({ count: 5 })

  server.answer = () => 401
  await admin.deleteTopics({ topics: [topic] })
  await write('next')
  fault.clear()
  // A stop waits for the deletion that is on its way.
  await outbox.stop()
  server.answer = () => 200
  await (await start()).flush()
  assert.deepEqual(server.accepted, ['delivered', 'next'])
})

test('the records after the deleted ones are sent, and one flush tells of the loss', async (t) => {
  const { admin, server, start, write } = await setUp(t)
  server.answer = () => 401
  const outbox = await start()
  await write('a', 'b', 'c')
  await until('they have failed', () => outbox.getSnapshot().failing)
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '2' }] })
  server.answer = () => 200
  await assert.rejects(outbox.flush(), withCode('outboxTopicDeleted'))
  await outbox.flush()
  assert.deepEqual(server.accepted, ['c'])
})

for (const [name, failed] of [
  ['reset', []],
  ['deleteTopics', ['refused']],
])
  test(`a failed record that is being retried is not sent after ${name}`, async (t) => {
    const app = await setUp(t)
    const { server, start, write } = app
    server.answer = () => 422
    const outbox = await start()
    await write('refused')
    await until('it has failed', () => outbox.getSnapshot().failed)
    server.answer = () => 401
    await outbox.retry((await outbox.failed())[0].id)
    await until('the retry waits for a login', () => outbox.getSnapshot().failing)

    await DELETIONS[name](app)
    server.answer = () => 200
    outbox.tryNow()
    await write('next')
    await until('the next record has arrived', () => server.accepted.length > 0)
    assert.deepEqual(server.accepted, ['next'])
    assert.deepEqual(
      (await outbox.failed()).map(({ value }) => value.text()),
      failed,
    )
  })

/** An app whose record `refused` has failed. From then on, the server wants a login. */
async function withFailedRecord(t) {
  const app = await setUp(t)
  app.server.answer = () => 422
  const outbox = await app.start()
  await app.write('refused')
  await until('it has failed', () => outbox.getSnapshot().failed)
  app.server.answer = () => 401
  const [{ id }] = await outbox.failed()
  return { ...app, outbox, id }
}

/** After a login, only a new record arrives, and the other one has failed until the program decides again. */
async function assertRetryHasEnded({ server, write }, outbox, action) {
  server.answer = () => 200
  outbox.tryNow()
  await write('next')
  await until('the next record has arrived', () => server.accepted.includes('next'))
  const failed = await outbox.failed()
  assert.deepEqual([server.accepted, failed.map(({ value }) => value.text())], [['next'], ['refused']])

  assert.deepEqual((await Promise.all([outbox[action](failed[0].id), outbox[action](failed[0].id)])).sort(), [
    false,
    true,
  ])
  await until('it is settled', () => outbox.getSnapshot().waiting + outbox.getSnapshot().failed === 0)
  assert.deepEqual(server.accepted, action === 'retry' ? ['next', 'refused'] : ['next'])
}

for (const action of ['retry', 'cancel']) {
  test(`a deletion right after a retry ends it, and ${action} works afterwards`, async (t) => {
    const app = await withFailedRecord(t)
    await app.outbox.retry(app.id)
    await DELETIONS.deleteTopics(app)
    await assertRetryHasEnded(app, app.outbox, action)
  })

  test(`a deletion while no outbox runs ends a retry, and ${action} works afterwards`, async (t) => {
    const app = await withFailedRecord(t)
    await app.outbox.retry(app.id)
    await app.outbox.stop()
    await DELETIONS.deleteTopics(app)
    await assertRetryHasEnded(app, await app.start(), action)
  })
}

test('a deletion ends a retry that was restored from a snapshot', async (t) => {
  const source = await withFailedRecord(t)
  await source.outbox.retry(source.id)
  const app = await setUp(t)
  await app.cluster.restore(await source.cluster.snapshot())
  app.server.answer = () => 401
  const first = await app.start()
  await until('the retry waits for a login', () => first.getSnapshot().failing)
  await first.stop()
  await DELETIONS.deleteTopics(app)
  await assertRetryHasEnded(app, await app.start(), 'retry')
})

for (const steps of ['delete, restore', 'delete, run, restore', 'restore, delete'])
  test(`a retry stays ended after these steps: ${steps}`, async (t) => {
    let app = await withFailedRecord(t)
    await app.outbox.retry(app.id)
    await app.outbox.stop()
    for (const step of steps.split(', ')) {
      if (step === 'delete') await DELETIONS.deleteTopics(app)
      if (step === 'run') await (await app.start()).stop()
      if (step !== 'restore') continue
      const snapshot = await app.cluster.snapshot()
      app = await setUp(t)
      await app.cluster.restore(snapshot)
    }
    await assertRetryHasEnded(app, await app.start(), 'retry')
  })

test('an outbox starts although it can not store the end of a retry', async (t) => {
  const app = await withFailedRecord(t)
  await app.outbox.retry(app.id)
  await app.outbox.stop()
  await DELETIONS.deleteTopics(app)
  const fault = app.cluster.injectFault({
    api: 'Produce',
    topic: '__outbox.dlq.notes',
    error: 'KAFKA_STORAGE_ERROR',
    count: 'always',
  })
  const outbox = await app.start()
  app.server.answer = () => 200
  await app.write('first')
  await until('a record has arrived', () => app.server.accepted.length > 0)
  assert.deepEqual(app.server.accepted.splice(0), ['first'])
  fault.clear()
  await assertRetryHasEnded(app, outbox, 'retry')
})

test('a retry right after a deletion is sent, although the deletion has ended an earlier one', async (t) => {
  const app = await withFailedRecord(t)
  const { outbox, server, id } = app
  await outbox.retry(id)
  await until('the retry waits for a login', () => outbox.getSnapshot().failing)
  await DELETIONS.deleteTopics(app)
  assert.equal(await outbox.retry(id), true)
  server.answer = () => 200
  outbox.tryNow()
  await until('it has arrived', () => server.accepted.includes('refused'))
})

test('a failed record is sent if the program retries it after the deletion of its topic', async (t) => {
  const { admin, server, start, write } = await setUp(t)
  server.answer = () => 422
  const outbox = await start()
  await write('refused')
  await until('it has failed', () => outbox.getSnapshot().failed)
  await outbox.retry((await outbox.failed())[0].id)
  await until('it has failed again', async () => server.requests.length === 2 && (await outbox.failed()).length)
  await admin.deleteTopics({ topics: [topic] })
  server.answer = () => 200
  await outbox.retry((await outbox.failed())[0].id)
  await until('it has arrived', () => server.accepted.includes('refused'))
})

test('a count that a reset overtakes ends, so that flush does not blame the server', async (t) => {
  const { cluster, server, start, write } = await setUp(t)
  server.answer = () => 401
  const outbox = await start()
  const fault = cluster.injectFault({ api: 'Fetch', topic, error: 'NOT_LEADER_OR_FOLLOWER', count: 'always' })
  await write('a')
  await fault.fired({ count: 4 })
  await cluster.reset({ keepDefinitions: true })
  await assert.rejects(outbox.flush({ timeout: 20_000 }), withCode('outboxTopicDeleted'))
  await until('nothing waits', () => outbox.getSnapshot().waiting === 0)
})

test('the outboxes of several tabs go on after resets, also one that starts or stops meanwhile', async (t) => {
  const { cluster, server, start, write } = await setUp(t)
  const first = await start()
  for (let round = 0; round < 4; round++) {
    const [second] = await Promise.all([start(), cluster.reset()])
    await cluster.reset()
    await second.stop()
    await write(`round ${round}`)
    await until(
      () => `round ${round} has arrived, after the error ${first.getSnapshot().error}`,
      () => server.accepted.includes(`round ${round}`),
    )
  }
})

for (const api of ['DescribeConfigs', 'IncrementalAlterConfigs', 'ListOffsets', 'OffsetCommit'])
  test(`an outbox starts although its topic is deleted just before its ${api}`, async (t) => {
    const { cluster, admin, server, start, write } = await setUp(t)
    await admin.createTopics({ topics: [{ topic }] })
    const fault = cluster.injectFault({ api, clientId: 'tabmq-upstream', delayMs: 500 })
    const starting = start()
    await fault.fired()
    await admin.deleteTopics({ topics: [topic] })
    const outbox = await starting
    await write('a')
    await outbox.flush()
    assert.deepEqual(server.accepted, ['a'])
  })

test("a consumer's own assigner works while one of its topics is missing", async (t) => {
  const { kafka, admin } = await setUp(t, { config: { 'auto.create.topics.enable': false } })
  const producer = kafka.producer()
  const create = (name) => admin.createTopics({ topics: [{ topic: name, numPartitions: 2 }] })
  const allToFirst = ({ cluster }) => ({
    name: 'first',
    version: 0,
    protocol: ({ topics }) => ({
      name: 'first',
      metadata: AssignerProtocol.MemberMetadata.encode({ version: 0, topics }),
    }),
    assign: ({ members, topics }) =>
      members.map(({ memberId }, at) => {
        const all = topics.map((name) => [name, cluster.findTopicPartitionMetadata(name).map((one) => one.partitionId)])
        const assignment = at === 0 ? Object.fromEntries(all) : {}
        return { memberId, memberAssignment: AssignerProtocol.MemberAssignment.encode({ version: 0, assignment }) }
      }),
  })
  const handled = new Set()
  async function consume() {
    const consumer = kafka.consumer({ groupId: 'readers', partitionAssigners: [allToFirst] })
    defer(t, () => consumer.disconnect())
    await consumer.subscribe({ topics: ['stays', 'goes'], fromBeginning: true })
    await consumer.run({ eachMessage: async ({ message }) => void handled.add(message.value.text()) })
    return consumer
  }
  async function arrives(name, value) {
    await producer.send({ topic: name, messages: [{ partition: 1, value }] })
    await until(`'${value}' is handled`, () => handled.has(value))
  }

  await create('stays')
  await consume()
  await arrives('stays', 'before the other exists')
  await create('goes')
  await arrives('goes', 'first')

  await admin.deleteTopics({ topics: ['goes'] })
  await (await consume()).disconnect()
  await arrives('stays', 'while it is missing')
  await create('goes')
  await arrives('goes', 'again')
})

test("an outbox goes on without the broker that leads its dead letters, which have the topic's replicas", async (t) => {
  const { cluster, admin, server, start, write } = await setUp(t, { brokers: 3 })
  await admin.createTopics({ topics: [{ topic, replicationFactor: 3 }] })
  const partitionOf = async (name) => (await admin.describeTopics({ topics: [name] })).topics[0].partitions[0]
  const first = await start()
  await cluster.kill((await partitionOf(first.deadLetterTopic)).leader)

  server.answer = (values) => (values.includes('refused') ? 422 : 200)
  await write('a')
  await first.flush()
  await first.stop()
  const second = await start()
  await write('refused', 'b')
  await assert.rejects(second.flush(), withCode('outboxRefused'))
  await second.cancel((await second.failed())[0].id)
  await second.flush()

  assert.deepEqual(server.accepted, ['a', 'b'])
  for (const name of ['dlq.notes', '__outbox.dlq.notes']) assert.equal((await partitionOf(name)).replicas.length, 3)
})

test("a consumer's dead letters have as many replicas as its topic", async (t) => {
  const { kafka, admin, write } = await setUp(t, { brokers: 3 })
  await admin.createTopics({ topics: [{ topic, replicationFactor: 3 }] })
  await write('a')
  const consumer = kafka.consumer({ groupId: 'readers', onFailure: 'deadLetter' })
  defer(t, () => consumer.disconnect())
  const failed = new Promise((resolve) => consumer.on(consumer.events.RECORD_FAILED, resolve))
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: () => Promise.reject(new RejectError('no')) })
  const { topics } = await admin.describeTopics({ topics: [(await failed).payload.deadLetterTopic] })
  assert.equal(topics[0].partitions[0].replicas.length, 3)
})

test('a partition without a leader keeps no other one from being sent', async (t) => {
  const { cluster, kafka, admin, server, start } = await setUp(t, { brokers: 3 })
  const { controller } = await admin.describeCluster()
  const stays = controller
  const goes = (controller % 3) + 1
  const replicaAssignment = [goes, stays].map((id, partition) => ({ partition, replicas: [id] }))
  await admin.createTopics({
    topics: [
      { topic, replicaAssignment },
      { topic: 'dlq.notes', replicationFactor: 3 },
    ],
  })
  server.answer = () => 503
  const outbox = await start({ concurrency: 1 })
  const messages = [...'abcdefgh'].map((key, at) => ({ key, value: key, partition: at < 7 ? 0 : 1 }))
  await kafka.producer().send({ topic, messages })
  await until('all have failed', () => outbox.getSnapshot().failing === 8)

  await cluster.kill(goes)
  server.answer = () => 200
  outbox.tryNow()
  await until('the other partition is sent', () => server.accepted.includes('h'))
  await cluster.start(goes)
  await outbox.flush()
  assert.deepEqual([...new Set(server.accepted)].sort(), [...'abcdefgh'])
})

test('send may await the stop of its outbox, which costs its record no try', async (t) => {
  const { server, start, write } = await setUp(t)
  const { promise: stopped, resolve } = Promise.withResolvers()
  async function send(_, { signal }) {
    await null
    await outbox.stop()
    resolve(signal.reason)
  }
  const outbox = await start({ send, timeout: 3_600_000, retry: { retries: 0 } })
  await write('a')
  assert.equal((await stopped).coded.code, 'outboxStopped')
  assert.equal(outbox.getSnapshot().error, null)

  await (await start()).flush()
  assert.deepEqual([server.accepted, server.requests[0][0].tries], [['a'], 0])
})

for (const part of ['request', 'body'])
  test(`a ${part} that the outbox's own signal aborts costs its record no try`, async (t) => {
    const { server, start, write } = await setUp(t)
    const leaving = new AbortController()
    const abort = () => (leaving.abort(), leaving.signal.throwIfAborted())
    const send = part === 'request' ? abort : () => new Response(new ReadableStream({ pull: abort }))
    const outbox = await start({ send, signal: leaving.signal, retry: { retries: 0 } })
    await write('a')
    await until('it is aborted', () => leaving.signal.aborted)
    await outbox.stop()

    await (await start()).flush()
    assert.deepEqual([server.accepted, server.requests[0][0].tries], [['a'], 0])
  })
