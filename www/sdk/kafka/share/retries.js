// The records whose handler has thrown. A release would use up one of a record's few deliveries, so the member keeps
// its lock, which the Rust client renews, and tries the record again after a pause.
import { KafkaJSNonRetriableError, KafkaJSNumberOfRetriesExceeded, messageOf } from '../../base/index.js'
import { sleep } from '../../platform/index.js'
import { Backoff } from '../common/index.js'
import { SHARE_EVENTS as EVENTS, mayRestart } from '../consumer/index.js'

/** So many new records that fail in a row are taken for an outage. */
const OUTAGE_RECORDS = 100

/** @typedef {import('./run.js').Delivery} Delivery */

/**
 * How a record has failed in its current delivery.
 * @typedef {object} Failed
 * @property {unknown} error what the handler has thrown last
 * @property {Backoff} backoff its `count` is the number of failed attempts
 */

/** Times the retries of one run. */
export class ShareRetries {
  #parts
  #onDue
  #fail
  /** @type {Map<Delivery, ReturnType<typeof setTimeout>>} */
  #pausing = new Map()
  /** @type {Delivery[]} */
  #due = []
  #failedInRow = 0
  #ending = new AbortController()

  /**
   * @param {import('./run.js').ShareRunParts} parts
   * @param {() => void} onDue called when a record's pause has ended
   * @param {(error: Error) => void} fail ends the run
   */
  constructor(parts, onDue, fail) {
    this.#parts = parts
    this.#onDue = onDue
    this.#fail = fail
  }

  get hasDue() {
    return this.#due.length > 0
  }

  /** True if a new record has failed, and no handler has ended otherwise since. */
  get isFailing() {
    return this.#failedInRow > 0
  }

  /** True while the handler seems to fail for every record. */
  get isOutage() {
    return this.#failedInRow >= OUTAGE_RECORDS
  }

  /** Slows the fetches down in an outage: on Kafka, a stop costs each record that this member holds a delivery. */
  pauseFetching() {
    return sleep(this.#parts.retry.initialRetryTime, this.#ending.signal)
  }

  /** Notes that a handler has decided about its record. */
  settled() {
    this.#failedInRow = 0
  }

  /**
   * Begins the pause of a record whose handler has thrown.
   * @param {Delivery} record
   * @param {unknown} error
   */
  add(record, error) {
    const { retry } = this.#parts
    if (!record.failed) this.#failedInRow++
    const backoff = record.failed?.backoff ?? new Backoff(retry)
    const { count, pause } = backoff
    backoff.next()
    record.failed = { error, backoff }

    const timer = setTimeout(() => {
      this.#pausing.delete(record)
      this.#due.push(record)
      this.#onDue()
    }, pause)
    this.#pausing.set(record, timer)

    if (backoff.count % (retry.retries + 1) === 0)
      void this.#reportCrash(record, new KafkaJSNumberOfRetriesExceeded(error, { retryCount: count, retryTime: pause }))
  }

  /** Removes and returns the records whose pause has ended. */
  takeDue() {
    return this.#due.splice(0)
  }

  /** Ends all pauses, and returns the records that were to be retried. */
  end() {
    this.#ending.abort()
    const records = [...this.takeDue(), ...this.#pausing.keys()]
    this.#pausing.forEach((timer) => clearTimeout(timer))
    this.#pausing.clear()
    return records
  }

  /**
   * After the last retry, a consumer joins its group again and begins new retries. A share consumer reports the same
   * crash, but stays in its group, because on Kafka leaving costs each of its records a delivery. Its pauses go on
   * growing, because it may be retrying thousands of records.
   * @param {Delivery} record
   * @param {Error} error
   */
  async #reportCrash({ failed }, error) {
    const { consumer, events, log, retry } = this.#parts
    if (await mayRestart(retry.restartOnFailure, error, log))
      events.emit(EVENTS.CRASH, { error, groupId: consumer.groupId, restart: true })
    else this.#fail(new KafkaJSNonRetriableError(messageOf(failed?.error), { cause: failed?.error }))
  }
}
