//! Asks what the client may do with a resource (KIP-430), without changing anything. The resource
//! need not exist.

use tabmq_protocol::messages::{DescribeClusterRequest, EndTxnRequest, ProducerId};
use tabmq_protocol::{ErrorCode, Request, Response, StrBytes};

use super::super::{ClientError, FailureKind, Resource};
use super::calls::{AdminCall, AdminReply};
use super::requests::request;

/// Kafka's names of the operations of ACLs, from the one with code 3 on.
const OPERATIONS: [&str; 10] = [
    "Read",
    "Write",
    "Create",
    "Delete",
    "Alter",
    "Describe",
    "ClusterAction",
    "DescribeConfigs",
    "AlterConfigs",
    "IdempotentWrite",
];
const FIRST_CODE: usize = 3;

impl Resource {
    /// The call that describes the resource.
    pub(super) fn into_call(self) -> AdminCall {
        match self {
            Self::Topic(topic) => AdminCall::FetchTopicMetadata(Some(vec![topic])),
            Self::Group(group) => AdminCall::DescribeGroups(vec![group]),
            Self::TransactionalId(id) => AdminCall::DescribeTransaction(id),
            Self::Cluster => AdminCall::DescribeCluster,
        }
    }
}

/// The request about the resource that `call` describes, and its newest version to use.
pub(super) fn probe(call: &AdminCall) -> (Request, i16) {
    match request(call, None) {
        Request::Metadata(body) => (
            body.with_include_topic_authorized_operations(true).into(),
            12,
        ),
        // From version 6 on, a group that does not exist gets an error instead of its operations.
        Request::DescribeGroups(body) => (body.with_include_authorized_operations(true).into(), 5),
        // No API lists the operations of a transactional id. Any broker checks the permission to
        // end a transaction before it finds that it is not the coordinator, or that nobody has this
        // producer id.
        Request::DescribeTransactions(body) => {
            let id = body
                .transactional_ids
                .into_iter()
                .next()
                .unwrap_or(StrBytes::default().into());
            let end = EndTxnRequest::default().with_transactional_id(id);
            (end.with_producer_id(ProducerId(i64::MAX)).into(), 3)
        }
        _ => (
            DescribeClusterRequest::default()
                .with_include_cluster_authorized_operations(true)
                .into(),
            0,
        ),
    }
}

/// The names of the allowed operations, or `Done` if the broker does not tell.
pub(super) fn operations(response: &Response) -> Result<AdminReply, ClientError> {
    let code_and_bits = match response {
        Response::Metadata(body) => body
            .topics
            .first()
            .map(|topic| (topic.error_code, topic.topic_authorized_operations)),
        Response::DescribeGroups(body) => body
            .groups
            .first()
            .map(|group| (group.error_code, group.authorized_operations)),
        Response::DescribeCluster(body) => {
            Some((body.error_code, body.cluster_authorized_operations))
        }
        Response::EndTxn(body)
            if body.error_code == ErrorCode::TransactionalIdAuthorizationFailed.code() =>
        {
            Some((0, 0))
        }
        Response::EndTxn(_) => {
            return Ok(AdminReply::Names(vec!["Write".into(), "Describe".into()]));
        }
        _ => None,
    };

    let (code, bits) = code_and_bits.unwrap_or((0, i32::MIN));
    match ErrorCode::try_from_code(code) {
        None | Some(ErrorCode::UnknownTopicOrPartition | ErrorCode::LeaderNotAvailable) => {}
        Some(error) => return Err(ClientError::protocol(error, None)),
    }

    let allowed = OPERATIONS
        .iter()
        .enumerate()
        .filter(|(at, _)| bits & (1 << (FIRST_CODE + at)) != 0);
    Ok(match bits {
        i32::MIN => AdminReply::Done(true),
        _ => AdminReply::Names(allowed.map(|(_, name)| (*name).to_owned()).collect()),
    })
}

/// The result of a failed probe, if the failure itself answers the question: a denial means that
/// nothing is allowed.
pub(super) fn operations_after(error: &ClientError) -> Option<AdminReply> {
    match error.kind {
        FailureKind::Protocol(
            ErrorCode::TopicAuthorizationFailed
            | ErrorCode::GroupAuthorizationFailed
            | ErrorCode::ClusterAuthorizationFailed,
        ) => Some(AdminReply::Names(Vec::new())),
        FailureKind::Unsupported => Some(AdminReply::Done(true)),
        _ => None,
    }
}
