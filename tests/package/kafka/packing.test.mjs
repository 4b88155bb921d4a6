// Producers pack their records into a buffer that they pass on to each other. No record may get another's bytes.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster } from '../../../dist/sdk/node.js'

const TEXTS = [
  '',
  'a',
  '\x7f',
  '\x80',
  'order é',
  '주문',
  'x😀',
  ...[47, 48, 70_000].map((length) => 'z'.repeat(length)),
]

test('texts of any kind arrive whole, from producers that send at once, around refused and large sends', async (t) => {
  const cluster = await createCluster({ brokers: 1, config: { 'group.initial.rebalance.delay.ms': 0 } })
  t.after(() => cluster.close())
  const producers = [0, 1, 2].map(() => cluster.kafka().producer())
  const sent = []
  // The second round outgrows the buffer that is kept.
  for (const values of [TEXTS, Array(6).fill('y'.repeat(900_000)), TEXTS]) {
    const sends = producers.flatMap((producer, number) =>
      values.flatMap((value) => {
        const key = `${sent.length} of ${number} ${value.slice(0, 7)}`
        sent.push([key, value])
        const refused = producer.send({ topic: 'texts', messages: [{ value: 'not sent' }, { key, value: undefined }] })
        return [assert.rejects(refused, /value/), producer.send({ topic: 'texts', messages: [{ key, value }] })]
      }),
    )
    await Promise.all(sends)
  }

  const consumer = cluster.kafka().consumer({ groupId: 'readers' })
  await consumer.subscribe({ topics: ['texts'], fromBeginning: true })
  const read = []
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => {
      if (read.push([String(message.key), String(message.value)]) === sent.length) resolve(undefined)
    }
    consumer.run({ eachMessage }).catch(reject)
  })
  assert.deepEqual(new Map(read), new Map(sent))
})
