// What the tests of tabmq/stomp do in a page. The site has stompjs's modules at /stompjs/.
import { openQueues, webSocketFactory } from '/sdk/amqp.js'
import { open } from '../scenario.js'
import { bodiesOf, connect, exchange } from './stompjs.js'
import { untilWith } from '../until.js'

const STOMPJS = '/stompjs/index.js'
const { Client } = await import(STOMPJS)
const until = untilWith({ timeoutMs: 60_000, pauseMs: 20 })
const ONE_BROKER = { brokers: 1, config: {} }
const DURABLE = { 'activemq.subscriptionName': 'all' }
const connectAsAnn = (source) =>
  connect(Client, { webSocketFactory: webSocketFactory(source), connectHeaders: { 'client-id': 'ann' } })

/** With a cluster whose queues are not open. Closes nothing. */
export async function beforeReload() {
  const stomp = await connectAsAnn(await open(ONE_BROKER))
  const exchanged = await exchange(stomp)
  await stomp.subscribe('/topic/news', { ...DURABLE, ack: 'client' })
  await stomp.send('/topic/news', 'rain')
  for (const body of ['acked', 'held']) await stomp.send('/queue/orders', body)
  await stomp.send('/queue/orders', 'fleeting', { persistent: 'false' })
  const [first] = await (await stomp.subscribe('/queue/orders', { ack: 'client-individual' }))()
  await stomp.ack(first)
  await stomp.send('/topic/ticks', 'tick', { AMQ_SCHEDULED_PERIOD: '250', AMQ_SCHEDULED_REPEAT: '1000' })
  return exchanged
}

/** With the queues, which it also kills. */
export async function afterReload() {
  const cluster = await open(ONE_BROKER)
  const queues = await openQueues(cluster)
  const stomp = await connectAsAnn(queues)
  await stomp.send('/topic/news', 'sun')
  await stomp.send('/queue/orders', 'new')
  const read = async (destination, count, headers) =>
    bodiesOf(await (await stomp.subscribe(destination, headers))(count))
  const kept = {
    news: await read('/topic/news', 2, DURABLE),
    orders: await read('/queue/orders', 2, { ack: 'client' }),
    ticks: await read('/topic/ticks', 2),
  }
  await queues.kill()
  await until('stompjs has tried in vain', () => stomp.seen.closes >= 2)
  await queues.start()
  await stomp.connected(2)
  const afterKill = await read('/queue/orders', 2)
  await stomp.client.deactivate()
  await cluster.close()
  return { ...kept, afterKill, errors: stomp.seen.errors }
}

/** With a destination that only RabbitMQ's dialect has. */
export async function inRabbitMqsDialect() {
  const cluster = await open(ONE_BROKER)
  const stomp = await connect(Client, { webSocketFactory: webSocketFactory(cluster, { stompDialect: 'rabbitmq' }) })
  const take = await stomp.subscribe('/exchange/amq.topic/room.#')
  await stomp.send('/topic/room.2', 'hello')
  const result = { ...(await exchange(stomp)), routed: bodiesOf(await take()) }
  await stomp.client.deactivate()
  await cluster.close()
  return result
}

/**
 * Through a real WebSocket.
 * @param {{ url: string }} options
 */
export async function throughPort({ url }) {
  const stomp = await connect(Client, { brokerURL: url })
  const result = { ...(await exchange(stomp)), protocol: Object(stomp.client.webSocket).protocol }
  await stomp.client.deactivate()
  return result
}

/** @type {Awaited<ReturnType<typeof connect>>} */
let own
let takeChat

export async function joinChat() {
  own = await connect(Client, { webSocketFactory: webSocketFactory(await open(ONE_BROKER)) })
  takeChat = await own.subscribe('/topic/chat')
}

/**
 * @param {string} destination
 * @param {string} body
 */
export const send = (destination, body) => own.send(destination, body)

/**
 * Receives a message, and never acknowledges it.
 * @param {string} destination
 */
export const hold = async (destination) => bodiesOf(await (await own.subscribe(destination, { ack: 'client' }))())

/** @param {number} count */
export const heard = async (count) => bodiesOf(await takeChat(count))

/** @param {string} destination */
export async function takeAfterReconnect(destination) {
  await own.connected(2)
  return bodiesOf(await (await own.subscribe(destination))())
}
