// The demo for a first visit: a topic, a slow producer and a consumer group, all real. It starts by itself only in a
// new cluster.
import { app, atRewind } from './app.js'
import { explain } from './i18n/index.js'
import * as members from './work/members.js'
import * as repeaters from './work/repeaters.js'
import { beginSaving, saved } from './work/saved.js'
import { Sender, senders } from './work/sender.js'
import { Notifier } from './notifier.js'

export const TOPIC = 'coffee-orders'
export const GROUP = 'baristas'
const MEMBERS = 2
/** Slow enough for the eye to follow each message. */
export const EVERY_MS = 1500
/** The demo may run for days, so old records are deleted. */
export const CONFIG = { 'retention.bytes': '2000000', 'segment.bytes': '500000' }
export const DRINKS = ['latte', 'mocha', 'tea', 'cocoa', 'chai']
/** The keys. In this order they go to the three partitions in turn. */
export const GUESTS = ['하나', 'Jun', 'Ann', 'Emil', 'Fatou', 'Bob']

/**
 * Creates a topic of three partitions, with up to three replicas. False if it exists.
 * @param {string} topic @param {{ config?: Record<string, string>, signal?: AbortSignal }} [options]
 */
export function createTopic(topic, { config = {}, signal } = {}) {
  const configEntries = Object.entries(config).map(([name, value]) => ({ name, value }))
  const replicationFactor = Math.min(3, app.store.model.brokers.size)
  return app.admin.createTopics({ topics: [{ topic, numPartitions: 3, replicationFactor, configEntries }], signal })
}

export class Demo extends Notifier {
  #sender = new Sender(TOPIC)
  #timer = 0
  #sent = 0
  /** @type {Promise<void> | undefined} */ #beginning
  /** `none`: it has not run in this cluster. @type {'none'|'starting'|'running'|'stopped'} */
  state = 'none'
  failure = ''
  topic = TOPIC
  group = GROUP
  /** Settles when a first visit has its topic, or the saved clients run again. @type {Promise<unknown>} */
  begun = Promise.resolve()

  constructor() {
    super()
    atRewind.add(() => this.state === 'running' && this.stop())
    app.source.subscribe((event) => {
      // The next send would create the topic again.
      if (event.type !== 'topicDeleted') return
      if (event.topic === TOPIC && this.state === 'running') this.stop()
      for (const repeater of repeaters.list()) if (repeater.topic === event.topic) repeater.remove()
    })
  }

  /** False also if the user has stopped only its producer. */
  get isSending() {
    return this.state === 'starting' || (this.state === 'running' && this.#sender.state === 'running')
  }

  /** True while another tab runs the demo. */
  get isElsewhere() {
    return saved.isElsewhere && saved.others().some(({ demo }) => demo)
  }

  /** Starts the clients that ran before a reload, or else the demo in a cluster without topics. */
  begin({ isFirstVisitEmpty = false } = {}) {
    const begun = (this.#beginning ??= beginSaving(!isFirstVisitEmpty))
    this.begun = begun.catch(() => {})
    return begun
  }

  /** Adds the consumers only if no tab runs any in their group. */
  async start({ addsConsumers = true } = {}) {
    if (this.state === 'starting' || this.state === 'running') return
    this.failure = ''
    this.#is('starting')
    try {
      if (!app.store.model.topics.has(TOPIC)) await createTopic(TOPIC, { config: CONFIG })
      this.#sender.start()
      this.#timer = window.setInterval(() => this.#send(), EVERY_MS)
      const elsewhere = saved.others().flatMap((clients) => clients.members)
      const isServed =
        baristas().some(members.isActive) || elsewhere.some(({ spec, isRunning }) => isRunning && spec.group === GROUP)
      if (addsConsumers && !isServed) for (let count = 0; count < MEMBERS; count++) members.add(TOPIC, GROUP, 'barista')
      this.#is('running')
      this.#send()
    } catch (error) {
      this.failure = explain(error)
      await this.stop()
    }
  }

  async stop({ keepsConsumers = false } = {}) {
    clearInterval(this.#timer)
    senders.delete(this.#sender)
    this.#is('stopped')
    const leaving = keepsConsumers ? [] : baristas().map(({ id }) => members.dismiss(id))
    await Promise.allSettled([this.#sender.end('stopped'), ...leaving])
  }

  async #send() {
    await this.#sender.turn(() => {
      const turn = this.#sent++
      return [{ key: GUESTS[turn % GUESTS.length], value: DRINKS[turn % DRINKS.length] }]
    })
    if (this.state !== 'running' || this.failure === this.#sender.failure) return
    this.failure = this.#sender.failure
    this.#is('running')
  }

  /** @param {Demo['state']} state */
  #is(state) {
    this.state = state
    this.changed()
  }
}

const baristas = () => members.list().filter(({ spec }) => spec.group === GROUP)
