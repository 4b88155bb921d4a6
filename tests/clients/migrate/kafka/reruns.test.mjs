// Source and target change at random between runs. Whenever a run succeeds, kafkajs and amqplib find both sides equal.
// Otherwise it names something whose deletion on the target lets a later run succeed. SEED and ROUNDS choose other
// runs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../../dist/sdk/amqp.node.js'
import { migrate } from '../../../../dist/sdk/node.js'
import { channelOf, counts, drain, publish } from '../../../support/queues/amqp.mjs'
import { EAGER_COMPACTION, side } from '../../../support/migrate/clusters.mjs'
import { defer } from '../../../support/node.mjs'
import { seeded } from '../../../support/seeded.mjs'
import { numberFrom } from '../../../support/variables.mjs'
import { kafkaOf, readTopics } from './records.mjs'

const SEED = numberFrom('SEED', 1)
const ROUNDS = numberFrom('ROUNDS', 9)
const CONFIG = { 'log.cleaner.backoff.ms': 20, 'group.initial.rebalance.delay.ms': 0 }
const TOPICS = { events: {}, stamped: { 'message.timestamp.type': 'LogAppendTime' }, users: EAGER_COMPACTION }
const GROUPS = ['billing', 'audit']
const QUEUES = ['emails', 'refunds']

/** A cluster with the changes that can happen to it. Only the source gets new names, because others' don't count. */
class Side {
  #t
  #below
  #count = 0

  /**
   * @param {import('node:test').TestContext} t
   * @param {(bound: number) => number} below
   * @param {Awaited<ReturnType<typeof side>>} tools
   * @param {string[]} brokers
   */
  constructor(t, below, tools, brokers) {
    this.#t = t
    this.#below = below
    this.tools = tools
    this.brokers = brokers
  }

  static async open(t, below) {
    const tools = await side(t, { config: CONFIG })
    return new Side(t, below, tools, [...(await tools.cluster.listen())])
  }

  #pick = (names) => names[this.#below(names.length)]
  #topics = async () => (await this.tools.admin.listTopics()).filter((topic) => topic in TOPICS).sort()
  #groups = async () => (await this.tools.admin.listGroups()).groups.map(({ groupId }) => groupId)

  write(topic) {
    const message = () => ({ key: `key-${this.#below(6)}`, value: `value-${this.#count++}` })
    return this.tools.send(topic, ...Array.from({ length: 2 + this.#below(4) }, message))
  }

  /**
   * Resolves with what it has done.
   * @param {boolean} isSource
   */
  async change(isSource) {
    const { admin, create, alter, commit, deleteKeys } = this.tools
    const [topic, group, queue] = [Object.keys(TOPICS), GROUPS, QUEUES].map(this.#pick)
    const topics = await this.#topics()
    const hasGroup = (await this.#groups()).includes(group)
    if (!topics.includes(topic))
      return isSource ? create(topic, TOPICS[topic]).then(() => `create ${topic}`) : 'nothing'
    const [{ low, high }] = await admin.fetchTopicOffsets(topic)
    const offset = Number(low) + this.#below(Number(high) - Number(low) + 1)
    const changes = {
      write: () => this.write(topic),
      commit: () => (isSource || hasGroup) && commit(group, topic, offset, `note ${this.#count++}`),
      configure: () => alter(topic, { [this.#pick(['retention.ms', 'max.message.bytes'])]: 5e6 + this.#below(1000) }),
      publish: () =>
        this.#withQueues(async (channel) => {
          await channel.assertQueue(queue)
          await publish(channel, queue, [`${this.#count++}`, `${this.#count++}`])
        }),
      ack: () =>
        this.#withQueues(async (channel) => {
          await channel.assertQueue(queue)
          await channel.get(queue, { noAck: true })
        }),
      deleteQueue: () => this.#withQueues((channel) => channel.deleteQueue(queue)),
      deleteKey: () => topics.includes('users') && deleteKeys('users', `key-${this.#below(6)}`),
      deleteRecords: () => admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: String(offset) }] }),
      deleteGroup: () => hasGroup && admin.deleteGroups([group]),
      deleteTopic: () => admin.deleteTopics({ topics: [topic] }),
      recreate: async () => {
        await changes.deleteTopic()
        await create(topic, TOPICS[topic])
        if (this.#below(2)) await this.write(topic)
      },
    }
    const name = this.#pick(['write', 'commit', ...Object.keys(changes)])
    await changes[name]()
    return `${name} (${topic}, ${group}, ${queue})`
  }

  async #withQueues(use, cluster = this.tools.cluster) {
    const queues = await openQueues(cluster)
    try {
      return await use(await channelOf(this.#t, queues), queues)
    } finally {
      await queues.close()
    }
  }

  /**
   * Deletes what an error names.
   * @param {string} message
   */
  async startOver(message) {
    const topics = (await this.#topics()).filter((name) => message.includes(`'${name}'`))
    if (message.includes('__queues')) topics.push('__queues')
    const groups = GROUPS.filter((name) => message.includes(`'${name}'`))
    assert.ok(topics.length + groups.length > 0 && /delete/i.test(message), message)
    if (groups.length > 0) await this.tools.admin.deleteGroups(groups)
    if (topics.length > 0) await this.tools.admin.deleteTopics({ topics })
  }

  /** What applications can see. Of a compacted topic, that is the latest value of each key. */
  async state() {
    // An admin of kafkajs fails once a topic that it has used is deleted.
    const admin = kafkaOf({ brokers: this.brokers }).admin()
    await admin.connect()
    defer(this.#t, () => admin.disconnect())
    const topics = await this.#topics()
    const state = { queues: await this.#queues() }
    /** @type {Record<string, number[]>} */
    const offsets = {}
    const records = topics.length > 0 ? await readTopics({ brokers: this.brokers }, topics, { offsets }) : {}
    for (const topic of topics) {
      const from = (first) => {
        const lines = records[`${topic}/0`].filter((_, at) => offsets[`${topic}/0`][at] >= first)
        if (topic !== 'users') return lines
        const latest = new Map(lines.map((line) => [line.split(' ')[1], line]))
        return [...latest.values()].filter((line) => !line.endsWith(' null')).sort()
      }
      const resources = [{ type: 2, name: topic }]
      const [{ configEntries }] = (await admin.describeConfigs({ resources, includeSynonyms: false })).resources
      state[topic] = { records: from(0), configs: configEntries.map((one) => `${one.configName}=${one.configValue}`) }
      for (const groupId of GROUPS) {
        const [{ offset, metadata }] = (await admin.fetchOffsets({ groupId, topics: [topic] }))[0].partitions
        state[topic][groupId] = offset !== '-1' && { metadata, unread: from(Number(offset)) }
      }
    }
    return state
  }

  /** Reads a copy, because a server that starts on the target would change what the next run finds. */
  async #queues() {
    const { cluster } = await side(this.#t)
    await cluster.restore(await this.tools.cluster.snapshot())
    return this.#withQueues(async (channel, queues) => {
      const lengths = await counts(queues)
      const names = QUEUES.filter((name) => name in lengths)
      return Promise.all(names.map(async (name) => [name, await drain(channel, name)]))
    }, cluster).finally(() => cluster.close())
  }
}

test(`a rerun succeeds only if both sides are equal (seed ${SEED})`, { timeout: 900_000 }, async (t) => {
  const below = seeded(SEED)
  const [source, target] = await Promise.all([Side.open(t, below), Side.open(t, below)])
  for (const [topic, configs] of Object.entries(TOPICS)) {
    await source.tools.create(topic, configs)
    await source.write(topic)
    await source.tools.commit(GROUPS[0], topic, 1)
  }
  const definitions = { queues: [{ name: QUEUES[0], vhost: '/', durable: true, auto_delete: false, arguments: {} }] }
  await (await openQueues(source.tools.cluster, { definitions })).close()

  for (let round = 0; round < ROUNDS; round++) {
    if (round > 0 && below(2)) t.diagnostic(`target: ${await target.change(false)}`)
    for (let left = below(4); left > 0; left--) t.diagnostic(`source: ${await source.change(true)}`)
    for (let attempt = 0; ; attempt++) {
      const result = await migrate({ from: source.tools.cluster, to: target.tools.cluster }).catch((error) => error)
      t.diagnostic(result.message ?? 'migrated')
      if (!(result instanceof Error)) break
      assert.ok(attempt < 3, result)
      await target.startOver(result.message)
    }
    assert.deepEqual(await target.state(), await source.state())
  }
})
