// The part of a worker's driver for a journal that other processes may use too. It tells the host when the server is a
// standby or wants the journal, and notices when the host's thread hangs.

/** The time between two pings of the host, in ms. A host that has not answered by the next one hangs. */
const PING_MS = 1000

/** @typedef {import('./messages.js').FromWorker} FromWorker */

export class Sharing {
  /**
   * Why the server waits as a standby.
   * @type {string | undefined}
   */
  reason

  #take
  #post
  #hasAsked = false
  #isPinged = false
  #isStalled = false
  #timer = setInterval(() => this.#ping(), PING_MS)

  /**
   * @param {(input: import('./driver.js').Input) => void} take
   * @param {(message: FromWorker) => void} post
   */
  constructor(take, post) {
    this.#take = take
    this.#post = post
  }

  /**
   * Follows each turn until the server runs.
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
  heard(message) {
    if (message.type === 'pong') {
      this.#isPinged = false
      return this.#setStalled(false)
    }
    this.#take((server, at) => {
      this.#hasAsked = false
      if (message.type === 'admit') server.admit(at, message.label)
      else server.decline(at, message.reason)
    })
  }

  stop() {
    clearInterval(this.#timer)
  }

  #ping() {
    if (this.#isPinged) return this.#setStalled(true)
    this.#isPinged = true
    this.#post({ type: 'ping' })
  }

  /** @param {boolean} isStalled */
  #setStalled(isStalled) {
    if (isStalled !== this.#isStalled) this.#take((server, at) => server.setHostStalled(at, isStalled))
    this.#isStalled = isStalled
  }
}
