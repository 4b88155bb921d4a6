// Merges partitions into one order without reading all of them. Ranges of offsets are split at a time, again and again,
// until they are small enough to be read and sorted. So any place in a topic is a few requests away.
//
// The records of a partition always keep the order of their offsets. Between partitions the timestamp decides, then the
// partition's number. That order is exact if timestamps never fall within a partition. Runs without a browser.

/**
 * @typedef {{ partition: number, from: number, to: number }} Range of offsets, without `to`
 * @typedef {object} RecordPosition
 * @property {number} partition
 * @property {number} offset
 *
 * @typedef {RecordPosition & { timestamp: number }} TimedPosition
 */
/**
 * A topic's records.
 * @template {TimedPosition} [R=TimedPosition]
 * @typedef {object} Log
 * @property {(partition: number, offset: number) => Promise<{ rows: R[], to: number }>} piece all records from `offset`
 *   up to a later offset `to`; it may begin with earlier ones
 * @property {(time: number) => Promise<Map<number, number> | null>} offsetsAt for each partition, the first offset with
 *   that timestamp or a later one, else its end; null if the brokers can't answer
 */

/** The most partitions that are fetched at once. */
const PARALLEL = 8
/** The number of partitions whose timestamps suggest where to split. */
const SAMPLES = 5
/** The longest time of work before the page may draw, in ms. */
const WORK_MS = 12

/**
 * The number of offsets.
 * @param {Range[]} ranges
 */
export const sizeOf = (ranges) => ranges.reduce((sum, { from, to }) => sum + to - from, 0)

/**
 * The parts of ranges from an offset on, and before one.
 * @param {Range[]} ranges
 * @param {(range: Range) => number} at
 */
export const from = (ranges, at) =>
  ranges.map((range) => ({ ...range, from: Math.max(range.from, at(range)) })).filter(hasOffsets)
/** @type {typeof from} */
const before = (ranges, at) =>
  ranges.map((range) => ({ ...range, to: Math.min(range.to, at(range)) })).filter(hasOffsets)
const hasOffsets = (/** @type {Range} */ range) => range.from < range.to

/**
 * The older and the newer part.
 * @param {Range[]} ranges
 * @param {Map<number, number>} cuts by partition
 */
const cut = (ranges, cuts) =>
  [before, from].map((part) => part(ranges, ({ partition, to }) => cuts.get(partition) ?? to))

/**
 * @param {Range[]} ranges
 * @param {(range: Range) => Promise<unknown>} work
 */
async function forEach(ranges, work) {
  const left = ranges.values()
  await Promise.all(
    ranges.slice(0, PARALLEL).map(async () => {
      for (const range of left) await work(range)
    }),
  )
}

/**
 * The first record in a range.
 * @param {Log} log
 * @param {Range} range
 */
async function firstIn(log, { partition, from, to }) {
  while (from < to) {
    const piece = await log.piece(partition, from)
    const row = piece.rows.find(({ offset }) => offset >= from)
    if (row) return row.offset < to ? row : null
    from = piece.to
  }
  return null
}

/**
 * The parts before a time and since then.
 * @param {Log} log
 * @param {Range[]} ranges
 * @param {number} time
 */
export async function cutAtTime(log, ranges, time) {
  const known = await log.offsetsAt(time)
  const cuts = known ?? new Map()
  if (!known)
    await forEach(ranges, async ({ partition, from, to }) => {
      while (from < to) {
        const middle = Math.floor((from + to) / 2)
        const row = await firstIn(log, { partition, from: middle, to })
        if (row && row.timestamp < time) from = row.offset + 1
        else to = middle
      }
      cuts.set(partition, from)
    })
  return cut(ranges, cuts)
}

/**
 * Looks at one record in each of a few ranges. Large ranges are chosen more often.
 * @param {Log} log
 * @param {Range[]} ranges
 * @param {number} share how far into each range, from 0 to 1
 * @returns {Promise<{ times: number[], empty: Range[] }>} times: ascending; empty: ranges without a record
 */
export async function sample(log, ranges, share) {
  const step = sizeOf(ranges) / SAMPLES
  let passed = 0
  const chosen = ranges.filter(({ from, to }) => Math.round(passed / step) < Math.round((passed += to - from) / step))
  /** @type {number[]} */
  const times = []
  /** @type {Range[]} */
  const empty = []
  await forEach(chosen, async (range) => {
    for (let into = Math.floor((range.to - range.from) * share); ; into = Math.floor(into / 2)) {
      const row = await firstIn(log, { ...range, from: range.from + into })
      if (row) return times.push(row.timestamp)
      if (into === 0) return empty.push(range)
    }
  })
  return { times: times.sort((a, b) => a - b), empty }
}

/**
 * Splits ranges into an older and a newer part, neither of them without offsets.
 * @param {Log} log
 * @param {Range[]} ranges
 * @param {number} rank about how many offsets the older part should have
 */
async function split(log, ranges, rank) {
  const share = rank / sizeOf(ranges)
  /** @param {(passed: number) => number} taken how many of the first offsets belong to the older part */
  const byCount = (taken) => {
    let passed = 0
    const at = (/** @type {Range} */ { from, to }) => from - taken(passed) + taken((passed += to - from))
    return cut(ranges, new Map(ranges.map((range) => [range.partition, at(range)])))
  }
  const { times, empty } = ranges.length > 1 ? await sample(log, ranges, share) : { times: [], empty: [] }
  if (!times.length && empty.length && empty.length < ranges.length)
    return [ranges.filter((range) => empty.includes(range)), ranges.filter((range) => !empty.includes(range))]
  for (const time of new Set(
    times.length ? [times[Math.floor(share * times.length)], ...times.slice(-1), times[0]] : [],
  )) {
    const [older, since] = await cutAtTime(log, ranges, time)
    if (older.length && since.length) return [older, since]
    const [until, newer] = await cutAtTime(log, ranges, time + 1)
    if (until.length && newer.length) return [until, newer]
    // All records have this timestamp.
    if (since.length && until.length) return byCount((passed) => Math.min(passed, rank))
  }
  // There is one partition, or the timestamps are out of order. Each range gives its share.
  return byCount((passed) => Math.round(passed * share))
}

/** @template {TimedPosition} R */
export class Merger {
  #log
  #records
  /** The most offsets that are read at once. It grows where compaction has left few records. */
  #reach

  /**
   * @param {Log<R>} log
   * @param {number} records about how many are read at once, 2 or more
   */
  constructor(log, records) {
    this.#log = log
    this.#reach = this.#records = records
  }

  /**
   * Reads ranges if they are small, else splits them. Both results are oldest first.
   * @template T
   * @param {Range[]} ranges
   * @param {number} rank of the wanted offset, from the oldest
   * @param {(row: R) => T | null | Promise<T | null>} keep what to keep of a record; null: nothing
   * @param {(offsets: number) => void} [progress]
   * @returns {Promise<{ parts: Range[][] } | { kept: T[], looked: number }>} looked: the number of records
   */
  async step(ranges, rank, keep, progress) {
    const size = sizeOf(ranges)
    if (size <= this.#reach) {
      const read = await this.#read(ranges, keep, progress)
      if (!read) this.#reach = Math.max(this.#records, size / 4)
      else {
        this.#reach = read.looked < size / 4 ? Math.max(this.#reach, size * 4) : this.#records
        return read
      }
    }
    const margin = Math.floor(Math.min(size / 2, this.#reach * 0.75))
    return { parts: await split(this.#log, ranges, Math.min(Math.max(rank, margin), size - margin)) }
  }

  /**
   * All that is kept of the ranges' records, in order and in slices.
   * @template T
   * @param {Range[]} ranges
   * @param {boolean} newestFirst
   * @param {(row: R) => T | null | Promise<T | null>} keep
   * @param {(done: number, of: number) => void} [progress] in offsets
   */
  async *scan(ranges, newestFirst, keep, progress) {
    const of = sizeOf(ranges)
    let done = 0
    const stack = [ranges]
    for (let next; (next = stack.pop());) {
      const size = sizeOf(next)
      const found = await this.step(next, newestFirst ? size : 0, keep, (read) => progress?.(done + read, of))
      if ('parts' in found) stack.push(...(newestFirst ? found.parts : found.parts.reverse()))
      else {
        done += size
        if (newestFirst) found.kept.reverse()
        yield found
      }
    }
  }

  /**
   * Null if there are far more records than expected.
   * @template T
   * @param {Range[]} ranges
   * @param {(row: R) => T | null | Promise<T | null>} keep
   * @param {(offsets: number) => void} [progress]
   */
  async #read(ranges, keep, progress) {
    /** @type {{ time: number, partition: number, item: T }[]} */
    const found = []
    const limit = this.#records * 4
    let looked = 0
    let done = 0
    let rested = performance.now()
    await forEach(ranges, async ({ partition, from, to }) => {
      // A record is never sorted before an earlier one of its partition.
      let time = -Infinity
      while (from < to && looked <= limit) {
        const piece = await this.#log.piece(partition, from)
        for (const row of piece.rows) {
          if (row.offset < from || row.offset >= to || ++looked > limit) continue
          time = Math.max(time, row.timestamp)
          const kept = keep(row)
          const item = kept instanceof Promise ? await kept : kept
          if (item !== null) found.push({ time, partition, item })
          if (performance.now() - rested < WORK_MS) continue
          await new Promise((resolve) => setTimeout(resolve))
          rested = performance.now()
        }
        done += Math.min(piece.to, to) - from
        from = piece.to
        progress?.(done)
      }
    })
    if (looked > limit) return null
    return { kept: found.sort((a, b) => a.time - b.time || a.partition - b.partition).map(({ item }) => item), looked }
  }
}
