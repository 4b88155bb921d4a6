//! The calls of an admin client, and their results: plain data.

use serde::Serialize;

use tabmq_base::types::Uuid;

/// A topic to create.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NewTopic {
    /// Its name.
    pub topic: String,
    /// The number of partitions; `None` for the broker's default.
    pub partitions: Option<i32>,
    /// The replication factor; `None` for the broker's default.
    pub replication_factor: Option<i16>,
    /// Each partition's replicas, preferred leader first. If it is empty, the controller places
    /// them. Otherwise the two numbers above are `None`.
    pub replicas: Vec<(i32, Vec<i32>)>,
    /// Configs by name.
    pub configs: Vec<(String, String)>,
}

/// A config's name and its new value; `None` unsets it.
pub type ConfigChange = (String, Option<String>);

/// A partition and its new replicas, preferred leader first; `None` cancels a reassignment.
pub type NewReplicas = (i32, Option<Vec<i32>>);

/// A topic, its new number of partitions, and the replicas of each new one. Without replicas, the
/// controller places them.
pub type NewPartitions = (String, i32, Vec<Vec<i32>>);

/// Which transactional ids to list. A filter that is empty or `None` matches all.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TransactionFilter {
    /// Kafka's names of states.
    pub states: Vec<String>,
    /// Producer ids.
    pub producer_ids: Vec<i64>,
    /// Only transactions that have been open for longer than this many ms.
    pub duration: Option<i64>,
    /// A regular expression for the whole transactional id.
    pub pattern: Option<String>,
}

/// A transaction in one partition, as DescribeProducers has it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HangingTransaction {
    /// The topic.
    pub topic: String,
    /// The partition.
    pub partition: i32,
    /// The producer of the transaction.
    pub producer_id: i64,
    /// Its epoch.
    pub producer_epoch: i16,
    /// The epoch of the coordinator that ended the producer's last transaction in the partition; 0
    /// if none has.
    pub coordinator_epoch: i32,
}

/// An ACL or a filter of ACLs, with Kafka's numbers. In a filter, `None` matches every text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct Acl {
    pub resource_type: i8,
    pub resource_name: Option<String>,
    pub resource_pattern_type: i8,
    pub principal: Option<String>,
    pub host: Option<String>,
    pub operation: i8,
    pub permission_type: i8,
}

/// A call to an admin client.
#[derive(Debug, Clone)]
pub enum AdminCall {
    /// Create topics.
    CreateTopics {
        /// The topics to create.
        topics: Vec<NewTopic>,
        /// Only validate the request.
        validate_only: bool,
    },
    /// Delete topics.
    DeleteTopics(Vec<String>),
    /// Add partitions to topics.
    CreatePartitions {
        /// The topics, with their new partitions.
        topics: Vec<NewPartitions>,
        /// Only validate the request.
        validate_only: bool,
    },
    /// Describe topics and their partitions. `None` means all topics.
    FetchTopicMetadata(Option<Vec<String>>),
    /// Look up offsets of a topic's partitions by timestamp.
    ListOffsets {
        /// The topic.
        topic: String,
        /// Ms since the Unix epoch, or -1 for the latest offset, -2 for the earliest.
        timestamp: i64,
        /// `None` for all partitions.
        partitions: Option<Vec<i32>>,
        /// True if the latest offset is the last stable offset, not the high watermark.
        read_committed: bool,
    },
    /// Read the size of each replica on a broker.
    DescribeLogDirs(i32),
    /// Delete the records below an offset.
    DeleteRecords {
        /// The topic.
        topic: String,
        /// With an id, tabmq's brokers spare another topic of this name.
        topic_id: Option<Uuid>,
        /// Each partition with its new log start offset; -1 for the high watermark.
        partitions: Vec<(i32, i64)>,
    },
    /// Read a group's committed offsets. Without `topics`, those of all topics are read.
    FetchOffsets {
        /// The group.
        group: String,
        /// Topic and partitions.
        topics: Option<Vec<(String, Vec<i32>)>>,
    },
    /// Commit offsets for a group without members.
    CommitOffsets {
        /// The group.
        group: String,
        /// The topic.
        topic: String,
        /// Partition, offset and metadata.
        partitions: Vec<(i32, i64, Option<String>)>,
    },
    /// Read the offsets of a share group, and how many records are left after each.
    FetchShareOffsets(String),
    /// Let a share group without members continue at other offsets.
    SetShareOffsets {
        /// The group.
        group: String,
        /// The topic.
        topic: String,
        /// Partition and offset.
        partitions: Vec<(i32, i64)>,
    },
    /// Delete a share group's offsets in these topics.
    DeleteShareOffsets {
        /// The group.
        group: String,
        /// The topics.
        topics: Vec<String>,
    },
    /// Describe the cluster.
    DescribeCluster,
    /// Describe the configs of resources: type (2 topic, 4 broker, 32 group) and name.
    DescribeConfigs(Vec<(i8, String)>),
    /// Set or unset configs of a resource.
    AlterConfigs {
        /// Type, name and changes of each.
        resources: Vec<(i8, String, Vec<ConfigChange>)>,
        /// Only validate the request.
        validate_only: bool,
    },
    /// Move partitions to other replicas, or cancel such a reassignment.
    AlterPartitionReassignments(Vec<(String, Vec<NewReplicas>)>),
    /// List the reassignments of these partitions, or all of them.
    ListPartitionReassignments(Option<Vec<(String, Vec<i32>)>>),
    /// Elect leaders for these partitions, or for all.
    ElectLeaders {
        /// True for an unclean election, which may lose records; false to elect the preferred
        /// leader.
        unclean: bool,
        /// Topic and partitions.
        partitions: Option<Vec<(String, Vec<i32>)>>,
    },
    /// Unregister a broker that has left for good.
    UnregisterBroker(i32),
    /// List all groups.
    ListGroups,
    /// List the resources of one type that have configs (KIP-1142).
    ListConfigResources(i8),
    /// Describe groups.
    DescribeGroups(Vec<String>),
    /// Delete groups.
    DeleteGroups(Vec<String>),
    /// List the transactional ids of all coordinators that match the filter.
    ListTransactions(TransactionFilter),
    /// Describe a transactional id.
    DescribeTransaction(String),
    /// Describe the producers that have written to a topic's partitions. `None` means all
    /// partitions.
    DescribeProducers {
        /// The topic.
        topic: String,
        /// The partitions.
        partitions: Option<Vec<i32>>,
    },
    /// Write an abort marker to one partition, for a transaction that its coordinator no longer has
    /// open.
    AbortTransaction(HangingTransaction),
    /// Abort the open transaction of a transactional id, and fence its producer.
    ForceTerminateTransaction(String),
    /// Remove members that can't leave their group by themselves.
    RemoveMembers {
        /// The group.
        group: String,
        /// Their ids.
        members: Vec<String>,
        /// The reason, in plain words. The coordinator reports it as the cause of the rebalance
        /// (KIP-800).
        reason: String,
    },
    /// Take a member out of a share group, by sending its last heartbeat. Share groups have no
    /// LeaveGroup.
    RemoveShareMember {
        /// The group.
        group: String,
        /// The member's id.
        member: String,
    },
    /// Send the last heartbeat of a static member of a consumer group (KIP-848), so that another
    /// member may take its instance id and its partitions.
    ReleaseStaticMember {
        /// The group.
        group: String,
        /// The member's id.
        member: String,
        /// Its `group.instance.id`.
        instance: String,
    },
    /// Describe the quorum's voters and observers.
    DescribeQuorum,
    /// Make a broker a voter.
    AddRaftVoter {
        /// The broker's id.
        id: i32,
        /// The voter's directory id.
        directory: Uuid,
        /// The host of its listener.
        host: String,
        /// The port of its listener.
        port: u16,
    },
    /// Make a voter an observer.
    RemoveRaftVoter {
        /// The broker's id.
        id: i32,
        /// The voter's directory id.
        directory: Uuid,
    },
    /// Create ACLs. They must fit into one request.
    CreateAcls(Vec<Acl>),
    /// List the ACLs that match a filter.
    DescribeAcls(Acl),
    /// Delete the ACLs that match these filters.
    DeleteAcls(Vec<Acl>),
    /// Close the connections.
    Close,
}

/// The result of a call, as plain data for the host.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(untagged, rename_all_fields = "camelCase")]
pub enum AdminReply {
    /// Done.
    Done(bool),
    /// Topics.
    Topics(Vec<TopicDescription>),
    /// Offsets by partition.
    Offsets(Vec<PartitionOffset>),
    /// The replicas on a broker: topic, partition and size in bytes.
    Sizes(Vec<(String, i32, i64)>),
    /// Committed offsets.
    Committed(Vec<CommittedTopic>),
    /// The cluster's description.
    Cluster {
        /// Brokers.
        brokers: Vec<BrokerDescription>,
        /// The active controller.
        controller: Option<i32>,
        /// The cluster's id.
        cluster_id: String,
    },
    /// Reassignments under way.
    Reassignments(Vec<TopicReassignments>),
    /// The result of elections.
    Elections(Vec<TopicElections>),
    /// The quorum.
    Quorum(QuorumDescription),
    /// Configs.
    Configs(Vec<ConfigDescription>),
    /// The names of resources.
    Names(Vec<String>),
    /// Groups.
    Groups(Vec<GroupDescription>),
    /// Transactional ids.
    Transactions(Vec<ListedTransaction>),
    /// One transactional id.
    Transaction(TransactionDescription),
    /// The producers of each partition.
    Producers(Vec<PartitionProducers>),
    /// The ACLs that each filter has matched.
    Acls(Vec<Vec<Acl>>),
}

/// One topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct TopicDescription {
    pub name: String,
    pub topic_id: String,
    pub internal: bool,
    pub partitions: Vec<PartitionDescription>,
}

/// One partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct PartitionDescription {
    pub partition_error_code: i16,
    pub partition_id: i32,
    pub leader: i32,
    pub leader_epoch: i32,
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    pub offline_replicas: Vec<i32>,
}

/// One partition's offset.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct PartitionOffset {
    pub partition: i32,
    pub offset: String,
}

/// A group's offsets of one topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct CommittedTopic {
    pub topic: String,
    pub partitions: Vec<CommittedPartition>,
}

/// A group's committed offset of one partition; "-1" if there is none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct CommittedPartition {
    pub partition: i32,
    pub offset: String,
    pub metadata: Option<String>,
    /// Only for a share group: the number of records that it has not finished.
    pub lag: Option<String>,
}

/// One broker.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct BrokerDescription {
    pub node_id: i32,
    pub host: String,
    pub port: i32,
}

/// The quorum of the metadata log.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct QuorumDescription {
    pub leader_id: i32,
    pub leader_epoch: i32,
    pub high_watermark: String,
    pub voters: Vec<QuorumReplica>,
    pub observers: Vec<QuorumReplica>,
}

/// A voter or an observer; -1 stands for an unknown time or offset.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct QuorumReplica {
    pub replica_id: i32,
    pub directory_id: String,
    pub log_end_offset: String,
    pub last_fetch_timestamp: f64,
    pub last_caught_up_timestamp: f64,
}

/// One resource's configs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct ConfigDescription {
    pub resource_type: i8,
    pub resource_name: String,
    pub config_entries: Vec<ConfigValue>,
}

/// One config.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct ConfigValue {
    pub config_name: String,
    pub config_value: Option<String>,
    pub read_only: bool,
    pub is_default: bool,
    pub is_sensitive: bool,
    pub config_source: i8,
    pub config_type: i8,
    /// One sentence on what the config does, if the broker sent it.
    pub config_documentation: Option<String>,
    pub config_synonyms: Vec<ConfigSynonym>,
}

/// The value in force, or a value that would be in force if those before it were not set.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct ConfigSynonym {
    pub config_name: String,
    pub config_value: Option<String>,
    pub config_source: i8,
}

/// The reassignments of a topic's partitions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct TopicReassignments {
    pub topic: String,
    pub partitions: Vec<Reassignment>,
}

/// The reassignment of one partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct Reassignment {
    pub partition_index: i32,
    pub replicas: Vec<i32>,
    pub adding_replicas: Vec<i32>,
    pub removing_replicas: Vec<i32>,
}

/// The results of a topic's elections.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct TopicElections {
    pub topic: String,
    pub partitions: Vec<Election>,
}

/// The result of one partition's election: error code 0, or Kafka's error and its name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct Election {
    pub partition: i32,
    pub error_code: i16,
    pub error: Option<String>,
}

/// A transactional id in a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct ListedTransaction {
    pub transactional_id: String,
    pub producer_id: i64,
    pub state: String,
}

/// The state of a transactional id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct TransactionDescription {
    pub coordinator_id: i32,
    pub transactional_id: String,
    pub state: String,
    pub producer_id: i64,
    pub producer_epoch: i16,
    pub transaction_timeout_ms: i32,
    /// Ms since the Unix epoch; `None` if no transaction is open.
    pub transaction_start_time_ms: Option<i64>,
    pub topics: Vec<(String, Vec<i32>)>,
}

/// The producers that have written to a partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct PartitionProducers {
    pub partition: i32,
    pub active_producers: Vec<PartitionProducer>,
}

/// A producer as a partition's leader knows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct PartitionProducer {
    pub producer_id: i64,
    pub producer_epoch: i32,
    pub last_sequence: i32,
    pub last_timestamp: i64,
    /// The coordinator epoch of its last marker in the partition; `None` if there is none.
    pub coordinator_epoch: Option<i32>,
    /// The first offset of its open transaction; `None` if none is open.
    pub current_transaction_start_offset: Option<String>,
}

/// One group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct GroupDescription {
    pub group_id: String,
    pub protocol_type: String,
    pub state: String,
    pub protocol: String,
    /// Kafka's name of the group's type: `classic`, `consumer` or `share`.
    pub group_type: &'static str,
    /// Rises when members, subscriptions or topics change. `None` for a classic group.
    pub group_epoch: Option<i32>,
    /// The group epoch for which the members' targets were computed. `None` for a classic group.
    pub assignment_epoch: Option<i32>,
    pub members: Vec<MemberDescription>,
}

/// One member of a group. `topics` and `assignment` come from the consumer protocol's data in the
/// two fields before them. The assignment is a list: as a map it would become a JavaScript object,
/// which can't hold a topic named `__proto__`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs)]
pub struct MemberDescription {
    pub member_id: String,
    pub client_id: String,
    pub client_host: String,
    pub group_instance_id: Option<String>,
    pub member_metadata: Vec<u8>,
    pub member_assignment: Vec<u8>,
    pub topics: Vec<String>,
    pub assignment: Vec<(String, Vec<i32>)>,
    /// The assignment epoch that the member has reached. `None` in a classic group.
    pub member_epoch: Option<i32>,
    /// The partitions that the member will have. `None` unless the group is a consumer group.
    pub target_assignment: Option<Vec<(String, Vec<i32>)>>,
}
