// The producer and the consumers of Play. Each has a connection of its own. They go on while another view is shown.
import { explain, t } from '../i18n/index.js'
import { toast } from '../kit/toasts.js'
import { Notifier } from '../notifier.js'
import { TAB, connect } from './connection.js'
import { server } from './server.js'

/**
 * @typedef {import('./connection.js').Connection} Connection
 * @typedef {import('@cloudamqp/amqp-client').AMQPMessage} Delivery
 * @typedef {{ prefetch: number, isManual: boolean }} Settings
 * @typedef {'ack' | 'requeue' | 'reject'} Outcome
 */

/** How long a consumer works on a message before it acks, in ms: long enough to kill it meanwhile. */
const WORK_MS = 4000
const DONE_MAX = 4
const TEXT_MAX = 40
const PERSISTENT = 2

/** The name of the producer's connection. @param {string} vhost */
export const producerName = (vhost) => `play-${TAB} ${vhost}`

export const changes = new Notifier()
/** @type {Set<Consumer>} */
export const consumers = new Set()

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

/** @param {Delivery} delivery */
export const textOf = ({ body }) =>
  new TextDecoder().decode(/** @type {Uint8Array | null} */ (body)?.subarray(0, TEXT_MAX * 4)).slice(0, TEXT_MAX)

export class Consumer {
  /** @type {Connection | null} */ #connection = null
  /** Counts the starts and ends, so that nothing of an earlier connection has an effect. */ #run = 0
  #timer = 0
  /** `stopped`: it waits for the queue server. @type {'starting' | 'running' | 'stopped' | 'crashed'} */ state =
    'stopped'
  /** Its unacked messages, the oldest first. @type {Delivery[]} */ held = []
  /** The texts that it has acked last, the newest first. @type {string[]} */ done = []

  /** @param {string} vhost @param {string} queue @param {string} name @param {Settings} settings */
  constructor(vhost, queue, name, settings) {
    this.vhost = vhost
    this.queue = queue
    this.name = name
    this.tag = `${name}-${TAB}`
    this.settings = settings
    consumers.add(this)
    this.start()
  }

  async start() {
    this.#end('starting')
    const run = this.#run
    const ifCurrent = (/** @type {() => void} */ act) => run === this.#run && act()
    try {
      const closed = () => this.state === 'running' && ifCurrent(() => this.#end('stopped'))
      const connection = await connect(this.vhost, this.name, closed)
      if (run !== this.#run) return connection.cut()
      const { channel } = (this.#connection = connection)
      await channel.prefetch(this.settings.prefetch)
      const consumer = await channel.basicConsume(this.queue, { tag: this.tag, noAck: false }, (delivery) => {
        if (run !== this.#run) return
        this.held.push(delivery)
        this.#work()
      })
      ifCurrent(() => (this.state = 'running'))
      changes.changed()
      // The server cancels a consumer whose queue is deleted.
      consumer.wait().catch(() => channel.closed || ifCurrent(() => this.remove()))
    } catch (error) {
      if (run !== this.#run) return
      if (!server.isUp) return this.#end('stopped')
      toast(t('queues.notConsuming', { name: this.name, reason: explain(error) }), 'bad')
      this.remove()
    }
  }

  kill() {
    this.#end('crashed')
  }

  remove() {
    consumers.delete(this)
    this.kill()
  }

  /** A prefetch is fixed when a consumer starts, so another one needs a new start. @param {Settings} settings */
  change(settings) {
    const mustStart = settings.prefetch !== this.settings.prefetch && this.state !== 'crashed'
    this.settings = settings
    if (mustStart) this.start()
    else this.#work()
  }

  /** Settles its oldest message. @param {Outcome} outcome */
  settle(outcome) {
    const delivery = this.held.shift()
    if (!delivery) return
    if (outcome === 'ack') this.done = [textOf(delivery), ...this.done].slice(0, DONE_MAX)
    // If the connection has just closed, the message is delivered again.
    ;(outcome === 'ack' ? delivery.ack() : delivery.reject(outcome === 'requeue')).catch(() => {})
    this.#rest()
    this.#work()
  }

  #work() {
    if (this.settings.isManual) this.#rest()
    else if (this.held.length) this.#timer ||= window.setTimeout(() => this.settle('ack'), WORK_MS)
    changes.changed()
  }

  #rest() {
    clearTimeout(this.#timer)
    this.#timer = 0
  }

  /** @param {Consumer['state']} state */
  #end(state) {
    this.#run++
    this.#rest()
    this.#connection?.cut()
    ;[this.#connection, this.held, this.state] = [null, [], state]
    changes.changed()
  }
}

// As a real worker does, a consumer connects again when the server is back.
server.onChange(() => {
  if (server.isUp) for (const consumer of consumers) if (consumer.state === 'stopped') consumer.start()
})
