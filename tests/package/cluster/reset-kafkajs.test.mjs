// kafkajs joins its group once for each broker that reports a deleted topic, so a reset makes it join several times at
// once.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, kafkajs, open } from '../../support/node.mjs'

const group = 'billing'
const partitions = [0, 1, 2]

test('a kafkajs consumer that stays up goes on as one member after each reset of three brokers', async (t) => {
  const cluster = await open(t, { profile: 'test', topics: ['orders:3'] })
  const kafka = cluster.kafka()
  const consumer = kafkajs(await cluster.listen()).consumer({ groupId: group, maxWaitTimeInMs: 500 })
  defer(t, () => consumer.disconnect())
  const handled = new Set()
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ eachMessage: async ({ message }) => void handled.add(`${message.value}`) })
  await cluster.waitFor({ group })

  for (let round = 0; round < 3; round++) {
    await cluster.reset()
    await cluster.waitFor({ group })
    handled.clear()
    const messages = partitions.map((partition) => ({ partition, value: `${round}:${partition}` }))
    await kafka.producer().send({ topic: 'orders', messages })
    await cluster.drained()

    assert.deepEqual(handled, new Set(messages.map(({ value }) => value)))
    assert.equal((await kafka.admin().describeGroups([group])).groups[0].members.length, 1)
  }
})
