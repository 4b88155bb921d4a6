// The demo for a first visit: a topic, a small producer and a consumer group, all real. It starts by itself only in a
// new cluster, and a click ends it.
import { app } from './app.js'
import { explain } from './i18n/index.js'
import { endOf } from './state/lag.js'
import * as members from './work/members.js'
import { SLOWER, Sender, senders } from './work/sender.js'

const TOPIC = 'coffee-orders'
const GROUP = 'baristas'
const PARTITIONS = 3
const BATCH_EVERY_MS = 250
const BATCH_RECORDS = 5
const MEMBERS = 2
/** A send that takes longer than this, in ms, is shown with the reason. */
const PATIENCE_MS = 1500
/** The demo may run for days, so old records are deleted. */
const CONFIG = { 'retention.bytes': '2000000', 'segment.bytes': '500000' }

const DRINKS = ['espresso', 'cappuccino', 'flat white', 'latte', 'mocha', 'americano']
const GUESTS = ['Ann', 'Bob', 'Chloé', 'Dilek', 'Emil', 'Fatou', 'Goran', '하나', 'Ines', 'Jun']
/** @template T @param {T[]} list */
const pick = (list) => list[Math.floor(Math.random() * list.length)]

export class Demo {
  /** @type {Set<() => void>} */ #listeners = new Set()
  #sender = new Sender(TOPIC)
  /** @type {string[]} */ #members = []
  #timer = 0
  #orders = 0
  /** @type {{ id: number, at: number, epoch: number } | null} */ #kill = null
  /** @type {{ leader: number, epoch: number, afterMs: number } | null} */ #election = null
  /** `none`: this cluster has other topics and no demo. @type {'none'|'starting'|'running'|'stopped'} */
  state = 'none'
  failure = ''
  topic = TOPIC
  group = GROUP

  get perSecond() {
    const { state, isSlow } = this.#sender
    return state === 'running' ? (BATCH_RECORDS * 1000) / BATCH_EVERY_MS / (isSlow ? SLOWER : 1) : 0
  }

  /** @param {() => void} listener */
  onChange(listener) {
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }

  /** Starts the demo in a cluster without topics. Where it ran before, the page offers to start it. */
  async begin() {
    const topics = await app.admin.listTopics()
    if (topics.every((name) => name.startsWith('__'))) await this.start()
    else if (topics.includes(TOPIC)) this.#is('stopped')
  }

  async start() {
    this.failure = ''
    this.#is('starting')
    try {
      if (!app.store.model.topics.has(TOPIC)) {
        const replicas = Math.min(3, app.store.model.brokers.size)
        const configEntries = Object.entries(CONFIG).map(([name, value]) => ({ name, value }))
        await app.admin.createTopics({
          topics: [{ topic: TOPIC, numPartitions: PARTITIONS, replicationFactor: replicas, configEntries }],
        })
      }
      this.#sender.start()
      this.#timer = window.setInterval(() => this.#send(), BATCH_EVERY_MS)
      this.#is('running')
      for (let number = 1; number <= MEMBERS; number++)
        this.#members.push(
          members.start({ group: GROUP, topics: [TOPIC], clientId: `barista-${number}`, sessionTimeout: 6000 }),
        )
    } catch (error) {
      this.failure = explain(error)
      await this.stop()
    }
  }

  async stop() {
    clearInterval(this.#timer)
    senders.delete(this.#sender)
    this.#kill = null
    this.#election = null
    this.#is('stopped')
    const leaving = this.#members.splice(0).map((id) => members.stop(id).then(() => members.remove(id)))
    await Promise.allSettled([this.#sender.end('stopped'), ...leaving])
  }

  /** Kills the leader of the first partition. */
  async killLeader() {
    const { leader, leaderEpoch } = this.#first()
    if (leader === null) return
    this.#kill = { id: leader, at: Date.now(), epoch: leaderEpoch }
    this.#election = null
    await this.#try(() => app.source.kill(leader))
  }

  async restart() {
    if (!this.#kill) return
    const { id } = this.#kill
    await this.#try(() => app.source.start(id))
    this.#kill = null
    this.#election = null
    this.#changed()
  }

  facts() {
    const { leader } = this.#first()
    return {
      leader,
      ...this.#counts(),
      killed: this.#kill?.id ?? null,
      election: this.#elected(),
    }
  }

  /**
   * The orders in the topic, and those that the group has read, both since the topic was created. The figures are the
   * brokers' offsets. (The clients' own counts would not agree: a consumer may get an order before the producer gets its
   * ack, and may get it again after a rebalance.) `read` is null while no commit is known.
   */
  #counts() {
    const committed = app.store.model.groups.get(GROUP)?.committed ?? {}
    let written = 0
    let read = 0
    for (const [index, partition] of app.store.sources.partitions(TOPIC).entries()) {
      const offset = committed[`${TOPIC}-${index}`] ?? 0
      read += offset
      // The coordinator's report of a commit may arrive before the leader's report of its high watermark.
      written += Math.max(endOf(partition), offset)
    }
    // After a reload the coordinator reports the commits a little later than leaders report their logs.
    return { written, read: read > 0 ? read : null }
  }

  /** The election after the kill. It is taken from the timeline, which has its time. */
  #elected() {
    if (this.#election || !this.#kill) return this.#election
    const { at, epoch } = this.#kill
    const event = app.store.timeline.find(
      (event) =>
        event.type === 'partitionChanged' &&
        event.topic === TOPIC &&
        event.partition === 0 &&
        event.elected &&
        event.leader !== null &&
        event.leader !== undefined &&
        event.leaderEpoch > epoch,
    )
    if (event?.type === 'partitionChanged' && event.leader !== undefined)
      this.#election = { leader: event.leader, epoch: event.leaderEpoch, afterMs: Math.max(0, event.at - at) }
    return this.#election
  }

  #first() {
    return app.store.sources.partitions(TOPIC)[0] ?? { leader: null, leaderEpoch: -1 }
  }

  /** The result of `producer.waiting()` if an order has waited too long for its acknowledgement, else null. */
  delay() {
    const delay = this.#sender.waiting()
    return delay && delay.ms >= PATIENCE_MS ? delay : null
  }

  async #send() {
    const order = () => {
      const guest = pick(GUESTS)
      return {
        key: guest,
        value: JSON.stringify({ order: ++this.#orders, guest, drink: pick(DRINKS), size: pick(['S', 'M', 'L']) }),
      }
    }
    await this.#sender.turn(() => Array.from({ length: BATCH_RECORDS }, order))
    if (this.state !== 'running') return
    this.failure = this.#sender.failure
    if (!app.store.paused) this.#changed()
  }

  /** @param {() => Promise<unknown>} work */
  async #try(work) {
    this.failure = ''
    try {
      await work()
    } catch (error) {
      this.failure = explain(error)
    }
    this.#changed()
  }

  /** @param {Demo['state']} state */
  #is(state) {
    this.state = state
    this.#changed()
  }

  #changed() {
    for (const listener of this.#listeners) listener()
  }
}
