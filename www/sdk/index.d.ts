/**
 * The Kafka-compatible cluster and its clients. Start with {@link createCluster}, which returns a {@link Cluster}.
 * What kafkajs 2.2 also has is typed as in kafkajs.
 *
 * The objects have private fields, which a `Proxy` hides. Vue and Svelte neither wrap them nor track their properties.
 * If your state library wraps every class instance, exclude them from it.
 * @module tabmq
 */
/// <reference lib="esnext.disposable" />
import type {
  AdminEventPayloads,
  AdminEvents,
  ClusterEvent,
  Coded,
  ConsumerEventPayloads,
  ConsumerEvents,
  ShareConsumerEventPayloads,
  ShareConsumerEvents,
  ListenTo,
  ProducerEventPayloads,
  ProducerEvents,
  Loss,
} from './events.js'
export type * from './events.js'

/** A browser's MessagePort, or Node's. */
type Port = InstanceType<typeof MessagePort>

/** The rules of a cluster, which are stored with its data. */
export interface ClusterSettings {
  profile: 'lab' | 'kafka'
  config: Record<string, string>
}

export interface ClusterOptions {
  /** The same name opens the same data again. Default 'default'. */
  name?: string
  /**
   * Number of brokers of a new cluster, 1 to 9; default 1. The first 1, 3 or 5 are also the voters of the quorum. For
   * an existing cluster leave this out, or give the number that it has or was created with; other numbers are refused
   * (TabmqOptionError).
   */
  brokers?: number
  /**
   * 'kafka' (default): Kafka's defaults. 'lab': short timeouts, so that people can watch sessions end and leaders
   * change. Without it, an existing cluster keeps its profile.
   */
  profile?: 'lab' | 'kafka'
  /**
   * In a browser 'indexeddb' is the default; in Node there is only 'memory'. With 'memory' the data is gone when the
   * cluster is closed. A broker that was killed or stopped still has it when it starts again.
   */
  storage?: 'indexeddb' | 'memory'
  /**
   * Broker configs, with Kafka's names. As in Kafka, a new topic has one replica, and can't be used while that broker
   * is down: `{ 'default.replication.factor': 3 }` gives it three.
   *
   * They are stored with the cluster. An existing cluster keeps those that are not named here; `null` removes one.
   *
   * Node also takes the variables of Kafka's images, such as KAFKA_NUM_PARTITIONS, and with one warning the configs of
   * Kafka that have no effect here.
   */
  config?: Record<string, string | number | boolean | null>
  /**
   * Topics that are there from the start, and again after `reset`: 'NAME', 'NAME:PARTITIONS' or
   * 'NAME:PARTITIONS:REPLICAS', or as for `admin.createTopics`. A text may end with a cleanup policy, as in
   * 'users:3:compact'. A topic that exists stays as it is.
   */
  topics?: (string | TopicSpec)[]
  /** The id of a new cluster, 1 to 64 ASCII characters without spaces; by default a random one. A stored cluster keeps its own, with a warning. */
  clusterId?: string
  /** Node only: keeps the data in this folder, which one process can have open. See docs/operate/data.md. */
  dataDir?: string
  /** For a cluster in memory: a broker that stores so many bytes refuses records. From 1 MiB to 3 GiB. */
  memoryBytes?: number
  /**
   * For a program that opens the clusters of other programs: a profile and configs that count only if the cluster has
   * no stored settings, because it is new or its release stored none. With `store: false` they count until it is closed,
   * or until a tab with its own `profile` or `config` opens it, which then becomes the owner.
   */
  defaults?: Pick<ClusterOptions, 'profile' | 'config'> & { store?: boolean }
  /**
   * What happens if several tabs open the cluster.
   *
   * 'shared' (default): all tabs use the same brokers. The first tab is the owner: the brokers are its workers, with
   * its `profile` and `config`. If it closes, crashes or stops responding, another tab becomes the owner and starts the
   * brokers from storage. Producers and consumers in all tabs reconnect and continue. A tab with another version of
   * tabmq gets a TabmqClusterInUseError that says which tab to reload.
   *
   * 'exclusive': only one tab can open the cluster. The others get a TabmqClusterInUseError.
   *
   * Clusters in memory always belong to one tab or process. Browsers without SharedWorker treat 'shared' as
   * 'exclusive'.
   */
  tabs?: 'shared' | 'exclusive'
  /**
   * For a tab that does not share (`tabs: 'exclusive'`, or no SharedWorker). True: `createCluster` waits until the other
   * tab has closed the cluster, or until `signal` ends the wait. Default false: it rejects with TabmqClusterInUseError.
   */
  wait?: boolean
  /** True: this tab becomes the owner, as with `cluster.takeOver()`. Default false. */
  takeOver?: boolean
  /** Closes the cluster, while it opens or later. `AbortSignal.timeout()` limits only the time for opening. */
  signal?: AbortSignal
  /**
   * The URL of tabmq_bg.wasm, in Node also its path. Needed only if the bundler did not copy the file: see docs/browser/frameworks.md.
   */
  wasmUrl?: string | URL
  /** The URL of worker.js, for pages whose Content-Security-Policy forbids `blob:` workers. */
  workerUrl?: string | URL
  /** The URL of hub.js, the SharedWorker that connects the tabs. It must be the same in all tabs. */
  hubUrl?: string | URL
}

/**
 * Opens a cluster, and creates it if it does not exist.
 *
 * It waits for earlier calls in the same page that are opening, closing or destroying the same stored cluster. Each
 * call returns its own object, which you close separately.
 */
export function createCluster(options?: ClusterOptions): Promise<Cluster>

/**
 * Joins a cluster that runs in Node: `url` is `cluster.ui()`'s address. So a page and the test that drives it can use
 * the same cluster. The brokers end with the Node process, and the cluster is then closed here.
 */
export function joinCluster(url: string | URL): Promise<Cluster>

export interface Broker {
  id: number
  state: 'starting' | 'running' | 'stopping' | 'stopped' | 'crashed'
  roles: string[]
  quorumRole: string
  quorumEpoch: number
  /** Why it crashed. */
  reason?: string
  /** `reason` as a code with values. */
  coded?: Coded
  /** When its worker started or ended, in ms since the Unix epoch. */
  since?: number
  /** True while the browser's quota is reached, and this broker refuses records of clients. */
  storageFull: boolean
  /** While its storage is full or fails, a sentence that says why. */
  storageProblem?: string
  /** Size of all its logs, in bytes. */
  storageBytes: number
  /** Size of its worker's wasm memory, in bytes. It never shrinks. */
  memoryBytes: number
}

/** What happens to the next requests of clients. It has exactly one of `error`, `delayMs` and `loseResponse`. */
export interface Fault {
  /** The name of a Kafka API, such as 'Produce'. */
  api: string
  /** Only requests that name this topic. */
  topic?: string
  /** Only requests that name this partition, of `topic` or of any topic. Other partitions don't get the `error`. */
  partition?: number
  /** Only requests that name this group. Other groups in a batched request don't get the `error`. */
  groupId?: string
  /** Only requests of this client. */
  clientId?: string
  /** Only requests to this broker. */
  broker?: number
  /** How many requests, over all brokers: 1 (default) to 1,000,000. */
  count?: number | 'always'
  /** The request is not carried out, and all that it names gets this error, such as 'NOT_ENOUGH_REPLICAS'. */
  error?: string
  /** The request is carried out, and its response comes this much later. */
  delayMs?: number
  /** The request is carried out, and the connection closes in place of the response. */
  loseResponse?: boolean
}

/** A request that a fault has hit, with the first of its groups, topics and partitions that matched. */
export interface FaultHit {
  broker: number
  clientId: string
  groupId?: string
  topic?: string
  partition?: number
}

export interface FaultStatus {
  /** False once the fault is used up or cleared. */
  pending: boolean
  /** How many requests it has hit. */
  hitCount: number
  /** The first 50 of them. */
  hits: FaultHit[]
}

export interface FiredOptions {
  /** The number of hits to wait for, since the fault was injected. Default 1. */
  count?: number
  /** In ms. Default 30,000. */
  timeout?: number
  signal?: AbortSignal
}

/** The result of `injectFault`. */
export interface InjectedFault {
  /**
   * Resolves when the fault has fired, at once if it already has. Rejects after the timeout, or if the fault is cleared
   * or the cluster is closed first.
   */
  fired(options?: FiredOptions): Promise<FaultStatus>
  status(): FaultStatus
  /** Removes this fault. */
  clear(): void
}

export type SecurityProtocol = 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL'

/** A port on each broker. A client that connects through a listener is sent to the same listener of the other brokers. */
export interface ListenerOptions {
  /** Its key in the result's `listeners`. Default: the protocol. */
  name?: string
  /** SASL needs `users`, and SSL needs `tls`. Default: the name if that is a protocol, or else what `users` and `tls` offer. */
  protocol?: SecurityProtocol
  /** The port of broker 1, where further brokers get the next ones, or a list with one for each broker. Default 0: free ports. */
  port?: number | number[]
  /** As in `ListenOptions`. Default: the address that the client has used. */
  advertise?: string | string[]
}

export interface ListenOptions {
  /** The port of broker 1; broker 2 gets the next one, and so on. Default 0: any free ports. */
  port?: number
  /**
   * The address to listen on. Default '127.0.0.1', which only programs on this machine can reach. '0.0.0.0' means all
   * addresses; a client is told the one that it has used.
   */
  host?: string
  /**
   * The address that clients are told in place of a broker's own: 'HOST', 'HOST:PORT' (further brokers get the next
   * ports), or a list with one for each broker. Default: from the config `advertised.listeners`.
   */
  advertise?: string | string[]
  /**
   * Up to 16 listeners, in place of `port` and `advertise`. Default: those of the configs `listeners`,
   * `advertised.listeners` and `listener.security.protocol.map`, or else one.
   */
  listeners?: ListenerOptions[]
  /** The password of each user. The brokers then ask for a login, except on listeners without SASL: see docs/node/access.md. */
  users?: Record<string, string>
  /** A certificate and its key, in PEM. The ports of `listen` then speak TLS, except listeners without SSL. */
  tls?: { cert: string | Uint8Array; key: string | Uint8Array }
  /**
   * A port for RabbitMQ's clients, on `host`; 0: a free one. This starts the queue server of 'tabmq/amqp', which has the
   * user guest with the password guest. Default: no such port, or a free one with `definitions`.
   */
  amqpPort?: number
  /** A port for RabbitMQ's management API, always on 127.0.0.1; 0: a free one. Default: no such port. */
  managementPort?: number
  /** Ports for ActiveMQ's clients, on `host`; 0: a free one. Without `users` they let anybody in. Default: no such ports. */
  stompPort?: number
  /** STOMP over WebSocket. */
  stompWsPort?: number
  /** Whose destinations and headers the two STOMP ports understand. Default: 'activemq'. */
  stompDialect?: 'activemq' | 'rabbitmq'
  /** For ActiveMQ's JMS client. */
  openwirePort?: number
  /** The sites whose pages may use `stompWsPort`, such as 'https://example.com'. Pages from this machine always may. */
  origins?: string[]
  /** RabbitMQ's definitions, as an object or as the text of definitions.json: see `openQueues`. */
  definitions?: object | string
}

/** The addresses of the brokers on the first listener, and the URLs of the queue server's ports that were asked for. */
export type Addresses = string[] & {
  /** The addresses of the brokers on each listener, by its name. Only `listen` sets it. */
  listeners?: Record<string, string[]>
  /** The protocol of each listener, by its name. Only `listen` sets it. */
  protocols?: Record<string, SecurityProtocol>
  /** Such as 'amqp://127.0.0.1:5672'. */
  amqpUrl?: string
  /** Such as 'http://127.0.0.1:15672'. */
  managementUrl?: string
  /** Such as 'stomp://127.0.0.1:61613'. */
  stompUrl?: string
  /** Such as 'ws://127.0.0.1:61614'. */
  stompWsUrl?: string
  /** Such as 'tcp://127.0.0.1:61616'. */
  openwireUrl?: string
}

export interface LinkFaults {
  cut?: boolean
  delayMs?: number
  lossRatio?: number
}

export interface MetricsReport {
  /**
   * MessagesInPerSec, BytesInPerSec, BytesOutPerSec (clients), ReplicationBytesInPerSec, ReplicationBytesOutPerSec,
   * IsrShrinksPerSec, IsrExpandsPerSec, LeaderElectionRateAndTimeMs, UncleanLeaderElectionsPerSec; and FramesInPerSec
   * and FramesOutPerSec, which Kafka does not have.
   */
  meters: Record<string, { count: number; rate: number }>
  /**
   * Of each broker: PartitionCount, LeaderCount, UnderReplicatedPartitions, UnderMinIsrPartitionCount,
   * ReassigningPartitions. Of the active controller (0 on other brokers): ActiveControllerCount,
   * OfflinePartitionsCount, PreferredReplicaImbalanceCount, GlobalPartitionCount, ActiveBrokerCount, FencedBrokerCount.
   */
  gauges: Record<string, number>
  /** Answered requests of clients and brokers, by API: `Produce`, `Fetch`, ...; rare APIs together as `Other`. */
  requests: Record<string, { count: number; rate: number; totalTimeMs: number; maxTimeMs: number }>
}

/** For calls that wait: the signal ends the wait, not what the call has begun. */
export interface WaitOptions {
  signal?: AbortSignal
}

/** An open cluster, from {@link createCluster} or {@link joinCluster}. */
export interface Cluster extends AsyncDisposable {
  readonly name: string
  /**
   * 'owner': the brokers run in this tab. 'joined': they run in another tab, and all calls work here, too. 'waiting':
   * they run in no tab at the moment; clients retry, and calls on the cluster itself are refused
   * (KafkaJSConnectionError, retriable).
   */
  readonly role: 'opening' | 'owner' | 'joined' | 'waiting' | 'closed'
  /** The stored profile and configs. Null only while the cluster runs on `defaults` that are not stored. */
  readonly settings: ClusterSettings | null
  /**
   * Aborted when the cluster is closed in this tab, by `close`, or by `destroy` in any tab. All pending and later calls
   * of its clients then reject with KafkaJSNonRetriableError.
   */
  readonly closed: AbortSignal
  /**
   * Makes this tab the owner. Resolves when the brokers run here. The other tab shuts its brokers down cleanly and
   * joins. If it does not respond within 3 s, for example because it is frozen, this tab takes over anyway, and later
   * writes of the other tab have no effect.
   */
  takeOver(options?: WaitOptions): Promise<void>
  /** Returns a factory for producers, consumers, tables and admin clients. */
  kafka(options?: KafkaOptions): Kafka
  /** The current state of each broker. */
  brokers(): Broker[]
  /**
   * Metrics of the cluster and of each running broker since its start, named as Kafka's JMX beans. `rate` is per
   * second, over the last two seconds. The call sends no request: brokers report twice per second, idle ones
   * every five seconds.
   */
  metrics(): MetricsReport & { brokers: Record<number, MetricsReport> }
  /**
   * Crashes a broker: it ends at once, and keeps only what it has stored. With `silent` its connections stay open, as
   * after a power failure. (In WebKit the broker first finishes its current storage transaction, which takes up to a
   * second.)
   */
  kill(id: number, options?: { silent?: boolean }): Promise<void>
  /**
   * In Node: freezes a broker, as a long garbage collection would. Its connections stay open, and requests wait. After
   * `broker.session.timeout.ms` other brokers take over its partitions. Its state in `brokers()` stays 'running'.
   */
  pause(id: number): Promise<void>
  /** Lets a paused broker go on, with all that it had in memory. */
  resume(id: number): Promise<void>
  /**
   * Shuts a broker down after the controller has moved its leaderships. That needs a majority of the voters: without one
   * it rejects after 30 s, and the broker stops when there is one again. To end it at once, use `kill`.
   */
  stop(id: number, options?: WaitOptions): Promise<void>
  /**
   * Resolves when the broker may lead partitions again. Rejects with TabmqStartError if its storage does not respond
   * within 20 s.
   */
  start(id: number, options?: WaitOptions): Promise<void>
  /**
   * Adds a broker to the running cluster. Resolves with its id, which was never used before, when it may lead
   * partitions. The new broker is permanent. It gets replicas of new topics; to move existing replicas to it, use
   * `alterPartitionReassignments`.
   */
  addBroker(options?: WaitOptions): Promise<number>
  /** The records that damaged storage has cost. They stay listed, also after a restart, until `acceptLoss`. */
  losses(): Loss[]
  /** Ends the reports of the present `losses`, and returns them. It changes no record. */
  acceptLoss(): Promise<Loss[]>
  /**
   * `addVoter` makes a broker a voter of the quorum, which decides on the cluster's metadata; `removeVoter` makes it an
   * observer. Make one change at a time. It is committed when the call resolves. An even number of voters tolerates no
   * more failures than one voter less. Rejects with TabmqOptionError if the broker already is a voter (or is none), and
   * with the errors of `admin.addRaftVoter` and `removeRaftVoter`.
   */
  addVoter(id: number, options?: WaitOptions): Promise<void>
  /** Makes a voter of the quorum an observer (KIP-853). See `addVoter`. */
  removeVoter(id: number, options?: WaitOptions): Promise<void>
  /**
   * Removes a broker permanently. Its leaderships and replicas move to other brokers while clients keep reading and
   * writing; it stops being a voter, stops, and its data is deleted. `decommission` events report the `phase`
   * ('moving', 'stopping', 'gone') and how many `partitions` are left.
   *
   * Rejects with KafkaJSNonRetriableError if the broker is the quorum's only voter, if the other running voters are no
   * majority, if too few brokers remain for a topic's replicas, if a partition on the broker has no leader, or if no
   * replica moves for a minute. Moves that have begun continue after an error, and you can call it again. The signal
   * only ends the wait, not the moves.
   */
  decommission(id: number, options?: WaitOptions): Promise<void>
  /** Cuts the link between two brokers, or delays or drops its messages. */
  setLink(from: number, to: number, faults?: LinkFaults): void
  /**
   * Node only: lets the next requests of clients fail, wait, or lose their response. A request gets the oldest that fits.
   * The result's type includes `void`, so that a test hook that must return nothing can still return this call.
   */
  injectFault(fault: Fault): InjectedFault & void
  /** The injected faults that are not used up, each with the `count` that is left. */
  pendingFaults(): Fault[]
  /** Removes all injected faults. */
  clearFaults(): void
  /**
   * Adds a listener, and returns a function that removes it. {@link ClusterEventFacts} has the fields of each event.
   * The first listener also gets earlier discrete events, at most 1000, such as those from opening the cluster.
   *
   * Brokers send their events every 16 ms. One with more than 32 busy replicas can delay frequent events by up to a second.
   */
  on(name: 'event', listener: (event: ClusterEvent) => void): () => void
  /** The brokers' addresses for `socketFactory` and `connect`. For TCP ports, use `listen`. */
  bootstrapServers(): string[]
  /**
   * Opens a port that carries Kafka's protocol as bytes: post an ArrayBuffer or a Uint8Array. `null` closes it, from
   * either end. For flow control, post 0 first, and later
   * the number of bytes read since the last report. The broker then sends at most 100 kB and one response more than you
   * have read.
   *
   * Throws if the broker is down.
   */
  connect(host: string, port: number): Port
  /** The option `socketFactory` for the unmodified kafkajs. */
  socketFactory(): (options: { host: string; port: number; ssl: any; onConnect: () => void }) => any
  /**
   * Node only: opens a TCP port for each broker, for Kafka clients in any language. Resolves with the brokers'
   * addresses, which are a client's bootstrap list. Clients that come this way are told these addresses; those in this
   * process keep `bootstrapServers()`. The port of a broker that is down refuses connections until the broker is back.
   *
   * Rejects with TabmqListenError if a port is in use. A cluster that listens keeps the process alive until `close`,
   * like a `net.Server`.
   */
  listen(options?: ListenOptions): Promise<Addresses>
  /**
   * Node only: serves tabmq's page for this cluster: its topics, records, groups and brokers, and buttons that change
   * them. Resolves with the page's address, which contains a secret: whoever knows it can use the cluster. Rejects with
   * TabmqListenError if the port is in use. The page is served until `close`.
   *
   * From this call on, the traffic of the queues is recorded for the page.
   */
  ui(options?: {
    /** Default 0: any free port. */
    port?: number
    /** The address to listen on. Default '127.0.0.1', which only browsers on this machine can reach. */
    host?: string
  }): Promise<string>
  /**
   * Lets Kafka clients outside the browser, in any language, reach the brokers of this tab. `url` is the address that
   * `npx tabmq attach` has printed; it works once. Resolves with the addresses of the brokers, which are a client's
   * bootstrap list, when the command listens there. Works in all tabs that have the cluster open, and in Node.
   *
   * Lasts until `detach`, until the command ends, or until the brokers no longer run in their tab; the event `detached`
   * has the reason. Rejects with TabmqListenError if a port is in use, and with KafkaJSConnectionError if the command
   * does not answer or refuses this page.
   *
   * A command with --amqp-port or --management-port also starts the queue server. In a bundled app, call `openQueues`
   * first, in the tab that owns the cluster.
   */
  attach(url: string | URL): Promise<Addresses>
  /** Ends what `attach` has begun, and closes the connections of the clients. */
  detach(): Promise<void>
  /** The addresses from `attach` while it lasts, also if another tab has called it; otherwise null. */
  readonly attached: string[] | null
  /**
   * Deletes all topics and groups within milliseconds, so that tests can share a cluster. Members of groups are
   * removed, and may join again: disconnect your consumers first. Rejects with KafkaJSDeleteGroupsError if a share
   * group still has members; no topic is deleted then.
   *
   * Also deletes dynamic configs, quotas and injected faults, mends links, resumes paused brokers, and aborts open
   * transactions, which fences their producers. The `topics` of the start are there again, empty. Stopped brokers stay
   * down.
   *
   * Also deletes all queues and exchanges of tabmq/amqp, and closes their connections. Resolves when the queue server
   * runs again, also a killed one, with the definitions that were given to `openQueues`.
   *
   * SCRAM credentials return to their initial state, too.
   */
  reset(options?: WaitOptions): Promise<void>
  /** Makes `connect` available as `globalThis.__kafkaConnect(host, port)`. */
  exposeConnect(): void
  /**
   * Makes a client for another worker, so that its records don't pass through this thread. Transfer `port` to the
   * worker, and call `clientOf(port)` there. Call `end` when the worker has ended or was terminated: it closes the
   * client's connections, and its consumers leave their groups. With `leaveGroups: false` they stay members until their
   * sessions time out, like those of a crashed process.
   */
  lend(): { port: Port; end(options?: { leaveGroups?: boolean }): void }
  /**
   * An outbox: takes the records of a topic to a server, in the order of each key, until the server has accepted them.
   * One tab at a time does it; another one continues when that one is closed. docs/browser/outbox.md has the details.
   *
   * Resolves when this tab sends, or waits to take over. Creates the topic if it is missing, and sets its retention so
   * that nothing is deleted before the server has it.
   */
  upstream(options: UpstreamOptions): Promise<Upstream>
  /**
   * Storage of this origin, in bytes: used, and allowed by the browser. `persisted`: true if the browser won't clear it
   * by itself. `full`: true while the quota is reached. Then brokers refuse records (KAFKA_STORAGE_ERROR, retriable)
   * and producers wait. Everything else works: consumers read, and topics can be exported and deleted. Producing
   * continues when there is room.
   *
   * After `joinCluster`, it reports Node's data folder, or a usage of 0 and an infinite quota if there is none.
   */
  storage(): Promise<{ usage: number; quota: number; persisted: boolean; full: boolean }>
  /** Asks the browser not to clear this origin's storage by itself. True if it agrees. The browser may ask the user. */
  persist(): Promise<boolean>
  /**
   * Fetches committed batches of a partition exactly as the leader has stored them, beginning with the one that
   * contains `offset`. Decode them with `decodeBatches`, and continue at the last one's `lastOffset + 1`. Rejects with
   * KafkaJSProtocolError (UNKNOWN_TOPIC_OR_PARTITION, OFFSET_OUT_OF_RANGE, ...), with KafkaJSRequestTimeoutError or
   * KafkaJSConnectionError after `timeout` ms, or with the signal's reason.
   */
  fetchBatches(options: FetchBatchesOptions): Promise<FetchedBatches>
  /**
   * Exports a topic as Kafka's log files, with the batches, offsets and leader epochs of the leaders. That includes
   * aborted and open transactions, from the log start to the high watermark. Batches are exported whole, so the first
   * one may also have deleted records. Rejects with KafkaJSProtocolError (UNKNOWN_TOPIC_OR_PARTITION;
   * OFFSET_OUT_OF_RANGE if the log loses its end during the export), with KafkaJSConnectionError or
   * KafkaJSRequestTimeoutError after `timeout` ms without progress, or with the signal's reason.
   */
  exportTopic(topic: string, options?: ExportOptions): Promise<TopicFiles>
  /**
   * Creates a topic from log files, exported by tabmq or copied from the `log.dirs` of a Kafka broker. All files are
   * checked before anything is created: TabmqFileError names the file and the position of the first error. Keys,
   * values, headers, timestamps and compression are kept; leader epochs and producer ids are new. Offsets are kept
   * if the files of each partition begin at 0 and have no gaps, which compaction causes; `offsetsKept` says whether they
   * were. Rejects with KafkaJSProtocolError (for example TOPIC_ALREADY_EXISTS) or with the errors of exportTopic. An
   * incomplete topic is then deleted. Deleted records that the first batch still has can be read again.
   *
   * A missing segment is refused where the files show it: by `leader-epoch-checkpoint`, or by a gap after a record without
   * a key, which compaction does not leave. To import only some segments, leave out the checkpoint.
   *
   * Each transaction is committed or aborted again, partition by partition; one that is open in the files is aborted.
   * This has costs, which `committedOnly` avoids:
   * - It takes as long as new transactions would.
   * - The marker that ends a transaction gets the time of the import. A search by time may find too early an offset.
   * - If a broker fails, a marker may be written twice. A marker without records is left out. Both move later offsets.
   * - Transactional ids that begin with `tabmq-import:` are listed until they expire.
   */
  importTopic(topic: string, files: TopicFiles, options?: ImportOptions): Promise<ImportSummary>
  /**
   * Saves the cluster in one .zip file, the same that the page exports: all topics with their configs and committed
   * records, and all groups with their configs and how far they have read, with the metadata of their
   * commits; and what is durable of tabmq/amqp's queues. Not in it: broker configs that no topic inherits, open transactions, and which
   * records a share group has finished after its first unfinished one; the group gets them again.
   *
   * While clients write, the file is not of one moment, and may have only a part of a transaction. Offsets are saved
   * before records, so a restored group may repeat records, but skips none. Rejects with the errors of exportTopic,
   * with KafkaJSError if a topic is deleted meanwhile, and with TabmqSnapshotError above 2 GB or 500,000 files.
   */
  snapshot(options?: SnapshotOptions): Promise<Uint8Array<ArrayBuffer>>
  /**
   * Creates the topics and groups of a snapshot. Everything is checked first, and after an error nothing of it is left.
   * Rejects with TabmqSnapshotError if the file is wrong, if one of its topics exists, or if one of its groups has
   * members. To replace what there is, call `reset` first. It replaces those `topics` of the start that had no record.
   *
   * A snapshot with queues closes their connections, and resolves when the queue server runs again. It is refused if a
   * queue has messages, or if the cluster has queues and no queue server runs. The cluster's own definitions stay.
   */
  restore(file: Uint8Array, options?: SnapshotOptions): Promise<RestoreSummary>
  /**
   * Closes the cluster in this tab and keeps its data. If other tabs have joined, one of them takes over the brokers.
   *
   * In Node, a cluster that is not closed ends with the process. Only pending calls, running consumers and `listen`
   * keep the process alive. For a consumer's handler that awaits it, it resolves at once, and the cluster closes when
   * that record is committed.
   */
  close(): Promise<void>
  /**
   * Closes the cluster in all tabs, and deletes its data.
   *
   * It also works after `close`. If the cluster is open elsewhere by then, it rejects with TabmqClusterInUseError.
   */
  destroy(): Promise<void>
}

export interface UpstreamOptions {
  topic: string
  /**
   * Takes records of one key to the server. If it resolves with an HTTP response, the records are delivered when that is
   * a 2xx, not redirected, and no page of HTML. Other results count as delivered, except `false` and errors. See
   * docs/browser/outbox.md.
   *
   * Throw a `RejectError` for records that the server will never accept: they become dead letters. After any
   * other error, the records are sent again.
   *
   * `signal` is aborted after `timeout`. Pass it on to `fetch`.
   */
  send: (records: UpstreamRecord[], context: { signal: AbortSignal }) => unknown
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
   */
  deadLetterTopic?: string
  /** The most records of one call of `send`; default 100. */
  maxRecords?: number
  /** The most calls of `send` at the same time, each for another key; default 4. */
  concurrency?: number
  /** The time for one call of `send`, in ms; default 30000. */
  timeout?: number
  /** Asks the browser not to clear this site's storage by itself; default true. Firefox asks the user. */
  persist?: boolean
  /** Stops the outbox when it is aborted. */
  signal?: AbortSignal
}
export interface UpstreamRecord extends KafkaMessage {
  /**
   * The same at each try, and different from any other record's, also of other users: the server can use it to ignore
   * what it has.
   */
  id: string
  /** How often the record was sent before, also before a reload. */
  tries: number
}
export interface UpstreamState {
  /** True in the tab that sends. */
  isActive: boolean
  /** The records that the server does not have yet, in every tab. */
  waiting: number
  /** Those of them that were sent without success. */
  failing: number
  /** By this tab, since it has called `upstream`. */
  delivered: number
  /** By this tab, since it has called `upstream`. */
  deadLetters: number
  /** Why this tab's last call of `send` failed; null after a success. */
  error: Error | null
  /** Until when the server has asked to wait (Retry-After), in ms since the Unix epoch; otherwise null. */
  retryAt: number | null
  /** True if the browser will not clear the records by itself. */
  persisted: boolean
}
/** It is a store for React's `useSyncExternalStore` and for Svelte. */
export interface Upstream extends AsyncDisposable {
  readonly topic: string
  readonly deadLetterTopic: string
  /** The same object until something changes. */
  readonly getSnapshot: () => UpstreamState
  /** Calls the listener soon after each change, and once at the beginning. Returns a function that removes it. */
  readonly subscribe: (listener: (state: UpstreamState) => void) => () => void
  /** Sends what waits at once, whichever tab sends, also before `retryAt`: for a button, or after a login. */
  readonly tryNow: () => void
  /** Waits for running calls of `send`, and lets another tab continue. The records stay in the topic. */
  stop(): Promise<void>
}

/**
 * Files by path, with Kafka's names: `<topic>-<partition>/<20-digit base offset>.log`, `.index`, `.timeindex`,
 * `.txnindex` if the segment has aborted transactions, and `<topic>-<partition>/leader-epoch-checkpoint`.
 * An import needs only the .log files.
 */
export type TopicFiles = Record<string, Uint8Array>
export interface ExportOptions {
  /** Fails after this many ms without progress; default 30000. */
  timeout?: number
  signal?: AbortSignal
  onProgress?: (progress: { partition: number; partitions: number; bytes: number }) => void
}
export interface ImportOptions {
  /** Fails after this many ms without progress; default 30000. */
  timeout?: number
  signal?: AbortSignal
  replicationFactor?: number
  /**
   * Configs of the new topic. `retention.ms` is -1 by default, because otherwise old records could be deleted at once.
   */
  configEntries?: { name: string; value: string }[]
  /**
   * Writes the records of committed transactions as ordinary records, and leaves out markers and other transactions.
   * Later records get new offsets. Default false.
   */
  committedOnly?: boolean
  onProgress?: (progress: { phase: 'checking' | 'writing'; bytes: number; of: number }) => void
}
export interface ImportSummary {
  partitions: number
  /** Without the records of aborted and open transactions. */
  records: number
  /** False if any record has a new offset. */
  offsetsKept: boolean
}
export interface SnapshotOptions {
  signal?: AbortSignal
  onProgress?: (progress: {
    phase: 'exporting' | 'checking' | 'writing'
    topic: string
    done: number
    of: number
  }) => void
}
export interface RestoreSummary {
  topics: number
  records: number
  groups: number
  /** Topics whose records have new offsets, because the old ones had gaps. The groups' offsets fit the new ones. */
  renumbered: string[]
  /** Only if the saved cluster had lost records to damage: their old offsets. `to` is exclusive, or null if unknown. */
  missing?: { topic: string; partition: number; from: number; to: number | null }[]
  /** Only if saving compacted topics outlasted their `delete.retention.ms`. They may have deleted keys or aborted records. */
  outlasted?: string[]
}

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
  /** As in `ClusterOptions`. */
  wasmUrl?: string | URL
}
export interface RemoteKafka
  extends Kafka, Pick<Cluster, 'fetchBatches' | 'exportTopic' | 'importTopic'>, AsyncDisposable {
  /** Clients of the same cluster with other options, such as another `clientId`. */
  withOptions(options?: KafkaOptions): Kafka
  /** As `cluster.lend`. After `end`, the worker's consumers stay in their groups until their sessions time out. */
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
  /** As `from`. A real Kafka must have version 3.0 or newer. */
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
 * missing are created with the configs of the source. Rejects if a topic is deleted during the copy, on either side.
 *
 * Each record is copied once. If the copy was interrupted, call `mirror` again: it goes on after the last committed
 * record. Of two copies of the same topic the newer one goes on, and the older one rejects. docs/brokers/external.md has the details.
 */
export function mirror(options: MirrorOptions): Promise<{ records: number }>

export interface MigrateOptions {
  /** A cluster of tabmq, what `connectKafka` returns, a snapshot, or in Node the path of a data folder or a snapshot. */
  from: Cluster | Kafka | Uint8Array | string
  /** A cluster, what `connectKafka` returns, in Node RabbitMQ's `amqp://` or `amqps://` URL, or a list with one of each. */
  to: Cluster | Kafka | string | (Cluster | Kafka | string)[]
  /** Default: all but the internal ones. */
  topics?: string[]
  /** Default: all that have offsets in these topics. */
  groups?: string[]
  /** Whether the queues move. Default true, unless `topics` names some topics and there is no RabbitMQ target. */
  queues?: boolean
  /** Of new topics. Default: 3, or the number of the target's brokers if that is less, or what its policy demands. */
  replicationFactor?: number
  /** Only makes the plan, and writes nothing. Conflicts and missing permissions are then reported, not thrown. */
  dryRun?: boolean
  /** Goes on although some messages, offsets or configs can't move. The plan lists them in `leftOut`. */
  allowLoss?: boolean
  /** The certificate of a private CA, in PEM format, for a RabbitMQ target. For Kafka, pass it to `connectKafka`. */
  ca?: string
  /** The address of RabbitMQ's management API, such as `http://rabbit.example.com:15672`, or `none`. */
  managementUrl?: string
  /** That of a running source, with its login. With it, transient messages and non-durable queues move to RabbitMQ, or are counted for Kafka. */
  sourceManagementUrl?: string
  /** Called before the first write, which waits for a promise that it returns. If it throws, nothing is written. */
  onPlan?: (plan: MigrationPlan) => unknown
  /** `done` and `of` count offsets for `topics`, groups for `groups`, and messages or journal records for `queues`. */
  onProgress?: (progress: {
    phase: 'opening' | 'copying' | 'verifying'
    step: 'source' | 'topics' | 'queues' | 'groups'
    name?: string
    done: number
    of: number
  }) => void
  /** Called with each warning that arises after the plan. The report lists them, too. */
  onWarning?: (text: string) => void
  /** Ends the migration; `migrate` then rejects with the signal's reason. Call it again to resume. */
  signal?: AbortSignal
}
export interface MigrationItem {
  /** Such as `topic`, `group`, `share group`, `journal`, `queue` or `exchange`. */
  kind: string
  name: string
  /** `reuse`: the target has it already, without data. `resume`: an earlier run began it. `none`: nothing is left to do. */
  action: 'create' | 'reuse' | 'resume' | 'none'
  /** By plural noun, such as `{ partitions: 3, records: 1200 }`. A topic's `records` is an upper bound. */
  counts: Record<string, number>
}
export interface MigrationConflict {
  kind: string
  name: string
  /** What is in the way, and how to resolve it. */
  text: string
}
/** On Kafka, the ACL to add. On RabbitMQ, the operation is `configure`, `write` or `read`. */
export interface MissingPermission {
  on: 'source' | 'kafka' | 'rabbitmq'
  /** As `kafka-acls.sh` spells it, such as `Write` or `DescribeConfigs`. */
  operation: string
  /** On Kafka: `Topic`, `Group`, `TransactionalId` or `Cluster`. */
  resourceType: string
  name: string
}
export interface MigrationOmission {
  kind: string
  name: string
  text: string
  /** If true, the migration needs `allowLoss`. */
  losesMessages: boolean
}
export interface MigrationPlan {
  /** A description of the source. */
  source: string
  /** That of new topics. Undefined without a Kafka target. */
  replicationFactor: number | undefined
  items: MigrationItem[]
  conflicts: MigrationConflict[]
  missingPermissions: MissingPermission[]
  /** What does not move. */
  leftOut: MigrationOmission[]
  warnings: string[]
  /** False if there is a conflict, a missing permission, or a loss of messages without `allowLoss`. */
  canRun: boolean
}
export interface MigrationCounts {
  /** Records of topics. */
  records: number
  /** Messages that were published to RabbitMQ. */
  messages: number
  /** Groups whose offsets were set. */
  groups: number
}
export interface MigrationReport extends MigrationPlan {
  /** What this call has written. */
  copied: MigrationCounts
  /** True if a running source was still in use, so the target may lack its latest changes. The warnings name them. */
  needsAnotherRun: boolean
}
/**
 * Moves topics, committed offsets and queues to Apache Kafka, RabbitMQ or another tabmq cluster, and verifies them.
 * It never changes the source's data or overwrites the target's. Call it again to resume, or to copy what is new.
 *
 * If the plan can't run, it writes nothing, and rejects with a KafkaJSNonRetriableError that has the `plan` as a
 * property. docs/operate/migrate.md has the details.
 */
export function migrate(options: MigrateOptions): Promise<MigrationReport>

/** Call this in a dedicated, shared or service worker, with the port from `cluster.lend()`. */
export function clientOf(port: Port): Promise<{ kafka(options?: KafkaOptions): Kafka }>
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
/**
 * Checks files like `importTopic`, without creating anything. TabmqFileError names the file and the position of the
 * first error. A cluster must have been opened before.
 */
export function checkTopicFiles(
  files: TopicFiles,
  options?: Pick<ImportOptions, 'signal' | 'onProgress'>,
): Promise<{ partitions: number; records: number }>

/**
 * Writes everything that is readable of a stored cluster into a snapshot for `restore`, and lists what is missing. The
 * cluster must not be open. Its data is not changed.
 */
export function salvage(options?: SalvageOptions & { write?: undefined }): Promise<SalvageReport & { file: Uint8Array }>
export function salvage(options: SalvageOptions): Promise<SalvageReport>

export interface SalvageOptions {
  /** In a browser: the cluster's name. Default `'default'`. */
  name?: string
  /** In Node: the cluster's folder. */
  dataDir?: string
  /** Gets the .zip piece by piece, so that it need not fit into memory. A promise that it returns is awaited. */
  write?: (bytes: Uint8Array) => unknown
  /** `bytes`: the size of the .zip so far. */
  onProgress?: (progress: { topic: string; bytes: number }) => void
  signal?: AbortSignal
  /** As for `createCluster`. */
  wasmUrl?: string | URL
}

export interface SalvageReport {
  /** The snapshot, unless `write` has got it. */
  file?: Uint8Array
  /** True if `missing` and `warnings` are empty. */
  complete: boolean
  topics: number
  records: number
  groups: number
  /** The offsets that no replica has. `to` is exclusive, and null if the end of the log is lost. */
  missing: { topic: string; partition: number; from: string; to: string | null }[]
  /** What else is lost or uncertain, such as a topic's name. */
  warnings: Coded[]
}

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
  producer(options?: ProducerOptions): Producer
  consumer<T = any>(options: ConsumerOptions<T> & { decode: 'json' }): Consumer<T>
  consumer<T = Value>(options: ConsumerOptions<T>): Consumer<T>
  shareConsumer<T = any>(options: ShareConsumerOptions<T> & { decode: 'json' }): ShareConsumer<T>
  shareConsumer<T = Value>(options: ShareConsumerOptions<T>): ShareConsumer<T>
  /** Not in kafkajs. Reads a topic from its beginning, and keeps the latest value of each key. See docs/browser/frameworks.md. */
  table<T = any>(options: TableOptions<T> & { decode: 'json' }): Table<T>
  table<T = Value>(options: TableOptions<T>): Table<T>
  /**
   * The clients' logger. At `logLevel.DEBUG`, it logs the API, version, correlation id and size of every request and
   * response.
   */
  logger(): Logger
}

export interface TableOptions<T = Value> {
  /** It must exist. With `cleanup.policy=compact` the brokers keep the latest value of each key, however old. */
  topic: string
  /** A record that can't be decoded is logged and skipped. */
  decode?: Decode<T>
  /** Closes the table. */
  signal?: AbortSignal
}
/** The state of a table at one moment. It never changes. */
export interface TableSnapshot<T = Value> {
  /** The latest value by key, as UTF-8 text. A value of null deletes its key. Empty until `isReady`. */
  readonly rows: ReadonlyMap<string, T>
  /** True when the table has read what the topic had at the start, up to the first open transaction. */
  readonly isReady: boolean
  /** Why the table has stopped by itself; null if it has not. */
  readonly error: Error | null
}
/** A store for Svelte (`$table.rows`) and React (`useSyncExternalStore(table.subscribe, table.getSnapshot)`). */
export interface Table<T = Value> extends AsyncDisposable {
  /** Resolves when `isReady` becomes true. Rejects if the table stops before that. */
  readonly ready: Promise<void>
  /** Returns the same object until the table changes. */
  getSnapshot: () => TableSnapshot<T>
  /** Calls the listener at once, and after changes. Returns a function that removes the listener. */
  subscribe: (listener: (snapshot: TableSnapshot<T>) => void) => () => void
  /** Stops reading. The rows stay as they are. */
  close(): Promise<void>
}

export type Bytes = string | Uint8Array | null
export interface Message {
  key?: Bytes
  value: Bytes
  headers?: Record<string, Bytes | Bytes[] | undefined>
  partition?: number
  /** Ms since the Unix epoch; a fraction is dropped. null and '' mean now. */
  timestamp?: string | number | null
}
type BytesInput = Bytes | ArrayBufferLike | ArrayBufferView
type HeaderInput = BytesInput | BytesInput[] | undefined
/** What `send` takes besides a `Message`: any buffer or view as bytes, and a Map, Headers or pairs as headers. */
export interface MessageInput extends Omit<Message, 'key' | 'value' | 'headers'> {
  key?: BytesInput
  value: BytesInput
  headers?: Record<string, HeaderInput> | Iterable<readonly [string, HeaderInput]>
}
/** One of `CompressionTypes`. */
export type CompressionType = 0 | 1 | 2 | 3 | 4
export interface SendOptions {
  /** -1 (all, the default), 0 or 1. */
  acks?: number
  timeout?: number
  compression?: CompressionType
  signal?: AbortSignal
}
export interface ProducerRecord<M = Message> extends SendOptions {
  topic: string
  messages: M[]
}
export interface ProducerBatch<M = Message> extends SendOptions {
  topicMessages?: { topic: string; messages: M[] }[]
}
export interface RecordMetadata {
  topicName: string
  partition: number
  errorCode: number
  baseOffset?: string
  logAppendTime?: string
  /** The partition's first offset. */
  logStartOffset?: string
}

export interface PartitionerArgs {
  topic: string
  partitionMetadata: PartitionMetadata[]
  message: Message
}
export type CreatePartitioner = () => (args: PartitionerArgs) => number

export interface ProducerOptions {
  /** True (default): retries cause no duplicates. */
  idempotent?: boolean
  createPartitioner?: CreatePartitioner
  /** How long a batch waits for more records, in ms. */
  linger?: number
  /** Maximum size of a batch in bytes. Default 1 MiB, the default of the topic config `max.message.bytes`. */
  batchSize?: number
  /** Maximum time from `send` to the acknowledgement, in ms. */
  deliveryTimeout?: number
  maxInFlightRequests?: number
  /**
   * True (default): sending to a topic that does not exist creates it. False: the send fails with
   * UNKNOWN_TOPIC_OR_PARTITION if the topic is still missing after five seconds.
   */
  allowAutoTopicCreation?: boolean
  /**
   * For `transaction()`. One producer has it at a time: a newer one with the same id ends the transaction of the older
   * one, whose calls then fail with PRODUCER_FENCED or INVALID_PRODUCER_EPOCH.
   */
  transactionalId?: string
  /** The brokers abort a transaction that is open for longer, and fence its producer. In ms; default 60 s. */
  transactionTimeout?: number
}
/**
 * Its records become visible to consumers together, on `commit`, or never. Its offsets are committed with them, so a
 * program that reads, transforms and writes does each step exactly once.
 */
export interface Transaction {
  send(record: ProducerRecord<MessageInput>): Promise<RecordMetadata[]>
  sendBatch(batch: ProducerBatch<MessageInput>): Promise<RecordMetadata[]>
  /**
   * `offset`: the next one to read, as in `commitOffsets`. Pass the `consumer` that has read the records: if it has
   * lost their partition since, the call fails with ILLEGAL_GENERATION or UNKNOWN_MEMBER_ID, and the transaction can
   * only be aborted (KIP-447). With kafkajs's `consumerGroupId` nobody checks that, and two members with different
   * transactional ids may both commit a result for one record.
   */
  sendOffsets(
    offsets: (
      { consumer: Consumer<unknown>; consumerGroupId?: never } | { consumer?: never; consumerGroupId: string }
    ) & {
      topics: { topic: string; partitions: { partition: number; offset: string | number | bigint }[] }[]
    },
  ): Promise<void>
  /**
   * Waits for all earlier calls, and fails if one of them has failed. After a failure, call `abort`. If the producer is
   * fenced, that fails too: the brokers have aborted the transaction already, and you need a new producer. A commit
   * that has timed out may still succeed: call it again to find out.
   */
  commit(): Promise<void>
  abort(): Promise<void>
  /** False after `commit` or `abort`. */
  isActive(): boolean
}
export interface Producer extends AsyncDisposable {
  readonly events: ProducerEvents
  on: ListenTo<ProducerEventPayloads>
  logger(): Logger
  isIdempotent(): boolean
  /** Needed only after `disconnect`. */
  connect(): Promise<void>
  send(record: ProducerRecord<MessageInput>): Promise<RecordMetadata[]>
  sendBatch(batch: ProducerBatch<MessageInput>): Promise<RecordMetadata[]>
  /**
   * Begins a transaction. The producer needs a `transactionalId` and has one transaction at a time. `send` of the
   * producer itself belongs to none.
   */
  transaction(): Promise<Transaction>
  /**
   * The batch that has waited longest for its acknowledgement: `ms` since it was sent, and Kafka's name of the last
   * attempt's error. null if no batch is waiting. Not in kafkajs.
   */
  waiting(): { topic: string; partition: number | null; ms: number; error: string | null } | null
  /**
   * Waits until all sends have ended. With `force` (not in kafkajs) pending sends fail at once; the brokers may or may
   * not have their records.
   */
  disconnect(how?: { force?: boolean }): Promise<void>
}

export interface Assigner {
  /** The name in the group protocol. All members of a group need a name in common. */
  name: string
  version?: number
  /** Called in the member that is the group's leader. */
  assign(group: {
    members: { memberId: string; memberMetadata: Value }[]
    topics: string[]
  }): Promise<{ memberId: string; memberAssignment: Uint8Array }[]>
  /** This member's metadata for the leader. Encode it with `AssignerProtocol.MemberMetadata`. */
  protocol(subscription: { topics: string[] }): { name: string; metadata: Uint8Array }
}
/** `cluster.findTopicPartitionMetadata(topic)` returns the partitions of a subscribed topic. */
export type PartitionAssigner = (parts: {
  cluster: { findTopicPartitionMetadata(topic: string): PartitionMetadata[] }
  groupId: string
  logger: Logger
}) => Assigner
/**
 * What a program gets as the value of a record: 'json' for its parsed JSON, or the result of a function. A value of
 * null stays null.
 */
export type Decode<T> = 'json' | ((value: Value, message: KafkaMessage) => T)
export interface ConsumerOptions<T = Value> {
  /** The consumer group. Leave it out to read `topic` without a group. */
  groupId?: string
  /**
   * Makes the consumer a static member (`group.instance.id`, KIP-345). After it stops, or its page is reloaded, the group
   * keeps its partitions until its session ends. The next consumer with this id gets them without a rebalance. 1 to 249
   * letters, digits, dots, dashes or underscores. Not in kafkajs.
   */
  groupInstanceId?: string
  /**
   * For reading without a group, for example in a live view: this consumer reads all partitions of the topic and
   * commits no offsets. `run` resolves when the start offsets are known.
   */
  topic?: string
  /**
   * Where a consumer without a group begins:
   * - 'latest' (default): with the next record to be produced;
   * - 'earliest': with the first record;
   * - a Date: with the first record of that time or later;
   * - an offset, as a text or number: with this record of each partition;
   * - a list: with these records. Partitions that are not in the list are read from their first record.
   *
   * 'beginning' and 'end' mean the same as 'earliest' and 'latest'. Each `run` and each loop begins there.
   */
  from?:
    | 'earliest'
    | 'latest'
    | 'beginning'
    | 'end'
    | Date
    | string
    | number
    | { partition: number; offset: string | number }[]
  /**
   * How the group's leader assigns the partitions, in order of preference: 'range', 'roundrobin', 'RoundRobinAssigner'
   * (kafkajs's name for 'roundrobin'), or a custom assigner. Default: these three, in this order. With
   * 'cooperative-sticky' alone, a rebalance stops only the partitions that move (KIP-429).
   */
  partitionAssigners?: (string | PartitionAssigner)[]
  /**
   * How members share the partitions. 'classic' (default): when the group changes, all members stop, and one of them
   * assigns the partitions. 'consumer' (KIP-848): the coordinator assigns them, and moves single partitions while the
   * others are read on. Members of both kinds can be in one group.
   */
  groupProtocol?: 'classic' | 'consumer'
  /**
   * The coordinator's assignor, with groupProtocol 'consumer'. Default: the one that most members want, or 'uniform'.
   */
  remoteAssignor?: 'uniform' | 'range'
  /** With groupProtocol 'consumer' the group's config `consumer.session.timeout.ms` counts. */
  sessionTimeout?: number
  rebalanceTimeout?: number
  /**
   * Maximum time in ms that a handler may take without finishing a record, resolving an offset or calling `heartbeat`.
   * After that the member leaves its group, and rejoins when the handler is done. As in the Java client, it is also how
   * long a rebalance waits for this member. Default: rebalanceTimeout.
   */
  maxPollInterval?: number
  /** Maximum number of records that a handler gets at once. Default: all fetched records of a partition. */
  maxPollRecords?: number
  /** In ms. Default: 1000, or a third of a `sessionTimeout` that is no longer than that. */
  heartbeatInterval?: number
  minBytes?: number
  maxBytes?: number
  maxBytesPerPartition?: number
  maxWaitTimeInMs?: number
  /** False (default): leaves out the records of transactions that are open or aborted. */
  readUncommitted?: boolean
  /** Kafka's name for the same choice. It overrides kafkajs's `readUncommitted`. */
  isolationLevel?: 'read_committed' | 'read_uncommitted'
  /** True (default): subscribing to a topic that does not exist creates it. */
  allowAutoTopicCreation?: boolean
  /**
   * Decodes `message.value`. Not in kafkajs.
   *
   * ```ts
   * const consumer = kafka.consumer<Order>({ groupId: 'billing', decode: 'json' })
   * ```
   *
   * A record that can't be decoded has failed for good: see `onFailure`.
   */
  decode?: Decode<T>
  /** How often a handler that fails gets its record again, and when. Overrides the option of `kafka()`. */
  retry?: RetryOptions
  /**
   * What happens to a record after its last retry; or at once if it can't be decoded, or if the handler has thrown a
   * `RejectError`. Not in kafkajs.
   * - 'retry' (default): the consumer crashes and restarts, so no record is passed over. See `Consumer.run`.
   * - 'skip': the consumer goes on with the next record.
   * - 'deadLetter': the same, after a copy of the record was written to `deadLetterTopic`.
   *
   * The last two log a warning and emit RECORD_FAILED. When `eachBatch` fails, it gets the same records again one by
   * one, so that only those that fail are given up. An exception in a `for await` loop ends the loop: there,
   * `onFailure` is only for records that can't be decoded.
   */
  onFailure?: 'retry' | 'skip' | 'deadLetter'
  /**
   * Gets the dead letters. Default: `dlq.` and the name of the record's topic. If it is missing, it is created with
   * unlimited retention. A dead letter has the key, value and headers of its record, and says why in the headers
   * `__dlq.errors.topic`, `.partition`, `.offset`, `.group`, `.delivery.count` and `.message`. After a crash or a
   * rebalance it may be there twice.
   */
  deadLetterTopic?: string
  /**
   * Disconnects the consumer when it is aborted. A pending `run`, or the next step of a `for await` loop, then rejects
   * with the signal's reason.
   */
  signal?: AbortSignal
}
/** Bytes that convert to text like a Buffer. */
export class Value extends Uint8Array {
  /** `encoding` as for Node's Buffer: 'utf8' (default), 'hex', 'base64', 'latin1'. */
  toString(encoding?: string): string
  /** The bytes decoded as UTF-8. Invalid bytes become U+FFFD. */
  text(): string
  /** The text parsed as JSON. */
  json(): any
  /** The text. */
  toJSON(): string
}
/**
 * Keys, values and headers are views of their batch's memory, like kafkajs's Buffers. Use `slice()` before you store
 * one for long or send it to a worker or database, which would otherwise copy the whole batch.
 */
export interface KafkaMessage<T = Value> {
  key: Value | null
  /** null deletes the key in a compacted topic. */
  value: T | null
  timestamp: string
  offset: string
  headers: Record<string, Value | Value[] | undefined>
  /** Always 2: the record format. */
  magicByte: number
  /** Always 0, because Kafka has no attributes for records. */
  attributes: number
  isControlRecord: boolean
}
export interface EachMessagePayload<T = Value> {
  topic: string
  partition: number
  message: KafkaMessage<T>
  heartbeat(): Promise<void>
  pause(): () => void
}
export interface Batch<T = Value> {
  topic: string
  partition: number
  highWatermark: string
  messages: KafkaMessage<T>[]
  /** Without `decode`. */
  rawMessages: KafkaMessage[]
  messagesWithinOffset: KafkaMessage<T>[]
  fetchedOffset: string
  isEmpty(): boolean
  isEmptyIncludingFiltered(): boolean
  firstOffset(): string | null
  lastOffset(): string
  /** Number of committed records after the last one of the batch, at the time of the fetch. */
  offsetLag(): string
  /** Number of committed records after the first one of the batch, at the time of the fetch. */
  offsetLagLow(): string
}
export interface OffsetsByTopicPartition {
  topics: { topic: string; partitions: { partition: number; offset: string }[] }[]
}
export interface EachBatchPayload<T = Value> {
  batch: Batch<T>
  /**
   * Marks the record at this offset and all earlier ones as processed. An offset beyond the batch means its last
   * record.
   */
  resolveOffset(offset: string | number): void
  /** Rejects with REBALANCE_IN_PROGRESS if the partition was revoked. Another member then gets the batch. */
  heartbeat(): Promise<void>
  pause(): () => void
  /**
   * Commits these offsets (the next ones to read). Without them it commits the resolved offsets, if interval or
   * threshold is reached.
   */
  commitOffsetsIfNecessary(offsets?: OffsetsByTopicPartition): Promise<void>
  /** The offsets that are resolved but not committed. */
  uncommittedOffsets(): OffsetsByTopicPartition
  isRunning(): boolean
  /** True if the rest of the batch should be skipped, because of a `seek` or because the partition was revoked. */
  isStale(): boolean
}
export interface RunOptions<T = Value> {
  /**
   * Default true. Commits each partition up to the first record that is not processed yet (eachBatch: not resolved
   * yet).
   */
  autoCommit?: boolean
  /** Maximum time in ms from the processing of a record to its commit; default 100. */
  autoCommitInterval?: number
  /** Commits as soon as this many processed records are not committed. */
  autoCommitThreshold?: number
  partitionsConsumedConcurrently?: number
  /** True (default): the whole batch counts as resolved when eachBatch has ended. */
  eachBatchAutoResolve?: boolean
  eachMessage?: (payload: EachMessagePayload<T>) => Promise<void>
  eachBatch?: (payload: EachBatchPayload<T>) => Promise<void>
}
export interface TopicPartitionOffset {
  topic: string
  partition: number
  offset: string
  metadata?: string
}
/**
 * In a `for await` loop, a record counts as processed when the loop asks for the next one. `break`, `return` and
 * exceptions leave the group; the current record and those after it will be delivered again. You can start another loop
 * later.
 */
export interface Consumer<T = Value> extends AsyncDisposable, AsyncIterable<EachMessagePayload<T>> {
  readonly events: ConsumerEvents
  on: ListenTo<ConsumerEventPayloads>
  logger(): Logger
  /** Only emits CONNECT. Connections are opened when they are needed. */
  connect(): Promise<void>
  /**
   * A regular expression stands for the topics that match it now, without internal topics. Not allowed while the
   * consumer runs.
   */
  subscribe(subscription: {
    topics?: (string | RegExp)[]
    topic?: string | RegExp
    fromBeginning?: boolean
  }): Promise<void>
  /**
   * Resolves with the first assignment. Rejects if the group refuses this consumer (KafkaJSProtocolError, for example
   * INCONSISTENT_GROUP_PROTOCOL), or if there is no assignment within rebalanceTimeout + requestTimeout
   * (KafkaJSTimeout).
   *
   * If a handler fails, it gets the same record again after a pause. After `retry.retries` failed retries the consumer
   * leaves its group, emits CRASH and restarts. It does not restart after a ReferenceError, RangeError,
   * SyntaxError or an error with `retriable: false`. With the option `onFailure` it gives the record up instead.
   */
  run(options: RunOptions<T>): Promise<void>
  pause(topics: { topic: string; partitions?: number[] }[]): void
  resume(topics: { topic: string; partitions?: number[] }[]): void
  /** The assigned partitions that are paused. */
  paused(): { topic: string; partitions: number[] }[]
  /**
   * Continues to read at an offset ('-1' the end, '-2' the start), which becomes the group's next commit. Also works
   * for a partition that is assigned later. The rest of a batch that a handler is processing becomes stale.
   */
  seek(to: { topic: string; partition: number; offset: string | number }): void
  /** Each offset is that of the next record to read. */
  commitOffsets(offsets: TopicPartitionOffset[]): Promise<void>
  describeGroup(): Promise<GroupDescription>
  /**
   * Waits up to requestTimeout for handlers to finish their current records, then leaves the group. You can call `run`
   * again. A handler or a loop may await it: then it resolves at once, and the consumer stops
   * when that record is finished. In Firefox and Safari such a call can take requestTimeout.
   */
  stop(): Promise<void>
  /**
   * Like `stop`. Both cancel a pending `connect`, `subscribe` or `run`. You can connect, subscribe and run the consumer
   * again, so use the option `signal` if your code awaits anything else before it calls `run`.
   */
  disconnect(): Promise<void>
}

export interface ShareConsumerOptions<T = Value> {
  /** The share group. A group of ordinary consumers can't have the same name. */
  groupId: string
  /**
   * How many records this consumer reserves at once, of each broker. Default: as many as the program works on, and up
   * to 2,000 while it is fast. As in Kafka, a reserved record counts as delivered even if the consumer stops before the
   * program has seen it; after five deliveries it is given up.
   */
  maxRecords?: number
  maxWaitTimeInMs?: number
  /** True (default): subscribing to a topic that does not exist creates it. */
  allowAutoTopicCreation?: boolean
  /** Decodes `message.value`. A record that can't be decoded is rejected. */
  decode?: Decode<T>
  /** Has no effect, and gives a warning: the group's `share.delivery.count.limit` limits the deliveries. */
  retry?: RetryOptions
  /** As in `ConsumerOptions`. */
  signal?: AbortSignal
}
export interface ShareRecord<T = Value> {
  topic: string
  partition: number
  message: KafkaMessage<T>
  /** 1 for the first delivery. The broker gives a record up after `group.share.delivery.count.limit` deliveries. */
  deliveryCount: number
}
export interface ShareMessagePayload<T = Value> extends ShareRecord<T> {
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
   * Resolving accepts the record. An exception releases it, and a `RejectError` rejects it. `release` and `reject` come
   * first, if the handler has called one. The record is locked for this consumer until then, however long it takes.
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
   * A partition that is added to a topic later is always read from its beginning.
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
   * - 'renew': this consumer keeps it for another `share.record.lock.duration.ms`, which is 30 s by default. After that time
   *   another member gets the record.
   *
   * Resolves when the broker has stored it. Rejects if the lock was lost: then the record may be delivered again.
   */
  acknowledge(message: KafkaMessage<T>, type: 'accept' | 'release' | 'reject' | 'renew'): Promise<void>
  /**
   * Waits up to requestTimeout for the running handlers, acknowledges their records, releases all others, and leaves
   * the group. You can call `run` again. A handler or the body of a loop may await it. Then it resolves at once: the
   * consumer stops when the handler or the body has ended, and then emits STOP. In Firefox and Safari such a call can take
   * requestTimeout.
   */
  stop(): Promise<void>
  /** Like `stop`. */
  disconnect(): Promise<void>
}

export interface AdminOptions {
  timeout?: number
  /** Ends the wait of all calls, which then reject with its reason. Calls with a signal of their own use that one. */
  signal?: AbortSignal
}
export interface TopicSpec {
  topic: string
  numPartitions?: number
  replicationFactor?: number
  /** The brokers of each partition, preferred leader first. Replaces `numPartitions` and `replicationFactor`. */
  replicaAssignment?: { partition: number; replicas: number[] }[]
  configEntries?: { name: string; value: string }[]
}
export interface PartitionMetadata {
  partitionErrorCode: number
  partitionId: number
  leader: number
  replicas: number[]
  isr: number[]
  offlineReplicas?: number[]
}
export interface TopicDescription {
  name: string
  /** A topic that is deleted and created again gets another id. */
  topicId: string
  internal: boolean
  partitions: (PartitionMetadata & { leaderEpoch: number })[]
}
export interface MemberDescription {
  memberId: string
  clientId: string
  clientHost: string
  groupInstanceId: string | null
  /**
   * The metadata that the member sent to the group's leader. For consumers, `AssignerProtocol.MemberMetadata` decodes
   * it, and `topics` has the subscribed topics.
   */
  memberMetadata: Value
  /**
   * The assignment that the leader sent to the member. For consumers, `AssignerProtocol.MemberAssignment` decodes it,
   * and `assignment` has the partitions.
   */
  memberAssignment: Value
  topics: string[]
  assignment: Record<string, number[]>
  /** Not in kafkajs. The assignment epoch that the member has reached; null in a classic group. */
  memberEpoch: number | null
  /**
   * Not in kafkajs. The partitions that a member of a consumer group will have when the members before it have given
   * them up; null in other groups.
   */
  targetAssignment: Record<string, number[]> | null
}
export interface GroupDescription {
  errorCode: number
  groupId: string
  protocolType: string
  /** The assignor. */
  protocol: string
  state: string
  /** Not in kafkajs. 'consumer' is the protocol of KIP-848, 'share' that of KIP-932. */
  groupType: 'classic' | 'consumer' | 'share'
  /** Not in kafkajs. Rises when members, their topics or the partitions change; null for a classic group. */
  groupEpoch: number | null
  /** Not in kafkajs. The group epoch for which the partitions were last assigned; null for a classic group. */
  assignmentEpoch: number | null
  members: MemberDescription[]
}
export interface TransactionListing {
  transactionalId: string
  producerId: number
  /** 'Empty', 'Ongoing', 'PrepareCommit', 'PrepareAbort', 'CompleteCommit' or 'CompleteAbort'. */
  state: string
}
export interface TransactionDescription extends TransactionListing {
  /** The broker that coordinates it. */
  coordinatorId: number
  producerEpoch: number
  /** The coordinator aborts the transaction after this many ms. */
  transactionTimeoutMs: number
  /** Ms since the Unix epoch; null while none is open. */
  transactionStartTimeMs: number | null
  topics: { topic: string; partitions: number[] }[]
}
/** A producer as the leader of a partition knows it. */
export interface ProducerState {
  producerId: number
  producerEpoch: number
  /** -1 if it has none. */
  lastSequence: number
  /** Ms since the Unix epoch. */
  lastTimestamp: number
  /** Of the coordinator that ended its last transaction in the partition; null if none has. */
  coordinatorEpoch: number | null
  /** The first offset of its open transaction; null if none is open. */
  currentTransactionStartOffset: string | null
}
export interface OngoingReassignment {
  partition: number
  partitionIndex: number
  replicas: number[]
  addingReplicas: number[]
  removingReplicas: number[]
}
export interface ConfigEntry {
  configName: string
  configValue: string | null
  readOnly: boolean
  isDefault: boolean
  isSensitive: boolean
  /**
   * Where the value was set: 1 topic, 2 one broker (dynamic), 3 all brokers (dynamic), 4 start of the broker, 5
   * default, 8 group.
   */
  configSource: number
  /** 1 boolean, 2 string, 3 int, 4 short, 5 long, 6 double, 7 list. */
  configType: number
  /** What the config does, in one English sentence. */
  configDocumentation: string | null
  configSynonyms: { configName: string; configValue: string | null; configSource: number }[]
}
export interface QuorumReplica {
  replicaId: number
  directoryId: string
  logEndOffset: string
  lastFetchTimestamp: number
  lastCaughtUpTimestamp: number
}
export interface Admin extends AsyncDisposable {
  readonly events: AdminEvents
  on: ListenTo<AdminEventPayloads>
  logger(): Logger
  /** Needed only after `disconnect`. */
  connect(): Promise<void>
  disconnect(): Promise<void>
  /**
   * True if all topics were created. False if the others already existed. For any other failure, rejects with
   * KafkaJSAggregateError.
   */
  createTopics(options: {
    topics: TopicSpec[]
    validateOnly?: boolean
    waitForLeaders?: boolean
    timeout?: number
    signal?: AbortSignal
  }): Promise<boolean>
  /**
   * Creates the topics that are missing. Changes the configs of the others to the given ones, and adds partitions. For
   * a difference that it can't change (fewer partitions, other replicas), it rejects with TabmqOptionError, and changes
   * none of them. (New partitions get keys that others had: records of a key are in order only from then on.) Not in
   * kafkajs.
   */
  ensureTopics(options: { topics: TopicSpec[]; signal?: AbortSignal }): Promise<void>
  deleteTopics(options: { topics: string[]; timeout?: number }): Promise<void>
  createPartitions(options: {
    /**
     * `assignments`: the brokers of each new partition, preferred leader first. Without it the controller chooses them.
     */
    topicPartitions: { topic: string; count: number; assignments?: number[][] }[]
    validateOnly?: boolean
    timeout?: number
  }): Promise<boolean>
  listTopics(): Promise<string[]>
  fetchTopicMetadata(options?: {
    topics?: string[]
  }): Promise<{ topics: { name: string; partitions: PartitionMetadata[] }[] }>
  fetchTopicOffsets(topic: string): Promise<{ partition: number; offset: string; high: string; low: string }[]>
  /** Not in kafkajs. As `fetchTopicMetadata`, with topic ids and leader epochs. */
  describeTopics(args?: { topics?: string[] }): Promise<{ topics: TopicDescription[] }>
  /** Not in kafkajs. One offset of each partition, in the order of the partitions. Default: all, at 'highWatermark'. */
  listOffsets(args: {
    topic: string
    partitions?: number[]
    at?: 'logStart' | 'lastStable' | 'highWatermark'
  }): Promise<{ partition: number; offset: string }[]>
  /** Not in kafkajs. The size of each replica on a broker. */
  describeLogDirs(broker: number): Promise<{ replicas: { topic: string; partition: number; bytes: number }[] }>
  /** Deletes the records below each offset (`-1`: all committed records), on every replica. Fails with OFFSET_OUT_OF_RANGE,
   *  or POLICY_VIOLATION for a topic whose cleanup.policy has no `delete`. */
  deleteTopicRecords(args: {
    topic: string
    partitions: { partition: number; offset: string | number }[]
  }): Promise<void>
  /** The first offset of each partition at this time or later. -1 is the end, -2 the start. */
  fetchTopicOffsetsByTimestamp(topic: string, timestamp?: number): Promise<{ partition: number; offset: string }[]>
  fetchOffsets(options: {
    groupId: string
    topics?: string[]
    /** Partitions without a committed offset get their end offset, which is then committed, too. */
    resolveOffsets?: boolean
  }): Promise<{ topic: string; partitions: { partition: number; offset: string; metadata: string | null }[] }[]>
  /** Offsets may be '-1' (the end) and '-2' (the start). */
  setOffsets(options: {
    groupId: string
    topic: string
    partitions: { partition: number; offset: string; metadata?: string | null }[]
  }): Promise<void>
  resetOffsets(options: { groupId: string; topic: string; earliest?: boolean }): Promise<void>
  /**
   * How far a share group is in the partitions that it has begun. `offset` is its first unfinished record, `lag` the
   * number of all unfinished ones; '-1' if a broker older than 4.2 does not know it.
   */
  fetchShareOffsets(options: {
    groupId: string
    topics?: string[]
  }): Promise<{ topic: string; partitions: { partition: number; offset: string; lag: string }[] }[]>
  /**
   * Lets a share group continue at other offsets; '-1' is the end, '-2' the start. Creates the group if it is new.
   * Fails with NON_EMPTY_GROUP while the group has members.
   */
  setShareOffsets(options: {
    groupId: string
    topic: string
    partitions: { partition: number; offset: string }[]
  }): Promise<void>
  /** The group will begin these topics anew. Fails with NON_EMPTY_GROUP while it has members. */
  deleteShareOffsets(options: { groupId: string; topics: string[] }): Promise<void>
  /** Times are in ms since the Unix epoch, offsets are strings. -1 means that the leader does not know the value. */
  describeQuorum(): Promise<{
    leaderId: number
    leaderEpoch: number
    highWatermark: string
    voters: QuorumReplica[]
    observers: QuorumReplica[]
  }>
  /**
   * KIP-853. Rejects with KafkaJSProtocolError: DUPLICATE_VOTER, INVALID_REQUEST, or REQUEST_TIMED_OUT if the node does
   * not catch up in time.
   */
  addRaftVoter(voter: { voterId: number; voterDirectoryId: string; host: string; port: number }): Promise<void>
  /** KIP-853. Rejects with KafkaJSProtocolError: VOTER_NOT_FOUND; INVALID_REQUEST for the last voter. */
  removeRaftVoter(voter: { voterId: number; voterDirectoryId: string }): Promise<void>
  describeCluster(): Promise<{
    brokers: { nodeId: number; host: string; port: number }[]
    controller: number | null
    clusterId: string
  }>
  /** `configSynonyms`: all places where the value is set, each with its `configSource`. The first one is in force. */
  describeConfigs(options: {
    resources: { type: number; name: string; configNames?: string[] }[]
    /** Default true. */
    includeSynonyms?: boolean
  }): Promise<{
    resources: {
      errorCode: number
      errorMessage: string | null
      resourceType: number
      resourceName: string
      configEntries: ConfigEntry[]
    }[]
  }>
  /** Changes the given configs and no others. `value: null` restores the default. */
  alterConfigs(options: {
    resources: { type: number; name: string; configEntries: { name: string; value: string | null }[] }[]
    validateOnly?: boolean
  }): Promise<{
    resources: { errorCode: number; errorMessage: string | null; resourceType: number; resourceName: string }[]
  }>
  /**
   * Moves partitions to other brokers, the preferred leader first. `replicas: null` cancels a move. Resolves when the
   * moves have begun.
   */
  alterPartitionReassignments(options: {
    topics: { topic: string; partitionAssignment: { partition: number; replicas: number[] | null }[] }[]
    timeout?: number
  }): Promise<void>
  /**
   * The reassignments in progress. (kafkajs's types have `topic` and `partitionIndex`, but its code returns `name` and
   * `partition`. This returns all four.)
   */
  listPartitionReassignments(options?: {
    topics?: { topic: string; partitions: number[] }[]
    timeout?: number
  }): Promise<{ topics: { topic: string; name: string; partitions: OngoingReassignment[] }[] }>
  /**
   * Elects leaders: with 'preferred' the preferred replicas; with 'unclean' any live replica for partitions without a
   * leader, which may lose records. Without `topics`, all topics. `errorCode` is Kafka's: 84 (ELECTION_NOT_NEEDED) if
   * the partition has the right leader already.
   */
  electLeaders(options?: {
    electionType?: 'preferred' | 'unclean'
    topics?: { topic: string; partitions: number[] }[]
    timeout?: number
  }): Promise<{
    topics: { topic: string; partitions: { partition: number; errorCode: number; error: string | null }[] }[]
  }>
  /**
   * Unregisters a broker that has left permanently. Its replicas stay assigned to it; use `cluster.decommission` to
   * move them first.
   */
  unregisterBroker(id: number): Promise<void>
  /**
   * The names of the resources of one of `ConfigResourceTypes` (KIP-1142). For groups, these are the ones that have
   * configs, even if nobody has joined them. Not in kafkajs.
   */
  listConfigResources(options: { type: number }): Promise<string[]>
  listGroups(): Promise<{ groups: { groupId: string; protocolType: string }[] }>
  describeGroups(groupIds: string[]): Promise<{ groups: GroupDescription[] }>
  /** Rejects with KafkaJSDeleteGroupsError if some of the groups were not deleted. */
  deleteGroups(groupIds: string[]): Promise<{ groupId: string; errorCode: number }[]>
  /** Lists the transactional ids of producers that match everything given. Not in kafkajs. */
  listTransactions(options?: {
    states?: string[]
    producerIds?: number[]
    /** Only transactions that have been open for longer, in ms. */
    duration?: number
    /** A regular expression for the whole transactional id. */
    transactionalIdPattern?: string
  }): Promise<{ transactions: TransactionListing[] }>
  /** Rejects with TRANSACTIONAL_ID_NOT_FOUND if there is no such id. Not in kafkajs. */
  describeTransactions(transactionalIds: string[]): Promise<{ transactions: TransactionDescription[] }>
  /** The producers that have written to the partitions; without `partitions`, to all of the topic. Not in kafkajs. */
  describeProducers(options: {
    topic: string
    partitions?: number[]
  }): Promise<{ partitions: { partition: number; activeProducers: ProducerState[] }[] }>
  /**
   * Aborts a hanging transaction in one partition: one that blocks `read_committed` consumers there, while its
   * coordinator has ended it or does not know it. `startOffset` is the `currentTransactionStartOffset` of
   * `describeProducers`. Rejects with TabmqOptionError if no transaction begins there. For one that its coordinator has
   * open, use `forceTerminateTransaction`. Not in kafkajs.
   */
  abortTransaction(options: { topic: string; partition: number; startOffset: string | number }): Promise<void>
  /**
   * Aborts the open transaction of a transactional id, if there is one. The producer that has it is fenced: its next
   * call fails. Not in kafkajs.
   */
  forceTerminateTransaction(transactionalId: string): Promise<void>
}

/** The same numbers as in record batches and in kafkajs. */
export const CompressionTypes: { None: 0; GZIP: 1; Snappy: 2; LZ4: 3; ZSTD: 4 }
/** Where a config's value comes from: the numbers of `configSource`. */
export const ConfigSource: {
  UNKNOWN: 0
  TOPIC_CONFIG: 1
  DYNAMIC_BROKER_CONFIG: 2
  DYNAMIC_DEFAULT_BROKER_CONFIG: 3
  STATIC_BROKER_CONFIG: 4
  DEFAULT_CONFIG: 5
  DYNAMIC_BROKER_LOGGER_CONFIG: 6
  GROUP_CONFIG: 8
}
export const ConfigResourceTypes: { UNKNOWN: 0; TOPIC: 2; BROKER: 4; BROKER_LOGGER: 8; GROUP: 32 }
/** Encodes and decodes members' metadata and assignments for custom assigners. */
export const AssignerProtocol: {
  /** The same as `PartitionAssigners.range`. */
  RANGE: 'range'
  /** The same as `PartitionAssigners.roundRobin`. */
  ROUND_ROBIN: 'roundrobin'
  MemberMetadata: {
    encode(metadata: { version: number; topics: string[]; userData?: Uint8Array }): Value
    decode(bytes: Uint8Array): { version: number; topics: string[]; userData: Value }
  }
  MemberAssignment: {
    encode(given: { version: number; assignment: Record<string, number[]>; userData?: Uint8Array }): Value
    decode(bytes: Uint8Array): { version: number; assignment: Record<string, number[]>; userData: Value } | null
  }
}
export const PartitionAssigners: { range: 'range'; roundRobin: 'roundrobin'; cooperativeSticky: 'cooperative-sticky' }
/**
 * With a key, DefaultPartitioner and RoundRobinPartitioner use its murmur2 hash, like the Java client. Without a key,
 * DefaultPartitioner fills a batch before it changes the partition; RoundRobinPartitioner uses the partitions in turn.
 * LegacyPartitioner is the default of kafkajs before 2.0: its hash differs from Java's.
 */
export const Partitioners: {
  DefaultPartitioner: CreatePartitioner
  JavaCompatiblePartitioner: CreatePartitioner
  LegacyPartitioner: CreatePartitioner
  RoundRobinPartitioner: CreatePartitioner
}
/** The partition that the default partitioner chooses for a key. A cluster must have been opened before. */
export function partitionOfKey(key: string | Uint8Array, partitions: number): number
export const logLevel: { NOTHING: 0; ERROR: 1; WARN: 2; INFO: 4; DEBUG: 5 }

/** The base class of the package's errors. */
export class KafkaJSError extends Error {
  /** True if a retry may succeed. */
  readonly retriable: boolean
  /**
   * The error as a code with values. Errors that only a mistake in the program causes may have none.
   *
   * A broker's error has Kafka's name as its code, unless the client can determine the cause, as for `invalidConfig`
   * or `recordTooLarge`. Its `type` is still Kafka's name then. `values` includes `topic` and `partition` where they
   * apply. TabmqSnapshotError has `why` instead.
   */
  readonly coded?: Coded
}
/** The call can't succeed, for example because the cluster is closed. */
export class KafkaJSNonRetriableError extends KafkaJSError {}
/** A broker responded with one of Kafka's error codes. */
export class KafkaJSProtocolError extends KafkaJSError {
  constructor(error: {
    message: string
    type: string
    code: number
    retriable: boolean
    topic?: string
    partition?: number
  })
  readonly type: string
  readonly code: number
  readonly topic?: string
  readonly partition?: number
}
/** The reason why a topic was not created. */
export class KafkaJSCreateTopicError extends KafkaJSProtocolError {}
/** Topics were not created. `type`, `code` and `topic` are those of the first. */
export class KafkaJSAggregateError extends KafkaJSProtocolError {
  constructor(errors: KafkaJSCreateTopicError[])
  readonly errors: KafkaJSCreateTopicError[]
}
/** Groups were not deleted. `type` and `code` are those of the first. */
export class KafkaJSDeleteGroupsError extends KafkaJSProtocolError {
  constructor(groups: { groupId: string; errorCode: number; error: KafkaJSProtocolError }[])
  readonly groups: { groupId: string; errorCode: number; error: KafkaJSProtocolError }[]
}
/** A handler still failed after all retries that `retry` allows. */
export class KafkaJSNumberOfRetriesExceeded extends KafkaJSNonRetriableError {
  readonly originalError: Error
  readonly retryCount: number
  readonly retryTime: number
}
/** A broker or a `tabmq` command is unreachable, or no tab is running the brokers. */
export class KafkaJSConnectionError extends KafkaJSError {
  /** If the cluster wants a login and `sasl` is missing: the mechanisms that it offers. */
  readonly mechanisms?: string[]
}
/** A request got no response in time. It may still have taken effect. */
export class KafkaJSRequestTimeoutError extends KafkaJSError {}
/** A wait timed out, such as the wait for a consumer's assignment or a topic's leaders. */
export class KafkaJSTimeout extends KafkaJSNonRetriableError {}
/** A broker has refused the login, or has failed to prove that it knows the password. */
export class KafkaJSSASLAuthenticationError extends KafkaJSNonRetriableError {}
/**
 * Throw it in a handler for a record that will never succeed. A share consumer rejects the record, and an outbox makes
 * it a dead letter. A consumer does not retry it: see its option `onFailure`.
 */
export class RejectError extends KafkaJSNonRetriableError {}
/** An option is unknown or has an invalid value. */
export class TabmqOptionError extends KafkaJSNonRetriableError {
  readonly option: string
}
/**
 * Another tab has the cluster open and does not share it: one of the two tabs uses 'exclusive', or the browser or the
 * other page does not support sharing.
 */
export class TabmqClusterInUseError extends KafkaJSNonRetriableError {}
/**
 * A snapshot can't be restored: the file is wrong, at `place` of `file` in the .zip; or topics or groups (`names`) are
 * in the way. `why` is the same for all errors of one kind. Nothing was created, unless `why` is 'leftOver': then the
 * restore failed for the reason `detail`, and `names` could not be removed again.
 */
export class TabmqSnapshotError extends KafkaJSNonRetriableError {
  readonly why: string
  readonly file: string
  readonly place: string
  readonly detail: string
  readonly names: string[]
}
/** A file for `importTopic` is invalid from position `byte` on. Nothing was created. */
export class TabmqFileError extends KafkaJSNonRetriableError {
  readonly file: string
  readonly byte: number
}
/** A cluster, a broker or the queue server did not start. */
export class TabmqStartError extends KafkaJSNonRetriableError {}
/** A TCP port can't be opened. `code` is Node's: 'EADDRINUSE' if another program has the port. */
export class TabmqListenError extends KafkaJSNonRetriableError {
  readonly host: string
  readonly port: number
  readonly code: string | undefined
}
/**
 * The browser deleted the cluster's data while it was open, because the site data was cleared or a script asked it to. The cluster is then
 * closed, and this error is the reason of `closed` and of later calls.
 */
export class TabmqStorageDeletedError extends KafkaJSNonRetriableError {}
/** Converts an error to a plain object, which `postMessage` passes on with all its fields. */
export function flattened(error: unknown): { name: string; message: string }
/** Restores an error of the package, with its class, from the result of `flattened`. */
export function restored(plain: { name: string; message: string }): KafkaJSError
/** Returns an error as it is, and makes one of the package's errors of any other reason of a rejection. */
export function typed(failure: unknown): Error
