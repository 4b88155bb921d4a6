// What the outboxes of several tabs agree on: who sends, the last error, and whether the topic is a table's.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { joinCluster, logLevel } from '../../../dist/sdk/node.js'
import { defer, sendTo, until } from '../../support/node.mjs'
import { NEVER, fakeServer, leftIn, quietCluster } from '../../support/apps/outbox.mjs'

const topic = 'orders'

/** @param {import('node:test').TestContext} t */
async function setUp(t) {
  const cluster = await quietCluster(t, { 'group.initial.rebalance.delay.ms': 0 })
  const kafka = cluster.kafka()
  const producer = kafka.producer()
  const server = fakeServer()
  return {
    cluster,
    admin: kafka.admin(),
    server,
    start: (options = {}) => cluster.upstream({ topic, send: server.send, retry: NEVER, ...options }),
    write: (/** @type {string} */ value) => sendTo(producer, topic, value),
    async otherTab() {
      const tab = await joinCluster(await cluster.ui())
      defer(t, () => tab.close())
      return tab
    },
  }
}

test('within a tab, the last outbox sends', async (t) => {
  const { start, write } = await setUp(t)
  const senders = []
  const named = (name) => start({ send: () => senders.push(name) > 0 })
  const outboxes = [await named('first'), await named('second'), await named('third')]
  for (const outbox of outboxes.toReversed()) {
    await write('a')
    await outbox.flush()
    assert.deepEqual(
      outboxes.filter((one) => one.getSnapshot().isActive),
      [outbox],
    )
    await outbox.stop()
  }
  assert.deepEqual(senders, ['third', 'second', 'first'])
})

test('every tab has the last error, also one that opens later, until a request succeeds', async (t) => {
  const { server, start, write } = await setUp(t)
  const errorsOf = (...tabs) => tabs.map((tab) => tab.getSnapshot().error)
  server.answer = () => Response.json({ login: '/login' }, { status: 401 })
  const other = await start()
  const sender = await start()
  const unrelated = await start({ topic: 'bills' })
  await write('a')
  await until('both have it', () => errorsOf(sender, other).every(Boolean))
  const later = await start({ send: () => new Promise(() => {}), timeout: 3_600_000 })
  await until('the later tab has it', () => later.getSnapshot().error)
  for (const { message, status, body } of errorsOf(sender, other, later))
    assert.deepEqual([message, status, body], ['The server answered 401', 401, { login: '/login' }])
  assert.deepEqual(errorsOf(unrelated), [null])

  server.answer = () => 200
  await start()
  await until('no tab has it', () => errorsOf(other, sender, later).every((error) => error === null))
})

test("an error that can't be copied reaches other tabs, and one that stops an outbox does not", async (t) => {
  const { start, write } = await setUp(t)
  const other = await start({ send: () => new Promise(() => {}), timeout: 3_600_000 })
  let result = Object.assign(new Error('No'), { status: 'bad', body: { retry() {}, size: 1n } })
  const sender = await start({ send: () => result, logLevel: logLevel.NOTHING })
  await write('a')
  const shared = await until('the other tab has it', () => other.getSnapshot().error)
  assert.deepEqual([shared.message, { ...shared }], ['No', {}])
  assert.equal(sender.getSnapshot().error, result)

  result = undefined
  sender.tryNow()
  await until('the other tab sends', () => other.getSnapshot().isActive)
  assert.match(sender.getSnapshot().error.message, /has stopped/)
  assert.equal(other.getSnapshot().error.message, 'No')
})

for (const where of ['this tab', 'another tab'])
  test(`an outbox of records hands its waiting and failed ones over when ${where} opens a table`, async (t) => {
    const { cluster, server, start, otherTab } = await setUp(t)
    const outbox = await start()
    server.answer = ([value]) => (value === 'refused' ? Response.json({ why: 'No' }, { status: 422 }) : 503)
    const messages = ['refused', 'waiting'].map((key) => ({ key, value: key }))
    await cluster.kafka().producer().send({ topic, messages })
    await until('both were tried', () => outbox.getSnapshot().failed === 1 && outbox.getSnapshot().failing === 1)
    await until('the refused one has left the topic', async () => (await leftIn(cluster, topic)) === 1)

    const table = (where === 'this tab' ? cluster : await otherTab()).kafka().table({ topic })
    server.answer = () => 200
    await table.put('new', 'new')
    await until('both have arrived', () => server.accepted.length === 2)
    // Only a table's changes have a base.
    assert.ok(server.requests.slice(2).every(([record]) => 'base' in record))
    assert.deepEqual(server.accepted, ['waiting', 'new'])

    const [{ id, error }] = await outbox.failed()
    assert.deepEqual([error.status, error.body], [422, { why: 'No' }])
    await outbox.retry(id)
    await outbox.flush()
    const { isActive, waiting, failed, delivered } = outbox.getSnapshot()
    assert.deepEqual([isActive, waiting, failed, delivered], [true, 0, 0, 3])
  })

test("an outbox takes a topic with a table's commit for a table, and stops at a newer one", async (t) => {
  const { admin, server, start, write } = await setUp(t)
  await write('a')
  const commit = (metadata) =>
    admin.setOffsets({ groupId: `upstream.${topic}`, topic, partitions: [{ partition: 0, offset: '0', metadata }] })
  await commit('{"version":4}')
  await assert.rejects(start(), { message: /has version 4/ })
  await commit('{"version":3}')
  await (await start()).flush()
  assert.deepEqual(
    server.requests.flat().map(({ base }) => base),
    [null],
  )
})

test("an outbox's new topic is one of records, also if the brokers compact by default", async (t) => {
  const cluster = await quietCluster(t, { 'log.cleanup.policy': 'compact' })
  const server = fakeServer()
  const outbox = await cluster.upstream({ topic, send: server.send })
  await sendTo(cluster.kafka().producer(), topic, 'a')
  await outbox.flush()
  assert.deepEqual([server.accepted, 'base' in server.requests[0][0]], [['a'], false])
})

test('a restore leaves a running outbox of records as it is', async (t) => {
  const { cluster, server, start, write } = await setUp(t)
  await write('a')
  const snapshot = await cluster.snapshot()
  const outbox = await start()
  await outbox.flush()
  await cluster.restore(snapshot, { reset: true })
  await write('b')
  await until('it has arrived', () => server.accepted.includes('b'))
  assert.ok(server.requests.flat().every((record) => !('base' in record)))
  await until('it is deleted', async () => (await leftIn(cluster, topic)) === 0)
})
