// What the tests of standby queue servers share, with tabmq and with Apache Kafka.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import amqplib from 'amqplib'
import { tabmq, until } from '../node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {Awaited<ReturnType<typeof server>>} Server */

/**
 * Runs `npx tabmq` until it is ready, waits as a standby, or has ended.
 * @param {TestContext} t
 * @param {string[]} options
 */
export async function server(t, ...options) {
  const command = tabmq(t, ...(options.includes('--amqp-port') ? [] : ['--amqp-port', '0']), ...options)
  const { child, printed } = command
  let isClosed = false
  command.closed.then(() => (isClosed = true))
  const last = (/** @type {RegExp} */ pattern) => [...printed.out.matchAll(pattern)].at(-1)?.[0] ?? ''
  const status = () => last(/^(ready|standby: .*)$/gm)
  await until('the server has started', () => status() !== '' || isClosed)
  return {
    ...command,
    status,
    url: () => last(/amqp:\S+/g),
    isActive: () => status() === 'ready' && !child.killed && child.exitCode === null,
    activations: () => printed.out.match(/^ready$/gm)?.length ?? 0,
  }
}

/**
 * Kills the active server at seeded points while a publisher and a consumer work, and starts a new standby each time.
 * Checks that each confirmed message is delivered. Resolves with the counts, and the times until the next server was
 * ready.
 * @param {TestContext} t
 * @param {{ options: string[], kills: number, seed: number }} run options: of each server, which declare the queue
 *   `orders`
 */
export async function killRepeatedly(t, { options, kills, seed }) {
  const random = (/** @type {number} */ below) => (seed = (seed * 48271) % 2147483647) % below
  /** @type {Set<string>} */
  const confirmed = new Set()
  /** @type {Set<string>} */
  const delivered = new Set()
  /** @type {number[]} */
  const takeoversMs = []
  const servers = [await server(t, ...options, '--standby')]
  let published = 0
  let deliveries = 0
  let killedAt = 0
  let refusals = 0

  /**
   * Works until the connection closes.
   * @param {Server} active
   * @param {number} count the confirms before the kill
   */
  async function work(active, count) {
    const connection = await amqplib.connect(active.url(), { noDelay: true })
    const closed = new Promise((resolve) => connection.on('error', () => {}).on('close', resolve))
    const publisher = await connection.createConfirmChannel()
    const consumer = await connection.createChannel()
    for (const channel of [publisher, consumer]) channel.on('error', () => {})
    await consumer.prefetch(5)
    await consumer.consume('orders', (message) => {
      if (!message) return
      deliveries++
      delivered.add(String(message.content).trimEnd())
      consumer.ack(message)
    })
    const publish = () => {
      const text = String(published++)
      publisher.sendToQueue('orders', Buffer.from(text.padEnd(random(2000))), { persistent: true }, (error) => {
        if (error) return
        confirmed.add(text)
        if (--count > 0) return publish()
        if (count < 0) return
        killedAt = performance.now()
        active.child.kill('SIGKILL')
      })
    }
    if (count > 0) for (let inFlight = 0; inFlight < 50; inFlight++) publish()
    return { connection, closed }
  }

  /**
   * A server that was just replaced may refuse a connection.
   * @param {Error} error
   */
  async function unlessPersistent(error) {
    if (++refusals > 200) throw error
    return sleep(50, undefined)
  }

  async function findActive() {
    await until('a server is active', () => servers.some((one) => one.isActive()))
    if (killedAt) takeoversMs.push(Math.round(performance.now() - killedAt))
    killedAt = 0
    return /** @type {Server} */ (servers.find((one) => one.isActive()))
  }

  await findActive()
  while (servers.filter((one) => one.child.killed).length < kills) {
    if (servers.filter((one) => !one.child.killed).length < 2) servers.push(await server(t, ...options, '--standby'))
    // On a starved machine a server can lose its session. Its connection then closes too, and the round is repeated.
    const round = await work(await findActive(), 1 + random(600)).catch(unlessPersistent)
    await round?.closed
    await findActive()
  }
  const isComplete = () => [...confirmed].every((text) => delivered.has(text))
  while (!isComplete()) {
    const round = await work(await findActive(), 0).catch(unlessPersistent)
    let isOpen = round !== undefined
    round?.closed.then(() => (isOpen = false))
    await until('each confirmed message is delivered', () => isComplete() || !isOpen)
    await round?.connection.close().catch(() => {})
  }
  assert.ok(confirmed.size >= kills)
  assert.deepEqual(
    servers.map(({ child }) => child.exitCode).filter((code) => code !== null),
    [],
  )
  return { servers, confirmed: confirmed.size, repeated: deliveries - delivered.size, takeoversMs }
}
