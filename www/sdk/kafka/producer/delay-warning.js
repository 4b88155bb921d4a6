// Logs once what a producer's records are waiting for, if they wait long. Otherwise a program whose partition has no
// leader would seem to hang.

/** How long records may wait for their acknowledgement until the log says so, in ms. Many tests give up after 5 s. */
const QUIET_MS = 3000

/**
 * What the oldest record is waiting for, as `Producer.waiting` reports it.
 * @typedef {NonNullable<ReturnType<import('../../index.js').Producer['waiting']>>} Delay
 */

/** Watches the pending sends of one producer. */
export class DelayWarning {
  #delay
  #deliveryTimeoutMs
  /** @type {import('../common/logger.js').Logger | undefined} */
  #log
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer

  /**
   * @param {() => Delay | null} delay the record that has waited longest
   * @param {number} deliveryTimeoutMs
   */
  constructor(delay, deliveryTimeoutMs) {
    this.#delay = delay
    this.#deliveryTimeoutMs = deliveryTimeoutMs
  }

  /**
   * Watches until no record waits.
   * @param {import('../common/logger.js').Logger} log the logger of the producer that sends
   */
  watch(log) {
    this.#log = log
    if (this.#timer === undefined) this.#checkAfter(QUIET_MS, false)
  }

  stop() {
    clearTimeout(this.#timer)
  }

  /**
   * @param {number} pause in ms
   * @param {boolean} hasWarned
   */
  #checkAfter(pause, hasWarned) {
    const timer = setTimeout(() => {
      this.#timer = undefined
      const delay = this.#delay()
      if (!delay) return
      const { topic, partition, ms, error } = delay
      if (ms < QUIET_MS) return this.#checkAfter(QUIET_MS - ms, false)
      this.#checkAfter(QUIET_MS, true)
      if (hasWarned) return
      const place = partition === null ? topic : `${topic}-${partition}`
      this.#log?.warn(
        `Records for ${place} have waited for ${Math.round(ms / 1000)} s: ${error ?? 'no leader has answered'}. The producer tries again, for up to ${this.#deliveryTimeoutMs / 1000} s (deliveryTimeout)`,
        delay,
      )
    }, pause)
    this.#timer = timer
    // In Node a timer would keep the process alive.
    if (typeof timer === 'object') timer.unref()
  }
}
