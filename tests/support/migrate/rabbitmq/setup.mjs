// What the cases of a migration to RabbitMQ share: a source, a virtual host of the target, and clients for both.
import assert from 'node:assert/strict'
import amqplib from 'amqplib'
import { createCluster, migrate } from '../../../../dist/sdk/node.js'
import { defer, until } from '../../node.mjs'

/**
 * @typedef {import('node:test').TestContext} TestContext
 * @typedef {object} Broker
 * @property {string} amqpUrl
 * @property {string} managementUrl
 *
 * @typedef {Broker & { isReal: boolean, block: () => Promise<() => Promise<void>> }} Target `block` makes it block
 *   publishers, and resolves with a function that ends that
 * @typedef {Awaited<ReturnType<typeof clientOf>>} Client
 */

/**
 * @param {number} from
 * @param {number} to
 */
export const numbers = (from, to) => Array.from({ length: to - from }, (_, at) => String(from + at))

/** @param {{ content: Buffer }[]} messages */
export const bodies = (messages) => messages.map(({ content }) => String(content))

/**
 * @param {Broker} broker
 * @param {string} vhost
 * @param {string} [login]
 */
export function urlOf({ amqpUrl }, vhost, login = 'guest:guest') {
  const { protocol, host } = new URL(amqpUrl)
  return `${protocol}//${login}@${host}/${encodeURIComponent(vhost)}`
}

/**
 * Calls the management API as guest. Resolves with undefined for 404.
 * @param {Broker} broker
 */
export const apiOf =
  ({ managementUrl }) =>
  async (
    /** @type {string} */ method,
    /** @type {string} */ path,
    /** @type {object | undefined} */ body = undefined,
  ) => {
    const headers = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' }
    const url = `${new URL(managementUrl).origin}/api/${path}`
    const response = await fetch(url, { method, headers, body: body ? JSON.stringify(body) : null })
    const text = await response.text()
    assert.ok(response.ok || response.status === 404, `${method} ${path}: ${text}`)
    return response.ok && text ? JSON.parse(text) : undefined
  }

/**
 * @param {TestContext} t
 * @param {string} url
 */
export async function clientOf(t, url) {
  const connection = await amqplib.connect(url, { noDelay: true })
  connection.on('error', () => {})
  defer(t, () => connection.close().catch(() => {}))
  const channel = await connection.createConfirmChannel()
  const count = async (/** @type {string} */ queue) => (await channel.checkQueue(queue)).messageCount
  return Object.assign(channel, {
    count,
    /**
     * Persistent ones.
     * @param {string} exchange
     * @param {string} key
     * @param {string[]} texts
     * @param {import('amqplib').Options.Publish} [options]
     */
    async send(exchange, key, texts, options = {}) {
      for (const text of texts) channel.publish(exchange, key, Buffer.from(text), { persistent: true, ...options })
      await channel.waitForConfirms()
    },
    /**
     * Reads all messages, and leaves them in the queue.
     * @param {string} queue
     */
    async peek(queue) {
      const own = await connection.createChannel()
      /** @type {import('amqplib').Message[]} */
      const seen = []
      const total = await count(queue)
      // Not with basic.get, after which a quorum queue of RabbitMQ 3.13 has another order.
      await own.consume(queue, (message) => message && seen.push(message))
      await until(`${total} messages are read`, () => seen.length >= total)
      await own.close()
      return seen
    },
    /**
     * Consumes so many messages; by default all.
     * @param {string} queue
     * @param {number} [wanted]
     * @param {object} [args]
     */
    async take(queue, wanted = undefined, args = {}) {
      const total = wanted ?? (await count(queue))
      /** @type {import('amqplib').Message[]} */
      const taken = []
      if (total === 0) return taken
      const own = await connection.createChannel()
      await own.prefetch(total)
      await new Promise((resolve, reject) => {
        const take = (/** @type {import('amqplib').Message | null} */ message) =>
          message && taken.length < total && taken.push(message) === total && resolve(undefined)
        own.consume(queue, take, { arguments: args, consumerTag: 'take' }).catch(reject)
      })
      await own.cancel('take')
      own.ack(taken[total - 1], true)
      await own.close()
      return taken
    },
  })
}

/**
 * A running tabmq with a client.
 * @param {TestContext} t
 * @param {import('../../../../dist/sdk/node.js').ClusterOptions} [options]
 */
export async function openSource(t, options = {}) {
  const cluster = await createCluster({ brokers: 1, profile: 'lab', ...options })
  defer(t, () => cluster.close())
  const listening = await cluster.listen({ amqpPort: 0, managementPort: 0, stompPort: 0 })
  const broker = { amqpUrl: String(listening.amqpUrl), managementUrl: String(listening.managementUrl) }
  return { ...broker, cluster, listening, api: apiOf(broker), client: await clientOf(t, broker.amqpUrl) }
}

/**
 * A new source, and a virtual host of the target that only this test uses.
 * @param {TestContext} t
 * @param {Target} target
 * @param {string} vhost
 * @param {import('../../../../dist/sdk/node.js').ClusterOptions} [options] of the source
 */
export async function setUp(t, target, vhost, options) {
  const source = await openSource(t, options)
  const url = urlOf(target, vhost)
  const api = apiOf(target)
  return {
    source,
    api,
    url,
    connect: () => clientOf(t, url),
    /** @param {object} [fields] */
    async createVhost(fields = {}) {
      await api('PUT', `vhosts/${vhost}`, fields)
      return clientOf(t, url)
    },
    /** @param {Partial<import('../../../../dist/sdk/node.js').MigrateOptions>} [more] */
    move: (more = {}) => migrate({ from: source.cluster, to: url, managementUrl: target.managementUrl, ...more }),
  }
}

/** @param {{ kind: string, name: string }[]} findings */
export const named = (findings) => findings.map(({ kind, name }) => `${kind} ${name}`).sort()

/**
 * Fails unless there is such a finding.
 * @param {{ name: string, text: string }[]} findings
 * @param {string} name
 * @param {RegExp} text
 */
export function assertListed(findings, name, text) {
  const isListed = findings.some((one) => one.name === name && text.test(one.text))
  assert.ok(isListed, `${name} ${text} is not in ${JSON.stringify(findings, null, 1)}`)
}
