// The admin client.
import type { AdminEventPayloads, AdminEvents, ListenTo } from '../events.js'
import type { Value } from './consumer.js'
import type { Logger } from './kafka.js'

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
  /** The epoch of the coordinator that ended its last transaction in the partition; null if none has. */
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
  /** The description of the config, in one English sentence. */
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
/** What an ACL applies to. */
export interface AclResource {
  /** One of `AclResourceTypes`. */
  resourceType: number
  /** A name, a prefix, or `*` for all. The cluster's name is `kafka-cluster`. */
  resourceName: string
  /** `ResourcePatternTypes.LITERAL` or `PREFIXED`. */
  resourcePatternType: number
}
/** Whom an ACL allows or denies an operation. */
export interface Acl {
  /** `User:NAME`, or `User:*` for all. */
  principal: string
  /** An IP address, a CIDR range, or `*` for all. */
  host: string
  /** One of `AclOperationTypes`. */
  operation: number
  /** `AclPermissionTypes.ALLOW` or `DENY`. */
  permissionType: number
}
export type AclEntry = Acl & AclResource
export type DescribeAclResource = AclResource & { acls: Acl[] }
/**
 * `ANY`, and a text that is left out, match everything. `ResourcePatternTypes.MATCH` also finds the prefixes and the
 * `*` that apply to `resourceName`.
 */
export interface AclFilter {
  resourceType: number
  resourceName?: string
  resourcePatternType: number
  principal?: string
  host?: string
  operation: number
  permissionType: number
}
export type MatchingAcl = AclEntry & { errorCode: number; errorMessage: string | null }
export interface Admin extends AsyncDisposable {
  readonly events: AdminEvents
  on: ListenTo<AdminEventPayloads>
  logger(): Logger
  /** Needed only after `disconnect`. */
  connect(): Promise<void>
  disconnect(): Promise<void>
  /**
   * True if all topics were created. False if the others already existed. For any other failure, rejects with
   * KafkaJSAggregateError. After a lost response, a topic counts as created if it was missing when the call began.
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
   * none of them. New partitions get keys that others had, so it also refuses to grow a compacted or a table's topic
   * that has records, and an outbox's topic that has undelivered ones. With a warning, it leaves out retention for an
   * outbox's topic, and the end of its compaction. Not in kafkajs.
   */
  ensureTopics(options: { topics: TopicSpec[]; signal?: AbortSignal }): Promise<void>
  deleteTopics(options: { topics: string[]; timeout?: number }): Promise<void>
  /**
   * Rejects with TabmqOptionError for an outbox's topic that has undelivered records, which it would reorder, and for a
   * compacted topic of a table or an outbox that has records, whose deleted rows could come back.
   */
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
  /**
   * Deletes the records below each offset (`-1`: all committed records), on every replica. Fails with
   * OFFSET_OUT_OF_RANGE,
   *  or POLICY_VIOLATION for a topic whose cleanup.policy has no `delete`.
   */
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
  /**
   * Creates the ACLs that don't exist yet. If a broker refuses one, the call rejects, and others may have been created.
   * Like the next two calls, it rejects with SECURITY_DISABLED if the brokers have no `authorizer.class.name`.
   */
  createAcls(options: { acl: AclEntry[] }): Promise<boolean>
  describeAcls(filter: AclFilter): Promise<{ resources: DescribeAclResource[] }>
  /** Resolves with what each filter has deleted. After a lost response, that may lack ACLs which it has deleted. */
  deleteAcls(options: {
    filters: AclFilter[]
  }): Promise<{ filterResponses: { errorCode: number; errorMessage: string | null; matchingAcls: MatchingAcl[] }[] }>
}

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
export const AclResourceTypes: {
  UNKNOWN: 0
  ANY: 1
  TOPIC: 2
  GROUP: 3
  CLUSTER: 4
  TRANSACTIONAL_ID: 5
  DELEGATION_TOKEN: 6
}
export const AclOperationTypes: {
  UNKNOWN: 0
  ANY: 1
  ALL: 2
  READ: 3
  WRITE: 4
  CREATE: 5
  DELETE: 6
  ALTER: 7
  DESCRIBE: 8
  CLUSTER_ACTION: 9
  DESCRIBE_CONFIGS: 10
  ALTER_CONFIGS: 11
  IDEMPOTENT_WRITE: 12
}
export const AclPermissionTypes: { UNKNOWN: 0; ANY: 1; DENY: 2; ALLOW: 3 }
export const ResourcePatternTypes: { UNKNOWN: 0; ANY: 1; MATCH: 2; LITERAL: 3; PREFIXED: 4 }
