// Static members (KIP-345) and cooperative rebalances (KIP-429). tests/package/tabs/leaving.test.mjs reloads a static
// member.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PartitionAssigners, clientOf } from '../../../dist/sdk/node.js'
import { open, until } from '../../support/node.mjs'

const groupId = 'billing'

/** @param {import('node:test').TestContext} t */
async function start(t) {
  const cluster = await open(t, { brokers: 1, config: { 'num.partitions': 4 } })
  const kafka = cluster.kafka({ logLevel: 0 })
  const admin = kafka.admin()
  await admin.createTopics({ topics: [{ topic: 'orders' }, { topic: 'bills' }] })
  /**
   * @param {import('../../../dist/sdk/node.js').ConsumerOptions} options
   * @param {Pick<typeof kafka, 'consumer'>} client
   */
  const join = async (options, client = kafka, topics = ['orders']) => {
    const consumer = client.consumer({ groupId, sessionTimeout: 600_000, ...options })
    const member = {
      consumer,
      assigned: /** @type {Record<string, number[]>} */ ({}),
      rebalances: 0,
      crashes: [],
      read: [],
    }
    consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => (member.assigned = payload.memberAssignment))
    consumer.on(consumer.events.REBALANCING, () => member.rebalances++)
    consumer.on(consumer.events.CRASH, ({ payload }) => member.crashes.push(payload))
    await consumer.subscribe({ topics, fromBeginning: true })
    await consumer.run({ eachMessage: async ({ message }) => void member.read.push(String(message.value)) })
    return member
  }
  const fill = (/** @type {string} */ value) =>
    kafka.producer().send({ topic: 'orders', messages: [0, 1, 2, 3].map((partition) => ({ partition, value })) })
  return { cluster, kafka, admin, join, fill }
}

/** @param {{ assigned: Record<string, number[]> }[]} members */
const shareEvenly = (...members) =>
  until('the partitions are shared', () =>
    members.every(({ assigned }) => assigned.orders?.length === 4 / members.length),
  )

for (const groupProtocol of /** @type {const} */ (['classic', 'consumer'])) {
  test(`${groupProtocol}: a static member that comes back has its partitions and offsets, and nobody rebalances`, async (t) => {
    const { cluster, admin, join, fill } = await start(t)
    const ids = ['leader', 'follower']
    const members = []
    for (const groupInstanceId of ids) members.push(await join({ groupProtocol, groupInstanceId }))
    await shareEvenly(...members)
    for (const [at, groupInstanceId] of ids.entries()) {
      const gone = members[at]
      const other = members[1 - at]
      await fill(`before ${at}`)
      await until('it has read', () => gone.read.filter((value) => value === `before ${at}`).length === 2)
      other.rebalances = 0
      await gone.consumer.disconnect()
      await fill('meanwhile')
      const back = (members[at] = await join({ groupProtocol, groupInstanceId }))
      await until('it reads on', () => back.read.length >= 2)
      assert.deepEqual([back.assigned, back.read, other.rebalances], [gone.assigned, ['meanwhile', 'meanwhile'], 0])
    }
    const { groups } = await admin.describeGroups([groupId])
    assert.deepEqual(groups[0].members.map((one) => one.groupInstanceId).sort(), ['follower', 'leader'])
    for (const { consumer } of members) await consumer.disconnect()
    await cluster.reset()
    assert.deepEqual((await admin.listGroups()).groups, [])
  })

  test(`${groupProtocol}: a static member whose worker has ended has a successor at once, each time`, async (t) => {
    const { cluster, join } = await start(t)
    for (let life = 0; life < 3; life++) {
      const { port, end } = cluster.lend()
      const kafka = (await clientOf(port)).kafka({ logLevel: 0, requestTimeout: 3000 })
      const member = await join({ groupProtocol, groupInstanceId: 'till-1' }, kafka)
      await shareEvenly(member)
      end()
      // A worker would have been terminated.
      member.consumer.stop()
    }
  })

  test(`${groupProtocol}: a static member that comes back with other topics reads those`, async (t) => {
    const { kafka, join } = await start(t)
    for (const topics of [['orders'], ['bills', 'orders'], ['bills']]) {
      const member = await join({ groupProtocol, groupInstanceId: 'till-1' }, kafka, topics)
      const read = () => Object.keys(member.assigned).filter((topic) => member.assigned[topic].length === 4)
      await until(`it reads ${topics}`, () => String(read()) === String(topics))
      await member.consumer.disconnect()
    }
  })
}

test('of two consumers with one instance id, one stops and says why', async (t) => {
  const { join } = await start(t)
  const older = await join({ groupInstanceId: 'till-1', heartbeatInterval: 50 })
  const newer = await join({ groupInstanceId: 'till-1' })
  const { error, restart } = await until('the older one is fenced', () => older.crashes[0])
  assert.deepEqual([error.type, restart, newer.crashes], ['FENCED_INSTANCE_ID', false, []])
  assert.match(error.message, /same groupInstanceId/)

  const options = /** @type {const} */ ({ groupId: 'new', groupProtocol: 'consumer', groupInstanceId: 'till-1' })
  await join(options)
  await assert.rejects(join(options), { type: 'UNRELEASED_INSTANCE_ID', message: /another consumer/ })
})

test('an instance id has up to 249 characters, and needs a group', async (t) => {
  const { kafka, join } = await start(t)
  await shareEvenly(await join({ groupInstanceId: 'x'.repeat(249) }))
  for (const groupInstanceId of /** @type {string[]} */ (['x'.repeat(250), '', 'till 1', 1]))
    assert.throws(() => kafka.consumer({ groupId, groupInstanceId }), { option: 'groupInstanceId', message: /249/ })
  assert.throws(() => kafka.consumer({ topic: 'orders', groupInstanceId: 'till-1' }), /needs a groupId/)
})

test('with cooperative-sticky a member keeps the partitions that do not move, and no record comes twice', async (t) => {
  const { admin, join, fill } = await start(t)
  const options = { partitionAssigners: [PartitionAssigners.cooperativeSticky] }
  const first = await join(options)
  await fill('alone')
  await until('it has read', () => first.read.length === 4)
  /** The partitions that it reads at each revocation. An eager member has none then. */
  const kept = []
  first.consumer.on(first.consumer.events.REBALANCING, () => {
    first.consumer.pause([{ topic: 'orders' }])
    kept.push(first.consumer.paused()[0]?.partitions)
    first.consumer.resume([{ topic: 'orders' }])
  })
  const second = await join(options)
  await shareEvenly(first, second)
  assert.deepEqual(kept, [first.assigned.orders])
  assert.equal((await admin.describeGroups([groupId])).groups[0].protocol, 'cooperative-sticky')
  await fill('shared')
  await until('both have read', () => first.read.length + second.read.length >= 8)
  await second.consumer.disconnect()
  await shareEvenly(first)
  assert.deepEqual([first.read.length, second.read, kept.length], [6, ['shared', 'shared'], 1])
})
