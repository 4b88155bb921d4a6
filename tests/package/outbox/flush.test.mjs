// `flush`, and the records that an outbox passes over.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logLevel } from '../../../dist/sdk/node.js'
import { sendTo, until } from '../../support/node.mjs'
import { NEVER, fakeServer, quietCluster, twoTabs, withCode } from '../../support/apps/outbox.mjs'

const FROM_SERVER = { __upstream: 'false' }

test('flush resolves when the server has what was stored or begun before it, in either tab', async (t) => {
  const cluster = await quietCluster(t)
  const kafka = cluster.kafka()
  const topic = 'orders'
  await kafka.admin().createTopics({ topics: [{ topic, numPartitions: 2 }] })
  const server = fakeServer()
  const options = { topic, send: server.send, retry: NEVER }
  const tabs = await twoTabs(() => cluster.upstream(options))
  await tabs[1].flush()

  const producer = kafka.producer({ transactionalId: 'form', linger: 50 })
  for (const tab of tabs) {
    server.accepted.length = 0
    const sending = sendTo(producer, topic, 'a')
    await tab.flush()
    assert.deepEqual(server.accepted, ['a'])
    await sending
  }

  server.accepted.length = 0
  const aborted = await producer.transaction()
  await sendTo(aborted, topic, 'aborted')
  await aborted.abort()
  await producer.send({ topic, messages: [{ value: 'theirs', headers: FROM_SERVER }] })
  const open = await producer.transaction()
  await sendTo(open, topic, 'b')
  await assert.rejects(tabs[1].flush({ timeout: 200 }), withCode('outboxLate'))
  await open.commit()
  await tabs[1].flush()
  assert.deepEqual([server.accepted, tabs[1].getSnapshot().waiting], [['b'], 0])

  const admin = kafka.admin()
  await until('the commits are past the last marker', async () => {
    const [{ partitions }] = await admin.fetchOffsets({ groupId: 'upstream.orders', topics: [topic] })
    const ends = await admin.listOffsets({ topic })
    return ends.every(({ offset }, at) => Math.max(0, Number(partitions[at].offset)) === Number(offset))
  })
})

test("flush ends the outbox's own pause once, but not Retry-After, and does not wait for later records", async (t) => {
  const cluster = await quietCluster(t)
  const producer = cluster.kafka().producer()
  const server = fakeServer()
  const options = { topic: 'orders', send: server.send, retry: NEVER }
  const [sender, other] = await twoTabs(() => cluster.upstream(options))
  server.answer = () => 503
  await sendTo(producer, 'orders', 'a')
  assert.deepEqual([sender.getSnapshot().waiting, other.getSnapshot().waiting], [1, 1])
  await until('it has failed', () => other.getSnapshot().failing)

  const flushing = other.flush()
  await until('it is sent again', () => server.requests.length === 2)
  await producer.send({ topic: 'orders', messages: [{ key: 'later', value: 'never' }] })
  await until('the later one has failed', () => sender.getSnapshot().failing === 2)
  assert.equal(server.requests.length, 3)
  server.answer = (values) => (values.includes('never') ? 503 : 200)
  other.tryNow()
  await flushing

  server.answer = () => new Response(null, { status: 429, headers: { 'retry-after': '3600' } })
  await until('the server asks to wait', () => (sender.getSnapshot().retryAt ? true : other.tryNow()))
  const before = server.requests.length
  await assert.rejects(other.flush({ timeout: 200 }), withCode('outboxLate'))
  assert.equal(server.requests.length, before)
})

test('flush rejects when its signal is aborted, the topic is deleted, or the outbox stops, crashes or is closed', async (t) => {
  const cluster = await quietCluster(t)
  const kafka = cluster.kafka()
  let calls = 0
  const start = async (/** @type {string} */ topic, result = () => (calls++, false)) => {
    const outbox = await cluster.upstream({ topic, send: result, retry: NEVER, logLevel: logLevel.NOTHING })
    await sendTo(kafka.producer(), topic, 'x')
    return outbox
  }

  const admin = kafka.admin()
  const removals = {
    emptied: () => admin.deleteTopicRecords({ topic: 'emptied', partitions: [{ partition: 0, offset: '1' }] }),
    deleted: () => admin.deleteTopics({ topics: ['deleted'] }),
  }
  for (const [topic, remove] of Object.entries(removals)) {
    const outbox = await start(topic)
    await until('it has failed', () => outbox.getSnapshot().failing)
    const before = calls
    const rejected = assert.rejects(outbox.flush(), withCode('outboxTopicDeleted'))
    await until('the flush has begun', () => calls > before)
    await Promise.all([remove(), rejected])
  }

  const stopping = await start('bills')
  await assert.rejects(stopping.flush({ timeout: -1 }), { option: 'timeout' })
  await assert.rejects(stopping.flush({ signal: AbortSignal.timeout(20) }), { name: 'TimeoutError' })
  await Promise.all([assert.rejects(stopping.flush(), withCode('outboxStopped')), stopping.stop()])
  for (const call of [stopping.flush(), stopping.failed(), stopping.retry('x')])
    await assert.rejects(call, withCode('outboxStopped'))

  const logged = t.mock.method(console, 'error')
  const crashing = await start('notes', () => undefined)
  await assert.rejects(
    crashing.flush(),
    ({ coded, cause }) => coded.code === 'outboxStopped' && cause.option === 'send',
  )
  assert.equal(logged.mock.callCount(), 0)

  let request
  const hanging = await start('mails', (_, { signal }) => new Promise(() => (request = signal)))
  await until('it is sent', () => request)
  await Promise.all([assert.rejects(hanging.flush(), withCode('outboxStopped')), cluster.close()])
  assert.ok(request.aborted)
})

test('records from the server are neither sent nor counted, also between waiting ones', async (t) => {
  const cluster = await quietCluster(t)
  const topic = 'rows'
  const server = fakeServer()
  server.answer = () => 503
  const options = { topic, send: server.send, retry: NEVER }
  const tabs = await twoTabs(() => cluster.upstream(options))
  const counts = new Set()
  for (const tab of tabs) tab.subscribe(({ waiting }) => counts.add(waiting))

  const theirs = Array.from({ length: 10_000 }, (_, n) => ({ key: `${n}`, value: 'theirs', headers: FROM_SERVER }))
  const producer = cluster.kafka().producer()
  await producer.send({ topic, messages: theirs })
  await tabs[1].flush()
  assert.deepEqual([...counts], [0])
  await producer.send({ topic, messages: [{ key: '1', value: 'a' }, ...theirs, { key: '2', value: 'b' }, ...theirs] })
  await until('both have failed', () => tabs[1].getSnapshot().failing === 2)
  assert.equal(Math.max(...counts), 2)

  await tabs[0].stop()
  server.answer = () => 200
  await tabs[1].flush()
  assert.deepEqual(server.accepted.sort(), ['a', 'b'])
})
