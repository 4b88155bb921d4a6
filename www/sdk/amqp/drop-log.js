// Warns of the messages that the queue server drops because of a fault. The server reports these even while tracing is
// off.

/**
 * The explanation for each `reason` of a `dropped` event that is a fault.
 * @type {Record<string, string>}
 */
const FAULTS = {
  lost: 'the journal does not have the content',
  topic_refused: "the stream's topic has refused the record, or was not available for 60 s",
  too_many_copies: 'dead letters multiply in a cycle',
}
const HAS_FAULT = new RegExp(`"reason":"(${Object.keys(FAULTS).join('|')})"`)
/** Drops that follow a warning within this time are counted, and share the next one. In ms. */
const QUIET_MS = 1000

/** Picks the dropped messages out of the server's events, and logs them. */
export class DropLog {
  /**
   * The number of drops since the last warning, by queue and cause.
   * @type {Map<string, number>}
   */
  #counts = new Map()

  #isQuiet = false

  /** @param {string} json the events of a turn */
  take(json) {
    if (!HAS_FAULT.test(json)) return
    for (const { type, vhost, queue, reason } of JSON.parse(json)) {
      if (type !== 'dropped' || !FAULTS[reason]) continue
      const what = `of queue '${queue}' in vhost '${vhost}': ${FAULTS[reason]}`
      this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1)
    }
    if (!this.#isQuiet) this.flush()
  }

  flush() {
    this.#isQuiet = this.#counts.size > 0
    if (this.#isQuiet) setTimeout(() => this.flush(), QUIET_MS)
    for (const [what, count] of this.#counts)
      console.warn(`tabmq: warning: dropped ${count} ${count === 1 ? 'message' : 'messages'} ${what}`)
    this.#counts.clear()
  }
}
