// Merges partitions into one order without reading all of them. Ranges of offsets are split at a timestamp,
// recursively, until they are small enough to be read and sorted. So any position in a topic is a few requests away.
//
// The records of a partition always keep the order of their offsets. Between partitions the timestamp decides, then the
// partition's number. That order is exact if timestamps never fall within a partition. Runs without a browser.
import { breakIfDue } from '../../../sdk/records.js'

/**
 * @typedef {{ partition: number, from: number, to: number }} Range The offsets from `from` up to, but without, `to`.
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
export const PARALLEL = 8
/** The number of partitions whose timestamps suggest where to split. */
const SAMPLES = 5

/**
 * The number of offsets.
 * @param {Range[]} ranges
 */
export const sizeOf = (ranges) => ranges.reduce((sum, { from, to }) => sum + to - from, 0)

/**
 * Cuts each range to the offsets from `at(range)` on, and drops the empty ones. `before` keeps the other part.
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
 * Splits ranges at an offset in each partition, and returns the older and the newer part.
 * @param {Range[]} ranges
 * @param {Map<number, number>} cuts by partition
 */
const cut = (ranges, cuts) =>
  [before, from].map((part) => part(ranges, ({ partition, to }) => cuts.get(partition) ?? to))

/**
 * @param {Range[]} ranges
 * @param {(range: Range) => Promise<unknown>} work
 */
async function forEachInParallel(ranges, work) {
  const remaining = ranges.values()
  await Promise.all(
    ranges.slice(0, PARALLEL).map(async () => {
      for (const range of remaining) await work(range)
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
 * Splits ranges into the part before a time and the part since then. If the brokers can't look up the offsets, it finds
 * them by binary search.
 * @param {Log} log
 * @param {Range[]} ranges
 * @param {number} time
 */
export async function cutAtTime(log, ranges, time) {
  const brokerOffsets = await log.offsetsAt(time)
  const cuts = brokerOffsets ?? new Map()
  if (!brokerOffsets)
    await forEachInParallel(ranges, async ({ partition, from, to }) => {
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
 * Samples the timestamp of one record in each of a few ranges. Large ranges are chosen more often.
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

  await forEachInParallel(chosen, async (range) => {
    for (let into = Math.floor((range.to - range.from) * share); ; into = Math.floor(into / 2)) {
      const row = await firstIn(log, { ...range, from: range.from + into })
      if (row) return times.push(row.timestamp)
      if (into === 0) return empty.push(range)
    }
  })
  return { times: times.sort((a, b) => a - b), empty }
}

/**
 * Splits ranges into an older and a newer part, neither of which is empty.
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
  #targetRecords
  /** The most offsets that are read at once. It grows where compaction has left few records. */
  #offsetsMax

  /**
   * @param {Log<R>} log
   * @param {number} records about how many are read at once, 2 or more
   */
  constructor(log, records) {
    this.#log = log
    this.#offsetsMax = this.#targetRecords = records
  }

  /**
   * Reads ranges if they are small, else splits them. Both results are oldest first.
   * @template T
   * @param {Range[]} ranges
   * @param {number} rank the rank of the wanted offset, from the oldest
   * @param {(row: R) => T | null | Promise<T | null>} keep what to keep of a record; null: nothing
   * @returns {Promise<{ parts: Range[][] } | { kept: T[] }>}
   */
  async step(ranges, rank, keep) {
    const size = sizeOf(ranges)
    if (size <= this.#offsetsMax) {
      const read = await this.#read(ranges, keep)
      if (!read) this.#offsetsMax = Math.max(this.#targetRecords, size / 4)
      else {
        this.#offsetsMax = read.looked < size / 4 ? Math.max(this.#offsetsMax, size * 4) : this.#targetRecords
        return read
      }
    }

    const margin = Math.floor(Math.min(size / 2, this.#offsetsMax * 0.75))
    return { parts: await split(this.#log, ranges, Math.min(Math.max(rank, margin), size - margin)) }
  }

  /**
   * The oldest record of the ranges, or null if they have none.
   * @param {Range[]} ranges
   */
  async first(ranges) {
    const stack = [ranges]
    for (let next; (next = stack.pop());) {
      const result = await this.step(next, 0, (row) => row)
      if ('parts' in result) stack.push(...result.parts.reverse())
      else if (result.kept.length) return result.kept[0]
    }
    return null
  }

  /**
   * Reads ranges and sorts what is kept of their records. Returns null if there are far more records than expected.
   * @template T
   * @param {Range[]} ranges
   * @param {(row: R) => T | null | Promise<T | null>} keep
   */
  async #read(ranges, keep) {
    /** @type {{ time: number, partition: number, item: T }[]} */
    const entries = []
    const limit = this.#targetRecords * 4
    let looked = 0

    await forEachInParallel(ranges, async ({ partition, from, to }) => {
      // A record is never sorted before an earlier one of its partition.
      let time = -Infinity
      while (from < to && looked <= limit) {
        const piece = await this.#log.piece(partition, from)
        for (const row of piece.rows) {
          if (row.offset < from || row.offset >= to || ++looked > limit) continue
          time = Math.max(time, row.timestamp)
          const kept = keep(row)
          const item = kept instanceof Promise ? await kept : kept
          if (item !== null) entries.push({ time, partition, item })
          const pause = breakIfDue()
          if (pause) await pause
        }
        from = piece.to
      }
    })

    if (looked > limit) return null
    return {
      kept: entries.sort((a, b) => a.time - b.time || a.partition - b.partition).map(({ item }) => item),
      looked,
    }
  }
}
