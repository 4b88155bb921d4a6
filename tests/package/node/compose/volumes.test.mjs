// A compose file's data volumes become a data folder beside the file.
import assert from 'node:assert/strict'
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { volumeFolderOf } from '../../../../www/sdk/node/config/volume-folder.js'
import { configsOf } from '../../../support/options.mjs'
import { refusalOf } from '../cli/refusal.mjs'
import { client } from '../../../support/queues/queue-ports.mjs'
import { start } from './access-tools.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { kafka } from '../../../support/compose/projects.mjs'
import { planned } from './tools.mjs'

const mq = (volume, more = {}) => ({ image: 'rabbitmq:4', ports: ['5672'], volumes: [volume], ...more })
const of = (image, volume, more = {}) => ({ image, volumes: [volume], ...more })
const DATA = '/var/lib/rabbitmq'

test("a volume counts if it is on a broker's data path, and outlives its container", (t) => {
  const volumes = { ram: { driver_opts: { type: 'tmpfs', device: 'tmpfs' } } }
  const files = { 'activemq.xml': '<broker><kahaDB directory="/store/db"/></broker>' }
  const xml = './activemq.xml:/opt/apache-activemq/conf/activemq.xml'
  for (const [isStored, service] of /** @type {[boolean, object][]} */ ([
    [true, mq(`v:${DATA}`)],
    [true, mq(`~/.docker-conf/data/:${DATA}/mnesia/:rw,z`)],
    [true, mq({ type: 'volume', source: 'v', target: DATA })],
    [true, mq({ type: 'bind', source: './data', target: DATA })],
    [true, mq('v:/state', { environment: { RABBITMQ_MNESIA_BASE: '/state/db' } })],
    [true, of('bitnami/rabbitmq', 'v:/bitnami/rabbitmq/mnesia')],
    [true, of('apache/kafka', 'v:/tmp/kraft-combined-logs')],
    [true, of('confluentinc/cp-kafka', './data:/var/lib/kafka/data')],
    [true, of('bitnami/kafka', 'v:/bitnami')],
    [true, of('wurstmeister/kafka', 'v:/kafka')],
    [true, of('redpandadata/redpanda', 'v:/var/lib/redpanda/data')],
    [true, kafka({ KAFKA_LOG_DIRS: '/a/logs, /b/logs' }, { volumes: ['v:/b'] })],
    [true, of('apache/activemq-classic', 'v:/opt/apache-activemq/data')],
    [true, { image: 'apache/activemq-classic', volumes: [xml, 'v:/store'] }],
    [true, of('apache/activemq-artemis', 'v:/var/lib/artemis-instance')],
    [false, mq(DATA)],
    [false, mq(`ram:${DATA}`)],
    [false, mq({ type: 'tmpfs', target: DATA })],
    [false, mq(`v:${DATA}:ro`)],
    [false, mq({ type: 'bind', source: './data', target: DATA, read_only: true })],
    [false, mq(`./cookie:${DATA}/.erlang.cookie`)],
    [false, mq('v:/var/log/rabbitmq')],
    [false, mq(`v:${DATA}`, { profiles: ['off'] })],
    [false, of('confluentinc/cp-kafka', './scripts:/kafka')],
    [false, of('apache/activemq-artemis', './etc:/var/lib/artemis-instance/etc-override')],
    [false, of('redis', 'v:/data')],
  ])) {
    const plan = planned(t, { 'compose.yml': { services: { other: kafka(), service }, volumes }, ...files })
    assert.equal(volumeFolderOf(plan) !== undefined, isStored, JSON.stringify(service))
  }
})

test('each project and each file has its own folder, which is never inside a bind mount', (t) => {
  const folderOf = (name, top = {}, volume = `v:${DATA}`) =>
    volumeFolderOf(planned(t, { [name]: { services: { mq: mq(volume) }, ...top } }))
      ?.split(/[\\/]/)
      .slice(-2)
      .join('/')
  assert.equal(folderOf('docker-compose.yml'), '.tabmq/compose')
  assert.equal(folderOf('compose.test.yml'), '.tabmq/compose.test')
  assert.equal(folderOf('compose.yaml', { name: '../Shop' }), '.tabmq/shop.compose')
  assert.throws(() => folderOf('compose.yml', {}, `.:${DATA}`), /inside a real broker's folder.*--data-dir/)
})

test('log.dirs of a server.properties counts too, unless it is temporary', (t) => {
  for (const [isStored, text] of /** @type {[boolean, string][]} */ ([
    [true, 'log.dirs=/tmp/a, /var/lib/kafka'],
    [true, 'log.dir=data'],
    [false, 'log.dirs=/tmp/kraft-combined-logs\nlog.dir=/data'],
    [false, 'KAFKA_LOG_DIRS=/var/lib/kafka/data'],
    [false, 'num.partitions=2'],
  ])) {
    const folder = volumeFolderOf(planned(t, { 'server.properties': text }))
    assert.equal(folder?.endsWith(join('.tabmq', 'server')) ?? false, isStored, text)
  }
})

test('a stored topic gets the configs of kafka-configs --alter, and not those of --create', async (t) => {
  const project = folderWith(t, {})
  async function configsAfter(value) {
    const post_start = [
      `kafka-topics --create --if-not-exists --topic a --config retention.ms=${value}`,
      `kafka-configs --alter --topic a --add-config max.message.bytes=${value}`,
    ].map((command) => ({ command }))
    const k = kafka({}, { ports: ['9092'], volumes: ['v:/var/lib/kafka/data'], post_start })
    writeFileSync(join(project, 'compose.yml'), JSON.stringify({ services: { k } }))
    const { at, stop } = await start(t, '--config-file', project)
    const connection = await connectKafka({ brokers: [at['Kafka PLAINTEXT']] })
    const configs = await configsOf(connection.admin(), 'a', 2)
    await connection.close()
    await stop()
    return [configs['retention.ms'], configs['max.message.bytes']]
  }
  assert.deepEqual(await configsAfter(100000), ['100000', '100000'])
  assert.deepEqual(await configsAfter(200000), ['100000', '200000'])
})

test('a confirmed message survives a restart, unless the profile test or --data-dir is given', async (t) => {
  const environment = { RABBITMQ_DEFAULT_USER: 'app', RABBITMQ_DEFAULT_PASS: 'secret' }
  const post_start = [{ command: 'rabbitmqadmin declare queue name=orders durable=true' }]
  const k = kafka({ KAFKA_CREATE_TOPICS: 'events:2:1', KAFKA_LOG_DIRS: '/logs' })
  const services = { k, mq: mq(`./real:${DATA}`, { environment, post_start }) }
  const project = folderWith(t, { 'compose.yml': { services }, 'real/mnesia': 'of a real broker' })
  const flags = ['--config-file', project]
  async function up(...more) {
    const command = await start(t, ...flags, ...more)
    const { channel } = await client(t, `amqp://app:secret@${command.at['mq AMQP']}`)
    return { ...command, channel, count: (await channel.checkQueue('orders')).messageCount }
  }

  const first = await up()
  const folder = join(project, '.tabmq', 'compose')
  assert.ok(first.printed.out.includes(`${folder}; deleting that folder empties the brokers`), first.printed.out)
  first.channel.sendToQueue('orders', Buffer.from('a lamp'), { persistent: true })
  await first.channel.waitForConfirms()
  assert.match(await refusalOf(t, 1, ...flags, '--port', '0'), /another copy .* --profile test .* --data-dir/)
  for (const more of [
    ['--profile', 'test'],
    ['--data-dir', join(project, 'own')],
  ]) {
    const other = await up(...more)
    assert.equal(other.count, 0)
    await other.stop()
  }
  await first.stop()

  assert.match(await refusalOf(t, 2, ...flags, '--memory-bytes', '10000000'), /add --profile test/)
  // The stored topic has two partitions.
  const changed = kafka({ KAFKA_CREATE_TOPICS: 'events:1:1' })
  writeFileSync(
    join(project, 'compose.yml'),
    JSON.stringify({ services: { ...services, k: changed, second: changed } }),
  )
  assert.match(await refusalOf(t, 2, ...flags, '--port', '0'), /is 2 in the file, but 1 .* Add --brokers 1/)
  assert.equal((await up('--brokers', '1')).count, 1)
  assert.deepEqual(readdirSync(join(project, 'real')), ['mnesia'])
  assert.equal(readFileSync(join(project, '.tabmq', '.gitignore'), 'utf8'), '*\n')
})
