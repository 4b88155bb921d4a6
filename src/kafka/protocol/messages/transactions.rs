//! Producers and their transactions.

use super::*;

message! { init_producer_id_request::InitProducerIdRequest, flexible 2+;
    InitProducerIdRequest {
        transactional_id: Option<TransactionalId> = empty();
        transaction_timeout_ms: i32;
        [3+] producer_id: ProducerId = ProducerId(-1);
        [3+] producer_epoch: i16 = -1;
        [6+] enable2_pc: bool;
        [6+] keep_prepared_txn: bool;
    }
}

message! { init_producer_id_response::InitProducerIdResponse, flexible 2+;
    InitProducerIdResponse {
        throttle_time_ms: i32;
        error_code: i16;
        producer_id: ProducerId = ProducerId(-1);
        producer_epoch: i16;
        [6+] ongoing_txn_producer_id: ProducerId = ProducerId(-1);
        [6+] ongoing_txn_producer_epoch: i16 = -1;
    }
}

message! { allocate_producer_ids_request::AllocateProducerIdsRequest, flexible 0+;
    AllocateProducerIdsRequest {
        broker_id: BrokerId;
        broker_epoch: i64 = -1;
    }
}

message! { allocate_producer_ids_response::AllocateProducerIdsResponse, flexible 0+;
    AllocateProducerIdsResponse {
        throttle_time_ms: i32;
        error_code: i16;
        producer_id_start: ProducerId;
        producer_id_len: i32;
    }
}

message! { add_partitions_to_txn_request::AddPartitionsToTxnRequest, flexible 3+;
    AddPartitionsToTxnRequest {
        [4+] transactions: Vec<AddPartitionsToTxnTransaction>;
        [0-3] v3_and_below_transactional_id: TransactionalId;
        [0-3] v3_and_below_producer_id: ProducerId;
        [0-3] v3_and_below_producer_epoch: i16;
        [0-3] v3_and_below_topics: Vec<AddPartitionsToTxnTopic>;
    }
    AddPartitionsToTxnTransaction {
        transactional_id: TransactionalId;
        producer_id: ProducerId;
        producer_epoch: i16;
        verify_only: bool;
        topics: Vec<AddPartitionsToTxnTopic>;
    }
    AddPartitionsToTxnTopic {
        name: TopicName;
        partitions: Vec<i32>;
    }
}

message! { add_partitions_to_txn_response::AddPartitionsToTxnResponse, flexible 3+;
    AddPartitionsToTxnResponse {
        throttle_time_ms: i32;
        [4+] error_code: i16;
        [4+] results_by_transaction: Vec<AddPartitionsToTxnResult>;
        [0-3] results_by_topic_v3_and_below: Vec<AddPartitionsToTxnTopicResult>;
    }
    AddPartitionsToTxnResult {
        transactional_id: TransactionalId;
        topic_results: Vec<AddPartitionsToTxnTopicResult>;
    }
    AddPartitionsToTxnTopicResult {
        name: TopicName;
        results_by_partition: Vec<AddPartitionsToTxnPartitionResult>;
    }
    AddPartitionsToTxnPartitionResult {
        partition_index: i32;
        partition_error_code: i16;
    }
}

message! { add_offsets_to_txn_request::AddOffsetsToTxnRequest, flexible 3+;
    AddOffsetsToTxnRequest {
        transactional_id: TransactionalId;
        producer_id: ProducerId;
        producer_epoch: i16;
        group_id: GroupId;
    }
}

message! { add_offsets_to_txn_response::AddOffsetsToTxnResponse, flexible 3+;
    AddOffsetsToTxnResponse {
        throttle_time_ms: i32;
        error_code: i16;
    }
}

message! { txn_offset_commit_request::TxnOffsetCommitRequest, flexible 3+;
    TxnOffsetCommitRequest {
        transactional_id: TransactionalId;
        group_id: GroupId;
        producer_id: ProducerId;
        producer_epoch: i16;
        [3+] generation_id_or_member_epoch: i32 = -1;
        [3+] member_id: StrBytes;
        [3+] group_instance_id: Option<StrBytes>;
        topics: Vec<TxnOffsetCommitRequestTopic>;
    }
    TxnOffsetCommitRequestTopic {
        [0-5] name: TopicName;
        [6+] topic_id: Uuid;
        partitions: Vec<TxnOffsetCommitRequestPartition>;
    }
    TxnOffsetCommitRequestPartition {
        partition_index: i32;
        committed_offset: i64;
        [2+] committed_leader_epoch: i32 = -1;
        committed_metadata: Option<StrBytes> = empty();
    }
}

message! { txn_offset_commit_response::TxnOffsetCommitResponse, flexible 3+;
    TxnOffsetCommitResponse {
        throttle_time_ms: i32;
        topics: Vec<TxnOffsetCommitResponseTopic>;
    }
    TxnOffsetCommitResponseTopic {
        [0-5] name: TopicName;
        [6+] topic_id: Uuid;
        partitions: Vec<TxnOffsetCommitResponsePartition>;
    }
    TxnOffsetCommitResponsePartition {
        partition_index: i32;
        error_code: i16;
    }
}

message! { end_txn_request::EndTxnRequest, flexible 3+;
    EndTxnRequest {
        transactional_id: TransactionalId;
        producer_id: ProducerId;
        producer_epoch: i16;
        committed: bool;
    }
}

message! { end_txn_response::EndTxnResponse, flexible 3+;
    EndTxnResponse {
        throttle_time_ms: i32;
        error_code: i16;
        [5+] producer_id: ProducerId = ProducerId(-1);
        [5+] producer_epoch: i16 = -1;
    }
}

message! { write_txn_markers_request::WriteTxnMarkersRequest, flexible 1+;
    WriteTxnMarkersRequest {
        markers: Vec<WritableTxnMarker>;
    }
    WritableTxnMarker {
        producer_id: ProducerId;
        producer_epoch: i16;
        transaction_result: bool;
        topics: Vec<WritableTxnMarkerTopic>;
        coordinator_epoch: i32;
        [2+] transaction_version: i8;
    }
    WritableTxnMarkerTopic {
        name: TopicName;
        partition_indexes: Vec<i32>;
    }
}

message! { write_txn_markers_response::WriteTxnMarkersResponse, flexible 1+;
    WriteTxnMarkersResponse {
        markers: Vec<WritableTxnMarkerResult>;
    }
    WritableTxnMarkerResult {
        producer_id: ProducerId;
        topics: Vec<WritableTxnMarkerTopicResult>;
    }
    WritableTxnMarkerTopicResult {
        name: TopicName;
        partitions: Vec<WritableTxnMarkerPartitionResult>;
    }
    WritableTxnMarkerPartitionResult {
        partition_index: i32;
        error_code: i16;
    }
}

message! { describe_transactions_request::DescribeTransactionsRequest, flexible 0+;
    DescribeTransactionsRequest {
        transactional_ids: Vec<TransactionalId>;
    }
}

message! { describe_transactions_response::DescribeTransactionsResponse, flexible 0+;
    DescribeTransactionsResponse {
        throttle_time_ms: i32;
        transaction_states: Vec<TransactionState>;
    }
    TransactionState {
        error_code: i16;
        transactional_id: TransactionalId;
        transaction_state: StrBytes;
        transaction_timeout_ms: i32;
        transaction_start_time_ms: i64;
        producer_id: ProducerId;
        producer_epoch: i16;
        topics: Vec<TopicData>;
    }
    TopicData {
        topic: TopicName;
        partitions: Vec<i32>;
    }
}

message! { list_transactions_request::ListTransactionsRequest, flexible 0+;
    ListTransactionsRequest {
        state_filters: Vec<StrBytes>;
        producer_id_filters: Vec<ProducerId>;
        [1+] duration_filter: i64 = -1;
        [2+] transactional_id_pattern: Option<StrBytes>;
    }
}

message! { list_transactions_response::ListTransactionsResponse, flexible 0+;
    ListTransactionsResponse {
        throttle_time_ms: i32;
        error_code: i16;
        unknown_state_filters: Vec<StrBytes>;
        transaction_states: Vec<TransactionState>;
    }
    TransactionState {
        transactional_id: TransactionalId;
        producer_id: ProducerId;
        transaction_state: StrBytes;
    }
}

message! { end_txn_marker::EndTxnMarker, flexible never;
    EndTxnMarker {
        coordinator_epoch: i32;
    }
}
