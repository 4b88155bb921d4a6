// Logs to the console when the queue server blocks publishers, with the reason, and when it unblocks them.

/**
 * The explanation for each `reason` of the state `blocked`.
 * @type {Record<string, string>}
 */
const REASONS = {
  diskFull: 'the storage is full. Acknowledge or purge messages, or delete topics',
  storageFailed: 'the storage of a broker fails',
  unavailable: 'the journal takes no writes: too few of its brokers are running and in sync',
  lowMemory: "256 MiB of messages wait in memory for their streams' topics",
}

/** Follows the server's state, and logs when a block begins and ends. */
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
