// `drained` goes on for a moment after it has found all work finished. A send that nobody has awaited may still be on
// its way, and may need other requests before its message, for example to find a leader.
import { mayLinger } from '../kafka/index.js'

/** @import { Snapshot } from './shared-polls.js' */

/** In ms, by the brokers' clock, because a test may fake its own. */
const GRACE_MS = 10
/**
 * The cluster is quiet if it has run no turn during this many polls. One is not enough, because a worker may answer a
 * poll before it has read an earlier message.
 */
const QUIET_POLLS = 3

/** It begins with the first of the consecutive polls that find the same state and no work. */
export class GracePeriod {
  #first
  #last
  #quietPolls = 1

  /** @param {Snapshot} snapshot */
  constructor(snapshot) {
    this.#first = this.#last = snapshot
  }

  /**
   * Returns the pause before the next poll, or undefined if this poll has ended the period.
   * @param {Snapshot} snapshot
   */
  pauseAfter(snapshot) {
    if (this.#leftMs() === 0) return undefined

    const isSame = snapshot.turns && JSON.stringify(snapshot.turns) === JSON.stringify(this.#last.turns)
    this.#quietPolls = isSame ? this.#quietPolls + 1 : 1
    this.#last = snapshot

    // Even in a quiet cluster, records may linger in a producer, as they do by default in Java and librdkafka.
    if (mayLinger() || snapshot.logs.hasForeignReaders) return this.#leftMs()
    return this.#quietPolls >= QUIET_POLLS ? undefined : 0
  }

  #leftMs() {
    const [first, last] = [this.#first, this.#last].map(({ logs }) => logs.newest?.date)
    return first && last ? Math.max(GRACE_MS - Math.abs(last - first), 0) : 0
  }
}
