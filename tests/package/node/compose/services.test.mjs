// The brokers of compose files, from files to a plan. No cluster starts.
import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { test } from 'node:test'
import { certificate } from '../../../support/network/certificates.mjs'
import { kafka } from '../../../support/compose/projects.mjs'
import { planned, withServices } from './tools.mjs'

const LISTENERS = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:9092' }
const CP = 'confluentinc/cp-kafka:7.8.0'

test('brokers are told from their clients, tools and controllers', (t) => {
  const START = 'bin/kafka-server-start.sh config/server.properties'
  const ports = ['9092:9092']
  const brokers = {
    a: { image: 'docker.io/bitnamilegacy/kafka:3.7@sha256:00' },
    b: { image: 'localhost:5000/apache/kafka-native' },
    c: { image: 'quay.io/strimzi/kafka', command: ['sh', '-c', `${START} --override num.partitions=$$N`] },
    d: { image: CP, command: 'bash /tmp/update.sh', environment: LISTENERS },
    e: { build: 'broker' },
    f: { image: 'redpandadata/redpanda', command: ['redpanda start', '--smp 1'] },
    'my-kafka': { build: '.', environment: LISTENERS },
    kafka2: { image: '${IMAGE}', ports },
  }
  const others = {
    ui: { image: 'provectuslabs/kafka-ui', environment: { KAFKA_ZOOKEEPER_CONNECT: 'zk:2181' } },
    connect: { image: 'confluentinc/cp-kafka-connect', environment: LISTENERS },
    app: { build: '.', environment: LISTENERS, ports: ['8080:8080'] },
    'kafka-producer': { build: '.', environment: LISTENERS },
    'kafka-tools': { image: CP },
    shell: { image: CP, command: 'sleep infinity', environment: { KAFKA_BROKER_ID: 'ignored' } },
    lister: { image: CP, command: 'kafka-topics --list', environment: LISTENERS },
    rpk: { image: 'redpandadata/redpanda', command: 'cluster info' },
    exporter: { image: 'kbudde/rabbitmq-exporter' },
    declare: { image: 'rabbitmq:management', command: 'rabbitmqadmin list queues' },
  }
  const special = {
    zk: { image: 'quay.io/strimzi/kafka', command: 'bin/zookeeper-server-start.sh zk.properties' },
    quorum: kafka({ KAFKA_PROCESS_ROLES: 'controller' }),
    voter: kafka({}, { volumes: ['./voter.properties:/mnt/shared/config/server.properties'] }),
    off: kafka({}, { deploy: { replicas: 0 } }),
  }
  const plan = withServices(
    t,
    { ...brokers, ...others, ...special },
    { 'voter.properties': 'process.roles=controller', 'broker/Dockerfile': 'ARG V=7\nFROM ubuntu/kafka:$V' },
  )
  assert.deepEqual(
    plan.brokers.map(({ name }) => name),
    Object.keys(brokers),
  )
  assert.deepEqual(
    plan.skipped.map(({ why }) => why),
    [
      ...Object.keys(others).map(() => 'not a broker'),
      ...['tabmq needs no ZooKeeper', ...Array(2).fill('the brokers are their own controllers'), 'it has no replicas'],
    ],
  )
  const bus = { image: 'ours/bus', environment: LISTENERS, ports }
  assert.deepEqual(withServices(t, { bus, web2: { ...bus, ports: ['80:80'] } }).count, 1)
})

test('the brokers become one cluster, whose configs they accept', (t) => {
  const common = { KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '3', KAFKA_MAX_REQUEST_SIZE: '1', KAFKA_LOG_ROLL_MS: 'soon' }
  const broker = (id) =>
    kafka({ ...common, KAFKA_NODE_ID: id, KAFKA_NUM_PARTITIONS: `${id}1`, KAFKA_BROKER_RACK: id, CLUSTER_ID: 'abc' })
  const { count, brokers, config, clusterId, warnings } = withServices(t, { b: broker('7'), a: broker('0') })
  assert.deepEqual([count, clusterId, brokers.map(({ name }) => name)], [2, 'abc', ['a', 'b']])
  assert.deepEqual(config, { 'offsets.topic.replication.factor': '2', 'num.partitions': '01' })
  assert.deepEqual(
    warnings.map((sentence) => sentence.replace(/(log\.roll\.ms).*/, '$1')),
    [
      "ignored broker.rack, because brokers can't have different racks here",
      'ignored a config: Invalid value soon for configuration log.roll.ms',
      'ignored these unknown configs: KAFKA_MAX_REQUEST_SIZE',
      'the brokers differ in some configs, and all get those of the first: num.partitions=01',
      'these configs are lowered to 2, the number of brokers (--brokers): offsets.topic.replication.factor',
    ],
  )
  const fewer = withServices(t, { a: broker('1'), b: broker('2') }, {}, { brokers: 1 })
  assert.deepEqual(fewer.skipped, [{ name: 'b', why: 'the cluster has only 1 broker' }])
  assert.match(withServices(t, { a: broker('1'), b: broker('1') }).warnings.join(), /several clusters/)
  const scaled = withServices(t, { a: kafka({}, { scale: 2, ports: ['1-2:9092'] }) }).brokers
  assert.deepEqual([scaled[0].published.get(9092), scaled[1].published.get(9092)], [1, 2])
})

test("configs come from each image's variables, files and flags", (t) => {
  const start = 'kafka-server-start.sh /etc/my.properties --override num.partitions=$${N} --override log.roll.ms=$$(x)'
  const redpanda =
    'redpanda start --kafka-addr in://0.0.0.0:1,out://0.0.0.0:2 --set redpanda.default_topic_partitions=5'
  for (const [service, expected] of /** @type {[object, object][]} */ ([
    [
      kafka({ KAFKA_CFG_NUM_PARTITIONS: '2', KAFKA_NUM_PARTITIONS: '9' }, { image: 'bitnami/kafka' }),
      { 'num.partitions': '2' },
    ],
    [kafka({}, { volumes: ['./conf:/mnt/shared/config:ro'] }), { 'num.partitions': '3', 'log.roll.ms': '6' }],
    [
      kafka({ N: '4' }, { command: ['sh', '-c', start], volumes: ['./conf/server.properties:/etc/my.properties'] }),
      { 'num.partitions': '4', 'log.roll.ms': '6' },
    ],
    [kafka({ 'num.partitions': '7' }), { 'num.partitions': '7' }],
    [{ image: 'spotify/kafka', environment: { ADVERTISED_PORT: '1' } }, { 'advertised.port': '1' }],
    [
      { image: 'redpandadata/redpanda', command: redpanda },
      {
        listeners: 'in://0.0.0.0:1,out://0.0.0.0:2',
        'listener.security.protocol.map': 'in:PLAINTEXT,out:PLAINTEXT',
        'num.partitions': '5',
      },
    ],
    [kafka(['KAFKA_ADVERTISED_LISTENERS="A://a:1,B://b:_{PORT_COMMAND}"']), { 'advertised.listeners': 'A://a:1' }],
  ])) {
    const { brokers } = withServices(t, { service }, { 'conf/server.properties': 'num.partitions=3\nlog.roll.ms=6' })
    assert.deepEqual(brokers[0].config, expected)
  }
})

test('topics come from variables, and from commands that are only read', (t) => {
  const list = { KAFKA_CREATE_TOPICS: 'a:2:1, b:1:3:compact,c,a:9,bad name,a.b,a_b,flag' }
  const created = withServices(t, { k: kafka(list) }, {}, { topics: ['flag'] })
  assert.deepEqual(created.shapes, ['a:2:1', 'b:1:1:cleanup.policy=compact', 'c:-1:-1', 'a.b:-1:-1'])
  assert.match(created.warnings.join('\n'), /'bad name'.*\n.*'a_b': it collides with a.b\n.*lowered to 1.*: b$/)

  const CREATE = 'kafka-topics --bootstrap-server k:9092 --create'
  const files = { 'init.sh': `make() {\n ${CREATE} --topic "$1" --partitions \${2:-5}\n}\nmake a 2\nmake b` }
  for (const [init, shapes, warning = /^$/] of /** @type {[object, string[], RegExp?][]} */ ([
    [{ command: `${CREATE} --topic=a --partitions 2 --replication-factor 1` }, ['a:2:1']],
    [
      {
        entrypoint: ['/bin/sh', '-c'],
        command: `"\n# it's ${CREATE} --topic no\n${CREATE} \\\n --topic a && ${CREATE} --topic b\n"`,
      },
      ['a:-1:-1', 'b:-1:-1'],
      /^a command of init continues a line with a backslash/,
    ],
    [
      { command: `bash -c 'for t in a $$MORE; do ${CREATE} --topic x-$$t; done'`, environment: { MORE: 'b c' } },
      ['x-a:-1:-1', 'x-b:-1:-1', 'x-c:-1:-1'],
    ],
    [
      { command: ['bash', '-ec', `T=(\n"a"\nb)\nfor t in "$\${T[@]}"\ndo\n${CREATE} --topic "$\${t}"\ndone`] },
      ['a:-1:-1', 'b:-1:-1'],
    ],
    [{ entrypoint: 'bash /scripts/init.sh', volumes: ['.:/scripts'] }, ['a:2:-1', 'b:5:-1']],
    [{ image: 'redpandadata/redpanda', command: 'topic create a b -p 2 -X brokers=k:1' }, ['a:2:-1', 'b:2:-1']],
    [
      { command: `${CREATE} --topic a --config retention.ms=1 --config no=1` },
      ['a:-1:-1:retention.ms=1'],
      /topic a: Unknown/,
    ],
    [{ command: `sh -c '${CREATE} --topic $$(cat name)'` }, [], /only running the file's commands/],
    [{ command: `${CREATE} --topic a`, profiles: ['seed'] }, []],
    [
      {
        command: ['sh', '-c', `case $$X in\n make) ${CREATE} --topic a;;\nesac; if true; then ${CREATE} --topic b; fi`],
      },
      ['b:-1:-1'],
      /^ignored these commands of init: kafka-topics --create \(tabmq can't tell/,
    ],
    [{ command: ['sh', '-c', 'f() { f; f; f; f; }; f'] }, []],
    [
      { command: ['sh', '-c', `${CREATE} --topic a; f() { f; f; f; f; f; f; f; f; }; f`] },
      ['a:-1:-1'],
      /^init runs too many commands/,
    ],
  ])) {
    const plan = withServices(t, { k: kafka(), init: { image: CP, ...init } }, files)
    assert.deepEqual(plan.shapes, shapes, JSON.stringify(init))
    assert.match(plan.warnings.join(), warning)
  }
})

test('users come from JAAS, variables and commands, if a listener has SASL', (t) => {
  const SASL = { KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092' }
  const inline = {
    KAFKA_LISTENER_NAME_X_PLAIN_SASL_JAAS_CONFIG: 'M required username="a" password="1" user_b="x;\\"y";',
  }
  const jaas =
    'Client { M required username="zk" password="z"; };\nKafkaServer {\n M required\n // user_no="0"\n user_c="//}";\n};'
  const scram = "kafka-configs --alter --add-config 'SCRAM-SHA-256=[iterations=8192,password=4]' --entity-name d"
  for (const [services, users] of /** @type {[object, object][]} */ ([
    [{ k: kafka({ ...SASL, ...inline }) }, { a: '1', b: 'x;"y' }],
    [{ k: kafka(inline) }, undefined],
    [
      {
        k: kafka({ ...SASL, KAFKA_OPTS: '-Xa -Djava.security.auth.login.config=/s/jaas.conf' }, { volumes: ['.:/s'] }),
      },
      { c: '//}' },
    ],
    [{ k: kafka(SASL), init: { image: CP, command: scram } }, { d: '4' }],
    [{ k: kafka({ ...SASL, KAFKA_CLIENT_USERS: 'e,f', KAFKA_CLIENT_PASSWORDS: '5,6' }) }, { e: '5', f: '6' }],
    [{ k: kafka(SASL, { image: 'bitnami/kafka' }) }, { user: 'bitnami' }],
  ]))
    assert.deepEqual(withServices(t, services, { 'jaas.conf': jaas }).users, users)
})

test('a certificate in PEM is used, and a damaged keystore is named', async (t) => {
  const { cert, key } = await certificate(t)
  const locked = createPrivateKey(key).export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'p' })
  const SSL = { KAFKA_LISTENERS: 'SSL://:9093', KAFKA_SSL_KEY_PASSWORD: 'p' }
  const files = { 'store.pem': `${locked}${cert}`, 'store.jks': 'binary' }
  const having = (name) => ({
    k: kafka({ ...SSL, KAFKA_SSL_KEYSTORE_FILENAME: name }, { volumes: ['.:/etc/kafka/secrets'] }),
  })
  assert.deepEqual(withServices(t, having('store.pem'), files).tls, { cert, key })
  const [chain, line] = [cert, key].map((pem) => pem.replaceAll('\n', ' '))
  const properties = `listeners=SSL://:1\nssl.keystore.certificate.chain=${chain}\nssl.keystore.key=${line}`
  assert.deepEqual(planned(t, { 'server.properties': properties }).tls, { cert, key })
  const unmet = (given) => withServices(t, having('store.jks'), files, given).brokers[0].demands.get('SSL').unmet
  assert.match(unmet()[0].cause, /store.jks .* not valid JKS/)
  assert.deepEqual(unmet({ hasTls: true }), [])
})

test("RabbitMQ's ports, user and definitions are found in each usual place", (t) => {
  const DEFINITIONS = '{"queues":[]}'
  const files = {
    'mq/defs.json': DEFINITIONS,
    'mq/rabbitmq.conf':
      'load_definitions = /etc/rabbitmq/defs.json # mine\nlisteners.tcp.1 = :::5673\nlog.console = true',
    'mq/Dockerfile': 'FROM rabbitmq:4\nCOPY --chown=a rabbitmq.conf defs.json /etc/rabbitmq/',
    'old.config': '[{rabbitmq_management, [{load_definitions, "/d/defs.json"}]}].',
    password: 'secret\n',
  }
  const rabbit = (more, top = {}) =>
    planned(t, { 'compose.yml': { services: { mq: { image: 'rabbitmq:4', ...more } }, ...top }, ...files })
  const ARGS = { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '-rabbitmq_management load_definitions "/d/defs.json"' }
  const inline = { configs: { c: { content: 'definitions.local.path = /d' } } }
  for (const [more, top] of [
    [{ volumes: ['./mq:/etc/rabbitmq'] }],
    [{ image: 'ours', build: 'mq' }],
    [{ volumes: ['./mq:/d'], environment: ARGS }],
    [{ volumes: ['./mq:/d', './old.config:/etc/rabbitmq/rabbitmq.config'] }],
    [{ volumes: [{ type: 'bind', source: './mq/defs.json', target: '/etc/rabbitmq/definitions.json' }] }],
    [{ volumes: ['./mq:/d'], configs: [{ source: 'c', target: '/etc/rabbitmq/conf.d/20.conf' }] }, inline],
  ]) {
    const texts = rabbit(more, top).queueServices[0].definitions.map(({ text }) => text)
    assert.deepEqual(texts, [DEFINITIONS], JSON.stringify(more))
  }
  assert.match(
    rabbit({ environment: ARGS }).queueServices[0].doubts.join(),
    /definitions \/d\/defs.json are not mounted/,
  )

  const environment = {
    RABBITMQ_DEFAULT_USER: 'app',
    RABBITMQ_DEFAULT_PASS_FILE: '/run/secrets/p',
    RABBITMQ_DEFAULT_VHOST: 'v',
  }
  const ports = ['1:5673', '2:15672', '3:61613', '4:15674', '5:1883']
  const plan = rabbit({ environment, ports, secrets: ['p'], build: 'mq' }, { secrets: { p: { file: 'password' } } })
  const [{ ports: opened, definitions, skippedPorts }] = plan.queueServices
  const addresses = { amqp: [''], management: [''], stomp: [''], stompWs: [''] }
  assert.deepEqual(opened, [
    { amqpPort: 1, managementPort: 2, stompPort: 3, stompWsPort: 4, addresses, stompDialect: 'rabbitmq' },
  ])
  assert.deepEqual(skippedPorts, [[5, 'MQTT is not supported']])
  assert.deepEqual(JSON.parse(definitions[0].text).permissions, [
    { user: 'app', vhost: 'v', configure: '.*', write: '.*', read: '.*' },
  ])
  assert.deepEqual([plan.users, plan.brokers, plan.warnings], [undefined, [], []])

  const script =
    'rabbitmq-server & rabbitmqctl add_user u p; rabbitmqctl set_user_tags u a b; rabbitmqctl set_permissions -p w u c w r'
  assert.deepEqual(JSON.parse(rabbit({ command: ['sh', '-c', script] }).queueServices[0].definitions[0].text), {
    users: [{ name: 'u', password: 'p', tags: 'a,b' }],
    vhosts: [{ name: 'w' }],
    permissions: [{ user: 'u', vhost: 'w', configure: 'c', write: 'w', read: 'r' }],
  })
})

test("ActiveMQ's and Artemis's ports and users are found", (t) => {
  const xml = `<broker><transportConnector name="s" uri="stomp+nio://0.0.0.0:7?a=1&amp;b=2"/>
    <transportConnector uri="amqp://0.0.0.0:8"/> <transportConnector uri="mqtt://0.0.0.0:9"/>
    <!-- <authenticationUser username="old" password="0"/> --> <authenticationUser username="a" password="1"/></broker>`
  const login = { ARTEMIS_USER: 'b', ARTEMIS_PASSWORD: '2' }
  const artemis = { image: 'apache/activemq-artemis', ports: ['1:61616'] }
  for (const [mq, ports, skipped = []] of /** @type {[object, object, number[]?][]} */ ([
    [
      { image: 'rmohr/activemq', ports: ['1:61616', '2:61614', '3:5672', '4:1883'] },
      { openwirePort: 1, stompWsPort: 2, activemqAmqpPort: 3, users: undefined },
      [4],
    ],
    [
      { image: 'apache/activemq-classic', ports: ['1:7', '2:8', '3:9'], volumes: ['.:/opt/conf'] },
      { stompPort: 1, activemqAmqpPort: 2, users: { a: '1' } },
      [3],
    ],
    [
      { ...artemis, environment: login },
      { openwirePort: 1, users: { b: '2' } },
    ],
    [
      { ...artemis, environment: { ...login, ANONYMOUS_LOGIN: 'true' } },
      { openwirePort: 1, users: undefined },
    ],
  ])) {
    const [service] = withServices(t, { mq }, { 'activemq.xml': xml }).queueServices
    for (const some of service.ports) delete some.addresses
    assert.deepEqual(
      [service.ports.map((some) => ({ ...some, users: service.users })), service.skippedPorts.map(([port]) => port)],
      [[ports], skipped],
    )
  }
})

test("ActiveMQ's port for AMQP 1.0 follows the XML, and needs a connector if the XML lists any", (t) => {
  const mq = { image: 'apache/activemq-artemis', ports: ['2:5672', '1:61616'], volumes: ['.:/opt/conf'] }
  function kinds(...uris) {
    const xml = `<core>${uris.map((uri) => `<acceptor name="a">tcp://0.0.0.0:${uri}</acceptor>`).join('')}</core>`
    const [{ ports }] = withServices(t, { mq }, { 'broker.xml': xml }).queueServices
    return ports.map(({ addresses }) => Object.keys(addresses).join())
  }
  assert.deepEqual(kinds(), ['activemqAmqp,openwire'])
  assert.deepEqual(kinds('61616?protocols=AMQP'), ['activemqAmqp'])
  assert.deepEqual(kinds('${port}'), ['openwire'])
  assert.deepEqual(kinds('5672?protocols=AMQP', '61616?sslEnabled=true'), ['openwire', 'activemqAmqp'])
})
