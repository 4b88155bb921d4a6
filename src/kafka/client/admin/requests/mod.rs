//! Turns an admin's call into requests.

mod cluster;
mod groups;
mod topics;
mod transactions;

use tabmq_protocol::messages::{
    ConsumerGroupDescribeRequest, DescribeClusterRequest, DescribeLogDirsRequest,
    ListGroupsRequest, ShareGroupDescribeRequest,
};
use tabmq_protocol::{ErrorCode, Request, Response, StrBytes};

use super::acls;
use super::calls::AdminCall;

/// How long a broker may take for a request that has a timeout.
const PATIENCE_MS: i32 = 10_000;

/// The newest API version whose fields a call needs.
pub(super) fn version_max(call: &AdminCall) -> i16 {
    match call {
        AdminCall::FetchOffsets { .. } => 7,
        AdminCall::CommitOffsets { .. } => 9,
        AdminCall::FetchTopicMetadata(_) => 12,
        _ => i16::MAX,
    }
}

/// The next request of a call that describes groups. A group that DescribeGroups does not know may
/// be a consumer group (KIP-848), or else a share group.
pub(super) fn follow_up(gathered: &[Response]) -> Option<Request> {
    match gathered {
        [Response::DescribeGroups(body)] => {
            let unknown = body
                .groups
                .iter()
                .filter(|group| group.group_state.as_str() == "Dead");
            let ids: Vec<_> = unknown.map(|group| group.group_id.clone()).collect();
            (!ids.is_empty()).then(|| {
                ConsumerGroupDescribeRequest::default()
                    .with_group_ids(ids)
                    .into()
            })
        }
        [
            Response::DescribeGroups(_),
            Response::ConsumerGroupDescribe(body),
        ] => {
            let unknown = body
                .groups
                .iter()
                .filter(|group| group.error_code == ErrorCode::GroupIdNotFound.code());
            let ids: Vec<_> = unknown.map(|group| group.group_id.clone()).collect();
            (!ids.is_empty()).then(|| {
                ShareGroupDescribeRequest::default()
                    .with_group_ids(ids)
                    .into()
            })
        }
        _ => None,
    }
}

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

/// The request of a call to one broker. `partitions` are the partitions that this broker leads.
pub(super) fn request(call: &AdminCall, partitions: Option<&[i32]>) -> Request {
    let led = partitions.unwrap_or_default();
    match call {
        AdminCall::CreateTopics {
            topics,
            validate_only,
        } => topics::create(topics, *validate_only),
        AdminCall::DeleteTopics(topics) => topics::delete(topics),
        AdminCall::CreatePartitions {
            topics,
            validate_only,
        } => topics::create_partitions(topics, *validate_only),
        AdminCall::FetchTopicMetadata(topics) => topics::metadata(topics.as_deref()),
        AdminCall::DescribeLogDirs(_) => DescribeLogDirsRequest::default().with_topics(None).into(),
        AdminCall::ListOffsets {
            topic,
            timestamp,
            read_committed,
            ..
        } => topics::list_offsets(topic, *timestamp, *read_committed, led),
        AdminCall::DeleteRecords {
            topic,
            topic_id,
            partitions: wanted,
        } => topics::delete_records(topic, *topic_id, wanted, led),
        AdminCall::FetchOffsets { group, topics } => {
            groups::fetch_offsets(group, topics.as_deref())
        }
        AdminCall::FetchShareOffsets(group) => groups::fetch_share_offsets(group),
        AdminCall::SetShareOffsets {
            group,
            topic,
            partitions,
        } => groups::set_share_offsets(group, topic, partitions),
        AdminCall::DeleteShareOffsets { group, topics } => {
            groups::delete_share_offsets(group, topics)
        }
        AdminCall::CommitOffsets {
            group,
            topic,
            partitions,
        } => groups::commit_offsets(group, topic, partitions),
        AdminCall::DescribeCluster => DescribeClusterRequest::default().into(),
        AdminCall::DescribeConfigs(resources) => cluster::describe_configs(resources),
        AdminCall::AlterConfigs {
            resources,
            validate_only,
        } => cluster::alter_configs(resources, *validate_only),
        AdminCall::AlterPartitionReassignments(topics) => topics::alter_reassignments(topics),
        AdminCall::ListPartitionReassignments(topics) => {
            topics::list_reassignments(topics.as_deref())
        }
        AdminCall::ElectLeaders {
            unclean,
            partitions,
        } => topics::elect_leaders(*unclean, partitions.as_deref()),
        AdminCall::UnregisterBroker(id) => cluster::unregister_broker(*id),
        AdminCall::ListConfigResources(kind) => cluster::list_config_resources(*kind),
        AdminCall::ListGroups => ListGroupsRequest::default().into(),
        AdminCall::DescribeGroups(groups) => groups::describe(groups),
        AdminCall::DeleteGroups(groups) => groups::delete(groups),
        AdminCall::ListTransactions(filter) => transactions::list(filter),
        AdminCall::DescribeTransaction(id) => transactions::describe(id),
        AdminCall::DescribeProducers { topic, .. } => transactions::describe_producers(topic, led),
        AdminCall::AbortTransaction(txn) => transactions::abort(txn),
        AdminCall::ForceTerminateTransaction(id) => transactions::force_terminate(id),
        AdminCall::RemoveMembers {
            group,
            members,
            reason,
        } => groups::remove_members(group, members, reason),
        AdminCall::RemoveShareMember { group, member } => {
            groups::remove_share_member(group, member)
        }
        AdminCall::ReleaseStaticMember {
            group,
            member,
            instance,
        } => groups::release_static_member(group, member, instance),
        AdminCall::DescribeQuorum => cluster::describe_quorum(),
        AdminCall::AddRaftVoter {
            id,
            directory,
            host,
            port,
        } => cluster::add_voter(*id, *directory, host, *port),
        AdminCall::RemoveRaftVoter { id, directory } => cluster::remove_voter(*id, *directory),
        AdminCall::CreateAcls(new) => acls::create(new),
        AdminCall::DescribeAcls(filter) => acls::filter(filter).into(),
        AdminCall::DeleteAcls(filters) => acls::delete(filters),
        AdminCall::Close => unreachable!("closing asks nobody"),
    }
}
