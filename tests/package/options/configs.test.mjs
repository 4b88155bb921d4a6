// The effects of broker and group configs. Those that need a virtual clock are in
// tests/native/broker/config_effects.rs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open, sendTo, until } from '../../support/node.mjs'
import { configsOf, documentedConfigs, entriesOf } from '../../support/options.mjs'

/** The limits of a group config: minimum, then maximum. */
const RANGES = [
  { 'group.consumer.min.heartbeat.interval.ms': 101, 'group.consumer.max.heartbeat.interval.ms': 6001 },
  { 'group.consumer.min.session.timeout.ms': 7002, 'group.consumer.max.session.timeout.ms': 70_002 },
  { 'group.share.min.heartbeat.interval.ms': 103, 'group.share.max.heartbeat.interval.ms': 6003 },
  { 'group.share.min.session.timeout.ms': 7004, 'group.share.max.session.timeout.ms': 70_004 },
  { 'group.share.min.record.lock.duration.ms': 7005, 'group.share.max.record.lock.duration.ms': 70_005 },
]
/** Partitions, replicas, segment size and minimum ISR. */
const INTERNAL = {
  __consumer_offsets: {
    'offsets.topic.num.partitions': 2,
    'offsets.topic.replication.factor': 1,
    'offsets.topic.segment.bytes': 2_000_001,
  },
  __transaction_state: {
    'transaction.state.log.num.partitions': 3,
    'transaction.state.log.replication.factor': 1,
    'transaction.state.log.segment.bytes': 2_000_002,
    'transaction.state.log.min.isr': 1,
  },
  __share_group_state: {
    'share.coordinator.state.topic.num.partitions': 1,
    'share.coordinator.state.topic.replication.factor': 1,
    'share.coordinator.state.topic.segment.bytes': 2_000_003,
    'share.coordinator.state.topic.min.isr': 1,
  },
}
const OTHERS = {
  'delete.topic.enable': false,
  'errors.deadletterqueue.auto.create.topics.enable': true,
  'errors.deadletterqueue.topic.name.prefix': 'failed.',
  'group.max.session.timeout.ms': 40_000,
  'group.min.session.timeout.ms': 20_000,
  'group.share.delivery.count.limit': 2,
  'offset.metadata.max.bytes': 3,
}

test('configs', { timeout: 180_000 }, async (t) => {
  const topic = 'orders'
  // A Map does for `config`, too.
  const config = /** @type {never} */ (new Map([...RANGES, ...Object.values(INTERNAL), OTHERS].flatMap(Object.entries)))
  const kafka = (await open(t, { brokers: 2, profile: 'kafka', config, topics: [topic] })).kafka({ logLevel: 0 })
  const admin = kafka.admin()
  const setGroup = (name, configs, validateOnly = false) =>
    admin.alterConfigs({ resources: [{ type: 32, name, configEntries: entriesOf(configs) }], validateOnly })

  await t.test('limit the configs of a group', async () => {
    for (const [[limit, min], [, max]] of RANGES.map(Object.entries)) {
      const set = (value) => setGroup('any', { [limit.replace(/^group\.|min\./g, '')]: value }, true)
      for (const value of [min, max]) await set(value)
      for (const value of [min - 1, max + 1]) await assert.rejects(set(value), { type: 'INVALID_CONFIG' })
    }
  })

  await t.test('refuse deletions, sessions and long metadata', async () => {
    await assert.rejects(admin.deleteTopics({ topics: [topic] }), { type: 'TOPIC_DELETION_DISABLED' })
    const commit = (metadata) =>
      admin.setOffsets({ groupId: 'a', topic, partitions: [{ partition: 0, offset: '0', metadata }] })
    await commit('abc')
    await assert.rejects(commit('abcd'), { type: 'OFFSET_METADATA_TOO_LARGE' })
    for (const sessionTimeout of [19_999, 40_001]) {
      const consumer = kafka.consumer({ groupId: 'a', sessionTimeout })
      await consumer.subscribe({ topic })
      await assert.rejects(consumer.run({ async eachMessage() {} }), { type: 'INVALID_SESSION_TIMEOUT' })
    }
  })

  await t.test('decide when a share group gives a record up, and where it goes', async () => {
    await setGroup('workers', { 'errors.deadletterqueue.topic.name': 'failed.orders' })
    await sendTo(kafka.producer(), topic, 'x')
    const worker = kafka.shareConsumer({ groupId: 'workers' })
    const deliveries = []
    await worker.subscribe({ topic, fromBeginning: true })
    await worker.run({ eachMessage: async ({ deliveryCount, release }) => (deliveries.push(deliveryCount), release()) })
    await until('the dead letters have their topic', async () => (await admin.listTopics()).includes('failed.orders'))
    assert.deepEqual(deliveries, [1, 2])
  })

  await t.test('shape the internal topics', async () => {
    await kafka.producer({ transactionalId: 'a' }).transaction()
    for (const [name, configs] of Object.entries(INTERNAL)) {
      const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: [name] })).topics
      const { 'segment.bytes': bytes, 'min.insync.replicas': minIsr } = await configsOf(admin, name)
      const found = [partitions.length, partitions[0].replicas.length, +bytes, +minIsr]
      const wanted = Object.values(configs)
      assert.deepEqual(found.slice(0, wanted.length), wanted, name)
    }
  })
})

test("each broker config that is the default of a topic's config reaches the topic", async (t) => {
  const words = {
    'cleanup.policy': 'compact',
    'message.timestamp.type': 'LogAppendTime',
    'min.cleanable.dirty.ratio': '0.25',
    'unclean.leader.election.enable': 'true',
  }
  const valueOf = (row) => words[row.defaultOf] ?? '4321'
  let left = documentedConfigs('Brokers').filter(({ defaultOf, isIgnored }) => defaultOf && !isIgnored)
  assert.ok(left.length > 15)
  while (left.length > 0) {
    // Configs with the same heir would hide each other.
    const rows = [...new Map(left.map((row) => [row.defaultOf, row])).values()]
    left = left.filter((row) => !rows.includes(row))
    const config = Object.fromEntries(rows.map((row) => [row.name, valueOf(row)]))
    const found = await configsOf((await open(t, { brokers: 1, config, topics: ['heir'] })).kafka().admin(), 'heir')
    for (const row of rows) {
      const unitMs = { minutes: 60_000, hours: 3_600_000 }[row.name.split('.').at(-1)]
      assert.equal(found[row.defaultOf], unitMs ? String(valueOf(row) * unitMs) : valueOf(row), row.name)
    }
  }
})
