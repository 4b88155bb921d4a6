// Reads all records of a topic once, in the order that merge.js describes, for a search or a file. Each partition is
// read ahead in large pieces, and only what the caller keeps of them waits for its turn. Runs without a browser.
import { breakIfDue } from '../../../sdk/records.js'
import { Cursor } from './cursor.js'
import { PARALLEL, sizeOf } from './merge.js'

/** The most runs of a partition that are being read or wait for their turn. */
const RUNS_AHEAD = 2
/** The memory of one piece, which is decoded in one task, and that of a piece of each partition together. */
const PIECE_BYTES = { one: 3 << 20, all: 96 << 20 }
/** The most rows in a run of each partition together. Without it, each could hold a large batch of tiny records. */
const ROWS_MAX = 500_000
/** The least time between two reports of progress, in ms. Each one draws the view again. */
const REPORT_MS = 100

/** @typedef {{ time: number, partition: number }} Key what decides the order */
/**
 * What is kept of consecutive records of a partition.
 * @template T
 * @typedef {object} Run
 * @property {(Key & { item: T, rest: number })[]} entries in the order of the scan. `rest` is the number of records
 *   from an entry to the run's end.
 * @property {Key} end the key of its last record
 * @property {number} looked the number of records that are not reported yet
 * @property {boolean} isLast
 */

/**
 * Yields what `keep` returns for the ranges' records, in order and in slices. `looked` counts the records that a
 * slice was kept from.
 * @template {import('./merge.js').TimedPosition} R
 * @template T
 * @param {import('./cursor.js').Pieces<R>} log
 * @param {import('./merge.js').Range[]} ranges
 * @param {object} options
 * @param {boolean} options.newestFirst
 * @param {(row: R) => T | null | Promise<T | null>} options.keep what to keep of a record; null: nothing
 * @param {(done: number, of: number) => void} [options.progress] in offsets
 * @param {AbortSignal} [options.signal] also ends the work on what is fetched already
 * @returns {AsyncGenerator<{ kept: T[], looked: number }>}
 */
export async function* scan(log, ranges, { newestFirst, keep, progress, signal }) {
  const direction = newestFirst ? -1 : 1
  const compare = (/** @type {Key} */ a, /** @type {Key} */ b) =>
    direction * (a.time - b.time || a.partition - b.partition)
  const total = sizeOf(ranges)
  let done = 0
  let reportedAt = -Infinity
  let isOver = false

  /** @param {number} offsets that were read */
  function report(offsets) {
    done += offsets
    if (isOver || (done < total && performance.now() - reportedAt < REPORT_MS)) return
    reportedAt = performance.now()
    progress?.(done, total)
  }

  const filled = ranges.filter(({ from, to }) => from < to)
  // A partition that is read to its end leaves its share to the others.
  let unfinished = filled.length
  const limits = () => ({
    bytes: Math.min(PIECE_BYTES.one, Math.ceil(PIECE_BYTES.all / unfinished)),
    rows: Math.ceil(ROWS_MAX / unfinished),
  })
  let streams = filled.map((range) => ({
    partition: range.partition,
    cursor: new Cursor(log, range, limits),
    /** @type {Promise<Run<T>>[]} */
    runs: [],
    /** @type {Promise<unknown>} */
    lastFetch: Promise.resolve(),
  }))

  /**
   * Each lane reads one run at a time.
   * @type {Promise<unknown>[]}
   */
  const lanes = Array.from({ length: PARALLEL }, () => Promise.resolve())

  /** @param {(typeof streams)[number]} stream */
  function readAhead(stream) {
    const { cursor, partition } = stream
    const fetched = Promise.all([lanes.shift(), stream.lastFetch]).then(async () => {
      const { left } = cursor
      const rows = left === 0 || isOver ? [] : await (newestFirst ? cursor.takeNewest() : cursor.takeOldest())
      if (left > 0 && cursor.left === 0) unfinished--
      return { rows, offsets: left - cursor.left, isLast: cursor.left === 0 }
    })
    const run = fetched.then(async ({ rows, offsets, isLast }) => {
      const { entries, time } = await keptOf(rows)
      report(offsets)
      return { entries, end: { time, partition }, looked: rows.length, isLast }
    })
    stream.lastFetch = endOf(fetched)
    lanes.push(endOf(run))
    stream.runs.push(run)
  }

  /** @param {R[]} rows in the order of their offsets */
  async function keptOf(rows) {
    /** @type {Run<T>['entries']} */
    const entries = []
    // A record is never sorted before an earlier one of its run.
    let time = -Infinity
    for (let at = 0; at < rows.length && !isOver; at++) {
      const row = rows[at]
      time = Math.max(time, row.timestamp)
      const kept = keep(row)
      const item = kept instanceof Promise ? await kept : kept
      const rest = newestFirst ? at + 1 : rows.length - at
      if (item !== null) entries.push({ time, partition: row.partition, item, rest })
      const pause = breakIfDue()
      if (pause) await pause.then(() => signal?.throwIfAborted())
    }
    if (newestFirst) return { entries: entries.reverse(), time: rows[0]?.timestamp ?? Infinity }
    return { entries, time }
  }

  try {
    while (streams.length) {
      for (let count = 0; count < RUNS_AHEAD; count++)
        for (const stream of streams) if (stream.runs.length === count) readAhead(stream)
      const heads = await Promise.all(streams.map(({ runs }) => runs[0]))

      // No record that is still to come belongs before the earliest end of a run.
      const ends = heads.filter(({ isLast }) => !isLast).map(({ end }) => end)
      const bound = ends.reduce((first, end) => (compare(end, first) < 0 ? end : first), ends[0])
      const isLater = (/** @type {Key} */ key) => bound !== undefined && compare(key, bound) > 0
      let looked = 0
      const due = heads.flatMap((run) => {
        const count = run.entries.findIndex(isLater)
        const rest = count < 0 ? 0 : run.entries[count].rest
        looked += run.looked - rest
        run.looked = rest
        return run.entries.splice(0, count < 0 ? Infinity : count)
      })

      streams = streams.filter(({ runs }, at) => {
        const { entries, end, isLast } = heads[at]
        if (isLast) return entries.length > 0
        if (!isLater(end)) runs.shift()
        return true
      })
      yield { kept: due.sort(compare).map(({ item }) => item), looked }
    }
  } finally {
    isOver = true
  }
}

/**
 * Settles as a promise does, but does not hold its value. A failure counts as handled, since a scan may end early.
 * @param {Promise<unknown>} promise
 */
function endOf(promise) {
  const end = promise.then(() => {})
  end.catch(() => {})
  return end
}
