// The latest things that happened to records, for traces.

/**
 * @typedef {object} Step
 * @property {'sent' | 'appended' | 'copied' | 'watermark' | 'acked' | 'delivered' | 'committed' | 'truncated' | 'lost'}
 *   kind
 * @property {import('./book.js').PartitionLedger} book the partition
 * @property {number | string} who a broker, a client or a group
 * @property {number} from
 * @property {number} to exclusive
 * @property {number} at ms since the epoch
 * @property {string} [group] the group of a delivery
 */

const STEPS_MAX = 40_000

/** A bounded history of events about records. */
export class Journal {
  /** @type {Step[]} */
  #ring = []
  /** The number of steps so far. */
  count = 0

  /** @param {Step} step */
  add(step) {
    if (step.from < step.to) this.#ring[this.count++ % STEPS_MAX] = step
  }

  /**
   * The steps that came after `count` had this value, if they are still kept.
   * @param {number} count
   * @param {(step: Step) => boolean} isWanted
   */
  since(count, isWanted) {
    const steps = []
    for (let at = Math.max(count, this.count - STEPS_MAX); at < this.count; at++)
      if (isWanted(this.#ring[at % STEPS_MAX])) steps.push(this.#ring[at % STEPS_MAX])
    return steps
  }
}
