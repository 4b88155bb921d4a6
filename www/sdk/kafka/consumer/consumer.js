// A consumer in kafkajs's shape. It keeps the subscription, starts runs (run.js), and passes calls to the
// current one.
import { AdminHost } from '../../tabmq.js'
import {
  DAY_MS,
  JOURNAL_TOPICS,
  KafkaJSNonRetriableError,
  OFFSET_RESULT_FIELDS,
  TabmqOptionError,
  abortSignal,
  anything,
  by,
  check,
  checkGroupId,
  checkLength,
  flag,
  func,
  givenPartitionOf,
  listOf,
  offsetOf,
  oneOf,
  partitionOf,
  tagOf,
  topicOf,
  whole,
  withOnly,
} from '../../base/index.js'
import { asking, endWith } from '../../platform/index.js'
import { ClientEvents, DeliveredOffsets, NETWORK_OPTIONS, allBecause, retryOptions } from '../common/index.js'
import { groupOf } from '../admin/index.js'
import { READER_OF } from '../producer/index.js'
import { Assigners } from './assigners.js'
import { decoder } from './decoding.js'
import { EVENTS } from './events.js'
import { Handlers } from './handlers.js'
import { RunLifecycle } from './lifecycle.js'
import { listAsCrashed, localReaders } from './local-readers.js'
import { Failures } from './on-failure.js'
import { ConsumerRun, readsCommitted } from './run.js'
import { beginnings, checkFrom, isFromStart, resumeOffsets } from './start-offsets.js'

/** @template T @typedef {import('../../base/options.js').Rule<T>} Rule */

/** The default of heartbeatInterval, in ms, unless the session is too short for it. */
const HEARTBEAT_MS = 1000

const OPTIONS = {
  groupId: /** @type {Rule<string | undefined>} */ ({
    check: (v) => v === undefined || (typeof v === 'string' && v.length > 0),
    want: 'a text: the name of the group',
  }),
  groupInstanceId: anything,
  topic: anything,
  from: anything,
  to: by(oneOf('latest'), undefined),
  partitionAssigners: /** @type {Rule<any[] | undefined>} */ ({
    check: (v) => v === undefined || Array.isArray(v),
    want: 'a list',
  }),
  groupProtocol: by(oneOf('classic', 'consumer'), 'classic'),
  remoteAssignor: by(oneOf('uniform', 'range'), undefined),
  sessionTimeout: by(whole(1, DAY_MS), 30000),
  rebalanceTimeout: by(whole(1, DAY_MS), 60000),
  maxPollInterval: by(whole(1, DAY_MS), undefined),
  maxPollRecords: by(whole(1, 1 << 30), undefined),
  heartbeatInterval: by(whole(1, DAY_MS), undefined),
  minBytes: by(whole(0, 1 << 30), 1),
  maxBytes: by(whole(1, 1 << 30), 10 << 20),
  maxBytesPerPartition: by(whole(1, 1 << 30), 1 << 20),
  maxWaitTimeInMs: by(whole(0, 600000), 500),
  allowAutoTopicCreation: by(flag, true),
  retry: anything,
  metadataMaxAge: anything,
  maxInFlightRequests: anything,
  readUncommitted: by(flag, false),
  isolationLevel: by(oneOf('read_committed', 'read_uncommitted'), undefined),
  rackId: anything,
  decode: decoder,
  onFailure: by(oneOf('retry', 'skip', 'deadLetter'), 'retry'),
  deadLetterTopic: anything,
  signal: abortSignal,
}

const PLACE_FIELDS = ['topic', 'partition', 'offset']

const RUN = {
  eachMessage: by(func, undefined),
  eachBatch: by(func, undefined),
  autoCommit: by(flag, true),
  autoCommitInterval: by(whole(1, DAY_MS), undefined),
  autoCommitThreshold: by(whole(0, Number.MAX_SAFE_INTEGER), undefined),
  partitionsConsumedConcurrently: by(whole(1, 1000), 1),
  eachBatchAutoResolve: by(flag, true),
}

/**
 * @typedef {import('../../index.js').Consumer} Api what each call takes and gives is declared there
 * @typedef {import('../../base/options.js').OptionsOf<typeof RUN> & { inBody?: (hasRecord: boolean) => void }} RunOptions of
 *   `run`, checked. A loop has `inBody` instead of eachMessage or eachBatch
 * @typedef {import('../../base/options.js').OptionsOf<typeof OPTIONS>} ConsumerOptions checked
 */

export class Consumer {
  #shared
  #options
  #events
  /**
   * The subscribed topics; true for a topic that is read from its beginning.
   * @type {Map<string, boolean>}
   */
  #topics = new Map()
  /**
   * Without a group: where to continue after a crash, by partition.
   * @type {Map<number, { next: number, topicId: string | undefined }>}
   */
  #reached = new Map()
  /** @type {RunLifecycle<ConsumerRun, RunOptions>} */ #runs
  #hasRun = false
  /**
   * The run whose start positions the next one keeps.
   * @type {ConsumerRun | null}
   */
  #lastRun = null
  #handlers
  #log
  #assigners
  #delivered
  events = EVENTS

  /** @param {import('../kafka.js').Shared} shared @param {any} given */
  constructor(shared, given) {
    const options = check(given ?? {}, OPTIONS)
    options.retry = retryOptions({ ...shared.retry, ...options.retry })
    if (options.to) {
      if (options.groupId !== undefined)
        throw new TabmqOptionError('to', 'is for reading without a group: pass topic in place of groupId')
      options.from ??= 'earliest'
    }
    const { groupId, groupInstanceId, topic, from, sessionTimeout } = options
    options.heartbeatInterval ??= sessionTimeout > HEARTBEAT_MS ? HEARTBEAT_MS : Math.ceil(sessionTimeout / 3)
    if (options.heartbeatInterval >= sessionTimeout)
      throw new TabmqOptionError('heartbeatInterval', `must be lower than sessionTimeout (${sessionTimeout})`)
    if (groupId === undefined && topic === undefined)
      throw new TabmqOptionError('groupId', 'is required. To read without a group, pass topic instead.')
    if (groupId !== undefined && (topic ?? from) !== undefined)
      throw new TabmqOptionError('topic', 'is for reading without a group: leave out groupId, or call subscribe')
    if (groupInstanceId !== undefined) {
      // Kafka has one rule for both names.
      topicOf(groupInstanceId, 'groupInstanceId')
      if (groupId === undefined) throw new TabmqOptionError('groupInstanceId', 'needs a groupId')
    }
    checkFrom(from)
    if (options.deadLetterTopic !== undefined) {
      topicOf(options.deadLetterTopic, 'deadLetterTopic')
      if (options.onFailure !== 'deadLetter')
        throw new TabmqOptionError('deadLetterTopic', "needs onFailure: 'deadLetter'")
    }
    if (groupId === undefined) this.#topics.set(topicOf(topic), isFromStart(from))
    shared.warnOfIgnored('consumer', given, ignoredOptions(options))
    this.#shared = shared
    this.#options = options
    this.#log = shared.log.namespace('Consumer')
    this.#assigners = new Assigners(options.partitionAssigners, { groupId: options.groupId, logger: this.#log })
    this.#events = new ClientEvents(EVENTS, this.#log)
    this.#delivered = new DeliveredOffsets(shared.closed, groupId)
    this.#runs = new RunLifecycle({
      make: (options, crashed, isRestart) => this.#make(options, crashed, isRestart),
      onActive: groupId ? (isActive) => this.#delivered.setRunning(isActive) : this.#asLocalReader(topicOf(topic)),
      groupId,
      hasEnd: Boolean(options.to),
      retry: options.retry,
      patience: options.rebalanceTimeout + shared.client.requestTimeoutMs,
      closed: shared.closed,
      signal: options.signal,
      log: this.#log,
      events: this.#events,
    })
    this.#handlers = new Handlers({
      closed: shared.closed,
      stop: () => this.#runs.stop(),
      abandonLoop: () => this.#runs.current?.abandonLoop(),
      // The Rust consumer still commits a record that is finished a few seconds later.
      patienceMs: shared.client.requestTimeoutMs,
    })
  }

  /**
   * Returns the function that shows this consumer to `drained`, or hides it.
   * @param {string} topic
   */
  #asLocalReader(topic) {
    const readers = localReaders(this.#shared.closed)
    /** @type {import('./local-readers.js').LocalReader} */
    const reader = {
      clientId: this.#shared.client.clientId,
      topic,
      readCommitted: readsCommitted(this.#options),
      follows: (topicId) => topicId === undefined || topicId === this.#runs.current?.topicId(topic),
      position: (partition) => Consumer.position(this, topic, partition),
    }
    /** @type {(() => void) | undefined} */
    let unlistCrashed
    return (/** @type {boolean} */ isActive, /** @type {Error | undefined} */ crash) => {
      unlistCrashed?.()
      if (isActive) return void readers.add(reader)
      readers.delete(reader)
      if (crash) unlistCrashed = listAsCrashed(this.#shared, reader, crash)
    }
  }

  /** Does nothing: connections open when they are needed. Programs for kafkajs call this first. */
  connect() {
    return this.#runs.unlessStopped(this.#events.emit(EVENTS.CONNECT))
  }

  /** A regular expression stands for the topics that match it now, without internal topics. @type {Api['subscribe']} */
  subscribe(given) {
    return this.#runs.unlessStopped(this.#subscribe(given))
  }

  /** @type {Api['subscribe']} */
  async #subscribe(given) {
    const { topic, topics, fromBeginning } = check(given, {
      topic: anything,
      topics: anything,
      fromBeginning: by(flag, false),
    })
    if (this.#runs.isRunning) throw new KafkaJSNonRetriableError('Cannot subscribe to topic while consumer is running')
    if (this.#options.to) throw new TabmqOptionError('to', 'is for one topic, so this consumer takes no subscription')
    this.#shared.warnOfIgnored('subscribe', given, { topic: topics !== undefined && 'topics replaces it' })
    const asked = topics ?? (topic === undefined ? [] : [topic])
    if (!Array.isArray(asked) || asked.length === 0)
      throw new TabmqOptionError('topics', 'must be a list of topic names or regular expressions')
    checkLength(asked.length, 'topics')
    const patterns = asked.filter((one) => tagOf(one) === 'RegExp')
    const names = asked.filter((one) => !patterns.includes(one)).map((name) => topicOf(name))
    if (patterns.length > 0) {
      for (const name of await this.#ask((admin) => topicNames(admin))) {
        if (patterns.some((pattern) => new RegExp(pattern.source, pattern.flags.replace(/[gy]/g, '')).test(name)))
          names.push(name)
      }
    }
    for (const name of names) this.#topics.set(name, fromBeginning)
  }

  /**
   * Opens an admin client for one request.
   * @template T @param {(admin: AdminHost) => Promise<T>} question
   */
  async #ask(question) {
    const { client, connect, closed } = this.#shared
    const admin = new AdminHost(client, client.requestTimeoutMs, connect)
    const unlisten = endWith(closed, admin)
    try {
      return await asking(() => question(admin), this.#options.signal)
    } finally {
      unlisten()
      admin.end('The admin is closed.')
    }
  }

  /**
   * Resolves with the first assignment, or with `to` at the end. Rejects if the group refuses this consumer, or does
   * not respond in time.
   * @type {Api['run']}
   */
  async run(given) {
    const options = check(given ?? {}, RUN)
    if (!options.eachMessage === !options.eachBatch)
      throw new TabmqOptionError('eachMessage', 'or eachBatch is required, but not both')
    this.#shared.warnOfIgnored('run', given, {
      ...allBecause(
        ['autoCommitInterval', 'autoCommitThreshold'],
        (!this.#options.groupId && 'it needs a groupId') ||
          (!options.autoCommit && !options.eachBatch && 'it needs autoCommit or eachBatch'),
      ),
      eachBatchAutoResolve: !options.eachBatch && 'it needs eachBatch',
    })
    this.#options.signal?.throwIfAborted()
    // A handler may stop its consumer and run it again.
    if (this.#runs.current && !this.#runs.isRunning)
      return this.#handlers.settle(() => this.#runs.afterStop(() => this.run(given)))
    if (this.#runs.current && this.#options.to) throw new KafkaJSNonRetriableError('The consumer is running already')
    if (this.#runs.current)
      return this.#log.warn('run was called, but the consumer is running already', { groupId: this.#options.groupId })
    this.#forgetPositions()
    await (this.#options.to ? this.#runs.complete(options, (run) => run.finished()) : this.#runs.begin(options))
  }

  /** Without a group, each `run` and each loop begins at `from`. */
  #forgetPositions() {
    this.#reached.clear()
    if (this.#options.groupId === undefined) this.#lastRun = null
  }

  /**
   * @param {RunOptions} options
   * @param {(error: Error) => void} crashed
   * @param {boolean} isRestart
   */
  #make(options, crashed, isRestart) {
    const { groupId, topic, from } = this.#options
    checkGroupId(groupId)
    this.#hasRun = true
    // A loop is never restarted after a crash.
    if (options.inBody) this.#forgetPositions()
    const failures = new Failures(this.#shared, this.#options, { log: this.#log, events: this.#events })
    for (const name of this.#topics.keys()) failures.check(name)
    const { client, connect, closed, onRebalance, watch, brokersStay } = this.#shared
    const run = new ConsumerRun({
      shared: this.#shared,
      client,
      connect,
      closed,
      onRebalance,
      watch,
      brokersStay,
      options,
      consumer: this.#options,
      topics: this.#topics,
      beginnings: async (signal) => [
        ...(await beginnings(this.#shared, topic, from, signal)),
        ...(await resumeOffsets(this.#shared, topic, this.#reached, signal)),
      ],
      delivered: this.#delivered,
      reached: ({ partition, next, delivered: { topicId } }) => {
        if (groupId === undefined) this.#reached.set(partition, { next, topicId })
      },
      failures,
      handlers: this.#handlers,
      log: this.#log,
      events: this.#events,
      assigners: this.#assigners,
      topicMetadata: (names) => this.#ask((admin) => Promise.all(names.map((name) => partitionsIn(admin, name)))),
      inheritedPause: isRestart ? this.#lastRun?.owedPause : undefined,
      crashed,
    })
    if (this.#lastRun) run.keepStartsOf(this.#lastRun)
    return (this.#lastRun = run)
  }

  /** @type {ClientEvents['on']} */
  on(name, listener) {
    return this.#events.on(name, listener)
  }

  logger() {
    return this.#log
  }

  /** As `admin.describeGroups`, for this consumer's group. */
  async describeGroup() {
    if (this.#options.groupId === undefined) throw new KafkaJSNonRetriableError('This consumer has no group')
    const [group] = await this.#ask((admin) => admin.call({ call: 'describeGroup', group: this.#options.groupId }))
    return groupOf(group)
  }

  /** @type {Api['pause']} */
  pause(topics) {
    this.#pausable()?.pause(places(topics))
  }

  /** @type {Api['resume']} */
  resume(topics) {
    this.#pausable()?.resume(places(topics))
  }

  paused() {
    return this.#runs.current?.paused() ?? []
  }

  /**
   * Continues to read at an offset, also in a partition that is assigned later. -1 is the end, -2 the start.
   * @type {Api['seek']}
   */
  seek(given) {
    const { topic, partition, offset } = withOnly(given, PLACE_FIELDS, OFFSET_RESULT_FIELDS)
    const place = [topicOf(topic), givenPartitionOf(partition), offsetOf(offset, 'offset', { special: true })]
    this.#running().seek(.../** @type {[string, number, number]} */ (place))
  }

  /** Each offset is the next one to read. @type {Api['commitOffsets']} */
  async commitOffsets(offsets = []) {
    checkLength(listOf(offsets, 'offsets').length, 'offsets')
    const checked = offsets.map((entry) => {
      const {
        topic,
        partition,
        offset,
        metadata = null,
        topicId,
      } = withOnly(entry, [...PLACE_FIELDS, 'metadata', 'topicId'], OFFSET_RESULT_FIELDS)
      if (metadata !== null && typeof metadata !== 'string')
        throw new TabmqOptionError('metadata', 'must be a text or null')
      return /** @type {import('./commits.js').Offset} */ ([
        topicOf(topic),
        partitionOf(partition),
        offsetOf(offset),
        metadata ?? undefined,
        topicId,
      ])
    })
    await this.#running().commit(checked)
  }

  /**
   * The offset below which a consumer has finished all records of a partition; -1 while it is not known.
   * @param {Consumer} consumer @param {string} topic @param {number} partition
   */
  static position(consumer, topic, partition) {
    return consumer.#runs.current?.position(topic, partition) ?? -1
  }

  /** See `Member.readerOf`. @param {[string, number, ...unknown[]][]} places */
  [READER_OF](places) {
    return { ...this.#running().readerOf(places), delivered: this.#delivered }
  }

  /** A timer of the program may pause or resume after a stop or a crash. A pause ends with its run, so nothing is to do. */
  #pausable() {
    return this.#hasRun ? this.#runs.current : this.#running()
  }

  #running() {
    if (!this.#runs.current) throw new KafkaJSNonRetriableError('The consumer is not running: call run first')
    return this.#runs.current
  }

  /**
   * Waits up to `requestTimeout` until handlers have finished their current records, and then leaves the group. For a
   * handler that awaits it, it resolves at once.
   */
  stop() {
    return this.#handlers.settle(() => this.#runs.stop())
  }

  disconnect() {
    return this.#handlers.settle(() => this.#runs.disconnect())
  }

  /**
   * `for await (const { topic, partition, message } of consumer)`: a record is finished when the loop asks for the next
   * one. After break, return or throw, the current record and those after it are delivered again.
   */
  [Symbol.asyncIterator]() {
    return this.#handlers.loop((inBody) => this.#iterate(inBody))
  }

  /** @param {(hasRecord: boolean) => void} inBody */
  async *#iterate(inBody) {
    yield* this.#runs.iterate({ ...check({}, RUN), inBody })
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.disconnect()
  }

  get [Symbol.toStringTag]() {
    return 'Consumer'
  }
}

/** Why options have no effect on a consumer. @param {ConsumerOptions} options */
function ignoredOptions({ groupId, groupProtocol, isolationLevel, to }) {
  const classic = ['partitionAssigners', 'sessionTimeout', 'heartbeatInterval']
  return {
    ...NETWORK_OPTIONS,
    maxInFlightRequests: 'a consumer has one fetch in flight for each broker',
    allowAutoTopicCreation: to !== undefined && 'with to, a missing topic is an error',
    rackId: 'a consumer always reads from the leader',
    readUncommitted: isolationLevel !== undefined && 'isolationLevel replaces it',
    remoteAssignor: groupProtocol === 'classic' && "it needs groupProtocol: 'consumer'",
    ...allBecause(classic, groupProtocol === 'consumer' && "with groupProtocol: 'consumer', the brokers decide this"),
    ...allBecause([...classic, 'groupProtocol', 'remoteAssignor', 'maxPollInterval'], !groupId && 'it needs a groupId'),
  }
}

/** Checks the topics of pause and resume. @param {{ topic: string, partitions?: number[] }[]} topics */
function places(topics) {
  return listOf(topics, 'topics').map((entry) => {
    const { topic, partitions } = withOnly(entry, ['topic', 'partitions'])
    if (partitions !== undefined && !Array.isArray(partitions))
      throw new TabmqOptionError('partitions', 'must be a list')
    return { topic: topicOf(topic), partitions: partitions?.map((partition) => partitionOf(partition, 'partitions')) }
  })
}

/** @param {AdminHost} admin @returns {Promise<string[]>} */
async function topicNames(admin) {
  /** @type {{ name: string, internal: boolean }[]} */
  const topics = await admin.call({ call: 'fetchTopicMetadata' })
  return topics.filter(({ internal, name }) => !internal && !JOURNAL_TOPICS.includes(name)).map(({ name }) => name)
}

/**
 * A topic's partitions, or none if the brokers don't tell them, as while it is missing.
 * @param {AdminHost} admin
 * @param {string} topic
 * @returns {Promise<import('../../index.js').PartitionMetadata[]>}
 */
const partitionsIn = (admin, topic) =>
  admin.call({ call: 'fetchTopicMetadata', topics: [topic] }).then(
    ([{ partitions }]) => partitions,
    () => [],
  )
