// `kafka.table`: the latest value of each key, as a store.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { clientOf, connectKafka, logLevel } from '../../../dist/sdk/node.js'
import { defer, open, until } from '../../support/node.mjs'
import { seeded } from '../../support/seeded.mjs'

const topic = 'stock'
/** @param {Record<string, string | null>} values */
const records = (values) => ({ topic, messages: Object.entries(values).map(([key, value]) => ({ key, value })) })

/** @param {import('node:test').TestContext} t */
async function withTopic(t) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka({ logLevel: logLevel.NOTHING })
  await kafka.admin().createTopics({ topics: [{ topic, numPartitions: 3 }] })
  return { cluster, kafka, producer: kafka.producer({ transactionalId: 'shop' }) }
}

test('a table begins with the latest values, and follows changes and deletions after a crash', async (t) => {
  const { cluster, kafka, producer } = await withTopic(t)
  // More than one fetch.
  for (let count = 1; count <= 30; count++)
    await producer.send(records({ apples: `${count}`.padEnd(100_000), pears: '1' }))
  await producer.send({ topic, messages: [{ value: '"no key"' }, { key: 'pears', value: 'no JSON' }] })
  const { subscribe, getSnapshot } = kafka.table({ topic, decode: 'json' })
  const seen = []
  const left = []
  subscribe(({ isReady }) => assert.ok(!isReady, 'a listener that throws does not stop the others'))
  subscribe((snapshot) => seen.push(snapshot))
  subscribe((snapshot) => left.push(snapshot))()
  await until('the table is ready', () => seen.length === 2)
  assert.equal(getSnapshot(), seen[1])
  await cluster.kill(1)
  await cluster.start(1)
  await producer.send(records({ apples: null }))
  await until('the key is deleted', () => seen.length === 3)
  assert.deepEqual(
    seen.map(({ isReady, rows }) => [isReady, Object.fromEntries(rows)]),
    [
      [false, {}],
      [true, { apples: 30 }],
      [true, {}],
    ],
  )
  assert.equal(left.length, 1)
})

test(
  'a table gets ready although the topic ends with aborted and open transactions',
  { timeout: 30_000 },
  async (t) => {
    const { kafka, producer } = await withTopic(t)
    let transaction
    for (const end of ['commit', 'abort', 'open']) {
      transaction = await producer.transaction()
      await transaction.send(records({ apples: end }))
      if (end !== 'open') await transaction[end]()
    }
    const table = kafka.table({ topic })
    const apples = () => table.getSnapshot().rows.get('apples').text()
    await table.ready
    assert.equal(apples(), 'commit')
    await transaction.commit()
    await until('the commit is in the table', () => apples() === 'open')
  },
)

test('a table says why it has stopped, unless the program has closed it', { timeout: 30_000 }, async (t) => {
  const { cluster, kafka } = await withTopic(t)
  assert.throws(() => kafka.table({ topic: undefined }), { name: 'TabmqOptionError' })
  cluster.injectFault({ api: 'CreateTopics', error: 'TOPIC_AUTHORIZATION_FAILED' })
  const missing = kafka.table({ topic: 'missing' })
  const heard = new Promise((resolve) => missing.onChange(resolve))
  await assert.rejects(missing.ready, { type: 'TOPIC_AUTHORIZATION_FAILED' })
  assert.match(missing.getSnapshot().error.message, /missing/)
  assert.deepEqual([await heard, missing.error], [[], missing.getSnapshot().error])
  await assert.rejects(missing.put('apples', '1'), { type: 'TOPIC_AUTHORIZATION_FAILED' })
  await assert.rejects(kafka.table({ topic, signal: AbortSignal.abort() }).ready, { name: 'AbortError' })
  const [early, closed, running] = [1, 2, 3].map(() => kafka.table({ topic }))
  await early.close()
  await assert.rejects(early.ready, /The table is closed/)
  await Promise.all([closed.ready, running.ready])
  await closed.close()
  await cluster.close()
  assert.match((await until('the table stops', () => running.getSnapshot().error)).message, /closed/)
  assert.equal(closed.getSnapshot().error, null)
})

test('sync waits for earlier writes, also behind an open transaction', async (t) => {
  const { cluster, kafka, producer } = await withTopic(t)
  const table = kafka.table({ topic, decode: 'json' })
  const plain = kafka.producer()
  const apples = () => table.getSnapshot().rows.get('apples') ?? 0
  for (let n = 0; n < 50; n++) {
    await plain.send(records({ apples: `${apples() + 1}` }))
    await table.sync()
  }
  assert.equal(apples(), 50)
  const transaction = await producer.transaction()
  await transaction.send(records({ apples: '0' }))
  await plain.send(records({ apples: '51' }))
  const synced = table.sync().then(apples)
  await assert.rejects(cluster.kafka({ requestTimeout: 1500 }).table({ topic }).sync(), /a transaction open/)
  await transaction.abort()
  assert.equal(await synced, 51)
  await table.close()
  await assert.rejects(table.sync(), /The table is closed/)
})

test('a table follows resets, also in a worker', async (t) => {
  const { cluster, kafka } = await withTopic(t)
  const { port, end } = cluster.lend()
  defer(t, () => end())
  const tables = [kafka, (await clientOf(port)).kafka()].map((client) => client.table({ topic }))
  const have = (/** @type {string} */ keys) => tables.every((one) => [...one.getSnapshot().rows.keys()].join() === keys)
  for (const key of ['apples', 'pears', 'plums']) {
    await kafka.producer().send(records({ [key]: '1' }))
    await Promise.all(tables.map((table) => table.sync()))
    assert.ok(have(key), key)
    await cluster.reset()
  }
  await until('the tables are empty', () => have(''))
  await kafka.producer().send(records({ figs: '1' }))
  await until('the tables read the new topic', () => have('figs'))
})

test('a table without events drops its rows at a reset that keeps the definitions', async (t) => {
  const { cluster, kafka } = await withTopic(t)
  const { port, end } = cluster.lend()
  defer(t, () => end())
  const quiet = { logLevel: logLevel.NOTHING }
  const external = await connectKafka({ brokers: await cluster.listen(), ...quiet })
  defer(t, () => external.close())
  const tables = [(await clientOf(port)).kafka(quiet), external].map((client) => client.table({ topic }))
  const keys = () => tables.map((one) => [...one.getSnapshot().rows.keys()].join())
  for (const key of ['apples', 'pears']) {
    await cluster.reset({ keepDefinitions: true })
    await kafka.producer().send(records({ [key]: '1' }))
    await Promise.all(tables.map((table) => table.sync()))
    assert.deepEqual(keys(), [key, key])
  }

  const outbox = await cluster.upstream({ topics: [topic], send: () => false, ...quiet })
  await tables[0].put('unsent', '1')
  await tables[1].sync()
  await outbox.stop()
  await cluster.reset({ keepDefinitions: true })
  await until('the tables are empty', () => keys().join('') === '')
})

test("a worker's table finishes a long load although its first records are deleted meanwhile", async (t) => {
  const { cluster, kafka } = await withTopic(t)
  const { port, end } = cluster.lend()
  defer(t, () => end())
  // The first fetch brings a and b.
  for (const [key, length] of Object.entries({ a: 1, b: 900_000, c: 900_000 }))
    await kafka.producer().send({ topic, messages: [{ partition: 0, key, value: key.repeat(length) }] })
  const slow = cluster.injectFault({ api: 'Fetch', topic, delayMs: 700, count: 'always' })

  let read = ''
  const worker = (await clientOf(port)).kafka({ logLevel: logLevel.NOTHING })
  const table = worker.table({ topic, decode: (_, { key }) => (read += key) })
  await until('the load has begun', () => read)
  await kafka.admin().deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '1' }] })
  await table.ready
  assert.equal(read, 'abc')

  slow.clear()
  await table.sync()
  assert.deepEqual([...table.getSnapshot().rows.keys()], ['b', 'c'])
})

test('an idle table does not use up an injected fault', async (t) => {
  const { cluster } = await withTopic(t)
  // Its last request for the start may follow `ready`.
  await cluster.kafka({ clientId: 'idle' }).table({ topic }).sync()
  const fault = cluster.injectFault({ api: 'Metadata', clientId: 'idle', error: 'LEADER_NOT_AVAILABLE' })
  await assert.rejects(fault.fired({ timeout: 1500 }), /1500/)
})

test('a table that is opened while its broker is down recovers, with its writes', { timeout: 180_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const logged = []
  const kafka = cluster.kafka({ requestTimeout: 1000, logCreator: () => (entry) => logged.push(entry.log.message) })
  await kafka.table({ topic: 'old' }).put('a', '1')
  await cluster.kill(1)

  const tables = ['old', 'new'].map((topic) => kafka.table({ topic, decode: 'json' }))
  const puts = tables.map((table) => table.put('b', 2))
  await until('a call has timed out', () => logged.some((message) => /'new' waits for its brokers/.test(message)))
  await cluster.start(1)
  await Promise.all(puts)
  assert.deepEqual(
    tables.map((table) => Object.fromEntries(table.getSnapshot().rows)),
    [{ a: 1, b: 2 }, { b: 2 }],
  )
})

test('puts keep their order, and are shown, while leaders are killed', { timeout: 180_000 }, async (t) => {
  const cluster = await open(t)
  const kafka = cluster.kafka({ logLevel: logLevel.NOTHING })
  const table = kafka.table({ topic, decode: 'json' })
  const puts = []
  const put = (/** @type {number} */ n) => table.put('count', n).then(() => assert.ok(table.get('count') >= n))
  await table.ready
  for (let round = 0; round < 2; round++) {
    const [{ leader }] = (await kafka.admin().fetchTopicMetadata({ topics: [topic] })).topics[0].partitions
    for (let n = 0; n < 40; n++) {
      puts.push(put(puts.length))
      if (n === 20) await cluster.kill(leader)
      else if (n % 4 === 0) await new Promise(setImmediate)
    }
    await Promise.all(puts)
    await cluster.start(leader)
    await until('all replicas are in sync', async () => {
      const { topics } = await kafka.admin().fetchTopicMetadata({ topics: [topic] })
      return topics[0].partitions[0].isr.length === 3
    })
  }

  const stored = []
  for await (const { message } of kafka.consumer({ topic, from: 'earliest', to: 'latest' }))
    stored.push(message.value.json())
  assert.deepEqual(stored, [...puts.keys()])
})

test('a table loads each text as it was written, whatever else its batch has', async (t) => {
  const kafka = (await open(t, { brokers: 1, config: {} })).kafka({ logLevel: logLevel.NOTHING })
  const producer = kafka.producer()
  const below = seeded(1)
  const letters = ['a', 'é', '한', '😀', '\ufeff', '\ufffd', '\0']
  const neighbours = {
    none: [],
    bytes: [{ key: 'bytes', value: Uint8Array.of(0xff) }],
    headers: [{ key: 'long', value: '0', headers: { ['한'.repeat(30)]: 'é'.repeat(99), empty: null } }],
    // Together, the key and the value are UTF-8.
    halves: [{ key: Uint8Array.of(0xed), value: Uint8Array.of(0x95, 0x9c) }],
  }
  for (const [name, others] of Object.entries(neighbours))
    for (const count of [1, 2, letters.length]) {
      const topic = `${name}-${count}`
      const text = () => Array.from({ length: below(20) }, () => letters[below(count)]).join('')
      const rows = Array.from({ length: 50 }, () => [text(), text()])
      const messages = rows.map(([key, row]) => ({
        key,
        value: JSON.stringify(row),
        headers: { a: letters[below(count)] },
      }))
      await producer.send({ topic, messages: messages.toSpliced(25, 0, ...others) })
      const table = kafka.table({ topic, decode: 'json' })
      await table.ready
      const expected = { ...Object.fromEntries(rows), ...(name === 'headers' && { long: 0 }) }
      assert.deepEqual(Object.fromEntries(table.getSnapshot().rows), expected, topic)
      await table.close()
    }
})

test("a table's rows don't keep the records that they have replaced in memory", async (t) => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc')
  const used = () => {
    collect()
    collect()
    const { heapUsed, external } = process.memoryUsage()
    return heapUsed + external
  }
  const kafka = (await open(t, { brokers: 1, config: {} })).kafka()
  const table = kafka.table({ topic, decode: 'json' })
  await table.ready
  const producer = kafka.producer()
  const replaced = Array.from({ length: 1000 }, () => ({ key: 'busy', value: '1'.padEnd(800) }))
  const before = used()
  for (let n = 0; n < 30; n++)
    await producer.send({ topic, messages: [{ key: `${n}`, value: '"a row that stays for good"' }, ...replaced] })
  await table.sync()
  assert.equal(table.getSnapshot().rows.size, 31)
  const growth = used() - before
  assert.ok(growth < 12e6, `${growth} bytes for a log of 24 MB`)
})
