// The injected faults, in memory that the brokers' threads share with the cluster's owner. So all brokers count down the
// same number, and a fault holds as soon as it is written, also for a broker that is paused or starts later.

export const FAULTS_MAX = 100
/** The largest count. It stands for a fault without an end. */
export const ENDLESS = 0xfffff
const TEXT_BYTES = 2048
/** A slot's numbers. Its state is the count that is left, and above `ENDLESS` a number that changes with each use. */
const [STATE, API, LENGTH, NUMBERS] = [0, 1, 2, 3]
/** The last number counts the slots that are in use. */
const USED = FAULTS_MAX * NUMBERS

/**
 * @typedef {Object} Order
 * @property {number} id rises with each one
 * @property {number} code of the error; 0 for none
 * @property {import('../index.js').Fault} fault
 */

export class FaultSlots {
  /** @type {Int32Array} */ #numbers
  #texts

  /** @param {SharedArrayBuffer} [buffer] */
  constructor(buffer = new SharedArrayBuffer(4 * (USED + 1) + FAULTS_MAX * TEXT_BYTES)) {
    this.buffer = buffer
    this.#numbers = new Int32Array(buffer, 0, USED + 1)
    this.#texts = new Uint8Array(buffer, 4 * (USED + 1))
  }

  /** Only for the owner. False if all slots are in use. @param {number} api @param {number} count @param {Order} order */
  add(api, count, order) {
    let slot = 0
    while (slot < FAULTS_MAX && this.#state(slot) & ENDLESS) slot++
    if (slot === FAULTS_MAX) return false
    const text = new TextEncoder().encode(JSON.stringify(order))
    this.#texts.set(text, slot * TEXT_BYTES)
    this.#numbers.set([api, text.length], slot * NUMBERS + API)
    Atomics.store(this.#numbers, slot * NUMBERS + STATE, (order.id * (ENDLESS + 1)) | count)
    Atomics.store(this.#numbers, USED, Math.max(slot + 1, this.#numbers[USED]))
    return true
  }

  /** Only for the owner. */
  clear() {
    for (let slot = 0; slot < FAULTS_MAX; slot++) Atomics.store(this.#numbers, slot * NUMBERS + STATE, 0)
    Atomics.store(this.#numbers, USED, 0)
  }

  /** The orders with a count left, oldest first. @param {number} [api] only those of this API */
  pending(api) {
    /** @type {(Order & { slot: number, state: number })[]} */ const orders = []
    for (let slot = 0; slot < Atomics.load(this.#numbers, USED); slot++) {
      const [state, at] = [this.#state(slot), slot * NUMBERS]
      if (!(state & ENDLESS) || (api !== undefined && this.#numbers[at + API] !== api)) continue
      const text = this.#texts.slice(slot * TEXT_BYTES, slot * TEXT_BYTES + this.#numbers[at + LENGTH])
      // Otherwise the slot has got another order meanwhile, and the text may be torn.
      const isWhole = (this.#state(slot) | ENDLESS) === (state | ENDLESS) && this.#state(slot) & ENDLESS
      if (isWhole) orders.push({ ...JSON.parse(new TextDecoder().decode(text)), slot, state })
    }
    return orders.sort((one, other) => one.id - other.id)
  }

  /** Counts an order down. False if another broker has done so since `pending`. @param {{ slot: number, state: number }} order */
  countDown({ slot, state }) {
    if ((state & ENDLESS) === ENDLESS) return true
    return Atomics.compareExchange(this.#numbers, slot * NUMBERS + STATE, state, state - 1) === state
  }

  /** @param {number} slot */
  #state(slot) {
    return Atomics.load(this.#numbers, slot * NUMBERS + STATE)
  }
}

/** In a broker's thread: what src/web/host/faults.rs asks. @param {SharedArrayBuffer} buffer @param {number} id */
export function faultOrders(buffer, id) {
  const slots = new FaultSlots(buffer)
  const own = (/** @type {number} */ api) => slots.pending(api).filter(({ fault }) => (fault.broker ?? id) === id)
  return {
    concerns: (/** @type {number} */ api) => own(api).length > 0,
    /** @param {number} api @param {string} client @param {string[]} topics */
    take(api, client, topics) {
      for (;;) {
        const order = own(api).find(
          ({ fault: { topic, clientId = client } }) => clientId === client && (!topic || topics.includes(topic)),
        )
        if (!order) return undefined
        if (slots.countDown(order)) return [order.code, order.fault.delayMs ?? 0]
      }
    },
  }
}
