//! DescribeCluster 0-2, DescribeConfigs 1-4, ListConfigResources 0-1: the responses come from this
//! broker's image.

use tabmq_base::config::{ConfigEntry, Kind, client_metrics_entries, group_entries, topic_entries};
use tabmq_base::types::{TopicName, check_topic_name};
use tabmq_controller::Resource;
use tabmq_effects::ReplyToken;
use tabmq_protocol::messages::describe_cluster_response::DescribeClusterBroker;
use tabmq_protocol::messages::describe_configs_request::DescribeConfigsResource;
use tabmq_protocol::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};
use tabmq_protocol::messages::list_config_resources_response::ConfigResource;
use tabmq_protocol::messages::{
    self, DescribeClusterRequest, DescribeClusterResponse, DescribeConfigsRequest,
    DescribeConfigsResponse, ListConfigResourcesRequest, ListConfigResourcesResponse,
};
use tabmq_protocol::{ErrorCode, Refuse, Serve, StrBytes};

use super::{Broker, RequestContext};

/// `EndpointType`.
const BROKERS: i8 = 1;
const CONTROLLERS: i8 = 2;

impl Broker {
    pub(super) fn serve_describe_cluster(
        &mut self,
        token: ReplyToken,
        version: i16,
        request: &DescribeClusterRequest,
    ) {
        let refused = match request.endpoint_type {
            BROKERS => None,
            CONTROLLERS => Some((
                ErrorCode::MismatchedEndpointType,
                "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER",
            )),
            _ => Some((
                ErrorCode::UnsupportedEndpointType,
                "Unsupported endpoint type",
            )),
        };
        if let Some((error, message)) = refused {
            return self
                .fx
                .reply(token, request.refuse(version, error, message));
        }

        let brokers = self
            .image
            .brokers()
            .filter(|(_, broker)| !broker.fenced || request.include_fenced_brokers)
            .map(|(id, broker)| {
                DescribeClusterBroker::default()
                    .with_broker_id(messages::BrokerId(id.0))
                    .with_host(StrBytes::from_string(broker.host.clone()))
                    .with_port(i32::from(broker.port))
                    .with_rack(broker.rack.clone().map(StrBytes::from_string))
                    .with_is_fenced(broker.fenced)
            })
            .collect();

        let mut response = DescribeClusterResponse::default();
        if request.include_cluster_authorized_operations {
            response.cluster_authorized_operations =
                self.access.rights(&self.image, token).cluster_operations();
        }
        let response = response
            .with_error_message(None)
            .with_cluster_id(StrBytes::from_string(self.config.cluster_id.clone()))
            .with_controller_id(messages::BrokerId(
                self.quorum.leader().map_or(-1, |id| id.0),
            ))
            .with_brokers(brokers);
        self.fx.reply(token, response);
    }

    pub(super) fn serve_describe_configs(
        &mut self,
        token: ReplyToken,
        request: &DescribeConfigsRequest,
    ) {
        let results = request.resources.iter().map(|resource| {
            let result = DescribeConfigsResult::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone());
            match self.configs_of(resource) {
                Ok(entries) => {
                    // An empty list asks for all keys.
                    let keys = resource
                        .configuration_keys
                        .iter()
                        .flatten()
                        .collect::<Vec<_>>();
                    let wanted = |entry: &ConfigEntry| {
                        keys.is_empty() || keys.iter().any(|key| key.as_str() == entry.name)
                    };
                    let configs = entries.into_iter().filter(wanted);
                    result
                        .with_error_message(None)
                        .with_configs(configs.map(|entry| describe(entry, request)).collect())
                }
                Err((error, message)) => result
                    .with_error_code(error.code())
                    .with_error_message(Some(StrBytes::from_string(message))),
            }
        });
        let response = DescribeConfigsResponse::default().with_results(results.collect());
        self.fx.reply(token, response);
    }

    /// Lists all topics and brokers, and the groups and client metrics subscriptions that have
    /// configs of their own. Version 0 asks only for the subscriptions (KIP-714).
    pub(super) fn serve_list_config_resources(
        &mut self,
        token: ReplyToken,
        version: i16,
        request: &ListConfigResourcesRequest,
    ) {
        let is_requested = |(kind, _): &(i8, String)| match version {
            0 => *kind == Resource::CLIENT_METRICS,
            _ => request.resource_types.is_empty() || request.resource_types.contains(kind),
        };

        let topics = self
            .image
            .topics()
            .map(|(_, topic)| (Resource::TOPIC, topic.name.to_string()));
        let brokers = |kind: i8| {
            self.image
                .brokers()
                .map(move |(id, _)| (kind, id.to_string()))
                .collect::<Vec<_>>()
        };
        let others = self.image.configured();
        let others = others
            .filter(|resource| matches!(resource, Resource::Group(_) | Resource::ClientMetrics(_)));

        let resources = topics
            .chain(brokers(Resource::BROKER))
            .chain(brokers(Resource::BROKER_LOGGER))
            .chain(others.map(|resource| (resource.kind(), resource.name())))
            .filter(is_requested)
            .map(|(kind, name)| {
                ConfigResource::default()
                    .with_resource_type(kind)
                    .with_resource_name(StrBytes::from_string(name))
            });
        let response =
            ListConfigResourcesResponse::default().with_config_resources(resources.collect());
        self.fx.reply(token, response);
    }

    fn configs_of(
        &self,
        resource: &DescribeConfigsResource,
    ) -> Result<Vec<ConfigEntry>, (ErrorCode, String)> {
        let name = resource.resource_name.as_str();
        let refused = |message: String| Err((ErrorCode::InvalidRequest, message));
        match resource.resource_type {
            Resource::TOPIC => {
                check_topic_name(name)
                    .map_err(|reason| (ErrorCode::InvalidTopicException, reason))?;
                let topic = TopicName::from(name);
                if self.image.topic_id(&topic).is_none() {
                    let message = format!("The topic '{topic}' does not exist.");
                    return Err((ErrorCode::UnknownTopicOrPartition, message));
                }
                Ok(topic_entries(
                    &self.config,
                    &self.image.configs(&Resource::Topic(topic)),
                ))
            }
            Resource::BROKER if name.is_empty() => Ok(self.config.shared_entries()),
            Resource::BROKER => match name.parse::<i32>() {
                Ok(id) if id == self.config.node_id.0 => Ok(self.config.entries()),
                Ok(_) => refused(format!(
                    "Unexpected broker id, expected {} or empty string, but received {name}",
                    self.config.node_id
                )),
                Err(_) => refused(format!("Broker id must be an integer, but it is: {name}")),
            },
            // tabmq's brokers have no loggers, so the list is empty.
            Resource::BROKER_LOGGER => match name.parse::<i32>() {
                Ok(id) if id == self.config.node_id.0 => Ok(Vec::new()),
                Ok(_) => refused(format!(
                    "Unexpected broker id, expected {} but received {name}",
                    self.config.node_id
                )),
                Err(_) if name.is_empty() => refused("Broker id must not be empty".to_owned()),
                Err(_) => refused(format!("Broker id must be an integer, but it is: {name}")),
            },
            Resource::CLIENT_METRICS if name.is_empty() => {
                refused("Client metrics subscription name must not be empty".to_owned())
            }
            Resource::CLIENT_METRICS => {
                let subscription = Resource::ClientMetrics(name.to_owned());
                Ok(client_metrics_entries(
                    &self.config,
                    &self.image.configs(&subscription),
                ))
            }
            Resource::GROUP if name.is_empty() => {
                refused("Group name must not be empty".to_owned())
            }
            Resource::GROUP => {
                let group = Resource::Group(name.to_owned());
                Ok(group_entries(&self.config, &self.image.configs(&group)))
            }
            other => refused(format!("Unsupported resource type: {other}")),
        }
    }
}

fn describe(entry: ConfigEntry, request: &DescribeConfigsRequest) -> DescribeConfigsResourceResult {
    let source = entry.source() as i8;
    let synonyms = entry
        .synonyms
        .into_iter()
        .filter(|_| request.include_synonyms)
        .map(|synonym| {
            DescribeConfigsSynonym::default()
                .with_name(StrBytes::from_string(synonym.name))
                .with_value(Some(StrBytes::from_string(synonym.value)))
                .with_source(synonym.source as i8)
        });
    let doc = request
        .include_documentation
        .then(|| StrBytes::from_static_str(entry.doc));
    DescribeConfigsResourceResult::default()
        .with_name(StrBytes::from_string(entry.name))
        .with_value(entry.value.map(StrBytes::from_string))
        .with_read_only(entry.read_only)
        // The value of a config that the broker does not know might be a secret.
        .with_is_sensitive(entry.kind.is_none())
        .with_config_source(source)
        .with_synonyms(synonyms.collect())
        .with_documentation(doc)
        .with_config_type(entry.kind.map_or(0, Kind::wire_type))
}

impl Serve<DescribeClusterRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: DescribeClusterRequest, context: RequestContext) {
        self.serve_describe_cluster(context.token, context.version, &request);
    }
}

impl Serve<DescribeConfigsRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: DescribeConfigsRequest, context: RequestContext) {
        self.serve_describe_configs(context.token, &request);
    }
}

impl Serve<ListConfigResourcesRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: ListConfigResourcesRequest, context: RequestContext) {
        self.serve_list_config_resources(context.token, context.version, &request);
    }
}
