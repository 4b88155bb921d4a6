// A producer in kafkajs's shape.
import {
  CompressionTypes,
  DAY_MS,
  KafkaJSError,
  KafkaJSNonRetriableError,
  TabmqOptionError,
  abortSignal,
  anything,
  asBytes,
  by,
  check,
  coded,
  flag,
  func,
  list,
  whole,
} from '../../base/index.js'
import { asking } from '../../platform/index.js'
import { ClientEvents, eventNames } from '../common/index.js'
import { Partitioners, isMarker } from './partitioners.js'
import { Sends } from './sends.js'
import { Creations } from './topic-creation.js'
import { Transaction, explain } from './transaction.js'

const EVENTS = eventNames('producer', /** @type {const} */ (['CONNECT', 'DISCONNECT']))

/** @template T @typedef {import('../../base/options.js').Rule<T>} Rule */

/** The longest string in Kafka's protocol. */
const ID_BYTES_MAX = 32767

const OPTIONS = {
  idempotent: by(flag, true),
  createPartitioner: by(func, Partitioners.DefaultPartitioner),
  linger: by(whole(0, 60000), 0),
  batchSize: by(whole(1, 16 << 20), 1 << 20),
  bufferMemory: by(whole(1 << 16, 1 << 30), 32 << 20),
  deliveryTimeout: by(whole(100, DAY_MS), 120000),
  allowAutoTopicCreation: by(flag, true),
  transactionalId: /** @type {Rule<string | undefined>} */ ({
    check: (v) => v === undefined || (typeof v === 'string' && v.length > 0 && new Blob([v]).size <= ID_BYTES_MAX),
    want: `a text of at most ${ID_BYTES_MAX} bytes`,
  }),
  transactionTimeout: by(whole(1, DAY_MS), 60000),
  maxInFlightRequests: anything,
  metadataMaxAge: anything,
  retry: anything,
}

const codecs = Object.values(CompressionTypes)

/** How long records may wait for their acknowledgement until the log says so, in ms. Many tests give up after 5 s. */
const QUIET_MS = 3000

/** The options of both `send` and `sendBatch`. */
const HOW = {
  acks: /** @type {Rule<-1 | 0 | 1>} */ ({
    default: -1,
    check: (v) => v === -1 || v === 0 || v === 1,
    want: '-1, 0 or 1',
  }),
  timeout: by(whole(1, DAY_MS), undefined),
  compression: /** @type {Rule<number>} */ ({
    default: 0,
    check: (v) => codecs.includes(v),
    want: `of CompressionTypes: ${Object.entries(CompressionTypes)
      .map((pair) => pair.join(' '))
      .join(', ')}`,
  }),
  signal: abortSignal,
}
const SEND = { topic: anything, messages: anything, ...HOW }
const SEND_BATCH = { topicMessages: by(list, []), ...HOW }

/** What each call takes and gives is declared there. @typedef {import('../../index.js').Producer} Api */

export class Producer {
  #shared
  #options
  /** @type {Sends | null} Null unless the producer is open. */ #sends = null
  /** @type {Sends | null} Set while the producer disconnects. */ #closing = null
  /**
   * The sends of transactions. They are separate, because `send` of the producer itself belongs to no transaction.
   * @type {Sends | null}
   */
  #transactional = null
  /** The last transaction that was begun. @type {Transaction | null} */ #transaction = null
  #isDisconnected = false
  /** Set while records may be waiting: see `#watch`. @type {ReturnType<typeof setTimeout> | null} */ #watching = null
  #creations
  #choose
  #events
  #log
  events = EVENTS

  /** @param {import('../kafka.js').Shared} shared @param {any} given */
  constructor(shared, given) {
    const options = check(given, OPTIONS)
    this.#shared = shared
    this.#options = options
    this.#creations = new Creations(shared, options.allowAutoTopicCreation, () => this.#all())
    this.#choose = isMarker(options.createPartitioner) ? null : options.createPartitioner()
    this.#log = shared.log.namespace('Producer')
    this.#events = new ClientEvents(EVENTS, this.#log)
  }

  /** Needed only after `disconnect`. Otherwise the first send opens the connections. */
  async connect() {
    this.#isDisconnected = false
    this.#events.emit(EVENTS.CONNECT)
  }

  /** @param {string} [transactionalId] */
  #opened(transactionalId) {
    if (this.#isDisconnected) throw new KafkaJSError(coded('clientClosed', 'The producer is disconnected'))
    const { createPartitioner, linger, batchSize, bufferMemory, deliveryTimeout } = this.#options
    const { idempotent, transactionTimeout, allowAutoTopicCreation } = this.#options
    const { client, connect, closed } = this.#shared
    return new Sends(
      client,
      {
        idempotent: idempotent || transactionalId !== undefined,
        roundRobin: createPartitioner === Partitioners.RoundRobinPartitioner,
        lingerMs: linger,
        batchBytes: batchSize,
        bufferBytes: bufferMemory,
        deliveryTimeoutMs: deliveryTimeout,
        createTopics: allowAutoTopicCreation,
        transactionalId,
        transactionTimeoutMs: transactionTimeout,
      },
      connect,
      closed,
    )
  }

  #all() {
    return [this.#sends, this.#transactional, this.#closing].filter((sends) => sends !== null)
  }

  /** @type {Api['send']} */
  async send(given) {
    return this.#sendOne(() => (this.#sends ??= this.#opened()), given)
  }

  /**
   * Resolves when all records are acknowledged as `acks` requires. With `acks: 0` there is no response, and the result
   * is empty.
   * @type {Api['sendBatch']}
   */
  async sendBatch(given) {
    return this.#sendMany(() => (this.#sends ??= this.#opened()), given)
  }

  /** @param {() => Sends} open @param {Parameters<Api['send']>[0]} given */
  async #sendOne(open, given) {
    const { topic, messages, ...how } = check(given ?? {}, SEND)
    return this.#sendWith(open, [{ topic, messages }], how)
  }

  /** @param {() => Sends} open @param {Parameters<Api['sendBatch']>[0]} given */
  async #sendMany(open, given) {
    const { topicMessages, ...how } = check(given, SEND_BATCH)
    return this.#sendWith(open, topicMessages, how)
  }

  /**
   * @param {() => Sends} open @param {{ topic: string, messages: any[] }[]} topicMessages
   * @param {import('../../base/options.js').OptionsOf<typeof HOW>} how
   */
  async #sendWith(open, topicMessages, { acks, timeout, compression, signal }) {
    for (const { topic, messages } of topicMessages) {
      if (typeof topic !== 'string' || topic === '') throw new TabmqOptionError('topic', 'must be a text')
      if (!Array.isArray(messages)) throw new TabmqOptionError('messages', 'must be a list')
    }
    return asking(async () => {
      const sends = open()
      this.#watch()
      this.#creations.watch()
      const topics = this.#choose
        ? await Promise.all(topicMessages.map((one) => this.#chosen(sends, one)))
        : topicMessages
      // The transaction may have been aborted while the partitioner waited for metadata.
      const sent = await open().send({ topics, acks, timeout, compression })
      return acks === 0 ? [] : sent
    }, signal)
  }

  /**
   * While records wait for long, the log says once what they wait for. Otherwise a program whose partition has no
   * leader seems to hang.
   */
  #watch(hasSaid = false, pause = QUIET_MS) {
    if (this.#watching) return
    const timer = setTimeout(() => {
      this.#watching = null
      const delay = this.waiting()
      if (!delay) return
      const { topic, partition, ms, error } = delay
      if (ms < QUIET_MS) return this.#watch(false, QUIET_MS - ms)
      if (!hasSaid) {
        const place = partition === null ? topic : `${topic}-${partition}`
        this.#log.warn(
          `Records for ${place} have waited for ${Math.round(ms / 1000)} s: ${error ?? 'no leader has answered'}. The producer tries again, for up to ${this.#options.deliveryTimeout / 1000} s (deliveryTimeout)`,
          delay,
        )
      }
      this.#watch(true)
    }, pause)
    this.#watching = timer
    // In Node a timer would keep the process alive.
    if (typeof timer === 'object') timer.unref()
  }

  /**
   * Prepares a batch for the program's own partitioner.
   * @param {Sends} sends @param {{ topic: string, messages: any[] }} batch
   */
  async #chosen(sends, { topic, messages }) {
    const partitionMetadata = await sends.partitions(topic)
    return {
      topic,
      messages,
      choose: (/** @type {any} */ message) =>
        this.#choose({ topic, partitionMetadata, message: withPlainKey(message) }),
    }
  }

  /** @type {ClientEvents['on']} */
  on(name, listener) {
    return this.#events.on(name, listener)
  }

  logger() {
    return this.#log
  }

  isIdempotent() {
    return this.#options.idempotent
  }

  /** @type {Api['transaction']} */
  async transaction() {
    const { transactionalId } = this.#options
    if (transactionalId === undefined)
      throw new KafkaJSNonRetriableError('Set the producer option transactionalId to use transactions')
    const sends = (this.#transactional ??= this.#opened(transactionalId))
    await asking(() => sends.beginTransaction()).catch(explain)
    this.#transaction = new Transaction(sends, {
      send: (open, given) => this.#sendOne(open, given),
      sendBatch: (open, given) => this.#sendMany(open, given),
    })
    return this.#transaction
  }

  /**
   * The record that has waited longest for its acknowledgement, with the error of its last attempt. Null if no record
   * is waiting. (Not in kafkajs.)
   * @returns {{ topic: string, partition: number | null, ms: number, error: string | null } | null}
   */
  waiting() {
    const [delay] = this.#all()
      .flatMap((sends) => sends.delay() ?? [])
      .sort((a, b) => b.ms - a.ms)
    return delay ? { ...delay, partition: delay.partition ?? null, error: delay.error ?? null } : null
  }

  /**
   * Resolves when all sends have ended. With `force` (not in kafkajs) pending sends fail at once.
   * @param {{ force?: boolean }} [how]
   */
  async disconnect({ force = false } = {}) {
    const [open, transaction] = [[this.#sends, this.#transactional], this.#transaction]
    this.#closing = this.#sends
    this.#sends = this.#transactional = this.#transaction = null
    this.#isDisconnected = true
    if (force) {
      for (const sends of open)
        sends?.abandon('The producer was disconnected: brokers may or may not have these records')
    } else {
      // After this, nothing could commit the transaction. A commit that has begun ends first.
      if (transaction?.isActive()) await transaction.abort().catch(() => {})
      await Promise.all(open.map((sends) => sends?.close()))
    }
    this.#closing = null
    this.#events.emit(EVENTS.DISCONNECT)
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.disconnect()
  }
}

/** A partitioner gets the bytes of a key as a Uint8Array, whatever held them. @param {{ key?: unknown }} message */
function withPlainKey(message) {
  const key = typeof message.key === 'object' ? asBytes(message.key) : null
  return key && key !== message.key ? { ...message, key } : message
}
