// Options and configs without an effect give a warning, and the docs list them.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { connectKafka } from '../../../dist/sdk/node.js'
import { sectionOf, spansOf } from '../../support/project/markdown.mjs'
import { open, until } from '../../support/node.mjs'
import { documentedConfigs, entriesOf, warningsOf } from '../../support/options.mjs'

const topic = 'orders'
const groupId = 'billing'
const NETWORK = { maxInFlightRequests: 1, metadataMaxAge: 1 }
const CLASSIC = { partitionAssigners: ['range'], sessionTimeout: 9000, heartbeatInterval: 1 }

/**
 * What takes the options, those that have an effect, and those that have none beside them.
 * @type {[string, object, object][]}
 */
const IGNORED = [
  ['kafka', {}, { brokers: ['localhost:1'] }],
  ['producer', { maxInFlightRequests: 1 }, { metadataMaxAge: 1, retry: {}, transactionTimeout: 1 }],
  ['admin', {}, { retry: {} }],
  ['consumer', { groupId, ...CLASSIC }, { ...NETWORK, rackId: 'north', remoteAssignor: 'range' }],
  ['consumer', { groupId, groupProtocol: 'consumer', remoteAssignor: 'range' }, CLASSIC],
  ['consumer', { topic }, { ...CLASSIC, groupProtocol: 'classic', maxPollInterval: 1 }],
  ['consumer', { topic, isolationLevel: 'read_committed' }, { readUncommitted: true }],
  ['subscribe', { topics: [topic] }, { topic }],
  ['run', { eachMessage() {} }, { autoCommitInterval: 1, autoCommitThreshold: 1, eachBatchAutoResolve: true }],
  ['createTopics', { topics: [] }, { timeout: 1 }],
  ['deleteTopics', { topics: [] }, { timeout: 1 }],
  ['createPartitions', { topicPartitions: [] }, { timeout: 1 }],
  ['alterConfigs', { resources: [] }, { timeout: 1 }],
  ['alterPartitionReassignments', { topics: [] }, { timeout: 1 }],
  ['listPartitionReassignments', {}, { timeout: 1 }],
  ['electLeaders', {}, { timeout: 1 }],
  ['fetchTopicMetadata', {}, { topic }],
]

test('each client option without an effect is listed, and gets one warning', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: [topic] })
  const warnings = warningsOf(t)
  const listed = spansOf(sectionOf('docs/reference/settings.md', 'Options without an effect'))
  for (const [call, used, ignored] of IGNORED) {
    for (const [round, options] of [used, { ...used, ...ignored }, { ...used, ...ignored }].entries()) {
      const kafka = cluster.kafka()
      await [cluster, kafka, kafka.admin(), kafka.consumer({ topic })].find((one) => call in one)[call](options)
      const named = warnings.splice(0).map((text) => new RegExp(`${call}: (\\w+) has no effect`).exec(text)?.[1])
      assert.deepEqual(named.sort(), round === 1 ? Object.keys(ignored).sort() : [], call)
    }
    for (const name of Object.keys(ignored)) assert.ok(listed.includes(name), name)
  }
  const producer = cluster.kafka().producer()
  producer.on(producer.events.REQUEST, () => {})
  assert.match(warnings.pop(), /producer.network.request is never emitted/)

  await openQueues(cluster, { workerUrl: 'a' })
  assert.match(warnings.pop(), /'workerUrl' of openQueues. It has no effect in Node/)

  const brokers = await cluster.listen({ origins: ['http://localhost'], users: { ann: 'secret' } })
  assert.match(warnings.pop(), /origins has no effect/)
  const login = { username: 'ann', password: 'secret', authorizationIdentity: 'bob' }
  await (await connectKafka({ brokers, sasl: { mechanism: 'scram-sha-256', ...login } })).close()
  assert.match(warnings.pop(), /authorizationIdentity has no effect/)
  await assert.rejects(connectKafka({ brokers, sasl: { mechanism: 'plain', ...login } }), /authentication failed/)
})

test('exactly the configs that the docs call ineffective get a warning, wherever they are set', async (t) => {
  const warnings = warningsOf(t)
  const named = () =>
    warnings
      .splice(0)
      .flatMap((text) => text.split(': ').at(-1).split(', '))
      .sort()
  const valuesOf = (rows) =>
    Object.fromEntries(
      rows.flatMap(({ name, value, isIgnored }) => (isIgnored || value !== null ? [[name, value ?? '1']] : [])),
    )
  const ignoredOf = (rows) => rows.flatMap(({ name, isIgnored }) => (isIgnored ? name : [])).sort()

  const ofBrokers = documentedConfigs('Brokers').filter(({ name }) => name !== 'broker.id')
  await open(t, { brokers: 1, config: valuesOf(ofBrokers) })
  assert.deepEqual(named(), ignoredOf(ofBrokers))

  const forTabs = /** @type {const} */ ({ hubUrl: 'a', tabs: 'exclusive', takeOver: true, wait: true, workerUrl: 'b' })
  const admin = (await open(t, { brokers: 1, config: {}, ...forTabs })).kafka().admin()
  assert.deepEqual(named(), Object.keys(forTabs))

  const ofTopics = documentedConfigs('Topics')
  await admin.createTopics({ topics: [{ topic, configEntries: entriesOf(valuesOf(ofTopics)) }] })
  await until('the topic has its warning', () => warnings.length > 0)
  assert.deepEqual(named(), ignoredOf(ofTopics))

  for (const [type, configs] of Object.entries({
    4: { 'log.preallocate': true, 'num.io.threads': 8 },
    16: valuesOf(documentedConfigs('Client metrics')),
  })) {
    await admin.alterConfigs({ resources: [{ type: Number(type), name: '1', configEntries: entriesOf(configs) }] })
    await until('the change has its warning', () => warnings.length > 0)
    assert.deepEqual(named(), Object.keys(configs))
  }
})

test('quotas of IP addresses get a warning, and those of users get none', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const warnings = warningsOf(t)
  const text = (words) => [0, words.length, ...Buffer.from(words)]
  const one = [0, 0, 0, 1]
  const thousand = new Uint8Array(Float64Array.of(1000).buffer).reverse()
  const port = cluster.connect('broker-1', 9092)
  for (const [type, name, quota] of [
    ['user', 'ann', 'producer_byte_rate'],
    ['ip', '127.0.0.1', 'connection_creation_rate'],
  ]) {
    // AlterClientQuotas 0, which the package's admin does not have.
    const entry = [...one, ...text(type), ...text(name), ...one, ...text(quota), ...thousand, 0]
    const request = [0, 49, 0, 0, ...one, ...text(''), ...one, ...entry, 0]
    port.postMessage(Uint8Array.of(0, 0, 0, request.length, ...request).buffer)
  }
  await until('the warning', () => warnings.length > 0)
  assert.deepEqual(warnings, ['tabmq: these quotas have no effect here: those of IP addresses'])
})
