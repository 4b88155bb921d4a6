// Delayed delivery on Kafka, which has none of its own. Each delay has a topic, and a consumer that pauses until the
// oldest record is due and then moves it to its output. All records of a topic have the same delay, so none waits
// behind one that is due later.
/** @import { Consumer, EachBatchPayload, Kafka, KafkaMessage, Message } from '../../sdk/index.js' */
/** @import { Place, Service } from '../services/types.js' */
import { delayPlaceOf, delaysOf } from '../services/delays.js'
import { REFUSALS } from '../services/messages.js'

/**
 * What the relays need from their instance.
 * @typedef {object} Owner
 * @property {(topic: string, records: Message[]) => Promise<unknown>} send
 * @property {(error: unknown) => void} onSendError
 * @property {(reason: string) => void} refused
 */

const RETRY_MS = 1000
/** Timers are suspended while a computer sleeps, so a long pause ends sooner, to look at the clock. */
const PAUSE_MAX_MS = 30_000
/** The shortest session that Kafka allows by default, so that another instance soon takes over after a crash. */
const SESSION = { sessionTimeout: 6000, heartbeatInterval: 1000 }

/** Creates an instance's delay topics, and forwards their records when they are due. */
export class Relays {
  #kafka
  #service
  #owner
  #isEnded = false
  #hasError = false

  /**
   * The cluster's delay topics.
   * @type {Set<string>}
   */
  #topics = new Set()

  /** @type {Map<string, Promise<void>>} */
  #creating = new Map()
  /** @type {Map<string, Consumer>} */
  #consumers = new Map()

  /**
   * @param {Kafka} kafka
   * @param {Service} service
   * @param {Owner} owner
   */
  constructor(kafka, service, owner) {
    this.#kafka = kafka
    this.#service = service
    this.#owner = owner
  }

  /** @param {Service} service */
  change(service) {
    this.#service = service
    this.#syncConsumers()
  }

  /**
   * Notes that a delay topic was created or deleted.
   * @type {(topic: string, exists: boolean) => void}
   */
  know(topic, exists) {
    this.#topics[exists ? 'add' : 'delete'](topic)
    this.#syncConsumers()
  }

  /**
   * Resolves with the name of the topic for a delay, once it exists.
   * @type {(output: Place, ms: number) => Promise<string>}
   */
  async topicFor(output, ms) {
    const { name } = /** @type {Place} */ (delayPlaceOf('kafka', output, ms))
    if (!this.#topics.has(name) && !this.#creating.has(name))
      this.#creating.set(
        name,
        this.#create(name).finally(() => this.#creating.delete(name)),
      )
    await this.#creating.get(name)
    return name
  }

  /** Commits what it has moved, and leaves the groups. */
  stop() {
    this.end()
    return Promise.allSettled([...this.#consumers.values()].map((consumer) => consumer.disconnect()))
  }

  end() {
    this.#isEnded = true
  }

  /** @param {string} topic */
  async #create(topic) {
    const admin = this.#kafka.admin()
    try {
      const replicationFactor = Math.min(3, (await admin.describeCluster()).brokers.length)
      await admin.createTopics({ topics: [{ topic, numPartitions: 1, replicationFactor }] })
    } finally {
      await admin.disconnect()
    }
    this.know(topic, true)
  }

  /** Keeps one consumer for each delay topic of the service's outputs. */
  #syncConsumers() {
    if (this.#isEnded) return
    const delays = delaysOf('kafka', this.#service, this.#topics)
    for (const topic of this.#consumers.keys()) if (!delays.some(({ name }) => name === topic)) this.#drop(topic)
    for (const { name, output, ms } of delays) if (!this.#consumers.has(name)) this.#consume(name, output.name, ms)
  }

  /** @param {string} topic */
  #drop(topic) {
    this.#consumers.get(topic)?.disconnect().catch(console.warn)
    this.#consumers.delete(topic)
  }

  /** @type {(topic: string, output: string, ms: number) => Promise<void>} */
  async #consume(topic, output, ms) {
    const consumer = this.#kafka.consumer({ groupId: topic, allowAutoTopicCreation: false, ...SESSION })
    this.#consumers.set(topic, consumer)

    const isWanted = () => !this.#isEnded && this.#consumers.get(topic) === consumer
    const failed = (/** @type {unknown} */ error) => {
      if (!isWanted()) return
      this.#reportError(error)
      this.#drop(topic)
      setTimeout(() => this.#syncConsumers(), RETRY_MS)
    }

    consumer.on(consumer.events.CRASH, ({ payload }) => void (payload.restart || failed(payload.error)))
    try {
      await consumer.subscribe({ topic, fromBeginning: true })
      if (!isWanted()) return
      await consumer.run({
        autoCommitThreshold: 1,
        eachBatchAutoResolve: false,
        eachBatch: async (payload) => {
          const waitMs = await this.#move(payload, output, ms)
          if (waitMs === null) return
          const resume = payload.pause()
          setTimeout(() => isWanted() && resume(), Math.min(waitMs, PAUSE_MAX_MS))
        },
      })
      this.#reportError(null)
    } catch (error) {
      failed(error)
    }
  }

  /**
   * Moves the records that are due. Resolves with the time until the next one is, or with null if the batch has no
   * more.
   * @type {(payload: EachBatchPayload, output: string, ms: number) => Promise<number | null>}
   */
  async #move({ batch: { messages }, resolveOffset }, output, ms) {
    const now = Date.now()
    const next = messages.find(({ timestamp }) => Number(timestamp) + ms > now)
    const due = next ? messages.slice(0, messages.indexOf(next)) : messages
    if (due.length) {
      try {
        await this.#copy(due, output, resolveOffset)
      } catch (error) {
        this.#reportError(error)
        return RETRY_MS
      }
      this.#reportError(null)
    }
    return next ? Number(next.timestamp) + ms - Date.now() : null
  }

  /**
   * Sends due records to their output. It skips one that the output will never accept, which would block all behind it.
   * @type {(due: KafkaMessage[], output: string, resolveOffset: (offset: string) => void) => Promise<void>}
   */
  async #copy(due, output, resolveOffset) {
    const records = due.map(({ key, value, headers, timestamp }) => ({
      key,
      value,
      headers: { ...headers, tabmq_sent_at: timestamp },
    }))
    try {
      await this.#owner.send(output, records)
    } catch (error) {
      const { type = '', message, outcomes } = /** @type {Error & { type?: string, outcomes?: string[] }} */ (error)
      const unstored = due.filter((_, at) => outcomes?.[at] !== 'stored')
      if (!REFUSALS.includes(type)) throw error
      if (due.length === 1) this.#owner.refused(message)
      // Kafka refuses a whole batch, and doesn't say for which record.
      else for (const one of unstored) await this.#copy([one], output, resolveOffset)
    }
    resolveOffset(due[due.length - 1].offset)
  }

  /** @param {unknown} error null after a success */
  #reportError(error) {
    if (!this.#isEnded && (error || this.#hasError)) this.#owner.onSendError(error)
    this.#hasError = Boolean(error)
  }
}
