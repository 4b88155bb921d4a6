// The programs that work on the shop's messages. Each gets only connection settings, and resolves with what it has
// processed.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import amqplib from 'amqplib'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { SCRIPT } from '../../../support/kafka/apache.mjs'
import { until } from '../../../support/node.mjs'
import { describe, readTopics } from './records.mjs'
import { QUEUES } from './shop.mjs'

/**
 * @typedef {Object} Settings
 * @property {string[]} brokers
 * @property {{ mechanism: 'scram-sha-256', username: string, password: string }} [sasl]
 * @property {string} [amqpUrl]
 */
/**
 * Messages by partition or queue.
 * @typedef {Record<string, string[]>} Work
 */
/**
 * @typedef {Object} App
 * @property {string} name
 * @property {(shop: import('./shop.mjs').Shop) => Work} all what it must process, once each
 * @property {(settings: Settings, waiting: Work) => Promise<Work>} half processes half of what is waiting
 * @property {(settings: Settings, waiting: Work) => Promise<Work>} rest processes everything, up to the last that is
 *   waiting
 */

/**
 * @template T
 * @param {Work} work
 * @param {(messages: string[], name: string) => T} change
 */
export const mapWork = (work, change) =>
  Object.fromEntries(Object.entries(work).map(([name, messages]) => [name, change(messages, name)]))
/** @param {string[]} messages */
const halfOf = (messages) => Math.floor(messages.length / 2)
/**
 * @param {string[]} topics
 * @returns {App['all']}
 */
const recordsOf = (topics) => (shop) =>
  Object.fromEntries(Object.entries(shop.records).filter(([name]) => topics.includes(name.split('/')[0])))

const BILLED = ['orders', 'payments', 'customers', 'audit', 'unused']

/** @type {App} */
export const BILLING = {
  name: 'a consumer group of kafkajs',
  all: recordsOf(BILLED),
  half: (settings, waiting) => readTopics(settings, BILLED, { group: 'billing', limits: mapWork(waiting, halfOf) }),
  rest: (settings) => readTopics(settings, BILLED, { group: 'billing' }),
}

/**
 * @param {Settings} settings
 * @param {boolean} fromBeginning sets a config of the group, which only its first run needs
 * @param {(record: string, count: number) => boolean} isLast
 */
async function resize({ brokers, sasl }, fromBeginning, isLast) {
  const kafka = await connectKafka({ brokers, sasl })
  /** @type {string[]} */
  const done = []
  try {
    const consumer = kafka.shareConsumer({ groupId: 'resize', maxWaitTimeInMs: 50 })
    await consumer.subscribe({ topics: ['jobs'], fromBeginning })
    let isDone = false
    await consumer.run({
      eachMessage: async ({ message, release }) => {
        if (isDone) return release()
        done.push(describe(message))
        isDone = isLast(done.at(-1), done.length)
        if (isDone) void consumer.stop()
      },
    })
    await until('the share group has its last record', () => isDone)
    await consumer.disconnect()
    return { 'jobs/0': done }
  } finally {
    await kafka.close()
  }
}

/** @type {App} */
export const RESIZING = {
  name: "a share group of tabmq's client",
  all: recordsOf(['jobs']),
  half: (settings, waiting) => resize(settings, true, (_, count) => count === halfOf(waiting['jobs/0'])),
  rest: (settings, waiting) => resize(settings, false, (record) => record === waiting['jobs/0'].at(-1)),
}

/**
 * Takes all waiting messages of each queue, and acks the chosen ones.
 * @param {Settings} settings
 * @param {Work} waiting
 * @param {(at: number) => boolean} isChosen
 */
async function work({ amqpUrl }, waiting, isChosen) {
  const connection = await amqplib.connect(amqpUrl)
  /** @type {Work} */
  const done = {}
  try {
    const channel = await connection.createChannel()
    for (const [queue, args] of Object.entries(QUEUES)) {
      await channel.checkQueue(queue)
      await channel.assertQueue(queue, { arguments: args })
      /** @type {import('amqplib').Message[]} */
      const taken = []
      const missing = new Set(waiting[queue])
      await channel.consume(queue, (message) => void (taken.push(message), missing.delete(String(message.content))))
      await until(
        () => `${queue} delivers ${[...missing]}`,
        () => missing.size === 0,
      )
      // Whatever else the queue had has arrived before this answer.
      assert.equal((await channel.checkQueue(queue)).messageCount, 0)
      done[queue] = []
      for (const message of taken.filter((_, at) => isChosen(at))) {
        const body = String(message.content)
        if (queue !== 'shipping')
          assert.deepEqual([message.fields.routingKey, message.properties.headers.body], [`${queue}.new`, body])
        done[queue].push(body)
        channel.ack(message)
      }
    }
    await channel.close()
    // The partitions of its topic have no order among them.
    done.shipping.sort()
    return done
  } finally {
    await connection.close()
  }
}

/**
 * Its first half is every second message, so no single position says what is done.
 * @type {App}
 */
export const WORKERS = {
  name: 'the queues of amqplib',
  all: (shop) => ({ ...shop.messages, shipping: shop.messages.shipping.toSorted() }),
  half: (settings, waiting) => work(settings, waiting, (at) => at % 2 === 0),
  rest: (settings, waiting) => work(settings, waiting, () => true),
}

/**
 * An app of Apps.java, which knows records by their timestamps.
 * @param {string} name
 * @param {string} kind
 * @param {string[]} topics
 * @returns {App}
 */
function inJava(name, kind, topics) {
  /**
   * @param {Settings} settings
   * @param {Work} waiting
   * @param {string} part
   * @param {(messages: string[]) => unknown} goal
   */
  async function run({ brokers, sasl }, waiting, part, goal) {
    const goals = Object.entries(waiting).flatMap(([place, all]) => (all.length ? [`${place}=${goal(all)}`] : []))
    const login = sasl ? `${sasl.username}:${sasl.password}` : ''
    const args = [fileURLToPath(new URL('Apps.java', import.meta.url)), `${brokers}`, login, kind, part, ...goals]
    const { stdout } = await promisify(execFile)(SCRIPT, args, { timeout: 120_000 })
    const lines = stdout.split('\n').map((line) => line.split(' '))
    return mapWork(waiting, (_, place) => lines.filter((line) => line[0] === place).map((line) => line[1]))
  }
  return {
    name,
    all: (shop) => mapWork(recordsOf(topics)(shop), (records) => records.map((record) => record.split(' ')[0])),
    // On the source, it also gets aborted records, which are not part of its work.
    half: async (settings, waiting) =>
      mapWork(await run(settings, waiting, 'half', (all) => all[halfOf(all) - 1]), (done, place) =>
        done.filter((timestamp) => waiting[place].includes(timestamp)),
      ),
    rest: (settings, waiting) => run(settings, waiting, 'rest', (all) => all.at(-1)),
  }
}

export const JAVA_APPS = [
  inJava("Kafka's consumer, which reads uncommitted records", 'consumer', ['payments', 'customers', 'metrics']),
  inJava("Kafka's share consumer", 'share', ['jobs']),
]
