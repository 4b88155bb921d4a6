// `mirror` copies topics to another cluster, each record once.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CompressionTypes, connectKafka, createCluster, logLevel, mirror } from '../../../dist/sdk/node.js'
import { defer, open, sendTo, until } from '../../support/node.mjs'

/** @typedef {{ kafka(): import('../../../dist/sdk/node.js').Kafka }} Cluster */

/**
 * Two clusters; the target has three brokers.
 * @param {import('node:test').TestContext} t
 */
async function both(t) {
  const from = await createCluster()
  defer(t, () => from.close())
  return { from, to: await open(t) }
}

/**
 * The committed records of each partition as texts, without their offsets. Writes one more into each, to know the end.
 * @param {Cluster} cluster
 * @param {string} topic
 */
async function recordsOf(cluster, topic) {
  const kafka = cluster.kafka()
  const { topics } = await kafka.admin().fetchTopicMetadata({ topics: [topic] })
  const partitions = topics[0].partitions.map(({ partitionId }) => partitionId)
  await kafka.producer().send({ topic, messages: partitions.map((partition) => ({ partition, value: 'end' })) })
  /** @type {string[][]} */
  const found = partitions.map(() => [])
  let open = partitions.length
  const whole = { maxBytes: 1 << 26, maxBytesPerPartition: 1 << 24 }
  for await (const { partition, message } of kafka.consumer({ topic, from: 'earliest', ...whole })) {
    const { key, value, headers, timestamp } = message
    if (value?.text() !== 'end') found[partition].push(JSON.stringify({ key, value, headers, timestamp }))
    else if (--open === 0) break
  }
  return found
}

test(
  'a copy that is cut off again and again has each record once, in order, with its key, headers and time',
  { tags: ['ci'] },
  async (t) => {
    const { from, to } = await both(t)
    await from
      .kafka()
      .admin()
      .createTopics({
        topics: [{ topic: 'orders', numPartitions: 3, configEntries: [{ name: 'retention.ms', value: '-1' }] }],
      })
    const filling = 'x'.repeat(5000)
    await from
      .kafka()
      .producer()
      .send({
        topic: 'orders',
        messages: Array.from({ length: 2500 }, (_, n) => ({
          key: n % 7 ? `customer ${n % 50}` : null,
          value: n % 11 ? `${n} ${filling}` : null,
          headers: n % 2 ? { trace: `${n}`, tags: ['a', 'b'], none: null } : {},
          timestamp: 1_600_000_000_000 + n,
        })),
      })
    const [broker] = await to.listen()
    for (let cuts = 0; ; cuts++) {
      const kafka = await connectKafka({ brokers: [broker], logLevel: logLevel.NOTHING })
      const cut = () => setTimeout(() => kafka.close(), cuts)
      // A program that ends in the middle of a transaction, at another moment each time.
      const result = await mirror({
        from,
        to: kafka,
        topics: ['orders'],
        onProgress: ({ records }) => records && cut(),
      }).catch((error) => error)
      await kafka.close()
      if (result instanceof Error) assert.match(result.message, /was closed/)
      else {
        t.diagnostic(`cut off ${cuts} times; the last copy had ${result.records} records`)
        assert.ok(cuts > 2)
        break
      }
    }
    assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'))
    const { resources } = await to
      .kafka()
      .admin()
      .describeConfigs({ resources: [{ type: 2, name: 'orders' }] })
    assert.equal(resources[0].configEntries.find(({ configName }) => configName === 'retention.ms').configValue, '-1')
  },
)

test('what no consumer reads is left out, and a copy ends although nothing comes after it', async (t) => {
  const { from, to } = await both(t)
  const producer = from.kafka().producer({ transactionalId: 'shop' })
  for (const [value, end] of /** @type {const} */ ([
    ['paid', 'commit'],
    ['taken back', 'abort'],
  ])) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'orders', messages: [{ value }] })
    await transaction[end]()
  }
  const options = { from, to, topics: ['orders', 'orders'] }
  assert.deepEqual(await mirror(options), { records: 1 })
  assert.deepEqual(await mirror(options), { records: 0 })
  // A transaction that is open keeps the copy waiting, and the log says so.
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'orders', messages: [{ value: 'open' }] })
  const ending = new AbortController()
  const logging = from.kafka({ logCreator: () => (entry) => ending.abort(new Error(entry.log.message)) })
  const waiting = mirror({ ...options, from: logging, signal: ending.signal })
  await assert.rejects(waiting, /The copy waits until an open transaction in orders-0 has ended/)
  const copies = []
  for (let n = 0; n < 2; n++)
    await new Promise((begun) => copies.push(mirror({ ...options, onProgress: begun }).catch((error) => error.message)))
  await transaction.commit()
  assert.deepEqual(await Promise.all(copies), ["A newer copy of topic 'orders' has taken over", { records: 1 }])
  const values = (await recordsOf(to, 'orders'))
    .flat()
    .map((record) => Buffer.from(JSON.parse(record).value).toString())
  assert.deepEqual(values, ['paid', 'open'])
})

test('with follow, new records arrive while a leader of the target crashes, until the signal ends the copy', async (t) => {
  const { from, to } = await both(t)
  const shop = from.kafka().admin()
  const producer = from.kafka().producer()
  const ending = new AbortController()
  await shop.createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }, { topic: 'payments' }] })
  /**
   * By topic.
   * @type {any}
   */
  const progress = {}
  const copy = mirror({
    from,
    to,
    topics: ['orders', 'payments'],
    follow: true,
    signal: ending.signal,
    onProgress: ({ topic, ...rest }) => void (progress[topic] = rest),
  })
  const ended = assert.rejects(copy, { name: 'AbortError' })
  for (let n = 0; n < 30; n++) {
    if (n === 10) await to.kill(1)
    await producer.send({ topic: 'orders', messages: [{ value: `${n}` }] })
  }
  await until('all is copied', () => progress.payments && progress.orders?.records === 30 && progress.orders.left === 0)
  assert.deepEqual(progress.payments, { records: 0, left: 0 })
  ending.abort()
  await ended
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'))
})

test('topics that would get records twice, or none, are refused', { tags: ['ci'] }, async (t) => {
  const { from, to } = await both(t)
  const orders = { topic: 'orders', messages: [{ value: 'x' }] }
  for (const cluster of [from, to]) await cluster.kafka().producer().send(orders)
  const options = { from, to, topics: ['orders'] }
  await assert.rejects(mirror(options), /The target has records in partition 0 of topic 'orders'/)
  const admin = to.kafka().admin()
  // One broker hears late of each deletion.
  const { leaderId } = await admin.describeQuorum()
  await to.setLink(leaderId, (leaderId % 3) + 1, { delayMs: 60 })
  // The second time, its records have been copied before.
  for (let n = 0; n < 2; n++) {
    await admin.deleteTopics({ topics: ['orders'] })
    assert.deepEqual(await mirror(options), { records: 1 })
  }
  // Others may write there now.
  await to.kafka().producer().send(orders)
  await from.kafka().producer().send(orders)
  assert.deepEqual(await mirror(options), { records: 1 })
  await from
    .kafka()
    .admin()
    .deleteTopics({ topics: ['orders'] })
  // More records than were copied, so the offsets do not show that this is another topic.
  await sendTo(from.kafka().producer(), 'orders', ...'abcde')
  await assert.rejects(mirror(options), /may be from an earlier topic of this name/)
  await assert.rejects(mirror({ ...options, topics: ['missing'] }), { type: 'UNKNOWN_TOPIC_OR_PARTITION' })
  for (const [wrong, option] of /** @type {const} */ ([
    [{ to: from }, 'to'],
    [{ to: {} }, 'to'],
    [{ from: undefined }, 'from'],
    [{ topics: [] }, 'topics'],
    [{ topics: ['a b'] }, 'topics'],
  ]))
    await assert.rejects(mirror(/** @type {any} */ ({ ...options, ...wrong })), { name: 'TabmqOptionError', option })
})

for (const end of ['source', 'target'])
  test(
    `a copy rejects when the ${end} loses its topic, and a new copy has all records`,
    { timeout: 30_000 },
    async (t) => {
      const { from, to } = await both(t)
      await sendTo(from.kafka().producer(), 'orders', ...'123')
      const options = { from, to, topics: ['orders'] }
      let copied = 0
      const copy = mirror({ ...options, follow: true, onProgress: ({ records }) => (copied = records) })
      const ended = assert.rejects(copy, { message: `Topic 'orders' was deleted on the ${end} during the copy` })
      await until('all is copied', () => copied === 3)
      await (end === 'source' ? from : to).reset()
      await sendTo(from.kafka().producer(), 'orders', ...'abcde')
      await ended
      if (end === 'source') await to.reset()
      await mirror(options)
      assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'))
    },
  )

test('a topic with a small limit is copied, also its records that fit only when compressed', async (t) => {
  const { from, to } = await both(t)
  const admin = from.kafka().admin()
  const producer = from.kafka().producer()
  const configEntries = [{ name: 'max.message.bytes', value: '2000' }]
  await admin.createTopics({ topics: [{ topic: 'orders', configEntries }] })
  for (const compression of Object.values(CompressionTypes)) {
    for (let n = 0; n < 4; n++) await sendTo(producer, 'orders', ...'x'.repeat(100))
    const value = 'x'.repeat(compression ? 9000 : 1920)
    await producer.send({ topic: 'orders', messages: [{ value }], compression })
  }
  await mirror({ from, to, topics: ['orders'] })
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'))
})
