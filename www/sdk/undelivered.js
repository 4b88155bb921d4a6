// The records of one partition of an outbox that the server has not accepted yet, and how often each was sent.
//
// A record that fails waits, together with those of the same key after it. All others are sent on. So the accepted
// records have gaps, which one committed offset can't describe. The outbox therefore commits the offset of the first
// record that is not accepted, and describes the rest in the commit's metadata:
//
//   {"upTo":40,"tries":{"0":3,"7":1}}   relative to the committed offset: below 40, all records but 0 and 7 are accepted
//
// The tab that continues later, after a reload or instead of this one, begins with that.

/**
 * Kafka accepts 4096 bytes of metadata. A record has at most 16 of them, unless it is more than ten million records behind.
 */
export const WAITING_MAX = 200

/**
 * @typedef {{ offset: string, metadata: string | null }} Committed offset: '-1' if there is none
 * @typedef {import('./index.js').KafkaMessage} KafkaMessage
 */

/** The waiting records of one key, in their order. */
export class Line {
  /** @type {KafkaMessage[]} */ records = []
  isBusy = false
  /** When the first record may be sent, in ms since the Unix epoch. The line that waits longest comes first. */
  at = Date.now()
}

export class Undelivered {
  /** The tries of each record that is not accepted, by offset, in order. @type {Map<number, number>} */ #tries =
    new Map()
  /** Offsets that an earlier tab had not delivered, and which this tab has not read yet. @type {number[]} */ #unread =
    []
  /** Every record below it was read, by this tab or an earlier one. */ #upTo = 0
  /** By key; records without a key are in line, too. @type {Map<string | null, Line>} */ #lines = new Map()
  /** What the group has committed for the partition. @type {string} */ #committed
  #left = new AbortController()
  /** Records below it were deleted. */
  deletedTo = 0

  /** @param {number} partition @param {Committed} committed @param {string} topicId */
  constructor(partition, committed, topicId) {
    this.topicId = topicId
    this.partition = partition
    this.#committed = textOf(committed)
    const { offset, metadata } = committed
    if (offset === '-1') return
    const base = Number(offset)
    const { upTo, tries } = read(metadata)
    this.#upTo = base + upTo
    for (const [delta, count] of Object.entries(tries)) this.#tries.set(base + Number(delta), count)
    this.#unread = [...this.#tries.keys()]
  }

  /** Aborted when another tab has the partition, or its topic was deleted. */
  get left() {
    return this.#left.signal
  }

  leave() {
    this.#left.abort()
  }

  /** True if the group's commit is this object's own: nobody else had the partition since. @param {Committed} committed */
  isAt(committed) {
    return this.#committed === textOf(committed)
  }

  /** True if no new records are to be read. Those that an earlier tab has read are known already. */
  get isFull() {
    return this.#unread.length === 0 && this.#tries.size >= WAITING_MAX
  }

  get lines() {
    return this.#lines.values()
  }

  get waiting() {
    return this.#tries.size
  }

  /** The number of records that were sent and not accepted. */
  get failing() {
    return [...this.#tries.values()].filter((tries) => tries > 0).length
  }

  /** Takes a record from the log. Ignores it if it was taken before. @param {KafkaMessage} message */
  take(message) {
    const offset = Number(message.offset)
    if (offset < this.#upTo) {
      // Records that are missing were deleted.
      while (this.#unread[0] < offset) this.#tries.delete(/** @type {number} */ (this.#unread.shift()))
      if (this.#unread[0] !== offset) return
      this.#unread.shift()
    } else {
      this.#tries.set(offset, 0)
      this.#upTo = offset + 1
    }
    const key = message.key?.toString('latin1') ?? null
    const line = this.#lines.get(key) ?? new Line()
    this.#lines.set(key, line)
    line.records.push(copyOf(message))
  }

  /** How often a record was sent without success. @param {KafkaMessage} message */
  triesOf({ offset }) {
    return this.#tries.get(Number(offset)) ?? 0
  }

  /** Counts one more failure of these records. @param {KafkaMessage[]} records */
  failed(records) {
    for (const record of records) this.#tries.set(Number(record.offset), this.triesOf(record) + 1)
  }

  /** The next records of a line to send together: one that has failed goes alone. @param {Line} line @param {number} max */
  next({ records }, max) {
    const failed = records.findIndex((record) => this.triesOf(record) > 0)
    return records.slice(0, failed < 0 ? max : Math.max(1, Math.min(max, failed)))
  }

  /** The first records of a line are done. @param {Line} line @param {number} count */
  finish(line, count) {
    const key = line.records[0].key?.toString('latin1') ?? null
    for (const { offset } of line.records.splice(0, count)) this.#tries.delete(Number(offset))
    if (line.records.length === 0) this.#lines.delete(key)
    line.at = Date.now()
  }

  /** What to commit; null if the group has that already. @returns {Committed | null} */
  get unsaved() {
    if (this.#upTo === 0) return null
    const base = this.#tries.keys().next().value ?? this.#upTo
    const tries = Object.fromEntries([...this.#tries].map(([offset, count]) => [offset - base, count]))
    const isPlain = this.#tries.size === 0 || (this.#tries.size === this.#upTo - base && this.failing === 0)
    const metadata = isPlain ? null : JSON.stringify({ upTo: this.#upTo - base, tries })
    const state = { offset: String(base), metadata }
    return this.isAt(state) ? null : state
  }

  /** @param {Committed} committed */
  saved(committed) {
    this.#committed = textOf(committed)
  }
}

/** A record that does not keep its whole batch in memory. @param {KafkaMessage} message @returns {KafkaMessage} */
function copyOf(message) {
  const headers = Object.entries(message.headers).map(([name, value]) => [
    name,
    Array.isArray(value) ? value.map((one) => one?.slice() ?? null) : (value?.slice() ?? null),
  ])
  const [key, value] = [message.key?.slice() ?? null, message.value?.slice() ?? null]
  return /** @type {KafkaMessage} */ ({ ...message, key, value, headers: Object.fromEntries(headers) })
}

/** @param {Committed} committed */
const textOf = ({ offset, metadata }) => `${offset} ${metadata || ''}`

/**
 * @param {string | null} metadata as in the file's head; other programs may have committed something else
 * @returns {{ upTo: number, tries: Record<string, number> }}
 */
function read(metadata) {
  try {
    const { upTo, tries } = JSON.parse(metadata || '{}')
    if (Number.isInteger(upTo)) return { upTo, tries }
  } catch {
    // Not the outbox's own.
  }
  return { upTo: 0, tries: {} }
}
