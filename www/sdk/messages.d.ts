// The messages between the page that owns a cluster, its brokers' workers, the tabs that joined, and workers with a
// lent client. If a message transfers a port, the port is `ports[0]`. For `version` see base/versions.js.

/** The sending end of a port or worker, for messages of one table. */
export interface To<Message> {
  postMessage(message: Message, transfer?: Transferable[]): void
}

/** To a worker that shares no memory with the owner: all injected faults that are pending now. */
export interface FaultsChanged {
  type: 'faults'
  pending: import('./broker/faults.js').PendingFault[]
}

/** From such a worker. */
export interface FaultHasHit {
  type: 'faultHit'
  found: import('./broker/faults.js').PendingFault
  hit: import('./index.js').FaultHit
}

/** From the owner's page to a broker's worker. Before the worker's `ready`, only `open` is sent. */
export type ToBroker =
  | { type: 'open'; version: string; module: WebAssembly.Module; config: object; pulse: string | null }
  /** With a port. The peer has the other end. */
  | { type: 'connectPeer'; broker: number }
  | { type: 'disconnectPeer'; broker: number }
  /**
   * With the broker's end of a client's connection; `host` as in tabs/client-hosts.js. For a client that came through
   * TCP: its address, and the address at which it has `reached` the broker.
   */
  | { type: 'connectClient'; host: string; reached?: string | undefined }
  /** With a port that brings further connections: see node/ports/acceptors.js. */
  | { type: 'addAcceptor' }
  | { type: 'hideQueueTopics'; streams: string[] }
  /** Only the clients with the ids in `except` are served. If `except` is undefined, the hold ends. */
  | { type: 'holdClients'; except: string[] | undefined; isUnbounded?: boolean }
  /** The TCP port of each broker, and the host of those that advertise one, by id, on one listener (by default 0). */
  | { type: 'advertise'; ports: [number, number][]; hosts?: [number, string][]; listener?: number }
  /** The users of `listen`. The salts of their SCRAM credentials are derived from the random `saltKey`. */
  | { type: 'setUsers'; users: [name: string, password: string, mechanism?: string][]; saltKey: Uint8Array }
  /** With a port for the response: true once the broker knows of no stored credential. See cluster/credentials.js. */
  | { type: 'resetCredentials' }
  /** With a port for the response, which is a BrokerProgress. */
  | { type: 'progress'; probes: import('./waits/progress.js').Probe[] }
  | ({ type: 'nextTurn' } & import('./waits/progress.js').TurnRequest)
  /** With a port for the response, which is a LogList. */
  | { type: 'listLogs' }
  /** With a port for the response, which comes when the records below `starts` are deleted. */
  | { type: 'trimLogs'; starts: LogStart[]; isReset: boolean }
  /** Only the faults that name one of these clients hit it. */
  | { type: 'spareClients'; clientIds: string[] }
  /** Closes the connections of a tab or worker that has ended. */
  | { type: 'disconnectHost'; host: string }
  /** Aborts the open transactions of these tabs and workers: see tabs/abandoned-transactions.js. */
  | { type: 'setEndedHosts'; hosts: string[] }
  | { type: 'setLink'; broker: number; cut: boolean; delayMs: number; lossRatio: number }
  | FaultsChanged
  /** See broker/freeze.js. */
  | { type: 'freeze'; state: Int32Array }
  /** Asks for a controlled shutdown. The response is `stopped`. */
  | { type: 'shutDown' }
  /** See broker/halt.js. */
  | { type: 'halt'; state: Int32Array }
  /** Ends the broker at once. The response is `ended`, when its storage is closed. */
  | { type: 'end' }

/** From another thread to a broker's acceptor: a connection, as in `connectClient`. */
export interface ToAcceptor {
  end: MessagePort
  host: string
  reached?: string
  /** The number of the listener that the client came through; by default 0. */
  listener?: number
  /** True if the broker serves nothing before a SASL login. */
  mustLogIn?: boolean
  /** True if the broker serves the client both with and without a login. */
  mayLogIn?: boolean
  /** The name from the client's certificate, without `User:`. A login overrides it. */
  user?: string
}

/** To a broker's acceptor, from a port that is not Kafka's. `end` gets the authorizer's decision. */
export interface AccessQuestion {
  end: MessagePort
  question: { user: string; address: string; operation: number; resourceType: number; resourceName: string }
}

/** From a broker's worker to the owner's page. */
export type FromBroker =
  /** The worker's script runs: see platform/workers.js. */
  | { type: 'loaded' }
  | { type: 'ready'; version: string }
  | { type: 'failed'; version: string; reason?: string; coded?: import('./events.js').Coded }
  /** `fenced`: storage reported that another tab owns the cluster. `dataDeleted`: the cluster's data was deleted. */
  | { type: 'crashed'; reason: string; fenced?: boolean; dataDeleted?: boolean }
  | { type: 'stopped' }
  | { type: 'ended' }
  | { type: 'storageRecovered' }
  | FaultHasHit
  | { type: 'metrics'; report: import('./events/metrics.js').Report }
  | { type: 'configs'; report: ConfigReport }
  /** The tab or worker of a producer that has an open transaction. */
  | { type: 'producerHost'; report: string }
  /** The topics that the broker is creating, because a client has asked for their metadata. */
  | { type: 'autoCreating'; report: string[] }
  | { type: 'events'; events: any[]; memoryBytes: number }

/** The partitions that clients write, as one broker knows them: see src/kafka/broker/trimming.rs. */
export interface LogList {
  /** How far the broker has replayed the metadata log. Null while it can't vouch for its metadata. */
  replayed: number | null
  /** By the broker's clock, in ms. */
  date: number
  /** `log.retention.check.interval.ms` */
  retentionCheckMs: number
  partitions: ListedPartition[]
}

export interface ListedPartition {
  topic: string
  topicId: string
  index: number
  replicas: number[]
  epoch: number
  /** Only from the leader in that epoch. `retentionMs` is null if records are not deleted by age. */
  log: { start: number; highWatermark: number; end: number; retentionMs: number | null } | null
}

/** The offset at which a partition is to begin. */
export interface LogStart {
  topic: string
  topicId: string
  index: number
  offset: number
}

/** The names of the dynamic configs and the entities with quotas: see src/hosts/web/host/config_report.rs. */
export interface ConfigReport {
  configs: [resourceType: number, name: string][]
  quotas: [entityType: string, name: string | null][]
}

/**
 * `up`: brokers that accept connections. `silent`: brokers that were killed silently, and don't even refuse
 * connections.
 */
export interface Reachability {
  up: number[]
  silent: number[]
}

/** From a tab that joined to the owner. */
export type ToOwner =
  /** With the broker's end of a client's connection. */
  | { type: 'connect'; broker: number; host: string }
  /** Closes the connections of one of this tab's workers, which has ended. */
  | { type: 'disconnect'; host: string }
  /** Removes the group members on these hosts, which have ended. */
  | { type: 'departed'; hosts: string[] }
  /** Calls one of tabs/joined-cluster.js's COMMANDS. The response is `result`. */
  | { type: 'call'; id: number; name: string; args: any[] }
  /** For the router of the queues. It may have a port. */
  | { type: 'queues'; message: import('./amqp/messages.js').Outgoing }
  | { type: 'ping' }
  | { type: 'leave' }

/** From the owner to a tab that joined. */
export type FromOwner =
  | {
      type: 'welcome'
      version: string
      tab: string
      epoch: number
      unstoredSettings: import('./cluster/settings.js').UnstoredSettings
      known: any
      reach: Reachability
    }
  /** All brokers are running. `created`: the number of brokers when the cluster was created. */
  | {
      type: 'ready'
      created: number
      pulse: string | null
      settings: import('./cluster/settings.js').Settings | null
      clusterId?: string
    }
  | { type: 'events'; events: any[]; memory: Map<number, number>; reach: Reachability }
  | { type: 'result'; id: number; value?: any; error?: any }
  | { type: 'queues'; message: import('./amqp/messages.js').Incoming }
  | { type: 'pong' }
  /** The owner stops. */
  | { type: 'bye'; reason: string }

/** From a worker with a lent client to the page that lent it. */
export type ToLender =
  /** With the broker's end of the connection. */
  | { type: 'connect'; id: number; host: string; port: number }
  | { type: 'close'; id: number }
  /** With the queue server's end of a connection of tabmq/jobs. */
  | { type: 'jobs'; id: number }

/** What tabmq/jobs needs. It is bundled by itself, so it can't import the classes of the queues. */
export interface JobsLink {
  version: string
  connect(): MessagePort
  closed: AbortSignal
  /** Why the queue server may not answer. */
  obstacle(): string
  /** Grows when a reset or restore deletes all jobs. */
  resets?(): number
  /** Calls `listener` when `resets` has grown. Returns a function that ends this. */
  onReset?(listener: () => void): () => void
  /** Where the cluster's waits find the workers. */
  workers?: JobWorkers
  /** The cluster's name, if it is on IndexedDB. */
  storedAs?: string
  /** True if `closed` was aborted because the cluster's data is gone. */
  isDeleted?(): boolean
  restored(plain: object): Error
}

/** From the page to the worker that it has lent a client. */
export type FromLender =
  /** Precedes `hello`, which a shared worker or a service worker can't receive because of its module. */
  | {
      type: 'details'
      version: string
      servers: string[]
      wasmUrl?: string
      storedAs?: string
      host?: string
      isExternal?: boolean
      spareName: string
      origin?: string
    }
  | { type: 'hello'; version: string; module: WebAssembly.Module; servers: string[] }
  /** The connection was refused, or its broker is gone. */
  | { type: 'closed'; id: number }
  /** The same as in `ClusterEnd`, at each change. */
  | { type: 'storageProblem'; text?: string }
  /** WebKit has lost all ports. This and later messages use the BroadcastChannel `spareName`. */
  | { type: 'portsLost' }
  /** A reset or restore has deleted all jobs. */
  | { type: 'reset' }
  /** A group has begun to rebalance. */
  | { type: 'rebalancing'; group: string }
  /** The cluster was closed in the page's tab, or the page has called `end`. */
  | { type: 'over'; isDeleted?: boolean; reason?: string; coded?: import('./events.js').Coded }

/** Workers of jobs, with the names of their queues. */
export type JobWorkers = Map<{ abortedJobs(): string[] }, string>
