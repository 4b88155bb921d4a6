// `waitFor` and `drained` with the outbox of tables, whose groups read nothing, and commit only when no change waits.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { joinCluster } from '../../../dist/sdk/node.js'
import { openApp, restServer } from '../../support/apps/rest.mjs'
import { defer, open, until } from '../../support/node.mjs'
import { outlasts } from './tools.mjs'

const OPTIONS = { brokers: 1, config: { 'group.initial.rebalance.delay.ms': 0 } }
const SOON = { timeout: 15_000 }

test('drained waits for the changes of tables until they are accepted or have failed', async (t) => {
  const cluster = await open(t, OPTIONS)
  const server = restServer()
  const { folders, notes, start } = openApp(t, cluster, server)
  const isWaiting = (options) =>
    outlasts((limit) => cluster.drained({ ...options, ...limit }), /the outbox of 'notes' has 1 waiting change\. The/)

  server.before = () => 503
  await notes.put('7', { title: 'Tea' })
  const outbox = await start()
  await cluster.waitFor({ group: 'upstream.notes', ...SOON })
  await isWaiting()
  server.before = () => undefined
  await cluster.drained(SOON)
  assert.deepEqual([server.applied, notes.status('7')], [['notes/7'], 'synced'])

  await folders.put('1', { bad: true })
  await notes.put('8', { folder: '1' })
  await cluster.drained(SOON)
  const [, note] = await outbox.failed()

  // Neither a retry nor a correction in another table adds a record to the notes' topic.
  server.before = ({ topic }) => (topic === 'notes' ? 503 : undefined)
  await outbox.retry(note.id)
  await isWaiting({ group: 'upstream.notes' })
  server.before = () => undefined
  await cluster.drained(SOON)
  server.before = ({ topic }) => (topic === 'notes' ? 503 : undefined)
  await folders.put('1', { name: 'Home' })
  await until('the folder has arrived', () => folders.status('1') === 'synced')
  await isWaiting()
  server.before = () => undefined
  await cluster.drained(SOON)
  assert.deepEqual(server.applied, ['notes/7', 'folders/1', 'notes/8'])
  await outbox.stop()
  await cluster.drained(SOON)
})

test("drained follows an outbox by its commits if it can't ask it, and has no blind spot for its readers", async (t) => {
  const cluster = await open(t, OPTIONS)
  await cluster
    .kafka()
    .producer()
    .send({ topic: 'notes', messages: [{ key: '7', value: 'Tea' }] })
  let status = 503
  const other = await joinCluster(await cluster.ui())
  defer(t, () => other.close())
  const retry = { maxRetryTime: 20 }
  const outbox = await other.upstream({
    topics: ['notes'],
    send: () => new Response(null, { status }),
    retry,
    logLevel: 0,
  })
  defer(t, () => outbox.stop())

  await outlasts((limit) => cluster.drained(limit), /lag of 1 in partition 0 of 'notes'\. The outbox [^(]*$/)
  status = 200
  await cluster.drained(SOON)
  await cluster.waitFor({ group: 'upstream.notes', ...SOON })
})
