// A tour of the package's calls that take objects. It is compared with the types, so a new call must be added here.
import assert from 'node:assert/strict'
import * as amqp from '../../../dist/sdk/amqp.node.js'
import * as jobs from '../../../dist/sdk/jobs.node.js'
import * as tabmq from '../../../dist/sdk/node.js'
import { read } from '../../support/project/markdown.mjs'
import { temporaryProfile } from '../../support/browser.mjs'
import { defer, until } from '../../support/node.mjs'

const topic = 'orders'
const messages = [{ key: 'ann', value: '{"apples":2}', headers: { trace: ['a', 'b'] } }]
const places = [{ topic, partitions: [0] }]
const partitions = [{ partition: 0, offset: '0' }]

/** The declared functions and methods that take an object or an array, as `Interface.method`. */
function declaredCalls() {
  const source = read('dist/sdk/index.d.ts') + read('dist/sdk/amqp.d.ts') + read('dist/sdk/jobs.d.ts')
  const owners =
    /^export interface (Cluster|Kafka|Admin|Producer|Transaction|(?:Share)?Consumer|Table|Upstream|Queues|Jobs)\b[^{]*\{\n(.*?)^\}/gms
  const callsIn = (text, start, owner) =>
    [...text.matchAll(new RegExp(`^${start}(\\w+)(?:<[^(]*>)?\\(([^()]*)`, 'gm'))]
      .filter(([, , parameters]) => /[{[]|: (?!Uint8Array)[A-Z]/.test(parameters))
      .map(([, name]) => `${owner}.${name}`)
  const methods = [...source.matchAll(owners)].flatMap(([, owner, body]) => callsIn(body, '  ', owner))
  return [...new Set([...callsIn(source, 'export function ', 'Module'), ...methods])]
}

/**
 * Returns its cluster and calls, the classes whose instances `state` wraps, and the declared calls that the tour lacks.
 * @param {import('node:test').TestContext} t
 * @param {<T>(value: T) => T} state puts a value into reactive state
 */
export async function callEverything(t, state) {
  const called = new Set()
  const seen = new Set()
  const wrapped = new Set()
  const calls = []
  function walk(value) {
    if (typeof value !== 'object' || value === null || seen.has(value) || ArrayBuffer.isView(value)) return
    seen.add(value)
    const isData = [Object, Array, Map, Set, undefined].includes(value.constructor)
    if (!isData && state(value) !== value) wrapped.add(value.constructor.name)
    for (const part of value instanceof Map ? value.values() : Object.values(value)) walk(part)
  }
  async function call(target, name, ...args) {
    called.add(`${target[Symbol.toStringTag]}.${name}`)
    calls.push({ target, name, args })
    const result = await target[name](...args.map(state))
    walk(result)
    return state(result)
  }
  /** As `call`, for a result that must be closed. */
  async function open(target, name, ...args) {
    const opened = await call(target, name, ...args)
    defer(t, () => opened[Symbol.asyncDispose]())
    return opened
  }

  const configEntries = [{ name: 'retention.ms', value: '-1' }]
  const cluster = await open(tabmq, 'createCluster', {
    topics: [{ topic, configEntries }],
    config: { 'num.partitions': 1 },
    defaults: { profile: 'lab', config: {} },
    signal: new AbortController().signal,
  })
  cluster.on('event', walk)
  const kafka = await call(cluster, 'kafka', { retry: { retries: 3 } })
  const tools = { t, call, open, walk, state, cluster, kafka }
  for (const part of [clients, administration, acls, queues, otherClusters, brokers]) await part(tools)
  return { cluster, calls, wrapped: [...wrapped], notCalled: declaredCalls().filter((name) => !called.has(name)) }
}

async function clients({ call, open, walk, state, cluster, kafka }) {
  const producer = await open(kafka, 'producer', { transactionalId: 'till' })
  const transaction = await call(producer, 'transaction')
  for (const sender of [producer, transaction]) {
    await call(sender, 'send', { topic, messages })
    await call(sender, 'sendBatch', { topicMessages: [{ topic, messages }] })
  }

  const { MemberMetadata, MemberAssignment } = tabmq.AssignerProtocol
  const assigner = (context) => {
    walk(context)
    return state({
      name: 'own',
      protocol: ({ topics }) => state({ name: 'own', metadata: MemberMetadata.encode(state({ version: 0, topics })) }),
      assign: ({ members: [{ memberId }] }) =>
        state([
          { memberId, memberAssignment: MemberAssignment.encode(state({ version: 0, assignment: { [topic]: [0] } })) },
        ]),
    })
  }
  const consumer = await open(kafka, 'consumer', { groupId: 'billing', partitionAssigners: [assigner] })
  const batches = []
  await call(consumer, 'subscribe', { topics: [topic, /^ord/], fromBeginning: true })
  await call(consumer, 'run', { eachBatch: (payload) => batches.push(payload) })
  walk(await until('a batch arrives', () => batches[0]))
  assert.deepEqual(state(batches)[0].batch.messages[0].value.json(), { apples: 2 })
  await call(state(batches)[0], 'commitOffsetsIfNecessary', { topics: [{ topic, partitions }] })
  await call(consumer, 'pause', places)
  await call(consumer, 'resume', places)
  await call(consumer, 'seek', { topic, ...partitions[0] })
  await call(consumer, 'commitOffsets', [{ topic, ...partitions[0] }])
  await call(transaction, 'sendOffsets', { consumer, topics: [{ topic, partitions }] })
  await transaction.commit()
  await consumer.disconnect()
  await call(producer, 'disconnect', { force: true })

  const worker = await open(kafka, 'shareConsumer', { groupId: 'packing' })
  await call(worker, 'subscribe', { topics: [topic], fromBeginning: true })
  for await (const { message } of worker) {
    assert.deepEqual(message, batches[0].batch.messages[0], 'a message stays a plain value')
    assert.equal(Object.prototype.toString.call(message.value), '[object Uint8Array]')
    await call(worker, 'acknowledge', message, 'accept')
    await assert.rejects(worker.acknowledge(message, 'accept'), /acknowledged already/)
    break
  }
  await call(worker, 'run', { eachMessage: walk })
  await worker.disconnect()

  const table = await open(kafka, 'table', { topic, decode: 'json' })
  await table.ready
  assert.equal((await call(table, 'getSnapshot')).rows.get('ann').apples, 2)
  await table.close()
  const stock = await open(kafka, 'table', { topic: 'stock', decode: 'json' })
  await call(stock, 'put', 'apples', { counts: [3] }, { upstream: false })
  assert.deepEqual(stock.get('apples'), { counts: [3] })
  await call(stock, 'delete', 'apples', { upstream: false })
  await stock.close()
  await (await open(cluster, 'upstream', { topic: 'outbox', send: () => true, retry: { retries: 1 } })).stop()

  const [host, port] = cluster.bootstrapServers()[0].split(':')
  const socket = await call({ open: cluster.socketFactory() }, 'open', { host, port: Number(port) })
  socket.end()
  const lent = cluster.lend()
  await call(await call(tabmq, 'clientOf', lent.port), 'kafka', {})
  await call(state(lent), 'end', { leaveGroups: true })
}

async function administration({ call, open, kafka }) {
  const admin = await open(kafka, 'admin', { timeout: 60_000 })
  const resource = { type: tabmq.ConfigResourceTypes.TOPIC, name: topic }
  const group = { groupId: 'billing' }
  const share = { groupId: 'packing' }
  const topics = [topic]
  const calls = {
    createTopics: { topics: [{ topic: 'more', replicaAssignment: [{ partition: 0, replicas: [1] }] }] },
    ensureTopics: { topics: [{ topic: 'more', configEntries: [{ name: 'retention.ms', value: '-1' }] }] },
    createPartitions: { topicPartitions: [{ topic: 'more', count: 2, assignments: [[1]] }] },
    deleteTopics: { topics: ['more'] },
    fetchTopicMetadata: { topics },
    describeTopics: { topics },
    listOffsets: places[0],
    setOffsets: { ...group, topic, partitions },
    fetchOffsets: { ...group, topics },
    resetOffsets: { ...group, topic },
    setShareOffsets: { ...share, topic, partitions },
    fetchShareOffsets: { ...share, topics },
    deleteShareOffsets: { ...share, topics },
    deleteTopicRecords: { topic, partitions },
    describeConfigs: { resources: [{ ...resource, configNames: ['retention.ms'] }] },
    alterConfigs: { resources: [{ ...resource, configEntries: [{ name: 'retention.ms', value: '-1' }] }] },
    listConfigResources: { type: resource.type },
    alterPartitionReassignments: { topics: [{ topic, partitionAssignment: [{ partition: 0, replicas: [1] }] }] },
    listPartitionReassignments: { topics: places },
    electLeaders: { topics: places },
    describeGroups: ['billing'],
    deleteGroups: ['billing'],
    listTransactions: { states: ['Ongoing'], producerIds: [] },
    describeTransactions: ['till'],
    describeProducers: places[0],
  }
  for (const [name, argument] of Object.entries(calls)) await call(admin, name, argument)

  const voter = { voterId: 1, voterDirectoryId: 'AAAAAAAAAAAAAAAAAAAAAQ' }
  const refused = {
    abortTransaction: [{ topic, partition: 0, startOffset: 0 }],
    addRaftVoter: [{ ...voter, host: 'broker-1', port: 9092 }],
    removeRaftVoter: [voter],
    removeMembers: ['billing', ['nobody'], 'a test'],
  }
  for (const [name, args] of Object.entries(refused))
    assert.equal(await call(admin, name, ...args).catch(String), await admin[name](...args).catch(String))
  const error = await call(tabmq, 'flattened', await admin.listOffsets({}).catch((error) => error))
  assert.equal((await call(tabmq, 'restored', error)).option, 'topic')
}

async function queues({ call, open, state, cluster }) {
  const queues = await open(amqp, 'openQueues', cluster, { definitions: { queues: [{ name: 'emails' }] } })
  const login = { user: 'guest', password: 'guest' }
  assert.equal((await call(queues, 'api', 'PUT', '/api/queues/%2F/jobs', { durable: true }, login)).status, 201)
  assert.equal((await call(queues, 'request', { method: 'GET', path: '/api/queues/%2F/emails', login })).status, 200)
  ;(await call(queues, 'connect')).close()
  for (const source of [cluster, queues]) {
    const socket = await call({ open: await call(amqp, 'webSocketFactory', source) }, 'open')
    await until('the socket opens', () => socket.readyState === socket.OPEN)
    socket.close()
  }
  const uploads = await open(jobs, 'openJobs', cluster, 'uploads', { attempts: 1 })
  await call(uploads, 'add', { files: [new Blob(['a picture'])] }, { delay: 0 })
  assert.equal(await call(uploads, 'addIfAbsent', {}, { id: 'later', delay: 600_000 }), true)
  await uploads.cancel('later')
  const taken = []
  const worker = await call(uploads, 'work', (job) => taken.push(job), { concurrency: 2 })
  const { data, signal } = state(await until('the job runs', () => taken[0]))
  assert.deepEqual([await data.files[0].text(), signal.aborted], ['a picture', false])
  await worker.close()
  assert.deepEqual(await call(uploads, 'failed', { limit: 1 }), [])
  assert.deepEqual(await call(uploads, 'list', { limit: 1 }), [])
  assert.deepEqual((await call(uploads, 'watch', { limit: 1 })).getSnapshot(), [])
  await uploads.close()
  await queues.close()
}

async function otherClusters({ t, call, open, cluster }) {
  const files = await call(cluster, 'exportTopic', topic, {})
  await call(tabmq, 'checkTopicFiles', files, {})
  await call(cluster, 'importTopic', 'copy', files, { replicationFactor: 1 })
  await call(tabmq, 'decodeBatches', (await call(cluster, 'fetchBatches', { topic })).bytes)

  const dataDir = await temporaryProfile(t)
  const other = await open(tabmq, 'createCluster', { profile: 'lab', dataDir })
  const brokers = await call(other, 'listen', { users: { app: 'secret' }, advertise: ['127.0.0.1'] })
  const sasl = { mechanism: 'plain', username: 'app', password: 'secret' }
  const remote = await open(tabmq, 'connectKafka', { brokers, sasl })
  await call(remote, 'withOptions', { clientId: 'other' })
  remote.lend().end()
  assert.equal((await call(tabmq, 'mirror', { from: cluster, to: remote, topics: [topic] })).records, 4)
  await (await open(amqp, 'openQueues', { journal: brokers, sasl })).close()
  await other.reset()
  const migration = { from: cluster, to: [other], topics: [topic], groups: [] }
  assert.equal((await call(tabmq, 'migrate', migration)).copied.records, 4)
  await other.reset()
  const snapshot = await call(cluster, 'snapshot', {})
  await call(tabmq, 'migrate', { ...migration, from: snapshot, dryRun: true })
  await call(other, 'restore', snapshot, {})
  await other.close()
  await call(tabmq, 'salvage', { dataDir })
}

async function brokers({ call, cluster }) {
  await assert.rejects(call(cluster, 'ui', { port: -1 }), { option: 'port' })
  await call(cluster, 'injectFault', { api: 'Produce', delayMs: 1 })
  for (const name of ['pendingFaults', 'metrics', 'brokers', 'storage']) await call(cluster, name)
  for (const name of ['reset', 'takeOver', 'addBroker']) await call(cluster, name, {})
  await call(cluster, 'drained', { timeout: 60_000 })
  await assert.rejects(call(cluster, 'waitFor', { group: 'nobody', timeout: 1 }), { name: 'KafkaJSTimeout' })
  await call(cluster, 'advanceTime', 1, { timeout: 60_000 })
  await call(cluster, 'setLink', 1, 2, { delayMs: 0 })
  for (const name of ['addVoter', 'removeVoter', 'stop', 'start', 'decommission']) await call(cluster, name, 2, {})
  await call(cluster, 'kill', 1, { silent: true })
}

async function acls({ call, open }) {
  const config = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
  const cluster = await open(tabmq, 'createCluster', { brokers: 1, config })
  const admin = await open(cluster.kafka(), 'admin', {})
  const resource = { resourceType: 2, resourceName: topic, resourcePatternType: 3 }
  const acl = { ...resource, principal: 'User:ann', host: '*', operation: 3, permissionType: 3 }
  await call(admin, 'createAcls', { acl: [acl] })
  assert.equal((await call(admin, 'describeAcls', acl)).resources.length, 1)
  assert.equal((await call(admin, 'deleteAcls', { filters: [acl] })).filterResponses[0].matchingAcls.length, 1)
  await cluster.close()
}
