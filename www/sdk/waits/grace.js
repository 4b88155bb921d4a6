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

/**
 * Returns the pause before the next poll of the grace period, or undefined if that period is over.
 * @param {Snapshot[]} polls two or more in a row that have found the same state and no work
 */
export function gracePause(polls) {
  const last = polls[polls.length - 1]
  const leftMsAt = (/** @type {Snapshot} */ poll) => {
    const from = polls[0].logs.newest?.date
    const to = poll.logs.newest?.date
    return from && to ? Math.max(GRACE_MS - Math.abs(to - from), 0) : 0
  }
  if (leftMsAt(polls[polls.length - 2]) === 0) return undefined

  // Even in a quiet cluster, records may linger in a producer, as they do by default in Java and librdkafka.
  const readers = last.logs.partitions().flatMap(({ log }) => log.readers)
  if (mayLinger() || readers.some(({ isOpen, software }) => isOpen && software !== 'tabmq')) return leftMsAt(last)

  const same = polls.slice(-QUIET_POLLS).filter(({ turns }) => JSON.stringify(turns) === JSON.stringify(last.turns))
  return last.turns && same.length === QUIET_POLLS ? undefined : 0
}
