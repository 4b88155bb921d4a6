// `cluster.injectFault`: checks a fault, makes it known to the brokers and the queue server, and reports its hits.
import { apiKeyNamed, errorCodeNamed, faultCanMatch } from '../tabmq.js'
import {
  DAY_MS,
  INT_MAX,
  KafkaJSNonRetriableError,
  KafkaJSTimeout,
  TabmqOptionError,
  abortSignal,
  anything,
  by,
  check,
  flag,
  text,
  topicOf,
  whole,
} from '../base/index.js'
import { sleep, storageRule } from '../platform/index.js'
import { FAULTS_BYTES, FAULTS_MAX, FaultSlots, QUEUES_KEY, lacksDetails } from '../broker/index.js'

/** @typedef {import('../index.js').Fault} Fault */
/** @typedef {import('../index.js').FaultStatus} FaultStatus */
/**
 * Posts the pending faults to a worker whenever they change.
 * @typedef {(message: import('../messages.js').FaultsChanged) => void} Follower
 */

/** The names that kafkajs and librdkafka still have for Kafka's errors. */
const OLD_NAMES = new Map([
  ['NOT_LEADER_FOR_PARTITION', 'NOT_LEADER_OR_FOLLOWER'],
  ['GROUP_LOAD_IN_PROGRESS', 'COORDINATOR_LOAD_IN_PROGRESS'],
  ['GROUP_COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_NOT_AVAILABLE'],
  ['NOT_COORDINATOR_FOR_GROUP', 'NOT_COORDINATOR'],
])
/**
 * The queue server's calls, each with the options that only some faults have.
 * @type {Map<string, string[]>}
 */
const QUEUE_APIS = new Map([
  ['connect', []],
  ['publish', ['queue', 'exchange', 'loseResponse']],
  ['ack', ['queue']],
])
const NAME_MAX = 255
const COUNT_MAX = 1_000_000
const CLIENT_ID_MAX = 255
const GROUP_ID_MAX = 1000
/** How often a wait polls the shared memory. Its timer also keeps the process alive. */
const POLL_MS = 2
/**
 * How long a wait gives a broker to write the details of a hit that it has counted. It may have been killed in between.
 */
const DETAILS_MS = 1000

const OPTIONS = {
  api: {
    ...text,
    want: "'connect', 'publish', 'ack', or the name of a Kafka API that tabmq serves to clients, such as 'Produce'",
  },
  queue: anything,
  exchange: anything,
  topic: anything,
  partition: whole(0, INT_MAX),
  groupId: anything,
  clientId: anything,
  broker: whole(0, INT_MAX),
  count: anything,
  error: anything,
  delayMs: whole(1, 3_600_000),
  loseResponse: by(flag, false),
}
const WAIT_OPTIONS = { count: by(whole(1, COUNT_MAX), 1), timeout: by(whole(0, DAY_MS), 30_000), signal: abortSignal }

/** The injected faults of one cluster, on the owner's side. */
export class Faults {
  /**
   * The memory in which Node's threads share the faults. A page has no shared memory, and posts its faults to the
   * workers.
   */
  buffer = storageRule.default === 'memory' ? new SharedArrayBuffer(FAULTS_BYTES) : undefined

  /**
   * Holds the faults. It is created when the first one is injected.
   * @type {FaultSlots | undefined}
   */
  #slots

  /** @type {Set<Follower>} */
  #followers = new Set()
  #lastId = 0

  /**
   * For each slot, a function that copies the status of its last fault into that fault's handle, before the slot is
   * reused.
   * @type {(() => void)[]}
   */
  #saveFinalStatus = []

  /**
   * @param {unknown} given
   * @param {number[]} brokers
   * @param {AbortSignal} closed
   * @param {boolean} hasQueuesElsewhere
   */
  add(given, brokers, closed, hasQueuesElsewhere) {
    const { key, code, fault } = checkFault(given, brokers)
    if (key === QUEUES_KEY && hasQueuesElsewhere) refuse('api', 'is of the queue server, which runs in another tab')

    const slots = (this.#slots ??= new FaultSlots(this.buffer ?? new ArrayBuffer(FAULTS_BYTES)))
    const slot = slots.freeSlot() ?? refuse('count', `at most ${FAULTS_MAX} faults can be pending`)
    this.#saveFinalStatus[slot]?.()
    slots.write(slot, { ...fault, id: ++this.#lastId, key, code })
    this.#notifyFollowers()

    /** @type {FaultStatus | undefined} */
    let finalStatus
    this.#saveFinalStatus[slot] = () => (finalStatus = slots.status(slot))
    const status = () =>
      finalStatus ? { ...finalStatus, hits: finalStatus.hits.map((hit) => ({ ...hit })) } : slots.status(slot)
    const clear = () => {
      if (!finalStatus) slots.clear(slot)
      this.#notifyFollowers()
    }
    const handle = new InjectedFault(fault, { status, clear, closed })
    return /** @type {InjectedFault & void} */ (handle)
  }

  /** @returns {Fault[]} */
  list() {
    return (this.#slots?.pending() ?? []).map(({ rule: { id: _id, key: _key, code: _code, ...fault }, hitCount }) => ({
      ...fault,
      count: fault.count === 'always' ? fault.count : Number(fault.count) - hitCount,
    }))
  }

  clear() {
    this.#slots?.clearAll()
    this.#notifyFollowers()
  }

  /**
   * In a page, gives a worker the pending faults.
   * @param {Follower} post
   */
  tell(post) {
    if (this.#slots && !this.buffer) post({ type: 'faults', pending: this.#slots.pending() })
  }

  /**
   * Gives a worker the pending faults now and after each change, until the returned function is called.
   * @param {Follower} post
   */
  follow(post) {
    this.tell(post)
    this.#followers.add(post)
    return () => void this.#followers.delete(post)
  }

  /**
   * Counts a hit that a worker has reported.
   * @param {import('../messages.js').FaultHasHit} message
   */
  heard({ found, hit }) {
    this.#slots?.claim(found, hit, true)
    if (!this.#slots?.isPending(found.slot)) this.#notifyFollowers()
  }

  #notifyFollowers() {
    for (const post of this.#followers) this.tell(post)
  }
}

/**
 * The handle that `injectFault` returns. It has no `then` and no public fields, so awaiting it or sending it to another
 * thread has no effect.
 */
class InjectedFault {
  #fault
  #slot

  /**
   * @param {Fault} fault
   * @param {{ status: () => FaultStatus, clear: () => unknown, closed: AbortSignal }} slot
   */
  constructor(fault, slot) {
    this.#fault = fault
    this.#slot = slot
  }

  status() {
    const status = this.#slot.status()
    return { ...status, pending: status.pending && !this.#slot.closed.aborted }
  }

  clear() {
    this.#slot.clear()
  }

  /** @param {import('../index.js').FiredOptions} [given] */
  async fired(given = {}) {
    const { count, timeout, signal } = check(given, WAIT_OPTIONS)
    const { queue, count: limit } = this.#fault
    const { closed } = this.#slot
    const api = queue === undefined ? this.#fault.api : `${this.#fault.api} in queue '${queue}'`
    if (limit !== 'always' && count > Number(limit)) refuse('count', `must be at most ${limit}, the count of the fault`)

    const deadline = performance.now() + timeout
    for (;;) {
      signal?.throwIfAborted()
      const { pending, hitCount } = this.status()
      if (hitCount >= count) return this.#statusWithDetails()
      closed.throwIfAborted()
      const progress = `it had fired ${hitCount} of ${count} times`
      if (!pending) throw new KafkaJSNonRetriableError(`The fault for ${api} was cleared when ${progress}`)
      if (performance.now() >= deadline)
        throw new KafkaJSTimeout(`The wait for the fault for ${api} ended after ${timeout} ms, when ${progress}`)
      await sleep(POLL_MS, closed)
    }
  }

  async #statusWithDetails() {
    const deadline = performance.now() + DETAILS_MS
    const { closed } = this.#slot
    for (;;) {
      const status = this.status()
      if (!lacksDetails(status) || closed.aborted || performance.now() >= deadline) return status
      await sleep(POLL_MS, closed)
    }
  }

  get [Symbol.toStringTag]() {
    return 'InjectedFault'
  }
}

/**
 * @param {unknown} given
 * @param {number[]} brokers
 * @returns {{ key: number, code: number, fault: Fault }}
 */
function checkFault(given, brokers) {
  const { count = 1, loseResponse, ...rest } = check(given, OPTIONS)
  const fault = { ...rest, loseResponse: loseResponse || undefined, count }
  const { api, clientId, error, delayMs } = fault
  const protocolCodes = QUEUE_APIS.has(api) ? checkForQueues(fault) : checkForKafka(fault, brokers)
  if (clientId !== undefined && (typeof clientId !== 'string' || clientId.length > CLIENT_ID_MAX))
    refuse('clientId', `must be a text of at most ${CLIENT_ID_MAX} characters`)
  if (count !== 'always' && !whole(1, COUNT_MAX).check(count))
    refuse('count', `must be a whole number from 1 to ${COUNT_MAX}, or 'always'`)
  if ([error !== undefined, delayMs !== undefined, loseResponse].filter(Boolean).length !== 1)
    refuse('error', 'a fault has exactly one of error, delayMs and loseResponse')
  return { ...protocolCodes, fault }
}

/** @param {Fault} fault */
function checkForQueues(fault) {
  const { api, error, queue, exchange } = fault
  for (const name of /** @type {const} */ ([
    'topic',
    'partition',
    'groupId',
    'broker',
    'queue',
    'exchange',
    'loseResponse',
  ]))
    if (fault[name] !== undefined && !QUEUE_APIS.get(api)?.includes(name)) refuse(name, `does not apply to '${api}'`)
  for (const [option, name] of Object.entries({ queue, exchange }))
    if (name !== undefined && (typeof name !== 'string' || name.length > NAME_MAX))
      refuse(option, `must be a text of at most ${NAME_MAX} characters`)
  if (queue === '') refuse('queue', 'must not be empty')
  if (error !== undefined && error !== 'REJECTED') refuse('error', `must be 'REJECTED' for '${api}'`)
  return { key: QUEUES_KEY, code: 0 }
}

/**
 * @param {Fault} fault
 * @param {number[]} brokers
 */
function checkForKafka({ api, topic, partition, groupId, broker, error, queue, exchange }, brokers) {
  const key = apiKeyNamed(api) ?? refuse('api', `must be ${OPTIONS.api.want}`)
  if (topic !== undefined) topicOf(topic)
  if (groupId !== undefined && (typeof groupId !== 'string' || groupId === '' || groupId.length > GROUP_ID_MAX))
    refuse('groupId', `must be a text of 1 to ${GROUP_ID_MAX} characters`)

  if (topic !== undefined && !faultCanMatch(key, false, true, false))
    refuse('topic', `can't match, because ${api} requests name no topic`)
  if (partition !== undefined && !faultCanMatch(key, false, false, true))
    refuse('partition', `can't match, because ${api} has no partitions that fail on their own`)
  if (groupId !== undefined && !faultCanMatch(key, true, false, false))
    refuse('groupId', `can't match, because ${api} requests name no group; use clientId to select a client`)
  if (groupId !== undefined && topic !== undefined && !faultCanMatch(key, true, true, false))
    refuse('groupId', `can't match together with topic, because a resource of ${api} is either a group or a topic`)
  for (const [option, name] of Object.entries({ queue, exchange }))
    if (name !== undefined) refuse(option, `does not apply to ${api}, which is an API of Kafka`)
  if (broker !== undefined && !brokers.includes(broker)) refuse('broker', `there is no broker ${broker}`)

  const code = error === undefined ? 0 : text.check(error) && errorCodeNamed(OLD_NAMES.get(error) ?? error)
  if (error !== undefined && !code) refuse('error', "must be the name of a Kafka error, such as 'NOT_ENOUGH_REPLICAS'")
  return { key, code: Number(code) }
}

/**
 * @param {string} option
 * @param {string} why
 * @returns {never}
 */
function refuse(option, why) {
  throw new TabmqOptionError(option, why)
}
