// A Web Lock that one tab holds for as long as it is open. The others wait for it, and any of them can take it at once.

/** Elects one tab among those that use the same lock name. */
export class TabLock {
  #name
  #changed
  #waiting = new AbortController()

  /**
   * A second request would take the lock from the first.
   * @type {Promise<unknown> | null}
   */
  #stealing = null

  isHeld = false

  /**
   * @param {string} name
   * @param {() => void} changed is called when this tab has got or lost the lock
   */
  constructor(name, changed) {
    this.#name = name
    this.#changed = changed
  }

  /** Resolves as soon as it is known whether another tab holds the lock. */
  async request() {
    if (!(await this.#hold({ ifAvailable: true }))) this.#wait()
  }

  async steal() {
    if (this.isHeld) return
    this.#waiting.abort()
    await (this.#stealing ??= this.#hold({ steal: true }).finally(() => (this.#stealing = null)))
  }

  #wait() {
    this.#waiting = new AbortController()
    this.#hold({ signal: this.#waiting.signal })
  }

  /**
   * @param {LockOptions} options
   * @returns {Promise<boolean>} true when it has the lock
   */
  #hold(options) {
    return new Promise((resolve) => {
      let hasHeld = false
      const granted = (/** @type {Lock | null} */ lock) => {
        if (!lock) return resolve(false)
        hasHeld = this.isHeld = true
        this.#changed()
        resolve(true)
        return new Promise(() => {})
      }
      navigator.locks.request(this.#name, options, granted).catch(() => {
        if (!hasHeld) return resolve(false)
        this.isHeld = false
        this.#changed()
        this.#wait()
      })
    })
  }
}
