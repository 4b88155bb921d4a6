// The records of one partition of an outbox that the server has not accepted yet, and how often each was sent. The tab
// that continues later, after a reload or instead of this one, begins with what this one has committed (progress.js).
import { commitOf } from './progress.js'
import { copyOf, keyOf, sizeOf } from './records.js'
import { after } from './timer.js'

/**
 * How many records of a partition may wait at a time. A commit lists them in its metadata, of which Kafka accepts 4096
 * bytes. A record takes at most 16 of them, unless it is more than ten million records behind.
 */
const WAITING_MAX = 200

/**
 * @typedef {import('./progress.js').CommittedOffset} CommittedOffset
 * @typedef {import('../index.js').KafkaMessage} KafkaMessage
 * @typedef {import('./letters.js').Letter} Letter
 * @typedef {{ keyQueue: KeyQueue, records: KafkaMessage[] }} Share the first records of a key, as part of a request
 */

let turns = 0

/** A number that is higher than all turns so far. */
export const nextTurn = () => ++turns

/** A pause that can be ended early. */
class Pause {
  /**
   * Cancels the timer. Null unless it is paused.
   * @type {(() => void) | null}
   */
  #cancelPause = null

  /** The key that has been due for longest has the lowest turn, and comes first. */
  turn = nextTurn()

  get isPaused() {
    return this.#cancelPause !== null
  }

  /**
   * @param {number} ms
   * @param {() => void} due
   */
  pause(ms, due) {
    this.#cancelPause = after(ms, () => {
      this.wake()
      due()
    })
  }

  /** Ends the pause. */
  wake() {
    if (!this.#cancelPause) return
    this.#cancelPause()
    this.#cancelPause = null
    this.turn = nextTurn()
  }
}

/** The waiting records of one key, in their order. */
export class KeyQueue extends Pause {
  /** @type {KafkaMessage[]} */
  records = []
  isBusy = false
  /** True if its last request has failed, also in an earlier tab. */
  hasFailed = false
  /** Failures while the browser was offline. They make the pause longer, but don't count as tries. */
  misses = 0
}

/** A partition's undelivered records, in one `KeyQueue` for each key. */
export class Undelivered {
  /**
   * Offsets that an earlier tab had not delivered, and which this tab has not read yet.
   * @type {number[]}
   */
  #unread

  /** No record from here on was sent yet, so a commit need not name them. */
  #sentTo

  /**
   * The queue of each key. The records without a key share one queue.
   * @type {Map<string | null, KeyQueue>}
   */
  #keyQueues = new Map()

  /**
   * Fetched records for which the keys' queues have no room yet.
   * @type {KafkaMessage[]}
   */
  #readAhead = []

  /** The offset after the last record that was read and is not to be sent. */
  #skippedTo = 0

  /**
   * The dead letters in the keys' queues. Commits don't name them.
   * @type {Map<KafkaMessage, { letter: Letter, tries: number }>}
   */
  #resends = new Map()

  #left = new AbortController()
  /** Holds back all keys that have failed: see mixer.js. */
  retryPause = new Pause()
  /** The tries of each record that is not accepted, by offset, in order. */
  tries
  /** Every record below it was read, by this tab or an earlier one. */
  upTo
  /** Records below this offset were deleted before any tab had read them. */
  lostTo
  /** The offset and metadata that the group has committed for the partition. */
  committed
  /** The memory that its records take. */
  bytes = 0
  /** The size of the next record, if there was no room for it. */
  refusedBytes = 0
  /** The partition that has waited longest since its last request has the lowest turn. */
  turn = 0

  /**
   * @param {number} partition
   * @param {string} topicId
   * @param {CommittedOffset} committed
   * @param {import('./progress.js').Progress} progress
   */
  constructor(partition, topicId, committed, { upTo, tries, lostTo }) {
    this.topicId = topicId
    this.partition = partition
    this.committed = committed
    this.upTo = this.#sentTo = upTo
    this.lostTo = lostTo
    this.tries = new Map(tries)
    this.#unread = [...tries.keys()]
  }

  /** Aborted when another tab has the partition, or its topic was deleted. */
  get left() {
    return this.#left.signal
  }

  leave() {
    this.#left.abort()
    this.wake()
  }

  /** Ends the pauses of all keys. */
  wake() {
    this.retryPause.wake()
    for (const keyQueue of this.#keyQueues.values()) keyQueue.wake()
  }

  /**
   * True if the group's commit is this object's own: nobody else had the partition since.
   * @param {CommittedOffset} committed
   */
  isAt(committed) {
    return textOf(this.committed) === textOf(committed)
  }

  /** True if no new records are to be read. Those that an earlier tab has read are known already. */
  get isFull() {
    return this.#unread.length === 0 && this.tries.size >= WAITING_MAX
  }

  get dueLines() {
    return [...this.#keyQueues.values()].filter(
      ({ isBusy, isPaused, hasFailed }) => !isBusy && !isPaused && !(hasFailed && this.retryPause.isPaused),
    )
  }

  /**
   * True if the partition has nothing left to send but retries. If it read sooner, it might need a whole fetch for each
   * record that it has room for.
   */
  get needsRecords() {
    return !this.isFull && this.dueLines.every(({ hasFailed }) => hasFailed)
  }

  /**
   * Takes the first records of a fetch, and returns their number. Ignores those that it has had before.
   * @param {KafkaMessage[]} messages
   * @param {import('./memory.js').MemoryBudget} budget
   * @param {(message: KafkaMessage) => boolean} isSkipped true for a record that is not to be sent
   */
  add(messages, budget, isSkipped) {
    let count = 0
    this.refusedBytes = 0
    for (const message of messages) {
      if (isSkipped(message)) {
        count++
        this.#skippedTo = Math.max(this.#skippedTo, Number(message.offset) + 1)
        continue
      }
      const size = sizeOf(message)
      if (!budget.admits(this, size)) {
        this.refusedBytes = size
        break
      }
      count++
      if (Number(message.offset) <= Number(this.#readAhead.at(-1)?.offset ?? -1)) continue

      // The original would keep its whole batch in memory.
      this.#readAhead.push(copyOf(message))
      const bytesBefore = this.bytes
      this.bytes += size
      this.#fill()
      budget.add(this.bytes - bytesBefore)
    }
    this.#fill()
    return count
  }

  /** The lowest offset in the keys' queues, without dead letters. Infinity if there is none. */
  get firstQueued() {
    const [first = Infinity] = this.tries.keys()
    return first === this.#unread[0] ? Infinity : first
  }

  /** The first offset that is neither in memory, done, nor known to be lost. */
  get nextToRead() {
    const next =
      this.#unread[0] ?? Math.max(this.upTo, this.#skippedTo, Number(this.#readAhead.at(-1)?.offset ?? -1) + 1)
    return Math.max(next, this.lostTo ?? 0)
  }

  /**
   * Goes past the markers and aborted records at the log's end, which the consumer does not report.
   * @param {number} offset no record between `upTo` and here is to be sent
   */
  skipTo(offset) {
    if (this.#unread.length > 0) return
    this.#skippedTo = Math.max(this.#skippedTo, offset)
    this.#fill()
  }

  #fill() {
    while (this.#readAhead.length > 0 && !this.isFull) {
      const message = /** @type {KafkaMessage} */ (this.#readAhead.shift())
      if (!this.#enqueue(message)) this.bytes -= sizeOf(message)
    }
    if (this.#readAhead.length > 0) return
    this.#forgetUnread(this.#skippedTo)
    this.upTo = Math.max(this.upTo, this.#skippedTo)
    this.#sentTo = Math.max(this.#sentTo, this.#skippedTo)
  }

  /**
   * Records that an earlier tab has left, and which have not come by this offset, were deleted or skipped.
   * @param {number} offset
   */
  #forgetUnread(offset) {
    while (this.#unread[0] < offset) this.tries.delete(/** @type {number} */ (this.#unread.shift()))
  }

  /**
   * Puts a record into the queue of its key. Returns false if it is there already, or was accepted.
   * @param {KafkaMessage} message
   */
  #enqueue(message) {
    const offset = Number(message.offset)
    this.#forgetUnread(offset)
    if (offset < this.upTo) {
      if (this.#unread[0] !== offset) return false
      this.#unread.shift()
    } else {
      this.tries.set(offset, 0)
      this.upTo = offset + 1
    }
    this.#push(message)
    return true
  }

  /** @param {KafkaMessage} message */
  #push(message) {
    const key = keyOf(message)
    const keyQueue = this.#keyQueues.get(key) ?? new KeyQueue()
    this.#keyQueues.set(key, keyQueue)
    if (keyQueue.records.length === 0) keyQueue.hasFailed = this.triesOf(message) > 0
    keyQueue.records.push(message)
  }

  /**
   * Puts a dead letter's record at the end of its key's queue.
   * @param {Letter} letter
   * @param {KafkaMessage} record
   */
  resend(letter, record) {
    this.#resends.set(record, { letter, tries: 0 })
    this.bytes += sizeOf(record)
    this.#push(record)
  }

  /** The dead letters in the queues. */
  get letters() {
    return [...this.#resends.values()].map(({ letter }) => letter)
  }

  /** The number of those that were sent again without success. */
  get failingResends() {
    return [...this.#resends.values()].filter(({ tries }) => tries > 0).length
  }

  /** @param {KafkaMessage} record */
  letterOf(record) {
    return this.#resends.get(record)?.letter
  }

  /**
   * Takes dead letters out of a key's queue. Returns true if there were any.
   * @param {KeyQueue} keyQueue
   * @param {(letter: Letter) => boolean} isWithdrawn
   */
  withdraw(keyQueue, isWithdrawn) {
    const withdrawn = keyQueue.records.filter((record) => {
      const letter = this.letterOf(record)
      return letter && isWithdrawn(letter)
    })
    if (withdrawn.length === 0) return false
    keyQueue.records = [...withdrawn, ...keyQueue.records.filter((record) => !withdrawn.includes(record))]
    this.finish(keyQueue, withdrawn.length)
    return true
  }

  /**
   * How often a record was sent without success.
   * @param {KafkaMessage} message
   */
  triesOf(message) {
    return this.#resends.get(message)?.tries ?? this.tries.get(Number(message.offset)) ?? 0
  }

  /**
   * Counts one more failure of these records.
   * @param {KafkaMessage[]} records
   */
  failed(records) {
    for (const record of records) {
      const resend = this.#resends.get(record)
      if (resend) resend.tries++
      else this.tries.set(this.#markSent(record), this.triesOf(record) + 1)
    }
  }

  /**
   * Returns the record's offset.
   * @param {KafkaMessage} record
   */
  #markSent({ offset }) {
    this.#sentTo = Math.max(this.#sentTo, Number(offset) + 1)
    return Number(offset)
  }

  /**
   * The next records of a key to send together. A record that has failed before is sent alone.
   * @param {KeyQueue} keyQueue
   * @param {number} max
   * @returns {Share}
   */
  next(keyQueue, max) {
    const { records } = keyQueue
    const firstFailed = records.findIndex((record) => this.triesOf(record) > 0)
    return { keyQueue, records: records.slice(0, firstFailed < 0 ? max : Math.max(1, Math.min(max, firstFailed))) }
  }

  /**
   * Removes the first `count` records of a key, which are done.
   * @param {KeyQueue} keyQueue
   * @param {number} count
   */
  finish(keyQueue, count) {
    const key = keyOf(keyQueue.records[0])
    for (const record of keyQueue.records.splice(0, count)) {
      if (!this.#resends.delete(record)) this.tries.delete(this.#markSent(record))
      this.bytes -= sizeOf(record)
    }
    if (keyQueue.records.length === 0) this.#keyQueues.delete(key)
    keyQueue.turn = nextTurn()
    keyQueue.hasFailed = false
    keyQueue.misses = 0
    this.#fill()
  }

  /**
   * What to commit; null if the group has that already.
   * @param {import('./hold.js').StoredHold | null} hold
   * @param {string} deadLetterTopic
   */
  unsaved(hold, deadLetterTopic) {
    // The first commit of an unused partition must follow a change of the dead-letter topic, or each count would read
    // the earlier one.
    if (this.#sentTo === 0 && this.committed.offset !== '0') return null
    if (this.#sentTo === 0) hold = null
    const tries = new Map([...this.tries].filter(([offset]) => offset < this.#sentTo))
    const commit = commitOf({ upTo: this.#sentTo, tries, hold, lostTo: this.lostTo }, this.topicId, deadLetterTopic)
    return this.isAt(commit) ? null : commit
  }
}

/** @param {CommittedOffset} committed */
const textOf = ({ offset, metadata }) => `${offset} ${metadata || ''}`
