// The time for which the server has asked not to be sent anything (Retry-After). It counts for all keys and all tabs.
import { after } from './timer.js'

/**
 * A hold as it is stored in a commit. `until`: its end by this machine's clock, in ms since the Unix epoch. `ms`: its
 * length, which bounds the wait after the clock was set back.
 * @typedef {object} StoredHold
 * @property {number} until
 * @property {number} ms
 */

/** The pause that the server has asked for, if there is one. */
export class Hold {
  #changed
  #ended
  #cancel = () => {}
  /** The end by `performance.now()`. */
  #deadline = -Infinity
  /** The `until` that `restore` has met last. */
  #lastRestoredUntil = 0
  /** The time at which the program last asked to try now, in ms since the Unix epoch. */
  #liftedAt = 0
  /** @type {StoredHold | null} */
  current = null

  /**
   * @param {() => void} changed
   * @param {AbortSignal} ended after that, a hold is only noted for the next tab
   */
  constructor(changed, ended) {
    this.#changed = changed
    this.#ended = ended
    ended.addEventListener('abort', () => this.#cancel())
  }

  /**
   * Holds for `ms` from now, unless it holds longer already.
   * @param {number} ms
   */
  extend(ms, held = { until: Date.now() + ms, ms }) {
    const deadline = performance.now() + ms
    // The dates are compared too, because `performance.now()` may stop while the computer sleeps.
    const isCovered = deadline <= this.#deadline && held.until <= (this.current?.until ?? 0)
    if (ms <= 0 || isCovered) return
    this.#cancel()
    this.#deadline = deadline
    this.current = held
    if (!this.#ended.aborted) this.#cancel = after(ms, () => this.#end())
    this.#changed()
  }

  /**
   * Takes over what the partitions' commits say.
   * @param {(StoredHold | null | undefined)[]} stored
   */
  restore(stored) {
    const [held] = stored.flatMap((one) => one ?? []).sort((a, b) => b.until - a.until)
    if (!held || held.until === this.#lastRestoredUntil) return
    this.#lastRestoredUntil = held.until
    if (held.until === this.current?.until || held.until - held.ms <= this.#liftedAt) return
    const remainingMs = held.until - Date.now()
    if (remainingMs > held.ms) this.extend(held.ms)
    else this.extend(remainingMs, held)
  }

  /** Ends the hold, and makes `restore` ignore the holds that began before now. */
  lift() {
    this.#liftedAt = Date.now()
    if (this.current) this.#end()
  }

  #end() {
    this.#cancel()
    this.#deadline = -Infinity
    this.current = null
    this.#changed()
  }
}
