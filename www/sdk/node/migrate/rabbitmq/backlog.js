// Reads the source's journal and topics. Nothing is consumed: the journal is fetched once into a private file, from
// which src/queues/core/export.rs takes each queue's messages.
//
// No queue server runs on that copy, so no message expires during the migration.
import { randomUUID } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import init, { JournalExport, throwPanics } from '../../../queues.js'
import { JOURNAL_TOPIC, KafkaJSNonRetriableError, breaks } from '../../../base/index.js'
import { BatchReader, decodeBatches } from '../../../kafka/index.js'
import { compile, wasmFile } from '../../../platform/index.js'
import { TEMP_VARIABLE } from '../temporary-folder.js'

/** A running server trims its journal, and may overtake the reader. */
const PASSES_MAX = 5
/** The journal's `delete.retention.ms`: after so long, the record of an ack may be gone. */
const TOMBSTONES_KEPT_MS = 120_000
/** The flags of src/queues/server/export.rs. */
const IS_PERSISTENT = 1
const HAS_MORE_KEYS = 2
const HAS_OTHER_USER = 4
const HAS_OPENWIRE_BODY = 8
const LACKS_JOB_FILES = 16
const LOSES_SECTIONS = 32

/**
 * A message of the source, ready to be published. Its lane is a sequence in which positions rise, and for which the
 * progress keeps a cursor: `persistent`, `transient`, or the number of a partition. Transient messages have their own
 * lane, because only some runs see them.
 * @typedef {Object} Message
 * @property {string} lane
 * @property {number} position its id or offset
 * @property {number} ttl the ms until it expires or, if it is delayed, is due; or Infinity
 * @property {string} exchange
 * @property {Buffer} key
 * @property {Buffer} properties the properties, as AMQP sends them
 * @property {Buffer} body
 * @property {boolean} hasMoreKeys in `CC` or `BCC`
 * @property {boolean} hasOtherUser its `user_id` has become a header
 * @property {boolean} hasOpenWireBody
 * @property {boolean} lacksJobFiles a browser keeps them outside the journal
 * @property {boolean} losesSections it came over AMQP 1.0, and moves in its form for 0-9-1
 *
 * @typedef {{ partition: number, start: number, end: number }} Span the committed offsets of a partition
 */

/** @type {Promise<unknown> | undefined} */
let wasm

/** The definitions and the waiting messages of the source's queues. */
export class Backlog {
  /** @type {string[]} */
  warnings = []

  /**
   * The only `user_id` that the target accepts, if it checks them.
   * @type {string | undefined}
   */
  user

  /** @type {JournalExport} */
  #journal
  /** @type {number | undefined} */
  #file

  /**
   * The ends of the topics, as they were first seen.
   * @type {Map<string, string>}
   */
  #ends = new Map()

  #holes
  #reader
  #admin
  #signal
  #pause

  /**
   * Resolves with undefined if the source has no queues.
   * @param {import('../../../migrate/step.js').Source} source
   * @param {AbortSignal} signal
   */
  static async open(source, signal) {
    const backlog = new Backlog(source, signal)
    try {
      if (await backlog.topic(JOURNAL_TOPIC)) {
        await backlog.#load(source.isLive)
        return backlog
      }
    } catch (error) {
      await backlog.close()
      throw error
    }
    return backlog.close().then(() => undefined)
  }

  /**
   * @param {import('../../../migrate/step.js').Source} source
   * @param {AbortSignal} signal
   */
  constructor({ kafka, holes }, signal) {
    this.#holes = holes
    this.#reader = new BatchReader(kafka)
    this.#admin = kafka.admin({ signal })
    this.#signal = signal
    this.#pause = breaks(signal)
  }

  /** @returns {import('./definitions.js').ExportedDefinitions} */
  definitions() {
    return JSON.parse(this.#journal.definitions())
  }

  /**
   * @param {number} queue
   * @param {number} id
   */
  has(queue, id) {
    return this.#journal.has(queue, id)
  }

  /**
   * Adds the messages that the source's management API has shown.
   * @param {number} queue
   * @param {string} response
   */
  add(queue, response) {
    readOrThrow('a message of the running source', () => this.#journal.add(queue, response))
    this.#flush()
  }

  /**
   * The messages of a queue from an id on, oldest first.
   * @param {number} queue
   * @param {number} from
   * @param {boolean} isDelayed
   */
  async *ofQueue(queue, from, isDelayed) {
    const file = {
      read: (/** @type {number} */ position, /** @type {number} */ length) => {
        const bytes = Buffer.allocUnsafe(length)
        return bytes.subarray(0, readSync(Number(this.#file), bytes, 0, length, position))
      },
    }
    for (let next = from; ;) {
      await this.#pause()
      const read = () => this.#journal.messages(file, queue, next, isDelayed, Date.now(), this.user)
      const messages = unpack(readOrThrow('the copy of the journal', read))
      if (messages.length === 0) return
      next = messages[messages.length - 1].position + 1
      yield messages
    }
  }

  /**
   * Undefined if the source has no such topic.
   * @param {string} topic
   * @returns {Promise<{ id: string, spans: Span[] } | undefined>}
   */
  async topic(topic) {
    try {
      const { topics } = await this.#admin.describeTopics({ topics: [topic] })
      const starts = await this.#admin.listOffsets({ topic, at: 'logStart' })
      const ends = await this.#admin.listOffsets({ topic, at: 'lastStable' })
      const spans = starts.map(({ partition, offset }, at) => ({ partition, start: +offset, end: +ends[at].offset }))
      this.#ends.getOrInsertComputed(topic, () => endsOf(spans))
      return { id: topics[0].topicId.replaceAll('-', ''), spans }
    } catch (error) {
      if (error.type === 'UNKNOWN_TOPIC_OR_PARTITION') return undefined
      if (error.type === 'TOPIC_AUTHORIZATION_FAILED')
        throw new KafkaJSNonRetriableError(
          `The source does not let this login read '${topic}', which its queues need. Migrate its data folder or a snapshot instead, after consumers have taken the transient messages.`,
          { cause: error },
        )
      throw error
    }
  }

  /** True if the journal or a topic has grown since it was read. */
  async hasChanged() {
    for (const [topic, ends] of this.#ends) if (endsOf((await this.topic(topic))?.spans ?? []) !== ends) return true
    return false
  }

  /**
   * The committed records of a partition, as messages.
   * @param {string} topic
   * @param {Span} span
   */
  async *ofTopic(topic, { partition, start, end }) {
    /** @type {Set<number> | undefined} */
    let aborted
    /**
     * By producer, whether its current transaction is aborted.
     * @type {Map<number, boolean>}
     */
    const open = new Map()
    for await (const { batch, bytes } of this.#batches(topic, partition, start, (next) => next < end)) {
      const { control, transactional, producerId, lastOffset } = batch
      if (control && JournalExport.hasHole(bytes)) this.#holes.push({ topic, partition })
      if (control) open.delete(producerId)
      else if (transactional && !open.has(producerId)) {
        aborted ??= await this.#abortedTransactions(topic, { partition, start: Math.max(start, batch.baseOffset), end })
        open.set(producerId, aborted.has(lastOffset))
      }
      if (control || (transactional && open.get(producerId))) continue

      const packed = readOrThrow(`the topic '${topic}'`, () => JournalExport.records(bytes, this.user))
      yield unpack(packed, String(partition)).filter(({ position }) => position >= start && position < end)
    }
  }

  async close() {
    this.#discard()
    this.#reader.close()
    await this.#admin.disconnect()
  }

  /**
   * Finds the aborted transactions of a span. Each is identified by the last offset of its first batch.
   * @param {string} topic
   * @param {Span} span
   */
  async #abortedTransactions(topic, { partition, start, end }) {
    /** @type {Map<number, number>} */
    const open = new Map()
    /** @type {Set<number>} */
    const aborted = new Set()
    for await (const { batch } of this.#batches(topic, partition, start, (next) => next < end || open.size > 0)) {
      const { control, transactional, producerId, lastOffset } = batch
      const first = open.get(producerId)
      // A marker's key ends with 0 for an abort.
      if (control && first !== undefined && batch.messages[0]?.key?.[3] === 0) aborted.add(first)
      if (control) open.delete(producerId)
      else if (transactional && first === undefined && lastOffset < end) open.set(producerId, lastOffset)
    }
    return aborted
  }

  /**
   * @param {string} topic
   * @param {number} partition
   * @param {number} from
   * @param {(next: number) => boolean} goesOn
   */
  async *#batches(topic, partition, from, goesOn) {
    for (let next = from; goesOn(next);) {
      const { bytes } = await this.#reader.fetch({ topic, partition, offset: next, signal: this.#signal })
      const batches = decodeBatches(bytes).filter(({ lastOffset }) => lastOffset >= next)
      if (batches.length === 0) return
      for (const batch of batches) {
        if (!goesOn(next)) return
        next = batch.lastOffset + 1
        yield { batch, bytes: bytes.subarray(batch.at, batch.at + batch.size) }
      }
    }
  }

  /** @param {boolean} isLive */
  async #load(isLive) {
    wasm ??= compile(new URL('queues_bg.wasm', wasmFile())).then((module) => init({ module_or_path: module }))
    await wasm.catch((error) => {
      wasm = undefined
      throw error
    })
    throwPanics()

    for (let pass = 1; ; pass++) {
      const began = Date.now()
      try {
        await this.#fetchJournal()
      } catch (error) {
        if (error.type !== 'OFFSET_OUT_OF_RANGE') throw error
        if (pass < PASSES_MAX) continue
        throw new KafkaJSNonRetriableError(
          "The source's queues change faster than they can be read. Stop their clients.",
        )
      }

      if (isLive && Date.now() - began > TOMBSTONES_KEPT_MS)
        this.warnings.push('Reading the queues took minutes. Messages that were acked meanwhile may be copied too.')
      const repairs = readOrThrow(`the topic '${JOURNAL_TOPIC}'`, () => this.#journal.loaded())
      if (repairs.length > 0) this.#holes.push({ topic: JOURNAL_TOPIC, partition: 0 })
      return this.warnings.push(...repairs.map((repair) => `The source's journal is damaged: ${repair}.`))
    }
  }

  /**
   * Follows the journal to its current end: a running server may move an old message there, and delete its first copy.
   */
  async #fetchJournal() {
    this.#discard()
    this.#journal = new JournalExport()
    const path = join(tmpdir(), `tabmq-migrate-${randomUUID()}`)
    this.#file = usingFile(() => openSync(path, 'ax+', 0o600))
    // The open file is unlinked at once, so that nothing is left however the process ends.
    unlinkSync(path)

    for (let next; ;) {
      const request = { topic: JOURNAL_TOPIC, offset: next, signal: this.#signal }
      const { bytes, offset, highWatermark } = await this.#reader.fetchWithEnd(request)
      if (JournalExport.hasHole(bytes)) this.#holes.push({ topic: JOURNAL_TOPIC, partition: 0 })
      next = readOrThrow(`the topic '${JOURNAL_TOPIC}'`, () => this.#journal.load(bytes, offset))
      this.#flush()
      if (next >= highWatermark) return
      if (next === offset)
        throw new KafkaJSNonRetriableError(`The source returns no record of '${JOURNAL_TOPIC}' at offset ${offset}`)
    }
  }

  #flush() {
    usingFile(() => writeFileSync(Number(this.#file), this.#journal.takeUnwritten()))
  }

  #discard() {
    if (this.#file === undefined) return
    closeSync(this.#file)
    this.#file = undefined
    this.#journal.free()
  }
}

const endsOf = (/** @type {Span[]} */ spans) => String(spans.map(({ end }) => end))

/**
 * @template T
 * @param {string} what
 * @param {() => T} read calls the wasm, which throws its errors as strings
 */
function readOrThrow(what, read) {
  try {
    return read()
  } catch (error) {
    throw typeof error === 'string' ? new KafkaJSNonRetriableError(`Can't read ${what}: ${error}`) : error
  }
}

/**
 * @template T
 * @param {() => T} use
 */
function usingFile(use) {
  try {
    return use()
  } catch (error) {
    const text = `Can't keep a copy of the queues in ${tmpdir()}: ${error.message}. Set ${TEMP_VARIABLE} to a folder with more room.`
    throw new KafkaJSNonRetriableError(text, { cause: error })
  }
}

/**
 * Decodes messages in the format that src/queues/server/export.rs describes.
 * @param {Uint8Array} packed
 * @param {string} [lane]
 * @returns {Message[]}
 */
function unpack(packed, lane) {
  const bytes = Buffer.from(packed.buffer, packed.byteOffset, packed.length)
  const messages = []
  let at = 0
  const take = (/** @type {1 | 4} */ lengthBytes) => {
    const start = at + lengthBytes
    at = start + bytes.readUIntBE(at, lengthBytes)
    return bytes.subarray(start, at)
  }

  while (at < bytes.length) {
    const position = bytes.readDoubleBE(at)
    const ttl = bytes.readDoubleBE(at + 8)
    const flags = bytes[at + 16]
    at += 17
    messages.push({
      lane: lane ?? (flags & IS_PERSISTENT ? 'persistent' : 'transient'),
      position,
      ttl,
      exchange: take(1).toString(),
      key: take(1),
      properties: take(4),
      body: take(4),
      hasMoreKeys: Boolean(flags & HAS_MORE_KEYS),
      hasOtherUser: Boolean(flags & HAS_OTHER_USER),
      hasOpenWireBody: Boolean(flags & HAS_OPENWIRE_BODY),
      lacksJobFiles: Boolean(flags & LACKS_JOB_FILES),
      losesSections: Boolean(flags & LOSES_SECTIONS),
    })
  }
  return messages
}
