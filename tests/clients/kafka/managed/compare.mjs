// Checks the clients' permissions with Apache Kafka: `make compare`. Each call works with exactly its ACLs,
// and fails by name without each of them.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConfigResourceTypes, connectKafka, mirror } from '../../../../dist/sdk/node.js'
import { startManagedKafka } from '../../../support/kafka/apache.mjs'
import { defer, gateway, open, sendTo, until } from '../../../support/node.mjs'

/** @typedef {import('../../../support/kafka/managed-kafka.mjs').Permission} Permission */
/** @typedef {Awaited<ReturnType<typeof connectKafka>>} Kafka */
/** @typedef {Awaited<ReturnType<typeof open>>} Local */
/**
 * Each attempt gets a new name, for a topic with one record, and for its group and transactional id.
 * @typedef {Object} Case
 * @property {(name: string) => Permission[]} needs
 * @property {(kafka: Kafka, name: string, local: Local) => Promise<unknown>} call
 * @property {(root: Kafka, name: string) => Promise<unknown>} [prepare] instead of creating the topic
 */

/** Far below the time limits of the calls, which are 30 s and more. */
const SOON_MS = 15_000

const topic = (/** @type {string} */ name, /** @type {string[]} */ ...allow) => ({ topic: name, allow })
const group = (/** @type {string} */ name, /** @type {string[]} */ ...allow) => ({ group: name, allow })
const id = (/** @type {string} */ name, /** @type {string[]} */ ...allow) => ({ transactionalId: name, allow })
const cluster = (/** @type {string[]} */ ...allow) => ({ cluster: /** @type {const} */ (true), allow })
const FIRST = [{ partition: 0, offset: '1' }]
const nothing = async () => {}

/**
 * @param {Kafka} kafka
 * @param {string} name
 */
const create = (kafka, name) => kafka.admin().createTopics({ topics: [{ topic: name, numPartitions: 1 }] })

/**
 * @param {Kafka} kafka
 * @param {string} name
 * @param {'classic' | 'consumer'} groupProtocol
 */
async function consume(kafka, name, groupProtocol) {
  const consumer = kafka.consumer({ groupId: name, groupProtocol })
  await consumer.subscribe({ topics: [name], fromBeginning: true })
  for await (const _ of consumer) return consumer.commitOffsets([{ topic: name, ...FIRST[0] }])
}

/**
 * @param {Kafka} kafka
 * @param {string} name
 * @param {boolean} fromBeginning
 */
async function share(kafka, name, fromBeginning) {
  const consumer = kafka.shareConsumer({ groupId: name })
  await consumer.subscribe({ topics: [name], fromBeginning })
  for await (const { message } of consumer) return consumer.acknowledge(message, 'accept')
}

/**
 * @param {Kafka} root
 * @param {string} name
 */
const withRecord = (root, name) => create(root, name).then(() => sendTo(root.producer(), name, 'one'))

/**
 * A topic of tabmq with a committed transaction and an aborted one.
 * @param {unknown} _
 * @param {string} name
 * @param {Local} local
 */
async function localTopic(_, name, local) {
  await create(/** @type {Kafka} */ (local.kafka()), name)
  const producer = local.kafka().producer({ transactionalId: name })
  for (const end of /** @type {const} */ (['commit', 'abort'])) {
    const transaction = await producer.transaction()
    await sendTo(transaction, name, end)
    await transaction[end]()
  }
}

/**
 * @param {Kafka} kafka
 * @param {string} name
 * @param {Local} local
 */
async function mirrorTo(kafka, name, local) {
  await localTopic(kafka, name, local)
  assert.deepEqual(await mirror({ from: local.kafka({ logLevel: 0 }), to: kafka, topics: [name] }), { records: 1 })
}

/** @type {Record<string, Case>} */
const CASES = {
  'describeCluster, listTopics, listGroups and listTransactions': {
    needs: () => [],
    async call(kafka) {
      const admin = kafka.admin()
      assert.equal((await admin.describeCluster()).brokers.length, 1)
      assert.deepEqual(await admin.listTopics(), [])
      assert.deepEqual(await admin.listGroups(), { groups: [] })
      assert.deepEqual(await admin.listTransactions(), { transactions: [] })
    },
  },
  send: { needs: (name) => [topic(name, 'Write')], call: (kafka, name) => sendTo(kafka.producer(), name, 'two') },
  'a transaction with offsets': {
    needs: (name) => [topic(name, 'Write', 'Read'), id(name, 'Write'), group(name, 'Read')],
    async call(kafka, name) {
      const transaction = await kafka.producer({ transactionalId: name }).transaction()
      await sendTo(transaction, name, 'two')
      await transaction.sendOffsets({ consumerGroupId: name, topics: [{ topic: name, partitions: FIRST }] })
      await transaction.commit()
    },
  },
  'a classic consumer': {
    needs: (name) => [topic(name, 'Read'), group(name, 'Read')],
    call: (kafka, name) => consume(kafka, name, 'classic'),
  },
  'a consumer of KIP-848': {
    needs: (name) => [topic(name, 'Read'), group(name, 'Read')],
    call: (kafka, name) => consume(kafka, name, 'consumer'),
  },
  'a consumer without a group': {
    needs: (name) => [topic(name, 'Read')],
    async call(kafka, name) {
      for await (const _ of kafka.consumer({ topic: name, from: 'earliest' })) return
    },
  },
  'dead letters for a topic that exists': {
    needs: (name) => [topic(name, 'Read'), topic(`dlq.${name}`, 'Write')],
    prepare: (root, name) => Promise.all([withRecord(root, name), create(root, `dlq.${name}`)]),
    call: (kafka, name) =>
      new Promise((resolve, reject) => {
        const consumer = kafka.consumer({
          topic: name,
          from: 'earliest',
          onFailure: 'deadLetter',
          retry: { retries: 0 },
        })
        consumer.on(consumer.events.RECORD_FAILED, resolve)
        consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
        consumer.run({ eachMessage: () => Promise.reject(new Error('bad')) }).catch(reject)
      }),
  },
  'a share consumer': {
    needs: (name) => [topic(name, 'Read'), group(name, 'Read')],
    async prepare(root, name) {
      const configEntries = [{ name: 'share.auto.offset.reset', value: 'earliest' }]
      await root.admin().alterConfigs({ resources: [{ type: ConfigResourceTypes.GROUP, name, configEntries }] })
      await withRecord(root, name)
    },
    call: (kafka, name) => share(kafka, name, false),
  },
  'a share consumer with fromBeginning': {
    needs: (name) => [topic(name, 'Read'), group(name, 'Read', 'AlterConfigs')],
    call: (kafka, name) => share(kafka, name, true),
  },
  table: { needs: (name) => [topic(name, 'Read')], call: (kafka, name) => kafka.table({ topic: name }).ready },
  fetchBatches: { needs: (name) => [topic(name, 'Read')], call: (kafka, name) => kafka.fetchBatches({ topic: name }) },
  exportTopic: {
    needs: (name) => [topic(name, 'Read', 'DescribeConfigs')],
    call: (kafka, name) => kafka.exportTopic(name),
  },
  'importTopic with transactions': {
    needs: (name) => [topic(name, 'Create', 'Write'), id('tabmq-import:*', 'Write')],
    prepare: nothing,
    async call(kafka, name, local) {
      await localTopic(kafka, name, local)
      await kafka.importTopic(name, await local.exportTopic(name))
    },
  },
  'mirror to a new topic': {
    needs: (name) => [
      topic(name, 'Create', 'Write', 'Read', 'DescribeConfigs'),
      group('mirror.*', 'Read'),
      id('mirror.*', 'Write'),
    ],
    prepare: nothing,
    call: mirrorTo,
  },
  'mirror to a topic that exists': {
    needs: (name) => [
      topic(name, 'Write', 'Read', 'DescribeConfigs'),
      group('mirror.*', 'Read'),
      id('mirror.*', 'Write'),
    ],
    prepare: create,
    call: mirrorTo,
  },
  'mirror from Kafka': {
    needs: (name) => [topic(name, 'Read', 'DescribeConfigs')],
    call: (kafka, name, local) => mirror({ from: kafka, to: local, topics: [name] }),
  },
  createTopics: { needs: (name) => [topic(name, 'Create', 'Describe')], prepare: nothing, call: create },
  'ensureTopics for a topic that exists': {
    needs: (name) => [topic(name, 'Describe')],
    call: (kafka, name) => kafka.admin().ensureTopics({ topics: [{ topic: name }] }),
  },
  'deleteTopicRecords and deleteTopics': {
    needs: (name) => [topic(name, 'Delete')],
    async call(kafka, name) {
      await kafka.admin().deleteTopicRecords({ topic: name, partitions: FIRST })
      await kafka.admin().deleteTopics({ topics: [name] })
    },
  },
  createPartitions: {
    needs: (name) => [topic(name, 'Alter')],
    call: (kafka, name) => kafka.admin().createPartitions({ topicPartitions: [{ topic: name, count: 2 }] }),
  },
  fetchTopicOffsets: {
    needs: (name) => [topic(name, 'Describe')],
    call: (kafka, name) => kafka.admin().fetchTopicOffsets(name),
  },
  describeProducers: {
    needs: (name) => [topic(name, 'Read')],
    call: (kafka, name) => kafka.admin().describeProducers({ topic: name }),
  },
  describeConfigs: {
    needs: (name) => [topic(name, 'DescribeConfigs')],
    call: (kafka, name) => kafka.admin().describeConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name }] }),
  },
  alterConfigs: {
    needs: (name) => [topic(name, 'AlterConfigs')],
    call(kafka, name) {
      const configEntries = [{ name: 'retention.ms', value: '-1' }]
      return kafka.admin().alterConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name, configEntries }] })
    },
  },
  'describeGroups and fetchOffsets': {
    needs: (name) => [group(name, 'Describe'), topic(name, 'Describe')],
    async call(kafka, name) {
      await kafka.admin().describeGroups([name])
      await kafka.admin().fetchOffsets({ groupId: name, topics: [name] })
    },
  },
  setOffsets: {
    needs: (name) => [group(name, 'Read'), topic(name, 'Read')],
    call: (kafka, name) => kafka.admin().setOffsets({ groupId: name, topic: name, partitions: FIRST }),
  },
  deleteGroups: {
    needs: (name) => [group(name, 'Delete')],
    async prepare(root, name) {
      await withRecord(root, name)
      await root.admin().setOffsets({ groupId: name, topic: name, partitions: FIRST })
    },
    call: (kafka, name) => kafka.admin().deleteGroups([name]),
  },
  forceTerminateTransaction: {
    needs: (name) => [id(name, 'Write')],
    call: (kafka, name) => kafka.admin().forceTerminateTransaction(name),
  },
  describeTransactions: {
    needs: (name) => [id(name, 'Describe')],
    prepare: (root, name) => root.admin().forceTerminateTransaction(name),
    call: (kafka, name) => kafka.admin().describeTransactions([name]),
  },
  describeLogDirs: { needs: () => [cluster('Describe')], call: (kafka) => kafka.admin().describeLogDirs(1) },
  describeQuorum: { needs: () => [cluster('Describe')], call: (kafka) => kafka.admin().describeQuorum() },
  listPartitionReassignments: {
    needs: () => [cluster('Describe')],
    call: (kafka) => kafka.admin().listPartitionReassignments(),
  },
  electLeaders: { needs: () => [cluster('Alter')], call: (kafka) => kafka.admin().electLeaders() },
}

/**
 * The ways to lack one operation: it is left out, or only Describe remains, which lets a call get further.
 * @param {Permission[]} needs
 */
function variantsOf(needs) {
  return needs.flatMap(({ allow }, at) =>
    allow.flatMap((operation) => {
      const rest = allow.filter((other) => other !== operation)
      const kept = rest.length > 0 || operation === 'Describe' ? [rest] : [[], ['Describe']]
      return kept.map((instead) => ({ at, operation, instead }))
    }),
  )
}

test('calls need exactly the permissions that the docs list', { timeout: 900_000 }, async (t) => {
  const managed = await startManagedKafka(t, { configs: ['group.initial.rebalance.delay.ms=0'] })
  assert.ok(managed, 'Apache Kafka could not be installed')
  const connect = (/** @type {string} */ user) =>
    connectKafka({ brokers: managed.brokers, sasl: managed.sasl(user), logLevel: 0 })
  const [root, local] = await Promise.all([connect('admin'), open(t, { brokers: 1, config: {} })])
  defer(t, () => root.close())
  let attempts = 0

  /**
   * @param {Case} one
   * @param {ReturnType<typeof variantsOf>[0]} [lack]
   */
  async function attempt({ needs, call, prepare = withRecord }, lack) {
    const name = `name-${++attempts}`
    const granted = needs(name).map((need, at) => (at === lack?.at ? { ...need, allow: lack.instead } : need))
    await Promise.all([prepare(root, name), managed.revoke('app')])
    if (granted.some(({ allow }) => allow.length > 0)) await managed.grant('app', ...granted)
    const kafka = await connect('app')
    const begun = performance.now()
    const error = await call(kafka, name, local).then(nothing, (error) => error)
    const ms = performance.now() - begun
    await kafka.close()
    if (!lack) return assert.ifError(error)
    const { allow, ...resource } = granted[lack.at]
    const what = `without ${lack.operation} on ${JSON.stringify(resource)}: ${error?.message}`
    assert.match(`${error?.type}`, /_AUTHORIZATION_FAILED$/, what)
    const named = resource.cluster ? 'CLUSTER' : `'${String(Object.values(resource)[0]).replace('*', '')}`
    assert.ok(error.message.includes(error.type) && error.message.includes(named), what)
    assert.ok(!error.retriable && ms < SOON_MS, `${what}, after ${ms} ms`)
  }

  for (const [title, one] of Object.entries(CASES))
    await t.test(title, async () => {
      await attempt(one)
      for (const lack of variantsOf(one.needs(''))) await attempt(one, lack)
    })

  await t.test('pipe starts without any permission', async (t) => {
    await managed.revoke('app')
    const { username, password } = managed.sasl('app')
    const command = await gateway(t, 'pipe', '--to', managed.brokers[0], '--user', `${username}:${password}`)
    await until('it has named the brokers', () => command.printed.out.includes(`brokers: ${managed.brokers[0]}`))
  })
})
