// Takes chosen frames out of a stream of Kafka's frames. The bytes of all others pass, mostly without a copy.

/** The largest frame that can be chosen, in bytes: Kafka's default of sasl.server.max.receive.size. */
export const CHOSEN_BYTES_MAX = 512 * 1024

export class Sieve {
  #chooses
  /** @type {Buffer[]} */ #chunks = []
  /** The bytes that `next` needs to go on. */ #needed = 1
  /** Bytes of a passing frame that have not arrived yet. */ #passing = 0
  /** The bytes that are held. */
  length = 0

  /**
   * @param {(head: number) => boolean} chooses head: the four bytes after a frame's length. That is a request's API key
   *   and version, and a response's correlation id
   */
  constructor(chooses) {
    this.#chooses = chooses
  }

  /** @param {ArrayBuffer} bytes */
  push(bytes) {
    this.#chunks.push(Buffer.from(bytes))
    this.length += bytes.byteLength
  }

  /** The next chosen frame with its length, or the bytes before it. Null until more bytes have arrived. */
  next() {
    if (this.length < this.#needed) return null
    const bytes = this.#chunks.length === 1 ? this.#chunks[0] : Buffer.concat(this.#chunks)
    let at = this.#passing
    this.#needed = 1
    while (at < bytes.length && this.#has(bytes.length - at, 4)) {
      const size = bytes.readInt32BE(at)
      if (size >= 4 && size <= CHOSEN_BYTES_MAX) {
        if (!this.#has(bytes.length - at, 8)) break
        if (this.#chooses(bytes.readInt32BE(at + 4))) {
          if (at === 0 && this.#has(bytes.length, 4 + size)) return this.#cut(bytes, 4 + size, true)
          break
        }
      }
      // After a negative length the receiver closes the connection.
      at = size < 0 ? Infinity : at + 4 + size
    }
    this.#passing = Math.max(0, at - bytes.length)
    return this.#cut(bytes, Math.min(at, bytes.length), false)
  }

  /** @param {number} length @param {number} needed */
  #has(length, needed) {
    if (length < needed) this.#needed = needed
    return length >= needed
  }

  /** @param {Buffer} bytes @param {number} end @param {boolean} isChosen */
  #cut(bytes, end, isChosen) {
    this.length = bytes.length - end
    this.#chunks = this.length > 0 ? [bytes.subarray(end)] : []
    return end > 0 ? { bytes: bytes.subarray(0, end), isChosen } : null
  }
}
