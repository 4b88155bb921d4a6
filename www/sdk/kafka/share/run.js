// One run of a share consumer, from `run` to `stop`. It passes single records to the handler. When the handler has
// ended, the Rust client acknowledges the record; until then it extends the record's lock. If the handler throws, the
// record stays locked for a retry (retries.js). Without a handler a loop gets the records, and the program acknowledges
// them itself.
import { ShareConsumerHost } from '../../tabmq.js'
import {
  KafkaJSNonRetriableError,
  RejectError,
  TabmqOptionError,
  breakIfDue,
  coded,
  groupError,
  messageOf,
  refuseOptions,
  staggered,
  typed,
} from '../../base/index.js'
import { asking, endWith, whileOpen, within } from '../../platform/index.js'
import { unpack } from '../common/index.js'
import { SHARE_EVENTS as EVENTS, decoded, startedLate, stoppedEarly } from '../consumer/index.js'
import { AcceptBatcher } from './accepts.js'
import { ShareFailures } from './failures.js'
import { Pace } from './fetch-size.js'
import { ShareRetries } from './retries.js'
import { beginAtEarliest, startOffsetsKnown } from './start-offsets.js'

/** How long one poll waits for records, in ms. */
const POLL_MS = 1000
/** After this many ms, records that were reserved for a fast handler and still wait are left to other members. */
const RESERVED_MS = 5000
/**
 * Fast handlers are timed together, up to this many: in a browser, reading the clock costs as much as all other work
 * for a record.
 */
const STRIDE_MAX = 32
/** The acknowledgement types, with their numbers in Kafka's protocol. */
const ACCEPT = 1
const RELEASE = 2
const REJECT = 3
const RENEW = 4
/** A release that tabmq's brokers do not count as a delivery. Kafka gets a plain release. */
const RELEASE_UNCOUNTED = 5
const TYPES = { accept: ACCEPT, release: RELEASE, reject: REJECT, renew: RENEW }
/** A hidden property that identifies a loop's message, also when the program passes a reactive proxy of it. */
const RECEIPT = Symbol('receipt')

/**
 * What a run needs of its share consumer.
 * @typedef {Object} ShareRunParts
 * @property {import('../kafka.js').Shared} shared
 * @property {import('./share-consumer.js').ShareOptions} consumer
 * @property {import('./share-consumer.js').ShareRunOptions} options
 * @property {ReturnType<typeof import('../common/retry.js').retryOptions>} retry
 * @property {import('../consumer/handlers.js').Handlers} handlers
 * @property {string[]} topics
 * @property {boolean} fromBeginning
 * @property {import('../common/logger.js').Logger} log
 * @property {import('../common/client-events.js').ClientEvents} events
 * @property {(error: Error) => void} crashed called when the consumer can't continue
 */

/**
 * @typedef {{ topic: string, partition: number, message: any, deliveryCount: number, delivery: number,
 *   failed?: import('./retries.js').Failed }} Delivery
 * `delivery`: its number in the Rust client
 */

/** Polls the Rust share consumer, and passes each record to the program. */
export class ShareRun {
  #parts
  #host
  #isStopping = false
  #memberId = ''
  #pace = new Pace()
  /** @type {Delivery[]} Records that wait for the handler. A call into wasm for each would take most of the time. */
  #waiting = []
  /** @type {any} Why the run has ended by itself. */
  #failure
  /** @type {Map<symbol, Delivery>} The messages that a loop has received and not acknowledged. */
  #unacknowledged = new Map()
  /** The number of handlers that have not ended. */
  #runningHandlers = 0
  #failures
  #retries
  #accepts
  /** The number of the last delivery that a poll has returned. */
  #lastDelivery = -1
  /** @type {Map<string, number>} For each topic that was deleted or emptied, `#lastDelivery` at that time. */
  #deletedUpTo = new Map()
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #releaseTimer
  /** Tells `#consume` that a handler is free, a poll has ended, or a retry is due. */
  #wake = () => {}
  /** @type {{ resolve: () => void, reject: (error: Error) => void } | null} */
  #joining = null
  #unlisten
  #unwatchPageHide
  #unwatch
  /** Leaves the group when the page is closed, as a consumer does (kafka/consumer/run.js). */
  #onPageHide = (/** @type {any} */ { persisted }) => {
    if (persisted || !this.#parts.shared.brokersStay()) return
    this.#accepts.flush()
    this.#host.depart()
  }

  /** @param {ShareRunParts} parts */
  constructor(parts) {
    this.#parts = parts
    this.#failures = new ShareFailures(parts)
    this.#retries = new ShareRetries(
      parts,
      () => this.#wake(),
      (error) => this.#fail(error),
    )
    const { shared, consumer } = parts
    this.#host = new ShareConsumerHost(
      shared.client,
      {
        groupId: consumer.groupId,
        maxWaitMs: consumer.maxWaitTimeInMs,
        createTopics: consumer.allowAutoTopicCreation,
        extendsLocks: Boolean(parts.options.eachMessage),
      },
      shared.connect,
      (/** @type {string} */ type, /** @type {any} */ payload) => this.#handleEvent(type, payload),
    )
    this.#accepts = new AcceptBatcher(this.#host)
    this.#unwatchPageHide = whileOpen(this.#onPageHide)
    this.#unlisten = endWith(shared.closed, {
      end: (reason) => {
        this.#host.end(reason)
        // An abandoned iterator never stops its run.
        this.#unwatchPageHide()
        this.#waiting = []
        this.#retries.end()
        this.#joining?.reject(typed({ kind: 'closed', message: reason }))
      },
    })
    this.#unwatch = shared.watch?.(({ type, group, topic, partition, count, reason }) => {
      if (type === 'topicDeleted' || type === 'topicEmptied') this.#deletedUpTo.set(topic, this.#lastDelivery)
      if (type === 'deadLettersLost' && group === consumer.groupId)
        parts.log.error(`Dead letters are lost: ${reason}`, { topic, partition, count })
    })
  }

  /**
   * Joins the group. Resolves with the first assignment.
   * @param {number} timeoutMs how long to wait for it
   */
  async start(timeoutMs) {
    const { groupId } = this.#parts.consumer
    if (this.#parts.fromBeginning) await beginAtEarliest(this.#parts.shared, groupId)
    if (!this.#isStopping) await asking(() => this.#host.subscribe(this.#parts.topics))
    if (!this.#isStopping) await asking(() => this.#host.start())
    if (this.#isStopping) throw this.#failure ?? stoppedEarly()

    const joined = new Promise((resolve, reject) => {
      this.#joining = { resolve: () => resolve(undefined), reject }
    })
    if (this.#parts.options.eachMessage) this.#consume()

    const timeoutError = () =>
      startedLate(
        coded('notJoined', "Group '{group}' had no place for this consumer within {seconds} s", {
          group: groupId,
          seconds: timeoutMs / 1000,
        }),
        this.#host.lastError(),
      )
    try {
      await within(timeoutMs, joined, timeoutError)
    } catch (error) {
      this.#fail(error)
      throw error
    }
    // A loop has not fetched anything yet.
    if (this.#parts.options.eachMessage)
      await startOffsetsKnown(this.#parts.shared, groupId, this.#parts.topics, () => this.#isStopping)
  }

  /** Gives each record to the handler, at most `concurrency` at a time. */
  async #consume() {
    const { concurrency } = this.#parts.options
    /** @type {Promise<void> | null} */
    let refilling = null
    const onRefilled = () => {
      refilling = null
      this.#wake()
    }

    const nextStart = staggered()
    const work = () => this.#parts.handlers.marked(() => this.#work())(undefined)

    // Retries begin only during a poll, so that they can't keep new records out.
    while (!this.#isStopping) {
      const free = concurrency - this.#runningHandlers
      if (free > 0 && this.#waiting.length > 0) await nextStart().then(() => void work())
      else if (free > 0 && !refilling) refilling = this.#refill(free).then(onRefilled)
      else if (free > 0 && this.#retries.hasDue) this.#waiting = this.#retries.takeDue()
      else await new Promise((resolve) => (this.#wake = () => resolve(undefined)))
    }
    await refilling
    this.#releaseWaiting()
  }

  /**
   * Polls for the handlers.
   * @param {number} free how many of them have no record
   */
  async #refill(free) {
    clearTimeout(this.#releaseTimer)
    if (this.#retries.isOutage) await this.#retries.pauseFetching()
    if (this.#isStopping) return

    const reserve = this.#fetchSize(free)
    await this.#poll(reserve, reserve)
    if (this.#isStopping || this.#parts.consumer.maxRecords || this.#waiting.length <= free) return
    this.#releaseTimer = setTimeout(() => {
      // Kafka counts this as a delivery, so only records in their first one are released, and none while records fail.
      if (this.#retries.isFailing) return
      const isKept = (/** @type {Delivery} */ { deliveryCount, failed }) => deliveryCount > 1 || failed
      for (const record of this.#waiting) if (!isKept(record)) this.#giveBack(record)
      this.#waiting = this.#waiting.filter(isKept)
    }, RESERVED_MS)
  }

  /**
   * Yields the records to a `for await` loop. After the loop, the records that it has not acknowledged are released.
   */
  async *iterate() {
    const { inBody } = this.#parts.options
    try {
      while (!this.#isStopping) {
        await this.#poll(1, this.#fetchSize(1))
        for (const record of this.#waiting.splice(0)) {
          const { topic, partition, deliveryCount } = record
          const startedAt = performance.now()
          let message
          try {
            message = decoded(this.#parts.consumer.decode, record, record.message)
          } catch (error) {
            this.#logHandlerError(record, error)
            this.#acknowledgeSoon(record, REJECT, error)
            continue
          }
          Object.defineProperty(message, RECEIPT, { value: Symbol() })
          this.#unacknowledged.set(message[RECEIPT], record)
          inBody?.(true)
          yield { topic, partition, message, deliveryCount }
          inBody?.(false)
          this.#pace.handled(performance.now() - startedAt)
          await breakIfDue()
        }
      }
    } finally {
      inBody?.(false)
      for (const record of this.#unacknowledged.values()) this.#giveBack(record)
      this.#unacknowledged.clear()
    }
    if (this.#failure) throw this.#failure
  }

  /**
   * Resolves when the broker has the acknowledgement.
   * @param {any} message
   * @param {keyof typeof TYPES} type
   */
  async acknowledge(message, type) {
    if (!Object.hasOwn(TYPES, type))
      throw new TabmqOptionError('type', "must be 'accept', 'release', 'reject' or 'renew'")
    const record = this.#unacknowledged.get(message?.[RECEIPT])
    if (!record)
      throw new KafkaJSNonRetriableError('This is no message of the running loop, or it is acknowledged already')
    if (type !== 'renew') this.#unacknowledged.delete(message[RECEIPT])
    await this.#acknowledgeNow(record, TYPES[type], null)
  }

  /**
   * Releases a record about which the program has not decided.
   * @param {Delivery} record
   * @param {unknown} [error]
   */
  #giveBack(record, error) {
    // An external broker may count the delivery, and give the record up.
    if (this.#parts.shared.isExternal) this.#acknowledgeSoon(record, RELEASE_UNCOUNTED, error)
    else this.#host.finish(record.delivery, RELEASE_UNCOUNTED)
  }

  /**
   * Acknowledges a record, soon.
   * @param {Delivery} record
   * @param {number} outcome
   * @param {unknown} [error]
   */
  #acknowledgeSoon(record, outcome, error = null) {
    // A failure is reported as NOT_ACKNOWLEDGED.
    if (mayGiveUp(record, outcome)) this.#acknowledgeNow(record, outcome, error).catch(() => {})
    else this.#host.finish(record.delivery, outcome)
  }

  /**
   * Acknowledges a record at once, and resolves when the broker has stored that.
   * @param {Delivery} record
   * @param {number} outcome
   * @param {unknown} error
   */
  #acknowledgeNow(record, outcome, error) {
    const { topic, partition, message, deliveryCount: tries, delivery } = record
    const stored = asking(() => this.#host.acknowledge(delivery, outcome))
    if (mayGiveUp(record, outcome))
      this.#failures.add({ topic, partition, offset: message.offset, tries, error }, outcome === REJECT, stored)
    return stored
  }

  /**
   * How many records a fetch is to acquire.
   * @param {number} wanted how many the program could begin now
   */
  #fetchSize(wanted) {
    const { consumer, options } = this.#parts
    // A handler that throws at once is not a fast one.
    const reserve = this.#retries.isFailing ? 0 : this.#pace.records(options.concurrency)
    return consumer.maxRecords ?? Math.max(wanted, reserve)
  }

  /**
   * Adds at most `records` to those that wait.
   * @param {number} records
   * @param {number} reserve
   */
  async #poll(records, reserve) {
    const { events } = this.#parts
    const startedAt = performance.now()
    events.emit(EVENTS.FETCH_START, { nodeId: -1 })
    try {
      const needsFetch = this.#host.waiting() === 0
      const batches = await asking(() => this.#host.poll(records, reserve, POLL_MS))
      for (const { topic, partition, deliveryCount, firstDelivery, bytes, numbers } of batches)
        unpack(bytes, numbers).forEach((message, at) =>
          this.#waiting.push({ topic, partition, message, deliveryCount, delivery: firstDelivery + at }),
        )
      if (batches.length > 0) this.#lastDelivery = this.#waiting[this.#waiting.length - 1].delivery
      if (needsFetch) this.#pace.fetched(this.#waiting.length + this.#host.waiting())
      events.emit(EVENTS.FETCH, {
        numberOfBatches: batches.length,
        duration: Math.round(performance.now() - startedAt),
        nodeId: -1,
      })
      if (batches.some(({ deliveryCount }) => deliveryCount > 1))
        await this.#failures.warnOfLast(this.#waiting.filter(({ failed }) => !failed))
    } catch (error) {
      this.#fail(error)
    }
  }

  #releaseWaiting() {
    for (const record of [...this.#waiting.splice(0), ...this.#retries.end()])
      this.#giveBack(record, record.failed?.error)
  }

  /**
   * Drops the waiting records of a partition whose locks are lost: another member may have them by now.
   * @param {string} topic
   * @param {number} partition
   * @returns {Set<string>} their offsets
   */
  #dropLost(topic, partition) {
    const lost = new Set()
    this.#waiting = this.#waiting.filter((record) => {
      const isLost = record.topic === topic && record.partition === partition && !this.#host.isLocked(record.delivery)
      if (isLost) lost.add(record.message.offset)
      return !isLost
    })
    return lost
  }

  /**
   * True if a record that has failed is not to be retried: its lock is lost, or a reset has deleted it. The broker
   * would go on renewing the lock of a deleted record.
   * @param {Delivery} record
   */
  #isGone({ topic, delivery }) {
    return !this.#host.isLocked(delivery) || delivery <= (this.#deletedUpTo.get(topic) ?? -1)
  }

  /** Handles the waiting records one after the other. */
  async #work() {
    this.#runningHandlers++
    let now = performance.now()
    let untimed = 0
    let stride = 1
    const recordTiming = () => {
      const startedAt = now
      now = performance.now()
      this.#pace.handled(now - startedAt, untimed)
      stride = now - startedAt < 1 ? Math.min(2 * stride, STRIDE_MAX) : 1
      untimed = 0
    }

    const { eachMessage = () => {} } = this.#parts.options
    for (let record; !this.#isStopping && (record = this.#waiting.shift());) {
      const { topic, partition, deliveryCount, delivery, failed } = record
      if (failed && this.#isGone(record)) {
        this.#host.finish(delivery, RELEASE)
        continue
      }

      /** @type {number | undefined} */
      let outcome
      /** @type {unknown} */
      let thrown
      let isRetried = false
      try {
        await this.#parts.handlers.call(eachMessage, {
          topic,
          partition,
          deliveryCount,
          attempt: (failed?.backoff.count ?? 0) + 1,
          message: decoded(this.#parts.consumer.decode, record, record.message),
          release: (/** @type {unknown} */ options) => {
            refuseOptions(options)
            outcome = RELEASE
          },
          reject: (/** @type {unknown} */ options) => {
            refuseOptions(options)
            outcome = REJECT
          },
          renew: () => asking(() => this.#host.acknowledge(delivery, RENEW)),
        })
      } catch (error) {
        if (error instanceof RejectError) outcome ??= REJECT
        isRetried = outcome === undefined
        thrown = error
        this.#logHandlerError(record, error)
      }

      if (++untimed >= stride) recordTiming()
      if (!isRetried) this.#retries.settled()
      if (isRetried && this.#isStopping) this.#giveBack(record, thrown)
      else if (isRetried) this.#retries.add(record, thrown)
      else if (outcome) this.#acknowledgeSoon(record, outcome, thrown)
      else this.#accepts.add(delivery, now)

      const pause = untimed === 0 && this.#waiting.length > 0 && breakIfDue(now)
      if (pause) {
        await pause
        now = performance.now()
      }
    }

    if (untimed > 0) recordTiming()
    this.#accepts.flush()
    this.#runningHandlers--
    this.#wake()
  }

  /**
   * @param {Omit<Delivery, 'delivery'>} record
   * @param {any} error
   */
  #logHandlerError({ topic, partition, deliveryCount, message: { offset } }, error) {
    const details = { topic, partition, offset, deliveryCount, stack: error?.stack, error }
    const text = messageOf(error)
    if (error instanceof RejectError) this.#parts.log.warn(`A record was rejected: ${text}`, details)
    else this.#parts.log.error(`eachMessage failed: ${text}`, details)
  }

  /**
   * @param {string} type
   * @param {any} payload
   */
  #handleEvent(type, payload) {
    const { events, log, consumer } = this.#parts
    const group = { groupId: consumer.groupId, memberId: this.#memberId }
    switch (type) {
      case 'assigned':
        this.#memberId = payload.memberId
        events.emit(EVENTS.GROUP_JOIN, {
          groupId: consumer.groupId,
          memberId: payload.memberId,
          memberAssignment: Object.fromEntries(payload.memberAssignment),
        })
        this.#joining?.resolve()
        break
      case 'revoked':
      case 'lost':
        events.emit(EVENTS.REBALANCING, { ...group, lost: type === 'lost' })
        break
      case 'heartbeat':
        events.emit(EVENTS.HEARTBEAT, group)
        break
      case 'notAcknowledged': {
        const error = typed(payload.error)
        const { topic, partition } = payload.error
        // The program has not seen the records that wait, so they are left out of the report.
        const unseen = this.#dropLost(topic, partition)
        const offsets = payload.offsets.filter((/** @type {string} */ offset) => !unseen.has(offset))
        if (offsets.length === 0) break
        log.warn(`Records may be delivered again: ${error.message}`, { topic, partition, offsets, error })
        events.emit(EVENTS.NOT_ACKNOWLEDGED, { ...group, topic, partition, offsets, error })
        break
      }
      case 'partitionFailed': {
        const error = typed(payload)
        log.error(`Can't read a partition: ${error.message}`, { error })
        events.emit(EVENTS.CRASH, { error, groupId: consumer.groupId, restart: true })
        break
      }
      case 'crashed':
        this.#fail(groupError(payload, consumer.groupId))
        break
    }
  }

  /** @param {any} error */
  #fail(error) {
    if (this.#isStopping) return
    this.#isStopping = true
    this.#failure = error
    this.#joining?.reject(error)
    this.#parts.crashed(error)
  }

  /** Waits for the handlers, for at most `requestTimeout`, acknowledges their records, and leaves the group. */
  async stop() {
    this.#isStopping = true
    this.#unwatchPageHide()
    clearTimeout(this.#releaseTimer)
    this.#releaseWaiting()
    this.#joining?.reject(stoppedEarly())
    await asking(() => this.#host.close()).catch((error) =>
      this.#parts.log.debug(`Closing: ${error.message}`, { error }),
    )
    await this.#failures.reported()
    this.#unlisten()
    this.#host.end('The consumer is closed.')
    this.#unwatch?.()
  }
}

/**
 * True if this outcome may be the record's last. A first release never is, because a group delivers each record at
 * least twice.
 * @param {Delivery} record
 * @param {number} outcome
 */
const mayGiveUp = ({ deliveryCount }, outcome) =>
  outcome === REJECT || ([RELEASE, RELEASE_UNCOUNTED].includes(outcome) && deliveryCount > 1)
