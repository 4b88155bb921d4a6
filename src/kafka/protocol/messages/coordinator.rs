//! The records of the coordinators' topics, `__consumer_offsets`, `__transaction_state` and
//! `__share_group_state`: Kafka's `coordinator-key` and `coordinator-value` schemas.
//! Each coordinator's `schema.rs` says what stands before their fields.

use super::*;

message! { offset_commit_key::OffsetCommitKey, flexible never;
    OffsetCommitKey {
        group: StrBytes;
        topic: StrBytes;
        partition: i32;
    }
}

message! { offset_commit_value::OffsetCommitValue, flexible 4+;
    OffsetCommitValue {
        offset: i64;
        [3+] leader_epoch: i32 = -1;
        metadata: StrBytes;
        commit_timestamp: i64;
        [1] expire_timestamp: i64 = -1;
        [tag 0, 4+] topic_id: Uuid;
    }
}

message! { group_key::GroupKey, flexible never;
    GroupKey {
        group: StrBytes;
    }
}

message! { group_part_key::GroupPartKey, flexible never;
    GroupPartKey {
        group: StrBytes;
        part: StrBytes;
    }
}

message! { group_metadata_value::GroupMetadataValue, flexible 4+;
    GroupMetadataValue {
        protocol_type: StrBytes;
        generation: i32;
        protocol: Option<StrBytes>;
        leader: Option<StrBytes>;
        [2+] current_state_timestamp: i64 = -1;
        members: Vec<MemberMetadata>;
    }
    MemberMetadata {
        member_id: StrBytes;
        [3+] group_instance_id: Option<StrBytes>;
        client_id: StrBytes;
        client_host: StrBytes;
        [1+] rebalance_timeout: i32 = -1;
        session_timeout: i32;
        subscription: Bytes;
        assignment: Bytes;
    }
}

message! { consumer_group_metadata_value::ConsumerGroupMetadataValue, flexible 0+;
    ConsumerGroupMetadataValue {
        epoch: i32;
        [tag 0] metadata_hash: i64;
    }
}

message! { consumer_group_member_metadata_value::ConsumerGroupMemberMetadataValue, flexible 0+;
    ConsumerGroupMemberMetadataValue {
        instance_id: Option<StrBytes>;
        rack_id: Option<StrBytes>;
        client_id: StrBytes;
        client_host: StrBytes;
        subscribed_topic_names: Vec<StrBytes>;
        subscribed_topic_regex: Option<StrBytes>;
        rebalance_timeout_ms: i32 = -1;
        server_assignor: Option<StrBytes>;
        [tag 0] classic_member_metadata: Option<ClassicMemberMetadata> = empty();
    }
    ClassicMemberMetadata {
        session_timeout_ms: i32;
        supported_protocols: Vec<ClassicProtocol>;
    }
    ClassicProtocol {
        name: StrBytes;
        metadata: Bytes;
    }
}

message! { consumer_group_target_assignment_metadata_value::ConsumerGroupTargetAssignmentMetadataValue, flexible 0+;
    ConsumerGroupTargetAssignmentMetadataValue {
        assignment_epoch: i32;
        [tag 0] assignment_timestamp: i64;
    }
}

message! { consumer_group_target_assignment_member_value::ConsumerGroupTargetAssignmentMemberValue, flexible 0+;
    ConsumerGroupTargetAssignmentMemberValue {
        topic_partitions: Vec<TopicPartition>;
    }
    TopicPartition {
        topic_id: Uuid;
        partitions: Vec<i32>;
    }
}

message! { consumer_group_current_member_assignment_value::ConsumerGroupCurrentMemberAssignmentValue, flexible 0+;
    ConsumerGroupCurrentMemberAssignmentValue {
        member_epoch: i32;
        previous_member_epoch: i32;
        state: i8;
        assigned_partitions: Vec<TopicPartitions>;
        partitions_pending_revocation: Vec<TopicPartitions>;
    }
    TopicPartitions {
        topic_id: Uuid;
        partitions: Vec<i32>;
        [tag 0] assignment_epochs: Option<Vec<i32>>;
    }
}

message! { consumer_group_regular_expression_value::ConsumerGroupRegularExpressionValue, flexible 0+;
    ConsumerGroupRegularExpressionValue {
        topics: Vec<StrBytes>;
        version: i64;
        timestamp: i64;
    }
}

message! { share_group_metadata_value::ShareGroupMetadataValue, flexible 0+;
    ShareGroupMetadataValue {
        epoch: i32;
        metadata_hash: i64;
    }
}

message! { share_group_member_metadata_value::ShareGroupMemberMetadataValue, flexible 0+;
    ShareGroupMemberMetadataValue {
        rack_id: Option<StrBytes>;
        client_id: StrBytes;
        client_host: StrBytes;
        subscribed_topic_names: Vec<StrBytes>;
    }
}

message! { share_group_current_member_assignment_value::ShareGroupCurrentMemberAssignmentValue, flexible 0+;
    ShareGroupCurrentMemberAssignmentValue {
        member_epoch: i32;
        previous_member_epoch: i32;
        state: i8;
        assigned_partitions: Vec<TopicPartitions>;
    }
    TopicPartitions {
        topic_id: Uuid;
        partitions: Vec<i32>;
    }
}

message! { share_group_state_partition_metadata_value::ShareGroupStatePartitionMetadataValue, flexible 0+;
    ShareGroupStatePartitionMetadataValue {
        initializing_topics: Vec<TopicPartitionsInfo>;
        initialized_topics: Vec<TopicPartitionsInfo>;
        deleting_topics: Vec<TopicInfo>;
    }
    TopicPartitionsInfo {
        topic_id: Uuid;
        topic_name: StrBytes;
        partitions: Vec<i32>;
    }
    TopicInfo {
        topic_id: Uuid;
        topic_name: StrBytes;
    }
}

impl Eq for share_group_state_partition_metadata_value::TopicPartitionsInfo {}

message! { share_snapshot_key::ShareSnapshotKey, flexible never;
    ShareSnapshotKey {
        group_id: StrBytes;
        topic_id: Uuid;
        partition: i32;
    }
}

message! { share_snapshot_value::ShareSnapshotValue, flexible 0+;
    ShareSnapshotValue {
        snapshot_epoch: i32;
        state_epoch: i32;
        leader_epoch: i32;
        start_offset: i64;
        [tag 0] delivery_complete_count: i32 = -1;
        create_timestamp: i64;
        write_timestamp: i64;
        state_batches: Vec<StateBatch>;
    }
    StateBatch {
        first_offset: i64;
        last_offset: i64;
        delivery_state: i8;
        delivery_count: i16;
    }
}

message! { transaction_log_key::TransactionLogKey, flexible never;
    TransactionLogKey {
        transactional_id: StrBytes;
    }
}

message! { transaction_log_value::TransactionLogValue, flexible 1+;
    TransactionLogValue {
        producer_id: i64;
        [tag 0, 1+] previous_producer_id: i64 = -1;
        [tag 1, 1+] next_producer_id: i64 = -1;
        producer_epoch: i16;
        transaction_timeout_ms: i32;
        transaction_status: i8;
        transaction_partitions: Option<Vec<PartitionsSchema>>;
        transaction_last_update_timestamp_ms: i64;
        transaction_start_timestamp_ms: i64;
        [tag 2, 1+] client_transaction_version: i16;
        // Not in Kafka, whose tools skip it. The tag is far above Kafka's, which count from 0.
        [tag 10_000, 1+] host: StrBytes;
    }
    PartitionsSchema {
        topic: StrBytes;
        partition_ids: Vec<i32>;
    }
}
