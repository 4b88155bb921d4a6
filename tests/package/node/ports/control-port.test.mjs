// `npx tabmq --control-port`: what a test in another language does with the cluster.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import { test } from 'node:test'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { defer, sendTo, tabmq, until } from '../../../support/node.mjs'

async function start(t, ...flags) {
  const { printed } = tabmq(t, '--port', '0', '--profile', 'lab', '--control-port', '0', ...flags)
  await until('the command is ready', () => /^ready$/m.test(printed.out) || assert.equal(printed.err, ''))
  const [, url] = /^the control port is at (.*)$/m.exec(printed.out)
  /** @returns {Promise<[number, any]>} */
  const call = async (line, body = undefined, headers = {}) => {
    const [method, path] = line.split(' ')
    const sent = request(url + path, { method, headers })
    sent.end(body?.constructor === Object ? JSON.stringify(body) : body)
    const [response] = await once(sent, 'response')
    const bytes = Buffer.concat(await response.toArray())
    return [
      response.statusCode,
      response.headers['content-type'] === 'application/zip' ? bytes : JSON.parse(`${bytes}`),
    ]
  }
  return Object.assign(call, { url })
}

test('a test crashes, pauses and cuts off brokers, orders an error, and resets and restores the cluster', async (t) => {
  const call = await start(t, '--brokers', '3', '--topic', 'orders:1:3')
  const [, { bootstrapServers }] = await call('GET /ready')
  const kafka = await connectKafka({ brokers: bootstrapServers.split(',') })
  defer(t, () => kafka.close())
  const end = async () => (await kafka.admin().fetchTopicOffsets('orders'))[0].high
  const states = async () => (await call('GET /ready'))[1].brokers.map(({ state }) => state)
  const inSync = async () =>
    (await kafka.admin().fetchTopicMetadata({ topics: ['orders'] })).topics[0].partitions[0].isr

  const fault = { api: 'Produce', topic: 'orders', error: 'INVALID_RECORD', count: 1 }
  assert.deepEqual(await call('POST /faults', fault), [200, {}])
  assert.deepEqual(await call('GET /faults'), [200, [fault]])
  await assert.rejects(sendTo(kafka.producer(), 'orders', 'refused'), { type: 'INVALID_RECORD' })
  await sendTo(kafka.producer(), 'orders', 'a', 'b')
  const [, snapshot] = await call('GET /snapshot')
  assert.equal((await call('POST /restore', snapshot))[0], 400)

  assert.deepEqual(await call('POST /brokers/3/kill'), [200, {}])
  assert.deepEqual(await states(), ['running', 'running', 'crashed'])
  await call('POST /brokers/3/start')
  await until('it is in sync again', async () => (await inSync()).length === 3)
  for (const line of ['POST /brokers/3/kill', 'POST /brokers/2/pause']) assert.equal((await call(line))[0], 200)
  assert.equal((await call('PUT /links/1/2', { cut: true }))[0], 200)
  for (const line of ['PUT /links/1/2?cut=true', 'PUT /links/1/2'])
    assert.equal((await call(line, line.includes('?') ? {} : { cutt: true }))[0], 400)
  await call('POST /faults', { ...fault, count: 'always' })

  assert.deepEqual(await call('POST /reset'), [200, {}])
  assert.deepEqual([await states(), await end(), (await call('GET /faults'))[1]], [Array(3).fill('running'), '0', []])
  assert.equal((await call('POST /restore', snapshot))[1].records, 2)
  assert.equal(await end(), '2')
})

test('the port refuses other hosts, pages, strangers and wrong requests, and says why', async (t) => {
  const call = await start(t, '--user', 'app:se:cret')
  const login = (text) => ({ authorization: `Basic ${btoa(text)}` })
  for (const [status, reason, line, body, headers] of /** @type {[number, RegExp, string, any?, object?][]} */ ([
    [403, /host name/, 'POST /reset', '', { host: 'example.com' }],
    [403, /pages/, 'POST /reset', '', { origin: 'http://localhost:5173' }],
    [403, /pages/, 'GET /snapshot', '', { 'sec-fetch-site': 'cross-site' }],
    [401, /Log in/, 'GET /snapshot', '', { authorization: '' }],
    [401, /Log in/, 'GET /snapshot', '', login('app:wrong')],
    [404, /GET \/ready/, 'GET /'],
    [404, /GET \/ready/, 'POST /brokers/ID/kill'],
    [404, /no broker 2/, 'POST /brokers/2/kill'],
    [405, /POST \/reset/, 'GET /reset'],
    [400, /is running/, 'POST /brokers/1/start'],
    [400, /two brokers/, 'PUT /links/1/1', {}],
    [400, /not JSON/, 'POST /faults', '{'],
    [400, /JSON object/, 'POST /faults', 'null'],
    [400, /^api: /, 'POST /faults', { api: 'Nope', delayMs: 1 }],
    [413, /65536 bytes/, 'POST /faults', ' '.repeat(100_000)],
    [400, /zip/i, 'POST /restore', 'no archive'],
    [400, /^keepTopics is unknown/, 'POST /reset?keepTopics=true'],
    [400, /^keepDefinition is unknown/, 'POST /reset', { keepDefinition: true }],
    [400, /not JSON/, 'POST /reset', 'keepDefinitions=true'],
    [400, /both true and false/, 'POST /reset?keepDefinitions=false', { keepDefinitions: true }],
    [400, /^dryRun is unknown/, 'POST /restore?dryRun=true', 'PK'],
    [400, /no parameters/, 'POST /accept-loss?topic=orders'],
    [400, /no parameters/, 'POST /brokers/1/kill', { after: 5 }],
    [400, /no parameters/, 'DELETE /faults?api=Produce'],
    [400, /not in the query/, 'POST /faults?count=1', { api: 'Produce', delayMs: 1 }],
    [400, /^topic: /, 'POST /advance-time', { ms: 1, topic: 'orders' }],
  ])) {
    const [got, { error }] = await call(line, body, { ...login('app:se:cret'), ...headers })
    assert.deepEqual([got, reason.test(error)], [status, true], `${line}: ${error}`)
  }
  assert.equal((await call('GET /health', '', login('app:se:cret')))[0], 200)
})

test('a test waits for its consumers and their work, and learns what is outstanding', async (t) => {
  const call = await start(t, '--topic', 'orders')
  const kafka = await connectKafka({ brokers: [(await call('GET /ready'))[1].bootstrapServers] })
  defer(t, () => kafka.close())
  const consumer = kafka.consumer({ groupId: 'billing' })
  const got = []
  await consumer.subscribe({ topic: 'orders' })
  const running = consumer.run({ eachMessage: async ({ message }) => void got.push(String(message.value)) })
  assert.deepEqual(await call('POST /wait-for', { group: 'billing' }), [200, { blindSpots: [] }])
  await Promise.all([sendTo(kafka.producer(), 'orders', 'tea'), running])
  assert.deepEqual([await call('POST /drained'), got], [[200, { blindSpots: [] }], ['tea']])
  const [status, { error }] = await call('POST /drained', { group: 'mail', timeout: 100 })
  assert.deepEqual([status, /within 100 ms/.test(error)], [408, true])
  assert.equal((await call('POST /wait-for'))[0], 400)

  await consumer.disconnect()
  const withoutGroup = kafka.consumer({ topic: 'orders', from: 'earliest' })
  await new Promise((resolve) => void withoutGroup.run({ eachMessage: async () => resolve(undefined) }))
  assert.equal((await call('POST /drained', { strict: false }))[1].blindSpots[0].kind, 'noGroup')
  assert.equal((await call('POST /drained'))[0], 409)
})

test('a test waits until a fault has fired, and the wait ends when the fault is removed', async (t) => {
  const call = await start(t, '--topic', 'orders:2')
  const kafka = await connectKafka({ brokers: [(await call('GET /ready'))[1].bootstrapServers], clientId: 'app' })
  defer(t, () => kafka.close())
  const inject = async (fault) => {
    const response = await fetch(`${call.url}/faults`, { method: 'POST', body: JSON.stringify(fault) })
    return response.headers.get('location')
  }
  const path = await inject({ api: 'Produce', topic: 'orders', partition: 1, error: 'NOT_ENOUGH_REPLICAS', count: 2 })
  assert.deepEqual(await call(`GET ${path}`), [200, { pending: true, hitCount: 0, hits: [] }])
  const waiting = call(`GET ${path}/fired?count=2`)
  await kafka.producer().send({ topic: 'orders', messages: [{ value: 'x', partition: 1 }] })
  const hits = Array(2).fill({ broker: 1, clientId: 'app', topic: 'orders', partition: 1 })
  assert.deepEqual(await waiting, [200, { pending: false, hitCount: 2, hits }])
  assert.equal((await call(`GET ${path}/fired`))[0], 200)

  const never = { api: 'JoinGroup', groupId: 'nobody', loseResponse: true }
  const other = await inject(never)
  for (const [status, reason, query] of /** @type {const} */ ([
    [408, /0 of 1 times/, 'timeout=5'],
    [400, /^count: /, 'count=2'],
    [400, /^timeout: /, 'timeout=soon'],
    [400, /^times: /, 'times=1'],
  ])) {
    const [got, { error }] = await call(`GET ${other}/fired?${query}`)
    assert.deepEqual([got, reason.test(error)], [status, true], `${query}: ${error}`)
  }
  assert.deepEqual(await call('GET /faults/99/fired'), [404, { error: 'There is no fault 99.' }])
  for (const line of ['DELETE PATH', 'DELETE /faults', 'POST /reset']) {
    const own = await inject(never)
    const [[status]] = await Promise.all([call(`GET ${own}/fired?timeout=3600000`), call(line.replace('PATH', own))])
    assert.equal(status, 409, line)
    assert.equal((await call(`GET ${other}`))[1].pending, line === 'DELETE PATH')
  }

  assert.deepEqual(await call('GET /faults'), [200, []])
})

test("a fault takes kafkajs's name of an error, and a snapshot without a broker is refused at once", async (t) => {
  const call = await start(t)
  assert.deepEqual(await call('POST /faults', { api: 'Produce', error: 'NOT_LEADER_FOR_PARTITION' }), [200, {}])
  await call('POST /brokers/1/kill')
  assert.deepEqual(await call('GET /snapshot'), [409, { error: 'No broker is running.' }])
})
