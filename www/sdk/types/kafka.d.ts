// The object that creates clients, their common options, and tables.
import type { Admin, AdminOptions } from './admin.js'
import type { Consumer, ConsumerOptions, Decode, Value } from './consumer.js'
import type { Port } from './port.js'
import type { Producer, ProducerOptions } from './producer.js'
import type { ShareConsumer, ShareConsumerOptions } from './share.js'

/** Call this in a dedicated, shared or service worker, with the port from `cluster.lend()`. */
export function clientOf(port: Port): Promise<{ kafka(options?: KafkaOptions): Kafka }>

export interface RetryOptions {
  /** How often a failing handler is retried for a record before the consumer crashes. Default 5. */
  retries?: number
  /** The first pause, in ms; default 300. */
  initialRetryTime?: number
  /** The longest pause, in ms; default 30000. */
  maxRetryTime?: number
  /** Fraction by which each pause varies at random; default 0.2. */
  factor?: number
  /** Factor by which each pause is longer than the previous one; default 2. */
  multiplier?: number
  /** Called after a crash from which the consumer could restart. It restarts if this resolves with true. */
  restartOnFailure?: (error: Error) => Promise<boolean>
}
export interface LogEntry {
  namespace: string
  /** One of `logLevel`. */
  level: number
  label: string
  log: { timestamp: string; logger: string; message: string; [field: string]: any }
}
export interface Logger {
  error(message: string, extra?: object): void
  warn(message: string, extra?: object): void
  info(message: string, extra?: object): void
  debug(message: string, extra?: object): void
  namespace(name: string): Logger
  setLogLevel(level: number): void
}
export interface KafkaOptions {
  clientId?: string
  requestTimeout?: number
  /** One of `logLevel`; default WARN. */
  logLevel?: number
  /** Where log entries go; default: the console. */
  logCreator?: (level: number) => (entry: LogEntry) => void
  /** For handlers of consumers. Requests are always retried until their deadline. */
  retry?: RetryOptions
}
/** Creates clients with the API of kafkajs 2.2. See docs/brokers/kafka.md for the differences. */
export interface Kafka {
  admin(options?: AdminOptions): Admin
  /** If more than 16 producers with the same options are busy, some share their connections and `bufferMemory`. */
  producer(options?: ProducerOptions): Producer
  consumer<T = any>(options: ConsumerOptions<T> & { decode: 'json' }): Consumer<T>
  consumer<T = Value>(options: ConsumerOptions<T>): Consumer<T>
  shareConsumer<T = any>(options: ShareConsumerOptions<T> & { decode: 'json' }): ShareConsumer<T>
  shareConsumer<T = Value>(options: ShareConsumerOptions<T>): ShareConsumer<T>
  /**
   * Not in kafkajs. Keeps the latest value of each key in a topic, and writes to it. See docs/browser/sync.md.
   */
  table<T = any>(options: TableOptions<T> & { decode: 'json' }): Table<T>
  table<T = Value>(options: TableOptions<T> & { decode: Exclude<Decode<T>, 'json'> }): Table<T, never>
  table<T = Value>(options: TableOptions<T>): Table<T>
  /**
   * The clients' logger. At `logLevel.DEBUG`, it logs the API, version, correlation id and size of every request and
   * response.
   */
  logger(): Logger
}

export interface TableOptions<T = Value> {
  /**
   * If it is missing, it is created with one partition and `cleanup.policy=compact`, so the brokers keep the latest
   * value of each key, however old. If it is deleted later, only a write creates it again.
   */
  topic: string
  /**
   * A record that can't be decoded is logged, and leaves its key without a row.
   * `put` takes JSON values with 'json', texts and bytes without
   * `decode`, and nothing with a function.
   */
  decode?: Decode<T>
  /** Closes the table. */
  signal?: AbortSignal
}
/** The state of a table at one moment. It never changes. */
export interface TableSnapshot<T = Value> {
  /**
   * The latest value by key. A value of null deletes its key. Empty until `isReady`. In a key that is not UTF-8, each
   * byte above 127 is the lone surrogate U+DC00 + byte.
   */
  readonly rows: ReadonlyMap<string, T>
  /** True when the table has read what the topic had at the start, up to the first open transaction. */
  readonly isReady: boolean
  /** Why the table has stopped by itself; null if it has not. */
  readonly error: Error | null
}
export interface TableWriteOptions {
  /** With false, this is the server's row: an outbox does not send it, and it stays under an unsent change. Default: true. */
  upstream?: boolean
}
export type RowStatus = 'synced' | 'waiting' | 'failed'
/** A store for Svelte (`$table.rows`) and React (`useSyncExternalStore(table.subscribe, table.getSnapshot)`). */
export interface Table<T = Value, Input = T extends Value ? string | Uint8Array : T & {}> extends AsyncDisposable {
  /** Resolves when `isReady` becomes true, and waits for brokers that are down. Rejects if the table stops first. */
  readonly ready: Promise<void>
  /** The snapshot's `error`, without a copy of the rows. */
  readonly error: Error | null
  /**
   * Resolves when the row is stored. `get` has it at once, and loses it if it can't be stored. Overlapping writes keep
   * their order, and need not wait for `ready`. The key and the value must fit into the topic's `max.message.bytes`.
   *
   * It refuses null, and what JSON would lose, such as NaN, a Map or bytes. A Date reads back as its text.
   *
   * It waits up to 2 minutes for the table to load, and as long for the brokers. If the stored row is then held back for
   * `requestTimeout`, as behind an open transaction, it rejects with a KafkaJSTimeout that says so.
   */
  put(this: void, key: string, value: Input, options?: TableWriteOptions): Promise<void>
  /**
   * Stores what `change` returns for the latest row, with the same promises as `put`. No other `update` of this browser
   * or process comes between. `change` gets a copy of the row, and may be called again with a newer one. If there is no
   * row, it may return undefined to write nothing.
   */
  update(this: void, key: string, change: (row: T | undefined) => Input | undefined): Promise<void>
  /** Removes a row, with the same promises as `put`. The key need not exist. */
  delete: (key: string, options?: TableWriteOptions) => Promise<void>
  /** One row, without a copy of all. Undefined if the key has none, or it is not loaded yet. Don't change it. */
  get: (key: string) => T | undefined
  /** Whether a key has a change that the server lacks, also a deletion. Always 'synced' until the table has had an outbox. */
  status: (key: string) => RowStatus
  /**
   * Calls the listener with the keys whose row or status has changed, without a copy of all rows. It gets all keys when
   * the table has loaded, and is also called when the table fails, so the array may be empty. Returns a function that
   * removes the listener.
   */
  onChange: (listener: (keys: string[]) => void) => () => void
  /** Returns the same object until the table changes. */
  getSnapshot: () => TableSnapshot<T>
  /** Calls the listener at once, and after changes. Returns a function that removes the listener. */
  subscribe: (listener: (snapshot: TableSnapshot<T>) => void) => () => void
  /**
   * Resolves when `getSnapshot` has all records that were acknowledged before this call, with the default `acks`. It
   * waits for open transactions of the topic. Rejects if the table stops, or after `requestTimeout` once the table is
   * ready.
   */
  sync: () => Promise<void>
  /** Finishes the pending writes, and stops reading. The rows stay as they are. */
  close: () => Promise<void>
}

export const logLevel: { NOTHING: 0; ERROR: 1; WARN: 2; INFO: 4; DEBUG: 5 }
