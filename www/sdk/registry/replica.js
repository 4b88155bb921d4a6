// The registry's state: the committed records of one topic, applied in order. A topic that is created again gets a new
// replica.

/**
 * @typedef {object} Broker
 * @property {string} host
 * @property {number} port
 */

/** A copy of the registry's state, which catches up by reading the topic. */
export class Replica {
  #state
  #newState
  #openReader
  /** @type {Broker | undefined} */
  #leader
  /** @type {ReturnType<import('./types.js').RegistryLink['openReader']> | undefined} */
  #reader
  leaderEpoch = -1
  /** The offset of the next record. */
  position = 0
  /** False until the end of the log has been reached once. */
  isLoaded = false
  /** True after a trap, which leaves the wasm instance unusable. */
  isBroken = false

  /**
   * @param {string | null} topicId null if there is no topic
   * @param {() => import('../schemas.js').Registry} newState
   * @param {(leader?: Broker) => ReturnType<import('./types.js').RegistryLink['openReader']>} openReader
   */
  constructor(topicId, newState, openReader) {
    this.topicId = topicId
    this.#state = newState()
    this.#newState = newState
    this.#openReader = openReader
  }

  /** Reads up to the last stable offset. Resolves with false if the log has lost records. Calls must not overlap. */
  async catchUp() {
    if (!this.topicId) return true
    const reader = (this.#reader ??= this.#openReader(this.#leader))
    const end = await reader.lastStable()
    if (end < this.position) return false
    while (this.position < end) {
      const { records, next } = await reader.read(this.position, end)
      this.#guard(() => records.forEach(({ key, value }) => this.#state.apply(key, value)))
      this.position = next
    }
    return (this.isLoaded = true)
  }

  /**
   * True if the record at this offset, which is below `position`, was committed.
   * @param {number} offset
   */
  async has(offset) {
    return (await (this.#reader ??= this.#openReader(this.#leader)).read(offset, offset + 1)).records.length > 0
  }

  /**
   * The answer, and the records that must be stored first.
   * @param {import('./store.js').Call} call
   */
  decide({ method, target, body }) {
    const [status, text, ...records] = this.#guard(() => this.#state.handle(method, target, body))
    return { answer: { status: Number(status), body: text }, records }
  }

  /**
   * Decides a batch of calls, each of which sees the records of those before it. The records are applied to a draft,
   * which is a copy of the state, because readers must not see them yet.
   * @param {import('./store.js').Call[]} calls
   */
  async decideAll(calls) {
    const draft =
      calls.length > 1 ? new Replica(this.topicId, this.#newState, () => this.#openReader(this.#leader)) : null
    if (draft) await draft.catchUp().finally(() => draft.disconnect())

    const base = draft ?? this
    const encoder = new TextEncoder()
    const decisions = calls.map((call) => {
      const { answer, records } = base.decide(call)
      for (let at = 0; draft && at < records.length; at += 2)
        draft.#state.apply(encoder.encode(records[at]), encoder.encode(records[at + 1]))
      return { answer, records }
    })

    const answers = decisions.map((decision) => decision.answer)
    const records = decisions.flatMap((decision) => decision.records)
    return { topicId: base.topicId, position: base.position, answers, records }
  }

  /**
   * @param {Broker} leader
   * @param {number} epoch
   */
  follow(leader, epoch) {
    this.#leader = leader
    this.leaderEpoch = epoch
    this.disconnect()
  }

  /** Closes the reader. The next read connects again. */
  disconnect() {
    void this.#reader?.close()
    this.#reader = undefined
  }

  /**
   * @template T
   * @param {() => T} call
   */
  #guard(call) {
    if (this.isBroken) throw Object.assign(new Error('The registry is restarting.'), { retriable: true })
    try {
      return call()
    } catch (cause) {
      this.isBroken = true
      throw new Error(`The registry has failed, and restarts: ${cause.message}`, { cause })
    }
  }
}
