// The sentence below the picture: what the user has done, and what has then become of the messages that this concerned.
import { html } from 'lit'
import { rich, t } from '../../i18n/index.js'
import { clipped } from '../../kit/parts.js'
import { exchangeName } from '../picture/queues/cards.js'

/** @typedef {import('../picture/queues/types.js').TraceEvent} TraceEvent */

const TEXT_MAX = 40
const NAMES_MAX = 3

/** A user's text within a sentence. @param {string} text */
export const quoted = (text) => html`<bdi class="play-quote">${clipped(text, TEXT_MAX)}</bdi>`
export const listed = (/** @type {string[]} */ names) =>
  names.slice(0, NAMES_MAX).join(', ') + (names.length > NAMES_MAX ? ` (+${names.length - NAMES_MAX})` : '')

export class Sentence {
  /** @type {(() => unknown) | null} */ #cause = null
  /** What has become of the followed messages. @type {() => unknown} */ effect = () => ''
  /** The ids of the messages that are followed. @type {Set<number>} */ followed = new Set()
  /** By queue: the name of the consumer that has the followed message. @type {Map<string, () => string>} */ #holders =
    new Map()

  /** Differs after each change of the sentence. */
  get version() {
    return this.effect
  }

  /** @param {(() => unknown) | null} cause @param {{ id: number }[]} [messages] to follow from now on */
  begin(cause, messages = []) {
    ;[this.#cause, this.effect, this.followed] = [cause, () => '', new Set(messages.map(({ id }) => id))]
    this.#holders.clear()
  }

  /** A queue's name for the user. @param {string} queue */
  queueName(queue) {
    return queue
  }

  /** Steps may have been missed, so the last one that was heard may not hold any more. */
  forgetEffect() {
    this.effect = () => ''
  }

  /** @param {TraceEvent} event @param {number | undefined} producer the user's connection @param {(connection: number) => string} nameOf */
  hear(event, producer, nameOf) {
    if (event.type === 'routed') return this.routed(event, producer)
    if (!this.followed.has(event.message)) return
    const queue = this.queueName(event.queue)
    if (event.type === 'delivered') {
      // A new connection is in the scene only a moment later, and a closed one not any more.
      let known = nameOf(event.connection)
      const name = () => (known ||= nameOf(event.connection)) || t('queues.aConsumer')
      this.#holders.set(queue, name)
      const key = event.redelivered ? 'queues.say.redelivered' : 'queues.say.delivered'
      this.effect = () => t(key, { name: name() })
    } else if (event.type === 'acked' && this.#holders.has(queue)) {
      const name = this.#holders.get(queue)
      this.effect = () => t('queues.say.acked', { name: name?.(), queue })
    } else if (event.type === 'requeued') this.effect = () => t('queues.say.requeued', { queue })
    else if (event.type === 'dropped') this.effect = () => `${queue}: ${t(`queues.dropped.${event.reason}`)}.`
  }

  /** @param {Extract<TraceEvent, { type: 'routed' }>} event @param {number | undefined} producer */
  routed({ message, connection, cause, routingKey: key, text, exchanges: [first = ''], queues }, producer) {
    const params = () => ({
      text: quoted(text),
      key,
      exchange: exchangeName(first),
      queues: listed(queues),
      count: queues.length,
    })
    if (cause === null && connection === producer) {
      this.begin(() => rich(queues.length ? 'queues.say.routed' : 'queues.say.unroutable', params()), [{ id: message }])
      if (queues.length) this.effect = () => t('queues.say.waits')
    } else if (cause !== null && this.followed.has(cause)) {
      this.followed.add(message)
      this.effect = () => t(queues.length ? 'queues.say.forwarded' : 'queues.say.notForwarded', params())
    }
  }

  /** Null if nothing has happened. */
  view() {
    return this.#cause && html`${this.#cause()} ${this.effect()}`
  }
}
