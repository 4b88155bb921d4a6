// A generator in its worker: producers that send records at a given rate.
import { Latencies, plain } from './figures.js'
import { keysOf } from './keys.js'
import { note } from './outgoing.js'
import { withReceipts } from '../source/receipts.js'
import { Meter } from '../state/meter.js'

const TICK_MS = 20
const FIGURES_EVERY_MS = 250
/**
 * The time that a generator may fall behind and still catch up, in ms. Further records are skipped, and the page shows
 * how many.
 */
const BACKLOG_MS = 1000
/**
 * The most records that may wait for their acks, as time at the requested rate. If more wait, the brokers are too slow.
 */
const IN_FLIGHT_MS = 2000
const IN_FLIGHT_MIN = 1000
const IN_FLIGHT_BYTES_MAX = 24 << 20
/** The most records in one send. A longer send would delay the figures. */
const SEND_RECORDS_MAX = 2000
/** The most latencies in one message. */
const TOLD_MAX = 100
/** A wait for an ack that takes longer than this is reported with its reason, in ms. */
const WAIT_TOLD_MS = 2000
const FILLER = 'the quick brown fox jumps over the lazy dog; '

export class Generator {
  #spec
  #tell
  #nextKey
  #utf8 = new TextEncoder()
  #filler
  /** @type {any[]} */ #producers
  #turn = 0
  #started = performance.now()
  /** @type {any} */ #timer = 0
  /** @type {any} */ #figuresTimer = 0
  /** When the rate was set, in ms since the start, and the records that were due until then. */
  #paced = { at: 0, due: 0 }
  #made = 0
  #skipped = 0
  #inFlight = 0
  #sent = 0
  #acked = 0
  #failed = 0
  #rate = new Meter()
  #latencies = new Latencies()
  /** The latencies of the sends since the last report, for the page's histogram. @type {number[]} */ #took = []
  /** @type {any} */ #error = null
  #ending = false
  /** @type {Set<Promise<void>>} */ #sends = new Set()

  /**
   * @param {{ kafka: (options: any) => any }} client @param {import('./generators.js').GeneratorSpec} spec
   * @param {(message: any) => void} tell @param {number[]} sizes the numbers of partitions that the topic has had
   */
  constructor(client, spec, tell, sizes) {
    this.#spec = spec
    this.#tell = tell
    this.#nextKey = keysOf(spec.distribution, spec.keys)
    this.#filler = FILLER.repeat(Math.ceil(spec.size / FILLER.length))
    const { idempotent, linger, batchSize } = spec
    this.#producers = Array.from({ length: spec.producers }, (_, index) =>
      client.kafka({ clientId: `${spec.clientId}-${index + 1}` }).producer({ idempotent, linger, batchSize }),
    ).map((producer) => withReceipts(producer, note, () => sizes))
  }

  start() {
    this.#started = performance.now()
    this.#timer = setInterval(() => this.#tick(), TICK_MS)
    this.#figuresTimer = setInterval(() => this.#figures(), FIGURES_EVERY_MS)
    this.#figures()
  }

  /** Resolves when all sends have ended. */
  async stop() {
    if (this.#ending) return
    this.#ending = true
    clearInterval(this.#timer)
    await Promise.allSettled(this.#producers.map((producer) => producer.disconnect()))
    // The last figures must count every send.
    await Promise.all(this.#sends)
    clearInterval(this.#figuresTimer)
    this.#figures()
    this.#tell({ type: 'ended' })
  }

  /** @param {number} rate records a second */
  pace(rate) {
    this.#spec = { ...this.#spec, rate }
    this.#paced = { at: performance.now() - this.#started, due: this.#made + this.#skipped }
  }

  #tick() {
    const { rate, count, size } = this.#spec
    const elapsed = performance.now() - this.#started
    let due = this.#paced.due + Math.floor((rate * (elapsed - this.#paced.at)) / 1000) - this.#made - this.#skipped
    const late = due - Math.ceil((rate * BACKLOG_MS) / 1000)
    if (late > 0) {
      this.#skipped += late
      due -= late
    }
    if (count) due = Math.min(due, count - this.#made)
    const room =
      Math.min(Math.max(IN_FLIGHT_MIN, (rate * IN_FLIGHT_MS) / 1000), IN_FLIGHT_BYTES_MAX / Math.max(size, 1)) -
      this.#inFlight
    due = Math.min(due, Math.max(0, Math.floor(room)))
    while (due > 0) {
      // The records of a tick are divided, so that each producer sends some of them.
      const each = Math.min(SEND_RECORDS_MAX, Math.max(1, Math.ceil(due / this.#producers.length)), due)
      const send = this.#send(this.#producers[this.#turn++ % this.#producers.length], each)
      this.#sends.add(send)
      send.finally(() => this.#sends.delete(send))
      due -= each
    }
    if (count && this.#made >= count && this.#inFlight === 0) this.stop()
  }

  /** @param {any} producer @param {number} records */
  async #send(producer, records) {
    const { topic, acks, compression } = this.#spec
    const messages = Array.from({ length: records }, (_, index) => this.#record(this.#made + index + 1))
    this.#made += records
    this.#sent += records
    this.#inFlight += records
    const began = performance.now()
    try {
      await producer.sendBatch({ topicMessages: [{ topic, messages }], acks, compression })
      const now = performance.now()
      this.#rate.add(now, records)
      this.#error = null
      // With acks=0 it is unknown whether a record was written.
      if (acks !== 0) {
        this.#acked += records
        this.#latencies.add(now, now - began)
        if (this.#took.length < TOLD_MAX) this.#took.push(now - began)
      }
    } catch (error) {
      this.#failed += records
      this.#error = plain(error)
    }
    this.#inFlight -= records
  }

  /** @param {number} n */
  #record(n) {
    const { size } = this.#spec
    const head = `{"n":${n},"at":${Date.now()},"text":"`
    const room = size - head.length - 2
    return {
      key: this.#nextKey(),
      value: this.#utf8.encode(room > 0 ? `${head}${this.#filler.slice(0, room)}"}` : `${head}"}`),
    }
  }

  #longestWait() {
    const waits = this.#producers.map((producer) => producer.waiting()).filter((wait) => wait?.ms >= WAIT_TOLD_MS)
    return waits.sort((a, b) => b.ms - a.ms)[0] ?? null
  }

  #figures() {
    const now = performance.now()
    const [median, high] = this.#latencies.percentiles(now, [0.5, 0.99])
    const took = this.#took
    this.#took = []
    this.#tell({
      type: 'figures',
      took,
      figures: {
        sent: this.#sent,
        acked: this.#acked,
        failed: this.#failed,
        inFlight: this.#inFlight,
        perSecond: this.#rate.perSecond(now),
        medianMs: median,
        highMs: high,
        seconds: (now - this.#started) / 1000,
        skipped: this.#skipped,
        error: this.#error,
        waiting: this.#longestWait(),
      },
    })
  }
}
