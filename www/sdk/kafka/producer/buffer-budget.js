// Counts the wasm memory of a producer's open sends against `bufferMemory`.

/** A topic that uses less than this share of the buffer may exceed it. */
const RESERVED_SHARE = 1 / 32

/** The bytes that each topic uses, which decide whether another send may enter the Rust producer. */
export class BufferBudget {
  #bufferBytes
  #stepBytes
  #used = 0

  /**
   * The bytes of each topic that has open sends.
   * @type {Map<string, number>}
   */
  #usedBy = new Map()

  /**
   * @param {number} bufferBytes
   * @param {number} stepBytes about the largest send that enters the wasm at once
   */
  constructor(bufferBytes, stepBytes) {
    this.#bufferBytes = bufferBytes
    this.#stepBytes = stepBytes
  }

  get hasRoom() {
    return this.#used < this.#bufferBytes
  }

  /**
   * True if a send to this topic may enter. Sends that wait for a leader can fill the whole buffer, so a topic that
   * uses little of it may exceed the limit slightly.
   * @param {string} topic
   */
  hasRoomFor(topic) {
    const usesLittle = (this.#usedBy.get(topic) ?? 0) < this.#bufferBytes * RESERVED_SHARE
    return this.hasRoom || (usesLittle && this.#used < this.#bufferBytes + 2 * this.#stepBytes)
  }

  /**
   * @param {string} topic
   * @param {number} bytes negative when a send has ended
   */
  add(topic, bytes) {
    const used = (this.#usedBy.get(topic) ?? 0) + bytes
    if (used > 0) this.#usedBy.set(topic, used)
    else this.#usedBy.delete(topic)
    this.#used += bytes
  }
}
