// Fills and reads the clusters between which the tests migrate.
import { KafkaJSNonRetriableError, decodeBatches } from '../../../dist/sdk/node.js'
import { open, until } from '../node.mjs'
import { entriesOf } from '../options.mjs'

/** With a short `log.cleaner.backoff.ms`, such a topic loses outdated records and tombstones at once. */
export const EAGER_COMPACTION = {
  'cleanup.policy': 'compact,delete',
  'delete.retention.ms': 0,
  'segment.ms': 1,
  'min.cleanable.dirty.ratio': 0,
}

/**
 * A cluster, and short ways to use it.
 * @param {import('node:test').TestContext} t
 * @param {object} [options]
 */
export async function side(t, options = {}) {
  const cluster = await open(t, { brokers: 1, config: {}, ...options })
  const kafka = cluster.kafka()
  const admin = kafka.admin()
  const producer = kafka.producer()
  return {
    cluster,
    kafka,
    admin,
    create: (topic, configs = {}, numPartitions = 1) =>
      admin.createTopics({ topics: [{ topic, numPartitions, configEntries: entriesOf(configs) }] }),
    /** A text is both key and value. */
    send: (topic, ...messages) =>
      producer.send({
        topic,
        messages: messages.map((one) => ({
          partition: 0,
          ...(typeof one === 'string' ? { key: one, value: one } : one),
        })),
      }),
    /** Deletes keys of a topic with `EAGER_COMPACTION`, and waits until their tombstones are gone. */
    async deleteKeys(topic, ...keys) {
      const [{ baseOffset }] = await producer.send({ topic, messages: keys.map((key) => ({ key, value: null })) })
      await until('the tombstones are gone', async () => {
        await producer.send({ topic, messages: [{ key: 'clock', value: 'tick' }] })
        const { bytes } = await cluster.fetchBatches({ topic, offset: baseOffset })
        return decodeBatches(bytes).every(({ messages }) => messages.every(({ value }) => value))
      })
    },
    commit: (groupId, topic, offset, metadata) =>
      admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: String(offset), metadata }] }),
    committed: async (groupId, topic) => (await admin.fetchOffsets({ groupId, topics: [topic] }))[0].partitions[0],
    alter: (name, configs, type = 2) =>
      admin.alterConfigs({ resources: [{ type, name, configEntries: entriesOf(configs) }] }),
    /** The first records of partition 0 from an offset on. */
    async read(topic, count, offset = 0) {
      const messages = []
      for await (const { message } of kafka.consumer({ topic, from: [{ partition: 0, offset }] }))
        if (messages.push(message) === count) break
      return messages
    },
  }
}

/** @param {{ value: unknown }[]} messages */
export const valuesOf = (messages) => messages.map(({ value }) => String(value))

/**
 * tabmq has no topic policies, so this stands in for one: `judge` returns the reason to refuse a new topic.
 * @param {import('node:test').TestContext} t
 * @param {import('../../../dist/sdk/node.js').Admin} admin
 * @param {(spec: { topic: string, replicationFactor: number, configs: Record<string, string> }) => unknown} judge
 */
export function withPolicy(t, admin, judge, type = 'POLICY_VIOLATION') {
  const admins = Object.getPrototypeOf(admin)
  const { createTopics } = admins
  t.mock.method(
    admins,
    'createTopics',
    /** @this {object} */
    async function (given) {
      for (const { configEntries = [], ...spec } of given.topics) {
        const reason = judge({
          ...spec,
          configs: Object.fromEntries(configEntries.map(({ name, value }) => [name, value])),
        })
        if (reason) throw Object.assign(new KafkaJSNonRetriableError(String(reason)), { type })
      }
      return createTopics.call(this, given)
    },
  )
}
