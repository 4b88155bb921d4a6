// The work that RabbitMQ and tabmq get from rhea, over AMQP 1.0: durable messages with their outcomes, and a credit
// of 100.
import { once } from 'node:events'
import rhea from 'rhea'
import { timed } from '../harness/figures.js'
import { BODY_BYTES, NOISE, PREFETCH, UNCONFIRMED } from './workload.js'

/** @typedef {(connection: import('rhea').Connection, address: string, count: number) => Promise<unknown>} Work */

/** @type {Work} */
export const publish = (connection, address, count) =>
  new Promise((resolve, reject) => {
    const sender = connection.open_sender(address)
    let sent = 0
    let accepted = 0
    function send() {
      while (sender.sendable() && sent < Math.min(accepted + UNCONFIRMED, count)) {
        const bytes = Buffer.from(NOISE.buffer, (sent++ * BODY_BYTES) % NOISE.length, BODY_BYTES)
        sender.send({ durable: true, body: rhea.message.data_section(bytes) })
      }
    }
    sender.on('sendable', send).on('accepted', () => (++accepted === count ? resolve(null) : send()))
    for (const outcome of ['rejected', 'released'])
      sender.on(outcome, () => reject(new Error(`A message is ${outcome}`)))
  })

/** @type {Work} */
export const consume = (connection, source, count) =>
  new Promise((resolve) => {
    let received = 0
    connection.open_receiver({ source, credit_window: PREFETCH, autoaccept: false }).on('message', ({ delivery }) => {
      if (received === count) return
      delivery.accept()
      if (++received === count) resolve(null)
    })
  })

/**
 * Messages per second.
 * @param {Work} work
 * @param {string} url
 * @param {string} queue
 * @param {number} count
 */
export async function rateOf(work, url, queue, count) {
  const { hostname: host, port } = new URL(url)
  const options = { username: 'guest', password: 'guest', tcp_no_delay: true, reconnect: false }
  const connection = rhea.connect({ host, port: Number(port), ...options })
  await once(connection, 'connection_open')
  const ms = await timed(() => work(connection, `/queues/${queue}`, count))
  // RabbitMQ may send a transfer after its close, which rhea takes for an error.
  await new Promise((resolve) => connection.on('connection_close', resolve).on('error', resolve).close())
  return count / (ms / 1000)
}
