//! Checks a request before it is served, as Kafka's `KafkaApis` and `ControllerApis` do. The check
//! comes before any look-up, so a refusal does not tell whether a resource exists.

use tabmq_base::config::{InternalTopic, KeyType};
use tabmq_controller::Resource;
use tabmq_protocol::acl::ResourceType::{Cluster, Group, Topic, TransactionalId};
use tabmq_protocol::acl::{CLUSTER_NAME, Operation, ResourceType};
use tabmq_protocol::batch::batches;
use tabmq_protocol::messages::ProduceRequest;
use tabmq_protocol::{ApiKey, ErrorCode, Request};

use super::rights::Rights;
use crate::items::{self, Failure, Target};
use crate::metadata::FIND_BATCHED;

/// The first version of AddPartitionsToTxn that only brokers send.
const ADD_BY_BROKER: i16 = 4;
/// The first version of FindCoordinator that knows share groups.
const SHARE_KEY_VERSION: i16 = 6;
/// The first version of OffsetFetch with a list of groups.
const OFFSET_FETCH_BATCHED: i16 = 8;

/// Takes the refused items out of a request. Also returns the error of all that is left, if that
/// must not be served.
pub(super) fn check(
    rights: &Rights<'_>,
    version: i16,
    body: &mut Request,
) -> (Vec<Failure>, Option<ErrorCode>) {
    if let Err(error) = check_whole(rights, version, body) {
        // A refusal repeats the member id, and Kafka's has none.
        if let Request::JoinGroup(join) = body {
            join.member_id = "".into();
        }
        return (Vec::new(), Some(error));
    }

    let api = body.key();
    let mut failures = match api {
        // Their handlers check each topic.
        ApiKey::Fetch | ApiKey::Metadata | ApiKey::DescribeTopicPartitions => Vec::new(),
        // The names in ACLs are not accessed.
        ApiKey::DescribeAcls | ApiKey::CreateAcls | ApiKey::DeleteAcls => Vec::new(),
        ApiKey::DeleteTopics => take_out(body, &|target| check_deletion(rights, target)),
        ApiKey::AddPartitionsToTxn if version >= ADD_BY_BROKER => Vec::new(),
        ApiKey::AddPartitionsToTxn => take_out(body, &|target| {
            let topic = target.topic.as_ref();
            require(
                topic.is_none_or(|it| InternalTopic::named(&it.name).is_none()),
                Topic,
            )?;
            check_item(rights, target)
        }),
        // Only the incremental API changes loggers.
        ApiKey::AlterConfigs => take_out(body, &|target| match target.config {
            Some((Resource::BROKER_LOGGER, _)) => Err(ErrorCode::InvalidRequest),
            _ => check_item(rights, target),
        }),
        // As in Kafka, the response has the id even of a refused topic.
        ApiKey::AlterShareGroupOffsets => take_out(body, &|target| {
            if let Some(topic) = &mut target.topic {
                topic.id = rights.topic_id(&topic.name).unwrap_or_default();
            }
            check_item(rights, target)
        }),
        _ => take_out(body, &|target| check_item(rights, target)),
    };
    if api != ApiKey::AddPartitionsToTxn || failures.is_empty() {
        return (failures, None);
    }

    // A transaction gets all of the partitions, or none.
    failures.extend(take_out(body, &|target| {
        let named = target.topic.as_ref().zip(target.partition);
        let exists = named.is_none_or(|(topic, index)| rights.has_partition(&topic.name, index));
        Err(match exists {
            true => ErrorCode::OperationNotAttempted,
            false => ErrorCode::UnknownTopicOrPartition,
        })
    }));
    (failures, Some(ErrorCode::OperationNotAttempted))
}

fn take_out(
    body: &mut Request,
    check: &dyn Fn(&mut Target) -> Result<(), ErrorCode>,
) -> Vec<Failure> {
    items::take_out(body, &mut |target| {
        let error = check(target).err()?;
        // Kafka does not keep their order either, and appending many items takes linear time.
        target.at = Target::LAST;
        target.partition_at = Target::LAST;
        Some((error, message_of(error)))
    })
}

/// The message that goes with an error.
pub(super) fn message_of(error: ErrorCode) -> Option<&'static str> {
    match error {
        ErrorCode::TopicAuthorizationFailed => Some("Topic authorization failed."),
        ErrorCode::GroupAuthorizationFailed => Some("Group authorization failed."),
        ErrorCode::ClusterAuthorizationFailed => Some("Cluster authorization failed."),
        ErrorCode::TransactionalIdAuthorizationFailed => {
            Some("Transactional Id authorization failed.")
        }
        _ => None,
    }
}

fn require(is_allowed: bool, resource_type: ResourceType) -> Result<(), ErrorCode> {
    is_allowed.ok_or(resource_type.refusal())
}

fn check_resource(
    rights: &Rights<'_>,
    resource_type: ResourceType,
    name: &str,
) -> Result<(), ErrorCode> {
    require(rights.permits(resource_type, name), resource_type)
}

/// Checks the resources that a whole request is about.
fn check_whole(rights: &Rights<'_>, version: i16, body: &Request) -> Result<(), ErrorCode> {
    let as_broker = || require(rights.check_cluster(Operation::ClusterAction), Cluster);
    let transactional_id: Option<&str> = match body {
        // The cluster is one of their items, if any.
        Request::DescribeConfigs(_)
        | Request::AlterConfigs(_)
        | Request::IncrementalAlterConfigs(_) => {
            return Ok(());
        }
        // `only_group` would take a batch without entries for an older request.
        Request::OffsetFetch(_) if version >= OFFSET_FETCH_BATCHED => return Ok(()),
        Request::FindCoordinator(it) if it.key_type == KeyType::Share as i8 => {
            return if version < SHARE_KEY_VERSION {
                Ok(())
            } else {
                as_broker()
            };
        }
        Request::FindCoordinator(_) if version >= FIND_BATCHED => return Ok(()),
        Request::FindCoordinator(it) if it.key_type == KeyType::Transaction as i8 => Some(&it.key),
        Request::AddPartitionsToTxn(it) if version >= ADD_BY_BROKER => {
            as_broker()?;
            let mut topics = it.transactions.iter().flat_map(|it| &it.topics);
            return require(!topics.any(|it| rights.is_hidden(Topic, &it.name)), Topic);
        }
        Request::AddPartitionsToTxn(it) => Some(&it.v3_and_below_transactional_id),
        Request::InitProducerId(it) => match &it.transactional_id {
            Some(id) => Some(id),
            None => return require(rights.permits_idempotence(), Cluster),
        },
        Request::Produce(it) if has_transactional_records(it) => Some(
            it.transactional_id
                .as_ref()
                .ok_or(TransactionalId.refusal())?,
        ),
        Request::AddOffsetsToTxn(it) => Some(&it.transactional_id),
        Request::TxnOffsetCommit(it) => Some(&it.transactional_id),
        Request::EndTxn(it) => Some(&it.transactional_id),
        _ => None,
    };

    check_resource(rights, Cluster, CLUSTER_NAME)?;
    if let Some(id) = transactional_id {
        check_resource(rights, TransactionalId, id)?;
    }
    if let Some(group) = items::only_group(body) {
        check_resource(rights, Group, &group)?;
    }

    let subscribed = match body {
        Request::ConsumerGroupHeartbeat(it) => it.subscribed_topic_names.as_deref(),
        Request::ShareGroupHeartbeat(it) => it.subscribed_topic_names.as_deref(),
        _ => None,
    };
    // All are checked, so that each missing right is reported.
    let refused = subscribed
        .into_iter()
        .flatten()
        .filter(|topic| !rights.permits(Topic, topic));
    require(refused.count() == 0, Topic)
}

fn has_transactional_records(request: &ProduceRequest) -> bool {
    let partitions = request
        .topic_data
        .iter()
        .flat_map(|topic| &topic.partition_data);
    partitions
        .filter_map(|partition| partition.records.as_ref())
        .flat_map(|records| batches(records).map_while(Result::ok))
        .any(|(header, _)| header.is_transactional())
}

fn check_item(rights: &Rights<'_>, target: &Target) -> Result<(), ErrorCode> {
    match target {
        Target {
            config: Some((kind, name)),
            ..
        } => match *kind {
            Resource::TOPIC => check_resource(rights, Topic, name),
            Resource::GROUP => check_resource(rights, Group, name),
            Resource::BROKER | Resource::BROKER_LOGGER | Resource::CLIENT_METRICS => {
                check_resource(rights, Cluster, CLUSTER_NAME)
            }
            _ => Err(ErrorCode::InvalidRequest),
        },
        Target {
            topic: Some(topic), ..
        } => rights.check_topic(&topic.name, topic.id),
        Target {
            group: Some(group), ..
        } => check_resource(rights, Group, group),
        Target {
            transactional_id: Some(id),
            ..
        } => check_resource(rights, TransactionalId, id),
        _ => Ok(()),
    }
}

/// Who may describe a topic, but not delete it, learns its name and whether it exists.
fn check_deletion(rights: &Rights<'_>, target: &mut Target) -> Result<(), ErrorCode> {
    let Some(topic) = &mut target.topic else {
        return Ok(());
    };
    let checked = rights.check_topic(&topic.name, topic.id);
    let Some(name) = rights.topic_name(&topic.name, topic.id).map(str::to_owned) else {
        return checked;
    };

    if checked.is_ok() {
        // A DENY of Describe also stops a deletion by name.
        let needs_describe = topic.id.is_nil() && rights.needed_on(Topic).is_some();
        return require(
            !needs_describe || rights.check(Operation::Describe, Topic, &name),
            Topic,
        );
    }
    if rights.allows(Operation::Describe, Topic, &name) {
        if rights.topic_id(&name).is_none() {
            return Err(ErrorCode::UnknownTopicOrPartition);
        }
        topic.name = name.into();
    }
    checked
}
