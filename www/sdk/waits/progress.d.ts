// What the brokers and the queue server report about their progress. It is plain JSON, so that a joined page can get
// it. Times are dates by the brokers' clock, in ms.

export interface Question {
  probes: Probe[]
  /** A JMS topic whose subscriptions are to be marked as `isBound`. */
  topic?: string | undefined
  /** An exchange whose queues are to be marked as `isBound`. */
  exchange?: string | undefined
  /** The ports first pass on what their sockets have received. */
  readsSockets?: boolean
}

/** Numbers that change with each turn of a broker or the queue server, except those that only answer a poll. */
export interface Turns {
  /** By id. */
  brokers: Record<number, number | undefined>
  queues?: number | undefined
}

/** Asks a worker to respond after a pause, as soon as its number of turns differs from `count`. */
export interface TurnQuestion {
  count: number | undefined
  pauseMs: number
  /** It responds anyway if the count has stayed the same for so long after the pause. */
  idleMs: number
}

/** Asks for the first record that a consumer gets from an offset on. */
export interface Probe {
  topicId: string
  partition: number
  from: number
  readCommitted: boolean
}

export interface Answer {
  /** The brokers that have answered. */
  brokers: BrokerProgress[]
  /** Absent unless the app has opened the queues. With status 200, its body is a ServerProgress. */
  queues?: import('../amqp/messages.js').ApiResponse
}

// Kafka: see src/kafka/broker/progress/.

export interface BrokerProgress {
  id: number
  /** See `Turns`. */
  turns?: number
  date: number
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
}

export interface Log {
  topicId: string
  partition: number
  epoch: number
  start: number
  end: number
  readers: Reader[]
  /** See src/kafka/share/progress.rs. */
  shares: { group: string; start: number; hasBegun: boolean; readCommitted: boolean; members: string[] }[]
}

/** A connection that has fetched a partition. A closed one is listed only if it got records. */
export interface Reader {
  clientId: string
  /** The name of the client's library, or empty. */
  software: string
  isOpen: boolean
  /** True if it is open, and its last fetch included this partition. */
  isFetching: boolean
  readCommitted: boolean
  /** The offset of its last fetch. */
  offset: number
  /** When the connection first fetched any partition. */
  beganAt: number
  firstFetchedAt: number
  fetchedAt: number
  /** True if its client id had asked this leader for an offset, as a consumer does that has no position yet. */
  hasLookedUp: boolean
  /** When its client id last did that, or 0. */
  lookedUpAt: number
  firstDelivery: Delivery | null
  lastDelivery: Delivery | null
}

/** A response that had records. */
export interface Delivery {
  from: number
  highWatermark: number
  at: number
}

export interface Group {
  name: string
  isShare: boolean
  isRebalancing: boolean
  /** What has happened since it was last empty. An empty group has 0 and null. */
  dates: { firstJoinAt: number; changedAt: number; firstOffsetFetchAt: number | null }
  members: Member[]
  commits: Commit[]
}

export interface Member {
  id: string
  clientId: string
  topics: string[]
  assigned: { topic: string; partition: number }[]
}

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
  /** When it said that it leaves. Null for a member that was removed, or has crashed. */
  leftAt: number | null
  isConnected: boolean
  usedAt: number
  topics: { name: string; partitions: number[] }[]
}

// The queues: see src/queues/server/progress.rs and src/queues/core/calls/progress.rs.

export interface ServerProgress {
  startedAt: number
  isBlocked: boolean
  work: {
    /** By the queue server's clock, which `advanceTime` moves. */
    date: number
    /** True while a message is between two queues, or a change is not stored. */
    isMoving: boolean
    jmsVhost: string
    /** The JMS topics that were used. */
    topics: string[]
    /** Empty unless the question names an exchange. */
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

export interface Queue {
  id: number
  vhost: string
  name: string
  isStream: boolean
  isPaused: boolean
  /** True for a queue of direct reply-to. */
  isForReplies: boolean
  /** True if it gets the messages of the question's topic or exchange. */
  isBound: boolean
  /** True if an injected fault has cut a consumer off, and none has come since. */
  expectsConsumer: boolean
  consumers: Consumer[]
  lastReader: LastReader | null
  ready: number
  unacked: number
  /** The ids of its topic readers. */
  topicReaders: number[]
  published: number
  delivered: number
}

export interface Consumer {
  client: Client
  /** True while it can't get messages yet. */
  isStarting: boolean
  hasGotMessages: boolean
  hasAutoAcked: boolean
  hasAckedOutsideTransaction: boolean
}

/** The client that has last cancelled a consumer or called `get`. */
export interface LastReader {
  client: Client
  /** By the queue server's clock. */
  at: number
  /** True while its channel or session is open. */
  isOpen: boolean
  /** The queue's `published` at that time. */
  published: number
  /** True for a `get`. */
  isPolling: boolean
  hasAutoAcked: boolean
}

export interface Client {
  /** The connection's name, the container id or the JMS client id. It may be empty. */
  id: string
  /** Both ends, such as `127.0.0.1:50000 -> 127.0.0.1:5672`. */
  address: string
  protocol: string
  product: string
  isShovel: boolean
}
