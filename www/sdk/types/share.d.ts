// Consumers of share groups.
import type { ListenTo, ShareConsumerEventPayloads, ShareConsumerEvents } from '../events.js'
import type { Decode, KafkaMessage, Value } from './consumer.js'
import type { Logger, RetryOptions } from './kafka.js'

export interface ShareConsumerOptions<T = Value> {
  /** The share group. A group of ordinary consumers can't have the same name. */
  groupId: string
  /**
   * How many records this consumer reserves at once, of each broker. Default: as many as the program works on, and up
   * to 2,000 while it is fast.
   */
  maxRecords?: number
  maxWaitTimeInMs?: number
  /** True (default): subscribing to a topic that does not exist creates it. */
  allowAutoTopicCreation?: boolean
  /** Decodes `message.value`. A record that can't be decoded is rejected. */
  decode?: Decode<T>
  /**
   * The pauses before a handler that has thrown gets its record again, which grow up to `maxRetryTime`. Whenever a
   * record has used up `retries`, the consumer emits CRASH and goes on, unless `restartOnFailure` stops it.
   */
  retry?: RetryOptions
  /** The same as in `ConsumerOptions`. */
  signal?: AbortSignal
}
export interface ShareRecord<T = Value> {
  topic: string
  partition: number
  message: KafkaMessage<T>
  /**
   * 1 for the first delivery. A release or an expired lock uses one up, and on Apache Kafka so does a stop. The broker
   * gives a record up after `group.share.delivery.count.limit` deliveries.
   */
  deliveryCount: number
}
export interface ShareMessagePayload<T = Value> extends ShareRecord<T> {
  /** 1 for the handler's first call in this delivery, and one more for each retry. */
  attempt: number
  /** When the handler ends, the record is released: it is delivered again, perhaps to another member. */
  release(): void
  /** When the handler ends, the record is rejected: it is not delivered again. */
  reject(): void
  /**
   * Resolves when the broker has extended the record's lock. Rejects if the lock is lost, and another member may have
   * the record. The consumer extends locks by itself; this call only makes sure before an important step.
   */
  renew(): Promise<void>
}
export interface ShareRunOptions<T = Value> {
  /**
   * Resolving accepts the record, and a `RejectError` rejects it. After any other exception the record is retried, while
   * other records go on. `release` and `reject` come first, if the handler has called one. The record is locked for this
   * consumer until then, however long it takes.
   */
  eachMessage: (payload: ShareMessagePayload<T>) => Promise<void>
  /** How many records are handled at the same time; default 1. */
  concurrency?: number
}
/**
 * A member of a share group (KIP-932), whose members get the records of a topic as from a queue: each record goes to
 * one of them, until one accepts it. There may be more members than partitions. Records are not always in order.
 *
 * A new group begins at the end of its topics, unless a member subscribes with `fromBeginning`. As in Kafka, it also
 * gets the records of open and aborted transactions, unless its config `share.isolation.level` is `read_committed`.
 *
 * `run` acknowledges each record when its handler has ended. In a `for await` loop you do it yourself, in any order and
 * at any time, with `acknowledge`. After the loop the consumer releases the other records and leaves the group.
 */
export interface ShareConsumer<T = Value> extends AsyncDisposable, AsyncIterable<ShareRecord<T>> {
  readonly events: ShareConsumerEvents
  on: ListenTo<ShareConsumerEventPayloads>
  logger(): Logger
  /** Only emits CONNECT. Connections are opened when they are needed. */
  connect(): Promise<void>
  /**
   * Adds topics, by name. Not allowed while the consumer runs. `fromBeginning` sets the group's config
   * `share.auto.offset.reset` to `earliest`: for all members, and all partitions that the group has not read yet.
   * A partition or topic that appears after the group has subscribed is always read from its beginning.
   */
  subscribe(subscription: { topics?: string[]; topic?: string; fromBeginning?: boolean }): Promise<void>
  /**
   * Resolves when the group reads the topics, so that it gets all records that are sent from then on; for a partition
   * without a leader it waits at most 10 s. Rejects if the group refuses this consumer, or has no place for it in time.
   */
  run(options: ShareRunOptions<T>): Promise<void>
  /**
   * Acknowledges a message of the running `for await` loop:
   * - 'accept': it is processed;
   * - 'release': it is delivered again, perhaps to another member;
   * - 'reject': it is not delivered again;
   * - 'renew': this consumer keeps it for another `share.record.lock.duration.ms`, which is 30 s by default. After that
   *   time another member gets the record.
   *
   * Resolves when the broker has stored it. Rejects if the lock was lost: then the record may be delivered again.
   */
  acknowledge(message: KafkaMessage<T>, type: 'accept' | 'release' | 'reject' | 'renew'): Promise<void>
  /**
   * Waits up to requestTimeout for the running handlers, acknowledges their records, releases all others, and leaves
   * the group. You can call `run` again. A handler or the body of a loop may await it. Then it resolves at once: the
   * consumer stops when the handler or the body has ended, and then emits STOP. In Firefox and Safari such a call can
   * take requestTimeout.
   */
  stop(): Promise<void>
  /** Like `stop`. */
  disconnect(): Promise<void>
}
