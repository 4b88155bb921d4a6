// Stores a record in a table's topic, and waits until the table has read it back.
import { KafkaJSTimeout, inMicrotask } from '../../base/index.js'
import { within } from '../../platform/index.js'
import { isWellFormed, keyBytesOf, sendable } from './encoding.js'
import { CHANGE_HEADER, NOT_UPSTREAM, markOf } from './tail.js'

/** @import { Message } from '../../index.js' */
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
 * The records of one moment that share a send, which costs more than a small record.
 * @typedef {object} Batch
 * @property {Producer} producer
 * @property {Rows} rows
 * @property {Message[]} messages
 * @property {() => void} send
 * @property {Promise<Stored>} stored where the last one is
 */

/** @type {Map<Replica, Batch>} */
const batches = new Map()
const BATCH_MAX = 1000

/** Passes the tables' records of this moment to their producers, because the brokers are about to stop. */
export function passAllRecords() {
  for (const { send } of batches.values()) send()
}

/**
 * Resolves with the place of the record, or of a later one.
 * @param {Replica} replica a writable one
 * @param {Producer} producer
 * @param {{ key: string, value: import('./encoding.js').Packed, isChange: boolean,
 *   id?: string | undefined, timestamp?: number | undefined }} record id: see `CHANGE_HEADER`
 * @returns {Promise<Stored>}
 */
export function store(replica, producer, { key, value, isChange, id, timestamp }) {
  const { topic, configs } = replica
  const rows = /** @type {Rows} */ (replica.rows)
  const own = isChange ? undefined : NOT_UPSTREAM
  const headers = id ? { ...own, [CHANGE_HEADER]: markOf(id, { topic, key, value }) } : own
  const bytes = isWellFormed(key) ? key : keyBytesOf(key)
  const message = { key: bytes, value: sendable(value), timestamp: rows.timestampFor(key) ?? timestamp, headers }

  // A record that may be refused must fail alone.
  const mayShare = rows.reader.partitionCount === 1 && configs.fits(key, message.value)
  const last = batches.get(replica)
  const hasRoom = last?.producer === producer && last.rows === rows && last.messages.length < BATCH_MAX
  if (!mayShare || !hasRoom) last?.send()
  if (!mayShare) return sendAlone(producer, { topic, rows, key }, message)

  const batch = batches.get(replica) ?? openBatch(replica, producer, rows)
  batch.messages.push(message)
  return batch.stored
}

/**
 * @param {Replica} replica
 * @param {Producer} producer
 * @param {Rows} rows
 */
function openBatch(replica, producer, rows) {
  /** @type {Message[]} */
  const messages = []
  let send = () => {}
  /** @type {Promise<Stored>} */
  const stored = new Promise((resolve) => {
    send = () =>
      batches.get(replica) === batch &&
      batches.delete(replica) &&
      resolve(sendAll(producer, replica.topic, rows, messages))
  })
  const batch = { producer, rows, messages, send, stored }
  batches.set(replica, batch)
  inMicrotask(send)
  return batch
}

/**
 * @param {Producer} producer
 * @param {string} topic
 * @param {Rows} rows
 * @param {Message[]} messages
 * @returns {Promise<Stored>}
 */
async function sendAll(producer, topic, { reader }, messages) {
  const { nextOffsets } = reader
  // A result has only the first offset of a send, so the last record gets one of its own.
  const parts = [messages.slice(0, -1), messages.slice(-1)].filter(({ length }) => length > 0)
  const results = (await Promise.all(parts.map((part) => producer.send({ topic, messages: part })))).flat()
  const { partition, baseOffset } = results[results.length - 1]
  // The topic may have grown. An offset that the reader had passed before the send belongs to a new topic of its name.
  const isElsewhere = results.some(
    (one) => Number(one.baseOffset) < nextOffsets[one.partition] || (messages.length > 1 && one.partition > 0),
  )
  return { ...(!isElsewhere && { reader }), partition, offset: Number(baseOffset) }
}

/**
 * @param {Producer} producer
 * @param {{ topic: string, rows: Rows, key: string }} row
 * @param {Message} message
 */
async function sendAlone(producer, { topic, rows, key }, message) {
  const stored = await sendAll(producer, topic, rows, [message])
  // The rows of a key's former partitions would come back when compaction removes the tombstone. With the timestamp 0,
  // these tombstones hide no record of another partition.
  const former = stored.reader && message.value === null ? rows.formerPartitions(key) : []
  const messages = former
    .filter((partition) => partition !== stored.partition)
    .map((partition) => ({ key: message.key, value: null, partition, timestamp: 0, headers: NOT_UPSTREAM }))
  if (messages.length > 0) await producer.send({ topic, messages })
  return stored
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
