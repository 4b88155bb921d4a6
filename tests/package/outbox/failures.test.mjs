// The records that an outbox has given up: their count, `failed`, `retry` and `cancel`.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sendTo, until } from '../../support/node.mjs'
import { NEVER, fakeServer, leftIn, quietCluster, withCode } from '../../support/apps/outbox.mjs'

/** @param {import('../../../dist/sdk/node.js').Upstream} outbox */
const failedValues = async (outbox) => (await outbox.failed()).map(({ value }) => value?.text())

/**
 * A cluster with a server that refuses everything.
 * @param {import('node:test').TestContext} t
 * @param {string} topic
 */
async function refusing(t, topic, config = {}) {
  const cluster = await quietCluster(t, config)
  const kafka = cluster.kafka()
  const server = fakeServer()
  server.answer = () => 422
  const start = (options = {}) => cluster.upstream({ topic, send: server.send, retry: NEVER, ...options })
  return { cluster, kafka, admin: kafka.admin(), producer: kafka.producer(), server, start }
}

/**
 * A dead letter as 0.8.0 has written it.
 * @param {string} topic
 * @param {number} offset
 * @param {{ key?: string, value: string }} record
 */
function oldLetter(topic, offset, record, group = `upstream.${topic}`) {
  const details = { topic, partition: '0', offset: `${offset}`, group, 'delivery.count': '1', message: 'No' }
  const headers = Object.fromEntries(Object.entries(details).map(([name, text]) => [`__dlq.errors.${name}`, text]))
  return { ...record, timestamp: '1000', headers }
}

test('failed records are counted after a restart, and any tab retries or cancels each one once', async (t) => {
  const { cluster, producer, server, start } = await refusing(t, 'orders')
  const first = await start()
  await producer.send({ topic: 'orders', messages: [...'abc'].map((value) => ({ value, headers: { by: 'ann' } })) })
  await assert.rejects(first.flush(), withCode('outboxRefused'))
  await until('nothing waits', () => first.getSnapshot().waiting === 0)
  assert.equal(first.getSnapshot().failed, 3)
  await first.stop()

  const tabs = [await start(), await start()]
  for (const tab of tabs) assert.deepEqual([tab.getSnapshot().failed, tab.getSnapshot().waiting], [3, 0])
  await assert.rejects(tabs[1].flush(), withCode('outboxRefused'))
  const [a, b, c] = await tabs[1].failed()
  const asSent = ({ id, key, value, headers, offset, timestamp }) =>
    JSON.stringify({ id, key, value, headers, offset, timestamp })
  assert.deepEqual([a, b, c].map(asSent), server.requests[0].map(asSent))
  assert.match(a.error.message, /422/)
  assert.equal((await tabs[0].failed({ limit: 2 })).length, 2)

  server.answer = () => 400
  assert.equal(await tabs[1].retry(a.id), true)
  await assert.rejects(tabs[1].flush(), withCode('outboxRefused'))
  await until('it has failed again', async () => /400/.test((await tabs[1].failed())[0].error.message))
  assert.equal(await leftIn(cluster, 'dlq.orders'), 3)

  server.answer = () => 200
  assert.deepEqual((await Promise.all(tabs.map((tab) => tab.retry(a.id)))).sort(), [false, true])
  assert.deepEqual((await Promise.all(tabs.map((tab) => tab.cancel(b.id)))).sort(), [false, true])
  const [isRetried, isCancelled] = await Promise.all([tabs[0].retry(c.id), tabs[1].cancel(c.id)])
  assert.notEqual(isRetried, isCancelled)
  await tabs[1].flush()
  assert.deepEqual(server.accepted, isRetried ? ['a', 'c'] : ['a'])
  assert.equal(asSent(server.requests.findLast(([{ value }]) => value.text() === 'a')[0]), asSent(a))
  assert.deepEqual(
    [await tabs[0].retry(a.id), await tabs[0].cancel(b.id), await tabs[0].retry('x')],
    [false, false, false],
  )
  await assert.rejects(tabs[0].retry(a), { option: 'id' })
  await until('the letters are deleted', async () => (await leftIn(cluster, 'dlq.orders')) === 0)
  assert.equal((await start()).getSnapshot().failed, 0)
})

test('a retry counts as waiting, and outlives the tabs that asked for it and began it', async (t) => {
  const { producer, server, start } = await refusing(t, 'orders')
  const first = await start()
  await sendTo(producer, 'orders', 'a')
  await assert.rejects(first.flush(), withCode('outboxRefused'))
  const [{ id }] = await first.failed()
  server.answer = () => 503
  await first.retry(id)
  assert.deepEqual([first.getSnapshot().failed, first.getSnapshot().waiting, await first.cancel(id)], [0, 1, false])
  await until('it has failed', () => first.getSnapshot().failing === 1)
  await first.stop()
  server.answer = () => 200
  await (await start()).flush()
  assert.deepEqual(server.accepted, ['a'])
})

test('a record whose letter was written just before its tab ended is not sent again by itself', async (t) => {
  const { admin, kafka, producer, server, start } = await refusing(t, 'orders')
  // The table keeps the record in the topic.
  await admin.createTopics({ topics: [{ topic: 'orders' }] })
  await kafka.table({ topic: 'orders' }).ready
  const first = await start()
  await sendTo(producer, 'orders', 'a')
  await assert.rejects(first.flush(), withCode('outboxRefused'))
  await first.stop()
  await admin.deleteGroups(['upstream.orders'])
  server.answer = () => 200
  const second = await start()
  await second.cancel((await second.failed())[0].id)
  await second.flush()
  assert.deepEqual(server.accepted, [])
})

test("an outbox has only its own letters of a shared topic, also 0.8.0's, until a program deletes them", async (t) => {
  const { cluster, admin, producer, server, start } = await refusing(t, 'orders')
  const messages = [
    oldLetter('orders', 5, { value: 'of a consumer' }, 'billing'),
    oldLetter('orders', 5, { value: 'a' }),
    oldLetter('bills', 5, { value: 'b' }),
    oldLetter('orders', 6, { value: 'c' }),
    oldLetter('orders', 6, { value: 'c' }),
  ]
  await producer.send({ topic: 'dead', messages })
  const orders = await start({ deadLetterTopic: 'dead' })
  const bills = await start({ topic: 'bills', deadLetterTopic: 'dead' })
  assert.deepEqual([await failedValues(orders), await failedValues(bills)], [['a', 'c'], ['b']])

  server.answer = () => 200
  const failed = await orders.failed()
  assert.equal(await bills.retry(failed[0].id), false)
  for (const { id } of failed) await orders.retry(id)
  await orders.flush()
  assert.deepEqual([server.accepted, await leftIn(cluster, 'dead')], [['a', 'c'], 5])

  await assert.rejects(bills.flush(), withCode('outboxRefused'))
  await admin.deleteTopicRecords({ topic: 'dead', partitions: [{ partition: 0, offset: '5' }] })
  await until('the count follows', () => bills.getSnapshot().failed === 0)
  await bills.flush()
})

test("a later record of a table's row supersedes its failure and its retry, unless it is the server's", async (t) => {
  const { kafka, server, start } = await refusing(t, 'todos')
  const todos = kafka.table({ topic: 'todos' })
  const tabs = [await start(), await start()]
  const keys = ['put', 'deleted', 'theirs', 'aborted', 'racing', 'paused']
  await Promise.all(keys.map((key) => todos.put(key, `old ${key}`)))
  await until('all have failed', () => tabs[1].getSnapshot().failed === keys.length)
  const ids = Object.fromEntries((await tabs[1].failed()).map(({ key, id }) => [key, id]))

  server.answer = () => 503
  await tabs[1].retry(ids.paused)
  await until('its retry has failed', () => tabs[0].getSnapshot().failing === 1)
  await todos.put('paused', 'theirs', { upstream: false })
  server.answer = () => 200
  tabs[0].tryNow()

  await todos.put('put', 'new')
  await todos.put('put', 'new', { upstream: false })
  await todos.delete('deleted')
  await todos.put('theirs', 'theirs', { upstream: false })
  const transaction = await kafka.producer({ transactionalId: 'form' }).transaction()
  await transaction.send({ topic: 'todos', messages: [{ key: 'aborted', value: 'aborted' }] })
  await transaction.abort()
  await until('the paused retry has failed', async () => (await failedValues(tabs[1])).includes('old paused'))
  assert.deepEqual((await failedValues(tabs[1])).sort(), ['old aborted', 'old paused', 'old racing', 'old theirs'])
  for (const key of ['put', 'deleted', 'theirs', 'paused']) assert.equal(await tabs[1].retry(ids[key]), false, key)
  assert.deepEqual((await failedValues(tabs[1])).sort(), ['old aborted', 'old racing'])

  await Promise.all([tabs[1].retry(ids.aborted), tabs[1].retry(ids.racing), todos.put('racing', 'new')])
  await tabs[1].flush()
  assert.deepEqual(Object.fromEntries(server.rows), { put: 'new', aborted: 'old aborted', racing: 'new' })
  assert.deepEqual(
    [todos.get('racing').text(), todos.get('paused').text(), tabs[1].getSnapshot().failed],
    ['new', 'theirs', 0],
  )
})

test('flush waits for the record that supersedes a refused one, and rejects if the server has overwritten it', async (t) => {
  const { kafka, server, start } = await refusing(t, 'todos')
  const todos = kafka.table({ topic: 'todos' })
  const outbox = await start()
  server.answer = () => 503
  await todos.put('7', 'old')
  await until('it has failed', () => outbox.getSnapshot().failing === 1)
  const flushing = outbox.flush().then(() => [...server.accepted])
  await until('the flush has begun', () => server.requests.length === 2)
  await todos.put('7', 'new')
  server.answer = (values) => (values.includes('old') ? 422 : 503)
  await until('the old one is refused', () => outbox.getSnapshot().deadLetters || outbox.tryNow())
  await assert.rejects(outbox.flush({ timeout: 200 }), withCode('outboxLate'))
  server.answer = () => 200
  outbox.tryNow()
  assert.deepEqual(await flushing, ['new'])

  server.answer = () => 409
  await Promise.all([todos.put('7', 'mine'), todos.put('7', 'theirs', { upstream: false })])
  await assert.rejects(outbox.flush(), withCode('outboxRefused'))
  await outbox.stop()
  assert.deepEqual(await failedValues(await start()), ['mine'])
})

test('a delete supersedes a failure after compaction has removed both, and a lost row is not retried', async (t) => {
  const topic = 'todos'
  const { admin, kafka, producer, server, start } = await refusing(t, topic, { 'log.cleaner.backoff.ms': 20 })
  const configs = { 'cleanup.policy': 'compact', 'segment.bytes': '1024', 'min.cleanable.dirty.ratio': '0' }
  const configEntries = Object.entries({ ...configs, 'delete.retention.ms': '0' }).map(([name, value]) => ({
    name,
    value,
  }))
  await admin.createTopics({ topics: [{ topic, configEntries }] })
  const first = await start()
  await producer.send({ topic, messages: ['deleted', 'kept'].map((key) => ({ key, value: key })) })
  await until('both have failed', () => first.getSnapshot().failed === 2)
  server.answer = () => 200
  await producer.send({ topic, messages: [{ key: 'deleted', value: null }] })
  await until('the delete is compacted away', async () => {
    await producer.send({ topic, messages: [{ key: 'filler', value: 'x'.repeat(600) }] })
    const keys = []
    for await (const { message } of kafka.consumer({ topic, from: 'earliest', to: 'latest' }))
      keys.push(`${message.key}`)
    return !keys.includes('deleted')
  })
  await first.stop()

  await producer.send({ topic: 'dlq.todos', messages: [oldLetter(topic, 0, { key: 'lost', value: 'lost' })] })
  const second = await start()
  assert.deepEqual(await failedValues(second), ['kept', 'lost'])
  const [kept, lost] = await second.failed()
  await assert.rejects(second.retry(lost.id), withCode('outboxRowUnknown'))
  assert.deepEqual([await second.retry(kept.id), await second.cancel(lost.id)], [true, true])
  await second.flush()
  assert.deepEqual([...server.rows.keys()].sort(), ['filler', 'kept'])
})

test('a row that has moved to another partition supersedes its failure', async (t) => {
  const { kafka, admin, producer, server, start } = await refusing(t, 'todos')
  const configEntries = [{ name: 'cleanup.policy', value: 'compact' }]
  await admin.createTopics({ topics: [{ topic: 'todos', numPartitions: 2, configEntries }] })
  const put = (partition, key, timestamp) =>
    producer.send({ topic: 'todos', messages: [{ partition, key, value: `${key} ${timestamp}`, timestamp }] })
  await kafka.table({ topic: 'todos' }).ready
  const outbox = await start()
  await put(1, 'a', '1000')
  await put(0, 'a', '2000')
  await until('both have failed', () => outbox.getSnapshot().deadLetters === 2)
  assert.deepEqual([await failedValues(outbox), server.accepted], [['a 2000'], []])
})

test('a restored cluster has the same failed records, and sends a pending retry', async (t) => {
  const { cluster, kafka, server, start } = await refusing(t, 'todos')
  const todos = kafka.table({ topic: 'todos' })
  const outbox = await start()
  for (const key of ['cancelled', 'retried', 'failed']) await todos.put(key, key)
  await until('all have failed', () => outbox.getSnapshot().failed === 3)
  const ids = Object.fromEntries((await outbox.failed()).map(({ key, id }) => [key, id]))
  server.answer = () => 503
  await Promise.all([outbox.cancel(ids.cancelled), outbox.retry(ids.retried)])
  await outbox.stop()

  const other = await quietCluster(t)
  await other.restore(await cluster.snapshot())
  server.answer = () => 200
  const restored = await other.upstream({ topic: 'todos', send: server.send })
  assert.deepEqual(await failedValues(restored), ['failed'])
  await restored.cancel((await restored.failed())[0].id)
  await restored.flush()
  assert.deepEqual(server.accepted, ['retried'])
})

test('an outbox stops at the decisions of a newer tabmq', async (t) => {
  const { producer, start } = await refusing(t, 'orders')
  await producer.send({ topic: 'dlq.orders', messages: [oldLetter('orders', 0, { value: 'a' })] })
  const outbox = await start({ logLevel: 0 })
  await sendTo(producer, '__outbox.dlq.orders', '{"version":3}')
  await until('it says why', () => /has version 3/.test(outbox.getSnapshot().error?.message))
})
