// Record batches, as a broker stores them.
import type { KafkaMessage } from './consumer.js'

export interface FetchBatchesOptions {
  topic: string
  /** Default 0. */
  partition?: number
  /** Default: the log start. */
  offset?: number | string
  /** Maximum number of bytes, but at least one whole batch is returned. Default and maximum: 1 MiB. */
  maxBytes?: number
  /** Time limit in ms; default 30000. */
  timeout?: number
  signal?: AbortSignal
}
export interface FetchedBatches {
  /** The last batch may be incomplete. Empty if no records are committed from `offset` on. */
  bytes: Uint8Array
  /** Where the fetch began: the requested offset or the log start. */
  offset: number
  /** The log start offset. */
  logStart: number
  /** Offsets below it are committed. */
  highWatermark: number
}
/** A record batch's header. */
export interface BatchHeader {
  baseOffset: number
  lastOffset: number
  leaderEpoch: number
  crc: number
  attributes: number
  /** 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'. */
  compression: string
  /** True if the broker set the timestamps. */
  logAppendTime: boolean
  transactional: boolean
  /** True for a batch of control records, such as transaction markers and leader changes. */
  control: boolean
  baseTimestamp: number
  maxTimestamp: number
  /** -1 if the producer is not idempotent. */
  producerId: number
  producerEpoch: number
  baseSequence: number
  recordCount: number
}
/** A batch, and its position and size in the decoded bytes. */
export interface DecodedBatch extends BatchHeader {
  at: number
  size: number
  messages: KafkaMessage[]
  /** Why the records can't be decoded. Then `messages` is empty. */
  error?: string
}
/**
 * Decodes the whole batches in the bytes from `fetchBatches`. A cluster must have been opened before, because its wasm
 * decodes them.
 */
export function decodeBatches(bytes: Uint8Array): DecodedBatch[]
/** A batch with the positions of all fields. */
export interface InspectedBatch extends BatchHeader {
  /** The decompressed bytes of the records. In an uncompressed batch these are the bytes from 61 on. */
  body: Uint8Array
  /**
   * For each record, the positions in `body` where its fields end: length, attributes, timestamp delta, offset delta,
   * key length, key, value length, value, header count, and for each header name length, name, value length, value.
   */
  fieldEnds: Uint32Array[]
}
/**
 * Decodes one whole batch. Throws KafkaJSNonRetriableError with the reason if it is invalid.
 *
 * A cluster must have been opened before.
 */
export function inspectBatch(batch: Uint8Array): InspectedBatch
