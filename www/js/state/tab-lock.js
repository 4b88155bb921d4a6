// A Web Lock that one tab holds for as long as it has the cluster open. The others wait for it, and any of them can
// take it at once.

/** Elects one tab among those that use the same lock name. */
export class TabLock {
  #name
  #changed
  #closed
  #ended
  #waiting = new AbortController()

  /**
   * A second request would take the lock from the first.
   * @type {Promise<unknown> | null}
   */
  #stealing = null

  /**
   * Null until the browser has answered the request, which can take seconds on a busy machine.
   * @type {boolean | null}
   */
  isHeld = null

  /**
   * @param {string} name
   * @param {() => void} changed is called when this tab has got or lost the lock
   * @param {AbortSignal} closed makes this tab let go for good
   */
  constructor(name, changed, closed) {
    this.#name = name
    this.#changed = changed
    this.#closed = closed
    this.#ended = new Promise((resolve) => closed.addEventListener('abort', resolve))
    this.#ended.then(() => this.#waiting.abort())
  }

  /** A shared lock that each tab holds while it has the cluster open. */
  get #mark() {
    return `${this.#name}/open`
  }

  /** Resolves as soon as it is known whether another tab holds the lock. */
  async request() {
    if (!this.#closed.aborted) {
      navigator.locks.request(this.#mark, { mode: 'shared' }, () => this.#ended).catch(() => {})
      if (await this.#hold({ ifAvailable: true })) return
    }
    this.isHeld = false
    this.#wait()
  }

  async steal() {
    if (this.isHeld || this.#closed.aborted) return
    this.#waiting.abort()
    await (this.#stealing ??= this.#hold({ steal: true }).finally(() => (this.#stealing = null)))
  }

  /** Up to 0.8.0, a tab keeps the lock after it has lost the cluster to a later version. It has no mark. */
  async stealIfAbandoned() {
    const { held = [] } = await navigator.locks.query()
    const holder = held.find(({ name }) => name === this.#name)
    if (holder && !held.some(({ name, clientId }) => name === this.#mark && clientId === holder.clientId))
      await this.steal()
  }

  #wait() {
    if (this.#closed.aborted) return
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
        return this.#ended
      }
      const lost = () => {
        if (!hasHeld) return resolve(false)
        this.isHeld = false
        this.#changed()
        this.#wait()
      }
      navigator.locks.request(this.#name, options, granted).then(lost, lost)
    })
  }
}
