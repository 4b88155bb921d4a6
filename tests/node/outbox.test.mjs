// `cluster.upstream` when its topic or its function misbehaves. tests/browser/outbox.test.mjs has tabs and a server.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open, sendTo, until } from './harness.mjs'

for (const how of ['deleteTopics', 'reset'])
  for (const isLate of [false, true])
    test(`after ${how}, an outbox that ${isLate ? 'waits' : 'is idle'} sends all of the new topic`, async (t) => {
      const cluster = await open(t, { brokers: 1, config: {} })
      const [kafka, topic] = [cluster.kafka(), 'orders']
      const admin = kafka.admin()
      let sent = ''
      let answer = () => {}
      const answered = new Promise((resolve) => (answer = () => resolve(undefined)))
      await cluster.upstream({
        topic,
        send: async (records) => {
          sent += records.map(({ value }) => value.text()).join('')
          if (isLate) await answered
        },
      })
      const isDeletedTo = async (offset) => (await admin.fetchTopicOffsets(topic))[0].low === offset
      await sendTo(kafka.producer(), topic, ...'123')
      await until('the old records are sent', () => (isLate ? sent !== '' : isDeletedTo('3')))
      await (how === 'reset' ? cluster.reset() : admin.deleteTopics({ topics: [topic] }))
      await sendTo(kafka.producer(), topic, ...'abcde')
      answer()
      await until('the new records are delivered', () => isDeletedTo('5'))
      assert.match(sent, /^123(abcde)+$/)
      const { resources } = await admin.describeConfigs({
        resources: [{ type: 2, name: topic, configNames: ['retention.ms'] }],
      })
      assert.equal(resources[0].configEntries[0].configValue, '-1')
    })

test('a send that rejects without a reason is a failure that says so', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const outbox = await cluster.upstream({ topic: 'orders', send: () => Promise.reject() })
  await sendTo(cluster.kafka().producer(), 'orders', 'x')
  const error = await until('the send has failed', () => outbox.getSnapshot().error)
  assert.equal(error.message, 'A promise was rejected without a reason')
})
