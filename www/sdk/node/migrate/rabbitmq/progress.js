// The progress of a migration into one virtual host, and its lock. names.js describes where they are kept.
import { KafkaJSNonRetriableError } from '../../../base/index.js'
import { sleep } from '../../../platform/index.js'
import { ACCESS_REFUSED, reasonOf } from './connection.js'
import { EXCHANGE, NOWHERE, RECEIPTS, RECORDS } from './names.js'
import { publishAll } from './publisher.js'

/** Version 1 lacks `moved` and `repeated`. */
const VERSION = 2
/** The broker needs a moment to end the consumer of a process that was killed. */
const LOCK_WAIT_MS = 3000
/** The arguments keep a default queue type and a policy's dead-letter exchange away. */
const QUEUE_ARGUMENTS = {
  'x-queue-type': 'classic',
  'x-dead-letter-exchange': '',
  'x-dead-letter-routing-key': NOWHERE,
}
const WEEK_MS = 7 * 24 * 3600_000
/** The properties of a message that has only `delivery_mode: 2`. */
const PERSISTENT = Buffer.from([0x10, 0, 2])

/**
 * The progress of one queue.
 * @typedef {Object} QueueState
 * @property {Record<string, number>} cursors by lane (see backlog.js), the position after the last copied message
 * @property {number} copied messages
 * @property {number} [held] in version 1, the length of the target's queue at that time
 * @property {number} repeated the messages that interruptions may have left twice in the target's queue
 * @property {{ receipts: number, places: [string, number][] } | undefined} [sending] the lane and the position of the
 *   messages that are published next, and the number of receipts before them
 * @property {{ queue: string, source: string, key: string }[] | undefined} [bound] temporary bindings
 * @property {{ id: string } | undefined} [topic] the topic from which messages came
 * @property {boolean} [isShort] the target's queue has lost some of its messages, and nobody knows which
 *
 * @typedef {object} Entry
 * @property {number} version
 * @property {number} number
 * @property {boolean} isFull
 * @property {Record<string, QueueState>} queues
 * @property {string[]} done
 * @property {Record<string, import('./leftovers.js').Moved>} [moved]
 *
 * @typedef {object} Held
 * @property {Entry} entry
 * @property {import('amqplib').Message} message
 */

export class Progress {
  /** @type {Map<string, QueueState>} */
  queues = new Map()

  /**
   * The digests of the definitions that have moved.
   * @type {Set<string>}
   */
  done = new Set()

  /**
   * The definitions that a run has begun to move.
   * @type {Map<string, import('./leftovers.js').Moved>}
   */
  moved = new Map()

  #connection
  #signal

  /**
   * Also publishes the messages, so that none arrives after the lock is gone.
   * @type {import('./connection.js').Channel | undefined}
   */
  #channel

  /**
   * Why the broker has closed that channel.
   * @type {string | undefined}
   */
  #closed

  /** @type {Held[]} */
  #held = []
  #onDelivery = () => {}
  #number = 0
  #fullNumber = 0

  /**
   * Why the last returned message had no route.
   * @type {string | undefined}
   */
  #returned

  /**
   * @param {import('./connection.js').Connection} connection
   * @param {AbortSignal} signal
   */
  constructor(connection, signal) {
    this.#connection = connection
    this.#signal = signal
  }

  get isEmpty() {
    return this.#number === 0
  }

  /** Takes the lock and reads the records, if there are any. Resolves with what prevents that. */
  async read() {
    const connection = this.#connection
    const { value: queue } = await connection.attempt((channel) => channel.checkQueue(RECORDS))
    const obstacle = queue && (await this.#lock())
    if (obstacle || !this.isEmpty) return obstacle
    const { refusal } = await connection.attempt((channel) => channel.checkExchange(EXCHANGE))
    if (refusal) return undefined
    return `a migration has run here, but its progress in the queue '${RECORDS}' is gone. To start over, delete the exchange '${EXCHANGE}' on the target`
  }

  /** Takes the lock if `read` had nothing to lock, and stores all that is known. */
  async begin() {
    if (!this.#channel) {
      // RabbitMQ 4.3 has no consumer timeout for classic queues, and refuses the argument.
      // The attempt has its own channel, so that the retry does not reopen one that is still closing.
      await this.#connection.ask(async (channel) => {
        const trial = await this.#connection.openChannel()
        await trial.assertQueue(RECORDS, { arguments: { ...QUEUE_ARGUMENTS, 'x-consumer-timeout': WEEK_MS } }).then(
          () => trial.close(),
          () => channel.assertQueue(RECORDS, { arguments: QUEUE_ARGUMENTS }),
        )
      })
      const obstacle = await this.#lock()
      if (obstacle || !this.isEmpty)
        throw new KafkaJSNonRetriableError(`Can't migrate to RabbitMQ: ${obstacle ?? 'another migration has just run'}`)
    }
    await this.#connection.ask((channel) => channel.assertQueue(RECEIPTS, { arguments: QUEUE_ARGUMENTS }))
  }

  /** Forgets the queues that are gone, and the receipts and temporary bindings of the others. */
  prune() {
    for (const [key, state] of this.queues)
      if (['queue', 'exchange'].some((kind) => this.moved.has(`${kind} ${nameOf(key)}`)))
        this.queues.set(key, { ...state, bound: undefined, sending: undefined })
      else this.queues.delete(key)
  }

  /**
   * @param {string} key
   * @param {QueueState} state
   */
  async save(key, state) {
    this.queues.set(key, state)
    if (this.#number - this.#fullNumber > 100 + this.queues.size) return this.saveAll()
    await this.#write({ isFull: false, queues: { [key]: state }, done: [] })
  }

  async saveAll() {
    await this.#write({
      isFull: true,
      queues: Object.fromEntries(this.queues),
      done: [...this.done],
      moved: Object.fromEntries(this.moved),
    })
    const number = (this.#fullNumber = this.#number)
    await this.#until(() => this.#held.at(-1)?.entry.number === number)
    await this.#connection.wait(async () => {
      for (const { message } of this.#held.splice(0, this.#held.length - 1)) this.#channel?.ack(message)
      // Without a request behind them, closing the connection would overtake the acks.
      await this.#channel?.checkQueue(RECORDS)
    })
  }

  /**
   * Resolves with whether each message was accepted, and with the reason if one had no route or the channel has closed.
   * @param {import('./publisher.js').Publish[]} messages
   */
  async publish(messages) {
    const channel = this.#channel
    this.#returned = undefined
    if (!channel || this.#closed) throw this.#connection.refused(this.#closed ?? 'the lock is not held')
    const accepted = await this.#connection.wait(() => publishAll(channel, messages))
    // A lost connection also ends the wait for confirms.
    await this.#connection.wait(async () => {})
    if (this.#closed) throw this.#connection.refused(this.#closed)
    return { accepted, returned: /** @type {string | undefined} */ (this.#returned) }
  }

  async deleteReceipts() {
    await this.#connection.ask((channel) => channel.deleteQueue(RECEIPTS))
  }

  /** @param {Omit<Entry, 'version' | 'number'>} fields */
  async #write(fields) {
    const body = Buffer.from(JSON.stringify({ version: VERSION, number: ++this.#number, ...fields }))
    const record = { exchange: '', key: Buffer.from(RECORDS), properties: PERSISTENT, body, isMandatory: true }
    const { accepted, returned } = await this.publish([record])
    if (!accepted[0] || returned) throw this.#connection.refused(`the queue '${RECORDS}' does not take the progress`)
  }

  async #lock() {
    const connection = this.#connection
    const busy = `another migration is running. If it has just been killed, RabbitMQ releases its lock within a minute`
    for (const end = performance.now() + LOCK_WAIT_MS; performance.now() < end; await sleep(100, this.#signal)) {
      const { messageCount, consumerCount } = await connection.ask((channel) => channel.checkQueue(RECORDS))
      if (consumerCount > 0) continue
      const channel = await connection.openChannel((error) => {
        this.#closed = reasonOf(error)
        this.#onDelivery()
      })
      channel.on('return', ({ fields }) => (this.#returned = /** @type {{ replyText?: string }} */ (fields).replyText))
      try {
        this.#closed = undefined
        await connection.wait(() => channel.prefetch(0))
        await connection.wait(() => channel.consume(RECORDS, (message) => this.#take(message), { exclusive: true }))
      } catch (error) {
        if (error.code === ACCESS_REFUSED && /exclusive/.test(error.message)) continue
        throw error.code ? connection.refused(reasonOf(error)) : error
      }
      this.#channel = channel
      await this.#until(() => this.#held.length >= messageCount)
      return this.#apply()
    }
    return busy
  }

  /** @param {import('amqplib').Message | null} message */
  #take(message) {
    if (message) this.#held.push({ entry: entryOf(message.content), message })
    else this.#closed = `the queue '${RECORDS}' was deleted`
    this.#onDelivery()
  }

  #apply() {
    const entries = this.#held.map(({ entry }) => entry).sort((one, other) => one.number - other.number)
    if (entries.some(({ version }) => version > VERSION))
      return 'a newer tabmq has begun this migration. Use that version'
    const from = entries.findLastIndex(({ isFull }) => isFull)
    if (entries.some(({ version }) => ![1, VERSION].includes(version)) || (from < 0 && entries.length > 0))
      return `the queue '${RECORDS}' has other messages than the complete progress of a migration`
    for (const { version, number, isFull, queues, done, moved = {} } of entries.slice(from)) {
      for (const [key, state] of Object.entries(queues))
        this.queues.set(key, { ...state, repeated: state.repeated ?? Math.max(0, (state.held ?? 0) - state.copied) })
      for (const key of version === 1 ? Object.keys(queues) : [])
        this.moved.set(`queue ${nameOf(key)}`, { kind: 'queue', name: nameOf(key), id: parseInt(key) })
      for (const [id, one] of Object.entries(moved)) this.moved.set(id, one)
      for (const digest of done) this.done.add(digest)
      this.#number = number
      if (isFull) this.#fullNumber = number
    }
    return undefined
  }

  /** @param {() => boolean} isMet by the deliveries */
  async #until(isMet) {
    while (!isMet()) {
      if (this.#closed) throw this.#connection.refused(this.#closed)
      await this.#connection.wait(() => new Promise((resolve) => (this.#onDelivery = () => resolve(undefined))))
    }
  }
}

/** @param {string} key the id and the name of a queue or a delayed exchange */
const nameOf = (key) => key.slice(key.indexOf(' ') + 1)

/**
 * A message that is no record gets the version 0.
 * @param {Buffer} body
 * @returns {Entry}
 */
function entryOf(body) {
  const foreign = { version: 0, number: 0, isFull: false, queues: {}, done: [] }
  try {
    return {
      ...foreign,
      ...JSON.parse(body.toString(), (_, value) =>
        value?.type === 'Buffer' && Array.isArray(value.data) ? Buffer.from(value) : value,
      ),
    }
  } catch {
    return foreign
  }
}
