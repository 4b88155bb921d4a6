// Restricted users at each port of a cluster with an authorizer.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { certificate } from '../../../support/network/certificates.mjs'
import { kafka } from '../../../support/compose/projects.mjs'
import { contentsOf, folderWith } from '../../../support/storage/folders.mjs'
import { defer, gateway, kafkajs, open, sendTo, tabmq, until } from '../../../support/node.mjs'
import { client } from '../../../support/queues/queue-ports.mjs'
import { refusalOf } from '../cli/refusal.mjs'
import { GETS_IN, call, start } from './access-tools.mjs'

const STANDARD = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
const AUTHORIZER = { 'authorizer.class.name': STANDARD }
const DENIED = /Topic authorization failed/
const SCHEMA = { schema: '"string"' }
const READ = 3
const WRITE = 4

const allow = (user, operation, resourceName) => ({
  resourceType: 2,
  resourceName,
  resourcePatternType: 3,
  principal: `User:${user}`,
  host: '*',
  operation,
  permissionType: 3,
})
const add = (flags) => `kafka-acls --bootstrap-server k:9092 --add ${flags}`
const scriptOf = (...lines) => ({ image: 'tools', command: ['sh', '-c', lines.join('\n')] })
const hostOf = (url) => new URL(url).host
const statusOf = async (...request) => {
  const response = await call(.../** @type {Parameters<typeof call>} */ (request))
  await response.arrayBuffer()
  return response.status
}

/**
 * A client whose password is `p`.
 * @param {import('node:test').TestContext} t
 * @param {string} addresses as in the table of ports
 * @param {string} [username]
 */
function clientAt(t, addresses, username, options = {}) {
  const sasl = username && { mechanism: /** @type {const} */ ('plain'), username, password: 'p' }
  const app = kafkajs([addresses.split(',')[0]], { sasl, ...options })
  const admin = app.admin()
  const producer = app.producer({ allowAutoTopicCreation: false })
  defer(t, () => Promise.all([admin.disconnect(), producer.disconnect()]))
  return {
    admin,
    topics: async () =>
      (await admin.listTopics()).filter((name) => !/^(_schemas|__transaction_state)$/.test(name)).sort(),
    send: (topic) => producer.connect().then(() => sendTo(producer, topic, 'a value')),
  }
}

/**
 * Fails if a queue client can read the topic `salaries`, or write to it.
 * @param {import('node:test').TestContext} t
 * @param {string} url
 */
async function assertSeparate(t, url) {
  const channel = async () => (await client(t, url)).channel
  await assert.rejects((await channel()).checkQueue('salaries'), /NOT_FOUND/)
  await assert.rejects((await channel()).assertQueue('q', { arguments: { 'x-kafka-topic': 'salaries' } }), /separate/)
  const own = await channel()
  assert.equal((await own.assertQueue('salaries', { arguments: { 'x-queue-type': 'stream' } })).messageCount, 0)
  own.sendToQueue('salaries', Buffer.from('forged'))
  await own.waitForConfirms()
}

test("a file's ACLs hold at Kafka's ports, and no other port is a way around them", async (t) => {
  const environment = {
    KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092,PLAINTEXT://:9094',
    KAFKA_SASL_JAAS_CONFIG: 'a.PlainLoginModule required user_admin="p" user_ann="p";',
    KAFKA_AUTHORIZER_CLASS_NAME: STANDARD,
    KAFKA_SUPER_USERS: 'User:admin',
    KAFKA_CREATE_TOPICS: 'orders:1:1,news:1:1,salaries:1:1',
  }
  const init = scriptOf(
    add('--allow-principal User:ann --producer --topic orders'),
    add('--allow-principal User:ann --operation Read --topic _schemas'),
    add('--allow-principal User:ANONYMOUS --operation Read --topic news'),
  )
  const folder = folderWith(t, {
    'compose.yml': { services: { k: kafka(environment, { ports: ['9092', '9094'] }), init } },
  })
  const ports = ['control', 'registry', 'amqp', 'management'].flatMap((name) => [`--${name}-port`, '0'])
  const { at, rows, printed } = await start(t, '--config-file', folder, '--profile', 'test', ...ports)
  assert.deepEqual(Object.fromEntries(rows.map((row) => [row[0], row[4]])), {
    'Kafka PLAINTEXT': 'yes',
    'Kafka SASL_PLAINTEXT': 'yes',
    AMQP: '-',
    management: '-',
    'schema registry': 'of _schemas',
    control: 'super users only',
  })

  const [admin, ann] = ['admin', 'ann'].map((user) => clientAt(t, at['Kafka SASL_PLAINTEXT'], user))
  const anonymous = clientAt(t, at['Kafka PLAINTEXT'])
  await Promise.all([ann.send('orders'), admin.send('salaries')])
  await assert.rejects(ann.send('salaries'), DENIED)
  await assert.rejects(anonymous.send('news'), DENIED)
  assert.deepEqual([await ann.topics(), await anonymous.topics()], [['orders'], ['news']])
  await until('the refusal is logged', () =>
    /denied User:ANONYMOUS the operation Write on Topic 'news'/.test(printed.err),
  )

  await assertSeparate(t, `amqp://${at.AMQP}`)
  assert.equal((await admin.admin.fetchTopicOffsets('salaries'))[0].high, '1')
  assert.deepEqual(await admin.topics(), ['news', 'orders', 'salaries'])
  assert.equal(await statusOf(at.management, 'guest:guest', 'GET /index.html'), 404)

  const statuses = (address, route, body) =>
    Promise.all(['', 'ann:p', 'admin:p', 'admin:wrong'].map((login) => statusOf(address, login, route, body)))
  const registry = at['schema registry']
  assert.deepEqual(await statuses(registry, 'POST /subjects/a/versions', SCHEMA), [403, 403, 200, 401])
  assert.deepEqual(await statuses(registry, 'POST /subjects/a', SCHEMA), [403, 200, 200, 401])
  assert.deepEqual(await statuses(registry, 'GET /subjects'), [403, 200, 200, 401])
  assert.deepEqual(await statuses(at.control, 'GET /health'), [200, 200, 200, 200])
  assert.deepEqual(await statuses(at.control, 'GET /snapshot'), [401, 403, 200, 401])
  assert.match((await (await call(at.control, 'ann:p', 'GET /snapshot')).json()).error, /^The user must be in super/)

  await admin.admin.createAcls({ acl: [allow('ann', READ, 'salaries')] })
  assert.deepEqual(await ann.topics(), ['orders', 'salaries'])
  assert.deepEqual(await statuses(at.control, 'POST /reset'), [401, 403, 200, 401])
  assert.deepEqual(await ann.topics(), ['orders'])
})

test('listen checks its users at each port, and each refusal is logged once', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const acls = [allow('ann', WRITE, 'orders'), allow('ann', READ, '_schemas')]
  const cluster = await open(t, {
    brokers: 2,
    profile: 'test',
    config: AUTHORIZER,
    topics: ['orders', 'salaries'],
    acls,
  })
  await sendTo(cluster.kafka().producer(), 'salaries', 'secret')
  // The queue server runs before any port is asked for.
  await openQueues(cluster)
  const addresses = await cluster.listen({ users: { ann: 'p' }, amqpPort: 0, managementPort: 0, registryPort: 0 })

  await assertSeparate(t, `amqp://ann:p@${hostOf(addresses.amqpUrl)}`)
  assert.equal((await cluster.kafka().admin().fetchTopicOffsets('salaries'))[0].high, '1')
  assert.equal(await statusOf(hostOf(addresses.managementUrl), 'ann:p', 'GET /index.html'), 404)
  assert.equal(await statusOf(hostOf(addresses.registryUrl), 'ann:p', 'GET /subjects'), 200)
  assert.equal(await statusOf(hostOf(addresses.registryUrl), 'ann:p', 'POST /subjects/a/versions', SCHEMA), 403)

  const ann = clientAt(t, addresses[0], 'ann')
  await ann.send('orders')
  await assert.rejects(ann.admin.deleteTopics({ topics: ['orders'] }), DENIED)
  await assert.rejects(ann.admin.describeGroups(['a\x1b[2J\nb']), /Failed to find group coordinator/)
  const logged = () => warn.mock.calls.map(({ arguments: [text] }) => text.replace(/ \(.*/, ''))
  await until('the last refusal is logged', () => logged().join().includes('Group'))
  // Both brokers were asked about the registry.
  assert.deepEqual(logged().sort(), [
    "tabmq: denied User:ann the operation Delete on Topic 'orders'",
    "tabmq: denied User:ann the operation Describe on Group 'a\ufffd[2J\ufffdb'",
    "tabmq: denied User:ann the operation Write on Topic '_schemas'",
  ])
})

test("a client's certificate gives its principal", async (t) => {
  const [server, ca, stranger] = await Promise.all([certificate(t), certificate(t), certificate(t)])
  const environment = {
    KAFKA_LISTENERS: 'SSL://:1,MAPPED://:2',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'MAPPED:SSL',
    KAFKA_SSL_KEYSTORE_FILENAME: 'server',
    KAFKA_SSL_TRUSTSTORE_FILENAME: 'ca.pem',
    KAFKA_SSL_CLIENT_AUTH: 'requested',
    KAFKA_LISTENER_NAME_MAPPED_SSL_PRINCIPAL_MAPPING_RULES: 'RULE:.*CN=(.*?),O=Acme.*/$$1/L',
    KAFKA_AUTHORIZER_CLASS_NAME: STANDARD,
    KAFKA_CREATE_TOPICS: 'whole:1:1,short:1:1,public:1:1',
  }
  // As Java's X500Principal prints it.
  const name = String.raw`1.2.840.113549.1.9.1=#16056140622e63,CN=José,O=Acme\, Inc.,C=US`
  const init = scriptOf(
    add(`--allow-principal 'User:${name}' --topic whole`),
    add('--allow-principal User:josé --topic short'),
    add('--allow-principal User:ANONYMOUS --topic public'),
  )
  const cwd = folderWith(t, {
    'compose.yml': {
      services: { k: kafka(environment, { ports: ['1', '2'], volumes: ['.:/etc/kafka/secrets'] }), init },
    },
    server: server.key + server.cert,
    ca: ca.key + ca.cert,
    'ca.pem': ca.cert,
    key: stranger.key,
  })
  function signed(subject) {
    const openssl = (words, ...more) => execFileSync('openssl', [...words.split(' '), ...more], { cwd, stdio: 'pipe' })
    openssl('req -new -key key -utf8 -out request -subj', subject)
    openssl('x509 -req -in request -CA ca -CAcreateserial -out signed')
    return { key: stranger.key, cert: readFileSync(join(cwd, 'signed')) }
  }
  const jose = signed('/C=US/O=Acme, Inc./CN=José/emailAddress=a@b.c')

  const { at, printed } = await start(t, '--config-file', cwd)
  const topicsAt = (listener, { key = undefined, cert = undefined }) =>
    clientAt(t, at[`Kafka ${listener}`], undefined, { ssl: { ca: server.cert, key, cert }, retry: { retries: 0 } })
      .topics()
      .catch(() => 'closed')
  const clients = [jose, signed('/CN=other'), {}, stranger]
  assert.deepEqual(await Promise.all(clients.map((one) => topicsAt('SSL', one))), [['whole'], [], ['public'], 'closed'])
  assert.deepEqual(await Promise.all(clients.map((one) => topicsAt('MAPPED', one))), [
    ['short'],
    'closed',
    ['public'],
    'closed',
  ])
  await until('the cause is named', () => /none of ssl.principal.mapping.rules matches CN=other/.test(printed.err))
})

test('another authorizer keeps the ports closed, until --insecure-ports opens them', async (t) => {
  const cluster = await open(t, { brokers: 1, config: { KAFKA_AUTHORIZER_CLASS_NAME: 'com.Opa' } })
  await sendTo(cluster.kafka().producer(), 'orders', 'in this process')
  for (const options of [{}, { users: { a: 'p' }, listeners: [{ protocol: /** @type {const} */ ('SASL_PLAINTEXT') }] }])
    await assert.rejects(cluster.listen(options), /stays closed, because tabmq can't run the authorizer com.Opa/)

  const flags = ['--config', 'authorizer.class.name=com.Opa', '--user', 'a:p', '--host', '0.0.0.0']
  const refused = tabmq(t, '--port', '0', ...flags)
  await refused.closed
  assert.match(refused.printed.err, /stays closed, because .*com.Opa. Use --insecure-ports/)

  const folder = ['--data-dir', folderWith(t, {})]
  flags.push('--config', 'allow.everyone.if.no.acl.found=true')
  const opened = await start(t, ...flags, ...folder, '--insecure-ports', '--topic', 'orders', '--registry-port', '0')
  const { at, printed } = opened
  for (const port of ['Kafka SASL_PLAINTEXT', 'schema registry']) assert.match(at[port], /^127\.0\.0\.1:/, port)
  await clientAt(t, at['Kafka SASL_PLAINTEXT'], 'a').send('orders')
  assert.match(printed.err, /is open without its access rules, for this machine only/)

  // The flag holds for one start.
  await opened.stop()
  const later = await start(t, '--user', 'a:p', ...folder)
  await assert.rejects(
    clientAt(t, later.at['Kafka SASL_PLAINTEXT'], 'a').send('orders'),
    /not authorized|authorization/i,
  )
})

test('attach refuses the rules that listen refuses, and no others', async (t) => {
  const builder = await open(t, { brokers: 1, config: { ...AUTHORIZER, 'principal.builder.class': 'com.Names' } })
  const { url } = await gateway(t, 'attach', '--port', '0')
  await assert.rejects(builder.attach(url()), /the ports stay closed, because .*com.Names/)
  const quoted = await open(t, { brokers: 1, config: { KAFKA_AUTHORIZER_CLASS_NAME: `"${STANDARD}"` } })
  assert.equal((await quoted.attach(url())).length, 1)
})

test("a registry that can't ask the authorizer stays closed", async (t) => {
  const folder = folderWith(t, {
    'compose.yml': {
      services: {
        mq: {
          image: 'rabbitmq:4',
          environment: { RABBITMQ_DEFAULT_USER: 'a', RABBITMQ_DEFAULT_PASS: 'p' },
          ports: ['5672'],
        },
      },
    },
  })
  const flags = ['--config-file', folder, '--config', `authorizer.class.name=${STANDARD}`, '--registry-port', '0']
  const [closed, opened] = await Promise.all([start(t, ...flags), start(t, ...flags, '--brokers', '1')])
  assert.equal(closed.at['schema registry'], 'closed')
  assert.match(closed.printed.err, /only beside Kafka ports, and the file has none. Use --brokers/)
  assert.equal(await statusOf(opened.at['schema registry'], '', 'GET /subjects'), 403)
})

test("a grant that is deleted from a file leaves the data folder, but an authorizer doesn't", async (t) => {
  const folder = folderWith(t, {})
  function flagsWith(environment) {
    const k = kafka({ ...environment, KAFKA_CREATE_TOPICS: 'salaries:1:1' }, { ports: ['9092'] })
    return ['--config-file', folderWith(t, { 'compose.yml': { services: { k } } }), '--data-dir', folder]
  }
  async function topicsWith(environment, ...flags) {
    const run = await start(t, ...flagsWith(environment), ...flags)
    const { topics, admin } = clientAt(t, run.at['Kafka PLAINTEXT'])
    return topics().finally(() => admin.disconnect().then(run.stop))
  }
  const on = { KAFKA_AUTHORIZER_CLASS_NAME: STANDARD }
  const grants = { KAFKA_SUPER_USERS: 'User:ANONYMOUS', KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true' }
  assert.deepEqual(await topicsWith({ ...on, ...grants }), ['salaries'])
  assert.deepEqual(await topicsWith(on), [])

  const before = contentsOf(folder)
  const refusal = await refusalOf(t, 2, '--port', '0', ...flagsWith({}))
  assert.match(
    refusal,
    /the data folder has Kafka's access rules.*--unset-config authorizer.class.name.*--insecure-ports/,
  )
  assert.ok(isDeepStrictEqual(contentsOf(folder), before))

  // One flag holds for its start, and the other for good.
  assert.deepEqual(await topicsWith({}, '--insecure-ports'), ['salaries'])
  assert.deepEqual(await topicsWith({}), [])
  assert.deepEqual(await topicsWith(on), [])
  assert.deepEqual(await topicsWith({}, '--unset-config', 'authorizer.class.name'), ['salaries'])
  assert.deepEqual(await topicsWith({}), ['salaries'])
})

test('the authorizer that a restore has stored holds beside a file without one', async (t) => {
  const source = await open(t, { brokers: 1, config: AUTHORIZER, topics: ['salaries'] })
  const dataDir = folderWith(t, {})
  const target = await open(t, { brokers: 1, config: {}, dataDir })
  await target.restore(await source.snapshot())
  await target.close()

  const compose = folderWith(t, { 'compose.yml': { services: { k: kafka({}, { ports: ['9092'] }) } } })
  for (let starts = 0; starts < 2; starts++) {
    const run = await start(t, '--config-file', compose, '--data-dir', dataDir)
    const { topics, admin } = clientAt(t, run.at['Kafka PLAINTEXT'])
    assert.deepEqual(await topics().finally(() => admin.disconnect().then(run.stop)), [])
  }
})

test("beside a file's unknown authorizer, only the ports without Kafka's data open", { tags: ['more'] }, async (t) => {
  const k = kafka({ KAFKA_AUTHORIZER_CLASS_NAME: 'com.Opa', KAFKA_CREATE_TOPICS: 'salaries:1:1' }, { ports: ['9092'] })
  const folder = folderWith(t, { 'compose.yml': { services: { k, mq: { image: 'rabbitmq:4', ports: ['5672'] } } } })
  const { at } = await start(t, '--config-file', folder, '--control-port', '0', '--registry-port', '0')
  assert.deepEqual([at['Kafka PLAINTEXT'], at['schema registry']], ['closed', 'closed'])
  assert.equal(await GETS_IN.control(at.control, ''), false)
  await assertSeparate(t, `amqp://${at['mq AMQP']}`)
})

test(
  'a data folder keeps its authorizer, also against the queues of an earlier start',
  { tags: ['more'] },
  async (t) => {
    const folder = folderWith(t, {})
    const ports = ['--data-dir', folder, '--amqp-port', '0', '--control-port', '0', '--host', '127.0.0.1']
    const config = ['--config', `authorizer.class.name=${STANDARD}`, '--config', 'super.users=User:admin']
    let run = await start(t, ...ports, '--topic', 'salaries', '--user', 'ann:p')
    const queueClient = () => client(t, `amqp://ann:p@${run.at.AMQP}`)
    await (await queueClient()).channel.assertQueue('copy', { arguments: { 'x-kafka-topic': 'salaries' } })
    await run.stop()
    await (await start(t, ...ports, ...config)).stop()

    run = await start(t, ...ports, '--user', 'ann:p', '--user', 'admin:p')
    await clientAt(t, run.at['Kafka SASL_PLAINTEXT'], 'admin').send('salaries')
    await assert.rejects(clientAt(t, run.at['Kafka SASL_PLAINTEXT'], 'ann').send('salaries'), DENIED)
    await until('the old queue is cut off', () =>
      /no queue or stream can use the topic 'salaries'/.test(run.printed.err),
    )
    assert.equal(await (await queueClient()).channel.get('copy'), false)
    assert.deepEqual(
      await Promise.all(['GET /ready', 'GET /snapshot'].map((route) => statusOf(run.at.control, 'ann:p', route))),
      [200, 403],
    )
  },
)

test("a snapshot's rules hold after --load and at the control port, unless --insecure-ports lifts them", async (t) => {
  const source = await open(t, {
    brokers: 1,
    config: AUTHORIZER,
    topics: ['orders', 'salaries'],
    acls: [allow('ann', WRITE, 'orders')],
  })
  const folder = folderWith(t, {})
  const [zip, data] = ['backup.zip', 'data'].map((name) => join(folder, name))
  const file = await source.snapshot()
  writeFileSync(zip, file)
  const flags = ['--user', 'ann:p', '--data-dir', data, '--load', zip]
  const topicsIn = async (run) => {
    const { topics, admin } = clientAt(t, run.at['Kafka SASL_PLAINTEXT'], 'ann')
    return topics().finally(() => admin.disconnect().then(run.stop))
  }

  const refused = tabmq(t, '--port', '0', ...flags)
  await until('the command has refused', () => refused.child.exitCode !== null)
  await refused.closed
  assert.match(
    refused.printed.err,
    /--load: the snapshot has Kafka's access rules.*authorizer.class.name.*--insecure-ports/,
  )
  assert.deepEqual([refused.child.exitCode, existsSync(data)], [2, false])
  assert.deepEqual(await topicsIn(await start(t, ...flags, '--insecure-ports')), ['orders', 'salaries'])
  assert.deepEqual(await topicsIn(await start(t, ...flags)), ['orders'])

  // Kafka has no port here, but its topics are streams.
  const compose = folderWith(t, { 'compose.yml': { services: { mq: { image: 'rabbitmq:4', ports: ['5672'] } } } })
  async function upload(...more) {
    const { at } = await start(t, '--config-file', compose, '--control-port', '0', ...more)
    return statusOf(at.control, '', 'POST /restore', file.slice().buffer)
  }
  assert.deepEqual([await upload(), await upload('--insecure-ports')], [400, 200])
})

test("a restore keeps RabbitMQ's permissions and topic permissions", async (t) => {
  const source = await open(t, { brokers: 1, config: {} })
  const ann = { user: 'ann', vhost: '/' }
  const definitions = {
    users: [{ name: 'ann', password: 'p', tags: [] }],
    permissions: [{ ...ann, configure: '^$', write: '.*', read: '^$' }],
    topic_permissions: [{ ...ann, exchange: 'amq.topic', write: '^ann', read: '' }],
  }
  await openQueues(source, { definitions })
  const target = await open(t, { brokers: 1, config: {} })
  const { amqpUrl } = await target.listen({ amqpPort: 0 })
  await target.restore(await source.snapshot(), { reset: true })

  const channel = async () => (await client(t, `amqp://ann:p@${hostOf(amqpUrl)}`)).channel
  await assert.rejects((await channel()).assertQueue('q'), /ACCESS_REFUSED/)
  const publishing = await channel()
  publishing.publish('amq.topic', 'bob', Buffer.from('a value'))
  await assert.rejects(publishing.waitForConfirms(), /channel closed/)
})

test(
  'User:ANONYMOUS as a super user opens the control port only beside a listener without a login',
  { tags: ['more'] },
  async (t) => {
    const flags = [
      '--config',
      `authorizer.class.name=${STANDARD}`,
      '--config',
      'super.users=User:ANONYMOUS',
      '--control-port',
      '0',
    ]
    const [anonymous, secured] = await Promise.all([start(t, ...flags), start(t, ...flags, '--user', 'ann:p')])
    assert.equal(await GETS_IN.control(anonymous.at.control, ''), true)
    assert.equal(await GETS_IN.control(secured.at.control, 'ann:p'), false)
    assert.match(secured.printed.err, /the control port serves only \/ready and \/health/)
  },
)

test('a start counts the ACLs that the file has lost, and a wait at the control port names a refusal', async (t) => {
  const k = kafka({ KAFKA_AUTHORIZER_CLASS_NAME: STANDARD, KAFKA_SUPER_USERS: 'User:admin' }, { ports: ['9092'] })
  const flags = ['--data-dir', folderWith(t, {}), '--control-port', '0', '--user', 'admin:p', '--user', 'ann:p']
  const startWith = (...topics) => {
    const init = scriptOf(...topics.map((topic) => add(`--allow-principal User:ann --operation Read --topic ${topic}`)))
    return start(t, '--config-file', folderWith(t, { 'compose.yml': { services: { k, init } } }), ...flags)
  }
  const first = await startWith('orders', 'salaries')
  assert.doesNotMatch(first.printed.out, /further ACLs/)
  await first.stop()

  const { at, printed } = await startWith('orders')
  assert.match(printed.out, /ACLs from the file: 1\nfurther ACLs in the data folder, which also apply: 1\n/)
  const address = Object.entries(at).find(([name]) => name.startsWith('Kafka'))?.[1]
  await assert.rejects(clientAt(t, address, 'ann').send('news'), DENIED)
  await until('the timeout names the refusal', async () => {
    const response = await call(at.control, 'admin:p', 'POST /wait-for', { group: 'g', timeout: 100 })
    return /denied User:ann the operation Describe on Topic 'news'/.test((await response.json()).error)
  })
})
