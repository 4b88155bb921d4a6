// A cluster, and the functions that open one.
import type { ClusterEvent, Coded, Loss } from '../events.js'
import type { AclEntry, TopicSpec } from './admin.js'
import type { FetchBatchesOptions, FetchedBatches } from './batches.js'
import type { AdvanceOptions, Fault, InjectedFault, LinkFaults } from './faults.js'
import type {
  ExportOptions,
  ImportOptions,
  ImportSummary,
  RestoreOptions,
  RestoreSummary,
  SnapshotOptions,
  TopicFiles,
} from './files.js'
import type { Kafka, KafkaOptions } from './kafka.js'
import type { Addresses, ListenOptions } from './listen.js'
import type { Upstream, UpstreamOptions } from './outbox.js'
import type { Port } from './port.js'
import type { DrainedOptions, WaitForOptions, WaitResult } from './waits.js'

/** The rules of a cluster, which are stored with its data. */
export interface ClusterSettings {
  /** The profile 'test' is not stored, so it doesn't show here. */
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
   * 'kafka' (default): Kafka's timeouts. 'lab': short timeouts, so that people can watch sessions end and leaders
   * change. Without it, an existing cluster keeps its profile.
   *
   * 'test': Kafka's timeouts, but clients with their default settings join, rebalance and stop sooner. It is not
   * stored, so pass it at each start. See docs/node/test-profile.md.
   */
  profile?: 'lab' | 'kafka' | 'test'
  /**
   * The version of Kafka whose defaults the brokers have, such as '3' or '3.9.1'; default '4'. It is not stored, so
   * pass it at each start. See docs/node/versions.md.
   */
  kafkaVersion?: string | number
  /** The same for the version of RabbitMQ that the queue server follows, such as '3' or '3.13.7'; default '4'. */
  rabbitmqVersion?: string | number
  /**
   * In a browser 'indexeddb' is the default; in Node there is only 'memory'. With 'memory' the data is gone when the
   * cluster is closed. A broker that was killed or stopped still has it when it starts again.
   */
  storage?: 'indexeddb' | 'memory'
  /**
   * Broker configs, with Kafka's names. As in Kafka, a new topic has one replica, and can't be used while that broker
   * is down: `{ 'default.replication.factor': 3 }` gives it three. A stored cluster deletes no record and no offset by
   * age unless you set a retention. In memory, Kafka's seven days apply.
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
   * 'users:3:compact'. A topic that exists, or that a client has had created again, gets the named configs. An
   * outbox's topic gets no retention, and stays compacted. The numbers are minimums: a topic gets the partitions that
   * it lacks, or a warning where `admin.ensureTopics` would refuse them. The call rejects if a topic has too few
   * replicas, or others than `replicaAssignment` names.
   */
  topics?: (string | TopicSpec)[]
  /**
   * ACLs that are there from the start, and again after `reset`, as for `admin.createAcls`. They need the config
   * `authorizer.class.name`, and apply to clients that connect over TCP. A stored cluster also keeps those that it has.
   */
  acls?: AclEntry[]
  /**
   * The cluster's id, 1 to 64 ASCII characters without spaces; by default a random one. A stored cluster with another
   * id is refused.
   */
  clusterId?: string
  /** Node only: keeps the data in this folder, which one process can have open. See docs/operate/data.md. */
  dataDir?: string
  /** For a cluster in memory: a broker that stores so many bytes refuses records. From 1 MiB to 3 GiB. */
  memoryBytes?: number
  /**
   * For a program that opens the clusters of other programs: a profile and configs that count only if the cluster has
   * no stored settings, because it is new or its release stored none. With `store: false` they count until it is
   * closed, or until a tab with its own `profile` or `config` opens it.
   */
  defaults?: Pick<ClusterOptions, 'profile' | 'config'> & { store?: boolean }
  /**
   * What happens if several tabs open the cluster.
   *
   * 'shared' (default): all tabs use the same brokers. The first tab is the owner: the brokers are its workers. A tab
   * that names another `profile`, `config` or version takes over to apply it. If the owner closes, crashes or stops
   * responding, another tab becomes the owner and starts the brokers from storage. Producers and consumers in all tabs
   * reconnect and continue.
   *
   * 'exclusive': only one tab can open the cluster. The others get a TabmqClusterInUseError.
   *
   * Clusters in memory always belong to one tab or process. Browsers without SharedWorker treat 'shared' as
   * 'exclusive'.
   *
   * In either case, a tab with a newer tabmq takes over from older tabs. They close with a TabmqClusterInUseError whose
   * `coded.code` is 'siteUpdated'.
   */
  tabs?: 'shared' | 'exclusive'
  /**
   * For a tab that does not share (`tabs: 'exclusive'`, or no SharedWorker). True: `createCluster` waits until the
   * other tab has closed the cluster, or until `signal` ends the wait. Default false: it rejects with
   * TabmqClusterInUseError.
   */
  wait?: boolean
  /** True: this tab becomes the owner, as with `cluster.takeOver()`, unless a newer tab is open. Default false. */
  takeOver?: boolean
  /** Closes the cluster, while it opens or later. `AbortSignal.timeout()` limits only the time for opening. */
  signal?: AbortSignal
  /**
   * The URL of tabmq_bg.wasm, in Node also its path. Needed only if the bundler did not copy the file: see
   * docs/browser/frameworks.md.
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
  /** While its storage is full, fails or does not answer, a sentence that says why. */
  storageProblem?: string
  /** Size of all its logs, in bytes. */
  storageBytes: number
  /** Size of its worker's wasm memory, in bytes. It never shrinks. */
  memoryBytes: number
}

export interface MetricsReport {
  /**
   * MessagesInPerSec, BytesInPerSec, BytesOutPerSec (clients), ReplicationBytesInPerSec, ReplicationBytesOutPerSec,
   * IsrShrinksPerSec, IsrExpandsPerSec, LeaderElectionRateAndTimeMs, UncleanLeaderElectionsPerSec; and FramesInPerSec
   * and FramesOutPerSec, which Kafka does not have.
   */
  meters: Record<string, { count: number; rate: number }>
  /**
   * The gauges of each broker: PartitionCount, LeaderCount, UnderReplicatedPartitions, UnderMinIsrPartitionCount,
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

export interface ResetOptions extends WaitOptions {
  /**
   * Deletes only records and messages, for an app that stays up between tests. Topics, configs, schemas, exchanges,
   * queues, bindings, policies, users, connections and consumers stay, and offsets continue from the old end. An open
   * AMQP or JMS transaction can still commit what it has sent. Default false.
   */
  keepDefinitions?: boolean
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
   * Shuts a broker down after the controller has moved its leaderships. That needs a majority of the voters: without
   * one it rejects after 30 s, and the broker stops when there is one again. To end it at once, use `kill`.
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
  /**
   * Resolves when a group, a queue, a JMS topic or an exchange has consumers that will get every message that is sent
   * afterwards. After the timeout, rejects with a KafkaJSTimeout that says what is missing.
   */
  waitFor(options: WaitForOptions): Promise<WaitResult & void>
  /**
   * Resolves when the consumers have committed or acknowledged all their messages, and rejects if it can't see the end
   * of some work. Delayed messages don't count. After the timeout, rejects with a KafkaJSTimeout that says what is
   * outstanding. The result's type includes `void`, so that a function that must return nothing can return this call.
   */
  drained(options?: DrainedOptions): Promise<WaitResult & void>
  /** Cuts the link between two brokers, or delays or drops its messages. */
  setLink(from: number, to: number, faults?: LinkFaults): void
  /**
   * Lets the next requests of clients fail, wait, or lose their response. A request gets the oldest that fits.
   * The result's type includes `void`, so that a test hook that must return nothing can still return this call.
   */
  injectFault(fault: Fault): InjectedFault & void
  /** The injected faults that are not used up, each with the `count` that is left. */
  pendingFaults(): Fault[]
  /** Removes all injected faults. */
  clearFaults(): void
  /**
   * Makes it later, by up to ten years, for a cluster in memory. Resolves when the TTLs, delays, schedules, backoffs
   * and retention that were due have happened. Clients keep their connections and their own clock. `reset` undoes it.
   *
   * Retention deletes single records, by their timestamps. If a test has moved `Date`, a record counts as new at the
   * first call after it was sent. The call times out while a partition has no leader.
   */
  advanceTime(ms: number, options?: AdvanceOptions): Promise<void>
  /**
   * Adds a listener, and returns a function that removes it. {@link ClusterEventFacts} has the fields of each event.
   * The first listener also gets earlier discrete events, at most 1000, such as those from opening the cluster.
   *
   * Brokers send their events every 16 ms. One with more than 32 busy replicas can delay frequent events by up to a
   * second.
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
   * removed, and may join again. The requests of clients wait meanwhile.
   *
   * Also deletes dynamic configs, quotas and injected faults, mends links, resumes paused brokers, and aborts open
   * transactions, which fences their producers. The `topics` of the start are there again, empty. Stopped brokers stay
   * down.
   *
   * Also deletes all queues and exchanges of tabmq/amqp, and closes their connections. Resolves when the queue server
   * runs again, also a killed one, with the definitions that were given to `openQueues`.
   *
   * SCRAM credentials return to their initial state, too.
   *
   * If your app declares its topics or queues when it starts, and stays up, set {@link ResetOptions.keepDefinitions}.
   */
  reset(options?: ResetOptions): Promise<void>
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
  upstream<Cursor = unknown>(options: UpstreamOptions<Cursor>): Promise<Upstream>
  /**
   * Storage of this origin, in bytes: used, and allowed by the browser. `persisted`: true if the browser won't clear it
   * by itself. `full`: true while the quota is reached. Then brokers refuse records (KAFKA_STORAGE_ERROR, retriable)
   * and producers wait. Everything else works: consumers read, and topics can be exported and deleted. Producing
   * continues when there is room.
   *
   * After `joinCluster`, it reports Node's data folder, or a usage of 0 and an infinite quota if there is none.
   */
  storage(): Promise<{ usage: number; quota: number; persisted: boolean; full: boolean }>
  /**
   * Asks the browser not to clear this origin's storage by itself. True if it agrees. Opening a stored cluster asks
   * too, except in Firefox, which prompts the user.
   */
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
   * values, headers, timestamps and compression are kept; leader epochs and producer ids are new. Offsets are kept if
   * the files of each partition begin at 0 and have no gaps, which compaction causes; `offsetsKept` says whether they
   * were. Rejects with KafkaJSProtocolError (for example TOPIC_ALREADY_EXISTS) or with the errors of exportTopic. An
   * incomplete topic is then deleted. Deleted records that the first batch still has can be read again.
   *
   * A missing segment is refused where the files show it: by `leader-epoch-checkpoint`, or by a gap after a record
   * without a key, which compaction does not leave. To import only some segments, leave out the checkpoint.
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
   * records, and all groups with their configs and how far they have read, with the metadata of their commits; and what
   * is durable of tabmq/amqp's queues. Not in it: broker configs that no topic inherits, open transactions, and which
   * records a share group has finished after its first unfinished one; the group gets them again.
   * A table's topic is saved as if it had just been compacted, so the file may have the keys of deleted rows.
   *
   * While clients write, the file is not of one moment, and may have only a part of a transaction. Offsets are saved
   * before records, so a restored group may repeat records, but skips none. Rejects with the errors of exportTopic,
   * with KafkaJSError if a topic is deleted meanwhile, and with TabmqSnapshotError above 2 GB or 500,000 files.
   */
  snapshot(options?: SnapshotOptions): Promise<Uint8Array<ArrayBuffer>>
  /**
   * Creates the topics and groups of a snapshot. Everything is checked first, and after an error nothing of it is left.
   * Rejects with TabmqSnapshotError if the file is wrong, if one of its topics exists, or if one of its groups has
   * members. To replace what there is, set `reset`. It replaces those `topics` of the start that had no record. After
   * `reset()` it replaces any such topic, and removes the members of its groups.
   *
   * A snapshot with queues closes their connections, and resolves when the queue server runs again. It is refused if a
   * queue has messages, or if the cluster has queues and no queue server runs. The cluster's own definitions stay.
   */
  restore(file: Uint8Array, options?: RestoreOptions): Promise<RestoreSummary>
  /**
   * Closes the cluster in this tab and keeps its data. If other tabs have joined, one of them takes over the brokers.
   * Pending sends reject, and may or may not be stored.
   *
   * In Node, a cluster that is not closed ends with the process. Pending calls keep the process alive, and so do
   * running consumers, open tables and jobs, `listen`, `ui` and `lend`.
   *
   * For a consumer's handler that awaits it, it resolves at once, and the cluster closes when that record is committed.
   */
  close(): Promise<void>
  /**
   * Closes the cluster in all tabs, and deletes its data.
   *
   * It also works after `close`. If the cluster is open elsewhere by then, it rejects with TabmqClusterInUseError.
   */
  destroy(): Promise<void>
}
