//! Share groups (KIP-932).

use super::*;

message! { share_group_heartbeat_request::ShareGroupHeartbeatRequest, flexible 0+;
    ShareGroupHeartbeatRequest {
        group_id: GroupId;
        member_id: StrBytes;
        member_epoch: i32;
        rack_id: Option<StrBytes>;
        subscribed_topic_names: Option<Vec<TopicName>>;
    }
}

message! { share_group_heartbeat_response::ShareGroupHeartbeatResponse, flexible 0+;
    ShareGroupHeartbeatResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        member_id: Option<StrBytes>;
        member_epoch: i32;
        heartbeat_interval_ms: i32;
        assignment: Option<Assignment>;
    }
    Assignment {
        topic_partitions: Vec<TopicPartitions>;
    }
    TopicPartitions {
        topic_id: Uuid;
        partitions: Vec<i32>;
    }
}

message! { share_group_describe_request::ShareGroupDescribeRequest, flexible 0+;
    ShareGroupDescribeRequest {
        group_ids: Vec<GroupId>;
        include_authorized_operations: bool;
    }
}

message! { share_group_describe_response::ShareGroupDescribeResponse, flexible 0+;
    ShareGroupDescribeResponse {
        throttle_time_ms: i32;
        groups: Vec<DescribedGroup>;
    }
    DescribedGroup {
        error_code: i16;
        error_message: Option<StrBytes>;
        group_id: GroupId;
        group_state: StrBytes;
        group_epoch: i32;
        assignment_epoch: i32;
        assignor_name: StrBytes;
        members: Vec<Member>;
        authorized_operations: i32 = i32::MIN;
    }
    Member {
        member_id: StrBytes;
        rack_id: Option<StrBytes>;
        member_epoch: i32;
        client_id: StrBytes;
        client_host: StrBytes;
        subscribed_topic_names: Vec<TopicName>;
        assignment: Assignment;
    }
    Assignment {
        topic_partitions: Vec<TopicPartitions>;
    }
    TopicPartitions {
        topic_id: Uuid;
        topic_name: TopicName;
        partitions: Vec<i32>;
    }
}

message! { share_fetch_request::ShareFetchRequest, flexible 0+;
    ShareFetchRequest {
        group_id: Option<GroupId>;
        member_id: Option<StrBytes> = empty();
        share_session_epoch: i32;
        max_wait_ms: i32;
        min_bytes: i32;
        max_bytes: i32 = i32::MAX;
        max_records: i32;
        batch_size: i32;
        [2+] share_acquire_mode: i8;
        [2+] is_renew_ack: bool;
        topics: Vec<FetchTopic>;
        forgotten_topics_data: Vec<ForgottenTopic>;
        // Not in Kafka, which skips it: the end of this session costs its records no delivery.
        [tag 10_000] is_end_uncounted: bool;
    }
    FetchTopic {
        topic_id: Uuid;
        partitions: Vec<FetchPartition>;
    }
    FetchPartition {
        partition_index: i32;
        acknowledgement_batches: Vec<AcknowledgementBatch>;
    }
    AcknowledgementBatch {
        first_offset: i64;
        last_offset: i64;
        acknowledge_types: Vec<i8>;
        // Not in Kafka, which skips it: these releases cost their records no delivery.
        [tag 10_000] is_uncounted: bool;
    }
    ForgottenTopic {
        topic_id: Uuid;
        partitions: Vec<i32>;
    }
}

message! { share_fetch_response::ShareFetchResponse, flexible 0+;
    ShareFetchResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        acquisition_lock_timeout_ms: i32;
        responses: Vec<ShareFetchableTopicResponse>;
        node_endpoints: Vec<NodeEndpoint>;
    }
    ShareFetchableTopicResponse {
        topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        acknowledge_error_code: i16;
        acknowledge_error_message: Option<StrBytes>;
        current_leader: LeaderIdAndEpoch;
        records: Bytes;
        acquired_records: Vec<AcquiredRecords>;
    }
    LeaderIdAndEpoch {
        leader_id: i32;
        leader_epoch: i32;
    }
    AcquiredRecords {
        first_offset: i64;
        last_offset: i64;
        delivery_count: i16;
    }
    NodeEndpoint {
        node_id: BrokerId;
        host: StrBytes;
        port: i32;
        rack: Option<StrBytes>;
    }
}

message! { share_acknowledge_request::ShareAcknowledgeRequest, flexible 0+;
    ShareAcknowledgeRequest {
        group_id: Option<GroupId>;
        member_id: Option<StrBytes> = empty();
        share_session_epoch: i32;
        [2+] is_renew_ack: bool;
        topics: Vec<AcknowledgeTopic>;
    }
    AcknowledgeTopic {
        topic_id: Uuid;
        partitions: Vec<AcknowledgePartition>;
    }
    AcknowledgePartition {
        partition_index: i32;
        acknowledgement_batches: Vec<AcknowledgementBatch>;
    }
    AcknowledgementBatch {
        first_offset: i64;
        last_offset: i64;
        acknowledge_types: Vec<i8>;
        // Not in Kafka, which skips it: these releases cost their records no delivery.
        [tag 10_000] is_uncounted: bool;
    }
}

message! { share_acknowledge_response::ShareAcknowledgeResponse, flexible 0+;
    ShareAcknowledgeResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        [2+] acquisition_lock_timeout_ms: i32;
        responses: Vec<ShareAcknowledgeTopicResponse>;
        node_endpoints: Vec<NodeEndpoint>;
    }
    ShareAcknowledgeTopicResponse {
        topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        current_leader: LeaderIdAndEpoch;
    }
    LeaderIdAndEpoch {
        leader_id: i32;
        leader_epoch: i32;
    }
    NodeEndpoint {
        node_id: BrokerId;
        host: StrBytes;
        port: i32;
        rack: Option<StrBytes>;
    }
}

message! { describe_share_group_offsets_request::DescribeShareGroupOffsetsRequest, flexible 0+;
    DescribeShareGroupOffsetsRequest {
        groups: Vec<DescribeShareGroupOffsetsRequestGroup>;
    }
    DescribeShareGroupOffsetsRequestGroup {
        group_id: GroupId;
        topics: Option<Vec<DescribeShareGroupOffsetsRequestTopic>> = empty();
    }
    DescribeShareGroupOffsetsRequestTopic {
        topic_name: TopicName;
        partitions: Vec<i32>;
    }
}

message! { describe_share_group_offsets_response::DescribeShareGroupOffsetsResponse, flexible 0+;
    DescribeShareGroupOffsetsResponse {
        throttle_time_ms: i32;
        groups: Vec<DescribeShareGroupOffsetsResponseGroup>;
    }
    DescribeShareGroupOffsetsResponseGroup {
        group_id: GroupId;
        topics: Vec<DescribeShareGroupOffsetsResponseTopic>;
        error_code: i16;
        error_message: Option<StrBytes>;
    }
    DescribeShareGroupOffsetsResponseTopic {
        topic_name: TopicName;
        topic_id: Uuid;
        partitions: Vec<DescribeShareGroupOffsetsResponsePartition>;
    }
    DescribeShareGroupOffsetsResponsePartition {
        partition_index: i32;
        start_offset: i64;
        leader_epoch: i32;
        [1+] lag: i64 = -1;
        error_code: i16;
        error_message: Option<StrBytes>;
    }
}

message! { alter_share_group_offsets_request::AlterShareGroupOffsetsRequest, flexible 0+;
    AlterShareGroupOffsetsRequest {
        group_id: GroupId;
        topics: Vec<AlterShareGroupOffsetsRequestTopic>;
    }
    AlterShareGroupOffsetsRequestTopic {
        topic_name: TopicName;
        partitions: Vec<AlterShareGroupOffsetsRequestPartition>;
    }
    AlterShareGroupOffsetsRequestPartition {
        partition_index: i32;
        start_offset: i64;
    }
}

message! { alter_share_group_offsets_response::AlterShareGroupOffsetsResponse, flexible 0+;
    AlterShareGroupOffsetsResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        responses: Vec<AlterShareGroupOffsetsResponseTopic>;
    }
    AlterShareGroupOffsetsResponseTopic {
        topic_name: TopicName;
        topic_id: Uuid;
        partitions: Vec<AlterShareGroupOffsetsResponsePartition>;
    }
    AlterShareGroupOffsetsResponsePartition {
        partition_index: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
    }
}

message! { delete_share_group_offsets_request::DeleteShareGroupOffsetsRequest, flexible 0+;
    DeleteShareGroupOffsetsRequest {
        group_id: GroupId;
        topics: Vec<DeleteShareGroupOffsetsRequestTopic>;
    }
    DeleteShareGroupOffsetsRequestTopic {
        topic_name: TopicName;
    }
}

message! { delete_share_group_offsets_response::DeleteShareGroupOffsetsResponse, flexible 0+;
    DeleteShareGroupOffsetsResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        responses: Vec<DeleteShareGroupOffsetsResponseTopic>;
    }
    DeleteShareGroupOffsetsResponseTopic {
        topic_name: TopicName;
        topic_id: Uuid;
        error_code: i16;
        error_message: Option<StrBytes>;
    }
}

message! { initialize_share_group_state_request::InitializeShareGroupStateRequest, flexible 0+;
    InitializeShareGroupStateRequest {
        group_id: StrBytes;
        topics: Vec<InitializeStateData>;
    }
    InitializeStateData {
        topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition: i32;
        state_epoch: i32;
        start_offset: i64;
    }
}

message! { initialize_share_group_state_response::InitializeShareGroupStateResponse, flexible 0+;
    InitializeShareGroupStateResponse {
        results: Vec<InitializeStateResult>;
    }
    InitializeStateResult {
        topic_id: Uuid;
        partitions: Vec<PartitionResult>;
    }
    PartitionResult {
        partition: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
    }
}

message! { read_share_group_state_request::ReadShareGroupStateRequest, flexible 0+;
    ReadShareGroupStateRequest {
        group_id: StrBytes;
        topics: Vec<ReadStateData>;
    }
    ReadStateData {
        topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition: i32;
        leader_epoch: i32;
    }
}

message! { read_share_group_state_response::ReadShareGroupStateResponse, flexible 0+;
    ReadShareGroupStateResponse {
        results: Vec<ReadStateResult>;
    }
    ReadStateResult {
        topic_id: Uuid;
        partitions: Vec<PartitionResult>;
    }
    PartitionResult {
        partition: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        state_epoch: i32;
        start_offset: i64;
        state_batches: Vec<StateBatch>;
    }
    StateBatch {
        first_offset: i64;
        last_offset: i64;
        delivery_state: i8;
        delivery_count: i16;
    }
}

message! { write_share_group_state_request::WriteShareGroupStateRequest, flexible 0+;
    WriteShareGroupStateRequest {
        group_id: StrBytes;
        topics: Vec<WriteStateData>;
    }
    WriteStateData {
        topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition: i32;
        state_epoch: i32;
        leader_epoch: i32;
        start_offset: i64;
        [1+] delivery_complete_count: i32 = -1;
        state_batches: Vec<StateBatch>;
    }
    StateBatch {
        first_offset: i64;
        last_offset: i64;
        delivery_state: i8;
        delivery_count: i16;
    }
}

message! { write_share_group_state_response::WriteShareGroupStateResponse, flexible 0+;
    WriteShareGroupStateResponse {
        results: Vec<WriteStateResult>;
    }
    WriteStateResult {
        topic_id: Uuid;
        partitions: Vec<PartitionResult>;
    }
    PartitionResult {
        partition: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
    }
}

message! { delete_share_group_state_request::DeleteShareGroupStateRequest, flexible 0+;
    DeleteShareGroupStateRequest {
        group_id: StrBytes;
        topics: Vec<DeleteStateData>;
    }
    DeleteStateData {
        topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition: i32;
    }
}

message! { delete_share_group_state_response::DeleteShareGroupStateResponse, flexible 0+;
    DeleteShareGroupStateResponse {
        results: Vec<DeleteStateResult>;
    }
    DeleteStateResult {
        topic_id: Uuid;
        partitions: Vec<PartitionResult>;
    }
    PartitionResult {
        partition: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
    }
}

message! { read_share_group_state_summary_request::ReadShareGroupStateSummaryRequest, flexible 0+;
    ReadShareGroupStateSummaryRequest {
        group_id: StrBytes;
        topics: Vec<ReadStateSummaryData>;
    }
    ReadStateSummaryData {
        topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition: i32;
        leader_epoch: i32;
    }
}

message! { read_share_group_state_summary_response::ReadShareGroupStateSummaryResponse, flexible 0+;
    ReadShareGroupStateSummaryResponse {
        results: Vec<ReadStateSummaryResult>;
    }
    ReadStateSummaryResult {
        topic_id: Uuid;
        partitions: Vec<PartitionResult>;
    }
    PartitionResult {
        partition: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        state_epoch: i32;
        leader_epoch: i32;
        start_offset: i64;
        [1+] delivery_complete_count: i32 = -1;
    }
}
