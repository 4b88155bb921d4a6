// The offsets of the records that an outbox will send from a partition. A difference of two offsets would also count
// the markers of transactions, records of aborted ones, and records that are compacted or passed over.
import { isCommitMarker, isPassedOver } from './records.js'

/**
 * A run of consecutive offsets. `isCommitted` is false in a transaction that is open or aborted.
 * @typedef {object} Run
 * @property {number} first
 * @property {number} end
 * @property {boolean} isCommitted
 *
 * @typedef {object} Batch
 * @property {number} lastOffset
 * @property {boolean} control
 * @property {boolean} transactional
 * @property {number} producerId
 * @property {import('../index.js').KafkaMessage[]} messages
 */

/** The offsets of one partition's records, from which it counts those that are left. */
export class Backlog {
  /**
   * All runs, in the order of their offsets.
   * @type {Run[]}
   */
  #runs = []

  /**
   * The runs of each producer's open transaction.
   * @type {Map<number, Run[]>}
   */
  #openTransactions = new Map()

  /** The number of records in committed runs. */
  #count = 0
  /** Records below it are forgotten. */
  start = 0
  /** The offset of the next batch to add. */
  end = 0

  /** @param {Batch} batch the batch at `end`, which may begin below it */
  add(batch) {
    const { lastOffset, control, transactional, producerId, messages } = batch
    if (lastOffset < this.end) return
    if (control) {
      if (isCommitMarker(batch)) for (const run of this.#openTransactions.get(producerId) ?? []) this.#commit(run)
      this.#openTransactions.delete(producerId)
    } else {
      const toSend = messages.filter((message) => Number(message.offset) >= this.end && !isPassedOver(message))
      const runs = runsOf(toSend.map(({ offset }) => Number(offset)))
      if (transactional && !this.#openTransactions.has(producerId)) this.#openTransactions.set(producerId, [])
      for (const run of runs) {
        if (transactional) this.#openTransactions.get(producerId)?.push(run)
        else this.#commit(run)
        const last = this.#runs.at(-1)
        if (run.isCommitted && last?.isCommitted && last.end === run.first) last.end = run.end
        else this.#runs.push(run)
      }
    }
    this.end = lastOffset + 1
  }

  /** @param {Run} run */
  #commit(run) {
    run.isCommitted = true
    this.#count += run.end - run.first
  }

  /**
   * The number of records from this offset on.
   * @param {number} offset
   */
  countFrom(offset) {
    let count = this.#count
    for (const { first, end, isCommitted } of this.#runs) {
      if (first >= offset) break
      if (isCommitted) count -= Math.min(end, offset) - first
    }
    return count
  }

  /**
   * The offsets of the first records from this offset on.
   * @param {number} from
   * @param {number} limit
   */
  firstFrom(from, limit) {
    const offsets = []
    for (const { first, end, isCommitted } of this.#runs)
      for (let at = Math.max(first, from); isCommitted && at < end && offsets.length < limit; at++) offsets.push(at)
    return offsets
  }

  /**
   * True if a range has no records, not even in a transaction that may still commit.
   * @param {number} from
   * @param {number} to
   */
  isEmpty(from, to) {
    const isOpen = [...this.#openTransactions.values()].flat().some(({ first, end }) => first < Math.min(end, to))
    return this.end >= to && !isOpen && this.countFrom(from) <= this.countFrom(to)
  }

  /**
   * Forgets the records below this offset.
   * @param {number} offset
   */
  forget(offset) {
    this.#count = this.countFrom(offset)
    let emptiedRuns = 0
    for (const run of this.#runs) {
      if (run.first >= offset) break
      run.first = Math.min(run.end, offset)
      if (run.first === run.end) emptiedRuns++
    }
    this.#runs.splice(0, emptiedRuns)
    this.start = Math.max(this.start, offset)
    this.end = Math.max(this.end, offset)
  }
}

/** @param {number[]} offsets in order */
function runsOf(offsets) {
  /** @type {Run[]} */
  const runs = []
  for (const offset of offsets) {
    const last = runs.at(-1)
    if (last?.end === offset) last.end++
    else runs.push({ first: offset, end: offset + 1, isCommitted: false })
  }
  return runs
}
