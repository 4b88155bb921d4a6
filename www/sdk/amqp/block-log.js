// Says on the console when the queue server blocks publishers, why, and when that is over.

/**
 * By the `reason` of the state.
 * @type {Record<string, string>}
 */
const REASONS = {
  diskFull: 'the storage is full. Acknowledge or purge messages, or delete topics',
  unavailable: 'the journal takes no writes: too few of its brokers are running and in sync',
  lowMemory: "256 MiB of messages wait in memory for their streams' topics",
}

export class BlockLog {
  #isBlocked = false

  /**
   * @param {string} state
   * @param {string} [reason]
   */
  changed(state, reason = '') {
    if (state === 'blocked') console.warn(`tabmq: publishers are blocked (${reason}), because ${REASONS[reason]}`)
    else if (this.#isBlocked) console.warn('tabmq: publishers are no longer blocked')
    this.#isBlocked = state === 'blocked'
  }
}
