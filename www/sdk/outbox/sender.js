// Calls the program's `send` function for the records that are due, and acts on its results.
import { KafkaJSError, KafkaJSTimeout, TabmqOptionError, isRejection, timeSlice } from '../base/index.js'
import { Network, isOffline, judge } from '../delivery/index.js'
import { asking, nextTask, sleep } from '../platform/index.js'
import { nameOf } from './letters.js'
import { Mixer } from './mixer.js'
import { copyOf } from './records.js'
import { POLICY, backoffMs } from './request.js'
import { Scheduler } from './scheduler.js'

/** How long a stop waits for running requests, in ms. It can't wait for their end, because one may await the stop. */
const STOP_MS = 2000
/** A request that takes this many ms to fail has held up the other keys, just like one that times out. */
const SLOW_FAILURE_MS = 1000

/**
 * @typedef {import('../index.js').KafkaMessage} KafkaMessage
 * @typedef {import('./undelivered.js').Share} Share
 * @typedef {import('./undelivered.js').Undelivered} Undelivered
 */

/**
 * What the sender needs of its outbox.
 * @typedef {object} Parts
 * @property {import('./options.js').Options} options
 * @property {import('./partitions.js').Partitions} partitions
 * @property {import('./failures.js').Failures} failures
 * @property {import('./hold.js').Hold} hold
 * @property {import('../kafka/common/logger.js').Logger} log
 * @property {AbortSignal} signal aborted when the outbox stops
 * @property {() => void} changed is called when the counts may have changed
 * @property {(count: 'delivered' | 'deadLetters', records: number) => void} counted
 * @property {(error: Error | null) => void} showError
 * @property {(error: Error) => void} crash
 */

/** Sends the records of the partitions that this tab has. */
export class Sender {
  #parts
  #scheduler
  #network
  /** @type {WeakMap<Undelivered, Mixer>} */
  #mixers = new WeakMap()
  #isDispatchDue = false
  /** A late request is given back instead of waiting, so in the shared slice a busy consumer would starve it. */
  #isSliceUsedUp = timeSlice()
  /** @type {Set<Promise<void>>} */
  #sending = new Set()
  /** @type {Set<AbortController>} */
  #requests = new Set()
  /** How often the pauses were ended early. */
  #wakes = 0

  /**
   * The message of the last request's error, if it has failed.
   * @type {string | undefined}
   */
  #lastMessage

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts
    this.#scheduler = new Scheduler(parts.options.concurrency)
    this.#network = new Network(() => isOffline() || this.wake())
    parts.signal.addEventListener('abort', () => {
      for (const undelivered of parts.partitions.own.values()) undelivered.wake()
      this.#network.close()
    })
  }

  /** For a stop. Resolves when the requests that have begun are done, or were aborted for taking too long. */
  async finished() {
    const done = new AbortController()
    const sending = Promise.all(this.#sending).finally(() => done.abort())
    await sleep(STOP_MS, done.signal)
    for (const request of this.#requests) request.abort(this.#parts.signal.reason)
    await sending
  }

  /** Ends the outbox's own pauses. */
  wake() {
    this.#wakes++
    for (const undelivered of this.#parts.partitions.own.values()) undelivered.wake()
    this.schedule()
  }

  /** Sends what may be sent, in a later task. */
  schedule = () => {
    this.#parts.changed()
    if (this.#isDispatchDue) return

    this.#isDispatchDue = true
    nextTask(() => {
      this.#isDispatchDue = false
      this.#dispatch()
    })
  }

  #dispatch() {
    const { options, partitions, hold, signal } = this.#parts
    /** @type {Map<Undelivered, Promise<boolean>>} */
    const confirmations = new Map()
    while (!signal.aborted && !hold.current) {
      const request = this.#scheduler.acquire(partitions.ready)
      if (!request) return

      const { undelivered, keyQueue } = request
      const shares = this.#mixerOf(undelivered)?.fill(keyQueue) ?? [undelivered.next(keyQueue, options.maxRecords)]
      for (const share of shares) share.keyQueue.isBusy = true
      const confirmed = confirmations.get(undelivered) ?? partitions.confirm(undelivered)
      confirmations.set(undelivered, confirmed)
      const sending = this.#deliver(undelivered, shares, confirmed).finally(() => {
        for (const share of shares) share.keyQueue.isBusy = false
        this.#scheduler.release(request)
        this.#sending.delete(sending)
        partitions.save(undelivered)
        this.schedule()
      })
      this.#sending.add(sending)
    }
  }

  /**
   * Undefined without `mixKeys`.
   * @param {Undelivered} undelivered
   */
  #mixerOf(undelivered) {
    const { mixKeys, maxRecords } = this.#parts.options
    if (mixKeys && !this.#mixers.has(undelivered)) this.#mixers.set(undelivered, new Mixer(undelivered, maxRecords))
    return this.#mixers.get(undelivered)
  }

  /**
   * Makes one request.
   * @param {Undelivered} undelivered
   * @param {Share[]} shares
   * @param {Promise<boolean>} confirmed true if the brokers still have the records
   */
  async #deliver(undelivered, shares, confirmed) {
    const { failures, options, hold, signal, counted, showError, crash } = this.#parts
    const records = shares.flatMap((share) => share.records)
    const letters = records.flatMap((record) => undelivered.letterOf(record) ?? [])
    const check = () => (letters.length > 0 ? this.#mayResend(undelivered, shares) : confirmed)
    // Otherwise the records are due again, if they still exist.
    const maySend = await asking(check, signal).catch(() => false)
    if (!maySend || signal.aborted || hold.current || this.#isSliceUsedUp()) return

    const wakes = this.#wakes
    const wasOffline = this.#network.track()
    const startedAt = performance.now()
    const verdict = await this.#send(undelivered, records)
    if (undelivered.left.aborted) return

    if (verdict === 'accepted') {
      const accepting = letters.map((letter) => failures.decisions.decide(letter, 'accept'))
      if (letters.length > 0 && !(await this.#succeeds(Promise.all(accepting)))) return this.#pause(undelivered, shares)
      for (const { keyQueue, records } of shares) undelivered.finish(keyQueue, records.length)
      this.#mixerOf(undelivered)?.accepted(records.length)
      counted('delivered', records.length)
      this.#lastMessage = undefined
      showError(null)
    } else if (verdict === 'unknown') {
      // The request may have worked, so a retry could repeat it for ever.
      undelivered.failed(records)
      const stopped = `The outbox of '${options.topic}' has stopped, and keeps its records`
      crash(new TabmqOptionError('send', `must return the server's response, or true. ${stopped}`))
    } else {
      const { error, isAnswer, waitMs = 0 } = verdict
      // The stop may have caused it, which must cost the records no try.
      if (signal.aborted && !isAnswer && !isRejection(error)) return
      if (error instanceof KafkaJSTimeout || performance.now() - startedAt >= SLOW_FAILURE_MS) this.#scheduler.stalled()
      const isFirstFailure = !shares[0].keyQueue.hasFailed
      const isOfflineFailure = wasOffline() && !isAnswer && !isRejection(error)
      for (const { keyQueue } of shares) {
        keyQueue.hasFailed = true
        if (isOfflineFailure) keyQueue.misses++
      }
      if (!isOfflineFailure) undelivered.failed(records)
      if (!isOfflineFailure && waitMs === 0) this.#mixerOf(undelivered)?.narrow(shares)
      hold.extend(waitMs)

      const mustPause = await this.#handleFailure(undelivered, shares[0].keyQueue, records, error)
      // If the pauses were ended while this request ran, the network or the login may have recovered, so it is retried
      // at once.
      if (mustPause && wakes === this.#wakes) this.#pause(undelivered, shares, isFirstFailure)
    }
  }

  /**
   * The last check before a dead letter is sent again. Resolves with false if the request must be put together anew.
   * @param {Undelivered} undelivered
   * @param {Share[]} shares
   */
  async #mayResend(undelivered, shares) {
    const { failures, partitions } = this.#parts
    if (!(await this.#succeeds(failures.refresh()))) return void this.#pause(undelivered, shares)
    const hasWithdrawn = shares.map(({ keyQueue }) =>
      undelivered.withdraw(keyQueue, (one) => !failures.isRetrying(one)),
    )
    // Any other records of the request may have been deleted meanwhile.
    return !hasWithdrawn.includes(true) && partitions.confirm(undelivered)
  }

  /**
   * Awaits a request about the dead letters. Resolves with false if it fails.
   * @param {Promise<unknown>} request
   */
  async #succeeds(request) {
    try {
      await request
      return true
    } catch (error) {
      if (!this.#parts.signal.aborted)
        this.#parts.log.error(`A dead letter was not read or written: ${error.message}`, { error })
      return false
    }
  }

  /**
   * @param {Undelivered} undelivered
   * @param {Share[]} shares
   */
  #pause(undelivered, shares, isFirstFailure = false) {
    if (this.#parts.signal.aborted || undelivered.left.aborted) return
    const [{ keyQueue, records }] = shares
    const { retry } = this.#parts.options
    const isAlone = shares.length === 1 && records.length === 1
    const mixer = this.#mixerOf(undelivered)
    for (const share of shares) share.keyQueue.hasFailed = true
    if (!mixer || isAlone)
      keyQueue.pause(backoffMs(retry, undelivered.triesOf(records[0]) + keyQueue.misses), this.schedule)
    // With a limit of retries, each record needs its own tries to reach it.
    if (!isAlone || retry.retries === undefined)
      mixer?.pause(isFirstFailure, (pauses) => backoffMs(retry, pauses), this.schedule)
  }

  /**
   * Reports a failure, and gives a record up if it must. Resolves with true if the keys must pause.
   * @param {Undelivered} undelivered
   * @param {import('./undelivered.js').KeyQueue} keyQueue that of the first record
   * @param {KafkaMessage[]} records
   * @param {Error} error
   */
  async #handleFailure(undelivered, keyQueue, records, error) {
    const { options, partitions, failures, log, showError, counted } = this.#parts
    const { partition } = undelivered
    const [record] = records
    const tries = undelivered.triesOf(record)
    const details = { topic: options.topic, partition, offset: record.offset, records: records.length, tries, error }
    // A repeated error is logged as info, so that a server that is down causes only one warning.
    const isRepeated = this.#lastMessage === error.message
    log[isRepeated ? 'info' : 'warn'](`Not sent: ${error.message}`, details)
    this.#lastMessage = error.message
    showError(error)

    const isRefused = isRejection(error)
    // A refused request is retried at once in smaller parts, to find the record that the server refuses.
    if (records.length > 1) return !isRefused
    if (!isRefused && tries <= (options.retry.retries ?? Infinity)) return true

    // A dead letter would bring back a record that was deleted during its request.
    if (!(await partitions.confirm(undelivered))) return false
    const letter = undelivered.letterOf(record)
    const storing = letter
      ? failures.refuse(letter, { tries, error })
      : failures.add(undelivered, record, { tries, error })
    if (!(await this.#succeeds(storing))) return true
    log.warn(`A record is a dead letter now: ${error.message}`, details)
    // The record counts as waiting until it counts as failed.
    await this.#succeeds(failures.refresh())
    undelivered.finish(keyQueue, 1)
    counted('deadLetters', 1)
    return false
  }

  /**
   * Calls the program's function, and judges its result.
   * @param {Undelivered} undelivered
   * @param {KafkaMessage[]} records
   * @returns {Promise<import('../delivery/answer.js').Verdict>}
   */
  async #send(undelivered, records) {
    const { send, timeout, topic } = this.#parts.options
    const ending = new AbortController()
    const { signal } = ending
    const end = () => ending.abort(new KafkaJSError('Another tab sends these records, or they were deleted'))
    const timer = setTimeout(
      () => ending.abort(new KafkaJSTimeout(`The server did not answer within ${timeout} ms`)),
      timeout,
    )
    undelivered.left.addEventListener('abort', end)
    this.#requests.add(ending)

    const copies = records.map((record) => ({
      // `send` may change or transfer the bytes, and a retry needs the original ones.
      ...copyOf(record),
      id:
        this.#parts.failures.idPrefix + nameOf(topic, (undelivered.letterOf(record) ?? undelivered).partition, record),
      topic,
      tries: undelivered.triesOf(record),
    }))
    try {
      return await asking(() => judge(() => send(copies, { signal }), POLICY), signal)
    } catch (error) {
      return { error }
    } finally {
      clearTimeout(timer)
      this.#requests.delete(ending)
      undelivered.left.removeEventListener('abort', end)
    }
  }
}
