// Reads topics with kafkajs, and describes their records as lines that can be compared. It shares no code with migrate.
import { createHash, randomUUID } from 'node:crypto'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { kafkajs, until } from '../../../support/node.mjs'

/** @typedef {import('./apps.mjs').Settings} Settings */
/**
 * The descriptions of records by `topic/partition`.
 * @typedef {Record<string, string[]>} Records
 */
/** @typedef {string | Uint8Array | null | undefined} Field */

/** @param {Field} field */
function show(field) {
  if (field === null || field === undefined) return 'null'
  const bytes = Buffer.from(/** @type {string} */ (field))
  const isShort = /^[ -~]{0,40}$/.test(bytes.toString('latin1'))
  return isShort ? `'${bytes}'` : `${bytes.length}:${createHash('sha1').update(bytes).digest('hex')}`
}

/**
 * The line begins with the timestamp.
 * @param {{ timestamp?: string, key?: Field, value: Field, headers?: Record<string, Field | Field[]> }} record
 */
export function describe({ timestamp, key, value, headers = {} }) {
  const shown = Object.entries(headers).map(([name, values]) => ` ${name}=${[values].flat().map(show)}`)
  return `${timestamp} ${show(key)} ${show(value)}${shown.join('')}`
}

/** @param {Settings} settings */
export const kafkaOf = ({ brokers, sasl }) => kafkajs(brokers, { sasl })

/**
 * Reads from the beginning. With a `group`, it starts at that group's offsets, and commits what it has read.
 * @param {Settings} settings
 * @param {string[]} topics
 * @param {{ group?: string, readUncommitted?: boolean, limits?: Record<string, number>, offsets?: Record<string,
 *   number[]> }} [options] limits: how many records of each partition to read, instead of all. offsets: gets those of
 *   the records
 */
export async function readTopics(settings, topics, { group, readUncommitted = false, limits, offsets = {} } = {}) {
  const groupId = group ?? randomUUID()
  const kafka = kafkaOf(settings)
  const admin = kafka.admin()
  const consumer = kafka.consumer({ groupId, readUncommitted, maxWaitTimeInMs: 50 })
  /** @type {Records} */
  const records = {}
  /**
   * The log end offset of each partition that has more to read.
   * @type {Map<string, number>}
   */
  const unread = new Map()
  /** @type {Map<string, import('kafkajs').TopicPartitionOffsetAndMetadata>} */
  const next = new Map()
  try {
    await Promise.all([admin.connect(), consumer.connect()])
    /** @type {Map<string, string>} */
    const committed = new Map()
    for (const { topic, partitions } of group ? await admin.fetchOffsets({ groupId }) : [])
      for (const { partition, offset } of partitions) committed.set(`${topic}/${partition}`, offset)
    for (const topic of topics)
      for (const { partition, low, high } of await admin.fetchTopicOffsets(topic)) {
        const name = `${topic}/${partition}`
        records[name] = []
        offsets[name] = []
        const hasMore = limits ? limits[name] > 0 : committed.get(name) !== high && low !== high
        if (hasMore) unread.set(name, Number(high))
      }
    /** @type {Error | undefined} */
    let failure
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || (failure = payload.error))
    // This event also comes for a batch that has only aborted records and markers.
    consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload: { topic, partition, lastOffset } }) => {
      const name = `${topic}/${partition}`
      if (Number(lastOffset) + 1 >= unread.get(name) || records[name].length === limits?.[name]) unread.delete(name)
    })
    await consumer.subscribe({ topics, fromBeginning: true })
    await consumer.run({
      autoCommit: false,
      eachMessage: async ({ topic, partition, message }) => {
        const name = `${topic}/${partition}`
        if (records[name].length === limits?.[name]) return
        records[name].push(describe(message))
        offsets[name].push(Number(message.offset))
        next.set(name, { topic, partition, offset: String(Number(message.offset) + 1), metadata: `read ${name}` })
      },
    })
    await until(
      () => `${groupId} has read ${[...unread.keys()]}`,
      () => failure || unread.size === 0,
    )
    if (failure) throw failure
    if (group) await consumer.commitOffsets([...next.values()])
    return records
  } finally {
    await Promise.all([admin.disconnect(), consumer.disconnect()])
  }
}

/**
 * For codecs that kafkajs lacks: reads a topic of one partition with tabmq's client.
 * @param {Settings} settings
 * @param {string} topic
 */
export async function readCompressed({ brokers, sasl }, topic) {
  const kafka = await connectKafka({ brokers, sasl })
  try {
    const [{ high }] = await kafka.admin().fetchTopicOffsets(topic)
    /** @type {string[]} */
    const records = []
    if (high !== '0')
      for await (const { message } of kafka.consumer({ topic, from: 'earliest' })) {
        records.push(describe(message))
        if (Number(message.offset) + 1 === Number(high)) break
      }
    return records
  } finally {
    await kafka.close()
  }
}
