//! The requests about configs, brokers and the quorum.

use tabmq_base::config::METADATA_TOPIC;
use tabmq_base::types::Uuid;
use tabmq_protocol::Request;
use tabmq_protocol::messages::describe_configs_request::DescribeConfigsResource;
use tabmq_protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig,
};
use tabmq_protocol::messages::{
    self, AddRaftVoterRequest, DescribeConfigsRequest, DescribeQuorumRequest,
    IncrementalAlterConfigsRequest, ListConfigResourcesRequest, RemoveRaftVoterRequest,
    UnregisterBrokerRequest, add_raft_voter_request, describe_quorum_request,
};

use super::{PATIENCE_MS, text};
use crate::admin::calls::ConfigChange;
use crate::wire_topic;

pub(super) fn describe_configs(resources: &[(i8, String)]) -> Request {
    let resources = resources.iter().map(|(kind, name)| {
        DescribeConfigsResource::default()
            .with_resource_type(*kind)
            .with_resource_name(text(name))
            .with_configuration_keys(None)
    });
    DescribeConfigsRequest::default()
        .with_resources(resources.collect())
        .with_include_synonyms(true)
        .with_include_documentation(true)
        .into()
}

pub(super) fn alter_configs(
    resources: &[(i8, String, Vec<ConfigChange>)],
    validate_only: bool,
) -> Request {
    let resources = resources.iter().map(|(kind, name, configs)| {
        let configs = configs.iter().map(|(name, value)| {
            AlterableConfig::default()
                .with_name(text(name))
                .with_config_operation(i8::from(value.is_none()))
                .with_value(value.as_deref().map(text))
        });
        AlterConfigsResource::default()
            .with_resource_type(*kind)
            .with_resource_name(text(name))
            .with_configs(configs.collect())
    });
    IncrementalAlterConfigsRequest::default()
        .with_resources(resources.collect())
        .with_validate_only(validate_only)
        .into()
}

pub(super) fn unregister_broker(id: i32) -> Request {
    UnregisterBrokerRequest::default()
        .with_broker_id(messages::BrokerId(id))
        .into()
}

pub(super) fn list_config_resources(kind: i8) -> Request {
    ListConfigResourcesRequest::default()
        .with_resource_types(vec![kind])
        .into()
}

pub(super) fn describe_quorum() -> Request {
    let partition = describe_quorum_request::PartitionData::default();
    let topic = describe_quorum_request::TopicData::default()
        .with_topic_name(wire_topic(METADATA_TOPIC))
        .with_partitions(vec![partition]);
    DescribeQuorumRequest::default()
        .with_topics(vec![topic])
        .into()
}

pub(super) fn add_voter(id: i32, directory: Uuid, host: &str, port: u16) -> Request {
    let listener = add_raft_voter_request::Listener::default()
        .with_name(text("PLAINTEXT"))
        .with_host(text(host))
        .with_port(port);
    // By default the cluster id would be "", which no cluster has.
    AddRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_timeout_ms(PATIENCE_MS)
        .with_voter_id(id)
        .with_voter_directory_id(directory)
        .with_listeners(vec![listener])
        .into()
}

pub(super) fn remove_voter(id: i32, directory: Uuid) -> Request {
    RemoveRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_voter_id(id)
        .with_voter_directory_id(directory)
        .into()
}
