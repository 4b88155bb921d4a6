// An outbox: delivers the records of a topic to a server by calling the program's `send` function.
// docs/browser/outbox.md says what it promises.
//
// All tabs that call `cluster.upstream` are members of one group, and one of them has all partitions
// (outbox/only-one.js). It reads the records into one `Undelivered` for each partition, sends them key by key, and
// commits after each result. Every tab counts the waiting and the failed records from what is stored.
import {
  KafkaJSNonRetriableError,
  NewerStateError,
  TabmqOptionError,
  abortSignal,
  check,
  coded,
  outboxGroupOf,
  whole,
} from '../base/index.js'
import { Store } from '../delivery/index.js'
import { asking, closingForMany, isPersisted, persist } from '../platform/index.js'
import { Cleaner } from './cleaner.js'
import { Counter } from './counter.js'
import { shareError } from './error-channel.js'
import { Failures } from './failures.js'
import { flush } from './flush.js'
import { Hold } from './hold.js'
import { LogReader } from './log-reader.js'
import { Losses } from './losses.js'
import { RetentionGuard, againWhileMissing } from './retention-guard.js'
import { onlyOne } from './only-one.js'
import { checkOptions } from './options.js'
import { Partitions } from './partitions.js'
import { commitsOf } from './progress.js'
import { queueResends } from './resends.js'
import { Sender } from './sender.js'
import { serial } from './serial.js'
import { connectTabs, onReturn } from './waking.js'

const FLUSH = { timeout: whole(1, Number.MAX_SAFE_INTEGER), signal: abortSignal }
const LIST = { limit: whole(0, Number.MAX_SAFE_INTEGER) }

/**
 * @typedef {import('../index.js').Upstream} Api what each call takes and gives is declared there
 * @typedef {import('../index.js').UpstreamState} State
 */

/** The outbox that `cluster.upstream` starts. */
export class Upstream {
  #options
  #log
  #admin
  #producer
  #consumer
  #reader
  #group
  #retentionGuard
  #cleaner
  #failures
  #counter
  #losses
  #partitions
  #sender
  #isStored
  #memberId = ''
  #stopping = closingForMany()
  #hold = new Hold(() => this.#holdChanged(), this.#stopping.signal)
  /** True once an error has stopped this outbox. */
  #hasCrashed = false
  /** @type {ReturnType<typeof connectTabs>} */
  #askOtherTabs = () => {}
  #store = new Store(
    /** @type {State} */ ({
      isActive: false,
      waiting: 0,
      failing: 0,
      failed: 0,
      delivered: 0,
      deadLetters: 0,
      error: null,
      retryAt: null,
      persisted: false,
    }),
  )
  getSnapshot = this.#store.getSnapshot
  subscribe = this.#store.subscribe

  /**
   * @param {(logging: object) => import('../kafka/kafka.js').Kafka} openKafka
   * @param {{ closed: AbortSignal, watch: import('./counter.js').Parts['watch'], isStored: boolean }} cluster
   *   isStored: its records are in this browser's storage
   * @param {unknown} given
   */
  constructor(openKafka, { closed, watch, isStored }, given) {
    const options = (this.#options = checkOptions(given))
    const { topic, deadLetterTopic, logLevel, logCreator } = options
    const kafka = openKafka({ logLevel, logCreator })
    const { signal } = this.#stopping
    const log = (this.#log = kafka.logger().namespace('Upstream'))
    const admin = (this.#admin = kafka.admin())
    const reader = (this.#reader = new LogReader(kafka, admin))
    const common = { admin, reader, topic, deadLetterTopic, closed, watch, signal, log, hold: this.#hold }

    this.#isStored = isStored
    this.#group = outboxGroupOf(topic)
    this.#producer = kafka.producer()
    this.#consumer = kafka.consumer({ groupId: this.#group, partitionAssigners: [onlyOne] })
    this.#retentionGuard = new RetentionGuard(admin)
    this.#cleaner = new Cleaner(common)
    this.#failures = new Failures({
      ...common,
      producer: this.#producer,
      retentionGuard: this.#retentionGuard,
      group: this.#group,
      changed: () => this.#onChange(),
    })
    this.#counter = new Counter({
      ...common,
      failures: this.#failures,
      counted: () => this.#onCounted(),
      written: (waiting) => waiting > this.getSnapshot().waiting && this.#store.set({ waiting }),
      failed: (error) => this.#reportError('The records were not counted', error),
    })
    this.#losses = new Losses({ ...common, counter: this.#counter, failures: this.#failures })
    this.#partitions = new Partitions({
      ...common,
      consumer: this.#consumer,
      keeping: this.#retentionGuard,
      cleaner: this.#cleaner,
      failures: this.#failures,
      committed: () => this.#counter.recountSoon(),
      changed: () => this.#onChange(),
      failed: (error, what = 'It is not known yet where to go on') => this.#reportError(what, error),
    })
    this.#sender = new Sender({
      ...common,
      options,
      partitions: this.#partitions,
      failures: this.#failures,
      changed: () => this.#publishCounts(),
      counted: (count, records) => this.#store.set({ [count]: this.getSnapshot()[count] + records }),
      showError: (error) => this.#hasCrashed || this.#store.set({ error }),
      crash: (error) => this.#crash(error),
    })
    // The running requests end too, because another tab sends their records and the later ones.
    const close = () => {
      this.#end(closed.reason)
      this.#partitions.assigned([])
    }
    closed.addEventListener('abort', close, { signal })
    this.topic = topic
    this.deadLetterTopic = deadLetterTopic
  }

  /** Resolves when this tab sends, or waits to take the place of the one that does. */
  async start() {
    const { signal } = this.#options
    const stop = () => this.stop()
    signal?.addEventListener('abort', stop)
    // The listener is removed by hand. The signal may come from an emulated DOM, whose `addEventListener` accepts no
    // native signal as its `signal` option.
    this.#stopping.signal.addEventListener('abort', () => signal?.removeEventListener('abort', stop))
    try {
      await asking(() => this.#start(), signal)
      return this
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  async #start() {
    const { topic, deadLetterTopic } = this.#options
    const { events } = this.#consumer
    await againWhileMissing(async () => {
      // Reading the commits fails if a newer tabmq has written them, so it comes before any change.
      const commits = await commitsOf(this.#admin, topic)
      await this.#failures.checkLetterTopic(commits)
      const topicId = await this.#retentionGuard.records(topic)
      // The lack of commits ends the retries of a deleted topic (decisions.js), and the next step makes some.
      if (commits.size === 0) await this.#failures.refresh()
      await this.#losses.begin(topicId, commits)
    })
    // The dead-letter topic is created before its first record, so that people can watch it.
    await this.#retentionGuard.letters(deadLetterTopic, topic)

    const { clusterId } = await this.#admin.describeCluster()
    this.#failures.idPrefix = `${clusterId}.`

    this.#consumer.on(events.GROUP_JOIN, ({ payload }) => {
      const partitions = payload.memberAssignment[topic] ?? []
      this.#memberId = payload.memberId
      this.#partitions.assigned(partitions)
      this.#store.set({ isActive: partitions.length > 0 && !this.#stopping.signal.aborted })
    })
    this.#consumer.on(events.REBALANCING, () => this.#partitions.ready.clear())
    this.#consumer.on(events.CRASH, ({ payload: { error, restart } }) =>
      restart || this.#stopping.signal.aborted ? this.#store.set({ error }) : this.#crash(error),
    )
    await this.#consumer.subscribe({ topic, fromBeginning: true })
    if (this.#stopping.signal.aborted) return

    onReturn(() => this.#sender.wake(), this.#stopping.signal)
    this.#askOtherTabs = connectTabs(`${clusterId} ${topic}`, (request) => this.#heard(request), this.#stopping.signal)
    shareError(() => {
      const { isActive, error, failing } = this.getSnapshot()
      const current = error ?? (failing > 0 ? this.#sender.lastError : undefined)
      return { memberId: this.#memberId, message: isActive ? current?.message : undefined }
    }, this.#stopping.signal)
    // Not awaited: the browser may ask the user, who need not answer.
    if (this.#options.persist) this.#updatePersisted(persist)
    await Promise.all([
      this.#updatePersisted(isPersisted),
      this.#counter.start(),
      this.#consumer.run({
        autoCommit: false,
        eachBatchAutoResolve: false,
        eachBatch: (batch) => this.#partitions.read(batch),
      }),
    ])
  }

  /** @param {() => Promise<boolean>} ask */
  async #updatePersisted(ask) {
    if (this.#isStored && !this.getSnapshot().persisted && (await ask())) this.#store.set({ persisted: true })
  }

  #onCounted() {
    this.#hold.restore(this.#counter.holds)
    this.#publishCounts()
    this.#updatePersisted(isPersisted)
    for (const undelivered of this.#partitions.ready) {
      const logStart = this.#counter.countOf(undelivered)?.logStart
      // A deletion also ends the requests that are running, and frees the memory of those that pause.
      if (undelivered.firstQueued < (logStart ?? Infinity)) this.#partitions.confirm(undelivered)
      this.#partitions.noteStart(undelivered, logStart ?? 0)
      undelivered.skipTo(this.#counter.idleEnd(undelivered))
      this.#partitions.save(undelivered)
    }
    if (this.#partitions.ready.size > 0) this.#deleteSettled()
  }

  #deleteSettled = serial(() =>
    this.#failures
      .deleteSettled(this.#counter.hasPassed)
      .catch((error) => this.#reportError('The settled dead letters were not deleted', error)),
  )

  #onChange() {
    this.#sender.schedule()
    if (this.#failures.retrying.length > 0) this.#queueResends()
  }

  #queueResends = serial(() =>
    queueResends(this.#failures, this.#partitions)
      .catch((error) => this.#reportError('The dead letters were not read', error))
      .then(this.#sender.schedule),
  )

  /**
   * Logs a failure that may be temporary. If the stored state is that of a newer tabmq or of other options, this
   * outbox stops.
   * @param {string} what
   * @param {Error} error
   */
  #reportError(what, error) {
    if (!(error instanceof NewerStateError || error instanceof TabmqOptionError))
      return this.#log.info(`${what}: ${error.message}`, { error })
    this.#partitions.assigned([])
    this.#crash(error)
  }

  /**
   * Stops the outbox, and keeps its records. The error stays in the snapshot.
   * @param {Error} error
   */
  #crash(error) {
    if (this.#hasCrashed) return
    this.#log.error(error.message, { error })
    this.#store.set({ error })
    this.#hasCrashed = true
    this.#end(error)
    this.stop()
  }

  /** Ends all pauses, in whichever tab sends, and also the wait that the server has asked for. */
  tryNow = () => this.#askAllTabs('tryNow')

  /** @param {'tryNow' | 'wake'} request */
  #askAllTabs(request) {
    if (this.#stopping.signal.aborted) return
    this.#askOtherTabs(request)
    // This is deferred, because `send` may be the caller.
    queueMicrotask(() => this.#heard(request))
  }

  /** @param {unknown} request */
  #heard(request) {
    if (request === 'tryNow') this.#hold.lift()
    if (request === 'tryNow' || request === 'wake') this.#sender.wake()
  }

  /** @type {Api['flush']} */
  flush = async (options = {}) => {
    const parts = {
      topic: this.topic,
      reader: this.#reader,
      counter: this.#counter,
      failures: this.#failures,
      losses: this.#losses,
      retentionGuard: this.#retentionGuard,
      stopped: this.#stopping.signal,
      wake: () => this.#askAllTabs('wake'),
    }
    await flush(parts, check(options, FLUSH))
  }

  /** @type {Api['failed']} */
  failed = (options = {}) => asking(() => this.#failures.list(check(options, LIST).limit), this.#stopping.signal)

  /** @type {Api['retry']} */
  retry = (id) => this.#decide(id, 'retry')

  /** @type {Api['cancel']} */
  cancel = (id) => this.#decide(id, 'cancel')

  /**
   * @param {unknown} id
   * @param {'retry' | 'cancel'} action
   */
  async #decide(id, action) {
    if (typeof id !== 'string') throw new TabmqOptionError('id', 'must be the id of a record')
    return asking(() => this.#failures.decide(id, action), this.#stopping.signal)
  }

  #holdChanged() {
    for (const undelivered of this.#partitions.ready) this.#partitions.save(undelivered)
    this.#sender.schedule()
  }

  #publishCounts() {
    const counts = {
      ...this.#counter.count(this.#partitions.own),
      failed: this.#failures.failed.length,
      retryAt: this.#hold.current?.until ?? null,
    }
    const published = this.getSnapshot()
    if (Object.entries(counts).some(([name, value]) => value !== Reflect.get(published, name))) this.#store.set(counts)
  }

  /** @param {unknown} [cause] */
  #end(cause) {
    const stopped = coded('outboxStopped', "The outbox of '{topic}' has stopped", { topic: this.topic })
    this.#stopping.abort(new KafkaJSNonRetriableError(stopped, { cause }))
    this.#store.set({ isActive: false })
  }

  /** Waits briefly for the running calls of `send`, and lets another tab continue. */
  async stop() {
    this.#end()
    await this.#sender.finished()
    await this.#partitions.saved()
    await this.#cleaner.finish()
    this.#reader.close()
    // If the cluster is closed, these clients are closed already and reject, which is ignored.
    await Promise.allSettled([
      this.#consumer.disconnect(),
      this.#admin.disconnect(),
      this.#producer.disconnect({ force: true }),
    ])
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.stop()
  }

  get [Symbol.toStringTag]() {
    return 'Upstream'
  }
}
