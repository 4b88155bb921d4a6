// What the tests of the ports for RabbitMQ's clients share.
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import amqplib from 'amqplib'
import { defer, open, tabmq, until } from '../node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

export const DEFINITIONS = {
  queues: [{ name: 'orders', vhost: '/', durable: true, arguments: { 'x-label': '주문' } }],
}
export const GUEST = { authorization: `Basic ${btoa('guest:guest')}` }

/**
 * A cluster of one broker with both ports and the queue `orders`.
 * @param {TestContext} t
 */
export async function listening(t) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const addresses = await cluster.listen({ amqpPort: 0, managementPort: 0, definitions: DEFINITIONS })
  return { cluster, addresses, amqpUrl: String(addresses.amqpUrl), managementUrl: String(addresses.managementUrl) }
}

/**
 * Runs `npx tabmq` with both ports until it is ready.
 * @param {TestContext} t
 * @param {string[]} options
 */
export async function serving(t, ...options) {
  const command = tabmq(t, '--amqp-port', '0', '--management-port', '0', ...options)
  await until('the command is ready', () => /^ready$/m.test(command.printed.out) || command.child.exitCode !== null)
  const [amqpUrl, managementUrl] = [/amqp:\S+/, /http:\S+/].map((url) => url.exec(command.printed.out)?.[0] ?? '')
  if (!amqpUrl) throw new Error(command.printed.err)
  return { ...command, amqpUrl, managementUrl }
}

/**
 * A connection of amqplib with a confirm channel. `closed` has the error that ends it.
 * @param {TestContext} t
 * @param {string} url
 */
export async function client(t, url) {
  const connection = await amqplib.connect(url, { noDelay: true })
  /** @type {import('node:net').Socket} */
  const socket = Object(connection.connection).stream
  /** @type {Promise<Error | undefined>} */
  const closed = new Promise((resolve) => connection.on('error', () => {}).on('close', resolve))
  defer(t, () => socket.destroy(new Error('the test has ended')))
  // amqplib does not notice a socket that a test resets, and its heartbeats would keep the process alive for minutes.
  socket.on('close', () => Object(connection.connection).heartbeater?.clear())
  const channel = await connection.createConfirmChannel()
  channel.on('error', () => {})
  return { connection, channel, socket, closed }
}

/**
 * The body of the next message of `orders`.
 * @param {import('amqplib').Channel} channel
 */
export async function take(channel) {
  const message = await channel.get('orders', { noAck: true })
  if (!message) throw new Error('the queue is empty')
  return message.content
}

/**
 * A request as guest.
 * @param {string} url
 * @param {string} path after /api/
 * @param {unknown} [body]
 */
export async function api(url, path, method = 'GET', body = undefined) {
  const response = await fetch(`${url}/api/${path}`, { method, headers: GUEST, body: JSON.stringify(body) })
  const text = await response.text()
  return { status: response.status, headers: response.headers, body: text && JSON.parse(text) }
}

/**
 * A file until the end of the test.
 * @param {TestContext} t
 * @param {string | Buffer} contents
 */
export async function fileOf(t, contents) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-'))
  defer(t, () => rm(folder, { recursive: true }))
  await writeFile(join(folder, 'definitions.json'), contents)
  return join(folder, 'definitions.json')
}

/**
 * A port that is in use until the end of the test.
 * @param {TestContext} t
 */
export async function takenPort(t) {
  const taken = createServer().listen(0, '127.0.0.1')
  defer(t, () => taken.close())
  await once(taken, 'listening')
  return /** @type {import('node:net').AddressInfo} */ (taken.address()).port
}
