// A send that waits in the backlog before it is passed to the Rust producer. It is passed in slices, so that even a
// send that is larger than `bufferMemory` fits.
import { asBytes, tagOf, typed } from '../../base/index.js'

/** @import { Message, RecordMetadata, SendOutcome } from '../../index.js' */
/** @import { Call, Slice } from '../common/packed.js' */

/** Collects the results of a send's slices, and settles the send's promise when it has them all. */
export class HeldSend {
  /** The time at which the program called `send`, by `performance.now()`. */
  calledAt = performance.now()

  /**
   * The ids of the slices that have been passed to the Rust producer.
   * @type {number[]}
   */
  ids = []

  /**
   * For the program's partitioner: the messages of all topics, as they were at the call.
   * @type {Message[]}
   */
  messages

  /** @type {Promise<RecordMetadata[]>} */
  sent

  /** @type {Map<Slice, { sent?: RecordMetadata[], outcomes?: SendOutcome[] }>} */
  #results = new Map()
  /** @type {Error | undefined} */
  #error
  /** @type {(sent: RecordMetadata[]) => void} */
  #resolve = () => {}
  /** @type {(error: Error) => void} */
  #reject = () => {}

  /**
   * @param {Call} call
   * @param {Slice[]} slices its records
   */
  constructor({ topics, ...options }, slices) {
    this.options = options
    this.slices = slices
    this.messages = options.choose ? topics.flatMap(({ messages }) => messages.map(snapshotOf)) : []
    this.sent = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
  }

  /**
   * @param {Slice} slice
   * @param {RecordMetadata[]} sent
   */
  succeed(slice, sent) {
    this.#results.set(slice, { sent })
    this.#settleIfDone()
  }

  /**
   * @param {Slice} slice
   * @param {unknown} failure
   * @param {SendOutcome[]} [outcomes] the outcomes of the slice's records
   */
  fail(slice, failure, outcomes = Array(slice.count).fill('failed')) {
    this.#error ??= typed(failure)
    this.#results.set(slice, { outcomes })
    this.#settleIfDone()
  }

  #settleIfDone() {
    if (this.#results.size < this.slices.length) return
    if (!this.#error) return this.#resolve(merged(this.slices.map((slice) => this.#results.get(slice)?.sent ?? [])))

    const success = this.options.acks === 0 ? 'unknown' : 'stored'
    const outcomes = this.slices.flatMap(
      (slice) => this.#results.get(slice)?.outcomes ?? Array(slice.count).fill(success),
    )
    // A partitioner may throw a frozen error, on which an assignment would throw.
    Reflect.set(this.#error, 'outcomes', outcomes)
    this.#reject(this.#error)
  }
}

/**
 * The first result for each partition, sorted as those of a single slice are.
 * @param {RecordMetadata[][]} results the results of each slice
 */
function merged(results) {
  if (results.length === 1) return results[0]

  const sorted = results.flat().sort(byPartition)
  return sorted.filter((result, at) => at === 0 || byPartition(sorted[at - 1], result) !== 0)
}

/**
 * @param {RecordMetadata} a
 * @param {RecordMetadata} b
 */
function byPartition(a, b) {
  if (a.topicName === b.topicName) return a.partition - b.partition
  return a.topicName < b.topicName ? -1 : 1
}

/**
 * A copy of a message that stays the same if the program reuses the message or its buffers.
 * @param {Message} message
 * @returns {Message}
 */
function snapshotOf(message) {
  // An instance of a class is not copied, because the copy would lack its private fields.
  if (Object.getPrototypeOf(Object.getPrototypeOf(message) ?? {}) !== null) return message

  const { key, value, headers } = message
  const isPlain = tagOf(headers) === 'Object' && !(Symbol.iterator in Object(headers))
  return {
    ...message,
    ...(key !== undefined && { key: copyOf(key) }),
    value: copyOf(value),
    ...(isPlain && { headers: { ...headers } }),
  }
}

/**
 * Copies a key or value that holds bytes into a Uint8Array, which is what a partitioner gets. A Buffer stays a Buffer,
 * but its own `slice` can't be used, because that does not copy.
 * @param {Message['value']} value
 */
function copyOf(value) {
  const bytes = typeof value === 'object' && asBytes(value)
  return bytes ? Uint8Array.prototype.slice.call(bytes) : value
}
