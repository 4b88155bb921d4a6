// The events of a cluster and of its clients.

/**
 * The fields of each type of event. Offsets and epochs are Kafka's. Events that are marked as frequent report a current
 * state. They come at most once per frame, with the latest state of each partition or transactional id.
 * A client's first `consumerFetched` of a frame comes too.
 */
export interface ClusterEventFacts {
  // Generated from src/base/event.rs by scripts/event-types.mjs.
  /** This node's role in the Raft quorum changed. */
  quorumRole: {
    /**
     * `unattached`, `voted`, `prospective`, `candidate`, `follower`, `leader`, `resigned`,
     * `observer`.
     */
    role: 'unattached' | 'voted' | 'prospective' | 'candidate' | 'follower' | 'leader' | 'resigned' | 'observer'
    /** The quorum's epoch. */
    epoch: number
    /** The quorum's leader, if this node knows it. */
    leader?: number
  }
  /** This node has become the active controller. */
  controllerActive: {
    /** The quorum's epoch. */
    epoch: number
  }
  /** This node has a new snapshot of the metadata log. */
  metadataSnapshot: {
    /** The snapshot has the state of all records below this offset. */
    end: number
    /** The epoch of the last record below `end`. */
    epoch: number
    /** Size of the snapshot. */
    bytes: number
    /** True if the snapshot was fetched from the leader, false if this node wrote it. */
    fetched: boolean
  }
  /** The quorum's voters changed, according to this node's log. */
  quorumVoters: {
    /** The new set of voters. */
    voters: number[]
  }
  /** The state of this broker at the controller changed. */
  brokerState: {
    /** `registered` (fenced) or `running` (may lead partitions). */
    state: 'registered' | 'running'
  }
  /**
   * This broker was frozen for so long that other brokers may have become leaders. It checks
   * this before it continues.
   */
  paused: {
    /** Duration in ms. */
    forMs: number
  }
  /** The controller registered a broker. */
  brokerRegistered: {
    /** The broker concerned. */
    id: number
  }
  /** The controller fenced a broker: until it is back it leads no partition and is in no ISR. */
  brokerFenced: {
    /** The broker concerned. */
    id: number
  }
  /** The controller unfenced a broker: it may lead partitions. */
  brokerUnfenced: {
    /** The broker concerned. */
    id: number
  }
  /** The controller created a topic. */
  topicCreated: {
    /** The topic. */
    topic: string
    /** Number of partitions. */
    partitions: number
    /** Number of replicas of each partition. */
    replicationFactor: number
  }
  /** The controller added partitions to a topic. */
  partitionsCreated: {
    /** The topic. */
    topic: string
    /** The new number of partitions. */
    partitions: number
  }
  /**
   * The controller changed a config of a topic. Not emitted for the configs that a topic is
   * created with.
   */
  configChanged: {
    /** The topic. */
    topic: string
    /** The config. */
    name: string
    /** The new value. Absent: the config has its default again. */
    value?: string
  }
  /** The controller deleted a topic. */
  topicDeleted: {
    /** The topic. */
    topic: string
  }
  /** The controller unregistered a broker: it has left the cluster. */
  brokerUnregistered: {
    /** The broker concerned. */
    id: number
  }
  /** The controller changed a partition: a new leader, another ISR, or other replicas. */
  partitionChanged: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The leader. Absent while no replica of the ISR is alive. */
    leader?: number
    /** The leader epoch. */
    leaderEpoch: number
    /** Incremented with each change of the partition. */
    partitionEpoch: number
    /**
     * Replicas, preferred leader first. During a reassignment the new replicas, followed by
     * those to remove.
     */
    replicas: number[]
    /** Replicas that a reassignment is adding. */
    adding: number[]
    /** Replicas that the reassignment will remove. */
    removing: number[]
    /** The in-sync replicas. */
    isr: number[]
    /** Replicas that may lead when the ISR is empty (KIP-966). */
    elr: number[]
    /** True if this change elected a leader. */
    elected: boolean
    /** True if the elected leader may lack committed records. */
    unclean: boolean
  }
  /** This broker's role in a partition changed. */
  partitionRole: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** `leader`, `follower`, or `offline` (no leader known). */
    role: 'leader' | 'follower' | 'offline'
    /** The leader. */
    leader?: number
    /** The leader epoch. */
    leaderEpoch: number
    /** Incremented with each change of the partition. */
    partitionEpoch: number
    /** Replicas, preferred leader first. */
    replicas: number[]
    /** The in-sync replicas. */
    isr: number[]
  }
  /** The offsets of a replica on this broker. Frequent. */
  partitionProgress: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The log start offset. */
    logStart: number
    /** Consumers see records below this. */
    highWatermark: number
    /** The last stable offset: consumers with `read_committed` see records below this. */
    lastStable: number
    /** The offset of the next record. */
    logEnd: number
    /** Size of the log. */
    bytes: number
  }
  /** The segments of a log on this broker, when it is opened and after each change. Frequent. */
  logSegments: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /**
     * Base offset and size of each segment, ascending. The last one is active;
     * `partitionProgress` reports how it grows.
     */
    segments: [number, number][]
  }
  /** A client fetched from a partition that this broker leads. Frequent. */
  consumerFetched: {
    /** The client id in the request. */
    clientId: string
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The offset from which it fetched. */
    offset: number
  }
  /** A replica on this broker truncated its log to match its leader's. */
  truncated: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The log end offset before. */
    from: number
    /** The log end offset after. */
    to: number
  }
  /** A log of this broker started a new segment. */
  segmentRolled: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The segment's base offset. */
    base: number
  }
  /** Retention deleted a log's oldest segments on this broker. */
  segmentsDeleted: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The log start offset before. */
    from: number
    /** The log start offset now. */
    to: number
    /** Bytes freed. */
    bytes: number
    /** `retention.ms` or `retention.bytes`. */
    reason: string
  }
  /**
   * This broker is compacting a log. Emitted at the beginning and after each 5% of the work.
   * Frequent.
   */
  logCompacting: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The fraction of the work that is done, in thousandths: 0 to 999. */
    permille: number
    /** The end of the part to compact (exclusive). */
    to: number
  }
  /**
   * The compaction of a log on this broker stopped early: configs changed, the log was
   * truncated, a write failed, or storage is damaged. The part that was compacted stays so.
   */
  logCompactionStopped: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The end of the compacted part (exclusive). */
    to: number
  }
  /** A compaction removed records from a log on this broker whose keys have later records. */
  logCompacted: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The start of the compacted part. */
    from: number
    /** The end of the compacted part (exclusive). */
    to: number
    /** Size of the part before. */
    bytesBefore: number
    /** Size of the part now. */
    bytesAfter: number
    /** Number of records removed. */
    recordsRemoved: number
  }
  /** When a log was opened, its end was damaged and was cut off. */
  logRecovered: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The new log end offset, which is the first lost offset. */
    end: number
    /** Bytes that were cut off. */
    bytesCut: number
    /** The damage, in words. */
    reason: string
    /** `reason` as a code with values. */
    coded: Coded
  }
  /**
   * A closed segment in this broker's storage is damaged. If other replicas are in sync, one of
   * them becomes leader, and this broker fetches the records again. Otherwise reads of the
   * damaged records are refused, and later records are served.
   */
  logDamaged: {
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The first offset that can't be read. */
    from: number
    /** The next offset that can be read, if it is known. */
    to?: number
  }
  /** A group's state changed on its coordinator. */
  groupState: {
    /** The group. */
    group: string
    /** Kafka's name of its type: `classic`, `consumer` (KIP-848) or `share` (KIP-932). */
    kind: 'classic' | 'consumer' | 'share'
    /**
     * Kafka's state name: `Empty`, `Stable` or `Dead`; for a classic group also
     * `PreparingRebalance` and `CompletingRebalance`, for a consumer group `Assigning` and
     * `Reconciling`.
     */
    state: 'Empty' | 'Stable' | 'Dead' | 'PreparingRebalance' | 'CompletingRebalance' | 'Assigning' | 'Reconciling'
    /** The generation, or the epoch of a consumer or share group. */
    generation: number
    /** The members. */
    members: {
      /** The member id. */
      id: string
      /** The client id. */
      clientId: string
      /** The client's address, as in DescribeGroups. */
      host: string
      /**
       * True if the member has a `group.instance.id` and so keeps its assignment across a restart
       * (KIP-345).
       */
      isStatic: boolean
    }[]
    /** The reason for the change, in words. */
    reason: string
    /** `reason` as a code with values. */
    coded: Coded
  }
  /** A group has committed an offset, or a new coordinator has loaded it. Frequent. */
  offsetsCommitted: {
    /** The group. */
    group: string
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /** The next offset the group will read. */
    offset: number
  }
  /** A share group's dead letters could not be written, and are lost (KIP-1191). */
  deadLettersLost: {
    /** The group. */
    group: string
    /** The topic of the originals. */
    topic: string
    /** The partition of the originals. */
    partition: number
    /** Number of records. */
    count: number
    /** The reason, in words, or Kafka's name of the error. */
    reason: string
    /** `reason` as a code with values. */
    coded: Coded
  }
  /**
   * The records of a partition that a share group has begun to read and not finished, from the
   * partition's leader. Frequent.
   */
  sharedRecords: {
    /** The group. */
    group: string
    /** The topic. */
    topic: string
    /** The partition. */
    partition: number
    /**
     * The epoch in which this broker leads the partition. A later leader knows nothing of
     * these acquisitions.
     */
    leaderEpoch: number
    /** All records before this offset are finished. */
    start: number
    /** No member has got a record from this offset on. */
    end: number
    /** Number of finished records between `start` and `end`. */
    finished: number
    /** Number of records that members have now. */
    acquired: number
    /** Those records, ascending: at most the first 100 entries. */
    held: {
      /** The first offset. */
      first: number
      /** The last offset. */
      last: number
      /** The member id. */
      member: string
      /** How often the records were delivered, this time included. */
      deliveries: number
      /**
       * When the member loses them, unless it has acknowledged them or extended its lock, ms since
       * the Unix epoch.
       */
      lockedUntil: number
    }[]
    /**
     * Records that members gave back or lost, and that no member has now: first and last
     * offset, and the number of deliveries so far. At most the first 100 entries.
     */
    returned: [number, number, number][]
  }
  /** The state of a transactional id changed on its coordinator. Frequent. */
  transactionState: {
    /** The transactional id. */
    id: string
    /**
     * Kafka's state name: `Empty`, `Ongoing`, `PrepareCommit`, `PrepareAbort`,
     * `CompleteCommit`, `CompleteAbort`, or `Dead` when the coordinator has deleted an unused
     * id.
     */
    state: 'Empty' | 'Ongoing' | 'PrepareCommit' | 'PrepareAbort' | 'CompleteCommit' | 'CompleteAbort' | 'Dead'
    /** The producer id. */
    producerId: number
    /** The producer epoch. */
    epoch: number
    /** The partitions of the open transaction. */
    partitions: { topic: string; partition: number }[]
    /** When the transaction began, ms since the Unix epoch. */
    startedAt?: number
    /** The coordinator aborts a transaction that is open for longer, ms. */
    timeoutMs: number
  }
  /**
   * A call of the storage has failed, or has been pending for seconds. None of its records was
   * acknowledged.
   */
  storageFailed: {
    /** The storage's error message. */
    reason: string
    /** `reason` as a code with values. */
    coded: Coded
  }
  /**
   * The browser's quota, the disk or the memory is full: this broker refuses records of clients
   * until there is room.
   */
  storageFull: {
    /** In Node: what is full, and what helps. */
    coded?: Coded
  }
  /** This broker's storage has room again. */
  storageHasRoom: {}
  /** This broker closed a connection because of an invalid request. */
  connectionRefused: {
    /** The error in the request. */
    reason: string
  }
  /**
   * This broker's authorizer refused a client's request. The broker reports the same refusal
   * again only after the ACLs have changed.
   */
  accessDenied: {
    /** The client's principal, such as `User:ann`. */
    principal: string
    /** The client's IP address. */
    host: string
    /**
     * One of `Read`, `Write`, `Create`, `Delete`, `Alter`, `Describe`, `ClusterAction`,
     * `DescribeConfigs`, `AlterConfigs` or `IdempotentWrite`.
     */
    operation:
      | 'Read'
      | 'Write'
      | 'Create'
      | 'Delete'
      | 'Alter'
      | 'Describe'
      | 'ClusterAction'
      | 'DescribeConfigs'
      | 'AlterConfigs'
      | 'IdempotentWrite'
    /** One of `Topic`, `Group`, `Cluster` or `TransactionalId`. */
    resourceType: 'Topic' | 'Group' | 'Cluster' | 'TransactionalId'
    /** The resource's name, up to 256 bytes of it. */
    resourceName: string
    /** The request's API, such as Produce. Empty if another port has asked for its client. */
    api: string
  }
  /** The controlled shutdown is complete: the host may end this broker. */
  readyToStop: {}
  // End of the generated part.

  /** The state of a broker's worker. Only changed fields are set. */
  workerState: {
    facts: {
      id?: number
      state?: 'starting' | 'running' | 'stopping' | 'stopped' | 'crashed'
      roles?: string[]
      registered?: boolean
      quorumRole?: string
      reason?: string
      coded?: Coded
    }
  }
  /** After `storageFailed`, this broker's storage has worked for some seconds, or its pending call has ended. */
  storageRecovered: {}
  /**
   * No replica has these records. It replaces the losses that it includes, and comes at each opening until it is
   * accepted.
   */
  dataLost: Loss
  /** `cluster.acceptLoss` has accepted all losses so far. */
  lossAccepted: {}
  /** `reset({ keepDefinitions: true })` has deleted the topic's records. */
  topicEmptied: { topic: string }
  /** A broker was removed permanently. */
  brokerRemoved: {}
  /** The progress of `cluster.decommission`. */
  decommission: { phase: 'moving' | 'stopping' | 'gone'; partitions?: number; of?: number }
  linkChanged: { to: number; cut: boolean; delayMs: number; lossRatio: number }
  /**
   * The tab that ran the brokers no longer does. `reason`: 'gone' (closed or crashed), 'closed' (by a call), 'silent'
   * (does not respond), 'handed over', 'taken over' (while it was frozen), 'fenced' (by storage), 'failed' (its brokers
   * did not start), 'disconnected' (WebKit restarted its network process).
   */
  ownerGone: { reason: string; coded: Coded }
  /**
   * The brokers now run in this tab (`here`) or in another one. `reason`: what happened to the last owner. The state of
   * topics and groups is reported again, and faults that were set with `setLink` are gone.
   */
  ownerChanged: { here: boolean; reason: string; coded: Coded }
  /** Kafka clients outside the browser can reach the brokers at these addresses: see `cluster.attach`. */
  attached: { addresses: string[] }
  /** They can't any more. `reason`: a sentence. */
  detached: { reason: string; coded: Coded }
  /** The browser has deleted the cluster's data while it was open. The cluster is closed. */
  storageDeleted: { reason: string; coded: Coded }
  /** This tab could not run the brokers. It tries again, unless another tab does, or the page needs a reload. */
  ownerFailed: { reason: string; coded: Coded }
}
/**
 * `broker`: the broker that reported the event; null for events about tabs. `at`: ms since the Unix epoch. `frequent`:
 * the event reports a current state, so only the latest one of its kind matters.
 */
export type ClusterEvent = {
  [Type in keyof ClusterEventFacts]: {
    type: Type
    broker: number | null
    at: number
    frequent?: true
  } & ClusterEventFacts[Type]
}[keyof ClusterEventFacts]

/** Offsets with records that are lost, or that are withheld because the outcome of their transaction is lost. */
export interface Loss {
  topic: string
  partition: number
  from: number
  /** Exclusive; null if it is unknown. */
  to: number | null
}

/** A reason or an error as data. Tell them apart by `code`: the English sentence may change in a release. */
export interface Coded {
  /** A word in camel case, or Kafka's name of an error. `other`: only `text` is known. */
  code: string
  /** The names and numbers that the sentence is about, as texts. */
  values: Record<string, string>
  /** The English sentence. */
  text: string
  /** The reason behind this one. */
  cause?: Coded
}

/** The event that listeners of a client get. */
export interface ClientEvent<Type extends string = string, Payload = any> {
  id: string
  type: Type
  timestamp: number
  payload: Payload
}
/** Adds a listener for an event of a client. Returns a function that removes it. */
export type ListenTo<Payloads> = <Type extends keyof Payloads & string>(
  name: Type,
  listener: (event: ClientEvent<Type, Payloads[Type]>) => void,
) => () => void

export interface ProducerEvents {
  CONNECT: 'producer.connect'
  DISCONNECT: 'producer.disconnect'
  REQUEST: 'producer.network.request'
  REQUEST_TIMEOUT: 'producer.network.request_timeout'
  REQUEST_QUEUE_SIZE: 'producer.network.request_queue_size'
}
/** The events of requests are never emitted: see docs/brokers/kafka.md. */
export interface ProducerEventPayloads {
  'producer.connect': null
  'producer.disconnect': null
  'producer.network.request': any
  'producer.network.request_timeout': any
  'producer.network.request_queue_size': any
}

export interface AdminEvents {
  CONNECT: 'admin.connect'
  DISCONNECT: 'admin.disconnect'
  REQUEST: 'admin.network.request'
  REQUEST_TIMEOUT: 'admin.network.request_timeout'
  REQUEST_QUEUE_SIZE: 'admin.network.request_queue_size'
}
export interface AdminEventPayloads {
  'admin.connect': null
  'admin.disconnect': null
  'admin.network.request': any
  'admin.network.request_timeout': any
  'admin.network.request_queue_size': any
}

export interface ConsumerEvents {
  HEARTBEAT: 'consumer.heartbeat'
  COMMIT_OFFSETS: 'consumer.commit_offsets'
  GROUP_JOIN: 'consumer.group_join'
  FETCH_START: 'consumer.fetch_start'
  FETCH: 'consumer.fetch'
  START_BATCH_PROCESS: 'consumer.start_batch_process'
  END_BATCH_PROCESS: 'consumer.end_batch_process'
  CONNECT: 'consumer.connect'
  DISCONNECT: 'consumer.disconnect'
  STOP: 'consumer.stop'
  CRASH: 'consumer.crash'
  REBALANCING: 'consumer.rebalancing'
  RECEIVED_UNSUBSCRIBED_TOPICS: 'consumer.received_unsubscribed_topics'
  RECORD_FAILED: 'consumer.record_failed'
  REQUEST: 'consumer.network.request'
  REQUEST_TIMEOUT: 'consumer.network.request_timeout'
  REQUEST_QUEUE_SIZE: 'consumer.network.request_queue_size'
}
interface Membership {
  groupId: string
  memberId: string
  groupGenerationId: number
}
interface BatchFacts {
  topic: string
  partition: number
  highWatermark: string
  offsetLag: string
  offsetLagLow: string
  batchSize: number
  firstOffset: string
  lastOffset: string
}
export interface ConsumerEventPayloads {
  'consumer.heartbeat': Membership
  'consumer.commit_offsets': Membership & {
    topics: { topic: string; partitions: { partition: number; offset: string }[] }[]
  }
  'consumer.group_join': {
    groupId: string
    memberId: string
    leaderId: string
    isLeader: boolean
    groupProtocol: string
    memberAssignment: Record<string, number[]>
    duration: number
  }
  'consumer.fetch_start': { nodeId: number }
  'consumer.fetch': { numberOfBatches: number; duration: number; nodeId: number }
  'consumer.start_batch_process': BatchFacts
  'consumer.end_batch_process': BatchFacts & { duration: number }
  'consumer.connect': null
  'consumer.disconnect': null
  'consumer.stop': null
  /** `restart`: the consumer restarts by itself, or continues without a partition that it can't read. */
  'consumer.crash': { error: Error; groupId: string; restart: boolean }
  /** `lost`: the coordinator has removed this member from the group. */
  'consumer.rebalancing': { groupId: string; memberId: string; lost: boolean }
  'consumer.received_unsubscribed_topics': any
  /**
   * Not in kafkajs. The consumer has given this record up, as its option `onFailure` says. `tries`: how often the
   * handler had it. `groupId`: undefined without a group. `deadLetterTopic`: null if the record was skipped.
   */
  'consumer.record_failed': {
    groupId: string | undefined
    topic: string
    partition: number
    offset: string
    tries: number
    error: Error
    deadLetterTopic: string | null
  }
  'consumer.network.request': any
  'consumer.network.request_timeout': any
  'consumer.network.request_queue_size': any
}

/** A share consumer's events: a consumer's, without those about offsets and batches, and two more. */
export interface ShareConsumerEvents extends Omit<
  ConsumerEvents,
  'COMMIT_OFFSETS' | 'START_BATCH_PROCESS' | 'END_BATCH_PROCESS' | 'RECEIVED_UNSUBSCRIBED_TOPICS'
> {
  NOT_ACKNOWLEDGED: 'consumer.not_acknowledged'
  LAST_DELIVERY: 'consumer.last_delivery'
}
export interface ShareConsumerEventPayloads extends Pick<
  ConsumerEventPayloads,
  | 'consumer.fetch_start'
  | 'consumer.fetch'
  | 'consumer.connect'
  | 'consumer.disconnect'
  | 'consumer.stop'
  | 'consumer.crash'
  | 'consumer.rebalancing'
  | 'consumer.network.request'
  | 'consumer.network.request_timeout'
  | 'consumer.network.request_queue_size'
> {
  'consumer.heartbeat': { groupId: string; memberId: string }
  'consumer.group_join': { groupId: string; memberId: string; memberAssignment: Record<string, number[]> }
  /**
   * This member has received a record that has reached the delivery limit. The group gives it up unless it is accepted
   * now. If the page ends or the lock expires first, no RECORD_FAILED follows.
   */
  'consumer.last_delivery': { groupId: string; topic: string; partition: number; offset: string; deliveryCount: number }
  /** The group has given a record up: this member has rejected it, or has released it on its last delivery. */
  'consumer.record_failed': {
    groupId: string
    topic: string
    partition: number
    offset: string
    /** The number of its deliveries. */
    tries: number
    reason: 'rejected' | 'exhausted'
    /** What the handler or `decode` has thrown, or null. */
    error: Error | null
    /** The group's `errors.deadletterqueue.topic.name`. */
    deadLetterTopic: string | null
  }
  /**
   * The broker has not taken the outcome of these records, because their locks have expired, or because the connection
   * was lost. They may be delivered again, perhaps to another member.
   */
  'consumer.not_acknowledged': {
    groupId: string
    memberId: string
    topic: string
    partition: number
    offsets: string[]
    error: Error
  }
}
