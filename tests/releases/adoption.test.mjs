// A table takes over a topic that an outbox has sent as a queue of records: that of a release, or of this build.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { ConfigResourceTypes } from '../../dist/sdk/node.js'
import { NEVER, fakeServer, leftIn, quietCluster } from '../support/apps/outbox.mjs'
import { defer, fromRoot, until } from '../support/node.mjs'
import { unpackFolder } from './kept-folder.mjs'
import { clusterOf, openSample, pathOf } from './samples.mjs'

const RELEASE = { commit: '9ff9baa2', name: 'outboxes' }
const FAILED = [
  ...['failed', 'failed twice', 'server over failed', 'server delete over failed', 'failed delete'],
  ...['replaced by failed', 'failed behind waiting'],
]
const SERVERS = { edit: 'server' }

/** A table with its outbox, whose server gives this status. */
async function openTable(t, cluster, topic, status = 503) {
  const server = Object.assign(fakeServer(), { answer: () => status })
  const table = cluster.kafka().table({ topic, decode: 'json' })
  await table.ready
  const outbox = await cluster.upstream({ topic, send: server.send, retry: NEVER, logLevel: 0 })
  defer(t, () => outbox.stop())
  const failed = async () => new Map((await outbox.failed()).map((record) => [record.key.text(), record]))
  return { server, table, outbox, failed }
}

async function limitOf(cluster, name) {
  const resources = [{ type: ConfigResourceTypes.TOPIC, name }]
  const [{ configEntries }] = (await cluster.kafka().admin().describeConfigs({ resources })).resources
  return configEntries.find(({ configName }) => configName === 'internal.compaction.limit')?.configValue
}

async function isFinished(cluster, topic) {
  const [commits] = await cluster
    .kafka()
    .admin()
    .fetchOffsets({ groupId: `upstream.${topic}` })
  const isMarked = commits?.partitions.every(({ metadata }) => metadata === '{"version":3}')
  return isMarked && !(await limitOf(cluster, topic)) && (await leftIn(cluster, `dlq.${topic}`)) === 0
}

const sentTo = ({ requests }) => requests.flat().map(({ key, value }) => `${key}=${value}`)

for (const place of ['folder', 'snapshot'])
  test(`the changes in the ${place} of 0.9.0 lie over the server's rows, which cancel brings back`, async (t) => {
    const cluster = await openSample(t, { ...RELEASE, place })
    assert.ok(await limitOf(cluster, 'todos'))
    const { table, outbox, failed, server } = await openTable(t, cluster, 'todos')
    const shown = (key) => [table.get(key), table.status(key)]
    await until('it has all changes', () => table.status('안 보냄') === 'waiting')

    for (const answer of ['server', 'server delete'])
      for (const state of ['failed', 'waiting'])
        assert.deepEqual(shown(`${answer} over ${state}`), [{ edit: 1 }, state])
    assert.deepEqual(shown('from server'), [SERVERS, 'synced'])

    const underneath = { 'server over failed': SERVERS, 'failed delete': { edit: 1 } }
    assert.deepEqual([...(await failed()).keys()], FAILED)
    for (const [key, { id, topic, base }] of await failed()) {
      assert.deepEqual([topic, base?.json()], ['todos', underneath[key]], key)
      assert.equal(await outbox.cancel(id), true)
      await until(`${key} is the server's`, () => table.status(key) === 'synced')
      assert.deepEqual(table.get(key), underneath[key], key)
    }

    server.answer = () => 200
    outbox.tryNow()
    await outbox.flush()
    const baseOf = (key) =>
      server.requests
        .flat()
        .findLast((record) => record.key.text() === key)
        .base?.json()
    const keys = ['waiting over server', 'waiting delete', 'server over waiting', 'replaced by waiting']
    assert.deepEqual(keys.map(baseOf), [SERVERS, { edit: 1 }, undefined, undefined])
    await until('nothing of the queue is left', () => isFinished(cluster, 'todos'))

    // Compaction may have removed the server's row, so the row is not deleted.
    const scores = await openTable(t, cluster, 'scores')
    await scores.outbox.cancel((await scores.failed()).get('failed').id)
    await until('it is settled', () => scores.table.status('failed') === 'synced')
    assert.equal(scores.table.get('failed'), 1)
  })

for (const api of ['DeleteRecords', 'OffsetCommit', 'IncrementalAlterConfigs'])
  test(`an adoption that ends before its ${api} is finished after a restart`, async (t) => {
    const kept = JSON.parse(String(gunzipSync(readFileSync(pathOf(RELEASE.commit, RELEASE.name, 'folder.json.gz')))))
    const dataDir = unpackFolder(t, kept)
    const open = () => clusterOf(t, fromRoot('dist'), RELEASE.name, { dataDir })

    const first = await open()
    // The outbox needs no other change of the configs then.
    const configEntries = [{ name: 'delete.retention.ms', value: '7776000000' }]
    const resources = [{ type: ConfigResourceTypes.TOPIC, name: 'todos', configEntries }]
    await first.kafka().admin().alterConfigs({ resources })
    const fault = first.injectFault({ api, error: 'UNKNOWN_SERVER_ERROR', count: 'always' })
    const before = await openTable(t, first, 'todos')
    await fault.fired()
    await before.outbox.cancel((await before.failed()).get('failed').id)
    assert.ok(await limitOf(first, 'todos'))
    await first.close()

    const cluster = await open()
    const { outbox, failed, server } = await openTable(t, cluster, 'todos', 200)
    await until('nothing of the queue is left', () => isFinished(cluster, 'todos'))
    await until('nothing waits', () => outbox.getSnapshot().waiting === 0)
    assert.deepEqual([[...(await failed()).keys()], sentTo(server).length], [FAILED.slice(1), 12])
  })

test('without its commits, a table of 0.9.0 goes on from its limit', async (t) => {
  const cluster = await openSample(t, { ...RELEASE, place: 'folder' })
  await cluster.kafka().admin().deleteGroups(['upstream.scores'])
  const { outbox, failed, server } = await openTable(t, cluster, 'scores', 200)
  await until('nothing waits', () => sentTo(server).length > 0 && outbox.getSnapshot().waiting === 0)
  assert.deepEqual([[...(await failed()).keys()], sentTo(server)], [['failed'], ['waiting=1', 'waiting=2']])
  await until('nothing of the queue is left', () => isFinished(cluster, 'scores'))
})

test('a table takes over the queue of 0.8.0, which has no limit, and letters without ids', async (t) => {
  const cluster = await quietCluster(t)
  const admin = cluster.kafka().admin()
  const producer = cluster.kafka().producer()
  const values = ['refused', 'waiting', 'accepted', 'untried']
  await producer.send({ topic: 'notes', messages: values.map((key) => ({ key, value: '1' })) })
  const details = {
    topic: 'notes',
    group: 'upstream.notes',
    partition: 0,
    offset: 0,
    'delivery.count': 1,
    message: 'No',
  }
  const headers = Object.fromEntries(Object.entries(details).map(([name, one]) => [`__dlq.errors.${name}`, `${one}`]))
  await producer.send({ topic: 'dlq.notes', messages: [{ key: 'refused', value: '1', headers }] })
  const partitions = [{ partition: 0, offset: '1', metadata: '{"version":1,"upTo":2,"tries":{"0":3}}' }]
  await admin.setOffsets({ groupId: 'upstream.notes', topic: 'notes', partitions })
  await admin.deleteTopicRecords({ topic: 'notes', partitions: [{ partition: 0, offset: '1' }] })

  const { table, outbox, failed, server } = await openTable(t, cluster, 'notes', 200)
  await until('nothing waits', () => sentTo(server).length > 0 && outbox.getSnapshot().waiting === 0)
  assert.deepEqual(sentTo(server), ['waiting=1', 'untried=1'])
  assert.deepEqual([table.get('refused'), (await failed()).get('refused').error.message], [1, 'No'])
  await until('nothing of the queue is left', () => isFinished(cluster, 'notes'))
})

test('a running outbox keeps its waiting and failed records when a table opens its topic', async (t) => {
  const cluster = await quietCluster(t)
  const producer = cluster.kafka().producer()
  const server = Object.assign(fakeServer(), { answer: ([value]) => Number(value) })
  const outbox = await cluster.upstream({ topic: 'notes', send: server.send, retry: NEVER, logLevel: 0 })
  defer(t, () => outbox.stop())
  async function send(key, status) {
    const count = server.requests.length
    await producer.send({ topic: 'notes', messages: [{ key, value: `${status}` }] })
    await until(`${key} is sent`, () => server.requests.length > count)
  }
  for (const key of ['deleted with the queue', 'twice']) await send(key, 422)
  await send('twice', 400)
  await until('the queue is empty', async () => (await leftIn(cluster, 'notes')) === 0)
  await send('waiting', 503)
  await send('accepted', 200)
  await send('refused', 422)
  await until('all are settled', () => outbox.getSnapshot().failed === 4)
  const plain = ({ id, value }) => [id, value.text()]
  const [first, , ...others] = (await outbox.failed()).map(plain)
  const [waiting] = server.requests.find(([{ key }]) => key.text() === 'waiting')

  const table = cluster.kafka().table({ topic: 'notes', decode: 'json' })
  await until('the table has them', () => table.status('waiting') === 'waiting')
  assert.deepEqual((await outbox.failed()).map(plain), [first, ...others])
  const rows = { 'deleted with the queue': 422, twice: 400, waiting: 503, accepted: 200, refused: 422 }
  assert.deepEqual(Object.fromEntries(table.getSnapshot().rows), rows)

  server.requests.length = 0
  server.answer = () => 200
  await outbox.cancel(first[0])
  for (const [id] of others) await outbox.retry(id)
  outbox.tryNow()
  await outbox.flush()
  const ids = new Set(server.requests.flat().map(({ id }) => id))
  assert.deepEqual(ids, new Set([waiting.id, ...others.map(([id]) => id)]))
  assert.equal(table.get('deleted with the queue'), undefined)
  await until('nothing of the queue is left', () => isFinished(cluster, 'notes'))
})
