// What the brokers and the queue server report about their progress. It is plain JSON, so that a joined page can get
// it. Times are dates by the brokers' clock, in ms.

/** What one poll asks of the brokers and the queue server. */
export interface ProgressRequest {
  probes: Probe[]
  /** A JMS topic whose subscriptions are to be marked as `isBound`. */
  topic?: string | undefined
  /** An exchange whose queues are to be marked as `isBound`. */
  exchange?: string | undefined
  /** If true, the TCP ports first pass on what their sockets have received, so that the poll sees it. */
  readsSockets?: boolean
}

/**
 * How many turns of its event loop each broker and the queue server has run. A turn that only answers a poll is not
 * counted, so unchanged numbers mean that nothing has happened.
 */
export interface Turns {
  /** By broker id. */
  brokers: Record<number, number>
  queues?: number | undefined
}

/** Asks a worker to respond after a pause, as soon as its number of turns differs from `count`. */
export interface TurnRequest {
  count: number | undefined
  pauseMs: number
  /** The worker responds anyway if the count has not changed for this long after the pause. */
  idleMs: number
}

/** Asks a partition's leader for the first record that a consumer would get from the offset `from` on. */
export interface Probe {
  topicId: string
  partition: number
  from: number
  readCommitted: boolean
}

/** The result of one poll. */
export interface ProgressResponse {
  /** The brokers that have answered. */
  brokers: BrokerProgress[]
  /** Absent unless the app has opened the queues. With status 200, its body is a ServerProgress. */
  queues?: import('../amqp/messages.js').ApiResponse
}

// Kafka: see src/kafka/broker/progress/.

/** What one broker knows of the topics, the groups and their consumers. */
export interface BrokerProgress {
  id: number
  /** See `Turns`. */
  turns: number
  date: number
  /** When it was last reset, or 0. */
  resetAt: number
  /** The end of its metadata log. Null if its metadata may be outdated. */
  metadataOffset: number | null
  registrations: { epoch: number; isActive: boolean }[]
  topics: { name: string; id: string; leaderEpochs: number[] }[]
  /** The partitions that it leads. */
  logs: Log[]
  /** The partitions of `__consumer_offsets` that it serves. */
  coordinated: number[]
  groups: Group[]
  groupClients: GroupClient[]
  /** The topics that did not exist when a connected client asked for them. */
  unknownTopics: { topic: string; clientId: string; software: string }[]
  /** For each probe, how far the search has come. */
  searchResults: ({ offset: number; isRecord: boolean } | null)[]
  /** What any broker has denied since the last reset, from its events. */
  denials: Denial[]
}

/** An event `accessDenied`, with names that are safe to print. */
export interface Denial {
  broker: number
  at: number
  operation: string
  resourceType: string
  resourceName: string
  /** Empty for the schema registry. */
  api: string
  /** As on the console. */
  text: string
}

/** A partition's log, as its leader reports it. */
export interface Log {
  topicId: string
  partition: number
  epoch: number
  start: number
  end: number
  readers: Reader[]
  /** The readers of tabmq's own consumers without a group, which are not among `readers`. */
  groupless: Reader[]
  /** The state of each share group that reads the partition. See src/kafka/share/progress.rs. */
  shares: { group: string; start: number; hasBegun: boolean; readCommitted: boolean; members: string[] }[]
  /** The share groups that have got records and not finished them, even if their members have gone. */
  unfinishedShares: string[]
}

/** A connection that has fetched a partition. A closed one is listed only if it got records. */
export interface Reader {
  clientId: string
  /** The name of the client's library, or empty. */
  software: string
  /** The client's address, tab or worker. */
  host: string
  isOpen: boolean
  /** True if it is open, and its last fetch included this partition. */
  isFetching: boolean
  readCommitted: boolean
  /** The offset of its last fetch. */
  offset: number
  /** The time at which the connection first fetched any partition. */
  beganAt: number
  firstFetchedAt: number
  fetchedAt: number
  /** True if its client id has asked this leader for an offset, as a consumer does that has no position yet. */
  hasLookedUp: boolean
  /** When its client id last did that, or 0. */
  lookedUpAt: number
  firstDelivery: Delivery | null
  lastDelivery: Delivery | null
}

/** A fetch response that contained records. */
export interface Delivery {
  from: number
  highWatermark: number
  at: number
}

/** A consumer group or a share group, as its coordinator reports it. */
export interface Group {
  name: string
  isShare: boolean
  isRebalancing: boolean
  /** The times of events since the group was last empty. They are 0 or null while it is empty. */
  dates: { firstJoinAt: number; changedAt: number; firstOffsetFetchAt: number | null }
  members: Member[]
  commits: Commit[]
}

/** A member of a group, with its subscribed topics and its assigned partitions. */
export interface Member {
  id: string
  clientId: string
  topics: string[]
  assigned: { topic: string; partition: number }[]
}

/** A committed offset, and the time of its commit. */
export interface Commit {
  topic: string
  partition: number
  offset: number
  at: number
}

/** A client id that has used a group's offsets. */
export interface GroupClient {
  group: string
  clientId: string
  /** False for a consumer that assigns itself partitions, and for an admin client. */
  hasJoined: boolean
  /** True if it has asked for the offsets in a way that admin clients don't. */
  hasAskedAsConsumer: boolean
  /** True if it has committed without being a member. */
  hasCommitted: boolean
  /** When it first joined. Null if it has not joined since the group or its offsets were deleted. */
  memberSince: number | null
  /** The time at which the client asked to leave the group. Null for a member that was removed, or has crashed. */
  leftAt: number | null
  isConnected: boolean
  usedAt: number
  topics: { name: string; partitions: number[] }[]
}

// The queues: see src/queues/server/progress.rs and src/queues/core/calls/progress.rs.

/** What the queue server knows of its queues and their consumers. */
export interface ServerProgress {
  startedAt: number
  isBlocked: boolean
  work: {
    /** True while a message is between two queues, or a change is not stored. */
    isMoving: boolean
    jmsVhost: string
    /** The JMS topics that were used. */
    topics: string[]
    /** Empty unless the request names an exchange. */
    exchanges: string[]
    queues: Queue[]
  }
  topicReaders: TopicReader[]
}

/** The queue server's consumer of a Kafka topic, for a stream or a queue with `x-kafka-topic`. */
export interface TopicReader {
  id: number
  topic: string
  topicId: string | null
  /** True if it has fetched records that it has not passed on. */
  hasRecords: boolean
  /** The next offsets to fetch. */
  positions: { partition: number; offset: number }[]
}

/** A queue or a stream, with its consumers and its message counts. */
export interface Queue {
  id: number
  vhost: string
  name: string
  isStream: boolean
  isPaused: boolean
  /** True for a queue of direct reply-to. */
  isForReplies: boolean
  /** True if it gets the messages of the request's topic or exchange. */
  isBound: boolean
  consumers: Consumer[]
  lastReader: LastReader | null
  ready: number
  unacked: number
  /** The ids of the first jobs among the unacknowledged messages. */
  runningJobs: string[]
  /** The ids of its topic readers. */
  topicReaders: number[]
  published: number
  delivered: number
}

/** A consumer of a queue, and how it has acknowledged its messages. */
export interface Consumer {
  client: Client
  /** True while it can't get messages yet. */
  isStarting: boolean
  hasGotMessages: boolean
  hasAutoAcked: boolean
  hasAckedOutsideTransaction: boolean
}

/** The client that has last cancelled a consumer or called `get`, since the last reset. */
export interface LastReader {
  client: Client
  /** True while its channel or session is open. */
  isOpen: boolean
  hasAutoAcked: boolean
}

/** The connection to which a consumer belongs. */
export interface Client {
  /** The connection's name, the container id or the JMS client id. It may be empty. */
  id: string
  /** Both ends, such as `127.0.0.1:50000 -> 127.0.0.1:5672`. */
  address: string
  protocol: string
  product: string
  isShovel: boolean
}
