// What a table does with its topic: when it is missing, is not compacted, grows, or has keys that are no text.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConfigResourceTypes, clientOf, partitionOfKey } from '../../../dist/sdk/node.js'
import { defer, open, until } from '../../support/node.mjs'

const range = (/** @type {number} */ count) => Array.from({ length: count }, (_, n) => n)
const rowsOf = (table) => Object.fromEntries(table.getSnapshot().rows)
const entriesOf = (configs) => Object.entries(configs).map(([name, value]) => ({ name, value }))
const COMPACT = { 'cleanup.policy': 'compact' }
const NO_RETENTION = { 'retention.ms': '-1', 'retention.bytes': '-1' }
const CREATED = { ...COMPACT, ...NO_RETENTION, 'internal.table': 'true' }

test("a table's topic", { timeout: 180_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: { 'num.partitions': 3 } })
  const logged = []
  const logCreator = () => (entry) => logged.push(entry.log.message)
  const kafka = cluster.kafka({ logCreator })
  const admin = kafka.admin()
  const producer = kafka.producer()
  const { port, end } = cluster.lend()
  defer(t, () => end())
  const withoutEvents = (await clientOf(port)).kafka({ logCreator })

  function tableOf(t, topic, client = kafka) {
    const table = client.table({ topic, decode: 'json' })
    defer(t, () => table.close())
    return table
  }
  async function loaded(topic) {
    const table = kafka.table({ topic, decode: 'json' })
    await table.ready.finally(() => table.close())
    return rowsOf(table)
  }
  const create = (topic, configs, numPartitions = 1) =>
    admin.createTopics({ topics: [{ topic, numPartitions, configEntries: entriesOf(configs) }] })
  const grow = (topic, count) => admin.createPartitions({ topicPartitions: [{ topic, count }] })
  async function configsOf(name) {
    const { resources } = await admin.describeConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name }] })
    const own = resources[0].configEntries.filter(({ configSource }) => configSource === 1)
    return Object.fromEntries(own.map(({ configName, configValue }) => [configName, configValue]))
  }

  await t.test('is created compacted and with one partition, also by several tables at once', async (t) => {
    await Promise.all([kafka, kafka, withoutEvents].map((client, n) => tableOf(t, 'new', client).put(`${n}`, n)))
    assert.deepEqual(await configsOf('new'), CREATED)
    assert.deepEqual(await admin.listOffsets({ topic: 'new' }), [{ partition: 0, offset: '3' }])
    await assert.rejects(grow('new', 2), { option: 'count', message: /has the rows of a table/ })
  })

  await t.test('stays deleted until a write follows', async (t) => {
    const tables = [tableOf(t, 'deleted'), tableOf(t, 'deleted', withoutEvents)]
    await Promise.all(tables.map(({ ready }) => ready))
    for (const table of tables) {
      await table.put('old', 1)
      await admin.deleteTopics({ topics: ['deleted'] })
      await Promise.all(tables.map((one) => one.sync()))
      assert.deepEqual(tables.map(rowsOf), [{}, {}])
      assert.ok(!(await admin.listTopics()).includes('deleted'))
    }

    for (const table of tables) {
      await table.put('old', 1)
      await admin.deleteTopics({ topics: ['deleted'] })
      await Promise.all(range(3).map((n) => table.put('new', n)))
      assert.deepEqual([rowsOf(table), await configsOf('deleted')], [{ new: 2 }, CREATED])
    }
  })

  await t.test('may be deleted during the first load', async (t) => {
    await create('vanishing', COMPACT)
    const consumers = Object.getPrototypeOf(withoutEvents.consumer({ topic: 'vanishing' }))
    const { run } = consumers
    /** @this {object} */
    async function runAfterDeletion(options) {
      await admin.deleteTopics({ topics: ['vanishing'] })
      return run.call(this, options)
    }
    const { mock } = t.mock.method(consumers, 'run', runAfterDeletion, { times: 1 })
    logged.length = 0
    await tableOf(t, 'vanishing', withoutEvents).ready
    // A table that waits until its consumer gives up would warn.
    assert.deepEqual([mock.callCount(), logged], [1, []])
    assert.ok(!(await admin.listTopics()).includes('vanishing'))
  })

  await t.test('may be replaced just before a put', async (t) => {
    const table = tableOf(t, 'replaced', withoutEvents)
    await Promise.all(range(5).map((n) => table.put('old', n)))
    await admin.deleteTopics({ topics: ['replaced'] })
    await create('replaced', COMPACT)
    await table.put('new', 1)
    assert.deepEqual(rowsOf(table), { new: 1 })
  })

  await t.test('is compacted if an outbox has just created it', async (t) => {
    const outbox = await cluster.upstream({ topic: 'synced', send: () => true })
    defer(t, () => outbox.stop())
    await Promise.all(range(3).map((n) => tableOf(t, 'synced').put(`${n}`, n)))
    assert.equal((await configsOf('synced'))['cleanup.policy'], 'compact')
  })

  await t.test('is compacted by the first write, if it has had no record and no choice of cleanup', async (t) => {
    logged.length = 0
    const startOutbox = async (topic) => (await cluster.upstream({ topic, send: () => true })).stop()
    for (const order of ['alone', 'outbox-first', 'table-first']) {
      await create(order, {})
      if (order === 'outbox-first') await startOutbox(order)
      const table = tableOf(t, order)
      await table.ready
      if (order === 'table-first') await startOutbox(order)
      await table.put('a', 1)
      assert.equal((await configsOf(order))['cleanup.policy'], 'compact', order)
    }
    assert.deepEqual(logged, [])

    const chosen = { policy: { 'cleanup.policy': 'delete' }, retention: { 'retention.ms': '60000' }, events: {} }
    for (const [topic, configs] of Object.entries(chosen)) {
      await create(topic, configs)
      if (topic === 'events') await producer.send({ topic, messages: [{ value: 'an event' }] })
      await tableOf(t, topic).put('a', 1)
      assert.deepEqual(await configsOf(topic), { ...configs, 'internal.table': 'true' })
    }
    assert.equal(logged.length, 3)
  })

  await t.test('gets no more partitions once a table has written to it', async (t) => {
    await create('written', COMPACT)
    await tableOf(t, 'written').put('a', 1)
    await assert.rejects(grow('written', 2), { option: 'count', message: /has the rows of a table/ })
  })

  await t.test('otherwise keeps its policy, and is marked unless it is compacted', async (t) => {
    const ofOutbox = { 'cleanup.policy': 'delete', ...NO_RETENTION, 'internal.compaction.limit': 'none:0' }
    const topics = { plain: {}, used: ofOutbox, both: { 'cleanup.policy': 'compact,delete' } }
    logged.length = 0
    for (const [topic, configs] of Object.entries(topics)) {
      await create(topic, configs)
      if (topic === 'used') await producer.send({ topic, messages: [{ value: 'an event' }] })
      await tableOf(t, topic).ready
      assert.deepEqual(await configsOf(topic), { ...configs, ...(topic !== 'both' && { 'internal.table': 'true' }) })
    }
    await producer.send({ topic: 'plain', messages: [{ key: 'a', value: '1' }] })
    await until('the first row has caused a warning', () => logged.length === 2)
    assert.deepEqual(
      logged.map((message) => /^Retention will delete rows of the table '(\w+)'/.exec(message)?.[1]),
      ['both', 'plain'],
    )
  })

  await t.test('may be on brokers that refuse the mark, or hide their configs', async (t) => {
    const refusals = [
      { api: 'IncrementalAlterConfigs', error: 'INVALID_CONFIG' },
      { api: 'IncrementalAlterConfigs', error: 'TOPIC_AUTHORIZATION_FAILED' },
      { api: 'DescribeConfigs', error: 'TOPIC_AUTHORIZATION_FAILED' },
    ]
    for (const [n, refusal] of refusals.entries()) {
      await create(`refused-${n}`, {})
      const fault = cluster.injectFault(refusal)
      await tableOf(t, `refused-${n}`).put('a', 1)
      await fault.fired()
    }

    cluster.injectFault({ api: 'CreateTopics', error: 'INVALID_CONFIG' })
    await tableOf(t, 'unmarked').ready
    assert.deepEqual(await configsOf('unmarked'), { ...COMPACT, ...NO_RETENTION })
  })

  await t.test('may grow without turning a row back', async (t) => {
    const keys = range(60).map((n) => `todo-${n}`)
    await create('grown', COMPACT)
    const tables = [tableOf(t, 'grown'), tableOf(t, 'grown', withoutEvents)]
    await Promise.all([tables[1].ready, ...keys.map((key) => tables[0].put(key, 'old'.padEnd(40_000)))])
    // Other Kafka clients ignore the mark.
    const unmarked = [{ name: 'internal.table', value: null }]
    await admin.alterConfigs({
      resources: [{ type: ConfigResourceTypes.TOPIC, name: 'grown', configEntries: unmarked }],
    })
    await grow('grown', 3)
    const fresh = tableOf(t, 'grown')
    const writerOf = (n) => [fresh, ...tables][n % 3]
    await Promise.all(keys.map((key, n) => (n % 2 ? writerOf(n).delete(key) : writerOf(n).put(key, 'new'))))

    const expected = Object.fromEntries(keys.filter((_, n) => n % 2 === 0).map((key) => [key, 'new']))
    await Promise.all(tables.map((table) => table.sync()))
    for (const rows of [...[fresh, ...tables].map(rowsOf), await loaded('grown')]) assert.deepEqual(rows, expected)
  })

  await t.test('has the newest record of a key in any partition, and a put replaces it', async (t) => {
    await create('spread', COMPACT, 3)
    const ahead = Date.now() + 600_000
    const elsewhere = (partitionOfKey('ahead', 3) + 1) % 3
    /** @type {[key: string, partition: number, timestamp: number, value: string][]} */
    const records = [
      ['older', 0, 200, 'wins'],
      ['older', 2, 100, 'loses'],
      ['tie', 0, 100, 'loses'],
      ['tie', 1, 100, 'wins'],
      ['clock set back', 1, 300, 'loses'],
      ['clock set back', 1, 100, 'wins'],
      ['clock set back', 2, 200, 'loses'],
      ['ahead', elsewhere, ahead, 'loses'],
    ]
    const messages = records.map(([key, partition, timestamp, value]) => ({
      key,
      partition,
      timestamp,
      value: `"${value}"`,
    }))
    await producer.send({ topic: 'spread', messages })
    const table = tableOf(t, 'spread')
    await table.put('ahead', 'wins')
    const expected = Object.fromEntries(records.map(([key]) => [key, 'wins']))
    assert.deepEqual([rowsOf(table), await loaded('spread')], [expected, expected])
  })

  await t.test('keeps a row deleted after growth when its tombstone is gone', async (t) => {
    const key = range(9)
      .map(String)
      .find((key) => partitionOfKey(key, 2) === 1)
    await create('purged', {})
    await producer.send({ topic: 'purged', messages: [{ key, value: '1' }] })
    await grow('purged', 2)
    await tableOf(t, 'purged').delete(key)
    await admin.deleteTopicRecords({ topic: 'purged', partitions: [{ partition: 1, offset: '1' }] })
    assert.deepEqual(await loaded('purged'), {})
  })

  await t.test('may have keys that are not UTF-8, which share no row', async (t) => {
    await create('binary', COMPACT)
    const integers = range(1000).map((n) => new Uint8Array([0, 0, n >> 8, n & 255]))
    const keys = [...integers, 'a', '\ufeffa', '\ufffd', 'é', new Uint8Array([0xe9])]
    await producer.send({ topic: 'binary', messages: keys.map((key, n) => ({ key, value: `${n}` })) })
    const table = tableOf(t, 'binary')
    await table.ready
    assert.equal(table.getSnapshot().rows.size, keys.length)
    assert.deepEqual(['a', '\ufeffa', 'é', '\udce9'].map(table.get), [1000, 1001, 1003, 1004])
  })
})
