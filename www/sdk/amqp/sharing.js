// The part of a worker's driver for a journal that other processes may use too. It tells the host when the server is a
// standby or wants the journal, and notices when the host's thread hangs.

/** The time between two pings of the host, in ms. A host that has not answered by the next one hangs. */
const PING_MS = 1000

/** @typedef {import('./messages.js').FromWorker} FromWorker */

/** The worker's side of the messages with which the host admits a server to a shared journal. */
export class SharedJournalLink {
  /**
   * Why the server waits as a standby.
   * @type {string | undefined}
   */
  reason

  #enqueue
  #post
  #hasAsked = false
  #awaitsPong = false
  #isStalled = false
  #timer = setInterval(() => this.#ping(), PING_MS)

  /**
   * @param {(input: import('./driver.js').Input) => void} enqueue
   * @param {(message: FromWorker) => void} post
   */
  constructor(enqueue, post) {
    this.#enqueue = enqueue
    this.#post = post
  }

  /**
   * Tells the host if the server has become a standby or asks for the journal. Call it after each turn until the server
   * runs.
   * @param {import('../queues.js').QueueServer} server
   */
  follow(server) {
    const reason = server.standbyReason()
    if (reason !== undefined && reason !== this.reason) this.#post({ type: 'state', state: 'standby', reason })
    this.reason = reason

    if (this.#hasAsked || !server.isAsking()) return
    this.#hasAsked = true
    this.#post({ type: 'asking' })
  }

  /** @param {Extract<import('./messages.js').ToWorker, { type: 'admit' | 'decline' | 'pong' }>} message */
  handleMessage(message) {
    if (message.type === 'pong') {
      this.#awaitsPong = false
      return this.#setStalled(false)
    }
    this.#enqueue((server, at) => {
      this.#hasAsked = false
      if (message.type === 'admit') server.admit(at, message.label)
      else server.decline(at, message.reason)
    })
  }

  stop() {
    clearInterval(this.#timer)
  }

  #ping() {
    if (this.#awaitsPong) return this.#setStalled(true)
    this.#awaitsPong = true
    this.#post({ type: 'ping' })
  }

  /** @param {boolean} isStalled */
  #setStalled(isStalled) {
    if (isStalled !== this.#isStalled) this.#enqueue((server, at) => server.setHostStalled(at, isStalled))
    this.#isStalled = isStalled
  }
}
