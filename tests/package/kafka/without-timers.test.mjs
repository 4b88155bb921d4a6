// While nothing fails, the clients wait for events. Their thread's timers stand still here, so a wait for one never
// ends.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConfigResourceTypes } from '../../../dist/sdk/node.js'
import { open } from '../../support/node.mjs'
import { withoutTimers } from '../../support/system/timers.mjs'

const topic = 'orders'
const LIMIT = { timeout: 30_000 }

/** @param {import('node:test').TestContext} t */
async function start(t) {
  const cluster = await open(t, { brokers: 1, config: {}, topics: [`${topic}:2:1`, 'bills:1:1'] })
  const kafka = cluster.kafka({ logLevel: 0 })
  // On a busy machine, creating the coordinators' topic can take longer than a broker lets a request wait.
  await kafka.admin().fetchOffsets({ groupId: 'billing' })
  return { cluster, kafka }
}

/**
 * The payload of a consumer's next such event.
 * @param {import('../../../dist/sdk/node.js').Consumer} consumer
 * @param {'GROUP_JOIN'} name
 * @param {(payload: any) => boolean} [isWanted]
 */
const next = (consumer, name, isWanted = () => true) =>
  new Promise((resolve) => consumer.on(consumer.events[name], ({ payload }) => isWanted(payload) && resolve(payload)))

test('calls about a missing topic need no timer, and neither does a new outbox', LIMIT, async (t) => {
  const { cluster, kafka } = await start(t)
  const admin = kafka.admin()
  const missing = 'missing'
  const calls = [
    () => admin.fetchTopicMetadata({ topics: [missing] }),
    () => admin.describeConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: missing }] }),
    () => admin.fetchTopicOffsets(missing),
    () => admin.resetOffsets({ groupId: 'billing', topic: missing, earliest: true }),
    () => admin.deleteTopicRecords({ topic: missing, partitions: [{ partition: 0, offset: '0' }] }),
  ]

  await withoutTimers(t, async () => {
    for (const call of [...calls, ...calls]) await assert.rejects(call, { type: 'UNKNOWN_TOPIC_OR_PARTITION' })
    const outbox = await cluster.upstream({ topic: 'bills', send: () => true })
    await outbox.stop()
  })
})

test('sends, offsets and drained need no timer', LIMIT, async (t) => {
  const { cluster, kafka } = await start(t)

  await withoutTimers(t, async () => {
    let handled = 0
    const consumer = kafka.consumer({ groupId: 'billing' })
    await consumer.subscribe({ topics: [topic] })
    await consumer.run({ eachMessage: async () => void handled++ })
    await cluster.waitFor({ group: 'billing' })

    const producer = kafka.producer()
    const admin = kafka.admin()
    for (let round = 1; round <= 10; round++) {
      for (const name of ['bills', topic]) {
        await producer.send({ topic: name, messages: [{ partition: 0, value: 'two apples' }] })
        assert.equal((await admin.fetchTopicOffsets(name))[0].high, String(round))
      }

      await cluster.drained(round % 2 === 0 ? {} : { group: 'billing' })
      assert.equal(handled, round)
    }

    await Promise.all([consumer.disconnect(), producer.disconnect(), admin.disconnect()])
  })
})

for (const groupProtocol of /** @type {const} */ (['classic', 'consumer'])) {
  test(`${groupProtocol}: a second member gets its partition without a timer`, LIMIT, async (t) => {
    const { kafka } = await start(t)

    await withoutTimers(t, async () => {
      const members = [1, 2].map(() => kafka.consumer({ groupId: 'billing', groupProtocol }))
      const shares = members.map((member) =>
        next(member, 'GROUP_JOIN', ({ memberAssignment }) => memberAssignment[topic]?.length === 1),
      )
      for (const member of members) {
        await member.subscribe({ topics: [topic] })
        await member.run({ eachMessage: async () => {} })
      }

      const partitions = (await Promise.all(shares)).flatMap(({ memberAssignment }) => memberAssignment[topic])
      assert.deepEqual(partitions.sort(), [0, 1])
      await Promise.all(members.map((member) => member.disconnect()))
    })
  })
}
