// `flush` never says that the server has what it lacks, whatever other calls do to the outbox's topics.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sendTo, until } from '../../support/node.mjs'
import { configsOf, entriesOf } from '../../support/options.mjs'
import { NEVER, fakeServer, leftIn, quietCluster, twoTabs, withCode } from '../../support/apps/outbox.mjs'

const topic = 'orders'
const DELETED = withCode('outboxTopicDeleted')

/** @param {import('node:test').TestContext} t */
async function setUp(t, config = {}) {
  const cluster = await quietCluster(t, { 'group.initial.rebalance.delay.ms': 0, ...config })
  /** @type {string[]} */
  const logged = []
  /** @type {import('../../../dist/sdk/node.js').KafkaOptions['logCreator']} */
  const logCreator = () => (entry) => void logged.push(entry.log.message)
  const kafka = cluster.kafka({ logCreator })
  const admin = kafka.admin()
  const producer = kafka.producer()
  const server = fakeServer()
  return {
    cluster,
    kafka,
    admin,
    server,
    warnings: (/** @type {RegExp} */ words) => logged.filter((message) => words.test(message)),
    start: (options = {}) => cluster.upstream({ topic, send: server.send, retry: NEVER, logCreator, ...options }),
    write: (/** @type {string[]} */ ...values) => sendTo(producer, topic, ...values),
    deleteTo: (/** @type {number} */ offset) =>
      admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: String(offset) }] }),
  }
}

test("ensureTopics gives an outbox's topic no retention, and leaves it compacted", async (t) => {
  const { admin, start, warnings } = await setUp(t)
  const ensure = (/** @type {Record<string, unknown>} */ configs) =>
    admin.ensureTopics({ topics: [{ topic, configEntries: entriesOf(configs) }] })
  await ensure({ 'cleanup.policy': 'compact' })
  await (await start()).stop()
  const before = await configsOf(admin, topic)

  await ensure({ 'cleanup.policy': 'compact', 'retention.ms': -1 })
  await ensure({ 'cleanup.policy': 'delete', 'retention.ms': 1, 'retention.bytes': 1, 'max.message.bytes': 5000 })
  assert.deepEqual(await configsOf(admin, topic), { ...before, 'max.message.bytes': '5000' })
  assert.deepEqual(
    warnings(/its outbox relies on it/).map((message) => /changed (\S+)/.exec(message)?.[1]),
    ['cleanup.policy', 'retention.ms', 'retention.bytes'],
  )
})

test('an outbox refuses another deadLetterTopic while the first one has failed records', async (t) => {
  const { server, start, write } = await setUp(t)
  const OTHER = { option: 'deadLetterTopic', message: /must be 'first'/ }
  const second = await start({ deadLetterTopic: 'second' })
  const first = await start({ deadLetterTopic: 'first' })
  server.answer = () => 422
  await write('a')
  await assert.rejects(second.flush(), (/** @type {Error} */ { cause }) => OTHER.message.test(String(cause)))
  await first.stop()
  await assert.rejects(start(), OTHER)

  const again = await start({ deadLetterTopic: 'first' })
  await again.cancel((await again.failed())[0].id)
  await again.stop()
  await (await start()).flush()
})

test('after a change of deadLetterTopic, no commit names the earlier one', async (t) => {
  const { admin, start } = await setUp(t)
  await admin.createTopics({ topics: [{ topic, numPartitions: 2 }] })
  await (await start({ deadLetterTopic: 'first' })).stop()
  await start({ deadLetterTopic: 'second' })
  await until('both partitions name the new one', async () => {
    const [{ partitions }] = await admin.fetchOffsets({ groupId: `upstream.${topic}` })
    return partitions.map(({ metadata }) => JSON.parse(String(metadata)).letters).join() === 'second,second'
  })
})

for (const [earlier, later] of [
  [[], []],
  [['sent'], []],
  [['sent'], ['later']],
])
  test(`records that are deleted while no outbox runs fail one flush in each tab (${[earlier, later]})`, async (t) => {
    const { server, start, write, deleteTo, warnings } = await setUp(t)
    const first = await start()
    for (const value of earlier) await write(value)
    await first.flush()
    await first.stop()
    await write('a', 'b', ...later)
    await deleteTo(earlier.length + 2)

    const outbox = await start()
    await Promise.all([assert.rejects(outbox.flush(), DELETED), assert.rejects(outbox.flush(), DELETED)])
    await outbox.flush()
    assert.deepEqual(server.accepted, [...earlier, ...later])
    await until('it has warned', () => warnings(/skips/).length > 0)
    assert.deepEqual(warnings(/skips/), [
      `The outbox skips offsets ${earlier.length} to ${earlier.length + 1} of orders-0, which were deleted before it had sent them`,
    ])
    await outbox.stop()
    await (await start()).flush()
  })

test('every tab learns of records that the sender has never read, also after it has sent later ones', async (t) => {
  const { cluster, server, start, write, deleteTo, warnings } = await setUp(t)
  const tabs = await twoTabs(start)
  const fault = cluster.injectFault({ api: 'Fetch', topic, error: 'NOT_LEADER_OR_FOLLOWER', count: 'always' })
  await fault.fired()
  await write('a', 'b', 'c')
  await deleteTo(2)
  fault.clear()
  await until('the last one is delivered and deleted', async () => (await leftIn(cluster, topic)) === 0)

  assert.deepEqual([server.accepted, warnings(/skips offsets 0 to 1/).length], [['c'], 1])
  for (const tab of tabs) {
    await assert.rejects(tab.flush(), DELETED)
    await tab.flush()
  }
})

test('a flush rejects for a failing record that was deleted before the call', async (t) => {
  const { server, start, write, deleteTo } = await setUp(t)
  server.answer = () => 503
  const outbox = await start()
  await write('a')
  await until('it has failed', () => outbox.getSnapshot().failing)
  await deleteTo(1)
  await assert.rejects(outbox.flush(), DELETED)
})

for (const removal of ['deleteTopics', 'reset'])
  test(`${removal} fails one flush in each tab if records waited, also after the next write`, async (t) => {
    const { cluster, admin, server, start, write } = await setUp(t)
    const remove = () => (removal === 'reset' ? cluster.reset() : admin.deleteTopics({ topics: [topic] }))
    const tabs = await twoTabs(start)
    for (const isCounted of [true, false]) {
      server.answer = () => 503
      await write('lost')
      if (isCounted) await until('it has failed', () => tabs.every((tab) => tab.getSnapshot().failing))
      await remove()
      server.answer = () => 200
      await write('next')
      for (const tab of tabs) {
        await assert.rejects(tab.flush(), DELETED)
        await tab.flush()
      }
    }

    await remove()
    await write('last')
    for (const tab of tabs) await tab.flush()
    assert.deepEqual(new Set(server.accepted), new Set(['next', 'last']))
  })

test('a reset after drained() is no loss', async (t) => {
  const { cluster, start, write } = await setUp(t)
  const outbox = await start()
  for (const value of 'abc') {
    await write(value)
    await outbox.flush()
    await write(value)
    await cluster.drained()
    await cluster.reset()
  }
})

test("waiting records are sent although the outbox's group was deleted", async (t) => {
  const { admin, server, start, write } = await setUp(t)
  server.answer = () => 503
  const first = await start()
  await write('a', 'b')
  await until('it has failed', () => first.getSnapshot().failing)
  await first.stop()
  await admin.deleteGroups((await admin.listGroups()).groups.map(({ groupId }) => groupId))
  server.answer = () => 200
  await (await start()).flush()
  assert.deepEqual(server.accepted, ['a', 'b'])
})

test('a deleted dead-letter topic fails one flush, unless its records were settled', async (t) => {
  const { admin, server, start, write, warnings } = await setUp(t)
  server.answer = () => 422
  const outbox = await start()
  await write('a')
  await assert.rejects(outbox.flush(), withCode('outboxRefused'))
  await admin.deleteTopics({ topics: [outbox.deadLetterTopic] })
  await assert.rejects(outbox.flush(), DELETED)
  await outbox.flush()

  await write('b')
  await assert.rejects(outbox.flush(), withCode('outboxRefused'))
  await outbox.cancel((await outbox.failed())[0].id)
  await admin.deleteTopics({ topics: [outbox.deadLetterTopic] })
  await outbox.flush()
  assert.equal(warnings(/'dlq.orders' was deleted/).length, 1)
})

test('a letter that another outbox has cancelled is not lost with its topic', async (t) => {
  const { admin, server, start, write } = await setUp(t)
  server.answer = () => 422
  const [outbox, other] = await twoTabs(start)
  await write('a')
  await assert.rejects(outbox.flush(), withCode('outboxRefused'))
  await other.cancel((await other.failed())[0].id)
  await admin.deleteTopics({ topics: [outbox.deadLetterTopic] })
  await outbox.flush()
})

test('a letter that is cancelled during a read is not lost with its topic', async (t) => {
  const { kafka, admin, server, start, write } = await setUp(t)
  server.answer = () => 422
  const outbox = await start()
  await write('a')
  await assert.rejects(outbox.flush(), withCode('outboxRefused'))
  const [{ id }] = await outbox.failed()

  // The read begins just before the decision is stored, and asks for the topic only after its deletion.
  const [producers, admins] = [kafka.producer(), admin].map(Object.getPrototypeOf)
  const { send } = producers
  const { describeTopics } = admins
  const asked = Promise.withResolvers()
  const deleted = Promise.withResolvers()
  let reading
  /** @this {object} */
  async function describeLater(request) {
    if (reading && request.topics.includes(outbox.deadLetterTopic)) {
      asked.resolve(null)
      await deleted.promise
    }
    return describeTopics.call(this, request)
  }
  /** @this {object} */
  async function sendDuringRead(request) {
    reading ??= outbox.failed()
    await asked.promise
    return send.call(this, request)
  }
  t.mock.method(admins, 'describeTopics', describeLater)
  t.mock.method(producers, 'send', sendDuringRead)
  await outbox.cancel(id)
  await admin.deleteTopics({ topics: [outbox.deadLetterTopic] })
  deleted.resolve(null)
  await reading
  await outbox.flush()
})

test("what was deleted before an outbox's first start, or by a reset before its start, is no loss", async (t) => {
  const { cluster, start, write, deleteTo, warnings } = await setUp(t)
  await write('a', 'b')
  await deleteTo(1)
  for (const keepDefinitions of [true, true, false]) {
    const outbox = await start()
    await write('sent')
    await outbox.flush()
    await outbox.stop()
    await write('unsent')
    await cluster.reset({ keepDefinitions })
  }
  await (await start()).flush()
  assert.deepEqual(warnings(/skips/), [])
})

test("a table's refused change over a server's row is failed after a restore that changes its offset", async (t) => {
  const { cluster, kafka, server, start } = await setUp(t)
  const table = kafka.table({ topic })
  const outbox = await start()
  const transaction = await kafka.producer({ transactionalId: 'form' }).transaction()
  await transaction.send({ topic, messages: [...'abc'].map((key) => ({ key, value: 'aborted' })) })
  await transaction.abort()
  await table.put('7', 'accepted')
  await outbox.flush()
  server.answer = () => 409
  await table.put('7', 'mine')
  await table.put('7', 'theirs', { upstream: false })
  await assert.rejects(outbox.flush(), withCode('outboxRefused'))

  const file = await cluster.snapshot()
  const other = await quietCluster(t)
  assert.ok((await other.restore(file)).renumbered.includes(topic))
  await cluster.restore(file, { reset: true })
  server.answer = () => 200
  for (const restored of [await other.upstream({ topic, send: server.send }), outbox]) {
    const failed = await restored.failed()
    assert.deepEqual(
      failed.map(({ value }) => value?.text()),
      ['mine'],
    )
    await assert.rejects(restored.flush(), withCode('outboxRefused'))
    assert.equal(await restored.cancel(failed[0].id), true)
    await restored.flush()
  }
  assert.deepEqual(server.accepted, ['accepted'])
})

test('an outbox refuses internal topics, and a signal in the place of options', async (t) => {
  const { start } = await setUp(t)
  for (const name of ['__consumer_offsets', '__transaction_state', '__queues', '_schemas'])
    for (const option of ['topic', 'deadLetterTopic'])
      await assert.rejects(start({ [option]: name }), { option, message: /internal topic/ })
  const outbox = await start()
  // @ts-expect-error The braces are missing.
  await assert.rejects(outbox.flush(AbortSignal.abort()), { option: 'options', message: /\{ signal \}/ })
})
