// Tracks who uses a cluster in memory: this page or process, and pages that have joined it through a WebSocket. It
// takes the place of presence.js, because no other tab of this browser can reach such a cluster.
import { randomText } from '../platform/index.js'

/** The part of `Presence` that a cluster in memory needs. */
export class MemoryPresence {
  /** The id of the page or process that runs the brokers. */
  id

  /**
   * For each page that has joined, a promise that resolves when it is gone.
   * @type {Map<string, Promise<void>>}
   */
  #joinedPages = new Map()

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
    this.#joinedPages.set(
      tab,
      gone.then(() => void this.#joinedPages.delete(tab)),
    )
  }

  async living() {
    return new Set([this.id, ...this.#joinedPages.keys()])
  }

  /**
   * Resolves when a page is gone.
   * @param {string} tab
   */
  async gone(tab) {
    return this.#joinedPages.get(tab)
  }

  /**
   * Does nothing, because the pages that have joined get all messages through their ports.
   * @param {any} _message
   */
  say(_message) {}
}
