// Tells listeners that something outside the store has changed.

/** A set of listeners that are called after each change. */
export class Notifier {
  /** @type {Set<() => void>} */
  #listeners = new Set()

  /**
   * @param {() => void} listener
   * @returns {() => void} removes the listener
   */
  onChange(listener) {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  changed() {
    for (const listener of [...this.#listeners]) listener()
  }
}
