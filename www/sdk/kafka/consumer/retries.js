// What follows when a handler throws: a retry after a pause, giving the record up, or a crash.
//
// The Rust consumer keeps the pause. The batch is given back first, so other partitions go on and no rebalance waits.
import {
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  RejectError,
  messageOf,
} from '../../base/index.js'
import { postponePartition } from '../../tabmq.js'
import { Backoff, isRecoverable } from '../common/index.js'
import { placeOf } from './batches-in-flight.js'
import { EVENTS } from './events.js'

/** The errors with which a group refuses a member's offsets, and their causes. */
const REFUSALS = new Map([
  ['ILLEGAL_GENERATION', 'this consumer has lost their partition'],
  ['UNKNOWN_MEMBER_ID', 'this consumer has lost their partition'],
  ['REBALANCE_IN_PROGRESS', 'it is rebalancing'],
])
/** The pause after a dead letter that the brokers did not take, in ms. */
const DEAD_LETTER_PAUSE_MS = 1000

/**
 * @typedef {import('./in-flight-batch.js').InHand} InHand
 * @typedef {(Error & { type?: string }) | undefined} Thrown a handler may throw anything
 */
/**
 * @typedef {Object} OwedPause
 * @property {string} place
 * @property {number} offset of the failed record
 * @property {number} ms
 */

export class Retries {
  #run

  /**
   * The partitions whose handler fails, each with the offset of the failed record and the pauses between its retries.
   * @type {Map<string, { offset: number, backoff: Backoff }>}
   */
  #failing = new Map()

  /**
   * The partitions whose eachBatch has failed with records up to this offset. With `onFailure` it gets these one by
   * one.
   * @type {Map<string, number>}
   */
  #oneByOne = new Map()

  /**
   * Set when a record's last retry ends this run. The next run begins soon, and only this partition waits.
   * @type {OwedPause | undefined}
   */
  owedPause

  /** @type {OwedPause | undefined} */
  #inheritedPause

  /** @param {import('./run.js').RunContext} run */
  constructor(run) {
    this.#run = run
    this.#inheritedPause = run.parts.inheritedPause
  }

  /**
   * Begins the pause that this batch's partition owes from the last run. If so, the caller gives the batch back.
   * @param {InHand} batch
   */
  takeOwedPause(batch) {
    const owed = this.#inheritedPause
    if (owed?.place !== placeOf(batch)) return false

    this.#inheritedPause = undefined
    if (owed.offset === batch.next) this.#postpone(batch, owed.ms)
    return owed.offset === batch.next
  }

  /**
   * True while eachBatch gets single records of this batch, to find the one that fails.
   * @param {InHand} batch
   */
  isOneByOne(batch) {
    return batch.next <= (this.#oneByOne.get(placeOf(batch)) ?? -1)
  }

  /**
   * Notes that a turn has ended without an error.
   * @param {InHand} batch
   */
  succeeded(batch) {
    const place = placeOf(batch)
    if (batch.next !== this.#failing.get(place)?.offset) this.#failing.delete(place)
  }

  /**
   * Decides about the first record that is not finished. Resolves with true if the handler is to get the rest of the
   * batch at once. Otherwise the caller gives the batch back.
   * @param {InHand} batch
   * @param {Thrown} error
   */
  async failed(batch, error) {
    const { host, parts } = this.#run
    batch.tell(true)

    // `heartbeat` threw this error: another member has the partition now.
    if (batch.isRevoked && error?.type === 'REBALANCE_IN_PROGRESS') return false

    const refusal = REFUSALS.get(error?.type ?? '')
    if (refusal) {
      // The record is not at fault. After a heartbeat the consumer joins again.
      const { topic, partition } = batch
      parts.log.warn(`The group has refused offsets, because ${refusal}`, { topic, partition })
      host.heartbeat()
      this.#postpone(batch, parts.consumer.retry.initialRetryTime)
      return false
    }

    this.#log(batch, error)
    if (parts.failures.givesUp && parts.options.eachBatch && batch.count > 1) {
      this.#oneByOne.set(placeOf(batch), batch.last)
      return true
    }
    return this.#retryOrEnd(batch, error)
  }

  /**
   * Skips the first record that is not finished, as `onFailure` says. Resolves with false if it has to be read again.
   * @param {InHand} batch
   * @param {Thrown} error
   * @param {number} tries
   */
  async giveUp(batch, error, tries) {
    const { commits, parts, stopping } = this.#run
    const { topic, partition } = batch
    const [message] = batch.records()
    // Another member may get it now.
    if (!message || stopping.aborted || batch.isStale) return false

    if (!(await parts.failures.giveUp({ topic, partition, message, error, tries }))) {
      this.#postpone(batch, DEAD_LETTER_PAUSE_MS)
      return false
    }
    commits.resolve(batch, message.offset)
    await commits.commitAtThreshold()
    return true
  }

  /**
   * @param {InHand} batch
   * @param {Thrown} error
   */
  async #retryOrEnd(batch, error) {
    const { fail, member, parts, stopping } = this.#run
    const { givesUp } = parts.failures
    const backoff = this.#backoffOf(batch)
    const { isExhausted, count, pause } = backoff
    backoff.next()

    // `fetch` without a network throws a TypeError, and a send that times out an error with `retriable: false`. Neither
    // is a reason to give a record up at once.
    const isTypeError = error?.name === 'TypeError'
    const isHopeless = givesUp ? error instanceof RejectError : !isRecoverable(error) && !isTypeError
    if (!isHopeless && !isExhausted) {
      // It may be a bug of the program just as well.
      if (isTypeError && !givesUp && !stopping.aborted)
        parts.events.emit(EVENTS.CRASH, { error, groupId: parts.consumer.groupId, restart: true })
      this.#postpone(batch, pause)
      return false
    }

    if (givesUp) return this.giveUp(batch, error, count + 1)
    const ms = pause - parts.consumer.retry.initialRetryTime
    if (!isHopeless && ms > 0 && member.partitionCount > 1)
      this.owedPause = { place: placeOf(batch), offset: batch.next, ms }
    fail(
      isHopeless
        ? new KafkaJSNonRetriableError(messageOf(error), { cause: error })
        : new KafkaJSNumberOfRetriesExceeded(error, { retryCount: count, retryTime: pause }),
    )
    return false
  }

  /**
   * Each record has its own retries.
   * @param {InHand} batch
   */
  #backoffOf(batch) {
    const known = this.#failing.get(placeOf(batch))
    if (known?.offset === batch.next) return known.backoff

    const backoff = new Backoff(this.#run.parts.consumer.retry)
    this.#failing.set(placeOf(batch), { offset: batch.next, backoff })
    return backoff
  }

  /**
   * @param {InHand} batch
   * @param {number} ms
   */
  #postpone({ topic, partition }, ms) {
    postponePartition(this.#run.host, topic, partition, ms)
  }

  /**
   * @param {InHand} batch
   * @param {Thrown} error
   */
  #log({ topic, partition, next }, error) {
    if (error instanceof KafkaJSError) return
    const { log, options } = this.#run.parts
    const handler = options.eachMessage ? 'eachMessage' : 'eachBatch'
    const facts = { topic, partition, offset: String(next), stack: error?.stack, error }
    log.error(`${handler} failed: ${messageOf(error)}`, facts)
  }
}
