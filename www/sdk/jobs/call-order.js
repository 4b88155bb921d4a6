// Calls keep their order, although storing files takes time. Only those for the same job wait for a video.

/** Holds a call back until the earlier calls that it must follow have been sent. */
export class CallOrder {
  /**
   * Resolves when the earlier calls are with the connection.
   * @type {Promise<unknown>}
   */
  #sent = Promise.resolve()

  /**
   * The same for each job whose calls are overtaken.
   * @type {Map<string | undefined, Promise<unknown>>}
   */
  #slow = new Map()

  /**
   * For a call that `send` makes at once.
   * @template T
   * @param {string | undefined} id
   * @param {() => Promise<T>} send
   */
  next(id, send) {
    if (!this.#slow.has(id)) return this.#sent.then(send)
    return this.hold(id, true, (letNextGo) => {
      letNextGo()
      return send()
    })
  }

  /**
   * For a call that `work` must prepare.
   * @template T
   * @param {string | undefined} id
   * @param {boolean} isSlow
   * @param {(letNextGo: () => void) => Promise<T>} work
   */
  async hold(id, isSlow, work) {
    const earlier = Promise.all([this.#sent, this.#slow.get(id)])
    let letNextGo = () => {}
    /** @type {Promise<void>} */
    const sent = new Promise((resolve) => (letNextGo = resolve))
    if (isSlow || this.#slow.has(id)) this.#slow.set(id, sent)
    else this.#sent = sent
    try {
      await earlier
      return await work(letNextGo)
    } finally {
      letNextGo()
      if (this.#slow.get(id) === sent) this.#slow.delete(id)
    }
  }

  /** The ids whose calls a later one would overtake. */
  get overtaken() {
    return [...this.#slow.keys()]
  }

  allSent() {
    return Promise.all([this.#sent, ...this.#slow.values()])
  }
}
