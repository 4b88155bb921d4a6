// Export and import keep transactions, with tabmq and with Apache Kafka.
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { connectKafka, decodeBatches } from '../../../dist/sdk/node.js'
import { startKafka } from '../../support/kafka/apache.mjs'
import { defer, open, sendTo, until } from '../../support/node.mjs'

/** @typedef {import('../../../dist/sdk/node.js').Kafka} Kafka */

const FIRST = '00000000000000000000'
const LOG = 'a1* b1* plain a2* ABORT b2* COMMIT a3* COMMIT open*'

/**
 * Each record in order; `*` if it is in a transaction.
 * @param {Record<string, Uint8Array>} files
 */
const inShort = (files) =>
  Object.keys(files)
    .filter((path) => path.endsWith('.log'))
    .flatMap((path) => decodeBatches(files[path]))
    .map(({ control, transactional, messages: [{ key, value }] }) =>
      control ? ['ABORT', 'COMMIT'][key[3]] : value.text() + (transactional ? '*' : ''),
    )
    .join(' ')

/**
 * Writes `LOG` to the topic `orders`.
 * @param {Kafka} kafka
 * @param {{ name: string, value: string }[]} configEntries
 */
async function fill(kafka, configEntries = []) {
  const admin = kafka.admin()
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1, configEntries }] })
  const producers = ['a', 'b'].map((transactionalId) => kafka.producer({ transactionalId }))
  const ends = async (/** @type {Promise<void>} */ ending) => {
    await ending
    const states = ['PrepareCommit', 'PrepareAbort']
    await until(
      'the marker is written',
      async () => (await admin.listTransactions({ states })).transactions.length === 0,
    )
  }
  const [a, b] = await Promise.all(producers.map((producer) => producer.transaction()))
  await sendTo(a, 'orders', 'a1')
  await sendTo(b, 'orders', 'b1')
  await kafka.producer().send({ topic: 'orders', messages: [{ key: 'x'.repeat(900), value: 'plain' }] })
  await sendTo(a, 'orders', 'a2')
  await ends(a.abort())
  await sendTo(b, 'orders', 'b2')
  await ends(b.commit())
  const next = await producers[0].transaction()
  await sendTo(next, 'orders', 'a3')
  await ends(next.commit())
  await sendTo(await producers[1].transaction(), 'orders', 'open')
}

/**
 * What a consumer with `read_committed` gets.
 * @param {Kafka} kafka
 * @param {string} topic
 */
async function committed(kafka, topic) {
  await sendTo(kafka.producer(), topic, 'end')
  const seen = []
  for await (const { message } of kafka.consumer({ topic, from: 'earliest' })) {
    if (message.value.text() === 'end') break
    seen.push(`${message.offset}:${message.value.text()}`)
  }
  return seen.join(' ')
}

test('an import keeps interleaved transactions across files, and aborts one that is open', async (t) => {
  const cluster = await open(t, { config: { 'transaction.max.timeout.ms': 60_000 } })
  await fill(cluster.kafka(), [{ name: 'segment.bytes', value: '1024' }])
  const files = await cluster.exportTopic('orders')
  assert.equal(inShort(files), LOG)
  let left = NaN
  const summary = await cluster.importTopic('copy', files, { onProgress: ({ bytes, of }) => (left = of - bytes) })
  assert.deepEqual({ ...summary, left }, { partitions: 1, records: 4, offsetsKept: true, left: 0 })
  assert.equal(inShort(await cluster.exportTopic('copy')), `${LOG} ABORT`)
  assert.equal(await committed(cluster.kafka(), 'copy'), '1:b1 2:plain 5:b2 7:a3')

  assert.equal((await cluster.importTopic('flat', files, { committedOnly: true })).offsetsKept, false)
  assert.equal(inShort(await cluster.exportTopic('flat')), 'b1 plain b2 a3')
})

test('a cancelled import leaves neither a topic nor an open transaction', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const admin = cluster.kafka().admin()
  const cancel = new AbortController()
  await fill(cluster.kafka())
  const importing = cluster.importTopic('copy', await cluster.exportTopic('orders'), {
    signal: cancel.signal,
    onProgress: ({ phase }) => phase === 'writing' && cancel.abort(),
  })
  await assert.rejects(importing, { name: 'AbortError' })
  assert.deepEqual(await admin.listTopics(), ['orders'])
  const { transactions } = await admin.listTransactions({ states: ['Ongoing'] })
  assert.deepEqual(
    transactions.map(({ transactionalId }) => transactionalId),
    ['b'],
  )
})

test(
  "Apache Kafka takes an import with transactions, and an export has Kafka's index of them",
  { tags: ['tools'] },
  async (t) => {
    const data = await mkdtemp(join(tmpdir(), 'tabmq-import-'))
    defer(t, () => rm(data, { recursive: true }))
    const address = await startKafka(t, { configs: [`log.dirs=${data}`] })
    if (!address) return t.skip('Apache Kafka needs a JDK, Maven and its registry')
    const cluster = await open(t, { brokers: 1, config: {} })
    const kafka = await connectKafka({ brokers: [address] })
    defer(t, () => kafka.close())
    await fill(cluster.kafka())
    assert.equal((await kafka.importTopic('copy', await cluster.exportTopic('orders'))).offsetsKept, true)
    const files = await kafka.exportTopic('copy')
    assert.equal(inShort(files), `${LOG} ABORT`)
    const index = `copy-0/${FIRST}.txnindex`
    assert.deepEqual(Buffer.from(files[index]), await readFile(join(data, index)))
  },
)
