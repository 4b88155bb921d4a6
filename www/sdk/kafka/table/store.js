// Stores a record in a table's topic, and waits until the table has read it back.
import { KafkaJSTimeout, inMicrotask } from '../../base/index.js'
import { within } from '../../platform/index.js'
import { isWellFormed, keyBytesOf, sendable } from './encoding.js'
import { CHANGE_HEADER, NOT_UPSTREAM, markOf } from './tail.js'

/** @import { Producer } from '../producer/index.js' */
/** @import { Reader } from './reader.js' */
/** @import { Replica } from './replica.js' */
/** @import { Rows } from './rows.js' */

/**
 * Where a record is stored.
 * @typedef {Object} Stored
 * @property {Reader} [reader] missing if the offset may belong to another topic than the reader's
 * @property {number} partition
 * @property {number} offset
 */

/**
 * @param {Replica} replica a writable one
 * @param {Producer} producer
 * @param {{ key: string, value: import('./encoding.js').Packed, isChange: boolean,
 *   id?: string | undefined, timestamp?: number | undefined }} record id: see `CHANGE_HEADER`
 * @returns {Promise<Stored>}
 */
export async function store(replica, producer, { key, value, isChange, id, timestamp }) {
  const { topic } = replica
  const rows = /** @type {Rows} */ (replica.rows)
  const { reader } = rows
  const { nextOffsets } = reader
  const own = isChange ? undefined : NOT_UPSTREAM
  const headers = id ? { ...own, [CHANGE_HEADER]: markOf(id, { topic, key, value }) } : own
  const bytes = isWellFormed(key) ? key : keyBytesOf(key)
  const message = { key: bytes, value: sendable(value), timestamp: rows.timestampFor(key) ?? timestamp, headers }
  const [{ partition, baseOffset }] = await producer.send({ topic, messages: [message] })

  // An offset that the reader had passed before the send belongs to a new topic of the same name.
  const offset = Number(baseOffset)
  if (offset < nextOffsets[partition]) return { partition, offset }

  // The rows of a key's former partitions would come back when compaction removes the tombstone. With the timestamp 0,
  // these tombstones hide no record of another partition.
  const former = value === null ? rows.formerPartitions(key).filter((other) => other !== partition) : []
  const messages = former.map((other) => ({ key: bytes, value, partition: other, timestamp: 0, headers: NOT_UPSTREAM }))
  if (messages.length > 0) await producer.send({ topic, messages })
  return { reader, partition, offset }
}

/** Lets the writes that were acknowledged together share one wait for the reader. */
export class ReadBack {
  #replica
  #timeoutMs
  /** @type {{ reader: Reader | undefined, ends: Map<number, number>, shown: Promise<void> } | null} */
  #group = null

  /**
   * @param {Replica} replica
   * @param {number} timeoutMs
   */
  constructor(replica, timeoutMs) {
    this.#replica = replica
    this.#timeoutMs = timeoutMs
  }

  /** @param {Stored} stored */
  of({ reader, partition, offset }) {
    if (!this.#group || this.#group.reader !== reader) {
      const ends = new Map()
      this.#group = { reader, ends, shown: inMicrotask(() => this.#wait(reader, ends)) }
    }
    const { ends, shown } = this.#group
    ends.set(partition, Math.max(offset + 1, ends.get(partition) ?? 0))
    return shown
  }

  /**
   * @param {Reader | undefined} reader
   * @param {Map<number, number>} ends by partition
   */
  #wait(reader, ends) {
    this.#group = null
    const { topic, follower } = this.#replica
    return waitAtMost(
      this.#timeoutMs,
      `The write is stored, but the table of '${topic}' has not read it`,
      (waiting) => {
        const catchUp = () => follower.catchUp(waiting)
        const places = Array.from(ends, ([partition, offset]) => ({ partition, offset }))
        return reader ? reader.reach(places, waiting).catch(catchUp) : catchUp()
      },
    )
  }
}

/**
 * Rejects if `work` takes longer than `ms`, and then aborts its signal.
 * @template T
 * @param {number} ms
 * @param {string} problem
 * @param {(waiting: AbortSignal) => Promise<T>} work
 */
export function waitAtMost(ms, problem, work) {
  const waiting = new AbortController()
  return within(ms, work(waiting.signal), () => {
    waiting.abort()
    return new KafkaJSTimeout(`${problem} within ${ms} ms. A broker may be down, or a transaction open.`)
  })
}
