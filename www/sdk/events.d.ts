// The events of a cluster and of its clients.

/**
 * The fields of each type of event. src/event.rs describes the events of brokers. Offsets and epochs are Kafka's.
 * Events that report a current state (`partitionProgress`, `logSegments`, `consumerFetched`, `offsetsCommitted`,
 * `sharedRecords`, `transactionState`) come at most once per frame, with the latest state of each partition or
 * transactional id.
 */
export interface ClusterEventFacts {
  /** This broker's role in the Raft quorum changed. */
  quorumRole: {
    role: 'unattached' | 'voted' | 'prospective' | 'candidate' | 'follower' | 'leader' | 'resigned' | 'observer'
    epoch: number
    leader?: number
  }
  /** This broker became the active controller. */
  controllerActive: { epoch: number }
  metadataSnapshot: { end: number; epoch: number; bytes: number; fetched: boolean }
  quorumVoters: { voters: number[] }
  /** `registered`: still fenced. `running`: may lead partitions. */
  brokerState: { state: 'registered' | 'running' }
  /** This broker was frozen for so long that other brokers may have become leaders. */
  paused: { forMs: number }
  brokerRegistered: { id: number }
  brokerFenced: { id: number }
  brokerUnfenced: { id: number }
  brokerUnregistered: { id: number }
  topicCreated: { topic: string; partitions: number; replicationFactor: number }
  /** `partitions`: the new number of partitions. */
  partitionsCreated: { topic: string; partitions: number }
  /** No `value`: the config has its default again. */
  configChanged: { topic: string; name: string; value?: string }
  topicDeleted: { topic: string }
  /** A decision of the controller. `elected`: a leader was elected. `unclean`: it may lack committed records. */
  partitionChanged: {
    topic: string
    partition: number
    leader?: number
    leaderEpoch: number
    partitionEpoch: number
    replicas: number[]
    adding: number[]
    removing: number[]
    isr: number[]
    elr: number[]
    elected: boolean
    unclean: boolean
  }
  /** This broker's role in a partition changed. */
  partitionRole: {
    topic: string
    partition: number
    role: 'leader' | 'follower' | 'offline'
    leader?: number
    leaderEpoch: number
    partitionEpoch: number
    replicas: number[]
    isr: number[]
  }
  partitionProgress: {
    topic: string
    partition: number
    logStart: number
    highWatermark: number
    lastStable: number
    logEnd: number
    bytes: number
  }
  /** Base offset and size in bytes of each segment. */
  logSegments: { topic: string; partition: number; segments: [number, number][] }
  consumerFetched: { clientId: string; topic: string; partition: number; offset: number }
  truncated: { topic: string; partition: number; from: number; to: number }
  segmentRolled: { topic: string; partition: number; base: number }
  segmentsDeleted: { topic: string; partition: number; from: number; to: number; bytes: number; reason: string }
  logCompacting: { topic: string; partition: number; permille: number; to: number }
  logCompactionStopped: { topic: string; partition: number; to: number }
  logCompacted: {
    topic: string
    partition: number
    from: number
    to: number
    bytesBefore: number
    bytesAfter: number
    recordsRemoved: number
  }
  logRecovered: { topic: string; partition: number; end: number; bytesCut: number; reason: string }
  logDamaged: { topic: string; partition: number; from: number; to?: number }
  /**
   * `host`: the address of the member's client, as in DescribeGroups. A group of the classic protocol has the states
   * PreparingRebalance and CompletingRebalance, a consumer group Assigning and Reconciling. `generation`: the epoch of
   * a consumer or share group.
   */
  groupState: {
    group: string
    kind: 'classic' | 'consumer' | 'share'
    state: 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Assigning' | 'Reconciling' | 'Stable' | 'Dead'
    generation: number
    members: { id: string; clientId: string; host: string; isStatic: boolean }[]
    reason: string
  }
  /** A group has committed an offset, or a new coordinator has loaded it. */
  offsetsCommitted: { group: string; topic: string; partition: number; offset: number }
  /**
   * Dead letters of a share group could not be written to its topic for them, and are lost. `topic` and `partition`:
   * where the original records are. `reason`: a sentence, or Kafka's name of the error.
   */
  deadLettersLost: { group: string; topic: string; partition: number; count: number; reason: string }
  /**
   * The records that a share group has begun to read in a partition, from the partition's leader. All records before
   * `start` are finished, and `finished` of those between `start` and `end`. Members have `acquired` records now:
   * `held` lists them (`lockedUntil`: ms since the epoch). `returned` has those that members gave back or lost and
   * nobody has: first and last offset, and the deliveries so far. Each list has at most 100 entries.
   */
  sharedRecords: {
    group: string
    topic: string
    partition: number
    leaderEpoch: number
    start: number
    end: number
    finished: number
    acquired: number
    held: { first: number; last: number; member: string; deliveries: number; lockedUntil: number }[]
    returned: [number, number, number][]
  }
  /**
   * The state of a producer's transactional id; `Dead`: it was not used for long, and is deleted. `startedAt`: when its
   * transaction began, ms since the epoch. The coordinator aborts a transaction after `timeoutMs`.
   */
  transactionState: {
    id: string
    state: 'Empty' | 'Ongoing' | 'PrepareCommit' | 'PrepareAbort' | 'CompleteCommit' | 'CompleteAbort' | 'Dead'
    producerId: number
    epoch: number
    partitions: { topic: string; partition: number }[]
    startedAt?: number
    timeoutMs: number
  }
  storageFailed: { reason: string }
  /** The browser's quota is reached: this broker takes no records until there is room again. */
  storageFull: {}
  storageHasRoom: {}
  connectionRefused: { reason: string }
  readyToStop: {}

  /** The state of a broker's worker. Only changed fields are set. */
  workerState: {
    facts: {
      id?: number
      state?: 'starting' | 'running' | 'stopping' | 'stopped' | 'crashed'
      roles?: string[]
      registered?: boolean
      quorumRole?: string
      reason?: string
    }
  }
  /** A broker was removed permanently. */
  brokerRemoved: {}
  /** The progress of `cluster.decommission`. */
  decommission: { phase: 'moving' | 'stopping' | 'gone'; partitions?: number; of?: number }
  linkChanged: { to: number; cut: boolean; delayMs: number; lossRatio: number }
  /**
   * The tab that ran the brokers no longer does. `reason`: 'gone' (closed or crashed), 'closed' (by a call), 'silent'
   * (does not respond), 'handed over', 'taken over' (while it was frozen), 'fenced' (by storage), 'failed' (its brokers
   * did not start).
   */
  ownerGone: { reason: string }
  /**
   * The brokers now run in this tab (`here`) or in another one. `reason`: what happened to the last owner. The state of
   * topics and groups is reported again, and faults that were set with `setLink` are gone.
   */
  ownerChanged: { here: boolean; reason: string }
  /** Kafka clients outside the browser can reach the brokers at these addresses: see `cluster.attach`. */
  attached: { addresses: string[] }
  /** They can't any more. `reason`: a sentence. */
  detached: { reason: string }
  /** The browser has deleted the cluster's data while it was open. The cluster is closed. */
  storageDeleted: { reason: string }
  /** This tab could not become the owner. It tries again, unless another tab does. */
  ownerFailed: { reason: string }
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
/** The events of requests are never emitted: see KAFKAJS.md. */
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

/** A share consumer's events: a consumer's, without those about offsets and batches, and NOT_ACKNOWLEDGED. */
export interface ShareConsumerEvents extends Omit<
  ConsumerEvents,
  'COMMIT_OFFSETS' | 'START_BATCH_PROCESS' | 'END_BATCH_PROCESS' | 'RECEIVED_UNSUBSCRIBED_TOPICS'
> {
  NOT_ACKNOWLEDGED: 'consumer.not_acknowledged'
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
