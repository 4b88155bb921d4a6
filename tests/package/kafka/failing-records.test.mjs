// What consumers do with records that they can't decode, or whose handler fails.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KafkaJSTimeout, RejectError } from '../../../dist/sdk/node.js'
import { open, until } from '../../support/node.mjs'

const QUICK = { retries: 2, initialRetryTime: 1, maxRetryTime: 1 }
/** A handler fails with 'bad' always, and with 'slow' the first two times; 'no json' can't be decoded. */
const VALUES = ['"a"', 'no json', '"bad"', null, '"slow"', 'no json', 'no json', '"refused"', '"b"', '"bad"']
const GOOD = ['a', null, 'slow', 'b']
/** The offsets of the others, and how often the handler had them. */
const GIVEN_UP = { 1: 1, 2: 3, 5: 1, 6: 1, 7: 1, 9: 3 }

/**
 * @param {import('node:test').TestContext} t
 * @param {any} [options] of the consumer
 */
async function start(t, options) {
  const cluster = await open(t, { brokers: 1, config: {} })
  /** @type {string[]} */
  const logged = []
  const kafka = cluster.kafka({ logCreator: () => (entry) => logged.push(entry.log.message) })
  await kafka.producer().send({ topic: 'orders', messages: VALUES.map((value) => ({ key: 'ann', value })) })
  const consumer = kafka.consumer({ groupId: 'billing', decode: 'json', retry: QUICK, maxWaitTimeInMs: 10, ...options })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  /** @type {any[]} */
  const failed = []
  consumer.on(consumer.events.RECORD_FAILED, ({ payload }) => failed.push(payload))
  /** @type {any[]} */
  const done = []
  let slow = 0
  return {
    kafka,
    consumer,
    logged,
    failed,
    /** The values that a handler has finished, in order. */
    done,
    /**
     * What the program does with a value.
     * @param {any} value
     */
    work(value) {
      if (value === 'refused') throw new RejectError('the shop is closed')
      // As `fetch` without a network.
      if (value === 'bad') throw new TypeError('Failed to fetch')
      // As a producer whose brokers do not answer.
      if (value === 'slow' && slow++ < 2) throw new KafkaJSTimeout('not acknowledged')
      done.push(value)
    },
    committed: async () =>
      (await kafka.admin().fetchOffsets({ groupId: 'billing', topics: ['orders'] }))[0].partitions[0].offset,
  }
}

/**
 * The offsets that were given up, with their tries.
 * @param {any[]} failed
 */
const triesOf = (failed) => Object.fromEntries(failed.map(({ offset, tries }) => [offset, tries]))

test('records that fail for good become dead letters that say why, and the others are processed in order', async (t) => {
  const { kafka, consumer, failed, done, work, committed } = await start(t, { onFailure: 'deadLetter' })
  await consumer.run({ eachMessage: async ({ message }) => work(message.value) })
  await until('everything is committed', async () => (await committed()) === '10')
  assert.deepEqual(done, GOOD)
  assert.deepEqual(triesOf(failed), GIVEN_UP)
  const letters = []
  for await (const { message } of kafka.consumer({ topic: 'dlq.orders', from: 'earliest' })) {
    const headers = Object.entries(message.headers).map(([name, value]) => [
      name.slice('__dlq.errors.'.length),
      `${value}`,
    ])
    letters.push({ key: `${message.key}`, value: `${message.value}`, ...Object.fromEntries(headers) })
    if (letters.length === failed.length) break
  }
  assert.deepEqual(
    letters.map(({ offset, value }) => [offset, value]),
    Object.keys(GIVEN_UP).map((offset) => [offset, VALUES[Number(offset)]]),
  )
  const { message, ...first } = letters[0]
  assert.match(message, /^Can't decode the record at offset 1 of orders-0: .*JSON/)
  assert.deepEqual(first, {
    key: 'ann',
    value: 'no json',
    topic: 'orders',
    partition: '0',
    offset: '1',
    group: 'billing',
    'delivery.count': '1',
  })
  assert.equal(letters[1].message, 'Failed to fetch')
})

test('after a batch has failed, only the records that fail by themselves are skipped', async (t) => {
  const { consumer, failed, done, work, committed } = await start(t, { onFailure: 'skip' })
  /** @type {any[][]} */
  const batches = []
  await consumer.run({
    eachBatch: async ({ batch }) => {
      const values = batch.messages.map(({ value }) => value)
      batches.push(values)
      // All or nothing, as in a database's transaction.
      const before = done.length
      try {
        values.forEach(work)
      } catch (error) {
        done.length = before
        throw error
      }
    },
  })
  await until('everything is committed', async () => (await committed()) === '10')
  assert.deepEqual(done, GOOD)
  assert.deepEqual(Object.keys(triesOf(failed)), Object.keys(GIVEN_UP))
  assert.deepEqual(batches.slice(0, 3), [['a'], ['bad', null, 'slow'], ['bad']])
})

test('without onFailure no record is passed over: the consumer stops at the first that it can not decode', async (t) => {
  const { consumer, done, work, committed } = await start(t)
  const crash = new Promise((resolve) => consumer.on(consumer.events.CRASH, ({ payload }) => resolve(payload)))
  await consumer.run({ eachMessage: async ({ message }) => work(message.value) })
  const { error, restart } = /** @type {any} */ (await crash)
  assert.match(error.message, /^Can't decode the record at offset 1 of orders-0: /)
  assert.equal(restart, false)
  assert.deepEqual([done, await committed()], [['a'], '1'])
})

test('a loop ends at a record that it can not decode, or skips it', async (t) => {
  const { kafka, consumer } = await start(t)
  const seen = []
  const loop = async (/** @type {any} */ records, /** @type {number} */ count) => {
    for await (const { message } of records) {
      seen.push(message.value)
      if (seen.length === count) break
    }
  }
  await assert.rejects(loop(consumer, 10), { name: 'RejectError', message: /offset 1 of orders-0/ })
  await loop(kafka.consumer({ topic: 'orders', from: 1, decode: 'json', onFailure: 'skip' }), 7)
  assert.deepEqual(seen, ['a', 'bad', null, 'slow', 'refused', 'b', 'bad'])
})

test('a dead letter that the brokers do not take holds up its record, until they do', async (t) => {
  const { kafka, consumer, logged, done, failed, work } = await start(t, {
    onFailure: 'deadLetter',
    deadLetterTopic: 'letters',
  })
  const admin = kafka.admin()
  await admin.createTopics({
    topics: [{ topic: 'letters', configEntries: [{ name: 'max.message.bytes', value: '50' }] }],
  })
  await consumer.run({ eachMessage: async ({ message }) => work(message.value) })
  await until('the letter is refused', () =>
    logged.some((message) => message.startsWith('A dead letter was not written')),
  )
  assert.deepEqual([done, failed], [['a'], []])
  const configEntries = [{ name: 'max.message.bytes', value: '1000000' }]
  await admin.alterConfigs({ resources: [{ type: 2, name: 'letters', configEntries }] })
  await until('the last record is given up', () => failed.at(-1)?.offset === '9')
  assert.deepEqual(done, GOOD)
})

test('a share consumer rejects what it can not decode', async (t) => {
  const { kafka } = await start(t)
  const worker = kafka.shareConsumer({ groupId: 'packing', decode: (value, { offset }) => [offset, value.json()] })
  await worker.subscribe({ topic: 'orders' })
  await kafka.admin().alterConfigs({
    resources: [{ type: 32, name: 'packing', configEntries: [{ name: 'share.auto.offset.reset', value: 'earliest' }] }],
  })
  const seen = []
  for await (const { message } of worker) {
    seen.push(message.value)
    await worker.acknowledge(message, 'accept')
    if (seen.length === 7) break
  }
  assert.deepEqual(seen, [['0', 'a'], ['2', 'bad'], null, ['4', 'slow'], ['7', 'refused'], ['8', 'b'], ['9', 'bad']])
  const [{ partitions }] = await kafka.admin().fetchShareOffsets({ groupId: 'packing' })
  assert.equal(partitions[0].lag, '0')
})

test('wrong options are named', async (t) => {
  const kafka = (await open(t, { brokers: 1, config: {} })).kafka()
  const wrong = [
    { decode: 'xml' },
    { onFailure: 'ignore' },
    { deadLetterTopic: 'letters' },
    { onFailure: 'deadLetter', deadLetterTopic: 'a b' },
  ]
  for (const options of wrong) {
    assert.throws(() => kafka.consumer(/** @type {any} */ ({ groupId: 'billing', ...options })), {
      name: 'TabmqOptionError',
      option: Object.keys(options).at(-1),
    })
  }
  const consumer = kafka.consumer({ groupId: 'billing', onFailure: 'deadLetter', deadLetterTopic: 'orders' })
  await consumer.subscribe({ topic: 'orders' })
  await assert.rejects(consumer.run({ eachMessage: async () => {} }), { option: 'deadLetterTopic' })
})
