// What the tests of the brokers' versions share.
import assert from 'node:assert/strict'
import amqplib from 'amqplib'
import { countDeliveries } from '../../../clients/versions/rabbitmq-cases.mjs'
import { sendTomorrow } from '../../../clients/versions/kafka-cases.mjs'
import { tabmq, until } from '../../../support/node.mjs'
import { valuesOf } from '../folders/folder-tools.mjs'
import { folderWith } from './tools.mjs'

/** @typedef {import('../../../../dist/sdk/node.js').Cluster} Cluster */

/** More than RabbitMQ 4 takes. */
export const LARGE_BODY = Buffer.alloc(17 << 20, 'a large body ')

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
