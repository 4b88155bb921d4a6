// The outbox, which takes a topic's records or the changes of tables to a server.
import type { KafkaMessage, Value } from './consumer.js'
import type { KafkaOptions } from './kafka.js'

/**
 * What `send` may return: an HTTP response of fetch, XMLHttpRequest or a library, a boolean, an error, a library's
 * `{ data, error }`, or a list of these. See docs/browser/outbox.md.
 */
export type UpstreamResult =
  | boolean
  | Error
  | { status: number }
  | { statusCode: number | undefined }
  | { statusCode?: number; headers: object }
  | { response: { status: number } }
  | { ok: boolean }
  | { data: unknown; error: unknown }
  | { error: object }
  | { status: 'fulfilled'; value: UpstreamResult }
  | { status: 'rejected'; reason: unknown }
  | readonly (UpstreamResult | PromiseLike<UpstreamResult>)[]
  | ReadonlySet<UpstreamResult | PromiseLike<UpstreamResult>>
  | ReadonlyMap<unknown, UpstreamResult | PromiseLike<UpstreamResult>>

/** What `pull` returns. */
export interface UpstreamPage {
  /** A `value` is what the table's `put` takes, or null for a deleted row. With only one table, `topic` is optional. */
  rows: readonly { topic?: string; key: string; value: unknown }[]
  /** Any JSON value, for the next call. Pages that begin and end without one have all rows, and others are deleted. */
  cursor?: unknown
  /** True if the next page is to be pulled at once. */
  more?: boolean
}
export interface UpstreamOptions<Cursor = unknown> {
  /** A topic of records, or one table. It counts as a table if one has opened it, if it is compacted, or with `pull`. */
  topic?: string
  /** In place of `topic`: tables, whose changes are sent in the order of their writes. See docs/browser/sync.md. */
  topics?: readonly string[]
  /**
   * Takes records to the server, and returns the response, or `true` if the server has accepted them. If it
   * returns nothing or a parsed body, the outbox keeps its records and stops with an error.
   *
   * Throw a `RejectError` for records that the server will never accept: they become dead letters. After any
   * other error, the records are sent again.
   *
   * `signal` is aborted after `timeout`. Pass it on to `fetch`.
   */
  send: (
    records: [UpstreamRecord, ...UpstreamRecord[]],
    context: { signal: AbortSignal },
  ) => UpstreamResult | PromiseLike<UpstreamResult>
  /**
   * Fetches the server's rows for tables, and returns a page, or a response that has one as JSON. It gets the cursor of
   * the last stored page. After an error it is called again.
   */
  pull?: (
    cursor: Cursor | undefined,
    context: { signal: AbortSignal },
  ) => UpstreamPage | Response | PromiseLike<UpstreamPage | Response>
  /** The time between two pulls while a tab is visible, in ms; default 30000. */
  pullInterval?: number
  /** Pauses between tries, as in `RetryOptions`, but from 1 s to 5 min. */
  retry?: {
    /** How often a record is sent again before it becomes a dead letter. Default: without a limit. */
    retries?: number
    initialRetryTime?: number
    maxRetryTime?: number
    factor?: number
    multiplier?: number
  }
  /**
   * Gets the records that the server will not accept, with headers that say why. Default: `dlq.` and the topic's name.
   * Tables have none.
   */
  deadLetterTopic?: string
  /** The most records of one call of `send`; default 100. */
  maxRecords?: number
  /**
   * Lets one call of `send` have the records of many keys of a partition, each key's in order. Default: false, so it
   * has those of one key. For tables, a call has one change, or with this option many of different rows, in order.
   */
  mixKeys?: boolean
  /**
   * The most calls of `send` at the same time, each for other keys; default 4. If it is above 1, one of them is kept
   * for keys whose last call has not failed. Tables have one call at a time.
   */
  concurrency?: number
  /** The time for one call of `send` or `pull`, in ms; default 30000. */
  timeout?: number
  /** Asks the browser not to clear this site's storage by itself; default true. Firefox asks the user. */
  persist?: boolean
  /** Stops the outbox when it is aborted. */
  signal?: AbortSignal
  /** One of `logLevel`; default WARN. */
  logLevel?: number
  /** Where log entries go; default: the console. */
  logCreator?: KafkaOptions['logCreator']
}
export interface UpstreamRecord extends KafkaMessage {
  /**
   * The same at each try, and different from any other record's, also of other users: the server can use it to ignore
   * what it has.
   */
  id: string
  topic: string
  /** How often the record was sent before, also before a reload. After `retry`, it counts from 0. */
  tries: number
  /** For a table: the server's row on which the change rests, or null if there was none. Missing for other topics. */
  base?: Value | null
}
/** Why a call of `send` or `pull` has failed. */
export interface UpstreamError extends Error {
  /** The HTTP status, if the server has answered. */
  status?: number
  /** The body of that answer: parsed if it is JSON, and otherwise text. Missing if it is empty, late or over 64 KiB. */
  body?: unknown
}
/** A record that the outbox has given up, as `send` has got it. For a table, `base` is the server's present row. */
export interface FailedRecord extends UpstreamRecord {
  /** Has the message, status and body of the last try's error. */
  error: UpstreamError
}
export interface FlushOptions {
  /** In ms. Default: no limit. */
  timeout?: number
  /** Ends the wait, but not the sending. */
  signal?: AbortSignal
}
export interface UpstreamState {
  /** True in the tab that sends, which is the one that was loaded last. */
  isActive: boolean
  /**
   * The records that are still to be sent, in every tab. It is for display, and follows other tabs a moment later: to be
   * sure, call `flush`. While more than 16 MiB are being counted, it may include records that will not be sent.
   */
  waiting: number
  /** The waiting records that were sent without success. */
  failing: number
  /** The number of records in `failed()`. It is stored, and the same in every tab. */
  failed: number
  /** By this tab, since it has called `upstream`. */
  delivered: number
  /** By this tab, since it has called `upstream`. */
  deadLetters: number
  /** Why the last call of `send` or `pull` failed, in whichever tab, or why this outbox has stopped; null after a success. */
  error: UpstreamError | null
  /** Until when the server has asked to wait (Retry-After), in ms since the Unix epoch; otherwise null. */
  retryAt: number | null
  /** True if the browser will not clear the records by itself. */
  persisted: boolean
}
/** It is a store for React's `useSyncExternalStore` and for Svelte. */
export interface Upstream extends AsyncDisposable {
  /** The first of `topics`. */
  readonly topic: string
  readonly topics: readonly string[]
  readonly deadLetterTopic: string
  /** The same object until something changes. */
  readonly getSnapshot: () => UpstreamState
  /** Calls the listener soon after each change, and once at the beginning. Returns a function that removes it. */
  readonly subscribe: (listener: (state: UpstreamState) => void) => () => void
  /** Sends what waits and pulls at once, whichever tab sends, also before `retryAt`: for a button, or after a login. */
  readonly tryNow: () => void
  /**
   * Resolves when the server has every record that was stored before the call, whichever tab sends. That includes the
   * writes that this tab has begun, and waits for open transactions. It ends the outbox's pauses once, but not `retryAt`.
   *
   * It rejects with an error whose `coded.code` is `outboxRefused` while one of those records is in `failed()`,
   * `outboxLate` after the `timeout`, `outboxStopped` or `outboxTopicDeleted`.
   */
  readonly flush: (options?: FlushOptions) => Promise<void>
  /**
   * The records that the outbox has given up, in the order in which they first failed, or for tables in that of
   * their writes. Without a `limit`, it loads all.
   */
  readonly failed: (options?: { limit?: number }) => Promise<FailedRecord[]>
  /**
   * Sends a failed record again, with the same id. False if there is no such failed record. A table's change
   * keeps its place in the order, and gets the server's present row as its `base`.
   */
  readonly retry: (id: string) => Promise<boolean>
  /** Discards a failed record. A table shows the server's row again. False for any other record, which may be on its way. */
  readonly cancel: (id: string) => Promise<boolean>
  /**
   * Lets another tab continue. Running calls of `send` get two seconds, and then their signal is aborted. The records
   * stay in the topic. `send` itself may await this.
   */
  stop(): Promise<void>
}
