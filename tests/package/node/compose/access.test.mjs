// Who gets in at each port of a compose file, and whose data they reach.
import assert from 'node:assert/strict'
import { pbkdf2Sync } from 'node:crypto'
import { once } from 'node:events'
import { rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import amqplib from 'amqplib'
import { queueAccess } from '../../../../www/sdk/node/access.js'
import { checkUnused } from '../../../../www/sdk/node/ports/bind.js'
import { certificate } from '../../../support/network/certificates.mjs'
import { defer, fetchRequest, kafkajs, open, sendTo, socketTo, tabmq, until } from '../../../support/node.mjs'
import { client, takenPort } from '../../../support/queues/queue-ports.mjs'
import { GETS_IN, askingAt, call, hex, start } from './access-tools.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { kafka } from '../../../support/compose/projects.mjs'
import { withServices } from './tools.mjs'

/** It stands for an address that other machines reach. Only Linux has it without a setup. */
const OUTSIDE = '127.0.0.2'
const KAFKA = 'kim:k-secret'
const RABBIT = 'rob:r-secret'
const JMS = 'jo:j-secret'
const FLAG = 'flo:f-secret'
const GUEST = ['', 'guest:guest']
const ANYBODY = [...GUEST, KAFKA, RABBIT, JMS, FLAG, 'kim:wrong', 'rob:wrong', 'jo:wrong', 'flo:wrong']

const FILES = {
  'users.json': {
    users: [{ name: 'rob', password: 'r-secret', tags: 'administrator' }],
    permissions: [{ user: 'rob', vhost: '/', configure: '.*', write: '.*', read: '.*' }],
  },
  'conf/activemq.xml': '<broker><plugins><jaasAuthenticationPlugin configuration="activemq"/></plugins></broker>',
  'conf/users.properties': 'jo=j-secret\n',
}
const SASL = { KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092', KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN' }
const KIM = { ...SASL, KAFKA_SASL_JAAS_CONFIG: 'PlainLoginModule required user_kim="k-secret";' }
const ROB = { RABBITMQ_DEFAULT_USER: 'rob', RABBITMQ_DEFAULT_PASS: 'r-secret' }
const k = (environment = {}, ports = ['9092']) => kafka(environment, { ports })
const mq = (environment = {}, more = {}) => ({
  image: 'rabbitmq:4',
  ports: ['5672', '15672', '61613', '15674'],
  environment,
  ...more,
})
const jms = (more = {}) => ({ image: 'apache/activemq-classic', ports: ['61616', '61613', '61614', '5672'], ...more })
const DEFINED = { volumes: ['./users.json:/etc/rabbitmq/definitions.json'] }
const UNREADABLE = { k: k(SASL), mq: mq({ RABBITMQ_DEFAULT_PASS_FILE: '/run/secrets/missing' }) }

/**
 * `admits`: the logins that get in, by the beginning of a port's name; null if it is closed. `local`: the ports that
 * `--host` must not expose, besides those that it never does. `outside`: what differs with `--host`.
 * @type {Record<string, { services?: object, flags?: string[], admits: Record<string, string[] | null>,
 *   outside?: Record<string, string[]>, local?: RegExp, warns?: RegExp }>}
 */
const SETUPS = {
  'no logins': {
    services: { k: k(), mq: mq(), jms: jms() },
    admits: { Kafka: [''], 'mq management': ['guest:guest'], mq: GUEST, jms: ANYBODY, control: ANYBODY },
  },
  "RabbitMQ's password beside open services": {
    services: { k: k(), jms: jms(), mq: mq(ROB) },
    admits: { Kafka: [''], mq: [RABBIT], jms: ANYBODY, control: [RABBIT] },
  },
  "SASL and RabbitMQ's definitions": {
    services: { k: k(KIM), mq: mq({}, DEFINED) },
    admits: { Kafka: [KAFKA], mq: [RABBIT], control: [] },
    warns: /the control port .*--user/,
  },
  'only RabbitMQ, with the ports of flags': {
    services: { mq: mq(ROB) },
    flags: ['--amqp-port', '0', '--openwire-port', '0', '--activemq-amqp-port', '0', '--stomp-dialect', 'activemq'],
    admits: { mq: [RABBIT], OpenWire: [RABBIT], 'AMQP 1.0': [RABBIT], control: [RABBIT] },
    warns: /--amqp-port refuses guest/,
  },
  "ActiveMQ's JAAS, with the ports of flags": {
    services: { jms: jms({ volumes: ['./conf:/opt/apache-activemq/conf'] }) },
    flags: ['--amqp-port', '0', '--management-port', '0'],
    admits: { jms: [JMS], AMQP: [JMS], management: [JMS], control: [JMS] },
  },
  'private ports': {
    services: {
      k: k({ ...KIM, KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092,PLAINTEXT://:9094' }, ['9092', '127.0.0.1::9094']),
      mq: mq({}, { ports: ['127.0.0.1::5672', '61613'] }),
      jms: jms({ ports: [] }),
    },
    admits: { 'Kafka SASL': [KAFKA], 'Kafka PLAINTEXT': [''], mq: GUEST, jms: ANYBODY, control: ANYBODY },
    local: /Kafka PLAINTEXT|AMQP|jms/,
  },
  "Kafka's users are unreadable": {
    services: { k: k(SASL), mq: mq(ROB) },
    admits: { Kafka: null, mq: [RABBIT], control: [] },
    warns: /stays closed/,
  },
  'unreadable users with --insecure-ports': {
    services: UNREADABLE,
    flags: ['--insecure-ports'],
    admits: { Kafka: [''], 'mq management': ['guest:guest'], mq: GUEST, control: ANYBODY },
    local: /./,
    warns: /mq is open without a login/,
  },
  'unreadable users with --user': {
    services: { ...UNREADABLE, jms: jms() },
    flags: ['--user', 'flo'],
    admits: { Kafka: [FLAG], mq: [FLAG], jms: [FLAG], control: [FLAG] },
  },
  '--definitions with users': {
    services: { k: k() },
    flags: ['--definitions', 'users.json', '--amqp-port', '0', '--stomp-port', '0'],
    admits: { Kafka: [''], AMQP: [...GUEST, RABBIT], STOMP: ANYBODY, control: ANYBODY },
    outside: { AMQP: [RABBIT], STOMP: [RABBIT] },
  },
}
process.env.TABMQ_PASSWORD = 'f-secret'

for (const [title, { services, flags = [], admits, outside, local, warns }] of Object.entries(SETUPS))
  for (const host of process.platform === 'linux' ? [undefined, OUTSIDE] : [undefined])
    test(
      `each port admits only its own users: ${title}, ${host ? 'with' : 'without'} --host`,
      { tags: host ? [] : ['more'] },
      async (t) => {
        const folder = folderWith(t, { 'compose.yml': { services }, ...FILES })
        const given = [
          ...flags.map((flag) => (flag in FILES ? join(folder, flag) : flag)),
          ...(host ? ['--host', host] : []),
        ]
        const { rows, at, printed } = await start(t, '--config-file', folder, '--control-port', '0', '--ui', ...given)
        const expected = { ...admits, ...(host && outside), page: [] }
        const keyOf = (name) => Object.keys(expected).find((key) => name.startsWith(key))
        assert.deepEqual(new Set(rows.map(([name]) => keyOf(name))), new Set(Object.keys(expected)), printed.out)
        const checks = rows.map(async ([name, address, login]) => {
          const logins = expected[keyOf(name)]
          if (!logins) return assert.equal(address, 'closed', name)
          const isLocal = /management|control|page/.test(name) || local?.test(name)
          assert.equal(address.split(':')[0], (!isLocal && host) || '127.0.0.1', name)
          const getsIn = GETS_IN[Object.keys(GETS_IN).find((kind) => name.includes(kind))]
          const results = await Promise.all(ANYBODY.map((one) => getsIn(address, one)))
          assert.deepEqual({ [name]: ANYBODY.filter((_, index) => results[index]) }, { [name]: logins })
          assert.equal(
            /^(none|guest)$/.test(login),
            GUEST.some((one) => logins.includes(one)),
            `${name}: ${login}`,
          )
        })
        await Promise.all(checks)
        assert.ok(await GETS_IN.page(at.page, /join=(\w+)/.exec(printed.out)[1]))
        assert.equal((await call(at.control, '', 'GET /ready')).ok, !flags.includes('--user'))
        if (warns) await until(`a warning matches ${warns}`, () => warns.test(printed.err))
        assert.doesNotMatch(printed.out + printed.err, /-secret/)
      },
    )

test("a queue service whose login or TLS can't be enforced stays closed, and the cause is named", (t) => {
  const conf = (text, ports = ['5672']) => [mq({}, { ports, volumes: ['./file:/etc/rabbitmq/rabbitmq.conf'] }), text]
  const xml = (text) => [jms({ volumes: ['./file:/opt/conf/activemq.xml'] }), `<broker>${text}</broker>`]
  for (const [cause, service, file = ''] of /** @type {[RegExp, object, string?][]} */ ([
    [/RABBITMQ_DEFAULT_PASS_FILE.*--user/, UNREADABLE.mq],
    [/RABBITMQ_DEFAULT_PASS is empty/, mq({ RABBITMQ_DEFAULT_PASS: '${UNSET}' })],
    [/env_file/, mq({}, { env_file: 'missing.env' })],
    [/rabbitmq.conf is not mounted/, mq({}, { volumes: ['./missing:/etc/rabbitmq/rabbitmq.conf'] })],
    [
      /change_password/,
      mq({}, { command: ['sh', '-c', 'rabbitmq-server & rabbitmqctl change_password guest "$$(vault read)"'] }),
    ],
    [/definitions \/d.json/, ...conf('load_definitions = /d.json')],
    [/default_username/, ...conf('default_username = rob')],
    [/load_definition\b/, ...conf('load_definition = /d.json')],
    [/auth_backends/, ...conf('auth_backends.1 = ldap')],
    [/auth_backends/, ...conf('auth_backends.1.authn = internal\nauth_backends.1.authz = http')],
    [/auth_mechanisms \(EXTERNAL\)/, ...conf('auth_mechanisms.1 = EXTERNAL')],
    [
      /the TLS port for amqp of service stays closed.*certfile.*--tls-cert/,
      ...conf('listeners.tcp = none', ['5671', '5672']),
    ],
    [/certfile/, ...conf('listeners.ssl.default = 5672')],
    [/jaasAuthenticationPlugin/, ...xml('<amq:jaasAuthenticationPlugin/>')],
    [/jaasCertificate/, ...xml('<jaasCertificateAuthenticationPlugin/>')],
    [/readable password/, ...xml("<authenticationUser username='a' password='${a.password}'/>")],
    [/anonymous/, ...xml('<simpleAuthenticationPlugin anonymousAccessAllowed="true"/><authorizationPlugin/>')],
    [/keystores/, ...xml('<transportConnector uri="ssl://0.0.0.0:61616"/>')],
    [/keystores/, ...xml('<acceptor name="a">tcp://0.0.0.0:61616?sslEnabled=true</acceptor>')],
    [/activemq.xml is missing/, jms({ volumes: ['./missing:/opt/conf/activemq.xml'] })],
    [/ARTEMIS_USER/, jms({ image: 'apache/activemq-artemis', environment: { ARTEMIS_USER: 'a' } })],
  ])) {
    const plan = withServices(t, { service }, { file }, { isExposed: true })
    assert.doesNotMatch(plan.warnings.join(), /no effect.*auth_/)
    const [one] = plan.queueServices
    const decided = (insecure) =>
      one.ports.flatMap((ports) =>
        Object.keys(ports.addresses).map((kind) =>
          queueAccess(plan, { host: OUTSIDE, insecure }).port(one, ports, /** @type {'amqp'} */ (kind)),
        ),
      )
    assert.match(String(decided(false)[0].warning), cause)
    assert.ok(
      decided(false).every(({ isOpen }) => !isOpen),
      String(cause),
    )
    assert.ok(
      decided(true).every(({ isOpen, host }) => isOpen && host === '127.0.0.1'),
      String(cause),
    )
  }
  const [service, file] = xml('<compositeQueue name="a"/>')
  assert.match(withServices(t, { service }, { file }).warnings.join(), /no effect here: compositeQueue/)
})

test('a service does without a missing file only if it shows no login, and only for this machine', (t) => {
  const gone = (target) => ({ volumes: [`./gone:${target}`] })
  const common = [{ env_file: 'gone' }, { build: './gone' }, { extends: { file: 'gone', service: 's' } }]
  function outcome(s, isExposed) {
    const { brokers, queueServices, warnings } = withServices(t, { s }, {}, { isExposed })
    const causes = queueServices[0]?.doubts ?? [...brokers[0].demands.values()][0].unmet
    return causes.length > 0 ? 'closed' : /missing/.test(warnings.join()) ? 'warned' : 'open'
  }
  for (const [service, environment, ...own] of /** @type {object[][]} */ ([
    [k(), KIM, gone('/mnt/shared/config/server.properties')],
    [
      mq(),
      { RABBITMQ_DEFAULT_USER: 'rob' },
      gone('/etc/rabbitmq/rabbitmq.conf'),
      { ...gone('/a.sh'), command: '/a.sh' },
    ],
    [jms(), { ACTIVEMQ_USERNAME: 'jo', ACTIVEMQ_PASSWORD: 'p' }, gone('/opt/activemq/conf')],
  ]))
    for (const keys of [...common, ...own]) {
      const s = { ...service, ...keys }
      const outcomes = [outcome(s, false), outcome(s, true), outcome({ ...s, environment }, false)]
      assert.deepEqual(outcomes, ['warned', 'closed', 'closed'], JSON.stringify(s))
    }
  for (const keys of [{ volumes: ['named:/opt/activemq/conf'] }, { env_file: [{ path: 'gone', required: false }] }])
    assert.equal(outcome(jms(keys), true), 'open')
  assert.equal(outcome({ ...k(), env_file: 'gone', ...gone('/etc/kafka/jaas.conf') }, false), 'closed')
})

test(
  "listen's definitions with users leave guest only on loopback",
  { skip: process.platform !== 'linux' },
  async (t) => {
    const cluster = await open(t, { brokers: 1, config: {} })
    const addresses = await cluster.listen({ host: OUTSIDE, definitions: FILES['users.json'] })
    for (const login of [...GUEST, RABBIT])
      assert.equal(await GETS_IN.AMQP(new URL(addresses.amqpUrl).host, login), login === RABBIT, login)
    const admin = kafkajs([...addresses]).admin()
    defer(t, () => admin.disconnect())
    assert.ok(!(await admin.listTopics()).includes('__queues'))
  },
)

test("the control port follows the changes of a file's SCRAM users, also without brokers and after a restart", async (t) => {
  const add = (name) => ({
    image: 'tools',
    command: `kafka-configs --alter --user ${name} --add-config SCRAM-SHA-512=[password=old]`,
  })
  const services = { k: k(KIM), a: add('a'), b: add('b') }
  const folder = folderWith(t, { 'compose.yml': { services } })
  const up = () => start(t, '--config-file', folder, '--data-dir', join(folder, 'data'), '--control-port', '0')
  let run = await up()
  const statusOf = async (login, route) => (await call(run.at.control, login, route)).status
  async function assertOnly(...right) {
    for (const login of ['a:old', 'b:old', 'b:new', 'b:', KAFKA])
      assert.equal(await statusOf(login, 'GET /nothing'), [KAFKA, ...right].includes(login) ? 404 : 401, login)
  }
  await assertOnly('a:old', 'b:old')

  // SaslHandshake and SaslAuthenticate. AlterUserScramCredentials then deletes a, and gives b another password.
  const ask = askingAt(t, run.at['Kafka SASL_PLAINTEXT'])
  await ask(17, 1, `0005 ${hex('PLAIN')}`)
  await ask(36, 0, `0000000d ${hex('\0kim\0k-secret')}`)
  const salted = pbkdf2Sync('new', 's', 4096, 64, 'sha512').toString('hex')
  await ask(51, 0, `00 02 02${hex('a')} 02 00 02 02${hex('b')} 02 00001000 02${hex('s')} 41${salted} 00 00`)
  for (const action of ['kill', 'start']) {
    assert.equal(await statusOf('b:new', `POST /brokers/1/${action}`), 200, action)
    await assertOnly('b:new')
  }
  await run.stop()
  run = await up()
  await assertOnly('b:new')
})

test("a pattern, a fetch session and DescribeLogDirs don't reveal the queues' topic", async (t) => {
  const services = { k: k({ KAFKA_CREATE_TOPICS: 'events:1:1' }), mq: mq(ROB) }
  const { at } = await start(t, '--config-file', folderWith(t, { 'compose.yml': { services } }))
  const ask = askingAt(t, at['Kafka PLAINTEXT'])
  const namesIn = (response) => ['events', '__queues'].filter((name) => response.includes(name))
  assert.deepEqual(namesIn(await ask(35, 1, 'ffffffff')), ['events'])

  const partition = (topic) => `00000001 000${topic.length}${hex(topic)} 00000001 ${'00'.repeat(20)} 00100000`
  const fetch = (session, epoch, topics) =>
    ask(1, 7, `ffffffff 00000000 00000000 00100000 00 ${session} 0000000${epoch} ${topics} 00000000`)
  const session = (await fetch('00000000', 0, partition('events'))).toString('hex', 6, 10)
  assert.notEqual(session, '00000000')
  // The partition stays in the session, and each later fetch is refused too.
  for (const [at, topics] of [partition('__queues'), '00000000'].entries()) {
    const refusal = await fetch(session, at + 1, topics)
    assert.equal(refusal.readInt16BE(refusal.indexOf('__queues') + 16), 29, 'TOPIC_AUTHORIZATION_FAILED')
  }

  // FindCoordinator, and a ConsumerGroupHeartbeat that joins. Its response has the number of topics plus 1 at byte 19.
  const topics = await until('the member has an assignment', async () => {
    await ask(10, 0, `0001${hex('g')}`)
    const response = await ask(
      68,
      1,
      `00 02${hex('g')} 02${hex('m')} 00000000 00 00 0000ffff 01 10${hex('events|__queues')} 00 01 00`,
    )
    return response.readInt16BE(5) === 0 && response[18] === 1 && response[19] - 1
  })
  assert.equal(topics, 1)
  assert.doesNotMatch(String(await ask(69, 0, `00 02 02${hex('g')} 00 00`)), /[^|]__queues/, 'ConsumerGroupDescribe')
})

test('a RabbitMQ service has guest only if RabbitMQ would', (t) => {
  const running = (script) => mq({}, { command: ['sh', '-c', `rabbitmq-server & rabbitmqctl ${script}`] })
  const guest = {
    name: 'guest',
    password_hash: 'c2FsdDRwMuw4kgNZhm0cEYx1m4NAR6BCdplxDdFbnDjbRIKq',
    tags: ['administrator'],
  }
  for (const [hasGuest, service, users = []] of [
    [true, mq({}, DEFINED)],
    [true, mq({}, DEFINED), [guest]],
    [false, mq({}, DEFINED), [{ name: 'guest', password: 'other' }]],
    [false, mq({ RABBITMQ_DEFAULT_PASS: 'other' })],
    [true, running('add_user a b')],
    [false, running('add_user a b; rabbitmqctl delete_user guest')],
    [false, running('change_password guest other')],
  ]) {
    const [{ admitsGuest, login, doubts }] = withServices(t, { service }, { 'users.json': { users } }).queueServices
    assert.deepEqual([admitsGuest, !login, doubts], [hasGuest, hasGuest, []], JSON.stringify([service, users]))
  }
})

test('management.load_definitions keeps guest only before RabbitMQ 3.10.3, and only for this machine', (t) => {
  const image = 'rabbitmq:3.8-management'
  const PLUGIN = 'management.load_definitions = /d.json\n'
  const volumes = ['./users.json:/d.json', './conf:/etc/rabbitmq/rabbitmq.conf']
  const environment = { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '-rabbitmq_management load_definitions "/d.json"' }
  for (const [hasGuest, conf, more, users = []] of /** @type {[boolean, string, object?, object[]?][]} */ ([
    [true, PLUGIN],
    [true, '', { environment }],
    [true, PLUGIN, { image: 'rabbitmq:3.10.2' }],
    [false, PLUGIN, { image: 'rabbitmq:3.10' }],
    [false, PLUGIN, { image: 'rabbitmq:3-management' }],
    [false, PLUGIN, { image: 'rabbitmq' }],
    [false, 'load_definitions = /d.json'],
    [false, `${PLUGIN}definitions.local.path = /d.json`],
    [false, `${PLUGIN}default_user = app\ndefault_pass = own`],
    [false, PLUGIN, {}, [{ name: 'guest', password: 'other' }]],
    [false, PLUGIN, { command: ['sh', '-c', 'rabbitmq-server & rabbitmqctl delete_user guest'] }],
    [false, PLUGIN, { command: ['sh', '-c', 'rabbitmq-server & rabbitmqctl change_password guest other'] }],
  ])) {
    const files = { 'users.json': { users: [...FILES['users.json'].users, ...users] }, conf }
    const { queueServices } = withServices(t, { service: mq({}, { image, volumes, ...more }) }, files)
    assert.equal(queueServices[0].admitsGuest, hasGuest, JSON.stringify([conf, more]))
  }
  const files = { 'users.json': FILES['users.json'], conf: PLUGIN }
  const { queueServices, warnings } = withServices(t, { service: mq({}, { image, volumes }) }, files, {
    isExposed: true,
  })
  assert.deepEqual([queueServices[0].admitsGuest, Boolean(queueServices[0].login)], [false, true])
  assert.match(warnings.join(), /has no user guest, because --host/)
})

test('definitions with users shut guest out, also if the data folder has guest', async (t) => {
  const volumes = ['./users.json:/d.json', './conf:/etc/rabbitmq/rabbitmq.conf']
  const folder = folderWith(t, {
    'old.yml': { services: { mq: mq({}, { volumes, image: 'rabbitmq:3.8' }) } },
    'new.yml': { services: { mq: mq({}, { volumes }) } },
    'users.json': FILES['users.json'],
    conf: 'management.load_definitions = /d.json',
  })
  for (const file of ['old.yml', 'new.yml']) {
    const { at, stop } = await start(t, '--config-file', join(folder, file), '--data-dir', join(folder, 'data'))
    for (const kind of ['AMQP', 'management']) {
      assert.equal(await GETS_IN[kind](at[`mq ${kind}`], 'guest:guest'), file === 'old.yml', `${kind} of ${file}`)
      assert.equal(await GETS_IN[kind](at[`mq ${kind}`], RABBIT), true)
    }
    await stop()
  }
})

test("Kafka's ports and a RabbitMQ with a password don't reach each other's data, also in an older folder", async (t) => {
  const services = { k: k({ KAFKA_CREATE_TOPICS: 'events:1:1,bridged:1:1' }), mq: mq() }
  const folder = folderWith(t, { 'open.yml': { services }, 'compose.yml': { services: { ...services, mq: mq(ROB) } } })
  const up = (file) =>
    start(t, '--config-file', join(folder, file), '--data-dir', join(folder, 'data'), '--control-port', '0')
  const channelAt = async ({ at }, login = RABBIT) => (await client(t, `amqp://${login}@${at['mq AMQP']}`)).channel
  async function fill(channel, stream) {
    await channel.assertQueue(stream, { arguments: { 'x-queue-type': 'stream' } })
    channel.sendToQueue(stream, Buffer.from(`private ${stream}`))
    await channel.waitForConfirms()
  }
  async function assertStreams(run) {
    const channel = await channelAt(run)
    await channel.prefetch(1)
    for (const stream of ['old', 'events']) {
      const first = await new Promise((resolve, reject) =>
        channel.consume(stream, resolve, { arguments: { 'x-stream-offset': 'first' } }).catch(reject),
      )
      assert.equal(String(first.content), `private ${stream}`)
    }
  }
  const shared = await up('open.yml')
  for (const stream of ['old', 'bridged']) await fill(await channelAt(shared, 'guest:guest'), stream)
  assert.deepEqual(await shared.stop(), [0, null])

  const run = await up('compose.yml')
  const address = run.at['Kafka PLAINTEXT']
  const admin = kafkajs([address]).admin()
  const producer = kafkajs([address]).producer()
  defer(t, () => Promise.all([admin.disconnect(), producer.disconnect()]))
  await producer.connect()
  await sendTo(producer, 'events', 'of Kafka')
  await assert.rejects(channelAt(run, 'guest:guest'), /ACCESS.REFUSED/)
  await assert.rejects((await channelAt(run)).checkQueue('events'), /NOT.FOUND/)
  await assert.rejects(
    (await channelAt(run)).assertQueue('q', { arguments: { 'x-kafka-topic': 'events' } }),
    /separate/,
  )
  await assert.rejects(fill(await channelAt(run), 'bridged'), /nacked/)
  await fill(await channelAt(run), 'events')
  async function assertSeparate() {
    await assertStreams(run)
    const topics = await until('the broker answers', () => admin.listTopics().catch(() => undefined))
    assert.deepEqual(topics.filter((name) => !/^__(consumer|transaction)/.test(name)).sort(), ['bridged', 'events'])
    for (const topic of ['__queues', 'old']) {
      await assert.rejects(admin.deleteTopics({ topics: [topic] }), { type: 'TOPIC_AUTHORIZATION_FAILED' })
      const socket = socketTo(address)
      socket.write(fetchRequest(topic, 1 << 20))
      const [response] = await once(socket, 'data').finally(() => socket.destroy())
      assert.equal(response.readInt16BE(26 + topic.length), 29, 'TOPIC_AUTHORIZATION_FAILED')
    }
    await assert.rejects(admin.fetchTopicMetadata({ topics: ['__queues'] }), { type: 'TOPIC_AUTHORIZATION_FAILED' })
  }
  await assertSeparate()

  async function control(route, body) {
    const response = await call(run.at.control, RABBIT, route, body)
    return response.ok ? response.arrayBuffer() : assert.fail(`${route}: ${await response.text()}`)
  }
  const snapshot = await control('GET /snapshot')
  await control('POST /brokers/1/kill')
  await control('POST /reset')
  await admin.deleteTopics({ topics: ['events', 'bridged'] })
  await control('POST /restore', snapshot)
  await assertSeparate()
  await run.stop()
  await assertStreams(await up('open.yml'))
})

test("the inspector doesn't show a Kafka with SASL to RabbitMQ's users", async (t) => {
  const { at } = await start(
    t,
    '--config-file',
    folderWith(t, { 'compose.yml': { services: { k: k(KIM), mq: mq() } } }),
  )
  assert.equal((await call(at['mq management'], 'guest:guest', 'GET /index.html')).status, 404)
})

test("the default user's change and deletion last until the file gives it another password", async (t) => {
  const folder = folderWith(t, {
    'compose.yml': { services: { mq: mq(ROB) } },
    'next.yml': { services: { mq: mq({ ...ROB, RABBITMQ_DEFAULT_PASS: 'next' }) } },
  })
  const up = (file) => start(t, '--config-file', join(folder, file), '--data-dir', join(folder, 'data'))
  let run = await up('compose.yml')
  async function assertOnly(right, file = 'compose.yml') {
    for (const login of [RABBIT, 'rob:changed', 'rob:next'])
      assert.equal(await GETS_IN.AMQP(run.at['mq AMQP'], login), login === right, login)
    await run.stop()
    run = await up(file)
  }
  // A folder of 0.4.0 has no list of users, and an unchanged password keeps its hash.
  const stored = async () => (await call(run.at['mq management'], RABBIT, 'GET /api/users/rob')).json()
  const first = await stored()
  rmSync(join(folder, 'data', 'file-users-1.txt'))
  await assertOnly(RABBIT)
  assert.deepEqual(await stored(), first)
  await call(run.at['mq management'], RABBIT, 'PUT /api/users/rob', { password: 'changed', tags: 'administrator' })
  await assertOnly('rob:changed')
  assert.deepEqual(await Promise.all([RABBIT, 'rob:changed'].map((login) => GETS_IN.AMQP(run.at['mq AMQP'], login))), [
    false,
    true,
  ])
  await call(run.at['mq management'], 'rob:changed', 'DELETE /api/users/rob')
  await assertOnly(undefined)
  await assertOnly(undefined, 'next.yml')
  assert.ok(await GETS_IN.AMQP(run.at['mq AMQP'], 'rob:next'))
  // As after --load, nothing tells which password is newer.
  rmSync(join(folder, 'data', 'file-users-1.txt'))
  await assertOnly('rob:next')
  await until('it warns', () => run.printed.err.includes('replaces the stored one of the user rob'))
})

test('a RabbitMQ with only TLS gets no plain port, and checks client certificates', async (t) => {
  const [server, own, other] = await Promise.all([certificate(t), certificate(t), certificate(t)])
  const options = [
    'certfile = /c/cert',
    'keyfile = /c/key',
    'cacertfile = /c/ca',
    'verify = verify_peer',
    'fail_if_no_peer_cert = true',
  ]
  const folder = folderWith(t, {
    'compose.yml': { services: { mq: mq({}, { ports: ['5671'], volumes: ['.:/c', '.:/etc/rabbitmq'] }) } },
    'rabbitmq.conf': ['listeners.tcp = none\nlisteners.ssl.default = 5671', ...options].join('\nssl_options.'),
    cert: server.cert,
    key: server.key,
    ca: own.cert,
  })
  const { rows, at } = await start(t, '--config-file', folder)
  assert.deepEqual(rows, [['mq AMQP', at['mq AMQP'], 'guest', 'with client certificates']])
  const connect = (pair) => amqplib.connect(`amqps://${at['mq AMQP']}`, { ca: server.cert, ...pair })
  await (await connect(own)).close()
  for (const pair of [{}, other])
    await assert.rejects(connect(pair), /alert certificate required|Socket closed abruptly|ECONNRESET|EPIPE/)
})

test('the command ends if no port opens, or if the definitions are too large', async (t) => {
  const folder = folderWith(t, { 'compose.yml': { services: { mq: UNREADABLE.mq } }, 'large.json': '' })
  truncateSync(join(folder, 'large.json'), 2 ** 30)
  for (const [flags, message] of /** @type {const} */ ([
    [['--config-file', folder], /mq stays closed[^]*no port is open/],
    [['--definitions', join(folder, 'large.json')], /--definitions: .*more than 33554432 bytes/],
  ])) {
    const { printed, closed } = tabmq(t, '--port', '0', ...flags)
    assert.deepEqual(await closed, [2, null])
    assert.match(printed.err, message)
  }
})

test('on macOS and Windows, a port at which another program answers counts as in use', async (t) => {
  const port = Number(await takenPort(t))
  await until('it is refused', () =>
    checkUnused('127.0.0.1', port, 'darwin').catch(({ code }) => code === 'EADDRINUSE'),
  )
})

test("a script that is mounted over an image's entrypoint sets its logins", (t) => {
  const service = { image: 'redpandadata/redpanda', ports: ['9092:9092'], volumes: ['./file:/entrypoint.sh'] }
  const file = 'rpk redpanda start &\nrpk cluster config set enable_sasl true\nrpk security user create ann -p secret'
  const plan = withServices(t, { service }, { file })
  assert.deepEqual([plan.kafkaHasLogin, plan.users], [true, { ann: 'secret' }])
})
