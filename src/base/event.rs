//! Events from which the web page that runs the cluster learns its state. The broker concerned
//! emits the event; its host adds the broker's id and the time.

use serde::Serialize;

use crate::coded::Coded;
use crate::types::{
    BrokerId, Generation, LeaderEpoch, Offset, PartitionEpoch, PartitionIndex, ProducerEpoch,
    ProducerId, TopicName, TopicPartition,
};

/// An event of a broker. Most events are discrete, and each one is sent to the page. A frequent
/// event reports a current state: of these the host sends only the latest per frame and
/// [`StateKey`].
///
/// The host adds `at`, `broker`, and `frequent: true` to the fields of an event, so no event may
/// have fields of these names. After a change, run `node scripts/event-types.mjs`: it generates the
/// types for JavaScript from this file.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(
    tag = "type",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
/// Something that has happened in a broker, as the page and the tests learn of it.
pub enum ClusterEvent {
    /// This node's role in the Raft quorum changed.
    QuorumRole {
        /// `unattached`, `voted`, `prospective`, `candidate`, `follower`, `leader`, `resigned`,
        /// `observer`.
        role: &'static str,
        /// The quorum's epoch.
        epoch: LeaderEpoch,
        /// The quorum's leader, if this node knows it.
        leader: Option<BrokerId>,
    },
    /// This node has become the active controller.
    ControllerActive {
        /// The quorum's epoch.
        epoch: LeaderEpoch,
    },
    /// This node has a new snapshot of the metadata log.
    MetadataSnapshot {
        /// The snapshot has the state of all records below this offset.
        end: Offset,
        /// The epoch of the last record below `end`.
        epoch: LeaderEpoch,
        /// Size of the snapshot.
        bytes: u64,
        /// True if the snapshot was fetched from the leader, false if this node wrote it.
        fetched: bool,
    },
    /// The quorum's voters changed, according to this node's log.
    QuorumVoters {
        /// The new set of voters.
        voters: Vec<BrokerId>,
    },
    /// The state of this broker at the controller changed.
    BrokerState {
        /// `registered` (fenced) or `running` (may lead partitions).
        state: &'static str,
    },
    /// This broker was frozen for so long that other brokers may have become leaders. It checks
    /// this before it continues.
    Paused {
        /// Duration in ms.
        for_ms: u64,
    },
    /// The controller registered a broker.
    BrokerRegistered {
        /// The broker concerned.
        id: BrokerId,
    },
    /// The controller fenced a broker: until it is back it leads no partition and is in no ISR.
    BrokerFenced {
        /// The broker concerned.
        id: BrokerId,
    },
    /// The controller unfenced a broker: it may lead partitions.
    BrokerUnfenced {
        /// The broker concerned.
        id: BrokerId,
    },
    /// The controller created a topic.
    TopicCreated {
        /// The topic.
        topic: TopicName,
        /// Number of partitions.
        partitions: usize,
        /// Number of replicas of each partition.
        replication_factor: usize,
    },
    /// The controller added partitions to a topic.
    PartitionsCreated {
        /// The topic.
        topic: TopicName,
        /// The new number of partitions.
        partitions: usize,
    },
    /// The controller changed a config of a topic. Not emitted for the configs that a topic is
    /// created with.
    ConfigChanged {
        /// The topic.
        topic: TopicName,
        /// The config.
        name: String,
        /// The new value. `None`: the config has its default again.
        value: Option<String>,
    },
    /// The controller deleted a topic.
    TopicDeleted {
        /// The topic.
        topic: TopicName,
    },
    /// The controller unregistered a broker: it has left the cluster.
    BrokerUnregistered {
        /// The broker concerned.
        id: BrokerId,
    },
    /// The controller changed a partition: a new leader, another ISR, or other replicas.
    PartitionChanged {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The leader. `None` while no replica of the ISR is alive.
        leader: Option<BrokerId>,
        /// The leader epoch.
        leader_epoch: LeaderEpoch,
        /// Incremented with each change of the partition.
        partition_epoch: PartitionEpoch,
        /// Replicas, preferred leader first. During a reassignment the new replicas, followed by
        /// those to remove.
        replicas: Vec<BrokerId>,
        /// Replicas that a reassignment is adding.
        adding: Vec<BrokerId>,
        /// Replicas that the reassignment will remove.
        removing: Vec<BrokerId>,
        /// The in-sync replicas.
        isr: Vec<BrokerId>,
        /// Replicas that may lead when the ISR is empty (KIP-966).
        elr: Vec<BrokerId>,
        /// True if this change elected a leader.
        elected: bool,
        /// True if the elected leader may lack committed records.
        unclean: bool,
    },
    /// This broker's role in a partition changed.
    PartitionRole {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// `leader`, `follower`, or `offline` (no leader known).
        role: &'static str,
        /// The leader.
        leader: Option<BrokerId>,
        /// The leader epoch.
        leader_epoch: LeaderEpoch,
        /// Incremented with each change of the partition.
        partition_epoch: PartitionEpoch,
        /// Replicas, preferred leader first.
        replicas: Vec<BrokerId>,
        /// The in-sync replicas.
        isr: Vec<BrokerId>,
    },
    /// The offsets of a replica on this broker. Frequent.
    PartitionProgress {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The log start offset.
        log_start: Offset,
        /// Consumers see records below this.
        high_watermark: Offset,
        /// The last stable offset: consumers with `read_committed` see records below this.
        last_stable: Offset,
        /// The offset of the next record.
        log_end: Offset,
        /// Size of the log.
        bytes: u64,
    },
    /// The segments of a log on this broker, when it is opened and after each change. Frequent.
    LogSegments {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// Base offset and size of each segment, ascending. The last one is active;
        /// `PartitionProgress` reports how it grows.
        segments: Vec<(Offset, u64)>,
    },
    /// A client fetched from a partition that this broker leads. Frequent.
    ConsumerFetched {
        /// The client id in the request.
        client_id: String,
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The offset from which it fetched.
        offset: Offset,
    },
    /// A replica on this broker truncated its log to match its leader's.
    Truncated {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The log end offset before.
        from: Offset,
        /// The log end offset after.
        to: Offset,
    },
    /// A log of this broker started a new segment.
    SegmentRolled {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The segment's base offset.
        base: Offset,
    },
    /// Retention deleted a log's oldest segments on this broker.
    SegmentsDeleted {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The log start offset before.
        from: Offset,
        /// The log start offset now.
        to: Offset,
        /// Bytes freed.
        bytes: u64,
        /// `retention.ms` or `retention.bytes`.
        reason: &'static str,
    },
    /// This broker is compacting a log. Emitted at the beginning and after each 5% of the work.
    /// Frequent.
    LogCompacting {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The fraction of the work that is done, in thousandths: 0 to 999.
        permille: u32,
        /// The end of the part to compact (exclusive).
        to: Offset,
    },
    /// The compaction of a log on this broker stopped early: configs changed, the log was
    /// truncated, a write failed, or storage is damaged. The part that was compacted stays so.
    LogCompactionStopped {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The end of the compacted part (exclusive).
        to: Offset,
    },
    /// A compaction removed records from a log on this broker whose keys have later records.
    LogCompacted {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The start of the compacted part.
        from: Offset,
        /// The end of the compacted part (exclusive).
        to: Offset,
        /// Size of the part before.
        bytes_before: u64,
        /// Size of the part now.
        bytes_after: u64,
        /// Number of records removed.
        records_removed: u64,
    },
    /// When a log was opened, its end was damaged and was cut off.
    LogRecovered {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The new log end offset, which is the first lost offset.
        end: Offset,
        /// Bytes that were cut off.
        bytes_cut: u64,
        /// The damage, in words.
        reason: String,
        /// `reason` as a code with values.
        coded: Box<Coded>,
    },
    /// A closed segment in this broker's storage is damaged. If other replicas are in sync, one of
    /// them becomes leader, and this broker fetches the records again. Otherwise reads of the
    /// damaged records are refused, and later records are served.
    LogDamaged {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The first offset that can't be read.
        from: Offset,
        /// The next offset that can be read, if it is known.
        to: Option<Offset>,
    },
    /// A group's state changed on its coordinator.
    GroupState {
        /// The group.
        group: String,
        /// Kafka's name of its type: `classic`, `consumer` (KIP-848) or `share` (KIP-932).
        kind: &'static str,
        /// Kafka's state name: `Empty`, `Stable` or `Dead`; for a classic group also
        /// `PreparingRebalance` and `CompletingRebalance`, for a consumer group `Assigning` and
        /// `Reconciling`.
        state: &'static str,
        /// The generation, or the epoch of a consumer or share group.
        generation: Generation,
        /// The members.
        members: Vec<GroupMember>,
        /// The reason for the change, in words.
        reason: String,
        /// `reason` as a code with values.
        coded: Box<Coded>,
    },
    /// A group has committed an offset, or a new coordinator has loaded it. Frequent.
    OffsetsCommitted {
        /// The group.
        group: String,
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The next offset the group will read.
        offset: Offset,
    },
    /// A share group's dead letters could not be written, and are lost (KIP-1191).
    DeadLettersLost {
        /// The group.
        group: String,
        /// The topic of the originals.
        topic: TopicName,
        /// The partition of the originals.
        partition: PartitionIndex,
        /// Number of records.
        count: i64,
        /// The reason, in words, or Kafka's name of the error.
        reason: String,
        /// `reason` as a code with values.
        coded: Box<Coded>,
    },
    /// The records of a partition that a share group has begun to read and not finished, from the
    /// partition's leader. Frequent.
    SharedRecords {
        /// The group.
        group: String,
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// The epoch in which this broker leads the partition. A later leader knows nothing of
        /// these acquisitions.
        leader_epoch: LeaderEpoch,
        /// All records before this offset are finished.
        start: Offset,
        /// No member has got a record from this offset on.
        end: Offset,
        /// Number of finished records between `start` and `end`.
        finished: u64,
        /// Number of records that members have now.
        acquired: u64,
        /// Those records, ascending: at most the first 100 entries.
        held: Vec<HeldRecords>,
        /// Records that members gave back or lost, and that no member has now: first and last
        /// offset, and the number of deliveries so far. At most the first 100 entries.
        returned: Vec<(Offset, Offset, u32)>,
    },
    /// The state of a transactional id changed on its coordinator. Frequent.
    TransactionState {
        /// The transactional id.
        id: String,
        /// Kafka's state name: `Empty`, `Ongoing`, `PrepareCommit`, `PrepareAbort`,
        /// `CompleteCommit`, `CompleteAbort`, or `Dead` when the coordinator has deleted an unused
        /// id.
        state: &'static str,
        /// The producer id.
        producer_id: ProducerId,
        /// The producer epoch.
        epoch: ProducerEpoch,
        /// The partitions of the open transaction.
        partitions: Vec<TopicPartition>,
        /// When the transaction began, ms since the Unix epoch.
        started_at: Option<i64>,
        /// The coordinator aborts a transaction that is open for longer, ms.
        timeout_ms: u32,
    },
    /// A call of the storage has failed, or has been pending for seconds. None of its records was
    /// acknowledged.
    StorageFailed {
        /// The storage's error message.
        reason: String,
        /// `reason` as a code with values.
        coded: Box<Coded>,
    },
    /// The browser's quota, the disk or the memory is full: this broker refuses records of clients
    /// until there is room.
    StorageFull {
        /// In Node: what is full, and what helps.
        #[serde(skip_serializing_if = "Option::is_none")]
        coded: Option<Box<Coded>>,
    },
    /// This broker's storage has room again.
    StorageHasRoom,
    /// This broker closed a connection because of an invalid request.
    ConnectionRefused {
        /// The error in the request.
        reason: String,
    },
    /// This broker's authorizer refused a client's request. The broker reports the same refusal
    /// again only after the ACLs have changed.
    AccessDenied {
        /// The client's principal, such as `User:ann`.
        principal: String,
        /// The client's IP address.
        host: String,
        /// One of `Read`, `Write`, `Create`, `Delete`, `Alter`, `Describe`, `ClusterAction`,
        /// `DescribeConfigs`, `AlterConfigs` or `IdempotentWrite`.
        operation: &'static str,
        /// One of `Topic`, `Group`, `Cluster` or `TransactionalId`.
        resource_type: &'static str,
        /// The resource's name, up to 256 bytes of it.
        resource_name: String,
        /// The request's API, such as Produce. Empty if another port has asked for its client.
        api: String,
    },
    /// The controlled shutdown is complete: the host may end this broker.
    ReadyToStop,
}

/// A member of a consumer group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct GroupMember {
    /// The member id.
    pub id: String,
    /// The client id.
    pub client_id: String,
    /// The client's address, as in DescribeGroups.
    pub host: String,
    /// True if the member has a `group.instance.id` and so keeps its assignment across a restart
    /// (KIP-345).
    pub is_static: bool,
}

/// Consecutive records that a member of a share group has got together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct HeldRecords {
    /// The first offset.
    pub first: Offset,
    /// The last offset.
    pub last: Offset,
    /// The member id.
    pub member: String,
    /// How often the records were delivered, this time included.
    pub deliveries: u32,
    /// When the member loses them, unless it has acknowledged them or extended its lock, ms since
    /// the Unix epoch.
    pub locked_until: i64,
}

/// Identifies the state that a frequent event reports.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct StateKey {
    partition: PartitionIndex,
    kind: StateKind,
    topic: Option<TopicName>,
    /// The client, group or transaction.
    owner: String,
}

/// The type of a frequent event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum StateKind {
    Progress,
    Segments,
    Compacting,
    Fetched,
    Committed,
    Shared,
    Transaction,
}

impl ClusterEvent {
    /// A `StorageFailed` with this reason.
    pub fn storage_failed(coded: Coded) -> Self {
        Self::StorageFailed {
            reason: coded.text.clone(),
            coded: Box::new(coded),
        }
    }

    /// The state that a frequent event reports. `None` for a discrete event. Only this function
    /// decides which events are frequent.
    pub fn state_key(&self) -> Option<StateKey> {
        let (kind, topic, partition, client) = match self {
            ClusterEvent::PartitionProgress {
                topic, partition, ..
            } => (StateKind::Progress, topic, partition, ""),
            ClusterEvent::LogSegments {
                topic, partition, ..
            } => (StateKind::Segments, topic, partition, ""),
            ClusterEvent::LogCompacting {
                topic, partition, ..
            } => (StateKind::Compacting, topic, partition, ""),
            ClusterEvent::ConsumerFetched {
                client_id,
                topic,
                partition,
                ..
            } => (StateKind::Fetched, topic, partition, client_id.as_str()),
            ClusterEvent::OffsetsCommitted {
                group,
                topic,
                partition,
                ..
            } => (StateKind::Committed, topic, partition, group.as_str()),
            ClusterEvent::SharedRecords {
                group,
                topic,
                partition,
                ..
            } => (StateKind::Shared, topic, partition, group.as_str()),
            ClusterEvent::TransactionState { id, .. } => {
                return Some(StateKey {
                    partition: PartitionIndex(0),
                    kind: StateKind::Transaction,
                    topic: None,
                    owner: id.clone(),
                });
            }
            _ => return None,
        };
        Some(StateKey {
            partition: *partition,
            kind,
            topic: Some(topic.clone()),
            owner: client.to_owned(),
        })
    }
}
