// The samples of docs/brokers/ and docs/reference/settings.md run as they are written.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import amqplib from 'amqplib'
import { build } from 'esbuild'
import rhea from 'rhea'
import { amqplibForEsbuild } from '../../../dist/sdk/amqp-plugin.js'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import * as tabmq from '../../../dist/sdk/node.js'
import { warningsOf } from '../../support/options.mjs'
import { open, until } from '../../support/node.mjs'
import { ROOT, read, samplesOf } from '../../support/project/markdown.mjs'
import { runInPage } from './in-page.mjs'

const KAFKA = 'docs/brokers/kafka.md'
const RABBITMQ = 'docs/brokers/rabbitmq.md'
const STOMP = 'docs/brokers/activemq-stomp.md'
const SETTINGS = 'docs/reference/settings.md'
const ONE_BROKER = { brokers: 1, config: {} }
const LIMIT = { timeout: 120_000 }

/**
 * The first sample of a page that contains the text.
 * @param {string} page
 * @param {string} text
 */
const sampleWith = (page, text) =>
  samplesOf(page).find((code) => code.includes(text)) ?? assert.fail(`${page} has no sample with ${text}`)

/**
 * Runs a sample in this process. Returns the lines that it prints, also later.
 * @param {import('node:test').TestContext} t
 * @param {string} code
 * @param {Record<string, unknown>} [variables] what the sample uses without declaring it
 */
async function run(t, code, variables = {}) {
  /** @type {string[]} */
  const printed = []
  async function createCluster(options) {
    const cluster = await tabmq.createCluster(options)
    t.after(() => cluster.close())
    return cluster
  }
  const modules = { amqplib, rhea, tabmq: { ...tabmq, createCluster } }
  const scope = { ...variables, modules, console: { log: (...values) => printed.push(values.join(' ')) } }
  const body = code.replace(/^import (.*) from (.*)$/gm, 'const $1 = modules[$2]')
  await new Function(...Object.keys(scope), `return (async () => {${body}})()`)(...Object.values(scope))
  return printed
}

/**
 * @param {import('../../../dist/sdk/node.js').Kafka} kafka
 * @param {string} topic
 */
async function firstValueOf(kafka, topic) {
  await until(`${topic} exists`, async () => (await kafka.admin().listTopics()).includes(topic))
  for await (const { message } of kafka.consumer({ topic, from: 'earliest' })) return message.value.text()
}

test('the sample that reads a topic to its end prints its records, and ends', LIMIT, async (t) => {
  const kafka = (await open(t, ONE_BROKER)).kafka()
  await kafka.producer().send({ topic: 'orders', messages: [{ value: 'tea' }, { value: 'milk' }] })
  assert.deepEqual((await run(t, sampleWith(KAFKA, "to: 'latest'"), { kafka })).sort(), ['milk', 'tea'])
})

test("the samples delete what a group has finished, and reset the group's offsets", LIMIT, async (t) => {
  const kafka = (await open(t, ONE_BROKER)).kafka()
  const admin = kafka.admin()
  const group = { groupId: 'shipping', topic: 'orders' }
  const starts = async () => (await admin.fetchTopicOffsets('orders')).map(({ low }) => low)
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }] })
  const messages = [0, 0, 0, 1].map((partition) => ({ partition, value: 'tea' }))
  await kafka.producer().send({ topic: 'orders', messages })

  await run(t, sampleWith(KAFKA, 'deleteTopicRecords'), { kafka })
  assert.deepEqual(await starts(), ['0', '0'])
  await admin.setOffsets({ ...group, partitions: [{ partition: 0, offset: '2' }] })
  await run(t, sampleWith(KAFKA, 'deleteTopicRecords'), { kafka })
  assert.deepEqual(await starts(), ['2', '0'])

  await admin.resetOffsets(group)
  await run(t, sampleWith(KAFKA, 'resetOffsets'), { kafka })
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'shipping', topics: ['orders'] })
  assert.deepEqual(
    partitions.map(({ offset }) => offset),
    ['2', '0'],
  )
})

test("the first samples for Kafka's and RabbitMQ's clients send and receive", LIMIT, async (t) => {
  const printed = await run(t, samplesOf(KAFKA)[0])
  await until('the record is printed', () => printed.includes('ann 2'))
  assert.deepEqual(await run(t, samplesOf(RABBITMQ)[0]), ['a lamp'])
})

test('the sample for AMQP 1.0 sends and receives', LIMIT, async (t) => {
  const printed = await run(t, sampleWith(RABBITMQ, 'rhea.connect'))
  await until('the message is printed', () => printed.includes('a desk'))
})

test(
  'the Kafka samples process good records, and keep bad ones as dead letters',
  { ...LIMIT, tags: ['more'] },
  async (t) => {
    const kafka = (await open(t, ONE_BROKER)).kafka()
    const send = (topic, ...values) => kafka.producer().send({ topic, messages: values.map((value) => ({ value })) })
    const handled = []

    await send('orders', 'two apples', '{"apples":3}')
    await run(t, sampleWith(KAFKA, 'bill('), { kafka, bill: (apples) => handled.push(apples) })
    await until('the order is billed', () => handled.includes(3))
    assert.equal(await firstValueOf(kafka, 'dlq.orders'), 'two apples')

    await run(t, sampleWith(KAFKA, 'sendOffsets'), { kafka, invoiceFor: (value) => `for ${value.text()}` })
    assert.equal(await firstValueOf(kafka, 'invoices'), 'for two apples')

    await run(t, sampleWith(KAFKA, 'dlq.images'), { kafka })
    await send('images', 'cat.png', 'notes.txt')
    await run(t, sampleWith(KAFKA, 'shareConsumer'), {
      kafka,
      isImage: (value) => value.text().endsWith('.png'),
      resize: (value) => handled.push(value.text()),
    })
    await until('the image is resized', () => handled.includes('cat.png'))
    assert.equal(await firstValueOf(kafka, 'dlq.images'), 'notes.txt')
  },
)

test('the queue samples warn, read a topic, shovel and block a publisher', { ...LIMIT, tags: ['more'] }, async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const warnings = warningsOf(t)
  const queues = await openQueues(cluster)
  const connection = await amqplib.connect((await cluster.listen({ amqpPort: 0 })).amqpUrl)
  const channel = await connection.createConfirmChannel()

  await run(t, samplesOf(SETTINGS)[0], { channel })
  const [warning] = /tabmq: warning: .*/.exec(read(SETTINGS))
  await until('the documented warning is printed', () => warnings.includes(warning))

  const printed = await run(t, sampleWith(RABBITMQ, 'x-kafka-topic'), { cluster, channel })
  await until('the record is printed', () => printed.includes('12 euros'))

  await channel.assertQueue('orders.dlq')
  channel.sendToQueue('orders.dlq', Buffer.from('a lamp'))
  await channel.waitForConfirms()
  await run(t, sampleWith(RABBITMQ, 'shovel'), { queues })
  await until('the dead letter is back', () => channel.get('orders', { noAck: true }))

  let isBlocked = false
  connection.on('blocked', () => (isBlocked = true)).on('unblocked', () => (isBlocked = false))
  await run(t, sampleWith(RABBITMQ, 'injectFault'), { cluster })
  await until('the publisher is blocked', () => {
    channel.sendToQueue('orders', Buffer.from('a lamp'), { persistent: true })
    return isBlocked
  })
  cluster.clearFaults()
  await until('the publisher is unblocked', () => !isBlocked)
  await connection.close()
})

test('the sample for a queue client with users logs in', LIMIT, async (t) => {
  await assert.doesNotReject(run(t, sampleWith('docs/node/access.md', 'amqplib')))
})

test('the sample for topic permissions restricts ann', LIMIT, async (t) => {
  const cluster = await open(t, ONE_BROKER)
  await run(t, sampleWith(RABBITMQ, 'topic-permissions'), { queues: await openQueues(cluster) })
  const { amqpUrl } = await cluster.listen({ amqpPort: 0 })
  const connection = await amqplib.connect(amqpUrl.replace('//', '//ann:secret@'))
  const channel = (await connection.createChannel()).on('error', () => {})
  await channel.assertQueue('inbox')
  await channel.bindQueue('inbox', 'amq.topic', 'news.#')
  await assert.rejects(channel.bindQueue('inbox', 'amq.topic', 'bob.#'), /read access to topic 'bob.#'/)
  await connection.close()
})

test("the sample for ActiveMQ's ports opens all three", LIMIT, async (t) => {
  const code = `${sampleWith(STOMP, 'listen')}console.log(openwireUrl, stompUrl, stompWsUrl)`
  const [urls] = await run(t, code, { cluster: await open(t, ONE_BROKER) })
  assert.equal(urls.match(/:\/\//g).length, 3)
})

test('the AMQP clients send and receive in a page', { ...LIMIT, tags: ['more'] }, async (t) => {
  const samples = ['openQueues', 'useQueues', 'websocket_connect'].map((text) => sampleWith(RABBITMQ, text))
  const { outputFiles } = await build({
    stdin: { contents: samples.join(''), resolveDir: ROOT },
    alias: { 'tabmq/amqp/shims': './dist/sdk/amqp-shims.js' },
    absWorkingDir: ROOT,
    external: ['tabmq'],
    plugins: [amqplibForEsbuild()],
    bundle: true,
    format: 'esm',
    write: false,
  })
  const { printed } = await runInPage(t, outputFiles[0].text)
  for (const body of ['two apples', 'three pears', 'a chair'])
    await until(`${body} is printed`, () => printed.some((line) => line.endsWith(body)))
})

test('both STOMP dialects send and receive in a page', { ...LIMIT, tags: ['more'] }, async (t) => {
  const { printed } = await runInPage(t, samplesOf(STOMP)[0] + sampleWith(STOMP, 'stompDialect'))
  await until('both messages are printed', () => printed.includes('a lamp') && printed.includes('hello'))
})
