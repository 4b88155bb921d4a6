//! Records, offsets and logs.

use super::*;

message! { produce_request::ProduceRequest, flexible 9+;
    ProduceRequest {
        transactional_id: Option<TransactionalId>;
        acks: i16;
        timeout_ms: i32;
        topic_data: Vec<TopicProduceData>;
    }
    TopicProduceData {
        [3-12] name: TopicName;
        [13+] topic_id: Uuid;
        partition_data: Vec<PartitionProduceData>;
    }
    PartitionProduceData {
        index: i32;
        records: Option<Bytes> = empty();
    }
}

message! { produce_response::ProduceResponse, flexible 9+;
    ProduceResponse {
        responses: Vec<TopicProduceResponse>;
        throttle_time_ms: i32;
        [tag 0, 10+] node_endpoints: Vec<NodeEndpoint>;
    }
    TopicProduceResponse {
        [3-12] name: TopicName;
        [13+] topic_id: Uuid;
        partition_responses: Vec<PartitionProduceResponse>;
    }
    PartitionProduceResponse {
        index: i32;
        error_code: i16;
        base_offset: i64;
        log_append_time_ms: i64 = -1;
        [5+] log_start_offset: i64 = -1;
        [8+] record_errors: Vec<BatchIndexAndErrorMessage>;
        [8+] error_message: Option<StrBytes>;
        [tag 0, 10+] current_leader: LeaderIdAndEpoch;
    }
    BatchIndexAndErrorMessage {
        batch_index: i32;
        batch_index_error_message: Option<StrBytes>;
    }
    LeaderIdAndEpoch {
        leader_id: BrokerId = BrokerId(-1);
        leader_epoch: i32 = -1;
    }
    NodeEndpoint {
        node_id: BrokerId;
        host: StrBytes;
        port: i32;
        rack: Option<StrBytes>;
    }
}

message! { fetch_request::FetchRequest, flexible 12+;
    FetchRequest {
        [tag 0, 12+] cluster_id: Option<StrBytes>;
        [4-14] replica_id: BrokerId = BrokerId(-1);
        [tag 1, 15+] replica_state: ReplicaState;
        max_wait_ms: i32;
        min_bytes: i32;
        max_bytes: i32 = i32::MAX;
        isolation_level: i8;
        [7+] session_id: i32;
        [7+] session_epoch: i32 = -1;
        topics: Vec<FetchTopic>;
        [7+] forgotten_topics_data: Vec<ForgottenTopic>;
        [11+] rack_id: StrBytes;
    }
    ReplicaState {
        replica_id: BrokerId = BrokerId(-1);
        replica_epoch: i64 = -1;
    }
    FetchTopic {
        [4-12] topic: TopicName;
        [13+] topic_id: Uuid;
        partitions: Vec<FetchPartition>;
    }
    FetchPartition {
        partition: i32;
        [9+] current_leader_epoch: i32 = -1;
        fetch_offset: i64;
        [12+] last_fetched_epoch: i32 = -1;
        [5+] log_start_offset: i64 = -1;
        partition_max_bytes: i32;
        [tag 0, 17+] replica_directory_id: Uuid;
        [tag 1, 18+] high_watermark: i64 = i64::MAX;
    }
    ForgottenTopic {
        [7-12] topic: TopicName;
        [13+] topic_id: Uuid;
        partitions: Vec<i32>;
    }
}

message! { fetch_response::FetchResponse, flexible 12+;
    FetchResponse {
        throttle_time_ms: i32;
        [7+] error_code: i16;
        [7+] session_id: i32;
        responses: Vec<FetchableTopicResponse>;
        [tag 0, 16+] node_endpoints: Vec<NodeEndpoint>;
    }
    FetchableTopicResponse {
        [4-12] topic: TopicName;
        [13+] topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        error_code: i16;
        high_watermark: i64;
        last_stable_offset: i64 = -1;
        [5+] log_start_offset: i64 = -1;
        [tag 0, 12+] diverging_epoch: EpochEndOffset;
        [tag 1, 12+] current_leader: LeaderIdAndEpoch;
        [tag 2, 12+] snapshot_id: SnapshotId;
        aborted_transactions: Option<Vec<AbortedTransaction>> = empty();
        [11+] preferred_read_replica: BrokerId = BrokerId(-1);
        records: Option<Bytes> = empty();
    }
    EpochEndOffset {
        epoch: i32 = -1;
        end_offset: i64 = -1;
    }
    LeaderIdAndEpoch {
        leader_id: BrokerId = BrokerId(-1);
        leader_epoch: i32 = -1;
    }
    SnapshotId {
        end_offset: i64 = -1;
        epoch: i32 = -1;
    }
    AbortedTransaction {
        producer_id: ProducerId;
        first_offset: i64;
    }
    NodeEndpoint {
        node_id: BrokerId;
        host: StrBytes;
        port: i32;
        rack: Option<StrBytes>;
    }
}

message! { list_offsets_request::ListOffsetsRequest, flexible 6+;
    ListOffsetsRequest {
        replica_id: BrokerId;
        [2+] isolation_level: i8;
        topics: Vec<ListOffsetsTopic>;
        [10+] timeout_ms: i32;
    }
    ListOffsetsTopic {
        name: TopicName;
        partitions: Vec<ListOffsetsPartition>;
    }
    ListOffsetsPartition {
        partition_index: i32;
        [4+] current_leader_epoch: i32 = -1;
        timestamp: i64;
    }
}

message! { list_offsets_response::ListOffsetsResponse, flexible 6+;
    ListOffsetsResponse {
        [2+] throttle_time_ms: i32;
        topics: Vec<ListOffsetsTopicResponse>;
    }
    ListOffsetsTopicResponse {
        name: TopicName;
        partitions: Vec<ListOffsetsPartitionResponse>;
    }
    ListOffsetsPartitionResponse {
        partition_index: i32;
        error_code: i16;
        timestamp: i64 = -1;
        offset: i64 = -1;
        [4+] leader_epoch: i32 = -1;
    }
}

message! { delete_records_request::DeleteRecordsRequest, flexible 2+;
    DeleteRecordsRequest {
        topics: Vec<DeleteRecordsTopic>;
        timeout_ms: i32;
    }
    DeleteRecordsTopic {
        name: TopicName;
        partitions: Vec<DeleteRecordsPartition>;
        // Not in Kafka, which skips it: spares a later topic of this name.
        [tag 10_000, 2+] topic_id: Uuid;
    }
    DeleteRecordsPartition {
        partition_index: i32;
        offset: i64;
    }
}

message! { delete_records_response::DeleteRecordsResponse, flexible 2+;
    DeleteRecordsResponse {
        throttle_time_ms: i32;
        topics: Vec<DeleteRecordsTopicResult>;
    }
    DeleteRecordsTopicResult {
        name: TopicName;
        partitions: Vec<DeleteRecordsPartitionResult>;
    }
    DeleteRecordsPartitionResult {
        partition_index: i32;
        low_watermark: i64;
        error_code: i16;
    }
}

message! { offset_for_leader_epoch_request::OffsetForLeaderEpochRequest, flexible 4+;
    OffsetForLeaderEpochRequest {
        [3+] replica_id: BrokerId = BrokerId(-2);
        topics: Vec<OffsetForLeaderTopic>;
    }
    OffsetForLeaderTopic {
        topic: TopicName;
        partitions: Vec<OffsetForLeaderPartition>;
    }
    OffsetForLeaderPartition {
        partition: i32;
        current_leader_epoch: i32 = -1;
        leader_epoch: i32;
    }
}

message! { offset_for_leader_epoch_response::OffsetForLeaderEpochResponse, flexible 4+;
    OffsetForLeaderEpochResponse {
        throttle_time_ms: i32;
        topics: Vec<OffsetForLeaderTopicResult>;
    }
    OffsetForLeaderTopicResult {
        topic: TopicName;
        partitions: Vec<EpochEndOffset>;
    }
    EpochEndOffset {
        error_code: i16;
        partition: i32;
        leader_epoch: i32 = -1;
        end_offset: i64 = -1;
    }
}

message! { describe_producers_request::DescribeProducersRequest, flexible 0+;
    DescribeProducersRequest {
        topics: Vec<TopicRequest>;
    }
    TopicRequest {
        name: TopicName;
        partition_indexes: Vec<i32>;
    }
}

message! { describe_producers_response::DescribeProducersResponse, flexible 0+;
    DescribeProducersResponse {
        throttle_time_ms: i32;
        topics: Vec<TopicResponse>;
    }
    TopicResponse {
        name: TopicName;
        partitions: Vec<PartitionResponse>;
    }
    PartitionResponse {
        partition_index: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        active_producers: Vec<ProducerState>;
    }
    ProducerState {
        producer_id: ProducerId;
        producer_epoch: i32;
        last_sequence: i32 = -1;
        last_timestamp: i64 = -1;
        coordinator_epoch: i32;
        current_txn_start_offset: i64 = -1;
    }
}

message! { describe_log_dirs_request::DescribeLogDirsRequest, flexible 2+;
    DescribeLogDirsRequest {
        topics: Option<Vec<DescribableLogDirTopic>> = empty();
    }
    DescribableLogDirTopic {
        topic: TopicName;
        partitions: Vec<i32>;
    }
}

message! { describe_log_dirs_response::DescribeLogDirsResponse, flexible 2+;
    DescribeLogDirsResponse {
        throttle_time_ms: i32;
        [3+] error_code: i16;
        results: Vec<DescribeLogDirsResult>;
    }
    DescribeLogDirsResult {
        error_code: i16;
        log_dir: StrBytes;
        topics: Vec<DescribeLogDirsTopic>;
        [4+] total_bytes: i64 = -1;
        [4+] usable_bytes: i64 = -1;
        [5+] is_cordoned: bool;
    }
    DescribeLogDirsTopic {
        name: TopicName;
        partitions: Vec<DescribeLogDirsPartition>;
    }
    DescribeLogDirsPartition {
        partition_index: i32;
        partition_size: i64;
        offset_lag: i64;
        is_future_key: bool;
    }
}

message! { alter_replica_log_dirs_request::AlterReplicaLogDirsRequest, flexible 2+;
    AlterReplicaLogDirsRequest {
        dirs: Vec<AlterReplicaLogDir>;
    }
    AlterReplicaLogDir {
        path: StrBytes;
        topics: Vec<AlterReplicaLogDirTopic>;
    }
    AlterReplicaLogDirTopic {
        name: TopicName;
        partitions: Vec<i32>;
    }
}

message! { alter_replica_log_dirs_response::AlterReplicaLogDirsResponse, flexible 2+;
    AlterReplicaLogDirsResponse {
        throttle_time_ms: i32;
        results: Vec<AlterReplicaLogDirTopicResult>;
    }
    AlterReplicaLogDirTopicResult {
        topic_name: TopicName;
        partitions: Vec<AlterReplicaLogDirPartitionResult>;
    }
    AlterReplicaLogDirPartitionResult {
        partition_index: i32;
        error_code: i16;
    }
}
