// The queue of sends that can't be passed to the Rust producer yet, because `bufferMemory` is full or because a custom
// partitioner needs the topic's metadata. A send waits here in slices (held-send.js). They stay in order within each
// topic, and a topic that has to wait holds up no other.
import { coded } from '../../base/index.js'
import { choosePartitions } from '../common/index.js'

/** @import { PartitionMetadata } from '../../index.js' */
/** @import { Slice } from '../common/packed.js' */
/** @import { HeldSend } from './held-send.js' */

const NOT_SENT = coded('notSent', 'Not sent in time.')

/** The waiting slices of one producer, by topic. */
export class Backlog {
  /**
   * The slices that wait only for room in the buffer, by topic, oldest first. A topic without any has no entry.
   * @type {Map<string, Map<Slice, HeldSend>>}
   */
  ready = new Map()

  /**
   * The slices that wait for a lookup of their topic's partitions.
   * @type {Map<string, Map<Slice, HeldSend>>}
   */
  #unpartitioned = new Map()

  #partitionsOf
  #changed

  /**
   * @param {(topic: string) => Promise<PartitionMetadata[]>} partitionsOf
   * @param {() => void} changed called when slices have become ready, or have failed
   */
  constructor(partitionsOf, changed) {
    this.#partitionsOf = partitionsOf
    this.#changed = changed
  }

  get isEmpty() {
    return this.#all().every((slices) => slices.size === 0)
  }

  /**
   * Queues the slices of a send. Those that are still here after the timeout fail.
   * @param {HeldSend} send
   * @param {number} timeout in ms
   */
  add(send, timeout) {
    const timer = setTimeout(() => this.fail(send, { kind: 'timeout', coded: NOT_SENT, retriable: true }), timeout)
    const stopTimer = () => clearTimeout(timer)
    send.sent.then(stopTimer, stopTimer)

    for (const slice of send.slices) {
      if (send.options.choose) this.#awaitingLookUp(slice.topic).set(slice, send)
      else this.#addReady(slice, send)
    }
    if (!send.options.choose) this.#changed()
  }

  /**
   * Fails the slices of a send that are still here.
   * @param {HeldSend} send
   * @param {unknown} failure
   */
  fail(send, failure) {
    this.#drop(send, failure)
    this.#changed()
  }

  /** @param {object} failure in the form of the Rust client's failures, so that each send gets an error of its own */
  failAll(failure) {
    for (const slices of this.#all()) {
      for (const [slice, send] of slices) send.fail(slice, failure)
      slices.clear()
    }
    this.ready.clear()
    this.#changed()
  }

  /**
   * Removes a slice from `ready`. Returns false if it was not there.
   * @param {Slice} slice
   */
  take(slice) {
    const slices = this.ready.get(slice.topic)
    const wasReady = slices?.delete(slice) ?? false
    if (slices?.size === 0) this.ready.delete(slice.topic)
    return wasReady
  }

  /** The slice that has waited longest for metadata, in the form of `Producer.waiting`. */
  delay() {
    const oldestByTopic = [...this.#unpartitioned].flatMap(([topic, [first]]) =>
      first ? [{ topic, partition: null, ms: Math.floor(performance.now() - first[1].calledAt), error: null }] : [],
    )
    return oldestByTopic.sort((a, b) => b.ms - a.ms)[0] ?? null
  }

  #all() {
    return [...this.ready.values(), ...this.#unpartitioned.values()]
  }

  /**
   * @param {Slice} slice
   * @param {HeldSend} send
   */
  #addReady(slice, send) {
    const slices = this.ready.get(slice.topic) ?? new Map()
    this.ready.set(slice.topic, slices.set(slice, send))
  }

  /**
   * @param {HeldSend} send
   * @param {unknown} failure
   */
  #drop(send, failure) {
    for (const slice of send.slices) {
      if (this.take(slice) || this.#unpartitioned.get(slice.topic)?.delete(slice)) send.fail(slice, failure)
    }
  }

  /**
   * The slices that wait for the lookup of a topic's partitions. Starts that lookup unless it is running.
   * @param {string} topic
   */
  #awaitingLookUp(topic) {
    const running = this.#unpartitioned.get(topic)
    if (running) return running

    /** @type {Map<Slice, HeldSend>} */
    const slices = new Map()
    this.#unpartitioned.set(topic, slices)
    this.#lookUp(topic, slices)
    return slices
  }

  /**
   * @param {string} topic
   * @param {Map<Slice, HeldSend>} slices
   */
  async #lookUp(topic, slices) {
    do {
      try {
        this.#partition(slices, await this.#partitionsOf(topic))
      } catch (failure) {
        // The lookup is repeated, because each send has a timeout of its own that removes its slices.
        if (Object(failure).kind === 'timeout') continue
        for (const [slice, send] of slices) send.fail(slice, failure)
        slices.clear()
      }
    } while (slices.size > 0)

    this.#unpartitioned.delete(topic)
    this.#changed()
  }

  /**
   * Calls the program's partitioner for each record. If it throws, the waiting slices of that send fail.
   * @param {Map<Slice, HeldSend>} slices
   * @param {PartitionMetadata[]} partitionMetadata
   */
  #partition(slices, partitionMetadata) {
    for (const [slice, send] of slices) {
      const { topic, first } = slice
      try {
        choosePartitions(slice, (at) =>
          send.options.choose?.({ topic, partitionMetadata, message: send.messages[first + at] }),
        )
        slices.delete(slice)
        this.#addReady(slice, send)
      } catch (error) {
        this.#drop(send, error)
      }
    }
  }
}
