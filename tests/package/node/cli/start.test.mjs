// What a cluster begins with, and returns to with `reset`: pasted settings and topics.
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { ConfigResourceTypes, connectKafka, createCluster } from '../../../../dist/sdk/node.js'
import { defer, kafkajs, open, sendTo, tabmq, until } from '../../../support/node.mjs'

const { BROKER } = ConfigResourceTypes

async function shapes(kafka) {
  const { topics } = await kafka.admin().fetchTopicMetadata()
  const own = topics.filter(({ name }) => !name.startsWith('__'))
  return own.map(({ name, partitions }) => `${name}:${partitions.length}:${partitions[0].replicas.length}`).sort()
}

test("Kafka's configs without an effect get one warning, and all misspelt ones are refused together", async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const idle = { 'node.id': 7, 'num.io.threads': 8, 'ssl.key.password': 'hunter2', KAFKA_HEAP_OPTS: '-Xmx1g' }
  const cluster = await open(t, { brokers: 1, config: { ...idle, KAFKA_NUM_PARTITIONS: 4 }, topics: ['orders'] })
  assert.deepEqual(await shapes(cluster.kafka()), ['orders:4:1'])
  assert.deepEqual(cluster.settings.config, { 'num.partitions': '4' })
  assert.deepEqual(
    warn.mock.calls.map((call) => call.arguments[0].split('. ')[0]),
    [`tabmq: these configs have no effect here: ${Object.keys(idle).join(', ')}`],
  )
  await assert.rejects(createCluster({ config: { 'num.partition': 1, 'num.io.threads': 1, KAFKA_NUM_IO_THREAD: 1 } }), {
    name: 'TabmqStartError',
    message: 'Unknown config name: num.partition, KAFKA_NUM_IO_THREAD',
  })
})

const PROPERTIES =
  '# Basics\r\nprocess.roles=broker,controller\r\nnum.partitions = 5 \r\nlog.dirs=/tmp/a,\\\r\n  /tmp/b\r\n'
for (const [name, contents] of Object.entries({
  'a server.properties': PROPERTIES,
  'one in UTF-16': Buffer.from(`\ufeff${PROPERTIES}`, 'utf16le'),
  "a compose file's map": `    environment:\n      KAFKA_PROCESS_ROLES: 'broker'\n      KAFKA_NUM_PARTITIONS: "5" # five\n      CLUSTER_ID: abc\n`,
  "a compose file's list": '  - KAFKA_CFG_PROCESS_ROLES=broker\n  - "KAFKA_CFG_NUM_PARTITIONS=5"\n',
  'a whole compose file': `---
x-common: &common
  KAFKA_NUM_PARTITIONS: \${TABMQ_UNSET:-5}
services:
  app: { environment: [KAFKA_BROKERS=kafka:9092] }
  kafka:
    ports: ['9092:9092']
    environment: # the broker
      "KAFKA_PROCESS_ROLES": >-
        broker,
        controller
      <<: *common
      TZ: UTC
      KAFKA_INTER_BROKER_PASSWORD:
        hunter2
      KAFKA_SASL_JAAS_CONFIG: |
        PlainLoginModule required
        password="hunter2";
`,
  'lines whose indentation is spoilt': 'KAFKA_PROCESS_ROLES: broker\n      KAFKA_NUM_PARTITIONS: 5\n',
  'an env file': 'export KAFKA_PROCESS_ROLES=broker\nKAFKA_NUM_PARTITIONS="5" # five\n',
  'a Windows path, and many empty lines': `${PROPERTIES}log.dir=C:\\users\\me${'\n'.repeat(900_000)}`,
}))
  test(`--config-file reads ${name}`, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'tabmq-'))
    defer(t, () => rm(folder, { recursive: true }))
    await writeFile(join(folder, 'settings'), contents)
    const { printed } = tabmq(
      t,
      '--port',
      '0',
      '--config-file',
      join(folder, 'settings'),
      '--topic',
      'a',
      '--topic',
      'b:2',
    )
    await until('the command is ready', () => /^ready$/m.test(printed.out))
    assert.match(printed.err, /^(tabmq: these configs have no effect here: (log\.dir|sasl\.jaas\.config)\. .*\n)?$/)
    const kafka = await connectKafka({ brokers: [/127\S+/.exec(printed.out)[0]] })
    defer(t, () => kafka.close())
    assert.deepEqual(await shapes(kafka), ['a:5:1', 'b:2:1'])
  })

test('a wrong file or flag is refused without its secrets', { tags: ['ci'] }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-'))
  defer(t, () => rm(folder, { recursive: true }))
  let count = 0
  async function file(text) {
    const path = join(folder, `${count++}`)
    await writeFile(path, text)
    return ['--config-file', path]
  }
  for (const [words, message] of /** @type {[string[], RegExp][]} */ ([
    [await file('-----BEGIN PRIVATE KEY-----\nhunter2\n'), /--config-file: .*: line 1 is not NAME=VALUE/],
    [await file('ssl.key.password=\n  hunter2\n'), /line 2 is not NAME=VALUE/],
    [await file('environment:\n  KAFKA_A: "hunter2\n'), /line \d is not YAML/],
    [await file('environment: { KAFKA_A: hunter2'), /line \d is not YAML/],
    [
      [...(await file('num.partitions=1')), '--config', 'num.partition=1'],
      /--config: Unknown config name: num.partition/,
    ],
    [['--config', 'KAFKA_SSL_KEY_PASSWORD: hunter2=='], /--config needs NAME=VALUE/],
    [['--user', 'app', 'hunter2'], /no flag before it/],
    [['--tls-cert=-----BEGIN hunter2', '--tls-key=-----BEGIN hunter2'], /path of a file/],
  ])) {
    const { printed } = tabmq(t, '--port', '0', ...words)
    await until('the command has refused', () => printed.err.endsWith('\n'))
    assert.match(printed.err, message)
    assert.doesNotMatch(printed.err, /hunter2/)
  }
})

test('pasted listeners give way to free ports, and too few brokers get a warning', async (t) => {
  const listeners = 'KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:1'
  const factor = 'KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3'
  const { printed } = tabmq(t, '--port', '0', '--config', listeners, '--config', factor)
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  assert.match(printed.err, /too few brokers for offsets.topic.replication.factor. Use --brokers 3/)
  const [address] = /127\S+/.exec(printed.out)
  const kafka = await connectKafka({ brokers: [address] })
  defer(t, () => kafka.close())
  const [{ host, port }] = (await kafka.admin().describeCluster()).brokers
  assert.equal(`${host}:${port}`, address)
})

test('reset gives the topics of the start their shape, while a client has them created', async (t) => {
  const cluster = await open(t, { config: {}, topics: ['orders:3:2'] })
  const producer = kafkajs(await cluster.listen(), { retry: { retries: 0 } }).producer()
  await producer.connect()
  let isEnded = false
  const sending = (async () => {
    while (!isEnded) await producer.send({ topic: 'orders', messages: [{ value: 'x' }] }).catch(() => sleep(5))
    await producer.disconnect()
  })()
  defer(t, () => ((isEnded = true), sending))
  for (let round = 0; round < 8; round++) {
    await cluster.reset()
    await until('all brokers know the topic', async () => String(await shapes(cluster.kafka())) === 'orders:3:2')
  }
})

test('the topics of the start may have more partitions than one request', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {}, topics: ['a:5001', 'b:5000'] })
  assert.deepEqual(await shapes(cluster.kafka()), ['a:5001:1', 'b:5000:1'])
})

test('wrong topics are refused by name', async () => {
  for (const [topics, message] of /** @type {[any, RegExp][]} */ ([
    ['orders', /must be a list/],
    [['orders:0'], /NAME:PARTITIONS/],
    [['a b'], /letters/],
    [['a', 'a:2'], /'a' twice/],
    [['a:1:2'], /^topics: a: .*replica/i],
    [[{ topic: 'a', configEntries: [{ name: 'nope', value: '1' }] }], /^topics: a: .*nope/],
  ]))
    await assert.rejects(createCluster({ topics }), { name: 'TabmqOptionError', option: 'topics', message })
})

test('reset leaves the cluster as at its start', { tags: ['ci'] }, async (t) => {
  const cluster = await open(t, { config: {}, topics: ['orders:3:2', { topic: 'users', numPartitions: 1 }] })
  const kafka = cluster.kafka()
  const atStart = ['orders:3:2', 'users:1:1']
  assert.deepEqual(await shapes(kafka), atStart)
  await sendTo(kafka.producer(), 'orders', 'x')
  await sendTo(kafka.producer(), 'another', 'x')
  const snapshot = await cluster.snapshot()
  await kafka.admin().createPartitions({ topicPartitions: [{ topic: 'users', count: 2 }] })
  const configEntries = [{ name: 'message.max.bytes', value: '200' }]
  for (const name of ['', '1', '2', '3'])
    await kafka.admin().alterConfigs({ resources: [{ type: BROKER, name, configEntries }] })
  cluster.injectFault({ api: 'DeleteTopics', error: 'POLICY_VIOLATION', count: 'always' })
  cluster.setLink(1, 2, { cut: true })

  await cluster.reset()
  assert.deepEqual(await shapes(kafka), atStart)
  const messages = [0, 1, 2].map((partition) => ({ partition, value: 'x'.repeat(1000) }))
  const stored = await kafka.producer().send({ topic: 'orders', messages })
  assert.deepEqual(
    stored.map(({ baseOffset }) => baseOffset),
    ['0', '0', '0'],
  )

  await assert.rejects(cluster.restore(snapshot), { name: 'TabmqSnapshotError', message: /orders/ })
  await cluster.reset()
  assert.equal((await cluster.restore(snapshot)).records, 2)
})

test('reset removes the quotas of users and clients', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const text = (words) => [0, words.length, ...Buffer.from(words)]
  function ask(api, body) {
    const frame = [0, api, 0, 0, 0, 0, 0, 1, ...text('c'), ...body]
    const port = cluster.connect('broker-1', 9092)
    port.postMessage(Uint8Array.from([0, 0, 0, frame.length, ...frame]).buffer)
    return new Promise((resolve) => (port.onmessage = ({ data }) => resolve(Buffer.from(data ?? []))))
  }
  const rate = [0, 0, 0, 1, ...text('producer_byte_rate'), 0x40, 0x90, 0, 0, 0, 0, 0, 0, 0]
  const app = [...text('client-id'), ...text('app')]
  const alice = [...text('user'), ...text('alice')]
  const defaults = ['client-id', 'user'].map((type) => [[...text(type), 255, 255]])
  const entities = [[app], [alice], [alice, app], ...defaults]
  const countQuotas = async () => String(await ask(48, [0, 0, 0, 0, 0])).split('producer_byte_rate').length - 1
  // Keeps the process alive while `ask` waits.
  await cluster.listen()
  for (const parts of entities) await ask(49, [0, 0, 0, 1, 0, 0, 0, parts.length, ...parts.flat(), ...rate, 0])
  await until('the quotas are set', async () => (await countQuotas()) === entities.length)
  await cluster.reset()
  assert.equal(await countQuotas(), 0)
})
