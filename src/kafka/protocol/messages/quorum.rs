//! Among brokers: the metadata quorum, the controller and its brokers.

use super::*;

message! { describe_quorum_request::DescribeQuorumRequest, flexible 0+;
    DescribeQuorumRequest {
        topics: Vec<TopicData>;
    }
    TopicData {
        topic_name: TopicName;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
    }
}

message! { describe_quorum_response::DescribeQuorumResponse, flexible 0+;
    DescribeQuorumResponse {
        error_code: i16;
        [2+] error_message: Option<StrBytes> = empty();
        topics: Vec<TopicData>;
        [2+] nodes: Vec<Node>;
    }
    TopicData {
        topic_name: TopicName;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        error_code: i16;
        [2+] error_message: Option<StrBytes> = empty();
        leader_id: BrokerId;
        leader_epoch: i32;
        high_watermark: i64;
        current_voters: Vec<ReplicaState>;
        observers: Vec<ReplicaState>;
    }
    ReplicaState {
        replica_id: BrokerId;
        [2+] replica_directory_id: Uuid;
        log_end_offset: i64;
        [1+] last_fetch_timestamp: i64 = -1;
        [1+] last_caught_up_timestamp: i64 = -1;
    }
    Node {
        node_id: BrokerId;
        listeners: Vec<Listener>;
    }
    Listener {
        name: StrBytes;
        host: StrBytes;
        port: u16;
    }
}

message! { add_raft_voter_request::AddRaftVoterRequest, flexible 0+;
    AddRaftVoterRequest {
        cluster_id: Option<StrBytes> = empty();
        timeout_ms: i32;
        voter_id: i32;
        voter_directory_id: Uuid;
        listeners: Vec<Listener>;
        [1+] ack_when_committed: bool = true;
    }
    Listener {
        name: StrBytes;
        host: StrBytes;
        port: u16;
    }
}

message! { add_raft_voter_response::AddRaftVoterResponse, flexible 0+;
    AddRaftVoterResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes> = empty();
    }
}

message! { remove_raft_voter_request::RemoveRaftVoterRequest, flexible 0+;
    RemoveRaftVoterRequest {
        cluster_id: Option<StrBytes> = empty();
        voter_id: i32;
        voter_directory_id: Uuid;
    }
}

message! { remove_raft_voter_response::RemoveRaftVoterResponse, flexible 0+;
    RemoveRaftVoterResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes> = empty();
    }
}

message! { update_raft_voter_request::UpdateRaftVoterRequest, flexible 0+;
    UpdateRaftVoterRequest {
        cluster_id: Option<StrBytes> = empty();
        current_leader_epoch: i32;
        voter_id: i32;
        voter_directory_id: Uuid;
        listeners: Vec<Listener>;
        k_raft_version_feature: KRaftVersionFeature;
    }
    Listener {
        name: StrBytes;
        host: StrBytes;
        port: u16;
    }
    KRaftVersionFeature {
        min_supported_version: i16;
        max_supported_version: i16;
    }
}

message! { update_raft_voter_response::UpdateRaftVoterResponse, flexible 0+;
    UpdateRaftVoterResponse {
        throttle_time_ms: i32;
        error_code: i16;
        [tag 0] current_leader: CurrentLeader;
    }
    CurrentLeader {
        leader_id: BrokerId = BrokerId(-1);
        leader_epoch: i32 = -1;
        host: StrBytes;
        port: i32;
    }
}

message! { fetch_snapshot_request::FetchSnapshotRequest, flexible 0+;
    FetchSnapshotRequest {
        [tag 0] cluster_id: Option<StrBytes>;
        replica_id: BrokerId = BrokerId(-1);
        max_bytes: i32 = i32::MAX;
        topics: Vec<TopicSnapshot>;
    }
    TopicSnapshot {
        name: TopicName;
        partitions: Vec<PartitionSnapshot>;
    }
    PartitionSnapshot {
        partition: i32;
        current_leader_epoch: i32;
        snapshot_id: SnapshotId;
        position: i64;
        [tag 0, 1+] replica_directory_id: Uuid;
    }
    SnapshotId {
        end_offset: i64;
        epoch: i32;
    }
}

message! { fetch_snapshot_response::FetchSnapshotResponse, flexible 0+;
    FetchSnapshotResponse {
        throttle_time_ms: i32;
        error_code: i16;
        topics: Vec<TopicSnapshot>;
        [tag 0, 1+] node_endpoints: Vec<NodeEndpoint>;
    }
    TopicSnapshot {
        name: TopicName;
        partitions: Vec<PartitionSnapshot>;
    }
    PartitionSnapshot {
        index: i32;
        error_code: i16;
        snapshot_id: SnapshotId;
        [tag 0] current_leader: LeaderIdAndEpoch;
        size: i64;
        position: i64;
        unaligned_records: Bytes;
    }
    SnapshotId {
        end_offset: i64;
        epoch: i32;
    }
    LeaderIdAndEpoch {
        leader_id: BrokerId;
        leader_epoch: i32;
    }
    NodeEndpoint {
        node_id: BrokerId;
        host: StrBytes;
        port: u16;
    }
}

message! { vote_request::VoteRequest, flexible 0+;
    VoteRequest {
        cluster_id: Option<StrBytes>;
        [1+] voter_id: BrokerId = BrokerId(-1);
        topics: Vec<TopicData>;
    }
    TopicData {
        topic_name: TopicName;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        replica_epoch: i32;
        replica_id: BrokerId;
        [1+] replica_directory_id: Uuid;
        [1+] voter_directory_id: Uuid;
        last_offset_epoch: i32;
        last_offset: i64;
        [2+] pre_vote: bool;
    }
}

message! { vote_response::VoteResponse, flexible 0+;
    VoteResponse {
        error_code: i16;
        topics: Vec<TopicData>;
        [tag 0, 1+] node_endpoints: Vec<NodeEndpoint>;
    }
    TopicData {
        topic_name: TopicName;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        error_code: i16;
        leader_id: BrokerId;
        leader_epoch: i32;
        vote_granted: bool;
    }
    NodeEndpoint {
        node_id: BrokerId;
        host: StrBytes;
        port: u16;
    }
}

message! { begin_quorum_epoch_request::BeginQuorumEpochRequest, flexible 1+;
    BeginQuorumEpochRequest {
        cluster_id: Option<StrBytes>;
        [1+] voter_id: BrokerId = BrokerId(-1);
        topics: Vec<TopicData>;
        [1+] leader_endpoints: Vec<LeaderEndpoint>;
    }
    TopicData {
        topic_name: TopicName;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        [1+] voter_directory_id: Uuid;
        leader_id: BrokerId;
        leader_epoch: i32;
    }
    LeaderEndpoint {
        name: StrBytes;
        host: StrBytes;
        port: u16;
    }
}

message! { begin_quorum_epoch_response::BeginQuorumEpochResponse, flexible 1+;
    BeginQuorumEpochResponse {
        error_code: i16;
        topics: Vec<TopicData>;
        [tag 0, 1+] node_endpoints: Vec<NodeEndpoint>;
    }
    TopicData {
        topic_name: TopicName;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        error_code: i16;
        leader_id: BrokerId;
        leader_epoch: i32;
    }
    NodeEndpoint {
        node_id: BrokerId;
        host: StrBytes;
        port: u16;
    }
}

message! { end_quorum_epoch_request::EndQuorumEpochRequest, flexible 1+;
    EndQuorumEpochRequest {
        cluster_id: Option<StrBytes>;
        topics: Vec<TopicData>;
        [1+] leader_endpoints: Vec<LeaderEndpoint>;
    }
    TopicData {
        topic_name: TopicName;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        leader_id: BrokerId;
        leader_epoch: i32;
        [0] preferred_successors: Vec<i32>;
        [1+] preferred_candidates: Vec<ReplicaInfo>;
    }
    ReplicaInfo {
        candidate_id: BrokerId;
        candidate_directory_id: Uuid;
    }
    LeaderEndpoint {
        name: StrBytes;
        host: StrBytes;
        port: u16;
    }
}

message! { end_quorum_epoch_response::EndQuorumEpochResponse, flexible 1+;
    EndQuorumEpochResponse {
        error_code: i16;
        topics: Vec<TopicData>;
        [tag 0, 1+] node_endpoints: Vec<NodeEndpoint>;
    }
    TopicData {
        topic_name: TopicName;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        error_code: i16;
        leader_id: BrokerId;
        leader_epoch: i32;
    }
    NodeEndpoint {
        node_id: BrokerId;
        host: StrBytes;
        port: u16;
    }
}

message! { alter_partition_request::AlterPartitionRequest, flexible 0+;
    AlterPartitionRequest {
        broker_id: BrokerId;
        broker_epoch: i64 = -1;
        topics: Vec<TopicData>;
    }
    TopicData {
        topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        leader_epoch: i32;
        [2] new_isr: Vec<BrokerId>;
        [3+] new_isr_with_epochs: Vec<BrokerState>;
        leader_recovery_state: i8;
        partition_epoch: i32;
    }
    BrokerState {
        broker_id: BrokerId;
        broker_epoch: i64 = -1;
    }
}

message! { alter_partition_response::AlterPartitionResponse, flexible 0+;
    AlterPartitionResponse {
        throttle_time_ms: i32;
        error_code: i16;
        topics: Vec<TopicData>;
    }
    TopicData {
        topic_id: Uuid;
        partitions: Vec<PartitionData>;
    }
    PartitionData {
        partition_index: i32;
        error_code: i16;
        leader_id: BrokerId;
        leader_epoch: i32;
        isr: Vec<BrokerId>;
        leader_recovery_state: i8;
        partition_epoch: i32;
    }
}

message! { broker_registration_request::BrokerRegistrationRequest, flexible 0+;
    BrokerRegistrationRequest {
        broker_id: BrokerId;
        cluster_id: StrBytes;
        incarnation_id: Uuid;
        listeners: Vec<Listener>;
        features: Vec<Feature>;
        rack: Option<StrBytes> = empty();
        [1+] is_migrating_zk_broker: bool;
        [2+] log_dirs: Vec<Uuid>;
        [3+] previous_broker_epoch: i64 = -1;
    }
    Listener {
        name: StrBytes;
        host: StrBytes;
        port: u16;
        security_protocol: i16;
    }
    Feature {
        name: StrBytes;
        min_supported_version: i16;
        max_supported_version: i16;
    }
}

message! { broker_registration_response::BrokerRegistrationResponse, flexible 0+;
    BrokerRegistrationResponse {
        throttle_time_ms: i32;
        error_code: i16;
        broker_epoch: i64 = -1;
    }
}

message! { broker_heartbeat_request::BrokerHeartbeatRequest, flexible 0+;
    BrokerHeartbeatRequest {
        broker_id: BrokerId;
        broker_epoch: i64 = -1;
        current_metadata_offset: i64;
        want_fence: bool;
        want_shut_down: bool;
        [tag 0, 1+] offline_log_dirs: Vec<Uuid>;
        [tag 1, 2+] cordoned_log_dirs: Option<Vec<Uuid>>;
    }
}

message! { broker_heartbeat_response::BrokerHeartbeatResponse, flexible 0+;
    BrokerHeartbeatResponse {
        throttle_time_ms: i32;
        error_code: i16;
        is_caught_up: bool;
        is_fenced: bool = true;
        should_shut_down: bool;
    }
}

message! { leader_change_message::LeaderChangeMessage, flexible 0+;
    LeaderChangeMessage {
        version: i16;
        leader_id: BrokerId;
        voters: Vec<Voter>;
        granting_voters: Vec<Voter>;
    }
    Voter {
        voter_id: i32;
        [1+] voter_directory_id: Uuid;
    }
}
