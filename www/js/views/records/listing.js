// The rows of a list of merged partitions, by index. The list is a sequence of blocks. A block that was never drawn is
// only ranges of offsets; it is split and read when one of its rows is drawn. Runs without a browser.
import { Merger, from, sample, sizeOf } from './merge.js'

/**
 * @typedef {import('./merge.js').Range} Range
 * @typedef {import('./merge.js').RecordPosition} RecordPosition
 * @typedef {import('./merge.js').TimedPosition} TimedPosition
 */
/**
 * @template T
 * @typedef {{ ranges: Range[], size: number, rows: T[] | null }} Block `size` counts its rows, or its offsets until it
 *   is read.
 */
/**
 * @typedef {object} Viewer
 * @property {() => void} changed
 * @property {(index: number, removed: number, added: number) => void} spliced called when rows are removed or added
 * @property {() => boolean} isFollowing true if the reader is at the top and has no record open, so rows may move
 */

const BLOCK_RECORDS = 64
/** The most blocks whose rows are kept. */
const READ_MAX = 400
/** New rows are listed when this many of them can be drawn at once. */
const SCREEN_ROWS = 40

/**
 * @template {TimedPosition} R
 * @template {TimedPosition} T
 */
export class Listing {
  #log
  #merger
  #newestFirst
  #keep
  #viewer
  /** The ranges of offsets that are listed. */
  #listed
  /** The ranges of offsets that should be listed. */
  #target
  /** @type {Block<T>[]} */
  #blocks

  /**
   * The blocks with rows, the least recently used first.
   * @type {Set<Block<T>>}
   */
  #readBlocks = new Set()

  /** The latest timestamp that was read. */
  #latestTimestamp = -Infinity
  /** True if records were listed in the order of their arrival, against their timestamps. */
  #isUnsorted = false
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve()
  #isBusy = false
  /** The first missing row of the last drawing. */
  #wantedIndex = -1
  #isWorkScheduled = false
  count = 0
  /** @type {unknown} */
  failure = null

  /**
   * @param {import('./merge.js').Log<R>} log
   * @param {Range[]} ranges the ranges of all partitions, empty ones too
   * @param {{ newestFirst: boolean, keep: (row: R) => T | Promise<T>, viewer: Viewer, blockRecords?: number }} options
   */
  constructor(log, ranges, { newestFirst, keep, viewer, blockRecords = BLOCK_RECORDS }) {
    this.#log = log
    this.#merger = new Merger(log, blockRecords)
    this.#newestFirst = newestFirst
    this.#keep = keep
    this.#viewer = viewer
    this.#target = this.#listed = ranges
    this.#blocks = this.#blocksOf(ranges)
    this.count = sizeOf(ranges)
  }

  /**
   * A row; undefined while it is being fetched.
   * @param {number} index
   */
  at(index) {
    const { block, start } = find(this.#blocks, index)
    if (block?.rows) {
      if (this.#readBlocks.delete(block)) this.#readBlocks.add(block)
      return block.rows[index - start]
    }

    if (!this.#isWorkScheduled) {
      this.#isWorkScheduled = true
      this.#wantedIndex = index
      queueMicrotask(() => {
        this.#isWorkScheduled = false
        this.#work()
      })
    }
    return undefined
  }

  /**
   * The index of a record; -1 if it is not among the rows that are read.
   * @param {RecordPosition} place
   */
  indexOf(place) {
    const { block, start } = this.#findPosition(place)
    const index = block?.rows?.findIndex((row) => isAt(row, place)) ?? -1
    return index < 0 ? -1 : start + index
  }

  /**
   * Reads the rows around a record, so that `indexOf` finds it.
   * @param {RecordPosition} place
   */
  locate(place) {
    return this.#enqueue(async () => {
      await this.#catchUp()
      for (;;) {
        const { block, range } = this.#findPosition(place)
        if (!block || !range || block.rows) return
        const share = (place.offset - range.from) / (range.to - range.from)
        await this.#splitOrRead(this.#blocks, block, Math.floor(share * sizeOf(block.ranges)))
      }
    })
  }

  /**
   * Lists new records, and drops deleted ones.
   * @param {Range[]} ranges the ranges of the same partitions, with the same or later offsets
   */
  update(ranges) {
    this.#target = ranges
    this.#work()
  }

  retry() {
    this.failure = null
    this.#viewer.changed()
  }

  /**
   * Runs a task after the earlier ones, so that only one at a time changes the blocks.
   * @param {() => Promise<void>} task
   */
  #enqueue(task) {
    const done = this.#queue.then(task)
    this.#queue = done.catch(() => {})
    return done
  }

  async #work() {
    const isBehind = this.#target.some(
      ({ from, to }, at) => from !== this.#listed[at].from || to !== this.#listed[at].to,
    )
    if (this.#isBusy || this.failure || !(isBehind || this.#wantedIndex >= 0 || this.#canSort())) return

    this.#isBusy = true
    await this.#enqueue(async () => {
      const index = this.#wantedIndex
      this.#wantedIndex = -1
      while (index >= 0 && !(await this.#fill(this.#blocks, index)));
      await this.#catchUp()
    }).catch((error) => (this.failure = error))
    this.#isBusy = false
    this.#viewer.changed()
  }

  #canSort() {
    return this.#isUnsorted && this.#viewer.isFollowing()
  }

  async #catchUp() {
    const target = this.#target
    if (target.some(({ from }, at) => from > this.#listed[at].from)) this.#dropBefore(target)

    const ends = new Map(this.#listed.map(({ partition, to }) => [partition, to]))
    const added = from(target, ({ partition }) => ends.get(partition) ?? 0)
    // Leaders report at different times, so records may arrive after later ones.
    if (added.length) this.#isUnsorted ||= (await sample(this.#log, added, 0)).times[0] < this.#latestTimestamp

    if (this.#canSort()) {
      const blocks = await this.#blocksWithFirstScreen(target)
      if (this.#viewer.isFollowing()) {
        this.#isUnsorted = false
        this.#listed = target
        this.#blocks = blocks
        return this.#reportSplice(0, this.count, rowsIn(blocks))
      }
    }

    const newest = this.#blocks.at(this.#newestFirst ? 0 : -1)
    if (newest && !newest.rows) {
      // The newest block is unread, so its order is not fixed yet, and the new records can join it.
      const starts = new Map([
        ...ends,
        ...newest.ranges.map(({ partition, from }) => /** @type {const} */ ([partition, from])),
      ])
      newest.ranges = from(target, ({ partition }) => starts.get(partition) ?? 0)
      newest.size += sizeOf(added)
      this.#listed = target
      return this.#reportAdded(sizeOf(added))
    }

    const areNewRowsVisible = this.#newestFirst && this.#viewer.isFollowing()
    const blocks = areNewRowsVisible ? await this.#blocksWithFirstScreen(added) : this.#blocksOf(added)
    this.#listed = target
    this.#blocks = this.#newestFirst ? blocks.concat(this.#blocks) : this.#blocks.concat(blocks)
    this.#reportAdded(rowsIn(blocks))
  }

  /** @param {number} rows */
  #reportAdded(rows) {
    if (rows) this.#reportSplice(this.#newestFirst ? 0 : this.count, 0, rows)
  }

  /** @param {Range[]} ranges */
  #dropBefore(ranges) {
    const starts = new Map(ranges.map(({ partition, from }) => [partition, from]))
    const startOf = (/** @type {{ partition: number }} */ { partition }) => starts.get(partition) ?? 0
    let start = 0
    for (const block of this.#blocks) {
      if (block.ranges.some((range) => range.from < startOf(range))) {
        block.ranges = from(block.ranges, startOf)
        block.rows &&= block.rows.filter((row) => row.offset >= startOf(row))
        this.#resize(block, start, block.rows?.length ?? sizeOf(block.ranges))
      }
      start += block.size
    }
    this.#blocks = this.#blocks.filter(({ size }) => size > 0)
  }

  /**
   * @param {Range[]} ranges
   * @returns {Block<T>[]}
   */
  #blocksOf(ranges) {
    const size = sizeOf(ranges)
    return size ? [{ ranges: from(ranges, () => 0), size, rows: null }] : []
  }

  /**
   * Makes the blocks for these ranges, and reads enough rows to fill a screen.
   * @param {Range[]} ranges
   */
  async #blocksWithFirstScreen(ranges) {
    const blocks = this.#blocksOf(ranges)
    for (let index = 0; index < Math.min(SCREEN_ROWS, rowsIn(blocks));) if (await this.#fill(blocks, index)) index++
    return blocks
  }

  /**
   * Takes one step towards reading a row. Returns true if the row was already read or does not exist.
   * @param {Block<T>[]} blocks
   * @param {number} index
   */
  async #fill(blocks, index) {
    const { block, start } = find(blocks, index)
    if (!block || block.rows) return true
    const share = (index - start) / block.size
    await this.#splitOrRead(blocks, block, Math.floor(sizeOf(block.ranges) * (this.#newestFirst ? 1 - share : share)))
    return false
  }

  /**
   * Splits or reads a block.
   * @param {Block<T>[]} blocks
   * @param {Block<T>} block
   * @param {number} rank the position of the wanted record in the block, counted from the oldest
   */
  async #splitOrRead(blocks, block, rank) {
    const result = await this.#merger.step(block.ranges, rank, this.#keep)
    const at = blocks.indexOf(block)
    const start = blocks === this.#blocks ? rowsIn(blocks.slice(0, at)) : null
    if ('parts' in result) {
      const parts = result.parts.flatMap((ranges) => this.#blocksOf(ranges))
      blocks.splice(at, 1, ...(this.#newestFirst ? parts.reverse() : parts))
      return this.#resize(block, start, rowsIn(parts))
    }

    for (const { timestamp } of result.kept) this.#latestTimestamp = Math.max(this.#latestTimestamp, timestamp)
    block.rows = this.#newestFirst ? result.kept.reverse() : result.kept
    this.#resize(block, start, block.rows.length)

    this.#readBlocks.add(block)
    const [oldest] = this.#readBlocks
    if (this.#readBlocks.size > READ_MAX && this.#readBlocks.delete(oldest)) oldest.rows = null
  }

  /**
   * @param {Block<T>} block
   * @param {number | null} start the index of the block's first row, or null if the block is not listed yet
   * @param {number} size
   */
  #resize(block, start, size) {
    const before = block.size
    block.size = size
    if (start !== null && size !== before) this.#reportSplice(start, before, size)
  }

  /** @type {Viewer['spliced']} */
  #reportSplice(index, removed, added) {
    this.count += added - removed
    this.#viewer.spliced(index, removed, added)
  }

  /** @param {RecordPosition} place */
  #findPosition({ partition, offset }) {
    let start = 0
    for (const block of this.#blocks) {
      const range = block.ranges.find((one) => one.partition === partition && one.from <= offset && offset < one.to)
      if (range) return { block, range, start }
      start += block.size
    }
    return { start }
  }
}

/**
 * @param {RecordPosition} a
 * @param {RecordPosition} b
 */
export const isAt = (a, b) => a.partition === b.partition && a.offset === b.offset

const rowsIn = (/** @type {{ size: number }[]} */ blocks) => blocks.reduce((sum, { size }) => sum + size, 0)

/**
 * The block with a row, and the index of its first row.
 * @template T
 * @param {Block<T>[]} blocks
 * @param {number} index
 */
function find(blocks, index) {
  let start = 0
  for (const block of blocks) {
    if (index < start + block.size) return { block, start }
    start += block.size
  }
  return { start }
}
