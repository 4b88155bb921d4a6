// External Kafka clusters, and `mirror`.
import type { Cluster } from './cluster.js'
import type { Kafka, KafkaOptions } from './kafka.js'
import type { Port } from './port.js'

export interface SaslOptions {
  mechanism: 'plain' | 'scram-sha-256' | 'scram-sha-512'
  username: string
  password: string
  /** With `plain`: the user in whose name to act. Kafka takes only `username`. */
  authorizationIdentity?: string
}

export interface ConnectOptions extends KafkaOptions {
  /** The login, for a cluster that wants one. With `url`, it replaces the login of `npx tabmq pipe`. */
  sasl?: SaslOptions
  /** Node only: addresses of brokers, such as `['localhost:9092']`. One is enough, because it names the others. */
  brokers?: string[]
  /** Node only: true for TLS, or the options of `node:tls`, such as `{ ca, cert, key }`. Default false. */
  ssl?: boolean | object
  /** Instead of `brokers`, in a page: the address that `npx tabmq pipe` has printed. */
  url?: string | URL
  /** Ends the wait for the cluster. */
  signal?: AbortSignal
  /** The same as in `ClusterOptions`. */
  wasmUrl?: string | URL
}
export interface RemoteKafka
  extends Kafka, Pick<Cluster, 'fetchBatches' | 'exportTopic' | 'importTopic'>, AsyncDisposable {
  /** Clients of the same cluster with other options, such as another `clientId`. */
  withOptions(options?: KafkaOptions): Kafka
  /** Like `cluster.lend`. After `end`, the worker's consumers stay in their groups until their sessions time out. */
  lend(): { port: Port; end(): void }
  /** Closes all connections. Pending and later calls of the clients reject with KafkaJSNonRetriableError. */
  close(): Promise<void>
}
/**
 * Connects to a Kafka cluster outside this program. The clients are the same as those of `cluster.kafka()`. Node
 * connects over TCP; a page needs `npx tabmq pipe`: see docs/brokers/external.md. Rejects with
 * KafkaJSSASLAuthenticationError if the login is refused.
 *
 * Resolves when a broker has answered. Rejects with KafkaJSConnectionError if none begins to within 10 s, or within
 * `requestTimeout` if that is set higher; `message` says why. Kafka must have version 3.0 or newer.
 */
export function connectKafka(options: ConnectOptions): Promise<RemoteKafka>

export interface MirrorOptions {
  /** A cluster of tabmq, or what `connectKafka` returns. */
  from: Cluster | Kafka
  /** Takes the same kinds of values as `from`. A real Kafka must have version 3.0 or newer. */
  to: Cluster | Kafka
  topics: string[]
  /** True: goes on with new records until the signal is aborted. Default false: copies what the topics have now. */
  follow?: boolean
  /**
   * `records`: copied by this call. `left`: how many offsets are still to come, which is at least the number of
   * records.
   */
  onProgress?: (progress: { topic: string; records: number; left: number }) => void
  /** Ends the copy; `mirror` then rejects with the signal's reason. */
  signal?: AbortSignal
}
/**
 * Copies topics from one cluster to another: keys, values, headers, timestamps and partitions stay the same, offsets
 * may change. Records of aborted transactions are left out; the copy waits for the end of open ones. Topics that are
 * missing are created with the configs of the source. Rejects if a topic is deleted during the copy, on either side,
 * and if the target's retention would at once delete a record that the source keeps.
 *
 * Each record is copied once. If the copy was interrupted, call `mirror` again: it goes on after the last committed
 * record. Of two copies of the same topic the newer one goes on, and the older one rejects. The progress is the group
 * `mirror.CLUSTER.TOPIC.TOPIC_ID` on the target. A target topic that has records but no progress is refused.
 */
export function mirror(options: MirrorOptions): Promise<{ records: number }>
