// What clients sent and were told, as plain data for the ledger. It runs on the page and in workers.
import { partitionOfKey } from '../../sdk/index.js'

/**
 * Times are ms since the epoch. `to` is exclusive.
 * @typedef {{ partition: number, from: number, to: number, prints: number[] }} Run the records of one send in one
 *   partition. `prints`: the fingerprints of the first and the last one
 * @typedef {{ topic: string, at: number } & (
 *   { kind: 'sent' | 'failed', count: number, acks: number } |
 *   { kind: 'acked', count: number, acks: number, sentAt: number, runs: Run[] } |
 *   { kind: 'delivered', group: string, partition: number, from: number, to: number, labels: string[] })} Receipt
 *   `labels`: of the last records before `to`
 * @typedef {import('../../sdk/index.js').Producer} Producer
 */

/** How many bytes of a key and of a value go into a fingerprint. */
const PRINT_BYTES = 256
const utf8 = new TextEncoder()
const text = new TextDecoder()
/** How much of a value goes into a label. The field that tells JSON messages apart may come late. */
const LABEL_BYTES = 400
const KEY_LABEL_BYTES = 120
/** The most labels in a receipt. */
const LABELS_MAX = 4

/**
 * The beginning of a key or value, as one line of text.
 * @param {Uint8Array | string | null} value
 * @param {number} [bytesMax]
 */
export function labelOf(value, bytesMax = LABEL_BYTES) {
  if (value === null) return '∅'
  const bytes = typeof value === 'string' ? utf8.encode(value.slice(0, bytesMax + 1)) : value
  const label = text.decode(bytes.subarray(0, bytesMax)).replace(/\s+/g, ' ')
  return bytes.length > bytesMax ? `${label.replace(/\uFFFD$/, '')}…` : label
}

/** @param {string | Uint8Array} key */
export const keyLabelOf = (key) => labelOf(key, KEY_LABEL_BYTES)

/**
 * A hash (FNV-1a) that tells a record from another one with the same offset.
 * @param {{ key?: any, value: any }} record
 */
export function fingerprint({ key, value }) {
  let hash = 0x811c9dc5
  for (const part of [key ?? '', value ?? '']) {
    const bytes = typeof part === 'string' ? utf8.encode(part) : part
    for (const byte of bytes.subarray(0, PRINT_BYTES)) hash = Math.imul(hash ^ byte, 0x01000193)
  }
  return hash
}

/**
 * A producer that gives receipts for its sends, except for those in transactions.
 * @param {Producer} producer
 * @param {(receipt: Receipt) => void} onReceipt
 * @param {(topic: string) => number[]} sizesOf the numbers of partitions by which the producer may divide keys
 */
export function withReceipts(producer, onReceipt, sizesOf) {
  /** @type {(send: (given: any) => ReturnType<Producer['send']>) => typeof send} */
  const wrapSend = (send) => async (given) => {
    const sentAt = Date.now()
    const acks = given?.acks ?? -1
    const parts = [given?.topicMessages ?? given].flat().filter((part) => Array.isArray(part?.messages))
    const facts = (/** @type {any} */ { topic, messages }) => ({ topic, count: messages.length, acks, at: Date.now() })

    for (const part of parts) onReceipt({ kind: 'sent', ...facts(part) })
    const results = await send.call(producer, given).catch((error) => {
      for (const part of parts) onReceipt({ kind: 'failed', ...facts(part) })
      throw error
    })

    for (const part of acks === 0 ? [] : parts) {
      const topicResults = results.filter(({ topicName }) => topicName === part.topic)
      const isAlone = parts.every((other) => other === part || other.topic !== part.topic)
      onReceipt({
        kind: 'acked',
        ...facts(part),
        sentAt,
        runs: isAlone ? runsOf(part.messages, topicResults, sizesOf(part.topic)) : [],
      })
    }
    return results
  }
  producer.send = wrapSend(producer.send)
  producer.sendBatch = wrapSend(producer.sendBatch)
  return producer
}

/**
 * Works out which records went to which offsets. An ack names only the first offset in each partition, so this
 * partitions the keys again. Returns an empty list if they don't tell.
 * @param {any[]} messages
 * @param {Awaited<ReturnType<Producer['send']>>} results
 * @param {number[]} sizes
 * @returns {Run[]}
 */
function runsOf(messages, results, sizes) {
  for (const size of [...sizes, 0]) {
    const lists = new Map(results.map(({ partition }) => [partition, /** @type {any[]} */ ([])]))
    const partitionOf = (/** @type {any} */ { key, partition }) =>
      results.length === 1
        ? results[0].partition
        : (partition ?? (size && key != null ? partitionOfKey(key, size) : -1))
    if (!messages.every((message) => lists.get(partitionOf(message))?.push(message))) continue
    if ([...lists.values()].some((list) => !list.length)) continue
    return [...lists].flatMap(([partition, list], index) => {
      const from = Number(results[index].baseOffset)
      return from >= 0
        ? { partition, from, to: from + list.length, prints: [list[0], list.at(-1)].map(fingerprint) }
        : []
    })
  }
  return []
}

/**
 * The receipts for records that a member got: one for each stretch of offsets without a gap.
 * @param {string} group
 * @param {string} topic
 * @param {number} partition
 * @param {{ offset: string, value: Uint8Array | null }[]} messages
 */
export function deliveries(group, topic, partition, messages) {
  /** @type {(Receipt & { kind: 'delivered' })[]} */
  const receipts = []
  for (const message of messages) {
    const from = Number(message.offset)
    const last = receipts.at(-1)
    if (last?.to === from) last.to++
    else receipts.push({ kind: 'delivered', group, topic, partition, from, to: from + 1, labels: [], at: Date.now() })
  }
  const last = receipts.at(-1)
  if (last) last.labels = messages.slice(-Math.min(LABELS_MAX, last.to - last.from)).map(({ value }) => labelOf(value))
  return receipts
}
