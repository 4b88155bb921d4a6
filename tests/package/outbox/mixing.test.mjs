// The option `mixKeys`.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '../../support/node.mjs'
import { NEVER, fakeServer, quietCluster, withCode } from '../../support/apps/outbox.mjs'

const QUICK = { initialRetryTime: 5, maxRetryTime: 20 }

/**
 * Starts an outbox with a backlog of the values from 0 on.
 * @param {import('node:test').TestContext} t
 * @param {{ count: number, keys?: number, answer?: (values: string[]) => number, retry?: object }} options
 */
async function backlog(t, { count, keys = count, answer = () => 200, retry = NEVER }) {
  const cluster = await quietCluster(t)
  const messages = Array.from({ length: count }, (_, n) => ({ key: `${n % keys}`, value: `${n}` }))
  await cluster.kafka().producer().send({ topic: 'rows', messages })
  const server = Object.assign(fakeServer(), { answer })
  const outbox = await cluster.upstream({ topic: 'rows', send: server.send, mixKeys: true, retry })
  const assertOrder = () => {
    const byKey = server.accepted.map(Number).sort((a, b) => (a % keys) - (b % keys))
    assert.deepEqual(
      byKey,
      [...new Set(byKey)].sort((a, b) => (a % keys) - (b % keys) || a - b),
    )
  }
  return { server, outbox, assertOrder }
}

test('500 rows take five requests', async (t) => {
  const { server, outbox } = await backlog(t, { count: 500 })
  await outbox.flush()
  assert.deepEqual(
    server.requests.map(({ length }) => length),
    [100, 100, 100, 100, 100],
  )
})

test('a refused record is found in a few requests, and each key keeps its order', async (t) => {
  const answer = (values) => (values.includes('137') ? 422 : 200)
  const { server, outbox, assertOrder } = await backlog(t, { count: 500, keys: 70, answer })
  await until('nothing waits', () => outbox.getSnapshot().waiting === 0)
  await assert.rejects(outbox.flush(), withCode('outboxRefused'))
  assert.deepEqual([server.accepted.length, `${(await outbox.failed()).map(({ value }) => value)}`], [499, '137'])
  assert.ok(server.requests.length < 50, `${server.requests.length} requests`)
  assertOrder()
})

test('records that always fail hold back no other key', async (t) => {
  const answer = (values) => (values.some((value) => value % 50 === 7) ? 500 : 200)
  const { server, outbox } = await backlog(t, { count: 200, answer, retry: QUICK })
  await until('only they wait', () => outbox.getSnapshot().waiting === 4)
  assert.equal(server.accepted.length, 196)
})

test('a server that is down gets a few requests for each pause, and full ones soon after', async (t) => {
  const { server, outbox, assertOrder } = await backlog(t, { count: 500, keys: 250, answer: () => 503 })
  for (let pause = 0; pause < 12; pause++) {
    const before = server.requests.length
    await assert.rejects(outbox.flush({ timeout: 50 }), withCode('outboxLate'))
    await until('it tries again', () => server.requests.length > before)
  }
  const whileDown = server.requests.length
  assert.ok(whileDown <= 4 * 13, `${whileDown} requests`)
  server.answer = () => 200
  await outbox.flush()
  assert.ok(server.requests.length - whileDown < 40, `${server.requests.length - whileDown} requests`)
  assert.equal(server.accepted.length, 500)
  assertOrder()
})

test('with a limit of retries, a server that is down makes every record fail, and retries are mixed', async (t) => {
  const { server, outbox } = await backlog(t, { count: 20, answer: () => 503, retry: { ...QUICK, retries: 6 } })
  await until('all have failed', () => outbox.getSnapshot().failed === 20)
  server.answer = () => 200
  const before = server.requests.length
  await Promise.all((await outbox.failed()).map(({ id }) => outbox.retry(id)))
  await outbox.flush()
  assert.equal(server.accepted.length, 20)
  assert.ok(server.requests.length - before < 20)
})
