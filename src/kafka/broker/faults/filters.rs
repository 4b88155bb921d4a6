//! Which of a fault's filters apply to each API.

use tabmq_protocol::ApiKey;

/// The filters that can match the requests of an API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FaultFilters {
    /// Its requests name groups.
    pub group: bool,
    /// Its requests name topics.
    pub topic: bool,
    /// Its requests name partitions, and its responses have an error for each.
    pub partition: bool,
    /// A topic in its requests belongs to a group, so both filters can match at once.
    pub topic_of_group: bool,
}

impl FaultFilters {
    /// The filters of an API that clients call.
    pub fn of(api: ApiKey) -> Self {
        use ApiKey::*;
        let none = Self {
            group: false,
            topic: false,
            partition: false,
            topic_of_group: false,
        };
        match api {
            Produce
            | Fetch
            | ListOffsets
            | DeleteRecords
            | OffsetForLeaderEpoch
            | DescribeProducers
            | AddPartitionsToTxn
            | WriteTxnMarkers
            | ElectLeaders
            | AlterPartitionReassignments
            | AlterReplicaLogDirs => Self {
                topic: true,
                partition: true,
                ..none
            },
            OffsetCommit
            | OffsetFetch
            | OffsetDelete
            | TxnOffsetCommit
            | ShareFetch
            | ShareAcknowledge
            | DescribeShareGroupOffsets
            | AlterShareGroupOffsets
            | InitializeShareGroupState
            | ReadShareGroupState
            | WriteShareGroupState
            | DeleteShareGroupState
            | ReadShareGroupStateSummary => Self {
                group: true,
                topic: true,
                partition: true,
                topic_of_group: true,
            },
            DeleteShareGroupOffsets => Self {
                group: true,
                topic: true,
                topic_of_group: true,
                ..none
            },
            DescribeConfigs | AlterConfigs | IncrementalAlterConfigs => Self {
                group: true,
                topic: true,
                ..none
            },
            Metadata
            | DescribeTopicPartitions
            | CreateTopics
            | DeleteTopics
            | CreatePartitions
            | DescribeLogDirs
            | DescribeAcls
            | CreateAcls
            | DeleteAcls
            | ListPartitionReassignments => Self {
                topic: true,
                ..none
            },
            FindCoordinator
            | JoinGroup
            | SyncGroup
            | Heartbeat
            | LeaveGroup
            | DescribeGroups
            | DeleteGroups
            | ConsumerGroupHeartbeat
            | ConsumerGroupDescribe
            | ShareGroupHeartbeat
            | ShareGroupDescribe
            | AddOffsetsToTxn => Self {
                group: true,
                ..none
            },
            _ => none,
        }
    }
}
