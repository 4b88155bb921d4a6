// A value that a user interface can subscribe to. It has the shape that React's useSyncExternalStore and Svelte's
// stores expect.

/** @template T */
export class Store {
  #value
  /** @type {Set<(value: T) => void>} */
  #listeners = new Set()

  /** @param {T} value */
  constructor(value) {
    this.#value = value
  }

  /**
   * Changes these fields. The snapshot becomes another object, and listeners get it soon.
   * @param {Partial<T>} changes
   */
  set(changes) {
    this.replace({ ...this.#value, ...changes })
  }

  /** @param {T} value */
  replace(value) {
    this.#value = value
    for (const listener of this.#listeners) {
      // An error of one listener stops neither the others nor the caller.
      queueMicrotask(() => {
        if (this.#listeners.has(listener)) listener(this.#value)
      })
    }
  }

  /** The same object until something changes. */
  getSnapshot = () => this.#value

  /**
   * Calls the listener now and after each change.
   * @param {(value: T) => void} listener
   * @returns {() => boolean} removes the listener
   */
  subscribe = (listener) => {
    // Each subscription gets a function of its own, so that a listener can subscribe twice.
    const wrapper = (/** @type {T} */ value) => listener(value)
    wrapper(this.#value)
    this.#listeners.add(wrapper)
    return () => this.#listeners.delete(wrapper)
  }
}
