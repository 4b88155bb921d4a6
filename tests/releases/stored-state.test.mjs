// The state that the outbox and the mirror keep in their groups: that of releases, today's, and that of a newer tabmq.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { AssignerProtocol, mirror } from '../../dist/sdk/node.js'
import { sendTo, until } from '../support/node.mjs'
import { leftIn, quietCluster } from '../support/apps/outbox.mjs'

/** What released-state.mjs prints, without the ids: the outbox has delivered all of a to f but b and e. */
const STORED = {
  d79f899: String.raw`upstream.orders [{"topic":"orders","partitions":[{"partition":0,"offset":"1","metadata":"{\"upTo\":5,\"tries\":{\"0\":1,\"3\":1}}"}]}]
mirror.CLUSTER.copied.TOPIC_ID [{"topic":"copied","partitions":[{"partition":0,"offset":"6","metadata":null}]}]
`,
  // d79f899 reads this, too: it takes `upTo` and `tries`, which are as above, and ignores the rest.
  '3576a2af': String.raw`upstream.orders [{"topic":"orders","partitions":[{"partition":0,"offset":"1","metadata":"{\"version\":1,\"topicId\":\"TOPIC_ID\",\"upTo\":5,\"tries\":{\"0\":1,\"3\":1}}"}]}]
mirror.CLUSTER.copied.TOPIC_ID [{"topic":"copied","partitions":[{"partition":0,"offset":"6","metadata":null}]}]
`,
  '0.9.0': String.raw`upstream.orders [{"topic":"orders","partitions":[{"partition":0,"offset":"1","metadata":"{\"version\":2,\"topicId\":\"TOPIC_ID\",\"upTo\":5,\"tries\":{\"0\":1,\"3\":1},\"letters\":\"dlq.orders\"}"}]}]
mirror.CLUSTER.copied.TOPIC_ID [{"topic":"copied","partitions":[{"partition":0,"offset":"6","metadata":null}]}]
`,
}
const NEWER = '{"version":4,"accepted":[[0,3]]}'
const REFUSAL = /has version 4, and this tabmq reads up to version [13]\. Update tabmq, or reload the page/

/** @typedef {import('../support/apps/outbox.mjs').Cluster} Cluster */

/**
 * Joins a group, and commits in partition 0.
 * @param {Cluster} cluster
 * @param {{ offset: string, metadata: string | null }} state
 */
async function commit(cluster, /** @type {string} */ groupId, /** @type {string} */ topic, state) {
  const consumer = cluster.kafka().consumer({ groupId })
  await consumer.subscribe({ topic })
  await consumer.run({ autoCommit: false, eachMessage: async () => {} })
  await consumer.commitOffsets([{ topic, partition: 0, offset: state.offset, metadata: state.metadata }])
  await consumer.disconnect()
}

/**
 * A cluster with the records a to f.
 * @param {import('node:test').TestContext} t
 * @param {string} topic
 */
async function filled(t, topic) {
  const cluster = await quietCluster(t)
  const admin = cluster.kafka().admin()
  await sendTo(cluster.kafka().producer(), topic, ...'abcdef')
  const [{ topicId }] = (await admin.describeTopics({ topics: [topic] })).topics
  const { clusterId } = await admin.describeCluster()
  /**
   * The group and its commit in a line of STORED.
   * @param {string} line
   */
  const stateOf = (line) => {
    const [group, json] = line.replace('TOPIC_ID', topicId).replace('CLUSTER', clusterId).split(' ')
    return { group, state: JSON.parse(json)[0].partitions[0] }
  }
  return { cluster, admin, stateOf }
}

/**
 * What an outbox sends until the topic is empty, each value with its tries.
 * @param {Cluster} cluster
 */
async function sentBy(cluster) {
  let sent = ''
  function send(records) {
    sent += records.map(({ value, tries }) => `${value}${tries}`).join('')
    return true
  }
  await cluster.upstream({ topic: 'orders', send })
  await until('the topic is empty', async () => (await leftIn(cluster, 'orders')) === 0)
  return sent
}

test('the stored state changes only with its version', () => {
  const [script, dist] = ['released-state.mjs', '../../dist'].map((to) => fileURLToPath(new URL(to, import.meta.url)))
  const printed = execFileSync(process.execPath, [script, dist], { encoding: 'utf8', stdio: 'pipe' })
  const plain = printed.replace(/[\da-f-]{36}/g, 'TOPIC_ID').replace(/mirror\.[\w-]{22}/, 'mirror.CLUSTER')
  assert.equal(plain, STORED['0.9.0'])
})

for (const [name, stored] of Object.entries(STORED)) {
  const [ofOutbox, ofMirror] = stored.split('\n')

  test(`an outbox goes on from the state of ${name}`, async (t) => {
    const { cluster, stateOf } = await filled(t, 'orders')
    const { group, state } = stateOf(ofOutbox)
    await commit(cluster, group, 'orders', state)
    await sendTo(cluster.kafka().producer(), 'orders', 'g')
    assert.equal(await sentBy(cluster), 'b1e1g0')
  })

  test(`a mirror goes on from the state of ${name}`, async (t) => {
    const { cluster: from, stateOf } = await filled(t, 'copied')
    const { cluster: to } = await filled(t, 'copied')
    const { group, state } = stateOf(ofMirror)
    await commit(to, group, 'copied', state)
    await sendTo(from.kafka().producer(), 'copied', 'g')
    assert.deepEqual(await mirror({ from, to, topics: ['copied'] }), { records: 1 })
  })
}

for (const [what, offset, metadata] of [
  ['another topic of this name', '3', '{"version":1,"topicId":"other","upTo":2,"tries":{}}'],
  ['a longer log', '2', '{"upTo":40,"tries":{"0":1}}'],
])
  test(`an outbox skips nothing for a commit about ${what}`, async (t) => {
    const { cluster } = await filled(t, 'orders')
    await commit(cluster, 'upstream.orders', 'orders', { offset, metadata })
    assert.equal(await sentBy(cluster), 'a0b0c0d0e0f0')
  })

test('an outbox deletes what a tab has committed just before its end', async (t) => {
  const { cluster, stateOf } = await filled(t, 'orders')
  const { metadata } = stateOf(STORED['3576a2af'].split('\n')[0]).state
  const done = JSON.stringify({ ...JSON.parse(metadata), upTo: 0, tries: {} })
  await commit(cluster, 'upstream.orders', 'orders', { offset: '6', metadata: done })
  assert.equal(await sentBy(cluster), '')
})

test('an outbox refuses the state of a newer tabmq, and changes nothing', async (t) => {
  const { cluster, admin } = await filled(t, 'orders')
  await commit(cluster, 'upstream.orders', 'orders', { offset: '3', metadata: NEWER })
  await assert.rejects(cluster.upstream({ topic: 'orders', send: () => true }), REFUSAL)
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'upstream.orders' })
  assert.deepEqual(partitions, [{ partition: 0, offset: '3', metadata: NEWER }])
  assert.deepEqual([await admin.listTopics(), await leftIn(cluster, 'orders')], [['orders'], 6])
})

test('a running outbox ends with an error when a newer tabmq commits', async (t) => {
  const { cluster } = await filled(t, 'orders')
  t.mock.method(console, 'error', () => {})
  const outbox = await cluster.upstream({ topic: 'orders', send: () => false })
  // A member that has begun first, and so gets the partitions.
  const name = 'tabmq-only-one'
  const protocol = ({ topics }) => ({
    name,
    metadata: AssignerProtocol.MemberMetadata.encode({ version: 0, topics, userData: Buffer.from('0') }),
  })
  const assigner = () => ({ name, version: 0, protocol, assign: async () => [] })
  const newer = cluster.kafka().consumer({ groupId: 'upstream.orders', partitionAssigners: [assigner] })
  await newer.subscribe({ topic: 'orders' })
  await newer.run({ autoCommit: false, eachMessage: async () => {} })
  await newer.commitOffsets([{ topic: 'orders', partition: 0, offset: '0', metadata: NEWER }])
  await until('the outbox says why it ends', () => REFUSAL.test(outbox.getSnapshot().error?.message ?? ''))
  await until('it has left the group', async () => (await newer.describeGroup()).members.length === 1)
})

test('a mirror refuses the state of a newer tabmq, and changes nothing', async (t) => {
  const { cluster: from, stateOf } = await filled(t, 'copied')
  const { cluster: to, admin } = await filled(t, 'copied')
  const { group } = stateOf(STORED['3576a2af'].split('\n')[1])
  await commit(to, group, 'copied', { offset: '3', metadata: NEWER })
  await assert.rejects(mirror({ from, to, topics: ['copied'] }), REFUSAL)
  assert.equal((await admin.fetchOffsets({ groupId: group }))[0].partitions[0].metadata, NEWER)
  assert.deepEqual([await leftIn(to, 'copied'), (await admin.listTransactions()).transactions], [6, []])
})
