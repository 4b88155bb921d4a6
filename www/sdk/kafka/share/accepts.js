// Passes the records that handlers have accepted to the Rust client. A call into wasm costs more than a fast handler,
// so consecutive deliveries of the same millisecond share one.

/** Collects consecutive accepted deliveries, and passes them on in one call. */
export class AcceptBatcher {
  #host
  #first = 0
  #count = 0
  #passedAt = -Infinity
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer

  /** @param {{ accept: (first: number, count: number) => void }} host */
  constructor(host) {
    this.#host = host
  }

  /**
   * @param {number} delivery
   * @param {number} now in ms
   */
  add(delivery, now) {
    if (delivery !== this.#first + this.#count) this.#pass()
    if (this.#count++ === 0) this.#first = delivery
    if (now - this.#passedAt >= 1) {
      this.#passedAt = now
      this.#pass()
    } else {
      // A timer passes these deliveries on, in case the next handler takes long.
      this.#timer ??= setTimeout(() => this.flush())
    }
  }

  flush() {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#pass()
  }

  #pass() {
    const count = this.#count
    this.#count = 0
    if (count > 0) this.#host.accept(this.#first, count)
  }
}
