// What a table shows: the rows of its topic, and over them the keys for which something else counts.
import { Value } from '../../base/index.js'
import { decodedRow, keyBytesOf, unpacked } from './encoding.js'

/** @import { RowStatus } from '../../index.js' */

/**
 * What lies over a key.
 * @typedef {{ value: import('./encoding.js').Packed, status: RowStatus, row?: unknown }} Cover
 */

/** Rows are decoded when they are read, because most covers have the value that the topic has. */
export class View {
  #decode
  /** @type {Map<string, Cover>} */
  covers = new Map()

  /** @type {Pick<import('./rows.js').Rows, 'decoded' | 'values'>} */
  rows = { decoded: new Map(), values: new Map() }

  /** @param {import('../consumer/decoding.js').Decode} decode */
  constructor(decode) {
    this.#decode = decode
  }

  /** @param {string} key */
  get(key) {
    const cover = this.covers.get(key)
    return cover ? this.rowOf(key, cover) : this.rows.decoded.get(key)
  }

  /** @param {string} key */
  status(key) {
    return this.covers.get(key)?.status ?? 'synced'
  }

  /** A copy of all rows. */
  all() {
    const all = new Map(this.rows.decoded)
    for (const [key, cover] of this.covers) {
      const row = this.rowOf(key, cover)
      if (row === undefined) all.delete(key)
      else all.set(key, row)
    }
    return all
  }

  /** A view that stays as this one is now. */
  frozen() {
    const rows = { decoded: this.all(), values: new Map() }
    return Object.assign(new View(this.#decode), { rows, covers: new Map(this.covers) })
  }

  /**
   * @param {string} key
   * @param {Cover} cover
   */
  rowOf(key, cover) {
    const { value } = cover
    if (value === null) return undefined
    if (!('row' in cover))
      cover.row = value === this.rows.values.get(key) ? this.rows.decoded.get(key) : this.decoded(key, value)
    return cover.row
  }

  /**
   * A new row from a value.
   * @param {string} key
   * @param {Cover['value']} value
   */
  decoded(key, value) {
    if (value === null) return undefined
    try {
      return decodedRow(this.#decode, value, () => recordOf(key, value)) ?? undefined
    } catch {
      // The reader warns of it when the topic has it.
      return undefined
    }
  }
}

/**
 * A record as consumers get it, for a value that has no offset.
 * @param {string | null} key
 * @param {import('./encoding.js').Packed} value
 * @returns {import('../../index.js').KafkaMessage}
 */
export const recordOf = (key, value) => ({
  key: key === null ? null : new Value(keyBytesOf(key)),
  value: value === null ? null : unpacked(value),
  timestamp: '-1',
  offset: '-1',
  headers: {},
  magicByte: 2,
  attributes: 0,
  isControlRecord: false,
})
