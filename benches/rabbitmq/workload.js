// The work that RabbitMQ and tabmq get from amqplib: persistent messages, confirms, and a consumer with a prefetch
// of 100.

/** @typedef {import('amqplib').ChannelModel} Connection */
/**
 * @typedef {object} Round
 * @property {number} count messages
 * @property {number} [unconfirmed] the most messages that wait for their confirm
 * @property {number} [queues] over which the messages are spread
 * @property {string} [name] of the queues, before their number
 * @property {number} [bytes] of a body
 */

export const PREFETCH = 100
export const UNCONFIRMED = 1000
export const BODY_BYTES = 1024
/** Random bytes, because the browser compresses others before it stores them. */
export const NOISE = crypto.getRandomValues(new Uint8Array(65536))

/**
 * @param {Connection} connection
 * @param {Round} round
 */
async function declare(connection, { queues = 1, name = 'speed' }) {
  const channel = await connection.createChannel()
  const names = Array.from({ length: queues }, (_, at) => `${name}-${at}`)
  for (const queue of names) await channel.assertQueue(queue, { durable: true })
  await channel.close()
  return names
}

/**
 * @param {Connection} connection
 * @param {BufferConstructor} Bytes
 * @param {string[]} names
 * @param {Round} round
 */
async function publish(connection, Bytes, names, { count, unconfirmed = UNCONFIRMED, bytes = BODY_BYTES }) {
  const channel = await connection.createConfirmChannel()
  let sent = 0
  let confirmed = 0
  await new Promise((resolve, reject) => {
    function send() {
      const from = (sent * bytes) % (NOISE.length - bytes)
      const body = Bytes.from(NOISE.buffer, from, bytes)
      channel.sendToQueue(names[sent++ % names.length], body, { persistent: true }, (error) => {
        if (error) reject(error)
        else if (++confirmed === count) resolve(null)
        else if (sent < count) send()
      })
    }
    while (sent < Math.min(unconfirmed, count)) send()
  })
  await channel.close()
}

/**
 * Resolves when the consumers run.
 * @param {Connection} connection
 * @param {string[]} names
 * @param {number} count
 */
async function consume(connection, names, count) {
  const channel = await connection.createChannel()
  await channel.prefetch(PREFETCH)
  let received = 0
  /** @type {(value: null) => void} */
  let finish
  const done = new Promise((resolve) => (finish = resolve))
  for (const queue of names)
    await channel.consume(queue, (message) => {
      if (!message || received === count) return
      channel.ack(message)
      if (++received === count) finish(null)
    })
  return { done, channel }
}

/**
 * @param {() => Promise<Connection>} connect
 * @param {BufferConstructor} Bytes
 */
export const workload = (connect, Bytes) => ({
  /**
   * Publishes and consumes at the same time, and returns messages per second.
   * @param {Round} round
   */
  async flow(round) {
    const sender = await connect()
    const receiver = await connect()
    const names = await declare(sender, round)
    const { done, channel } = await consume(receiver, names, round.count)
    const begun = performance.now()
    await Promise.all([publish(sender, Bytes, names, round), done])
    const rate = round.count / ((performance.now() - begun) / 1000)
    await channel.close()
    await Promise.all([sender.close(), receiver.close()])
    return rate
  },
  /**
   * Publishes only.
   * @param {Round} round
   */
  async fill(round) {
    const sender = await connect()
    await publish(sender, Bytes, await declare(sender, round), round)
    await sender.close()
  },
  /**
   * Consumes only.
   * @param {Round} round
   */
  async empty(round) {
    const receiver = await connect()
    const { done, channel } = await consume(receiver, await declare(receiver, round), round.count)
    await done
    await channel.close()
    await receiver.close()
  },
})
