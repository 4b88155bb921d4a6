// A consumer of Play. What it holds and has done is what its connection really received.
import { t } from '../i18n/index.js'
import { toast } from '../kit/toasts.js'
import { Client, changes, textOf } from './client.js'
import { LIMITS } from './setup-check.js'

/**
 * @typedef {import('./types.js').ConsumerSetup} Setup
 * @typedef {import('./types.js').Received} Received
 * @typedef {import('./types.js').Outcome} Outcome
 * @typedef {import('../views/picture/queues/types.js').Delivery} Delivery
 */

const LOG_MAX = 50
/** The most groups whose names are remembered. */
const GROUPS_MAX = 20
/** Without a prefetch, a slow consumer would fill the tab's memory. It is killed beyond so many messages. */
const HELD_MAX = 200_000
const REPLY_CHARS_MAX = 100_000

/** @param {Received} received @returns {Delivery} */
export const deliveryOf = ({ id, body, routingKey, redelivered, group }) => ({
  id,
  text: textOf(body),
  ...(routingKey !== undefined && { routing_key: routingKey }),
  redelivered,
  group,
  outcome: null,
})

/** What can only be chosen when a consumer starts. @param {Setup} setup */
const fixedPart = (setup) =>
  JSON.stringify([
    setup.prefetch,
    setup.ack === 'auto',
    'from' in setup ? [setup.from, setup.selector, setup.durable] : setup.queue,
  ])

/** @param {Setup} setup */
const bindingsOf = (setup) =>
  new Map('bindings' in setup ? setup.bindings.map((one) => [JSON.stringify(one), one]) : [])

export class Consumer extends Client {
  #timer = 0
  /** @type {WeakMap<Delivery, Received>} */ #received = new WeakMap()
  /** What it has not finished, the oldest first. @type {Delivery[]} */ held = []
  /** Its last deliveries, also of earlier connections, the oldest first. @type {Delivery[]} */ log = []
  /** The deliveries that it has finished last, the newest first. @type {Delivery[]} */ done = []
  /** Its work on the oldest held message. @type {{ startedAt: number, ms: number } | undefined} */ work
  /** The message groups that it has got on this connection. @type {Set<string>} */ groups = new Set()
  /** AMQP: the name of its last temporary queue. */ temporaryQueue = ''

  /** It does not start yet. @param {import('./types.js').Broker} broker @param {string} vhost @param {Setup} setup */
  constructor(broker, vhost, setup) {
    super(broker, vhost, setup.name)
    this.setup = setup
  }

  get connectOptions() {
    return { clientId: 'from' in this.setup ? this.setup.durable?.clientId : undefined }
  }

  /** @param {import('./types.js').Connection} connection @param {() => boolean} isCurrent */
  async opened(connection, isCurrent) {
    const received = (/** @type {Received} */ message) => isCurrent() && this.#take(message)
    const queue = await connection.consume(this.setup, this.tag, received, () => isCurrent() && this.lose())
    if (isCurrent()) this.temporaryQueue = queue
  }

  ended() {
    this.#rest()
    for (const delivery of this.held) delivery.outcome = 'lost'
    ;[this.held, this.groups] = [[], new Set()]
  }

  /** Takes another setup on the same connection, if that is possible. False if it must connect again. @param {Setup} setup */
  async change(setup) {
    const { setup: before, connection } = this
    this.setup = setup
    if (this.state !== 'running' || fixedPart(before) !== fixedPart(setup)) return false
    if (before.ack !== setup.ack || before.workMs !== setup.workMs) this.#rest()
    this.#continue()
    const [had, has] = [bindingsOf(before), bindingsOf(setup)]
    for (const [key, binding] of new Map([...had, ...has]))
      if (had.has(key) !== has.has(key)) await connection?.setBinding?.(this.temporaryQueue, binding, has.has(key))
    return true
  }

  /** Settles its oldest message. @param {Outcome} outcome */
  settle(outcome) {
    this.#finish(outcome)
    this.#continue()
  }

  /** @param {Received} message */
  #take(message) {
    if (this.held.length === HELD_MAX) {
      toast(t('build.holdsTooMany', { name: this.name, max: HELD_MAX }), 'bad')
      return this.end('crashed')
    }
    const delivery = deliveryOf(message)
    this.#received.set(delivery, message)
    this.held.push(delivery)
    if (this.log.push(delivery) > LOG_MAX) this.log.shift()
    if (message.group && message.endsGroup) this.groups.delete(message.group)
    else if (message.group && this.groups.size < GROUPS_MAX) this.groups.add(message.group)
    this.#continue()
  }

  /** @param {Outcome} outcome */
  #finish(outcome) {
    this.#rest()
    const delivery = this.held.shift()
    const message = delivery && this.#received.get(delivery)
    if (!message) return
    this.#received.delete(delivery)
    const { reply, ack } = this.setup
    if (outcome === 'ack' && reply !== null && message.reply) {
      const text = reply.split('{body}').join(textOf(message.body, LIMITS.textBytes)).slice(0, REPLY_CHARS_MAX)
      message.reply(text)
      delivery.reply = text
    }
    if (ack !== 'auto') message.settle(outcome)
    delivery.outcome = ack === 'auto' ? 'auto' : outcome
    if (outcome === 'ack') this.done = [delivery, ...this.done.slice(0, 3)]
  }

  /** Begins the work on its oldest message. */
  #continue() {
    const { ack, workMs: ms } = this.setup
    if (ack !== 'manual' && !ms) while (this.held.length) this.#finish('ack')
    if (ack !== 'manual' && this.held.length && !this.work) {
      this.work = { startedAt: Date.now(), ms }
      this.#timer = window.setTimeout(() => this.settle('ack'), ms)
    }
    changes.changed()
  }

  #rest() {
    clearTimeout(this.#timer)
    this.work = undefined
  }
}
