// A client that sends messages and matches their replies: the one behind Play's form, and the base of a service's
// instance.
import { t } from '../i18n/index.js'
import { Client, changes, deliveryOf } from './client.js'
import { TAB } from './server.js'

/**
 * @typedef {import('./types.js').Message} Message
 * @typedef {import('./types.js').Connection} Connection
 * @typedef {import('../views/picture/queues/types.js').Delivery} Delivery
 * @typedef {import('../views/picture/queues/types.js').Sent} Sent
 * @typedef {{ sent: Sent, correlationId: string, isGivenUp: boolean }} Call a request. isGivenUp: no reply can come any
 *   more
 */

/** The most requests whose replies are still matched. */
const CALLS_MAX = 1000
const LOG_MAX = 50

/** A client that sends messages, and matches replies to them. */
export class Sender extends Client {
  /**
   * The value for `reply_to`, once it consumes replies on this connection.
   * @type {Promise<string> | null}
   */
  #replyTo = null

  /**
   * Keeps the order of messages that wait for the connection.
   * @type {Promise<unknown>}
   */
  #writeQueue = Promise.resolve()

  #requests = 0

  /**
   * The requests that were sent, the oldest first.
   * @type {Call[]}
   */
  calls = []

  /**
   * What came to its reply queue, the oldest first.
   * @type {Delivery[]}
   */
  log = []

  sent = 0
  unconfirmed = 0

  get connectOptions() {
    // Each tab has a form, and the scene must tell their connections apart.
    return { name: this.name || `play-${TAB}`, confirms: true }
  }

  get awaitsReplies() {
    return this.#replyTo !== null
  }

  ended() {
    this.#replyTo = null
    for (const call of this.calls) call.isGivenUp ||= !call.sent.reply
  }

  /**
   * Connects if it must, and resolves with the confirm.
   * @param {Message} message
   * @param {{ connected?: () => unknown, sending?: (sent: Sent) => void }} [hooks] `connected`
   *   is awaited when the connection is open, and `sending` is called right before the message is written
   */
  async send(message, { connected, sending } = {}) {
    const write = async () => {
      // Only the form's sender, which has no name, connects again. An instance that was killed stays down.
      if (this.state !== 'running' && !this.name) await this.connect()
      const { connection } = this
      if (!connection) throw new Error(t('queues.isDown'))
      const listen = () => connection.listenForReplies(this.tag, (reply) => this.#onReply(connection, reply))
      const replyTo = message.awaitsReply ? await (this.#replyTo ??= listen()) : undefined
      await connected?.()
      return { confirm: this.#write(connection, message, replyTo, sending) }
    }
    const written = this.#writeQueue.then(write)
    this.#writeQueue = written.catch(() => {})
    await (
      await written
    ).confirm
  }

  /**
   * @param {Connection} connection
   * @param {Message} message
   * @param {string | undefined} replyTo
   * @param {(sent: Sent) => void} [sending]
   */
  async #write(connection, message, replyTo, sending) {
    const { text, awaitsReply } = message
    const [key, headers] = 'to' in message ? [message.to.name, message.properties] : [message.key, message.headers]
    const correlationId = message.correlationId || (awaitsReply ? String(++this.#requests) : '')
    /** @type {Sent} */
    const sent = { text, key, headers, awaitsReply, state: 'unconfirmed' }
    const call = { sent, correlationId, isGivenUp: false }
    if (awaitsReply && this.calls.push(call) > CALLS_MAX) this.calls.shift()

    sending?.(sent)
    this.sent++
    this.unconfirmed++
    changes.changed()
    try {
      await connection.send({ ...message, correlationId }, replyTo)
      sent.state = 'confirmed'
    } catch (error) {
      sent.state = this.connection === connection ? 'refused' : 'failed'
      call.isGivenUp = true
      throw sent.state === 'failed' ? new Error(t('build.noConfirm'), { cause: error }) : error
    } finally {
      this.unconfirmed--
      changes.changed()
    }
  }

  /**
   * @param {Connection} connection
   * @param {import('./types.js').Received} message
   */
  #onReply(connection, message) {
    if (connection !== this.connection) return
    /** @type {Delivery} */
    const delivery = { ...deliveryOf(message), outcome: 'auto' }
    if (this.log.push(delivery) > LOG_MAX) this.log.shift()

    const call = this.calls.find(
      (one) => one.correlationId === message.correlationId && !one.sent.reply && !one.isGivenUp,
    )
    if (call) call.sent.reply = { id: delivery.id, text: delivery.text ?? '' }
    changes.changed()
  }
}
