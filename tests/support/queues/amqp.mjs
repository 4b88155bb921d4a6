// What the tests of tabmq/amqp share, in Node and for Chromium.
import { once } from 'node:events'
import { createServer } from 'node:net'
import amqplib from 'amqplib'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { startSite } from '../browser.mjs'
import { defer, fromRoot, open } from '../node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('../../../www/sdk/amqp.js').Queues} Queues */

/** amqplib's errors for a publish without a confirm, whether the channel closes before or after it is sent. */
export const CHANNEL_CLOSED = /channel closed$/i
/**
 * amqplib's errors if the server hangs up before the handshake. With unread bytes, its system resets the connection.
 */
export const HUNG_UP = /Socket closed abruptly during opening handshake|ECONNRESET|EPIPE/

export const ONE_BROKER = { brokers: 1, config: {} }
export const DEFINITIONS = {
  queues: [{ name: 'orders', vhost: '/', durable: true, auto_delete: false, arguments: {} }],
}

/**
 * A cluster in Node whose queue server has the durable queue `orders`.
 * @param {TestContext} t
 * @param {object} [clusterOptions]
 * @param {object} [options] of `openQueues`
 */
export async function openShop(t, clusterOptions = ONE_BROKER, options = {}) {
  const cluster = await open(t, clusterOptions)
  /** @type {Queues} */
  const queues = await openQueues(cluster, { definitions: DEFINITIONS, ...options })
  return { cluster, queues }
}

/**
 * A confirm channel of amqplib. Its socket leads to `queues.connect()`, so it works with any queues.
 * @param {TestContext} t
 * @param {Queues} queues
 */
export async function channelOf(t, queues) {
  const server = createServer({ noDelay: true }, (socket) => {
    const port = queues.connect()
    port.onmessage = ({ data }) => {
      if (data === null) socket.end()
      else if (data instanceof ArrayBuffer) socket.write(new Uint8Array(data), () => port.postMessage(data.byteLength))
    }
    socket.on('data', (/** @type {Buffer} */ chunk) => port.postMessage(new Uint8Array(chunk).buffer))
    socket.on('error', () => {}).on('close', () => port.close())
    defer(t, () => socket.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
  const connection = await amqplib.connect(`amqp://127.0.0.1:${port}`, { noDelay: true }).finally(() => server.close())
  /** @type {Promise<Error | undefined>} */
  const closed = new Promise((resolve) => connection.on('error', () => {}).on('close', resolve))
  const channel = await connection.createConfirmChannel()
  channel.on('error', () => {})
  return Object.assign(channel, { closed })
}

/**
 * Publishes persistent messages, and waits for their confirms.
 * @param {string} queue
 * @param {string[]} texts
 */
export async function publish(channel, queue, texts) {
  for (const text of texts) channel.sendToQueue(queue, Buffer.from(text), { persistent: true })
  await channel.waitForConfirms()
}

/**
 * Takes a message, and does not ack it.
 * @param {string} queue
 * @returns {Promise<import('amqplib').GetMessage>}
 */
export const get = (channel, queue) => channel.get(queue)

/**
 * Takes all messages of a queue.
 * @param {string} queue
 * @returns {Promise<string[]>}
 */
export async function drain(channel, queue) {
  const texts = []
  for (let message; (message = await channel.get(queue, { noAck: true }));) texts.push(String(message.content))
  return texts
}

/**
 * The number of messages in each queue.
 * @param {Queues} queues
 */
export async function counts(queues) {
  const { body } = await queues.api('GET', '/api/queues')
  return Object.fromEntries(body.map(({ name, messages }) => [name, messages]))
}

/**
 * The states from now on.
 * @param {Queues} queues
 */
export function statesOf(queues) {
  const states = []
  queues.on('state', ({ state }) => states.push(state))
  return states
}

/**
 * '0', '1' and so on.
 * @param {number} count
 */
export const numbers = (count, first = 0) => Array.from({ length: count }, (_, at) => String(first + at))

/**
 * The test site, with @cloudamqp/amqp-client.
 * @param {TestContext} t
 */
export const startShopSite = (t) =>
  startSite(t, { '/cloudamqp/': fromRoot('node_modules/@cloudamqp/amqp-client/dist') })

/**
 * A new tab. `tab.name(…)` calls a function of tests/support/pages/queues/queues.js in it.
 * @param {Awaited<ReturnType<typeof import('../browser.mjs').openChromium>>} browser
 * @param {{ url: string }} site
 */
export async function openTab(browser, site) {
  const page = await browser.open(`${site.url}/pages/blank.html`)
  const call = (name, args) =>
    page.evaluate(async ([name, args]) => (await import('/pages/queues/queues.js'))[name](...args), [name, args])
  /** @type {object} */
  const own = { page, then: undefined }
  return /** @type {{ page: typeof page } & typeof import('../pages/queues/queues.js')} */ (
    new Proxy(own, { get: (_, name) => (name in own ? own[name] : (...args) => call(name, args)) })
  )
}
