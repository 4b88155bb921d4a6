// `cluster.injectFault`: checks a fault, and writes it where the brokers look.
import { apiKeyNamed, errorCodeNamed } from '../tabmq.js'
import { INT_MAX, TabmqOptionError, anything, by, check, flag, text, topicOf, whole } from '../base/index.js'
import { ENDLESS, FAULTS_MAX, FaultSlots } from '../broker/index.js'

/** The APIs whose topics the brokers tell. */
const WITH_TOPICS = ['Produce', 'Fetch', 'ListOffsets', 'Metadata', 'OffsetCommit', 'CreateTopics']
/** The names that kafkajs and librdkafka still have for Kafka's errors. */
const OLD_NAMES = new Map([
  ['NOT_LEADER_FOR_PARTITION', 'NOT_LEADER_OR_FOLLOWER'],
  ['GROUP_LOAD_IN_PROGRESS', 'COORDINATOR_LOAD_IN_PROGRESS'],
  ['GROUP_COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_NOT_AVAILABLE'],
  ['NOT_COORDINATOR_FOR_GROUP', 'NOT_COORDINATOR'],
])
const COUNT_MAX = 1_000_000
const CLIENT_ID_MAX = 255

const OPTIONS = {
  api: { ...text, want: "the name of a Kafka API, such as 'Produce'" },
  topic: anything,
  clientId: anything,
  broker: whole(0, INT_MAX),
  count: anything,
  error: anything,
  delayMs: whole(1, 3_600_000),
  loseResponse: by(flag, false),
}

export const newFaults = () => new Faults()

export class Faults {
  #slots = new FaultSlots()
  #lastId = 0
  /** For the brokers' threads. */
  buffer = this.#slots.buffer

  /** @param {unknown} given @param {number[]} brokers */
  add(given, brokers) {
    const { count = 1, ...fault } = check(given, OPTIONS)
    const { api, topic, clientId, broker, error, delayMs, loseResponse } = fault
    const key = apiKeyNamed(api) ?? refuse('api', `must be ${OPTIONS.api.want}`)
    if (topic !== undefined && topicOf(topic) && !WITH_TOPICS.includes(api))
      refuse('topic', `can be given only with ${WITH_TOPICS.join(', ')}`)
    if (clientId !== undefined && (typeof clientId !== 'string' || clientId.length > CLIENT_ID_MAX))
      refuse('clientId', `must be a text of at most ${CLIENT_ID_MAX} characters`)
    if (broker !== undefined && !brokers.includes(broker)) refuse('broker', `there is no broker ${broker}`)
    if (count !== 'always' && !whole(1, COUNT_MAX).check(count))
      refuse('count', `must be a whole number from 1 to ${COUNT_MAX}, or 'always'`)
    if ([error !== undefined, delayMs !== undefined, loseResponse].filter(Boolean).length !== 1)
      refuse('error', 'a fault has exactly one of error, delayMs and loseResponse')
    const code = error === undefined ? 0 : text.check(error) && errorCodeNamed(OLD_NAMES.get(error) ?? error)
    if (error !== undefined && !code)
      refuse('error', "must be the name of a Kafka error, such as 'NOT_ENOUGH_REPLICAS'")
    const order = {
      id: ++this.#lastId,
      code: Number(code),
      fault: { ...fault, loseResponse: loseResponse || undefined },
    }
    if (!this.#slots.add(key, count === 'always' ? ENDLESS : count, order))
      refuse('count', `at most ${FAULTS_MAX} faults can be pending`)
  }

  /** @returns {import('../index.js').Fault[]} */
  list() {
    return this.#slots.pending().map(({ fault, state }) => {
      const left = state & ENDLESS
      return { ...fault, count: left === ENDLESS ? 'always' : left }
    })
  }

  clear() {
    this.#slots.clear()
  }
}

/** @param {string} option @param {string} why @returns {never} */
function refuse(option, why) {
  throw new TabmqOptionError(option, why)
}
