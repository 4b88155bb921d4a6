// Answers the schema registry's requests from its topic. Nothing runs between requests: each one first reads the topic
// up to the last stable offset.
//
// A change is committed only if its records directly follow the records from which it was computed, so no id is given
// twice. It is answered only when the last stable offset has passed it, so every later request sees it, and no reader
// waits for a writer.
//
// The registry has no consumer, because that would keep the brokers and Node awake. A known id is answered from memory
// for one second after the last read. A burst of changes is decided on a copy of the state, called a draft, and
// committed together.
import { SCHEMAS_TOPIC, retryDelay } from '../base/index.js'
import { sleep } from '../platform/index.js'
import { Replica } from './replica.js'
import { checkCompacted, createTopic, findTopic } from './topic.js'
import { Writer } from './writer.js'

/** The time limit of one call to the brokers, in ms. */
export const CALL_MS = 5000
/** The bounds of the random pause before a retry, in ms. It keeps writers from fencing each other for ever. */
const PAUSE_MS = 10
const PAUSE_MS_MAX = 1000
/** How many requests one transaction holds at most, and the total size of their bodies at which it is full. */
const BATCH_MAX = 1024
const BATCH_BYTES = 4 << 20
/**
 * Loading a draft takes about as long as `DRAFT_COST` transactions, plus one for each `OFFSETS_PER_COST` offsets of the
 * log. A batch that is smaller than that does not pay, so its changes are written one by one.
 */
const DRAFT_COST = 4
const OFFSETS_PER_COST = 200
/** The errors after which a retry with a new producer can succeed. */
const FENCED =
  /^(PRODUCER_FENCED|INVALID_(PRODUCER_|TXN_STATE)|TRANSACTION_ABORTABLE|OUT_OF_ORDER|UNKNOWN_(PRODUCER|TOPIC))/

/**
 * A request to the registry's HTTP API.
 * @typedef {object} Call
 * @property {string} method
 * @property {string} target
 * @property {Uint8Array} body
 *
 * @typedef {import('./types.js').Answer} Answer
 * @typedef {{ signal: AbortSignal, restartTimer(): void, lastError?: Error }} Attempts
 * @typedef {object} Change
 * @property {Call} call
 * @property {Attempts} attempts
 * @property {Answer} [answer]
 */

/** Serves the registry's API from a `Replica`, and writes changes through a `Writer`. */
export class Store {
  #kafka
  #link
  #newState
  #admin
  /** @type {Replica | undefined} */
  #replica
  /** @type {Writer | undefined} */
  #writer

  /**
   * The read that has not begun yet, which all new requests share.
   * @type {Promise<Replica> | undefined}
   */
  #nextRead

  /** @type {Promise<unknown>} */
  #reads = Promise.resolve()
  /** @type {Promise<unknown>} */
  #writes = Promise.resolve()

  /**
   * The changes that have not been answered yet, oldest first.
   * @type {Set<Change>}
   */
  #changes = new Set()

  #batchMax = BATCH_MAX
  /** Counts the times that this store has interrupted its own calls. */
  #interruptions = 0
  #isClosed = false
  /** Changes when ids may get another meaning. */
  generation = 0

  /**
   * @param {import('../index.js').Kafka} kafka
   * @param {import('./types.js').RegistryLink} link
   * @param {() => import('../schemas.js').Registry} newState
   */
  constructor(kafka, link, newState) {
    this.#kafka = kafka
    this.#link = link
    this.#newState = newState
    this.#admin = kafka.admin({ timeout: CALL_MS })
  }

  /**
   * Answers from memory, without reading the log. Returns undefined unless that answer is a success.
   * @param {Call} call
   */
  fromMemory(call) {
    if (!this.#replica?.isLoaded || this.#replica.isBroken) return undefined
    const { answer } = this.#replica.decide(call)
    return answer.status === 200 ? answer : undefined
  }

  /**
   * @param {Call} call
   * @param {Attempts} attempts
   * @returns {Promise<Answer>}
   */
  async answer(call, attempts) {
    if (call.method === 'GET' && call.target === '/v1/metadata/id') return this.#retry(attempts, () => this.#identify())
    const { answer, records } = await this.#retry(attempts, async () => (await this.read()).decide(call))
    if (records.length === 0) return answer

    /** @type {Change} */
    const change = { call, attempts }
    this.#changes.add(change)
    const written = this.#writes
      .then(() => change.answer ?? this.#retry(attempts, () => this.#write(change)))
      .finally(() => this.#changes.delete(change))
    this.#writes = written.catch(() => {})
    return written
  }

  /** Resolves with a replica that has all changes that were answered before this call. */
  read() {
    if (this.#nextRead) return this.#nextRead
    const read = this.#reads.then(async () => {
      this.#nextRead = undefined
      for (;;) {
        const { topicId, leader, leaderEpoch } = await findTopic(this.#admin, Boolean(this.#replica?.topicId))
        // A leader that is cut off keeps answering, but the admin asks the brokers in turn.
        const hasMoved = topicId !== this.#replica?.topicId || leaderEpoch > this.#replica.leaderEpoch
        const brokers = topicId && hasMoved ? (await this.#admin.describeCluster()).brokers : []
        const broker = brokers.find(({ nodeId }) => nodeId === leader)
        const replica = this.#replicaOf(topicId)
        if (broker) {
          this.#interruptions++
          replica.follow(broker, leaderEpoch)
        }
        if (await replica.catchUp()) return replica
        this.forget()
      }
    })
    this.#reads = read.catch(() => {})
    return (this.#nextRead = read)
  }

  /** Drops the state, because its topic is gone. */
  forget() {
    if (this.#replica?.topicId) this.generation++
    this.#disconnect()
    this.#replica = undefined
  }

  close() {
    this.#isClosed = true
    this.forget()
    void this.#admin.disconnect()
  }

  /** Answers with the cluster's id. This is the only answer that does not come from the log. */
  async #identify() {
    const { clusterId } = await this.#admin.describeCluster()
    const clusters = { 'kafka-cluster': clusterId, 'schema-registry-cluster': 'schema-registry' }
    return { status: 200, body: JSON.stringify({ scope: { path: [], clusters } }) }
  }

  #disconnect() {
    this.#interruptions++
    this.#replica?.disconnect()
    this.#closeWriter()
  }

  #closeWriter() {
    this.#writer?.close()
    this.#writer = undefined
  }

  /** @param {string | null} topicId */
  #replicaOf(topicId) {
    if (this.#isClosed) throw new Error('The registry is closed.')
    if (this.#replica && this.#replica.topicId !== topicId) this.forget()
    if (this.#replica && !this.#replica.isBroken) return this.#replica
    this.#replica?.disconnect()
    return (this.#replica = new Replica(topicId, this.#newState, (leader) =>
      this.#link.openReader(SCHEMAS_TOPIC, CALL_MS, leader),
    ))
  }

  /**
   * Tries once to store the oldest change, in a batch with later ones. Resolves with undefined if nothing was stored.
   * @param {Change} change
   */
  async #write(change) {
    const writer = this.#writer ?? (await this.#openWriter(change.attempts.signal))
    const replica = await this.read()
    if (!writer || writer !== this.#writer) return undefined

    const batch = this.#nextBatch(replica.position)
    const calls = batch.map(({ call }) => call)
    try {
      const decision = await replica.decideAll(calls)
      if (decision.records.length === 0 || (await this.#commit(writer, decision, batch)))
        batch.forEach((batched, at) => (batched.answer = decision.answers[at]))
    } catch (error) {
      if (batch.length === 1) throw error
    }

    // Smaller batches find the request that is at fault, and are quick enough to compete with other writers.
    this.#batchMax = change.answer ? Math.min(2 * this.#batchMax, BATCH_MAX) : Math.ceil(batch.length / 4)
    if (change.answer) for (const { attempts } of this.#changes) attempts.restartTimer()
    return change.answer
  }

  /** @param {number} logLength in offsets */
  #nextBatch(logLength) {
    const batch = []
    let bytes = 0
    for (const change of this.#changes)
      if (batch.push(change) === this.#batchMax || (bytes += change.call.body.length) > BATCH_BYTES) break
    return batch.length > DRAFT_COST + logLength / OFFSETS_PER_COST ? batch : batch.slice(0, 1)
  }

  /**
   * Resolves with true if the records are stored.
   * @param {Writer} writer
   * @param {Awaited<ReturnType<Replica['decideAll']>>} decision
   * @param {Change[]} batch
   */
  async #commit(writer, { topicId, position, records }, batch) {
    let isCommitting = false
    let isCertain = true
    try {
      await writer.append(records, async (offset) => {
        const isInPlace = offset === position && (await findTopic(this.#admin, true)).topicId === topicId
        return (isCommitting = isInPlace && !batch[0].attempts.signal.aborted)
      })
    } catch (error) {
      this.#closeWriter()
      if (!isCommitting) throw error
      isCertain = false
    }

    // The records did not land where expected. The reader may be connected to a deposed leader, so it reconnects.
    if (!isCommitting) return void this.#disconnect()
    return this.#retry(batch[batch.length - 1].attempts, async () => {
      const replica = await this.read()
      if (replica.topicId !== topicId) return isCertain
      // A commit may have succeeded despite its error, and a second DELETE would have another answer.
      return replica.position > position ? isCertain || replica.has(position) : undefined
    })
  }

  /**
   * Resolves with undefined if the topic had to be created.
   * @param {AbortSignal} signal
   */
  async #openWriter(signal) {
    if (!(await this.read()).topicId) return void (await createTopic(this.#admin))
    await checkCompacted(this.#admin)
    signal.throwIfAborted()
    const writer = (this.#writer = new Writer(this.#kafka))
    try {
      await writer.fence()
      return writer
    } catch (error) {
      this.#closeWriter()
      throw error
    }
  }

  /**
   * Repeats a step until it has a result.
   * @template T
   * @param {Attempts} attempts
   * @param {() => Promise<T | undefined>} step
   * @returns {Promise<T>}
   */
  async #retry(attempts, step) {
    for (let retries = 0; ; retries++) {
      attempts.signal.throwIfAborted()
      const interruptions = this.#interruptions
      try {
        const result = await step()
        if (result !== undefined) return result
      } catch (error) {
        if (!error.retriable && !FENCED.test(error.type) && interruptions === this.#interruptions) throw error
        attempts.lastError = error
      }
      if (retries > 0) await sleep(retryDelay(retries - 1, PAUSE_MS, PAUSE_MS_MAX) * Math.random(), attempts.signal)
    }
  }
}
