//! What the host says to a consumer, and what the consumer answers.

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Duration;
use tabmq_base::types::{Generation, TopicName};

use super::super::assignor::Strategy;
use super::super::fetcher::FetchedBatch;
use super::super::{ClientError, ClientOptions};

/// A consumer's settings.
#[derive(Debug, Clone)]
pub struct ConsumerOptions {
    /// Settings that all clients share.
    pub client: ClientOptions,
    /// `group.id`; `None` reads without a group and commits nothing.
    pub group_id: Option<String>,
    /// `group.protocol`.
    pub protocol: GroupProtocol,
    /// The assignors that this member supports, the preferred one first. For the classic protocol.
    pub assignors: Vec<Strategy>,
    /// `session.timeout.ms`: the coordinator removes a member that sends no heartbeat for this
    /// long.
    pub session_timeout: Duration,
    /// `max.poll.interval.ms` (KIP-62): a member leaves its group when the host works on a batch
    /// for longer than this, and joins again when the host is done. A rebalance waits for a member
    /// for as long.
    pub max_poll_interval: Duration,
    /// `max.poll.records`: the most records in one batch for the host; `None` for all that were
    /// fetched.
    pub max_poll_records: Option<usize>,
    /// `heartbeat.interval.ms`.
    pub heartbeat_interval: Duration,
    /// `auto.commit.interval.ms`: the shortest time between two automatic commits; `None` leaves
    /// commits to the host.
    pub auto_commit: Option<Duration>,
    /// `fetch.min.bytes`: a broker answers a fetch at once when it has this many bytes; at least 1.
    pub fetch_min_bytes: i32,
    /// `fetch.max.bytes`.
    pub fetch_bytes: i32,
    /// `max.partition.fetch.bytes`.
    pub partition_bytes: i32,
    /// `fetch.max.wait.ms`: how long a broker holds a fetch that has no new records.
    pub fetch_wait: Duration,
    /// `isolation.level`: true for `read_committed`, which leaves out the records of open and
    /// aborted transactions.
    pub read_committed: bool,
    /// `allow.auto.create.topics`: subscribing to an unknown topic may create it.
    pub create_topics: bool,
}

/// How the members of a group share its partitions.
#[derive(Debug, Clone)]
pub enum GroupProtocol {
    /// One of the members divides the partitions, while all stop reading.
    Classic,
    /// The coordinator divides them, and moves single partitions (KIP-848).
    Consumer {
        /// This member's id, which no other member may have: a UUID.
        member_id: String,
        /// `group.remote.assignor`: `uniform` or `range`; `None` for the coordinator's choice.
        assignor: Option<String>,
    },
}

/// A call to a consumer.
#[derive(Debug, Clone)]
pub enum ConsumerCall {
    /// Subscribe to topics.
    Subscribe {
        /// The topics.
        topics: Vec<TopicName>,
        /// Where to start without a committed offset: true for the log start offset, false for the
        /// end.
        from_beginning: bool,
    },
    /// Join the group and start to read.
    Start,
    /// Ask for the next batches, at most one for each partition. Without any, the result is empty
    /// after `wait`.
    Poll {
        /// The maximum number of batches.
        batches_max: usize,
        /// The longest wait.
        wait: Duration,
    },
    /// Report that the handler has finished every record of a batch below `next` and goes on.
    /// `max_poll_interval` starts again.
    Progress {
        /// The batch's topic.
        topic: TopicName,
        /// The batch's partition.
        partition: i32,
        /// The first offset that the handler has not finished.
        next: i64,
    },
    /// Answer `ConsumerEvent::Assign`.
    Assign {
        /// The generation that the event named.
        generation: Generation,
        /// Each member's assignment, encoded as the assignor's members read it.
        assignments: Vec<(String, Bytes)>,
    },
    /// Report how far the host has processed a partition's batch.
    Processed {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: i32,
        /// The first offset that the handler has not finished. If it is inside the batch, the rest
        /// is handed out again.
        next: i64,
    },
    /// Commit offsets. Each entry has a topic, a partition, the next offset to read, and metadata.
    Commit(Vec<(TopicName, i32, i64, Option<String>)>),
    /// Move the position of a partition. The group's next commit has the new offset as well. In a
    /// partition that is not assigned, the seek waits until it is.
    Seek {
        /// The partition's topic.
        topic: TopicName,
        /// The partition to move in.
        partition: i32,
        /// The offset to read next, or one of ListOffsets' timestamps: `LATEST` (-1) or `EARLIEST`
        /// (-2).
        offset: i64,
    },
    /// Pause partitions. An empty list means the whole topic.
    Pause(Vec<(TopicName, Vec<i32>)>),
    /// Resume partitions. An empty list means the whole topic.
    Resume(Vec<(TopicName, Vec<i32>)>),
    /// Send the next heartbeat now: the host has heard that the group rebalances.
    Heartbeat,
    /// The host ends now: commit and leave the group, and wait for no answer.
    Depart,
    /// Commit, leave the group, and close the connections.
    Close,
}

/// The result of a call.
#[derive(Debug, Clone, PartialEq)]
pub enum ConsumerReply {
    /// Done.
    Done,
    /// Batches.
    Batches(Vec<FetchedBatch>),
}

/// An event of a consumer or share consumer.
#[derive(Debug, Clone, PartialEq)]
pub enum ConsumerEvent {
    /// The member has its assignment in a new generation. A consumer without a group reports this
    /// once it knows where each partition's reading begins.
    Assigned {
        /// The generation.
        generation: Generation,
        /// This member's id.
        member_id: String,
        /// The id of the group's leader, which divided the partitions.
        leader_id: String,
        /// The assignor.
        protocol: String,
        /// The partitions assigned to this member.
        partitions: SortedMap<TopicName, Vec<i32>>,
    },
    /// A rebalance begins, and this member gives up these partitions. Their records that are not
    /// committed will be read again, perhaps by another member.
    Revoked(SortedMap<TopicName, Vec<i32>>),
    /// The coordinator removed this member; others may have its partitions already.
    Lost,
    /// This member leads its group, and the host's assignor is to divide the partitions.
    /// `ConsumerCall::Assign` answers.
    Assign {
        /// The generation of the assignment.
        generation: Generation,
        /// The assignor's name.
        protocol: String,
        /// Each member's id, with the data that its assignor sent when it joined.
        members: Vec<(String, Bytes)>,
        /// The topics that any member is subscribed to, each with the number of partitions that
        /// the assignment must cover. The leader joins again only when a topic has more.
        topics: Vec<(TopicName, i32)>,
    },
    /// The coordinator answered a heartbeat.
    Heartbeat,
    /// The coordinator has stored these offsets. Each entry has a topic, a partition and the next
    /// offset to read.
    Committed(Vec<(TopicName, i32, i64)>),
    /// Only a share consumer has this event. The broker has not taken the acknowledgements of these
    /// records, or has ended their locks while a handler works on them. They may be delivered
    /// again, perhaps to another member.
    NotAcknowledged {
        /// The error, with the topic and the partition.
        error: ClientError,
        /// The records' offsets.
        offsets: Vec<i64>,
    },
    /// A partition can't be read. The consumer reads the others, and tries this one again. Without
    /// a partition, a request that the consumer repeats by itself has failed, such as an automatic
    /// commit.
    PartitionFailed(ClientError),
    /// The consumer can't continue, for example because it lacks a permission. The host must close
    /// it.
    Crashed(ClientError),
}
