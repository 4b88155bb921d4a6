// Play's producer and consumers for AMQP.
import { connect } from './connection.js'
import { Consumer, consumers, textOf } from './consumer.js'
import { TAB } from './server.js'

/** @typedef {import('./connection.js').Connection} Connection */

const PERSISTENT = 2

/** The name of the producer's connection. @param {string} vhost */
export const producerName = (vhost) => `play-${TAB} ${vhost}`

/** The producer's connection to each virtual host. @type {Map<string, Promise<Connection>>} */
const producers = new Map()

/** @param {string} vhost */
export function producerOf(vhost) {
  const known = producers.get(vhost)
  if (known) return known
  const forget = () => producers.get(vhost) === opening && producers.delete(vhost)
  /** @type {Promise<Connection>} */
  const opening = connect(vhost, producerName(vhost), forget).then(async (connection) => {
    await connection.channel.confirmSelect()
    return connection
  })
  opening.catch(forget)
  producers.set(vhost, opening)
  return opening
}

/**
 * Publishes a persistent message. Resolves with its confirm.
 * @param {string} vhost @param {{ exchange: string, key: string, text: string, headers: Record<string, string> }} message
 */
export async function publish(vhost, { exchange, key, text, headers }) {
  const { channel } = await producerOf(vhost)
  await channel.basicPublish(exchange, key, text, { deliveryMode: PERSISTENT, contentType: 'text/plain', headers })
}

export class AmqpConsumer extends Consumer {
  /** @param {string} vhost @param {string} queue @param {string} name @param {import('./consumer.js').Settings} settings */
  constructor(vhost, queue, name, settings) {
    super(name, settings)
    this.vhost = vhost
    this.queue = queue
    this.start()
  }

  /** @param {import('./consumer.js').Run} run */
  async open(run) {
    const { channel, cut } = await connect(this.vhost, this.name, run.closed)
    if (!run.opened(cut)) return
    await channel.prefetch(this.settings.prefetch)
    const consumer = await channel.basicConsume(this.queue, { tag: this.tag, noAck: false }, (delivery) =>
      run.received({
        text: textOf(/** @type {Uint8Array | null} */ (delivery.body)),
        // If the connection has just closed, the message is delivered again.
        settle: (outcome) =>
          (outcome === 'ack' ? delivery.ack() : delivery.reject(outcome === 'requeue')).catch(() => {}),
      }),
    )
    // The server cancels a consumer whose queue is deleted.
    consumer.wait().catch(() => channel.closed || run.cancelled())
  }
}

export const amqpConsumers = () => [...consumers].filter((one) => one instanceof AmqpConsumer)
