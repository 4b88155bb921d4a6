// A consumer of Play, in any protocol. It has a connection of its own, and goes on while another view is shown.
import { explain, t } from '../i18n/index.js'
import { toast } from '../kit/toasts.js'
import { Notifier } from '../notifier.js'
import { TAB, server } from './server.js'

/**
 * @typedef {import('../views/picture/queues/types.js').Consumer} Drawn
 * @typedef {{ prefetch: number, isManual: boolean }} Settings
 * @typedef {'ack' | 'requeue' | 'reject'} Outcome
 * @typedef {{ text: string, settle: (outcome: Outcome) => void }} Delivery
 * @typedef {object} Run one connection of a consumer. After that has ended, these calls have no effect.
 * @property {(cut: () => void) => boolean} opened takes the way to close it; false if it is not wanted any more
 * @property {(delivery: Delivery) => void} received
 * @property {() => void} closed
 * @property {() => void} cancelled its queue was deleted
 */

/** How long a consumer works on a message before it acks, in ms: long enough to kill it meanwhile. */
const WORK_MS = 4000
const DONE_MAX = 4
const TEXT_MAX = 40

export const changes = new Notifier()
/** @type {Set<Consumer>} */
export const consumers = new Set()

/** The beginning of a body. @param {Uint8Array | null} body */
export const textOf = (body) => new TextDecoder().decode(body?.subarray(0, TEXT_MAX * 4)).slice(0, TEXT_MAX)

export class Consumer {
  #cut = () => {}
  /** Counts the starts and ends, so that nothing of an earlier connection has an effect. */ #run = 0
  #timer = 0
  /** `stopped`: it waits for the queue server. @type {'starting' | 'running' | 'stopped' | 'crashed'} */ state =
    'crashed'
  /** Its unacked messages, the oldest first. @type {Delivery[]} */ held = []
  /** The texts that it has acked last, the newest first. @type {string[]} */ done = []

  /** @param {string} name @param {Settings} settings */
  constructor(name, settings) {
    this.name = name
    this.tag = `${name}-${TAB}`
    this.settings = settings
    consumers.add(this)
  }

  /** @abstract Connects and subscribes. @param {Run} _run */
  async open(_run) {}

  /** Rejects if the server refuses it. */
  async connect() {
    this.#end('starting')
    const run = this.#run
    const isCurrent = () => run === this.#run
    try {
      await this.open({
        opened: (cut) => {
          if (isCurrent()) this.#cut = cut
          else cut()
          return isCurrent()
        },
        received: (delivery) => {
          if (isCurrent()) this.held.push(delivery)
          this.#work()
        },
        closed: () => isCurrent() && this.state === 'running' && this.#end('stopped'),
        cancelled: () => isCurrent() && this.remove(),
      })
      if (isCurrent()) this.state = 'running'
      changes.changed()
    } catch (error) {
      if (!isCurrent()) return
      this.#end(server.isUp ? 'crashed' : 'stopped')
      if (server.isUp) throw error
    }
  }

  async start() {
    await this.connect().catch((error) => {
      toast(t('queues.notConsuming', { name: this.name, reason: explain(error) }), 'bad')
      this.refused()
    })
  }

  /** What it does after a start that has failed. */
  refused() {
    this.remove()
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
    if (outcome === 'ack') this.done = [delivery.text, ...this.done].slice(0, DONE_MAX)
    delivery.settle(outcome)
    this.#rest()
    this.#work()
  }

  /** The consumer for the picture, also while the server does not have it. @param {string} queue @param {Drawn[]} theirs the server's @returns {Drawn} */
  drawn(queue, theirs) {
    const { name: label, tag, state, settings } = this
    const id = -1 - [...consumers].indexOf(this)
    const absent = { id, tag, queue, prefetch: settings.prefetch, connection: -1, no_ack: false, active: true }
    const known = state === 'running' && theirs.find((one) => one.tag === tag)
    const done = this.done.map((text) => ({ id: -1, text }))
    return { ...(known || { ...absent, unacked: 0, messages: [] }), label, state, done }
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
    this.#cut()
    ;[this.#cut, this.held, this.state] = [() => {}, [], state]
    changes.changed()
  }
}

/** A name that no consumer has. @param {string} stem @param {string[]} [taken] further names */
export function freeName(stem, taken = []) {
  const names = new Set([...taken, ...[...consumers].map(({ name }) => name)])
  let number = 1
  while (names.has(`${stem}-${number}`)) number++
  return `${stem}-${number}`
}

// As a real worker does, a consumer connects again when the server is back.
server.onChange(() => {
  if (server.isUp) for (const consumer of consumers) if (consumer.state === 'stopped') consumer.start()
})
