//! Removes from a response what its request has not named, and its receiver must not see.

use tabmq_base::types::Uuid;
use tabmq_controller::Resource;
use tabmq_protocol::acl::Operation;
use tabmq_protocol::acl::ResourceType::{Group, Topic, TransactionalId};
use tabmq_protocol::messages::create_topics_response::CreatableTopicResult;
use tabmq_protocol::{ErrorCode, Response};

use super::rights::Rights;

/// The value of a field of authorized operations that was not asked for.
const NOT_ASKED: i32 = i32::MIN;

pub(super) fn restrict(rights: &Rights<'_>, response: &mut Response) {
    if !rights.is_limited() {
        return;
    }

    // An id is unknown if its topic was just deleted. It then tells nothing.
    let lists = |name: &str, id: Uuid| {
        rights
            .topic_name(name, id)
            .is_none_or(|it| rights.lists(Topic, it))
    };
    let restrict_operations = |group: &str, operations: &mut i32| {
        if *operations != NOT_ASKED {
            *operations = rights.operations(Group, group);
        }
    };
    // A group whose members have a topic that must not be described is refused.
    macro_rules! restrict_groups {
        ($response:ident, $($assignment:ident),+) => {
            for group in &mut $response.groups {
                restrict_operations(&group.group_id, &mut group.authorized_operations);
                let assignments = group.members.iter().flat_map(|it| [$(&it.$assignment),+]);
                if assignments.flat_map(|it| &it.topic_partitions).any(|it| !rights.permits(Topic, &it.topic_name)) {
                    let id = std::mem::take(group).group_id;
                    group.group_id = id;
                    group.error_code = ErrorCode::TopicAuthorizationFailed.code();
                    group.error_message = Some("The group has a topic that you may not describe.".into());
                }
            }
        };
    }

    match response {
        Response::ListGroups(it) => it.groups.retain(|it| rights.lists(Group, &it.group_id)),
        Response::DescribeGroups(it) => {
            for group in &mut it.groups {
                restrict_operations(&group.group_id, &mut group.authorized_operations);
            }
        }
        Response::ConsumerGroupDescribe(it) => restrict_groups!(it, assignment, target_assignment),
        Response::ShareGroupDescribe(it) => restrict_groups!(it, assignment),
        Response::OffsetFetch(it) => {
            it.topics.retain(|it| rights.lists(Topic, &it.name));
            for group in &mut it.groups {
                group.topics.retain(|it| lists(&it.name, it.topic_id));
            }
        }
        Response::DescribeShareGroupOffsets(it) => {
            for group in &mut it.groups {
                group
                    .topics
                    .retain(|it| rights.lists(Topic, &it.topic_name));
            }
        }
        Response::ListTransactions(it) => it
            .transaction_states
            .retain(|it| rights.lists(TransactionalId, &it.transactional_id)),
        Response::DescribeTransactions(it) => {
            for state in &mut it.transaction_states {
                state.topics.retain(|it| rights.lists(Topic, &it.topic));
            }
        }
        Response::CreateTopics(it) => it
            .topics
            .iter_mut()
            .for_each(|it| restrict_creation(rights, it)),
        // These need a right on the cluster, so only hidden topics are left out.
        Response::DescribeLogDirs(it) => {
            for dir in &mut it.results {
                dir.topics.retain(|it| rights.lists(Topic, &it.name));
            }
        }
        Response::ListPartitionReassignments(it) => {
            it.topics.retain(|it| rights.lists(Topic, &it.name))
        }
        Response::ListConfigResources(it) => it.config_resources.retain(|it| {
            it.resource_type != Resource::TOPIC || rights.lists(Topic, &it.resource_name)
        }),
        _ => {}
    }
}

/// The right to create a topic does not include the right to see its configs (KIP-525).
fn restrict_creation(rights: &Rights<'_>, topic: &mut CreatableTopicResult) {
    if topic.error_code == 0 && !rights.allows(Operation::DescribeConfigs, Topic, &topic.name) {
        topic.topic_config_error_code = ErrorCode::TopicAuthorizationFailed.code();
        topic.num_partitions = -1;
        topic.replication_factor = -1;
        topic.configs = Some(Vec::new());
    }
}
