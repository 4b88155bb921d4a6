// Limits the memory that the records of all partitions of an outbox take together.

/** Any partition may use this many bytes. */
const SHARED_BYTES = 16 << 20
/** These further bytes are divided among the partitions, so that one with failing keys does not block the others. */
const RESERVED_BYTES = 4 << 20

/** @typedef {import('./undelivered.js').Undelivered} Undelivered */

/** The memory in use. It does not notice records that are delivered, so make a new one for each decision. */
export class MemoryBudget {
  #used = 0
  #reservedForEach

  /** @param {Undelivered[]} partitions */
  constructor(partitions) {
    for (const { bytes } of partitions) this.#used += bytes
    this.#reservedForEach = RESERVED_BYTES / partitions.length
  }

  /** True if only the reserved bytes are left. */
  get isScarce() {
    return this.#used >= SHARED_BYTES
  }

  /**
   * True if a partition may take a record of this size.
   * @param {Undelivered} partition
   * @param {number} size in bytes
   */
  admits({ bytes }, size) {
    if (!this.isScarce || bytes + size <= this.#reservedForEach) return true
    // A record may be larger than a partition's part, as long as all parts together have room.
    return bytes < this.#reservedForEach && this.#used < SHARED_BYTES + RESERVED_BYTES
  }

  /** @param {number} size the size of a record that a partition has taken */
  add(size) {
    this.#used += size
  }
}
