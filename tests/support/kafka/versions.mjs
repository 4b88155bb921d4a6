// What the tests of the brokers' versions share.
import assert from 'node:assert/strict'
import amqplib from 'amqplib'
import { connectKafka, logLevel } from '../../../dist/sdk/node.js'
import { defer, tabmq, until } from '../node.mjs'
import { folderWith, valuesOf } from '../storage/folders.mjs'

/** @typedef {import('../../../dist/sdk/node.js').Cluster} Cluster */

/** More than RabbitMQ 4 takes. */
export const LARGE_BODY = Buffer.alloc(17 << 20, 'a large body ')
/** A test must end although a message has no delivery limit. */
export const DELIVERIES_MAX = 30
const DAY_MS = 86_400_000

/**
 * Runs the command on free ports until it is ready.
 * @param {import('node:test').TestContext} t
 * @param {object | null} services of a compose file
 * @param {string[]} flags
 */
export async function started(t, services, ...flags) {
  const file = services ? ['--config-file', folderWith(t, { 'compose.yml': { services } })] : []
  const { printed, child } = tabmq(t, '--port', '0', ...file, ...flags)
  await until('the command is ready', () => /^ready$/m.test(printed.out) || child.exitCode !== null)
  assert.equal(child.exitCode, null, printed.err)

  const addressOf = (/** @type {string} */ name) => new RegExp(`^${name} is at (.*)`, 'm').exec(printed.out)?.[1] ?? ''
  return {
    printed,
    versionLines: printed.out.match(/^following .*/gm) ?? [],
    broker: addressOf('broker 1'),
    amqpUrl: addressOf('the queue server'),
    managementUrl: addressOf('the management API'),
  }
}

/**
 * Opens a confirm channel for the time of `use`.
 * @template T
 * @param {Cluster} cluster
 * @param {(channel: import('amqplib').ConfirmChannel) => Promise<T>} use
 */
export async function withChannel(cluster, use) {
  const { amqpUrl } = await cluster.listen({ port: 0, amqpPort: 0 })
  const connection = await amqplib.connect(amqpUrl)
  try {
    const channel = await connection.createConfirmChannel()
    const result = await use(channel)
    // This waits until the acks and returns are stored.
    await channel.close()
    return result
  } finally {
    await connection.close()
  }
}

/**
 * Stores what only version 3 accepts: a message that has had 30 deliveries, a large one, and a record of tomorrow.
 * @param {Cluster} cluster
 */
export async function fillAsVersion3(cluster) {
  assert.equal(await sendTomorrow({ kafka: cluster.kafka(), topic: 'forecasts' }), 'stored')

  await withChannel(cluster, async (channel) => {
    for (const [queue, body] of Object.entries({ retried: Buffer.from('order'), large: LARGE_BODY })) {
      await channel.assertQueue(queue, { arguments: { 'x-queue-type': 'quorum' } })
      channel.sendToQueue(queue, body)
    }
    await channel.waitForConfirms()
    assert.equal(await countDeliveries({ channel, queue: 'retried' }), 30)
  })
}

/**
 * Checks that all of `fillAsVersion3` is there. The messages return to their queues.
 * @param {Cluster} cluster
 * @param {import('amqplib').ConfirmChannel} channel
 */
export async function checkDataOfVersion3(cluster, channel) {
  assert.deepEqual((await valuesOf(cluster, 'forecasts')).map(String), ['forecast'])

  const retried = await channel.get('retried')
  const large = await channel.get('large')
  assert.equal(retried && String(retried.content), 'order')
  assert.ok(large && large.content.equals(LARGE_BODY))
  channel.nackAll()
}

/**
 * A connection, and a topic name of its own.
 * @param {import('node:test').TestContext} t
 * @param {string} address
 */
export async function clientOf(t, address) {
  const kafka = await connectKafka({ brokers: [address], logLevel: logLevel.NOTHING })
  defer(t, () => kafka.close())
  return { kafka, topic: crypto.randomUUID() }
}

/**
 * Resolves with 'stored', or with the type of the error.
 * @param {{ kafka: Pick<ReturnType<Cluster['kafka']>, 'admin' | 'producer'>, topic: string }} client
 * @param {{ name: string, value: string }[]} [configEntries] of the topic, if it is new
 */
export async function sendTomorrow({ kafka, topic }, configEntries = []) {
  await kafka.admin().createTopics({ topics: [{ topic, numPartitions: 1, configEntries }] })

  const messages = [{ value: 'forecast', timestamp: String(Date.now() + DAY_MS) }]
  const sending = kafka.producer().send({ topic, messages })
  return sending.then(
    () => 'stored',
    (error) => error.type,
  )
}

/**
 * Returns a message to its queue until it is gone.
 * @param {{ channel: import('amqplib').Channel, queue: string }} client
 */
export async function countDeliveries({ channel, queue }) {
  for (let count = 0; count < DELIVERIES_MAX; count++) {
    const message = await channel.get(queue)
    if (!message) return count
    channel.nack(message)
  }
  return DELIVERIES_MAX
}
