// Options that decide what waits for what. Each test waits for something that would not happen in time without its
// option.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, open, sendTo, until } from '../../support/node.mjs'
import { entriesOf } from '../../support/options.mjs'

const HOUR = 3_600_000

test('options of clients', { timeout: 240_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, profile: 'kafka', config: {}, topics: ['two:2'] })
  const kafka = cluster.kafka({ logLevel: 0 })
  const admin = kafka.admin()
  const producer = kafka.producer()
  await producer.send({ topic: 'two', messages: [0, 1].map((partition) => ({ partition, value: 'x' })) })

  /** Runs a consumer whose handlers return only after the test. Resolves with the list of their payloads. */
  async function stall(t, consumer, topic, options = {}) {
    const begun = []
    let finish
    const finished = new Promise((resolve) => (finish = resolve))
    defer(t, () => (finish(), consumer.disconnect()))
    await consumer.subscribe({ topic, fromBeginning: true })
    await consumer.run({ eachMessage: (payload) => (begun.push(payload), finished), ...options })
    await until('a handler runs', () => begun.length > 0)
    return begun
  }

  await t.test('partitionsConsumedConcurrently starts a second handler', async (t) => {
    const begun = await stall(t, kafka.consumer({ topic: 'two' }), 'two', { partitionsConsumedConcurrently: 2 })
    await until('two handlers run', () => begun.length === 2)
  })

  await t.test('after rebalanceTimeout, a member with a stalled handler leaves', async (t) => {
    await stall(t, kafka.consumer({ groupId: 'stalled', rebalanceTimeout: 1000 }), 'two')
    await until('it has left', async () => (await admin.describeGroups(['stalled'])).groups[0].members.length === 0)
  })

  await t.test('heartbeatInterval spaces the heartbeats', async (t) => {
    const beats = { rare: 0, usual: 0 }
    for (const [groupId, heartbeatInterval] of Object.entries({ rare: 600_000, usual: undefined })) {
      const count = ({ log }) => log.message.startsWith('Request Heartbeat') && beats[groupId]++
      const logged = cluster.kafka({ logLevel: 5, logCreator: () => count })
      await stall(t, logged.consumer({ groupId, sessionTimeout: 1_800_000, heartbeatInterval }), 'two')
    }
    await until('the later member has sent three', () => beats.usual >= 3)
    assert.ok(beats.rare <= 1)
  })

  await t.test('maxRecords reserves records that no handler has yet', async (t) => {
    for (const value of 'abcde') await sendTo(producer, 'tasks', value)
    await stall(t, kafka.shareConsumer({ groupId: 'workers', maxRecords: 3 }), 'tasks')
    const [{ message }] = await stall(t, kafka.shareConsumer({ groupId: 'workers' }), 'tasks')
    assert.equal(message.offset, '3')
  })

  await t.test('after group.share.record.lock.duration.ms, another member gets the record', async (t) => {
    const config = {
      'group.share.delivery.count.limit': 10,
      'group.share.min.record.lock.duration.ms': 1000,
      'group.share.record.lock.duration.ms': 1000,
    }
    const cluster = await open(t, { brokers: 1, profile: 'kafka', config })
    const kafka = cluster.kafka({ logLevel: 0 })
    await sendTo(kafka.producer(), 'tasks', 'a')
    // No member can renew its lock, so each gets the only record in turn.
    cluster.injectFault({ api: 'ShareAcknowledge', delayMs: HOUR, count: 'always' })
    const work = () => stall(t, kafka.shareConsumer({ groupId: 'workers' }), 'tasks')
    await work()
    await Promise.all([work(), work()])
    await cluster.close()
  })

  await t.test('after requestTimeout, a request is sent again', async (t) => {
    const hasty = cluster.kafka({ clientId: 'hasty', requestTimeout: 500, logLevel: 0 }).admin()
    defer(t, () => hasty.disconnect())
    cluster.injectFault({ api: 'ListGroups', clientId: 'hasty', delayMs: HOUR, count: 4 })
    hasty.listGroups().catch(() => {})
    await until('the fourth request has arrived', () => cluster.pendingFaults().length === 0)
  })

  await t.test('after deliveryTimeout, a send fails', async () => {
    cluster.injectFault({ api: 'Produce', topic: 'two', error: 'NOT_ENOUGH_REPLICAS', count: 'always' })
    let failure
    sendTo(kafka.producer({ deliveryTimeout: 200 }), 'two', 'x').catch((error) => (failure = error))
    assert.match((await until('the send fails', () => failure)).name, /^KafkaJS/)
  })
})

test('options that need two brokers', { timeout: 240_000 }, async (t) => {
  // No broker is fenced, so only its lag takes a follower out of the ISR.
  const config = { 'broker.session.timeout.ms': HOUR, 'replica.lag.time.max.ms': 1000 }
  const cluster = await open(t, { brokers: 2, profile: 'kafka', config })
  const kafka = cluster.kafka({ logLevel: 0 })
  const admin = kafka.admin()
  const create = (topic, replicas, configs = {}) =>
    admin.createTopics({
      topics: [{ topic, replicaAssignment: [{ partition: 0, replicas }], configEntries: entriesOf(configs) }],
    })

  await t.test('a fault with a broker waits for a request to that broker', async () => {
    for (const id of [1, 2]) await create(`on-${id}`, [id])
    cluster.injectFault({ api: 'Produce', broker: 2, error: 'TOPIC_AUTHORIZATION_FAILED' })
    await sendTo(kafka.producer(), 'on-1', 'x')
    await assert.rejects(sendTo(kafka.producer(), 'on-2', 'x'), { type: 'TOPIC_AUTHORIZATION_FAILED' })
  })

  await t.test('delayMs makes a follower lag, and min.insync.replicas then holds records back', async (t) => {
    await create('both', [1, 2], { 'min.insync.replicas': 2 })
    const producer = cluster.kafka({ requestTimeout: 2000, logLevel: 0 }).producer({ idempotent: false })
    defer(t, () => producer.disconnect({ force: true }))
    await sendTo(producer, 'both', 'a')
    cluster.setLink(1, 2, { delayMs: 60_000 })
    // A record that is appended before the ISR shrinks times out, and is sent again.
    const sendOn = () => sendTo(producer, 'both', 'b').then(sendOn, () => {})
    sendOn()
    await until('a record is refused', () => producer.waiting()?.error === 'NOT_ENOUGH_REPLICAS')
  })
})
