// What the tests of tabmq/amqp do in a tab, with the unmodified @cloudamqp/amqp-client.
import { noise, open } from '../scenario.js'
import { untilWith } from '../until.js'

const until = untilWith({ timeoutMs: 60_000, pauseMs: 20 })
const CLIENT = '/cloudamqp/amqp-websocket-client.mjs'
const DEFINITIONS = { queues: [{ name: 'orders', vhost: '/', durable: true, auto_delete: false, arguments: {} }] }

/** @type {import('/sdk/index.js').Cluster} */
let cluster
/** @type {import('/sdk/amqp.js').Queues} */
let queues
let client
let channel
const seen = { states: [], trace: [], confirmed: 0, isBlocked: false }

/**
 * Returns this tab's role.
 * @param {object} [options]
 */
export async function openCluster(options) {
  cluster = await open(options)
  return cluster.role
}

/**
 * @param {string} [from] the script
 * @param {object} [options]
 */
export async function openQueues(from = '/sdk/amqp.js', options = {}) {
  queues = await (await import(from)).openQueues(cluster, { definitions: DEFINITIONS, ...options })
  queues.on('state', ({ state }) => seen.states.push(state))
  queues.WebSocket.install()
  return queues.state
}

/** Waits for the server, and opens a confirm channel. */
export async function connect() {
  await until('the server runs', () => ['running', 'blocked'].includes(queues.state))
  const { AMQPWebSocketClient } = await import(CLIENT)
  client = new AMQPWebSocketClient({ url: 'ws://tabmq', frameMax: 131072 })
  client.onerror = () => {}
  client.onblocked = () => (seen.isBlocked = true)
  client.onunblocked = () => (seen.isBlocked = false)
  await client.connect()
  channel = await client.channel()
  await channel.confirmSelect()
}

export async function openAll() {
  await openCluster()
  await openQueues()
  await connect()
}

const send = (body, on = channel) => on.basicPublish('', 'orders', body, { deliveryMode: 2 })

/**
 * Resolves when all are confirmed.
 * @param {string[]} texts
 */
export async function publish(texts) {
  await Promise.all(texts.map((text) => send(text)))
}

/**
 * Publishes numbers without end, five at a time, and reports each confirm to the test.
 * @param {number} first
 */
export async function publishForever(first) {
  for (let number = first; ; number += 5) {
    await publish([0, 1, 2, 3, 4].map((at) => String(number + at)))
    await globalThis.confirmedUpTo(number + 4)
  }
}

/**
 * Begins to publish large messages, one by one. Each has its number in its first byte.
 * @param {number} count
 */
export async function publishLarge(count) {
  const own = channel
  const run = async () => {
    for (; seen.confirmed < count; seen.confirmed++) {
      await until('the connection is not blocked', () => !own.connection.blocked)
      await send(noise(200_000).fill(seen.confirmed, 0, 1), own)
    }
  }
  run().catch(() => {})
}

/** Begins to publish a message that no queue gets. */
export async function publishNowhere() {
  channel.basicPublish('', 'nowhere', '').catch(() => {})
}

/**
 * Takes and acks all messages, on a connection of its own.
 * @param {boolean} [isLarge] gives first bytes, not texts
 */
export async function drain(isLarge = false) {
  const own = await new client.constructor({ url: 'ws://tabmq', frameMax: 131072 }).connect()
  const reader = await own.channel()
  const found = []
  for (let message; (message = await reader.basicGet('orders', { noAck: false }));) {
    found.push(isLarge ? message.body[0] : message.bodyToString())
    await message.ack()
  }
  await own.close()
  return found
}

/** Takes a message, and does not ack it. */
export const hold = async () => (await channel.basicGet('orders', { noAck: false })).bodyToString()

export async function ready() {
  return (await queues.api('GET', '/api/queues/%2F/orders')).body.messages_ready
}

export async function trace() {
  queues.on('trace', (events) => seen.trace.push(...events.map(({ type }) => type)))
  // The server has the listener when it has answered a later request.
  await ready()
}

export const status = async () => ({ ...seen, state: queues.state, reason: queues.reason, isClosed: client?.closed })

/** @param {'kill' | 'start' | 'close'} name */
export const onQueues = (name) => queues[name]()

/** @param {'reset' | 'close' | 'takeOver'} name */
export const onCluster = (name) => cluster[name]()

export async function saveResetRestore() {
  const file = await cluster.snapshot()
  await cluster.reset()
  await cluster.restore(file)
}

/** The scripts and wasm files of the package that this page has requested. */
export const files = async () =>
  performance.getEntriesByType('resource').flatMap(({ name }) => /\/sdk\/(.*)/.exec(name)?.[1] ?? [])
