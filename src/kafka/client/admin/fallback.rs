//! Other ways to carry out a call, for brokers that lack its API.
//!
//! | call | instead |
//! |---|---|
//! | DescribeCluster | Metadata without topics |
//! | IncrementalAlterConfigs of topics | DescribeConfigs, and then AlterConfigs with all of the topic's own configs |

use tabmq_protocol::messages::alter_configs_request::{AlterConfigsResource, AlterableConfig};
use tabmq_protocol::messages::{AlterConfigsRequest, DescribeConfigsResponse};
use tabmq_protocol::{ErrorCode, Request, Response, StrBytes};

use super::super::{ClientError, FailureKind};
use super::calls::{AdminCall, ConfigChange};

/// The resource type of topics, and the source of a config that is set on the topic itself.
const TOPIC: i8 = 2;
const OWN_CONFIG: i8 = 1;

/// The call to begin with instead, if `call` has failed with an error that this avoids.
pub(super) fn instead(call: &AdminCall, error: &ClientError) -> Option<AdminCall> {
    let is_missing = error.kind == FailureKind::Unsupported
        || error.code() == Some(ErrorCode::UnsupportedVersion);
    match call {
        // Metadata needs no permission.
        AdminCall::DescribeCluster
            if is_missing || error.code() == Some(ErrorCode::ClusterAuthorizationFailed) =>
        {
            Some(AdminCall::FetchTopicMetadata(Some(Vec::new())))
        }
        // Only topics have this fallback. Other resources may have secrets, which can't be read, so
        // AlterConfigs would erase them.
        AdminCall::AlterConfigs { resources, .. }
            if is_missing && resources.iter().all(|one| one.0 == TOPIC) =>
        {
            let topics = resources
                .iter()
                .map(|(kind, name, _)| (*kind, name.clone()));
            Some(AdminCall::DescribeConfigs(topics.collect()))
        }
        _ => None,
    }
}

/// The request that replaces the topics' configs, once they are known.
pub(super) fn follow_up(call: &AdminCall, gathered: &[Response]) -> Option<Request> {
    let (
        AdminCall::AlterConfigs {
            resources,
            validate_only,
        },
        [Response::DescribeConfigs(described)],
    ) = (call, gathered)
    else {
        return None;
    };
    let resources = resources
        .iter()
        .map(|(_, topic, changes)| resource_after_changes(described, topic, changes));
    let resources = resources.collect::<Option<_>>()?;
    Some(
        AlterConfigsRequest::default()
            .with_resources(resources)
            .with_validate_only(*validate_only)
            .into(),
    )
}

/// A topic with its own configs after the changes. `None` if the broker has not described all of
/// them.
fn resource_after_changes(
    described: &DescribeConfigsResponse,
    topic: &str,
    changes: &[ConfigChange],
) -> Option<AlterConfigsResource> {
    let described = described
        .results
        .iter()
        .find(|one| one.resource_name.as_str() == topic && one.error_code == 0)?;
    let config = |name, value| {
        AlterableConfig::default()
            .with_name(name)
            .with_value(Some(value))
    };

    let mut configs = Vec::new();
    for existing in described
        .configs
        .iter()
        .filter(|one| one.config_source == OWN_CONFIG)
    {
        if changes
            .iter()
            .all(|(name, _)| name != existing.name.as_str())
        {
            configs.push(config(existing.name.clone(), existing.value.clone()?));
        }
    }
    for (name, value) in changes {
        let set = |value: &String| {
            config(
                StrBytes::from_string(name.clone()),
                StrBytes::from_string(value.clone()),
            )
        };
        configs.extend(value.as_ref().map(set));
    }

    let resource = AlterConfigsResource::default().with_resource_type(TOPIC);
    Some(
        resource
            .with_resource_name(described.resource_name.clone())
            .with_configs(configs),
    )
}
