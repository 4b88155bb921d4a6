// A start that fails has changed nothing in its data folder, and neither has a refused `ensureTopics` or `listen`.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { joinCluster } from '../../../../dist/sdk/node.js'
import { contentsOf, folderWith, scratch } from '../../../support/storage/folders.mjs'
import { defer, freePorts, open, sendTo, tabmq, until } from '../../../support/node.mjs'
import { configsOf, entriesOf } from '../../../support/options.mjs'
import { refusalOf } from '../cli/refusal.mjs'

const ALONE = { brokers: 1, config: {} }
const AUTHORIZER = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
const CHANGES = ['--topic', 'orders:6:compact', '--topic', 'new', '--config', 'log.retention.hours=1']
const configFlags = (config) => Object.entries(config).flatMap((pair) => ['--config', pair.join('=')])
/** With these, a broker deletes what is an hour old as soon as it runs. */
const HASTY = { 'log.retention.hours': 1, 'log.retention.check.interval.ms': 1 }
const ANY_ACL = { resourceType: 1, resourcePatternType: 1, operation: 1, permissionType: 1 }

/** What a start may change. */
async function stateOf(cluster) {
  const admin = cluster.kafka().admin()
  const { topics } = await admin.fetchTopicMetadata()
  const described = topics.map(async ({ name, partitions }) => [
    name,
    [partitions.length, await configsOf(admin, name)],
  ])
  return { topics: Object.fromEntries(await Promise.all(described)), settings: cluster.settings }
}

/** A closed folder with a record in `orders`, and the check that it still is as it was. */
async function stored(t, { config = {}, fill = () => {} } = {}) {
  const dataDir = scratch(t)
  const cluster = await open(t, { brokers: 1, config, dataDir })
  await sendTo(cluster.kafka().producer(), 'orders', 'apples')
  await fill(cluster)
  const before = await stateOf(cluster)
  await cluster.close()
  async function assertUnchanged() {
    const reopened = await open(t, { ...ALONE, dataDir })
    assert.deepEqual(await stateOf(reopened), before)
    return reopened
  }
  return { dataDir, assertUnchanged }
}

async function busyPort(t) {
  const server = createServer().listen(0, '127.0.0.1')
  defer(t, () => server.close())
  await once(server, 'listening')
  return server.address().port
}

async function snapshotWith(t, topic, { config = {}, fill = () => {} } = {}) {
  const cluster = await open(t, { brokers: 1, config })
  await sendTo(cluster.kafka().producer(), topic, 'pears')
  await fill(cluster)
  const path = join(scratch(t), 'snapshot.zip')
  writeFileSync(path, await cluster.snapshot())
  await cluster.close()
  return path
}

const definitionsWith = (t, definitions) => join(folderWith(t, { 'definitions.json': definitions }), 'definitions.json')
const queueIn = (vhost) => ({ queues: [{ name: 'mails', vhost, durable: true }] })

/** Gives the topic `old` three values of one key, each two hours old and in a segment of its own. */
async function fillOld(cluster, configs = {}) {
  const topic = 'old'
  const configEntries = entriesOf({ 'segment.bytes': 1024, ...configs })
  const kafka = cluster.kafka()
  await kafka.admin().createTopics({ topics: [{ topic, configEntries }] })
  const producer = kafka.producer()
  const timestamp = String(Date.now() - 2 * 3600_000)
  for (const letter of 'abc')
    await producer.send({ topic, messages: [{ key: 'k', value: letter.repeat(900), timestamp }] })
}

async function recordsIn(cluster, topic) {
  const admin = cluster.kafka().admin()
  const [{ low, high }] = await admin.fetchTopicOffsets(topic)
  return high - low
}

async function started(t, ...flags) {
  const command = tabmq(t, '--port', '0', ...flags)
  const { child, printed } = command
  await until('it is ready or has ended', () => /^ready$/m.test(printed.out) || child.exitCode !== null)
  assert.equal(child.exitCode, null, printed.err)
  return command
}

async function stop({ child, closed }) {
  child.kill()
  await closed
}

const settingsIn = (dataDir) => JSON.parse(readFileSync(join(dataDir, 'tabmq.json'), 'utf8')).catalog.settings

test("a port that can't be opened leaves each byte of the folder as it was", { tags: ['ci'] }, async (t) => {
  const { dataDir } = await stored(t)
  const before = contentsOf(dataDir)
  const busy = String(await busyPort(t))
  const twice = String(await freePorts(1))

  for (const [exitCode, message, ...flags] of [
    [1, /is in use.*\(--port\)/, '--port', busy],
    [1, /is in use.*\(--listener\)/, '--listener', `PLAINTEXT:${busy}`],
    ...['amqp', 'management', 'registry', 'control'].map((kind) => {
      const flag = `--${kind}-port`
      return [1, new RegExp(`is in use.*\\(${flag}\\)`), '--port', '0', flag, busy]
    }),
    [1, /is in use.*\(--stomp-port\)/, '--port', twice, '--stomp-port', twice],
    [2, /--port/, '--port', '70000'],
  ]) {
    assert.match(await refusalOf(t, exitCode, '--data-dir', dataDir, ...CHANGES, ...flags), message)
    // A diff of the files would take minutes.
    assert.ok(isDeepStrictEqual(contentsOf(dataDir), before), `${flags.join(' ')} has changed the folder`)
  }
})

test("a port that can't be opened creates no folder", async (t) => {
  const dataDir = join(scratch(t), 'new')
  await refusalOf(t, 1, '--data-dir', dataDir, ...CHANGES, '--port', String(await busyPort(t)))
  assert.equal(existsSync(dataDir), false)
})

test("in a new folder, definitions may refer to a snapshot's queues, and wrong ones leave it empty", async (t) => {
  const cluster = await open(t, ALONE)
  await (await openQueues(cluster)).api('PUT', '/api/vhosts/shop')
  const snapshot = join(scratch(t), 'snapshot.zip')
  writeFileSync(snapshot, await cluster.snapshot())
  const dataDir = scratch(t)
  const flags = ['--data-dir', dataDir, '--port', '0', '--amqp-port', '0', '--load', snapshot, '--definitions']

  assert.match(await refusalOf(t, 2, ...flags, definitionsWith(t, queueIn('missing'))), /--definitions: .*missing/)
  assert.deepEqual(readdirSync(dataDir), [])

  const { child, printed } = tabmq(t, ...flags, definitionsWith(t, queueIn('shop')))
  await until('it is ready or has ended', () => /^ready$/m.test(printed.out) || child.exitCode !== null)
  assert.equal(child.exitCode, null, printed.err)
})

test('a refused snapshot, topic or file of definitions leaves topics and settings as they were', async (t) => {
  const { dataDir, assertUnchanged } = await stored(t)
  const good = ['--load', await snapshotWith(t, 'invoices')]

  for (const [message, ...flags] of [
    [/--load: .* already has these topics: orders/, '--load', await snapshotWith(t, 'orders')],
    [/--definitions: .*missing/, ...good, '--amqp-port', '0', '--definitions', definitionsWith(t, queueIn('missing'))],
    [/--topic: .*collides/, ...good, '--topic', 'a.b', '--topic', 'a_b'],
  ])
    assert.match(await refusalOf(t, 2, '--data-dir', dataDir, '--port', '0', ...CHANGES, ...flags), message)
  await assertUnchanged()
})

test('the retention of a refused start deletes nothing', { tags: ['ci'] }, async (t) => {
  const { dataDir, assertUnchanged } = await stored(t, { fill: fillOld })
  const good = ['--load', await snapshotWith(t, 'invoices')]

  for (const [message, ...flags] of [
    [/--load: .* already has these topics: orders/, '--load', await snapshotWith(t, 'orders')],
    [/--definitions: .*missing/, '--amqp-port', '0', '--definitions', definitionsWith(t, queueIn('missing'))],
    [/--topic: .*collides/, '--topic', 'a.b', '--topic', 'a_b'],
    [/--config: Invalid value.*cleaner/, ...good, '--config', 'KAFKA_LOG_CLEANER_ENABLE=perhaps'],
  ]) {
    assert.match(await refusalOf(t, 2, '--data-dir', dataDir, '--port', '0', ...configFlags(HASTY), ...flags), message)
    const reopened = await assertUnchanged()
    assert.equal(await recordsIn(reopened, 'old'), 3, flags.join(' '))
    await reopened.close()
  }
})

test('a refused start compacts nothing', async (t) => {
  const config = { 'log.cleaner.enable': false }
  const fill = (cluster) => fillOld(cluster, { 'cleanup.policy': 'compact' })
  const { dataDir, assertUnchanged } = await stored(t, { config, fill })
  const flags = configFlags({ 'log.cleaner.enable': true, 'log.cleaner.backoff.ms': 1 })

  await refusalOf(t, 2, '--data-dir', dataDir, '--port', '0', ...flags, '--load', await snapshotWith(t, 'orders'))
  const copy = await open(t, ALONE)
  assert.equal((await copy.restore(await (await assertUnchanged()).snapshot())).records, 4)
})

test('after its checks, a start runs with the given configs, stores only these, and warns once', async (t) => {
  const { dataDir } = await stored(t, { fill: fillOld })
  const flags = [...configFlags({ ...HASTY, 'num.io.threads': 2 }), '--load', await snapshotWith(t, 'invoices')]

  const command = await started(t, '--data-dir', dataDir, '--ui', '--topic', 'new', ...flags)
  const joined = await joinCluster(/the page is at (\S+)/.exec(command.printed.out)[1])
  defer(t, () => joined.close())
  await until('the old records are deleted', async () => (await recordsIn(joined, 'old')) === 0)
  assert.equal(await recordsIn(joined, 'invoices'), 1)
  await stop(command)

  assert.match(command.printed.out, /^loaded .*records: 1/m)
  assert.equal(command.printed.err.match(/no effect here: num\.io\.threads/g)?.length, 1, command.printed.err)
  assert.deepEqual(settingsIn(dataDir).config, { 'log.retention.hours': '1', 'log.retention.check.interval.ms': '1' })
})

test('a start that lengthens the retention never runs with the stored one', async (t) => {
  const config = { 'log.retention.ms': 3600_000 }
  const { dataDir } = await stored(t, { config, fill: fillOld })
  const flags = [...configFlags({ ...HASTY, 'log.retention.hours': 3 }), '--load', await snapshotWith(t, 'invoices')]

  await stop(await started(t, '--data-dir', dataDir, ...flags))
  assert.equal(await recordsIn(await open(t, { ...ALONE, dataDir }), 'old'), 3)
})

test('what clashes with a snapshot is refused before the load', async (t) => {
  const declare = async (cluster) =>
    (await openQueues(cluster)).api('PUT', '/api/exchanges/%2F/news', { type: 'fanout', durable: true })
  const withQueues = async (cluster) => (await openQueues(cluster)).api('PUT', '/api/vhosts/shop')
  const { dataDir, assertUnchanged } = await stored(t, { fill: withQueues })
  const dotted = ['--load', await snapshotWith(t, 'a.b')]
  const withExchange = ['--load', await snapshotWith(t, 'b', { fill: declare })]
  const defining = (definitions) => ['--amqp-port', '0', '--definitions', definitionsWith(t, definitions)]
  const stream = { name: 'a_b', vhost: '/', durable: true, arguments: { 'x-queue-type': 'stream' } }
  const exchanges = [{ name: 'news', vhost: '/', type: 'topic', durable: true }]

  for (const [message, ...flags] of [
    [/--load: .*a\.b.* collides with the topic a_b/, ...dotted, '--topic', 'a_b'],
    [/--definitions: .*a_b/, ...dotted, ...defining({ queues: [stream] })],
    [/already has these topics: __/, ...withExchange],
    [/already has these topics: __/, ...withExchange, ...defining({ exchanges })],
  ]) {
    assert.match(await refusalOf(t, 2, '--data-dir', dataDir, '--port', '0', ...flags), message)
    await (await assertUnchanged()).close()
  }
})

test('stored data that keeps the only ports closed is found before the first change', async (t) => {
  const takeJmsVhost = async (cluster) => (await openQueues(cluster)).api('PUT', '/api/vhosts/tabmq-activemq')
  const { dataDir, assertUnchanged } = await stored(t, { fill: takeJmsVhost })
  const services = {
    mq: { image: 'rabbitmq:4', ports: ['5672'], volumes: ['./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf'] },
    jms: { image: 'apache/activemq-classic', ports: ['61613'] },
  }
  // RabbitMQ's port stays closed, because tabmq can't enforce rules from LDAP.
  const project = folderWith(t, {
    'compose.yml': { services },
    'rabbitmq.conf': 'auth_backends.1.authn = internal\nauth_backends.1.authz = ldap\n',
  })
  const flags = ['--config-file', project, '--port', '0']

  const printed = await refusalOf(t, 2, '--data-dir', dataDir, ...flags, '--load', await snapshotWith(t, 'invoices'))
  assert.match(printed, /jms stays closed.*stored data.*no port is open/s)
  await assertUnchanged()
})

test('a folder with data keeps the authorizer of a snapshot only if it is loaded', async (t) => {
  const { dataDir, assertUnchanged } = await stored(t)
  const flags = ['--data-dir', dataDir, ...configFlags(AUTHORIZER), '--load']

  await refusalOf(t, 2, '--port', '0', ...flags, await snapshotWith(t, 'orders', { config: AUTHORIZER }))
  await (await assertUnchanged()).close()
  await stop(await started(t, ...flags, await snapshotWith(t, 'invoices', { config: AUTHORIZER })))
  assert.deepEqual(settingsIn(dataDir).config, AUTHORIZER)
})

test('definitions may refer to what the folder has', async (t) => {
  const fill = async (cluster) => (await openQueues(cluster)).api('PUT', '/api/vhosts/shop')
  const { dataDir } = await stored(t, { fill })
  const flags = [
    '--port',
    '0',
    '--amqp-port',
    '0',
    '--profile',
    'lab',
    '--definitions',
    definitionsWith(t, queueIn('shop')),
  ]

  const { child, printed } = tabmq(t, '--data-dir', dataDir, ...flags)
  await until('it is ready or has ended', () => /^ready$/m.test(printed.out) || child.exitCode !== null)
  assert.deepEqual([child.exitCode, printed.err], [null, ''])
})

test('the check of definitions repeats no warning', async (t) => {
  const definitions = definitionsWith(t, { queues: [{ ...queueIn('/').queues[0], arguments: { 'x-label': 'a' } }] })
  const flags = ['--port', '0', '--amqp-port', '0', '--definitions', definitions]
  const { child, printed, closed } = tabmq(t, '--data-dir', scratch(t), ...flags)
  await until('it is ready or has ended', () => /^ready$/m.test(printed.out) || child.exitCode !== null)
  child.kill()
  await closed
  assert.equal(printed.err.match(/ignored 'x-label'/g)?.length, 1, printed.err)
})

test('a new folder stays empty, so that the next start may choose its brokers', async (t) => {
  const dataDir = scratch(t)
  const flags = ['--port', '0', '--amqp-port', '0', '--definitions', definitionsWith(t, '{')]
  await refusalOf(t, 2, '--data-dir', dataDir, ...flags)
  assert.deepEqual(readdirSync(dataDir), [])

  for (const options of [{ topics: ['a.b', 'a_b'] }, { config: { 'num.partitions': 'many' } }])
    await assert.rejects(open(t, { ...ALONE, dataDir, ...options }), /collides|num\.partitions/)
  assert.equal((await open(t, { brokers: 2, config: {}, dataDir })).brokers().length, 2)
})

test('a refused topic of createCluster stores none of its ACLs', async (t) => {
  const { dataDir, assertUnchanged } = await stored(t, { config: AUTHORIZER })
  const acl = { resourceType: 2, resourceName: 'orders', resourcePatternType: 3, operation: 3, permissionType: 3 }
  const acls = [{ ...acl, principal: 'User:ann', host: '*' }]

  const topics = ['orders:6:compact', 'a.b', 'a_b']
  await assert.rejects(open(t, { ...ALONE, dataDir, acls, topics }), { option: 'topics', message: /collides/ })
  assert.deepEqual((await (await assertUnchanged()).kafka().admin().describeAcls(ANY_ACL)).resources, [])
})

test('ensureTopics changes nothing if one topic is impossible', async (t) => {
  const cluster = await open(t, { ...ALONE, topics: ['orders', 'wide:3'] })
  const admin = cluster.kafka().admin()
  const before = await stateOf(cluster)
  const configEntries = entriesOf({ 'retention.ms': 1000 })
  const onMissingBroker = [0, 1].map((partition) => ({ partition, replicas: [partition * 8 + 1] }))

  for (const impossible of [
    { topic: 'wide', numPartitions: 2 },
    { topic: 'wide', configEntries: entriesOf({ 'retention.ms': 'soon' }) },
    { topic: 'other', replicationFactor: 2 },
    { topic: 'is_new' },
  ]) {
    const topics = [{ topic: 'is.new' }, { topic: 'orders', numPartitions: 2, configEntries }, impossible]
    await assert.rejects(admin.ensureTopics({ topics }), /can't remove|retention\.ms|replication factor|collides/i)
    assert.deepEqual(await stateOf(cluster), before, JSON.stringify(impossible))
  }

  const topics = [{ topic: 'orders', configEntries, replicaAssignment: onMissingBroker }]
  await assert.rejects(admin.ensureTopics({ topics }), { type: 'INVALID_REPLICA_ASSIGNMENT' })
  assert.deepEqual(await stateOf(cluster), before)
})

test('listen imports no definitions if a port is in use', async (t) => {
  const cluster = await open(t, ALONE)
  const busy = await busyPort(t)
  for (const option of ['port', 'amqpPort', 'registryPort'])
    await assert.rejects(cluster.listen({ definitions: queueIn('/'), [option]: busy }), { name: 'TabmqListenError' })
  assert.deepEqual((await (await openQueues(cluster)).api('GET', '/api/definitions')).body.queues, [])
})
