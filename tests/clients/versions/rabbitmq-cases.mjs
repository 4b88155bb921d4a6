// What an app sees differently in RabbitMQ 3 and 4. compare.mjs checks these results with RabbitMQ itself.
import { once } from 'node:events'
import amqplib from 'amqplib'
import { defer, until } from '../../support/node.mjs'
import { DELIVERIES_MAX, countDeliveries } from '../../support/kafka/versions.mjs'

const QUORUM = { 'x-queue-type': 'quorum' }

/** @typedef {Awaited<ReturnType<typeof clientOf>>} Client */
/**
 * @typedef {object} Case
 * @property {(client: Client) => Promise<unknown>} run
 * @property {Record<string, unknown>} results by major version
 */

/**
 * A confirm channel, a queue name of its own, and the management API.
 * @param {import('node:test').TestContext} t
 * @param {{ amqpUrl: string, managementUrl: string }} broker
 */
export async function clientOf(t, { amqpUrl, managementUrl }) {
  const connection = await amqplib.connect(amqpUrl)
  defer(t, () => connection.close())

  /**
   * @param {string} method
   * @param {string} path
   * @param {object} [body]
   */
  async function api(method, path, body) {
    const headers = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' }
    const response = await fetch(`${managementUrl}/api/${path}`, { method, headers, body: JSON.stringify(body) })
    return { status: response.status, body: await response.json().catch(() => null) }
  }

  return { amqpUrl, connection, channel: await connection.createConfirmChannel(), queue: crypto.randomUUID(), api }
}

/**
 * Declares the client's queue, and waits until it has these messages.
 * @param {Client} client
 * @param {object} args
 * @param {Iterable<string>} bodies
 * @param {import('amqplib').Options.Publish} [properties]
 */
async function fill({ channel, queue }, args, bodies, properties) {
  await channel.assertQueue(queue, { arguments: args })
  for (const body of bodies) channel.sendToQueue(queue, Buffer.from(body), properties)
  await channel.waitForConfirms()
}

/**
 * Takes all messages, and joins their bodies.
 * @param {Client} client
 */
async function drain({ channel, queue }) {
  let bodies = ''
  for (let message; (message = await channel.get(queue, { noAck: true }));) bodies += message.content
  return bodies
}

/**
 * Lets a message expire in a waiting queue, and returns the headers with which it comes back.
 * @param {Client} client
 * @param {object} [headers]
 */
async function afterDelay({ channel, queue }, headers) {
  await channel.assertQueue(queue)
  await channel.assertQueue(`${queue}.wait`, { messageTtl: 1, deadLetterExchange: '', deadLetterRoutingKey: queue })
  channel.sendToQueue(`${queue}.wait`, Buffer.from('job'), { headers })

  const message = await until('the message is back', () => channel.get(queue, { noAck: true }))
  return Object(message).properties.headers
}

/** @type {Record<string, Case>} */
export const RABBITMQ_CASES = {
  'the version that clients and tools read': {
    async run({ connection, api }) {
      const overview = await api('GET', 'overview')
      const definitions = await api('GET', 'definitions')
      const versions = [
        connection.connection.serverProperties.version,
        overview.body.rabbitmq_version,
        overview.body.management_version,
        definitions.body.rabbit_version,
      ]
      return [...new Set(versions)]
    },
    results: { 3: ['3.13.7'], 4: ['4.2.5'] },
  },

  "a quorum queue's default delivery limit": {
    async run(client) {
      await fill(client, QUORUM, 'a')
      return countDeliveries(client)
    },
    results: { 3: DELIVERIES_MAX, 4: 21 },
  },

  'a delivery limit in an argument': {
    async run(client) {
      await fill(client, { ...QUORUM, 'x-delivery-limit': 20 }, 'a')
      return countDeliveries(client)
    },
    results: { 3: 21, 4: 21 },
  },

  'a delivery limit in a policy': {
    async run(client) {
      const policy = { pattern: client.queue, definition: { 'delivery-limit': 2 } }
      await client.api('PUT', `policies/%2F/${client.queue}`, policy)
      await fill(client, QUORUM, 'a')
      return countDeliveries(client)
    },
    results: { 3: 3, 4: 3 },
  },

  'where a quorum queue puts a returned message': {
    async run(client) {
      const { channel, queue } = client
      await fill(client, QUORUM, 'abc')
      channel.nack(Object(await channel.get(queue)))
      await until('the message is back', async () => (await channel.checkQueue(queue)).messageCount === 3)
      return drain(client)
    },
    results: { 3: 'bca', 4: 'abc' },
  },

  'priorities in a quorum queue': {
    async run(client) {
      await fill(client, QUORUM, 'ab')
      await fill(client, QUORUM, 'C', { priority: 9 })
      return drain(client)
    },
    results: { 3: 'abC', 4: 'Cab' },
  },

  'the count in x-death when a client publishes a message again': {
    async run(client) {
      const counts = []
      let headers
      while (counts.length < 3) {
        headers = await afterDelay(client, headers)
        counts.push(headers['x-death'].map(({ count }) => count).join())
      }
      return counts
    },
    results: { 3: ['1', '2', '3'], 4: ['1', '1', '1'] },
  },

  'an entry of x-death that lacks fields': {
    async run(client) {
      const death = { count: 5, queue: `${client.queue}.wait`, reason: 'expired' }
      const headers = await afterDelay(client, { 'x-death': [death], 'x-first-death-reason': 'rejected' })
      return [headers['x-death'].map(({ count }) => count), headers['x-first-death-reason']]
    },
    results: { 3: [[1], 'rejected'], 4: [[1], 'expired'] },
  },

  'frames of 4,096 bytes, as amqplib had before 0.10.6': {
    async run(client) {
      await fill(client, {}, ['x'.repeat(10_000)])
      const connection = await amqplib.connect(`${client.amqpUrl}?frameMax=4096`).catch(() => null)
      if (!connection) return 'refused'

      const { length } = await drain({ ...client, channel: await connection.createConfirmChannel() })
      await connection.close()
      return length
    },
    results: { 3: 10_000, 4: 'refused' },
  },

  'a body above 16 MiB': {
    async run(client) {
      const closed = once(client.channel, 'error')
      try {
        await fill(client, {}, ['x'.repeat(17 << 20)], { persistent: true })
      } catch {
        return /larger than configured max size \d+/.exec(String(await closed))?.[0]
      }
      return (await drain(client)).length
    },
    results: { 3: 17 << 20, 4: 'larger than configured max size 16777216' },
  },

  // RabbitMQ 4.2 refuses the policy, and tabmq does not.
  'a mirroring policy in definitions applies to classic queues only': {
    async run({ channel, queue, api }) {
      const definition = { 'ha-mode': 'all', 'ha-sync-mode': 'automatic', 'max-length': 1 }
      const policies = [{ vhost: '/', name: queue, pattern: queue, 'apply-to': 'queues', priority: 0, definition }]
      await api('POST', 'definitions', { policies })

      const kept = []
      for (const type of ['classic', 'quorum']) {
        const client = /** @type {Client} */ ({ channel, queue: `${queue}.${type}` })
        await fill(client, { 'x-queue-type': type }, 'abc')
        kept.push(await drain(client))
      }
      return kept
    },
    results: { 3: ['c', 'abc'] },
  },

  'the confirms and the return of two unroutable messages': {
    async run({ channel, queue }) {
      const events = []
      channel.on('return', () => events.push('return'))
      for (const mandatory of [false, true])
        channel.sendToQueue(queue, Buffer.from('a'), { mandatory }, () => events.push('ack'))
      await channel.waitForConfirms()
      return events
    },
    results: { 3: ['ack', 'return', 'ack'], 4: ['ack', 'return', 'ack'] },
  },

  'an offset beyond the end of a stream': {
    async run(client) {
      const stream = { 'x-queue-type': 'stream' }
      let bodies = ''
      await fill(client, stream, 'a')
      await client.channel.prefetch(10)
      await client.channel.consume(client.queue, (message) => (bodies += message?.content), {
        arguments: { 'x-stream-offset': 4 },
      })

      await fill(client, stream, 'bcdef')
      await until('the last message has come', () => bodies.endsWith('f'))
      return bodies
    },
    results: { 3: 'ef', 4: 'ef' },
  },
}
