// `bufferMemory` bounds the wasm's memory. Sends beyond it wait outside, and behave like any other send.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open, sendTo } from '../../support/node.mjs'
import { storedIn } from '../../support/storage/stored.mjs'

const MIB = 1 << 20
const SMALL_BUFFER = { bufferMemory: 1 << 16 }

const times = (count, make) => Array.from({ length: count }, (_, n) => make(n))
const kilobytes = (count) => times(count, (n) => String(n).padEnd(1000))

test('sends beyond bufferMemory', { timeout: 120_000 }, async (t) => {
  const instantiate = t.mock.method(WebAssembly, 'instantiate')
  const topics = ['many', 'large', 'reused', 'ended', 'lingering', 'transactional']
  const cluster = await open(t, { brokers: 1, config: {}, topics: topics.map((topic) => `${topic}:1`) })
  const kafka = cluster.kafka({ logLevel: 0 })

  await t.test('stay outside the wasm, whether they are many or large', async () => {
    const { exports } = await instantiate.mock.calls[0].result
    const memory = /** @type {WebAssembly.Memory} */ (exports.memory)
    const producer = kafka.producer({ bufferMemory: MIB })
    await sendTo(producer, 'many', 'first')
    const before = memory.buffer.byteLength

    const value = 'x'.repeat(100)
    const sent = await Promise.all(times(15_000, () => sendTo(producer, 'many', value)))
    assert.ok(sent.every(([{ baseOffset }], n) => Number(baseOffset) === n + 1))

    const values = kilobytes(10_000)
    const results = await producer.send({ topic: 'large', messages: values.map((value) => ({ value })) })
    assert.deepEqual(
      results.map(({ partition, baseOffset }) => [partition, baseOffset]),
      [[0, '0']],
    )

    // A request in flight has two more copies of its batches.
    const growth = memory.buffer.byteLength - before
    assert.ok(growth < 8 * MIB, `the memory has grown by ${growth} bytes`)
    assert.deepEqual(await storedIn(cluster, 'large'), values)
  })

  await t.test('are stored in order, with the bytes that their buffer had at the call', async () => {
    const producer = kafka.producer(SMALL_BUFFER)
    const buffer = Buffer.alloc(1000)
    const sends = kilobytes(500).map((value) => {
      buffer.write(value)
      return producer.send({
        topic: 'reused',
        messages: [{ key: null, value: buffer, headers: { a: buffer, b: null } }],
      })
    })
    await Promise.all(sends)
    assert.deepEqual(await storedIn(cluster, 'reused'), kilobytes(500))
  })

  await t.test('end by their timeout or signal, and are then never stored', async () => {
    const topic = 'ended'
    const producer = kafka.producer(SMALL_BUFFER)
    const fault = await cluster.injectFault({ api: 'Produce', topic, error: 'NOT_ENOUGH_REPLICAS', count: 'always' })
    const controller = new AbortController()
    const before = kilobytes(100).map((value) => sendTo(producer, topic, value))
    const hasty = producer.send({ topic, messages: [{ value: 'hasty' }], timeout: 100 })
    const aborted = producer.send({ topic, messages: [{ value: 'aborted' }], signal: controller.signal })
    const after = sendTo(producer, topic, 'after')

    await assert.rejects(hasty, { name: 'KafkaJSRequestTimeoutError', outcomes: ['failed'] })
    controller.abort()
    await assert.rejects(aborted, { name: 'AbortError' })

    fault.clear()
    await Promise.all([...before, after])
    assert.deepEqual(await storedIn(cluster, topic), [...kilobytes(100), 'after'])
  })

  await t.test('keep no batch lingering, and disconnect waits for them', async () => {
    const producer = kafka.producer({ ...SMALL_BUFFER, linger: 60_000, deliveryTimeout: 30_000 })
    const sends = kilobytes(300).map((value) => sendTo(producer, 'lingering', value))
    await producer.disconnect()
    assert.deepEqual(await storedIn(cluster, 'lingering'), kilobytes(300))
    await Promise.all(sends)
  })

  await t.test('belong to their transaction, whether it commits or aborts', async () => {
    const topic = 'transactional'
    const producer = kafka.producer({ ...SMALL_BUFFER, transactionalId: 'till' })
    const aborting = await producer.transaction()
    const dropped = times(300, () => sendTo(aborting, topic, 'x'.repeat(1000)).catch(String))
    await aborting.abort()

    const committing = await producer.transaction()
    const sends = kilobytes(300).map((value) => sendTo(committing, topic, value))
    await committing.commit()
    assert.match(await dropped.at(-1), /aborted/)

    const read = []
    for await (const { message } of kafka.consumer({ topic, from: 'earliest' })) {
      if (read.push(String(message.value)) === sends.length) break
    }
    assert.deepEqual(read, kilobytes(300))
  })
})
