// `npx tabmq --config-file compose.yml`, with real clients.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { test } from 'node:test'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { certificate } from '../../../support/network/certificates.mjs'
import { defer, freePorts, kafkajs, sendTo, tabmq, until } from '../../../support/node.mjs'
import { Stomp } from '../../../support/queues/stomp.mjs'
import { configsOf } from '../../../support/options.mjs'
import { refusalOf } from '../cli/refusal.mjs'
import { client, takenPort } from '../../../support/queues/queue-ports.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { kafka } from '../../../support/compose/projects.mjs'

/**
 * Runs the command until it has printed everything.
 * @param {import('node:test').TestContext} t
 * @param {string[]} flags
 */
async function up(t, ...flags) {
  const command = tabmq(t, ...flags)
  const { printed, child } = command
  await until('the command is ready', () => printed.out.includes('Ctrl-C ends') || child.exitCode !== null)
  assert.equal(child.exitCode, null, printed.err)
  const brokers = [...printed.out.matchAll(/^broker \d is at (\S+)$/gm)].map(([, address]) => address)
  return {
    ...command,
    brokers,
    lines: printed.out
      .split('\nready\n')[0]
      .split('\n')
      .filter((line) => !line.startsWith('  ')),
  }
}

/**
 * @param {import('node:test').TestContext} t
 * @param {Parameters<typeof connectKafka>[0]} options
 */
async function adminOf(t, options) {
  const connected = await connectKafka(options)
  defer(t, () => connected.close())
  return connected.admin()
}

test('a compose file gives its brokers, ports, topics, users and queues', async (t) => {
  const marker = join(folderWith(t, {}), 'ran')
  const first = await freePorts(9)
  const [a, b, secureA, secureB, amqp, http, stomp, jms, activemqStomp] = Array.from(
    { length: 9 },
    (_, at) => first + at,
  )
  const broker = (id, port, secure) => `
  kafka-${id}:
    image: confluentinc/cp-kafka:7.8.0
    ports: ["${port}:9092", "0.0.0.0:${secure}:9094"]
    env_file: kafka.env
    environment:
      KAFKA_NODE_ID: ${id}
      KAFKA_LISTENERS: PLAINTEXT://:9092,SASL_PLAINTEXT://:9094
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-${id}:9092,SASL_PLAINTEXT://kafka-${id}:9094`
  const folder = folderWith(t, {
    'compose.yaml': `services:${broker(0, b, secureB)}${broker(5, a, secureA)}
  init:
    image: confluentinc/cp-kafka:7.8.0
    command: sh -c 'touch ${marker}; kafka-topics --create --topic orders --partitions 2 --replication-factor 2'
  db: { image: postgres }
  rabbit:
    image: rabbitmq:4-management
    ports: [${amqp}:5672, ${http}:15672, ${stomp}:61613, 1883:1883]
    environment: { RABBITMQ_DEFAULT_USER: app, RABBITMQ_DEFAULT_PASS: $PASSWORD, RABBITMQ_DEFAULT_VHOST: shop }
    volumes: [./definitions.json:/etc/rabbitmq/definitions.json]`,
    'compose.override.yaml': {
      services: {
        jms: {
          image: 'apache/activemq-classic',
          ports: [`${jms}:61616`, `${activemqStomp}:61613`],
        },
      },
    },
    '.env': 'PASSWORD=hunter2',
    'kafka.env': `CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk
KAFKA_CREATE_TOPICS=users:1:1:compact
KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1
KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3
KAFKA_SCHEMA_REGISTRY_URL=registry:8081
KAFKA_SASL_JAAS_CONFIG='PlainLoginModule required user_alice="hunter2";'`,
    'definitions.json': { queues: [{ name: 'jobs', vhost: 'shop', durable: true }] },
  })
  const { brokers, lines, printed } = await up(t, '--config-file', folder)
  const at = (port) => `127.0.0.1:${port}`
  assert.deepEqual(lines, [
    `broker 1 is at ${at(b)}`,
    `broker 2 is at ${at(a)}`,
    `listener PLAINTEXT (PLAINTEXT) is at ${at(b)}, ${at(a)}`,
    `listener SASL_PLAINTEXT (SASL_PLAINTEXT) is at ${at(secureB)}, ${at(secureA)}`,
    `the queue server is at amqp://${at(amqp)}`,
    `STOMP is at stomp://${at(stomp)}`,
    `OpenWire is at tcp://${at(jms)}`,
    `the management API is at http://${at(http)}`,
    'started kafka-0 as broker 1 (node id 0 in the file)',
    'started kafka-5 as broker 2 (node id 5 in the file)',
    `started rabbit at amqp://${at(amqp)}, stomp://${at(stomp)}, http://${at(http)}`,
    `started jms at stomp://${at(activemqStomp)}, tcp://${at(jms)}`,
    'topics from the file: users, orders',
    'skipped init: the setup commands are applied without running them',
    'skipped db: not a broker',
    'skipped port 1883 of rabbit: MQTT is not supported',
    'following Kafka 3.9; the file names Kafka 3.8 (confluentinc/cp-kafka:7.8.0)',
    'following RabbitMQ 4.2; the file names RabbitMQ 4 (rabbitmq:4-management)',
  ])
  assert.equal(existsSync(marker), false)

  const clients = kafkajs(brokers)
  const producer = clients.producer()
  const consumer = clients.consumer({ groupId: 'g', maxWaitTimeInMs: 50 })
  const values = []
  defer(t, () => Promise.all([producer.disconnect(), consumer.disconnect()]))
  await producer.connect()
  await sendTo(producer, 'orders', 'one')
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)) })
  await until('the group has the record', () => values.includes('one'))

  const sasl = /** @type {const} */ ({ mechanism: 'plain', username: 'alice', password: 'hunter2' })
  const admin = await adminOf(t, { brokers: [at(secureA)], sasl })
  const cluster = await admin.describeCluster()
  assert.equal(cluster.clusterId, 'MkU3OEVBNTcwNTJENDM2Qk')
  assert.deepEqual(cluster.brokers.map(({ host, port }) => `${host}:${port}`).sort(), [at(secureA), at(secureB)].sort())
  assert.equal((await configsOf(admin, 'users'))['cleanup.policy'], 'compact')

  const { channel } = await client(t, `amqp://app:hunter2@${at(amqp)}/shop`)
  await assert.rejects(client(t, `amqp://${at(amqp)}`), /ACCESS.REFUSED/)
  const rabbitStomp = await Stomp.open(`stomp://${at(stomp)}`, { host: 'shop', login: 'app', passcode: 'hunter2' })
  const jmsStomp = await Stomp.open(`stomp://${at(activemqStomp)}`)
  defer(t, () => [rabbitStomp, jmsStomp].forEach(({ socket }) => socket.destroy()))
  await rabbitStomp.call('SEND', { destination: '/amq/queue/jobs' }, 'two')
  assert.equal(String((await until('the message is in the queue', () => channel.get('jobs'))).content), 'two')
  assert.match(printed.err, /unknown configs: KAFKA_SCHEMA_REGISTRY_URL/)
  assert.doesNotMatch(printed.out + printed.err, /hunter2/)
})

test('flags override the file, and a data folder keeps its brokers and its id', async (t) => {
  const environment = {
    CLUSTER_ID: 'file',
    KAFKA_NUM_PARTITIONS: '2',
    KAFKA_DEFAULT_REPLICATION_FACTOR: '2',
    KAFKA_CREATE_TOPICS: 'a:3',
  }
  const ports = [`${await takenPort(t)}:9092`]
  const mq = { image: 'rabbitmq', ports: [`${await takenPort(t)}:5672`], profiles: ['queues'] }
  const folder = folderWith(t, {
    'c.yml': { services: { a: kafka(environment, { ports }), b: kafka(environment), mq } },
  })
  const common = ['--config-file', join(folder, 'c.yml'), '--port', '0', '--data-dir', join(folder, 'data')]
  const flags = ['--brokers', '1', '--cluster-id', 'flag', '--config', 'num.partitions=4', '--topic', 'a']
  const first = await up(t, ...common, ...flags, '--compose-profile', 'queues')
  assert.match(first.printed.out, /^started mq at amqp:/m)
  first.child.kill()
  await first.closed
  const refused = tabmq(t, ...common, '--brokers', '2')
  assert.deepEqual(await refused.closed, [2, null])
  assert.match(refused.printed.err, /--brokers: the data folder .*data has 1\./)
  assert.match(await refusalOf(t, 2, ...common), /is 2 in the file, but 1 .* Add --brokers 1/)

  common.push('--brokers', '1')
  assert.match(await refusalOf(t, 2, ...common), /--config-file: clusterId: /)
  assert.match(await refusalOf(t, 2, ...common, '--cluster-id', 'other'), /--cluster-id: /)

  const { brokers, printed } = await up(t, ...common, '--cluster-id', 'flag', '--topic', 'a:12:compact')
  const admin = await adminOf(t, { brokers })
  assert.deepEqual([brokers.length, (await admin.describeCluster()).clusterId], [1, 'flag'])
  assert.equal((await admin.fetchTopicMetadata({ topics: ['a'] })).topics[0].partitions.length, 12)
  await until('the lowering is reported', () =>
    /lowered to 1, the number of brokers in the data folder/.test(printed.err),
  )
})

test('a file with only RabbitMQ opens no Kafka port, and a port in use is named', async (t) => {
  const taken = await takenPort(t)
  const files = {
    'mq.yml': { services: { 'm\u001bq': { image: 'rabbitmq', ports: [`${taken}:5672`] } } },
    'kafka.yml': { services: { k: kafka({}, { ports: [`${taken}:9092`] }) } },
  }
  const folder = folderWith(t, files)
  for (const [name, origin] of [
    ['mq.yml', '--amqp-port; it is a port of m\ufffdq'],
    ['kafka.yml', '--port; it is a port of k'],
  ]) {
    const { printed, closed } = tabmq(t, '--config-file', join(folder, name))
    assert.deepEqual(await closed, [1, null])
    assert.match(printed.err, new RegExp(`:${taken} is in use.*\\(${origin},`))
  }
  const { lines } = await up(t, '--config-file', join(folder, 'mq.yml'), '--amqp-port', '0')
  const [url] = /amqp:\S+/.exec(lines[0])
  assert.deepEqual(lines, [
    `the queue server is at ${url}`,
    `started m\ufffdq at ${url}`,
    'following RabbitMQ 4.2; the file names no version that tabmq knows (rabbitmq); --rabbitmq-version chooses another',
  ])
  await client(t, url)
})

test("a file's Kafka starts beside the container of its RabbitMQ", async (t) => {
  const taken = await takenPort(t)
  const mq = { image: 'rabbitmq', ports: [`${taken}:5672`] }
  const folder = folderWith(t, { 'compose.yml': { services: { k: kafka({}, { ports: ['9092'] }), mq } } })
  const { lines } = await up(t, '--config-file', folder)
  assert.deepEqual(lines.slice(1), [
    'started k as broker 1',
    `skipped mq: port ${taken} is in use, so its container may still run`,
    'following Kafka 4.4; the file names Kafka 4.1.0 (apache/kafka:4.1.0)',
  ])
})

test(
  'with --user and --host, the queue ports of a file with a SASL listener ask for that login',
  { tags: ['ci'] },
  async (t) => {
    const k = kafka({ KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092' }, { ports: ['9092'] })
    const folder = folderWith(t, { 'compose.yml': { services: { k, mq: { image: 'rabbitmq', ports: ['5672'] } } } })
    const { printed } = await up(t, '--config-file', folder, '--user', 'app:secret', '--host', '0.0.0.0')
    const [, address] = /amqp:\/\/(\S+)/.exec(printed.out)
    await client(t, `amqp://app:secret@${address}`)
    await assert.rejects(client(t, `amqp://${address}`), /ACCESS.REFUSED/)
  },
)

test('each port that is published for a listener opens, with the certificate of the file', async (t) => {
  const [{ cert, key }, first] = await Promise.all([certificate(t), freePorts(3)])
  const environment = {
    KAFKA_LISTENERS: 'PLAINTEXT://:9092,SSL://:9093',
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://localhost:${first + 2},SSL://k:9093`,
    KAFKA_SSL_KEYSTORE_LOCATION: '/certs/store.pem',
  }
  const more = { ports: [`${first}:9093`, `${first + 1}:9093`, `${first + 2}:9092`], volumes: ['.:/certs'] }
  const folder = folderWith(t, {
    'compose.yml': { services: { k: kafka(environment, more) } },
    'store.pem': key + cert,
  })
  const { lines } = await up(t, '--config-file', folder)
  assert.equal(lines[1], `listener PLAINTEXT (PLAINTEXT) is at 127.0.0.1:${first + 2}`)
  for (const port of [first, first + 1]) {
    const admin = await adminOf(t, { brokers: [`127.0.0.1:${port}`], ssl: { ca: cert } })
    assert.equal((await admin.describeCluster()).brokers[0].port, port)
  }
})

test(
  "RabbitMQ's default user replaces guest on a new server, and --user replaces the default user",
  { tags: ['ci'] },
  async (t) => {
    const environment = { RABBITMQ_DEFAULT_USER: 'app', RABBITMQ_DEFAULT_PASS: 'secret' }
    const mq = { image: 'rabbitmq', ports: ['5672', '15672', '61613'], environment }
    const shovel = {
      'src-uri': 'amqp://app:secret@mq:5672',
      'src-queue': 'jobs',
      'dest-uri': 'amqp://',
      'dest-queue': 'b',
    }
    const script = `rabbitmqadmin declare queue name=jobs; rabbitmqadmin declare binding source=missing destination=jobs
    rabbitmqctl set_parameter shovel s '${JSON.stringify(shovel)}'`
    const init = { image: 'rabbitmq', command: ['sh', '-c', script] }
    const folder = folderWith(t, {
      'compose.yml': {
        services: {
          mq,
          init,
          jms: {
            image: 'rmohr/activemq',
            ports: ['61613'],
            environment: { ACTIVEMQ_USERNAME: 'app', ACTIVEMQ_PASSWORD: 'secret' },
          },
        },
      },
    })
    async function start(...flags) {
      const command = await up(t, '--config-file', folder, '--control-port', '0', ...flags)
      const [api, control] = ['management API', 'control port'].map(
        (name) => new RegExp(`${name} is at (.*)`).exec(command.printed.out)[1],
      )
      const call = (login, url, options = {}) =>
        fetch(url, { headers: { authorization: `Basic ${btoa(login)}` }, ...options })
      const names = async (login, list) =>
        (await (await call(login, `${api}/api/${list}`)).json()).map(({ name }) => name)
      return { ...command, api, control, call, names }
    }

    const first = await start('--data-dir', join(folder, 'data'))
    assert.ok(
      first.lines.includes('skipped init: tabmq runs no container, but applied some of the setup commands'),
      first.printed.out,
    )
    await until('the binding is named', () =>
      /ignored the command rabbitmqadmin declare binding of init: .*missing/.test(first.printed.err),
    )
    assert.deepEqual(
      [await first.names('app:secret', 'users'), await first.names('app:secret', 'shovels')],
      [['app'], ['s']],
    )
    assert.equal((await first.call('app:secret', `${first.control}/reset`, { method: 'POST' })).status, 200)
    assert.deepEqual(await first.names('app:secret', 'users'), ['app'])
    assert.ok((await first.names('app:secret', 'queues')).includes('jobs'))
    const { services } = await (await fetch(`${first.control}/ready`)).json()
    assert.deepEqual(
      services.map(({ name, stompUrl }) => [
        name,
        first.printed.out.match(`started ${name} at .*${stompUrl}`) !== null,
      ]),
      [
        ['mq', true],
        ['jms', true],
      ],
    )
    await first.call('app:secret', `${first.api}/api/users/guest`, {
      method: 'PUT',
      body: '{"password":"x","tags":""}',
    })
    first.child.kill()
    await first.closed

    const [again, flagged] = await Promise.all([start('--data-dir', join(folder, 'data')), start('--user', 'me:pw')])
    assert.deepEqual(await again.names('app:secret', 'users'), ['app', 'guest'])
    assert.equal((await flagged.call('app:secret', `${flagged.api}/api/whoami`)).status, 401)
    assert.deepEqual([await flagged.names('me:pw', 'users'), await flagged.names('me:pw', 'shovels')], [[], ['s']])
  },
)

test('the URLs have a host that the certificate names', async (t) => {
  const { cert, certFile, keyFile } = await certificate(t, 'DNS:localhost')
  const ports = ['--control-port', '0', '--amqp-port', '0', '--management-port', '0']
  const listeners = ['--listener', 'PLAINTEXT:0', '--listener', 'SSL:0']
  const { printed, brokers } = await up(t, ...ports, ...listeners, '--tls-cert', certFile, '--tls-key', keyFile)
  const [response] = await once(
    get(`${/control port is at (.*)/.exec(printed.out)[1]}/ready`, { ca: cert }),
    'response',
  )
  const ready = JSON.parse(String(Buffer.concat(await response.toArray())))
  assert.match(`${ready.amqpUrl} ${ready.managementUrl}`, /^amqps:\/\/localhost:\d+ https:\/\/localhost:\d+$/)
  assert.deepEqual(ready.listeners[0], { name: 'PLAINTEXT', protocol: 'PLAINTEXT', bootstrapServers: brokers[0] })
  assert.equal(ready.listeners[1].protocol, 'SSL')
  assert.match(printed.out, /Try it with kcat[^]*^Some ports need TLS:/m)
})

test('a port that is published twice and a long list get short warnings', async (t) => {
  const port = await freePorts(1)
  const unknown = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`KAFKA_UNKNOWN_${at}`, 'v']))
  const services = {
    k: kafka(unknown, { ports: [`${port}:9092`] }),
    mq: { image: 'rabbitmq', ports: [`${port}:5672`] },
  }
  const twice = await up(t, '--config-file', folderWith(t, { 'compose.yml': { services } }))
  await until('the clash is named', () =>
    twice.printed.err.includes(`mq gets a free port, because ${port} is given twice`),
  )
  assert.match(twice.printed.err, /^tabmq: ignored these unknown configs: .{1,100} and 494 more$/m)
})

test('--listener opens several listeners', async (t) => {
  const flags = ['--listener', 'PLAINTEXT:0', '--listener', 'app=sasl_plaintext:0@localhost', '--user', 'app:secret']
  const { lines, brokers } = await up(t, ...flags)
  const [, port] = /^listener app \(SASL_PLAINTEXT\) is at 127.0.0.1:(\d+)$/.exec(lines[2])
  const sasl = /** @type {const} */ ({ mechanism: 'plain', username: 'app', password: 'secret' })
  for (const [options, address] of /** @type {const} */ ([
    [{ brokers }, brokers[0]],
    [{ brokers: [`127.0.0.1:${port}`], sasl }, `localhost:${port}`],
  ])) {
    const [told] = (await (await adminOf(t, { ...options, brokers: [...options.brokers] })).describeCluster()).brokers
    assert.equal(`${told.host}:${told.port}`, address)
  }
  for (const [wrong, message] of /** @type {const} */ ([
    [['--listener', '9092'], /--listener: must be \[NAME=\]PROTOCOL:PORT/],
    [['--listener', 'SSL:0'], /--listener: .*needs tls/],
    [['--listener', 'PLAINTEXT:0', '--port', '0'], /can't be used with --port/],
  ])) {
    const { printed, closed } = tabmq(t, ...wrong)
    assert.deepEqual(await closed, [2, null])
    assert.match(printed.err, message)
  }
})

test("ActiveMQ's port for AMQP 1.0 opens only if it is free", async (t) => {
  const first = await freePorts(5)
  const taken = await takenPort(t)
  const second = first + 1
  const openwire = first + 2
  const rabbit = first + 3
  const free = first + 4
  const services = {
    k: kafka({}, { ports: [`${first}:9092`] }),
    jms: {
      image: 'apache/activemq-classic',
      ports: [`${openwire}:61616`, ...[rabbit, taken, second, free].map((port) => `${port}:5672`)],
    },
    mq: { image: 'rabbitmq', ports: [`${rabbit}:5672`] },
  }
  const folder = folderWith(t, { 'compose.yml': { services } })
  const { lines, printed } = await up(t, '--config-file', folder, '--brokers', '2')
  for (const line of [
    `broker 2 is at 127.0.0.1:${second}`,
    `the queue server is at amqp://127.0.0.1:${rabbit}`,
    `OpenWire is at tcp://127.0.0.1:${openwire}`,
    `ActiveMQ's AMQP 1.0 is at amqp://127.0.0.1:${free}`,
    `skipped ports ${rabbit}, ${taken}, ${second} of jms: it is not free; --activemq-amqp-port opens another one for AMQP 1.0`,
  ])
    assert.ok(lines.includes(line), `${line}\n${printed.out}${printed.err}`)
})
