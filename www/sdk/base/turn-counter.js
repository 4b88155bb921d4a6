// Counts the turns of a broker or the queue server in its worker, so that `waitFor` and `drained` poll only when
// something may have changed (waits/shared-polls.js).

/** A count of turns, for whose next change a caller can wait. */
export class TurnCounter {
  count = 0

  /** @type {Set<() => void>} */
  #listeners = new Set()

  add = () => {
    this.count++
    for (const listener of this.#listeners) listener()
  }

  /**
   * Calls `respond` when the next poll is due: after the pause, and as soon as the count has changed.
   * @param {import('../waits/progress.js').TurnRequest} question
   * @param {() => void} respond
   */
  whenDue({ count, pauseMs, idleMs }, respond) {
    if (pauseMs > 0) return void setTimeout(() => this.whenDue({ count, pauseMs: 0, idleMs }, respond), pauseMs)
    if (count !== this.count) return respond()

    const listener = () => {
      clearTimeout(timer)
      this.#listeners.delete(listener)
      respond()
    }
    const timer = setTimeout(listener, idleMs)
    this.#listeners.add(listener)
  }
}
