// One run of a program with one client: what the program needs, and how it ends when the client breaks a rule.
import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs from 'kafkajs'

/**
 * @typedef {typeof import('../../../../dist/sdk/node.js')} Sdk
 * @typedef {import('../../../../dist/sdk/node.js').Cluster} Cluster
 * @typedef {import('../../../../dist/sdk/node.js').Kafka} Kafka
 * @typedef {object} LogEntry
 * @property {number} level
 * @property {{ message: string }} log
 *
 * @typedef {'tabmq' | 'kafkajs'} Client
 */

/**
 * The ways to break a rule.
 * - commit: a commit passes a record that is not finished
 * - start: a consumer skips records, or begins too early
 * - silence: a consumer jumps over deleted records without logging both offsets
 * - turns: a partition waits for too many records of others
 * - result: a send's result is not what its own records call for, or a record is not what was sent
 * - partial: the error of a send does not say which of its records are stored
 * - disconnect: `disconnect` resolves before a send has ended
 * - order: a partition has the records of one producer in another order
 * - spread: a burst leaves a partition out
 * - hang: a step does not end
 * - freeze: the client loops without yielding
 * - error: a call fails, or a consumer crashes for good
 * @typedef {'commit' | 'start' | 'silence' | 'turns' | 'result' | 'partial' | 'disconnect' | 'order' | 'spread'
 *   | 'hang' | 'freeze' | 'error'} BreakKind
 */

const POLL_MS = 25
const IDLE_FETCHES_MAX = 1000

export class Break extends Error {
  /**
   * @param {BreakKind} kind
   * @param {string} message
   */
  constructor(kind, message) {
    super(message)
    this.kind = kind
  }
}

export class Trial {
  /**
   * The client's warnings and errors, each with its fields.
   * @type {string[]}
   */
  logged = []

  /**
   * A program adds a break here if it can go on, so that the clients' outcomes can still be compared. Otherwise it
   * throws the break.
   * @type {Break[]}
   */
  breaks = []

  /** @type {(() => Promise<unknown>)[]} */
  #cleanups = []
  #end = new AbortController()
  #idleFetches = 0

  /**
   * @param {object} parts
   * @param {Client} parts.client
   * @param {Sdk} parts.sdk
   * @param {Cluster} parts.cluster
   * @param {string} parts.name names the group, and begins the names of topics
   * @param {number} parts.patienceMs how long one step may take
   */
  constructor({ client, sdk, cluster, name, patienceMs }) {
    this.client = client
    this.sdk = sdk
    this.cluster = cluster
    this.name = name
    this.patienceMs = patienceMs

    /** The clients that prepare and observe a run are tabmq's, whichever client is on trial. */
    this.observer = cluster.kafka({ logLevel: sdk.logLevel.NOTHING })
    this.admin = this.observer.admin({ timeout: 120_000 })
    this.kafka = this.#openKafka()
  }

  /** @returns {Kafka} */
  #openKafka() {
    const { cluster, name: clientId } = this
    const logCreator = () => (/** @type {LogEntry} */ entry) => this.#log(entry)
    if (this.client === 'tabmq') return cluster.kafka({ clientId, logCreator })

    const kafka = new kafkajs.Kafka({
      clientId,
      logCreator,
      logLevel: kafkajs.logLevel.DEBUG,
      brokers: cluster.bootstrapServers(),
      socketFactory: cluster.socketFactory(),
      connectionTimeout: 30_000,
      retry: { initialRetryTime: 50, maxRetryTime: 500, retries: 10 },
    })
    return /** @type {Kafka} */ (/** @type {unknown} */ (kafka))
  }

  /** @param {LogEntry} entry */
  #log({ level, log }) {
    if (level <= this.sdk.logLevel.WARN)
      this.logged.push(JSON.stringify({ ...log, timestamp: undefined, stack: undefined }))

    // If kafkajs stops while a broker leaves or returns, it loops without yielding, and logs this line each time.
    // Only an exception ends that loop, which would freeze the other seeds of this process too.
    if (log.message !== 'consumer not running, exiting' || ++this.#idleFetches < IDLE_FETCHES_MAX) return
    if (this.#idleFetches === IDLE_FETCHES_MAX) this.breaks.push(new Break('freeze', 'a stopped consumer loops'))
    throw new Error('The consumer has stopped.')
  }

  get hasEnded() {
    return this.#end.signal.aborted
  }

  /**
   * Ends the trial from a handler or a listener.
   * @param {unknown} error
   */
  fail(error) {
    this.#end.abort(error)
  }

  /**
   * Runs the program until it returns or the trial fails.
   * @template Outcome
   * @param {() => Promise<Outcome>} program
   * @returns {Promise<Outcome | undefined>}
   */
  async run(program) {
    const { signal } = this.#end
    const failed = new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
    try {
      return await Promise.race([program(), failed])
    } catch (error) {
      this.breaks.push(error instanceof Break ? error : new Break('error', error.stack))
      return undefined
    } finally {
      this.#end.abort()
      // A client that has broken a rule may never disconnect.
      await Promise.race([this.#cleanUp(), sleep(2000)])
    }
  }

  async #cleanUp() {
    for (const cleanup of this.#cleanups.reverse()) await cleanup().catch(() => {})
  }

  /** @param {() => Promise<unknown>} cleanup runs after the program, the last one first */
  defer(cleanup) {
    this.#cleanups.push(cleanup)
  }

  /**
   * @template Result
   * @param {string | (() => string)} what for the message: "the sends have ended"
   * @param {Promise<Result>} work
   */
  async step(what, work) {
    const hang = () => new Break('hang', `not in time: ${typeof what === 'function' ? what() : what}`)
    const late = setTimeout(() => this.fail(hang()), this.patienceMs)
    const result = await work.finally(() => clearTimeout(late))
    this.#end.signal.throwIfAborted()
    return result
  }

  /**
   * @param {string | (() => string)} what
   * @param {() => unknown} probe
   */
  until(what, probe) {
    const poll = async () => {
      while (!this.hasEnded && !(await probe())) await sleep(POLL_MS)
    }
    return this.step(what, poll())
  }

  /**
   * Creates a topic that is deleted after the program, and waits until all its leaders answer.
   * @param {import('../../../../dist/sdk/node.js').TopicSpec} spec
   */
  async createTopic(spec) {
    await this.admin.createTopics({ topics: [spec] })
    this.defer(() => this.admin.deleteTopics({ topics: [spec.topic] }))
    await this.awaitLeaders(spec.topic, spec.numPartitions ?? spec.replicaAssignment.length)
  }

  /** @param {string} topic its partition N has one replica, on broker N + 1 */
  createTopicOnEachBroker(topic) {
    const replicaAssignment = this.cluster.brokers().map((_, partition) => ({ partition, replicas: [partition + 1] }))
    return this.createTopic({ topic, replicaAssignment, configEntries: [{ name: 'min.insync.replicas', value: '1' }] })
  }

  /**
   * @param {string} topic
   * @param {number} partitions
   */
  awaitLeaders(topic, partitions) {
    return this.until(`${topic} has ${partitions} leaders`, async () => {
      const offsets = await this.admin.listOffsets({ topic }).catch(() => [])
      return offsets.length === partitions
    })
  }
}
