// Tracks who uses a cluster in memory: this page or process, and pages that have joined it through a WebSocket. It
// takes the place of presence.js, because no other tab of this browser can reach such a cluster.
import { randomText } from '../platform/index.js'

/** The part of `Presence` that a cluster in memory needs. */
export class MemoryPresence {
  /** The id of the page or process that runs the brokers. */
  id

  /**
   * Resolves when the page is gone.
   * @type {Map<string, Promise<void>>}
   */
  #here = new Map()

  /**
   * @param {boolean} isStored true for a data folder, whose members and producers of earlier runs must count as gone
   */
  constructor(isStored) {
    this.id = /** @type {import('./presence.js').Presence['id']} */ (isStored ? randomText() : 'own')
  }

  /**
   * @param {string} tab
   * @param {Promise<void>} gone
   */
  enter(tab, gone) {
    this.#here.set(
      tab,
      gone.then(() => void this.#here.delete(tab)),
    )
  }

  async living() {
    return new Set([this.id, ...this.#here.keys()])
  }

  /**
   * Resolves when a page is gone.
   * @param {string} tab
   */
  async gone(tab) {
    return this.#here.get(tab)
  }

  /**
   * Those who joined hear of everything through their ports.
   * @param {any} _message
   */
  say(_message) {}
}
