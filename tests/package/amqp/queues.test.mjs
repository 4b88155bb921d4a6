// `openQueues` in Node: its options, its states, and what survives a failure.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { TabmqOptionError, TabmqStartError, joinCluster } from '../../../dist/sdk/node.js'
import { defer, freePorts, fromRoot, open, until } from '../../support/node.mjs'
import {
  CHANNEL_CLOSED,
  HUNG_UP,
  DEFINITIONS,
  ONE_BROKER,
  channelOf,
  counts,
  drain,
  get,
  numbers,
  openShop,
  publish,
  statesOf,
} from '../../support/queues/amqp.mjs'

test('confirmed messages survive kill and start, and a listener sees each state and each step', async (t) => {
  const { cluster, queues } = await openShop(t)
  assert.equal(await openQueues(cluster), queues)
  const states = statesOf(queues)
  const steps = []
  const stopTrace = queues.on('trace', (events) => steps.push(...events.map(({ type }) => type)))
  const channel = await channelOf(t, queues)
  await channel.assertQueue('scratch', { durable: false })
  await publish(channel, 'orders', numbers(3))
  channel.ack(await get(channel, 'orders'))
  await until('the ack is traced', () => steps.includes('acked'))
  assert.deepEqual(steps, ['routed', 'routed', 'routed', 'delivered', 'acked'])
  stopTrace()
  // Its confirm shows that the ack is stored, too.
  await publish(channel, 'orders', ['3'])

  await queues.kill()
  await channel.closed
  assert.equal(await openQueues(cluster), queues)
  assert.deepEqual(await queues.api('GET', '/api/queues'), {
    status: 503,
    body: { error: 'service_unavailable', reason: 'the queue server is killed' },
  })
  await assert.rejects(channelOf(t, queues), HUNG_UP)
  await queues.start()
  assert.deepEqual(await counts(queues), { orders: 3 })
  const again = await channelOf(t, queues)
  assert.deepEqual(await drain(again, 'orders'), numbers(3, 1))

  await cluster.close()
  assert.match(String(await again.closed), /320/)
  assert.deepEqual(states, ['killed', 'loading', 'running', 'closed'])
  assert.equal(steps.length, 5)
  await assert.rejects(queues.api('GET', '/api/queues'), /is closed/)
})

test('wrong options, definitions, files and arguments are named, and the next call works', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  /** @type {[string, object][]} */
  const wrong = [
    ['definition', { definition: {} }],
    ['definitions', { definitions: Buffer.from('{}') }],
    ['definitions', { definitions: { queues: 1n } }],
    ['definitions', { definitions: '{"queues": [' }],
    ['cacheBytes', { cacheBytes: 5 }],
    ['timeout', { timeout: '1' }],
    ['journal', { journal: 'localhost:9092' }],
  ]
  for (const [option, options] of wrong)
    await assert.rejects(
      openQueues(cluster, options),
      (error) => error instanceof TabmqOptionError && error.option === option,
    )
  // @ts-expect-error: it is no cluster
  await assert.rejects(openQueues({}), { option: 'cluster' })
  await assert.rejects(openQueues({ journal: 'localhost' }), { option: 'journal' })
  await assert.rejects(openQueues(cluster, { signal: AbortSignal.abort() }), { name: 'AbortError' })
  await assert.rejects(openQueues(cluster, { wasmUrl: '/no/queues.wasm' }), TabmqStartError)
  await assert.rejects(openQueues(cluster, { wasmUrl: fromRoot('dist/sdk/tabmq_bg.wasm') }), TabmqStartError)

  const queues = await openQueues(cluster)
  /** @type {[string, string, ...unknown[]][]} */
  const calls = [
    ['name', 'on', 'close', () => {}],
    ['listener', 'on', 'state'],
    ['name', 'connect', 7],
    ['path', 'api', 'GET'],
    ['body', 'api', 'POST', '/api/definitions', ' '.repeat(33 << 20)],
    ['login', 'api', 'GET', '/api/overview', undefined, { user: 'guest' }],
  ]
  for (const [option, method, ...args] of calls)
    await assert.rejects(async () => queues[method](...args), { name: 'TabmqOptionError', option })
  assert.equal((await queues.api('GET', '/api/overview', undefined, { user: 'guest', password: '?' })).status, 401)
  assert.deepEqual(await queues.api('PUT', '/api/queues/%2F/a', { durable: true }), { status: 201, body: undefined })

  for (const data of ['text', { bytes: 1 }]) {
    const port = queues.connect()
    port.postMessage(data)
    assert.equal(await new Promise((resolve) => (port.onmessage = ({ data }) => resolve(data))), null)
  }
  await queues.close()
  assert.throws(() => queues.connect(), /call openQueues again/)
  assert.deepEqual(await counts(await openQueues(cluster)), { a: 0 })
})

test('connections stay open while the leader of the journal is killed, and each message arrives once', async (t) => {
  const { cluster, queues } = await openShop(t, {})
  const publisher = await channelOf(t, queues)
  const consumer = await channelOf(t, queues)
  const got = []
  await consumer.consume('orders', (message) => {
    got.push(String(message.content))
    consumer.ack(message)
  })
  const admin = cluster.kafka().admin()
  for (let round = 0; round < 2; round++) {
    const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: ['__queues'] })).topics
    const publishing = publish(publisher, 'orders', numbers(500, round * 1000))
    await cluster.kill(partitions[0].leader)
    await publishing
    await publish(publisher, 'orders', numbers(500, round * 1000 + 500))
    await cluster.start(partitions[0].leader)
  }
  await until('all have arrived', () => got.length >= 2000)
  assert.deepEqual(got, numbers(2000))
})

test('a server without brokers is not ready in time, and says so', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  await cluster.kill(1)
  await assert.rejects(openQueues(cluster, { timeout: 500 }), {
    name: 'TabmqStartError',
    message: /not ready within 0.5 s/,
  })
  const opening = openQueues(cluster)
  await cluster.start(1)
  assert.equal((await opening).state, 'running')
})

test(
  'a server that runs out of memory starts again with its durable messages, but not for ever',
  { tags: ['more'] },
  async (t) => {
    const { queues } = await openShop(t, ONE_BROKER, { wasmUrl: await wasmWithMemory(t, 12 << 20) })
    const reasons = []
    queues.on('state', ({ reason }) => reason && reasons.push(reason))
    await publish(await channelOf(t, queues), 'orders', ['kept'])
    while (queues.state !== 'failed') {
      const channel = await channelOf(t, queues)
      await channel.assertQueue('scratch', { durable: false })
      await assert.rejects(publish(channel, 'scratch', Array(16).fill('x'.repeat(1 << 20))), CHANNEL_CLOSED)
      await until(
        'it runs or has failed',
        async () => (await queues.api('GET', '/api/vhosts')).status === 200 || queues.state === 'failed',
      )
    }
    assert.equal(reasons.length, 6)
    assert.match(reasons[0], /^it has crashed: it has run out of memory at \d+ MB$/)
    assert.match(queues.reason, /^it has ended 6 times within 60 s/)
    await queues.start()
    assert.deepEqual(await counts(queues), { orders: 1 })
  },
)

test('the trace shows that the management API returns a message which it has shown', async (t) => {
  const { queues } = await openShop(t)
  const steps = []
  queues.on('trace', (events) => steps.push(...events.map(({ type }) => type)))
  const channel = await channelOf(t, queues)
  await publish(channel, 'orders', ['a'])

  await queues.api('POST', '/api/queues/%2F/orders/get', { count: 1, ackmode: 'ack_requeue_true', encoding: 'auto' })
  channel.ack(await get(channel, 'orders'))

  await until('the ack is traced', () => steps.includes('acked'))
  assert.deepEqual(steps, ['routed', 'delivered', 'requeued', 'delivered', 'acked'])
})

test('a later openQueues is refused if its options contradict the open queues', async (t) => {
  const { cluster, queues } = await openShop(t, ONE_BROKER, { cacheBytes: 1 << 20 })

  for (const [option, value] of Object.entries({ cacheBytes: 16 << 20, wasmUrl: 'other.wasm' }))
    await assert.rejects(openQueues(cluster, { [option]: value, stompDialect: 'rabbitmq' }), { option })

  assert.equal(await openQueues(cluster, { cacheBytes: 1 << 20 }), queues)
  assert.deepEqual([queues.state, queues.stompDialect], ['running', 'activemq'])
})

test('cacheBytes decides whether a backlog stays in memory', async (t) => {
  const wasmUrl = await wasmWithMemory(t, 12 << 20)
  async function fill(/** @type {number} */ cacheBytes) {
    const channel = await channelOf(t, (await openShop(t, ONE_BROKER, { wasmUrl, cacheBytes })).queues)
    for (let count = 0; count < 56; count++) await publish(channel, 'orders', ['x'.repeat(1 << 18)])
  }
  await fill(1 << 20)
  await assert.rejects(fill(64 << 20), /channel closed/)
})

test('a server whose journal is deleted starts again, empty', async (t) => {
  const { cluster, queues } = await openShop(t)
  const channel = await channelOf(t, queues)
  await cluster
    .kafka()
    .admin()
    .deleteTopics({ topics: ['__queues'] })
  await assert.rejects(publish(channel, 'orders', ['lost']), CHANNEL_CLOSED)
  await until('it runs again', async () => (await queues.api('GET', '/api/vhosts')).status === 200)
  assert.deepEqual(await counts(queues), {})
})

test("a program that has joined a cluster starts that process's server, and does not fence it", async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const joined = await joinCluster(await cluster.ui())
  // More than one message of the WebSocket takes.
  const many = numbers(400).map((name) => ({
    name: name.padEnd(250, '.'),
    vhost: '/',
    type: 'direct',
    arguments: { note: '한'.repeat(300) },
  }))
  const far = await openQueues(joined, { definitions: { ...DEFINITIONS, exchanges: many } })
  const near = await openQueues(cluster)
  assert.ok((await near.api('GET', '/api/exchanges')).body.length > 400)
  const states = statesOf(near)
  const steps = []
  far.on('trace', (events) => steps.push(...events))
  const farChannel = await channelOf(t, far)
  const nearChannel = await channelOf(t, near)
  await publish(farChannel, 'orders', ['x'.repeat(3_000_000)])
  assert.equal((await get(farChannel, 'orders')).content.length, 3_000_000)
  await until('the steps have come', () => steps.length === 2)
  await joined.close()
  await until('its message is ready again', async () => (await nearChannel.checkQueue('orders')).messageCount === 1)
  assert.deepEqual(states, [])

  const second = await joinCluster(await cluster.ui())
  const last = await openQueues(second, { definitions: DEFINITIONS })
  await second.reset()
  assert.deepEqual(await counts(last), { orders: 0 })
  await cluster.close()
  await until('the other side hears of it', () => last.state === 'closed')
})

test('the journal can be in a Kafka cluster that is reached by TCP, where the newer of two servers wins', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const [journal] = await cluster.listen()
  const first = await openQueues({ journal, definitions: DEFINITIONS })
  defer(t, () => first.close())
  const channel = await channelOf(t, first)
  const texts = numbers(40).map((number) => number.padEnd(100_000))
  await publish(channel, 'orders', texts)
  const second = await openQueues({ journal: [journal] })
  defer(t, () => second.close())
  await assert.rejects(publish(channel, 'orders', ['late']), CHANNEL_CLOSED)
  await until('the first has failed', () => first.state === 'failed')
  assert.match(first.reason, /another queue server has the journal/)
  assert.deepEqual(await drain(await channelOf(t, second), 'orders'), texts)

  const port = await freePorts(1)
  await assert.rejects(openQueues({ journal: `127.0.0.1:${port}` }), {
    name: 'TabmqStartError',
    message: /ECONNREFUSED/,
  })
})

test('a program ends by itself while its queue server is idle, also with require', async () => {
  const program = `
    const { createCluster } = require('tabmq'), { openQueues } = require('tabmq/amqp')
    createCluster().then(openQueues).then(async (queues) => {
      const port = queues.connect()
      port.postMessage(Uint8Array.of(65, 77, 81, 80, 0, 0, 9, 1).buffer)
      await new Promise((resolve) => (port.onmessage = resolve))
      port.close()
      console.log((await queues.api('GET', '/api/vhosts')).status)
    })`
  const here = { cwd: fromRoot('dist/sdk'), timeout: 30_000 }
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=commonjs', '-e', program], here)
  assert.equal(stdout, '200\n')
})

/**
 * A copy of queues_bg.wasm whose memory can't grow beyond so many bytes.
 * @param {number} bytes
 */
async function wasmWithMemory(t, bytes) {
  const MEMORY_SECTION = 5
  const wasm = await readFile(fromRoot('dist/sdk/queues_bg.wasm'))
  let at = 8
  const varint = () => {
    let value = 0
    for (let shift = 0, more = true; more; shift += 7, more = wasm[at++] >= 128) value |= (wasm[at] & 127) << shift
    return value
  }
  while (wasm[at++] !== MEMORY_SECTION) {
    const length = varint()
    at += length
  }
  const pages = bytes >> 16
  // One memory, with a largest size: its first size stays.
  const body = [1, 1, ...wasm.subarray(at + 3, at + 1 + wasm[at]), (pages & 127) | 128, pages >> 7]
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-wasm-'))
  defer(t, () => rm(folder, { recursive: true }))
  const file = join(folder, 'queues_bg.wasm')
  await writeFile(file, [wasm.subarray(0, at), Buffer.of(body.length, ...body), wasm.subarray(at + 1 + wasm[at])])
  return file
}
