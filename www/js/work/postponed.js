// The records that a Kafka instance tries again later. Only their partitions pause, so the instance reads its other
// partitions meanwhile, and no rebalance waits for it.

/**
 * @typedef {Object} Retry
 * @property {string} offset the offset of the record that has failed
 * @property {number} attempt the number of its next attempt
 * @property {number} since when it failed, by `performance.now()`
 * @property {() => void} resume ends the partition's pause
 * @property {ReturnType<typeof setTimeout>} [timer] until the pause has ended
 */

/** Keeps a partition paused until its failed record is due for the next attempt. */
export class PostponedRecords {
  /**
   * The last one of each partition.
   * @type {Map<string, Retry>}
   */
  #retries = new Map()

  /**
   * @param {string} partition its topic and number
   * @param {Omit<Retry, 'since' | 'timer'>} failed
   * @param {number} delayMs
   */
  add(partition, failed, delayMs) {
    const retry = { ...failed, since: performance.now() }
    this.#retries.set(partition, retry)
    resumeAfter(retry, delayMs)
  }

  /**
   * The number of a record's next attempt, if it was postponed. It counts once, so a replay begins with the first
   * again.
   * @param {string} partition
   * @param {string} offset
   */
  takeAttempt(partition, offset) {
    const retry = this.#retries.get(partition)
    this.#retries.delete(partition)
    return retry?.offset === offset ? retry.attempt : undefined
  }

  /**
   * A new delay also applies to the pauses that have begun.
   * @param {number} delayMs
   */
  setDelay(delayMs) {
    for (const retry of this.#retries.values()) if (retry.timer !== undefined) resumeAfter(retry, delayMs)
  }

  clear() {
    for (const { timer } of this.#retries.values()) clearTimeout(timer)
    this.#retries.clear()
  }
}

/**
 * @param {Retry} retry
 * @param {number} delayMs
 */
function resumeAfter(retry, delayMs) {
  const resume = () => {
    retry.timer = undefined
    retry.resume()
  }
  clearTimeout(retry.timer)
  retry.timer = setTimeout(resume, retry.since + delayMs - performance.now())
}
