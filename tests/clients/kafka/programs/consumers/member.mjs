// A member of a consumer group, written in the ways that programs commonly are.
import { Break } from '../trial.mjs'

/**
 * @typedef {import('../../../../../dist/sdk/node.js').Consumer} Consumer
 * @typedef {import('../../../../../dist/sdk/node.js').ConsumerOptions} ConsumerOptions
 * @typedef {import('../../../../../dist/sdk/node.js').RunOptions} RunOptions
 * @typedef {import('../../../../../dist/sdk/node.js').KafkaMessage} KafkaMessage
 * @typedef {object} Delivery
 * @property {string} topic
 * @property {number} partition
 * @property {KafkaMessage} message
 *
 * @typedef {(delivery: Delivery) => Promise<void>} Work a record is finished when this resolves
 * @typedef {keyof typeof STYLES} Style
 */

/** What a handler throws on purpose. */
export class WorkError extends Error {}

/** @satisfies {Record<string, (work: Work, consumer: Consumer) => RunOptions>} */
const STYLES = {
  eachMessage: (work) => ({ eachMessage: work }),

  // kafkajs has no iterator, so it gets the nearest thing.
  'for await': (work) => ({ eachMessage: work }),

  commitOffsets: (work, consumer) => ({
    autoCommit: false,
    async eachMessage({ topic, partition, message }) {
      await work({ topic, partition, message })
      await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
    },
  }),

  eachBatch: (work) => ({
    async eachBatch({ batch }) {
      for (const message of batch.messages) await work({ topic: batch.topic, partition: batch.partition, message })
    },
  }),

  isStale: (work) => ({
    async eachBatch({ batch, isStale, resolveOffset }) {
      for (const message of batch.messages) {
        if (isStale()) break
        await work({ topic: batch.topic, partition: batch.partition, message })
        resolveOffset(message.offset)
      }
    },
  }),

  isRunning: (work) => ({
    async eachBatch({ batch, isRunning, isStale, resolveOffset }) {
      for (const message of batch.messages) {
        if (!isRunning() || isStale()) break
        await work({ topic: batch.topic, partition: batch.partition, message })
        resolveOffset(message.offset)
      }
    },
  }),

  resolveOffset: (work) => ({
    eachBatchAutoResolve: false,
    async eachBatch({ batch, heartbeat, isRunning, isStale, resolveOffset }) {
      for (const message of batch.messages) {
        if (!isRunning() || isStale()) break
        await work({ topic: batch.topic, partition: batch.partition, message })
        resolveOffset(message.offset)
        await heartbeat()
      }
    },
  }),
}

export const STYLE_NAMES = /** @type {Style[]} */ (Object.keys(STYLES))

/** kafkajs ignores `groupProtocol`, and has only its own assigner. */
const PROTOCOLS = /** @satisfies {Record<string, ConsumerOptions>} */ ({
  classic: {},
  cooperative: { partitionAssigners: ['cooperative-sticky'] },
  consumer: { groupProtocol: 'consumer' },
})

/** Short waits, so that a run takes seconds. */
const TIMING = { heartbeatInterval: 100, maxWaitTimeInMs: 300, sessionTimeout: 10_000, metadataMaxAge: 1000 }
const RETRY = { initialRetryTime: 50, maxRetryTime: 300, retries: 10 }

/**
 * @typedef {object} MemberOptions
 * @property {string[]} topics
 * @property {boolean} fromBeginning
 * @property {Style} style
 * @property {Work} work
 * @property {keyof typeof PROTOCOLS} [protocol]
 * @property {ConsumerOptions} [consumer]
 * @property {RunOptions} [run]
 */

export class Member {
  #trial
  #options
  #consumer
  #joins = 0
  #isSubscribed = false
  #isRunning = false
  #loop = Promise.resolve()

  /**
   * @param {import('../trial.mjs').Trial} trial
   * @param {MemberOptions} options
   */
  constructor(trial, options) {
    this.#trial = trial
    this.#options = options

    const consumer = trial.kafka.consumer({
      groupId: trial.name,
      ...TIMING,
      ...(trial.client === 'tabmq' && PROTOCOLS[options.protocol ?? 'classic']),
      ...options.consumer,
      retry: { ...RETRY, ...options.consumer?.retry, restartOnFailure: async () => this.#isRunning },
    })
    consumer.on(consumer.events.GROUP_JOIN, () => void this.#joins++)
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      if (this.#isRunning && !payload.restart) trial.fail(new Break('error', `crashed: ${payload.error.message}`))
    })
    this.#consumer = consumer
    trial.defer(() => this.disconnect())
  }

  /** Resolves when the member has joined its group. */
  async start() {
    const { topics, fromBeginning, style, work, run } = this.#options
    const trial = this.#trial
    const consumer = this.#consumer
    const joins = this.#joins

    if (!this.#isSubscribed) {
      await trial.step('a consumer has connected', consumer.connect())
      await trial.step('a consumer has subscribed', consumer.subscribe({ topics, fromBeginning }))
      this.#isSubscribed = true
    }

    this.#isRunning = true
    const isLoop = style === 'for await' && trial.client === 'tabmq'
    const running = isLoop ? this.#iterate() : consumer.run({ ...run, ...STYLES[style](work, consumer) })
    this.#loop = running.catch((error) => trial.fail(error))
    await trial.until('a member has joined', () => this.#joins > joins)
  }

  /** An exception ends a loop, so the program begins another. */
  async #iterate() {
    while (this.#isRunning) {
      try {
        for await (const delivery of this.#consumer) await this.#options.work(delivery)
      } catch (error) {
        if (this.#isRunning && !(error instanceof WorkError)) throw error
      }
    }
  }

  async stop() {
    this.#isRunning = false
    await this.#consumer.stop()
    await this.#loop
  }

  async disconnect() {
    this.#isRunning = false
    await this.#consumer.disconnect()
    await this.#loop
  }
}
