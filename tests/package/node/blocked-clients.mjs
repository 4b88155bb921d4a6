// A command that a test runs with `execFileSync`: sends a message through each address, and prints what comes back.
import { once } from 'node:events'
import amqplib from 'amqplib'
import { WebSocket } from 'ws'
import { Kafka, logLevel } from 'kafkajs'
import { connect } from 'node:net'

const { brokers, amqpUrl, managementUrl, stompUrl, stompWsUrl, openwireUrl } = JSON.parse(process.argv[2])
const CONNECT = 'CONNECT\naccept-version:1.2\nhost:/\n\n\0'
/** OpenWire's first frame: its size, its type, the magic, version 12, and no options. */
const WIRE_FORMAT_INFO = '\0\0\0\x0e\x01ActiveMQ\0\0\0\x0c\0'

/**
 * The first bytes that a port sends.
 * @param {string} url
 * @param {string} request
 */
async function firstBytes(url, request) {
  const { hostname, port } = new URL(url)
  const socket = connect(Number(port), hostname)
  socket.write(request)
  const [bytes] = await once(socket, 'data')
  return String(bytes)
}

/** @type {Record<string, unknown>} */
const got = {}
if (brokers) {
  const retry = { initialRetryTime: 50, maxRetryTime: 300, retries: 100 }
  const producer = new Kafka({ brokers, retry, connectionTimeout: 30_000, logLevel: logLevel.NOTHING }).producer()
  await producer.connect()
  const [{ baseOffset }] = await producer.send({ topic: 'orders', messages: [{ value: 'x' }] })
  got.offset = baseOffset
}
if (amqpUrl) {
  const channel = await (await amqplib.connect(amqpUrl)).createConfirmChannel()
  await channel.assertQueue('orders', { durable: true })
  // A stream is a new topic, for which the queue server connects to further brokers.
  await channel.assertQueue('log', { durable: true, arguments: { 'x-queue-type': 'stream' } })
  for (const queue of ['orders', 'log']) channel.sendToQueue(queue, Buffer.from('apples'), { persistent: true })
  await channel.waitForConfirms()
  got.amqp = String(Object(await channel.get('orders', { noAck: true })).content)
}
if (managementUrl) {
  const headers = { authorization: `Basic ${btoa('guest:guest')}` }
  got.management = (await fetch(`${managementUrl}/api/overview`, { headers })).status
}
if (stompUrl) got.stomp = (await firstBytes(stompUrl, CONNECT)).split('\n')[0]
if (stompWsUrl) {
  const socket = new WebSocket(stompWsUrl, 'v12.stomp')
  await once(socket, 'open')
  socket.send(CONNECT)
  got.stompWs = String(await once(socket, 'message').then(([frame]) => frame)).split('\n')[0]
}
if (openwireUrl) got.openwire = (await firstBytes(openwireUrl, WIRE_FORMAT_INFO)).slice(5, 13)
process.stdout.write(JSON.stringify(got), () => process.exit())
