// The repeating producers of Kafka's Play. Each sends one text at an interval, on the page's thread.
import { atRewind } from '../app.js'
import { Notifier } from '../notifier.js'
import { Sender, senders } from './sender.js'

/**
 * @typedef {object} RepeaterSpec
 * @property {string} name
 * @property {string} topic
 * @property {string} key '' for none
 * @property {string} text `{n}` in it, or in the key, becomes the number of the message
 * @property {number} intervalMs
 */

/** @type {RepeaterSpec} */
export const DEFAULTS = Object.freeze({ name: 'producer', topic: '', key: '', text: 'tick {n}', intervalMs: 1000 })
export const INTERVAL_MS = /** @type {const} */ ([100, 3_600_000])
export const TEXT_MAX = 10_000

export const changes = new Notifier()

export class Repeater extends Sender {
  #timer = 0
  #sent = 0

  /** It does not send until `start`. @param {RepeaterSpec} spec */
  constructor(spec) {
    super(spec.topic)
    this.spec = spec
    this.name = spec.name
    senders.add(this)
    changes.changed()
  }

  start() {
    if (this.state !== 'running') super.start()
    this.configure({})
    this.#send()
  }

  /** @param {'stopped' | 'crashed'} state */
  async end(state) {
    clearInterval(this.#timer)
    const ended = super.end(state)
    changes.changed()
    await ended
  }

  /** @param {Partial<Pick<RepeaterSpec, 'key' | 'text' | 'intervalMs'>>} settings */
  configure(settings) {
    this.spec = { ...this.spec, ...settings }
    clearInterval(this.#timer)
    if (this.state === 'running') this.#timer = window.setInterval(() => this.#send(), this.spec.intervalMs)
    changes.changed()
  }

  remove() {
    senders.delete(this)
    return this.end('crashed')
  }

  async #send() {
    const { failure } = this
    await this.turn(() => {
      const number = String(++this.#sent)
      const [key, value] = [this.spec.key, this.spec.text].map((text) => text.replaceAll('{n}', number))
      return [{ key: key || null, value }]
    })
    if (failure !== this.failure) changes.changed()
  }
}

export const list = () => [...senders].filter((sender) => sender instanceof Repeater)

atRewind.add(() => list().forEach((repeater) => repeater.remove()))
