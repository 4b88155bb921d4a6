// A client of each protocol on one tabmq. Each `receive` gives the next message as its protocol has it.
import { createInterface } from 'node:readline'
import { java } from '../../support/queues/activemq.mjs'
import { client } from '../../support/queues/queue-ports.mjs'
import { defer, until } from '../../support/node.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

/**
 * @param {TestContext} t
 * @param {string} url
 * @param {Record<string, string>} [login]
 */
export async function stompParty(t, url, login) {
  const stomp = await Stomp.open(url, login)
  defer(t, () => stomp.socket.destroy())
  const subscribed = new Set()
  async function subscribe(destination, headers = {}) {
    subscribed.add(destination)
    await stomp.call('SUBSCRIBE', { destination, id: destination, ...headers })
  }
  return {
    subscribe,
    send: (destination, headers, body) => stomp.call('SEND', { destination, ...headers }, body),
    async receive(destination) {
      if (!subscribed.has(destination)) await subscribe(destination)
      const [{ headers, body }] = await stomp.take(1)
      const { subscription: _, ...rest } = headers
      const plain = Object.entries(rest).map(([name, value]) => [name, value.replaceAll('\\c', ':')])
      return { headers: Object.fromEntries(plain), body }
    },
  }
}

/**
 * @param {TestContext} t
 * @param {string} url
 */
export async function amqpParty(t, url) {
  const { channel } = await client(t, url)
  return {
    channel,
    async send(exchange, key, body, properties) {
      channel.publish(exchange, key, Buffer.from(body), properties)
      await channel.waitForConfirms()
    },
    async receive(queue) {
      const got = await until(`a message in ${queue}`, () => channel.get(queue, { noAck: true }))
      const { fields, properties, content } = /** @type {import('amqplib').GetMessage} */ (got)
      const given = Object.entries(properties).filter(([, value]) => value !== undefined)
      return { route: [fields.exchange, fields.routingKey], properties: Object.fromEntries(given), body: content }
    },
  }
}

/** @param {import('../../../dist/sdk/node.js').Cluster} cluster */
export function kafkaParty(cluster) {
  const kafka = cluster.kafka()
  const offsets = new Map()
  return {
    create: (topic) => kafka.admin().createTopics({ topics: [{ topic }] }),
    send: (topic, message) => kafka.producer().send({ topic, messages: [message] }),
    async receive(topic) {
      const offset = offsets.get(topic) ?? 0
      offsets.set(topic, offset + 1)
      for await (const { message } of kafka.consumer({ topic, from: 'earliest' })) {
        if (Number(message.offset) < offset) continue
        const headers = Object.entries(message.headers).map(([name, value]) => [name, String(value)])
        return { key: String(message.key), headers: Object.fromEntries(headers), body: Buffer.from(message.value) }
      }
    },
  }
}

/**
 * java/Driven.java.
 * @param {TestContext} t
 * @param {string} url
 */
export async function jmsParty(t, url) {
  const program = await java('client', 'Driven.java', [url])
  defer(t, program.kill)
  const lines = createInterface(program.child.stdout)[Symbol.asyncIterator]()
  async function ask(line) {
    program.child.stdin.write(`${line}\n`)
    const { value } = await lines.next()
    return JSON.parse(value ?? (await program.output()))
  }
  return {
    send: (address, kind) => ask(`send ${address} ${kind}`),
    subscribe: (topic, name) => ask(`subscribe ${topic} ${name}`),
    receive: (address) => ask(`receive ${address}`),
  }
}
