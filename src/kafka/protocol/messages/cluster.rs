//! The headers, what a client asks about the cluster, and quotas.

use super::*;

// The first version of both headers. In later versions, tagged fields follow.
message! { request_header::RequestHeader, flexible never;
    RequestHeader {
        request_api_key: i16;
        request_api_version: i16;
        correlation_id: i32;
        client_id: Option<StrBytes>;
    }
}

message! { response_header::ResponseHeader, flexible never;
    ResponseHeader {
        correlation_id: i32;
    }
}

message! { api_versions_request::ApiVersionsRequest, flexible 3+;
    ApiVersionsRequest {
        [3+] client_software_name: StrBytes;
        [3+] client_software_version: StrBytes;
        [5+] cluster_id: Option<StrBytes>;
        [5+] node_id: i32 = -1;
    }
}

message! { api_versions_response::ApiVersionsResponse, flexible 3+;
    ApiVersionsResponse {
        error_code: i16;
        api_keys: Vec<ApiVersion>;
        [1+] throttle_time_ms: i32;
        [tag 0, 3+] supported_features: Vec<SupportedFeatureKey>;
        [tag 1, 3+] finalized_features_epoch: i64 = -1;
        [tag 2, 3+] finalized_features: Vec<FinalizedFeatureKey>;
        [tag 3, 3+] zk_migration_ready: bool;
    }
    ApiVersion {
        api_key: i16;
        min_version: i16;
        max_version: i16;
    }
    SupportedFeatureKey {
        name: StrBytes;
        min_version: i16;
        max_version: i16;
    }
    FinalizedFeatureKey {
        name: StrBytes;
        max_version_level: i16;
        min_version_level: i16;
    }
}

message! { metadata_request::MetadataRequest, flexible 9+;
    MetadataRequest {
        [nullable 1+] topics: Option<Vec<MetadataRequestTopic>> = empty();
        [4+] allow_auto_topic_creation: bool = true;
        [8-10] include_cluster_authorized_operations: bool;
        [8+] include_topic_authorized_operations: bool;
    }
    MetadataRequestTopic {
        [10+] topic_id: Uuid;
        [nullable 10+] name: Option<TopicName> = empty();
    }
}

message! { metadata_response::MetadataResponse, flexible 9+;
    MetadataResponse {
        [3+] throttle_time_ms: i32;
        brokers: Vec<MetadataResponseBroker>;
        [2+] cluster_id: Option<StrBytes>;
        [1+] controller_id: BrokerId = BrokerId(-1);
        topics: Vec<MetadataResponseTopic>;
        [8-10] cluster_authorized_operations: i32 = i32::MIN;
        [13+] error_code: i16;
    }
    MetadataResponseBroker {
        node_id: BrokerId;
        host: StrBytes;
        port: i32;
        [1+] rack: Option<StrBytes>;
    }
    MetadataResponseTopic {
        error_code: i16;
        [nullable 12+] name: Option<TopicName> = empty();
        [10+] topic_id: Uuid;
        [1+] is_internal: bool;
        partitions: Vec<MetadataResponsePartition>;
        [8+] topic_authorized_operations: i32 = i32::MIN;
    }
    MetadataResponsePartition {
        error_code: i16;
        partition_index: i32;
        leader_id: BrokerId;
        [7+] leader_epoch: i32 = -1;
        replica_nodes: Vec<BrokerId>;
        isr_nodes: Vec<BrokerId>;
        [5+] offline_replicas: Vec<BrokerId>;
    }
}

message! { find_coordinator_request::FindCoordinatorRequest, flexible 3+;
    FindCoordinatorRequest {
        [0-3] key: StrBytes;
        [1+] key_type: i8;
        [4+] coordinator_keys: Vec<StrBytes>;
    }
}

message! { find_coordinator_response::FindCoordinatorResponse, flexible 3+;
    FindCoordinatorResponse {
        [1+] throttle_time_ms: i32;
        [0-3] error_code: i16;
        [1-3] error_message: Option<StrBytes> = empty();
        [0-3] node_id: BrokerId;
        [0-3] host: StrBytes;
        [0-3] port: i32;
        [4+] coordinators: Vec<Coordinator>;
    }
    Coordinator {
        key: StrBytes;
        node_id: BrokerId;
        host: StrBytes;
        port: i32;
        error_code: i16;
        error_message: Option<StrBytes> = empty();
    }
}

message! { describe_cluster_request::DescribeClusterRequest, flexible 0+;
    DescribeClusterRequest {
        include_cluster_authorized_operations: bool;
        [1+] endpoint_type: i8 = 1;
        [2+] include_fenced_brokers: bool;
    }
}

message! { describe_cluster_response::DescribeClusterResponse, flexible 0+;
    DescribeClusterResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        [1+] endpoint_type: i8 = 1;
        cluster_id: StrBytes;
        controller_id: BrokerId = BrokerId(-1);
        brokers: Vec<DescribeClusterBroker>;
        cluster_authorized_operations: i32 = i32::MIN;
    }
    DescribeClusterBroker {
        broker_id: BrokerId;
        host: StrBytes;
        port: i32;
        rack: Option<StrBytes>;
        [2+] is_fenced: bool;
    }
}

message! { describe_topic_partitions_request::DescribeTopicPartitionsRequest, flexible 0+;
    DescribeTopicPartitionsRequest {
        topics: Vec<TopicRequest>;
        response_partition_limit: i32 = 2000;
        cursor: Option<Cursor>;
    }
    TopicRequest {
        name: TopicName;
    }
    Cursor {
        topic_name: TopicName;
        partition_index: i32;
    }
}

message! { describe_topic_partitions_response::DescribeTopicPartitionsResponse, flexible 0+;
    DescribeTopicPartitionsResponse {
        throttle_time_ms: i32;
        topics: Vec<DescribeTopicPartitionsResponseTopic>;
        next_cursor: Option<Cursor>;
    }
    DescribeTopicPartitionsResponseTopic {
        error_code: i16;
        name: Option<TopicName> = empty();
        topic_id: Uuid;
        is_internal: bool;
        partitions: Vec<DescribeTopicPartitionsResponsePartition>;
        topic_authorized_operations: i32 = i32::MIN;
    }
    DescribeTopicPartitionsResponsePartition {
        error_code: i16;
        partition_index: i32;
        leader_id: BrokerId;
        leader_epoch: i32 = -1;
        replica_nodes: Vec<BrokerId>;
        isr_nodes: Vec<BrokerId>;
        eligible_leader_replicas: Option<Vec<BrokerId>>;
        last_known_elr: Option<Vec<BrokerId>>;
        offline_replicas: Vec<BrokerId>;
    }
    Cursor {
        topic_name: TopicName;
        partition_index: i32;
    }
}

message! { envelope_request::EnvelopeRequest, flexible 0+;
    EnvelopeRequest {
        request_data: SecretBytes;
        request_principal: Option<Bytes> = empty();
        client_host_address: Bytes;
    }
}

message! { envelope_response::EnvelopeResponse, flexible 0+;
    EnvelopeResponse {
        response_data: Option<Bytes>;
        error_code: i16;
    }
}

message! { update_features_request::UpdateFeaturesRequest, flexible 0+;
    UpdateFeaturesRequest {
        timeout_ms: i32 = 60000;
        feature_updates: Vec<FeatureUpdateKey>;
        [1+] validate_only: bool;
    }
    FeatureUpdateKey {
        feature: StrBytes;
        max_version_level: i16;
        [0] allow_downgrade: bool;
        [1+] upgrade_type: i8 = 1;
    }
}

message! { update_features_response::UpdateFeaturesResponse, flexible 0+;
    UpdateFeaturesResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes> = empty();
        [0-1] results: Vec<UpdatableFeatureResult>;
    }
    UpdatableFeatureResult {
        feature: StrBytes;
        error_code: i16;
        error_message: Option<StrBytes> = empty();
    }
}

message! { unregister_broker_request::UnregisterBrokerRequest, flexible 0+;
    UnregisterBrokerRequest {
        broker_id: BrokerId;
    }
}

message! { unregister_broker_response::UnregisterBrokerResponse, flexible 0+;
    UnregisterBrokerResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes> = empty();
    }
}

message! { describe_user_scram_credentials_request::DescribeUserScramCredentialsRequest, flexible 0+;
    DescribeUserScramCredentialsRequest {
        users: Option<Vec<UserName>> = empty();
    }
    UserName {
        name: StrBytes;
    }
}

message! { describe_user_scram_credentials_response::DescribeUserScramCredentialsResponse, flexible 0+;
    DescribeUserScramCredentialsResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes> = empty();
        results: Vec<DescribeUserScramCredentialsResult>;
    }
    DescribeUserScramCredentialsResult {
        user: StrBytes;
        error_code: i16;
        error_message: Option<StrBytes> = empty();
        credential_infos: Vec<CredentialInfo>;
    }
    CredentialInfo {
        mechanism: i8;
        iterations: i32;
    }
}

message! { describe_client_quotas_request::DescribeClientQuotasRequest, flexible 1+;
    DescribeClientQuotasRequest {
        components: Vec<ComponentData>;
        strict: bool;
    }
    ComponentData {
        entity_type: StrBytes;
        match_type: i8;
        matched: Option<StrBytes> = empty();
    }
}

message! { describe_client_quotas_response::DescribeClientQuotasResponse, flexible 1+;
    DescribeClientQuotasResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes> = empty();
        entries: Option<Vec<EntryData>> = empty();
    }
    EntryData {
        entity: Vec<EntityData>;
        values: Vec<ValueData>;
    }
    EntityData {
        entity_type: StrBytes;
        entity_name: Option<StrBytes> = empty();
    }
    ValueData {
        key: StrBytes;
        value: f64;
    }
}

message! { alter_client_quotas_request::AlterClientQuotasRequest, flexible 1+;
    AlterClientQuotasRequest {
        entries: Vec<EntryData>;
        validate_only: bool;
    }
    EntryData {
        entity: Vec<EntityData>;
        ops: Vec<OpData>;
    }
    EntityData {
        entity_type: StrBytes;
        entity_name: Option<StrBytes> = empty();
    }
    OpData {
        key: StrBytes;
        value: f64;
        remove: bool;
    }
}

message! { alter_client_quotas_response::AlterClientQuotasResponse, flexible 1+;
    AlterClientQuotasResponse {
        throttle_time_ms: i32;
        entries: Vec<EntryData>;
    }
    EntryData {
        error_code: i16;
        error_message: Option<StrBytes> = empty();
        entity: Vec<EntityData>;
    }
    EntityData {
        entity_type: StrBytes;
        entity_name: Option<StrBytes> = empty();
    }
}
