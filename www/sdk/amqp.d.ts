/**
 * The RabbitMQ-compatible and ActiveMQ-compatible queue server, which has its own script and wasm file. Start with
 * {@link openQueues}. `tabmq/stomp` and `tabmq/amqp/inline` have the same exports.
 * @module tabmq/amqp
 */
import type { Cluster } from './index.js'

/**
 * Starts the cluster's queue server, or finds it in another tab. Resolves when it has loaded its journal and has
 * imported the definitions. Each call with one cluster gives the same object, until that is closed. A later call can't
 * change `cacheBytes`, `wasmUrl` or `workerUrl`. If the queues are closed while a call is pending, it opens them again.
 * @throws TabmqOptionError for wrong options or definitions; TabmqStartError if the server fails or is not ready in
 *   time
 */
export function openQueues(cluster: Cluster, options?: QueuesOptions): Promise<Queues>
/** In Node: a standby, which also resolves while it waits. */
export function openQueues(options: JournalOptions & { standby: boolean }): Promise<Queues<StandbyState>>
/**
 * In Node: starts a queue server that keeps its journal in a Kafka cluster that tabmq does not run. It takes over from
 * a running server, unless it is a standby. If it can't start, the running server goes on. See docs/operate/journal.md.
 */
export function openQueues(options: JournalOptions): Promise<Queues>

/**
 * The option `webSocketFactory` of `@stomp/stompjs`: each socket speaks STOMP with the queue server. With a cluster,
 * the first socket opens its queues.
 */
export function webSocketFactory(source: Cluster | Queues<StandbyState>, options?: StompOptions): () => WebSocket

/** Whose destinations and headers STOMP has. */
export type StompDialect = 'activemq' | 'rabbitmq'

export interface StompOptions {
  /** Default: that of `openQueues`. */
  stompDialect?: StompDialect
}

/**
 * What a connection speaks. 'stomp' is STOMP in ActiveMQ's dialect, and 'activemq-amqp' is AMQP 1.0 in that dialect.
 */
export type Protocol = 'amqp' | 'stomp' | 'rabbitmq-stomp' | 'openwire' | 'activemq-amqp'

export interface QueuesOptions {
  /** The dialect of each `webSocketFactory` that names none. Ports have their own option. Default: 'activemq'. */
  stompDialect?: StompDialect
  /**
   * RabbitMQ's definitions.json, parsed or as text. They are imported now, and again after each `cluster.reset()` while
   * these queues are open.
   */
  definitions?: Definitions | string
  /** The most bytes of stored messages in memory: 1 MiB to 1 GiB. Default: 16 MiB. */
  cacheBytes?: number
  /**
   * The time in which the server must have loaded, or 8 MiB more of its journal, in ms; also after `start`.
   * Default: 60000.
   */
  timeout?: number
  /** Ends the wait. */
  signal?: AbortSignal
  /** Where queues_bg.wasm is, if not beside the package's script. */
  wasmUrl?: string | URL
  /** Where amqp-worker.js is, for a page whose Content-Security-Policy forbids workers from blobs. */
  workerUrl?: string | URL
}

export interface JournalOptions extends QueuesOptions {
  /** Brokers of the Kafka cluster, such as `'localhost:9092'`. A text may have several, with commas between them. */
  journal: string | string[]
  /** True, or options of node:tls that are no functions, such as `ca`, `cert` and `key`. */
  ssl?: boolean | object
  /** The login, as for `connectKafka`. */
  sasl?: import('./index.js').SaslOptions
  /**
   * Waits while another server is active, takes over when that one ends, and waits again if it is replaced.
   * `openQueues` then also resolves in the state `standby`. Default: false.
   */
  standby?: boolean
  /** A standby takes over after this long without a heartbeat of this server, in ms: 500 to 1800000. Default: 6000. */
  sessionTimeout?: number
  /** The same as for `createCluster`. Give a standby the same version as the active server. */
  rabbitmqVersion?: string | number
}

/** The lists of RabbitMQ's definitions.json. */
export interface Definitions {
  vhosts?: readonly object[]
  users?: readonly object[]
  permissions?: readonly object[]
  policies?: readonly object[]
  queues?: readonly object[]
  exchanges?: readonly object[]
  bindings?: readonly object[]
  [other: string]: unknown
}

/**
 * - `loading`: the server reads its journal. Connections and requests wait.
 * - `blocked`: it serves consumers, but publishers wait. The reason is `diskFull`, `storageFailed`, `unavailable` or
 *   `lowMemory`.
 * - `killed`: by `kill()`. Connections are closed at once, and requests get status 503.
 * - `failed`: the same, for the given reason. `start()` tries again.
 */
export type QueuesState = 'loading' | 'running' | 'blocked' | 'killed' | 'failed' | 'closed'

/**
 * In the state `standby`, the server waits for the given reason. Connections are closed at once, and requests get
 * status 503.
 */
export type StandbyState = QueuesState | 'standby'

export interface StateChange<State = QueuesState> {
  state: State
  /**
   * For `blocked`, `standby` and `failed`; for `loading`, why the last server has ended, or what this one waits for.
   */
  reason: string | undefined
}

/** A part of the journal, the topic `__queues`, that the server has skipped or replaced. */
export interface JournalDamage {
  /** Records that are damaged or missing; records of another program; or definitions that were lost and replaced. */
  kind: 'unreadable' | 'foreign' | 'definitions'
  /** The first offset. For `definitions`, the range is the whole journal. */
  from: number
  /** The offset after the last one. */
  to: number
  /** The warning that the console gets. */
  message: string
}

export interface Login {
  user: string
  password: string
}

/**
 * The queue server of a cluster. It runs in the first tab that opens it, or in Node if the page has joined a cluster
 * there. If that tab closes or does not respond for 8 seconds, the next tab starts it.
 *
 * If a broker is killed, connections stay open, and confirms wait for the next leader. During `cluster.snapshot()`,
 * the server pauses while its journal is exported.
 *
 * It restarts when another tab becomes the cluster's owner, on `restore` and `reset`, and after it panics or runs
 * out of memory. A restart closes all connections and keeps only durable state.
 *
 * Its state becomes `failed` after the sixth crash within 60 seconds, or when another process takes over the same
 * `journal` and this one is no standby.
 */
export interface Queues<State = QueuesState> extends AsyncDisposable {
  readonly state: State
  readonly reason: string | undefined
  /** What was found wrong with the journal, also while it was loaded. */
  readonly damage: JournalDamage[]
  /**
   * A class whose sockets lead to this server, whatever their URL. The package `@cloudamqp/amqp-client` calls the
   * global `WebSocket`: `install` makes that one use this class for one URL, by default `ws://tabmq`, and returns its
   * undo.
   */
  readonly WebSocket: typeof WebSocket & { install(url?: string | URL): () => void }
  /** The latest option `stompDialect` of `openQueues`. */
  readonly stompDialect: StompDialect
  /**
   * A connection, by default for AMQP. The port carries, both ways: an ArrayBuffer of bytes; a number, for so many more
   * bytes that were read; and `null`, which closes it. Each end waits while 1 MiB of its bytes is not reported as read.
   * @param name of the connection in the management API, up to 255 characters. A connection without one counts as part
   *   of this program, and needs no heartbeats
   */
  connect(name?: string, protocol?: Protocol): InstanceType<typeof MessagePort>
  /**
   * Calls the management API. A `body` that is a text counts as JSON. Without a login, everything is allowed.
   * @param path with escapes: `/api/queues/%2F/orders`
   */
  api<Body = any>(method: string, path: string, body?: unknown, login?: Login): Promise<{ status: number; body: Body }>
  /** Like `api`, but the response's body is its JSON text, which keeps integers of 64 bits. */
  request(request: {
    method: string
    path: string
    body?: string
    login?: Login
  }): Promise<{ status: number; body: string }>
  /** Returns a function that removes the listener. */
  on(name: 'state', listener: (change: StateChange<State>) => void): () => void
  /** Gives each new element of `damage`. */
  on(name: 'damage', listener: (damage: JournalDamage) => void): () => void
  /**
   * The steps of messages, in batches. They cost time only while a tab listens, and are dropped if it can't keep up.
   */
  on(name: 'trace', listener: (events: TraceEvent[]) => void): () => void
  /** Ends the server as a crash would, in whichever tab it runs. All connections are closed. */
  kill(): Promise<void>
  /** Starts a killed or failed server. Resolves when it has loaded its journal. */
  start(): Promise<void>
  /**
   * Closes this tab's connections. If the server runs in this tab, it shuts down cleanly, and another tab that has
   * opened the queues starts one. `cluster.close()` calls it.
   *
   * All callers of `openQueues` share this object. If several components use it, close only their connections.
   */
  close(): Promise<void>
}

export type DeathReason = 'rejected' | 'expired' | 'maxlen' | 'delivery_limit'

/**
 * A step of a message. The numbers of messages, connections and consumers hold for one life of the server. A message is
 * `delivered` when it leaves the server. A stream keeps a message that is `acked`.
 */
export type TraceEvent = { vhost: string; message: number } & (
  | {
      /** Also a dead letter, or a delayed message that is due: `cause` is then the message from which it was made. */
      type: 'routed'
      connection: number | null
      cause: number | null
      routingKey: string
      /** The beginning of the body. */
      text: string
      exchanges: string[]
      queues: string[]
    }
  | { type: 'delivered'; queue: string; connection: number; consumer: number | null; redelivered: boolean }
  | { type: 'acked' | 'requeued'; queue: string }
  | { type: 'deadLettered'; queue: string; reason: DeathReason }
  | { type: 'dropped'; queue: string; reason: DeathReason | 'purged' | 'deleted' | 'refused' | 'cycle' }
  /** A drop because of a fault, of which the console gets a warning too. */
  | { type: 'dropped'; queue: string; reason: 'lost' | 'topic_refused' | 'too_many_copies' }
)
