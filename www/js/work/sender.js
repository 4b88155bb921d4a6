// The producer of a demo. It sends so little that it runs on the page's thread.
import { app } from '../app.js'
import { explain } from '../i18n/index.js'

/** A slowed producer sends at every tenth turn. */
export const SLOWER = 10
/** A broker that is cut off holds a request until it times out, which takes 30 s by default. */
export const REQUEST_TIMEOUT_MS = 5000

/** The producers of the demos that run. @type {Set<Sender>} */
export const senders = new Set()

export class Sender {
  /** @type {import('../../sdk/index.js').Producer | null} */ #producer = null
  #isSending = false
  #turns = 0
  /** @type {'running' | 'stopped' | 'crashed'} */ state = 'stopped'
  name = 'demo'
  isSlow = false
  /** Why the last send failed. */ failure = ''

  /** @param {string} topic */
  constructor(topic) {
    this.topic = topic
  }

  start() {
    this.#producer = app.source.kafka({ clientId: this.name, requestTimeout: REQUEST_TIMEOUT_MS }).producer()
    Object.assign(this, { state: 'running', isSlow: false, failure: '' })
    senders.add(this)
  }

  /** A producer that crashes does not wait for its acks. @param {'stopped' | 'crashed'} state */
  async end(state) {
    const producer = this.#producer
    this.#producer = null
    Object.assign(this, { state, failure: '' })
    await producer?.disconnect({ force: state === 'crashed' }).catch(() => {})
  }

  waiting() {
    return this.#producer?.waiting() ?? null
  }

  /**
   * Sends one batch at a time, so that records do not pile up while there is no leader.
   * @param {() => import('../../sdk/index.js').Message[]} make
   */
  async turn(make) {
    const producer = this.#producer
    if (!producer || this.#isSending || (this.isSlow && ++this.#turns % SLOWER)) return
    this.#isSending = true
    try {
      await producer.send({ topic: this.topic, messages: make() })
      this.failure = ''
    } catch (error) {
      if (this.#producer === producer) this.failure = explain(error)
    }
    this.#isSending = false
  }
}
