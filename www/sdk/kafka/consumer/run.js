// One run of a consumer, from `run` to `stop`. It starts and ends a Rust consumer, and passes on its events and the
// program's calls. delivery.js passes the records to the handlers.
import { ConsumerHost } from '../../tabmq.js'
import { KafkaJSNonRetriableError, coded, groupError, messageOf, typed } from '../../base/index.js'
import { asking, endWith, onFreeze, whileOpen } from '../../platform/index.js'
import { BatchesInFlight } from './batches-in-flight.js'
import { Commits, byTopic } from './commits.js'
import { Delivery } from './delivery.js'
import { EndOffsets } from './end-offsets.js'
import { EVENTS } from './events.js'
import { Handover } from './handover.js'
import { startedLate, stoppedEarly } from './lifecycle.js'
import { Member, includes } from './member.js'
import { watchAwaitedCommits } from './prompt-commits.js'
import { watchTopics } from './topic-changes.js'
import { Warnings } from './warnings.js'

/** Default of autoCommitInterval, in ms. */
const AUTO_COMMIT_MS = 100
/** The longest time that `run` waits for its start positions after the assignment, in ms. A partition may have no leader. */
const STARTS_MS = 2000
/** The pause between checks for warnings while the consumer joins, in ms. Later, each poll checks. */
const WARNINGS_MS = 1000

/**
 * @typedef {Object} RunParts
 * @property {import('../kafka.js').Shared} shared
 * @property {any} client the options that every Rust client needs
 * @property {import('./consumer.js').ConsumerOptions} consumer
 * @property {Map<string, boolean>} topics true for a topic that is read from its beginning
 * @property {(signal: AbortSignal) => Promise<[topic: string, partition: number, offset: number][]>} beginnings offsets
 *   at which a consumer without a group begins
 * @property {import('./consumer.js').RunOptions} options
 * @property {(host: string, port: number) => MessagePort} connect
 * @property {AbortSignal} closed the cluster's
 * @property {(listener: (group: string) => void) => () => void} onRebalance
 * @property {import('../kafka.js').Shared['watch']} watch
 * @property {() => boolean} brokersStay true if the brokers keep running when this page ends
 * @property {import('../common/logger.js').Logger} log
 * @property {import('../common/client-events.js').ClientEvents} events
 * @property {import('./assigners.js').Assigners} assigners
 * @property {(topics: string[]) => Promise<import('../../index.js').PartitionMetadata[][]>} topicMetadata
 * @property {import('./on-failure.js').Failures} failures
 * @property {import('./handlers.js').Handlers} handlers
 * @property {import('../common/delivered-offsets.js').DeliveredOffsets} delivered
 * @property {(batch: import('./in-flight-batch.js').InHand) => void} reached called after each batch
 * @property {import('./retries.js').OwedPause | undefined} inheritedPause from the run whose crash has led to this one
 * @property {(error: Error) => void} crashed called when the consumer can't continue
 */

/**
 * What the parts of one run share.
 * @typedef {Object} RunContext
 * @property {RunParts} parts
 * @property {ConsumerHost} host the Rust consumer
 * @property {AbortSignal} stopping
 * @property {Member} member
 * @property {BatchesInFlight} inFlight
 * @property {Commits} commits
 * @property {Warnings} warnings
 * @property {EndOffsets | undefined} ends with the option `to`
 * @property {(topics: { topic: string, partitions?: number[] }[], paused: boolean) => void} setPaused
 * @property {(error: Error) => void} fail ends the run with a crash
 */

/** @param {import('./consumer.js').ConsumerOptions} options */
export const readsCommitted = ({ isolationLevel, readUncommitted }) =>
  isolationLevel ? isolationLevel === 'read_committed' : !readUncommitted

export class ConsumerRun {
  #parts
  #host
  #groupId
  #stop = new AbortController()
  #member
  #inFlight
  #commits
  #warnings
  #delivery
  #ends
  /** @type {Promise<void> | undefined} */ #consuming
  /** @type {Handover | undefined} */
  #handover
  /** @type {Error | undefined} */ #failure
  /** @type {{ resolve: () => void, reject: (error: Error) => void } | null} */ #joining = null
  #unlisten
  /** Each ends a watch of the page or the cluster. */
  #unwatches
  /**
   * Leaves the group for good when the page is closed or reloaded. For a page that the browser keeps, see `onFreeze`.
   * Nothing is sent to brokers that end with the page: in WebKit a write that they have begun would keep their
   * storage locked.
   */
  #onPageHide = (/** @type {any} */ { persisted }) => {
    if (persisted || !this.#parts.brokersStay()) return
    this.#inFlight.reportProgress()
    this.#host.depart()
  }
  /** A frozen page leaves its group until it runs again, so that other tabs need not wait for its session to end. */
  #onFreeze = (/** @type {boolean} */ isFrozen) => {
    if (isFrozen && !this.#parts.brokersStay()) return
    if (isFrozen) this.#inFlight.reportProgress()
    this.#host.setSuspended(isFrozen)
  }

  /** @param {RunParts} parts */
  constructor(parts) {
    this.#parts = parts
    const { client, consumer, options, connect, closed } = parts
    this.#groupId = consumer.groupId
    this.#host = new ConsumerHost(
      client,
      {
        groupId: consumer.groupId,
        groupInstanceId: consumer.groupInstanceId,
        incremental: consumer.groupProtocol === 'consumer',
        remoteAssignor: consumer.remoteAssignor,
        assignors: parts.assigners.offered([...parts.topics.keys()]),
        sessionTimeoutMs: consumer.sessionTimeout,
        maxPollIntervalMs: consumer.maxPollInterval ?? consumer.rebalanceTimeout,
        maxPollRecords: consumer.maxPollRecords,
        concurrency: options.partitionsConsumedConcurrently,
        pacedBatches: !options.eachBatch,
        heartbeatIntervalMs: consumer.heartbeatInterval,
        autoCommitMs: options.autoCommit && consumer.groupId ? (options.autoCommitInterval ?? AUTO_COMMIT_MS) : null,
        minBytes: Math.max(1, consumer.minBytes),
        maxBytes: consumer.maxBytes,
        maxBytesPerPartition: consumer.maxBytesPerPartition,
        maxWaitMs: consumer.maxWaitTimeInMs,
        createTopics: consumer.allowAutoTopicCreation && !consumer.to,
        readCommitted: readsCommitted(consumer),
      },
      connect,
      (/** @type {string} */ type, /** @type {any} */ payload) => this.#heard(type, payload),
    )

    this.#member = new Member(this.#groupId)
    this.#inFlight = new BatchesInFlight(this.#host, parts)
    this.#commits = new Commits(parts, this.#host, this.#inFlight)
    this.#warnings = new Warnings(parts, this.#host)
    const context = { parts, host: this.#host, stopping: this.#stop.signal, inFlight: this.#inFlight }
    this.#ends = consumer.to && new EndOffsets(context, parts.shared)
    this.#delivery = new Delivery({
      ...context,
      ends: this.#ends,
      member: this.#member,
      commits: this.#commits,
      warnings: this.#warnings,
      setPaused: (topics, paused) => this.#setPaused(topics, paused),
      fail: (error) => this.#fail(error),
    })

    if (this.#groupId && consumer.groupProtocol === 'consumer')
      this.#handover = new Handover(closed, this.#groupId, () => this.#host.heartbeat())

    this.#unwatches = [
      () => this.#handover?.end(),
      whileOpen(this.#onPageHide),
      onFreeze(this.#onFreeze),
      watchTopics(parts.watch, parts.topics, () => this.#host.refreshMetadata()),
      // Members learn of a rebalance from the response to a heartbeat. A heartbeat now saves the wait for the next one.
      parts.onRebalance((group) => {
        if (group === this.#groupId) this.#host.heartbeat()
      }),
    ]
    // A program that sets the interval may want its commits late.
    if (options.autoCommitInterval === undefined)
      this.#unwatches.push(watchAwaitedCommits((isPrompt) => this.#host.setPromptCommits(isPrompt)))

    this.#unlisten = endWith(closed, {
      end: (reason) => {
        this.#host.end(reason)
        // An abandoned iterator never stops its run.
        this.#unwatch()
        // A `for await` polls only once it is in its group.
        this.#joining?.reject(typed({ kind: 'closed', message: reason }))
      },
    })
  }

  /**
   * Before `start`: keeps the start positions that an earlier run has chosen.
   * @param {ConsumerRun} earlier
   */
  keepStartsOf(earlier) {
    this.#host.keepStarts(earlier.#host)
  }

  #unwatch() {
    for (const unwatch of this.#unwatches.splice(0)) unwatch()
  }

  get owedPause() {
    return this.#delivery.owedPause
  }

  get isStopping() {
    return this.#stop.signal.aborted
  }

  /** Joins the group. Resolves with the first assignment. @param {number} patience the time for that, in ms */
  async start(patience) {
    const { signal } = this.#stop
    if (this.#ends) await this.#ends.find()
    for (const place of await this.#parts.beginnings(signal)) this.#host.seek(...place)
    for (const beginning of [true, false]) {
      const topics = [...this.#parts.topics]
        .filter(([, fromBeginning]) => fromBeginning === beginning)
        .map(([topic]) => topic)
      if (topics.length > 0) await asking(() => this.#host.subscribe(topics, beginning), signal)
    }
    // The topics' metadata may be there already, and end the run at once.
    await asking(() => this.#host.start(), signal).catch((error) => Promise.reject(this.#failure ?? error))
    if (this.#failure) throw this.#failure
    signal.throwIfAborted()
    const joined = new Promise((resolve, reject) => {
      this.#joining = { resolve: () => resolve(undefined), reject }
    })
    const late = setTimeout(
      () =>
        this.#fail(
          startedLate(
            this.#groupId
              ? coded('notJoined', "Group '{group}' had no place for this consumer within {seconds} s", {
                  group: this.#groupId,
                  seconds: patience / 1000,
                })
              : coded('offsetsLate', "The offsets of topic '{topics}' were not known within {seconds} s", {
                  topics: [...this.#parts.topics.keys()],
                  seconds: patience / 1000,
                }),
            this.#host.lastError(),
          ),
        ),
      patience,
    )
    const checks = setInterval(() => this.#warnings.flush(), WARNINGS_MS)
    const { eachMessage, eachBatch } = this.#parts.options
    if (eachMessage || eachBatch) this.#consuming = this.#delivery.consume()
    await joined.finally(() => {
      clearTimeout(late)
      clearInterval(checks)
      this.#joining = null
    })

    // A record that the program sends after `run` must not count as one from before the start.
    if ((eachMessage || eachBatch) && [...this.#parts.topics.values()].includes(false))
      await this.#host.awaitStarts(STARTS_MS).catch(() => {})
  }

  /** @param {string} type @param {any} payload */
  #heard(type, payload) {
    const { events, log } = this.#parts
    const group = { groupId: this.#groupId, ...this.#member.identity }
    this.#handover?.handleEvent(type)
    switch (type) {
      case 'assigned':
        this.#member.assigned(
          { memberId: payload.memberId, groupGenerationId: payload.generationId },
          Object.fromEntries(payload.memberAssignment),
        )
        this.#warnings.flush()
        // First, because a listener may stop the consumer.
        this.#joining?.resolve()
        if (this.#groupId)
          events.emit(EVENTS.GROUP_JOIN, {
            groupId: this.#groupId,
            duration: 0,
            ...payload,
            memberAssignment: this.#member.assignment,
          })
        break
      case 'assign':
        this.#assign(payload)
        break
      case 'revoked':
      case 'lost': {
        // The new group protocol revokes single partitions, and the others are read on.
        const gone = type === 'lost' ? this.#member.assignment : Object.fromEntries(payload.partitions)
        this.#inFlight.markStale((place) => includes(gone, place), { isRevoked: true })
        this.#member.revoked(gone)
        this.#warnings.flush()
        events.emit(EVENTS.REBALANCING, { groupId: this.#groupId, memberId: group.memberId, lost: type === 'lost' })
        break
      }
      case 'heartbeat':
        events.emit(EVENTS.HEARTBEAT, group)
        break
      case 'committed':
        this.#commits.committed()
        if (events.isHeard(EVENTS.COMMIT_OFFSETS))
          events.emit(EVENTS.COMMIT_OFFSETS, { ...group, topics: byTopic(payload) })
        break
      case 'partitionFailed': {
        const error = typed(payload)
        if (typeof payload.partition !== 'number') return log.error(error.message, { error })
        // The end would never be reached.
        if (this.#ends && payload.retriable === false) return this.#fail(error)
        log.error(`Can't read a partition: ${error.message}`, { error })
        events.emit(EVENTS.CRASH, { error, groupId: this.#groupId, restart: true })
        break
      }
      case 'crashed':
        this.#fail(groupError(payload, this.#groupId))
        break
    }
  }

  /**
   * Assigns the group's partitions with the program's own assigner. Called when this consumer leads its group.
   * @param {{ generationId: number } & Parameters<import('./assigners.js').Assigners['assign']>[0]} group
   */
  async #assign(group) {
    const { assigners, topicMetadata } = this.#parts
    try {
      const assignments = await assigners.assign(group, topicMetadata)
      if (!this.isStopping) this.#host.assign(group.generationId, assignments)
    } catch (error) {
      this.#fail(
        new KafkaJSNonRetriableError(`The assigner ${group.protocol} failed: ${messageOf(error)}`, {
          cause: error,
        }),
      )
    }
  }

  /** @param {Error} error */
  #fail(error) {
    if (this.#failure || this.isStopping) return
    this.#failure = error
    const joining = this.#joining
    joining?.reject(error)
    this.#parts.crashed(error)
  }

  /** Resolves when the handlers have reached the end of `to`, or the run stops. Rejects if it has crashed. */
  async finished() {
    await this.#consuming
    if (this.#failure) throw this.#failure
  }

  /** For `for await`: a record is finished when the loop asks for the next one. */
  iterate() {
    return this.#delivery.records(() => this.#failure)
  }

  /** @param {import('./commits.js').Offset[]} offsets */
  commit(offsets) {
    return this.#commits.commit(offsets)
  }

  /** @param {string} topic @param {number} partition @param {number} offset */
  seek(topic, partition, offset) {
    if (!this.#parts.topics.has(topic))
      this.#parts.log.warn(`seek has no effect, because the consumer is not subscribed to '${topic}'`, { topic })
    if (offset > 0 && this.#inFlight.hasOutlivedTopic({ topic, partition }))
      return this.#parts.log.warn(`seek has no effect, because '${topic}' was deleted and created again`, { topic })
    this.#inFlight.markStale((place) => place.topic === topic && place.partition === partition, { isRevoked: false })
    this.#host.seek(topic, partition, offset)
  }

  /** @param {{ topic: string, partitions?: number[] }[]} topics without `partitions`, all partitions of the topic */
  pause(topics) {
    this.#setPaused(topics, true)
  }

  /** @param {{ topic: string, partitions?: number[] }[]} topics */
  resume(topics) {
    this.#setPaused(topics, false)
  }

  /** @param {{ topic: string, partitions?: number[] }[]} topics @param {boolean} paused */
  #setPaused(topics, paused) {
    this.#host.setPaused(
      // To the Rust consumer, an empty list means the whole topic.
      topics
        .filter(({ partitions }) => partitions?.length !== 0)
        .map(({ topic, partitions = [] }) => [topic, partitions]),
      paused,
    )
    this.#inFlight.updatePauses()
  }

  /** @param {string} topic @param {number} partition */
  position(topic, partition) {
    return this.#host.position(topic, partition)
  }

  /** @param {string} topic */
  topicId(topic) {
    return this.#host.consumedTopicId(topic)
  }

  /** @type {Member['readerOf']} */
  readerOf(places) {
    return this.#member.readerOf(places)
  }

  /** The assigned partitions that are paused. */
  paused() {
    return Object.entries(this.#member.assignment)
      .map(([topic, partitions]) => ({
        topic,
        partitions: partitions.filter((partition) => this.#host.isPaused(topic, partition)),
      }))
      .filter(({ partitions }) => partitions.length > 0)
  }

  /**
   * Waits for the handlers to finish their records, for at most `requestTimeout`, commits, and leaves the group.
   * Records that are unfinished by then are delivered again.
   */
  async stop() {
    const early = stoppedEarly()
    this.#stop.abort(early)
    this.#unwatch()
    this.#joining?.reject(early)
    if (!this.#parts.handlers.isLoopStopping) this.abandonLoop()
    await asking(() => this.#host.close()).catch((error) =>
      this.#parts.log.debug(`Closing: ${error.message}`, { error }),
    )
    this.#warnings.flush()
    this.#unlisten()
    this.#host.end('The consumer is closed.')
    await this.#parts.failures.close()
  }

  /** Gives back the batch of a `for await`. Its body may never ask for the next record, so a stop can't wait for it. */
  abandonLoop() {
    const { inBody } = this.#parts.options
    if (!inBody) return
    inBody(false)
    this.#inFlight.releaseAll()
  }
}
