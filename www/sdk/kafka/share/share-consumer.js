// A consumer in a share group (KIP-932), in the shape of kafkajs's consumer, which has no share groups. Its runs are in
// run.js.
import {
  KafkaJSNonRetriableError,
  TabmqOptionError,
  abortSignal,
  anything,
  by,
  check,
  checkGroupId,
  checkLength,
  flag,
  func,
  text,
  topicOf,
  whole,
} from '../../base/index.js'
import { ClientEvents, retryOptions } from '../common/index.js'
import { Handlers, RunLifecycle, SHARE_EVENTS as EVENTS, decoder } from '../consumer/index.js'
import { ShareRun } from './run.js'

const OPTIONS = {
  groupId: text,
  maxRecords: by(whole(1, 1 << 20), undefined),
  maxWaitTimeInMs: by(whole(0, 600000), 500),
  allowAutoTopicCreation: by(flag, true),
  decode: decoder,
  retry: anything,
  signal: abortSignal,
}

/**
 * A stop releases unfinished records after `requestTimeout`. A handler that itself awaits the stop is let go this many
 * ms earlier, so that it can still finish its record.
 */
const FINISH_MS = 1000

const SUBSCRIPTION = { topic: anything, topics: anything, fromBeginning: by(flag, false) }

const RUN = {
  eachMessage: func,
  concurrency: by(whole(1, 1000), 1),
}

/**
 * @typedef {import('../../index.js').ShareConsumer} Api declares the parameters and results of the methods
 * @typedef {import('../../base/options.js').OptionsOf<typeof RUN> & { inBody?: (hasRecord: boolean) => void }}
 *   ShareRunOptions of `run`, checked. A loop has `inBody` instead of eachMessage
 * @typedef {import('../../base/options.js').OptionsOf<typeof OPTIONS>} ShareOptions checked
 */

/** The object that `kafka.shareConsumer()` returns. */
export class ShareConsumer {
  /** @type {Set<string>} */
  #topics = new Set()
  /** @type {AbortSignal | undefined} */
  #signal
  /** @type {RunLifecycle<ShareRun, ShareRunOptions>} */
  #runs
  #fromBeginning = false
  #handlers
  #events
  #log
  #warnOfIgnored
  events = EVENTS

  /**
   * @param {import('../kafka.js').Shared} shared
   * @param {any} given
   */
  constructor(shared, given) {
    const options = check(given ?? {}, OPTIONS)
    const retry = retryOptions({ ...shared.retry, ...options.retry })
    this.#warnOfIgnored = shared.warnOfIgnored
    this.#signal = options.signal
    this.#log = shared.log.namespace('ShareConsumer')
    this.#events = new ClientEvents(EVENTS, this.#log)

    const { requestTimeoutMs } = shared.client
    const patienceMs = requestTimeoutMs - Math.min(FINISH_MS, requestTimeoutMs / 4)
    // A loop can still acknowledge its record, so a stop waits for it.
    this.#handlers = new Handlers({
      closed: shared.closed,
      stop: () => this.#runs.stop(),
      abandonLoop() {},
      patienceMs,
    })

    const common = { log: this.#log, events: this.#events }
    this.#runs = new RunLifecycle({
      ...common,
      make: (run, crashed) => {
        checkGroupId(options.groupId)
        const subscription = { topics: [...this.#topics], fromBeginning: this.#fromBeginning }
        return new ShareRun({
          ...common,
          ...subscription,
          shared,
          handlers: this.#handlers,
          consumer: options,
          options: run,
          retry,
          crashed,
        })
      },
      groupId: options.groupId,
      retry,
      patience: 2 * shared.client.requestTimeoutMs,
      closed: shared.closed,
      signal: options.signal,
    })
  }

  /** Does nothing: connections open when they are needed. */
  connect() {
    return this.#runs.unlessStopped(this.#events.emit(EVENTS.CONNECT))
  }

  /** @type {Api['subscribe']} */
  subscribe(given) {
    return this.#runs.unlessStopped(this.#subscribe(given))
  }

  /** @type {Api['subscribe']} */
  async #subscribe(given) {
    const { topic, topics, fromBeginning } = check(given, SUBSCRIPTION)
    if (this.#runs.isRunning) throw new KafkaJSNonRetriableError('Cannot subscribe to topic while consumer is running')
    this.#warnOfIgnored('subscribe', given, { topic: topics !== undefined && 'topics replaces it' })
    const requested = topics ?? (topic === undefined ? [] : [topic])
    if (!Array.isArray(requested) || requested.length === 0)
      throw new TabmqOptionError('topics', 'must be a list of topic names')
    checkLength(requested.length, 'topics')
    for (const name of requested.map((one) => topicOf(one))) this.#topics.add(name)
    this.#fromBeginning ||= fromBeginning
  }

  /** @type {Api['run']} */
  async run(given) {
    const options = check(given ?? {}, RUN)
    if (!options.eachMessage) throw new TabmqOptionError('eachMessage', 'is required')
    this.#checkTopics()
    this.#signal?.throwIfAborted()
    // A handler may stop its consumer and run it again.
    if (this.#runs.current && !this.#runs.isRunning)
      return this.#handlers.settle(() => this.#runs.afterStop(() => this.run(given)))
    if (this.#runs.current) return this.#log.warn('run was called, but the consumer is running already')
    await this.#runs.begin(options)
  }

  /**
   * `for await (const { message } of consumer)`, for programs that acknowledge each message themselves. Afterwards the
   * consumer leaves the group.
   */
  [Symbol.asyncIterator]() {
    return this.#handlers.loop((inBody) => this.#iterate(inBody), { isAwaited: true })
  }

  /** @param {(hasRecord: boolean) => void} inBody */
  async *#iterate(inBody) {
    this.#checkTopics()
    yield* this.#runs.iterate({ ...check({}, RUN), inBody })
  }

  /** @type {Api['acknowledge']} */
  async acknowledge(message, type) {
    if (!this.#runs.current) throw new KafkaJSNonRetriableError('The consumer is not running')
    await this.#runs.current.acknowledge(message, type)
  }

  #checkTopics() {
    if (this.#topics.size === 0) throw new KafkaJSNonRetriableError('There is no topic: call subscribe first')
  }

  /** @type {ClientEvents['on']} */
  on(name, listener) {
    return this.#events.on(name, listener)
  }

  logger() {
    return this.#log
  }

  stop() {
    return this.#handlers.settle(() => this.#runs.stop())
  }

  disconnect() {
    return this.#handlers.settle(() => this.#runs.disconnect())
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.disconnect()
  }

  get [Symbol.toStringTag]() {
    return 'ShareConsumer'
  }
}
