// What has become of dead letters. Kafka can't change or remove a single record, and programs read the dead-letter
// topic, so this is a log in a topic of its own: `__outbox.` and the name of the dead-letter topic.
//
// A record's key names a letter, and its value is like this:
//
//   {"version":1,"call":"…","action":"refuse","tries":1,"message":"…"}
//
// An action counts only in the state that `STEPS` names. So if two tabs decide at once, the order of the log says
// which one has won. Each finds its own record by the random `call`.
import { KafkaJSError, parseCommitMetadata } from '../base/index.js'
import { randomText } from '../platform/index.js'
import { serial } from './serial.js'

const VERSION = 1

/**
 * @typedef {import('./letters.js').Letter} Letter
 * @typedef {'retry' | 'cancel' | 'accept' | 'refuse'} Action
 * @typedef {object} Outcome
 * @property {'failed' | 'retrying' | 'settled'} state
 * @property {number} [tries] those of the last retry, if that has failed too
 * @property {string} [message] its error
 */

/** @type {Record<Action, { from: Outcome['state'], to: Outcome['state'] }>} */
const STEPS = {
  retry: { from: 'failed', to: 'retrying' },
  cancel: { from: 'failed', to: 'settled' },
  accept: { from: 'retrying', to: 'settled' },
  refuse: { from: 'retrying', to: 'failed' },
}

/** @type {Outcome} */
const UNDECIDED = { state: 'failed' }

/** Follows the log, and appends to it. */
export class Decisions {
  #parts
  #topicId = ''
  /** @type {Map<string, Outcome>} */
  #outcomes = new Map()

  /**
   * Whether each pending call has won; undefined until its record is read.
   * @type {Map<unknown, boolean | undefined>}
   */
  #calls = new Map()

  /** The offset to read next. */
  next = 0

  /** @param {import('./failures.js').Parts} parts */
  constructor(parts) {
    this.#parts = parts
    this.topic = `__outbox.${parts.deadLetterTopic}`
  }

  /** @param {Letter} letter */
  outcomeOf(letter) {
    return this.#outcomes.get(letter.decisionKey) ?? UNDECIDED
  }

  /**
   * Stores a decision. Resolves with false if another one came first.
   * @param {Letter} letter
   * @param {Action} action
   * @param {Omit<Outcome, 'state'>} [details]
   */
  async decide(letter, action, details) {
    const { topic } = this
    const call = randomText()
    const value = JSON.stringify({ version: VERSION, call, action, ...details })
    this.#calls.set(call, undefined)
    try {
      await this.#ensureTopic()
      await this.#parts.producer.send({ topic, messages: [{ partition: 0, key: letter.decisionKey, value }] })
      await this.refresh()
      const hasWon = this.#calls.get(call)
      if (hasWon === undefined) throw new KafkaJSError(`Topic '${topic}' has lost a record that was just written`)
      return hasWon
    } finally {
      this.#calls.delete(call)
    }
  }

  #ensureTopic = serial(async () => void (await this.#parts.retentionGuard.letters(this.topic, this.#parts.topic)))

  refresh = serial(async () => {
    const { reader, group } = this.#parts
    const { topicId, ranges } = await reader.extentOf(this.topic)
    if (topicId !== this.#topicId) {
      this.#topicId = topicId
      this.#outcomes.clear()
      this.next = 0
    }

    const { low = 0, high = 0 } = ranges.find(({ partition }) => partition === 0) ?? {}
    for await (const batch of reader.batches(this.topic, { partition: 0, low: Math.max(low, this.next), high })) {
      for (const { key, value } of batch.messages) {
        const { call, action, ...details } = parseCommitMetadata(String(value), VERSION, group)
        const step = STEPS[/** @type {Action} */ (action)]
        const { state } = this.#outcomes.get(String(key)) ?? UNDECIDED
        const hasWon = step?.from === state
        if (hasWon) this.#outcomes.set(String(key), { ...details, state: step.to })
        if (this.#calls.has(call)) this.#calls.set(call, hasWon)
      }
      this.next = batch.lastOffset + 1
    }
  })
}
