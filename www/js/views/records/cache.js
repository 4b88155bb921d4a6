// The records of a topic that are shown. Missing ones are fetched in pieces. If there are too many, the pieces that
// were used longest ago are removed.
import { app } from '../../app.js'
import { explain } from '../../i18n/index.js'
import { decodeBatches } from '../../../sdk/index.js'
import { markerOf } from './control.js'

/** The maximum size of one fetch. */
const PIECE_BYTES = 128 * 1024
/** The maximum number of pieces. */
const PIECES_MAX = 48
/** The delay before a fetch, in ms. While the user scrolls fast, most rows are visible for a shorter time. */
const SETTLE_MS = 30
const TIMEOUT_MS = 15000

/**
 * @typedef {import('../../../sdk/index.js').BatchHeader & { at: number, size: number, error?: string,
 *   messages: any[] }} Batch
 * @typedef {{ partition: number, offset: number, timestamp: number, key: Uint8Array | null, value: Uint8Array | null,
 *   headers: Record<string, any>, batch: Batch, raw: Uint8Array }} Row raw: the batch's bytes
 * @typedef {{ partition: number, from: number, to: number, rows: Map<number, Row>, markers?: Row[], used: number }}
 *   Piece offsets it covers
 */

/** Compressed batches may hold gigabytes. No further batch becomes rows after this many bytes of records. */
const ROWS_BYTES_MAX = 16 << 20

/** Decodes fetched bytes into rows, up to the offset `next`. @param {number} partition @param {Uint8Array} bytes */
export function rowsOf(partition, bytes) {
  /** @type {Row[]} */ const rows = []
  /** @type {Batch[]} */ const batches = []
  let size = 0
  for (const batch of decodeBatches(bytes)) {
    if (size > ROWS_BYTES_MAX) break
    batches.push(batch)
    const raw = bytes.subarray(batch.at, batch.at + batch.size)
    for (const { offset, timestamp, key, value, headers } of batch.messages) {
      rows.push({ partition, offset: Number(offset), timestamp: Number(timestamp), key, value, headers, batch, raw })
      size += (key?.length ?? 0) + (value?.length ?? 0)
    }
  }
  return { rows, batches, next: batches.length ? batches[batches.length - 1].lastOffset + 1 : null }
}

export class RecordCache {
  #topic
  #changed
  /** @type {Piece[]} */ #pieces = []
  /** The missing records, in the order of the rows. @type {Map<string, { partition: number, offset: number }>} */
  #wanted = new Map()
  /** @type {{ partition: number, offset: number, abort: AbortController } | null} */ #asking = null
  #timer = 0
  #clock = 0
  failure = ''

  /** @param {string} topic @param {() => void} changed something arrived */
  constructor(topic, changed) {
    this.#topic = topic
    this.#changed = changed
  }

  /** Call this before rows are drawn. It forgets the records that the previous rows needed. */
  begin() {
    this.#wanted.clear()
  }

  /**
   * A record. Null if there is none at that offset, undefined while it is being fetched.
   * @param {number} partition @param {number} offset @returns {Row | null | undefined}
   */
  at(partition, offset) {
    const piece = this.#pieceAt(partition, offset)
    if (piece) {
      piece.used = ++this.#clock
      return piece.rows.get(offset) ?? null
    }
    this.#wanted.set(`${partition}-${offset}`, { partition, offset })
    if (!this.#timer)
      this.#timer = window.setTimeout(() => {
        this.#timer = 0
        this.#ask()
      }, SETTLE_MS)
    return undefined
  }

  /**
   * How a record's transaction has ended: the producer's next marker tells. Null for a record without a transaction,
   * and if the records up to that marker are not fetched.
   * @param {Row} row @param {number} highWatermark @returns {'commit' | 'abort' | 'open' | null}
   */
  outcomeOf({ partition, offset, batch }, highWatermark) {
    if (!batch.transactional || batch.control) return null
    for (let next = offset; next < highWatermark;) {
      const piece = this.#pieceAt(partition, next)
      if (!piece) return null
      const marker = piece.markers?.find((row) => row.offset > offset && row.batch.producerId === batch.producerId)
      if (marker) return markerOf(marker.key)
      next = piece.to
    }
    return 'open'
  }

  /** @param {number} partition @param {number} offset */
  #pieceAt(partition, offset) {
    return this.#pieces.find((one) => one.partition === partition && one.from <= offset && offset < one.to)
  }

  /** Waits for one record. @param {number} partition @param {number} offset @returns {Promise<Row | null>} */
  async get(partition, offset) {
    const found = this.at(partition, offset)
    if (found !== undefined) return found
    await this.#fetch(partition, offset, new AbortController().signal)
    return this.at(partition, offset) ?? null
  }

  retry() {
    this.failure = ''
    this.#changed()
  }

  end() {
    clearTimeout(this.#timer)
    this.#asking?.abort.abort()
    this.#pieces = []
  }

  async #ask() {
    if (this.failure) return
    if (this.#asking) {
      // Aborts the fetch if its record is no longer visible, so that visible records come first.
      if (this.#wanted.has(`${this.#asking.partition}-${this.#asking.offset}`)) return
      this.#asking.abort.abort()
    }
    const [first] = this.#wanted.values()
    if (!first) return
    const asking = (this.#asking = { ...first, abort: new AbortController() })
    try {
      await this.#fetch(first.partition, first.offset, asking.abort.signal)
    } catch (error) {
      if (!asking.abort.signal.aborted) this.failure = explain(error)
    }
    if (this.#asking !== asking) return
    this.#asking = null
    this.#changed()
  }

  /** @param {number} partition @param {number} offset @param {AbortSignal} signal */
  async #fetch(partition, offset, signal) {
    let found
    try {
      found = await app.source.fetchBatches({
        topic: this.#topic,
        partition,
        offset,
        maxBytes: PIECE_BYTES,
        timeout: TIMEOUT_MS,
        signal,
      })
    } catch (error) {
      if (error.type !== 'OFFSET_OUT_OF_RANGE') throw error
      // The records were deleted in the meantime.
      this.#keep({ partition, from: offset, to: offset + 1, rows: new Map(), used: 0 })
      return
    }
    const { rows, batches, next } = rowsOf(partition, found.bytes)
    // The fetch returned no records. Below the high watermark, this means that compaction has removed them.
    const to = next ?? Math.max(offset + 1, found.highWatermark)
    this.#keep({
      partition,
      from: Math.min(offset, batches[0]?.baseOffset ?? offset),
      to: Math.max(to, offset + 1),
      rows: new Map(rows.map((row) => [row.offset, row])),
      markers: rows.filter(({ batch }) => batch.control),
      used: 0,
    })
  }

  /** @param {Piece} piece */
  #keep(piece) {
    piece.used = ++this.#clock
    this.#pieces.push(piece)
    if (this.#pieces.length <= PIECES_MAX) return
    this.#pieces.sort((a, b) => b.used - a.used)
    this.#pieces.length = PIECES_MAX
  }
}
