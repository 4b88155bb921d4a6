// The cluster that is migrated, and a model of what it holds. The model is what the producers sent, not what any reader
// found.
import { createHash } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import amqplib from 'amqplib'
import { CompressionTypes, createCluster } from '../../../../dist/sdk/node.js'
import { defer, kafkajs, until } from '../../../support/node.mjs'
import { describe, readTopics } from './records.mjs'

const DAY_MS = 86_400_000
/** With the brokers' defaults of Kafka or of tabmq, the old records would expire. */
const CONFIG = { 'log.retention.ms': -1, 'log.cleaner.backoff.ms': 50, 'group.initial.rebalance.delay.ms': 0 }

/** @type {Record<string, { partitions: number, configs?: Record<string, string> }>} */
export const TOPICS = {
  orders: { partitions: 3 },
  payments: { partitions: 2, configs: { 'retention.ms': String(1000 * DAY_MS) } },
  customers: {
    partitions: 1,
    configs: { 'cleanup.policy': 'compact', 'segment.bytes': '1024', 'min.cleanable.dirty.ratio': '0.01' },
  },
  audit: { partitions: 3 },
  jobs: { partitions: 1 },
  clicks: { partitions: 1, configs: { 'message.timestamp.type': 'LogAppendTime' } },
  files: { partitions: 1, configs: { 'max.message.bytes': '3000000' } },
  metrics: { partitions: 1 },
  // Its small batches take many requests, between which a copy can be interrupted.
  logs: { partitions: 1, configs: { 'max.message.bytes': '8000' } },
  unused: { partitions: 2 },
}
/** What `shipping` holds are the records of `payments`. */
export const QUEUES = {
  emails: {},
  invoices: { 'x-queue-type': 'quorum' },
  shipping: { 'x-kafka-topic': 'payments' },
}

/**
 * Bytes that don't compress.
 * @param {number} length
 * @param {string} seed
 */
const noise = (length, seed) => createHash('shake128', { outputLength: length }).update(seed).digest()
/**
 * @template T
 * @param {number} length
 * @param {(at: number) => T} make
 */
const times = (length, make) => Array.from({ length }, (_, at) => make(at))

/** @typedef {import('kafkajs').Message} Message */

export class Shop {
  /**
   * The committed records that the source keeps, in order, by `topic/partition`.
   * @type {Record<string, string[]>}
   */
  records = {}

  /**
   * The bodies that were sent to each queue.
   * @type {Record<string, string[]>}
   */
  messages = { emails: [], invoices: [], shipping: [] }

  /** @type {import('../../../../dist/sdk/node.js').Cluster} */
  cluster
  /** @type {import('./apps.mjs').Settings} */
  settings
  managementUrl = ''
  /** For the data folder, snapshots and temporary files. */
  folder = ''
  /** Each record has its own timestamp, from two years ago on. */
  #clock = Date.now() - 730 * DAY_MS
  #t

  /** @param {import('node:test').TestContext} t */
  constructor(t) {
    this.#t = t
  }

  /** @param {import('node:test').TestContext} t */
  static async open(t) {
    const shop = new Shop(t)
    shop.folder = await mkdtemp(join(tmpdir(), 'tabmq-shop-'))
    defer(t, () => rm(shop.folder, { recursive: true }))
    const cluster = await createCluster({ dataDir: shop.dataDir, profile: 'lab', config: CONFIG })
    defer(t, () => cluster.close())
    const brokers = await cluster.listen({ amqpPort: 0, managementPort: 0 })
    shop.managementUrl = brokers.managementUrl
    shop.cluster = cluster
    shop.settings = { brokers: [...brokers], amqpUrl: brokers.amqpUrl }
    await shop.#fill()
    return shop
  }

  get dataDir() {
    return join(this.folder, 'data')
  }

  /**
   * Adds orders, transactions and queued messages.
   * @param {string} round names them
   */
  async sell(round) {
    const kafka = kafkajs(this.settings.brokers)
    const producer = await this.#connected(kafka.producer())
    for (const partition of [0, 1, 2])
      for (const compression of [CompressionTypes.None, CompressionTypes.GZIP]) {
        /**
         * @param {number} at
         * @returns {Message}
         */
        const order = (at) => ({
          key: at % 5 === 0 ? null : at % 5 === 1 ? '' : `customer-${at}`,
          value: at === 3 ? null : at === 4 ? '' : `${round} order ${at} ✓`,
          headers: at % 2 ? {} : { trace: noise(8, `${at}`), via: ['web', 'app'], empty: '' },
        })
        await this.#send(producer, 'orders', partition, times(11 + 2 * partition + compression, order), { compression })
      }
    await this.#send(
      producer,
      'clicks',
      0,
      times(5, (at) => ({ value: `${round} click ${at}` })),
    )
    await producer.disconnect()

    const paying = await this.#connected(kafka.producer({ transactionalId: 'till', maxInFlightRequests: 1 }))
    // The last one is aborted, so that each partition ends with records that no consumer gets.
    for (const [turn, isKept] of [true, false, true, true, false, true, false].entries()) {
      const transaction = await paying.transaction()
      for (const partition of [0, 1]) {
        const values = times(
          3 + partition,
          (at) => `${round} ${isKept ? 'paid' : 'aborted'} ${turn}.${partition}.${at}`,
        )
        await this.#pay(transaction, partition, values, isKept)
      }
      await (isKept ? transaction.commit() : transaction.abort())
    }
    await paying.disconnect()

    const connection = await amqplib.connect(this.settings.amqpUrl)
    const channel = await connection.createConfirmChannel()
    await channel.assertExchange('shop', 'topic')
    for (const [queue, args] of Object.entries(QUEUES)) await channel.assertQueue(queue, { arguments: args })
    for (const queue of ['emails', 'invoices']) {
      await channel.bindQueue(queue, 'shop', `${queue}.#`)
      for (const body of times(20, (at) => `${round} ${queue} ${at}`)) {
        channel.publish('shop', `${queue}.new`, Buffer.from(body), { persistent: true, headers: { body } })
        this.messages[queue].push(body)
      }
    }
    await channel.waitForConfirms()
    await connection.close()
  }

  /** Leaves a transaction open, with a committed record behind it. Resolves with a function that aborts it. */
  async beginPayment() {
    const kafka = kafkajs(this.settings.brokers)
    const open = await this.#connected(kafka.producer({ transactionalId: 'slow till', transactionTimeout: 900_000 }))
    const transaction = await open.transaction()
    await this.#pay(transaction, 0, ['never committed'], false)
    const plain = await this.#connected(kafka.producer())
    await this.#pay(plain, 0, ['behind the open transaction'], true)
    return () => transaction.abort()
  }

  async #fill() {
    const admin = this.cluster.kafka().admin()
    await admin.createTopics({
      topics: Object.entries(TOPICS).map(([topic, { partitions, configs = {} }]) => ({
        topic,
        numPartitions: partitions,
        configEntries: Object.entries(configs).map(([name, value]) => ({ name, value })),
      })),
    })
    for (const [topic, { partitions }] of Object.entries(TOPICS))
      for (let partition = 0; partition < partitions; partition++) this.records[`${topic}/${partition}`] = []

    const producer = await this.#connected(kafkajs(this.settings.brokers).producer())
    /**
     * @param {string} name
     * @param {number} count
     */
    const numbered = (name, count) => times(count, (at) => ({ value: `${name} ${at}` }))
    await this.#writeCustomers(producer)
    await this.sell('first')
    // The prefixes end within a batch. Partition 1 of `audit` loses all of its records, and partition 2 never has any.
    for (const [topic, partition, deleted] of /** @type {const} */ ([
      ['audit', 0, 7],
      ['audit', 1, 20],
      ['jobs', 0, 4],
    ])) {
      await this.#send(producer, topic, partition, numbered(topic, 20))
      await admin.deleteTopicRecords({ topic, partitions: [{ partition, offset: String(deleted) }] })
      this.records[`${topic}/${partition}`].splice(0, deleted)
    }
    await this.#send(producer, 'files', 0, [{ key: 'video', value: noise(2_000_000, 'video') }, { value: 'small' }])
    // This one fits the source's default limit, which no config of the topic states.
    await this.#send(producer, 'orders', 2, [{ value: noise(900_000, 'scan') }])
    for (let at = 0; at < 40; at++) await this.#send(producer, 'logs', 0, [{ value: noise(5000, `log ${at}`) }])
    // kafkajs has only gzip.
    for (const compression of Object.values(CompressionTypes))
      await this.#send(this.cluster.kafka().producer(), 'metrics', 0, numbered('load '.repeat(20), 9), { compression })
    await producer.disconnect()

    await until('the customers are compacted', async () => {
      const read = await readTopics(this.settings, ['customers'])
      return read['customers/0'].length === this.records['customers/0'].length
    })
  }

  /** Compaction leaves gaps within batches and between them, and after that has nothing more to remove. */
  async #writeCustomers(/** @type {import('kafkajs').Producer} */ producer) {
    /** @type {Map<string, string>} */
    const latest = new Map()
    /** @param {Message[]} messages */
    const update = async (messages) => {
      const sent = await this.#send(producer, 'customers', 0, messages, { isKept: false })
      for (const [at, { key }] of messages.entries()) {
        latest.delete(String(key))
        latest.set(String(key), sent[at])
      }
    }
    for (const step of [1, 1, 2, 3])
      await update(times(12, (at) => ({ key: `c${at * step}`, value: `version ${step}` })))
    await update([{ key: 'c5', value: null }])
    // These close the segment of the others, since the cleaner leaves the open one alone.
    for (const key of ['x', 'y', 'z']) await update([{ key, value: noise(700, key) }])
    this.records['customers/0'] = [...latest.values()]
  }

  /**
   * @param {Pick<import('kafkajs').Producer, 'send'>} sender
   * @param {number} partition
   * @param {string[]} values
   * @param {boolean} isKept
   */
  async #pay(sender, partition, values, isKept) {
    const messages = values.map((value) => ({ key: 'card', value }))
    await this.#send(sender, 'payments', partition, messages, { isKept })
    if (isKept) this.messages.shipping.push(...values)
  }

  /**
   * Sends one batch, and resolves with the descriptions of its records.
   * @param {{ send(record: object): Promise<{ logAppendTime?: string }[]> }} sender
   * @param {string} topic
   * @param {number} partition
   * @param {Message[]} given
   * @param {{ compression?: number, isKept?: boolean }} [options]
   */
  async #send(sender, topic, partition, given, { compression, isKept = true } = {}) {
    const messages = given.map((message) => ({ ...message, partition, timestamp: String((this.#clock += 1000)) }))
    const [{ logAppendTime = '-1' }] = await sender.send({ topic, messages, compression })
    const sent = messages.map((one) => describe(logAppendTime === '-1' ? one : { ...one, timestamp: logAppendTime }))
    if (isKept) this.records[`${topic}/${partition}`].push(...sent)
    return sent
  }

  /** @param {import('kafkajs').Producer} producer */
  async #connected(producer) {
    defer(this.#t, () => producer.disconnect())
    await producer.connect()
    return producer
  }
}
