// What the outbox makes of the answers of a real server. tests/package/outbox/parts.test.mjs has all statuses, and
// other libraries.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { joinCluster } from '../../../dist/sdk/node.js'
import { defer, sendTo, until } from '../../support/node.mjs'
import { NEVER, PAGE, fakeServer, leftIn, quietCluster, serve, twoTabs } from '../../support/apps/outbox.mjs'

const HTML = { 'content-type': 'text/html; charset=utf-8' }
const LOGIN = { location: '/login' }

test('a record leaves the topic only when the server has accepted or refused it', async (t) => {
  /** @type {[outcome: string, status: number, headers?: object, body?: string | null, init?: RequestInit][]} */
  const cases = [
    ['delivered', 200, { 'content-type': 'application/json' }, '{}'],
    ['delivered', 200, HTML, 'OK'],
    // A body of null never ends.
    ['delivered', 200, { 'content-type': 'text/event-stream' }, null],
    ['waits', 200, {}, null],
    ['waits', 200, {}, '{"errors":[{"message":"Not authenticated"}]}'],
    ['waits', 200, { 'content-type': 'application/json' }, '{"ok":false,"error":"token_expired"}'],
    ...[201, 409, 413, 422].map(
      (status) => /** @type {[string, number, object, string]} */ (['waits', status, HTML, PAGE]),
    ),
    ['waits', 200, HTML, PAGE],
    ['waits', 202, HTML, PAGE],
    ['waits', 200, HTML, 'Please log in <a href="/login">here</a>'],
    ['waits', 200, HTML, Buffer.from(`\ufeff${PAGE}`, 'utf16le').toString()],
    ['waits', 200, HTML, `[notice] The session has expired\n${PAGE}`],
    ['waits', 200, { ...HTML, refresh: '0; url=/login' }],
    ['delivered', 200, HTML, '{"saved":"<b>Tea</b>"}'],
    ['waits', 200, HTML, null],
    ...[301, 302, 303, 307, 308].map((status) => /** @type {[string, number, object]} */ (['waits', status, LOGIN])),
    ['waits', 302, { location: '/missing' }],
    ['waits', 302, LOGIN, '', { redirect: 'manual' }],
    ['waits', 302, LOGIN, '', { redirect: 'error' }],
    ['waits', 304],
    ['waits', 407],
    ['waits', 511, HTML, PAGE],
    ['waits', 413, { 'retry-after': '60' }],
    ...[403, 404, 405, 415, 431].map((status) => /** @type {[string, number]} */ (['waits', status])),
    ...[400, 409, 410, 412, 413, 422].map((status) => /** @type {[string, number]} */ (['dead', status])),
  ]
  const post = await serve(t, (_, response, path) => {
    const [, status, headers, body = ''] = cases[Number(path.slice(1))] ?? ['', 404]
    response.writeHead(status, { ...headers }).flushHeaders()
    if (body !== null) response.end(body)
  })
  const cluster = await quietCluster(t)
  const producer = cluster.kafka().producer()
  const outcomes = cases.map(async ([outcome, , , body, init], at) => {
    const topic = `orders${at}`
    const timeout = body === null && outcome === 'waits' ? 200 : undefined
    const outbox = await cluster.upstream({ topic, send: post(`/${at}`, init), retry: NEVER, timeout })
    await sendTo(producer, topic, 'two apples')
    await until(`case ${at} has an outcome`, () => {
      const { delivered, deadLetters, failing } = outbox.getSnapshot()
      return outcome === 'dead' ? deadLetters : delivered + failing
    })
    // A stop gives the deletion only a few seconds.
    if (outbox.getSnapshot().delivered)
      await until(`case ${at} is deleted`, async () => !(await leftIn(cluster, topic)))
    await outbox.stop()
    if (await leftIn(cluster, outbox.deadLetterTopic)) return 'dead'
    return (await leftIn(cluster, topic)) ? 'waits' : 'delivered'
  })
  assert.deepEqual(
    await Promise.all(outcomes),
    cases.map(([outcome]) => outcome),
  )
})

test("a dead letter has the server's reason", async (t) => {
  const cluster = await quietCluster(t)
  const send = () => ({ data: null, error: { message: 'No such product' }, status: 409, statusText: 'Conflict' })
  const outbox = await cluster.upstream({ topic: 'orders', send })
  await sendTo(cluster.kafka().producer(), 'orders', 'two apples')
  await until('it is a dead letter', () => outbox.getSnapshot().failed)
  assert.equal((await outbox.failed())[0].error.message, 'The server answered 409 Conflict: No such product')
})

test('a send that returns nothing or a parsed body stops the outbox of each tab, and loses no record', async (t) => {
  const logged = t.mock.method(console, 'error', () => {})
  let status = 500
  let requests = 0
  const post = await serve(t, (_, response) => (requests++, response.writeHead(status).end('{"message":"Sorry"}')))
  const cluster = await quietCluster(t)
  const sends = [
    async (records, context) => void (await post('/')(records, context)),
    async (records, context) => (await post('/')(records, context)).json(),
  ]
  const tabs = []
  for (const send of sends) tabs.push(await cluster.upstream({ topic: 'orders', send, retry: { retries: 0 } }))
  await sendTo(cluster.kafka().producer(), 'orders', 'two apples')

  await until('both have an error', () => tabs.every((tab) => tab.getSnapshot().error))
  const admin = cluster.kafka().admin()
  const members = async () => (await admin.describeGroups(['upstream.orders'])).groups[0].members
  await until('both have left their group', async () => (await members()).length === 0)
  for (const { error, isActive, delivered, deadLetters, waiting } of tabs.map((tab) => tab.getSnapshot())) {
    assert.match(error.message, /must return the server's response, or true.*'orders' has stopped/)
    assert.deepEqual([isActive, delivered, deadLetters, waiting], [false, 0, 0, 1])
  }
  assert.deepEqual([requests, logged.mock.callCount()], [2, 2])

  status = 200
  const corrected = await cluster.upstream({ topic: 'orders', send: post('/') })
  await until('the record is delivered', () => corrected.getSnapshot().delivered === 1)
})

test('a body that never ends does not keep its connection', async (t) => {
  let isClosed = false
  const post = await serve(t, (_, response) => response.on('close', () => (isClosed = true)).write('more follows'))
  const cluster = await quietCluster(t)
  /** Keeps the response from being collected. */
  let kept
  await cluster.upstream({ topic: 'orders', send: (...given) => (kept = post('/')(...given)) })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  await until('the connection is closed', () => isClosed)
  assert.equal((await kept).status, 200)
})

test('Retry-After holds back all keys, also in another tab and after a reload, until tryNow in any tab', async (t) => {
  /** @type {string[]} */
  const posted = []
  const post = await serve(t, ([{ value }], response) => {
    // A server whose clock is years behind.
    const headers = { date: 'Sun, 06 Nov 1994 08:00:00 GMT', 'retry-after': 'Sun, 06 Nov 1994 09:00:00 GMT' }
    response.writeHead(posted.push(value) === 1 ? 429 : 200, headers).end()
  })
  const cluster = await quietCluster(t)
  const kafka = cluster.kafka()
  await kafka.admin().createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }] })
  const put = (/** @type {string} */ key, /** @type {number} */ partition) =>
    kafka.producer().send({ topic: 'orders', messages: [{ key, value: key, partition }] })
  const url = await cluster.ui()
  const newTab = async () => {
    const tab = await joinCluster(url)
    defer(t, () => tab.close())
    return { tab, outbox: await tab.upstream({ topic: 'orders', send: post('/'), retry: { initialRetryTime: 0 } }) }
  }
  const [first, second] = await twoTabs(newTab)
  const before = Date.now()
  await put('ann', 0)
  const retryAt = await until('the other tab knows of the wait', () => second.outbox.getSnapshot().retryAt)
  assert.ok(retryAt >= before + 3_600_000 && retryAt <= Date.now() + 3_600_000)
  await put('ben', 1)
  await until('the first tab has both', () => first.outbox.getSnapshot().waiting === 2)
  await Promise.all([first.tab.close(), second.tab.close()])

  const [third, fourth] = await twoTabs(newTab)
  await put('cy', 0)
  await until('all wait', () => [third, fourth].every(({ outbox }) => outbox.getSnapshot().waiting === 3))
  assert.deepEqual([posted, third.outbox.getSnapshot().retryAt], [['ann'], retryAt])
  assert.equal(fourth.outbox.getSnapshot().isActive, false)
  fourth.outbox.tryNow()
  await until('all are delivered', () => third.outbox.getSnapshot().delivered === 3)
  await third.outbox.stop()
  assert.equal((await newTab()).outbox.getSnapshot().retryAt, null)
})

test('the outbox goes on by itself when the time of Retry-After is over, and not before', async (t) => {
  /** @type {number[]} */
  const times = []
  const post = await serve(t, (_, response) => {
    response.writeHead(times.push(performance.now()) === 1 ? 503 : 200, { 'retry-after': '1' }).end()
  })
  const cluster = await quietCluster(t)
  const outbox = await cluster.upstream({ topic: 'orders', send: post('/'), retry: { initialRetryTime: 0 } })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  await until('it is delivered', () => outbox.getSnapshot().delivered)
  assert.ok(times[1] - times[0] > 990, `${times}`)
})

test('tryNow ends a pause, also that of a request which began before the login', async (t) => {
  const cluster = await quietCluster(t)
  /** @type {((status: number) => void)[]} */
  const calls = []
  const send = () => new Promise((resolve) => calls.push((status) => resolve(new Response(null, { status }))))
  const outbox = await cluster.upstream({ topic: 'orders', send, retry: NEVER })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  ;(await until('the first try', () => calls[0]))(401)
  await until('it has failed', () => outbox.getSnapshot().failing)
  outbox.tryNow()
  await until('the second try', () => calls[1])
  outbox.tryNow()
  calls[1](401)
  ;(await until('the third try', () => calls[2]))(200)
  await until('it is delivered', () => outbox.getSnapshot().delivered)
})

test('a browser that claims to be offline is not believed, and failures meanwhile use up no retries', async (t) => {
  const cluster = await quietCluster(t)
  const real = Object.getOwnPropertyDescriptor(globalThis, 'navigator')
  Object.defineProperty(globalThis, 'navigator', { value: { onLine: false }, configurable: true })
  defer(t, () => (real ? Object.defineProperty(globalThis, 'navigator', real) : delete globalThis.navigator))
  let calls = 0
  const send = () => ++calls > 5 || Promise.reject(new TypeError('Failed to fetch'))
  const outbox = await cluster.upstream({ topic: 'orders', send, retry: { retries: 1, initialRetryTime: 1 } })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  await until('it is delivered', () => outbox.getSnapshot().delivered)
  assert.equal(outbox.getSnapshot().deadLetters, 0)
})

test('a clock that is set back makes no pause longer', async (t) => {
  const cluster = await quietCluster(t)
  const now = Date.now
  const send = (/** @type {{ tries: number }[]} */ [{ tries }]) => {
    if (tries === 0) setTimeout(() => t.mock.method(Date, 'now', () => now() - 86_400_000))
    return new Response(null, { status: tries === 0 ? 500 : 200 })
  }
  const outbox = await cluster.upstream({ topic: 'orders', send, retry: { initialRetryTime: 100 } })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  await until('it is delivered', () => outbox.getSnapshot().delivered)
})

test('a record as large as its topic allows can become a dead letter, of an outbox and of a consumer', async (t) => {
  const cluster = await quietCluster(t)
  const kafka = cluster.kafka({ logLevel: 0 })
  for (const topic of ['photos', 'films']) {
    await kafka
      .admin()
      .createTopics({ topics: [{ topic, configEntries: [{ name: 'max.message.bytes', value: '2000100' }] }] })
    await sendTo(kafka.producer(), topic, 'x'.repeat(2e6))
  }
  const outbox = await cluster.upstream({ topic: 'photos', send: () => new Response(null, { status: 413 }) })
  await until('the outbox has a dead letter', () => outbox.getSnapshot().deadLetters === 1)
  const consumer = kafka.consumer({ topic: 'films', from: 'earliest', decode: 'json', onFailure: 'deadLetter' })
  const failed = new Promise((resolve) => consumer.on(consumer.events.RECORD_FAILED, resolve))
  await consumer.run({ eachMessage: async () => {} })
  await failed
  assert.equal(await leftIn(cluster, 'dlq.films'), 1)
})

test("the guide's code retries or cancels each dead letter", async (t) => {
  const guide = await readFile(new URL('../../../docs/browser/outbox.md', import.meta.url), 'utf8')
  const code = /## Dead letters[^]*?```js\n([^]*?)```/.exec(guide)[1]
  const cluster = await quietCluster(t)
  const server = fakeServer()
  server.answer = () => 400
  const outbox = await cluster.upstream({ topic: 'orders', send: server.send })
  await sendTo(cluster.kafka().producer(), 'orders', 'apples', 'pears')
  await until('both are dead letters', () => outbox.getSnapshot().failed === 2)
  server.answer = () => 200
  const confirm = (/** @type {string} */ question) => /400.*pears/.test(question)
  await new Function('outbox', 'confirm', `return (async () => { ${code} })()`)(outbox, confirm)
  await outbox.flush()
  assert.deepEqual(server.accepted, ['pears'])
})
