// How the version of Kafka and RabbitMQ is chosen, and what a change of it leaves. tests/clients/versions has what
// differs.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import amqplib from 'amqplib'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { createCluster } from '../../../../dist/sdk/node.js'
import { kafkaVersionIn, rabbitmqVersionIn } from '../../../../www/sdk/node/config/services/image-versions.js'
import {
  LARGE_BODY,
  checkDataOfVersion3,
  clientOf,
  countDeliveries,
  fillAsVersion3,
  sendTomorrow,
  started,
  withChannel,
} from '../../../support/kafka/versions.mjs'
import { defer, open, socketTo, tabmq, until } from '../../../support/node.mjs'
import { scratch } from '../../../support/storage/folders.mjs'
import { withServices } from './tools.mjs'

const ONE_BROKER = { brokers: 1, config: {} }
const DIGEST = `@sha256:${'3'.repeat(64)}`

const OF_VERSION_3 = {
  mq: { image: 'rabbitmq:3-management', ports: ['5672'] },
  kafka: { image: 'confluentinc/cp-kafka:7.5.0', ports: ['9092'] },
}

/**
 * The version that the server reports to a client.
 * @param {string} url
 */
async function reportedAt(url) {
  const connection = await amqplib.connect(url)
  await connection.close()
  return connection.connection.serverProperties.version
}

/**
 * Sends the header of a request as kafka-node does, and waits until the broker closes the connection.
 * @param {string} broker
 * @param {string} clientId
 */
async function produceVersion2(broker, clientId) {
  const frame = Buffer.alloc(14 + clientId.length)
  frame.writeInt32BE(frame.length - 4)
  frame.writeInt16BE(2, 6)
  frame.writeInt16BE(clientId.length, 12)
  frame.write(clientId, 14)

  const socket = socketTo(broker)
  socket.write(frame)
  await once(socket, 'close')
}

test("RabbitMQ's version is read from known tags only", () => {
  const versions = {
    'rabbitmq:3': '3',
    'rabbitmq:3-management-alpine': '3',
    'rabbitmq:3.13-alpine': '3.13',
    'RabbitMQ:3.6.16-management': '3.6.16',
    'rabbitmq:4.0-management': '4.0',
    'rabbitmq:4.2.0-rc.1': '4.2.0',
    [`rabbitmq:3.12${DIGEST}`]: '3.12',
    'public.ecr.aws/docker/library/rabbitmq:3.11': '3.11',
    'localhost:5000/rabbitmq:3.9.29': '3.9.29',
    'docker.io/bitnami/rabbitmq:3.12.14-debian-12-r4': '3.12.14',
    'bitnamilegacy/rabbitmq:4.1': '4.1',
    'masstransit/rabbitmq:3.13.1': '3.13.1',
    'heidiks/rabbitmq-delayed-message-exchange:3.13.0-management': '3.13.0',
  }
  const unknown = [
    ...['rabbitmq', 'rabbitmq:', 'rabbitmq:latest', 'rabbitmq:management', `rabbitmq${DIGEST}`, 'rabbitmq:5'],
    ...['registry:3/rabbitmq', 'shop/rabbitmq:1.4.2', 'shop/rabbitmq:3.0.1', 'shop/rabbitmq:3f2a9c1'],
    ...['shop/rabbitmq:2024.3', 'shop/rabbitmq:40', 'shop/rabbitmq-with-plugins:3.8'],
  ]
  for (const [image, version] of Object.entries(versions))
    assert.equal(rabbitmqVersionIn(image).version, version, image)
  for (const image of unknown) assert.equal(rabbitmqVersionIn(image).version, undefined, image)
})

test("Kafka's version is read from known tags only", () => {
  const versions = {
    'apache/kafka:3.9.1': '3.9.1',
    'apache/kafka-native:4.1.0-rc2': '4.1.0',
    [`docker.io/bitnami/kafka:3${DIGEST}`]: '3',
    'bitnamilegacy/kafka:2.8.1-debian-11-r50': '2.8.1',
    'ubuntu/kafka:3.6-22.04_edge': '3.6',
    'lensesio/fast-data-dev:2.6.2-L0': '2.6.2',
    'confluentinc/cp-kafka:4.1.2': '1',
    'confluentinc/cp-enterprise-kafka:5.5.3': '2.5',
    'confluentinc/cp-server:6.2.0': '2.8',
    'confluentinc/cp-kafka:7.4.0.arm64': '3.4',
    'mirror.example:5000/confluentinc/confluent-local:7.9.0-1-ubi8': '3.9',
    'confluentinc/cp-kafka:8.0.0': '4.0',
    'wurstmeister/kafka:2.13-2.8.1': '2.8.1',
    'wurstmeister/kafka:2.11-0.11.0.3': '0.11.0.3',
    'wurstmeister/kafka:1.1.0': '1.1.0',
    'quay.io/strimzi/kafka:0.39.0-kafka-3.6.1': '3.6.1',
    'quay.io/strimzi/kafka:latest-kafka-4.0.0': '4.0.0',
  }
  const unknown = [
    ...['apache/kafka', 'apache/kafka:latest', 'apache/kafka:5.0.0', 'wurstmeister/kafka', 'strimzi/kafka:0.20.0'],
    ...['confluentinc/cp-kafka:latest.arm64', 'confluentinc/cp-kafka:9.0.0', `confluentinc/cp-kafka${DIGEST}`],
    ...['quay.io/debezium/kafka:3.2', 'redpandadata/redpanda:v24.2.7', 'shop/kafka:3.0'],
  ]
  for (const [image, version] of Object.entries(versions)) assert.equal(kafkaVersionIn(image).version, version, image)
  for (const image of unknown) assert.equal(kafkaVersionIn(image).version, undefined, image)
})

test("the version comes through variables, and from a Dockerfile's FROM instead of the result's name", (t) => {
  const services = {
    mq: { build: { context: '.', args: { TAG: '3.12' } }, image: 'rabbitmq:4' },
    kafka: { image: 'confluentinc/cp-kafka:${CONFLUENT:-8.0.0}' },
  }
  const plan = withServices(t, services, {
    Dockerfile: 'ARG TAG=4\nFROM rabbitmq:${TAG}-management AS base\nFROM base\n',
    '.env': 'CONFLUENT=7.6.1\n',
  })
  assert.deepEqual(plan.queueServices[0].namedVersion, { image: 'rabbitmq:3.12-management', version: '3.12' })
  assert.deepEqual(plan.kafkaImages, [{ image: 'confluentinc/cp-kafka:7.6.1', version: '3.6' }])
})

test("the file's own limits win over the defaults of its version", async (t) => {
  const { versionLines, amqpUrl, broker, printed } = await started(t, {
    mq: { ...OF_VERSION_3.mq, environment: { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '-rabbit max_message_size 1000' } },
    other: { image: 'rabbitmq:4', ports: ['5672'] },
    kafka: { ...OF_VERSION_3.kafka, environment: { KAFKA_LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS: '60000' } },
  })
  assert.deepEqual(versionLines, [
    'following Kafka 3.9; the file names Kafka 3.5 (confluentinc/cp-kafka:7.5.0)',
    'following RabbitMQ 3.13; the file names RabbitMQ 3 (rabbitmq:3-management) and RabbitMQ 4 (rabbitmq:4)',
  ])
  assert.equal(await sendTomorrow(await clientOf(t, broker)), 'INVALID_TIMESTAMP')
  assert.doesNotMatch(printed.err, /timestamp/i)

  const connection = await amqplib.connect(amqpUrl)
  defer(t, () => connection.close())
  const channel = await connection.createChannel()
  channel.sendToQueue('jobs', Buffer.alloc(1001))
  assert.match(String(await once(channel, 'error')), /larger than configured max size 1000/)
})

test('the flags win over the file, and RabbitMQ 4.0 takes small frames', async (t) => {
  const command = await started(t, OF_VERSION_3, '--kafka-version', '4', '--rabbitmq-version', '4.0')
  assert.deepEqual(command.versionLines, [
    'following Kafka 4.4, as --kafka-version says; the file names Kafka 3.5 (confluentinc/cp-kafka:7.5.0)',
    'following RabbitMQ 4.0, as --rabbitmq-version says; the file names RabbitMQ 3 (rabbitmq:3-management)',
  ])
  assert.equal(await sendTomorrow(await clientOf(t, command.broker)), 'INVALID_TIMESTAMP')
  assert.equal(await reportedAt(`${command.amqpUrl}?frameMax=4096`), '4.0.9')
})

test('the flags work without a file, also with a journal in another cluster', async (t) => {
  const command = await started(t, null, '--kafka-version', '2.8.1', '--rabbitmq-version', '3')
  assert.equal(command.versionLines[0], 'following Kafka 3.9, as --kafka-version says')
  assert.equal(await sendTomorrow(await clientOf(t, command.broker)), 'stored')
  await until('the idle flag is named', () => /--rabbitmq-version has no effect/.test(command.printed.err))

  const { printed } = tabmq(t, '--journal', command.broker, '--amqp-port', '0', '--rabbitmq-version', '3')
  await until('the queue server is ready', () => /^ready$/m.test(printed.out))
  assert.match(printed.out, /^following RabbitMQ 3\.13, as --rabbitmq-version says$/m)
  assert.equal(await reportedAt(/amqp:\S+/.exec(printed.out)[0]), '3.13.7')
})

test('a version that tabmq does not know is refused', async (t) => {
  for (const version of ['latest', '', '5', '3.x', 3.13, true])
    for (const option of ['kafkaVersion', 'rabbitmqVersion'])
      await assert.rejects(createCluster({ [option]: version }), { name: 'TabmqOptionError', option })

  for (const flags of [
    ['--port', '0'],
    ['--journal', '127.0.0.1:1', '--amqp-port', '0'],
  ]) {
    const { printed, closed } = tabmq(t, ...flags, '--rabbitmq-version', '2')
    assert.deepEqual(await closed, [2, null])
    assert.match(printed.err, /--rabbitmq-version: must be a version of RabbitMQ 3 or 4/)
    assert.equal(printed.out, '')
  }
})

test('the version outlasts a reset', async (t) => {
  const cluster = await open(t, { ...ONE_BROKER, kafkaVersion: 3, rabbitmqVersion: 3 })
  const { amqpUrl } = await cluster.listen({ port: 0, amqpPort: 0 })
  await cluster.reset()
  assert.equal(await reportedAt(amqpUrl), '3.13.7')
  assert.equal(await sendTomorrow({ kafka: cluster.kafka(), topic: 'forecasts' }), 'stored')
})

test('a stored quorum queue has no default delivery limit under version 3', async (t) => {
  const dataDir = scratch(t)
  const first = await open(t, { ...ONE_BROKER, dataDir })
  await withChannel(first, async (channel) => {
    for (const [queue, limit] of Object.entries({ unlimited: {}, limited: { 'x-delivery-limit': 2 } })) {
      await channel.assertQueue(queue, { arguments: { 'x-queue-type': 'quorum', ...limit } })
      channel.sendToQueue(queue, Buffer.from('order'))
    }
    await channel.waitForConfirms()
  })
  await first.close()

  const second = await open(t, { ...ONE_BROKER, dataDir, rabbitmqVersion: '3' })
  await withChannel(second, async (channel) => {
    assert.equal(await countDeliveries({ channel, queue: 'unlimited' }), 30)
    assert.equal(await countDeliveries({ channel, queue: 'limited' }), 3)
  })
})

test('a change of version drops no message, in either direction', async (t) => {
  const dataDir = scratch(t)
  /** @param {string} [version] */
  const openAs = (version) => open(t, { ...ONE_BROKER, dataDir, kafkaVersion: version, rabbitmqVersion: version })

  const first = await openAs('3')
  await fillAsVersion3(first)
  await first.close()

  const second = await openAs()
  await withChannel(second, async (channel) => {
    await checkDataOfVersion3(second, channel)
    assert.equal(await countDeliveries({ channel, queue: 'retried' }), 30)
  })
  assert.equal(await sendTomorrow({ kafka: second.kafka(), topic: 'forecasts' }), 'INVALID_TIMESTAMP')
  await second.close()

  const third = await openAs('3')
  await withChannel(third, (channel) => checkDataOfVersion3(third, channel))
  await third.close()

  const fourth = await openAs('4')
  const queues = await openQueues(fourth)
  await withChannel(fourth, async (channel) => {
    const value = { 'src-uri': 'amqp://', 'src-queue': 'large', 'dest-uri': 'amqp://', 'dest-queue': 'moved' }
    await channel.assertQueue('moved')
    await queues.api('PUT', '/api/parameters/shovel/%2F/move', { value })
    const moved = await until('the shovel has moved the message', () => channel.get('moved'))
    assert.ok(Object(moved).content.equals(LARGE_BODY))
  })
})

test('the warning about an old request comes although the test ends at once', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const cluster = await open(t, ONE_BROKER)
  const [broker] = await cluster.listen({ port: 0 })

  await produceVersion2(broker, 'shop')
  await cluster.close()
  assert.match(warn.mock.calls.map((call) => call.arguments).join(), /Produce version 2 is not served/)
})

test('a client with an old frame size or an old request is named once', async (t) => {
  const { amqpUrl, broker, printed, versionLines } = await started(t, null, '--amqp-port', '0')
  assert.deepEqual(versionLines, [])

  for (const name of ['shop', 'shop', 'last\x1b']) {
    const clientProperties = { connection_name: name }
    await assert.rejects(amqplib.connect(`${amqpUrl}?frameMax=4096`, { clientProperties }), /ConnectionClose/)
    await produceVersion2(broker, name)
  }
  await until('the last clients are named', () => printed.err.match(/'last\ufffd'/g)?.length === 2)

  const [amqp, kafka, ...others] = printed.err.match(/.*'shop'.*/g).sort((a, b) => b.localeCompare(a))
  assert.match(amqp, /'shop' \(amqplib [\d.]+\): negotiated frame_max = 4096 is lower .* `--rabbitmq-version`/)
  assert.match(kafka, /Produce version 2 is not served\. The client 'shop' must use a version from 3 to \d+\./)
  assert.deepEqual(others, [])
})
