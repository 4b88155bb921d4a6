// What has become of dead letters. Kafka can't change or remove a single record, and programs read the dead-letter
// topic, so this is a log in a topic of its own: `__outbox.` and the name of the dead-letter topic.
//
// A record's key names a letter, and its value is like this:
//
//   {"version":2,"call":"…","action":"retry","topicId":"…","logId":"…"}
//   {"version":2,"call":"…","action":"refuse","tries":1,"message":"…"}
//
// An action counts only in the state that `STEPS` names. So if two tabs decide at once, the order of the log says
// which one has won. Each finds its own record by the random `call`. One with the field `after` counts only if it
// follows the decision with that `call`.
//
// Letters outlive the outbox's topic, but a retry must not. So it has the ids of that topic and of this log. If only
// the first has changed, the topic was deleted. A restore changes both, and version 1 has neither. Then the outbox's
// commits tell, because a restore keeps them, and a deletion does not.
import { KafkaJSError, parseCommitMetadata } from '../base/index.js'
import { randomText } from '../platform/index.js'
import { commitsOf } from './progress.js'
import { serial } from './serial.js'

const VERSION = 2

/**
 * @typedef {import('./letters.js').Letter} Letter
 * @typedef {'retry' | 'renew' | 'cancel' | 'accept' | 'refuse'} Action
 * @typedef {object} Outcome
 * @property {'failed' | 'retrying' | 'settled'} state
 * @property {number} [tries] those of the last retry, if that has failed too
 * @property {string} [message] its error
 * @property {string} [call] that of the last decision
 * @property {string} [topicId] that of the outbox's topic at the time of a retry
 * @property {string} [logId] that of this log at the time
 */

/** @type {Record<Action, { from: Outcome['state'], to: Outcome['state'] }>} */
const STEPS = {
  retry: { from: 'failed', to: 'retrying' },
  renew: { from: 'retrying', to: 'retrying' },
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
    return this.#outcomes.get(letter.decisionKey) ?? UNDECIDED
  }

  /**
   * Ends the retries whose topic was deleted, and gives the present ids to those of a snapshot or of version 1.
   * @param {Letter[]} letters
   */
  async checkRetries(letters) {
    const retries = letters
      .map((letter) => ({ letter, ...this.outcomeOf(letter) }))
      .filter(({ state }) => state === 'retrying')
    if (retries.length === 0) return
    const { topicId, logId } = await this.#ensureTopics()
    const outdated = retries.filter((retry) => retry.topicId !== topicId || retry.logId !== logId)
    if (outdated.length === 0) return

    const hasCommits = (await commitsOf(this.#parts.admin, this.#parts.topic)).size > 0
    await Promise.all(
      outdated.map((retry) =>
        this.decide(retry.letter, retry.logId !== logId && hasCommits ? 'renew' : 'refuse', { after: retry.call }),
      ),
    )
  }

  /**
   * Stores a decision. Resolves with false if another one came first.
   * @param {Letter} letter
   * @param {Action} action
   * @param {{ tries?: number, message?: string, after?: string }} [details]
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
        ...(STEPS[action].to === 'retrying' && ids),
        ...details,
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
    const { reader, group } = this.#parts
    const { topicId: logId, ranges } = await reader.extentOf(this.topic)
    if (logId !== this.#logId) {
      this.#logId = logId
      this.#outcomes.clear()
      this.next = 0
    }

    const { low = 0, high = 0 } = ranges.find(({ partition }) => partition === 0) ?? {}
    for await (const batch of reader.batches(this.topic, { partition: 0, low: Math.max(low, this.next), high })) {
      for (const { key, value } of batch.messages) {
        const { call, action, after, ...details } = parseCommitMetadata(String(value), VERSION, group)
        const step = STEPS[/** @type {Action} */ (action)]
        const last = this.#outcomes.get(String(key)) ?? UNDECIDED
        const hasWon = step?.from === last.state && (after === undefined || after === last.call)
        if (hasWon) this.#outcomes.set(String(key), { ...details, call, state: step.to })
        if (this.#calls.has(call)) this.#calls.set(call, hasWon)
      }
      this.next = batch.lastOffset + 1
    }
  })
}
