// The package's clients in the form that js.rs binds. Records cross as one array of bytes and one of numbers, because a
// call between wasm and JavaScript costs as much as a small record.
import { OutboxHandle } from './outbox.js'
import { Reader } from './reader.js'
import { TableHandle } from './table.js'

/** @import { Cluster, ClusterEvent, ConsumerOptions } from '../../../www/sdk/index.js' */
/** @import { MessageInput, UpstreamOptions } from '../../../www/sdk/index.js' */

/**
 * The unread items of a stream, for subscription.rs.
 * @typedef {Object} Queue
 * @property {() => object | null | undefined} take undefined while there is no item, and null at the end. It throws the
 *   error that ends the stream
 * @property {() => void} close
 */

/** The most events that a stream keeps unread. */
const EVENTS_MAX = 10_000
/** The longest time for which `close` waits for sends, in ms. */
const FLUSH_MS = 10_000

/** @param {Cluster} cluster */
export const clientsOf = (cluster) => new Clients(cluster)

class Clients {
  #cluster
  #producer
  /** @type {Set<Reader>} */
  #readers = new Set()
  /** @type {Set<Promise<unknown>>} */
  #sends = new Set()

  /** @param {Cluster} cluster */
  constructor(cluster) {
    const kafka = cluster.kafka()
    this.#cluster = cluster
    this.#producer = kafka.producer()
    this.admin = kafka.admin()
  }

  /** Why the cluster is closed; undefined while it is open. */
  get closed() {
    return this.#cluster.closed.reason
  }

  /**
   * Unpacks the records that `pack` in producer.rs has packed, and sends them.
   * @param {Uint8Array} bytes
   * @param {Float64Array} numbers
   * @param {string[]} names
   */
  async send(bytes, numbers, names) {
    let n = 0
    let at = 0
    const optional = () => (Number.isNaN(numbers[n++]) ? undefined : numbers[n - 1])
    const piece = () => (numbers[n++] < 0 ? null : bytes.subarray(at, (at += numbers[n - 1])))
    /** @type {{ topic: string, messages: MessageInput[] }[]} */
    const topicMessages = []
    while (n < numbers.length) {
      // The records keep their order across topics, because an error's `outcomes` follows it.
      const topic = names[numbers[n++]]
      if (topicMessages.at(-1)?.topic !== topic) topicMessages.push({ topic, messages: [] })
      const { messages } = topicMessages[topicMessages.length - 1]
      /** @type {MessageInput} */
      const message = { partition: optional(), timestamp: optional(), key: piece(), value: piece() }
      const length = numbers[n++]
      if (length > 0)
        message.headers = Array.from({ length }, () => /** @type {const} */ ([names[numbers[n++]], piece()]))
      messages.push(message)
    }
    const sent = await this.#track(this.#producer.sendBatch({ topicMessages }))
    return sent.map(({ topicName, partition, baseOffset }) => ({
      topic: topicName,
      partition,
      offset: Number(baseOffset ?? -1),
    }))
  }

  /**
   * Makes `close` wait for a send.
   * @template T
   * @param {Promise<T>} sending
   */
  #track(sending) {
    this.#sends.add(sending)
    return sending.finally(() => this.#sends.delete(sending))
  }

  /** @param {string} topic */
  table(topic) {
    return new TableHandle(this.#cluster, topic, (write) => this.#track(write))
  }

  /** @param {UpstreamOptions} options */
  outbox(options) {
    return new OutboxHandle(this.#cluster, options)
  }

  /**
   * @param {ConsumerOptions} options
   * @param {() => void} wake
   */
  reader(options, wake) {
    const reader = new Reader(this.#cluster, this.admin, options, wake, () => this.#readers.delete(reader))
    this.#readers.add(reader)
    return reader
  }

  /**
   * @param {() => void} wake
   * @returns {Queue}
   */
  events(wake) {
    /** @type {ClusterEvent[]} */
    const events = []
    const { closed } = this.#cluster
    const unlisten = this.#cluster.on('event', (event) => {
      if (events.push(event) > EVENTS_MAX) events.shift()
      wake()
    })
    // The package's first listener gets the earlier events at once.
    events.length = 0
    closed.addEventListener('abort', wake)
    return {
      take: () => events.shift() ?? (closed.aborted ? null : undefined),
      close() {
        unlisten()
        closed.removeEventListener('abort', wake)
      },
    }
  }

  /** @param {'close' | 'destroy'} how */
  async end(how) {
    for (const reader of this.#readers) reader.abandon()
    if (how === 'close' && this.#sends.size > 0)
      await new Promise((resolve) => {
        const timer = setTimeout(resolve, FLUSH_MS)
        Promise.allSettled(this.#sends).then(() => resolve(clearTimeout(timer)))
      })
    await this.#cluster[how]()
  }
}
