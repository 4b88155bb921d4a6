// Lets a source's `{n}` go on after a reload or a crash, since a handler's state may remember the numbers that it has
// seen.

/**
 * @import { ServiceStorage } from './storage.js'
 * @import { Instance } from './types.js'
 * @typedef {object} System
 * @property {string} vhost
 * @property {Instance[]} instances
 */

/** Saves and restores the number of the last confirmed message of each source's instance. */
export class SourceNumbers {
  #storage
  #systems
  #hasChanged = false
  #isWriting = false

  /**
   * @param {ServiceStorage} storage
   * @param {() => System[]} systems
   */
  constructor(storage, systems) {
    this.#storage = storage
    this.#systems = systems
  }

  /**
   * @param {Instance} instance
   * @param {number} number the number of a message that the broker has confirmed
   */
  advance(instance, number) {
    instance.lastNumber = Math.max(instance.lastNumber, number)
    this.#hasChanged = true
    if (!this.#isWriting) this.#write()
  }

  restore() {
    const rows = this.#storage.saved.intact(this.#storage.readNumbers(), checked)

    for (const { vhost, instances } of this.#systems())
      for (const instance of instances)
        instance.lastNumber = rows.find((row) => row.vhost === vhost && row.name === instance.name)?.lastNumber ?? 0
  }

  /** Writes one at a time, so that writes don't pile up while storage is slow or full. */
  async #write() {
    this.#isWriting = true
    while (this.#hasChanged) {
      this.#hasChanged = false
      const numbers = this.#systems().flatMap(({ vhost, instances }) =>
        instances.flatMap(({ name, lastNumber }) => (lastNumber ? { vhost, name, lastNumber } : [])),
      )
      await this.#storage.writeNumbers(numbers)
    }
    this.#isWriting = false
  }
}

/** @param {Record<string, unknown>} row */
function checked({ vhost, name, lastNumber }) {
  if (typeof lastNumber !== 'number' || !Number.isSafeInteger(lastNumber) || lastNumber < 1) throw new TypeError()
  return { vhost, name, lastNumber }
}
