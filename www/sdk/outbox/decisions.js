// What has become of dead letters. Kafka can't change or remove a single record, and programs read the dead-letter
// topic, so this is a log in a topic of its own: `__outbox.` and the name of the dead-letter topic.
//
// A record's key names a letter, and its value is like this:
//
//   {"version":2,"call":"…","action":"retry","topicId":"…","logId":"…"}
//   {"version":2,"call":"…","action":"refuse","tries":1,"message":"…"}
//
// An action counts only in the state that `STEPS` names. So if two tabs decide at once, the order of the log says
// which one has won. Each finds its own record by the random `call`.
//
// Letters outlive the outbox's topic, but a retry must not. So the program's decisions have the ids of that topic and
// of this log. If only the first has changed since, the topic was deleted, and the letter counts as failed. A restore
// changes both, and version 1 has neither: such a retry holds, and is stored again with the present ids.
import { KafkaJSError, parseCommitMetadata } from '../base/index.js'
import { topicIdOf, unlessUnknown } from '../kafka/index.js'
import { randomText } from '../platform/index.js'
import { serial } from './serial.js'

const VERSION = 2

/**
 * @typedef {import('./letters.js').Letter} Letter
 * @typedef {'retry' | 'cancel' | 'accept' | 'refuse'} Action
 * @typedef {object} Outcome
 * @property {'failed' | 'retrying' | 'settled'} state
 * @property {number} [tries] those of the last retry, if that has failed too
 * @property {string} [message] its error
 * @property {string} [topicId] that of the outbox's topic when the program decided
 * @property {string} [logId] that of this log at the time
 * @property {boolean} [hasLapsed] true for a retry whose topic was gone at the last refresh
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
  #logId = ''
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
    const outcome = this.#outcomes.get(letter.decisionKey)
    return outcome && !outcome.hasLapsed ? outcome : UNDECIDED
  }

  /**
   * Stores the retries again that are from a snapshot or of version 1, so that a deletion ends them too.
   * @param {Letter[]} letters that are to be sent again
   */
  renew(letters) {
    const foreign = letters.filter((letter) => {
      const { state, logId } = this.outcomeOf(letter)
      return state === 'retrying' && logId !== this.#logId
    })
    return Promise.all(foreign.map((letter) => this.decide(letter, 'retry')))
  }

  /**
   * Stores a decision. Resolves with false if another one came first.
   * @param {Letter} letter
   * @param {Action} action
   * @param {Pick<Outcome, 'tries' | 'message'>} [details]
   */
  async decide(letter, action, details) {
    const { topic } = this
    const call = randomText()
    this.#calls.set(call, undefined)
    try {
      const ids = await this.#ensureTopics()
      const value = JSON.stringify({
        version: VERSION,
        call,
        action,
        ...(STEPS[action].from === 'failed' ? ids : details),
      })
      await this.#parts.producer.send({ topic, messages: [{ partition: 0, key: letter.decisionKey, value }] })
      await this.refresh()
      const hasWon = this.#calls.get(call)
      if (hasWon === undefined) throw new KafkaJSError(`Topic '${topic}' has lost a record that was just written`)
      return hasWon
    } finally {
      this.#calls.delete(call)
    }
  }

  #ensureTopics = serial(async () => {
    const { retentionGuard, topic } = this.#parts
    return { topicId: await retentionGuard.records(topic), logId: await retentionGuard.letters(this.topic, topic) }
  })

  refresh = serial(async () => {
    const { admin, reader, topic, group } = this.#parts
    const { topicId: logId, ranges } = await reader.extentOf(this.topic)
    if (logId !== this.#logId) {
      this.#logId = logId
      this.#outcomes.clear()
      this.next = 0
    }

    const { low = 0, high = 0 } = ranges.find(({ partition }) => partition === 0) ?? {}
    for await (const batch of reader.batches(this.topic, { partition: 0, low: Math.max(low, this.next), high })) {
      for (const { key, value } of batch.messages) {
        const { call, action, ...details } = parseCommitMetadata(String(value), VERSION, group)
        const step = STEPS[/** @type {Action} */ (action)]
        const hasWon = step?.from === stateFor(details, this.#outcomes.get(String(key)) ?? UNDECIDED)
        if (hasWon) this.#outcomes.set(String(key), { ...details, state: step.to })
        if (this.#calls.has(call)) this.#calls.set(call, hasWon)
      }
      this.next = batch.lastOffset + 1
    }

    const retries = [...this.#outcomes.values()].filter((one) => one.state === 'retrying' && one.logId === logId)
    if (retries.length === 0) return
    const topicId = await topicIdOf(admin, topic).catch(unlessUnknown)
    for (const retry of retries) retry.hasLapsed = retry.topicId !== topicId
  })
}

/**
 * The state that a decision meets. A retry with other ids does not stand in the program's way.
 * @param {Pick<Outcome, 'topicId' | 'logId'>} decision
 * @param {Outcome} outcome
 */
const stateFor = ({ topicId, logId }, outcome) =>
  outcome.state === 'retrying' && topicId && (topicId !== outcome.topicId || logId !== outcome.logId)
    ? 'failed'
    : outcome.state
