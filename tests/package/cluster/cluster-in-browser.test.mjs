// The package alone, as in an app that has copied dist/sdk/ into its site.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openBlank } from './tools.mjs'

const scenario = '/pages/scenario.js'

test('a group goes on where it committed after a reload', { timeout: 120_000, tags: ['ci'] }, async (t) => {
  const { page } = await openBlank(t)
  const consume = (values) =>
    page.evaluate(
      async ({ scenario, values }) => {
        const { open } = await import(scenario)
        const cluster = await open()
        const kafka = cluster.kafka()
        const producer = kafka.producer()
        await producer.connect()
        await producer.send({ topic: 'tasks', messages: values.map((value) => ({ key: 'one', value })) })
        const consumer = kafka.consumer({ groupId: 'workers' })
        await consumer.connect()
        await consumer.subscribe({ topics: ['tasks'], fromBeginning: true })
        const seen = []
        await new Promise((resolve) =>
          consumer.run({
            eachMessage: async ({ message }) => {
              seen.push(new TextDecoder().decode(message.value))
              if (seen.at(-1) === values.at(-1)) resolve(undefined)
            },
          }),
        )
        await consumer.disconnect()
        return seen
      },
      { scenario, values },
    )
  assert.deepEqual(await consume(['a', 'b', 'c']), ['a', 'b', 'c'])
  await page.reload()
  assert.deepEqual(await consume(['d', 'e']), ['d', 'e'])
})

test(
  "each codec, the producer's or the topic's, gives back what was sent, and no other is taken",
  { timeout: 120_000 },
  async (t) => {
    const { page } = await openBlank(t)
    const outcome = await page.evaluate(async (scenario) => {
      const { open } = await import(scenario)
      const { CompressionTypes } = await import('/sdk/index.js')
      const cluster = await open({ storage: 'memory' })
      const kafka = cluster.kafka()
      const admin = kafka.admin()
      await admin.createTopics({
        topics: [
          { topic: 'as-sent', numPartitions: 1 },
          { topic: 'as-zstd', numPartitions: 1, configEntries: [{ name: 'compression.type', value: 'zstd' }] },
        ],
      })
      const producer = kafka.producer()
      const text = (name) => `${name}: ${'the same words again and again, '.repeat(3000)}`
      const sent = []
      for (const [name, compression] of Object.entries(CompressionTypes)) {
        for (const topic of ['as-sent', 'as-zstd']) {
          await producer.send({ topic, compression, messages: [{ key: name, value: text(name) }] })
          sent.push(`${topic} ${name}`)
        }
      }
      const wrong = await producer
        .send({ topic: 'as-sent', compression: 5, messages: [{ value: 'x' }] })
        .catch((error) => error)
      const refused = await admin
        .createTopics({ topics: [{ topic: 'no', configEntries: [{ name: 'compression.type', value: 'brotli' }] }] })
        .catch((error) => error)
      const consumer = kafka.consumer({ groupId: 'readers' })
      await consumer.subscribe({ topics: ['as-sent', 'as-zstd'], fromBeginning: true })
      const read = []
      await new Promise((resolve) =>
        consumer.run({
          eachMessage: async ({ topic, message }) => {
            const name = new TextDecoder().decode(message.key)
            if (new TextDecoder().decode(message.value) === text(name)) read.push(`${topic} ${name}`)
            if (read.length === sent.length) resolve(undefined)
          },
        }),
      )
      await consumer.disconnect()
      return {
        sent: sent.sort(),
        read: read.sort(),
        wrong: wrong.message,
        refused: `${refused.type} ${refused.message} ${refused.errors?.[0]?.message}`,
      }
    }, scenario)
    assert.equal(outcome.sent.length, 10)
    assert.deepEqual(outcome.read, outcome.sent)
    assert.match(outcome.wrong, /compression.*None 0, GZIP 1, Snappy 2, LZ4 3, ZSTD 4/)
    assert.match(outcome.refused, /brotli/)
  },
)
