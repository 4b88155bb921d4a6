// The injected faults, in memory that the brokers' threads share with the cluster's owner. So all brokers count the
// same hits, a fault holds as soon as it is written, and the owner knows of a hit before the client gets its response.
//
// Killing a broker loses no hit either. Where memory can't be shared, as in a page, posted-faults.js is used instead.

export const FAULTS_MAX = 100
/** Stands for the key of a Kafka API in the queue server's faults. */
export const QUEUES_KEY = -1
/** The number of hits whose details are kept, for each fault. */
const DETAILS_MAX = 50
const RULE_BYTES = 9216
const HIT_BYTES = 512

// A slot's state is one 32-bit word, so that it can change atomically. From the lowest bit up, it has the number of
// hits, the flag `PENDING`, and the low bits of the rule's id.
const HITS = 0xfffff
const PENDING = 0x100000
const ID_SHIFT = 21

// The indexes of a slot's numbers: its state, its API key, the length of its rule's JSON, and the length of each hit's
// JSON. A hit's length is 0 until its text is written.
const STATE = 0
const API = 1
const RULE_LENGTH = 2
const HIT_LENGTHS = 3
const NUMBERS = 3 + DETAILS_MAX
const SLOT_BYTES = RULE_BYTES + DETAILS_MAX * HIT_BYTES
/** The index of the last number, which counts the slots that may have a pending rule. */
const USED = FAULTS_MAX * NUMBERS
export const FAULTS_BYTES = 4 * (USED + 1) + FAULTS_MAX * SLOT_BYTES

/**
 * A fault as src/hosts/web/host/faults.rs reads it. `id` rises with each one, `key` is that of the API, and `code` that
 * of the error, or 0.
 * @typedef {import('../index.js').Fault & { id: number, key: number, code: number }} Rule
 */

/**
 * A rule that can still hit requests, with the slot that holds it.
 * @typedef {object} PendingFault
 * @property {Rule} rule
 * @property {number} slot
 * @property {number} hitCount
 *
 * @typedef {import('../index.js').FaultHit} Hit
 */

/** @param {unknown} value */
const encode = (value) => new TextEncoder().encode(JSON.stringify(value))

/** A table of faults in shared memory. The owner writes the rules, and the brokers count their hits. */
export class FaultSlots {
  /** @type {Int32Array} */
  #numbers
  #texts

  /** @param {ArrayBufferLike} buffer a buffer of `FAULTS_BYTES` */
  constructor(buffer) {
    this.#numbers = new Int32Array(buffer, 0, USED + 1)
    this.#texts = new Uint8Array(buffer, 4 * (USED + 1))
  }

  /** Finds a slot that no broker writes to any more. Only the owner calls it. */
  freeSlot() {
    for (let slot = 0; slot < FAULTS_MAX; slot++) if (!this.isPending(slot) && this.hasDetails(slot)) return slot
    return undefined
  }

  /**
   * Puts a rule into a slot, and makes it pending. Only the owner calls it.
   * @param {number} slot
   * @param {Rule} rule
   */
  write(slot, rule) {
    const text = encode(rule)
    const at = slot * NUMBERS
    this.#texts.set(text, slot * SLOT_BYTES)
    this.#numbers.set([rule.key, text.length], at + API)
    this.#numbers.fill(0, at + HIT_LENGTHS, at + NUMBERS)

    // The state is stored after the rule, so that a broker that sees `PENDING` also sees the whole rule.
    Atomics.store(this.#numbers, at + STATE, (rule.id << ID_SHIFT) | PENDING)
    Atomics.store(this.#numbers, USED, Math.max(slot + 1, this.#numbers[USED]))
  }

  /**
   * Ends a slot's rule, but keeps its hits. Only the owner calls it.
   * @param {number} slot
   */
  clear(slot) {
    Atomics.and(this.#numbers, slot * NUMBERS + STATE, ~PENDING)
  }

  /** Ends all rules. Only the owner calls it. */
  clearAll() {
    for (let slot = 0; slot < FAULTS_MAX; slot++) this.clear(slot)
    Atomics.store(this.#numbers, USED, 0)
  }

  /**
   * The pending rules, oldest first.
   * @param {number} [api] only those of this API
   */
  pending(api) {
    /** @type {PendingFault[]} */
    const found = []
    for (let slot = 0; slot < Atomics.load(this.#numbers, USED); slot++) {
      const state = this.#state(slot)
      const at = slot * NUMBERS
      if (!(state & PENDING) || (api !== undefined && this.#numbers[at + API] !== api)) continue

      const text = this.#text(slot * SLOT_BYTES, this.#numbers[at + RULE_LENGTH])
      // If anything but the count of hits has changed, the slot may have got another rule, and the text may be torn.
      const isWhole = (this.#state(slot) | HITS) === (state | HITS)
      if (isWhole) found.push({ rule: JSON.parse(text), slot, hitCount: state & HITS })
    }
    return found.sort((one, other) => one.rule.id - other.rule.id)
  }

  /**
   * Counts a hit. False if the rule is no longer pending.
   * @param {PendingFault} found
   * @param {Hit} hit
   * @param {boolean} [hasHappened] counts the hit even if the rule is no longer pending
   */
  claim({ rule, slot }, hit, hasHappened = false) {
    for (;;) {
      const state = this.#state(slot)
      if (((state & ~HITS) | (hasHappened ? PENDING : 0)) !== ((rule.id << ID_SHIFT) | PENDING)) return false

      const before = state & HITS
      const next = (before === HITS ? state : state + 1) & (before + 1 === rule.count ? ~PENDING : ~0)
      if (Atomics.compareExchange(this.#numbers, slot * NUMBERS + STATE, state, next) !== state) continue

      if (before < DETAILS_MAX) this.#writeHit(slot, before, hit)
      return true
    }
  }

  /** @param {number} slot */
  isPending(slot) {
    return (this.#state(slot) & PENDING) !== 0
  }

  /**
   * False in the moment between counting a hit and writing its details.
   * @param {number} slot
   */
  hasDetails(slot) {
    return this.#hitLengths(slot, this.#state(slot)).every((length) => length > 0)
  }

  /**
   * @param {number} slot
   * @returns {import('../index.js').FaultStatus}
   */
  status(slot) {
    const state = this.#state(slot)
    const hits = this.#hitLengths(slot, state).flatMap((length, index) =>
      length > 0 ? JSON.parse(this.#text(hitAt(slot, index), length)) : [],
    )
    return { pending: (state & PENDING) !== 0, hitCount: state & HITS, hits }
  }

  /**
   * Stores the details of a hit, with its names shortened until they fit into `HIT_BYTES`.
   * @param {number} slot
   * @param {number} index
   * @param {Hit} hit
   */
  #writeHit(slot, index, hit) {
    let text = encode(hit)
    for (let max = HIT_BYTES / 2; text.length > HIT_BYTES; max /= 2)
      text = encode({
        ...hit,
        clientId: hit.clientId.slice(0, max),
        groupId: hit.groupId?.slice(0, max),
        topic: hit.topic?.slice(0, max),
        queue: hit.queue?.slice(0, max),
        exchange: hit.exchange?.slice(0, max),
      })

    this.#texts.set(text, hitAt(slot, index))
    Atomics.store(this.#numbers, slot * NUMBERS + HIT_LENGTHS + index, text.length)
  }

  /**
   * @param {number} slot
   * @param {number} state
   */
  #hitLengths(slot, state) {
    const length = Math.min(state & HITS, DETAILS_MAX)
    return Array.from({ length }, (_, index) => Atomics.load(this.#numbers, slot * NUMBERS + HIT_LENGTHS + index))
  }

  /**
   * @param {number} at
   * @param {number} length
   */
  #text(at, length) {
    return new TextDecoder().decode(this.#texts.slice(at, at + length))
  }

  /** @param {number} slot */
  #state(slot) {
    return Atomics.load(this.#numbers, slot * NUMBERS + STATE)
  }
}

/**
 * @param {number} slot
 * @param {number} index
 */
const hitAt = (slot, index) => slot * SLOT_BYTES + RULE_BYTES + index * HIT_BYTES

/**
 * True if a status lacks the details of a hit that a broker is still writing.
 * @param {import('../index.js').FaultStatus} status
 */
export const lacksDetails = ({ hitCount, hits }) => hits.length < Math.min(hitCount, DETAILS_MAX)

/**
 * The object through which a broker's wasm finds and claims its faults (src/hosts/web/host/faults.rs).
 * @param {Pick<FaultSlots, 'pending' | 'claim'>} slots
 * @param {number} broker
 * @param {(clientId: string) => boolean} isSpared true for a client that only the faults with its `clientId` hit
 */
export function brokerFaults(slots, broker, isSpared) {
  /**
   * The faults that may hit the current request.
   * @type {PendingFault[]}
   */
  let found = []
  return {
    /** @param {number} api */
    pending(api) {
      found = slots.pending(api).filter(({ rule }) => (rule.broker ?? broker) === broker)
      return found.length > 0 ? found.map(({ rule }) => rule) : undefined
    },
    /**
     * @param {number} id
     * @param {string} clientId
     * @param {string} [groupId]
     * @param {string} [topic]
     * @param {number} [partition]
     */
    claim(id, clientId, groupId, topic, partition) {
      const fault = found.find(({ rule }) => rule.id === id)
      if (!fault || (fault.rule.clientId === undefined && isSpared(clientId))) return false
      return slots.claim(fault, { broker, clientId, groupId, topic, partition })
    },
  }
}
